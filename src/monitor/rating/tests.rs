//! Plays failures a minute at a time, and reads the mails.

// A story names each of its mails `mail`.
#![allow(clippy::unwrap_used, clippy::shadow_unrelated)]

use jiff::SignedDuration;

use crate::config::{CheckName, Language, Severity};
use crate::facts::HealthSeverity::{Error, Warning};
use crate::facts::{
    Flag, Gateway, GatewayKind, GatewayZone, HealthCheck, HealthSeverity, IscsiDisk, IscsiPath,
    Stop,
};
use crate::mail::render::webhook_message::WebhookMessage;
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::Urgency;
use crate::report::verdict::{Level, Verdict};
use crate::tests::play::{Play, at};
use crate::wording::answers::AnswerWriter;

/// A cluster that was healthy at 02:00.
struct Night(Play);

impl Night {
    fn new() -> Night {
        Night::of(Play::small())
    }

    fn of(play: Play) -> Night {
        Night(play.with(|it| it.pool.min_size = 2).told("02:00"))
    }

    fn then(&mut self, change: impl FnOnce(Play) -> Play) -> &mut Self {
        self.0 = change(self.0.clone());
        self
    }

    /// Unlike [`Play::reports`], this keeps the default settings.
    fn reports(&mut self, severity: HealthSeverity, code: &str, summary: &str) -> &mut Self {
        let summary = summary.to_owned();
        let checks = &mut self.0.health.checks;
        checks.insert(code.to_owned(), HealthCheck { severity, summary });
        self
    }

    fn clears(&mut self) -> &mut Self {
        self.0.health.checks.clear();
        self
    }

    /// Returns each mail in one line: its time, subject and text.
    fn minutes(&mut self, number: u32) -> Vec<String> {
        let mut mails = Vec::new();
        for _ in 0..number {
            let time = self.0.now + SignedDuration::from_mins(1);
            let planned = self.0.clone().pass(&time.to_string());
            for mail in planned.due() {
                let sender = planned.sender(Language::English);
                let message = WebhookMessage::new(&planned.notice(&mail), &sender);
                let text = format!(
                    "{} {} {} incident {}",
                    time.strftime("%H:%M"),
                    message.subject,
                    message.text,
                    message.incident
                );
                mails.push(text.split_whitespace().collect::<Vec<_>>().join(" "));
            }
            self.then(|it| it.told(&time.to_string()));
            // A node that loads the state must say what the pass has said.
            let cluster = &self.0.state.cluster;
            let mut loaded: Cluster = serde_json::from_value(serde_json::json!(cluster)).unwrap();
            loaded.reassess();
            assert_eq!(loaded.assessment(), cluster.assessment());
        }
        mails
    }

    #[track_caller]
    fn only_mail(&mut self, minutes: u32) -> String {
        let mut mails = self.minutes(minutes);
        assert_eq!(mails.len(), 1, "{mails:#?}");
        mails.remove(0)
    }

    fn answers(&self) -> String {
        let sender = self.0.sender(Language::English);
        let writer = AnswerWriter {
            unheard_topic: None,
            cluster: &self.0.state.cluster,
            counted: self.0.state.cluster.assessment(),
            catalog: &sender.catalog,
            zone: &sender.zone,
        };
        let lines = writer.impact_lines().into_iter().map(|(_, text)| text);
        let all = [writer.urgent(false)].into_iter().chain(lines);
        all.collect::<Vec<_>>().join(" | ")
    }

    fn verdict(&self) -> (Level, String) {
        let catalog = self.0.sender(Language::English).catalog;
        Verdict::of(&self.0.state, &catalog)
            .unwrap()
            .report(self.0.now)
    }
}

#[track_caller]
fn assert_says(text: &str, said: &[&str], unsaid: &[&str]) {
    for words in said {
        assert!(text.contains(words), "no {words:?} in {text}");
    }
    for words in unsaid {
        assert!(!text.contains(words), "{words:?} in {text}");
    }
}

/// osd.1 failed at 02:01, and osd.13 has blocked clients since 02:04.
fn blocked(play: Play) -> Night {
    let mut night = Night::of(play);
    night.then(|it| it.down("osd.1")).minutes(3);
    let mail = night.then(|it| it.down("osd.13")).only_mail(2);
    assert_says(&mail, &["Urgent: yes, now.", "Clients: cannot reach"], &[]);
    night
}

