"""Failures of Ceph's daemons, hosts and storage."""

from tests.system.cluster.common import ANOTHER, END
from tests.system.cluster.scenario import WELL, Scenario
from tests.system.parts.processes import (
    wait_until,
)


class CephScenarios(Scenario):
    def test_healthy(self):
        """a healthy cluster: no word, no mail, and all commands agree"""
        self.check_quiet()
        self.check_quiet()
        self.check_states()
        self.assertEqual(self.queue(), [])
        self.assertEqual(self.petanotify.state()["version"], 8)

        status = self.petanotify.run("status", "--json")
        self.assertEqual((status.status, status.stderr, status.json["version"]), (0, "", 1))
        shown = self.petanotify.run("config", "show")
        self.assertEqual((shown.status, shown.stderr), (0, ""))
        self.assertIn(self.ceph.readonly_name, shown.stdout)

    def test_osds_die_and_return(self):
        """an OSD dies, a second one dies, both return"""
        self.check_quiet()
        self.ceph.kill_osd(2)
        first = self.expect_wrong("osd.2")
        self.check_quiet()
        self.assertIn("osd.2", self.petanotify.run("status").stdout)
        self.assertIn("osd.2", self.petanotify.run("status", "--json").stdout)

        self.ceph.kill_osd(1)
        update = self.expect_wrong("osd.1", "osd.2", within=1)
        self.expect_thread(first, update)
        self.check_quiet()

        self.ceph.return_osd(1)
        self.check()
        self.expect_no_mail()
        self.ceph.return_osd(2)
        self.expect_well(first)
        self.check_quiet()

    def test_stray_and_destroyed(self):
        """a stray OSD and a destroyed one are down as well"""
        self.check_quiet()
        self.ceph.kill_osd(1)
        self.ceph.crush_rm(1)
        first = self.expect_wrong("osd.1")

        self.ceph.kill_osd(0)
        self.ceph.destroy(0)
        self.expect_wrong("osd.0", "osd.1", within=ANOTHER)

        self.take_time_to_repair()
        self.ceph.heal()
        self.expect_well(first)
        self.check_quiet()

    def test_storage_fills(self):
        """the storage passes 60 %, then 85 %, and is emptied"""
        self.check_quiet()
        self.ceph.fill(62)
        first = self.expect_wrong(" % full")
        self.assertRegex(self.text(first), r"\b6\d(\.\d+)? %")
        self.check_quiet()
        self.ceph.fill(87)
        update = self.expect_wrong(" % full")
        self.assertRegex(self.text(update), r"\b8\d(\.\d+)? %")
        self.expect_thread(first, update)
        self.check_quiet()
        self.ceph.empty()
        self.expect_well(first)
        self.check_quiet()

    def test_manager_dies(self):
        """without a manager the capacity is unknown, and nobody is alarmed"""
        self.check_quiet()
        before = self.memory()
        self.ceph.kill_mgr()
        self.check_states(capacity="unknown")
        self.check(status=1, said=[r"capacity.*(mgr|manager)"])
        self.expect_no_mail()
        self.assertEqual(self.memory(), before)
        self.ceph.start_mgr()
        self.check()
        self.expect_no_mail()

    def test_health(self):
        """what Ceph itself finds wrong is told until it is muted, ignored or over"""
        health = {"enabled": True, "level": "warn", "hold_passes": 1}
        self.petanotify.settings["checks.health"] = health

        def found():
            return set(self.ceph.json("status")["health"]["checks"])

        # Every cluster made for tests is warned of something, and some data have their only copy on
        # the OSD that dies.
        health["ignore"] = sorted(found() | {"POOL_NO_REDUNDANCY", "PG_AVAILABILITY"})
        self.check_quiet()
        self.assertEqual(self.states()["health"], "ok")
        self.ceph.fill(5)
        wait_until(lambda: "POOL_APP_NOT_ENABLED" in found(), "Ceph to miss an application")
        summary = self.ceph.json("status")["health"]["checks"]["POOL_APP_NOT_ENABLED"]["summary"]
        first = self.expect_wrong(summary["message"])
        self.check_quiet()
        self.ceph.command("health", "mute", "POOL_APP_NOT_ENABLED")
        self.expect_well(first)
        self.ceph.command("health", "unmute", "POOL_APP_NOT_ENABLED")
        again = self.expect_wrong(summary["message"])
        self.ceph.empty()
        wait_until(lambda: "POOL_APP_NOT_ENABLED" not in found(), "Ceph to miss nothing")
        self.expect_well(again)

    def test_monitor_dies(self):
        """the monitor dies for three passes and returns: nothing is repeated, nothing forgotten"""
        self.check_quiet()
        self.ceph.kill_osd(2)
        first = self.expect_wrong("osd.2")

        self.petanotify.settings["ceph"]["timeout"] = "2s"
        self.ceph.kill_mon()
        failed = {"status": 1, "said": [r"capacity.*ceph status", r"ceph osd tree"]}
        self.check(**failed)
        self.expect_no_mail()
        self.expect_thread(first, self.expect_wrong("osd.2", "no monitor", within=1, **failed))
        self.check(**failed)
        self.expect_no_mail()
        self.ceph.start_mon()
        self.ceph.wait_until_osd(2, "down")
        self.petanotify.settings["ceph"]["timeout"] = "20s"
        self.check_until_mail(END)
        relief = self.expect_mails(r"\[\w+\] no longer urgent, but .*osd\.2")
        self.expect_thread(first, relief)

        self.ceph.return_osd(2)
        self.expect_well(first)

    def test_blind(self):
        """blind for longer than blind_after: that is reported, once, and its end as well"""
        self.petanotify.settings["notify"] |= {"blind_after": "2m"}
        self.check_quiet()
        self.ceph.kill_mon()
        # The ceph command takes a second to start, and longer on a busy machine.
        self.petanotify.settings["ceph"]["timeout"] = "6s"
        self.check(status=1)
        self.expect_no_mail()
        first = self.expect_wrong("no monitor", within=4, status=1)
        self.check(status=1)
        self.expect_no_mail()
        self.ceph.start_mon()
        self.petanotify.settings["ceph"]["timeout"] = "20s"
        self.expect_well(first)

    def test_wrong_key(self):
        """a key that Ceph refuses: its own words, and the nodes are watched all the same"""
        key = "[client.petanotify]\n\tkey = AQAAAAAAAAAAEAAAAAAAAAAAAAAAAAAAAAAAAA==\n"
        self.petanotify.settings["ceph"]["keyring"] = self.petanotify.write_secret("keyring", key)
        self.check_states(capacity="unknown", osds="unknown", health="unknown")
        run = self.check(status=1, said=[r"(?i)permission denied", r"capacity", r"osds"])
        self.assertNotIn("AQAAAAAA", run.stderr)
        self.expect_no_mail()


