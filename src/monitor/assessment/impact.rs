//! Whether clients can read and write, and whether all copies of the data are there, as the last
//! pass has rated it.

use serde::{Deserialize, Serialize};
use strum::{IntoStaticStr, VariantNames};

use crate::monitor::harm::HarmLevel;
use crate::stored::is_default;

/// Whether clients can read and write. Keep the order of the variants, because the code takes the
/// highest of several.
#[derive(
    Debug,
    Clone,
    Copy,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    Serialize,
    Deserialize,
    IntoStaticStr,
    VariantNames,
)]
#[serde(rename_all = "snake_case")]
pub(crate) enum ClientAccess {
    Fine,
    /// Clients could read and write a moment ago. Then another OSD failed, or another manager took
    /// over, and perhaps Ceph's figures do not show the effect yet.
    WereFine,
    /// Clients have just lost access to part of the data. Mostly this lasts only seconds, until
    /// other OSDs or another metadata server take over.
    Pausing,
    Waiting,
    ReadOnly,
    Unreachable,
    /// This node reaches no monitor, so perhaps clients reach none either.
    NoMonitor,
    Unknown,
}

impl ClientAccess {
    /// Returns what this harm means for clients now; `None` if it does not affect them.
    pub(crate) fn from_harm(harm: HarmLevel) -> Option<Self> {
        match harm {
            HarmLevel::Waiting => Some(ClientAccess::Waiting),
            HarmLevel::ReadOnly => Some(ClientAccess::ReadOnly),
            HarmLevel::Unreachable => Some(ClientAccess::Unreachable),
            _ => None,
        }
    }

    pub(crate) fn seems_fine(self) -> bool {
        matches!(self, ClientAccess::Fine | ClientAccess::WereFine)
    }
}

#[derive(
    Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, IntoStaticStr, VariantNames,
)]
#[serde(rename_all = "snake_case")]
pub(crate) enum DataRedundancy {
    Complete,
    /// Copies are missing, but Ceph does not restore them yet. By default, it first waits 10
    /// minutes for OSDs that are down.
    Awaited,
    /// OSDs have just failed, come back or been taken out. The next pass will show whether Ceph
    /// restores the copies.
    Undecided,
    Restoring,
    /// Copies are missing, and Ceph does not restore them.
    Missing,
    /// Copies are missing, and the remaining OSDs are too full to restore them.
    NoRoom,
    Damaged,
    /// Ceph did not answer, or its figures are out of date.
    Unknown,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Impact {
    pub clients: ClientAccess,
    pub data: DataRedundancy,
    /// Missing copies as a percentage of all copies, rounded down.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing_percent: Option<u32>,
    /// Number of OSDs that are down but not yet marked `out`.
    #[serde(default, skip_serializing_if = "is_default")]
    pub awaited_osds: u32,
}

impl Impact {
    pub(crate) const UNKNOWN: Impact = Impact {
        clients: ClientAccess::Unknown,
        data: DataRedundancy::Unknown,
        missing_percent: None,
        awaited_osds: 0,
    };

