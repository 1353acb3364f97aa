"""An ingress before S3 on a real cephadm cluster: a dead address is urgent, and the advised commands cure it.

haproxy and keepalived run on n2 and n3. A real S3 client judges each failure and each cure. n1 is set up with the guide's
quick start, and its service gets only the read-only key. Each test begins without a state.
Needs root, tests/system/cephadm/template and the deb.

    python3 -m tests.system.cephadm.test_ingress [--keep] [WORD…]    all tests, or those whose name has a WORD
    python3 -m tests.system.cephadm.test_ingress --remove            only removes a cluster that was kept

The options and variables are those of test_nfs.py.
"""

import json
import os
import shutil
import sys

from tests.system.cephadm.nfs import BLOCKED_S, VIRTUAL_ADDRESS, prepare_ingress
from tests.system.cephadm.scenario import ALL_CLEAR_WITHIN_S, Scenario, main
from tests.system.cephadm.steps import commands_of
from tests.system.cephadm.watchers import Watcher
from tests.system.parts.processes import end_orderly_on_signals, wait_until

SERVICE, HOSTS, PORT = "ingress.rgw.s3", ["n2", "n3"], 8080


class Ingress(Scenario):
    # `prepare` sets this.
    watcher = None

    def setUp(self):
        super().setUp()
        self.addCleanup(self.watcher.stop)
        self.cluster.heal()
        self.place_on(HOSTS)
        self.server.mails.clear()
        self.watcher.start_anew(risks=False)
        self.expect_no_mail()

    def place_on(self, names):
        addresses = {"virtual_ip": f"{VIRTUAL_ADDRESS}/24", "frontend_port": PORT, "monitor_port": 1967}
        spec = {"service_type": "ingress", "service_id": "rgw.s3", "placement": {"hosts": names}}
        admin = self.cluster.admin()
        admin.write("/root/ingress.json", json.dumps(spec | {"spec": {"backend_service": "rgw.s3", **addresses}}))
        self.cluster.ceph("orch apply -i /root/ingress.json")
        self.wait_until_running(haproxy=names, keepalived=names)
        self.wait_until_working()

    def wait_until_running(self, **hosts_by_kind):
        """Waits until cephadm knows it. By itself, cephadm looks only every 10 minutes."""

        def is_known():
            daemons = [it for it in self.cluster.json("orch ps --refresh") if it.get("status") == 1]
            return all(
                sorted(it["hostname"] for it in daemons if it["daemon_type"] == kind) == names
                for kind, names in hosts_by_kind.items()
            )

        wait_until(is_known, f"cephadm to list {hosts_by_kind}", limit=240)

    def works(self):
        return self.cluster.works("s3", BLOCKED_S, f"{VIRTUAL_ADDRESS}:{PORT}")

    def wait_until_working(self):
        wait_until(self.works, "a client to work through the ingress", limit=120)

    def expect_alert_and_cure(self, kind):
        self.watcher.stop()
        self.stop_daemons(kind, HOSTS)
        self.wait_until_running(**{kind: []})
        self.assertFalse(self.works())
        self.assertTrue(self.cluster.works("s3", BLOCKED_S), "the gateways themselves work")
        self.watcher.start()
        alert = self.wait_for_mail("S3 ingress rgw.s3")
        self.assertTrue(alert.wakes)
        self.assertNotIn("can read and write everything", alert.words)
        self.assertIn(f"ceph orch restart {SERVICE}", commands_of(alert))
        self.follow(alert)
        self.wait_until_working()
        all_clear = self.wait_for_mail("Solved:.*S3", limit=ALL_CLEAR_WITHIN_S)
        self.assertEqual([it.subject for it in self.server.mails], [alert.subject, all_clear.subject])

    def test_dead_haproxy(self):
        """without any haproxy the address is urgent, and the advised commands cure it"""
        self.expect_alert_and_cure("haproxy")

    def test_dead_keepalived(self):
        """without any keepalived the address is urgent, and the advised commands cure it"""
        self.expect_alert_and_cure("keepalived")

    def test_one_of_two(self):
        """one dead haproxy of two gets no mail, and ok-to-stop refuses the host of the other"""
        self.assertRegex(self.watcher.ask("config check"), r"(?m)^ok .*ingress.*rgw\.s3")
        self.watcher.stop()
        self.stop_daemons("haproxy", ["n2"])
        self.wait_until_running(haproxy=["n3"])
        self.wait_until_working()
        self.watcher.start()
        self.watcher.wait_for_passes(4)
        self.expect_no_mail()
        self.assertIn("no host for S3 ingress rgw.s3 is left", " ".join(self.watcher.ask("ok-to-stop n3").split()))

    def test_single_host_and_removal(self):
        """an ingress on one host is a risk, and its removal gets no mail"""
        self.assertNotIn("rgw-ingress", self.watcher.ask("risks --json"))
        self.watcher.stop()
        self.place_on(["n3"])
        self.assertIn("gateways:rgw-ingress/rgw.s3", self.watcher.ask("risks --json"))
        self.watcher.start()
        self.cluster.ceph(f"orch rm {SERVICE}")
        self.wait_until_running(haproxy=[], keepalived=[])
        self.assertFalse(self.works())
        self.watcher.wait_for_passes(4)
        self.expect_no_mail()


def prepare(package):
    cluster = Ingress.cluster
    cluster.heal()
    prepare_ingress(cluster)
    Ingress.watcher = watcher = Watcher(cluster.hosts["n1"])
    watcher.install(package)
    watcher.stop()
    watcher.withhold_admin_key()
    if program := os.environ.get("PETANOTIFY"):
        shutil.copyfile(program, watcher.host.path("/usr/bin/petanotify"))


if __name__ == "__main__":
    end_orderly_on_signals()
    sys.exit(main(__doc__, Ingress, prepare))
