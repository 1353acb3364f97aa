"""Judges all that petanotify said in a pass: by the truth, by what else it said, and by the passes before.

`passes` are those of one story so far, and the last one is judged.
"""

import re
from datetime import datetime, timedelta

from tests.system.cluster.common import MINUTE
from tests.system.cluster.whole_mails import one_line
from tests.system.truth import claims
from tests.system.truth.claims import ALARM, COMFORT, MISSING, OSD_LIST, WRONG, Verdict, true_if

URGENCIES = ("no", "today", "now")
NAGIOS_OK, NAGIOS_WARNING, NAGIOS_CRITICAL = 0, 1, 2

# The mail must have left in this pass after clients were blocked, or worked again.
ALERT_PASS, RELIEF_PASS = 2, 5
# What was urgent so often within this time may rest for an hour before anybody hears that it is over.
FLAPS, FLAPPING_TIME = 3, timedelta(hours=2)

# Times are rounded, and OSDs that failed at nearly the same time share a line.
TOLERANCE = 3 * MINUTE

# The values of `impact` in `status --json`, as the sentences that they stand for.
CLIENT_IMPACTS = {
    "fine": "can read and write",
    "read_only": "cannot write",
    "unreachable": "cannot reach",
    "waiting": "their requests",
}
DATA_IMPACTS = {
    "complete": "all copies",
    "restoring": "Ceph is restoring",
    **dict.fromkeys(("awaited", "missing", "no_room"), "copies are missing"),
}


def judge_pass(passes):
    """Yields each Verdict with the place of its claim."""
    last = passes[-1]
    places = [("mail", judge_mail(mail, passes)) for mail in last.mails] + [
        ("status", judge_screen(passes)),
        ("status --json", judge_document(last.document, last.truth)),
        ("status --json", judge_assessment(passes)),
        ("status --nagios", judge_nagios(last)),
        ("mails", judge_silence(passes)),
    ]
    return [(place, verdict) for place, verdicts in places for verdict in verdicts]


def pairs(passes):
    """Each pass but the first, after the one before it."""
    return zip(passes, passes[1:])  # noqa: RUF007  # The Python beside Ceph 14 has no `pairwise`.


def judge_answers(said, passes):
    """Judges "Clients" and "Data" of a mail or screen, and that they have the reasons of the assessment."""
    last = passes[-1]
    yield from claims.judge_clients(said.clients, last.truth)
    yield from claims.judge_data(said.data, last.truth)
    yield from judge_recovery_time(said.clients, passes)
    for reason in last.document.get("assessment", []):
        if line := {"clients": said.clients, "data": said.data}.get(reason["answer"]):
            is_shown = shows(line, reason if said is last.screen else without_told_time(reason, passes))
            yield Verdict("agreement", true_if(is_shown, MISSING), f"{reason['text']!r} in {line!r}")


def without_told_time(reason, passes):
    """Once an all-clear has said since when clients work again, the mails of a later incident need not repeat it."""
    all_clears = (mail for each in passes[:-1] for mail in each.mails if mail.is_all_clear)
    if any(reason["text"] in (mail.clients or "") for mail in all_clears):
        return reason | {"text": reason["text"].partition(" again since ")[0]}
    return reason


def shows(line, reason):
    """Beside the copies that a pool has left, "Data" says the same about the recovery, but gives no percentage."""
    line, text = line.lower(), reason["text"].lower()
    if reason["statement"] == "machines_down":
        # The subject or the cause names the hosts in its own words.
        return all(host in line for host in re.findall(r"node\d+", text))
    _, is_of_copies, recovery = text.partition(" copies are missing")
    if is_of_copies and re.search(r"has \d+ of \d+ \w+ left", line):
        return recovery in line or recovery.removeprefix("; ").replace("them", "the missing copies") in line
    return text in line


def judge_screen(passes):
    yield from claims.judge_summary(passes[-1].screen.headline, passes[-1].truth)
    yield from judge_answers(passes[-1].screen, passes)


