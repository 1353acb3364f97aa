//! Parses Ceph's details and maps, of Ceph 14.2 to 20.2.

mod osd_map;

use std::collections::{BTreeMap, BTreeSet};

use anyhow::ensure;
use serde::Deserialize;

use crate::clients::ceph::answer::{MAX_TREE_DEPTH, SUMMARY_CHARS, parse_json};
use crate::clients::ceph::question::beginning;
use crate::facts::{Balancer, Bucket, Choice, CrushMap, OsdId, PlacementGroup, Selection};
use crate::monitor::codes;
use crate::text::truncate;

pub use self::osd_map::parse_osd_map;

/// The details of each health check go into the state. No cluster has this many checks at once.
/// Those that the table of codes names come first.
const MAX_CHECKS: usize = 100;

/// Parses the output of `ceph health detail`.
pub fn parse_health_detail(printed: &[u8]) -> anyhow::Result<BTreeMap<String, Vec<String>>> {
    #[derive(Deserialize)]
    struct Answer {
        checks: BTreeMap<String, Check>,
    }
    #[derive(Deserialize)]
    struct Check {
        #[serde(default)]
        detail: Vec<Line>,
    }
    #[derive(Deserialize)]
    struct Line {
        message: String,
    }
    let Answer { checks } = parse_json(printed)?;
    let text = |line: &Line| truncate(beginning(&line.message), SUMMARY_CHARS);
    let named: BTreeSet<&str> = codes::named().collect();
    let mut checks = Vec::from_iter(checks);
    checks.sort_by_cached_key(|(code, _)| !named.contains(code.as_str()));
    Ok(checks
        .into_iter()
        .filter(|(code, _)| code.len() <= SUMMARY_CHARS)
        .take(MAX_CHECKS)
        .map(|(code, check)| (code, check.detail.iter().map(text).collect()))
        .collect())
}

/// Parses the output of `ceph balancer status`.
pub fn parse_balancer(printed: &[u8]) -> anyhow::Result<Balancer> {
    #[derive(Deserialize)]
    struct Answer {
        active: bool,
        #[serde(default)]
        mode: String,
    }
    let Answer { active, mode } = parse_json(printed)?;
    Ok(Balancer {
        is_on: active,
        has_mode: mode != "none",
    })
}

/// The answer to `pg dump` and to `pg ls`, which leaves out an empty list.
#[derive(Deserialize)]
struct GroupList<T> {
    pg_ready: bool,
    #[serde(default = "Vec::new")]
    pg_stats: Vec<T>,
}

/// Parses the output of `ceph pg dump pgs_brief`. Returns `None` if the manager has no figures yet.
pub fn parse_groups(printed: &[u8]) -> anyhow::Result<Option<Vec<PlacementGroup>>> {
    #[derive(Deserialize)]
    struct Group {
        pgid: String,
        state: String,
        #[serde(default)]
        up: Vec<OsdId>,
        acting: Vec<OsdId>,
        acting_primary: Option<OsdId>,
    }
    /// Stands for a chunk that has no OSD.
    const HOLE: OsdId = OsdId(i32::MAX as i64);
    let answer: GroupList<Group> = parse_json(printed)?;
    let groups = answer.pg_stats.into_iter().filter_map(|mut group| {
        group.up.retain(|id| *id != HOLE);
        group.acting.retain(|id| *id != HOLE);
        Some(PlacementGroup {
            pool: group.pgid.split_once('.')?.0.parse().ok()?,
            id: group.pgid,
            state: group.state,
            up: group.up,
            acting: group.acting,
            primary: group.acting_primary,
        })
    });
    Ok(answer.pg_ready.then(|| groups.collect()))
}

/// Parses the output of `ceph pg ls`. Returns `None` if the manager has no figures yet.
pub fn parse_recovered(printed: &[u8]) -> anyhow::Result<Option<BTreeMap<String, u64>>> {
    #[derive(Deserialize)]
    struct Group {
        pgid: String,
        stat_sum: Sums,
    }
    #[derive(Deserialize)]
    struct Sums {
        num_objects_recovered: u64,
    }
    let answer: GroupList<Group> = parse_json(printed)?;
    let counts =
        (answer.pg_stats.into_iter()).map(|it| (it.pgid, it.stat_sum.num_objects_recovered));
    Ok(answer.pg_ready.then(|| counts.collect()))
}

