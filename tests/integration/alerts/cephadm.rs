//! Clusters of cephadm. The health checks and their order are those of a real cephadm 18.2.

use jiff::SignedDuration;
use petanotify::facts::{OsdId, Stop};
use petanotify::simulator::FailureCause;
use serde_json::json;

use super::site::{Site, World, assert_says, stop_osds};

const EXIT: &str = "ceph orch host maintenance exit node3";
const STARTS: [&str; 4] = ["daemon start", "unit restart", "systemctl", "power it on"];

fn orchestrated() -> Site {
    Site::set_up(|it| it.has_cephadm = true)
}

fn osds_of(node: usize) -> [OsdId; 2] {
    [2 * node - 2, 2 * node - 1].map(|it| OsdId(it.try_into().unwrap()))
}

fn stop(world: &mut World, node: usize, cause: FailureCause) {
    for osd in osds_of(node) {
        world.cluster.stop_osd(osd, cause);
    }
    world.cluster.machines[node - 1].has_monitor_failed = true;
}

fn start(world: &mut World, node: usize) {
    for osd in osds_of(node) {
        world.cluster.start_osd(osd);
    }
    world.cluster.machines[node - 1].has_monitor_failed = false;
}

fn warn(world: &mut World, code: &'static str, summary: &str, details: &[&str]) {
    let details = details.iter().map(ToString::to_string).collect();
    world.warnings.insert(code, (summary.to_owned(), details));
}

fn flag_node3(world: &mut World) {
    let summary = "1 OSDs or CRUSH {nodes, device-classes} have {NOUP,NODOWN,NOIN,NOOUT} flags set";
    warn(world, "OSD_FLAGS", summary, &["host node3 has flags noout"]);
    // The simulator knows only the flag of the whole cluster.
    world.cluster.has_noout = true;
}

fn announce(world: &mut World, name: &str) {
    let (summary, detail) = (
        "1 host is in maintenance mode",
        format!("{name} is in maintenance"),
    );
    warn(world, "HOST_IN_MAINTENANCE", summary, &[&detail]);
    flag_node3(world);
}

pub(super) fn enter(world: &mut World) {
    announce(world, "node3");
    stop(world, 3, FailureCause::Silence);
}

fn exit(world: &mut World) {
    world.warnings.clear();
    world.cluster.has_noout = false;
}

fn lose_details(world: &mut World) {
    world.edit = |question, answer| {
        if question == "health detail" {
            answer.take();
        }
    }
}

/// Lets this time go by, with a pass every ten minutes.
fn wait(site: &Site, minutes: usize) -> String {
    let each = (0..minutes / 10).map(|_| {
        site.cluster.advance_time(SignedDuration::from_mins(9));
        site.play(1, |_| {})
    });
    each.collect()
}

fn steps(mail: &str) -> &str {
    let (_, rest) = mail.split_once("First:").expect(mail);
    rest.split_once("Down:").map_or(rest, |(it, _)| it)
}

#[test]
fn patch_day_sends_no_mail_and_shows_its_silence() {
    for primary in [None, Some("\"node3\"")] {
        let mut site = orchestrated();
        if let Some(name) = primary {
            site.cluster.set("ha.standby_for", name);
        }
        assert_eq!(site.play(1, |it| announce(it, "node3")), "");
        assert_eq!(site.play(30, enter), "");
        for command in [&["status"][..], &["silence", "list"]] {
            let shown = site.cluster.run(command).stdout;
            let shown = shown.split_whitespace().collect::<Vec<_>>().join(" ");
            assert_says(
                &shown,
                &["node3 with its OSDs (maintenance mode)"],
                &["stopped answering"],
            );
        }
        assert_eq!(site.play(4, exit), "");
        assert_eq!(site.play(20, |it| start(it, 3)), "");
        site.cluster
            .run(&["silence", "list"])
            .prints("Nothing is silenced.\n");
    }
}

#[test]
fn forgotten_maintenance_is_reported_with_its_exit_as_the_only_step() {
    for (name, has_new_manager) in [("node3", false), ("node3.example.org", true)] {
        let site = orchestrated();
        let begin = |it: &mut World| {
            enter(it);
            announce(it, name);
        };
        assert_eq!(site.play(3, begin), "");
        let fail_manager = |it: &mut World| {
            it.warnings
                .retain(|code, _| !has_new_manager || *code == "OSD_FLAGS");
        };
        assert_eq!(site.play(1, fail_manager) + &wait(&site, 110), "");
        let mail = wait(&site, 10);
        let cause = format!("Cause: {name} is in maintenance mode");
        assert_says(&mail, &[&cause], &["not known", "stopped answering"]);
        let step = format!("maintenance exit {name}");
        assert_says(steps(&mail), &[&step], &STARTS);
        assert_eq!(site.play(2, exit), "");
        assert_says(&site.play(5, |it| start(it, 3)), &["up again"], &[]);
    }
}

