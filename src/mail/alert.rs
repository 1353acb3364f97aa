//! Writes the contents of an alert: whether clients can read and write, what is wrong, what to do
//! first, and what stops further mails, such as a silence.

mod steps;

use std::time::Duration;

use super::pictures::host_map::host_map;
use super::pictures::storage_chart;
use super::render::blocks::{Block, Content, Picture};
use super::render::webhook_message::{WebhookMessage, to_plain_texts};
use super::wording::answers::AnswerWriter;
use super::wording::causes::{
    CauseGroup, evidence_of_harm, is_included, partition_active, pending_problems,
};
use super::wording::lines::LineWriter;
use super::wording::maintenance::{describe_maintenance, describe_silence};
use super::wording::phrases::{self, MAX_LISTED};
use super::{Notification, SenderSettings, delay_notes, footer};
use crate::monitor::codes::{self, Concern, RECENT_CRASH};
use crate::monitor::effect::Restriction;
use crate::monitor::memory::impact::ClientAccess;
use crate::monitor::problems::entity::{ContactKind, Entity};
use crate::monitor::problems::incident::Ack;
use crate::monitor::problems::problem::{FLAPPING_RECOVERY_HOLD, ProblemDetail};
use crate::monitor::{Category, Topic, age};
use crate::notify::diff::ProblemRef;
use crate::notify::log::recipient_key;
use crate::notify::queue::MailKind;
use crate::text::{format_time, one_line, sanitize_name};
use crate::tr;

/// A mail quotes at most this many warnings that may explain its problems.
const MAX_QUOTES: usize = 3;

/// If a recipient has been unreachable for this long, the mails to all others mention it. Shorter
/// failures are normal, because many servers accept a mail only at the second attempt.
const UNREACHED_FOR: Duration = Duration::from_secs(3600);

pub(super) fn build_content(notice: &Notification<'_>, sender: &SenderSettings) -> Content {
    let writer = ContentBuilder {
        notification: notice,
        sender,
    };
    let mut view: Content = delay_notes(notice, sender)
        .into_iter()
        .map(|it| Block::Lines(vec![it]))
        .collect();
    view.push(writer.summary_block());
    view.extend(writer.map_block());
    writer.add_causes(&mut view);
    view.push(writer.steps_block());
    writer.add_suppressions(&mut view);
    view.retain(|block| match block {
        Block::Lines(lines) | Block::Section(_, lines) => !lines.is_empty(),
        Block::Steps(_, steps) => !steps.is_empty(),
        _ => true,
    });
    let number = notice.last_notified.number.saturating_add(1);
    let incident = sanitize_name(notice.incident_id());
    let node = sanitize_name(&sender.node);
    let last = tr!(sender.catalog, "mail-of-incident", incident, number, node);
    view.extend(footer(sender, last));
    view
}

struct ContentBuilder<'a> {
    notification: &'a Notification<'a>,
    sender: &'a SenderSettings,
}

