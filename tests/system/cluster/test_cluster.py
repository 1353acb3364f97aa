"""petanotify on a real Ceph, a real Consul and a real mail server.

Each test breaks something, makes passes, reads the mails back from the mailboxes
and mends it again. Two clusters share the tests. Run as a program it prints one line per
test, everything it knows about one that failed, and the counts of each cluster after its
tests. Needs root, the packages that tests/system/install names, and the release build.

    python3 -m tests.system.cluster.test_cluster [NAME…]     all tests, or those whose name contains one of these
"""

import contextlib
import os
import re
import shlex
import socket
import subprocess
import sys
import time
import unittest
from datetime import UTC, datetime, timedelta
from pathlib import Path

from tests.system.cluster.common import ANOTHER, END, FIRST, MINUTE, PlainResult
from tests.system.parts.cluster import LOGIN, Cluster
from tests.system.parts.consul import Consul
from tests.system.parts.consul import binary as consul_binary
from tests.system.parts.docs import shell_blocks
from tests.system.parts.petanotify import Petanotify, binary
from tests.system.parts.petasan import Petasan
from tests.system.parts.processes import (
    PartFailed,
    end_orderly_on_signals,
    free_ports,
    isolated,
    private_folder,
    processes_below,
    run,
    wait_until,
)

# Side by side, because most tests wait. Each is in namespaces of its own. However this process ends, they go with it, and all
# that lives in them.
CLUSTERS = 2
ENDS_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]

# What subjects have in common, whatever their other words.
GOOD_NEWS = r"\b(again|no longer|back to|removed from|solved|all is well)\b"
WELL = rf"\[\w+\] .*{GOOD_NEWS}.*"
WRONG = rf"\[\w+\] (?!.*{GOOD_NEWS}).+"

# Exit statuses of the tests with one of these values.
FAILED, NOTHING_TO_DO = 1, 3

stage = contextlib.ExitStack()
folder = None
cluster = None


def start_cluster(below):
    global folder, cluster
    run(["ip", "link", "set", "lo", "up"])
    folder = stage.enter_context(private_folder("cluster", below))
    cluster = stage.enter_context(Cluster(folder / "cluster"))


def end_cluster():
    stage.close()
    left = processes_below(folder) if folder else []
    if left:
        raise PartFailed("still running: " + "; ".join(left))


