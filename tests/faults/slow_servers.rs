//! Mail servers and webhooks that make a pass wait for 10 s or longer.

use std::time::Duration;

use jiff::{SignedDuration, Timestamp};

use crate::support::bad_input::{arrives_later, carry_out, case, osd_down, with_login};
use crate::support::cluster::Cluster;
use crate::support::consul::{self, Consul};
use crate::support::relay::{Fault, Relay, Stage};
use crate::support::short_timeout::with_short_timeout;

#[test]
fn missing_smtp_replies_are_reported() {
    let mut faults = vec![(Stage::End, Fault::TakeAndHang)];
    for stage in Stage::ALL.into_iter().filter(|stage| *stage != Stage::Quit) {
        faults.extend([(stage, Fault::Hang), (stage, Fault::Drip)]);
    }
    let mut cases = Vec::new();
    for (stage, fault) in faults {
        // The timeout for the answer to a complete mail is ten times as long.
        let waited = match stage {
            Stage::End => "within {seconds}0s",
            _ => "within {seconds}s",
        };
        let input = format!("{fault:?} at {stage:?}");
        let arrange = move |cluster: &mut Cluster| cluster.relay.fault(stage, fault.clone());
        cases.push(case(&input, 1, &["error", waited], arrange).times_out("smtp.timeout"));
    }
    carry_out("SMTP, no reply", &cases, with_login, arrives_later);
}

#[test]
fn slow_server_gets_no_more_than_50_s_of_a_pass() {
    let mut cluster = Cluster::new();
    osd_down(&cluster);
    let addresses: Vec<String> = (0..8)
        .map(|number| format!("r{number}@example.org"))
        .collect();
    cluster.recipients(&addresses.iter().map(String::as_str).collect::<Vec<_>>());
    cluster.set("smtp.timeout", "\"30s\"");
    let late = Fault::Late(Duration::from_secs(14));
    cluster.relay.fault(Stage::End, late);
    // All eight would take 112 s, longer than a pass may run.
    let run = cluster.check();
    run.exits(1);
    assert!(!run.stderr.is_empty());
    // Three take 42 s. The fourth would take until 56 s, so the pass does not start it.
    let sent = cluster.relay.take_mails().len();
    assert!((1..=3).contains(&sent), "{sent} sent");
    cluster.relay.heal();
    assert_eq!(cluster.pass(0).len(), 8 - sent, "none comes twice");
    assert!(cluster.queue().is_empty());
}

#[test]
fn slow_server_that_accepts_a_mail_is_the_only_one_to_get_it() {
    let mut cluster = Cluster::new();
    osd_down(&cluster);
    cluster.recipients(&["ops@example.org"]);
    cluster.set("smtp.timeout", "\"30s\"");
    let second = Relay::start();
    cluster.add_relay(&second, "");
    let late = Fault::Late(Duration::from_secs(30));
    cluster.relay.fault(Stage::End, late);
    cluster.check().exits(0);
    cluster.advance_time(SignedDuration::from_mins(3));
    cluster.check().exits(0);
    let taken = (cluster.relay.take_mails().len(), second.take_mails().len());
    assert_eq!(taken, (1, 0));
}

const BOTH: [&str; 2] = ["a@example.org", "b@example.org"];

/// Returns a cluster with a failed OSD and two mail servers. The first has this timeout.
fn two_servers(seconds: u64) -> (Cluster, Relay) {
    let mut cluster = Cluster::new();
    osd_down(&cluster);
    cluster.recipients(&BOTH);
    cluster.set("smtp.timeout", &format!("\"{seconds}s\""));
    let second = Relay::start();
    cluster.add_relay(&second, "");
    (cluster, second)
}

#[test]
fn unconfirmed_mail_goes_to_the_second_server_only_after_a_delay() {
    with_short_timeout([1, 2], |seconds| {
        for fault in [Fault::TakeAndHang, Fault::TakeAndDrop] {
            let (mut cluster, second) = two_servers(seconds);
            cluster.recipients(&BOTH[..1]);
            cluster.relay.fault(Stage::End, fault);
            cluster.check().exits(1).logs(&["may have been accepted"]);
            let first = cluster.relay.take_mails();
            assert_eq!(first.len(), 1);
            assert!(second.take_mails().is_empty());
            let waiting = cluster.queue();
            assert_eq!(waiting.len(), 1);
            assert_eq!(waiting[0]["attempts"], 1);
            assert!(cluster.pass(1).is_empty() && second.take_mails().is_empty());

            cluster.advance_time(SignedDuration::from_mins(2));
            // The first server closes the connection again.
            cluster.check().exits(0);
            let again = second.take_mails();
            assert_eq!(again.len(), 1);
            assert_eq!(
                again[0].id(),
                first[0].id(),
                "a repeat can be told by its id"
            );
            cluster.relay.take_mails();
            assert!(cluster.pass(0).is_empty());
        }
    });
}

#[test]
fn unconfirmed_mail_does_not_delay_others() {
    with_short_timeout([1, 2], |seconds| {
        let (cluster, second) = two_servers(seconds);
        cluster.relay.fault(Stage::End, Fault::TakeAndHang);
        cluster.check().exits(1);
        let in_doubt = cluster.relay.take_mails();
        let others = second.take_mails();
        assert_eq!((in_doubt.len(), others.len()), (1, 1));
        let mut recipients = [&in_doubt[0].to[..], &others[0].to].concat();
        recipients.sort();
        assert_eq!(recipients, BOTH);
    });
}

#[test]
fn hanging_webhook_blocks_no_mail_and_is_not_retried_at_once() {
    let service = Consul::start();
    service.fault_everywhere(&consul::Fault::Hang);
    let mut cluster = Cluster::new();
    osd_down(&cluster);
    cluster.file(
        "url",
        &format!("http://{}/T0000-B1111", service.address()),
        0o600,
    );
    cluster.recipient_from_toml("webhook_file = \"url\"\nformat = \"slack\"");
    assert_eq!(cluster.pass(1).len(), 1);
    let waiting = cluster.queue();
    assert_eq!(waiting.len(), 1, "{waiting:?}");
    let [next, words] = ["next_attempt", "last_error"].map(|it| waiting[0][it].as_str().unwrap());
    let left = next.parse::<Timestamp>().unwrap().as_second() - Timestamp::now().as_second();
    assert!((60..=120).contains(&left), "{left} s");
    assert!(words.contains("no answer within 10 s"), "{words}");
    cluster.check().exits(1);
    let posts = service
        .requests()
        .into_iter()
        .filter(|it| it.method == "POST");
    assert_eq!(posts.count(), 1, "it has most likely written there");
}
