//! `queue show`, `queue flush`, `queue drop` and `test-mail`.

use std::fs::{self, File};
use std::process::Stdio;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::alerts::site::{Site, stop_osd};
use crate::support::certificates::Authority;
use crate::support::cluster::{Cluster, Run};
use crate::support::petasan::{PASSWORD, mail_settings, petasan};
use crate::support::relay::{Fault, Mail, Stage, Tls, fault_reply};
use crate::support::terminal::Terminal;

/// What `test-mail` adds for a mail server on this machine.
const HANDED_OVER: &str = "This machine's mail server has only accepted it. If it does not arrive, read the mail log: journalctl SYSLOG_FACILITY=2\n";

const SUBJECT: &str = "[prod] 1 OSD down on node2: osd.1";

/// Returns a cluster with a pending mail for each recipient: an OSD failed while the mail server
/// was down.
fn pending(recipients: &[&str]) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.recipients(recipients);
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    cluster.relay.heal();
    cluster
}

fn ids(cluster: &Cluster) -> Vec<String> {
    let messages = cluster.queue();
    messages
        .iter()
        .map(|message| message["id"].as_str())
        .map(|id| id.unwrap().to_owned())
        .collect()
}

#[track_caller]
fn id_of(cluster: &Cluster, address: &str) -> String {
    let messages = cluster.queue();
    let message = messages.iter().find(|message| message["to"] == address);
    message.unwrap()["id"].as_str().unwrap().to_owned()
}

fn recipients_of(mails: &[Mail]) -> Vec<String> {
    let mut recipients: Vec<String> = mails.iter().flat_map(|mail| mail.to.clone()).collect();
    recipients.sort();
    recipients
}

/// Returns how often Ceph and Consul were asked.
fn questions(cluster: &Cluster) -> (usize, usize) {
    let mut requests = cluster.consul.requests();
    // These only record for the other nodes what was sent.
    requests.retain(|request| request.path != "/v1/txn");
    (cluster.ceph.calls().len(), requests.len())
}

#[test]
fn queue_show_prints_the_exact_mail_that_is_sent() {
    let mut cluster = pending(&["ops@example.org"]);
    cluster.set("smtp.from", "\"Größe <storage@example.org>\"");
    let id = ids(&cluster).remove(0);
    let asked = questions(&cluster);
    let before = cluster.all_state();
    let shown = cluster.run(&["queue", "show", "--raw", &id]);
    assert_eq!(shown.exits(0).stderr, "");
    let document = cluster
        .run(&["queue", "show", "--json", &id])
        .exits(0)
        .json();
    assert_eq!(questions(&cluster), asked, "the cluster is not asked");
    similar_asserts::assert_eq!(cluster.all_state(), before, "and nothing is written");

    let mails = cluster.pass(0);
    let raw = String::from_utf8(mails[0].raw.clone()).unwrap();
    similar_asserts::assert_eq!(shown.stdout, raw.replace("\r\n", "\n"));
    assert_eq!(document["mail"], raw);
    assert!(shown.stdout.contains("\nTo: ops@example.org\n"));
    let fields = (&document["version"], &document["id"], &document["subject"]);
    assert_eq!(fields, (&json!(1), &json!(id), &json!(SUBJECT)));
    assert_eq!(document["attempts"], 1);
}

#[test]
fn queue_show_accepts_id_prefixes_and_names_unknown_ids() {
    let cluster = pending(&["ops@example.org"]);
    let id = ids(&cluster).remove(0);
    for typed in [&id[..4], &id[..11], &id.to_uppercase()] {
        let shown = cluster.run(&["queue", "show", typed]);
        assert!(shown.exits(0).stdout.contains(SUBJECT), "{typed}");
    }
    let other = if id.starts_with("0000") {
        "1111"
    } else {
        "0000"
    };
    for typed in [other, &format!("{id}0")] {
        let run = cluster.run(&["queue", "show", typed]);
        run.exits(1)
            .logs(&["error", typed, "petanotify queue list"]);
        assert_eq!(run.stdout, "");
    }
    for typed in [&id[..3], "osd.1", ""] {
        cluster
            .run(&["queue", "show", typed])
            .exits(2)
            .logs(&["4 hexadecimal digits"]);
    }
    cluster.run(&["queue", "show"]).exits(2);
    cluster.run(&["queue", "show", &id, &id]).exits(2);
}

