//! A stand-in for an OAuth 2 token endpoint. It answers as Microsoft documents for Entra.

use std::collections::HashMap;
use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use rustls::ServerConfig;
use serde_json::{Value, json};

use crate::support::consul::{Request, percent_decoded, read, respond, respond_with};
use crate::support::socket::{Closed, Socket, listen};

pub(crate) const CLIENT: &str = "11111111-2222-4333-8444-555555555555";
pub(crate) const SCOPE: &str = "https://outlook.office365.com/.default";

/// As an HTTP date, and in seconds.
const OTHER_TIME: (&str, i64) = ("Sun, 09 Sep 2001 01:46:40 GMT", 1_000_000_000);

#[derive(Clone, Debug)]
pub(crate) enum Fault {
    /// The client's secret has expired.
    Expired,
    /// Answers with this status.
    Status(u16),
    /// Asks for a pause of 170 seconds.
    Busy,
    /// Its clock shows [`OTHER_TIME`], and it takes only an assertion of that time. With `false`,
    /// its answers do not show the time.
    OtherTime {
        has_date: bool,
    },
    Hang,
}

#[derive(Default)]
struct Script {
    secret: String,
    /// The only refresh token that it accepts. Without one, clients log in with the secret alone.
    refresh_token: Option<String>,
    fault: Option<Fault>,
    tls: Option<Arc<ServerConfig>>,
    forms: Vec<HashMap<String, String>>,
    is_closing: bool,
}

pub(crate) struct TokenEndpoint {
    address: SocketAddr,
    script: Arc<Mutex<Script>>,
}

impl TokenEndpoint {
    pub(crate) fn start(secret: &str) -> Self {
        let is_closing = |script: &Mutex<Script>| script.lock().unwrap().is_closing;
        let script = Arc::new(Mutex::new(Script {
            secret: secret.to_owned(),
            ..Script::default()
        }));
        let address = listen("127.0.0.1", &script, is_closing, |stream, script| {
            serve(stream, script)
        });
        Self { address, script }
    }

    pub(crate) fn url(&self) -> String {
        let scheme = match self.script.lock().unwrap().tls {
            Some(_) => "https",
            None => "http",
        };
        format!("{scheme}://{}/tenant/oauth2/v2.0/token", self.address)
    }

    pub(crate) fn use_tls(&self, config: Arc<ServerConfig>) {
        self.script.lock().unwrap().tls = Some(config);
    }

    /// Returns the access token, which is as long as those of Entra.
    pub(crate) fn token() -> String {
        format!("eyJ0eXAiOiJKV1Qi.{}-_", "t0ken".repeat(300))
    }

    pub(crate) fn want_refresh_token(&self, token: &str) {
        self.script.lock().unwrap().refresh_token = Some(token.to_owned());
    }

    pub(crate) fn fault(&self, fault: Option<Fault>) {
        self.script.lock().unwrap().fault = fault;
    }

    pub(crate) fn forms(&self) -> Vec<HashMap<String, String>> {
        self.script.lock().unwrap().forms.clone()
    }
}

impl Drop for TokenEndpoint {
    fn drop(&mut self) {
        self.script.lock().unwrap().is_closing = true;
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(stream: TcpStream, script: &Mutex<Script>) -> Result<(), Closed> {
    let mut socket = Socket::new(stream);
    let tls = script.lock().unwrap().tls.clone();
    if let Some(config) = tls {
        socket.secure(&config)?;
    }
    loop {
        let request = read(&mut socket, 0)?;
        let fault = script.lock().unwrap().fault.clone();
        let (status, answer) = match fault {
            Some(Fault::Hang) => return Err(socket.hang()),
            Some(Fault::Busy) => {
                return respond_with("Retry-After: 170\r\n", &mut socket, 429, b"", 0);
            }
            Some(Fault::OtherTime { has_date }) => {
                let date = has_date.then(|| format!("Date: {}\r\n", OTHER_TIME.0));
                let (status, answer) = answer_at_other_time(&request);
                let (headers, body) = (date.unwrap_or_default(), answer.to_string());
                return respond_with(&headers, &mut socket, status, body.as_bytes(), body.len());
            }
            Some(Fault::Status(status)) => (status, Value::Null),
            other => script.lock().unwrap().answer(&request, other.is_some()),
        };
        let body = answer.to_string();
        respond(&mut socket, status, body.as_bytes(), body.len())?;
    }
}

fn answer_at_other_time(request: &Request) -> (u16, Value) {
    let body = String::from_utf8(request.body.clone()).unwrap();
    let (_, assertion) = body.split_once("client_assertion=").unwrap();
    let claims = URL_SAFE_NO_PAD.decode(assertion.split('.').nth(1).unwrap());
    let claims: Value = serde_json::from_slice(&claims.unwrap()).unwrap();
    let [begin, end] = ["nbf", "exp"].map(|it| claims[it].as_i64().unwrap());
    if (begin..end).contains(&OTHER_TIME.1) {
        return (200, json!({"access_token": TokenEndpoint::token()}));
    }
    let words = "AADSTS700024: Client assertion is not within its valid time range.";
    (
        401,
        json!({"error": "invalid_client", "error_description": words}),
    )
}

impl Script {
    fn answer(&mut self, request: &Request, is_expired: bool) -> (u16, Value) {
        let body = String::from_utf8(request.body.clone()).unwrap();
        let form: HashMap<String, String> = body
            .split('&')
            .filter_map(|pair| pair.split_once('='))
            .map(|(name, value)| (name.to_owned(), percent_decoded(value)))
            .collect();
        self.forms.push(form.clone());
        let has = |name: &str, value: &str| form.get(name).is_some_and(|given| given == value);
        let refused = |status, error, description: &str| {
            let ids = "Trace ID: 0f5e Correlation ID: 7a11 Timestamp: 2026-12-22 09:00:00Z";
            let description = format!("{description} {ids}");
            (
                status,
                json!({"error": error, "error_description": description}),
            )
        };
        if request.method != "POST" || request.path != "/tenant/oauth2/v2.0/token" {
            return (404, Value::Null);
        }
        if !has("client_id", CLIENT) {
            let words = "AADSTS700016: Application with identifier 'x' was not found in the directory 'Example'.";
            return refused(400, "unauthorized_client", words);
        }
        if is_expired {
            let words = format!(
                "AADSTS7000222: The provided client secret keys for app '{CLIENT}' are expired. Visit the Azure portal to create new \
                 keys for your app: https://aka.ms/NewClientSecret, or consider using certificate credentials for added security: \
                 https://aka.ms/certCreds."
            );
            return refused(401, "invalid_client", &words);
        }
        if !has("client_secret", &self.secret) {
            let words = format!(
                "AADSTS7000215: Invalid client secret provided. Ensure the secret being sent in the request is the client secret \
                 value, not the client secret ID, for a secret added to app '{CLIENT}'."
            );
            return refused(401, "invalid_client", &words);
        }
        let mut answer = json!({"token_type": "Bearer", "expires_in": 3599, "access_token": TokenEndpoint::token()});
        match &self.refresh_token {
            Some(token) if has("grant_type", "refresh_token") && has("refresh_token", token) => {
                answer["refresh_token"] = json!("a newer one");
            }
            _ if has("grant_type", "refresh_token") => {
                let words =
                    "AADSTS70008: The provided authorization code or refresh token has expired.";
                return refused(400, "invalid_grant", words);
            }
            None if has("scope", SCOPE) => {}
            _ => {
                let words = "AADSTS1002012: The provided value for scope mail is not valid.";
                return refused(400, "invalid_scope", words);
            }
        }
        (200, answer)
    }
}
