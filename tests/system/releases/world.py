"""What is so in one minute of a story, and how that changes the answers of the stand-in for Ceph."""

from collections import Counter
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from tests.system.parts.ceph_standin import basic_answers, node_name
from tests.system.parts.outage import Cause, Outage

# A Monday.
START = datetime(2026, 9, 21, 14, 0, tzinfo=UTC)

NODES = [node_name(number) for number in range(5)]
OSDS_PER_NODE = 3
OSDS = range(len(NODES) * OSDS_PER_NODE)
# Few, because each disk costs a process in most checks.
OSDS_WITH_SMART = [7, 11]
MONITORS = ["a", "b", "c"]
CLASSES = ["hdd", "ssd"]
POOLS = ["vms", "files", "images"]
ISCSI_DISKS = ["00071", "00072"]
GATEWAY_NODES = NODES[3:]

FSID = "aaaaaaaa-0000-4000-8000-000000000000"
OTHER_FSID = "bbbbbbbb-0000-4000-8000-000000000000"

NO_MONITOR = "[errno 110] RADOS timed out (error connecting to the cluster)"

CLASS_BYTES = 50 << 40
QUOTA_BYTES = 1 << 40
LOG_LINES = 20


def time_of(minute):
    return START + timedelta(minutes=minute)


def osds_of(node):
    first = NODES.index(node) * OSDS_PER_NODE
    return range(first, first + OSDS_PER_NODE)


@dataclass
class World:
    """All is well, until the events of a story change that."""

    minute: int
    # The settings by their dotted keys.
    settings: dict
    recipients: list
    config_file: str = "petanotify.toml"

    fsid: str = FSID
    ceph_error: str | None = None
    # The nodes that reach no monitor.
    cut_off: set = field(default_factory=set)
    library_hangs: bool = False
    # The minute in which each OSD failed.
    osds_down: dict = field(default_factory=dict)
    cause: Cause = Cause.KILLED
    osds_out: set = field(default_factory=set)
    # Health checks by their codes, as in `ceph health detail`, besides those that OSDs cause.
    health: dict = field(default_factory=dict)
    muted_codes: set = field(default_factory=set)
    # States of placement groups, besides those that OSDs cause.
    group_states: set = field(default_factory=set)
    has_manager: bool = True
    monitors_down: set = field(default_factory=set)
    gateways_down: set = field(default_factory=set)
    # The minute of each OSD's crash, from which it has recovered.
    crashes: dict = field(default_factory=dict)
    failing_disks: set = field(default_factory=set)
    class_percent: dict = field(default_factory=lambda: dict.fromkeys(CLASSES, 30))
    pool_percent: dict = field(default_factory=lambda: dict.fromkeys(POOLS, 20))
    quota_percent: dict = field(default_factory=dict)

    nodes_down: set = field(default_factory=set)
    agents_down: set = field(default_factory=set)
    consul_answers: bool = True
    has_leader: bool = True
    # The node that holds PetaSAN's lock ClusterLeader while it is up.
    petasan_leader: str | None = None
    unserved_disks: set = field(default_factory=set)
    # The minute in which each replication job failed.
    failed_jobs: dict = field(default_factory=dict)

    mail_server_works: bool = True
    # The names of recipients whose mailbox is full, or whose webhook has an error.
    unreachable: set = field(default_factory=set)

    @property
    def is_other_cluster(self):
        return self.fsid != FSID


def ceph_answers(world):
    """Returns the document for each question, by the words that follow `ceph`."""
    if world.is_other_cluster:
        # The faults of the story are not those of that cluster.
        world = World(world.minute, {}, [], fsid=world.fsid)
    answers, outage = _outage(world)
    answers |= outage.of_monitors(answers["status"], LOG_LINES)
    health = answers["health detail"] = _health(world, answers["health detail"])
    answers["status"] = _status(world, answers["status"], health)
    answers["df"] = answers["df detail"] = _df(world)
    answers |= {f"osd metadata {osd}": outage.metadata(osd) for osd in OSDS}
    answers |= {f"osd pool get-quota {pool}": _quota(world, pool) for pool in POOLS}
    if world.has_manager:
        answers |= outage.of_manager()
        answers["crash ls-new"] += [_crash(*crash) for crash in world.crashes.items()]
        listed = [[f"osd.{osd}"] for osd in OSDS_WITH_SMART]
        answers["device ls"] = [device for device in answers["device ls"] if device["daemons"] in listed]
        answers["device query-daemon-health-metrics"] = _smart(world, answers["device ls"])
    return answers


