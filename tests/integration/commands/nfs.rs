//! cephadm's NFS services and ingresses in `ok-to-stop`, `risks` and `config check`.

use std::io::{Read as _, Write as _};
use std::net::TcpListener;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use jiff::SignedDuration;
use petanotify::simulator::Pool;
use serde_json::{Value, json};

use super::risks::{cluster_of, flat, three_hosts};
use crate::alerts::site::assert_says;
use crate::support::cluster::Cluster;
use crate::support::pauses::skip_pauses;

const LIST: &str = "nfs cluster info";
const REFUSAL: &str = "no server of NFS service homes is left";

/// Answers NFS's NULL call until it is stopped.
struct Server {
    listed: Value,
    is_stopped: Arc<AtomicBool>,
}

impl Server {
    fn on(host: &str) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let server = Server {
            listed: json!({"hostname": host, "ip": "127.0.0.1", "port": port}),
            is_stopped: Arc::default(),
        };
        let is_stopped = Arc::clone(&server.is_stopped);
        thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                let mut record = [0; 44];
                if stream.read_exact(&mut record).is_ok() && !is_stopped.load(Ordering::SeqCst) {
                    // The type of message "reply".
                    record[11] = 1;
                    let _ = stream.write_all(&record[..28]);
                }
            }
        });
        server
    }

    fn stop(&self) {
        self.is_stopped.store(true, Ordering::SeqCst);
    }
}

fn exporting(servers: &[Server]) -> Cluster {
    let mut ceph = three_hosts();
    ceph.pools.push(Pool::with_three_copies(".nfs", 8));
    let mut cluster = cluster_of(&ceph);
    skip_pauses(&mut cluster);
    let mut status = ceph.ask_ceph("status").unwrap();
    status["mgrmap"]["modules"] = json!(["cephadm"]);
    cluster.ceph.capacity(status.to_string().into_bytes());
    cluster.ceph.space(
        json!({}),
        json!([{"name": ".nfs", "stats": {"percent_used": 0}}]),
    );
    let listed: Vec<&Value> = servers.iter().map(|it| &it.listed).collect();
    cluster
        .ceph
        .further(LIST, &json!({"homes": {"backend": listed}}));
    cluster
}

/// Takes the type, service, host and state of each daemon.
fn report_daemons(cluster: &Cluster, daemons: &[[&str; 4]]) {
    for kind in ["nfs", "haproxy", "keepalived"] {
        let entry = |[_, service, host, state]: &[&str; 4]| json!({"daemon_type": kind, "service_name": service, "hostname": host, "status_desc": state});
        let answer = daemons.iter().filter(|it| it[0] == kind).map(entry);
        let question = format!("orch ps --daemon_type={kind}");
        cluster.ceph.further(&question, &answer.collect());
    }
}

#[track_caller]
fn expect(cluster: &Cluster, command: &str, status: i32, said: &[&str]) {
    let run = cluster.run(&command.split(' ').collect::<Vec<_>>());
    assert_says(&flat(&run.exits(status).stdout), said, &[]);
}

#[test]
fn hosts_with_all_answering_servers_may_not_stop() {
    let servers = ["node2", "gate1"].map(Server::on);
    let cluster = exporting(&servers);
    cluster.check();
    expect(
        &cluster,
        "ok-to-stop node2 gate1",
        1,
        &[REFUSAL, "stop anyway"],
    );
    expect(
        &cluster,
        "ok-to-stop gate1",
        0,
        &["nfs.homes on gate1 may pause"],
    );
    servers[0].stop();
    expect(
        &cluster,
        "ok-to-stop gate1 --json",
        1,
        &[REFUSAL, "\"waiting_may_help\": true"],
    );
    expect(
        &cluster,
        "ok-to-stop gate1",
        1,
        &["wait for them: no answer from nfs.homes on node2"],
    );
    servers[1].stop();
    expect(
        &cluster,
        "ok-to-stop node2 gate1",
        0,
        &["no answer from nfs.homes on gate1"],
    );
}

#[test]
fn list_decides_if_no_server_has_ever_answered_unless_gateways_are_ignored() {
    let server = Server::on("gate1");
    server.stop();
    let mut cluster = exporting(&[server]);
    expect(&cluster, "ok-to-stop gate1", 1, &[REFUSAL]);
    cluster.set("checks.health.ignore", "[\"GATEWAYS\"]");
    expect(&cluster, "ok-to-stop gate1", 0, &["may pause"]);
    expect(&cluster, "risks", 0, &["No risk"]);
}

#[test]
fn failed_list_is_unknown() {
    let cluster = exporting(&[Server::on("node2")]);
    cluster.check();
    for answer in [
        json!([]),
        json!({"homes": {"backend": [{"hostname": "node1"}]}}),
    ] {
        cluster.ceph.further(LIST, &answer);
        expect(
            &cluster,
            "ok-to-stop node1",
            1,
            &["cannot judge NFS services"],
        );
        expect(&cluster, "risks", 0, &["Not judged: NFS services"]);
    }
}

