#![allow(clippy::unwrap_used)]

use std::net::TcpListener;

use super::*;

const SERVICES: &[u8] =
    include_bytes!("../../../../tests/fixtures/cephadm/nfs/nfs-cluster-info.json");
const HOSTS: &[u8] = include_bytes!("../../../../tests/fixtures/cephadm/nfs/orch-host-ls.json");

fn parse_services(printed: &[u8], known: &NfsList) -> anyhow::Result<NfsList> {
    Ok(parse_listing(printed, known)?.services)
}

#[test]
fn recorded_answers_give_servers_virtual_addresses_and_offline_hosts() {
    let services = parse_services(SERVICES, &NfsList::new()).unwrap();
    let shown = |name: &str| {
        let show = |it: &NfsEndpoint| format!("{}@{}", it.server_host().unwrap_or(""), it.address);
        services[name]
            .iter()
            .map(show)
            .collect::<Vec<_>>()
            .join(" ")
    };
    assert_eq!(shown("a"), "n2@127.77.0.2:2049");
    assert_eq!(
        shown("i"),
        "n2@127.77.0.2:12060 n3@127.77.0.3:12060 @127.77.0.100:2060"
    );
    assert_eq!(shown("k"), "n3@127.77.0.101:2070");
    assert_eq!(
        parse_offline_hosts(HOSTS).unwrap(),
        ["n3".to_owned()].into()
    );
}

#[test]
fn malformed_list_forgets_no_service() {
    let known = parse_services(SERVICES, &NfsList::new()).unwrap();
    for text in ["", "[]", "null", r#"{"error": "x"}"#, r#"{"a": {}}"#] {
        assert!(parse_services(text.as_bytes(), &known).is_err(), "{text}");
    }
    let odd = br#"{"a": {"backend": [{"hostname": "n2", "ip": "n2", "port": null}]}}"#;
    assert_eq!(parse_services(odd, &known).unwrap()["a"], known["a"]);
}

#[test]
fn only_a_reply_to_the_call_is_an_answer() {
    let reply = |id| {
        [0x8000_0018, id, 1, 0, 0, 0, 0]
            .map(u32::to_be_bytes)
            .concat()
    };
    for (sent, expected) in [
        (reply(CALL_ID), NfsReply::Answered),
        (reply(7), NfsReply::Silent),
        (NULL_CALL.map(u32::to_be_bytes).concat(), NfsReply::Silent),
        (vec![0xff; 1000], NfsReply::Silent),
        (Vec::new(), NfsReply::Silent),
    ] {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let server = thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            stream.read_exact(&mut [0; 44]).unwrap();
            stream.write_all(&sent).unwrap();
        });
        assert_eq!(call(address, Duration::from_secs(60)), expected);
        server.join().unwrap();
    }
}

#[test]
fn frozen_server_and_closed_port_are_silent() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    assert_eq!(call(address, CALL_TIME), NfsReply::Silent);
    assert_eq!(call((address.ip(), 1).into(), CALL_TIME), NfsReply::Silent);
}

#[test]
fn ingress_mode_decides_whether_there_is_a_haproxy() {
    for (mode, expected) in [
        ("keepalive-only", &["127.0.0.9:2049"][..]),
        ("haproxy-standard", &["127.0.0.2:2049", "127.0.0.9:9049"]),
    ] {
        let answer = serde_json::json!({"a": {
            "backend": [{"hostname": "n2", "ip": "127.0.0.2", "port": 2049}],
            "virtual_ip": "127.0.0.9", "port": 9049, "monitor_port": 1024, "ingress_mode": mode,
        }});
        let services = parse_services(answer.to_string().as_bytes(), &NfsList::new()).unwrap();
        let addresses = services["a"].iter().map(|it| it.address.to_string());
        assert_eq!(addresses.collect::<Vec<_>>(), expected);
    }
}
