//! Restarts that Ceph announces: cephadm's upgrade, and `noout` on single OSDs or hosts.

use jiff::SignedDuration;
use petanotify::facts::{OsdId, Stop};
use petanotify::simulator::FailureCause;
use serde_json::{Value, json};

use super::site::{
    Site, World, add_group, assert_says, start_osds, stop_osds, take_file_system_offline,
};

/// Copies the progress events from this recorded answer of a real cephadm 18.2.
fn add_events(recorded: &str, question: &str, answer: &mut Value) {
    if question == "status" {
        let status: Value = serde_json::from_str(recorded).unwrap();
        answer["progress_events"] = status["progress_events"].clone();
    }
}

fn upgrade(question: &str, answer: &mut Value) {
    let running = include_str!("../../fixtures/cephadm/upgrade/status-running.json");
    add_events(running, question, answer);
}

fn paused_upgrade(question: &str, answer: &mut Value) {
    let paused = include_str!("../../fixtures/cephadm/upgrade/status-paused.json");
    add_events(paused, question, answer);
}

fn stop(ids: &[i64]) -> impl Fn(&mut World) {
    stop_osds(ids, Stop::Orderly)
}

fn restart(site: &Site, ids: &[i64]) -> String {
    site.play(2, stop(ids)) + &site.play(1, start_osds(ids))
}

#[test]
fn upgrade_may_restart_each_osd_twice() {
    let site = Site::with_edit(upgrade);
    for host in [[0, 1], [2, 3], [4, 5], [6, 7]] {
        assert_eq!(restart(&site, &host) + &restart(&site, &host), "");
    }
    assert_says(&site.play(1, stop(&[7])), &["1 OSD down", "osd.7"], &[]);
}

#[test]
fn osd_that_stays_down_in_an_upgrade_is_mailed_after_ten_minutes() {
    let site = Site::with_edit(paused_upgrade);
    assert_eq!(site.play(10, stop(&[4])), "");
    let status = site.cluster.run(&["status"]).stdout;
    assert_says(
        &status,
        &["an upgrade has begun, so an OSD is reported after 10 min"],
        &[],
    );
    assert_says(&site.play(1, |_| {}), &["1 OSD down", "osd.4"], &[]);
}

#[test]
fn other_events_or_no_status_hold_no_osd_back() {
    let recovering = Site::with_edit(|question, answer| {
        if question == "status" {
            answer["progress_events"] = json!({"1": {"message": "Global Recovery Event"}, "2": 7});
        }
    });
    assert_says(&recovering.play(1, stop(&[4])), &["osd.4"], &[]);

    let blind = Site::with_edit(upgrade);
    blind.play(0, |it| {
        it.edit = |question, answer| _ = (question == "status").then(|| answer.take())
    });
    assert_says(&blind.play(1, stop(&[4])), &["osd.4"], &[]);
}

/// Sets `noout` on node2, which has osd.2 and osd.3.
fn flag_node2(world: &mut World) {
    let summary = "1 OSDs or CRUSH {nodes, device-classes} have {NOUP,NODOWN,NOIN,NOOUT} flags set";
    let details = vec!["host node2 has flags noout".to_owned()];
    world
        .warnings
        .insert("OSD_FLAGS", (summary.to_owned(), details));
    world.edit = |question, answer| {
        if question == "osd dump" {
            answer["crush_node_flags"] = json!({"node2": ["noout"]});
        }
    };
}

fn flagged() -> Site {
    let mut site = Site::set_up(flag_node2);
    site.cluster.set("checks.osds.hold_while_noout", "\"2h\"");
    site
}

#[test]
fn own_flag_holds_only_its_osds_back_and_only_with_the_setting() {
    let site = flagged();
    assert_eq!(restart(&site, &[2]) + &site.play(9, stop(&[2, 3])), "");
    let other = flagged();
    assert_says(&other.play(1, stop(&[4])), &["osd.4"], &[]);
    assert_says(
        &Site::set_up(flag_node2).play(1, stop(&[2])),
        &["osd.2"],
        &[],
    );
}

