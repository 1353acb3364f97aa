"""One night of a team of two, on a real Ceph and with a real ntfy server.

The phones' messages are printed with PETANOTIFY_SHOW_MAILS=1. Needs root and the release build.

    python3 -m tests.system.cluster.test_duty
"""

import re
import shlex
import signal
import sys
from datetime import UTC, datetime, timedelta

from tests.system.cluster.common import END, MINUTE
from tests.system.cluster.whole_mails import WholeMails, run_tests
from tests.system.parts.machines import into_private_network
from tests.system.parts.processes import end_orderly_on_signals
from tests.system.parts.services import Ntfy

URGENT = 5
NAMES = ("Alice", "Bob")

# petanotify takes a longer step for a jump of the clock.
STEP = timedelta(minutes=4)


class Team(WholeMails):
    def setUp(self):
        super().setUp()
        self.ntfy = self.enterContext(Ntfy(self.folder / f"{self.id()}.ntfy"))
        self.handover = datetime.now(UTC).replace(second=0, microsecond=0) + timedelta(minutes=12)
        early, late = (f"{it:%H:%M}" for it in (self.handover - timedelta(hours=8), self.handover))
        self.petanotify.settings["recipient"] = [
            {"name": name, "webhook": f"{self.ntfy.url}/{name}", "format": "ntfy", "duty": duty, "repeat": "15m"}
            for name, duty in zip(NAMES, (f"{early}-{late}", f"{late}-{early}"), strict=True)
        ]
        self.seen, self.tokens = dict.fromkeys(NAMES, 0), dict.fromkeys(NAMES)

    def now(self):
        return datetime.now(UTC) + self.petanotify.ahead

    def play(self, passes=1, step=MINUTE):
        """Returns the new messages of each phone after so many passes."""
        for _ in range(passes):
            self.check(step)
        news = {}
        for name in NAMES:
            messages = self.ntfy.messages(name, self.tokens[name])
            news[name], self.seen[name] = messages[self.seen[name] :], len(messages)
            for it in news[name]:
                self.show(f"{self.now():%H:%M} {name}, priority {it.get('priority')}: {it['title']}", it["message"])
        return news

    def expect_rings(self, news, **rings):
        counted = {name: sum(it.get("priority") == URGENT for it in news[name]) for name in NAMES}
        self.assertEqual(counted, rings, news)

    def test_night(self):
        """the handover rings Bob, his advised command holds for two hours, and both hear of the end"""
        self.assertEqual(self.play(), {"Alice": [], "Bob": []})
        for osd in (1, 2):
            self.ceph.end_osd(osd, signal.SIGKILL)
        self.ceph.wait_until_settled("peered")
        self.expect_rings(self.play(3), Alice=1, Bob=0)
        self.assertRegex(self.status(), r"on duty +Alice until")

        news = self.play(int((self.handover - self.now()) / MINUTE) + 2)
        self.expect_rings(news, Alice=0, Bob=1)
        advice = re.search(r"(?m)^To take over, run on \S+: petanotify (.*)$", news["Bob"][0]["message"])
        taken = self.petanotify.run(*shlex.split(advice[1]))
        self.show(str(taken))
        self.assertEqual(taken.status, 0)
        news = self.play(29, STEP)
        self.expect_rings(news, Alice=0, Bob=0)
        self.assertIn("Bob has taken over", news["Alice"][0]["title"])

        news = self.play(2, STEP)
        self.expect_rings(news, Alice=0, Bob=1)
        self.assertIn("The acknowledgement by Bob ran out", news["Bob"][0]["message"])

        self.mend()
        news = self.play(END)
        self.expect_rings(news, Alice=0, Bob=0)
        for name in NAMES:
            self.assertIn("again", news[name][-1]["title"])
        self.show(self.petanotify.run("history", "last").stdout)

    def use_buttons(self):
        """Sets up the rota, and the access rules of the guide."""
        key = self.folder / "ntfy-key"
        key.touch(0o600)
        key.write_text(self.ntfy.add_user("petanotify"))
        self.ntfy.administer("access", "everyone", "*", "deny")
        for name in NAMES:
            self.tokens[name] = self.ntfy.add_user(name)
            self.ntfy.administer("access", "petanotify", name, "write-only")
            self.ntfy.administer("access", "petanotify", f"{name}-ack", "read-only")
            self.ntfy.administer("access", name, name, "read-only")
            self.ntfy.administer("access", "everyone", f"{name}-ack", "write-only")
        for recipient in self.petanotify.settings["recipient"]:
            del recipient["duty"]
            recipient.update(after="20m", ack_button=True, key_file=str(key))
        start = f"{self.now() - timedelta(days=1):%Y-%m-%d %H:%M}"
        self.petanotify.settings["rota"] = {"people": list(NAMES), "start": start}

    def test_button(self):
        """Alice taps and Bob sleeps on; a forged token, a stale one and a dead ntfy change nothing"""
        self.use_buttons()
        self.assertEqual(self.play(), {"Alice": [], "Bob": []})
        self.assertEqual(self.petanotify.run("config", "check").stdout.count("the phone may write to TOPIC-ack"), 2)
        for osd in (1, 2):
            self.ceph.end_osd(osd, signal.SIGKILL)
        self.ceph.wait_until_settled("peered")
        news = self.play(3)
        self.expect_rings(news, Alice=1, Bob=0)
        (button,) = next(it for it in news["Alice"] if it.get("priority") == URGENT)["actions"]

        self.ntfy.tap({**button, "body": "0" * len(button["body"])})
        self.assertEqual(self.play(), {"Alice": [], "Bob": []})
        self.ntfy.tap(button)
        self.assertIn("you have taken over", self.play()["Alice"][0]["title"])
        self.show(self.status())
        self.ntfy.tap(button)
        self.assertIn("your tap has changed nothing", self.play()["Alice"][0]["title"])

        news = self.play(28, STEP)
        self.expect_rings(news, Alice=0, Bob=0)
        self.assertEqual(news["Bob"], [])
        self.assertIn("your acknowledgement ends at", news["Alice"][-1]["title"])
        self.ntfy.tap(news["Alice"][-1]["actions"][0])
        news = self.play(8, STEP)
        self.expect_rings(news, Alice=0, Bob=0)
        self.assertEqual(self.petanotify.run("history", "last").stdout.count(", by Alice"), 2)

        self.ntfy.kill()
        without_ntfy = self.petanotify.run("check")
        self.show(str(without_ntfy))
        self.assertIn("cannot learn whether Alice has tapped", without_ntfy.stderr)


if __name__ == "__main__":
    end_orderly_on_signals()
    into_private_network()
    sys.exit(run_tests([Team], sys.argv[1:]))
