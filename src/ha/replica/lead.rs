//! Takes, keeps and offers the lead, by the rules of [`election`](crate::ha::election).

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use jiff::Timestamp;

use super::store::SharedStore;
use super::{pull, write};
use crate::ha::election::{
    ConsulAccess, MEMBER_REFRESH, NodeView, Role, has_peers, hears_others, was_away,
};
use crate::monitor::age;
use crate::state::State;
use crate::state::replica::{Leader, MonitorLoss, Replica};

/// After this many consecutive passes in which the leader could neither check the cluster nor send
/// mail, another node may take over.
const MAX_FAILED_PASSES: u32 = 3;

/// If two passes of this node are less than this apart, the leader may not have run in between,
/// because it runs only once a minute. So if the leader has done nothing meanwhile, that does not
/// mean that it is dead.
const MIN_PASS_GAP: Duration = Duration::from_secs(30);

/// Returns whether this node was the leader in the last pass and could share the results of that
/// pass.
pub(crate) fn was_leader(state: &State) -> bool {
    let leader = state.leader.as_ref();
    state.replica.unshared_passes == 0
        && leader.is_some_and(|leader| leader.node == state.replica.me)
}

/// Like [`elect_with_probe`], for a node that reaches the monitors.
pub fn elect(store: &impl SharedStore, state: &mut State, now: Timestamp) -> Role {
    elect_with_probe(store, state, now, |_| true)
}

/// Starts a pass: reads the shared state, and decides which node sends the mail. Calls
/// `reaches_monitors` only before this node takes the lead from a leader that is at work.
pub(crate) fn elect_with_probe(
    store: &impl SharedStore,
    state: &mut State,
    now: Timestamp,
    reaches_monitors: impl FnOnce(&State) -> bool,
) -> Role {
    if let Some(me) = store.own_name() {
        state.replica.me = me;
    }
    state.replica.is_overtaken = false;
    let me = state.replica.me.clone();
    if me.is_empty() {
        // Without a name, the other nodes could not identify this one. So share nothing, and send
        // mail independently of the other nodes.
        return Role::Leader;
    }
    let mut access = pull(store, state);
    let leader = state.leader.clone().unwrap_or_default();
    let is_mine = leader.node == me;
    let is_led = !is_mine && leader.beat != state.replica.beat;
    if access == ConsulAccess::Quorum && state.replica.is_refused && !is_led {
        write(store, state);
        if state.replica.is_refused {
            access = ConsulAccess::Gossip;
        }
    }
    let (mut role, needs_monitors) = choose_role(store, state, access, now);
    if needs_monitors && !matches!(role, Role::Follow(_)) && !reaches_monitors(state) {
        confirm_monitor_loss(state);
        role = Role::Follow(Some(leader.node.clone()));
    }
    record_consul_access(&mut state.replica, access, now);
    let leads = access == ConsulAccess::Quorum && !matches!(role, Role::Follow(_));
    let claim = Leader {
        node: me.clone(),
        beat: leader.beat.saturating_add(1),
        // An offer because of the monitors must end before this pass can find anything.
        yields: is_mine && leader.yields && leader.monitor_loss.is_none(),
        monitor_loss: None,
    };
    state.replica.claim = leads.then_some((claim, leader.node));
    refresh_membership(state, &me, now);
    if leads && !is_mine {
        let revision = state.cluster.revision;
        if !take_lead(store, state, leader.yields) {
            return Role::Follow(state.leader.as_ref().map(|other| other.node.clone()));
        }
        // The leader has made a pass during the probe, and may be sending its mails.
        if needs_monitors && state.cluster.revision != revision {
            role = Role::Wait;
        }
    }
    match role {
        Role::Leader => {
            state.correct_times_of_last_leader(now);
            // This pass checks the cluster, so it must share its results afterwards.
            state.replica.is_ahead = true;
        }
        Role::Wait | Role::Follow(_) => state.replica.claim = None,
    }
    role
}

fn confirm_monitor_loss(state: &mut State) {
    if let Some(leader) = &mut state.leader
        && leader.monitor_loss == Some(MonitorLoss::Unconfirmed)
    {
        leader.monitor_loss = Some(MonitorLoss::Confirmed);
        state.replica.is_ahead = true;
    }
}

/// Returns whether this node leads, reached no monitor in its last pass, and no other node has
/// tried since.
pub(crate) fn awaits_confirmation(state: &State) -> bool {
    let loss = state.leader.as_ref().and_then(|it| it.monitor_loss);
    state.replica.claim.is_some() && loss == Some(MonitorLoss::Unconfirmed)
}