#[test]
fn urgency_is_that_of_the_cluster_whatever_the_mail_is_about() {
    let mut night = Night::new();
    night
        .reports(Error, "OSD_FULL", "1 full osd(s)")
        .only_mail(1);
    let mail = night.then(|it| it.down("osd.1")).only_mail(1);
    assert_says(
        &mail,
        &["osd.1", "Urgent: yes, now.", "Clients: cannot write"],
        &[],
    );
    // The thread about space takes "now" back, and the other one need not.
    let mail = night.clears().only_mail(8);
    assert_says(&mail, &["room again", "Urgent: no"], &[]);
}

#[test]
fn urgent_problem_of_the_other_topic_leads_the_mail() {
    let mut night = Night::new();
    let summary = "mon node1 is very low on available space";
    night.reports(Error, "MON_DISK_CRIT", summary).only_mail(3);
    let mail = night.then(|it| it.used(612)).only_mail(1);
    let said = [
        "61 % full",
        "] URGENT: a monitor's disk is almost full: node1; also storage",
        "Urgent: yes, now. Cause: monitor node1 may stop soon",
        "1. Make room for monitor node1",
    ];
    assert_says(&mail, &said, &[]);
}

#[test]
fn harm_that_is_over_makes_nothing_urgent() {
    let mut night = Night::new();
    night.reports(Warning, "OSDMAP_FLAGS", "pauserd,pausewr flag(s) set");
    assert_eq!(night.minutes(1), [""; 0]);
    night.clears().minutes(1);
    assert_eq!(night.verdict().0, Level::Ok);
    let mail = night.then(|it| it.down("osd.1")).only_mail(1);
    assert_says(
        &mail,
        &["Urgent: no", "can read and write everything."],
        &["again since"],
    );
}

#[test]
fn whoever_was_woken_hears_when_clients_work_again() {
    let critical = Play::small().with(|it| it.recipient.severity = Severity::Critical);
    let asleep = Play::small().with(|it| it.recipient.quiet_hours = "22:00-07:00".parse().ok());
    for (play, subject) in [
        (Play::small(), "no longer urgent, but 1 OSD down"),
        (asleep, "no longer urgent, but 1 OSD down"),
        (critical, "no longer critical: 1 OSD down"),
    ] {
        let mut night = blocked(play);
        assert_eq!(night.then(|it| it.up("osd.13")).minutes(1), [""; 0]);
        assert_eq!(night.0.state.cluster.assessment().urgency(), Urgency::No);
        let said = [
            "02:09 ",
            subject,
            "Urgent: no",
            "after 2 min: osd.13 is up again",
        ];
        assert_says(&night.only_mail(30), &said, &[]);
    }
}

#[test]
fn relief_keeps_the_thread_open_for_an_all_clear_that_has_to_wait() {
    let mut night = blocked(Play::small());
    night
        .0
        .health
        .pg_states
        .insert("active+undersized+degraded".to_owned(), 1);
    let mail = night.then(|it| it.up("osd.1 osd.13")).only_mail(4);
    assert_eq!(night.minutes(16).len(), 0);
    assert_says(
        &mail,
        &["] no longer urgent: clients are served Urgent: not now"],
        &[],
    );
    night.0.health.pg_states.clear();
    assert_says(
        &night.only_mail(5),
        &["all OSDs are up again", "Urgent: no."],
        &[],
    );
}

#[test]
fn all_clear_after_a_relief_is_still_that_of_a_critical_outage() {
    let asleep = Play::small().with(|it| it.recipient.quiet_hours = "22:00-07:00".parse().ok());
    let mut night = blocked(asleep);
    let relief = night.then(|it| it.up("osd.13")).only_mail(20);
    assert_says(&relief, &["no longer urgent"], &[]);
    let over = night.0.up("osd.1").pass("02:40").pass("02:45");
    let due = over.due();
    assert_eq!(due.len(), 1, "quiet hours must not hold it");
    assert_eq!(over.notice(&due[0]).severity(), Severity::Critical);
}

#[test]
fn third_urgent_spell_in_two_hours_rests_for_an_hour() {
    let mut night = Night::new();
    night.then(|it| it.down("osd.1")).minutes(12);
    let mut reliefs = Vec::new();
    for _ in 0..3 {
        night.reports(Warning, "OSDMAP_FLAGS", "pauserd,pausewr flag(s) set");
        assert_says(&night.only_mail(2), &["Urgent: yes"], &[]);
        reliefs.push(night.clears().minutes(10).len());
    }
    assert_eq!(reliefs, [1, 1, 0]);
    assert_says(&night.only_mail(55), &["no longer urgent"], &[]);
}

