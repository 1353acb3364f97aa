//! `petanotify trust`: lists, accepts and withdraws the keys of PetaSAN's mail server.

use std::collections::BTreeSet;

use serde_json::json;

use crate::cli;
use crate::config::{Fingerprint, Relay};
use crate::pass::import::CacheUse;
use crate::pass::routing::Routing;
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state::{LockedState, read_state};
use crate::state::admin_changes::AdminAction;
use crate::state::certificates::{CertificateHistory, server_name};

pub(crate) fn trust(context: &Context, options: &cli::Trust) -> Result<Completion, CommandError> {
    let verb = if options.undo {
        "withdrawn"
    } else {
        "accepted"
    };
    let refuse = |reason: &str| {
        context.log.error(match options.key {
            Some(_) => format!("no key was {verb}: {reason}"),
            None => reason.to_owned(),
        });
        Ok(Completion::Incomplete)
    };
    let key = match options.key.as_deref().map(str::parse).transpose() {
        Ok(key) => key,
        Err(reason) => return refuse(reason),
    };
    let routing = Routing::from_consul(context, CacheUse::Read);
    let relays = &routing.transports.relays;
    let Some(relay) = relays.iter().find(|it| it.is_trusted_by_key()) else {
        return refuse(
            "no mail server from PetaSAN's settings gets a password over TLS; for other servers, set smtp.ca_file",
        );
    };
    let server = server_name(relay);
    let Some(key) = key else {
        let history = read_state(context)?.certificates;
        return match accepted_keys(&history, relay) {
            Ok(keys) => list(context, options, &server, keys, history.new_key(relay)),
            Err(reason) => refuse(&reason),
        };
    };
    let mut locked = LockedState::for_change(context)?;
    let state = &mut locked.state;
    match accepted_keys(&state.certificates, relay) {
        Err(reason) => return refuse(&reason),
        // After a typo, the key that was meant would still get the password.
        Ok(keys) if options.undo && keys.as_ref().is_none_or(|it| !it.contains(&key)) => {
            return refuse(&format!(
                "{key} is no accepted key of {server}; petanotify trust lists them"
            ));
        }
        Ok(_) => {}
    }
    let history = &mut state.certificates;
    history.read_lists(relay);
    let action = AdminAction::Trust {
        server: server.clone(),
        key,
        decision: history.next_decision(&server, key, options.undo, context.now),
    };
    state.record_action(action, context.now);
    let saved = locked.save_change()?;
    saved.certificates.write_lists(relay);
    let keys = saved.certificates.accepted_keys(relay).unwrap_or_default();
    if options.format.json {
        context.print_json(&json!({"version": 1, "server": server, "key": key, "keys": keys}))?;
    } else {
        context.print(&format!("{verb} for {server}: {key}\n"))?;
        for other in keys.iter().filter(|it| **it != key) {
            context.print(&format!("still accepted: {other}\n"))?;
        }
        print_hints(context, options, keys.len());
    }
    super::warn_of_other_nodes(context, &saved);
    super::remind_of_primary(context);
    Ok(Completion::Complete)
}

/// Returns the keys that get the password, or why the server is not known by its key.
fn accepted_keys(
    history: &CertificateHistory,
    relay: &Relay,
) -> Result<Option<BTreeSet<Fingerprint>>, String> {
    if history.is_verified(relay) {
        let server = server_name(relay);
        return Err(format!(
            "{server} has had a valid certificate, and so needs one; see petanotify config check"
        ));
    }
    Ok(history.accepted_keys(relay))
}

fn list(
    context: &Context,
    options: &cli::Trust,
    server: &str,
    keys: Option<BTreeSet<Fingerprint>>,
    new_key: Option<Fingerprint>,
) -> Result<Completion, CommandError> {
    if options.format.json {
        let keys = keys.unwrap_or_default();
        context.print_json(&json!({"version": 1, "server": server, "key": null, "keys": keys}))?;
        return Ok(Completion::Complete);
    }
    let line = |key: &Fingerprint| format!("accepted for {server}: {key}\n");
    context.print(&match keys {
        None => format!("The key of {server} will be remembered at the first login.\n"),
        Some(keys) if keys.is_empty() => format!("No key of {server} gets the password.\n"),
        Some(keys) => keys.iter().map(line).collect(),
    })?;
    // Of several servers behind one name, `config check` may reach only the known one.
    if let Some(key) = new_key {
        context.print(&format!("last shown, but not accepted: {key}\n"))?;
    }
    Ok(Completion::Complete)
}

fn print_hints(context: &Context, options: &cli::Trust, accepted: usize) {
    let log = &context.log;
    if accepted == 0 {
        log.hint("No key gets the password now. To see the server's key: petanotify config check");
    } else if !options.undo {
        if accepted > 1 {
            log.hint("To withdraw a key that is no longer used: petanotify trust --undo KEY");
        }
        log.hint("To send the waiting mails now: petanotify queue flush");
    }
}