class Scenario(unittest.TestCase):
    """What all tests share: passes, mailboxes, and a whole cluster before and after."""

    # ops and oncall are told everything, admin of nodes alone.
    recipients = ("ops", "oncall", ("admin", ["nodes"]))

    def setUp(self):
        self.ceph, self.consul, self.mail = cluster.ceph, cluster.consul, cluster.mail
        self.mail.clear()
        self.consul.forget()
        settings = cluster.settings(*self.recipients)
        self.petanotify = Petanotify(folder / self._testMethodName, settings, secrets=[cluster.password])
        password = self.petanotify.write_secret("smtp-password", cluster.password + "\n")
        settings["smtp"]["password_file"] = password
        self.passes = []
        self.message_ids = set()

    def tearDown(self):
        cluster.heal()
        self.assertEqual(self.petanotify.leaks(), [], "the password can be read there")
        if self.petanotify.state_file.exists():
            self.assertEqual(oct(self.petanotify.state_mode()), oct(0o600))

    def report(self):
        """Everything there is to know when the test has failed."""
        log = self.mail.log().splitlines()[-20:]
        return "\n".join([self.petanotify.report(), "--- the end of Postfix's log", *log])

    def check(self, *flags, status=0, said=()):
        """A pass one minute after the last one: its exit status, an empty standard output, and what it said on standard error.

        With status 0 and nothing expected to be said, it must not have complained.
        """
        self.petanotify.let_pass(MINUTE)
        started = datetime.now(UTC)
        run = self.petanotify.run("check", *flags)
        self.passes.append((started + self.petanotify.ahead, datetime.now(UTC) + self.petanotify.ahead))
        self.assertEqual(run.status, status, "exit status")
        self.assertEqual(run.stdout, "", "standard output, which is no terminal")
        for line in run.stderr.splitlines():
            self.assertRegex(line, r"\Apetanotify: ")
        for pattern in said:
            self.assertRegex(run.stderr, pattern)
        if status == 0 and not said:
            self.assertNotRegex(run.stderr, r"(?m)^petanotify: (error|warning): ")
        return run

    def check_quiet(self):
        """A pass that finds nothing new, says nothing and mails nothing."""
        run = self.check()
        self.assertEqual(run.stderr, "")
        self.expect_no_mail()

    def check_until_mail(self, passes, **expected):
        """Passes until one of them has brought a mail, at most so many."""
        for _ in range(passes):
            self.check(**expected)
            if any(self.mail.read(mailbox) for mailbox in self.mail.mailboxes):
                return
        self.fail(f"none of {passes} passes brought a mail")

    def expect_wrong(self, *names, within=FIRST, to=("ops", "oncall"), **expected):
        """Within so many passes each of these mailboxes gets one mail about a failure, which names all of these."""
        self.check_until_mail(within, **expected)
        mails = self.expect_mails(WRONG, to=to)
        for name in names:
            self.assertIn(name, " ".join(self.text(mails, to[0]).split()))
        return mails

    def take_time_to_repair(self):
        """An OSD that is back by the next pass counts as restarted by systemd, and its all-clear waits an hour."""
        self.check_quiet()

    def expect_well(self, *earlier, within=END, to=("ops", "oncall"), **expected):
        """Within so many passes each of these mailboxes gets one mail about the end, in the thread of the earlier ones."""
        self.check_until_mail(within, **expected)
        mails = self.expect_mails(WELL, to=to)
        for first in earlier:
            self.expect_thread(first, mails)
        return mails

    def text(self, mails, mailbox="ops"):
        """Subject and plain text of the first mail to a mailbox."""
        mail = mails[mailbox][0]
        return f"{mail['Subject']}\n{mail.get_body(('plain',)).get_content()}"

    def expect_mails(self, *subjects, to=("ops", "oncall")):
        """Each of these mailboxes got one mail per pattern and nothing else; all others nothing.

        Returns the mails by mailbox, in the order of the patterns, and empties the mailboxes.
        """
        received = {}
        for mailbox in self.mail.mailboxes:
            mails = self.mail.read(mailbox)
            found = [str(mail["Subject"]) for mail in mails]
            expected = subjects if mailbox in to else ()
            self.assertEqual(len(found), len(expected), f"mails to {mailbox}: {found}")
            received[mailbox] = []
            for pattern in expected:
                matching = [mail for mail in mails if re.fullmatch(pattern, str(mail["Subject"]))]
                self.assertEqual(len(matching), 1, f"mails to {mailbox} like {pattern}: {found}")
                self.check_mail(matching[0], mailbox)
                received[mailbox].append(matching[0])
        self.mail.clear()
        return received

    def expect_no_mail(self):
        """No mailbox got anything."""
        self.expect_mails(to=())

    def check_mail(self, mail, mailbox):
        """What holds for every mail."""
        self.assertEqual(mail.defects, [])
        self.assertEqual(mail.get_all("To"), [self.mail.address(mailbox)])
        self.assertEqual(mail.get_all("Delivered-To"), [self.mail.address(mailbox)])
        self.assertEqual(mail["From"].addresses[0].addr_spec, self.mail.address(LOGIN))
        # Ticket systems make no ticket of a mail that has it.
        self.assertNotIn("Auto-Submitted", mail)
        for other in self.mail.mailboxes:
            if other != mailbox:
                self.assertNotIn(self.mail.address(other).encode(), mail.as_bytes())

        self.assertEqual(len(mail.get_all("Message-ID")), 1)
        self.assertRegex(mail["Message-ID"], r"\A<[^<>@\s]+@[^<>@\s]+>\Z")
        copy = mailbox, mail["Message-ID"]
        self.assertNotIn(copy, self.message_ids, "a Message-ID for the second time")
        self.message_ids.add(copy)

        # The header has whole seconds.
        date, second = mail["Date"].datetime, timedelta(seconds=1)
        self.assertTrue(any(started - second <= date <= ended for started, ended in self.passes), f"Date: {date}")

    def expect_thread(self, first, *later):
        """The later mails answer the first one of the same mailbox."""
        for mailbox, mails in first.items():
            for answers in later:
                for root, answer in zip(mails, answers[mailbox]):
                    self.assertEqual(answer["In-Reply-To"], root["Message-ID"])
                    self.assertIn(root["Message-ID"], answer["References"])
                    self.assertNotEqual(answer["Message-ID"], root["Message-ID"])

    def queue(self):
        """The pending mails, oldest first, as `queue list --json` tells them."""
        run = self.petanotify.run("queue", "list", "--json")
        self.assertEqual((run.status, run.stderr), (0, ""))
        document = run.json
        self.assertEqual(document["version"], 1)
        keys = "id check kind raised to name subject attempts last_attempt next_attempt last_error"
        for message in document["messages"]:
            self.assertEqual(set(message), set(keys.split()))
        return document["messages"]

    def expect_queue(self, *, attempts, to=("ops", "oncall")):
        """One mail to each of these is pending and has been tried so often."""
        pending = sorted((message["to"], message["attempts"]) for message in self.queue())
        self.assertEqual(pending, sorted((self.mail.address(mailbox), attempts) for mailbox in to))

    def dry_run(self):
        """What `check --dry-run --json` answers, having sent nothing and written nothing."""
        state = self.petanotify.state_file
        before = state.read_bytes() if state.exists() else None
        run = self.petanotify.run("check", "--dry-run", "--json")
        document = run.json
        self.assertEqual((document["version"], document["dry_run"]), (1, True))
        self.assertEqual(state.read_bytes() if state.exists() else None, before)
        self.expect_no_mail()
        return document

    def check_states(self, **states):
        """A dry run finds the checks in these states, and all others ok."""
        expected = {"capacity": "ok", "nodes": "ok", "osds": "ok", "health": "ok"} | states
        self.assertEqual(self.states(), expected)

    def states(self):
        """The state of each check in a dry run: ok, alert or unknown."""
        return {check["name"]: check["state"] for check in self.dry_run()["checks"]}

    def memory(self):
        """What the state file remembers as wrong."""
        topics = self.petanotify.state()["cluster"]["topics"]
        return {name: topic["problems"] for name, topic in topics.items() if topic["problems"]}


