//! What one more failure would do: `risks`, and the mail about new risks.

use std::fs;

use jiff::{SignedDuration, Timestamp};
use petanotify::facts::OsdId;
use petanotify::simulator::{FailureCause, Machine, Pool, SimulatedCluster};
use serde_json::{Value, json};

use crate::state::sharing::{LEADER, nodes};
use crate::support::ceph::{Behaviour, Query, Status};
use crate::support::cluster::Cluster;
use crate::support::relay::{Fault, Stage};

const NODES: [&str; 3] = ["node1", "node2", "node3"];

const SCANS_STOP: &str =
    "If any one host fails, the clients of pool scans stop: it has 2 copies and needs both.";

/// Three hosts with two OSDs, a monitor and a manager each.
pub(super) fn three_hosts() -> SimulatedCluster {
    let machines = NODES.map(|name| Machine {
        is_server: true,
        ..Machine::named(name)
    });
    let mut ceph = SimulatedCluster::new(machines.into(), 2, Timestamp::now());
    ceph.pools.push(Pool::with_three_copies("vms", 32));
    ceph.used_percent = 20.0;
    ceph
}

pub(super) fn with_scans() -> SimulatedCluster {
    let mut ceph = three_hosts();
    ceph.pools.push(Pool {
        size: 2,
        ..Pool::with_three_copies("scans", 32)
    });
    ceph
}

pub(super) fn answer_as(cluster: &Cluster, ceph: &SimulatedCluster) {
    let answer = |question| ceph.ask_ceph(question).unwrap();
    for (query, question) in [
        (Query::Status, "status"),
        (Query::OsdTree, "osd tree"),
        (Query::Space, "df"),
    ] {
        cluster.ceph.set_behaviour(
            query,
            &Behaviour::Answer(answer(question).to_string().into_bytes()),
        );
    }
    for question in ["osd dump", "osd crush dump", "pg dump pgs_brief"] {
        cluster.ceph.further(question, &answer(question));
    }
    let named = NODES.map(|name| json!({"name": name}));
    let on_each: Value = NODES.into_iter().map(|it| (it, json!([it]))).collect();
    let osds = json!({"node1": [0, 1], "node2": [2, 3], "node3": [4, 5]});
    #[expect(clippy::cast_possible_truncation, reason = "at most 100")]
    let space = (0..6).map(|id| json!({"id": id, "kb": 100, "kb_used": ceph.used_percent as u64}));
    for (question, document) in [
        (
            "node ls",
            json!({"mon": on_each, "mgr": on_each, "osd": osds}),
        ),
        ("quorum_status", json!({"monmap": {"mons": named}})),
        (
            "mgr dump",
            json!({"active_name": "node1", "standbys": named[1..]}),
        ),
        ("fs dump", json!({"standbys": [], "filesystems": []})),
        ("osd df", json!({"nodes": space.collect::<Value>()})),
    ] {
        cluster.ceph.further(question, &document);
    }
}

pub(super) fn cluster_of(ceph: &SimulatedCluster) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.set("checks.nodes.enabled", "false");
    cluster.recipients(&["ann@example.org"]);
    answer_as(&cluster, ceph);
    cluster
}

pub(crate) fn sound_cluster() -> Cluster {
    cluster_of(&three_hosts())
}

