//! Parses the OSD map: its pools, OSDs, flags and ratios.

use std::collections::BTreeMap;

use serde::Deserialize;

use crate::clients::ceph::answer::parse_json;
use crate::facts::{Application, MappedOsd, OsdId, OsdMap, Pool};

#[derive(Deserialize)]
struct Answer {
    full_ratio: Option<f64>,
    backfillfull_ratio: Option<f64>,
    #[serde(default)]
    flags: String,
    #[serde(default)]
    pools: Vec<DumpedPool>,
    #[serde(default)]
    osds: Vec<DumpedOsd>,
    #[serde(default)]
    osd_xinfo: Vec<ExtraInfo>,
    #[serde(default)]
    erasure_code_profiles: BTreeMap<String, Profile>,
    #[serde(default)]
    crush_node_flags: BTreeMap<String, Vec<String>>,
    #[serde(default)]
    device_class_flags: BTreeMap<String, Vec<String>>,
    stretch_mode: Option<StretchMode>,
}

#[derive(Deserialize)]
struct StretchMode {
    #[serde(default)]
    stretch_mode_enabled: bool,
}

#[derive(Deserialize)]
struct DumpedPool {
    pool: i64,
    pool_name: String,
    size: usize,
    #[serde(default)]
    min_size: usize,
    #[serde(default)]
    crush_rule: i64,
    #[serde(default, rename = "type")]
    kind: u8,
    #[serde(default)]
    erasure_code_profile: String,
    #[serde(default)]
    peering_crush_bucket_count: u32,
    #[serde(default)]
    application_metadata: BTreeMap<String, serde::de::IgnoredAny>,
}

const ERASURE_CODED: u8 = 3;

/// The codes that restore the data from any `k` chunks.
const COUNTABLE_PLUGINS: [&str; 3] = ["jerasure", "isa", "clay"];

#[derive(Deserialize)]
struct Profile {
    k: Option<String>,
    plugin: Option<String>,
}

#[derive(Deserialize)]
struct ExtraInfo {
    osd: i64,
    dead_epoch: Option<u64>,
}

#[derive(Deserialize)]
struct DumpedOsd {
    osd: i64,
    up: u8,
    r#in: u8,
    weight: Option<f64>,
    #[serde(default)]
    state: Vec<String>,
    #[serde(default)]
    up_from: u64,
    #[serde(default)]
    down_at: u64,
}

/// Parses the output of `ceph osd dump`.
pub fn parse_osd_map(printed: &[u8]) -> anyhow::Result<OsdMap> {
    let answer: Answer = parse_json(printed)?;
    Ok(OsdMap {
        is_stretched: (answer.stretch_mode.as_ref()).is_some_and(|it| it.stretch_mode_enabled),
        full_percent: percent(answer.full_ratio),
        backfill_full_percent: percent(answer.backfillfull_ratio),
        pools: answer.pools(),
        osds: answer.osds(),
        has_nodown: answer.has_nodown(),
        noout_groups: answer.noout_groups().cloned().collect(),
    })
}

impl Answer {
    fn pools(&self) -> BTreeMap<i64, Pool> {
        let pools = self.pools.iter().map(|it| {
            let is_erasure_coded = it.kind == ERASURE_CODED;
            let profile = self.erasure_code_profiles.get(&it.erasure_code_profile);
            let profile = profile.filter(|_| is_erasure_coded);
            let plugin = profile.and_then(|profile| profile.plugin.as_deref());
            let pool = Pool {
                is_count_unsafe: it.peering_crush_bucket_count > 0
                    || plugin.is_some_and(|name| !COUNTABLE_PLUGINS.contains(&name)),
                name: it.pool_name.clone(),
                min_size: it.min_size,
                is_erasure_coded,
                data_chunks: profile.and_then(|profile| profile.k.as_ref()?.parse().ok()),
                size: it.size,
                crush_rule: it.crush_rule,
                application: (it.application_metadata.keys())
                    .find_map(|name| Application::from_name(name)),
            };
            (it.pool, pool)
        });
        pools.collect()
    }

    fn osds(&self) -> BTreeMap<OsdId, MappedOsd> {
        let extra = self.osd_xinfo.iter();
        let dead_epochs: BTreeMap<i64, u64> = extra
            .filter_map(|it| Some((it.osd, it.dead_epoch?)))
            .collect();
        let osds = self.osds.iter().map(|it| {
            let osd = MappedOsd {
                is_up: it.up == 1,
                is_in: it.r#in == 1,
                reweight: (0..=100)
                    .rfind(|percent| Some(f64::from(*percent) / 100.0 - 0.005) <= it.weight),
                has_noout: has_noout(&it.state),
                is_new: it.up_from == 0 && it.state.iter().any(|word| word == "new"),
                up_from: it.up_from,
                down_at: it.down_at,
                dead_epoch: dead_epochs.get(&it.osd).copied(),
            };
            (OsdId(it.osd), osd)
        });
        osds.collect()
    }

    fn has_nodown(&self) -> bool {
        let of_groups = (self.crush_node_flags.values()).chain(self.device_class_flags.values());
        let lists = of_groups.chain(self.osds.iter().map(|it| &it.state));
        let mut all_flags = (lists.flatten().map(String::as_str)).chain(self.flags.split(','));
        all_flags.any(|it| it == "nodown")
    }

    /// Returns the CRUSH nodes and the device classes that have the flag `noout`.
    fn noout_groups(&self) -> impl Iterator<Item = &String> {
        let groups = self.crush_node_flags.iter().chain(&self.device_class_flags);
        groups.filter_map(|(name, flags)| has_noout(flags).then_some(name))
    }
}

fn has_noout(flags: &[String]) -> bool {
    flags.iter().any(|flag| flag == "noout")
}

/// Ceph keeps the ratio in single precision, so 0.95 is printed as 0.949999988.
fn percent(ratio: Option<f64>) -> Option<f64> {
    Some((ratio? * 1e4).round() / 100.0).filter(|it| *it > 0.0 && *it <= 100.0)
}
