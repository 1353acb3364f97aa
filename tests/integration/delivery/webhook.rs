//! Webhooks. The stand-in refuses requests that the documentation of the real service does not
//! allow.

use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::support::ceph::Status;
use crate::support::cluster::Cluster;
use crate::support::consul::{Request, read, respond_with};
use crate::support::lab::{install_recorded_state, lab, lab_for_story, make_healthy, osds};
use crate::support::relay::{self, Stage};
use crate::support::socket::{Closed, Socket, closed_port, listen};

const SECRET: &str = "T0000-B1111-s3cretPart";
/// PagerDuty's keys have 32 characters.
const KEY: &str = "e93facc04764012d7bfb002500d5d1a6";

#[derive(Clone)]
enum Fault {
    /// Answers with this status, headers and body.
    Status(u16, &'static str, &'static str),
}

#[derive(Default)]
struct Script {
    fault: Option<Fault>,
    taken: Vec<Request>,
    is_closing: bool,
}

pub(crate) struct Service {
    format: &'static str,
    address: SocketAddr,
    script: Arc<Mutex<Script>>,
}

impl Service {
    pub(crate) fn start(format: &'static str) -> Self {
        let is_closing = |script: &Mutex<Script>| script.lock().unwrap().is_closing;
        let script = Arc::new(Mutex::new(Script::default()));
        let address = listen("127.0.0.1", &script, is_closing, move |stream, script| {
            serve(Socket::new(stream), format, script)
        });
        Self {
            format,
            address,
            script,
        }
    }

    fn url(&self) -> String {
        match self.format {
            "pagerduty" => format!("http://{}/v2/enqueue", self.address),
            _ => format!("http://{}/{SECRET}", self.address),
        }
    }

    /// Returns the lines of the configuration that make it a recipient.
    pub(crate) fn recipient(&self, cluster: &Cluster) -> String {
        let key = match self.format {
            "ntfy" | "pagerduty" => {
                cluster.file("webhook-key", KEY, 0o600);
                "key_file = \"webhook-key\"\n"
            }
            _ => "",
        };
        let name = format!("url-{}", self.address.port());
        cluster.file(&name, &format!("{}\n", self.url()), 0o600);
        let format = self.format;
        format!("webhook_file = \"{name}\"\nformat = \"{format}\"\n{key}")
    }

    fn fault(&self, fault: Option<Fault>) {
        self.script.lock().unwrap().fault = fault;
    }

