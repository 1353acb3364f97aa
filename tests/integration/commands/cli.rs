//! The command line: usage, where settings come from, JSON, and what goes to standard output and
//! standard error.

use std::fs::{self, File};
use std::io::{Read as _, pipe};
use std::os::fd::OwnedFd;
use std::os::unix::fs::{MetadataExt as _, chown};
use std::path::Path;
use std::process::Stdio;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::support::ceph::{Behaviour, Query, recorded, status_used, tree_of};
use crate::support::certificates::Authority;
use crate::support::cluster::{Cluster, chmod};
use crate::support::consul::{Consul, MEMBERS};
use crate::support::relay::{Stage, fault_reply};
use crate::support::terminal::Terminal;

#[track_caller]
fn has_keys(value: &Value, keys: &[&str]) {
    let mut found: Vec<&str> = value
        .as_object()
        .expect("an object")
        .keys()
        .map(String::as_str)
        .collect();
    let mut keys = keys.to_vec();
    found.sort_unstable();
    keys.sort_unstable();
    assert_eq!(found, keys, "{value}");
}

/// Asserts that this is an RFC 3339 time in UTC.
#[track_caller]
fn is_utc(value: &Value) -> Timestamp {
    let text = value.as_str().unwrap_or_else(|| panic!("no time: {value}"));
    assert!(text.ends_with('Z'), "{text}");
    text.parse()
        .unwrap_or_else(|error| panic!("{text}: {error}"))
}

fn osd_down() -> Cluster {
    let cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster
}

#[test]
fn wrong_usage_exits_2() {
    let cluster = Cluster::new();
    for arguments in [
        &["chekc"][..],
        &["check", "--jsn"],
        &["check", "now"],
        &["queue", "lst"],
        &["--color", "sometimes", "status"],
        &["-q", "-v", "status"],
        &["--config"],
        &["config"],
    ] {
        let run = cluster.run(arguments);
        run.exits(2);
        assert_eq!(run.stdout, "", "{arguments:?}");
        assert!(
            run.stderr.contains("--help") || run.stderr.contains("Usage"),
            "{}",
            run.stderr
        );
    }
    cluster.run(&["chekc"]).logs(&["check"]);
    cluster.run(&["check", "--jsn"]).exits(2).logs(&["--json"]);
    assert!(cluster.state_names().is_empty());
}

#[test]
fn help_and_version_go_to_stdout() {
    let cluster = Cluster::new();
    cluster.write_config("broken [");
    for arguments in [
        &["--help"][..],
        &["-h"],
        &["check", "--help"],
        &["queue", "list", "--help"],
        &["config", "show", "--help"],
    ] {
        let run = cluster.run(arguments);
        run.exits(0);
        assert!(run.stdout.contains("Usage: petanotify"), "{}", run.stdout);
        assert_eq!(run.stderr, "");
    }
    let version = cluster.run(&["--version"]);
    version.prints(concat!("petanotify ", env!("CARGO_PKG_VERSION"), "\n"));
}

#[test]
fn check_json_has_the_documented_format() {
    let cluster = osd_down();
    cluster.ceph.capacity(status_used(61.0));
    cluster
        .consul
        .fault(MEMBERS, crate::support::consul::Fault::Close);
    let before = Timestamp::now();
    let run = cluster.run(&["check", "--json"]);
    run.exits(1);
    let document = run.json();
    has_keys(
        &document,
        &[
            "version",
            "dry_run",
            "started",
            "duration_ms",
            "checks",
            "impact",
            "alerts",
            "mail",
        ],
    );
    assert_eq!(
        (&document["version"], &document["dry_run"]),
        (&json!(1), &json!(false))
    );
    assert!(is_utc(&document["started"]).as_second() >= before.as_second());
    assert!(document["duration_ms"].is_u64());
    let checks = document["checks"].as_array().unwrap();
    let mut states: Vec<(&str, &str)> = checks
        .iter()
        .map(|check| {
            (
                check["name"].as_str().unwrap(),
                check["state"].as_str().unwrap(),
            )
        })
        .collect();
    states.sort_unstable();
    assert_eq!(
        states,
        [
            ("capacity", "alert"),
            ("health", "ok"),
            ("nodes", "unknown"),
            ("osds", "alert")
        ]
    );
    for check in checks {
        has_keys(check, &["name", "state", "summary", "error"]);
        assert!(!check["summary"].as_str().unwrap().is_empty());
        assert_eq!(
            check["error"].is_string(),
            check["state"] == "unknown",
            "{check}"
        );
    }
    let alerts = document["alerts"].as_array().unwrap();
    assert_eq!(alerts.len(), 2);
    for alert in alerts {
        has_keys(alert, &["check", "kind", "subject", "reason", "recipients"]);
        assert_eq!(
            (&alert["kind"], &alert["recipients"]),
            (&json!("raised"), &json!(["ops@example.org"]))
        );
    }
    assert_eq!(
        document["mail"],
        json!({"sent": 2, "queued": 0, "dropped": 0})
    );
}

