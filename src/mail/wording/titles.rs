//! Writes the subject of a mail: the most serious cause, what it means for clients, and the next
//! problem. Tries several wordings, and uses the most detailed one that fits.

mod several;

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::agenda::Agenda;
use super::causes::{CauseGroup, is_included, partition_active, pending_problems};
use super::filling::filling_titles;
use super::findings::{describe_file_systems, describe_gateways, finding_titles};
use super::fullness::describe_fullness;
use super::phrases;
use super::selector::Selector as _;
use crate::config::{CheckName, Severity};
use crate::facts::{CheckError, CheckErrorKind};
use crate::i18n::Catalog;
use crate::mail::Notification;
use crate::monitor::assessment::statement::Clients;
use crate::monitor::cluster::Cluster;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::{Harm, HarmKind, Urgency};
use crate::monitor::memory::impact::ClientAccess;
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::problems::incident::Ack;
use crate::monitor::problems::iscsi_fault::IscsiFault;
use crate::monitor::problems::problem::{MaintenanceStage, ProblemDetail};
use crate::monitor::timing::FOLLOW_UP_HOLD;
use crate::monitor::{Category, Topic, age, codes};
use crate::notify::diff::ProblemRef;
use crate::notify::queue::MailKind;
use crate::notify::stages;
use crate::text::{sanitize_name, truncate};
use crate::tr;

/// The maximum length of a subject. Most mailboxes cut longer subjects, and RFC 5322 (section
/// 2.1.1) recommends lines of at most 78 characters.
const SUBJECT_CHARS: usize = 78;

/// A subject never has room for more names than this.
const MAX_NAMES: usize = 20;

/// Longer names of clusters are cut. Their beginning is enough to recognize them.
const CLUSTER_CHARS: usize = 30;

/// The maximum length of a label in a domain name (RFC 1035, section 2.3.4).
const LABEL_CHARS: usize = 63;

/// Returns the cluster's name in a form that a domain can contain. The ids of mails end with this
/// domain.
///
/// Do not change the result. During an upgrade, nodes with different releases must give the same
/// mail the same `Message-ID`.
pub(crate) fn message_id_domain(cluster: &str) -> String {
    let label: String = cluster
        .chars()
        .map(|c| if c.is_ascii_alphanumeric() { c } else { '-' })
        .take(LABEL_CHARS)
        .collect();
    match label.trim_matches('-') {
        "" => "cluster".to_owned(),
        label => label.to_owned(),
    }
}

/// The marks that begin or continue a list of names, in all languages.
const LIST_MARKS: [char; 5] = [':', ',', '：', '，', '、'];

/// Returns the complete subject. Replaces "=?", because mail programs would take it for the start
/// of an encoded word (RFC 2047, section 2).
pub(crate) fn format_subject(cluster: &str, headline: &str) -> String {
    format!("[{cluster}] {headline}").replace("=?", "??")
}

/// Returns the cluster's name, cut if it is too long, and the first headline that fits beside it.
/// If none fits, cuts the last headline.
pub(crate) fn fit_subject(
    cluster: &str,
    headlines: impl IntoIterator<Item = String>,
) -> (String, String) {
    let cluster = truncate(&sanitize_name(cluster), CLUSTER_CHARS);
    let room = SUBJECT_CHARS - "[] ".len() - cluster.chars().count();
    let mut last = String::new();
    for headline in headlines {
        last = headline;
        if last.chars().count() <= room {
            break;
        }
    }
    (cluster, truncate(&last, room))
}

pub(crate) fn title(notification: &Notification<'_>, catalog: &Catalog) -> (String, String) {
    if let Some(ack) = notification.takeover() {
        let who = name_taker(catalog, ack);
        let titles = alert_headlines(notification, catalog).into_iter();
        let titles =
            titles.map(|title| tr!(catalog, "taken-over-title", who = who.as_str(), title));
        return fit_subject(notification.name, titles);
    }
    let headlines = match notification.queued.kind {
        MailKind::Cleared => all_clear_headlines(notification, catalog),
        MailKind::Raised | MailKind::Updated if !notification.has_only_recoveries() => {
            news_headlines(notification, catalog)
        }
        MailKind::Updated
            if notification.diff.is_failure_over() && !notification.diff.is_all_clear() =>
        {
            all_clear_headlines(notification, catalog)
        }
        MailKind::Updated if notification.is_relief() => relief_headlines(notification, catalog),
        _ => reminder_headlines(notification, catalog),
    };
    fit_subject(notification.name, headlines)
}

/// Returns the user who has acknowledged, or `somebody`.
pub(crate) fn name_taker(catalog: &Catalog, ack: &Ack) -> String {
    ack.by
        .as_deref()
        .map_or_else(|| tr!(catalog, "somebody"), sanitize_name)
}

/// Returns the [`alert_headlines`]. If only the other topic is a reason to get up, it leads.
fn news_headlines(notification: &Notification<'_>, catalog: &Catalog) -> Vec<String> {
    let own = alert_headlines(notification, catalog);
    let (assessment, topic) = (
        notification.cluster.assessment(),
        notification.queued.topic(),
    );
    // The headlines of an outage already have each harm to clients.
    let is_said = assessment.urgency_from(topic) == Urgency::Now
        || (topic == Topic::Outage && assessment.newest_harm_to_clients().is_some());
    let Some(first) = urgent_elsewhere(notification, catalog).filter(|_| !is_said) else {
        return own;
    };
    if Agenda::of(notification)
        .faults
        .iter()
        .any(|it| it.entity.topic() != topic)
    {
        return own;
    }
    let both = own
        .iter()
        .map(|title| tr!(catalog, "title-also", first = first.as_str(), title));
    both.chain(own.iter().cloned()).collect()
}

