//! Output on a terminal.

use std::process::Stdio;

use jiff::SignedDuration;

use crate::support::ceph::{Behaviour, Query, recorded};
use crate::support::cluster::{Cluster, Run};
use crate::support::terminal::Terminal;

/// Returns the output without lines that were erased by a carriage return and `ESC [ K`.
fn left_on_screen(seen: &str) -> String {
    let mut lines = Vec::new();
    for line in seen.lines() {
        let mut visible = String::new();
        for part in line.split_inclusive('\r') {
            match part.strip_prefix("\u{1b}[K") {
                Some(rest) => rest.clone_into(&mut visible),
                None => visible.push_str(part),
            }
        }
        lines.push(visible.replace('\r', ""));
    }
    lines.join("\n")
}

#[track_caller]
fn shown(cluster: &Cluster, size: (u16, u16), arguments: &[&str]) -> (String, Run) {
    let terminal = Terminal::new(size.0, size.1);
    let mut command = cluster.command(arguments);
    command.stdout(terminal.line()).stderr(Stdio::piped());
    let run = Cluster::spawn(command).wait();
    (terminal.seen(), run)
}

fn all_bad() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.ceph.situation("18.2.7", "two-osds-down");
    cluster.consul.recorded_members(include_str!(
        "../../fixtures/consul/members.node5-failed.json"
    ));
    cluster.set("checks.capacity.warn_percent", "0.001");
    cluster.set("checks.capacity.clear_margin_percent", "0.0");
    cluster.relay.refuse(
        "ops@example.org",
        "451 4.7.1 come back later, the mail server is busy for the time being",
    );
    cluster.check().exits(1);
    cluster
}

#[test]
fn status_fits_the_terminal_in_colour() {
    let mut cluster = all_bad();
    for (columns, rows) in [(60, 24), (80, 24), (200, 50)] {
        let (screen, run) = shown(&cluster, (columns, rows), &["status"]);
        assert_eq!(run.exits(0).stderr, "");
        assert!(screen.contains("\u{1b}[31m"), "{screen}");
        let (plain, _) = shown(&cluster, (columns, rows), &["status", "--color=never"]);
        assert!(!plain.contains('\u{1b}'), "{plain}");
        for line in plain.lines() {
            assert!(line.chars().count() <= usize::from(columns), "{line}");
        }
    }
    cluster.env("NO_COLOR", "1");
    // Both contain ages in seconds, so they may differ.
    let is_same = (0..10).any(|_| {
        let (plain, _) = shown(&cluster, (100, 24), &["status"]);
        plain == cluster.run(&["status"]).exits(0).stdout
    });
    assert!(
        is_same,
        "without colours, a terminal shows what a pipe gets"
    );
}

#[test]
fn mail_is_shown_decoded_or_whole_on_request() {
    let mut cluster = all_bad();
    let id = cluster.state()["queue"][0]["id"]
        .as_str()
        .unwrap()
        .to_owned();
    let raw = |at: &Cluster| {
        let run = at.run(&["queue", "show", "--raw", &id]);
        run.exits(0).stdout.clone()
    };
    let piped = raw(&cluster);
    let (whole, _) = shown(&cluster, (80, 24), &["queue", "show", "--raw", &id]);
    assert_eq!(whole, piped);
    let (_, html) = piped.split_once("<!DOCTYPE html>").unwrap();
    assert!(html.contains("</html>"), "{piped}");
    let (screen, run) = shown(&cluster, (80, 24), &["queue", "show", &id]);
    assert_eq!(run.exits(0).stderr, "");
    let (headers, _) = piped.split_once("\n\n").unwrap();
    assert!(screen.starts_with(headers), "{screen}");
    assert!(screen.contains("\n\nUrgent:"), "{screen}");
    assert!(!screen.contains("<html"), "{screen}");

    cluster.set("mail.html", "false");
    let (text, _) = shown(&cluster, (80, 24), &["queue", "show", &id]);
    assert_eq!(text.trim_end(), raw(&cluster).trim_end());
    cluster
        .run(&["queue", "show", "--raw", "--json", &id])
        .exits(2);
}

#[test]
fn stale_last_pass_is_shown_first_with_advice() {
    let cluster = Cluster::new();
    cluster.check().exits(0);
    let first_line = || {
        cluster
            .run(&["status"])
            .exits(0)
            .stdout
            .lines()
            .next()
            .unwrap()
            .to_owned()
    };
    assert_eq!(first_line(), "Cluster prod: all is well");
    cluster.advance_time(SignedDuration::from_mins(17));
    assert_eq!(first_line(), "Cluster prod: no run for 17 min");
    let status = cluster.run(&["status"]).stdout;
    assert!(
        status.contains("systemctl status petanotify.timer"),
        "{status}"
    );
    let (screen, _) = shown(&cluster, (80, 24), &["status"]);
    assert!(screen.contains("\u{1b}[31m17 min ago"), "red:\n{screen}");
    assert!(
        !screen.contains("\u{1b}[32m"),
        "nothing old is green:\n{screen}"
    );
}

/// Returns a cluster whose Ceph answers only after `ceph.release()`.
fn slow() -> Cluster {
    let mut cluster = Cluster::new();
    cluster.env("TERM", "xterm");
    cluster.set("ceph.timeout", "\"60s\"");
    let answer = Behaviour::Wait(recorded("18.2.7/status.healthy"));
    cluster.ceph.set_behaviour(Query::Status, &answer);
    cluster
}

#[test]
fn interactive_pass_shows_what_it_waits_for() {
    let cluster = slow();
    let terminal = Terminal::new(80, 24);
    let pass = terminal.start(&cluster, &["check"]);
    terminal.wait_for("asking Ceph and Consul ...\r\n");
    cluster.ceph.release();
    pass.wait().exits(0);
    let left = left_on_screen(&terminal.seen());
    assert!(left.contains("all 5 nodes are up"), "{left}");
}

#[test]
fn progress_is_shown_only_on_a_terminal_and_if_wanted() {
    let mut cluster = Cluster::new();
    cluster.ceph.set_behaviour(Query::Status, &Behaviour::Hang);
    cluster.set("ceph.timeout", "\"3s\"");
    let terminal = Terminal::new(80, 24);
    terminal.start(&cluster, &["-q", "check"]).wait().exits(1);
    let seen = terminal.seen();
    assert!(seen.contains("no answer within 3 s"), "{seen}");
    assert!(!seen.contains("asking"), "{seen}");
    let (screen, run) = shown(&cluster, (80, 24), &["check"]);
    assert!(!screen.contains("asking") && !run.exits(1).stderr.contains("asking"));
}
