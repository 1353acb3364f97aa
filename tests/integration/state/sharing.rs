//! petanotify on several nodes of a cluster: one sends the mail, and all share the state.

use std::collections::BTreeSet;

use crate::support::ceph::{Status, tree_of};
use crate::support::cluster::Cluster;
use crate::support::consul::{Consul, Fault, Reads, Request};
use crate::support::relay::{self, Mail, Stage};
use crate::support::short_timeout::with_short_timeout;
use crate::support::waiting::wait_for_next_second;

pub(crate) const LEADER: &str = "PetaSAN/Services/ClusterLeader";

const DOWN: &str = "[prod] 1 OSD down on node2: osd.1";

/// Returns the nodes of a cluster. Each has its own stand-ins, but the Consul agents share their
/// servers.
pub(crate) fn nodes<const N: usize>() -> [Cluster; N] {
    let first = Consul::start();
    first.five_nodes();
    std::array::from_fn(|place| {
        let mut node = Cluster::with_consul(first.agent_of(&format!("node{}", place + 1)));
        node.set("ha.mode", "\"consul\"");
        node
    })
}

fn osd_fails<'a>(nodes: impl IntoIterator<Item = &'a Cluster>) {
    for node in nodes {
        node.ceph.situation("18.2.7", "one-osd-down");
    }
}

/// Returns the requests of a run to Consul.
#[track_caller]
fn asked(node: &Cluster, arguments: &[&str]) -> Vec<String> {
    let before = node.consul.requests().len();
    node.run(arguments).exits(0);
    let requests = node.consul.requests().split_off(before);
    let asked = |request: &Request| {
        let Request {
            method,
            path,
            query,
            ..
        } = request;
        format!("{method} {path}?{query}")
    };
    requests.iter().map(asked).collect()
}

#[test]
fn single_node_makes_few_consul_requests() {
    const NODES: [&str; 4] = [
        "GET /v1/kv/PetaSAN/Nodes/?recurse",
        "GET /v1/agent/members?",
        "GET /v1/kv/PetaSAN/Disks/?recurse",
        "GET /v1/kv/PetaSAN/Replication/Failed_Jobs/?recurse",
    ];
    let mut node = Cluster::new();
    node.check().exits(0);
    // It reads and writes the shared state once.
    let shares = [
        "GET /v1/agent/self?",
        "GET /v1/kv/petanotify/state?consistent",
    ];
    assert_eq!(
        asked(&node, &["check"]),
        [&shares[..], &NODES, &["PUT /v1/txn?"]].concat()
    );
    node.set("ha.mode", "\"off\"");
    osd_fails([&node]);
    assert_eq!(asked(&node, &["check"]), NODES);
    for arguments in [
        &["status"][..],
        &["queue", "list"],
        &["silence", "add", "--osd", "2", "--for", "1h"],
        &["ack"],
    ] {
        assert_eq!(asked(&node, arguments), [""; 0], "{arguments:?}");
    }
    // It asks whether the node may stop.
    assert_eq!(
        asked(&node, &["silence", "add", "--node", "node2", "--for", "1h"]),
        [&NODES[..3], &["GET /v1/operator/raft/configuration?"]].concat()
    );
    node.set("checks.nodes.enabled", "false");
    assert_eq!(asked(&node, &["check"]), [""; 0]);
}