class OneCauseScenarios(Scenario):
    """A host is a CRUSH host of Ceph, and a node of Consul; node2 holds osd.1 and osd.3."""

    everybody = ("ops", "oncall", "admin")

    def test_host_dies_and_returns(self):
        """a host dies with its OSDs: one mail; it returns without one of its OSDs"""
        self.check_quiet()
        self.ceph.kill_osd(1)
        self.ceph.kill_osd(3)
        self.consul.kill("node2")
        # It was one of the servers.
        self.consul.wait_until_led()
        first = self.expect_wrong("node2", "osd.1", "osd.3", to=self.everybody)
        self.check_quiet()
        self.check_states(nodes="alert", osds="alert")

        self.ceph.return_osd(1)
        self.consul.restart("node2")
        for _ in range(END):
            self.check()
        # Whoever hears of nodes alone knows the end.
        self.expect_mails(WELL, to=("admin",))
        self.ceph.return_osd(3)
        self.expect_well(first)
        self.check_quiet()

    def test_outage_grows(self):
        """an OSD, an OSD of another host, a node, two more nodes: each is reported by the pass that finds it"""
        self.check_quiet()
        self.ceph.kill_osd(2)
        first = self.expect_wrong("osd.2")
        self.ceph.kill_osd(1)
        self.expect_thread(first, self.expect_wrong("osd.1", within=1))
        self.consul.kill("node5")
        self.expect_wrong("node5", within=1, to=self.everybody)
        self.consul.kill_servers("node2", "node3")
        self.expect_wrong("node2", "node3", within=1, to=self.everybody, said=[r"(?i)leader"])

    def test_all_osds_of_a_living_host(self):
        """all OSDs of a host die while its node lives: one mail"""
        self.check_quiet()
        self.ceph.kill_osd(1)
        self.ceph.kill_osd(3)
        first = self.expect_wrong("node2", "osd.1", "osd.3")
        self.take_time_to_repair()
        self.ceph.return_osd(1)
        self.ceph.return_osd(3)
        self.expect_well(first)
