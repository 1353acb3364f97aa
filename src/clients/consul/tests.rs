//! Tests with recorded answers, unusual answers written by hand, and simulated agents on loopback.

#![allow(clippy::unwrap_used)]

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use serde::de::DeserializeOwned;

use super::*;
use crate::clients::short_timeout::with_short_timeout;
use crate::error::from_anyhow;
use crate::facts::NodeDownReason;
use crate::logging::Priority;

const NODES: &str = "PetaSAN/Nodes/";
const ALL_ALIVE: &[u8] = include_bytes!("../../../tests/fixtures/consul/members.all-alive.json");
const NODE4_LEFT: &[u8] = include_bytes!("../../../tests/fixtures/consul/members.node4-left.json");
const NODE5_FAILED: &[u8] =
    include_bytes!("../../../tests/fixtures/consul/members.node5-failed.json");
const KV_NODES: &[u8] = include_bytes!("../../../tests/fixtures/consul/kv-nodes.json");

fn log() -> Log {
    Log::new(Priority::Error, false)
}

fn settings(address: &str) -> config::Consul {
    config::Consul {
        address: address.to_owned(),
        token: None,
        ca_file: None,
        client_certificate: None,
        verify: true,
        timeout: Duration::from_secs(30),
        nodes_prefix: NODES.to_owned(),
    }
}

fn agent(address: &str) -> Agent {
    Agent::new(&settings(address)).unwrap()
}

fn parsed<T: DeserializeOwned>(answer: &[u8]) -> T {
    serde_json::from_slice(answer).unwrap()
}

