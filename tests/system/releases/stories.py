"""Makes a story from a seed: a cluster, its recipients, and episodes of faults with calm between them.

Health codes, kinds of faults, services and values are dealt like cards, so that each round of
stories plays all of them.
"""

import dataclasses
import itertools
import random
from collections.abc import Callable
from dataclasses import dataclass

from . import faults, health, recipients
from .world import NODES, OSDS, OTHER_FSID, World

# The seeds from 0 to 35 are one round, those from 36 to 71 the next. It ends with the stories of nights.py.
ROUND = 36
DAYS, NIGHTS = range(24), range(24, ROUND)

# The places in a round at which the stories have three nodes, Consul, and librados.
WITH_THREE_NODES = DAYS[::6]
WITH_CONSUL = DAYS[::2]
WITH_LIBRARY = (2, 11)
# Health codes are most of the work, which three nodes would triple.
WITH_ONE_NODE = [place for place in DAYS if place not in WITH_THREE_NODES]

# A check in every minute would take too long. These are the minutes after a fault has begun, and
# after it has ended, in which checks run.
AFTER_BEGIN = (0, 1, 2)
AFTER_END = (0, 4)
# Just after each delay in man/alerts.md. A check runs at the last of these that a fault reaches, and
# at some of the others.
AFTER_DELAYS = (6, 16, 31, 61, 361, 1441)
# What came and went is over after an hour.
CALM = 65

# The minutes until a fault returns: while it rests, after its all-clear, and after days.
PAUSES = (2, 30, 2 * 1440, 2 * 1440)

SETTINGS = {
    "notify.remind_every": ["1h", "24h"],
    "notify.recovery": [False],
    "notify.blind_after": ["1m", "15m"],
    "notify.flapping.enabled": [False],
    "notify.report": ["tue 08:00"],
    "checks.health.level": ["warn"],
    "checks.health.hold_passes": [1, 2],
    "checks.osds.hold_passes": [2],
    "checks.nodes.hold": ["5m"],
    "checks.capacity.warn_percent": [50, "70%"],
    "mail.language": ["de", "zh"],
    "mail.html": [False],
}

# Settings that are only read. A release that accepts a value binds the next one.
DURATION_KEYS = [
    "checks.osds.host_grace",
    "checks.osds.return_grace",
    "checks.osds.hold",
    "checks.osds.hold_while_noout",
    "checks.nodes.hold",
    "checks.health.hold",
    "notify.remind_every",
    "notify.blind_after",
    "ceph.timeout",
    "consul.timeout",
    "smtp.timeout",
    "fallback.after",
    "heartbeat.timeout",
]
VALUES = [
    *itertools.product(DURATION_KEYS, ["1.5h", "1h30", "45 min", "2 Days", "500ms", "off", "0s", 90]),
    *itertools.product(["checks.osds.hold_passes", "smtp.max_attempts"], ["3", 3.0, 0, 100_000]),
    *itertools.product(["checks.capacity.warn_percent", "checks.capacity.clear_margin_percent"], ["7 %", "7,5", 0.7]),
    *itertools.product(["notify.recovery", "mail.html"], ["yes", "off", 0, "False"]),
    *itertools.product(["mail.language"], ["de_AT.UTF-8", "zh-Hans", "EN"]),
    *itertools.product(["checks.health.ignore"], ["OSDMAP_FLAGS", "a, b", ["slow_ops"]]),
    *itertools.product(["checks.health.level"], ["warning", "HEALTH_WARN"]),
    *itertools.product(["ceph.via", "ha.mode"], ["Auto", "cli", False]),
]

# The commands that scripts read. They run at the end of a story.
REPORTS = [("history",), ("queue", "list"), ("silence", "list"), ("config", "show"), ("check", "--dry-run")]

# Machines without OSDs, and other spellings of one that has some.
MACHINES = ["mds1", "backup-host", f"{NODES[3]}.example.org", NODES[3].upper()]


@dataclass
class Change:
    """Changes the world from the minute `begin` on, but is nothing to report."""

    label: str
    apply: Callable
    begin: int
    end: float = float("inf")


