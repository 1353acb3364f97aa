//! The first passes after an upgrade, with the state files of earlier releases.

use std::fs;
use std::thread;
use std::time::Duration;

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::fixtures::names_in;
use crate::support::cluster::{Cluster, matches_wildcard};
use crate::support::lab::{install_recorded_state, lab, make_healthy, osds, recorded, status};
use crate::support::relay::{Fault, Mail, Stage};

/// Runs a pass and lets a minute pass.
fn pass(cluster: &Cluster) -> Vec<Mail> {
    cluster.relay.take_mails();
    let run = cluster.check();
    assert!(matches!(run.code, Some(0 | 1)), "{}", run.stderr);
    cluster.advance_time(SignedDuration::from_mins(1));
    cluster.relay.take_mails()
}

/// Returns the mails as `who: subject`, sorted.
fn told(mails: &[Mail]) -> Vec<String> {
    let line = |mail: &Mail| {
        let who = mail.to[0].replace("@example.org", "");
        format!("{who}: {}", mail.subject().replacen("[lab] ", "", 1))
    };
    let mut told: Vec<String> = mails.iter().map(line).collect();
    told.sort();
    told
}

/// Returns the mails of the next five minutes, sorted.
fn calm(cluster: &Cluster) -> Vec<String> {
    let mails: Vec<Mail> = (0..5).flat_map(|_| pass(cluster)).collect();
    told(&mails)
}

/// See `tests/fixtures/state/README.md`.
#[test]
fn state_survives_an_upgrade() {
    for release in names_in("")
        .into_iter()
        .filter(|it| recorded(it).join("lab").exists())
    {
        println!("{release}");
        let mut cluster = lab();
        cluster.set("checks.nodes.enabled", "false");
        cluster.ceph.capacity(status(61.0, None));
        cluster.ceph.osds(osds(&[4, 12]));
        install_recorded_state(&cluster, &format!("{release}/lab"));
        // From 1.3 on, a state knows its cluster.
        let answer: Value = serde_json::from_slice(&status(61.0, None)).unwrap();
        cluster.change_state(|value| {
            if let Some(fsid) = value.get_mut("fsid") {
                fsid.clone_from(&answer["fsid"]);
            }
        });
        let queue = cluster.queue();
        assert_eq!(
            (queue.len(), &queue[0]["attempts"]),
            (1, &json!(3)),
            "{queue:?}"
        );
        let silences = cluster.run(&["silence", "list"]);
        let status = cluster.run(&["status"]);
        for (run, part) in [
            (&silences, "node3"),
            (&silences, "more memory"),
            (&status, "acknowledged only osd.4: disk ordered"),
            (&status, "osd.4"),
            (&status, "osd.12"),
        ] {
            assert!(run.exits(0).stdout.contains(part), "{part}: {}", run.stdout);
        }

        let waited = pass(&cluster);
        let thread = waited[0].header("In-Reply-To").unwrap();
        assert!(
            matches_wildcard(&thread, "<o*-20260921T141420*"),
            "{thread}"
        );
        if let Ok(sent) = fs::read_to_string(cluster.state_folder().join("state.json.sent")) {
            let first = sent.lines().nth(2).unwrap().split(' ').next().unwrap();
            assert!(
                thread.contains(first),
                "the mail that began it: {thread}, {sent}"
            );
        }
        assert_eq!(
            told(&waited),
            ["ops: 2 OSDs down on node2, node5: osd.4, osd.12"]
        );
        assert_eq!(cluster.state()["version"], petanotify::state::VERSION);
        assert_eq!(told(&pass(&cluster)), [""; 0]);
        // osd.6 is on node3, which is silenced.
        cluster.ceph.osds(osds(&[4, 6, 12]));
        assert_eq!(told(&pass(&cluster)), [""; 0]);
        make_healthy(&cluster);
        let over = [
            "ops: all OSDs are up again",
            "ops: storage back to 30 % (below 60 %)",
        ];
        assert_eq!(calm(&cluster), over);
    }
}

/// The last pass of the old release was killed after it sent a mail.
#[test]
fn mail_sent_but_not_saved_by_the_old_release_is_not_repeated() {
    let mut cluster = lab();
    cluster.set("checks.nodes.enabled", "false");
    cluster.ceph.capacity(status(61.0, None));
    cluster.ceph.osds(osds(&[4, 12]));
    install_recorded_state(&cluster, "0.1/lab");
    let waits = cluster.queue()[0]["id"].as_str().unwrap().to_owned();
    let list = cluster.state_folder().join("state.json.sent");
    let sent = fs::read_to_string(&list).unwrap();
    fs::write(list, format!("{sent}{waits} 01234567\n")).unwrap();
    assert_eq!(told(&pass(&cluster)), [""; 0]);
}

/// Sets up what happened while 0.1 was running, and calls `pass` for each of its passes.
type Story = fn(&mut Cluster, pass: &dyn Fn(&Cluster));

/// Mails as `who: subject`.
type Mails = &'static [&'static str];

