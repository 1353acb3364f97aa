//! Which recipient gets which mail when failures coincide with silences, acknowledgements, quiet
//! hours and a mail server that is down.

use std::fs;

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::support::ceph::{recorded, tree_of};
use crate::support::cluster::{Cluster, chmod, matches_wildcard};
use crate::support::petasan::petasan;
use crate::support::relay::{Fault, Mail, Stage};
use crate::support::time_of_day::{DAY, NIGHT, set_local_hour};

/// The number of nodes, with two OSDs each: 0 and 1 on node1, 2 and 3 on node2, and so on.
const NODES: u32 = 12;

/// The recipients, with their settings.
const PEOPLE: [(&str, &str); 3] = [
    ("ops", ""),
    ("boss", "severity = \"critical\""),
    ("sleeper", "quiet_hours = \"22:00-07:00\""),
];

#[derive(Default)]
struct Wrong {
    nodes: Vec<u32>,
    osds: Vec<u32>,
    /// Ceph's warnings. Those that end with `!` are errors.
    health: Vec<String>,
    /// In percent.
    full: u32,
    /// Set while Ceph does not answer.
    unseen: bool,
}

struct Story {
    cluster: Cluster,
    wrong: Wrong,
}

impl Story {
    fn new() -> Self {
        let mut cluster = Cluster::for_story();
        cluster.recipients(&[]);
        for (who, keys) in PEOPLE {
            cluster.recipient_with(&format!("{who}@example.org"), keys);
        }
        cluster.set("checks.health.enabled", "true");
        cluster.set("checks.health.level", "\"warn\"");
        cluster.set("checks.health.hold_passes", "1");
        set_local_hour(&mut cluster, DAY);
        for node in 1..=NODES {
            let name = format!("node{node}");
            let key = format!("PetaSAN/Nodes/{name}");
            cluster.consul.put(&key, &json!({ "name": name }));
        }
        let story = Story {
            cluster,
            wrong: Wrong::default(),
        };
        assert!(story.mails().is_empty());
        story
    }

    /// Carries out a command of a story:
    /// - `nodes 5` (with their OSDs), `osds 8 9`, `full 90`, `health A B!`, `unseen`, `well`: what
    ///   is wrong from now on
    /// - `after 60` (minutes), `night`, `day`: the time
    /// - `deaf`, `hears`: the mail server
    /// - `set KEY VALUE`: the configuration
    /// - anything else: a command of petanotify
    fn happens(&mut self, what: &str) {
        let words: Vec<&str> = what.split_whitespace().collect();
        let numbers = || words[1..].iter().map(|word| word.parse().unwrap());
        match words[0] {
            "nodes" => self.wrong.nodes = numbers().collect(),
            "osds" => self.wrong.osds = numbers().collect(),
            "full" => self.wrong.full = numbers().sum(),
            "health" => self.wrong.health = words[1..].iter().map(ToString::to_string).collect(),
            "unseen" => self.wrong.unseen = true,
            "well" => self.wrong = Wrong::default(),
            "after" => self
                .cluster
                .advance_time(SignedDuration::from_mins(numbers().sum::<u32>().into())),
            "night" => set_local_hour(&mut self.cluster, NIGHT),
            "day" => set_local_hour(&mut self.cluster, DAY),
            "deaf" => self.cluster.relay.fault(Stage::Greeting, Fault::Drop),
            "hears" => self.cluster.relay.heal(),
            "set" => self.cluster.set(words[1], words[2]),
            _ => _ = self.cluster.run(&words).exits(0),
        }
    }

    /// Runs a pass a minute later, and returns its mails.
    fn mails(&self) -> Vec<Mail> {
        let Wrong {
            nodes,
            osds,
            health,
            full,
            unseen,
        } = &self.wrong;
        self.cluster.consul.nodes(NODES, nodes);
        let names: Vec<String> = (1..=NODES).map(|node| format!("node{node}")).collect();
        let down: Vec<u32> = (0..2 * NODES)
            .filter(|osd| osds.contains(osd) || nodes.contains(&(osd / 2 + 1)))
            .collect();
        self.cluster.ceph.osds(tree_of(&names, 2, &down));
        let mut status: Value = serde_json::from_slice(&recorded("18.2.7/status.healthy")).unwrap();
        let total = 1_000_000_000_u64;
        status["pgmap"]["bytes_total"] = json!(total);
        status["pgmap"]["bytes_used"] = json!(total / 100 * u64::from(*full));
        status["osdmap"]["num_in_osds"] = json!(2 * NODES);
        let checks = health.iter().map(|code| {
            let (severity, message) = if code.ends_with('!') {
                ("HEALTH_ERR", "requests are blocked for 300 sec")
            } else {
                ("HEALTH_WARN", "wrong")
            };
            let check = json!({"severity": severity, "summary": {"message": message, "count": 1}, "muted": false});
            (code.trim_end_matches('!').to_owned(), check)
        });
        status["health"]["checks"] = Value::Object(checks.collect());
        self.cluster.ceph.capacity(status.to_string().into_bytes());
        if *unseen {
            self.cluster.ceph.fails(1, "it is broken");
        }
        self.cluster.advance_time(SignedDuration::from_mins(1));
        self.cluster.relay.take_mails();
        let run = self.cluster.check();
        assert!(matches!(run.code, Some(0 | 1)), "{}", run.stderr);
        self.cluster.relay.take_mails()
    }