fn alert_headlines(notification: &Notification<'_>, catalog: &Catalog) -> Vec<String> {
    let mut lasting = notification.lasting_problems();
    let new = notification.new_problems();
    // What is silenced has its part in the harm, so the subject counts it.
    if notification.urgency() == Urgency::Now && lasting.iter().any(|(it, _)| it.is_node_or_osd()) {
        let pending = pending_problems(notification.cluster).into_iter();
        lasting.extend(pending.filter(|(entity, it)| entity.is_node_or_osd() && it.is_silenced()));
        lasting.sort_by_key(|(entity, _)| *entity);
    }
    let cluster = notification.cluster;
    let mut agenda = Agenda::of(notification);
    // A standby may still take over. If none does, that is the news of a later mail.
    agenda
        .faults
        .retain(|it| it.problem.is_announced() || !it.problem.detail.is_of_missing_manager());
    let mut headlines = several::headlines(catalog, cluster, &agenda, &lasting);
    headlines.extend(active_headlines(catalog, cluster, &new, &lasting));
    headlines
}

/// The problems that last, arranged for a headline.
pub(crate) struct Headline<'a> {
    /// The most serious new problem, or a known one if no problem is new.
    pub(crate) main: CauseGroup<'a>,
    new: Vec<CauseGroup<'a>>,
    /// The other causes, without their symptoms.
    others: Vec<CauseGroup<'a>>,
}

impl<'a> Headline<'a> {
    /// Returns `None` if all of these problems have just disappeared.
    pub(crate) fn of(new: &[ProblemRef<'a>], unresolved: &[ProblemRef<'a>]) -> Option<Self> {
        let (mut wrong, _) = partition_active(unresolved);
        // What is acknowledged does not lead, but an outage is counted in full.
        let open = || wrong.iter().filter(|(_, it)| !it.is_acknowledged());
        let is_outage =
            open().any(|(entity, it)| entity.is_node_or_osd() || it.detail.is_symptom());
        if open().next().is_some() {
            wrong.retain(|(entity, it)| {
                !it.is_acknowledged() || (is_outage && entity.is_node_or_osd())
            });
        }
        // Once no monitor answers, Ceph's last count of the missing ones is out of date.
        let is_silent = wrong
            .iter()
            .any(|(entity, it)| entity.is_check() && it.detail.is_symptom());
        let is_current =
            |(_, it): &ProblemRef<'_>| !(is_silent && it.detail.is_of_missing_monitors());
        let (mut new, _) = partition_active(new);
        new.retain(is_current);
        wrong.retain(is_current);
        // News that follows from a known problem would sound milder than the last mail.
        let have_nodes_ended_quorum = is_silent && wrong.iter().any(|(it, _)| it.node().is_some());
        let is_milder = |(entity, news): &ProblemRef<'_>| {
            let effect = news.detail.effect();
            let mut worse = wrong.clone();
            worse.retain(|(_, it)| effect.is_none() || it.detail.effect() != effect);
            is_included(entity, &worse)
        };
        new.retain(|it| match it.0 {
            Entity::ConsulLeader => !have_nodes_ended_quorum,
            // There may be thousands of these, and no problem implies one.
            Entity::Osd(_) | Entity::Node(_) => true,
            _ => !is_milder(it),
        });
        let mut all = CauseGroup::group(&wrong);
        let new = CauseGroup::group(&new);
        // A symptom leads only if no failure explains it, and a mere warning only if nothing harms.
        let is_harmed = all.iter().any(CauseGroup::is_symptom);
        let main = new.iter().find(|cause| {
            if cause.is_symptom() {
                !cause.is_explained_by(&all)
            } else {
                cause.is_failure() || !is_harmed
            }
        });
        let main = main.or(CauseGroup::leading(&all))?;
        let is_it = |(entity, _): &ProblemRef<'_>| *entity == main.entity;
        let place = all
            .iter()
            .position(|it| it.entities.iter().chain(&it.osds).any(is_it));
        // Count all nodes and OSDs that are down, not only the new ones. Otherwise, the others
        // would seem to be up again.
        let main = match place {
            Some(place) if main.entity.is_node_or_osd() => all[place].clone(),
            _ => main.clone(),
        };
        if let Some(place) = place {
            all.remove(place);
        }
        all.retain(|it| !it.is_symptom() && !is_included(main.entity, &it.entities));
        Some(Headline {
            main,
            new,
            others: all,
        })
    }

    /// If another problem is the reason for the urgency, or must be mended first, returns headlines
    /// that name it before `titles`.
    fn after_urgent_problem(
        &self,
        catalog: &Catalog,
        cluster: &Cluster,
        titles: &[String],
    ) -> Vec<String> {
        // A warning that has lasted for weeks must not push the news aside.
        let is_now = cluster.assessment().urgency() == Urgency::Now;
        let urgent = self.others.iter().find(|it| {
            (is_now || it.problem.detail.is_of_missing_monitors()) && it.gives_the_urgency(cluster)
        });
        let is_repaired_later = !is_now && self.main.is_of_damage();
        let down = self
            .others
            .iter()
            .find(|it| is_repaired_later && it.entity.is_node_or_osd());
        let firsts = urgent
            .or(down)
            .map_or(Vec::new(), |it| cause_titles(catalog, cluster, it));
        let pairs = titles.iter().flat_map(|title| {
            firsts
                .iter()
                .map(move |first| tr!(catalog, "title-also", first, title))
        });
        pairs
            .map(|it| with_count(catalog, it, self.others.len() - 1))
            .collect()
    }

    /// Returns what may follow a title, the most detailed first.
    fn endings(&self, catalog: &Catalog, cluster: &Cluster, title: &str) -> Vec<String> {
        let Some(second) = self.others.first() else {
            return Vec::new();
        };
        let separator = tr!(catalog, "note-separator");
        let named = cause_titles(catalog, cluster, second).into_iter();
        let named = named.map(|it| {
            with_count(
                catalog,
                format!("{title}{separator}{it}"),
                self.others.len() - 1,
            )
        });
        // A name that is shorter than the count, such as "node down", does not say where.
        let only_counted = with_count(catalog, title.to_owned(), self.others.len());
        let least = only_counted.chars().count();
        named
            .filter(|it| it.chars().count() >= least)
            .chain([only_counted])
            .collect()
    }
}

