//! `petanotify silence`: stops mails about some nodes, OSDs or checks for a limited time. The
//! silences are saved in the state, where `petanotify check` finds them.

pub(crate) mod planned;
mod typo;

use std::collections::BTreeSet;
use std::slice;

use anyhow::anyhow;
use jiff::Timestamp;
use serde_json::{Value, json};

use super::ok_to_stop::warn_before_stop;
use crate::cli;
use crate::history::plans::Origin;
use crate::monitor::cluster::Cluster;
use crate::monitor::cluster::work::Work;
use crate::monitor::problems::silence::times::parse_period;
use crate::monitor::problems::silence::{MAX_SILENCES, OsdRange, Silence, SilenceScope};
use crate::monitor::standby::is_on_node;
use crate::monitor::{Category, age};
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state;
use crate::runtime::locked_state::LockedState;
use crate::state::State;
use crate::state::admin_changes::AdminAction;
use crate::text::name::Name;
use crate::text::{
    format_duration, format_time, is_same_machine, list_first, machine_name, most_similar,
    natural_cmp, sanitize_name, short_hash,
};

pub(crate) fn add(
    context: &Context,
    options: &cli::SilenceAdd,
) -> Result<Completion, CommandError> {
    let usage = |cause: String| CommandError::Usage(anyhow!(cause));
    let mut scope = SilenceScope {
        checks: options.checks.iter().copied().collect(),
        nodes: options.nodes.iter().map(Name::from).collect(),
        osds: options.osds.iter().copied().collect(),
        pools: options.pools.iter().map(Name::from).collect(),
    };
    scope.validate().map_err(usage)?;
    let now = context.now;
    let (from, until) = (options.from.as_deref(), options.until.as_deref());
    let period = parse_period(from, until, options.length, now, &context.zone).map_err(usage)?;
    let mut locked = LockedState::for_change(context)?;
    let unknown = unknown_nodes(context, &options.nodes, &locked.state.cluster);
    if let Some(typos) = describe_typos(&unknown).filter(|_| !options.force) {
        context.log.error(format!(
            "nothing was silenced: {typos}; to silence it all the same, add --force"
        ));
        return Ok(Completion::Incomplete);
    }
    scope.nodes = with_both_names(&options.nodes, &locked.state.cluster);
    locked
        .state
        .cluster
        .work
        .silences
        .retain(|it| !it.has_expired(now));
    let mut silences = locked.state.all_silences();
    silences.retain(|it| !it.has_expired(now));
    if silences.len() >= MAX_SILENCES {
        return Err(usage(format!(
            "{MAX_SILENCES} silences last already, which is the most there can be; end one with: petanotify silence end"
        )));
    }
    let mut silence = Silence {
        why: options.why.clone(),
        by: context.environment.user_name(),
        is_planned: from.is_some(),
        ..Silence::new(&silences, scope, period.start, period.end)
    };
    if silence.is_planned {
        // A plan that was cancelled keeps its key, and the next one may have its id and its beginning.
        silence.key = short_hash(format!("{} {}", silence.key, locked.state.serial).as_bytes());
    }
    record(&mut locked.state, silence.clone(), now);
    let cluster = locked.save_change()?.cluster;
    for node in unknown.iter().filter(|_| !options.force) {
        let message = format!("{}; it is silenced all the same", node.message);
        context.log.warning(message);
    }
    warn_of_unknown_osds(context, &silence.scope, &cluster);
    warn_of_unknown_pools(context, &silence.scope, &cluster);
    super::remind_of_primary(context);
    remind_of_standby(context, &options.nodes);
    if options.format.json {
        context.print_json(&json!({"version": 1, "silence": silence_to_json(&silence)}))?;
    } else {
        let text = describe(context, &silence, &cluster);
        context.print(&context.style.wrap_beside("", &text))?;
        if silence.scope.is_everything() && !silence.is_planned {
            let note = "This also hides blocked clients. A silence with --node does not.";
            context.print(&context.style.wrap_beside("", note))?;
        }
    }
    if !options.nodes.is_empty() && period.start == now {
        warn_before_stop(context, &cluster, &options.nodes);
    }
    Ok(Completion::Complete)
}

