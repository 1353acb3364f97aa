"""The differences that are intended. Each must also stand in packaging/debian/changelog.

A row has the version of the old program, a regular expression for the line that the test prints, and
the reason. Keep the expression narrow: whatever it matches is no longer tested.
"""

import re

# A night in which PetaSAN's leader is or was cut off.
LEADER_CUT_OFF = r"now (?P<node>\S+) is PetaSAN's ClusterLeader;.* (now|earlier) (?P=node) reaches no monitor"

INTENDED = [
    (
        "1.4",
        r"extra: pager gets the end of \S+, whose number a takeover has used .*",
        "The all-clear resolves the number of each message, also that of a takeover, which opened no page.",
    ),
    (
        "1.4",
        r"extra: json\S* gets the all-clear «[^»]*» after «(RECENT_CRASH|RECENT_MGR_MODULE_CRASH)[^»]*» ended 0 min ago",
        "A JSON receiver gets `cleared` for each `raised`, also for an event such as a crash.",
    ),
    (
        "1.4",
        r"extra: \S+ gets the takeover «.*» after .*",
        "An acknowledgement tells a pager, and those who were woken, who has taken over.",
    ),
    (
        "1.4",
        r"extra: \S+ gets the urgent alert «[^»]*no monitor[^»]*» after .*«no monitor answers» began( again)? [0-2] min",
        "The loss of all monitors is mailed, whatever else stops clients.",
    ),
    (
        "1.4",
        r"extra: \S+ gets the urgent alert «[^»]*clients wait[^»]*» after .*«requests hang» began( again)? [0-2] min",
        "Requests that hang are mailed, whatever else stops clients.",
    ),
    (
        "1.4",
        r"extra: \S+ gets the notice «[^»]*OSDs? down[^»]*» after .*«down [^»]*» began( again)? 1[0-5] min",
        "An OSD that stays down is mailed after 10 minutes, however many mails came before.",
    ),
    (
        "1.4",
        r"extra: \S+ gets the urgent alert «[^»]*» after «[^»]* %[^»]*» began 0 min ago.*now ceph health mute",
        "A mute in Ceph ends no harm to clients, so an alert about the storage is urgent meanwhile.",
    ),
    (
        "1.4",
        r"untold: \S+ never hears of «\w+ \(HEALTH_WARN, can-wait\) of daemon [^»]*», 2 min after the same code",
        "A warning that can wait and has spread is mailed after a day.",
    ),
    (
        "1.4",
        r"extra: \S+ gets the all-clear .* after («[^»]*») ended 0 min ago, \1 began again . min ago, \1 ended \d{4} ",
        "What has come back is over after an hour. The next check came days later, and met the fault again.",
    ),
    (
        "1.4",
        r"field: status --json no longer has \.consequences\.is_harm_muted ",
        "A mute in Ceph ends no harm to clients, and is_harm_muted is left out when it is false.",
    ),
    (
        "1.4",
        r"extra: pager gets the all-clear «[^»]*(OSDs are up again|OSD均已恢复)» after «down [^»]*» ended (4|65) min ago",
        "The all-clear waits an hour for what has come back, and then closes each page of that time.",
    ),
    (
        "1.4",
        r"(late: \S+ hears 1 min later of|calmer: \S+ is not alarmed in time by) «no monitor answers» again .*requests hang",
        "While clients suffer, one timeout is not yet mailed as the loss of all monitors.",
    ),
    (
        "1.4",
        r"extra: \S+ gets the (notice|urgent alert) «[^»]*Ceph does not restore missing copies» after «down [^»]*» ended 0",
        "A repair that is stuck is also mailed to recipients of critical alerts, while their OSDs are still critical.",
    ),
    (
        "1.4",
        r"extra: \S+ gets the notice «[^»]*(; also 1 of 2 S3 gateways down|too few standby metadata servers)[^»]*» after",
        "No limit of mails holds back a daemon that stays down.",
    ),
    (
        "1.4",
        r"extra: \S+ gets the notice «\[\w+\] no longer urgent: clients are served» after .*«pool \w+ is at its quota» ended \d min ago",
        "The all-clear waits an hour for storage that was full again, so a mail takes back «now» before.",
    ),
    (
        "1.4",
        rf"(exit: check exits with 0, not 1|heartbeat: now sent) \[(?=.*now \S+ reaches no).*{LEADER_CUT_OFF}",
        "If PetaSAN's leader reaches no monitor, another node checks.",
    ),
    (
        "1.4",
        rf"untold: (boss|json-critical) never hears of «(down \(\w+\): osd\.\d+|[^»]* 87 % [^»]*)» \[.*{LEADER_CUT_OFF}",
        "If PetaSAN's leader reaches no monitor, no false alarm draws in the recipients of critical alerts.",
    ),
]


def reason_for(version, line):
    """Returns why this difference from the release is intended, or None."""
    return next((reason for old, pattern, reason in INTENDED if old == version and re.match(pattern, line)), None)
