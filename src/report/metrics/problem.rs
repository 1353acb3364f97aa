//! The labels of `petanotify_problem`, which has a series for each problem.

use std::collections::BTreeSet;

use crate::config::Labels;
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::topic_state::TopicState;
use crate::text::sanitize_name;

/// Prometheus keeps each series for its whole retention, and a dead rack has hundreds of OSDs.
const MAX_SERIES: usize = 200;

pub(super) fn status(problem: &Problem) -> &'static str {
    if problem.is_silenced() {
        "silenced"
    } else if problem.is_acknowledged() {
        "acknowledged"
    } else {
        "open"
    }
}

/// Returns the labels of each series. `common` are those of `metrics.labels`.
pub(super) fn series(cluster: &Cluster, common: &Labels) -> BTreeSet<Vec<(String, String)>> {
    let mut problems: Vec<_> = cluster
        .topics
        .values()
        .flat_map(TopicState::active)
        .collect();
    // Thousands of OSDs must not push out the one series of a full pool.
    problems.sort_by_key(|(entity, it)| (status(it) != "open", entity.osd().is_some()));
    // A label that occurs twice makes the node exporter drop the whole file.
    let free = |name: &str| {
        let is_taken = common.iter().any(|(own, _)| own == name);
        if is_taken {
            format!("problem_{name}")
        } else {
            name.to_owned()
        }
    };
    let labels = |(entity, problem): &(&Entity, &Problem)| {
        let (kind, subject) = describe(entity);
        let host = problem.detail.host().map(|it| ("host", sanitize_name(it)));
        let all = [("kind", kind.to_owned())]
            .into_iter()
            .chain(subject)
            .chain(host.filter(|_| entity.osd().is_some()));
        let all = all.chain([("status", status(problem).to_owned())]);
        all.map(|(name, text)| (free(name), text)).collect()
    };
    problems.iter().take(MAX_SERIES).map(labels).collect()
}

/// Returns the kind, and the label that says which one of this kind it is.
fn describe(entity: &Entity) -> (&'static str, Option<(&'static str, String)>) {
    let label = |name, text: &dyn ToString| Some((name, text.to_string()));
    match entity {
        Entity::Storage => ("storage", None),
        Entity::Class(class) => ("storage", label("class", class)),
        Entity::Full => ("full", None),
        Entity::BackfillFull => ("backfillfull", None),
        Entity::NearlyFull => ("nearfull", None),
        Entity::Pool(pool) => ("pool", label("pool", pool)),
        Entity::Quota(pool) => ("quota", label("pool", pool)),
        Entity::Filling(pool) => ("growth", label("pool", pool)),
        Entity::Node(node) => ("node", label("host", node)),
        Entity::Osd(osd) => ("osd", label("osd", osd)),
        Entity::Health(code) => ("health", label("name", code)),
        Entity::Disk(disk) => ("disk", label("name", disk)),
        Entity::Job(job) => ("job", label("name", job)),
        Entity::Gateways(_) => ("gateways", label("name", entity)),
        Entity::Crashes => ("crashes", None),
        Entity::Check(check) => ("check", label("name", check)),
        Entity::ConsulLeader => ("consul_leader", None),
        Entity::ConsulWrites => ("consul_writes", None),
        Entity::ConsulAgent(node) => ("consul_agent", label("host", node)),
        Entity::IscsiDisk(disk) => ("iscsi_disk", label("name", disk)),
        Entity::IscsiPaths => ("iscsi_paths", None),
        Entity::Fencing => ("fencing", None),
        // Everybody may read the file, so it names no recipient and no server.
        Entity::Contact(_) => ("delivery", None),
        Entity::OwnFault(_) => ("petanotify", None),
    }
}
