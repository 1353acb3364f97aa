"""Failures that Consul shows: of nodes, replication jobs, iSCSI disks, and its own."""

from tests.system.cluster import scenario
from tests.system.cluster.common import ANOTHER
from tests.system.cluster.scenario import Scenario
from tests.system.parts.consul import Consul
from tests.system.parts.petasan import Petasan


class ConsulScenarios(Scenario):
    everybody = ("ops", "oncall", "admin")

    def test_nodes_vanish_and_return(self):
        """a node is killed, another one leaves, both return"""
        self.check_quiet()
        self.consul.kill("node5")
        first = self.expect_wrong("node down: node5", to=self.everybody)
        self.check_quiet()
        self.consul.leave("node4")
        update = self.expect_wrong("node4", "node5", within=1, to=self.everybody)
        self.check_quiet()
        self.consul.restart("node5")
        self.check()
        self.expect_no_mail()
        self.consul.restart("node4")
        self.expect_well(first, to=self.everybody)
        self.expect_thread(first, update)
        self.check_quiet()

    def test_replication_job_fails(self):
        """a replication job of PetaSAN fails twice, and nobody else deletes its key"""
        folder = "PetaSAN/Replication/Failed_Jobs/"
        job = {"job_id": "00012", "job_name": "nightly", "node_name": "node2"}
        job["destination_cluster_name"] = "dr-site"
        for _ in range(2):
            self.consul.put(f"{folder}00012", job)
            self.expect_wrong("nightly", "00012", "node2", "dr-site", within=ANOTHER)
            self.check_quiet()
            self.assertIsNone(self.consul.request(f"/v1/kv/{folder}?recurse"))

    def test_no_leader(self):
        """two of three Consul servers die: the pass works on, says so, and names both nodes"""
        self.check_quiet()
        self.consul.kill_servers("node2", "node3")
        no_leader = [r"(?i)leader"]
        first = self.expect_wrong("node2", "node3", to=self.everybody, said=no_leader)
        self.check(said=no_leader)
        self.expect_no_mail()
        self.consul.restart("node2")
        self.consul.restart("node3")
        self.consul.wait_until_whole()
        self.expect_well(first, to=self.everybody)
        self.check_quiet()

    def test_leader_lost_for_long(self):
        """Consul has no leader for longer than blind_after: that is reported with the servers gone"""
        self.petanotify.settings["notify"] |= {"blind_after": "3m"}
        self.check_quiet()
        self.consul.kill_servers("node2", "node3")
        no_leader = [r"(?i)leader"]
        first = self.expect_wrong("node2", "node3", to=self.everybody, said=no_leader)
        update = self.expect_wrong(
            "no leader", "2 of its 3 servers", "node2", "node3", within=ANOTHER, to=self.everybody, said=no_leader
        )
        self.expect_thread(first, update)
        self.consul.heal()
        self.expect_well(first, to=self.everybody)
        self.check_quiet()

    def test_power_cut(self):
        """all machines lose power, one server comes back alone: its mail names the nodes that did not"""
        self.petanotify.settings["notify"] |= {"blind_after": "3m"}
        self.check_quiet()
        self.consul.kill_all()
        self.consul.restart("node1")
        nobody_leads = {"status": 1, "said": [r"check nodes: Consul: "]}
        self.expect_wrong("node2", "node3", "node4", "node5", to=self.everybody, **nobody_leads)
        self.expect_wrong("no leader", "2 of its 3 servers", within=ANOTHER, to=self.everybody, **nobody_leads)

    def test_node_that_cannot_be_read(self):
        """a node's entry is broken: it is named, the others count, and what was known stays"""
        self.check_quiet()
        self.consul.kill("node5")
        first = self.expect_wrong("node5", to=self.everybody)
        self.consul.put("PetaSAN/Nodes/node5", b"{ half a docu")
        self.addCleanup(scenario.cluster.put_node, "node5")
        self.consul.kill("node4")
        broken = {"status": 1, "said": [r"PetaSAN/Nodes/node5"]}
        self.expect_wrong("node4", "node5", within=ANOTHER, to=self.everybody, **broken)
        scenario.cluster.put_node("node5")
        self.consul.heal()
        self.expect_well(first, to=self.everybody)

    def test_access_control(self):
        """a Consul with ACLs: with too few rights no node is taken for gone"""
        master = "5f0f0b2e-6f3a-4d0e-9d55-3c1b7a8e9f10"
        with Consul(scenario.folder / "consul-with-acls", agents=1, master_token=master) as consul:
            consul.put("PetaSAN/Nodes/node1", {"name": "node1"})
            self.petanotify.settings["consul"]["address"] = consul.url()
            # What it takes to share the state is the matter of tests/system/ha.
            self.petanotify.settings["ha"] = {"mode": "off"}
            self.petanotify.secrets += [master]

            def use_token(rules):
                path = self.petanotify.write_secret("consul-token", consul.create_token(rules))
                self.petanotify.settings["consul"]["token_file"] = path

            self.assertEqual(self.states()["nodes"], "unknown")
            self.check(status=1, said=[r"nodes"])
            # May read the keys and no members: Consul answers an empty list.
            use_token('key_prefix "PetaSAN/" { policy = "read" }')
            self.check(status=1, said=[r"nodes"])
            self.expect_no_mail()
            use_token('key_prefix "PetaSAN/" { policy = "read" } node_prefix "" { policy = "read" }')
            self.check()
            self.assertEqual(self.states()["nodes"], "ok")
            self.expect_no_mail()


