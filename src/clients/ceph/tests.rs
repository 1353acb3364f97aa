//! Tests with recorded answers of four Ceph releases, unusual answers written by hand, and commands
//! that fail.

#![allow(clippy::unwrap_used)]

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::json;

use super::*;
use crate::clients::short_timeout::with_short_timeout;
use crate::config::{self, Via};
use crate::facts::{
    ClusterFlags, Domain, DownOsd, Flag, HealthCheck, HealthSeverity, Host, OsdId, OsdTree, Usage,
};
use crate::logging::{Log, Priority};
use crate::monitor::cluster::machines::smart::SmartCursor;

fn log() -> Log {
    Log::new(Priority::Error, false)
}

fn settings(command: &[&str]) -> config::Ceph {
    config::Ceph {
        command: command.iter().map(ToString::to_string).collect(),
        conf: None,
        name: None,
        keyring: None,
        original_keyring: None,
        key_renewal: None,
        via: Via::Cli,
        timeout: Duration::from_secs(30),
        settle_timeout: None,
    }
}

fn ask(settings: &config::Ceph, wanted: Wanted, log: &Log) -> Answers {
    super::ask(&Session::new(settings, log), wanted, settings.timeout)
}

fn cli(script: &str) -> config::Ceph {
    settings(&["sh", "-c", script])
}

fn status(settings: &config::Ceph) -> anyhow::Result<ClusterStatus> {
    let wanted = Wanted {
        status: true,
        ..Wanted::default()
    };
    ask(settings, wanted, &log()).status.unwrap()
}

fn told(settings: &config::Ceph) -> String {
    format!("{:#}", status(settings).unwrap_err())
}

fn down(host: Option<&str>, status: &str) -> DownOsd {
    DownOsd {
        host: host.map(str::to_owned),
        status: status.to_owned(),
        out: false,
        stray: false,
    }
}

fn osds(printed: &str) -> OsdTree {
    answer::parse_osd_tree(printed.as_bytes()).unwrap()
}

const RELEASES: [&str; 4] = ["14.2.21", "16.2.15", "18.2.7", "20.2.4"];

fn recordings() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/ceph")
}

