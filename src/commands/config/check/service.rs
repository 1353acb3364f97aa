//! Tests the service: its permissions, the result of its last pass, and the timer that starts it.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

use super::diagnostic::{Diagnostic, Subject};
use crate::clients::process::{self, RunLimits};
use crate::config::environment::Environment;
use crate::config::petasan::FOLDER as PETASAN_FOLDER;
use crate::logging::Log;
use crate::runtime::as_service::{Privileges, SERVICE_CONFIG, journal_errors};

const RIGHTS: Subject = Subject("service", "rights");
const PASS: Subject = Subject("service", "last pass");
const TIMER: Subject = Subject("timer", "timer");
const CRON: Subject = Subject("timer", "cron");

const CRON_FILE: &str = "/etc/cron.d/petanotify";

const WHY: &str = "What systemd says about it:\n  systemctl status petanotify.service";

const AGAIN: &str = "Whether the next one ends so as well:\n  systemctl start petanotify.service";

const START: &str = "Start it, now and at each boot:\n  systemctl enable --now petanotify.timer";

const RESTART: &str = "Start it again:\n  systemctl restart petanotify.timer";

/// The limits for `systemctl`: 5 s, and 64 KiB of output. `systemctl` usually answers within
/// milliseconds, but waits for 25 s if D-Bus hangs.
const LIMITS: RunLimits = RunLimits::quick(64 * 1024);

/// Tests the service and its timer. `privileges` are the permissions with which the other tests
/// run.
///
/// Call this only outside the service, because the sandbox of the service has no access to systemd.
pub(super) fn diagnose(
    privileges: &Privileges,
    environment: &Environment,
    log: &Log,
) -> Vec<Diagnostic> {
    let words = privileges.describe(environment);
    let mut found = vec![match privileges {
        Privileges::Service | Privileges::Own(_) => RIGHTS.ok(words),
        Privileges::Broken(_) => RIGHTS.failed(words, WHY),
    }];
    if let Some(service) = systemctl_show("petanotify.service", log) {
        let since = property(&service, "InactiveExitTimestamp");
        found.extend(check_last_pass(&service, configuration_age(), || {
            journal_errors("petanotify.service", since)
        }));
    }
    let timer = systemctl_show("petanotify.timer", log);
    let has_cron_file = Path::new(CRON_FILE).is_file();
    found.push(check_timer(timer.as_deref(), has_cron_file));
    // Elsewhere, a container may do its work.
    if Path::new(PETASAN_FOLDER).exists() {
        found.extend(
            systemctl_show("ceph-crash.service", log).and_then(|it| check_crash_reports(&it)),
        );
    }
    found
}

/// Returns `true` if neither systemd's timer nor a cron file starts the regular checks. Returns
/// `false` if systemd can't be asked.
pub(crate) fn is_timer_off(log: &Log) -> bool {
    let is_off = |shown: String| property(&shown, "ActiveState") != Some("active");
    systemctl_show("petanotify.timer", log).is_some_and(is_off) && !Path::new(CRON_FILE).is_file()
}

fn systemctl_show(unit: &str, log: &Log) -> Option<String> {
    let mut command = Command::new("systemctl");
    command.args(["show", unit]);
    match process::run(&mut command, None, LIMITS, |_| false) {
        Ok(run) if run.has_succeeded() => Some(String::from_utf8_lossy(&run.stdout).into_owned()),
        failed => {
            log.debug(format_args!("systemctl show: {failed:?}"));
            None
        }
    }
}

fn property<'a>(shown: &'a str, name: &str) -> Option<&'a str> {
    let mut lines = shown.lines().filter_map(|line| line.split_once('='));
    let (_, value) = lines.find(|(named, _)| *named == name)?;
    (!["", "n/a"].contains(&value)).then_some(value)
}

/// Returns when the configuration of the service was last changed, on the monotonic clock.
fn configuration_age() -> Option<Duration> {
    let modified = fs::metadata(SERVICE_CONFIG).ok()?.modified().ok()?;
    let now = Duration::try_from(clock_gettime(ClockId::Monotonic)).ok()?;
    now.checked_sub(modified.elapsed().ok()?)
}

