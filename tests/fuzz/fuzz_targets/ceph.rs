//! Any output of the `ceph` command gives consistent facts, and mails about them can be composed.

#![no_main]

use std::collections::BTreeSet;

use libfuzzer_sys::fuzz_target;
use petanotify::clients::ceph::{answer, evidence, survey};
use petanotify::facts::{CheckError, Disks, Evidence, OsdId, OsdTree};
use petanotify::monitor::Topic;
use petanotify::monitor::problems::usage::{check_plausible, used_percent};
use petanotify::monitor::evaluation::Observations;
use petanotify::state::State;
use petanotify_fuzz::{all_up, deliver, minutes_later, pass};
use serde_json::Value;

fuzz_target!(|printed: &[u8]| {
    let status = answer::parse_status(printed);
    let health = answer::parse_health(printed);
    let tree = answer::parse_osd_tree(printed);
    // Most inputs are no valid answer to any question.
    if status.is_err() && tree.is_err() && health.is_err() {
        return;
    }
    if let Ok(status) = &status
        && let usage = status.usage
        && check_plausible(usage).is_ok()
    {
        let percent = used_percent(usage.used_bytes, usage.total_bytes);
        assert!(percent >= 0.0 && percent.is_finite());
        assert!(usage.used_bytes > usage.total_bytes || percent <= 100.0);
    }
    if let Ok(tree) = &tree {
        check_tree(printed, tree);
    }
    let to_error = |error| CheckError::from(format!("{error:#}"));
    let (usage, maintenance) = match status.map_err(to_error) {
        Ok(status) => (Ok(status.usage), Some(status.maintenance)),
        Err(error) => (Err(error), None),
    };
    let observed = Observations {
        capacity: Some(usage),
        maintenance,
        osds: Some(tree.map_err(|error| CheckError::from(format!("{error:#}")))),
        health: Some(health.map_err(|error| CheckError::from(format!("{error:#}")))),
        space: Some(answer::parse_df(printed).map_err(|error| CheckError::from(format!("{error:#}")))),
        disks: answer::parse_device_list(printed).ok().map(|known| Disks {
            failing: known.keys().map(|disk| (disk.clone(), true)).collect(),
            known,
            ..Disks::default()
        }),
        evidence: Evidence {
            details: evidence::answer::parse_health_detail(printed).ok(),
            osd_map: evidence::answer::parse_osd_map(printed).ok(),
            crush_map: evidence::answer::parse_crush_map(printed).ok(),
            stops: evidence::osds::parse_log(printed).unwrap_or_default().stops,
            read_errors: evidence::osds::parse_log(printed).unwrap_or_default().read_errors,
            places: petanotify::clients::ceph::answer::parse_places(printed).ok(),
            crashes: evidence::osds::parse_crashes(printed).unwrap_or_default().of_osds,
            crash_errors: evidence::osds::parse_crashes(printed).unwrap_or_default().errors,
            crashed_daemons: evidence::osds::parse_crashes(printed).unwrap_or_default().daemons,
            latencies: evidence::osds::parse_latencies(printed).unwrap_or_default(),
            balancer: evidence::answer::parse_balancer(printed).ok(),
            metadata: evidence::osds::parse_metadata(printed)
                .map(|metadata| [(OsdId(0), metadata)].into())
                .unwrap_or_default(),
            disks: evidence::osds::parse_disks(printed).ok(),
            groups: evidence::answer::parse_groups(printed).ok().flatten(),
            recovered: evidence::answer::parse_recovered(printed).ok().flatten(),
            osd_space: evidence::osds::parse_space(printed).ok(),
            ranks: survey::parse_file_systems(printed).ok(),
            // `parse_file_systems` runs their parser too.
            closures: Default::default(),
        },
        ..Observations::default()
    };
    let mut state = State::default();
    for minute in 0..3 {
        state = pass(state, observed.clone(), minutes_later(minute));
    }
    // Then all checks work, and Ceph has no OSD any more. The all-clear may wait for an hour.
    for minute in [3, 7, 70, 140] {
        state = pass(state, all_up(&State::default()), minutes_later(minute));
        deliver(&mut state, minutes_later(minute));
    }
    let osds = state.cluster.topic(Topic::Outage);
    assert!(osds.is_none_or(|osds| osds.incident.is_none()));
});

/// Asserts that each OSD is either up or down, and that none is missing.
fn check_tree(printed: &[u8], tree: &OsdTree) {
    for id in tree.down.keys() {
        assert!(!tree.up.contains(id), "{id} is up and down");
    }
    let Ok(document) = serde_json::from_slice::<Value>(printed) else {
        return;
    };
    let lists = [&document["nodes"], &document["stray"]];
    let osds: Vec<&Value> = lists
        .into_iter()
        .filter_map(Value::as_array)
        .flatten()
        .filter(|entry| entry["type"] == "osd" && entry["exists"].as_f64() != Some(0.0))
        // Buckets have negative ids.
        .filter(|osd| osd["id"].as_i64().is_none_or(|id| id >= 0))
        .collect();
    let ids: Option<BTreeSet<i64>> = osds.iter().map(|osd| osd["id"].as_i64()).collect();
    // If the document makes no sense, another one inside of it may have been used.
    let makes_sense = osds.iter().all(|osd| osd["status"].is_string());
    if let (Some(ids), true, true) = (ids, makes_sense, document["nodes"].is_array()) {
        assert_eq!(tree.up.len() + tree.down.len(), ids.len());
    }
}
