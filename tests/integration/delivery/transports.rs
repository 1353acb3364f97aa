//! With several mail servers and a fallback command, each mail arrives once.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;
use std::time::Duration;

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::support::cluster::{Cluster, Run};
use crate::support::relay::{Fault, Mail, Relay, Stage, fault_reply};
use crate::support::short_timeout::with_short_timeout;

const BOTH: [&str; 2] = ["a@example.org", "b@example.org"];

/// Returns a cluster with a failed OSD, two recipients and two mail servers.
fn two_servers() -> (Cluster, Relay) {
    let mut cluster = osd_down();
    let second = Relay::start();
    cluster.add_relay(&second, "");
    (cluster, second)
}

fn osd_down() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.recipients(&BOTH);
    cluster
}

fn recipients_of(mails: &[Mail]) -> Vec<String> {
    let mut recipients: Vec<String> = mails.iter().flat_map(|mail| mail.to.clone()).collect();
    recipients.sort();
    recipients
}

#[track_caller]
fn only_waiting(cluster: &Cluster) -> Value {
    let mut waiting = cluster.queue();
    assert_eq!(waiting.len(), 1, "{waiting:#?}");
    waiting.remove(0)
}

/// Sets `[fallback]` to this script with the arguments `-t -i`.
fn fall_back_on(cluster: &mut Cluster, script: &str) -> PathBuf {
    let path = cluster.program("sendmail", &format!("#!/bin/sh\n{script}\n"));
    let command = format!("[\"{}\", \"-t\", \"-i\"]", path.display());
    cluster.set("fallback.command", &command);
    path
}

/// A script that writes each mail to a file beside it, named after the process id.
const KEEP: &str = "/bin/cat >\"$0.taken.$$\"";

fn kept(cluster: &Cluster) -> Vec<String> {
    let folder = fs::read_dir(cluster.folder().join("bin")).unwrap();
    let mut files: Vec<PathBuf> = folder.map(|entry| entry.unwrap().path()).collect();
    files.retain(|path| path.to_string_lossy().contains(".taken."));
    files.sort();
    files
        .iter()
        .map(|path| fs::read_to_string(path).unwrap())
        .collect()
}

fn header<'a>(mail: &'a str, name: &str) -> &'a str {
    let head = mail.split("\n\n").next().unwrap();
    let prefix = format!("{name}: ");
    let mut found = head.lines().filter_map(|line| line.strip_prefix(&prefix));
    let value = found
        .next()
        .unwrap_or_else(|| panic!("no {name} in {mail}"));
    assert_eq!(found.next(), None);
    value
}

#[test]
fn first_server_gets_all_mails_while_it_accepts_them() {
    let (cluster, second) = two_servers();
    let mails = cluster.pass(0);
    assert_eq!(recipients_of(&mails), BOTH);
    assert!(second.connections().is_empty());
    assert!(cluster.pass(0).is_empty());
}

