//! What a pass detects, when it sends mail, and the text of the mail.

use std::time::{Duration, Instant};

use jiff::{SignedDuration, Timestamp};
use serde_json::json;

use crate::support::ceph::{Behaviour, Query, recorded, status, status_used, tree};
use crate::support::cluster::{Cluster, matches_wildcard, mode};
use crate::support::consul::{Fault, MEMBERS, Member, NODES, Reads};
use crate::support::relay::Mail;

const RELEASES: [&str; 2] = ["16.2.15", "18.2.7"];

impl Cluster {
    /// Runs the first pass after a recovery, and lets three minutes pass. The next pass sends the
    /// all-clear.
    #[track_caller]
    pub(crate) fn calms_down(&self) {
        assert!(self.pass(0).is_empty(), "it may fail again");
        self.advance_time(SignedDuration::from_mins(3));
    }
}

/// Asserts that the mail goes to this recipient and names no other.
#[track_caller]
fn is_for(mail: &Mail, recipient: &str) {
    assert_eq!(mail.to, [recipient]);
    assert_eq!(mail.header("To").as_deref(), Some(recipient));
    for hidden in ["Cc", "Bcc"] {
        assert_eq!(mail.header(hidden), None);
    }
}

#[test]
fn healthy_pass_is_silent_and_leaves_a_state() {
    for release in RELEASES {
        let cluster = Cluster::new();
        cluster.ceph.situation(release, "healthy");
        cluster.check().exits(0).is_silent();
        cluster.check().exits(0).is_silent();
        // Only the first pass tests the mail server.
        assert_eq!(cluster.relay.connections().len(), 1);
        assert!(cluster.relay.take_mails().is_empty());
        assert_eq!(cluster.state()["version"], petanotify::state::VERSION);
        assert_eq!(mode(&cluster.state_file()), 0o600);
        assert!(cluster.queue().is_empty());
    }
}

#[test]
fn mail_is_text_and_html_with_times_of_the_readers_zone() {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.set("mail.time_zone", "\"Asia/Tokyo\"");
    let alert = &cluster.pass(0)[0];
    assert_eq!(alert.parsed().ctype.mimetype, "multipart/alternative");
    let parts = alert.parsed().subparts;
    assert_eq!(parts.len(), 2);
    for (part, kind) in parts.iter().zip(["text/plain", "text/html"]) {
        assert_eq!(part.ctype.mimetype, kind);
        let text = part.get_body().unwrap();
        assert!(text.contains(" JST") && text.contains("osd."), "{text}");
    }
    let status = cluster.run(&["status"]);
    assert!(status.exits(0).stdout.contains(" JST"), "{}", status.stdout);

    cluster.set("mail.html", "false");
    cluster.ceph.healthy();
    cluster.calms_down();
    let all_clear = &cluster.pass(0)[0];
    assert_eq!(all_clear.parsed().ctype.mimetype, "text/plain");
    assert!(all_clear.parsed().subparts.is_empty());

    cluster.set("mail.time_zone", "\"Asia/Tokio\"");
    let words = "\"Asia/Tokio\" cannot be used; write a time zone";
    cluster.check().exits(78).logs(&[words]);
}