class CephScenarios(Scenario):
    def test_healthy(self):
        """a healthy cluster: no word, no mail, and all commands agree"""
        self.check_quiet()
        self.check_quiet()
        self.check_states()
        self.assertEqual(self.queue(), [])
        self.assertEqual(self.petanotify.state()["version"], 7)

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
        self.expect_mails(".*still.*paused.*", to=("ops",))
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
        self.addCleanup(cluster.put_node, "node5")
        self.consul.kill("node4")
        broken = {"status": 1, "said": [r"PetaSAN/Nodes/node5"]}
        self.expect_wrong("node4", "node5", within=ANOTHER, to=self.everybody, **broken)
        cluster.put_node("node5")
        self.consul.heal()
        self.expect_well(first, to=self.everybody)

    def test_access_control(self):
        """a Consul with ACLs: with too few rights no node is taken for gone"""
        master = "5f0f0b2e-6f3a-4d0e-9d55-3c1b7a8e9f10"
        with Consul(folder / "consul-with-acls", agents=1, master_token=master) as consul:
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


class MailScenarios(Scenario):
    def test_mail_server_down(self):
        """the mail server is down for three passes, then everything is delivered once"""
        self.check_quiet()
        self.mail.stop()
        self.ceph.kill_osd(2)
        for attempt in (1, 2, 3):
            self.check(status=1, said=[r"(?i)refused"])
            self.expect_queue(attempts=attempt)
            for message in self.queue():
                self.assertRegex(message["subject"], r"1 OSD down on node1: osd\.2")
                self.assertRegex(message["last_error"], r"(?i)refused")
        listed = self.petanotify.run("queue", "list").stdout
        self.assertIn("ops@example.org", listed)
        # The whole error in one line, for programs that search it.
        self.assertIn(self.queue()[0]["last_error"], listed)

        # A second one dies before anybody was told of the first: the mail that waits tells of both.
        self.ceph.kill_osd(1)
        self.mail.start()
        self.check()
        self.expect_mails(WRONG)
        self.assertEqual(self.queue(), [])
        self.check_quiet()

    def test_message_id_at_every_attempt(self):
        """deferred after the data, twice: the Message-ID is the same at every attempt"""
        self.mail.defer_after_data(True)
        self.ceph.kill_osd(2)
        read = self.mail.log().count("message-id=")
        self.check(status=1, said=[r"451"])
        self.check(status=1)
        self.expect_queue(attempts=2)
        self.mail.wait_until_logged("message-id=", read + 4)
        self.mail.defer_after_data(False)
        self.check()
        mails = self.expect_mails(WRONG)
        ids = {mails[mailbox][0]["Message-ID"] for mailbox in ("ops", "oncall")}
        self.assertEqual(len(ids), 1, "all are told the same")
        seen = self.mail.log().count(f"message-id={ids.pop()}")
        self.assertEqual(seen, 6, "how often the server saw that Message-ID")

    def test_wrong_password(self):
        """a wrong password: tried by both logins, not again in the next pass, and delivered once it is right"""
        good = self.petanotify.settings["smtp"]["password_file"]
        wrong = self.petanotify.write_secret("wrong-password", "not the password")
        self.petanotify.secrets += ["not the password"]
        self.petanotify.settings["smtp"]["password_file"] = wrong
        self.ceph.kill_osd(2)
        before = self.mail.log().count("authentication failed")
        self.check("-vv", status=1, said=[r"535 .*authentication failed"])
        self.check(status=1, said=[r"2 mails stay queued"])
        self.assertEqual(self.mail.log().count("authentication failed") - before, 2)
        self.expect_no_mail()
        self.expect_queue(attempts=1)
        self.petanotify.settings["smtp"]["password_file"] = good
        self.check("-vv")
        self.expect_mails(WRONG)

    def test_certificates(self):
        """an unknown CA, a self-signed certificate, another host's name: no mail leaves"""
        smtp = self.petanotify.settings["smtp"]
        good = dict(smtp)
        self.ceph.kill_osd(2)
        del smtp["ca_file"]
        self.check(status=1, said=[r"(?i)certificate"])
        smtp.update(good, port=self.mail.self_signed_port)
        self.check(status=1, said=[r"(?i)certificate"])
        smtp.update(good, host="127.0.0.1")
        self.check(status=1, said=[r"(?i)certificate"])
        self.expect_no_mail()
        self.expect_queue(attempts=3)
        self.assertEqual(self.mail.log().count("certificate expired"), 0)
        smtp.update(good)
        self.check()
        self.expect_mails(WRONG)

    def test_verification_off(self):
        """verify = false delivers to a self-signed server"""
        self.petanotify.settings["smtp"].update(verify=False, port=self.mail.self_signed_port)
        self.check_quiet()
        self.ceph.kill_osd(2)
        self.expect_wrong("osd.2")

    def test_implicit_tls(self):
        """TLS from the first byte"""
        self.petanotify.settings["smtp"].update(security="tls", port=self.mail.tls_port)
        self.check_quiet()
        self.ceph.kill_osd(2)
        self.expect_wrong("osd.2")

    def test_refused_recipient(self):
        """a recipient who is refused for good does not hold up the others"""
        self.petanotify.settings["recipient"].insert(0, {"address": "gone@example.org"})
        self.ceph.kill_osd(2)
        self.check(status=1, said=[r"550 .*gone@example\.org"])
        self.expect_mails(WRONG)
        self.check(status=1)
        self.expect_no_mail()
        self.expect_queue(attempts=1, to=["gone"])
        self.assertRegex(self.queue()[0]["last_error"], r"550 .*User unknown")


