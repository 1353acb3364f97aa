//! What an acknowledgement may hide, for every pair of harms:
//!
//! 1. While an acknowledged harm stays as it is, nothing rings, and no message says that nobody has
//!    to get up.
//! 2. Another harm beside it or after it, and a larger one, rings by the third pass, and wakes the
//!    second person.
//! 3. An acknowledgement covers no harm that a message has not reported yet.

use super::site::{Post, Site, pages};
use super::troubles::NODES;
use super::troubles::Trouble::{self, *};

#[rustfmt::skip]
const HARMS: [Trouble; 12] = [
    Blocked, Stuck(1), FullOsd(96), Quota("backup", 100), Paused, Hang, Unfound(1),
    FileSystem("archive"), SetDown, Gateways, Iscsi("00001"), Quorum,
];

/// Each harm, and what makes it larger.
const GROWTH: [(Trouble, Trouble); 7] = [
    (Stuck(1), Stuck(12)),
    (FullOsd(96), FullOsd(97)),
    (Quota("backup", 100), Quota("mail", 100)),
    (Hang, WideHang),
    (Unfound(1), Unfound(90)),
    (FileSystem("archive"), FileSystem("home")),
    (Iscsi("00001"), Iscsi("00002")),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Way {
    Bare,
    ByName,
    Mute,
}

/// Returns whether `second` cannot be seen beside `first`, or is only its symptom.
fn adds_nothing(first: Trouble, second: Trouble) -> bool {
    matches!(
        (first, second),
        (Blocked | Stuck(_) | Unfound(_) | Paused, Hang)
            | (Paused, FullOsd(_) | Quota(..) | FileSystem(_) | SetDown)
            | (FullOsd(_), Quota(..))
    ) || (first == Quorum && !matches!(second, Iscsi(_)))
}

fn rings(posts: &[Post]) -> bool {
    posts.iter().any(|it| it.is_to("phone") && it.rings())
}

fn acknowledge(site: &Site, harm: Trouble, way: Way) {
    let name = match harm {
        Iscsi(_) | Quorum => "blind",
        _ => harm.found_by(),
    };
    match way {
        Way::Bare => _ = site.run("ack").exits(0),
        Way::ByName => _ = site.run(&format!("ack {name} --by alice")).exits(0),
        Way::Mute => site.change(|it| it.muted = harm.code()),
    }
}

/// Makes a change, and returns what is wrong with the alarm that must follow.
fn missed(site: &Site, change: impl FnOnce()) -> Option<&'static str> {
    site.try_out(|| {
        change();
        if !rings(&site.passes([0, 1, 2])) {
            return Some("nothing rings");
        }
        let is_woken = site.passes([13]).iter().any(|it| it.is_to("second"));
        (!is_woken).then_some("the second person sleeps")
    })
}

