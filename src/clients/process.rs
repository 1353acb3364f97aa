//! Runs a program with limits on its time and output.

mod memory;

use std::io::{self, Read, Write as _};
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::panic::resume_unwind;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, SyncSender};
use std::sync::{Mutex, PoisonError};
use std::thread::{self, ScopedJoinHandle};
use std::time::{Duration, Instant};

use rustix::io::Errno;
use rustix::process::{
    Pid, Signal, WaitId, WaitIdOptions, WaitOptions, getpid, kill_process_group,
    set_child_subreaper, wait, waitid,
};

pub(crate) use self::memory::MemoryWatch;
use crate::config::environment::SECRET_VARIABLES;

/// The size of the buffer for reading output. A pipe holds this much by default (pipe(7)), so one
/// read can empty it.
const CHUNK_BYTES: usize = 64 * 1024;

/// When a program has printed nothing for this long, [`run`] checks whether its output is a
/// complete answer. The pause is long enough for output that is still on its way when the program
/// ends, even on a busy machine.
const IDLE_CHECK: Duration = Duration::from_millis(200);

/// How long the child processes of a program may continue to print after the program has ended. For
/// example, a wrapper script may end before the filter that it has started.
const OUTPUT_GRACE: Duration = Duration::from_secs(1);

/// How long [`reap`] waits for killed programs. They end at once, unless they hang in the kernel,
/// for example because an NFS server is down.
pub(crate) const REAP_TIMEOUT: Duration = Duration::from_secs(2);

/// Programs that were killed but may not have ended yet. Only [`reap`] waits for them, just before
/// petanotify exits, so that they do not delay the mails.
static KILLED: Mutex<Vec<Child>> = Mutex::new(Vec::new());

/// Waits until all killed programs have ended, for at most [`REAP_TIMEOUT`]. Call this just before
/// petanotify exits. Otherwise the programs can remain as zombies in a container, because the first
/// process of a container does not always reap them.
pub(crate) fn reap() {
    let begun = Instant::now();
    let mut killed = KILLED.lock().unwrap_or_else(PoisonError::into_inner);
    let is_there = |child: &mut Child| matches!(child.try_wait(), Ok(None));
    while killed.iter_mut().any(is_there) && begun.elapsed() < REAP_TIMEOUT {
        thread::sleep(Duration::from_micros(200));
    }
}

/// Until when [`await_background`] waits.
static BACKGROUND_END: Mutex<Option<Instant>> = Mutex::new(None);

/// Makes this process the parent of whatever its programs leave running from now on, and lets
/// [`await_background`] wait for that for at most `time` from now.
pub(crate) fn adopt_background(time: Duration) {
    if set_child_subreaper(Some(getpid())).is_ok() {
        *BACKGROUND_END
            .lock()
            .unwrap_or_else(PoisonError::into_inner) = Some(Instant::now() + time);
    }
}

/// Waits for the adopted processes. Call this last, because it reaps every child. Returns `false`
/// if some are still running.
pub(crate) fn await_background() -> bool {
    let end = *BACKGROUND_END
        .lock()
        .unwrap_or_else(PoisonError::into_inner);
    let Some(end) = end else { return true };
    loop {
        match wait(WaitOptions::NOHANG) {
            Ok(None) if Instant::now() >= end => return false,
            Ok(None) => thread::sleep(Duration::from_millis(20)),
            Ok(Some(_)) | Err(Errno::INTR) => {}
            Err(_) => return true,
        }
    }
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct RunLimits {
    pub time: Duration,
    /// The maximum length of standard output. A program that prints more is killed. With `None`,
    /// the output is discarded and may have any length.
    pub stdout_bytes: Option<usize>,
    pub stderr_tail_bytes: usize,
    /// The maximum length of standard error. A program that prints more is killed.
    pub stderr_bytes: usize,
    pub children: ChildPolicy,
    /// How long the program may run after it has printed a complete answer. Then the program is
    /// killed, and its answer is used without an exit status. With `None`, the answer is used only
    /// if the program ends by itself.
    pub after_answer: Option<Duration>,
}

impl RunLimits {
    /// Returns the limits for a program that normally answers within milliseconds. `bytes` is the
    /// maximum length of each output stream.
    pub(crate) const fn quick(bytes: usize) -> RunLimits {
        RunLimits {
            time: Duration::from_secs(5),
            stdout_bytes: Some(bytes),
            stderr_tail_bytes: 1024,
            stderr_bytes: bytes,
            children: ChildPolicy::Kill,
            after_answer: None,
        }
    }
}

/// What happens to child processes that a successful program leaves running. If the program fails,
/// they are always killed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChildPolicy {
    Kill,
    /// The child processes continue to run. For example, a mail program may deliver in the
    /// background.
    LeaveRunning,
}

