//! `config check` reports each kind of failure once, with advice. It sends nothing and leaves
//! nothing behind.

use std::io::Write as _;
use std::net::TcpListener;
use std::{fs, thread};

use fs2::FileExt as _;
use serde_json::{Value, json};

use crate::support::ceph::{Behaviour, Query, recorded, tree_of};
use crate::support::certificates::{Authority, Identity};
use crate::support::cluster::{Cluster, Run, chmod, require_root};
use crate::support::consul::{Consul, Fault as ConsulFault};
use crate::support::relay::{Fault, Relay, Stage, Tls, fault_reply};
use crate::support::short_timeout::with_short_timeout;
use crate::support::socket::closed_port;

const PASSWORD: &str = "correct-horse-battery";

struct Found {
    run: Run,
    checks: Vec<Value>,
}

impl Found {
    #[track_caller]
    fn by(cluster: &Cluster) -> Found {
        let run = cluster.run(&["config", "check", "--json"]);
        assert_eq!(run.stderr, "", "the account goes to standard output");
        let document = run.json();
        assert_eq!(document["version"], 1);
        assert_eq!(document["ok"], run.code == Some(0));
        let checks = document["checks"].as_array().unwrap().clone();
        for check in &checks {
            let advice = check["advice"].as_str();
            assert_eq!(advice.is_none(), check["outcome"] == "ok", "{check}");
        }
        Found { run, checks }
    }

    /// Returns the finding with this section and name, preferably one that is not ok.
    #[track_caller]
    fn at(&self, section: &str, name: &str) -> &Value {
        let is_it = |check: &&Value| check["section"] == section && check["name"] == name;
        let all: Vec<&Value> = self.checks.iter().filter(is_it).collect();
        let bad = all.iter().find(|check| check["outcome"] != "ok");
        bad.or(all.first())
            .unwrap_or_else(|| panic!("no {section} {name} in {:#?}", self.checks))
    }

    /// Asserts that nothing but this failed, with `detail` in its detail and `lines` in its advice.
    #[track_caller]
    fn only_failure(&self, section: &str, name: &str, detail: &str, lines: &[&str]) -> &Self {
        self.run.exits(1);
        let failed: Vec<String> = self
            .checks
            .iter()
            .filter(|check| check["outcome"] == "failed")
            .map(|check| format!("{} {}", check["section"], check["name"]))
            .collect();
        assert_eq!(failed, [format!("\"{section}\" \"{name}\"")]);
        self.told(section, name, "failed", detail, lines)
    }

    #[track_caller]
    fn exits(&self, code: i32) -> &Self {
        self.run.exits(code);
        self
    }

    #[track_caller]
    fn advises(&self, section: &str, name: &str, words: &str) -> &Self {
        let advice = self.at(section, name)["advice"].to_string();
        assert!(advice.contains(words), "{advice}");
        self
    }

    #[track_caller]
    fn told(
        &self,
        section: &str,
        name: &str,
        outcome: &str,
        detail: &str,
        lines: &[&str],
    ) -> &Self {
        let check = self.at(section, name);
        assert_eq!(check["outcome"], outcome, "{check:#}");
        let words = check["detail"].as_str().unwrap();
        assert!(words.contains(detail), "no {detail:?} in {check:#}");
        let advice: Vec<&str> = check["advice"].as_str().unwrap_or("").lines().collect();
        for line in lines {
            assert!(advice.contains(line), "no line {line:?} in {check:#}");
        }
        self
    }
}

/// Returns a healthy cluster whose mail server wants TLS and a login.
fn cluster() -> Cluster {
    let mut cluster = Cluster::new();
    let authority = Authority::new("A private CA");
    let identity = authority.issue(&["relay.test", "127.0.0.1"]);
    cluster.relay.use_tls(Tls::Upgrade {
        config: identity.server(),
        offered: true,
    });
    cluster.relay.require_login("storage", PASSWORD);
    let ca = cluster.file("ca.pem", &authority.pem(), 0o644);
    let password = cluster.file("password", PASSWORD, 0o600);
    let conf = cluster.file("ceph.conf", "[global]\n", 0o644);
    let keyring = cluster.file("keyring", "[client.petanotify]\n", 0o600);
    for (key, path) in [
        ("smtp.ca_file", ca),
        ("smtp.password_file", password),
        ("ceph.conf", conf),
        ("ceph.keyring", keyring),
    ] {
        cluster.set(key, &format!("{:?}", path.display().to_string()));
    }
    cluster.set("smtp.security", "\"starttls\"");
    cluster.set("smtp.username", "\"storage\"");
    cluster.set("ceph.name", "\"client.petanotify\"");
    systemctl(&cluster, TIMER, PASS);
    cluster.ceph.further("osd dump", &map_with_ports(&[]));
    cluster
}

