"""The rules by which the new program must be as good as the old one.

Each difference is one line: the rule, what differs, and in brackets the circumstances.
"""

import itertools
import re

from . import messages
from .play import document

URGENCIES = ["no", "today", "now"]
NAGIOS_UNKNOWN = 3

# For so many minutes after its end, a message that names nothing may still be about a fault.
AFTERMATH = 65


def differences(story, old, new):
    """Returns the lines for the Records of the old and the new program."""
    found = [*_exit_statuses(old, new), *_statuses(old, new), *_heartbeats(old, new), *_fields(old, new)]
    old_messages, new_messages = messages.read(old.deliveries), messages.read(new.deliveries)
    for name in sorted(old_messages.keys() | new_messages.keys()):
        before, after = old_messages[name], new_messages[name]
        for rule in (_news, _all_clears, _floods, _counterparts, _documents):
            found += [(minute, f"{kind}: {name} {what}") for minute, kind, what in rule(story, before, after)]
    return [f"{line} [{_circumstances(story, minute)}]" for minute, line in found]


def _circumstances(story, minute):
    """Returns what is so in this minute, and what has been changed until then."""
    if minute is None:
        return "at any time"
    labels = [f"minute {minute}", f"{len(story.nodes)} node(s)"]
    labels += [it.label for it in story.faults if it.lasts(minute)]
    labels += [f"{'now' if minute < it.end else 'earlier'} {it.label}" for it in story.changes if it.begin <= minute]
    labels += [f"recipient {it}" for it in story.recipients if it.name == "own"]
    return "; ".join(dict.fromkeys(labels))


def _news(story, old, new):
    """Whoever the old program notified of a fault, the new one notifies too, no later and no less urgently."""
    for fault in story.faults:
        told = [it for it in old if _is_surely_about(story, fault, it)]
        if not told:
            continue
        since = _known_since(story, fault, new)
        heard = [it for it in new if since <= it.minute < fault.end and not it.is_all_clear]
        things = [thing for thing in fault.things if told[0].names(thing)]
        first = next((it for it in heard if not things or any(map(it.names, things))), None)
        what = f"«{fault.label}»{' again' if _earlier(story, fault) else ''}"
        if not first:
            yield told[0].minute, "untold", f"never hears of {what}"
        elif first.minute > told[0].minute:
            yield told[0].minute, "late", f"hears {first.minute - told[0].minute} min later of {what}"
        urgent = next((it for it in told if it.is_urgent), None)
        if first and urgent and not any(it.is_urgent and it.minute <= urgent.minute for it in heard):
            yield urgent.minute, "calmer", f"is not alarmed in time by {what}"


def _is_surely_about(story, fault, message):
    if not fault.lasts(message.minute) or message.is_all_clear:
        return False
    if any(map(message.names, fault.things + fault.hints)):
        return True
    # Words may change. But if nothing else is wrong, and it is no alert about delivery, it can only be this.
    others = [it for it in story.faults if it is not fault and it.begin <= message.minute < it.end + AFTERMATH]
    return not others and bool(message.checks - ({"blind"} - {fault.check}))


def _earlier(story, fault):
    return [it for it in story.faults if it.label == fault.label and it.end <= fault.begin]


def _known_since(story, fault, received):
    """A fault that returns before its all-clear was never gone, so the earlier messages count."""
    earlier = _earlier(story, fault)
    if not earlier or any(it.is_all_clear and earlier[-1].end <= it.minute < fault.end for it in received):
        return fault.begin
    return _known_since(story, earlier[-1], received)


def _all_clears(story, old, new):
    """No all-clear comes while the fault lasts, and none is missing in the end."""
    for fault in story.faults:
        early_old, early_new = (_early_all_clear(story, fault, it) for it in (old, new))
        if early_new and not early_old:
            yield early_new.minute, "false all-clear", f"hears «{early_new.title}» during «{fault.label}»"
    if story.settings.get("notify.recovery") is False:
        return
    end = max(story.minutes)
    if len(left := _open_alerts(new)) > len(_open_alerts(old)):
        yield end, "no all-clear", f"is left with the open alerts {sorted(left)}"
    elif old and new and old[-1].is_all_clear and new[-1].minute < (over := _last_end(story, old[-1].minute)):
        faults = [fault for fault in story.faults if fault.end == over]
        if any(_is_surely_about(story, fault, new[-1]) for fault in faults):
            yield end, "no all-clear", f"hears nothing after «{new[-1].title}»"