    pub(crate) fn lacks_copies(self) -> bool {
        use DataRedundancy::{Awaited, Missing, NoRoom, Undecided};
        matches!(self.data, Awaited | Undecided | Missing | NoRoom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::Health;
    use crate::facts::{HealthCheck, HealthSeverity};

    /// `groups` are states of placement groups, such as `active+clean`.
    fn said(checks: &[(&str, &str)], groups: &[&str]) -> Health {
        let check = |(code, summary): &(&str, &str)| {
            let severity = HealthSeverity::Warning;
            let summary = (*summary).to_owned();
            ((*code).to_owned(), HealthCheck { severity, summary })
        };
        Health {
            checks: checks.iter().map(check).collect(),
            pg_states: groups
                .iter()
                .map(|state| ((*state).to_owned(), 1))
                .collect(),
            ..Health::default()
        }
    }

    fn seen(clients: ClientAccess, data: DataRedundancy) -> Option<Impact> {
        Some(Impact {
            clients,
            data,
            missing_percent: None,
            awaited_osds: u32::from(data == DataRedundancy::Awaited),
        })
    }

    #[test]
    fn transient_impact_counts_only_if_it_lasts() {
        for check in [
            (
                "PG_AVAILABILITY",
                "Reduced data availability: 4 pgs peering",
            ),
            ("FS_DEGRADED", "1 filesystem is degraded"),
        ] {
            let health = said(&[check], &["active+clean", "peering"]);
            let after = |before| Impact::from_health(&health, |_| false, before).clients;
            assert_eq!(
                after(seen(ClientAccess::Fine, DataRedundancy::Complete)),
                ClientAccess::Pausing
            );
            for lasting in [
                ClientAccess::Pausing,
                ClientAccess::Unreachable,
                ClientAccess::Unknown,
            ] {
                assert_eq!(
                    after(seen(lasting, DataRedundancy::Complete)),
                    ClientAccess::Unreachable
                );
            }
            assert_eq!(after(None), ClientAccess::Unreachable);
        }
        // Clients cannot reach a placement group that is `peered`. This must count at once, even
        // before Ceph reports it in a health check.
        let health = said(&[], &["active+clean", "undersized+degraded+peered"]);
        let found = Impact::from_health(
            &health,
            |_| false,
            seen(ClientAccess::Fine, DataRedundancy::Complete),
        );
        assert_eq!(found.clients, ClientAccess::Unreachable);
    }

    #[test]
    fn blocked_groups_may_be_free_after_osds_return_but_not_after_they_are_taken_out() {
        use ClientAccess::{Pausing, Unreachable, Waiting};
        for (was, osds_down, clients) in [
            (Unreachable, 0, Pausing),
            (Unreachable, 8, Unreachable),
            // A disk that has long been dead makes nothing worse when a node returns.
            (Waiting, 1, Pausing),
        ] {
            let before = seen(was, DataRedundancy::Awaited);
            let health = Health {
                osds_down,
                ..said(&[], &["active+clean", "undersized+degraded+peered"])
            };
            let found = Impact::from_health(&health, |_| false, before);
            assert_eq!(found.clients, clients, "{osds_down}");
        }
    }

    #[test]
    fn copies_are_restored_only_where_their_own_group_is() {
        let lacking = (
            "PG_DEGRADED",
            "4/12 objects degraded (33.333%), 1 pg undersized",
        );
        for (groups, before, data) in [
            (
                &["active+recovery_wait+degraded"][..],
                None,
                DataRedundancy::Restoring,
            ),
            (
                &["active+undersized+degraded+remapped+backfill_toofull"],
                None,
                DataRedundancy::NoRoom,
            ),
            // Here, Ceph moves data only to balance the OSDs. It does not restore the missing
            // copies.
            (
                &["active+undersized+degraded", "active+remapped+backfilling"],
                None,
                DataRedundancy::Missing,
            ),
            // Ceph has just taken out an OSD. The next pass will show whether it restores the
            // copies.
            (
                &["active+undersized+degraded"],
                seen(ClientAccess::Fine, DataRedundancy::Awaited),
                DataRedundancy::Undecided,
            ),
            (
                &["active+undersized+degraded"],
                seen(ClientAccess::Fine, DataRedundancy::Undecided),
                DataRedundancy::Missing,
            ),
            // No OSD that is up has a complete copy of these groups, so Ceph cannot restore them.
            (
                &["active+clean", "remapped+incomplete"],
                None,
                DataRedundancy::Missing,
            ),
            (
                &["active+clean", "down+remapped"],
                None,
                DataRedundancy::Missing,
            ),
            // Ceph did not answer in the previous pass, so no OSD is known to have just failed or
            // returned. The copies must count as missing at once.
            (
                &["active+undersized+degraded"],
                seen(ClientAccess::Unknown, DataRedundancy::Unknown),
                DataRedundancy::Missing,
            ),
        ] {
            let found = Impact::from_health(&said(&[lacking], groups), |_| false, before);
            assert_eq!(
                (found.data, found.missing_percent),
                (data, Some(33)),
                "{groups:?}"
            );
        }
        let found = Impact::from_health(&said(&[], &["stale+active+clean"]), |_| false, None);
        assert_eq!(
            found.data,
            DataRedundancy::Unknown,
            "the manager has not heard of these groups for a while"
        );
    }

    #[test]
    fn flag_that_keeps_copies_from_being_restored_is_seen() {
        for (flags, group, data) in [
            (
                "norecover",
                "active+recovery_wait+degraded",
                DataRedundancy::Missing,
            ),
            (
                "nobackfill",
                "active+recovery_wait+degraded",
                DataRedundancy::Restoring,
            ),
            (
                "noout,nobackfill",
                "active+undersized+backfilling",
                DataRedundancy::Missing,
            ),
            (
                "norecover",
                "active+undersized+backfill_wait",
                DataRedundancy::Missing,
            ),
            (
                "nodeep-scrub",
                "active+undersized+backfilling",
                DataRedundancy::Restoring,
            ),
        ] {
            let flags = format!("{flags} flag(s) set");
            let health = said(&[("OSDMAP_FLAGS", &flags)], &[group]);
            let found = Impact::from_health(&health, |_| false, None);
            assert_eq!(found.data, data, "{flags}: {group}");
        }
    }

    #[test]
    fn groups_that_ceph_merges_keep_nobody_from_the_data() {
        let merging = ["active+clean", "clean+premerge+peered"];
        let found = Impact::from_health(&said(&[], &merging), |_| false, None);
        let fine = (ClientAccess::Fine, DataRedundancy::Complete);
        assert_eq!((found.clients, found.data), fine);
    }

    #[test]
    fn muted_health_check_has_no_impact() {
        let health = said(&[("POOL_FULL", "1 pool(s) full")], &["active+clean"]);
        let found = |is_ignored: bool| Impact::from_health(&health, |_| is_ignored, None).clients;
        assert_eq!(
            [found(false), found(true)],
            [ClientAccess::ReadOnly, ClientAccess::Fine]
        );
    }
}
