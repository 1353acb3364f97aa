//! Starts and watches the helper process that loads librados, so that a hang or crash in the
//! library cannot end the pass. The helper is petanotify itself, see [`librados`](super::librados).
//!
//! The helper reads one [`Request`] from each line of standard input. It answers in any order, each
//! time with a [`Header`] on a line of its own and the bytes that the header announces.

use std::collections::HashMap;
use std::env;
use std::io::{self, BufRead as _, BufReader, Read, Write as _};
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::path::Path;
use std::process::{Child, ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::{Duration, Instant};

use rustix::process::Pid;
use serde::{Deserialize, Serialize};

use super::cli::{STDERR_TAIL_BYTES, connection_options};
use super::error::Error;
use super::question::{Question, Reply, last_line};
use crate::clients::process::{self, MemoryWatch, RunLimits, Stream};
use crate::config;
use crate::logging::Log;

/// The first argument of the helper.
pub(super) const SUBCOMMAND: &str = "ask-ceph";

/// The helper's exit status if the library can't be loaded: `ELIBACC`.
pub(super) const NO_LIBRARY: u8 = 79;

/// This is the running program even if an upgrade has replaced its file.
const PROGRAM: &str = "/proc/self/exe";

/// One heap that grows in large steps saves the library 2 ms of page faults.
const MALLOC_TUNABLES: &str =
    "glibc.malloc.arena_max=1:glibc.malloc.top_pad=8388608:glibc.malloc.hugetlb=1";

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Request {
    pub(super) id: u64,
    pub(super) is_for_manager: bool,
    pub(super) command: String,
    pub(super) max_bytes: usize,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Header {
    pub(super) id: u64,
    pub(super) outcome: Outcome,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Outcome {
    /// This many bytes follow.
    Answer(u64),
    TooLong,
    TimedOut,
    /// The exit status and the message that the `ceph` command would have.
    Failed(u8, String),
}

#[derive(Debug)]
pub(super) struct Helper {
    settings: config::Ceph,
    log: Log,
    /// `None` only while the helper is dropped.
    child: Option<(Child, MemoryWatch)>,
    /// The pipe for requests, and the id of the next one.
    requests: Mutex<(ChildStdin, u64)>,
    inbox: Arc<Inbox>,
}

/// A question that the helper has been sent.
pub(super) struct Ticket<'a> {
    question: &'a Question,
    id: u64,
    sent: Instant,
}

/// What the helper has printed. Threads read its pipes, because it may hang at any point.
#[derive(Debug, Default)]
struct Inbox {
    received: Mutex<Received>,
    has_changed: Condvar,
}

#[derive(Debug, Default)]
struct Received {
    answers: HashMap<u64, (Outcome, Vec<u8>)>,
    /// Set once Ceph has answered or refused a question.
    is_ceph_heard: bool,
    stderr: Vec<u8>,
    is_stderr_closed: bool,
    /// Set when the helper has ended and all its answers are read.
    status: Option<ExitStatus>,
}

fn command() -> Command {
    let mut command = Command::new(PROGRAM);
    command.arg0("petanotify-ceph").arg(SUBCOMMAND);
    if env::var_os("GLIBC_TUNABLES").is_none() {
        command.env("GLIBC_TUNABLES", MALLOC_TUNABLES);
    }
    command
}

/// Returns the name and version of librados, or why it can't be loaded.
pub(crate) fn library_version() -> Result<String, String> {
    let run = process::run(
        command().arg("--library-version"),
        None,
        RunLimits::quick(STDERR_TAIL_BYTES),
        |_| false,
    )
    .map_err(|error| format!("cannot run {PROGRAM}: {error}"))?;
    if run.has_succeeded() {
        Ok(last_line(&run.stdout).unwrap_or_default())
    } else {
        Err(last_line(&run.stderr).unwrap_or_default())
    }
}

impl Helper {
    /// Starts a helper, which connects at once and gives up shortly before `limit`.
    pub(super) fn spawn(
        settings: &config::Ceph,
        limit: Duration,
        log: &Log,
    ) -> Result<Self, Error> {
        let mut command = command();
        command.args(connection_options(settings, limit));
        log.debug(format_args!("librados: {command:?}"));
        let mut start = || {
            let mut child = process::isolate(&mut command)
                .stdin(Stdio::piped())
                .stdout(Stdio::piped())
                .stderr(Stdio::piped())
                .spawn()?;
            let pipes = (child.stdin.take(), child.stdout.take(), child.stderr.take());
            let (Some(stdin), Some(stdout), Some(stderr)) = pipes else {
                return Err(io::ErrorKind::BrokenPipe.into());
            };
            let pid = Pid::from_child(&child);
            let helper = Helper {
                settings: settings.clone(),
                log: log.clone(),
                child: Some((child, MemoryWatch::new(pid))),
                requests: Mutex::new((stdin, 0)),
                inbox: Arc::default(),
            };
            let [answers, remarks] = [(); 2].map(|()| Arc::clone(&helper.inbox));
            thread::Builder::new().spawn(move || answers.read_answers(stdout, pid))?;
            thread::Builder::new().spawn(move || remarks.read_stderr(stderr))?;
            Ok(helper)
        };
        start().map_err(|error: io::Error| Error::cannot_run(Path::new(PROGRAM), &error))
    }

    pub(super) fn has_crashed(&self) -> bool {
        let status = self.inbox.lock().status;
        status.is_some_and(|status| status.signal().is_some())
    }

    fn is_too_large(&self) -> bool {
        self.child.as_ref().is_some_and(|(_, it)| it.has_killed())
    }

    /// Waits until the helper has answered or ended, or until `limit` has passed since the question
    /// was sent. Returns whether it has.
    pub(super) fn wait(&self, ticket: &Ticket<'_>, limit: Duration) -> bool {
        let is_open = |received: &mut Received| {
            let has_ended = received.status.is_some() && received.is_stderr_closed;
            !received.answers.contains_key(&ticket.id) && !has_ended
        };
        let left = limit.saturating_sub(ticket.sent.elapsed());
        let (mut received, _) = self
            .inbox
            .has_changed
            .wait_timeout_while(self.inbox.lock(), left, is_open)
            .unwrap_or_else(PoisonError::into_inner);
        !is_open(&mut received)
    }

    /// [Waits](Helper::wait) for the answer, and returns it.
    pub(super) fn receive(&self, ticket: Ticket<'_>, limit: Duration) -> Result<Reply, Error> {
        self.wait(&ticket, limit);
        let Ticket { question, id, sent } = ticket;
        let mut received = self.inbox.lock();
        let answer = received.answers.remove(&id);
        let (status, is_ceph_heard) = (received.status, received.is_ceph_heard);
        let stderr = received.stderr.clone();
        drop(received);
        let asked_as = format!("{question}, through librados");
        let took = sent.elapsed();
        let milliseconds = took.as_millis();
        self.log.info(format_args!("{asked_as}: {milliseconds} ms"));
        let timed_out = || {
            let error = Error::timed_out(question, limit.min(took), &stderr);
            if is_ceph_heard || question.is_for_manager() {
                error
            } else {
                error.without_monitor(&self.settings)
            }
        };
        let error = match (answer, status) {
            (Some((Outcome::Answer(_), bytes)), _) => {
                return Ok(Reply {
                    asked_as,
                    bytes,
                    remarks: stderr,
                });
            }
            (Some((Outcome::TooLong, _)), _) => Error::too_long(question, Stream::Stdout),
            (Some((Outcome::Failed(code, message), _)), _) => {
                let exit = ExitStatus::from_raw(i32::from(code) << 8);
                Error::exited(&self.settings, exit, &[], message.as_bytes())
            }
            (Some((Outcome::TimedOut, _)), _) | (None, None) => timed_out(),
            (None, Some(exit)) if exit.code() == Some(NO_LIBRARY.into()) => {
                return Err(Error::no_library(self.settings.via, &stderr));
            }
            (None, Some(_)) if self.is_too_large() => Error::out_of_memory(),
            (None, Some(exit)) => Error::exited(&self.settings, exit, &[], &stderr),
        };
        Err(error.asked_as(&asked_as))
    }

    /// Like [`Helper::receive`], for a helper that has no other question. If it takes too much
    /// memory, the answer to this one is to blame.
    pub(super) fn ask_alone(self, question: &Question, limit: Duration) -> Result<Reply, Error> {
        let reply = self.receive(self.send(question), limit);
        if reply.is_err() && self.is_too_large() {
            let asked_as = format!("{question}, through librados");
            return Err(Error::too_long(question, Stream::Stdout).asked_as(&asked_as));
        }
        reply
    }

    /// The requests of a pass fit into the pipe, so this does not block even if the helper reads
    /// none. A long series of questions is not sent on to a helper that answers none.
    pub(super) fn send<'a>(&self, question: &'a Question) -> Ticket<'a> {
        let mut requests = self.requests.lock().unwrap_or_else(PoisonError::into_inner);
        let (stdin, next_id) = &mut *requests;
        let request = Request {
            id: *next_id,
            is_for_manager: question.is_for_manager(),
            command: question.to_json(),
            max_bytes: question.max_bytes(),
        };
        *next_id += 1;
        // If the helper has ended, its exit status says why.
        let _ = stdin.write_all(format!("{}\n", serde_json::json!(request)).as_bytes());
        Ticket {
            question,
            id: request.id,
            sent: Instant::now(),
        }
    }
}

