//! Which mail servers get the password from PetaSAN's settings.

use std::fs;
use std::time::SystemTime;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::delivery::webhook::{Service, read_with_line_breaks};
use crate::support::certificates::{Authority, Identity};
use crate::support::cluster::Cluster;
use crate::support::petasan::{PASSWORD, mail_settings, petasan};
use crate::support::relay::{Fault, Mail, Relay, Stage, Tls};

const HOST: [&str; 1] = ["127.0.0.1"];

/// The values of `email_notify_smtp_security`.
const TLS: u8 = 1;
const STARTTLS: u8 = 2;
const PLAIN_LOGIN: u8 = 3;

const REFUSAL: [&str; 2] = ["had a valid certificate before", "smtp.verify = false"];

/// Returns a cluster with a failed OSD, and an authority that its system trusts.
fn cluster_with(security: u8) -> (Cluster, Authority) {
    let mut cluster = petasan();
    let settings = mail_settings(&cluster, &json!(security));
    cluster.consul.put("PetaSAN/Config", &settings);
    cluster.relay.require_login("petasan@example.org", PASSWORD);
    let authority = Authority::new("Trusted Root");
    let store = cluster.file("store.pem", &authority.pem(), 0o644);
    cluster.env("SSL_CERT_FILE", store.to_str().unwrap());
    (cluster, authority)
}

fn show(cluster: &Cluster, security: u8, identity: &Identity) {
    let config = identity.server();
    cluster.relay.use_tls(match security {
        TLS => Tls::Implicit(config),
        _ => Tls::Upgrade {
            config,
            offered: true,
        },
    });
}

fn logins(cluster: &Cluster) -> usize {
    let connections = cluster.relay.connections();
    connections.iter().filter(|it| it.login.is_some()).count()
}

fn remove_state(cluster: &Cluster) {
    for name in cluster.state_names() {
        if name.starts_with("state.json") {
            fs::remove_file(cluster.state_folder().join(name)).unwrap();
        }
    }
}