#[test]
fn forgotten_flag_hides_nothing() {
    let site = flagged();
    site.cluster.advance_time(SignedDuration::from_hours(2));
    assert_says(&site.play(1, stop(&[2])), &["osd.2"], &[]);
}

#[test]
fn flag_of_maintenance_mode_leaves_the_time_to_its_own_setting() {
    let mut site = flagged();
    site.cluster.set("notify.maintenance_mode", "\"5m\"");
    let enter = |world: &mut World| {
        let details = vec!["node2 is in maintenance".to_owned()];
        let check = ("1 host is in maintenance mode".to_owned(), details);
        world.warnings.insert("HOST_IN_MAINTENANCE", check);
        stop(&[2, 3])(world);
    };
    assert_eq!(site.play(5, enter), "");
    assert_says(
        &site.play(1, |_| {}),
        &["node2 is in maintenance mode"],
        &[],
    );
}

#[test]
fn blocked_clients_end_both_holds_at_once_for_a_reader_of_only_osds() {
    for mut site in [Site::with_edit(upgrade), flagged()] {
        site.cluster.recipients(&[]);
        site.cluster.recipient_for("ops@example.org", "[\"osds\"]");
        let mails = site.play(1, stop(&[0, 1, 2, 3]));
        assert_says(&mails, &["URGENT: 4 OSDs down"], &[]);
        assert_eq!(site.play(3, |_| {}), "");
    }
}

#[test]
fn block_beside_a_reported_osd_rings_once_in_an_upgrade() {
    let site = Site::with_edit(upgrade);
    assert_says(&site.play(11, stop(&[0])), &["1 OSD down"], &[]);
    let mails = site.play(1, stop(&[1, 2, 3]));
    assert_says(&mails, &["URGENT: 4 OSDs down"], &[]);
    assert_eq!(site.play(3, |_| {}), "");
}

#[test]
fn machine_is_said_to_be_on_only_if_something_on_it_answers() {
    for has_monitor_failed in [false, true] {
        let site = Site::with_edit(|question, answer| {
            if question.starts_with("log last") {
                for (line, id) in answer.as_array_mut().unwrap().iter_mut().zip([4, 5]) {
                    let refused = "(connection refused reported by osd.0)";
                    line["message"] = json!(format!(
                        "osd.{id} failed (root=default,host=node3) {refused}"
                    ));
                }
            }
        });
        let mail = site.play(1, |it| {
            stop(&[4, 5])(it);
            it.cluster.machines[2].has_monitor_failed = has_monitor_failed;
        });
        let (on, off) = (
            ["The machine is on"],
            ["Check node3: power, console, memory"],
        );
        if has_monitor_failed {
            assert_says(&mail, &off, &on);
        } else {
            assert_says(&mail, &on, &off);
        }
    }
}

#[test]
fn upgrade_is_not_finished_while_an_osd_is_down() {
    let site = Site::new();
    site.play(3, |it| {
        it.cluster.stop_osd(OsdId(5), FailureCause::Silence);
        let line = "all OSDs are running squid or later but require_osd_release < squid";
        it.warnings
            .insert("OSD_UPGRADE_FINISHED", (line.into(), vec![line.into()]));
    });
    site.cluster.advance_time(SignedDuration::from_hours(12));
    let said = ["Do not finish the upgrade", "ceph osd tree down"];
    assert_says(&site.play(3, |_| {}), &said, &["require-osd-release"]);
}

#[test]
fn paused_upgrade_does_not_hide_a_host_that_loses_power() {
    let site = Site::with_edit(paused_upgrade);
    let alert = site.play(2, |world| {
        stop_osds(&[4, 5], Stop::Silent)(world);
        world.cluster.machines[2].has_monitor_failed = true;
    });
    assert_says(&alert, &["2 OSDs down on node3"], &[]);
    let all_clear = site.play(5, |world| {
        start_osds(&[4, 5])(world);
        world.cluster.machines[2].has_monitor_failed = false;
    });
    assert_says(&all_clear, &["up again"], &[]);
}