#[test]
fn queue_list_json_has_the_documented_format() {
    let cluster = osd_down();
    let empty = cluster.run(&["queue", "list", "--json"]);
    assert_eq!(empty.exits(0).json(), json!({"version": 1, "messages": []}));
    cluster
        .relay
        .refuse("ops@example.org", "550 5.1.1 no such user");
    cluster.check().exits(1);
    let document = cluster.run(&["queue", "list", "--json"]).exits(0).json();
    has_keys(&document, &["version", "messages"]);
    let message = &document["messages"][0];
    has_keys(
        message,
        &[
            "id",
            "check",
            "kind",
            "raised",
            "to",
            "name",
            "subject",
            "attempts",
            "last_attempt",
            "next_attempt",
            "last_error",
        ],
    );
    assert!(!message["id"].as_str().unwrap().is_empty());
    assert_eq!(
        (&message["check"], &message["kind"]),
        (&json!("osds"), &json!("raised"))
    );
    assert_eq!(
        (&message["to"], &message["attempts"]),
        (&json!("ops@example.org"), &json!(1))
    );
    assert_eq!(message["subject"], "[prod] 1 OSD down on node2: osd.1");
    for time in ["raised", "last_attempt", "next_attempt"] {
        is_utc(&message[time]);
    }
    assert!(
        message["last_error"]
            .as_str()
            .unwrap()
            .contains("550 5.1.1 no such user")
    );
}

#[test]
fn queue_list_shows_the_whole_error_and_fits_the_terminal() {
    let mut cluster = osd_down();
    let long = format!("{}@{}.example.org", "a".repeat(60), "b".repeat(50));
    cluster.recipients(&["ops@example.org", &long]);
    let words = format!(
        "451 4.7.1 {}and that is all",
        "please come back later ".repeat(15)
    );
    cluster.relay.fault(Stage::Mail, fault_reply(&words));
    cluster.check().exits(1);
    let run = cluster.run(&["queue", "list"]);
    for part in [&long, &words, "] 1 OSD down on node2: osd.1\n"] {
        let is_there = run.exits(0).stdout.contains(part);
        assert!(is_there, "no {part} in\n{}", run.stdout);
    }
    assert!(!run.stdout.contains('\u{1b}'), "no colours in a pipe");
    let coloured = cluster.run(&["--color", "always", "queue", "list"]);
    assert!(coloured.exits(0).stdout.contains('\u{1b}'));
    let never = cluster.run(&["--color=never", "queue", "list"]);
    assert!(!never.exits(0).stdout.contains('\u{1b}'));

    let terminal = Terminal::new(80, 24);
    let list = terminal.start(&cluster, &["--color=never", "queue", "list"]);
    list.wait().exits(0);
    let seen = terminal.seen();
    assert!(
        seen.lines().all(|line| line.chars().count() <= 80),
        "{seen}"
    );
    let joined: Vec<&str> = seen.split_whitespace().collect();
    assert_eq!(joined.join(" ").matches(&words).count(), 1, "{seen}");
    assert!(seen.contains("  the same error as above"), "{seen}");
}