fn record_consul_access(replica: &mut Replica, access: ConsulAccess, now: Timestamp) {
    if access == ConsulAccess::Quorum {
        replica.interval = replica
            .last_quorum
            .map_or(0, |then| age(then, now).as_secs());
        replica.unshared_passes = 0;
    } else {
        replica.unshared_passes = replica.unshared_passes.saturating_add(1);
    }
    if matches!(
        access,
        ConsulAccess::Quorum | ConsulAccess::NewerStateFormat
    ) {
        replica.last_quorum = Some(now);
    }
}

/// Takes the lead from another node. Returns `false` if a third node was faster.
fn take_lead(store: &impl SharedStore, state: &mut State, is_yielded: bool) -> bool {
    if is_yielded {
        // The previous leader could not send mail, but this node may be able to. So try all queued
        // mails again.
        state.queue.reset_pauses();
    }
    write(store, state);
    state.replica.is_overtaken = false;
    state.replica.claim.is_some()
}

/// Records in the shared state that this node runs petanotify. Renews an existing record only once
/// an hour.
fn refresh_membership(state: &mut State, me: &str, now: Timestamp) {
    let renewed = state.members.get(me);
    if renewed.is_none_or(|renewed| age(*renewed, now) >= MEMBER_REFRESH) {
        state.members.insert(me.to_owned(), now);
        state.replica.is_ahead = true;
    }
}

