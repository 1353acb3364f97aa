//! Who gets a mail and when: severities, quiet hours, and recipients that are added or removed
//! during an incident.

use jiff::SignedDuration;
use petanotify::monitor::Topic;
use serde_json::json;

use super::warning_story::{Look, Story, somebody, times};
use crate::delivery::headers::is_for;
use crate::support::ceph::status_with;
use crate::support::cluster::Cluster;
use crate::support::consul::Fault as ConsulFault;
use crate::support::in_process::end_to_end;
use crate::support::petasan::petasan;
use crate::support::relay::{Fault, Mail, Stage, fault_reply};
use crate::support::time_of_day::{DAY, NIGHT, set_local_hour};

/// Returns a cluster whose only recipient has quiet hours now.
fn asleep() -> Cluster {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&[]);
    cluster.recipient_with("ops@example.org", "quiet_hours = \"22:00-07:00\"");
    set_local_hour(&mut cluster, NIGHT);
    cluster
}

/// Returns the recipient and subject of each mail, sorted.
fn told(mails: &[Mail]) -> Vec<String> {
    let mut told: Vec<String> = mails
        .iter()
        .map(|mail| format!("{}: {}", mail.to.join(" "), mail.subject()))
        .collect();
    told.sort();
    told
}

/// Returns a cluster in which osd.1 and node5 failed during the quiet hours of the only recipient.
fn night() -> Cluster {
    let cluster = asleep();
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.consul.nodes(5, &[5]);
    assert!(cluster.run_minutes(2).is_empty());
    cluster
}

const MORNING: &str = "ops@example.org: [prod] Today: node down: node5; 1 OSD down on node2: osd.1";

#[test]
fn quiet_hours_hold_one_mail_back_until_the_morning() {
    let mut cluster = night();
    let queue = cluster.queue();
    assert_eq!(queue.len(), 1);
    assert!(queue[0]["held_until"].is_string(), "{}", queue[0]);
    assert_eq!(queue[0]["next_attempt"], queue[0]["held_until"]);
    assert_eq!(queue[0]["attempts"], 0);
    let listed = cluster.run(&["queue", "list"]).exits(0).stdout.clone();
    assert!(listed.contains("07:00 XYZ\n"), "{listed}");
    let status = cluster.run(&["status", "--json"]).exits(0).json();
    assert_eq!(status["last_pass"]["complete"], true);
    assert_eq!(status["queue"]["held"], 1);
    assert_eq!(status["queue"]["oldest"], json!(null));

    set_local_hour(&mut cluster, DAY);
    let mails = cluster.pass(0);
    assert_eq!(told(&mails), [MORNING]);
    let text = mails[0].text();
    let held = "Your quiet hours held this mail back until";
    assert!(text.starts_with("Urgent:"), "{text}");
    assert!(text.contains(held) && !text.contains("late"), "{text}");
    assert_eq!(mails[0].header("X-Petanotify-Delayed"), None);
    std::fs::write(cluster.state_file(), "torn").unwrap();
    assert!(cluster.pass(0).is_empty(), "the backup knows of it");

    cluster.ceph.healthy();
    cluster.consul.nodes(5, &[]);
    assert!(cluster.run_minutes(3).is_empty());
    cluster.advance_time(SignedDuration::from_mins(1));
    let ends = cluster.pass(0);
    assert_eq!(ends[0].header("In-Reply-To"), Some(mails[0].id()));
}

#[test]
fn quiet_hours_hold_one_mail_back_until_the_morning_end_to_end() {
    end_to_end(quiet_hours_hold_one_mail_back_until_the_morning);
}

#[test]
fn flush_and_new_settings_end_quiet_hours() {
    let flushed = night();
    flushed.run(&["queue", "flush"]).exits(0);
    assert_eq!(told(&flushed.relay.take_mails()), [MORNING]);
    assert!(flushed.pass(0).is_empty());

    let mut changed = night();
    changed.recipients(&["ops@example.org"]);
    assert_eq!(told(&changed.pass(0)), [MORNING]);
    assert!(changed.queue().is_empty());
}