fn recorded(release: &str, question: &str, state: &str) -> Vec<u8> {
    let file = recordings()
        .join(release)
        .join(format!("{question}.{state}.json"));
    fs::read(&file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
}

fn recorded_states(question: &str) -> BTreeSet<(String, String)> {
    let mut states = BTreeSet::new();
    for release in fs::read_dir(recordings()).unwrap() {
        let release = release.unwrap();
        for file in fs::read_dir(release.path()).unwrap() {
            let file = file.unwrap().file_name().into_string().unwrap();
            if let Some((asked, state)) = file.split_once('.')
                && asked == question
            {
                let release = release.file_name().into_string().unwrap();
                states.insert((release, state.strip_suffix(".json").unwrap().to_owned()));
            }
        }
    }
    states
}

/// Checks what petanotify concludes from the output of `ceph status`: whether clients can work, and
/// how much of the data is missing. The recorded cluster keeps three copies of all data, so 33 %
/// means that one copy is missing.
#[test]
fn status_says_what_it_means_for_clients_and_data() {
    use crate::monitor::assessment::impact::{ClientAccess, DataRedundancy, Impact};
    for release in RELEASES {
        for (state, clients, data, percent) in [
            ("whole", ClientAccess::Fine, DataRedundancy::Complete, None),
            (
                "one-copy-missing",
                ClientAccess::Fine,
                DataRedundancy::Awaited,
                Some(15..=17),
            ),
            (
                "no-host-left",
                ClientAccess::Fine,
                DataRedundancy::Missing,
                Some(33..=33),
            ),
            (
                "clients-stand-still",
                ClientAccess::Unreachable,
                DataRedundancy::Missing,
                Some(66..=66),
            ),
        ] {
            let health = answer::parse_health(&recorded(release, "impact", state)).unwrap();
            let found = Impact::from_health(&health, |_| false, None);
            assert_eq!(
                (found.clients, found.data),
                (clients, data),
                "{release} {state}"
            );
            let is_right = match (&percent, &found.missing_percent) {
                (Some(range), Some(found)) => range.contains(found),
                (percent, found) => percent.is_none() && found.is_none(),
            };
            assert!(is_right, "{release} {state}: {found:?}");
        }
    }
    // This output was recorded while Ceph restored missing copies, so the data must count as
    // `Restoring`.
    let health = answer::parse_health(&recorded("14.2.21", "impact", "healing")).unwrap();
    assert_eq!(
        Impact::from_health(&health, |_| false, None).data,
        DataRedundancy::Restoring
    );
    let without_manager = answer::parse_health(&recorded("16.2.15", "status", "mgr-down")).unwrap();
    let stale = Impact::from_health(&without_manager, |_| false, None);
    assert_eq!(
        (stale.clients, stale.data),
        (ClientAccess::Unknown, DataRedundancy::Unknown)
    );
}

#[test]
fn usage_is_read_from_every_recorded_status() {
    let mut untold = recorded_states("status");
    for (release, state, used_bytes, total_bytes, mgr_available) in [
        ("14.2.21", "destroyed", 98646, 805306368, true),
        ("14.2.21", "down-and-out", 96012, 805306368, true),
        ("14.2.21", "forgotten", 321252, 1073741824, true),
        ("14.2.21", "fresh", 0, 0, true),
        ("14.2.21", "healthy", 57658, 1073741824, true),
        ("14.2.21", "mgr-down", 136504844, 268435456, false),
        ("14.2.21", "never-booted", 0, 0, true),
        ("14.2.21", "no-mgr-yet", 0, 0, false),
        ("14.2.21", "noout", 78756, 1073741824, true),
        ("14.2.21", "one-osd-down", 76160, 1073741824, true),
        ("14.2.21", "stray-down", 98646, 805306368, true),
        ("14.2.21", "two-osds-down", 99484, 1073741824, true),
        ("14.2.21", "used-30", 81959464, 268435456, true),
        ("14.2.21", "used-50", 136504844, 268435456, true),
        ("16.2.15", "destroyed", 133749, 805306368, true),
        ("16.2.15", "down-and-out", 120985, 805306368, true),
        ("16.2.15", "forgotten", 417468, 1073741824, true),
        ("16.2.15", "fresh", 0, 0, true),
        ("16.2.15", "healthy", 144756, 1073741824, true),
        ("16.2.15", "maintenance", 143028, 268435456, true),
        ("16.2.15", "mgr-down", 12694, 134217728, false),
        ("16.2.15", "never-booted", 0, 0, true),
        ("16.2.15", "no-mgr-yet", 0, 0, false),
        ("16.2.15", "noout", 107674, 1073741824, true),
        ("16.2.15", "one-osd-down", 147871, 1073741824, true),
        ("16.2.15", "stray-down", 124079, 805306368, true),
        ("16.2.15", "two-osds-down", 154080, 1073741824, true),
        ("16.2.15", "used-30", 86229380, 268435456, true),
        ("16.2.15", "used-50", 161795233, 268435456, true),
        ("18.2.7", "destroyed", 116264, 805306368, true),
        ("18.2.7", "down-and-out", 102447, 805306368, true),
        ("18.2.7", "forgotten", 403002, 1073741824, true),
        ("18.2.7", "fresh", 0, 0, true),
        ("18.2.7", "healthy", 125836, 1073741824, true),
        ("18.2.7", "mgr-down", 136519660, 268435456, false),
        ("18.2.7", "never-booted", 0, 0, true),
        ("18.2.7", "no-mgr-yet", 0, 0, false),
        ("18.2.7", "noout", 97736, 1073741824, true),
        ("18.2.7", "one-osd-down", 128526, 1073741824, true),
        ("18.2.7", "stray-down", 107827, 805306368, true),
        ("18.2.7", "two-osds-down", 131216, 1073741824, true),
        ("18.2.7", "used-30", 92472004, 268435456, true),
        ("18.2.7", "used-50", 142803652, 268435456, true),
        ("20.2.4", "destroyed", 141946, 805306368, true),
        ("20.2.4", "down-and-out", 135766, 805306368, true),
        ("20.2.4", "forgotten", 380953, 1073741824, true),
        ("20.2.4", "fresh", 0, 0, true),
        ("20.2.4", "healthy", 40428, 1073741824, true),
        ("20.2.4", "mgr-down", 136860120, 268435456, false),
        ("20.2.4", "never-booted", 0, 0, true),
        ("20.2.4", "no-mgr-yet", 0, 0, false),
        ("20.2.4", "noout", 451265, 1073741824, true),
        ("20.2.4", "one-osd-down", 448204, 1073741824, true),
        ("20.2.4", "stray-down", 138856, 805306368, true),
        ("20.2.4", "two-osds-down", 481659, 1073741824, true),
        ("20.2.4", "used-30", 82320280, 268435456, true),
        ("20.2.4", "used-50", 136860120, 268435456, true),
    ] {
        let usage = Usage {
            used_bytes,
            total_bytes,
            osds_up: match (release, state) {
                (_, "fresh" | "never-booted" | "no-mgr-yet") => 0,
                (_, "destroyed" | "down-and-out" | "stray-down" | "two-osds-down") => 2,
                ("16.2.15", "mgr-down") => 2,
                (_, "forgotten" | "maintenance" | "noout" | "one-osd-down") => 3,
                ("16.2.15", "used-50") => 3,
                _ => 4,
            },
            mgr_available,
        };
        let printed = recorded(release, "status", state);
        assert_eq!(
            answer::parse_status(&printed).unwrap().usage,
            usage,
            "{release} {state}"
        );
        untold.remove(&(release.to_owned(), state.to_owned()));
    }
    assert_eq!(untold, BTreeSet::new(), "recorded, but not told above");
}

#[test]
fn osds_are_read_from_every_recorded_tree() {
    let none = (vec![], vec![]);
    let all_up = (vec![0, 1, 2, 3], vec![]);
    let one_down = (vec![0, 2, 3], vec![(1, down(Some("node2"), "down"))]);
    let two_down = (
        vec![0, 3],
        vec![
            (1, down(Some("node2"), "down")),
            (2, down(Some("node1"), "down")),
        ],
    );
    let out = DownOsd {
        out: true,
        ..down(Some("node2"), "down")
    };
    let down_and_out = (vec![0, 3], vec![(1, out), (2, down(Some("node1"), "down"))]);
    let stray = |is_out| DownOsd {
        out: is_out,
        stray: true,
        ..down(None, "down")
    };
    let stray_down = (
        vec![0, 3],
        vec![(1, stray(true)), (2, down(Some("node1"), "down"))],
    );
    let destroyed = (
        vec![0, 3],
        vec![(1, stray(true)), (2, down(Some("node1"), "destroyed"))],
    );
    let without_host = (vec![0, 2, 3], vec![(1, down(None, "down"))]);
    let forgotten = (vec![0, 2, 3], vec![]);
    let mut untold = recorded_states("osd-tree");
    for release in RELEASES {
        // In Ceph 14.2, an OSD counts as out until it has started for the first time.
        let never_booted = (vec![], vec![(0, stray(release == "14.2.21"))]);
        for (state, (up, down)) in [
            ("no-mgr-yet", &none),
            ("fresh", &none),
            ("never-booted", &never_booted),
            ("healthy", &all_up),
            ("device-classes", &all_up),
            ("mgr-down", &all_up),
            ("one-osd-down", &one_down),
            ("noout", &one_down),
            ("reweighted", &one_down),
            ("two-osds-down", &two_down),
            ("down-and-out", &down_and_out),
            ("stray-down", &stray_down),
            ("destroyed", &destroyed),
            ("host-in-rack", &one_down),
            ("host-in-two-roots", &one_down),
            ("osd-in-two-roots", &one_down),
            ("osd-in-drawer", &one_down),
            ("osd-below-root", &without_host),
            ("forgotten", &forgotten),
        ] {
            let printed = recorded(release, "osd-tree", state);
            let read = answer::parse_osd_tree(&printed).unwrap();
            let up = up.iter().copied().map(OsdId).collect::<BTreeSet<_>>();
            assert_eq!(read.up, up, "{release} {state}");
            let down = down.iter().map(|(id, osd)| (OsdId(*id), osd.clone()));
            assert_eq!(read.down, down.collect(), "{release} {state}");
            let hosts = hosts_told(state).iter().map(|(host, number)| {
                let domains = match (state, *host) {
                    ("host-in-rack", "node2") => vec![domain("rack", "rack1")],
                    _ => Vec::new(),
                };
                (
                    (*host).to_owned(),
                    Host {
                        up: *number,
                        domains,
                    },
                )
            });
            assert_eq!(read.hosts, hosts.collect(), "{release} {state}");
            untold.remove(&(release.to_owned(), state.to_owned()));
        }
    }
    assert_eq!(untold, BTreeSet::new(), "recorded, but not told above");
}

fn domain(kind: &str, name: &str) -> Domain {
    let kind = kind.to_owned();
    let name = name.to_owned();
    Domain { kind, name }
}

fn hosts_told(state: &str) -> &'static [(&'static str, u32)] {
    match state {
        // In these states, no OSD belongs to a host yet.
        "no-mgr-yet" | "fresh" | "never-booted" => &[],
        "healthy" | "device-classes" | "mgr-down" => &[("node1", 2), ("node2", 2)],
        "two-osds-down" | "down-and-out" | "stray-down" | "destroyed" => {
            &[("node1", 1), ("node2", 1)]
        }
        _ => &[("node1", 2), ("node2", 1)],
    }
}

