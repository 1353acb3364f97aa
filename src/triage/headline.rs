//! Takes from the agenda what a subject or a one-line summary names.

use super::agenda::Purpose;
use super::groups::{CauseGroup, Kind};
use super::outline::Outline;
use crate::config::Severity;
use crate::facts::GatewayKind;
use crate::monitor::assessment::Assessment;
use crate::monitor::assessment::statement::Clients;
use crate::monitor::cluster::Cluster;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::{HarmKind, HarmLevel, Urgency};
use crate::monitor::problems::entity::Entity;
use crate::monitor::{Category, Topic, age};
use crate::text::name::Name;
use crate::timing::FOLLOW_UP_HOLD;

pub(crate) struct Headline<'a> {
    /// The first fault of the agenda, or the reason to get up if no fault accounts for that.
    pub lead: Clause<'a>,
    /// The news, or else the second fault.
    pub next: Option<Clause<'a>>,
    /// The number of further faults.
    pub omitted: usize,
}

#[derive(Default)]
pub(crate) struct Clause<'a> {
    /// One fault, or all nodes and OSDs that are down. Empty if the consequence stands alone.
    pub faults: Vec<CauseGroup<'a>>,
    pub consequence: Option<Consequence<'a>>,
    pub is_news: bool,
}

/// What clients or data suffer, beyond what the title of a fault says.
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
    PerhapsNothingReachable,
    PerhapsBlocked,
    Standstill,
    Other(HarmLevel),
}

impl<'a> Headline<'a> {
    /// Returns `None` if nothing is wrong, and nothing has just ended.
    pub(crate) fn of(outline: &Outline<'a>) -> Option<Self> {
        Headline::from_clauses(clauses(outline))
    }

    /// Returns the headline of a mail. If only the other topic is a reason to get up, that leads.
    pub(crate) fn of_mail(outline: &Outline<'a>) -> Option<Self> {
        let (mut all, topic) = (clauses(outline), outline.reader.topic);
        let shows_urgency = outline.assessment().urgency_from(topic) == Urgency::Now
            || all.iter().any(|clause| {
                clause.consequence.is_some_and(Consequence::harms_clients)
                    || clause.faults.iter().any(|it| it.entity.topic() != topic)
            });
        let other = outline.urgent_elsewhere().filter(|_| !shows_urgency);
        if let Some(Headline { lead, .. }) = other.as_ref().and_then(Headline::of) {
            all.insert(
                0,
                Clause {
                    is_news: false,
                    ..lead
                },
            );
        }
        Headline::from_clauses(all)
    }

    fn from_clauses(clauses: Vec<Clause<'a>>) -> Option<Self> {
        let mut clauses = clauses.into_iter();
        Some(Headline {
            lead: clauses.next()?,
            omitted: clauses.len().saturating_sub(1),
            next: clauses.min_by_key(|it| !it.is_news),
        })
    }
}

impl Clause<'_> {
    pub(crate) fn is_of_nodes_or_osds(&self) -> bool {
        self.faults
            .iter()
            .any(|it| it.entity.is_node_or_osd() && it.problem.is_active())
    }
}

/// Returns a clause for each fault, in the order of the agenda.
fn clauses<'a>(outline: &Outline<'a>) -> Vec<Clause<'a>> {
    let agenda = &outline.agenda;
    // A growing pool accounts for the limits that it passes, but such a limit may be the news.
    let news =
        (agenda.main.iter()).filter(|main| !agenda.faults.iter().any(|it| it.overlaps(main)));
    // If no standby replaces a manager that has only just failed, that is the news of a later mail.
    let faults = (agenda.faults.iter().chain(news))
        .filter(|it| it.problem.is_announced() || !it.problem.detail.is_of_missing_manager());
    let mut clauses: Vec<Clause<'a>> = Vec::new();
    for fault in faults {
        let (is_down, is_news) = (fault.entity.is_node_or_osd(), agenda.is_news(fault));
        match clauses
            .iter_mut()
            .find(|it| is_down && it.is_of_nodes_or_osds())
        {
            Some(outage) => outage.is_news |= is_news,
            None => clauses.push(Clause {
                faults: if is_down {
                    outline.nodes_and_osds_down()
                } else {
                    vec![fault.clone()]
                },
                consequence: None,
                is_news,
            }),
        }
    }
    add_consequence(outline, &mut clauses);
    if agenda.main.is_none() {
        let ended = CauseGroup::group(&outline.recovering).into_iter().take(1);
        clauses.extend(ended.map(|it| Clause {
            faults: vec![it],
            consequence: None,
            is_news: true,
        }));
    }
    clauses
}

/// A consequence follows the fault that may be its cause. If there is none, a harm to clients leads.
fn add_consequence<'a>(outline: &Outline<'a>, clauses: &mut Vec<Clause<'a>>) {
    let cluster = outline.cluster;
    let alone = |it| Clause {
        consequence: Some(it),
        ..Clause::default()
    };
    let harm = Consequence::for_clients(outline.assessment());
    let outage = clauses.iter().position(Clause::is_of_nodes_or_osds);
    let place = outage.filter(|_| harm.is_none()).unwrap_or(0);
    let Some(fault) = clauses.get(place).and_then(|it| it.faults.first()) else {
        return clauses.extend(harm.map(alone));
    };
    let Some(consequence) = Consequence::of(cluster, fault) else {
        return;
    };
    let states_it =
        |clause: &Clause<'_>| clause.faults.iter().any(|it| consequence.is_stated_by(it));
    let is_beside = fault.is_beside_the_harm(cluster);
    let is_lead_urgent =
        (outline.agenda.items.first()).is_some_and(|it| it.purpose <= Purpose::Avert);
    if (outage == Some(place) && !is_beside) || fault.is_of_pools() {
        clauses[place].consequence = Some(consequence);
        clauses.retain(|it| !states_it(it));
    } else if !clauses.iter().any(states_it) {
        let leads = consequence.harms_clients() && (is_beside || !is_lead_urgent);
        clauses.insert(usize::from(!leads), alone(consequence));
    }
}

