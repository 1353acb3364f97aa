"""The real cluster of this process, and the base of the scenarios that test_cluster.py runs on it."""

import contextlib
import re
import unittest
from datetime import UTC, datetime, timedelta

from tests.system.cluster.common import END, FIRST, MINUTE
from tests.system.parts.cluster import LOGIN, Cluster
from tests.system.parts.petanotify import Petanotify
from tests.system.parts.processes import (
    PartFailed,
    private_folder,
    processes_below,
    run,
)

# What subjects have in common, whatever their other words.
GOOD_NEWS = r"\b(again|no longer|back to|removed from|solved|all is well)\b"
WELL = rf"\[\w+\] .*{GOOD_NEWS}.*"
WRONG = rf"\[\w+\] (?!.*{GOOD_NEWS}).+"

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
        """What the state file remembers as wrong, except checks that could not run."""
        topics = self.petanotify.state()["cluster"]["topics"]
        problems = [it for topic in topics.values() for it in topic["problems"]]
        return [[entity, problem] for entity, problem in problems if "check" not in entity]