/// Node3 has osd.4 and osd.5. Ceph counts `number` flags, and lists those of `ids`.
fn enter_with_flags_on(ids: &[i64], number: usize) -> impl FnOnce(&mut World) {
    let lines = Vec::from_iter(ids.iter().map(|it| format!("osd.{it} has flags noout")));
    move |world| {
        enter(world);
        let summary = format!(
            "{number} OSDs or CRUSH nodes/device-classes have one or more of these flags set: NOUP, NODOWN, NOIN, NOOUT"
        );
        world.warnings.insert("OSD_FLAGS", (summary, lines));
    }
}

#[test]
fn mode_may_flag_each_osd_but_not_only_some() {
    for (ids, number, is_mode) in [
        (&[4, 5][..], 2, true),
        (&[0, 4], 3, true),
        (&[0, 1], 4, true),
        (&[4], 1, false),
        (&[0, 1], 2, false),
        (&[4, 6], 3, false),
    ] {
        let mail = orchestrated().play(5, enter_with_flags_on(ids, number));
        assert_eq!(mail.is_empty(), is_mode, "{ids:?}: {mail}");
    }
}

#[test]
fn mode_that_flags_each_osd_outlasts_a_new_manager_and_is_ended_only_by_its_exit() {
    let site = orchestrated();
    let begin = |world: &mut World| {
        enter_with_flags_on(&[4, 5], 2)(world);
        world.edit = |question, answer| {
            if question == "osd dump" {
                for id in [4, 5] {
                    answer["osds"][id]["state"] = json!(["exists", "noout"]);
                }
            }
        };
    };
    assert_eq!(site.play(3, begin), "");
    let forget = |it: &mut World| _ = it.warnings.remove("HOST_IN_MAINTENANCE");
    assert_eq!(site.play(1, forget) + &wait(&site, 110), "");
    let mail = wait(&site, 10);
    assert_says(steps(&mail), &[EXIT], &STARTS);
    assert_says(
        &mail,
        &["noout is set on osd.4"],
        &["unset-group", "rm-noout"],
    );
}

#[test]
fn mode_that_flags_each_osd_needs_no_tree() {
    let mut site = orchestrated();
    site.cluster.set("checks.osds.enabled", "false");
    site.play(3, enter_with_flags_on(&[4, 5], 2));
    let shown = site.cluster.run(&["silence", "list"]).stdout;
    assert_says(&shown, &["node3", "maintenance"], &[]);
}

#[test]
fn exit_at_the_limit_leaves_time_to_start() {
    for passes in [8, 10] {
        let site = orchestrated();
        assert_eq!(site.play(passes, enter) + &wait(&site, 110), "");
        site.cluster.advance_time(SignedDuration::from_secs(30));
        assert_eq!(site.play(6, exit), "");
        assert_eq!(site.play(15, |it| start(it, 3)), "");
    }
}

#[test]
fn failed_exit_of_a_forgotten_maintenance_is_reported() {
    let site = orchestrated();
    assert_says(&(site.play(3, enter) + &wait(&site, 130)), &[EXIT], &[]);
    let mail = site.play(15, exit);
    assert_says(&mail, &["not back after maintenance"], &[EXIT]);
}

#[test]
fn outdated_health_check_explains_no_failure() {
    let site = orchestrated();
    site.play(3, enter);
    site.play(12, |it| {
        it.warnings.remove("OSD_FLAGS");
        start(it, 3);
    });
    let mail = site.play(1, |it| it.cluster.stop_osd(OsdId(4), FailureCause::Silence));
    assert_says(steps(&mail), &["osd.4"], &[EXIT]);
}

/// cephadm keeps its check if a host is removed while in maintenance mode, and then added again.
#[test]
fn outdated_health_check_silences_no_host_that_dies() {
    for is_tree_lost in [false, true] {
        let site = orchestrated();
        let keep_check = |it: &mut World| {
            announce(it, "node3");
            it.warnings.remove("OSD_FLAGS");
            it.cluster.has_noout = false;
        };
        assert_eq!(site.play(3, keep_check), "");
        let mut mail = site.play(1, |it| {
            stop(it, 3, FailureCause::Silence);
            if is_tree_lost {
                it.edit = |question, answer| {
                    if question == "osd tree" {
                        answer.take();
                    }
                };
            }
        });
        mail += &site.play(15, |it| it.edit = |_, _| {});
        assert_says(&mail, &["Today: ", "Perhaps node3 is off"], &[EXIT]);
    }
}

