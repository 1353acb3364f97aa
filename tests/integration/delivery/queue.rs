//! The queue: no mail is lost, none is repeated without need, and no recipient holds up another.

use jiff::SignedDuration;
use serde_json::Value;

use crate::support::ceph::{status_used, tree};
use crate::support::certificates::{Authority, Identity};
use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;
use crate::support::relay::{Fault, Mail, Relay, Stage, Tls, fault_reply};

const SUBJECT: &str = "[prod] 1 OSD down on node2: osd.1";

fn osd_down() -> Cluster {
    let cluster = Cluster::for_story();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster
}

#[track_caller]
fn attempts(cluster: &Cluster) -> Vec<u64> {
    cluster
        .queue()
        .iter()
        .map(|message| message["attempts"].as_u64().unwrap())
        .collect()
}

fn recipients_of(mails: &[Mail]) -> Vec<String> {
    let mut recipients: Vec<String> = mails.iter().flat_map(|mail| mail.to.clone()).collect();
    recipients.sort();
    recipients
}

#[test]
fn mails_are_saved_before_the_first_is_sent() {
    for (stage, fault) in [
        (Stage::Greeting, Fault::Hang),
        (Stage::Data, Fault::Hang),
        (Stage::End, Fault::Hang),
        (Stage::End, Fault::TakeAndHang),
    ] {
        let mut cluster = end_to_end(osd_down);
        cluster.recipients(&["ops@example.org", "night@example.org"]);
        cluster.relay.fault(stage, fault.clone());
        let pass = cluster.start(&["check"]);
        cluster.relay.wait_for(|connections, mails| match stage {
            Stage::Greeting => !connections.is_empty(),
            Stage::Data => connections
                .iter()
                .any(|c| c.commands.iter().any(|line| line == "DATA")),
            _ => !mails.is_empty(),
        });
        let killed = pass.kill();
        assert_eq!(killed.signal, Some(9));
        let waiting = cluster.queue();
        assert_eq!(waiting.len(), 2, "{stage:?} {fault:?}");
        assert!(waiting.iter().all(|message| message["subject"] == SUBJECT));
        let seen = cluster.relay.seen();

        cluster.relay.heal();
        let mails = cluster.pass(0);
        assert_eq!(
            recipients_of(&mails),
            ["night@example.org", "ops@example.org"]
        );
        if let Some(first) = seen.first() {
            let again = mails.iter().find(|mail| mail.to == first.to).unwrap();
            assert_eq!(
                again.raw, first.raw,
                "the same mail to the last byte, Message-ID included"
            );
        }
        assert!(cluster.pass(0).is_empty());
        assert!(cluster.queue().is_empty());
    }
}

#[test]
fn kill_between_two_mails_repeats_at_most_one() {
    let mut cluster = end_to_end(osd_down);
    cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
    cluster.relay.fault_after(1, Stage::Rcpt, Fault::Hang);
    let pass = cluster.start(&["check"]);
    cluster.relay.wait_for(|connections, _| {
        connections
            .iter()
            .flat_map(|c| &c.commands)
            .filter(|line| line.starts_with("RCPT"))
            .count()
            == 2
    });
    pass.kill();
    let sent = cluster.relay.take_mails();
    assert_eq!(sent.len(), 1);
    cluster.relay.heal();
    let rest = cluster.pass(0);
    let mut all = recipients_of(&[sent, rest.clone()].concat());
    all.dedup();
    assert_eq!(
        all,
        ["a@example.org", "b@example.org", "c@example.org"],
        "nothing is lost"
    );
    assert_eq!(
        rest.len(),
        2,
        "what has been sent was written down before the next was begun"
    );
}

