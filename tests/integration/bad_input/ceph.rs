//! Bad and odd answers of Ceph.

use crate::support::bad_input::{OSD_DOWN, carry_out, case};
use crate::support::ceph::{Behaviour, Query, recorded, status};
use crate::support::cluster::Cluster;

fn node_down(cluster: &Cluster) {
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
}

#[test]
fn bad_ceph_answers_are_reported() {
    let both = |input: &str, says: &[&str], behaviour: Behaviour| {
        let parts: Vec<&str> = ["error", "ceph"].iter().chain(says).copied().collect();
        case(input, 1, &parts, move |cluster| {
            cluster.ceph.set_behaviour_for_all(&behaviour)
        })
    };
    let fails = |input: &str, says: &[&str], exit: i32, stderr: &str| {
        both(
            input,
            says,
            Behaviour::Fail {
                stdout: Vec::new(),
                stderr: stderr.to_owned(),
                exit,
            },
        )
    };
    let capacity = |input: &str, says: &[&str], answer: Vec<u8>| {
        let parts: Vec<&str> = ["error", "capacity", "ceph status"]
            .iter()
            .chain(says)
            .copied()
            .collect();
        case(input, 1, &parts, move |cluster| {
            cluster.ceph.capacity(answer.clone())
        })
    };
    let osds = |input: &str, says: &[&str], answer: Vec<u8>| {
        let parts: Vec<&str> = ["error", "osds", "ceph osd tree"]
            .iter()
            .chain(says)
            .copied()
            .collect();
        case(input, 1, &parts, move |cluster| {
            cluster.ceph.osds(answer.clone())
        })
    };
    let hangs = |input: &str, behaviour: Behaviour| {
        case(
            input,
            1,
            &["error", "osds", "{seconds} s", "ceph.timeout"],
            move |cluster| {
                cluster.ceph.set_behaviour(Query::OsdTree, &behaviour);
            },
        )
        .times_out("ceph.timeout")
        .then(|cluster| {
            assert_eq!(
                cluster.ceph.processes(),
                Vec::<String>::new(),
                "the CLI and its children are ended"
            )
        })
    };
    let healthy = recorded("18.2.7/osd-tree.healthy");
    let half = healthy[..healthy.len() / 2].to_vec();
    let forbidden = "2026-11-23T02:14:00.000+0000 7f1 -1 auth: unable to find a keyring\n[errno 13] RADOS permission denied (error connecting to the cluster)\n";
    let no_conf = "Error initializing cluster client: ObjectNotFound('RADOS object not found (error calling conf_read_file)')\n";
    let cases = [
        case("not installed", 1, &["error", "osds", "ceph"], |cluster| {
            cluster.ceph.uninstall()
        }),
        case(
            "not executable",
            1,
            &["error", "osds", "ceph", "Permission denied"],
            |cluster| cluster.ceph.make_executable(false),
        ),
        fails(
            "wrong key",
            &["13", "[errno 13] RADOS permission denied"],
            13,
            forbidden,
        ),
        fails("monitor gone", &["timed out"], 1, "timed out\n"),
        fails("no ceph.conf", &["ObjectNotFound"], 1, no_conf),
        fails("fails without a word", &["exit", "22"], 22, ""),
        hangs("hangs", Behaviour::Hang),
        hangs("hangs and ignores SIGTERM", Behaviour::HangDeaf),
        hangs(
            "hangs after half a document",
            Behaviour::HangHalfway(healthy.clone()),
        ),
        hangs(
            "hangs with a child that holds its stdout",
            Behaviour::HangWithChild,
        ),
        both("dies by SIGKILL", &["signal", "9"], Behaviour::Signal(9)),
        both("dies by SIGSEGV", &["signal", "11"], Behaviour::Signal(11)),
        both("prints nothing", &["osds"], Behaviour::Answer(Vec::new())),
        both(
            "prints garbage",
            &["osds"],
            Behaviour::Answer(b"\x00\xff\x1b[31mgarbage\r\n".to_vec()),
        ),
        both(
            "prints HTML",
            &["osds"],
            Behaviour::Answer(b"<html><body>503</body></html>".to_vec()),
        ),
        both("prints half a document", &["osds"], Behaviour::Answer(half)),
        both(
            "prints another document: null",
            &["osds"],
            Behaviour::Answer(b"null".to_vec()),
        ),
        both(
            "prints another document: a list",
            &["osds"],
            Behaviour::Answer(b"[]".to_vec()),
        ),
        both(
            "prints another document: an empty object",
            &["osds"],
            Behaviour::Answer(b"{}".to_vec()),
        ),
        both(
            "prints 1 MB of opening brackets",
            &["osds"],
            Behaviour::Answer(b"[".repeat(1_000_000)),
        ),
        both("prints 200 MB", &["osds"], Behaviour::Garbage(200_000_000)),
        both("prints without an end", &["osds"], Behaviour::Endless),
        case(
            "complains without an end",
            1,
            &["error", "osds", "ceph"],
            |cluster| {
                cluster
                    .ceph
                    .set_behaviour_for_all(&Behaviour::EndlessComplaint);
            },
        ),
        both(
            "answers, but exits 1",
            &["osds", "1"],
            Behaviour::Fail {
                stdout: healthy.clone(),
                stderr: "Error EPERM: no".to_owned(),
                exit: 1,
            },
        ),
        capacity("`bytes_total` 0", &["bytes_total"], status(0, 0, true)),
        capacity(
            "no active manager",
            &["mgrmap.available"],
            status(1, 100, false),
        ),
        capacity(
            "`bytes_used` negative",
            &["-1"],
            replaced(
                &status(1, 100, true),
                "\"bytes_used\":1,",
                "\"bytes_used\":-1,",
            ),
        ),
        capacity(
            "`bytes_used` a text",
            &["string"],
            replaced(
                &status(1, 100, true),
                "\"bytes_used\":1,",
                "\"bytes_used\":\"1\",",
            ),
        ),
        capacity(
            "no `pgmap`",
            &["pgmap"],
            replaced(&status(1, 100, true), "\"pgmap\"", "\"pigmap\""),
        ),
        osds(
            "no `nodes`",
            &["nodes"],
            replaced(&healthy, "\"nodes\"", "\"knots\""),
        ),
        osds(
            "an OSD without status",
            &["status"],
            replaced(&healthy, "\"status\":\"up\"", "\"state\":\"up\""),
        ),
    ];
    carry_out(
        "Ceph",
        &cases,
        |cluster| node_down(cluster),
        |cluster| {
            let mails = cluster.relay.take_mails();
            assert_eq!(
                mails.len(),
                1,
                "the other check and its mail are unaffected"
            );
            let subject = mails[0].subject();
            let lead = subject.split(';').next().unwrap();
            assert!(
                lead.ends_with("node down: node5") || lead.ends_with("node5 down"),
                "{subject}"
            );
            assert_eq!(cluster.ceph.processes(), Vec::<String>::new());
        },
    );
}