/// Returns the standard output of a command in one line.
fn output(cluster: &Cluster, arguments: &[&str]) -> String {
    let stdout = cluster.run(arguments).stdout;
    stdout.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Makes `smtp.host` name the stand-in, and PetaSAN's settings another host.
fn name_another_host(cluster: &mut Cluster, security: u8) {
    let mut settings = mail_settings(cluster, &json!(security));
    settings["email_notify_smtp_server"] = json!("provider.invalid");
    cluster.consul.put("PetaSAN/Config", &settings);
    cluster.set("smtp.host", "\"127.0.0.1\"");
}

#[test]
fn self_signed_server_gets_the_alerts_and_status_warns() {
    for security in [TLS, STARTTLS] {
        let (cluster, authority) = cluster_with(security);
        show(&cluster, security, &Identity::self_signed(&HOST));
        assert_eq!(cluster.pass(0).len(), 1);
        let line = "is not verified, but gets the alerts: its certificate is self-signed";
        assert!(output(&cluster, &["status"]).contains(line));
        let found = output(&cluster, &["config", "check"]);
        assert!(found.contains("its certificate is self-signed"), "{found}");
        assert!(!found.contains("verify = false"), "{found}");

        // The daily test finds the new certificate.
        show(&cluster, security, &authority.issue(&HOST));
        cluster.advance_time(SignedDuration::from_hours(25));
        cluster.check().exits(0);
        assert!(!output(&cluster, &["status"]).contains("not verified"));
        assert!(!output(&cluster, &["config", "check"]).contains("not verified"));
    }
}

#[test]
fn password_is_withheld_from_an_invalid_certificate_after_a_valid_one() {
    for security in [TLS, STARTTLS] {
        let (mut cluster, authority) = cluster_with(security);
        cluster.ceph.healthy();
        show(&cluster, security, &authority.issue(&HOST));
        assert!(cluster.pass(0).is_empty());
        assert_eq!(logins(&cluster), 1);

        show(&cluster, security, &Identity::self_signed(&HOST));
        cluster.advance_time(SignedDuration::from_hours(25));
        cluster.check().logs(&REFUSAL);
        cluster.ceph.situation("18.2.7", "one-osd-down");
        cluster.check().exits(1).logs(&REFUSAL);
        cluster.advance_time(SignedDuration::from_mins(2));
        cluster
            .check()
            .exits(1)
            .logs(&["stays queued"])
            .logs(&REFUSAL);
        cluster.run(&["queue", "flush"]).exits(1).logs(&REFUSAL);
        for wrong in [
            Identity::self_signed(&HOST),
            authority.issue(&["other.example"]),
            authority.issue_expired(&HOST),
            authority.intermediate("Issuing CA").issue(&HOST),
        ] {
            show(&cluster, security, &wrong);
            cluster.run(&["test-mail"]).exits(1).logs(&REFUSAL);
        }
        let found = output(&cluster, &["config", "check"]);
        assert!(REFUSAL.iter().all(|part| found.contains(part)), "{found}");
        assert_eq!(logins(&cluster), 1);

        cluster.set("smtp.verify", "false");
        assert!(!cluster.pass(0).is_empty());
    }
}

const OTHER_KEY: [&str; 2] = ["has a key that is not accepted", "password was not sent"];

/// Runs the command with which `config check` says to accept the server's key.
fn accept_as_advised(cluster: &Cluster) {
    let advice = cluster.run(&["config", "check"]).exits(1).stdout.clone();
    let mut lines = advice.lines().map(str::trim);
    let key = lines.find_map(|it| it.strip_prefix("petanotify trust "));
    cluster.run(&["trust", key.expect(&advice)]).exits(0);
}

#[test]
fn password_goes_to_another_key_only_once_that_is_accepted() {
    for (security, name) in [(TLS, HOST), (STARTTLS, ["appliance.example"])] {
        let (cluster, _) = cluster_with(security);
        cluster.ceph.healthy();
        let old = Identity::self_signed(&name);
        show(&cluster, security, &old);
        assert!(cluster.pass(0).is_empty());

        show(&cluster, security, &Identity::self_signed(&name));
        cluster.ceph.situation("18.2.7", "one-osd-down");
        cluster
            .check()
            .exits(1)
            .logs(&["stays queued"])
            .logs(&OTHER_KEY);
        cluster.run(&["test-mail"]).exits(1).logs(&OTHER_KEY);
        cluster.run(&["trust", &"0".repeat(64)]).exits(0);
        cluster.run(&["queue", "flush"]).exits(1).logs(&OTHER_KEY);
        accept_as_advised(&cluster);
        assert_eq!(logins(&cluster), 1);
        cluster.run(&["queue", "flush"]).exits(0);
        assert!(!cluster.relay.mails().is_empty());

        // Several servers may share the name.
        show(&cluster, security, &old);
        cluster.run(&["test-mail"]).exits(0);
        show(&cluster, security, &Identity::self_signed(&name));
        cluster.run(&["test-mail"]).exits(1).logs(&OTHER_KEY);
    }
}

fn accepted_keys(cluster: &Cluster) -> Vec<String> {
    let listed = cluster.run(&["trust", "--json"]).exits(0).json();
    serde_json::from_value(listed["keys"].clone()).unwrap()
}

/// Returns a self-signed certificate that ends in this many days.
fn ending_in(days: i64) -> Identity {
    let end = Timestamp::now() + SignedDuration::from_hours(24 * days);
    Identity::self_signed_with(&HOST, |it| {
        it.not_after = SystemTime::try_from(end).unwrap().into()
    })
}

fn says_to_trust(mail: &Mail) -> bool {
    mail.text().contains("petanotify trust KEY")
}

#[test]
fn no_date_lets_a_new_key_get_the_password() {
    for days in [20, -300] {
        let (cluster, _) = cluster_with(STARTTLS);
        show(&cluster, STARTTLS, &ending_in(days));
        assert_eq!(cluster.pass(0).len(), 1);
        show(&cluster, STARTTLS, &Identity::self_signed(&HOST));
        let run = cluster.run(&["test-mail"]);
        run.exits(1)
            .logs(&OTHER_KEY)
            .logs(&["without a login: MAIL: 530"]);
        assert_eq!(logins(&cluster), 1);
    }
}

/// Returns a healthy cluster whose server has just got a new key, and needs no login.
fn open_server_with_a_new_key() -> Cluster {
    let (cluster, _) = cluster_with(STARTTLS);
    cluster.relay.make_login_optional();
    cluster.ceph.healthy();
    show(&cluster, STARTTLS, &Identity::self_signed(&HOST));
    assert!(cluster.pass(0).is_empty());
    show(&cluster, STARTTLS, &Identity::self_signed(&HOST));
    cluster
}

#[test]
fn new_key_gets_the_alert_without_a_login_and_is_not_remembered() {
    let cluster = open_server_with_a_new_key();
    let known = accepted_keys(&cluster);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    let mails = cluster.pass(0);
    assert!(matches!(&mails[..], [only] if says_to_trust(only)));
    assert!(output(&cluster, &["status"]).contains("gets no password"));
    let run = cluster.run(&["test-mail"]);
    run.exits(1)
        .logs(&OTHER_KEY)
        .logs(&["sent without a login"]);
    assert!(run.stdout.contains("no login"), "{}", run.stdout);
    assert!(says_to_trust(&cluster.relay.take_mails().pop().unwrap()));
    assert!(output(&cluster, &["config", "check"]).contains("without a login, it takes 1 of 1"));
    assert_eq!((logins(&cluster), accepted_keys(&cluster)), (1, known));

    accept_as_advised(&cluster);
    assert!(!output(&cluster, &["status"]).contains("gets no password"));
    cluster.ceph.healthy();
    let later = cluster.mails_of_minutes(6);
    assert!(!later.is_empty() && !later.iter().any(says_to_trust));
    assert!(logins(&cluster) > 1);
}

#[test]
fn new_key_gets_the_alert_only_if_no_other_server_works() {
    let (mut cluster, second) = (open_server_with_a_new_key(), Relay::start());
    cluster.add_relay(&second, "");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert!(cluster.pass(0).is_empty());
    assert_eq!(second.take_mails().len(), 1);

    second.fault(Stage::Greeting, Fault::Drop);
    cluster.ceph.healthy();
    let later = cluster.mails_of_minutes(7);
    assert!(!later.is_empty() && later.iter().all(says_to_trust));
}

#[test]
fn phone_with_after_hears_of_the_key_although_the_server_accepts_every_mail() {
    let (mut cluster, phone) = (open_server_with_a_new_key(), Service::start("ntfy"));
    cluster.recipient_from_toml(&(phone.recipient(&cluster) + "after = \"1m\""));
    cluster.ceph.situation("18.2.7", "one-osd-down");
    for minutes in [0, 1, 16, 16] {
        cluster.advance_time(SignedDuration::from_mins(minutes));
        cluster.check().exits(0);
    }
    let posts = phone.take();
    assert_eq!(posts.len(), 1);
    let (subject, text) = read_with_line_breaks("ntfy", &posts[0]);
    let told = format!("{subject} {text}");
    assert!(
        told.contains("petanotify trust") && told.contains("osd.1"),
        "{told}"
    );
    assert!(output(&cluster, &["trust"]).contains("not accepted"));
}

#[test]
fn new_key_that_the_daily_test_finds_is_reported_until_it_is_accepted() {
    let cluster = open_server_with_a_new_key();
    let pass_after = |minutes| {
        cluster.advance_time(SignedDuration::from_mins(minutes));
        cluster.pass(0)
    };
    let mails: Vec<Mail> = [25 * 60, 1, 10, 10, 10]
        .into_iter()
        .flat_map(pass_after)
        .collect();
    assert!(matches!(&mails[..], [only] if only.subject().contains("new key")));
    cluster.run(&["status", "--nagios"]).exits(1);
    accept_as_advised(&cluster);
    let ends: Vec<Mail> = [1, 10, 10].into_iter().flat_map(pass_after).collect();
    assert!(matches!(&ends[..], [only] if only.subject().contains("no longer shows")));
    cluster.run(&["status", "--nagios"]).exits(0);
}

#[test]
fn recipient_who_needs_the_login_waits_and_holds_nobody_up() {
    let cluster = open_server_with_a_new_key();
    for outside in ["a@elsewhere.example", "z@elsewhere.example"] {
        cluster.consul.put_user(&outside[..1], outside, true);
        cluster
            .relay
            .refuse(outside, "554 5.7.1 Relay access denied");
    }
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.pass(1).len(), 1);
    cluster.advance_time(SignedDuration::from_mins(1));
    cluster
        .check()
        .exits(1)
        .logs(&["stay queued", "Relay access denied", "petanotify trust"]);

    // After a permanent refusal, the next attempt would wait for an hour.
    accept_as_advised(&cluster);
    cluster.relay.heal();
    assert_eq!(cluster.mails_of_minutes(1).len(), 2);
}

