//! Asks Ceph. A [`Session`] takes one [`Question`] after the other or many at once, and sends them
//! through librados or the `ceph` command.

pub mod answer;
mod budget;
mod cli;
pub(crate) mod disks;
mod error;
pub mod evidence;
mod fsmap;
pub(crate) mod greeting;
mod helper;
pub(crate) mod librados;
pub(crate) mod nfs;
pub(crate) mod orchestrator;
pub(crate) mod osd_reports;
pub(crate) mod probes;
mod question;
pub(crate) mod quotas;
mod session;
mod simulated;
pub mod survey;
#[cfg(test)]
mod tests;

use std::time::Duration;

use anyhow::{anyhow, ensure};
use jiff::Timestamp;

pub(crate) use self::error::{Error, ErrorKind};
pub(crate) use self::helper::library_version;
pub(crate) use self::question::{Question, Reply};
pub(crate) use self::session::Session;
pub use self::simulated::SimulatedCeph;
use crate::config::Checks;
use crate::facts::{ClusterStatus, Health, OsdTree, SpaceUsage};

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Wanted {
    pub status: bool,
    pub osd_tree: bool,
    pub space: bool,
}

impl Wanted {
    pub(crate) fn for_checks(checks: &Checks) -> Self {
        Wanted {
            status: checks.capacity.is_some() || checks.health.is_some(),
            osd_tree: checks.osds.is_some(),
            space: checks.capacity.is_some(),
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Answers {
    /// The pass may look at the answers much later, if it has had to wait for Consul.
    pub received_at: Timestamp,
    pub status: Option<anyhow::Result<ClusterStatus>>,
    pub health: Option<anyhow::Result<Health>>,
    pub osd_tree: Option<anyhow::Result<OsdTree>>,
    pub space: Option<anyhow::Result<SpaceUsage>>,
}

impl Answers {
    pub(crate) fn all_failed(wanted: Wanted, message: &str) -> Self {
        Answers {
            received_at: Timestamp::now(),
            status: wanted.status.then(|| Err(anyhow!("{message}"))),
            health: wanted.status.then(|| Err(anyhow!("{message}"))),
            osd_tree: wanted.osd_tree.then(|| Err(anyhow!("{message}"))),
            space: wanted.space.then(|| Err(anyhow!("{message}"))),
        }
    }
}

/// Asks the questions of every pass, all at once. If one of them fails, the others still return
/// their data.
pub(crate) fn ask(session: &Session, wanted: Wanted, limit: Duration) -> Answers {
    let questions = [
        wanted.status.then(|| Question::to_monitors("status")),
        wanted.osd_tree.then(|| Question::to_monitors("osd tree")),
        wanted
            .space
            .then(|| Question::to_monitors("df").with("detail", "detail")),
    ];
    let asked: Vec<Question> = questions.iter().flatten().cloned().collect();
    let mut replies = session.ask_all(&asked, limit).into_iter();
    let [status, osd_tree, space] = questions.map(|question| question.and_then(|_| replies.next()));
    let health = status.as_ref().map(|it| parse(it, answer::parse_health));
    // An empty list must not end the problems of what it lacks, unless the status confirms it.
    let known = health.as_ref().and_then(|it| it.as_ref().ok());
    let has_no_osds = known.is_some_and(|it| it.osds_up + it.osds_down == 0);
    let read_tree = |printed: &[u8]| {
        let tree = answer::parse_osd_tree(printed)?;
        let is_empty = tree.up.is_empty() && tree.down.is_empty();
        ensure!(!is_empty || has_no_osds, "the answer lists no OSD");
        Ok(tree)
    };
    Answers {
        received_at: session.now(),
        status: status.as_ref().map(|it| parse(it, answer::parse_status)),
        osd_tree: osd_tree.map(|it| parse(&it, read_tree)),
        space: space.map(|it| parse(&it, answer::parse_df)),
        health,
    }
}

fn parse<T>(
    reply: &Result<Reply, Error>,
    parser: impl FnOnce(&[u8]) -> anyhow::Result<T>,
) -> anyhow::Result<T> {
    reply.as_ref().map_err(Error::clone)?.parse(parser)
}
