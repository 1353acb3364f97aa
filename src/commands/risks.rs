//! `petanotify risks`: asks the cluster what the loss of any one host or OSD would do.

use anyhow::ensure;

use serde_json::{Value, json};

use crate::cli::{self, RiskAction};
use crate::clients::ceph::disks;

use crate::facts::{Disks, Part, SurveyGap};
use crate::foresight::Layout;
use crate::foresight::risks::{Findings, Risk, is_meant, sort_worst_first};
use crate::history::risk_log::RiskLog;
use crate::monitor::cluster::machines::smart::SmartCursor;
use crate::monitor::cluster::machines::wear;
use crate::pass::errands::is_smart_wanted;
use crate::pass::observe::survey_now;
use crate::report::risks::{self, Examination};
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state::{self, LockedState};
use crate::state::State;
use crate::text::{list_first, one_line, sanitize_name};
use crate::wording::risks::RiskGroup;

/// Of further disks, the command knows what the checks of the last day have heard.
const MAX_ASKED_DISKS: usize = 50;

/// Of more SSDs without a figure of wear, only the number is given.
const MAX_UNJUDGED_DISKS: usize = 3;

pub(crate) fn risks(context: &Context, options: &cli::Risks) -> Result<Completion, CommandError> {
    let state = locked_state::read_state(context)?;
    if let Some(RiskAction::Accept(accepted)) = &options.action {
        return accept(
            context,
            accepted,
            &state,
            options.format.json || accepted.format.json,
        );
    }
    let Some(examination) = examine(context, &state) else {
        return Ok(Completion::Incomplete);
    };
    let (findings, log) = (&examination.findings, &state.history.risks);
    if options.format.json {
        let mut all: Vec<&Risk> = findings.risks.iter().collect();
        sort_worst_first(&mut all);
        let unjudged = findings.unjudged.iter();
        context.print_json(&json!({
            "version": 1,
            "risks": to_json(context, &all, log),
            "unjudged": unjudged.map(|(part, why)| json!({"part": part, "why": why})).collect::<Value>(),
            "examined": examined_to_json(findings, examination.ssds),
        }))?;
    } else {
        context.print(&risks::render(
            &examination,
            log,
            &context.style,
            &context.english,
        ))?;
    }
    Ok(Completion::Complete)
}

/// Logs why Ceph has not answered.
fn examine(context: &Context, state: &State) -> Option<Examination> {
    let (session, limit) = (context.ceph(), context.settings.ceph.timeout);
    let survey = survey_now(context, &session, limit);
    let mut survey = survey
        .inspect_err(|error| {
            context
                .log
                .error(format_args!("cannot look for risks: {error:#}"))
        })
        .ok()?;
    let disks = is_smart_wanted(context).then(|| {
        // The question would hang.
        ensure!(!survey.health.is_stale, "no manager can ask the disks");
        let (mut cursor, time) = (
            SmartCursor::with_due(MAX_ASKED_DISKS),
            disks::TIME_LIMIT.min(limit),
        );
        disks::ask(&session, &mut cursor, 0, time, &context.log)
    });
    let (mut worn, mut ssds) = (state.cluster.machines.worn_disks.clone(), 0);
    let mut damage = state.history.damage.clone();
    let doubt = match disks {
        Some(Ok(found)) => {
            wear::observe(&mut worn, &found);
            damage.observe(&found, state.cluster.revision);
            ssds = found.wear.len();
            doubt_of_wear(&found)
        }
        Some(Err(error)) => Some(format!("{error:#}")),
        None => {
            worn.clear();
            None
        }
    };
    survey
        .errors
        .extend(doubt.map(|why| (Part::Wear, SurveyGap::Failed(why))));
    let layout = Layout::new(&survey, &state.cluster, &context.settings.checks.hosts);
    let mut findings = layout.risks(&worn);
    if is_smart_wanted(context) {
        findings.risks.extend(damage.risks());
    }
    Some(Examination { findings, ssds })
}

