//! Chooses which of Ceph's own words an alert quotes.

use super::groups::{CauseGroup, evidence_of_harm};
use super::outline::Outline;
use crate::monitor::Topic;
use crate::monitor::assessment::impact::ClientAccess;
use crate::monitor::codes::{self, Concern, PG_AVAILABILITY, RECENT_CRASH};
use crate::monitor::effect::Restriction;
use crate::monitor::problems::entity::Entity;
use crate::notify::compare::diff::ProblemRef;

#[derive(Debug)]
pub(crate) struct QuotedEvidence<'a> {
    pub crashes: Crashes<'a>,
    /// The new problems, and the health checks that show how clients suffer.
    pub problems: Vec<QuotedProblem<'a>>,
    pub warnings: Vec<Warning<'a>>,
    /// Set if requests are slow, so that slow OSDs and moving data are worth a line.
    pub are_requests_slow: bool,
}

#[derive(Debug)]
pub(crate) enum Crashes<'a> {
    /// The errors with which these OSDs have crashed, if any has.
    OfOsds(Vec<ProblemRef<'a>>),
    /// The most frequent errors in all reports that are not archived, each with its count.
    OfAllDaemons(&'a [(String, usize)]),
}

#[derive(Debug)]
pub(crate) struct QuotedProblem<'a> {
    pub group: CauseGroup<'a>,
    pub shows_details: bool,
}

/// A health check that may explain the problems.
#[derive(Debug)]
pub(crate) struct Warning<'a> {
    pub is_of_crashes: bool,
    pub summary: &'a str,
    pub details: &'a [String],
}

impl<'a> QuotedEvidence<'a> {
    pub(super) fn of(outline: &Outline<'a>) -> Self {
        let assessment = outline.cluster.assessment();
        let warnings = explanatory_warnings(outline);
        let is_slow = assessment.pool_access() == ClientAccess::Waiting
            || assessment.consequences.has(Restriction::SlowRequests);
        QuotedEvidence {
            crashes: crashes(outline, &warnings),
            problems: quoted_problems(outline),
            warnings,
            are_requests_slow: is_slow && outline.is_about_open_outage(),
        }
    }
}

fn crashes<'a>(outline: &Outline<'a>, warnings: &[Warning<'_>]) -> Crashes<'a> {
    let cluster = outline.cluster;
    let mut osds = if cluster.assessment().are_pools_blocked() {
        cluster.situation().startable_osds()
    } else {
        outline.active()
    };
    osds.retain(|(_, it)| it.cause.crash_error.is_some());
    let is_about_crashes = outline.new.iter().any(|(it, _)| **it == Entity::Crashes)
        || warnings.iter().any(|it| it.is_of_crashes);
    if osds.is_empty() && is_about_crashes {
        Crashes::OfAllDaemons(&cluster.diagnosis.crash_errors)
    } else {
        Crashes::OfOsds(osds)
    }
}

fn quoted_problems<'a>(outline: &Outline<'a>) -> Vec<QuotedProblem<'a>> {
    if outline.is_all_clear() {
        return Vec::new();
    }
    let mut groups = CauseGroup::group(&outline.new);
    if outline.reader.topic == Topic::Outage {
        let told = CauseGroup::group(&outline.told);
        let mut harms = CauseGroup::group(&evidence_of_harm(outline.cluster));
        harms.retain(|harm| {
            groups
                .iter()
                .chain(&told)
                .all(|it| it.entity != harm.entity)
        });
        groups.extend(harms);
    }
    // The details of blocked placement groups only repeat the OSDs that are down.
    let has_osds_down = !outline.cluster.situation().startable_osds().is_empty();
    let quote = |group: CauseGroup<'a>| QuotedProblem {
        shows_details: !(has_osds_down && group.entity.health_code() == Some(PG_AVAILABILITY)),
        group,
    };
    groups.into_iter().map(quote).collect()
}

/// Returns the warnings that may explain the problems of this alert, beginning with crashes.
pub(super) fn explanatory_warnings<'a>(outline: &Outline<'a>) -> Vec<Warning<'a>> {
    let (cluster, diff) = (outline.cluster, &outline.reader.diff);
    let is_about_space = outline.reader.topic == Topic::Capacity;
    let mut concerns = cluster.assessment().concerns.clone();
    concerns.retain(|it| (*it == Concern::Space) == is_about_space && !outline.is_all_clear());
    let listed: Vec<&str> = diff
        .active()
        .filter_map(|(it, _)| it.health_code())
        .collect();
    // The report of a crash may come only after the alert, so the all-clear quotes it, too.
    let has_osds_back = outline.osds_back().next().is_some();
    // A crash that the mail describes would read like a second one.
    let osds = diff.active().chain(outline.osds_back_after_disk_errors());
    let described: usize = osds
        .filter(|(_, it)| it.cause.crashed_at.is_some())
        .map(|(_, it)| it.cause.equal_crashes.unwrap_or(1))
        .sum();
    let mut warnings = Vec::new();
    for (code, summary) in &cluster.warnings.explanatory {
        let is_of_crashes = code == RECENT_CRASH;
        let explains = codes::explained_by(code).any(|it| concerns.contains(&it))
            || (is_of_crashes && has_osds_back);
        let is_said = listed.contains(&code.as_str())
            || (is_of_crashes
                && codes::leading_number(summary).is_some_and(|it| it <= described as u64));
        if explains && !is_said {
            let details = cluster
                .diagnosis
                .details
                .get(code)
                .map_or(&[][..], Vec::as_slice);
            warnings.push(Warning {
                is_of_crashes,
                summary,
                details,
            });
        }
    }
    warnings.sort_by_key(|it| !it.is_of_crashes);
    warnings
}
