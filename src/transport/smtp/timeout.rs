//! Why petanotify has stopped waiting for the mail server.

use std::error::Error;
use std::time::Duration;
use std::{fmt, io};

/// Each has the time that was waited.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Timeout {
    /// The server has had all the time that the settings give it.
    NoAnswer(Duration),
    /// The run's own time for mails was over first, which says nothing about the server.
    EndOfRun(Duration),
}

impl Timeout {
    pub(super) fn of(error: &io::Error) -> Option<Timeout> {
        error.get_ref()?.downcast_ref().copied()
    }
}

impl From<Timeout> for io::Error {
    fn from(timeout: Timeout) -> Self {
        io::Error::new(io::ErrorKind::TimedOut, timeout)
    }
}

impl fmt::Display for Timeout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match *self {
            Timeout::NoAnswer(waited) => write!(f, "no answer within {}", format_seconds(waited)),
            Timeout::EndOfRun(waited) => write!(
                f,
                "its time in this run ended {} into the wait for an answer",
                format_seconds(waited)
            ),
        }
    }
}

impl Error for Timeout {}

fn format_seconds(duration: Duration) -> String {
    let seconds = format!("{:.1}", duration.as_secs_f64());
    format!("{}s", seconds.trim_end_matches(".0"))
}