fn members(list: &[(&str, i64)]) -> Members {
    let list: Vec<String> = list
        .iter()
        .map(|(name, status)| {
            format!(r#"{{"Name":{name:?},"Status":{status},"Tags":{{"dc":"c"}}}}"#)
        })
        .collect();
    parsed(format!("[{}]", list.join(",")).as_bytes())
}

fn keys(list: &[(&str, &str)]) -> NodeKeys {
    let entries = list
        .iter()
        .map(|(key, value)| KvEntry {
            key: (*key).to_owned(),
            value: value.as_bytes().to_vec(),
            ..KvEntry::default()
        })
        .collect();
    NodeKeys {
        entries,
        ..NodeKeys::default()
    }
}

#[test]
fn recorded_answers_say_who_is_alive() {
    let keys = NodeKeys {
        entries: parsed(KV_NODES),
        ..NodeKeys::default()
    };
    for (recorded, down) in [
        (ALL_ALIVE, &[][..]),
        (
            NODE4_LEFT,
            &[
                ("node4", NodeDownReason::Left),
                ("node5", NodeDownReason::Failed),
            ],
        ),
        (NODE5_FAILED, &[("node5", NodeDownReason::Failed)]),
    ] {
        let members = parsed::<Members>(recorded);
        assert_eq!(members.datacenter.as_deref(), Some("petasan"));
        let servers = ["node1", "node2", "node3"].map(str::to_owned);
        assert_eq!(members.servers, BTreeSet::from(servers));
        let membership = membership(NODES, &keys, &members);
        let expected = ["node1", "node2", "node3", "node4", "node5"].map(|name| {
            let absence = down.iter().find(|(absent, _)| *absent == name);
            let presence = absence.map_or(Presence::Alive, |&(_, absence)| Presence::Down(absence));
            (name.to_owned(), presence)
        });
        assert_eq!(membership.nodes, BTreeMap::from(expected));
        assert_eq!(membership.unreadable, BTreeMap::new());
        assert_eq!(membership.leaderless, None);
    }
}

#[test]
fn servers_are_reported_where_they_have_no_leader() {
    let mut members = parsed::<Members>(NODE5_FAILED);
    let failed = Presence::Down(NodeDownReason::Failed);
    members.presence.insert("node2".to_owned(), failed);
    let keys = NodeKeys {
        leaderless: true,
        ..NodeKeys::default()
    };
    let servers = [
        ("node1", Presence::Alive),
        ("node2", failed),
        ("node3", Presence::Alive),
    ]
    .map(|(name, presence)| (name.to_owned(), presence));
    let membership = membership(NODES, &keys, &members);
    assert_eq!(membership.leaderless, Some(servers.into()));
}

#[test]
fn duplicate_members_resolve_to_the_most_significant() {
    use NodeDownReason::{Failed, Leaving, Left, Missing};
    for (states, presence) in [
        (&[4, 1][..], Presence::Alive),
        (&[1, 4], Presence::Alive),
        (&[3, 2, 4], Presence::Down(Failed)),
        (&[3, 2], Presence::Down(Leaving)),
        (&[3], Presence::Down(Left)),
        (&[0, 3], Presence::Down(Left)),
        (&[7], Presence::Down(Missing)),
    ] {
        let list: Vec<_> = states.iter().map(|&state| ("node1", state)).collect();
        let presences = members(&list).presence;
        assert_eq!(
            presences,
            BTreeMap::from([("node1".to_owned(), presence)]),
            "{states:?}"
        );
    }
}

#[test]
fn names_may_differ_in_domain_and_case_alone() {
    let odd = "näh \"so\"\r\nBcc: x 💥";
    let long = "n".repeat(300);
    let value = |name: &str| serde_json::json!({ "name": name }).to_string();
    let membership = membership(
        NODES,
        &keys(&[
            ("PetaSAN/Nodes/a", &value("Node1")),
            ("PetaSAN/Nodes/b", &value("node1 ")),
            ("PetaSAN/Nodes/c", &value(odd)),
            ("PetaSAN/Nodes/d", &value(&long)),
        ]),
        &Members {
            presence: BTreeMap::from([
                ("node1".to_owned(), Presence::Alive),
                (odd.to_owned(), Presence::Alive),
                (long.clone(), Presence::Alive),
            ]),
            ..Members::default()
        },
    );
    let missing = Presence::Down(NodeDownReason::Missing);
    assert_eq!(
        membership.nodes,
        BTreeMap::from([
            ("Node1".to_owned(), Presence::Alive),
            ("node1 ".to_owned(), missing),
            (odd.to_owned(), Presence::Alive),
            (long, Presence::Alive),
        ])
    );
}

#[test]
fn one_unreadable_node_does_not_hide_the_others() {
    let body = br#"[
        {"Key":"PetaSAN/Nodes/","Value":null},
        {"Key":"PetaSAN/Nodes/good","Value":"eyJuYW1lIjogImdvb2QifQ=="},
        {"Key":"PetaSAN/Nodes/empty","Value":null},
        {"Key":"PetaSAN/Nodes/absent"},
        {"Key":"PetaSAN/Nodes/base64","Value":"eyJu*"},
        {"Key":"PetaSAN/Nodes/json","Value":"eyJuYW0="},
        {"Key":"PetaSAN/Nodes/list","Value":"W10="},
        {"Key":"PetaSAN/Nodes/listed","Value":"WyJnb29kIl0="},
        {"Key":"PetaSAN/Nodes/nameless","Value":"e30="},
        {"Key":"PetaSAN/Nodes/numbered","Value":"eyJuYW1lIjogN30="},
        {"Key":"PetaSAN/Nodes/blank","Value":"eyJuYW1lIjogIiJ9"},
        {"Key":"PetaSAN/Nodes/folder/","Value":null},
        {"Key":"PetaSAN/Nodes/folder/below","Value":"eyJuYW1lIjogImdvb2QifQ=="},
        {"Key":"PetaSAN/Config","Value":"e30="}
    ]"#;
    let keys = NodeKeys {
        entries: parsed(body),
        ..NodeKeys::default()
    };
    let membership = membership(NODES, &keys, &members(&[("good", 1)]));
    assert_eq!(
        membership.nodes,
        BTreeMap::from([("good".to_owned(), Presence::Alive)])
    );
    let unreadable: Vec<&str> = membership
        .unreadable
        .keys()
        .map(|key| key.strip_prefix(NODES).unwrap())
        .collect();
    let expected = [
        "absent", "base64", "blank", "empty", "json", "list", "listed", "nameless", "numbered",
    ];
    assert_eq!(unreadable, expected);
    for (key, reason) in [
        ("blank", "its name is empty"),
        ("json", "its value is no JSON: EOF"),
        ("nameless", "its value has no name"),
        ("numbered", "its name is no text"),
    ] {
        assert!(membership.unreadable[&format!("{NODES}{key}")].starts_with(reason));
    }
}