#[test]
fn all_mails_of_a_pass_go_over_one_connection() {
    let mut cluster = osd_down();
    let addresses: Vec<String> = (0..10)
        .map(|number| format!("r{number}@example.org"))
        .collect();
    cluster.recipients(&addresses.iter().map(String::as_str).collect::<Vec<_>>());
    cluster.ceph.capacity(status_used(61.0));
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 20);
    assert!(
        mails.iter().all(|mail| mail.to.len() == 1),
        "none sees another's address"
    );
    let connections = cluster.relay.connections();
    assert_eq!(connections.len(), 1);
    assert_eq!(
        connections[0]
            .commands
            .iter()
            .filter(|line| line.starts_with("EHLO"))
            .count(),
        1
    );
    assert_eq!(
        connections[0].commands.last().map(String::as_str),
        Some("QUIT")
    );
}

#[test]
fn server_that_limits_mails_per_connection_still_gets_them_all_in_the_end() {
    let mut cluster = osd_down();
    cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
    cluster.relay.allow_per_connection(2);
    let mut mails = Vec::new();
    for _ in 0..3 {
        cluster.check();
        mails.extend(cluster.relay.take_mails());
    }
    assert_eq!(
        recipients_of(&mails),
        ["a@example.org", "b@example.org", "c@example.org"]
    );
    assert!(cluster.queue().is_empty());
}

#[test]
fn dead_server_is_tried_once_per_pass_and_later_gets_each_mail_once() {
    for (stage, fault) in [
        (Stage::Greeting, Fault::Drop),
        (Stage::Greeting, fault_reply("421 4.3.2 shutting down")),
        (Stage::Greeting, fault_reply("554 5.3.2 no service")),
        (Stage::Ehlo, fault_reply("550 5.7.1 go away")),
        (Stage::Mail, fault_reply("421 4.3.2 shutting down")),
    ] {
        let mut cluster = osd_down();
        cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
        cluster.relay.fault(stage, fault.clone());
        for pass in 1..=3 {
            assert!(cluster.pass(1).is_empty());
            assert_eq!(
                cluster.relay.connections().len(),
                pass,
                "{stage:?} {fault:?}: one dial a pass"
            );
            assert_eq!(
                attempts(&cluster),
                [pass as u64; 3],
                "{stage:?} {fault:?}: it counts for each mail"
            );
        }
        cluster.relay.heal();
        assert_eq!(
            recipients_of(&cluster.pass(0)),
            ["a@example.org", "b@example.org", "c@example.org"]
        );
        assert!(cluster.pass(0).is_empty());
    }
}

#[test]
fn mails_wait_for_a_closed_port_until_the_settings_are_fixed() {
    let mut cluster = osd_down();
    cluster.recipients(&["a@example.org", "b@example.org"]);
    cluster.set("smtp.port", "1");
    for pass in 1..=3 {
        cluster.check().exits(1);
        assert_eq!(attempts(&cluster), [pass, pass]);
    }
    let waiting = cluster.queue();
    assert!(
        waiting
            .iter()
            .all(|message| message["last_error"].as_str().unwrap().contains("refused"))
    );
    assert!(waiting.iter().all(|message| message["last_attempt"].is_string() && message["next_attempt"].is_null()));
    let port = cluster.relay.port().to_string();
    cluster.set("smtp.port", &port);
    assert_eq!(
        recipients_of(&cluster.pass(0)),
        ["a@example.org", "b@example.org"]
    );
    assert!(cluster.queue().is_empty());
}

#[test]
fn current_settings_apply_to_queued_mails() {
    let mut cluster = osd_down();
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    let other = Relay::start();
    cluster.set("smtp.port", &other.port().to_string());
    cluster.set("smtp.from", "\"new@example.net\"");
    cluster.check().exits(0);
    let mails = other.mails();
    assert_eq!(mails.len(), 1);
    assert_eq!(mails[0].from, "new@example.net");
}

/// Makes the mail server require STARTTLS and a login, and adds both to the configuration.
fn with_login(cluster: &mut Cluster, password: &str) {
    let authority = Authority::new("the mail server's authority");
    let server = authority.issue(&["127.0.0.1"]).server();
    cluster.relay.use_tls(Tls::Upgrade {
        config: server,
        offered: true,
    });
    cluster.relay.require_login("storage", "correct horse");
    let ca = cluster.file("ca.pem", &authority.pem(), 0o644);
    let secret = cluster.file("password", &format!("{password}\n"), 0o600);
    cluster.set("smtp.security", "\"starttls\"");
    cluster.set("smtp.ca_file", &format!("\"{}\"", ca.display()));
    cluster.set("smtp.username", "\"storage\"");
    cluster.set("smtp.password_file", &format!("\"{}\"", secret.display()));
}