fn doubt_of_wear(disks: &Disks) -> Option<String> {
    let (answered, all) = (disks.failing.len(), disks.known.len());
    let rest = if all > MAX_ASKED_DISKS {
        "; the checks ask all of them within a day"
    } else {
        ""
    };
    let silent = (answered < all)
        .then(|| format!("{answered} of {all} disks have given a SMART report{rest}"));
    let places = disks.unknown_wear.iter().map(|id| {
        let place = disks.known.get(id).map(ToString::to_string);
        one_line(&place.unwrap_or_default())
    });
    let unknown = (places.len() > 0).then(|| {
        format!(
            "no figure of wear from {}",
            list_first(places, MAX_UNJUDGED_DISKS)
        )
    });
    let doubts: Vec<String> = unknown.into_iter().chain(silent).collect();
    (!doubts.is_empty()).then(|| doubts.join("; "))
}

fn examined_to_json(findings: &Findings, ssds: usize) -> Value {
    let mut counts = json!({
        "hosts": findings.hosts, "osds": findings.osds, "pools": findings.pools, "ssds": ssds,
    });
    counts["sites"] = json!(findings.sites.values().sum::<usize>());
    for (kind, number) in &findings.services {
        counts[kind.as_str()] = json!(number);
    }
    counts
}

/// Returns the risks for `risks --json` and `status --json`.
pub(crate) fn to_json(context: &Context, risks: &[&Risk], log: &RiskLog) -> Value {
    let each = risks.iter().map(|risk| {
        let (id, group) = (risk.id(), RiskGroup::of_one(risk));
        let (remedy, acceptance) = (group.remedy(&context.english), log.acceptance(&id));
        json!({
            "id": id, "kind": risk.danger.kind(), "subject": risk.subject,
            "text": group.describe(&context.english),
            "remedy": remedy.text, "commands": remedy.commands,
            "accepted": acceptance.is_some(), "why": acceptance.and_then(|it| it.why.as_ref()),
        })
    });
    each.collect()
}

/// Accepts risks, or withdraws that. If one of the ids is unknown, changes nothing.
fn accept(
    context: &Context,
    options: &cli::RiskAccept,
    state: &State,
    is_json: bool,
) -> Result<Completion, CommandError> {
    let log = &state.history.risks;
    let mut known: Vec<String> = if options.undo {
        log.accepted_ids().cloned().collect()
    } else {
        log.all().into_iter().map(Risk::id).collect()
    };
    let is_wanted = |id: &str| options.ids.iter().any(|word| is_meant(id, word));
    // `petanotify risks` may have shown a risk that no check has found yet.
    if !options.undo && (options.all || options.ids.iter().any(|it| !known.contains(it))) {
        let Some(examination) = examine(context, state) else {
            return Ok(Completion::Incomplete);
        };
        known.retain(|id| is_wanted(id));
        // Whoever accepts all during an outage has not accepted what the next outage brings.
        let risks = examination.findings.risks.iter();
        known.extend(
            risks
                .filter(|it| !(options.all && it.trigger.is_passing))
                .map(Risk::id),
        );
        known.sort();
        known.dedup();
    }
    let is_unknown = |word: &&String| !known.iter().any(|id| is_meant(id, word));
    if let Some(unknown) = options.ids.iter().find(is_unknown) {
        let which = if options.undo {
            "accepted risk"
        } else {
            "risk"
        };
        let others = if known.is_empty() {
            "there is none".to_owned()
        } else {
            format!("there are: {}", list_first(known.into_iter(), 10))
        };
        let unknown = sanitize_name(unknown);
        context.log.error(format!(
            "nothing was changed: no {which} is called {unknown}; {others}"
        ));
        return Ok(Completion::Incomplete);
    }
    known.retain(|id| options.all || is_wanted(id));
    let mut locked = LockedState::for_change(context)?;
    let mut is_changed = false;
    for id in &known {
        let risks = &mut locked.state.history.risks;
        if options.undo {
            is_changed |= risks.acceptance(id).is_some();
            risks.withdraw(id);
        } else {
            is_changed |= risks.accept(id, context.environment.user_name(), options.why.clone());
        }
    }
    if is_changed {
        locked.save_change()?;
    }
    let done = if options.undo {
        "no longer accepted"
    } else {
        "accepted"
    };
    if is_json {
        context.print_json(
            &json!({"version": 1, "changed": is_changed, "ids": known, "accepted": !options.undo}),
        )?;
    } else if known.is_empty() {
        context.print("There is no such risk.\n")?;
    } else {
        context.print(
            &known
                .iter()
                .map(|id| format!("{done}: {id}\n"))
                .collect::<String>(),
        )?;
    }
    Ok(Completion::Complete)
}