#[test]
fn osd_incident_is_reported_from_its_first_osd_to_its_last() {
    for release in RELEASES {
        let cluster = Cluster::for_story();
        let becomes = |situation| cluster.ceph.situation(release, situation);
        becomes("healthy");
        assert!(cluster.pass(0).is_empty());

        becomes("one-osd-down");
        let raised = cluster.pass(0);
        assert_eq!(raised.len(), 1);
        let subject = raised[0].subject();
        let down = "[prod] 1 OSD down on node2: osd.1";
        assert!(subject.starts_with(down), "{subject}");
        let text = raised[0].text();
        for part in ["osd.1", "node2", "Start osd.1"] {
            assert!(text.contains(part), "no {part} in\n{text}");
        }
        // Some recordings have data with one copy. This cluster does not wait for such figures.
        let worse = cluster.subjects();
        assert!(
            worse.iter().all(|it| it.contains("cannot reach")),
            "{worse:?}"
        );
        assert!(cluster.pass(0).is_empty(), "they know");

        becomes("two-osds-down");
        let updated = cluster.pass(0);
        assert_eq!(updated.len(), 1);
        for osd in ["osd.1", "osd.2"] {
            assert!(updated[0].text().contains(osd), "it lists both");
        }

        // A recovery that lasts only a minute does not end the failure.
        for situation in ["one-osd-down", "two-osds-down", "one-osd-down"] {
            becomes(situation);
            assert!(cluster.pass(0).is_empty(), "{situation}");
        }

        becomes("healthy");
        cluster.calms_down();
        let cleared = cluster.pass(0);
        assert_eq!(cleared.len(), 1);
        assert!(cleared[0].subject().contains("all OSDs are up again"));
        assert!(cluster.pass(0).is_empty());

        becomes("one-osd-down");
        let again = cluster.pass(0);
        assert_eq!(again[0].subject(), raised[0].subject(), "a new incident");
        assert_eq!(again[0].header("In-Reply-To"), None, "in another thread");
        assert_ne!(again[0].id(), raised[0].id());

        let first = raised[0].id();
        assert_eq!(raised[0].header("In-Reply-To"), None);
        for later in [&updated[0], &cleared[0]] {
            assert_ne!(later.id(), first);
            assert!(later.header("In-Reply-To").is_some());
            assert!(later.header("References").unwrap().contains(&first));
        }
    }
}

#[test]
fn destroyed_stray_and_out_osds_are_down() {
    for release in RELEASES {
        for (situation, words) in [
            ("destroyed", ["osd.1", "no host"]),
            ("stray-down", ["no host", "osd.2"]),
            ("down-and-out", ["out", "osd.2"]),
        ] {
            let cluster = Cluster::for_story();
            cluster.pass(0);
            cluster.ceph.situation(release, situation);
            let mails = cluster.pass(0);
            assert_eq!(mails.len(), 1, "{situation}");
            let subject = mails[0].subject();
            assert!(subject.starts_with("[prod] 2 OSDs down on "), "{subject}");
            let text = mails[0].text();
            for word in ["osd.1", "osd.2"].into_iter().chain(words) {
                assert!(text.contains(word), "{situation}: no {word} in\n{text}");
            }
        }
    }
}

#[test]
fn id_that_the_osd_map_has_forgotten_is_no_failed_disk() {
    let cluster = Cluster::for_story();
    let mut answer: serde_json::Value =
        serde_json::from_slice(&recorded("18.2.7/osd-tree.one-osd-down")).unwrap();
    for node in answer["nodes"].as_array_mut().unwrap() {
        if node["status"] == "down" {
            node["exists"] = json!(0);
        }
    }
    cluster.ceph.osds(answer.to_string().into_bytes());
    assert!(cluster.pass(0).is_empty());
}

#[test]
fn unknown_field_breaks_no_check() {
    let cluster = Cluster::for_story();
    for question in ["status", "osd-tree"] {
        let mut answer: serde_json::Value =
            serde_json::from_slice(&recorded(&format!("18.2.7/{question}.one-osd-down"))).unwrap();
        answer["new_in_tentacle"] = json!({"nodes": [1, {"a": null}], "status": "up"});
        answer["osdmap"] = json!({"osdmap": {"num_osds": "many"}});
        let behaviour = Behaviour::Answer(answer.to_string().into_bytes());
        cluster.ceph.set_behaviour(
            if question == "status" {
                Query::Status
            } else {
                Query::OsdTree
            },
            &behaviour,
        );
    }
    assert_eq!(cluster.subjects(), ["[prod] 1 OSD down on node2: osd.1"]);
}

#[test]
fn node_that_fails_leaves_or_vanishes_is_down_until_it_is_back() {
    let without: Vec<(&str, Member)> = ["node1", "node2", "node3", "node4"]
        .map(|name| (name, Member::Alive))
        .to_vec();
    let failed = include_str!("../../fixtures/consul/members.node5-failed.json");
    let left = include_str!("../../fixtures/consul/members.node4-left.json");
    for (case, subject) in [
        ("failed", "node5"),
        ("left", "node4"),
        ("vanished", "node5"),
    ] {
        let cluster = Cluster::for_story();
        assert!(cluster.pass(0).is_empty());
        match case {
            "failed" => cluster.consul.recorded_members(failed),
            "left" => cluster
                .consul
                .recorded_members(&left.replace("\"Status\":4", "\"Status\":1")),
            _ => cluster.consul.members(&without),
        }
        assert_eq!(
            cluster.subjects(),
            [format!("[prod] Today: node down: {subject}")],
            "{case}"
        );
        assert!(cluster.pass(0).is_empty());
        cluster.consul.five_nodes();
        cluster.calms_down();
        assert_eq!(cluster.subjects(), ["[prod] all nodes are up again"]);
        assert!(cluster.pass(0).is_empty());
    }
}

