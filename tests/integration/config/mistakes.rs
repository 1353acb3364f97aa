//! The message which says that petanotify itself is impaired.

use std::fs;

use jiff::SignedDuration;
use serde_json::json;

use crate::alerts::site::assert_says;
use crate::support::ceph::Status;
use crate::support::cluster::Cluster;
use crate::support::consul::Fault;
use crate::support::petasan::mail_settings;
use crate::support::relay::{self, Mail, Stage, fault_reply};
use crate::support::time_of_day::{NIGHT, set_local_hour};

/// Returns a healthy cluster with these recipients, each a name and further keys.
fn team(recipients: &[(&str, &str)]) -> Cluster {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&[]);
    for (name, keys) in recipients {
        cluster.recipient_with(&format!("{name}@example.org"), keys);
    }
    assert!(cluster.pass(0).is_empty());
    cluster
}

fn mistype(cluster: &Cluster, right: &str, wrong: &str) {
    let text = fs::read_to_string(cluster.config_file()).unwrap();
    assert!(text.contains(right), "{text}");
    cluster.write_config(text.replacen(right, wrong, 1));
}

/// Returns the mails of so many passes, which are four minutes apart.
fn mails(cluster: &Cluster, passes: usize, status: i32) -> Vec<Mail> {
    let of_pass = |_| {
        cluster.advance_time(SignedDuration::from_mins(4));
        cluster.pass(status)
    };
    (0..passes).flat_map(of_pass).collect()
}

fn readers(mails: &[Mail]) -> Vec<&str> {
    mails.iter().map(|it| it.to[0].as_str()).collect()
}

const CRITICAL: &str = "severity = \"critical\"";

#[test]
fn misspelt_key_is_told_once_and_calmly_without_a_quotation() {
    let cluster = team(&[("ops", "wake = \"today\""), ("boss", CRITICAL)]);
    mistype(&cluster, "wake = \"today\"", "wkae = \"Hunter2\"");
    assert!(mails(&cluster, 3, 78).is_empty());
    let told = mails(&cluster, 8, 78);
    assert_eq!(readers(&told), ["ops@example.org"]);
    let words = told[0].text();
    let text = words.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in ["petanotify.toml, line ", "recipient.wake", "config check"] {
        assert!(text.contains(part), "{text}");
    }
    assert!(
        !text.contains("wkae") && !text.contains("Hunter2"),
        "{text}"
    );
    assert_eq!(told[0].header("X-Priority"), None);
}

#[test]
fn dry_run_shows_the_message() {
    let cluster = team(&[("ops", "wake = \"today\"")]);
    mistype(&cluster, "wake =", "wkae =");
    assert!(mails(&cluster, 3, 78).is_empty());
    cluster.advance_time(SignedDuration::from_mins(4));
    let shown = cluster.run(&["check", "--dry-run"]).stdout;
    assert!(shown.contains("mistake in petanotify's"), "{shown}");
}

#[test]
fn loss_of_the_last_reader_is_told_to_who_wants_only_alarms() {
    for (wrong, status) in [("\"ops@example,org\"", 78), ("\"\"", 0)] {
        let cluster = team(&[("ops", ""), ("boss", CRITICAL)]);
        mistype(&cluster, "\"ops@example.org\"", wrong);
        assert_eq!(readers(&mails(&cluster, 6, status)), ["boss@example.org"]);
    }
}

#[test]
fn other_mistake_is_not_told_to_who_wants_only_alarms() {
    let cluster = team(&[("boss", &format!("{CRITICAL}\nlanguage = \"de\""))]);
    mistype(&cluster, "language =", "langauge =");
    assert!(mails(&cluster, 6, 78).is_empty());
}

#[test]
fn message_that_the_server_puts_off_is_sent_later() {
    let cluster = team(&[("ops", "wake = \"today\"")]);
    mistype(&cluster, "wake =", "wkae =");
    cluster.relay.fault(Stage::Data, fault_reply("451 later"));
    assert!(mails(&cluster, 4, 78).is_empty());
    cluster.relay.heal();
    assert_eq!(readers(&mails(&cluster, 6, 78)), ["ops@example.org"]);
}

/// Like [`mails`], whatever the exit status. Returns each subject and text in one line.
fn texts(cluster: &Cluster, passes: usize) -> Vec<String> {
    for _ in 0..passes {
        cluster.advance_time(SignedDuration::from_mins(4));
        cluster.check();
    }
    let in_one_line = |mail: &Mail| {
        let whole = format!("{} {}", mail.subject(), mail.text());
        whole.split_whitespace().collect::<Vec<_>>().join(" ")
    };
    cluster.relay.take_mails().iter().map(in_one_line).collect()
}

const NOTICE: &str = "mistake in petanotify's";

/// Returns a healthy cluster whose recipients are PetaSAN's users ops and night.
fn petasan_team() -> Cluster {
    let cluster = Cluster::petasan().into_story();
    let settings = mail_settings(&cluster, &json!(4));
    cluster.consul.put("PetaSAN/Config", &settings);
    for name in ["ops", "night"] {
        cluster
            .consul
            .put_user(name, &format!("{name}@example.org"), true);
    }
    assert!(cluster.pass(0).is_empty());
    cluster
}

