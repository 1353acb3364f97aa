//! Bad answers of Consul.

use crate::support::bad_input::{OSD_DOWN, carry_out, case, osd_down};
use crate::support::cluster::Cluster;
use crate::support::consul::{self, MEMBERS, NODES};

#[test]
fn bad_consul_answers_are_reported() {
    use consul::Fault as Answer;
    let fault = |input: &str, says: &[&str], path: &'static str, fault: Answer| {
        let parts: Vec<&str> = ["error", "nodes"].iter().chain(says).copied().collect();
        // After an error 500, petanotify may repeat the request until its time is over.
        let is_waited_for = matches!(
            fault,
            Answer::Hang
                | Answer::HangAfterHeaders
                | Answer::HangHalfway
                | Answer::Drip
                | Answer::Status(500, _)
        );
        let faulty = case(input, 1, &parts, move |cluster| {
            cluster.consul.fault(path, fault.clone());
        });
        if is_waited_for {
            faulty.times_out("consul.timeout")
        } else {
            faulty
        }
    };
    let status = |code: u16, words: &str| Answer::Status(code, words.to_owned());
    let body = |text: &str| Answer::Body(text.as_bytes().to_vec());
    let cases = [
        case(
            "nothing listening",
            1,
            &["error", "nodes", "127.0.0.1:1", "refused"],
            |cluster| {
                cluster.set("consul.address", "\"http://127.0.0.1:1\"");
            },
        ),
        case(
            "no such host",
            1,
            &["error", "nodes", "no-such-host.invalid"],
            |cluster| {
                cluster.set("consul.address", "\"http://no-such-host.invalid:8500\"");
            },
        ),
        case(
            "TLS where there is none",
            1,
            &["error", "nodes", "https://127.0.0.1"],
            |cluster| {
                let address = cluster.consul.address();
                cluster.set("consul.address", &format!("\"https://{address}\""));
            },
        ),
        fault(
            "hangs",
            &["no answer within", "consul.timeout"],
            NODES,
            Answer::Hang,
        ),
        fault(
            "hangs after the headers",
            &["no answer within"],
            NODES,
            Answer::HangAfterHeaders,
        ),
        fault(
            "hangs halfway",
            &["no answer within"],
            MEMBERS,
            Answer::HangHalfway,
        ),
        fault(
            "one byte a second",
            &["no answer within"],
            MEMBERS,
            Answer::Drip,
        ),
        fault("an answer without an end", &[], MEMBERS, Answer::Flood),
        fault("hangs up", &[], MEMBERS, Answer::Close),
        fault("hangs up halfway", &[], NODES, Answer::CloseHalfway),
        fault(
            "403",
            &["403", "Permission denied", "token"],
            NODES,
            status(403, "Permission denied"),
        ),
        fault(
            "403 for the members",
            &["403", "Permission denied"],
            MEMBERS,
            status(403, "Permission denied"),
        ),
        fault("404", &["PetaSAN/Nodes/"], NODES, status(404, "")),
        fault(
            "404 for the members",
            &["404", "/v1/agent/members"],
            MEMBERS,
            status(404, "no such path"),
        ),
        fault(
            "500",
            &["500", "rpc error"],
            NODES,
            status(500, "rpc error making call: EOF"),
        ),
        fault(
            "500 `No cluster leader`, stale or not",
            &["No cluster leader"],
            NODES,
            status(500, "No cluster leader"),
        ),
        fault(
            "a long 500",
            &["500"],
            NODES,
            status(500, &"long words ".repeat(100_000)),
        ),
        fault(
            "200 with garbage",
            &[],
            NODES,
            Answer::Body(b"\x00\xff\x1b[31mgarbage\r\n".to_vec()),
        ),
        fault(
            "200 with HTML",
            &[],
            MEMBERS,
            body("<html>log in first</html>"),
        ),
        fault("200 with nothing", &[], NODES, body("")),
        fault("200 with an object", &[], MEMBERS, body("{}")),
        fault(
            "200 with an empty list of members",
            &["members"],
            MEMBERS,
            body("[]"),
        ),
        fault(
            "200 with half a list",
            &[],
            NODES,
            body("[{\"Key\":\"PetaSAN/Nodes/node1\",\"Val"),
        ),
        fault(
            "200 with 1 MB of opening brackets",
            &[],
            NODES,
            body(&"[".repeat(1_000_000)),
        ),
        case(
            "base64 broken",
            1,
            &["error", "PetaSAN/Nodes/node2"],
            |cluster| {
                cluster.consul.put_base64("PetaSAN/Nodes/node2", "%%%");
            },
        ),
        case(
            "JSON broken",
            1,
            &["error", "PetaSAN/Nodes/node2", "JSON"],
            |cluster| {
                cluster
                    .consul
                    .put_base64("PetaSAN/Nodes/node2", "bm90IEpTT04=");
            },
        ),
        case(
            "no nodes at all",
            1,
            &["error", "nodes", "PetaSAN/Nodes/"],
            |cluster| {
                (1..=5).for_each(|number| {
                    cluster
                        .consul
                        .delete(&format!("PetaSAN/Nodes/node{number}"))
                });
            },
        ),
    ];
    let after = |cluster: &mut Cluster| {
        let mails = cluster.relay.take_mails();
        assert_eq!(
            mails.len(),
            1,
            "the other check and its mail are unaffected"
        );
        assert_eq!(mails[0].subject(), OSD_DOWN);
    };
    carry_out("Consul", &cases, |cluster| osd_down(cluster), after);

    let leaderless = [case(
        "500 `No cluster leader`, but `?stale` answers",
        0,
        &["leader", "stale"],
        |cluster| {
            cluster.consul.lose_leader();
        },
    )];
    carry_out(
        "Consul, leaderless",
        &leaderless,
        |cluster| osd_down(cluster),
        after,
    );
}
