//! `checks.health.report` adds single warnings of Ceph to the selected ones.

use serde_json::Value;

use super::site::{Site, assert_says};
use crate::support::cluster::Cluster;

/// A health check with its summary and one line of details.
type Warning = (&'static str, &'static str, &'static str);

const NO_COPIES: Warning = (
    "POOL_NO_REDUNDANCY",
    "1 pool(s) have no replicas configured",
    "pool 'scratch' has no replicas configured",
);
const NO_APPLICATION: Warning = (
    "POOL_APP_NOT_ENABLED",
    "1 pool(s) do not have an application enabled",
    "application not enabled on pool 'logs'",
);
/// By default, this is reported only after an hour.
const CLOCKS: Warning = (
    "MON_CLOCK_SKEW",
    "clock skew detected on mon.node2",
    "mon.node2 clock skew 0.3s > max 0.05s",
);

/// A key of `[checks.health]`, and its value.
type Setting<'a> = (&'a str, &'a str);

fn configure(cluster: &mut Cluster, settings: &[Setting<'_>]) {
    for (key, value) in settings {
        cluster.set(&format!("checks.health.{key}"), value);
    }
}

fn site_with(settings: &[Setting<'_>]) -> Site {
    let mut site = Site::new();
    configure(&mut site.cluster, settings);
    site
}

/// Returns the mails of the first minutes of these warnings.
fn begin(site: &Site, warnings: &[Warning]) -> String {
    site.play(4, |world| {
        for &(code, summary, line) in warnings {
            let words = (summary.to_owned(), vec![line.to_owned()]);
            world.warnings.insert(code, words);
        }
    })
}

/// Returns the warnings of `config check`, each with its advice.
fn warnings_of_check(settings: &[Setting<'_>]) -> Vec<String> {
    let mut cluster = Cluster::new();
    configure(&mut cluster, settings);
    let run = cluster.run(&["config", "check", "--offline", "--json"]);
    let document = run.exits(0).json();
    let text = |it: &Value| it.as_str().unwrap().to_owned();
    let checks = document["checks"].as_array().unwrap().iter();
    checks
        .filter(|it| it["outcome"] == "warning")
        .map(|it| format!("{} {}", text(&it["detail"]), text(&it["advice"])))
        .collect()
}

#[test]
fn reported_code_gets_the_mails_of_level_warn_and_no_other_code_does() {
    let mails = |setting: Setting<'_>, warnings: &[Warning]| {
        let site = site_with(&[setting]);
        let alert = begin(&site, warnings);
        [alert, site.play(6, |it| it.warnings.clear())]
    };
    for warning in [NO_COPIES, CLOCKS] {
        let expected = mails(("level", "\"warn\""), &[warning]);
        assert_says(&expected[0], &[warning.2], &[]);
        let list = format!("[{:?}]", warning.0.to_lowercase());
        let found = mails(("report", &list), &[warning, NO_APPLICATION]);
        assert_eq!(found[0], expected[0]);
        assert_says(&found[1], &["solved"], &[NO_APPLICATION.0]);
    }
}

#[test]
fn ignore_wins_over_report_and_config_check_says_so() {
    let settings = [
        (
            "report",
            "[\"POOL_NO_REDUNDANCY\", \"POOL_APP_NOT_ENABLED\"]",
        ),
        ("ignore", "[\"pool_no_redundancy\"]"),
    ];
    let mails = begin(&site_with(&settings), &[NO_COPIES, NO_APPLICATION]);
    assert_says(&mails, &[NO_APPLICATION.0], &[NO_COPIES.0]);
    let warnings = warnings_of_check(&settings);
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert_says(
        &warnings[0],
        &[NO_COPIES.0, "checks.health.ignore", "checks.health.report"],
        &[NO_APPLICATION.0],
    );
}

#[test]
fn misspelt_code_in_report_is_in_config_check_the_log_and_the_status() {
    let settings = [("report", "[\"POOL_NO_REDUNDANCI\"]")];
    let message = "checks.health.report: no known health code is called POOL_NO_REDUNDANCI";
    assert_eq!(
        warnings_of_check(&settings),
        [format!("{message} The nearest is POOL_NO_REDUNDANCY.")]
    );
    let site = site_with(&settings);
    site.cluster.check().logs(&[message]);
    let status = site.cluster.run(&["status", "--json"]).stdout;
    assert_says(&status, &[message], &[]);
}

#[test]
fn reported_code_that_ceph_shows_is_no_typo() {
    let site = site_with(&[("report", "[\"MON_DISK_SLOW\"]")]);
    let of_later_ceph = ("MON_DISK_SLOW", "1 slow disk", "mon.node1 is slow");
    assert_says(&begin(&site, &[of_later_ceph]), &["1 slow disk"], &[]);
    assert_says(&site.cluster.check().stderr, &[], &["is called"]);
}
