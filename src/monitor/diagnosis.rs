//! Keeps what an [`Inquiry`] has found out, until the situation changes.

mod fullest;
pub(crate) mod latency;
pub(crate) mod margins;
pub(crate) mod osd_evidence;
pub(crate) mod pg_states;
pub mod questions;
pub(crate) mod repair;
pub(crate) mod replacements;
pub(crate) mod standstill;
pub(crate) mod symptoms;
pub(crate) mod writers;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use self::latency::SlowOsd;
use self::margins::PoolMargins;
use self::pg_states::UNREPORTED;
use self::questions::{Inquiry, InquirySchedule};
use self::writers::GrowingPool;
use super::codes::details::FailedDaemon;
use super::problems::finding::MAX_DETAILS;
use crate::crush::placement::Placement;
use crate::crush::room::{Room, Shortage};
use crate::crush::{placement, room};
use crate::facts::{
    Closure, CrushMap, Deployment, Evidence, FirstAnswers, Health, OsdId, OsdMap, OsdTree,
};
use crate::monitor::codes::MDS_ALL_DOWN;
use crate::monitor::problems::usage::OsdUsage;
use crate::stored::is_default;
use crate::text::name::Name;

/// Ceph refuses writes once one OSD is this full, unless `ceph osd set-full-ratio` has changed
/// that.
pub(crate) const DEFAULT_FULL_PERCENT: f64 = 95.0;

const MAX_CRASH_ERRORS: usize = 3;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Diagnosis {
    pub schedule: Option<InquirySchedule>,
    /// The first lines of `ceph health detail`, by code. Leaves out lines about the daemons of OSDs
    /// that are down, because the check `osds` reports those.
    pub details: BTreeMap<String, Vec<String>>,
    /// How many further lines each code has.
    pub omitted_details: BTreeMap<String, usize>,
    /// What failed most often in the crashes that nobody has archived, and how often.
    pub crash_errors: Vec<(String, usize)>,
    /// The OSDs that stand out while requests are slow; `None` if Ceph has no figures.
    pub slowest: Option<Vec<SlowOsd>>,
    pub is_balancer_on: Option<bool>,
    pub lacks_balancer_mode: bool,
    pub is_nautilus: bool,
    pub placement: Option<Placement>,
    /// Set if the missing copies would probably fill the OSDs that are left.
    pub may_lack_room: bool,
    /// Set if the figures of the OSDs show that they would.
    pub shortage: Option<Shortage>,
    pub pools: PoolMargins,
    /// Identifies the figures with which the maps were last asked for.
    pub figures: Option<u64>,
    /// `None` if it is unknown, or if something else than systemd or cephadm starts containers.
    pub deployment: Option<Deployment>,
    /// Set if Rook, or another tool than cephadm, was last seen to run the daemons in containers.
    pub has_containers: bool,
    pub was_deployment_asked: bool,
    /// The usage of one OSD at which Ceph refuses writes, when it was last asked.
    pub full_percent: Option<f64>,
    /// The usage from which Ceph moves no copy to an OSD.
    pub backfill_full_percent: Option<f64>,
    pub growing_pools: BTreeMap<Name, GrowingPool>,
    /// The file system that each metadata server serves, while one of them stops its clients.
    pub file_systems: BTreeMap<Name, Name>,
    pub closures: BTreeMap<Name, Closure>,
    /// The fullest OSD of each device class, the fullest first.
    pub fullest_osds: Vec<OsdUsage>,
}