#[test]
fn second_server_takes_the_mails_that_the_first_cannot() {
    type Sicken = fn(&mut Cluster);
    // The fault of the first server, how many mails it still accepts, and the line in the log.
    let table: [(&str, Sicken, usize, &[&str]); 8] = [
        (
            "nothing listens",
            |cluster| cluster.set("smtp.port", "1"),
            0,
            &["Connection refused", "trying 2 mails through 127.0.0.1:"],
        ),
        (
            "shutting down",
            |cluster| {
                let reply = fault_reply("421 4.3.2 shutting down");
                cluster.relay.fault(Stage::Greeting, reply);
            },
            0,
            &["421 4.3.2 shutting down", "trying 2 mails through"],
        ),
        (
            "hangs from the start",
            |cluster| cluster.relay.fault(Stage::Greeting, Fault::Hang),
            0,
            &["no answer within {seconds}s", "trying 2 mails through"],
        ),
        (
            "hangs at the second mail",
            |cluster| cluster.relay.fault_after(1, Stage::Rcpt, Fault::Hang),
            1,
            &["no answer within {seconds}s", "trying 1 mail through"],
        ),
        (
            "puts off all",
            |cluster| {
                let reply = fault_reply("451 4.3.0 not now");
                cluster.relay.fault(Stage::Mail, reply);
            },
            0,
            &["sent through 127.0.0.1:"],
        ),
        (
            "puts off one",
            |cluster| cluster.relay.refuse(BOTH[0], "450 4.2.0 greylisted"),
            1,
            &["a@example.org", "sent through 127.0.0.1:"],
        ),
        (
            "refuses one for good",
            |cluster| cluster.relay.refuse(BOTH[1], "550 5.7.1 not from you"),
            1,
            &["b@example.org", "sent through 127.0.0.1:"],
        ),
        (
            "refuses the text",
            |cluster| {
                let reply = fault_reply("554 5.6.0 looks like spam");
                cluster.relay.fault(Stage::End, reply);
            },
            0,
            &["sent through 127.0.0.1:"],
        ),
    ];
    for (name, sicken, by_first, log) in table {
        println!("{name}");
        let attempt = |seconds: u64| {
            let (mut cluster, second) = two_servers();
            cluster.set("smtp.timeout", &format!("\"{seconds}s\""));
            sicken(&mut cluster);
            let run = cluster.check();
            let cause = log[0].replace("{seconds}", &seconds.to_string());
            run.exits(0).logs(&[&[cause.as_str()], &log[1..]].concat());
            (cluster, second, run)
        };
        let (mut cluster, second, run) = if name.starts_with("hangs") {
            with_short_timeout([1, 8], attempt)
        } else {
            attempt(30)
        };
        let first = cluster.relay.take_mails();
        let others = second.take_mails();
        assert_eq!((first.len(), others.len()), (by_first, 2 - by_first));
        assert_eq!(recipients_of(&[first, others].concat()), BOTH);
        assert!(cluster.relay.connections().len() <= 1, "dialled once");
        assert_eq!(second.connections().len(), 1);
        assert!(cluster.queue().is_empty());
        let through = format!("sent through 127.0.0.1:{}: 250", second.port());
        let number = run.stderr.matches(&through).count();
        assert_eq!(number, 2 - by_first, "{}", run.stderr);
        cluster.relay.heal();
        cluster.set("smtp.timeout", "\"30s\"");
        cluster.set("smtp.port", &cluster.relay.port().to_string());
        assert!(cluster.pass(0).is_empty());
        assert!(second.take_mails().is_empty());
    }
}

#[test]
fn servers_are_tried_in_the_order_of_the_file() {
    let mut cluster = osd_down();
    let relays = [Relay::start(), Relay::start(), Relay::start()];
    for relay in &relays {
        cluster.add_relay(relay, "");
    }
    let down = || fault_reply("421 4.3.2 shutting down");
    cluster.relay.fault(Stage::Greeting, down());
    relays[0].refuse(BOTH[0], "450 4.2.0 later");
    relays[1].fault(Stage::Greeting, down());
    cluster.check().exits(0);
    assert_eq!(recipients_of(&relays[0].take_mails()), [BOTH[1]]);
    assert_eq!(recipients_of(&relays[2].take_mails()), [BOTH[0]]);
    assert!(relays[1].take_mails().is_empty());
    assert_eq!(cluster.relay.connections().len(), 1);
}

#[test]
fn server_that_refuses_the_login_is_left_alone_while_the_others_are_tried_in_every_pass() {
    let (mut cluster, second) = two_servers();
    cluster.recipients(&BOTH[..1]);
    cluster.relay.require_login("storage", "correct horse");
    let password = cluster.file("password", "wrong", 0o600);
    cluster.set("smtp.username", "\"storage\"");
    cluster.set("smtp.password_file", &format!("\"{}\"", password.display()));
    cluster.set("smtp.allow_plain_login", "true");
    second.refuse(BOTH[0], "451 4.7.1 greylisted");
    cluster
        .check()
        .exits(1)
        .logs(&["535", "451 4.7.1 greylisted"]);
    for pass in 2..=3 {
        cluster.check().exits(1).logs(&["535", "451"]);
        assert_eq!(cluster.relay.connections().len(), 1, "pass {pass}");
        assert_eq!(second.connections().len(), pass);
    }
    // A further failure does not restart the attempts.
    cluster.ceph.situation("18.2.7", "two-osds-down");
    cluster.check().exits(1);
    assert_eq!(cluster.relay.connections().len(), 1);
    cluster.advance_time(SignedDuration::from_mins(10));
    cluster.check().exits(1);
    assert_eq!(cluster.relay.connections().len(), 2);
    cluster.run(&["queue", "flush"]).exits(1);
    assert_eq!(cluster.relay.connections().len(), 3, "by hand");
    second.heal();
    cluster.check().exits(0);
    assert_eq!(recipients_of(&second.take_mails()), BOTH[..1]);
}

