//! Records what a look for risks has found, and tells people of new risks.

use std::time::Instant;

use super::bulletins::is_outside_quiet_hours;
use super::bulletins::{Round, may_be_sent_twice, readers};
use super::errands::is_smart_wanted;
use super::routing::Routing;
use crate::config::Recipient;
use crate::facts::Survey;
use crate::foresight::Layout;
use crate::foresight::risks::Risk;
use crate::history::risk_log::Look;
use crate::mail;
use crate::mail::SenderSettings;
use crate::mail::bulletin::Bulletin;
use crate::monitor::codes::is_of_file_systems;
use crate::monitor::harm::Urgency;
use crate::notify::told::recipient_key;
use crate::runtime::context::Context;
use crate::runtime::locked_state::LockedState;
use crate::state::State;

/// `survey` is `None` if Ceph has not answered.
pub(super) fn record_look(context: &Context, state: &mut State, survey: Option<&Survey>) {
    if !is_smart_wanted(context) {
        state.cluster.machines.worn_disks.clear();
        state.cluster.machines.smart_silent_since = None;
    }
    if let Some((survey, places)) = survey.and_then(|it| Some((it, it.places.as_ref()?))) {
        let mut codes = survey.health.checks.keys();
        let is_healthy = !survey.health.is_stale && !codes.any(|it| is_of_file_systems(it));
        state
            .cluster
            .machines
            .topology
            .update_daemons(places, is_healthy);
    }
    let (cluster, log) = (&state.cluster, &mut state.history.risks);
    let Some(survey) = survey else {
        return log.record_failed_look(context.now);
    };
    let layout = Layout::new(survey, cluster, &context.settings.checks.hosts);
    let findings = layout.risks(&cluster.machines.worn_disks);
    for why in findings.unjudged.values() {
        context.log.info(format_args!("risks, not judged: {why}"));
    }
    let look = Look {
        revision: cluster.revision,
        at: context.now,
        osd_epoch: survey.health.osd_epoch,
    };
    log.record_look(look, &findings);
}

/// The risks of a recipient's checks that no mail to them has named.
struct News<'a> {
    due: Vec<&'a Risk>,
    silenced: Vec<&'a Risk>,
}

impl<'a> News<'a> {
    fn of(context: &Context, state: &'a State, to: &Recipient) -> Self {
        let (silences, hosts) = (&state.cluster.work.silences, &context.settings.checks.hosts);
        let all = state.history.risks.news_for(&recipient_key(&to.address));
        let (silenced, due) = all
            .into_iter()
            .filter(|it| to.checks.contains(&it.danger.check()))
            .partition(|it| it.is_silenced(silences, hosts));
        News { due, silenced }
    }
}

/// Returns who would get a mail now.
pub(crate) fn due<'a>(
    context: &Context,
    state: &State,
    routing: &'a Routing,
) -> Vec<&'a Recipient> {
    // The mail says that nobody has to get up.
    let is_calm = state.cluster.assessment().unsuppressed().urgency() == Urgency::No;
    let is_due = context.settings.reports_risks && state.history.risks.is_mail_due(context.now);
    if !is_due || !is_calm || may_be_sent_twice(state) {
        return Vec::new();
    }
    let mut lacking = readers(context, state, routing);
    lacking.retain(|to| {
        is_outside_quiet_hours(context, to) && !News::of(context, state, to).due.is_empty()
    });
    lacking
}

pub(crate) fn write<'a>(
    context: &Context,
    state: &'a State,
    sender: &'a SenderSettings,
    to: &Recipient,
) -> Bulletin<'a> {
    let (news, found) = (News::of(context, state, to), state.history.risks.revision());
    mail::risks::write(&context.mail_source(state), &news.due, found, sender)
}

/// Sends the mails that are [`due`], until `until`.
pub(super) fn send_if_due(
    context: &Context,
    locked: &mut LockedState<'_>,
    routing: &Routing,
    until: Instant,
) {
    let lacking = due(context, &locked.state, routing);
    if lacking.is_empty() || Instant::now() >= until {
        return;
    }
    let round = Round {
        context,
        routing,
        what: "the mail about new risks",
        write: &|known, sender, to| write(context, known, sender, to),
        record: &|known, to| {
            let silenced = News::of(context, known, to).silenced;
            let withheld = silenced.into_iter().map(Risk::id).collect();
            known
                .history
                .risks
                .record_delivery(recipient_key(&to.address), withheld);
        },
        until,
    };
    let outcome = round.send(locked, lacking);
    if outcome.has_failed {
        locked.state.history.risks.record_failed_mail(context.now);
    }
}