#[test]
fn petasan_leader_sends_mail_and_its_successor_continues() {
    let [one, two] = nodes();
    one.consul.servers().give_lock(LEADER, "node1");
    osd_fails([&one, &two]);
    one.relay.fault(Stage::Greeting, relay::Fault::Drop);
    one.check().exits(1);
    two.check().exits(0).is_silent();
    assert!(two.ceph.calls().is_empty(), "{:?}", two.ceph.calls());
    assert!(two.relay.connections().is_empty());
    let pending = |node: &Cluster| {
        node.queue()
            .into_iter()
            .map(|mail| (mail["id"].clone(), mail["subject"].clone()))
            .collect::<Vec<_>>()
    };
    assert_eq!(pending(&two), pending(&one));
    assert_eq!(pending(&two)[0].1, DOWN);
    one.relay.heal();
    assert_eq!(one.subjects(), [DOWN]);

    // A new leader waits for one pass, so that the others can share what they know.
    one.consul.servers().give_lock(LEADER, "node2");
    two.check().exits(0);
    for node in [&one, &two] {
        node.ceph.healthy();
        node.calms_down();
    }
    for node in [&one, &two] {
        node.check().exits(0);
    }
    assert!(one.relay.take_mails().is_empty());
    let subjects: Vec<String> = two.relay.take_mails().iter().map(Mail::subject).collect();
    assert_eq!(subjects, ["[prod] all OSDs are up again"]);
}

#[test]
fn silence_on_one_node_stops_unsent_mails_on_another() {
    let [mut one, two] = nodes();
    one.recipients(&["a@example.org", "b@example.org"]);
    one.check().exits(0);
    two.check().exits(0);
    osd_fails([&one, &two]);
    one.relay.fault(Stage::End, relay::Fault::Hold);
    let pass = one.start(&["check"]);
    one.relay.wait_for(|_, mails| !mails.is_empty());
    two.run(&["silence", "add", "--osd", "1", "--for", "1h"])
        .exits(0);
    one.relay.heal();
    pass.wait().exits(0);
    assert_eq!(one.relay.take_mails().len(), 1);
    for node in [&one, &two] {
        assert!(node.pass(0).is_empty());
        let silences = node.run(&["silence", "list", "--json"]).exits(0).json();
        assert_eq!(silences["silences"].as_array().unwrap().len(), 1);
    }
}

#[test]
fn follower_sends_no_heartbeat() {
    let [mut one, mut two] = nodes();
    one.consul.servers().give_lock(LEADER, "node1");
    let switch = Consul::start();
    switch.fault_everywhere(&Fault::Status(200, "OK".to_owned()));
    for (node, name) in [(&mut one, "one"), (&mut two, "two")] {
        let url = format!("\"http://{}/{name}\"", switch.address());
        node.set("heartbeat.url", &url);
        node.check().exits(0);
    }
    let beats = switch.requests().into_iter().map(|beat| beat.path);
    assert_eq!(beats.collect::<Vec<_>>(), ["/one"]);
}