def has_inactive_groups(world):
    return len(world.osds_down) > 1 and any("active" not in it["state"] for it in _outage(world)[1].groups)


def _outage(world):
    answers = basic_answers(len(NODES), OSDS_PER_NODE, world.osds_down, world.osds_out)
    return answers, Outage(answers["osd tree"], [world.cause], time_of(max(world.osds_down.values(), default=0)))


def _health(world, of_osds):
    checks = of_osds["checks"] | world.health
    checks = {code: it | {"muted": code in world.muted_codes} for code, it in checks.items()}
    severities = {it["severity"] for it in checks.values() if not it["muted"]}
    worst = next((it for it in ("HEALTH_ERR", "HEALTH_WARN") if it in severities), "HEALTH_OK")
    mutes = [{"code": code, "sticky": True, "summary": "", "count": 0} for code in sorted(world.muted_codes)]
    return {"status": worst, "checks": checks, "mutes": mutes}


def _status(world, answer, health):
    brief = {code: {key: it[key] for key in it if key != "detail"} for code, it in health["checks"].items()}
    answer.update(
        fsid=world.fsid,
        health=health | {"checks": brief},
        quorum_names=[name for name in MONITORS if name not in world.monitors_down],
    )
    answer["monmap"]["num_mons"] = len(MONITORS)
    answer["mgrmap"]["available"] = world.has_manager
    answer["osdmap"]["osd_up_since"] = int(time_of(max(world.osds_down.values(), default=0) - 1).timestamp())
    gateways = {
        str(4100 + number): {"metadata": {"id": f"s3.{node}", "hostname": node}}
        for number, node in enumerate(GATEWAY_NODES)
        if node not in world.gateways_down | world.nodes_down
    }
    answer["servicemap"]["services"] = {"rgw": {"daemons": {"summary": "", **gateways}}} if gateways else {}

    states = Counter({it["state_name"]: it["count"] for it in answer["pgmap"]["pgs_by_state"]})
    for state in sorted(world.group_states):
        states.update({state: 3, states.most_common(1)[0][0]: -3})
    space = _df(world)["stats"]
    answer["pgmap"].pop("unknown_pgs_ratio", None)
    answer["pgmap"].update(
        pgs_by_state=[{"state_name": name, "count": count} for name, count in states.items()],
        bytes_total=space["total_bytes"],
        bytes_used=space["total_used_raw_bytes"],
        bytes_avail=space["total_avail_bytes"],
    )
    return answer


def _df(world):
    def space(used, total):
        return {"total_bytes": total, "total_avail_bytes": total - used, "total_used_raw_bytes": used}

    used = {name: CLASS_BYTES * percent // 100 for name, percent in world.class_percent.items()}
    pools = []
    for pool in POOLS:
        quota = _quota(world, pool)
        stats = {
            "stored": quota["current_num_bytes"],
            "objects": quota["current_num_objects"],
            "percent_used": world.pool_percent[pool] / 100,
            "quota_bytes": quota["quota_max_bytes"],
            "quota_objects": quota["quota_max_objects"],
        }
        pools.append({"name": pool, "id": quota["pool_id"], "stats": stats})
    return {
        "stats": space(sum(used.values()), CLASS_BYTES * len(used)),
        "stats_by_class": {name: space(size, CLASS_BYTES) for name, size in used.items()},
        "pools": pools,
    }


def _quota(world, pool):
    stored = QUOTA_BYTES * world.quota_percent.get(pool, 40) // 100
    return {
        "pool_name": pool,
        "pool_id": POOLS.index(pool) + 1,
        "quota_max_objects": 0,
        "current_num_objects": stored >> 22,
        "quota_max_bytes": QUOTA_BYTES if pool in world.quota_percent else 0,
        "current_num_bytes": stored,
    }


def _crash(osd, minute):
    time = f"{time_of(minute):%Y-%m-%dT%H:%M:%S.%f}Z"
    return {
        "crash_id": f"{time}_00000000-0000-4000-8000-{osd:012}",
        "entity_name": f"osd.{osd}",
        "process_name": "ceph-osd",
        "timestamp": time,
        "utsname_hostname": NODES[osd // OSDS_PER_NODE],
    }


def _smart(world, devices):
    failing = [[f"osd.{osd}"] for osd in world.failing_disks]
    return {it["devid"]: {"smart_status": {"passed": it["daemons"] not in failing}} for it in devices}