#[test]
fn second_node_is_an_update_that_lists_both() {
    let cluster = Cluster::for_story();
    let alive = |names: &[&'static str]| -> Vec<(&'static str, Member)> {
        names.iter().map(|name| (*name, Member::Alive)).collect()
    };
    cluster
        .consul
        .members(&alive(&["node1", "node2", "node3", "node4"]));
    assert_eq!(cluster.subjects(), ["[prod] Today: node down: node5"]);
    cluster.consul.members(&alive(&["node1", "node2", "node3"]));
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    assert!(mails[0].subject().contains("node4"));
    assert!(mails[0].text().contains("node5"));
}

#[test]
fn node_is_up_while_any_member_of_its_name_is_alive() {
    let cluster = Cluster::for_story();
    let others = ["node1", "node2", "node3", "node4"].map(|name| (name, Member::Alive));
    for (members, is_down) in [
        (
            vec![("node5", Member::Failed), ("node5", Member::Alive)],
            false,
        ),
        (
            vec![("node5", Member::Alive), ("node5", Member::Left)],
            false,
        ),
        (vec![("node5", Member::Leaving)], true),
        (vec![("Node5", Member::Alive)], false),
        (vec![("node55", Member::Alive)], true),
        (vec![("node5.example.org", Member::Alive)], false),
    ] {
        cluster.consul.members(&[&others[..], &members].concat());
        let run = cluster.run(&["check", "--dry-run", "--json"]);
        let alerts = run.exits(0).json()["alerts"].as_array().unwrap().len();
        let names: Vec<_> = members
            .iter()
            .map(|(name, state)| (name, *state as u8))
            .collect();
        assert_eq!(alerts == 1, is_down, "{names:?}");
    }
}

#[test]
fn capacity_has_two_levels_and_a_margin_below_each() {
    let cluster = Cluster::for_story();
    for (percent, subject) in [
        (59.9, None),
        (60.0, None),
        (
            61.0,
            Some("[prod] storage 61 % full (warning threshold 60 %)"),
        ),
        (60.0, None),
        (58.1, None),
        (61.0, None),
        (85.0, None),
        (
            86.0,
            Some("[prod] Today: storage 86 % full (critical threshold 85 %)"),
        ),
        (84.0, None),
        (86.0, None),
        (82.9, None),
        (
            86.0,
            Some("[prod] Today: storage 86 % full (critical threshold 85 %)"),
        ),
        (57.0, Some("[prod] storage back to 57 % (below 60 %)")),
        (59.0, None),
        (
            90.0,
            Some("[prod] Today: storage 90 % full (critical threshold 85 %)"),
        ),
        (40.0, Some("[prod] storage back to 40 % (below 60 %)")),
    ] {
        cluster.ceph.capacity(status_used(percent));
        let mut subjects = cluster.subjects();
        cluster.advance_time(SignedDuration::from_mins(61));
        subjects.extend(cluster.subjects());
        assert_eq!(subjects, Vec::from_iter(subject), "at {percent} %");
    }
}

#[test]
fn thresholds_and_margin_are_as_configured() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.capacity.warn_percent", "30.0");
    cluster.set("checks.capacity.critical_percent", "50");
    cluster.set("checks.capacity.clear_margin_percent", "5.0");
    cluster.ceph.capacity(recorded("18.2.7/status.used-30"));
    assert_eq!(
        cluster.subjects(),
        ["[prod] storage 34 % full (warning threshold 30 %)"]
    );
    cluster.ceph.capacity(recorded("18.2.7/status.used-50"));
    assert_eq!(
        cluster.subjects(),
        ["[prod] Today: storage 53 % full (critical threshold 50 %)"]
    );
    cluster.ceph.capacity(status_used(25.1));
    cluster.calms_down();
    assert!(cluster.subjects().is_empty());
    cluster.ceph.capacity(status_used(24.9));
    cluster.calms_down();
    assert_eq!(
        cluster.subjects(),
        ["[prod] storage back to 24 % (below 30 %)"]
    );
}

