//! The first questions to Ceph, which every pass asks.

use std::sync::Arc;
use std::thread::{self, JoinHandle};
use std::time::Duration;

use super::check_error;
use crate::clients::ceph::{self, Answers, Session, Wanted};
use crate::monitor::evaluation::Observations;
use crate::runtime::context::Context;
use crate::state::State;

/// The questions to Ceph that are on their way.
pub(crate) struct PendingAnswers {
    session: Arc<Session>,
    answers: JoinHandle<Answers>,
}

impl PendingAnswers {
    /// Waits for the answers, and returns only which cluster has given them.
    pub(crate) fn into_fsid(self, context: &Context) -> Option<String> {
        let answers = self.answers.join().ok()?;
        find_fsid(&self.session, &answers, context.settings.ceph.timeout)
    }

    /// Waits for the answers. Also returns the session, for further questions.
    pub(super) fn wait(self, context: &Context) -> (Arc<Session>, Answers) {
        let answers = self.answers.join().unwrap_or_else(|_| {
            let panicked = "internal error: the thread that asked panicked";
            Answers::all_failed(Wanted::for_checks(&context.settings.checks), panicked)
        });
        (self.session, answers)
    }
}

/// Returns which cluster has answered. Only the status says that, so it is asked for now if no
/// check has needed it.
pub(super) fn find_fsid(session: &Session, answers: &Answers, limit: Duration) -> Option<String> {
    if let Some(status) = &answers.status {
        return status.as_ref().ok()?.fsid.clone();
    }
    answers.osd_tree.as_ref()?.as_ref().ok()?;
    let wanted = Wanted {
        status: true,
        ..Wanted::default()
    };
    ceph::ask(session, wanted, limit).status?.ok()?.fsid
}

/// Returns whether this node can ask the monitors, or has no check that needs them.
pub(in crate::pass) fn reaches_monitors(context: &Context, state: &State) -> bool {
    let settings = &context.settings;
    let needed = Wanted::for_checks(&settings.checks);
    let wanted = Wanted {
        status: needed.status || needed.osd_tree,
        ..Wanted::default()
    };
    let session = context.ceph().after(state.has_library_hung);
    let status = ceph::ask(&session, wanted, settings.ceph.timeout).status;
    let error = status.and_then(Result::err);
    if let Some(error) = &error {
        let log = &context.log;
        log.warning(format_args!("this node does not take the lead: {error:#}"));
    }
    error.is_none()
}

/// Starts to ask Ceph, and returns without waiting for the answers.
pub(crate) fn ask_ceph(context: &Context, state: &State) -> PendingAnswers {
    let settings = &context.settings;
    let wanted = Wanted::for_checks(&settings.checks);
    let limit = settings.ceph.timeout;
    let session = Arc::new(context.ceph().after(state.has_library_hung));
    let shared = Arc::clone(&session);
    let answers = thread::spawn(move || ceph::ask(&shared, wanted, limit));
    PendingAnswers { session, answers }
}

pub(super) fn add_answers(observed: &mut Observations, answers: Answers) {
    observed.capacity = answers.status.map(|status| {
        let status = status.map_err(check_error)?;
        observed.maintenance = Some(status.maintenance);
        Ok(status.usage)
    });
    observed.osds = answers.osd_tree.map(|tree| tree.map_err(check_error));
    observed.health = answers.health.map(|health| health.map_err(check_error));
    observed.space = answers.space.map(|space| space.map_err(check_error));
}
