//! Which mail servers get the password from PetaSAN's settings.

use std::fs;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::support::certificates::{Authority, Identity};
use crate::support::cluster::Cluster;
use crate::support::petasan::{PASSWORD, mail_settings, petasan};
use crate::support::relay::Tls;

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

const OTHER_KEY: [&str; 2] = [
    "another key than at the last login",
    "password was not sent",
];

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

        show(&cluster, security, &old);
        cluster.run(&["test-mail"]).exits(1).logs(&OTHER_KEY);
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