#[test]
fn maintenance_lasts_if_its_flag_is_lifted_by_hand() {
    let site = orchestrated();
    assert_eq!(site.play(3, enter), "");
    let lift_flag = |it: &mut World| _ = it.warnings.remove("OSD_FLAGS");
    assert_eq!(site.play(1, lift_flag) + &wait(&site, 110), "");
    assert_says(steps(&wait(&site, 10)), &[EXIT], &STARTS);
}

#[test]
fn host_that_stays_down_after_its_exit_is_an_ordinary_failure() {
    let site = orchestrated();
    assert_eq!(site.play(5, enter) + &site.play(10, exit), "");
    let mail = site.play(1, |_| {});
    assert_says(
        &mail,
        &["2 OSDs down", "Check node3"],
        &["maintenance mode", EXIT],
    );
}

#[test]
fn flag_alone_is_no_maintenance() {
    let site = orchestrated();
    let mail = site.play(1, |it| {
        flag_node3(it);
        stop(it, 3, FailureCause::Silence);
    });
    assert_says(&mail, &["OSDs down on node3"], &["maintenance mode"]);

    // Nor is a flag that stays while the OSDs run.
    let flagged = orchestrated();
    flagged.play(3, enter);
    flagged.play(12, |it| {
        it.warnings.remove("HOST_IN_MAINTENANCE");
        start(it, 3);
    });
    let later = flagged.play(1, |it| stop(it, 3, FailureCause::Silence));
    assert_says(&later, &["OSDs down on node3"], &["maintenance mode"]);
}

#[test]
fn failed_question_neither_ends_nor_extends_a_maintenance() {
    let site = orchestrated();
    site.play(2, enter);
    assert_eq!(site.play(1, lose_details) + &wait(&site, 110), "");
    assert_says(&wait(&site, 10), &[EXIT], &[]);
}

#[test]
fn blocked_clients_beside_a_maintenance_are_urgent() {
    let site = orchestrated();
    assert_eq!(site.play(5, enter), "");
    let mail = site.play(3, |it| stop(it, 4, FailureCause::Silence));
    let said = ["URGENT", "node3 is in maintenance mode", "node4", EXIT];
    assert_says(&mail, &said, &["--name osd.4", "i in 4 5", "mon.node3"]);
}

#[test]
fn lost_quorum_beside_a_maintenance_starts_its_monitor_before_the_exit() {
    for minutes in [0, 130] {
        let site = orchestrated();
        site.play(5, enter);
        wait(&site, minutes);
        let mail = site.play(3, |it| it.has_quorum = false);
        let (first, later) = steps(&mail).split_once("When the monitors answer").unwrap();
        let said = ["(node1, node2)", "working on node3", "--name mon.node3"];
        assert_says(first, &said, &[EXIT]);
        assert_says(later, &[EXIT], &[]);
    }
}

#[test]
fn setting_changes_the_time_of_the_silence_or_switches_it_off() {
    let mut off = orchestrated();
    off.cluster.set("notify.maintenance_mode", "\"off\"");
    assert_says(steps(&off.play(1, enter)), &[EXIT], &STARTS);

    let mut short = orchestrated();
    short.cluster.set("notify.maintenance_mode", "\"5m\"");
    assert_eq!(short.play(5, enter), "");
    assert_says(&short.play(1, |_| {}), &[EXIT], &[]);
}

#[test]
fn silence_of_a_maintenance_can_be_ended() {
    let site = orchestrated();
    site.play(2, enter);
    site.cluster
        .run(&["silence", "end", "--host", "node3"])
        .exits(0);
    assert_says(&site.play(1, |_| {}), &[EXIT], &[]);
    let listed = site.cluster.run(&["silence", "list", "--json"]).json();
    assert_eq!(listed["silences"], json!([]));
}

fn start_all(kind: &str) -> [String; 2] {
    ["reset-failed", "start --all"].map(|it| format!("systemctl {it} 'ceph-*@{kind}.*'"))
}

