"""Judges single sentences and figures by the truth of their moment. Each judge yields Verdicts."""

import re
from typing import NamedTuple

from tests.system.truth.cluster import OWN_POOL

TRUE = "true"
# petanotify says that it does not know, or the oracle cannot tell.
OPEN = "open"
COMFORT = "false comfort"
ALARM = "false alarm"
WRONG = "wrong"
MISSING = "missing"
# Without this, rewording a sentence would turn its judge off.
UNREAD = "not understood"

# A list such as `osd.1, osd.4-6 and osd.9`.
OSD_LIST = r"(?:osd\.[\d-]+(?:, | and )?)+"
STOPS = {
    "orderly": rf"({OSD_LIST}) w\w+ shut down cleanly",
    "ended": rf"The process\w* of ({OSD_LIST}) ended",
    "silent": rf"({OSD_LIST}) stopped answering",
}
NOT_RESTORED = r"Ceph (does not|has no|cannot)"
PROMISE = "after 10 min"


class Verdict(NamedTuple):
    kind: str
    outcome: str
    claim: str

    @property
    def is_untrue(self):
        return self.outcome not in (TRUE, OPEN)


def true_if(condition, otherwise):
    return TRUE if condition else otherwise


def compare(said, real):
    """The outcome for a number of which more is better."""
    return COMFORT if said > real else ALARM if said < real else TRUE


def osd_ids(text):
    ranges = re.findall(r"osd\.(\d+)(?:-(\d+))?", text)
    return [osd for first, last in ranges for osd in range(int(first), int(last or first) + 1)]


def judge_urgency(urgency, truth):
    if urgency == "now":
        # Not knowing may be urgent.
        outcome = true_if(truth.blocked, ALARM if truth.has_manager else OPEN)
    else:
        is_on_last_copy = any(truth.pools[name].left <= truth.pools[name].needed for name in truth.degraded)
        outcome = COMFORT if truth.blocked or (urgency == "no" and is_on_last_copy) else TRUE
    yield Verdict("urgency", outcome, urgency)


def judge_clients(text, truth):
    """Judges the answer "Clients"."""
    if re.match("can read and write|are served", text):
        outcome = true_if(not truth.blocked, COMFORT)
    elif re.match("unknown|may |probably not affected, but", text):
        outcome = OPEN
    elif re.match("all are blocked|all data is out", text):
        reachable = truth.names(lambda pool: pool.unread < len(pool.groups)) - {OWN_POOL}
        outcome = true_if(not reachable, ALARM)
    elif text.startswith("cannot write"):
        outcome = ALARM if not truth.blocked else true_if(not truth.unread or is_doubting(text, truth), COMFORT)
    elif re.match("cannot reach|their requests", text):
        outcome = true_if(truth.out_of_reach, ALARM)
    elif text.startswith("could not write"):
        outcome = WRONG
    else:
        outcome = UNREAD
    yield Verdict("clients", outcome, text)

    if found := re.search(
        r"(cannot|may not) reach part of the data in pools? (.*?)(?: and (\d+) more)?([.:;]|$)", text
    ):
        named = set(re.split(", | and ", found[2].replace('"', "")))
        yield from judge_blocked_pools(named, len(named) + int(found[3] or 0), truth, is_sure=found[1] == "cannot")


def is_doubting(text, truth):
    """Whether a sentence about writes also says that reads may fail."""
    return "not reach" in text or (not truth.has_manager and re.search("unknown|cannot (tell|confirm)", text))


def judge_blocked_pools(named, number, truth, is_sure=True):
    """`named` are some of `number` pools. Who is not sure may name too many, but must leave none out."""
    if "pause" in truth.flags:
        return
    possible = truth.names(lambda pool: pool.is_out_of_reach)
    if len(truth.unread - named) > number - len(named):
        outcome = COMFORT
    else:
        outcome = ALARM if is_sure and (named - possible or number > len(possible)) else TRUE
    yield Verdict("pools", outcome, f"{number} blocked: {', '.join(sorted(named))}")


def judge_summary(text, truth):
    """Judges a subject, the headline of `status`, or the line for Nagios."""
    if re.search("clients cannot reach|clients blocked|clients wait", text):
        yield Verdict("summary", true_if(truth.out_of_reach, ALARM), text)
    if re.search("clients cannot write|refuses writes", text):
        yield Verdict("summary", true_if(truth.blocked, ALARM), text)
    if "no longer urgent" in text:
        yield Verdict("summary", true_if(not truth.blocked, COMFORT), text)
    if "the blocked data is available again" in text:
        yield Verdict("summary", true_if(not truth.unread, COMFORT), text)
    if "all OSDs are up again" in text:
        yield Verdict("summary", true_if(not truth.down, COMFORT), text)


