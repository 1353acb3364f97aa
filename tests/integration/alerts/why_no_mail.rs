//! Screens name the setting that keeps an alert from a recipient.

use super::site::{Site, assert_says, stop_osd};
use crate::support::cluster::Cluster;

#[test]
fn dry_run_says_which_setting_keeps_an_alert_from_a_recipient() {
    let mut site = Site::new();
    site.cluster
        .recipient_with("boss@example.org", "severity = \"critical\"");
    site.cluster
        .recipient_with("buyer@example.org", "checks = [\"capacity\"]");
    site.play(1, stop_osd);
    let wanted = [
        "boss@example.org: gets only critical alerts",
        "buyer@example.org: gets no alerts of the check osds",
    ];
    for command in [&["check", "--dry-run"][..], &["status"]] {
        assert_says(&site.cluster.run(command).stdout, &wanted, &[]);
    }
}

#[test]
fn status_names_the_setting_beside_another_warning_that_is_held_back() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["desk@example.org"]);
    cluster.recipient_with("boss@example.org", "severity = \"critical\"");
    cluster.relay.refuse("desk@example.org", "451 later");
    cluster.run(&["check"]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.run(&["check"]);
    cluster.run(&["check"]);
    assert_says(
        &cluster.run(&["status"]).stdout,
        &["boss@example.org: gets only critical alerts"],
        &[],
    );
}
