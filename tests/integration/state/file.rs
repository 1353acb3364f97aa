//! The state file, and what happens if it is missing, broken or not writable.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, chown, symlink};
use std::os::unix::net::UnixListener;
use std::path::Path;
use std::time::Duration;

use rustix::fs::{CWD, FileType, Mode, mknodat};

use crate::alerts::osds::RELEASES;
use crate::support::ceph::{Behaviour, Query, recorded, status_used};
use crate::support::cluster::{Cluster, chmod, mode};
use crate::support::consul::MEMBERS;
use crate::support::relay::{Fault, Stage};
use crate::support::waiting::wait_until;

/// Returns a cluster with a failed OSD that was reported.
fn told() -> Cluster {
    let mut cluster = Cluster::new();
    // Otherwise the state comes back from Consul.
    cluster.set("ha.mode", "\"off\"");
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert_eq!(cluster.pass(0).len(), 1);
    assert!(cluster.pass(0).is_empty());
    cluster
}

fn broken_copies(cluster: &Cluster) -> Vec<String> {
    cluster
        .state_names()
        .into_iter()
        .filter(|name| name.contains(".broken-"))
        .collect()
}

#[test]
fn state_folder_has_the_documented_files_and_is_private() {
    let cluster = told();
    for name in cluster.state_names() {
        assert_eq!(mode(&cluster.state_folder().join(&name)), 0o600, "{name}");
    }
    let names = cluster.state_names();
    for name in ["state.json", "state.json.bak", "state.json.lock"] {
        assert!(
            names.iter().any(|other| other == name),
            "no {name} in {names:?}"
        );
    }
    assert!(
        !names.iter().any(|name| name == "state.json.new"),
        "{names:?}"
    );
}

#[test]
fn lax_umask_makes_no_difference() {
    let cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    fs::remove_dir(cluster.state_folder()).unwrap();
    cluster.check_after("umask 0").exits(0);
    assert_eq!(mode(&cluster.state_folder()), 0o700);
    for name in cluster.state_names() {
        assert_eq!(mode(&cluster.state_folder().join(&name)), 0o600, "{name}");
    }
}

#[test]
fn missing_folder_is_made() {
    let mut cluster = Cluster::new();
    let folder = cluster.folder().join("deep/er");
    cluster.without_flags();
    let config = cluster.config_file();
    let state = folder.join("state.json");
    cluster.env("PETANOTIFY_CONFIG", config.to_str().unwrap());
    cluster.env("PETANOTIFY_STATE", state.to_str().unwrap());
    cluster.check().exits(0).is_silent();
    assert_eq!(mode(&folder), 0o700);
    assert_eq!(mode(&state), 0o600);
}

#[test]
fn state_is_replaced_and_the_lock_file_is_not() {
    let cluster = Cluster::new();
    let inode = |name: &str| {
        fs::metadata(cluster.state_folder().join(name))
            .unwrap()
            .ino()
    };
    cluster.check().exits(0);
    let lock = inode("state.json.lock");
    let reader = fs::File::open(cluster.state_file()).unwrap();
    let before = reader.metadata().unwrap();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.check().exits(0);
    assert_eq!(inode("state.json.lock"), lock);
    assert_ne!(
        inode("state.json"),
        before.ino(),
        "who reads the old one reads it whole"
    );
    let after = reader.metadata().unwrap();
    assert_eq!(
        (after.len(), after.mtime_nsec()),
        (before.len(), before.mtime_nsec()),
        "it was never written in place"
    );
}

