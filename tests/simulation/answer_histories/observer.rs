//! Derives from the [`World`] what Ceph and Consul answer in a pass.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use petanotify::facts::FirstAnswers;
use petanotify::facts::{
    self, Bucket, CheckError, CheckErrorKind, Choice, ClusterFlags, CrushMap, DownOsd, Evidence,
    Flag, Health, HealthCheck, HealthSeverity, Host, Iscsi, MappedOsd, Membership, NO_MONITOR,
    NodeDownReason, OsdId, OsdMap, OsdTree, PlacementGroup, Presence, Selection, SpaceUsage, Usage,
};
use petanotify::monitor::diagnosis::questions::Inquiry;
use petanotify::monitor::evaluation::Observations;
use petanotify::playback::PlayedPass;
use petanotify::state::State;

use super::story::{Ailment, Level, MONITORS, at};
use super::world::{
    BACKFILLFULL_PERCENT, FULL_PERCENT, Fate, Group, Manager, NEARFULL_PERCENT, World,
};

const OSD_BYTES: u64 = 8_000_000_000_000;

/// The default of `ceph.settle_timeout`.
const PATIENCE: Duration = Duration::from_secs(15);

/// For this long after an OSD has failed, the manager has its old figures (Ceph 16.2).
const LAG: Duration = Duration::from_secs(8);

const TAKEOVER_TIME: Duration = Duration::from_secs(5);

fn osd_id(osd: usize) -> OsdId {
    OsdId(osd.try_into().unwrap())
}

pub(super) fn node_name(node: usize) -> String {
    format!("node{}", node + 1)
}

/// The figures of the manager. The monitors keep the last ones when it dies.
#[derive(Debug, Clone, Default)]
struct Figures {
    groups: Vec<PlacementGroup>,
    degraded_objects: (u64, u64),
    percent: u64,
}

#[derive(Debug, Default)]
pub(super) struct Observer {
    figures: Figures,
}

impl Observer {
    /// Answers the questions of a pass, as often as it asks them.
    pub(super) fn observe(
        &mut self,
        world: &World,
        pass: &PlayedPass<'_>,
        state: &State,
    ) -> Observations {
        let of_consul = Observations {
            nodes: Some(Ok(membership(world))),
            iscsi: Some(Ok(Iscsi::default())),
            ..Observations::default()
        };
        if !world.has_quorum {
            return Observations {
                capacity: Some(Err(no_monitor())),
                space: Some(Err(no_monitor())),
                osds: Some(Err(no_monitor())),
                health: Some(Err(no_monitor())),
                ..of_consul
            };
        }
        let earlier = match world.manager {
            Manager::Active => std::mem::replace(&mut self.figures, Figures::of(world)),
            Manager::Dead | Manager::Starting => self.figures.clone(),
        };
        let mut osds = world.osds.iter();
        let has_failed = osds.any(|osd| osd.down_since == Some(world.now) && !osd.is_out);
        // An OSD fails up to 11 s before the pass.
        let failed_for = has_failed.then(|| Duration::from_secs(world.now.unsigned_abs() % 12));
        let tree = tree(world);
        let (usage, space) = self.figures.usage(world, &tree);
        let observed = pass.settle(state, PATIENCE, |waited| {
            let lags = failed_for.is_some_and(|it| it + waited < LAG) && !earlier.groups.is_empty();
            let figures = if lags { &earlier } else { &self.figures };
            let health = Health {
                osds_changed: failed_for.map(|it| at(world.clock()) - it),
                ..figures.health(world, &tree, waited)
            };
            Observations {
                osds: Some(Ok(tree.clone())),
                health: Some(Ok(health)),
                ..of_consul.clone()
            }
        });
        let answers = FirstAnswers {
            health: observed.health.iter().flatten().next(),
            tree: Some(&tree),
            usage: Some(usage),
            space: Some(&space),
        };
        let inquiry = Inquiry::plan(answers, pass.checks, &state.cluster, pass.now);
        let asked = &inquiry.questions;
        let has_groups = asked.groups && world.manager == Manager::Active;
        let evidence = Evidence {
            details: asked.details.then(BTreeMap::new),
            osd_map: asked.osd_map.then(|| osd_map(world)),
            crush_map: asked.crush_map.then(|| crush_map(world)),
            groups: has_groups.then(|| self.figures.groups.clone()),
            ..Evidence::default()
        };
        Observations {
            capacity: Some(Ok(usage)),
            space: Some(Ok(space)),
            maintenance: Some(ClusterFlags {
                flags: world.flags.clone(),
                mutes: mutes(world),
                ..ClusterFlags::default()
            }),
            inquiry,
            evidence,
            ..observed
        }
    }
}

