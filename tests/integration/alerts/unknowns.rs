//! What Ceph leaves unanswered is no good news.

use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;
use serde_json::{Value, json};

use super::site::{Edit, Site, World, assert_says};

fn stop_osds(world: &mut World, ids: &[i64]) {
    for id in ids {
        world.cluster.stop_osd(OsdId(*id), FailureCause::Silence);
    }
}

fn hide_stale_group(question: &str, answer: &mut Value) {
    match question {
        "status" => {
            let states = answer["pgmap"]["pgs_by_state"].as_array_mut().unwrap();
            states.push(json!({"state_name": "stale+active+clean", "count": 1}));
        }
        "pg dump pgs_brief" => _ = answer.take(),
        _ => {}
    }
}

#[test]
fn stale_groups_without_their_list_are_neither_lost_nor_restored() {
    let alert = Site::new().play(3, |it| {
        stop_osds(it, &[0]);
        it.edit = hide_stale_group;
    });
    let urgent = &alert[alert.find("URGENT").unwrap()..];
    assert_says(
        urgent,
        &["copies are missing", "Do not wipe"],
        &["no usable copy", "restor", "nothing is lost"],
    );
}

fn run_metadata_server(question: &str, answer: &mut Value) {
    if question == "status" {
        let rank = json!({"filesystem_id": 1, "rank": 0, "name": "a", "status": "up:active"});
        answer["fsmap"] = json!({"by_rank": [rank]});
    }
}

fn run_metadata_server_on_node4(question: &str, answer: &mut Value) {
    run_metadata_server(question, answer);
    if question.starts_with("node ls") {
        *answer = json!({"mds": {"node4.example.org": ["a"], "node3": ["b"]}});
    }
}

#[test]
fn clients_are_not_called_fine_while_the_host_of_the_metadata_server_has_no_osd_up() {
    let placed: Edit = run_metadata_server_on_node4;
    for (edit, down, is_fine) in [
        (placed, &[6, 7][..], false),
        (placed, &[6], true),
        (placed, &[4, 5], true),
        (run_metadata_server, &[6, 7], false),
        // The monitor of node3 answers.
        (run_metadata_server, &[4, 5], true),
    ] {
        let site = Site::with_edit(edit);
        let alert = site.play(2, |it| stop_osds(it, down));
        let says = ["can read and write everything", "CephFS may hang"];
        let [wanted, unwanted] = if is_fine { says } else { [says[1], says[0]] };
        assert_says(&alert, &[wanted], &[unwanted, "URGENT"]);
        assert_eq!(site.play(5, |it| it.edit = |_, _| {}), "", "{down:?}");
    }
}

fn set_pool(question: &str, answer: &mut Value, stats: Value) {
    if question == "df detail" {
        answer["pools"] = json!([{"name": "vms", "id": 1, "stats": stats}]);
    }
}

#[test]
fn pool_without_figures_keeps_its_alert() {
    let full: Edit = |question, answer| {
        let stats = json!({"stored": 90, "objects": 1, "max_avail": 10, "percent_used": 0.9});
        set_pool(question, answer, stats);
    };
    let near_quota: Edit = |question, answer| {
        let stats = json!({"stored": 90, "objects": 1, "max_avail": 910, "percent_used": 0.09, "quota_bytes": 100});
        set_pool(question, answer, stats);
    };
    let unknown: Edit = |question, answer| {
        let stats = json!({"stored": 0, "objects": 0, "max_avail": 0, "percent_used": 0, "quota_bytes": 100});
        set_pool(question, answer, stats);
    };
    let emptied: Edit = |question, answer| {
        let stats = json!({"stored": 0, "objects": 0, "max_avail": 100, "percent_used": 0});
        set_pool(question, answer, stats);
    };
    for begin in [full, near_quota] {
        let site = Site::new();
        assert_says(&site.play(2, |it| it.edit = begin), &["pool vms"], &[]);
        assert_eq!(site.play(6, |it| it.edit = unknown), "");
        assert_says(&site.play(5, |it| it.edit = emptied), &["room again"], &[]);
    }
}

#[test]
fn storage_is_checked_after_all_device_classes_are_removed() {
    fn set_classes(question: &str, answer: &mut Value, classes: Value) {
        let stats = json!({"stored": 10, "objects": 1, "max_avail": 90, "percent_used": 0.1});
        set_pool(question, answer, stats);
        if question == "df detail" {
            answer["stats_by_class"] = classes;
        }
    }
    let site = Site::with_edit(|question, answer| {
        let class = json!({"total_bytes": 100, "total_used_raw_bytes": 30});
        set_classes(question, answer, json!({"hdd": class, "ssd": class}));
    });
    let alert = site.play(2, |it| {
        it.edit = |question, answer| set_classes(question, answer, json!({}));
        it.cluster.used_percent = 70.5;
    });
    assert_says(&alert, &["storage 70 % full"], &[]);

    let other = Site::new();
    let with_classes: Edit = |question, answer| {
        let class = |used| json!({"total_bytes": 100, "total_used_raw_bytes": used});
        set_classes(
            question,
            answer,
            json!({"hdd": class(30), "ssd": class(88)}),
        );
    };
    let without_classes: Edit = |question, answer| set_classes(question, answer, json!({}));
    let of_class = other.play(2, |it| it.edit = with_classes);
    assert_says(&of_class, &["ssd storage 88 % full"], &[]);
    let blip =
        other.play(1, |it| it.edit = without_classes) + &other.play(5, |it| it.edit = with_classes);
    assert_eq!(blip, "");
    let end = other.play(5, |it| it.edit = without_classes);
    assert_says(&end, &["no longer", "ssd"], &["room again", "Solved"]);
}

#[test]
fn status_says_why_the_all_clear_waits_for_an_hour() {
    let site = Site::new();
    site.play(1, |it| {
        it.cluster.stop_osd(OsdId(1), FailureCause::DiskError);
        // Without a crash report, the log only shows that the process has ended.
        it.edit = |question, answer| {
            if question == "crash ls-new" {
                *answer = json!([])
            }
        };
    });
    assert_eq!(site.play(5, |it| it.cluster.start_osd(OsdId(1))), "");
    let status = site.cluster.run(&["status"]).stdout;
    assert_says(
        &status.split_whitespace().collect::<Vec<_>>().join(" "),
        &[
            "osd.1 was restarted at once",
            "stay well for 1 h",
            "next mail at",
        ],
        &[],
    );
}
