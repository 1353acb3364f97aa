//! `petanotify trust`: accepts a new key of PetaSAN's mail server.

use serde_json::json;

use crate::cli;
use crate::config::Fingerprint;
use crate::pass::import::CacheUse;
use crate::pass::routing::Routing;
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state::LockedState;
use crate::state::admin_changes::AdminAction;
use crate::state::certificates::server_name;

pub(crate) fn trust(context: &Context, options: &cli::Trust) -> Result<Completion, CommandError> {
    let refuse = |reason: &str| {
        context.log.error(format!("no key was accepted: {reason}"));
        Ok(Completion::Incomplete)
    };
    let key = match options.key.parse::<Fingerprint>() {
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
    let mut locked = LockedState::for_change(context)?;
    let state = &mut locked.state;
    if state.certificates.is_verified(relay) {
        return refuse(&format!(
            "{server} has had a valid certificate, and so needs one; see petanotify config check"
        ));
    }
    state.certificates.read_lists(relay);
    let action = AdminAction::Trust {
        server: server.clone(),
        key,
    };
    state.record_action(action, context.now);
    let saved = locked.save_change()?;
    if options.format.json {
        context.print_json(&json!({"version": 1, "server": server, "key": key}))?;
    } else {
        context.print(&format!("accepted for {server}: {key}\n"))?;
        context
            .log
            .hint("To send the waiting mails now: petanotify queue flush");
    }
    super::warn_of_other_nodes(context, &saved);
    super::remind_of_primary(context);
    Ok(Completion::Complete)
}
