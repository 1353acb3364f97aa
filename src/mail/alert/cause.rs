//! Writes the answers "Cause" and "Also": what has failed and why, for each fault of the agenda.

use std::collections::BTreeSet;

use super::ContentBuilder;
use super::suspects::{Suspect, of_damage, of_silent_monitors, of_slow_requests, of_stranded_data};
use crate::facts::{CheckError, CheckErrorKind, GatewayKind, Stop};
use crate::mail::wording::causes::CauseGroup;
use crate::mail::wording::findings::{
    describe_last_monitors, describe_metadata_fault, list_gateways, meaning, missing_gateways,
};
use crate::mail::wording::fullness::name_fullest_osd;
use crate::mail::wording::osd_causes::{by_reason, shared_disks};
use crate::mail::wording::phrases::{self, quote_word};
use crate::mail::wording::selector::Selector as _;
use crate::mail::wording::titles::{cause_titles, domains_down_title, may_be_isolated};
use crate::monitor::harm::Harm;
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::filling::Filling;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::osd_cause::Reason;
use crate::monitor::problems::problem::ProblemDetail;
use crate::notify::diff::ProblemRef;
use crate::text::{display_width, is_same_machine, one_line, sanitize_name};
use crate::tr;

/// With more or longer names, the answer only counts the nodes.
const MAX_NODES: usize = 4;
const MAX_NAME_COLUMNS: usize = 56;

/// If more OSDs are down for other reasons, the answer only counts them.
const MAX_FURTHER_OSDS: usize = 3;

/// The answers name at most this many faults, and count the others.
const MAX_FAULTS: usize = 3;

/// The room in one line, between a label and a full stop.
const ANSWER_COLUMNS: usize = 62;

/// The words for one fault.
#[derive(Default)]
struct Cause<'a> {
    /// Without a full stop. `None` if nothing is known beyond the title.
    text: Option<String>,
    /// The OSDs whose failure `text` explains, or the health check whose meaning `text` gives.
    explained: BTreeSet<&'a Entity>,
    /// The lines about problems that `text` replaces.
    lines: Vec<String>,
    /// The part of `lines` that `text` lacks. The mail prints this part further down.
    remainder: Option<String>,
}

/// The words for all faults that the answers name. [`Cause`] describes the fields.
#[derive(Default)]
pub(super) struct Causes<'a> {
    /// Empty if the subject or another answer already gives the only cause.
    pub texts: Vec<String>,
    pub explained: BTreeSet<&'a Entity>,
    pub lines: Vec<String>,
    pub remainders: Vec<String>,
    pub urgent: UrgentReason,
}

