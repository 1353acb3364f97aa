//! Mails are true about how long a failure has lasted, and about how much it has hit.

use serde_json::json;

use super::known_facts::{after_minutes, start, stop, warn};
use super::site::{Site, World, assert_says};

fn block(world: &mut World) {
    warn(world, "MDS_ALL_DOWN", "1 filesystem is offline", []);
}

fn slow_requests(seconds: u32) -> impl Fn(&mut World) {
    let summary = format!("9 slow ops, oldest one blocked for {seconds} sec, osd.1 has slow ops");
    move |world| warn(world, "SLOW_OPS", &summary, [])
}

fn cure(world: &mut World) {
    world.warnings.clear();
}

#[test]
fn long_outage_with_one_more_reboot_did_not_come_and_go() {
    let site = Site::new();
    site.play(1, stop(4));
    after_minutes(&site, 50);
    site.play(2, start(4));
    site.play(2, stop(4));
    assert_says(
        &site.play(5, start(4)),
        &["after 55 min"],
        &["came and went"],
    );
}

#[test]
fn all_clear_says_how_long_clients_were_blocked_even_hours_later() {
    let site = Site::new();
    site.play(1, stop(4));
    site.play(12, block);
    site.play(10, cure);
    site.play(4, block);
    site.play(1, cure);
    after_minutes(&site, 180);
    let said = "Clients were blocked for at least 14 min in all, first seen at 12:04 UTC.";
    assert_says(&site.play(5, start(4)), &[said], &[]);
    site.play(2, stop(0));
    assert_says(&site.play(5, start(0)), &["up again"], &["blocked"]);
}

#[test]
fn block_whose_end_was_not_seen_has_only_a_least_length() {
    let site = Site::new();
    site.play(6, block);
    site.play(0, cure);
    assert_says(
        &after_minutes(&site, 20),
        &["blocked at 12:03 UTC, for at least 5 min"],
        &[],
    );
}

#[test]
fn time_without_a_run_does_not_count_as_blocked() {
    let site = Site::new();
    site.play(6, block);
    site.cluster
        .advance_time(jiff::SignedDuration::from_hours(6));
    site.play(3, block);
    assert_says(
        &site.play(8, cure),
        &["blocked for at least 7 min in all"],
        &[],
    );
}

#[test]
fn block_does_not_begin_with_a_warning_that_was_harmless_at_first() {
    let mut site = Site::new();
    site.cluster.set("checks.health.level", "\"warn\"");
    site.play(2, slow_requests(35));
    site.play(7, slow_requests(300));
    assert_says(
        &site.play(20, cure),
        &["blocked at 12:05 UTC, for at least 6 min"],
        &[],
    );
}

#[test]
fn all_groups_are_not_a_part_of_the_data() {
    let mail = Site::new().play(3, |world| {
        warn(world, "PG_AVAILABILITY", "32 pgs inactive", []);
        world.edit = |question, answer| {
            if question == "status" {
                answer["pgmap"]["pgs_by_state"] = json!([{"state_name": "peering", "count": 32}]);
            }
        };
    });
    assert_says(
        &mail,
        &["cannot reach any data", "all data is out of reach"],
        &["part of"],
    );
}

#[test]
fn warning_comes_before_the_names_of_its_osds() {
    let mut site = Site::new();
    site.cluster.set("checks.health.level", "\"warn\"");
    let summary = "2 OSD(s) experiencing BlueFS spillover";
    let details = [0, 4].map(|it| format!(" osd.{it} spilled over"));
    let mail = site.play(4, |it| warn(it, "BLUEFS_SPILLOVER", summary, details));
    assert_says(&mail, &[&format!("[prod] {summary}: osd.0")], &[]);
}

#[test]
fn hang_stays_solved_when_slow_requests_return() {
    let site = Site::new();
    site.play(1, block);
    site.play(4, slow_requests(300));
    let mut mails = site.play(5, |it| _ = it.warnings.remove("SLOW_OPS"));
    site.play(0, stop(4));
    mails += &site.play(16, slow_requests(35));
    assert_says(&mails, &["Solved:"], &["No longer watched"]);
}