pub(super) fn flat(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn after_hours(cluster: &Cluster, hours: i64) -> Vec<String> {
    cluster.advance_time(SignedDuration::from_hours(hours));
    cluster.subjects()
}

#[test]
fn sound_cluster_gets_one_line_and_no_mail() {
    let cluster = sound_cluster();
    cluster.run(&["risks"]).exits(0).prints(
        "No risk. Examined: 3 hosts, 6 OSDs, 1 pool, space for recovery, 3 monitors, 3 managers.\n",
    );
    assert_eq!(cluster.subjects(), [""; 0]);
    assert!(!cluster.run(&["status"]).stdout.contains("risks"));
}

#[test]
fn risks_are_listed_with_their_remedies() {
    let mut ceph = with_scans();
    ceph.pools.remove(0);
    let cluster = cluster_of(&ceph);
    cluster.ceph.disk(json!({
        "smart_status": {"passed": true},
        "nvme_smart_health_information_log": {"percentage_used": 93},
    }));
    cluster
        .ceph
        .further_script("fs dump", "echo 'Error EINVAL: odd' >&2; exit 22");
    let run = cluster.run(&["risks"]);
    let text = &run.exits(0).stdout;
    for part in [
        SCANS_STOP,
        "\n    ceph osd pool set scans size 3\n",
        "petanotify risks accept pool-stops:scans\n",
        "The SSD sdb on node2 (osd.1) has used 93 % of its rated life",
        "2 risks. Examined: ",
        "Not judged: metadata servers (",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
    let document = cluster.run(&["risks", "--json"]).exits(0).json();
    assert_eq!(document["risks"][0]["id"], "pool-stops:scans");
    assert_eq!(
        document["risks"][0]["commands"],
        json!(["ceph osd pool set scans size 3"])
    );
    assert_eq!(document["unjudged"][0]["part"], "metadata-servers");

    cluster.ceph.fails(1, "timed out");
    cluster
        .run(&["risks"])
        .exits(1)
        .logs(&["cannot look for risks", "timed out"]);
}

#[test]
fn wear_of_a_sata_disk_is_mailed() {
    let cluster = sound_cluster();
    let pages = json!([{"number": 1}, {"number": 7, "table": [{"offset": 8, "value": 104}]}]);
    cluster
        .ceph
        .disk(json!({"smart_status": {"passed": true}, "ata_device_statistics": {"pages": pages}}));
    let mails = cluster.pass(0);
    assert!(mails[0].subject().ends_with("new risk: worn SSD"));
    assert!(flat(&mails[0].text()).contains("has used 104 % of its rated life"));
}

#[test]
fn people_hear_of_a_risk_once_and_pagers_never() {
    let mut cluster = cluster_of(&with_scans());
    cluster.recipient_with("pager@example.org", "severity = \"critical\"");
    let [mail] = &cluster.pass(0)[..] else {
        panic!("{}", cluster.relay.report());
    };
    assert!(
        mail.subject().ends_with("] new risk: pool scans"),
        "{}",
        mail.subject()
    );
    assert!(mail.text().starts_with("Urgent: no, nobody has to get up."));
    assert!(flat(&mail.text()).contains(SCANS_STOP));
    assert_eq!(mail.header("To").unwrap(), "ann@example.org");
    for hours in [1, 24, 24 * 40] {
        assert_eq!(after_hours(&cluster, hours), [""; 0]);
    }
    for command in ["status", "report"] {
        assert!(
            flat(&cluster.run(&[command]).stdout).contains(SCANS_STOP),
            "{command}"
        );
    }
    assert!(cluster.run(&["status"]).stdout.contains("all is well"));
    cluster.run(&["status", "--nagios"]).exits(0);

    let mut fuller = with_scans();
    fuller.used_percent = 59.0;
    fuller.pools.remove(1);
    answer_as(&cluster, &fuller);
    let [subject] = &after_hours(&cluster, 24)[..] else {
        panic!("{}", cluster.relay.report());
    };
    assert!(
        subject.ends_with("new risk: not enough free space to recover"),
        "{subject}"
    );
    assert!(!cluster.run(&["status"]).stdout.contains("scans"));
}

/// Has a risk for each of the checks `osds` and `health`.
fn with_scans_and_worn_disk() -> Cluster {
    let mut ceph = with_scans();
    ceph.pools.remove(0);
    let cluster = cluster_of(&ceph);
    cluster.ceph.disk(json!({
        "smart_status": {"passed": true},
        "nvme_smart_health_information_log": {"percentage_used": 93},
    }));
    cluster
}

#[test]
fn mail_about_risks_follows_the_checks_of_each_recipient() {
    let mut cluster = with_scans_and_worn_disk();
    cluster.recipients(&[]);
    for check in ["capacity", "nodes", "osds", "health"] {
        let checks = format!("checks = [{check:?}]");
        cluster.recipient_with(&format!("{check}@example.org"), &checks);
    }
    let mails = cluster.pass(0);
    let mut lines: Vec<String> = (mails.iter())
        .map(|it| format!("{} {}", it.to[0], it.subject()))
        .collect();
    lines.sort();
    assert_eq!(
        lines,
        [
            "health@example.org [prod] new risk: worn SSD",
            "osds@example.org [prod] new risk: pool scans"
        ]
    );
    assert_eq!(after_hours(&cluster, 24), [""; 0]);
}

#[test]
fn mail_about_risks_leaves_out_what_is_silenced_until_the_silence_ends() {
    let [pool, disk] = ["[prod] new risk: pool scans", "[prod] new risk: worn SSD"];
    for (scope, during, after) in [
        (["--check", "osds"], disk, pool),
        (["--check", "health"], pool, disk),
        (["--node", "node2"], pool, disk),
        (["--osd", "1"], pool, disk),
    ] {
        let cluster = with_scans_and_worn_disk();
        let silence = [&["silence", "add", "--for", "3d"][..], &scope].concat();
        cluster.run(&silence).exits(0);
        assert_eq!(after_hours(&cluster, 25), [during], "{scope:?}");
        assert_eq!(after_hours(&cluster, 25), [""; 0], "{scope:?}");
        assert_eq!(after_hours(&cluster, 25), [after], "{scope:?}");
        assert_eq!(after_hours(&cluster, 25), [""; 0], "{scope:?}");
    }
}

#[test]
fn check_looks_once_a_day_and_only_while_all_copies_are_there() {
    let cluster = cluster_of(&with_scans());
    let asked = cluster.folder().join("asked");
    let script = format!("echo >>'{}'; echo '{{}}'", asked.display());
    cluster.ceph.further_script("node ls", &script);
    let looks = || fs::read(&asked).map_or(0, |it| it.len());
    cluster.ceph.capacity(
        Status::healthy()
            .groups(&[("active+undersized+degraded+remapped+backfilling", 32)])
            .into(),
    );
    cluster.pass(0);
    assert_eq!(looks(), 0);
    let moving = Status::healthy().groups(&[("active+remapped+backfilling", 32)]);
    cluster.ceph.capacity(moving.into());
    for (hours, expected) in [(1, 1), (1, 1), (12, 1), (12, 2)] {
        after_hours(&cluster, hours);
        assert_eq!(looks(), expected);
    }
}

#[test]
fn mail_about_risks_is_tried_again() {
    let cluster = cluster_of(&with_scans());
    cluster
        .relay
        .fault(Stage::End, Fault::Reply("451 later".to_owned()));
    cluster
        .check()
        .exits(0)
        .logs(&["the mail about new risks", "451 later"]);
    cluster.relay.heal();
    assert_eq!(cluster.run_minutes(2), [""; 0]);
    assert_eq!(after_hours(&cluster, 1).len(), 1);
}

#[test]
fn accepted_risk_is_left_out_until_that_is_undone() {
    let cluster = cluster_of(&with_scans());
    let accept = |words: &[&str]| cluster.run(&[&["risks", "accept"], words].concat());
    accept(&["pool-stops:scan"])
        .exits(1)
        .logs(&["no risk is called pool-stops:scan; there are: pool-stops:scans"]);
    accept(&["pool-stops:scans", "--why", "scratch"])
        .exits(0)
        .prints("accepted: pool-stops:scans\n");
    let again = accept(&["pool-stops:scans", "--why", "scratch", "--json"]);
    assert_eq!(again.exits(0).json()["changed"], false);
    assert_eq!(cluster.subjects(), [""; 0]);
    for command in ["status", "report"] {
        assert!(
            !cluster.run(&[command]).stdout.contains("scans"),
            "{command}"
        );
    }
    let listed = cluster.run(&["risks"]).stdout;
    assert!(
        listed.contains("(pool-stops:scans: scratch)") && listed.contains("No other risk."),
        "{listed}"
    );
    assert_eq!(
        cluster.run(&["status", "--json"]).json()["risks"]["found"][0]["accepted"],
        true
    );
    accept(&["--undo", "--all"])
        .exits(0)
        .prints("no longer accepted: pool-stops:scans\n");
    assert!(cluster.run(&["status"]).stdout.contains("scans"));
}

#[test]
fn one_setting_turns_the_daily_look_off() {
    let mut cluster = cluster_of(&with_scans());
    cluster.set("notify.risks", "false");
    assert_eq!(cluster.subjects(), [""; 0]);
    assert_eq!(cluster.state()["history"]["risks"], Value::Null);
    assert!(cluster.run(&["risks"]).exits(0).stdout.contains(SCANS_STOP));
}

#[test]
fn mail_about_a_failure_says_at_once_that_the_copies_will_not_fit() {
    let mut ceph = three_hosts();
    ceph.used_percent = 51.0;
    let cluster = cluster_of(&ceph);
    assert_eq!(cluster.subjects().len(), 1);
    ceph.stop_osd(OsdId(2), FailureCause::Silence);
    answer_as(&cluster, &ceph);
    let text = flat(&cluster.pass(0)[0].text());
    for part in [
        "Urgent: not now, but today.",
        "will not fit on node2, which would be 102 % full",
        "Add an OSD to node2, or delete data",
    ] {
        assert!(text.contains(part), "{part}\n{text}");
    }
}

#[test]
fn subject_counts_the_risks_as_the_mail_lists_them() {
    let mut ceph = with_scans();
    ceph.pools.push(Pool {
        size: 2,
        ..Pool::with_three_copies("tests", 32)
    });
    assert_eq!(
        cluster_of(&ceph).subjects(),
        ["[prod] new risk: pools scans, tests"]
    );
}

fn set_flags(cluster: &Cluster, ceph: &SimulatedCluster) {
    answer_as(cluster, ceph);
    let mut status = ceph.ask_ceph("status").unwrap();
    let summary = json!({"message": "noout,noin,norebalance flag(s) set"});
    status["health"]["checks"]["OSDMAP_FLAGS"] =
        json!({"severity": "HEALTH_WARN", "summary": summary});
    cluster.ceph.capacity(status.to_string().into_bytes());
}

#[test]
fn noout_ends_with_its_flag_on_both_nodes_and_is_mailed_after_the_next_patch_day() {
    let mut nodes = nodes::<2>().map(Cluster::into_story);
    for node in &mut nodes {
        node.set("checks.nodes.enabled", "false");
    }
    let play = |answer: fn(&Cluster, &SimulatedCluster), pauses: &[i64]| {
        let mut subjects = Vec::new();
        for minutes in pauses {
            for node in &nodes {
                answer(node, &three_hosts());
                node.advance_time(SignedDuration::from_mins(*minutes));
                subjects.extend(node.subjects());
            }
        }
        subjects
    };
    for leader in ["node1", "node2", "node1"] {
        nodes[0].consul.servers().give_lock(LEADER, leader);
        assert_eq!(
            play(set_flags, &[1, 1, 1, 25 * 60, 1, 1, 1]),
            ["[prod] new risk: noout is still set"]
        );
        assert_eq!(play(answer_as, &[1, 1]), [""; 0]);
        for node in &nodes {
            let status = node.run(&["status"]).stdout;
            assert!(!status.contains("noout"), "{status}");
        }
    }
}

#[test]
fn noout_is_a_risk_after_a_day_unless_an_osd_is_down() {
    let mut ceph = three_hosts();
    let cluster = cluster_of(&ceph);
    let has_risk = || cluster.run(&["risks"]).stdout.contains("noout");
    set_flags(&cluster, &ceph);
    assert_eq!(
        [cluster.subjects(), after_hours(&cluster, 23)].concat(),
        [""; 0]
    );
    assert!(!has_risk());

    cluster.advance_time(SignedDuration::from_hours(2));
    let mails = cluster.pass(0);
    assert_eq!(mails[0].subject(), "[prod] new risk: noout is still set");
    let text = flat(&mails[0].text());
    assert!(
        text.contains("ceph osd unset noout ceph osd unset norebalance") && !text.contains("noin"),
        "{text}"
    );
    assert_eq!(after_hours(&cluster, 25), [""; 0]);

    ceph.stop_osd(OsdId(0), FailureCause::Silence);
    set_flags(&cluster, &ceph);
    assert!(!has_risk());
    set_flags(&cluster, &three_hosts());
    assert!(has_risk());
    cluster.run(&["risks", "accept", "noout"]).exits(0);
    cluster.run(&["risks"]).exits(0);
}