/// A failure that only one node sees is reported, whatever is wrong with Consul and whichever node
/// leads.
#[test]
fn another_node_leads_if_the_petasan_leader_makes_no_passes() {
    let refused = || Fault::Status(403, "Permission denied".to_owned());
    type Trouble<'a> = &'a dyn Fn(&Consul);
    let troubles: [(&str, Trouble<'_>); 5] = [
        ("none", &|_| {}),
        ("no leader of Consul", &|consul| consul.lose_leader()),
        ("the agent is dead", &|consul| {
            consul.fault_everywhere(&Fault::Close)
        }),
        ("nobody may know who leads", &|consul| {
            consul.fault(&format!("/v1/kv/{LEADER}"), refused())
        }),
        ("nothing may be shared", &|consul| {
            consul.fault("/v1/kv/petanotify/", refused());
            consul.fault("/v1/txn", refused());
        }),
    ];
    for (name, trouble) in troubles {
        let [one, _two, three] = nodes();
        one.consul.servers().give_lock(LEADER, "node2");
        three.check();
        trouble(&three.consul);
        osd_fails([&three]);
        let mails = (1..=12).any(|_| {
            three.check();
            let mails = three.relay.take_mails();
            mails.iter().any(|mail| mail.subject() == DOWN)
        });
        assert!(mails, "{name}");
    }
}

#[test]
fn nodes_share_the_history_and_send_one_report() {
    let mut all: [Cluster; 2] = nodes();
    let due = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(72);
    for node in &mut all {
        node.set("notify.report", &due.strftime("\"%a %H:%M\"").to_string());
    }
    let [one, two] = &all;
    let round = || all.iter().for_each(|node| _ = node.check().exits(0));
    one.consul.servers().give_lock(LEADER, "node1");
    round();
    osd_fails(&all);
    round();
    assert_eq!(one.relay.take_mails().len(), 1);
    one.advance_time(jiff::SignedDuration::from_hours(7 * 24));
    round();
    one.consul.servers().give_lock(LEADER, "node2");
    (0..3).for_each(|_| round());
    let mails = all.iter().flat_map(|node| node.relay.take_mails());
    let subjects: Vec<String> = mails.map(|it| it.subject()).collect();
    assert!(
        matches!(&subjects[..], [it] if it.contains("weekly report: 1 incident")),
        "{subjects:?}"
    );
    assert!(!two.ceph.calls().is_empty(), "the second node leads");
    let timeline = two.run(&["history", "last"]).stdout;
    assert_eq!(timeline.matches("accepted by").count(), 1, "{timeline}");
}

#[test]
fn other_cluster_does_not_follow_the_leader_of_this_one() {
    let [one, mut two] = nodes();
    one.consul.servers().give_lock(LEADER, "node1");
    one.check().exits(0);
    two.set("cluster.name", "\"remote\"");
    osd_fails([&two]);
    two.ceph
        .capacity(Status::healthy().with("fsid", "another".into()).into());
    assert_eq!(two.subjects(), [DOWN.replace("prod", "remote")]);
    assert_eq!(one.subjects(), [""; 0]);
}

/// Lets each node page and send JSON to `receiver`.
fn add_webhooks(all: &mut [Cluster], receiver: &Consul) {
    receiver.fault_everywhere(&Fault::Status(200, "{}".to_owned()));
    for node in all {
        node.file("key", &"k".repeat(32), 0o600);
        let url = format!("webhook = \"http://{}", receiver.address());
        node.recipient_from_toml(&format!("{url}/v2/enqueue\"\nkey_file = \"key\""));
        node.recipient_from_toml(&format!("{url}/own\"\nformat = \"json\""));
    }
}

/// Returns the pages and the JSON alerts that were opened and not closed.
fn open_alerts(receiver: &Consul) -> BTreeSet<String> {
    let mut open = BTreeSet::new();
    let requests = receiver.requests();
    let posts = requests.iter().filter(|it| it.method == "POST");
    for event in posts.map(Request::json) {
        let key = event.get("dedup_key").unwrap_or(&event["incident"]);
        if event["event_action"] == "resolve" || event["kind"] == "cleared" {
            open.remove(&key.to_string());
        } else {
            open.insert(key.to_string());
        }
    }
    open
}

fn play(nodes: &[&Cluster], down: &[u32], minutes: usize) {
    for _ in 0..minutes {
        for node in nodes {
            node.ceph.osds(tree_of(&["node1", "node2"], 2, down));
            node.advance_time(jiff::SignedDuration::from_mins(1));
            node.check();
        }
    }
}

#[test]
fn pages_of_a_leader_without_quorum_are_resolved_after_it_returns() {
    // It returns during the next leader's incident, or after the end of that.
    for down in [&[0][..], &[]] {
        let mut all: [Cluster; 2] = nodes();
        let receiver = Consul::start();
        add_webhooks(&mut all, &receiver);
        let [one, two] = &all;
        all.iter().for_each(|node| _ = node.check().exits(0));
        one.consul.lose_leader();
        play(&[one, two], &[], 3);
        play(&[one, two], &[3], 1);
        assert_eq!(open_alerts(&receiver).len(), 2);
        // Incidents are named by the second in which they begin.
        wait_for_next_second();
        play(&[two], &[0], 4);
        assert_eq!(open_alerts(&receiver).len(), 4);
        one.consul.heal();
        play(&[two], down, 12);
        play(&[one, two], down, 2);
        play(&[one, two], &[], 12);
        assert_eq!(open_alerts(&receiver), BTreeSet::new(), "{down:?}");
    }
}

#[test]
fn former_leader_ends_its_own_alerts_while_nothing_can_be_shared() {
    let mut all: [Cluster; 2] = nodes();
    let receiver = Consul::start();
    add_webhooks(&mut all, &receiver);
    let [one, two] = &all;
    all.iter().for_each(|node| _ = node.check().exits(0));
    for node in &all {
        for path in ["/v1/kv/petanotify/state", "/v1/txn"] {
            let refusal = Fault::Status(403, "Permission denied".to_owned());
            node.consul.fault(path, refusal);
        }
    }
    play(&[one, two], &[], 3);
    play(&[two], &[3], 4);
    assert_eq!(two.relay.take_mails().len(), 1);
    assert!(two.run(&["status"]).stdout.contains("does not share"));
    play(&[one, two], &[], 6);
    assert_eq!(open_alerts(&receiver), BTreeSet::new());
    let subjects: Vec<String> = two.relay.take_mails().iter().map(Mail::subject).collect();
    assert_eq!(subjects, ["[prod] all OSDs are up again"]);
    play(&[one, two], &[0], 1);
    let sent = all.each_ref().map(|node| node.relay.take_mails().len());
    assert_eq!(sent, [1, 0]);
}

#[test]
fn consul_that_accepts_no_writes_is_reported() {
    let full = Fault::Status(500, "raft apply failed: no space left on device".to_owned());
    for (path, fault) in [("/v1/kv/petanotify/state", Fault::Hang), ("/v1/txn", full)] {
        let (mut node, mail) = with_short_timeout([1, 8], |seconds| {
            let [mut node] = nodes();
            node.check().exits(0);
            node.set("consul.timeout", &format!("\"{seconds}s\""));
            node.consul.fault_for(path, Reads::Default, fault.clone());
            let mail = node.only_mail_within(7);
            assert!(
                mail.starts_with("[prod] Today: Consul accepts no writes"),
                "{mail}"
            );
            (node, mail)
        });
        node.unset("consul.timeout");
        assert!(mail.contains("Check the disk of Consul's leader"), "{mail}");
        node.consul.heal();
        assert_eq!(node.run_minutes(6), ["[prod] Consul accepts writes again"]);
    }
}

#[test]
fn token_that_may_not_write_is_named_by_config_check_and_blames_no_server() {
    let [node] = nodes();
    node.check().exits(0);
    let shared = node.consul.servers().below("petanotify/");
    assert!(
        !node
            .run(&["config", "check"])
            .stdout
            .contains("cannot share")
    );
    assert_eq!(node.consul.servers().below("petanotify/"), shared);
    let denied = r#"{"Errors": [{"OpIndex": 0, "What": "Permission denied"}]}"#;
    node.consul
        .fault("/v1/txn", Fault::Status(409, denied.to_owned()));
    let report = node.run(&["config", "check"]).stdout;
    assert!(
        report.contains("cannot share") && report.contains("consul acl policy create"),
        "{report}"
    );
    assert_eq!(node.run_minutes(7), [""; 0]);
}

#[test]
fn former_leader_still_sends_what_it_has_queued() {
    let mut all: [Cluster; 2] = nodes();
    for node in &mut all {
        node.recipients(&["ops@example.org", "busy@example.org"]);
        node.check().exits(0);
    }
    let [one, two] = &all;
    one.check().exits(0);
    one.consul.lose_leader();
    two.relay.refuse("busy@example.org", "451 try again later");
    play(&[one, two], &[], 2);
    play(&[two], &[3], 4);
    play(&[one, two], &[], 2);
    two.relay.heal();
    play(&[one, two], &[], 6);
    let mails = two.relay.take_mails();
    let is_owed = |it: &Mail| it.to == ["busy@example.org"] && it.text().contains("osd.3");
    assert!(mails.iter().any(is_owed));
}

#[test]
fn page_is_resolved_after_the_cluster_was_renamed() {
    let mut all: [Cluster; 1] = nodes();
    let receiver = Consul::start();
    add_webhooks(&mut all, &receiver);
    let [mut node] = all;
    node.check().exits(0);
    play(&[&node], &[3], 1);
    assert_eq!(open_alerts(&receiver).len(), 2);
    node.set("cluster.name", "\"main\"");
    play(&[&node], &[], 5);
    assert_eq!(open_alerts(&receiver), BTreeSet::new());
}

const TIMED_OUT: &str = "[errno 110] RADOS timed out (error connecting to the cluster)";

/// The order of the nodes in the first minute of a failure, and in the later ones.
const ORDERS: [[[usize; 3]; 2]; 3] = [
    [[0, 1, 2], [0, 1, 2]],
    [[1, 2, 0], [1, 2, 0]],
    [[2, 1, 0], [0, 2, 1]],
];

/// Plays a story in each order, with and without a leader of PetaSAN. node1 leads at first.
fn in_each_order(story: impl Fn(&[Cluster; 3], &mut dyn FnMut() -> Vec<String>, &str)) {
    for [first, later] in ORDERS {
        for petasan_leader in [None, Some("node1")] {
            let all: [Cluster; 3] = nodes();
            if let Some(node) = petasan_leader {
                all[0].consul.servers().give_lock(LEADER, node);
            }
            all.iter().for_each(|node| _ = node.check().exits(0));
            let mut order = first;
            let mut minute = || {
                for place in std::mem::replace(&mut order, later) {
                    all[place].check();
                }
                let mails = all.iter().flat_map(|node| node.relay.take_mails());
                mails.map(|it| it.subject()).collect()
            };
            let name = format!("{first:?}, then {later:?}, {petasan_leader:?}");
            story(&all, &mut minute, &name);
        }
    }
}

#[test]
fn leader_without_monitors_leaves_the_checks_to_a_node_that_reaches_them() {
    in_each_order(|all, minute, name| {
        all[0].ceph.fails(1, TIMED_OUT);
        for _ in 0..4 {
            assert_eq!(minute(), [""; 0], "{name}");
        }
        osd_fails(&all[1..]);
        assert_eq!(minute(), [DOWN], "{name}");
    });
}

#[test]
fn one_timeout_of_the_monitors_does_not_cost_the_next_check() {
    for cut_off in [1, 3] {
        in_each_order(|all, minute, name| {
            for node in &all[..cut_off] {
                node.ceph.fails(1, TIMED_OUT);
            }
            assert_eq!(minute(), [""; 0], "{name}");
            osd_fails(all);
            assert_eq!(minute(), [DOWN], "{name}, {cut_off} cut off");
        });
    }
}

#[test]
fn monitors_that_answer_no_node_are_reported_once_by_the_third_check() {
    in_each_order(|all, minute, name| {
        all.iter().for_each(|node| node.ceph.fails(1, TIMED_OUT));
        assert_eq!(minute(), [""; 0], "{name}");
        let subjects = [minute(), minute()].concat();
        assert!(
            matches!(&subjects[..], [it] if it.contains("monitor")),
            "{name}: {subjects:?}"
        );
        assert_eq!([minute(), minute()].concat(), [""; 0], "{name}");
    });
}

#[test]
fn loss_of_the_monitors_waits_one_check_at_most_for_another_node() {
    for (has_other_tried, expected) in [(true, [0, 1, 0]), (false, [0, 0, 1])] {
        let all: [Cluster; 2] = nodes();
        all.iter().for_each(|node| _ = node.check().exits(0));
        all.iter().for_each(|node| node.ceph.fails(1, TIMED_OUT));
        let mails = [has_other_tried, false, false].map(|tries| {
            let sent = all[0].pass(1).len();
            if tries {
                all[1].check().exits(0).logs(&["does not take the lead"]);
            }
            sent
        });
        assert_eq!(mails, expected);
    }
}

#[test]
fn new_petasan_leader_without_monitors_does_not_take_the_lead() {
    let [one, two] = nodes();
    one.check().exits(0);
    one.consul.servers().give_lock(LEADER, "node2");
    two.ceph.fails(1, TIMED_OUT);
    two.check().exits(0);
    osd_fails([&one]);
    assert_eq!(one.subjects(), [DOWN]);
}
