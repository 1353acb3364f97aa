//! The warning about a quota uses the count on which Ceph enforces it.

use std::fs;

use serde_json::{Value, json};

use crate::support::cluster::Cluster;

fn running() -> Cluster {
    let cluster = Cluster::new();
    assert!(cluster.pass(0).is_empty());
    cluster
}

/// Gives each pool its `stored` bytes and its quota, as in `ceph df`.
fn list_pools(cluster: &Cluster, pools: &[(&str, u64, u64)]) {
    let pool = |(name, stored, quota): &(&str, u64, u64)| {
        let stats = json!({"percent_used": 0.01, "stored": stored, "quota_bytes": quota});
        json!({"name": name, "stats": stats})
    };
    let pools: Value = pools.iter().map(pool).collect();
    cluster.ceph.space(json!({}), pools);
}

/// Answers for every pool with this script, and records the question.
fn answers_with(cluster: &Cluster, script: &str) {
    let asked = cluster.folder().join("asked");
    let script = format!("echo \"$*\" >>'{}'; {script}", asked.display());
    cluster.ceph.further_script("get-quota", &script);
}

fn counts(cluster: &Cluster, bytes: u64) {
    let answer = json!({"quota_max_objects": 0, "current_num_objects": 3, "quota_max_bytes": 1000, "current_num_bytes": bytes});
    answers_with(cluster, &format!("echo '{answer}'"));
}

fn asked(cluster: &Cluster) -> String {
    fs::read_to_string(cluster.folder().join("asked")).unwrap_or_default()
}

const AT_90: &str = "[prod] pool vms has used 90 % of its quota";

#[test]
fn holes_of_sparse_objects_count() {
    let cluster = running();
    list_pools(&cluster, &[("vms", 40, 1000)]);
    counts(&cluster, 900);
    assert_eq!(cluster.run_minutes(2), [AT_90]);
    counts(&cluster, 100);
    assert_eq!(cluster.run_minutes(5).len(), 1, "the all-clear");
}

#[test]
fn only_pools_with_a_quota_are_asked() {
    let cluster = running();
    counts(&cluster, 0);
    list_pools(&cluster, &[("free", 40, 0)]);
    cluster.pass(0);
    assert_eq!(asked(&cluster), "");
    list_pools(&cluster, &[("free", 40, 0), ("my vms", 40, 1000)]);
    cluster.pass(0);
    let asked = asked(&cluster);
    assert_eq!(asked.lines().count(), 1, "{asked}");
    assert!(asked.contains(" osd pool get-quota my vms "), "{asked}");
}

#[test]
fn name_of_a_pool_becomes_no_option_and_no_shell_code() {
    let cluster = running();
    counts(&cluster, 0);
    list_pools(&cluster, &[("--help", 40, 1000), ("a;true", 900, 1000)]);
    assert_eq!(cluster.run_minutes(2).len(), 1);
    assert_eq!(asked(&cluster), "");
}

#[test]
fn ceph_df_counts_if_there_is_no_other_figure() {
    let of_ceph_14 = r#"echo '{"quota_max_objects":0,"quota_max_bytes":1000}'"#;
    for script in [of_ceph_14, "exit 13", "echo nonsense"] {
        let cluster = running();
        answers_with(&cluster, script);
        list_pools(&cluster, &[("vms", 900, 1000)]);
        assert_eq!(cluster.run_minutes(2), [AT_90], "{script}");
        list_pools(&cluster, &[("vms", 100, 1000)]);
        assert_eq!(cluster.run_minutes(5).len(), 1, "{script}");
    }
}

#[test]
fn missing_count_is_no_all_clear_but_a_higher_quota_is() {
    let cluster = running();
    list_pools(&cluster, &[("vms", 40, 1000)]);
    counts(&cluster, 900);
    assert_eq!(cluster.run_minutes(2), [AT_90]);
    answers_with(&cluster, "exit 1");
    assert_eq!(cluster.run_minutes(6), [""; 0]);
    list_pools(&cluster, &[("vms", 40, 5000)]);
    assert_eq!(cluster.run_minutes(5).len(), 1, "the all-clear");
}

#[test]
fn many_pools_that_hang_are_not_all_waited_for() {
    let cluster = running();
    let names: Vec<String> = (0..500).map(|it| format!("pool{it}")).collect();
    let pools: Vec<_> = names.iter().map(|it| (it.as_str(), 40, 1000)).collect();
    list_pools(&cluster, &pools);
    answers_with(&cluster, "sleep 60");
    cluster.pass(0);
    assert_eq!(asked(&cluster).lines().count(), 4);
}
