//! An OSD that is created anew keeps its id, but not its past.

use petanotify::facts::{OsdId, Stop};
use petanotify::simulator::{FailureCause, Osd};
use serde_json::json;

use super::crew::{Crew, DAY, OPS};
use super::known_facts::{start, stop, warn};
use super::site::{Site, World, assert_says, stop_osds};

const OSD: OsdId = OsdId(4);
const METADATA: &str = "osd metadata 4";
const BLAME: [&str; 3] = ["crashed 3 times", "I/O error", "Check the data disk"];

fn crash(world: &mut World) {
    world.cluster.stop_osd(OSD, FailureCause::DiskError);
    let reports = world.cluster.ask_ceph("crash ls-new").unwrap();
    world.answers.insert("crash ls-new", reports);
    let line = format!("osd.4 crashed on host node3 at {}", world.cluster.now);
    warn(
        world,
        "RECENT_CRASH",
        "3 daemons have recently crashed",
        vec![line; 3],
    );
}

fn destroy(world: &mut World) {
    world.cluster.osds.get_mut(&OSD).unwrap().is_destroyed = true;
}

fn create(world: &mut World) {
    world.cluster.osds.insert(OSD, Osd::on(2));
}

#[test]
fn same_osd_is_blamed_for_its_crashes() {
    let site = Site::new();
    site.play(5, crash);
    assert_says(&site.play(5, start(4)), &BLAME, &[]);
}

#[test]
fn new_osd_is_not_blamed() {
    let signs: [fn(&mut World); 3] = [
        destroy,
        |it| {
            _ = it
                .answers
                .insert(METADATA, json!({"created_at": it.cluster.now}))
        },
        |it| {
            _ = it
                .answers
                .insert(METADATA, json!({"devices": "sdb", "device_ids": "sdb=NEW"}))
        },
    ];
    for sign in signs {
        let site = Site::new();
        site.play(5, crash);
        site.play(1, sign);
        assert_says(
            &site.play(5, create),
            &["all OSDs are up"],
            &["crash", "disk"],
        );
    }
}

#[test]
fn disk_that_was_replaced_under_a_silence_is_not_blamed() {
    let site = Site::new();
    site.cluster
        .run(&["silence", "add", "--osd", "4", "--for", "10m"])
        .exits(0);
    site.play(5, crash);
    site.play(1, destroy);
    assert_says(&site.play(20, create), &["crashed"], &BLAME);
}

#[test]
fn purged_osd_returns_when_it_is_up() {
    let site = Site::new();
    site.play(0, stop(5));
    site.play(5, crash);
    site.play(3, |it| _ = it.cluster.osds.remove(&OSD));
    let mails = site.play(5, create) + &site.play(5, start(5));
    assert_says(&mails, &["after 8 min: osd.4 is up again"], &BLAME);
}

/// Lets the map show that the OSD has started in this epoch.
fn start_in_epoch<const EPOCH: u64>(world: &mut World) {
    world.edit = |question, answer| {
        if question == "osd dump" {
            answer["osds"][4]["up_from"] = json!(EPOCH);
        }
    };
}

#[test]
fn new_osd_that_runs_and_fails_between_two_passes_is_reported() {
    let site = Site::new();
    site.play(0, start_in_epoch::<10>);
    site.play(20, stop(4));
    site.play(5, destroy);
    let mail = site.play(15, |world| {
        create(world);
        stop(4)(world);
        start_in_epoch::<20>(world);
    });
    assert_says(&mail, &["osd.4"], &["up again"]);
}

#[test]
fn new_osd_that_hangs_is_reported_although_the_old_one_had_returned_once() {
    let site = Site::new();
    site.play(20, stop(4));
    site.play(1, start(4));
    assert_says(&site.play(20, stop(4)), &["osd.4"], &[]);
    site.play(5, destroy);
    site.play(2, create);
    assert_says(&site.play(15, stop(4)), &["osd.4"], &["up again"]);
}

/// osd.4 has died of a disk error, and is acknowledged. Its copies are restored by minute 100.
fn with_acknowledged_disk() -> Crew {
    let mut crew = Crew::of(&[OPS]);
    crew.play([1, 2, 12, 20], |world| {
        start_in_epoch::<10>(world);
        crash(world);
    });
    crew.run("ack osd.4");
    crew.wait([21, 100]);
    crew
}

#[test]
fn new_osd_that_hangs_is_reported_although_the_old_one_is_acknowledged() {
    for passes_while_up in [0, 2] {
        let mut crew = with_acknowledged_disk();
        crew.play([200, 201, 210], destroy);
        crew.play((211..).take(passes_while_up), create);
        crew.play([213, 214, 219, 224, 227], |world| {
            create(world);
            start_in_epoch::<20>(world);
            stop(4)(world);
        });
        assert_says(&crew.text(OPS, 213..), &["osd.4"], &["up again"]);
    }
}

#[test]
fn old_disk_that_is_tried_again_and_then_destroyed_stays_acknowledged() {
    let mut crew = with_acknowledged_disk();
    crew.play([101], start(4));
    crew.play([102, 103, 113, 130], stop_osds(&[4], Stop::Ended));
    crew.play([131, 132, 145, 200, DAY], destroy);
    assert!(crew.told(OPS, 101..).is_empty());
}