/// Plays every other of the later harms, so the two values of `in_window` cover all.
fn broken_laws(first: Trouble, way: Way, in_window: bool) -> Vec<String> {
    let site = Site::new();
    if in_window {
        let window = "[[maintenance]]\nhours = \"10:00-20:00\"\n";
        site.cluster.write_config_around("", window);
        assert!(site.passes([0]).is_empty());
        assert!(site.run("silence list").stdout.contains("20:00"));
    }
    site.begin(first);
    assert!(rings(&site.passes([0, 1, 2, 3])), "{first:?} alone");
    acknowledge(&site, first, way);
    let mut broken = Vec::new();
    let calm = [
        site.passes([0, 1, 25]),
        site.try_out(|| site.passes([20, 45])),
    ]
    .concat();
    broken.extend(rings(&calm).then(|| "rings again".to_owned()));
    // An acknowledgement gives a missing gateway up, so that harm is over.
    let comforts = first != Gateways
        && calm
            .iter()
            .any(|it| it.text().contains("nobody has to get up"));
    broken.extend(comforts.then(|| "says that nobody has to get up".to_owned()));

    // A sticky mute covers its whole health check.
    let is_muted = |it: Trouble| {
        way == Way::Mute
            && (it.code() == first.code() || (it, first) == (SetDown, FileSystem("archive")))
    };
    let turn = usize::from(in_window) + way as usize;
    for second in HARMS.into_iter().skip(turn % 2).step_by(2) {
        if second == first || is_muted(second) {
            continue;
        }
        if !adds_nothing(first, second) {
            let fault = missed(&site, || site.begin(second));
            broken.extend(fault.map(|it| format!("beside it {second:?}: {it}")));
        }
        // No count shows that one group recovers in the minute in which another is blocked. A file
        // system that is set down after its crash is no larger harm.
        if !matches!(
            (first, second),
            (Blocked, Stuck(_)) | (Stuck(_), Blocked) | (FileSystem(_), SetDown)
        ) {
            let fault = missed(&site, || {
                site.end(first);
                site.begin(second);
            });
            broken.extend(fault.map(|it| format!("after it {second:?}: {it}")));
        }
    }
    for (_, more) in GROWTH
        .into_iter()
        .filter(|(it, more)| *it == first && !is_muted(*more))
    {
        let fault = missed(&site, || site.begin(more));
        broken.extend(fault.map(|it| format!("larger, {more:?}: {it}")));
    }
    let describe = |it| format!("{first:?}, {way:?}, window: {in_window}: {it}");
    broken.into_iter().map(describe).collect()
}

fn assert_laws_hold(way: Way) {
    let harms = HARMS
        .into_iter()
        .filter(|it| way != Way::Mute || it.code().is_some());
    let plays = harms.flat_map(|it| [(it, false), (it, true)]);
    let broken: Vec<String> = plays
        .flat_map(|(harm, in_window)| broken_laws(harm, way, in_window))
        .collect();
    assert!(broken.is_empty(), "{}", broken.join("\n"));
}

#[test]
fn bare_acknowledgement_hides_no_other_or_larger_harm() {
    assert_laws_hold(Way::Bare);
}

#[test]
fn acknowledgement_by_name_hides_no_other_or_larger_harm() {
    assert_laws_hold(Way::ByName);
}

#[test]
fn mute_hides_no_other_harm() {
    assert_laws_hold(Way::Mute);
}

#[test]
fn acknowledgement_covers_no_harm_that_was_not_reported() {
    let site = Site::new();
    site.begin(MonitorDisk(20));
    assert!(!site.passes([0, 1, 2, 20, 60, 300]).is_empty());
    let mut swallowed = Vec::new();
    for harm in HARMS {
        site.try_out(|| {
            site.begin(harm);
            // If it is reported at once, the acknowledgement is meant for it.
            if !rings(&site.passes([0])) {
                site.run("ack").exits(0);
                swallowed.extend((!rings(&site.passes([0, 1, 2]))).then_some((harm, "early")));
            }
        });
        site.try_out(|| {
            site.run("silence add --for 30m").exits(0);
            site.begin(harm);
            site.passes([0, 1, 2, 3]);
            site.run("ack health").exits(0);
            swallowed.extend((!rings(&site.passes([0, 30, 31, 32]))).then_some((harm, "silenced")));
        });
    }
    assert_eq!(swallowed, []);
}

#[test]
fn withdrawn_acknowledgement_lets_the_harm_ring_again() {
    let site = Site::new();
    for harm in HARMS.into_iter().filter(|it| *it != Gateways) {
        site.try_out(|| {
            site.begin(harm);
            site.passes([0, 1, 2, 3]);
            site.run("ack").exits(0);
            assert!(!rings(&site.passes([0, 20])), "{harm:?}");
            site.run("ack --undo").exits(0);
            assert!(rings(&site.passes([0, 9])), "{harm:?}");
        });
    }
}