fn made_up_checks(world: &World) -> impl Iterator<Item = (String, HealthCheck)> {
    world.codes.iter().map(|(code, level)| {
        let summary = match level {
            Level::Warning => format!("CODE_{code} is wrong"),
            Level::Blocking => format!("CODE_{code}: requests are blocked for 300 sec"),
        };
        let severity = HealthSeverity::Warning;
        (format!("CODE_{code}"), HealthCheck { severity, summary })
    })
}

fn mutes(world: &World) -> BTreeSet<String> {
    let code = world.is_muted.then(|| "PG_AVAILABILITY".to_owned());
    code.into_iter().collect()
}

impl Figures {
    fn of(world: &World) -> Self {
        let groups = world.groups.iter().map(|it| describe_group(world, it));
        Figures {
            groups: groups.collect(),
            degraded_objects: world.degraded_objects(),
            percent: world.percent,
        }
    }

    fn usage(&self, world: &World, tree: &OsdTree) -> (Usage, SpaceUsage) {
        let is_known = world.manager != Manager::Starting;
        let total_bytes = u64::from(is_known) * OSD_BYTES * world.osds.len() as u64;
        let usage = Usage {
            used_bytes: total_bytes / 100 * self.percent,
            total_bytes,
            osds_up: tree.up.len(),
            mgr_available: world.manager != Manager::Dead,
        };
        let class = is_known.then(|| ("hdd".to_owned(), (usage.used_bytes, total_bytes)));
        let empty = world.pools.iter().filter(|pool| pool.is_empty());
        let space = SpaceUsage {
            classes: class.into_iter().collect(),
            empty_pools: empty.map(|pool| pool.name.to_owned()).collect(),
            ..SpaceUsage::default()
        };
        (usage, space)
    }

    fn health(&self, world: &World, tree: &OsdTree, waited: Duration) -> Health {
        let mut pg_states = BTreeMap::new();
        for group in &self.groups {
            let state = match world.manager {
                Manager::Starting => "unknown",
                Manager::Active | Manager::Dead => &group.state,
            };
            *pg_states.entry(state.to_owned()).or_default() += 1;
        }
        let is_stale = world.manager != Manager::Active;
        let awaited = || tree.down.iter().filter(|(_, osd)| !osd.out);
        let mut checks = checks_of_monitors(world, awaited().count());
        if !is_stale {
            checks.extend(self.checks_of_groups());
            checks.extend(world.hanging_osd().map(|osd| {
                let summary =
                    format!("9 slow ops, oldest one blocked for 150 sec, osd.{osd} has slow ops");
                ("SLOW_OPS", summary)
            }));
        }
        if world.last_takeover == Some(world.now) && waited < TAKEOVER_TIME {
            checks.push(("FS_DEGRADED", "1 filesystem is degraded".to_owned()));
        }
        let mut muted = mutes(world);
        muted.retain(|code| checks.iter().any(|(it, _)| it == code));
        let osds_in = world.osds.iter().filter(|osd| !osd.is_out).count();
        let checks = checks.into_iter().map(|(code, summary)| {
            let severity = match code {
                "OSD_FULL" | "MDS_ALL_DOWN" => HealthSeverity::Error,
                _ => HealthSeverity::Warning,
            };
            (code.to_owned(), HealthCheck { severity, summary })
        });
        Health {
            checks: checks.chain(made_up_checks(world)).collect(),
            muted,
            quorum: quorum(world).collect(),
            pg_states,
            is_stale,
            // The status has only the numbers of OSDs that are up and in.
            awaited_osds: osds_in.saturating_sub(tree.up.len()).try_into().unwrap(),
            osds_down: tree.down.len(),
            osds_up: tree.up.len(),
            has_no_osd_up: tree.up.is_empty(),
            degraded_objects: self.degraded_objects.0,
            osd_epoch: world.epoch,
            ..Health::default()
        }
    }