def judge_mail(mail, passes):
    truth, document = passes[-1].truth, passes[-1].document
    yield from claims.judge_summary(mail.subject, truth)
    yield from claims.judge_urgency(mail.urgency, truth)
    yield from judge_answers(mail, passes)
    yield from claims.judge_causes(one_line(mail.text), truth)
    yield from judge_durations(one_line(mail.text), passes)
    claim = f"{mail.urgency} in the mail, {document['urgency']} in status --json"
    yield Verdict("agreement", true_if(mail.urgency == document["urgency"], WRONG), claim)
    # The text has the time of its pass, so two mails never have the same.
    copies = sum(other.text == mail.text for each in passes for other in each.mails)
    yield Verdict("repeat", true_if(copies == 1, WRONG), f"{copies} times: {mail.subject}")
    if mail.urgency != "no":
        # "Urgent" does not repeat a reason that the subject or the cause gives.
        answers = f"{mail.subject} {mail.urgent} {mail.cause} {mail.clients} {mail.data}"
        has_reason = any(shows(answers, worst) for worst in document.get("assessment", [])[:1])
        yield Verdict("agreement", true_if(has_reason, MISSING), f"the worst reason in {answers!r}")
    if mail.is_all_clear:
        if mail.topic == "capacity":
            is_early = truth.names(lambda pool: pool.is_full)
        else:
            is_early = truth.unread or truth.degraded or truth.down
        yield Verdict("all-clear", true_if(not is_early, COMFORT), mail.subject)


def judge_document(document, truth):
    yield from claims.judge_urgency(document["urgency"], truth)
    impact, pools = document["impact"], document["consequences"].get("pools", {})
    for verdict in claims.judge_clients(CLIENT_IMPACTS.get(impact["clients"], "unknown"), truth):
        yield verdict._replace(claim=f"impact.clients is {impact['clients']}")
    for verdict in claims.judge_copies(DATA_IMPACTS.get(impact["data"], "unknown"), truth):
        yield verdict._replace(claim=f"impact.data is {impact['data']}")
    if blocked := pools.get("blocked"):
        yield from claims.judge_blocked_pools(set(blocked["names"]), blocked["count"], truth)
    if worst := pools.get("worst"):
        yield from claims.judge_margin(worst["pool"], worst["left"], worst["size"], truth)
    down = {
        int(re.sub(r"\D", "", name)): problem
        for name, problem in document["down"].get("osds", {}).items()
        if not problem["up_since"]
    }
    outcome = ALARM if set(down) - set(truth.down) else true_if(set(down) == set(truth.down), COMFORT)
    yield Verdict("down", outcome, f"down are {sorted(down)}")
    for osd, problem in down.items():
        yield from claims.judge_stop(osd, problem["cause"].get("stop"), truth)


def judge_assessment(passes):
    """The sentences of the reasons are judged on the screen, which must show them."""
    last = passes[-1]
    if "assessment" not in last.document:
        yield Verdict("assessment", MISSING, "the field assessment")
        return
    reasons, urgency = last.document["assessment"], last.document["urgency"]
    urgencies = [reason["urgency"] for reason in reasons] or ["no"]
    is_ordered = urgencies == sorted(urgencies, key=URGENCIES.index, reverse=True)
    yield Verdict("assessment", true_if(is_ordered and urgency == urgencies[0], WRONG), f"{urgency} from {urgencies}")
    if last.truth.blocked and last.truth.has_manager:
        is_named = any((reason["answer"], reason["urgency"]) == ("clients", "now") for reason in reasons)
        yield Verdict("assessment", true_if(is_named, MISSING), "an urgent reason about clients")
    for reason in reasons:
        is_formed = reason["answer"] in ("clients", "data", "other") and re.fullmatch(r"[a-z_]+", reason["statement"])
        yield Verdict("assessment", true_if(is_formed and reason["text"], WRONG), str(reason))
        if reason["since"]:
            since = datetime.fromisoformat(re.sub(r"(\.\d+)?Z", "+00:00", reason["since"]))
            yield Verdict("time", true_if(passes[0].time - MINUTE <= since <= last.time + MINUTE, WRONG), str(reason))


def judge_nagios(last):
    status, truth = last.nagios.status, last.truth
    line = last.nagios.stdout.partition(" | ")[0]
    allowed = {"now": [NAGIOS_CRITICAL], "today": [NAGIOS_WARNING], "no": [NAGIOS_OK, NAGIOS_WARNING]}
    urgency = last.document["urgency"]
    yield Verdict("agreement", true_if(status in allowed[urgency], WRONG), f"{urgency}, and {line}")
    for verdict in claims.judge_urgency("now" if status == NAGIOS_CRITICAL else "today", truth):
        yield verdict._replace(claim=line)
    yield from claims.judge_summary(line, truth)
    if "all is well" in line:
        yield Verdict("summary", true_if(not (truth.down or truth.degraded or truth.blocked), COMFORT), line)


