//! Mail servers that answer badly, refuse access or hang.

use std::time::Duration;

use crate::support::bad_input::{arrives_later, carry_out, case, with_login};
use crate::support::certificates::{Authority, Identity};
use crate::support::cluster::Cluster;
use crate::support::relay::{Fault, Stage, Tls, fault_reply};

#[test]
fn bad_smtp_replies_are_reported() {
    let mut cases = Vec::new();
    for stage in Stage::ALL.into_iter().filter(|stage| *stage != Stage::Quit) {
        let mut add = |what: &str, says: &[&str], fault: Fault| {
            let input = format!("{what} at {stage:?}");
            cases.push(case(&input, 1, says, move |cluster| {
                cluster.relay.fault(stage, fault.clone())
            }));
        };
        add(
            "451",
            &["error", "451 4.3.0 not now"],
            fault_reply("451 4.3.0 not now"),
        );
        add(
            "554",
            &["error", "554 5.7.1 never here"],
            fault_reply("554 5.7.1 never here"),
        );
        add(
            "421",
            &["error", "421 4.3.2 shutting down"],
            fault_reply("421 4.3.2 shutting down"),
        );
        add("hangs up", &["error"], Fault::Drop);
        add("garbage", &["error"], Fault::Garbage);
        add("an answer without an end", &["error"], Fault::Flood);
    }
    cases.push(case(
        "hangs up after it took the mail",
        1,
        &["error"],
        |cluster| {
            cluster.relay.fault(Stage::End, Fault::TakeAndDrop);
        },
    ));
    cases.push(case(
        "unknown recipient",
        1,
        &["error", "550 5.1.1 no such user"],
        |cluster| {
            cluster
                .relay
                .refuse("ops@example.org", "550 5.1.1 no such user");
        },
    ));
    carry_out("SMTP", &cases, with_login, arrives_later);
}

#[test]
fn bad_smtp_goodbye_does_not_fail_the_mail() {
    let mut cases = Vec::new();
    for (what, fault) in [
        ("451", fault_reply("451 4.3.0 not now")),
        ("554", fault_reply("554 5.7.1 never here")),
        ("hangs", Fault::Hang),
        ("hangs up", Fault::Drop),
        ("garbage", Fault::Garbage),
        ("one byte a second", Fault::Drip),
    ] {
        cases.push(case(&format!("{what} at Quit"), 0, &[], move |cluster| {
            cluster.relay.fault(Stage::Quit, fault.clone())
        }));
    }
    carry_out("SMTP, good-bye", &cases, with_login, |cluster| {
        assert_eq!(cluster.relay.take_mails().len(), 1);
        assert!(cluster.pass(0).is_empty(), "the mail was taken");
    });
}

#[test]
fn smtp_access_failures_are_reported() {
    let tls = |input: &str, says: &[&str], identity: fn() -> Identity| {
        let parts: Vec<&str> = ["error", "certificate"]
            .iter()
            .chain(says)
            .copied()
            .collect();
        let arrange = move |cluster: &mut Cluster| {
            cluster.relay.use_tls(Tls::Upgrade {
                config: identity().server(),
                offered: true,
            });
        };
        case(input, 1, &parts, arrange)
    };
    let cases = [
        case(
            "nothing listening",
            1,
            &["error", "127.0.0.1:1", "refused"],
            |cluster| cluster.set("smtp.port", "1"),
        ),
        case(
            "no such host",
            1,
            &["error", "no-such-host.invalid"],
            |cluster| {
                cluster.set("smtp.host", "\"no-such-host.invalid\"");
            },
        ),
        case(
            "wrong password",
            1,
            &["error", "535 5.7.8 authentication credentials invalid"],
            |cluster| {
                cluster.file("password", "battery staple\n", 0o600);
            },
        ),
        case("login not offered", 1, &["error", "log"], |cluster| {
            cluster.relay.offer_mechanisms("")
        }),
        case("no mechanism in common", 1, &["error", "log"], |cluster| {
            cluster.relay.offer_mechanisms("GSSAPI NTLM")
        }),
        case(
            "STARTTLS not offered",
            1,
            &["error", "STARTTLS"],
            |cluster| {
                let config = Identity::self_signed(&["127.0.0.1"]).server();
                cluster.relay.use_tls(Tls::Upgrade {
                    config,
                    offered: false,
                });
            },
        ),
        tls("self-signed certificate", &[], || {
            Identity::self_signed(&["127.0.0.1"])
        }),
        tls("certificate of an unknown authority", &[], || {
            Authority::new("unknown").issue(&["127.0.0.1"])
        }),
        case(
            "certificate of another name",
            1,
            &["error", "certificate", "mail.example.net"],
            |cluster| {
                let authority = Authority::new("an authority");
                cluster.file("ca.pem", &authority.pem(), 0o644);
                let config = authority.issue(&["mail.example.net"]).server();
                cluster.relay.use_tls(Tls::Upgrade {
                    config,
                    offered: true,
                });
            },
        ),
        case(
            "expired certificate",
            1,
            &["error", "certificate", "expired"],
            |cluster| {
                let authority = Authority::new("an authority");
                cluster.file("ca.pem", &authority.pem(), 0o644);
                let config = authority.issue_expired(&["127.0.0.1"]).server();
                cluster.relay.use_tls(Tls::Upgrade {
                    config,
                    offered: true,
                });
            },
        ),
        case(
            "TLS where STARTTLS is spoken",
            1,
            &["error", "security"],
            |cluster| cluster.set("smtp.security", "\"tls\""),
        ),
        case(
            "STARTTLS where TLS is spoken",
            1,
            &["error", "{seconds}s"],
            |cluster| {
                cluster.relay.use_tls(Tls::Implicit(
                    Identity::self_signed(&["127.0.0.1"]).server(),
                ));
            },
        )
        .times_out("smtp.timeout"),
        case(
            "login needed, none configured",
            1,
            &["error", "530 5.7.0 authentication required"],
            |cluster| {
                cluster.unset("smtp.username");
                cluster.unset("smtp.password_file");
            },
        ),
        case(
            "no `ca_file`",
            1,
            &["error", "ca_file", "gone.pem"],
            |cluster| cluster.set("smtp.ca_file", "\"gone.pem\""),
        ),
        case(
            "a `ca_file` without certificates",
            1,
            &["error", "ca_file"],
            |cluster| {
                cluster.file("ca.pem", "not PEM\n", 0o644);
            },
        ),
    ];
    carry_out("SMTP, access", &cases, with_login, |cluster| {
        with_login(cluster);
        let port = cluster.relay.port().to_string();
        cluster.relay.offer_mechanisms("PLAIN LOGIN");
        cluster.set("smtp.host", "\"127.0.0.1\"");
        cluster.set("smtp.port", &port);
        arrives_later(cluster);
    });
}

#[test]
fn hanging_server_costs_only_one_timeout() {
    let mut cluster = Cluster::new();
    with_login(&mut cluster);
    cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
    cluster.relay.fault(Stage::Greeting, Fault::Hang);
    cluster.set("smtp.timeout", "\"1s\"");
    let begun = std::time::Instant::now();
    cluster.check().exits(1);
    assert!(begun.elapsed() >= Duration::from_secs(1));
    assert_eq!(cluster.relay.connections().len(), 1, "asked once a pass");
    assert_eq!(cluster.queue().len(), 3);
}