#[test]
fn refused_login_is_retried_after_ten_minutes_or_a_password_change() {
    let mut cluster = osd_down();
    cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
    with_login(&mut cluster, "wrong");
    for pass in 1..=2 {
        cluster.check().exits(1);
        let connections = cluster.relay.connections();
        assert_eq!(connections.len(), pass);
        let logins = connections[pass - 1]
            .commands
            .iter()
            .filter(|line| line.starts_with("AUTH"))
            .count();
        // The login is tried with PLAIN and with LOGIN.
        assert_eq!(logins, 2, "{:?}", connections[pass - 1].commands);
        assert_eq!(attempts(&cluster), [pass as u64; 3]);
        cluster
            .check()
            .exits(1)
            .logs(&["3 mails stay queued", "login"]);
        assert_eq!(cluster.relay.connections().len(), pass, "others count");
        cluster.advance_time(SignedDuration::from_mins(10));
    }
    cluster.check().exits(1);
    let listed = cluster.run(&["queue", "list"]).exits(0).stdout.clone();
    assert!(
        listed.contains("in 9 min") || listed.contains("in 10 min"),
        "{listed}"
    );
    cluster.file("password", "correct horse\n", 0o600);
    assert_eq!(cluster.pass(0).len(), 3);
    assert!(cluster.relay.connections().last().unwrap().secured);
}

#[test]
fn login_works_by_either_mechanism_and_over_either_tls() {
    for mechanisms in ["PLAIN", "LOGIN", "PLAIN LOGIN", "CRAM-MD5 LOGIN PLAIN"] {
        for implicit in [false, true] {
            let mut cluster = osd_down();
            with_login(&mut cluster, "correct horse");
            cluster.relay.offer_mechanisms(mechanisms);
            if implicit {
                let authority = Authority::new("another");
                cluster.file("ca.pem", &authority.pem(), 0o644);
                cluster
                    .relay
                    .use_tls(Tls::Implicit(authority.issue(&["127.0.0.1"]).server()));
                cluster.set("smtp.security", "\"tls\"");
            }
            assert_eq!(cluster.pass(0).len(), 1, "{mechanisms} {implicit}");
            let connection = &cluster.relay.connections()[0];
            assert!(connection.secured);
            assert_eq!(connection.login.as_deref(), Some("storage"));
            assert!(!cluster.all_state().contains("correct horse"));
        }
    }
}

