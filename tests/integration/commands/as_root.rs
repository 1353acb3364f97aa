//! Commands of root and of other users beside the service, and root in other users' folders.
//!
//! These tests need root, `unshare`, `nsenter` and `setpriv`. They change `/etc`, `/run` and
//! `/var/lib` only in a mount namespace of their own.

use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::{MetadataExt as _, chown, lchown, symlink};
use std::path::PathBuf;
use std::process::{Command, Stdio};

use jiff::SignedDuration;

use crate::alerts::site::assert_says;
use crate::support::ceph::{Status, tree_of};
use crate::support::cluster::{Cluster, Run, Running, chmod, require_root};
use crate::support::relay::Mail;
use crate::support::waiting::wait_until;

const NOBODY: u32 = 65534;

const PRIVATE_MOUNTS: &str = "
    mkdir -p overlay; mount -t tmpfs none overlay; mkdir -m 755 overlay/upper overlay/work
    mount -t overlay none -o lowerdir=/etc,upperdir=overlay/upper,workdir=overlay/work /etc
    mount -t tmpfs -o mode=755 none /run; mount -t tmpfs -o mode=755 none /var/lib
    rm -rf /etc/petanotify /etc/ceph; mkdir -m 755 /etc/petanotify /etc/ceph";

/// Makes the configuration and the state of the test those of the service.
const INSTALL: &str = "
    install -m 644 petanotify.toml /etc/petanotify
    mkdir /var/lib/petanotify; mount --bind state /var/lib/petanotify";

/// Runs a unit like systemd, but as root and without a sandbox. Only a unit gets the credentials in
/// `unsealed`. `tests/system/packages` shows the same with the real systemd.
const SYSTEMCTL: &str = r#"#!/bin/sh
setting() { sed -n "s/^$1=\(file:\|-+\)\?//p" "/run/systemd/system/$unit" | sed 's/\$\$/$/g'; }
case $1 in
cat) cat service ;;
show) sed -n 's/^Environment=//p' service ;;
is-active) echo inactive ;;
start)
    unit=$2; touch started
    STATE_DIRECTORY=/var/lib/petanotify CREDENTIALS_DIRECTORY=$PWD/unsealed \
        sh -c "$(setting ExecStart)" >>"$(setting StandardOutput)" 2>>"$(setting StandardError)"
    EXIT_STATUS=$? EXIT_CODE=exited sh -c "$(setting ExecStopPost)" ;;
esac
"#;

const SERVICE: &str = include_str!("../../../packaging/systemd/petanotify.service");

fn cluster() -> Cluster {
    require_root();
    let mut cluster = Cluster::new();
    let bin = cluster.ceph.bin().display().to_string();
    cluster.env("PATH", &format!("{bin}:/usr/sbin:/usr/bin:/sbin:/bin"));
    cluster
}

/// Runs petanotify in a mount namespace, after the shell commands in `preparation`. These may put a
/// wrapper in front of the command line with `set`.
fn run(cluster: &Cluster, preparation: &str, arguments: &[&str]) -> Run {
    let petanotify = cluster.command(arguments);
    let script = format!("{PRIVATE_MOUNTS}\n{preparation}\nexec \"$@\"");
    let variables = petanotify
        .get_envs()
        .filter_map(|(name, value)| Some((name, value?)));
    let mut unshare = Command::new("unshare");
    unshare
        .args([
            "--mount",
            "--propagation=private",
            "sh",
            "-ec",
            &script,
            "sh",
        ])
        .arg(petanotify.get_program())
        .args(petanotify.get_args())
        .env_clear()
        .envs(variables)
        // The preloaded library would hide the mounted folders.
        .env_remove("LD_PRELOAD")
        .current_dir(cluster.folder())
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    Cluster::spawn(unshare).wait()
}

/// Installs a service with these further settings, and returns the preparation for [`run`].
fn with_systemd(cluster: &mut Cluster, drop_in: &str) -> String {
    cluster.without_flags();
    cluster.program("systemctl", SYSTEMCTL);
    cluster.file("service", &format!("{SERVICE}{drop_in}\n"), 0o644);
    format!("{INSTALL}\nmkdir -p /run/systemd/system")
}