impl<'a> Causes<'a> {
    fn push(&mut self, cause: Cause<'a>) {
        let text = cause.text.filter(|it| !self.texts.contains(it));
        self.texts.extend(text);
        self.explained.extend(cause.explained);
        self.lines.extend(cause.lines);
        self.remainders.extend(cause.remainder);
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Detail {
    Full,
    /// After the first fault, the title replaces any text that needs several lines.
    Brief,
}

/// What the answer "Urgent" gives as its reason, so that the mail says nothing twice.
#[derive(Default)]
pub(super) enum UrgentReason {
    #[default]
    Usual,
    /// None, because "Cause" names the urgent problem.
    LeftToCause,
    /// What may follow from a problem that the subject names, or where to read about another.
    Reworded(String),
}

impl Cause<'_> {
    fn of_text(text: Option<String>) -> Self {
        Cause {
            text,
            ..Cause::default()
        }
    }

    fn of_line(line: String) -> Self {
        Cause {
            text: Some(without_full_stop(&line)),
            lines: vec![line],
            ..Cause::default()
        }
    }
}

fn without_full_stop(sentence: &str) -> String {
    sentence.trim_end_matches(['.', '。']).to_owned()
}

impl<'a> ContentBuilder<'a> {
    pub(super) fn causes(&self, subject: &str, detail: Detail) -> Causes<'a> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let faults = &self.agenda.faults;
        let mut named: Vec<_> = faults.iter().take(MAX_FAULTS).collect();
        let news = faults.iter().position(|it| self.agenda.is_news(it));
        if let Some(place @ MAX_FAULTS..) = news {
            named[MAX_FAULTS - 1] = &faults[place];
        }
        let mut causes = Causes::default();
        // The steps begin with these monitors.
        let suspects = of_silent_monitors(cluster);
        causes.texts.extend(
            suspects
                .first()
                .filter(|_| !faults.is_empty())
                .and_then(|it| self.describe_suspect(it)),
        );
        for (place, fault) in named.iter().enumerate() {
            if self.step_for_hosts_of_service(fault).is_some() {
                causes.push(Cause::of_text(self.note_on_silence()));
            }
            let mut cause = match self.describe_by_circumstances(fault) {
                None => {
                    let cause = self.cause_of(fault, subject);
                    let is_long = cause
                        .text
                        .as_deref()
                        .is_some_and(|it| display_width(it) > ANSWER_COLUMNS);
                    if is_long && place > 0 && detail == Detail::Brief {
                        Cause::default()
                    } else {
                        cause
                    }
                }
                text => Cause::of_text(text),
            };
            if faults.len() > 1 || !self.agenda.is_main(fault) {
                cause.text = cause
                    .text
                    .or_else(|| cause_titles(catalog, cluster, fault).into_iter().next());
            }
            causes.push(cause);
        }
        if let number @ 1.. = faults.len() - named.len() {
            causes.texts.push(tr!(catalog, "cause-more", number));
        }
        let reason = cluster
            .assessment()
            .hidden_reason()
            .map(|it| self.answers().describe(it));
        if let [only] = &causes.texts[..] {
            let separator = tr!(catalog, "note-separator");
            let mut said = subject
                .split(&separator)
                .chain([subject])
                .chain(reason.as_deref());
            if said.any(|it| it == only) {
                causes.texts.clear();
            }
        }
        causes.urgent = self.urgent_reason(&named, &causes, reason.clone());
        // "Reason" above "Cause" would read like two answers to one question.
        if matches!(causes.urgent, UrgentReason::Usual) && !causes.texts.is_empty() {
            causes.push(Cause::of_text(self.describe_thin_quorum().or(reason)));
            causes.urgent = UrgentReason::LeftToCause;
        }
        causes
    }