/// Adds the `number` of problems that the title leaves out.
fn with_count(catalog: &Catalog, title: String, number: usize) -> String {
    match number {
        0 => title,
        _ => tr!(catalog, "title-and-others", title, number),
    }
}

/// A comma joins a failure and its result, but after a list it would announce one more name.
fn with_effect(catalog: &Catalog, title: &str, effect: &str, is_result: bool) -> String {
    if is_result && !title.contains(LIST_MARKS) {
        return tr!(catalog, "clauses", first = title, then = effect);
    }
    [title, effect].join(&tr!(catalog, "note-separator"))
}

/// Returns alternative headlines about the current problems, the most detailed first.
pub(super) fn active_headlines(
    catalog: &Catalog,
    cluster: &Cluster,
    new: &[ProblemRef<'_>],
    unresolved: &[ProblemRef<'_>],
) -> Vec<String> {
    let Some(mut headline) = Headline::of(new, unresolved) else {
        let resting = CauseGroup::group(&partition_active(unresolved).1);
        let first = resting.first();
        return first.map_or(Vec::new(), |cause| solved_titles(catalog, cluster, cause));
    };
    // The limits that a growing pool has passed are no further problems.
    let main = (headline.main.entity, &headline.main.problem.detail);
    let is_covered =
        |(entity, it): &ProblemRef<'_>| stages::covers(cluster, main, (entity, &it.detail));
    if main.0.filling_pool().is_some() {
        headline
            .others
            .retain(|it| !it.entities.iter().all(is_covered));
    }
    let titles = cause_titles(catalog, cluster, &headline.main);
    let effect = effect_clause(catalog, cluster, &headline.main, &headline.new);
    let is_beside = effect.is_some() && headline.main.is_beside_the_harm(cluster);
    let harm = cluster.assessment().newest_harm_to_clients();
    let is_said_by_effect = |entity: &Entity| match harm {
        Some(Clients::NoGateway { kind, .. }) => *entity == Entity::Gateways(*kind),
        Some(Clients::IscsiUnreachable(_)) | None => {
            is_beside && matches!(entity, Entity::IscsiDisk(_) | Entity::ConsulLeader)
        }
        _ => false,
    };
    headline
        .others
        .retain(|it| effect.is_none() || !is_said_by_effect(it.entity));
    // A monitor or Consul does not keep Ceph from restoring copies.
    let is_unrelated = harm.is_none() && headline.main.is_bystander();
    let is_main_new = headline
        .new
        .iter()
        .any(|it| it.entity == headline.main.entity);
    let is_result = harm.is_some() && headline.main.entity.is_node_or_osd();
    let full: Vec<String> = titles
        .iter()
        .map(|title| match &effect {
            Some(first) if is_beside => tr!(catalog, "title-also", first, title),
            Some(effect) if is_unrelated => {
                tr!(catalog, "title-also", first = title, title = effect)
            }
            Some(effect) => with_effect(catalog, title, effect, is_result),
            None => title.clone(),
        })
        .collect();
    // That the repair is stuck may be all the news.
    let is_stuck = cluster.assessment().repair_stuck_since().is_some();
    let news = if is_stuck { &full } else { &titles };
    let urgent_first = headline.after_urgent_problem(catalog, cluster, news);
    // Without its effect, the subject of a worse mail would repeat that of the last one.
    let last = match effect {
        Some(it) if is_beside => vec![
            with_count(catalog, it.clone(), headline.others.len() + 1),
            it,
        ],
        Some(it) if !(is_unrelated && is_main_new) => vec![it],
        _ => titles,
    };
    urgent_first
        .into_iter()
        .chain(
            full.iter()
                .flat_map(|title| headline.endings(catalog, cluster, title)),
        )
        .chain(full.iter().cloned())
        .chain(last)
        .collect()
}

/// Returns how clients and data are affected, as an addition to the title. Returns `None` if they
/// are not affected, if the title already says it, or if the title is about full storage.
fn effect_clause(
    catalog: &Catalog,
    cluster: &Cluster,
    main: &CauseGroup<'_>,
    new: &[CauseGroup<'_>],
) -> Option<String> {
    let assessment = cluster.assessment();
    let found = &assessment.consequences;
    let is_outage = match (main.entity, &main.problem.detail) {
        (_, ProblemDetail::Iscsi(fault)) => fault.is_outage(),
        (Entity::Gateways(_), detail) => {
            detail.severity() == Severity::Critical && !new.iter().any(CauseGroup::is_symptom)
        }
        _ => false,
    };
    if main.restriction() == Some(Restriction::Pools) && found.stranded_groups > 0 {
        return Some(tr!(catalog, "effect-stranded"));
    }
    if main.is_symptom() || is_outage || main.entity.topic() == Topic::Capacity {
        return None;
    }
    if assessment.pool_access() == ClientAccess::NoMonitor {
        return Some(tr!(catalog, "no-monitor-title"));
    }
    let plain = |harm: Harm| tr!(catalog, "effect", effect = harm.selector());
    let Some(harm) = assessment.newest_harm_to_clients() else {
        if assessment.has_harm(HarmKind::IscsiEnding) && main.is_beside_the_harm(cluster) {
            return Some(tr!(catalog, "no-leader-title"));
        }
        let stuck = assessment.repair_stuck_since().zip(cluster.last_evaluated);
        let is_stuck = stuck.is_some_and(|(since, now)| age(since, now) >= FOLLOW_UP_HOLD);
        // What one more failure would do stays out of the subject: it would get people out of bed.
        return if assessment.has_harm(HarmKind::LastMonitor) {
            let (number, all) = (
                cluster.missing_monitors().len(),
                cluster.topology.monitors.len(),
            );
            let mut findings = cluster.active(Category::Health);
            let has_own_title =
                findings.any(|(_, it)| it.is_announced() && it.detail.is_of_missing_monitors());
            (main.entity.is_node_or_osd() && !has_own_title && (1..all).contains(&number))
                .then(|| tr!(catalog, "with-monitors", number, all))
        } else {
            is_stuck.then(|| plain(Harm::Copies))
        };
    };
    Some(match harm {
        Clients::FileSystem(state) => describe_file_systems(catalog, cluster, *state),
        Clients::NoGateway { kind, .. } if *main.entity != Entity::Gateways(*kind) => {
            describe_gateways(catalog, cluster, *kind)
        }
        Clients::IscsiUnreachable(ids) => {
            let disks = phrases::list_iscsi_disks(catalog, ids, 0);
            tr!(catalog, "iscsi-unserved-title", disks, number = ids.len())
        }
        Clients::Paused => tr!(catalog, "health-paused"),
        Clients::ReachNothing => tr!(catalog, "effect-everything"),
        Clients::WereBlocked(_) => tr!(catalog, "effect-perhaps-blocked"),
        Clients::Blocked(_) if found.stranded_groups > 0 => tr!(catalog, "effect-stranded"),
        _ => plain(harm.harm()),
    })
}

/// Returns alternative titles for these problems, the most detailed first.
pub(crate) fn cause_titles(
    catalog: &Catalog,
    cluster: &Cluster,
    cause: &CauseGroup<'_>,
) -> Vec<String> {
    match &cause.problem.detail {
        ProblemDetail::Node(_) => {
            let title = nodes_down_title(catalog, cluster, cause);
            let titles = with_names(catalog, title, cause).into_iter();
            titles.map(|it| with_cause(catalog, cause, it)).collect()
        }
        ProblemDetail::Osd(_) => {
            let titles = osds_down_titles(catalog, cluster, cause);
            let shortest = titles.last().cloned();
            let titles = titles.into_iter().map(|it| with_cause(catalog, cause, it));
            titles.chain(shortest).collect()
        }
        ProblemDetail::Storage(_) | ProblemDetail::Full(_) => full_titles(catalog, cluster, cause),
        ProblemDetail::Filling(filling) => {
            let pool = cause.entity.filling_pool();
            pool.map_or(Vec::new(), |it| {
                filling_titles(catalog, cluster, it, filling)
            })
        }
        ProblemDetail::Health(finding) => finding_titles(catalog, cluster, cause.entity, finding),
        ProblemDetail::CheckFailed(_) if *cause.entity == Entity::ConsulLeader => {
            let title = tr!(catalog, "no-leader-title");
            let gone = phrases::consul_servers_down(cluster).len();
            cluster
                .leaderless
                .as_ref()
                .map(|all| {
                    let then = tr!(catalog, "servers-gone", gone, all = all.len());
                    tr!(catalog, "clauses", first = title.as_str(), then)
                })
                .into_iter()
                .chain([title.clone()])
                .collect()
        }
        ProblemDetail::CheckFailed(_) if *cause.entity == Entity::ConsulWrites => {
            let title = tr!(catalog, "no-writes-title");
            let has_disks = !cluster.iscsi.running.is_empty();
            let then = tr!(catalog, "paths-cannot-move");
            let longer = has_disks.then(|| tr!(catalog, "clauses", first = title.as_str(), then));
            longer.into_iter().chain([title]).collect()
        }
        ProblemDetail::CheckFailed(why) => vec![failed_check_title(catalog, cause, why)],
        ProblemDetail::Lost(_) => {
            let nodes = phrases::list_first(catalog, cause.names(), 3);
            let nodes = nodes.as_str();
            vec![
                tr!(catalog, "lost-title", nodes),
                tr!(catalog, "lost-title-short", nodes),
            ]
        }
        ProblemDetail::Iscsi(fault) => iscsi_disk_lists(catalog, cause)
            .map(|disks| match fault {
                IscsiFault::Unserved(_) => tr!(
                    catalog,
                    "iscsi-unserved-title",
                    disks,
                    number = cause.entities.len()
                ),
                IscsiFault::Forgotten => tr!(catalog, "iscsi-forgotten-title", disks),
                IscsiFault::Leaderless => tr!(catalog, "iscsi-leaderless-title", disks),
                IscsiFault::FewPaths(_) => tr!(catalog, "iscsi-few-paths-title", disks),
                IscsiFault::FencingOff => tr!(catalog, "fencing-off-title"),
            })
            .into(),
    }
}

/// Adds to the title what sets these OSDs apart from any that are down.
fn with_cause(catalog: &Catalog, cause: &CauseGroup<'_>, title: String) -> String {
    let mut osds = cause.entities.iter().chain(&cause.osds);
    // A node does not fail because one of its disks has.
    let is_of_disk = |(_, osd): &&ProblemRef<'_>| osd.cause.disk_error.is_some();
    let number = cause.entities.iter().filter(is_of_disk).count();
    if number == cause.entities.len() {
        tr!(catalog, "title-disk-error", title)
    } else if osds.any(|(_, it)| it.maintenance == Some(MaintenanceStage::Failed)) {
        tr!(catalog, "title-not-back", title)
    } else if number > 0 {
        tr!(catalog, "title-some-disk-errors", title, number)
    } else {
        title
    }
}

/// Returns the names in a long and a short form, for example `a, b, c` and `a and 2 more`.
fn name_lists(catalog: &Catalog, cause: &CauseGroup<'_>) -> [String; 2] {
    let names = cause.names();
    let most = if names.len() > MAX_NAMES {
        1
    } else {
        MAX_NAMES
    };
    [most, 1].map(|most| phrases::list_first(catalog, &names, most))
}

fn with_names(catalog: &Catalog, what: String, cause: &CauseGroup<'_>) -> Vec<String> {
    let [all, first] = name_lists(catalog, cause).map(|names| {
        let what = what.as_str();
        tr!(catalog, "title-names", what, names)
    });
    vec![all, first, what]
}

pub(super) fn iscsi_disk_lists(catalog: &Catalog, cause: &CauseGroup<'_>) -> [String; 2] {
    let ids = cause.names();
    [MAX_NAMES, 0].map(|most| phrases::list_iscsi_disks(catalog, &ids, most))
}

fn nodes_down_title(catalog: &Catalog, cluster: &Cluster, cause: &CauseGroup<'_>) -> String {
    let number = cause.entities.len();
    let total = cluster
        .checks
        .get(&CheckName::Nodes)
        .map_or(0, |nodes| nodes.total);
    if number > 1 && number > total / 2 && total > 0 {
        let alone = may_be_isolated(cluster).selector();
        tr!(catalog, "majority-down-title", number, total, alone)
    } else if let Some(domains) = domains_down_title(catalog, cluster, cause) {
        tr!(catalog, "domains-down-title", domains)
    } else {
        tr!(catalog, "nodes-down-title", number)
    }
}

/// Returns the racks or other failure domains that are completely down, for example `rack r1`.
/// Returns `None` if the problem also affects machines outside them.
pub(crate) fn domains_down_title(
    catalog: &Catalog,
    cluster: &Cluster,
    cause: &CauseGroup<'_>,
) -> Option<String> {
    let nodes: BTreeSet<&Name> = cause
        .entities
        .iter()
        .filter_map(|(entity, _)| entity.node())
        .collect();
    let domains = cluster.topology.domains_down(|host| {
        if nodes.is_empty() {
            host.up == 0
        } else {
            // Ceph may not have noticed yet that the OSDs of these nodes are down, or may not
            // answer.
            host.node.as_ref().is_some_and(|node| nodes.contains(node))
        }
    });
    let in_domains: BTreeSet<&Name> = domains.values().flatten().copied().collect();
    let machines: BTreeSet<&Name> = cause
        .entities
        .iter()
        .filter_map(|(_, problem)| problem.machine.as_ref())
        .collect();
    let names = domains.keys().map(|domain| {
        format!(
            "{} {}",
            sanitize_name(&domain.kind),
            sanitize_name(&domain.name)
        )
    });
    let is_all = !machines.is_empty() && machines == in_domains;
    is_all.then(|| phrases::list_first(catalog, names, 3))
}

/// Returns whether the other nodes may only seem to be down, because this node has lost its
/// network.
pub(crate) fn may_be_isolated(cluster: &Cluster) -> bool {
    cluster.leaderless.is_some() && may_have_lost_network(cluster)
}

/// Returns whether this node may have lost its network. The signs are that it reaches no monitor,
/// or that neither Ceph nor a leader of Consul answers.
pub(crate) fn may_have_lost_network(cluster: &Cluster) -> bool {
    match cluster.assessment().pool_access() {
        ClientAccess::NoMonitor => true,
        // Only a monitor can have said that there is no manager.
        ClientAccess::Unknown => cluster.leaderless.is_some() && !cluster.has_no_manager(),
        _ => false,
    }
}

fn osds_down_titles(catalog: &Catalog, cluster: &Cluster, cause: &CauseGroup<'_>) -> Vec<String> {
    let number = cause.entities.len();
    if let Some(domains) = domains_down_title(catalog, cluster, cause) {
        return vec![tr!(catalog, "osds-of-domains-down-title", number, domains)];
    }
    let hosts = phrases::hosts_of(catalog, &cause.entities);
    let [on_hosts, on_many] = [MAX_NAMES, 0].map(|most| {
        let place = phrases::list_hosts(catalog, &hosts, most);
        tr!(catalog, "osds-down-title", number, place)
    });
    // After the count, "osd.2 and 4 more" would read like further OSDs.
    let [names, _] = name_lists(catalog, cause);
    let named =
        (number <= MAX_NAMES).then(|| tr!(catalog, "title-names", what = on_hosts.as_str(), names));
    let shortest = match hosts.len() {
        1 => tr!(catalog, "counted-osds-down-title", number),
        _ => on_many,
    };
    named.into_iter().chain([on_hosts, shortest]).collect()
}

fn full_titles(catalog: &Catalog, cluster: &Cluster, cause: &CauseGroup<'_>) -> Vec<String> {
    let mut worst_first = cause.entities.clone();
    worst_first
        .sort_by_key(|(entity, it)| Reverse((**entity == Entity::Full, it.detail.severity())));
    // The average says little beside a full OSD.
    if cause.full_osds().is_some() {
        worst_first.truncate(1);
    }
    let titles: Vec<String> = worst_first
        .iter()
        .filter_map(|(entity, problem)| match &problem.detail {
            ProblemDetail::Full(fullness) => Some(describe_fullness(catalog, entity, fullness)),
            ProblemDetail::Storage(reading) => {
                let class = cluster.storage_of(entity).and_then(|(class, _)| class);
                Some(phrases::storage_title(catalog, class, reading))
            }
            _ => None,
        })
        .collect();
    let all = titles.join(&tr!(catalog, "note-separator"));
    let first = titles.into_iter().take(1);
    [all].into_iter().chain(first).collect()
}

pub(super) fn failed_check_title(
    catalog: &Catalog,
    cause: &CauseGroup<'_>,
    why: &CheckError,
) -> String {
    match why.kind() {
        CheckErrorKind::NoMonitor => tr!(catalog, "no-monitor-title"),
        CheckErrorKind::NoManager => tr!(catalog, "no-manager-title"),
        CheckErrorKind::DeafManager => tr!(catalog, "deaf-manager-title"),
        CheckErrorKind::NoOsdUp => tr!(catalog, "no-osd-title"),
        CheckErrorKind::LostKeys => tr!(catalog, "lost-keys-title"),
        CheckErrorKind::Other => {
            let checks = phrases::list_checks(catalog, &cause.entities);
            tr!(catalog, "unseen-title", checks)
        }
    }
}

/// Returns alternative titles that say what has recovered, the most detailed first. For example,
/// `node5 is up again`.
pub(super) fn recovery_titles(
    catalog: &Catalog,
    cluster: &Cluster,
    cause: &CauseGroup<'_>,
) -> Vec<String> {
    let is_removed = cause.problem.is_removed();
    if let Entity::Gateways(kind) = cause.entity {
        let what = tr!(catalog, "gateways", kind = kind.as_str(), number = 2);
        return vec![tr!(
            catalog,
            "gateways-again",
            what,
            removed = is_removed.selector()
        )];
    }
    let (what, of): (&str, Vec<String>) = match (&cause.problem.detail, cause.entity) {
        (ProblemDetail::Storage(_) | ProblemDetail::Full(_), _) => {
            if let Some(again) = storage_recovery_title(catalog, cluster, cause) {
                return vec![again];
            }
            let is_some_left = cluster.active(Category::Capacity).next().is_some();
            match cause.entity {
                _ if !is_some_left => ("room", vec![String::new()]),
                Entity::Pool(pool) | Entity::Quota(pool) => {
                    ("pool", vec![phrases::quote_word(catalog, pool)])
                }
                Entity::Full => ("full", vec![String::new()]),
                Entity::BackfillFull => ("very", vec![String::new()]),
                Entity::NearlyFull => ("nearly", vec![String::new()]),
                _ => ("report", cause_titles(catalog, cluster, cause)),
            }
        }
        (ProblemDetail::Filling(_), entity) => {
            let pool = entity.filling_pool();
            let grows = pool.is_some_and(|it| cluster.rises.fillings.contains_key(it));
            let names = pool.iter().map(|it| phrases::quote_word(catalog, it));
            (if grows { "time" } else { "growth" }, names.collect())
        }
        (ProblemDetail::Node(_) | ProblemDetail::Osd(_), _) => {
            let what = if is_removed { "removed" } else { "up" };
            (what, name_lists(catalog, cause).into())
        }
        (_, Entity::Disk(disk)) => ("disk", vec![disk.to_string()]),
        (ProblemDetail::Iscsi(fault), _) if is_removed && fault.is_outage() => {
            ("stopped", iscsi_disk_lists(catalog, cause).into())
        }
        _ if is_removed => ("report", cause_titles(catalog, cluster, cause)),
        (ProblemDetail::Health(finding), _)
            if matches!(finding.effect, Some(Effect::Monitors { .. })) =>
        {
            ("quorum", vec![String::new()])
        }
        (ProblemDetail::Health(_), _) => return good_news_of_finding(catalog, cluster, cause),
        (ProblemDetail::CheckFailed(_), Entity::ConsulLeader) => ("leader", vec![String::new()]),
        (ProblemDetail::CheckFailed(_), Entity::ConsulWrites) => ("writes", vec![String::new()]),
        (ProblemDetail::CheckFailed(why), _) => {
            let what = match why.kind() {
                CheckErrorKind::NoMonitor => "monitors",
                CheckErrorKind::NoManager => "manager",
                CheckErrorKind::DeafManager => "hears",
                CheckErrorKind::LostKeys => "keys",
                CheckErrorKind::NoOsdUp | CheckErrorKind::Other => "checks",
            };
            (what, vec![phrases::list_checks(catalog, &cause.entities)])
        }
        (ProblemDetail::Lost(_), _) => ("lost", name_lists(catalog, cause).into()),
        (ProblemDetail::Iscsi(fault), _) => {
            let what = match fault {
                IscsiFault::FencingOff => "fencing",
                IscsiFault::FewPaths(_) => "paths",
                _ => "served",
            };
            (what, iscsi_disk_lists(catalog, cause).into())
        }
    };
    let number = cause.entities.len();
    of.into_iter()
        .map(|names| tr!(catalog, "again", what, number, names))
        .collect()
}

/// Returns the [`recovery_titles`] for a subject, where the good news must come first: a lock
/// screen shows only the beginning.
fn solved_titles(catalog: &Catalog, cluster: &Cluster, cause: &CauseGroup<'_>) -> Vec<String> {
    let has_words_of_its_own = matches!(cause.entity, Entity::Gateways(_))
        || cause.problem.detail.is_of_missing_monitors();
    if cause.problem.detail.finding().is_none()
        || has_words_of_its_own
        || cause.problem.is_removed()
    {
        return recovery_titles(catalog, cluster, cause);
    }
    let titles = good_news_of_finding(catalog, cluster, cause).into_iter();
    titles
        .map(|title| tr!(catalog, "solved-title", title))
        .collect()
}

/// Returns what the end of a health check means, the most telling first. Promises nothing that
/// another health check or a doubt about clients contradicts.
fn good_news_of_finding(
    catalog: &Catalog,
    cluster: &Cluster,
    cause: &CauseGroup<'_>,
) -> Vec<String> {
    let (row, ended) = (cause.row(), cause.problem.detail.effect());
    let lasting = || {
        cluster
            .active(Category::Health)
            .filter(|(it, _)| *it != cause.entity)
    };
    let is_in_doubt = cluster
        .assessment()
        .doubts()
        .any(|it| it.topic == Topic::Outage);
    let has_like_effect = ended.is_some() && lasting().any(|(_, it)| it.detail.effect() == ended);
    let effect = match (cause.restriction(), ended) {
        (Some(Restriction::Paused | Restriction::WritesPaused), _) => Some("Paused"),
        _ if has_like_effect || row.is_some_and(|it| it.hangs_after.is_some()) => None,
        (_, Some(it)) if it.harm() >= Harm::Waiting && is_in_doubt => None,
        (_, Some(it)) if it.is_symptom() || it == Effect::Damaged => Some(it.selector()),
        _ => None,
    };
    let of_effect = effect.map(|effect| tr!(catalog, "solved-effect", effect));
    let title = row.and_then(|it| it.title);
    let has_like_title = title.is_some()
        && lasting().any(|(entity, it)| {
            it.detail
                .finding()
                .and_then(|found| found.row(entity)?.title)
                == title
        });
    let own_kind = title.or(ended
        .map(Effect::selector)
        .filter(|_| !has_like_effect || cause.entity.is_contact()));
    let name = cause.entity.to_string();
    // Ceph may drop its lesser warnings about a file system when that fails.
    let is_outdone = cause.restriction().is_none()
        && cause
            .entity
            .health_code()
            .is_some_and(codes::is_of_file_systems)
        && cluster.assessment().consequences.file_system().is_some();
    let kinds =
        [own_kind.filter(|_| !has_like_title && !is_outdone), None].map(|it| it.unwrap_or("other"));
    let of_kind = kinds.map(|kind| tr!(catalog, "solved-finding", kind, name = name.as_str()));
    of_effect.into_iter().chain(of_kind).collect()
}

/// Returns, for example, `storage back to 57 % (below 60 %)`.
fn storage_recovery_title(
    catalog: &Catalog,
    cluster: &Cluster,
    cause: &CauseGroup<'_>,
) -> Option<String> {
    let mut entities = cause.entities.iter();
    let (class, reading) = entities.find_map(|(entity, _)| cluster.storage_of(entity))?;
    let storage = phrases::storage_name(catalog, class);
    let percent = phrases::format_percent(catalog, reading);
    let limit = phrases::format_threshold(catalog, reading.warn_percent);
    Some(tr!(catalog, "storage-again", storage, percent, limit))
}

/// Returns alternative headlines for a mail that reports a recovery while other problems continue.
/// If nodes or OSDs are up again, the first headline also names them.
fn reminder_headlines(notification: &Notification<'_>, catalog: &Catalog) -> Vec<String> {
    let over = CauseGroup::group(&notification.diff.resolved);
    // While it is urgent, a subject that ends with good news would send the reader back to bed.
    let up = recovered_cause(&over).filter(|_| notification.urgency() < Urgency::Now);
    let names = up.map(|up| phrases::list_first(catalog, up.names(), 2));
    let still = alert_headlines(notification, catalog).into_iter();
    let still: Vec<String> = still
        .map(|title| tr!(catalog, "title-still", title))
        .collect();
    still
        .iter()
        .filter_map(|title| {
            let names = names.as_deref()?;
            Some(tr!(catalog, "back-title", title, names))
        })
        .chain(still.iter().cloned())
        .collect()
}

/// Returns alternative headlines for a mail that takes back "now" while the incident goes on.
fn relief_headlines(notification: &Notification<'_>, catalog: &Catalog) -> Vec<String> {
    let is_any_left = notification.diff.active().next().is_some();
    let left = alert_headlines(notification, catalog)
        .into_iter()
        .filter(|_| is_any_left);
    // The end of a rise is what its reader waits for, and the storage is still as full.
    let mut ended: Vec<ProblemRef<'_>> = notification.diff.all().collect();
    ended.retain(|(_, it)| !it.is_active() && it.detail.filling().is_some());
    let has_had_full = notification.diff.all().any(|(it, _)| *it == Entity::Full);
    let stopped = CauseGroup::group(&ended)
        .into_iter()
        .filter(|_| !has_had_full);
    let stopped = stopped.flat_map(|it| recovery_titles(catalog, notification.cluster, &it));
    let what = tr!(catalog, "relief-title");
    stopped
        .map(|names| tr!(catalog, "title-names", what = what.as_str(), names))
        .chain(left.map(|title| tr!(catalog, "relief-title-still", title)))
        .chain([tr!(catalog, "relief-title-served")])
        .collect()
}

/// Returns the first nodes or OSDs that are up again. Leaves out those that were removed from the
/// cluster.
fn recovered_cause<'a, 'c>(over: &'a [CauseGroup<'c>]) -> Option<&'a CauseGroup<'c>> {
    over.iter()
        .filter(|cause| !cause.problem.is_removed())
        .find(|cause| cause.entity.is_node_or_osd())
}

/// Returns the shortest title of the other topic, if that is urgent.
fn urgent_elsewhere(notification: &Notification<'_>, catalog: &Catalog) -> Option<String> {
    let cluster = notification.cluster;
    let topic = Topic::ALL.into_iter().find(|it| {
        *it != notification.queued.topic() && cluster.assessment().urgency_from(*it) == Urgency::Now
    })?;
    let problems: Vec<ProblemRef<'_>> = cluster.topic(topic)?.active().collect();
    match CauseGroup::group(&problems)
        .iter()
        .find(|it| it.gives_the_urgency(cluster))
    {
        Some(urgent) => cause_titles(catalog, cluster, urgent).pop(),
        None => active_headlines(catalog, cluster, &[], &problems).pop(),
    }
}

fn all_clear_headlines(notification: &Notification<'_>, catalog: &Catalog) -> Vec<String> {
    let diff = &notification.diff;
    let cluster = notification.cluster;
    let (lasting, resting) = partition_active(&diff.eased);
    let eased = match CauseGroup::group(&lasting).first() {
        Some(cause) => Some(cause_titles(catalog, cluster, cause)),
        None => CauseGroup::group(&resting)
            .first()
            .map(|it| recovery_titles(catalog, cluster, it)),
    };
    if let Some(titles) = eased {
        return titles
            .into_iter()
            .map(|title| tr!(catalog, "eased-title", title))
            .collect();
    }
    let over = CauseGroup::group(&diff.resolved);
    let mut left = pending_problems(cluster);
    let is_any_down = left.iter().any(|(_, it)| it.detail.finding().is_none());
    left.extend(diff.active());
    let number = CauseGroup::group(&left).len();
    let up = recovered_cause(&over)
        .filter(|_| !is_any_down && !notification.is_resolved_before_first_mail());
    let all = up.map(|up| phrases::check_name(catalog, up.entity.check()));
    let all = all.map(|what| tr!(catalog, "all-again", what)).into_iter();
    let first = CauseGroup::leading(&over).into_iter();
    let titles = all.chain(first.flat_map(|cause| solved_titles(catalog, cluster, cause)));
    // Good news alone would send the reader back to bed.
    if let Some(urgent) = urgent_elsewhere(notification, catalog) {
        let then = tr!(catalog, "title-still", title = urgent);
        let separator = tr!(catalog, "note-separator");
        let both = titles.chain([tr!(catalog, "heading-over")]);
        return both.map(|it| format!("{it}{separator}{then}")).collect();
    }
    let is_open = |topic| {
        cluster
            .topic(topic)
            .is_some_and(|it| it.active().next().is_some())
    };
    // Only an event has expired, which says nothing about the other topic.
    if number == 0 && over.is_empty() && Topic::ALL.into_iter().any(is_open) {
        return vec![tr!(catalog, "heading-over")];
    }
    if number == 0 {
        // A check that was muted is not well, so its title is cut instead.
        let is_muted =
            |it: &CauseGroup<'_>| it.problem.is_removed() && it.entity.health_code().is_some();
        let all_well = (!over.first().is_some_and(is_muted)).then(|| tr!(catalog, "all-well"));
        return titles.chain(all_well).collect();
    }
    titles
        .chain([tr!(catalog, "heading-over")])
        .map(|title| tr!(catalog, "title-and-rest", title, number))
        .collect()
}
