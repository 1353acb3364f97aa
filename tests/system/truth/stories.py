"""The stories that are played. A story is a series of events from cluster.py, of which the first is `pools`."""

import random
from typing import NamedTuple

from tests.system.truth.cluster import EMPTY_POOLS, FLAGS, OSDS, OWN_POOL, POOLS

WRITTEN = (
    # There is no place for the missing copies, and then no manager to tell that the pool is blocked.
    "pools ssd3; kill 0; wait; killmgr; kill 1",
    # A harmless failure while another topic is urgent.
    "pools rep3; full; kill 1",
    # There is a place for the missing copies, but no room.
    "pools rep3; backfillfull; kill 1; wait",
    # A new manager knows nothing of the groups that have no OSD left.
    "pools two1; killmgr; kill node1; kill node3; startmgr",
    # The data waits for the host that failed last, and for more OSDs than a few steps could name.
    "pools two1; kill node1; kill node3; follow",
    "pools rep3; kill 0; stop 1,2,3; follow",
    # Every OSD runs, and only a setting blocks the pool.
    "pools rep3; size rep3 5; min_size rep3 5; follow",
    # Pools without data lose copies.
    "pools empty; size empty 2; kill node2",
    # Too few chunks are left, and Ceph cannot mark all of the OSDs out.
    "pools ec21; kill node3; kill node4; wait",
    # Only Ceph's own pool is blocked, which has two of its copies on these OSDs.
    "pools rep4; kill 0,2,4,6",
    # Clients work again while an older failure lasts, and two OSDs return after different times.
    "pools rep3; kill 1; set pause; unset pause; stop 5; heal",
    # A harmless incident follows one that blocked the clients.
    "pools ec21 rep4 ssd2; set pause; follow; stop 4; start 4",
)

# Of a random story, with the `heal` at its end.
FEWEST_EVENTS, MOST_EVENTS = 5, 8


class Written(NamedTuple):
    text: str

    def events(self, _stage, _watcher):
        return (event.strip() for event in self.text.split(";") if event.strip())


class Random(NamedTuple):
    seed: str
    rounds: int

    def events(self, stage, watcher):
        """Each event is chosen when the one before it has been played."""
        dice = random.Random(self.seed)
        pools = {dice.choice(["rep3", "rep3", "ec21"]), *dice.sample(sorted(POOLS), dice.randint(1, 2))}
        yield f"pools {' '.join(sorted(pools))}"
        for _ in range(self.rounds - 1):
            weights = possible_events(dice, stage, watcher.passes[-1].truth)
            # The reader follows a mail only while it describes the cluster.
            if watcher.passes[-1].truth.unread and any(
                each.mails for each in watcher.passes if each.truth is watcher.passes[-1].truth
            ):
                weights["follow"] = 15
            yield dice.choices(list(weights), list(weights.values()))[0]
        yield "heal"


def random_stories(seed, rounds):
    """Stories with so many events in all, not counting `pools`."""
    dice = random.Random(seed)
    while rounds > 0:
        length = min(rounds, dice.randint(FEWEST_EVENTS, MOST_EVENTS))
        yield Random(f"{seed}/{dice.random()}", length)
        rounds -= length


def possible_events(dice, stage, truth):
    """Events that would change something, with their weights."""
    alive = stage.running_osds()
    dead = sorted(set(stage.osds) - set(alive))
    host, end = dice.choice(stage.hosts), dice.choice(["kill", "stop"])
    pool = truth.pools[dice.choice(sorted(set(truth.pools) - {OWN_POOL}))]
    sizes = sorted({2, 3, 4, 5} - {pool.size})
    min_sizes = sorted(set(range(pool.needed, pool.size + 1)) - {pool.min_size})
    events = [
        (f"{end} {dice.choice(alive)}", 10, len(alive) > OSDS / 2),
        (f"{end} {host}", 5, len(alive) > OSDS / 2 + 1 and set(stage.osds_of(host)) & set(alive)),
        (f"start {dice.choice(dead or alive)}", 4, dead),
        (f"start {host}", 4, set(stage.osds_of(host)) & set(dead)),
        (f"out {dice.choice(truth.awaited or alive)}", 2, truth.awaited),
        (f"out {dice.choice(alive)}", 2, True),
        (f"drain {dice.choice(alive)}", 0.7, True),
        (f"set noout {host}", 0.7, True),
        ("wait", 10, truth.awaited),
        ("hour", 2, truth.down and not truth.awaited),
        *((f"set {flag}", 1.2, flag not in truth.flags) for flag in FLAGS),
        *((f"unset {flag}", 4, flag in truth.flags) for flag in FLAGS),
        (f"quota {pool.name}", 1.3, truth.has_manager and not pool.has_quota and pool.name not in EMPTY_POOLS),
        (f"unquota {pool.name}", 4, truth.has_manager and pool.has_quota),
        (dice.choice(["full", "backfillfull"]), 2, truth.has_manager and not stage.fullness),
        ("unfull", 4, stage.fullness),
        ("killmgr", 1, truth.has_manager),
        ("startmgr", 5, not truth.has_manager),
        (f"size {pool.name} {dice.choice(sizes)}", 1.5, pool.needed == 1),
        (f"min_size {pool.name} {dice.choice(min_sizes)}", 1.5, True),
    ]
    return {event: weight for event, weight, is_possible in events if is_possible}
