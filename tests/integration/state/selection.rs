//! Which state a command uses on a node where the service runs. These tests need root, because they
//! mount a folder of the test over `/var/lib` for a single process.

use std::fs;
use std::os::unix::fs::chown;
use std::process::{Command, Stdio};

use crate::support::cluster::{Cluster, Run, chmod, require_root};

const ROOT: u32 = 0;
const SERVICE: u32 = 65533;
const ANYBODY: u32 = 65534;

/// Mounts the folder and becomes the user. All users may change the files of Ceph's stand-in.
const PREPARATION: &str = "umask 0 && /bin/mount --bind \"$1\" /var/lib && user=$2 && shift 2 && \
    exec /usr/bin/setpriv --reuid \"$user\" --regid \"$user\" --clear-groups \"$@\"";

/// Returns a node whose service ran a pass.
fn node() -> Cluster {
    require_root();
    let mut cluster = Cluster::new();
    cluster.as_nobody();
    cluster.without_flags();
    let config = cluster.config_file();
    cluster.env("PETANOTIFY_CONFIG", config.to_str().unwrap());
    cluster.set("ha.mode", "\"consul\"");
    let lib = cluster.folder().join("lib/petanotify");
    fs::create_dir_all(&lib).unwrap();
    chmod(&lib, 0o700);
    chown(&lib, Some(SERVICE), Some(SERVICE)).unwrap();
    let home = cluster.folder().join("home");
    chmod(home, 0o777);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    run(&cluster, SERVICE, &["check"]).exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 1);
    assert!(lib.join("state.json").exists());
    cluster
}

fn run(cluster: &Cluster, user: u32, arguments: &[&str]) -> Run {
    let petanotify = cluster.command(arguments);
    let mut command = Command::new("/usr/bin/unshare");
    command.args(["--mount", "/bin/sh", "-c", PREPARATION, "sh"]);
    command.arg(cluster.folder().join("lib"));
    command.arg(user.to_string());
    command
        .arg(petanotify.get_program())
        .args(petanotify.get_args());
    command.env_clear().current_dir(cluster.folder());
    let variables = petanotify.get_envs();
    command.envs(variables.filter_map(|(name, value)| Some((name, value?))));
    // The preloaded library would hide the mounted folder.
    command.env_remove("LD_PRELOAD");
    command.stdin(Stdio::null());
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    Cluster::spawn(command).wait()
}

/// Returns whether a run used the state that the nodes share.
fn shares(cluster: &Cluster, user: u32, arguments: &[&str]) -> bool {
    let before = cluster.consul.requests().len();
    run(cluster, user, arguments).exits(0);
    cluster
        .consul
        .requests()
        .into_iter()
        .skip(before)
        .any(|request| request.path.contains("petanotify") || request.path == "/v1/txn")
}

#[test]
#[ignore = "needs root"]
fn user_without_access_to_the_service_state_is_referred_to_root() {
    let cluster = node();
    let asked = cluster.consul.requests().len();
    for arguments in [
        &[][..],
        &["status"],
        &["check"],
        &["queue", "list"],
        &["queue", "flush"],
        &["queue", "drop", "--all", "--yes"],
        &["silence", "list"],
        &["silence", "add", "--for", "1h"],
        &["silence", "end", "--all"],
        &["ack"],
    ] {
        let run = run(&cluster, ANYBODY, arguments);
        assert_eq!(run.exits(74).stdout, "", "{arguments:?}");
        run.logs(&["only root", "/var/lib/petanotify", "sudo petanotify"]);
        assert_eq!(run.stderr.lines().count(), 1, "{}", run.stderr);
    }
    assert_eq!(cluster.consul.requests().len(), asked);
    assert!(cluster.relay.take_mails().is_empty());
}

#[test]
#[ignore = "needs root"]
fn unreadable_file_stops_other_commands_but_not_a_pass() {
    let cluster = node();
    let file = cluster.folder().join("lib/petanotify/state.json");
    chown(&file, Some(ROOT), Some(ROOT)).unwrap();
    run(&cluster, SERVICE, &["status"])
        .exits(74)
        .logs(&["only root", "state.json"]);
    let pass = run(&cluster, SERVICE, &["check"]);
    pass.logs(&["cannot read the state", "state.json"]);
    assert!(!cluster.ceph.calls().is_empty());
}

#[test]
#[ignore = "needs root"]
fn second_state_on_a_node_is_not_shared() {
    let mut cluster = node();
    let other = cluster
        .folder()
        .join("home/other.json")
        .to_str()
        .unwrap()
        .to_owned();
    for user in [ROOT, ANYBODY] {
        let _ = fs::remove_file(&other);
        let check = ["--state", &other, "check"];
        assert!(!shares(&cluster, user, &check), "{user}");
        let run = run(&cluster, user, &check);
        run.exits(0)
            .logs(&["shares nothing with other nodes", &other]);
        assert_eq!(run.stderr.lines().count(), 1, "{}", run.stderr);
        let silence = ["--state", &other, "silence", "add", "--for", "1h"];
        assert!(!shares(&cluster, user, &silence));
        for name in [
            "other.json.lock",
            "other.json.change.lock",
            "other.json.bak",
        ] {
            let _ = fs::remove_file(cluster.folder().join("home").join(name));
        }
    }
    // Root uses the service's state, even if its configuration or its unit moves it.
    assert!(shares(&cluster, ROOT, &["check"]));
    assert!(shares(&cluster, SERVICE, &["check"]));
    cluster.set("state.file", &format!("{:?}", format!("{other}.2")));
    assert!(shares(&cluster, ROOT, &["check"]));
    cluster.env("STATE_DIRECTORY", "/var/lib/petanotify");
    cluster.env("PETANOTIFY_STATE", &format!("{other}.3"));
    assert!(shares(&cluster, SERVICE, &["check"]));
}

#[test]
#[ignore = "needs root"]
fn named_state_is_shared_if_the_service_has_none() {
    let cluster = node();
    fs::remove_dir_all(cluster.folder().join("lib/petanotify")).unwrap();
    let other = cluster.folder().join("home/other.json");
    let check = ["--state", other.to_str().unwrap(), "check"];
    assert!(shares(&cluster, ANYBODY, &check));
    // Other users have a state of their own.
    assert!(!shares(&cluster, ANYBODY, &["check"]));
}
