//! Describes why a question to Ceph failed, and what to do about it. The `ceph` command and the
//! helper process report failures in the same words, so the advice is the same for both.

use std::io;
use std::os::unix::process::ExitStatusExt as _;
use std::path::Path;
use std::process::ExitStatus;
use std::time::Duration;

use anyhow::anyhow;
use rustix::io::Errno;

use super::question::{Question, last_line};
use crate::clients::process::Stream;
use crate::config::ceph_files::{CEPH_NAME, OWN_KEYRING, USE_OWN_KEY};
use crate::config::{self, KeyRenewal, Via};
use crate::error::ClientError;
use crate::facts::NO_MONITOR;
use crate::text::{quote, shell_quote};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ErrorKind {
    /// The command can't be started, or the library can't be loaded. This says nothing about Ceph.
    Unavailable,
    /// The process that asks was ended by a signal.
    Crashed,
    /// Ceph refused the connection or the question.
    Failed,
    TimedOut,
    TooLong,
}

#[derive(Debug, Clone)]
pub(crate) struct Error {
    pub kind: ErrorKind,
    /// How the question was asked, such as `ceph df, through librados`. `None` if it never was.
    asked_as: Option<String>,
    error: ClientError,
}

impl From<Error> for anyhow::Error {
    fn from(error: Error) -> Self {
        match error.asked_as {
            Some(asked_as) => anyhow!(error.error).context(asked_as),
            None => anyhow!(error.error),
        }
    }
}

impl Error {
    fn new(kind: ErrorKind, error: ClientError) -> Self {
        Error {
            kind,
            asked_as: None,
            error,
        }
    }

    pub(super) fn asked_as(self, name: &str) -> Self {
        Error {
            asked_as: Some(name.to_owned()),
            ..self
        }
    }

    pub(super) fn cannot_run(program: &Path, error: &io::Error) -> Self {
        Error::new(ErrorKind::Unavailable, cannot_run(program, error))
    }

    pub(super) fn no_command() -> Self {
        Error::new(ErrorKind::Unavailable, "ceph.command is empty".into())
    }

    pub(super) fn unsafe_word(word: &str) -> Self {
        let message = format!("{} is not safe on a command line", quote(word));
        Error::new(ErrorKind::Unavailable, message.into())
    }

    /// `stderr` ends with the message of the dynamic linker.
    pub(super) fn no_library(via: Via, stderr: &[u8]) -> Self {
        let linker = last_line(stderr).unwrap_or_default();
        let advice = match via {
            // Administrators see this only if the command can't be run either.
            Via::Auto | Via::Cli => "install the package ceph-common",
            Via::Librados => "is the package librados2 installed? else set ceph.via = \"cli\"",
        };
        let message = format!("librados cannot be used: {linker}");
        Error::new(ErrorKind::Unavailable, ClientError::new(message, advice))
    }

    pub(super) fn timed_out(question: &Question, limit: Duration, stderr: &[u8]) -> Self {
        let message = last_line(stderr).map_or(String::new(), |line| {
            format!(", its last words: {}", quote(&line))
        });
        let waited = (limit.as_secs_f64() * 10.0).round() / 10.0;
        let error = ClientError::new(
            format!("no answer within {waited} s, so it was ended{message}"),
            advice_for_timeout(question),
        );
        Error::new(ErrorKind::TimedOut, error)
    }

    /// Blames all monitors for a timeout, because they have answered no other question either.
    pub(super) fn without_monitor(mut self, settings: &config::Ceph) -> Self {
        let conf = conf_path(settings).display();
        self.error.advice = Some(format!(
            "{NO_MONITOR}: are the monitors in {conf} running, and reachable from here?"
        ));
        self.error.are_monitors_silent = true;
        self
    }

    /// Blames only this question for a timeout, because Ceph has answered another one.
    pub(super) fn despite_monitor(mut self, question: &Question) -> Self {
        if std::mem::take(&mut self.error.are_monitors_silent) {
            self.error.advice = Some(advice_for_timeout(question));
        }
        self
    }

