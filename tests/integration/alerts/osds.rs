//! OSDs that are down, and ids that never were an OSD.

use serde_json::{Value, json};

use super::site::{Site, assert_says};
use crate::support::ceph::{recorded, tree};
use crate::support::cluster::Cluster;

pub(crate) const RELEASES: [&str; 2] = ["16.2.15", "18.2.7"];

#[test]
fn osd_incident_is_reported_from_its_first_osd_to_its_last() {
    for release in RELEASES {
        let cluster = Cluster::for_story();
        let becomes = |situation| cluster.ceph.situation(release, situation);
        becomes("healthy");
        assert!(cluster.pass(0).is_empty());

        becomes("one-osd-down");
        let raised = cluster.pass(0);
        assert_eq!(raised.len(), 1);
        let subject = raised[0].subject();
        let down = "[prod] 1 OSD down on node2: osd.1";
        assert!(subject.starts_with(down), "{subject}");
        let text = raised[0].text();
        for part in ["osd.1", "node2", "Start osd.1"] {
            assert!(text.contains(part), "no {part} in\n{text}");
        }
        // Some recordings have data with one copy. This cluster does not wait for such figures.
        let worse = cluster.subjects();
        assert!(
            worse.iter().all(|it| it.contains("cannot reach")),
            "{worse:?}"
        );
        assert!(cluster.pass(0).is_empty(), "they know");

        becomes("two-osds-down");
        let updated = cluster.pass(0);
        assert_eq!(updated.len(), 1);
        for osd in ["osd.1", "osd.2"] {
            assert!(updated[0].text().contains(osd), "it lists both");
        }

        // A recovery that lasts only a minute does not end the failure.
        for situation in ["one-osd-down", "two-osds-down", "one-osd-down"] {
            becomes(situation);
            assert!(cluster.pass(0).is_empty(), "{situation}");
        }

        becomes("healthy");
        cluster.calms_down();
        let cleared = cluster.pass(0);
        assert_eq!(cleared.len(), 1);
        assert!(cleared[0].subject().contains("all OSDs are up again"));
        assert!(cluster.pass(0).is_empty());

        becomes("one-osd-down");
        let again = cluster.pass(0);
        assert_eq!(again[0].subject(), raised[0].subject(), "a new incident");
        assert_eq!(again[0].header("In-Reply-To"), None, "in another thread");
        assert_ne!(again[0].id(), raised[0].id());

        let first = raised[0].id();
        assert_eq!(raised[0].header("In-Reply-To"), None);
        for later in [&updated[0], &cleared[0]] {
            assert_ne!(later.id(), first);
            assert!(later.header("In-Reply-To").is_some());
            assert!(later.header("References").unwrap().contains(&first));
        }
    }
}

#[test]
fn destroyed_stray_and_out_osds_are_down() {
    for release in RELEASES {
        for (situation, words) in [
            ("destroyed", ["osd.1", "no host"]),
            ("stray-down", ["no host", "osd.2"]),
            ("down-and-out", ["out", "osd.2"]),
        ] {
            let cluster = Cluster::for_story();
            cluster.pass(0);
            cluster.ceph.situation(release, situation);
            let mails = cluster.pass(0);
            assert_eq!(mails.len(), 1, "{situation}");
            let subject = mails[0].subject();
            assert!(subject.starts_with("[prod] 2 OSDs down on "), "{subject}");
            let text = mails[0].text();
            for word in ["osd.1", "osd.2"].into_iter().chain(words) {
                assert!(text.contains(word), "{situation}: no {word} in\n{text}");
            }
        }
    }
}

#[test]
fn id_that_the_osd_map_has_forgotten_is_no_failed_disk() {
    let cluster = Cluster::for_story();
    let mut answer: serde_json::Value =
        serde_json::from_slice(&recorded("18.2.7/osd-tree.one-osd-down")).unwrap();
    for node in answer["nodes"].as_array_mut().unwrap() {
        if node["status"] == "down" {
            node["exists"] = json!(0);
        }
    }
    cluster.ceph.osds(answer.to_string().into_bytes());
    assert!(cluster.pass(0).is_empty());
}

#[test]
fn many_osds_at_once_make_one_mail() {
    let cluster = Cluster::for_story();
    let hosts: Vec<String> = (0..20).map(|host| format!("host{host}")).collect();
    let osds: Vec<Vec<(u32, &str)>> = (0..20)
        .map(|host| {
            (0..25)
                .map(|osd| (host * 25 + osd, if host < 10 { "down" } else { "up" }))
                .collect()
        })
        .collect();
    let layout: Vec<(&str, &[(u32, &str)])> = hosts
        .iter()
        .zip(&osds)
        .map(|(host, osds)| (host.as_str(), osds.as_slice()))
        .collect();
    cluster.ceph.osds(tree(&layout));
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    let subject = mails[0].subject();
    assert!(
        subject.starts_with("[prod] Today: 250 OSDs down on "),
        "{subject}"
    );
    assert!(subject.len() < 120, "{subject}");
}

fn create_id_8(question: &str, answer: &mut Value) {
    match question {
        "osd tree" => answer["stray"] = json!([{"id": 8, "type": "osd", "status": "down"}]),
        "osd dump" => answer["osds"]
            .as_array_mut()
            .unwrap()
            .push(json!({"osd": 8, "up": 0, "in": 1, "up_from": 0, "state": ["exists", "new"]})),
        _ => {}
    }
}

#[test]
fn id_that_has_never_been_up_is_covered_by_a_silence_for_it() {
    for (scope, is_covered) in [
        (["--osd", "8"], true),
        (["--check", "osds"], true),
        (["--osd", "7"], false),
    ] {
        let site = Site::new();
        let add = [&["silence", "add", "--for", "1h"], &scope[..]].concat();
        site.cluster.run(&add).exits(0);
        let mails = site.play(15, |it| it.edit = create_id_8);
        assert_eq!(mails.is_empty(), is_covered, "{scope:?}: {mails}");
    }
}

#[test]
fn id_that_has_never_been_up_concerns_the_recipients_of_osds_and_of_health() {
    for (check, is_theirs) in [("osds", true), ("health", true), ("capacity", false)] {
        let mut site = Site::new();
        site.cluster.recipients(&[]);
        site.cluster
            .recipient_with("a@example.org", &format!("checks = [\"{check}\"]"));
        let mails = site.play(15, |it| it.edit = create_id_8);
        assert_eq!(
            mails.contains("has never started"),
            is_theirs,
            "{check}: {mails}"
        );
    }
}

#[test]
fn id_that_has_never_been_up_is_no_failed_disk() {
    let site = Site::new();
    let notice = site.play(15, |it| it.edit = create_id_8);
    assert_says(
        &notice,
        &["has never started", "id 8"],
        &["OSD down", "yes, now", "Start osd.8"],
    );
}
