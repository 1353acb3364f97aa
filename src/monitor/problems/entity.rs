//! Everything that can have a problem, such as an OSD.

use std::fmt::{self, Write as _};

use serde::{Deserialize, Serialize};

use crate::config::CheckName;
use crate::facts::{GatewayKind, OsdId, ServiceProtocol};
use crate::monitor::codes::{OSD_NEVER_STARTED, RECENT_CRASH};
use crate::monitor::problems::own_fault::OwnFault;
use crate::monitor::{Category, Topic};
use crate::text::name::Name;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Entity {
    Storage,
    /// A device class, such as `ssd`, is too full. Used only if there are several classes.
    Class(Name),
    /// OSDs or pools are full, so that they accept no more writes.
    Full,
    /// OSDs are too full to take copies from other OSDs.
    BackfillFull,
    /// OSDs or pools will soon accept no more writes.
    NearlyFull,
    Pool(Name),
    /// A pool has come near its quota.
    Quota(Name),
    /// A pool grows so fast that writes will stop within hours.
    Filling(Name),
    Node(Name),
    Osd(OsdId),
    Health(Name),
    /// A disk that will probably fail soon. The name contains its model and serial number.
    Disk(Name),
    Job(Name),
    /// Fewer gateways of this kind run than the cluster had.
    Gateways(GatewayKind),
    /// More daemons have crashed than mails have said.
    Crashes,
    /// One of petanotify's own checks cannot run.
    Check(CheckName),
    ConsulLeader,
    /// Consul has a leader, but it carries out no writes, for example because its disk hangs.
    ConsulWrites,
    /// Consul has lost the agent on this node, but OSDs on the node are up.
    ConsulAgent(Name),
    /// An iSCSI disk of PetaSAN should run, but clients cannot reach it. The name is the disk's id,
    /// such as `00001`.
    IscsiDisk(Name),
    /// Some iSCSI disks have too few paths. If one more node fails, clients may lose these disks.
    IscsiPaths,
    /// Fencing is off: PetaSAN does not power off nodes that have lost their paths.
    Fencing,
    /// A mail server, webhook or recipient accepts no alerts.
    Contact(Name),
    OwnFault(OwnFault),
}

/// Patterns for the entities of a category. A match uses them for the categories that it is not
/// about, and lists its own, so that a new entity does not compile until it is handled there.
macro_rules! any_of {
    (Capacity) => {
        Entity::Storage
            | Entity::Class(_)
            | Entity::Full
            | Entity::BackfillFull
            | Entity::NearlyFull
            | Entity::Pool(_)
            | Entity::Quota(_)
            | Entity::Filling(_)
    };
    (Health) => {
        Entity::Health(_) | Entity::Disk(_) | Entity::Job(_) | Entity::Gateways(_) | Entity::Crashes
    };
    (Other) => {
        Entity::Check(_)
            | Entity::ConsulLeader
            | Entity::ConsulWrites
            | Entity::ConsulAgent(_)
            | Entity::IscsiDisk(_)
            | Entity::IscsiPaths
            | Entity::Fencing
            | Entity::Contact(_)
            | Entity::OwnFault(_)
    };
}
pub(crate) use any_of;

/// What sort of news the problem of an [`Entity`] is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Nature {
    /// A node or an OSD is down.
    Down,
    /// Something else is wrong, and every pass shows whether it still is.
    Condition,
    /// Like a condition, but only some passes ask for it.
    RareCondition,
    /// It happens at one moment and has no end.
    Event,
    /// A check cannot run.
    Blindness,
    /// Alerts do not arrive.
    Delivery,
}

