"""A real Ceph cluster on loopback: one monitor, one manager, OSDs in memory."""

import json
import re
import shutil
import signal
import subprocess
import threading
import uuid
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from . import REPOSITORY
from .disk import Disk
from .processes import Daemon, PartFailed, Server, answers, free_ports, run, tail, wait_until

MIB = 1024 * 1024
OBJECT_BYTES = 2 * MIB

# Used at most where nobody has stored anything.
EMPTY_PERCENT = 3

# From then on Ceph calls an OSD nearly full (`mon_osd_nearfull_ratio`).
NEARFULL_PERCENT = 85

# What Ceph says of a new cluster, whatever is done to it.
HARMLESS = {"AUTH_INSECURE_GLOBAL_ID_RECLAIM_ALLOWED"}

# BlueStore needs this much. The file is sparse, and only what is written takes memory.
BLUESTORE_BYTES = 1024 * MIB

# With these a frozen OSD is down in seconds. They hold only meanwhile, since a busy machine freezes any OSD at times.
IMPATIENCE = {"osd_heartbeat_grace": 5, "osd_heartbeat_interval": 1, "osd_mon_report_interval": 1}

# A manager spends up to a second on each module at its start, even on those that are off.
OPTIONAL_MODULES = (
    *("alerts", "influx", "insights", "iostat", "localpool", "mds_autoscaler", "mirroring", "nfs", "osd_perf_query"),
    *("osd_support", "prometheus", "restful", "rgw", "selftest", "snap_schedule", "stats", "telegraf"),
    *("test_orchestrator", "zabbix"),
)

CONFIGURATION = """\
[global]
fsid = {fsid}
mon host = v2:127.0.0.1:{port}
mon initial members = a
public network = 127.0.0.0/8
keyring = {folder}/$name.keyring
run dir = {folder}
log file = {folder}/$name.log
mon cluster log file = {folder}/cluster.log
crash dir = {folder}
mon data = {folder}/$name
mgr data = {folder}/$name
osd data = {folder}/$name
mgr initial modules =
mgr disabled modules = {modules}
# A busy machine must cause no failure and no warning. The second value is a day in milliseconds.
mon mgr beacon grace = 120
mon warn on slow ping time = 86400000
# Since Ceph 17 the manager would make a pool of its own, with one copy, and fail to use it.
mgr pool = false
# What one command changes need not wait for others, nor what Ceph finds wrong with itself for its next look.
paxos propose interval = 0.1
paxos min wait = 0.01
mon tick interval = 1
# The figures that `ceph status` tells shall follow within a second or two.
mgr stats period = 1
mgr tick period = 1
osd objectstore = memstore
memstore device bytes = {osd_bytes}
osd pool default size = 1
osd pool default pg autoscale mode = off
osd crush chooseleaf type = 0
# The tests say where an OSD is, and only they.
osd crush update on start = false
osd class update on start = false
mon osd reporter subtree level = osd
mon osd min down reporters = 1
mon osd adjust heartbeat grace = false
bluestore block size = {bluestore_bytes}
# Since Ceph 17 an OSD would measure its disk at the first start, and fill it.
osd mclock skip benchmark = true
mon allow pool size one = true
mon allow pool delete = true
# A monitor ends itself on a disk that is nearly full, which is not what is tested here.
mon data avail crit = 0
mon data avail warn = 0

[client]
log file =
"""