/// Returns an `osd dump` in which osd.0 has the first port, and so on.
fn map_with_ports(ports: &[u16]) -> Value {
    let osd = |(id, port)| {
        let addresses = json!({"addrvec": [{"addr": format!("127.0.0.1:{port}")}]});
        json!({"osd": id, "up": 1, "public_addrs": addresses})
    };
    json!({"osds": ports.iter().enumerate().map(osd).collect::<Value>()})
}

#[test]
fn host_whose_osd_does_not_greet_is_a_warning() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (open, closed) = (listener.local_addr().unwrap().port(), closed_port());
    thread::spawn(move || {
        let mut streams = listener.incoming();
        streams.try_for_each(|it| it?.write_all(b"ceph v027"))
    });
    let cluster = cluster();
    cluster.ceph.osds(tree_of(&["node1", "node2"], 1, &[]));
    let check = |map: Value| {
        cluster.ceph.further("osd dump", &map);
        Found::by(&cluster)
    };

    check(map_with_ports(&[open, open])).told("ceph", "ports", "ok", "of 2 hosts answer", &[]);
    let silent = format!("1 of 2 hosts: osd.1 on node2 (127.0.0.1:{closed})");
    check(map_with_ports(&[open, closed]))
        .exits(0)
        .told("ceph", "ports", "warning", &silent, &[])
        .advises("ceph", "ports", "6800-7568");
    check(json!("no map")).told("ceph", "ports", "note", "ceph osd dump", &[]);
}

const TIMER: &str =
    "LoadState=loaded\nActiveState=active\nSubState=waiting\nUnitFileState=enabled\n";

const PASS: &str = "LoadState=loaded\nActiveState=inactive\nResult=success\n\
                    InactiveExitTimestamp=Mon 2026-11-23 08:01:07 UTC\n";

/// Installs a `systemctl` that prints these properties.
fn systemctl(cluster: &Cluster, timer: &str, service: &str) {
    let script = format!(
        "#!/bin/sh\nPATH=/bin:/usr/bin\ncase $2 in\n\
         *.timer) cat <<'END'\n{timer}END\n;;\n*) cat <<'END'\n{service}END\n;;\nesac\n"
    );
    cluster.install(&cluster.ceph.bin().join("systemctl"), &script);
}

#[test]
fn healthy_setup_prints_a_line_per_item_without_side_effects() {
    let mut cluster = cluster();
    cluster.recipients(&["ops@example.org", "night@example.org"]);
    let run = cluster.run(&["config", "check"]);
    assert_eq!(run.exits(0).stderr, "");
    let config = cluster.config_file().display().to_string();
    let lines: Vec<&str> = run.stdout.lines().collect();
    let expected = [
        format!("ok       config    file       {config}"),
        "ok       ceph      cluster    4 OSDs, 4 up, ".to_owned(),
        "note     ceph      disks      Ceph lists no disks, so their health (SMART)".to_owned(),
        "    That is usual".to_owned(),
        format!(
            "ok       consul    agent      http://{}, 5 nodes, 5 alive",
            cluster.consul.address()
        ),
        format!(
            "ok       mail      server     127.0.0.1:{}, TLS 1.3, certificate by A private CA until ",
            cluster.relay.port()
        ),
        format!(
            "ok       state     folder     {}, ",
            cluster.state_file().display()
        ),
        "ok       service   rights     tried as ".to_owned(),
        "ok       service   last run   of Mon 2026-11-23 08:01:07 UTC, complete".to_owned(),
        "ok       timer     timer      starts a run every minute".to_owned(),
        "0 failed, 0 warnings, 8 ok".to_owned(),
    ];
    assert_eq!(lines.len(), expected.len(), "{}", run.stdout);
    for (line, start) in lines.iter().zip(&expected) {
        assert!(line.starts_with(start), "{start}\n{}", run.stdout);
    }
    assert!(lines[5].ends_with(", login as storage, takes 2 of 2 recipients"));

    assert!(cluster.relay.seen().is_empty());
    let connections = cluster.relay.connections();
    assert_eq!(connections.len(), 1);
    let verbs: Vec<&str> = connections[0]
        .commands
        .iter()
        .map(|line| line.split([' ', ':']).next().unwrap())
        .collect();
    assert_eq!(
        verbs,
        [
            "EHLO", "STARTTLS", "EHLO", "AUTH", "MAIL", "RCPT", "RSET", "MAIL", "RCPT", "RSET",
            "QUIT"
        ]
    );
    assert!(cluster.state_names().is_empty(), "nothing is left behind");
    let document = Found::by(&cluster).run.json();
    assert_eq!(document["ok"], true);
    assert_eq!(document["checks"].as_array().unwrap().len(), 9);
    assert_eq!(
        document["checks"][0],
        json!({"section": "config", "name": "file", "outcome": "ok", "detail": config, "advice": null})
    );
}

