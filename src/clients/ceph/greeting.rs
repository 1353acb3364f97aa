//! Connects to OSDs to see whether they are alive. A working OSD sends Ceph's banner at once, without
//! a key or a manager. The port of a dead one is closed, and a frozen one sends nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, ErrorKind, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::io::Errno;
use rustix::net::{AddressFamily, SocketFlags, SocketType};
use serde::Deserialize;

use super::answer::parse_json;
use super::{Question, Session};
use crate::facts::{Greetings, OsdId};
use crate::logging::Log;

/// The time limit for all greetings together, without the map. Mails wait for them.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(7);

/// An OSD greets within 10 ms. This leaves time to repeat a lost packet, which Linux does after 1 s.
const PATIENCE: Duration = Duration::from_secs(2);

/// An OSD has two ports for each version of IP.
const MAX_ADDRESSES: usize = 4;

/// Keeps the sockets well below the usual limit of 1,024 open files.
const OSDS_AT_ONCE: usize = 128;

/// The two protocols go on with `2\n` and `027`.
const BANNER: &[u8] = b"ceph v";

/// The whole banner of msgr2: 16 bytes of features, of which revision 1 is supported and none required.
const OWN_BANNER: &[u8; 26] = b"ceph v2\n\x10\0\x01\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0";

/// After the banners, a daemon sends the frame HELLO. Its preamble of 32 bytes begins with this tag,
/// and is followed by the type of the daemon ("msgr2 protocol" in Ceph's developer documentation).
const TAG_HELLO: u8 = 1;
const TYPE_OFFSET: usize = OWN_BANNER.len() + 32;
const TYPE_OSD: u8 = 4;

type Addresses = BTreeMap<OsdId, Vec<SocketAddr>>;

/// Asks for the addresses within `map_limit`, and tries as many of the first `osds` as time allows.
/// Both together take at most `budget`. Asks nothing if there are no `osds`.
pub(crate) fn ask(
    session: &Session,
    osds: &[OsdId],
    map_limit: Duration,
    budget: Duration,
    log: &Log,
) -> Greetings {
    if osds.is_empty() || budget <= PATIENCE {
        return Greetings::new();
    }
    if let Some(ceph) = session.simulated() {
        let tried = osds.iter().filter_map(|id| Some((*id, ceph.greets(*id)?)));
        return tried.collect();
    }
    let begin = Instant::now();
    match ask_addresses(session, map_limit.min(budget - PATIENCE)) {
        Ok(addresses) => {
            let left = budget.saturating_sub(begin.elapsed());
            greet_all(&addresses, osds, left.min(TIME_LIMIT), log)
        }
        Err(error) => {
            log.info(format_args!("{error:#}"));
            Greetings::new()
        }
    }
}

pub(crate) fn ask_addresses(session: &Session, limit: Duration) -> anyhow::Result<Addresses> {
    let map = session.ask(&Question::to_monitors("osd dump"), limit);
    super::parse(&map, parse_addresses)
}

/// Tries as many of the first `osds` as `limit` allows, but at least [`OSDS_AT_ONCE`].
pub(crate) fn greet_all(
    addresses: &Addresses,
    osds: &[OsdId],
    limit: Duration,
    log: &Log,
) -> Greetings {
    let deadline = Instant::now() + limit;
    let mut greetings = Greetings::new();
    for batch in osds.chunks(OSDS_AT_ONCE) {
        let known = batch.iter().filter_map(|id| addresses.get_key_value(id));
        greetings.extend(greet(known, PATIENCE, log));
        if Instant::now() + PATIENCE > deadline {
            break;
        }
    }
    greetings
}

