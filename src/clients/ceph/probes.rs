//! Calls NFS servers and virtual addresses as a client would, but without credentials.

use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::thread;
use std::time::{Duration, Instant};

use ureq::http::Response;

use super::Session;
use crate::clients::http;
use crate::facts::{CallReply, Calls, ServiceProtocol, ServiceSpec};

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
    S3 { has_tls: bool, is_tcp_mode: bool },
}

/// Calls all endpoints of both listings side by side.
pub(crate) fn probe_all(session: &Session, listed: &Calls) -> BTreeMap<SocketAddr, CallReply> {
    let mut wanted = BTreeMap::new();
    for protocol in ServiceProtocol::ALL {
        for service in listed.listing(protocol).values() {
            let ServiceSpec {
                has_tls,
                is_tcp_mode,
                ..
            } = service.spec;
            let call = match protocol {
                ServiceProtocol::Nfs => Call::Nfs,
                ServiceProtocol::S3 => Call::S3 {
                    has_tls,
                    is_tcp_mode,
                },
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
            (
                Ok(stream),
                Call::S3 {
                    has_tls,
                    is_tcp_mode,
                },
            ) => {
                drop(stream);
                call_s3(address, has_tls, is_tcp_mode, deadline)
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
fn call_s3(address: SocketAddr, has_tls: bool, is_tcp_mode: bool, deadline: Instant) -> CallReply {
    let agent = http::agent(Some(http::tls_config(None, None)), None);
    let request = |with_tls: bool| {
        let scheme = if with_tls { "https" } else { "http" };
        let left = deadline.saturating_duration_since(Instant::now());
        let head = agent.head(format!("{scheme}://{address}/")).config();
        head.timeout_global(Some(left)).build().call()
    };
    // An attempt that hangs uses up the time, so the second one then fails with a timeout, too.
    match request(has_tls).or_else(|_| request(!has_tls)) {
        Ok(answer) if is_of_haproxy(&answer) => CallReply::NoBackend,
        Ok(_) => CallReply::Answered,
        // In this mode haproxy has no 503, and closes the connection instead.
        Err(error) if is_tcp_mode && has_hung_up(&error) => CallReply::NoBackend,
        Err(_) => CallReply::Silent,
    }
}

fn has_hung_up(error: &ureq::Error) -> bool {
    use ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, UnexpectedEof};
    matches!(error, ureq::Error::Io(it)
        if matches!(it.kind(), UnexpectedEof | ConnectionReset | ConnectionAborted | BrokenPipe))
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

    const fn s3(has_tls: bool, is_tcp_mode: bool) -> Call {
        Call::S3 {
            has_tls,
            is_tcp_mode,
        }
    }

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
            for call in [s3(false, false), s3(true, false), s3(false, true)] {
                assert_eq!(
                    call.make(address, Duration::from_secs(60)),
                    expected,
                    "{head}"
                );
            }
        }
    }

    #[test]
    fn haproxy_that_hangs_up_lacks_a_gateway_only_in_tcp_mode() {
        let address = answering(Vec::new());
        for has_tls in [false, true] {
            let reply =
                |is_tcp_mode| s3(has_tls, is_tcp_mode).make(address, Duration::from_secs(60));
            assert_eq!(
                [true, false].map(reply),
                [CallReply::NoBackend, CallReply::Silent]
            );
        }
    }

    #[test]
    fn frozen_server_and_closed_port_are_silent() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let frozen = listener.local_addr().unwrap();
        for call in [
            Call::Nfs,
            s3(false, false),
            s3(true, false),
            s3(false, true),
        ] {
            for address in [frozen, (frozen.ip(), 1).into()] {
                let found = call.make(address, Duration::from_millis(300));
                assert_eq!(found, CallReply::Silent);
            }
        }
    }
}
