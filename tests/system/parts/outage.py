"""What a large Ceph answers to the questions that follow a failure, in the form and size of real answers.

Ids, serial numbers and placement are random, so that they compress no better than real ones.
"""

import enum
import random
import string
import uuid
from collections import Counter
from datetime import UTC, datetime, timedelta

GROUPS_PER_OSD = 10
OBJECTS_PER_GROUP = 20_000
OSDS_PER_DB_DEVICE = 5
OSD_BYTES = 8_001_427_603_456
LOG_LINES = 10_000
DETAIL_LINES = 50

# Stands for a missing shard of an erasure-coded placement group.
HOLE = 2**31 - 1

REPLICATED, ERASURE_CODED = 1, 3
POOLS = [
    {"pool": 1, "pool_name": "vms", "type": REPLICATED, "size": 3, "min_size": 2, "crush_rule": 0},
    {"pool": 2, "pool_name": "files", "type": REPLICATED, "size": 3, "min_size": 2, "crush_rule": 0},
    {"pool": 3, "pool_name": "images", "type": REPLICATED, "size": 3, "min_size": 2, "crush_rule": 0},
    {"pool": 4, "pool_name": "archive", "type": ERASURE_CODED, "size": 6, "min_size": 5, "crush_rule": 1},
]

UP_FROM, DOWN_AT = 90_000, 100_000


class Cause(enum.Enum):
    STOPPED = enum.auto()
    KILLED = enum.auto()
    FROZEN = enum.auto()
    CRASHED = enum.auto()
    DISK_ERROR = enum.auto()


def stamp(time, zone="+0000"):
    return f"{time:%Y-%m-%dT%H:%M:%S.%f}{zone}"


def addresses(*endpoints):
    return {"addrvec": [{"type": kind, "addr": at, "nonce": 1_234_567} for kind, at in zip(("v2", "v1"), endpoints)]}


def daemon_answers(osds_by_host):
    """Returns the answers about where daemons run. The first three hosts have the monitors and managers."""
    hosts = list(osds_by_host)[:3]
    named = {host: [host] for host in hosts}
    return {
        "node ls": {"mon": named, "mgr": named, "osd": osds_by_host},
        "quorum_status": {"monmap": {"mons": [{"name": host} for host in hosts]}},
        "mgr dump": {"active_name": hosts[0], "standbys": [{"name": host} for host in hosts[1:]]},
        "fs dump": {"standbys": [], "filesystems": []},
    }