/// Returns the public addresses of the OSDs that are up, from `ceph osd dump`.
///
/// Leaves out a port that an OSD has taken over which started later, because the greeting would be
/// that of the other OSD. An OSD may then have no address left.
fn parse_addresses(printed: &[u8]) -> anyhow::Result<Addresses> {
    #[derive(Deserialize)]
    struct Answer {
        osds: Vec<Osd>,
    }
    #[derive(Default, Deserialize)]
    #[serde(default)]
    struct Osd {
        osd: i64,
        up: u8,
        up_from: u64,
        public_addrs: List,
        cluster_addrs: List,
        heartbeat_front_addrs: List,
        heartbeat_back_addrs: List,
    }
    #[derive(Default, Deserialize)]
    struct List {
        addrvec: Vec<Entry>,
    }
    #[derive(Deserialize)]
    struct Entry {
        addr: String,
    }
    fn usable(list: &List) -> impl Iterator<Item = SocketAddr> {
        let parsed = list.addrvec.iter().filter_map(|it| it.addr.parse().ok());
        parsed.filter(|it: &SocketAddr| !it.ip().is_unspecified())
    }

    let Answer { mut osds } = parse_json(printed)?;
    osds.retain(|it| it.up == 1 && usable(&it.public_addrs).next().is_some());
    osds.sort_by_key(|it| it.up_from);
    let mut last_taken = BTreeMap::new();
    for osd in &osds {
        let lists = [
            &osd.public_addrs,
            &osd.cluster_addrs,
            &osd.heartbeat_front_addrs,
            &osd.heartbeat_back_addrs,
        ];
        last_taken.extend(
            lists
                .into_iter()
                .flat_map(usable)
                .map(|it| (it, osd.up_from)),
        );
    }
    let own = osds.iter().map(|osd| {
        let kept = usable(&osd.public_addrs).filter(|it| last_taken.get(it) == Some(&osd.up_from));
        (OsdId(osd.osd), kept.take(MAX_ADDRESSES).collect())
    });
    Ok(own.collect())
}

/// Tries all addresses side by side. Leaves out an OSD if this machine can try none of its addresses,
/// for example because it lacks IPv6. A missing route counts as no greeting: in a routed network, the
/// route to a host goes with the host.
fn greet<'a>(
    osds: impl Iterator<Item = (&'a OsdId, &'a Vec<SocketAddr>)>,
    patience: Duration,
    log: &Log,
) -> Greetings {
    let (mut greetings, mut open) = (Greetings::new(), Vec::new());
    for (&osd, addresses) in osds {
        let mut is_tried = addresses.is_empty();
        for address in addresses {
            match Connection::start(osd, address) {
                Ok(connection) => open.push(connection),
                Err(error)
                    if matches!(
                        error.kind(),
                        ErrorKind::ConnectionRefused
                            | ErrorKind::HostUnreachable
                            | ErrorKind::NetworkUnreachable
                    ) => {}
                Err(error) => {
                    log.info(format_args!(
                        "cannot connect to {osd} at {address}: {error}"
                    ));
                    continue;
                }
            }
            is_tried = true;
        }
        greetings.extend(is_tried.then_some((osd, false)));
    }
    let (deadline, mut done) = (Instant::now() + patience, Vec::new());
    while !open.is_empty() && Instant::now() < deadline {
        wait_for_any(&open, deadline);
        done.extend(open.extract_if(.., Connection::receive));
    }
    done.append(&mut open);
    // A daemon that starts takes the lowest free ports, which may be those of a dead OSD.
    let taken: BTreeSet<OsdId> = done
        .iter()
        .filter(|it| it.is_other_daemon())
        .map(|it| it.osd)
        .collect();
    let greeted = done.iter().filter(|it| it.received.starts_with(BANNER));
    greetings.extend(greeted.map(|it| (it.osd, !taken.contains(&it.osd))));
    greetings
}

fn wait_for_any(connections: &[Connection], deadline: Instant) {
    let streams = connections.iter().map(|it| &it.stream);
    let mut wanted: Vec<PollFd<'_>> = streams.map(|it| PollFd::new(it, PollFlags::IN)).collect();
    let left = deadline.saturating_duration_since(Instant::now());
    // After an error, such as a signal, the caller finds nothing to read, and waits again.
    let _ = poll(
        &mut wanted,
        Some(&Timespec::try_from(left).unwrap_or_default()),
    );
}

struct Connection {
    osd: OsdId,
    stream: TcpStream,
    received: Vec<u8>,
}

impl Connection {
    /// Begins to connect, and does not wait for the other side.
    fn start(osd: OsdId, address: &SocketAddr) -> io::Result<Connection> {
        let family = match address {
            SocketAddr::V4(_) => AddressFamily::INET,
            SocketAddr::V6(_) => AddressFamily::INET6,
        };
        let flags = SocketFlags::NONBLOCK | SocketFlags::CLOEXEC;
        let socket = rustix::net::socket_with(family, SocketType::STREAM, flags, None)?;
        match rustix::net::connect(&socket, address) {
            Ok(()) | Err(Errno::INPROGRESS) => Ok(Connection {
                osd,
                stream: socket.into(),
                received: Vec::new(),
            }),
            Err(error) => Err(error.into()),
        }
    }

