//! A stand-in for a Consul agent, with faults on demand.

use std::collections::HashMap;
use std::fmt::Write as _;
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::time::Instant;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::ServerConfig;
use serde_json::{Value, json};

use crate::support::cluster::LIMIT;
use crate::support::consul_servers::Servers;
use crate::support::socket::{self, Closed, Socket};

pub(crate) const NODES: &str = "/v1/kv/PetaSAN/Nodes/";
pub(crate) const MEMBERS: &str = "/v1/agent/members";

/// The status of a member, with Consul's numbers.
#[derive(Clone, Copy)]
pub(crate) enum Member {
    Alive = 1,
    Leaving = 2,
    Left = 3,
    Failed = 4,
}

/// What the agent does instead of its usual answer.
#[derive(Clone, Debug)]
pub(crate) enum Fault {
    Status(u16, String),
    /// Answers with 200 and this body.
    Body(Vec<u8>),
    HangAfterHeaders,
    /// Stops halfway through the body.
    HangHalfway,
    Hang,
    /// Closes the connection without an answer.
    Close,
    CloseHalfway,
    /// Sends a body without an end.
    Flood,
    /// Sends a byte a second, without an end.
    Drip,
}

#[derive(Clone, Debug)]
pub(crate) struct Request {
    pub(crate) connection: usize,
    pub(crate) method: String,
    /// The path, percent-decoded, without the query.
    pub(crate) path: String,
    pub(crate) query: String,
    /// Header names in lower case.
    pub(crate) headers: HashMap<String, String>,
    pub(crate) body: Vec<u8>,
}

impl Request {
    pub(crate) fn is_stale(&self) -> bool {
        self.asks("stale")
    }

    pub(crate) fn asks(&self, option: &str) -> bool {
        self.option(option).is_some()
    }

    /// Returns the value of an option of the query, which is empty in `?stale`.
    pub(crate) fn option(&self, option: &str) -> Option<&str> {
        self.query
            .split('&')
            .map(|part| part.split_once('=').unwrap_or((part, "")))
            .find(|(name, _)| *name == option)
            .map(|(_, value)| value)
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_slice(&self.body).unwrap()
    }
}

/// Which reads a fault applies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reads {
    All,
    /// Only those without `?stale`.
    Default,
}

struct Script {
    members: String,
    faults: HashMap<String, (Reads, Fault)>,
    token: Option<String>,
}

#[derive(Default)]
struct Log {
    connections: usize,
    requests: Vec<Request>,
}

struct Shared {
    /// The node whose agent it is.
    node: String,
    servers: Arc<Mutex<Servers>>,
    script: Mutex<Script>,
    log: Mutex<Log>,
    changed: Condvar,
    closing: AtomicBool,
    tls: Option<Arc<ServerConfig>>,
}

pub(crate) struct Consul {
    address: SocketAddr,
    shared: Arc<Shared>,
}

impl Consul {
    pub(crate) fn start() -> Self {
        Self::listen(None, "node1", Arc::default(), "[]".to_owned())
    }

    pub(crate) fn start_tls(config: Arc<ServerConfig>) -> Self {
        Self::listen(Some(config), "node1", Arc::default(), "[]".to_owned())
    }

    /// Starts the agent of another node, with the same servers.
    pub(crate) fn agent_of(&self, node: &str) -> Self {
        let members = self.shared.script.lock().unwrap().members.clone();
        Self::listen(None, node, Arc::clone(&self.shared.servers), members)
    }

    fn listen(
        tls: Option<Arc<ServerConfig>>,
        node: &str,
        servers: Arc<Mutex<Servers>>,
        members: String,
    ) -> Self {
        let is_closing = |shared: &Shared| shared.closing.load(Ordering::SeqCst);
        let shared = Arc::new(Shared {
            node: node.to_owned(),
            servers,
            script: Mutex::new(Script {
                members,
                faults: HashMap::new(),
                token: None,
            }),
            log: Mutex::default(),
            changed: Condvar::new(),
            closing: AtomicBool::new(false),
            tls,
        });
        let address = socket::listen("127.0.0.1", &shared, is_closing, serve);
        Self { address, shared }
    }