#[test]
fn stopped_managers_and_monitors_get_commands_that_need_no_ceph() {
    let without_manager = orchestrated().play(7, |it| it.cluster.has_manager = false);
    let without_monitors = orchestrated().play(3, |it| it.has_quorum = false);
    for (mail, kind) in [(without_manager, "mgr"), (without_monitors, "mon")] {
        let [reset, start] = start_all(kind);
        // A manager may be frozen.
        let start = if kind == "mgr" {
            start.replace("start", "restart")
        } else {
            start
        };
        assert_says(steps(&mail), &[&reset, &start], &["ceph orch"]);
    }
}

#[test]
fn stopped_gateways_are_started_on_their_hosts_except_in_maintenance_mode() {
    let site = Site::set_up(|it| {
        it.has_cephadm = true;
        it.edit = |question, answer| {
            let gateway =
                |host| json!({"metadata": {"id": format!("s3.{host}.abc"), "hostname": host}});
            if question == "status" {
                let daemons = json!({"1": gateway("node2"), "2": gateway("node3")});
                answer["servicemap"] = json!({"services": {"rgw": {"daemons": daemons}}});
            }
        }
    });
    site.play(20, |_| {});
    let mail = site.play(4, |it| {
        enter(it);
        it.edit = |question, answer| {
            if question == "status" {
                answer["servicemap"] = json!({"services": {}});
            }
        }
    });
    let [reset, start] = start_all("rgw");
    let said = [&reset, &format!("{start} # node2"), EXIT];
    assert_says(steps(&mail), &said, &["# node3", "s3.node3"]);
}

#[test]
fn osd_that_is_being_replaced_is_not_put_down_to_a_reboot() {
    let stop_cleanly = |world: &mut World| {
        world.cluster.stop_osd(OsdId(4), FailureCause::Silence);
        world.edit = |question, answer| {
            if question.starts_with("log last") {
                answer[0]["message"] = json!("osd.4 marked itself down and dead");
            }
        }
    };
    assert_says(&orchestrated().play(1, stop_cleanly), &["reboot."], &[]);
    let mail = orchestrated().play(1, |it| {
        stop_cleanly(it);
        it.cluster.osds.get_mut(&OsdId(4)).unwrap().is_destroyed = true;
    });
    assert_says(&mail, &["marked as destroyed"], &["reboot"]);
}

const FAILED: &str = "CEPHADM_FAILED_DAEMON";

fn fail(world: &mut World, daemons: &[&str]) {
    let summary = format!("{} failed cephadm daemon(s)", daemons.len());
    let lines = daemons
        .iter()
        .map(|it| format!("daemon {it} on node2 is in error state"));
    world.warnings.insert(FAILED, (summary, lines.collect()));
}

#[test]
fn failed_daemon_can_wait_only_if_it_is_known_to_serve_no_client() {
    let exporters: Vec<String> = (0..12).map(|it| format!("node-exporter.n{it}")).collect();
    let mut many: Vec<&str> = exporters.iter().map(String::as_str).collect();
    for daemons in [
        &["crash.node2"][..],
        &["grafana.a", "loki.a"],
        &["mgmt-gateway.a", "node-proxy.a", "oauth2-proxy.a"],
        &many,
    ] {
        let mail = orchestrated().play(20, |it| fail(it, daemons));
        let said = ["a daemon has failed", "can read and write everything"];
        assert_says(&mail, &said, &["Today", "unless they depend"]);
    }
    many.push("nfs.a.0.0.node2.abc");
    for daemons in [&["novel.node2"][..], &["crash.node2", "mgr.a"], &many] {
        assert_says(
            &orchestrated().play(20, |it| fail(it, daemons)),
            &["Today"],
            &[],
        );
    }
    let incomplete = orchestrated().play(20, |it| {
        fail(it, &["crash.node2", "crash.node3"]);
        it.warnings.get_mut(FAILED).unwrap().1.pop();
    });
    assert_says(&incomplete, &["Today"], &[]);
}

#[test]
fn daemon_with_clients_is_mailed_if_it_joins_or_replaces_one_without() {
    for daemons in [&["crash.node2", "nfs.a"][..], &["nfs.a"]] {
        let site = orchestrated();
        site.play(20, |it| fail(it, &["crash.node2"]));
        assert_eq!(wait(&site, 300), "");
        let mail = site.play(11, |it| fail(it, daemons));
        assert_says(&mail, &["Today", "unit restart --name nfs.a # node2"], &[]);
    }
}