#[test]
fn service_on_one_host_is_a_risk_that_is_mailed_once_and_can_be_accepted() {
    let cluster = exporting(&["node2", "node2"].map(Server::on));
    let mut mails = cluster.pass(0);
    for _ in 0..2 {
        cluster.advance_time(SignedDuration::from_hours(25));
        mails.extend(cluster.pass(0));
    }
    assert_eq!((mails.len(), mails[0].header("X-Priority")), (1, None));
    assert_says(&flat(&mails[0].text()), &["If node2 fails", REFUSAL], &[]);
    cluster
        .run(&["risks", "accept", "gateways:nfs/homes"])
        .exits(0);
    expect(&cluster, "risks", 0, &["No other risk"]);
}

#[test]
fn config_check_names_an_ingress_without_an_address() {
    let cluster = exporting(&[]);
    let service =
        json!({"backend": [Server::on("node2").listed], "virtual_ip": null, "port": 2049});
    cluster.ceph.further(LIST, &json!({"homes": service}));
    expect(
        &cluster,
        "config check",
        0,
        &["ingress of service homes is not watched"],
    );
}

#[test]
fn refused_list_is_empty_if_cephadm_has_no_nfs_service() {
    let cluster = exporting(&[]);
    let refusal = "echo \"Error ENOTSUP: Module 'nfs' is not enabled\" >&2; exit 95";
    cluster.ceph.further_script(LIST, refusal);
    for (kind, status, said) in [("mon", 0, "node2"), ("nfs", 1, "cannot judge NFS services")] {
        let services = json!([{"service_type": kind, "service_name": kind}]);
        cluster.ceph.further("orch ls", &services);
        expect(&cluster, "ok-to-stop node2", status, &[said]);
    }
}

#[test]
fn server_that_cephadm_calls_stopped_is_no_spare_behind_a_firewall() {
    let servers = ["node2", "gate1"].map(Server::on);
    servers.iter().for_each(Server::stop);
    let cluster = exporting(&servers);
    let stopped = |host| ["nfs", "nfs.homes", host, "stopped"];
    report_daemons(&cluster, &[stopped("node2")]);
    expect(&cluster, "ok-to-stop gate1", 1, &[REFUSAL]);
    expect(&cluster, "risks", 0, &["NFS service homes"]);
    // An old report alone does not show that the service is down.
    report_daemons(&cluster, &["node2", "gate1"].map(stopped));
    expect(&cluster, "ok-to-stop node2 gate1", 1, &[REFUSAL]);
}

#[test]
fn keepalive_only_service_is_not_advised_a_second_server() {
    let cluster = exporting(&[]);
    let service =
        json!({"backend": [Server::on("node2").listed], "virtual_ip": "127.0.0.1", "port": 9049});
    cluster.ceph.further(LIST, &json!({"homes": service}));
    let screen = flat(&cluster.run(&["risks"]).stdout);
    assert_says(&screen, &["can have only one server"], &["Run a second"]);
}

#[test]
fn last_host_on_which_an_ingress_runs_may_not_stop() {
    let cluster = exporting(&["node2", "node3"].map(Server::on));
    let ingress = |name: &str, backend: &str| json!({"service_type": "ingress", "service_name": name, "spec": {"backend_service": backend}});
    let services = json!([
        {"service_type": "nfs", "service_name": "nfs.homes"},
        ingress("ingress.front", "nfs.homes"),
        ingress("ingress.rgw.s3", "rgw.s3"),
    ]);
    cluster.ceph.further("orch ls", &services);
    expect(
        &cluster,
        "ok-to-stop node1",
        1,
        &["cannot judge ingress services"],
    );

    let mut daemons = vec![
        ["haproxy", "ingress.front", "gate1", "running"],
        ["keepalived", "ingress.front", "gate1", "running"],
        ["haproxy", "ingress.front", "gate2", "running"],
        ["keepalived", "ingress.front", "gate2", "running"],
        ["haproxy", "ingress.rgw.s3", "gate3", "running"],
        ["keepalived", "ingress.rgw.s3", "gate3", "running"],
    ];
    report_daemons(&cluster, &daemons);
    let of_nfs = "no host for the ingress of NFS service homes is left";
    let of_s3 = "no host for S3 ingress rgw.s3 is left";
    expect(&cluster, "ok-to-stop gate1", 0, &["clients will go on"]);
    expect(&cluster, "ok-to-stop gate1 gate2", 1, &[of_nfs]);
    expect(
        &cluster,
        "ok-to-stop gate3",
        1,
        &[of_s3, "Waiting cannot help"],
    );
    expect(
        &cluster,
        "risks",
        0,
        &["If gate3 fails", of_s3, "placement of the ingress"],
    );

    daemons[3][3] = "error";
    report_daemons(&cluster, &daemons);
    expect(
        &cluster,
        "ok-to-stop gate1",
        1,
        &[of_nfs, "ingress.front on gate2"],
    );
    expect(&cluster, "ok-to-stop gate2", 0, &["not well"]);

    daemons.remove(3);
    report_daemons(&cluster, &daemons);
    expect(&cluster, "ok-to-stop gate1", 1, &[of_nfs]);
}