const STORIES: [(&str, Story, Mails, Mails); 6] = [
    (
        "everything",
        |cluster, pass| {
            cluster.recipients(&["Ops@example.org", "boss@example.org"]);
            cluster
                .relay
                .refuse("boss@example.org", "451 try again later");
            cluster.ceph.capacity(status(61.0, Some("PG_DAMAGED")));
            cluster.ceph.osds(osds(&[4, 12, 13, 14]));
            cluster.consul.nodes(5, &[5]);
            (0..3).for_each(|_| pass(cluster));
        },
        &[
            "boss: URGENT: data may be damaged: 1 wrong; also node5 and osd.4 down",
            "boss: URGENT: data may be damaged: 1 wrong; also storage 61 % full",
        ],
        &[
            "Ops: all nodes are up again",
            "Ops: storage back to 30 % (below 60 %)",
            "boss: all nodes are up again",
            "boss: storage back to 30 % (below 60 %)",
        ],
    ),
    (
        "over",
        |cluster, pass| {
            cluster.ceph.osds(osds(&[4]));
            cluster.ceph.capacity(status(61.0, None));
            pass(cluster);
            make_healthy(cluster);
            cluster.relay.fault(Stage::Greeting, Fault::Drop);
            pass(cluster);
        },
        &[
            "ops: all OSDs are up again",
            "ops: storage back to 30 % (below 60 %)",
        ],
        &[],
    ),
    (
        "unheard",
        |cluster, pass| {
            cluster.relay.fault(Stage::Greeting, Fault::Drop);
            cluster.ceph.osds(osds(&[4]));
            cluster.ceph.capacity(status(61.0, None));
            pass(cluster);
            make_healthy(cluster);
            pass(cluster);
        },
        &[
            "ops: osd.4 is up again",
            "ops: storage back to 30 % (below 60 %)",
        ],
        &[],
    ),
    (
        "blind",
        |cluster, pass| {
            cluster.set("notify.blind_after", "\"1s\"");
            cluster.ceph.osds(osds(&[4]));
            pass(cluster);
            cluster.ceph.fails(1, "no monitor answers");
            pass(cluster);
            thread::sleep(Duration::from_secs(1));
            pass(cluster);
        },
        &[],
        &["ops: all OSDs are up again"],
    ),
    (
        "flapping",
        |cluster, pass| {
            for down in [&[4][..], &[], &[4], &[], &[4], &[]] {
                cluster.ceph.osds(osds(down));
                pass(cluster);
            }
        },
        &[],
        &["ops: all OSDs are up again"],
    ),
    (
        "night",
        |cluster, pass| {
            cluster.recipients(&[]);
            cluster.recipient_with("ops@example.org", "quiet_hours = \"00:00-23:59\"");
            cluster.ceph.osds(osds(&[4]));
            cluster.ceph.capacity(status(61.0, None));
            pass(cluster);
            // Without quiet hours, the held mails leave.
            cluster.recipients(&["ops@example.org"]);
        },
        &[
            "ops: 1 OSD down on node2: osd.4",
            "ops: storage 61 % full (warning threshold 60 %)",
        ],
        &[
            "ops: all OSDs are up again",
            "ops: storage back to 30 % (below 60 %)",
        ],
    ),
];

#[test]
fn problems_stored_by_0_1_are_reported_once() {
    for (name, story, first, last) in STORIES {
        println!("--- {name}");
        let mut cluster = lab();
        cluster.set("checks.health.enabled", "true");
        story(&mut cluster, &|_| {});
        cluster.relay.heal();
        install_recorded_state(&cluster, &format!("0.1/{name}"));
        assert_eq!(told(&pass(&cluster)), first, "{name}");
        assert_eq!(told(&pass(&cluster)), [""; 0], "{name}");
        make_healthy(&cluster);
        // After many failures, an alert ends after an hour without one.
        let mut ended = calm(&cluster);
        cluster.advance_time(SignedDuration::from_mins(61));
        ended.extend(told(&pass(&cluster)));
        assert_eq!(ended, last, "{name}");
        assert_eq!(told(&pass(&cluster)), [""; 0], "{name}");
    }
}

/// The package of 1.12 labels the file as version 1 while it is replaced, and 1.12 labels its
/// document in Consul so.
#[test]
fn state_of_1_12_is_known_under_the_label_of_version_1() {
    let file = fs::read_to_string(recorded("1.12/lab").join("state.json")).unwrap();
    let labelled = file.replacen("\"version\":6", "\"version\":1", 1);
    assert_ne!(file, labelled);
    let [one, other] = [file, labelled].map(|it| petanotify::state::parse(it.as_bytes()).unwrap());
    assert_eq!(one, other);
}

#[test]
fn follower_of_0_1_keeps_the_problems_that_it_knew() {
    let cluster = lab();
    install_recorded_state(&cluster, "0.1/shared");
    let status = cluster.run(&["status"]);
    assert!(
        status.exits(0).stdout.contains("osd.4"),
        "{}",
        status.stdout
    );
}