#[test]
fn end_of_the_certificate_is_announced_once() {
    for (days, expected) in [(50, 1), (70, 0)] {
        let (cluster, _) = cluster_with(STARTTLS);
        cluster.ceph.healthy();
        show(&cluster, STARTTLS, &ending_in(days));
        let mut mails = Vec::new();
        for _ in 0..3 {
            mails.extend(cluster.pass(0));
            cluster.advance_time(SignedDuration::from_hours(25));
        }
        assert_eq!(mails.len(), expected);
        for mail in mails {
            assert!(mail.subject().ends_with("certificate ends soon"));
            assert!(says_to_trust(&mail) && mail.header("X-Priority").is_none());
        }
    }
}

#[test]
fn withdrawn_key_does_not_return_as_the_first_one() {
    let (cluster, _) = cluster_with(STARTTLS);
    show(&cluster, STARTTLS, &Identity::self_signed(&HOST));
    assert_eq!(cluster.pass(0).len(), 1);
    let list = cluster.state_folder().join("server-keys.json");
    let stale = fs::read(&list).unwrap();
    let key = &accepted_keys(&cluster)[0];
    let typo = cluster.run(&["trust", "--undo", &"0".repeat(64)]);
    typo.exits(1).logs(&["no key was withdrawn"]);
    cluster.run(&["trust", "--undo", key]).exits(0);
    let withdrawn = fs::read(&list).unwrap();

    fs::write(&list, stale).unwrap();
    cluster.run(&["test-mail"]).exits(1).logs(&OTHER_KEY);
    fs::write(&list, withdrawn).unwrap();
    remove_state(&cluster);
    cluster.check().logs(&OTHER_KEY);
    assert_eq!(logins(&cluster), 1);

    cluster.run(&["trust", key]).exits(0);
    cluster.run(&["test-mail"]).exits(0);
}