#[test]
fn failed_crash_collector_wakes_nobody_beside_an_old_osd_or_a_failed_question() {
    let site = orchestrated();
    site.play(3, |it| {
        it.cluster.stop_osd(OsdId(2), FailureCause::Silence);
        fail(it, &["osd.2"]);
    });
    wait(&site, 120);
    let mail = site.play(20, |it| fail(it, &["osd.2", "crash.node2"]));
    assert_says(&mail, &["crash.node2"], &["Today"]);
    let restart = |it: &mut World| it.cluster.start_osd(OsdId(2));
    assert_says(&site.play(10, restart), &[], &["Today"]);
    site.play(70, |it| fail(it, &["crash.node2"]));
    assert_eq!(site.play(20, lose_details), "");
}

#[test]
fn osd_whose_process_has_ended_is_started_but_not_restarted() {
    let mail = orchestrated().play(1, |world| {
        world.cluster.stop_osd(OsdId(4), FailureCause::Silence);
        world.edit = |question, answer| {
            if question.starts_with("log last") {
                answer[0]["message"] = json!("osd.4 marked itself down and dead");
            }
        }
    });
    assert_says(
        steps(&mail),
        &["start --all 'ceph-*@osd.'4.service"],
        &["unit restart"],
    );
}

#[test]
fn long_name_of_a_daemon_is_whole_in_its_commands() {
    let name = format!("smb.{}.node2.abcdef", "long".repeat(15));
    let mail = orchestrated().play(17, |it| fail(it, &[&name]));
    assert_says(
        &mail,
        &[&format!("@{name}.service"), &format!("--name {name}")],
        &[],
    );
}

#[test]
fn third_host_of_a_patch_day_may_lose_its_monitor_before_the_mode_is_reported() {
    let site = orchestrated();
    for node in [3, 2] {
        let name = format!("node{node}");
        let mut mails = site.play(5, |world| {
            announce(world, &name);
            let flag = format!("host {name} has flags noout");
            world.warnings.get_mut("OSD_FLAGS").unwrap().1 = vec![flag];
            world.cluster.machines[node - 1].has_monitor_failed = true;
        });
        mails += &site.play(12, |world| {
            exit(world);
            start(world, node);
        });
        assert_eq!(mails, "");
    }
    let mail = site.play(1, |it| it.cluster.machines[0].has_monitor_failed = true);
    assert_eq!(mail, "");
    assert_says(&site.play(2, |_| {}), &["1 of 3 monitors down"], &[]);
}

#[test]
fn host_that_is_left_over_from_a_lost_quorum_does_not_ring_again() {
    let site = Site::new().waking_for_today();
    site.play(5, |world| {
        world.has_quorum = false;
        stop(world, 3, FailureCause::Silence);
    });
    assert_eq!(site.rings(), 1);
    let relief = site.play(10, |it| it.has_quorum = true);
    assert_says(&relief, &["no longer urgent", "node3"], &[]);
    assert_eq!(site.rings(), 1);
}

/// The daemons of node3 were started by hand hours ago, and nobody has exited its maintenance mode.
fn with_mode_left_over() -> Site {
    let site = orchestrated();
    site.play(3, enter);
    site.play(2, |it| start(it, 3));
    for _ in 0..3 {
        site.cluster.advance_time(SignedDuration::from_hours(2));
        site.play(1, |_| {});
    }
    site
}

const MODE_AS_CAUSE: &str = "Cause: node3 is in maintenance mode";

#[test]
fn mode_that_was_never_exited_is_not_blamed_for_a_dead_osd() {
    let mail = with_mode_left_over().play(2, stop_osds(&[4], Stop::Ended));
    assert_says(&mail, &[], &[MODE_AS_CAUSE]);
    assert_says(steps(&mail), &["osd.4"], &[]);
}

#[test]
fn mode_that_was_never_exited_is_not_blamed_for_a_dead_host_but_its_exit_is_a_step() {
    let mail = with_mode_left_over().play(2, |it| stop(it, 3, FailureCause::Silence));
    assert_says(&mail, &[], &[MODE_AS_CAUSE]);
    assert_says(steps(&mail), &["power", EXIT], &[]);
}

#[test]
fn mode_is_still_the_cause_after_a_short_trial_of_the_daemons() {
    let site = orchestrated();
    site.play(3, enter);
    wait(&site, 100);
    site.play(10, |it| start(it, 3));
    let mail = site.play(2, |it| stop(it, 3, FailureCause::Silence)) + &wait(&site, 30);
    assert_says(&mail, &[MODE_AS_CAUSE], &[]);
    assert_says(steps(&mail), &[EXIT], &STARTS);
}
