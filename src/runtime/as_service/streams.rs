//! Paths by which systemd can open the caller's terminal, and pipes to the caller.
//!
//! SELinux lets systemd open neither `/proc/PID/fd/N` nor a FIFO directly in `/run`.

use std::fs::{self, File};
use std::io::{self, IsTerminal};
use std::os::fd::{AsFd, AsRawFd as _};
use std::os::unix::fs::MetadataExt as _;
use std::process;

use rustix::fs::{CWD, Mode, OFlags, fcntl_setfl, mkfifoat, open};

/// A named pipe. Its reader reaches the end only after this is dropped, however often the unit's
/// commands open and close it.
pub(super) struct Fifo {
    pub(super) path: String,
    _writer: File,
}

impl Fifo {
    /// Returns the pipe and its reader.
    pub(super) fn create(unit: &str, stream: &str) -> io::Result<(Fifo, File)> {
        let path = format!("/run/systemd/{unit}.{stream}");
        // A killed process with the same ID may have left one.
        let _ = fs::remove_file(&path);
        mkfifoat(CWD, &path, Mode::RUSR | Mode::WUSR)?;
        // A blocking open would wait for a writer.
        let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
        let reader = open(&path, flags, Mode::empty())?;
        fcntl_setfl(&reader, OFlags::empty())?;
        let _writer = File::options().write(true).open(&path)?;
        Ok((Fifo { path, _writer }, reader.into()))
    }
}

impl Drop for Fifo {
    fn drop(&mut self) {
        let _ = fs::remove_file(&self.path);
    }
}

/// Returns the path of a stream that is a terminal, such as `/dev/tty1`.
///
/// The terminal of a shell that was attached to a container has no name there, or that of another
/// terminal. It is reached through `/proc`.
pub(super) fn terminal_path(stream: &(impl AsFd + IsTerminal)) -> Option<String> {
    if !stream.is_terminal() {
        return None;
    }
    let in_proc = format!("/proc/{}/fd/{}", process::id(), stream.as_fd().as_raw_fd());
    let inode = |path: &str| fs::metadata(path).ok().map(|it| (it.dev(), it.ino()));
    let name = fs::read_link(&in_proc).ok();
    let name = name.map(|it| it.to_string_lossy().into_owned());
    let for_systemd = name.filter(|it| inode(&format!("/proc/1/root{it}")) == inode(&in_proc));
    Some(for_systemd.unwrap_or(in_proc))
}
