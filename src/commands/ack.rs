//! `petanotify ack`: stops mails about problems that have already been reported.

use std::slice;

use serde_json::{Value, json};

use crate::cli;
use crate::commands::confirm;
use crate::monitor::cluster::Cluster;
use crate::monitor::harm::Harms;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::finding::Fullness;
use crate::monitor::problems::incident::{Ack, Incident};
use crate::monitor::{Category, Topic};
use crate::notify::diff::{ProblemRef, Subscription};
use crate::notify::wake_today;
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state::{self, LockedState};
use crate::state::State;
use crate::state::admin_changes::AdminAction;
use crate::text::{is_same_machine, list_first, one_line, sanitize_name};
use crate::wording::summary::summarize_check;

/// A check that has found problems, such as `osds`, and the incident to which the problems belong.
/// One incident can contain problems of several checks, and each check is acknowledged separately.
type OpenIncident<'a> = (Category, &'a Incident);

/// The name of the incident that began last.
const LAST: &str = "last";

/// One line names at most this many problems.
const MAX_NAMED: usize = 20;

/// What the user has named of one [`OpenIncident`].
struct Selection {
    category: Category,
    /// Single problems, such as an OSD. Empty for all.
    only: Vec<Entity>,
    /// Set if the user has named the whole incident, or nothing.
    is_whole: bool,
}

impl Selection {
    /// A mail may report a harm before the problem that shows it, so this includes unreported ones.
    fn names(&self, entity: &Entity) -> bool {
        let is_of_check = entity.category() == self.category && self.only.is_empty();
        (self.is_whole && entity.topic() == self.category.topic())
            || is_of_check
            || self.only.contains(entity)
    }
}

/// Acknowledges open incidents or single problems, which stops further mails about them. With
/// `--undo`, withdraws the acknowledgement. If one of the given names matches nothing, changes
/// nothing.
pub(crate) fn ack(context: &Context, options: &cli::Ack) -> Result<Completion, CommandError> {
    let names = &options.incidents;
    let is_about_all = names.is_empty() && !options.undo && !options.format.json;
    if is_about_all && !confirm_all(context)? {
        context.print("Nothing was acknowledged.\n")?;
        return Ok(Completion::Incomplete);
    }
    let mut locked = LockedState::for_change(context)?;
    let cluster = &locked.state.cluster;
    let open = open_incidents(cluster);
    let is_unknown = |name: &&String| select(&locked.state, slice::from_ref(name)).is_empty();
    if let Some(unknown) = names.iter().find(is_unknown) {
        let mut lines = describe_incidents(context, cluster, &open);
        if lines.is_empty() {
            lines.push("nothing".to_owned());
        }
        context.log.error(format!(
            "nothing was acknowledged: no open incident is called {}; open: {}",
            sanitize_name(unknown),
            lines.join("; ")
        ));
        return Ok(Completion::Incomplete);
    }
    let selected = select(&locked.state, names);
    let actions = selected.iter().filter_map(|it| {
        let harms = cluster.harms_caused_by(it.category.topic(), |entity| {
            is_named(cluster, &selected, entity)
        });
        ack_action(context, options, cluster, it, harms)
    });
    let actions: Vec<AdminAction> = actions.collect();
    let is_changed = !actions.is_empty();
    for action in actions {
        locked.state.record_action(action, context.now);
    }
    let state = if is_changed {
        locked.save_change()?
    } else {
        locked.state
    };
    let completion = print_result(context, options, &state.cluster, &selected, is_changed)?;
    if !selected.is_empty() {
        warn_of_other_nodes(context, &state);
        super::remind_of_primary(context);
    }
    if !options.undo {
        warn_of_open_harm(context, &state.cluster);
    }
    Ok(completion)
}

/// Ceph has one health check for all pools at their quotas. It is named once they all are.
fn is_named(cluster: &Cluster, selected: &[Selection], entity: &Entity) -> bool {
    let is_selected = |it: &Entity| selected.iter().any(|selection| selection.names(it));
    let fullness = cluster.problem(entity).and_then(|it| it.detail.fullness());
    if is_selected(entity) || !fullness.is_some_and(|it| it.is_read_only && it.is_quota) {
        return is_selected(entity);
    }
    let is_reached = |it: &Fullness| it.quota.is_some_and(|quota| quota.used >= quota.limit);
    let (named, others): (Vec<_>, Vec<_>) = reported(cluster, Category::Capacity)
        .filter(|(_, it)| it.detail.fullness().is_some_and(is_reached))
        .partition(|(it, _)| is_selected(it));
    !named.is_empty() && others.iter().all(|(_, it)| it.is_acknowledged())
}