def _last_end(story, minute):
    return max((it.end for it in story.faults if it.end <= minute), default=0)


def _early_all_clear(story, fault, received):
    """Returns the message that ends the fault's check after the fault was reported, and while it lasts."""
    told = next((it for it in received if _is_surely_about(story, fault, it)), None)
    later = [it for it in received if told and told.minute < it.minute < fault.end]
    # Each page of a pager has its own key, and its own end.
    own = [it for it in later if it.fields.get("dedup_key") == told.fields.get("dedup_key")]
    return next((it for it in own if it.is_all_clear and fault.check in it.checks), None)


def _open_alerts(received):
    """Returns what a pager, or a receiver of the format json, still has open after these messages."""
    alerts = set()
    for message in received:
        (alerts.discard if message.is_all_clear else alerts.add)(_key(message))
    return alerts - {None}


def _key(message):
    return message.fields.get("dedup_key") or message.fields.get("incident")


def _floods(story, old, new):
    """The new program repeats no more than the old one, and sends not many more messages."""
    repeats = _repeats(new)
    if len(repeats) > len(_repeats(old)):
        yield repeats[-1].minute, "flood", f"gets {len(repeats)} repeats, such as «{repeats[-1].title}»"
    # Each fault that only the new program reports may add an alert and an all-clear.
    elif len(new) > 2 * (len(old) + len(story.faults)):
        yield new[-1].minute, "flood", f"gets {len(new)} messages, not {len(old)}"


def _repeats(received):
    """Returns the messages that say the same as the one before."""

    def content(message):
        # A reminder is a repeat with or without "still:".
        title = message.title.replace("still: ", "")
        return title, *(message.fields.get(name) for name in ("kind", "check", "dedup_key", "event_action"))

    return [later for earlier, later in itertools.pairwise(received) if content(earlier) == content(later)]


def _counterparts(story, old, new):
    """Each message of one program has a counterpart of the other. The new one is no later, and no less urgent."""
    lacking, extra = dict(enumerate(old)), dict(enumerate(new))
    candidates = [
        (abs(before.minute - after.minute), before.title != after.title, first, second)
        for first, before in lacking.items()
        for second, after in extra.items()
        if _may_correspond(story, before, after)
    ]
    # The nearest pairs first, so that an additional message cannot take the counterpart of another.
    for *_, first, second in sorted(candidates):
        if first in lacking and second in extra:
            before, after = lacking.pop(first), extra.pop(second)
            if (delay := after.minute - before.minute) > 0:
                yield before.minute, "late", f"gets {_nature(after)} «{after.title}» {delay} min later"
            # The all-clear of one check is urgent while another problem stops clients.
            if before.is_urgent and not after.is_urgent:
                yield after.minute, "calmer", f"gets {_nature(after)} «{after.title}» without the mark of urgency"
            if before.answer and (not after.answer or URGENCIES.index(after.answer) < URGENCIES.index(before.answer)):
                yield (
                    after.minute,
                    "calmer",
                    f"reads the urgency {after.answer}, not {before.answer}, in «{after.title}»",
                )
    for kind, verb, received, unmatched in [("missing", "no longer gets", old, lacking), ("extra", "gets", new, extra)]:
        for it in unmatched.values():
            yield it.minute, kind, f"{verb} {_nature(it)} «{it.title}» after {_events(story, received, it)}"


def _may_correspond(story, before, after):
    """A message that is put off leaves with the next check, which may be days later."""
    first, second = sorted([before.minute, after.minute])
    return _nature(before) == _nature(after) and not any(first + AFTERMATH <= it < second for it in story.minutes)


def _nature(message):
    if message.is_takeover:
        return "the takeover"
    return "the all-clear" if message.is_all_clear else "the urgent alert" if message.is_urgent else "the notice"


def _events(story, received, message):
    """Returns what has begun and ended since the last message of the same topic, the latest first."""
    same = [it for it in received if ("capacity" in it.checks) == ("capacity" in message.checks)]
    last = max((it.minute for it in same if it.minute < message.minute), default=-1)
    events = [(it.begin, f"«{it.label}» began{' again' if _earlier(story, it) else ''}") for it in story.faults]
    events += [(it.end, f"«{it.label}» ended") for it in story.faults]
    since = [(message.minute - minute, what) for minute, what in events if last < minute <= message.minute]
    return ", ".join(f"{what} {age} min ago" for age, what in sorted(since)) or "no change"