#[test]
fn status_shows_problems_from_the_state_alone() {
    let mut cluster = osd_down();
    let before = cluster.run(&["status"]);
    assert!(
        !before.exits(0).stdout.is_empty(),
        "says that there has been no pass yet"
    );
    cluster
        .relay
        .refuse("ops@example.org", "451 4.7.1 come back later");
    cluster.check().exits(1);
    let calls = cluster.ceph.calls().len();
    let requests = cluster.consul.requests().len();
    let run = cluster.run(&["status"]);
    assert!(run.stdout.is_ascii(), "{}", run.stdout);
    for part in [
        "1 OSD down",
        "osd.1",
        "node2",
        "1 mail",
        "all 5 nodes are up",
    ] {
        assert!(
            run.exits(0).stdout.contains(part),
            "no {part} in\n{}",
            run.stdout
        );
    }
    let document = cluster.run(&["status", "--json"]).exits(0).json();
    assert_eq!(document["version"], 1);
    assert!(document.to_string().contains("osd"), "{document}");
    let capacity = &document["capacity"];
    let keys = [
        "level",
        "percent",
        "used_bytes",
        "total_bytes",
        "warn_percent",
        "critical_percent",
        "class",
    ];
    has_keys(capacity, &keys);
    assert_eq!(
        (&capacity["level"], &capacity["warn_percent"]),
        (&json!("ok"), &json!(60.0))
    );
    assert_eq!(
        (cluster.ceph.calls().len(), cluster.consul.requests().len()),
        (calls, requests),
        "no cluster call"
    );

    cluster.set("consul.address", "\"http://127.0.0.1:1\"");
    cluster.run(&["status"]).exits(0);
}

#[test]
fn dry_run_shows_the_mails_and_changes_nothing() {
    let cluster = osd_down();
    let dry_run = |options: &[&str]| {
        let run = cluster.run(&[&["check", "--dry-run"], options].concat());
        run.exits(0);
        run
    };
    let screen = dry_run(&[]).stdout;
    for part in ["ops@example.org", "[prod] 1 OSD down on node2: osd.1"] {
        assert!(screen.contains(part), "no {part} in\n{screen}");
    }
    let document = dry_run(&["--json"]).json();
    assert_eq!(document["dry_run"], true);
    assert_eq!(
        document["alerts"][0]["recipients"],
        json!(["ops@example.org"])
    );
    assert_eq!(document["mail"]["sent"], 0);
    assert!(
        cluster.state_names().is_empty(),
        "{:?}",
        cluster.state_names()
    );
    assert!(cluster.relay.connections().is_empty());
    assert_eq!(
        cluster.pass(0).len(),
        1,
        "the pass proper still has it all to tell"
    );

    // The failure moves to another host and does not grow.
    cluster.ceph.osds(tree_of(&["node1", "node2"], 2, &[0]));
    let text = dry_run(&[]).stdout;
    let waits = "ops@example.org: osd.0: began";
    assert!(text.contains(waits), "{text}");
    cluster.advance_time(SignedDuration::from_mins(61));
    let before = cluster.all_state();
    let alert = &dry_run(&["--json"]).json()["alerts"][0];
    assert_eq!(alert["kind"], "updated");
    similar_asserts::assert_eq!(cluster.all_state(), before);
}

#[test]
fn dry_run_works_while_a_pass_is_running() {
    let cluster = osd_down();
    cluster.check().exits(0);
    cluster.relay.take_mails();
    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Wait(recorded("18.2.7/status.healthy")),
    );
    let pass = cluster.start(&["check"]);
    cluster.consul.wait_for_request(MEMBERS);
    let mut dry = cluster.start(&["check", "--dry-run", "--json"]);
    assert!(dry.is_running());
    cluster.ceph.release();
    assert_eq!(dry.wait().exits(0).json()["dry_run"], true);
    pass.wait().exits(0);
}

#[test]
fn dry_run_reports_failed_checks() {
    let cluster = osd_down();
    cluster.ceph.fails(1, "timed out");
    cluster
        .run(&["check", "--dry-run", "--json"])
        .exits(1)
        .logs(&["timed out"]);
}

