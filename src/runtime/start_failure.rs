//! Finds out why systemd could not start the service.

use std::fs;

use super::systemctl::property;
use crate::config::environment::Environment;
use crate::config::secret::CREDENTIALS;
use crate::facts::StartFailure;

/// An exit status of at least this number means that systemd could not start the program
/// (systemd.exec(5)).
pub(super) const NOT_STARTED: u8 = 200;

/// Returns `None` unless this process is a rescue run. `packaging/systemd/rescue` leaves systemd's
/// answer among its credentials.
pub(crate) fn of_rescue_run(environment: &Environment) -> Option<StartFailure> {
    let shown = fs::read(environment.path(CREDENTIALS)?.join("start-failure")).ok()?;
    of_last_start(&String::from_utf8_lossy(&shown))
}

/// Reads the output of `systemctl show`. Returns `None` if the program has run, or nothing failed.
pub(crate) fn of_last_start(shown: &str) -> Option<StartFailure> {
    let mode = fs::read_to_string("/sys/fs/selinux/enforce");
    parse(shown, mode.is_ok_and(|it| it.trim() == "1"))
}

fn parse(shown: &str, is_selinux_enforcing: bool) -> Option<StartFailure> {
    let result = property(shown, "Result")?;
    if result == "success" || property(shown, "ExecMainStartTimestampMonotonic") != Some("0") {
        return None;
    }
    let status = shown
        .lines()
        .filter(|line| line.starts_with("ExecCondition=") || line.starts_with("ExecStartPre="))
        .filter_map(|line| line.rsplit_once("code=exited ; status="))
        .filter_map(|(_, status)| status.split([' ', '/']).next()?.parse().ok())
        .next_back();
    // A condition that systemd cannot start counts as one that is not met.
    let is_skipped = result == "exec-condition" && status < Some(NOT_STARTED);
    (!is_skipped).then(|| StartFailure::classify(result, status, is_selinux_enforcing))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn start_has_failed_only_if_the_program_has_not_run() {
        use StartFailure::*;
        for (result, began, status, enforces, expected) in [
            ("success", 0, 0, false, None),
            ("exec-condition", 0, 0, false, None),
            ("exec-condition", 0, 226, false, Some(Sandbox)),
            ("exit-code", 17, 0, false, None),
            ("timeout", 17, 0, false, None),
            ("timeout", 0, 0, false, Some(Timeout)),
            ("resources", 0, 0, false, Some(Resources)),
            ("exit-code", 0, 226, true, Some(Sandbox)),
            ("exit-code", 0, 243, false, Some(Credential)),
            ("exit-code", 0, 243, true, Some(CredentialUnderSelinux)),
            ("exit-code", 0, 1, false, Some(Other)),
        ] {
            let shown = format!(
                "Result={result}\nExecMainStartTimestampMonotonic={began}\n\
                 ExecStartPre={{ path=/bin/own ; pid=6 ; code=exited ; status=0 }}\n\
                 ExecStartPre={{ path=/bin/true ; pid=7 ; code=exited ; status={status} }}\n"
            );
            assert_eq!(parse(&shown, enforces), expected, "{shown}");
        }
    }
}