/// Without Consul's quorum, each node that still runs may send from its own state.
fn warn_of_other_nodes(context: &Context, state: &State) {
    let is_other = |node: &&String| {
        **node != state.replica.me && !state.cluster.is_active(&Entity::Node((*node).into()))
    };
    let others: Vec<String> = state
        .members
        .keys()
        .filter(is_other)
        .map(|it| sanitize_name(it))
        .collect();
    if context.shares_state() && state.replica.is_ahead && !others.is_empty() {
        context.log.warning(format!("only this node knows of it, because it could not be written to Consul: run the same command on {}", others.join(", ")));
    }
}

fn warn_of_open_harm(context: &Context, cluster: &Cluster) {
    let calls_today = |topic| {
        context.settings.recipients.iter().any(|to| {
            wake_today::called_since(cluster, topic, &Subscription::for_recipient(to)).is_some()
        })
    };
    let urgent = Topic::ALL
        .into_iter()
        .filter(|it| cluster.assessment().wakes_for(*it) || calls_today(*it));
    for incident in urgent.filter_map(|it| cluster.topic(it)?.incident.as_ref()) {
        context.log.notice(format!("something urgent is not acknowledged, so repeats and escalation go on; to acknowledge it: petanotify ack {}", sanitize_name(&incident.id)));
    }
}

/// Returns what these names stand for; everything that is open if there is no name.
fn select(state: &State, names: &[String]) -> Vec<Selection> {
    let open = open_incidents(&state.cluster);
    let latest = open.iter().map(|(_, it)| it.began).max();
    let selections = open.iter().filter_map(|&(category, incident)| {
        let is_its_name = |name: &String| {
            // Mails keep the id with which their thread began.
            let mut threads = state.notified.by_topic(category.topic());
            *name == incident.id
                || (name == LAST && Some(incident.began) == latest)
                || threads.any(|(_, it)| it.thread_incident() == Some(name))
        };
        let is_whole = names.is_empty() || names.iter().any(is_its_name);
        if is_whole
            || names
                .iter()
                .any(|it| it == category.as_str() || incident.has_id(category, it))
        {
            return Some(Selection {
                category,
                only: Vec::new(),
                is_whole,
            });
        }
        let problems = reported(&state.cluster, category);
        let named = problems.filter(|it| names.iter().any(|name| is_called(*it, name)));
        let only: Vec<Entity> = named.map(|(it, _)| it.clone()).collect();
        (!only.is_empty()).then_some(Selection {
            category,
            only,
            is_whole,
        })
    });
    selections.collect()
}

/// The name of a node also stands for its OSDs, and that of an OSD for its disk.
fn is_called((entity, problem): ProblemRef<'_>, name: &str) -> bool {
    let machine = entity.node().or(problem.machine.as_ref());
    let mut users = problem
        .detail
        .finding()
        .and_then(|it| it.disk_osds.as_ref())
        .into_iter()
        .flatten();
    entity.to_string().eq_ignore_ascii_case(name)
        || users.any(|it| Entity::Osd(*it).to_string().eq_ignore_ascii_case(name))
        || (entity.is_node_or_osd() && machine.is_some_and(|it| is_same_machine(&it.0, name)))
}

fn reported(cluster: &Cluster, category: Category) -> impl Iterator<Item = ProblemRef<'_>> {
    cluster
        .unresolved(category)
        .filter(|(_, it)| it.is_announced())
}

/// Lists the open incidents and asks the user to confirm, because `ack` without a name acknowledges
/// all of them. Without a terminal, as in a script, returns `true` and does not ask.
fn confirm_all(context: &Context) -> Result<bool, CommandError> {
    if !context.console().is_interactive() {
        return Ok(true);
    }
    let state = locked_state::read_state(context)?;
    let lines = describe_incidents(context, &state.cluster, &open_incidents(&state.cluster));
    if lines.is_empty() {
        return Ok(true);
    }
    context.print(&(lines.join("\n") + "\n"))?;
    confirm("Acknowledge all of this?")
}

