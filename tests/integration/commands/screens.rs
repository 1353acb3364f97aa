//! The width and the rows of the screens.

use super::history::{assert_in_order, osd_fails};
use crate::support::cluster::Cluster;
use crate::support::terminal::Terminal;

#[test]
fn screens_fit_into_80_columns() {
    let cluster = Cluster::new();
    let why = "the reason is long enough to need more than the rest of the line";
    osd_fails(&cluster);
    cluster.check().exits(0);
    cluster
        .run(&[
            "silence", "add", "--node", "node3", "--for", "1h", "--why", why,
        ])
        .exits(0);
    for command in [
        "status",
        "history",
        "history last",
        "report",
        "config show",
        "config check",
        "silence list",
    ] {
        let terminal = Terminal::new(80, 24);
        let words: Vec<&str> = command.split(' ').chain(["--color", "never"]).collect();
        terminal.start(&cluster, &words).wait();
        for line in terminal.seen().lines() {
            let is_one_word = !line.trim().contains(' ');
            assert!(
                line.chars().count() <= 80 || is_one_word,
                "{command}: {line}"
            );
        }
    }
}

#[test]
fn rows_of_the_status_agree_with_themselves() {
    let cluster = Cluster::for_story();
    let status = || cluster.run(&["status"]).stdout;
    osd_fails(&cluster);
    cluster.check().exits(0);
    assert_in_order(
        &status(),
        &[
            "too few days for a forecast",
            "osds alert since",
            "about the outage",
        ],
    );
    cluster.ceph.healthy();
    cluster.run_minutes(1);
    assert_in_order(
        &status(),
        &["osds recovering, all-clear at ", "all 4 OSDs are up"],
    );
    cluster.run_minutes(5);
    cluster
        .run(&["silence", "add", "--osd", "1", "--for", "1h"])
        .exits(0);
    osd_fails(&cluster);
    cluster.run_minutes(1);
    assert_in_order(&status(), &["osds silenced since", "1 of 4 OSDs down"]);
}