impl Entity {
    fn nature(&self) -> Nature {
        match self {
            Entity::Node(_) | Entity::Osd(_) => Nature::Down,
            Entity::Storage
            | Entity::Class(_)
            | Entity::Full
            | Entity::BackfillFull
            | Entity::NearlyFull
            | Entity::Pool(_)
            | Entity::Quota(_)
            | Entity::Filling(_)
            | Entity::Health(_)
            | Entity::Gateways(_)
            | Entity::ConsulLeader
            | Entity::ConsulWrites
            | Entity::ConsulAgent(_)
            | Entity::IscsiDisk(_)
            | Entity::IscsiPaths
            | Entity::Fencing => Nature::Condition,
            Entity::Disk(_) => Nature::RareCondition,
            Entity::Job(_) | Entity::Crashes => Nature::Event,
            Entity::Check(_) => Nature::Blindness,
            Entity::Contact(_) | Entity::OwnFault(_) => Nature::Delivery,
        }
    }

    pub(crate) fn is_node_or_osd(&self) -> bool {
        self.nature() == Nature::Down
    }

    pub(crate) fn is_check(&self) -> bool {
        self.nature() == Nature::Blindness
    }

    /// Returns whether this is a server or a recipient. Its name may be an address.
    pub(crate) fn is_contact(&self) -> bool {
        self.nature() == Nature::Delivery
    }

    /// Returns the [`Category`] to which this thing belongs, and the two halves of its key.
    /// For example, the pool `rbd` has the key `pool rbd`, and the halves are `pool ` and
    /// `rbd`.
    fn key_parts(&self) -> (Category, &'static str, &str) {
        match self {
            Entity::Storage => (Category::Capacity, "storage", ""),
            Entity::Class(name) => (Category::Capacity, "storage of ", &name.0),
            Entity::Full => (Category::Capacity, "full", ""),
            Entity::BackfillFull => (Category::Capacity, "too full for backfill", ""),
            Entity::NearlyFull => (Category::Capacity, "nearly full", ""),
            Entity::Pool(name) => (Category::Capacity, "pool ", &name.0),
            Entity::Quota(name) => (Category::Capacity, "quota of pool ", &name.0),
            Entity::Filling(name) => (Category::Capacity, "growth of pool ", &name.0),
            Entity::Node(name) => (Category::Nodes, "", &name.0),
            // `Entity::key` adds the number of the OSD.
            Entity::Osd(_) => (Category::Osds, "osd.", ""),
            Entity::Health(code) => (Category::Health, "", &code.0),
            Entity::Disk(name) => (Category::Health, "disk ", &name.0),
            Entity::Job(name) => (Category::Health, "replication job ", &name.0),
            Entity::Gateways(kind) => (Category::Health, "gateways ", kind.as_str()),
            Entity::Crashes => (Category::Health, "crashes", ""),
            Entity::Check(check) => (Category::Other, "", check.as_str()),
            Entity::ConsulLeader => (Category::Other, "leader", ""),
            Entity::ConsulWrites => (Category::Other, "writes to Consul", ""),
            Entity::ConsulAgent(node) => (Category::Other, "agent of ", &node.0),
            Entity::IscsiDisk(id) => (Category::Other, "iSCSI disk ", &id.0),
            Entity::IscsiPaths => (Category::Other, "iSCSI paths", ""),
            Entity::Fencing => (Category::Other, "fencing", ""),
            Entity::Contact(name) => (Category::Other, "contact ", &name.0),
            Entity::OwnFault(_) => (Category::Other, "contact ", ""),
        }
    }

    pub fn category(&self) -> Category {
        self.key_parts().0
    }

    pub(crate) fn topic(&self) -> Topic {
        self.category().topic()
    }

    pub(crate) fn is_client_secret(&self) -> bool {
        matches!(
            self,
            Entity::OwnFault(OwnFault::Secret(_) | OwnFault::SecretInLastWeek(_))
        )
    }

    /// Returns whether the summary of its finding names the entity, and so is all that a mail needs.
    pub(crate) fn is_named_by_summary(&self) -> bool {
        self.is_client_secret() || matches!(self, Entity::OwnFault(OwnFault::NewKey(_)))
    }

    /// Returns the node if this is petanotify's own service.
    pub(crate) fn service_node(&self) -> Option<Name> {
        match self {
            Entity::OwnFault(OwnFault::Service(node)) => Some(node.clone()),
            _ => None,
        }
    }