#[test]
fn mail_is_tried_hourly_only_when_every_server_has_refused_it_for_good() {
    let refusal = "550 5.1.1 no such user";
    // The answer of the second server, and whether the mail then waits for an hour.
    for (second_says, hourly) in [
        (refusal, true),
        ("450 4.2.0 later", false),
        ("421 4.3.2 bye", false),
    ] {
        let (mut cluster, second) = two_servers();
        cluster.recipients(&BOTH[..1]);
        cluster.relay.refuse(BOTH[0], refusal);
        second.refuse(BOTH[0], second_says);
        cluster.check().exits(1).logs(&[refusal, second_says]);
        let waiting = only_waiting(&cluster);
        assert_eq!(waiting["attempts"], 1, "a pass counts once");
        assert_eq!(waiting["next_attempt"].is_string(), hourly, "{second_says}");
        let error = waiting["last_error"].as_str().unwrap();
        let first = format!("127.0.0.1:{}: RCPT: {refusal}", cluster.relay.port());
        let then = format!("; then 127.0.0.1:{}: RCPT: {second_says}", second.port());
        assert!(
            error.starts_with(&first) && error.contains(&then),
            "{error}"
        );
        assert!(error.len() < 450 && !error.contains('\n'), "{error}");
    }
    let (mut cluster, second) = two_servers();
    cluster.recipients(&BOTH[..1]);
    cluster.set("smtp.port", "1");
    second.refuse(BOTH[0], refusal);
    cluster.check().exits(1);
    let waiting = only_waiting(&cluster);
    assert_eq!(
        waiting["next_attempt"],
        Value::Null,
        "the first was merely down"
    );
}

#[test]
fn attempts_count_passes_and_the_last_one_is_an_error() {
    let (mut cluster, second) = two_servers();
    cluster.recipients(&BOTH[..1]);
    cluster.set("smtp.max_attempts", "2");
    cluster.relay.refuse(BOTH[0], "450 4.2.0 later");
    second.refuse(BOTH[0], "450 4.2.0 later");
    cluster.check().exits(1);
    assert_eq!(only_waiting(&cluster)["attempts"], 1);
    cluster
        .check()
        .logs(&["error", "2 attempts", "; then ", "once an hour"]);
    assert_eq!(only_waiting(&cluster)["attempts"], 2);
}

#[test]
fn further_server_has_its_own_sender_and_login() {
    let mut cluster = osd_down();
    let second = Relay::start();
    second.require_login("two", "pa55-of-the-second");
    let from =
        "from = \"Second <second@example.net>\"\nusername = \"two\"\nallow_plain_login = true";
    cluster.add_relay(&second, from);
    cluster.set("smtp.port", "1");
    cluster.check().exits(1).logs(&[
        "one way to send mail cannot be used",
        "smtp.relay[0].username",
        "smtp-password-2",
    ]);
    assert!(second.connections().is_empty());

    let credentials = cluster.folder().join("credentials");
    fs::create_dir(&credentials).unwrap();
    cluster.file("credentials/smtp-password-2", "pa55-of-the-second\n", 0o600);
    cluster.env("CREDENTIALS_DIRECTORY", credentials.to_str().unwrap());
    let run = cluster.check();
    run.exits(0);
    let mails = second.take_mails();
    assert_eq!(recipients_of(&mails), BOTH);
    assert_eq!(mails[0].from, "second@example.net");
    assert_eq!(
        mails[0].header("From").unwrap(),
        "Second <second@example.net>"
    );
    assert_eq!(second.connections()[0].login.as_deref(), Some("two"));
    let shown = cluster.run(&["-vv", "config", "show"]);
    for text in [
        &shown.stdout,
        &shown.stderr,
        &run.stderr,
        &cluster.all_state(),
    ] {
        assert!(!text.contains("pa55-of-the-second"), "{text}");
    }
    let line = shown
        .stdout
        .lines()
        .find(|line| line.starts_with("smtp.relay[0].password_file"));
    assert!(
        line.unwrap()
            .ends_with("# environment, CREDENTIALS_DIRECTORY")
    );
}

