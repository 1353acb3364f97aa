"""The outages that Ceph calls healthy, and the advice that needs metadata servers or Ceph's default timers."""

import re
import time

from tests.system.advice.reader import Reader
from tests.system.parts import REPOSITORY
from tests.system.parts.processes import wait_until

OSDS = ("osd.0", "osd.1", "osd.2")
# The counters of OSDs are judged by the monitors' clock, so these passes take real time.
PASS_S = 10
# What stands for NAME, by the words before it.
NAMES = {"stats ": "vms", "pg ": "1.0", "osd.": "0", "metrics ": "osd.0", "--pool ": "vms", "obj ": "1.0"}


class HiddenOutages(Reader):
    def setUp(self):
        self.ceph.heal()
        self.expect_working()
        super().setUp()

    def wait_for_mail(self, words):
        def has_come():
            time.sleep(PASS_S)
            return words in self.check()

        wait_until(has_come, f"a mail with {words!r}", limit=240)

    def test_all_osds_frozen(self):
        """when no OSD is left to report the others, ok-to-stop says no, and a mail is urgent"""
        self.ceph.freeze(*OSDS)
        self.check()
        self.expect_blocked()
        self.assertEqual(self.petanotify.run("ok-to-stop", "osd.0").status, 1)
        self.wait_for_mail("stopped reporting and answering")
        self.assertIn("yes, now", self.text)
        self.assertEqual(self.ceph.json("status")["osdmap"]["num_up_osds"], 3)
        # A new manager has no counters, which must not look like a recovery.
        self.shell("ceph mgr fail")
        self.assertNotRegex("".join(self.check() for _ in range(5)), "up again|no longer urgent")
        self.ceph.heal()
        self.expect_working()
        self.wait_for_mail("up again")

    def test_dead_under_nodown(self):
        """marking an OSD down that has died under nodown lets clients go on"""
        self.addCleanup(self.ceph.command, "osd", "unset", "nodown")
        self.ceph.command("osd", "set", "nodown")
        self.ceph.kill("osd.1")
        self.wait_for_mail("osd.1 stopped reporting")
        self.expect_cure("ceph osd down 1|ceph osd unset nodown")

    def test_file_system_down(self):
        """a file system that is set down gets a mail, whose command brings it back"""
        self.addCleanup(self.ceph.command, "fs", "set", "home", "max_mds", 1)
        self.ceph.command("fs", "set", "home", "down", "true")
        wait_until(lambda: not self.ceph.json("status")["fsmap"]["by_rank"], "the metadata server to stop")
        self.expect_cure("ceph fs set home down false", "cephfs")

    def test_file_system_not_joinable(self):
        """the advised command lets a standby take a failed file system"""
        self.addCleanup(self.ceph.command, "fs", "set", "home", "joinable", "true")
        self.ceph.command("fs", "fail", "home")
        self.expect_cure("ceph fs set home joinable true", "cephfs")

    def test_questions(self):
        """Ceph answers each advised command that only reads"""
        listed = re.findall(r"^(.*?)  # needs", (REPOSITORY / "tests/golden/commands.txt").read_text(), re.MULTILINE)
        names = NAMES | {"mds.": self.ceph.metadata_servers()[0].removeprefix("mds.")}
        # This command fails until a scrub has run.
        self.shell("ceph pg deep-scrub 1.0")
        wait_until(lambda: self.shell("rados list-inconsistent-obj 1.0 || true"), "the result of the scrub")
        questions = listed[: listed.index("ceph osd unpause")]
        self.assertGreater(len(questions), 25)
        for command in questions:
            for before, name in names.items():
                command = command.replace(f"{before}NAME", before + name)
            if "iotop" in command:
                # It runs until it is ended.
                command = f"timeout 3 {command} </dev/null || [ $? = 124 ]"
            self.shell(command)
