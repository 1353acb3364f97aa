//! Nodes that are down according to Consul.

use serde_json::json;

use crate::support::cluster::Cluster;
use crate::support::consul::Member;

#[test]
fn node_that_fails_leaves_or_vanishes_is_down_until_it_is_back() {
    let without: Vec<(&str, Member)> = ["node1", "node2", "node3", "node4"]
        .map(|name| (name, Member::Alive))
        .to_vec();
    let failed = include_str!("../../fixtures/consul/members.node5-failed.json");
    let left = include_str!("../../fixtures/consul/members.node4-left.json");
    for (case, subject) in [
        ("failed", "node5"),
        ("left", "node4"),
        ("vanished", "node5"),
    ] {
        let cluster = Cluster::for_story();
        assert!(cluster.pass(0).is_empty());
        match case {
            "failed" => cluster.consul.recorded_members(failed),
            "left" => cluster
                .consul
                .recorded_members(&left.replace("\"Status\":4", "\"Status\":1")),
            _ => cluster.consul.members(&without),
        }
        assert_eq!(
            cluster.subjects(),
            [format!("[prod] Today: node down: {subject}")],
            "{case}"
        );
        assert!(cluster.pass(0).is_empty());
        cluster.consul.five_nodes();
        cluster.calms_down();
        assert_eq!(cluster.subjects(), ["[prod] all nodes are up again"]);
        assert!(cluster.pass(0).is_empty());
    }
}

#[test]
fn second_node_is_an_update_that_lists_both() {
    let cluster = Cluster::for_story();
    let alive = |names: &[&'static str]| -> Vec<(&'static str, Member)> {
        names.iter().map(|name| (*name, Member::Alive)).collect()
    };
    cluster
        .consul
        .members(&alive(&["node1", "node2", "node3", "node4"]));
    assert_eq!(cluster.subjects(), ["[prod] Today: node down: node5"]);
    cluster.consul.members(&alive(&["node1", "node2", "node3"]));
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    assert!(mails[0].subject().contains("node4"));
    assert!(mails[0].text().contains("node5"));
}

#[test]
fn node_is_up_while_any_member_of_its_name_is_alive() {
    let cluster = Cluster::for_story();
    let others = ["node1", "node2", "node3", "node4"].map(|name| (name, Member::Alive));
    for (members, is_down) in [
        (
            vec![("node5", Member::Failed), ("node5", Member::Alive)],
            false,
        ),
        (
            vec![("node5", Member::Alive), ("node5", Member::Left)],
            false,
        ),
        (vec![("node5", Member::Leaving)], true),
        (vec![("Node5", Member::Alive)], false),
        (vec![("node55", Member::Alive)], true),
        (vec![("node5.example.org", Member::Alive)], false),
    ] {
        cluster.consul.members(&[&others[..], &members].concat());
        let run = cluster.run(&["check", "--dry-run", "--json"]);
        let alerts = run.exits(0).json()["alerts"].as_array().unwrap().len();
        let names: Vec<_> = members
            .iter()
            .map(|(name, state)| (name, *state as u8))
            .collect();
        assert_eq!(alerts == 1, is_down, "{names:?}");
    }
}

#[test]
fn node_whose_entry_is_broken_is_named_and_the_others_still_count() {
    for broken in ["%%%", "bm90IEpTT04=", "W10="] {
        let cluster = Cluster::for_story();
        cluster.consul.recorded_members(include_str!(
            "../../fixtures/consul/members.node5-failed.json"
        ));
        cluster.consul.put_base64("PetaSAN/Nodes/node2", broken);
        cluster.check().exits(1).logs(&["PetaSAN/Nodes/node2"]);
        assert_eq!(
            cluster.relay.take_mails()[0].subject(),
            "[prod] Today: node down: node5",
            "{broken}"
        );
    }
}

#[test]
fn node_that_is_down_and_becomes_unreadable_stays_down() {
    let cluster = Cluster::for_story();
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.consul.put_base64("PetaSAN/Nodes/node5", "%%%");
    assert!(cluster.pass(1).is_empty(), "neither cleared nor told again");
    cluster.consul.five_nodes();
    cluster.calms_down();
    assert_eq!(cluster.subjects(), ["[prod] all nodes are up again"]);
}

/// There is no alert, but `status` must not say that all is well.
#[test]
fn node_whose_entry_cannot_be_read_is_named_as_not_watched() {
    let cluster = Cluster::for_story();
    assert!(cluster.pass(0).is_empty());
    cluster
        .consul
        .put("PetaSAN/Nodes/node2", &json!({"ip": "10.0.0.2"}));
    assert!(cluster.pass(1).is_empty());
    let told = "all 4 nodes are up";
    let status = cluster.run(&["status"]).exits(0).stdout.clone();
    assert!(!status.contains("all is well"), "{status}");
    assert!(status.contains(told), "{status}");
    assert!(status.contains("1 node not watched"), "{status}");
    let nodes = |arguments: &[&str]| {
        let document = cluster.run(arguments).json();
        document["checks"]
            .as_array()
            .unwrap()
            .iter()
            .find(|check| check["name"] == "nodes")
            .unwrap()
            .clone()
    };
    let check = nodes(&["check", "--dry-run", "--json"]);
    assert_eq!(check["state"], "ok");
    let text = cluster.run(&["check", "--dry-run"]).stdout;
    assert!(text.contains(told), "{text}");

    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    assert_eq!(cluster.pass(1).len(), 1);
    let summary = nodes(&["status", "--json"])["summary"].to_string();
    assert!(summary.contains("1 of 4 nodes down"), "{summary}");
    cluster.consul.five_nodes();
    cluster.calms_down();
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn no_nodes_in_consul_means_unknown_not_healthy() {
    let cluster = Cluster::for_story();
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    assert_eq!(cluster.pass(0).len(), 1);
    for number in 1..=5 {
        cluster
            .consul
            .delete(&format!("PetaSAN/Nodes/node{number}"));
    }
    assert!(cluster.pass(1).is_empty());
    cluster.check().exits(1).logs(&["nodes", "PetaSAN/Nodes/"]);
}