class Ceph(Server):
    """A cluster of `osds` OSDs spread over `hosts` CRUSH hosts named node1, node2, …

    OSD number n lies in host n modulo `hosts` and holds `osd_bytes` bytes. `configuration` is
    appended to ceph.conf. The OSDs in `bluestore` have a disk that can break.
    """

    def __init__(self, folder, *, osds=4, hosts=2, osd_bytes=64 * MIB, bluestore=(), configuration=""):
        self.folder = folder
        self.osds = range(osds)
        self.hosts = [f"node{number + 1}" for number in range(hosts)]
        self.osd_bytes = osd_bytes
        self._bluestore = bluestore
        self._disks = {}
        self._configuration = configuration
        self.conf = folder / "ceph.conf"
        self.readonly_name = "client.petanotify"
        self.readonly_keyring = folder / "client.petanotify.keyring"
        self._daemons = {}
        self._administrator = None
        self._strays = set()
        self._destroyed = set()
        self._frozen = set()
        self._objects = 0
        self._pools = False

    def start(self):
        """Brings the whole cluster up and waits until it tells its true size."""
        self.folder.mkdir()
        (self._port,) = free_ports(1)
        self.conf.write_text(
            CONFIGURATION.format(
                fsid=uuid.uuid4(),
                port=self._port,
                modules=" ".join(OPTIONAL_MODULES),
                folder=self.folder,
                osd_bytes=self.osd_bytes,
                bluestore_bytes=BLUESTORE_BYTES,
            )
            + "".join(f"[osd.{osd}]\nosd objectstore = bluestore\n" for osd in self._bluestore)
            + self._configuration
        )
        self._create_monitor()
        self.start_mon()
        with ThreadPoolExecutor() as pool:
            keys = pool.submit(self._create_keys)
            for host in self.hosts:
                self.command("osd", "crush", "add-bucket", host, "host", "root=default")
            keys.result()
            manager = pool.submit(self._spawn, "mgr.x", "ceph-mgr", "x")
            list(pool.map(self._create_osd, self.osds))
            manager.result()
        self.wait_until_whole()

    def stop(self):
        """Ends every daemon of the cluster."""
        self._dismiss_administrator()
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda daemon: daemon.kill(), self._daemons.values()))
        self._daemons.clear()
        while self._disks:
            self._disks.popitem()[1].close()

    def command(self, *words, **how):
        """What the cluster answers its administrator to these words after `ceph`."""
        return self._administrator.does("command", [str(word) for word in words], how)

    def json(self, *words):
        """The same, parsed."""
        return json.loads(self.command(*words, format="json"))

    # What can be asked.

    def used_percent(self):
        """How full `ceph status` says the cluster is, of raw bytes."""
        pgmap = self.json("status")["pgmap"]
        return 100.0 * pgmap["bytes_used"] / pgmap["bytes_total"]

    def osd_status(self, osd):
        """`up`, `down` or `destroyed`, for strays as well; None for an unknown id."""
        tree = self.json("osd", "tree")
        for node in tree["nodes"] + tree["stray"]:
            if node["id"] == osd:
                return node["status"]
        return None

    def wait_until_osd(self, osd, status):
        """Waits until `ceph osd tree` tells that status of an OSD."""
        wait_until(
            lambda: self.osd_status(osd) == status,
            f"osd.{osd} to be {status}",
            log=self.folder / f"osd.{osd}.log",
        )

    def wait_until_used(self, condition, what):
        """Waits until `condition` holds for the percentage used, and returns it."""

        def used_when_true():
            used = self.used_percent()
            return used if condition(used) else None

        return wait_until(used_when_true, f"used storage {what}", log=self.folder / "mgr.x.log")

    def wait_until_whole(self):
        """Waits until every OSD is up and the manager counts all of their bytes."""

        size = sum(BLUESTORE_BYTES if osd in self._bluestore else self.osd_bytes for osd in self.osds)

        def whole():
            for daemon in self._daemons.values():
                daemon.check()
            status = self.json("status")
            # Ceph 14 has one more level.
            osdmap = status["osdmap"].get("osdmap", status["osdmap"])
            return (
                status["mgrmap"]["available"]
                and osdmap["num_up_osds"] == len(self.osds)
                and status["pgmap"]["bytes_total"] == size
            )

        wait_until(whole, "every OSD up and counted", limit=300, log=self.folder / "mgr.x.log")

    def health_codes(self):
        """What Ceph finds wrong with itself, such as `OSD_DOWN`."""
        return set(self.json("status")["health"]["checks"])

    def pool_usage(self, pool):
        """What `ceph df detail` says of a pool."""
        return {entry["name"]: entry["stats"] for entry in self.json("df", "detail")["pools"]}[pool]

    def group_states(self):
        """The states that placement groups are in, such as `active+clean`."""
        return {state["state_name"] for state in self.json("status")["pgmap"].get("pgs_by_state", [])}

    def wait_until_clean(self):
        """Waits until every placement group has all its copies, and Ceph warns of nothing about them."""

        def clean():
            codes = self.health_codes()
            return self.group_states() == {"active+clean"} and not any(code.startswith("PG_") for code in codes)

        wait_until(clean, "all placement groups to be active and clean", log=self.folder / "mgr.x.log")

    def wait_until_degraded(self):
        """Waits until copies are missing and all placement groups serve clients."""

        def degraded():
            states = self.group_states()
            return any("undersized" in state for state in states) and all(s.startswith("active") for s in states)

        wait_until(degraded, "placement groups to be active and undersized", log=self.folder / "mgr.x.log")

    def wait_until_settled(self, states="active"):
        """Waits until all placement groups are where the newest map puts them, and `ceph status` knows it.

        For some seconds after a change, Ceph still tells the states from before it. Each state must match `states`.
        """

        def in_place(group):
            is_at_rest = re.search(states, group["state"]) and not re.search("recover|wait|stale", group["state"])
            return is_at_rest and group["acting"] == self.json("pg", "map", group["pgid"])["up"]

        def settled():
            groups = self.json("pg", "ls")["pg_stats"]
            told = {state["state_name"]: state["count"] for state in self.json("status")["pgmap"]["pgs_by_state"]}
            return told == Counter(group["state"] for group in groups) and all(map(in_place, groups))

        wait_until(settled, "the placement groups to follow the map", log=self.folder / "mgr.x.log")

    def wait_until_healthy(self, ignored=()):
        """Waits until all placement groups are clean, and Ceph has no warning but the `ignored` health codes.

        A warning outlasts its cause. For example, an OSD stays backfillfull for some seconds after it has room again.
        """
        self.wait_until_settled()
        self.wait_until_clean()
        allowed = HARMLESS.union(ignored)
        wait_until(lambda: self.health_codes() <= allowed, "Ceph to be healthy", log=self.folder / "cluster.log")

    # What can be done to it.

    def create_pool(self, name, groups):
        """Creates an ordinary pool: three copies on different hosts, on disks of one device class."""
        if "by-host" not in self.json("osd", "crush", "rule", "ls"):
            self.command("osd", "crush", "set-device-class", "hdd", *(f"osd.{osd}" for osd in self.osds))
            self.command("osd", "crush", "rule", "create-replicated", "by-host", "default", "host")
        self.command("osd", "pool", "create", name, groups, groups, "replicated", "by-host")
        self.command("osd", "pool", "set", name, "size", 3)
        self.command("osd", "pool", "application", "enable", name, "rbd")
        # Until `ceph df` lists the pool, the clean groups in `ceph status` are those of other pools, even deleted ones.
        wait_until(lambda: self.pool_usage(name), f"the figures of pool {name}", log=self.folder / "mgr.x.log")
        self.wait_until_clean()

    def delete_pool(self, name):
        """Deletes a pool with all that it holds."""
        self.command("osd", "pool", "rm", name, name, "--yes-i-really-really-mean-it")

    def write(self, pool, percent):
        """Fills about this share of the raw bytes by writing to an ordinary pool. Returns the objects."""
        # Small objects spread evenly.
        size = MIB // 4
        number = int(percent / 100 * self.osd_bytes * len(self.osds) / 3 / size)
        objects = [f"object-{uuid.uuid5(uuid.NAMESPACE_OID, f'{percent}/{n}')}" for n in range(number)]
        self._administrator.does("write", pool, objects, size)
        return objects

    def remove(self, pool, objects):
        """Deletes objects that `write` returned."""
        self._administrator.does("remove", pool, objects)

    def cut_short(self, pool, name):
        """Damages every copy of an object behind Ceph's back, and returns its placement group."""
        place = self.json("osd", "map", pool, name)
        for osd in place["acting"]:
            run(["ceph", "--admin-daemon", self.folder / f"ceph-osd.{osd}.asok", "truncobj", pool, name, 100])
        return place["pgid"]

    def scrub(self, how, group, outcome):
        """Orders a `deep-scrub` or `repair` of a placement group, and waits until one is in the state `outcome`."""
        # The manager refuses the order while it has no connection to the OSD.
        wait_until(lambda: self.command("pg", how, group) is not None, f"the order for a {how} to be taken")
        wait_until(lambda: outcome in self.group_states(), f"{group} to be {outcome}", log=self.folder / "cluster.log")

    def osds_of(self, host):
        """The OSDs in a CRUSH host."""
        return [osd for osd in self.osds if self.hosts[osd % len(self.hosts)] == host]

    def kill_osd(self, osd):
        """Kills an OSD's daemon and waits until the cluster calls it down."""
        self._daemons.pop(f"osd.{osd}").kill()
        # Its neighbours find out as well, but may take their time over it.
        self.command("osd", "down", f"osd.{osd}")
        self.wait_until_osd(osd, "down")

    def signal(self, daemon, number):
        """Sends a signal to a daemon such as `mon.a`."""
        self._daemons[daemon].process.send_signal(number)

    def end_osd(self, osd, number):
        """Ends an OSD's daemon with this signal, and waits until the cluster finds out by itself."""
        self.signal(f"osd.{osd}", number)
        self.wait_until_osd(osd, "down")
        self._daemons.pop(f"osd.{osd}").kill()

    def freeze_osd(self, osd):
        """Stops an OSD's daemon where it is, and waits until its neighbours have reported it."""
        for name, value in IMPATIENCE.items():
            self.command("config", "set", "global", name, value)
        try:
            self._frozen.add(osd)
            self.signal(f"osd.{osd}", signal.SIGSTOP)
            self.wait_until_osd(osd, "down")
        finally:
            for name in IMPATIENCE:
                self.command("config", "rm", "global", name)

    def thaw_osd(self, osd):
        """Lets a frozen OSD go on, and waits until it is up."""
        self.signal(f"osd.{osd}", signal.SIGCONT)
        self._frozen.discard(osd)
        self.wait_until_osd(osd, "up")

    def break_disk(self, osd, pool):
        """Lets a BlueStore OSD's disk fail, and writes to the pool until the OSD is down with a crash report."""

        def crashed():
            self._administrator.does("write", pool, [f"last-words-{uuid.uuid4()}"], MIB // 16)
            return not self._daemons[f"osd.{osd}"].running()

        earlier = set(self.folder.glob("*Z_*/done"))
        # Now and then an OSD dies without finishing its report.
        for _ in range(3):
            with self._disks[osd].failing():
                wait_until(crashed, f"osd.{osd} to crash", log=self.folder / f"osd.{osd}.log")
            self.wait_until_osd(osd, "down")
            self._daemons.pop(f"osd.{osd}").kill()
            if set(self.folder.glob("*Z_*/done")) - earlier:
                return
            self.return_osd(osd)
        raise PartFailed(f"osd.{osd} has crashed three times without a report")

    def post_crash(self, report):
        self._administrator.does("send", {"prefix": "crash post"}, json.dumps(report))

    def post_crashes(self):
        """Does what ceph-crash does every ten minutes, and returns the reports that it has posted."""
        reports = []
        for done in sorted(self.folder.glob("*Z_*/done")):
            reports.append(json.loads(done.with_name("meta").read_text()))
            self.post_crash(reports[-1])
            shutil.rmtree(done.parent)
        if not reports:
            raise PartFailed("no daemon has written a crash report")
        wait_until(lambda: "RECENT_CRASH" in self.health_codes(), "the monitors to hear of the crash")
        return reports

    def forget_crashes(self):
        """Removes all crash reports, posted or not."""
        for done in list(self.folder.glob("*Z_*/done")):
            shutil.rmtree(done.parent)
        for report in self.json("crash", "ls"):
            self.command("crash", "rm", report["crash_id"])

    def return_osd(self, osd):
        """Starts a killed OSD and waits until it is up; what it held is lost."""
        self._spawn_osd(osd)
        self.wait_until_osd(osd, "up")

    def return_osds(self, pool):
        """Brings back all frozen and killed OSDs, and waits until they serve a pool of theirs. Needs no manager."""
        for osd in list(self._frozen):
            self.thaw_osd(osd)
        killed = [osd for osd in self.osds if f"osd.{osd}" not in self._daemons]
        for osd in killed:
            self.return_osd(osd)
        if killed:
            # Nobody would report the end of an OSD that its neighbours have not yet met.
            self._administrator.does("write", pool, [f"greeting-{number}" for number in range(16)], 1)

    def crush_rm(self, osd):
        """Takes an OSD out of the CRUSH tree: it is a stray from now on."""
        self._strays.add(osd)
        self.command("osd", "crush", "rm", f"osd.{osd}")

    def crush_add(self, osd):
        """Puts a stray OSD back under its host."""
        self._place(osd)
        self._strays.discard(osd)

    def destroy(self, osd):
        """Marks a killed OSD destroyed, as an administrator does before replacing its disk."""
        self._destroyed.add(osd)
        self.command("osd", "destroy", f"osd.{osd}", "--yes-i-really-mean-it")
        self.wait_until_osd(osd, "destroyed")

    def replace_osd(self, osd):
        """Gives a destroyed OSD a new, empty disk and waits until it is up."""
        shutil.rmtree(self.folder / f"osd.{osd}")
        self._create_osd(osd)
        self._destroyed.discard(osd)
        self.wait_until_osd(osd, "up")

    def create_key(self, name, keyring, *capabilities):
        """Makes a key with these rights, in a file that only its owner may read."""
        keyring.touch(mode=0o600)
        keyring.write_text(self.command("auth", "get-or-create", name, *capabilities))

    def kill_mgr(self):
        """Kills the manager; the monitor knows at once, its figures stay as they were."""
        self._daemons.pop("mgr.x").kill()
        self.command("mgr", "fail", "x")
        wait_until(lambda: not self.json("status")["mgrmap"]["available"], "the manager to be missed")

    def start_mgr(self):
        """Starts the manager again and waits until its figures are whole."""
        self._spawn("mgr.x", "ceph-mgr", "x")
        self.wait_until_whole()

    def kill_mon(self):
        """Kills the only monitor: from now on every call of the CLI waits."""
        self._dismiss_administrator()
        self._daemons.pop("mon.a").kill()

    def start_mon(self):
        """Starts the monitor and waits until it answers."""
        daemon = self._spawn("mon.a", "ceph-mon", "a")

        def listening():
            daemon.check()
            return answers("127.0.0.1", self._port)

        wait_until(listening, "the monitor to listen", log=self.folder / "mon.a.log")
        self._administrator = Administrator(self.conf, self.folder / "administrator.log")
        self.command("mon", "stat")

    def _dismiss_administrator(self):
        if self._administrator:
            self._administrator.close()
            self._administrator = None

    def fill(self, percent):
        """Writes objects until at least `percent` of the raw bytes are used.

        Each OSD gets its equal share, so that none is full before the others.
        """
        if not self._pools:
            self._create_pools()
        wanted = int(percent / 100 * self.osd_bytes * len(self.osds) / OBJECT_BYTES) + 1
        numbers = range(self._objects, wanted)
        for osd in self.osds:
            objects = [f"object-{n}" for n in numbers if n % len(self.osds) == osd]
            self._administrator.does("write", f"fill-{osd}", objects, OBJECT_BYTES)
        self._objects = wanted
        used = self.wait_until_used(lambda used: used >= percent, f"of at least {percent} %")
        self._wait_until_nearfull(percent >= NEARFULL_PERCENT)
        return used

    def _wait_until_nearfull(self, wanted):
        """The OSDs tell the monitors some seconds later."""
        wait_until(lambda: ("OSD_NEARFULL" in self.health_codes()) == wanted, f"OSD_NEARFULL is {wanted}")

    def empty(self):
        """Deletes all that `fill` wrote and waits until the storage is empty again."""
        if self._pools:
            for osd in self.osds:
                self.delete_pool(f"fill-{osd}")
            self._pools, self._objects = False, 0
        # The maps that the OSDs keep take more and more of it.
        self.wait_until_used(lambda used: used < EMPTY_PERCENT, f"below {EMPTY_PERCENT} %")
        self._wait_until_nearfull(False)

    def heal(self):
        """Undoes whatever was done to it, and waits until it is whole."""
        if "mon.a" not in self._daemons:
            self.start_mon()
        if "mgr.x" not in self._daemons:
            self._spawn("mgr.x", "ceph-mgr", "x")
        for osd in list(self._frozen):
            self.thaw_osd(osd)
        for osd in list(self._strays):
            self.crush_add(osd)
        for osd in list(self._destroyed):
            self.replace_osd(osd)
        for osd in self.osds:
            if f"osd.{osd}" not in self._daemons:
                self._spawn_osd(osd)
        self.wait_until_whole()
        if self._pools:
            self.empty()

    # How it is made.

    def _create_monitor(self):
        folder = self.folder
        mon_keyring = folder / "mon.a.keyring"
        admin_keyring = folder / "client.admin.keyring"
        run(
            ["ceph-authtool", "--create-keyring", admin_keyring, "--gen-key", "--name"]
            + ["client.admin", "--cap", "mon", "allow *", "--cap", "mgr", "allow *"]
            + ["--cap", "osd", "allow *"]
        )
        run(
            ["ceph-authtool", "--create-keyring", mon_keyring, "--gen-key", "--name", "mon."]
            + ["--cap", "mon", "allow *", "--import-keyring", admin_keyring]
        )
        monmap = folder / "monmap"
        fsid = self.conf.read_text().splitlines()[1].split()[-1]
        run(["monmaptool", "--create", "--fsid", fsid] + ["--addv", "a", f"[v2:127.0.0.1:{self._port}]", monmap])
        run(["ceph-mon", "--conf", self.conf, "--mkfs", "--id", "a"] + ["--monmap", monmap, "--keyring", mon_keyring])

    def _create_keys(self):
        (self.folder / "mgr.x").mkdir()
        self._create_key("mgr.x", "mon", "allow profile mgr", "osd", "allow *", "mds", "allow *")
        self._create_key(self.readonly_name, "mon", "allow r", "mgr", "allow r")
        # Else the manager makes a pool of its own as soon as an OSD is up.
        self.command("config", "set", "mgr", "mgr/devicehealth/enable_monitoring", "false", "--force")

    def _create_key(self, name, *capabilities):
        self.create_key(name, self.folder / f"{name}.keyring", *capabilities)

    def _create_osd(self, osd):
        name = f"osd.{osd}"
        osd_uuid = str(uuid.uuid4())
        (self.folder / name).mkdir()
        if osd in self._bluestore:
            self._create_disk(osd)
        self.command("osd", "new", osd_uuid, str(osd))
        # The keyring comes before the mkfs, which would make one that nobody knows.
        self._create_key(name, "mon", "allow profile osd", "mgr", "allow profile osd", "osd", "allow *")
        run(["ceph-osd", "--conf", self.conf, "--id", osd, "--mkfs", "--osd-uuid", osd_uuid])
        self._place(osd)
        self._spawn_osd(osd)

    def _create_disk(self, osd):
        if osd in self._disks:
            self._disks.pop(osd).close()
        self._disks[osd] = Disk(self.folder / f"disk-{osd}", BLUESTORE_BYTES)
        (self.folder / f"osd.{osd}" / "block").symlink_to(self._disks[osd].device)

    def _place(self, osd):
        host = self.hosts[osd % len(self.hosts)]
        self.command("osd", "crush", "add", f"osd.{osd}", "1.0", f"host={host}")

    def _spawn_osd(self, osd):
        self._spawn(f"osd.{osd}", "ceph-osd", osd)

    def _spawn(self, name, program, identity):
        command = [program, "--conf", self.conf, "--foreground", "--id", identity]
        daemon = Daemon(name, command, self.folder / f"{name}.log")
        self._daemons[name] = daemon
        return daemon

    def _create_pools(self):
        known_rules = self.json("osd", "crush", "rule", "ls")

        def create(osd):
            pool, rule = f"fill-{osd}", f"only-osd.{osd}"
            # An OSD that was taken out of the CRUSH tree has lost its class.
            self.command("osd", "crush", "set-device-class", rule, f"osd.{osd}")
            if rule not in known_rules:
                self.command("osd", "crush", "rule", "create-replicated", rule, "default", "osd", rule)
            self.command("osd", "pool", "create", pool, "1", "1", "replicated", rule)

        with ThreadPoolExecutor() as executor:
            list(executor.map(create, self.osds))
        self._pools = True


class Administrator:
    """Who is connected to the monitors all the time; see administrator.py. Another `module` may add tasks."""

    def __init__(self, conf, log, module="tests.system.parts.administrator"):
        self._log = log
        self._lock = threading.Lock()
        with open(log, "ab") as output:
            self._process = subprocess.Popen(
                ["/usr/bin/python3", "-B", "-m", module, conf],
                cwd=REPOSITORY,
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=output,
                text=True,
            )

    def does(self, task, *arguments):
        """What came of a task. Raises PartFailed when it could not be done."""
        with self._lock:
            try:
                print(json.dumps([task, *arguments]), file=self._process.stdin, flush=True)
                outcome = json.loads(self._process.stdout.readline())
            except (OSError, ValueError) as error:
                raise PartFailed(f"the administrator is gone{tail(self._log)}") from error
        if "complaint" in outcome:
            raise PartFailed(f"{task} {arguments}: {outcome['complaint']}")
        return outcome["answer"]

    def close(self):
        """Disconnects."""
        self._process.kill()
        self._process.communicate()
