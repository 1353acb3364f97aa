//! cephadm's NFS services.

use jiff::SignedDuration;
use petanotify::facts::CallReply::{self, Answered, Silent, Unreachable};
use petanotify::facts::{OsdId, Stop};
use petanotify::simulator::FailureCause;
use serde_json::{Value, json};

use super::cephadm;
use super::crew::{Crew, OPS, PAGER};
use super::known_facts::start;
use super::site::{Site, World, assert_says, stop_osds, take_file_system_offline};

const LIST: &str = "nfs cluster info";
pub(super) const SPECS: &str = "orch ls";
pub(super) const KEEPALIVED: &str = "orch ps --daemon_type=keepalived";
const HOSTS: &str = "orch host ls";
const URGENT: &str = "yes, now";

/// The only server of `homes`, on node2.
pub(super) const HOMES: u16 = 1;
/// The servers of `backup` on node3 and node4, and their virtual address.
const BACKUP: [u16; 2] = [2, 3];
const INGRESS: u16 = 4;

fn server(host: &str, port: u16) -> Value {
    json!({"hostname": host, "ip": "127.0.0.1", "port": port})
}

pub(super) fn export(world: &mut World) {
    world.has_cephadm = true;
    let pools = json!({"pools": [{"name": ".nfs", "stats": {"percent_used": 0}}]});
    world.answers.insert("df detail", pools);
    let services = json!({
        "homes": {"backend": [server("node2", HOMES)], "virtual_ip": null},
        "backup": {
            "backend": [server("node3", BACKUP[0]), server("node4", BACKUP[1])],
            "virtual_ip": "127.0.0.1", "port": INGRESS, "monitor_port": 9,
        },
    });
    world.answers.insert(LIST, services);
    world.answers.insert(HOSTS, json!([]));
    world
        .answers
        .insert(SPECS, specs("ingress.nfs.backup", false));
}

fn specs(ingress: &str, unmanaged: bool) -> Value {
    json!([
        {"service_type": "nfs", "service_name": "nfs.homes", "unmanaged": unmanaged},
        {"service_type": "nfs", "service_name": "nfs.backup", "spec": {"port": 12049}},
        {
            "service_type": "ingress", "service_name": ingress, "unmanaged": unmanaged,
            "spec": {"backend_service": "nfs.backup"},
        },
    ])
}

pub(super) fn keepalived(ingress: &str, states: [&str; 2]) -> Value {
    let daemon = |(host, state)| json!({"daemon_type": "keepalived", "service_name": ingress, "hostname": host, "status_desc": state});
    ["node1", "node4"]
        .into_iter()
        .zip(states)
        .map(daemon)
        .collect()
}

pub(super) fn port(number: u16, reply: CallReply) -> impl Fn(&mut World) {
    move |world| _ = world.call_faults.insert(number, reply)
}

fn place_homes(servers: Value) -> impl FnOnce(&mut World) {
    |world| world.answers.get_mut(LIST).unwrap()["homes"]["backend"] = servers
}

fn remove_all(world: &mut World) {
    world.answers.insert(LIST, json!({}));
}

/// Returns the mail of the third pass, after none in the first two.
#[track_caller]
fn third_pass(site: &Site, change: impl FnOnce(&mut World)) -> String {
    assert_eq!(site.play(2, change), "");
    site.play(1, |_| {})
}

fn with_dead_homes() -> Site {
    let site = Site::set_up(export);
    let said = [
        "[prod] URGENT: NFS service homes does not answer",
        "cannot use NFS service homes",
        "systemctl reset-failed 'ceph-*@nfs.homes.*' # node2",
        "systemctl restart --all 'ceph-*@nfs.homes.*' # node2",
        "journalctl -n 100 -u 'ceph-*@nfs.homes.*' # node2",
        "ceph orch start nfs.homes",
        "petanotify ack nfs.homes",
    ];
    assert_says(
        &third_pass(&site, port(HOMES, Silent)),
        &said,
        &["backup", "healthy", "check-host"],
    );
    site
}

