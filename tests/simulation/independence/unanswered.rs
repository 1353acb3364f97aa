//! While a question to Ceph or Consul fails, or its answer is empty, nothing is solved.

use std::collections::BTreeSet;

use super::FAULTS;
use super::site::{Post, Site, pages};
use super::troubles::Lapse::{self, *};
use super::troubles::Trouble::{self, *};
use crate::support::consul::Fault;

const LAPSES: [Lapse; 5] = [Fails, Prints(""), Prints("{}"), Prints("[]"), ListsNothing];

/// Longer than the rest before an all-clear, and than the pause between further questions.
const MINUTES: [i64; 3] = [0, 5, 65];

const GOOD_NEWS: [&str; 5] = ["again", "solved", "no longer urgent", "removed", "back to"];

fn good_news(posts: &[Post], open: &BTreeSet<String>) -> Vec<String> {
    let titles = posts.iter().filter(|it| it.is_to("phone")).map(Post::title);
    let good = titles.filter(|title| GOOD_NEWS.iter().any(|it| title.contains(it)));
    good.chain(&pages(posts, "resolve") & open).collect()
}

/// Returns the lapses that end the alert about a fault.
fn lapses_that_solve(fault: Trouble) -> Vec<String> {
    let site = Site::new();
    // Otherwise Ceph would really free the blocked data within the hour.
    site.change(|it| it.has_noout = fault == Trouble::Blocked);
    site.begin(fault);
    let open = pages(&site.passes([0, 1, 2, 3, 20, 21]), "trigger");
    assert!(!open.is_empty(), "{fault:?}");
    let mut found = Vec::new();
    let mut judge = |what: String, posts: Vec<Post>| {
        let news = good_news(&posts, &open);
        found.extend((!news.is_empty()).then(|| format!("{fault:?}, {what}: {news:?}")));
    };
    let mut questions = BTreeSet::new();
    site.change(|it| questions = it.asked.clone());
    assert!(questions.contains("df detail"), "{questions:?}");
    for question in questions {
        for lapse in LAPSES {
            let posts = site.try_out(|| {
                site.change(|it| it.unanswered = Some((question.clone(), lapse)));
                site.passes(MINUTES)
            });
            judge(format!("{question} {lapse:?}"), posts);
        }
    }
    let consul = &site.cluster.consul;
    let paths: BTreeSet<String> = consul.requests().into_iter().map(|it| it.path).collect();
    assert!(paths.contains("/v1/agent/members"), "{paths:?}");
    for path in paths {
        let bodies = ["", "{}", "[]"].map(|it| (it, Fault::Body(it.into())));
        for (name, lapse) in [("500", Fault::Status(500, "error".to_owned()))]
            .into_iter()
            .chain(bodies)
        {
            // PetaSAN deletes the keys of a disk that somebody stops. While Consul lists the nodes,
            // an empty folder of disks is therefore an answer, and the mail says "stopped".
            if (path.as_str(), name) == ("/v1/kv/PetaSAN/Disks/", "[]") {
                continue;
            }
            consul.fault(&path, lapse);
            judge(
                format!("{path} {name:?}"),
                site.try_out(|| site.passes(MINUTES)),
            );
            consul.heal();
        }
    }
    found
}

fn assert_nothing_is_solved(faults: &[Trouble]) {
    let found: Vec<String> = faults.iter().copied().flat_map(lapses_that_solve).collect();
    assert!(found.is_empty(), "{}", found.join("\n"));
}

#[test]
fn missing_answer_ends_no_outage() {
    let (outages, _) = split();
    assert_nothing_is_solved(&outages);
}

#[test]
fn missing_answer_ends_no_alert_about_space() {
    let (_, of_space) = split();
    assert_nothing_is_solved(&of_space);
}

fn split() -> (Vec<Trouble>, Vec<Trouble>) {
    let all = FAULTS.into_iter().chain([Pool(90), FailingDisk]);
    all.partition(|it| it.found_by() != "capacity")
}
