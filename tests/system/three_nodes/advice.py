"""The outages that Ceph calls healthy, and the advice that needs metadata servers or Ceph's default timers."""

import re
import shutil
import time

from tests.system.advice.reader import Reader
from tests.system.parts import REPOSITORY
from tests.system.parts.petanotify import binary
from tests.system.parts.processes import run, wait_until

OSDS = ("osd.0", "osd.1", "osd.2")
# The counters of OSDs are judged by the monitors' clock, so these passes take real time.
PASS_S = 10
# All daemons share the loopback, so the firewall knows petanotify by this group.
WALLED_GROUP = 4711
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

    def install_behind_firewall(self):
        """Starts petanotify anew, on a node that reaches the monitors and the manager, but no OSD."""
        addresses = [
            it["addr"] for osd in self.ceph.json("osd", "dump")["osds"] for it in osd["public_addrs"]["addrvec"]
        ]
        ports = ", ".join(it.split(":")[1] for it in addresses)
        rule = f"meta skgid {WALLED_GROUP} tcp dport {{ {ports} }} reject"
        run(["nft", f"table inet wall {{ chain out {{ type filter hook output priority 0; {rule}; }}; }}"])
        self.addCleanup(run, ["nft", "delete table inet wall"])
        wrapper = self.petanotify.program = self.petanotify.folder / "walled"
        wrapper.write_text(f'#!/bin/sh\nexec setpriv --regid {WALLED_GROUP} --clear-groups "{binary()}" "$@"\n')
        wrapper.chmod(0o755)
        shutil.rmtree(self.petanotify.state_file.parent)
        self.check()

    def test_firewall_and_late_reports(self):
        """config check names a firewall before the OSDs, and a manager that hangs beside it wakes nobody"""
        self.install_behind_firewall()
        said = " ".join(self.petanotify.run("config", "check").stdout.split())
        self.assertRegex(said, "no answer from the OSD ports of 3 of 3 hosts.*6800-7568")
        self.addCleanup(self.ceph.command, "mgr", "fail")
        self.addCleanup(self.ceph.command, "config", "rm", "mgr.x", "ms_blackhole_osd")
        self.ceph.command("config", "set", "mgr.x", "ms_blackhole_osd", "true")

        def count_long_silences():
            time.sleep(PASS_S)
            self.check()
            silences = self.petanotify.state()["cluster"]["machines"]["osd_reports"]["ports"].get("silent_for", {})
            return [it["secs"] >= 3 * PASS_S for it in silences.values()].count(True)

        wait_until(lambda: count_long_silences() == len(OSDS), "several passes with silent OSDs", limit=240)
        self.expect_working()
        self.assertNotRegex(self.text, "URGENT|OSDs? down|ceph osd down")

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
        # A manager that has just started refuses this until the OSD has connected.
        wait_until(lambda: self.shell("ceph pg deep-scrub 1.0 >/dev/null && echo taken || true"), "the scrub to begin")
        # This command fails until a scrub has run.
        wait_until(lambda: self.shell("rados list-inconsistent-obj 1.0 || true"), "the result of the scrub")
        questions = listed[: listed.index("ceph osd unpause")]
        self.assertGreater(len(questions), 25)
        for command in questions:
            for before, name in names.items():
                command = command.replace(f"{before}NAME", before + name)
            if "iotop" in command:
                # It runs until it is ended.
                command = f"timeout 3 {command} </dev/null || [ $? = 124 ]"
            if "| grep" in command:
                # grep may find nothing.
                command = command.replace("osd.N", "osd.0") + ' || [ "${PIPESTATUS[*]}" = "0 1" ]'
            self.shell(command)