#[test]
fn authority_in_the_systems_store_needs_no_ca_file() {
    let mut cluster = end_to_end(osd_down);
    with_login(&mut cluster, "correct horse");
    cluster.unset("smtp.ca_file");
    cluster.check().exits(1).logs(&["certificate"]);
    let store = cluster.folder().join("ca.pem");
    cluster.env("SSL_CERT_FILE", store.to_str().unwrap());
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn starttls_never_falls_back_to_plain_text() {
    let mut cluster = osd_down();
    with_login(&mut cluster, "correct horse");
    let authority = Authority::new("x");
    let config = authority.issue(&["127.0.0.1"]).server();
    cluster.relay.use_tls(Tls::Upgrade {
        config,
        offered: false,
    });
    cluster.check().exits(1).logs(&["STARTTLS"]);
    for connection in cluster.relay.connections() {
        assert!(
            connection
                .commands
                .iter()
                .all(|line| !line.starts_with("AUTH") && !line.starts_with("MAIL"))
        );
    }
    assert_eq!(cluster.queue().len(), 1);
}

#[test]
fn credentials_go_out_in_plain_text_only_when_that_is_allowed() {
    let mut cluster = osd_down();
    with_login(&mut cluster, "correct horse");
    cluster.relay.use_tls(Tls::None);
    cluster.set("smtp.security", "\"none\"");
    let run = cluster.check();
    assert_ne!(run.code, Some(0), "{}", run.stderr);
    run.logs(&["allow_plain_login"]);
    for connection in cluster.relay.connections() {
        assert!(
            connection
                .commands
                .iter()
                .all(|line| !line.starts_with("AUTH")),
            "{:?}",
            connection.commands
        );
    }
    cluster.set("smtp.allow_plain_login", "true");
    assert_eq!(cluster.pass(0).len(), 1);
    assert_eq!(
        cluster.relay.connections().last().unwrap().login.as_deref(),
        Some("storage")
    );
}

#[test]
fn any_certificate_is_accepted_without_verification() {
    let mut cluster = osd_down();
    with_login(&mut cluster, "correct horse");
    cluster.relay.use_tls(Tls::Upgrade {
        config: Identity::self_signed(&["elsewhere"]).server(),
        offered: true,
    });
    cluster.set("smtp.verify", "false");
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn refused_recipient_blocks_no_other_and_is_retried_hourly() {
    let mut cluster = osd_down();
    cluster.recipients(&["a@example.org", "gone@example.org", "z@example.org"]);
    cluster
        .relay
        .refuse("gone@example.org", "550 5.1.1 no such user");
    assert_eq!(
        recipients_of(&cluster.pass(1)),
        ["a@example.org", "z@example.org"]
    );
    let waiting = cluster.queue();
    assert_eq!(waiting.len(), 1);
    assert_eq!(waiting[0]["to"], "gone@example.org");
    assert!(
        waiting[0]["last_error"]
            .as_str()
            .unwrap()
            .contains("550 5.1.1 no such user"),
        "{}",
        waiting[0]
    );
    let next: jiff::Timestamp = waiting[0]["next_attempt"]
        .as_str()
        .unwrap()
        .parse()
        .unwrap();
    let wait = next.as_second() - cluster.now().as_second();
    assert!((3500..=3600).contains(&wait), "{wait} s");

    assert!(cluster.pass(1).is_empty());
    assert_eq!(attempts(&cluster), [1], "not before an hour is over");
    let dials = cluster.relay.connections().len();
    cluster.advance_time(SignedDuration::from_mins(61));
    assert!(cluster.pass(1).is_empty());
    assert_eq!(attempts(&cluster), [2]);
    assert_eq!(cluster.relay.connections().len(), dials + 1);
    cluster.relay.heal();
    assert!(cluster.pass(1).is_empty());
    cluster.advance_time(SignedDuration::from_mins(61));
    assert_eq!(recipients_of(&cluster.pass(0)), ["gone@example.org"]);
}

#[test]
fn deferred_recipient_is_retried_in_the_next_pass() {
    let mut cluster = osd_down();
    cluster.recipients(&["a@example.org", "grey@example.org", "z@example.org"]);
    cluster
        .relay
        .refuse("grey@example.org", "450 4.2.0 greylisted, come back later");
    assert_eq!(
        recipients_of(&cluster.pass(1)),
        ["a@example.org", "z@example.org"]
    );
    let waiting = cluster.queue();
    assert!(
        waiting[0]["last_error"]
            .as_str()
            .unwrap()
            .contains("450 4.2.0 greylisted")
    );
    assert!(waiting[0]["next_attempt"].is_null());
    cluster.relay.heal();
    assert_eq!(recipients_of(&cluster.pass(0)), ["grey@example.org"]);
}

#[test]
fn mail_refused_after_data_stays_queued_and_the_next_is_sent() {
    for (reply, hourly) in [
        ("554 5.6.0 looks like spam", true),
        ("452 4.3.1 disk full", false),
    ] {
        let mut cluster = osd_down();
        cluster.recipients(&["a@example.org", "b@example.org"]);
        cluster.relay.fault(Stage::End, fault_reply(reply));
        assert!(cluster.pass(1).is_empty());
        let seen = cluster
            .relay
            .connections()
            .iter()
            .flat_map(|c| c.commands.clone())
            .filter(|c| c == "DATA")
            .count();
        assert_eq!(seen, 2, "{reply}: both were tried");
        let waiting = cluster.queue();
        assert_eq!(waiting.len(), 2);
        for message in waiting {
            assert!(
                message["last_error"].as_str().unwrap().contains(reply),
                "{message}"
            );
            assert_eq!(message["next_attempt"].is_string(), hourly, "{message}");
        }
    }
}

#[test]
fn unconfirmed_mail_is_resent_with_the_same_id() {
    let cluster = osd_down();
    cluster.relay.fault(Stage::End, Fault::TakeAndDrop);
    let first = cluster.pass(1);
    assert_eq!(cluster.queue().len(), 1);
    cluster.relay.heal();
    assert!(cluster.pass(1).is_empty(), "not at once");
    cluster.advance_time(SignedDuration::from_mins(2));
    let second = cluster.pass(0);
    assert_eq!(second.len(), 1);
    assert_eq!(second[0].id(), first[0].id(), "so that a mailbox can tell");
    assert!(cluster.pass(0).is_empty());
}

#[test]
fn mail_is_delivered_even_if_quit_gets_no_reply() {
    for fault in [
        fault_reply("451 4.3.0 what?"),
        Fault::Drop,
        Fault::Hang,
        Fault::Garbage,
    ] {
        let cluster = osd_down();
        cluster.relay.fault(Stage::Quit, fault);
        assert_eq!(cluster.pass(0).len(), 1);
        assert!(cluster.pass(0).is_empty());
    }
}

#[test]
fn failure_is_logged_at_the_first_attempt_and_then_its_cause() {
    let cluster = osd_down();
    cluster
        .relay
        .refuse("ops@example.org", "451 4.7.1 come back later");
    cluster
        .check()
        .exits(1)
        .logs(&["451 4.7.1 come back later", "ops@example.org"]);
    let run = cluster.check();
    run.exits(1)
        .logs(&["1 mail stays queued: ", "451 4.7.1 come back later"]);
    assert_eq!(run.line_with(&["attempt"]), None);
}

/// If the mail server fails on Friday and works again on Saturday, the alert leaves within the
/// hour.
#[test]
fn mail_is_retried_hourly_after_many_attempts() {
    let mut cluster = osd_down();
    let page = "metrics.prom";
    let page = cluster.folder().join(page);
    cluster.set("metrics.textfile", &format!("{page:?}"));
    cluster
        .relay
        .fault(Stage::Greeting, fault_reply("421 4.3.2 shutting down"));
    cluster.check().exits(1);
    cluster.set_attempts(1438);
    cluster.check().exits(1);
    assert_eq!(attempts(&cluster), [1439]);
    cluster.check().exits(1).logs(&[
        "error",
        "ops@example.org",
        "421 4.3.2 shutting down",
        "1440 attempts",
        "once an hour",
    ]);
    for _ in 0..2 {
        cluster.advance_time(SignedDuration::from_mins(20));
        cluster
            .check()
            .exits(1)
            .logs(&["error", "1 mail stays queued", "421 4.3.2"]);
    }
    assert_eq!(attempts(&cluster), [1440], "not every minute");
    let status = cluster.run(&["status"]).exits(0).stdout.replace('\n', " ");
    assert!(status.contains("1 mail cannot be sent"), "{status}");
    let metrics = std::fs::read_to_string(&page).unwrap();
    assert!(
        metrics.contains("\npetanotify_queue_length 1\n"),
        "{metrics}"
    );

    cluster.relay.heal();
    cluster.advance_time(SignedDuration::from_mins(21));
    assert_eq!(recipients_of(&cluster.pass(0)), ["ops@example.org"]);
    assert!(cluster.pass(0).is_empty());
}

/// If one address is refused for ever, an administrator can drop its mail.
#[test]
fn unreachable_recipient_is_retried_hourly_until_the_mail_is_dropped() {
    let mut cluster = osd_down();
    cluster.recipients(&["ops@example.org", "gone@example.org"]);
    cluster.set("smtp.max_attempts", "2");
    cluster
        .relay
        .refuse("gone@example.org", "451 4.7.1 come back later");
    cluster.check().exits(1);
    cluster.check().exits(1).logs(&["2 attempts"]);
    assert_eq!(cluster.relay.take_mails().len(), 1);
    cluster.advance_time(SignedDuration::from_mins(30));
    let run = cluster.run(&["check", "--json"]);
    assert_eq!(
        run.exits(1).json()["mail"],
        serde_json::json!({"sent": 0, "queued": 1, "dropped": 0})
    );
    assert_eq!(attempts(&cluster), [2]);
    cluster.advance_time(SignedDuration::from_mins(31));
    cluster.check().exits(1);
    assert_eq!(attempts(&cluster), [3]);

    cluster.run(&["queue", "drop", "--all", "--yes"]).exits(0);
    for _ in 0..3 {
        cluster.advance_time(SignedDuration::from_hours(2));
        assert!(cluster.pass(0).is_empty(), "dropped is dropped");
        assert!(cluster.queue().is_empty());
    }
}

#[test]
fn mails_that_leave_the_queue_unsent_are_counted_once() {
    let mut cluster = osd_down();
    let page = cluster.file("petanotify.prom", "", 0o644);
    cluster.set("metrics.textfile", &format!("{page:?}"));
    cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    let counts = |site: &Cluster| {
        let document = site.run(&["check", "--json"]).json();
        let metrics = std::fs::read_to_string(&page).unwrap();
        let mut lines = metrics.lines();
        let total = lines.find_map(|it| it.strip_prefix("petanotify_mails_dropped_total "));
        format!("{} of {}", document["mail"]["dropped"], total.unwrap())
    };
    assert_eq!(counts(&cluster), "0 of 0");

    let id = cluster.queue()[0]["id"].as_str().unwrap().to_owned();
    cluster.run(&["queue", "drop", &id]).exits(0);
    assert_eq!(counts(&cluster), "1 of 1");

    // The waiting mails change, but stay.
    cluster.ceph.situation("18.2.7", "two-osds-down");
    assert_eq!(counts(&cluster), "0 of 1");

    cluster.recipients(&["a@example.org", "b@example.org"]);
    assert_eq!(counts(&cluster), "1 of 2");

    cluster.relay.heal();
    assert_eq!(counts(&cluster), "0 of 2");
    assert_eq!(cluster.relay.take_mails().len(), 2);
}

#[test]
fn alerts_wait_without_a_mail_server_and_the_pass_reports_it() {
    let mut cluster = osd_down();
    cluster.unset_section("smtp");
    cluster.check().exits(1).logs(&["smtp"]);
    let waiting = cluster.queue();
    assert_eq!(waiting.len(), 1);
    assert_eq!(waiting[0]["to"], "ops@example.org");
    cluster.set("smtp.host", "\"127.0.0.1\"");
    cluster.set("smtp.security", "\"none\"");
    cluster.set("smtp.from", "\"storage@example.org\"");
    let port = cluster.relay.port().to_string();
    cluster.set("smtp.port", &port);
    assert_eq!(recipients_of(&cluster.pass(0)), ["ops@example.org"]);
}

#[test]
fn alerts_wait_without_the_password_and_nothing_is_tried() {
    let mut cluster = osd_down();
    with_login(&mut cluster, "correct horse");
    cluster.unset("smtp.password_file");
    cluster
        .check()
        .exits(1)
        .logs(&["error", "smtp.username", "smtp.password_file"]);
    assert_eq!(attempts(&cluster), [0]);
    assert!(cluster.relay.connections().is_empty());
    let password = cluster.folder().join("password");
    cluster.set("smtp.password_file", &format!("\"{}\"", password.display()));
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn alerts_wait_for_the_first_recipient() {
    let mut cluster = osd_down();
    cluster.recipients(&[]);
    cluster.check().exits(1).logs(&["recipient"]);
    assert_eq!(cluster.queue().len(), 1);
    cluster.check().exits(1);
    assert_eq!(cluster.queue().len(), 1, "queued once");
    cluster.recipients(&["ops@example.org", "night@example.org"]);
    let mails = cluster.pass(0);
    assert_eq!(
        recipients_of(&mails),
        ["night@example.org", "ops@example.org"]
    );
    assert!(mails.iter().all(|mail| mail.subject() == SUBJECT));
    assert!(cluster.queue().is_empty());
}

#[test]
fn healthy_pass_is_complete_without_recipients() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&[]);
    cluster.unset_section("smtp");
    let run = cluster.check();
    assert!(matches!(run.code, Some(0 | 1)), "{run:?}");
    assert!(run.code == Some(0) || !run.stderr.is_empty());
}

/// Returns the kinds and subjects of the pending mails, oldest first.
fn pending(cluster: &Cluster) -> Vec<(String, String)> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let pending = cluster.queue();
    pending
        .iter()
        .map(|mail| (text(&mail["kind"]), text(&mail["subject"])))
        .collect()
}

