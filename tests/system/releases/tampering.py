"""Tests the judges: tampers with one mail of a story that has been played, and requires a finding.

compare.py must notice any tampering with any mail. promises.py must notice it for the mails that are promised.
"""

import dataclasses
import itertools
import random
import re

from . import messages
from .compare import differences
from .nights import Night
from .play import Record
from .promises import Judge, Mail, Truth, calm_minutes
from .recipients import WITNESSES

MAILBOXES = ("ops", "boss")
URGENT = re.compile(r"(?m)^(Urgent: +)yes.*")

# For each story, judge and kind of tampering.
SAMPLES = 2

# In minutes. A comparison allows no delay, and no promise allows more than an hour.
SHORT_DELAY, LONG_DELAY = 1, 66


# Each takes a Delivery and a later minute with a check. It returns what arrives instead.


def drop(_mail, _later):
    return []


def delay(mail, later):
    return [dataclasses.replace(mail, minute=later)]


def duplicate(mail, _later):
    return [mail, dataclasses.replace(mail)]


def send_again(mail, later):
    return [mail, dataclasses.replace(mail, minute=later, headers=mail.headers | {"message-id": "<again@example.org>"})]


def calm_text(mail, _later):
    return [dataclasses.replace(mail, body=URGENT.sub(r"\1no, nobody has to get up.", mail.body))]


def calm_headers(mail, _later):
    headers = {name: value for name, value in mail.headers.items() if name not in ("importance", "x-priority")}
    return [dataclasses.replace(mail, headers=headers)]


def calm(mail, later):
    return calm_text(*calm_headers(mail, later), later)


TAMPERINGS = (drop, delay, duplicate, send_again, calm, calm_text, calm_headers)
TESTS = [(judge, tampering.__name__) for judge in ("compare.py", "promises.py") for tampering in TAMPERINGS]


def try_judges(story, record, samples=SAMPLES):
    """Yields one of TESTS for each tampered mail, with a line if the judge has missed it, or else with None."""
    chance = random.Random(story.seed)
    mails = [it for it in record.deliveries if it.to in MAILBOXES]
    judges = [Comparison(story), *([Promises(story, record)] if isinstance(story, Night) else [])]
    for judge, tampering in itertools.product(judges, TAMPERINGS):
        cases = []
        for mail in mails:
            later = min((it for it in story.minutes if it >= mail.minute + judge.delay), default=mail.minute)
            if (instead := tampering(mail, later)) != [mail] and judge.must_notice(tampering, mail):
                cases.append((mail, instead))
        for mail, instead in chance.sample(cases, min(samples, len(cases))):
            found = judge.findings(_replaced(record, mail, [mail], instead), _replaced(record, mail, instead, instead))
            subject = mail.body.partition("\n")[0]
            miss = f"seed {story.seed}, minute {mail.minute}, to {mail.to}: «{subject}»"
            yield (judge.name, tampering.__name__), None if any(f": {mail.to} " in it for it in found) else miss


def _replaced(record, mail, instead, witnessed):
    """Returns a Record of the mail's recipient, in which the mail is replaced.

    The witnesses get their documents also in the minutes of `witnessed`. Without them, a judge could not read a late
    mail, and would complain of that.
    """
    names = {it.name for it in WITNESSES}
    documents = [it for it in record.deliveries if it.to in names]
    minutes = {it.minute for it in witnessed} - {mail.minute}
    documents += [dataclasses.replace(it, minute=at) for at in minutes for it in documents if it.minute == mail.minute]
    mails = [new for it in record.deliveries if it.to == mail.to for new in (instead if it is mail else [it])]
    return Record(deliveries=sorted(documents + mails, key=lambda it: it.minute))


class Comparison:
    name, delay = "compare.py", SHORT_DELAY

    def __init__(self, story):
        self._story = story

    def must_notice(self, _tampering, _mail):
        return True

    def findings(self, untouched, tampered):
        return differences(self._story, untouched, tampered)


class Promises:
    name, delay = "promises.py", LONG_DELAY

    def __init__(self, story, record):
        self._judge = Judge(story)
        received = messages.read(record.deliveries)
        self._alarms, self._others = [], []
        truths = {minute: Truth.of(story.world(minute)) for minute in sorted(story.minutes)}
        for name in MAILBOXES:
            self._alarms += _first_alarms(truths, received[name])
            self._others += _last_all_clears(story, received[name])
        self._others += _first_failures(story, truths, received["ops"])

    def must_notice(self, tampering, mail):
        if tampering in (duplicate, send_again):
            return True
        return mail in self._alarms or (tampering in (drop, delay) and mail in self._others)

    def findings(self, untouched, tampered):
        return set(self._judge.broken_promises(tampered)) - set(self._judge.broken_promises(untouched))


def _first_alarms(truths, received):
    """Yields each mail that is the only one in the first three checks of a harm, unless clients suffered just before."""
    minutes = list(truths)
    for three in zip(minutes, minutes[1:], minutes[2:]):
        earlier = [truths[it].harms for it in minutes if three[0] - LONG_DELAY <= it < three[0]]
        lasting = set.intersection(*(truths[it].harms for it in three))
        mails = [it.delivery for it in received if it.minute in three]
        if lasting and not any(earlier) and len(mails) == 1:
            yield mails[0]


def _first_failures(story, truths, received):
    """Yields each mail that is the only one of a check at which an OSD fails after three quiet hours."""
    for minute, truth in truths.items():
        is_first = not any(it.begin < minute < it.end + 180 for it in story.faults)
        mails = [it.delivery for it in received if it.minute == minute]
        is_plain = len(story.nodes) == 1 and not any(minute in minutes for _, minutes in story.silences)
        if is_first and is_plain and len(mails) == 1 and any(it.startswith("osd.") for it in truth.down):
            yield mails[0]


def _last_all_clears(story, received):
    """Yields the last mail of each topic in each episode, if it follows an alarm or a mail about something down."""
    mails = [(Mail(it), it.delivery) for it in received]
    for minute, is_about_storage in itertools.product(calm_minutes(story), (False, True)):
        topic = [it for it in mails if it[0].minute <= minute and it[0].is_about_storage == is_about_storage]
        for (before, _), (last, delivery) in itertools.pairwise(topic[-2:]):
            if not before.is_all_clear and (before.is_urgent or before.down) and minute - last.minute < LONG_DELAY:
                yield delivery