#[test]
fn threshold_is_exceeded_only_above_it_whatever_its_figures() {
    // 0.55 * 100.0 is 55.00000000000001 in binary floating point, 0.57 * 100.0 is
    // 56.99999999999999.
    let mut cluster = Cluster::new();
    for percent in [55, 57_u64] {
        cluster.set("checks.capacity.warn_percent", &format!("{percent}.0"));
        cluster.set("checks.capacity.critical_percent", "100");
        cluster.set("checks.capacity.clear_margin_percent", "0");
        for (used, alerts) in [(percent * 10_000_000, 0), (percent * 10_000_000 + 1, 1)] {
            cluster.ceph.capacity(status(used, 1_000_000_000, true));
            let run = cluster.run(&["check", "--dry-run", "--json"]);
            let found = run.exits(0).json()["alerts"].as_array().unwrap().len();
            assert_eq!(
                found, alerts,
                "{used} of 1000000000 bytes, threshold {percent} %"
            );
        }
    }
}

#[test]
fn meaningless_figures_leave_capacity_unknown() {
    for (answer, words) in [
        (status(0, 0, true), ["capacity", "bytes_total"]),
        (status(900, 1000, false), ["capacity", "manager"]),
        (recorded("16.2.15/status.mgr-down"), ["capacity", "manager"]),
    ] {
        let cluster = Cluster::for_story();
        cluster.ceph.capacity(status_used(61.0));
        assert_eq!(cluster.pass(0).len(), 1);
        cluster.ceph.capacity(answer);
        for _ in 0..3 {
            let run = cluster.run(&["check", "--json"]);
            run.exits(1).logs(&words);
            assert_eq!(check_named(&run.json(), "capacity")["state"], "unknown");
        }
        assert_eq!(cluster.relay.take_mails().len(), 0);
        cluster.ceph.capacity(status_used(61.0));
        assert!(cluster.pass(0).is_empty(), "it has been told before");
        cluster.ceph.capacity(status_used(50.0));
        cluster.calms_down();
        assert_eq!(
            cluster.subjects(),
            ["[prod] storage back to 50 % (below 60 %)"]
        );
    }
}

fn check_named(document: &serde_json::Value, name: &str) -> serde_json::Value {
    let checks = document["checks"].as_array().expect("checks");
    checks
        .iter()
        .find(|check| check["name"] == name)
        .unwrap_or_else(|| panic!("no {name} in {document}"))
        .clone()
}

#[test]
fn blind_passes_repeat_nothing_and_forget_nothing() {
    let mut cluster = Cluster::for_story();
    cluster.set("notify.blind_after", "\"10m\"");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.ceph.fails(1, "timed out");
    cluster
        .consul
        .fault_everywhere(&Fault::Status(500, "rpc error making call: EOF".to_owned()));
    for _ in 0..3 {
        assert!(cluster.pass(1).is_empty(), "this node may have no network");
    }
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.consul.heal();
    assert!(cluster.pass(0).is_empty(), "they know");
    cluster.ceph.fails(1, "timed out");
    assert!(cluster.pass(1).is_empty());
    cluster.ceph.healthy();
    cluster.calms_down();
    assert_eq!(cluster.subjects(), ["[prod] all OSDs are up again"]);
}

#[test]
fn one_check_that_fails_does_not_stop_the_others() {
    let cluster = Cluster::for_story();
    cluster.ceph.capacity(status_used(61.0));
    cluster.ceph.set_behaviour(
        Query::OsdTree,
        &Behaviour::Fail {
            stdout: Vec::new(),
            stderr: "[errno 13] RADOS permission denied".to_owned(),
            exit: 13,
        },
    );
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    let mut subjects: Vec<String> = cluster.pass(1).iter().map(Mail::subject).collect();
    subjects.sort();
    assert_eq!(
        subjects,
        [
            "[prod] Today: node down: node5",
            "[prod] Today: storage 61 % full (warning threshold 60 %); also node5 down"
        ]
    );
    cluster
        .check()
        .exits(1)
        .logs(&["osds", "[errno 13] RADOS permission denied"]);
}

