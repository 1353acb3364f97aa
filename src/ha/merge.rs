//! Merges two copies of the shared state that were changed independently.

use std::collections::BTreeMap;

use jiff::Timestamp;

use crate::monitor::problems::silence::add_silence;
use crate::monitor::problems::topic_state::TopicState;
use crate::notify::queue::QueuedMail;
use crate::notify::told::{LastNotified, NotificationLog, recipient_key};
use crate::state::State;
use crate::state::admin_changes::AdminChange;

/// Copies the data that all nodes have in common from `shared` to `own`. Keeps the data about this
/// machine, such as its clock.
pub(crate) fn adopt(own: &mut State, shared: State) {
    own.name = shared.name.or(own.name.take());
    own.last_pass = shared.last_pass.or(own.last_pass.take());
    (own.queue, own.notified, own.cluster) = (shared.queue, shared.notified, shared.cluster);
    (own.dropped_mails, own.on_call) = (shared.dropped_mails, shared.on_call);
    (own.changes, own.leader, own.members) = (shared.changes, shared.leader, shared.members);
    own.certificates.adopt(shared.certificates);
    own.identity.adopt(shared.identity);
    own.history.join(shared.history);
    own.normalize();
}

pub(crate) fn shared_part(own: &State) -> State {
    let mut shared = State::default();
    adopt(&mut shared, own.clone());
    shared
}

/// Merges `theirs`, another node's copy of the shared state, into `own`. Both copies were equal at
/// revision `own.replica.revision`. If only one of them has changed since then, uses that one.
pub(crate) fn merge(own: &mut State, theirs: State) {
    own.certificates.join(&theirs.certificates);
    own.history.join(theirs.history.clone());
    let same = own.replica.revision;
    let our_news = own.cluster.revision;
    let their_news = theirs.cluster.revision;
    let ours = shared_part(own);
    let dropped_mails = own.dropped_mails.max(theirs.dropped_mails);
    // If neither copy has a new revision, use the copy from the later pass.
    let is_theirs_later = theirs.cluster.last_evaluated > ours.cluster.last_evaluated;
    if their_news == same && !(our_news == same && is_theirs_later) {
        own.leader = theirs.leader;
        apply_remote_changes(own, &theirs.changes, theirs.members);
    } else if our_news == same && their_news >= same {
        adopt(own, theirs);
        apply_remote_changes(own, &ours.changes, ours.members);
    } else {
        merge_diverged(own, ours, theirs, same);
    }
    // Prometheus takes a count that falls for a restart, and counts all of it again.
    own.dropped_mails = own.dropped_mails.max(dropped_mails);
    own.normalize();
}

/// Merges a state of the same cluster that was kept in another file, and never shared.
pub(crate) fn merge_unshared(own: &mut State, mut other: State) {
    // Silences are replayed from the records of the last day only, and the states may have been
    // apart for weeks.
    let silences = std::mem::take(&mut own.cluster.work.silences);
    let of_other = std::mem::replace(&mut other.cluster.work.silences, silences.clone());
    own.cluster.work.silences = silences;
    own.history.join(other.history.clone());
    own.rename(other.name.clone());
    other.leader.clone_from(&own.leader);
    other.identity = own.identity.clone();
    merge_diverged(own, shared_part(own), other, 0);
    for silence in of_other {
        add_silence(&mut own.cluster.work.silences, silence);
    }
    own.normalize();
}

/// Applies the changes that administrators made on the other node, such as new silences. Also adds
/// the nodes in `members` that `own` lacks. For nodes in both, keeps the later time.
fn apply_remote_changes(
    own: &mut State,
    changes: &[AdminChange],
    members: BTreeMap<String, Timestamp>,
) {
    own.replay_changes(changes);
    for (node, seen) in members {
        let known = own.members.entry(node).or_insert(seen);
        *known = (*known).max(seen);
    }
}

