#![allow(clippy::unwrap_used)]

use serde_json::json;

use super::answer::{parse_groups, parse_health_detail};
use super::osds::{crashes_in_details, parse_crashes, parse_log, parse_metadata, parse_space};
use crate::facts::{DiskRole, OsdId};

const RELEASES: [&str; 4] = ["14.2.21", "16.2.15", "18.2.7", "20.2.4"];

fn recorded(release: &str, name: &str) -> Vec<u8> {
    let root = env!("CARGO_MANIFEST_DIR");
    std::fs::read(format!(
        "{root}/tests/fixtures/causes/{release}/{name}.json"
    ))
    .unwrap()
}

#[test]
fn log_says_nothing_about_an_osd_that_has_started_again() {
    for release in RELEASES {
        let stops = parse_log(&recorded(release, "log-last.thawed"))
            .unwrap()
            .stops;
        assert_eq!(stops, [].into(), "{release}");
    }
}

#[test]
fn equal_crashes_have_one_error_whatever_their_time_and_thread() {
    let report = |name: &str, thread: &str| {
        let message = format!(
            "./src/os/BlueFS.cc: In function 'f()' thread {thread}\n./src/os/BlueFS.cc: 2352: FAILED ceph_assert(r == 0)\n"
        );
        serde_json::json!({"entity_name": name, "timestamp": "2026-11-23T02:13:00Z", "assert_msg": message,
            "assert_file": "./src/os/BlueFS.cc", "assert_line": 2352})
    };
    let signal =
        serde_json::json!({"entity_name": "mon.a", "stack_sig": "3f2a", "assert_line": []});
    let reports = serde_json::json!([report("osd.1", "7f1"), report("osd.2", "7f2"), signal]);
    let found = parse_crashes(reports.to_string().as_bytes()).unwrap();
    let expected = [
        ("BlueFS.cc: 2352: FAILED ceph_assert(r == 0)", 2),
        ("stack_sig 3f2a", 1),
    ];
    assert_eq!(
        found.errors,
        expected
            .map(|(error, times)| (error.to_owned(), times))
            .into()
    );
    // Ceph 14 has no signature for the crash by a signal. The other is a disk error.
    for (release, has_signature) in [("14.2.21", false), ("16.2.15", true), ("20.2.4", true)] {
        let crashes = parse_crashes(&recorded(release, "crash-ls-new.io-error")).unwrap();
        let has_error = crashes.of_osds.iter().map(|it| it.error.is_some());
        assert_eq!(
            has_error.collect::<Vec<_>>(),
            [has_signature, false],
            "{release}"
        );
    }
}

#[test]
fn osd_without_writes_has_no_latency() {
    let printed = br#"{"pg_ready": true, "osdstats": {"osd_perf_infos": [
        {"id": 1, "perf_stats": {"commit_latency_ms": 259, "apply_latency_ms": 259}},
        {"id": 0, "perf_stats": {"commit_latency_ms": 0, "apply_latency_ms": 0}}]}}"#;
    let found = super::osds::parse_latencies(printed).unwrap();
    assert_eq!(found, [(OsdId(1), 259)].into());
}

#[test]
fn crash_report_says_which_disk_had_the_error() {
    let errors = |printed: &[u8]| -> Vec<(i64, Option<DiskRole>)> {
        let crashes = parse_crashes(printed).unwrap().of_osds;
        crashes.iter().map(|it| (it.osd.0, it.disk_error)).collect()
    };
    // Debian's Ceph 18 takes no reports.
    for release in ["14.2.21", "16.2.15", "20.2.4"] {
        let found = errors(&recorded(release, "crash-ls-new.io-error"));
        assert_eq!(found, [(3, None), (4, Some(DiskRole::Data))], "{release}");
    }
    let of_db = errors(&recorded("16.2.15", "crash-ls-new.db-io-error"));
    assert_eq!(of_db, [(4, Some(DiskRole::Db)), (5, Some(DiskRole::Db))]);
    let flush = recorded("20.2.4", "crash-info.flush-failed");
    let of_flush = errors(&[b"[", &flush[..], b"]"].concat());
    assert!(matches!(of_flush[..], [(_, Some(DiskRole::Unknown))]));
}

#[test]
fn monitors_name_a_crashed_osd_without_a_manager() {
    let details = parse_health_detail(&recorded("16.2.15", "health-detail.segv")).unwrap();
    let crashes = crashes_in_details(&details).map(|it| (it.osd, it.at.to_string()));
    let expected = (OsdId(3), "2026-12-25T18:36:59.409852Z".to_owned());
    assert_eq!(crashes.collect::<Vec<_>>(), [expected]);
}

#[test]
fn metadata_tells_the_data_disk_from_the_db_device() {
    for release in RELEASES {
        let metadata = parse_metadata(&recorded(release, "osd-metadata.down")).unwrap();
        let disks = metadata.disks.iter();
        let disks: Vec<_> = disks
            .map(|it| (it.role, it.id.as_deref().unwrap(), it.bytes))
            .collect();
        let expected = [
            (
                DiskRole::Data,
                "SEAGATE_ST8000NM0075_ZA1EXMP1",
                Some(2 << 30),
            ),
            (DiskRole::Db, "INTEL_SSDPE2KX010T8_PHLJEXMP03", None),
        ];
        assert_eq!(disks, expected, "{release}");
        let in_memory = parse_metadata(&recorded(release, "osd-metadata.no-disk")).unwrap();
        assert_eq!(in_memory.disks, [], "{release}");
    }
}

