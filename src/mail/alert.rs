//! Writes the contents of an alert in the order in which they are needed: the answers, what to do
//! first, what is wrong, Ceph's evidence, what is over, and what stops further mails. Chat and push
//! services cut a message at its end.

mod cause;
mod evidence;
mod steps;
mod suspects;
mod top;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use self::cause::Causes;
use super::pictures::{host_map, storage_chart};
use super::render::blocks::{Block, Content, Step};
use super::render::webhook_message::{WebhookMessage, to_plain_texts};
use super::wording::agenda::Agenda;
use super::wording::answers::AnswerWriter;
use super::wording::causes::{CauseGroup, is_included, partition_active, pending_problems};
use super::wording::down::{Mark, Marked, OsdNotes};
use super::wording::filling::describe_speed;
use super::wording::lines::LineWriter;
use super::wording::maintenance::{
    SilencedOutage, describe_maintenance, describe_silence, describe_silence_briefly,
};
use super::wording::osd_causes::{SuspectDisk, describe_suspects};
use super::wording::phrases::{self, MAX_LISTED};
use super::wording::titles::{format_subject, name_taker, title};

use super::{MailSource, Notification, SenderSettings, delay_notes, footer};
use crate::monitor::assessment::statement::Data;
use crate::monitor::harm::{HarmKind, Urgency};
use crate::monitor::problems::entity::{ContactKind, Entity, Name};
use crate::monitor::problems::incident::Ack;
use crate::monitor::problems::osd_cause::Reason;
use crate::monitor::problems::problem::ProblemDetail;
use crate::monitor::problems::silence::Silence;
use crate::monitor::timing::{LONG_REST, UNREACHED_FOR};
use crate::monitor::{Category, Topic, age};
use crate::notify::diff::{ProblemRef, Subscription};
use crate::notify::log::recipient_key;
use crate::notify::queue::{MailKind, QueuedMail};
use crate::text::{format_clock_time, format_time, is_same_machine, one_line, sanitize_name};
use crate::tr;

pub(super) fn build_content(notice: &Notification<'_>, sender: &SenderSettings) -> Content {
    let (_, headline) = title(notice, &sender.catalog);
    content_below(&headline, notice, sender)
}

/// The answers do not repeat `headline`, which is the subject without the cluster's name.
fn content_below(headline: &str, notice: &Notification<'_>, sender: &SenderSettings) -> Content {
    let writer = ContentBuilder::new(notice, sender);
    let steps = Block::Steps(tr!(sender.catalog, "heading-steps"), writer.steps());
    let (cause, [answers, further_answers]) = writer.top(headline, !steps.is_empty());
    let mut view = vec![
        writer.takeover_block(),
        answers,
        steps,
        writer.call_block(),
        further_answers,
    ];
    view.extend(
        delay_notes(notice, sender)
            .into_iter()
            .map(|it| Block::Lines(vec![it])),
    );
    writer.add_what_is_wrong(&mut view, &cause);
    view.push(writer.evidence_block(&cause));
    writer.add_what_is_over(&mut view);
    writer.add_suppressions(&mut view);
    view.retain(|block| !block.is_empty());
    let number = notice.last_notified.number.saturating_add(1);
    let incident = sanitize_name(notice.incident_id());
    let node = sanitize_name(&sender.node);
    let last = tr!(sender.catalog, "mail-of-incident", incident, number, node);
    view.extend(footer(sender, last));
    view
}

/// Returns the first step of the mail that somebody would get who has heard nothing yet. Of two
/// incidents, the more urgent one counts.
pub(crate) fn first_step(source: MailSource<'_>, sender: &SenderSettings) -> Option<Step> {
    let mut topics = Topic::ALL;
    topics.sort_by_key(|it| {
        Reverse((
            source.cluster.assessment().urgency_from(*it),
            *it == Topic::Outage,
        ))
    });
    topics.into_iter().find_map(|topic| {
        let mail = QueuedMail::new(
            None,
            topic,
            Subscription::default(),
            MailKind::Raised,
            source.now,
        );
        let notice =
            Notification::new(source, &mail).filter(|it| it.diff.active().next().is_some())?;
        ContentBuilder::new(&notice, sender)
            .steps()
            .into_iter()
            .next()
    })
}

