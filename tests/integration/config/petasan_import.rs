//! With an empty configuration on a PetaSAN node, the mail server and the recipients come from
//! PetaSAN's settings.

use std::fs;

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::delivery::webhook::Service;
use crate::support::ceph::status_used;
use crate::support::certificates::Authority;
use crate::support::cluster::{Cluster, mode};
use crate::support::consul::Fault;
use crate::support::petasan::{PASSWORD, mail_settings, petasan};
use crate::support::relay::{Mail, Relay, Stage, Tls, fault_reply};

/// Makes the mail server require TLS and PetaSAN's login, and makes petanotify trust its
/// certificate.
fn secured(cluster: &mut Cluster, implicit: bool) {
    let authority = Authority::new("an authority that the system trusts");
    let config = authority.issue(&["127.0.0.1"]).server();
    cluster.relay.use_tls(if implicit {
        Tls::Implicit(config)
    } else {
        Tls::Upgrade {
            config,
            offered: true,
        }
    });
    cluster.relay.require_login("petasan@example.org", PASSWORD);
    let store = cluster.file("store.pem", &authority.pem(), 0o644);
    cluster.env("SSL_CERT_FILE", store.to_str().unwrap());
}

fn recipients_of(mails: &[Mail]) -> Vec<String> {
    let mut recipients: Vec<String> = mails.iter().flat_map(|mail| mail.to.clone()).collect();
    recipients.sort();
    recipients
}

