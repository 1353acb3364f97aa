//! Reads names from the lines of `ceph health detail`. Ceph has no fields for them.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::facts::OsdId;

/// All monitors in the details of one health check, and the first name of each other kind, as Ceph
/// wrote them.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Names {
    /// A placement group, such as `2.1f`.
    pub group: Option<String>,
    /// The acting set of that placement group.
    pub acting: Vec<OsdId>,
    /// Set if no OSD reports on that placement group, so that none can be asked about it.
    pub is_stale: bool,
    pub metadata_server: Option<String>,
    pub monitors: BTreeSet<String>,
    /// Only the number.
    pub osd: Option<String>,
    pub host: Option<String>,
    /// The release of Ceph that all OSDs run, such as `squid`.
    pub release: Option<String>,
}

impl Names {
    /// Reads "pg 2.0 is active+clean+inconsistent, acting \[3,14,27\]", "mds.a(mds.0): 5 slow
    /// requests", "host node2 (192.0.2.2) failed check" and the like.
    pub(crate) fn read(lines: &[String]) -> Self {
        let names_after = |start: &'static str| {
            let rests = lines
                .iter()
                .filter_map(move |line| line.trim_start().strip_prefix(start));
            rests
                .filter_map(|rest| rest.split([' ', '(', ':', ',']).next())
                .map(str::to_owned)
        };
        let name_after = |start| names_after(start).next();
        let acting = lines
            .iter()
            .find_map(|line| line.split_once("acting [")?.1.split_once(']'));
        let ids = acting.into_iter().flat_map(|(ids, _)| ids.split(','));
        // Ceph writes the largest number for a shard that has no OSD.
        let ids = ids
            .filter_map(|id| id.parse::<i32>().ok())
            .filter(|id| *id != i32::MAX);
        let server = lines.iter().find_map(|line| metadata_server(line));
        Names {
            group: name_after("pg "),
            is_stale: lines
                .iter()
                .find(|it| placement_group(it).is_some())
                .is_some_and(|it| it.contains("stale")),
            acting: ids.map(|id| OsdId(id.into())).collect(),
            metadata_server: server.map(str::to_owned).or_else(|| name_after("mds.")),
            monitors: names_after("mon.").collect(),
            osd: name_after("osd."),
            host: name_after("host "),
            release: name_after("all OSDs are running "),
        }
    }
}

/// Returns `a` for a line that begins with `mds.a(mds.0)`, or on Ceph 14 with `mdsa(mds.0)`.
pub(crate) fn metadata_server(line: &str) -> Option<&str> {
    let name = line.split_once("(mds.")?.0.strip_prefix("mds")?;
    Some(name.trim_start_matches('.'))
}

/// Reads "pg 2.1f is active+clean+inconsistent".
pub(crate) fn placement_group(line: &str) -> Option<&str> {
    line.strip_prefix("pg ")?.split(' ').next()
}

/// Reads "mon.b (rank 1) addr … is down (out of quorum)".
pub(crate) fn missing_monitor(line: &str) -> Option<&str> {
    line.strip_prefix("mon.")?.split(' ').next()
}

/// Reads "mon.b clock skew 3.456e+06s > max 0.05s". Returns `None` for less than a minute, which
/// the time service may still correct, as after a reboot.
pub(crate) fn large_clock_skew(line: &str) -> Option<Duration> {
    let (seconds, _) = line.split_once(" clock skew ")?.1.split_once("s > ")?;
    let skew = Duration::try_from_secs_f64(seconds.parse::<f64>().ok()?.abs()).ok()?;
    (skew >= Duration::from_secs(60)).then_some(skew)
}

/// Reads "fs cephfs is degraded" or "fs cephfs has 1 failed mds".
pub(crate) fn file_system(line: &str) -> Option<&str> {
    line.strip_prefix("fs ")?.split(' ').next()
}

/// Reads "osd.7 is near full".
pub(crate) fn full_osd(line: &str) -> Option<OsdId> {
    OsdId::from_name(line.split(' ').next()?)
}

/// Reads "pool 'vms' is full (no space)".
pub(crate) fn full_pool(line: &str) -> Option<&str> {
    Some(line.strip_prefix("pool '")?.rsplit_once("' ")?.0)
}