#[test]
fn delayed_mail_has_the_status_at_the_time_of_sending() {
    let mut cluster = night();
    set_local_hour(&mut cluster, DAY);
    cluster.relay.fault(Stage::Mail, fault_reply("451 not now"));
    cluster
        .check()
        .exits(1)
        .logs(&["1 mail stays queued", "451 not now"]);
    let before = cluster.queue();
    let waiting = (&before[0]["held_until"], &before[0]["attempts"]);
    assert_eq!(waiting, (&json!(null), &json!(1)));
    cluster.consul.nodes(5, &[]);
    assert!(cluster.run_minutes(5).is_empty());
    assert_eq!(cluster.queue()[0]["id"], before[0]["id"]);
    cluster.relay.heal();
    let mails = cluster.pass(0);
    let subject = "ops@example.org: [prod] 1 OSD down on node2: osd.1";
    assert_eq!(told(&mails), [subject]);
    assert!(mails[0].text().contains("node5"), "{}", mails[0].text());
}

#[test]
fn failure_that_is_over_by_the_morning_is_still_reported() {
    let mut cluster = night();
    cluster.ceph.healthy();
    cluster.consul.nodes(5, &[]);
    assert!(cluster.run_minutes(5).is_empty());
    set_local_hour(&mut cluster, DAY);
    let mails = cluster.pass(0);
    assert_eq!(told(&mails), ["ops@example.org: [prod] node5 is up again"]);
    assert!(cluster.run_minutes(2).is_empty());
}

/// A failed node becomes critical when clients cannot reach their data.
#[test]
fn critical_escalation_overrides_quiet_hours() {
    let mut cluster = asleep();
    cluster.recipient_with("boss@example.org", "severity = \"critical\"");
    cluster.recipient_with("day@example.org", "");
    assert!(cluster.pass(0).is_empty());
    cluster.consul.nodes(5, &[5]);
    assert_eq!(
        told(&cluster.pass(0)),
        ["day@example.org: [prod] Today: node down: node5"]
    );
    let paused = (
        "OSDMAP_FLAGS",
        "HEALTH_WARN",
        "pauserd,pausewr flag(s) set",
        false,
    );
    cluster.ceph.capacity(status_with(&[paused]));
    let everybody = |subject: &str| {
        ["boss", "day", "ops"].map(|who| format!("{who}@example.org: [prod] {subject}"))
    };
    let subject = "URGENT: the cluster is paused; also node down: node5";
    assert_eq!(told(&cluster.pass(0)), everybody(subject));
    cluster.consul.nodes(5, &[]);
    cluster.ceph.healthy();
    assert!(cluster.run_minutes(3).is_empty());
    cluster.advance_time(SignedDuration::from_mins(1));
    assert_eq!(told(&cluster.pass(0)), everybody("all nodes are up again"));
}

/// Exchange treats two mails as duplicates if both values are equal.
fn id_and_date(mail: &Mail) -> (String, String) {
    (mail.id(), mail.header("Date").unwrap())
}

#[test]
fn copies_of_a_mail_have_one_id_and_date() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["ops@example.org", "list@example.org"]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster
        .relay
        .refuse("list@example.org", "450 4.2.1 come back later");
    let mut first = cluster.pass(1);
    cluster.relay.heal();
    first.extend(cluster.pass(0));
    let mut ids = vec![id_and_date(&first[0])];
    assert_eq!(
        first.iter().map(id_and_date).collect::<Vec<_>>(),
        [&ids[..], &ids].concat()
    );
    cluster.ceph.healthy();
    assert!(cluster.run_minutes(3).is_empty());
    cluster.advance_time(SignedDuration::from_mins(1));
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 2);
    assert_eq!(id_and_date(&mails[0]), id_and_date(&mails[1]));
    ids.push(id_and_date(&mails[0]));
    ids.dedup();
    assert_eq!(ids.len(), 2, "the end is another mail");
}

