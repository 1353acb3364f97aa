//! Many mailboxes drop a mail whose `Message-ID` they know. So only equal mails may share one.

use petanotify::facts::Stop;
use serde_json::Value;

use super::crew::{Crew, OPS, Recipient, SECOND};
use super::site::{World, block_groups, start_osds, stop_osds, take_file_system_offline, warn};
use crate::support::relay::{Fault, Stage};

const MEMBER: Recipient = ("member", "name = \"Alice\"");

/// Lets the mail server store the next mail, and hang up without an answer.
fn lose_the_answer(crew: &Crew) {
    let relay = &crew.site.cluster.relay;
    relay.fault(Stage::End, Fault::TakeAndDrop);
}

/// Returns the ids of an unconfirmed mail about `first`, and of the mail after `then`.
fn ids_around(first: impl FnOnce(&mut World), then: impl FnOnce(&mut World)) -> [String; 2] {
    let mut crew = Crew::of(&[OPS]);
    lose_the_answer(&crew);
    crew.play([1, 2], first);
    crew.site.cluster.relay.heal();
    crew.play(3..=8, then);
    let (before, after) = (crew.ids(OPS, ..3), crew.ids(OPS, 3..));
    [before[before.len() - 1], after[0]].map(str::to_owned)
}

fn hang_for(seconds: u32) -> impl Fn(&mut World) {
    move |world| {
        let summary =
            format!("9 slow ops, oldest one blocked for {seconds} sec, osd.1 has slow ops");
        world.warnings.insert("SLOW_OPS", (summary, Vec::new()));
    }
}

fn block_some<const GROUPS: usize>(question: &str, answer: &mut Value) {
    block_groups(question, answer, GROUPS);
    let summary = format!("Reduced data availability: {GROUPS} pgs down");
    warn(question, answer, "PG_AVAILABILITY", &summary, &[]);
}

#[test]
fn second_attempt_keeps_its_id_although_time_has_passed() {
    let [first, second] = ids_around(stop_osds(&[4], Stop::Ended), |_| {});
    assert_eq!(first, second);
    let [earlier, later] = ids_around(hang_for(305), hang_for(365));
    assert_eq!(earlier, later);
}

#[test]
fn mail_with_news_has_another_id_than_the_unconfirmed_one() {
    let block = |world: &mut World| world.edit = block_some::<1>;
    let spread = |world: &mut World| world.edit = block_some::<12>;
    for [first, second] in [
        ids_around(block, spread),
        ids_around(block, |world| world.has_quorum = false),
        ids_around(stop_osds(&[4], Stop::Orderly), start_osds(&[4])),
    ] {
        assert_ne!(first, second);
    }
}

#[test]
fn second_attempt_of_good_news_is_the_same_mail() {
    let mut crew = Crew::of(&[OPS]);
    crew.play([1, 2], stop_osds(&[4], Stop::Ended));
    crew.play([200, 201], take_file_system_offline);
    lose_the_answer(&crew);
    crew.play(210..=220, |world| world.warnings.clear());
    let ids = crew.ids(OPS, 210..);
    assert!(
        ids.len() > 1 && ids.iter().all(|it| *it == ids[0]),
        "{ids:?}"
    );
}

#[test]
fn list_and_member_share_an_id_but_an_escalation_has_its_own() {
    let mut crew = Crew::of(&[OPS, MEMBER, SECOND]);
    crew.play([1, 2, 3, 23], take_file_system_offline);
    assert_eq!(crew.ids(OPS, ..), crew.ids(MEMBER, ..));
    assert_ne!(crew.ids(OPS, ..)[0], crew.ids(SECOND, ..)[0]);
}

#[test]
fn mail_that_rings_for_today_has_another_id_than_the_silent_one() {
    let on_call = ("oncall", "wake = \"today\"");
    let mut crew = Crew::of(&[OPS, on_call]);
    crew.play([1], stop_osds(&[6, 7], Stop::Silent));
    assert_eq!(
        (crew.rung(OPS, ..), crew.rung(on_call, ..)),
        (vec![], vec![1])
    );
    assert_ne!(crew.ids(OPS, ..), crew.ids(on_call, ..));
}
