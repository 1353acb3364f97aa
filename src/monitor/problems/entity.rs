//! Everything that can have a problem, such as an OSD, and the names under which the state stores
//! it.

use std::cmp::Ordering;
use std::fmt;

use serde::{Deserialize, Serialize};

use crate::config::CheckName;
use crate::facts::{GatewayKind, OsdId, ServiceProtocol};
use crate::monitor::codes::{OSD_NEVER_STARTED, RECENT_CRASH};
use crate::monitor::problems::own_fault::OwnFault;
use crate::monitor::{Category, Topic};
use crate::text::natural_cmp;

/// The name of a node, a host or a health check, such as `node5` or `PG_DAMAGED`. Numbers are
/// sorted by their value, so `node2` comes before `node10`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Name(pub String);

impl Ord for Name {
    fn cmp(&self, other: &Self) -> Ordering {
        natural_cmp(&self.0, &other.0)
    }
}

impl PartialOrd for Name {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Name {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&crate::text::sanitize_name(&self.0))
    }
}

impl<T: Into<String>> From<T> for Name {
    fn from(name: T) -> Self {
        Name(name.into())
    }
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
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
    /// A mail server, webhook or recipient accepts no alerts, the OAuth client secret for a mail
    /// server expires soon, or systemd cannot start petanotify's service on a node.
    Contact(Name),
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
            Entity::Contact(_) => Nature::Delivery,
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

    /// Returns whether release 1.1 can read the problems of this entity. All others are stored
    /// where it skips them.
    pub(crate) fn is_known_to_1_1(&self) -> bool {
        match self {
            Entity::Storage
            | Entity::Class(_)
            | Entity::Full
            | Entity::BackfillFull
            | Entity::NearlyFull
            | Entity::Pool(_)
            | Entity::Node(_)
            | Entity::Osd(_)
            | Entity::Health(_)
            | Entity::Disk(_)
            | Entity::Job(_)
            | Entity::Check(_)
            | Entity::ConsulLeader
            | Entity::ConsulAgent(_) => true,
            Entity::Quota(_)
            | Entity::Filling(_)
            | Entity::Gateways(_)
            | Entity::Crashes
            | Entity::ConsulWrites
            | Entity::IscsiDisk(_)
            | Entity::IscsiPaths
            | Entity::Fencing
            | Entity::Contact(_) => false,
        }
    }

