//! Two laws that need no knowledge of the rules, because the program is compared with itself:
//!
//! 1. A fault beside an old problem is reported as it is alone. [`dependencies`] has the exceptions.
//! 2. Making a fault worse never makes its message later or calmer.

mod acknowledged;
mod dependencies;
mod ringing;
mod site;
mod troubles;
mod unanswered;
mod wake_today;

use std::collections::BTreeSet;

use self::dependencies::DEPENDENCIES;
use self::site::{Post, Site, pages};
use self::troubles::Trouble::{self, *};

#[rustfmt::skip]
const FAULTS: [Trouble; 19] = [
    Osd(6), Node(5), Blocked, Monitor, Manager, Hang, Paused, FileSystem("cephfs"), Gateways,
    Iscsi("00001"), ScrubErrors, MonitorDisk(4), ManagerModule, Storage(86), FullOsd(86),
    FullOsd(91), FullOsd(96), Quota("backup", 96), Quota("backup", 100),
];

#[rustfmt::skip]
const OLD_PROBLEMS: [Trouble; 11] = [
    Quota("scratch", 100), Osd(13), Node(7), Monitor, FileSystem("archive"), Iscsi("00002"),
    ScrubErrors, MonitorDisk(20), Storage(62), Storage(86), FullOsd(86),
];

/// Each step is worse than the one before.
const LADDERS: [&[Trouble]; 5] = [
    &[FullOsd(86), FullOsd(91), FullOsd(96)],
    &[Storage(70), Storage(87), Storage(96)],
    &[
        Quota("backup", 86),
        Quota("backup", 96),
        Quota("backup", 100),
    ],
    &[MonitorDisk(20), MonitorDisk(4)],
    &[Osd(0), Blocked],
];

/// What the administrator has done about the old problem.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Care {
    Plain,
    Acknowledged,
    Muted,
    Silenced,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Respect {
    Late,
    Wakes,
    SecondPerson,
    FirstStep,
    End,
    Flood,
}

#[derive(Debug, Clone, Copy)]
struct Pair {
    fault: Trouble,
    old: Trouble,
    care: Care,
}

/// How a fault was reported. Times are minutes after its beginning, or its repair.
#[derive(Debug)]
struct Report {
    first: Option<i64>,
    first_step: Option<String>,
    /// Whether the phone rings, whether it does so again, and whether a critical page is sent.
    wakes: [bool; 3],
    second_person: Option<i64>,
    end: Option<i64>,
    open_pages: usize,
    messages: usize,
}

fn first_to<'a>(name: &str, posts: &'a [Post]) -> Option<&'a Post> {
    posts.iter().find(|it| it.is_to(name))
}

fn is_later(one: Option<i64>, other: Option<i64>) -> bool {
    one.unwrap_or(i64::MAX) > other.unwrap_or(i64::MAX)
}

impl Report {
    fn of(during: &[Post], after: &[Post]) -> Report {
        let (first, all) = (first_to("phone", during), [during, after].concat());
        let step = |text: String| {
            let words = text.split_once("First:")?.1.split_whitespace();
            Some(
                words
                    .filter(|it| *it != "1.")
                    .take(6)
                    .collect::<Vec<_>>()
                    .join(" "),
            )
        };
        let rings = all
            .iter()
            .filter(|it| it.is_to("phone") && it.rings())
            .count();
        let mut paged = all.iter().filter(|it| it.page("trigger").is_some());
        Report {
            first: first.map(|it| it.minute),
            first_step: first.and_then(|it| step(it.text())),
            wakes: [
                rings > 0,
                rings > 1,
                paged.any(|it| it.request.json()["payload"]["severity"] == "critical"),
            ],
            second_person: first_to("second", during).map(|it| it.minute),
            end: first_to("phone", after).map(|it| it.minute),
            open_pages: (&pages(&all, "trigger") - &pages(&all, "resolve")).len(),
            messages: all.iter().filter(|it| it.is_to("phone")).count(),
        }
    }

    fn differences(&self, alone: &Report) -> Vec<Respect> {
        let found = [
            (Respect::Late, is_later(self.first, alone.first)),
            (Respect::Wakes, self.wakes != alone.wakes),
            (
                Respect::SecondPerson,
                self.second_person != alone.second_person,
            ),
            (Respect::FirstStep, self.first_step != alone.first_step),
            (
                Respect::End,
                is_later(self.end, alone.end) || self.open_pages > alone.open_pages,
            ),
            (Respect::Flood, self.messages > alone.messages + 1),
        ];
        found
            .into_iter()
            .filter_map(|(it, differs)| differs.then_some(it))
            .collect()
    }
}