    /// For every question that the helper had open, because any of them may be the cause.
    pub(super) fn out_of_memory() -> Self {
        let message = "an answer is too long for the memory, so it was ended";
        Error::new(ErrorKind::Crashed, message.into())
    }

    pub(super) fn too_long(question: &Question, stream: Stream) -> Self {
        let stream = match stream {
            Stream::Stdout => "answer",
            Stream::Stderr => "standard error",
        };
        let most = question.max_bytes() >> 20;
        let error = ClientError::new(
            format!("its {stream} is too long: more than {most} MiB, so it was ended"),
            format!("what does `{question}` print by hand?"),
        );
        Error::new(ErrorKind::TooLong, error)
    }

    pub(super) fn exited(
        settings: &config::Ceph,
        status: ExitStatus,
        stdout: &[u8],
        stderr: &[u8],
    ) -> Self {
        // Rust displays a status as "exit status: 13" or "signal: 11 (SIGSEGV)". Change this to
        // "exit 13" or "ended by signal 11 (SIGSEGV)".
        let ended = status.to_string().replace("exit status:", "exit");
        let mut message = ended.replace("signal:", "ended by signal");
        if let Some(line) = last_line(stderr) {
            message += &format!(": {line}");
        }
        // `ceph` prints some errors to standard output, for example that it can't resolve a
        // monitor's name.
        if let Some(line) = last_line(stdout)
            && !line.starts_with(['{', '}', '['])
        {
            message += &format!("; it printed {}", quote(&line));
        }
        let stderr = String::from_utf8_lossy(stderr);
        let error = ClientError {
            advice: advice_for_stderr(settings, status.code(), &stderr),
            ..ClientError::from(message)
        };
        let kind = if status.signal().is_some() {
            ErrorKind::Crashed
        } else if status.code() == Some(Errno::TIMEDOUT.raw_os_error()) {
            ErrorKind::TimedOut
        } else {
            ErrorKind::Failed
        };
        let error = Error::new(kind, error);
        // Reading ceph.conf can time out, too, before any monitor is asked.
        if stderr.contains("timed out") && !stderr.contains("calling conf_read_file") {
            error.without_monitor(settings)
        } else {
            error
        }
    }
}

fn conf_path(settings: &config::Ceph) -> &Path {
    settings
        .conf
        .as_deref()
        .unwrap_or(Path::new("/etc/ceph/ceph.conf"))
}

fn advice_for_timeout(question: &Question) -> String {
    let who = if question.is_for_manager() {
        "does the manager"
    } else {
        "do the monitors"
    };
    format!("{who} answer `{question}` by hand? (ceph.timeout)")
}

fn cannot_run(program: &Path, error: &io::Error) -> ClientError {
    let message = format!("cannot run {}: {error}", program.display());
    let advice = match error.kind() {
        io::ErrorKind::NotFound if program.is_file() => {
            "the interpreter that its first line names is not installed"
        }
        io::ErrorKind::NotFound => "is the package ceph-common installed? else set ceph.command",
        io::ErrorKind::PermissionDenied => "may this user execute it? else set ceph.command",
        _ if error.raw_os_error() == Some(Errno::CHILD.raw_os_error()) => {
            "whoever started petanotify must not have it ignore SIGCHLD"
        }
        _ => return message.into(),
    };
    ClientError::new(message, advice)
}