/// Reports how the last pass of the service ended, or returns `None` if the service is not
/// installed. Reads this from systemd's answer (`shown`) and not from the state, because a pass
/// that could not save its state is missing there.
///
/// A failure is only a warning if the configuration was `changed` afterwards.
fn check_last_pass(
    shown: &str,
    changed: Option<Duration>,
    errors: impl FnOnce() -> Option<String>,
) -> Option<Diagnostic> {
    if property(shown, "LoadState") != Some("loaded") {
        return None;
    }
    let Some(began) = property(shown, "InactiveExitTimestamp") else {
        return Some(PASS.ok("none that systemd remembers"));
    };
    let how = match property(shown, "Result").unwrap_or("unknown") {
        _ if property(shown, "ActiveState") == Some("activating") => {
            return Some(PASS.ok("one is running"));
        }
        "success" => return Some(PASS.ok(format!("of {began}, complete"))),
        "exit-code" => {
            let status = property(shown, "ExecMainStatus").unwrap_or_default();
            format!("exit status {status}")
        }
        result => result.to_owned(),
    };
    let errors = errors().map_or(String::new(), |errors| format!(": {errors}"));
    let message = format!("of {began}, {how}{errors}");
    let started = property(shown, "InactiveExitTimestampMonotonic")
        .and_then(|micros| micros.parse().ok())
        .map(Duration::from_micros);
    Some(if started.is_some() && started < changed {
        PASS.warning(
            format!("{message} (before the configuration was changed)"),
            AGAIN,
        )
    } else {
        PASS.failed(message, AGAIN)
    })
}

/// PetaSAN's installer turns `ceph-crash` off.
fn check_crash_reports(shown: &str) -> Option<Diagnostic> {
    let is_off = property(shown, "LoadState") != Some("not-found")
        && property(shown, "ActiveState") != Some("active");
    let message =
        "ceph-crash does not run, so no mail can name a crash or a disk error as the cause";
    let advice = "Start it on each node:\n  systemctl enable --now ceph-crash";
    is_off.then(|| Subject("petasan", "crashes").warning(message, advice))
}

/// cron's own `PATH` lacks `/usr/local/bin`, where the tarball puts the program.
fn advise_cron() -> String {
    let program = std::env::current_exe().unwrap_or_default();
    let folder = program.parent().unwrap_or(Path::new("/usr/local/bin"));
    format!(
        "If cron runs, write these lines into {CRON_FILE}:\n  \
         PATH={}:/usr/sbin:/usr/bin:/sbin:/bin\n  \
         * * * * * root timeout -k35 270 petanotify check 2>&1|logger -t petanotify",
        folder.display()
    )
}

