//! The headers and parts of a mail.

use jiff::{SignedDuration, Timestamp};

use crate::support::cluster::{Cluster, matches_wildcard};
use crate::support::relay::Mail;

/// Asserts that the mail goes to this recipient and names no other.
#[track_caller]
pub(crate) fn is_for(mail: &Mail, recipient: &str) {
    assert_eq!(mail.to, [recipient]);
    assert_eq!(mail.header("To").as_deref(), Some(recipient));
    for hidden in ["Cc", "Bcc"] {
        assert_eq!(mail.header(hidden), None);
    }
}

#[test]
fn mail_is_text_and_html_with_times_of_the_readers_zone() {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.set("mail.time_zone", "\"Asia/Tokyo\"");
    let alert = &cluster.pass(0)[0];
    assert_eq!(alert.parsed().ctype.mimetype, "multipart/alternative");
    let parts = alert.parsed().subparts;
    assert_eq!(parts.len(), 2);
    for (part, kind) in parts.iter().zip(["text/plain", "text/html"]) {
        assert_eq!(part.ctype.mimetype, kind);
        let text = part.get_body().unwrap();
        assert!(text.contains(" JST") && text.contains("osd."), "{text}");
    }
    let status = cluster.run(&["status"]);
    assert!(status.exits(0).stdout.contains(" JST"), "{}", status.stdout);

    cluster.set("mail.html", "false");
    cluster.ceph.healthy();
    cluster.calms_down();
    let all_clear = &cluster.pass(0)[0];
    assert_eq!(all_clear.parsed().ctype.mimetype, "text/plain");
    assert!(all_clear.parsed().subparts.is_empty());

    cluster.set("mail.time_zone", "\"Asia/Tokio\"");
    let words = "\"Asia/Tokio\" cannot be used; write a time zone";
    cluster.check().exits(78).logs(&[words]);
}

#[test]
fn mail_headers_are_as_documented() {
    let cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    let before = Timestamp::now();
    let mails = cluster.pass(0);
    let mail = &mails[0];
    is_for(mail, "ops@example.org");
    assert_eq!(mail.from, "storage@example.org");
    assert_eq!(
        mail.header("From").as_deref(),
        Some("PetaSAN <storage@example.org>")
    );
    assert_eq!(
        mail.header("Auto-Submitted"),
        None,
        "it would make no ticket"
    );
    assert_eq!(
        mail.header("X-Auto-Response-Suppress").as_deref(),
        Some("DR, OOF, AutoReply")
    );
    assert!(matches_wildcard(&mail.id(), "<*@*>"), "{}", mail.id());
    let date = mailparse::dateparse(&mail.header("Date").unwrap()).unwrap();
    assert!(
        (before.as_second()..=Timestamp::now().as_second()).contains(&date),
        "Date is when it was raised"
    );
    for line in mail.raw.split(|byte| *byte == b'\n') {
        assert!(line.len() <= 999, "RFC 5322, 2.1.1");
    }
}

#[test]
fn date_stays_that_of_the_alert_when_the_mail_leaves_late() {
    let cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.relay.fault(
        crate::support::relay::Stage::Mail,
        crate::support::relay::fault_reply("451 4.3.0 not now"),
    );
    assert!(cluster.pass(1).is_empty());
    let raised = Timestamp::now();
    cluster.advance_time(SignedDuration::from_hours(3));
    cluster.relay.heal();
    let mails = cluster.pass(0);
    let date = mailparse::dateparse(&mails[0].header("Date").unwrap()).unwrap();
    let age = raised.as_second() - date;
    assert!((3 * 3600..3 * 3600 + 60).contains(&age), "{age} s");
}