#[test]
fn broken_state_is_restored_from_the_backup() {
    let whole = fs::read(told().state_file()).unwrap();
    let half = &whole[..whole.len() / 2];
    let broken: [&[u8]; 7] = [
        b"",
        half,
        b"not JSON at all",
        b"\0\0\0\0\0\0\0\0",
        b"[1, 2",
        b"{\"version\": \"one\"}",
        b"{\"version\": 99, \"what\": \"of a later release\"}",
    ];
    for content in broken {
        let cluster = told();
        fs::write(cluster.state_file(), content).unwrap();
        let run = cluster.check();
        run.exits(0).logs(&["error", "state.json"]);
        let shown = String::from_utf8_lossy(content);
        assert!(
            cluster.relay.take_mails().is_empty(),
            "told before; the backup knows: {shown}"
        );
        let aside = broken_copies(&cluster);
        assert_eq!(aside.len(), 1, "{aside:?}");
        assert!(aside[0].starts_with("state.json.broken-20"), "{aside:?}");
        assert_eq!(
            fs::read(cluster.state_folder().join(&aside[0])).unwrap(),
            content,
            "set aside as it was"
        );
        run.logs(&[aside[0].as_str()]);
        assert_eq!(cluster.state()["version"], petanotify::state::VERSION);
        cluster.check().exits(0).is_silent();
        cluster.ceph.healthy();
        cluster.calms_down();
        assert_eq!(cluster.subjects(), ["[prod] all OSDs are up again"]);
    }
}

#[test]
fn manual_edit_takes_effect() {
    let cluster = told();
    let mut state = cluster.state();
    state["notified"] = serde_json::json!({});
    fs::write(cluster.state_file(), state.to_string()).unwrap();
    assert_eq!(cluster.pass(0).len(), 1, "nobody knows any more");
    cluster.check().exits(0).is_silent();
}

#[test]
fn alerting_restarts_if_the_backup_is_broken_too() {
    let cluster = told();
    fs::write(cluster.state_file(), "garbage").unwrap();
    fs::write(cluster.state_folder().join("state.json.bak"), "garbage too").unwrap();
    cluster.check().exits(0).logs(&["error", "state.json.bak"]);
    assert_eq!(
        cluster.relay.take_mails().len(),
        1,
        "better told twice than never"
    );
    let aside = broken_copies(&cluster);
    assert_eq!(aside.len(), 2, "{aside:?}");
    cluster.check().exits(0).is_silent();
}

#[test]
fn missing_state_is_restored_from_the_backup() {
    let cluster = told();
    fs::remove_file(cluster.state_file()).unwrap();
    assert!(
        cluster.pass(0).is_empty(),
        "a crash between two renames loses nothing"
    );
}

#[test]
fn queued_mail_survives_a_torn_state() {
    let cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.relay.fault(
        crate::support::relay::Stage::Greeting,
        crate::support::relay::Fault::Drop,
    );
    cluster.check().exits(1);
    cluster.check().exits(1);
    let text = fs::read(cluster.state_file()).unwrap();
    fs::write(cluster.state_file(), &text[..text.len() / 3]).unwrap();
    cluster.relay.heal();
    assert_eq!(cluster.pass(0).len(), 1);
}

type Put = fn(&Path);

const NO_FILES: [(&str, Put); 6] = [
    ("a folder", |file| fs::create_dir(file).unwrap()),
    ("a link to nothing", |file| {
        symlink("nothing", file).unwrap()
    }),
    ("a link to a state", |file| {
        symlink("state.json.bak", file).unwrap()
    }),
    ("a pipe", |file| {
        let mode = Mode::RUSR | Mode::WUSR;
        mknodat(CWD, file, FileType::Fifo, mode, 0).unwrap();
    }),
    ("a socket", |file| drop(UnixListener::bind(file).unwrap())),
    ("a file without an end", |file| {
        fs::File::create(file).unwrap().set_len(1 << 40).unwrap();
    }),
];

#[test]
fn invalid_state_is_set_aside_and_nothing_is_lost_or_repeated() {
    for (what, put) in NO_FILES {
        println!("{what}");
        let cluster = told();
        fs::remove_file(cluster.state_file()).unwrap();
        put(&cluster.state_file());
        cluster
            .run(&["status"])
            .exits(0)
            .logs(&["state.json is broken"]);
        cluster
            .check()
            .exits(0)
            .logs(&["state.json is broken", "kept as"]);
        assert!(cluster.relay.take_mails().is_empty(), "the backup knows");
        assert_eq!(broken_copies(&cluster).len(), 1);
        cluster.check().exits(0).is_silent();
        cluster.ceph.healthy();
        cluster.calms_down();
        assert_eq!(cluster.subjects(), ["[prod] all OSDs are up again"]);
    }
}