class IscsiScenarios(Scenario):
    """Ceph is healthy throughout: Consul alone knows whether clients reach their iSCSI disks."""

    recipients = ("ops", "oncall")

    def setUp(self):
        super().setUp()
        self.petasan = Petasan(self.consul)
        self.addCleanup(self.petasan.reset)
        self.petasan.set_service_minutes(node1=9000, node2=8000, node3=7000)

    def test_disk_without_node(self):
        """no node serves an iSCSI disk: the third pass reports it, and its end after minutes of calm"""
        self.petasan.start_disk("00001", paths=2)
        self.petasan.serve("node4", "00001", 1, 2)
        self.check_quiet()
        self.petasan.end_service("node4")
        self.check_quiet()
        self.check_quiet()
        first = self.expect_wrong("iSCSI disk 00001", "node4", within=1)
        self.assertRegex(self.text(first), r"(?m)^Clients: .*cannot reach")
        self.check_quiet()

        self.petasan.serve("node5", "00001", 1, 2)
        self.check_quiet()
        self.assertIn("iSCSI", self.text(self.expect_well(first)))
        self.check_quiet()

    def test_paths_taken_over(self):
        """a node dies and others take over its iSCSI paths: only the node is reported"""
        # During maintenance the other nodes do not power it off.
        self.petasan.set_fencing(False)
        self.petasan.start_disk("00001", paths=2)
        self.petasan.serve("node4", "00001", 1, 2)
        self.check_quiet()
        self.consul.kill("node4")
        self.expect_wrong("node4")
        self.petasan.serve("node5", "00001", 1)
        self.check_quiet()
        self.petasan.serve("node3", "00001", 2)
        for _ in range(3):
            self.check_quiet()

    def test_disks_stopped(self):
        """an administrator stops one iSCSI disk, then all: no mail"""
        disks = ("00001", "00002", "00003")
        for disk in disks:
            self.petasan.start_disk(disk, paths=1)
            self.petasan.serve("node4", disk, 1)
        self.check_quiet()
        for stopped in (disks[:1], disks[1:]):
            for disk in stopped:
                self.petasan.stop_disk(disk)
            self.check_quiet()
            for disk in stopped:
                self.petasan.delete_disk(disk)
            for _ in range(3):
                self.check_quiet()

    def test_disks_forgotten(self):
        """PetaSAN forgets all iSCSI disks at a cold start: the mail names them and says where to start them"""
        for disk in ("00001", "00002"):
            self.petasan.start_disk(disk, paths=1)
            self.petasan.serve("node4", disk, 1)
        self.check_quiet()
        self.petasan.set_service_minutes(node1=0, node2=0, node3=1)
        self.petasan.forget_disks()
        self.expect_wrong("iSCSI", "00001", "00002", "web interface", within=3)
        self.check_quiet()

    def test_no_disks(self):
        """a cluster without iSCSI disks: no mail mentions iSCSI"""
        for _ in range(3):
            self.check_quiet()
        self.consul.kill("node5")
        self.assertNotIn("iscsi", self.text(self.expect_wrong("node5")).lower())