/// Returns `None` if the command would change nothing, as when a script runs it again.
fn ack_action(
    context: &Context,
    options: &cli::Ack,
    cluster: &Cluster,
    Selection { category, only, .. }: &Selection,
    harms: Harms,
) -> Option<AdminAction> {
    let incident = cluster.topic(category.topic())?.incident.as_ref()?;
    let earlier = incident.acks.get(category);
    let ack = Ack {
        at: context.now,
        why: options
            .why
            .clone()
            .or(earlier.and_then(|it| it.why.clone())),
        by: options
            .by
            .clone()
            .or_else(|| context.environment.user_name()),
    };
    let mut meant =
        reported(cluster, *category).filter(|(it, _)| only.is_empty() || only.contains(it));
    let is_change = if options.undo {
        meant.any(|(_, it)| it.is_acknowledged()) || (only.is_empty() && earlier.is_some())
    } else {
        // A check has one reason, so commands for single problems would replace each other's.
        let is_reworded = |it: &Ack| only.is_empty() && (&it.why, &it.by) != (&ack.why, &ack.by);
        // Known problems may have led to new harm, which needs a new answer.
        meant.any(|(_, it)| !it.is_acknowledged_by_name())
            || !cluster.assessment().known_harms.includes(&harms)
            || earlier.is_none_or(is_reworded)
    };
    is_change.then(|| AdminAction::Acknowledge {
        incident: incident.id_of(*category),
        only: only.iter().map(Entity::to_string).collect(),
        harms: Some(harms),
        ack: (!options.undo).then_some(ack),
        revision: cluster.revision,
    })
}

/// Prints the incidents that this command has acknowledged. With `--undo`, prints those whose
/// acknowledgement it has withdrawn.
fn print_result(
    context: &Context,
    options: &cli::Ack,
    cluster: &Cluster,
    selected: &[Selection],
    is_changed: bool,
) -> Result<Completion, CommandError> {
    let only = |category: &Category| {
        let selection = selected.iter().find(|it| it.category == *category)?;
        Some(
            selection
                .only
                .iter()
                .map(Entity::to_string)
                .collect::<Vec<_>>(),
        )
    };
    let mut open = open_incidents(cluster);
    open.retain(|(category, _)| only(category).is_some());
    if options.format.json {
        let incidents: Value = open
            .iter()
            .map(|(category, incident)| {
                let mut shown = json!({"id": incident.id_of(*category), "began": incident.began});
                if let Some(ack) = incident.acks.get(category) {
                    shown["ack"] = json!(ack);
                }
                if let Some(names) = only(category).filter(|it| !it.is_empty()) {
                    shown["only"] = json!(names);
                }
                shown
            })
            .collect();
        context
            .print_json(&json!({"version": 1, "changed": is_changed, "incidents": incidents}))?;
    } else if open.is_empty() {
        context.print("No incident is open.\n")?;
    } else {
        let completion = if options.undo {
            "no longer acknowledged"
        } else {
            "acknowledged"
        };
        for (line, (category, _)) in describe_incidents(context, cluster, &open)
            .into_iter()
            .zip(&open)
        {
            let what = match only(category).filter(|it| !it.is_empty()) {
                Some(names) => list_first(names.iter().map(|it| sanitize_name(it)), MAX_NAMED),
                None => line,
            };
            context.print(&format!("{completion}: {what}\n"))?;
        }
        if !is_changed {
            context.log.hint("Nothing has changed: it was so already.");
        }
    }
    Ok(Completion::Complete)
}

fn open_incidents(cluster: &Cluster) -> Vec<OpenIncident<'_>> {
    Category::ALL
        .into_iter()
        .filter_map(|category| {
            reported(cluster, category).next()?;
            Some((
                category,
                cluster.topic(category.topic())?.incident.as_ref()?,
            ))
        })
        .collect()
}

fn describe_incidents(
    context: &Context,
    cluster: &Cluster,
    open: &[OpenIncident<'_>],
) -> Vec<String> {
    open.iter()
        .map(|(category, incident)| {
            let mut line = format!(
                "{category}, {}",
                summarize_check(&context.english, cluster, *category)
            );
            if let Some(ack) = incident.acks.get(category) {
                let why = ack.why.as_ref().map(|why| format!(": {}", one_line(why)));
                line += &format!(" (acknowledged{})", why.unwrap_or_default());
            }
            line
        })
        .collect()
}