#[test]
fn empty_configuration_is_complete() {
    let mut cluster = petasan();
    cluster.write_config("");
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    assert_eq!(mails[0].to, ["admin@example.org"]);
    assert_eq!(mails[0].from, "petasan@example.org");
    assert_eq!(mails[0].subject(), "[petasan] 1 OSD down on node2: osd.1");

    // A missing configuration works, too.
    cluster.without_flags();
    let state = cluster.folder().join("elsewhere.json");
    cluster.env("PETANOTIFY_STATE", state.to_str().unwrap());
    // The other nodes know through Consul who was notified.
    assert!(cluster.pass(0).is_empty());
    cluster.ceph.capacity(status_used(61.0));
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn every_kind_of_security_is_understood_as_number_and_as_text() {
    for security in [json!(1), json!("1")] {
        let mut cluster = petasan();
        secured(&mut cluster, true);
        cluster
            .consul
            .put("PetaSAN/Config", &mail_settings(&cluster, &security));
        assert_eq!(cluster.pass(0).len(), 1, "implicit TLS, {security}");
        assert!(cluster.relay.connections()[0].secured);
        assert_eq!(
            cluster.relay.connections()[0].login.as_deref(),
            Some("petasan@example.org")
        );
    }
    for security in [json!(2), json!("2")] {
        let mut cluster = petasan();
        secured(&mut cluster, false);
        cluster
            .consul
            .put("PetaSAN/Config", &mail_settings(&cluster, &security));
        assert_eq!(cluster.pass(0).len(), 1, "STARTTLS, {security}");
        assert!(cluster.relay.connections()[0].secured);
        assert_eq!(
            cluster.relay.connections()[0].login.as_deref(),
            Some("petasan@example.org")
        );
    }
    for security in [json!(4), json!("4")] {
        let cluster = petasan();
        cluster
            .consul
            .put("PetaSAN/Config", &mail_settings(&cluster, &security));
        assert_eq!(cluster.pass(0).len(), 1, "neither, {security}");
        let connection = &cluster.relay.connections()[0];
        assert!(
            !connection.secured && connection.login.is_none(),
            "{connection:?}"
        );
    }
}

#[test]
fn login_without_tls_is_used_if_chosen_in_petasan() {
    for security in [json!(3), json!("3")] {
        let cluster = petasan();
        cluster.relay.require_login("petasan@example.org", PASSWORD);
        cluster
            .consul
            .put("PetaSAN/Config", &mail_settings(&cluster, &security));
        cluster.check().exits(0);
        assert_eq!(cluster.relay.mails().len(), 1);
        let connection = &cluster.relay.connections()[0];
        assert_eq!(
            (connection.secured, connection.login.as_deref()),
            (false, Some("petasan@example.org"))
        );
    }
}

#[test]
fn other_mail_settings_of_the_file_apply_on_top() {
    let mut cluster = petasan();
    secured(&mut cluster, false);
    cluster.env("SSL_CERT_FILE", "/dev/null");
    cluster
        .consul
        .put("PetaSAN/Config", &mail_settings(&cluster, &json!(2)));
    cluster.set("smtp.verify", "true");
    cluster.check().exits(1).logs(&["certificate"]);
    let store = cluster.folder().join("store.pem");
    cluster.set("smtp.ca_file", &format!("\"{}\"", store.display()));
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn any_certificate_is_accepted_as_in_petasan_and_config_check_warns() {
    let mut cluster = petasan();
    secured(&mut cluster, false);
    cluster.env("SSL_CERT_FILE", "/dev/null");
    let settings = mail_settings(&cluster, &json!(2));
    cluster.consul.put("PetaSAN/Config", &settings);
    let run = cluster.check();
    assert!(!run.exits(0).stderr.contains("certificate"), "{run:?}");
    assert_eq!(cluster.relay.take_mails().len(), 1);
    let found = cluster.run(&["config", "check"]).exits(0).stdout.clone();
    assert!(found.contains("not verified"), "{found}");
}

#[test]
fn configured_mail_server_replaces_that_of_petasan() {
    let mut cluster = petasan();
    let other = crate::support::relay::Relay::start();
    cluster.set("smtp.host", "\"127.0.0.1\"");
    cluster.set("smtp.port", &other.port().to_string());
    cluster.set("smtp.security", "\"none\"");
    cluster.set("smtp.from", "\"file@example.org\"");
    cluster.check().exits(0);
    assert!(cluster.relay.mails().is_empty());
    let mails = other.mails();
    assert_eq!(
        (mails[0].from.as_str(), &mails[0].to[..]),
        ("file@example.org", &["admin@example.org".to_owned()][..])
    );
}

#[test]
fn configured_recipients_replace_petasan_users() {
    let mut cluster = petasan();
    cluster.recipients(&["file@example.org"]);
    assert_eq!(recipients_of(&cluster.pass(0)), ["file@example.org"]);
    let found = cluster.run(&["config", "check", "--json"]).stdout;
    assert!(
        found.contains("these get no alerts: admin@example.org"),
        "{found}"
    );
}

#[test]
fn petasan_users_need_notifications_enabled_and_an_address() {
    let cluster = petasan();
    cluster
        .consul
        .put_user("second", "second@example.org", true);
    cluster
        .consul
        .put_user("silent", "silent@example.org", false);
    cluster.consul.put_user("homeless", "", true);
    cluster.consul.put(
        "PetaSAN/Users/old",
        &json!({"name": "old", "user_name": "old", "email": "old@example.org"}),
    );
    cluster.consul.put(
        "PetaSAN/Users/nomail",
        &json!({"name": "nomail", "notfiy": true}),
    );
    assert_eq!(
        recipients_of(&cluster.pass(0)),
        ["admin@example.org", "second@example.org"]
    );
}

#[test]
fn petasan_user_with_an_invalid_address_blocks_no_other() {
    for address in [
        "not an address",
        "a@b@c",
        "x@example.org\r\nBcc: evil@example.org",
        "<>",
    ] {
        let cluster = petasan();
        cluster.consul.put_user("broken", address, true);
        cluster.check().logs(&["broken"]);
        assert_eq!(
            recipients_of(&cluster.relay.take_mails()),
            ["admin@example.org"],
            "{address:?}"
        );
    }
}

#[test]
fn unreadable_petasan_user_blocks_no_other() {
    for broken in ["%%%", "bm90IEpTT04="] {
        let cluster = petasan();
        cluster.consul.put_base64("PetaSAN/Users/broken", broken);
        cluster.check().logs(&["PetaSAN/Users/broken"]);
        assert_eq!(
            recipients_of(&cluster.relay.take_mails()),
            ["admin@example.org"]
        );
    }
}

#[test]
fn alerts_wait_if_no_petasan_user_is_subscribed() {
    let cluster = petasan();
    cluster.consul.put_user("admin", "admin@example.org", false);
    cluster.check().exits(1).logs(&["recipient"]);
    assert_eq!(cluster.queue().len(), 1);
    cluster.consul.put_user("admin", "admin@example.org", true);
    assert_eq!(recipients_of(&cluster.pass(0)), ["admin@example.org"]);
}

#[test]
fn missing_mail_settings_are_reported_and_alerts_wait() {
    let empty = json!({"email_notify_smtp_server": "", "email_notify_smtp_email": "", "email_notify_smtp_port": "",
        "email_notify_smtp_password": "", "email_notify_smtp_security": 1});
    for settings in [
        None,
        Some(json!({"storage_engine": "bluestore"})),
        Some(empty),
    ] {
        let cluster = petasan();
        match &settings {
            None => cluster.consul.delete("PetaSAN/Config"),
            Some(settings) => cluster.consul.put("PetaSAN/Config", settings),
        }
        cluster.check().exits(1).logs(&["smtp"]);
        let waiting = cluster.queue();
        assert_eq!(waiting.len(), 1, "{settings:?}");
        assert_eq!(waiting[0]["to"], "admin@example.org");
        cluster
            .consul
            .put("PetaSAN/Config", &mail_settings(&cluster, &json!(4)));
        assert_eq!(cluster.pass(0).len(), 1);
    }
}

#[test]
fn ports_come_as_text_number_or_not_at_all() {
    let cluster = petasan();
    let mut settings = mail_settings(&cluster, &json!(4));
    settings["email_notify_smtp_port"] = json!(cluster.relay.port());
    cluster.consul.put("PetaSAN/Config", &settings);
    assert_eq!(cluster.pass(0).len(), 1, "a number");

    settings["email_notify_smtp_security"] = json!(2);
    for port in [json!(""), Value::Null] {
        settings["email_notify_smtp_port"] = port;
        cluster.consul.put("PetaSAN/Config", &settings);
        let shown = cluster.run(&["config", "show", "--json"]);
        // The default of STARTTLS.
        assert!(shown.exits(0).stdout.contains("587"), "{shown:?}");
    }
}

#[test]
fn last_good_import_is_used_while_consul_is_down() {
    let cluster = petasan();
    cluster.ceph.healthy();
    cluster.check().exits(0);
    let cache = cluster.state_folder().join("petasan-import.json");
    assert_eq!(mode(&cache), 0o600);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    for fault in [
        Fault::Close,
        Fault::Status(500, "No cluster leader".to_owned()),
        Fault::Status(403, "Permission denied".to_owned()),
    ] {
        cluster.consul.fault_everywhere(&fault);
        cluster.check().exits(1).logs(&["warning", "PetaSAN"]);
    }
    assert_eq!(
        recipients_of(&cluster.relay.take_mails()),
        ["admin@example.org"]
    );
}

#[test]
fn lost_settings_stay_cached_but_cleared_ones_do_not() {
    let cluster = petasan();
    cluster.ceph.healthy();
    cluster.check().exits(0);
    let settings = mail_settings(&cluster, &json!(4));
    let mut emptied = settings.clone();
    emptied["email_notify_smtp_server"] = json!("");
    emptied["email_notify_smtp_email"] = json!("");
    let loses: [(&dyn Fn(), _); 4] = [
        (&|| cluster.consul.delete("PetaSAN/Config"), 1),
        (&|| cluster.consul.put("PetaSAN/Config", &json!("?")), 1),
        (&|| cluster.consul.delete("PetaSAN/Users/admin"), 1),
        (&|| cluster.consul.put("PetaSAN/Config", &emptied), 0),
    ];
    for (number, (lose, mails)) in loses.into_iter().enumerate() {
        cluster.consul.put("PetaSAN/Config", &settings);
        cluster.consul.put_user("admin", "admin@example.org", true);
        cluster.ceph.healthy();
        cluster.check();
        cluster.advance_time(SignedDuration::from_hours(3));
        cluster.check();
        cluster.relay.take_mails();
        lose();
        cluster.ceph.situation("18.2.7", "one-osd-down");
        cluster.check();
        let run = cluster.check();
        assert_eq!(cluster.relay.take_mails().len(), mails, "{number}");
        if mails > 0 {
            run.exits(0).logs(&["warning", "Consul has lost PetaSAN/"]);
        }
    }
}

#[test]
fn import_is_read_stale_without_a_leader() {
    let cluster = petasan();
    cluster.consul.lose_leader();
    cluster.check().exits(0).logs(&["leader"]);
    assert_eq!(
        recipients_of(&cluster.relay.take_mails()),
        ["admin@example.org"]
    );
}

#[test]
fn deleted_petasan_user_is_removed_at_once() {
    let cluster = petasan();
    cluster
        .consul
        .put_user("second", "second@example.org", true);
    cluster.ceph.healthy();
    cluster.check().exits(0);
    cluster.consul.delete("PetaSAN/Users/second");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(
        recipients_of(&cluster.pass(0)),
        ["admin@example.org"],
        "no cache stands before an answer"
    );
}

#[test]
fn broken_cache_is_no_obstacle() {
    let cluster = petasan();
    let cache = cluster.state_folder().join("petasan-import.json");
    fs::write(&cache, "garbage").unwrap();
    cluster.check().exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 1);
    assert!(cluster.pass(0).is_empty());
    let text = fs::read_to_string(&cache).unwrap();
    assert!(
        serde_json::from_str::<Value>(&text).is_ok(),
        "replaced by a good one:\n{text}"
    );

    fs::write(&cache, "garbage").unwrap();
    cluster.consul.fault_everywhere(&Fault::Close);
    cluster.ceph.situation("18.2.7", "two-osds-down");
    cluster
        .check()
        .exits(1)
        .logs(&["petasan-import.json is broken"]);
    assert_eq!(cluster.queue().len(), 1, "the alert waits");
}

#[test]
fn dry_run_writes_no_cache() {
    let cluster = petasan();
    let dry_run = cluster.run(&["check", "--dry-run", "--json"]);
    assert_eq!(
        dry_run.exits(0).json()["alerts"][0]["recipients"],
        json!(["admin@example.org"])
    );
    assert!(
        cluster.state_names().is_empty(),
        "{:?}",
        cluster.state_names()
    );
}

#[test]
fn invalid_sender_is_reported_and_alerts_wait() {
    let cluster = petasan();
    let mut settings = mail_settings(&cluster, &json!(4));
    settings["email_notify_smtp_email"] = json!("petasan\r\nBcc: evil@example.org");
    cluster.consul.put("PetaSAN/Config", &settings);
    cluster
        .check()
        .exits(1)
        .logs(&["PetaSAN's sender, email_notify_smtp_email"]);
    assert_eq!(cluster.queue().len(), 1);
    assert!(cluster.relay.seen().is_empty());
}

#[test]
fn password_appears_in_no_output() {
    let mut cluster = petasan();
    secured(&mut cluster, false);
    cluster
        .consul
        .put("PetaSAN/Config", &mail_settings(&cluster, &json!(2)));
    let hash = "5f4dcc3b5aa765d61d8327deb882cf99";
    let mut said = String::new();
    for wrong in [false, true] {
        if wrong {
            cluster
                .relay
                .require_login("petasan@example.org", "something else");
            cluster.ceph.situation("18.2.7", "two-osds-down");
        }
        for arguments in [
            &["-vv", "check", "--dry-run"][..],
            &["-vv", "check", "--json"],
            &["-vv", "check"],
            &["-vv", "status", "--json"],
            &["-vv", "queue", "list", "--json"],
            &["-vv", "config", "show"],
            &["-vv", "config", "show", "--json"],
        ] {
            let run = cluster.run(arguments);
            said += &(run.stdout + &run.stderr);
        }
    }
    for secret in [PASSWORD, hash, "cGE1NS1vZi1wZXRhc2Fu"] {
        assert!(!said.contains(secret), "{secret} was said:\n{said}");
        for name in cluster.state_names() {
            let text = fs::read_to_string(cluster.state_folder().join(&name)).unwrap();
            assert!(
                !text.contains(secret) || (name == "petasan-import.json" && secret != hash),
                "{secret} stands in {name}"
            );
        }
    }
}

#[test]
fn empty_password_is_tried_and_its_refusal_stops_no_mail() {
    let setups: [fn(&Relay); 4] = [
        |it| it.require_login("petasan@example.org", ""),
        |_| {},
        |it| {
            it.offer_mechanisms("PLAIN LOGIN");
            it.fault(Stage::Auth, fault_reply("535 5.7.8 no"));
        },
        |it| {
            it.offer_mechanisms("PLAIN LOGIN");
            it.fault(Stage::Auth, fault_reply("421 4.7.0 no, and goodbye"));
        },
    ];
    for set_up in setups {
        let cluster = petasan();
        cluster.write_config("");
        let mut settings = mail_settings(&cluster, &json!(3));
        settings["email_notify_smtp_password"] = json!("");
        cluster.consul.put("PetaSAN/Config", &settings);
        set_up(&cluster.relay);
        assert_eq!(cluster.pass(0).len(), 1);
    }
}

/// Adds a phone with these further lines of TOML.
fn add_phone(cluster: &mut Cluster, keys: &str) -> Service {
    let phone = Service::start("ntfy");
    cluster.recipient_from_toml(&(phone.recipient(cluster) + keys));
    phone
}

#[test]
fn phone_is_added_to_the_users_and_an_address_replaces_them() {
    let mut cluster = petasan();
    let phone = add_phone(&mut cluster, "");
    assert_eq!(recipients_of(&cluster.pass(0)), ["admin@example.org"]);
    assert_eq!(phone.take().len(), 1);
    let shown = cluster.run(&["config", "show"]).stdout;
    assert!(shown.contains("admin@example.org"), "{shown}");

    cluster.recipient_with("ops@example.org", "");
    cluster.ceph.capacity(status_used(75.0));
    let mut told = recipients_of(&cluster.pass(0));
    told.dedup();
    assert_eq!(told, ["ops@example.org"]);
}

#[test]
fn users_beside_a_phone_get_mail_while_consul_is_down() {
    let mut cluster = petasan();
    let _phone = add_phone(&mut cluster, "");
    cluster.pass(0);
    cluster.consul.fault_everywhere(&Fault::Close);
    cluster.ceph.capacity(status_used(75.0));
    cluster.check();
    let mails = cluster.relay.take_mails();
    assert!(recipients_of(&mails).contains(&"admin@example.org".to_owned()));
}

#[test]
fn phone_works_alone_if_petasan_lacks_a_mail_server_or_a_user_who_wants_mail() {
    for (has_server, wants_mail) in [(false, false), (true, false), (false, true)] {
        let mut cluster = Cluster::petasan();
        if has_server {
            let settings = mail_settings(&cluster, &json!(4));
            cluster.consul.put("PetaSAN/Config", &settings);
        }
        cluster
            .consul
            .put_user("admin", "admin@example.org", wants_mail);
        cluster.ceph.situation("18.2.7", "one-osd-down");
        let phone = add_phone(&mut cluster, "");
        assert_eq!(cluster.check().exits(0).line_with(&["warning"]), None);
        assert_eq!(phone.take().len(), 1);
        cluster.run(&["config", "check"]).exits(0);
        assert!(cluster.relay.connections().is_empty());
    }
}

#[test]
fn phone_with_after_is_late_only_if_no_user_is_first() {
    let mut cluster = petasan();
    let _phone = add_phone(&mut cluster, "after = \"20m\"");
    let is_warned = || {
        let found = cluster.run(&["config", "check", "--json"]).stdout;
        found.contains("every recipient has after")
    };
    assert!(!is_warned());
    cluster.consul.put_user("admin", "admin@example.org", false);
    assert!(is_warned());
}