impl Diagnosis {
    /// `restored` has the OSDs that are down, and whose copies are known to be restored.
    pub(super) fn update(
        &mut self,
        inquiry: &Inquiry,
        evidence: &Evidence,
        answers: FirstAnswers<'_>,
        restored: &BTreeSet<OsdId>,
        now: Timestamp,
    ) {
        let FirstAnswers { health, tree, .. } = answers;
        if self.schedule.map(|it| it.situation) != inquiry.situation {
            *self = Diagnosis {
                schedule: inquiry.situation.map(|situation| InquirySchedule {
                    situation,
                    first: now,
                    last: now,
                }),
                full_percent: self.full_percent,
                // The steps need the deployment most when Ceph cannot be asked.
                deployment: self.deployment,
                has_containers: self.has_containers,
                was_deployment_asked: self.was_deployment_asked,
                ..Diagnosis::default()
            };
        }
        self.was_deployment_asked |= !inquiry.questions.metadata.is_empty();
        self.read_deployment(health, evidence);
        if inquiry.is_due || inquiry.figures.is_some() {
            // If the answers fail, the pools are unknown, and not as they were.
            if std::mem::replace(&mut self.figures, inquiry.figures) != inquiry.figures {
                self.pools = PoolMargins::default();
            }
            self.read_maps(evidence, answers, restored);
        }
        if let Some(details) = evidence
            .details
            .as_ref()
            .filter(|_| inquiry.situation.is_some())
        {
            self.read_details(details, tree);
        }
        self.read_file_systems(evidence);
        if !inquiry.is_due {
            return;
        }
        if let Some(schedule) = &mut self.schedule {
            schedule.last = now;
        }
        if let Some(pools) = writers::read(&inquiry.growing_pools, evidence) {
            self.growing_pools = pools;
        }
        if let Some(osds) = tree.and_then(|it| fullest::read(evidence, it)) {
            self.fullest_osds = osds;
        }
        let mut errors = Vec::from_iter(evidence.crash_errors.clone());
        errors.sort_by_key(|(_, times)| Reverse(*times));
        errors.truncate(MAX_CRASH_ERRORS);
        self.crash_errors = errors;
        self.slowest = latency::slowest(evidence, tree).or(self.slowest.take());
        if let Some(balancer) = evidence.balancer {
            self.is_balancer_on = Some(balancer.is_on);
            self.lacks_balancer_mode = !balancer.has_mode;
        }
        self.is_nautilus = health.is_some_and(|it| it.is_nautilus);
    }

    fn read_deployment(&mut self, health: Option<&Health>, evidence: &Evidence) {
        let has_rook = health.is_some_and(|it| it.has_rook);
        if health.is_some_and(|it| it.has_cephadm) {
            self.deployment = Some(Deployment::Cephadm);
        } else if has_rook {
            (self.deployment, self.has_containers) = (None, true);
        } else if let Some(osd) = evidence.metadata.values().next() {
            self.has_containers = osd.is_in_container;
            self.deployment = (!osd.is_in_container).then_some(Deployment::Systemd);
        }
    }

    pub(super) fn is_deployment_known(&self) -> bool {
        self.deployment.is_some() || self.has_containers
    }

    fn read_file_systems(&mut self, evidence: &Evidence) {
        if let Some(ranks) = &evidence.ranks {
            let served = ranks.iter().filter_map(|it| {
                Some((it.daemon.as_deref()?.into(), it.file_system.as_str().into()))
            });
            self.file_systems = served.collect();
            self.closures = evidence
                .closures
                .iter()
                .map(|(name, it)| (name.into(), *it))
                .collect();
        }
        self.name_stopped_file_systems();
    }

    /// Ceph has no health check for a file system that is set down, and so no details.
    fn name_stopped_file_systems(&mut self) {
        for (name, _) in self
            .closures
            .iter()
            .filter(|(_, it)| **it == Closure::Down)
            .take(MAX_DETAILS)
        {
            let (lines, line) = (
                self.details.entry(MDS_ALL_DOWN.to_owned()).or_default(),
                format!("fs {name} has max_mds 0"),
            );
            if !lines.contains(&line) {
                lines.push(line);
            }
        }
    }