impl ContentBuilder<'_> {
    fn summary_block(&self) -> Block {
        let catalog = &self.sender.catalog;
        let writer = AnswerWriter {
            cluster: self.notification.cluster,
            catalog,
            zone: &self.sender.zone,
        };
        let urgent = writer.urgent(self.notification.queued.kind == MailKind::Cleared);
        let mut answers = vec![(tr!(catalog, "answer-urgent"), urgent)];
        answers.extend(writer.impact_lines());
        for (_, answer) in &mut answers {
            *answer = tr!(catalog, "answer", answer = answer.as_str());
        }
        Block::Answers(answers)
    }

    /// Returns the map if the mail is about nodes or OSDs that are down, or about their effects.
    fn map_block(&self) -> Option<Block> {
        let Notification { cluster, diff, .. } = self.notification;
        let is_on_map = |entity: &Entity| entity.is_node_or_osd();
        let is_cause_or_effect =
            |(entity, it): &ProblemRef<'_>| is_on_map(entity) || it.detail.is_symptom();
        let is_wanted = self.sender.html
            && diff.active().any(|(entity, _)| is_on_map(entity))
            && (diff.new.is_empty() || diff.new.iter().any(is_cause_or_effect));
        if !is_wanted {
            return None;
        }
        let map = host_map(&self.sender.catalog, cluster, &diff.new)?;
        Some(Block::Picture(Picture::Outage(map)))
    }

    /// Returns the pictures of the storages that the mail is about.
    fn storage_pictures(&self) -> Vec<Block> {
        let Notification {
            cluster, diff, now, ..
        } = self.notification;
        let mut storages: Vec<_> = diff
            .all()
            .filter_map(|(it, _)| cluster.storage_of(it))
            .collect();
        storages.sort_by_key(|(class, _)| *class);
        storages.dedup_by_key(|(class, _)| *class);
        storage_chart::pictures(&self.sender.catalog, cluster, storages, *now)
    }

    fn add_causes(&self, view: &mut Content) {
        let catalog = &self.sender.catalog;
        let notification = self.notification;
        let cluster = notification.cluster;
        let is_over = notification.queued.kind == MailKind::Cleared;
        let lines = LineWriter {
            cluster,
            catalog,
            zone: &self.sender.zone,
            now: notification.now,
        };
        let diff = &notification.diff;
        let (new, mut resting) = partition_active(&diff.new);
        let (mut still, others) = partition_active(&diff.unchanged);
        still.retain(|(entity, _)| !is_included(entity, &diff.new));
        let (eased, resting_eased) = partition_active(&diff.eased);
        resting.extend(others.into_iter().chain(resting_eased));
        let mut withheld = pending_problems(cluster);
        withheld.retain(|_| is_over);
        view.push(Block::Lines(lines.describe_active(&new)));
        if notification.queued.topic() == Topic::Capacity {
            let is_of_osds = |(_, it): &ProblemRef<'_>| matches!(&it.detail, ProblemDetail::Full(full) if !full.is_quota);
            if !new.is_empty() && new.iter().chain(&still).all(is_of_osds) {
                view.push(Block::Lines(vec![tr!(catalog, "fullest-osd-line")]));
            }
            let space = cluster
                .storages()
                .into_iter()
                .map(|storage| phrases::describe_space(catalog, cluster, storage));
            let heading = tr!(catalog, "heading-space");
            view.push(Block::Section(heading, space.collect()));
            view.extend(self.storage_pictures());
        }
        if notification.queued.topic() == Topic::Outage && !is_over {
            // A mail without new problems is about those that last. Blocked data may wait for any.
            let mut subjects = new.clone();
            if new.is_empty() || cluster.assessment().pool_access() == ClientAccess::Unreachable {
                subjects.extend(&still);
                subjects.sort_by_key(|(entity, _)| *entity);
            }
            let mut causes = lines.describe_osd_causes(&subjects);
            causes.extend(lines.describe_awaited_osds());
            causes.extend(lines.describe_outdated_requests());
            view.push(Block::Lines(causes));
        }
        let (gone, solved): (Vec<_>, Vec<_>) =
            diff.resolved.iter().partition(|(_, it)| it.is_removed());
        // Quiet hours have a note of their own.
        let is_held = notification.queued.released.is_some() && notification.queued.attempts == 0;
        if notification.is_resolved_before_first_mail() && !is_held {
            view.push(Block::Lines(vec![tr!(catalog, "untold")]));
        }
        view.push(Block::Lines(
            lines.describe_active(&self.related_problems()),
        ));
        if !is_over {
            if notification.topic_state.is_flapping(notification.now) {
                let calm = phrases::format_duration(catalog, FLAPPING_RECOVERY_HOLD);
                view.push(Block::Lines(vec![tr!(catalog, "restless", calm)]));
            }
            let reported = self.ceph_reports(&lines, [&new, &still]);
            view.push(Block::Section(tr!(catalog, "heading-reported"), reported));
        }
        view.push(Block::Lines(self.ceph_quotes()));
        for (heading, section) in [
            (tr!(catalog, "heading-still"), lines.describe_active(&still)),
            (tr!(catalog, "heading-eased"), lines.describe_active(&eased)),
            (
                tr!(catalog, "heading-resting"),
                lines.describe_resolved(&resting),
            ),
            (
                tr!(catalog, "heading-over"),
                lines.describe_resolved(&solved),
            ),
            (tr!(catalog, "heading-gone"), lines.describe_resolved(&gone)),
            (
                tr!(catalog, "heading-withheld"),
                lines.describe_active(&withheld),
            ),
        ] {
            view.push(Block::Section(heading, section));
        }
        // This comes last. Above the section "Solved", an old crash would look like a new one.
        let back = self.osds_back_after_disk_errors();
        view.push(Block::Lines(lines.describe_osd_causes(&back)));
    }

    /// An OSD that runs again still has the disk that made it crash.
    fn osds_back_after_disk_errors(&self) -> Vec<ProblemRef<'_>> {
        let resolved = self.notification.diff.resolved.iter().copied();
        resolved
            .filter(|(_, it)| it.cause.disk_error.is_some() && !it.is_removed())
            .collect()
    }

    /// Returns problems that every mail mentions, even a mail about something else.
    ///
    /// Some are checks that cannot run, because other parts of the mail may then be out of date.
    /// The others are recipients who cannot be reached, because they may not know that themselves.
    fn related_problems(&self) -> Vec<ProblemRef<'_>> {
        let notification = self.notification;
        let mut besides: Vec<ProblemRef<'_>> =
            notification.cluster.active(Category::Other).collect();
        let reader = notification.queued.address().map(recipient_key);
        let unresolved = notification.diff.unresolved();
        besides.retain(|(entity, problem)| match entity {
            Entity::Contact(name) => {
                let has_lasted = age(problem.since, notification.now) >= UNREACHED_FOR;
                let is_reader = reader.as_ref() == Some(&name.0);
                ContactKind::from_name(&name.0) == ContactKind::Recipient
                    && has_lasted
                    && !problem.is_announced()
                    && !is_reader
            }
            Entity::Check(_) => !unresolved.iter().any(|(listed, _)| listed == entity),
            _ => false,
        });
        besides
    }

    /// Returns the health checks that show how clients suffer, unless the mail has `listed` them,
    /// and Ceph's details about the new problems.
    fn ceph_reports(&self, lines: &LineWriter<'_>, listed: [&[ProblemRef<'_>]; 2]) -> Vec<String> {
        let notification = self.notification;
        if notification.queued.topic() == Topic::Capacity {
            return lines.details(listed[0]);
        }
        let causes: Vec<CauseGroup<'_>> = listed.into_iter().flat_map(CauseGroup::group).collect();
        let evidence = CauseGroup::group(&evidence_of_harm(notification.cluster));
        let unlisted: Vec<ProblemRef<'_>> = evidence
            .iter()
            .filter(|it| causes.iter().all(|cause| cause.entity != it.entity))
            .map(|it| (it.entity, it.problem))
            .collect();
        let mut reports = lines.describe_active(&unlisted);
        reports.extend(lines.details(listed[0]));
        reports
    }

    /// Returns the codes and messages of Ceph's warnings that may explain the problems of this
    /// mail.
    fn explanations(&self) -> impl Iterator<Item = (&str, &str)> {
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
        let described = described.filter(|it| it.cause.crashed_at.is_some()).count() as u64;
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

    fn ceph_quotes(&self) -> Vec<String> {
        let catalog = &self.sender.catalog;
        let cluster = self.notification.cluster;
        let mut explanations: Vec<_> = self.explanations().collect();
        explanations.sort_by_key(|(code, _)| *code != RECENT_CRASH);
        let mut quotes: Vec<String> = explanations
            .into_iter()
            .map(|(_, said)| tr!(catalog, "ceph-says", said))
            .take(MAX_QUOTES)
            .collect();
        let number = cluster.assessment().consequences.moving_groups;
        let is_slow = cluster.assessment().pool_access() == ClientAccess::Waiting
            || cluster
                .assessment()
                .consequences
                .has(Restriction::SlowRequests);
        if number > 0 && is_slow && self.notification.queued.topic() == Topic::Outage {
            quotes.push(tr!(catalog, "ceph-moves-data", number));
        }
        quotes
    }

    fn add_suppressions(&self, view: &mut Content) {
        let catalog = &self.sender.catalog;
        let zone = &self.sender.zone;
        let cluster = self.notification.cluster;
        let is_over = self.notification.queued.kind == MailKind::Cleared;
        let ack = self.notification.incident.last_ack().filter(|_| !is_over);
        let ack = ack.map(|ack| self.describe_ack(ack)).into_iter();
        let silences = cluster
            .silences
            .iter()
            .take(MAX_LISTED)
            .map(|silence| describe_silence(catalog, silence, zone));
        let maintenance = describe_maintenance(catalog, cluster, zone);
        for (heading, lines) in [
            (tr!(catalog, "heading-acknowledged"), ack.collect()),
            (tr!(catalog, "heading-silenced"), silences.collect()),
            (tr!(catalog, "heading-maintenance"), maintenance),
        ] {
            view.push(Block::Section(heading, lines));
        }
    }

    /// Returns, for example, `2026-11-23 02:31 UTC by ann: disk ordered`.
    fn describe_ack(&self, ack: &Ack) -> String {
        let catalog = &self.sender.catalog;
        let mut text = format_time(ack.at, &self.sender.zone);
        if let Some(by) = &ack.by {
            text = tr!(
                catalog,
                "acknowledged-by",
                time = text,
                name = sanitize_name(by)
            );
        }
        match &ack.why {
            Some(why) => tr!(catalog, "title-names", what = text, names = one_line(why)),
            None => text,
        }
    }
}

impl WebhookMessage {
    pub fn new(notification: &Notification<'_>, sender: &SenderSettings) -> WebhookMessage {
        let catalog = &*sender.catalog;
        let [text, flowing_text] = to_plain_texts(build_content(notification, sender), catalog);
        WebhookMessage {
            cluster: sanitize_name(notification.name),
            check: Some(notification.queued.category),
            incident: sanitize_name(notification.incident_id()),
            kind: Some(notification.queued.kind),
            severity: notification.severity(),
            subject: notification.subject(catalog),
            text,
            flowing_text,
            id: notification.message_id(),
            urgency: notification.urgency(),
            is_alarm: matches!(
                notification.queued.kind,
                MailKind::Raised | MailKind::Updated
            ) && !notification.has_only_recoveries(),
            is_report: false,
            pages: notification.pager_keys(),
            events: notification.check_events(),
        }
    }
}
