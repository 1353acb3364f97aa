//! What people are told of rescue runs. `tests/system/packages/test_sick_host.py` has the real
//! systemd.

use super::site::{Site, assert_says};
use crate::state::sharing::nodes;
use crate::support::cluster::Cluster;

/// Lets the next passes run as the service, after a start that ended with this result.
fn start_with(cluster: &mut Cluster, result: &str) {
    let folder = cluster.folder().display().to_string();
    cluster.env("STATE_DIRECTORY", &folder);
    cluster.env("CREDENTIALS_DIRECTORY", &folder);
    let shown = format!("Result={result}\nExecMainStartTimestampMonotonic=0\n");
    cluster.file("start-failure", &shown, 0o600);
}

fn nagios(cluster: &Cluster, code: i32) -> String {
    let run = cluster.run(&["status", "--nagios"]);
    run.exits(code).stdout.clone()
}

/// Returns the only mail of these minutes in one line, or nothing.
fn play(cluster: &Cluster, minutes: usize) -> String {
    let mails = cluster.mails_of_minutes(minutes);
    assert!(mails.len() <= 1);
    let text = mails
        .first()
        .map(|it| format!("{} {}", it.subject(), it.text()));
    text.unwrap_or_default()
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
}

#[test]
fn rescue_is_mailed_once_after_15_minutes_and_gets_an_all_clear() {
    let mut cluster = Cluster::new();
    start_with(&mut cluster, "timeout");
    assert_eq!(play(&cluster, 14), "");
    let said = [
        "[prod] petanotify's service cannot start on ",
        "nobody has to get up",
        "the start times out",
        "journalctl -n 50 -u 'petanotify*'",
    ];
    assert_says(&play(&cluster, 2), &said, &["restorecon", "may not arrive"]);
    assert_eq!(play(&cluster, 30), "");
    assert_says(&nagios(&cluster, 1), &["cannot start"], &["may not arrive"]);

    start_with(&mut cluster, "success");
    assert_says(&play(&cluster, 4), &["service can start again on "], &[]);
    nagios(&cluster, 0);
}

#[test]
fn rescue_shows_at_once_and_keeps_the_heartbeat() {
    let mut cluster = Cluster::new();
    let url = format!("http://{}/ping", cluster.consul.address());
    cluster.file("heartbeat-url", &url, 0o600);
    start_with(&mut cluster, "resources");
    cluster.check().exits(0);
    assert!(
        cluster
            .consul
            .requests()
            .iter()
            .any(|it| it.path == "/ping")
    );
    for command in [&["status"][..], &["config", "check"]] {
        let screen = cluster.run(command).stdout;
        let words = screen.split_whitespace().collect::<Vec<_>>().join(" ");
        assert_says(
            &words,
            &["smaller sandbox", "lacks a file"],
            &["all is well"],
        );
    }
    let status = cluster.run(&["status", "--json"]).json();
    assert_eq!(status["rescue"]["failure"], "resources");
    nagios(&cluster, 1);
}

#[test]
fn credential_under_selinux_gets_the_advice_to_restore_labels() {
    let site = Site::new();
    let mut mails = String::new();
    // No test can turn SELinux on, so passes by hand find the rescue run in the state.
    for _ in 0..2 {
        let rescue =
            serde_json::json!({"at": site.cluster.now(), "failure": "credential_under_selinux"});
        let mut state = site.cluster.state();
        state["rescue"] = rescue;
        std::fs::write(site.cluster.state_file(), state.to_string()).unwrap();
        mails += &site.play(10, |_| {});
    }
    assert_says(&mails, &["SELinux label", "restorecon -R /etc/ceph"], &[]);
}

#[test]
fn pass_by_hand_does_not_say_that_the_service_starts_again() {
    let mut cluster = Cluster::new();
    start_with(&mut cluster, "timeout");
    assert_says(&play(&cluster, 16), &["cannot start"], &[]);
    cluster.env("STATE_DIRECTORY", "");
    assert_eq!(play(&cluster, 10), "");
    assert_says(
        &play(&cluster, 10),
        &["No longer watched"],
        &["start again"],
    );
}

#[test]
fn rescue_on_a_follower_shows_only_there() {
    let [leader, mut follower] = nodes();
    start_with(&mut follower, "timeout");
    for node in [&leader, &follower, &leader, &follower] {
        assert!(node.pass(0).is_empty());
    }
    nagios(&leader, 0);
    assert_says(&nagios(&follower, 1), &["cannot start on this node"], &[]);
    start_with(&mut follower, "success");
    follower.check().exits(0);
    nagios(&follower, 0);
}