    /// Returns the accepted requests since the last call.
    pub(crate) fn take(&self) -> Vec<Request> {
        std::mem::take(&mut self.script.lock().unwrap().taken)
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        self.script.lock().unwrap().is_closing = true;
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(mut socket: Socket, format: &str, script: &Mutex<Script>) -> Result<(), Closed> {
    loop {
        let request = read(&mut socket, 0)?;
        let fault = script.lock().unwrap().fault.clone();
        let (status, headers, body) = match fault {
            Some(Fault::Status(status, headers, body)) => (status, headers, body.to_owned()),
            None if request.method == "GET" => (404, "", String::new()),
            None => match refusal(format, &request) {
                Some((status, words)) => (status, "", words),
                None => {
                    script.lock().unwrap().taken.push(request);
                    match format {
                        "pagerduty" | "teams" => (202, "", String::new()),
                        _ => (200, "", "ok".to_owned()),
                    }
                }
            },
        };
        respond_with(headers, &mut socket, status, body.as_bytes(), body.len())?;
    }
}

fn refusal(format: &str, request: &Request) -> Option<(u16, String)> {
    let header = |name: &str| request.headers.get(name).cloned().unwrap_or_default();
    let path = match format {
        "pagerduty" => "/v2/enqueue".to_owned(),
        _ => format!("/{SECRET}"),
    };
    let refused = |status, words: &str| Some((status, words.to_owned()));
    if request.path != path {
        return refused(404, "no_service");
    }
    if format == "ntfy" {
        let title = header("title");
        let priority = header("x-priority");
        let priorities = ["min", "low", "default", "high", "urgent"];
        return match () {
            () if header("authorization") != format!("Bearer {KEY}") => refused(403, "forbidden"),
            () if request.body.len() >= 4096 => refused(400, "it would become an attachment"),
            () if title.is_empty() || !title.is_ascii() => refused(400, "title"),
            () if !priorities.contains(&priority.as_str()) => refused(400, "priority invalid"),
            () => None,
        };
    }
    let Ok(body) = serde_json::from_slice::<Value>(&request.body) else {
        return refused(400, "invalid_payload");
    };
    if header("content-type") != "application/json" {
        return refused(400, "invalid_payload");
    }
    let is_good = match format {
        "slack" => body["text"].as_str().is_some_and(|text| {
            let is_escaped = !text.contains(['<', '>']);
            is_escaped && !text.is_empty() && text.chars().count() <= 4000
        }),
        "teams" => {
            let card = &body["attachments"][0];
            let blocks = card["content"]["body"].as_array();
            body["type"] == "message"
                && card["contentType"] == "application/vnd.microsoft.card.adaptive"
                && card["content"]["type"] == "AdaptiveCard"
                && card["content"]["version"].is_string()
                && blocks.is_some_and(|blocks| blocks.iter().all(|block| block["text"].is_string()))
                && request.body.len() <= 28 * 1024
        }
        "pagerduty" => {
            let payload = &body["payload"];
            let summary = payload["summary"].as_str().unwrap_or_default();
            let severities = ["critical", "error", "warning", "info"].map(Value::from);
            let is_event = !summary.is_empty()
                && summary.chars().count() <= 1024
                && payload["source"].is_string()
                && severities.contains(&payload["severity"]);
            let has_key = body["dedup_key"]
                .as_str()
                .is_some_and(|key| key.len() <= 255);
            body["routing_key"]
                .as_str()
                .is_some_and(|key| key.len() == 32)
                && has_key
                && (["resolve", "acknowledge"]
                    .iter()
                    .any(|it| body["event_action"] == *it)
                    || (body["event_action"] == "trigger" && is_event))
        }
        _ => body["version"] == 1,
    };
    if is_good {
        return None;
    }
    refused(400, "invalid_payload")
}

/// Returns a cluster with a failed OSD and the recipients ops@example.org and this service.
fn with(service: &Service) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    let recipient = service.recipient(&cluster);
    cluster.recipient_from_toml(&recipient);
    cluster
}

/// Returns the subject and the text of a request, with single blanks.
pub(crate) fn read_by_a_person(format: &str, request: &Request) -> (String, String) {
    let (subject, text) = read_with_line_breaks(format, request);
    (
        subject,
        text.split_whitespace().collect::<Vec<_>>().join(" "),
    )
}

pub(crate) fn read_with_line_breaks(format: &str, request: &Request) -> (String, String) {
    let string = |value: &Value| value.as_str().unwrap().to_owned();
    match format {
        "ntfy" => (
            request.headers["title"].clone(),
            String::from_utf8(request.body.clone()).unwrap(),
        ),
        "slack" => {
            let all = string(&request.json()["text"]);
            let (bold, rest) = all.split_once("\n```\n").unwrap();
            (bold.trim_matches('*').to_owned(), rest.to_owned())
        }
        "teams" => {
            let blocks = &request.json()["attachments"][0]["content"]["body"];
            (string(&blocks[0]["text"]), string(&blocks[1]["text"]))
        }
        "pagerduty" => {
            let payload = &request.json()["payload"];
            let details = &payload["custom_details"];
            (string(&payload["summary"]), string(&details["text"]))
        }
        _ => {
            let body = request.json();
            (string(&body["subject"]), string(&body["text"]))
        }
    }
}

#[test]
fn each_format_gets_an_alert_its_end_and_a_test() {
    for format in ["slack", "teams", "ntfy", "pagerduty", "json"] {
        let service = Service::start(format);
        let cluster = with(&service);
        let mails = cluster.pass(0);
        assert_eq!(mails.len(), 1, "{format}: no mail goes to a webhook");
        let alerts = service.take();
        assert_eq!(alerts.len(), 1, "{format}");
        let (subject, text) = read_by_a_person(format, &alerts[0]);
        assert_eq!(subject, mails[0].subject());
        let whole = mails[0].text().replace("\r\n", "\n");
        let (body, _) = whole.split_once("\n-- \n").unwrap();
        let words: Vec<&str> = body.split_whitespace().collect();
        assert_eq!(text.trim_end_matches("```").trim(), words.join(" "));
        cluster.check().exits(0);
        assert!(service.take().is_empty(), "{format}: nothing is new");

        cluster.ceph.healthy();
        cluster.calms_down();
        let all_clear = cluster.subjects();
        let ends = service.take();
        assert_eq!(ends.len(), 1, "{format}");
        assert_eq!(all_clear, [read_by_a_person(format, &ends[0]).0]);

        cluster.run(&["test-mail"]).exits(0);
        let mut tests = service.take();
        if format == "pagerduty" {
            let end = tests.pop().unwrap().json();
            assert_eq!(end["event_action"], "resolve");
            assert_eq!(end["dedup_key"], tests[0].json()["dedup_key"]);
        }
        assert_eq!(tests.len(), 1, "{format}");
        let (title, test) = read_by_a_person(format, &tests[0]);
        assert_eq!(title, "[prod] test mail from petanotify, way 2 of 2");
        assert!(test.contains("This is a test."), "{test}");
        cluster.assert_no_secret_leaks(&[SECRET, KEY]);
    }
}

#[test]
fn pager_gets_one_event_per_incident_and_always_its_end() {
    let service = Service::start("pagerduty");
    let mut cluster = with(&service);
    cluster.set("notify.recovery", "false");
    cluster.set("notify.remind_every", "\"1h\"");
    assert_eq!(cluster.pass(0).len(), 1);
    cluster.advance_time(SignedDuration::from_hours(2));
    assert_eq!(cluster.pass(0).len(), 1, "a reminder");
    cluster.ceph.healthy();
    cluster.calms_down();
    assert_eq!(cluster.pass(0).len(), 0);
    let events: Vec<Value> = service.take().iter().map(Request::json).collect();
    let actions: Vec<&Value> = events.iter().map(|event| &event["event_action"]).collect();
    assert_eq!(actions, ["trigger", "resolve"]);
    assert_eq!(events[0]["dedup_key"], events[1]["dedup_key"]);
    let key = events[0]["dedup_key"].as_str().unwrap();
    assert!(key.starts_with("prod/"), "{key}");
    assert_eq!(events[0]["payload"]["severity"], "warning");
}

#[test]
fn page_about_a_standstill_ends_before_the_dead_osd_is_replaced() {
    let service = Service::start("pagerduty");
    let mut cluster = lab_for_story();
    let keys = "severity = \"critical\"\nwake = \"today\"\n";
    cluster.recipient_from_toml(&(service.recipient(&cluster) + keys));
    let actions = |status: Status, passes| -> Vec<Value> {
        cluster.ceph.capacity(status.into());
        for _ in 0..passes {
            cluster.advance_time(SignedDuration::from_mins(9));
            cluster.run_minutes(1);
        }
        let events = service.take();
        events
            .iter()
            .map(|it| it.json()["event_action"].clone())
            .collect()
    };
    cluster.ceph.osds(osds(&[4]));
    let groups = [("active+clean", 29), ("active+recovering+degraded", 3)];
    cluster
        .ceph
        .recovering_groups("active+recovering+degraded", 0);
    let stuck = Status::healthy().groups(&groups).missing_objects(111);
    assert_eq!(actions(stuck, 15), ["trigger"]);
    assert_eq!(actions(Status::healthy(), 3), ["resolve"]);
}

#[test]
fn json_format_has_the_fields_that_programs_need() {
    let service = Service::start("json");
    let cluster = with(&service);
    cluster.pass(0);
    let document = service.take()[0].json();
    let names: Vec<&String> = document.as_object().unwrap().keys().collect();
    let expected = [
        "check", "cluster", "codes", "hosts", "incident", "kind", "osds", "pools", "severity",
        "subject", "text", "thread", "time", "urgency", "version",
    ];
    assert_eq!(names, expected);
    for (name, value) in [
        ("check", "osds"),
        ("cluster", "prod"),
        ("kind", "raised"),
        ("severity", "warning"),
    ] {
        assert_eq!(document[name], value, "{name}");
    }
}

#[test]
fn program_gets_the_end_of_an_event_that_people_do_not() {
    let service = Service::start("json");
    let cluster = with(&service);
    cluster.ceph.healthy();
    cluster.pass(0);
    let crashed = Status::healthy().warning("RECENT_CRASH", "3 daemons have recently crashed");
    cluster.ceph.capacity(crashed.into());
    assert_eq!(cluster.run_minutes(17).len(), 1);
    assert_eq!(events(&service, &cluster), ["raised health"]);
    cluster.advance_time(SignedDuration::from_hours(3));
    assert_eq!(cluster.run_minutes(4), [""; 0]);
    assert_eq!(events(&service, &cluster), ["cleared health"]);
    assert_eq!(
        cluster.run(&["status", "--json"]).json()["incidents"],
        json!([])
    );
}

/// Returns `kind check` of each document that the service has taken since the last call. Asserts
/// that `status --json` lists the incident of each alert that is open.
fn events(service: &Service, cluster: &Cluster) -> Vec<String> {
    let status = cluster.run(&["status", "--json"]).json();
    let incidents = status["incidents"].as_array().unwrap();
    service
        .take()
        .into_iter()
        .map(|request| {
            let document = request.json();
            let [kind, check, id] = ["kind", "check", "incident"].map(|it| document[it].as_str());
            let kind = kind.unwrap();
            let check = check.unwrap();
            let id = id.unwrap();
            assert!(id.starts_with(check), "{document}");
            let is_listed = incidents.iter().any(|incident| incident["id"] == id);
            assert!(is_listed || kind == "cleared", "{id}: {incidents:?}");
            format!("{kind} {check}")
        })
        .collect()
}

fn lab_with(service: &Service) -> Cluster {
    let mut cluster = lab();
    cluster.recipients(&[]);
    let recipient = service.recipient(&cluster);
    cluster.recipient_from_toml(&recipient);
    cluster
}

#[test]
fn mailbox_that_looks_like_a_webhook_gets_mail() {
    let mut cluster = lab();
    let address = "teams-20240101@example.org";
    cluster.run(&["test-mail", address]).exits(0);
    assert_eq!(cluster.relay.take_mails()[0].to, [address]);
    cluster.recipients(&[address]);
    cluster.ceph.osds(osds(&[4]));
    assert_eq!(cluster.pass(0)[0].to, [address]);
}

#[test]
fn json_raises_and_clears_each_check() {
    let service = Service::start("json");
    let cluster = lab_with(&service);
    cluster.ceph.osds(osds(&[4]));
    cluster.pass(0);
    assert_eq!(events(&service, &cluster), ["raised osds"]);

    cluster.consul.nodes(5, &[5]);
    cluster.ceph.osds(osds(&[4, 12, 13, 14]));
    cluster.run_minutes(1);
    assert_eq!(events(&service, &cluster), ["raised nodes"]);

    cluster.ceph.osds(osds(&[0, 4, 12, 13, 14]));
    cluster.run_minutes(1);
    assert_eq!(events(&service, &cluster), ["updated osds"]);

    make_healthy(&cluster);
    cluster.run_minutes(5);
    assert_eq!(
        events(&service, &cluster),
        ["cleared nodes", "cleared osds"]
    );
}

#[test]
fn json_clears_a_check_while_another_lasts() {
    let service = Service::start("json");
    let cluster = lab_with(&service);
    cluster.consul.nodes(5, &[5]);
    cluster.ceph.osds(osds(&[4, 12, 13, 14]));
    cluster.pass(0);
    assert_eq!(events(&service, &cluster), ["raised nodes", "raised osds"]);

    cluster.consul.nodes(5, &[]);
    cluster.ceph.osds(osds(&[4]));
    cluster.run_minutes(1);
    cluster.advance_time(SignedDuration::from_hours(1));
    cluster.pass(0);
    assert_eq!(
        events(&service, &cluster),
        ["updated osds", "cleared nodes"]
    );
}

/// The two incidents in `tests/fixtures/state/1.1/paged`.
const INCIDENTS_OF_1_1: [&str; 2] = ["nodes-20260921T141720Z", "osds-20260921T141420Z"];

/// Returns a cluster after its first pass with a state in which release 1.1 has alerted the
/// service.
fn upgraded_with(service: &Service) -> Cluster {
    let cluster = lab_with(service);
    let mails = cluster.run(&["test-mail", "--json"]).stdout;
    let name = &mails[mails.find(&format!("{}-", service.format)).unwrap()..];
    let (name, _) = name.split_once('@').unwrap();
    service.take();
    install_recorded_state(&cluster, "1.1/paged");
    let state = fs::read_to_string(cluster.state_file()).unwrap();
    fs::write(cluster.state_file(), state.replace("HOOK", name)).unwrap();
    cluster.consul.nodes(5, &[5]);
    cluster.ceph.osds(osds(&[4, 12, 13, 14]));
    cluster.run_minutes(1);
    cluster
}

#[test]
fn all_clear_resolves_every_page_of_release_1_1() {
    let service = Service::start("pagerduty");
    let cluster = upgraded_with(&service);
    // A further page in between must not make petanotify forget the old ones.
    cluster.consul.nodes(5, &[1, 5]);
    cluster.ceph.osds(osds(&[0, 1, 2, 4, 12, 13, 14]));
    cluster.run_minutes(1);
    make_healthy(&cluster);
    cluster.run_minutes(5);
    let keys = |requests: &[Request], action: &str| -> Vec<Value> {
        requests
            .iter()
            .map(Request::json)
            .filter(|event| event["event_action"] == action)
            .map(|event| event["dedup_key"].clone())
            .collect()
    };
    let requests = service.take();
    let [nodes, disks] = INCIDENTS_OF_1_1;
    let mut opened = keys(&requests, "trigger");
    assert_eq!(opened.len(), 1);
    opened.push(format!("lab/{nodes}/critical").into());
    opened.push(format!("lab/{disks}/warning").into());
    let resolved = keys(&requests, "resolve");
    assert!(
        opened.iter().all(|key| resolved.contains(key)),
        "{opened:?} {resolved:?}"
    );
}

#[test]
fn incidents_of_release_1_1_keep_their_ids() {
    let service = Service::start("json");
    let cluster = upgraded_with(&service);
    for id in INCIDENTS_OF_1_1 {
        let acknowledged = cluster.run(&["ack", "--json", id]).exits(0).json();
        assert_eq!(acknowledged["incidents"][0]["id"], id);
        assert!(acknowledged["incidents"][0]["ack"].is_object());
    }
    make_healthy(&cluster);
    cluster.run_minutes(5);
    let documents: Vec<Value> = service.take().iter().map(Request::json).collect();
    assert!(documents.iter().all(|it| it["kind"] == "cleared"));
    let cleared: Vec<&Value> = documents.iter().map(|it| &it["incident"]).collect();
    assert_eq!(cleared, INCIDENTS_OF_1_1);
}

/// Returns the seconds until the next attempt, and the last error.
pub(super) fn waits(cluster: &Cluster) -> (i64, String) {
    let document = cluster.run(&["queue", "list", "--json"]).json();
    let queue = document["messages"].as_array().unwrap();
    assert_eq!(queue.len(), 1, "{queue:?}");
    let words = queue[0]["last_error"].as_str().unwrap().to_owned();
    let left = queue[0]["next_attempt"].as_str().map_or(0, |next| {
        let time: Timestamp = next.parse().unwrap();
        time.as_second() - Timestamp::now().as_second()
    });
    (left, words)
}

#[test]
fn rejected_request_is_retried_as_the_service_asks() {
    for (status, headers, body, seconds, told) in [
        (
            429,
            "Retry-After: 600\r\n",
            "rate_limited",
            540..=600,
            "429 Too Many Requests: \"rate_limited\"",
        ),
        (429, "", "", 0..=0, "429 Too Many Requests"),
        (400, "", "", 0..=0, "400 Bad Request; are URL, format"),
        (
            500,
            "",
            "rollup_error",
            0..=0,
            "500 Internal Server Error: \"rollup_error\"",
        ),
        (
            400,
            "",
            "invalid_payload",
            3000..=3600,
            "400 Bad Request: \"invalid_payload\"",
        ),
        (
            404,
            "",
            "no_service",
            0..=0,
            "are URL, format and key still those",
        ),
        (410, "", SECRET, 3000..=3600, "410 Gone: \"(secret)\""),
        (
            302,
            "Location: http://127.0.0.1:1/\r\n",
            "",
            3000..=3600,
            "302 Found; redirects are not followed, so set the address that this one leads to (http://127.0.0.1:1/...)",
        ),
    ] {
        let service = Service::start("slack");
        let cluster = with(&service);
        service.fault(Some(Fault::Status(status, headers, body)));
        assert_eq!(cluster.pass(1).len(), 1, "mail does not wait for it");
        let (left, words) = waits(&cluster);
        assert!(seconds.contains(&left), "{status}: {left} s");
        assert!(words.contains(told), "{words}");
        let found = cluster.run(&["config", "check"]).exits(1).stdout.clone();
        assert!(found.contains("no alert reaches slack-"), "{found}");
        cluster.assert_no_secret_leaks(&[SECRET, KEY]);
        service.fault(None);
        cluster.run(&["queue", "flush"]).exits(0);
        assert_eq!(service.take().len(), 1, "{status}");
        assert!(cluster.queue().is_empty());
    }
}

#[test]
fn dead_mail_server_blocks_no_webhook() {
    let service = Service::start("ntfy");
    let mut cluster = with(&service);
    cluster.relay.fault(Stage::Greeting, relay::Fault::Drop);
    cluster.check().exits(1);
    assert_eq!(service.take().len(), 1);
    let (_, words) = waits(&cluster);
    assert!(!words.contains("ntfy"), "{words}");

    // With a webhook, a missing mail server is no error.
    cluster.unset_section("smtp");
    cluster.recipients(&[]);
    let recipient = service.recipient(&cluster);
    cluster.recipient_from_toml(&recipient);
    cluster.ceph.healthy();
    cluster.calms_down();
    let log = cluster.check().exits(0).stderr.clone();
    assert!(!log.contains("warning"), "{log}");
    assert_eq!(service.take().len(), 1);
    let checks = cluster.run(&["config", "check"]).exits(0).stdout.clone();
    assert!(checks.contains("is there; test-mail tries it"), "{checks}");
    let document = cluster.run(&["test-mail", "--json"]).exits(0).json();
    assert_eq!(document["mails"][0]["outcome"], "accepted");
    assert_eq!(document["from"], Value::Null);
    assert_eq!(
        document["server"],
        format!("http://{}/...", service.address)
    );
}

#[test]
fn message_that_a_gateway_has_timed_out_on_may_have_arrived() {
    let service = Service::start("slack");
    let cluster = with(&service);
    service.fault(Some(Fault::Status(504, "", "")));
    cluster.check();
    service.fault(None);
    cluster.check();
    assert_eq!(service.take().len(), 0);
    assert!(waits(&cluster).0 > 60);
}

#[test]
fn no_mail_goes_to_a_webhook_that_has_left_the_settings() {
    let service = Service::start("slack");
    let mut cluster = with(&service);
    service.fault(Some(Fault::Status(500, "", "")));
    cluster.pass(1);
    // This error keeps the queued message, because the webhook may be missing by mistake.
    cluster.recipients(&["ops@example.org"]);
    cluster.set("smtp.prot", "25");
    assert!(cluster.pass(78).is_empty());
    let (_, words) = waits(&cluster);
    assert!(
        words.contains("the configuration has no such webhook"),
        "{words}"
    );
}

#[test]
fn url_that_only_root_may_read_comes_as_a_credential_of_the_same_name() {
    let service = Service::start("slack");
    let mut cluster = with(&service);
    cluster.as_nobody();
    let name = format!("url-{}", service.address.port());
    cluster.file(&name, &service.url(), 0o000);
    fs::create_dir(cluster.folder().join("credentials")).unwrap();
    let credential = cluster.file(&format!("credentials/{name}"), &service.url(), 0o444);
    // systemd sets this for a service.
    let state = cluster.state_folder();
    cluster.env("STATE_DIRECTORY", state.to_str().unwrap());
    cluster.run(&["test-mail"]).logs(&["may not read", &name]);
    assert!(service.take().is_empty());
    let credentials = credential.parent().unwrap().to_str().unwrap();
    cluster.env("CREDENTIALS_DIRECTORY", credentials);
    cluster.run(&["test-mail"]).exits(0);
    assert_eq!(service.take().len(), 1);
}

#[test]
fn title_in_another_language_arrives_at_ntfy() {
    let service = Service::start("ntfy");
    let mut cluster = with(&service);
    cluster.set("mail.language", "\"zh\"");
    let mails = cluster.pass(0);
    let encoded = STANDARD.encode(mails[0].subject());
    let title = &service.take()[0].headers["title"];
    assert_eq!(*title, format!("=?UTF-8?B?{encoded}?="));
}

#[test]
fn report_tells_two_webhooks_on_one_host_apart() {
    let mut cluster = Cluster::new();
    let service = Service::start("slack");
    for channel in ["a", "b"] {
        let url = cluster.file(channel, &format!("{}{channel}", service.url()), 0o600);
        cluster.recipient_from_toml(&format!("webhook_file = {url:?}\nformat = \"slack\""));
    }
    cluster.check().exits(0);
    let report = cluster.run(&["report"]).stdout;
    let names = report
        .split_whitespace()
        .filter(|it| it.starts_with("slack-"));
    assert_eq!(
        names.collect::<std::collections::BTreeSet<_>>().len(),
        2,
        "{report}"
    );
}

#[test]
fn pager_gets_an_acknowledge_for_its_open_alert_once() {
    let service = Service::start("pagerduty");
    let cluster = with(&service);
    cluster.pass(0);
    cluster.run(&["ack", "--why", "on my way"]).exits(0);
    assert_eq!(cluster.run_minutes(3), [""; 0]);
    let events: Vec<Value> = service.take().iter().map(Request::json).collect();
    let actions: Vec<&Value> = events.iter().map(|event| &event["event_action"]).collect();
    assert_eq!(actions, ["trigger", "acknowledge"]);
    assert_eq!(events[0]["dedup_key"], events[1]["dedup_key"]);
}

/// Returns a healthy cluster whose mailbox has just been told that the chat's server is down.
fn with_dead_chat() -> Cluster {
    let mut cluster = lab_for_story();
    let url = format!("http://127.0.0.1:{}/chat", closed_port());
    cluster.recipient_from_toml(&format!("webhook = \"{url}\"\nformat = \"slack\""));
    assert_eq!(cluster.run_minutes(19).len(), 1);
    cluster
}

#[test]
fn webhook_that_stays_down_gets_no_all_clear_when_runs_are_far_apart() {
    let cluster = with_dead_chat();
    for _ in 0..4 {
        cluster.advance_time(SignedDuration::from_mins(29));
        assert_eq!(cluster.run_minutes(1), [""; 0]);
    }
}

#[test]
fn webhook_that_is_corrected_or_removed_gets_its_all_clear() {
    let service = Service::start("slack");
    for is_corrected in [true, false] {
        let mut cluster = with_dead_chat();
        cluster.recipients(&["ops@example.org"]);
        if is_corrected {
            cluster.recipient_from_toml(&service.recipient(&cluster));
        }
        assert_eq!(cluster.run_minutes(6).len(), 1);
        cluster.run(&["status", "--nagios"]).exits(0);
    }
}