    /// Returns the [`Category`] to which this thing belongs, and the two halves of its key in the
    /// state. For example, the pool `rbd` has the key `pool rbd`, and the halves are `pool ` and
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
        }
    }

    pub fn category(&self) -> Category {
        self.key_parts().0
    }

    pub(crate) fn topic(&self) -> Topic {
        self.category().topic()
    }

    fn own_fault(&self) -> Option<OwnFault<'_>> {
        match self {
            Entity::Contact(name) => OwnFault::from_name(&name.0),
            _ => None,
        }
    }

    pub(crate) fn is_client_secret(&self) -> bool {
        matches!(
            self.own_fault(),
            Some(OwnFault::Secret { .. } | OwnFault::SecretInLastWeek { .. })
        )
    }

    /// Returns the node if this is petanotify's own service.
    pub(crate) fn service_node(&self) -> Option<Name> {
        match self.own_fault()? {
            OwnFault::Service { node } => Some(node.into()),
            OwnFault::Secret { .. } | OwnFault::SecretInLastWeek { .. } => None,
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

    /// Returns the key under which the state stores this thing. Things in different [`Category`]s
    /// may have the same key.
    pub fn key(&self) -> Name {
        let (_, kind, name) = self.key_parts();
        match self {
            Entity::Osd(id) => id.to_string().into(),
            _ => format!("{kind}{name}").into(),
        }
    }

    /// The inverse of [`Entity::key`]. Returns `None` if the key is unknown.
    pub(crate) fn from_key(category: Category, key: &str) -> Option<Entity> {
        if category == Category::Osds {
            return OsdId::from_name(key).map(Entity::Osd);
        }
        let unnamed = [
            Entity::Storage,
            Entity::Full,
            Entity::BackfillFull,
            Entity::NearlyFull,
            Entity::ConsulLeader,
            Entity::ConsulWrites,
            Entity::IscsiPaths,
            Entity::Fencing,
            Entity::Crashes,
        ];
        // Keep nodes and health checks at the end. They accept any key, so the search must try all
        // others first.
        let named: [fn(Name) -> Entity; 11] = [
            Entity::Class,
            Entity::Pool,
            Entity::Quota,
            Entity::Filling,
            Entity::Disk,
            Entity::Job,
            Entity::ConsulAgent,
            Entity::IscsiDisk,
            Entity::Contact,
            Entity::Node,
            Entity::Health,
        ];
        let named = named.into_iter().filter_map(|new| {
            let (_, kind, _) = new(Name::default()).key_parts();
            Some(new(key.strip_prefix(kind)?.into()))
        });
        let checks = CheckName::ALL.map(Entity::Check);
        unnamed
            .into_iter()
            .chain(checks)
            .chain(GatewayKind::all().map(Entity::Gateways))
            .chain(named)
            .find(|entity| entity.category() == category && entity.key().0 == key)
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

impl From<OwnFault<'_>> for Entity {
    fn from(fault: OwnFault<'_>) -> Self {
        Entity::Contact(fault.to_string().into())
    }
}

/// What an [`Entity::Contact`] stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ContactKind {
    Recipient,
    /// A mail server, a webhook, the fallback command or petanotify's own service.
    Channel,
}

impl ContactKind {
    /// The state, which released versions share, stores only the name of a contact. A recipient's
    /// name is an address, and a channel's name never has an `@`.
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
            entity => entity.key().fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::iter::successors;

    use super::*;

    /// Returns the next kind of thing, so that the test can try all of them. If you add a kind to
    /// [`Entity`], the `match` does not compile until you add it here.
    fn next(entity: &Entity) -> Option<Entity> {
        Some(match entity {
            Entity::Storage => Entity::Class("ssd".into()),
            Entity::Class(_) => Entity::Full,
            Entity::Full => Entity::BackfillFull,
            Entity::BackfillFull => Entity::NearlyFull,
            Entity::NearlyFull => Entity::Pool("rbd".into()),
            Entity::Pool(_) => Entity::Quota("rbd".into()),
            Entity::Quota(_) => Entity::Filling("rbd".into()),
            Entity::Filling(_) => Entity::Node("node1".into()),
            Entity::Node(_) => Entity::Osd(OsdId(7)),
            Entity::Osd(_) => Entity::Health("PG_DAMAGED".into()),
            Entity::Health(_) => Entity::Disk("SEAGATE_ST1_Z1".into()),
            Entity::Disk(_) => Entity::Job("0001 at 12:00".into()),
            Entity::Job(_) => Entity::Gateways(GatewayKind::RgwNfs),
            Entity::Gateways(_) => Entity::Crashes,
            Entity::Crashes => Entity::Check(CheckName::Osds),
            Entity::Check(_) => Entity::ConsulLeader,
            Entity::ConsulLeader => Entity::ConsulWrites,
            Entity::ConsulWrites => Entity::ConsulAgent("node1".into()),
            Entity::ConsulAgent(_) => Entity::IscsiDisk("00001".into()),
            Entity::IscsiDisk(_) => Entity::IscsiPaths,
            Entity::IscsiPaths => Entity::Fencing,
            Entity::Fencing => Entity::Contact("ops@example.org".into()),
            Entity::Contact(_) => return None,
        })
    }

    #[test]
    fn entities_round_trip_through_their_names() {
        for entity in successors(Some(Entity::Storage), next) {
            let read = Entity::from_key(entity.category(), &entity.key().0);
            assert_eq!(read, Some(entity));
        }
    }
}
