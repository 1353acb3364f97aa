#![allow(clippy::unwrap_used)]

use std::process;

use strum::IntoEnumIterator as _;

use super::shell::{Command, Needs};
use crate::config::Language;
use crate::facts::HealthSeverity;
use crate::facts::{NO_MONITOR, OsdId, Stop};
use crate::mail::tests::mixtures::play_mixture;
use crate::mail::tests::suspects::{OF_CEPH, with_monitors};
use crate::mail::tests::{PLAYED, assert_golden};
use crate::monitor::Topic;
use crate::report::verdict::Verdict;
use crate::state;
use crate::tests::play::{Play, sender};
use crate::triage::reader::Watcher;
use crate::wording::steps::describe_steps;
use crate::wording::summary::describe_causes;

/// Replacements for the `node` in `node3`, text to append to such a name, and a name for the pool.
const RENAMINGS: [(&str, &str, &str); 4] = [
    ("pve", "-ceph", "vms-ID"),
    ("Q", "", "vms:ceph"),
    ("ceph", ".storage.example.org", "vms.ceph.rbd"),
    (
        "storage-server-in-the-second-rack-of-the-new-hall-",
        "",
        "vms-of-the-customers-in-the-northern-region",
    ),
];

fn rename(text: &str, (start, end, pool): (&str, &str, &str)) -> String {
    let mut parts = text.split("node");
    let mut renamed = parts.next().unwrap().to_owned();
    for part in parts {
        let rest = part.trim_start_matches(|c: char| c.is_ascii_digit());
        renamed += &match &part[..part.len() - rest.len()] {
            "" => format!("node{rest}"),
            number => format!("{start}{number}{end}{rest}"),
        };
    }
    renamed.replace("vms", pool)
}

/// Prints all that the briefs of the due mails contain, with this saved state.
fn print_briefs(play: &Play, saved: &str, node: &str) -> String {
    let play = play
        .clone()
        .with(|it| it.state = state::parse(saved.as_bytes()).unwrap());
    let watcher = Watcher {
        node,
        is_on_petasan: false,
        config_file: None,
    };
    let briefs = play.due().into_iter().map(|mail| {
        let brief = play.notice(&mail).brief(watcher);
        let order: Vec<_> = brief
            .outline
            .agenda
            .items
            .iter()
            .map(|it| (it.cause.entity, it.purpose, it.is_news))
            .collect();
        format!(
            "{:?}",
            (
                order,
                brief.steps,
                brief.explanation,
                brief.notes,
                brief.evidence
            )
        )
    });
    briefs.collect()
}

#[test]
fn renaming_hosts_and_pools_changes_nothing_in_the_brief_but_the_names() {
    let stories = PLAYED
        .iter()
        .map(|(_, play, _)| play)
        .filter(|it| it.nodes.keys().all(|name| name.starts_with("node")) && it.osds.len() <= 100);
    let plays: Vec<Play> = stories
        .cloned()
        .chain((0..30).flat_map(play_mixture))
        .collect();
    assert!(plays.len() > 100);
    for (play, names) in plays.iter().zip(RENAMINGS.into_iter().cycle()) {
        let saved = String::from_utf8(state::serialize(&play.state).unwrap()).unwrap();
        let expected = rename(&print_briefs(play, &saved, "node1"), names);
        assert!(!expected.is_empty());
        let renamed = print_briefs(play, &rename(&saved, names), &rename("node1", names));
        similar_asserts::assert_eq!(
            renamed.replace("}, ", "},\n"),
            expected.replace("}, ", "},\n")
        );
    }
}

fn steps_of(play: &Play) -> String {
    let (sender, mail) = (sender(Language::English), play.due().remove(0));
    let steps = describe_steps(
        &sender.catalog,
        &play.notice(&mail).brief(sender.watcher()).steps,
    );
    steps
        .iter()
        .map(|it| format!("{}\n{}\n", it.text, it.commands.join("\n")))
        .collect()
}