#[test]
fn config_check_works_during_a_pass() {
    let cluster = cluster();
    cluster.ceph.set_behaviour(
        Query::OsdTree,
        &Behaviour::Wait(recorded("18.2.7/osd-tree.healthy")),
    );
    let pass = cluster.start(&["check"]);
    cluster.ceph.wait_for_waiting(Query::OsdTree);
    cluster.ceph.set_behaviour(
        Query::OsdTree,
        &Behaviour::Answer(recorded("18.2.7/osd-tree.healthy")),
    );
    Found::by(&cluster)
        .exits(0)
        .told("state", "folder", "ok", " free", &[]);
    cluster.ceph.release();
    pass.wait().exits(0);
}

#[test]
fn marks_are_ticks_and_crosses_where_the_terminal_has_them() {
    let mut cluster = cluster();
    cluster.set(
        "consul.address",
        &format!("\"http://127.0.0.1:{}\"", closed_port()),
    );
    let ticks = cluster
        .run(&["--color", "always", "config", "check"])
        .stdout;
    for line in [
        "\x1b[32m✓ \x1b[0mceph      cluster    ",
        "\x1b[31m✗ \x1b[0mconsul    agent      ",
    ] {
        assert!(ticks.contains(line), "{ticks}");
    }
}

#[test]
fn config_mistakes_are_failures_and_do_not_stop_the_probes() {
    let mut cluster = cluster();
    cluster.set("smtp.max_attempts", "0");
    cluster.write_config_around("[notify]\nrecovry = true\n", "");
    let run = cluster.run(&["config", "check"]);
    run.exits(78);
    for words in [
        "smtp.max_attempts: \"0\" cannot be used\n    Write a whole number from 1 to 525600",
        "line 2, notify.recovry: unknown key, ignored\n    Did you mean notify.recovery?",
        "ceph      cluster    ",
        "2 failed",
    ] {
        assert!(run.stdout.contains(words), "{words}:\n{}", run.stdout);
    }
}

#[test]
fn advice_for_a_refused_key_names_the_original_file_and_spares_other_keys() {
    // Returns what follows `-o` in the advice.
    let advised = |cluster: &Cluster| {
        cluster.ceph.fails(13, "[errno 13] RADOS permission denied");
        let said = cluster.check().stderr;
        assert!(said.contains("the current key"), "{said}");
        let (_, rest) = said.split_once("mgr 'allow r' -o ")?;
        Some(rest.split_once(')')?.0.to_owned())
    };
    let (own, other) = (
        "[client.petanotify]\nkey = A\n",
        "[client.admin]\nkey = B\n",
    );
    let (both, usual) = (
        format!("{own}{other}"),
        Some("/etc/ceph/ceph.client.petanotify.keyring"),
    );
    for (name, keys, file) in [
        ("petanotify", own, usual),
        ("admin", other, usual),
        ("petanotify", &both, None),
    ] {
        let mut service = cluster();
        service.unset("ceph.keyring");
        service.unset("ceph.name");
        let copy = service.file(&format!("ceph.client.{name}.keyring"), keys, 0o600);
        service.env(
            "CREDENTIALS_DIRECTORY",
            copy.parent().unwrap().to_str().unwrap(),
        );
        assert_eq!(advised(&service).as_deref(), file, "{name}: {keys}");
    }
    let mut named = cluster();
    let [file, conf] = ["keys", "staging.conf"].map(|it| named.file(it, own, 0o600));
    named.set("ceph.name", "\"client.petanotify\"");
    named.set("ceph.keyring", &format!("{file:?}"));
    named.set("ceph.conf", &format!("{conf:?}"));
    let expected = format!("{} -c {}", file.display(), conf.display());
    assert_eq!(advised(&named), Some(expected));
    named.file("keys", &both, 0o600);
    assert_eq!(advised(&named), None);
    // A file that cannot be read may have any key. Unlike a mode, this stops root too.
    named.set("ceph.keyring", &format!("{:?}", named.folder()));
    assert_eq!(advised(&named), None);
}