#[test]
fn further_server_takes_over_from_petasans_and_with_its_sender() {
    let mut cluster = Cluster::petasan();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.consul.put(
        "PetaSAN/Config",
        &json!({
            "email_notify_smtp_server": "127.0.0.1",
            "email_notify_smtp_port": "1",
            "email_notify_smtp_email": "san@example.org",
            "email_notify_smtp_security": 4,
        }),
    );
    cluster.consul.put_user("admin", "admin@example.org", true);
    let second = Relay::start();
    cluster.add_relay(&second, "");
    cluster.check().exits(0);
    let mails = second.take_mails();
    assert_eq!(recipients_of(&mails), ["admin@example.org"]);
    assert_eq!(mails[0].from, "san@example.org");
}

#[test]
fn fallback_takes_a_mail_once_it_has_waited_long_enough() {
    let mut cluster = osd_down();
    cluster.recipients(&BOTH[..1]);
    cluster.set("smtp.port", "1");
    cluster.set("fallback.after", "\"1h\"");
    let script = fall_back_on(
        &mut cluster,
        &format!("echo \"$*\" >\"$0.arguments\"; {KEEP}"),
    );
    cluster.check().exits(1);
    let shown = cluster.run(&[
        "queue",
        "show",
        only_waiting(&cluster)["id"].as_str().unwrap(),
    ]);
    cluster.advance_time(SignedDuration::from_mins(59));
    cluster.check().exits(1);
    assert!(kept(&cluster).is_empty(), "59 minutes are not enough");
    assert_eq!(only_waiting(&cluster)["attempts"], 2);
    cluster.advance_time(SignedDuration::from_mins(1));
    let run = cluster.check();
    // The mail server has been down for an hour.
    run.exits(1).logs(&[
        "mail ",
        "a@example.org",
        "sent through fallback ",
        "sendmail",
    ]);
    run.logs(&["Connection refused", "trying 1 mail through fallback"]);
    assert!(cluster.queue().is_empty());
    let mails = kept(&cluster);
    assert_eq!(mails.len(), 1);
    assert!(!mails[0].contains('\r'), "lines end as sendmail expects");
    assert_eq!(header(&mails[0], "To"), "a@example.org");
    assert_eq!(header(&mails[0], "From"), "PetaSAN <storage@example.org>");
    assert_eq!(header(&mails[0], "X-Petanotify-Delayed"), "1h0m");
    assert_eq!(
        header(&mails[0], "Message-ID"),
        header(&shown.stdout, "Message-ID")
    );
    assert!(!mails[0].contains("\nBcc"));
    assert_eq!(
        fs::read_to_string(script.with_extension("arguments")).unwrap(),
        "-fstorage@example.org -t -i\n"
    );
    cluster.check().exits(1);
    assert_eq!(kept(&cluster).len(), 1, "recorded as any other");
}

#[test]
fn underscore_in_a_domain_is_queued_and_sent() {
    let mut cluster = osd_down();
    cluster.recipients(&["ops@my_site.example"]);
    cluster.set("smtp.from", "\"Storage <storage@ceph_node1>\"");
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check().exits(1);
    assert_eq!(cluster.queue().len(), 1);
    let other = Relay::start();
    cluster.set("smtp.port", &other.port().to_string());
    cluster.check().exits(0);
    let mails = other.mails();
    assert_eq!(mails.len(), 1);
    let mail = &mails[0];
    assert_eq!(mail.from, "storage@ceph_node1");
    assert_eq!(mail.to, ["ops@my_site.example"]);
    assert_eq!(mail.header("From").unwrap(), "Storage <storage@ceph_node1>");
    assert_eq!(mail.header("To").unwrap(), "ops@my_site.example");
}

