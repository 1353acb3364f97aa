//! Chooses between librados and the `ceph` command, as `ceph.via` says.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use jiff::Timestamp;

use super::cli::{self, HEAD_START};
use super::error::{Error, ErrorKind};
use super::helper::{Helper, Ticket};
use super::question::{Question, Reply};
use super::simulated::{self, SimulatedCeph};
use crate::clients::process::join_or_panic;
use crate::config::{self, Via};
use crate::logging::Log;

/// After a pass in which the library hung, it has this long before the command is asked, too. It
/// needs some milliseconds when it works.
const PATIENCE: Duration = Duration::from_secs(2);

/// All questions of one pass. Through librados they share one connection, which ends with the
/// session.
#[derive(Debug)]
pub(crate) struct Session {
    settings: config::Ceph,
    log: Log,
    /// `None` before the first question. The next question replaces a helper that has crashed.
    helper: Mutex<Option<Arc<Helper>>>,
    has_library_answered: AtomicBool,
    has_library_hung: AtomicBool,
    /// Set if the library hung in the last pass.
    is_library_doubted: bool,
    simulated: Option<(Arc<dyn SimulatedCeph>, Timestamp)>,
}

impl Session {
    pub(crate) fn new(settings: &config::Ceph, log: &Log) -> Self {
        Session {
            settings: settings.clone(),
            log: log.clone(),
            helper: Mutex::new(None),
            has_library_answered: AtomicBool::new(false),
            has_library_hung: AtomicBool::new(false),
            is_library_doubted: false,
            simulated: None,
        }
    }

    /// If there is a `simulated` cluster, it answers all questions, at the given time.
    pub(crate) fn answered_by(
        self,
        simulated: Option<(Arc<dyn SimulatedCeph>, Timestamp)>,
    ) -> Self {
        Session { simulated, ..self }
    }

    /// Passes on what [`Session::has_library_hung`] returned in the last pass.
    pub(crate) fn after(self, has_library_hung: bool) -> Self {
        Session {
            is_library_doubted: has_library_hung && self.settings.via == Via::Auto,
            ..self
        }
    }

    /// Returns whether the library has left a question unanswered. One pass can't tell whether the
    /// library or the cluster is at fault, because it has no time left for the command.
    pub(crate) fn has_library_hung(&self) -> bool {
        self.has_library_hung.load(Ordering::Relaxed)
    }

    pub(crate) fn has_library_answered(&self) -> bool {
        self.has_library_answered.load(Ordering::Relaxed)
    }

    pub(super) fn simulated(&self) -> Option<&dyn SimulatedCeph> {
        self.simulated.as_ref().map(|(ceph, _)| &**ceph)
    }

    /// Returns the current time, or that of the simulated cluster.
    pub(super) fn now(&self) -> Timestamp {
        self.simulated
            .as_ref()
            .map_or_else(Timestamp::now, |(_, now)| *now)
    }

    /// Asks one question, and waits for at most `limit`. Other threads may ask at the same time.
    pub(crate) fn ask(&self, question: &Question, limit: Duration) -> Result<Reply, Error> {
        self.start(question, limit).finish()
    }

    /// Asks all questions at once, and returns the results in the same order.
    pub(crate) fn ask_all(
        &self,
        questions: &[Question],
        limit: Duration,
    ) -> Vec<Result<Reply, Error>> {
        // All deadlines are set before the helper starts its own timer. A later one would leave
        // time for the command after the library has given up, see `Attempt::time_left`.
        let attempts: Vec<_> = questions.iter().map(|it| self.start(it, limit)).collect();
        let results: Vec<_> = thread::scope(|scope| {
            let threads: Vec<_> = attempts
                .into_iter()
                .map(|attempt| scope.spawn(move || attempt.finish()))
                .collect();
            threads.into_iter().map(join_or_panic).collect()
        });
        // The library and each run of the command know only of their own connection.
        if results.iter().all(Result::is_err) {
            return results;
        }
        let asked = results.into_iter().zip(questions);
        asked
            .map(|(result, question)| result.map_err(|it| it.despite_monitor(question)))
            .collect()
    }

    fn start<'a>(&'a self, question: &'a Question, limit: Duration) -> Attempt<'a> {
        let is_library_proven = self.has_library_answered();
        Attempt {
            session: self,
            question,
            limit,
            deadline: Instant::now() + limit,
            is_library_proven,
            is_library_lost: self.is_library_doubted
                && self.has_library_hung()
                && !is_library_proven,
        }
    }

