//! Keeps the processes that ask Ceph within their share of the service's memory.
//!
//! librados receives a whole answer before anybody can look at its length, and copies it. A limit
//! of the kernel (`RLIMIT_DATA`) would count the unused stacks of its threads, and hold for each
//! process alone. So a thread measures the processes, and kills the largest.

use std::collections::HashMap;
use std::fs;
use std::sync::{LazyLock, Mutex, MutexGuard, Once, PoisonError};
use std::thread;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process_group};

/// For all watched programs together. The `ceph` command needs 30 MiB, and four times the length of
/// its answer. The service has 1 GiB (`MemoryMax=`).
const MAX_KIB: u64 = 448 << 10;

/// A process fills less than 100 MiB in this time.
const INTERVAL: Duration = Duration::from_millis(40);

/// The watched programs, and whether each was killed.
static WATCHED: LazyLock<Mutex<HashMap<Pid, bool>>> = LazyLock::new(Mutex::default);

/// Drop this before the program is reaped, because its id may then become that of another process.
#[derive(Debug)]
pub(crate) struct MemoryWatch(Pid);

impl MemoryWatch {
    /// Begins to watch an [isolated](super::isolate) program with its children.
    pub(crate) fn new(program: Pid) -> Self {
        static START: Once = Once::new();
        START.call_once(|| {
            // If no thread can be started, the limit of the service still holds.
            let _ = thread::Builder::new().spawn(|| {
                loop {
                    thread::sleep(INTERVAL);
                    kill_excess(&mut watched());
                }
            });
        });
        watched().insert(program, false);
        MemoryWatch(program)
    }

    pub(crate) fn has_killed(&self) -> bool {
        watched().get(&self.0) == Some(&true)
    }
}

impl Drop for MemoryWatch {
    fn drop(&mut self) {
        watched().remove(&self.0);
    }
}

fn watched() -> MutexGuard<'static, HashMap<Pid, bool>> {
    WATCHED.lock().unwrap_or_else(PoisonError::into_inner)
}

fn kill_excess(programs: &mut HashMap<Pid, bool>) {
    let living = programs.iter_mut().filter(|(_, is_killed)| !**is_killed);
    let mut sizes: Vec<_> = living
        .map(|(pid, is_killed)| (used_kib(&pid.as_raw_nonzero().to_string()), pid, is_killed))
        .collect();
    sizes.sort_by_key(|(size, ..)| *size);
    let mut total = 0;
    for (size, pid, is_killed) in sizes {
        total += size;
        if total > MAX_KIB {
            *is_killed = kill_process_group(*pid, Signal::KILL).is_ok();
        }
    }
}

/// Leaves out the code of libraries, because all processes share it. Includes the children, because
/// `ceph` may be a script.
fn used_kib(pid: &str) -> u64 {
    let read = |file: &str| fs::read_to_string(format!("/proc/{pid}/{file}")).unwrap_or_default();
    let status = read("status");
    let own = status.lines().find_map(|it| it.strip_prefix("RssAnon:"));
    let own = own.and_then(|it| it.split_whitespace().next()?.parse().ok());
    let children = read(&format!("task/{pid}/children"));
    own.unwrap_or(0) + children.split_whitespace().map(used_kib).sum::<u64>()
}
