//! `petanotify ack`: stops mails about problems that have already been reported.

use std::io::{self, IsTerminal as _};

use serde_json::{Value, json};

use crate::cli;
use crate::commands::confirm;
use crate::mail::wording::summary::summarize_check;
use crate::monitor::Category;
use crate::monitor::cluster::Cluster;
use crate::monitor::problems::incident::{Ack, Incident};
use crate::runtime::context::{Context, print, print_json};
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state::{self, LockedState};
use crate::state::admin_changes::AdminAction;
use crate::text::{one_line, sanitize_name};

/// A check that has found problems, such as `osds`, and the incident to which the problems belong.
/// One incident can contain problems of several checks, and each check is acknowledged separately.
type OpenIncident<'a> = (Category, &'a Incident);

/// Acknowledges open incidents, which stops further mails about them. With `--undo`, withdraws the
/// acknowledgement. If one of the given names matches no open incident, changes nothing.
pub(crate) fn ack(context: &Context, options: &cli::Ack) -> Result<Completion, CommandError> {
    let names = &options.incidents;
    let is_about_all = names.is_empty() && !options.undo && !options.format.json;
    if is_about_all && !confirm_all(context)? {
        print("Nothing was acknowledged.\n")?;
        return Ok(Completion::Incomplete);
    }
    let mut locked = LockedState::for_change(context)?;
    let cluster = &locked.state.cluster;
    let mut open = open_incidents(cluster);
    let is_called = |(category, incident): &OpenIncident<'_>, name: &String| {
        // Mails keep the id with which their thread began.
        let mut threads = locked.state.notified.by_topic(category.topic());
        *name == incident.id
            || name == category.as_str()
            || incident.has_id(*category, name)
            || threads.any(|(_, it)| it.thread_incident() == Some(name))
    };
    let is_unknown = |name: &&String| !open.iter().any(|one| is_called(one, name));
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
    open.retain(|one| names.is_empty() || names.iter().any(|name| is_called(one, name)));
    let categories: Vec<Category> = open.iter().map(|(category, _)| *category).collect();
    let actions = open
        .iter()
        .map(|one| ack_action(context, options, cluster, one));
    for action in actions.collect::<Vec<AdminAction>>() {
        locked.state.record_action(action, context.now);
    }
    let state = if categories.is_empty() {
        locked.state
    } else {
        locked.save_change()?
    };
    print_result(context, options, &state.cluster, &categories)
}

/// Lists the open incidents and asks the user to confirm, because `ack` without a name acknowledges
/// all of them. Without a terminal, as in a script, returns `true` and does not ask.
fn confirm_all(context: &Context) -> Result<bool, CommandError> {
    if !(io::stdin().is_terminal() && io::stderr().is_terminal()) {
        return Ok(true);
    }
    let state = locked_state::read_state(context)?;
    let lines = describe_incidents(context, &state.cluster, &open_incidents(&state.cluster));
    if lines.is_empty() {
        return Ok(true);
    }
    print(&(lines.join("\n") + "\n"))?;
    confirm("Acknowledge all of this?")
}

fn ack_action(
    context: &Context,
    options: &cli::Ack,
    cluster: &Cluster,
    open: &OpenIncident<'_>,
) -> AdminAction {
    let (category, incident) = open;
    let earlier = incident.acks.get(category).and_then(|ack| ack.why.as_ref());
    let ack = Ack {
        at: context.now,
        why: options.why.as_ref().or(earlier).cloned(),
        by: context.environment.user_name(),
    };
    AdminAction::Acknowledge {
        incident: incident.id_of(*category),
        ack: (!options.undo).then_some(ack),
        revision: cluster.revision,
    }
}

/// Prints the incidents that this command has acknowledged. With `--undo`, prints those whose
/// acknowledgement it has withdrawn.
fn print_result(
    context: &Context,
    options: &cli::Ack,
    cluster: &Cluster,
    categories: &[Category],
) -> Result<Completion, CommandError> {
    let mut open = open_incidents(cluster);
    open.retain(|(category, _)| categories.contains(category));
    if options.format.json {
        let incidents: Value = open
            .iter()
            .map(|(category, incident)| {
                let mut shown = json!({"id": incident.id_of(*category), "began": incident.began});
                if let Some(ack) = incident.acks.get(category) {
                    shown["ack"] = json!(ack);
                }
                shown
            })
            .collect();
        print_json(&json!({"version": 1, "incidents": incidents}))?;
    } else if open.is_empty() {
        print("No incident is open.\n")?;
    } else {
        let completion = if options.undo {
            "no longer acknowledged"
        } else {
            "acknowledged"
        };
        for line in describe_incidents(context, cluster, &open) {
            print(&format!("{completion}: {line}\n"))?;
        }
    }
    Ok(Completion::Complete)
}

fn open_incidents(cluster: &Cluster) -> Vec<OpenIncident<'_>> {
    Category::ALL
        .into_iter()
        .filter_map(|category| {
            let mut unresolved = cluster.unresolved(category);
            unresolved.find(|(_, problem)| problem.is_announced())?;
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