    fn shared_helper(&self) -> Result<Arc<Helper>, Error> {
        let mut shared = self.helper.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(helper) = shared.as_ref().filter(|helper| !helper.has_crashed()) {
            return Ok(Arc::clone(helper));
        }
        let helper = Helper::spawn(&self.settings, self.settings.timeout, &self.log)?;
        Ok(Arc::clone(shared.insert(Arc::new(helper))))
    }
}

/// One question on its way, with the time that it has left.
struct Attempt<'a> {
    session: &'a Session,
    question: &'a Question,
    limit: Duration,
    deadline: Instant,
    /// Set if the library had answered another question before this one was asked.
    is_library_proven: bool,
    /// Set if the library has hung again, and answered nothing. The next pass tries it anew.
    is_library_lost: bool,
}

impl Attempt<'_> {
    fn finish(self) -> Result<Reply, Error> {
        let Session { settings, log, .. } = self.session;
        if let Some((ceph, _)) = &self.session.simulated {
            return simulated::ask(ceph.as_ref(), settings, self.question);
        }
        if !settings.prefers_librados() {
            return cli::ask(settings, self.question, self.limit, self.limit, log);
        }
        if self.is_library_lost {
            return self.ask_command();
        }
        let first = match self.session.shared_helper() {
            Ok(helper) => {
                let ticket = helper.send(self.question);
                let patience = PATIENCE.min(self.limit / 4);
                if self.session.is_library_doubted && !helper.wait(&ticket, patience) {
                    return self.ask_both(&helper, ticket);
                }
                helper.receive(ticket, self.limit)
            }
            Err(error) => Err(error),
        };
        let error = match self.record(self.repeat_after_crash(first)) {
            Ok(reply) => return Ok(reply),
            Err(error) => error,
        };
        // The library may have come with qemu, while `ceph` leads into a container with keys of its
        // own. But once the library has answered, a refusal is Ceph's and would be the same.
        let is_refused = self.is_library_proven && error.kind == ErrorKind::Failed;
        let is_final = is_refused || error.kind == ErrorKind::TooLong;
        if is_final || settings.via != Via::Auto || self.time_left().is_none() {
            return Err(error);
        }
        let cause = anyhow::Error::from(error.clone());
        log.info(format_args!("{cause:#}; asking the ceph command"));
        match self.ask_command() {
            // A command that is not there says nothing about Ceph.
            Err(second)
                if second.kind == ErrorKind::Unavailable
                    && error.kind != ErrorKind::Unavailable =>
            {
                Err(error)
            }
            second => second,
        }
    }

    fn ask_command(&self) -> Result<Reply, Error> {
        let Session { settings, log, .. } = self.session;
        let left = self.deadline.saturating_duration_since(Instant::now());
        cli::ask(settings, self.question, self.limit, left, log)
    }

    /// Asks the command while the library still works on the question. Both have the same deadline,
    /// so a cluster that answers neither is reported as early as ever, in the library's words.
    fn ask_both(&self, helper: &Helper, ticket: Ticket<'_>) -> Result<Reply, Error> {
        let log = &self.session.log;
        let question = self.question;
        log.info(format_args!(
            "{question}: librados hung in the last run, and has not answered yet; asking the ceph command"
        ));
        match self.ask_command() {
            Ok(reply) => {
                let _ = self.record(helper.receive(ticket, Duration::ZERO));
                Ok(reply)
            }
            Err(error) => {
                log.info(format_args!("{:#}", anyhow::Error::from(error)));
                self.record(helper.receive(ticket, self.limit))
            }
        }
    }

    /// Records what a result of the library says about the library.
    fn record(&self, result: Result<Reply, Error>) -> Result<Reply, Error> {
        let session = self.session;
        match &result {
            Ok(_) => session.has_library_answered.store(true, Ordering::Relaxed),
            Err(error) if error.kind == ErrorKind::TimedOut => {
                session.has_library_hung.store(true, Ordering::Relaxed);
            }
            Err(_) => {}
        }
        result
    }

    fn repeat_after_crash(&self, first: Result<Reply, Error>) -> Result<Reply, Error> {
        let Session { settings, log, .. } = self.session;
        match (&first, self.time_left()) {
            // Another question may have caused the crash, so this one gets a process of its own.
            (Err(error), Some(left)) if error.kind == ErrorKind::Crashed => {
                Helper::spawn(settings, left, log)?.ask_alone(self.question, left)
            }
            _ => first,
        }
    }

    /// Returns the remaining time if another try can bring an answer in it. It can't after the
    /// library has given up on the monitors, which it does [`HEAD_START`] before the deadline.
    fn time_left(&self) -> Option<Duration> {
        let left = self.deadline.saturating_duration_since(Instant::now());
        (left > HEAD_START.min(self.limit * 2 / 3)).then_some(left)
    }
}