#[test]
fn mails_after_quiet_hours_survive_a_kill_at_any_moment() {
    for (stage, fault) in [
        (Stage::Greeting, Fault::Hang),
        (Stage::Data, Fault::Hang),
        (Stage::End, Fault::Hang),
        (Stage::End, Fault::TakeAndHang),
    ] {
        let is_compared = (0..5).any(|_| kill_and_resend(stage, &fault));
        assert!(is_compared, "each round took until the next minute");
    }
}

/// Returns `false` if the two copies cannot be compared: each names the minute in which it was written.
fn kill_and_resend(stage: Stage, fault: &Fault) -> bool {
    let mut cluster = end_to_end(night);
    cluster.recipient_with("boss@example.org", "quiet_hours = \"21:00-08:00\"");
    assert!(cluster.pass(0).is_empty());
    assert_eq!(cluster.queue().len(), 2);
    set_local_hour(&mut cluster, DAY);
    cluster.relay.fault(stage, fault.clone());
    let minute = cluster.now().as_second() / 60;
    let pass = cluster.start(&["check"]);
    cluster.relay.wait_for(|connections, mails| match stage {
        Stage::Greeting => !connections.is_empty(),
        Stage::Data => connections
            .iter()
            .any(|c| c.commands.iter().any(|line| line == "DATA")),
        _ => !mails.is_empty(),
    });
    pass.kill();
    let before = cluster.relay.mails();
    cluster.relay.heal();
    let mails = cluster.pass(0);
    let expected = [&MORNING.replace("ops", "boss"), MORNING];
    assert_eq!(told(&mails), expected, "{stage:?} {fault:?}");
    if cluster.now().as_second() / 60 != minute {
        return false;
    }
    for first in &before {
        let again = mails
            .iter()
            .find(|mail| mail.duplicate_key() == first.duplicate_key())
            .unwrap();
        assert_eq!(again.raw, first.raw, "the same mail to the last byte");
    }
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.queue().is_empty());
    true
}

#[test]
fn added_recipients_get_open_alerts_and_removed_ones_nothing() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["ops@example.org", "gone@example.org"]);
    cluster
        .relay
        .refuse("gone@example.org", "451 try again later");
    cluster.ceph.situation("18.2.7", "two-osds-down");
    let raised = cluster.pass(1);
    assert_eq!(raised.len(), 1);

    cluster.recipients(&["ops@example.org", "new@example.org"]);
    let run = cluster.check();
    run.exits(0);
    run.logs(&["to new@example.org", "2 OSDs down", "sent"]);
    run.logs(&[
        "to gone@example.org",
        "was not sent",
        "no recipient any more",
    ]);
    let mails = cluster.relay.take_mails();
    let subject = raised[0].subject();
    assert_eq!(told(&mails), [format!("new@example.org: {subject}")]);
    assert!(cluster.queue().is_empty());
    assert!(cluster.pass(0).is_empty(), "once");

    cluster.recipients(&["ops@example.org", "new@example.org", "gone@example.org"]);
    cluster.relay.heal();
    let again = cluster.pass(0);
    assert_eq!(told(&again), [format!("gone@example.org: {subject}")]);
    assert_eq!(again[0].id(), mails[0].id(), "the same mail");
    cluster.ceph.healthy();
    assert_eq!(cluster.run_minutes(4), ["[prod] all OSDs are up again"; 3]);
}

#[test]
fn recipients_stay_while_petasan_users_are_unreadable() {
    let cluster = petasan();
    assert_eq!(cluster.pass(0).len(), 1);
    let users = "/v1/kv/PetaSAN/Users/";
    cluster
        .consul
        .fault(users, ConsulFault::Status(500, "no".to_owned()));
    assert!(cluster.pass(0).is_empty(), "with the users of before");
    std::fs::remove_file(cluster.state_folder().join("petasan-import.json")).unwrap();
    assert!(cluster.pass(0).is_empty(), "with none");
    cluster.consul.heal();
    assert!(cluster.pass(0).is_empty(), "they are the same");
    cluster.consul.put_user("night", "night@example.org", true);
    let mails = cluster.pass(0);
    assert_eq!(
        told(&mails),
        ["night@example.org: [petasan] 1 OSD down on node2: osd.1"]
    );
    cluster.consul.put_user("admin", "admin@example.org", false);
    cluster.ceph.healthy();
    assert_eq!(cluster.run_minutes(4), ["[petasan] all OSDs are up again"]);
}