#[test]
#[ignore = "needs root"]
fn trial_of_another_configuration_gets_no_secret_of_the_service() {
    let mut cluster = cluster();
    let secrets = format!(
        "{INSTALL}; umask 077
        echo http://{}/ping/production >/etc/petanotify/heartbeat-url
        echo s3cret >/etc/petanotify/smtp-password
        echo s3cret >/etc/petanotify/consul-token
        echo [client.petanotify] >/etc/ceph/ceph.client.petanotify.keyring",
        cluster.consul.address()
    );
    cluster.without_flags();
    let all = [
        "ceph.keyring",
        "consul.token_file",
        "smtp.password_file",
        "heartbeat.url_file",
    ];
    for (flags, expected) in [
        (&["--config", "petanotify.toml"][..], &[][..]),
        (&["--state", "trial.json"], &all[..3]),
        (&["--config", "/etc/petanotify/petanotify.toml"], &all),
        (&[], &all),
    ] {
        let shown = run(
            &cluster,
            &secrets,
            &[flags, &["config", "show", "--json"]].concat(),
        )
        .json();
        let settings = shown["settings"].as_array().unwrap();
        let is_set = |key: &&str| {
            settings
                .iter()
                .any(|it| it["key"] == *key && !it["value"].is_null())
        };
        let found: Vec<&str> = all.into_iter().filter(is_set).collect();
        assert_eq!(found, expected, "{flags:?}");

        let before = cluster.consul.requests().len();
        run(&cluster, &secrets, &[flags, &["check"]].concat()).exits(0);
        let has_pinged = cluster.consul.requests()[before..]
            .iter()
            .any(|it| it.path == "/ping/production");
        assert_eq!(has_pinged, expected == all, "{flags:?}");
    }
}

#[test]
#[ignore = "needs root"]
fn second_cluster_does_not_get_the_keyring_of_the_first() {
    let mut cluster = cluster();
    cluster.set("ceph.conf", "\"/etc/ceph/second.conf\"");
    let keyring = "umask 077; echo [client.admin] >/etc/ceph/ceph.client.admin.keyring";
    run(&cluster, keyring, &["check"]).exits(0);
    cluster.without_flags();
    run(&cluster, &format!("{INSTALL}; {keyring}"), &["check"]).exits(0);
    let calls = cluster.ceph.calls().join("\n");
    assert!(
        calls.contains("second.conf") && !calls.contains("--keyring"),
        "{calls}"
    );
}

#[test]
#[ignore = "needs root"]
fn check_and_queue_flush_send_with_a_sealed_password() {
    let mut cluster = cluster();
    cluster.relay.require_login("storage", "sealed");
    cluster.set("smtp.username", "\"storage\"");
    cluster.set("smtp.allow_plain_login", "true");
    fs::create_dir(cluster.folder().join("unsealed")).unwrap();
    cluster.file("unsealed/smtp-password", "sealed", 0o600);
    let drop_in = "LoadCredentialEncrypted=smtp-password:/etc/petanotify/sealed";
    let systemd = with_systemd(&mut cluster, drop_in);

    cluster.relay.refuse("ops@example.org", "451 4.3.0 later");
    cluster.ceph.osds(tree_of(&["node1", "node2"], 2, &[1]));
    run(&cluster, &systemd, &["check"])
        .exits(1)
        .logs(&["4.3.0 later"]);
    cluster.relay.heal();
    let flushed = run(&cluster, &systemd, &["queue", "flush"]);
    assert!(flushed.exits(0).stdout.starts_with("sent "), "{flushed:?}");
    assert_eq!(cluster.relay.take_mails().len(), 1);
}

#[test]
#[ignore = "needs root"]
fn check_stays_root_if_the_service_has_no_more_secrets() {
    let mut cluster = cluster();
    let systemd = with_systemd(&mut cluster, "");
    run(&cluster, &systemd, &["check"]).exits(0);
    assert!(!cluster.folder().join("started").exists());
    run(&cluster, &systemd, &["test-mail"]).exits(0);
    assert!(cluster.folder().join("started").exists());
}

#[test]
#[ignore = "needs root"]
fn config_check_warns_of_the_original_of_a_credential() {
    let mut cluster = cluster();
    let systemd = with_systemd(&mut cluster, "");
    for (mode, is_open) in [("644", true), ("600", false)] {
        let file = "/etc/petanotify/smtp-password";
        let preparation = format!("{systemd}; echo s3cret >{file}; chmod {mode} {file}");
        let stdout = run(&cluster, &preparation, &["config", "check"]).stdout;
        assert!(stdout.contains("with the user and the sandbox"), "{stdout}");
        assert_eq!(
            stdout.contains(&format!("may read {file}")),
            is_open,
            "{stdout}"
        );
    }
}

