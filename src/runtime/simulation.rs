//! What takes the place of the outside world in `petanotify demo` and in the tests' stories.

use std::sync::Arc;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use crate::clients::ceph::SimulatedCeph;
use crate::simulator::SimulatedCluster;
use crate::transport::simulated::SimulatedServer;

#[derive(Debug, Clone)]
pub struct Simulation {
    /// The clock stands still during a command, so set `ceph.settle_timeout = "off"`.
    pub(crate) now: Timestamp,
    /// The time zone of the machine on which petanotify runs.
    pub(crate) zone: TimeZone,
    /// The name of that machine.
    pub(crate) node: String,
    pub(crate) ceph: Arc<dyn SimulatedCeph>,
    /// With `None`, the configured agent is asked.
    pub(crate) consul: Option<SimulatedCluster>,
    /// With `None`, messages go to the configured mail servers and webhooks.
    pub(crate) mail_server: Option<SimulatedServer>,
}

impl Simulation {
    /// Simulates the clock and Ceph, on a machine called `node1`.
    pub fn new(now: Timestamp, zone: TimeZone, ceph: Arc<dyn SimulatedCeph>) -> Self {
        Simulation {
            now,
            zone,
            node: "node1".to_owned(),
            ceph,
            consul: None,
            mail_server: None,
        }
    }
}