#[test]
fn pending_mail_is_superseded_when_out_of_date() {
    let cluster = osd_down();
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    let kind = |kind: &str, subject: &str| (kind.to_owned(), subject.to_owned());
    assert_eq!(pending(&cluster), [kind("raised", SUBJECT)]);
    cluster.ceph.situation("18.2.7", "two-osds-down");
    cluster.check().exits(1);
    let both = "[prod] 2 OSDs down on node1, node2: osd.1, osd.2";
    assert_eq!(pending(&cluster), [kind("raised", both)]);
    cluster.ceph.healthy();
    cluster.check().exits(1);
    cluster.advance_time(SignedDuration::from_mins(3));
    cluster.check().exits(1);
    let over = pending(&cluster);
    assert_eq!(over.len(), 1);
    assert_eq!(over[0].0, "cleared");
    let subject = &over[0].1;
    assert!(subject.contains("osd.1, osd.2"), "{subject}");
    cluster.relay.heal();
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    assert_eq!(&mails[0].subject(), subject);
    assert!(cluster.queue().is_empty());
}

#[test]
fn unreported_failure_is_mailed_even_with_recovery_mails_off() {
    let mut cluster = osd_down();
    cluster.set("notify.recovery", "false");
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    cluster.ceph.healthy();
    cluster.check().exits(1);
    cluster.advance_time(SignedDuration::from_mins(3));
    cluster.relay.heal();
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    assert!(mails[0].subject().contains("osd.1"));
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.ceph.healthy();
    cluster.calms_down();
    assert_eq!(cluster.pass(0).len(), 0, "told when it began");
}