#[test]
fn nodes_share_the_withdrawal_of_a_key() {
    let (one, two, _) = two_nodes();
    show(&one, STARTTLS, &Identity::self_signed(&HOST));
    for node in [&one, &two] {
        node.check().exits(0);
    }
    two.run(&["trust", "--undo", &accepted_keys(&two)[0]])
        .exits(0);
    one.ceph.situation("18.2.7", "one-osd-down");
    one.check().exits(1).logs(&OTHER_KEY);
    two.check();
    assert!(accepted_keys(&one).is_empty() && accepted_keys(&two).is_empty());
    assert_eq!(logins(&one), 1);
}

#[test]
fn copy_of_a_certificate_that_cannot_be_parsed_gets_nothing() {
    let (cluster, _) = cluster_with(STARTTLS);
    cluster.relay.make_login_optional();
    let own =
        Identity::self_signed_with(&HOST, |it| it.serial_number = Some(vec![0x5a; 32].into()));
    show(&cluster, STARTTLS, &own);
    assert_eq!(cluster.pass(0).len(), 1);
    let config = own.server_with_key_of(&Identity::self_signed(&HOST));
    let offered = true;
    cluster.relay.use_tls(Tls::Upgrade { config, offered });
    cluster
        .run(&["test-mail"])
        .exits(1)
        .logs(&["without its key"]);
    assert_eq!(logins(&cluster), 1);
}