#[test]
fn queue_show_needs_no_consul_for_petasan_settings() {
    let mut cluster = petasan();
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    let mut settings = mail_settings(&cluster, &json!(4));
    settings["email_notify_smtp_email"] = json!("new@example.org");
    cluster.consul.put("PetaSAN/Config", &settings);
    let id = ids(&cluster).remove(0);
    cluster.env("CONSUL_HTTP_ADDR", "http://127.0.0.1:1");
    let shown = cluster.run(&["queue", "show", "--raw", &id]);
    assert_eq!(shown.exits(0).stderr, "");
    for line in ["From: petasan@example.org\n", "To: admin@example.org\n"] {
        assert!(shown.stdout.contains(line), "{}", shown.stdout);
    }

    fs::remove_file(cluster.state_folder().join("petasan-import.json")).unwrap();
    let late = cluster.run(&["queue", "show", &id]);
    late.exits(0).logs(&["warning", "sender is not known"]);
    let from = "From: not-known-yet@petanotify.invalid\n";
    assert!(late.stdout.starts_with(from), "{}", late.stdout);
}

#[test]
fn queue_show_explains_a_mail_without_a_recipient() {
    let mut cluster = Cluster::new();
    cluster.recipients(&[]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.check().exits(1);
    let id = ids(&cluster).remove(0);
    let shows = |at: &Cluster, warning: &[&str], to: &str| {
        let shown = at.run(&["queue", "show", &id]);
        shown.exits(0).logs(warning);
        let header = format!("\nTo: {to}\n");
        assert!(shown.stdout.contains(&header), "{}", shown.stdout);
    };
    let nobody = "not-known-yet@petanotify.invalid";
    shows(&cluster, &["no recipient is known yet"], nobody);
    let document = cluster
        .run(&["queue", "show", "--json", &id])
        .exits(0)
        .json();
    assert_eq!(document["to"], Value::Null);
}

#[test]
fn flush_sends_mails_that_wait_for_the_hourly_retry() {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.recipients(&["ops@example.org", "night@example.org"]);
    cluster
        .relay
        .refuse("ops@example.org", "550 5.1.1 no such user");
    cluster.check().exits(1);
    cluster.relay.heal();
    cluster.check().exits(1);
    let id = ids(&cluster).remove(0);
    assert_eq!(
        cluster.relay.take_mails().len(),
        1,
        "the other waits for its hour"
    );
    let asked = questions(&cluster);
    let last_pass = cluster.state()["last_pass"].clone();
    let run = cluster.run(&["queue", "flush"]);
    run.prints(&format!("sent       {id}  ops@example.org  {SUBJECT}\n"));
    assert_eq!(run.stderr, "");
    let mails = cluster.relay.take_mails();
    assert_eq!(recipients_of(&mails), ["ops@example.org"]);
    assert_eq!(mails[0].subject(), SUBJECT);
    assert!(cluster.queue().is_empty());
    assert_eq!(questions(&cluster), asked, "no check is carried out");
    assert_eq!(cluster.state()["last_pass"], last_pass);
    assert_eq!(cluster.state_names(), Cluster::STATE_NAMES);
    let again = cluster.run(&["queue", "flush"]);
    again.prints("No mail is pending.\n");
    assert!(cluster.pass(0).is_empty());
}

#[test]
fn flush_prints_the_outcome_of_each_mail() {
    let cluster = pending(&["a@example.org", "b@example.org", "c@example.org"]);
    cluster
        .relay
        .refuse("b@example.org", "550 5.1.1 no such user");
    let to_b = id_of(&cluster, "b@example.org");
    let run = cluster.run(&["queue", "flush"]);
    run.exits(1).logs(&[
        "error: 1 mail stays queued",
        "RCPT",
        "550 5.1.1 no such user",
    ]);
    assert_eq!(run.stderr.lines().count(), 1, "{}", run.stderr);
    assert_eq!(
        run.stdout
            .lines()
            .filter(|line| line.starts_with("sent  "))
            .count(),
        2
    );
    let failed = format!("failed     {to_b}  b@example.org  {SUBJECT}\n");
    assert!(run.stdout.contains(&failed), "{}", run.stdout);
    assert_eq!(
        recipients_of(&cluster.relay.take_mails()),
        ["a@example.org", "c@example.org"]
    );
    let left = cluster.queue().remove(0);
    assert_eq!(
        (&left["to"], &left["attempts"]),
        (&json!("b@example.org"), &json!(2))
    );
    assert!(
        left["next_attempt"].is_string(),
        "it waits for its hour again"
    );

    let flush = |code| {
        let flushed = cluster.run(&["queue", "flush", "--json"]);
        flushed.exits(code).json()
    };
    let refused = flush(1);
    assert_eq!(
        (&refused["version"], &refused["sent"], &refused["queued"]),
        (&json!(1), &json!(0), &json!(1))
    );
    let message = &refused["messages"][0];
    assert_eq!(message["id"], to_b);
    assert_eq!(
        (&message["outcome"], &message["attempts"]),
        (&json!("failed"), &json!(3))
    );
    assert!(
        message["last_error"]
            .as_str()
            .unwrap()
            .contains("550 5.1.1")
    );
    cluster.relay.heal();
    let sent = &flush(0)["messages"][0];
    assert_eq!(sent["outcome"], "sent");
    assert_eq!(sent["last_error"], Value::Null);
    let empty = json!({"version": 1, "sent": 0, "queued": 0, "messages": []});
    assert_eq!(flush(0), empty);
}

#[test]
fn flush_tries_a_dead_server_once_and_keeps_all_mails() {
    let cluster = pending(&["a@example.org", "b@example.org"]);
    cluster.set_attempts(1439);
    cluster
        .relay
        .fault(Stage::Greeting, fault_reply("421 4.3.2 shutting down"));
    let dials = cluster.relay.connections().len();
    let run = cluster.run(&["queue", "flush"]);
    run.exits(1)
        .logs(&["2 mails stay queued", "421 4.3.2 shutting down"]);
    assert_eq!(cluster.relay.connections().len(), dials + 1);
    let attempts: Vec<Value> = cluster
        .queue()
        .iter()
        .map(|m| m["attempts"].clone())
        .collect();
    assert_eq!(attempts, [1440, 1440], "by hand nothing is dropped");
    cluster.relay.heal();
    cluster.run(&["queue", "flush"]).exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 2);
}