class HangingScenarios(Scenario):
    """Nobody answers but the last mail server."""

    recipients = ("ops",)

    def test_all_others_hang(self):
        """Ceph, Consul, name servers, two mail servers and the heartbeat hang: mail leaves by the third"""
        settings = self.petanotify.settings
        good = settings["smtp"]
        mute = {"host": "127.0.0.1", "port": 0, "security": "none", "from": good["from"]}
        with contextlib.ExitStack() as hanging:
            # The kernel takes connections to them, and nobody ever reads what is said.
            listener = hanging.enter_context(socket.create_server(("127.0.0.1", 0)))
            resolver = hanging.enter_context(socket.socket(type=socket.SOCK_DGRAM))
            resolver.bind(("127.0.0.53", 53))
            mute["port"] = listener.getsockname()[1]

            # A mail is left over from a pass in which no server took it.
            settings["smtp"] = {**mute, "timeout": "1s"}
            self.ceph.kill_osd(2)
            self.check(status=1, said=[r"1 mail stays queued"])

            resolv = folder / "resolv.conf"
            resolv.write_text("nameserver 127.0.0.53\noptions timeout:30 attempts:5\n")
            hanging.callback(run, ["umount", "/etc/resolv.conf"])
            run(["mount", "--bind", resolv, "/etc/resolv.conf"])
            self.ceph.kill_mon()
            settings["smtp"] = {**mute, "host": "mail.example.net"}
            settings["smtp.relay"] = [mute, good]
            settings["consul"]["address"] = "http://consul.example.net:8500"
            settings["heartbeat"] = {"url": "http://beat.example.net/", "fail": True}
            # Ten seconds before the unit's TimeoutStartSec; the run fails where it takes longer.
            self.petanotify.limit_s = 80
            self.check(status=1, said=[r"check nodes", r"check osds", r"mail\.example\.net"])
        self.expect_mails(WRONG, to=("ops",))


