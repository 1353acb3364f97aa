//! Hides this machine's services from the program, see `isolation.c`.

use std::fs;
use std::process::Command;
use std::sync::LazyLock;

use crate::support::cluster::{Cluster, chmod};

pub(crate) fn isolate(cluster: &mut Cluster) {
    static LIBRARY: LazyLock<Vec<u8>> = LazyLock::new(|| build_library(&["isolation.c"]));
    preload(cluster, "isolation.so", &LIBRARY);
}

/// Compiles files of this folder into one shared library.
pub(super) fn build_library(sources: &[&str]) -> Vec<u8> {
    let folder = tempfile::tempdir().unwrap();
    let library = folder.path().join("library.so");
    let status = Command::new("cc")
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support"))
        .args(["-shared", "-fPIC", "-Wall", "-Wextra", "-Werror", "-o"])
        .arg(&library)
        .args(sources)
        .arg("-ldl")
        .status()
        .expect("a C compiler is needed, as for the dependencies");
    assert!(status.success(), "{status}");
    fs::read(library).unwrap()
}

/// Each cluster gets a copy, because the user `nobody` may be unable to read cargo's build folder.
pub(super) fn preload(cluster: &mut Cluster, name: &str, library: &[u8]) {
    let path = cluster.ceph.bin().join(name);
    fs::write(&path, library).unwrap();
    chmod(&path, 0o644);
    cluster.env("LD_PRELOAD", path.to_str().unwrap());
}