class Story:
    """`accepts` takes settings and recipients, and returns whether the old program knows them."""

    def __init__(self, seed, accepts):
        self.seed = seed
        self._chance = random.Random(seed)
        self.faults, self.changes = [], []
        # The minute and the arguments of each command. It runs before the checks of that minute.
        self.commands = []
        # The minutes with a check, and those in which the status is compared, too.
        self.minutes, self.looks = {0, 1}, set()
        self._invent(accepts)

    def _invent(self, accepts):
        seed, chance = self.seed, self._chance
        self.nodes = NODES[: 3 if seed % ROUND in WITH_THREE_NODES else 1]
        self.has_consul = seed % ROUND in WITH_CONSUL
        self.has_library = seed % ROUND in WITH_LIBRARY
        self.reports = self._deal(REPORTS * 4)
        self.values = self._deal(VALUES)
        self.settings = {key: chance.choice(values) for key, values in SETTINGS.items() if chance.random() < 0.12}
        self.settings = {key: value for key, value in self.settings.items() if accepts({key: value}, [])}
        if chance.random() < 0.5:
            self.settings["cluster.name"] = "lab"
        further = [*self._deal(recipients.SERVICES), *([recipients.own_receiver(chance)] if seed % 3 == 1 else [])]
        self.recipients = [*recipients.EVERYBODY, *(it for it in further if accepts({}, [it]))]

        mailed = self._deal([it for it in health.ROWS if it.is_mailed], WITH_ONE_NODE)
        quiet = self._deal([it for it in health.ROWS if not it.is_mailed], WITH_ONE_NODE)
        kinds = self._deal(faults.OF_CEPH, WITH_ONE_NODE) + self._deal(faults.OF_CONSUL * 2, WITH_CONSUL)
        if len(self.nodes) > 1 or self.has_library:
            kinds.append(faults.osds_fail)
        episodes = [(self._health_episode, row) for row in mailed] + [(self._outage_episode, it) for it in kinds]
        episodes += [(self._quiet_episode, quiet)] if quiet else []
        chance.shuffle(episodes)
        if chance.random() < 0.3:
            self._disturb(0)
        for play, subject in episodes:
            known = len(self.faults)
            play(subject, max(self.minutes) + chance.choice([CALM, 130, 700]))
            if len(self.faults) > known + 1:
                self.minutes.add(max(self.minutes) + CALM)
        self.minutes.add(max(self.minutes) + CALM)
        self.looks.add(max(self.minutes))

    def _deal(self, cards, places=DAYS):
        """Returns this story's share of the cards, which go to the stories at these places of its round."""
        number, place = divmod(self.seed, ROUND)
        chance = random.Random(f"{number} {len(cards)}")
        cards, places = chance.sample(cards, len(cards)), chance.sample(places, len(places))
        return cards[places.index(place) :: len(places)] if place in places else []

    def _add(self, fault, begin, length=None):
        fault = dataclasses.replace(fault, begin=begin, end=begin + (length or self._chance.choice(fault.lengths)))
        self.faults.append(fault)
        during = [begin + after for after in AFTER_BEGIN + AFTER_DELAYS if fault.lasts(begin + after)]
        some = [minute for minute in during if self._chance.random() < 0.25]
        self.minutes.update(during[: len(AFTER_BEGIN)], some, during[-1:], (fault.end + it for it in AFTER_END))
        if self._chance.random() < 0.5:
            self.looks.add(during[-1])
        return fault

    def _health_episode(self, row, begin):
        daemon = self._chance.choice(OSDS)
        fault = self._add(faults.ceph_reports(row, daemon), begin)
        if self._chance.random() < (0.5 if row.names_daemon else 0.1):
            again = faults.ceph_reports(row, daemon + self._chance.choice([0, 1, 1, 1]))
            self._add(again, fault.end + self._chance.choice(PAUSES))

    def _quiet_episode(self, rows, begin):
        """Health checks that should get no mail come together, to save checks."""
        for row in {row.code: row for row in rows}.values():
            self._add(faults.ceph_reports(row, self._chance.choice(OSDS)), begin, 70)

    def _outage_episode(self, kind, begin):
        chance = self._chance
        first = self._add(kind(chance), begin)
        # A fault of delivery shows only when there is something to deliver.
        if first.check == "blind" or chance.random() < 0.5:
            kinds = [faults.osds_fail, faults.node_fails] if self.has_consul else [faults.osds_fail]
            second = self._add(chance.choice(kinds)(chance), begin + chance.choice([0, 1, 6]))
        else:
            second = first
        if chance.random() < 0.4:
            self._silence(chance.choice([first, second]))
        if chance.random() < 0.15:
            self.commands.append((first.begin + 2, ("ack", "--why", "known")))
            self.minutes.add(first.begin + 2)
        if chance.random() < 0.6:
            self._disturb(second.begin + chance.choice([1, 2]))
        if self.has_library and not any(it.label == "librados hangs" for it in self.changes):
            self._hang_library(second.begin)
        if chance.random() < 0.3:
            for _ in range(chance.choice([1, 2])):
                again = chance.choice([first, kind(chance)])
                self._add(again, max(it.end for it in self.faults) + chance.choice(PAUSES), chance.choice([2, 8]))

    def _silence(self, fault):
        chance = self._chance
        check = ("--check", "nodes" if fault.check == "blind" else fault.check)
        target = chance.choice([fault.silence or check, check, ("--node", chance.choice(MACHINES))])
        self.commands.append((fault.begin, ("silence", "add", "--for", chance.choice(["5m", "2h"]), *target)))

    def _hang_library(self, begin):
        def apply(world):
            world.library_hangs = True
            # Each check waits this long in real time.
            world.settings["ceph.timeout"] = "4s"

        self.changes.append(Change("librados hangs", apply, begin, begin + 3))
        self.minutes.update(range(begin, begin + 4))

    def _disturb(self, minute):
        """Adds some of the things that happen while an administrator works on the configuration."""
        chance = self._chance
        file, name = f"new-{minute}.toml", f"prod{minute}"
        added = recipients.Recipient(f"added{minute}")

        def try_other_cluster(world):
            world.fsid, world.config_file, world.settings["cluster.name"] = OTHER_FSID, "trial.toml", "staging"

        for_good = {
            "new configuration file": lambda world: setattr(world, "config_file", file),
            "new name": lambda world: world.settings.update({"cluster.name": name}),
            "new recipient": lambda world: world.recipients.append(added),
        }
        for_one_check = {
            "Ceph is silent for one check": lambda world: setattr(world, "ceph_error", "[errno 13] permission denied"),
            "one check reaches another cluster": lambda world: setattr(world, "fsid", OTHER_FSID),
            "a trial checks another cluster": try_other_cluster,
        }
        # A silence that must outlast the change. It covers nothing that fails.
        if minute:
            self.commands.append((minute - 1, ("silence", "add", "--for", "30d", "--osd", "99")))
        self.changes += [Change(label, apply, minute) for label, apply in for_good.items() if chance.random() < 0.6]
        label = chance.choice(list(for_one_check))
        self.changes.append(Change(label, for_one_check[label], minute, minute + 1))
        self.minutes.update(range(max(minute - 1, 0), minute + 3))

    def world(self, minute):
        world = World(minute, dict(self.settings), list(self.recipients))
        for fault in self.faults:
            if fault.lasts(minute):
                fault.apply(world, fault.begin)
        for change in self.changes:
            if change.begin <= minute < change.end:
                change.apply(world)
        return world

    def __str__(self):
        events = [(it.begin, f"to {it.end}: {it.label}") for it in self.faults]
        events += [(it.begin, it.label) for it in self.changes]
        events += [(minute, " ".join(arguments)) for minute, arguments in self.commands]
        lines = [
            f"{len(self.nodes)} node(s), Consul: {self.has_consul}, librados: {self.has_library}, {self.settings}",
            *(f"recipient {it}" for it in self.recipients if it not in recipients.EVERYBODY),
            *(f"minute {minute} {what}" for minute, what in sorted(events)),
        ]
        return "\n".join(lines)
