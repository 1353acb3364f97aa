//! People act on the last mail, so it must be true, or be corrected.

use jiff::SignedDuration;
use petanotify::facts::OsdId;
use petanotify::simulator::FailureCause;

use super::answers::{assert_says, degraded, running};
use super::on_call::{HANG, OFFLINE, suffer};
use super::site::{Site, World};
use crate::support::ceph::{Status, tree, tree_of};
use crate::support::cluster::Cluster;
use crate::support::lab::{lab_for_story, osds};

const HOSTS: [&str; 4] = ["node1", "node2", "node3", "node4"];

/// Stops the OSDs of two hosts, which blocks some placement groups.
fn block(world: &mut World) {
    for id in [0, 1, 2, 3] {
        world.cluster.stop_osd(OsdId(id), FailureCause::Silence);
    }
}

fn unblock(world: &mut World) {
    for id in [0, 1, 2, 3] {
        world.cluster.start_osd(OsdId(id));
    }
}

fn wait(cluster: &Cluster, hours: i64) -> Vec<String> {
    cluster.advance_time(SignedDuration::from_hours(hours));
    cluster.run_minutes(1)
}

#[test]
fn acknowledgement_covers_no_harm_that_has_just_ended() {
    let cluster = lab_for_story();
    suffer(&cluster, &[HANG]);
    assert_says(&cluster.run_minutes(10).concat(), &["URGENT"], &[]);
    suffer(&cluster, &[]);
    cluster.ceph.osds(osds(&[7]));
    cluster.advance_time(SignedDuration::from_mins(60));
    assert_says(&cluster.run_minutes(2).concat(), &["osd.7"], &["URGENT"]);
    cluster.run(&["ack"]).exits(0);
    cluster.ceph.osds(osds(&[]));
    suffer(&cluster, &[HANG]);
    assert_says(&cluster.run_minutes(3).concat(), &["URGENT"], &[]);
}

#[test]
fn warning_that_returns_is_mailed_once_it_has_stayed_for_twelve_hours() {
    let cluster = running(&HOSTS);
    let show = |is_low: bool| {
        let low = Status::healthy().warning("MON_DISK_LOW", "mon a is low on available space");
        cluster
            .ceph
            .capacity(if is_low { low } else { Status::healthy() }.into());
        cluster.run_minutes(4)
    };
    assert_eq!([show(true).len(), show(false).len()], [1, 1]);
    for _night in 0..3 {
        let mails = [
            wait(&cluster, 13),
            show(true),
            wait(&cluster, 11),
            show(false),
        ];
        assert_eq!(mails.concat(), [""; 0]);
    }
    assert_eq!(
        [wait(&cluster, 13), show(true), wait(&cluster, 11)].concat(),
        [""; 0]
    );
    assert_eq!(wait(&cluster, 1).len(), 1);
    assert_eq!(show(false).len(), 1);
}

#[test]
fn all_osds_are_not_up_beside_one_that_the_reader_does_not_know_of() {
    let mut site = Site::new();
    site.cluster.recipients(&[]);
    site.cluster
        .recipient_with("boss@example.org", "severity = \"critical\"");
    site.play(80, |it| {
        it.cluster.stop_osd(OsdId(7), FailureCause::Silence)
    });
    assert_says(&site.play(3, block), &["URGENT"], &[]);
    assert_says(&site.play(10, unblock), &["up again"], &["all OSDs are up"]);
}

#[test]
fn all_osds_are_not_up_if_one_was_purged() {
    let cluster = running(&["node1", "node2"]);
    cluster.ceph.osds(tree_of(&["node1", "node2"], 2, &[0, 3]));
    assert_eq!(cluster.run_minutes(1).len(), 1);
    cluster.ceph.osds(tree(&[
        ("node1", &[(0, "up"), (1, "up")]),
        ("node2", &[(2, "up")]),
    ]));
    let subjects = cluster.run_minutes(5).concat();
    assert_says(&subjects, &["osd.0 is up again"], &["all OSDs"]);
}

#[test]
fn relief_names_no_takeover_of_the_other_topic() {
    let site = Site::new();
    site.play(3, |it| {
        let full = (
            "1 pool(s) full".to_owned(),
            vec!["pool 'scratch' is full (running out of quota)".to_owned()],
        );
        it.warnings.insert("POOL_FULL", full);
    });
    site.cluster.run(&["ack"]).exits(0);
    site.play(70, |_| {});
    assert_says(&site.play(3, block), &["URGENT"], &[]);
    site.cluster.relay.take_mails();
    site.play(6, |it| {
        [0, 1]
            .map(OsdId)
            .into_iter()
            .for_each(|id| it.cluster.start_osd(id))
    });
    let relief = site.cluster.relay.take_mails().remove(0).subject();
    assert_says(&relief, &["no longer urgent"], &["taken over"]);
}

#[test]
fn end_of_a_block_is_no_end_of_a_standstill() {
    let rings = |wake: &str| {
        let mut site = Site::new();
        site.cluster.recipients(&[]);
        site.cluster
            .recipient_with("ops@example.org", &format!("wake = \"{wake}\""));
        site.play(1, |it| it.cluster.stop_osd(OsdId(7), FailureCause::Silence));
        let mails: String = (0..5)
            .map(|_| site.play(3, block) + &site.play(6, unblock))
            .collect();
        assert_says(&mails, &["URGENT"], &["no longer stuck"]);
        mails.matches("URGENT").count()
    };
    assert_eq!(rings("today"), rings("now"));
}