class ImportScenarios(Scenario):
    """An empty configuration, with the mail settings and followers in PetaSAN's own keys."""

    def setUp(self):
        super().setUp()
        self.petanotify.settings = None
        self.petanotify.environment = {
            "CEPH_ARGS": f"--conf {self.ceph.conf} --name {self.ceph.readonly_name}"
            f" --keyring {self.ceph.readonly_keyring}",
            "CONSUL_HTTP_ADDR": self.consul.url(),
            "SSL_CERT_FILE": str(self.mail.ca_file),
        }
        self.addCleanup(self.consul.delete, "PetaSAN/Config")
        self.addCleanup(self.consul.delete, "PetaSAN/Users/?recurse")

    def put_users(self):
        for user, notify, address in [
            ("admin", False, "admin@example.org"),
            ("mary", True, "ops@example.org"),
            ("nightshift", True, "oncall@example.org"),
            ("intern", True, ""),
        ]:
            self.consul.put(
                f"PetaSAN/Users/{user}",
                {"name": user.title(), "user_name": user, "password": "5e884898da", "role_id": 1}
                | {"email": address, "notfiy": notify},
            )

    def put_settings(self):
        self.consul.put(
            "PetaSAN/Config",
            {
                "email_notify_smtp_server": self.mail.host,
                "email_notify_smtp_port": str(self.mail.starttls_port),
                "email_notify_smtp_email": self.mail.address(LOGIN),
                "email_notify_smtp_password": cluster.password,
                "email_notify_smtp_security": 2,
                "storage_engine": "bluestore",
            },
        )

    def test_empty_configuration(self):
        """an empty configuration: all from PetaSAN, then from what is kept of it"""
        self.put_users()
        self.put_settings()
        self.check_quiet()
        self.ceph.kill_osd(2)
        first = self.expect_wrong("osd.2")
        shown = self.petanotify.run("config", "show")
        self.assertIn("ops@example.org", shown.stdout)
        self.assertIn("PetaSAN", shown.stdout)

        kept = self.petanotify.state_file.parent / "petasan-import.json"
        self.assertEqual(oct(kept.stat().st_mode & 0o777), oct(0o600))
        (closed,) = free_ports(1)
        self.petanotify.environment["CONSUL_HTTP_ADDR"] = f"127.0.0.1:{closed}"
        self.ceph.kill_osd(1)
        without_consul = [r"nodes", r"(?m)^petanotify: warning: .*PetaSAN"]
        update = self.expect_wrong("osd.1", "osd.2", within=ANOTHER, status=1, said=without_consul)
        self.expect_thread(first, update)

    def test_mail_not_set_up(self):
        """mail is not set up: alerts wait, the pass says what is missing, then they go out"""
        missing = r"(?m)^petanotify: error: mail is not set up: .*PetaSAN"
        self.check(said=[missing])
        self.ceph.kill_osd(2)
        self.check(status=1, said=[missing])
        self.expect_no_mail()
        self.assertEqual(len(self.queue()), 1)
        self.put_settings()
        self.check(status=1, said=[r"(?m)^petanotify: warning: no recipients are configured"])
        self.put_users()
        self.check()
        self.expect_mails(WRONG)


