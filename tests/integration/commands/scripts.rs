//! What scripts rely on: commands that can run twice, errors as JSON, and a test of a file alone.

use std::fs;

use crate::support::ceph::tree_of;
use crate::support::cluster::{Cluster, Run};

fn with_osds_down(down: &[u32]) -> Cluster {
    let cluster = Cluster::new();
    let hosts = ["node1", "node2", "node3"];
    cluster.ceph.osds(tree_of(&hosts, 3, &[]));
    cluster.pass(0);
    cluster.ceph.osds(tree_of(&hosts, 3, down));
    assert!(!cluster.run_minutes(2).is_empty());
    cluster
}

fn is_change(cluster: &Cluster, words: &[&str]) -> bool {
    let run = cluster.run(&[&["ack", "--json"], words].concat());
    run.exits(0).json()["changed"].as_bool().unwrap()
}

#[test]
fn same_acknowledgement_twice_changes_nothing() {
    let cluster = with_osds_down(&[1]);
    // The length of an open incident grows between two commands.
    let timeline = || {
        let history = cluster.run(&["history", "--json"]).json();
        history["incidents"][0]["timeline"]
            .as_array()
            .unwrap()
            .clone()
    };
    for words in [
        &["last"][..],
        &["osds", "--why", "disk ordered"],
        &["--undo"],
    ] {
        assert!(is_change(&cluster, words), "{words:?}");
        let before = (cluster.state(), timeline());
        assert!(!is_change(&cluster, words), "{words:?}");
        assert_eq!((cluster.state(), timeline()), before);
    }
}

#[test]
fn name_of_an_osd_or_a_node_acknowledges_no_other() {
    let cluster = with_osds_down(&[1, 3, 4]);
    cluster
        .run(&["ack", "osd.1"])
        .exits(0)
        .prints("acknowledged: osd.1\n");
    assert!(!is_change(&cluster, &["osd.1"]));
    assert!(
        cluster
            .run(&["status"])
            .stdout
            .contains("acknowledged only osd.1\n")
    );
    cluster
        .run(&["ack", "node2"])
        .exits(0)
        .prints("acknowledged: osd.3, osd.4\n");
    let timeline = cluster.run(&["history", "last"]).stdout;
    assert!(timeline.contains("acknowledged osd.3, osd.4"), "{timeline}");
    assert!(!is_change(&cluster, &["osds"]));
    assert!(is_change(&cluster, &["--undo", "osd.3"]));
    assert!(!is_change(&cluster, &["osd.1", "osd.4"]));
    assert!(is_change(&cluster, &["osd.1", "--why", "cable"]));
    assert!(!is_change(&cluster, &["osd.1", "--why", "cable"]));
    assert!(is_change(&cluster, &["osds"]));
    cluster
        .run(&["ack", "osd.2"])
        .exits(1)
        .logs(&["\"osd.2\" matches no"]);
}

#[test]
fn error_is_json_too() {
    let mut cluster = Cluster::new();
    cluster.without_flags();
    let [config, state] = [cluster.config_file(), cluster.state_file()];
    cluster.env("PETANOTIFY_CONFIG", config.to_str().unwrap());
    cluster.env("PETANOTIFY_STATE", state.to_str().unwrap());
    for (words, status, error) in [
        (&["ack", "osd.9"][..], 1, "\"osd.9\" matches no"),
        (&["silence", "add", "--for", "soon"], 2, "soon"),
        (&["status", "--nonsense"], 2, "--nonsense"),
        (
            &["--config", "/no/such.toml", "queue", "list"],
            78,
            "there is no /no/such.toml",
        ),
    ] {
        let document = cluster
            .run(&[words, &["--json"]].concat())
            .exits(status)
            .json();
        assert_eq!(document["exit_status"], status);
        assert!(
            document["error"].as_str().unwrap().contains(error),
            "{document}"
        );
    }
}

fn check_offline(cluster: &Cluster, text: &str) -> Run {
    let file = cluster.file("candidate", text, 0o644);
    cluster.run(&[
        "--config",
        file.to_str().unwrap(),
        "config",
        "check",
        "--offline",
    ])
}

#[test]
fn offline_check_judges_the_file_without_servers_or_secrets() {
    let mut cluster = Cluster::new();
    cluster.without_flags();
    let server = "[smtp]\nhost = \"mail.invalid\"\nfrom = \"a@example.org\"\nusername = \"u\"\npassword_file = \"absent\"\n";
    let ops = "[[recipient]]\naddress = \"ops@example.org\"\n";
    let chat =
        "[[recipient]]\nwebhook_file = \"absent\"\nformat = \"pushover\"\nkey_file = \"absent\"\n";
    let pager = "[[recipient]]\nwebhook_file = \"absent\"\nformat = \"pagerduty\"\n";
    fs::write(
        cluster.folder().join("en.ftl"),
        "all-well = { $nonsense }\n",
    )
    .unwrap();
    for (parts, status, said) in [
        (&[server, ops][..], 0, "0 failed, 0 warnings"),
        (&[chat, chat], 0, "2 recipients"),
        (&[pager], 78, "PagerDuty needs key_file"),
        (&[server], 1, "nobody would be alerted"),
        (&[ops], 1, "no smtp.host"),
        (
            &[
                server,
                ops,
                "checks = [\"osds\"]\n[checks.osds]\nenabled = false\n",
            ],
            1,
            "nobody would be alerted",
        ),
        (
            &[server, ops, "[mail]\ntemplate_dir = \".\"\n"],
            1,
            "nonsense",
        ),
        (&[server, ops, "time_zone = \"GMT+2\"\n"], 78, "Etc/GMT-2"),
    ] {
        let run = check_offline(&cluster, &parts.concat());
        let words = run
            .exits(status)
            .stdout
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ");
        assert!(words.contains(said), "{}", run.stdout);
    }
}