#[test]
fn unresponsive_ceph_is_one_line_with_a_hint() {
    const NO_KEY: &str = "[errno 13] RADOS permission denied (error connecting to the cluster)";
    let mut cluster = cluster();
    for (code, words, hint) in [
        (
            13,
            NO_KEY,
            "ceph auth get-or-create client.petanotify mon 'allow r' mgr 'allow r'",
        ),
        (
            13,
            "Error EACCES: access denied",
            "ceph auth caps client.petanotify mon 'allow r' mgr 'allow r'",
        ),
        (1, "timed out", "ceph.conf"),
    ] {
        cluster.ceph.fails(code, words);
        Found::by(&cluster)
            .only_failure("ceph", "cluster", words, &[])
            .advises("ceph", "cluster", hint);
        cluster.check().exits(1).logs(&[words, hint]);
    }
    cluster.ceph.healthy();
    cluster
        .ceph
        .capacity(crate::support::ceph::status(0, 1000, false));
    Found::by(&cluster).exits(0).told(
        "ceph",
        "cluster",
        "warning",
        "no manager is active",
        &["Look with: ceph mgr dump"],
    );

    cluster.ceph.uninstall();
    Found::by(&cluster)
        .only_failure("ceph", "cluster", "cannot run ceph", &[])
        .advises("ceph", "cluster", "ceph-common");

    cluster.set("checks.capacity.enabled", "false");
    cluster.set("checks.osds.enabled", "false");
    cluster.set("checks.health.enabled", "false");
    Found::by(&cluster)
        .exits(0)
        .told("ceph", "cluster", "ok", "not asked", &[]);
}

#[test]
fn unreachable_or_restricted_consul_is_reported() {
    let mut cluster = cluster();
    cluster.consul.require_token("a-token");
    let create = "  consul acl policy create -name petanotify -rules \
                  'node_prefix \"\" { policy = \"read\" } key_prefix \"PetaSAN/\" { policy = \"list\" } \
                  key_prefix \"petanotify/\" { policy = \"write\" } agent_prefix \"\" { policy = \"read\" } \
                  session_prefix \"\" { policy = \"read\" } event_prefix \"petanotify\" { policy = \"write\" } \
                  key_prefix \"PetaSAN/Replication/Failed_Jobs/\" { policy = \"write\" }'";
    let token = "  consul acl token create -description petanotify -policy-name petanotify";
    Found::by(&cluster).only_failure("consul", "agent", "403", &[create, token]);

    cluster.set(
        "consul.address",
        &format!("\"http://127.0.0.1:{}\"", closed_port()),
    );
    Found::by(&cluster)
        .only_failure("consul", "agent", "connection refused", &[])
        .advises("consul", "agent", "pgrep -a consul");

    cluster.set("checks.nodes.enabled", "false");
    Found::by(&cluster).told("consul", "agent", "ok", "not asked", &[]);
}

#[test]
fn nodes_that_are_not_listed_or_cannot_be_read_are_reported() {
    let cluster = cluster();
    cluster.consul.put_base64("PetaSAN/Nodes/node1", "?");
    let get = ["  consul kv get KEY"];
    Found::by(&cluster)
        .exits(0)
        .told("consul", "agent", "warning", "cannot be read", &get);
    for number in 1..=5 {
        cluster
            .consul
            .delete(&format!("PetaSAN/Nodes/node{number}"));
    }
    let none = "Consul holds no key below PetaSAN/Nodes/";
    Found::by(&cluster)
        .only_failure("consul", "agent", none, &[])
        .advises("consul", "agent", "consul.nodes_prefix");
}

#[test]
fn consul_without_a_leader_is_a_warning() {
    let cluster = cluster();
    cluster.consul.lose_leader();
    let peers = ["  consul members"];
    Found::by(&cluster)
        .exits(0)
        .told("consul", "agent", "warning", "without a leader", &peers);
}

