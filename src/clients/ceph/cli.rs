//! Asks Ceph with the `ceph` command, one process for each question.

use std::env;
use std::ffi::{CStr, OsString};
use std::process::Command;
use std::time::{Duration, Instant};

use serde::de::IgnoredAny;

use super::answer;
use super::error::Error;
use super::question::{Question, Reply, last_line};
use crate::clients::process::{self, RunLimits, Termination};
use crate::config;
use crate::logging::Log;

/// How many bytes from the end of standard error are kept. `ceph` is a Python program, and this is
/// enough for a traceback, whose last line names the cause.
pub(super) const STDERR_TAIL_BYTES: usize = 64 * 1024;

/// The connection timeout of `ceph` ends this long before petanotify's own time limit. So `ceph`
/// can still print why it could not connect, before petanotify kills it. Starting `ceph` takes 0.2
/// to 0.4 s of this time.
pub(super) const HEAD_START: Duration = Duration::from_secs(2);

/// How long the `ceph` command may continue to run after it has printed a complete answer.
/// Sometimes `ceph` hangs while it disconnects from the cluster. After this time, petanotify kills
/// `ceph`, and uses the answer.
///
/// petanotify does not kill `ceph` at once, because the exit status may still report an error.
/// `ceph.command` may also start a container, which needs time to clean up.
const EXIT_GRACE: Duration = Duration::from_secs(2);

/// The settings with which ceph.conf makes a client create files. They are set to nothing, because
/// with `$pid` in its name, each process would leave another file behind.
pub(super) const FILE_SETTINGS: [&CStr; 2] = [c"admin_socket", c"log_file"];

/// `left` is what remains of the question's time `limit`, which errors name.
pub(super) fn ask(
    settings: &config::Ceph,
    question: &Question,
    limit: Duration,
    left: Duration,
    log: &Log,
) -> Result<Reply, Error> {
    let asked_as = question.to_string();
    let (bytes, remarks) =
        run(settings, question, limit, left, log).map_err(|error| error.asked_as(&asked_as))?;
    Ok(Reply {
        asked_as,
        bytes,
        remarks,
    })
}

/// Returns standard output and standard error.
fn run(
    settings: &config::Ceph,
    question: &Question,
    limit: Duration,
    left: Duration,
    log: &Log,
) -> Result<(Vec<u8>, Vec<u8>), Error> {
    let mut command = command(settings, question, left)?;
    log.debug(format_args!("{question}: {command:?}"));
    let limits = RunLimits {
        time: left,
        stderr_tail_bytes: STDERR_TAIL_BYTES,
        after_answer: Some(EXIT_GRACE),
        ..RunLimits::quick(question.max_bytes())
    };
    let is_answer = |stdout: &[u8]| answer::parse_json::<IgnoredAny>(stdout).is_ok();
    let begun = Instant::now();
    let run = process::run_within_memory(&mut command, None, limits, is_answer)
        .map_err(|error| Error::cannot_run(command.get_program().as_ref(), &error))?;
    let took = begun.elapsed().as_millis();
    log.info(format_args!("{question}: {took} ms"));
    match run.end {
        Termination::Exit(status) if status.success() => {}
        Termination::Exit(status) => {
            return Err(Error::exited(settings, status, &run.stdout, &run.stderr));
        }
        Termination::Answered => log.info(format_args!(
            "{question}: it had answered but did not end, so it was ended"
        )),
        Termination::Deadline => return Err(Error::timed_out(question, limit, &run.stderr)),
        Termination::TooLong(stream) => return Err(Error::too_long(question, stream)),
    }
    if let Some(line) = last_line(&run.stderr) {
        log.debug(format_args!("{question}: {line}"));
    }
    Ok((run.stdout, run.stderr))
}

pub(super) fn command(
    settings: &config::Ceph,
    question: &Question,
    limit: Duration,
) -> Result<Command, Error> {
    let words = settings.command.split_first();
    let (program, arguments) = words.ok_or_else(Error::no_command)?;
    if let Some(word) = question
        .words_without_option()
        .into_iter()
        .find(|it| !is_plain(it))
    {
        return Err(Error::unsafe_word(&word));
    }
    let mut command = Command::new(program);
    command
        .args(arguments)
        .args(connection_options(settings, limit))
        .args(question.words())
        .env("CEPH_ARGS", ceph_args_without_files());
    if question.wants_json() {
        command.args(["--format", "json"]);
    }
    Ok(command)
}

/// Returns whether a word is safe on the command line. Names come from the cluster, and must become
/// neither an option nor code for the shell behind `ssh`.
fn is_plain(word: &str) -> bool {
    !word.starts_with('-')
        && word
            .chars()
            .all(|c| c.is_alphanumeric() || " ._-+:@,=/%".contains(c))
}

/// These options go into the environment, because `ceph.command` may be a program that takes only
/// the usual arguments. Keep the underscores: `ceph` itself rejects or drops `--admin-socket`.
fn ceph_args_without_files() -> OsString {
    let mut options = env::var_os("CEPH_ARGS").unwrap_or_default();
    for name in FILE_SETTINGS {
        let space = if options.is_empty() { "" } else { " " };
        options.push(format!("{space}--{}=", name.to_string_lossy()));
    }
    options
}

/// Returns the options that say which cluster to ask, as whom, and how long to wait for a monitor.
pub(super) fn connection_options(settings: &config::Ceph, limit: Duration) -> Vec<OsString> {
    // Without `--connect-timeout`, or with 0, `ceph` would wait 300 s for a connection.
    let seconds = limit.saturating_sub(HEAD_START).as_millis().div_ceil(1000);
    let options = [
        ("--conf", settings.conf.clone().map(OsString::from)),
        ("--name", settings.name.clone().map(OsString::from)),
        ("--keyring", settings.keyring.clone().map(OsString::from)),
        ("--connect-timeout", Some(seconds.max(1).to_string().into())),
    ];
    options
        .into_iter()
        .filter_map(|(name, value)| Some([name.into(), value?]))
        .flatten()
        .collect()
}
