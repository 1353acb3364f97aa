//! Decides whether machines, OSDs or sites may be stopped now: [`Layout::may_stop`] judges one look
//! at the cluster, and [`watch`] a series of looks.

pub(crate) mod health;
mod targets;
pub(crate) mod watch;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;

use self::health::{Complaint, Meaning};
use self::targets::Targets;
use self::watch::Marks;
use super::machines::Loss;
use super::services::{Member, ServiceKind, ServiceLoss};
use super::{Layout, PoolLoss, Starting, is_up};
use crate::crush::placement;
use crate::facts::{OsdId, Part, Presence, SurveyGap};
use crate::monitor::age;
use crate::monitor::cluster::services::gateways::GATEWAYS;
use crate::monitor::codes;
use crate::monitor::diagnosis::margins::PoolMargin;
use crate::monitor::diagnosis::pg_states;
use crate::text::name::Name;
use crate::timing::START_TIME;

/// Words of Ceph, Consul and the operating system for errors that stay until somebody changes a right
/// or an installation.
const LASTING_ERRORS: [&str; 2] = [" denied", "No such file"];

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum StopObstacle {
    UnknownNode {
        name: Name,
        nearest: Option<Name>,
    },
    UnknownOsd(OsdId),
    /// Clients would stop if these machines were in the site. They are in none of this kind.
    SiteUncertain {
        kind: Name,
        machines: Vec<Name>,
    },
    /// Clients suffer already, or will soon.
    Unhealthy(Complaint),
    NotUnderstood(Complaint),
    /// What is not known, and why. `None` stands for the whole cluster.
    Unknown(Option<Part>, String),
    PoolStops(PoolMargin),
    /// It depends on which copies are left whether the clients go on.
    PoolUncertain(PoolMargin),
    ServiceStops(ServiceLoss),
    Nodown,
    /// The rule of a pool finds places for only this many copies, so it never heals.
    TooFewPlaces(PoolMargin),
    OsdsDown(Vec<OsdId>),
    /// These count as up, but have sent no report during several looks.
    OsdsUnresponsive(Vec<OsdId>),
    NodesDown(Vec<Name>),
    MembersDown(ServiceKind, Vec<Name>),
    /// Consul has no leader, or does not count all its servers yet.
    ConsulUnsettled,
    /// The number of placement groups that lack copies, or may.
    GroupsUnhealed(usize),
    GroupsDamaged(usize),
    /// Daemons have come, gone or restarted between two looks. `Part::Placement` stands for OSDs.
    Changed(Part),
    /// One look took this long, and another was much faster.
    SlowLook(Duration),
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct StopVerdict {
    /// Only a change of the cluster removes these.
    pub lasting: Vec<StopObstacle>,
    pub passing: Vec<StopObstacle>,
    /// Set if no manager would be left. Clients do not need one.
    pub stops_last_manager: bool,
    /// The running NFS servers on the nodes. Their clients stay with them, even behind an ingress.
    pub stopped_nfs_servers: BTreeSet<Name>,
    /// Set if nothing runs on the nodes any more.
    pub is_already_down: bool,
    /// What is wrong, but no obstacle.
    pub cautions: Vec<Complaint>,
    marks: Marks,
    awaits_reports: bool,
    /// How long it may take until Ceph shows a failure that has happened before this look.
    blind_time: Duration,
}

impl StopVerdict {
    pub(crate) fn obstacles(&self) -> impl Iterator<Item = &StopObstacle> {
        self.lasting.iter().chain(&self.passing)
    }

    pub(crate) fn is_yes(&self) -> bool {
        self.obstacles().next().is_none()
    }

    /// Returns the verdict for a cluster that has not answered.
    pub(crate) fn without_answer(error: String) -> Self {
        let mut verdict = StopVerdict::default();
        verdict.add_unknown(None, &SurveyGap::Failed(error));
        verdict
    }

    fn add_unknown(&mut self, part: Option<Part>, gap: &SurveyGap) {
        let is_lasting = match gap {
            SurveyGap::Failed(message) => LASTING_ERRORS.iter().any(|it| message.contains(it)),
            SurveyGap::UnknownFormat(_) | SurveyGap::UnknownMachine { .. } => true,
        };
        self.add(StopObstacle::Unknown(part, gap.to_string()), is_lasting);
    }

    fn add(&mut self, obstacle: StopObstacle, is_lasting: bool) {
        let list = if is_lasting {
            &mut self.lasting
        } else {
            &mut self.passing
        };
        list.push(obstacle);
    }
}

impl Layout<'_> {
    /// A health check for which `is_ignored` holds is at most a caution.
    pub(crate) fn may_stop(
        &self,
        names: &[String],
        is_ignored: impl Fn(&str) -> bool,
        now: Timestamp,
    ) -> StopVerdict {
        let map = &self.survey.osd_map;
        let mut verdict = StopVerdict {
            marks: self.marks(),
            awaits_reports: self.survey.awaits_reports,
            blind_time: self.blind_time(),
            ..StopVerdict::default()
        };
        let mut unjudged = self.unjudged();
        unjudged.retain(|part, _| !matches!(part, Part::Room | Part::Managers));
        let are_all_known = [Part::Machines, Part::Consul, Part::Nfs, Part::Ingress]
            .iter()
            .all(|it| !unjudged.contains_key(it));
        let Targets {
            loss,
            site_kinds,
            unknown,
        } = self.find_targets(names);
        for obstacle in unknown {
            verdict.add(obstacle, are_all_known);
        }
        if let Some(id) = self
            .osd_without_machine()
            .filter(|_| !loss.machines.is_empty())
        {
            let why = SurveyGap::UnknownMachine {
                daemon: id.to_string(),
            };
            unjudged.entry(Part::Machines).or_insert(why);
        }
        let unhealed = self.unhealed();
        let changed = self.survey.health.osds_changed;
        let misses_standby = self
            .survey
            .health
            .checks
            .contains_key(codes::MDS_INSUFFICIENT_STANDBY);
        let is_at_rest = unhealed.is_empty()
            && !misses_standby
            && changed.is_none_or(|it| age(it, now) > START_TIME);
        self.add_harm(&loss, is_at_rest, &mut verdict);
        if verdict.is_yes() {
            self.add_site_doubts(&loss, &site_kinds, is_at_rest, &mut verdict);
        }
        verdict
            .lasting
            .extend(map.has_nodown.then_some(StopObstacle::Nodown));
        verdict.lasting.extend(self.pools_without_places());
        verdict.passing.extend(unhealed);
        let silent = &self.survey.silent_osds;
        verdict
            .passing
            .extend((!silent.is_empty()).then(|| StopObstacle::OsdsUnresponsive(silent.clone())));
        self.add_health(is_ignored, &mut verdict);
        self.add_notes_on_cephadm(&loss, &mut verdict);
        for (part, why) in unjudged {
            verdict.add_unknown(Some(part), &why);
        }
        let members = self.services.iter().flat_map(|it| &it.members);
        let mut running = members.filter(|it| it.is_up).flat_map(|it| &it.machines);
        verdict.is_already_down = !running.any(|id| loss.machines.contains(id))
            && !loss.osds.iter().any(|id| is_up(self.survey, *id));
        verdict
    }

    /// Such an OSD may stop with any machine.
    fn osd_without_machine(&self) -> Option<OsdId> {
        let placed: BTreeSet<&OsdId> = self.machines.all.iter().flat_map(|it| &it.osds).collect();
        let serving = self.groups_on.keys().filter(|id| is_up(self.survey, **id));
        serving.filter(|id| !placed.contains(id)).min().copied()
    }

    /// Harm lasts if the cluster would suffer it even after it has healed. Its figures are those of
    /// the cluster as it is.
    fn add_harm(&self, loss: &Loss, is_at_rest: bool, verdict: &mut StopVerdict) {
        let [healed, current] =
            [Starting::Healed, Starting::AsItIs].map(|it| self.without(loss, it));
        let is_harm = |it: &&PoolLoss<'_>| it.stops_clients() || it.is_uncertain();
        let current_pools = current.pools.iter().filter(is_harm);
        let current_pools: BTreeMap<_, _> = current_pools.map(|it| (&it.pool.name, it)).collect();
        let (mut pools, mut services) = (BTreeSet::new(), BTreeSet::new());
        for (after, is_by_design) in [(&healed, true), (&current, false)] {
            for lost in after.pools.iter().filter(is_harm) {
                let worst = current_pools.get(&lost.pool.name).unwrap_or(&lost);
                let obstacle = if worst.stops_clients() {
                    StopObstacle::PoolStops
                } else {
                    StopObstacle::PoolUncertain
                };
                if pools.insert(&lost.pool.name) {
                    verdict.add(obstacle(worst.margin.clone()), is_by_design);
                }
            }
            for lost in &after.services {
                let is_lasting = is_by_design && (is_at_rest || lost.kind.knows_absent_members());
                if lost.kind == ServiceKind::Managers {
                    verdict.stops_last_manager = true;
                } else if services.insert((lost.kind, &lost.subject)) {
                    let is_same =
                        |it: &&ServiceLoss| it.kind == lost.kind && it.subject == lost.subject;
                    let worst = current.services.iter().find(is_same).unwrap_or(lost);
                    verdict.add(StopObstacle::ServiceStops(worst.clone()), is_lasting);
                }
            }
        }
    }

    /// A machine that is in no site may be in the one that stops.
    fn add_site_doubts(
        &self,
        loss: &Loss,
        kinds: &BTreeSet<Name>,
        is_at_rest: bool,
        verdict: &mut StopVerdict,
    ) {
        let all = &self.machines.all;
        let mut widest = loss.clone();
        for kind in kinds {
            let mut unplaced = self.machines_without_site(kind);
            unplaced.retain(|id| !loss.machines.contains(id));
            if unplaced.is_empty() {
                continue;
            }
            widest = self.widen(widest, &unplaced);
            let mut at_worst = StopVerdict::default();
            self.add_harm(&widest, is_at_rest, &mut at_worst);
            if !at_worst.is_yes() {
                let doubt = StopObstacle::SiteUncertain {
                    kind: kind.clone(),
                    machines: unplaced.iter().map(|id| all[*id].name.clone()).collect(),
                };
                verdict.add(doubt, !at_worst.lasting.is_empty());
            }
        }
    }

    fn add_health(&self, is_ignored: impl Fn(&str) -> bool, verdict: &mut StopVerdict) {
        for (code, check) in &self.survey.health.checks {
            let complaint = Complaint {
                code: code.into(),
                summary: check.summary.clone(),
            };
            match health::meaning(code, check) {
                None => {}
                Some(Meaning::Caution) => verdict.cautions.push(complaint),
                Some(_) if is_ignored(code) => verdict.cautions.push(complaint),
                Some(Meaning::Paused) => verdict.lasting.push(StopObstacle::Unhealthy(complaint)),
                Some(Meaning::Harm) => verdict.passing.push(StopObstacle::Unhealthy(complaint)),
                Some(Meaning::NotUnderstood) => {
                    verdict.passing.push(StopObstacle::NotUnderstood(complaint));
                }
            }
        }
    }

    fn add_notes_on_cephadm(&self, loss: &Loss, verdict: &mut StopVerdict) {
        let mut absent = BTreeSet::new();
        for service in self.services.iter().filter(|it| it.is_listed_by_cephadm()) {
            let is_nfs = service.part() == Part::Nfs;
            for Member {
                name,
                machines,
                is_up,
                ..
            } in &service.members
            {
                if !is_up && is_nfs {
                    absent.insert(format!("no answer from {name}"));
                } else if !is_up {
                    absent.insert(format!("cephadm does not show {name} as running"));
                } else if is_nfs && !machines.is_disjoint(&loss.machines) {
                    verdict.stopped_nfs_servers.insert(name.clone());
                }
            }
        }
        let cautions = absent.into_iter().map(|summary| Complaint {
            code: GATEWAYS.into(),
            summary,
        });
        verdict.cautions.extend(cautions);
    }

    fn pools_without_places(&self) -> Option<StopObstacle> {
        let (map, crush) = (&self.survey.osd_map, &self.survey.crush_map);
        let mut seen = BTreeSet::new();
        self.groups()
            .filter(|(group, pool)| group.acting.len() < pool.size)
            .filter(|(_, pool)| seen.insert((pool.crush_rule, pool.size)))
            .find_map(|(_, pool)| {
                let places = placement::places_at_best(map, crush, pool)?;
                (places < pool.size)
                    .then(|| StopObstacle::TooFewPlaces(PoolMargin::new(pool, places)))
            })
    }

    /// Returns what has not come back since the last stop or failure.
    fn unhealed(&self) -> Vec<StopObstacle> {
        let survey = self.survey;
        let mut found = Vec::new();
        let nodes = survey.membership.iter().flat_map(|it| &it.nodes);
        let nodes = nodes.filter(|(_, presence)| **presence != Presence::Alive);
        let nodes: Vec<Name> = nodes.map(|(name, _)| name.into()).collect();
        found.extend((!nodes.is_empty()).then_some(StopObstacle::NodesDown(nodes)));
        let osds = self.awaited_osds();
        found.extend((!osds.is_empty()).then_some(StopObstacle::OsdsDown(osds)));
        let mut down: BTreeMap<ServiceKind, BTreeSet<Name>> = BTreeMap::new();
        // What cephadm lists is only a caution, because it cannot be forgotten.
        for service in self.services.iter().filter(|it| !it.is_listed_by_cephadm()) {
            for member in service.members.iter().filter(|it| !it.is_up) {
                down.entry(service.kind)
                    .or_default()
                    .insert(member.name.clone());
            }
        }
        let is_consul_unsettled = survey.membership.as_ref().is_some_and(|it| {
            let lacks_voters = survey
                .consul_voters
                .is_some_and(|voters| voters < it.servers.len());
            it.leaderless.is_some() || (lacks_voters && !down.contains_key(&ServiceKind::Consul))
        });
        found.extend(is_consul_unsettled.then_some(StopObstacle::ConsulUnsettled));
        let down = down.into_iter();
        found.extend(
            down.map(|(kind, names)| StopObstacle::MembersDown(kind, Vec::from_iter(names))),
        );
        let groups = || self.groups().map(|(group, _)| group);
        if let number @ 1.. = self.count_unsettled() {
            found.push(StopObstacle::GroupsUnhealed(number));
        }
        let damaged = groups().filter(|it| pg_states::has_any(&it.state, &["inconsistent"]));
        if let number @ 1.. = damaged.count() {
            found.push(StopObstacle::GroupsDamaged(number));
        }
        found
    }
}