#[test]
fn silent_service_is_urgent_until_it_answers() {
    let site = with_dead_homes();
    assert_eq!(
        site.play(10, |it| _ = it.answers.insert(LIST, json!(["garbage"]))),
        ""
    );
    assert_eq!(site.play(10, port(HOMES, Unreachable)), "");
    assert_says(
        &site.play(5, port(HOMES, Answered)),
        &["NFS answers again", "over NFS is not checked"],
        &[URGENT, "can read and write"],
    );
}

#[test]
fn virtual_address_decides_once_it_has_answered() {
    let site = Site::set_up(export);
    let said = [URGENT, "ceph orch restart ingress.nfs.backup"];
    assert_says(
        &third_pass(&site, port(INGRESS, Silent)),
        &said,
        &["systemctl"],
    );
}

#[test]
fn unreachable_address_without_a_keepalived_is_no_firewall() {
    let mail = third_pass(&Site::set_up(export), |world| {
        let daemons = keepalived("ingress.nfs.backup", ["stopped", "host is offline"]);
        world.answers.insert(KEEPALIVED, daemons);
        port(INGRESS, Unreachable)(world);
    });
    let said = [URGENT, "ceph orch restart ingress.nfs.backup"];
    assert_says(&mail, &said, &["firewall"]);
}

#[test]
fn what_has_never_answered_gets_no_alert() {
    let site = Site::set_up(|world| {
        export(world);
        world
            .call_faults
            .extend([(HOMES, Silent), (INGRESS, Silent)]);
    });
    assert_eq!(site.play(20, |_| {}), "");
}

#[test]
fn unreachable_service_is_urgent_only_if_its_host_is_offline() {
    let site = Site::set_up(export);
    let said = [
        "today",
        "homes cannot be reached",
        "may be unable to use",
        "firewall",
    ];
    assert_says(
        &third_pass(&site, port(HOMES, Unreachable)),
        &said,
        &[URGENT, "cannot use", "systemctl"],
    );
    let hosts = json!([{"hostname": "node2", "status": "Offline"}]);
    assert_says(
        &site.play(1, |it| _ = it.answers.insert(HOSTS, hosts)),
        &[URGENT],
        &[],
    );
}

#[test]
fn one_silent_server_of_two_is_for_today_and_hides_no_outage() {
    let site = Site::set_up(export);
    assert_eq!(site.play(15, port(BACKUP[0], Silent)), "");
    assert_says(
        &site.play(1, |_| {}),
        &["1 of 2 NFS servers", "node3", "Today:"],
        &[],
    );
    assert_says(
        &third_pass(&site, port(HOMES, Silent)),
        &[URGENT, "service homes"],
        &[],
    );
}

#[test]
fn one_unreachable_server_of_two_can_wait_also_while_it_starts() {
    let site = Site::set_up(export);
    let said = ["1 of 2 NFS servers", "nobody has to get up"];
    assert_says(&site.play(20, port(BACKUP[0], Unreachable)), &said, &[]);
    assert_eq!(site.play(5, port(BACKUP[0], Silent)), "");
}

#[test]
fn single_answers_in_a_crash_loop_end_no_urgency() {
    let site = with_dead_homes();
    for _ in 0..6 {
        let mails = site.play(1, port(HOMES, Answered)) + &site.play(2, port(HOMES, Silent));
        assert_says(&mails, &[], &["no longer urgent"]);
        site.cluster.run(&["status", "--nagios"]).exits(2);
    }
}

#[test]
fn restart_of_another_service_is_no_news_but_its_outage_is() {
    let site = with_dead_homes();
    assert_eq!(
        site.play(2, port(INGRESS, Silent)) + &site.play(5, port(INGRESS, Answered)),
        ""
    );
    site.cluster.run(&["ack"]).exits(0);
    site.play(1, |_| {});
    assert_says(
        &third_pass(&site, port(INGRESS, Silent)),
        &[URGENT, "ceph orch restart ingress.nfs.backup"],
        &[],
    );
}