#[test]
fn header_and_envelope_agree_in_every_transport() {
    let mut cluster = osd_down();
    cluster.recipients(&["ops@münchen.example"]);
    cluster.set("smtp.from", "\"Lager <storage@köln.example>\"");
    let script = fall_back_on(
        &mut cluster,
        &format!("echo \"$*\" >\"$0.arguments\"; {KEEP}"),
    );
    let mut mails = cluster.pass(0);
    cluster.run(&["test-mail"]).exits(0);
    mails.extend(cluster.relay.take_mails());
    assert_eq!(mails.len(), 2);
    let from = "storage@xn--kln-sna.example";
    let to = "ops@xn--mnchen-3ya.example";
    let name_and_from = format!("Lager <{from}>");
    for mail in mails {
        assert_eq!((mail.from.as_str(), mail.to[0].as_str()), (from, to));
        assert_eq!(mail.header("From").unwrap(), name_and_from);
        assert_eq!(mail.header("To").unwrap(), to);
    }
    let taken = kept(&cluster);
    assert_eq!(taken.len(), 1, "the test mail through the fallback");
    assert_eq!(header(&taken[0], "From"), name_and_from);
    assert_eq!(header(&taken[0], "To"), to);
    assert_eq!(
        fs::read_to_string(script.with_extension("arguments")).unwrap(),
        format!("-f{from} -t -i\n")
    );
}

#[test]
fn refused_mail_does_not_wait_for_its_hour_when_the_fallback_takes_it_sooner() {
    let mut cluster = osd_down();
    cluster.recipients(&BOTH[..1]);
    cluster.relay.refuse(BOTH[0], "550 5.1.1 no such user");
    cluster.set("fallback.after", "\"20m\"");
    fall_back_on(&mut cluster, KEEP);
    cluster.check().exits(1);
    cluster.advance_time(SignedDuration::from_mins(19));
    let dials = cluster.relay.connections().len();
    cluster.check().exits(1);
    assert_eq!(cluster.relay.connections().len(), dials, "it waits");
    cluster.advance_time(SignedDuration::from_mins(1));
    cluster.check().exits(0);
    assert_eq!(kept(&cluster).len(), 1);
}

#[test]
fn fallback_failures_are_quoted_and_block_nothing() {
    let cases: [(&str, &[&str], usize); 6] = [
        (
            "/bin/cat >/dev/null; echo 'postdrop: no space left' >&2; exit 75",
            &[
                "; then fallback ",
                "sendmail: exit status 75: postdrop: no space left",
            ],
            2,
        ),
        ("kill -9 $$", &["; then fallback ", "signal 9"], 2),
        // The command is killed once, and not started for the other mails.
        (
            "echo busy >&2; /bin/sleep 677.25",
            &["did not end within {seconds} s, so it was ended (fallback.timeout): busy"],
            1,
        ),
        (
            "trap '' TERM; while :; do echo and on; done",
            &["did not end within {seconds} s"],
            1,
        ),
        (
            "/usr/bin/yes full | /usr/bin/head -c 5000000 >&2; exit 1",
            &["exit status 1: ", "full full"],
            2,
        ),
        ("", &["No such file or directory"], 0),
    ];
    for (script, words, runs) in cases {
        let is_in_doubt = words[0].starts_with("did not end");
        let attempt = |seconds: u64| {
            let mut cluster = osd_down();
            cluster.set("smtp.port", "1");
            cluster.set("fallback.after", "\"1ms\"");
            cluster.set("fallback.timeout", &format!("\"{seconds}s\""));
            let path = fall_back_on(&mut cluster, &format!("echo >>\"$0.runs\"; {script}"));
            if script.is_empty() {
                fs::remove_file(&path).unwrap();
            }
            cluster.check().exits(1);
            cluster.advance_time(SignedDuration::from_secs(1));
            cluster
                .check()
                .exits(1)
                .logs(&["error: 2 mails stay queued"]);
            let mut waits = 0;
            for waiting in cluster.queue() {
                let error = waiting["last_error"].as_str().unwrap();
                assert!(error.contains("Connection refused"), "{error}");
                for word in words {
                    let word = word.replace("{seconds}", &format!("{seconds}.0"));
                    assert!(error.contains(&word), "no {word} in {error}");
                }
                assert!(error.len() < 450, "{error}");
                assert_eq!(waiting["attempts"], 2);
                waits += usize::from(waiting["next_attempt"].is_string());
            }
            // A killed command may have delivered the mail, so the mail is not sent again at once.
            assert_eq!(waits, usize::from(is_in_doubt), "{script}");
            let begun = fs::read_to_string(path.with_extension("runs")).unwrap_or_default();
            assert_eq!(begun.len(), runs, "{script}");
        };
        if is_in_doubt {
            with_short_timeout([1, 8], attempt);
        } else {
            attempt(30);
        }
    }
}

