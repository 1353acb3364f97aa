"""Finds out what is so: a real client reads and writes, and each primary OSD tells which copies are complete."""

import re
import time
from collections import Counter
from dataclasses import dataclass
from typing import NamedTuple

from tests.system.parts.processes import PartFailed
from tests.system.truth.cluster import DATA_CHUNKS, EMPTY_POOLS, OWN_POOL, awaited_osds, flags_of, is_full

# So long nothing must change. Ceph's figures take a second for each step from an OSD by the manager to the monitor.
QUIET_S, PATIENT_QUIET_S = 2.5, 10
# A state that should be passing is taken as it is after this time.
STUCK_S = 45
SETTLE_LIMIT_S = 300

# A request that takes longer counts as blocked. A slow machine is no blocked client, so the next limit is tried unless
# the state of the cluster explains the failure.
PROBE_LIMITS_S = (1, 5, 30)

ERASURE_CODED = 3


class Disturbed(Exception):
    """The cluster did not hold still, so that no claim about it can be judged."""


class Group(NamedTuple):
    # None if no OSD has the group.
    state: str
    # The complete copies, or different chunks, on OSDs that are up.
    copies: int = 0
    unfound: int = 0

    def is_serving(self):
        return "active" in (self.state or "").split("+") and not self.unfound


class View(NamedTuple):
    """What `ceph status` shows. It serves only to notice changes."""

    epoch: int
    states: dict
    health: list
    objects: list


@dataclass(frozen=True)
class Pool:
    name: str
    size: int
    min_size: int
    # How many copies or chunks hold the data.
    needed: int
    has_quota: bool
    is_full: bool
    groups: tuple
    # In how many groups the client failed.
    unread: int
    unwritten: int

    @property
    def is_empty(self):
        return self.name in EMPTY_POOLS

    @property
    def is_blocked(self):
        return bool(self.unread or self.unwritten)

    @property
    def is_out_of_reach(self):
        """Whether it is blocked by more than a lack of room."""
        return bool(self.unread or (self.unwritten and not self.is_full))

    @property
    def left(self):
        """The copies of its worst group."""
        return min(self.size, *(group.copies for group in self.groups))

    @property
    def lacks_copies(self):
        return self.left < self.size

    @property
    def stranded(self):
        """How many groups have no usable copy."""
        return sum(group.copies < self.needed and not group.unfound for group in self.groups)

    @property
    def unfound(self):
        return sum(group.unfound for group in self.groups)

    def __str__(self):
        counts = {name: getattr(self, name) for name in ("unread", "unwritten", "stranded", "unfound")}
        notes = [f"{count} {name}" for name, count in counts.items() if count] + ["full"] * self.is_full
        return ", ".join([f"{self.name} has {self.left} of {self.size} (min_size {self.min_size})", *notes])


@dataclass(frozen=True)
class Truth:
    pools: dict
    flags: frozenset
    has_manager: bool
    down: list
    awaited: list
    stops: dict
    view: View

    def names(self, condition):
        """The pools for which the condition holds."""
        return {name for name, pool in self.pools.items() if condition(pool)}

    @property
    def blocked(self):
        """The pools whose clients cannot read or cannot write. Ceph's own pool has no clients."""
        return self.names(lambda pool: pool.is_blocked) - {OWN_POOL}

    @property
    def unread(self):
        return self.names(lambda pool: pool.unread) - {OWN_POOL}

    @property
    def out_of_reach(self):
        return self.names(lambda pool: pool.is_out_of_reach) - {OWN_POOL}

    @property
    def undersized(self):
        """The pools that lack copies, even if they hold nothing."""
        return self.names(lambda pool: pool.lacks_copies)

    @property
    def degraded(self):
        """The pools that lack copies of data."""
        return self.undersized - set(EMPTY_POOLS)

    def __str__(self):
        states = Counter(group.state for pool in self.pools.values() for group in pool.groups)
        notes = [f"down {self.down}, of which in {self.awaited}"] * bool(self.down) + sorted(self.flags)
        notes += ["no manager"] * (not self.has_manager)
        return "; ".join([*map(str, self.pools.values()), *notes, str(dict(states)), str(self.view.health)])


def measure(stage, is_patient=False):
    """The truth, once the cluster is at rest. Raises Disturbed if it finds none."""
    for _ in range(4):
        osdmap, groups, view = settle(stage, PATIENT_QUIET_S if is_patient else QUIET_S)
        unread, unwritten = probe(stage, osdmap, groups, is_patient)
        # The client's requests can make Ceph recover an object.
        if look(stage)[1] == view:
            break
    else:
        raise Disturbed(f"the cluster changes whenever a client uses it: {view}")

    def pool_of(entry):
        ids = group_ids(entry)
        return Pool(
            name=entry["pool_name"],
            size=entry["size"],
            min_size=entry["min_size"],
            needed=DATA_CHUNKS if entry["type"] == ERASURE_CODED else 1,
            has_quota=bool(entry["quota_max_objects"]),
            is_full=is_full(entry),
            groups=tuple(groups[group] for group in ids),
            unread=len(unread.intersection(ids)),
            unwritten=len(unwritten.intersection(ids)),
        )

    return Truth(
        pools={entry["pool_name"]: pool_of(entry) for entry in osdmap["pools"]},
        flags=flags_of(osdmap),
        has_manager=stage.has_manager(),
        down=[osd["osd"] for osd in osdmap["osds"] if not osd["up"]],
        awaited=awaited_osds(osdmap),
        stops=dict(stage.stops),
        view=view,
    )


