//! Whatever rings must also stop, and an answer stops only what it is about.

use super::site::{Post, Site, pages};
use super::troubles::Trouble::*;
use super::{Care, first_to, site_with};

fn rings(posts: &[Post]) -> bool {
    posts.iter().any(Post::rings)
}

#[test]
fn emergency_of_pushover_is_cancelled_by_an_ack_a_mute_or_the_end() {
    let mut site = Site::new();
    site.cluster.recipients(&[]);
    site.cluster.set("notify.recovery", "false");
    site.add_recipient("1/messages.json?user=u&priority=2", "pushover", "");
    site.begin(Hang);
    let [alarm] = &site.passes(0..4)[..] else {
        panic!("one message")
    };
    let tag = alarm.request.json()["tags"].as_str().unwrap().to_owned();
    let answers: [fn(&Site); 3] = [
        |it| _ = it.run("ack").exits(0),
        |it| it.change(|world| world.muted = Hang.code()),
        |it| it.end(Hang),
    ];
    for answer in answers {
        let posts = site.try_out(|| {
            answer(&site);
            site.passes(0..6)
        });
        let [cancellation, message] = &posts[..] else {
            panic!("{posts:?}")
        };
        assert_eq!(
            cancellation.request.path,
            format!("/1/receipts/cancel_by_tag/{tag}.json")
        );
        assert_eq!(
            cancellation.request.json()["token"],
            alarm.request.json()["token"]
        );
        assert_eq!(message.request.json()["priority"], -1);
    }
}

#[test]
fn acknowledgement_and_end_reach_each_pager_beside_an_old_warning() {
    let mut site = site_with(MonitorDisk(20), Care::Plain);
    site.add_recipient("second-pager", "pagerduty", "after = \"3m\"");
    site.begin(Blocked);
    let paged = pages(&site.passes(0..5), "trigger");
    assert_eq!(paged.len(), 3, "{paged:?}");
    site.run("ack osds").exits(0);
    let answered = site.passes([0, 1, 15]);
    assert!(!rings(&answered));
    assert_eq!(pages(&answered, "acknowledge"), paged);
    site.end(Blocked);
    let resolved = pages(&site.passes(0..7), "resolve");
    assert!(resolved.is_superset(&paged), "{resolved:?}");
    assert!(
        !resolved
            .iter()
            .any(|it| it.starts_with("/pager") && it.ends_with("/1\"")),
        "{resolved:?}"
    );
}

#[test]
fn acknowledgement_of_an_old_disk_answers_no_file_system() {
    let site = site_with(Osd(13), Care::Plain);
    site.begin(FileSystem("cephfs"));
    assert!(rings(&site.passes(0..2)));
    site.run("ack osd.13")
        .exits(0)
        .logs(&["repeats and escalation go on"]);
    assert!(first_to("second", &site.passes([0, 12])).is_some_and(Post::rings));
}

#[test]
fn acknowledged_harm_rings_again_after_an_undo_or_a_further_cause() {
    let site = Site::new();
    site.begin(Blocked);
    assert!(rings(&site.passes([0])));
    site.run("ack").exits(0);
    assert!(!rings(&site.passes([0, 1, 2, 13])));
    site.try_out(|| {
        site.run("ack --undo").exits(0);
        assert!(rings(&site.passes([0])));
    });
    site.begin(Osd(6));
    let posts = site.passes([0, 11, 12]);
    assert_eq!(
        ["phone", "second"].map(|it| first_to(it, &posts).unwrap().minute),
        [0, 12]
    );
}

#[test]
fn short_breaks_do_not_restart_the_clock_of_the_second_person() {
    let (site, mut posts) = (Site::new(), Vec::new());
    for _ in 0..3 {
        site.begin(Hang);
        posts.extend(site.passes(0..4));
        site.end(Hang);
        posts.extend(site.passes(0..2));
    }
    assert!(first_to("second", &posts).is_some_and(Post::rings));
}

#[test]
fn rolling_restart_pages_as_often_beside_an_old_warning() {
    let [alone, beside] = [Site::new(), site_with(MonitorDisk(20), Care::Plain)].map(|site| {
        let restart = |id| {
            site.begin(Osd(id));
            let down = site.passes(0..2);
            site.end(Osd(id));
            [down, site.passes([0, 4])].concat()
        };
        pages(&(0..7).flat_map(restart).collect::<Vec<_>>(), "trigger").len()
    });
    assert_eq!((alone, beside), (3, 3));
}

#[test]
fn monitor_that_came_and_went_is_reported_when_it_stays_down() {
    let site = Site::new();
    for _ in 0..4 {
        site.begin(Monitor);
        site.passes([0]);
        site.end(Monitor);
        site.passes([0, 5]);
    }
    site.begin(Monitor);
    let posts = site.passes([0, 1, 2, 10, 20]);
    assert_eq!(
        posts
            .iter()
            .filter(|it| it.is_to("phone"))
            .map(|it| it.minute)
            .collect::<Vec<_>>(),
        [10]
    );
}

#[test]
fn old_mute_holds_again_after_a_full_osd_and_is_not_called_well() {
    let (site, quota) = (Site::new(), Quota("scratch", 100));
    site.change(|it| it.muted = quota.code());
    site.begin(quota);
    assert!(site.passes(0..3).is_empty());
    site.begin(FullOsd(96));
    let paged = pages(&site.passes(0..3), "trigger");
    site.end(FullOsd(96));
    assert_eq!(
        (paged.len(), pages(&site.passes(0..5), "resolve")),
        (2, paged)
    );
    assert!(
        site.run("status --nagios")
            .exits(1)
            .stdout
            .contains("is muted")
    );
    assert!(!site.run("status").stdout.contains("all is well"));
}

#[test]
fn further_full_osd_rings_although_the_first_is_acknowledged() {
    let site = site_with(FullOsd(96), Care::Acknowledged);
    assert!(!rings(&site.passes(0..2)));
    site.begin(FullOsd(97));
    assert!(rings(&site.passes(0..2)));
}

#[test]
fn subject_names_the_full_pool_if_the_full_osd_is_muted() {
    let site = Site::new();
    site.change(|it| it.muted = FullOsd(96).code());
    site.begin(FullOsd(96));
    site.begin(Quota("vms", 100));
    let posts = site.passes(0..2);
    assert!(
        first_to("pager", &posts)
            .unwrap()
            .text()
            .contains("writes: pool vms is full"),
        "{posts:?}"
    );
}
