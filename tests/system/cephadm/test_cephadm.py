"""The deb on a real cephadm cluster: maintenance mode wakes nobody, and the advised commands cure each failure.

n1 is set up with the commands and settings of the guide's quick start, and n2 as its standby. Both run under the
package's timer, and send by SMTP. Each advised command is typed on the host that the mail names, except those in
scenario.NOT_TYPED, and a real client judges the result.

To save time, a drop-in makes the timer fire every 15 s, except during the upgrade. Each test begins without a state,
and three tests shorten a setting: `maintenance_mode` and `blind_after`.
Needs root, tests/system/cephadm/template and the deb.

    python3 -m tests.system.cephadm.test_cephadm [--keep] [WORD…]    all tests, or those whose name has a WORD
    python3 -m tests.system.cephadm.test_cephadm --remove            only removes a cluster that was kept

--keep leaves the cluster running, and the next run with --keep uses it again. PETANOTIFY_DEB names another deb than
that of packaging/build-release. With PETANOTIFY_SHOW_MAILS set, all mails and typed commands are printed.
PETANOTIFY_CEPHADM_SUITE=forky uses Ceph 20 in place of 18; build its template first.
"""

import json
import re
import sys
import time

from tests.system.cephadm.client import POOL
from tests.system.cephadm.cluster import GATEWAY_HOSTS, MANAGER_HOSTS, Host, in_parallel
from tests.system.cephadm.scenario import ALL_CLEAR_WITHIN_S, Scenario, main
from tests.system.cephadm.steps import commands_of, steps_of
from tests.system.cephadm.watchers import PASS_S, Watcher
from tests.system.parts.processes import PartFailed, end_orderly_on_signals, wait_until

# A client that works needs about a second, but daemons that were just started need up to a minute.
BLOCKED_S, WORKS_WITHIN_S = 6, 150
# Ceph 20.2.4 restarts each OSD a second time, to rotate its key.
UPGRADE_WITHIN_S = 1500

STARTS_DAEMON = r"orch (daemon )?(re)?start|unit (re)?start|systemctl (re)?start"

# With this drop-in, each daemon fails at once, until systemd gives up.
FAILING_START = "[Service]\nExecStartPre=\nExecStartPre=/bin/false\nExecStopPost=\nRestartSec=100ms\n"


