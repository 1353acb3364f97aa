//! What wakes a recipient with `wake = "today"`, and what does not.

use super::site::{Post, Site, pages};
use super::troubles::Trouble::*;
use super::{FAULTS, Report, play};

/// The stories begin at 12:31 UTC.
const ASLEEP: &str = "wake = \"today\"\nquiet_hours = \"12:00-20:00\"\ntime_zone = \"UTC\"\n";

fn site_with_recipient(format: &str, keys: &str) -> Site {
    let mut site = Site::new();
    site.add_recipient("night-pager", format, &format!("{ASLEEP}{keys}"));
    site
}

/// Returns the minute of each message to `name`, and whether it rings.
fn to(name: &str, posts: &[Post]) -> Vec<(i64, bool)> {
    posts
        .iter()
        .filter(|it| it.is_to(name))
        .map(|it| (it.minute, it.rings()))
        .collect()
}

#[test]
fn dead_host_rings_repeats_and_escalates_until_it_is_acknowledged() {
    let mut site = site_with_recipient("ntfy", "repeat = \"8m\"");
    site.add_recipient("backup", "ntfy", &format!("{ASLEEP}after = \"5m\""));
    site.begin(Node(5));
    let posts = site.passes(0..10);
    assert_eq!(to("night-pager", &posts), [(0, true), (8, true)]);
    assert_eq!(to("backup", &posts), [(5, true)]);
    assert_eq!(to("phone", &posts), [(0, false)]);

    site.run("ack nodes --by night-shift").exits(0);
    let answered = site.passes([0, 1]);
    assert!(
        answered
            .iter()
            .any(|it| it.is_to("backup") && it.text().contains("night-shift")),
        "{answered:?}"
    );
    site.end(Node(5));
    let ended = site.passes([0, 1, 5, 15]);
    for name in ["night-pager", "backup"] {
        assert_eq!(
            [to(name, &answered), to(name, &ended)],
            [[(0, false)], [(5, false)]],
            "{name}"
        );
    }
}

#[test]
fn single_osd_and_silenced_host_wake_nobody() {
    let site = site_with_recipient("ntfy", "repeat = \"2m\"");
    site.run("silence add --node node5 --for 1h").exits(0);
    for trouble in [Osd(6), Node(5)] {
        let posts = site.try_out(|| {
            site.begin(trouble);
            site.passes(0..5)
        });
        assert_eq!(to("night-pager", &posts), [], "{trouble:?}");
    }
}

#[test]
fn host_rings_although_a_mail_has_reported_its_osds() {
    let site = Site::with_keys("wake = \"today\"");
    site.begin(Osd(8));
    site.begin(Osd(9));
    assert_eq!(to("phone", &site.passes([0])), [(0, false)]);
    site.begin(Node(5));
    assert_eq!(to("phone", &site.passes(0..4)), [(0, true)]);
}

#[test]
fn pager_for_critical_alerts_is_paged_for_a_dead_host() {
    let site = site_with_recipient("pagerduty", "severity = \"critical\"");
    site.begin(Node(5));
    let mut posts = site.passes(0..3);
    posts.retain(|it| it.is_to("night-pager"));
    assert_eq!(posts.len(), 1);
    assert_eq!(posts[0].request.json()["payload"]["severity"], "critical");
    site.end(Node(5));
    assert!(pages(&site.passes([0, 5]), "resolve").is_superset(&pages(&posts, "trigger")));
}

#[test]
fn problem_that_can_wait_does_not_ring_beside_one_for_today() {
    let site = site_with_recipient("ntfy", "");
    site.begin(ScrubErrors);
    assert_eq!(
        to("night-pager", &site.passes([0, 1, 2, 3, 200])),
        [(2, true)]
    );
    site.begin(Osd(6));
    assert_eq!(to("night-pager", &site.passes(0..3)), []);
}

#[test]
fn no_fault_is_reported_later_or_calmer_than_by_default() {
    let (usual, today) = (Site::new(), Site::with_keys("wake = \"today\""));
    for fault in FAULTS {
        let [before, after]: [Report; 2] = [&usual, &today].map(|it| play(it, fault));
        let is_as_loud = before
            .wakes
            .iter()
            .zip(after.wakes)
            .all(|(old, new)| new || !old);
        assert!(
            is_as_loud
                && (after.first, after.end, after.open_pages) == (before.first, before.end, 0),
            "{fault:?}: {after:?}, by default {before:?}"
        );
    }
}

#[test]
fn urgent_test_rings_and_leaves_no_page_open() {
    let site = Site::new();
    let run = site.run("test-mail --urgent");
    assert!(
        run.exits(0).stdout.contains("woken after 12 min"),
        "{}",
        run.stdout
    );
    let posts = site.passes([0]);
    assert_eq!(
        [to("phone", &posts), to("second", &posts)],
        [[(0, true)]; 2]
    );
    assert_eq!(pages(&posts, "trigger").len(), 2);
    assert_eq!(pages(&posts, "trigger"), pages(&posts, "resolve"));
}

#[test]
fn acknowledged_quota_does_not_hasten_the_escalation_of_a_full_osd() {
    let site = Site::with_keys("wake = \"today\"");
    let alone = play(&site, FullOsd(96)).second_person;
    site.begin(Quota("scratch", 100));
    assert!(!site.passes(0..4).is_empty() && alone > Some(0));
    site.run("ack").exits(0);
    site.passes([1, 200]);
    assert_eq!(play(&site, FullOsd(96)).second_person, alone);
}
