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
    assert_says(
        &alert,
        &["yes, now", "petanotify forget s3"],
        &["ack health"],
    );
    site
}

#[test]
fn acknowledged_incident_lasts_until_its_gateway_returns() {
    for command in [
        &["ack"][..],
        &["ack", "last"],
        &["ack", "health"],
        &["ack", "gateways rgw"],
    ] {
        let site = with_dead_s3();
        site.cluster
            .run(command)
            .exits(0)
            .logs(&["still expected", "petanotify forget NAME"]);
        assert_eq!(site.play(10, |_| {}), "");
        site.cluster.run(&["status", "--nagios"]).exits(2);
        assert_says(&site.play(5, run_s3), &["can read and write"], &[]);
    }
}

#[test]
fn forgotten_gateway_ends_its_alert_and_is_watched_again_if_it_returns() {
    let site = with_dead_s3();
    site.cluster.run(&["ack"]).exits(0);
    let run = site.cluster.run(&["forget", "s3"]);
    run.exits(0).prints("forgotten: s3 on node2\n");
    let end = site.play(5, |_| {});
    assert_says(&end, &["no longer expected"], &["up again", "yes, now"]);
    site.cluster.run(&["status", "--nagios"]).exits(0);
    let timeline = site.cluster.run(&["history", "last"]).stdout;
    assert_says(&timeline, &["forgotten: s3 on node2"], &[]);

    site.play(70, run_s3);
    let alert = site.play(2, |world| {
        world.edit = |_, _| {};
        run_s3_on(&[])(world);
    });
    assert_says(&alert, &["yes, now"], &[]);
}

#[test]
fn forget_changes_nothing_unless_each_name_is_of_a_missing_gateway() {
    let mut crew = with_missing_s3(&[2, 3], &[2], &[OPS]);
    for (name, said) in [("s3.node2", "was not missing"), ("health", "is no gateway")] {
        let run = crew.site.cluster.run(&["forget", "s3.node3", name]);
        run.exits(1).logs(&[said, "missing: s3.node3"]);
    }
    crew.wait([21, 25, 30]);
    crew.site.cluster.run(&["status", "--nagios"]).exits(1);
}

#[test]
fn forgetting_one_of_two_missing_gateways_leaves_the_outage() {
    let mut crew = with_missing_s3(&[2, 3], &[], &[OPS, PAGER]);
    let said = ["petanotify forget s3.node2", "petanotify forget s3.node3"];
    assert_says(&crew.text(OPS, ..), &said, &[]);
    crew.run("forget s3.node3");
    crew.wait([21, 25, 30]);
    assert!(crew.told(OPS, 21..).is_empty() && crew.has_open_page());
    crew.play([31, 32, 36], run_s3_on(&[2]));
    assert!(!crew.has_open_page());
    crew.site.cluster.run(&["status", "--nagios"]).exits(0);
}

#[test]
fn successor_of_a_forgotten_gateway_does_not_stand_in_for_a_dead_one() {
    let mut crew = with_missing_s3(&[1, 2], &[3], &[OPS]);
    crew.run("forget s3.node1");
    crew.wait([21, 25, 30]);
    let screen = crew.site.cluster.run(&["status", "--nagios"]);
    assert_says(&screen.exits(1).stdout, &["s3.node2"], &["s3.node1"]);
}

#[test]
fn gateway_that_returns_before_the_next_pass_is_not_forgotten() {
    let mut crew = with_missing_s3(&[2, 3], &[2], &[OPS]);
    crew.run("forget s3.node3");
    crew.play([21], run_s3_on(&[2, 3]));
    crew.play([22, 23, 40, 45], run_s3_on(&[2]));
    crew.site.cluster.run(&["status", "--nagios"]).exits(1);
}

#[test]
fn gateways_that_share_a_name_are_forgotten_with_their_host() {
    let site = Site::set_up(|world| {
        world.edit = |question, answer| {
            if question == "status" {
                let on = |host| json!({"metadata": {"id": "-main", "hostname": host}});
                let daemons = json!({"1": on("node1"), "2": on("node2")});
                answer["servicemap"] = json!({"services": {"rgw": {"daemons": daemons}}});
            }
        }
    });
    let alert = site.play(2, |world| {
        world.edit = |_, _| {};
        run_s3_on(&[])(world);
    });
    assert_says(
        &alert,
        &["petanotify --config ", " forget -- '-main on node2'"],
        &[],
    );
    let run = site.cluster.run(&["forget", "--", "-main"]);
    run.exits(1).logs(&["on several hosts"]);
    site.cluster
        .run(&["forget", "--", "-main on node2"])
        .exits(0);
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
fn nightly_restart_beside_an_acknowledged_gateway_sends_nothing_but_a_death_does() {
    let mut crew = with_missing_s3(&[2, 3, 4], &[2, 3], &[OPS]);
    crew.run("ack");
    for night in [700, 700 + DAY] {
        crew.wait([night - 1]);
        crew.play([night], run_s3_on(&[2]));
        crew.play([1, 2, 20, 70, 140].map(|it| night + it), run_s3_on(&[2, 3]));
    }
    assert!(crew.told(OPS, 21..).is_empty());

    let death = 700 + 2 * DAY;
    crew.wait([death - 1]);
    crew.play([0, 1, 14, 15, 16].map(|it| death + it), run_s3_on(&[2]));
    assert_eq!(crew.told(OPS, 21..), [death + 15]);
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
