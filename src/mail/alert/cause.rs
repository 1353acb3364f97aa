//! Writes the answer "Cause": what has failed and why, for the problem that leads the subject.

use std::collections::BTreeSet;

use super::ContentBuilder;
use super::suspects::{Suspect, of_damage, of_silent_monitors, of_slow_requests, of_stranded_data};
use crate::facts::{CheckError, CheckErrorKind, Stop};
use crate::mail::wording::causes::{CauseGroup, evidence_of_harm};
use crate::mail::wording::findings::meaning;
use crate::mail::wording::fullness::name_fullest_osd;
use crate::mail::wording::osd_causes::{by_reason, shared_disks};
use crate::mail::wording::phrases::{self, quote_word};
use crate::mail::wording::selector::Selector as _;
use crate::mail::wording::titles::{
    Headline, cause_titles, domains_down_title, may_be_isolated, title,
};
use crate::monitor::Category;
use crate::monitor::effect::Effect;
use crate::monitor::harm::Harm;
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::filling::Filling;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::osd_cause::Reason;
use crate::monitor::problems::problem::{ProblemDetail, Suppression};
use crate::notify::diff::ProblemRef;
use crate::text::{display_width, is_same_machine, one_line};
use crate::tr;

/// With more or longer names, the answer only counts the nodes.
const MAX_NODES: usize = 4;
const MAX_NAME_COLUMNS: usize = 56;

/// If more OSDs are down for other reasons, the answer only counts them.
const MAX_FURTHER_OSDS: usize = 3;