#[test]
fn problem_fires_only_after_enough_consecutive_passes() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.osds.hold_passes", "3");
    cluster.set("checks.nodes.hold_passes", "2");
    let down = || cluster.ceph.situation("18.2.7", "one-osd-down");
    let up = || cluster.ceph.healthy();
    down();
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.pass(0).is_empty());
    up();
    assert!(
        cluster.pass(0).is_empty(),
        "nobody was told of it, so nobody is told that it is over"
    );
    down();
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.pass(0).is_empty());
    assert_eq!(cluster.subjects(), ["[prod] 1 OSD down on node2: osd.1"]);
    assert!(cluster.pass(0).is_empty());

    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    assert!(cluster.pass(0).is_empty());
    cluster.advance_time(SignedDuration::from_mins(10));
    assert!(cluster.subjects()[0].starts_with("[prod] Today: node down: node5"));
}

#[test]
fn blind_pass_does_not_count_as_consecutive() {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.osds.hold_passes", "2");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.fails(1, "internal error");
    assert!(cluster.pass(1).is_empty());
    assert!(cluster.pass(1).is_empty());
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.subjects(), ["[prod] 1 OSD down on node2: osd.1"]);
}

#[test]
fn no_monitor_is_reported_by_the_second_pass_and_other_errors_after_five_minutes() {
    for (error, minutes) in [("timed out", 1), ("internal error", 5)] {
        let cluster = Cluster::for_story();
        assert!(cluster.pass(0).is_empty());
        cluster.ceph.fails(1, error);
        for _ in 0..minutes {
            assert!(cluster.pass(1).is_empty(), "{error}");
            cluster.advance_time(SignedDuration::from_mins(1));
        }
        assert_eq!(cluster.pass(1).len(), 1, "{error}");
    }
}

#[test]
fn blindness_is_itself_an_alert_after_blind_after() {
    let mut cluster = Cluster::for_story();
    cluster.set("notify.blind_after", "\"6m\"");
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.fails(1, "timed out");
    assert!(cluster.pass(1).is_empty());
    cluster.advance_time(SignedDuration::from_mins(4));
    assert!(cluster.pass(1).is_empty());
    cluster.advance_time(SignedDuration::from_mins(2));
    let raised = cluster.pass(1);
    assert_eq!(raised.len(), 1);
    let subject = raised[0].subject();
    assert!(subject.contains("no monitor of Ceph answers"), "{subject}");
    cluster.advance_time(SignedDuration::from_mins(10));
    assert!(cluster.pass(1).is_empty());
    cluster.ceph.healthy();
    cluster.calms_down();
    assert_eq!(cluster.pass(0).len(), 1, "the all-clear");
    assert!(cluster.pass(0).is_empty());
}

#[test]
fn recovery_mails_can_be_turned_off() {
    let mut cluster = Cluster::for_story();
    cluster.set("notify.recovery", "false");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.ceph.capacity(status_used(61.0));
    assert_eq!(cluster.pass(0).len(), 2);
    cluster.ceph.healthy();
    cluster.calms_down();
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(
        cluster.pass(0).len(),
        1,
        "the incident before is over all the same"
    );
}