class Outage:
    """The cluster of an answer to `ceph osd tree`. Its OSDs that are down have just failed, with `causes` in turn.

    If it has racks, the erasure code is spread over them. It has so many pools of each kind as `pools_alike` says.
    """

    def __init__(self, tree, causes, now=None, pools_alike=1):
        self._random = random.Random(0)
        self._hosts = [node for node in tree["nodes"] if node["type"] == "host"]
        self._racks = [node for node in tree["nodes"] if node["type"] == "rack"]
        self._host_by_id = {host["id"]: host for host in self._hosts}
        self._host_of = {osd: host["name"] for host in self._hosts for osd in sorted(host["children"])}
        self._per_host = len(self._hosts[0]["children"])
        down = [node["id"] for node in tree["nodes"] if node.get("status") == "down"]
        self._out = {node["id"] for node in tree["nodes"] if node.get("reweight") == 0}
        self.causes = {osd: causes[number % len(causes)] for number, osd in enumerate(down)}
        self._disks = {osd: self._disk("SEAGATE_ST8000NM0075") for osd in self._host_of}
        self._db_disks = {osd: self._disk("INTEL_SSDPE2KX010T8") for osd in list(self._host_of)[::OSDS_PER_DB_DEVICE]}
        pools = [
            {**pool, "pool": pool["pool"] + number * len(POOLS), "pool_name": f"{pool['pool_name']}{number or ''}"}
            for number in range(pools_alike)
            for pool in POOLS
            if pool["size"] <= len(self._hosts)
        ]
        per_pool = GROUPS_PER_OSD * len(self._host_of) // len(pools)
        self._pools = [{**pool, "pg_num": per_pool} for pool in pools]
        self.groups = [self._group(pool, number) for pool in pools for number in range(per_pool)]
        self._now = now or datetime.now(UTC)
        # Drawn last, so that disks and placement stay the same whichever OSDs are down.
        self._failed_at = {osd: self._now - timedelta(seconds=self._random.uniform(2, 50)) for osd in down}

    def _disk(self, model):
        return f"{model}_{''.join(self._random.choices(string.ascii_uppercase + string.digits, k=10))}"

    def _uuid(self):
        return str(uuid.UUID(int=self._random.getrandbits(128), version=4))

    def _group(self, pool, number):
        if self._racks and pool["type"] == ERASURE_CODED:
            racks = self._random.sample(self._racks, pool["size"])
            hosts = [self._host_by_id[self._random.choice(rack["children"])] for rack in racks]
        else:
            hosts = self._random.sample(self._hosts, pool["size"])
        osds = [self._random.choice([osd for osd in host["children"] if osd not in self._out]) for host in hosts]
        left = [osd for osd in osds if osd not in self.causes]
        acting = left if pool["type"] == REPLICATED else [osd if osd in left else HOLE for osd in osds]
        if len(left) == len(osds):
            state = "active+clean"
        elif len(left) >= pool["min_size"]:
            state = "active+undersized+degraded"
        elif not left:
            state, acting = "stale+undersized+degraded+peered", acting or osds[:1]
        else:
            state = "undersized+degraded+peered" if len(left) >= pool["min_size"] - 1 else "down"
        primary = (left or osds)[0]
        places = {"up": acting, "acting": acting, "up_primary": primary, "acting_primary": primary}
        return {"pgid": f"{pool['pool']}.{number:x}", "state": state, **places}

    def _copies(self):
        """How many copies of objects are missing, and how many there should be."""
        wanted = sum(pool["size"] * pool["pg_num"] for pool in self._pools)
        there = sum(osd != HOLE and osd not in self.causes for group in self.groups for osd in group["acting"])
        return (wanted - there) * OBJECTS_PER_GROUP, wanted * OBJECTS_PER_GROUP

    def of_monitors(self, status, log_lines=LOG_LINES):
        """Returns the answers that need no manager. `status` is changed to agree with them."""
        return {
            "status": self.status(status),
            "health detail": self.health(),
            "df": self.df(),
            "df detail": self.df(),
            "osd dump": self.osd_dump(),
            "osd crush dump": self.crush_dump(),
            "log last 10000 info cluster": self.log(log_lines),
            **{f"osd metadata {osd}": self.metadata(osd) for osd in self.causes},
        }

    def of_manager(self):
        return {
            "pg dump pgs_brief": {"pg_ready": True, "pg_stats": self.groups},
            "crash ls-new": self.crashes(),
            "device ls": self.devices(),
            "device query-daemon-health-metrics": {},
        }

    def survey(self):
        """Returns the further answers that `risks` needs."""
        return {"osd df": self.osd_df(), **daemon_answers({host["name"]: host["children"] for host in self._hosts})}

    def status(self, answer):
        """Makes an answer to `ceph status` agree with the others."""
        health = self.health()
        for check in health["checks"].values():
            del check["detail"]
        states = Counter(group["state"] for group in self.groups)
        answer["health"] = health
        answer["pgmap"].update(
            pgs_by_state=[{"state_name": name, "count": count} for name, count in states.most_common()],
            num_pgs=len(self.groups),
            num_pools=len(self._pools),
            num_objects=len(self.groups) * OBJECTS_PER_GROUP,
        )
        missing, wanted = self._copies()
        if missing:
            answer["pgmap"].update(degraded_objects=missing, degraded_total=wanted, degraded_ratio=missing / wanted)
        return answer

    def df(self):
        """`ceph df detail`"""
        total = OSD_BYTES * len(self._host_of)
        usage = {"total_bytes": total, "total_avail_bytes": total // 2, "total_used_raw_bytes": total // 2}
        stats = {"stored": total // 24, "percent_used": 0.2, "quota_bytes": 0, "quota_objects": 0}
        pools = [{"name": pool["pool_name"], "id": pool["pool"], "stats": stats} for pool in self._pools]
        return {"stats": usage, "stats_by_class": {"hdd": usage}, "pools": pools}

    def osd_df(self):
        """`ceph osd df`"""
        size = OSD_BYTES // 1024
        figures = {"kb": size, "kb_used": size // 2, "kb_used_data": size // 2, "kb_avail": size // 2}
        common = {"type": "osd", "device_class": "hdd", "reweight": 1, "utilization": 50.0, "pgs": GROUPS_PER_OSD}
        return {"nodes": [{"id": osd, "name": f"osd.{osd}", **common, **figures} for osd in self._host_of], "stray": []}

    def health(self):
        """`ceph health detail`"""

        def check(summary, lines):
            return {
                "severity": "HEALTH_WARN",
                "summary": {"message": summary.format(len(lines)), "count": len(lines)},
                "detail": [{"message": line} for line in lines],
                "muted": False,
            }

        def groups(is_meant):
            meant = (group for group in self.groups if is_meant(group["state"]))
            return [f"pg {it['pgid']} is {it['state']}, acting [{','.join(map(str, it['acting']))}]" for it in meant]

        missing, wanted = self._copies()
        degraded = f"{missing}/{wanted} objects degraded ({100 * missing / wanted:.3f}%)"
        checks = {
            "OSD_DOWN": check(
                "{} osds down", [f"osd.{osd} (root=default,host={self._host_of[osd]}) is down" for osd in self.causes]
            ),
            "PG_AVAILABILITY": check(
                "Reduced data availability: {} pgs inactive", groups(lambda state: "active" not in state)
            ),
            "PG_DEGRADED": check(
                f"Degraded data redundancy: {degraded}, {{}} pgs degraded", groups(lambda state: "degraded" in state)
            ),
            "RECENT_CRASH": check(
                "{} daemons have recently crashed",
                [
                    f"osd.{osd} crashed on host {self._host_of[osd]} at {stamp(self._failed_at[osd], 'Z')}"
                    for osd in self._crashed()
                ],
            ),
        }
        checks = {code: check for code, check in checks.items() if check["detail"]}
        for code in checks.keys() - {"OSD_DOWN"}:
            del checks[code]["detail"][DETAIL_LINES:]
        return {"status": "HEALTH_WARN" if checks else "HEALTH_OK", "checks": checks, "mutes": []}

    def osd_dump(self):
        """`ceph osd dump`"""
        dead_epochs = {Cause.STOPPED: DOWN_AT - 1, Cause.FROZEN: 0, None: 0}
        more = {
            "down_stamp": "0.000000",
            "laggy_probability": 0,
            "laggy_interval": 0,
            "features": 4540138314316775423,
            "old_weight": 0,
            "last_purged_snaps_scrub": "2026-01-01T18:36:15.668696+0000",
        }
        return {
            "epoch": DOWN_AT + 1,
            "flags": "sortbitwise,recovery_deletes,purged_snapdirs,pglog_hardlimit",
            "flags_set": ["pglog_hardlimit", "purged_snapdirs", "recovery_deletes", "sortbitwise"],
            "full_ratio": 0.949999988079071,
            "max_osd": len(self._host_of),
            "require_osd_release": "tentacle",
            "pools": [
                {**pool, "erasure_code_profile": "k4m2" if pool["type"] == ERASURE_CODED else ""}
                for pool in self._pools
            ],
            "osds": [self._mapped(osd) for osd in self._host_of],
            "osd_xinfo": [
                {"osd": osd, **more, "dead_epoch": dead_epochs.get(self.causes.get(osd), DOWN_AT)}
                for osd in self._host_of
            ],
            "erasure_code_profiles": {"k4m2": {"k": "4", "m": "2", "plugin": "jerasure"}},
            "crush_node_flags": {},
            "device_class_flags": {},
        }

    def _mapped(self, osd):
        is_down = osd in self.causes
        entry = {
            "osd": osd,
            "uuid": self._uuid(),
            "up": int(not is_down),
            "in": int(osd not in self._out),
            "weight": int(osd not in self._out),
            "primary_affinity": 1,
            "last_clean_begin": 0,
            "last_clean_end": 0,
            "up_from": UP_FROM,
            "up_thru": DOWN_AT - 2,
            "down_at": DOWN_AT if is_down else UP_FROM - 1,
            "lost_at": 0,
            "state": ["exists"] if is_down else ["exists", "up"],
        }
        host, place = divmod(osd, self._per_host)
        for number, network in enumerate(("public", "cluster", "heartbeat_back", "heartbeat_front")):
            # The program connects to these addresses, so they are on loopback.
            new, old = (f"127.9.{host >> 8}.{host & 255}:{6800 + 8 * place + 2 * number + it}" for it in (0, 1))
            entry |= {f"{network}_addrs": addresses(new, old), f"{network}_addr": f"{old}/1234567"}
        return entry

    def crush_dump(self):
        """`ceph osd crush dump`, with the copy of the tree that Ceph keeps for each device class."""
        weight = OSD_BYTES * 0x10000 >> 40

        def bucket(number, name, kind, items, each):
            listed = [{"id": item, "weight": each, "pos": place} for place, item in enumerate(items)]
            about = {"type_name": kind, "weight": each * len(items), "alg": "straw2", "hash": "rjenkins1"}
            return {"id": number, "name": name, **about, "items": listed}

        def rule(number, name, choice, domain):
            take = {"op": "take", "item": -1, "item_name": "default"}
            steps = [take, {"op": choice, "num": 0, "type": domain}, {"op": "emit"}]
            return {"rule_id": number, "rule_name": name, "steps": steps}

        buckets = []
        for shift, suffix in [(0, ""), (len(self._hosts) + len(self._racks) + 1, "~hdd")]:
            hosts = [
                bucket(it["id"] - shift, it["name"] + suffix, "host", it["children"], weight) for it in self._hosts
            ]
            each = weight * self._per_host
            racks = [
                bucket(it["id"] - shift, it["name"] + suffix, "rack", [host - shift for host in it["children"]], each)
                for it in self._racks
            ]
            top = racks or hosts
            root = bucket(-1 - shift, f"default{suffix}", "root", [it["id"] for it in top], top[0]["weight"])
            buckets += [root, *racks, *hosts]
        return {
            "devices": [{"id": osd, "name": f"osd.{osd}", "class": "hdd"} for osd in self._host_of],
            "buckets": buckets,
            "rules": [
                rule(0, "replicated_rule", "chooseleaf_firstn", "host"),
                rule(1, "archive", "chooseleaf_indep", "rack" if self._racks else "host"),
            ],
        }

    def log(self, length=LOG_LINES):
        """`ceph log last 10000 info cluster` since Ceph 18, which keeps so many lines."""

        def last_words(osd):
            failed = f"osd.{osd} failed (root=default,host={self._host_of[osd]})"
            return {
                Cause.STOPPED: f"osd.{osd} marked itself down and dead",
                Cause.FROZEN: f"{failed} (2 reporters from different host after 23.000091 >= grace 20.000000)",
            }.get(self.causes[osd], f"{failed} (connection refused reported by osd.{osd + 1})")

        lines = sorted((time, last_words(osd)) for osd, time in self._failed_at.items())
        earlier = self._now - timedelta(hours=1)
        usual = "Health check update: Degraded data redundancy: 43/320000 objects degraded (0.013%) (PG_DEGRADED)"
        lines = ([(earlier, usual)] * length + lines)[-length:]
        source = {"name": "mon.a", "rank": "mon.0", "addrs": addresses("10.0.0.1:3300", "10.0.0.1:6789")}
        return [
            {**source, "stamp": stamp(time), "seq": number, "channel": "cluster", "priority": "[INF]", "message": text}
            for number, (time, text) in enumerate(lines)
        ]

    def _crashed(self):
        return [osd for osd, cause in self.causes.items() if cause in (Cause.CRASHED, Cause.DISK_ERROR)]

    def crashes(self):
        """`ceph crash ls-new`"""
        return [self._report(osd) for osd in self._crashed()]

    def _report(self, osd):
        time = stamp(self._failed_at[osd] - timedelta(seconds=0.3), "Z")
        frames = (f"(KernelDevice::_aio_thread()+0x10cf) [0x{self._random.getrandbits(48):x}]" for _ in range(16))
        report = {
            "backtrace": list(frames),
            "ceph_version": "20.2.4",
            "crash_id": f"{time}_{self._uuid()}",
            "entity_name": f"osd.{osd}",
            "os_name": "Debian GNU/Linux 12 (bookworm)",
            "process_name": "ceph-osd",
            "stack_sig": f"{self._random.getrandbits(256):064x}",
            "timestamp": time,
            "utsname_hostname": self._host_of[osd],
            "utsname_version": "#1 SMP PREEMPT_DYNAMIC Tue Jan  1 00:00:00 UTC 1980",
        }
        if self.causes[osd] == Cause.DISK_ERROR:
            source = "./src/blk/kernel/KernelDevice.cc"
            report |= {
                "assert_condition": "abort",
                "assert_file": source,
                "assert_func": "void KernelDevice::_aio_thread()",
                "assert_line": 618,
                "assert_msg": f"{source}: In function 'void KernelDevice::_aio_thread()' time {time}\n{source}: 618: "
                'ceph_abort_msg("Unexpected IO error. This may suggest a hardware issue. Please check your kernel log!")',
                "assert_thread_name": "bstore_aio",
                "io_error": True,
                "io_error_code": -5,
                "io_error_devname": f"dm-{osd % self._per_host}",
                "io_error_length": 65536,
                "io_error_offset": self._random.getrandbits(30) << 12,
                "io_error_optype": 8,
                "io_error_path": f"/var/lib/ceph/osd/ceph-{osd}/block",
            }
        return report

    def _disks_of(self, osd):
        """The id, kernel name and slot of its data disk, and those of its DB device."""
        place = osd % self._per_host
        shared = place // OSDS_PER_DB_DEVICE
        slots = "/dev/disk/by-path/pci-0000"
        letters = ["", *string.ascii_lowercase][place // 26] + string.ascii_lowercase[place % 26]
        return (
            (self._disks[osd], f"sd{letters}", f"{slots}:3b:00.0-sas-phy{place}-lun-0"),
            (self._db_disks[osd - osd % OSDS_PER_DB_DEVICE], f"nvme{shared}n1", f"{slots}:5{shared}:00.0-nvme-1"),
        )

    def devices(self):
        """`ceph device ls`"""
        found = {}
        for osd, host in self._host_of.items():
            for disk, name, slot in self._disks_of(osd):
                new = {"devid": disk, "location": [{"host": host, "dev": name, "path": slot}], "daemons": []}
                found.setdefault(disk, new)["daemons"].append(f"osd.{osd}")
        return list(found.values())

    def metadata(self, osd):
        """`ceph osd metadata ID`"""
        data, db = disks = self._disks_of(osd)
        answer = {
            "id": osd,
            "bluefs": "1",
            "bluefs_dedicated_db": "1",
            "bluefs_dedicated_wal": "0",
            "ceph_release": "tentacle",
            "ceph_version_short": "20.2.4",
            "default_device_class": "hdd",
            "device_ids": ",".join(f"{name}={disk}" for disk, name, _ in disks),
            "device_paths": ",".join(f"{name}={slot}" for _, name, slot in disks),
            "devices": ",".join(name for _, name, _ in disks),
            "hostname": self._host_of[osd],
            "osd_data": f"/var/lib/ceph/osd/ceph-{osd}",
            "osd_objectstore": "bluestore",
        }
        for role, (_, name, _), size, kind in [
            ("bluestore_bdev", data, OSD_BYTES, "hdd"),
            ("bluefs_db", db, 2**37, "ssd"),
        ]:
            about = {
                "devices": name,
                "dev_node": "/dev/dm-1",
                "size": str(size),
                "type": kind,
                "driver": "KernelDevice",
            }
            answer |= {f"{role}_{key}": value for key, value in about.items()}
        return answer
