//! Logins with an access token: how petanotify gets and uses one, and its errors without one.

use std::fs;

use jiff::{SignedDuration, Timestamp};

use crate::support::certificates::Authority;
use crate::support::cluster::Cluster;
use crate::support::relay::{Mail, Relay, Stage, fault_reply};
use crate::support::short_timeout::with_short_timeout;
use crate::support::token_endpoint::{CLIENT, Fault, SCOPE, TokenEndpoint};

const USER: &str = "storage@example.org";
const SECRET: &str = "abc8Q~s3cret.of_the-app";

/// Returns a cluster with a failed OSD and a mail server that accepts only a token.
fn cluster() -> (Cluster, TokenEndpoint) {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    let tokens = TokenEndpoint::start(SECRET);
    cluster.relay.require_token(USER, &TokenEndpoint::token());
    cluster.set("smtp.username", &format!("{USER:?}"));
    cluster.set("smtp.allow_plain_login", "true");
    for (key, value) in [
        ("token_url", tokens.url().as_str()),
        ("client_id", CLIENT),
        ("client_secret_file", "secret"),
        ("scope", SCOPE),
    ] {
        cluster.set(&format!("smtp.oauth2.{key}"), &format!("{value:?}"));
    }
    cluster.file("secret", &format!("{SECRET}\n"), 0o600);
    (cluster, tokens)
}

#[test]
fn mail_is_sent_with_a_freshly_fetched_token() {
    for mechanisms in ["LOGIN XOAUTH2", "OAUTHBEARER XOAUTH2", "PLAIN OAUTHBEARER"] {
        let (mut cluster, tokens) = cluster();
        cluster.recipients(&["a@example.org", "b@example.org"]);
        cluster.relay.offer_mechanisms(mechanisms);
        assert_eq!(cluster.pass(0).len(), 2);
        assert_eq!(cluster.relay.connections()[0].login.as_deref(), Some(USER));
        let forms = tokens.forms();
        assert_eq!(forms.len(), 1, "one for all mails");
        let mut names: Vec<&String> = forms[0].keys().collect();
        names.sort();
        assert_eq!(names, ["client_id", "client_secret", "grant_type", "scope"]);
        cluster.check().exits(0).is_silent();
        assert_eq!(tokens.forms().len(), 1, "none without a mail");
        cluster.assert_no_secret_leaks(&[SECRET, "t0ken"]);
    }
}

#[test]
fn token_endpoint_is_verified_with_system_authorities() {
    let (mut cluster, tokens) = cluster();
    let authority = Authority::new("the system's");
    tokens.use_tls(authority.issue(&["127.0.0.1"]).server());
    cluster.set("smtp.oauth2.token_url", &format!("{:?}", tokens.url()));
    let store = cluster.file("ca.pem", &Authority::new("another").pem(), 0o644);
    cluster.env("SSL_CERT_FILE", store.to_str().unwrap());
    let told = "/tenant/oauth2/v2.0/token: TLS: its certificate ";
    cluster
        .check()
        .exits(1)
        .logs(&["no token from https://127.0.0.1:", told]);
    assert!(tokens.forms().is_empty());
    cluster.file("ca.pem", &authority.pem(), 0o644);
    assert_eq!(cluster.pass(0).len(), 1);
}

#[test]
fn refresh_token_is_used_and_its_file_is_unchanged() {
    let (mut cluster, tokens) = cluster();
    tokens.want_refresh_token("1//0refresh");
    cluster.unset("smtp.oauth2.scope");
    cluster
        .check()
        .exits(1)
        .logs(&["invalid_scope", "AADSTS1002012"]);
    let credentials = cluster.folder().join("credentials");
    fs::create_dir(&credentials).unwrap();
    cluster.env("CREDENTIALS_DIRECTORY", credentials.to_str().unwrap());
    let file = cluster.file(
        "credentials/smtp-oauth2-refresh-token",
        "1//0refresh\n",
        0o400,
    );
    assert_eq!(cluster.pass(0).len(), 1, "what is new is tried at once");
    assert_eq!(fs::read_to_string(file).unwrap(), "1//0refresh\n");
    cluster.assert_no_secret_leaks(&["0refresh", "a newer one"]);
    tokens.want_refresh_token("another");
    let check = cluster.run(&["config", "check"]);
    for words in [
        "invalid_grant: AADSTS70008: ",
        "The refresh token is not valid any more",
    ] {
        assert!(check.exits(1).stdout.contains(words), "{}", check.stdout);
    }
}

