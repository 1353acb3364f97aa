"""petanotify as it watches the cluster: makes its passes, and takes apart all that it says."""

import re
import time
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone

from tests.system.cluster.whole_mails import one_line, parts_of
from tests.system.parts.petanotify import NO_RISKS, MailedToFiles, Run
from tests.system.truth.oracle import Disturbed, Truth

# They tell of Debian's packages and of a busy machine, and of no event.
NOISE = ["MGR_MODULE_ERROR", "MGR_MODULE_DEPENDENCY", "BLUESTORE_SLOW_OP_ALERT"]


class Mail:
    def __init__(self, text):
        self.text = text
        parts = parts_of(text)
        self.subject, self.urgent = parts["subject"], parts["urgent"]
        self.clients, self.data = parts.get("clients", ""), parts.get("data", "")
        self.cause = one_line(" ".join(re.findall(r"(?m)^(?:Cause|Also):(.*(?:\n .*)*)", text)))
        self.solved = parts.get("solved", "")
        self.topic = re.search(r"(?m)^incident ([a-z]+)", text)[1]
        answer = self.urgent.partition(".")[0]
        self.urgency = "now" if answer.startswith("yes") else "today" if "today" in answer else "no"
        self.is_all_clear = answer == "no"


class Screen:
    """What `petanotify status` prints."""

    def __init__(self, text):
        self.text = text
        self.headline = one_line(text.partition("\n\n")[0])
        rows = {label: one_line(rest) for label, rest in re.findall(r"(?m)^(\w+)  +(.*(?:\n +.*)*)", text)}
        self.clients, self.data = rows.get("clients", ""), rows.get("data", "")


@dataclass(frozen=True)
class Pass:
    """One pass: what was so, and what petanotify said."""

    # By petanotify's clock.
    time: datetime
    truth: Truth
    mails: list
    screen: Screen
    document: dict
    nagios: Run


class Watcher(MailedToFiles):
    def __init__(self, folder, ceph):
        super().__init__(folder, ceph, notify=NO_RISKS)
        self.settings["checks.health"] = {"ignore": NOISE}
        self.passes = []
        self._last_begun = time.monotonic()

    @property
    def mails(self):
        return [mail for each in self.passes for mail in each.mails]

    def make_pass(self, truth, after):
        """Adds a Pass so long after the last one, however long the cluster took to settle in between."""
        begun = time.monotonic()
        self.let_pass(max(timedelta(), after - timedelta(seconds=begun - self._last_begun)))
        self._last_begun = begun
        now = datetime.now(timezone.utc) + self.ahead  # noqa: UP017  # The Python beside Ceph 14 has no `UTC`.
        check = self.run("check")
        if check.status != 0 and truth.has_manager:
            raise Disturbed(f"a pass failed:\n{check}")
        mails = [Mail(text) for text in self.take_mails()]
        screen = Screen(self.run("status").stdout)
        document = self.run("status", "--json").json
        self.passes.append(Pass(now, truth, mails, screen, document, self.run("status", "--nagios")))
        return self.passes[-1]
