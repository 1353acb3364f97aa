//! Bad input from outside is reported in one clear line. It causes no panic, loses no alert and
//! affects no other check.
//!
//! `cargo test --test integration -- --nocapture bad_input` prints a table of all cases.

use std::fs;
use std::time::Duration;

use serde_json::json;

use crate::support::bad_input::{
    OSD_DOWN, PASSWORD, arrives_later, carry_out, case, osd_down, secret, with_login,
};
use crate::support::ceph::{Behaviour, Query, recorded, status};
use crate::support::certificates::{Authority, Identity};
use crate::support::cluster::{Cluster, chmod};
use crate::support::consul::{self, MEMBERS, NODES};
use crate::support::odd_names::{prints_safely, steers_a_terminal, try_odd_names};
use crate::support::relay::{Fault, Stage, Tls, fault_reply};

fn node_down(cluster: &Cluster) {
    cluster
        .consul
        .recorded_members(include_str!("../fixtures/consul/members.node5-failed.json"));
}

/// A mistake in the settings disables one setting, and no alert is lost.
#[test]
fn bad_config_is_reported() {
    let set = |input: &str, key: &'static str, value: &'static str, says: &[&str]| {
        let name = key.rsplit('.').next().unwrap();
        let parts: Vec<&str> = ["petanotify.toml: line", name]
            .iter()
            .chain(says)
            .copied()
            .collect();
        case(input, 78, &parts, move |cluster| cluster.set(key, value))
    };
    let text = |input: &str, before: &'static str, after: &'static str, says: &[&str]| {
        let parts: Vec<&str> = ["petanotify.toml: line"]
            .iter()
            .chain(says)
            .copied()
            .collect();
        case(input, 78, &parts, move |cluster| {
            cluster.write_config_around(before, after)
        })
    };
    let with_login = |mode| {
        move |cluster: &mut Cluster| {
            cluster.set("smtp.username", "\"storage\"");
            cluster.set("smtp.allow_plain_login", "true");
            secret(cluster, mode);
        }
    };
    let cases = [
        text(
            "no setting",
            "nonsense\n",
            "",
            &["1: this is no setting and left out"],
        ),
        text(
            "a key twice",
            "[notify]\nrecovery = true\nrecovery = false\n",
            "",
            &["3, notify.recovery: this key is there twice"],
        ),
        text(
            "unknown key",
            "[notify]\nrecover = true\n",
            "",
            &["2, notify.recover: unknown key, ignored", "notify.recovery"],
        ),
        text(
            "unknown section",
            "[check.osds]\nenabled = true\n",
            "",
            &["1, check.osds: unknown section, ignored"],
        ),
        case(
            "a secret in the file itself",
            78,
            &["petanotify.toml", "smtp.password", "password_file"],
            |cluster| {
                cluster.set("smtp.password", &format!("\"{PASSWORD}\""));
            },
        ),
        set(
            "a number out of range",
            "smtp.max_attempts",
            "0",
            &["cannot be used", "1 to 525600"],
        ),
        set(
            "warn above critical",
            "checks.capacity.warn_percent",
            "90",
            &["critical_percent must rise in this order"],
        ),
        set(
            "a duration without a unit",
            "notify.remind_every",
            "24",
            &["a duration such as"],
        ),
        set(
            "a word that is none",
            "smtp.hello",
            "\"a b\"",
            &["a host name"],
        ),
        set(
            "a bad sender",
            "smtp.from",
            "\"storage at example.org\"",
            &["storage at example.org"],
        ),
        text(
            "a second recipient that is none",
            "",
            "\n[[recipient]]\naddress = \"ops at example.org\"\n",
            &["ops at example.org", "is no mail address"],
        ),
        text(
            "a recipient without address",
            "",
            "\n[[recipient]]\nchecks = [\"osds\"]\n",
            &["left out, because it has no address"],
        ),
        case(
            "an unknown check of a recipient",
            78,
            &["petanotify.toml", "checks", "disks", "osds"],
            |cluster| {
                cluster.recipient_for("a@example.org", "[\"disks\"]");
            },
        ),
        case(
            "a login that would go out without TLS",
            78,
            &["petanotify.toml", "username", "so there is no login"],
            |cluster| {
                cluster.set("smtp.username", "\"storage\"");
                secret(cluster, 0o600);
            },
        ),
        case(
            "no token file",
            78,
            &["petanotify.toml", "token_file", "No such file"],
            |cluster| {
                cluster.set("consul.token_file", "\"gone\"");
            },
        ),
    ];
    carry_out(
        "configuration",
        &cases,
        |cluster| osd_down(cluster),
        |cluster| {
            let mails = cluster.relay.mails();
            let alert = mails.iter().find(|mail| mail.subject().contains("osd.1"));
            let body = alert.expect("the alert arrives").text();
            assert!(
                body.contains("configuration has an error. See: petanotify config check"),
                "{body}"
            );
        },
    );

    let without_alerts = [
        case(
            "no file at `--config`",
            78,
            &["petanotify.toml", "--config"],
            |cluster| {
                fs::remove_file(cluster.config_file()).unwrap();
            },
        ),
        case(
            "no file at `$PETANOTIFY_CONFIG`",
            78,
            &["gone.toml", "PETANOTIFY_CONFIG"],
            |cluster| {
                cluster.without_flags();
                cluster.env("PETANOTIFY_CONFIG", "gone.toml");
            },
        ),
        case(
            "no password file",
            78,
            &["petanotify.toml", "password_file", "No such file"],
            move |cluster| {
                with_login(0o600)(cluster);
                fs::remove_file(cluster.folder().join("password")).unwrap();
            },
        ),
        case(
            "an empty password file",
            78,
            &["petanotify.toml", "password_file", "empty"],
            move |cluster| {
                with_login(0o600)(cluster);
                cluster.file("password", "", 0o600);
            },
        ),
    ];
    carry_out(
        "configuration without a way to mail",
        &without_alerts,
        |cluster| osd_down(cluster),
        |cluster| {
            assert!(cluster.relay.connections().is_empty());
        },
    );
}