#[test]
#[ignore = "needs root"]
fn ordinary_user_can_run_trials_beside_the_service() {
    let mut cluster = cluster();
    cluster.without_flags();
    // `nobody` gets a copy of the program. The namespace is made by root all the same.
    cluster.as_nobody();
    chown(cluster.folder().join("home"), Some(NOBODY), Some(NOBODY)).unwrap();
    let preparation = format!(
        "{INSTALL}; chmod 700 /var/lib/petanotify
        set -- setpriv --reuid={NOBODY} --regid={NOBODY} --clear-groups \"$@\""
    );
    run(&cluster, &preparation, &["check", "--dry-run"])
        .exits(0)
        .logs(&[
            "only root may read the state",
            "if nobody had been notified",
        ]);
    run(&cluster, &preparation, &["test-mail"]).exits(0);
    assert_eq!(cluster.relay.take_mails().len(), 1);
    for command in ["check", "status"] {
        run(&cluster, &preparation, &[command])
            .exits(74)
            .logs(&["use sudo"]);
    }
}

#[test]
#[ignore = "needs root"]
fn root_writes_metrics_into_its_own_folder_below_another_users() {
    let mut cluster = cluster();
    let theirs = cluster.folder().join("prometheus");
    fs::create_dir_all(theirs.join("textfile")).unwrap();
    chown(&theirs, Some(NOBODY), Some(NOBODY)).unwrap();
    cluster.set(
        "metrics.textfile",
        "\"prometheus/textfile/petanotify.prom\"",
    );
    cluster.check().exits(0).is_silent();
    let metrics = fs::metadata(theirs.join("textfile/petanotify.prom")).unwrap();
    assert_eq!(metrics.uid(), 0);
}

#[test]
#[ignore = "needs root"]
fn state_belongs_to_the_owner_of_its_own_folder() {
    for (above, owner) in [(NOBODY, 0), (NOBODY, 999), (0, NOBODY)] {
        let cluster = cluster();
        chown(cluster.folder(), Some(above), Some(above)).unwrap();
        chmod(cluster.folder(), 0o700);
        chown(cluster.state_folder(), Some(owner), Some(owner)).unwrap();
        for _ in 0..2 {
            cluster.check().exits(0).is_silent();
        }
        assert_eq!(cluster.state_names(), Cluster::STATE_NAMES);
        assert_eq!(fs::metadata(cluster.state_file()).unwrap().uid(), owner);
    }
}

#[test]
#[ignore = "needs root"]
fn another_users_link_does_not_lead_root_into_its_own_folder() {
    let cluster = cluster();
    let roots = cluster.folder().join("roots");
    fs::rename(cluster.state_folder(), &roots).unwrap();
    symlink(&roots, cluster.state_folder()).unwrap();
    for theirs in [cluster.folder(), &cluster.state_folder()] {
        lchown(theirs, Some(NOBODY), Some(NOBODY)).unwrap();
    }
    cluster.check().exits(74);
    assert_eq!(fs::read_dir(&roots).unwrap().count(), 0);
}

#[test]
#[ignore = "needs root"]
fn only_the_file_that_the_service_really_uses_is_tried_as_the_service() {
    const REAL: &str = "/etc/petanotify/real.toml";
    let mut cluster = cluster();
    let drop_in = format!("[Service]\nEnvironment=PETANOTIFY_CONFIG={REAL}");
    let installed = with_systemd(&mut cluster, &drop_in);
    let preparation = format!("mkdir -p state\n{installed}\ncp petanotify.toml {REAL}");
    for (config, is_started) in [("/etc/petanotify/petanotify.toml", false), (REAL, true)] {
        run(&cluster, &preparation, &["--config", config, "test-mail"]).exits(0);
        assert_eq!(
            cluster.folder().join("started").exists(),
            is_started,
            "{config}"
        );
    }
}