#[derive(Debug)]
pub(crate) struct ProcessOutput {
    pub end: Termination,
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
}

impl ProcessOutput {
    pub(crate) fn has_succeeded(&self) -> bool {
        matches!(self.end, Termination::Exit(status) if status.success())
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Termination {
    Exit(ExitStatus),
    /// The program was killed after it had printed a complete answer, see
    /// [`RunLimits::after_answer`].
    Answered,
    Deadline,
    TooLong(Stream),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stream {
    Stdout,
    Stderr,
}

/// Runs `command` in its own process group, and writes `input` to its standard input. The program
/// may end without reading all of the input. Environment variables that contain secrets
/// ([`SECRET_VARIABLES`]) are not passed on to the program.
///
/// When the program has ended, kills the rest of the process group, except for processes that
/// [`RunLimits::children`] allows.
///
/// `is_answer` returns whether the output so far is a complete answer. If it is, `run` does not
/// wait until child processes of the program have ended as well. [`RunLimits::after_answer`]
/// depends on `is_answer`, too.
///
/// # Errors
/// The program can't be started or watched, or its exit status is not available.
pub(crate) fn run(
    command: &mut Command,
    input: Option<Vec<u8>>,
    limits: RunLimits,
    is_answer: impl Fn(&[u8]) -> bool,
) -> io::Result<ProcessOutput> {
    run_watched(command, input, limits, is_answer, |_| None)
}

/// Like [`run`], under a [`MemoryWatch`]. A program that takes too much memory counts as one whose
/// output is too long.
pub(crate) fn run_within_memory(
    command: &mut Command,
    input: Option<Vec<u8>>,
    limits: RunLimits,
    is_answer: impl Fn(&[u8]) -> bool,
) -> io::Result<ProcessOutput> {
    let watch_memory = |program| Some(MemoryWatch::new(program));
    run_watched(command, input, limits, is_answer, watch_memory)
}

fn run_watched(
    command: &mut Command,
    input: Option<Vec<u8>>,
    limits: RunLimits,
    is_answer: impl Fn(&[u8]) -> bool,
    watch_memory: fn(Pid) -> Option<MemoryWatch>,
) -> io::Result<ProcessOutput> {
    let deadline = Instant::now() + limits.time;
    let pipe_if = |wanted| {
        if wanted {
            Stdio::piped()
        } else {
            Stdio::null()
        }
    };
    let mut child = isolate(command)
        .stdin(pipe_if(input.is_some()))
        .stdout(pipe_if(limits.stdout_bytes.is_some()))
        .stderr(Stdio::piped())
        .spawn()?;
    let memory = watch_memory(Pid::from_child(&child));
    let mut watched = CapturedOutput::default();
    let cut_short = watch(&mut child, input)
        .map(|events| watched.collect(&events, limits, deadline, is_answer));
    let ended_well = matches!(cut_short, Ok(None)) && watched.success == Some(true);
    if !(ended_well && limits.children == ChildPolicy::LeaveRunning) {
        let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
    }
    let is_too_large = memory.is_some_and(|it| it.has_killed());
    let too_long = is_too_large.then_some(Termination::TooLong(Stream::Stdout));
    let end = match too_long.or(cut_short?) {
        None => Termination::Exit(child.wait()?),
        Some(end) => {
            kill(child);
            end
        }
    };
    Ok(ProcessOutput {
        end,
        stdout: watched.stdout,
        stderr: watched.stderr,
    })
}

/// Waits for a thread, and passes its panic on.
pub(crate) fn join_or_panic<T>(thread: ScopedJoinHandle<'_, T>) -> T {
    thread.join().unwrap_or_else(|panic| resume_unwind(panic))
}

/// Gives the program a process group of its own, and hides the variables that contain secrets.
pub(crate) fn isolate(command: &mut Command) -> &mut Command {
    for secret in SECRET_VARIABLES {
        command.env_remove(secret);
    }
    command.process_group(0)
}

/// Kills an [isolated](isolate) program with its process group, and leaves the waiting to [`reap`].
pub(crate) fn kill(child: Child) {
    let _ = kill_process_group(Pid::from_child(&child), Signal::KILL);
    let mut killed = KILLED.lock().unwrap_or_else(PoisonError::into_inner);
    killed.push(child);
}

/// A message from one of the threads that watch a program.
///
/// [`run`] waits for these messages, not for the end of the threads. Some threads may never end,
/// because a process that has left the process group can keep the program's output open for ever.
enum Event {
    Printed(Stream, Vec<u8>),
    Ended { success: bool },
}

fn watch(child: &mut Child, input: Option<Vec<u8>>) -> io::Result<Receiver<Event>> {
    // Use a short queue. If a program prints faster than we read, the program has to wait, and its
    // output does not fill our memory.
    let (tell, events) = mpsc::sync_channel(4);
    let start = |work: Box<dyn FnOnce() + Send>| thread::Builder::new().spawn(work).map(drop);
    let program = Pid::from_child(child);
    let sender = tell.clone();
    start(Box::new(move || {
        let success = exit_status(program).is_some_and(|status| status.success());
        let _ = sender.send(Event::Ended { success });
    }))?;
    if let Some(stdout) = child.stdout.take() {
        let tell = tell.clone();
        start(Box::new(move || {
            forward_output(stdout, Stream::Stdout, &tell)
        }))?;
    }
    if let Some(stderr) = child.stderr.take() {
        start(Box::new(move || {
            forward_output(stderr, Stream::Stderr, &tell)
        }))?;
    }
    if let Some((mut stdin, input)) = child.stdin.take().zip(input) {
        // Ignore errors, because the program may stop reading early. Its exit status shows whether
        // it has read enough.
        start(Box::new(move || drop(stdin.write_all(&input))))?;
    }
    Ok(events)
}

fn forward_output(mut pipe: impl Read, stream: Stream, tell: &SyncSender<Event>) {
    let mut chunk = vec![0; CHUNK_BYTES];
    while let Ok(bytes @ 1..) = pipe.read(&mut chunk) {
        let printed = Event::Printed(stream, chunk[..bytes].to_vec());
        if tell.send(printed).is_err() {
            return;
        }
    }
}

/// Waits until a program has ended, and returns its status. Does not reap the program, so that its
/// id stays in use. Otherwise the kernel could give the id to another process, and `run` could kill
/// that process.
pub(crate) fn exit_status(program: Pid) -> Option<ExitStatus> {
    loop {
        let options = WaitIdOptions::EXITED | WaitIdOptions::NOWAIT;
        match waitid(WaitId::Pid(program), options) {
            Ok(Some(status)) => {
                let exited = status.exit_status().map(|code| code << 8);
                return exited
                    .or(status.terminating_signal())
                    .map(ExitStatus::from_raw);
            }
            Ok(None) | Err(Errno::INTR) => {}
            // The error is ECHILD if petanotify was started with SIGCHLD ignored. Then the kernel
            // reaps all children, and their exit status is lost.
            Err(_) => return None,
        }
    }
}

#[derive(Default)]
struct CapturedOutput {
    stdout: Vec<u8>,
    stderr: Vec<u8>,
    stderr_bytes: usize,
    /// Whether the program was successful. `None` while it runs.
    success: Option<bool>,
}

impl CapturedOutput {
    /// Collects the output of a program until it has ended. If the program must be killed before it
    /// ends, returns the reason.
    fn collect(
        &mut self,
        events: &Receiver<Event>,
        limits: RunLimits,
        deadline: Instant,
        is_answer: impl Fn(&[u8]) -> bool,
    ) -> Option<Termination> {
        // When to stop waiting. This time becomes earlier when the program has ended or has printed
        // a complete answer.
        let mut until = deadline;
        loop {
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return match (self.success, limits.after_answer) {
                    (Some(_), _) => None,
                    (None, Some(_)) if is_answer(&self.stdout) => Some(Termination::Answered),
                    (None, _) => Some(Termination::Deadline),
                };
            }
            match events.recv_timeout(left.min(IDLE_CHECK)) {
                Ok(Event::Ended { success }) => {
                    self.success = Some(success);
                    until = deadline.min(Instant::now() + OUTPUT_GRACE);
                }
                Ok(Event::Printed(stream, bytes)) => {
                    self.append(stream, bytes, limits.stderr_tail_bytes);
                }
                Err(RecvTimeoutError::Disconnected) => return None,
                Err(RecvTimeoutError::Timeout) => match (self.success, limits.after_answer) {
                    (Some(true), _) if is_answer(&self.stdout) => return None,
                    (None, Some(longest)) if is_answer(&self.stdout) => {
                        until = until.min(Instant::now() + longest);
                    }
                    _ => {}
                },
            }
            if self.stdout.len() > limits.stdout_bytes.unwrap_or(usize::MAX) {
                return Some(Termination::TooLong(Stream::Stdout));
            }
            if self.stderr_bytes > limits.stderr_bytes {
                return Some(Termination::TooLong(Stream::Stderr));
            }
        }
    }

    fn append(&mut self, stream: Stream, bytes: Vec<u8>, stderr_tail_bytes: usize) {
        match stream {
            Stream::Stdout => self.stdout.extend(bytes),
            Stream::Stderr => {
                self.stderr_bytes += bytes.len();
                self.stderr.extend(bytes);
                let excess = self.stderr.len().saturating_sub(stderr_tail_bytes);
                self.stderr.drain(..excess);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::clients::short_timeout::with_short_timeout;

    const LIMITS: RunLimits = RunLimits {
        time: Duration::from_secs(30),
        stdout_bytes: Some(1024 * 1024),
        stderr_tail_bytes: 1024,
        stderr_bytes: 1024 * 1024,
        children: ChildPolicy::Kill,
        after_answer: None,
    };

    fn shell(script: &str, limits: RunLimits, is_answer: impl Fn(&[u8]) -> bool) -> ProcessOutput {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        run(&mut command, None, limits, is_answer).unwrap()
    }

    fn short(time_ms: u64) -> RunLimits {
        RunLimits {
            time: Duration::from_millis(time_ms),
            ..LIMITS
        }
    }

    /// Returns the processes that a script has started with the argument `MARKER.$PPID`. The id of
    /// this process tells them from those of another test run.
    fn marked(marker: u32) -> Vec<Pid> {
        let argument = format!("{marker}.{}", std::process::id());
        let entries = std::fs::read_dir("/proc").unwrap().flatten();
        entries
            .filter(|entry| {
                let line = std::fs::read(entry.path().join("cmdline")).unwrap_or_default();
                line.split(|&byte| byte == 0)
                    .any(|it| it == argument.as_bytes())
            })
            .filter_map(|entry| Pid::from_raw(entry.file_name().to_str()?.parse().ok()?))
            .collect()
    }

    fn eventually(condition: impl Fn() -> bool) -> bool {
        let started = Instant::now();
        while started.elapsed() < LIMITS.time {
            if condition() {
                return true;
            }
            thread::sleep(Duration::from_millis(10));
        }
        false
    }

    fn is_gone(marker: u32) -> bool {
        eventually(|| marked(marker).is_empty())
    }

    /// Kills a process that `run` has left running. Returns whether there was one.
    fn end_stray(marker: u32) -> bool {
        let kill = |pid| rustix::process::kill_process(pid, Signal::KILL).is_ok();
        eventually(|| marked(marker).into_iter().any(kill))
    }

    #[test]
    fn both_streams_and_the_status_are_collected() {
        let run = shell("echo out; echo err >&2; exit 3", LIMITS, |_| false);
        assert_eq!(run.stdout, b"out\n");
        assert_eq!(run.stderr, b"err\n");
        assert!(matches!(run.end, Termination::Exit(status) if status.code() == Some(3)));
    }

    #[test]
    fn standard_input_is_empty() {
        let run = shell("cat; echo done", LIMITS, |_| false);
        assert_eq!(run.stdout, b"done\n");
    }

    fn fed(script: &str, input: &[u8], limits: RunLimits) -> ProcessOutput {
        let mut command = Command::new("sh");
        command.args(["-c", script]);
        run(&mut command, Some(input.to_vec()), limits, |_| true).unwrap()
    }

    #[test]
    fn input_is_given_whole_and_need_not_be_read() {
        // Both the input and the output are larger than a pipe can hold, so `run` must write and
        // read at the same time.
        let input = b"0123456789abcde\n".repeat(20_000);
        let run = fed("cat", &input, LIMITS);
        assert_eq!(run.stdout, input);
        let unread = fed("exit 0", &input, LIMITS);
        assert!(matches!(unread.end, Termination::Exit(status) if status.success()));
        let asleep = fed("sleep 605.$PPID", &input, short(300));
        assert_eq!(asleep.end, Termination::Deadline);
        assert!(is_gone(605));
    }

    #[test]
    fn unread_output_may_be_endless() {
        let limits = RunLimits {
            stdout_bytes: None,
            ..LIMITS
        };
        let run = fed("seq 1 1000000; echo done >&2", b"", limits);
        assert!(matches!(run.end, Termination::Exit(status) if status.success()));
        assert_eq!(
            (run.stdout.len(), run.stderr.as_slice()),
            (0, &b"done\n"[..])
        );
    }

    #[test]
    fn background_child_is_killed_unless_allowed_and_the_program_succeeded() {
        let go_on = RunLimits {
            children: ChildPolicy::LeaveRunning,
            ..LIMITS
        };
        for (script, limits, marker, goes_on) in [
            ("sleep 655.$PPID & exit 0", go_on, 655, true),
            ("sleep 656.$PPID & exit 1", go_on, 656, false),
            ("sleep 657.$PPID & exit 0", LIMITS, 657, false),
        ] {
            let started = Instant::now();
            fed(script, b"", limits);
            assert!(started.elapsed() < limits.time);
            if goes_on {
                assert!(end_stray(marker), "{script}");
            }
            assert!(is_gone(marker), "{script}");
        }
    }

    #[test]
    fn deadline_ends_the_program_and_its_children() {
        let run = shell("sleep 611.$PPID & sleep 611.$PPID", short(300), |_| false);
        assert_eq!(run.end, Termination::Deadline);
        assert!(is_gone(611));
    }

    #[test]
    fn whole_answer_counts_although_the_program_goes_on_but_not_if_it_fails() {
        let limits = |after_ms: u64| RunLimits {
            after_answer: Some(Duration::from_millis(after_ms)),
            ..LIMITS
        };
        let is_answer = |stdout: &[u8]| stdout == b"whole\n";
        let run = shell("echo whole; sleep 612.$PPID", limits(300), is_answer);
        assert_eq!(
            (run.end, run.stdout.as_slice()),
            (Termination::Answered, &b"whole\n"[..])
        );
        assert!(is_gone(612));
        let failed = shell("echo whole; sleep 0.4; exit 1", limits(20_000), is_answer);
        assert!(matches!(failed.end, Termination::Exit(status) if status.code() == Some(1)));
        for (printed, end) in [
            ("whole", Termination::Answered),
            ("half", Termination::Deadline),
        ] {
            let script = format!("echo {printed}; sleep 613.$PPID");
            with_short_timeout([1, 8], |seconds| {
                let at_the_deadline = RunLimits {
                    time: Duration::from_secs(seconds),
                    ..limits(20_000)
                };
                assert_eq!(shell(&script, at_the_deadline, is_answer).end, end);
            });
        }
    }

    #[test]
    fn program_that_never_stops_printing_meets_the_deadline_too() {
        // On a busy machine, the first deadline may pass before the program has started.
        let mut kept = [300, 1500, 7500].into_iter().map(|milliseconds| {
            let limits = RunLimits {
                stderr_bytes: usize::MAX,
                ..short(milliseconds)
            };
            let run = shell("yes >&2", limits, |_| false);
            assert_eq!(run.end, Termination::Deadline);
            run.stderr.len()
        });
        assert_eq!(kept.find(|it| *it > 0), Some(LIMITS.stderr_tail_bytes));
    }

    #[test]
    fn endless_output_is_cut_off() {
        let run = shell("yes 622.$PPID", LIMITS, |_| false);
        assert_eq!(run.end, Termination::TooLong(Stream::Stdout));
        // The program is killed after the first read that exceeds the limit, so the output may be
        // one chunk longer than the limit.
        assert!(run.stdout.len() <= 1024 * 1024 + CHUNK_BYTES);
        assert!(is_gone(622));
        let endless = shell("yes 623.$PPID >&2", LIMITS, |_| false);
        assert_eq!(endless.end, Termination::TooLong(Stream::Stderr));
        assert!(is_gone(623));
    }

    #[test]
    fn end_of_standard_error_is_kept() {
        let run = shell("seq 1 2000 >&2; exit 1", LIMITS, |_| false);
        assert_eq!(run.stderr.len(), LIMITS.stderr_tail_bytes);
        assert!(run.stderr.ends_with(b"\n1999\n2000\n"));
    }

    #[test]
    fn whole_answer_is_used_although_a_child_in_another_session_holds_the_pipe() {
        let started = Instant::now();
        let run = shell("setsid sleep 633.$PPID & echo whole", LIMITS, |stdout| {
            stdout == b"whole\n"
        });
        assert!(matches!(run.end, Termination::Exit(status) if status.success()));
        assert_eq!(run.stdout, b"whole\n");
        assert!(started.elapsed() < LIMITS.time);
        end_stray(633);
    }

    #[test]
    fn failure_is_reported_although_a_child_holds_the_pipes() {
        let started = Instant::now();
        let run = shell("sleep 644.$PPID & echo broken >&2; exit 5", LIMITS, |_| {
            false
        });
        assert!(matches!(run.end, Termination::Exit(status) if status.code() == Some(5)));
        assert_eq!(run.stderr, b"broken\n");
        assert!(started.elapsed() < LIMITS.time);
        assert!(is_gone(644));
    }

    #[test]
    fn output_of_a_trailing_filter_is_awaited() {
        let script = "{ sleep 0.3; echo late; } & exit 0";
        let run = shell(script, LIMITS, |stdout| stdout == b"late\n");
        assert_eq!(run.stdout, b"late\n");
    }

    #[test]
    fn no_zombie_is_left() {
        with_short_timeout([300, 5000], |time_ms| {
            for (script, limits) in [
                ("echo $$; exit 0", LIMITS),
                ("echo $$; sleep 615.$PPID", short(time_ms)),
            ] {
                let run = shell(script, limits, |_| false);
                reap();
                let pid = String::from_utf8(run.stdout).unwrap();
                assert!(!std::path::Path::new("/proc").join(pid.trim()).exists());
            }
        });
    }

    #[test]
    fn program_that_is_not_there_is_an_error() {
        let mut command = Command::new("/nonexistent/ceph");
        let error = run(&mut command, None, LIMITS, |_| false).unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::NotFound);
    }
}