#[test]
fn doubtful_config_causes_a_warning() {
    let cases = [case(
        "a password file that everybody may read",
        0,
        &["warning", "password", "chmod 6"],
        |cluster| {
            cluster.relay.require_login("storage", PASSWORD);
            cluster.set("smtp.username", "\"storage\"");
            cluster.set("smtp.allow_plain_login", "true");
            secret(cluster, 0o644);
        },
    )];
    carry_out(
        "configuration, warnings",
        &cases,
        |cluster| osd_down(cluster),
        |cluster| {
            assert_eq!(cluster.relay.mails().len(), 1);
        },
    );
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

/// Tries each name in one of the four places. The target `faults` tries all pairs.
#[test]
fn odd_names_are_handled_safely() {
    try_odd_names(4);
}

#[test]
fn bad_state_files_are_reported() {
    let content = |input: &str, content: &'static [u8]| {
        case(input, 0, &["error", "state.json"], move |cluster| {
            fs::write(cluster.state_file(), content).unwrap()
        })
    };
    let after = |cluster: &mut Cluster| {
        assert_eq!(
            cluster.relay.take_mails().len(),
            1,
            "alerting never stops because a file is broken"
        );
        assert_eq!(cluster.state()["version"], petanotify::state::VERSION);
        assert!(cluster.pass(0).is_empty());
    };
    let usable = [
        case("absent", 0, &[], |_| {}),
        case("folder missing", 0, &[], |cluster| {
            fs::remove_dir(cluster.state_folder()).unwrap()
        }),
        content("empty", b""),
        content("truncated", b"{\"version\": 1, \"queue\": [{\"id\""),
        content("garbage", b"\x00\xff\x1b[31mgarbage\r\n"),
        content("no version", b"{\"version\": \"one\"}"),
        // A file that somebody edited may lack any field.
        case("nothing in it", 0, &[], |cluster| {
            fs::write(cluster.state_file(), "{}").unwrap()
        }),
        content("version 0", b"{\"version\": 0}"),
        content("of a later version", b"{\"version\": 99}"),
        case(
            "a folder in its place",
            0,
            &["error", "state.json", "a folder"],
            |cluster| fs::create_dir(cluster.state_file()).unwrap(),
        ),
    ];
    carry_out("state", &usable, |cluster| osd_down(cluster), after);

    let unusable = [
        case(
            "folder that may not be written to",
            74,
            &["error", "state", "Permission denied"],
            |cluster| {
                chmod(cluster.state_folder(), 0o555);
                cluster.as_nobody();
            },
        )
        .then(|cluster| chmod(cluster.state_folder(), 0o755)),
        case(
            "folder that cannot be made",
            74,
            &["error", "blocked"],
            |cluster| {
                let blocked = cluster.file("blocked", "", 0o600);
                let config = cluster.config_file();
                let state = blocked.join("state.json");
                cluster.without_flags();
                cluster.env("PETANOTIFY_CONFIG", config.to_str().unwrap());
                cluster.env("PETANOTIFY_STATE", state.to_str().unwrap());
            },
        ),
    ];
    carry_out(
        "state, unusable",
        &unusable,
        |cluster| osd_down(cluster),
        |cluster| {
            assert!(
                cluster.relay.connections().is_empty(),
                "a mail that cannot be written down would be sent for ever"
            );
        },
    );
}

