//! Reads from Ceph's messages which daemons, hosts and pools a health check is about, and how many.
//! Ceph has no field for that.

use std::collections::BTreeSet;

use super::leading_number;
use crate::facts::OsdId;

/// A word that begins with one of these and a dot is the name of a daemon or a client.
const DAEMON_TYPES: &[&str] = &[
    "osd", "mon", "mds", "mgr", "rgw", "nfs", "iscsi", "nvmeof", "client",
];

/// The word after one of these is a name, or a list of names. The second column is their kind.
#[rustfmt::skip]
const INTRODUCTIONS: &[(&str, &str)] = &[
    ("mon", "mon"),                 // mon a is low on available space
    ("mons", "mon"),                // mons a,b are low on available space
    ("module", "module"),           // Module 'dashboard' has failed
    ("host", "host"),               // host node2 (192.0.2.2) failed check
    ("pool", "pool"),               // pool 'rbd' is nearfull
    ("fs", "fs"),                   // fs cephfs has 1 MDS online, but wants 2
    ("daemon", "daemon"),           // daemon grafana.node1 on node1 is in error state
    ("placing", "daemon"),          // Failed while placing grafana.node1 on node1
    ("client", "client"),           // Client node7 has broken root_squash implementation
    ("gateway", "gateway"),         // NVMeoF Gateway 'client.nvmeof.a' is unavailable
    ("certificate", "certificate"), // Certificate 'grafana_cert (node1)' has expired
];

/// Parts of a cluster that a summary may count. Other numbers, such as those of placement groups or
/// requests, change all the time.
#[rustfmt::skip]
const PARTS: &[&str] = &[
    "osd", "mon", "mds", "mgr", "daemon", "device", "host", "gateway", "pool", "filesystem",
    "member", "certificate",
];

/// The noun follows its number within this many words, as in "2 failed cephadm daemon(s)".
const NOUN_DISTANCE: usize = 3;

/// cephadm ends the name of a daemon with this many random letters, new ones for each attempt.
const RANDOM_LETTERS: usize = 6;

const MAX_NAME_CHARS: usize = 80;

/// Returns the names in a message, each with its kind, such as `osd.3` or `pool.rbd`.
pub(crate) fn names(message: &str) -> Vec<String> {
    let is_in_name = |c: char| c.is_alphanumeric() || "._-".contains(c);
    let words = message.split(|c| !is_in_name(c));
    let mut found: Vec<String> = words
        .filter(|word| is_daemon(word))
        .map(str::to_owned)
        .collect();
    let spaced: Vec<&str> = [""].into_iter().chain(message.split_whitespace()).collect();
    for window in spaced.windows(3) {
        let [before, word, list] = window else {
            continue;
        };
        let mut kinds = INTRODUCTIONS.iter();
        let Some((_, kind)) = kinds.find(|(it, _)| word.eq_ignore_ascii_case(it)) else {
            continue;
        };
        // "1 host is in maintenance mode" names nothing.
        if before.bytes().all(|it| b"0123456789/".contains(&it)) && !before.is_empty() {
            continue;
        }
        let listed = list
            .split(',')
            .map(|it| it.trim_matches(|c| !is_in_name(c)));
        let listed = listed.filter(|it| !it.is_empty() && !is_daemon(it));
        found.extend(listed.map(|name| format!("{kind}.{name}")));
    }
    let lasting = found.iter().map(|it| without_random_end(it));
    lasting
        .map(|it| it.chars().take(MAX_NAME_CHARS).collect())
        .collect()
}

pub(crate) fn osds(messages: &[String]) -> BTreeSet<OsdId> {
    let all = messages.iter().flat_map(|it| names(it));
    all.filter_map(|it| OsdId::from_name(&it)).collect()
}

/// Returns the first number in a summary, and the kind of part that it counts, if any.
pub(crate) fn count(summary: &str) -> Option<(u64, Option<&'static str>)> {
    let mut words = summary.split_whitespace();
    // "1/3 mons down"
    let is_whole = |word: &&str| word.bytes().all(|it| b"0123456789/".contains(&it));
    let number = leading_number(words.find(is_whole)?)?;
    let part = words.take(NOUN_DISTANCE).find_map(|word| {
        let noun = word.split(['(', ',']).next()?.to_lowercase();
        let is_part = |it: &&str| noun == *it || noun.strip_suffix('s') == Some(it);
        PARTS.iter().copied().find(is_part)
    });
    Some((number, part))
}

fn is_daemon(word: &str) -> bool {
    word.split_once('.')
        .is_some_and(|(kind, id)| DAEMON_TYPES.contains(&kind) && !id.is_empty())
}

fn without_random_end(name: &str) -> &str {
    let name = name.trim_end_matches('.');
    let is_random =
        |end: &str| end.len() == RANDOM_LETTERS && end.bytes().all(|it| it.is_ascii_lowercase());
    match name.rsplit_once('.') {
        Some((start, end)) if start.contains('.') && is_random(end) => start,
        _ => name,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_found_without_the_figures_around_them() {
        for (message, expected) in [
            ("mon a is low on available space", "mon.a"),
            ("mons a,b are low on available space", "mon.a mon.b"),
            ("mon.a has 28% avail", "mon.a"),
            ("clock skew detected on mon.b, mon.c", "mon.b mon.c"),
            ("1/3 mons down, quorum a,b", ""),
            ("1 host is in maintenance mode", ""),
            ("Module 'cephadm' has failed: 5", "module.cephadm"),
            ("mds.a(mds.0): Behind on trimming (301/128)", "mds.a mds.0"),
            ("from osd.0 [dc1] to osd.12 1118.001 msec", "osd.0 osd.12"),
            ("osd.3 crashed on host node4 at 18:36", "osd.3 host.node4"),
            ("Failed while placing rgw.s3.n1.kqzwme on n1", "rgw.s3.n1"),
            ("daemon grafana.n1 on n1 is in error", "daemon.grafana.n1"),
        ] {
            assert_eq!(names(message).join(" "), expected, "{message}");
        }
    }

    #[test]
    fn count_knows_what_it_counts() {
        for (summary, expected) in [
            ("2 nearfull osd(s)", Some((2, Some("osd")))),
            ("Too many repaired reads on 3 OSDs", Some((3, Some("osd")))),
            ("2/5 mons down, quorum a,b,c", Some((2, Some("mon")))),
            ("1 MDS report clients", Some((1, Some("mds")))),
            ("2 MDSs behind on trimming", Some((2, Some("mds")))),
            ("Possible data damage: 2 pgs inconsistent", Some((2, None))),
            ("Slow OSD heartbeats on back (longest 1118.001ms)", None),
        ] {
            assert_eq!(count(summary), expected, "{summary}");
        }
    }
}
