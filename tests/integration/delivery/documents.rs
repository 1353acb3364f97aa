//! The fields of the format `json` that say what an alert is about.

use jiff::SignedDuration;
use petanotify::facts::Stop;
use serde_json::{Value, json};

use super::webhook::Service;
use crate::alerts::site::{Site, World, start_osds, stop_osds};
use crate::support::ceph::{Status, tree_of};
use crate::support::cluster::Cluster;
use crate::support::consul::Request;
use crate::support::lab::{lab_for_story, make_healthy, osds};

fn add_program(cluster: &mut Cluster) -> Service {
    let service = Service::start("json");
    let recipient = service.recipient(cluster);
    cluster.recipient_from_toml(&recipient);
    service
}

fn documents(service: &Service) -> Vec<Value> {
    service.take().iter().map(Request::json).collect()
}

/// Returns a line for each document since the last call, without its empty lists.
fn lines(service: &Service) -> Vec<String> {
    let line = |document: &Value| {
        let words = ["kind", "check", "urgency"].map(|it| document[it].as_str().unwrap());
        let lists = ["hosts", "osds", "pools", "codes"]
            .into_iter()
            .filter(|it| document[it] != json!([]))
            .map(|it| format!(" {it}={}", document[it]).replace('"', "'"));
        words.join(" ") + &lists.collect::<String>()
    };
    documents(service).iter().map(line).collect()
}

fn warn(code: &'static str, summary: &str, details: &[&str]) -> impl FnOnce(&mut World) {
    let details = details.iter().copied().map(str::to_owned).collect();
    let words = (summary.to_owned(), details);
    move |world| _ = world.warnings.insert(code, words)
}

/// Returns the lines of a health check's alert and all-clear.
fn story_of(code: &'static str, summary: &str, details: &[&str]) -> Vec<String> {
    let mut site = Site::new();
    site.cluster.set("checks.health.level", "\"warn\"");
    let service = add_program(&mut site.cluster);
    site.play(4, warn(code, summary, details));
    site.play(7, |it| it.warnings.clear());
    lines(&service)
}

#[test]
fn cleared_has_all_osds_of_its_alert_but_none_of_an_earlier_alert() {
    let mut cluster = lab_for_story();
    let service = add_program(&mut cluster);
    let play = |down: &[u32]| {
        cluster.ceph.osds(osds(down));
        cluster.run_minutes(2);
        cluster.advance_time(SignedDuration::from_hours(3));
        cluster.run_minutes(2);
        lines(&service)
    };
    // A warning that lasts keeps the incident open.
    let low = Status::healthy().warning("MON_DISK_LOW", "mon a is low on available space");
    cluster.ceph.capacity(low.into());
    play(&[]);
    let both = "hosts=['node4'] osds=[9,10]";
    assert_eq!(play(&[9, 10]), [format!("raised osds no {both}")]);
    let more = "updated osds no hosts=['node1','node4'] osds=[0,10]";
    assert_eq!(play(&[0, 10])[0], more);
    let all = "cleared osds no hosts=['node1','node4'] osds=[0,9,10]".to_owned();
    assert!(play(&[]).contains(&all));
    play(&[4]);
    assert!(play(&[]).contains(&"cleared osds no hosts=['node2'] osds=[4]".to_owned()));
}

#[test]
fn alert_of_a_node_has_its_osds_and_no_others() {
    let mut cluster = lab_for_story();
    let service = add_program(&mut cluster);
    cluster.consul.nodes(5, &[5]);
    cluster.ceph.osds(osds(&[4, 12, 13, 14]));
    cluster.pass(0);
    make_healthy(&cluster);
    cluster.run_minutes(5);
    let of_node = "hosts=['node5'] osds=[12,13,14]";
    let of_osds = "hosts=['node2','node5'] osds=[4,12,13,14]";
    assert_eq!(
        lines(&service),
        [
            format!("raised nodes today {of_node}"),
            format!("raised osds today {of_osds}"),
            format!("cleared nodes no {of_node}"),
            format!("cleared osds no {of_osds}"),
        ]
    );
}

#[test]
fn alert_of_osds_has_the_blocked_pool_and_its_code() {
    let mut site = Site::new();
    let service = add_program(&mut site.cluster);
    site.play(3, stop_osds(&[4, 5, 6, 7], Stop::Silent));
    let lists = "hosts=['node3','node4'] osds=[4,5,6,7] pools=['vms'] codes=['PG_AVAILABILITY']";
    let last = lines(&service).pop().unwrap();
    assert!(last.ends_with(&format!("osds now {lists}")), "{last}");
    site.play(8, start_osds(&[4, 5, 6, 7]));
    assert_eq!(lines(&service), [format!("cleared osds no {lists}")]);
}

#[test]
fn alert_of_capacity_has_full_osds_and_pools() {
    let of_osds = ["osd.2 is near full", "osd.7 is near full"];
    assert_eq!(
        story_of("OSD_NEARFULL", "2 nearfull osd(s)", &of_osds)[0],
        "raised capacity no hosts=['node2','node4'] osds=[2,7] codes=['OSD_NEARFULL']"
    );
    let of_pools = [
        "pool 'osd.3' is full (running out of quota)",
        "pool '42' is full (running out of quota)",
        "pool 'cephfs.backup' is full (running out of quota)",
    ];
    let lists = "pools=['42','cephfs.backup','osd.3'] codes=['POOL_FULL']";
    assert_eq!(
        story_of("POOL_FULL", "3 pool(s) full", &of_pools),
        [
            format!("raised capacity now {lists}"),
            format!("cleared capacity no {lists}")
        ]
    );
}