def judge_data(text, truth):
    """Judges the answer "Data"."""
    verdicts = [*judge_copies(text, truth), *judge_margin_in(text, truth), *judge_losses(text, truth)]
    yield from verdicts or [Verdict("data", UNREAD, text)]
    is_stranded = any(truth.pools[name].stranded for name in truth.degraded)
    if is_stranded and not re.search("no usable copy|is only on|unfound|^unknown", text):
        yield Verdict("losses", COMFORT, text)


def judge_copies(text, truth):
    if text.startswith("unknown"):
        yield Verdict("data", OPEN, text)
    if text.startswith("all copies"):
        yield Verdict("data", true_if(not truth.degraded, COMFORT), text)
    if "copies are missing" in text or "the missing copies" in text:
        yield Verdict("data", true_if(truth.undersized, ALARM), text)
    # The cluster is at rest, so what is still missing is not being restored.
    if "Ceph is restoring" in text:
        yield Verdict("restoring", COMFORT if truth.undersized else WRONG, text)
    if re.search(NOT_RESTORED, text) and not truth.awaited:
        yield Verdict("restoring", true_if(truth.undersized, ALARM), text)


def judge_margin_in(text, truth):
    found = re.search(r'pool "?([^ "]+)"? has (\d+) of (\d+) \w+ left([^.]*)', text)
    if not found:
        return
    name, left, size, outlook = found.groups()
    yield from judge_margin(name, int(left), int(size), truth)
    pool = truth.pools.get(name)
    if not pool or not outlook:
        return
    number = re.search(r"(\d+) more", outlook)
    failures = int(number[1]) if number else 1
    if "can lose data" in outlook:
        outcome = ALARM if pool.is_empty else compare(0, pool.left - pool.needed)
    elif "can stop its clients" in outlook:
        outcome = compare(0, pool.left - pool.min_size)
    elif "its data survives" in outlook:
        outcome = compare(failures, pool.left - pool.needed) if pool.is_blocked else ALARM
    elif "can bear" in outlook:
        outcome = compare(failures, pool.left - pool.min_size)
    elif "too few for its clients" in outlook:
        outcome = true_if(pool.is_blocked, ALARM)
    else:
        outcome = UNREAD
    yield Verdict("one more failure", outcome, found[0])


def judge_margin(name, left, size, truth):
    """The pool that is named as the worst has `left` of `size` copies."""
    pool = truth.pools.get(name)
    if not pool or size != pool.size:
        outcome = WRONG
    elif max(left, pool.left) < pool.needed:
        # A group that cannot peer does not tell how many chunks it has.
        outcome = TRUE
    elif any(truth.pools[other].left - truth.pools[other].needed < left - pool.needed for other in truth.degraded):
        outcome = COMFORT
    else:
        outcome = compare(left, pool.left)
    yield Verdict("margin", outcome, f"the worst pool is {name}, with {left} of {size}")


def judge_losses(text, truth):
    pools = truth.pools.values()
    if found := re.search(r'data of pool "?([^ "]+)"? is only on', text):
        lost = truth.names(lambda pool: (pool.stranded or pool.unfound) and not pool.is_empty)
        yield Verdict("losses", true_if(found[1] in lost, ALARM), text)
    if found := re.search(r"(\d+) placement groups? ha\w+ no usable", text):
        # The groups of empty pools may be counted or not.
        least = sum(pool.stranded for pool in pools if not pool.is_empty)
        most = sum(pool.stranded for pool in pools)
        yield Verdict("losses", COMFORT if int(found[1]) < least else true_if(int(found[1]) <= most, ALARM), text)
    if "unfound" in text:
        yield Verdict("losses", true_if(any(pool.unfound for pool in pools), ALARM), text)


def judge_promise(text, truth):
    """Judges what "Data" said before Ceph's ten minutes ran out by what came of it."""
    if PROMISE in text and "has not begun" not in text:
        yield Verdict("promise", true_if(not truth.degraded, COMFORT), text)
    elif found := re.search(r'has no place .* for pool "?(\w+)', text):
        yield Verdict("promise", true_if(found[1] in truth.undersized, ALARM), text)
    elif re.search(NOT_RESTORED, text):
        yield Verdict("promise", true_if(truth.undersized, ALARM), text)


def judge_stop(osd, said, truth):
    real = truth.stops.get(osd)
    yield Verdict("cause", true_if(said == real, WRONG) if said and real else OPEN, f"osd.{osd} {said}, really {real}")


def judge_causes(text, truth):
    """Judges what a mail says of why OSDs are down, and of which ones the data waits for."""
    for said, pattern in STOPS.items():
        for osd in osd_ids(" ".join(re.findall(pattern, text))):
            yield from judge_stop(osd, said, truth)
    if found := re.search(r"The blocked data (?:waits for|needs) (.*?)\.( |$)", text):
        is_true = set(osd_ids(found[1])) <= set(truth.down) and truth.names(lambda pool: pool.is_blocked)
        yield Verdict("cause", true_if(is_true, WRONG), found[0])
