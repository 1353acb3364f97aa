//! With two things wrong, each message is true of both, and names each daemon by itself.

use std::time::Duration;

use super::order::{assert_in_order, mail};
use super::overlaps::{with_blocked_data, without_file_system};
use super::suspects::{assert_lacks, with_monitors, without_monitor_of_node2};
use crate::config::HealthRules;
use crate::facts::HealthSeverity::{Error, Warning};
use crate::facts::{Gateway, GatewayKind, Stop};
use crate::monitor::Category;
use crate::tests::play::Play;
use crate::triage::shell::Command;

fn with_full_osd(play: Play) -> Play {
    play.reports(Error, "OSD_FULL", "1 full osd(s)")
}

fn without_warnings(play: Play) -> Play {
    play.with(|it| it.health.checks.clear())
}

fn with_gateways(play: Play, hosts: &[&str]) -> Play {
    let gateways = hosts.iter().map(|host| Gateway {
        host: Some((*host).to_owned()),
        id: Some(format!("s3.{host}")),
        zone: None,
    });
    let running = [(GatewayKind::Rgw, gateways.collect())].into();
    play.with(|it| it.health.gateways = Some(running))
}

#[test]
fn command_names_both_incidents_if_both_are_urgent() {
    let on_call = with_monitors(3).with(|it| it.recipient.repeat = Some(Duration::from_mins(15)));
    let full = with_full_osd(on_call).told("02:01").told("02:02");
    let both = with_blocked_data(full.down("osd.0 osd.12"))
        .pass("02:05")
        .pass("02:06");
    assert_in_order(
        &mail(&both),
        &["petanotify ack outage-", " capacity-", " --for 2h"],
    );
}

#[test]
fn config_option_comes_last_unless_it_would_be_no_option_there() {
    let advised = |command: Command| command.with_config(Some("/etc/b c.toml")).to_string();
    let forget = |name: &str| Command::Forget(vec![name.to_owned()]);
    assert_eq!(
        advised(forget("a")),
        "petanotify forget a --config '/etc/b c.toml'"
    );
    assert_eq!(
        advised(forget("-a")),
        "petanotify --config '/etc/b c.toml' forget -- -a"
    );
    assert_eq!(advised(Command::Status), "ceph status");
}

#[test]
fn all_clear_is_not_urgent_for_a_reader_without_an_alert_about_the_other_incident() {
    let full = with_full_osd(with_monitors(3)).told("02:01").told("02:02");
    let solved = without_warnings(full).told("02:05");
    let of_space = solved.with(|it| {
        it.recipient
            .checks
            .retain(|check| check.as_str() == "capacity")
    });
    let blocked = with_blocked_data(of_space.down("osd.0 osd.12"));
    let text = mail(&blocked.pass("02:06").pass("02:07").pass("02:08"));
    assert_in_order(
        &text,
        &[
            "room again; ",
            "There is another alert, which is still open",
        ],
    );
    assert_lacks(&text, &["Solved; still", "yes, now", "not reported yet"]);
}

#[test]
fn all_clear_leaves_the_steps_of_another_incident_to_its_alert() {
    let full = with_full_osd(with_monitors(3)).told("02:01").told("02:02");
    let solved = without_warnings(full).told("02:05");
    let blocked = with_blocked_data(solved.down("osd.0 osd.12"));
    let text = mail(&blocked.told("02:06").told("02:07").pass("02:08"));
    assert_in_order(
        &text,
        &[
            "room again; ",
            "there is a separate alert, \"2 OSDs down",
            "Solved:",
        ],
    );
    assert_lacks(&text, &["First:", "Cause:"]);
}

#[test]
fn all_clear_beside_another_incident_quotes_a_late_crash_report() {
    let full = with_full_osd(Play::small()).told("02:00");
    let down = full.stopped("osd.1", Stop::Ended).told("02:14");
    let crashed = down.crashed("osd.1", "02:13", None).reports(
        Warning,
        "RECENT_CRASH",
        "1 daemons have recently crashed",
    );
    let by_default = crashed.with(|it| it.checks.health = Some(HealthRules::default()));
    let text = mail(&by_default.pass("02:15").up("osd.1").calm("02:30"));
    assert_in_order(&text, &["up again; still", "recently crashed"]);
    assert_lacks(&text, &["set-full-ratio"]);
}

#[test]
fn crash_loop_hides_no_other_daemon_in_the_quote() {
    let mut play =
        Play::small().reports(Warning, "RECENT_CRASH", "5 daemons have recently crashed");
    for daemon in ["osd.4", "osd.4", "osd.4", "osd.4", "mds.a"] {
        let line = format!("{daemon} crashed on host node1 at 2026-12-25T02:00:00Z");
        play = play.detailed("RECENT_CRASH", &line);
    }
    let text = mail(&play.down("osd.4").pass("02:14"));
    assert_in_order(&text, &["osd.4 crashed", "mds.a crashed", "and 2 more"]);
}

#[test]
fn gateway_that_dies_after_the_repair_of_another_is_mailed() {
    let all = with_gateways(with_monitors(3), &["node1", "node2", "node3", "node4"]).told("02:01");
    let two = with_gateways(all, &["node3", "node4"])
        .told("02:02")
        .told("02:20");
    let known = two.acknowledged(Category::Health, None).told("02:21");
    let repaired = with_gateways(known, &["node2", "node3", "node4"])
        .told("02:22")
        .told("02:40");
    let further = with_gateways(repaired, &["node2", "node4"]).pass("02:50");
    assert!(further.due().is_empty());
    assert_in_order(&mail(&further.pass("03:05").pass("03:06")), &["s3.node3"]);
}

#[test]
fn monitor_that_joins_while_another_is_down_must_not_be_rebooted_either() {
    let down = without_monitor_of_node2(with_monitors(3))
        .told("02:01")
        .told("02:05");
    let joined = down.with(|it| it.health.quorum.extend(["node4".into(), "node5".into()]));
    let second = (joined
        .told("02:10")
        .with(|it| _ = it.health.quorum.remove("node3")))
    .reports(
        Warning,
        "MON_DOWN",
        "2/5 mons down, quorum node1,node4,node5",
    );
    let text = mail(&second.pass("02:30").pass("02:45"));
    assert_in_order(&text, &["Do not reboot node1, node4", "node5"]);
}

#[test]
fn what_was_removed_is_not_called_repaired() {
    let down = without_monitor_of_node2(with_monitors(3))
        .told("02:01")
        .told("02:05");
    let text = mail(&without_warnings(down).calm("02:10"));
    assert_in_order(&text, &["a monitor was removed: Ceph now has 2"]);
    let serving = |play: Play, number| play.with(|it| it.health.served_file_systems = number);
    let both = serving(with_monitors(3), 2).told("02:01");
    let offline = without_file_system(serving(both, 1))
        .told("02:02")
        .told("02:05");
    let removed = "a file system was removed, and the remaining one is online";
    for (left, said) in [(1, removed), (2, "works again")] {
        let over = serving(without_warnings(offline.clone()), left);
        assert_in_order(&mail(&over.calm("02:10")), &[said]);
    }
}
