//! Tests the service: its permissions, the result of its last pass, and the timer that starts it.

use std::fs;
use std::path::Path;
use std::time::Duration;

use rustix::time::{ClockId, clock_gettime};

use super::diagnostic::{Diagnostic, Subject};
use crate::config::Language;
use crate::config::environment::Environment;
use crate::config::petasan::FOLDER as PETASAN_FOLDER;
use crate::facts::StartFailure;
use crate::i18n::Catalog;
use crate::monitor::age;
use crate::runtime::as_service::{Privileges, SERVICE_CONFIG, journal_errors};
use crate::runtime::context::Context;
use crate::runtime::start_failure;
use crate::runtime::systemctl::{SystemctlError, property, systemctl};
use crate::state::Rescue;
use crate::triage::shell::Command;
use crate::wording::service::{describe_rescue, describe_start_failure};

const RIGHTS: Subject = Subject("service", "rights");
const PASS: Subject = Subject("service", "last run");
const RESCUE: Subject = Subject("service", "rescue");
const TIMER: Subject = Subject("timer", "timer");
const CRON: Subject = Subject("timer", "cron");

const CRON_FILE: &str = "/etc/cron.d/petanotify";

const WHY: &str = "What systemd says about it:\n  systemctl status petanotify.service";

const AGAIN: &str = "Whether the next one ends so as well:\n  systemctl start petanotify.service";

const START: &str = "Start it, now and at each boot:\n  systemctl enable --now petanotify.timer";

const RESTART: &str = "Start it again:\n  systemctl restart petanotify.timer";

const ASK_AGAIN: &str = "Ask systemd again:\n  systemctl status petanotify.timer";

/// Tests the service and its timer. `privileges` are the permissions with which the other tests
/// run.
///
/// Call this only outside the service, because the sandbox of the service has no access to systemd.
pub(super) fn diagnose(privileges: &Privileges, environment: &Environment) -> Vec<Diagnostic> {
    let words = privileges.describe(environment);
    let mut found = vec![match privileges {
        Privileges::Service | Privileges::Own(_) => RIGHTS.ok(words),
        Privileges::Broken(_) => RIGHTS.failed(words, WHY),
    }];
    let shown = systemctl(&["show", "petanotify.service"]);
    if let Ok(service) = &shown {
        let since = property(service, "InactiveExitTimestamp");
        found.extend(check_last_pass(service, configuration_age(), || {
            journal_errors("petanotify.service", since)
        }));
    } else if let Err(SystemctlError::Failed(why)) = shown {
        found.push(PASS.warning(format!("unknown: {why}"), WHY));
    }
    let timer = systemctl(&["show", "petanotify.timer"]);
    let has_cron_file = Path::new(CRON_FILE).is_file();
    found.push(check_timer(timer.as_deref(), has_cron_file));
    // Elsewhere, a container may do its work.
    if Path::new(PETASAN_FOLDER).exists() {
        let collector = systemctl(&["show", "ceph-crash.service"]).ok();
        found.extend(collector.and_then(|it| check_crash_reports(&it)));
    }
    found
}

/// Returns `true` if neither systemd's timer nor a cron file starts the regular checks. Returns
/// `false` if systemd can't be asked.
pub(crate) fn is_timer_off() -> bool {
    let is_off = |shown: String| property(&shown, "ActiveState") != Some("active");
    systemctl(&["show", "petanotify.timer"]).is_ok_and(is_off) && !Path::new(CRON_FILE).is_file()
}

pub(super) fn warn_of_rescue(context: &Context, rescue: Rescue) -> Diagnostic {
    let message = describe_rescue(
        &context.english,
        rescue.failure,
        age(rescue.at, context.now),
    );
    let mut advice = format!("What systemd says about it:\n  {}", Command::ServiceLog);
    if rescue.failure == StartFailure::CredentialUnderSelinux {
        advice += &format!(
            "\nRestore the SELinux labels:\n  {}",
            Command::RestoreLabels
        );
    }
    RESCUE.warning(message, &advice)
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
    let result = property(shown, "Result").unwrap_or("unknown");
    let how = match (result, start_failure::of_last_start(shown)) {
        _ if property(shown, "ActiveState") == Some("activating") => {
            return Some(PASS.ok("one is running"));
        }
        ("success", _) => return Some(PASS.ok(format!("of {began}, complete"))),
        (_, Some(failure)) => {
            let reason = describe_start_failure(&Catalog::builtin(Language::English), failure);
            format!("did not start: {reason}")
        }
        ("exit-code", _) => {
            let status = property(shown, "ExecMainStatus").unwrap_or_default();
            format!("exit status {status}")
        }
        _ => result.to_owned(),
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

fn check_timer(shown: Result<&str, &SystemctlError>, has_cron_file: bool) -> Diagnostic {
    let shown = match shown {
        Ok(shown) => shown,
        Err(SystemctlError::Failed(why)) => {
            return TIMER.warning(format!("unknown: {why}"), ASK_AGAIN);
        }
        Err(absent) if has_cron_file => return CRON.ok(format!("{absent}, and cron has its file")),
        Err(absent) => {
            return CRON.warning(
                format!("{absent}, and there is no {CRON_FILE}"),
                &advise_cron(),
            );
        }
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
            let shown = shown.as_deref().ok_or(&SystemctlError::NoSystemd);
            let found = check_timer(shown, has_cron_file);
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
            (
                format!(
                    "Result=exit-code\nExecMainStatus=0\nExecMainStartTimestampMonotonic=0\n{began}"
                ),
                Failed,
                "of Mon 2026-11-23 08:01:07 UTC, did not start: the start ends before the program runs: error: no key",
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
