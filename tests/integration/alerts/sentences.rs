//! Mails say only what a pass has seen, and date each problem from its own beginning.

use jiff::SignedDuration;
use petanotify::facts::{OsdId, Stop};
use petanotify::simulator::FailureCause;
use serde_json::{Value, json};

use super::site::{Site, World, assert_says, start_osds, stop_osds};
use crate::support::relay::{Fault, Stage};

fn screen(site: &Site) -> String {
    let words = site.cluster.run(&["status"]).stdout;
    words.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn dropped_line_gets_one_calm_mail_that_claims_no_outage() {
    let site = Site::new();
    site.cluster.relay.fault(Stage::Greeting, Fault::Drop);
    assert_eq!(site.play(15, |it| it.has_quorum = false), "");
    site.cluster.relay.heal();
    let mail = site.play(70, |it| it.has_quorum = true);
    let said = ["monitors answer again", "could not see whether clients"];
    assert_says(&mail, &said, &["everything again", "blocked"]);
    assert_eq!((site.cluster.relay.mails().len(), site.rings()), (1, 0));
}

#[test]
fn ceph_that_is_away_again_before_that_mail_rings() {
    let site = Site::new();
    site.cluster.relay.fault(Stage::Greeting, Fault::Drop);
    site.play(10, |it| it.has_quorum = false);
    site.cluster.relay.heal();
    assert_eq!(site.play(1, |it| it.has_quorum = true), "");
    site.play(3, |it| it.has_quorum = false);
    assert_eq!(site.rings(), 1);
}

#[test]
fn crashed_osd_is_not_said_to_run_while_the_tree_is_missing() {
    let site = Site::new();
    let mails = site.play(10, |world| {
        world.edit = |question, answer| {
            if question == "osd tree" {
                *answer = Value::Null;
            }
        };
        world.cluster.stop_osd(OsdId(4), FailureCause::DiskError);
    });
    assert_says(&mails, &["osd.4"], &["runs again"]);
}

/// Host node3 loses its OSDs and its monitor. Then an OSD of node2 blocks clients.
fn dead_monitor_beside_a_block() -> (Site, String) {
    let site = Site::new();
    site.play(3, |world| {
        stop_osds(&[4, 5], Stop::Ended)(world);
        world.cluster.machines[2].has_monitor_failed = true;
    });
    let mails = site.play(4, stop_osds(&[2], Stop::Ended));
    (site, mails)
}

#[test]
fn monitor_that_died_with_its_host_is_named_beside_a_block() {
    let (site, mails) = dead_monitor_beside_a_block();
    assert_says(&mails, &["URGENT", "ceph-mon@node3"], &[]);
    assert_says(&screen(&site), &["monitor node3 is down"], &[]);
}

#[test]
fn monitor_that_outlasts_an_acknowledged_block_keeps_its_date_and_its_urgency() {
    let (site, _) = dead_monitor_beside_a_block();
    site.cluster.run(&["ack"]).exits(0);
    let rings = site.rings();
    site.cluster.advance_time(SignedDuration::from_hours(48));
    site.play(2, |_| {});
    let mails = site.play(7, start_osds(&[2, 4, 5]));
    let urgency = "not now, but today";
    assert_says(&mails, &[urgency, "MON_DOWN since", "(2 d"], &[]);
    assert_says(&screen(&site), &[urgency], &[]);
    assert_eq!(site.rings(), rings);
}

fn skew(seconds: &'static str) -> impl Fn(&mut World) {
    move |world| {
        let line = format!("mon.node2 clock skew {seconds}s > max 0.05s (latency 0.001s)");
        let summary = "clock skew detected on mon.node2".to_owned();
        (world.warnings).insert("MON_CLOCK_SKEW", (summary, vec![line]));
    }
}

#[test]
fn only_a_large_clock_skew_is_mailed_at_once_and_in_readable_units() {
    assert_says(&Site::new().play(5, skew("3.456e+06")), &["(40 d"], &[]);
    assert_eq!(Site::new().play(30, skew("0.1")), "");
}

/// Lists a crash of osd.2 and of osd.3 for each of these times.
fn list_crashes(world: &mut World, times: &[jiff::Timestamp]) {
    let crashes = times.iter().flat_map(|at| [(2, at), (3, at)]);
    let (reports, lines): (Vec<Value>, Vec<String>) = crashes
        .map(|(id, at)| {
            let report = json!({"entity_name": format!("osd.{id}"), "timestamp": at,
                "assert_condition": "r == 0", "stack_sig": "5eed"});
            (report, format!("osd.{id} crashed on host node2 at {at}"))
        })
        .unzip();
    let summary = format!("{} daemons have recently crashed", lines.len());
    world.warnings.insert("RECENT_CRASH", (summary, lines));
    world.answers.insert("crash ls-new", reports.into());
}

#[test]
fn further_crashes_of_osds_that_are_down_get_no_mail() {
    let site = Site::new();
    let mut times = vec![site.cluster.now()];
    site.play(20, |world| {
        stop_osds(&[2, 3], Stop::Ended)(world);
        list_crashes(world, &times);
    });
    for _ in 0..14 {
        times.push(site.cluster.now());
        let mails = site.play(3, |world| list_crashes(world, &times));
        assert_eq!(mails, "");
    }
}
