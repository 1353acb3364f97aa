//! Mails through a stand-in for Microsoft Graph, which answers as the reference of `sendMail` says.

use std::collections::VecDeque;
use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use jiff::SignedDuration;
use ring::signature::{RSA_PSS_2048_8192_SHA256, RsaKeyPair, UnparsedPublicKey};
use rustls::ServerConfig;
use rustls::pki_types::PrivatePkcs8KeyDer;
use rustls::pki_types::pem::PemObject as _;
use serde_json::{Value, json};

use crate::support::certificates::Authority;
use crate::support::cluster::{Cluster, Run};
use crate::support::consul::{Request, read, respond_with};
use crate::support::socket::{Closed, Socket, listen};
use crate::support::token_endpoint::{CLIENT, Fault, SCOPE, TokenEndpoint};

const SECRET: &str = "abc8Q~s3cret.of_the-app";

/// In place of a status: closes the connection without an answer.
const HANG_UP: u16 = 0;

#[derive(Default)]
struct Script {
    /// The status, headers and `error.code` for the next mails. Later ones are accepted.
    answers: VecDeque<(u16, &'static str, &'static str)>,
    requests: Vec<Request>,
    tls: Option<Arc<ServerConfig>>,
    is_closing: bool,
}

struct Site {
    cluster: Cluster,
    tokens: TokenEndpoint,
    address: SocketAddr,
    script: Arc<Mutex<Script>>,
}

fn serve(stream: TcpStream, script: &Mutex<Script>) -> Result<(), Closed> {
    let mut socket = Socket::new(stream);
    let tls = script.lock().unwrap().tls.clone();
    if let Some(config) = tls {
        socket.secure(&config)?;
    }
    let request = read(&mut socket, 0)?;
    let (status, headers, code) = match request.method.as_str() {
        "POST" => (script.lock().unwrap().answers.pop_front()).unwrap_or((202, "", "")),
        _ => (404, "", ""),
    };
    let error = json!({"code": code, "message": request.headers.get("authorization")});
    let body = json!({ "error": error }).to_string();
    let body = if code.is_empty() { "" } else { &body };
    script.lock().unwrap().requests.push(request);
    if status == HANG_UP {
        return Err(socket.drop_connection());
    }
    respond_with(headers, &mut socket, status, body.as_bytes(), body.len())
}

impl Site {
    /// Returns a healthy cluster that sends through Graph.
    fn new() -> Site {
        let script = Arc::<Mutex<Script>>::default();
        let is_closing = |it: &Mutex<Script>| it.lock().unwrap().is_closing;
        let address = listen("127.0.0.1", &script, is_closing, |stream, it| {
            serve(stream, it)
        });
        let (mut cluster, tokens) = (Cluster::new(), TokenEndpoint::start(SECRET));
        cluster.set("smtp.port", &address.port().to_string());
        for (key, value) in [
            ("protocol", "graph"),
            ("username", "storage@example.org"),
            ("oauth2.token_url", tokens.url().as_str()),
            ("oauth2.client_id", CLIENT),
            ("oauth2.client_secret_file", "secret"),
            ("oauth2.scope", SCOPE),
        ] {
            cluster.set(&format!("smtp.{key}"), &format!("{value:?}"));
        }
        cluster.file("secret", SECRET, 0o600);
        Site {
            cluster,
            tokens,
            address,
            script,
        }
    }

    /// Runs a pass with a failed OSD, in which the first mail gets this answer.
    fn alert(&self, status: u16, headers: &'static str, code: &'static str) -> Run {
        (self.script.lock().unwrap().answers).push_back((status, headers, code));
        self.cluster.ceph.situation("18.2.7", "one-osd-down");
        self.cluster.check()
    }

    fn pass_after(&self, minutes: i64) -> Run {
        (self.cluster).advance_time(SignedDuration::from_mins(minutes));
        self.cluster.check()
    }

    fn posts(&self) -> Vec<Request> {
        let requests = self.script.lock().unwrap().requests.clone();
        requests
            .into_iter()
            .filter(|it| it.method == "POST")
            .collect()
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        self.script.lock().unwrap().is_closing = true;
        let _ = TcpStream::connect(self.address);
    }
}

