//! Chooses the fault that a one-line summary is about, and the consequence that it names.

use super::groups::{CauseGroup, Kind, is_included, partition_active};
use super::stages;
use crate::config::Severity;
use crate::facts::GatewayKind;
use crate::monitor::assessment::statement::Clients;
use crate::monitor::cluster::Cluster;
use crate::monitor::effect::Restriction;
use crate::monitor::harm::{Harm, HarmKind, Urgency};
use crate::monitor::problems::entity::{Entity, Name};
use crate::monitor::timing::FOLLOW_UP_HOLD;
use crate::monitor::{Category, Topic, age};
use crate::notify::diff::ProblemRef;

pub(crate) struct Headline<'a> {
    /// The most serious new fault, or a known one if none is new.
    pub main: CauseGroup<'a>,
    pub is_news: bool,
    pub consequence: Option<(Consequence<'a>, Link)>,
    /// The other faults, without their symptoms.
    pub others: Vec<CauseGroup<'a>>,
    /// The one of `others` that is the reason for the urgency, or must be mended first.
    pub more_urgent: Option<CauseGroup<'a>>,
}

/// What clients or data suffer, beyond what the title of the main fault says.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) enum Consequence<'a> {
    DataStranded,
    NoMonitor,
    NoConsulLeader,
    MonitorsDown { down: usize, all: usize },
    FileSystem(Restriction),
    NoGateway(GatewayKind),
    IscsiUnreachable(&'a [Name]),
    Paused,
    NothingReachable,
    PerhapsBlocked,
    Other(Harm),
}

/// How a consequence relates to the main fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Link {
    /// Clients suffer because these nodes or OSDs are down.
    Caused,
    /// Clients suffer for another reason, which matters more than the main fault.
    Overshadows,
    /// Clients do not suffer, and the main fault cannot be the reason.
    Unrelated,
    Accompanies,
}

/// The active problems, divided into the main fault and the others.
pub(super) struct Ranking<'a> {
    pub main: CauseGroup<'a>,
    new: Vec<CauseGroup<'a>>,
    others: Vec<CauseGroup<'a>>,
}

impl<'a> Ranking<'a> {
    /// Returns `None` if all of these problems have just disappeared.
    pub(super) fn of(new: &[ProblemRef<'a>], unresolved: &[ProblemRef<'a>]) -> Option<Self> {
        let (mut active, _) = partition_active(unresolved);
        // What is acknowledged does not lead, but an outage is counted in full.
        let open = || active.iter().filter(|(_, it)| !it.is_acknowledged());
        let is_outage =
            open().any(|(entity, it)| entity.is_node_or_osd() || it.detail.is_symptom());
        if open().next().is_some() {
            active.retain(|(entity, it)| {
                !it.is_acknowledged() || (is_outage && entity.is_node_or_osd())
            });
        }
        // Once no monitor answers, Ceph's last count of the missing ones is out of date.
        let is_silent = active
            .iter()
            .any(|(_, it)| it.detail.is_of_silent_monitors());
        let is_current =
            |(_, it): &ProblemRef<'_>| !(is_silent && it.detail.is_of_missing_monitors());
        let (mut new, _) = partition_active(new);
        new.retain(is_current);
        active.retain(is_current);
        // News that follows from a known problem would sound milder than the last mail.
        let have_nodes_ended_quorum = is_silent && active.iter().any(|(it, _)| it.node().is_some());
        let is_milder = |(entity, news): &ProblemRef<'_>| {
            let effect = news.detail.effect();
            let mut worse = active.clone();
            worse.retain(|(_, it)| effect.is_none() || it.detail.effect() != effect);
            is_included(entity, &worse)
        };
        new.retain(|it| match it.0 {
            Entity::ConsulLeader => !have_nodes_ended_quorum,
            // There may be thousands of these, and no problem implies one.
            Entity::Osd(_) | Entity::Node(_) => true,
            _ => !is_milder(it),
        });
        let mut all = CauseGroup::group(&active);
        let new = CauseGroup::group(&new);
        // A symptom leads only if no failure explains it, and a mere warning only if nothing harms.
        let is_harmed = all.iter().any(|it| it.is_symptom() && !it.is_background());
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
        Some(Ranking {
            main,
            new,
            others: all,
        })
    }
}

