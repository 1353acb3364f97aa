//! Asks systemd about its units. The sandbox of the service has no access to systemd.

use std::fmt;
use std::path::Path;
use std::process::Command;

use crate::clients::process::{self, RunLimits, Termination};
use crate::text::{format_duration, one_line};

/// `systemctl` usually answers within milliseconds, but waits for 25 s if D-Bus hangs.
const LIMITS: RunLimits = RunLimits::quick(1024 * 1024);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SystemctlError {
    NoSystemd,
    /// Says what was asked, and how that ended.
    Failed(String),
}

impl fmt::Display for SystemctlError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            SystemctlError::NoSystemd => "systemd does not run here",
            SystemctlError::Failed(why) => why,
        })
    }
}

pub(crate) fn is_systemd_running() -> bool {
    Path::new("/run/systemd/system").is_dir()
}

/// Returns the output of `systemctl`.
pub(crate) fn systemctl(arguments: &[&str]) -> Result<String, SystemctlError> {
    let mut command = Command::new("systemctl");
    let why = match process::run(command.args(arguments), None, LIMITS, |_| false) {
        Ok(run) if run.has_succeeded() => return Ok(String::from_utf8_lossy(&run.stdout).into()),
        Ok(run) if run.end == Termination::Deadline => {
            format!("no answer within {}", format_duration(LIMITS.time))
        }
        _ if !is_systemd_running() => return Err(SystemctlError::NoSystemd),
        Ok(run) => one_line(&String::from_utf8_lossy(&run.stderr)),
        Err(error) => error.to_string(),
    };
    let asked = arguments.join(" ");
    Err(SystemctlError::Failed(format!("systemctl {asked}: {why}")))
}

/// Finds a value in the output of `systemctl show`.
pub(crate) fn property<'a>(shown: &'a str, name: &str) -> Option<&'a str> {
    let mut lines = shown.lines().filter_map(|line| line.split_once('='));
    let (_, value) = lines.find(|(named, _)| *named == name)?;
    (!["", "n/a"].contains(&value)).then_some(value)
}