    /// Returns the mails of the next four minutes, such as `boss, ops: node down: node5`.
    fn minutes(&self) -> String {
        let mut told = Vec::new();
        for _ in 0..4 {
            let mut mails: Vec<(String, String)> = Vec::new();
            for mail in self.mails() {
                let subject = mail.subject().replacen("[prod] ", "", 1);
                mails.push((subject, mail.to[0].replace("@example.org", "")));
            }
            mails.sort();
            for same in mails.chunk_by(|one, other| one.0 == other.0) {
                let who: Vec<&str> = same.iter().map(|(_, who)| who.as_str()).collect();
                told.push(format!("{}: {}", who.join(", "), same[0].0));
            }
        }
        told.join(" | ")
    }
}

/// Commands for [`Story::happens`], and a pattern for the mails that [`Story::minutes`] returns
/// after them.
type Line<'a> = (&'a str, &'a str);

fn play(stories: &[&[Line<'_>]]) {
    for lines in stories {
        let mut story = Story::new();
        for (number, (commands, expected)) in lines.iter().enumerate() {
            for command in commands.split("; ").filter(|command| !command.is_empty()) {
                story.happens(command);
            }
            let told = story.minutes();
            let is_expected = matches_wildcard(&told, expected);
            assert!(is_expected, "line {number} of {lines:#?}\n{told}");
        }
    }
}

#[test]
fn greater_harm_is_reported_despite_earlier_suppression() {
    let waits =
        "boss, ops, sleeper: URGENT: clients wait for I/O: requests are blocked for 300 sec";
    let critical = "boss, ops, sleeper: Today: storage 90 % full (critical threshold 85 %)";
    play(&[
        &[
            ("deaf; health A", ""),
            ("queue drop --all --yes; hears", ""),
            ("health A!", waits),
        ],
        &[
            ("health A", "ops, sleeper: Ceph reports a warning: wrong"),
            ("ack; health A!", waits),
            ("", ""),
        ],
        &[
            (
                "full 61",
                "ops, sleeper: storage 61 % full (warning threshold 60 %)",
            ),
            ("ack; full 90", critical),
            (
                "ack; full 70",
                "boss: no longer critical: storage 70 % full (warning threshold 60 %)",
            ),
            // The last mail to the others said that it was not urgent.
            (
                "after 30; full 99",
                "boss, ops, sleeper: URGENT: storage 99 % full (critical threshold 85 %)",
            ),
        ],
        &[
            (
                "full 61",
                "ops, sleeper: storage 61 % full (warning threshold 60 %)",
            ),
            ("ack; deaf; night; full 90", ""),
            (
                "hears",
                "boss, ops: Today: storage 90 % full (critical threshold 85 %)",
            ),
            (
                "day",
                "sleeper: Today: storage 90 % full (critical threshold 85 %)",
            ),
        ],
        &[
            (
                "full 61",
                "ops, sleeper: storage 61 % full (warning threshold 60 %)",
            ),
            ("silence add --for 1h; full 90", ""),
            ("after 60", critical),
            ("", ""),
        ],
    ]);
}

#[test]
fn silences_acknowledgements_and_quiet_hours_hold_mails_back() {
    play(&[
        &[
            (
                "silence add --osd 4 --for 9h; night; osds 4 8",
                "ops: 1 OSD down on node5: osd.8",
            ),
            ("osds 4", "ops: osd.8 is up again; 1 problem left"),
            ("day", "sleeper: osd.8 is up again; 1 problem left"),
        ],
        &[
            ("silence add --node node5 --for 9h; nodes 5", ""),
            ("night; nodes 4 5", "ops: Today: node down: node4"),
        ],
        // Quiet hours hold back even critical reminders. An acknowledgement ends them.
        &[
            (
                "set notify.remind_every \"1h\"; full 90",
                "boss, ops, sleeper: Today: storage 90 % full (critical threshold 85 %)",
            ),
            (
                "night; after 60",
                "boss, ops: Today: still* storage 90 % full (critical threshold 85 %)",
            ),
            (
                "day",
                "sleeper: Today: still* storage 90 % full (critical threshold 85 %)",
            ),
            ("ack; after 600", ""),
        ],
    ]);
}

#[test]
fn mail_is_up_to_date_when_sent() {
    play(&[
        &[
            ("nodes 5", "ops, sleeper: Today: node down: node5"),
            ("silence add --node node6 --for 9h; nodes 5 6", ""),
            ("nodes 6", "ops, sleeper: node5 is up again; 1 problem left"),
        ],
        &[
            ("nodes 5", "ops, sleeper: Today: node down: node5"),
            ("night; well", "ops: all nodes are up again"),
            ("nodes 5", "ops: Today: node down: node5"),
            ("day", "sleeper: Today: node down: node5"),
            // It has come back once, so it rests for an hour.
            ("well", ""),
            ("after 60", "ops, sleeper: all nodes are up again"),
        ],
        &[
            ("deaf; full 70", ""),
            ("full 61", ""),
            (
                "hears",
                "ops, sleeper: storage 61 % full (warning threshold 60 %)",
            ),
            ("deaf; full 50", ""),
            ("full 70", ""),
            (
                "hears",
                "ops, sleeper: storage 70 % full (warning threshold 60 %)",
            ),
        ],
        // What petanotify cannot check counts as unchanged.
        &[
            ("osds 4", "ops, sleeper: 1 OSD down on node3: osd.4"),
            ("unseen; osds", ""),
            (
                "",
                "boss: URGENT: petanotify cannot check * | ops, sleeper: URGENT: petanotify cannot check *; also osd.4 down",
            ),
            (
                "well",
                "ops, sleeper: all OSDs are up again | boss: petanotify can check * again",
            ),
        ],
    ]);
}

#[test]
fn failure_is_reported_once_it_has_lasted_for_the_time_that_is_set() {
    for (key, what) in [
        ("checks.osds.hold", "osds 8"),
        ("checks.health.hold", "health A"),
        ("notify.blind_after", "unseen"),
    ] {
        let times = ["10s", "60s", "70s", "3m"].map(|time| {
            let mut story = Story::new();
            story.happens(&format!("set {key} \"{time}\""));
            story.happens(what);
            (0..9).position(|_| !story.mails().is_empty()).unwrap()
        });
        assert_eq!(times, [1, 1, 2, 3], "{key}");
    }
}

#[test]
fn state_that_cannot_be_read_repeats_no_mail() {
    let mut cluster = Cluster::new();
    cluster.as_nobody();
    let run = cluster.folder().join("run");
    fs::create_dir(&run).unwrap();
    for folder in [&run, &cluster.state_folder()] {
        chmod(folder, 0o777);
    }
    cluster.env("RUNTIME_DIRECTORY", run.to_str().unwrap());
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.pass(0).len(), 1);
    chmod(cluster.state_file(), 0o000);
    for _ in 0..3 {
        cluster.relay.take_mails();
        cluster.check();
        assert!(cluster.relay.take_mails().is_empty());
    }
}

#[test]
fn one_person_with_two_spellings_gets_one_mail() {
    let mut cluster = petasan();
    cluster.consul.put_user("ann", "Ann@example.org", true);
    cluster.consul.put_user("admin", "ann@Example.org", true);
    assert_eq!(cluster.pass(0).len(), 1);
    // One of the two users is removed, then the other is written differently.
    cluster.consul.delete("PetaSAN/Users/admin");
    assert!(cluster.pass(0).is_empty());
    cluster.recipients(&["ANN@example.org"]);
    assert!(cluster.pass(0).is_empty());
    cluster
        .run(&["test-mail", "ann@example.org", "Ann@example.org"])
        .exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 1, "a test mail");
    // A queued mail follows a change of spelling too.
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.ceph.healthy();
    assert!(cluster.run_minutes(5).is_empty());
    cluster.recipients(&["ann@example.org"]);
    cluster.relay.heal();
    assert_eq!(cluster.pass(0).len(), 1, "the end");
    cluster.recipients(&["ann@example.org", "Ann@example.org"]);
    cluster.check().exits(0);
}