impl<'a> Headline<'a> {
    /// Returns `None` if all of these problems have just disappeared.
    pub(crate) fn of(
        cluster: &'a Cluster,
        new: &[ProblemRef<'a>],
        unresolved: &[ProblemRef<'a>],
    ) -> Option<Self> {
        let Ranking {
            main,
            new,
            mut others,
        } = Ranking::of(new, unresolved)?;
        // The limits that a growing pool has passed are no further problems.
        if main.entity.filling_pool().is_some() {
            let is_covered = |(entity, limit): &ProblemRef<'_>| {
                stages::covers(
                    cluster,
                    (main.entity, &main.problem.detail),
                    (entity, &limit.detail),
                )
            };
            others.retain(|it| !it.entities.iter().all(is_covered));
        }
        let consequence =
            Consequence::of(cluster, &main, &new).map(|it| (it, Link::of(cluster, &main)));
        if let Some((_, link)) = consequence {
            others.retain(
                |other| match main.assessment(cluster).newest_harm_to_clients() {
                    Some(Clients::NoGateway { kind, .. }) => {
                        *other.entity != Entity::Gateways(*kind)
                    }
                    Some(Clients::IscsiUnreachable(_)) | None if link == Link::Overshadows => {
                        !matches!(other.entity, Entity::IscsiDisk(_) | Entity::ConsulLeader)
                    }
                    _ => true,
                },
            );
        }
        Some(Headline {
            is_news: new.iter().any(|it| it.entity == main.entity),
            more_urgent: more_urgent(cluster, &main, &others),
            main,
            consequence,
            others,
        })
    }
}

fn more_urgent<'a>(
    cluster: &Cluster,
    main: &CauseGroup<'_>,
    others: &[CauseGroup<'a>],
) -> Option<CauseGroup<'a>> {
    // A warning that has lasted for weeks must not push the news aside.
    let is_now = main.assessment(cluster).urgency() == Urgency::Now;
    let urgent = others.iter().find(|fault| {
        (is_now || fault.problem.detail.is_of_missing_monitors())
            && fault.gives_the_urgency(cluster)
    });
    let is_repaired_later = !is_now && main.is_of_damage();
    let down = others
        .iter()
        .find(|it| is_repaired_later && it.entity.is_node_or_osd());
    urgent.or(down).cloned()
}

impl Link {
    fn of(cluster: &Cluster, main: &CauseGroup<'_>) -> Link {
        match main.assessment(cluster).newest_harm_to_clients() {
            _ if main.is_beside_the_harm(cluster) => Link::Overshadows,
            // A monitor or Consul does not keep Ceph from restoring copies.
            None if main.is_bystander() => Link::Unrelated,
            Some(_) if main.entity.is_node_or_osd() => Link::Caused,
            _ => Link::Accompanies,
        }
    }
}

impl<'a> Consequence<'a> {
    /// Returns `None` if clients and data are not affected, if the title of `main` already says how,
    /// or if `main` is about full storage.
    pub(crate) fn of(
        cluster: &'a Cluster,
        main: &CauseGroup<'_>,
        new: &[CauseGroup<'_>],
    ) -> Option<Self> {
        let assessment = main.assessment(cluster);
        let is_stranded = assessment.consequences.stranded_groups > 0;
        if main.is_of_pools() && is_stranded {
            return Some(Consequence::DataStranded);
        }
        let is_lost_service = match (main.entity, main.kind()) {
            (_, Kind::Iscsi(fault)) => fault.is_outage(),
            (Entity::Gateways(_), _) => {
                main.problem.detail.severity() == Severity::Critical
                    && !new.iter().any(CauseGroup::is_symptom)
            }
            _ => false,
        };
        if main.is_symptom() || is_lost_service || main.entity.topic() == Topic::Capacity {
            return None;
        }
        if assessment.has_no_monitor() {
            return Some(Consequence::NoMonitor);
        }
        let Some(harm) = assessment.newest_harm_to_clients() else {
            return Consequence::while_clients_work(cluster, main);
        };
        Some(match harm {
            Clients::FileSystem(state) => Consequence::FileSystem(*state),
            Clients::NoGateway { kind, .. } if *main.entity != Entity::Gateways(*kind) => {
                Consequence::NoGateway(*kind)
            }
            Clients::IscsiUnreachable(disks) => Consequence::IscsiUnreachable(disks),
            Clients::Paused => Consequence::Paused,
            Clients::ReachNothing => Consequence::NothingReachable,
            Clients::WereBlocked(_) => Consequence::PerhapsBlocked,
            Clients::Blocked(_) if is_stranded => Consequence::DataStranded,
            _ => Consequence::Other(harm.harm()),
        })
    }

    /// What one more failure would do stays out of a subject, because it would get people out of bed.
    fn while_clients_work(cluster: &Cluster, main: &CauseGroup<'_>) -> Option<Self> {
        let assessment = main.assessment(cluster);
        if assessment.has_harm(HarmKind::IscsiEnding) && main.is_beside_the_harm(cluster) {
            return Some(Consequence::NoConsulLeader);
        }
        if assessment.has_harm(HarmKind::LastMonitor) {
            let monitors = cluster.situation().monitors();
            let (down, all) = (monitors.missing.len(), monitors.members.len());
            let has_own_title = cluster
                .active(Category::Health)
                .any(|(_, it)| it.is_announced() && it.detail.is_of_missing_monitors());
            return (main.entity.is_node_or_osd() && !has_own_title && (1..all).contains(&down))
                .then_some(Consequence::MonitorsDown { down, all });
        }
        let (since, now) = assessment
            .repair_stuck_since()
            .zip(cluster.last_evaluated)?;
        (age(since, now) >= FOLLOW_UP_HOLD).then_some(Consequence::Other(Harm::Copies))
    }
}