#[test]
fn folder_that_cannot_be_made_is_an_error() {
    let mut cluster = Cluster::new();
    cluster.without_flags();
    let config = cluster.config_file();
    let state = cluster.config_file().join("sub/state.json");
    cluster.env("PETANOTIFY_CONFIG", config.to_str().unwrap());
    cluster.env("PETANOTIFY_STATE", state.to_str().unwrap());
    cluster
        .check()
        .exits(74)
        .logs(&["error", "petanotify.toml/sub"]);
}

/// Makes the state folder readable for all, and writable for nobody.
fn write_protect(folder: &Path) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        chmod(&path, 0o444);
    }
    chmod(folder, 0o555);
}

#[test]
fn folder_that_may_not_be_written_to_is_an_error_before_anything_is_sent() {
    let mut cluster = told();
    cluster.ceph.healthy();
    cluster.calms_down();
    // The files of Ceph's stand-in belong to root, so they are removed.
    cluster.ceph.healthy();
    write_protect(&cluster.state_folder());
    cluster.as_nobody();
    let before = fs::read(cluster.state_file()).unwrap();
    cluster
        .check()
        .exits(74)
        .logs(&["error", "state", "Permission denied"]);
    assert!(
        cluster.relay.take_mails().is_empty(),
        "a mail that cannot be written down would be sent for ever"
    );
    assert_eq!(fs::read(cluster.state_file()).unwrap(), before);

    let run = cluster.run(&["check", "--dry-run", "--json"]);
    assert_eq!(
        run.exits(0).json()["alerts"][0]["kind"],
        "cleared",
        "a dry run needs nothing to be writable"
    );
    cluster.run(&["status"]).exits(0);
    cluster.run(&["queue", "list"]).exits(0);
    chmod(cluster.state_folder(), 0o755);
}

#[test]
fn mail_that_cannot_be_saved_is_not_sent() {
    let cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    // These folders take the place of the temporary files. The lock and the state can still be
    // opened.
    let obstacles =
        ["state.json.new", "state.json.second.new"].map(|name| cluster.state_folder().join(name));
    for obstacle in &obstacles {
        fs::create_dir(obstacle).unwrap();
    }
    cluster
        .check()
        .exits(74)
        .logs(&["error", "state.json.new"])
        .logs(&["raised: [prod] 1 OSD down on node2: osd.1"]);
    assert!(cluster.relay.connections().is_empty());
    for obstacle in obstacles {
        fs::remove_dir(obstacle).unwrap();
    }
    assert_eq!(cluster.pass(0).len(), 1, "it is told as soon as it can be");
}

#[test]
fn state_that_may_not_be_read_stays_and_alerts_go_out_once() {
    let mut cluster = told();
    cluster.as_nobody();
    if rustix::process::geteuid().is_root() {
        chown(cluster.state_folder(), Some(65534), Some(65534)).unwrap();
        for name in cluster.state_names() {
            chown(cluster.state_folder().join(name), Some(65534), Some(65534)).unwrap();
        }
    }
    cluster.ceph.situation("18.2.7", "one-osd-down");
    set_mode(&cluster.state_file(), 0o000);
    let before = fs::metadata(cluster.state_file()).unwrap().ino();
    assert!(cluster.pass(74).is_empty(), "the backup knows");
    cluster.ceph.capacity(status_used(61.0));
    assert_eq!(cluster.pass(74).len(), 1);
    assert!(cluster.pass(74).is_empty());
    cluster
        .check()
        .exits(74)
        .logs(&["cannot read", "state.json", "Permission denied"]);
    assert_eq!(fs::metadata(cluster.state_file()).unwrap().ino(), before);
    set_mode(&cluster.state_file(), 0o600);
    assert!(cluster.pass(0).is_empty(), "the newer one counts");
    cluster.check().exits(0).is_silent();
}