#[test]
fn losing_the_manager_lowers_no_urgency() {
    let mut night = blocked(Play::small());
    (night.0.health.is_stale, night.0.usage.mgr_available) = (true, false);
    night.then(|it| it.up("osd.13")).minutes(2);
    let said = ["yes, now | unknown; when last checked, they could not reach"];
    assert_says(&night.answers(), &said, &[]);
}

#[test]
fn pool_that_lacked_a_place_is_in_doubt_after_one_more_failure() {
    let mut night = Night::of(Play::of((1..=3).map(|it| format!("node{it}")), 1));
    night.then(|it| it.out("osd.0")).minutes(2);
    (night.0.health.is_stale, night.0.usage.mgr_available) = (true, false);
    let mail = night.then(|it| it.down("osd.1")).only_mail(1);
    assert_says(
        &mail,
        &["yes, now", "may not reach part of the data in pool vms"],
        &[],
    );
}

#[test]
fn no_repair_is_promised_without_room() {
    let mut night = Night::new();
    night
        .reports(Warning, "OSD_BACKFILLFULL", "1 backfillfull osd(s)")
        .minutes(1);
    let two_each = Play::of((1..=3).map(|it| format!("node{it}")), 2).used(510);
    for mut night in [night, Night::of(two_each)] {
        let mail = night.then(|it| it.down("osd.1")).only_mail(1);
        assert_says(&mail, &["may have no room"], &["after 10 min"]);
    }
}

#[test]
fn promise_that_a_later_flag_breaks_is_corrected_once() {
    let mut night = Night::new();
    assert_says(
        &night.then(|it| it.down("node5")).only_mail(6),
        &["after 10 min"],
        &[],
    );
    night.0.maintenance.flags.insert(Flag::Noout);
    let said = [
        "02:17 ",
        "node5; Ceph does not restore",
        "Because of noout, Ceph does not restore",
    ];
    assert_says(&night.only_mail(120), &said, &[]);
    // It failed before the flag was set, so no maintenance has kept it away.
    night.0.maintenance.flags.clear();
    assert_eq!(night.minutes(10), [""; 0]);
}

#[test]
fn osd_that_fails_again_after_a_maintenance_has_been_back() {
    let mut night = Night::new();
    night.0.maintenance.flags.insert(Flag::Noout);
    night.then(|it| it.down("osd.1")).minutes(2);
    night.0.maintenance.flags.clear();
    night.then(|it| it.up("osd.1")).minutes(1);
    let mails = night.then(|it| it.down("osd.1")).minutes(9);
    assert_says(&mails.concat(), &[], &["not back", "maintenance"]);
}

#[test]
fn slow_requests_of_a_dead_osd_keep_no_client_waiting() {
    let mut night = Night::new();
    let summary = "23 slow ops, oldest one blocked for 251 sec, osd.7 has slow ops";
    assert_says(
        &night.reports(Warning, "SLOW_OPS", summary).only_mail(4),
        &["yes, now"],
        &[],
    );
    let mail = night
        .then(|it| it.stopped("osd.7", Stop::Ended))
        .only_mail(15);
    assert_says(&mail, &["Urgent: no", "restarting the manager clears"], &[]);
    night.then(|it| it.removed("osd.7")).minutes(2);
    assert_says(&night.answers(), &["no, nobody"], &[]);
}

#[test]
fn iscsi_disks_must_be_known_to_work() {
    let path = IscsiPath {
        node: Some("node1".to_owned()),
        is_served: true,
    };
    let disk = IscsiDisk {
        paths: vec![path],
        ..IscsiDisk::default()
    };
    let play = Play::small().with(|it| it.iscsi.disks = [("00001".to_owned(), disk)].into());
    let mut night = Night::of(play.clone());
    night
        .then(|it| it.blind(&[CheckName::Nodes], "Consul: connection refused"))
        .minutes(1);
    assert_says(
        &night.answers(),
        &["iSCSI disks are not checked"],
        &["can read"],
    );
    let mut night = Night::of(play);
    night.0.iscsi.disks.get_mut("00001").unwrap().paths[0].is_served = false;
    night.minutes(1);
    assert_says(
        &night.answers(),
        &["iSCSI disk 00001, which no node serves"],
        &[],
    );
}

