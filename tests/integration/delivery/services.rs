//! What each service gets and answers. The stand-in follows the documentation of the service.

use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Mutex};

use jiff::SignedDuration;
use serde_json::Value;

use super::webhook::waits;
use crate::support::ceph::tree_of;
use crate::support::cluster::Cluster;
use crate::support::consul::{Request, read, respond_with};
use crate::support::relay::{Stage, fault_reply};
use crate::support::socket::{Closed, Socket, listen};

const TOKEN: &str = "s3cretTokenInUrl";
const KEY: &str = "s3cretKeyInFile";

/// A status and a body.
type Answer = (u16, &'static str);

struct Description {
    name: &'static str,
    /// `TOKEN` stands for the secret.
    path: &'static str,
    has_key: bool,
    /// Returns what people see; `None` if the documentation does not allow the request.
    shown: fn(&Request) -> Option<String>,
    accepted: Answer,
    refused: Answer,
    limited: Answer,
    /// The seconds that `limited` asks to wait.
    pause: i64,
}

fn text_at(request: &Request, pointer: &str) -> Option<String> {
    Some(request.json().pointer(pointer)?.as_str()?.to_owned())
}

fn has_header(request: &Request, name: &str, value: &str) -> bool {
    request.headers.get(name).is_some_and(|it| it == value)
}

/// Returns `None` if the HTML has other tags than these.
fn without_tags(html: &str, tags: &[&str]) -> Option<String> {
    let text = tags.iter().fold(html.to_owned(), |rest, tag| {
        rest.replacen(&format!("<{tag}>"), "", 1)
            .replacen(&format!("</{tag}>"), "", 1)
    });
    let decoded = text.replace("&lt;", "<").replace("&gt;", ">");
    (!text.contains(['<', '>'])).then(|| decoded.replace("&amp;", "&"))
}

const SERVICES: [Description; 7] = [
    Description {
        name: "gotify",
        path: "/gotify/message",
        has_key: true,
        shown: |request| {
            let text = text_at(request, "/title")? + &text_at(request, "/message")?;
            has_header(request, "x-gotify-key", KEY).then_some(text)
        },
        accepted: (200, r#"{"id":25,"appid":5}"#),
        refused: (401, r#"{"error":"Unauthorized","errorCode":401}"#),
        limited: (429, "Too Many Requests"),
        pause: 0,
    },
    Description {
        name: "telegram",
        path: "/bot123:TOKEN/sendMessage?chat_id=-100123",
        has_key: false,
        shown: |request| {
            let text = without_tags(&text_at(request, "/text")?, &["b", "pre"])?;
            let is_for_chat = text_at(request, "/chat_id")? == "-100123";
            (is_for_chat && text.encode_utf16().count() <= 4096).then_some(text)
        },
        accepted: (200, r#"{"ok":true,"result":{"message_id":7}}"#),
        refused: (
            403,
            r#"{"ok":false,"error_code":403,"description":"bot was kicked"}"#,
        ),
        limited: (
            429,
            r#"{"ok":false,"error_code":429,"parameters":{"retry_after":300}}"#,
        ),
        pause: 300,
    },
    Description {
        name: "pushover",
        path: "/1/messages.json?user=TOKEN",
        has_key: true,
        shown: |request| {
            let message = text_at(request, "/message")?;
            let is_known =
                text_at(request, "/token")? == KEY && text_at(request, "/user")? == TOKEN;
            let text = text_at(request, "/title")? + &message;
            (is_known && message.chars().count() <= 1024).then_some(text)
        },
        accepted: (200, r#"{"status":1,"request":"5042853c"}"#),
        refused: (400, r#"{"user":"invalid","status":0}"#),
        limited: (429, r#"{"status":0,"errors":["over the limit"]}"#),
        pause: 0,
    },
    Description {
        name: "matrix",
        path: "/_matrix/client/v3/rooms/!abc:example.org/send/m.room.message",
        has_key: true,
        shown: |request| {
            let html = text_at(request, "/formatted_body")?;
            let is_allowed = request.method == "PUT"
                && !request.path.ends_with("m.room.message")
                && has_header(request, "authorization", &format!("Bearer {KEY}"));
            without_tags(&html, &["strong", "pre", "code"]).filter(|_| is_allowed)
        },
        accepted: (200, r#"{"event_id":"$1"}"#),
        refused: (403, r#"{"errcode":"M_FORBIDDEN"}"#),
        limited: (
            429,
            r#"{"errcode":"M_LIMIT_EXCEEDED","retry_after_ms":120000}"#,
        ),
        pause: 120,
    },
    Description {
        name: "wecom",
        path: "/cgi-bin/webhook/send?key=TOKEN",
        has_key: false,
        shown: |request| text_at(request, "/text/content").filter(|it| it.len() <= 2048),
        accepted: (200, r#"{"errcode":0,"errmsg":"ok"}"#),
        refused: (200, r#"{"errcode":93000,"errmsg":"invalid webhook url"}"#),
        limited: (200, r#"{"errcode":45009,"errmsg":"api freq out of limit"}"#),
        pause: 0,
    },
    Description {
        name: "dingtalk",
        path: "/robot/send?access_token=TOKEN",
        has_key: true,
        shown: |request| {
            let is_signed = request.asks("timestamp") && request.asks("sign");
            text_at(request, "/text/content").filter(|_| is_signed)
        },
        accepted: (200, r#"{"errcode":0,"errmsg":"ok"}"#),
        refused: (200, r#"{"errcode":310000,"errmsg":"sign not match"}"#),
        limited: (200, r#"{"errcode":410100,"errmsg":"send too fast"}"#),
        pause: 600,
    },
    Description {
        name: "feishu",
        path: "/open-apis/bot/v2/hook/TOKEN",
        has_key: true,
        shown: |request| {
            text_at(request, "/timestamp").and(text_at(request, "/sign"))?;
            text_at(request, "/content/text")
        },
        accepted: (200, r#"{"code":0,"data":{},"msg":"success"}"#),
        refused: (200, r#"{"code":19021,"msg":"sign match fail"}"#),
        limited: (200, r#"{"code":11232,"msg":"frequency limited"}"#),
        pause: 0,
    },
];

#[derive(Default)]
struct Script {
    /// With headers.
    answer: (Answer, &'static str),
    /// Returns another answer for some requests.
    exception: Option<fn(&Request) -> Option<Answer>>,
    requests: Vec<Request>,
    is_closing: bool,
}

/// Gives the same answer to every request.
struct Server {
    address: SocketAddr,
    script: Arc<Mutex<Script>>,
}

impl Server {
    fn start(answer: Answer) -> Self {
        let script = Arc::new(Mutex::new(Script::default()));
        let is_closing = |shared: &Mutex<Script>| shared.lock().unwrap().is_closing;
        let address = listen("127.0.0.1", &script, is_closing, |stream, shared| {
            serve(Socket::new(stream), shared)
        });
        let server = Server { address, script };
        server.answers(answer, "");
        server
    }

    fn answers(&self, answer: Answer, headers: &'static str) {
        self.script.lock().unwrap().answer = (answer, headers);
    }

    fn except(&self, exception: fn(&Request) -> Option<Answer>) {
        self.script.lock().unwrap().exception = Some(exception);
    }

    fn take(&self) -> Vec<Request> {
        std::mem::take(&mut self.script.lock().unwrap().requests)
    }

    #[track_caller]
    fn only_request(&self) -> Request {
        let mut requests = self.take();
        assert_eq!(requests.len(), 1, "{requests:?}");
        requests.remove(0)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.script.lock().unwrap().is_closing = true;
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(mut socket: Socket, script: &Mutex<Script>) -> Result<(), Closed> {
    loop {
        let request = read(&mut socket, 0)?;
        let (usual, headers) = script.lock().unwrap().answer;
        let exception = script.lock().unwrap().exception;
        let (status, body) = exception.and_then(|it| it(&request)).unwrap_or(usual);
        // Tests of the connection ask for the front page.
        if !request.path.ends_with('/') {
            script.lock().unwrap().requests.push(request);
        }
        respond_with(headers, &mut socket, status, body.as_bytes(), body.len())?;
    }
}

/// Returns a cluster with a failed OSD, and this recipient beside a mailbox.
fn cluster_with(url: &str, more: &str) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.file("url", url, 0o600);
    cluster.file("key", KEY, 0o600);
    cluster.recipient_from_toml(&format!("webhook_file = \"url\"\n{more}"));
    cluster
}

impl Description {
    /// The format is not set, so the URL must show it.
    fn start(&self) -> (Server, Cluster) {
        let server = Server::start(self.accepted);
        let url = format!(
            "http://{}{}",
            server.address,
            self.path.replace("TOKEN", TOKEN)
        );
        let key = if self.has_key {
            "key_file = \"key\""
        } else {
            ""
        };
        (server, cluster_with(&url, key))
    }

    #[track_caller]
    fn only_message(&self, server: &Server) -> String {
        let request = server.only_request();
        let shown = (self.shown)(&request);
        shown.unwrap_or_else(|| panic!("{} refuses {request:?}", self.name))
    }
}

#[test]
fn each_service_shows_an_alert_and_its_all_clear() {
    for service in SERVICES {
        let (server, cluster) = service.start();
        let subject = cluster.pass(0)[0].subject();
        let shown = service.only_message(&server);
        assert!(
            shown.starts_with(&subject) && shown.contains("Start osd.1"),
            "{shown}"
        );
        cluster.ceph.healthy();
        cluster.calms_down();
        let all_clear = cluster.subjects();
        assert!(service.only_message(&server).starts_with(&all_clear[0]));
        let checked = cluster.run(&["config", "check"]).exits(0).stdout.clone();
        assert!(!checked.contains("no effect"), "{checked}");
        cluster.assert_no_secret_leaks(&[TOKEN, KEY]);
    }
}

#[test]
fn refusal_and_rate_limit_of_each_service_keep_the_alert() {
    for service in SERVICES {
        let pause = service.pause;
        for (answer, seconds) in [
            (service.refused, 3000..=3600),
            (service.limited, pause - 60..=pause),
        ] {
            let (server, cluster) = service.start();
            server.answers(answer, "");
            cluster.pass(1);
            let (left, words) = waits(&cluster);
            assert!(seconds.contains(&left), "{}: {left} s", service.name);
            assert!(words.contains(answer.1), "{words}");
            cluster.run(&["test-mail"]).exits(1);
            cluster.assert_no_secret_leaks(&[TOKEN, KEY]);
            server.take();
            server.answers(service.accepted, "");
            cluster.run(&["queue", "flush"]).exits(0);
            service.only_message(&server);
        }
    }
}

#[test]
fn each_service_takes_700_osds_and_shows_markup_as_text() {
    let name = "<b>*_&amp;`";
    let hosts: Vec<String> = (0..10)
        .map(|it| format!("{}{it}", "长".repeat(20)))
        .collect();
    let down: Vec<u32> = (0..1400).step_by(2).collect();
    for service in SERVICES {
        let (server, mut cluster) = service.start();
        cluster.set("cluster.name", &format!("{name:?}"));
        cluster.ceph.osds(tree_of(&hosts, 140, &down));
        cluster.pass(0);
        let shown = service.only_message(&server);
        assert!(
            shown.starts_with(&format!("[{name}] 700 OSDs down")),
            "{shown}"
        );
        assert!(shown.contains("Urgent:"), "{shown}");
    }
}

#[test]
fn page_of_a_portal_is_no_confirmation() {
    let (server, cluster) = SERVICES[0].start();
    server.answers((200, "<html>Please log in</html>"), "");
    cluster.pass(1);
    let (_, words) = waits(&cluster);
    assert!(
        words.contains("gotify confirms a message in other words"),
        "{words}"
    );
}

#[test]
fn matrix_gets_the_same_transaction_until_it_has_taken_it() {
    let matrix = &SERVICES[3];
    let (server, cluster) = matrix.start();
    server.answers((502, ""), "");
    cluster.pass(1);
    let first = server.only_request().path;
    server.answers(matrix.accepted, "");
    cluster.pass(0);
    assert_eq!(server.only_request().path, first);
    cluster.ceph.healthy();
    cluster.calms_down();
    cluster.pass(0);
    assert_ne!(server.only_request().path, first);
}

/// From room version 12 on.
#[test]
fn matrix_room_needs_no_domain() {
    const PATH: &str =
        "/_matrix/client/v3/rooms/!31hneApxJ_1o-63DmFrpeqnkFfWppnzWso1JvH3ogLM/send/m.room.message";
    let matrix = Description {
        path: PATH,
        ..SERVICES[3]
    };
    let (server, cluster) = matrix.start();
    cluster.pass(0);
    let request = server.only_request();
    assert!(request.path.starts_with(PATH), "{}", request.path);
    assert!((matrix.shown)(&request).unwrap().contains("osd.1"));
}

#[test]
fn pause_may_be_a_date() {
    let (server, cluster) = SERVICES[0].start();
    let dates =
        "Date: Sun, 06 Nov 1994 08:49:37 GMT\r\nRetry-After: Sun, 06 Nov 1994 08:59:37 GMT\r\n";
    server.answers((503, ""), dates);
    cluster.pass(1);
    assert!((540..=600).contains(&waits(&cluster).0));
}

#[test]
fn key_of_the_json_format_is_a_bearer_token() {
    let server = Server::start((204, ""));
    let url = format!("http://{}/alerts", server.address);
    cluster_with(&url, "format = \"json\"\nkey_file = \"key\"").pass(0);
    assert!(has_header(
        &server.only_request(),
        "authorization",
        &format!("Bearer {KEY}")
    ));
}

#[test]
fn password_in_a_url_is_decoded() {
    let server = Server::start((200, "ok"));
    cluster_with(
        &format!("http://me:p%40ss%3A@{}/alerts", server.address),
        "",
    )
    .pass(0);
    // me:p@ss:
    assert!(has_header(
        &server.only_request(),
        "authorization",
        "Basic bWU6cEBzczo="
    ));
}

#[test]
fn own_headers_and_body_reach_any_service() {
    let body = r#"body = '''
{"title": "{{subject}}", "alert": {"text": "{{ text }}", "urgency": "{{urgency}}"}}
'''
method = "put"
key_file = "key"
"#;
    for headers in [
        r#"headers = ["Authorization: Token {{key}}", "X-Team: a, b; c"]"#,
        r#"headers = { Authorization = "Token {{key}}", X-Team = "a, b; c" }"#,
        "[recipient.headers]\nAuthorization = \"Token {{key}}\"\nX-Team = \"a, b; c\"",
    ] {
        let server = Server::start((200, "ok"));
        let url = format!("http://{}/{{{{cluster}}}}/alerts", server.address);
        let cluster = cluster_with(&url, &format!("{body}{headers}"));
        let subject = cluster.pass(0)[0].subject();
        let request = server.only_request();
        assert_eq!((&*request.method, &*request.path), ("PUT", "/prod/alerts"));
        assert!(
            has_header(&request, "authorization", &format!("Token {KEY}")),
            "{request:?}"
        );
        assert!(has_header(&request, "x-team", "a, b; c"), "{request:?}");
        assert!(has_header(&request, "content-type", "application/json"));
        assert_eq!(request.json()["title"], Value::from(subject));
        assert!(
            text_at(&request, "/alert/text")
                .unwrap()
                .starts_with("Urgent:")
        );
        cluster.assert_no_secret_leaks(&[KEY]);
    }
}

#[test]
fn config_check_names_what_has_no_effect_and_what_is_lacking() {
    let server = Server::start((200, "ok"));
    for (path, settings, words) in [
        (
            "/a",
            "key_file = \"key\"",
            "key_file: has no effect with the format slack",
        ),
        (
            "/a",
            "format = \"ntfy\"\nbody = \"x\"",
            "body: has no effect with the format ntfy",
        ),
        ("/a", "method = \"put\"", "method: has no effect"),
        (
            "/a",
            "body = \"{{title}}\"",
            "there is no placeholder {{title}}",
        ),
        (
            "/a",
            "body = \"{{key}}\"",
            "{{key}} stays empty without key_file",
        ),
        ("/a", "body = '{\"a\": {{text}}}'", "this is no JSON"),
        (
            "/a",
            "headers = [\"X-Token: written0ut\"]",
            "it into key_file",
        ),
        (
            "/a",
            "body = \"token=written0ut&t={{text}}\"",
            "it into key_file",
        ),
        (
            "/a?m={{subject}}",
            "format = \"ntfy\"",
            "placeholders in the URL have no effect",
        ),
        (
            "/bot1:x/getUpdates?chat_id=1",
            "",
            "Telegram needs a URL that ends with",
        ),
        (
            "/_matrix/client/v3/rooms/%23ops:example.org/send/m.room.message",
            "",
            "and not its alias",
        ),
        (
            "/a",
            "headers = [\"written0ut\"]",
            "a header cannot be used",
        ),
        (
            "/bot1:x/sendMessage",
            "",
            "Telegram needs a URL that ends with",
        ),
        ("/1/messages.json?user=u", "", "Pushover needs key_file"),
    ] {
        let cluster = cluster_with(&format!("http://{}{path}", server.address), settings);
        let [checked, shown] = ["check", "show"].map(|it| cluster.run(&["config", it]).stdout);
        let line = checked.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(line.contains(words), "{checked}");
        assert!(!(checked + &shown).contains("written0ut"));
        cluster.check();
        assert_eq!(cluster.relay.take_mails().len(), 1, "{settings}");
    }
}

#[test]
fn plain_http_goes_through_a_proxy_without_a_tunnel() {
    let proxy = Server::start((200, "ok"));
    let mut cluster = cluster_with("http://me:pa55word@chat.example.org:8065/hooks/abc", "");
    cluster.env(
        "http_proxy",
        &format!("http://you:p%40ss@{}", proxy.address),
    );
    cluster.pass(0);
    let request = proxy.only_request();
    assert_eq!(request.method, "POST");
    assert_eq!(request.path, "http://chat.example.org:8065/hooks/abc");
    assert!(has_header(
        &request,
        "proxy-authorization",
        "Basic eW91OnBAc3M="
    ));
    assert!(has_header(
        &request,
        "authorization",
        "Basic bWU6cGE1NXdvcmQ="
    ));
    assert!(text_at(&request, "/text").unwrap().contains("osd.1"));

    proxy.answers((403, "<html>"), "X-Squid-Error: ERR_ACCESS_DENIED 0\r\n");
    cluster
        .run(&["test-mail"])
        .exits(1)
        .logs(&["(http_proxy): ", "403", "ERR_ACCESS_DENIED"]);
}

/// Paths of an own receiver that resemble those of a service.
const LOOKALIKES: [&str; 6] = [
    "/api/message?token=abc",
    "/hooks/alert",
    "/bot/sendMessage",
    "/1/messages.json",
    "/robot/send",
    "/open-apis/bot/alert",
];

#[test]
fn format_slack_holds_for_a_path_that_resembles_a_service() {
    for path in LOOKALIKES.into_iter().chain(["/v2/enqueue"]) {
        let server = Server::start((200, "ok"));
        let url = format!("http://{}{path}", server.address);
        cluster_with(&url, "format = \"slack\"").pass(0);
        let document = server.only_request().json();
        let fields: Vec<&String> = document.as_object().unwrap().keys().collect();
        assert_eq!(fields, ["text"], "{path}");
    }
}

#[test]
fn receiver_that_resembles_a_service_gets_each_alert_once() {
    // Without `chat_id` or `user`, these two are errors in the settings.
    let is_complete = |path: &&str| !["/bot/sendMessage", "/1/messages.json"].contains(path);
    for path in LOOKALIKES.into_iter().filter(is_complete) {
        let server = Server::start((200, "<html>thanks</html>"));
        let cluster = cluster_with(&format!("http://{}{path}", server.address), "");
        cluster.pass(0);
        cluster.run_minutes(3);
        server.only_request();
    }
}

#[test]
fn webhook_whose_format_is_set_to_slack_gets_no_second_alert() {
    let server = Server::start((200, r#"{"id":1}"#));
    let url = format!("http://{}/message?token=abc", server.address);
    let cluster = cluster_with(&url, "");
    cluster.pass(0);
    server.only_request();
    assert!(cluster.all_state().contains("gotify-"));
    cluster.write_config_around("", "format = \"slack\"\n");
    cluster.pass(0);
    assert!(server.take().is_empty());
    cluster.ceph.healthy();
    cluster.run_minutes(6);
    assert!(server.only_request().json()["message"].is_null());
}

#[test]
fn group_that_became_a_supergroup_gets_the_alert_once() {
    let moved = r#"{"ok":false,"error_code":400,"parameters":{"migrate_to_chat_id":-1002}}"#;
    let server = Server::start((400, moved));
    server.except(|request| {
        let is_new = request.query == "chat_id=-1002" && request.json()["chat_id"] == "-1002";
        is_new.then_some((200, r#"{"ok":true}"#))
    });
    let url = |id| {
        format!(
            "http://{}/bot1:{TOKEN}/sendMessage?chat_id={id}",
            server.address
        )
    };
    let cluster = cluster_with(&url(-4), "");
    cluster.check().exits(0).logs(&["set chat_id=-1002"]);
    assert_eq!(server.take().len(), 2);
    cluster.file("url", &url(-1002), 0o600);
    cluster.run_minutes(2);
    assert!(server.take().is_empty());
    cluster.ceph.healthy();
    cluster.run_minutes(6);
    server.only_request();
    cluster.assert_no_secret_leaks(&[TOKEN]);
}

#[test]
fn discord_is_asked_to_confirm_and_keeps_the_other_parameters() {
    let server = Server::start((200, r#"{"id":"1"}"#));
    let url = format!(
        "http://{}/api/webhooks/1/x?wait=false&thread_id=7",
        server.address
    );
    cluster_with(&url, "").pass(0);
    assert_eq!(server.only_request().query, "thread_id=7&wait=true");
}

#[test]
fn forum_of_discord_gets_a_thread_for_the_alert() {
    let server = Server::start((400, r#"{"code":220001}"#));
    server.except(|request| text_at(request, "/thread_name").map(|_| (204, "")));
    let cluster = cluster_with(&format!("http://{}/api/webhooks/1/x", server.address), "");
    let subject = cluster.pass(0)[0].subject();
    assert_eq!(text_at(&server.take()[1], "/thread_name"), Some(subject));
}

#[test]
fn own_xml_body_stays_well_formed() {
    let server = Server::start((200, "ok"));
    let settings = "body = \"<m>{{subject}}</m>\"\nheaders = [\"Content-Type: application/xml\"]";
    let mut cluster = cluster_with(&format!("http://{}/xml", server.address), settings);
    cluster.set("cluster.name", "\"<a> & b\"");
    cluster.pass(0);
    let body = String::from_utf8(server.only_request().body).unwrap();
    assert!(
        without_tags(&body, &["m"])
            .unwrap()
            .starts_with("[<a> & b]")
    );
}

/// Returns the texts that a chat got, in one line.
fn chat_texts(server: &Server) -> String {
    let requests = server.take();
    let texts = requests.iter().filter_map(|it| text_at(it, "/text"));
    texts.collect::<String>().replace('\n', " ")
}

#[test]
fn server_that_refuses_every_text_is_soon_reported_in_the_chat() {
    for reply in ["550 5.7.1 Rejected as spam", "451 4.7.1 Rejected as spam"] {
        let server = Server::start((200, "ok"));
        let cluster = cluster_with(&format!("http://{}/chat", server.address), "");
        cluster.relay.fault(Stage::End, fault_reply(reply));
        cluster
            .check()
            .exits(1)
            .logs(&["a filter refuses the content"]);
        let checked = cluster.run(&["config", "check"]).stdout;
        assert!(checked.contains("the last alert was refused"), "{checked}");
        server.take();
        let after = |minutes| {
            cluster.advance_time(SignedDuration::from_mins(minutes));
            cluster.run_minutes(2);
            chat_texts(&server)
        };
        assert_eq!(after(0), "");
        let texts = after(15);
        assert!(
            texts.contains("alerts may not arrive") && texts.contains("spam"),
            "{texts}"
        );
        assert_eq!(
            after(30) + &after(30),
            "",
            "a test without text ends nothing"
        );
        cluster.relay.heal();
        after(61);
        cluster.check().exits(0);
    }
}

#[test]
fn full_mailbox_is_no_failure_of_the_server() {
    let server = Server::start((200, "ok"));
    let cluster = cluster_with(&format!("http://{}/chat", server.address), "");
    let reply = fault_reply("552 5.2.2 mailbox full");
    cluster.relay.fault(Stage::End, reply);
    cluster.pass(1);
    cluster.run_minutes(2);
    server.take();
    for (hours, is_reported) in [(1, false), (24, true)] {
        cluster.advance_time(SignedDuration::from_hours(hours));
        cluster.run_minutes(2);
        assert_eq!(chat_texts(&server).contains("ops@example.org"), is_reported);
    }
}

#[test]
fn subject_with_an_umlaut_in_a_header_arrives() {
    let server = Server::start((200, "ok"));
    let url = format!("http://{}/alerts", server.address);
    let headers = r#"headers = ["Title: {{subject}}", "X-Team: Büro", "X-Key: {{key}}"]"#;
    let mut cluster = cluster_with(&url, &format!("key_file = \"key\"\n{headers}"));
    cluster.set("cluster.name", "\"München\"");
    cluster.file("key", "Schlüssel", 0o600);
    cluster
        .check()
        .exits(0)
        .logs(&["key_file", "outside ASCII"]);
    let request = server.only_request();
    assert!(request.headers["title"].starts_with("=?UTF-8?B?W03DvG5jaGVu"));
    assert!(has_header(&request, "x-team", "=?UTF-8?B?QsO8cm8=?="));

    server.answers((401, "no key =?UTF-8?B?U2NobMO8c3NlbA==?="), "");
    cluster
        .run(&["test-mail"])
        .exits(1)
        .logs(&["no key (secret)"]);
}

#[test]
fn token_in_the_url_of_matrix_is_sent_as_a_header_and_never_shown() {
    let server = Server::start((401, r#"{"error":"syt_s3cr+t_token is unknown"}"#));
    let path = "_matrix/client/v3/rooms/!a/send/m.room.message?access_token=syt_s3cr%2Bt_token";
    let cluster = cluster_with(&format!("http://{}/{path}", server.address), "");
    cluster.check().exits(1).logs(&["(secret) is unknown"]);
    let request = server.only_request();
    assert!(has_header(
        &request,
        "authorization",
        "Bearer syt_s3cr+t_token"
    ));
    assert!(!format!("{request:?}").contains("access_token"));
    cluster.assert_no_secret_leaks(&["syt_s3cr"]);
}

/// Returns a proxy that gives this answer, and a cluster whose chat is behind it.
fn behind_proxy(status: u16, headers: &'static str) -> (Server, Cluster) {
    let proxy = Server::start((200, "ok"));
    proxy.answers((status, "<html>"), headers);
    let mut cluster = cluster_with("http://chat.example.org/hooks/abc", "");
    cluster.env("http_proxy", &format!("http://{}", proxy.address));
    (proxy, cluster)
}

#[test]
fn config_check_names_a_proxy_that_lets_nothing_through() {
    for (status, headers, outcome) in [
        (403, "Server: tinyproxy/1.11.1\r\n", Some("failed")),
        (500, "Server: tinyproxy/1.11.1\r\n", Some("failed")),
        (403, "", Some("warning")),
        (502, "", Some("warning")),
        (404, "", None),
    ] {
        let (_proxy, cluster) = behind_proxy(status, headers);
        let document = cluster.run(&["config", "check", "--json"]).json();
        let checks = document["checks"].as_array().unwrap().iter();
        let named = checks.filter(|it| it["detail"].as_str().unwrap().contains("(http_proxy)"));
        let outcomes: Vec<&str> = named.filter_map(|it| it["outcome"].as_str()).collect();
        assert_eq!(outcomes, outcome.as_slice(), "{status} {headers}");
    }
}

#[test]
fn message_at_which_a_receiver_behind_squid_hangs_up_may_have_arrived() {
    let (proxy, cluster) = behind_proxy(502, "X-Squid-Error: ERR_ZERO_SIZE_OBJECT 0\r\n");
    cluster.check();
    cluster.check();
    assert_eq!(proxy.take().len(), 1);
    assert!(waits(&cluster).0 > 60);
}
