//! A mail server with each kind of fault: the pass ends in time, and the mail arrives once the
//! server works.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

use jiff::SignedDuration;

use crate::support::ceph::tree_of;
use crate::support::certificates::{Authority, Identity};
use crate::support::cluster::Cluster;
use crate::support::relay::{Fault, Stage, Tls, fault_reply};
use crate::support::short_timeout::with_short_timeout;

/// How many cases run in parallel. Most of the time, they only wait.
const THREADS: usize = 4;

/// How long a pass may take. The next one starts after a minute.
const BUDGET: Duration = Duration::from_secs(60);

const PASSWORD: &str = "correct horse";

const RECIPIENTS: [&str; 4] = [
    "ops@example.org",
    "boss@example.org",
    "night@example.org",
    "vendor@example.org",
];

type Sicken = Box<dyn Fn(&mut Cluster) + Send + Sync>;

struct Case {
    name: String,
    sicken: Sicken,
    left: Left,
}

/// What the pass leaves in the queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Left {
    Some,
    Nothing,
}

fn case(name: &str, sicken: impl Fn(&mut Cluster) + Send + Sync + 'static) -> Case {
    Case {
        name: name.to_owned(),
        sicken: Box::new(sicken),
        left: Left::Some,
    }
}

/// Returns a cluster with a failed OSD and a mail server with STARTTLS and a login.
fn cluster() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.recipients(&RECIPIENTS);
    cluster.ceph.osds(tree_of(&["node1"], 2, &[0]));
    cluster.set("smtp.security", "\"starttls\"");
    cluster.set("smtp.username", "\"storage\"");
    let password = cluster.file("password", PASSWORD, 0o600);
    cluster.set("smtp.password_file", &format!("\"{}\"", password.display()));
    cluster.relay.require_login("storage", PASSWORD);
    speak_well(&mut cluster);
    cluster
}

/// Gives the mail server a certificate that petanotify trusts.
fn speak_well(cluster: &mut Cluster) {
    let authority = Authority::new("the mail server's authority");
    show(cluster, &authority, &authority.issue(&["127.0.0.1"]));
}

/// Gives the mail server this certificate, and makes petanotify trust only this authority.
fn show(cluster: &mut Cluster, trusted: &Authority, identity: &Identity) {
    let ca = cluster.file("ca.pem", &trusted.pem(), 0o644);
    cluster.set("smtp.ca_file", &format!("\"{}\"", ca.display()));
    cluster.relay.use_tls(Tls::Upgrade {
        config: identity.server(),
        offered: true,
    });
}

fn cases() -> Vec<Case> {
    let faults: [(&str, Fault); 9] = [
        ("4xx", fault_reply("451 4.3.0 not now")),
        ("421", fault_reply("421 4.3.2 shutting down")),
        ("5xx", fault_reply("554 5.7.1 never here")),
        ("hangs", Fault::Hang),
        ("hangs up", Fault::Drop),
        ("garbage", Fault::Garbage),
        ("a byte a second", Fault::Drip),
        ("endless", Fault::Flood),
        ("late by 0.7 s", Fault::Late(Duration::from_millis(700))),
    ];
    let mut cases = Vec::new();
    for stage in Stage::ALL {
        for (name, fault) in &faults {
            let fault = fault.clone();
            let mut case = case(&format!("{stage:?}: {name}"), move |cluster| {
                cluster.relay.fault(stage, fault.clone());
            });
            // QUIT comes after the mail.
            if stage == Stage::Quit || name.starts_with("late") {
                case.left = Left::Nothing;
            }
            cases.push(case);
        }
    }
    cases.extend(after_good_ones(&faults));
    let taken = [
        ("hangs up", Fault::TakeAndDrop),
        ("hangs", Fault::TakeAndHang),
    ];
    cases.extend(taken.map(|(name, fault)| {
        case(
            &format!("End: takes the mail, then {name}"),
            move |cluster| {
                cluster.relay.fault(Stage::End, fault.clone());
            },
        )
    }));
    cases.extend([
        case("one recipient refused", |cluster| {
            cluster
                .relay
                .refuse(RECIPIENTS[0], "550 5.1.1 no such user");
        }),
        case("the second mail refused with 421", |cluster| {
            cluster
                .relay
                .fault_after(1, Stage::Mail, fault_reply("421 4.7.0 enough"));
        }),
        case("the second mail hangs", |cluster| {
            cluster.relay.fault_after(1, Stage::Rcpt, Fault::Hang);
        }),
        case("SIZE too small", |cluster| cluster.relay.offer_size(500)),
        case("MAIL: 552", |cluster| {
            let refusal = fault_reply("552 5.3.4 message size exceeds fixed limit");
            cluster.relay.fault(Stage::Mail, refusal);
        }),
        case("End: 552", |cluster| {
            let refusal = fault_reply("552 5.3.4 message too big");
            cluster.relay.fault(Stage::End, refusal);
        }),
        case("STARTTLS stripped", |cluster| {
            let config = Identity::self_signed(&["127.0.0.1"]).server();
            cluster.relay.use_tls(Tls::Upgrade {
                config,
                offered: false,
            });
        }),
        case("no TLS at all", |cluster| cluster.relay.use_tls(Tls::None)),
        case("certificate expired", |cluster| {
            let authority = Authority::new("an authority");
            show(
                cluster,
                &authority,
                &authority.issue_expired(&["127.0.0.1"]),
            );
        }),
        case("certificate of another name", |cluster| {
            let authority = Authority::new("an authority");
            show(cluster, &authority, &authority.issue(&["mail.example.net"]));
        }),
        case("unknown authority", |cluster| {
            let identity = Authority::new("nobody's").issue(&["127.0.0.1"]);
            show(cluster, &Authority::new("an authority"), &identity);
        }),
        case("AUTH not offered", |cluster| {
            cluster.relay.offer_mechanisms("")
        }),
        case("no AUTH in common", |cluster| {
            cluster.relay.offer_mechanisms("GSSAPI NTLM")
        }),
        case("login refused", |cluster| {
            cluster.relay.require_login("storage", "another")
        }),
        case("nothing listens", |cluster| cluster.set("smtp.port", "1")),
    ]);
    cases
}