#[test]
fn margin_is_given_only_where_counting_is_right_and_data_at_stake() {
    type Change = fn(&mut Play);
    let changes: [(Change, bool); 4] = [
        (|_| {}, true),
        (|it| it.pool.is_count_unsafe = true, false),
        (|it| it.pool.name = ".mgr".to_owned(), false),
        (
            |it| _ = it.space.empty_pools.insert("vms".to_owned()),
            false,
        ),
    ];
    for (change, has_margin) in changes {
        let mut night = Night::of(Play::small().with(change));
        let mail = night.then(|it| it.down("osd.1")).only_mail(1);
        assert_eq!(mail.contains("2 of 3 copies left"), has_margin, "{mail}");
    }
}

#[test]
fn own_pool_of_ceph_alone_wakes_nobody() {
    let mut night = Night::of(Play::small().with(|it| it.pool.name = ".mgr".to_owned()));
    let mail = night.then(|it| it.down("osd.1 osd.13")).only_mail(3);
    assert_says(
        &mail,
        &["but today", "only Ceph's own pool .mgr is blocked"],
        &[],
    );
    // The answer about the pools is older than this group.
    night.0.health.pg_states.insert("peered".to_owned(), 1);
    assert_says(&night.only_mail(1), &["yes, now"], &[]);
}

#[test]
fn margin_follows_a_change_of_the_pool() {
    let mut night = Night::new();
    night.0.maintenance.flags.insert(Flag::Noout);
    night.then(|it| it.down("osd.1")).minutes(30);
    (night.0.pool.size, night.0.health.osd_epoch) = (4, 1);
    night.minutes(1);
    assert_says(&night.answers(), &["3 of 4 copies left"], &[]);
}

#[test]
fn each_osd_and_gateway_has_its_own_times() {
    let mut night = Night::new();
    night.then(|it| it.down("osd.1")).minutes(20);
    night.then(|it| it.down("osd.4")).minutes(15);
    let mail = night.then(|it| it.up("osd.1 osd.4")).only_mail(5);
    assert_says(
        &mail,
        &["after 35 min: osd.1 is", "after 15 min: osd.4 is"],
        &[],
    );

    let running = |hosts: &'static [&str]| {
        let gateways = hosts.iter().map(|host| Gateway {
            host: Some((*host).to_owned()),
            id: None,
            zone: None,
        });
        let running = [(GatewayKind::Iscsi, gateways.collect())];
        |play: Play| play.with(|it| it.health.gateways = Some(running.into()))
    };
    let mut night = Night::of(running(&["gw1", "gw2"])(Play::small()));
    night.then(running(&["gw2"])).minutes(30);
    let said = [
        "Down since 02:01 UTC (31 min): gw1.",
        "Down since 02:31 UTC (1 min): gw2.",
    ];
    assert_says(&night.then(running(&[])).only_mail(2), &said, &[]);
}

/// Lets these S3 gateways run, each written as `host@realm/zone`.
fn s3(gateways: &'static str) -> impl FnOnce(Play) -> Play {
    let running = gateways.split_whitespace().map(|it| {
        let (host, id) = it.split_once('@').unwrap();
        let (realm, name) = id.split_once('/').unwrap();
        Gateway {
            host: Some(host.to_owned()),
            id: None,
            zone: Some(GatewayZone {
                id: id.to_owned(),
                name: name.to_owned(),
                realm: Some(realm.to_owned()),
            }),
        }
    });
    let running = [(GatewayKind::Rgw, running.collect())];
    |play| play.with(|it| it.health.gateways = Some(running.into()))
}

const THREE_ZONES: &str = "node1@r/east node2@r/west node3@r/north";

/// The zone `north` lost its gateway at 02:01.
fn without_north() -> Night {
    let mut night = Night::of(s3(THREE_ZONES)(Play::small()));
    let mail = night.then(s3("node1@r/east node2@r/west")).only_mail(20);
    let said = [
        "02:02 [prod] URGENT: no S3 gateway of zone north is running: node3",
        "Urgent: yes, now.",
        "Clients: cannot use S3 in zone north, because",
    ];
    assert_says(&mail, &said, &["east"]);
    night
}

