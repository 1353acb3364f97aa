//! Builds and controls the stand-in for librados, see `librados.c`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::OnceLock;

use crate::support::ceph::{Status, recorded};
use crate::support::cluster::{Cluster, Run};

/// Folders for the dynamic linker, each with one build of the stand-in.
pub(crate) struct Builds {
    pub(crate) whole: PathBuf,
    pub(crate) too_old: PathBuf,
    pub(crate) without_manager: PathBuf,
}

/// Builds the stand-in once for all tests.
pub(crate) fn builds() -> &'static Builds {
    static BUILDS: OnceLock<Builds> = OnceLock::new();
    BUILDS.get_or_init(|| {
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/librados.c");
        let build = |name: &str, options: &[&str]| {
            // Each test target has its own folder, because they may run at the same time.
            let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR"))
                .join(env!("CARGO_CRATE_NAME"))
                .join(name);
            fs::create_dir_all(&folder).unwrap();
            let library = folder.join("librados.so.2");
            let status = Command::new("cc")
                .args(["-shared", "-fPIC", "-Wall", "-Wextra", "-Werror"])
                .args(options)
                .arg("-o")
                .arg(&library)
                .arg(source)
                .status()
                .expect("a C compiler is needed, as for the dependencies");
            assert!(status.success(), "{status}");
            folder
        };
        Builds {
            whole: build("librados", &[]),
            too_old: build("librados-too-old", &["-DTOO_OLD"]),
            without_manager: build("librados-without-manager", &["-DWITHOUT_MANAGER"]),
        }
    })
}

/// Returns a healthy cluster with this `ceph.via`. The command and the library answer alike.
pub(crate) fn asked_via(via: &str) -> Cluster {
    let mut cluster = Cluster::new();
    cluster.set("ceph.via", &format!("{via:?}"));
    loads(&mut cluster, &builds().whole);
    let folder = library_folder(&cluster);
    fs::create_dir(&folder).unwrap();
    cluster.env("LIBRADOS_FOLDER", folder.to_str().unwrap());
    does(&cluster, "status", recorded("18.2.7/status.healthy"));
    does(&cluster, "osd tree", recorded("18.2.7/osd-tree.healthy"));
    does(&cluster, "df", "{}");
    cluster
}

pub(crate) fn loads(cluster: &mut Cluster, folder: &Path) {
    cluster.env("LD_LIBRARY_PATH", folder.to_str().unwrap());
}

pub(crate) fn library_folder(cluster: &Cluster) -> PathBuf {
    cluster.folder().join("librados")
}

/// Sets what the stand-in answers or does, see `librados.c`.
pub(crate) fn does(cluster: &Cluster, name: &str, content: impl AsRef<[u8]>) {
    // Renamed into place, so that a running pass never reads half of it.
    let new = library_folder(cluster).join("new");
    fs::write(&new, content).unwrap();
    fs::rename(new, library_folder(cluster).join(name)).unwrap();
}

/// Returns the calls into the library since the last time.
pub(crate) fn calls(cluster: &Cluster) -> Vec<String> {
    let file = library_folder(cluster).join("calls");
    let calls = fs::read_to_string(&file).unwrap_or_default();
    let _ = fs::remove_file(file);
    calls.lines().map(str::to_owned).collect()
}

pub(crate) fn both_checks_fail(run: &Run, words: &str) {
    for (check, question) in [("capacity", "ceph status"), ("osds", "ceph osd tree")] {
        let start = format!("check {check}: {question}, through librados: ");
        run.exits(1).logs(&[&start, words]);
    }
}

/// Returns what Ceph may say for a moment after any restart.
pub(crate) fn pauses() -> [Vec<u8>; 2] {
    let peering = Status::healthy().groups(&[("active+clean", 29), ("peering", 3)]);
    [
        peering.warning(
            "PG_AVAILABILITY",
            "Reduced data availability: 3 pgs peering",
        ),
        Status::healthy().warning("FS_DEGRADED", "1 filesystem is degraded"),
    ]
    .map(Vec::from)
}

pub(crate) fn healthy_with_patience(patience: &str) -> Cluster {
    let mut cluster = asked_via("librados");
    cluster.set("ceph.settle_timeout", &format!("{patience:?}"));
    cluster.set("checks.osds.hold_passes", "2");
    does(&cluster, "status", Vec::from(Status::healthy()));
    assert!(cluster.pass(0).is_empty());
    cluster
}

/// Lets one pass see an OSD down, and the next one see it up. Returns the number of mails.
pub(crate) fn restart_osd(cluster: &Cluster) -> usize {
    does(
        cluster,
        "status",
        recorded("18.2.7/impact.one-copy-missing"),
    );
    does(
        cluster,
        "osd tree",
        recorded("18.2.7/osd-tree.one-osd-down"),
    );
    let while_down = cluster.pass(0).len();
    does(cluster, "status", Vec::from(Status::healthy()));
    does(cluster, "osd tree", recorded("18.2.7/osd-tree.healthy"));
    while_down + cluster.pass(0).len()
}