#[test]
fn signature_with_sha512_under_p384_is_checked() {
    for is_valid in [false, true] {
        let (cluster, authority) = cluster_with(STARTTLS);
        let own = if is_valid {
            authority.issue(&HOST)
        } else {
            Identity::self_signed(&HOST)
        };
        let sign_with = |key: &Identity| {
            let (config, offered) = (own.server_with_sha512_and_key_of(key), true);
            cluster.relay.use_tls(Tls::Upgrade { config, offered });
        };
        sign_with(&own);
        assert_eq!(cluster.pass(0).len(), 1);
        let run = cluster.run(&["test-mail"]);
        assert_eq!(
            run.exits(0).stdout.contains("certificate verified"),
            is_valid
        );
        sign_with(&Identity::self_signed(&HOST));
        cluster
            .run(&["test-mail"])
            .exits(1)
            .logs(&["the password was not sent"]);
        assert_eq!(logins(&cluster), 2);
    }
}

#[test]
fn copy_of_a_certificate_gets_no_password() {
    let (cluster, authority) = cluster_with(STARTTLS);
    let own = Identity::self_signed(&HOST);
    show(&cluster, STARTTLS, &own);
    assert_eq!(cluster.pass(0).len(), 1);
    for real in [own, authority.issue(&HOST)] {
        let config = real.server_with_key_of(&Identity::self_signed(&HOST));
        let offered = true;
        cluster.relay.use_tls(Tls::Upgrade { config, offered });
        let run = cluster.run(&["test-mail"]);
        run.exits(1)
            .logs(&["without its key", "password was not sent"]);
    }
    assert_eq!(logins(&cluster), 1);
}

#[test]
fn key_is_remembered_without_the_state_whichever_command_saw_it() {
    for command in [&["check"][..], &["test-mail"], &["config", "check"]] {
        let (cluster, _) = cluster_with(STARTTLS);
        fs::create_dir_all(cluster.state_folder()).unwrap();
        show(&cluster, STARTTLS, &Identity::self_signed(&HOST));
        cluster.run(command);
        remove_state(&cluster);
        show(&cluster, STARTTLS, &Identity::self_signed(&HOST));
        cluster.check().logs(&OTHER_KEY);
        assert_eq!(logins(&cluster), 1);
    }
}

#[test]
fn nodes_share_the_key_and_the_acceptance_of_another() {
    let (one, two, _) = two_nodes();
    show(&one, STARTTLS, &Identity::self_signed(&HOST));
    for node in [&one, &two] {
        node.check().exits(0);
    }
    show(&one, STARTTLS, &Identity::self_signed(&HOST));
    two.run(&["test-mail"]).exits(1).logs(&OTHER_KEY);
    accept_as_advised(&two);
    assert_eq!(logins(&one), 1);
    one.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(one.pass(0).len(), 1);
}