def judge_recovery_time(text, passes):
    """Clients work "again since" the first pass in which they did, or in which petanotify could know it."""
    found = re.search(r"again since (?:\S+ )??(\d\d:\d\d)", text)
    if not found:
        return
    begins = [
        now.time
        for before, now in pairs(passes)
        if not now.truth.blocked and (before.truth.blocked or (now.truth.has_manager and not before.truth.has_manager))
    ]
    # The pass reads its clock a moment after the test.
    times = {f"{begin + late:%H:%M}" for begin in begins[-2:] for late in (timedelta(), MINUTE)}
    yield Verdict("time", true_if(found[1] in times, WRONG), f"{text}; really one of {sorted(times)}")


def judge_durations(text, passes):
    """Judges lines such as `after 23 min: osd.1, osd.4 are up again`."""
    for found in re.finditer(rf"after (?:(\d+) h ?)?(?:(\d+) min)?: ({OSD_LIST}) (?:is|are) up again", text):
        said = timedelta(hours=int(found[1] or 0), minutes=int(found[2] or 0))
        for osd in claims.osd_ids(found[3]):
            changes = [
                now.time for before, now in pairs(passes) if (osd in before.truth.down) != (osd in now.truth.down)
            ]
            # An OSD that fails again while it rests counts as never gone.
            real = [up - down for down in changes[::2] for up in changes[1::2] if up > down]
            claim = f"{found[0]}; really osd.{osd} after {[round(each / MINUTE) for each in real]} min"
            yield Verdict("time", true_if(any(abs(said - each) <= TOLERANCE for each in real), WRONG), claim)


def newest_mails(passes):
    """The newest mail of each topic, the very newest last."""
    newest = {}
    for each in passes:
        for mail in each.mails:
            newest.pop(mail.topic, None)
            newest[mail.topic] = mail
    return list(newest.values())


def is_told_urgent(passes):
    """The urgency is that of the whole cluster, so the newest mail counts, whatever its topic."""
    return any(mail.urgency == "now" for mail in newest_mails(passes)[-1:])


def is_told_all_clear(passes):
    """A topic that ends before another one does not say that nothing is urgent."""
    mails = newest_mails(passes)
    return not mails or (mails[-1].is_all_clear and all(mail.is_all_clear or mail.solved for mail in mails))


def is_flapping(passes):
    begins = [
        now
        for before, now in pairs(passes)
        if now.document["urgency"] == "now" != before.document["urgency"] and passes[-1].time - now.time < FLAPPING_TIME
    ]
    return len(begins) >= FLAPS


def judge_healthy_start(passes):
    """Without this, a program that always says "unknown" would pass."""
    subjects = [mail.subject for each in passes for mail in each.mails]
    yield Verdict("alert", true_if(not subjects, ALARM), f"mails: {subjects}")
    screen = passes[-1].screen
    is_well = screen.clients.startswith("can read and write") and screen.data.startswith("all copies")
    yield Verdict("summary", true_if(is_well, ALARM), f"{screen.clients}; {screen.data}")


def judge_silence(passes):
    """Judges whether the mails have left that are due by now."""
    if all(each.truth.blocked for each in passes[-ALERT_PASS:]):
        yield Verdict("alert", true_if(is_told_urgent(passes), MISSING), "an urgent mail, since clients are blocked")
    if all(each.truth.awaited for each in passes[-ALERT_PASS:]):
        yield Verdict("alert", true_if(newest_mails(passes), MISSING), "any mail, since an OSD is down")
    # Without a manager, nothing shows that clients work.
    is_over = all(each.truth.has_manager and not each.truth.blocked for each in passes[-RELIEF_PASS:])
    if is_over and is_told_urgent(passes[:-RELIEF_PASS]) and not is_flapping(passes):
        yield Verdict("relief", true_if(not is_told_urgent(passes), MISSING), "a mail that it is no longer urgent")