fn play(site: &Site, fault: Trouble) -> Report {
    site.try_out(|| {
        site.begin(fault);
        let during = site.passes([0, 1, 2, 5, 11, 15]);
        site.end(fault);
        Report::of(&during, &site.passes([0, 1, 5, 70]))
    })
}

/// Returns a site that has had this problem for a day.
fn site_with(old: Trouble, care: Care) -> Site {
    let site = Site::new();
    site.begin(old);
    assert!(!site.passes([0, 1, 2, 3]).is_empty(), "{old:?}");
    match care {
        Care::Plain => {}
        Care::Acknowledged => _ = site.run("ack").exits(0),
        Care::Muted => site.change(|it| it.muted = old.code()),
        Care::Silenced => {
            _ = site
                .run(&format!("silence add --for 9d {}", old.silence()))
                .exits(0)
        }
    }
    site.passes([0, 20, 120, 1500, 1501]);
    site
}

/// Returns each old problem with each kind of care that is possible for it.
fn backgrounds() -> Vec<(Trouble, Care)> {
    let cares = [Care::Acknowledged, Care::Plain, Care::Muted, Care::Silenced];
    let all = OLD_PROBLEMS
        .into_iter()
        .flat_map(|old| cares.map(|care| (old, care)));
    all.filter(|(old, care)| *care != Care::Muted || old.code().is_some())
        .collect()
}

#[test]
fn old_problem_changes_no_alert_about_a_new_one() {
    let healthy = Site::new();
    let alone = FAULTS.map(|it| play(&healthy, it));
    drop(healthy);
    assert!(
        alone
            .iter()
            .all(|it| it.first_step.is_some() && it.end.is_some() && it.open_pages == 0),
        "{alone:#?}"
    );
    let (mut played, mut dependent, mut wrong, mut used) = (0, 0, 0, BTreeSet::new());
    for (old, care) in backgrounds() {
        let site = site_with(old, care);
        for (fault, expected) in FAULTS.into_iter().zip(&alone).filter(|(it, _)| *it != old) {
            let (pair, beside) = (Pair { fault, old, care }, play(&site, fault));
            let mut differences = beside.differences(expected);
            played += 1;
            dependent += usize::from(!differences.is_empty());
            differences.retain(|respect| {
                let dependency = DEPENDENCIES
                    .iter()
                    .find(|it| (it.applies)(pair) && it.respects.contains(respect));
                used.extend(dependency.map(|it| it.reason));
                dependency.is_none()
            });
            if !differences.is_empty() {
                wrong += 1;
                println!("{pair:?}: {differences:?}\n    {beside:?}\n    alone: {expected:?}");
            }
        }
    }
    println!("{dependent} of {played} pairs differ, {wrong} of them without a reason");
    assert_eq!(wrong, 0);
    let unused = DEPENDENCIES
        .iter()
        .map(|it| it.reason)
        .filter(|it| !used.contains(it))
        .collect::<Vec<_>>();
    assert!(unused.is_empty(), "{unused:#?}");
}

/// Each step is played in place of the one before it, and also after it.
#[test]
fn worse_fault_is_never_reported_later_or_calmer() {
    let mut wrong = Vec::new();
    for (old, care) in backgrounds() {
        let site = site_with(old, care);
        let begin = |fault| {
            site.begin(fault);
            Report::of(&site.passes([0, 1, 2, 10]), &[])
        };
        let is_fault = |fault: &Trouble| {
            *fault != old
                && (old, *fault) != (Storage(86), Storage(70))
                && (old, *fault) != (Storage(86), Storage(87))
                && !dependencies::is_taken_out(Pair {
                    fault: *fault,
                    old,
                    care,
                })
        };
        for ladder in LADDERS {
            let steps = ladder.iter().copied().filter(is_fault).collect::<Vec<_>>();
            for (&lesser, &worse) in steps.iter().zip(steps.iter().skip(1)) {
                let instead = site.try_out(|| begin(worse));
                let (first, then) = site.try_out(|| {
                    let first = begin(lesser);
                    site.end(lesser);
                    (first, begin(worse))
                });
                for report in [instead, then] {
                    let is_calmer = (first.wakes[0] && !report.wakes[0])
                        || (first.wakes[2] && !report.wakes[2]);
                    if is_calmer || report.first.is_none() || is_later(report.first, first.first) {
                        wrong.push(format!(
                            "{worse:?} beside {old:?}, {care:?}: {report:?}; {lesser:?}: {first:?}"
                        ));
                    }
                }
            }
        }
    }
    assert!(
        wrong.is_empty(),
        "{} are worse off: {wrong:#?}",
        wrong.len()
    );
}
