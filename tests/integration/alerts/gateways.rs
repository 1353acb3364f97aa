//! The gateways in Ceph's service map.

use serde_json::{Value, json};

use super::site::{Site, assert_says};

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