/// Returns advice if the error message of `ceph` identifies the cause. Recognizes the messages of
/// Ceph 14.2, 16.2, 18.2 and 20.2.
pub(super) fn advice_for_stderr(
    settings: &config::Ceph,
    code: Option<i32>,
    stderr: &str,
) -> Option<String> {
    let own = settings.name.as_deref();
    let name = own.unwrap_or("client.admin");
    let conf = conf_path(settings).display();
    let keyring = settings
        .original_keyring
        .as_ref()
        .map_or(String::new(), |file| format!(" ({})", file.display()));
    let says = |message: &str| stderr.contains(message);
    let is_key_unreadable =
        says("[errno 5]") || says("auth: error parsing file") || says("Malformed input");
    Some(
        if says("calling conf_read_file") && says("InvalidArgument") {
            format!("{conf} can't be understood")
        } else if says("calling conf_read_file") {
            format!("is {conf} there, and may this user read it? else set ceph.conf")
        } else if says("rados_initialize failed with error code: -22") {
            "ceph.name must be a whole name such as client.petanotify".to_owned()
        } else if is_key_unreadable && settings.keyring.as_deref().is_some_and(lacks_last_newline) {
            format!(
                "the keyring of {name}{keyring} has no newline at the end of its last line, which Ceph needs: add one"
            )
        } else if is_key_unreadable {
            // `ceph` can't parse the key in the keyring. Up to release 18.2, it reports this as
            // error 5, whether the key is damaged or of a newer type.
            format!(
                "this `ceph` cannot read the key of {name}{keyring}: is the key whole, and this `ceph` as new as the cluster? \
                 Ceph 20.2.4 makes keys of the type aes256k, which older clients cannot read"
            )
        } else if says("EACCES") {
            // Ceph accepts the key, but the user lacks a permission. `ceph auth caps` can grant it,
            // but revokes all other permissions of the user, which other clients may need.
            if name == CEPH_NAME {
                format!(
                    "{name} lacks the right to ask this; `ceph auth caps {name} mon 'allow r' mgr 'allow r'` gives it that right alone"
                )
            } else {
                format!(
                    "{name} lacks the right to ask this, and other clients may need it as it is; {USE_OWN_KEY}"
                )
            }
        } else if (code == Some(13) || says("[errno 13]"))
            && own.is_none()
            && keyring.is_empty()
            && Path::new(OWN_KEYRING).exists()
        {
            format!(
                "this user may not use {name}, and only root and the service get the key in {OWN_KEYRING}: run this as root"
            )
        } else if code == Some(13) || says("[errno 13]") {
            let print = format!(
                "`ceph auth get {}` prints the current key",
                shell_quote(name)
            );
            let remedy = match &settings.key_renewal {
                Some(renewal) => advice_for_new_key(renewal),
                // Its keyring may have other keys too, which a new file would lack.
                None if name == CEPH_NAME => print,
                None => format!("{print}. Or {USE_OWN_KEY}"),
            };
            format!(
                "may this user read the keyring of {name}{keyring}, and does it hold the key that Ceph knows? {remedy}"
            )
        } else if says("[errno 2]") && settings.keyring.as_deref().is_some_and(is_missing) {
            // Ceph has the same words for a missing keyring as for missing monitors.
            format!("the keyring of {name}{keyring} does not exist: correct ceph.keyring")
        } else if says("[errno 2]") || says("[errno 22]") {
            format!(
                "no monitor is known: does {conf} name them in mon_host, and can their names be resolved?"
            )
        } else {
            return None;
        },
    )
}

fn is_missing(file: &Path) -> bool {
    file.try_exists().is_ok_and(|exists| !exists)
}

fn lacks_last_newline(keyring: &Path) -> bool {
    config::admin_file::read_text(keyring).is_ok_and(|it| !it.is_empty() && !it.ends_with('\n'))
}

/// The command is step 1 of the guide.
fn advice_for_new_key(renewal: &KeyRenewal) -> String {
    let quote_path = |path: &Path| shell_quote(&path.to_string_lossy());
    let file = quote_path(&renewal.file);
    let conf = renewal.conf.as_deref();
    let conf = conf.map_or(String::new(), |it| format!(" -c {}", quote_path(it)));
    format!(
        "`(umask 077; ceph auth get-or-create {CEPH_NAME} mon 'allow r' mgr 'allow r' -o {file}{conf})` saves the current key. \
         A standby needs it, too. If that fails because Ceph knows the user with other rights, run \
         `ceph auth caps {CEPH_NAME} mon 'allow r' mgr 'allow r'{conf}`, and repeat it"
    )
}