#[test]
fn bad_smtp_replies_are_reported() {
    let mut cases = Vec::new();
    for stage in Stage::ALL.into_iter().filter(|stage| *stage != Stage::Quit) {
        let mut add = |what: &str, says: &[&str], fault: Fault| {
            let input = format!("{what} at {stage:?}");
            cases.push(case(&input, 1, says, move |cluster| {
                cluster.relay.fault(stage, fault.clone())
            }));
        };
        add(
            "451",
            &["error", "451 4.3.0 not now"],
            fault_reply("451 4.3.0 not now"),
        );
        add(
            "554",
            &["error", "554 5.7.1 never here"],
            fault_reply("554 5.7.1 never here"),
        );
        add(
            "421",
            &["error", "421 4.3.2 shutting down"],
            fault_reply("421 4.3.2 shutting down"),
        );
        add("hangs up", &["error"], Fault::Drop);
        add("garbage", &["error"], Fault::Garbage);
        add("an answer without an end", &["error"], Fault::Flood);
    }
    cases.push(case(
        "hangs up after it took the mail",
        1,
        &["error"],
        |cluster| {
            cluster.relay.fault(Stage::End, Fault::TakeAndDrop);
        },
    ));
    cases.push(case(
        "unknown recipient",
        1,
        &["error", "550 5.1.1 no such user"],
        |cluster| {
            cluster
                .relay
                .refuse("ops@example.org", "550 5.1.1 no such user");
        },
    ));
    carry_out("SMTP", &cases, with_login, arrives_later);
}

#[test]
fn bad_smtp_goodbye_does_not_fail_the_mail() {
    let mut cases = Vec::new();
    for (what, fault) in [
        ("451", fault_reply("451 4.3.0 not now")),
        ("554", fault_reply("554 5.7.1 never here")),
        ("hangs", Fault::Hang),
        ("hangs up", Fault::Drop),
        ("garbage", Fault::Garbage),
        ("one byte a second", Fault::Drip),
    ] {
        cases.push(case(&format!("{what} at Quit"), 0, &[], move |cluster| {
            cluster.relay.fault(Stage::Quit, fault.clone())
        }));
    }
    carry_out("SMTP, good-bye", &cases, with_login, |cluster| {
        assert_eq!(cluster.relay.take_mails().len(), 1);
        assert!(cluster.pass(0).is_empty(), "the mail was taken");
    });
}