/// A primary cannot know whether it has a standby, which would report its reboot.
fn remind_of_standby(context: &Context, nodes: &[String]) {
    let settings = &context.settings;
    let may_be_primary = !settings.shares_state() && context.standby_for().is_none();
    if may_be_primary
        && nodes
            .iter()
            .any(|it| is_on_node(it, &context.node_name(), &settings.checks.hosts))
    {
        context.log.notice("if this node has a standby, run the same command there, or the standby reports this node as down");
    }
}

/// Leaves out the domain of a machine to which Consul and CRUSH give different ones.
fn with_both_names(nodes: &[String], cluster: &Cluster) -> BTreeSet<Name> {
    let twin_names = cluster.twin_names();
    let name = |typed: &String| {
        let twins = twin_names.of(typed).into_iter().flatten();
        let fits: Vec<bool> = twins.map(|it| is_same_machine(&it.0, typed)).collect();
        if fits.contains(&true) && fits.contains(&false) {
            machine_name(typed).into()
        } else {
            Name::from(typed)
        }
    };
    nodes.iter().map(name).collect()
}

fn record(state: &mut State, silence: Silence, now: Timestamp) {
    if silence.is_planned {
        state.history.plans.add(silence, Origin::Command);
        state.history.plans.advance(now);
        state.restore_planned_silences();
    } else {
        state.record_action(AdminAction::Silence(silence), now);
    }
}

fn describe(context: &Context, silence: &Silence, cluster: &Cluster) -> String {
    let (id, scope) = (silence.id, silence.covers());
    let until = format_time(silence.until, &context.zone);
    let length = format_duration(age(silence.since, silence.until));
    if silence.since > context.now {
        let from = format_time(silence.since, &context.zone);
        return format!("silence {id} is planned: {scope} from {from} until {until} ({length})");
    }
    let hosts = &context.settings.checks.hosts;
    let down: Vec<String> = [Category::Nodes, Category::Osds]
        .map(|part| cluster.active(part))
        .into_iter()
        .flatten()
        .filter(|(entity, problem)| {
            cluster.is_silenced(slice::from_ref(silence), entity, problem, hosts)
        })
        .map(|(entity, _)| entity.to_string())
        .collect();
    let mut text = format!("silence {id}: {scope} until {until} ({length})");
    if !down.is_empty() {
        text += &format!("; down now: {}", list_first(down.into_iter(), 5));
    }
    text
}

/// A name that is none of the known machines. A file server or a new node is such a one, too.
struct UnknownNode {
    message: String,
    is_typo: bool,
}

fn describe_typos(unknown: &[UnknownNode]) -> Option<String> {
    let typos = unknown.iter().filter(|it| it.is_typo);
    let messages: Vec<&str> = typos.map(|it| it.message.as_str()).collect();
    (!messages.is_empty()).then(|| messages.join("; "))
}

fn unknown_nodes(context: &Context, nodes: &[String], cluster: &Cluster) -> Vec<UnknownNode> {
    let mut known = cluster.node_names(&context.settings.checks.hosts);
    if known.is_empty() {
        let unchecked = |node: &String| UnknownNode {
            message: format!(
                "cannot check the name {} yet, because no run has seen the nodes",
                sanitize_name(node)
            ),
            is_typo: false,
        };
        return nodes.iter().map(unchecked).collect();
    }
    // Of names that are equally near, the last one is taken.
    known.sort_by(|a, b| natural_cmp(b, a));
    let if_unknown = |node: &String| {
        if known.iter().any(|it| is_same_machine(it, node)) {
            return None;
        }
        let (nearest, meant) = match most_similar(node, known.iter().copied(), machine_name) {
            Some(nearest) => (nearest, typo::intended_name(node, &known)),
            // Only the domain differs, so it may well be another machine.
            None => (
                most_similar(node, known.iter().copied(), str::to_lowercase)?,
                None,
            ),
        };
        let [node, nearest] = [node, meant.unwrap_or(nearest)].map(sanitize_name);
        Some(UnknownNode {
            message: format!("no node is called {node}; the nearest is {nearest}"),
            is_typo: meant.is_some(),
        })
    };
    nodes.iter().filter_map(if_unknown).collect()
}

