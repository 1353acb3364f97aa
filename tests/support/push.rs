//! A stand-in for ntfy, with access control, and for Pushover's emergencies.

use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Mutex, MutexGuard};

use serde_json::json;

use super::consul::{Request, read, respond_with};
use super::socket::{Closed, Socket, listen};

pub(crate) const KEY: &str = "tk_s3cretKey";

#[derive(Default)]
pub(crate) struct Server {
    /// The messages to phones that no test has taken yet.
    pub messages: Vec<Request>,
    /// The topic of the taps. The id of a message is its place.
    pub posted: Vec<String>,
    pub confirmed_receipts: Vec<String>,
    pub polls: usize,
    /// Set if polls get no answer.
    pub hangs: bool,
    pub refuses_taps: bool,
    receipts: usize,
    is_closing: bool,
}

pub(crate) struct Push {
    pub address: SocketAddr,
    server: Arc<Mutex<Server>>,
}

impl Push {
    pub(crate) fn start() -> Self {
        let server = Arc::new(Mutex::new(Server::default()));
        let is_closing = |it: &Mutex<Server>| it.lock().unwrap().is_closing;
        let address = listen("127.0.0.1", &server, is_closing, |stream, shared| {
            serve(Socket::new(stream), shared)
        });
        Push { address, server }
    }

    pub(crate) fn server(&self) -> MutexGuard<'_, Server> {
        self.server.lock().unwrap()
    }
}

impl Drop for Push {
    fn drop(&mut self) {
        self.server().is_closing = true;
        let _ = TcpStream::connect(self.address);
    }
}

fn serve(mut socket: Socket, server: &Mutex<Server>) -> Result<(), Closed> {
    loop {
        let request = read(&mut socket, 0)?;
        let answered = answer(&mut server.lock().unwrap(), request);
        let Some((status, body)) = answered else {
            return Err(socket.hang());
        };
        respond_with("", &mut socket, status, body.as_bytes(), body.len())?;
    }
}

fn answer(server: &mut Server, request: Request) -> Option<(u16, String)> {
    let has_key = request.headers.get("authorization") == Some(&format!("Bearer {KEY}"));
    let receipt = request.path.strip_circumfix("/1/receipts/", ".json");
    Some(match (&*request.method, &*request.path) {
        ("POST", "/alice-ack") if server.refuses_taps => (403, String::new()),
        ("POST", "/alice-ack") => (200, String::new()),
        ("POST", "/alice") if has_key => {
            server.messages.push(request);
            (200, String::new())
        }
        ("GET", "/alice-ack/json") if has_key => {
            server.polls += 1;
            if server.hangs {
                return None;
            }
            let last = request.option("since").and_then(|it| it.strip_prefix("id"));
            let first = last.map_or(0, |it| it.parse::<usize>().unwrap() + 1);
            let lines = server
                .posted
                .iter()
                .enumerate()
                .skip(first)
                .map(|(place, text)| {
                    format!(
                        "{{\"id\":\"id{place}\",\"event\":\"message\",\"message\":{}}}\n",
                        json!(text)
                    )
                });
            (200, lines.collect())
        }
        ("POST", "/1/messages.json") => {
            server.receipts += 1;
            server.messages.push(request);
            (
                200,
                json!({"status": 1, "receipt": format!("r{}", server.receipts)}).to_string(),
            )
        }
        (_, _) if let Some(receipt) = receipt => {
            let is_confirmed = server.confirmed_receipts.iter().any(|it| it == receipt);
            (
                200,
                json!({"status": 1, "acknowledged": u8::from(is_confirmed)}).to_string(),
            )
        }
        _ => (403, String::new()),
    })
}