    /// Returns the check that finds this problem. Recipients and silences can be limited to some
    /// checks.
    pub(crate) fn check(&self) -> CheckName {
        match (self, self.category()) {
            (Entity::Check(check), _) => *check,
            (_, Category::Capacity) => CheckName::Capacity,
            (_, Category::Osds) => CheckName::Osds,
            (_, Category::Health) => CheckName::Health,
            // Problems of Consul belong to the check `nodes`, because petanotify asks Consul mainly
            // for the nodes.
            (_, Category::Nodes | Category::Other) => CheckName::Nodes,
        }
    }

    /// Returns its name in the JSON output. Message-IDs depend on it, too. Things in different
    /// [`Category`]s may have the same key.
    pub fn key(&self) -> Name {
        let mut key = String::new();
        self.write_key(&mut key);
        Name(key)
    }

    /// Appends the [key](Entity::key). Each mail hashes those of all its problems.
    pub(crate) fn write_key(&self, text: &mut String) {
        let (_, kind, name) = self.key_parts();
        text.extend([kind, name]);
        // Writing to a string can't fail.
        let _ = match self {
            Entity::Osd(OsdId(number)) => write!(text, "{number}"),
            Entity::OwnFault(fault) => write!(text, "{fault}"),
            _ => Ok(()),
        };
    }

    /// Returns whether this is an event, such as a failed replication job. An event happens at one
    /// moment and has no end.
    pub(crate) fn is_event(&self) -> bool {
        self.nature() == Nature::Event
    }

    /// Returns `None` unless this stands for services that petanotify calls.
    pub(crate) fn protocol(&self) -> Option<ServiceProtocol> {
        match self {
            Entity::Gateways(kind) => kind.protocol(),
            _ => None,
        }
    }

    /// Returns whether petanotify checks this only in some passes. One bad answer is then enough
    /// for an alert, and a pass without a problem does not mean that all is well.
    pub(crate) fn is_polled_rarely(&self) -> bool {
        self.is_event() || self.nature() == Nature::RareCondition
    }

    /// Returns whether this stands for the ids that have never been up. It is a health check, but
    /// silences and subscriptions for OSDs cover it, too.
    pub(crate) fn is_of_osds_that_never_started(&self) -> bool {
        self.health_code() == Some(OSD_NEVER_STARTED)
    }

    /// Returns the code of Ceph's health check that this stands for.
    pub(crate) fn health_code(&self) -> Option<&str> {
        match self {
            Entity::Health(code) => Some(&code.0),
            Entity::Crashes => Some(RECENT_CRASH),
            Entity::Disk(_)
            | Entity::Job(_)
            | Entity::Gateways(_)
            | Entity::Node(_)
            | Entity::Osd(_)
            | any_of!(Capacity)
            | any_of!(Other) => None,
        }
    }

    pub(crate) fn node(&self) -> Option<&Name> {
        match self {
            Entity::Node(name) => Some(name),
            _ => None,
        }
    }

    pub(crate) fn filling_pool(&self) -> Option<&Name> {
        match self {
            Entity::Filling(pool) => Some(pool),
            _ => None,
        }
    }

    pub fn osd(&self) -> Option<OsdId> {
        match self {
            Entity::Osd(id) => Some(*id),
            _ => None,
        }
    }
}

/// What an [`Entity::Contact`] stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ContactKind {
    Recipient,
    /// A mail server, a webhook or the fallback command.
    Channel,
}

impl ContactKind {
    /// A recipient's name is an address, and a channel's name never has an `@`.
    pub(crate) fn from_name(name: &str) -> ContactKind {
        if name.contains('@') {
            ContactKind::Recipient
        } else {
            ContactKind::Channel
        }
    }
}

impl fmt::Display for Entity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Entity::Contact(name) => name.fmt(f),
            Entity::OwnFault(fault) => Name(fault.to_string()).fmt(f),
            entity => entity.key().fmt(f),
        }
    }
}