#[test]
fn fallback_with_much_output_still_delivers() {
    let mut cluster = osd_down();
    cluster.set("smtp.port", "1");
    let loud = "/usr/bin/yes | /usr/bin/head -c 5000000";
    fall_back_on(&mut cluster, &format!("{KEEP}; {loud}; {loud} >&2"));
    cluster.run(&["check"]).exits(1);
    cluster.run(&["queue", "flush"]).exits(0);
    assert_eq!(kept(&cluster).len(), 2);
}

#[test]
fn machine_without_a_mail_server_needs_the_fallback() {
    let mut cluster = osd_down();
    cluster.unset_section("smtp");
    cluster.set("smtp.from", "\"storage@example.org\"");
    cluster.set("checks.nodes.enabled", "false");
    fall_back_on(&mut cluster, KEEP);
    let asked = cluster.consul.requests().len();
    let run = cluster.check();
    run.exits(0);
    let sent = |line: &str| line.contains("sent through fallback") || line.contains("raised: ");
    assert!(run.stderr.lines().all(sent), "no warning: {}", run.stderr);
    assert_eq!(kept(&cluster).len(), 2, "nothing to wait for");
    assert_eq!(
        cluster.consul.requests().len(),
        asked,
        "PetaSAN is not asked"
    );
    cluster.check().exits(0).is_silent();
}

#[test]
fn kill_before_saving_repeats_a_fallback_mail_once() {
    // The pass is killed during the first mail, or during the second, when the first is recorded.
    for taken_before in [0, 1] {
        let mut cluster = osd_down();
        cluster.unset_section("smtp");
        cluster.set("smtp.from", "\"storage@example.org\"");
        let kill = "[ -e \"$0.killed\" ] || { : >\"$0.killed\"; kill -9 $PPID; }";
        let count = format!("[ $(/bin/ls $0.taken.* | /usr/bin/wc -l) -le {taken_before} ]");
        fall_back_on(&mut cluster, &format!("{KEEP}; {count} || {kill}"));
        let killed = cluster.check();
        assert_eq!(killed.signal, Some(9));
        assert_eq!(kept(&cluster).len(), taken_before + 1);
        cluster.check().exits(0);
        let mails = kept(&cluster);
        assert_eq!(mails.len(), 3);
        let copy = |mail: &String| ["To", "Message-ID"].map(|name| header(mail, name).to_owned());
        let copies: BTreeSet<_> = mails.iter().map(copy).collect();
        assert_eq!(copies.len(), 2, "the repeat can be told by its id");
        cluster.check().exits(0);
        assert_eq!(kept(&cluster).len(), 3);
    }
}

#[test]
fn terminated_pass_starts_no_further_delivery_and_repeats_none() {
    let mut cluster = osd_down();
    cluster.unset_section("smtp");
    cluster.set("smtp.from", "\"storage@example.org\"");
    fall_back_on(&mut cluster, &format!("{KEEP}; kill -TERM $PPID"));
    cluster
        .check()
        .exits(1)
        .logs(&["1 mail stays queued: left to the next run"]);
    assert_eq!((kept(&cluster).len(), cluster.queue().len()), (1, 1));
    cluster.check().exits(0);
    let mails = kept(&cluster);
    let mut to: Vec<&str> = mails.iter().map(|mail| header(mail, "To")).collect();
    to.sort();
    assert_eq!(to, BOTH);
}

