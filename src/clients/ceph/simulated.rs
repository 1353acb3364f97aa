//! Asks a Ceph that is simulated in this process.

use std::fmt::Debug;
use std::net::SocketAddr;
use std::os::unix::process::ExitStatusExt as _;
use std::process::{ExitStatus, Output};

use rustix::io::Errno;

use super::error::Error;
use super::question::{Question, Reply};
use crate::config;
use crate::facts::{CallReply, OsdId};
use crate::simulator::SimulatedCluster;

pub trait SimulatedCeph: Debug + Send + Sync {
    /// Returns the result of `ceph --format json` for a command such as `osd tree`. No timeout
    /// applies.
    fn run(&self, command: &str) -> Output;

    /// Returns whether the OSD greets on its port, or `None` if it cannot be tried.
    fn greets(&self, _: OsdId) -> Option<bool> {
        None
    }

    /// Calls an NFS server, or a virtual address.
    fn call(&self, _: SocketAddr) -> CallReply {
        CallReply::Unreachable
    }
}

impl SimulatedCeph for SimulatedCluster {
    fn run(&self, command: &str) -> Output {
        match self.ask_ceph(command) {
            Some(answer) => Output {
                status: ExitStatus::default(),
                stdout: answer.to_string().into_bytes(),
                stderr: Vec::new(),
            },
            None => Output {
                // The exit code is the second byte of a wait status.
                status: ExitStatus::from_raw(Errno::INVAL.raw_os_error() << 8),
                stdout: Vec::new(),
                stderr: b"the simulator lacks this command".to_vec(),
            },
        }
    }
}

pub(super) fn ask(
    ceph: &dyn SimulatedCeph,
    settings: &config::Ceph,
    question: &Question,
) -> Result<Reply, Error> {
    let asked_as = question.to_string();
    let Output {
        status,
        stdout,
        stderr,
    } = ceph.run(&question.words().join(" "));
    if !status.success() {
        return Err(Error::exited(settings, status, &stdout, &stderr).asked_as(&asked_as));
    }
    Ok(Reply {
        asked_as,
        bytes: stdout,
        remarks: stderr,
    })
}
