//! Follows what each page of a pager is about, so that it ends with its own problems, and not only
//! with the last problem of the incident.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use super::open_alerts::{Pages, page_keys};
use crate::config::Severity;
use crate::monitor::cluster::harm::table::Harm;
use crate::monitor::harm::HarmKind;
use crate::monitor::problems::incident::Incident;
use crate::monitor::{Category, Topic, age};
use crate::notify::compare::Comparison;
use crate::notify::compare::diff::ProblemRef;
use crate::notify::deadlines::SendReason;
use crate::notify::queue::{MailKind, QueuedMail};
use crate::notify::told::{LastNotified, ProblemList, Report};
use crate::text::name::Name;
use crate::text::sanitize_name;
use crate::timing::{LONG_STANDING, SAME_FAILURE_WINDOW};

/// Limits the size of the state. A page about more problems stays open until the all-clear.
const MAX_PROBLEMS: usize = 200;

fn lasting<'a>(found: Comparison<'a>) -> BTreeMap<Name, ProblemRef<'a>> {
    found
        .diff
        .unresolved()
        .into_iter()
        .map(|it| (it.0.key(), it))
        .collect()
}

/// A page has a key for each problem and each harm that it has rung for. This begins that of a harm.
const HARM: &str = "harm.";

fn key_of(kind: HarmKind) -> Name {
    Name(format!("{HARM}{}", serde_json::json!(kind)))
}

/// Returns the keys of the alerts that a mail opens, acknowledges or closes in a pager such as
/// PagerDuty.
///
/// Each new failure gets its own key. Otherwise, the pager would not ring for it while an earlier
/// alert is open. A key begins with the cluster's name, because incidents of two clusters may have
/// the same id.
pub(crate) fn pager_keys(
    found: Comparison<'_>,
    mail: &QueuedMail,
    incident: &Incident,
    cluster_name: &str,
) -> Vec<String> {
    let takeover = mail.takeover(found.cluster);
    let incident = found.told.thread_incident().unwrap_or(&incident.id);
    let key = |cluster: &str, page: &str| format!("{}/{page}", sanitize_name(cluster));
    let LastNotified {
        number,
        said: Report { open_alerts, .. },
        ..
    } = found.told;
    if mail.kind != MailKind::Cleared && takeover.is_none() && !mail.ends_pages() {
        let next = number.saturating_add(1);
        return page_keys(incident, next..=next)
            .map(|it| key(cluster_name, &it))
            .collect();
    }
    let numbers = match takeover {
        Some(_) => &(1..=*number).collect::<BTreeSet<_>>() - &unacknowledged(found),
        None if mail.ends_pages() => ended(found),
        None => (1..=*number).collect(),
    };
    let inherited = open_alerts
        .inherited_page_keys()
        .filter(|_| !mail.ends_pages());
    let pages = page_keys(incident, numbers.into_iter()).chain(inherited);
    let former = open_alerts.former_names.iter().map(String::as_str);
    let names: BTreeSet<&str> = former.chain([cluster_name]).collect();
    let keys = pages.flat_map(|page| names.iter().map(move |name| key(name, &page)));
    keys.collect()
}

fn has_rung_for_harm(keys: &BTreeSet<Name>) -> bool {
    let standstill = key_of(HarmKind::NotRestored);
    keys.iter()
        .any(|key| key.0.starts_with(HARM) && *key != standstill)
}

/// Returns whether a page that has rung for a harm is over, and still open.
pub(crate) fn is_any_overdue(found: Comparison<'_>) -> bool {
    let pages = &found.told.said.open_alerts.pages;
    ended(found)
        .iter()
        .filter_map(|number| pages.get(number))
        .any(has_rung_for_harm)
}

/// Returns the harms that last. A hang that a block only implies does not count.
fn lasting_harms<'a>(found: Comparison<'a>) -> impl Iterator<Item = &'a Harm> {
    let table = &found.cluster.harm.table;
    table
        .lasting()
        .filter(|harm| harm.kind != HarmKind::Waiting || table.was_present(harm.kind))
}

/// Returns whether an open page has rung for a harm that began with its failure and outlasts it, as one
/// that is silenced may.
pub(crate) fn is_any_harm_left(found: Comparison<'_>) -> bool {
    let pages = &found.told.said.open_alerts.pages;
    let failure_began = found
        .diff
        .resolved
        .iter()
        .map(|(_, problem)| problem.since)
        .min();
    lasting_harms(found).any(|harm| {
        harm.kind.stops_clients()
            && failure_began.is_some_and(|began| began <= harm.since)
            && pages.values().any(|keys| keys.contains(&key_of(harm.kind)))
    })
}

/// Returns the numbers of the pages that good news resolves.
pub(super) fn ended(found: Comparison<'_>) -> BTreeSet<u32> {
    let pages = &found.told.said.open_alerts.pages;
    if pages.is_empty() || found.cluster.assessment().wakes_for(found.topic) {
        return BTreeSet::new();
    }
    let (lasting, is_calm) = (
        lasting(found),
        !found.told.was_urgent() || found.is_relief(),
    );
    let keeps_only_first_open: BTreeMap<Name, bool> = (lasting_harms(found)
        .map(|harm| (key_of(harm.kind), true)))
    .chain(causes_of_missing_copies(found).map(|key| (key, true)))
    .chain(
        lasting
            .into_iter()
            .map(|(key, (_, it))| (key, is_calm && it.is_acknowledged())),
    )
    .collect();
    // Several pages may have the same key. A harm keeps only the first of them open, and so does an
    // acknowledged problem once nothing is urgent. Any other problem keeps all open, except that a page
    // about a harm which is over stays open only if it is the problem's last.
    let holds = |number: u32, keys: &BTreeSet<Name>, key: &Name| {
        let mut numbers = pages
            .iter()
            .filter(|(_, page)| page.contains(key))
            .map(|(other, _)| *other);
        match keeps_only_first_open.get(key) {
            Some(true) => numbers.next() == Some(number),
            Some(false) => {
                !(is_calm && has_rung_for_harm(keys)) || numbers.next_back() == Some(number)
            }
            None => false,
        }
    };
    let over = pages.iter().filter(|(number, keys)| {
        (is_calm || !keys.is_empty()) && !keys.iter().any(|key| holds(**number, keys, key))
    });
    over.map(|(number, _)| *number).collect()
}