#[test]
fn second_pass_that_gets_the_lock_in_time_goes_on() {
    let cluster = Cluster::new();
    cluster.ceph.osds(recorded("18.2.7/osd-tree.one-osd-down"));
    cluster.ceph.set_behaviour(
        Query::Status,
        &Behaviour::Wait(recorded("18.2.7/status.healthy")),
    );
    let first = cluster.start(&["check"]);
    cluster.consul.wait_for_request(MEMBERS);
    let mut second = cluster.start(&["check"]);
    assert!(second.is_running());
    cluster.ceph.release();
    first.wait().exits(0);
    second.wait().exits(0);
    assert_eq!(
        cluster.relay.take_mails().len(),
        1,
        "the second one found the first one's state"
    );
}

#[test]
fn killed_pass_leaves_no_lock_behind() {
    let cluster = Cluster::new();
    cluster.ceph.set_behaviour_for_all(&Behaviour::Hang);
    let pass = cluster.start(&["check"]);
    cluster.consul.wait_for_request(MEMBERS);
    wait_until("ceph is started", || !cluster.ceph.processes().is_empty());
    pass.kill();
    cluster.ceph.healthy();
    // The `ceph` command of the killed pass may still run. It must not hold the lock.
    cluster.check().exits(0);
}

/// Returns a cluster that can keep its state in the runtime folder. `node5` is down, which was
/// reported.
fn service() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.set("ha.mode", "\"off\"");
    cluster.as_nobody();
    let runtime = cluster.folder().join("runtime");
    fs::create_dir(&runtime).unwrap();
    cluster.env("RUNTIME_DIRECTORY", runtime.to_str().unwrap());
    if rustix::process::geteuid().is_root() {
        for folder in [runtime, cluster.state_folder()] {
            chown(folder, Some(65534), Some(65534)).unwrap();
        }
    }
    let members = include_str!("../../fixtures/consul/members.node5-failed.json");
    cluster.consul.recorded_members(members);
    assert_eq!(cluster.subjects(), ["[prod] Today: node down: node5"]);
    assert!(cluster.pass(0).is_empty());
    cluster
}