#[test]
fn key_is_escaped_in_the_path() {
    assert_eq!(kv_path("PetaSAN/Nodes/"), "/v1/kv/PetaSAN/Nodes/");
    assert_eq!(
        kv_path("a b?c&d#e%/ü~"),
        "/v1/kv/a%20b%3Fc%26d%23e%25/%C3%BC~"
    );
}

#[derive(Clone)]
enum Reply {
    Send(Vec<u8>),
    /// Sends these bytes, and then nothing more, but keeps the connection open.
    Hang(Vec<u8>),
    Close(Vec<u8>),
}

fn http(status: &str, headers: &str, body: impl AsRef<[u8]>) -> Reply {
    let body = body.as_ref();
    let mut bytes = format!(
        "HTTP/1.1 {status}\r\nContent-Length: {}\r\n{headers}\r\n",
        body.len()
    )
    .into_bytes();
    bytes.extend_from_slice(body);
    Reply::Send(bytes)
}

fn failed(message: &str) -> Reply {
    http("500 Internal Server Error", "", message)
}

fn ok(body: impl AsRef<[u8]>) -> Reply {
    http("200 OK", "", body)
}

fn read_request(stream: &mut impl BufRead) -> Option<String> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        if stream.read_line(&mut head).ok()? == 0 {
            return None;
        }
    }
    let length = head
        .lines()
        .find_map(|line| {
            line.to_ascii_lowercase()
                .strip_prefix("content-length: ")?
                .parse()
                .ok()
        })
        .unwrap_or(0);
    stream.read_exact(&mut vec![0; length]).ok()?;
    Some(head)
}

/// Starts a simulated agent. Returns its address, and the requests that it receives.
fn serve(reply: impl Fn(&str) -> Reply + Send + Sync + 'static) -> (String, Receiver<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let (requests, received) = mpsc::channel();
    let reply = Arc::new(reply);
    thread::spawn(move || {
        for stream in listener.incoming() {
            let requests = requests.clone();
            let reply = Arc::clone(&reply);
            thread::spawn(move || converse(stream.unwrap(), &requests, &*reply));
        }
    });
    (address, received)
}

fn converse(stream: TcpStream, requests: &mpsc::Sender<String>, reply: &dyn Fn(&str) -> Reply) {
    let mut writer = stream.try_clone().unwrap();
    let mut reader = BufReader::new(stream);
    while let Some(head) = read_request(&mut reader) {
        let path = head.split(' ').nth(1).unwrap().to_owned();
        let _ = requests.send(head);
        match reply(&path) {
            Reply::Send(bytes) => writer.write_all(&bytes).unwrap(),
            Reply::Hang(bytes) => {
                writer.write_all(&bytes).unwrap();
                // Keep the connection open until the client closes it.
                let _ = reader.read_to_end(&mut Vec::new());
                return;
            }
            Reply::Close(bytes) => {
                writer.write_all(&bytes).unwrap();
                return;
            }
        }
    }
}

fn paths(received: &Receiver<String>) -> Vec<String> {
    received
        .try_iter()
        .map(|head| head.split(' ').nth(1).unwrap().to_owned())
        .collect()
}

