//! Takes away each machine, OSD and site in turn, and collects what would happen.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use super::{Danger, Findings, PoolBuild, Risk, Trigger};
use crate::crush::placement;
use crate::facts::{Flag, Part, Pool, Presence};
use crate::foresight::machines::{Loss, Machine, MachineId};
use crate::foresight::services::{ServiceKind, ServiceLoss};
use crate::foresight::sites::Site;
use crate::foresight::{Aftermath, Layout, PoolLoss, Starting};
use crate::monitor::cluster::machines::wear::WornDisks;
use crate::monitor::diagnosis::pg_states;
use crate::text::name::Name;
use crate::text::{is_same_machine, list_first};
use crate::timing::DAY;

/// A risk names at most this many of the machines whose failure it is about.
const MAX_NAMED: usize = 3;

/// An OSD that is out has no figures. Room is judged while at most one of this many copies is still
/// on such OSDs.
const COPIES_FOR_ONE_UNCOUNTED: usize = 100;

/// Administrators set these together for a reboot.
const MAINTENANCE_FLAGS: [Flag; 4] = [
    Flag::Noout,
    Flag::Norebalance,
    Flag::Norecover,
    Flag::Nobackfill,
];

/// Keeps the worst danger of each kind and subject, and counts what would cause it.
#[derive(Default)]
struct Collector(BTreeMap<(&'static str, Name), (Danger, Name, BTreeSet<Name>)>);

impl Collector {
    fn add(&mut self, subject: &Name, danger: Danger, failing: &Name) {
        let entry = self.0.entry((danger.kind(), subject.clone()));
        let (worst, cause, all) =
            entry.or_insert_with(|| (danger.clone(), failing.clone(), BTreeSet::new()));
        if danger.degree() > worst.degree() {
            (*worst, *cause) = (danger, failing.clone());
        }
        all.insert(failing.clone());
    }

    fn has(&self, kind: &'static str, subject: &Name) -> bool {
        self.0.contains_key(&(kind, subject.clone()))
    }

    /// `everyone` are the hosts or sites of which `is_any` speaks.
    fn into_risks(self, everyone: &BTreeSet<Name>, occasion: &Trigger) -> Vec<Risk> {
        self.0
            .into_iter()
            .map(|((_, subject), (danger, cause, all))| {
                let names = match danger {
                    Danger::OsdRoom(_) | Danger::HostRoom(_) => vec![cause],
                    _ => all.iter().take(MAX_NAMED).cloned().collect(),
                };
                let trigger = Trigger {
                    names,
                    count: all.len(),
                    is_any: all.len() > 1 && all == *everyone,
                    ..occasion.clone()
                };
                Risk {
                    subject,
                    danger,
                    trigger,
                }
            })
            .collect()
    }
}

/// The state of one look for risks.
struct Search<'a> {
    layout: &'a Layout<'a>,
    builds: BTreeMap<&'a str, PoolBuild>,
    /// The most copies of each pool that one machine has.
    shared: HashMap<&'a str, usize>,
    unjudged: BTreeMap<Part, String>,
    found: Collector,
}

impl Search<'_> {
    fn lose_each_machine(&mut self) {
        let (layout, machines) = (self.layout, &self.layout.machines);
        for (id, Machine { name, .. }) in machines.all.iter().enumerate() {
            let after = layout.without(&machines.loss_of([id].into()), Starting::Healed);
            for lost in &after.pools {
                let most = self.shared.entry(&lost.pool.name).or_default();
                *most = lost.pool.size.saturating_sub(lost.margin.left).max(*most);
                self.doubt_pool(lost, name);
            }
            for (subject, danger) in self.harms(&after) {
                self.found.add(&subject, danger, name);
            }
            for shortage in layout.shortages(&machines.all[id].osds) {
                self.add_if_judged(&shortage.root.clone(), Danger::HostRoom(shortage), name);
            }
        }
    }

    /// Returns what would stop, as far as it can be judged.
    fn harms(&self, after: &Aftermath<'_>) -> Vec<(Name, Danger)> {
        let pools = after.pools.iter().filter(|it| it.stops_clients());
        let pools = pools.filter_map(|lost| {
            let (build, left) = (
                self.builds.get(lost.pool.name.as_str())?.clone(),
                lost.margin.left,
            );
            Some((lost.margin.pool.clone(), Danger::Pool { build, left }))
        });
        let services = after.services.iter();
        let services =
            services.filter(|it| !self.unjudged.contains_key(&it.kind.part_of(&it.subject)));
        let services = services.map(|loss: &ServiceLoss| {
            let danger = Danger::Service {
                kind: loss.kind,
                left: loss.left,
                all: loss.all,
                is_keepalive_only: loss.is_keepalive_only,
            };
            (loss.subject.clone(), danger)
        });
        pools.chain(services).collect()
    }

    /// Returns the harms that none of the `known` risks has.
    fn further_harms(&self, after: &Aftermath<'_>, known: &[Risk]) -> Vec<(Name, Danger)> {
        let mut harms = self.harms(after);
        harms.retain(|(subject, danger)| {
            let mut alike = known.iter().filter(|it| it.subject == *subject);
            !alike.any(|it| it.danger.kind() == danger.kind())
        });
        harms
    }

    /// Adds what only the loss of a site would do. Of a rack and its room, the rack is named.
    fn lose_each_site(&mut self, risks: &mut Vec<Risk>) {
        let layout = self.layout;
        let mut kinds = Vec::from_iter(layout.failure_domains());
        kinds.sort_by_key(|(_, sites)| sites.iter().map(|it| it.machines.len()).max());
        for (kind, sites) in kinds {
            let mut found = Collector::default();
            for site in &sites {
                let loss = layout.machines.loss_of(site.machines.clone());
                let after = layout.without(&loss, Starting::Healed);
                for lost in after.pools.iter().filter(|it| !layout.outlasts_site(it)) {
                    self.doubt_pool(lost, &site.name);
                }
                for (subject, danger) in self.further_harms(&after, risks) {
                    found.add(&subject, danger, &site.name);
                }
                self.doubt_site(site, loss, &after);
            }
            let occasion = Trigger {
                site: Some(kind.clone()),
                ..Trigger::default()
            };
            let names = sites.iter().map(|it| it.name.clone()).collect();
            risks.extend(found.into_risks(&names, &occasion));
        }
    }

    /// A machine that is in no site may be in this one.
    fn doubt_site(&mut self, site: &Site, loss: Loss, after: &Aftermath<'_>) {
        let layout = self.layout;
        let unplaced = layout.machines_without_site(&site.kind);
        if unplaced.is_empty() || self.unjudged.contains_key(&Part::Sites) {
            return;
        }
        let at_worst = layout.without(&layout.widen(loss, &unplaced), Starting::Healed);
        if self.harms(&at_worst).len() > self.harms(after).len() {
            let names = unplaced.iter().map(|id| &layout.machines.all[*id].name);
            let names = list_first(names.map(ToString::to_string), MAX_NAMED);
            let why = format!("the CRUSH map has no {} for {names}", site.kind);
            self.unjudged.insert(Part::Sites, why);
        }
    }

    /// Adds what the loss of a machine or site would do only because something is down now.
    fn lose_each_now(&self, risks: &mut Vec<Risk>) {
        let (layout, machines) = (self.layout, &self.layout.machines.all);
        let of_hosts = risks.iter().filter(|it| it.trigger.site.is_none());
        let each = machines
            .iter()
            .enumerate()
            .map(|(id, it)| (&it.name, [id].into()));
        let hosts = layout.hosts().cloned().collect();
        let known: Vec<Risk> = of_hosts.cloned().collect();
        risks.extend(self.passing_risks(each, &hosts, None, &known));
        for (kind, sites) in layout.failure_domains() {
            let losses = sites.iter().map(|it| (&it.name, it.machines.clone()));
            let names = sites.iter().map(|it| it.name.clone()).collect();
            let mut found = self.passing_risks(losses, &names, Some(kind), risks);
            // One sentence speaks of the pools that miss copies.
            found.retain(|it| matches!(it.danger, Danger::Service { .. }));
            risks.extend(found);
        }
    }

    fn passing_risks<'n>(
        &self,
        losses: impl Iterator<Item = (&'n Name, BTreeSet<MachineId>)>,
        everyone: &BTreeSet<Name>,
        site: Option<&Name>,
        known: &[Risk],
    ) -> Vec<Risk> {
        let (layout, mut found) = (self.layout, Collector::default());
        for (name, machines) in losses {
            let after = layout.without(&layout.machines.loss_of(machines), Starting::AsItIs);
            for (subject, danger) in self.further_harms(&after, known) {
                found.add(&subject, danger, name);
            }
        }
        let occasion = Trigger {
            site: site.cloned(),
            is_passing: true,
            ..Trigger::default()
        };
        let mut risks = found.into_risks(everyone, &occasion);
        // A pool that may lose data is named only for that.
        let at_stake = risks.iter().filter(|risk| risk.danger.loses_data());
        let at_stake: BTreeSet<Name> = at_stake.map(|risk| risk.subject.clone()).collect();
        risks.retain(|risk| {
            let is_of_pool = matches!(risk.danger, Danger::Pool { .. });
            !is_of_pool || risk.danger.loses_data() || !at_stake.contains(&risk.subject)
        });
        for risk in &mut risks {
            if let Danger::Service { kind, .. } = risk.danger
                && kind.knows_absent_members()
            {
                risk.trigger.down = layout.members_down(kind, &risk.subject);
            }
        }
        risks
    }

    /// Leaves out what the failure of an OSD's machine already says.
    fn lose_each_osd(&mut self) {
        let layout = self.layout;
        let machines = layout.machines.all.iter();
        let sizes = machines.flat_map(|it| it.osds.iter().map(|id| (id, it.osds.len())));
        let size_of_machine: BTreeMap<_, _> = sizes.collect();
        for id in layout.survey.osd_map.osds.keys() {
            let loss = Loss {
                osds: [*id].into(),
                ..Loss::default()
            };
            let name = Name::from(id.to_string());
            let size = size_of_machine.get(id);
            if size.is_none() {
                let after = layout.without(&loss, Starting::Healed);
                after.pools.iter().for_each(|it| self.doubt_pool(it, &name));
                for (subject, danger) in self.harms(&after) {
                    self.found.add(&subject, danger, &name);
                }
            }
            if size != Some(&1) {
                for shortage in layout.shortages(&loss.osds) {
                    self.add_if_judged(&shortage.root.clone(), Danger::OsdRoom(shortage), &name);
                }
            }
        }
    }

    fn doubt_pool(&mut self, lost: &PoolLoss<'_>, failing: &Name) {
        if !lost.stops_clients() && lost.is_uncertain() {
            let pool = &lost.margin.pool;
            let why = format!(
                "{failing} has several copies of pool {pool}, for which counting them is not enough"
            );
            self.unjudged.entry(Part::Placement).or_insert(why);
        }
    }

    fn add_if_judged(&mut self, subject: &Name, danger: Danger, failing: &Name) {
        if danger
            .part(subject)
            .is_none_or(|it| !self.unjudged.contains_key(&it))
        {
            self.found.add(subject, danger, failing);
        }
    }

    fn pools_without_spare(&self) -> impl Iterator<Item = (Name, Danger)> {
        self.builds.iter().filter_map(|(name, build)| {
            let shared = self.shared.get(name).copied().unwrap_or(1);
            let (pool, build) = (Name::from(*name), build.clone());
            let lacks_spare = build.min_size <= build.needed && build.needed < build.size;
            (lacks_spare && !self.found.has("pool-lost", &pool))
                .then_some((pool, Danger::NoSpareCopy { build, shared }))
        })
    }
}

