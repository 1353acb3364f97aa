"""What a mail says about why an OSD is down, on a real Ceph with and without a manager.

With PETANOTIFY_SHOW_MAILS=1 it prints the mails, and what `petanotify status` says then. Needs root, a loop device and
the release build. With Debian suites as arguments, the tests run on the Ceph of each: bullseye has Ceph 14, and forky
20. bullseye needs the program that packaging/build-deb builds. Debian's Ceph 18 takes no crash reports.

    python3 -m tests.system.cluster.test_causes [SUITE…] [NAME…]     all tests, or those whose name contains a NAME
"""

import shutil
import signal
import sys
from datetime import timedelta

from tests.system.cluster.common import MINUTE
from tests.system.cluster.whole_mails import NOT_BLOCKED, WholeMails, has, parts_of, run_tests
from tests.system.parts.debian_suites import run_on_suites
from tests.system.parts.machines import into_private_network
from tests.system.parts.petanotify import COMMAND_TIMEOUT, NO_RISKS, MailedToFiles
from tests.system.parts.processes import end_orderly_on_signals, run

SUITES = ("bullseye", "forky")

# Both are on node1, so the host stays up when one fails.
IN_MEMORY, ON_DISK = 0, 3

STOPPED = "shut down cleanly"
ENDED = "process … ended"
SILENT = "stopped answering"
CRASHED = "crashed"
DISK_ERROR = "disk error"
IO_ERROR = "I/O error"

# Until a failure is seen, petanotify's clock agrees with the times in Ceph's log and crash reports.
AT_ONCE = timedelta()


def ceph_version():
    """Such as `16.2.15`."""
    return run(["ceph", "--version"]).split()[2]


def reason_of_clean_stop():
    """Ceph 14 ends at once, without telling the monitors."""
    return ENDED if ceph_version().startswith("14.") else STOPPED


class Failures(WholeMails):
    """The failures whose reason the monitors know."""

    def first_mail(self, states="active"):
        """The mail of the pass that finds the failure. `states` are those that placement groups end in."""
        raise NotImplementedError

    def expect_reason(self, mail, osd, reason, **parts):
        """The mail gives this reason, and no other."""
        others = {STOPPED, SILENT, CRASHED, DISK_ERROR, IO_ERROR} - {reason}
        self.expect(mail, f"osd.{osd} … {reason}", never=others, **parts)

    def expect_one_down(self, osd, reason, **parts):
        self.expect_reason(self.first_mail(), osd, reason, subject=["node1", f"osd.{osd}"], **parts)

    def test_clean_stop(self):
        """an OSD is stopped"""
        self.ceph.end_osd(IN_MEMORY, signal.SIGTERM)
        first = ["node1", f"systemctl start ceph-osd@{IN_MEMORY}"]
        self.expect_one_down(IN_MEMORY, reason_of_clean_stop(), first=first)

    def test_kill(self):
        """an OSD is killed"""
        self.ceph.end_osd(IN_MEMORY, signal.SIGKILL)
        self.expect_one_down(IN_MEMORY, ENDED, first=["node1", f"ceph-osd@{IN_MEMORY}"])

    # Its name makes it the last of a class: for 16 s after a freeze, writes wait for leases to end.
    def test_stall(self):
        """an OSD is frozen"""
        self.ceph.freeze_osd(IN_MEMORY)
        self.expect_one_down(IN_MEMORY, SILENT, first="node1")

    def go_below_min_size(self):
        """Ends two OSDs that share placement groups, and returns the mail."""
        for osd in (0, 1):
            self.ceph.end_osd(osd, signal.SIGKILL)
        mail = self.first_mail(states="active|peered")
        self.expect_reason(mail, 0, "ended", subject="2 OSDs")
        self.expect(mail, "osd.1", never=[NOT_BLOCKED])
        return mail