#[test]
fn flush_tries_every_transport_and_the_fallback_at_once() {
    let (mut cluster, second) = two_servers();
    cluster.relay.refuse(BOTH[0], "550 5.1.1 no such user");
    cluster.relay.refuse(BOTH[1], "450 4.2.0 later");
    second.refuse(BOTH[0], "550 5.1.1 no such user");
    second.refuse(BOTH[1], "450 4.2.0 later");
    cluster.set("fallback.after", "\"30d\"");
    fall_back_on(&mut cluster, "exit 75");
    cluster.check().exits(1);
    let document = cluster.run(&["queue", "flush", "--json"]).exits(1).json();
    for message in document["messages"].as_array().unwrap() {
        assert_eq!(
            (&message["outcome"], &message["attempts"]),
            (&json!("failed"), &json!(2))
        );
        let error = message["last_error"].as_str().unwrap();
        assert!(error.ends_with("sendmail: exit status 75"), "{error}");
    }
    let hourly = |message: &Value| message["next_attempt"].is_string();
    let waiting = cluster.queue();
    let by_address = |to: &str| waiting.iter().find(|m| m["to"] == to).unwrap();
    assert!(hourly(by_address(BOTH[0])), "both servers have refused it");
    assert!(!hourly(by_address(BOTH[1])));

    second.heal();
    second.refuse(BOTH[0], "550 5.1.1 no such user");
    fall_back_on(&mut cluster, KEEP);
    let run = cluster.run(&["queue", "flush"]);
    assert_eq!(run.exits(0).stdout.matches("sent  ").count(), 2);
    assert_eq!(run.stderr, "");
    assert_eq!(recipients_of(&second.take_mails()), [BOTH[1]]);
    let mails = kept(&cluster);
    assert_eq!(mails.len(), 1);
    assert_eq!(header(&mails[0], "To"), BOTH[0]);
}

fn outcomes(way: &Value) -> Vec<&str> {
    let mails = way["mails"].as_array().unwrap();
    mails
        .iter()
        .map(|mail| mail["outcome"].as_str().unwrap())
        .collect()
}

#[test]
fn test_mail_uses_every_transport() {
    let (mut cluster, second) = two_servers();
    let script = fall_back_on(&mut cluster, KEEP);
    let first_port = cluster.relay.port();
    let second_port = second.port();
    let accepted = |words: &str| {
        let [a, b] = BOTH;
        format!("accepted  {a}  {words}\naccepted  {b}  {words}\n")
    };
    let from = "from PetaSAN <storage@example.org>";
    let local = "This machine's mail server has only accepted it. If it does not arrive, read the mail log: journalctl SYSLOG_FACILITY=2\n";
    cluster.run(&["test-mail"]).prints(&format!(
        "through 127.0.0.1:{first_port}, no TLS, no login, {from}\n{}\
         through 127.0.0.1:{second_port}, no TLS, no login, {from}\n{}\
         through the fallback {} -fstorage@example.org -t -i, {from}\n{}",
        accepted("250 2.0.0 taken") + local,
        accepted("250 2.0.0 taken") + local,
        script.display(),
        accepted("exit status 0") + local,
    ));
    let subjects = [
        cluster.relay.take_mails()[0].subject(),
        second.take_mails()[0].subject(),
        header(&kept(&cluster)[0], "Subject").to_owned(),
    ];
    let ways = [1, 2, 3].map(|n| format!("[prod] test mail from petanotify, way {n} of 3"));
    assert_eq!(subjects, ways);

    second.refuse(BOTH[1], "450 4.2.0 later");
    fall_back_on(&mut cluster, "echo full >&2; exit 75");
    let document = cluster
        .run(&["test-mail", "--json"])
        .exits(1)
        .logs(&[
            "test mail to b@example.org deferred",
            &second_port.to_string(),
            "450 4.2.0",
        ])
        .logs(&[
            "test mail to a@example.org deferred",
            "fallback",
            "exit status 75: full",
        ])
        .json();
    assert_eq!(document["server"], format!("127.0.0.1:{first_port}"));
    assert_eq!(outcomes(&document), ["accepted", "accepted"]);
    let [further] = document["further"].as_array().unwrap().as_slice() else {
        panic!("{document:#}");
    };
    assert_eq!(further["server"], format!("127.0.0.1:{second_port}"));
    assert_eq!(outcomes(further), ["accepted", "deferred"]);
    let fallback = &document["fallback"];
    assert_eq!(
        fallback["command"],
        json!([
            script.to_str().unwrap(),
            "-fstorage@example.org",
            "-t",
            "-i"
        ])
    );
    assert_eq!(outcomes(fallback), ["deferred", "deferred"]);

    fall_back_on(&mut cluster, "/bin/sleep 688.25");
    cluster.set("fallback.timeout", "\"300ms\"");
    cluster
        .run(&["test-mail"])
        .exits(1)
        .logs(&["a@example.org deferred", "did not end within 0.3 s"]);
    cluster.unset("fallback.timeout");

    cluster.remove_added_relays();
    fall_back_on(&mut cluster, KEEP);
    cluster.run(&["test-mail"]).exits(0);
    cluster.add_relay(&second, "username = \"two\"\nallow_plain_login = true");
    cluster.run(&["test-mail"]).exits(1).logs(&[
        "one way to send mail cannot be used",
        "smtp.relay[0].username",
    ]);
}