/// Merges two copies that have both changed. The current problems come from the copy with the later
/// check. What a recipient knows comes from the copy with the later mail to them. Both copies were
/// equal at revision `same`.
fn merge_diverged(own: &mut State, ours: State, theirs: State, same: u64) {
    let leader = theirs.leader.clone();
    let (mut later, mut earlier) = if ours.cluster.last_evaluated > theirs.cluster.last_evaluated {
        (ours, theirs)
    } else {
        (theirs, ours)
    };
    clear_outdated_unconfirmed(&mut later, &earlier);
    clear_outdated_unconfirmed(&mut earlier, &later);
    later.leader = leader;
    later.clock = own.clock;
    let revision = later.cluster.revision.max(earlier.cluster.revision);
    later.cluster.revision = revision.saturating_add(1);
    apply_remote_changes(&mut later, &earlier.changes, earlier.members);
    for (topic, topic_state) in earlier.cluster.topics {
        for (to, told) in earlier.notified.by_topic(topic) {
            let other = later.notified.get(to, topic).cloned().unwrap_or_default();
            let joined = merge_last_notified(other, told.clone(), same);
            later.notified.set(to, topic, joined);
        }
        // If the incident has ended in one of the copies, forget what recipients knew about it
        // before its end. But that end has closed no alert whose id it did not know.
        let kept = later.cluster.topic(topic);
        let ended = kept.and_then(|it| it.ended).max(topic_state.ended);
        later.notified.retain(|_, of, told| {
            of != topic
                || told.closed.is_some()
                || told.last_activity() > ended
                || told.has_unshared_alerts(same)
        });
        let last = later.cluster.revision;
        let joined = later.cluster.topics.entry(topic).or_default();
        merge_topic(joined, topic_state, same, last);
    }
    later.cluster.reassess();
    later.on_call.join(earlier.on_call);
    for mail in earlier.queue.0 {
        later.queue.merge(mail);
    }
    own.is_changed |= later.is_changed;
    adopt(own, later);
}

/// Returns what a recipient knows from the later mail. A person reads that mail as the current
/// state, but a webhook keeps the alerts of both open.
fn merge_last_notified(one: LastNotified, other: LastNotified, same: u64) -> LastNotified {
    let (mut later, earlier) = if other.last_activity() > one.last_activity() {
        (other, one)
    } else {
        (one, other)
    };
    if !earlier.has_unshared_alerts(same) || later.said.revision == earlier.said.revision {
        later
    } else if later.has_open_alert() {
        later.inherit_alerts(&earlier);
        later
    } else {
        earlier
    }
}

/// Removes the mark `unconfirmed` from each mail that only `other` records as delivered. Otherwise,
/// the recipient would get the mail again. This also happens with a single leader, because Consul
/// may carry out a write after the leader has stopped waiting for the answer.
///
/// A later mail to the recipient is no reason to remove the mark. That mail may come from the other
/// side of a split network, and the marked one still needs its all-clear.
fn clear_outdated_unconfirmed(state: &mut State, other: &State) {
    for mail in &mut state.queue.0 {
        if is_delivered(mail, &other.notified) && !is_delivered(mail, &state.notified) {
            mail.unconfirmed = None;
        }
    }
}

/// Returns whether the unconfirmed copy of `mail` is its recipient's last mail in this log.
fn is_delivered(mail: &QueuedMail, log: &NotificationLog) -> bool {
    let (Some(sent), Some(to)) = (&mail.unconfirmed, mail.address()) else {
        return false;
    };
    log.get(&recipient_key(to), mail.topic())
        .is_some_and(|told| told.is_result_of(sent))
}