#[test]
fn move_and_removal_send_no_mail() {
    let site = Site::set_up(export);
    assert_eq!(site.play(2, place_homes(json!([]))), "");
    assert_eq!(site.play(20, place_homes(json!([server("node1", 5)]))), "");
    assert_eq!(
        site.play(2, port(5, Silent)) + &site.play(20, remove_all),
        ""
    );
}

#[test]
fn no_firewall_is_blamed_if_all_servers_refuse() {
    let faults = [
        (INGRESS, Unreachable),
        (BACKUP[0], Silent),
        (BACKUP[1], Silent),
    ];
    let mail = third_pass(&Site::set_up(export), |it| it.call_faults.extend(faults));
    assert_says(&mail, &[URGENT], &["firewall"]);
}

#[test]
fn failed_move_of_one_server_of_two_is_no_all_clear() {
    let site = Site::set_up(export);
    assert_says(&site.play(16, port(BACKUP[0], Silent)), &["1 of 2"], &[]);
    site.play(0, port(5, Silent));
    let after_move = site.play(10, |world| {
        world.answers.get_mut(LIST).unwrap()["backup"]["backend"][0] = server("node1", 5);
    });
    assert_eq!(after_move, "");
    assert_says(&site.play(5, port(5, Answered)), &["answers again"], &[]);
}

#[test]
fn restart_behind_a_firewall_wakes_nobody() {
    let site = Site::set_up(export);
    assert_says(
        &third_pass(&site, port(INGRESS, Unreachable)),
        &["firewall"],
        &[],
    );
    let all = |reply| move |it: &mut World| it.call_faults.extend(BACKUP.map(|port| (port, reply)));
    let mails = site.play(2, all(Silent)) + &site.play(5, all(Answered));
    assert_eq!(mails, "");
}

#[test]
fn failed_move_behind_an_unreachable_address_is_urgent() {
    let site = Site::set_up(export);
    let mail = third_pass(&site, |world| {
        world
            .call_faults
            .extend([(INGRESS, Unreachable), (5, Silent)]);
        world.answers.get_mut(LIST).unwrap()["backup"]["backend"] = json!([server("node1", 5)]);
    });
    assert_says(&mail, &[URGENT, "# node1"], &["firewall"]);
}

#[test]
fn servers_that_have_always_refused_are_not_blamed_for_the_ingress() {
    let site = Site::set_up(|world| {
        export(world);
        world.call_faults.extend(BACKUP.map(|port| (port, Silent)));
    });
    let mail = third_pass(&site, port(INGRESS, Silent));
    assert_says(&mail, &[URGENT, "restart ingress"], &["systemctl"]);
}

#[test]
fn acknowledgement_holds_while_a_server_is_added() {
    let site = with_dead_homes();
    site.cluster.run(&["ack"]).exits(0);
    site.play(1, port(5, Silent));
    let both = json!([server("node2", HOMES), server("node1", 5)]);
    assert_eq!(site.play(20, place_homes(both)), "");
}

#[test]
fn dead_server_beside_an_acknowledged_service_is_mailed_after_its_hold() {
    let site = with_dead_homes();
    site.cluster.run(&["ack"]).exits(0);
    site.play(1, |_| {});
    assert_eq!(site.play(10, port(BACKUP[0], Silent)), "");
    let said = ["no answer from nfs.backup", "ceph-*@nfs.backup.*"];
    assert_says(&site.play(10, |_| {}), &said, &[]);
}

#[test]
fn server_that_dies_together_with_another_service_ends_no_acknowledgement() {
    let site = Site::set_up(export);
    let both = [(HOMES, Silent), (BACKUP[0], Silent)];
    third_pass(&site, |it| it.call_faults.extend(both));
    site.cluster.run(&["ack"]).exits(0);
    site.play(1, |_| {});
    assert_eq!(site.play(20, |_| {}), "");
}

#[test]
fn failure_of_a_host_rules_out_a_firewall_only_if_it_may_have_the_ingress() {
    for (osds, is_urgent) in [([6, 7], true), ([2, 3], false)] {
        let mail = Site::set_up(export).play(4, |world| {
            let daemons = keepalived("ingress.nfs.backup", ["running", "running"]);
            world.answers.insert(KEEPALIVED, daemons);
            stop_osds(&osds, Stop::Silent)(world);
            port(INGRESS, Unreachable)(world);
        });
        assert_eq!(mail.contains(URGENT), is_urgent, "{mail}");
    }
}

