"""The kinds of faults. Each function draws one from `chance`."""

from collections.abc import Callable
from dataclasses import dataclass

from tests.system.parts.outage import Cause

from . import health
from .world import (
    CLASSES,
    GATEWAY_NODES,
    ISCSI_DISKS,
    MONITORS,
    NO_MONITOR,
    NODES,
    OSDS,
    OSDS_WITH_SMART,
    POOLS,
    osds_of,
)

# In minutes, on both sides of the delays in man/alerts.md.
SHORT = (1, 2, 4, 8)
MEDIUM = (8, 20, 70)
LONG = (70, 400)
DAYS = (1500,)


@dataclass
class Fault:
    label: str
    # The value of `check` in the JSON documents about it.
    check: str
    # Takes the world, and the minute in which the fault began.
    apply: Callable
    lengths: tuple = SHORT + MEDIUM
    # Names that a message about it must keep, however it is worded.
    things: tuple = ()
    # Words by which a message about it can be recognized, but which a release may drop.
    hints: tuple = ()
    # The options of a `silence add` that covers it.
    silence: tuple = ()
    # The health codes that an administrator would mute to be rid of it.
    codes: tuple = ()
    begin: int = 0
    end: int = 0

    def lasts(self, minute):
        return self.begin <= minute < self.end


def osds_fail(chance):
    return these_osds_fail(sorted(chance.sample(OSDS, chance.choice([1, 1, 2, 4]))), chance.choice(list(Cause)))


def these_osds_fail(osds, cause):
    names = tuple(f"osd.{osd}" for osd in osds)

    def apply(world, begin):
        world.osds_down |= dict.fromkeys(osds, begin)
        world.cause = cause

    label = f"down ({cause.name.lower()}): {' '.join(names)}"
    codes = ("PG_AVAILABILITY", "PG_DEGRADED", "OSD_DOWN")
    return Fault(label, "osds", apply, things=names, silence=("--osd", *names), codes=codes)


def node_fails(chance):
    node = chance.choice(NODES)

    def apply(world, begin):
        world.nodes_down.add(node)
        world.osds_down |= dict.fromkeys(osds_of(node), begin)

    return Fault(f"node {node} is down", "nodes", apply, things=(node,), silence=("--node", node))


def agent_fails(chance):
    node = chance.choice(NODES[3:])
    label = f"the Consul agent of {node} is down"
    return Fault(label, "nodes", lambda world, _: world.agents_down.add(node), MEDIUM, things=(node,))


def leader_is_lost(_chance):
    return Fault("Consul has no leader", "blind", _sets(has_leader=False), MEDIUM, hints=("leader",))


def consul_is_silent(_chance):
    return Fault("Consul does not answer", "blind", _sets(consul_answers=False), MEDIUM)


def iscsi_is_unserved(chance):
    disk = chance.choice(ISCSI_DISKS)
    label = f"no node serves the iSCSI disk {disk}"
    return Fault(label, "blind", lambda world, _: world.unserved_disks.add(disk), things=(disk,))


def replication_fails(chance):
    job = f"job{chance.randrange(100, 104)}"
    label = f"the replication {job} has failed"
    return Fault(label, "health", lambda world, begin: world.failed_jobs.update({job: begin}), things=(job,))


def storage_fills(chance):
    classes, percent = chance.choice([CLASSES, CLASSES[:1], CLASSES[1:]]), chance.choice([61, 75, 86, 94])

    def apply(world, _begin):
        world.class_percent |= dict.fromkeys(classes, percent)

    return Fault(f"{' and '.join(classes)} {percent} % full", "capacity", apply, hints=(f"{percent} %",))


def pool_fills(chance):
    pool, percent = chance.choice(POOLS), chance.choice([87, 96])
    label = f"pool {pool} {percent} % full"
    return Fault(label, "capacity", lambda world, _: world.pool_percent.update({pool: percent}), things=(pool,))


def quota_fills(chance):
    pool, percent = chance.choice(POOLS), chance.choice([87, 97])
    label = f"pool {pool} at {percent} % of its quota"

    def apply(world, _begin):
        world.quota_percent[pool] = max(percent, world.quota_percent.get(pool, 0))

    return Fault(label, "capacity", apply, things=(pool,))


def disk_wears_out(chance):
    osd = chance.choice(OSDS_WITH_SMART)
    label = f"SMART fails for osd.{osd}"
    return Fault(label, "health", lambda world, _: world.failing_disks.add(osd), DAYS, things=(f"osd.{osd}",))


