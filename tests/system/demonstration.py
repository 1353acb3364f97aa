"""What tests/system/demo shows once packages and program are there.

It asserts everything that it narrates, and exits with 1 at the first sentence that is not true.
"""

import re
import sys
import textwrap
import time
from datetime import timedelta

from tests.system.parts.cluster import Cluster
from tests.system.parts.petanotify import Petanotify, to_toml
from tests.system.parts.processes import end_orderly_on_signals, private_folder, processes_below

SHOWN_HEADERS = ("From", "To", "Subject", "Date", "Message-ID", "In-Reply-To")
MINUTE = timedelta(minutes=1)
POOL = "vms"


def narrate(text):
    """One paragraph of explanation."""
    print("\n" + textwrap.fill(" ".join(text.split()), 78), flush=True)


def show(text, margin="    "):
    """Something quoted, set off from the explanation."""
    for line in text.rstrip("\n").split("\n"):
        print((margin + line).rstrip(), flush=True)


def require(is_true, claim):
    """Ends the demonstration if what it has narrated did not happen."""
    if not is_true:
        sys.exit(f"\nThe demonstration has failed. It is not true that {claim}.")


def text_of(mail):
    return mail.get_body(("plain",)).get_content()


class Demonstration:
    """Breaks a cluster piece by piece and shows what petanotify makes of it."""

    def __init__(self, cluster, petanotify):
        self.ceph, self.consul, self.mail = cluster.ceph, cluster.consul, cluster.mail
        self.petanotify = petanotify

    def command(self, *arguments, status=0):
        """Runs petanotify, shows what it printed, and returns that."""
        run = self.petanotify.run(*arguments)
        print()
        show(f"# petanotify {' '.join(arguments)}")
        show(run.stderr + run.stdout + (f"(exit status {run.status})" if run.status else ""))
        require(run.status == status, f"the command exits with {status}")
        return run.stderr + run.stdout

    def check(self, status=0):
        """Runs the next minute's check. Shows and returns the mails that arrive."""
        self.petanotify.let_pass(MINUTE)
        self.command("check", status=status)
        mails = self.mail.read("ops")
        self.mail.clear()
        for mail in mails:
            print()
            headers = [f"{name}: {mail[name]}" for name in SHOWN_HEADERS if mail[name]]
            show("\n".join([*headers, "", text_of(mail)]), margin="    | ")
        return mails

    def expect_mail(self, subject):
        """Runs the next minute's check, which must send one mail with such a subject."""
        mails = self.check()
        require(len(mails) == 1, "the check sends one mail")
        require(re.search(subject, mails[0]["Subject"]), f"its subject says {subject}")
        return mails[0]

    def expect_quiet(self, minutes):
        """Runs the checks of some minutes, which must print and send nothing."""
        for _ in range(minutes):
            self.petanotify.let_pass(MINUTE)
            run = self.petanotify.run("check")
            require((run.status, run.stdout + run.stderr) == (0, ""), f"the check is silent:\n{run}")
        require(not self.mail.read("ops"), "no mail is sent")

    def expect_all_clear(self, subject, first):
        """Runs three quiet checks, and one that sends the all-clear in the thread of the first mail."""
        self.expect_quiet(3)
        all_clear = self.expect_mail(subject)
        require(all_clear["In-Reply-To"] == first["Message-ID"], "the all-clear is in the thread of the alert")

    def play(self):
        narrate("A check of the healthy cluster prints nothing and sends nothing.")
        self.expect_quiet(1)
        self.disk_dies()
        self.node_dies_while_mail_is_down()
        self.storage_fills()
        narrate("All is well again, and no mail is left in the queue.")
        require("all is well" in self.command("status"), "status says that all is well")
        require("No mail is pending" in self.command("queue", "list"), "the queue is empty")

    def disk_dies(self):
        narrate("1. A disk dies: the daemon of osd.2 is killed. The next check reports it.")
        self.ceph.kill_osd(2)
        self.ceph.wait_until_degraded()
        alert = self.expect_mail(r"1 OSD down on node3: osd\.2$")
        require("can read and write everything" in text_of(alert), "clients are not affected")

        narrate("Five more minutes pass. Nothing changes, so no further mail is sent.")
        self.expect_quiet(5)

        narrate("""The disk is back. After it has worked for three minutes, the all-clear is sent in
            the thread of the alert.""")
        self.ceph.return_osd(2)
        self.ceph.wait_until_clean()
        self.expect_all_clear("all OSDs are up again", alert)

    def node_dies_while_mail_is_down(self):
        narrate("""2. node4 dies with its two OSDs while the mail server is down. The check fails,
            and its mail waits in the queue.""")
        self.mail.stop()
        osds = self.ceph.osds_of("node4")
        for osd in osds:
            self.ceph.kill_osd(osd)
        self.consul.kill("node4")
        self.ceph.wait_until_degraded()
        require(not self.check(status=1), "no mail arrives")
        require("node down: node4" in self.command("queue", "list"), "the mail waits in the queue")

        narrate("The mail server is back. The next check sends one mail about the node and its OSDs.")
        self.mail.start()
        alert = self.expect_mail("node down: node4")
        require(all(f"osd.{osd}" in text_of(alert) for osd in osds), "the mail names the OSDs")

        narrate("node4 is back, and its all-clear follows after three minutes.")
        self.consul.restart("node4")
        for osd in osds:
            self.ceph.return_osd(osd)
        self.ceph.wait_until_clean()
        self.expect_all_clear("up again", alert)

    def storage_fills(self):
        narrate("3. Clients write a lot, and the storage passes its limit of 60 %.")
        objects = self.ceph.write(POOL, 52)
        self.ceph.wait_until_used(lambda used: used > 61, "above 61 %")
        alert = self.expect_mail(r"storage 6\d % full \(warning threshold 60 %\)")

        narrate("`status` shows at any time what the last run has found.")
        require(re.search(r"capacity +alert", self.command("status")), "status shows the alert")

        narrate("The data is deleted, and the all-clear follows after three minutes.")
        self.ceph.remove(POOL, objects)
        self.ceph.wait_until_used(lambda used: used < 20, "below 20 %")
        self.expect_all_clear(r"storage back to \d+ %", alert)


def main():
    end_orderly_on_signals()
    started = time.monotonic()
    with private_folder("petanotify-demo") as folder:
        narrate(f"""Starting a real Ceph, a real Consul and a real Postfix with TLS and login, on
            loopback and below {folder}. The cluster has four nodes with two OSDs each, and a pool
            with three copies.""")
        with Cluster(folder / "cluster", mailboxes=("ops",), osds=8, hosts=4, nodes=4) as cluster:
            cluster.ceph.create_pool(POOL, 64)
            cluster.ceph.write(POOL, 10)
            settings = cluster.settings("ops")
            petanotify = Petanotify(folder / "petanotify", settings, secrets=[cluster.password])
            password_file = petanotify.write_secret("smtp-password", cluster.password + "\n")
            settings["smtp"]["password_file"] = password_file
            narrate("All are up. petanotify's configuration, which could be empty on a PetaSAN node:")
            print()
            show(to_toml(settings))
            narrate("""A timer would start petanotify once a minute. To save you the wait, its clock is
                set a minute ahead before each check.""")
            Demonstration(cluster, petanotify).play()
    left = processes_below(folder)
    narrate(f"""That was it, in {time.monotonic() - started:.0f} s. Every daemon has been ended and the
        folder is gone.""")
    if left:
        sys.exit("still running: " + "; ".join(left))


if __name__ == "__main__":
    main()