#[test]
fn flush_names_missing_settings_and_addresses_waiting_mails() {
    let mut cluster = Cluster::new();
    cluster.recipients(&[]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.check().exits(1);
    let run = cluster.run(&["queue", "flush"]);
    run.exits(1)
        .logs(&["1 mail stays queued", "no recipient is known"]);
    assert!(run.stdout.starts_with("not tried  "), "{}", run.stdout);
    cluster.recipients(&["a@example.org", "b@example.org"]);
    cluster.unset("smtp.host");
    cluster
        .run(&["queue", "flush"])
        .exits(1)
        .logs(&["mail is not set up"]);
    cluster.set("smtp.host", "\"127.0.0.1\"");
    cluster.run(&["queue", "flush"]).exits(0);
    assert_eq!(
        recipients_of(&cluster.relay.take_mails()),
        ["a@example.org", "b@example.org"]
    );
}

#[test]
fn killed_flush_loses_nothing_and_repeats_no_recorded_mail() {
    let mut cluster = Cluster::new();
    cluster.recipients(&[]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.check().exits(1);
    cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
    cluster.relay.fault_after(1, Stage::Rcpt, Fault::Hang);
    let flush = cluster.start(&["queue", "flush"]);
    cluster.relay.wait_for(|connections, _| {
        connections
            .iter()
            .flat_map(|c| &c.commands)
            .filter(|line| line.starts_with("RCPT"))
            .count()
            == 2
    });
    flush.kill();
    let sent = cluster.relay.take_mails();
    assert_eq!(sent.len(), 1);
    assert_eq!(cluster.queue().len(), 2);
    cluster.relay.heal();
    cluster.run(&["queue", "flush"]).exits(0);
    let rest = cluster.relay.take_mails();
    assert_eq!(rest.len(), 2);
    let all = recipients_of(&[sent, rest].concat());
    assert_eq!(all, ["a@example.org", "b@example.org", "c@example.org"]);
}

#[test]
fn late_mail_is_shown_and_flushed_as_late() {
    let cluster = pending(&["ops@example.org"]);
    cluster.advance_time(SignedDuration::from_hours(3));
    let id = ids(&cluster).remove(0);
    let shown = cluster.run(&["queue", "show", &id]).exits(0).stdout.clone();
    assert!(shown.contains("\nX-Petanotify-Delayed: 3h0m\n"), "{shown}");
    cluster.run(&["queue", "flush"]).exits(0);
    let mails = cluster.relay.take_mails();
    assert_eq!(
        mails[0].header("X-Petanotify-Delayed").as_deref(),
        Some("3h0m")
    );
}

#[test]
fn drop_removes_the_named_mails_or_none_if_an_id_is_unknown() {
    let cluster = pending(&["a@example.org", "b@example.org", "c@example.org"]);
    let a = id_of(&cluster, "a@example.org");
    let b = id_of(&cluster, "b@example.org");
    let other = if a.starts_with("0000") || b.starts_with("0000") {
        "1111"
    } else {
        "0000"
    };
    let before = fs::read(cluster.state_file()).unwrap();
    let unknown = cluster.run(&["queue", "drop", &a, other]);
    unknown
        .exits(1)
        .logs(&["nothing was dropped", other, "petanotify queue list"]);
    assert_eq!(unknown.stdout, "");
    assert_eq!(fs::read(cluster.state_file()).unwrap(), before);

    let dropped = cluster.run(&["queue", "drop", &a, &b[..8], &a[..8]]);
    dropped.prints(&format!(
        "dropped    {a}  a@example.org  {SUBJECT}\ndropped    {b}  b@example.org  {SUBJECT}\n"
    ));
    assert_eq!(dropped.stderr, "");
    assert_eq!(cluster.queue()[0]["to"], "c@example.org");
    cluster.run(&["queue", "drop", &a]).exits(1).logs(&[&a]);
    let mails = cluster.pass(0);
    assert_eq!(
        recipients_of(&mails),
        ["c@example.org"],
        "what was dropped does not come back"
    );
}

#[test]
fn drop_all_needs_a_yes() {
    let cluster = pending(&["a@example.org", "b@example.org"]);
    let id = ids(&cluster).remove(0);
    let before = cluster.all_state();
    cluster
        .run(&["queue", "drop", "--all"])
        .exits(2)
        .logs(&["--yes"]);
    cluster.run(&["queue", "drop"]).exits(2).logs(&["--all"]);
    cluster.run(&["queue", "drop", "--yes"]).exits(2);
    cluster
        .run(&["queue", "drop", "--all", "--yes", &id])
        .exits(2);
    similar_asserts::assert_eq!(cluster.all_state(), before);
    let document = cluster
        .run(&["queue", "drop", "--all", "--yes", "--json"])
        .exits(0)
        .json();
    assert_eq!(document["version"], 1);
    let dropped = document["dropped"].as_array().unwrap();
    assert_eq!(dropped.len(), 2);
    assert_eq!(
        (&dropped[0]["id"], &dropped[0]["subject"]),
        (&json!(id), &json!(SUBJECT))
    );
    assert!(cluster.queue().is_empty());
    let again = cluster.run(&["queue", "drop", "--all", "-y"]);
    again.prints("No mail is pending.\n");
}

/// The standard input.
#[derive(Clone, Copy)]
enum Keyboard {
    Terminal,
    File,
}

/// Runs petanotify with standard error on a terminal and `answer` as its input. Returns the screen
/// as well.
fn at_a_terminal(
    cluster: &Cluster,
    arguments: &[&str],
    keyboard: Keyboard,
    answer: &str,
) -> (String, Run) {
    let mut terminal = Terminal::new(80, 24);
    let mut command = cluster.command(arguments);
    command.stdout(Stdio::piped());
    match keyboard {
        Keyboard::Terminal => {
            terminal.type_in(answer);
            command.stdin(terminal.line());
        }
        Keyboard::File => {
            let answers = cluster.file("answers", answer, 0o600);
            command.stdin(Stdio::from(File::open(answers).unwrap()));
        }
    }
    command.stderr(terminal.line());
    let run = Cluster::spawn(command).wait();
    (terminal.seen(), run)
}

#[test]
fn drop_all_asks_on_a_terminal() {
    let cluster = pending(&["a@example.org", "b@example.org"]);
    let answered =
        |keyboard, answer| at_a_terminal(&cluster, &["queue", "drop", "--all"], keyboard, answer);
    let end_of_file = "\u{4}";
    for answer in ["n\n", "\n", "what?\n", end_of_file] {
        let (screen, run) = answered(Keyboard::Terminal, answer);
        assert!(screen.contains("Drop 2 mails? [y/N] "), "{screen}");
        assert_eq!(run.exits(1).stdout, "Nothing was dropped.\n", "{answer:?}");
        assert_eq!(cluster.queue().len(), 2);
    }
    let (error, from_file) = answered(Keyboard::File, "y\n");
    from_file.exits(2);
    assert!(
        error.contains("--yes") && !error.contains("Drop 2"),
        "{error}"
    );
    assert_eq!(cluster.queue().len(), 2, "only a terminal can answer");
    let (question, yes) = answered(Keyboard::Terminal, "y\n");
    assert!(question.contains("Drop 2 mails? [y/N] "), "{question}");
    assert_eq!(yes.exits(0).stdout.matches("dropped  ").count(), 2);
    assert!(cluster.queue().is_empty());
    let (no_question, empty) = answered(Keyboard::Terminal, "");
    assert!(!no_question.contains("Drop"), "{no_question}");
    empty.prints("No mail is pending.\n");
}

#[test]
fn unusable_state_exits_74_but_allows_test_mail() {
    let cluster = Cluster::new();
    fs::remove_dir(cluster.state_folder()).unwrap();
    fs::write(cluster.state_folder(), "").unwrap();
    for arguments in [
        &["queue", "show", "8292be0cf85c"][..],
        &["queue", "flush"],
        &["queue", "drop", "8292be0cf85c"],
        &["queue", "drop", "--all", "--yes"],
    ] {
        cluster.run(arguments).exits(74).logs(&["state"]);
    }
    cluster.run(&["test-mail"]).exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 1);
}

#[test]
fn test_mail_goes_to_every_recipient_and_names_the_transport() {
    let mut cluster = pending(&["ops@example.org"]);
    cluster.recipient_for("night@example.org", "[\"nodes\"]");
    cluster.set("checks.nodes.hold_passes", "3");
    cluster.set("checks.nodes.hold", "\"5m\"");
    cluster.set("checks.osds.enabled", "false");
    let asked = questions(&cluster);
    let before = cluster.all_state();
    let start = Timestamp::now();
    let run = cluster.run(&["test-mail"]);
    let port = cluster.relay.port();
    run.prints(&format!(
        "through 127.0.0.1:{port}, no TLS, no login, from PetaSAN <storage@example.org>\n\
         accepted  ops@example.org  250 2.0.0 taken\n\
         accepted  night@example.org  250 2.0.0 taken\n{HANDED_OVER}"
    ));
    assert_eq!(run.stderr, "");
    similar_asserts::assert_eq!(cluster.all_state(), before, "past the queue");
    assert_eq!(questions(&cluster), asked, "nothing is left to ask for");
    let mails = cluster.relay.take_mails();
    assert_eq!(
        recipients_of(&mails),
        ["night@example.org", "ops@example.org"]
    );
    assert_ne!(mails[0].id(), mails[1].id());
    for mail in &mails {
        assert_eq!(mail.subject(), "[prod] test mail from petanotify");
        assert_eq!(mail.from, "storage@example.org");
        assert_eq!(
            mail.header("From").unwrap(),
            "PetaSAN <storage@example.org>"
        );
        assert_eq!(mail.header("To").unwrap(), mail.to[0]);
        assert_eq!(mail.header("Auto-Submitted"), None);
        let date = mailparse::dateparse(&mail.header("Date").unwrap()).unwrap();
        assert!((start.as_second()..=Timestamp::now().as_second()).contains(&date));
    }
    let texts = [&mails[0], &mails[1]].map(|mail| {
        let text = mail.text();
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    });
    assert!(texts[0].contains("alerts about: capacity, nodes, health."));
    assert!(texts[1].contains("alerts about: nodes."), "{}", texts[1]);

    let first = mails[0].id();
    cluster
        .run(&["test-mail", "ops@example.org", "ops@example.org"])
        .exits(0);
    let again = cluster.relay.take_mails();
    assert_eq!(again.len(), 1);
    assert_ne!(again[0].id(), first, "each test is a mail of its own");
    cluster.run(&["test-mail", "guest@example.net"]).exits(0);
    let guest = &cluster.relay.take_mails()[0];
    assert_eq!(guest.to, ["guest@example.net"]);
    assert!(guest.text().contains("This address gets no alerts"));

    // Addresses may be written as in the configuration.
    let several = "Ops <a@example.org>, mailto:b@example.org";
    cluster
        .run(&["test-mail", several, "c..d.@example.org"])
        .exits(0);
    let three = cluster.relay.take_mails();
    let to: Vec<&str> = three.iter().map(|mail| mail.to[0].as_str()).collect();
    assert_eq!(
        to,
        ["a@example.org", "b@example.org", "\"c..d.\"@example.org"]
    );
    cluster
        .run(&["test-mail", "ops"])
        .exits(2)
        .logs(&["\"ops\" is no mail address"]);
}

#[test]
fn rejected_test_mail_shows_the_server_reply() {
    let mut cluster = Cluster::new();
    cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
    cluster
        .relay
        .refuse("a@example.org", "550 5.1.1 no such user");
    cluster
        .relay
        .refuse("b@example.org", "450 4.2.0 greylisted");
    let run = cluster.run(&["test-mail"]);
    run.exits(1)
        .logs(&[
            "error: test mail to a@example.org refused",
            "RCPT",
            "550 5.1.1 no such user",
        ])
        .logs(&[
            "error: test mail to b@example.org deferred",
            "RCPT",
            "450 4.2.0 greylisted",
        ]);
    assert!(
        run.stdout
            .contains("\naccepted  c@example.org  250 2.0.0 taken\n"),
        "{}",
        run.stdout
    );
    assert_eq!(
        recipients_of(&cluster.relay.take_mails()),
        ["c@example.org"]
    );

    cluster.unset_section("checks.osds");
    let document = cluster
        .run(&["test-mail", "--json", "a@example.org", "c@example.org"])
        .exits(1)
        .logs(&["error: test mail to a@example.org refused"])
        .json();
    for (key, value) in [
        ("version", json!(1)),
        (
            "server",
            json!(format!("127.0.0.1:{}", cluster.relay.port())),
        ),
        ("security", json!("none")),
        ("verify", json!(true)),
        ("login", Value::Null),
        ("from", json!("PetaSAN <storage@example.org>")),
        ("subject", json!("[prod] test mail from petanotify")),
    ] {
        assert_eq!(document[key], value, "{key}");
    }
    let mails = document["mails"].as_array().unwrap();
    assert_eq!(
        (&mails[0]["to"], &mails[0]["outcome"]),
        (&json!("a@example.org"), &json!("refused"))
    );
    assert!(
        mails[0]["answer"]
            .as_str()
            .unwrap()
            .contains("550 5.1.1 no such user")
    );
    assert_eq!(
        mails[1],
        json!({
            "to": "c@example.org", "outcome": "accepted", "answer": "250 2.0.0 taken",
            "checks": ["capacity", "nodes", "osds", "health"],
        })
    );
    cluster.relay.take_mails();

    cluster
        .relay
        .fault(Stage::Mail, fault_reply("421 4.3.2 shutting down"));
    let dials = cluster.relay.connections().len();
    let shutting_down = cluster.run(&["test-mail"]);
    shutting_down.exits(1);
    for to in ["a", "b", "c"] {
        shutting_down.logs(&[
            &format!("test mail to {to}@example.org not sent"),
            "421 4.3.2 shutting down",
        ]);
    }
    assert_eq!(cluster.relay.connections().len(), dials + 1);
    assert!(
        cluster.state_names().is_empty(),
        "{:?}",
        cluster.state_names()
    );
}

#[test]
fn test_mail_names_missing_settings_before_connecting() {
    let mut cluster = Cluster::new();
    cluster.recipients(&[]);
    cluster
        .run(&["test-mail"])
        .exits(1)
        .logs(&["no recipients are configured"])
        .logs(&["test-mail ops@example.org"]);
    cluster.run(&["test-mail", "ops@example.org"]).exits(0);
    cluster
        .run(&["test-mail", "no address"])
        .exits(2)
        .logs(&["no address"]);
    cluster.relay.take_mails();
    cluster.unset("smtp.host");
    cluster
        .run(&["test-mail", "ops@example.org"])
        .exits(1)
        .logs(&["mail is not set up"]);
    assert!(cluster.relay.take_mails().is_empty());
    assert!(
        cluster.state_names().is_empty(),
        "{:?}",
        cluster.state_names()
    );
}

#[test]
fn test_mail_uses_tls_and_login_from_petasan_settings() {
    let mut cluster = Cluster::petasan();
    let authority = Authority::new("an authority that the system trusts");
    let config = authority.issue(&["127.0.0.1"]).server();
    cluster.relay.use_tls(Tls::Upgrade {
        config,
        offered: true,
    });
    cluster.relay.require_login("petasan@example.org", PASSWORD);
    let store = cluster.file("store.pem", &authority.pem(), 0o644);
    let settings = mail_settings(&cluster, &json!(2));
    cluster.consul.put("PetaSAN/Config", &settings);
    cluster.consul.put_user("admin", "admin@example.org", true);
    // Like PetaSAN, it accepts a certificate that cannot be verified.
    cluster.run(&["test-mail"]).exits(0);
    cluster.relay.take_mails();
    cluster.env("SSL_CERT_FILE", store.to_str().unwrap());
    similar_asserts::assert_eq!(
        cluster.run(&["test-mail"]).exits(0).stdout,
        format!(
            "through 127.0.0.1:{}, STARTTLS, certificate verified, login as petasan@example.org, from petasan@example.org\n\
             accepted  admin@example.org  250 2.0.0 taken\n{HANDED_OVER}",
            cluster.relay.port()
        )
    );
    let mails = cluster.relay.take_mails();
    assert_eq!(mails[0].subject(), "[ceph] test mail from petanotify");
    assert!(cluster.relay.connections().last().unwrap().secured);
    // No import is kept, but the first key and the valid certificate are remembered.
    let remembered = ["server-keys.json", "verified-servers.json"];
    assert_eq!(cluster.state_names(), remembered);
}

#[test]
fn columns_of_the_queue_fit_hours_and_minutes() {
    let mut site = Site::new();
    site.cluster.recipients(&["desk@example.org"]);
    site.cluster.relay.fault(Stage::Greeting, Fault::Drop);
    site.play(1, stop_osd);
    site.cluster
        .advance_time(SignedDuration::from_mins(23 * 60 + 14));
    let table = site.cluster.run(&["queue", "list"]).stdout;
    let column = |word| table.lines().find_map(|it| it.find(word)).unwrap();
    assert_eq!(column("TO,"), column("desk@"), "{table}");
}