#[test]
fn smtp_access_failures_are_reported() {
    let tls = |input: &str, says: &[&str], identity: fn() -> Identity| {
        let parts: Vec<&str> = ["error", "certificate"]
            .iter()
            .chain(says)
            .copied()
            .collect();
        let arrange = move |cluster: &mut Cluster| {
            cluster.relay.use_tls(Tls::Upgrade {
                config: identity().server(),
                offered: true,
            });
        };
        case(input, 1, &parts, arrange)
    };
    let cases = [
        case(
            "nothing listening",
            1,
            &["error", "127.0.0.1:1", "refused"],
            |cluster| cluster.set("smtp.port", "1"),
        ),
        case(
            "no such host",
            1,
            &["error", "no-such-host.invalid"],
            |cluster| {
                cluster.set("smtp.host", "\"no-such-host.invalid\"");
            },
        ),
        case(
            "wrong password",
            1,
            &["error", "535 5.7.8 authentication credentials invalid"],
            |cluster| {
                cluster.file("password", "battery staple\n", 0o600);
            },
        ),
        case("login not offered", 1, &["error", "log"], |cluster| {
            cluster.relay.offer_mechanisms("")
        }),
        case("no mechanism in common", 1, &["error", "log"], |cluster| {
            cluster.relay.offer_mechanisms("GSSAPI NTLM")
        }),
        case(
            "STARTTLS not offered",
            1,
            &["error", "STARTTLS"],
            |cluster| {
                let config = Identity::self_signed(&["127.0.0.1"]).server();
                cluster.relay.use_tls(Tls::Upgrade {
                    config,
                    offered: false,
                });
            },
        ),
        tls("self-signed certificate", &[], || {
            Identity::self_signed(&["127.0.0.1"])
        }),
        tls("certificate of an unknown authority", &[], || {
            Authority::new("unknown").issue(&["127.0.0.1"])
        }),
        case(
            "certificate of another name",
            1,
            &["error", "certificate", "mail.example.net"],
            |cluster| {
                let authority = Authority::new("an authority");
                cluster.file("ca.pem", &authority.pem(), 0o644);
                let config = authority.issue(&["mail.example.net"]).server();
                cluster.relay.use_tls(Tls::Upgrade {
                    config,
                    offered: true,
                });
            },
        ),
        case(
            "expired certificate",
            1,
            &["error", "certificate", "expired"],
            |cluster| {
                let authority = Authority::new("an authority");
                cluster.file("ca.pem", &authority.pem(), 0o644);
                let config = authority.issue_expired(&["127.0.0.1"]).server();
                cluster.relay.use_tls(Tls::Upgrade {
                    config,
                    offered: true,
                });
            },
        ),
        case(
            "TLS where STARTTLS is spoken",
            1,
            &["error", "security"],
            |cluster| cluster.set("smtp.security", "\"tls\""),
        ),
        case(
            "STARTTLS where TLS is spoken",
            1,
            &["error", "{seconds}s"],
            |cluster| {
                cluster.relay.use_tls(Tls::Implicit(
                    Identity::self_signed(&["127.0.0.1"]).server(),
                ));
            },
        )
        .times_out("smtp.timeout"),
        case(
            "login needed, none configured",
            1,
            &["error", "530 5.7.0 authentication required"],
            |cluster| {
                cluster.unset("smtp.username");
                cluster.unset("smtp.password_file");
            },
        ),
        case(
            "no `ca_file`",
            1,
            &["error", "ca_file", "gone.pem"],
            |cluster| cluster.set("smtp.ca_file", "\"gone.pem\""),
        ),
        case(
            "a `ca_file` without certificates",
            1,
            &["error", "ca_file"],
            |cluster| {
                cluster.file("ca.pem", "not PEM\n", 0o644);
            },
        ),
    ];
    carry_out("SMTP, access", &cases, with_login, |cluster| {
        with_login(cluster);
        let port = cluster.relay.port().to_string();
        cluster.relay.offer_mechanisms("PLAIN LOGIN");
        cluster.set("smtp.host", "\"127.0.0.1\"");
        cluster.set("smtp.port", &port);
        arrives_later(cluster);
    });
}

