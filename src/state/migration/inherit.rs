//! Fills in what the older releases of version 6 did not store, so that an upgrade repeats no alert,
//! loses no acknowledgement, and leaves no page open. That needs the assessment, so it follows the
//! loading. The converted document shows what was missing.

use serde_json::Value;

use super::json::items;
use super::version_6::{is_webhook, keys_by_severity};
use crate::config::{CheckName, Severity};
use crate::monitor::Topic;
use crate::monitor::acknowledging::AckRequest;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::{HarmKind, HarmLevel, Harms, Objects, Urgency};
use crate::monitor::problems::ack::Ack;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::incident::Incident;
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::silence::Silence;
use crate::notify::receivers::open_alerts::OpenAlerts;
use crate::notify::told::{LastNotified, Report, Wakefulness};
use crate::state::State;
use crate::state::admin_changes::AdminAction;
use crate::stored::is_default;

pub(super) fn fill_in(state: &mut State, document: &Value) {
    let recorded = (state.changes.iter_mut()).filter_map(|change| match &mut change.action {
        AdminAction::Silence(silence) => Some(silence),
        _ => None,
    });
    let silences = state.cluster.work.silences.iter_mut().chain(recorded);
    silences.filter(|it| it.key == 0).for_each(Silence::set_key);
    if document["cluster"]["harm"]["acknowledged"].is_null() {
        acknowledge_harms(&mut state.cluster);
    }
    forget_gateways(
        &mut state.cluster,
        &document["cluster"]["topics"]["outage"]["problems"],
    );
    let cluster = &state.cluster;
    for (to, topic, told) in state.notified.iter_mut() {
        let stored = &document["notified"][to][topic.to_string()]["said"];
        complete_report(&mut told.said, stored, cluster);
        if let Some(incident) = cluster.topic(topic).and_then(|it| it.incident.as_ref())
            && told.has_open_alert()
            && is_default(&told.said.open_alerts)
            && is_webhook(to)
        {
            told.said.open_alerts = open_alerts(told, topic, incident, stored["harm"].is_null());
        }
    }
    for (mail, stored) in state.queue.0.iter_mut().zip(items(&document["queue"])) {
        if let Some(sent) = &mut mail.unconfirmed {
            let said = &stored["unconfirmed"]["said"];
            complete_report(&mut sent.said, said, cluster);
        }
    }
}

/// The worst harm of a mail is stored from 1.2 on, its answers from 1.4, and all its harms from 1.5.
fn complete_report(said: &mut Report, stored: &Value, cluster: &Cluster) {
    let Report {
        listed,
        severity,
        harm,
        harms,
        answers,
        ..
    } = said;
    let was_calm = answers.wakefulness.is_calm();
    if stored["answers"].is_null() {
        let is_urgent = *harm >= HarmLevel::Soon;
        answers.wakefulness = Wakefulness::new(is_urgent, !is_urgent);
    }
    if stored["harm"].is_null() && *severity == Some(Severity::Critical) {
        *harm = HarmLevel::Unreachable;
    }
    if !stored["harms"].is_null() {
        return;
    }
    // Without a manager, only the check of the capacity fails.
    let checks = [CheckName::Osds, CheckName::Health].map(Entity::Check);
    let knows_of_monitors = checks.iter().any(|it| listed.contains(it));
    // The mail is taken to have had each present harm that is no worse than its worst.
    let earlier = cluster
        .assessment()
        .harms()
        .filter(|(kind, it)| match kind {
            HarmKind::NoMonitor => knows_of_monitors,
            _ if was_calm && it.statement.urgency() == Urgency::Now => false,
            _ => it.topic == Topic::Capacity || it.statement.harm() <= *harm,
        });
    *harms = earlier.flat_map(|(kind, _)| kind.with_implied()).collect();
    // Up to 1.0, neither the effect of a health check nor the impact of a failed check was stored, so
    // the assessment does not know them yet.
    if stored["harm"].is_null() && *harm > HarmLevel::None {
        let is_unrated = |(it, _): &(Entity, _)| it.health_code().is_some() || it.is_check();
        harms.extend(listed.iter().any(is_unrated).then_some(HarmKind::Problem));
        let mut failed = checks.iter().filter_map(|it| cluster.problem(it));
        let were_silent = knows_of_monitors && failed.any(|it| it.detail.is_of_silent_monitors());
        harms.extend(were_silent.then_some(HarmKind::NoMonitor));
    }
}