/// The answer "Cause", and the words that the rest of the mail need not repeat.
#[derive(Default)]
pub(super) struct Cause<'a> {
    /// Without a full stop. `None` if the subject or another answer already gives the cause.
    pub text: Option<String>,
    /// The OSDs whose failure `text` explains, or the health check whose meaning `text` gives.
    pub explained: BTreeSet<&'a Entity>,
    /// The lines about problems that `text` replaces.
    pub lines: Vec<String>,
    /// The part of `lines` that `text` lacks. The mail prints this part further down.
    pub remainder: Option<String>,
    pub urgent: UrgentReason,
    /// Set if the problems under "Cause" include no node and no OSD.
    pub leaves_out_failures: bool,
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
    pub(super) fn cause(&self) -> Cause<'a> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let lasting = self.notification.lasting_problems();
        let headline = Headline::of(&self.notification.diff.new, &lasting);
        let main = headline.filter(|_| !self.is_all_clear()).map(|it| it.main);
        let mut cause = main
            .as_ref()
            .map(|it| self.cause_of(it))
            .unwrap_or_default();
        // Unless the weightier problem is named, the reader blames this mail's problem for all harm.
        let weightier = self.weightier_cause(main.as_ref());
        let is_main_first = main
            .as_ref()
            .zip(weightier.as_ref())
            .is_some_and(|(it, other)| self.is_mended_before(it, other));
        let is_main_urgent = main
            .as_ref()
            .is_some_and(|it| it.gives_the_urgency(cluster));
        let is_other_urgent = weightier
            .as_ref()
            .is_some_and(|it| it.gives_the_urgency(cluster));
        cause.leaves_out_failures = main.is_some()
            && !main
                .iter()
                .chain(&weightier)
                .any(|it| it.entity.is_node_or_osd());
        let reason = cluster.assessment().hidden_reason();
        // This reason names the monitors, and says why their repair cannot wait.
        let is_of_monitors = reason.is_some_and(|it| it.harm() == Harm::LastMonitor);
        let reason = reason.map(|it| self.answers().describe(it));
        let other = weightier
            .map(|it| self.cause_in_short(&it))
            .unwrap_or_default();
        cause.lines.extend(other.lines);
        let other = reason
            .clone()
            .filter(|_| is_of_monitors && is_other_urgent)
            .or(other.text);
        let is_left_to_reason = is_of_monitors && is_main_urgent;
        // Beside another problem, a failure needs at least its title.
        let failure = main
            .as_ref()
            .filter(|it| other.is_some() && it.is_failure());
        let own =
            (cause.text).or_else(|| cause_titles(catalog, cluster, failure?).into_iter().next());
        cause.text = match (other, own.filter(|_| !is_left_to_reason)) {
            (Some(then), Some(first)) if is_main_first => {
                Some(tr!(catalog, "two-causes", first, then))
            }
            (Some(first), Some(then)) => Some(tr!(catalog, "two-causes", first, then)),
            (first, then) => first.or(then),
        };
        cause.text.take_if(|it| reason.as_ref() == Some(it));
        let (_, subject) = title(self.notification, catalog);
        let separator = tr!(catalog, "note-separator");
        // The subject may name several problems.
        let is_title =
            |text: &str| text == subject || subject.split(&separator).any(|it| it == text);
        cause.text.take_if(|it| is_title(it));
        let is_of_storage =
            main.is_some_and(|it| matches!(it.problem.detail, ProblemDetail::Storage(_)));
        let topic = self.notification.queued.topic();
        let is_urgent_elsewhere =
            cluster.assessment().urgency_from(topic) < self.notification.urgency();
        cause.urgent = match cause.text {
            Some(_) if (is_main_urgent || is_other_urgent) && !is_left_to_reason => {
                UrgentReason::LeftToCause
            }
            None if is_main_urgent && is_of_storage => {
                UrgentReason::Reworded(tr!(catalog, "storage-outlook"))
            }
            // "Cause" does not name it, as when it is silenced or acknowledged.
            _ if is_urgent_elsewhere => reason.map_or(UrgentReason::Usual, |what| {
                UrgentReason::Reworded(tr!(catalog, "reason-elsewhere", what))
            }),
            _ => UrgentReason::Usual,
        };
        cause
    }

    /// Names a problem that is not the main one of this mail.
    fn cause_in_short(&self, other: &CauseGroup<'a>) -> Cause<'a> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        // A title would not name the slow or damaged OSD, or say that the monitor may stop.
        let says_more = other.row().is_some_and(|it| it.is_of_slow_osds)
            || other.is_of_damage()
            || other.problem.detail.effect() == Some(Effect::MonitorDisk);
        let mut cause = match other.problem.detail {
            ProblemDetail::Node(_) => self.cause_of_nodes(other),
            ProblemDetail::Osd(_) => self.cause_of_osds(other),
            _ if says_more => self.cause_of_check(other),
            _ => Cause::default(),
        };
        cause.text = cause
            .text
            .or_else(|| cause_titles(catalog, cluster, other).pop());
        cause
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
                let needs = if all.saturating_sub(monitors.len()) >= needed {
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
            Suspect::AnyMonitor
            | Suspect::OwnNetwork
            | Suspect::Network
            | Suspect::SlowDisks(_) => return None,
        })
    }

    fn cause_of(&self, main: &CauseGroup<'a>) -> Cause<'a> {
        if let Some(full) = main.full_osds() {
            return self.cause_of_full_osds(full);
        }
        if let Some(cause) = self.cause_beyond_title(main) {
            return cause;
        }
        match &main.problem.detail {
            ProblemDetail::Node(_) => self.with_silenced_osds(self.cause_of_nodes(main)),
            ProblemDetail::Osd(_) => {
                self.with_silenced_osds(self.with_dead_nodes(main, self.cause_of_osds(main)))
            }
            ProblemDetail::Health(_) if main.is_quoted() => self.cause_of_check(main),
            ProblemDetail::CheckFailed(why) if main.entity.is_check() => {
                self.cause_of_failed_check(main, why)
            }
            ProblemDetail::CheckFailed(_) if *main.entity == Entity::ConsulLeader => {
                self.cause_of_lost_leader(main)
            }
            ProblemDetail::Iscsi(IscsiFault::Leaderless) => self.cause_of_stopped_disks(main),
            // The subject and the section "Space" say how full the storage is.
            ProblemDetail::Storage(_) if self.lines.describe_cause(main).is_empty() => {
                Cause::default()
            }
            ProblemDetail::Storage(_) | ProblemDetail::CheckFailed(_) => self.cause_of_title(main),
            ProblemDetail::Health(_)
            | ProblemDetail::Full(_)
            | ProblemDetail::Filling(_)
            | ProblemDetail::Lost(_)
            | ProblemDetail::Iscsi(_) => {
                match <[String; 1]>::try_from(self.lines.describe_cause(main)) {
                    Ok([line]) => Cause::of_line(line),
                    Err(_) => self.cause_of_title(main),
                }
            }
        }
    }

    fn cause_of_title(&self, main: &CauseGroup<'a>) -> Cause<'a> {
        let titles = cause_titles(&self.sender.catalog, self.notification.cluster, main);
        let first = titles.into_iter().next();
        let mut lines = self.lines.describe_cause(main).into_iter();
        match lines.find(|line| first.as_ref().is_some_and(|it| line.starts_with(it))) {
            Some(line) => Cause::of_line(line),
            None => Cause {
                text: first,
                ..Cause::default()
            },
        }
    }

    /// Explains a problem whose line would only repeat the subject.
    fn cause_beyond_title(&self, main: &CauseGroup<'a>) -> Option<Cause<'a>> {
        let catalog = &*self.sender.catalog;
        let since = self.lines.describe_since(&main.entities);
        let names = match main.entity {
            Entity::BackfillFull | Entity::NearlyFull => name_fullest_osd(catalog, main.problem),
            Entity::Pool(pool) | Entity::Quota(pool) => quote_word(catalog, pool),
            _ => phrases::list_first(catalog, main.names(), phrases::MAX_LISTED),
        };
        let (since, names) = (since.as_str(), names.as_str());
        let of_kind = |kind: &str| tr!(catalog, "cause-beyond-title", kind, since, names);
        let text = match (main.entity, &main.problem.detail) {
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
        let lines = self.lines.describe_cause(main);
        // The text lacks the title, so it can replace the line only if the subject has that title.
        let (_, subject) = title(self.notification, catalog);
        let titles = cause_titles(catalog, self.notification.cluster, main);
        let is_named = titles.first().is_some_and(|it| subject.contains(it));
        (is_named && lines.len() == 1).then(|| Cause {
            text: Some(text),
            lines,
            ..Cause::default()
        })
    }

    /// The subject and "Clients" name the disks, so the answer is about Consul.
    fn cause_of_stopped_disks(&self, main: &CauseGroup<'a>) -> Cause<'a> {
        let causes = CauseGroup::group(&[&self.new[..], &self.still].concat());
        let leader = causes.iter().find(|it| *it.entity == Entity::ConsulLeader);
        // If Ceph blocks clients too, Consul must not stand as the only cause.
        let is_complete = evidence_of_harm(self.notification.cluster).is_empty()
            || self.weightier_cause(Some(main)).is_some();
        match leader.filter(|_| is_complete) {
            Some(leader) => self.cause_of_lost_leader(leader),
            None => self.cause_of_title(main),
        }
    }

    /// The subject counts the servers that are down, so the answer names them.
    fn cause_of_lost_leader(&self, main: &CauseGroup<'a>) -> Cause<'a> {
        let catalog = &*self.sender.catalog;
        let servers = phrases::consul_servers_down(self.notification.cluster);
        if servers.is_empty() {
            return self.cause_of_title(main);
        }
        let nodes = phrases::list_first(catalog, servers, MAX_NODES);
        let since = self.lines.describe_since(&main.entities);
        Cause {
            text: Some(tr!(catalog, "cause-consul-servers", nodes, since)),
            lines: self.lines.describe_cause(main),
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

    fn cause_of_failed_check(&self, main: &CauseGroup<'a>, why: &CheckError) -> Cause<'a> {
        let catalog = &*self.sender.catalog;
        let titled = self.cause_of_title(main);
        let text = match why.kind() {
            // "Clients" says that no monitor answers.
            CheckErrorKind::NoMonitor => {
                let suspects = of_silent_monitors(self.notification.cluster);
                suspects.first().and_then(|it| self.describe_suspect(it))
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
        let since = self.lines.describe_since(&main.entities);
        let checks = phrases::list_checks(catalog, &main.entities);
        Cause {
            text,
            lines: self.lines.describe_cause(main),
            remainder: Some(tr!(catalog, "unseen-since", since, checks)),
            ..Cause::default()
        }
    }

    fn cause_of_check(&self, main: &CauseGroup<'a>) -> Cause<'a> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let finding = main.problem.detail.finding();
        let of_slowness = main
            .row()
            .filter(|it| it.is_of_slow_osds)
            .map(|_| of_slow_requests(cluster));
        let of_slowness = of_slowness.and_then(|it| it.into_iter().next());
        if let Some(Suspect::SlowDisks([_, ..])) = of_slowness
            && let Some(line) = self.lines.describe_slowest_osds()
        {
            return Cause::of_line(line);
        }
        let effect = main.problem.detail.effect();
        let suspect = match finding {
            _ if main.is_of_pools() => of_stranded_data(cluster),
            Some(finding) if main.is_found_by_scrub() => of_damage(cluster, finding),
            _ => of_slowness,
        };
        if let Some(text) = suspect.and_then(|it| self.describe_suspect(&it)) {
            return Cause {
                text: Some(text),
                ..Cause::default()
            };
        }
        if effect.is_some_and(|it| it.traits().is_in_impact_lines) {
            let margin = self.pool_below_min_size().filter(|_| main.is_of_pools());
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
            return Cause {
                text,
                ..Cause::default()
            };
        }
        match finding.and_then(|it| meaning(catalog, cluster, main.entity, it)) {
            Some(meaning) => Cause {
                text: Some(meaning),
                explained: [main.entity].into(),
                ..Cause::default()
            },
            None => self.cause_of_title(main),
        }
    }

    fn cause_of_nodes(&self, main: &CauseGroup<'a>) -> Cause<'a> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let number = main.entities.len();
        let named = phrases::list(
            catalog,
            main.entities
                .iter()
                .take(MAX_NODES)
                .map(|(it, _)| quote_word(catalog, it)),
        );
        let names = match domains_down_title(catalog, cluster, main) {
            Some(domains) => tr!(catalog, "all-nodes-of", domains),
            None if number > MAX_NODES || display_width(&named) > MAX_NAME_COLUMNS => {
                tr!(catalog, "many-nodes", number)
            }
            None => named,
        };
        let (alone, osds) = (may_be_isolated(cluster).selector(), main.osds.len());
        let is_on_them = |monitor: &&Name| {
            main.entities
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
        let orderly = (osds > 0 && main.osds.iter().all(is_orderly)).selector();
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

    fn cause_of_osds(&self, main: &CauseGroup<'a>) -> Cause<'a> {
        let catalog = &*self.sender.catalog;
        let new: BTreeSet<&Entity> = self.new.iter().map(|(it, _)| *it).collect();
        let has_news = |osds: &[ProblemRef<'_>]| osds.iter().any(|(it, _)| new.contains(it));
        let most_telling =
            |osds: &[ProblemRef<'a>]| by_reason(osds).into_iter().next().unwrap_or_default();
        let mut osds = main.entities.clone();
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
        let Some(line) = line else {
            let ids = phrases::format_osd_ranges(catalog, &osds);
            return Cause::of_line(tr!(catalog, "cause-unknown", ids, number = osds.len()));
        };
        let mut cause = Cause::of_line(line);
        if let number @ 1.. = main.entities.len() - told.len() {
            let then = if number <= MAX_FURTHER_OSDS {
                let named: BTreeSet<&Entity> = told.iter().map(|(it, _)| *it).collect();
                let mut others = main.entities.clone();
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
        cause.explained = told.into_iter().map(|(it, _)| it).collect();
        cause
    }

    /// Returns, for example, `node5 is also down`. Leaves out nodes that are silenced, or have no OSD.
    pub(super) fn describe_dead_nodes(&self) -> Option<String> {
        let catalog = &*self.sender.catalog;
        let cluster = self.notification.cluster;
        let dark = cluster.topology.machines_without_osds_up();
        let nodes = cluster.active(Category::Nodes);
        let dead = nodes.filter(|(node, it)| {
            it.is_announced()
                && it.suppressed != Some(Suppression::Silenced)
                && node.node().is_some_and(|name| dark.contains(name))
        });
        let names: Vec<String> = dead.map(|(it, _)| quote_word(catalog, it)).collect();
        let (number, ids) = (names.len(), phrases::list_first(catalog, &names, MAX_NODES));
        (number > 0).then(|| tr!(catalog, "cause-also-down", ids, number))
    }

    /// Adds the nodes that are down if pools are blocked, because they may hold the other copies.
    fn with_dead_nodes(&self, main: &CauseGroup<'a>, mut cause: Cause<'a>) -> Cause<'a> {
        let is_named =
            || (self.weightier_cause(Some(main))).is_some_and(|it| it.entity.node().is_some());
        let then = self.describe_dead_nodes();
        if let Some(then) = then.filter(|_| self.are_pools_blocked() && !is_named()) {
            let catalog = &*self.sender.catalog;
            cause.text = (cause.text).map(|first| tr!(catalog, "sentences", first, then));
        }
        cause
    }

    /// Blocked data waits for the silenced OSDs as much as for the reported ones.
    fn with_silenced_osds(&self, mut cause: Cause<'a>) -> Cause<'a> {
        let catalog = &*self.sender.catalog;
        let mut silenced = self.startable_osds();
        silenced
            .retain(|(_, it)| it.suppressed == Some(Suppression::Silenced) && !it.is_announced());
        if self.are_pools_blocked() && !silenced.is_empty() {
            let name = phrases::format_osd_ranges(catalog, &silenced);
            let host =
                phrases::list_first(catalog, phrases::hosts_of(catalog, &silenced), MAX_NODES);
            let ids = tr!(catalog, "on-host", name, host);
            let then = tr!(catalog, "cause-silenced-osds", ids, number = silenced.len());
            cause.text = cause
                .text
                .map(|first| tr!(catalog, "sentences", first, then));
        }
        cause
    }
}