#[test]
fn pass_prints_nothing_on_stdout_without_a_terminal() {
    let cluster = osd_down();
    cluster.check().prints("");
}

#[test]
fn log_level_can_be_chosen() {
    let cluster = Cluster::new();
    cluster.check().exits(0).is_silent();
    let info = cluster.run(&["-v", "check"]);
    info.exits(0).logs(&["ceph", "ms"]);
    let debug = cluster.run(&["-vv", "check"]);
    assert!(debug.exits(0).stderr.lines().count() >= info.stderr.lines().count());
    for line in info.stderr.lines().chain(debug.stderr.lines()) {
        assert!(line.starts_with("petanotify: "), "{line}");
    }
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.run(&["-q", "check"]).exits(0).is_silent();
    cluster.ceph.fails(1, "timed out");
    cluster
        .run(&["-q", "check"])
        .exits(1)
        .logs(&["petanotify: error: ", "timed out"]);
}

#[test]
fn log_lines_carry_priorities_under_systemd() {
    let cluster = Cluster::new();
    cluster.ceph.fails(1, "timed out");
    let (mut reader, writer) = pipe().unwrap();
    let metadata = File::from(OwnedFd::from(writer.try_clone().unwrap()))
        .metadata()
        .unwrap();
    for (stream, is_journal) in [
        (format!("{}:{}", metadata.dev(), metadata.ino()), true),
        ("1:1".to_owned(), false),
        ("nonsense".to_owned(), false),
    ] {
        let mut command = cluster.command(&["-v", "check"]);
        command
            .env("JOURNAL_STREAM", &stream)
            .stdout(Stdio::null())
            .stderr(writer.try_clone().unwrap());
        Cluster::spawn(command).wait().exits(1);
        let mut said = vec![0; 1 << 16];
        let count = reader.read(&mut said).unwrap();
        let said = String::from_utf8(said[..count].to_vec()).unwrap();
        for line in said.lines() {
            let is_prefixed = ["<3>", "<4>", "<5>", "<6>", "<7>"]
                .iter()
                .any(|prefix| line.starts_with(prefix));
            assert_eq!(is_prefixed, is_journal, "{stream}: {line}");
            assert!(is_prefixed || line.starts_with("petanotify: "), "{line}");
        }
        if is_journal {
            assert!(
                said.lines()
                    .any(|line| line.starts_with("<3>") && line.contains("timed out")),
                "{said}"
            );
            assert!(said.lines().any(|line| line.starts_with("<6>")), "{said}");
        }
    }
}

#[test]
fn broken_pipe_is_no_error() {
    let mut cluster = osd_down();
    cluster.many_recipients(400);
    cluster.set("smtp.port", "1");
    cluster.check().exits(1);
    for arguments in [
        &["queue", "list"][..],
        &["queue", "list", "--json"],
        &["status"],
        &["config", "show"],
        &["--help"],
    ] {
        let (reader, writer) = pipe().unwrap();
        drop(reader);
        let mut command = cluster.command(arguments);
        command.stdout(writer).stderr(Stdio::piped());
        let run = Cluster::spawn(command).wait();
        assert_eq!(
            (run.code, run.stderr.as_str()),
            (Some(0), ""),
            "{arguments:?}"
        );
    }
    for arguments in [&["check"][..], &["-vv", "check"]] {
        let (reader, writer) = pipe().unwrap();
        drop(reader);
        let mut command = cluster.command(arguments);
        command.stdout(Stdio::null()).stderr(writer);
        assert_eq!(
            Cluster::spawn(command).wait().code,
            Some(1),
            "{arguments:?}: nobody reads, the pass goes on"
        );
    }
}

fn shown(cluster: &Cluster, arguments: &[&str]) -> Value {
    let show = [arguments, &["config", "show", "--json"]].concat();
    cluster.run(&show).exits(0).json()
}

fn setting<'a>(document: &'a Value, key: &str) -> &'a Value {
    let settings = document["settings"].as_array().unwrap();
    let found = settings.iter().find(|setting| setting["key"] == key);
    found.unwrap_or_else(|| panic!("no {key} in {document}"))
}