/// Returns the alerts that a release up to 1.2 has left open. Up to 1.1, each check was raised under
/// an id of its own.
fn open_alerts(
    told: &LastNotified,
    topic: Topic,
    incident: &Incident,
    is_per_check: bool,
) -> OpenAlerts {
    let id_of = |category| {
        if is_per_check {
            incident.id_of(category)
        } else {
            incident.id.clone()
        }
    };
    let mut open = OpenAlerts::default();
    open.checks
        .extend(told.said.listed.categories().map(|it| (it, id_of(it))));
    let of_checks = open.checks.values().filter(|_| is_per_check);
    // 1.2 may have continued a thread that has the name of a check.
    let thread =
        (told.thread_incident()).filter(|id| is_per_check || !id.starts_with(&topic.to_string()));
    let paged = of_checks.map(String::as_str).chain(thread);
    open.unnumbered_pages = paged.flat_map(keys_by_severity).collect();
    open
}

/// Up to 1.5, an acknowledgement had no harms, and covered those that began before it.
fn acknowledge_harms(cluster: &mut Cluster) {
    for topic in Topic::all() {
        let last = cluster.last_ack(topic).map(|record| record.ack.clone());
        if let Some(ack) = &last {
            let harms = harms_before(cluster, topic, ack);
            cluster.harm.table.assume(&harms, ack.at);
            cluster.acknowledge(AckRequest {
                topic,
                ack,
                until: None,
                is_named: &|_| false,
                harms: &harms,
                keeps_authors: false,
                // A revision is a time in milliseconds.
                revision: u64::try_from(ack.at.as_millisecond()).unwrap_or(0),
            });
        }
        let open = cluster.assessment().unsuppressed().reasons().into_iter();
        let urgent = open.filter(|it| it.topic == topic && it.is_urgent());
        let since = urgent.filter_map(|it| it.since).min();
        if let Some(incident) = cluster.incident_mut(topic) {
            let earliest = last.map_or(incident.began, |it| it.at);
            incident.called = incident.called.or(since.map(|it| it.max(earliest)));
        }
    }
}

fn harms_before(cluster: &Cluster, topic: Topic, ack: &Ack) -> Harms {
    let is_named = |it: &Problem| it.is_acknowledged_by_name() || it.detail.is_symptom();
    let harms = cluster.harms_caused_by(topic, |it| cluster.problem(it).is_some_and(is_named));
    let was_there = |kind| {
        cluster
            .harm
            .table
            .get(kind)
            .is_none_or(|it| it.since <= ack.at)
    };
    // A full OSD took the acknowledgement off the refused writes, but not off each quota.
    let quotas = (cluster.reached_quotas())
        .filter(|(_, it)| topic == Topic::Capacity && it.is_acknowledged_by_name())
        .map(|(name, _)| (HarmKind::PoolsFull, Objects::new(1, [name])));
    let all = harms.iter().chain(quotas);
    all.filter(|(kind, _)| was_there(*kind)).collect()
}

/// `ack health` marked the problem of missing gateways, and the next pass stopped expecting them.
fn forget_gateways(cluster: &mut Cluster, problems: &Value) {
    let marked = items(problems).filter(|it| it[1]["is_given_up"] == true);
    for entity in marked.filter_map(|it| serde_json::from_value(it[0].clone()).ok()) {
        if let Entity::Gateways(kind) = entity
            && cluster
                .problem(&entity)
                .is_some_and(Problem::is_acknowledged_by_name)
            && let Some(service) = cluster.services.gateways.get_mut(&kind)
        {
            for gateway in service.missing().cloned().collect::<Vec<_>>() {
                service.forget(&gateway, jiff::Timestamp::MAX);
            }
        }
    }
}
