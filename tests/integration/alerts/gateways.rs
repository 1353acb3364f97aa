//! The gateways in Ceph's service map.

use serde_json::{Value, json};

use super::site::{Site, World, assert_says};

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
