"""Silences, acknowledgements, quiet hours and maintenance."""

import re
import shlex

from tests.system.cluster.common import ANOTHER
from tests.system.cluster.scenario import Scenario


class QuietScenarios(Scenario):
    def by_hand(self, *arguments, said):
        """A command that succeeds and says something like this in one line."""
        run = self.petanotify.run(*arguments)
        self.assertEqual((run.status, run.stderr), (0, ""))
        self.assertRegex(run.stdout, rf"\A{said}\n\Z")

    def set_flag(self, *arguments):
        """Sets a flag, or mutes a check, until the test is over."""
        undo = [{"set": "unset", "set-group": "unset-group", "mute": "unmute"}.get(word, word) for word in arguments]
        if "mute" in arguments:
            undo = undo[:3]
        self.ceph.command(*arguments)
        self.addCleanup(self.ceph.command, *undo)

    def test_silenced(self):
        """a silenced OSD dies and is told when the silence ends; another one is told at once"""
        self.check_quiet()
        self.by_hand(
            *("silence", "add", "--osd", "2", "--for", "2h", "--why", "disk swap"),
            said=r"silence 1: osd\.2 until \S+ \S+ UTC \(2 h\)",
        )
        self.ceph.kill_osd(2)
        self.check_quiet()
        self.assertEqual(self.states()["osds"], "ok")
        self.ceph.kill_osd(1)
        first = self.expect_wrong("osd.1", "osd.2", "disk swap")
        self.take_time_to_repair()
        self.ceph.return_osd(1)
        self.expect_well(first)
        self.by_hand("silence", "end", "1", said=r"ended silence 1: osd\.2")
        self.expect_wrong("osd.2")

    def test_acknowledged(self):
        """an acknowledged OSD comes and goes unheard; the end is reported"""
        self.check_quiet()
        self.ceph.kill_osd(2)
        self.ceph.kill_osd(1)
        first = self.expect_wrong("osd.1", "osd.2")
        acknowledged = self.petanotify.run("ack", "--why", "disks ordered")
        self.assertEqual((acknowledged.status, acknowledged.stderr), (0, ""))
        self.ceph.return_osd(2)
        self.check_quiet()
        self.ceph.kill_osd(2)
        self.check_quiet()
        self.assertIn("disks ordered", self.petanotify.run("status").stdout)
        self.take_time_to_repair()
        self.ceph.return_osd(1)
        self.ceph.return_osd(2)
        self.expect_well(first)

    def test_night_on_call(self):
        """the first person sleeps, the second is woken and takes over, and both hear the end"""
        first, second = self.petanotify.settings["recipient"][:2]
        self.petanotify.settings["recipient"] = [first | {"repeat": "4m"}, second | {"after": "6m"}]
        self.check_quiet()
        self.addCleanup(self.ceph.command, "osd", "unpause")
        self.ceph.command("osd", "pause")
        self.check_until_mail(3)
        alert = self.expect_mails(".*paused.*", to=("ops",))
        self.check_until_mail(4)
        self.expect_mails(".*URGENT: the cluster is paused", to=("ops",))
        self.check_until_mail(3)
        woken = self.expect_mails(".*paused.*", to=("oncall",))
        command = re.search(r"petanotify (ack .*)", self.text(woken, "oncall"))[1]
        self.assertEqual(self.petanotify.run(*shlex.split(command)).status, 0)
        self.check()
        self.assertIn("rings again", " ".join(self.text(self.expect_mails(".*has taken over.*")).split()))
        for _ in range(5):
            self.check_quiet()
        self.ceph.command("osd", "unpause")
        self.expect_well(alert, woken)

    def test_ceph_maintenance(self):
        """Ceph's flags and mutes are named; noout holds mail about OSDs back where that is set"""
        self.set_flag("osd", "set", "noout")
        self.set_flag("osd", "set", "norebalance")
        self.set_flag("osd", "set-group", "noin", "osd.3")
        self.set_flag("health", "mute", "OSD_DOWN", "1h", "--sticky")
        self.check()
        self.ceph.kill_osd(2)
        self.expect_wrong("osd.2", "noout", "norebalance", "is set on 1 single OSD", "muted in Ceph: OSD_DOWN")
        self.petanotify.settings["checks.osds"] = {"hold_while_noout": "4h"}
        self.ceph.kill_osd(1)
        for _ in range(ANOTHER):
            self.check_quiet()
        self.ceph.command("osd", "unset", "noout")
        self.expect_wrong("osd.1", "osd.2")

    def test_restarts_under_own_flags(self):
        """OSDs restart under their own noout or their host's without a mail, and one without the flag is mailed"""
        self.petanotify.settings["checks.osds"] = {"hold_while_noout": "2h"}
        self.set_flag("osd", "set-group", "noout", "osd.0")
        self.set_flag("osd", "set-group", "noout", "node2")
        for osd in (0, 1, 3):
            self.ceph.kill_osd(osd)
            self.check_quiet()
            self.check_quiet()
            self.ceph.heal()
            self.check_quiet()
        self.ceph.kill_osd(2)
        self.expect_wrong("osd.2")
