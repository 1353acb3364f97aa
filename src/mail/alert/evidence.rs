//! Writes the section "In Ceph's words": the health checks behind the mail, and those that may
//! explain it, each with its details.

use super::ContentBuilder;
use super::cause::Causes;
use crate::mail::render::blocks::{Block, Quote};
use crate::mail::wording::causes::{CauseGroup, evidence_of_harm};
use crate::mail::wording::osd_causes::describe_crash_errors;
use crate::monitor::Topic;
use crate::monitor::codes::{self, Concern, PG_AVAILABILITY, RECENT_CRASH};
use crate::monitor::effect::Restriction;
use crate::monitor::memory::impact::ClientAccess;
use crate::monitor::problems::entity::Entity;
use crate::notify::queue::MailKind;
use crate::text::one_line;
use crate::tr;

/// A mail quotes at most this many warnings that may explain its problems.
const MAX_EXPLANATIONS: usize = 4;

/// The same for the health checks that it is about.
const MAX_CHECKS: usize = 10;

impl ContentBuilder<'_> {
    pub(super) fn evidence_block(&self, cause: &Causes<'_>) -> Block {
        let catalog = &*self.sender.catalog;
        let mut quotes: Vec<Quote> = self.crash_lines().into_iter().map(Quote::from).collect();
        if !self.is_all_clear() {
            quotes.extend(self.quote_problems(cause));
        }
        quotes.extend(self.quote_explanations());
        if self.notification.queued.topic() == Topic::Outage && !self.is_all_clear() {
            let unsaid = self
                .describe_slowness()
                .filter(|it| !cause.lines.contains(it));
            quotes.extend(unsaid.map(Quote::from));
        }
        Block::Quotes(tr!(catalog, "heading-reported"), quotes)
    }

    /// Says what has failed in the crashes of OSDs that are down, or else in all that Ceph reports.
    fn crash_lines(&self) -> Vec<String> {
        let catalog = &*self.sender.catalog;
        let osds = if self.are_pools_blocked() {
            self.startable_osds()
        } else {
            [&self.new[..], &self.still].concat()
        };
        let of_osds = describe_crash_errors(catalog, &osds);
        let is_about_crashes = self.new.iter().any(|(it, _)| **it == Entity::Crashes)
            || self.explanations().any(|(code, _)| code == RECENT_CRASH);
        if !of_osds.is_empty() || !is_about_crashes {
            return of_osds;
        }
        let errors = self.notification.cluster.diagnosis.crash_errors.iter();
        errors
            .map(|(error, times)| tr!(catalog, "crash-line", times = *times, error))
            .collect()
    }

    /// Quotes the new problems, and the health checks that show how clients suffer.
    fn quote_problems(&self, cause: &Causes<'_>) -> Vec<Quote> {
        let (catalog, lines) = (&*self.sender.catalog, &self.lines);
        let mut causes = CauseGroup::group(&self.new);
        if self.notification.queued.topic() == Topic::Outage {
            let known = CauseGroup::group(&self.still);
            let mut shown = CauseGroup::group(&evidence_of_harm(self.notification.cluster));
            shown.retain(|it| {
                causes
                    .iter()
                    .chain(&known)
                    .all(|other| other.entity != it.entity)
            });
            causes.extend(shown);
        }
        // The details of blocked groups only name OSDs that the table has.
        let has_osds_down = !self.startable_osds().is_empty();
        let mut quotes = Vec::new();
        for group in causes.iter().take(MAX_CHECKS) {
            let mut details = lines.details(group);
            match group.problem.detail.finding().filter(|_| group.is_quoted()) {
                Some(finding) => {
                    let since = lines.describe_since(&group.entities);
                    let has_meaning = !cause.explained.contains(group.entity);
                    let text = lines.describe_finding(group.entity, finding, since, has_meaning);
                    details.retain(|_| {
                        !(has_osds_down && group.entity.health_code() == Some(PG_AVAILABILITY))
                    });
                    quotes.push(Quote { text, details });
                }
                None => quotes.extend(details.into_iter().map(Quote::from)),
            }
        }
        let number = causes
            .iter()
            .skip(MAX_CHECKS)
            .filter(|it| it.is_quoted())
            .count();
        quotes.extend((number > 0).then(|| tr!(catalog, "more-details", number).into()));
        quotes
    }

    /// Returns the codes and messages of Ceph's warnings that may explain the problems of this
    /// mail.
    pub(super) fn explanations(&self) -> impl Iterator<Item = (&str, &str)> {
        let notification = self.notification;
        let cluster = notification.cluster;
        let is_for_space = notification.queued.topic() == Topic::Capacity;
        let mut concerns = cluster.assessment().concerns.clone();
        concerns.retain(|it| (*it == Concern::Space) == is_for_space);
        let is_over = notification.queued.kind == MailKind::Cleared;
        // The report of a crash may come only after the alert, so the all-clear quotes it, too.
        let mut resolved = notification.diff.resolved.iter();
        let has_osds_back = resolved.any(|(entity, it)| entity.osd().is_some() && !it.is_removed());
        let listed: Vec<&str> = notification
            .diff
            .active()
            .filter_map(|(entity, _)| entity.health_code())
            .collect();
        // A crash that the mail describes would read like a second one.
        let osds = notification.diff.active().map(|(_, it)| it);
        let back = self.osds_back_after_disk_errors().into_iter();
        let described = osds.chain(back.map(|(_, it)| it));
        let described = described.filter(|it| it.cause.crashed_at.is_some());
        let described: u64 = described
            .map(|it| it.cause.equal_crashes.unwrap_or(1) as u64)
            .sum();
        let checks = cluster.explanatory_checks.iter();
        checks
            .map(|(code, summary)| (code.as_str(), summary.as_str()))
            .filter(move |(code, summary)| {
                *code != RECENT_CRASH
                    || codes::leading_number(summary).is_none_or(|it| it > described)
            })
            .filter(move |(code, _)| {
                let explains =
                    !is_over && codes::explained_by(code).any(|it| concerns.contains(&it));
                (explains || (has_osds_back && *code == RECENT_CRASH)) && !listed.contains(code)
            })
    }

    fn quote_explanations(&self) -> Vec<Quote> {
        let catalog = &*self.sender.catalog;
        let details = &self.notification.cluster.diagnosis.details;
        let mut explanations: Vec<_> = self.explanations().collect();
        explanations.sort_by_key(|(code, _)| *code != RECENT_CRASH);
        let number = explanations.len().saturating_sub(MAX_EXPLANATIONS);
        let quotes = explanations
            .into_iter()
            .take(MAX_EXPLANATIONS)
            .map(|(code, said)| Quote {
                text: tr!(catalog, "ceph-says", said = one_line(said)),
                details: self
                    .lines
                    .cut_details(details.get(code).map_or(&[], Vec::as_slice)),
            });
        let more = (number > 0).then(|| tr!(catalog, "more-details", number).into());
        quotes.chain(more).collect()
    }

    /// Returns what may slow requests down, if they are slow.
    fn describe_slowness(&self) -> impl Iterator<Item = String> {
        let assessment = self.notification.cluster.assessment();
        let is_slow = assessment.pool_access() == ClientAccess::Waiting
            || assessment.consequences.has(Restriction::SlowRequests);
        let number = assessment.consequences.moving_groups;
        let moving = (number > 0).then(|| tr!(self.sender.catalog, "ceph-moves-data", number));
        let lines = self.lines.describe_slowest_osds().into_iter().chain(moving);
        lines.filter(move |_| is_slow)
    }
}
