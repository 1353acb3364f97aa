//! The part of the weekly report about the storage: its figures, and a chart for each device class.

use jiff::Timestamp;

use crate::i18n::Catalog;
use crate::mail::pictures::storage_chart;
use crate::mail::render::blocks::Block;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::space::Storage;
use crate::text::sanitize_name;
use crate::tr;
use crate::wording::phrases;

pub(super) fn blocks(catalog: &Catalog, cluster: &Cluster, now: Timestamp) -> Vec<Block> {
    let mut storages = cluster.space.storages();
    storages.sort_by(|(_, a), (_, b)| b.percent.total_cmp(&a.percent));
    let describe = |storage: &Storage<'_>| {
        let mut parts = vec![phrases::describe_space(catalog, cluster, *storage)];
        parts.extend(phrases::describe_missing_forecast(
            catalog, cluster, *storage,
        ));
        parts.join(&tr!(catalog, "note-separator"))
    };
    let mut lines: Vec<String> = storages.iter().map(describe).collect();
    if !cluster.space.fullest_pools.is_empty() {
        let pools = cluster.space.fullest_pools.iter();
        let pools = pools.map(|(name, percent)| format!("{} {percent} %", sanitize_name(name)));
        let pools = phrases::list(catalog, pools);
        lines.push(tr!(catalog, "report-pools", pools));
    }
    if lines.is_empty() {
        return Vec::new();
    }
    let charts = storage_chart::pictures(catalog, cluster, storages, now);
    let section = Block::Section(tr!(catalog, "heading-space"), lines);
    [section].into_iter().chain(charts).collect()
}