#[test]
fn token_refusal_is_quoted_and_not_retried_in_every_pass() {
    type Sicken = fn(&mut Cluster, &TokenEndpoint);
    // The fault, the error message, and the number of requests to the endpoint.
    let table: [(Sicken, &[&str], usize); 6] = [
        (
            |cluster, _| drop(cluster.file("secret", "wr0ng~secret", 0o600)),
            &[
                "/tenant/oauth2/v2.0/token: 401 invalid_client: AADSTS7000215: Invalid client secret provided. ",
            ],
            1,
        ),
        (
            |_, tokens| tokens.fault(Some(Fault::Expired)),
            &[
                "401 invalid_client: AADSTS7000222: ",
                "; the client secret has expired: make a new one in Entra",
            ],
            1,
        ),
        (
            |cluster, _| cluster.set("smtp.oauth2.scope", "\"mail\""),
            &[
                "400 invalid_scope: AADSTS1002012: The provided value for scope mail is not valid; compare smtp.oauth2",
            ],
            1,
        ),
        (
            |cluster, _| cluster.set("smtp.oauth2.client_id", "\"x\""),
            &["400 unauthorized_client: AADSTS700016: "],
            1,
        ),
        (
            |cluster, _| {
                cluster.relay.fault(
                    Stage::Auth,
                    fault_reply("535 5.7.3 Authentication unsuccessful"),
                )
            },
            &[
                "login: 535 5.7.3 Authentication unsuccessful; check smtp.username and whether smtp.oauth2 gives the right to send as it",
            ],
            1,
        ),
        (
            |cluster, _| cluster.set("smtp.username", "\"other@example.org\""),
            &["login: 535 5.7.8 ", "smtp.oauth2 gives the right"],
            1,
        ),
    ];
    for (sicken, told, asked) in table {
        let (mut cluster, tokens) = cluster();
        sicken(&mut cluster, &tokens);
        let run = cluster.check();
        run.exits(1).logs(told);
        assert!(!run.stderr.contains("Trace ID"), "{}", run.stderr);
        cluster.check().exits(1);
        assert_eq!(tokens.forms().len(), asked, "{told:?}");
        assert_eq!(cluster.queue().len(), 1);
        cluster.advance_time(SignedDuration::from_mins(10));
        cluster.check().exits(1);
        assert_eq!(tokens.forms().len(), 2 * asked, "{told:?}");
        cluster.assert_no_secret_leaks(&[SECRET, "wr0ng", "t0ken"]);
    }
}

#[test]
fn endpoint_that_is_down_or_busy_is_like_a_mail_server_that_is_down() {
    with_short_timeout([1, 5], |seconds| {
        for (fault, told) in [
            (Fault::Status(429), "token: 429"),
            (Fault::Status(503), "token: 503"),
            (Fault::Hang, &format!("token: no answer within {seconds} s")),
        ] {
            let (mut cluster, tokens) = cluster();
            if matches!(fault, Fault::Hang) {
                cluster.set("smtp.timeout", &format!("\"{seconds}s\""));
            }
            tokens.fault(Some(fault));
            for _ in 0..2 {
                let run = cluster.check();
                run.exits(1)
                    .logs(&["no token from http://127.0.0.1:", told]);
                for word in ["password", "smtp.username"] {
                    assert!(!run.stderr.contains(word), "{word}: {}", run.stderr);
                }
            }
            assert_eq!(cluster.relay.connections().len(), 2, "each pass tries");
            let second = Relay::start();
            cluster.add_relay(&second, "");
            cluster.check().exits(0);
            assert_eq!(second.take_mails().len(), 1, "{told}");
        }
        let (mut cluster, _) = cluster();
        cluster.set("smtp.oauth2.token_url", "\"http://127.0.0.1:1/token\"");
        cluster.check().exits(1).logs(&[
            "no token from http://127.0.0.1:1/token: connection refused; this node must reach it",
        ]);
    });
}

