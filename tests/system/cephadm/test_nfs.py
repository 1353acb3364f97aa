"""NFS on a real cephadm cluster: a dead service is urgent, the advised commands cure it, and planned work sends no mail.

n1 is set up with the guide's quick start, and its service gets only the read-only key. The servers are Ganesha, and the
ingress is haproxy with keepalived. A real client (libnfs) judges each failure and each cure. The timer fires every
minute, as packaged, because the tests count passes. Each test begins without a state.
Needs root, tests/system/cephadm/template and the deb.

    python3 -m tests.system.cephadm.test_nfs [--keep] [WORD…]    all tests, or those whose name has a WORD
    python3 -m tests.system.cephadm.test_nfs --remove            only removes a cluster that was kept

The options and variables are those of test_cephadm.py. Remove a kept cluster before that suite runs, because it expects
no NFS. If PETANOTIFY is set, that program replaces the one in the deb.
"""

import os
import shutil
import sys

from tests.system.cephadm.nfs import Service, prepare_cluster
from tests.system.cephadm.scenario import ALL_CLEAR_WITHIN_S, Scenario, main
from tests.system.cephadm.steps import commands_of, steps_of
from tests.system.cephadm.watchers import Watcher
from tests.system.parts.processes import end_orderly_on_signals, wait_until


class Nfs(Scenario):
    # `prepare` sets these.
    watcher = None
    services = None

    def setUp(self):
        super().setUp()
        self.addCleanup(self.watcher.stop)
        self.cluster.heal()
        for service in self.services.values():
            service.wait_until_working()
        self.server.mails.clear()
        # Each service has one server, and so is a risk.
        self.watcher.start_anew(risks=False)
        self.expect_no_mail()

    def expect_alert_and_cure(self, service, cause_failure, command):
        # No pass runs while the failure develops, so the count of passes is exact.
        self.watcher.stop()
        cause_failure()
        self.assertFalse(service.works())
        self.watcher.start()
        self.watcher.wait_for_passes(2)
        # The next pass is a minute away.
        alert = self.wait_for_mail(service.name, limit=20)
        self.assertTrue(alert.wakes)
        self.assertIn("NFS", alert.subject)
        self.assertEqual([it for it in self.services if it in alert.subject], [service.name])
        self.assertIn(command, commands_of(alert))

        self.assertFalse(service.works())
        self.follow(alert)
        service.wait_until_working()
        all_clear = self.wait_for_mail("Solved:.*NFS", limit=ALL_CLEAR_WITHIN_S)
        self.assertEqual([it.subject for it in self.server.mails], [alert.subject, all_clear.subject])
        # A server also answers during its grace period, while clients still wait.
        self.assertNotIn("can read and write everything", all_clear.words)

    def run_pass_during_outage(self, service):
        wait_until(lambda: not service.listens(), f"{service.name} to stop", limit=120)
        self.watcher.start()

    def test_config_check(self):
        """`config check` lists each service"""
        said = self.watcher.host.shell("petanotify config check").stdout
        if os.environ.get("PETANOTIFY_SHOW_MAILS"):
            print(said, flush=True)
        for name in self.services:
            self.assertRegex(said, rf"(?im)^ok .*NFS.*\b{name}\b")

    def test_killed_server(self):
        """a server that systemd has given up is urgent by the third pass, and the advised commands start it"""
        service = self.services["photos"]
        self.expect_alert_and_cure(
            service,
            lambda: service.host.kill_until_given_up(service.kind),
            "systemctl reset-failed 'ceph-*@nfs.photos.*'",
        )

    def test_frozen_server(self):
        """a frozen server is urgent by the third pass, and the advised commands restart it"""
        service = self.services["photos"]

        def freeze():
            self.addCleanup(service.signal_server, "CONT")
            service.signal_server("STOP")
            self.assertTrue(service.listens())

        self.expect_alert_and_cure(service, freeze, "systemctl restart --all 'ceph-*@nfs.photos.*'")

    def test_disabled_unit(self):
        """as on Ceph 21, systemd forgets the unit of a dead server, and the advised commands start it all the same"""
        service = self.services["photos"]
        (unit,) = service.host.units(service.kind)

        def disable():
            self.addCleanup(service.host.run, "systemctl", "enable", unit)
            service.host.shell(f"systemctl disable --now {unit}; systemctl reset-failed")
            self.assertNotIn(unit, service.host.shell("systemctl list-units --all --full").stdout)

        self.expect_alert_and_cure(service, disable, "ceph orch start nfs.photos")

    def test_rebooted_host(self):
        """ok-to-stop refuses the host of a last server. It goes off anyway, and after the boot the advice cures NFS"""
        service = self.services["photos"]
        host = service.host
        refusal = self.watcher.host.shell(f"petanotify ok-to-stop {host.name}", check=False)
        self.assertEqual(refusal.returncode, 1)
        self.assertIn("no server of NFS service photos is left", refusal.stdout)
        host.cut_power()
        alert = self.wait_for_mail("URGENT.*NFS", limit=300)
        host.start()
        self.assertFalse(service.works())
        self.assertIn(f"ceph cephadm check-host {host.name}", commands_of(alert))
        self.follow(alert, [it for it in steps_of(alert) if "NFS" in it.sentence])
        service.wait_until_working()

    def test_stopped_ingress(self):
        """a stopped haproxy before a running server is urgent by the third pass, and the advised command starts it"""
        service = self.services["videos"]
        self.expect_alert_and_cure(
            service,
            lambda: self.stop_daemons("haproxy", [name for name, it in self.hosts.items() if it.units("haproxy")]),
            "ceph orch restart ingress.nfs.videos",
        )

    def test_planned_work(self):
        """one service restarts, one moves and one is removed, and a pass begins during each outage: no mail"""
        restarted, moved, removed = self.services["photos"], self.services["music"], self.services.pop("drafts")
        self.delay_start(restarted.host, restarted.kind)
        self.cluster.ceph(f"orch restart {restarted.kind}")
        self.run_pass_during_outage(restarted)
        self.assertFalse(restarted.listens(), "the pass has missed the restart")
        wait_until(restarted.listens, "the end of the restart", limit=120)

        moved.move_to("n3" if moved.host.name == "n2" else "n2")
        self.watcher.start()
        wait_until(moved.listens, "the end of the move", limit=120)

        self.cluster.ceph(f"nfs cluster rm {removed.name}")
        self.run_pass_during_outage(removed)
        self.watcher.wait_for_passes(3)
        self.assertFalse(removed.is_listed())
        restarted.wait_until_working()
        moved.wait_until_working()
        self.expect_no_mail()
        self.assertEqual(self.watcher.status()["incidents"], [])


def prepare(package):
    cluster = Nfs.cluster
    cluster.heal()
    prepare_cluster(cluster)
    services = [
        Service(cluster, "photos", "n3", 2049),
        Service(cluster, "music", "n2", 2050),
        Service(cluster, "drafts", "n3", 2051),
        Service(cluster, "videos", "n2", 2052, has_ingress=True),
    ]
    for service in services:
        service.create()
    Nfs.services = {it.name: it for it in services}

    Nfs.watcher = watcher = Watcher(cluster.hosts["n1"])
    for service in services:
        service.wait_until_working()
    watcher.install(package)
    watcher.stop()
    watcher.withhold_admin_key()
    watcher.set_interval(60)
    if program := os.environ.get("PETANOTIFY"):
        shutil.copyfile(program, watcher.host.path("/usr/bin/petanotify"))


if __name__ == "__main__":
    end_orderly_on_signals()
    sys.exit(main(__doc__, Nfs, prepare))