/// Writes a configuration that is recognized by the name of its cluster.
fn named(path: &Path, name: &str) {
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, format!("[cluster]\nname = \"{name}\"\n[smtp]\nhost = \"h\"\nfrom = \"a@b.example\"\n[[recipient]]\naddress = \"a@b.example\"\n"))
        .unwrap();
}

#[test]
fn configuration_is_looked_for_in_order() {
    let mut cluster = Cluster::new();
    cluster.without_flags();
    let folder = cluster.folder().to_owned();
    let path = |name: &str| folder.join(name).to_str().unwrap().to_owned();
    let name = |at: &Cluster, arguments: &[&str]| {
        setting(&shown(at, arguments), "cluster.name")["value"].clone()
    };
    fs::remove_file(cluster.config_file()).unwrap();
    assert_eq!(name(&cluster, &[]), Value::Null, "none of them is needed");
    named(
        &folder.join("home/.config/petanotify/petanotify.toml"),
        "home",
    );
    assert_eq!(name(&cluster, &[]), "\"home\"");
    named(&folder.join("xdg/petanotify/petanotify.toml"), "xdg");
    cluster.env("XDG_CONFIG_HOME", &path("xdg"));
    assert_eq!(name(&cluster, &[]), "\"xdg\"");
    named(&folder.join("systemd/petanotify.toml"), "systemd");
    cluster.env("CONFIGURATION_DIRECTORY", &path("systemd"));
    assert_eq!(name(&cluster, &[]), "\"systemd\"");
    named(&folder.join("env.toml"), "env");
    cluster.env("PETANOTIFY_CONFIG", &path("env.toml"));
    assert_eq!(name(&cluster, &[]), "\"env\"");
    named(&folder.join("flag.toml"), "flag");
    assert_eq!(
        name(&cluster, &["--config", &path("flag.toml")]),
        "\"flag\""
    );
}

#[test]
fn state_path_is_looked_for_in_order() {
    let mut cluster = Cluster::new();
    cluster.as_nobody();
    for name in ["home", "state", "systemd", "xdg", "env", "file", "flag"] {
        let path = cluster.folder().join(name);
        fs::create_dir_all(&path).unwrap();
        if rustix::process::geteuid().is_root() {
            chown(&path, Some(65534), Some(65534)).unwrap();
        }
    }
    cluster.without_flags();
    let folder = cluster.folder().to_owned();
    let path = |name: &str| folder.join(name).to_str().unwrap().to_owned();
    cluster.env("PETANOTIFY_CONFIG", &path("petanotify.toml"));
    let goes_to = |at: &Cluster, arguments: &[&str], expected: &str| {
        at.run(&[arguments, &["check"]].concat()).exits(0);
        let file = folder.join(expected);
        assert!(file.exists(), "no {}", file.display());
        assert_eq!(
            setting(&shown(at, arguments), "state.file")["value"],
            format!("\"{}\"", file.display())
        );
        fs::remove_file(&file).unwrap();
    };
    goes_to(&cluster, &[], "home/.local/state/petanotify/state.json");
    cluster.env("XDG_STATE_HOME", &path("xdg"));
    goes_to(&cluster, &[], "xdg/petanotify/state.json");
    cluster.env("STATE_DIRECTORY", &path("systemd"));
    goes_to(&cluster, &[], "systemd/state.json");
    cluster.set("state.file", &format!("\"{}\"", path("file/of-file.json")));
    goes_to(&cluster, &[], "file/of-file.json");
    cluster.env("PETANOTIFY_STATE", &path("env/of-env.json"));
    goes_to(&cluster, &[], "env/of-env.json");
    goes_to(
        &cluster,
        &["--state", &path("flag/of-flag.json")],
        "flag/of-flag.json",
    );
}

