//! Broken state files.

use std::fs;

use crate::support::bad_input::{carry_out, case, osd_down};
use crate::support::cluster::{Cluster, chmod};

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