/// A fault of the state folder, what causes it, and what ends it.
type Harm = (&'static str, fn(&Path), fn(&Path));

fn set_mode(path: &Path, mode: u32) {
    chmod(path, mode);
}

const HARMS: [Harm; 4] = [
    (
        "the file may not be read",
        |folder| set_mode(&folder.join("state.json"), 0o000),
        |folder| set_mode(&folder.join("state.json"), 0o600),
    ),
    (
        "nothing can be written in the folder",
        |folder| set_mode(folder, 0o555),
        |folder| set_mode(folder, 0o700),
    ),
    (
        "nor can the file be read",
        |folder| {
            set_mode(&folder.join("state.json"), 0o000);
            set_mode(folder, 0o555);
        },
        |folder| {
            set_mode(folder, 0o700);
            set_mode(&folder.join("state.json"), 0o600);
        },
    ),
    (
        "the new one cannot be written",
        |folder| fs::create_dir(folder.join("state.json.new")).unwrap(),
        |folder| fs::remove_dir(folder.join("state.json.new")).unwrap(),
    ),
];

#[test]
fn file_errors_repeat_no_mail() {
    for (harm, begin, end) in HARMS {
        println!("{harm}");
        let cluster = service();
        let folder = cluster.state_folder();
        begin(&folder);
        for _ in 0..3 {
            assert!(cluster.pass(74).is_empty(), "{harm}: told before");
        }
        cluster.ceph.capacity(status_used(61.0));
        assert_eq!(cluster.pass(74).len(), 1, "{harm}: news go out");
        assert!(cluster.pass(74).is_empty(), "{harm}: and once");
        cluster.check().exits(74).logs(&[
            "state.json",
            "runtime",
            "until the next start of this machine",
        ]);
        end(&folder);
        assert!(cluster.pass(0).is_empty(), "{harm}: the newer one counts");
        cluster.check().exits(0).is_silent();
        cluster.ceph.healthy();
        cluster.calms_down();
        assert_eq!(cluster.pass(0).len(), 1, "{harm}: the end as well");
    }
}

/// Without any state, each failure is news. After that it is known, even when the older state is
/// back.
#[test]
fn alerts_are_sent_once_while_the_state_folder_is_missing() {
    let cluster = service();
    let folder = cluster.state_folder();
    let lost = folder.with_extension("lost");
    fs::rename(&folder, &lost).unwrap();
    fs::write(&folder, "").unwrap();
    assert_eq!(cluster.pass(74).len(), 1);
    cluster.ceph.capacity(status_used(61.0));
    assert_eq!(cluster.pass(74).len(), 1);
    assert!(cluster.pass(74).is_empty());
    fs::remove_file(&folder).unwrap();
    fs::rename(lost, &folder).unwrap();
    assert!(cluster.pass(0).is_empty(), "both are known");
    cluster.check().exits(0).is_silent();
    cluster.ceph.healthy();
    cluster.calms_down();
    assert_eq!(cluster.pass(0).len(), 1);
    assert!(cluster.pass(0).is_empty());
}

#[test]
fn mail_that_waits_is_not_lost_while_the_disk_fails_nor_repeated_afterwards() {
    let mut cluster = Cluster::new();
    let runtime = cluster.folder().join("runtime");
    fs::create_dir(&runtime).unwrap();
    cluster.env("RUNTIME_DIRECTORY", runtime.to_str().unwrap());
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    assert!(cluster.pass(1).is_empty());
    // This folder takes the place of the new file, so the state can be read but not written.
    fs::create_dir(cluster.state_folder().join("state.json.new")).unwrap();
    assert!(cluster.pass(74).is_empty());
    cluster.relay.heal();
    assert_eq!(cluster.pass(74).len(), 1);
    assert!(cluster.pass(74).is_empty());
    fs::remove_dir(cluster.state_folder().join("state.json.new")).unwrap();
    assert!(cluster.pass(0).is_empty());
    assert!(cluster.queue().is_empty());
}

#[test]
fn terminated_pass_reaches_a_safe_point_first() {
    let mut cluster = Cluster::new();
    cluster.many_recipients(40);
    // The signal has 20 s to arrive before the last mail leaves.
    cluster
        .relay
        .fault(Stage::End, Fault::Late(Duration::from_millis(500)));
    cluster.ceph.situation("18.2.7", "one-osd-down");
    let pass = cluster.start(&["check"]);
    cluster.relay.wait_for(|_, mails| !mails.is_empty());
    let run = pass.terminate();
    cluster.relay.heal();
    run.exits(1).logs(&["stay queued: left to the next run"]);
    let sent = cluster.relay.take_mails().len();
    assert!(sent < 40);
    assert_eq!(cluster.queue().len(), 40 - sent, "all of it is saved");
    assert_eq!(cluster.pass(0).len(), 40 - sent, "and nothing is repeated");
}

#[test]
fn healthy_pass_is_silent_and_leaves_a_state() {
    for release in RELEASES {
        let cluster = Cluster::new();
        cluster.ceph.situation(release, "healthy");
        cluster.check().exits(0).is_silent();
        cluster.check().exits(0).is_silent();
        // Only the first pass tests the mail server.
        assert_eq!(cluster.relay.connections().len(), 1);
        assert!(cluster.relay.take_mails().is_empty());
        assert_eq!(cluster.state()["version"], petanotify::state::VERSION);
        assert_eq!(mode(&cluster.state_file()), 0o600);
        assert!(cluster.queue().is_empty());
    }
}