fn check_timer(shown: Option<&str>, has_cron_file: bool) -> Diagnostic {
    let Some(shown) = shown else {
        return if has_cron_file {
            CRON.ok("systemd does not run here, and cron has its file")
        } else {
            let message = format!("systemd does not run here, and there is no {CRON_FILE}");
            CRON.warning(message, &advise_cron())
        };
    };
    let state = match property(shown, "LoadState") {
        Some("not-found") if has_cron_file => {
            return CRON.ok("petanotify.timer is not installed, and cron has its file");
        }
        Some("not-found") => {
            let message = "petanotify.timer is not installed, so nothing starts a run";
            return TIMER.warning(message, &advise_cron());
        }
        _ => property(shown, "ActiveState").unwrap_or("unknown"),
    };
    let is_enabled = property(shown, "UnitFileState") == Some("enabled");
    if property(shown, "SubState") == Some("elapsed") {
        return TIMER.failed("petanotify.timer has elapsed and starts no run", RESTART);
    }
    match (state, is_enabled) {
        ("active", true) => TIMER.ok("starts a run every minute"),
        ("active", false) => {
            TIMER.warning("petanotify.timer is active, but not started at boot", START)
        }
        _ => {
            let message = format!("petanotify.timer is {state}, so nothing starts a run");
            if is_enabled {
                TIMER.failed(message, START)
            } else {
                TIMER.warning(message, START)
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::diagnostic::Grade::{Failed, Ok, Warning};
    use super::*;

    #[test]
    fn ceph_crash_is_missed_only_where_it_is_installed() {
        for (load, active, is_missed) in [
            ("loaded", "inactive", true),
            ("loaded", "active", false),
            ("not-found", "inactive", false),
        ] {
            let found = check_crash_reports(&format!("LoadState={load}\nActiveState={active}\n"));
            assert_eq!(found.is_some(), is_missed, "{load} {active}");
        }
    }

    #[test]
    fn missing_timer_is_reported() {
        // The output of `systemctl show petanotify.timer` in systemd 252.
        let active =
            "LoadState=loaded\nActiveState=active\nSubState=waiting\nUnitFileState=enabled\n";
        let with = |from: &str, to: &str| Some(active.replace(from, to));
        for (shown, has_cron_file, outcome, words) in [
            (with("", ""), false, Ok, "every minute"),
            (with("=loaded", "=not-found"), true, Ok, "cron has its file"),
            (with("waiting", "elapsed"), false, Failed, "has elapsed"),
            (
                with("=enabled", "=disabled"),
                false,
                Warning,
                "not started at boot",
            ),
            (with("=active", "=inactive"), true, Failed, "is inactive"),
            (
                Some("LoadState=not-found\nActiveState=inactive\n".to_owned()),
                false,
                Warning,
                "is not installed",
            ),
            (None, true, Ok, "cron has its file"),
            (None, false, Warning, "there is no /etc/cron.d/petanotify"),
        ] {
            let found = check_timer(shown.as_deref(), has_cron_file);
            assert_eq!(found.outcome, outcome, "{found:?}");
            assert!(found.detail.contains(words), "{found:?}");
        }
    }

    #[test]
    fn pass_that_failed_is_reported_in_its_own_words() {
        let began = "InactiveExitTimestamp=Mon 2026-11-23 08:01:07 UTC\n";
        let told = |state: &str| {
            let shown = format!("LoadState=loaded\n{state}");
            let found = check_last_pass(&shown, None, || Some("error: no key".to_owned()));
            found.map(|found| (found.outcome, found.detail))
        };
        for (state, outcome, words) in [
            (
                "ActiveState=inactive\nResult=success\nInactiveExitTimestamp=\n".to_owned(),
                Ok,
                "none that systemd remembers",
            ),
            (
                format!("ActiveState=inactive\nResult=success\n{began}"),
                Ok,
                "of Mon 2026-11-23 08:01:07 UTC, complete",
            ),
            (
                format!("ActiveState=activating\nResult=success\n{began}"),
                Ok,
                "one is running",
            ),
            (
                format!("ActiveState=failed\nResult=exit-code\nExecMainStatus=78\n{began}"),
                Failed,
                "of Mon 2026-11-23 08:01:07 UTC, exit status 78: error: no key",
            ),
            (
                format!("ActiveState=failed\nResult=timeout\nExecMainStatus=15\n{began}"),
                Failed,
                "of Mon 2026-11-23 08:01:07 UTC, timeout: error: no key",
            ),
        ] {
            assert_eq!(told(&state), Some((outcome, words.to_owned())));
        }
        assert_eq!(
            check_last_pass("LoadState=not-found\n", None, || None),
            None
        );
    }

    #[test]
    fn failure_before_the_last_change_is_a_warning() {
        let shown = "LoadState=loaded\nResult=timeout\nInactiveExitTimestamp=Mon\n\
                     InactiveExitTimestampMonotonic=60000000\n";
        for (second, outcome) in [(59, Failed), (61, Warning)] {
            let found = check_last_pass(shown, Some(Duration::from_secs(second)), || None);
            assert_eq!(found.map(|found| found.outcome), Some(outcome));
        }
    }
}