def readme_commands(program):
    """The commands of README.md and the setup guide that begin with this program."""
    lines = "".join(shell_blocks("README.md") + shell_blocks("man/setup-ceph.md")).splitlines()
    lines = [line for line in lines if line.startswith(program + " ")]
    if not lines:
        raise PartFailed(f"the documentation has no command that begins with {program}")
    return lines


class ReadmeScenarios(Scenario):
    def test_any_other_cluster(self):
        """the commands of README.md and setup-ceph.md: a key that can only look, a node"""
        keyrings = folder / "etc-ceph"
        keyrings.mkdir()
        for line in readme_commands("(umask"):
            self.type_in(line.replace("/etc/ceph", str(keyrings)), CEPH_CONF=self.ceph.conf)
        self.petanotify.settings["ceph"]["name"] = "client.petanotify"
        keyring = keyrings / "ceph.client.petanotify.keyring"
        self.petanotify.settings["ceph"]["keyring"] = str(keyring)
        self.consul.delete("PetaSAN/Nodes/node1")
        self.addCleanup(cluster.put_node, "node1")
        for line in readme_commands("consul"):
            consul = str(consul_binary())
            line = line.replace("consul", consul, 1)
            self.type_in(line, CONSUL_HTTP_ADDR=self.consul.url())
        checks = {check["name"]: check for check in self.dry_run()["checks"]}
        self.assertEqual({check["state"] for check in checks.values()}, {"ok"})
        self.assertEqual(checks["nodes"]["summary"], "all 5 nodes are up")

    def type_in(self, line, **environment):
        environment = {name: str(value) for name, value in environment.items()}
        shell = subprocess.run(
            ["sh", "-c", line],
            env=os.environ | environment,
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        self.assertEqual(shell.returncode, 0, f"{line}: {shell.stderr}")


class ConfigCheckScenarios(Scenario):
    """`config check`: what is wrong, what to do about it, and that nothing is sent."""

    def found(self, *, failed=()):
        """What was found, by section and name; of several the first that is not ok, else the first.

        `failed` are all that must have failed.
        """
        before = self.mail.log().count("message-id=")
        run = self.petanotify.run("config", "check", "--json")
        self.assertEqual((run.status, run.stderr), (1 if failed else 0, ""))
        document = run.json
        self.assertEqual((document["version"], document["ok"]), (1, not failed))
        found = {}
        for check in document["checks"]:
            key = f"{check['section']} {check['name']}"
            is_worse = key in found and found[key]["outcome"] == "ok" != check["outcome"]
            if key not in found or is_worse:
                found[key] = check
        bad = [key for key, check in found.items() if check["outcome"] == "failed"]
        self.assertEqual(bad, list(failed), run.stdout)
        for check in found.values():
            self.assertEqual(check["advice"] is None, check["outcome"] == "ok", check)
        self.assertEqual(self.mail.log().count("message-id="), before, "a mail was sent")
        self.assertFalse(self.petanotify.state_file.parent.exists(), "something was left behind")
        return found

    def expect(self, check, detail, *lines):
        """The finding says that, and has these lines in its advice."""
        self.assertRegex(check["detail"], detail)
        for line in lines:
            self.assertIn(line, (check["advice"] or "").splitlines())

    def test_config_check_healthy(self):
        """config check on a healthy cluster: a tick for each edge, and no mail"""
        found = self.found()
        self.assertEqual(
            {key for key, check in found.items() if check["outcome"] == "ok"} - {"timer timer", "timer cron"},
            {"config file", "ceph cluster", "ceph ports", "consul agent", "mail server", "state folder"},
        )
        self.expect(found["ceph ports"], r"\Athe OSD ports of 2 hosts answer\Z")
        self.expect(found["ceph cluster"], r"\A4 OSDs, 4 up, ")
        self.expect(found["consul agent"], r", 5 nodes, 5 alive\Z")
        self.expect(
            found["mail server"],
            r", TLS 1\.3, certificate by A private CA until \d{4}-\d\d-\d\d, login as storage, ",
        )
        self.expect_no_mail()

    def test_config_check_keys(self):
        """config check without a keyring, and with too few rights"""
        ceph = self.petanotify.settings["ceph"]
        missing = self.petanotify.folder / "new.keyring"
        ceph["keyring"] = str(missing)
        advice = self.found(failed=["ceph cluster"])["ceph cluster"]["advice"]
        make = f"ceph auth get-or-create {self.ceph.readonly_name} mon 'allow r' mgr 'allow r'"
        self.assertIn(make, advice)

        # What was advised helps; Ceph's own --conf is only for this private cluster.
        script = make.replace("ceph auth", f"ceph --conf {self.ceph.conf} auth")
        subprocess.run(["sh", "-ec", f"{script} -o {missing}"], check=True, timeout=60)
        self.found()

        name = ceph["name"] = "client.few"
        keyring = self.petanotify.folder / "few.keyring"
        ceph["keyring"] = str(keyring)
        self.addCleanup(self.ceph.command, "auth", "rm", name)
        self.ceph.create_key(name, keyring, "mon", 'allow command "mon metadata"')
        found = self.found(failed=["ceph cluster"])
        self.expect(found["ceph cluster"], "EACCES")
        self.assertIn("ceph auth get-or-create client.petanotify mon", found["ceph cluster"]["advice"])
        self.assertNotIn("auth caps", found["ceph cluster"]["advice"])
        self.ceph.command("auth", "caps", name, "mon", "allow r")
        self.found()

    def test_config_check_monitor_and_consul(self):
        """config check with the monitor and the Consul agent down"""
        self.petanotify.settings["ceph"]["timeout"] = "3s"
        (closed,) = free_ports(1)
        self.petanotify.settings["consul"]["address"] = f"http://127.0.0.1:{closed}"
        self.ceph.kill_mon()
        found = self.found(failed=["ceph cluster", "consul agent"])
        self.expect(found["ceph cluster"], "timed out|no answer within 3 s")
        self.expect(found["consul agent"], "connection refused")
        self.assertIn("pgrep -a consul", found["consul agent"]["advice"])

    def test_config_check_access_control(self):
        """config check with Consul's access control: the policy that it names is enough"""
        master = "0b0cb7a6-3f3c-4a4e-8d0f-5c8a1f0c7d55"
        with Consul(folder / "consul-to-check", agents=1, master_token=master) as consul:
            consul.put("PetaSAN/Nodes/node1", {"name": "node1"})
            settings = self.petanotify.settings["consul"]
            settings["address"] = consul.url()
            self.petanotify.secrets += [master]
            advice = self.found(failed=["consul agent"])["consul agent"]["advice"]
            rules = re.search(r"(?m)^  consul acl policy create .* -rules '(.*)'$", advice)[1]
            token = consul.create_token(rules)
            self.petanotify.secrets += [token]
            settings["token_file"] = self.petanotify.write_secret("consul-token", token)
            found = self.found()
            self.expect(found["consul agent"], r", 1 node, 1 alive\Z")

    def test_config_check_mail(self):
        """config check with a wrong password, a refused recipient and an expired certificate"""
        smtp = self.petanotify.settings["smtp"]
        good = dict(smtp)
        self.petanotify.secrets += ["not the password"]
        smtp["password_file"] = self.petanotify.write_secret("wrong", "not the password")
        found = self.found(failed=["mail server"])
        self.expect(found["mail server"], r"535 ", "Check smtp.username and the password")

        smtp.update(good)
        self.petanotify.settings["recipient"].insert(0, {"address": "gone@example.org"})
        found = self.found(failed=["mail recipient"])
        self.expect(found["mail recipient"], r"\Agone@example\.org: .*550 .*User unknown")
        del self.petanotify.settings["recipient"][0]

        smtp["port"] = self.mail.expired_port
        found = self.found(failed=["mail server"])
        self.expect(
            found["mail server"],
            r"certificate expired \d+ d (\d+ h )?ago",
            "Renew it (or is this node's clock wrong?)",
        )
        smtp["port"] = self.mail.self_signed_port
        self.expect(self.found(failed=["mail server"])["mail server"], "certificate")
        smtp["verify"] = False
        found = self.found()
        self.assertEqual(found["mail server"]["outcome"], "warning")
        self.expect(found["mail server"], "not verified")


def run_tests(below, number, names):
    """The tests of the cluster with this number, in namespaces that nobody else is in; an exit status."""
    loader = unittest.TestLoader()
    loader.testNamePatterns = [f"*{name}*" for name in names] or None
    suites = loader.loadTestsFromModule(sys.modules[__name__])
    tests = [test for suite in suites for test in suite][number::CLUSTERS]
    if not tests:
        return NOTHING_TO_DO
    result = PlainResult()
    try:
        start_cluster(below)
        unittest.TestSuite(tests).run(result)
    finally:
        end_cluster()
    print(f"{result.passed} passed, {len(result.failed)} failed")
    return FAILED if result.failed or not result.passed else 0


def main(names):
    """The tests on all clusters, side by side, and what they say one after the other."""
    if not binary().exists():
        sys.exit(f"there is no {binary()}: run cargo build --release")
    with private_folder("petanotify-real") as below, contextlib.ExitStack() as running:
        runs = []
        for number in range(CLUSTERS):
            said = below / f"{number}.log"
            command = [sys.executable, "-m", __spec__.name, "--cluster", str(number), str(below), *names]
            with open(said, "wb") as output:
                child = subprocess.Popen(
                    [*ENDS_WITH_PARENT, *isolated(command, below / f"{number}.shm")],
                    stdin=subprocess.DEVNULL,
                    stdout=output,
                    stderr=output,
                )
            running.callback(child.wait)
            running.callback(child.kill)
            runs.append((child, said))
        for child, said in runs:
            show_until_end(child, said)
        statuses = {child.returncode for child, _ in runs}
    return 0 if 0 in statuses <= {0, NOTHING_TO_DO} else 1


def show_until_end(child, said):
    """Prints what a process writes to this file, until it has ended."""
    with open(said, errors="replace") as output:
        ended = False
        while not ended:
            ended = child.poll() is not None
            print(output.read(), end="", flush=True)
            time.sleep(0 if ended else 0.2)


if __name__ == "__main__":
    end_orderly_on_signals()
    if sys.argv[1:2] == ["--cluster"]:
        number, below, *names = sys.argv[2:]
        sys.exit(run_tests(Path(below), int(number), names))
    sys.exit(main(sys.argv[1:]))
