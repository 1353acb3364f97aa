//! Mistakes in the settings.

use std::fs;

use crate::support::bad_input::{PASSWORD, carry_out, case, osd_down, secret};
use crate::support::cluster::Cluster;

/// A mistake in the settings disables one setting, and no alert is lost.
#[test]
fn bad_config_is_reported() {
    let set = |input: &str, key: &'static str, value: &'static str, says: &[&str]| {
        let name = key.rsplit('.').next().unwrap();
        let parts: Vec<&str> = ["petanotify.toml: line", name]
            .iter()
            .chain(says)
            .copied()
            .collect();
        case(input, 78, &parts, move |cluster| cluster.set(key, value))
    };
    let text = |input: &str, before: &'static str, after: &'static str, says: &[&str]| {
        let parts: Vec<&str> = ["petanotify.toml: line"]
            .iter()
            .chain(says)
            .copied()
            .collect();
        case(input, 78, &parts, move |cluster| {
            cluster.write_config_around(before, after)
        })
    };
    let with_login = |mode| {
        move |cluster: &mut Cluster| {
            cluster.set("smtp.username", "\"storage\"");
            cluster.set("smtp.allow_plain_login", "true");
            secret(cluster, mode);
        }
    };
    let cases = [
        text(
            "no setting",
            "nonsense\n",
            "",
            &["1: this is no setting and left out"],
        ),
        text(
            "a key twice",
            "[notify]\nrecovery = true\nrecovery = false\n",
            "",
            &["3, notify.recovery: this key is there twice"],
        ),
        text(
            "unknown key",
            "[notify]\nrecover = true\n",
            "",
            &["2, notify.recover: unknown key, ignored", "notify.recovery"],
        ),
        text(
            "unknown section",
            "[check.osds]\nenabled = true\n",
            "",
            &["1, check.osds: unknown section, ignored"],
        ),
        case(
            "a secret in the file itself",
            78,
            &["petanotify.toml", "smtp.password", "password_file"],
            |cluster| {
                cluster.set("smtp.password", &format!("\"{PASSWORD}\""));
            },
        ),
        set(
            "a number out of range",
            "smtp.max_attempts",
            "0",
            &["cannot be used", "1 to 525600"],
        ),
        set(
            "warn above critical",
            "checks.capacity.warn_percent",
            "90",
            &["90 is above critical_percent (85)"],
        ),
        set(
            "a duration without a unit",
            "notify.remind_every",
            "24",
            &["a duration such as"],
        ),
        set(
            "a word that is none",
            "smtp.hello",
            "\"a b\"",
            &["a host name"],
        ),
        set(
            "a bad sender",
            "smtp.from",
            "\"storage at example.org\"",
            &["storage at example.org"],
        ),
        text(
            "a second recipient that is none",
            "",
            "\n[[recipient]]\naddress = \"ops at example.org\"\n",
            &["ops at example.org", "is no mail address"],
        ),
        text(
            "a recipient without address",
            "",
            "\n[[recipient]]\nchecks = [\"osds\"]\n",
            &["left out, because it has no address"],
        ),
        case(
            "an unknown check of a recipient",
            78,
            &["petanotify.toml", "checks", "disks", "osds"],
            |cluster| {
                cluster.recipient_for("a@example.org", "[\"disks\"]");
            },
        ),
        case(
            "a login that would go out without TLS",
            78,
            &["petanotify.toml", "username", "so there is no login"],
            |cluster| {
                cluster.set("smtp.username", "\"storage\"");
                secret(cluster, 0o600);
            },
        ),
        case(
            "no token file",
            78,
            &["petanotify.toml", "token_file", "No such file"],
            |cluster| {
                cluster.set("consul.token_file", "\"gone\"");
            },
        ),
    ];
    carry_out(
        "configuration",
        &cases,
        |cluster| osd_down(cluster),
        |cluster| {
            let mails = cluster.relay.mails();
            let alert = mails.iter().find(|mail| mail.subject().contains("osd.1"));
            let body = alert.expect("the alert arrives").text();
            assert!(
                body.contains("configuration has an error. See: petanotify config check"),
                "{body}"
            );
        },
    );

    let without_alerts = [
        case(
            "no file at `--config`",
            78,
            &["petanotify.toml", "--config"],
            |cluster| {
                fs::remove_file(cluster.config_file()).unwrap();
            },
        ),
        case(
            "no file at `$PETANOTIFY_CONFIG`",
            78,
            &["gone.toml", "PETANOTIFY_CONFIG"],
            |cluster| {
                cluster.without_flags();
                cluster.env("PETANOTIFY_CONFIG", "gone.toml");
            },
        ),
        case(
            "no password file",
            78,
            &["petanotify.toml", "password_file", "No such file"],
            move |cluster| {
                with_login(0o600)(cluster);
                fs::remove_file(cluster.folder().join("password")).unwrap();
            },
        ),
        case(
            "an empty password file",
            78,
            &["petanotify.toml", "password_file", "empty"],
            move |cluster| {
                with_login(0o600)(cluster);
                cluster.file("password", "", 0o600);
            },
        ),
    ];
    carry_out(
        "configuration without a way to mail",
        &without_alerts,
        |cluster| osd_down(cluster),
        |cluster| {
            assert!(cluster.relay.connections().is_empty());
        },
    );
}

#[test]
fn doubtful_config_causes_a_warning() {
    let cases = [case(
        "a password file that everybody may read",
        0,
        &["warning", "password", "chmod 6"],
        |cluster| {
            cluster.relay.require_login("storage", PASSWORD);
            cluster.set("smtp.username", "\"storage\"");
            cluster.set("smtp.allow_plain_login", "true");
            secret(cluster, 0o644);
        },
    )];
    carry_out(
        "configuration, warnings",
        &cases,
        |cluster| osd_down(cluster),
        |cluster| {
            assert_eq!(cluster.relay.mails().len(), 1);
        },
    );
}