#[test]
fn each_recipient_gets_a_separate_mail_for_subscribed_checks() {
    let mut cluster = Cluster::for_story();
    cluster.recipient_for("disks@example.org", "[\"osds\"]");
    cluster.recipient_for("rooms@example.org", "[\"capacity\", \"nodes\"]");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    let mails = cluster.pass(0);
    let mut received: Vec<(String, String)> = mails
        .iter()
        .map(|mail| (mail.to.join(","), mail.subject()))
        .collect();
    received.sort();
    let expected = [
        (
            "disks@example.org",
            "[prod] Today: 1 OSD down on node2: osd.1",
        ),
        (
            "ops@example.org",
            "[prod] Today: node down: node5; 1 OSD down on node2: osd.1",
        ),
        ("rooms@example.org", "[prod] Today: node down: node5"),
    ];
    assert_eq!(
        received,
        expected.map(|(to, subject)| (to.to_owned(), subject.to_owned()))
    );
    for mail in &mails {
        is_for(mail, &mail.to[0]);
        for other in ["disks@", "ops@", "rooms@"] {
            assert!(
                mail.to[0].starts_with(other)
                    || !String::from_utf8_lossy(&mail.raw).contains(other)
            );
        }
    }
}

#[test]
fn problem_is_mailed_to_recipients_who_do_not_know_it() {
    let few = |minutes: usize, look: Look| vec![look; minutes];
    for (name, who, looks, told) in [
        (
            "blindness changes nothing",
            "ops",
            [few(1, "4"), few(1, "?"), few(12, "4 7"), few(4, "")],
            &[
                "1 ops raised +4",
                "13 ops updated +7 =4",
                "18 ops cleared -4 -7",
            ][..],
        ),
        (
            "worse, and as bad again",
            "ops",
            [few(1, "4"), few(1, "4!"), few(1, "4"), few(1, "4!")],
            &["1 ops raised +4", "2 ops updated +4"],
        ),
        (
            "only what is critical, and its end",
            "boss",
            [few(1, "4"), few(1, "4!"), few(1, "4! 7"), few(4, "7")],
            &["2 boss raised +4", "7 boss cleared -4"],
        ),
        (
            "critical again and again",
            "boss",
            [few(1, "4!"), few(9, "4"), few(1, "4!"), few(99, "4")],
            &[
                "1 boss raised +4",
                "5 boss cleared ~4",
                "11 boss raised +4",
                "15 boss cleared ~4",
            ],
        ),
    ] {
        assert_eq!(Story::of(&[who]).play(1, &looks.concat()), told, "{name}");
    }
}

#[test]
fn new_recipient_gets_the_current_status() {
    let mut story = Story::of(&["ops"]);
    story.play(1, &["4"]);
    story.recipients = vec![somebody("boss"), somebody("new")];
    assert_eq!(story.play(2, &["4", "4"]), ["2 new raised +4"]);
}

#[test]
fn recipient_who_was_missing_by_mistake_gets_the_all_clear_later() {
    let mut story = Story::of(&["ops", "ann"]);
    assert_eq!(story.play(1, &["4"]).len(), 2);
    let ann = story.recipients.pop();
    story.is_complete = false;
    assert_eq!(story.play(2, &times(4, &[""])), ["5 ops cleared -4"]);
    story.recipients.extend(ann);
    story.is_complete = true;
    assert_eq!(story.play(6, &["", ""]), ["6 ann cleared -4"]);
    let outage = &story.state.cluster.topics[&Topic::Outage];
    assert!(outage.incident.is_none());
}