def _documents(_story, old, new):
    if old and new:
        for path in _lost([it.fields for it in old], [it.fields for it in new]):
            yield old[0].minute, "field", f"no longer gets {path}"


def _common_runs(old, new):
    """Yields the minute, the command and both Runs, unless the old program does not know the command."""
    for (minute, node, command), before in old.runs.items():
        if before.status != 2 or before.stdout:
            yield minute, command, before, new.runs[minute, node, command]


def _exit_statuses(old, new):
    for minute, command, before, after in _common_runs(old, new):
        # The status of a plugin is an urgency. And a release may learn to read a value.
        is_better = (
            before.status < after.status < NAGIOS_UNKNOWN
            if "--nagios" in command
            else minute is None and not after.status
        )
        if before.status != after.status and not is_better:
            yield minute, f"exit: {command.removesuffix(' --json')} exits with {after.status}, not {before.status}"


def _statuses(old, new):
    for minute, command, *runs in _common_runs(old, new):
        if command != "status --json":
            continue
        before, after = (document(run.stdout) for run in runs)
        if URGENCIES.index(after.get("urgency") or "no") < URGENCIES.index(before.get("urgency") or "no"):
            yield minute, f"calmer: status has the urgency {after.get('urgency')}, not {before['urgency']}"
        if (kept := len(after.get("silences", []))) < len(before.get("silences", [])):
            yield minute, f"silences: status has {kept}, not {len(before['silences'])}"


def _heartbeats(old, new):
    for minute in sorted(old.heartbeats ^ new.heartbeats):
        yield minute, f"heartbeat: {'now sent' if minute in new.heartbeats else 'no longer sent'}"


def _fields(old, new):
    """JSON fields and metrics are still there. Some exist only with an alert or a queued mail."""
    documents = {}
    for _, command, *runs in _common_runs(old, new):
        if command.endswith("--json") and all(run.stdout for run in runs):
            before, after = (document(run.stdout) for run in runs)
            if _alerted_checks(before) == _alerted_checks(after):
                documents.setdefault(command.partition(" --")[0], []).append([before, after])
    for command, pairs in documents.items():
        for path in _lost(*zip(*pairs)):
            yield None, f"field: {command} --json no longer has {path}"
    pages = [it for it in zip(old.metrics, new.metrics) if len(set(map(_queue_length, it))) == 1]
    before, after = ([it[side] for it in pages] for side in (0, 1))
    if old.metrics and not new.metrics:
        before = old.metrics
    for metric in sorted(_metrics(before) - _metrics(after)):
        yield None, f"field: the metrics no longer have {metric}"


def _alerted_checks(report):
    return [it.get("check") for it in report.get("alerts", [])]


def _queue_length(page):
    return tuple(re.findall(r"^petanotify_queue_length (\d+)", page, re.MULTILINE))


def _metrics(pages):
    """Returns the name of each metric, alone and with the name of each label."""
    samples = re.findall(r"^(\w+)(\{.*\})? ", "".join(pages), re.MULTILINE)
    return {f"{name} {label}".strip() for name, labels in samples for label in ["", *re.findall(r'(\w+)="', labels)]}


def _lost(old, new):
    """Returns the fields of the old documents that the new ones lack or fill with another type.

    An empty list or a null says nothing about what it would contain.
    """
    before, after = ({it for value in documents for it in _shape(value, "")} for documents in (old, new))
    paths = {path for path, _ in after}
    filled = {path for path, kind in after if kind}
    objects = {path for path, kind in after if kind == "dict"}
    return sorted(
        f"{path} ({kind or 'null'})"
        for path, kind in before - after
        if (kind and path in filled)
        or (path not in paths and path.rpartition(".")[0] in objects and path[-1] not in "*]")
    )


def _shape(value, path):
    """Yields the path and the type of each value. Keys that are names of things become `*`."""
    yield path, None if value is None else "number" if type(value) in (int, float) else type(value).__name__
    if isinstance(value, list):
        for item in value:
            yield from _shape(item, f"{path}[]")
    elif isinstance(value, dict):
        for key, item in value.items():
            is_thing = not re.fullmatch("[a-z][A-Za-z_]*", key) or re.fullmatch(r"\.down\.\w+", path)
            yield from _shape(item, f"{path}.{'*' if is_thing else key}")