impl Drop for Helper {
    fn drop(&mut self) {
        if let Some((child, memory)) = self.child.take() {
            drop(memory);
            process::kill(child);
        }
    }
}

impl Inbox {
    fn lock(&self) -> MutexGuard<'_, Received> {
        self.received.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn update(&self, change: impl FnOnce(&mut Received)) {
        change(&mut self.lock());
        self.has_changed.notify_all();
    }

    fn read_answers(&self, stdout: ChildStdout, helper: Pid) {
        let mut stdout = BufReader::new(stdout);
        while let Some((header, bytes)) = read_answer(&mut stdout) {
            let Header { id, outcome } = header;
            self.update(|received| {
                received.is_ceph_heard |= !matches!(outcome, Outcome::TimedOut);
                received.answers.insert(id, (outcome, bytes));
            });
        }
        // The status is lost if petanotify was started with SIGCHLD ignored.
        let status = process::exit_status(helper).unwrap_or(ExitStatus::from_raw(1 << 8));
        self.update(|received| received.status = Some(status));
    }

    fn read_stderr(&self, mut stderr: impl Read) {
        let mut chunk = [0; 4096];
        while let Ok(bytes @ 1..) = stderr.read(&mut chunk) {
            let tail = &mut self.lock().stderr;
            tail.extend(&chunk[..bytes]);
            tail.drain(..tail.len().saturating_sub(STDERR_TAIL_BYTES));
        }
        self.update(|received| received.is_stderr_closed = true);
    }
}

/// Returns `None` at the end of the output, or if the helper ended in the middle of an answer.
fn read_answer(stdout: &mut BufReader<ChildStdout>) -> Option<(Header, Vec<u8>)> {
    let mut line = Vec::new();
    stdout.read_until(b'\n', &mut line).ok()?;
    let header: Header = serde_json::from_slice(&line).ok()?;
    let mut bytes = Vec::new();
    if let Outcome::Answer(length) = header.outcome {
        bytes.resize(usize::try_from(length).ok()?, 0);
        stdout.read_exact(&mut bytes).ok()?;
    }
    Some((header, bytes))
}