#[test]
fn late_mail_is_marked_as_late() {
    let cluster = osd_down();
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    cluster.advance_time(SignedDuration::from_mins(3 * 60 + 12));
    cluster.relay.heal();
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    assert_eq!(
        mails[0].header("X-Petanotify-Delayed").as_deref(),
        Some("3h12m")
    );
    assert!(mails[0].text().contains("3 h 12 min late"));
}

#[test]
fn server_that_keeps_disconnecting_is_tried_twice_per_pass() {
    let mut cluster = Cluster::for_story();
    let addresses: Vec<String> = (0..5).map(|n| format!("admin{n}@example.org")).collect();
    let addresses: Vec<&str> = addresses.iter().map(String::as_str).collect();
    cluster.recipients(&addresses);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.relay.fault(Stage::End, Fault::Drop);
    for pass in 1..=3 {
        cluster.check().exits(1);
        assert_eq!(cluster.relay.connections().len(), 2 * pass, "dials");
        assert_eq!(cluster.queue().len(), 5);
        cluster.advance_time(SignedDuration::from_mins(60));
    }
    cluster.relay.heal();
    cluster.pass(0);
    assert!(cluster.queue().is_empty());
}

#[test]
fn mail_longer_than_the_server_takes_is_refused_without_being_sent() {
    let mut cluster = osd_down();
    cluster.recipients(&["ops@example.org"]);
    cluster.relay.offer_size(500);
    assert!(cluster.pass(1).is_empty());
    assert!(cluster.relay.seen().is_empty());
    let waiting = cluster.queue();
    let error = waiting[0]["last_error"].as_str().unwrap();
    assert!(error.contains("the server takes at most 500"), "{error}");
    assert!(
        cluster.pass(1).is_empty() && attempts(&cluster) == [1],
        "it is tried hourly, like any mail that is refused for good"
    );
    cluster.relay.heal();
    cluster.advance_time(SignedDuration::from_mins(61));
    let mails = cluster.pass(0);
    let connections = cluster.relay.connections();
    let size = format!("SIZE={}", mails[0].raw.len());
    let mail = connections.last().unwrap().commands[1].clone();
    assert!(mail.contains(&size), "{mail}, {size}");
}