#[test]
fn harm_of_one_pass_lifts_no_planned_silence_afterwards() {
    let cluster = lab_for_story();
    assert!(cluster.pass(0).is_empty());
    cluster
        .run(&["silence", "add", "--from", "now", "--for", "2h"])
        .exits(0);
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(cluster.run_minutes(3), [""; 0]);
    suffer(&cluster, &[HANG]);
    assert_eq!(cluster.run_minutes(1), [""; 0]);
    suffer(&cluster, &[]);
    assert_eq!(cluster.run_minutes(5), [""; 0]);
    suffer(&cluster, &[HANG]);
    assert_says(&cluster.run_minutes(3).concat(), &["URGENT", "osd.4"], &[]);
}

#[test]
fn only_mail_about_an_outage_says_when_clients_were_blocked() {
    for is_one_left in [false, true] {
        let mut site = Site::new();
        site.cluster
            .recipients(&["ops@example.org", "desk@example.org"]);
        site.cluster
            .relay
            .refuse("desk@example.org", "451 4.3.0 later");
        let clock = || {
            (site.cluster.now() + SignedDuration::from_mins(1))
                .strftime("%H:%M UTC")
                .to_string()
        };
        let from = clock();
        site.play(5, block);
        let to = clock();
        let of_ops = site.play(8, |it| {
            unblock(it);
            if is_one_left {
                it.cluster.stop_osd(OsdId(0), FailureCause::Silence);
            }
        });
        assert_says(&of_ops, &["again"], &["were blocked between"]);
        site.cluster.relay.heal();
        let said = format!("Clients were blocked between {from} and {to}, ");
        assert_says(
            &site.play(15, |_| {}),
            &[&said, "they could not reach"],
            &[],
        );
    }
}

#[test]
fn all_clear_after_a_purge_waits_for_the_repair_to_show() {
    let hosts = ["node1", "node2"];
    let stuck = || degraded().warning("OSDMAP_FLAGS", "noout flag(s) set");
    for does_repair_begin in [true, false] {
        let cluster = running(&hosts);
        cluster.ceph.osds(tree_of(&hosts, 2, &[3]));
        cluster.ceph.capacity(stuck().into());
        assert_eq!(cluster.run_minutes(2).len(), 1);
        wait(&cluster, 24);
        cluster.ceph.osds(tree_of(&hosts[..1], 2, &[]));
        assert_eq!(cluster.run_minutes(1), [""; 0]);
        if does_repair_begin {
            let groups = [("active+undersized+degraded+remapped+backfilling", 32)];
            cluster.ceph.capacity(stuck().groups(&groups).into());
            assert_says(
                &cluster.only_mail_within(5),
                &["is restoring"],
                &["problem left", "today"],
            );
        } else {
            let mail = cluster.only_mail_within(65);
            assert_says(&mail, &["Today", "does not restore", "removed"], &[]);
        }
    }
}

const DISK_LOW: (&str, &str) = ("MON_DISK_LOW", "mon node1 is low on available space");
const FS_DEGRADED: (&str, &str) = ("FS_DEGRADED", "1 filesystem is degraded");

fn warn((code, summary): (&'static str, &'static str)) -> impl Fn(&mut World) {
    move |world| {
        _ = world
            .warnings
            .insert(code, (summary.to_owned(), Vec::new()))
    }
}

fn site_for(keys: &str) -> Site {
    let mut site = Site::new();
    site.cluster.recipients(&[]);
    site.cluster.recipient_with("ops@example.org", keys);
    site
}

#[test]
fn end_of_a_reboot_is_no_end_of_a_stuck_recovery() {
    let site = site_for("wake = \"today\"");
    site.cluster
        .run(&["silence", "add", "--node", "node4", "--for", "2h"])
        .exits(0);
    site.play(2, |world| {
        world.cluster.has_noout = true;
        for id in [6, 7] {
            world.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        }
    });
    assert_says(&site.play(5, warn(DISK_LOW)), &["noout"], &[]);
    let afterwards = site.play(10, |world| {
        for id in [6, 7] {
            world.cluster.start_osd(OsdId(id));
        }
    });
    assert_says(&afterwards, &[], &["no longer stuck"]);
}

#[test]
fn subject_does_not_calm_while_an_acknowledged_full_osd_blocks_writes() {
    let full = ("OSD_FULL", "1 full osd(s)");
    let cluster = lab_for_story();
    suffer(&cluster, &[full]);
    assert_says(&cluster.run_minutes(3).concat(), &["URGENT"], &[]);
    cluster.run(&["ack"]).exits(0);
    cluster.run_minutes(1);
    cluster.ceph.osds(osds(&[7]));
    suffer(&cluster, &[full, OFFLINE]);
    assert_says(&cluster.run_minutes(3).concat(), &["URGENT"], &[]);
    suffer(&cluster, &[full]);
    let relief = cluster.run_minutes(8).concat();
    assert_says(&relief, &["taken over"], &["no longer urgent"]);
}

#[test]
fn harm_that_has_just_ended_lifts_no_planned_silence() {
    let site = site_for("wake = \"today\"");
    site.cluster
        .run(&["silence", "add", "--from", "now", "--for", "2h"])
        .exits(0);
    site.play(1, |world| {
        for id in [6, 7] {
            world.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        }
    });
    site.play(2, warn(FS_DEGRADED));
    assert_eq!(site.play(2, |it| it.warnings.clear()), "");
}

#[test]
fn late_mail_gives_no_end_of_a_block_that_lasts() {
    let site = Site::new();
    site.cluster
        .relay
        .refuse("ops@example.org", "451 4.3.0 later");
    site.play(0, warn(FS_DEGRADED));
    site.play(3, warn(("MDS_ALL_DOWN", "1 filesystem is offline")));
    site.play(5, |it| _ = it.warnings.remove("MDS_ALL_DOWN"));
    site.cluster.relay.heal();
    assert_says(
        &site.play(15, |_| {}),
        &["URGENT"],
        &["were blocked between"],
    );
}
