//! `petanotify forget`: stops expecting gateways that were removed on purpose.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::cli;
use crate::facts::{Gateway, GatewayKind};
use crate::monitor::cluster::services::Services;
use crate::monitor::cluster::services::gateways::names::{
    NamedGateway, find_gateway, names_to_forget,
};
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::runtime::locked_state::LockedState;
use crate::state::admin_changes::AdminAction;
use crate::text::{list_first, sanitize_name, shell_word};

/// An error names at most this many missing gateways.
const MAX_NAMED: usize = 20;

/// Changes nothing unless each name is that of a missing gateway.
pub(crate) fn forget(context: &Context, options: &cli::Forget) -> Result<Completion, CommandError> {
    let mut locked = LockedState::for_change(context)?;
    let gateways = match select(&locked.state.cluster.services, &options.gateways) {
        Ok(gateways) => gateways,
        Err(reason) => {
            context
                .log
                .error(format!("nothing was forgotten: {reason}"));
            return Ok(Completion::Incomplete);
        }
    };
    let action = AdminAction::Forget {
        gateways: gateways.iter().cloned().collect(),
        by: context.environment.user_name(),
    };
    locked.state.record_action(action, context.now);
    let state = locked.save_change()?;
    if options.format.json {
        let shown = |(kind, it): &(GatewayKind, Gateway)| json!({"kind": kind, "id": it.id, "host": it.host});
        let forgotten: Value = gateways.iter().map(shown).collect();
        context.print_json(&json!({"version": 1, "forgotten": forgotten}))?;
    } else {
        for (_, gateway) in &gateways {
            let name = sanitize_name(&gateway.full_name());
            context.print(&format!("forgotten: {name}\n"))?;
        }
        context
            .log
            .hint("The next run stops expecting it. If it returns, it is watched again.");
    }
    super::warn_of_other_nodes(context, &state);
    super::remind_of_primary(context);
    Ok(Completion::Complete)
}

fn select(
    services: &Services,
    names: &[String],
) -> Result<BTreeSet<(GatewayKind, Gateway)>, String> {
    let mut selected = BTreeSet::new();
    for name in names {
        let why = match find_gateway(&services.gateways, name) {
            NamedGateway::Missing(gateways) => {
                selected.extend(gateways);
                continue;
            }
            NamedGateway::Ambiguous => "is the name of gateways on several hosts",
            NamedGateway::NotMissing => "was not missing in the last run",
            NamedGateway::Unknown => "is no gateway in Ceph's service map",
        };
        let missing = names_to_forget(&services.gateways, |_, _| true);
        let list = if missing.is_empty() {
            "none".to_owned()
        } else {
            list_first(missing.iter().map(|it| shell_word(it)), MAX_NAMED)
        };
        return Err(format!(
            "\"{}\" {why}; missing: {list}",
            sanitize_name(name)
        ));
    }
    Ok(selected)
}