#[test]
fn osds_that_hang_on_two_hosts_have_two_hosts() {
    let site = Site::new();
    site.play(0, stop(0));
    assert_says(&site.play(3, stop(2)), &["their hosts are up"], &[]);
}

#[test]
fn cleanly_stopped_osd_is_reset_and_no_reboot_is_guessed_if_it_was_emptied() {
    for (minutes_out, said, unsaid) in [
        (0, "for a reboot", "is out"),
        (600, "is out, and holds no data", "reboot"),
    ] {
        let mail = Site::new().play(2, |world| stop_cleanly(world, minutes_out));
        assert_says(
            &mail,
            &[said, "systemctl reset-failed ceph-osd@4"],
            &[unsaid],
        );
    }
}

fn stop_cleanly(world: &mut World, minutes_out: i64) {
    let line = json!({"stamp": world.cluster.now, "message": "osd.4 marked itself down and dead"});
    world
        .answers
        .insert("log last 10000 info cluster", json!([line]));
    // The simulator marks an OSD out, and moves its data, by the age of its failure.
    world.cluster.now -= jiff::SignedDuration::from_mins(minutes_out);
    stop(4)(world);
}

#[test]
fn osd_that_is_out_is_not_called_empty_while_data_may_move() {
    let signs: [fn(&mut serde_json::Value, i64); 2] = [
        |status, _| status["pgmap"]["pgs_by_state"][0]["state_name"] = json!("active+remapped"),
        // The next pass is a minute later.
        |status, now| status["osdmap"]["osd_in_since"] = json!(now + 57),
    ];
    for sign in signs {
        let site = Site::new();
        let now = site.cluster.now().as_second();
        let mail = site.play(1, |world| {
            let before = world.cluster.now;
            stop_cleanly(world, 600);
            world.cluster.now = before;
            let mut status = world.cluster.ask_ceph("status").unwrap();
            sign(&mut status, now);
            world.answers.insert("status", status);
        });
        assert_says(&mail, &["It is out."], &["no data"]);
    }
}

#[test]
fn block_that_begins_while_no_run_happens_has_only_a_least_length() {
    let site = Site::new();
    site.cluster
        .advance_time(jiff::SignedDuration::from_hours(3));
    site.play(13, block);
    assert_says(&site.play(5, cure), &["for at least 12 min"], &[]);
}

#[test]
fn block_that_is_only_ignored_is_not_called_past() {
    let mut site = Site::new();
    site.play(6, block);
    site.cluster
        .set("checks.health.ignore", "[\"MDS_ALL_DOWN\"]");
    assert_says(
        &site.play(10, |_| {}),
        &["no longer reported"],
        &["were blocked"],
    );
}

#[test]
fn groups_that_are_all_down_or_unknown_are_not_called_a_part_of_the_data() {
    let site = Site::new();
    let mail = site.play(3, |world| {
        warn(world, "PG_AVAILABILITY", "32 pgs inactive", []);
        world.edit = |question, answer| {
            if question == "status" {
                answer["pgmap"]["pgs_by_state"] = json!([
                    {"state_name": "undersized+peered", "count": 28},
                    {"state_name": "unknown", "count": 4},
                ]);
            }
        };
    });
    let said = ["URGENT: clients cannot reach some or all data", "no active"];
    assert_says(&mail, &said, &["part of the data"]);
}

#[test]
fn warning_that_a_block_has_hidden_keeps_its_beginning_and_is_not_left_open() {
    let site = Site::new();
    site.play(30, |world| {
        block(world);
        stop(4)(world);
        warn(
            world,
            "MON_CLOCK_SKEW",
            "clock skew detected on mon.node2",
            [],
        );
    });
    let all_clear = site.play(6, |world| {
        world.warnings.remove("MDS_ALL_DOWN");
        start(4)(world);
    });
    assert_says(
        &all_clear,
        &["MON_CLOCK_SKEW since 12:03"],
        &["problem left"],
    );
    assert_says(&site.play(60, |_| {}), &["MON_CLOCK_SKEW since 12:03"], &[]);
}