#[test]
fn no_key_is_accepted_for_a_server_that_needs_a_valid_certificate() {
    let (mut cluster, authority) = cluster_with(STARTTLS);
    show(&cluster, STARTTLS, &authority.issue(&HOST));
    cluster.pass(0);
    let command = ["trust", &"0".repeat(64)];
    cluster
        .run(&command)
        .exits(1)
        .logs(&["has had a valid certificate"]);
    cluster.set("smtp.verify", "true");
    cluster.run(&command).exits(1).logs(&["smtp.ca_file"]);
    cluster
        .run(&["trust", "yes"])
        .exits(1)
        .logs(&["64 hexadecimal digits"]);
}

#[test]
fn server_without_a_login_may_always_show_any_certificate() {
    let mut cluster = petasan();
    let mut settings = mail_settings(&cluster, &json!(STARTTLS));
    settings["email_notify_smtp_password"] = json!("");
    cluster.consul.put("PetaSAN/Config", &settings);
    let authority = Authority::new("Trusted Root");
    let store = cluster.file("store.pem", &authority.pem(), 0o644);
    cluster.env("SSL_CERT_FILE", store.to_str().unwrap());
    show(&cluster, STARTTLS, &authority.issue(&HOST));
    assert_eq!(cluster.pass(0).len(), 1);
    show(&cluster, STARTTLS, &authority.issue_expired(&HOST));
    cluster.run(&["test-mail"]).exits(0);
}

const LEADER: &str = "PetaSAN/Services/ClusterLeader";

/// The first one leads.
fn two_nodes() -> (Cluster, Cluster, Authority) {
    let (mut one, authority) = cluster_with(STARTTLS);
    let mut two = Cluster::with_consul(one.consul.agent_of("node2"));
    two.unset_section("smtp");
    for node in [&mut one, &mut two] {
        node.set("ha.mode", "\"consul\"");
        node.ceph.healthy();
    }
    one.consul.servers().give_lock(LEADER, "node1");
    (one, two, authority)
}

#[test]
fn next_leader_knows_of_the_valid_certificate_even_if_an_older_node_drops_it() {
    const SHARED: &str = "petanotify/state";
    let (one, two, authority) = two_nodes();
    show(&one, STARTTLS, &authority.issue(&HOST));
    one.check().exits(0);
    two.check().exits(0);
    assert_eq!(logins(&one), 1);

    // Releases up to 1.2 write the shared state without the fields that they do not know.
    let stored = one.consul.servers().below(SHARED).remove(SHARED).unwrap();
    let packed = STANDARD.decode(stored).unwrap();
    let mut shared: Value = serde_json::from_reader(DeflateDecoder::new(&packed[..])).unwrap();
    let fields = shared.as_object_mut().unwrap();
    assert!(fields.remove("certificates").is_some());
    let mut packer = DeflateEncoder::new(Vec::new(), Compression::fast());
    serde_json::to_writer(&mut packer, &shared).unwrap();
    let without = STANDARD.encode(packer.finish().unwrap());
    one.consul.put_base64(SHARED, &without);

    show(&one, STARTTLS, &Identity::self_signed(&HOST));
    one.consul.servers().give_lock(LEADER, "node2");
    two.ceph.situation("18.2.7", "one-osd-down");
    two.check();
    two.check().logs(&REFUSAL);
    assert_eq!(logins(&one), 1);
}

#[test]
fn another_host_gets_the_password_in_plain_text_only_if_that_is_allowed() {
    let (mut cluster, _) = cluster_with(PLAIN_LOGIN);
    name_another_host(&mut cluster, PLAIN_LOGIN);
    let advice = ["only over TLS", "smtp.share_petasan_password = true"];
    cluster.check().exits(1).logs(&advice);
    cluster.run(&["test-mail"]).exits(1).logs(&advice);
    assert!(output(&cluster, &["config", "check"]).contains(advice[1]));
    assert_eq!(logins(&cluster), 0);

    cluster.set("smtp.share_petasan_password", "true");
    assert_eq!(cluster.pass(0).len(), 1);
    assert_eq!(logins(&cluster), 1);
}