#[test]
fn acknowledgement_holds_until_another_service_loses_its_last_server() {
    let site = with_dead_homes();
    site.cluster.run(&["ack"]).exits(0);
    site.play(1, |_| {});
    assert_eq!(site.play(10, port(BACKUP[0], Silent)), "");
    let rest = [(BACKUP[1], Silent), (INGRESS, Silent)];
    let mail = third_pass(&site, |it| it.call_faults.extend(rest));
    assert_says(&mail, &[URGENT, "nfs.backup"], &[]);
}

#[test]
fn restart_leaves_no_trace_in_later_mails() {
    let site = Site::set_up(export);
    site.play(1, port(HOMES, Silent));
    site.play(5, port(HOMES, Answered));
    let mail = site.play(2, super::site::stop_osd);
    assert_says(&mail, &["can read and write"], &["NFS"]);
}

#[test]
fn failed_move_is_urgent() {
    for (servers, step) in [
        (json!([]), "ceph log last cephadm"),
        (json!([server("node1", 5)]), "# node1"),
    ] {
        let site = Site::set_up(export);
        site.play(0, port(5, Silent));
        assert_says(
            &third_pass(&site, place_homes(servers)),
            &[URGENT, step],
            &[],
        );
    }
}

#[test]
fn acknowledgement_retires_no_service_but_its_removal_does() {
    let site = with_dead_homes();
    site.cluster.run(&["ack", "health"]).exits(0);
    site.play(10, |_| {});
    site.cluster.run(&["status", "--nagios"]).exits(2);
    assert_says(
        &site.play(10, remove_all),
        &["no longer expected"],
        &["answers again", URGENT],
    );
    site.cluster.run(&["status", "--nagios"]).exits(0);
}

#[test]
fn silence_behind_blocked_storage_counts_only_afterwards() {
    let site = Site::set_up(export);
    site.play(0, port(HOMES, Silent));
    let said = [
        URGENT,
        "nfs.homes on node2, perhaps because storage is blocked",
    ];
    let alert = site.play(20, take_file_system_offline);
    assert_says(&alert, &said, &["cannot use NFS", "@nfs.homes"]);
    let status = site.cluster.run(&["status"]).stdout;
    assert_says(&status, &["nfs.homes on node2"], &["backup"]);
    site.cluster.run(&["ack"]).exits(0);
    assert_eq!(site.play(5, |_| {}), "");
    let later = site.play(10, |it| it.warnings.clear());
    assert_says(&later, &[URGENT, "cannot use NFS service homes"], &[]);
    assert_eq!(site.cluster.relay.mails().len(), 2);
}

#[test]
fn old_block_hides_no_outage() {
    for is_acknowledged in [true, false] {
        let site = Site::set_up(export);
        site.play(3, take_file_system_offline);
        if is_acknowledged {
            site.cluster.run(&["ack"]).exits(0);
        }
        site.cluster.advance_time(SignedDuration::from_hours(2));
        site.play(2, |_| {});
        assert_says(
            &third_pass(&site, port(HOMES, Silent)),
            &[URGENT, "nfs.homes"],
            &[],
        );
    }
}

#[test]
fn silence_of_a_host_covers_one_server_but_not_the_last() {
    let site = Site::set_up(export);
    for node in ["node2", "node3"] {
        site.cluster
            .run(&["silence", "add", "--node", node, "--for", "2h"])
            .exits(0);
    }
    assert_eq!(site.play(20, port(BACKUP[0], Silent)), "");
    assert_says(&third_pass(&site, port(HOMES, Silent)), &[URGENT], &[]);
}

