//! Alerts while no name server answers. `support/isolation.c` stands in for the name server.

use std::fs;
use std::path::PathBuf;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::state::sharing::nodes;
use crate::support::certificates::Authority;
use crate::support::cluster::{Cluster, Run};
use crate::support::relay::{Relay, Tls};

fn with_named_relay(mut cluster: Cluster) -> Cluster {
    cluster.set("smtp.host", "\"relay.example.test\"");
    cluster.env("NAME_SERVER", "127.0.0.1");
    cluster
}

fn address_file(cluster: &Cluster) -> PathBuf {
    cluster.state_folder().join("state.json.addresses")
}

fn lookups(run: &Run) -> usize {
    run.stderr.matches("name server asked").count()
}

/// After a healthy pass, an OSD fails together with the name server.
fn outage(cluster: &mut Cluster, name_server: &str) -> Run {
    cluster.check().exits(0);
    cluster.env("NAME_SERVER", name_server);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.check()
}

#[test]
fn mail_goes_to_a_remembered_address_but_the_heartbeat_stops() {
    for name_server in ["fails", "hangs", "masked"] {
        let mut cluster = with_named_relay(Cluster::new());
        let server = cluster
            .consul
            .address()
            .to_string()
            .replace("127.0.0.1", "beat.example.test");
        let url = cluster.file("beat", &format!("http://{server}/ping"), 0o600);
        cluster.set("heartbeat.url_file", &format!("{url:?}"));
        outage(&mut cluster, name_server)
            .exits(0)
            .logs(&["no name server answered", "relay.example.test"]);
        assert_eq!(cluster.relay.mails().len(), 1);
        let requests = cluster.consul.requests();
        assert_eq!(requests.iter().filter(|it| it.path == "/ping").count(), 1);
    }
}

#[test]
fn broken_name_server_is_mailed_through_the_only_mail_server() {
    let mut cluster = with_named_relay(Cluster::new());
    cluster.check().exits(0);
    cluster.env("NAME_SERVER", "fails");
    for minutes in [25 * 60, 1, 8, 8] {
        cluster.advance_time(SignedDuration::from_mins(minutes));
        cluster.check();
    }
    let mails = cluster.relay.mails();
    assert_eq!(mails.len(), 1);
    assert!(mails[0].text().contains("DNS"), "{}", mails[0].text());
}

#[test]
#[ignore = "needs IPv6"]
fn remembered_address_may_be_ipv6() {
    let mut cluster = with_named_relay(Cluster::new());
    let relay = Relay::start_at("::1");
    cluster.set("smtp.port", &relay.port().to_string());
    cluster.env("NAME_SERVER", "::1");
    outage(&mut cluster, "fails").exits(0);
    assert_eq!(relay.mails().len(), 1);
}

#[test]
fn name_that_no_longer_exists_is_forgotten() {
    let mut cluster = with_named_relay(Cluster::new());
    outage(&mut cluster, "no address").exits(1);
    cluster.env("NAME_SERVER", "fails");
    cluster.advance_time(SignedDuration::from_mins(1));
    assert!(cluster.pass(1).is_empty());
}

#[test]
fn each_node_looks_names_up_hourly() {
    let nodes = nodes::<2>().map(with_named_relay);
    for node in &nodes {
        assert_ne!(lookups(&node.check()), 0);
        assert_eq!(lookups(&node.check()), 0);
        let mut file: Value =
            serde_json::from_slice(&fs::read(address_file(node)).unwrap()).unwrap();
        file["refreshed"] = json!(Timestamp::now() - SignedDuration::from_hours(1));
        fs::write(address_file(node), file.to_string()).unwrap();
        assert_eq!(lookups(&node.check()), 1);
    }
}

#[test]
fn tests_of_a_server_show_the_fault_and_do_not_deny_that_alerts_leave() {
    let mut cluster = with_named_relay(Cluster::new());
    cluster.check().exits(0);
    cluster.env("NAME_SERVER", "fails");
    cluster.advance_time(SignedDuration::from_hours(25));
    cluster
        .check()
        .logs(&["depend on a remembered address", "name lookup"]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.check();
    for command in [&["status"][..], &["config", "check"], &["test-mail"]] {
        let run = cluster.run(command);
        let screen = run.stdout + &run.stderr;
        let words = screen.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(words.contains("name lookup"), "{screen}");
        assert!(!words.contains("no alert can leave"), "{screen}");
    }
    assert_eq!(cluster.relay.mails().len(), 1);
}

#[test]
fn wrong_certificate_at_a_remembered_address_is_not_to_be_accepted() {
    let mut cluster = with_named_relay(Cluster::new());
    let authority = Authority::new("ours");
    let ca = cluster.file("ca.pem", &authority.pem(), 0o644);
    cluster.set("smtp.ca_file", &format!("{ca:?}"));
    cluster.set("smtp.security", "\"tls\"");
    let certificate = |name| Tls::Implicit(authority.issue(&[name]).server());
    cluster.relay.use_tls(certificate("relay.example.test"));
    cluster.check().exits(0);
    cluster.relay.use_tls(certificate("other.example.test"));
    let run = outage(&mut cluster, "fails");
    run.exits(1).logs(&["certificate", "may be out of date"]);
    assert!(!run.stderr.contains("smtp.verify"), "{}", run.stderr);
    assert!(cluster.relay.mails().is_empty());
}

#[test]
fn dry_run_writes_no_addresses() {
    let cluster = with_named_relay(Cluster::new());
    cluster.run(&["check", "--dry-run"]).exits(0);
    assert!(!address_file(&cluster).exists());
}

#[test]
fn damaged_address_file_is_replaced() {
    let mut cluster = with_named_relay(Cluster::new());
    fs::write(address_file(&cluster), "{\"names\": \0").unwrap();
    outage(&mut cluster, "fails").exits(0);
    assert_eq!(cluster.relay.mails().len(), 1);
}

#[test]
fn address_file_that_cannot_be_written_stops_nothing() {
    let mut cluster = with_named_relay(Cluster::new());
    fs::create_dir(address_file(&cluster)).unwrap();
    outage(&mut cluster, "127.0.0.1").exits(0);
    assert_eq!(cluster.relay.mails().len(), 1);
}