#[test]
fn agent_is_asked_with_the_token_and_its_answers_are_read() {
    let (address, received) = serve(|path| match path {
        "/v1/agent/members" => ok(ALL_ALIVE),
        "/v1/kv/PetaSAN/Nodes/?recurse" => ok(KV_NODES),
        "/v1/kv/PetaSAN/Config" => ok(r#"[{"Key":"PetaSAN/Config","Value":"e30="}]"#),
        "/v1/kv/empty" => ok(r#"[{"Key":"empty","Value":null}]"#),
        _ => http("404 Not Found", "", ""),
    });
    let agent = Agent::new(&config::Consul {
        token: Some(config::Secret::new("hunter2")),
        ..settings(&address)
    })
    .unwrap();
    assert_eq!(agent.members(&log()).unwrap().presence.len(), 5);
    let keys = agent.nodes(NODES, &log()).unwrap();
    assert_eq!((keys.entries.len(), keys.leaderless), (5, false));
    assert_eq!(
        agent.get_value("PetaSAN/Config", &log()).unwrap().unwrap(),
        b"{}"
    );
    assert_eq!(agent.get_value("empty", &log()).unwrap().unwrap(), b"");
    assert_eq!(agent.get_value("absent", &log()).unwrap(), None);
    assert_eq!(agent.nodes("absent/", &log()).unwrap(), NodeKeys::default());
    let requests: Vec<String> = received.try_iter().collect();
    assert_eq!(requests.len(), 7);
    for head in requests {
        assert!(
            head.to_ascii_lowercase()
                .contains("\r\nx-consul-token: hunter2\r\n"),
            "{head}"
        );
    }
}

#[test]
fn keys_that_the_token_may_not_see_are_not_taken_for_none() {
    const HIDDEN: &str = r#"Consul: the token may not read the keys below PetaSAN/Nodes/; the token's policy must contain key_prefix "PetaSAN/" { policy = "list" }"#;
    for (verdict, expected) in [
        (r#"[{"Segment":"PetaSAN/Nodes/","Allow":true}]"#, None),
        (
            r#"[{"Segment":"PetaSAN/Nodes/","Allow":false}]"#,
            Some(HIDDEN),
        ),
        ("ACL support disabled", None),
    ] {
        for nothing in [ok("[]"), http("404 Not Found", "", "")] {
            let (address, _received) = serve(move |path| match path {
                "/v1/internal/acl/authorize" => ok(verdict),
                _ => nothing.clone(),
            });
            let error = agent(&address).nodes(NODES, &log()).err();
            assert_eq!(error.map(|it| it.to_string()).as_deref(), expected);
        }
    }
}

#[test]
fn error_answer_is_explained_with_advice() {
    const NODES_READ: &str =
        r#"the token's policy must contain node_prefix "" { policy = "read" }"#;
    const KEYS_READ: &str =
        r#"the token's policy must contain key_prefix "PetaSAN/" { policy = "list" }"#;
    const NO_AGENT: &str = "is this a Consul agent? see consul.address";
    const FILTERED: &str = "X-Consul-Results-Filtered-By-ACLs: true\r\n";
    const LEFT_OUT: &str = "Consul's access control has left out a part";
    const HIDDEN: &str =
        "no member is alive, not even this agent, so its access control hides them";
    let endless = "HTTP/1.1 200 OK\r\nContent-Length: 999999999\r\n\r\n".as_bytes();
    let members = "/v1/agent/members";
    let keys = "/v1/kv/PetaSAN/Nodes/?recurse";
    for (path, reply, words, advice) in [
        (members, ok("[]"), HIDDEN, NODES_READ),
        (members, ok("null"), HIDDEN, NODES_READ),
        (
            members,
            ok(r#"[{"Name":"node1","Status":4}]"#),
            HIDDEN,
            NODES_READ,
        ),
        (
            members,
            http("200 OK", FILTERED, ALL_ALIVE),
            LEFT_OUT,
            NODES_READ,
        ),
        (
            keys,
            http("200 OK", FILTERED, KV_NODES),
            LEFT_OUT,
            KEYS_READ,
        ),
        (
            keys,
            http("404 Not Found", FILTERED, ""),
            LEFT_OUT,
            KEYS_READ,
        ),
        (
            members,
            http("403 Forbidden", "", "Permission denied"),
            "403 Forbidden: Permission denied",
            NODES_READ,
        ),
        (
            keys,
            http("403 Forbidden", "", "\nPermission denied\nreally"),
            "403 Forbidden: Permission denied",
            KEYS_READ,
        ),
        (
            members,
            http("403 Forbidden", "", "ACL not found"),
            "403 Forbidden: ACL not found",
            "does Consul know the token? see consul.token_file or CONSUL_HTTP_TOKEN",
        ),
        (
            keys,
            ok("<html>"),
            "cannot make sense of the answer: expected value at line 1 column 1",
            NO_AGENT,
        ),
        (
            keys,
            ok(r#"[{"Key":"a""#),
            "cannot make sense of the answer: EOF while parsing an object at line 1 column 11",
            NO_AGENT,
        ),
        (
            keys,
            http("404 Not Found", "", "<h1>nginx</h1>"),
            "404 Not Found: <h1>nginx</h1>",
            NO_AGENT,
        ),
        (
            keys,
            http("302 Found", "Location: http://127.0.0.1:1/\r\n", ""),
            "302 Found",
            NO_AGENT,
        ),
        (
            keys,
            http(
                "400 Bad Request",
                "",
                "Client sent an HTTP request to an HTTPS server.",
            ),
            "400 Bad Request: Client sent an HTTP request to an HTTPS server.",
            "consul.address must begin with https://",
        ),
        (
            keys,
            http(
                "403 Forbidden",
                "",
                "Endpoint is blocked by agent configuration",
            ),
            "403 Forbidden: Endpoint is blocked by agent configuration",
            "see http_config in the configuration of the Consul agent",
        ),
        (keys, failed("boom"), "500 Internal Server Error: boom", ""),
        (
            keys,
            Reply::Close(b"SSH-2.0-OpenSSH_9\r\n".to_vec()),
            "the answer is no HTTP",
            NO_AGENT,
        ),
        (
            keys,
            Reply::Close(Vec::new()),
            "it hung up before it had answered",
            NO_AGENT,
        ),
        (
            keys,
            Reply::Close(b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n[".to_vec()),
            "it hung up before it had answered",
            NO_AGENT,
        ),
        (
            keys,
            Reply::Close([endless, &[b' '; 17 * 1024 * 1024]].concat()),
            "the answer is too long",
            NO_AGENT,
        ),
    ] {
        let (address, _) = serve(move |_| reply.clone());
        let agent = agent(&address);
        let told = if path == members {
            agent.members(&log()).unwrap_err()
        } else {
            agent.list_prefix(NODES, &log()).unwrap_err()
        };
        let told = from_anyhow(&told);
        assert_eq!(
            told.message,
            format!("Consul: GET {address}{path}: {words}")
        );
        assert_eq!(told.advice.unwrap_or_default(), advice, "{words}");
    }
}

/// petanotify reports a missing leader only if Consul itself says so. A timeout is not enough.
#[test]
fn only_consul_says_that_it_has_no_leader() {
    with_short_timeout(HASTY, |timeout| {
        let knows = |leader| {
            http(
                "200 OK",
                &format!("X-Consul-KnownLeader: {leader}\r\n"),
                KV_NODES,
            )
        };
        let silent = Reply::Hang(Vec::new());
        let keys_of = |leader: Reply, any_server: Reply| {
            let (address, received) = serve(move |path| {
                if path.ends_with("stale") {
                    any_server.clone()
                } else {
                    leader.clone()
                }
            });
            let agent = hasty_agent(&address, timeout);
            let keys = agent.nodes(NODES, &log()).unwrap();
            let asked = paths(&received);
            assert_eq!(asked[0], "/v1/kv/PetaSAN/Nodes/?recurse");
            assert_eq!(asked.last().unwrap(), "/v1/kv/PetaSAN/Nodes/?recurse&stale");
            // The leader did not answer the first request. So petanotify must send the next request to
            // any server (`stale`), without asking the leader again.
            agent.get_value("PetaSAN/Config", &log()).unwrap();
            assert_eq!(paths(&received), ["/v1/kv/PetaSAN/Config?stale"]);
            (keys.entries.len(), keys.leaderless)
        };
        const NO_LEADER: &str = "rpc error making call: No cluster leader";
        thread::scope(|all| {
            for (leader, any_server, leaderless) in [
                (failed("No cluster leader"), ok(KV_NODES), true),
                (failed(NO_LEADER), knows(false), true),
                (failed(NO_LEADER), knows(true), false),
                (failed("rpc error making call: EOF"), ok(KV_NODES), false),
                (failed("rpc error making call: EOF"), knows(false), true),
                (failed("No known Consul servers"), ok(KV_NODES), false),
                (failed(DEAD_SERVER), knows(true), false),
                (silent.clone(), ok(KV_NODES), false),
                (silent.clone(), knows(true), false),
                (silent, knows(false), true),
            ] {
                all.spawn(move || assert_eq!(keys_of(leader, any_server), (5, leaderless)));
            }
        });
    });
}

const DEAD_SERVER: &str = "rpc error getting client: failed to get conn: dial tcp \
                           127.0.78.4:0->127.0.78.2:8300: connect: connection refused";

#[test]
fn client_agent_that_meets_a_dead_server_is_asked_again() {
    // The agent notices that a server was killed only when it uses its old connection to that
    // server. So the agent returns three errors before it finds a living server. petanotify must
    // repeat its request until then.
    let broken = "rpc error making call: stream closed";
    let dead = failed(DEAD_SERVER);
    let answers = vec![ok(KV_NODES), dead.clone(), failed(broken), dead];
    let answers = std::sync::Mutex::new(answers);
    let (address, received) = serve(move |_| answers.lock().unwrap().pop().unwrap());
    assert!(!agent(&address).nodes(NODES, &log()).unwrap().leaderless);
    let keys = "/v1/kv/PetaSAN/Nodes/?recurse";
    let stale = "/v1/kv/PetaSAN/Nodes/?recurse&stale";
    assert_eq!(paths(&received), [keys, stale, stale, stale]);
}

/// Since Consul 1.15, overloaded servers refuse requests (`limits.request_limits`), so petanotify
/// must repeat them.
#[test]
fn servers_that_have_too_much_to_do_are_asked_again_in_a_moment() {
    let busy = [
        http(
            "429 Too Many Requests",
            "",
            "rate limit exceeded, try again later or against a different server",
        ),
        http(
            "503 Service Unavailable",
            "",
            "rate limit exceeded for operation that can only be performed by the leader, try again later",
        ),
        failed(
            "rpc error making call: rate limit exceeded, try again later or against a different server",
        ),
    ];
    for answer in busy {
        let answers = std::sync::Mutex::new(vec![ok(KV_NODES), answer.clone(), answer]);
        let (address, received) = serve(move |_| answers.lock().unwrap().pop().unwrap());
        assert_eq!(agent(&address).list_prefix(NODES, &log()).unwrap().len(), 5);
        assert_eq!(paths(&received).len(), 3);
    }
}

/// The Consul servers do not answer, but the agent does. petanotify must still ask the agent for
/// the members.
#[test]
fn agent_is_still_asked_if_no_server_answers() {
    with_short_timeout(HASTY, |timeout| {
        let (address, received) = serve(|path| match path {
            "/v1/agent/members" => ok(ALL_ALIVE),
            _ => Reply::Hang(Vec::new()),
        });
        let agent = hasty_agent(&address, timeout);
        let told = [
            agent.get_value("PetaSAN/Config", &log()).unwrap_err(),
            agent.list_prefix(NODES, &log()).unwrap_err(),
        ];
        // Both calls must return the same error. The second call must not ask Consul again, because no
        // server answered the first one.
        for words in told {
            let stale =
                format!("Consul: GET {address}/v1/kv/PetaSAN/Config?stale: no answer within");
            assert!(words.to_string().starts_with(&stale), "{words}");
        }
        assert!(!agent.members(&log()).unwrap().presence.is_empty());
        let asked = [
            "/v1/kv/PetaSAN/Config",
            "/v1/kv/PetaSAN/Config?stale",
            "/v1/agent/members",
        ];
        assert_eq!(paths(&received), asked);
    });
}

/// Simulates servers that have found no leader since a power failure. They can't return the list of
/// nodes, but still know the addresses of all servers. So petanotify must report which servers are
/// missing.
///
/// Since Consul 1.15, such servers refuse the request for the list only after up to 21 s, so
/// petanotify may see a timeout in place of the refusal.
#[test]
fn server_that_never_heard_a_leader_still_knows_the_servers() {
    with_short_timeout(HASTY, |timeout| {
        const NO_LEADER: &str = "No cluster leader";
        for keys in [failed(NO_LEADER), Reply::Hang(Vec::new())] {
            let (address, _) = serve(move |path| match path {
                "/v1/status/leader" => ok(r#""""#),
                "/v1/status/peers" => ok(r#"["10.0.0.1:8300","10.0.0.2:8300","[fd00::3]:8300"]"#),
                _ => keys.clone(),
            });
            let of_hasty = hasty_agent(&address, timeout).nodes(NODES, &log()).unwrap();
            let member =
                r#"[{"Name":"node1","Addr":"10.0.0.1","Status":1,"Tags":{"role":"consul"}}]"#;
            let found = membership(NODES, &of_hasty, &parsed(member.as_bytes()));
            let missing = Presence::Down(NodeDownReason::Missing);
            let servers = [
                ("10.0.0.2", missing),
                ("fd00::3", missing),
                ("node1", Presence::Alive),
            ]
            .map(|(name, presence)| (name.to_owned(), presence));
            assert_eq!(found.leaderless, Some(servers.into()));
            assert!(found.unreadable[NODES].starts_with("Consul: GET"));
        }
    });
}

/// The time limit for all requests of a test together. After two requests without an answer, an
/// eighth of the time is left. That must be enough for one more answer on a busy machine.
const HASTY: [Duration; 2] = [Duration::from_secs(3), Duration::from_secs(24)];

fn hasty_agent(address: &str, timeout: Duration) -> Agent {
    Agent::new(&config::Consul {
        timeout,
        ..settings(address)
    })
    .unwrap()
}

#[test]
fn all_questions_together_have_one_time() {
    with_short_timeout(HASTY, |timeout| {
        let (address, received) = serve(move |_| {
            thread::sleep(timeout / 3);
            ok(ALL_ALIVE)
        });
        let agent = hasty_agent(&address, timeout);
        let answered = (0..9).take_while(|_| agent.members(&log()).is_ok());
        assert!(answered.count() <= 3);
        assert!(!paths(&received).is_empty());
        agent.members(&log()).unwrap_err();
        assert!(paths(&received).is_empty());
    });
}

#[test]
fn agent_that_hangs_is_waited_for_once() {
    with_short_timeout([0.3, 4.0], |seconds| {
        for head in [
            "",
            "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n[",
            "HTTP/1.1 200",
        ] {
            let (address, received) = serve(move |_| Reply::Hang(head.as_bytes().to_vec()));
            let agent = hasty_agent(&address, Duration::from_secs_f64(seconds));
            assert_eq!(
                agent.members(&log()).unwrap_err().to_string(),
                format!(
                    "Consul: GET {address}/v1/agent/members: no answer within {seconds} s; \
                 does the agent answer `consul members` on this node? (consul.timeout)"
                )
            );
            for told in [
                agent.list_prefix(NODES, &log()).unwrap_err(),
                agent.get_value("PetaSAN/Config", &log()).unwrap_err(),
            ] {
                assert!(told.to_string().contains("/v1/agent/members: no answer"));
            }
            assert_eq!(paths(&received), ["/v1/agent/members"]);
        }
    });
}

#[test]
fn smallest_policy_names_each_folder_once() {
    assert_eq!(
        minimal_acl_policy(&["PetaSAN/Nodes/", "PetaSAN/Config"], None),
        r#"node_prefix "" { policy = "read" } key_prefix "PetaSAN/" { policy = "list" }"#
    );
}