#[test]
fn odd_but_clear_statuses_are_understood() {
    let usage = |used_bytes, total_bytes| Usage {
        used_bytes,
        total_bytes,
        osds_up: 0,
        mgr_available: true,
    };
    for (printed, expected) in [
        // Ceph 14.2 prints a second `osdmap` inside `osdmap`, and more fields in `mgrmap` than
        // later releases. The used space must be found all the same.
        (
            r#"{"osdmap":{"osdmap":{"epoch":1,"full":false}},"pgmap":{"bytes_used":1,"bytes_avail":2,"bytes_total":3},
               "mgrmap":{"epoch":2,"active_gid":4,"active_addrs":{"addrvec":[]},"available":true,"standbys":[]}}"#,
            usage(1, 3),
        ),
        (
            r#"{"pgmap":{"bytes_used":18446744073709551614,"bytes_total":18446744073709551615},"mgrmap":{"available":true}}"#,
            usage(u64::MAX - 1, u64::MAX),
        ),
        (
            r#"{"pgmap":{"inactive_pgs_ratio":-nan,"bytes_used":1,"bytes_total":3,"x":nan},"mgrmap":{"available":true}}"#,
            usage(1, 3),
        ),
        (
            r#"{"pgmap":{"num_pgs":0},"mgrmap":{"available":true}}"#,
            usage(0, 0),
        ),
        (
            "2026-11-23 WARNING: {all} of this {\"is\": no JSON}\n\n\
             {\"pgmap\":{\"bytes_used\":1,\"bytes_total\":3},\"mgrmap\":{\"available\":true}}\nbye {",
            usage(1, 3),
        ),
    ] {
        assert_eq!(
            answer::parse_status(printed.as_bytes()).unwrap().usage,
            expected,
            "{printed}"
        );
    }
}