#[test]
fn alert_of_health_has_what_ceph_names() {
    let pools = [
        "application not enabled on pool '<a>, b'",
        "use 'ceph osd pool application enable <pool-name> <app-name>', where <app-name> is 'rbd'",
    ];
    for (code, details, names) in [
        ("POOL_APP_NOT_ENABLED", &pools[..], "pools=['<a>, b']"),
        (
            "MON_DISK_LOW",
            &["mon.node2 has 28% avail"],
            "hosts=['node2']",
        ),
        (
            "NOVEL",
            &["host gate1 (192.0.2.2) failed check"],
            "hosts=['gate1']",
        ),
    ] {
        let expected =
            ["raised", "cleared"].map(|it| format!("{it} health no {names} codes=['{code}']"));
        assert_eq!(story_of(code, "1 warning", details), expected);
    }
}

#[test]
fn alert_of_a_disk_has_its_host_and_osd() {
    let mut cluster = Cluster::for_story();
    let service = add_program(&mut cluster);
    let smart = json!({"device": {"name": "/dev/sdb"}, "smart_status": {"passed": false}});
    cluster.ceph.disk(smart);
    cluster.run_minutes(2);
    assert_eq!(
        lines(&service),
        ["raised health no hosts=['node2'] osds=[1]"]
    );
}

#[test]
fn alert_of_gateways_has_the_hosts_of_the_missing_ones() {
    let mut site = Site::set_up(|it| it.s3_hosts = Some(vec![2, 3]));
    let service = add_program(&mut site.cluster);
    site.play(3, |it| it.s3_hosts = Some(Vec::new()));
    assert_eq!(
        lines(&service),
        ["raised health now hosts=['node2','node3']"]
    );
}

#[test]
fn alert_of_capacity_has_a_pool_near_its_quota() {
    let mut site = Site::new();
    let service = add_program(&mut site.cluster);
    site.play(3, |it| {
        it.edit = |question, answer| {
            if question == "df detail" {
                let stats = json!({"stored": 88, "quota_bytes": 100, "objects": 9, "max_avail": 9999, "percent_used": 0.1});
                answer["pools"] = json!([{"name": "vms", "stats": stats}]);
            }
        }
    });
    assert_eq!(lines(&service), ["raised capacity no pools=['vms']"]);
}

#[test]
fn cleared_has_the_code_of_an_expired_event() {
    let mut site = Site::new();
    let service = add_program(&mut site.cluster);
    site.play(
        18,
        warn("RECENT_CRASH", "3 daemons have recently crashed", &[]),
    );
    site.cluster.advance_time(SignedDuration::from_hours(3));
    site.play(4, |_| {});
    let expected = ["raised", "cleared"].map(|it| format!("{it} health no codes=['RECENT_CRASH']"));
    assert_eq!(lines(&service), expected);
}

#[test]
fn thread_is_that_of_the_mail_and_ack_accepts_it_after_a_relapse() {
    let mut site = Site::new();
    let service = add_program(&mut site.cluster);
    site.play(2, stop_osds(&[5], Stop::Ended));
    site.play(7, start_osds(&[5]));
    let first = documents(&service).remove(0);
    let mail = site.play(8, stop_osds(&[5], Stop::Ended));
    let second = documents(&service).remove(0);
    assert_ne!(second["incident"], first["incident"]);
    let thread = second["thread"].as_str().unwrap();
    assert!(mail.contains(&format!("incident {thread},")), "{mail}");
    site.cluster.run(&["ack", thread]).exits(0);
}

#[test]
fn test_message_has_no_thread_and_affects_nothing() {
    let mut cluster = lab_for_story();
    let service = add_program(&mut cluster);
    for (command, urgency) in [
        (&["test-mail"][..], "no"),
        (&["test-mail", "--urgent"], "now"),
    ] {
        cluster.run(command).exits(0);
        let document = documents(&service).remove(0);
        let fields = ["urgency", "thread", "hosts", "osds", "pools", "codes"];
        assert_eq!(
            json!(fields.map(|it| &document[it])),
            json!([urgency, "", [], [], [], []])
        );
    }
}

#[test]
fn document_lists_ten_thousand_osds() {
    let mut cluster = Cluster::for_story();
    let service = add_program(&mut cluster);
    let hosts: Vec<String> = (1..=500).map(|it| format!("node{it}")).collect();
    let down: Vec<u32> = (0..10_000).collect();
    cluster.ceph.osds(tree_of(&hosts, 20, &down));
    cluster.pass(0);
    let request = service.take().remove(0);
    assert_eq!(request.json()["osds"], json!(down));
    assert_eq!(request.json()["hosts"].as_array().unwrap().len(), 500);
    assert!(request.body.len() < 100_000, "{}", request.body.len());
}