/// Reads "application not enabled on pool 'vms'" or "Pool vms has 8 placement groups". Unlike
/// [`subjects::names`](super::subjects::names), keeps each name whole, and takes no word of a command
/// such as `ceph osd pool application enable` for a name.
pub(crate) fn pools(line: &str) -> Vec<&str> {
    let quoted = line.split("pool '").skip(1);
    let names: Vec<&str> = quoted
        .filter_map(|rest| Some(rest.rsplit_once('\'')?.0))
        .collect();
    match line.split_once(' ') {
        Some(("pool" | "Pool", rest)) if names.is_empty() => rest.split(' ').take(1).collect(),
        _ => names,
    }
}

/// Reads "host node2 (192.0.2.2) failed check", "osd.3 crashed on host node4 at 18:36" and the like.
pub(crate) fn host(line: &str) -> Option<&str> {
    let after = |words: &str| Some(line.split_once(words)?.1);
    let rest = line
        .strip_prefix("host ")
        .or_else(|| line.strip_prefix("stray host "))
        .or_else(|| after(" on host "))
        .or_else(|| after(" to host "));
    rest.and_then(|it| it.split([' ', ':', ',']).next())
        .map(|it| it.trim_end_matches('.'))
        .or_else(|| Some(FailedDaemon::parse(line)?.host))
        .or_else(|| host_in_maintenance(line).filter(|it| !it.contains(' ')))
}

/// Reads "node3 is in maintenance".
pub(crate) fn host_in_maintenance(line: &str) -> Option<&str> {
    Some(line.split_once(" is in maintenance")?.0)
}

/// Reads "host node3 has flags noin,noout".
pub(crate) fn host_with_noout(line: &str) -> Option<&str> {
    let (host, flags) = line.strip_prefix("host ")?.split_once(" has flags ")?;
    flags.split(',').any(|it| it == "noout").then_some(host)
}

/// Reads "osd.7 has flags noin,noout". Also returns whether `noout` is among the flags.
pub(crate) fn flagged_osd(line: &str) -> Option<(OsdId, bool)> {
    let (name, flags) = line.split_once(" has flags ")?;
    Some((
        OsdId::from_name(name)?,
        flags.split(',').any(|it| it == "noout"),
    ))
}

/// cephadm's kinds of daemons through which no request of a storage client passes.
#[rustfmt::skip]
const AUXILIARY_DAEMONS: &[&str] = &[
    "crash",
    "ceph-exporter", "node-exporter",
    "alertmanager", "grafana", "prometheus", "snmp-gateway",
    "alloy", "loki", "promtail",
    "elasticsearch", "jaeger-agent", "jaeger-collector", "jaeger-query",
    "mgmt-gateway", "node-proxy", "oauth2-proxy",
];

/// A daemon that cephadm reports as failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct FailedDaemon<'a> {
    /// For example, `rgw.s3.node1.abcdef`.
    pub name: &'a str,
    pub host: &'a str,
}

impl<'a> FailedDaemon<'a> {
    /// Reads "daemon rgw.s3.node1.abcdef on node1 is in error state".
    pub(crate) fn parse(line: &'a str) -> Option<Self> {
        let (name, rest) = line.strip_prefix("daemon ")?.split_once(" on ")?;
        let (host, _) = rest.split_once(" is in ")?;
        Some(FailedDaemon { name, host })
    }

    /// Returns whether the daemon is known to serve no client.
    pub(crate) fn is_auxiliary(self) -> bool {
        AUXILIARY_DAEMONS.contains(&self.kind_and_id().0)
    }

    /// Returns the type of the daemon and the rest of its name.
    pub(crate) fn kind_and_id(self) -> (&'a str, &'a str) {
        self.name.split_once('.').unwrap_or((self.name, ""))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pools_and_hosts_are_read_whole() {
        for (line, expected) in [
            ("pool 'it's full' is full (no space)", &["it's full"][..]),
            ("2 pool(s) found: pool 'a', pool 'b'", &["a", "b"]),
            ("Pool .mgr has 8 placement groups", &[".mgr"]),
            ("use 'ceph osd pool application enable'", &[]),
            ("1 pool(s) full", &[]),
        ] {
            assert_eq!(pools(line), expected, "{line}");
        }
        for (line, expected) in [
            ("osd.3 crashed on host n4.lab at 18:36", Some("n4.lab")),
            ("daemon grafana.n1 on n1 is in error state", Some("n1")),
            ("n3 is in maintenance", Some("n3")),
            ("1 host is in maintenance mode", None),
            ("1 stray host(s) with 2 daemon(s)", None),
        ] {
            assert_eq!(host(line), expected, "{line}");
        }
    }
}
