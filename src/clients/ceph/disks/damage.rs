//! Reads the counts of damage from the output of `smartctl --json`.

use serde_json::Value;

use crate::facts::{Counter, Counts};

/// Some vendors pack several numbers into one raw value, or set all its bits. A disk gives up long
/// before it has counted this much.
const MAX_PLAUSIBLE: u32 = 1_000_000;

/// The spare blocks are low once a disk has gone this much of the way to its threshold. Recorded
/// healthy disks had gone up to 8 %.
const LOW_SPARE_PERCENT: u64 = 75;

const NVME_LOG: &str = "nvme_smart_health_information_log";

enum Source {
    /// An attribute of a SATA disk. Some SSDs use its number for something else, so smartctl must
    /// also give it one of these names.
    Attribute(u64, &'static [&'static str]),
    /// The sum of those of these JSON pointers that exist.
    Fields(&'static [&'static str]),
    NvmeSpare,
}

#[rustfmt::skip]
const SOURCES: [(Counter, Source); 7] = [
    (Counter::Reallocated, Source::Attribute(5, &[
        "Reallocated_Sector_Ct", "Retired_Block_Count", "Reallocate_NAND_Blk_Cnt", "Reallocated_Block_Count", "Runtime_Bad_Block",
    ])),
    (Counter::Pending, Source::Attribute(197, &["Current_Pending_Sector", "Pending_Sector_Count"])),
    (Counter::Uncorrectable, Source::Attribute(198, &["Offline_Uncorrectable", "Uncorrectable_Sector_Ct", "Uncor_Read_Error_Ct"])),
    (Counter::GrownDefects, Source::Fields(&["/scsi_grown_defect_list"])),
    (Counter::UncorrectedErrors, Source::Fields(&[
        "/scsi_error_counter_log/read/total_uncorrected_errors",
        "/scsi_error_counter_log/write/total_uncorrected_errors",
        "/scsi_error_counter_log/verify/total_uncorrected_errors",
    ])),
    (Counter::MediaErrors, Source::Fields(&["/nvme_smart_health_information_log/media_errors"])),
    (Counter::SpareUsed, Source::NvmeSpare),
];

/// Includes the counts that are 0. Leaves out those that are missing or make no sense.
pub(super) fn read(report: &Value) -> Counts {
    let counts = SOURCES.iter().filter_map(|(counter, source)| {
        let count = u32::try_from(source.read(report)?).ok()?;
        (count < MAX_PLAUSIBLE).then_some((*counter, count))
    });
    counts.collect()
}

impl Source {
    fn read(&self, report: &Value) -> Option<u64> {
        match self {
            Source::Attribute(id, names) => {
                let mut table = report["ata_smart_attributes"]["table"].as_array()?.iter();
                let is_named = |it: &Value| names.iter().any(|name| it["name"] == *name);
                raw_count(&table.find(|it| it["id"] == *id && is_named(it))?["raw"])
            }
            Source::Fields(pointers) => pointers
                .iter()
                .filter_map(|it| report.pointer(it)?.as_u64())
                .reduce(u64::saturating_add),
            Source::NvmeSpare => spare_used(&report[NVME_LOG]),
        }
    }
}

/// `value` has all 48 bits. In `string`, smartctl has taken them apart, as in `8 (2000 0)`.
fn raw_count(raw: &Value) -> Option<u64> {
    let first_word = raw["string"].as_str().and_then(|it| it.split(' ').next());
    let count = first_word.and_then(|it| it.parse().ok());
    count.or_else(|| raw["value"].as_u64())
}

fn spare_used(log: &Value) -> Option<u64> {
    let spare = log["available_spare"].as_u64()?;
    let threshold = log["available_spare_threshold"].as_u64()?;
    // A disk that does not fill these fields.
    if (spare, threshold) == (0, 0) {
        return None;
    }
    let (used, usable) = (100_u64.checked_sub(spare)?, 100_u64.checked_sub(threshold)?);
    let is_low = 100 * used >= LOW_SPARE_PERCENT * usable;
    Some(if is_low { used } else { 0 })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn sata_attribute_needs_its_name_and_a_plausible_value() {
        let sector = "Reallocated_Sector_Ct";
        for (id, name, value, string, expected) in [
            (5, sector, 0_u64, "0", Some((Counter::Reallocated, 0))),
            (
                5,
                sector,
                131_072_008,
                "8 (0 2000)",
                Some((Counter::Reallocated, 8)),
            ),
            (5, sector, 0xffff_ffff, "4294967295", None),
            (
                5,
                sector,
                12,
                "0x00000000000c",
                Some((Counter::Reallocated, 12)),
            ),
            (
                197,
                "Pending_Sector_Count",
                3,
                "3",
                Some((Counter::Pending, 3)),
            ),
            (197, "Not_In_Use", 3, "3", None),
            (
                198,
                "Offline_Uncorrectable",
                2,
                "2",
                Some((Counter::Uncorrectable, 2)),
            ),
            (198, "Host_Reads_GiB", 9000, "9000", None),
        ] {
            let table =
                json!([{"id": id, "name": name, "raw": {"value": value, "string": string}}]);
            let counts = read(&json!({"ata_smart_attributes": {"table": table}}));
            assert_eq!(counts.into_iter().next(), expected, "{name} {string}");
        }
    }

    #[test]
    fn sas_errors_are_added_up() {
        let errors = |number: u32| json!({"total_uncorrected_errors": number});
        let log = json!({"read": errors(1), "write": errors(30)});
        let counts = read(&json!({"scsi_grown_defect_list": 12, "scsi_error_counter_log": log}));
        let expected = [
            (Counter::GrownDefects, 12),
            (Counter::UncorrectedErrors, 31),
        ];
        assert_eq!(counts, expected.into());
    }

    #[test]
    fn spare_blocks_count_only_near_their_threshold() {
        for (spare, threshold, expected) in [
            (93, 10, Some(0)),
            (33, 10, Some(0)),
            (32, 10, Some(68)),
            (100, 99, Some(0)),
            (0, 0, None),
            (255, 10, None),
        ] {
            let log = json!({
                "media_errors": 7, "available_spare": spare, "available_spare_threshold": threshold,
            });
            let counts = read(&json!({NVME_LOG: log}));
            assert_eq!(
                counts.get(&Counter::SpareUsed).copied(),
                expected,
                "{spare}"
            );
            assert_eq!(counts[&Counter::MediaErrors], 7);
        }
    }

    #[test]
    fn odd_report_has_no_counts() {
        for report in [
            json!(null),
            json!({"ata_smart_attributes": {"table": [7, {"id": 5}]}}),
            json!({"scsi_grown_defect_list": -1, NVME_LOG: {"media_errors": 1e30}}),
        ] {
            assert_eq!(read(&report), Counts::new(), "{report}");
        }
    }
}
