//! Tests whether this node reaches the ports of the OSDs, see
//! [`osd_ports`](crate::monitor::cluster::machines::osd_ports).

use std::time::Duration;

use super::diagnostic::{Diagnostic, Subject};
use crate::clients::ceph::{Session, greeting};
use crate::error::from_anyhow;
use crate::facts::{OsdId, OsdTree};
use crate::logging::Log;
use crate::monitor::cluster::machines::osd_ports::one_of_each_host;
use crate::text::{count, list_first, sanitize_name};

const PORTS: Subject = Subject("ceph", "ports");

const OPEN_PORTS: &str = "If these OSDs work, let this node reach their ports (6800-7568 by default). \
                          Otherwise, petanotify cannot find OSDs there that are dead while Ceph shows \
                          them as up.";

/// The warning names at most this many hosts.
const MAX_NAMED: usize = 10;

/// Greets one OSD of each host. Returns `None` if Ceph has the address of none of them.
pub(super) fn diagnose(
    session: &Session,
    tree: &OsdTree,
    timeout: Duration,
    log: &Log,
) -> Option<Diagnostic> {
    let mut osds = Vec::from_iter(one_of_each_host(tree, tree.serving.keys().copied()));
    let addresses = match greeting::ask_addresses(session, timeout) {
        Ok(addresses) => addresses,
        Err(error) => {
            return Some(PORTS.note(from_anyhow(&error), "Look by hand:\n  ceph osd dump"));
        }
    };
    osds.retain(|osd| addresses.contains_key(osd));
    let greetings = greeting::greet_all(&addresses, &osds, timeout, log);
    let hosts = count(osds.len(), "host");
    osds.retain(|osd| greetings.get(osd) != Some(&true));
    if osds.is_empty() {
        let found = format!("the OSD ports of {hosts} answer");
        return (!greetings.is_empty()).then(|| PORTS.ok(found));
    }
    let describe = |osd: &OsdId| {
        let host = tree.host_of(*osd).map(sanitize_name);
        let place = host.map(|it| format!(" on {it}")).unwrap_or_default();
        let ports = addresses.get(osd).into_iter().flatten();
        let ports: Vec<String> = ports.map(ToString::to_string).collect();
        format!("{osd}{place} ({})", ports.join(", "))
    };
    let found = format!(
        "no answer from the OSD ports of {} of {hosts}: {}",
        osds.len(),
        list_first(osds.iter().map(describe), MAX_NAMED)
    );
    Some(PORTS.warning(found, OPEN_PORTS))
}