#[test]
fn report_of_cephadm_is_no_news_before_or_after_the_cure() {
    let line = "daemon nfs.homes.0.0.node2.abc on node2 is in error state".to_owned();
    let report = ("1 failed cephadm daemon(s)".to_owned(), vec![line]);
    let fail = |it: &mut World| _ = it.warnings.insert("CEPHADM_FAILED_DAEMON", report);
    let site = with_dead_homes();
    assert_eq!(site.play(30, fail), "");
    let cured = site.play(9, port(HOMES, Answered));
    assert_says(&cured, &["NFS answers again"], &["problem left", "failed"]);
}

#[test]
fn server_in_the_service_map_counts_once() {
    let site = Site::set_up(|world| {
        export(world);
        world.edit = |question, answer| {
            if question == "status" {
                let daemons = json!({"3": {"metadata": {"hostname": "node2"}}});
                answer["servicemap"] = json!({"services": {"nfs-ganesha": {"daemons": daemons}}});
            }
        };
    });
    site.play(1, place_homes(json!([server("node1", 5)])));
    let unlist = |world: &mut World| {
        world.edit = |question, answer| {
            if question == "status" {
                answer["servicemap"] = json!({"services": {}});
            }
        }
    };
    assert_eq!(site.play(20, unlist), "");
}

#[test]
fn nothing_is_asked_without_cephadm_or_its_pool_or_if_gateways_are_ignored() {
    let asked = |site: &Site| std::mem::take(&mut site.ceph.0.lock().unwrap().nfs_asked);
    assert_eq!(asked(&Site::set_up(|it| it.has_cephadm = true)), 0);
    let without_cephadm = Site::set_up(|world| {
        export(world);
        world.has_cephadm = false;
    });
    assert_eq!(asked(&without_cephadm), 0);
    let mut site = Site::set_up(export);
    assert_ne!(asked(&site), 0);
    site.cluster.set("checks.health.ignore", "[\"GATEWAYS\"]");
    assert_eq!(site.play(5, port(HOMES, Silent)), "");
    assert_eq!(asked(&site), 0);
}

#[test]
fn services_are_watched_without_the_check_of_capacity() {
    let mut site = Site::new();
    site.cluster.set("checks.capacity.enabled", "false");
    site.play(1, export);
    assert_says(&third_pass(&site, port(HOMES, Silent)), &[URGENT], &[]);
}

#[test]
fn offline_host_is_checked_first_or_after_its_boot() {
    for (reply, step) in [
        (Silent, "1. Have cephadm check node2"),
        (Unreachable, "After the boot of node2"),
    ] {
        let mail = third_pass(&Site::set_up(export), |world| {
            let hosts = json!([{"hostname": "node2", "status": "Offline"}]);
            world.answers.insert(HOSTS, hosts);
            world.call_faults.insert(HOMES, reply);
        });
        assert_says(
            &mail,
            &[step, "ceph cephadm check-host node2"],
            &["on purpose"],
        );
    }
}

#[test]
fn first_mail_about_a_dead_host_has_the_step_for_its_server() {
    let mail = Site::set_up(export).play(2, |world| {
        world.call_faults.insert(BACKUP[1], Unreachable);
        for id in [6, 7] {
            world.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        }
    });
    assert_says(&mail, &["After the boot of node4", "check-host node4"], &[]);
}

#[test]
fn ingress_is_not_restarted_while_a_server_is_silent() {
    let faults = [(INGRESS, Silent), (BACKUP[0], Silent)];
    let mail = third_pass(&Site::set_up(export), |it| it.call_faults.extend(faults));
    assert_says(
        &mail,
        &[URGENT, "# node3", "ceph orch ps"],
        &["restart ingress"],
    );
}

#[test]
fn two_servers_on_one_host_share_their_name_and_commands() {
    let site = Site::set_up(export);
    site.play(
        1,
        place_homes(json!([server("node2", HOMES), server("node2", 5)])),
    );
    assert_says(
        &site.play(16, port(5, Silent)),
        &["also restarts healthy"],
        &[],
    );
    let mail = third_pass(&site, port(HOMES, Silent));
    assert_says(&mail, &[URGENT], &["healthy", "and nfs.homes"]);
    for command in ["systemctl restart", "ceph orch start"] {
        assert_eq!(mail.matches(command).count(), 1, "{mail}");
    }
}