#[test]
#[ignore = "needs root"]
fn installed_service_is_hidden_from_other_tests() {
    let mut cluster = cluster();
    let installed = format!("{INSTALL}; : >>/var/lib/petanotify/state.json");
    let hidden = format!("{installed}; export LD_PRELOAD=$PWD/bin/isolation.so");
    let machines = [(installed, true), (hidden, false)];
    for (machine, is_seen) in &machines {
        let said = run(&cluster, machine, &["check"]).stderr;
        assert_eq!(said.contains("shares nothing"), *is_seen, "{said}");
    }
    cluster.without_flags();
    for (machine, is_seen) in &machines {
        let shown = run(&cluster, machine, &["config", "show"]).stdout;
        assert_eq!(shown.contains("ops@example.org"), *is_seen, "{shown}");
    }
}

/// A mount namespace without systemd that lasts for several runs. Its `/var/lib` takes 1 MiB.
struct SmallMachine {
    _process: Running,
    pid: String,
}

impl SmallMachine {
    fn start(cluster: &Cluster) -> Self {
        let script = format!(
            "{PRIVATE_MOUNTS}; mount -o remount,size=1m /var/lib
            install -m 644 petanotify.toml /etc/petanotify; mkdir /var/lib/petanotify
            echo $$ >pid.new; mv pid.new pid; exec sleep 600"
        );
        let mut unshare = Command::new("unshare");
        unshare
            .args(["--mount", "--propagation=private", "sh", "-ec", &script])
            .current_dir(cluster.folder());
        let process = Cluster::spawn(unshare);
        let file = cluster.folder().join("pid");
        wait_until("the folders are mounted", || file.exists());
        SmallMachine {
            _process: process,
            pid: fs::read_to_string(file).unwrap().trim().to_owned(),
        }
    }

    /// Returns the path by which the test reaches a file of this machine.
    fn path(&self, inside: &str) -> PathBuf {
        format!("/proc/{}/root{inside}", self.pid).into()
    }

    fn check(&self, cluster: &Cluster) -> Run {
        let enter = format!("set -- nsenter --target {} --mount \"$@\"", self.pid);
        run(cluster, &enter, &["check"])
    }

    /// Lets time pass, by making the state in this file older.
    fn advance_time(&self, cluster: &Cluster, state: &str, minutes: i64) {
        symlink(self.path(state), cluster.state_file()).unwrap();
        cluster.advance_time(SignedDuration::from_mins(minutes));
        fs::remove_file(cluster.state_file()).unwrap();
    }
}

#[track_caller]
fn only_mail(cluster: &Cluster) -> Mail {
    let mut mails = cluster.relay.take_mails();
    assert_eq!(mails.len(), 1);
    mails.remove(0)
}

#[test]
#[ignore = "needs root"]
fn cron_alerts_once_while_the_disk_of_the_state_is_full() {
    const ON_DISK: &str = "/var/lib/petanotify/state.json";
    const IN_MEMORY: &str = "/run/petanotify/var-lib-petanotify-state.json";
    let mut cluster = cluster();
    cluster.without_flags();
    let machine = SmallMachine::start(&cluster);
    machine.check(&cluster).exits(0).is_silent();
    assert!(!machine.path("/run/petanotify").exists());

    let filler = machine.path("/var/lib/filler");
    let error = fs::write(&filler, vec![1; 2 << 20]).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::StorageFull);
    let paused = Status::healthy().warning("OSDMAP_FLAGS", "pauserd,pausewr flag(s) set");
    cluster.ceph.capacity(paused.into());
    let runs = [(); 3].map(|()| machine.check(&cluster));
    assert_eq!(
        only_mail(&cluster).subject(),
        "[prod] URGENT: the cluster is paused"
    );
    for run in runs {
        run.exits(74)
            .logs(&[IN_MEMORY, ON_DISK, "No space left on device"]);
    }

    machine.advance_time(&cluster, IN_MEMORY, 11);
    machine.check(&cluster).exits(74);
    assert_says(&only_mail(&cluster).text(), &[ON_DISK, "read-only"], &[]);

    fs::remove_file(filler).unwrap();
    machine.check(&cluster).exits(0).is_silent();
    cluster.ceph.healthy();
    machine.check(&cluster).exits(0).is_silent();
    machine.advance_time(&cluster, ON_DISK, 4);
    machine.check(&cluster).exits(0);
    assert_eq!(
        only_mail(&cluster).subject(),
        "[prod] solved: the cluster is no longer paused"
    );
}