#[test]
fn misspelt_host_or_node_is_a_warning() {
    let mut cluster = cluster();
    cluster.ceph.osds(tree_of(&["ceph-a"], 2, &[]));
    cluster.set("checks.osds.hosts", r#"{ "cehp-a" = "nod1" }"#);
    Found::by(&cluster)
        .exits(0)
        .told(
            "ceph",
            "hosts",
            "warning",
            "cehp-a",
            &["The nearest is ceph-a."],
        )
        .told(
            "consul",
            "hosts",
            "warning",
            "nod1",
            &["The nearest is node1."],
        );
}

#[test]
fn mail_that_waits_after_an_error_is_a_warning() {
    let cluster = cluster();
    cluster.relay.refuse("ops@example.org", "451 4.3.0 later");
    cluster.ceph.osds(tree_of(&["node1"], 2, &[1]));
    cluster.check().exits(1);
    cluster.relay.heal();
    let list = ["  petanotify queue list"];
    Found::by(&cluster).told("state", "folder", "warning", "4.3.0 later", &list);
}

#[test]
fn every_kind_of_secret_that_everybody_may_read_is_a_warning() {
    let is_warned = |cluster: &Cluster, name: &str| {
        let stdout = cluster.run(&["config", "check"]).stdout;
        assert!(!stdout.contains("s3cret"), "{stdout}");
        stdout
            .lines()
            .any(|line| line.contains("everybody") && line.contains(name))
    };
    for key in [
        "ceph.keyring",
        "consul.client_key_file",
        "consul.token_file",
    ] {
        let mut cluster = cluster();
        let file = cluster.file("exposed", "s3cret", 0o644);
        cluster.set(key, "\"exposed\"");
        if key == "consul.client_key_file" {
            cluster.set("consul.client_certificate_file", "\"ca.pem\"");
        }
        assert!(is_warned(&cluster, "exposed"), "{key}");
        chmod(&file, 0o640);
        assert!(!is_warned(&cluster, "exposed"), "{key}");
    }

    let mut cluster = cluster();
    let url = format!("\"http://127.0.0.1:{}/s3cret\"", closed_port());
    cluster.set("heartbeat.url", &url);
    cluster.recipient_from_toml(&format!("webhook = {url}"));
    for (mode, is_open) in [(0o644, true), (0o640, false)] {
        chmod(cluster.config_file(), mode);
        assert_eq!(is_warned(&cluster, "heartbeat.url:"), is_open);
        assert_eq!(is_warned(&cluster, ".webhook:"), is_open);
    }
}

#[test]
fn petasan_settings_are_shown_or_reported_missing() {
    let mut cluster = Cluster::petasan();
    let no_server = "there is no mail server in PetaSAN's settings";
    let set = ["Set smtp.host and smtp.from in the configuration, or the mail settings in PetaSAN"];
    let nobody = "no recipients are configured";
    let example = ["  address = \"ops@example.org\""];
    Found::by(&cluster)
        .exits(1)
        .told("mail", "server", "failed", no_server, &set)
        .told("mail", "recipients", "failed", nobody, &example);

    let settings = json!({
        "email_notify_smtp_server": "127.0.0.1",
        "email_notify_smtp_port": cluster.relay.port().to_string(),
        "email_notify_smtp_email": "san@example.org",
        "email_notify_smtp_password": PASSWORD,
        "email_notify_smtp_security": 3,
    });
    cluster.consul.put("PetaSAN/Config", &settings);
    cluster.consul.put_user("admin", "admin@example.org", true);
    cluster.consul.put_user("odd", "no address", true);
    cluster.relay.require_login("san@example.org", PASSWORD);
    let found = Found::by(&cluster);
    assert_eq!(found.run.code, Some(0), "{:#?}", found.checks);
    let of_petasan: String = found
        .checks
        .iter()
        .filter(|check| check["section"] == "petasan")
        .map(ToString::to_string)
        .collect();
    assert!(of_petasan.contains("is no mail address"), "{of_petasan}");
    let server = "without TLS, login as san@example.org, takes 1 of 1 recipient";
    found.told("mail", "server", "ok", server, &[]);
    assert!(!found.run.stdout.contains(PASSWORD));

    // While Consul is down, a pass uses the cached settings.
    cluster.check().exits(0);
    cluster.env("CONSUL_HTTP_ADDR", "http://127.0.0.1:1");
    Found::by(&cluster)
        .told("petasan", "settings", "warning", "going on with those", &[])
        .told("mail", "server", "ok", server, &[]);
    fs::remove_file(cluster.state_folder().join("petasan-import.json")).unwrap();
    Found::by(&cluster).told("petasan", "settings", "failed", "none are kept", &[]);
}

#[test]
fn each_step_to_the_mail_server_can_fail() {
    let mut cluster = cluster();
    let port = cluster.relay.port();
    cluster.set("smtp.port", &closed_port().to_string());
    Found::by(&cluster).only_failure(
        "mail",
        "server",
        "Connection refused",
        &["Nothing answers there: check smtp.host and smtp.port, and the firewalls on the way"],
    );
    cluster.set("smtp.port", &port.to_string());

    cluster.set("smtp.host", "\"no-such-host.invalid\"");
    Found::by(&cluster).only_failure("mail", "server", "no-such-host.invalid", &[]);
    cluster.set("smtp.host", "\"127.0.0.1\"");

    for (stage, words) in [
        (Stage::Greeting, "554 5.7.1 go away"),
        (Stage::Mail, "550 5.7.1 not from you"),
    ] {
        cluster.relay.fault(stage, fault_reply(words));
        Found::by(&cluster).only_failure("mail", "server", words, &[]);
        cluster.relay.heal();
    }

    cluster.file("password", "a-wrong-one", 0o600);
    let found = Found::by(&cluster);
    let login = ["Check smtp.username and the password"];
    found.only_failure("mail", "server", "535", &login);
    assert!(!found.run.stdout.contains("a-wrong-one"));
}

#[test]
fn each_mail_server_is_a_line() {
    let mut cluster = cluster();
    let second = Relay::start();
    second.fault(Stage::Greeting, fault_reply("421 4.3.2 closed for today"));
    cluster.add_relay(&second, "");
    let found = Found::by(&cluster);
    found.only_failure("mail", "server", "421 4.3.2 closed for today", &[]);
    let servers = found.checks.iter().filter(|c| c["name"] == "server");
    assert_eq!(servers.count(), 2);
}

#[test]
fn recipient_is_refused_or_missing_by_name() {
    let mut cluster = cluster();
    cluster.recipients(&["gone@example.org", "ops@example.org"]);
    cluster
        .relay
        .refuse("gone@example.org", "550 5.1.1 no such user");
    let gone = "gone@example.org: 127.0.0.1:";
    let advice = ["Is the address right?"];
    Found::by(&cluster)
        .only_failure("mail", "recipient", gone, &advice)
        .told("mail", "server", "ok", "takes 1 of 2 recipients", &[]);
    cluster.relay.heal();

    cluster.recipients(&[]);
    cluster.recipient_for("ops@example.org", "[\"osds\", \"nodes\"]");
    Found::by(&cluster).exits(0).told(
        "mail",
        "recipients",
        "warning",
        "nobody gets mails about capacity",
        &["  [[recipient]]"],
    );
}

#[test]
fn server_certificate_is_evaluated() {
    let mut cluster = cluster();
    let authority = Authority::new("Another CA");
    cluster.file("ca.pem", &authority.pem(), 0o644);
    let speak = |at: &Cluster, identity: Identity| {
        at.relay.use_tls(Tls::Upgrade {
            config: identity.server(),
            offered: true,
        });
    };
    speak(&cluster, authority.issue_for_days(5, &["127.0.0.1"]));
    let last = "certificate by Another CA until ";
    Found::by(&cluster)
        .exits(0)
        .told("mail", "server", "warning", last, &[])
        .told("mail", "server", "warning", " (5 days left), ", &[]);

    speak(&cluster, authority.issue_expired(&["127.0.0.1"]));
    Found::by(&cluster).only_failure(
        "mail",
        "server",
        "its certificate expired",
        &["Renew it (or is this node's clock wrong?)"],
    );

    speak(&cluster, authority.issue(&["relay.test"]));
    let other = "its certificate is for relay.test, not for 127.0.0.1";
    Found::by(&cluster).only_failure("mail", "server", other, &[]);
    cluster.set("smtp.verify", "false");
    Found::by(&cluster)
        .exits(0)
        .told("mail", "server", "warning", "not verified", &[]);
    cluster.set("smtp.verify", "true");

    speak(
        &cluster,
        Authority::new("Nobody's CA").issue(&["127.0.0.1"]),
    );
    Found::by(&cluster).only_failure("mail", "server", "an authority that is unknown here", &[]);
}

#[test]
fn fallback_is_looked_for_and_not_run() {
    let mut cluster = cluster();
    cluster.set("fallback.command", "[\"sendmail-of-ours\", \"-t\"]");
    Found::by(&cluster).only_failure("mail", "fallback", "sendmail-of-ours", &[]);
    let program = cluster.ceph.bin().join("sendmail-of-ours");
    let ran = cluster.folder().join("ran");
    cluster.install(&program, &format!("#!/bin/sh\n: >{}\n", ran.display()));
    Found::by(&cluster)
        .exits(0)
        .told("mail", "fallback", "ok", "sendmail-of-ours", &[]);
    assert!(!ran.exists());
}

#[test]
fn heartbeat_server_is_probed_without_a_ping() {
    const SECRET: &str = "5ec7e7-uuid";
    let mut cluster = cluster();
    let switch = Consul::start();
    let url = format!("http://{}/{SECRET}", switch.address());
    let file = cluster.file("url", &url, 0o600);
    cluster.set("heartbeat.url_file", &format!("{file:?}"));
    Found::by(&cluster)
        .exits(0)
        .told("heartbeat", "server", "ok", &switch.address(), &[]);
    let asked: Vec<String> = switch.requests().into_iter().map(|r| r.path).collect();
    assert_eq!(asked, ["/"], "a beat would say that a pass was complete");

    let nowhere = format!("http://127.0.0.1:{}/{SECRET}", closed_port());
    cluster.file("url", &nowhere, 0o600);
    let found = Found::by(&cluster);
    found.only_failure("heartbeat", "server", "connection refused", &[]);
    assert!(!found.run.stdout.contains(SECRET));
}

/// healthchecks.io only logs requests to `/log`. The answer shows whether the check exists.
#[test]
fn unknown_healthchecks_url_is_detected_without_a_ping() {
    const CHECK: &str = "5ec7e700-0000-4000-8000-000000000000";
    let mut cluster = cluster();
    let switch = Consul::start();
    let asks = |at: &Cluster| {
        let known = switch.requests().len();
        let found = Found::by(at);
        let requests = switch.requests().into_iter().skip(known);
        (found, requests.map(|r| r.path).collect::<Vec<_>>())
    };
    for (answer, status, words) in [
        ("OK (not found)", 200, "knows no such address"),
        ("not found", 404, "knows no such address"),
        ("invalid url format", 400, "400 Bad Request"),
        ("", 403, "403 Forbidden"),
        ("ambiguous slug", 409, "ambiguous slug"),
    ] {
        let url = format!("http://{}/ping/{CHECK}?rid=7", switch.address());
        let file = cluster.file("url", &url, 0o600);
        cluster.set("heartbeat.url_file", &format!("{file:?}"));
        switch.fault_everywhere(&ConsulFault::Status(status, answer.to_owned()));
        let (found, asked) = asks(&cluster);
        assert_eq!(asked, [format!("/ping/{CHECK}/log")]);
        found.only_failure("heartbeat", "server", words, &[]);
        assert!(!found.run.stdout.contains(CHECK), "{}", found.run.stdout);
    }
    // Here the answer proves nothing: an old release has no `/log`, another one is busy, and with
    // `create=1` the first heartbeat creates the check.
    for (query, status, answer, path) in [
        ("", 404, "<h1>Not Found</h1>", "/log"),
        ("", 200, "OK (rate limited)", "/log"),
        ("", 200, "OK", "/log"),
        ("?create=1", 404, "not found", ""),
    ] {
        let url = format!("http://{}/ping/{CHECK}{query}", switch.address());
        cluster.file("url", &url, 0o600);
        switch.fault_everywhere(&ConsulFault::Status(status, answer.to_owned()));
        let (found, asked) = asks(&cluster);
        found.told("heartbeat", "server", "ok", &switch.address(), &[]);
        match path {
            "" => assert_eq!(asked, ["/"]),
            _ => assert_eq!(asked, [format!("/ping/{CHECK}{path}")]),
        }
    }
}

#[test]
fn hanging_probe_does_not_block_the_others() {
    with_short_timeout([1, 8], |seconds| {
        let mut cluster = cluster();
        for key in ["ceph.timeout", "consul.timeout", "smtp.timeout"] {
            cluster.set(key, &format!("\"{seconds}s\""));
        }
        cluster.ceph.set_behaviour_for_all(&Behaviour::Hang);
        cluster.consul.fault_everywhere(&ConsulFault::Hang);
        cluster.relay.fault(Stage::Rcpt, Fault::Hang);
        let silent = format!("no answer within {seconds} s");
        Found::by(&cluster)
            .exits(1)
            .told("ceph", "cluster", "failed", &silent, &[])
            .told("consul", "agent", "failed", &silent, &[])
            .told(
                "mail",
                "server",
                "failed",
                &format!("no answer within {seconds}s at RCPT"),
                &[],
            )
            .told("state", "folder", "ok", " free", &[]);
    });
}

#[test]
fn state_that_cannot_be_used_is_reported() {
    let cluster = cluster();
    cluster.check().exits(0);
    let lock = fs::File::open(cluster.state_folder().join("state.json.lock")).unwrap();
    lock.lock_exclusive().unwrap();
    Found::by(&cluster)
        .exits(0)
        .told("state", "folder", "ok", " free", &[]);
    drop(lock);

    for unusable in ["{", r#"{"version": 99}"#] {
        fs::write(cluster.state_file(), unusable).unwrap();
        Found::by(&cluster)
            .exits(0)
            .told("state", "file", "warning", "state.json", &[]);
        let left = fs::read_to_string(cluster.state_file()).unwrap();
        assert_eq!(left, unusable, "left as it is");
    }
}

#[test]
#[ignore = "needs root"]
fn folder_that_another_user_owns_is_reported() {
    require_root();
    let mut cluster = cluster();
    for name in ["password", "keyring", "petanotify.toml"] {
        let path = cluster.folder().join(name);
        chmod(path, 0o644);
    }
    cluster.as_nobody();
    let folder = cluster.state_folder().display().to_string();
    Found::by(&cluster)
        .only_failure("state", "folder", "Permission denied", &[])
        .told("state", "folder", "failed", &folder, &[]);
}

#[test]
fn password_that_everybody_may_read_is_a_warning_of_its_own() {
    let cluster = cluster();
    let password = cluster.file("password", PASSWORD, 0o644);
    let file = password.display();
    let groups = std::fs::read_to_string("/etc/group").unwrap();
    let chmod = if groups.contains("\npetanotify:") {
        format!("Run: chgrp petanotify {file} && chmod 640 {file}")
    } else {
        format!("Run: chmod 600 {file}")
    };
    let found = Found::by(&cluster);
    let words = "everybody on this machine may read";
    found
        .exits(0)
        .told("config", "file", "warning", words, &[&chmod]);
    assert!(!found.run.stdout.contains(PASSWORD));
}

#[test]
fn metrics_that_cannot_be_written_are_reported_and_nothing_is_left_behind() {
    let mut cluster = cluster();
    let folder = cluster.folder().join("metrics");
    let file = folder.join("x.prom");
    cluster.set("metrics.textfile", "\"metrics/x.prom\"");
    let cannot = format!("cannot write {}: No such file", file.display());
    let advice =
        ["Is the folder there, and may petanotify's user write to it? See metrics.textfile."];
    Found::by(&cluster).only_failure("metrics", "textfile", &cannot, &advice);

    fs::create_dir(&folder).unwrap();
    fs::write(&file, "of the last pass").unwrap();
    let path = file.display().to_string();
    Found::by(&cluster)
        .exits(0)
        .told("metrics", "textfile", "ok", &path, &[]);
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 1);
    assert_eq!(fs::read_to_string(&file).unwrap(), "of the last pass");
}