#[test]
fn reminder_is_sent_if_configured() {
    let mut cluster = Cluster::for_story();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.advance_time(SignedDuration::from_hours(48));
    assert!(cluster.pass(0).is_empty(), "off by default");
    cluster.set("notify.remind_every", "\"24h\"");
    let reminder = cluster.pass(0);
    assert_eq!(reminder.len(), 1);
    assert!(reminder[0].subject().contains("osd.1"));
    assert!(reminder[0].header("References").is_some());
    assert!(cluster.pass(0).is_empty());
    cluster.advance_time(SignedDuration::from_hours(47));
    assert!(cluster.pass(0).is_empty(), "the second one takes two days");
    cluster.advance_time(SignedDuration::from_hours(2));
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn disabled_check_makes_no_query() {
    let mut cluster = Cluster::new();
    cluster.set("checks.nodes.enabled", "false");
    cluster.set("checks.osds.enabled", "false");
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::Signal(9));
    cluster.consul.fault(NODES, Fault::Close);
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    cluster.ceph.capacity(status_used(61.0));
    assert_eq!(
        cluster.subjects(),
        ["[prod] storage 61 % full (warning threshold 60 %)"]
    );
    assert!(
        cluster
            .ceph
            .calls()
            .iter()
            .all(|call| !call.contains("osd tree"))
    );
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
fn mail_headers_are_as_documented() {
    let cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    let before = Timestamp::now();
    let mails = cluster.pass(0);
    let mail = &mails[0];
    is_for(mail, "ops@example.org");
    assert_eq!(mail.from, "storage@example.org");
    assert_eq!(
        mail.header("From").as_deref(),
        Some("PetaSAN <storage@example.org>")
    );
    assert_eq!(
        mail.header("Auto-Submitted"),
        None,
        "it would make no ticket"
    );
    assert_eq!(
        mail.header("X-Auto-Response-Suppress").as_deref(),
        Some("DR, OOF, AutoReply")
    );
    assert!(matches_wildcard(&mail.id(), "<*@*>"), "{}", mail.id());
    let date = mailparse::dateparse(&mail.header("Date").unwrap()).unwrap();
    assert!(
        (before.as_second()..=Timestamp::now().as_second()).contains(&date),
        "Date is when it was raised"
    );
    for line in mail.raw.split(|byte| *byte == b'\n') {
        assert!(line.len() <= 999, "RFC 5322, 2.1.1");
    }
}

#[test]
fn date_stays_that_of_the_alert_when_the_mail_leaves_late() {
    let cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.relay.fault(
        crate::support::relay::Stage::Mail,
        crate::support::relay::fault_reply("451 4.3.0 not now"),
    );
    assert!(cluster.pass(1).is_empty());
    let raised = Timestamp::now();
    cluster.advance_time(SignedDuration::from_hours(3));
    cluster.relay.heal();
    let mails = cluster.pass(0);
    let date = mailparse::dateparse(&mails[0].header("Date").unwrap()).unwrap();
    let age = raised.as_second() - date;
    assert!((3 * 3600..3 * 3600 + 60).contains(&age), "{age} s");
}

#[test]
fn consul_is_read_stale_without_a_leader() {
    let cluster = Cluster::for_story();
    cluster.consul.lose_leader();
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    cluster.check().exits(0).logs(&["leader"]);
    assert_eq!(
        cluster.relay.take_mails()[0].subject(),
        "[prod] Today: node down: node5"
    );
    let requests = cluster.consul.requests();
    let stale: Vec<bool> = requests
        .iter()
        .filter(|request| request.path == NODES)
        .map(crate::support::consul::Request::is_stale)
        .collect();
    assert_eq!(
        stale,
        [true],
        "another question has shown that there is none"
    );
}

#[test]
fn other_500_errors_cause_no_stale_read() {
    let cluster = Cluster::for_story();
    cluster.consul.fault_for(
        NODES,
        Reads::Default,
        Fault::Status(500, "internal error".to_owned()),
    );
    cluster
        .check()
        .exits(1)
        .logs(&["nodes", "500", "internal error"]);
}

#[test]
fn node_whose_entry_is_broken_is_named_and_the_others_still_count() {
    for broken in ["%%%", "bm90IEpTT04=", "W10="] {
        let cluster = Cluster::for_story();
        cluster.consul.recorded_members(include_str!(
            "../../fixtures/consul/members.node5-failed.json"
        ));
        cluster.consul.put_base64("PetaSAN/Nodes/node2", broken);
        cluster.check().exits(1).logs(&["PetaSAN/Nodes/node2"]);
        assert_eq!(
            cluster.relay.take_mails()[0].subject(),
            "[prod] Today: node down: node5",
            "{broken}"
        );
    }
}

#[test]
fn node_that_is_down_and_becomes_unreadable_stays_down() {
    let cluster = Cluster::for_story();
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.consul.put_base64("PetaSAN/Nodes/node5", "%%%");
    assert!(cluster.pass(1).is_empty(), "neither cleared nor told again");
    cluster.consul.five_nodes();
    cluster.calms_down();
    assert_eq!(cluster.subjects(), ["[prod] all nodes are up again"]);
}

/// There is no alert, but `status` must not say that all is well.
#[test]
fn node_whose_entry_cannot_be_read_is_named_as_not_watched() {
    let cluster = Cluster::for_story();
    assert!(cluster.pass(0).is_empty());
    cluster
        .consul
        .put("PetaSAN/Nodes/node2", &json!({"ip": "10.0.0.2"}));
    assert!(cluster.pass(1).is_empty());
    let told = "all 4 nodes are up";
    let status = cluster.run(&["status"]).exits(0).stdout.clone();
    assert!(!status.contains("all is well"), "{status}");
    assert!(status.contains(told), "{status}");
    assert!(status.contains("1 node not watched"), "{status}");
    let nodes = |arguments: &[&str]| {
        let document = cluster.run(arguments).json();
        document["checks"]
            .as_array()
            .unwrap()
            .iter()
            .find(|check| check["name"] == "nodes")
            .unwrap()
            .clone()
    };
    let check = nodes(&["check", "--dry-run", "--json"]);
    assert_eq!(check["state"], "ok");
    let text = cluster.run(&["check", "--dry-run"]).stdout;
    assert!(text.contains(told), "{text}");

    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    assert_eq!(cluster.pass(1).len(), 1);
    let summary = nodes(&["status", "--json"])["summary"].to_string();
    assert!(summary.contains("1 of 4 nodes down"), "{summary}");
    cluster.consul.five_nodes();
    cluster.calms_down();
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn ceph_answer_counts_if_the_process_hangs_afterwards() {
    let mut cluster = Cluster::new();
    cluster.set("ceph.timeout", "\"30s\"");
    // Consul has lost node5. Only Ceph's answer shows that it is up.
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    let status = recorded("18.2.7/status.healthy");
    let tree = tree(&[
        ("node1", &[(0, "up")]),
        ("node2", &[(1, "up")]),
        ("node3", &[(2, "up")]),
        ("node5", &[(3, "up")]),
    ]);
    cluster
        .ceph
        .set_behaviour(Query::Status, &Behaviour::AnswerAndHang(status.clone()));
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::AnswerAndHang(tree.clone()));
    let begun = Instant::now();
    let hanging = cluster.check();
    let took = begun.elapsed();
    assert!(took < Duration::from_secs(30), "it waited for the timeout");
    for words in ["node down", "ceph"] {
        assert!(hanging.line_with(&[words]).is_none(), "{hanging:?}");
    }
    assert_eq!(cluster.ceph.processes(), [""; 0], "nothing is left behind");

    // At the timeout, a complete answer counts and half of one does not.
    cluster.set("ceph.timeout", "\"2s\"");
    let ended = cluster.check();
    assert!(ended.line_with(&["ceph"]).is_none(), "{ended:?}");
    let half = tree[..tree.len() / 2].to_vec();
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::AnswerAndHang(half));
    cluster
        .check()
        .exits(1)
        .logs(&["ceph osd tree", "no answer within 2 s"]);
}

