"""The differences that are intended. Each must also stand in packaging/debian/changelog.

A row has the version of the old program, a regular expression for the line that the test prints, and
the reason. Keep the expression narrow: whatever it matches is no longer tested.
"""

import re

INTENDED = [
    (
        "1.3",
        r"exit: silence add .*--node \S+ exits with 0, not 1",
        "silence add --node accepts a machine without OSDs.",
    ),
    (
        "1.3",
        r"(exit: check exits with 0, not 1|heartbeat: now sent) .*now librados hangs",
        "If librados hangs, the next check uses the ceph command.",
    ),
    (
        "1.3",
        r"(exit: .* with (0, not 1|[01], not 78)|heartbeat: now sent|(field|late): own|flood: own .* not 0) .*recipient own",
        "A receiver whose path only resembles that of a service is not treated as that service.",
    ),
    (
        "1.3",
        r"(heartbeat: .*|late: \S+ hears 1 min later .*|no all-clear: \S+ hears nothing .*) \[.*3 node.*a trial checks",
        "After a trial, the nodes share one state again. Only the leader checks, and after a pause it first waits.",
    ),
    (
        "1.2",
        r"untold: \S+ never hears of «\w+ \(HEALTH_WARN, can-wait\)[^»]*» again",
        "The same warning that can wait is mailed once a week at most.",
    ),
    (
        "1.2",
        r"untold: \S+ never hears of «BLUESTORE_SLOW_OP_ALERT",
        "BLUESTORE_SLOW_OP_ALERT is only quoted.",
    ),
]


def reason_for(version, line):
    """Returns why this difference from the release is intended, or None."""
    return next((reason for old, pattern, reason in INTENDED if old == version and re.match(pattern, line)), None)