fn merge_topic(later: &mut TopicState, mut earlier: TopicState, same: u64, revision: u64) {
    // The other side's mails may be the later ones, but they could not report this end.
    let renew_unshared_ends = |one: &mut TopicState, other: &TopicState| {
        for (entity, problem) in &mut one.problems {
            let is_unknown = problem.changed > same && !other.problems.contains_key(entity);
            if is_unknown && problem.is_resolved() {
                problem.changed = revision;
            }
        }
    };
    renew_unshared_ends(later, &earlier);
    renew_unshared_ends(&mut earlier, later);
    for (entity, mut problem) in earlier.problems {
        match later.problems.get_mut(&entity) {
            Some(known) if !known.is_resolved() => known.since = known.since.min(problem.since),
            Some(_) => {}
            None => {
                // The later pass did not find this problem, so it is over. Record that, so that
                // recipients are notified.
                if !problem.is_resolved() && !entity.is_polled_rarely() {
                    problem.resolve(problem.last_onset(), revision);
                }
                later.problems.insert(entity, problem);
            }
        }
    }
    later.incident = later.incident.take().or(earlier.incident);
    later.ended = later.ended.max(earlier.ended);
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use jiff::SignedDuration;

    use super::*;
    use crate::monitor::Topic;
    use crate::monitor::problems::problem::Problem;
    use crate::notify::exit::QueueExit;
    use crate::state::admin_changes::AdminAction;
    use crate::state::parse;
    use crate::tests::play::Play;

    const RECORDED: &[u8] = include_bytes!("../../tests/fixtures/state/1.12/lab/state.json");

    /// Returns a state with a silence and an acknowledged incident.
    fn theirs() -> State {
        parse(RECORDED).unwrap()
    }

    /// Returns whether the state has a silence, and whether an incident is acknowledged.
    fn known(state: &State) -> (bool, bool) {
        let outage = state.cluster.topic(Topic::Outage).unwrap();
        let has_ack = state.cluster.last_ack(Topic::Outage).is_some();
        assert_eq!(
            outage.problems.values().any(Problem::is_acknowledged),
            has_ack
        );
        (!state.cluster.work.silences.is_empty(), has_ack)
    }

    /// While the leader checks the cluster, an administrator ends a silence on another node. The
    /// merged state must contain both changes.
    #[test]
    fn admin_change_does_not_replace_newer_observations() {
        let mut follower = theirs();
        follower.replica.revision = follower.cluster.revision;
        let mut leaders = follower.clone();
        let looked = leaders.cluster.last_evaluated.unwrap() + SignedDuration::from_mins(1);
        leaders.cluster.last_evaluated = Some(looked);
        let key = follower.cluster.work.silences[0].key;
        follower.record_action(AdminAction::EndSilence { key }, looked);
        merge(&mut follower, leaders);
        assert_eq!(follower.cluster.last_evaluated, Some(looked));
        assert_eq!(known(&follower), (false, true));
    }

    /// Returns the leader after a server has accepted the mail that is in flight.
    fn accepted(leader: &Play) -> Play {
        let mail = leader.due().remove(0);
        let exit = QueueExit::Delivered(mail.unconfirmed.unwrap().into());
        let mut leader = leader.clone();
        leader.state.finish_mail(&mail.id, exit, leader.now);
        leader
    }

    /// Merges two copies that have both changed, once in each direction.
    fn merged(play: &Play, other: &State) -> [Play; 2] {
        [(&play.state, other), (other, &play.state)].map(|(own, theirs)| {
            let mut state = own.clone();
            merge(&mut state, theirs.clone());
            play.clone().with(|merged| merged.state = state)
        })
    }

    /// Consul may carry out a write after the leader has stopped waiting for the answer. The shared
    /// state then marks a mail as possibly sent, although the leader saw that it was accepted.
    #[test]
    fn accepted_mail_is_not_repeated_because_of_an_older_copy() {
        let raised = Play::small().down("osd.1").pass("02:14");
        let cleared = raised.clone().told("02:14").up("osd.1").calm("02:20");
        let (alert, all_clear) = (raised.in_flight(), cleared.in_flight());
        let told = accepted(&alert);
        let ended = accepted(&all_clear).pass("02:20");
        for (what, shared, leader) in [
            ("the alert", &alert, told.clone()),
            ("just recovered", &alert, told.up("osd.1")),
            ("the all-clear", &all_clear, ended),
        ] {
            for play in merged(&leader, &shared.state) {
                let play = play.pass("02:21");
                assert_eq!(play.due(), [], "{what}");
                assert_eq!(play.state.dropped_mails, 0, "{what}");
            }
        }
    }

    #[test]
    fn mail_that_one_copy_has_dropped_counts_once() {
        let raised = Play::small().down("osd.1").pass("02:14");
        let dropped = raised.clone().pass("02:15").with(|play| {
            let (mails, revision) = (vec![play.due()[0].id.clone()], play.state.cluster.revision);
            let action = AdminAction::Drop { mails, revision };
            play.state.record_action(action, play.now);
        });
        for other in [raised.clone(), raised.pass("02:16")] {
            for play in merged(&dropped, &other.state) {
                let play = play.pass("02:17");
                assert_eq!((play.due().len(), play.state.dropped_mails), (0, 1));
            }
        }
    }

    /// The network is split, and only one side knows that the recipient may have read about node5.
    #[test]
    fn mail_stays_unconfirmed_if_the_other_copy_has_sent_only_other_mails() {
        let alert = Play::small().down("node5").pass("02:14").in_flight();
        let told = Play::small().down("osd.1").told("02:15");
        let ended = told.clone().up("osd.1").calm("02:20").told("02:20");
        for other in [told, ended.pass("02:21")] {
            for play in merged(&other, &alert.state) {
                assert!(play.due()[0].unconfirmed.is_some());
            }
        }
    }

    /// When a new problem appears, petanotify assumes that the unconfirmed mail was read. Both
    /// copies then record it, but no server has confirmed it.
    #[test]
    fn mail_stays_unconfirmed_if_both_copies_only_assume_that_it_arrived() {
        let alert = Play::small().down("osd.1").pass("02:14").in_flight();
        let worse = alert.down("node5").pass("02:40");
        for play in merged(&worse.clone().down("node4").pass("02:41"), &worse.state) {
            assert!(play.due()[0].unconfirmed.is_some());
        }
    }
}