#[test]
fn test_mail_needs_no_mail_server_where_there_is_a_fallback() {
    let mut cluster = Cluster::new();
    cluster.unset_section("smtp");
    cluster.set("smtp.from", "\"storage@example.org\"");
    fall_back_on(&mut cluster, KEEP);
    let document = cluster.run(&["test-mail", "--json"]).exits(0).json();
    assert_eq!(
        (&document["server"], &document["mails"]),
        (&Value::Null, &json!([]))
    );
    assert_eq!(outcomes(&document["fallback"]), ["accepted"]);
    let mails = kept(&cluster);
    assert_eq!(
        header(&mails[0], "Subject"),
        "[prod] test mail from petanotify"
    );
}

#[test]
fn read_only_commands_use_no_transport() {
    let (mut cluster, second) = two_servers();
    cluster.set("smtp.port", "1");
    cluster.set("fallback.after", "\"1ms\"");
    fall_back_on(&mut cluster, KEEP);
    second.fault(Stage::Greeting, fault_reply("421 4.3.2 shutting down"));
    let would = cluster.run(&["check", "--dry-run"]);
    assert_eq!(would.exits(0).stdout.matches("would mail ").count(), 2);
    assert!(kept(&cluster).is_empty() && second.connections().is_empty());
    cluster.check().exits(1);
    let dials = second.connections().len();
    let looks: [&[&str]; 4] = [
        &["check", "--dry-run"],
        &["status"],
        &["queue", "list"],
        &["config", "show"],
    ];
    let looks: Vec<Run> = looks.iter().map(|look| cluster.run(look)).collect();
    assert!(looks.iter().all(|run| run.code == Some(0)), "{looks:?}");
    assert_eq!(second.connections().len(), dials);
    assert!(kept(&cluster).is_empty());
}

#[test]
fn slow_first_server_that_works_keeps_its_mails() {
    let (cluster, second) = two_servers();
    cluster
        .relay
        .fault(Stage::End, Fault::Late(Duration::from_millis(300)));
    assert_eq!(recipients_of(&cluster.pass(0)), BOTH);
    assert!(second.connections().is_empty());
}

#[test]
fn child_processes_do_not_get_the_token() {
    let mut cluster = osd_down();
    cluster.env("CONSUL_HTTP_TOKEN", "5ec7e7");
    cluster.consul.require_token("5ec7e7");
    let ceph = r#"["/bin/sh", "-c", "/usr/bin/env >>$HOME/told; exec ceph \"$@\"", "ceph"]"#;
    cluster.set("ceph.command", ceph);
    fall_back_on(
        &mut cluster,
        "/usr/bin/env >>\"$HOME/told\"; exec /bin/cat >/dev/null",
    );
    cluster.set("fallback.after", "\"1ms\"");
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.check();
    cluster.check();
    let told = fs::read_to_string(cluster.folder().join("home/told")).unwrap();
    let programs = told.matches("\nHOME=").count() + usize::from(told.starts_with("HOME="));
    assert!(programs >= 8, "{told}");
    assert!(!told.contains("5ec7e7"), "{told}");
}

#[test]
fn recipient_who_is_gone_is_reported_to_the_others_after_a_day() {
    let mut cluster = Cluster::new();
    cluster.recipients(&BOTH);
    cluster.relay.refuse(BOTH[0], "550 5.1.1 no such user");
    for _ in 0..2 {
        assert!(cluster.pass(0).is_empty());
    }
    cluster.advance_time(SignedDuration::from_hours(25));
    let mails = cluster.pass(0);
    assert_eq!(recipients_of(&mails), BOTH[1..]);
    let text = mails[0].text();
    assert!(text.contains("550 5.1.1 no such user"), "{text}");
    assert!(cluster.queue().is_empty());
}
