"""An administrator who does what the steps of a mail say, and nothing else."""

import re
import subprocess

from tests.system.truth.claims import WRONG, Verdict, osd_ids, true_if

# Bash expands the braces and loops of the commands. These functions only print what would run.
STAND_INS = 'systemctl() { echo systemctl "$@"; }; ceph() { echo ceph "$@"; }'

# A step with its commands. The reader does not wait for the recovery, so the time for it has not come.
AFTER_RECOVERY = r"(?m)^ +\d+\. When all placement groups .*\n(?: {5}.*\n)*"

# What a command does to the cluster, as the event of a story.
COMMANDS = {
    r"ceph osd unpause": "unset pause",
    r"ceph osd unset (\w+)": r"unset \1",
    r"ceph osd unset-group noout (\w+)": r"unset noout \1",
    r"ceph osd pool set (\w+) min_size (\d+)": r"min_size \1 \2",
}


def events_of(mail):
    """Returns the events that the steps of a Mail cause, in their order."""
    steps = re.search(r"(?m)^First:\n((?: +.*\n)+)", mail.text)[1]
    steps = re.sub(AFTER_RECOVERY, "", steps)
    commands = re.findall(r"(?m)^ +((?:systemctl|ceph osd|for) .*)", steps)
    script = "\n".join([STAND_INS, *commands])
    printed = subprocess.run(["bash", "-c", script], capture_output=True, text=True, check=True).stdout
    events = []
    for line in printed.splitlines():
        if re.match("systemctl (re)?start ceph-osd@", line):
            events.append("start " + ",".join(re.findall(r"@(\d+)", line)))
        elif line.startswith("ceph osd out "):
            events.append("out " + ",".join(line.split()[3:]))
        events += [found.expand(event) for pattern, event in COMMANDS.items() if (found := re.fullmatch(pattern, line))]
    prose = " ".join(steps.split())
    events += [
        f"start {osd}"
        for named in re.findall(r"Start (osd(?:(?!Start ).)*?)\. If that fails", prose)
        for osd in osd_ids(named)
    ]
    return events + ["startmgr"] * bool(re.search("Start (a|the) manager", prose))


def judge_steps(events, truth):
    """After the steps, clients wait only for what no start and no flag can mend."""
    can_be_mended = truth.down or "pause" in truth.flags
    yield Verdict("steps", true_if(not (truth.unread and can_be_mended), WRONG), "; ".join(events))
