//! Files that the service's user may plant in the state folder. When root runs petanotify, it must
//! neither read nor change other files through them, and every command must end.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, chown, lchown, symlink};
use std::path::{Path, PathBuf};

use jiff::{SignedDuration, Timestamp};

use crate::support::cluster::{Cluster, LIMIT, Run, chmod, make_fifo, require_root};

const THEIRS: u32 = 65534;

const SECRET: &str = "root:$6$only-root-may-read-this\n";

const IRREGULAR: &str = "a link, a pipe or a device";

const BY_HAND: [&[&str]; 5] = [
    &["silence", "add", "--for", "1h"],
    &["ack", "osds"],
    &["queue", "flush"],
    &["check"],
    &["status"],
];

/// A state folder that belongs to the service's user, and a file elsewhere that does not.
struct Trap {
    cluster: Cluster,
    target: PathBuf,
}

impl Trap {
    fn new() -> Self {
        let mut cluster = Cluster::new();
        // With a name, the pass keeps a file of addresses.
        cluster.set("smtp.host", "\"localhost\"");
        let metrics = cluster.state_folder().join("petanotify.prom");
        cluster.set("metrics.textfile", &format!("\"{}\"", metrics.display()));
        cluster.ceph.situation("18.2.7", "one-osd-down");
        assert_eq!(cluster.pass(0).len(), 1);
        assert!(cluster.pass(0).is_empty());
        let target = cluster.file("target", SECRET, 0o640);
        let trap = Self { cluster, target };
        trap.give_away();
        trap
    }

    fn path(&self, name: &str) -> PathBuf {
        self.cluster.state_folder().join(name)
    }

    /// Gives the folder to the service's user, if the tests run as root.
    fn give_away(&self) {
        if is_root() {
            let folder = self.cluster.state_folder();
            for name in self.cluster.state_names() {
                let path = folder.join(name);
                if path.symlink_metadata().unwrap().nlink() == 1 {
                    lchown(path, Some(THEIRS), Some(THEIRS)).unwrap();
                }
            }
            chown(folder, Some(THEIRS), Some(THEIRS)).unwrap();
        }
    }

    /// Plants something under each name that a broken file may be renamed to during the test.
    fn plant_aside(&self, name: &str, plant: impl Fn(&Path)) {
        let now = Timestamp::now();
        for second in 0..=LIMIT.as_secs().cast_signed() {
            let time = now + SignedDuration::from_secs(second);
            let time = time.strftime("%Y%m%dT%H%M%SZ");
            plant(&self.path(&format!("{name}.broken-{time}")));
        }
    }

    /// Runs each command with this planted under the name, and with little memory.
    fn spring(&self, name: &str, plant: impl Fn(&Path)) -> Vec<Run> {
        let path = self.path(name);
        let run = |arguments: &&[&str]| {
            let _ = fs::remove_file(&path);
            plant(&path);
            self.give_away();
            let run = self.cluster.run_after("ulimit -v 2000000", arguments);
            assert!(run.code.is_some(), "{name}: {arguments:?}: {}", run.stderr);
            self.is_unharmed();
            run
        };
        let runs = BY_HAND.iter().map(run).collect();
        fs::remove_file(&path).unwrap();
        runs
    }

    #[track_caller]
    fn is_unharmed(&self) {
        let target = fs::metadata(&self.target).unwrap();
        assert_eq!(fs::read_to_string(&self.target).unwrap(), SECRET);
        assert_eq!(target.mode() & 0o777, 0o640);
        assert_eq!(target.uid(), rustix::process::geteuid().as_raw());
        for name in self.cluster.state_names() {
            let path = self.path(&name);
            let found = path.symlink_metadata().unwrap();
            if found.is_file() && found.ino() != target.ino() {
                let text = String::from_utf8_lossy(&fs::read(path).unwrap()).into_owned();
                assert!(
                    !text.contains("only-root"),
                    "{name} has what only root may read"
                );
            }
        }
    }
}

fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// All files that a pass opens. The state comes last, because the others change with it.
const FILES: [&str; 8] = [
    "state.json.addresses",
    "state.json.addresses.new",
    "state.json.bak",
    "state.json.new",
    "state.json.lock",
    "state.json.change.lock",
    "petanotify.prom",
    "state.json",
];

/// Asserts that a planted state is renamed and reported, and that other files are replaced.
#[track_caller]
fn is_refused(name: &str, runs: &[Run]) {
    for run in runs {
        run.exits(0);
    }
    if name == "state.json" {
        runs[0].logs(&["error", name, IRREGULAR, "kept as"]);
    }
}

#[test]
fn backup_of_a_broken_file_is_not_written_through_a_link() {
    let trap = Trap::new();
    let name = "state.json";
    trap.plant_aside(name, |path| symlink(&trap.target, path).unwrap());
    let runs = trap.spring(name, |path| {
        fs::write(path, "the attacker's words\n").unwrap()
    });
    runs[0].exits(0).logs(&[name, "kept as"]);
}

#[test]
fn symlinked_file_of_root_is_not_copied_into_the_folder() {
    let trap = Trap::new();
    for name in FILES {
        trap.plant_aside(name, |path| {
            fs::write(path, "").unwrap();
            chmod(path, 0o666);
        });
        trap.spring(name, |path| symlink(&trap.target, path).unwrap());
    }
}

/// `/proc/sys/fs/protected_hardlinks` may forbid links to other users' files.
#[test]
#[ignore = "needs root"]
fn hard_linked_file_of_root_is_not_copied_into_the_folder() {
    require_root();
    let trap = Trap::new();
    for name in FILES {
        trap.plant_aside(name, |path| {
            fs::write(path, "").unwrap();
            chmod(path, 0o666);
        });
        trap.spring(name, |path| fs::hard_link(&trap.target, path).unwrap());
    }
}

#[test]
fn link_in_place_of_the_state_changes_no_mode() {
    let trap = Trap::new();
    let runs = trap.spring("state.json", |path| symlink(&trap.target, path).unwrap());
    for run in runs {
        run.exits(0)
            .logs(&["state.json is broken", IRREGULAR])
            .logs(&["going on from the backup"]);
    }
}

#[test]
fn fifo_in_place_of_a_file_blocks_no_command() {
    let trap = Trap::new();
    for name in FILES {
        let runs = trap.spring(name, make_fifo);
        is_refused(name, &runs);
    }
}

#[test]
fn endless_file_takes_no_memory() {
    let trap = Trap::new();
    for name in FILES {
        let runs = trap.spring(name, |path| symlink("/dev/zero", path).unwrap());
        is_refused(name, &runs);
    }
}

#[test]
fn state_folder_may_be_a_link_of_the_same_user() {
    let trap = Trap::new();
    let folder = trap.cluster.state_folder();
    fs::rename(&folder, folder.with_file_name("private")).unwrap();
    symlink("private", &folder).unwrap();
    trap.cluster.check().exits(0).is_silent();
}

#[test]
#[ignore = "needs root"]
fn state_folder_behind_another_users_link_is_refused() {
    require_root();
    let trap = Trap::new();
    let folder = trap.cluster.state_folder();
    fs::rename(&folder, folder.with_file_name("private")).unwrap();
    symlink("private", &folder).unwrap();
    trap.cluster.check().exits(0).is_silent();
    lchown(&folder, Some(THEIRS), Some(THEIRS)).unwrap();
    fs::write(folder.join("state.json.try"), "").unwrap();
    let before = trap.cluster.all_state();
    trap.cluster
        .check()
        .exits(74)
        .logs(&["error", "state is a link", "root"]);
    let run = trap.cluster.run(&["config", "check"]);
    run.exits(1);
    assert!(run.stdout.contains("state is a link"), "{}", run.stdout);
    similar_asserts::assert_eq!(trap.cluster.all_state(), before);
}