#[test]
fn mail_is_posted_in_base64_with_one_token_for_all() {
    let mut site = Site::new();
    site.cluster.recipients(&["a@example.org", "b@example.org"]);
    site.cluster.set("smtp.username", "\"a?b#%41@example.org\"");
    site.alert(202, "Retry-After: 600\r\n", "").exits(0);
    let posts = site.posts();
    assert_eq!((posts.len(), site.tokens.forms().len()), (2, 1));
    assert_eq!(posts[0].path, "/v1.0/users/a?b#%41@example.org/sendMail");
    assert_eq!(posts[0].headers["content-type"], "text/plain");
    let bearer = format!("Bearer {}", TokenEndpoint::token());
    assert_eq!(posts[0].headers["authorization"], bearer);
    let mail = String::from_utf8(STANDARD.decode(&posts[0].body).unwrap()).unwrap();
    assert!(
        mail.contains("To: a@example.org\r\n") && mail.contains("OSD"),
        "{mail}"
    );
    assert!(site.cluster.queue().is_empty());
    site.cluster.assert_no_secret_leaks(&[SECRET, "t0ken"]);
}

#[test]
fn no_refusal_loses_the_alert_or_shows_a_secret() {
    for (status, headers, code, advice) in [
        (200, "", "", "a proxy's page"),
        (307, "Location: /elsewhere\r\n", "", "not followed"),
        (400, "", "", "400"),
        (401, "", "InvalidAuthenticationToken", "smtp.oauth2.scope"),
        (403, "", "ErrorAccessDenied", "Mail.Send"),
        (403, "", "ErrorSendAsDenied", "smtp.from"),
        (404, "", "ErrorInvalidUser", "smtp.username"),
        (404, "", "MailboxNotEnabledForRESTAPI", "Exchange Online"),
        (500, "", "InternalServerError", "500"),
    ] {
        let site = Site::new();
        let run = site.alert(status, headers, code);
        run.exits(1).logs(&[code, advice]);
        let listed = site.cluster.run(&["queue", "list"]).stdout;
        let shown = run.stderr + &listed + &site.cluster.all_state();
        assert!(
            !shown.contains("t0ken") && !shown.contains(SECRET),
            "{code}"
        );
        assert_eq!((site.posts().len(), site.cluster.queue().len()), (1, 1));
        site.pass_after(1).exits(0);
        assert_eq!((site.posts().len(), site.cluster.queue().len()), (2, 0));
    }
}

#[test]
fn busy_server_gets_no_mail_until_its_pause_is_over() {
    for status in [429, 503] {
        let mut site = Site::new();
        site.cluster.recipients(&["a@example.org", "b@example.org"]);
        site.alert(status, "Retry-After: 170\r\n", "").exits(1);
        site.pass_after(2);
        assert_eq!(site.posts().len(), 1);
        site.pass_after(1).exits(0);
        assert_eq!(site.posts().len(), 3);
    }
}

#[test]
fn bad_address_stops_no_other() {
    let mut site = Site::new();
    site.cluster.recipients(&["a@example.org", "b@example.org"]);
    let run = site.alert(400, "", "ErrorInvalidRecipients");
    run.logs(&["ErrorInvalidRecipients", "address right"]);
    assert_eq!((site.posts().len(), site.cluster.queue().len()), (2, 1));
}

#[test]
fn mail_without_an_answer_is_repeated_after_a_pause() {
    for status in [HANG_UP, 504] {
        let site = Site::new();
        site.alert(status, "", "").logs(&["may have been accepted"]);
        site.pass_after(1);
        assert_eq!(site.posts().len(), 1);
        site.pass_after(1).exits(0);
        assert_eq!(site.posts().len(), 2);
    }
}

#[test]
fn pass_sends_at_most_thirty_mails_which_is_no_failure() {
    let mut site = Site::new();
    site.cluster.many_recipients(32);
    let run = site.alert(202, "", "");
    run.exits(0).logs(&["the next run sends 2 mails"]);
    assert_eq!(site.posts().len(), 30);
    site.pass_after(1).exits(0);
    assert_eq!(site.posts().len(), 32);
    let test = site.cluster.run(&["test-mail"]);
    test.exits(1)
        .logs(&["30 mails a minute", "name the remaining"]);
}

#[test]
fn quiet_passes_fetch_no_token() {
    let site = Site::new();
    for minutes in [0, 1, 1, 600] {
        site.pass_after(minutes).exits(0);
    }
    assert_eq!(site.tokens.forms().len(), 1);
}

#[test]
fn busy_token_service_is_not_asked_until_its_pause_is_over() {
    let site = Site::new();
    site.tokens.fault(Some(Fault::Busy));
    site.alert(202, "", "").exits(1);
    site.tokens.fault(None);
    site.pass_after(2).exits(1);
    assert!(site.posts().is_empty());
    site.pass_after(1).exits(0);
    assert_eq!(site.posts().len(), 1);
}

