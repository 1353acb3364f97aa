"""The cluster that is broken, and the events that can happen to it.

An event is a line such as `kill node2` or `size rep3 4`. Its first word names a method `on_…` of `Stage`.
"""

import contextlib
import signal
import time
from concurrent.futures import ThreadPoolExecutor
from typing import NamedTuple

from tests.system.parts.ceph import BLUESTORE_BYTES, Administrator, Ceph
from tests.system.parts.processes import PartFailed, run, wait_until

OSDS, HOSTS = 8, 4
SSDS = (0, 1, 2)
FLAGS = ("noout", "norecover", "nobackfill", "noup", "pause")
RATIOS = {"nearfull": 0.85, "backfillfull": 0.9, "full": 0.95}

# `mon_osd_min_in_ratio`: with fewer OSDs in, Ceph marks no more out.
MIN_IN_RATIO = 0.75
A_DAY_S = 86400


class Kind(NamedTuple):
    size: int
    min_size: int
    rule: str
    groups: int = 8


# The pool that the manager makes for itself. It is made by hand, so that it is the same in each release.
OWN_POOL = "device_health_metrics"
OWN_KIND = Kind(3, 2, "any", groups=1)
POOLS = {
    "rep3": Kind(3, 2, "any"),
    "rep4": Kind(4, 2, "any"),
    # Enough groups that each pair of hosts has one.
    "two1": Kind(2, 1, "any", groups=32),
    "two2": Kind(2, 2, "any"),
    "ssd2": Kind(2, 1, "ssd"),
    "ssd3": Kind(3, 2, "ssd"),
    "ec21": Kind(3, 2, "erasure"),
    "empty": Kind(3, 2, "any"),
}
EMPTY_POOLS = (OWN_POOL, "empty")
DATA_CHUNKS = 2

CONFIGURATION = f"""\
[global]
# OSDs in memory would forget everything when they are killed.
osd objectstore = bluestore
bluestore fsck on mkfs = false
bdev aio max queue depth = 64
ms async op threads = 1
osd op queue = wpq
osd op num shards = 1
osd op num threads per shard = 2
# petanotify's clock runs much faster than Ceph's. So only the event `wait` lets Ceph mark OSDs out, and all that Ceph
# does by itself is done in seconds.
mon osd down out interval = {A_DAY_S}
mon osd adjust down out interval = false
mon pg stuck threshold = 1
mon mgr digest period = 1
osd heartbeat interval = 1
osd mon report interval = 1
osd max backfills = 8
osd recovery sleep hdd = 0
osd delete sleep hdd = 0
osd backfill retry interval = 3
osd recovery retry interval = 3
osd min pg log entries = 10
osd max pg log entries = 20
osd pg log trim min = 2
# A busy machine must cause no failure and no warning.
osd heartbeat grace = 120
osd pool default read lease ratio = 0.25
osd op complaint time = {A_DAY_S}
mon op complaint time = {A_DAY_S}
osd max markdown count = 1000
osd scrub min interval = {A_DAY_S}
osd scrub load threshold = 0
mon warn on insecure global id reclaim allowed = false
"""


def flags_of(osdmap):
    # A pause shows as `pauserd,pausewr`.
    return frozenset(flag for flag in FLAGS if flag in osdmap["flags"])


def is_full(pool):
    """Whether an entry of `ceph osd dump` refuses writes, for its quota or for its OSDs."""
    return "full" in pool["flags_names"].split(",")


def awaited_osds(osdmap):
    """The OSDs that are down, and not yet out."""
    return [osd["osd"] for osd in osdmap["osds"] if osd["in"] and not osd["up"]]