    /// Returns `host:port`.
    pub(crate) fn address(&self) -> String {
        self.address.to_string()
    }

    pub(crate) fn port(&self) -> u16 {
        self.address.port()
    }

    /// Gives answers recorded from a real cluster with five healthy nodes.
    pub(crate) fn five_nodes(&self) {
        let entries: Value =
            serde_json::from_str(include_str!("../fixtures/consul/kv-nodes.json")).unwrap();
        for entry in entries.as_array().unwrap() {
            self.put_base64(&text(&entry["Key"]), &text(&entry["Value"]));
        }
        self.recorded_members(include_str!("../fixtures/consul/members.all-alive.json"));
    }

    pub(crate) fn recorded_members(&self, answer: &str) {
        answer.clone_into(&mut self.shared.script.lock().unwrap().members);
    }

    /// Makes `node1` to `node{count}` the members, and lets these of them fail.
    pub(crate) fn nodes(&self, count: u32, failed: &[u32]) {
        let state = |node| {
            if failed.contains(&node) {
                Member::Failed
            } else {
                Member::Alive
            }
        };
        let members: Vec<(String, Member)> = (1..=count)
            .map(|node| (format!("node{node}"), state(node)))
            .collect();
        self.members(&members);
    }

    /// Sets the members of the datacenter `petasan`.
    pub(crate) fn members(&self, members: &[(impl AsRef<str>, Member)]) {
        self.members_of("petasan", members);
    }

    pub(crate) fn members_of(&self, datacenter: &str, members: &[(impl AsRef<str>, Member)]) {
        let list: Vec<Value> = members
            .iter()
            .map(|(name, state)| {
                json!({"Name": name.as_ref(), "Addr": "127.0.10.1", "Port": 8301, "Status": *state as u8,
                    "Tags": {"dc": datacenter, "role": "consul", "build": "1.8.7:"}})
            })
            .collect();
        self.shared.script.lock().unwrap().members = Value::Array(list).to_string();
    }

    pub(crate) fn put(&self, key: &str, value: &Value) {
        self.put_base64(key, &STANDARD.encode(value.to_string()));
    }

    /// Sets the value of a key as the API shows it. It need not be valid base64.
    pub(crate) fn put_base64(&self, key: &str, value: &str) {
        self.servers().put_base64(key, value);
    }

    /// Adds a user of PetaSAN's web interface. With `follows`, PetaSAN sends them mails.
    pub(crate) fn put_user(&self, name: &str, email: &str, follows: bool) {
        let user = json!({"name": name, "user_name": name, "password": "5f4dcc3b5aa765d61d8327deb882cf99",
            "email": email, "role_id": 1, "notfiy": follows});
        self.put(&format!("PetaSAN/Users/{name}"), &user);
    }

    pub(crate) fn delete(&self, key: &str) {
        self.servers().delete(key);
    }

    pub(crate) fn fault(&self, path: &str, fault: Fault) {
        self.fault_for(path, Reads::All, fault);
    }

    pub(crate) fn fault_for(&self, path: &str, reads: Reads, fault: Fault) {
        self.shared
            .script
            .lock()
            .unwrap()
            .faults
            .insert(path.to_owned(), (reads, fault));
    }

    pub(crate) fn fault_everywhere(&self, fault: &Fault) {
        self.fault("*", fault.clone());
    }

