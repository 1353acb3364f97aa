"""Ceph's health checks: the rows of health-codes.tsv, with their details and what else Ceph shows with them."""

import csv
import re
from dataclasses import dataclass

from tests.system.parts import FIXTURES

from .world import MONITORS, NODES, OSDS, osds_of

MODULES = ["devicehealth", "dashboard", "cephadm"]

# The first pattern that fits the code gives its line in `ceph health detail`. The fields name the
# daemon. Note that a metadata server prints its fixed limit, not how long requests have waited.
DETAILS = {
    "MDS_SLOW_REQUEST": "mds.{mon}(mds.0): 412 slow requests are blocked > 30 secs",
    "MDS_SLOW_METADATA_IO": (
        "mds.{mon}(mds.0): 100+ slow metadata IOs are blocked > 30 secs, oldest blocked for {seconds} secs"
    ),
    "MDS_TRIM": "mds.{mon}(mds.0): Behind on trimming (1024/128) max_segments: 128, num_segments: 1024",
    "MDS_CACHE_OVERSIZED": "mds.{mon}(mds.0): MDS cache is too large (7GB/4GB); 0 inodes in use by clients",
    "MDS_DAMAGE": "mds.{mon}(mds.0): Metadata damage detected",
    "MDS_READ_ONLY": "mds.{mon}(mds.0): MDS in read-only mode",
    "MDS_CLIENT_LATE_RELEASE": "mds.{mon}(mds.0): Client web1 failing to respond to capability release client_id: 4235",
    "MDS_ALL_DOWN": "fs cephfs is offline because no MDS is active for it.",
    "FS_DEGRADED": "fs cephfs is degraded",
    "MON_DISK_LOW": "mon.{mon} has 21% avail",
    "MON_DISK_CRIT": "mon.{mon} has 4% avail",
    "MON_CLOCK_SKEW": "mon.{mon} clock skew 0.52s > max 0.05s (latency 0.0012s)",
    "OSD_FULL": "osd.{osd} is full",
    "OSD_BACKFILLFULL": "osd.{osd} is backfill full",
    "OSD_NEARFULL": "osd.{osd} is near full",
    "OSD_TOO_MANY_REPAIRS": "osd.{osd} had 11 reads repaired",
    "OSD_SLOW_PING_TIME_.*": "Slow OSD heartbeats on back from osd.{osd} [] to osd.0 [] 1118.001 msec",
    "BLUESTORE_SPURIOUS_READ_ERRORS": " osd.{osd} reads with retries: 1",
    "BLUESTORE_SLOW_OP_ALERT": " osd.{osd} observed slow operation indications in BlueStore",
    "BLUESTORE_DISK_SIZE_MISMATCH": " osd.{osd} slow device size 8001427603456 mismatches freelist size 7001427603456",
    ".*_STALLED_READ_ALERT": " osd.{osd} observed stalled read indications in block device",
    "DEVICE_HEALTH.*": "SEAGATE_ST8000NM0075_ZA1{osd} ({node}:sdb); daemons osd.{osd}; life expectancy unknown",
    "CEPHADM_FAILED_DAEMON": "daemon crash.{node} on {node} is in error state",
    "CEPHADM_HOST_CHECK_FAILED": "host {node} (192.0.2.2) failed check: Can't communicate with remote host",
    "CEPHADM_REFRESH_FAILED": "host {node} `cephadm ls` failed",
    "HARDWARE_.*": "member 1 is Critical on host {node}",
    "PG_AVAILABILITY": "pg 1.{osd:x} is stuck inactive for {seconds}s, current state peering, last acting [{osd}]",
    "PG_DAMAGED": "pg 1.{osd:x} is {state}, acting [{osd}]",
}

# The state of placement groups that goes with a word of the summary.
GROUP_STATES = {
    "pgs inactive": "peering",
    "pgs undersized": "active+undersized+degraded",
    "recovery_toofull": "active+recovery_toofull+degraded",
    "backfill_toofull": "active+remapped+backfill_toofull",
    "inconsistent": "active+clean+inconsistent",
    "unfound": "active+recovery_unfound+degraded",
    "snaptrim_error": "active+clean+snaptrim_error",
    "misplaced": "active+remapped+backfilling",
}

# How the summaries of the table name a daemon, and the field that takes its place.
DAEMONS = {
    r"(?<=\bmon[ .])[ab]\b": "{mon}",
    r"(?<=osd\.)3\b": "{osd}",
    r"\bnode2\b": "{node}",
    r"(?<=Module ')\w+": "{module}",
}


@dataclass(frozen=True)
class Row:
    code: str
    severity: str
    message: str
    wished: str

    @property
    def is_mailed(self):
        return self.wished not in ("silent", "quote")

    @property
    def detail(self):
        return next((line for codes, line in DETAILS.items() if re.fullmatch(codes, self.code)), None)

    @property
    def names_daemon(self):
        return self.summary(0) != self.summary(1) or bool(re.search("{(mon|osd|node)", self.detail or ""))

    def summary(self, daemon):
        """Returns the message about the daemon with this number."""
        message = self.message
        for pattern, name in DAEMONS.items():
            message = re.sub(pattern, name.format(**_names(daemon)), message)
        return message

    def apply(self, world, daemon, begin):
        """Lets Ceph report this about the daemon since the minute `begin`."""
        seconds = 60 * (world.minute - begin) + 31
        summary = self.summary(daemon)
        state = next((state for word, state in GROUP_STATES.items() if word in summary), None)
        lines = [self.detail.format(**_names(daemon), seconds=seconds, state=state)] if self.detail else []
        world.health[self.code] = check(self.severity, summary, lines)
        world.group_states |= {state} - {None}
        if self.code == "MGR_DOWN":
            world.has_manager = False
        elif self.code == "MON_DOWN" and "/3" in summary:
            world.monitors_down.add("c")
        elif self.code == "OSD_DOWN":
            world.osds_down[_names(daemon)["osd"]] = begin
        elif self.code == "OSD_HOST_DOWN":
            world.osds_down |= dict.fromkeys(osds_of(_names(daemon)["node"]), begin)


def _names(daemon):
    kinds = {"mon": MONITORS, "osd": OSDS, "node": NODES, "module": MODULES}
    return {kind: names[daemon % len(names)] for kind, names in kinds.items()}


def check(severity, summary, lines):
    """Returns a check in the form of `ceph health detail`."""
    details = [{"message": line} for line in lines]
    return {"severity": severity, "summary": {"message": summary, "count": 1}, "detail": details, "muted": False}


with open(FIXTURES / "health-codes.tsv", encoding="utf-8") as table:
    ROWS = [Row(**row) for row in csv.DictReader(table, delimiter="\t", quoting=csv.QUOTE_NONE)]
