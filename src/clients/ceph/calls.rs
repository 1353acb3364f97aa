//! Calls NFS servers and virtual addresses as a client would, but without credentials.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use ureq::http::Response;

use super::Session;
use crate::clients::http;
use crate::facts::{CallReply, Calls, ServiceProtocol};

/// For the connection, and for NFS's reply too. A server replies within 1 ms, and Linux repeats a lost
/// packet after 1 s.
const CALL_TIME: Duration = Duration::from_secs(2);

/// For the connection and the reply together. A request waits in the queue of a busy gateway.
const S3_CALL_TIME: Duration = Duration::from_secs(5);

/// Each call takes a thread and a socket. The OSDs' greetings may take 512 of 1,024 open files.
const MAX_CALLS: usize = 400;

/// Any number will do, because each call has a connection of its own.
const CALL_ID: u32 = u32::from_be_bytes(*b"peta");

/// A last record of 40 bytes, which calls procedure 0 of NFS (100003) version 4 by RPC version 2,
/// without credentials (RFC 5531, sections 9 and 11).
const NULL_CALL: [u32; 11] = [0x8000_0028, CALL_ID, 0, 2, 100_003, 4, 0, 0, 0, 0, 0];

/// Follows the mark of the record in every reply.
const REPLY_HEADER: [u32; 2] = [CALL_ID, 1];

/// Ganesha logs a line for each reply that is not read to its end.
const REPLY_BYTES: usize = 28;

#[derive(Debug, Clone, Copy)]
enum Call {
    Nfs,
    S3 { has_tls: bool },
}

/// Calls all endpoints of both listings side by side.
pub(crate) fn call_all(session: &Session, listed: &Calls) -> BTreeMap<SocketAddr, CallReply> {
    let mut wanted = BTreeMap::new();
    for protocol in ServiceProtocol::ALL {
        for service in listed.listing(protocol).values() {
            let has_tls = service.spec.has_tls;
            let call = match protocol {
                ServiceProtocol::Nfs => Call::Nfs,
                ServiceProtocol::S3 => Call::S3 { has_tls },
            };
            wanted.extend(service.endpoints.iter().map(|it| (it.address, call)));
        }
    }
    let wanted = wanted.into_iter().take(MAX_CALLS);
    if let Some(ceph) = session.simulated() {
        return wanted.map(|(it, _)| (it, ceph.call(it))).collect();
    }
    let start = |(address, call): (_, Call)| {
        thread::Builder::new().spawn(move || (address, call.make(address, call.time_limit())))
    };
    let calls: Vec<_> = wanted.flat_map(start).collect();
    calls.into_iter().filter_map(|it| it.join().ok()).collect()
}

impl Call {
    fn time_limit(self) -> Duration {
        match self {
            Call::Nfs => CALL_TIME,
            Call::S3 { .. } => S3_CALL_TIME,
        }
    }

    fn make(self, address: SocketAddr, limit: Duration) -> CallReply {
        let deadline = Instant::now() + limit;
        match (TcpStream::connect_timeout(&address, CALL_TIME), self) {
            (Ok(stream), Call::Nfs) => call_nfs(stream, deadline),
            // ureq makes its own connection, but cannot tell a firewall from a handshake that hangs.
            (Ok(stream), Call::S3 { has_tls }) => {
                drop(stream);
                call_s3(address, has_tls, deadline)
            }
            (Err(error), _) => match error.kind() {
                ErrorKind::ConnectionRefused | ErrorKind::ConnectionReset => CallReply::Silent,
                _ => CallReply::Unreachable,
            },
        }
    }
}

fn call_nfs(stream: TcpStream, deadline: Instant) -> CallReply {
    let header = REPLY_HEADER.map(u32::to_be_bytes).concat();
    match exchange(stream, deadline) {
        Ok(reply) if reply[4..].starts_with(&header) => CallReply::Answered,
        _ => CallReply::Silent,
    }
}

