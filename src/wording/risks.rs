//! Says what one more failure would do, and how to prevent that.

use super::damage::{MAX_NAMED_DISKS, describe_damaged};
use super::findings::name_gateway_service;
use super::phrases::{self, list_first, list_iscsi_disks, quote_word};
use super::selector::Selector as _;
use crate::crush::placement::split_class;
use crate::crush::room::Shortage;
use crate::facts::Part;
use crate::foresight::risks::{Danger, PoolBuild, Risk, Trigger};
use crate::foresight::services::ServiceKind;
use crate::i18n::Catalog;
use crate::text::name::Name;
use crate::text::{one_line, sanitize_name};
use crate::tr;
use crate::triage::shell::{Command, PoolSetting, Word};

/// A sentence names at most this many pools or disks.
const MAX_SUBJECTS: usize = 8;

/// Risks that differ only in their pool or disk, and so are said together.
pub(crate) struct RiskGroup<'a> {
    first: &'a Risk,
    pub risks: Vec<&'a Risk>,
}

pub(crate) struct Remedy {
    pub text: String,
    pub commands: Vec<String>,
}

impl<'a> RiskGroup<'a> {
    pub(crate) fn of_one(risk: &'a Risk) -> Self {
        RiskGroup {
            first: risk,
            risks: vec![risk],
        }
    }

