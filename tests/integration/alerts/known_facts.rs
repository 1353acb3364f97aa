//! Mails and screens say what petanotify knows.

use jiff::SignedDuration;
use petanotify::facts::{OsdId, Stop};
use petanotify::simulator::FailureCause;

use super::site::{Site, World, assert_says, stop_osds};

pub(super) fn warn(
    world: &mut World,
    code: &'static str,
    summary: &str,
    details: impl IntoIterator<Item = String>,
) {
    world
        .warnings
        .insert(code, (summary.to_owned(), Vec::from_iter(details)));
}

pub(super) fn stop(id: i64) -> impl Fn(&mut World) {
    move |world| world.cluster.stop_osd(OsdId(id), FailureCause::Silence)
}

pub(super) fn start(id: i64) -> impl Fn(&mut World) {
    move |world| world.cluster.start_osd(OsdId(id))
}

pub(super) fn after_minutes(site: &Site, minutes: i64) -> String {
    let each = (0..minutes / 10).map(|_| {
        site.cluster.advance_time(SignedDuration::from_mins(9));
        site.play(1, |_| {})
    });
    each.collect()
}

fn status(site: &Site) -> String {
    let screen = site.cluster.run(&["status"]).stdout;
    screen.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn subject_names_up_to_two_osds_with_faulty_disks() {
    for (code, ids, said) in [
        (
            "DB_DEVICE_STALLED_READ_ALERT",
            &[4][..],
            &["] a disk stalls: osd.4 on node3 "][..],
        ),
        (
            "OSD_TOO_MANY_REPAIRS",
            &[0, 4],
            &[
                ": osd.0 on node1, osd.4 on node3 ",
                "ls-by-daemon osd.0",
                "ls-by-daemon osd.4",
            ],
        ),
        (
            "DB_DEVICE_STALLED_READ_ALERT",
            &[0, 2, 4],
            &["] a disk stalls: 3 OSD(s)"],
        ),
    ] {
        let (summary, details) = (
            format!("{} OSD(s)", ids.len()),
            ids.iter().map(|it| format!(" osd.{it} is ill")),
        );
        assert_says(
            &Site::new().play(4, |it| warn(it, code, &summary, details)),
            said,
            &[],
        );
    }
}

#[test]
fn subject_names_no_osd_if_another_device_fails_too() {
    let details = [
        "A (node3:sdc); daemons osd.4",
        "B (node1:sda); daemons mon.node1",
    ]
    .map(str::to_owned);
    let site = Site::new();
    site.play(4, |it| {
        warn(
            it,
            "DEVICE_HEALTH",
            "2 device(s) expected to fail soon",
            details,
        )
    });
    assert_says(
        &site.cluster.relay.mails()[0].subject(),
        &["2 device"],
        &["osd.4"],
    );
}

#[test]
fn step_names_each_monitor() {
    for code in ["MON_DISK_LOW", "MON_CLOCK_SKEW"] {
        let site = Site::new();
        site.play(0, |it| warn(it, code, "mons node1,node3 are ill", []));
        assert_says(&after_minutes(&site, 80), &["monitors node1, node3"], &[]);
    }
}

#[test]
fn all_clear_names_repeated_crashes_but_no_old_ones() {
    for (hours_ago, subject) in [
        (0, "up again, but osd.4 crashed 5 times "),
        (48, "up again Urgent"),
    ] {
        let site = Site::new();
        let time = site.cluster.now() - SignedDuration::from_hours(hours_ago);
        let lines = vec![format!("osd.4 crashed on host node3 at {time}"); 5];
        site.play(1, stop(4));
        site.play(2, |it| {
            warn(it, "RECENT_CRASH", "5 daemons have recently crashed", lines)
        });
        assert_says(
            &site.play(5, start(4)),
            &[&format!("all OSDs are {subject}")],
            &[],
        );
    }
}

#[test]
fn short_failures_are_not_one_long_one() {
    for (failures, said) in [
        (3, "came and went 3 times in "),
        (70, "came and went at least "),
    ] {
        let site = Site::new();
        for _ in 0..failures {
            site.play(1, stop(4));
            site.play(1, start(4));
        }
        assert_says(&after_minutes(&site, 70), &[said], &[]);
    }
}

#[test]
fn return_of_a_monitor_is_told_once() {
    let site = Site::new();
    site.play(4, |world| {
        stop(4)(world);
        stop(5)(world);
        world.cluster.machines[2].has_monitor_failed = true;
    });
    let mut mails = site.play(1, |world| {
        start(5)(world);
        world.cluster.machines[2].has_monitor_failed = false;
    });
    assert_says(&status(&site), &["at the latest (partly solved)"], &[]);
    mails += &after_minutes(&site, 120);
    assert_says(&mails, &["back in the quorum"], &[]);
    assert_says(&site.play(5, start(4)), &["up again"], &["quorum"]);
}

#[test]
fn status_names_the_hold_under_noout_and_its_end() {
    let mut site = Site::new();
    site.cluster.set("checks.osds.hold_while_noout", "\"2h\"");
    site.play(1, |it| it.cluster.has_noout = true);
    let end = (site.cluster.now() + SignedDuration::from_hours(2)).strftime("%H:%M");
    let said = format!("hold_while_noout holds back osd.4 until {end}");
    site.play(5, stop_osds(&[4], Stop::Orderly));
    assert_says(&status(&site), &[&said], &["too recently"]);
    site.play(4, |it| warn(it, "MON_DISK_LOW", "mon node1 is low", []));
    assert_says(&status(&site), &[&said], &["too recently"]);
}

#[test]
fn status_shows_no_acknowledgement_of_what_is_over() {
    let site = Site::new();
    site.play(1, stop(4));
    site.cluster.run(&["ack", "--why", "ordered"]).exits(0);
    assert_says(&status(&site), &["acknowledged: ordered"], &[]);
    site.cluster.relay.refuse("ops@example.org", "451 later");
    site.play(5, start(4));
    assert_says(&status(&site), &["all 8 OSDs are up"], &["ordered"]);
}

#[test]
fn flush_counts_a_failed_mail_that_quiet_hours_hold_again() {
    let mut site = Site::new();
    site.cluster
        .recipient_with("night@example.org", "quiet_hours = \"00:01-23:59\"");
    site.cluster.set("smtp.port", "1");
    site.play(1, stop(4));
    let run = site.cluster.run(&["queue", "flush"]);
    run.logs(&["2 mails stay queued"]);
    assert_eq!(run.stdout.matches("failed").count(), 2, "{}", run.stdout);
}

#[test]
fn erasure_code_that_can_corrupt_data_gets_a_mail_that_can_wait() {
    let mail = Site::new().play(4, |it| {
        warn(it, "BLAUM_ROTH_W_IS_NOT_PRIME", "1 profile", [])
    });
    assert_says(
        &mail,
        &["can corrupt data", "nobody has to get up", "new pool"],
        &[],
    );
}
