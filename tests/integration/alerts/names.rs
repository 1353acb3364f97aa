//! A name in the settings that the cluster does not have is reported.

use serde_json::json;

use super::site::{Site, assert_says};
use crate::support::cluster::Cluster;

fn site_with(pool: &str, node: &str, code: &str) -> Site {
    let mut site = Site::with_edit(|question, answer| {
        if question == "df detail" {
            let stats = json!({"stored": 9, "objects": 9, "max_avail": 99, "percent_used": 0.1});
            answer["pools"] = json!([{"name": "vms", "stats": stats}]);
        }
    });
    let cluster = &mut site.cluster;
    cluster.set("checks.capacity.pools", &format!("{{ {pool} = 90 }}"));
    cluster.set("checks.osds.hosts", &format!("{{ {node} = {node:?} }}"));
    cluster.set("checks.health.ignore", &format!("[{code:?}]"));
    cluster.set("ha.standby_for", &format!("{node:?}"));
    cluster.set("maintenance.hours", "\"sat 02:00-04:00\"");
    cluster.set(
        "maintenance.nodes",
        &format!("[{:?}]", node.replace('2', "3")),
    );
    site
}

#[test]
fn unknown_name_is_in_the_log_and_the_status() {
    let site = site_with("VMs", "nod2", "MON_DISK_LO");
    let log = site.cluster.check().exits(0).stderr.clone();
    for text in [
        log,
        site.cluster.run(&["status"]).stdout,
        site.cluster.run(&["status", "--json"]).stdout,
    ] {
        assert_says(
            &text,
            &[
                "no pool is called VMs",
                "no CRUSH host is called nod2",
                "ha.standby_for: no known",
                "no known node is called nod3",
                "MON_DISK_LO",
            ],
            &[],
        );
    }
}

#[test]
fn known_name_is_not_reported() {
    let site = site_with("vms", "Node2", "MON_DISK_LOW");
    assert_says(&site.cluster.check().stderr, &[], &["is called"]);
}

#[test]
fn failed_question_shows_no_name_to_be_missing() {
    let site = site_with("VMs", "nod2", "MON_DISK_LOW");
    site.play(1, |it| it.edit = |_, answer| _ = answer.take());
    assert_says(&site.cluster.run(&["status"]).stdout, &[], &["is called"]);
}

#[test]
fn silence_before_the_first_pass_warns_of_the_unchecked_name() {
    Cluster::for_story()
        .run(&["silence", "add", "--node", "nod2", "--for", "1h"])
        .exits(0)
        .logs(&["cannot check the name nod2 yet"]);
}