#[test]
fn another_host_that_needs_no_login_gets_the_alerts_without_the_password() {
    let mut cluster = petasan();
    name_another_host(&mut cluster, PLAIN_LOGIN);
    assert_eq!(cluster.pass(0).len(), 1);
    assert_eq!(logins(&cluster), 0);
}

#[test]
fn another_host_gets_the_password_over_tls_only_with_a_valid_certificate() {
    let (mut cluster, authority) = cluster_with(STARTTLS);
    name_another_host(&mut cluster, STARTTLS);
    let incomplete = authority.intermediate("Issuing CA").issue(&HOST);
    show(&cluster, STARTTLS, &incomplete);
    let run = cluster.check();
    run.exits(1)
        .logs(&["goes back to Issuing CA", "does not send", "intermediate"]);
    assert!(!run.stderr.contains("self-signed"), "{}", run.stderr);
    assert_eq!(logins(&cluster), 0);

    show(&cluster, STARTTLS, &authority.issue(&HOST));
    cluster.run(&["test-mail"]).exits(0);
}

#[test]
fn config_check_warns_of_a_login_without_tls_in_petasans_settings() {
    let (cluster, _) = cluster_with(PLAIN_LOGIN);
    let found = output(&cluster, &["config", "check"]);
    assert!(found.contains("is sent without TLS"), "{found}");
}

#[test]
fn valid_certificate_is_remembered_without_the_state_whichever_command_saw_it() {
    for command in [&["check"][..], &["test-mail"], &["config", "check"]] {
        let (cluster, authority) = cluster_with(STARTTLS);
        fs::create_dir_all(cluster.state_folder()).unwrap();
        show(&cluster, STARTTLS, &authority.issue(&HOST));
        let printed = output(&cluster, command);
        assert!(!printed.contains("not verified"), "{printed}");
        assert_eq!(logins(&cluster), 1);
        remove_state(&cluster);

        show(
            &cluster,
            STARTTLS,
            &Identity::self_signed(&["other.example"]),
        );
        let faults = "is self-signed, and is for other.example, not for 127.0.0.1";
        cluster
            .run(&["test-mail"])
            .exits(1)
            .logs(&REFUSAL)
            .logs(&[faults]);
        cluster.check().logs(&REFUSAL);
        assert_eq!(logins(&cluster), 1);
    }
}

#[test]
fn trial_with_another_state_knows_of_the_valid_certificate() {
    let (mut cluster, authority) = cluster_with(STARTTLS);
    show(&cluster, STARTTLS, &authority.issue(&HOST));
    assert_eq!(cluster.pass(0).len(), 1);
    show(&cluster, STARTTLS, &Identity::self_signed(&HOST));
    cluster.set("state.file", &json!(cluster.state_file()).to_string());
    cluster.without_flags();
    let files = [cluster.config_file(), cluster.folder().join("other.json")];
    let [config, state] = files.each_ref().map(|file| file.to_str().unwrap());
    let run = cluster.run(&["--config", config, "--state", state, "test-mail"]);
    run.exits(1).logs(&REFUSAL);
    assert_eq!(logins(&cluster), 1);
}

#[test]
fn test_mail_withholds_the_password_from_an_invalid_certificate_with_a_broken_state() {
    let (cluster, _) = cluster_with(STARTTLS);
    fs::create_dir_all(cluster.state_folder()).unwrap();
    for name in ["state.json", "verified-servers.json"] {
        fs::write(cluster.state_folder().join(name), "{").unwrap();
    }
    show(&cluster, STARTTLS, &Identity::self_signed(&HOST));
    let run = cluster.run(&["test-mail"]);
    run.exits(1).logs(&["the password was not sent"]);
    assert_eq!(logins(&cluster), 0);

    // Broken files must not hold alerts back.
    cluster.check();
    assert!(!cluster.relay.mails().is_empty());
}