class WithManager(Failures):
    def setUp(self):
        super().setUp()
        self.petanotify.settings["ceph"]["via"] = "librados"
        # The manager of Debian's Ceph 20 writes some at each start.
        self.ceph.forget_crashes()
        self.assertEqual(self.check(AT_ONCE), [], "mails about a healthy cluster")

    def mend(self):
        self.ceph.forget_crashes()
        super().mend()

    def first_mail(self, states="active"):
        self.ceph.wait_until_settled(states)
        return self.next_mail(after=AT_ONCE)

    def expect_one_down(self, osd, reason, **parts):
        super().expect_one_down(osd, reason, urgent="no", clients=NOT_BLOCKED, data="vms … 2 of 3 copies", **parts)

    def expect_no_mail(self, minutes):
        # Longer steps would be taken for jumps of the clock.
        for _ in range(minutes // 3):
            self.assertEqual(self.check(3 * MINUTE), [])

    def test_clean_stop_by_command(self):
        """an OSD is stopped, and petanotify asks with the ceph command"""
        self.petanotify.settings["ceph"] |= {"via": "cli", "timeout": COMMAND_TIMEOUT}
        self.ceph.end_osd(IN_MEMORY, signal.SIGTERM)
        self.first_mail()
        # On a busy machine, so many processes may need more than the time of one pass.
        for _ in range(5):
            if has(self.status(), f"2 of 3 copies … {reason_of_clean_stop()}"):
                return
            self.assertEqual(self.check(), [])
        self.fail(self.status())

    def test_crash(self):
        """an OSD crashes, and its report comes late: only the status tells"""
        self.ceph.end_osd(IN_MEMORY, signal.SIGSEGV)
        self.expect_one_down(IN_MEMORY, ENDED)
        self.expect_no_mail(minutes=9)
        self.ceph.post_crashes()
        self.expect_no_mail(minutes=9)
        status = self.status()
        self.show(f"$ petanotify status\n{status}")
        self.expect_reason(status, IN_MEMORY, CRASHED)

    def test_io_error(self):
        """a disk fails, and the report comes late: one more mail"""
        self.ceph.break_disk(ON_DISK, "vms")
        self.expect_one_down(ON_DISK, ENDED)
        self.expect_no_mail(minutes=9)
        (report,) = [report for report in self.ceph.post_crashes() if report["entity_name"] == f"osd.{ON_DISK}"]
        self.assertTrue(report.get("io_error"), report)
        self.expect(
            self.next_mail(within=5),
            f"osd.{ON_DISK} … {IO_ERROR}",
            f"/dev/{report['io_error_devname']}",
            subject=[f"osd.{ON_DISK}", DISK_ERROR],
            first="disk",
        )
        self.expect_no_mail(minutes=9)

    def test_pool_below_min_size(self):
        """one of two pools is below min_size: the mail names it, and the OSDs that it waits for"""
        self.create_pool("scratch")
        self.ceph.command("osd", "pool", "set", "scratch", "min_size", 1)
        mail = self.go_below_min_size()
        self.expect(mail, "osd.0 … osd.1", urgent="yes", clients="vms", data="1 of 3 copies")
        self.assertFalse(has(parts_of(mail)["clients"], "scratch"), mail)


class WithoutManager(Failures):
    """The manager dies in the same minute as the OSD. It stays away between the tests, as its start takes long."""

    @classmethod
    def setUpClass(cls):
        cls.before = MailedToFiles(cls.folder / cls.__name__, cls.ceph, notify=NO_RISKS)
        cls.before.run("check")
        cls.ceph.kill_mgr()

    def setUp(self):
        super().setUp()
        self.petanotify.settings["ceph"]["via"] = "librados"
        shutil.copytree(self.before.state_file.parent, self.petanotify.state_file.parent)

    def shortDescription(self):
        return f"without a manager, {super().shortDescription()}"

    def mend(self):
        self.ceph.return_osds("vms")

    def judge(self, run):
        """The checks that need the manager fail, and no other."""
        self.assertEqual(run.status, 1, "exit status")
        self.assertIn("no manager is active", run.stderr)
        self.assertNotIn("error: check osds", run.stderr)

    def first_mail(self, states="active"):
        mail = self.next_mail(after=AT_ONCE)
        # Only the manager knows how many copies are left.
        self.expect(mail, never=["* of 3 copies"])
        return mail

    def test_crash(self):
        """an OSD crashes, and nobody takes its report"""
        self.ceph.end_osd(IN_MEMORY, signal.SIGSEGV)
        self.expect_one_down(IN_MEMORY, ENDED)

    def test_io_error(self):
        """a disk fails, and nobody takes the report"""
        self.ceph.break_disk(ON_DISK, "vms")
        self.expect_one_down(ON_DISK, ENDED)

    def test_pool_below_min_size(self):
        """a pool is below min_size"""
        self.expect(self.go_below_min_size(), urgent="yes", clients="may not reach … vms")


def main(arguments):
    suites = [word for word in arguments if word in SUITES]
    names = [word for word in arguments if word not in SUITES]
    if suites:
        return run_on_suites(__spec__.name, suites, names, packages=["libfaketime"])
    into_private_network()
    print(f"Ceph {ceph_version()}", flush=True)
    return run_tests([WithManager, WithoutManager], names, bluestore=[ON_DISK])


if __name__ == "__main__":
    end_orderly_on_signals()
    sys.exit(main(sys.argv[1:]))