#[test]
fn hanging_server_costs_only_one_timeout() {
    let mut cluster = Cluster::new();
    with_login(&mut cluster);
    cluster.recipients(&["a@example.org", "b@example.org", "c@example.org"]);
    cluster.relay.fault(Stage::Greeting, Fault::Hang);
    cluster.set("smtp.timeout", "\"1s\"");
    let begun = std::time::Instant::now();
    cluster.check().exits(1);
    assert!(begun.elapsed() >= Duration::from_secs(1));
    assert_eq!(cluster.relay.connections().len(), 1, "asked once a pass");
    assert_eq!(cluster.queue().len(), 3);
}

#[test]
fn endless_input_is_cut_off() {
    let mut cluster = Cluster::new();
    cluster.recipients(&["ops@example.org"]);
    osd_down(&cluster);
    cluster.relay.fault(Stage::Ehlo, Fault::Flood);
    cluster.check().exits(1);
    cluster
        .ceph
        .set_behaviour(Query::Status, &Behaviour::Endless);
    cluster
        .ceph
        .set_behaviour(Query::OsdTree, &Behaviour::EndlessComplaint);
    cluster.consul.fault(MEMBERS, consul::Fault::Flood);
    // In KiB: enough for four answers of 16 MiB, even while their buffers grow. The stand-ins would
    // send gigabytes before the timeout.
    let run = cluster.check_after("ulimit -d 400000");
    run.exits(1);
    for check in [
        "check capacity",
        "check osds",
        "check nodes",
        "stays queued",
    ] {
        run.logs(&["error", check]);
    }
}

#[test]
fn log_lines_are_bounded_for_any_input() {
    let mut cluster = Cluster::petasan();
    // The stand-in for Consul is slow with this much data.
    cluster.set("consul.timeout", "\"1m\"");
    let long = "größe ".repeat(50_000);
    for user in 0..10 {
        cluster.consul.put_user(&format!("user{user}"), &long, true);
    }
    cluster
        .consul
        .put(&format!("PetaSAN/Nodes/{long}"), &json!(5));
    let run = cluster.check();
    let lines: Vec<usize> = run
        .stderr
        .lines()
        .map(|line| line.chars().count())
        .collect();
    assert!(lines.len() >= 10, "{lines:?}");
    assert!(lines.iter().all(|length| *length <= 4000), "{lines:?}");
    run.logs(&["warning", "user9", "is no mail address"]);
}

#[test]
fn control_characters_are_removed_from_output_and_escaped_in_json() {
    let cluster = Cluster::new();
    osd_down(&cluster);
    let words = "a\u{9b}2J\u{7f}\u{2028}\u{202e}\u{2066}b";
    cluster
        .relay
        .refuse("ops@example.org", &format!("450 {words}"));
    let run = cluster.check();
    assert!(!run.exits(1).stderr.contains(steers_a_terminal), "{run:?}");
    for (command, code) in [("status", 0), ("queue list", 0), ("queue flush", 1)] {
        prints_safely(&cluster, &command.split(' ').collect::<Vec<_>>(), code);
    }
    // JSON documents escape such characters, so that programs read the original text.
    cluster.change_state(|value| {
        if let Some(error) = value.get_mut("last_error") {
            *error = json!(words);
        }
    });
    prints_safely(&cluster, &["queue", "list"], 0);
    assert_eq!(cluster.queue()[0]["last_error"], words);
}
