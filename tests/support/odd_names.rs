//! Names from Ceph and Consul that could break a mail or a terminal.

use serde_json::json;

use crate::support::bad_input::{Case, carry_out, case};
use crate::support::ceph::{recorded, tree};
use crate::support::cluster::Cluster;
use crate::support::consul::Member;

/// Odd names for a node, a host or a datacenter.
fn odd_names() -> Vec<String> {
    let long = "x".repeat(300);
    [
        "a\r\nBcc: evil@example.org",
        "a\nBcc: evil@example.org\n\nbody",
        "\r\n.\r\nMAIL FROM:<evil@example.org>",
        "quote\"d 'and' `$(reboot)` \\ %s {}",
        "größe 💾 名前",
        "\u{202e}gnp.\u{200b}\u{feff}",
        "=?utf-8?B?QmNjOiBldmls?=",
        "<b>bold</b>, a@b.example; c@d.example",
        "\u{0}\u{1b}[2J\u{7}",
        "a\u{9b}2J\u{7f}\u{2028}\u{2029}\u{2066}b",
        " ",
        "../../etc/passwd",
        &long,
    ]
    .map(ToOwned::to_owned)
    .to_vec()
}

/// Returns whether a character moves the cursor, ends a line or changes the direction of text.
pub(crate) fn steers_a_terminal(c: char) -> bool {
    let turns = matches!(c, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
    turns || (c.is_control() && c != '\n')
}

pub(crate) fn prints_safely(cluster: &Cluster, command: &[&str], code: i32) {
    for format in [&[][..], &["--json"]] {
        let run = cluster.run(&[command, format].concat());
        assert!(
            !run.exits(code).stdout.contains(steers_a_terminal),
            "{run:?}"
        );
    }
}

/// Tries every `step`th pair of a name and a place.
pub(crate) fn try_odd_names(step: usize) {
    type Place = (&'static str, fn(&mut Cluster, &str));
    let places: [Place; 4] = [
        ("an OSD's host", |cluster, name| {
            cluster.ceph.osds(tree(&[
                (name, &[(0, "up"), (1, "down")]),
                ("node2", &[(2, "up")]),
            ]));
        }),
        ("an OSD", |cluster, name| {
            let answer = recorded("18.2.7/osd-tree.one-osd-down");
            let mut answer: serde_json::Value = serde_json::from_slice(&answer).unwrap();
            for node in answer["nodes"].as_array_mut().unwrap() {
                if node["id"] == 1 {
                    node["name"] = json!(name);
                    node["status"] = json!(if name.contains("x") { name } else { "down" });
                }
            }
            cluster.ceph.osds(answer.to_string().into_bytes());
        }),
        ("a node", |cluster, name| {
            let entry = json!({"name": name});
            cluster.consul.put("PetaSAN/Nodes/odd", &entry);
            let alive =
                ["node1", "node2", "node3", "node4", "node5"].map(|node| (node, Member::Alive));
            cluster
                .consul
                .members(&[&alive[..], &[(name, Member::Failed)]].concat());
        }),
        ("the datacenter", |cluster, name| {
            cluster.unset("cluster.name");
            let alive = ["node1", "node2", "node3", "node4"].map(|node| (node, Member::Alive));
            cluster.consul.members_of(name, &alive);
        }),
    ];
    let mut cases = Vec::new();
    for (place, arrange) in places {
        for name in odd_names() {
            let shown: String = name.chars().take(24).collect();
            let input = format!("{place} called {shown:?}");
            cases.push(case(&input, 0, &[], move |cluster| arrange(cluster, &name)));
        }
    }
    let after = |cluster: &mut Cluster| {
        let mails = cluster.relay.take_mails();
        assert_eq!(mails.len(), 1);
        let mail = &mails[0];
        assert_eq!(
            (mail.from.as_str(), &mail.to[..]),
            ("storage@example.org", &["ops@example.org".to_owned()][..])
        );
        let end = mail
            .raw
            .windows(4)
            .position(|window| window == b"\r\n\r\n")
            .expect("headers end");
        assert!(mail.raw[..end].is_ascii(), "RFC 2047");
        let mut names: Vec<String> = mail
            .parsed()
            .headers
            .iter()
            .map(|header| header.get_key().to_lowercase())
            .collect();
        names.sort();
        let usual = [
            "content-type",
            "date",
            "from",
            "message-id",
            "mime-version",
            "references",
            "subject",
            "to",
            "x-auto-response-suppress",
            "x-entity-ref-id",
            "x-mailer",
        ];
        assert_eq!(names, usual, "no name changes a header");
        for line in mail.raw.split(|byte| *byte == b'\n') {
            assert!(line.len() <= 999, "RFC 5322, 2.1.1: {} bytes", line.len());
            assert!(!line.starts_with(b"Bcc:"));
        }
        let subject = mail.subject();
        assert!(
            subject.starts_with('[') && !subject.contains(char::is_control),
            "{subject:?}"
        );
        assert!(subject.contains("down"), "{subject}");
        assert!(
            mail.text()
                .chars()
                .all(|c| !c.is_control() || matches!(c, '\r' | '\n' | '\t')),
            "{:?}",
            mail.text()
        );
        let id = mail.id();
        assert!(
            id.is_ascii() && id.len() < 250 && !id.contains(char::is_whitespace),
            "{id:?}"
        );
        for command in [&["status"][..], &["queue", "list"], &["check", "--dry-run"]] {
            prints_safely(cluster, command, 0);
        }
        cluster.state();
        assert!(
            cluster.pass(0).is_empty(),
            "it is known again in the next pass"
        );
    };
    let sample: Vec<Case> = cases.into_iter().step_by(step).collect();
    carry_out("names", &sample, |_| {}, after);
}