#[test]
fn consul_variables_apply_below_the_config_file() {
    let mut cluster = Cluster::new();
    cluster.consul.require_token("t0ken");
    let file = cluster.file("token", "t0ken\n", 0o600);
    let address = cluster.consul.address();
    cluster.unset("consul.address");

    cluster.env("CONSUL_HTTP_ADDR", &address);
    cluster.env("CONSUL_HTTP_TOKEN", "t0ken");
    cluster.check().exits(0).is_silent();
    cluster.env("CONSUL_HTTP_ADDR", &format!("http://{address}"));
    cluster.env("CONSUL_HTTP_TOKEN", "");
    cluster.env("CONSUL_HTTP_TOKEN_FILE", file.to_str().unwrap());
    cluster.check().exits(0).is_silent();

    cluster.env("CONSUL_HTTP_ADDR", "127.0.0.1:1");
    cluster.env("CONSUL_HTTP_TOKEN_FILE", "/nowhere");
    cluster.env("CONSUL_HTTP_TOKEN", "wrong");
    cluster.set("consul.address", &format!("\"http://{address}\""));
    cluster.set("consul.token_file", &format!("\"{}\"", file.display()));
    cluster.check().exits(0).is_silent();

    let run = cluster.run(&["config", "show"]);
    assert!(
        !run.exits(0).stdout.contains("t0ken\n") && !run.stdout.contains("wrong"),
        "{}",
        run.stdout
    );
}

#[test]
fn consul_client_uses_tls_with_a_client_certificate() {
    let servers = Authority::new("servers");
    let clients = Authority::new("clients");
    let config = servers
        .issue(&["127.0.0.1"])
        .server_for_clients_of(&clients);
    let mut cluster = Cluster::with_consul(Consul::start_tls(config));
    cluster.consul.five_nodes();
    let client = clients.issue_client("petanotify");
    let ca = cluster.file("consul-ca.pem", &servers.pem(), 0o644);
    let certificate = cluster.file("client.pem", client.certificate_pem(), 0o644);
    let key = cluster.file("client.key", &client.key_pem(), 0o600);
    cluster.unset("consul.address");
    let address = format!("https://{}", cluster.consul.address());
    cluster.env("CONSUL_HTTP_ADDR", &address);
    cluster.check().exits(1).logs(&["nodes", "certificate"]);
    cluster.env("CONSUL_CACERT", ca.to_str().unwrap());
    cluster.check().exits(1).logs(&["nodes", "certificate"]);
    cluster.env("CONSUL_CLIENT_CERT", certificate.to_str().unwrap());
    cluster.env("CONSUL_CLIENT_KEY", key.to_str().unwrap());
    cluster.check().exits(0).is_silent();
}

#[test]
fn consul_certificate_errors_are_reported() {
    let servers = Authority::new("servers");
    let client = servers.issue_client("petanotify");
    let ours = servers.pem();
    let other = Authority::new("other").pem();
    let certificate = client.certificate_pem();
    let key = client.key_pem();
    let other_key = servers.issue_client("other").key_pem();
    let broken = "-----BEGIN CERTIFICATE-----\n*\n-----END CERTIFICATE-----\n";
    for (name, authorities, pair, says) in [
        ("127.0.0.1", &*ours, None, ""),
        ("127.0.0.1", &ours, Some((certificate, &*key)), ""),
        ("127.0.0.1", &other, None, "TLS: its certificate "),
        ("elsewhere", &ours, None, "TLS: its certificate is for "),
        ("127.0.0.1", "", None, "contains no certificate in PEM"),
        ("127.0.0.1", broken, None, "contains no certificate in PEM"),
        (
            "127.0.0.1",
            &ours,
            Some((certificate, &*other_key)),
            "can't be used together",
        ),
        (
            "127.0.0.1",
            &ours,
            Some((certificate, certificate)),
            "contains no private key in PEM",
        ),
    ] {
        let server = servers.issue(&[name]).server();
        let mut cluster = Cluster::with_consul(Consul::start_tls(server));
        cluster.consul.five_nodes();
        let address = format!("\"https://{}\"", cluster.consul.address());
        cluster.set("consul.address", &address);
        cluster.file("ca.pem", authorities, 0o644);
        cluster.set("consul.ca_file", "\"ca.pem\"");
        if let Some((first, second)) = pair {
            cluster.file("client.pem", first, 0o644);
            cluster.file("client.key", second, 0o600);
            cluster.set("consul.client_certificate_file", "\"client.pem\"");
            cluster.set("consul.client_key_file", "\"client.key\"");
        }
        match says {
            "" => cluster.check().exits(0).is_silent(),
            says => cluster.check().exits(1).logs(&["nodes", says, "consul."]),
        };
        cluster.set("consul.verify", "false");
        if pair.is_none() {
            cluster.check().exits(0);
        }
    }
}