class Scenarios(Scenario):
    # `follow_quick_start` sets these.
    primary = None
    standby = None

    def begin(self, **notify):
        """Starts both watchers on a healthy cluster, with these settings of the section [notify]."""
        watchers = (self.primary, self.standby)
        self.cluster.power_on()
        in_parallel(Watcher.stop, watchers)
        self.cluster.heal()
        self.server.mails.clear()
        in_parallel(lambda it: it.start_anew(**notify), watchers)
        self.expect_no_mail()

    def expect_working(self, *kinds):
        for kind in kinds:
            wait_until(lambda it=kind: self.cluster.works(it, 30), f"{kind} to work", limit=WORKS_WITHIN_S)

    def expect_blocked(self, kind):
        wait_until(lambda: not self.cluster.works(kind, BLOCKED_S), f"{kind} to be blocked", limit=60)

    def expect_serving(self, osd):
        """A client can write while each pool needs all three copies, so the OSD does its share."""
        wait_until(lambda: self.cluster.json("osd dump")["osds"][osd]["up"], f"osd.{osd} to be up", limit=120)
        self.cluster.ceph(f"osd pool set {POOL} min_size 3")
        try:
            self.expect_working("rados")
        finally:
            self.cluster.ceph(f"osd pool set {POOL} min_size 2")

    def expect_silence(self, watcher, name):
        self.assertRegex(watcher.ask("silence list"), rf"(?is)(?=.*\b{name}\b).*maintenance")
        self.assertRegex(watcher.ask("status"), rf"(?is)silence(?=.*\b{name}\b).*maintenance")

    def enter_with_a_pass_in_the_gap(self, name):
        """cephadm stops the monitor about 2 s before it reports the mode. This makes the gap wide enough for one pass."""
        watchers = (self.primary, self.standby)
        in_parallel(Watcher.stop, watchers)
        self.hosts[name].shell("systemctl stop 'ceph-*@mon.*'")
        wait_until(lambda: "MON_DOWN" in self.cluster.json("health")["checks"], "MON_DOWN")
        for watcher in watchers:
            watcher.host.shell("systemctl start petanotify.service")
            self.assertIn("MON_DOWN", watcher.ask("status"))
        self.cluster.enter_maintenance(name)
        in_parallel(Watcher.start, watchers)

    def test_patch_day(self):
        """each host in turn enters maintenance mode and reboots: no mail, and both watchers show the silence"""
        self.begin()
        for name in ("n3", "n2", "n1"):
            if name == "n1":
                self.enter_with_a_pass_in_the_gap(name)
            else:
                self.cluster.enter_maintenance(name)
            # A monitor that is down is reported by the third pass.
            in_parallel(lambda it: it.wait_for_passes(3), (self.primary, self.standby))
            if name == "n3":
                # The new manager does not raise HOST_IN_MAINTENANCE again.
                self.cluster.fail_manager()
                self.primary.wait_for_passes(2)
            self.hosts[name].reboot()
            self.expect_working("rados", "s3")
            for watcher in (self.primary, self.standby):
                self.expect_silence(watcher, name)
            self.cluster.exit_maintenance(name)
            self.cluster.wait_until_healthy()
            self.expect_no_mail()
        in_parallel(lambda it: it.wait_for_passes(3), (self.primary, self.standby))
        self.expect_no_mail()
        self.assertEqual([it.status()["incidents"] for it in (self.primary, self.standby)], [[], []])

    def test_forgotten_maintenance(self):
        """when the silence is over, the mail names maintenance mode, and its only command for the host ends it"""
        self.begin(maintenance_mode="1m")
        entered = time.monotonic()
        self.cluster.enter_maintenance("n3")
        mail = self.wait_for_mail("n3")
        self.assertGreater(time.monotonic() - entered, 60)
        self.assertRegex(mail.words, "Cause:.*maintenance mode.*Clients:")
        self.assertEqual([it for it in commands_of(mail) if "n3" in it], ["ceph orch host maintenance exit n3"])
        self.assertNotRegex(mail.words, f"{STARTS_DAEMON}|reason is not known")
        self.follow(mail)
        self.expect_serving(2)

    def test_lost_quorum_in_maintenance(self):
        """a host dies while another is in maintenance mode: the steps start the monitor there, and then end the mode"""
        self.begin()
        self.cluster.enter_maintenance("n3")
        self.primary.wait_for_passes(2)
        self.hosts["n2"].cut_power()
        mail = self.wait_for_mail("no monitor")
        self.assertTrue(mail.wakes)
        steps = [it for it in steps_of(mail) if re.search(r"(working|work) on n3", it.sentence)]
        self.assertEqual(len(steps), 2)
        self.follow(mail, steps[:1])
        wait_until(lambda: self.cluster.json("status")["quorum_names"] == ["n1", "n3"], "a quorum", limit=120)
        self.cluster.wait_for_orchestrator()
        self.follow(mail, steps[1:])
        self.expect_working("rados")

    def test_killed_osd(self):
        """the advised commands start an OSD that systemd has given up, without `cephadm` and while it is paused"""
        self.begin()
        self.addCleanup(self.cluster.ceph, "orch resume")
        self.cluster.ceph("orch pause")
        self.hosts["n3"].kill_until_given_up("osd")
        self.follow(self.wait_for_mail("OSD down on n3"))
        self.expect_serving(2)

    def test_stopped_gateways(self):
        """the advised commands start the S3 gateways"""
        self.begin()
        self.stop_daemons("rgw", GATEWAY_HOSTS)
        self.expect_blocked("s3")
        mail = self.wait_for_mail("no S3 gateway")
        self.assertTrue(mail.wakes)
        self.follow(mail)
        self.expect_working("s3")
        self.cluster.wait_until_healthy(limit=WORKS_WITHIN_S)

    def test_no_manager(self):
        """the advised commands start a manager without the orchestrator, even one that is frozen"""
        self.begin(blind_after="30s")
        for name in MANAGER_HOSTS:
            self.addCleanup(self.hosts[name].shell, "pkill -CONT -x ceph-mgr", check=False)
            self.hosts[name].shell("pkill -STOP -x ceph-mgr")
        self.follow(self.wait_for_mail("no active manager"))
        self.cluster.wait_for_orchestrator()
        self.expect_working("rados")

    def test_restart_of_all_hosts(self):
        """after a power failure no daemon starts, and mail after mail leads to clients that work"""
        self.begin(blind_after="30s")
        drop_in = f"etc/systemd/system/ceph-{self.cluster.json('fsid')['fsid']}@.service.d/fail.conf"
        for host in self.hosts.values():
            self.addCleanup((host.root / drop_in).unlink, missing_ok=True)
            host.write(f"/{drop_in}", FAILING_START)
        in_parallel(Host.cut_power, self.hosts.values())
        self.cluster.power_on()
        for host in self.hosts.values():
            wait_until(lambda it=host: it.have_all_daemons_failed(), f"the daemons of {host.name} to fail", limit=60)
            host.shell(f"rm /{drop_in} && systemctl daemon-reload")
        self.expect_blocked("rados")

        mail = self.wait_for_mail("no monitor")
        self.assertTrue(mail.wakes)
        self.follow(mail)
        self.follow(self.wait_for_mail(r"osd\.0"))
        self.expect_working("rados")
        self.cluster.wait_for_orchestrator()
        self.follow(self.wait_for_mail("no S3 gateway"))
        self.expect_working("s3")

    def test_takeover(self):
        """the standby reports that the primary's host has lost its power, and clears that when it is back"""
        self.begin()
        self.hosts["n1"].cut_power()
        alert = self.wait_for_mail("down on n1", sender="n2")
        self.assertTrue(alert.wakes)
        self.assertIn("the standby for n1", alert.words)
        self.expect_working("rados", "s3")
        self.cluster.power_on()
        self.follow(alert)
        self.expect_serving(0)
        self.wait_for_mail("Solved:.*n1", sender="n2", limit=ALL_CLEAR_WITHIN_S)

    def test_upgrade(self):
        """`ceph orch upgrade` restarts every daemon, and both watchers run while an OSD is down: no mail"""
        watchers = (self.primary, self.standby)
        self.begin()
        for watcher in watchers:
            self.addCleanup(watcher.set_interval, PASS_S)
            watcher.set_interval(60)
        for host in self.hosts.values():
            self.delay_start(host, "osd")
        image = self.cluster.make_newer_image()
        self.cluster.ceph(f"orch upgrade start --image {image}")
        held = set()

        def is_over():
            if any(not it["up"] and it["osd"] not in held for it in self.cluster.json("osd dump")["osds"]):
                in_parallel(lambda it: it.host.shell("systemctl start petanotify.service"), watchers)
                status = self.primary.ask("status")
                if "an upgrade has begun" in status:
                    held.update(map(int, re.findall(r"osd\.(\d) \(not reported yet\)", status)))
            # Without an upgrade, Ceph 20 answers with a sentence, whatever format is asked for.
            answer = self.cluster.ceph("orch upgrade status --format json 2>/dev/null", limit=20)
            return "no upgrades in progress" in answer or not json.loads(answer)["in_progress"]

        wait_until(is_over, "the end of the upgrade", limit=UPGRADE_WITHIN_S)
        daemons = [it for it in self.cluster.json("orch ps") if it["daemon_type"] == "osd"]
        self.assertEqual([it["container_image_name"] for it in daemons], [image] * 3)
        self.assertEqual(held, {0, 1, 2})
        self.cluster.wait_until_healthy()
        in_parallel(lambda it: it.wait_for_passes(1), watchers)
        self.expect_no_mail()


def follow_quick_start(package):
    Scenarios.primary = Watcher(Scenarios.cluster.hosts["n1"])
    Scenarios.standby = Watcher(Scenarios.cluster.hosts["n2"], standby_for="n1")
    Scenarios.cluster.heal()
    for watcher in (Scenarios.primary, Scenarios.standby):
        Scenarios.server.mails.clear()
        watcher.install(package)
        if not Scenarios.server.mails:
            raise PartFailed(f"the test mail of {watcher.host.name} has not arrived")
        wait_until(lambda it=watcher: it.status()["last_pass"], f"the timer of {watcher.host.name}", limit=60)


if __name__ == "__main__":
    end_orderly_on_signals()
    sys.exit(main(__doc__, Scenarios, follow_quick_start))