def confirm(stage, truth):
    """Measures again, with patience. Raises Disturbed unless that gives the same truth."""
    again = measure(stage, is_patient=True)
    if again != truth:
        raise Disturbed(f"first: {truth}\nthen:  {again}")


def look(stage):
    """The OSD map and the View. The latter is None while the monitor lags behind the events."""
    osdmap, status = stage.osdmap(), stage.json("status")
    if not stage.has_noticed(osdmap, status):
        return osdmap, None
    figures = status["pgmap"]
    return osdmap, View(
        epoch=osdmap["epoch"],
        states={state["state_name"]: state["count"] for state in figures.get("pgs_by_state", [])},
        health=sorted(status["health"]["checks"]),
        objects=[figures.get(f"{which}_objects") for which in ("num", "degraded", "misplaced", "unfound")],
    )


def settle(stage, quiet_s):
    """Waits until the groups rest and `ceph status` has caught up with them. Returns the map, the groups and the View."""
    begun = changed = time.monotonic()
    view = groups = None
    while time.monotonic() < begun + SETTLE_LIMIT_S:
        before = view
        osdmap, view = look(stage)
        if view is None or view != before:
            changed = time.monotonic()
        rested = time.monotonic() - changed
        if rested > quiet_s:
            groups = query(stage, osdmap)
            if groups and (rested > STUCK_S or is_at_rest(groups, osdmap, view, stage.has_manager())):
                return osdmap, groups, view
        time.sleep(0.25)
    raise Disturbed(f"no rest within {SETTLE_LIMIT_S} s: {view} {groups}")


def is_at_rest(groups, osdmap, view, has_manager):
    states = Counter(group.state for group in groups.values() if group.state)
    passing = r"peering|activating|creating|laggy|\+wait"
    if not flags_of(osdmap) & {"norecover", "nobackfill"}:
        passing += "|recovering|backfilling"
    if any(re.search(passing, state) for state in states):
        return False
    if not has_manager:
        return True
    # Without a primary, a group keeps its last state with the mark `stale`, or is `unknown` to a new manager.
    reported = {state: count for state, count in view.states.items() if not re.search("stale|unknown", state)}
    is_unavailable = not all(group.state and "active" in group.state.split("+") for group in groups.values())
    return reported == states and is_unavailable == ("PG_AVAILABILITY" in view.health)


def group_ids(pool):
    return [f"{pool['pool']}.{number:x}" for number in range(pool["pg_num"])]


def query(stage, osdmap):
    """The Group for each id, or None if an OSD does not answer."""
    up = {osd["osd"] for osd in osdmap["osds"] if osd["up"]}
    try:
        return {
            group: read_group(answer, up, pool["type"] == ERASURE_CODED)
            for pool in osdmap["pools"]
            for group, answer in stage.client.does("query", group_ids(pool)).items()
        }
    except PartFailed:
        return None


def read_group(answer, up, is_coded):
    """Makes a Group of the answer to `ceph pg … query`."""
    if answer is None:
        return Group(None)
    words, info = set(answer["state"].split("+")), answer["info"]
    sums, whole = info["stats"]["stat_sum"], info["stats"]["avail_no_missing"]
    if not words & {"active", "peered"}:
        return Group(answer["state"], 0, sums["num_objects_unfound"])
    # An OSD in `acting` may lack objects. Ceph keeps the list of those that lack none only while copies are missing.
    if not (("degraded" in words and whole) or sums["num_objects_missing_on_primary"]):
        whole = answer["acting"]
    holders = {str(holder) for holder in whole}
    if not is_coded:
        # A complete copy counts even if the group no longer uses it.
        holders |= {
            peer["peer"]
            for peer in answer["peer_info"]
            if peer["last_backfill"] == "MAX"
            and peer["last_complete"] == peer["last_update"] == info["last_update"] != "0'0"
        }
    # `3(1)` is chunk 1 on osd.3.
    places = [holder.partition("(") for holder in holders]
    copies = {chunk or osd for osd, _, chunk in places if int(osd) in up}
    return Group(answer["state"], len(copies), sums["num_objects_unfound"])


def probe(stage, osdmap, groups, is_patient):
    """The groups that a client cannot read, and those that it cannot write."""
    is_paused = "pause" in flags_of(osdmap)
    stopped = {name for name, group in groups.items() if is_paused or not group.is_serving()}
    full = {group for pool in osdmap["pools"] if is_full(pool) for group in group_ids(pool)}
    for limit_s in PROBE_LIMITS_S[1:] if is_patient else PROBE_LIMITS_S:
        unread, unwritten = map(set, stage.client.does("probe", osdmap["pools"], EMPTY_POOLS, limit_s))
        if unread <= stopped and unwritten <= stopped | full:
            break
    return unread, unwritten