/// Lets this many of the OSDs on node1 be down.
fn down_on_node1(cluster: &Cluster, down: u32) {
    let osds: Vec<(u32, &str)> = (0..18)
        .map(|id| (id, if id < down { "down" } else { "up" }))
        .collect();
    let (first, rest) = osds.split_at(6);
    let (second, third) = rest.split_at(6);
    let hosts = [("node1", first), ("node2", second), ("node3", third)];
    cluster.ceph.osds(tree(&hosts));
}

#[test]
fn late_mail_lists_the_current_problems() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["a@example.org", "b@example.org"]);
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    down_on_node1(&cluster, 6);
    cluster.check().exits(1);
    let ids = || -> Vec<Value> {
        let queue = cluster.queue();
        queue.iter().map(|mail| mail["id"].clone()).collect()
    };
    let before = ids();
    cluster.advance_time(SignedDuration::from_mins(180));
    down_on_node1(&cluster, 2);
    cluster.check().exits(1);
    assert_eq!(ids(), before);
    cluster.advance_time(SignedDuration::from_mins(30));
    cluster.relay.heal();
    let mails = cluster.pass(0);
    assert_eq!(recipients_of(&mails), ["a@example.org", "b@example.org"]);
    for mail in &mails {
        assert_eq!(mail.subject(), "[prod] 2 OSDs down on node1: osd.0, osd.1");
        let delayed = mail.header("X-Petanotify-Delayed");
        assert_eq!(delayed.as_deref(), Some("3h30m"));
        let text = mail.text();
        for part in ["3 h 30 min late", "osd.0", "osd.2"] {
            assert!(text.contains(part), "no {part:?} in {text}");
        }
    }
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.queue().is_empty());
    down_on_node1(&cluster, 0);
    cluster.calms_down();
    assert_eq!(cluster.subjects(), ["[prod] all OSDs are up again"; 2]);
}