impl Layout<'_> {
    pub fn risks(&self, worn: &WornDisks) -> Findings {
        let mut search = Search {
            layout: self,
            builds: self.pool_builds(),
            shared: HashMap::new(),
            unjudged: self.unjudged_for_risks(),
            found: Collector::default(),
        };
        search.lose_each_machine();
        search.lose_each_osd();
        let of_disks = worn.iter().map(|(id, it)| {
            let (percent, place) = (it.percent, it.place.clone());
            (id.clone(), Danger::Worn { percent, place })
        });
        let unwatched = self.lacks_smart.then_some(Danger::NoSmart);
        let of_cluster = self.forgotten_noout().into_iter().chain(unwatched);
        let mut risks: Vec<Risk> = (search.pools_without_spare().chain(of_disks))
            .chain(of_cluster.map(|danger| (Name::default(), danger)))
            .map(|(subject, danger)| Risk {
                subject,
                danger,
                trigger: Trigger::default(),
            })
            .collect();
        let (found, hosts) = (std::mem::take(&mut search.found), self.hosts().cloned());
        risks.extend(found.into_risks(&hosts.collect(), &Trigger::default()));
        search.lose_each_site(&mut risks);
        search.lose_each_now(&mut risks);
        Findings {
            risks,
            unjudged: search.unjudged,
            ..self.count_parts()
        }
    }

    /// While an OSD is down and in, its alert says what the flag does.
    fn forgotten_noout(&self) -> Option<Danger> {
        let set = &self.survey.flags;
        let are_all_up = self
            .survey
            .osd_map
            .osds
            .values()
            .all(|it| it.is_up || it.is_new || !it.is_in);
        let is_forgotten = set.contains(&Flag::Noout) && self.noout_age >= Some(DAY) && are_all_up;
        let flags = MAINTENANCE_FLAGS.into_iter().filter(|it| set.contains(it));
        is_forgotten.then(|| Danger::Noout {
            flags: flags.collect(),
        })
    }

    fn hosts(&self) -> impl Iterator<Item = &Name> {
        let with_osds = self.machines.all.iter().filter(|it| !it.osds.is_empty());
        with_osds.map(|it| &it.name)
    }

    /// Returns the sites that the rules spread copies over, by their type.
    fn failure_domains(&self) -> BTreeMap<&Name, Vec<&Site>> {
        let mut kinds: BTreeMap<&Name, Vec<&Site>> = BTreeMap::new();
        for site in self.sites.iter().filter(|it| it.is_failure_domain) {
            kinds.entry(&site.kind).or_default().push(site);
        }
        kinds
    }

    /// In stretch mode, Ceph goes on with the copies of one site once the other is wholly down.
    fn outlasts_site(&self, lost: &PoolLoss<'_>) -> bool {
        self.survey.osd_map.is_stretched && 2 * lost.margin.left >= lost.pool.size
    }

    fn members_down(&self, kind: ServiceKind, subject: &Name) -> Vec<Name> {
        let services = self.services.iter();
        let services = services.filter(|it| it.kind == kind && it.subject == *subject);
        let down = services.flat_map(|it| &it.members).filter(|it| !it.is_up);
        let names: BTreeSet<&Name> = down.map(|it| &it.name).collect();
        // A monitor usually has the name of its machine, which may well be up.
        let prefix = if kind == ServiceKind::Monitors {
            "mon."
        } else {
            ""
        };
        names
            .iter()
            .map(|it| format!("{prefix}{}", it.0).into())
            .collect()
    }

    fn client_pools(&self) -> impl Iterator<Item = &Pool> {
        self.survey.osd_map.pools.values().filter(|it| !it.is_own())
    }

    fn count_parts(&self) -> Findings {
        let mut counted: BTreeMap<ServiceKind, BTreeSet<(&Name, usize)>> = BTreeMap::new();
        for service in self.services.iter().filter(|it| it.part() != Part::Ingress) {
            let number = match service.kind {
                ServiceKind::Iscsi | ServiceKind::MetadataServers => 1,
                _ => service.members.len(),
            };
            let items = (0..number).map(|place| (&service.subject, place));
            counted.entry(service.kind).or_default().extend(items);
        }
        Findings {
            hosts: self.hosts().count(),
            osds: self.survey.osd_map.osds.len(),
            pools: self.client_pools().count(),
            sites: (self.failure_domains().into_iter())
                .map(|(kind, it)| (kind.clone(), it.len()))
                .collect(),
            services: counted.iter().map(|(kind, it)| (*kind, it.len())).collect(),
            ..Findings::default()
        }
    }

    /// Returns the pools in which groups have several copies on one machine, if Ceph is moving all
    /// such groups.
    fn pools_that_share_hosts_while_moving(&self) -> BTreeSet<&str> {
        let machines = self.machines.all.iter().enumerate();
        let osds = machines.flat_map(|(id, it)| it.osds.iter().map(move |osd| (osd, id)));
        let machine_of: HashMap<_, _> = osds.collect();
        let (mut moving, mut settled) = (BTreeSet::new(), BTreeSet::new());
        for (group, pool) in self.groups() {
            let mut seen = BTreeSet::new();
            let mut used = group.acting.iter().filter_map(|osd| machine_of.get(osd));
            if used.any(|machine| !seen.insert(machine)) {
                let is_moving = pg_states::has_any(&group.state, &["remapped"]);
                if is_moving { &mut moving } else { &mut settled }.insert(pool.name.as_str());
            }
        }
        &moving - &settled
    }

    fn pool_builds(&self) -> BTreeMap<&str, PoolBuild> {
        let (map, crush) = (&self.survey.osd_map, &self.survey.crush_map);
        let count_hosts = |rule: i64| {
            let domains = placement::osds_by_domain(map, crush, rule);
            let osds: BTreeSet<_> = domains.iter().flat_map(|(_, osds)| osds).collect();
            let machines = self.machines.all.iter();
            let used = machines.filter(|it| it.osds.iter().any(|id| osds.contains(id)));
            used.count().min(domains.len())
        };
        let mut hosts: BTreeMap<i64, usize> = BTreeMap::new();
        let moving = self.pools_that_share_hosts_while_moving();
        let builds = self.client_pools().map(|pool| {
            let rule = pool.crush_rule;
            let root =
                placement::root_of(crush, rule).filter(|_| placement::is_by_osd(crush, rule));
            let build = PoolBuild {
                size: pool.size,
                min_size: pool.min_size,
                needed: pool.data_chunks.unwrap_or(1),
                is_erasure_coded: pool.is_erasure_coded,
                hosts: *hosts.entry(rule).or_insert_with(|| count_hosts(rule)),
                root_of_osds: root.map(Name::from),
                shares_hosts_while_moving: moving.contains(pool.name.as_str())
                    && placement::is_by_bucket(crush, rule),
                domain: placement::domain_above_hosts(crush, rule).map(Name::from),
            };
            (pool.name.as_str(), build)
        });
        builds.collect()
    }

    fn unjudged_for_risks(&self) -> BTreeMap<Part, String> {
        let survey = self.survey;
        let gaps = self.unjudged().into_iter();
        let mut unjudged: BTreeMap<_, _> = gaps.map(|(part, it)| (part, it.to_string())).collect();
        let mut add = |part, why: String| _ = unjudged.entry(part).or_insert(why);
        if let number @ 1.. = self.count_unsettled() {
            let all = self.groups().count();
            add(
                Part::Placement,
                format!("{number} of {all} placement groups are not active with all copies"),
            );
            add(Part::Room, "copies are missing".to_owned());
        }
        let copies = self.groups().flat_map(|(it, _)| &it.acting);
        let osds = survey.osd_map.osds.iter();
        let out: BTreeSet<_> = osds.filter(|(_, it)| !it.is_in).map(|(id, _)| id).collect();
        let (copies, leaving) = copies.fold((0, 0), |(all, leaving), id| {
            (all + 1, leaving + usize::from(out.contains(id)))
        });
        if leaving * COPIES_FOR_ONE_UNCOUNTED > copies {
            add(
                Part::Room,
                "data is still leaving OSDs that are out".to_owned(),
            );
        }
        for pool in self.client_pools() {
            if let Some(step) = placement::unknown_step(&survey.crush_map, pool.crush_rule) {
                let (pool, step) = (Name::from(&pool.name), Name::from(step));
                add(
                    Part::Room,
                    format!("the CRUSH rule of pool {pool} has the unknown step {step}"),
                );
            }
        }
        let mut osds_in = survey.osd_map.osds.iter().filter(|(_, it)| it.is_in);
        if let Some(space) = &survey.osd_space
            && let Some((id, _)) = osds_in.find(|(id, _)| !space.contains_key(id))
        {
            add(Part::Room, format!("the manager has no figures of {id}"));
        }
        if survey.managers.as_ref().is_some_and(BTreeSet::is_empty) {
            add(Part::Managers, "none runs".to_owned());
        }
        if self.is_a_machine_down() {
            for service in self
                .services
                .iter()
                .filter(|it| !it.kind.knows_absent_members())
            {
                add(
                    service.part(),
                    "more may run once all machines are up".to_owned(),
                );
            }
        }
        if let Some(why) = self
            .machines
            .all
            .iter()
            .find_map(|it| self.describe_namesakes(it))
        {
            add(Part::Machines, why);
        }
        unjudged
    }

    fn describe_namesakes(&self, machine: &Machine) -> Option<String> {
        let others = || {
            machine
                .namesakes
                .iter()
                .map(|id| &self.machines.all[*id].name)
        };
        let (name, names) = (
            &machine.name,
            list_first(others().map(Name::to_string), MAX_NAMED),
        );
        Some(if is_same_machine(&others().next()?.0, &name.0) {
            format!("{name} may be the same machine as {names}, and counts as another one")
        } else {
            format!(
                "the OSDs of {names} all report the host name {name}, and count as separate machines"
            )
        })
    }

    fn is_a_machine_down(&self) -> bool {
        let survey = self.survey;
        let awaited = BTreeSet::from_iter(self.awaited_osds());
        let mut machines = self.machines.all.iter().filter(|it| !it.osds.is_empty());
        let mut nodes = survey.membership.iter().flat_map(|it| it.nodes.values());
        let mut monitors = survey.monitors.iter().flatten();
        machines.any(|it| it.osds.is_subset(&awaited))
            || nodes.any(|it| *it != Presence::Alive)
            || monitors.any(|it| !survey.health.quorum.contains(it))
    }
}
