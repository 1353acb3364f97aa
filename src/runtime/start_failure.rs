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
    #![allow(clippy::unwrap_used)]

    use std::process::Command;

    use super::*;

    /// Runs the script as far as its decision, with `shown` as systemd's answer.
    fn is_rescued(shown: &str) -> bool {
        let script = include_str!("../../packaging/systemd/rescue");
        let (decision, _) = script.split_once("# show UNIT PROPERTY").unwrap();
        let stand_in = r#"timeout() { printf %s "$SHOWN"; }"#;
        let output = Command::new("sh")
            .args(["-c", &format!("{stand_in}\n{decision}\necho rescued")])
            .env("SHOWN", shown)
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
        output.stdout == b"rescued\n"
    }

    #[test]
    fn script_and_program_judge_the_same_recorded_starts() {
        use StartFailure::*;
        let expected = [
            ("success", false, None),
            ("program-fails", false, None),
            ("program-exits-226", false, None),
            ("sandbox", true, Some(Sandbox)),
            ("credential", true, Some(Credential)),
            ("user", true, Some(User)),
            ("environment-file", true, Some(Resources)),
            ("timeout", true, Some(Timeout)),
            ("condition-not-met", false, None),
            ("condition-in-sandbox", true, Some(Sandbox)),
            // They differ on these four: `config check` reports a failed start, but the script
            // does not overrule an administrator who has stopped or refused it.
            ("signal", false, Some(Other)),
            ("own-command-refuses", false, Some(Other)),
            ("own-command-exits-255", false, Some(Other)),
            ("condition-exits-250", false, Some(Other)),
            // Only the script looks at `ignore_errors`, which changes no result.
            ("ignored-error-then-timeout", true, Some(Timeout)),
            ("ignored-226-then-timeout", true, Some(Timeout)),
            ("ignored-error-then-sandbox", true, Some(Sandbox)),
        ];
        let recorded = include_str!("../../tests/fixtures/systemd/starts.txt");
        let judged = recorded.split("## ").skip(1).map(|start| {
            let (name, shown) = start.split_once('\n').unwrap();
            (name, is_rescued(shown), parse(shown, false))
        });
        assert_eq!(judged.collect::<Vec<_>>(), expected);
    }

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
