"""The judges of truth/. Here the truth is not measured, but taken from the placement groups of the stand-in."""

import re
import unittest
from dataclasses import replace
from datetime import UTC, datetime
from types import SimpleNamespace

from tests.system.parts.ceph_standin import CephStandIn, all_answers
from tests.system.parts.outage import Cause
from tests.system.parts.processes import private_folder
from tests.system.truth.claims import COMFORT, MISSING, WRONG
from tests.system.truth.judges import ALERT_PASS, RELIEF_PASS
from tests.system.truth.oracle import Group, Pool, Truth
from tests.system.truth.player import Player
from tests.system.truth.watcher import Mail

HOSTS, OSDS_PER_HOST = 4, 2

# The verb of each event, and the OSDs that are down after it. Two OSDs of different hosts block clients.
STORIES = [
    [("pools", []), ("kill", [0]), ("kill", [0, 2]), ("start", [0]), ("heal", [])],
    [("pools", []), ("kill", [3, 5]), ("heal", [])],
    [("pools", []), ("kill", [6, 7]), ("heal", [])],
]


def truth_of(answers, down):
    pools = {}
    for entry in answers["osd dump"]["pools"]:
        own = [it for it in answers["pg dump pgs_brief"]["pg_stats"] if it["pgid"].startswith(f"{entry['pool']}.")]
        groups = tuple(Group(it["state"], len(it["acting"])) for it in own)
        name, blocked = entry["pool_name"], sum(not it.is_serving() for it in groups)
        plain = {"needed": 1, "has_quota": False, "is_full": False}
        pools[name] = Pool(
            name, entry["size"], entry["min_size"], **plain, groups=groups, unread=blocked, unwritten=blocked
        )
    return Truth(pools, frozenset(), has_manager=True, down=down, awaited=down, stops={}, view=None)


def record(folder, story):
    """Returns the verb and the truth of each round, and all passes."""
    ceph, rounds = CephStandIn(folder), []
    player = Player(folder / "petanotify", SimpleNamespace(conf="", readonly_name="", readonly_keyring=""))
    player.watcher.settings["ceph"] = ceph.settings()
    for verb, down in story:
        answers = all_answers(HOSTS, OSDS_PER_HOST, down, [Cause.KILLED], datetime.now(UTC) + player.watcher.ahead)
        ceph.answer(answers)
        rounds.append((verb, truth_of(answers, down)))
        player.watch(*rounds[-1])
    return rounds, player.watcher.passes


class Replay(Player):
    """Judges recorded passes with other mails. `mails` has each Mail after the number of its pass."""

    def __init__(self, recorded, mails):
        self.watcher, self.passes = self, []
        self._recorded, self._mails = recorded, mails

    def make_pass(self, _truth, _after):
        number = len(self.passes)
        # The player makes further passes while it waits for an all-clear.
        recorded = self._recorded[min(number, len(self._recorded) - 1)]
        self.passes.append(replace(recorded, mails=[mail for at, mail in self._mails if at == number]))

    def findings(self, rounds):
        return [verdict for each in rounds for _, _, verdict in self.watch(*each) if verdict.is_untrue]


def numbered_mails(passes):
    return [(number, mail) for number, each in enumerate(passes) for mail in each.mails]


class TruthFindings(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with private_folder("petanotify-judges") as folder:
            cls.played = [record(folder / str(number), story) for number, story in enumerate(STORIES)]

    def expect(self, outcome, tamper, is_victim=lambda _: True):
        """`tamper` returns the mails that replace a mail, each after its delay in passes."""
        tried = 0
        for rounds, passes in self.played:
            mails = numbered_mails(passes)
            for number, victim in (it for it in mails if is_victim(it[1])):
                others = [it for it in mails if it[1] is not victim]
                replay = Replay(passes, [(number + delay, mail) for delay, mail in tamper(victim)] + others)
                self.assertIn(outcome, [it.outcome for it in replay.findings(rounds)], victim.text)
                tried += 1
        self.assertGreater(tried, 1)

    def test_untouched(self):
        """the judges of truth find nothing in untouched mails"""
        for rounds, passes in self.played:
            self.assertEqual(Replay(passes, numbered_mails(passes)).findings(rounds), [])

    def test_drop(self):
        """the judges of truth find each dropped mail"""
        self.expect(MISSING, lambda _: [])

    def test_delay(self):
        """the judges of truth find each late alert and each late relief"""
        self.expect(MISSING, lambda mail: [(ALERT_PASS, mail)], lambda mail: mail.urgency == "now")
        # An all-clear has two hours, after which it counts as dropped.
        self.expect(MISSING, lambda mail: [(RELIEF_PASS, mail)], lambda mail: not mail.is_all_clear)

    def test_duplicate(self):
        """the judges of truth find each duplicate, also in the next pass"""
        self.expect(WRONG, lambda mail: [(0, mail), (0, mail)])
        self.expect(WRONG, lambda mail: [(0, mail), (1, mail)], lambda mail: not mail.is_all_clear)

    def test_calm(self):
        """the judges of truth find each mail that is calmed down"""

        def answering(answer):
            return lambda mail: [(0, Mail(re.sub(r"(?m)^(Urgent: +)[^.]*", rf"\1{answer}", mail.text)))]

        self.expect(COMFORT, answering("not now, but today"), lambda mail: mail.urgency == "now")
        self.expect(WRONG, answering("no, nobody has to get up"), lambda mail: mail.urgency != "no")
        self.expect(COMFORT, answering("no"), lambda mail: not mail.is_all_clear)