    fn read_maps(
        &mut self,
        evidence: &Evidence,
        answers: FirstAnswers<'_>,
        restored: &BTreeSet<OsdId>,
    ) {
        let FirstAnswers { health, tree, .. } = answers;
        let (map, crush_map) = (evidence.osd_map.as_ref(), evidence.crush_map.as_ref());
        self.full_percent = map.and_then(|it| it.full_percent).or(self.full_percent);
        let backfill_full_percent = map.and_then(|it| it.backfill_full_percent);
        self.backfill_full_percent = backfill_full_percent.or(self.backfill_full_percent);
        let maps = map.zip(crush_map);
        self.placement = maps
            .and_then(|(osds, crush)| placement::outlook(osds, crush))
            .or(self.placement.take())
            .or_else(|| placement::guess(tree?, map));
        if let Some(maps) = maps {
            self.read_room(maps, evidence, answers);
        }
        let is_blind = health.is_some_and(|it| it.is_stale || pg_states::any(it, &[&UNREPORTED]));
        if let (Some(groups), Some(map), Some(tree)) = (&evidence.groups, map, tree) {
            let empty = answers.space.map(|it| &it.empty_pools);
            self.pools = margins::of_groups(groups, (map, crush_map), tree, empty, restored);
            if let Some((placement, worst)) = self.placement.as_mut().zip(self.pools.worst.as_ref())
            {
                placement.prefer_pool(&worst.pool, map);
            }
        } else if let Some((osds, crush)) = maps.filter(|_| is_blind) {
            self.pools = margins::of_maps(osds, crush, restored);
        }
    }

    fn read_room(
        &mut self,
        maps: (&OsdMap, &CrushMap),
        evidence: &Evidence,
        answers: FirstAnswers<'_>,
    ) {
        let osds_in = || maps.0.osds.iter().filter(|(_, it)| it.is_in);
        let awaited = osds_in().filter(|(_, it)| !it.is_up);
        let awaited: BTreeSet<OsdId> = awaited.map(|(id, _)| *id).collect();
        let no_figures = BTreeMap::new();
        let pool_bytes = answers.space.map_or(&no_figures, |it| &it.pool_bytes);
        let shortage = |space: &_| {
            let all = Room::new(maps, space, pool_bytes).without(&awaited);
            all.into_iter().max_by_key(|it| it.percent)
        };
        // A manager that has started since an OSD failed has no figures of it.
        let exact = evidence.osd_space.as_ref();
        match exact.filter(|it| osds_in().all(|(id, _)| it.contains_key(id))) {
            Some(space) => {
                self.shortage = shortage(space);
                self.may_lack_room = self.shortage.is_some();
            }
            None => {
                let estimate = room::estimate_space(maps, answers);
                self.may_lack_room = self.shortage.is_some() || shortage(&estimate).is_some();
            }
        }
    }

    fn read_details(&mut self, details: &BTreeMap<String, Vec<String>>, tree: Option<&OsdTree>) {
        let is_of_down_osd = |line: &str| {
            let id = FailedDaemon::parse(line).and_then(|daemon| OsdId::from_name(daemon.name));
            id.is_some_and(|id| tree.is_some_and(|it| it.down.contains_key(&id)))
        };
        self.details.clear();
        self.omitted_details.clear();
        for (code, lines) in details.iter().filter(|(_, lines)| !lines.is_empty()) {
            let mut kept = lines.iter().filter(|line| !is_of_down_osd(line));
            let first = kept.by_ref().take(MAX_DETAILS).cloned().collect();
            self.details.insert(code.clone(), first);
            if let omitted @ 1.. = kept.count() {
                self.omitted_details.insert(code.clone(), omitted);
            }
        }
    }

    /// Returns how many further lines the health checks have from which these `lines` are.
    pub(crate) fn omitted_after(&self, lines: &[String]) -> usize {
        let omitted = self.omitted_details.iter().filter(|(code, _)| {
            let mut kept = self.details.get(*code).into_iter().flatten();
            kept.any(|it| lines.contains(it))
        });
        omitted.map(|(_, number)| number).sum()
    }

    pub(crate) fn has_slow_osds(&self) -> bool {
        self.slowest.as_ref().is_some_and(|it| !it.is_empty())
    }

    /// Returns the clients that a metadata server waits for.
    pub(crate) fn late_clients(&self) -> BTreeSet<&str> {
        // "mds.a(mds.0): Client web1 failing to respond to capability release client_id: 4711"
        let lines = self.details.values().flatten();
        let clients = lines.filter_map(|line| {
            let (_, rest) = line.split_once("Client ")?;
            let (client, _) = rest.split_once(" failing to respond to capability release")?;
            // Ceph writes "HOST:USER", and the user may be empty.
            Some(client.trim_end_matches(':'))
        });
        clients.collect()
    }

    pub(crate) fn full_percent(&self) -> f64 {
        self.full_percent.unwrap_or(DEFAULT_FULL_PERCENT)
    }
}