/// The silence is accepted, because the OSDs may be added later.
fn warn_of_unknown_osds(context: &Context, scope: &SilenceScope, cluster: &Cluster) {
    let missing = cluster.unknown_osds(scope.osds.iter().copied());
    if !missing.is_empty() {
        let missing = list_first(missing.iter().map(OsdRange::to_string), 5);
        context.log.warning(format!("the cluster has no {missing}"));
    }
}

/// The silence is accepted, because a job may create its pool.
fn warn_of_unknown_pools(context: &Context, scope: &SilenceScope, cluster: &Cluster) {
    let known = cluster.space.rises.pool_names();
    for pool in scope
        .pools
        .iter()
        .filter(|it| !known.is_empty() && !known.contains(it))
    {
        let nearest = most_similar(&pool.0, known.iter().map(|it| &*it.0), str::to_owned);
        let hint = nearest.map_or_default(|it| format!("; the nearest is {}", sanitize_name(it)));
        context
            .log
            .warning(format!("the last run has seen no pool {pool}{hint}"));
    }
}

pub(crate) fn list(
    context: &Context,
    format: cli::OutputFormat,
) -> Result<Completion, CommandError> {
    let state = locked_state::read_state(context)?;
    let current = active_silences(&state.cluster.work, context.now);
    if format.json {
        context.print_json(&json!({
            "version": 1,
            "silences": silences_to_json(&state.cluster, context.now),
            "planned": planned::to_json(context, &state),
        }))?;
        return Ok(Completion::Complete);
    }
    if current.is_empty() {
        context.print("Nothing is silenced.\n")?;
    } else {
        context.print(&format_table(&current, context))?;
    }
    for line in planned::describe(context, &state) {
        context.print(&context.style.wrap_beside("planned: ", &line))?;
    }
    Ok(Completion::Complete)
}

/// Returns the silences that have not ended yet, sorted by their end. The state also contains
/// silences that have ended, until the next check removes them.
fn active_silences(work: &Work, now: Timestamp) -> Vec<&Silence> {
    let mut unresolved: Vec<&Silence> = work.silences.iter().collect();
    unresolved.retain(|silence| !silence.has_expired(now));
    unresolved.sort_by_key(|silence| (silence.until, silence.id));
    unresolved
}

fn format_table(silences: &[&Silence], context: &Context) -> String {
    let row = |id: &str, until: &str, length: &str, what: &str| {
        format!("{id:<2}  {until:<20}  {length:<11}  {what}\n")
    };
    let mut text = context
        .style
        .bold(&row("ID", "UNTIL", "STILL FOR", "WHAT, WHY"));
    for silence in silences {
        let by = silence
            .by
            .as_ref()
            .map(|by| format!("by {}", sanitize_name(by)));
        let notified: Vec<String> = silence.why.iter().cloned().chain(by).collect();
        let mut what = silence.covers();
        if !notified.is_empty() {
            what += &format!(" ({})", notified.join(", "));
        }
        let until = format_time(silence.until, &context.zone);
        let length = format_duration(age(context.now, silence.until));
        let columns = row(&silence.id.to_string(), &until, &length, "");
        text += &context
            .style
            .wrap_beside(columns.trim_end_matches('\n'), &what);
    }
    text
}

