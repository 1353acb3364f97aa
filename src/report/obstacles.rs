//! Says why alerts may not arrive, in the same words for `status` and for `status --nagios`.

use std::time::Duration;

use jiff::Timestamp;

use crate::i18n::Catalog;
use crate::monitor::{Category, age};
use crate::notify::queue::Queue;
use crate::state::obstacle::{Obstacle, Obstacles};
use crate::state::{LastPass, State};
use crate::tr;

const STUCK_AFTER: Duration = Duration::from_mins(10);

/// Returns why alerts may not arrive from the leader, or from this node if it takes over.
pub(super) fn find(state: &State, last_pass: &LastPass) -> Obstacles {
    let others = state.cluster.active(Category::Other);
    let mut contacts = others.filter(|(entity, _)| entity.service_node().is_none());
    let is_failing = contacts.any(|(entity, it)| entity.is_contact() && it.is_announced())
        || !state.contacts.are_all_channels_up(last_pass.started)
        || is_queue_stuck(&state.queue, last_pass.started);
    let mut found = &last_pass.obstacles | &state.own_obstacles;
    found.extend(is_failing.then_some(Obstacle::Other));
    found
}

/// `see_details` ends the text if the screen of `status` has the reason.
pub(super) fn describe(obstacles: &Obstacles, see_details: &str) -> Option<String> {
    let advice = match obstacles.first()? {
        Obstacle::BadSettings => ": the configuration has an error, see petanotify config check",
        Obstacle::NoRecipient => ": there is no recipient, see petanotify config check",
        Obstacle::NoMailServer => ": a mail server is not set up, see petanotify config check",
        Obstacle::NotSaved => ": the state cannot be saved, see the log",
        Obstacle::Refused | Obstacle::Other => see_details,
    };
    Some(format!("alerts may not arrive{advice}"))
}

/// Says that systemd cannot start the service on this node, or else on the leader.
pub(super) fn name_failed_service(state: &State, catalog: &Catalog) -> Option<String> {
    let own = state.rescue.map(|_| "this node".into());
    let mut others = state.cluster.active(Category::Other);
    let node = own.or_else(|| others.find_map(|(entity, _)| entity.service_node()))?;
    Some(tr!(catalog, "rescue-title", node = node.to_string()))
}

pub(super) fn is_queue_stuck(queue: &Queue, now: Timestamp) -> bool {
    queue.oldest().is_some_and(|it| age(it, now) > STUCK_AFTER)
}