#[test]
fn ceph_answer_is_discarded_if_the_process_fails_afterwards() {
    let cluster = Cluster::new();
    let status = recorded("18.2.7/status.healthy");
    let soon = Duration::from_millis(500);
    let fails = Behaviour::AnswerAndFail(status, soon);
    cluster.ceph.set_behaviour(Query::Status, &fails);
    cluster.check().exits(1).logs(&["ceph status", "exit 1"]);
}

#[test]
fn no_nodes_in_consul_means_unknown_not_healthy() {
    let cluster = Cluster::for_story();
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    assert_eq!(cluster.pass(0).len(), 1);
    for number in 1..=5 {
        cluster
            .consul
            .delete(&format!("PetaSAN/Nodes/node{number}"));
    }
    assert!(cluster.pass(1).is_empty());
    cluster.check().exits(1).logs(&["nodes", "PetaSAN/Nodes/"]);
}

#[test]
fn ceph_and_consul_are_queried_concurrently() {
    let cluster = Cluster::new();
    // Each command answers only after the other one has started.
    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Meet(recorded("18.2.7/status.healthy")),
    );
    cluster.ceph.set_behaviour(
        Query::OsdTree,
        &Behaviour::Meet(recorded("18.2.7/osd-tree.healthy")),
    );
    cluster.check().exits(0).is_silent();

    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Wait(recorded("18.2.7/status.healthy")),
    );
    let running = cluster.start(&["check"]);
    cluster.consul.wait_for_request(MEMBERS);
    cluster.ceph.release();
    running.wait().exits(0).is_silent();
}