#[test]
fn config_show_prints_origins_and_masks_secrets() {
    let mut cluster = Cluster::new();
    let password = cluster.file("password", "correct horse\n", 0o600);
    cluster.set("smtp.username", "\"storage\"");
    cluster.set("smtp.security", "\"starttls\"");
    cluster.set("smtp.password_file", &format!("{password:?}"));
    cluster.env("CONSUL_HTTP_TOKEN", "t0ken-of-the-day");
    let document = shown(&cluster, &[]);
    assert_eq!(document["version"], 1);
    let origin = |key: &str| setting(&document, key)["origin"].to_string();
    assert!(
        origin("cluster.name").contains("line"),
        "{}",
        origin("cluster.name")
    );
    assert!(origin("smtp.max_attempts").contains("default"));
    assert!(origin("consul.token_file").contains("CONSUL_HTTP_TOKEN"));
    let text = cluster.run(&["config", "show"]);
    for part in ["smtp.username", "storage", "default", "line"] {
        assert!(
            text.exits(0).stdout.contains(part),
            "no {part} in\n{}",
            text.stdout
        );
    }
    for secret in ["correct horse", "t0ken-of-the-day"] {
        assert!(!text.stdout.contains(secret) && !document.to_string().contains(secret));
    }
}

#[test]
fn systemd_credential_supplies_the_password() {
    let mut cluster = osd_down();
    cluster.relay.require_login("storage", "correct horse");
    fs::create_dir(cluster.folder().join("credentials")).unwrap();
    let credential = cluster.file("credentials/smtp-password", "correct horse\n", 0o400);
    cluster.env(
        "CREDENTIALS_DIRECTORY",
        credential.parent().unwrap().to_str().unwrap(),
    );
    cluster.set("smtp.username", "\"storage\"");
    cluster.set("smtp.allow_plain_login", "true");
    assert_eq!(cluster.pass(0).len(), 1);
    assert_eq!(
        cluster.relay.connections()[0].login.as_deref(),
        Some("storage")
    );
}

#[test]
fn paths_in_the_file_are_relative_to_it() {
    let mut cluster = osd_down();
    cluster.relay.require_login("storage", "correct horse");
    let folder = cluster.folder().join("sub");
    fs::create_dir(&folder).unwrap();
    chmod(&folder, 0o700);
    cluster.file("password", "correct horse\n", 0o600);
    cluster.set("smtp.username", "\"storage\"");
    cluster.set("smtp.allow_plain_login", "true");
    cluster.set("smtp.password_file", "\"password\"");
    let mut command = cluster.command(&["check"]);
    command
        .current_dir(&folder)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    Cluster::spawn(command).wait().exits(0);
    assert_eq!(cluster.relay.mails().len(), 1);
}

#[test]
fn fish_completes_the_names_of_shells() {
    let script = Cluster::new().run(&["completions", "fish"]).stdout;
    assert!(script.contains("-a \"bash zsh fish\""), "{script}");
}

#[test]
fn every_unknown_silence_is_named() {
    Cluster::new()
        .run(&["silence", "end", "7", "8"])
        .exits(1)
        .logs(&["no silence 7"])
        .logs(&["no silence 8"]);
}

#[test]
fn queue_and_silence_alone_list() {
    let cluster = Cluster::for_story();
    cluster
        .run(&["queue"])
        .exits(0)
        .prints("No mail is pending.\n");
    cluster
        .run(&["silence"])
        .exits(0)
        .prints("Nothing is silenced.\n");
}
