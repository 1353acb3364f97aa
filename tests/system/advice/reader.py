"""An administrator who does what the mails say, and a real client who shows whether that has helped."""

import os
import re
import subprocess
import unittest

from tests.system.cluster.common import MINUTE
from tests.system.parts import REPOSITORY
from tests.system.parts.petanotify import NO_RISKS, MailedToFiles
from tests.system.parts.processes import PartFailed, run, wait_until
from tests.system.truth.watcher import NOISE

CLIENT = REPOSITORY / "tests/system/three_nodes/client.py"
# A client that works needs about a second, but a standby needs 20 s to take over.
BLOCKED_S, WORKS_WITHIN_S = 5, 120


class Reader(unittest.TestCase):
    # `main` sets both.
    folder = None
    ceph = None

    def setUp(self):
        self.petanotify = MailedToFiles(self.folder / self.id(), self.ceph, notify=NO_RISKS)
        self.petanotify.settings["checks.health"] = {"ignore": NOISE}
        self.text = ""
        self.check()

    def report(self):
        return self.text

    def check(self):
        """Makes a pass a minute after the last, and returns its mails in one line."""
        self.petanotify.let_pass(MINUTE)
        self.petanotify.run("check")
        mails = "\n".join(self.petanotify.take_mails())
        self.text += mails
        if mails and os.environ.get("PETANOTIFY_SHOW_MAILS"):
            print(mails)
        return " ".join(mails.split())

    def advised(self, pattern, passes=20):
        """Makes passes until a mail has commands that match, and returns these."""
        for _ in range(passes):
            if found := re.findall(pattern, " ".join(self.text.split())):
                return list(dict.fromkeys(found))
            self.check()
        return self.fail(f"no mail advises {pattern}")

    def shell(self, *commands):
        """Runs commands as an administrator who pastes them, and returns their output."""
        environment = os.environ | {"CEPH_CONF": str(self.ceph.conf), "TERM": "xterm"}
        words = ["bash", "-ec", "\n".join(commands)]
        done = subprocess.run(words, env=environment, capture_output=True, text=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, f"{commands}: {done.stdout}{done.stderr}")
        return done.stdout

    def works(self, kind, limit):
        try:
            run(["/usr/bin/python3", "-B", CLIENT, kind, self.ceph.conf], limit=limit)
        except (PartFailed, TimeoutError):
            return False
        return True

    def expect_working(self, kind="rados"):
        wait_until(lambda: self.works(kind, WORKS_WITHIN_S), f"{kind} to work", limit=WORKS_WITHIN_S)

    def expect_blocked(self, kind="rados"):
        wait_until(lambda: not self.works(kind, BLOCKED_S), f"{kind} to be blocked", limit=90)

    def expect_cure(self, pattern, kind="rados"):
        """Clients are blocked until the advised commands that match have run."""
        self.expect_blocked(kind)
        self.shell(*self.advised(pattern))
        self.expect_working(kind)

    def wait_for_code(self, code, is_there=True):
        wait_until(lambda: (code in self.ceph.json("status")["health"]["checks"]) == is_there, f"{code}: {is_there}")