/// Returns cases in which the fault begins after two accepted mails.
fn after_good_ones(faults: &[(&str, Fault)]) -> Vec<Case> {
    let mut cases = Vec::new();
    for stage in [Stage::Mail, Stage::Rcpt, Stage::Data, Stage::End] {
        for (name, fault) in faults {
            let fault = fault.clone();
            let mut case = case(&format!("the third {stage:?}: {name}"), move |cluster| {
                cluster.relay.fault_after(2, stage, fault.clone());
            });
            if name.starts_with("late") {
                case.left = Left::Nothing;
            }
            cases.push(case);
        }
    }
    cases
}

/// Runs a case and returns its line of the table.
fn carry_out(case: &Case, seconds: u64) -> String {
    let mut cluster = cluster();
    cluster.set("smtp.timeout", &format!("\"{seconds}s\""));
    (case.sicken)(&mut cluster);
    let begin = Instant::now();
    let run = cluster.check();
    let time = begin.elapsed();
    let dials = cluster.relay.connections().len();
    let arrived = cluster.relay.take_mails();
    let waiting = cluster.queue();
    assert!(time < BUDGET, "{time:?}");
    run.exits(i32::from(!waiting.is_empty()));
    assert!(!run.stderr.contains(PASSWORD));
    let left = if waiting.is_empty() {
        Left::Nothing
    } else {
        Left::Some
    };
    assert_eq!(left, case.left, "{waiting:#?}");
    let kept = &cluster.state()["cluster"]["topics"]["outage"]["problems"];
    assert!(
        kept.as_array().unwrap().iter().any(|it| it[0]["osd"] == 0),
        "the checks do not depend on mail"
    );

    cluster.relay.heal();
    cluster.unset("smtp.timeout");
    cluster.relay.offer_mechanisms("PLAIN LOGIN");
    cluster.relay.require_login("storage", PASSWORD);
    cluster.set("smtp.port", &cluster.relay.port().to_string());
    speak_well(&mut cluster);
    // A mail that was refused for good is sent again after an hour.
    cluster.advance_time(SignedDuration::from_mins(61));
    let later = cluster.pass(0);
    assert!(cluster.pass(0).is_empty());
    for to in RECIPIENTS {
        let of = |mails: &[crate::support::relay::Mail]| -> Vec<String> {
            mails
                .iter()
                .filter(|mail| mail.to == [to])
                .map(crate::support::relay::Mail::id)
                .collect()
        };
        let first = of(&arrived);
        let then = of(&later);
        assert!(
            first.len() <= 1 && then.len() <= 1,
            "{to} gets one mail a pass"
        );
        assert!(!first.is_empty() || !then.is_empty(), "{to} is not told");
        assert!(
            first.is_empty() || then.is_empty() || first == then,
            "a repeat can be told by its id"
        );
    }
    let mut errors: Vec<String> = waiting
        .iter()
        .map(|mail| {
            mail["last_error"]
                .as_str()
                .unwrap_or("(not tried)")
                .to_owned()
        })
        .collect();
    // A mail may arrive twice only if it is not known whether the server accepted it.
    let in_doubt = errors
        .iter()
        .filter(|error| error.contains("may have been accepted"));
    let repeats = arrived.len() + later.len() - RECIPIENTS.len();
    assert!(repeats <= in_doubt.count(), "{repeats} repeats");
    errors.dedup();
    let errors: String = errors
        .join("; ")
        .replace('|', "\\|")
        .replace(&cluster.relay.port().to_string(), "PORT")
        .chars()
        .take(150)
        .collect();
    format!(
        "{} | {} | {:.1} | {dials} | {} | {repeats} | {errors}",
        case.name,
        run.code.unwrap_or(-1),
        time.as_secs_f64(),
        arrived.len()
    )
}

#[test]
fn faulty_mail_server_neither_blocks_a_pass_nor_loses_a_mail() {
    let cases = cases();
    let waiting = Mutex::new(cases.iter().enumerate());
    let rows = Mutex::new(vec![None; cases.len()]);
    thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                while let Some((number, case)) = { waiting.lock().unwrap().next() } {
                    let row = catch_unwind(AssertUnwindSafe(|| {
                        with_short_timeout([1, 4], |seconds| carry_out(case, seconds))
                    }));
                    rows.lock().unwrap()[number] = row.ok();
                }
            });
        }
    });
    let rows = rows.into_inner().unwrap();
    println!(
        "\n| mail server | exit | s | dials | sent | repeats | last error |\n| --- | --- | --- | --- | --- | --- | --- |"
    );
    for row in rows.iter().flatten() {
        println!("| {row} |");
    }
    let failed: Vec<&str> = cases
        .iter()
        .zip(&rows)
        .filter(|(_, row)| row.is_none())
        .map(|(case, _)| case.name.as_str())
        .collect();
    assert!(failed.is_empty(), "{failed:#?}");
}