/// Under LVM, Ceph 14 does not say which of its disks an OSD uses for what.
#[test]
fn role_of_a_disk_is_not_guessed() {
    let metadata = json!({
        "devices": "sda,sdaa",
        "bluestore_bdev_dev_node": "/dev/dm-4",
        "bluefs_db_dev_node": "/dev/sdaa1",
        "bluestore_bdev_size": "8001563222016",
        "device_paths": "sda=/dev/disk/by-path/pci-0000:03:00.0-sas-phy5-lun-0",
    });
    let disks = parse_metadata(metadata.to_string().as_bytes())
        .unwrap()
        .disks;
    let found: Vec<_> = disks
        .iter()
        .map(|it| (it.role, it.slot.as_deref(), it.bytes))
        .collect();
    let slot = Some("pci-0000:03:00.0-sas-phy5-lun-0");
    assert_eq!(
        found,
        [(DiskRole::Unknown, slot, None), (DiskRole::Db, None, None)]
    );
}

#[test]
fn groups_of_the_largest_clusters_fit_into_memory() {
    let state = "active+undersized+degraded+remapped+backfill_wait";
    let group = json!({"pgid": "2.1fff", "state": state, "acting": vec![9999; 11]}).to_string();
    let list = vec![group; 100_000].join(",");
    let printed = format!(r#"{{"pg_ready":true,"pg_stats":[{list}]}}"#);
    let groups = parse_groups(printed.as_bytes()).unwrap().unwrap();
    assert_eq!(groups.len(), 100_000);
}

#[test]
fn chunk_without_an_osd_is_no_copy() {
    let group = json!({"pgid": "2.1f", "state": "active+undersized", "acting": [3, i32::MAX, 1]});
    let printed = json!({"pg_ready": true, "pg_stats": [group]}).to_string();
    let groups = parse_groups(printed.as_bytes()).unwrap().unwrap();
    assert_eq!(
        (groups[0].pool, &groups[0].acting[..]),
        (2, &[OsdId(3), OsdId(1)][..])
    );
}

#[test]
fn overhead_of_an_osd_is_what_it_uses_beside_data_and_omap() {
    let printed = br#"{"nodes": [
        {"id": 0, "kb": 100, "kb_used": 70, "kb_used_data": 8, "kb_used_omap": 2, "kb_used_meta": 1},
        {"id": 1, "kb": 100, "kb_used": 60, "kb_used_data": 0, "kb_used_omap": 0, "kb_used_meta": 1},
        {"id": 2, "kb": 100, "kb_used": 50, "kb_used_data": 0, "kb_used_omap": 0, "kb_used_meta": 0},
        {"id": 3, "kb": 100, "kb_used": 40}
    ]}"#;
    let space = parse_space(printed).unwrap();
    let overheads: Vec<_> = space.values().map(|it| it.overhead / 1024).collect();
    assert_eq!(overheads, [60, 60, 0, 0]);
}

#[test]
fn log_names_the_copies_that_a_scrub_could_not_read_until_they_are_repaired() {
    let lines = [
        "2.1f shard 7 soid 2:f8:::a:head : candidate had a read error",
        "3.as0 shard 12(3) soid 3:50:::b:head : candidate had a read error",
        "2.2 shard 1: soid 2:40:::c:head candidate had a read error",
        "2.2 repair 1 errors, 1 fixed",
        "2.3 shard 4 soid 2:c0:::d:head : data_digest 0x1 != data_digest 0x2",
    ];
    let printed = serde_json::json!(lines.map(|it| serde_json::json!({"message": it})));
    let found = parse_log(printed.to_string().as_bytes()).unwrap();
    let expected = [("2.1f".to_owned(), OsdId(7)), ("3.a".to_owned(), OsdId(12))];
    assert_eq!(found.read_errors, expected.into());
}

#[test]
fn crush_map_of_absurd_depth_or_with_a_cycle_is_refused() {
    // Each bucket has the next one twice, so a search of all paths would never end.
    let parse = |depth: i64, last_item: i64| {
        let bucket = |n: i64| {
            let id = if n < depth { -n - 1 } else { last_item };
            let items = [0, 1].map(|weight| serde_json::json!({"id": id, "weight": weight}));
            serde_json::json!({"id": -n, "name": "r", "type_name": "row", "items": items})
        };
        let buckets = Vec::from_iter((1..=depth).map(bucket));
        let map = serde_json::json!({"devices": [], "rules": [], "buckets": buckets});
        let parsed = super::answer::parse_crush_map(map.to_string().as_bytes());
        parsed.err().map(|it| it.to_string())
    };
    assert_eq!(parse(64, 0), None);
    for depth in [65, 5000] {
        assert_eq!(
            parse(depth, 0).unwrap(),
            "the CRUSH tree is more than 64 levels deep"
        );
    }
    for last_item in [-1, -2, -3] {
        assert_eq!(
            parse(3, last_item).unwrap(),
            "the buckets of the CRUSH map form a cycle"
        );
    }
}