    pub(crate) fn servers(&self) -> MutexGuard<'_, Servers> {
        self.shared.servers.lock().unwrap()
    }

    /// Answers only `?stale` reads and what the agent itself knows, as when two of three servers
    /// are down.
    pub(crate) fn lose_leader(&self) {
        self.servers().leaderless = true;
    }

    /// Answers requests without this token with 403.
    pub(crate) fn require_token(&self, token: &str) {
        self.shared.script.lock().unwrap().token = Some(token.to_owned());
    }

    pub(crate) fn heal(&self) {
        let mut script = self.shared.script.lock().unwrap();
        script.faults.clear();
        drop(script);
        self.servers().leaderless = false;
    }

    pub(crate) fn requests(&self) -> Vec<Request> {
        self.shared.log.lock().unwrap().requests.clone()
    }

    pub(crate) fn wait_for_request(&self, path: &str) {
        let end = Instant::now() + LIMIT;
        let mut log = self.shared.log.lock().unwrap();
        while !log.requests.iter().any(|request| request.path == path) {
            let left = end.saturating_duration_since(Instant::now());
            assert!(!left.is_zero(), "nobody asked Consul for {path}");
            (log, _) = self.shared.changed.wait_timeout(log, left).unwrap();
        }
    }

    pub(crate) fn report(&self) -> String {
        let mut report = String::new();
        for request in self.requests() {
            let _ = writeln!(
                report,
                "{} {} {}?{}",
                request.connection, request.method, request.path, request.query
            );
        }
        report
    }
}