    /// Keeps the order of `risks`.
    pub(crate) fn all(risks: &[&'a Risk]) -> Vec<Self> {
        let mut groups: Vec<Self> = Vec::new();
        for risk in risks {
            let is_alike = |it: &&mut Self| {
                if it.is_of_damage() {
                    return it.first.danger.kind() == risk.danger.kind();
                }
                if it.is_of_missing_copies() {
                    return RiskGroup::of_one(risk).is_of_missing_copies()
                        && it.first.danger.loses_data() == risk.danger.loses_data();
                }
                (&it.first.danger, &it.first.trigger) == (&risk.danger, &risk.trigger)
                    && it.risks.len() < MAX_SUBJECTS
                    && !matches!(
                        risk.danger,
                        Danger::Service {
                            kind: ServiceKind::Gateways,
                            ..
                        }
                    )
            };
            match groups.iter_mut().find(is_alike) {
                Some(group) => group.risks.push(risk),
                None => groups.push(RiskGroup::of_one(risk)),
            }
        }
        groups
    }

    pub(crate) fn is_of_damage(&self) -> bool {
        matches!(self.first.danger, Danger::Damaged { .. })
    }

    /// Returns whether these pools are at risk only because a current outage has taken copies away.
    fn is_of_missing_copies(&self) -> bool {
        self.first.trigger.is_passing && matches!(self.first.danger, Danger::Pool { .. })
    }

    /// Returns what `petanotify risks accept` takes for all risks of the group.
    pub(crate) fn ids(&self) -> Vec<String> {
        if self.is_of_damage() && self.risks.len() > MAX_NAMED_DISKS {
            return vec![self.first.danger.kind().to_owned()];
        }
        self.risks.iter().map(|it| it.id()).collect()
    }

    fn subjects(&self) -> Vec<&Name> {
        self.risks.iter().map(|it| &it.subject).collect()
    }

    /// Returns a few words for a subject, such as `pool scans`.
    pub(crate) fn topic(&self, catalog: &Catalog) -> String {
        match &self.first.danger {
            Danger::Pool { .. } | Danger::NoSpareCopy { .. } => {
                name_pools(catalog, &self.subjects())
            }
            Danger::Service { kind, .. } => name_service(catalog, *kind, &self.subjects()),
            Danger::OsdRoom(_) | Danger::HostRoom(_) => tr!(catalog, "risk-topic-room"),
            Danger::Noout { .. } => tr!(catalog, "risk-topic-noout"),
            Danger::Worn { .. } => tr!(catalog, "risk-topic-worn"),
            Danger::NoSmart => tr!(catalog, "risk-topic-no-smart"),
            Danger::Damaged { .. } => tr!(catalog, "heading-damage"),
        }
    }

    /// Returns one or two sentences.
    pub(crate) fn describe(&self, catalog: &Catalog) -> String {
        let Risk {
            danger,
            trigger,
            subject,
        } = self.first;
        let (what, number) = (self.topic(catalog), self.risks.len());
        let effect = match danger {
            Danger::Pool { .. } if trigger.is_passing && danger.loses_data() => {
                return tr!(catalog, "risk-last-copies", what);
            }
            Danger::Pool { .. } if trigger.is_passing => {
                return tr!(catalog, "risk-missing-copies", what);
            }
            Danger::Pool { build, left } => describe_pool(
                catalog,
                (what, number),
                (build, *left),
                trigger.site.as_ref(),
            ),
            Danger::Service {
                kind, left, all, ..
            } => describe_service(catalog, *kind, &self.subjects(), (*left, *all)),
            Danger::OsdRoom(shortage) | Danger::HostRoom(shortage) => {
                let who = phrases::list(catalog, &trigger.names);
                let place = describe_shortage(catalog, shortage);
                let of = matches!(danger, Danger::HostRoom(_)).selector();
                let others = trigger.count.saturating_sub(1);
                return tr!(catalog, "risk-room", who, place, host = of, others);
            }
            Danger::NoSpareCopy { build, shared } => {
                let spare = build.size.saturating_sub(build.needed);
                let (min, failures) = (build.min_size, spare.div_ceil(1.max(*shared)));
                let coded = build.is_erasure_coded.selector();
                return tr!(catalog, "risk-no-spare", what, coded, min, failures);
            }
            Danger::Noout { .. } => return tr!(catalog, "risk-noout"),
            Danger::NoSmart => return tr!(catalog, "risk-no-smart"),
            Danger::Worn { percent, place } => {
                let (disk, place) = (subject.to_string(), one_line(place));
                return tr!(catalog, "risk-worn", disk, place, percent = *percent);
            }
            Danger::Damaged { has_grown, .. } => {
                return describe_damaged(catalog, &self.risks, *has_grown);
            }
        };
        let who = name_trigger(catalog, trigger);
        if trigger.down.is_empty() {
            return tr!(catalog, "risk-if", who, effect);
        }
        let down = name_down(catalog, trigger);
        tr!(
            catalog,
            "risk-if-now",
            down,
            number = trigger.down.len(),
            who,
            effect
        )
    }

    pub(crate) fn remedy(&self, catalog: &Catalog) -> Remedy {
        let trigger = &self.first.trigger;
        let site = trigger.site.as_ref().map(ToString::to_string);
        let text = match &self.first.danger {
            _ if !trigger.down.is_empty() => {
                tr!(
                    catalog,
                    "remedy-bring-back",
                    down = name_down(catalog, trigger)
                )
            }
            _ if trigger.is_passing => tr!(catalog, "remedy-wait"),
            Danger::Pool { build, .. } if site.is_some() => {
                let (site, coded) = (site.unwrap_or_default(), build.is_erasure_coded.selector());
                tr!(
                    catalog,
                    "remedy-site-pool",
                    site,
                    coded,
                    min = build.min_size
                )
            }
            Danger::Service {
                is_keepalive_only: true,
                ..
            } => tr!(catalog, "remedy-keepalive-only"),
            Danger::Service { kind, .. } if site.is_some() => {
                let site = site.unwrap_or_default();
                tr!(catalog, "remedy-site-service", site, kind = kind.as_str())
            }
            Danger::Pool { build, left } if left + 1 < build.size => {
                return self.spread_copies(catalog, build);
            }
            // With a higher `min_size`, each reboot would stop the clients.
            Danger::NoSpareCopy { build, shared }
                if *shared > 1 && build.size <= build.needed + shared =>
            {
                return self.spread_copies(catalog, build);
            }
            Danger::Pool { build, .. } | Danger::NoSpareCopy { build, .. } => {
                return self.add_copies(catalog, build);
            }
            Danger::Service { kind, .. } if kind.part_of(&self.first.subject) == Part::Ingress => {
                tr!(catalog, "remedy-ingress")
            }
            Danger::Service { kind, .. } => tr!(catalog, "remedy-service", kind = kind.as_str()),
            Danger::OsdRoom(shortage) | Danger::HostRoom(shortage) => {
                let (root, class) = split_class(&shortage.root.0);
                let mut storage = phrases::storage_name(catalog, class.map(Name::from).as_ref());
                if shortage.is_part {
                    let root = quote_word(catalog, Name::from(root));
                    storage = tr!(catalog, "storage-of-root", storage, root);
                }
                let add = match shortage
                    .domain
                    .as_ref()
                    .filter(|_| trigger.count > 1 && shortage.class().is_none())
                {
                    Some(name) => tr!(
                        catalog,
                        "add-osds-first-to",
                        name = quote_word(catalog, name)
                    ),
                    None => advise_more_osds(catalog, shortage),
                };
                let percent = shortage.safe_percent;
                tr!(catalog, "remedy-room", add, storage, percent)
            }
            Danger::Noout { flags } => {
                let names = phrases::list(catalog, flags.iter().map(|it| it.as_str()));
                return Remedy {
                    text: tr!(catalog, "remedy-noout", flags = names),
                    commands: flags
                        .iter()
                        .map(|it| Command::unset(*it).to_string())
                        .collect(),
                };
            }
            Danger::NoSmart => {
                return Remedy {
                    text: tr!(catalog, "remedy-no-smart"),
                    commands: vec![Command::SmartReport(Word::new("osd.N")).to_string()],
                };
            }
            Danger::Worn { .. } => tr!(catalog, "remedy-worn"),
            Danger::Damaged { has_grown, .. } => {
                tr!(catalog, "remedy-damaged", grown = has_grown.selector())
            }
        };
        Remedy {
            text,
            commands: Vec::new(),
        }
    }

    fn set_pools(&self, settings: &[(PoolSetting, Word)]) -> Vec<String> {
        let of_pool = |pool: &Name| {
            let pool = Word::from(pool);
            settings.iter().map(move |(key, value)| {
                Command::SetPool(pool.clone(), *key, value.clone()).to_string()
            })
        };
        self.subjects().into_iter().flat_map(of_pool).collect()
    }

    /// Clients need one copy more than the data does, and one more must be free to fail.
    fn add_copies(&self, catalog: &Catalog, build: &PoolBuild) -> Remedy {
        let (min_size, size) = (build.needed + 1, build.needed + 2);
        let set_min_size =
            (build.min_size != min_size).then(|| (PoolSetting::MinSize, Word::new(min_size)));
        let (text, settings) = if build.size >= size {
            let text = if build.min_size < min_size {
                tr!(catalog, "remedy-raise-min-size", min = min_size)
            } else {
                tr!(catalog, "remedy-min-size", min = min_size)
            };
            (text, Vec::from_iter(set_min_size))
        } else if build.is_erasure_coded {
            (tr!(catalog, "remedy-coding", hosts = size), Vec::new())
        } else {
            // Ceph raises `min_size` together with `size`, which blocks data that has one copy so far.
            let has_one_copy = build.size < min_size;
            let settings =
                [(PoolSetting::Size, Word::new(size))]
                    .into_iter()
                    .chain(if has_one_copy {
                        Some((PoolSetting::MinSize, Word::new(1)))
                    } else {
                        set_min_size
                    });
            let lacking = size.saturating_sub(build.hosts);
            let text = match build.domain.as_ref().filter(|_| lacking > 0) {
                Some(kind) => tr!(catalog, "remedy-domains", kind = kind.to_string(), lacking),
                None => tr!(catalog, "remedy-size", lacking),
            };
            let first = text.trim_end_matches([':', '：']);
            (
                if has_one_copy {
                    tr!(catalog, "remedy-from-one-copy", first)
                } else {
                    text
                },
                settings.collect(),
            )
        };
        Remedy {
            text,
            commands: self.set_pools(&settings),
        }
    }

    fn spread_copies(&self, catalog: &Catalog, build: &PoolBuild) -> Remedy {
        let lacking = build.size.saturating_sub(build.hosts);
        let coded = build.is_erasure_coded.selector();
        let root = build
            .root_of_osds
            .as_ref()
            .filter(|_| !build.is_erasure_coded);
        let commands = root.map(|root| {
            let (bucket, class) = split_class(&root.0);
            let places: Vec<&str> = [bucket, "host"].into_iter().chain(class).collect();
            let rule = Word::new(places.join("-"));
            let create = match class.map(Word::new) {
                Some(class) => Command::CreateClassRule(rule.clone(), Word::new(bucket), class),
                None => Command::CreateRule(rule.clone(), Word::new(bucket)),
            };
            [
                vec![create.to_string()],
                self.set_pools(&[(PoolSetting::CrushRule, rule)]),
            ]
            .concat()
        });
        Remedy {
            text: if build.shares_hosts_while_moving {
                tr!(catalog, "remedy-moving", lacking, coded)
            } else {
                tr!(catalog, "remedy-spread", lacking, coded)
            },
            commands: commands.unwrap_or_default(),
        }
    }
}

fn name_pools(catalog: &Catalog, pools: &[&Name]) -> String {
    let names = phrases::quote_words(catalog, pools.iter().take(MAX_SUBJECTS)).into_iter();
    let more = (pools.len() > MAX_SUBJECTS).then(|| "…".to_owned());
    let names = phrases::list(catalog, names.chain(more));
    tr!(catalog, "risk-pools", number = pools.len(), names)
}

fn name_service(catalog: &Catalog, kind: ServiceKind, subjects: &[&Name]) -> String {
    let names = list_first(catalog, subjects, MAX_SUBJECTS);
    match kind {
        ServiceKind::Iscsi => list_iscsi_disks(catalog, subjects, MAX_SUBJECTS),
        ServiceKind::MetadataServers => {
            tr!(catalog, "file-systems", number = subjects.len(), names)
        }
        ServiceKind::Gateways => {
            let each = subjects.iter().map(|it| name_gateway_service(catalog, it));
            list_first(catalog, each, MAX_SUBJECTS)
        }
        ServiceKind::Monitors | ServiceKind::Consul | ServiceKind::Managers => {
            tr!(catalog, "risk-topic-service", kind = kind.as_str())
        }
    }
}

fn name_down(catalog: &Catalog, trigger: &Trigger) -> String {
    list_first(catalog, &Vec::from_iter(&trigger.down), MAX_SUBJECTS)
}

fn name_trigger(catalog: &Catalog, trigger: &Trigger) -> String {
    let names = phrases::quote_words(catalog, &trigger.names);
    let one_of = phrases::list_alternatives(catalog, &names);
    let (list, number) = (phrases::list(catalog, &names), trigger.count);
    match trigger.site.as_ref().map(ToString::to_string) {
        None if trigger.is_any => tr!(catalog, "risk-any-host"),
        None if number > names.len() => tr!(catalog, "risk-one-of", number, list),
        None => one_of,
        Some(site) if trigger.is_any => tr!(catalog, "risk-any-site", site),
        Some(site) if number > names.len() => tr!(catalog, "risk-one-site-of", site, number, list),
        Some(site) => tr!(catalog, "risk-site", site, names = one_of),
    }
}

/// `what` names `number` pools.
fn describe_pool(
    catalog: &Catalog,
    (what, number): (String, usize),
    (build, left): (&PoolBuild, usize),
    site: Option<&Name>,
) -> String {
    let (size, min) = (build.size, build.min_size);
    let coded = build.is_erasure_coded.selector();
    let why = match (size.saturating_sub(left), site.map(ToString::to_string)) {
        (shared @ 2.., None) => tr!(catalog, "risk-shared-host", shared, size, min, coded),
        (shared @ 2.., Some(site)) => {
            tr!(catalog, "risk-shared-site", site, shared, size, min, coded)
        }
        _ => tr!(catalog, "risk-needs-all", number, size, coded),
    };
    if left < build.needed {
        tr!(catalog, "risk-pool-lost", what, why)
    } else {
        tr!(catalog, "risk-pool-stops", what, why)
    }
}

/// Returns what happens if only `left` of `all` members of a service are left.
pub(crate) fn describe_service(
    catalog: &Catalog,
    kind: ServiceKind,
    subjects: &[&Name],
    (left, all): (usize, usize),
) -> String {
    let what = name_service(catalog, kind, subjects);
    tr!(
        catalog,
        "risk-service",
        kind = kind.as_str(),
        what,
        left,
        all
    )
}

/// Returns, for example, `on node2, which would be 102 % full`.
pub(crate) fn describe_shortage(catalog: &Catalog, shortage: &Shortage) -> String {
    let percent = shortage.percent;
    match (
        short_bucket(shortage).as_ref(),
        shortage.class().map(sanitize_name),
    ) {
        (Some(name), None) => tr!(
            catalog,
            "short-of-host",
            name = quote_word(catalog, name),
            percent
        ),
        (Some(name), Some(class)) => {
            tr!(
                catalog,
                "short-of-host-class",
                name = quote_word(catalog, name),
                class,
                percent
            )
        }
        (None, None) => tr!(catalog, "short-of-all", percent),
        (None, Some(class)) => tr!(catalog, "short-of-class", class, percent),
    }
}

/// Returns the beginning of a sentence, such as `Add an OSD to node2`.
pub(crate) fn advise_more_osds(catalog: &Catalog, shortage: &Shortage) -> String {
    let name = short_bucket(shortage).map(|it| quote_word(catalog, &it));
    match (name, shortage.class().map(sanitize_name)) {
        (Some(name), None) => tr!(catalog, "add-osd-to", name),
        (Some(name), Some(class)) => tr!(catalog, "add-class-to", name, class),
        (None, None) => tr!(catalog, "add-osds"),
        (None, Some(class)) => tr!(catalog, "add-class", class),
    }
}

/// Returns `None` if the whole cluster lacks room, or a whole device class.
fn short_bucket(shortage: &Shortage) -> Option<Name> {
    let root = || Name::from(split_class(&shortage.root.0).0);
    (shortage.domain.clone()).or_else(|| shortage.is_part.then(root))
}