    fn checks_of_groups(&self) -> Vec<(&'static str, String)> {
        let states = || self.groups.iter().map(|group| &group.state);
        let count = |word| states().filter(|state| state.contains(word)).count();
        let inactive = states()
            .filter(|state| !state.starts_with("active"))
            .count();
        let mut checks = Vec::new();
        if inactive > 0 {
            let summary = format!("Reduced data availability: {inactive} pgs inactive");
            checks.push(("PG_AVAILABILITY", summary));
        }
        if let undersized @ 1.. = count("undersized") {
            let (missing, all) = self.degraded_objects;
            let percent = 100.0 * missing as f64 / all as f64;
            let objects = match missing {
                0 => String::new(),
                _ => format!("{missing}/{all} objects degraded ({percent:.3}%), "),
            };
            let summary = format!("Degraded data redundancy: {objects}{undersized} pgs undersized");
            checks.push(("PG_DEGRADED", summary));
        }
        if let full @ 1.. = count("backfill_toofull") {
            let summary = format!("Low space hindering backfill: {full} pgs backfill_toofull");
            checks.push(("PG_BACKFILL_FULL", summary));
        }
        checks
    }
}

fn checks_of_monitors(world: &World, awaited_osds: usize) -> Vec<(&'static str, String)> {
    let mut checks = Vec::new();
    if awaited_osds > 0 {
        checks.push(("OSD_DOWN", format!("{awaited_osds} osds down")));
    }
    if world.manager == Manager::Dead {
        checks.push(("MGR_DOWN", "no active mgr".to_owned()));
    }
    if world.dead_monitor().is_some() {
        let names = quorum(world).collect::<Vec<_>>().join(",");
        checks.push((
            "MON_DOWN",
            format!("1/{MONITORS} mons down, quorum {names}"),
        ));
    }
    if !world.flags.is_empty() {
        let name = |flag: &Flag| format!("{flag:?}").to_lowercase();
        let names = world.flags.iter().map(name).collect::<Vec<_>>().join(",");
        checks.push(("OSDMAP_FLAGS", format!("{names} flag(s) set")));
    }
    for ailment in &world.ailments {
        let (code, summary) = match ailment {
            Ailment::HangingRequests => continue,
            Ailment::PoolAtQuota => ("POOL_FULL", "1 pool(s) full"),
            Ailment::FileSystemOffline => ("MDS_ALL_DOWN", "1 filesystem is offline"),
            Ailment::LowMonitorDisk => ("MON_DISK_LOW", "mon a is low on available space"),
        };
        checks.push((code, summary.to_owned()));
    }
    let (of_osds, of_pools, word) = match world.percent {
        FULL_PERCENT.. => ("OSD_FULL", "POOL_FULL", "full"),
        BACKFILLFULL_PERCENT.. => ("OSD_BACKFILLFULL", "POOL_BACKFILLFULL", "backfillfull"),
        NEARFULL_PERCENT.. => ("OSD_NEARFULL", "POOL_NEARFULL", "nearfull"),
        _ => return checks,
    };
    checks.push((of_osds, format!("{} {word} osd(s)", world.osds.len())));
    checks.push((of_pools, format!("{} pool(s) {word}", world.pools.len())));
    checks
}

fn quorum(world: &World) -> impl Iterator<Item = String> {
    let alive = (0..MONITORS).filter(|it| Some(*it) != world.dead_monitor());
    alive.map(|monitor| {
        if world.are_monitors_on_nodes {
            node_name(monitor)
        } else {
            format!("mon{monitor}")
        }
    })
}

