//! The gateways in Ceph's service map.

use petanotify::facts::Stop;
use serde_json::{Value, json};

use super::crew::{Crew, DAY, OPS, PAGER, Recipient, SECOND};
use super::site::{Site, World, assert_says, start_osds, stop_osds};

#[test]
fn nfs_and_each_group_of_nvmeof_gateways_are_services_of_their_own() {
    fn gateway(group: &str) -> Value {
        json!({"metadata": {"id": group, "hostname": "node1", "pool_name": "vms", "group": group}})
    }
    let site = Site::new();
    site.play(1, |it| {
        it.edit = |question, answer| {
            if question == "status" {
                answer["servicemap"] = json!({"services": {
                    "nvmeof": {"daemons": {"1": gateway("east"), "2": gateway("west")}},
                    "nfs-ganesha": {"daemons": {"3": {"metadata": {"hostname": "node2"}}}},
                }});
            }
        }
    });
    let alert = site.play(2, |it| {
        it.edit = |question, answer| {
            if question == "status" {
                answer["servicemap"] =
                    json!({"services": {"nvmeof": {"daemons": {"1": gateway("east")}}}});
            }
        }
    });
    assert_says(
        &alert,
        &[
            "yes, now",
            "cannot use NFS",
            "cannot use NVMe-oF in group west",
        ],
        &[],
    );
}

fn run_s3(world: &mut World) {
    world.edit = |question, answer| {
        if question == "status" {
            let daemons = json!({"1": {"metadata": {"id": "s3", "hostname": "node2"}}});
            answer["servicemap"] = json!({"services": {"rgw": {"daemons": daemons}}});
        }
    }
}

fn with_dead_s3() -> Site {
    let site = Site::set_up(run_s3);
    let alert = site.play(3, |world| {
        world.edit = |question, answer| {
            if question == "status" {
                answer["servicemap"] = json!({"services": {}});
            }
        }
    });
    assert_says(&alert, &["yes, now", "petanotify ack health"], &[]);
    site
}

#[test]
fn acknowledged_incident_lasts_until_its_gateway_returns() {
    for command in [&["ack"][..], &["ack", "last"]] {
        let site = with_dead_s3();
        site.cluster
            .run(command)
            .exits(0)
            .logs(&["still expected", "petanotify ack health"]);
        assert_eq!(site.play(10, |_| {}), "");
        site.cluster.run(&["status", "--nagios"]).exits(2);
        assert_says(&site.play(5, run_s3), &["can read and write"], &[]);
    }
}

#[test]
fn naming_the_check_gives_a_gateway_up_also_after_a_takeover() {
    let site = with_dead_s3();
    for command in [&["ack"][..], &["ack", "health"]] {
        site.cluster.run(command).exits(0);
        site.play(5, |_| {});
    }
    site.cluster.run(&["status", "--nagios"]).exits(0);
}

fn run_s3_on(hosts: &[i64]) -> impl FnOnce(&mut World) + use<> {
    let hosts = hosts.to_vec();
    |world| world.s3_hosts = Some(hosts)
}

/// Of the gateways on the hosts `all`, only those on `left` run. That is reported by minute 20.
fn with_missing_s3(all: &[i64], left: &[i64], recipients: &[Recipient]) -> Crew {
    let mut crew = Crew::at(Site::set_up(run_s3_on(all)), recipients);
    crew.play([1, 2, 18, 20], run_s3_on(left));
    assert_eq!(crew.told(OPS, ..).len(), 1);
    crew
}

#[test]
fn restart_of_the_last_gateway_beside_a_missing_one_sends_no_mail() {
    let mut crew = with_missing_s3(&[2, 3], &[2], &[OPS, PAGER]);
    crew.wait([130]);
    crew.play([131], run_s3_on(&[]));
    crew.play([132, 133, 136, 145], run_s3_on(&[2]));
    assert!(crew.told(OPS, 21..).is_empty());
    assert!(crew.told(PAGER, ..).is_empty());
}

#[test]
fn last_gateway_that_dies_beside_a_missing_one_rings_by_the_second_pass() {
    let mut crew = with_missing_s3(&[2, 3], &[2], &[OPS, PAGER]);
    crew.wait([130]);
    crew.play([131, 132], run_s3_on(&[]));
    for who in [OPS, PAGER] {
        assert_eq!(crew.rung(who, ..).len(), 1);
    }
}

#[test]
fn restart_of_the_last_gateway_beside_an_acknowledged_one_wakes_nobody() {
    let ops = ("ops", "repeat = \"15m\"\nwake = \"today\"");
    let mobile = ("mobile", "after = \"1m\"");
    let everybody = [ops, mobile, SECOND, PAGER];
    let mut crew = with_missing_s3(&[2, 3], &[2], &everybody);
    crew.run("ack");
    crew.wait([21, 25, 200]);
    crew.play([201], run_s3_on(&[]));
    crew.play([202, 203, 206, 216, 217, 222, 235, 400], run_s3_on(&[2]));
    for who in everybody {
        assert!(crew.told(who, 200..).is_empty(), "{who:?}");
    }
}

#[test]
fn reboots_under_silences_keep_the_acknowledgement_of_a_dead_gateway() {
    let mut crew = with_missing_s3(&[2, 3, 4], &[2, 3], &[("ops", "wake = \"today\"")]);
    crew.site.cluster.set("notify.remind_every", "\"24h\"");
    crew.run("ack");
    crew.wait([21, 25, 900]);
    for (minute, host, osds, other) in [(901, 2, [2, 3], 3), (921, 3, [4, 5], 2)] {
        crew.run(&format!("silence add --node node{host} --for 1h"));
        crew.play([minute, minute + 1, minute + 2, minute + 4], |world| {
            stop_osds(&osds, Stop::Orderly)(world);
            run_s3_on(&[other])(world);
        });
        crew.play([minute + 5], start_osds(&osds));
        crew.play([minute + 6, minute + 9], run_s3_on(&[2, 3]));
        crew.run(&format!("silence end --node node{host}"));
        crew.wait([minute + 14]);
    }
    crew.wait([1000, 2 * DAY]);
    assert!(crew.told(OPS, 21..).is_empty());
}

#[test]
fn gateway_that_stays_down_after_its_silence_is_reported_beside_an_acknowledged_one() {
    let mut crew = with_missing_s3(&[2, 3, 4], &[2, 3], &[OPS]);
    crew.run("ack");
    crew.wait([21, 25, 600]);
    crew.run("silence add --node node2 --for 30m");
    crew.play([601, 602, 620, 631, 632, 650], run_s3_on(&[3]));
    assert_says(&crew.text(OPS, 601..), &["s3.node2"], &[]);
}

#[test]
fn gateway_that_dies_a_day_after_half_a_repair_is_reported() {
    let mut crew = with_missing_s3(&[2, 3, 4], &[2], &[OPS]);
    crew.run("ack");
    crew.wait([21, 25]);
    crew.play([26, 27, 28, 32, 130, DAY], run_s3_on(&[2, 3]));
    crew.play([1, 2, 3, 12, 18, 20].map(|it| DAY + it), run_s3_on(&[3]));
    assert_says(&crew.text(OPS, DAY + 1..), &["s3.node2"], &[]);
}
