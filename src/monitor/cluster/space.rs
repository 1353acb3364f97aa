//! How full the storage and the pools are, and how fast they grow.

use std::collections::{BTreeMap, BTreeSet};

use jiff::Timestamp;
use serde::{Deserialize, Serialize};

use super::space::forecast::{UsageGrowth, UsageHistory};
use super::space::rises::Rises;
use super::space::shrinkage::Shrinkage;
use super::space::unplaced::UnplacedPools;
use crate::config::CheckName;
use crate::monitor::problems::entity::{Entity, any_of};
use crate::monitor::problems::usage::UsageReading;
use crate::stored::is_default;
use crate::text::name::Name;
use crate::timing::jump::ClockJump;

pub(crate) mod forecast;
pub(crate) mod rises;
pub(crate) mod shrinkage;
pub(crate) mod unplaced;

#[serde_with::apply(_ => #[serde(skip_serializing_if = "is_default")])]
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Space {
    /// How full the storage is. If there are several device classes, this describes the fullest
    /// one.
    pub storage: Option<UsageReading>,
    /// The device class that `storage` describes; `None` if there is only one.
    pub class: Option<Name>,
    pub classes: BTreeMap<Name, DeviceClass>,
    /// The cluster's raw size in bytes. A smaller size is kept in `shrinkage` until it is certain.
    pub size: Option<u64>,
    /// Set while Ceph reports a smaller cluster than before. petanotify does not use the smaller
    /// size until it has lasted for some minutes.
    pub shrinkage: Option<Shrinkage>,
    pub samples: UsageHistory,
    pub rises: Rises,
    /// The fullest pools, each with its use in percent of its room or its quota.
    pub fullest_pools: Vec<(String, u32)>,
    /// The pools of `checks.capacity.pools` that Ceph's answer lacked in the last pass.
    pub missing_pools: BTreeSet<String>,
    pub unplaced: UnplacedPools,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DeviceClass {
    pub reading: UsageReading,
    pub samples: UsageHistory,
}

/// The name of a device class, and how full the class is. Without a name, the reading is for the
/// whole storage.
pub(crate) type Storage<'a> = (Option<&'a Name>, &'a UsageReading);

impl Space {
    pub(crate) fn storage_of(&self, entity: &Entity) -> Option<Storage<'_>> {
        match entity {
            Entity::Storage => self.fullest(),
            Entity::Class(name) => {
                let (name, class) = self.classes.get_key_value(name)?;
                Some((Some(name), &class.reading))
            }
            Entity::Full
            | Entity::BackfillFull
            | Entity::NearlyFull
            | Entity::Pool(_)
            | Entity::Quota(_)
            | Entity::Filling(_)
            | Entity::Node(_)
            | Entity::Osd(_)
            | any_of!(Health)
            | any_of!(Other) => None,
        }
    }

    pub(crate) fn fullest(&self) -> Option<Storage<'_>> {
        Some((self.class.as_ref(), self.storage.as_ref()?))
    }

    pub(crate) fn storages(&self) -> Vec<Storage<'_>> {
        if self.classes.is_empty() {
            return self.fullest().into_iter().collect();
        }
        self.classes
            .iter()
            .map(|(name, class)| (Some(name), &class.reading))
            .collect()
    }

    pub(crate) fn growth(
        &self,
        (class, reading): Storage<'_>,
        now: Timestamp,
    ) -> Option<UsageGrowth> {
        self.samples_of(class)?.growth(reading.total_bytes, now)
    }

    pub(crate) fn samples_of(&self, class: Option<&Name>) -> Option<&UsageHistory> {
        match class {
            Some(class) => Some(&self.classes.get(class)?.samples),
            None => Some(&self.samples),
        }
    }

    pub(super) fn shift_times(&mut self, jump: ClockJump) {
        for class in self.classes.values_mut() {
            jump.shift_past(class.samples.times_mut());
        }
        jump.shift_past(self.samples.times_mut());
        jump.shift_past(self.rises.times_mut());
        for filling in self.rises.fillings.values_mut() {
            filling.shift_times(jump);
        }
        jump.shift_past(self.shrinkage.as_mut().map(|it| &mut it.since));
    }

    pub(super) fn forget(&mut self, check: CheckName) {
        if check == CheckName::Capacity {
            (self.storage, self.class) = (None, None);
            self.samples = UsageHistory::default();
            self.rises = Rises::default();
            self.classes.clear();
            self.fullest_pools.clear();
        }
    }
}