struct ContentBuilder<'a> {
    notification: &'a Notification<'a>,
    sender: &'a SenderSettings,
    lines: LineWriter<'a>,
    agenda: Agenda<'a>,
    /// The problems that exist now: those that are news, those that are known, and those that are no
    /// longer critical.
    new: Vec<ProblemRef<'a>>,
    still: Vec<ProblemRef<'a>>,
    eased: Vec<ProblemRef<'a>>,
    /// The problems that have disappeared only minutes ago.
    resting: Vec<ProblemRef<'a>>,
}

impl<'a> ContentBuilder<'a> {
    fn new(notification: &'a Notification<'a>, sender: &'a SenderSettings) -> Self {
        let diff = &notification.diff;
        let (new, mut resting) = partition_active(&diff.new);
        let (mut still, others) = partition_active(&diff.unchanged);
        still.retain(|(entity, _)| !is_included(entity, &diff.new));
        let (eased, resting_eased) = partition_active(&diff.eased);
        resting.extend(others.into_iter().chain(resting_eased));
        let lines = LineWriter {
            cluster: notification.cluster,
            catalog: &sender.catalog,
            zone: &sender.zone,
            now: notification.now,
        };
        ContentBuilder {
            notification,
            sender,
            lines,
            agenda: Agenda::of(notification),
            new,
            still,
            eased,
            resting,
        }
    }

    fn is_all_clear(&self) -> bool {
        self.notification.queued.kind == MailKind::Cleared
    }

    fn takeover_block(&self) -> Block {
        let (catalog, now) = (&*self.sender.catalog, self.notification.now);
        let line = self.notification.takeover().map(|ack| {
            let (who, time) = (
                name_taker(catalog, ack),
                format_clock_time(ack.at, now, &self.sender.zone),
            );
            match ack.why.as_deref().map(one_line) {
                Some(why) => tr!(catalog, "taken-over-because", who, time, why),
                None => tr!(catalog, "taken-over", who, time),
            }
        });
        Block::Lines(Vec::from_iter(line))
    }

    fn call_block(&self) -> Block {
        let catalog = &*self.sender.catalog;
        let step = self.notification.is_call().then(|| Step {
            text: tr!(catalog, "step-take-over"),
            commands: vec![format!(
                "petanotify ack {} --why 'on my way'",
                sanitize_name(&self.notification.incident.id)
            )],
        });
        Block::Steps(tr!(catalog, "heading-unanswered"), Vec::from_iter(step))
    }