/// Parses the output of `ceph osd crush dump`.
///
/// # Errors
/// The output is not valid JSON, or its buckets form a cycle or more than 64 levels.
pub fn parse_crush_map(printed: &[u8]) -> anyhow::Result<CrushMap> {
    #[derive(Deserialize)]
    struct Answer {
        devices: Vec<Device>,
        buckets: Vec<DumpedBucket>,
        rules: Vec<Rule>,
        #[serde(default)]
        tunables: Tunables,
    }
    #[derive(Default, Deserialize)]
    struct Tunables {
        chooseleaf_descend_once: Option<u8>,
    }
    #[derive(Deserialize)]
    struct Device {
        id: i64,
        class: Option<String>,
    }
    #[derive(Deserialize)]
    struct DumpedBucket {
        id: i64,
        name: String,
        type_name: String,
        items: Vec<Item>,
    }
    #[derive(Deserialize)]
    struct Item {
        id: i64,
        weight: f64,
    }
    #[derive(Deserialize)]
    struct Rule {
        rule_id: i64,
        steps: Vec<Step>,
    }
    let answer: Answer = parse_json(printed)?;
    let all_items = answer.buckets.iter().flat_map(|it| &it.items);
    let weights = all_items.filter(|it| it.id >= 0 && it.weight > 0.0);
    #[expect(clippy::cast_possible_truncation, reason = "the cast saturates")]
    let weights = weights
        .map(|it| (OsdId(it.id), it.weight.ceil() as u64))
        .collect();
    let buckets = answer.buckets.into_iter().map(|it| {
        let (items, weightless): (Vec<_>, Vec<_>) =
            it.items.iter().partition(|item| item.weight > 0.0);
        let bucket = Bucket {
            items: items.iter().map(|item| item.id).collect(),
            weightless: weightless.iter().map(|item| item.id).collect(),
            name: it.name,
            kind: it.type_name,
        };
        (it.id, bucket)
    });
    let buckets = buckets.collect();
    check_depth(&buckets)?;
    let devices = answer.devices.into_iter();
    let rules = answer.rules.into_iter();
    // With the tunables of Ceph's first release, CRUSH keeps to a host while it has an OSD.
    let is_legacy = answer.tunables.chooseleaf_descend_once == Some(0);
    let leaf_tries = if is_legacy { u8::MAX } else { 0 };
    Ok(CrushMap {
        buckets,
        weights,
        classes: devices
            .filter_map(|it| Some((OsdId(it.id), it.class?)))
            .collect(),
        rules: rules
            .map(|it| (it.rule_id, selections(it.steps, leaf_tries)))
            .collect(),
    })
}

/// Takes the buckets away level by level, each after all its parents. Those of a cycle are left.
fn check_depth(buckets: &BTreeMap<i64, Bucket>) -> anyhow::Result<()> {
    let children = |id: &i64| {
        let bucket = buckets.get(id).into_iter();
        let items = bucket.flat_map(|it| it.items.iter().chain(&it.weightless));
        items.filter(|it| buckets.contains_key(it)).copied()
    };
    let mut parents: BTreeMap<i64, usize> = BTreeMap::new();
    for child in buckets.keys().flat_map(children) {
        *parents.entry(child).or_default() += 1;
    }
    let roots = buckets.keys().filter(|id| !parents.contains_key(id));
    let mut level: Vec<i64> = roots.copied().collect();
    for _ in 0..MAX_TREE_DEPTH {
        let is_last_parent = |child: &i64| {
            parents.get_mut(child).is_some_and(|left| {
                *left -= 1;
                *left == 0
            })
        };
        level = level
            .iter()
            .flat_map(children)
            .filter(is_last_parent)
            .collect();
    }
    ensure!(
        level.is_empty(),
        "the CRUSH tree is more than {MAX_TREE_DEPTH} levels deep"
    );
    ensure!(
        parents.values().all(|it| *it == 0),
        "the buckets of the CRUSH map form a cycle"
    );
    Ok(())
}

#[derive(Deserialize)]
struct Step {
    op: String,
    item: Option<i64>,
    #[serde(default)]
    num: i64,
    #[serde(rename = "type")]
    kind: Option<String>,
}

/// A real rule chooses at most once for each level of the tree. Each choice is a level of
/// recursion.
const MAX_CHOICES: usize = 16;

/// The steps that take, choose and emit, and those that only change how often CRUSH tries.
const KNOWN_STEPS: [&str; 13] = [
    "take",
    "emit",
    "noop",
    "choose_firstn",
    "choose_indep",
    "chooseleaf_firstn",
    "chooseleaf_indep",
    "set_choose_tries",
    "set_choose_local_tries",
    "set_choose_local_fallback_tries",
    "set_chooseleaf_tries",
    "set_chooseleaf_vary_r",
    "set_chooseleaf_stable",
];

/// `leaf_tries` holds unless a step sets another number.
fn selections(steps: Vec<Step>, mut leaf_tries: u8) -> Vec<Selection> {
    let unknown = steps
        .iter()
        .find(|it| !KNOWN_STEPS.contains(&it.op.as_str()));
    let unknown_step = unknown.map(|it| truncate(beginning(&it.op), SUMMARY_CHARS));
    let mut found: Vec<Selection> = Vec::new();
    for step in steps {
        if let Some(root) = step.item.filter(|_| step.op == "take") {
            found.push(Selection {
                root,
                unknown_step: unknown_step.clone(),
                ..Selection::default()
            });
        } else if step.op == "set_chooseleaf_tries" && step.num > 0 {
            leaf_tries = step.num.try_into().unwrap_or(u8::MAX);
        } else if let Some(kind) = step.kind.filter(|_| step.op.starts_with("choose"))
            && let Some(last) = found.last_mut().filter(|it| it.choices.len() < MAX_CHOICES)
        {
            let number = step.num;
            last.choices.push(Choice { number, kind });
            last.leaf_tries = leaf_tries;
        }
    }
    found
}