#[test]
fn status_without_what_is_needed_is_an_error_that_names_it() {
    for (printed, error) in [
        ("{}", "missing field `pgmap`"),
        (r#"{"pgmap":{}}"#, "missing field `mgrmap`"),
        (r#"{"pgmap":{},"mgrmap":{}}"#, "missing field `available`"),
        (
            r#"{"pgmap":{"bytes_total":3},"mgrmap":{"available":true}}"#,
            "the answer has no pgmap.bytes_used",
        ),
        (
            r#"{"pgmap":{"bytes_used":nan,"bytes_total":3},"mgrmap":{"available":true}}"#,
            "the answer has no pgmap.bytes_used",
        ),
        (
            r#"{"pgmap":{"bytes_used":-1}}"#,
            "invalid value: integer `-1`",
        ),
        (
            r#"{"pgmap":{"bytes_used":"1"}}"#,
            "invalid type: string \"1\"",
        ),
        (
            r#"{"pgmap":{"bytes_used":1"#,
            "the answer breaks off after 24 bytes",
        ),
    ] {
        let told = format!(
            "{:#}",
            answer::parse_status(printed.as_bytes()).unwrap_err()
        );
        let told = told.trim_start_matches("cannot make sense of the answer: ");
        assert!(told.starts_with(error), "{printed}: {told}");
    }
}

#[test]
fn every_cut_of_a_recorded_answer_is_an_error() {
    let status = recorded("16.2.15", "status", "healthy");
    let status = status.trim_ascii_end();
    let tree = recorded("18.2.7", "osd-tree", "stray-down");
    let tree = tree.trim_ascii_end();
    for length in 0..status.len() {
        assert!(answer::parse_status(&status[..length]).is_err(), "{length}");
    }
    for length in 0..tree.len() {
        assert!(answer::parse_osd_tree(&tree[..length]).is_err(), "{length}");
    }
}

#[test]
fn host_is_the_nearest_one_above_whatever_lies_between() {
    let tree = osds(
        r#"{"nodes":[
            {"id":-1,"name":"default","type":"root","children":[-5]},
            {"id":-5,"name":"rack1","type":"rack","children":[-2]},
            {"id":-2,"name":"node1","type":"host","children":[-3]},
            {"id":-3,"name":"node1-nvme","type":"chassis","children":[0]},
            {"id":0,"name":"osd.0","type":"osd","exists":1,"status":"down","reweight":1.0},
            {"id":-9,"name":"loose","type":"root","children":[1]},
            {"id":1,"name":"osd.1","type":"osd","status":"gone \"fishing\"","reweight":0.0},
            {"id":2,"name":"osd.2","type":"osd","exists":0,"status":"down"},
            {"id":3,"name":"osd.3","type":"osd","status":"up"}
        ]}"#,
    );
    assert_eq!(tree.up, BTreeSet::from([OsdId(3)]));
    let out = DownOsd {
        out: true,
        ..down(None, "gone \"fishing\"")
    };
    let expected = [(OsdId(0), down(Some("node1"), "down")), (OsdId(1), out)];
    assert_eq!(tree.down, BTreeMap::from(expected));
    let host = Host {
        up: 0,
        domains: vec![domain("rack", "rack1")],
    };
    assert_eq!(tree.hosts, BTreeMap::from([("node1".to_owned(), host)]));
}

#[test]
fn host_counts_what_is_up_in_all_its_drawers_and_nothing_twice() {
    let tree = osds(
        r#"{"nodes":[
            {"id":-1,"name":"default","type":"root","children":[-5]},
            {"id":-5,"name":"rack1","type":"rack","children":[-6]},
            {"id":-6,"name":"chassis1","type":"chassis","children":[-2,-7]},
            {"id":-2,"name":"node1","type":"host","children":[-3,-4,1]},
            {"id":-3,"name":"drawer1","type":"drawer","children":[0,-4]},
            {"id":-4,"name":"drawer2","type":"drawer","children":[2,-3]},
            {"id":0,"type":"osd","status":"up"},
            {"id":1,"type":"osd","status":"down"},
            {"id":2,"type":"osd","status":"up"},
            {"id":-7,"name":"empty","type":"host","children":[3]},
            {"id":3,"type":"osd","exists":0,"status":"down"},
            {"id":-8,"name":"other","type":"root","children":[-2]},
            {"id":-2,"name":"node1","type":"host","children":[-3,-4,1]}
        ]}"#,
    );
    let host = Host {
        up: 2,
        domains: vec![domain("chassis", "chassis1"), domain("rack", "rack1")],
    };
    assert_eq!(tree.hosts, BTreeMap::from([("node1".to_owned(), host)]));
}

#[test]
fn osd_that_is_listed_as_up_and_as_down_is_down() {
    let entry = |status: &str| format!(r#"{{"id":0,"type":"osd","status":"{status}"}}"#);
    for (one, other) in [("up", "down"), ("down", "up")] {
        let one = entry(one);
        let other = entry(other);
        let tree = osds(&format!(r#"{{"nodes":[{one}],"stray":[{other}]}}"#));
        assert_eq!((tree.up.len(), tree.down.len()), (0, 1), "{one} {other}");
    }
}

#[test]
fn osd_below_two_roots_counts_once_and_has_its_host() {
    let tree = osds(
        r#"{"nodes":[
            {"id":-1,"name":"fast","type":"root","children":[0]},
            {"id":0,"type":"osd","status":"down","reweight":1},
            {"id":-2,"name":"default","type":"root","children":[-3]},
            {"id":-3,"name":"node1","type":"host","children":[0]},
            {"id":0,"type":"osd","status":"down","reweight":1}
        ],"stray":[{"id":0,"type":"osd","status":"down","reweight":1}]}"#,
    );
    assert_eq!(
        tree.down,
        BTreeMap::from([(OsdId(0), down(Some("node1"), "down"))])
    );
}

#[test]
fn buckets_in_a_circle_are_no_trap() {
    let tree = osds(
        r#"{"nodes":[
            {"id":-1,"name":"a","type":"rack","children":[-2,0]},
            {"id":-2,"name":"b","type":"rack","children":[-1]},
            {"id":0,"type":"osd","status":"down"}
        ],"stray":[]}"#,
    );
    assert_eq!(tree.down, BTreeMap::from([(OsdId(0), down(None, "down"))]));
}