#[test]
fn invalid_address_of_a_petasan_user_is_told_once() {
    let cluster = petasan_team();
    cluster.consul.put_user("night", "night@example,org", true);
    let told = texts(&cluster, 4);
    assert_eq!(told.len(), 1, "{told:?}");
    let said = [
        NOTICE,
        "a user in PetaSAN's settings has no valid mail address",
    ];
    assert_says(&told[0], &said, &[]);

    cluster.consul.fault_everywhere(&Fault::Close);
    let mut later = texts(&cluster, 1);
    cluster.consul.heal();
    later.extend(texts(&cluster, 5));
    assert_says(&later.concat(), &[], &[NOTICE]);
}

#[test]
fn petasan_users_who_want_no_mail_are_no_mistake() {
    let cluster = petasan_team();
    cluster.consul.put_user("admin", "", true);
    cluster.consul.put_user("guest", "none", false);
    assert_eq!(texts(&cluster, 5), [""; 0]);
}

#[test]
fn lost_recipient_is_told_during_an_outage_without_a_ring_or_a_reassurance() {
    let cluster = team(&[("ops", ""), ("oncall", "repeat = \"15m\"")]);
    mistype(&cluster, "\"oncall@example.org\"", "\"\"");
    let offline = Status::healthy().error("MDS_ALL_DOWN", "1 filesystem is offline");
    cluster.ceph.capacity(offline.into());
    let told = mails(&cluster, 6, 0);
    let [alert, notice] = &told[..] else {
        panic!("{:?}", told.iter().map(Mail::subject).collect::<Vec<_>>());
    };
    assert_says(&alert.subject(), &["URGENT"], &[]);
    assert_says(&notice.subject(), &[NOTICE], &[]);
    assert_says(&notice.text(), &["blank"], &["Urgent:"]);
    assert_eq!(notice.header("X-Priority"), None);
}

#[test]
fn empty_list_of_quiet_hours_is_no_mistake() {
    let mut cluster = team(&[("ops", "quiet_hours = \"22-7\"")]);
    set_local_hour(&mut cluster, NIGHT);
    mistype(&cluster, "\"22-7\"", "[]");
    assert_eq!(texts(&cluster, 5), [""; 0]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.subjects(), ["[prod] 1 OSD down on node2: osd.1"]);
}

#[test]
fn empty_value_that_loses_something_is_told() {
    for lines in ["quiet_hours =\n", "[[maintenance]]\nhours = []\n"] {
        let cluster = team(&[("ops", "")]);
        cluster.write_config_around("", lines);
        assert_says(&texts(&cluster, 5).concat(), &[NOTICE], &[]);
    }
}

#[test]
fn unused_heading_after_a_maintenance_window_is_no_mistake() {
    let mut cluster = team(&[("ops", "")]);
    set_local_hour(&mut cluster, NIGHT);
    let sections = "[[maintenance]]\nhours = \"0-4\"\n\n[dashboard]\n# listen = 9284\n";
    cluster.write_config_around("", sections);
    assert_eq!(texts(&cluster, 5), [""; 0]);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(texts(&cluster, 2), [""; 0], "the window silences the OSD");
}

#[test]
fn recipients_that_change_places_with_a_blank_one_are_no_mistake() {
    let mut cluster = Cluster::for_story();
    cluster.recipients(&["ops@example.org", "bob@example.org", ""]);
    assert_eq!(texts(&cluster, 2), [""; 0]);
    cluster.recipients(&["ops@example.org", "", "bob@example.org"]);
    assert_eq!(texts(&cluster, 5), [""; 0]);
}

#[test]
fn variables_of_a_consul_that_petanotify_does_not_use_are_no_mistake() {
    let mut cluster = Cluster::new();
    cluster.unset_section("consul");
    cluster.set("checks.nodes.enabled", "false");
    cluster.set("ha.mode", "\"off\"");
    cluster.env("CONSUL_HTTP_ADDR", &cluster.consul.address());
    cluster.env("CONSUL_HTTP_TOKEN_FILE", "token-of-another-program");
    cluster.env("CONSUL_CACERT", "ca-of-another-program.pem");
    cluster.env("CONSUL_HTTP_SSL_VERIFY", "false");
    assert_eq!(texts(&cluster, 5), [""; 0]);
}

#[test]
fn loss_of_a_recipient_is_told_to_who_is_awake_while_the_readers_sleep() {
    let mut cluster = team(&[
        ("ops", ""),
        ("sleeper", "quiet_hours = \"22-7\""),
        ("second", "after = \"20m\""),
    ]);
    set_local_hour(&mut cluster, NIGHT);
    mistype(&cluster, "\"ops@example.org\"", "\"ops@example,org\"");
    assert_eq!(readers(&mails(&cluster, 5, 78)), ["second@example.org"]);
}

#[test]
fn kill_repeats_the_message_to_one_person_at_most() {
    let mut cluster = Cluster::new();
    cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
    cluster.set("smtp.prot", "25");
    assert!(mails(&cluster, 3, 78).is_empty());
    cluster.advance_time(SignedDuration::from_mins(4));
    let hang = relay::Fault::TakeAndHang;
    cluster.relay.fault_after(2, Stage::End, hang);
    let pass = cluster.start(&["check"]);
    cluster.relay.wait_for(|_, mails| mails.len() == 3);
    pass.kill();
    cluster.relay.heal();
    cluster.relay.take_mails();
    assert_eq!(readers(&mails(&cluster, 3, 78)), ["c@example.org"]);
}