def daemons_crash(chance):
    osds = chance.sample(OSDS, chance.choice([1, 3, 12]))
    summary = f"{len(osds)} daemons have recently crashed"

    def apply(world, begin):
        world.crashes |= dict.fromkeys(osds, begin)
        world.health["RECENT_CRASH"] = health.check("HEALTH_WARN", summary, [f"osd.{osd} crashed" for osd in osds])

    return Fault(f"RECENT_CRASH: {summary}", "health", apply, LONG + DAYS, hints=("crashed",))


def gateways_stop(chance):
    nodes = GATEWAY_NODES[: chance.choice([1, 2])]
    label = f"no S3 gateway on {' '.join(nodes)}"
    return Fault(label, "health", lambda world, _: world.gateways_down.update(nodes), (20, 70), hints=("gateway",))


def ceph_is_silent(chance):
    error = chance.choice(["[errno 13] RADOS permission denied", "[errno 110] RADOS timed out"])
    return Fault(f"Ceph answers {error}", "blind", _sets(ceph_error=error), hints=(error,))


def monitor_fails(chance):
    monitor = chance.choice(MONITORS)
    summary = f"1/3 mons down, quorum {','.join(it for it in MONITORS if it != monitor)}"

    def apply(world, _begin):
        world.monitors_down.add(monitor)
        line = f"mon.{monitor} (rank {MONITORS.index(monitor)}) addr v2:10.0.0.1:3300/0 is down (out of quorum)"
        world.health["MON_DOWN"] = health.check("HEALTH_WARN", summary, [line])

    return Fault(f"mon.{monitor} is down", "health", apply, MEDIUM, hints=(summary,))


def monitors_are_gone(_chance):
    return Fault("no monitor answers", "blind", _sets(ceph_error=NO_MONITOR), hints=("no monitor",))


def quota_is_reached(chance):
    pool = chance.choice(POOLS)

    def apply(world, _begin):
        world.quota_percent[pool] = 100
        line = f"pool '{pool}' is full (running out of quota)"
        world.health["POOL_FULL"] = health.check("HEALTH_WARN", "1 pool(s) full", [line])

    return Fault(f"pool {pool} is at its quota", "capacity", apply, hints=("quota",), codes=("POOL_FULL",))


def requests_hang(chance):
    # An OSD that is down reports nothing.
    osds, waited = chance.sample(OSDS, len(OSDS)), chance.randrange(125, 180)

    def apply(world, begin):
        osd = next(it for it in osds if it not in world.osds_down and it not in world.osds_out)
        seconds = waited + 60 * (world.minute - begin)
        summary = f"412 slow ops, oldest one blocked for {seconds} sec, osd.{osd} has slow ops"
        world.health["SLOW_OPS"] = health.check("HEALTH_WARN", summary, [])

    return Fault("requests hang", "health", apply, hints=("SLOW_OPS",), codes=("SLOW_OPS",))


def file_system_stops(_chance):
    checks = {
        "MDS_ALL_DOWN": health.check("HEALTH_ERR", "1 filesystem is offline", [health.DETAILS["MDS_ALL_DOWN"]]),
        "FS_DEGRADED": health.check("HEALTH_WARN", "1 filesystem is degraded", [health.DETAILS["FS_DEGRADED"]]),
    }
    label, codes = "the file system is offline", tuple(checks)
    return Fault(label, "health", lambda world, _: world.health.update(checks), hints=codes, codes=codes)


def mail_server_fails(_chance):
    return Fault("the mail server refuses", "blind", _sets(mail_server_works=False), MEDIUM)


def recipient_is_unreachable(chance):
    name = chance.choice(["ops", "boss", "pager"])
    return Fault(f"{name} refuses", "blind", lambda world, _: world.unreachable.add(name), MEDIUM + DAYS)


def ceph_reports(row, daemon):
    """Returns the health check of this row, about the daemon with this number."""
    summary, whose = row.summary(daemon), f" of daemon {daemon}" if row.names_daemon else ""
    return Fault(
        f"{row.code} ({row.severity}, {row.wished}){whose}: {summary}",
        "health",
        lambda world, begin: row.apply(world, daemon, begin),
        # Only what can wait has a delay of more than an hour.
        (400,) if row.wished == "can-wait" else (70,),
        hints=(row.code, summary),
    )


def _sets(**values):
    return lambda world, _begin: vars(world).update(values)


OF_CEPH = [
    osds_fail,
    storage_fills,
    pool_fills,
    quota_fills,
    disk_wears_out,
    daemons_crash,
    gateways_stop,
    ceph_is_silent,
    mail_server_fails,
    recipient_is_unreachable,
]
OF_CONSUL = [node_fails, agent_fails, leader_is_lost, consul_is_silent, iscsi_is_unserved, replication_fails]
