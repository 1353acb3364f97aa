//! When the silent port of an OSD is a sign of its death, and when it may be a firewall.

use serde_json::{Value, json};

use super::site::{Site, World, assert_says};

fn all_osds() -> Vec<i64> {
    (0..8).collect()
}

pub(super) fn stop_manager(question: &str, answer: &mut Value) {
    if question == "status" {
        answer["mgrmap"]["available"] = json!(false);
    }
}

/// A manager that has just started has heard of no OSD.
fn start_new_manager(question: &str, answer: &mut Value) {
    if question == "status" {
        answer["pgmap"] = json!({
            "bytes_total": 0, "bytes_used": 0, "bytes_avail": 0,
            "pgs_by_state": [{"state_name": "unknown", "count": 32}],
        });
    }
}

fn hang_manager(world: &mut World) {
    world.unheard = all_osds();
}

#[test]
fn osds_that_do_not_start_after_a_power_failure_are_urgent_by_the_second_pass() {
    let site = Site::new();
    let alert = site.play(2, |it| (it.edit, it.dead) = (start_new_manager, all_osds()));
    assert_says(&alert, &["URGENT", "8 OSDs down", "1. Try a client"], &[]);
    let end = site.play(6, |it| {
        it.edit = |_, _| {};
        it.dead.clear();
    });
    assert_says(&end, &["all OSDs are up again"], &["URGENT"]);
}

#[test]
fn one_silent_pass_without_a_manager_is_no_death() {
    let site = Site::new();
    let mails: String = [0, 1, 0, 1, 0, 1, 0]
        .map(|osd| site.play(1, |it| (it.edit, it.dead) = (stop_manager, vec![osd])))
        .concat();
    assert_says(&mails, &["manager"], &["URGENT", "OSD down"]);
}

#[test]
fn failed_maps_do_not_erase_the_first_silence() {
    for failed_maps in [1, 3] {
        let site = Site::new();
        site.play(1, |it| (it.edit, it.dead) = (start_new_manager, all_osds()));
        let mails = site.play(failed_maps, |it| it.lacks_addresses = true);
        assert_eq!(mails, "");
        let alert = site.play(1, |it| it.lacks_addresses = false);
        assert_says(&alert, &["URGENT", "8 OSDs down"], &[]);
    }
}

#[test]
fn firewall_beside_a_hanging_manager_is_no_outage() {
    for (osds, words) in [(all_osds(), "8 OSDs"), (vec![6, 7], "2 OSDs")] {
        let site = Site::set_up(|it| it.walled_off = osds);
        let ports = format!("hears of no OSD, and {words} do not answer on their ports either");
        assert_says(
            &site.play(8, hang_manager),
            &[&ports],
            &["URGENT", "OSDs down", "ceph osd down"],
        );
    }
}

#[test]
fn firewall_beside_late_reports_of_one_osd_is_no_death() {
    let site = Site::set_up(|it| it.walled_off = vec![0, 1]);
    assert_eq!(site.play(6, |it| it.unheard = vec![0]), "");
}

#[test]
fn host_is_forgotten_after_two_missed_rounds_but_not_after_one() {
    for (minutes, is_known) in [(65, true), (125, false)] {
        let site = Site::new();
        assert_eq!(site.play(minutes, |it| it.walled_off = all_osds()), "");
        let mails = site.play(3, hang_manager);
        assert_eq!(mails.contains("URGENT"), is_known, "{minutes}: {mails}");
    }
}

#[test]
fn old_counters_of_a_returning_manager_revive_no_osd() {
    let site = Site::new();
    let alert = site.play(2, |it| (it.edit, it.dead) = (stop_manager, all_osds()));
    let wanted = [
        "URGENT",
        "8 OSDs down",
        "1. Try a client",
        "start a manager",
    ];
    assert_says(&alert, &wanted, &["mgr fail"]);
    for _ in 0..6 {
        let mails = site.play(1, |it| it.edit = |_, _| {});
        assert_says(&mails, &[], &["up again", "no longer urgent"]);
        site.cluster.run(&["status", "--nagios"]).exits(2);
    }
}

#[test]
fn healthy_cluster_is_greeted_in_one_of_60_passes() {
    let site = Site::new();
    let greeted = || site.ceph.0.lock().unwrap().greetings_asked;
    assert_eq!((site.play(58, |_| {}), greeted()), (String::new(), 4));
    assert_eq!((site.play(1, |_| {}), greeted()), (String::new(), 8));
}
