//! No answer to a further question costs the mail, or takes the memory of the service.

use std::fs;

use serde_json::json;

use crate::support::ceph::{Status, tree_of};
use crate::support::cluster::Cluster;

/// Returns a cluster whose next pass asks all further questions.
fn failing() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.set("checks.nodes.enabled", "false");
    let hosts = ["node1", "node2", "node3"];
    cluster.ceph.osds(tree_of(&hosts, 3, &[0, 3]));
    let status = Status::healthy()
        .groups(&[("active+undersized+degraded", 32)])
        .warning("RECENT_CRASH", "1 daemons have recently crashed");
    cluster.ceph.capacity(status.into());
    cluster
}

/// Answers with 15 MB of `item`, in the place of the `*` in `frame`.
fn floods(cluster: &Cluster, question: &str, frame: &str, item: &str) {
    // Unoptimised, `join` takes seconds for this.
    let items = format!("{item},").repeat(15_000_000 / (item.len() + 1) - 1) + item;
    let file = cluster.file(question, &frame.replace('*', &items), 0o644);
    let script = format!("cat '{}'", file.display());
    cluster.ceph.further_script(question, &script);
}

/// In KiB: half the memory of the service, with the stacks of all threads.
const MEMORY_LIMIT: &str = "ulimit -d 524288";

#[test]
fn answers_of_many_small_values_cost_no_mail() {
    let cluster = failing();
    for (question, frame, item) in [
        ("crash ls-new", "[*]", r#"{"a":0}"#),
        ("log last", "[*]", r#"{"message":"a"}"#),
        ("device ls", r#"[{"devid":"a","daemons":[*]}]"#, r#""a""#),
        ("osd metadata", r#"{"a":[*]}"#, r#"{"a":0}"#),
        ("osd dump", r#"{"crush_node_flags":{"a":[*]}}"#, r#""a""#),
        ("osd crush dump", r#"{"devices":[*]}"#, r#"{"id":0}"#),
        ("pg dump", r#"{"pg_stats":[{"acting":[*]}]}"#, "0"),
        ("health detail", "*", "a\n"),
    ] {
        floods(&cluster, question, frame, item);
    }
    cluster.check_after(MEMORY_LIMIT).exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 1);
}

#[test]
fn huge_answer_of_a_disk_costs_no_mail() {
    let cluster = failing();
    cluster.ceph.disk(json!({}));
    let question = "device query-daemon-health-metrics";
    floods(&cluster, question, "[*]", r#"{"a":0}"#);
    cluster.check_after(MEMORY_LIMIT).exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 1);
}

#[test]
fn huge_crash_report_still_names_the_cause() {
    let cluster = failing();
    let report = json!([{"entity_name": "osd.0", "timestamp": jiff::Timestamp::now(), "io_error": true, "backtrace": "*"}]);
    let frame = report.to_string().replace("\"*\"", "[*]");
    floods(&cluster, "crash ls-new", &frame, r#"{"a":0}"#);
    cluster.check_after(MEMORY_LIMIT).exits(0);
    let text = cluster.relay.take_mails()[0].text();
    assert!(text.contains("I/O error"), "{text}");
}

#[test]
fn command_that_swells_is_ended() {
    let cluster = failing();
    let swollen = cluster.folder().join("swollen");
    // `tail` keeps a line whole.
    let script = format!(
        "head -c 1G /dev/zero | tail -n 1 >/dev/null; : >'{}'",
        swollen.display()
    );
    cluster.ceph.further_script("crash ls-new", &script);
    cluster.check().exits(0);
    assert!(!fs::exists(swollen).unwrap());
    assert_eq!(cluster.relay.take_mails().len(), 1);
}