#[test]
fn blank_after_the_client_secret_does_no_harm() {
    for end in [" ", "\u{a0}", "\u{200b}"] {
        let site = Site::new();
        site.cluster
            .file("secret", &format!("{SECRET}{end}\n"), 0o600);
        site.alert(202, "", "").exits(0);
        assert_eq!(site.posts().len(), 1);
    }
}

#[test]
fn certificate_in_place_of_the_secret_signs_the_login() {
    let pem = include_str!("../../fixtures/application.pem");
    let site = Site::new();
    site.cluster.file("secret", pem, 0o600);
    site.cluster.check();
    let form = site.tokens.forms().remove(0);
    assert!(!form.contains_key("client_secret"));
    let (content, signature) = form["client_assertion"].rsplit_once('.').unwrap();
    let decode = |it: &str| URL_SAFE_NO_PAD.decode(it).unwrap();
    let key = PrivatePkcs8KeyDer::from_pem_slice(pem.as_bytes()).unwrap();
    let key = RsaKeyPair::from_pkcs8(key.secret_pkcs8_der()).unwrap();
    let public = UnparsedPublicKey::new(&RSA_PSS_2048_8192_SHA256, key.public());
    public
        .verify(content.as_bytes(), &decode(signature))
        .unwrap();
    let claims: Value =
        serde_json::from_slice(&decode(content.split_once('.').unwrap().1)).unwrap();
    assert_eq!(
        [&claims["aud"], &claims["sub"]],
        [&site.tokens.url(), CLIENT]
    );

    let (without_key, _) = pem.split_once("-----BEGIN PRIVATE").unwrap();
    site.cluster.file("secret", without_key, 0o600);
    site.cluster
        .run(&["test-mail"])
        .exits(1)
        .logs(&["no RSA key"]);
}

#[test]
fn certificate_logs_in_with_the_time_of_entra_if_the_clock_is_wrong() {
    let site = Site::new();
    let pem = include_str!("../../fixtures/application.pem");
    site.cluster.file("secret", pem, 0o600);
    site.tokens.fault(Some(Fault::OtherTime { has_date: true }));
    site.alert(202, "", "").exits(0);
    assert_eq!(site.posts().len(), 1);

    site.tokens
        .fault(Some(Fault::OtherTime { has_date: false }));
    let run = site.cluster.run(&["test-mail"]);
    run.exits(1).logs(&["AADSTS700024", "this node's clock"]);
}

#[test]
fn second_server_takes_what_graph_refuses() {
    let mut site = Site::new();
    let second = crate::support::relay::Relay::start();
    site.cluster.add_relay(&second, "");
    site.alert(403, "", "ErrorAccessDenied");
    assert_eq!(second.mails().len(), 1);
}

#[test]
fn tests_fetch_a_token_and_send_no_mail() {
    let site = Site::new();
    site.cluster.check().exits(0);
    let shown = site.cluster.run(&["config", "check"]).stdout;
    assert!(shown.contains("Graph for"), "{shown}");
    assert_eq!((site.tokens.forms().len(), site.posts().len()), (2, 0));
    site.tokens.fault(Some(Fault::Expired));
    site.pass_after(25 * 60).logs(&["secret has expired"]);
}

#[test]
fn certificate_is_verified_with_the_ca_file_also_at_a_remembered_address() {
    let mut site = Site::new();
    let authority = Authority::new("ours");
    site.script.lock().unwrap().tls = Some(authority.issue(&["graph.example.test"]).server());
    site.cluster.unset("smtp.security");
    site.cluster.set("smtp.host", "\"graph.example.test\"");
    site.cluster.env("NAME_SERVER", "127.0.0.1");
    site.alert(202, "", "").exits(1).logs(&["certificate"]);
    assert!(site.posts().is_empty());
    let ca = site.cluster.file("ca.pem", &authority.pem(), 0o644);
    site.cluster.set("smtp.ca_file", &format!("{ca:?}"));
    site.cluster.env("NAME_SERVER", "fails");
    site.pass_after(1).logs(&["no name server answered"]);
    assert_eq!(site.posts().len(), 1);
}

#[test]
fn request_goes_through_the_proxy() {
    let mut site = Site::new();
    site.cluster.unset("smtp.security");
    site.cluster.set("smtp.host", "\"graph.example.test\"");
    (site.cluster).env("HTTPS_PROXY", &format!("http://{}", site.address));
    site.alert(202, "", "").exits(1);
    let requests = site.script.lock().unwrap().requests.clone();
    assert_eq!(requests[0].method, "CONNECT");
    assert!(requests[0].path.starts_with("graph.example.test:"));
}