#[test]
fn acknowledgement_takes_the_name_of_a_silent_service_and_prints_all() {
    let site = with_dead_homes();
    site.cluster.run(&["ack", "backup"]).exits(1);
    site.play(3, port(INGRESS, Silent));
    for name in ["homes", "nfs.homes", "ingress.nfs.backup"] {
        let run = site.cluster.run(&["ack", name]);
        run.exits(0)
            .prints("acknowledged: gateways nfs (nfs.backup, nfs.homes)\n");
    }
    for command in ["ack", "status"] {
        let screen = site.cluster.run(&[command]).stdout;
        assert_says(&screen, &["petanotify sees 1 problem"], &["Ceph reports"]);
    }
}

fn silence_node3(site: &Site, length: &str) {
    site.cluster
        .run(&["silence", "add", "--node", "node3", "--for", length])
        .exits(0);
}

#[test]
fn server_on_a_silenced_host_makes_no_restart_of_another_pressing() {
    let site = Site::set_up(export).waking_for_today();
    silence_node3(&site, "2h");
    site.play(30, port(BACKUP[0], Silent));
    site.play(1, port(HOMES, Silent));
    site.play(5, port(HOMES, Answered));
    assert_eq!(site.rings(), 0);
}

#[test]
fn answer_of_a_server_refutes_a_report_of_cephadm_however_long_that_stays() {
    let line = "daemon nfs.homes.0.0.node2.abc on node2 is in error state".to_owned();
    let report = ("1 failed cephadm daemon(s)".to_owned(), vec![line]);
    let site = with_dead_homes();
    site.play(5, |it| {
        _ = it.warnings.insert("CEPHADM_FAILED_DAEMON", report)
    });
    assert_says(
        &site.play(5, port(HOMES, Answered)),
        &["NFS answers again"],
        &[],
    );
    assert_eq!(site.play(60, |_| {}), "");
}

#[test]
fn server_that_is_left_over_from_an_outage_is_for_today() {
    let site = Site::set_up(export);
    let all = [BACKUP[0], BACKUP[1], INGRESS];
    site.play(5, |it| {
        it.call_faults.extend(all.map(|port| (port, Silent)))
    });
    let relief = site.play(6, |it| it.call_faults.retain(|port, _| *port == BACKUP[0]));
    assert_says(&relief, &["no longer urgent", "but today", "node3"], &[]);
}

#[test]
fn spare_server_gets_time_to_start_after_its_silence() {
    let site = Site::set_up(export);
    silence_node3(&site, "22m");
    assert_eq!(site.play(20, port(BACKUP[0], Unreachable)), "");
    assert_eq!(site.play(6, port(BACKUP[0], Silent)), "");
    assert_eq!(site.play(10, port(BACKUP[0], Answered)), "");
}

#[test]
fn spare_server_rings_only_if_it_stays_stopped_after_its_host_was_patched() {
    let mut site = Site::set_up(export).waking_for_today();
    site.cluster.set("checks.osds.hold_while_noout", "\"2h\"");
    site.play(1, |it| it.cluster.has_noout = true);
    site.play(25, |world| {
        port(BACKUP[1], Silent)(world);
        stop_osds(&[6, 7], Stop::Orderly)(world);
    });
    site.play(5, |world| {
        [6, 7].into_iter().for_each(|id| start(id)(world))
    });
    assert_eq!(site.rings(), 0);
    assert_says(&site.play(15, |_| {}), &["Today:", "node4"], &[]);
    assert_eq!(site.rings(), 1);
}

#[test]
fn steps_name_only_services_that_cephadm_knows_and_manages() {
    let (restart, by_hand) = ("ceph orch restart", "Restart haproxy and keepalived");
    let named = "ceph orch restart ingress.front";
    for (answer, silent, said, unsaid) in [
        (specs("ingress.front", false), INGRESS, named, "ingress.nfs"),
        (specs("ingress.front", true), INGRESS, by_hand, restart),
        (
            json!("garbage"),
            INGRESS,
            "ceph orch restart ingress.nfs.backup",
            by_hand,
        ),
        (
            specs("ingress.front", true),
            HOMES,
            "systemctl",
            "orch start",
        ),
    ] {
        let site = Site::set_up(export);
        site.play(0, |it| _ = it.answers.insert(SPECS, answer));
        assert_says(&third_pass(&site, port(silent, Silent)), &[said], &[unsaid]);
        if said == named {
            site.cluster.run(&["ack", "ingress.front"]).exits(0);
        }
    }
}