/// Asks Consul which nodes are alive and which one leads PetaSAN. Returns what this node does in
/// this pass, and whether it [needs the monitors](NodeView::needs_monitors_to_lead) to lead.
fn choose_role(
    store: &impl SharedStore,
    state: &mut State,
    reach: ConsulAccess,
    now: Timestamp,
) -> (Role, bool) {
    let replica = &mut state.replica;
    let leader = state.leader.clone().unwrap_or_default();
    let is_mine = leader.node == replica.me;
    let knows_others = state.members.keys().any(|member| *member != replica.me);
    // Other nodes may have joined since this one last read the shared state. They know of it, and
    // take it for dead unless they get its events.
    let may_be_known = knows_others || replica.last_quorum.is_some();
    if may_be_known && matches!(reach, ConsulAccess::Gossip | ConsulAccess::NewerStateFormat) {
        if replica.failed_passes < MAX_FAILED_PASSES {
            store.send_presence(&replica.me);
        }
        record_presence(replica, store.received_presence());
    }
    let is_alone = !knows_others && !hears_others(replica);
    let mut living = BTreeSet::new();
    let mut petasans = None;
    let leads_on = reach == ConsulAccess::Quorum && is_mine && !was_away(replica, now);
    if !is_alone && reach != ConsulAccess::AgentDown && !leads_on {
        living = store.live_nodes();
        petasans = store
            .petasan_leader()
            .filter(|_| reach == ConsulAccess::Quorum);
    }
    // Count the passes in which the leader's `beat` stays the same, because a leader that is alive
    // increases it in every pass. Usually, only the other nodes count. But if a later release has
    // written the shared state, the leader can't increase its `beat`. Then the leader counts, too,
    // to notice when the other nodes assume that it is dead.
    let is_watched =
        reach == ConsulAccess::NewerStateFormat || (reach == ConsulAccess::Quorum && !is_mine);
    // An administrator may run several checks within seconds. The leader may have had no pass in
    // between, so do not count these checks.
    let is_soon = replica
        .last_quorum
        .is_some_and(|last| age(last, now) < MIN_PASS_GAP);
    replica.stale_beats = if leader.beat == replica.beat && is_watched {
        replica.stale_beats.saturating_add(u32::from(!is_soon))
    } else {
        0
    };
    replica.beat = leader.beat;
    let view = NodeView {
        own_name: &replica.me,
        access: reach,
        leader: state.leader.as_ref(),
        members: &state.members,
        live_nodes: &living,
        petasan_leader: petasans.as_deref(),
        replica,
        now,
    };
    (view.role(), view.needs_monitors_to_lead())
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PassResult {
    Worked,
    /// The leader could neither check the cluster nor send mail.
    Failed,
    /// It failed because no monitor answers, and no mail says so yet. A node that reaches one
    /// should take over.
    LostMonitors(MonitorLoss),
}

/// Ends the pass of a leader. Offers the lead to other nodes after `MAX_FAILED_PASSES` failed
/// passes in a row, and at once if it has lost the monitors.
pub fn record_pass_result(state: &mut State, result: PassResult, now: Timestamp) {
    let has_others = has_peers(&state.members, &state.replica.me, now);
    let replica = &mut state.replica;
    if replica.me.is_empty() {
        // Without a name, this node shares nothing, so it can't be the leader.
        return;
    }
    replica.failed_passes = match result {
        PassResult::Worked => 0,
        PassResult::Failed | PassResult::LostMonitors(_) => replica.failed_passes.saturating_add(1),
    };
    if let Some((leader, _)) = &mut replica.claim {
        let gives_up = replica.failed_passes >= MAX_FAILED_PASSES;
        // One failed pass must not bar this node: a few short failures of the monitors would leave
        // nobody to take over from a leader that is cut off.
        if gives_up && (!leader.yields || replica.failed_passes == MAX_FAILED_PASSES) {
            replica.yielded = Some(now);
        }
        leader.monitor_loss = match result {
            PassResult::LostMonitors(loss) if has_others && !gives_up => Some(loss),
            _ => None,
        };
        if leader.monitor_loss.is_some() {
            replica.lost_monitors = Some(now);
        }
        leader.yields = gives_up || leader.monitor_loss.is_some();
    }
}

fn record_presence(replica: &mut Replica, calls: Vec<(String, String)>) {
    for (_, passes) in replica.heard.values_mut() {
        *passes = passes.saturating_add(1);
    }
    // A node may have sent several events. Only its last one counts.
    for (node, id) in BTreeMap::from_iter(calls) {
        let is_new = replica.heard.get(&node).is_none_or(|(last, _)| *last != id);
        if is_new {
            replica.heard.insert(node, (id, 0));
        }
    }
}

#[cfg(test)]
mod tests {
    use jiff::SignedDuration;

    use super::*;

    /// What node2 finds in Consul: the shared state, and the live nodes. The first leads PetaSAN.
    struct Store(State, &'static [&'static str]);

    impl SharedStore for Store {
        fn own_name(&self) -> Option<String> {
            Some("node2".to_owned())
        }
        fn read(&self, _: bool) -> Result<Option<(State, u64)>, ConsulAccess> {
            Ok(Some((self.0.clone(), 1)))
        }
        fn write(&self, _: &State, index: u64) -> Result<Option<u64>, ConsulAccess> {
            Ok(Some(index))
        }
        fn live_nodes(&self) -> BTreeSet<String> {
            self.1.iter().map(ToString::to_string).collect()
        }
        fn petasan_leader(&self) -> Option<String> {
            self.1.first().map(ToString::to_string)
        }
        fn send_presence(&self, _: &str) {}
        fn received_presence(&self) -> Vec<(String, String)> {
            Vec::new()
        }
    }

    #[test]
    fn node_whose_clock_is_behind_corrects_the_shared_times_only_once_it_leads() {
        let now = Timestamp::constant(1_800_000_000, 0);
        let ahead = now + SignedDuration::from_mins(50);
        let mut shared = State {
            members: [("node1".to_owned(), ahead)].into(),
            leader: Some(Leader {
                node: "node1".to_owned(),
                beat: 1,
                ..Leader::default()
            }),
            ..State::default()
        };
        shared.cluster.last_evaluated = Some(ahead);
        let mut state = State::default();
        let role = elect(&Store(shared.clone(), &["node1", "node2"]), &mut state, now);
        assert_eq!(role, Role::Follow(Some("node1".to_owned())));
        assert_eq!(state.cluster.last_evaluated, Some(ahead));

        let store = Store(shared, &["node2"]);
        assert!((0..2).any(|_| elect(&store, &mut state, now) == Role::Leader));
        assert_eq!(state.cluster.last_evaluated, Some(now));
    }

    #[test]
    fn leader_that_has_missed_passes_waits_only_for_live_nodes() {
        let now = Timestamp::constant(1_800_000_000, 0);
        let shared = State {
            members: ["node1", "node2"].map(|it| (it.to_owned(), now)).into(),
            leader: Some(Leader {
                node: "node2".to_owned(),
                ..Leader::default()
            }),
            ..State::default()
        };
        for (live, unshared_passes, role) in [
            (&["node2"][..], 0, Role::Leader),
            (&["node2", "node1"], 0, Role::Wait),
            // After a split network, Consul may still call the other side dead.
            (&["node2"], 15, Role::Wait),
        ] {
            let replica = Replica {
                last_quorum: Some(now - SignedDuration::from_mins(15)),
                interval: 60,
                unshared_passes,
                ..Replica::default()
            };
            let mut state = State {
                replica,
                ..State::default()
            };
            assert_eq!(elect(&Store(shared.clone(), live), &mut state, now), role);
        }
    }

    #[test]
    fn leader_that_loses_the_monitors_once_may_soon_lead_again() {
        let now = Timestamp::constant(1_800_000_000, 0);
        let mut state = State {
            members: ["node1", "node2"].map(|it| (it.to_owned(), now)).into(),
            ..State::default()
        };
        state.replica.me = "node1".to_owned();
        state.replica.claim = Some((Leader::default(), String::new()));
        let results = [
            PassResult::LostMonitors(MonitorLoss::Unconfirmed),
            PassResult::Failed,
            PassResult::Failed,
        ];
        let seen = results.map(|result| {
            record_pass_result(&mut state, result, now);
            let yields = state.replica.claim.as_ref().is_some_and(|it| it.0.yields);
            (yields, state.replica.yielded.is_some())
        });
        assert_eq!(seen, [(true, false), (false, false), (true, true)]);
    }
}