/// Returns the nodes and OSDs whose failure is over, while Ceph does not restore their copies.
/// Missing copies get no page of their own, so the page of their cause stays open.
fn causes_of_missing_copies(found: Comparison<'_>) -> impl Iterator<Item = Name> {
    let lacks_copies = found.cluster.assessment().has_harm(HarmKind::NotRestored);
    let are_all_up = found.cluster.active(Category::Osds).next().is_none();
    let causes = found.diff.resolved.iter().filter(move |(entity, it)| {
        let is_cause = it.is_removed() || (are_all_up && it.severity == Severity::Warning);
        let incomplete_since = found.cluster.harm.spells.incomplete_since;
        let were_missing_before =
            incomplete_since.is_some_and(|since| age(since, it.since) >= SAME_FAILURE_WINDOW);
        lacks_copies && entity.is_node_or_osd() && is_cause && !were_missing_before
    });
    causes.map(|(entity, _)| entity.key())
}

/// Returns the numbers of the pages that a takeover leaves ringing, because it is about others.
fn unacknowledged(found: Comparison<'_>) -> BTreeSet<u32> {
    let lasting = lasting(found);
    let is_open = |key| {
        lasting
            .get(key)
            .is_some_and(|(_, it)| it.is_unsuppressed() && !it.is_acknowledged())
    };
    let pages = found.told.said.open_alerts.pages.iter();
    let open = pages.filter(|(_, keys)| {
        let mut problems = keys.iter().filter(|it| !it.0.starts_with(HARM)).peekable();
        problems.peek().is_some() && problems.all(is_open)
    });
    open.map(|(number, _)| *number).collect()
}

/// Returns whether a message with this reason only acknowledges or resolves pages.
pub(crate) fn is_silent(send_reason: Option<SendReason>) -> bool {
    send_reason.is_some_and(|it| {
        it.is_good_news() || matches!(it, SendReason::TakenOver | SendReason::AllClear)
    })
}

/// A standby that takes over also lists old problems. They must not keep a new failure's page open.
fn is_backlog(found: Comparison<'_>, (_, problem): &ProblemRef<'_>) -> bool {
    // A revision is a time in milliseconds.
    let unchanged = Duration::from_millis(found.cluster.revision.saturating_sub(problem.changed));
    problem.is_background() && unchanged >= LONG_STANDING
}

/// Returns the pages that are open after a message with this reason.
pub(crate) fn after_message(found: Comparison<'_>, send_reason: Option<SendReason>) -> Pages {
    let mut pages = found.told.said.open_alerts.pages.clone();
    let number = found.told.number.saturating_add(1);
    let harms = found.cluster.assessment().unsuppressed().harms();
    let harms = harms.filter(|(kind, it)| it.topic == found.topic && kind.stops_clients());
    // What is acknowledged of a harm does not keep the page about its growth open.
    let acknowledged = &found.cluster.assessment().suppressed_harms;
    let harms = harms
        .flat_map(|(_, it)| it.snapshot())
        .filter(|(kind, _)| acknowledged.get(*kind).is_none())
        .map(|(kind, _)| key_of(kind));
    match send_reason {
        Some(SendReason::AllClear) => pages.clear(),
        Some(SendReason::TakenOver) => {}
        Some(SendReason::SecondPerson) => _ = pages.insert(number, harms.collect()),
        Some(news) if news.is_good_news() => {
            let ended = ended(found);
            pages.retain(|it, _| !ended.contains(it));
        }
        _ => {
            let mut about = found.diff.new.clone();
            if !about.iter().all(|it| is_backlog(found, it)) {
                about.retain(|it| !is_backlog(found, it));
            }
            // A page about missing copies ends with its cause.
            if about.is_empty() && !found.cluster.assessment().wakes() {
                about.extend(found.diff.active().filter(|(_, it)| !it.is_background()));
            }
            // The dead OSD behind a standstill may wait for weeks after the copies are restored.
            let assessment = found.cluster.assessment().unsuppressed();
            let is_of_standstill = found.topic == Topic::Outage
                && assessment.has_standstill()
                && !assessment.wakes()
                && (about.iter())
                    .all(|(entity, it)| entity.osd().is_some() && it.predates(found.now));
            if is_of_standstill {
                pages.insert(
                    number,
                    [key_of(HarmKind::NotRestored)].into_iter().collect(),
                );
            } else if about.len() <= MAX_PROBLEMS {
                pages.insert(
                    number,
                    about.iter().map(|(it, _)| it.key()).chain(harms).collect(),
                );
            }
        }
    }
    pages
}

/// A [silent](is_silent) message tells nobody of a new problem, which so still gets its page.
pub(crate) fn without_unpaged(found: Comparison<'_>, listed: &ProblemList) -> ProblemList {
    let is_unpaged = |it: &&ProblemRef<'_>| it.1.is_unsuppressed();
    let unpaged: BTreeSet<_> = found
        .diff
        .new
        .iter()
        .filter(is_unpaged)
        .map(|(it, _)| *it)
        .collect();
    listed
        .iter()
        .filter(|(it, _)| !unpaged.contains(it))
        .cloned()
        .collect()
}