#[test]
fn failed_last_pass_is_a_failure_with_its_message() {
    let cluster = cluster();
    let failed = PASS.replace("success", "exit-code\nExecMainStatus=78");
    systemctl(&cluster, TIMER, &failed);
    let journal = "#!/bin/sh\necho cannot use petanotify.toml\n";
    cluster.install(&cluster.ceph.bin().join("journalctl"), journal);
    let words = "of Mon 2026-11-23 08:01:07 UTC, exit status 78: cannot use petanotify.toml";
    let again = ["  systemctl start petanotify.service"];
    Found::by(&cluster).only_failure("service", "last run", words, &again);
}

#[test]
fn inactive_timer_is_a_failure_if_it_should_run() {
    let cluster = cluster();
    let timer = TIMER.replace("=active", "=inactive");
    let start = ["  systemctl enable --now petanotify.timer"];
    let inactive = "petanotify.timer is inactive";
    systemctl(&cluster, &timer, PASS);
    Found::by(&cluster)
        .exits(1)
        .told("timer", "timer", "failed", inactive, &start);
    systemctl(&cluster, &timer.replace("=enabled", "=disabled"), PASS);
    Found::by(&cluster)
        .exits(0)
        .told("timer", "timer", "warning", inactive, &start);
    fs::remove_file(cluster.ceph.bin().join("systemctl")).unwrap();
    let found = Found::by(&cluster);
    found.exits(0);
    found.told("timer", "cron", "warning", "systemd does not run here", &[]);
}