#[test]
fn no_password_is_tried_beside_a_token() {
    let (mut cluster, tokens) = cluster();
    let password = cluster.file("password", "correct horse", 0o600);
    cluster.set(
        "smtp.password_file",
        &format!("{:?}", password.display().to_string()),
    );
    cluster.relay.offer_mechanisms("PLAIN LOGIN");
    let refusal =
        "the server offers only PLAIN LOGIN, and XOAUTH2 and OAUTHBEARER are what can be used";
    cluster.check().exits(1).logs(&[refusal]);
    cluster.unset("smtp.password_file");
    cluster.relay.offer_mechanisms("PLAIN LOGIN XOAUTH2");
    cluster.relay.fault(
        Stage::Auth,
        fault_reply("535 5.7.3 Authentication unsuccessful"),
    );
    cluster.check().exits(1);
    tokens.fault(Some(Fault::Expired));
    cluster.run(&["queue", "flush"]).exits(1);
    let connections = cluster.relay.connections();
    let mut commands = connections
        .iter()
        .flat_map(|connection| &connection.commands);
    let is_other = |line: &&String| line.starts_with("AUTH") && !line.starts_with("AUTH XOAUTH2");
    assert_eq!(commands.find(is_other), None);
    // A server that accepts only passwords says so, and the error suggests a token.
    cluster.unset_section("smtp.oauth2");
    cluster.set("smtp.password_file", "\"password\"");
    cluster.relay.heal();
    cluster
        .check()
        .exits(1)
        .logs(&["basic authentication is disabled; log in with smtp.oauth2"]);
}

#[test]
fn config_check_fetches_a_token_and_logs_in() {
    let (cluster, tokens) = cluster();
    let check = || {
        let document = cluster.run(&["config", "check", "--json"]).json();
        let checks = document["checks"].as_array().unwrap();
        checks
            .iter()
            .find(|check| check["section"] == "mail")
            .unwrap()
            .clone()
    };
    let good = check();
    assert_eq!(good["outcome"], "ok", "{good}");
    let detail = good["detail"].as_str().unwrap();
    assert!(
        detail.ends_with(", login as storage@example.org, takes 1 of 1 recipient"),
        "{detail}"
    );
    assert_eq!(tokens.forms().len(), 1);
    assert!(cluster.relay.seen().is_empty());
    tokens.fault(Some(Fault::Expired));
    let expired = check();
    assert_eq!(expired["outcome"], "failed");
    let advice = expired["advice"].as_str().unwrap();
    assert!(
        advice.starts_with("The client secret has expired: make a new one in Entra"),
        "{expired}"
    );
}

/// Returns the output of `status` in one line.
fn status(cluster: &Cluster) -> String {
    let run = cluster.run(&["status"]);
    let words: Vec<&str> = run.exits(0).stdout.split_whitespace().collect();
    words.join(" ")
}

/// The cluster is healthy, so no failed alert reveals the expired login.
#[test]
fn expired_secret_is_reported_by_another_transport_before_the_first_alert() {
    let (mut cluster, tokens) = cluster();
    cluster.ceph.healthy();
    tokens.fault(Some(Fault::Expired));
    cluster.check().logs(&[
        "no alert can leave through 127.0.0.1:",
        "the client secret has expired",
    ]);
    let status = status(&cluster);
    assert!(!status.contains("all is well"), "{status}");
    assert!(status.contains("AADSTS7000222"), "{status}");
    let second = Relay::start();
    cluster.add_relay(&second, "");
    cluster.check();
    for _ in 0..4 {
        cluster.advance_time(SignedDuration::from_mins(6));
        cluster.check();
    }
    cluster.check().exits(1);
    let subjects: Vec<String> = second.take_mails().iter().map(Mail::subject).collect();
    assert_eq!(subjects.len(), 1, "{subjects:?}");
    assert!(
        subjects[0].contains("alerts may not arrive"),
        "{subjects:?}"
    );
    tokens.fault(None);
    for _ in 0..4 {
        cluster.advance_time(SignedDuration::from_mins(16));
        cluster.check();
    }
    cluster.check().exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 1, "the all-clear");
}

#[test]
fn client_secret_that_expires_within_a_week_is_named_once() {
    let (mut cluster, _tokens) = cluster();
    cluster.ceph.healthy();
    for (days, verb) in [(5, "expires"), (-3, "expired")] {
        let day = Timestamp::now() + SignedDuration::from_hours(24 * days);
        let day = day.strftime("%Y-%m-%d");
        cluster.set("smtp.oauth2.secret_expires", &format!("\"{day}\""));
        cluster.check().exits(0);
        cluster.advance_time(SignedDuration::from_mins(16));
        cluster.check().exits(0);
        let status = status(&cluster);
        assert_eq!(status.matches("client secret for").count(), 1, "{status}");
        assert!(status.contains("Create a new client secret"), "{status}");
        assert!(status.contains(&format!("{verb} on {day}")), "{status}");
    }
}