    fn answers(&self) -> AnswerWriter<'_> {
        AnswerWriter {
            cluster: self.notification.cluster,
            catalog: &self.sender.catalog,
            zone: &self.sender.zone,
        }
    }

    fn are_copies_missing(&self) -> bool {
        let mut data = self.notification.cluster.assessment().data();
        data.any(|it| {
            !matches!(
                it,
                Data::Complete | Data::Unknown | Data::Damaged | Data::Unrepaired(_)
            )
        })
    }

    /// Returns the first silence that names a node, an OSD or a monitor which is down.
    fn silence_of_failure(&self) -> Option<&'a Silence> {
        let cluster = self.notification.cluster;
        let down = || {
            cluster
                .active(Category::Nodes)
                .chain(cluster.active(Category::Osds))
        };
        let monitors = cluster
            .topology
            .monitors_down
            .keys()
            .chain(&cluster.clues.silenced_monitors);
        let machines: BTreeSet<_> = down()
            .filter_map(|(_, it)| it.machine.as_ref())
            .chain(monitors)
            .collect();
        cluster.silences.iter().find(|Silence { scope, .. }| {
            let mut osds = down().filter_map(|(it, _)| it.osd());
            machines.iter().any(|it| scope.names_host(&it.0))
                || osds.any(|id| scope.osds.iter().any(|it| it.covers(id)))
        })
    }

    fn note_on_silence(&self) -> Option<String> {
        let (catalog, silence) = (&self.sender.catalog, self.silence_of_failure()?);
        let (now, zone) = (self.notification.now, &self.sender.zone);
        let note =
            describe_silence_briefly(catalog, silence, self.outage_under(silence), now, zone);
        if self.is_spare_monitor_silenced() {
            return Some(tr!(catalog, "silenced-spare-monitor", note));
        }
        Some(note)
    }

    /// Returns whether Ceph has no spare monitor, and nothing is more urgent than that.
    fn is_quorum_thin(&self) -> bool {
        let assessment = self.notification.cluster.assessment();
        assessment.has_harm(HarmKind::LastMonitor) && assessment.urgency() < Urgency::Now
    }

    /// Returns whether the quorum is thin only because silenced nodes are down.
    fn is_spare_monitor_silenced(&self) -> bool {
        let is_to_blame = |silence: &Silence| {
            let missing = self.notification.cluster.missing_monitors();
            matches!(self.outage_under(silence), Some(SilencedOutage::Nodes))
                && !missing.is_empty()
                && missing.iter().all(|it| silence.scope.names_host(&it.0))
        };
        self.is_quorum_thin() && self.silence_of_failure().is_some_and(is_to_blame)
    }

    /// Returns what is down on all the nodes that a silence names.
    fn outage_under(&self, Silence { scope, .. }: &Silence) -> Option<SilencedOutage> {
        let cluster = self.notification.cluster;
        let are_all_among = |machines: Vec<&Name>| {
            let is_there = |node: &Name| machines.iter().any(|it| is_same_machine(&it.0, &node.0));
            scope.osds.is_empty() && scope.nodes.iter().all(is_there)
        };
        let nodes = cluster
            .active(Category::Nodes)
            .filter_map(|(it, _)| it.node());
        let dark = cluster.topology.machines_without_osds_up();
        // Without Consul, a machine counts as down if its OSDs and its monitor are down.
        let has_lost_monitor = |machine: &&Name| {
            let mut monitors = cluster.topology.monitors_down.keys();
            monitors.any(|it| is_same_machine(&it.0, &machine.0))
                && !cluster.does_machine_answer(machine)
        };
        if are_all_among(
            nodes
                .chain(dark.iter().copied().filter(has_lost_monitor))
                .collect(),
        ) {
            return Some(SilencedOutage::Nodes);
        }
        are_all_among(Vec::from_iter(dark)).then_some(SilencedOutage::Osds)
    }

    /// Returns the OSDs that are down and can still be started.
    fn startable_osds(&self) -> Vec<ProblemRef<'a>> {
        let osds = self.notification.cluster.active(Category::Osds);
        osds.filter(|(_, it)| it.detail.osd().is_some_and(|osd| !osd.is_destroyed()))
            .collect()
    }

    /// Returns the problems that no mail reports, where this one would mislead without them: in an
    /// all-clear, and for nodes and OSDs also if there is a reason to act.
    fn withheld(&self) -> Vec<Marked<'a>> {
        let is_pressing = self.notification.queued.topic() == Topic::Outage
            && self.notification.urgency() > Urgency::No;
        let pending = pending_problems(self.notification.cluster).into_iter();
        let marked = pending.map(|it| (it, Mark::of_withheld(it.1)));
        marked
            .filter(|((entity, _), mark)| {
                let is_planned = *mark != Some(Mark::Unreported);
                self.is_all_clear() || (is_pressing && is_planned && entity.is_node_or_osd())
            })
            .collect()
    }

    fn down_block(&self, cause: &Causes<'_>, suspects: &[SuspectDisk<'_>]) -> Block {
        let known = &self.notification.last_notified.listed;
        let is_any_known = known.iter().any(|(it, _)| it.is_node_or_osd());
        let new = self.new.iter().map(|it| {
            let is_new = is_any_known && !known.contains(it.0);
            (*it, is_new.then_some(Mark::New))
        });
        let listed: Vec<Marked<'_>> = new
            .chain(self.still.iter().map(|it| (*it, None)))
            .chain(self.eased.iter().map(|it| (*it, Some(Mark::Eased))))
            .chain(self.withheld())
            .collect();
        let disks = suspects.iter().flat_map(|suspect| {
            let osds = suspect.osds.iter();
            osds.map(|(osd, _)| (*osd, suspect.note(&self.sender.catalog)))
        });
        // Beside rows with a reason, one without would look harmless.
        let mut osds = listed
            .iter()
            .map(|(it, _)| it)
            .filter(|(it, _)| it.osd().is_some());
        let is_all_said = osds
            .all(|(it, osd)| cause.explained.contains(it) || osd.cause.reason() == Reason::Unknown);
        let explained = if is_all_said {
            &cause.explained
        } else {
            &BTreeSet::new()
        };
        let notes = OsdNotes {
            explained,
            disks: disks.collect(),
        };
        let (mut table, machines) = self.lines.down_table(&listed, &notes);
        if self.sender.html {
            host_map::add_cells(
                &mut table,
                &machines,
                &self.sender.catalog,
                self.notification.cluster,
            );
        }
        Block::Down(table)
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

    fn add_what_is_wrong(&self, view: &mut Content, cause: &Causes<'_>) {
        let (catalog, lines) = (&*self.sender.catalog, &self.lines);
        let unsaid = |mut texts: Vec<String>| {
            texts.retain(|it| !cause.lines.contains(it));
            texts
        };
        let (shared, own): (Vec<_>, Vec<_>) = lines
            .suspects(&self.subjects())
            .into_iter()
            .partition(|it| it.is_shared);
        view.push(self.down_block(cause, &own));
        if self.notification.queued.topic() == Topic::Outage && !self.is_all_clear() {
            let mut notes = unsaid(describe_suspects(catalog, &shared));
            notes.extend(lines.describe_failed_maintenance(&[&self.new[..], &self.still].concat()));
            notes.extend(lines.describe_awaited_osds());
            notes.extend(lines.describe_outdated_requests());
            view.push(Block::Lines(notes));
        }
        let mut new = CauseGroup::group(&self.new);
        new.retain(|it| !it.is_quoted());
        view.push(Block::Lines(unsaid(lines.describe_causes(&new))));
        view.push(Block::Lines(cause.remainders.clone()));
        if self.notification.queued.topic() == Topic::Capacity {
            self.add_space(view);
        }
        view.push(Block::Lines(unsaid(
            lines.describe_active(&self.related_problems()),
        )));
        let still = unsaid(lines.describe_active(&self.still));
        view.push(Block::Section(tr!(catalog, "heading-still"), still));
        let returns = lines.describe_returns(&[&self.new[..], &self.still].concat());
        view.push(Block::Section(tr!(catalog, "heading-back"), returns));
        view.push(Block::Section(
            tr!(catalog, "heading-eased"),
            lines.describe_active(&self.eased),
        ));
        let mut withheld: BTreeMap<Mark, Vec<ProblemRef<'_>>> = BTreeMap::new();
        for (problem, mark) in self.withheld() {
            withheld
                .entry(mark.unwrap_or(Mark::Unreported))
                .or_default()
                .push(problem);
        }
        for (mark, problems) in withheld {
            let heading = tr!(
                catalog,
                "heading-withheld-as",
                mark = mark.describe(catalog)
            );
            view.push(Block::Section(heading, lines.describe_active(&problems)));
        }
    }

    /// Returns the problems that the mail is about. One without new problems is about those that
    /// last, and blocked data may wait for any.
    fn subjects(&self) -> Vec<ProblemRef<'a>> {
        let mut subjects = self.new.clone();
        let is_about_all = subjects.is_empty() || self.are_pools_blocked();
        // Name each disk that a step says to replace, or the reader may pull the wrong one.
        subjects.extend(
            self.still
                .iter()
                .filter(|(_, it)| is_about_all || it.cause.blames_disk()),
        );
        subjects.sort_by_key(|(entity, _)| *entity);
        subjects
    }

    fn are_pools_blocked(&self) -> bool {
        self.notification.cluster.assessment().are_pools_blocked()
    }

    fn add_space(&self, view: &mut Content) {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let is_of_osds = |(_, it): &ProblemRef<'_>| matches!(&it.detail, ProblemDetail::Full(full) if !full.is_quota);
        if !self.new.is_empty() && self.new.iter().chain(&self.still).all(is_of_osds) {
            view.push(Block::Lines(vec![tr!(catalog, "fullest-osd-line")]));
        }
        let storages = cluster.storages().into_iter();
        let space = storages.map(|storage| phrases::describe_space(catalog, cluster, storage));
        let speeds = cluster.rises.fillings.iter().take(MAX_LISTED);
        let speeds = speeds.map(|(pool, it)| describe_speed(catalog, pool, it));
        view.push(Block::Section(
            tr!(catalog, "heading-space"),
            space.chain(speeds).collect(),
        ));
        view.extend(self.storage_pictures());
    }

    fn add_what_is_over(&self, view: &mut Content) {
        let (catalog, lines, notification) =
            (&*self.sender.catalog, &self.lines, self.notification);
        // Quiet hours have a note of their own.
        let is_held = notification.queued.released.is_some() && notification.queued.attempts == 0;
        if notification.is_resolved_before_first_mail() && !is_held {
            view.push(Block::Lines(vec![tr!(catalog, "untold")]));
        }
        let (gone, solved): (Vec<_>, Vec<_>) = notification
            .diff
            .resolved
            .iter()
            .partition(|(_, it)| it.is_removed());
        for (heading, problems) in [
            (tr!(catalog, "heading-resting"), &self.resting),
            (tr!(catalog, "heading-over"), &solved),
            (tr!(catalog, "heading-gone"), &gone),
        ] {
            view.push(Block::Section(heading, lines.describe_resolved(problems)));
        }
        // Above the section "Solved", an old crash would look like a new one.
        let back = self.osds_back_after_disk_errors();
        view.push(Block::Lines(
            [
                lines.describe_reasons(&back),
                lines.describe_suspect_disks(&back),
            ]
            .concat(),
        ));
        if !self.is_all_clear() && notification.topic_state.is_flapping(notification.now) {
            let calm = phrases::format_duration(catalog, LONG_REST);
            view.push(Block::Lines(vec![tr!(catalog, "restless", calm)]));
        }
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

    fn add_suppressions(&self, view: &mut Content) {
        let catalog = &self.sender.catalog;
        let zone = &self.sender.zone;
        let cluster = self.notification.cluster;
        let at_the_top = self.silence_of_failure();
        let others = cluster.silences.iter().filter(|it| Some(*it) != at_the_top);
        let silences = (others.clone())
            .take(MAX_LISTED)
            .map(|silence| describe_silence(catalog, silence, zone));
        let number = others.count().saturating_sub(MAX_LISTED);
        let silences = silences.chain((number > 0).then(|| tr!(catalog, "more-lines", number)));
        let maintenance = describe_maintenance(catalog, cluster, zone);
        for (heading, lines) in [
            (tr!(catalog, "heading-acknowledged"), self.describe_acks()),
            (tr!(catalog, "heading-silenced"), silences.collect()),
            (tr!(catalog, "heading-maintenance"), maintenance),
        ] {
            view.push(Block::Section(heading, lines));
        }
    }

    /// Returns a line for each acknowledgement that still covers a problem.
    fn describe_acks(&self) -> Vec<String> {
        let Notification {
            incident,
            topic_state,
            ..
        } = self.notification;
        let mut acks: Vec<&Ack> = incident
            .acks
            .values()
            .filter(|_| !self.is_all_clear())
            .collect();
        acks.sort_by_key(|it| it.at);
        acks.dedup();
        let lines = acks.into_iter().filter_map(|ack| {
            let mut covered: Vec<ProblemRef<'_>> = topic_state.announced().collect();
            covered.retain(|(entity, it)| {
                it.is_acknowledged() && incident.acks.get(&entity.category()) == Some(ack)
            });
            (!covered.is_empty()).then(|| self.describe_ack(ack, &covered))
        });
        lines.collect()
    }

    /// Returns, for example, `osd.4, at 2026-11-23 02:31 UTC by ann: disk ordered`.
    fn describe_ack(&self, ack: &Ack, covered: &[ProblemRef<'_>]) -> String {
        let catalog = &self.sender.catalog;
        let (what, time) = (
            self.lines.name_problems(covered),
            format_time(ack.at, &self.sender.zone),
        );
        let mut text = tr!(catalog, "acknowledged-at", what, time);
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
        let (name, headline) = title(notification, catalog);
        let [text, flowing_text] =
            to_plain_texts(content_below(&headline, notification, sender), catalog);
        WebhookMessage {
            cluster: sanitize_name(notification.name),
            check: Some(notification.queued.category),
            incident: sanitize_name(notification.incident_id()),
            kind: Some(notification.queued.kind),
            severity: notification.severity(),
            subject: format_subject(&name, &headline),
            text,
            flowing_text,
            id: notification.message_id(),
            urgency: notification.urgency(),
            is_alarm: matches!(
                notification.queued.kind,
                MailKind::Raised | MailKind::Updated
            ) && !notification.has_only_recoveries(),
            is_report: false,
            is_takeover: notification.takeover().is_some(),
            pages: notification.pager_keys(),
            events: notification.check_events(),
        }
    }
}