fn replaced(answer: &[u8], from: &str, to: &str) -> Vec<u8> {
    let text = std::str::from_utf8(answer).unwrap();
    let changed = text.replace(from, to);
    assert_ne!(changed, text, "no {from} in {text}");
    changed.into_bytes()
}

#[test]
fn odd_ceph_answers_are_tolerated() {
    let down = || recorded("18.2.7/osd-tree.one-osd-down");
    let chatter = "2026-11-23T02:14:00.000+0000 7f1 -1 WARNING: all dangerous features are on\n*** DEVELOPER MODE ***\n";
    let stderr_only = Behaviour::Fail {
        stdout: down(),
        stderr: chatter.to_owned(),
        exit: 0,
    };
    let before_json = Behaviour::Answer([chatter.as_bytes(), &down()].concat());
    let bom = Behaviour::Answer([b"\xef\xbb\xbf\n\n".as_slice(), &down(), b"\n\n"].concat());
    let oddity = |input: &str, behaviour: Behaviour| {
        case(input, 0, &[], move |cluster| {
            cluster.ceph.set_behaviour(Query::OsdTree, &behaviour)
        })
    };
    let cases = [
        oddity("warnings on stderr", stderr_only),
        oddity("warnings before the JSON", before_json),
        oddity("byte order mark and empty lines", bom),
        oddity(
            "leaves a child that holds its stdout",
            Behaviour::LeaveChild(down()),
        ),
        oddity(
            "leaves a daemon that holds its stdout",
            Behaviour::LeaveDaemon(down()),
        ),
    ];
    carry_out(
        "Ceph, odd but good enough",
        &cases,
        |_| {},
        |cluster| {
            assert_eq!(cluster.relay.mails()[0].subject(), OSD_DOWN);
        },
    );
}
