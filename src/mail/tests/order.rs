//! A mail reads from top to bottom, and its first step helps.

use super::{PLAYED, html};
use crate::config::{CheckName, Language};
use crate::facts::HealthSeverity::{Error, Warning};
use crate::facts::{Balancer, Flag, HealthCheck, NO_KEYS, OsdId, Quota, Stop};
use crate::mail::compose::render_parts;
use crate::mail::render::webhook_message::WebhookMessage;
use crate::tests::play::Play;
use crate::tr;

const LANGUAGES: [Language; 3] = [Language::English, Language::German, Language::Chinese];

/// Returns the subject and the text of the last mail that is due, in one line.
pub(super) fn mail(play: &Play) -> String {
    let due = play.due().pop().unwrap();
    let message = WebhookMessage::new(&play.notice(&due), &play.sender(Language::English));
    let words = [message.subject, message.text].join(" ");
    words.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[track_caller]
pub(super) fn assert_in_order(text: &str, expected: &[&str]) {
    let mut rest = text;
    for words in expected {
        let found = rest.split_once(words);
        rest = found
            .unwrap_or_else(|| panic!("no {words:?} in its place in {text}"))
            .1;
    }
}

#[track_caller]
fn assert_first_step_is_early(name: &str, play: &Play) {
    for language in LANGUAGES {
        let sender = play.sender(language);
        let (text, _) = render_parts(&play.notice(&play.due()[0]), &sender);
        let catalog = &sender.catalog;
        assert!(
            text.starts_with(&tr!(catalog, "answer-urgent")),
            "{name}: {text}"
        );
        let heading = tr!(catalog, "heading", heading = tr!(catalog, "heading-steps"));
        let place = text.lines().position(|it| it == heading);
        assert!(place.is_none_or(|it| it + 2 <= 12), "{name}: {text}");
    }
}

#[test]
fn urgency_is_in_line_1_and_the_first_step_within_12_lines() {
    for (name, play, _) in PLAYED.iter() {
        assert_first_step_is_early(name, play);
    }
}

#[test]
fn answers_that_are_too_long_follow_the_steps() {
    let play = Play::small().with(|it| it.pool.name = "long-name-".repeat(6));
    let play = play
        .stopped("osd.1 osd.13 osd.25", Stop::Silent)
        .pass("02:14");
    assert_first_step_is_early("long names", &play);
    for label in ["Cause:", "Clients:", "Data:", "Do not wipe"] {
        assert_eq!(mail(&play).matches(label).count(), 1, "{label}");
    }
}

#[test]
fn html_pads_only_table_cells_and_needs_no_fixed_layout() {
    for (name, play, pending) in PLAYED.iter() {
        let html = html(play, pending, Language::English);
        let (_, body) = html.split_once("</head>").unwrap();
        assert!(!body.contains("table-layout"), "{name}");
        for tag in body.split('<').filter(|it| it.contains("padding:")) {
            assert!(tag.starts_with("td"), "{name}: <{tag}");
        }
    }
}

#[test]
fn osds_that_failed_last_are_started_first_and_none_is_left_out() {
    let mut play = Play::small();
    for (osd, time) in [("osd.13", "02:00"), ("osd.50", "02:04"), ("osd.1", "02:08")] {
        play = play.stopped(osd, Stop::Ended).pass(time);
    }
    let play = play
        .told("02:09")
        .stopped("osd.30", Stop::Ended)
        .pass("02:14")
        .pass("02:30");
    let expected = [
        "First: 1. Start 4 OSDs",
        "@30 # node3",
        "@1 # node1",
        "@50 # node5",
        "@13 # node2",
    ];
    assert_in_order(&mail(&play), &expected);
    assert_in_order(
        &mail(&play),
        &["Down: node1", "node2", "node3", "osd.30 (new)", "node5"],
    );
    assert_eq!(mail(&play).matches("(new)").count(), 1);
}

#[test]
fn silenced_osd_gets_its_step_while_clients_wait_for_it() {
    let planned = Play::small()
        .silence("osd.1", "06:00", None)
        .stopped("osd.1", Stop::Orderly);
    let play = planned
        .told("02:00")
        .stopped("osd.30", Stop::Ended)
        .pass("02:14");
    assert_in_order(
        &mail(&play),
        &["start ceph-osd@30", "start ceph-osd@1 ", "(silenced)"],
    );
}

#[test]
fn step_that_unblocks_clients_comes_first_even_from_another_thread() {
    let paused = Play::small().reports(Warning, "OSDMAP_FLAGS", "pauserd,pausewr flag(s) set");
    let full = Play::small().reports(Error, "OSD_FULL", "1 full osd(s)");
    for (play, command) in [(paused, "ceph osd unpause"), (full, "set-full-ratio")] {
        let play = play
            .told("02:00")
            .told("02:01")
            .stopped("osd.1", Stop::Ended)
            .pass("02:14");
        assert_in_order(&mail(&play), &["First: 1.", command, "start ceph-osd@1"]);
    }
}

#[test]
fn equal_crashes_that_are_learnt_later_are_worth_a_mail_and_blame_no_disk() {
    let osds = "osd.1 osd.2";
    let told = Play::small().stopped(osds, Stop::Ended).told("02:14");
    let play = told
        .crashed(osds, "02:13", None)
        .failing_at(osds, "A.cc: 1: FAILED")
        .pass("02:25");
    assert_in_order(
        &mail(&play),
        &["the same error", "known bug", "Crash, 2 times: A.cc"],
    );
    assert!(!mail(&play).contains("SEAGATE"));
    assert!(play.told("02:26").pass("02:40").due().is_empty());
}

#[test]
fn no_disk_is_named_when_a_whole_host_is_silent() {
    let small =
        Play::of((1..=5).map(|it| format!("node{it}")), 2).with(|it| it.checks.nodes = None);
    for (osds, is_named) in [("osd.0-1", false), ("osd.0", true)] {
        let play = small.clone().stopped(osds, Stop::Silent).pass("02:14");
        assert_eq!(mail(&play).contains("SEAGATE"), is_named, "{}", mail(&play));
    }
}

#[test]
fn noout_is_lifted_only_if_that_starts_the_repair() {
    for (hosts, helps) in [(3, false), (5, true)] {
        let play = Play::of((1..=hosts).map(|it| format!("node{it}")), 1)
            .stopped("osd.0", Stop::Ended)
            .pass("02:13")
            .with(|it| _ = it.maintenance.flags.insert(Flag::Noout))
            .reports(Warning, "OSDMAP_FLAGS", "noout flag(s) set")
            .pass("02:14");
        assert_eq!(
            mail(&play).contains("unset noout"),
            helps,
            "{}",
            mail(&play)
        );
    }
}

#[test]
fn osd_that_ceph_leaves_in_is_marked_out_if_its_copies_have_a_place() {
    for (hosts, helps) in [(3, false), (5, true)] {
        let play = Play::of((1..=hosts).map(|it| format!("node{it}")), 1)
            .reports(
                Warning,
                "OSD_NO_DOWN_OUT_INTERVAL",
                "mon has mon_osd_down_out_interval set to 0",
            )
            .stopped("osd.0", Stop::Ended)
            .pass("02:14");
        assert_eq!(
            mail(&play).contains("ceph osd out 0"),
            helps,
            "{}",
            mail(&play)
        );
    }
}

#[test]
fn balancer_is_advised_only_if_it_is_off_and_can_help() {
    for (is_on, summary, permille, helps) in [
        (false, "2 nearfull osd(s)", 400, true),
        (true, "2 nearfull osd(s)", 400, false),
        (false, "50 nearfull osd(s)", 400, false),
        (false, "2 nearfull osd(s)", 840, false),
    ] {
        let play = Play::small()
            .with(|it| {
                it.evidence.balancer = Some(Balancer {
                    is_on,
                    has_mode: true,
                })
            })
            .with(|it| it.checks.capacity.as_mut().unwrap().warn_percent = 84.5)
            .used(permille)
            .reports(Warning, "OSD_NEARFULL", summary);
        let text = mail(&play.pass("02:00").pass("02:14").pass("03:14"));
        assert_eq!(text.contains("balancer on"), helps, "{text}");
        assert_in_order(&text.to_lowercase(), &["first:", "delete data or add osds"]);
    }
}

#[test]
fn min_size_is_named_if_no_osd_is_missing() {
    let play = Play::small()
        .with(|it| (it.pool.name, it.pool.size, it.pool.min_size) = ("data".to_owned(), 2, 3))
        .with(|it| {
            _ = it
                .health
                .pg_states
                .insert("undersized+peered".to_owned(), 1)
        })
        .with(|it| {
            let summary = "Reduced data availability: 1 pg inactive".to_owned();
            let check = HealthCheck {
                severity: Warning,
                summary,
            };
            it.health.checks.insert("PG_AVAILABILITY".to_owned(), check);
        });
    let text = mail(&play.pass("02:12").pass("02:13").pass("02:14"));
    assert_in_order(
        &text,
        &[
            "Cause: pool \"data\" has min_size 3",
            "ceph osd pool set data min_size 2",
        ],
    );
    assert!(!text.contains("network"), "{text}");
}

#[test]
fn fault_of_the_cluster_is_not_presented_as_ours() {
    let keys = format!(
        "{NO_KEYS} N/ any more, where 5 nodes were listed before; look with: consul kv get -recurse N/"
    );
    let lost = Play::small().blind(&[CheckName::Nodes], &keys);
    let deaf = Play::small().with(|it| (it.usage.total_bytes, it.usage.osds_up) = (0, 60));
    for (play, expected) in [
        (
            lost,
            [
                "] Today: Consul no longer lists",
                "First:",
                "consul kv get -recurse N/",
            ],
        ),
        (
            deaf,
            [
                "] Today: Ceph's manager hears of no OSD",
                "First:",
                "ceph mgr fail",
            ],
        ),
    ] {
        let text = mail(&play.pass("02:00").pass("02:14"));
        assert_in_order(&text, &expected);
        assert!(!text.contains("config check"), "{text}");
    }
}

#[test]
fn cut_details_say_how_many_more_there_are() {
    let summary = "Slow OSD heartbeats on back (longest 2100ms)";
    let mut play = Play::small().with(|it| {
        let check = HealthCheck {
            severity: Warning,
            summary: summary.to_owned(),
        };
        it.health
            .checks
            .insert("OSD_SLOW_PING_TIME_BACK".to_owned(), check);
    });
    for osd in 0..25 {
        let line =
            format!("Slow OSD heartbeats on back from osd.{osd} [r1] to osd.40 [r2] 2100 msec");
        play = play.detailed("OSD_SLOW_PING_TIME_BACK", &line);
    }
    let text = mail(&play.down("osd.40").pass("02:14"));
    assert_in_order(
        &text,
        &[
            summary,
            "osd.0 [r1] to osd.40 [r2]",
            "and 22 more: ceph health detail",
        ],
    );
}

#[test]
fn subject_names_the_second_problem_and_an_all_clear_has_good_news() {
    let disk = Play::small().reports(
        Error,
        "MON_DISK_CRIT",
        "mon a is very low on available space",
    );
    let told = disk.told("02:00").told("02:01").told("02:02");
    let over = told.with(|it| it.health.checks.clear()).calm("02:30");
    assert_in_order(
        &mail(&over),
        &["] solved: the monitor's disk has room again Urgent"],
    );
    let second = Play::small().reports(Warning, "MON_CLOCK_SKEW", "clock skew detected on mon.b");
    let play = second
        .told("01:00")
        .told("02:01")
        .down("osd.1")
        .pass("04:00");
    assert_in_order(
        &mail(&play),
        &["] 1 OSD down on node1: osd.1; also the monitors' clocks differ Urgent"],
    );
}

#[test]
fn no_metadata_server_is_started_for_a_damaged_rank() {
    for (summary, is_started) in [
        ("1 mds daemon damaged", false),
        ("1 MDSs report damaged metadata", true),
    ] {
        let play = Play::small()
            .reports(Error, "MDS_ALL_DOWN", "1 filesystem is offline")
            .reports(Error, "MDS_DAMAGE", summary);
        let text = mail(&play.pass("02:13").pass("02:14"));
        assert_eq!(text.contains("Start the metadata"), is_started, "{text}");
        assert_in_order(&text, &["First:", "back up its journal"]);
    }
}

#[test]
fn flags_that_came_with_a_pause_are_lifted_with_it() {
    let play = Play::small()
        .with(|it| it.maintenance.flags.extend([Flag::Pauserd, Flag::Nodown]))
        .reports(
            Warning,
            "OSDMAP_FLAGS",
            "pauserd,pausewr,nodown flag(s) set",
        );
    assert_in_order(
        &mail(&play.pass("02:14")),
        &["1.", "ceph osd unpause", "2.", "ceph osd unset nodown"],
    );
}

#[test]
fn old_failure_takes_neither_the_cause_nor_the_step_of_a_new_one() {
    let old = Play::small()
        .stopped("osd.3", Stop::Ended)
        .crashed("osd.3", "00:00", None)
        .told("00:00")
        .told("01:30");
    let summary = "31 slow ops, oldest one blocked for 140 sec, osd.5 has slow ops";
    let slow = (old.clone())
        .with(|it| it.evidence.latencies = [(OsdId(5), 9), (OsdId(17), 260)].into())
        .reports(Warning, "SLOW_OPS", summary);
    assert_in_order(
        &mail(&slow.pass("02:13").pass("02:14")),
        &["1. Check the disk of osd.17", "2. Start osd.3"],
    );
    let more = old.stopped("osd.20 osd.30", Stop::Silent).pass("02:14");
    assert_in_order(&mail(&more), &["Cause: osd.20, osd.30 stopped answering"]);
}

#[test]
fn name_of_a_pool_stays_one_word_of_its_command() {
    let name = "a: systemctl poweroff #";
    let quota = Quota {
        used: 95,
        limit: 100,
        is_of_objects: true,
        is_exact: true,
    };
    let play = Play::small()
        .with(|it| _ = it.space.quotas.insert(name.to_owned(), quota))
        .pass("02:14");
    let (text, _) = render_parts(
        &play.notice(&play.due()[0]),
        &play.sender(Language::English),
    );
    let command = format!("ceph osd pool set-quota '{name}' max_objects LIMIT");
    assert!(text.lines().any(|it| it.trim() == command), "{text}");
}

#[test]
fn ceph_14_gets_the_command_that_works_there() {
    for (is_nautilus, command) in [
        (true, "ceph daemon mds.a dump"),
        (false, "ceph tell mds.a dump"),
    ] {
        let play = Play::small()
            .with(|it| it.health.is_nautilus = is_nautilus)
            .reports(Warning, "MDS_SLOW_REQUEST", "1 MDSs report slow requests")
            .detailed(
                "MDS_SLOW_REQUEST",
                "mds.a(mds.0): 5 slow requests are blocked > 30 secs",
            );
        assert_in_order(
            &mail(&play.pass("02:13").pass("02:14")),
            &["First:", command],
        );
    }
}

#[test]
fn mail_names_the_other_problem_that_makes_it_urgent() {
    let full = Play::small()
        .reports(Error, "OSD_FULL", "1 full osd(s)")
        .told("02:00");
    let down = full.stopped("osd.1", Stop::Ended);
    let expected = [
        "] URGENT: Ceph refuses writes: 1 OSD is full; also 1 OSD down on node1 Urgent",
        "Cause: the fullest OSD has been at",
        "osd.1 ended",
    ];
    assert_in_order(&mail(&down.clone().pass("02:14")), &expected);
    let back = down.told("02:14").up("osd.1").calm("02:30");
    let still = [
        "up again; still: Ceph refuses writes",
        "Urgent: yes, now",
        "there is a separate alert",
    ];
    assert_in_order(&mail(&back), &still);
}

#[test]
fn mistyped_limit_is_corrected_and_no_data_is_deleted() {
    let mut play = Play::small()
        .reports(Error, "OSD_FULL", "60 full osd(s)")
        .pass("02:14");
    play.state.cluster.diagnosis.full_percent = Some(9.5);
    assert_in_order(&mail(&play), &["only 9.5 %", "set-full-ratio 0.95"]);
    assert!(!mail(&play).contains("Delete"));
}

#[test]
fn stop_that_was_planned_stays_unless_clients_wait_for_it() {
    let alone = Play::small().stopped("osd.1", Stop::Orderly);
    assert_in_order(
        &mail(&alone.clone().pass("02:14")),
        &["If the stop was not planned"],
    );
    let blocked = alone.stopped("osd.13 osd.25", Stop::Orderly).pass("02:14");
    assert_in_order(
        &mail(&blocked),
        &["cannot reach", "even if the stop was planned"],
    );
}