#[test]
fn tree_without_what_is_needed_is_an_error_that_names_it() {
    for (printed, error) in [
        ("{}", "missing field `nodes`"),
        (
            r#"{"nodes":[{"type":"osd","id":4}]}"#,
            "osd.4 has no status",
        ),
        (
            r#"{"nodes":[{"type":"osd","status":"up"}]}"#,
            "missing field `id`",
        ),
    ] {
        let told = answer::parse_osd_tree(printed.as_bytes())
            .unwrap_err()
            .to_string();
        assert!(told.contains(error), "{printed}: {told}");
    }
    assert_eq!(osds(r#"{"nodes":[]}"#), OsdTree::default());
}

#[test]
fn cli_gets_the_cluster_and_a_timeout_before_its_deadline() {
    let mut settings = settings(&["ssh", "node1", "ceph"]);
    let arguments = |given: &config::Ceph| {
        let command =
            cli::command(given, &Question::to_monitors("osd tree"), given.timeout).unwrap();
        let arguments: Vec<&OsStr> = command.get_args().collect();
        arguments.join(OsStr::new(" ")).into_string().unwrap()
    };
    assert_eq!(
        arguments(&settings),
        "node1 ceph --connect-timeout 28 osd tree --format json"
    );
    settings.conf = Some(PathBuf::from("/c"));
    settings.name = Some("client.petanotify".to_owned());
    settings.keyring = Some(PathBuf::from("/k"));
    for (timeout_ms, connect_timeout) in [(100, 1), (3000, 1), (4999, 3), (20_000, 18)] {
        settings.timeout = Duration::from_millis(timeout_ms);
        assert_eq!(
            arguments(&settings),
            format!(
                "node1 ceph --conf /c --name client.petanotify --keyring /k --connect-timeout {connect_timeout} osd tree --format json"
            )
        );
    }
}

#[test]
fn answer_of_the_cli_is_read() {
    let settings = cli(
        r#"echo; echo '{"pgmap":{"bytes_used":1,"bytes_total":2},"mgrmap":{"available":true}}'"#,
    );
    assert_eq!(status(&settings).unwrap().usage.total_bytes, 2);
    let hanging =
        cli(r#"echo '{"nodes":[{"id":0,"type":"osd","status":"up"}]}'; setsid sleep 2 &"#);
    let wanted = Wanted {
        osd_tree: true,
        ..Wanted::default()
    };
    let tree = ask(&hanging, wanted, &log()).osd_tree.unwrap();
    assert_eq!(tree.unwrap().up.len(), 1);
}

#[test]
fn large_cluster_asks_more_disks_than_fit_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let list = folder.path().join("list");
    let disks =
        (0..1000).map(|id| json!({"devid": format!("disk{id}"), "daemons": [format!("osd.{id}")]}));
    fs::write(&list, json!(disks.collect::<Vec<_>>()).to_string()).unwrap();
    let script = r#"
        while [ "$1" != device ]; do shift; done
        [ "$*" != "device ls --format json" ] || exec cat "$0"
        [ "$2 $4 $5" = "query-daemon-health-metrics --format json" ] || exit 1
        echo "{\"disk${3#osd.}\": {\"smart_status\": {\"passed\": false}}}""#;
    let settings = settings(&["sh", "-c", script, list.to_str().unwrap()]);
    let found = disks::ask(
        &Session::new(&settings, &log()),
        &mut SmartCursor::default(),
        1,
        settings.timeout,
        &log(),
    )
    .unwrap();
    assert_eq!((found.known.len(), found.failing.len()), (1000, 8));
    assert!(found.failing.values().all(|is_failing| *is_failing));
}

#[test]
fn keyring_without_its_last_newline_is_named() {
    for (text, is_named) in [("[client.a]\n\tkey = AQ==", true), ("key = AQ\n", false)] {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, text).unwrap();
        let settings = config::Ceph {
            keyring: Some(file.path().to_owned()),
            ..cli("")
        };
        let advice = error::advice_for_stderr(&settings, Some(1), "Malformed input").unwrap();
        assert_eq!(advice.contains("newline"), is_named, "{advice}");
    }
}

#[test]
fn failure_is_reported_in_the_words_of_the_cli_and_what_to_do() {
    let with_name = |script: &str| config::Ceph {
        name: Some("client.petanotify".to_owned()),
        keyring: Some(PathBuf::from("/run/credentials/k")),
        original_keyring: Some(PathBuf::from("/etc/k")),
        key_renewal: Some(config::KeyRenewal {
            file: PathBuf::from("/etc/k"),
            conf: None,
        }),
        ..cli(script)
    };
    for (settings, error) in [
        (
            settings(&["/nonexistent/ceph"]),
            "ceph status: cannot run /nonexistent/ceph: No such file or directory (os error 2); \
             is the package ceph-common installed? else set ceph.command",
        ),
        (
            settings(&["/dev/null"]),
            "ceph status: cannot run /dev/null: Permission denied (os error 13); \
             may this user execute it? else set ceph.command",
        ),
        (
            with_name(
                "echo x >&2; echo '[errno 13] RADOS permission denied (error connecting to the cluster)' >&2; echo >&2; exit 13",
            ),
            "ceph status: exit 13: [errno 13] RADOS permission denied (error connecting to the cluster); \
             may this user read the keyring of client.petanotify (/etc/k), and does it hold the key that Ceph knows? \
             `(umask 077; ceph auth get-or-create client.petanotify mon 'allow r' mgr 'allow r' -o /etc/k)` \
             saves the current key. A standby needs it, too. \
             If that fails because Ceph knows the user with other rights, run \
             `ceph auth caps client.petanotify mon 'allow r' mgr 'allow r'`, and repeat it",
        ),
        (
            cli("echo '[errno 13] RADOS permission denied' >&2; exit 13"),
            "ceph status: exit 13: [errno 13] RADOS permission denied; \
             may this user read the keyring of client.admin, and does it hold the key that Ceph knows? \
             `ceph auth get client.admin` prints the current key. Or give petanotify a key of its own, \
             and set ceph.name to client.petanotify. For this machine's cluster, remove the setting ceph.keyring, and run \
             `(umask 077 && ceph auth get-or-create client.petanotify mon 'allow r' mgr 'allow r' \
             -o /etc/ceph/ceph.client.petanotify.keyring)`",
        ),
        // This is the error if the monitors accept the key, but its user lacks a permission.
        (
            with_name("echo 'Error EACCES: access denied' >&2; exit 13"),
            "ceph status: exit 13: Error EACCES: access denied; \
             client.petanotify lacks the right to ask this; `ceph auth caps client.petanotify mon 'allow r' mgr 'allow r'` gives it that right alone",
        ),
        (
            cli("echo 'timed out' >&2; exit 1"),
            "ceph status: exit 1: timed out; \
             no monitor answers: are the monitors in /etc/ceph/ceph.conf running, and reachable from here?",
        ),
        (
            cli(
                "echo \"Error initializing cluster client: ObjectNotFound('RADOS object not found (error calling conf_read_file)')\" >&2; exit 1",
            ),
            "ceph status: exit 1: Error initializing cluster client: ObjectNotFound('RADOS object not found (error calling conf_read_file)'); \
             is /etc/ceph/ceph.conf there, and may this user read it? else set ceph.conf",
        ),
        (
            cli(
                "echo \"Error initializing cluster client: InvalidArgumentError('RADOS invalid argument (error calling conf_read_file)')\" >&2; exit 1",
            ),
            "ceph status: exit 1: Error initializing cluster client: InvalidArgumentError('RADOS invalid argument (error calling conf_read_file)'); \
             /etc/ceph/ceph.conf can't be understood",
        ),
        (
            cli(
                "echo '[errno 2] RADOS object not found (error connecting to the cluster)' >&2; exit 1",
            ),
            "ceph status: exit 1: [errno 2] RADOS object not found (error connecting to the cluster); \
             no monitor is known: does /etc/ceph/ceph.conf name them in mon_host, and can their names be resolved?",
        ),
        (
            cli(
                "echo 'server name not found: mon1 (Name or service not known)'; echo '[errno 22] RADOS invalid argument' >&2; exit 1",
            ),
            "ceph status: exit 1: [errno 22] RADOS invalid argument; \
             it printed \"server name not found: mon1 (Name or service not known)\"; \
             no monitor is known: does /etc/ceph/ceph.conf name them in mon_host, and can their names be resolved?",
        ),
        // This is how Ceph 14.2 reports a wrong key.
        (
            with_name("echo '[errno 13] error connecting to the cluster' >&2; exit 13"),
            "ceph status: exit 13: [errno 13] error connecting to the cluster; \
             may this user read the keyring of client.petanotify (/etc/k), and does it hold the key that Ceph knows? \
             `(umask 077; ceph auth get-or-create client.petanotify mon 'allow r' mgr 'allow r' -o /etc/k)` \
             saves the current key. A standby needs it, too. \
             If that fails because Ceph knows the user with other rights, run \
             `ceph auth caps client.petanotify mon 'allow r' mgr 'allow r'`, and repeat it",
        ),
        (
            cli(
                "echo \"Error initializing cluster client: ObjectNotFound('error calling conf_read_file')\" >&2; exit 1",
            ),
            "ceph status: exit 1: Error initializing cluster client: ObjectNotFound('error calling conf_read_file'); \
             is /etc/ceph/ceph.conf there, and may this user read it? else set ceph.conf",
        ),
        (
            cli("echo 'timed out' >&2; kill -SEGV $$"),
            "ceph status: ended by signal 11 (SIGSEGV): timed out; \
             no monitor answers: are the monitors in /etc/ceph/ceph.conf running, and reachable from here?",
        ),
        (
            with_name("echo '[errno 5] error connecting to the cluster' >&2; exit 1"),
            "ceph status: exit 1: [errno 5] error connecting to the cluster; \
             this `ceph` cannot read the key of client.petanotify (/etc/k): is the key whole, and this `ceph` as new as the cluster? \
             Ceph 20.2.4 makes keys of the type aes256k, which older clients cannot read",
        ),
        // This is how Ceph 20.2 reports a key that it can't parse.
        (
            with_name(
                "echo '2026-11-23T05:54:23.640+0000 7f1a826e76c0 -1 auth: error parsing file /etc/k: \
                 error setting modifier for [client.petanotify] type=key val=abc: Malformed input [buffer:3]' >&2; \
                 echo '[errno 13] RADOS permission denied (error connecting to the cluster)' >&2; exit 13",
            ),
            "ceph status: exit 13: [errno 13] RADOS permission denied (error connecting to the cluster); \
             this `ceph` cannot read the key of client.petanotify (/etc/k): is the key whole, and this `ceph` as new as the cluster? \
             Ceph 20.2.4 makes keys of the type aes256k, which older clients cannot read",
        ),
        (cli("exit 7"), "ceph status: exit 7"),
        (
            cli("kill -SEGV $$"),
            "ceph status: ended by signal 11 (SIGSEGV)",
        ),
        (cli("kill -40 $$"), "ceph status: ended by signal 40"),
        (cli("true"), "ceph status: it printed nothing"),
        (
            cli("echo oops >&2"),
            "ceph status: it printed nothing; its last words: \"oops\"",
        ),
        (
            cli("echo '{\"pgmap\":{'"),
            "ceph status: the answer breaks off after 10 bytes",
        ),
    ] {
        assert_eq!(told(&settings), error);
    }
}

#[test]
fn deadline_is_reported() {
    with_short_timeout([0.3, 5.0], |seconds| {
        let settings = config::Ceph {
            timeout: Duration::from_secs_f64(seconds),
            ..cli("echo connecting >&2; sleep 655.25")
        };
        assert_eq!(
            told(&settings),
            format!(
                "ceph status: no answer within {seconds} s, so it was ended, its last words: \"connecting\"; \
         do the monitors answer `ceph status` by hand? (ceph.timeout)"
            )
        );
    });
}

#[test]
fn endless_answer_is_reported() {
    assert_eq!(
        told(&cli("yes '{'")),
        "ceph status: its answer is too long: more than 16 MiB, so it was ended; what does `ceph status` print by hand?"
    );
}

#[test]
fn missing_interpreter_is_not_mistaken_for_a_missing_cli() {
    let folder = tempfile::tempdir().unwrap();
    let script = folder.path().join("ceph");
    // Let `sh` write the script. If this process wrote it, a program that another test starts at
    // the same time could inherit the open file. Linux does not run a script while a process has it
    // open for writing.
    let write = r#"printf '#!/nonexistent/python3\n' >"$1" && chmod 755 "$1""#;
    let status = Command::new("sh")
        .args(["-c", write, "sh"])
        .arg(&script)
        .status();
    assert!(status.unwrap().success());
    let error = told(&settings(&[script.to_str().unwrap()]));
    assert!(
        error.ends_with("(os error 2); the interpreter that its first line names is not installed"),
        "{error}"
    );
}

fn health_of(printed: &[u8]) -> Result<Health, String> {
    answer::parse_health(printed).map_err(|error| format!("{error:#}"))
}

#[test]
fn health_of_every_release_is_read() {
    for release in RELEASES {
        for state in ["healthy", "mgr-down", "noout", "two-osds-down", "fresh"] {
            let printed = recorded(release, "status", state);
            let answer: serde_json::Value = serde_json::from_slice(&printed).unwrap();
            let codes = answer["health"]["checks"].as_object().unwrap().keys();
            let health = health_of(&printed).unwrap();
            assert!(health.checks.keys().eq(codes), "{release} {state}");
            assert!(health.muted.is_empty());
        }
        let health = health_of(&recorded(release, "status", "two-osds-down")).unwrap();
        let expected = HealthCheck {
            severity: HealthSeverity::Warning,
            summary: "2 osds down".to_owned(),
        };
        assert_eq!(health.checks["OSD_DOWN"], expected, "{release}");
    }
}

#[test]
fn malformed_health_is_not_taken_for_good_health() {
    let whole = |checks: &str| {
        format!(
            r#"{{"health":{{"status":"HEALTH_ERR","checks":{checks}}},"pgmap":{{}},"mgrmap":{{"available":true}}}}"#
        )
    };
    let health = health_of(
        whole(
            r#"{"A":{"severity":"HEALTH_ERR","summary":{"message":"a\nb \u001b[1m","count":3},"muted":true,"detail":[]},
                "B":{"severity":"HEALTH_WORSE"}}"#,
        )
        .as_bytes(),
    )
    .unwrap();
    assert_eq!(health.muted, ["A".to_owned()].into());
    let of = |severity, summary: &str| HealthCheck {
        severity,
        summary: summary.to_owned(),
    };
    assert_eq!(health.checks["A"], of(HealthSeverity::Error, "a b [1m"));
    assert_eq!(health.checks["B"], of(HealthSeverity::Warning, ""));
    let without_checks = Health {
        status: Some(crate::facts::HealthStatus::HealthErr),
        ..Health::default()
    };
    assert_eq!(health_of(whole("{}").as_bytes()), Ok(without_checks));
    for (printed, error) in [
        (whole("null"), "invalid type: null"),
        (
            r#"{"pgmap":{},"mgrmap":{"available":true}}"#.to_owned(),
            "missing field `health`",
        ),
        (whole(r#"{"A":{}}"#), "missing field `severity`"),
        (whole("[1]"), "invalid type"),
        (String::new(), "it printed nothing"),
    ] {
        let told = health_of(printed.as_bytes()).unwrap_err();
        assert!(told.contains(error), "{printed}: {told}");
    }
    // If the output lacks the used space, petanotify must still read the health. If the `health`
    // section is invalid, it must still read the used space.
    let good = "{\"checks\":{}}";
    let space = r#""pgmap":{"bytes_used":1,"bytes_total":3},"mgrmap":{"available":true}"#;
    for (printed, usage_is_told, health_is_told) in [
        (format!("{{\"health\":{good},{space}}}"), true, true),
        (format!("{{\"health\":{good}}}"), false, true),
        (format!("{{\"health\":[],{space}}}"), true, false),
    ] {
        let printed = printed.as_bytes();
        let told = (
            answer::parse_status(printed).is_ok(),
            health_of(printed).is_ok(),
        );
        assert_eq!(told, (usage_is_told, health_is_told));
    }
}

#[test]
fn space_and_health_are_asked_with_one_call() {
    let folder = tempfile::tempdir().unwrap();
    let calls = folder.path().join("calls");
    let answer = r#"{"health":{"checks":{}},"pgmap":{"bytes_used":1,"bytes_total":2},"mgrmap":{"available":true}}"#;
    let settings = cli(&format!("echo x >> {}; echo '{answer}'", calls.display()));
    for is_wanted in [true, false] {
        let wanted = Wanted {
            status: is_wanted,
            ..Wanted::default()
        };
        let answers = ask(&settings, wanted, &log());
        let answers = [
            answers.status.map(|it| it.is_ok()),
            answers.health.map(|it| it.is_ok()),
        ];
        assert_eq!(answers, [is_wanted.then_some(true); 2]);
        let calls = fs::read_to_string(&calls).unwrap();
        assert_eq!(calls.lines().count(), 1);
    }
    let wanted = Wanted {
        status: true,
        ..Wanted::default()
    };
    let answers = ask(&cli("echo timed out >&2; exit 1"), wanted, &log());
    let told = [
        answers.status.unwrap().unwrap_err(),
        answers.health.unwrap().unwrap_err(),
    ];
    for error in told {
        let message = format!("{error:#}");
        assert!(
            message.starts_with("ceph status: exit 1: timed out; no monitor answers"),
            "{message}"
        );
    }
}

#[test]
fn maintenance_flags_and_mutes_are_read() {
    use Flag::{Nodown, Noin, Noout, Norebalance, Noup, Pauserd, Pausewr};
    let maintenance = |flags: &[Flag], flagged, mutes: &[&str]| ClusterFlags {
        flags: flags.iter().copied().collect(),
        flagged,
        is_upgrading: false,
        mutes: mutes.iter().map(|&code| code.to_owned()).collect(),
    };
    let of = |printed: &[u8]| answer::parse_status(printed).unwrap().maintenance;
    let none = maintenance(&[], 0, &[]);
    for release in RELEASES {
        let printed = |state| recorded(release, "status", state);
        assert_eq!(of(&printed("one-osd-down")), none, "{release}");
        assert_eq!(
            of(&printed("noout")),
            maintenance(&[Noout], 0, &[]),
            "{release}"
        );
    }
    let flags = [Noout, Nodown, Norebalance, Pauserd, Pausewr];
    let all = maintenance(&flags, 2, &["OSDMAP_FLAGS", "OSD_DOWN"]);
    assert_eq!(of(&recorded("16.2.15", "status", "maintenance")), all);

    let set = |check: &str, message: &str| {
        let check = json!({check: {"severity": "HEALTH_WARN", "summary": {"message": message}}});
        json!({"checks": check})
    };
    let codes: Vec<_> = (10..50)
        .map(|code| json!({"code": format!("C{code}")}))
        .collect();
    let first: Vec<String> = (10..30).map(|code| format!("C{code}")).collect();
    let first: Vec<&str> = first.iter().map(String::as_str).collect();
    for (health, expected) in [
        // If the `health` section is invalid, petanotify must assume that no maintenance is in
        // progress.
        (json!(null), none.clone()),
        (json!({"checks": [], "mutes": 7}), none.clone()),
        (set("OSDMAP_FLAGS", ""), none.clone()),
        (
            set("OSDMAP_FLAGS", "noscrub,full,noouts flag(s) set"),
            none.clone(),
        ),
        (
            set("OSDMAP_FLAGS", "noscrub,noup,noin flag(s) set"),
            maintenance(&[Noup, Noin], 0, &[]),
        ),
        (
            set("OSD_FLAGS", "12 OSDs have flags set"),
            maintenance(&[], 12, &[]),
        ),
        (
            set("OSD_FLAGS", "some OSDs have flags set"),
            maintenance(&[], 1, &[]),
        ),
        (
            json!({"checks": {}, "mutes": codes}),
            maintenance(&[], 0, &first),
        ),
        (
            json!({"checks": {}, "mutes": [{"code": "A\r\nBcc: x"}]}),
            maintenance(&[], 0, &["A??Bcc: x"]),
        ),
    ] {
        let answer = json!({"health": health, "pgmap": {}, "mgrmap": {"available": true}});
        assert_eq!(of(answer.to_string().as_bytes()), expected, "{answer}");
    }
}
