//! Placement groups that no OSD reports on.

use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;
use serde_json::{Value, json};

use super::site::{Edit, Site, add_group, assert_says, warn};

fn add_stale_group(question: &str, answer: &mut Value, acting: &[i64]) {
    add_group(question, answer, "stale+active+clean", acting);
}

#[test]
fn stale_group_is_without_a_copy_only_if_no_acting_osd_is_up() {
    let stop = |edit: Edit| {
        Site::new().play(3, |it| {
            it.cluster.stop_osd(OsdId(0), FailureCause::Silence);
            it.edit = edit;
        })
    };
    let with_copies = stop(|question, answer| add_stale_group(question, answer, &[0, 2, 4]));
    assert_says(&with_copies, &["yes, now"], &["no usable copy"]);
    let without = stop(|question, answer| add_stale_group(question, answer, &[0]));
    assert_says(&without, &["yes, now", "no usable copy"], &[]);
}

/// Adds the pool scans, whose rule begins at an empty bucket.
fn add_pool_without_osds(question: &str, answer: &mut Value, objects: u64, state: &str) {
    let mut push = |list: &str, item| {
        answer
            .pointer_mut(list)
            .unwrap()
            .as_array_mut()
            .unwrap()
            .push(item)
    };
    match question {
        "status" if objects == 0 => push(
            "/pgmap/pgs_by_state",
            json!({"state_name": state, "count": 1}),
        ),
        "df detail" => push(
            "/pools",
            json!({"name": "scans", "stats": {"stored": objects, "objects": objects, "max_avail": 0, "percent_used": 1.0}}),
        ),
        "osd dump" => push(
            "/pools",
            json!({"pool": 2, "pool_name": "scans", "size": 3, "min_size": 2, "crush_rule": 1}),
        ),
        "pg dump pgs_brief" => push(
            "/pg_stats",
            json!({"pgid": "2.0", "state": state, "acting": []}),
        ),
        "osd crush dump" => {
            push(
                "/buckets",
                json!({"id": -99, "name": "default~ssd", "type_name": "root", "items": []}),
            );
            push(
                "/rules",
                json!({"rule_id": 1, "steps": [{"op": "take", "item": -99}, {"op": "chooseleaf_firstn", "type": "host"}]}),
            );
        }
        _ => {}
    }
    if objects == 0 {
        warn(
            question,
            answer,
            "PG_AVAILABILITY",
            "Reduced data availability: 1 pg inactive",
            &[],
        );
    }
}

#[test]
fn pool_without_osds_wakes_only_if_it_has_held_data() {
    let cause = "CRUSH rule of pool scans finds no OSD in default~ssd";
    let empty: Edit = |question, answer| add_pool_without_osds(question, answer, 0, "unknown");
    // Without an earlier list of pools, nothing shows that the pool is new.
    assert_says(
        &Site::new().play(2, |it| it.edit = empty),
        &[cause, "yes, now"],
        &[],
    );

    let watched = Site::new();
    watched.play(1, |it| it.edit = |question, answer| if question == "df detail" {
answer["pools"] = json!([{"name": "vms", "stats": {"stored": 1, "objects": 1, "max_avail": 99, "percent_used": 0.01}}]);
});
    assert_says(
        &watched.play(4, |it| it.edit = empty),
        &[cause, "today", "can read and write"],
        &["yes, now", "full"],
    );

    let site = Site::new();
    let alert = site.play(2, |it| {
        it.edit = |question, answer| add_pool_without_osds(question, answer, 9, "active+clean")
    });
    assert_says(
        &alert,
        &[
            cause,
            "yes, now",
            "data in pool scans",
            "set scans crush_rule",
        ],
        &["full"],
    );
    // This is what a manager shows after its restart.
    assert_eq!(site.play(6, |it| it.edit = empty), "");
}
