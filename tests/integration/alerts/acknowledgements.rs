//! What an acknowledgement covers when the outage changes.

use std::time::Duration;

use petanotify::facts::{OsdId, Stop};
use petanotify::simulator::FailureCause;
use serde_json::{Value, json};

use super::crew::{Crew, OPS};
use super::site::{
    Edit, Site, add_group, assert_says, block_groups, stop_osds, take_file_system_offline, warn,
};
use super::warning_story::{Story, times};

#[test]
fn acknowledgement_keeps_the_queued_mail_about_an_outage() {
    let site = Site::new();
    site.play(2, |it| it.cluster.stop_osd(OsdId(0), FailureCause::Silence));
    site.cluster.relay.refuse("ops@example.org", "451 later");
    let pause: Edit = |question, answer| {
        warn(
            question,
            answer,
            "OSDMAP_FLAGS",
            "pauserd,pausewr flag(s) set",
            &[],
        )
    };
    assert_eq!(site.play(2, |it| it.edit = pause), "");
    site.cluster.run(&["ack"]).exits(0);
    site.cluster.relay.heal();
    assert_says(
        &site.play(7, |_| {}),
        &["paused", "Still urgent"],
        &["URGENT"],
    );
}

#[test]
fn hang_that_spreads_beside_an_acknowledged_lost_group_is_urgent() {
    fn hang(question: &str, answer: &mut Value, daemons: &str) {
        add_group(question, answer, "incomplete", &[1, 2, 4]);
        let summary = format!(
            "9 slow ops, oldest one blocked for 305 sec, daemons [{daemons}] have slow ops."
        );
        warn(question, answer, "SLOW_OPS", &summary, &[]);
    }
    let site = Site::new();
    let first = site.play(4, |it| {
        it.edit = |question, answer| hang(question, answer, "osd.1")
    });
    assert_says(&first, &["URGENT", "cannot reach"], &[]);
    site.cluster.run(&["ack"]).exits(0);
    assert_eq!(site.play(3, |_| {}), "");
    let wide: Edit = |question, answer| hang(question, answer, "osd.1,osd.2");
    assert_says(&site.play(3, |it| it.edit = wide), &["URGENT"], &[]);

    site.cluster.run(&["ack"]).exits(0);
    site.play(5, |it| {
        it.edit = |question, answer| hang(question, answer, "osd.1")
    });
    assert_says(&site.play(3, |it| it.edit = wide), &[], &["URGENT"]);
}

#[test]
fn hang_that_wanders_rings_once_after_an_acknowledgement() {
    fn hang(question: &str, answer: &mut Value, osds: usize) {
        let daemons: Vec<String> = (0..osds).map(|id| format!("osd.{id}")).collect();
        let summary = format!(
            "9 slow ops, oldest one blocked for 305 sec, daemons [{}] have slow ops.",
            daemons.join(",")
        );
        warn(question, answer, "SLOW_OPS", &summary, &[]);
    }
    let narrow: Edit = |question, answer| hang(question, answer, 2);
    let wide: Edit = |question, answer| hang(question, answer, 5);
    let site = Site::new();
    assert_says(&site.play(3, |it| it.edit = narrow), &["URGENT"], &[]);
    site.cluster.run(&["ack"]).exits(0);
    let wobble = [wide, narrow].repeat(6).into_iter();
    let mails: String = wobble
        .map(|edit| site.play(3, |it| it.edit = edit))
        .collect();
    assert_eq!(mails.matches("URGENT").count(), 1, "{mails}");
}