#[test]
fn message_about_a_new_disk_says_who_has_taken_over_what() {
    let site = Site::new();
    site.begin(FileSystem("archive"));
    site.passes([0, 1, 2]);
    site.run("ack --by alice").exits(0);
    site.passes([0, 120]);
    site.begin(Osd(6));
    let posts = site.passes([0, 1]);
    let text = posts.iter().find(|it| it.is_to("phone")).unwrap().text();
    let expected = "what is new can wait. Still urgent, but alice has taken over: file system archive is offline";
    assert!(text.contains(expected) && !rings(&posts), "{text}");
}

#[test]
fn file_system_that_is_set_down_is_set_up_and_its_crash_is_news() {
    let site = Site::new();
    site.begin(SetDown);
    let posts = site.passes([0, 1, 2]);
    assert!(
        posts
            .iter()
            .any(|it| it.text().contains("ceph fs set NAME down false"))
    );
    site.end(SetDown);
    site.begin(FileSystem("archive"));
    assert!(rings(&site.passes([0, 1, 2])));
}

#[test]
fn further_failure_rings_while_no_manager_can_measure_it() {
    let site = Site::new();
    site.begin(Stuck(1));
    site.passes([0, 1, 2]);
    site.run("ack").exits(0);
    site.passes([0, 1440]);
    [Manager, Node(4), Node(5)]
        .into_iter()
        .for_each(|it| site.begin(it));
    assert!(rings(&site.passes([0, 1, 2])));
}

#[test]
fn other_full_osd_in_place_of_an_acknowledged_one_rings() {
    let site = Site::new();
    site.begin(FullOsd(96));
    site.passes([0, 1, 2]);
    site.run("ack").exits(0);
    site.passes([0]);
    site.end(FullOsd(96));
    site.begin(FullOsd(97));
    // Ceph's details, which name the OSD, are asked for at least once an hour.
    assert!(rings(&site.passes([0, 1, 2, 61])));
}

#[test]
fn disk_that_fails_later_is_not_called_taken_over() {
    let site = Site::new();
    site.begin(Stuck(1));
    site.passes([0, 1, 2]);
    site.run("ack --by alice").exits(0);
    site.passes([0, 120]);
    site.begin(Osd(6));
    let posts = site.passes([0, 1]);
    let text = posts.iter().find(|it| it.is_to("phone")).unwrap().text();
    let (_, taken) = text.split_once("alice has taken over:").unwrap();
    assert!(!taken.lines().next().unwrap().contains("osd.6"), "{text}");
}

#[test]
fn total_outage_that_shrinks_does_not_ring() {
    let site = Site::new();
    (0..2 * i64::from(NODES)).for_each(|id| site.begin(Osd(id)));
    assert!(rings(&site.passes([0, 1, 2])));
    site.run("ack").exits(0);
    site.passes([0, 1]);
    (3..2 * i64::from(NODES)).for_each(|id| site.end(Osd(id)));
    let posts = site.passes([0, 1, 2, 5]);
    assert!(
        !rings(&posts),
        "{:?}",
        posts.iter().map(Post::text).collect::<Vec<_>>()
    );
}

fn with_acknowledged(harm: Trouble) -> Site {
    let site = Site::new();
    site.begin(harm);
    site.passes([0, 1, 2]);
    site.run("ack").exits(0);
    site.passes([0]);
    site
}

#[test]
fn hang_rings_a_day_after_a_lost_group_was_acknowledged() {
    let site = with_acknowledged(Stuck(1));
    site.passes([1440]);
    assert_eq!(missed(&site, || site.begin(WideHang)), None);
}

#[test]
fn outage_that_follows_a_repair_within_minutes_rings() {
    let site = with_acknowledged(Stuck(12));
    site.end(Stuck(12));
    site.passes([0, 1]);
    site.begin(Osd(6));
    assert_eq!(missed(&site, || site.begin(Stuck(1))), None);
}

#[test]
fn blind_pass_does_not_ring_for_a_disk_that_was_seen_to_be_harmless() {
    let site = with_acknowledged(Stuck(1));
    site.passes([1440]);
    site.begin(Osd(6));
    site.passes([0, 1, 8]);
    site.begin(Manager);
    assert!(!rings(&site.passes([0, 1])));
}

