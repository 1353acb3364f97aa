//! Lets the program's own pauses pass in no time, see `pauses.c`.

use std::sync::LazyLock;

use crate::support::cluster::Cluster;
use crate::support::isolation::{build_library, preload};

pub(crate) fn skip_pauses(cluster: &mut Cluster) {
    static LIBRARY: LazyLock<Vec<u8>> =
        LazyLock::new(|| build_library(&["isolation.c", "pauses.c"]));
    preload(cluster, "pauses.so", &LIBRARY);
}
