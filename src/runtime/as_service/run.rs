//! Runs this command line in a temporary unit, and connects it to the caller's terminal, pipes and
//! signals.

use std::ffi::OsString;
use std::io::{self, ErrorKind, IsTerminal, PipeReader, Read as _, Write as _};
use std::os::fd::{AsFd, AsRawFd as _};
use std::path::Path;
use std::process::{self, Command};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;
use std::{fs, thread};

use anyhow::anyhow;
use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::flag;

use super::unit::{ServiceUnit, Streams};
use super::{LIMITS, Privileges, journal_errors};
use crate::clients::process::{ProcessOutput, RunLimits, Termination, join_or_panic, run};
use crate::config::environment::Environment;
use crate::logging::Log;
use crate::runtime::exit::CommandError;
use crate::text::one_line;

/// A shell script that starts the unit `$0` and waits for its end.
///
/// The loop is needed because `systemctl start` returns too early if systemd itself restarts. The
/// script removes the files of the unit, because petanotify may be killed before it could do that.
const START: &str = "systemctl start $0; \
                     while case $(systemctl is-active $0) in *activating) ;; *) false ;; esac; do sleep 0.2; done; \
                     rm -rf /run/systemd/system/$0 /run/${0%.service}-credentials";

/// An exit status of at least this number means that systemd could not start the program
/// (systemd.exec(5)).
const NOT_STARTED: u8 = 200;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Output {
    Printed,
    /// Standard output is returned in [`UnitResult::stdout`].
    Captured,
}

#[derive(Debug)]
pub(crate) struct UnitResult {
    pub code: u8,
    pub stdout: Vec<u8>,
}

/// Runs petanotify as the service, with the arguments of this process and those in `further`.
///
/// # Errors
/// The command was not started. The caller may run it itself, with these permissions.
pub(crate) fn run_in_unit(
    service: &ServiceUnit,
    further: &[&str],
    output: Output,
    environment: &Environment,
    log: &Log,
) -> Result<UnitResult, Privileges> {
    let cannot = |error: io::Error| Privileges::Own(format!("cannot make a unit: {error}"));
    let name = format!("petanotify-by-hand-{}.service", process::id());
    let mut command = vec![std::env::current_exe().map_err(cannot)?.into_os_string()];
    command.extend(std::env::args_os().skip(1));
    command.extend(further.iter().map(OsString::from));

    let (stdout_reader, stdout_writer) = io::pipe().map_err(cannot)?;
    let (mut stderr_reader, stderr_writer) = io::pipe().map_err(cannot)?;
    let (status_reader, status_writer) = io::pipe().map_err(cannot)?;
    let streams = Streams {
        stdin: io::stdin().is_terminal().then(|| proc_path(&io::stdin())),
        stdout: match output {
            Output::Printed => terminal_or_pipe(&io::stdout(), &stdout_writer),
            Output::Captured => proc_path(&stdout_writer),
        },
        stderr: terminal_or_pipe(&io::stderr(), &stderr_writer),
        status: proc_path(&status_writer),
    };
    let unit = service.render_unit(&command, &forwarded_variables(environment), &streams);
    fs::write(Path::new("/run/systemd/system").join(&name), unit).map_err(cannot)?;

    let (started, signal, stdout, status) = thread::scope(|scope| {
        let stdout = scope.spawn(move || read_pipe(stdout_reader, output));
        let status = scope.spawn(move || io::read_to_string(status_reader));
        scope.spawn(move || io::copy(&mut stderr_reader, &mut io::stderr()));
        let (started, signal) = start_unit(&name, service.time_limit);
        // The readers reach the end only when no process has the pipes open for writing.
        drop((stdout_writer, stderr_writer, status_writer));
        (
            started,
            signal,
            join_or_panic(stdout),
            join_or_panic(status),
        )
    });
    let has_timed_out = matches!(&started, Ok(shell) if shell.end == Termination::Deadline);
    let code = match (status.unwrap_or_default().trim().split_once(' '), signal) {
        (Some(("exited", number)), _) => number.parse().unwrap_or(1),
        (Some(_), Some(forwarded)) => forwarded.saturating_add(128),
        (Some((_, fatal)), None) => {
            let seconds = service.time_limit.as_secs();
            log.error(format!(
                "{name} was ended by SIG{fatal}; its time limit is {seconds} s"
            ));
            1
        }
        // The command may have run, so it must not run a second time.
        (None, _) if has_timed_out => {
            log.error(format!(
                "systemctl start {name}: no answer, so the result is unknown"
            ));
            1
        }
        (None, _) => NOT_STARTED,
    };
    if code >= NOT_STARTED {
        return Err(Privileges::Broken(describe_start_failure(
            &name, code, started,
        )));
    }
    Ok(match stdout {
        Ok(stdout) => UnitResult { code, stdout },
        Err(error) => UnitResult {
            code: CommandError::Output(anyhow!("cannot write to standard output: {error}"))
                .log_and_exit_code(log),
            stdout: Vec::new(),
        },
    })
}