#[test]
fn each_zone_that_loses_its_gateways_is_new_harm() {
    let mut night = without_north();
    // As many gateways are missing as before.
    let mail = night.then(s3("node1@r/east node3@r/north")).only_mail(2);
    assert_says(
        &mail,
        &["] URGENT: no S3 gateway of zone west", "yes, now"],
        &["north"],
    );
    let mail = night.then(s3("node3@r/north")).only_mail(2);
    assert_says(&mail, &["cannot use S3 in zones east, west, because"], &[]);
    let moved = s3("node4@r/east node2@r/west node3@r/north");
    let mail = night.then(moved).only_mail(70);
    assert_says(&mail, &["all S3 gateways are up again"], &[]);
}

#[test]
fn acknowledgement_covers_only_the_zones_that_were_lost_by_then() {
    let mut night = without_north();
    night.then(|it| it.acknowledged(Category::Health, None));
    assert_eq!(night.minutes(20), [""; 0]);
    assert_says(&night.answers(), &["cannot use S3 in zone north"], &[]);
    night.then(s3("node1@r/east"));
    assert_says(&night.only_mail(5), &["west", "yes, now"], &[]);
}

#[test]
fn subject_names_the_zone_of_a_dead_node_even_if_that_is_silenced() {
    for silenced in ["node3", "node5"] {
        let mut night = Night::of(s3(THREE_ZONES)(Play::small()));
        night.then(|it| it.silence(silenced, "05:00", None).down("node3"));
        let mails = night.then(s3("node1@r/east node2@r/west")).minutes(3);
        let (subject, text) = mails.last().unwrap().split_once("Urgent:").unwrap();
        assert_says(subject, &["zone north"], &[]);
        assert_says(text, &["yes, now"], &[]);
    }
}

#[test]
fn zone_is_named_only_as_far_as_needed() {
    for (before, after, said) in [
        (
            "node1@r/east",
            "",
            "cannot use S3, because no gateway is running",
        ),
        (
            "node1@r/east node2@s/east",
            "node1@r/east",
            "S3 in zone s/east,",
        ),
        (
            "node1@r/east node2@r/east node3@r/west",
            "node1@r/east node3@r/west",
            "1 of 2 S3 gateways of zone east down",
        ),
    ] {
        let mut night = Night::of(s3(before)(Play::small()));
        assert_says(&night.then(s3(after)).only_mail(20), &[said], &[]);
    }
}

#[test]
fn silence_of_a_machine_covers_no_other_with_the_same_first_label() {
    let names = (1..=5).map(|it| format!("ceph.dc{it}.example.org"));
    let play = Play::of(names, 2).silence("ceph.dc1.example.org", "05:00", None);
    for (host, mails) in [("ceph.dc1.example.org", 0), ("ceph.dc2.example.org", 1)] {
        let mut night = Night::of(play.clone());
        assert_eq!(
            night.then(|it| it.down(host)).minutes(3).len(),
            mails,
            "{host}"
        );

        let (mut night, code) = (Night::of(play.clone()), "CEPHADM_HOST_CHECK_FAILED");
        night.then(|it| it.detailed(code, &format!("host {host} (192.0.2.2) failed check")));
        night.reports(Warning, code, "1 hosts fail cephadm check");
        assert_eq!(night.minutes(70).len(), mails, "{host}");
    }
}

#[test]
fn days_without_a_check_are_no_days_of_outage() {
    let mut night = Night::new();
    night.then(|it| it.down("osd.1")).minutes(6);
    night.0.now = at("2026-11-27T02:00:00Z");
    let mail = night.then(|it| it.up("osd.1")).only_mail(5);
    assert_says(
        &mail,
        &["02:06 UTC and 02:01 UTC, after at least 5 min"],
        &["4 d"],
    );
}

#[test]
fn all_clear_has_the_incident_id_of_its_alert() {
    let mut night = Night::new();
    night.0.recipient.quiet_hours = "02:05-03:00".parse().ok();
    let id = "incident outage-20261123T020100Z";
    assert_says(&night.then(|it| it.down("osd.1")).only_mail(5), &[id], &[]);
    night.then(|it| it.up("osd.1")).minutes(10);
    night.then(|it| it.down("osd.2")).minutes(5);
    let mail = night.then(|it| it.up("osd.2")).only_mail(45);
    assert_says(
        &mail,
        &[id, "after 5 min: osd.1", "after 5 min: osd.2"],
        &[],
    );
}