#[test]
fn previous_leader_queries_ceph_before_consul_confirms_the_role() {
    let mut cluster = Cluster::new();
    cluster.set("consul.timeout", "\"30s\"");
    cluster.check().exits(0);
    let before = cluster.consul.requests().len();
    cluster.consul.fault("/v1/agent/self", Fault::Hang);
    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Wait(recorded("18.2.7/status.healthy")),
    );
    let running = cluster.start(&["check"]);
    cluster.ceph.wait_for_waiting(Query::Status);
    assert!(cluster.consul.requests().len() <= before + 1);
    running.kill();
    cluster.ceph.release();
}

#[test]
fn cli_is_called_as_configured() {
    let mut cluster = Cluster::new();
    cluster.set("ceph.conf", "\"/etc/ceph/other.conf\"");
    cluster.set("ceph.name", "\"client.petanotify\"");
    cluster.set("ceph.keyring", "\"/etc/ceph/other.keyring\"");
    cluster.set(
        "ceph.command",
        &format!(
            "[\"{}\", \"--setuser\", \"ceph\"]",
            cluster.ceph.command().display()
        ),
    );
    cluster.check().exits(0);
    let calls = cluster.ceph.calls();
    assert_eq!(calls.len(), 3);
    for call in calls {
        assert!(call.starts_with("--setuser ceph "), "{call}");
        for part in [
            "/etc/ceph/other.conf",
            "client.petanotify",
            "/etc/ceph/other.keyring",
            "--connect-timeout",
            "json",
        ] {
            assert!(call.contains(part), "no {part} in {call}");
        }
    }
}

#[test]
fn cluster_name_defaults_to_petasan_name_or_datacenter() {
    let mut named = Cluster::for_story();
    named.unset("cluster.name");
    let info = json!({"name": "backup", "storage_engine": "bluestore"});
    named.consul.put("PetaSAN/Cluster_info", &info);
    named.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(named.subjects(), ["[backup] 1 OSD down on node2: osd.1"]);

    let mut cluster = Cluster::for_story();
    cluster.unset("cluster.name");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.subjects(), ["[petasan] 1 OSD down on node2: osd.1"]);
    cluster.consul.fault_everywhere(&Fault::Close);
    cluster.ceph.capacity(status_used(61.0));
    let mails = cluster.pass(1);
    assert!(
        mails[0].subject().starts_with("[petasan] "),
        "the last name known"
    );

    let mut unnamed = Cluster::for_story();
    unnamed.unset("cluster.name");
    unnamed.consul.fault_everywhere(&Fault::Close);
    unnamed.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(
        unnamed.pass(1)[0].subject(),
        "[ceph] 1 OSD down on node2: osd.1"
    );
}

#[test]
fn consul_is_asked_with_the_token() {
    let mut cluster = Cluster::for_story();
    cluster.consul.require_token("t0ken-of-the-day");
    cluster.check().exits(1).logs(&["403", "Permission denied"]);
    let file = cluster.file("token", "t0ken-of-the-day\n", 0o600);
    cluster.set("consul.token_file", &format!("\"{}\"", file.display()));
    cluster.check().exits(0).is_silent();
    let shown = cluster.run(&["-vv", "check", "--json"]);
    assert!(!shown.exits(0).stderr.contains("t0ken-of-the-day"));
}

#[test]
fn many_osds_at_once_make_one_mail() {
    let cluster = Cluster::for_story();
    let hosts: Vec<String> = (0..20).map(|host| format!("host{host}")).collect();
    let osds: Vec<Vec<(u32, &str)>> = (0..20)
        .map(|host| {
            (0..25)
                .map(|osd| (host * 25 + osd, if host < 10 { "down" } else { "up" }))
                .collect()
        })
        .collect();
    let layout: Vec<(&str, &[(u32, &str)])> = hosts
        .iter()
        .zip(&osds)
        .map(|(host, osds)| (host.as_str(), osds.as_slice()))
        .collect();
    cluster.ceph.osds(tree(&layout));
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    let subject = mails[0].subject();
    assert!(
        subject.starts_with("[prod] Today: 250 OSDs down on "),
        "{subject}"
    );
    assert!(subject.len() < 120, "{subject}");
}
