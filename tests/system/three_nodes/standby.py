"""Without Consul, the death of each host is reported and cleared: node1 watches, and node2 is its standby."""

import time
import unittest
from datetime import timedelta

from tests.system.parts.petanotify import NO_RISKS, MailedToFiles
from tests.system.parts.processes import wait_until
from tests.system.three_nodes.nodes import DAEMONS
from tests.system.truth.watcher import NOISE

# OSDs report every 5 seconds. If a faked minute took less, they would seem dead.
MINUTE_S = 6


class Watcher(MailedToFiles):
    def __init__(self, folder, nodes, host, **ha):
        super().__init__(folder, nodes, ha=ha, notify=NO_RISKS, **{"checks.health": {"ignore": NOISE}})
        self.host = host

    def command(self, *arguments):
        return ["unshare", "--uts", "sh", "-ec", 'hostname "$0"; exec "$@"', self.host, *super().command(*arguments)]


class Standby(unittest.TestCase):
    # `main` sets both.
    folder = None
    nodes = None

    def setUp(self):
        self.nodes.heal()
        self.primary = Watcher(self.folder / f"{self.id()}-1", self.nodes, "node1")
        self.standby = Watcher(self.folder / f"{self.id()}-2", self.nodes, "node2", standby_for="node1")
        self.mails = []

    def report(self):
        return "\n".join([*self.mails, *map(str, self.primary.runs + self.standby.runs)])

    def play(self, minutes, dead=None):
        for watcher in (self.primary, self.standby):
            watcher.let_pass(timedelta(minutes=minutes))
            if watcher.host != dead:
                watcher.run("check")
                self.mails += watcher.take_mails()

    def is_over(self):
        time.sleep(MINUTE_S)
        self.play(4)
        return not any(it.run("status", "--json").json["incidents"] for it in (self.primary, self.standby))

    def kill_and_expect_alert(self, host, sender):
        self.play(0)
        for name in DAEMONS[host]:
            self.nodes.kill(name)

        def is_noticed():
            status = self.nodes.json("status")
            return len(status["quorum"]) == status["osdmap"]["num_up_osds"] == 2

        wait_until(is_noticed, f"Ceph to miss {host}", limit=120)
        self.play(1, dead=host)
        (alert,) = self.mails
        self.assertIn(host, alert.splitlines()[0])
        self.assertRegex(alert, "but today|yes, now")
        self.assertNotRegex(alert, r"Data: +all copies")
        self.assertEqual("the standby for node1" in alert, sender == "node2")

    def heal_and_expect_all_clear(self, host, sender):
        self.nodes.heal()
        wait_until(self.is_over, "the all-clear", limit=180)
        own = [it for it in self.mails if f"sent by {sender}" in it]
        self.assertRegex(own[-1], rf"(?s)Solved:.*{host}")
        self.assertTrue(sender == "node2" or own == self.mails)

    def test_death_of_the_primary(self):
        """the standby reports and clears the death of the watcher"""
        # The manager dies with node1. Until the monitors miss it, they repeat its last figures.
        self.addCleanup(self.nodes.command, "config", "rm", "mon", "mon_mgr_beacon_grace")
        self.nodes.command("config", "set", "mon", "mon_mgr_beacon_grace", "300")
        self.kill_and_expect_alert("node1", sender="node2")
        self.assertTrue(self.nodes.json("status")["mgrmap"]["available"], "the monitors have missed the manager")
        self.heal_and_expect_all_clear("node1", sender="node2")

    def test_death_of_the_standby(self):
        """the watcher reports and clears the death of its standby"""
        self.kill_and_expect_alert("node2", sender="node1")
        self.heal_and_expect_all_clear("node2", sender="node1")

    def test_death_of_the_third_host(self):
        """only the watcher reports and clears the death of the third host"""
        self.kill_and_expect_alert("node3", sender="node1")
        self.heal_and_expect_all_clear("node3", sender="node1")

    def test_names(self):
        """config check refuses the standby's own name and an unknown one, and advises a lone watcher"""

        def result(watcher):
            (found,) = [it for it in watcher.run("config", "check", "--json").json["checks"] if it["name"] == "standby"]
            return found

        for name, outcome in {"node1": "ok", "node2": "failed", "node9": "failed"}.items():
            self.standby.settings["ha"]["standby_for"] = name
            self.assertEqual(result(self.standby)["outcome"], outcome, name)
        self.assertIn('standby_for = "node1"', result(self.primary)["advice"])