#[test]
fn upgrade_holds_back_osds_of_which_ceph_logs_only_a_refused_connection() {
    let site = Site::with_edit(upgrade);
    assert_eq!(site.play(5, stop_osds(&[4, 5], Stop::Ended)), "");
    assert_eq!(site.play(5, start_osds(&[4, 5])), "");
}

/// Returns a site in an upgrade, whose pool serves clients from the last of so many copies.
fn upgrade_with_min_size_1(copies: usize) -> Site {
    Site::set_up(|world| {
        world.edit = upgrade;
        world.cluster.pools[0].size = copies;
        world.cluster.pools[0].min_size = 1;
    })
}

#[test]
fn upgrade_does_not_hide_two_dead_osds_that_leave_one_copy() {
    let alert = upgrade_with_min_size_1(3).play(2, stop_osds(&[0, 2], Stop::Ended));
    assert_says(&alert, &["2 OSDs down", "1 of 3 copies"], &[]);
}

#[test]
fn upgrade_of_a_pool_with_two_copies_sends_no_mail() {
    let site = upgrade_with_min_size_1(2);
    assert_eq!(restart(&site, &[2, 3]) + &site.play(4, |_| {}), "");
}

/// Returns a site with `noout` on the whole cluster, whose pool serves clients from its last copy.
fn patch_day() -> Site {
    let mut site = Site::set_up(|world| {
        world.cluster.has_noout = true;
        world.cluster.pools[0].min_size = 1;
    });
    site.cluster.set("checks.osds.hold_while_noout", "\"2h\"");
    site
}

#[test]
fn noout_holds_a_slow_reboot_back_but_a_silent_host_for_only_15_minutes() {
    for how in [Stop::Orderly, Stop::Ended] {
        assert_eq!(patch_day().play(25, stop_osds(&[6, 7], how)), "");
    }
    let site = patch_day();
    assert_eq!(site.play(15, stop_osds(&[6, 7], Stop::Silent)), "");
    assert_says(&site.play(1, |_| {}), &["2 OSDs down on node4"], &[]);
}

#[test]
fn crash_report_ends_each_hold() {
    for site in [patch_day(), flagged(), Site::with_edit(paused_upgrade)] {
        let crash = |it: &mut World| it.cluster.stop_osd(OsdId(2), FailureCause::DiskError);
        assert_says(&site.play(2, crash), &["osd.2", "disk error"], &[]);
    }
}

#[test]
fn noout_does_not_hide_the_last_copy_that_a_second_host_leaves() {
    let site = patch_day();
    assert_eq!(site.play(3, stop(&[6, 7])), "");
    let alert = site.play(2, stop_osds(&[0], Stop::Ended));
    assert_says(&alert, &["osd.0", "1 of 3 copies"], &[]);
}

#[test]
fn noout_does_not_hide_blocked_clients_from_a_reader_of_only_osds() {
    let mut site = patch_day();
    site.cluster.recipients(&[]);
    site.cluster.recipient_for("ops@example.org", "[\"osds\"]");
    let mails = site.play(1, |world| {
        world.cluster.pools[0].min_size = 2;
        stop(&[0, 1, 2, 3])(world);
    });
    assert_says(&mails, &["URGENT: 4 OSDs down"], &[]);
}

#[test]
fn noout_does_not_hide_the_last_copy_that_a_reboot_leaves_during_a_recovery() {
    let site = patch_day();
    let recover = |world: &mut World| {
        world.edit = |question, answer| {
            add_group(question, answer, "active+undersized+degraded", &[0, 6]);
        };
    };
    assert_eq!(site.play(3, recover), "");
    assert_says(&site.play(2, stop(&[6, 7])), &["1 of 3 copies"], &[]);
}

#[test]
fn noout_holds_a_reboot_back_beside_an_older_outage() {
    let mut site = Site::new();
    site.cluster.set("checks.osds.hold_while_noout", "\"2h\"");
    assert_says(&site.play(3, take_file_system_offline), &["URGENT"], &[]);
    site.play(1, |world| world.cluster.has_noout = true);
    assert_eq!(site.play(8, stop(&[6, 7])), "");
    let blocked = site.play(2, stop(&[0, 1, 2, 3]));
    assert_says(&blocked, &["6 OSDs down"], &[]);
}