#[test]
fn unconfirmed_mail_gets_a_new_id_when_its_content_changes() {
    let cluster = Cluster::for_story();
    down_on_node1(&cluster, 4);
    cluster.relay.fault(Stage::End, Fault::TakeAndDrop);
    let first = cluster.pass(1);
    assert_eq!(first.len(), 1);
    cluster.relay.heal();
    down_on_node1(&cluster, 1);
    cluster.check().exits(1);
    cluster.advance_time(SignedDuration::from_mins(3));
    let second = cluster.pass(0);
    assert_eq!(second.len(), 1);
    assert_ne!(first[0].id(), second[0].id());
    let subjects = [first[0].subject(), second[0].subject()];
    let [all, one] = [
        "[prod] 4 OSDs down on node1: osd.0, osd.1, osd.2, osd.3",
        "[prod] 1 OSD down on node1: osd.0",
    ];
    assert_eq!(subjects, [all, one]);
    assert!(cluster.pass(0).is_empty());
}

#[test]
fn piped_queue_list_has_each_error_on_one_line() {
    let cluster = Cluster::for_story();
    let answer = format!("451 4.3.0 {}later", "much ".repeat(25));
    cluster.relay.refuse("ops@example.org", &answer);
    cluster
        .ceph
        .osds(crate::support::ceph::tree_of(&["node1"], 2, &[1]));
    cluster.check().exits(1);
    let error = cluster.queue()[0]["last_error"].clone();
    let listed = cluster.run(&["queue", "list"]).stdout;
    assert!(listed.contains(error.as_str().unwrap()), "{listed}");
}