/// Ends silences early. If one of the given ids does not exist, ends none.
pub(crate) fn end(
    context: &Context,
    options: &cli::SilenceEnd,
) -> Result<Completion, CommandError> {
    let mut locked = LockedState::for_change(context)?;
    let mut ended = locked.state.all_silences();
    // The end of today's work on a node does not cancel what is planned for it.
    ended.retain(|it| {
        !it.has_expired(context.now)
            && (options.nodes.is_empty() || !it.is_planned || it.since <= context.now)
    });
    ended.sort_by_key(|it| (it.until, it.id));
    let is_unknown = |id: &&u32| ended.iter().all(|silence| silence.id != **id);
    let unknown: Vec<&u32> = options.ids.iter().filter(is_unknown).collect();
    if !unknown.is_empty() {
        for id in unknown {
            context.log.error(format!(
                "nothing was ended: there is no silence {id}; see what lasts with: petanotify silence list"
            ));
        }
        return Ok(Completion::Incomplete);
    }
    let mut idle = options.nodes.clone();
    idle.retain(|node| ended.iter().all(|it| !it.scope.names_host(node)));
    if let Some(typos) = describe_typos(&unknown_nodes(context, &idle, &locked.state.cluster)) {
        context.log.error(format!("nothing was ended: {typos}"));
        return Ok(Completion::Incomplete);
    }
    ended.retain(|silence| {
        let is_named = options.nodes.iter().any(|it| silence.scope.names_host(it));
        options.all || is_named || options.ids.contains(&silence.id)
    });
    let mut lines = String::new();
    for silence in &ended {
        lines += &end_silence(&mut locked.state, silence, &options.nodes, context.now);
    }
    if ended.is_empty() {
        lines = if idle.is_empty() {
            "Nothing is silenced.\n".to_owned()
        } else {
            let names = list_first(idle.iter().map(|it| sanitize_name(it)), 5);
            format!("No silence names {names}.\n")
        };
    } else {
        locked.save_change()?;
    }
    if options.format.json {
        let ended: Value = ended.iter().map(silence_to_json).collect();
        context.print_json(&json!({"version": 1, "ended": ended}))?;
    } else {
        context.print(&lines)?;
    }
    Ok(Completion::Complete)
}

/// Ends a silence, and returns the line that says so. If it is ended only for `nodes`, whatever
/// else it names stays silenced.
fn end_silence(state: &mut State, silence: &Silence, nodes: &[String], now: Timestamp) -> String {
    let Silence { id, key, scope, .. } = silence;
    state.record_action(AdminAction::EndSilence { key: *key }, now);
    let Some(rest) = scope.without_nodes(nodes).filter(|_| !nodes.is_empty()) else {
        let done = if silence.since > now && silence.is_planned {
            "cancelled the planned"
        } else {
            "ended"
        };
        return format!("{done} silence {id}: {}\n", silence.covers());
    };
    let kept = Silence {
        why: silence.why.clone(),
        by: silence.by.clone(),
        ..Silence::new(&state.all_silences(), rest, now, silence.until)
    };
    let line = format!(
        "ended silence {id} in part; silence {} goes on: {}\n",
        kept.id, kept.scope
    );
    state.record_action(AdminAction::Silence(kept), now);
    line
}

/// Returns the silences that have not ended yet, for `check --json` and `status --json`.
pub(crate) fn silences_to_json(cluster: &Cluster, now: Timestamp) -> Vec<Value> {
    active_silences(&cluster.work, now)
        .into_iter()
        .map(silence_to_json)
        .collect()
}

fn silence_to_json(silence: &Silence) -> Value {
    let scope = &silence.scope;
    json!({
        "id": silence.id,
        "covers": silence.covers(),
        "checks": scope.checks,
        "nodes": scope.nodes,
        "osds": scope.osds,
        "pools": scope.pools,
        "since": silence.since,
        "until": silence.until,
        "why": silence.why,
        "by": silence.by,
    })
}