/// Asserts that the text contains these names in this order.
#[track_caller]
fn in_order(text: &str, names: &[&str]) {
    let places: Option<Vec<usize>> = names.iter().map(|name| text.find(name)).collect();
    assert!(places.is_some_and(|places| places.is_sorted()), "{text}");
}

#[test]
fn names_with_numbers_are_in_the_order_of_the_numbers() {
    let mut story = Story::new();
    story.happens("nodes 2 10");
    story.happens("osds 9 10");
    let subject = "ops, sleeper: Today: 2 nodes down: node2, node10; 2 OSDs down on node5, node6";
    assert_eq!(story.minutes(), subject);
    story.happens("silence add --for 1h --node node10 --node node2");
    for (look, names) in [
        ("status", ["node2", "node10"]),
        ("status", ["osd.9", "osd.10"]),
        ("check --dry-run", ["node2,", "node10"]),
        ("silence list", ["node2 ", "node10 "]),
    ] {
        let look: Vec<&str> = look.split(' ').collect();
        in_order(&story.cluster.run(&look).exits(0).stdout, &names);
    }
}

#[test]
fn acknowledgement_ends_with_its_failure() {
    let mut story = Story::new();
    story.happens("osds 4");
    story.minutes();
    story.happens("ack osds --why ordered");
    story.happens("well");
    assert_eq!(story.minutes(), "ops, sleeper: all OSDs are up again");
    story.happens("osds 8");
    let text = story.mails()[0].text();
    let is_new = !text.contains("ordered") && text.contains(", mail 1");
    assert!(is_new, "{text}");
}