#[test]
fn mail_that_quiet_hours_held_claims_no_failed_delivery() {
    let mut night = Night::new();
    night.0.recipient.quiet_hours = "02:00-02:30".parse().ok();
    night.then(|it| it.down("osd.1")).minutes(5);
    let mail = night.then(|it| it.up("osd.1")).only_mail(30);
    assert_says(&mail, &["quiet hours"], &["could be delivered"]);
}

#[test]
fn warning_that_is_always_too_short_gets_one_calm_mail_within_an_hour() {
    let mut night = Night::new();
    let mut mails = Vec::new();
    for _ in 0..12 {
        mails.extend(
            night
                .reports(Warning, "MON_CLOCK_SKEW", "clock skew detected")
                .minutes(5),
        );
        mails.extend(night.clears().minutes(10));
    }
    assert_eq!(mails.len(), 1, "{mails:#?}");
    assert_says(
        &mails[0],
        &[
            "02:46 ",
            "clocks differ",
            "Urgent: no",
            "4 times since 02:01",
        ],
        &[],
    );
}

#[test]
fn reboot_under_a_silence_is_ok_and_names_the_node_first() {
    let three = Play::of((1..=3).map(|it| format!("node{it}")), 4);
    let mut night = Night::of(three.silence("node2", "03:00", None));
    assert_eq!(night.then(|it| it.down("node2")).minutes(5), [""; 0]);
    let (level, line) = night.verdict();
    assert_eq!(level, Level::Ok, "{line}");
    assert_says(
        &line,
        &["prod: silenced: node down: node2; 33 % of the copies are missing"],
        &[],
    );
    night.then(|it| it.down("osd.0")).minutes(1);
    assert_eq!(night.verdict().0, Level::Critical);
}

#[test]
fn osds_of_a_critical_storage_that_become_nearly_full_are_one_mail() {
    let mut night = Night::new();
    night.then(|it| it.used(870));
    let mails = (1..=8).flat_map(|number| {
        let summary = format!("{number} nearfull osd(s)");
        night.reports(Warning, "OSD_NEARFULL", &summary).minutes(2)
    });
    assert_eq!(mails.count(), 1);
}

#[test]
fn osd_that_went_out_unwatched_does_not_count_as_restored() {
    let mut night = Night::new();
    (night.0.health.is_stale, night.0.usage.mgr_available) = (true, false);
    night.then(|it| it.down("osd.1")).minutes(15);
    night.then(|it| it.down("osd.13")).minutes(15);
    assert_says(&night.answers(), &["yes, now | may not reach"], &[]);
}

#[test]
fn calm_mail_about_space_makes_returning_harm_news() {
    let mut night = Night::new();
    let paused = "pauserd,pausewr flag(s) set";
    night.reports(Warning, "OSDMAP_FLAGS", paused).only_mail(2);
    let mail = night.clears().then(|it| it.used(700)).only_mail(1);
    assert_says(&mail, &["Urgent: no"], &[]);
    let mail = night.reports(Warning, "OSDMAP_FLAGS", paused).only_mail(2);
    assert_says(&mail, &["Urgent: yes"], &[]);
}

#[test]
fn storage_that_is_full_again_after_a_calm_mail_is_news() {
    let mut night = Night::new();
    night
        .reports(Error, "OSD_FULL", "1 full osd(s)")
        .only_mail(1);
    let mail = night.clears().then(|it| it.down("osd.1")).only_mail(1);
    assert_says(&mail, &["Urgent: no"], &[]);
    let mail = night
        .reports(Error, "OSD_FULL", "1 full osd(s)")
        .only_mail(3);
    assert_says(&mail, &["refuses writes", "Urgent: yes"], &[]);
}

#[test]
fn muting_a_warning_frees_no_client() {
    let mut night = blocked(Play::small());
    night.0.health.muted.insert("PG_AVAILABILITY".to_owned());
    assert_eq!(night.minutes(10), [""; 0]);
    assert_says(
        &night.answers(),
        &["yes, now", "cannot reach"],
        &["can read"],
    );
}

#[test]
fn osd_under_noup_is_not_said_to_have_ended() {
    for (flags, has_ended) in [(vec![], true), (vec![Flag::Noup], false)] {
        let mut night = Night::new();
        night.0.maintenance.flags.extend(flags);
        let mail = night
            .then(|it| it.stopped("osd.1", Stop::Ended))
            .only_mail(1);
        assert_eq!(mail.contains("process of osd.1 ended"), has_ended, "{mail}");
    }
}