fn steps_without_quorum(play: Play) -> String {
    steps_of(
        &play
            .blind(&OF_CEPH, NO_MONITOR)
            .pass("03:00")
            .pass("03:01")
            .pass("03:02"),
    )
}

#[test]
fn silenced_monitors_are_started_whatever_their_names() {
    for names in [["pve1-ceph", "pve2-ceph", "pve3-ceph"], ["n1", "n2", "n3"]] {
        let play = Play::small().with(|it| it.health.quorum = names.map(str::to_owned).into());
        let steps = steps_without_quorum(play.told("02:00").silence(
            &names[1..].join(" "),
            "04:00",
            None,
        ));
        assert!(
            steps.contains(&format!("systemctl restart ceph-mon@{}", names[1])),
            "{steps}"
        );
    }
}

#[test]
fn containers_are_remembered_when_no_monitor_answers() {
    let signs: [fn(&mut Play); 3] = [
        |it| it.health.has_cephadm = true,
        |it| it.health.has_rook = true,
        |it| {
            it.evidence
                .metadata
                .entry(OsdId(4))
                .or_default()
                .is_in_container = true
        },
    ];
    for (sign, has_cephadm) in signs.into_iter().zip([true, false, false]) {
        let steps = steps_without_quorum(
            with_monitors(3)
                .with(sign)
                .down("osd.4")
                .told("02:10")
                .up("osd.4"),
        );
        assert!(
            steps.contains("start ceph-mon") && !steps.contains("ceph-mon@"),
            "{steps}"
        );
        assert_eq!(steps.contains("systemctl"), has_cephadm, "{steps}");
    }
}

#[test]
fn long_host_name_goes_above_its_command() {
    let hosts = (1..=5).map(|it| format!("storage-server-{it}.second-rack.new-hall.example.org"));
    let steps = steps_of(
        &Play::of(hosts, 2)
            .stopped("osd.0 osd.2 osd.4", Stop::Ended)
            .pass("02:00"),
    );
    let expected =
        "# storage-server-2.second-rack.new-hall.example.org:\nsystemctl start ceph-osd@2\n";
    assert!(steps.contains(expected), "{steps}");
}

#[test]
fn all_commands_are_listed_and_are_valid_shell() {
    let list: String = Command::iter()
        .map(|it| format!("{it}  # needs: {:?}\n", it.needs()))
        .collect();
    let parsed = process::Command::new("bash")
        .args(["-n", "-c", &list])
        .output()
        .unwrap();
    assert!(parsed.status.success(), "{parsed:?}");
    assert_golden([("commands.txt".to_owned(), list)]);
}

#[test]
fn every_ceph_command_needs_the_monitors() {
    for command in Command::iter().filter(|it| it.needs() == Needs::Nothing) {
        assert!(!command.to_string().starts_with("ceph "), "{command}");
    }
}

fn verdict(play: &Play) -> String {
    Verdict::of(&play.state, &sender(Language::English).catalog)
        .unwrap()
        .report(play.now)
        .1
}

#[test]
fn verdict_calls_an_osd_silenced_that_was_mailed_before() {
    let play = Play::small()
        .down("osd.4")
        .told("02:00")
        .silence("osds", "04:00", None);
    let line = verdict(&play.pass("02:01"));
    assert!(line.contains("silenced: 1 OSD down"), "{line}");
}

#[test]
fn mail_verdict_and_history_begin_with_the_same_fault() {
    let damaged =
        with_monitors(3).reports(HealthSeverity::Error, "PG_DAMAGED", "1 pg inconsistent");
    let play = damaged.down("node5").pass("02:10").pass("02:11");
    let (cluster, catalog) = (&play.state.cluster, sender(Language::English).catalog);
    let problems: Vec<_> = cluster.topic(Topic::Outage).unwrap().announced().collect();
    for line in [
        play.notice(&play.due()[0]).subject(&catalog),
        verdict(&play),
        describe_causes(&catalog, cluster, &problems),
    ] {
        assert!(
            line.find("node5").unwrap() < line.find("damaged").unwrap(),
            "{line}"
        );
    }
}