#[test]
fn subject_says_who_has_taken_over_an_outage_that_has_grown_and_shrunk() {
    fn block(question: &str, answer: &mut Value, groups: usize) {
        (0..groups).for_each(|_| add_group(question, answer, "incomplete", &[1, 2, 4]));
        if question == "status" {
            let states = answer["pgmap"]["pgs_by_state"].as_array_mut().unwrap();
            states.push(json!({"state_name": "incomplete", "count": groups}));
        }
        let summary = format!("Reduced data availability: {groups} pgs inactive");
        warn(question, answer, "PG_AVAILABILITY", &summary, &[]);
    }
    let two: Edit = |question, answer| block(question, answer, 2);
    let eight: Edit = |question, answer| block(question, answer, 8);
    let site = Site::new();
    assert_says(&site.play(3, |it| it.edit = two), &["URGENT"], &[]);
    site.cluster.run(&["ack"]).exits(0);
    site.play(3, |_| {});
    assert_says(&site.play(4, |it| it.edit = eight), &["URGENT"], &[]);
    let mail = site.play(20, |it| it.edit = two);
    let (subject, _) = mail.split_once("Urgent:").expect(&mail);
    assert_says(subject, &["has taken over"], &["no longer urgent"]);
}

#[test]
fn acknowledgement_holds_again_after_a_repair_but_not_while_the_osd_flaps() {
    let few: Edit = |question, answer| block_groups(question, answer, 2);
    let site = Site::new();
    let first = site.play(3, |it| {
        it.cluster.stop_osd(OsdId(0), FailureCause::Silence);
        it.edit = few;
    });
    assert_says(&first, &["URGENT"], &[]);
    site.cluster.run(&["ack"]).exits(0);
    let grown = site.play(5, |it| {
        it.cluster.stop_osd(OsdId(4), FailureCause::Silence);
        it.edit = |question, answer| block_groups(question, answer, 18);
    });
    assert_says(&grown, &["URGENT"], &[]);
    let repaired = site.play(6, |it| {
        it.cluster.start_osd(OsdId(4));
        it.edit = few;
    });
    assert_says(
        &repaired,
        &["osd.4 is up again", "but acknowledged"],
        &["URGENT"],
    );

    let mut flaps = String::new();
    for _ in 0..4 {
        flaps += &site.play(2, |it| {
            it.cluster.stop_osd(OsdId(4), FailureCause::Silence);
            it.edit = |question, answer| block_groups(question, answer, 18);
        });
        flaps += &site.play(2, |it| {
            it.cluster.start_osd(OsdId(4));
            it.edit = few;
        });
    }
    assert_eq!(flaps.matches("URGENT").count(), 1, "{flaps}");
}

#[test]
fn acknowledged_problem_may_flap_but_not_get_worse() {
    let mut story = Story::of(&["ops"]);
    story.notify.remind_every = Some(Duration::from_secs(300));
    story.play(1, &["4 7"]);
    story.acknowledge();
    let looks = [times(9, &["4 7"]), vec!["7", "4 7", "4! 7"]].concat();
    assert_eq!(story.play(2, &looks), ["13 ops updated +4 =7"]);
}

#[test]
fn acknowledgement_keeps_the_queued_mail_about_a_second_outage() {
    let mut crew = Crew::of(&[OPS]);
    crew.play([1, 2, 3, 20], take_file_system_offline);
    crew.site
        .cluster
        .relay
        .refuse("ops@example.org", "451 later");
    crew.play(21..=23, stop_osds(&[0, 2], Stop::Ended));
    crew.run("ack");
    crew.wait([24]);
    crew.site.cluster.relay.heal();
    crew.wait([25, 26, 30]);
    assert_eq!(crew.told(OPS, 21..).len(), 1);
    assert!(crew.rung(OPS, 21..).is_empty());
    assert_says(&crew.text(OPS, 21..), &["osd.0", "osd.2"], &[]);
}

#[test]
fn acknowledgement_keeps_a_queued_repeat_from_ringing() {
    let mut crew = Crew::of(&[("ops", "repeat = \"25m\""), ("colleague", "")]);
    crew.play([1, 2, 3, 20], take_file_system_offline);
    crew.site
        .cluster
        .relay
        .refuse("ops@example.org", "451 later");
    crew.wait(27..=29);
    crew.run("ack");
    crew.wait([30]);
    crew.site.cluster.relay.heal();
    crew.wait([31, 32, 35, 45, 100]);
    assert!(crew.rung(OPS, 21..).is_empty());
    assert!(crew.told(OPS, 21..).len() <= 1, "at most the takeover");
}
