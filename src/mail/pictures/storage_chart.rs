//! Collects the figures for the picture of a storage: a bar with its limits, and a chart of its
//! past and future.

use jiff::Timestamp;

use crate::config::CheckName;
use crate::i18n::Catalog;
use crate::mail::render::blocks::{Block, Chart};
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::space::Storage;
use crate::monitor::problems::detail::ProblemDetail;
use crate::monitor::problems::entity::Entity;
use crate::tr;
use crate::wording::phrases;

/// Only the fullest classes get a picture, because Gmail cuts large mails.
const MAX_CHARTS: usize = 3;

/// A chart has a column for every second day of the last two weeks and the next six.
const STEP_DAYS: i64 = 2;
const PAST_DAYS: i64 = 14;
const FUTURE_DAYS: i64 = 42;

pub(crate) fn pictures(
    catalog: &Catalog,
    cluster: &Cluster,
    mut storages: Vec<Storage<'_>>,
    now: Timestamp,
) -> Vec<Block> {
    // The last reading may be old.
    let check = cluster.checks.get(&CheckName::Capacity);
    if check.is_none_or(|it| it.error.is_some()) {
        return Vec::new();
    }
    // Writes stop when a single OSD or pool is full. The bar would show room that nobody can use.
    if cluster.is_active(&Entity::Full) {
        storages.retain(|(_, reading)| reading.percent >= cluster.diagnosis.full_percent());
    }
    storages.sort_by(|(_, a), (_, b)| b.percent.total_cmp(&a.percent));
    let fullest = storages.into_iter().take(MAX_CHARTS);
    fullest
        .map(|storage| Block::Chart(chart(catalog, cluster, storage, now)))
        .collect()
}

fn chart(catalog: &Catalog, cluster: &Cluster, storage: Storage<'_>, now: Timestamp) -> Chart {
    let (class, reading) = storage;
    let samples = cluster.space.samples_of(class);
    let past = (1..=PAST_DAYS / STEP_DAYS).rev();
    let past = past.map(|step| samples?.percent_before(step * STEP_DAYS, now));
    let full_percent = cluster.diagnosis.full_percent();
    let growth = cluster.space.growth(storage, now);
    let forecast = (1..=FUTURE_DAYS / STEP_DAYS).filter_map(|step| {
        let bytes = growth?.bytes_per_day as f64 * (step * STEP_DAYS) as f64;
        let percent = reading.percent + 100.0 * bytes / reading.total_bytes.max(1) as f64;
        // The storage grows no further once writes stop.
        Some(percent.min(full_percent.max(reading.percent)))
    });
    let limit = |percent, kind: &str| {
        let limit = phrases::format_threshold(catalog, percent);
        (percent, tr!(catalog, "chart-limit", kind, limit))
    };
    let mut title = phrases::storage_title(catalog, class, reading);
    let mut problems = cluster.active(Category::Capacity);
    if problems.any(|(_, it)| matches!(&it.detail, ProblemDetail::Full(full) if !full.is_quota)) {
        title = tr!(catalog, "chart-of-average", title);
    }
    Chart {
        title,
        percent: reading.percent,
        past: past.collect(),
        forecast: forecast.collect(),
        limits: [
            limit(reading.warn_percent, "warning"),
            limit(reading.critical_percent, "critical"),
            limit(full_percent, "full"),
        ],
        past_label: tr!(catalog, "chart-past"),
        future_label: tr!(catalog, "chart-future"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::Language;
    use crate::facts::HealthSeverity::{Error, Warning};
    use crate::tests::play::Play;

    fn titles(play: Play) -> Vec<String> {
        let play = play.pass("02:15");
        let cluster = &play.state.cluster;
        let catalog = Catalog::builtin(Language::English);
        let blocks = pictures(&catalog, cluster, cluster.space.storages(), play.now).into_iter();
        let title = |block| match block {
            Block::Chart(chart) => Some(chart.title),
            _ => None,
        };
        blocks.filter_map(title).collect()
    }

    #[test]
    fn bar_promises_no_room_that_is_uncertain() {
        let play = || Play::small().used(610).pass("02:14");
        assert_eq!(
            titles(play()),
            ["storage 61 % full (warning threshold 60 %)"]
        );
        let uneven = play().reports(Warning, "OSD_NEARFULL", "1 nearfull osd(s)");
        assert!(titles(uneven)[0].ends_with("the fullest OSD stops writes sooner"));
        let full = play().reports(Error, "OSD_FULL", "1 full osd(s)");
        assert_eq!(titles(full), [""; 0]);
        let blind = play().blind(&[CheckName::Capacity], "timed out");
        assert_eq!(titles(blind), [""; 0]);
    }
}