impl Drop for Consul {
    fn drop(&mut self) {
        self.shared.closing.store(true, Ordering::SeqCst);
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(stream: TcpStream, shared: &Arc<Shared>) -> Result<(), Closed> {
    let mut socket = Socket::new(stream);
    let connection = {
        let mut log = shared.log.lock().unwrap();
        log.connections += 1;
        log.connections
    };
    if let Some(config) = &shared.tls {
        socket.secure(config)?;
    }
    loop {
        let request = read(&mut socket, connection)?;
        {
            shared.log.lock().unwrap().requests.push(request.clone());
            shared.changed.notify_all();
        }
        let (fault, status, body) = shared.take(&request);
        match fault {
            // Only answers of a server have this header.
            None if request.path.starts_with("/v1/kv/") && status != 500 => {
                let is_known = !shared.servers.lock().unwrap().leaderless;
                let header = format!("X-Consul-KnownLeader: {is_known}\r\n");
                respond_with(&header, &mut socket, status, body.as_bytes(), body.len())?;
            }
            None => respond(&mut socket, status, body.as_bytes(), body.len())?,
            Some(Fault::Status(code, text)) => {
                respond(&mut socket, code, text.as_bytes(), text.len())?
            }
            Some(Fault::Body(bytes)) => respond(&mut socket, 200, &bytes, bytes.len())?,
            Some(Fault::HangAfterHeaders) => {
                respond(&mut socket, 200, b"", 4096)?;
                return Err(socket.hang());
            }
            Some(Fault::HangHalfway) => {
                respond(
                    &mut socket,
                    status,
                    &body.as_bytes()[..body.len() / 2],
                    body.len(),
                )?;
                return Err(socket.hang());
            }
            Some(Fault::Hang) => return Err(socket.hang()),
            Some(Fault::Close) => return Err(socket.drop_connection()),
            Some(Fault::CloseHalfway) => {
                respond(
                    &mut socket,
                    status,
                    &body.as_bytes()[..body.len() / 2],
                    body.len(),
                )?;
                return Err(socket.drop_connection());
            }
            Some(Fault::Flood) => {
                respond(&mut socket, 200, b"[", usize::MAX / 2)?;
                return Err(socket.flood(&b"{\"Name\":\"node1\",\"Status\":1},".repeat(1000)));
            }
            Some(Fault::Drip) => {
                respond(&mut socket, 200, b"[", usize::MAX / 2)?;
                return Err(socket.drip(b" "));
            }
        }
        if request
            .headers
            .get("connection")
            .is_some_and(|value| value.eq_ignore_ascii_case("close"))
        {
            return Err(socket.drop_connection());
        }
    }
}

pub(crate) fn read(socket: &mut Socket, connection: usize) -> Result<Request, Closed> {
    // The first byte of a TLS handshake. An agent without TLS answers it with 400.
    if socket.starts_with(b"\x16")? {
        respond(socket, 400, b"", 0)?;
        return Err(socket.drop_connection());
    }
    let request_line = String::from_utf8_lossy(&socket.line()?).into_owned();
    let mut words = request_line.split(' ');
    let method = words.next().unwrap_or_default().to_owned();
    let target = words.next().unwrap_or_default();
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let mut headers = HashMap::new();
    loop {
        let line = String::from_utf8_lossy(&socket.line()?).into_owned();
        let Some((name, value)) = line.split_once(':') else {
            break;
        };
        headers.insert(name.trim().to_ascii_lowercase(), value.trim().to_owned());
    }
    let length = headers
        .get("content-length")
        .and_then(|value| value.parse().ok())
        .unwrap_or(0);
    let body = socket.exactly(length)?;
    Ok(Request {
        connection,
        method,
        path: percent_decoded(path),
        query: query.to_owned(),
        headers,
        body,
    })
}

pub(crate) fn respond(
    socket: &mut Socket,
    status: u16,
    body: &[u8],
    length: usize,
) -> Result<(), Closed> {
    respond_with("", socket, status, body, length)
}

pub(crate) fn respond_with(
    headers: &str,
    socket: &mut Socket,
    status: u16,
    body: &[u8],
    length: usize,
) -> Result<(), Closed> {
    let head = format!(
        "HTTP/1.1 {status} Stand-in\r\nContent-Type: application/json\r\nX-Consul-Index: 1\r\n{headers}Content-Length: {length}\r\n\r\n"
    );
    socket.send(&[head.as_bytes(), body].concat())
}

impl Shared {
    fn take(&self, request: &Request) -> (Option<Fault>, u16, String) {
        let script = self.script.lock().unwrap();
        let fault = script.fault_for(request);
        let (status, body) = match fault {
            // A refused request changes nothing, but one whose answer is lost does.
            Some(Fault::Status(..)) => (0, String::new()),
            _ => script.answer(request, &mut self.servers.lock().unwrap(), &self.node),
        };
        (fault, status, body)
    }
}

impl Script {
    fn fault_for(&self, request: &Request) -> Option<Fault> {
        let (reads, fault) = self
            .faults
            .get(&request.path)
            .or_else(|| self.faults.get("*"))?;
        (*reads == Reads::All || !request.is_stale()).then(|| fault.clone())
    }

    fn answer(&self, request: &Request, servers: &mut Servers, node: &str) -> (u16, String) {
        if let Some(token) = &self.token {
            let bearer = request
                .headers
                .get("authorization")
                .and_then(|value| value.strip_prefix("Bearer "));
            let given = request
                .headers
                .get("x-consul-token")
                .map(String::as_str)
                .or(bearer);
            if given != Some(token) {
                return (403, "Permission denied".to_owned());
            }
        }
        match request.path.as_str() {
            MEMBERS => (200, self.members.clone()),
            "/v1/agent/self" => {
                let itself = json!({"Config": {"NodeName": node, "Version": "1.8.7"}});
                (200, itself.to_string())
            }
            "/v1/status/leader" => {
                let leader = if servers.leaderless {
                    ""
                } else {
                    "127.0.10.2:8300"
                };
                (200, json!(leader).to_string())
            }
            _ => servers.answer(request, node),
        }
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}

pub(crate) fn percent_decoded(path: &str) -> String {
    let mut bytes = Vec::new();
    let mut rest = path.as_bytes();
    while let Some((first, others)) = rest.split_first() {
        let hex = others
            .get(..2)
            .and_then(|hex| std::str::from_utf8(hex).ok());
        match hex.and_then(|hex| u8::from_str_radix(hex, 16).ok()) {
            Some(byte) if *first == b'%' => {
                bytes.push(byte);
                rest = &others[2..];
            }
            _ => {
                bytes.push(*first);
                rest = others;
            }
        }
    }
    String::from_utf8_lossy(&bytes).into_owned()
}