#[test]
fn misspelt_health_code_is_a_warning() {
    let mut cluster = cluster();
    cluster.set("checks.health.ignore", r#"["MON_DISK_LO", "OSD_NEARFULL"]"#);
    let advice = ["The nearest is MON_DISK_LOW."];
    Found::by(&cluster)
        .exits(0)
        .told("config", "ignore", "warning", "called MON_DISK_LO", &advice);
}

#[test]
fn keyring_with_one_key_gives_the_name() {
    let mut cluster = cluster();
    cluster.unset("ceph.name");
    for (keys, is_named) in [
        ("[client.watch]\n\tkey = AQ==\n", true),
        ("[client.watch]\n[client.admin]\n", false),
    ] {
        let keyring = cluster.file("keyring", keys, 0o600);
        cluster.set("ceph.keyring", &format!("{keyring:?}"));
        cluster.check().exits(0);
        let call = cluster.ceph.calls().pop().unwrap();
        assert_eq!(call.contains("--name client.watch"), is_named, "{call}");
    }
}

#[test]
#[ignore = "needs root"]
fn user_is_not_told_to_give_the_service_what_only_they_lack() {
    let mut cluster = cluster();
    let conf = cluster.file("ceph.conf", "", 0o600);
    cluster.set("ceph.conf", &format!("{conf:?}"));
    cluster.ceph.fails(1, "error calling conf_read_file");
    cluster.as_nobody();
    fs::set_permissions(&conf, std::os::unix::fs::PermissionsExt::from_mode(0o000)).unwrap();
    let said = cluster.run(&["config", "check"]).stdout;
    assert!(
        said.contains("sudo petanotify config check") && !said.contains("chgrp"),
        "{said}"
    );
}

#[test]
fn wrong_file_and_missing_standby_are_not_ok() {
    let mut cluster = cluster();
    cluster.set("ha.mode", "\"off\"");
    cluster.set("mail.url", "\"https://wiki.example.org\"");
    let found = Found::by(&cluster);
    assert_eq!(found.checks[0]["outcome"], "failed");
    found.told("ha", "standby", "note", "nobody hears", &[]);
}

#[test]
fn systemctl_that_does_not_answer_is_no_reason_for_cron() {
    let cluster = cluster();
    let hanging = "#!/bin/sh\nexec /bin/sleep 60\n";
    cluster.install(&cluster.ceph.bin().join("systemctl"), hanging);
    let words = "systemctl show petanotify.timer: no answer within 5 s";
    let again = ["  systemctl status petanotify.timer"];
    Found::by(&cluster).told("timer", "timer", "warning", words, &again);
}