    /// Returns `None` unless a machine has taken the last spare monitor with it, and nothing is more
    /// urgent than that.
    fn describe_thin_quorum(&self) -> Option<String> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let (number, names) = self.count_and_list(cluster.missing_monitors());
        let has_own_words = self
            .agenda
            .faults
            .iter()
            .any(|it| it.problem.detail.is_of_missing_monitors());
        (self.is_quorum_thin() && !has_own_words && number > 0)
            .then(|| tr!(catalog, "cause-thin-quorum", number, names))
    }

    fn urgent_reason(
        &self,
        named: &[&CauseGroup<'_>],
        causes: &Causes<'_>,
        reason: Option<String>,
    ) -> UrgentReason {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let (assessment, topic) = (cluster.assessment(), self.notification.queued.topic());
        let is_urgent_elsewhere = assessment.urgency_from(topic) < self.notification.urgency()
            && named.iter().all(|it| it.entity.topic() == topic);
        match named.iter().find(|it| it.gives_the_urgency(cluster)) {
            Some(_) if !causes.texts.is_empty() => UrgentReason::LeftToCause,
            Some(it) if matches!(it.problem.detail, ProblemDetail::Storage(_)) => {
                UrgentReason::Reworded(tr!(catalog, "storage-outlook"))
            }
            // The note on the silence gives the reason.
            _ if !causes.texts.is_empty() && self.is_spare_monitor_silenced() => {
                UrgentReason::LeftToCause
            }
            // "Cause" does not name it, as when it is silenced or acknowledged.
            _ if is_urgent_elsewhere => reason.map_or(UrgentReason::Usual, |what| {
                UrgentReason::Reworded(tr!(catalog, "reason-elsewhere", what))
            }),
            _ => UrgentReason::Usual,
        }
    }

    /// Describes what is silenced by its silence, and missing monitors by how few are left.
    fn describe_by_circumstances(&self, fault: &CauseGroup<'_>) -> Option<String> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        if fault
            .problem
            .detail
            .effect()
            .is_some_and(|it| it.harm() == Harm::LastMonitor)
        {
            return Some(describe_last_monitors(catalog, cluster));
        }
        let silence = self
            .silence_of_failure()
            .filter(|_| fault.entity.is_node_or_osd() && fault.is_silenced())?;
        let mut machines = fault.entities.iter().map(|(_, it)| it.machine.as_ref());
        let is_covered =
            machines.all(|it| it.is_some_and(|name| silence.scope.names_host(&name.0)));
        if is_covered && self.outage_under(silence).is_some() {
            return self.note_on_silence();
        }
        let osds = &fault.entities;
        let is_planned =
            |(entity, it): &ProblemRef<'_>| entity.osd().is_some() && !it.is_announced();
        osds.iter().all(is_planned).then(|| {
            let name = phrases::format_osd_ranges(catalog, osds);
            let host = phrases::list_first(catalog, phrases::hosts_of(catalog, osds), MAX_NODES);
            let ids = tr!(catalog, "on-host", name, host);
            tr!(catalog, "cause-silenced-osds", ids, number = osds.len())
        })
    }

    /// Returns `None` if no sentence would say more than the step against the suspect.
    fn describe_suspect(&self, suspect: &Suspect<'_>) -> Option<String> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let all = cluster.topology.monitors.len();
        Some(match suspect {
            Suspect::RemovedOsds(osds) => {
                let ids: Vec<_> = osds.iter().map(|(id, _)| *id).collect();
                let (number, ids) = (ids.len(), phrases::format_osd_ids(catalog, &ids));
                tr!(catalog, "cause-removed-osds", number, ids)
            }
            Suspect::SilencedMonitors(monitors) | Suspect::MissingMonitors(monitors) => {
                let names = phrases::list_first(
                    catalog,
                    monitors.iter().map(|it| quote_word(catalog, it)),
                    MAX_NODES,
                );
                let silenced = matches!(suspect, Suspect::SilencedMonitors(_)).selector();
                let needed = all / 2 + 1;
                let mut gone = cluster.missing_monitors();
                gone.extend(monitors.iter().copied().cloned());
                let needs = if all.saturating_sub(gone.len()) >= needed {
                    "more"
                } else if all == 2 {
                    "both"
                } else {
                    "most"
                };
                tr!(
                    catalog,
                    "cause-monitors",
                    number = monitors.len(),
                    names,
                    silenced,
                    all,
                    needed,
                    needs
                )
            }
            Suspect::UnreadableCopies(errors) => {
                let osds: BTreeSet<_> =
                    errors.iter().map(|it| (it.osd, it.host.as_ref())).collect();
                let ids = phrases::list_osds_on_hosts(catalog, osds.into_iter());
                tr!(catalog, "cause-read-errors", ids)
            }
            Suspect::Host(host) => tr!(catalog, "cause-slow-host", host = host.to_string()),
            Suspect::AnyMonitor if !cluster.clues.silenced_monitors.is_empty() => {
                let (_, others) = self.count_and_list(self.monitors_not_at_work());
                let (number, names) = self.count_and_list(&cluster.clues.silenced_monitors);
                tr!(catalog, "cause-other-monitors", others, number, names)
            }
            Suspect::AnyMonitor
            | Suspect::OwnNetwork
            | Suspect::Network
            | Suspect::SlowDisks(_) => return None,
        })
    }

    fn cause_of(&self, fault: &CauseGroup<'a>, subject: &str) -> Cause<'a> {
        if let Some(full) = fault.full_osds() {
            return self.cause_of_full_osds(full);
        }
        if let Entity::Gateways(kind) = fault.entity {
            return self.cause_of_gateways(*kind);
        }
        if let Some(cause) = self.cause_beyond_title(fault, subject) {
            return cause;
        }
        match &fault.problem.detail {
            ProblemDetail::Node(_) => self.cause_of_nodes(fault),
            ProblemDetail::Osd(_) => self.cause_of_osds(fault),
            ProblemDetail::Health(_) if fault.is_quoted() => self.cause_of_check(fault),
            ProblemDetail::CheckFailed(why) if fault.entity.is_check() => {
                self.cause_of_failed_check(fault, why)
            }
            ProblemDetail::CheckFailed(_) if *fault.entity == Entity::ConsulLeader => {
                self.cause_of_lost_leader(fault)
            }
            ProblemDetail::Iscsi(IscsiFault::Leaderless) => self.cause_of_stopped_disks(fault),
            // The subject and the section "Space" say how full the storage is.
            ProblemDetail::Storage(_) if self.lines.describe_cause(fault).is_empty() => {
                Cause::default()
            }
            ProblemDetail::Storage(_) | ProblemDetail::CheckFailed(_) => self.cause_of_title(fault),
            ProblemDetail::Health(_)
            | ProblemDetail::Full(_)
            | ProblemDetail::Filling(_)
            | ProblemDetail::Lost(_)
            | ProblemDetail::Iscsi(_) => {
                match <[String; 1]>::try_from(self.lines.describe_cause(fault)) {
                    Ok([line]) => Cause::of_line(line),
                    Err(_) => self.cause_of_title(fault),
                }
            }
        }
    }

    /// "Clients" says what the loss means. The lines further down say since when.
    fn cause_of_gateways(&self, kind: GatewayKind) -> Cause<'a> {
        let catalog = &*self.sender.catalog;
        let missing = missing_gateways(self.notification.cluster, kind);
        let (number, names) = (missing.len(), list_gateways(catalog, missing));
        let what = tr!(catalog, "gateways", kind = kind.as_str(), number);
        Cause::of_text((number > 0).then(|| tr!(catalog, "cause-gateways", what, names, number)))
    }

    fn cause_of_title(&self, fault: &CauseGroup<'a>) -> Cause<'a> {
        let titles = cause_titles(&self.sender.catalog, self.notification.cluster, fault);
        let first = titles.into_iter().next();
        let mut lines = self.lines.describe_cause(fault).into_iter();
        match lines.find(|line| first.as_ref().is_some_and(|it| line.starts_with(it))) {
            Some(line) => Cause::of_line(line),
            None => Cause::of_text(first),
        }
    }

    /// Explains a problem whose line would only repeat the subject.
    fn cause_beyond_title(&self, fault: &CauseGroup<'a>, subject: &str) -> Option<Cause<'a>> {
        let catalog = &*self.sender.catalog;
        let since = self.lines.describe_since(&fault.entities);
        let names = match fault.entity {
            Entity::BackfillFull | Entity::NearlyFull => name_fullest_osd(catalog, fault.problem),
            Entity::Pool(pool) | Entity::Quota(pool) => quote_word(catalog, pool),
            _ => phrases::list_first(catalog, fault.names(), phrases::MAX_LISTED),
        };
        let (since, names) = (since.as_str(), names.as_str());
        let of_kind = |kind: &str| tr!(catalog, "cause-beyond-title", kind, since, names);
        let text = match (fault.entity, &fault.problem.detail) {
            (Entity::BackfillFull, _) => of_kind("very"),
            (Entity::NearlyFull, ProblemDetail::Full(full)) if !full.is_quota => of_kind("nearly"),
            (Entity::Pool(_), _) => of_kind("pool"),
            (Entity::Quota(_), ProblemDetail::Full(full)) => {
                let line = without_full_stop(&phrases::describe_quota(catalog, full.quota?));
                tr!(catalog, "cause-quota", since, names, line)
            }
            (_, ProblemDetail::Iscsi(IscsiFault::Forgotten)) => of_kind("forgotten"),
            _ => return None,
        };
        let lines = self.lines.describe_cause(fault);
        // The text lacks the title, so it can replace the line only if the subject has that title.
        let titles = cause_titles(catalog, self.notification.cluster, fault);
        let is_named = titles.first().is_some_and(|it| subject.contains(it));
        (lines.len() == 1).then(|| Cause {
            text: Some(text),
            lines: if is_named { lines } else { Vec::new() },
            ..Cause::default()
        })
    }

    /// The subject and "Clients" name the disks, so the answer is about Consul.
    fn cause_of_stopped_disks(&self, fault: &CauseGroup<'a>) -> Cause<'a> {
        let mut causes = self.agenda.items.iter().map(|it| &it.cause);
        match causes.find(|it| *it.entity == Entity::ConsulLeader) {
            Some(leader) => self.cause_of_lost_leader(leader),
            None => self.cause_of_title(fault),
        }
    }

    /// Names the servers that are down. The subject counts them, unless it names another fault.
    fn cause_of_lost_leader(&self, fault: &CauseGroup<'a>) -> Cause<'a> {
        let catalog = &*self.sender.catalog;
        let servers = phrases::consul_servers_down(self.notification.cluster);
        if servers.is_empty() {
            return self.cause_of_title(fault);
        }
        let (gone, nodes) = (
            servers.len(),
            phrases::list_first(catalog, servers, MAX_NODES),
        );
        let since = self.lines.describe_since(&fault.entities);
        let first = tr!(catalog, "cause-consul-servers", nodes, since);
        let text = match &self.notification.cluster.leaderless {
            Some(all) if self.agenda.faults.len() > 1 => {
                let then = tr!(catalog, "servers-gone", gone, all = all.len());
                tr!(catalog, "sentences", first, then)
            }
            _ => first,
        };
        Cause {
            text: Some(text),
            lines: self.lines.describe_cause(fault),
            ..Cause::default()
        }
    }

    /// The subject names the OSDs, so the answer says what "full" means, and which pool has grown.
    fn cause_of_full_osds(&self, full: ProblemRef<'a>) -> Cause<'a> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let osd = name_fullest_osd(catalog, full.1);
        let full = [full];
        let since = self.lines.describe_since(&full);
        let percent = (cluster.diagnosis.full_percent() * 10.0).round() / 10.0;
        let known = cluster.diagnosis.full_percent.is_some().selector();
        let limit = phrases::format_threshold(catalog, percent);
        let text = tr!(catalog, "cause-full-osds", osd, since, limit, known);
        let mut filling = [&self.new[..], &self.still].concat();
        filling.retain(|(_, it)| it.detail.filling().is_some_and(Filling::has_stopped_writes));
        let writer = self.lines.describe_active(&filling).into_iter().next();
        Cause {
            text: Some(match &writer {
                Some(it) => tr!(
                    catalog,
                    "sentences",
                    first = text,
                    then = without_full_stop(it)
                ),
                None => text,
            }),
            lines: (self.lines.describe_active(&full).into_iter())
                .chain(writer)
                .collect(),
            ..Cause::default()
        }
    }

    fn cause_of_failed_check(&self, fault: &CauseGroup<'a>, why: &CheckError) -> Cause<'a> {
        let catalog = &*self.sender.catalog;
        let titled = self.cause_of_title(fault);
        let text = match why.kind() {
            // "Clients" says that no monitor answers.
            CheckErrorKind::NoMonitor => {
                let suspects = of_silent_monitors(self.notification.cluster);
                let node = quote_word(catalog, sanitize_name(&self.sender.node));
                let known = suspects.first().and_then(|it| self.describe_suspect(it));
                known.or_else(|| Some(tr!(catalog, "cause-no-monitor", node)))
            }
            CheckErrorKind::NoManager => titled.text,
            CheckErrorKind::Other => titled.text.map(|what| {
                without_full_stop(&tr!(
                    catalog,
                    "title-names",
                    what,
                    names = one_line(why.reason())
                ))
            }),
            // The error is long, and the title has the gist of the error.
            CheckErrorKind::DeafManager | CheckErrorKind::NoOsdUp | CheckErrorKind::LostKeys => {
                return titled;
            }
        };
        let since = self.lines.describe_since(&fault.entities);
        let checks = phrases::list_checks(catalog, &fault.entities);
        Cause {
            text,
            lines: self.lines.describe_cause(fault),
            remainder: Some(tr!(catalog, "unseen-since", since, checks)),
            ..Cause::default()
        }
    }

    fn cause_of_check(&self, fault: &CauseGroup<'a>) -> Cause<'a> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let finding = fault.problem.detail.finding();
        let of_slowness = fault
            .row()
            .filter(|it| it.is_of_slow_osds)
            .map(|_| of_slow_requests(cluster));
        let of_slowness = of_slowness.and_then(|it| it.into_iter().next());
        if let Some(Suspect::SlowDisks([_, ..])) = of_slowness
            && let Some(line) = self.lines.describe_slowest_osds()
        {
            return Cause::of_line(line);
        }
        let effect = fault.problem.detail.effect();
        let suspect = match finding {
            _ if fault.is_of_pools() => of_stranded_data(cluster),
            Some(finding) if fault.is_found_by_scrub() => of_damage(cluster, finding),
            _ => of_slowness,
        };
        let of_metadata = || describe_metadata_fault(catalog, cluster, fault.restriction()?);
        if let Some(text) = suspect
            .and_then(|it| self.describe_suspect(&it))
            .or_else(of_metadata)
        {
            return Cause::of_text(Some(text));
        }
        if effect.is_some_and(|it| it.traits().is_in_impact_lines) {
            let margin = self.pool_below_min_size().filter(|_| fault.is_of_pools());
            let text = margin.map(|it| {
                let pool = quote_word(catalog, &it.pool);
                tr!(
                    catalog,
                    "cause-min-size",
                    pool,
                    left = it.left,
                    least = it.min_size
                )
            });
            return Cause::of_text(text);
        }
        match finding.and_then(|it| meaning(catalog, cluster, fault.entity, it)) {
            Some(meaning) => Cause {
                text: Some(meaning),
                explained: [fault.entity].into(),
                ..Cause::default()
            },
            None => self.cause_of_title(fault),
        }
    }

    fn cause_of_nodes(&self, fault: &CauseGroup<'a>) -> Cause<'a> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let number = fault.entities.len();
        let named = phrases::list(
            catalog,
            fault
                .entities
                .iter()
                .take(MAX_NODES)
                .map(|(it, _)| quote_word(catalog, it)),
        );
        let names = match domains_down_title(catalog, cluster, fault) {
            Some(domains) => tr!(catalog, "all-nodes-of", domains),
            None if number > MAX_NODES || display_width(&named) > MAX_NAME_COLUMNS => {
                tr!(catalog, "many-nodes", number)
            }
            None => named,
        };
        let (alone, osds) = (may_be_isolated(cluster).selector(), fault.osds.len());
        let is_on_them = |monitor: &&Name| {
            fault
                .entities
                .iter()
                .any(|(it, _)| is_same_machine(&it.key().0, &monitor.0))
        };
        let monitors = cluster
            .monitors_on_dead_machines()
            .into_iter()
            .filter(is_on_them)
            .count();
        let is_orderly =
            |(_, it): &ProblemRef<'_>| it.cause.reason() == Reason::Stopped(Stop::Orderly);
        let orderly = (osds > 0 && fault.osds.iter().all(is_orderly)).selector();
        Cause {
            text: Some(tr!(
                catalog,
                "cause-nodes",
                names,
                number,
                alone,
                osds,
                monitors,
                orderly
            )),
            ..Cause::default()
        }
    }

    fn cause_of_osds(&self, fault: &CauseGroup<'a>) -> Cause<'a> {
        let catalog = &*self.sender.catalog;
        let new: BTreeSet<&Entity> = self.new.iter().map(|(it, _)| *it).collect();
        let has_news = |osds: &[ProblemRef<'_>]| osds.iter().any(|(it, _)| new.contains(it));
        let most_telling =
            |osds: &[ProblemRef<'a>]| by_reason(osds).into_iter().next().unwrap_or_default();
        let mut osds = fault.entities.clone();
        // An old failure is not the cause of a new one.
        if has_news(&osds) && !has_news(&most_telling(&osds)) {
            osds.retain(|(it, _)| new.contains(it));
        }
        let of_reason = most_telling(&osds);
        let has_disk_error = of_reason
            .iter()
            .any(|(_, it)| it.cause.disk_error.is_some());
        let shared = shared_disks(&osds)
            .into_iter()
            .next()
            .filter(|_| !has_disk_error);
        let (told, line) = match shared {
            Some((_, group)) => {
                let line = self.lines.describe_suspect_disks(&group).into_iter().next();
                (group, line)
            }
            None => {
                let line = self.lines.describe_reason(&of_reason);
                (of_reason, line)
            }
        };
        let explained = told.iter().map(|(it, _)| *it).collect();
        let (told, line) = match line {
            Some(line) => (told, line),
            None => {
                let (number, ids) = (osds.len(), phrases::format_osd_ranges(catalog, &osds));
                (osds, tr!(catalog, "cause-unknown", ids, number))
            }
        };
        let mut cause = Cause {
            explained,
            ..Cause::of_line(line)
        };
        if let number @ 1.. = fault.entities.len() - told.len() {
            let then = if number <= MAX_FURTHER_OSDS {
                let named: BTreeSet<&Entity> = told.iter().map(|(it, _)| *it).collect();
                let mut others = fault.entities.clone();
                others.retain(|(it, _)| !named.contains(it));
                let ids = phrases::format_osd_ranges(catalog, &others);
                tr!(catalog, "cause-also-down", ids, number)
            } else {
                tr!(catalog, "cause-further-osds", number)
            };
            cause.text = cause
                .text
                .map(|first| tr!(catalog, "sentences", first, then));
        }
        cause
    }
}