fn lose_node2(world: &mut World) {
    let hosts = json!([{"hostname": "node2", "status": "Offline"}]);
    world.answers.insert(HOSTS, hosts);
}

fn reach_all_hosts(world: &mut World) {
    world.answers.insert(HOSTS, json!([]));
}

fn lose_cephadm(world: &mut World) {
    world.answers.remove(HOSTS);
}

#[test]
fn host_that_dies_with_the_only_manager_is_not_taken_for_a_firewall() {
    let mail = third_pass(&Site::set_up(export), |world| {
        world.cluster.has_manager = false;
        lose_cephadm(world);
        port(HOMES, Unreachable)(world);
    });
    let said = [URGENT, "cannot use NFS service homes"];
    assert_says(&mail, &said, &["because of a firewall"]);
}

#[test]
fn only_server_that_is_switched_off_in_maintenance_mode_is_urgent() {
    let site = Site::set_up(|world| {
        export(world);
        place_homes(json!([server("node3", HOMES)]))(world);
    });
    let mail = third_pass(&site, |world| {
        cephadm::enter(world);
        port(HOMES, Unreachable)(world);
    });
    let said = [URGENT, "ceph orch host maintenance exit node3"];
    assert_says(&mail, &said, &["restart"]);
}

#[test]
fn spare_server_that_is_switched_off_in_maintenance_mode_gets_no_mail() {
    let mails = Site::set_up(export).play(20, |world| {
        cephadm::enter(world);
        port(BACKUP[0], Unreachable)(world);
    });
    assert_eq!(mails, "");
}

/// A firewall has kept petanotify from the only server of `homes` until minute 200.
fn behind_a_known_firewall() -> Crew {
    let mut crew = Crew::at(Site::set_up(export), &[OPS, PAGER]);
    crew.play([1, 2, 3, 30, 200], port(HOMES, Unreachable));
    assert_says(&crew.text(OPS, ..), &["because of a firewall"], &[URGENT]);
    crew
}

#[test]
fn known_firewall_is_still_blamed_while_cephadm_does_not_answer() {
    let mut crew = behind_a_known_firewall();
    crew.play(201..=204, lose_cephadm);
    assert!(crew.told(OPS, 201..).is_empty());
}

#[test]
fn service_behind_a_known_firewall_is_no_longer_urgent_after_its_reboot() {
    let mut crew = behind_a_known_firewall();
    crew.play(201..=203, lose_node2);
    assert!(crew.has_open_page());
    crew.play([204, 205, 208, 214], reach_all_hosts);
    assert_says(
        &crew.text(OPS, 204..),
        &["no longer urgent"],
        &["answers again"],
    );
    assert!(!crew.has_open_page());
}

#[test]
fn service_behind_a_known_firewall_stays_urgent_while_its_host_is_dead() {
    let mut crew = behind_a_known_firewall();
    crew.play(201..=203, lose_node2);
    crew.play([204, 205, 208, 214, 230], lose_cephadm);
    assert_says(&crew.text(OPS, 201..), &[URGENT], &["no longer urgent"]);
    assert!(crew.has_open_page());
}

#[test]
fn service_that_stays_unreachable_after_a_crash_of_its_host_stays_urgent() {
    let mut crew = Crew::at(Site::set_up(export), &[OPS, PAGER]);
    crew.play(1..=5, port(HOMES, Unreachable));
    crew.play([6, 7, 30], lose_node2);
    crew.play([31, 32, 35, 50], reach_all_hosts);
    assert_says(&crew.text(OPS, 6..), &[URGENT], &["no longer urgent"]);
    assert!(crew.has_open_page());
}
