"""The judge of ha/: the ledger, and the targets for its figures."""

import itertools
import time
import unittest
from dataclasses import replace

from tests.system.cluster.common import MINUTE
from tests.system.ha.ledger import Ledger
from tests.system.ha.nodes import CALM_MINUTES, HOSTS, OSDS_PER_HOST, Cluster
from tests.system.ha.relay import Relay
from tests.system.ha.scenarios import LATEST_PASS, figures
from tests.system.parts.ceph_standin import CephStandIn, basic_answers
from tests.system.parts.petanotify import Petanotify
from tests.system.parts.processes import private_folder

RECIPIENTS = ["r0@example.org", "r1@example.org"]

# The OSDs that are down after each event. Each event causes one mail to each recipient.
STORIES = [
    [{0}, set(), {100}, set()],
    [{0}, {0, 100}, set(), {200, 300}, set()],
]


def record(folder, story):
    """Returns the mails of each event."""
    ceph, mails = CephStandIn(folder), []
    with Relay(seed=0) as relay:
        settings = {
            "ceph": ceph.settings(),
            "checks.nodes": {"enabled": False},
            "ha": {"mode": "off"},
            "smtp": {"host": "127.0.0.1", "port": relay.port, "security": "none", "from": "storage@example.org"},
            "notify.flapping": {"enabled": False},
            "recipient": [{"address": address} for address in RECIPIENTS],
        }
        petanotify = Petanotify(folder / "petanotify", settings)
        for down in story:
            ceph.answer(basic_answers(HOSTS, OSDS_PER_HOST, down))
            for _ in range(LATEST_PASS + (0 if down else CALM_MINUTES)):
                petanotify.let_pass(MINUTE)
                petanotify.run("check")
            assert len(relay.taken) == len(RECIPIENTS), petanotify.report()
            mails.append(relay.taken)
            relay.taken = []
    return mails


class Replay(Cluster):
    """A cluster without nodes, whose rounds deliver recorded mails."""

    def __init__(self):
        self.relay, self.taken = self, []
        self.ledger = Ledger(self.relay, RECIPIENTS)
        self.rounds, self.wrong, self._due = 0, [], []

    def round(self):
        self.rounds += 1
        self.taken += [replace(mail, at=time.monotonic()) for number, mail in self._due if number == self.rounds]
        return {}

    def failures(self, story, mails, victim=None, instead=()):
        """`instead` has the mails that replace the victim, each after its delay in rounds."""
        latencies = []
        for (before, down), sent in zip(itertools.pairwise([set(), *story]), mails):
            for osd in down - before:
                self.ledger.owe_down(f"osd.{osd}")
            for osd in before - down:
                self.ledger.owe_up(f"osd.{osd}")
            for mail in sent:
                self._due += [
                    (self.rounds + 1 + delay, it) for delay, it in (instead if mail is victim else [(0, mail)])
                ]
            latencies.append(self.rounds_until_told(LATEST_PASS + 2))
        self.round()
        return figures(self, latencies).failures()


class LedgerFindings(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with private_folder("petanotify-judges") as folder:
            cls.played = [(story, record(folder / str(number), story)) for number, story in enumerate(STORIES)]

    def expect(self, finding, tamper, *, only_alerts=False):
        for story, mails in self.played:
            for victim in (mail for down, sent in zip(story, mails) if down or not only_alerts for mail in sent):
                failures = Replay().failures(story, mails, victim, tamper(victim))
                self.assertRegex("\n".join(failures), finding, victim.subject)

    def test_untouched(self):
        """the ledger finds nothing in untouched mails"""
        for story, mails in self.played:
            self.assertEqual(Replay().failures(story, mails), [])

    def test_drop(self):
        """the ledger finds each dropped mail"""
        # The next mail may name the same OSD, which makes the news late and not lost.
        self.expect("lost: |told in pass", lambda _: [])

    def test_delay(self):
        """the ledger finds each mail that is one pass too late"""
        self.expect(f"told in pass {LATEST_PASS + 1}", lambda mail: [(LATEST_PASS, mail)])

    def test_duplicate(self):
        """the ledger finds each duplicate, also in the next pass and with another Message-ID"""
        self.expect("1 mails repeated though", lambda mail: [(0, mail), (0, mail)])
        self.expect(
            "another Message-ID", lambda mail: [(0, mail), (1, replace(mail, message_id="<again@example.org>"))]
        )

    def test_calm(self):
        """the ledger finds each alert that has become an all-clear"""
        # No client is blocked in ha/, so no mail is urgent.
        good_news = self.played[0][1][-1][0].subject
        self.expect("lost: |told in pass", lambda mail: [(0, replace(mail, subject=good_news))], only_alerts=True)