impl<'a> Consequence<'a> {
    /// Returns `None` if clients and data are not affected, if the title of `fault` already says how,
    /// or if `fault` is about full storage.
    fn of(cluster: &'a Cluster, fault: &CauseGroup<'_>) -> Option<Self> {
        let assessment = fault.assessment(cluster);
        if fault.is_of_pools() && assessment.consequences.stranded_groups > 0 {
            return Some(Consequence::DataStranded);
        }
        let is_lost_service = matches!(
            (fault.entity, fault.kind()),
            (Entity::Gateways(_), _) | (_, Kind::Iscsi(_))
        ) && fault.problem.detail.severity() == Severity::Critical;
        if fault.is_symptom() || is_lost_service || fault.entity.topic() == Topic::Capacity {
            return None;
        }
        Consequence::for_clients(assessment)
            .or_else(|| Consequence::while_clients_work(cluster, fault))
    }

    fn for_clients(assessment: &'a Assessment) -> Option<Self> {
        if assessment.has_no_monitor() {
            return Some(Consequence::NoMonitor);
        }
        let is_stranded = assessment.consequences.stranded_groups > 0;
        Some(match assessment.newest_harm_to_clients()? {
            Clients::FileSystem(state) => Consequence::FileSystem(*state),
            Clients::NoGateway { kind, .. } => Consequence::NoGateway(*kind),
            Clients::IscsiUnreachable(disks) => Consequence::IscsiUnreachable(disks),
            Clients::Paused => Consequence::Paused,
            Clients::ReachNothing => Consequence::NothingReachable,
            Clients::WereBlocked(_) => Consequence::PerhapsBlocked,
            Clients::Blocked(_) if is_stranded => Consequence::DataStranded,
            Clients::Blocked(_) if assessment.consequences.are_all_groups_idle => {
                Consequence::NothingReachable
            }
            Clients::Blocked(_) if assessment.consequences.may_all_groups_be_idle => {
                Consequence::PerhapsNothingReachable
            }
            other => Consequence::Other(other.harm()),
        })
    }

    pub(crate) fn harms_clients(self) -> bool {
        !matches!(
            self,
            Consequence::MonitorsDown { .. }
                | Consequence::Standstill
                | Consequence::Other(HarmLevel::Copies)
        )
    }

    /// Returns whether the title of this fault says the same.
    fn is_stated_by(self, fault: &CauseGroup<'_>) -> bool {
        match self {
            Consequence::DataStranded => false,
            Consequence::MonitorsDown { .. } => fault.problem.detail.is_of_missing_monitors(),
            Consequence::NoMonitor => fault.is_of_silent_monitors(),
            Consequence::NoConsulLeader => *fault.entity == Entity::ConsulLeader,
            Consequence::FileSystem(state) => fault.restriction() == Some(state),
            Consequence::NoGateway(kind) => *fault.entity == Entity::Gateways(kind),
            Consequence::IscsiUnreachable(_) => {
                matches!(fault.kind(), Kind::Iscsi(it) if it.is_outage())
            }
            Consequence::Paused => fault.restriction() == Some(Restriction::Paused),
            Consequence::NothingReachable
            | Consequence::PerhapsNothingReachable
            | Consequence::PerhapsBlocked
            | Consequence::Other(HarmLevel::Unreachable) => fault.is_of_pools(),
            Consequence::Standstill => fault.problem.detail.effect() == Some(Effect::Copies),
            Consequence::Other(harm) => {
                fault.problem.detail.effect().map(Effect::harm) == Some(harm)
                    || (harm == HarmLevel::ReadOnly && fault.refuses_writes())
            }
        }
    }

    /// What one more failure would do stays out of a subject, because it would get people out of bed.
    fn while_clients_work(cluster: &Cluster, fault: &CauseGroup<'_>) -> Option<Self> {
        let assessment = fault.assessment(cluster);
        if assessment.has_harm(HarmKind::IscsiEnding) && fault.is_beside_the_harm(cluster) {
            return Some(Consequence::NoConsulLeader);
        }
        if assessment.has_harm(HarmKind::LastMonitor) {
            let monitors = cluster.situation().monitors();
            let (down, all) = (monitors.missing.len(), monitors.members.len());
            let has_own_title = cluster
                .active(Category::Health)
                .any(|(_, it)| it.is_announced() && it.detail.is_of_missing_monitors());
            return (fault.entity.is_node_or_osd() && !has_own_title && (1..all).contains(&down))
                .then_some(Consequence::MonitorsDown { down, all });
        }
        if assessment.has_standstill() {
            return Some(Consequence::Standstill);
        }
        let (since, now) = assessment
            .repair_stuck_since()
            .zip(cluster.last_evaluated)?;
        (age(since, now) >= FOLLOW_UP_HOLD).then_some(Consequence::Other(HarmLevel::Copies))
    }
}