fn read_pipe(mut pipe: PipeReader, output: Output) -> io::Result<Vec<u8>> {
    let mut captured = Vec::new();
    let received = match output {
        Output::Captured => pipe.read_to_end(&mut captured).map(drop),
        Output::Printed => {
            io::copy(&mut pipe, &mut io::stdout()).and_then(|_| io::stdout().flush())
        }
    };
    match received {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(error),
        _ => Ok(captured),
    }
}

/// Starts the unit and waits for its end. Forwards the signals that would end this process to the
/// command, and returns the last one.
fn start_unit(name: &str, time_limit: Duration) -> (io::Result<ProcessOutput>, Option<u8>) {
    let received = Arc::new(AtomicUsize::new(0));
    let is_over = Arc::new(AtomicBool::new(false));
    for (signal, number) in [(SIGHUP, 1), (SIGINT, 2), (SIGTERM, 15)] {
        // When the command has ended, the signals have their default effect.
        let _ = flag::register_conditional_default(signal, Arc::clone(&is_over))
            .and_then(|_| flag::register_usize(signal, Arc::clone(&received), number));
    }
    let limits = RunLimits {
        time: time_limit + Duration::from_secs(120),
        ..LIMITS
    };
    let shell = |script: &str| {
        let mut command = Command::new("sh");
        run(command.args(["-c", script, name]), None, limits, |_| true)
    };
    let mut last = None;
    let started = thread::scope(|scope| {
        let waiting = scope.spawn(|| shell(START));
        while !waiting.is_finished() {
            thread::sleep(Duration::from_millis(10));
            if let Ok(signal @ 1..) = u8::try_from(received.swap(0, Ordering::Relaxed)) {
                last = Some(signal);
                // This fails if the command has just ended.
                let _ = shell(&format!(
                    "systemctl kill --kill-who=main --signal={signal} $0"
                ));
            }
        }
        join_or_panic(waiting)
    });
    is_over.store(true, Ordering::Relaxed);
    (started, last)
}

fn describe_start_failure(name: &str, code: u8, started: io::Result<ProcessOutput>) -> String {
    journal_errors(name, None).unwrap_or_else(|| match started {
        _ if code > NOT_STARTED => format!("exit status {code}"),
        Ok(shell) => one_line(&String::from_utf8_lossy(&shell.stderr)),
        Err(error) => format!("cannot run sh: {error}"),
    })
}

/// Returns the part of root's environment that the command gets: the locale, the terminal, and the
/// caller's name for silences and acknowledgements.
fn forwarded_variables(environment: &Environment) -> Vec<(&'static str, String)> {
    let caller = environment.user_name().unwrap_or_else(|| "root".to_owned());
    ["LANG", "LC_ALL", "LC_CTYPE", "TERM", "NO_COLOR", "TZ"]
        .into_iter()
        .filter_map(|name| Some((name, environment.text(name)?)))
        .chain([("SUDO_USER", caller)])
        .collect()
}

/// Returns our own stream if it is a terminal, so that the command can ask questions. Otherwise
/// returns the pipe, because systemd would overwrite a file from its beginning.
fn terminal_or_pipe(own: &(impl AsFd + IsTerminal), pipe: &impl AsFd) -> String {
    if own.is_terminal() {
        proc_path(own)
    } else {
        proc_path(pipe)
    }
}

/// Returns a path by which systemd can open a file that this process has open.
fn proc_path(file: &impl AsFd) -> String {
    format!("/proc/{}/fd/{}", process::id(), file.as_fd().as_raw_fd())
}