    /// Reads what has arrived, and returns whether that is all.
    fn receive(&mut self) -> bool {
        let is_msgr2 = |received: &[u8]| received.starts_with(b"ceph v2");
        let was_answered = is_msgr2(&self.received);
        let missing = (TYPE_OFFSET + 1 - self.received.len()) as u64;
        let read = (&self.stream).take(missing).read_to_end(&mut self.received);
        if !read.is_err_and(|it| it.kind() == ErrorKind::WouldBlock) {
            true
        } else if is_msgr2(&self.received) {
            !was_answered && self.stream.write_all(OWN_BANNER).is_err()
        } else {
            self.received.len() > BANNER.len()
        }
    }

    fn is_other_daemon(&self) -> bool {
        self.received.starts_with(b"ceph v2")
            && self.received.get(OWN_BANNER.len()) == Some(&TAG_HELLO)
            && self
                .received
                .get(TYPE_OFFSET)
                .is_some_and(|it| *it != TYPE_OSD)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::net::TcpListener;
    use std::thread;

    use serde_json::json;

    use super::*;
    use crate::logging::Priority;

    /// Returns the address of a server that sends `banner` byte by byte.
    fn serve(address: &str, banner: &'static [u8]) -> SocketAddr {
        let listener = TcpListener::bind(address).unwrap();
        let bound = listener.local_addr().unwrap();
        thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            stream.set_nodelay(true).unwrap();
            banner.iter().try_for_each(|it| stream.write_all(&[*it]))
        });
        bound
    }

    /// Returns the address of a server that answers a banner as a daemon of this type does.
    fn serve_daemon(kind: u8) -> SocketAddr {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let bound = listener.local_addr().unwrap();
        thread::spawn(move || {
            let (mut stream, _) = listener.accept()?;
            stream.write_all(OWN_BANNER)?;
            stream.read_exact(&mut [0; 26])?;
            stream.write_all(&[&[TAG_HELLO][..], &[0; 31], &[kind]].concat())
        });
        bound
    }

    #[test]
    fn only_the_banner_of_ceph_is_a_greeting() {
        let frozen = TcpListener::bind("127.0.0.1:0").unwrap();
        let frozen = frozen.local_addr().unwrap();
        let closed = SocketAddr::from(([127, 0, 0, 1], 1));
        let cases = [
            (vec![serve("127.0.0.1:0", b"ceph v2\n")], true),
            (vec![serve("[::1]:0", b"ceph v2\n")], true),
            (
                vec![closed, frozen, serve("127.0.0.1:0", b"ceph v027")],
                true,
            ),
            (vec![serve("127.0.0.1:0", b"SSH-2.0-OpenSSH")], false),
            (vec![serve("127.0.0.1:0", b"ceph")], false),
            (vec![serve_daemon(TYPE_OSD)], true),
            // A metadata server has taken both ports.
            (
                vec![serve_daemon(2), serve("127.0.0.1:0", b"ceph v027")],
                false,
            ),
            // Linux sends nothing for TCP to a broadcast address, and reports that it has no route.
            (vec![SocketAddr::from(([127, 255, 255, 255], 1))], false),
            (vec![frozen], false),
            (vec![closed], false),
            (vec![], false),
        ];
        let (addresses, expected): (Addresses, Greetings) = (0..)
            .zip(cases)
            .map(|(id, (addresses, greets))| ((OsdId(id), addresses), (OsdId(id), greets)))
            .unzip();
        let log = Log::new(Priority::Error, false);
        assert_eq!(greet(addresses.iter(), PATIENCE, &log), expected);
    }

    #[test]
    fn addresses_are_those_of_running_osds_that_no_later_one_has_taken() {
        let list = |all: &[&str]| json!({"addrvec": all.iter().map(|it| json!({"addr": it})).collect::<Vec<_>>()});
        let answer = json!({"osds": [
            {"osd": 0, "up": 1, "up_from": 5, "public_addrs": list(&["[::1]:6800", "127.0.0.1:6801"])},
            {"osd": 1, "up": 1, "up_from": 5, "public_addrs": list(&["127.0.0.1:6802"])},
            {"osd": 2, "up": 1, "up_from": 9, "public_addrs": list(&["127.0.0.1:6804"]),
                "heartbeat_front_addrs": list(&["127.0.0.1:6802"])},
            {"osd": 3, "up": 0, "up_from": 9, "public_addrs": list(&["127.0.0.1:6801"])},
            {"osd": 4, "up": 1, "up_from": 5, "public_addrs": list(&["0.0.0.0:0", "a.example.org:1"])},
            {"osd": 5, "up": 1},
        ]});
        assert_eq!(
            json!(parse_addresses(answer.to_string().as_bytes()).unwrap()),
            json!({"0": ["[::1]:6800", "127.0.0.1:6801"], "1": [], "2": ["127.0.0.1:6804"]})
        );
    }
}