fn describe_group(world: &World, group: &Group) -> PlacementGroup {
    let pool = group.pool;
    let left = world.copies_left(group);
    let copies = world.missing_copies(group);
    let is_remapped = copies.iter().any(|copy| {
        world.osds[copy.osd].is_out && !matches!(copy.fate, Fate::NoSource | Fate::NoPlace)
    });
    let is_short = left < pool.size;
    let lacks_room = world.percent >= BACKFILLFULL_PERCENT;
    let words = [
        ("stale", left == 0),
        ("active", left >= pool.min_size),
        ("clean", !is_short),
        ("undersized", is_short),
        ("degraded", is_short && !pool.is_empty()),
        ("remapped", is_remapped),
        // Ceph shows this state even while a flag stops the work.
        ("backfilling", is_remapped && !lacks_room),
        ("backfill_toofull", is_remapped && lacks_room),
        ("peered", left < pool.min_size),
    ];
    let words: Vec<&str> = words
        .into_iter()
        .filter_map(|(word, is)| is.then_some(word))
        .collect();
    let is_down = (1..pool.needed).contains(&left);
    // A stale group still lists the OSDs of its last report.
    let acting = group
        .holders
        .iter()
        .filter(|id| left == 0 || world.is_up(**id));
    PlacementGroup {
        pool: (1..)
            .zip(&world.pools)
            .find(|(_, it)| **it == pool)
            .unwrap()
            .0,
        state: if is_down {
            "down".to_owned()
        } else {
            words.join("+")
        },
        acting: acting.map(|id| osd_id(*id)).collect(),
        ..PlacementGroup::default()
    }
}

fn membership(world: &World) -> Membership {
    let nodes = world
        .is_node_dead
        .iter()
        .enumerate()
        .map(|(node, is_dead)| {
            let presence = if *is_dead {
                Presence::Down(NodeDownReason::Failed)
            } else {
                Presence::Alive
            };
            (node_name(node), presence)
        });
    Membership {
        nodes: nodes.collect(),
        ..Membership::default()
    }
}

fn tree(world: &World) -> OsdTree {
    let mut tree = OsdTree::default();
    for (id, osd) in world.osds.iter().enumerate() {
        let host: &mut Host = tree.hosts.entry(node_name(osd.node)).or_default();
        if world.is_up(id) {
            host.up += 1;
            tree.up.insert(osd_id(id));
        } else {
            let down = DownOsd {
                host: Some(node_name(osd.node)),
                status: "down".to_owned(),
                out: osd.is_out,
                ..DownOsd::default()
            };
            tree.down.insert(osd_id(id), down);
        }
    }
    tree
}

fn osd_map(world: &World) -> OsdMap {
    let pools = world.pools.iter().map(|pool| facts::Pool {
        name: pool.name.to_owned(),
        size: pool.size,
        min_size: pool.min_size,
        is_erasure_coded: pool.needed > 1,
        data_chunks: (pool.needed > 1).then_some(pool.needed),
        ..facts::Pool::default()
    });
    let osds = world.osds.iter().enumerate().map(|(id, osd)| {
        let mapped = MappedOsd {
            is_up: world.is_up(id),
            is_in: !osd.is_out,
            ..MappedOsd::default()
        };
        (osd_id(id), mapped)
    });
    OsdMap {
        full_percent: Some(FULL_PERCENT as f64),
        backfill_full_percent: Some(BACKFILLFULL_PERCENT as f64),
        pools: (1..).zip(pools).collect(),
        osds: osds.collect(),
        ..OsdMap::default()
    }
}

fn crush_map(world: &World) -> CrushMap {
    let hosts = (0..world.is_node_dead.len()).map(|node| {
        let osds = (0..).zip(&world.osds).filter(|(_, osd)| osd.node == node);
        Bucket {
            weightless: Vec::new(),
            name: node_name(node),
            kind: "host".to_owned(),
            items: osds.map(|(id, _)| id).collect(),
        }
    });
    let mut buckets: BTreeMap<i64, Bucket> = (2..).map(|it| -it).zip(hosts).collect();
    let root = Bucket {
        weightless: Vec::new(),
        name: "default".to_owned(),
        kind: "root".to_owned(),
        items: buckets.keys().copied().collect(),
    };
    buckets.insert(-1, root);
    let choices = vec![Choice {
        number: 0,
        kind: "host".to_owned(),
    }];
    CrushMap {
        buckets,
        rules: [(
            0,
            vec![Selection {
                root: -1,
                choices,
                ..Selection::default()
            }],
        )]
        .into(),
        ..CrushMap::default()
    }
}

fn no_monitor() -> CheckError {
    CheckError::new(CheckErrorKind::NoMonitor, NO_MONITOR)
}
