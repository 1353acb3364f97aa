//! The message which says that petanotify itself is impaired.

use std::fs;

use jiff::SignedDuration;

use crate::support::cluster::Cluster;
use crate::support::relay::{Mail, Stage, fault_reply};

/// Returns a healthy cluster with these recipients, each a name and further keys.
fn team(recipients: &[(&str, &str)]) -> Cluster {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&[]);
    for (name, keys) in recipients {
        cluster.recipient_with(&format!("{name}@example.org"), keys);
    }
    assert!(cluster.pass(0).is_empty());
    cluster
}

fn mistype(cluster: &Cluster, right: &str, wrong: &str) {
    let text = fs::read_to_string(cluster.config_file()).unwrap();
    assert!(text.contains(right), "{text}");
    cluster.write_config(text.replacen(right, wrong, 1));
}

/// Returns the mails of so many passes, which are four minutes apart.
fn mails(cluster: &Cluster, passes: usize, status: i32) -> Vec<Mail> {
    let of_pass = |_| {
        cluster.advance_time(SignedDuration::from_mins(4));
        cluster.pass(status)
    };
    (0..passes).flat_map(of_pass).collect()
}

fn readers(mails: &[Mail]) -> Vec<&str> {
    mails.iter().map(|it| it.to[0].as_str()).collect()
}

const CRITICAL: &str = "severity = \"critical\"";

#[test]
fn misspelt_key_is_told_once_and_calmly_without_a_quotation() {
    let cluster = team(&[("ops", "wake = \"today\""), ("boss", CRITICAL)]);
    mistype(&cluster, "wake = \"today\"", "wkae = \"Hunter2\"");
    assert!(mails(&cluster, 3, 78).is_empty());
    let told = mails(&cluster, 8, 78);
    assert_eq!(readers(&told), ["ops@example.org"]);
    let words = told[0].text();
    let text = words.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in ["petanotify.toml, line ", "recipient.wake", "config check"] {
        assert!(text.contains(part), "{text}");
    }
    assert!(
        !text.contains("wkae") && !text.contains("Hunter2"),
        "{text}"
    );
    assert_eq!(told[0].header("X-Priority"), None);
}

#[test]
fn dry_run_shows_the_message() {
    let cluster = team(&[("ops", "wake = \"today\"")]);
    mistype(&cluster, "wake =", "wkae =");
    assert!(mails(&cluster, 3, 78).is_empty());
    cluster.advance_time(SignedDuration::from_mins(4));
    let shown = cluster.run(&["check", "--dry-run"]).stdout;
    assert!(shown.contains("mistake in petanotify's"), "{shown}");
}

#[test]
fn loss_of_the_last_reader_is_told_to_who_wants_only_alarms() {
    for (wrong, status) in [("\"ops@example,org\"", 78), ("\"\"", 0)] {
        let cluster = team(&[("ops", ""), ("boss", CRITICAL)]);
        mistype(&cluster, "\"ops@example.org\"", wrong);
        assert_eq!(readers(&mails(&cluster, 6, status)), ["boss@example.org"]);
    }
}

#[test]
fn other_mistake_is_not_told_to_who_wants_only_alarms() {
    let cluster = team(&[("boss", &format!("{CRITICAL}\nlanguage = \"de\""))]);
    mistype(&cluster, "language =", "langauge =");
    assert!(mails(&cluster, 6, 78).is_empty());
}

#[test]
fn message_that_the_server_puts_off_is_sent_later() {
    let cluster = team(&[("ops", "wake = \"today\"")]);
    mistype(&cluster, "wake =", "wkae =");
    cluster.relay.fault(Stage::Data, fault_reply("451 later"));
    assert!(mails(&cluster, 4, 78).is_empty());
    cluster.relay.heal();
    assert_eq!(readers(&mails(&cluster, 6, 78)), ["ops@example.org"]);
}