#[test]
fn outage_that_doubles_is_reported_without_an_acknowledgement() {
    let site = Site::new();
    site.begin(Stuck(1));
    site.passes([0, 1, 2, 1440]);
    site.begin(Stuck(12));
    assert!(
        site.passes([0, 1, 2])
            .iter()
            .any(|it| it.is_to("urgent-pager"))
    );
}

#[test]
fn harm_that_returns_after_a_relief_rings() {
    let site = with_acknowledged(Hang);
    site.passes([30]);
    site.end(Hang);
    site.begin(Node(5));
    assert!(
        site.passes([0])
            .iter()
            .any(|it| it.is_to("phone") && it.title().contains("no longer urgent"))
    );
    assert_eq!(missed(&site, || site.begin(Hang)), None);
}

#[test]
fn disk_does_not_end_the_acknowledgement_of_a_quota_that_dips() {
    let site = with_acknowledged(Quota("backup", 100));
    site.end(Quota("backup", 100));
    site.begin(Quota("backup", 99));
    site.passes([0]);
    site.begin(Osd(6));
    site.passes([0]);
    site.end(Quota("backup", 99));
    site.begin(Quota("backup", 100));
    assert!(!rings(&site.passes([0, 1, 2])));
}

#[test]
fn mail_to_a_reader_of_capacity_does_not_end_the_acknowledgement_of_a_hang_that_pauses() {
    let mut site = Site::with_keys("checks = [\"nodes\", \"osds\", \"health\"]");
    site.add_recipient("buyer", "slack", "checks = [\"capacity\"]");
    site.begin(Hang);
    site.passes([0, 1, 2]);
    site.run("ack").exits(0);
    site.passes([0, 30]);
    site.end(Hang);
    site.begin(Quota("backup", 96));
    assert!(site.passes([0]).iter().any(|it| it.is_to("buyer")));
    site.begin(Hang);
    assert!(!rings(&site.passes([0, 1, 2])));
}

#[test]
fn dead_hosts_ring_beside_an_acknowledged_hang_without_a_manager() {
    let site = with_acknowledged(Hang);
    site.begin(Manager);
    site.passes([0, 1, 2, 20]);
    assert_eq!(
        missed(&site, || [Node(4), Node(5)]
            .into_iter()
            .for_each(|it| site.begin(it))),
        None
    );
}

#[test]
fn page_of_a_hang_ends_with_it_beside_an_acknowledged_lost_group() {
    let site = with_acknowledged(Stuck(1));
    site.passes([200]);
    site.begin(Hang);
    let opened = pages(&site.passes([0, 1, 2]), "trigger");
    site.end(Hang);
    assert!(!opened.is_empty());
    assert_eq!(pages(&site.passes([0, 10, 200]), "resolve"), opened);
}

#[test]
fn one_disk_does_not_ring_beside_an_acknowledged_hang_without_a_manager() {
    let site = with_acknowledged(Hang);
    site.passes([30]);
    site.begin(Osd(6));
    site.begin(Manager);
    assert!(!rings(&site.passes([0, 1, 2])));
}

#[test]
fn harm_that_a_mail_has_called_solved_rings_again_beside_an_old_one() {
    let site = with_acknowledged(Stuck(1));
    site.begin(FileSystem("archive"));
    site.passes([0, 1, 2]);
    site.run("ack").exits(0);
    site.passes([0, 200]);
    site.end(FileSystem("archive"));
    site.begin(Osd(6));
    assert!(!site.passes([0]).is_empty());
    assert_eq!(missed(&site, || site.begin(FileSystem("archive"))), None);
}

#[test]
fn hang_during_the_repair_of_an_acknowledged_outage_does_not_ring() {
    let site = Site::new();
    site.begin(Osd(6));
    site.begin(Stuck(1));
    assert!(rings(&site.passes([0, 1, 2])));
    site.run("ack").exits(0);
    site.begin(WideHang);
    assert!(!rings(&site.passes([0, 1, 2])));
}