class Stage(Ceph):
    """Four hosts with two OSDs each: node1 has osd.0 and osd.4. node1 to node3 have one SSD each."""

    def __init__(self, folder):
        super().__init__(folder, osds=OSDS, hosts=HOSTS, osd_bytes=BLUESTORE_BYTES, configuration=CONFIGURATION)
        self.client = None
        # How each OSD last went down, in the words of `status --json`.
        self.stops = {}
        # Which ratio lies below what the OSDs hold, if any.
        self.fullness = None
        self._populations = {}

    def start(self):
        super().start()
        self.client = Administrator(self.conf, self.folder / "client.log", "tests.system.truth.client")
        self.command("config", "set", "mgr", "mgr/balancer/active", "false", "--force")
        for osd in self.osds:
            self.command("osd", "crush", "set-device-class", "ssd" if osd in SSDS else "hdd", f"osd.{osd}")
        self.command("osd", "crush", "rule", "create-replicated", "any", "default", "host")
        self.command("osd", "crush", "rule", "create-replicated", "ssd", "default", "host", "ssd")
        profile = [f"k={DATA_CHUNKS}", "m=1", "crush-failure-domain=host"]
        self.command("osd", "erasure-code-profile", "set", "erasure", *profile)
        self._create(OWN_POOL, OWN_KIND, "mgr_devicehealth")

    def stop(self):
        if self.client:
            self.client.close()
        super().stop()

    # What can be asked.

    def osdmap(self):
        return self.json("osd", "dump")

    def running_osds(self):
        return [osd for osd in self.osds if f"osd.{osd}" in self._daemons]

    def has_manager(self):
        return "mgr.x" in self._daemons

    def has_noticed(self, osdmap, status):
        """Whether the monitor knows of all that was done. Raises DaemonEnded if a daemon has ended by itself."""
        for daemon in self._daemons.values():
            daemon.check()
        up = [osd for osd in osdmap["osds"] if osd["up"]]
        ids, running = {osd["osd"] for osd in up}, set(self.running_osds())
        wanted = {self.fullness} - {None}
        return (
            (ids <= running if "noup" in flags_of(osdmap) else ids == running)
            and all(set(osd["state"]) & set(RATIOS) == wanted for osd in up)
            and status["mgrmap"]["available"] == self.has_manager()
        )

    # What can happen.

    def happen(self, event):
        verb, *words = event.split()
        getattr(self, f"on_{verb}")(*words)

    def on_pools(self, *names):
        """Begins anew with a whole cluster that has these `POOLS`."""
        for pool in self.osdmap()["pools"]:
            if pool["pool_name"] != OWN_POOL:
                self.delete_pool(pool["pool_name"])
        self.on_heal()
        self.stops.clear()
        for name in names:
            self._create(name, POOLS[name], "rados")
        for name in set(names) - set(EMPTY_POOLS):
            self._populations[name] = self.client.does("populate", name, POOLS[name].groups)

    def on_kill(self, which):
        """`which` is a host, or ids such as `1,4`."""
        self._end(which, signal.SIGKILL, "ended")

    def on_stop(self, which):
        self._end(which, signal.SIGTERM, "orderly")

    def on_start(self, which):
        for osd in set(self._ids(which)) - set(self.running_osds()):
            self._spawn_osd(osd)

    def on_out(self, which):
        self.command("osd", "out", *self._ids(which))

    def on_in(self, which):
        self.command("osd", "in", *self._ids(which))

    def on_drain(self, osd):
        self.command("osd", "crush", "reweight", f"osd.{osd}", "0")

    def on_set(self, flag, *host):
        self.command("osd", "set-group" if host else "set", flag, *host)

    def on_unset(self, flag, *host):
        self.command("osd", "unset-group" if host else "unset", flag, *host)

    def on_size(self, pool, size):
        self.command("osd", "pool", "set", pool, "size", size)

    def on_min_size(self, pool, size):
        self.command("osd", "pool", "set", pool, "min_size", size)

    def on_quota(self, pool):
        """The pool has as many objects as it may have. Needs the manager."""
        self._set_quota(pool, self._populations[pool])

    def on_unquota(self, pool):
        self._set_quota(pool, 0)

    def on_full(self):
        """All OSDs are full. Lowering the ratios is much faster than filling them."""
        self._set_ratios("full", {"nearfull": 0.0001, "backfillfull": 0.0002, "full": 0.0003})

    def on_backfillfull(self):
        self._set_ratios("backfillfull", RATIOS | {"nearfull": 0.0001, "backfillfull": 0.0002})

    def on_unfull(self):
        self._set_ratios(None, RATIOS)

    def on_killmgr(self):
        self.kill_mgr()

    def on_startmgr(self):
        if not self.has_manager():
            self._spawn("mgr.x", "ceph-mgr", "x")

    def on_wait(self):
        """Ceph's ten minutes run out, and it decides by itself which OSDs to mark out."""
        osdmap = self.osdmap()
        staying = sum(osd["in"] for osd in osdmap["osds"]) - len(awaited_osds(osdmap))
        is_hindered = "noout" in flags_of(osdmap) or osdmap["crush_node_flags"] or (staying + 1) / OSDS < MIN_IN_RATIO
        self._set_down_out_interval(1)
        if is_hindered:
            # Nothing tells that the monitor has decided to leave an OSD in. It looks once a second.
            time.sleep(4)
        else:
            wait_until(lambda: not awaited_osds(self.osdmap()), "the OSDs that are down to be out")
        self._set_down_out_interval(A_DAY_S)

    def on_hour(self):
        """Only petanotify's time passes."""

    def on_heal(self):
        """Undoes all events since `pools`."""
        osdmap = self.osdmap()
        self.on_startmgr()
        if self.fullness:
            self.on_unfull()
        for flag in flags_of(osdmap):
            self.on_unset(flag)
        for host in osdmap["crush_node_flags"]:
            self.on_unset("noout", host)
        for pool in osdmap["pools"]:
            self._restore(pool)
        for node in self.json("osd", "tree")["nodes"]:
            if node.get("crush_weight") == 0:
                self.command("osd", "crush", "reweight", node["name"], "1.0")
        everyone = ",".join(map(str, self.osds))
        self.on_start(everyone)
        self.on_in(everyone)
        wait_until(lambda: self.has_noticed(self.osdmap(), self.json("status")), "all daemons to be up")

    # How it is done.

    def _ids(self, which):
        return self.osds_of(which) if which in self.hosts else [int(osd) for osd in which.split(",")]

    def _end(self, which, how, stop):
        def up():
            return {osd["osd"] for osd in self.osdmap()["osds"] if osd["up"]}

        osds = set(self._ids(which)) & set(self.running_osds())
        self.stops |= dict.fromkeys(osds) | dict.fromkeys(osds & up(), stop)
        daemons = [self._daemons.pop(f"osd.{osd}") for osd in osds]
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda daemon: daemon.kill() if how == signal.SIGKILL else daemon.stop(120), daemons))
        with contextlib.suppress(PartFailed):
            wait_until(lambda: not osds & up(), "the OSDs to be down", limit=30)
        # Nobody reports the end of an OSD that its neighbours have not yet met.
        for osd in osds & up():
            self.command("osd", "down", osd)
            self.stops[osd] = None

    def _create(self, name, kind, application):
        how = "erasure" if kind.rule == "erasure" else "replicated"
        self.command("osd", "pool", "create", name, kind.groups, kind.groups, how, kind.rule)
        self.command("osd", "pool", "application", "enable", name, application)
        self._restore(self._pool(name))

    def _pool(self, name):
        return next(pool for pool in self.osdmap()["pools"] if pool["pool_name"] == name)

    def _restore(self, pool):
        name = pool["pool_name"]
        kind = POOLS.get(name, OWN_KIND)
        if pool["quota_max_objects"]:
            self.on_unquota(name)
        if pool["size"] != kind.size:
            self.on_size(name, kind.size)
        if (pool["size"], pool["min_size"]) != (kind.size, kind.min_size):
            self.on_min_size(name, kind.min_size)

    def _set_quota(self, pool, objects):
        self.command("osd", "pool", "set-quota", pool, "max_objects", objects)
        # The monitor goes by the manager's count, which lacks the groups that no OSD reports.
        with contextlib.suppress(PartFailed):
            wait_until(lambda: ("full_quota" in self._pool(pool)["flags_names"]) == bool(objects), "it", limit=20)

    def _set_ratios(self, fullness, ratios):
        self.fullness = fullness
        for level, ratio in ratios.items():
            self.command("osd", f"set-{level}-ratio", ratio)

    def _set_down_out_interval(self, seconds):
        socket = self.folder / "ceph-mon.a.asok"
        run(["ceph", "--admin-daemon", socket, "config", "set", "mon_osd_down_out_interval", seconds])