/// Returns what has arrived by the deadline, filled up with zeros.
fn exchange(mut stream: TcpStream, deadline: Instant) -> io::Result<[u8; REPLY_BYTES]> {
    stream.write_all(&NULL_CALL.map(u32::to_be_bytes).concat())?;
    let (mut reply, mut length) = ([0; REPLY_BYTES], 0);
    while length < REPLY_BYTES {
        // A timeout of zero is an error.
        let left = deadline.saturating_duration_since(Instant::now());
        match (stream.set_read_timeout(Some(left))).and_then(|()| stream.read(&mut reply[length..]))
        {
            Ok(0) | Err(_) => break,
            Ok(read) => length += read,
        }
    }
    Ok(reply)
}

/// Sends the request with which haproxy tests its gateways, and accepts any certificate.
///
/// The spec may be wrong about TLS: haproxy keeps its settings until it is deployed again, and it can
/// pass a gateway's own TLS through.
fn call_s3(address: SocketAddr, has_tls: bool, deadline: Instant) -> CallReply {
    let agent = http::agent(Some(http::tls_config(None, None)), None);
    let request = |with_tls: bool| {
        let scheme = if with_tls { "https" } else { "http" };
        let left = deadline.saturating_duration_since(Instant::now());
        let head = agent.head(format!("{scheme}://{address}/")).config();
        head.timeout_global(Some(left)).build().call().ok()
    };
    match request(has_tls).or_else(|| request(!has_tls)) {
        Some(answer) if is_of_haproxy(&answer) => CallReply::NoBackend,
        Some(_) => CallReply::Answered,
        None => CallReply::Silent,
    }
}

/// A gateway also answers 503, to slow a client down, but it numbers each of its answers.
fn is_of_haproxy<T>(answer: &Response<T>) -> bool {
    matches!(answer.status().as_u16(), 502..=504)
        && !answer.headers().contains_key("x-amz-request-id")
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::net::TcpListener;

    use super::*;

    const S3: Call = Call::S3 { has_tls: false };

    /// Returns the address of a server that answers each request with these bytes.
    fn answering(sent: Vec<u8>) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        thread::spawn(move || {
            for mut stream in listener.incoming().flatten() {
                if stream.read(&mut [0; 4096]).is_ok_and(|it| it > 0) {
                    let _ = stream.write_all(&sent);
                }
            }
        });
        address
    }

    #[test]
    fn only_a_reply_to_the_call_is_an_answer_of_nfs() {
        let reply = |id| {
            [0x8000_0018, id, 1, 0, 0, 0, 0]
                .map(u32::to_be_bytes)
                .concat()
        };
        for (sent, expected) in [
            (reply(CALL_ID), CallReply::Answered),
            (reply(7), CallReply::Silent),
            (NULL_CALL.map(u32::to_be_bytes).concat(), CallReply::Silent),
            (vec![0xff; 1000], CallReply::Silent),
            (Vec::new(), CallReply::Silent),
        ] {
            let found = Call::Nfs.make(answering(sent), Duration::from_secs(60));
            assert_eq!(found, expected);
        }
    }

    #[test]
    fn any_answer_of_a_gateway_is_good_but_none_of_haproxy() {
        for (head, expected) in [
            ("HTTP/1.1 200 OK", CallReply::Answered),
            ("HTTP/1.1 403 Forbidden", CallReply::Answered),
            ("HTTP/1.1 301 Moved\r\nLocation: /a", CallReply::Answered),
            (
                "HTTP/1.1 503 Slow Down\r\nX-Amz-Request-Id: tx1",
                CallReply::Answered,
            ),
            ("HTTP/1.0 503 Service Unavailable", CallReply::NoBackend),
            ("SSH-2.0-OpenSSH", CallReply::Silent),
        ] {
            let address = answering(format!("{head}\r\n\r\n").into_bytes());
            for call in [S3, Call::S3 { has_tls: true }] {
                assert_eq!(
                    call.make(address, Duration::from_secs(60)),
                    expected,
                    "{head}"
                );
            }
        }
    }

    #[test]
    fn frozen_server_and_closed_port_are_silent() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let frozen = listener.local_addr().unwrap();
        for call in [Call::Nfs, S3, Call::S3 { has_tls: true }] {
            for address in [frozen, (frozen.ip(), 1).into()] {
                let found = call.make(address, Duration::from_millis(300));
                assert_eq!(found, CallReply::Silent);
            }
        }
    }
}
