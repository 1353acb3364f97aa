"""Three nodes on loopback, each with its own host name. Ceph and Consul notice failures as late as by default.

The ports are fixed, so the caller needs a network of its own.
"""

import json
import signal
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.system.parts.ceph import OPTIONAL_MODULES, Administrator
from tests.system.parts.consul import Consul
from tests.system.parts.processes import Daemon, answers, run, wait_until
from tests.system.three_nodes.client import ACCESS_KEY, S3_PORT, SECRET

GATEWAY, OTHER_GATEWAY = "client.rgw.main", "client.rgw.other"

DAEMONS = {
    "node1": ["mon.node1", "osd.0", "mds.a", "mgr.x"],
    "node2": ["mon.node2", "osd.1", "mds.b"],
    "node3": ["mon.node3", "osd.2", GATEWAY],
}
HOMES = {name: node for node, names in DAEMONS.items() for name in names} | {OTHER_GATEWAY: "node2"}
MONITOR_PORTS = {"node1": 3301, "node2": 3302, "node3": 3303}

CAPABILITIES = {
    "mgr": ["mon", "allow profile mgr", "osd", "allow *", "mds", "allow *"],
    "mds": ["mon", "allow profile mds", "mgr", "allow profile mds", "osd", "allow *", "mds", "allow *"],
    "osd": ["mon", "allow profile osd", "mgr", "allow profile osd", "osd", "allow *"],
    "client": ["mon", "allow rw", "mgr", "allow r", "osd", "allow rwx"],
}

CONFIGURATION = """\
[global]
fsid = {fsid}
mon host = {monitors}
public network = 127.0.0.0/8
public addr = 127.0.0.1
ms bind msgr1 = false
keyring = {folder}/$name.keyring
run dir = {folder}
crash dir = {folder}
admin socket =
log file = {folder}/$name.log
mon cluster log file = {folder}/cluster.log
mon data = {folder}/$name
mgr data = {folder}/$name
mds data = {folder}/$name
osd data = {folder}/$name
rgw data = {folder}/$name
mon data avail crit = 0
mon data avail warn = 0
mon warn on insecure global id reclaim allowed = false
paxos propose interval = 0.2
mgr initial modules =
mgr disabled modules = {modules}
# Unlike memstore, BlueStore keeps its data when an OSD is killed.
osd objectstore = bluestore
bluestore block size = 2147483648
bluestore fsck on mkfs = false
osd class update on start = false
osd pool default pg num = 4
osd pool default pgp num = 4
osd pool default pg autoscale mode = off
osd recovery sleep hdd = 0
# A dozen daemons share two processors.
bdev aio max queue depth = 64
mon warn on slow ping time = 86400000
osd op num shards = 1
ms async op threads = 1
rgw thread pool size = 8

# `ceph tell` and `ceph pg ID query` need the socket.
[osd]
admin socket = {folder}/$name.asok

[mds]
admin socket = {folder}/$name.asok
[client.petanotify]
log file =

[client.rgw.main]
rgw frontends = beast endpoint=127.0.0.1:{port}

[client.rgw.other]
rgw frontends = beast endpoint=127.0.0.1:{other_port}
rgw realm = other
rgw zonegroup = other
rgw zone = other
"""


class Nodes:
    """The daemons of `DAEMONS` and a Consul server on each node, with the pool vms and the file system home."""

    def __init__(self, folder):
        self.folder = folder
        self.conf = folder / "ceph.conf"
        self.readonly_name = "client.petanotify"
        self.readonly_keyring = folder / "client.petanotify.keyring"
        self.consul = Consul(folder / "consul", agents=len(DAEMONS), gossip="")
        self._daemons = {}
        self._frozen = []
        self._administrator = None

    def create(self):
        self.folder.mkdir()
        self.consul.start()
        for node in DAEMONS:
            self.consul.put(f"PetaSAN/Nodes/{node}", {"name": node})
        self._create_monitors()
        self._administrator = Administrator(self.conf, self.folder / "administrator.log")
        self.command("config", "set", "mgr", "mgr/devicehealth/enable_monitoring", "false", "--force")
        self._create_key(self.readonly_name, "mon", "allow r", "mgr", "allow r")
        with ThreadPoolExecutor() as pool:
            list(pool.map(self._prepare, [name for name in HOMES if not name.startswith("mon.")]))
        self.start("mgr.x", "osd.0", "osd.1", "osd.2")
        for name in ("vms", "meta", "data"):
            self.command("osd", "pool", "create", name, 4)
        self.command("osd", "pool", "application", "enable", "vms", "rbd")
        self.command("fs", "new", "home", "meta", "data")
        self.heal()
        self._administer_s3(
            "user", "create", "--uid=u", "--display-name=u", "--access-key", ACCESS_KEY, "--secret", SECRET
        )

    def close(self):
        """`private_folder` ends the daemons."""
        if self._administrator:
            self._administrator.close()

    def command(self, *words, **how):
        return self._administrator.does("command", [str(word) for word in words], how)

    def json(self, *words):
        return json.loads(self.command(*words, format="json"))

    def zones(self):
        """The zones that have a gateway."""
        gateways = self.json("status")["servicemap"]["services"]["rgw"]["daemons"]
        return {it["metadata"]["zone_name"] for name, it in gateways.items() if name != "summary"}

    def metadata_servers(self):
        """The names of the active one and of the standby."""
        dump = self.json("fs", "dump")
        (active,) = [it for it in dump["filesystems"][0]["mdsmap"]["info"].values() if it["state"] == "up:active"]
        (standby,) = dump["standbys"]
        return f"mds.{active['name']}", f"mds.{standby['name']}"

    def write(self, kind, limit):
        """Lets a new client write. Raises PartFailed unless that works within `limit` seconds."""
        if kind == "consul":
            return self.consul.request("/v1/kv/written", method="PUT", body=b"1", node="node3")
        return run(["/usr/bin/python3", "-B", Path(__file__).with_name("client.py"), kind, self.conf], limit=limit)

    def start(self, *names):
        for name in (name for name in names if name not in self._daemons):
            kind = name.split(".")[0]
            program = "radosgw" if kind == "client" else f"ceph-{kind}"
            on_node = ["unshare", "--uts", "sh", "-ec", 'hostname "$0"; exec "$@"', HOMES[name]]
            command = [*on_node, program, "--conf", self.conf, "--foreground", "--name", name]
            self._daemons[name] = Daemon(name, command, self.folder / f"{name}.log")

    def stop(self, *names):
        """Ends daemons in good order, as systemd does."""
        for name in names:
            self._daemons.pop(name).stop()

    def kill(self, name):
        self._daemons.pop(name).kill()

    def freeze(self, *names):
        """No connection is refused or closed, as when a machine loses its power."""
        for name in names:
            self._frozen.append(self._daemons[name].process)
            self._frozen[-1].send_signal(signal.SIGSTOP)

    def add_zone(self):
        """Starts OTHER_GATEWAY, in a zone with its own users and pools."""
        realm, group, zone = (f"--rgw-{kind}=other" for kind in ("realm", "zonegroup", "zone"))
        self._administer_s3("realm", "create", realm)
        self._administer_s3("zonegroup", "create", realm, group, "--master")
        self._administer_s3("zone", "create", realm, group, zone, "--master")
        self._administer_s3("period", "update", "--commit", realm, group, zone)
        self.start(OTHER_GATEWAY)
        wait_until(lambda: "other" in self.zones(), "the other zone", log=self.folder / f"{OTHER_GATEWAY}.log")

    def heal(self):
        """Lets all daemons of `DAEMONS` run, and waits until Ceph knows that."""
        while self._frozen:
            self._frozen.pop().send_signal(signal.SIGCONT)
        self.start(*(name for names in DAEMONS.values() for name in names))
        self.consul.heal()

        def is_whole():
            for daemon in self._daemons.values():
                daemon.check()
            status = self.json("status")
            states = {it["state_name"] for it in status["pgmap"]["pgs_by_state"]}
            is_up = len(status["quorum"]) == status["osdmap"]["num_up_osds"] == len(DAEMONS)
            return is_up and states == {"active+clean"} and self.metadata_servers() and self.zones()

        wait_until(is_whole, "all daemons to be up", log=self.folder / "cluster.log")

    def _administer_s3(self, *words):
        run(["radosgw-admin", "--conf", self.conf, *words])

    def _create_monitors(self):
        fsid, folder = uuid.uuid4(), self.folder
        addresses = {node: f"v2:127.0.0.1:{port}" for node, port in MONITOR_PORTS.items()}
        values = {"monitors": ",".join(addresses.values()), "modules": " ".join(OPTIONAL_MODULES)}
        ports = {"port": S3_PORT, "other_port": S3_PORT + 1}
        self.conf.write_text(CONFIGURATION.format(fsid=fsid, folder=folder, **values, **ports))
        admin, keyring, monmap = folder / "client.admin.keyring", folder / "mon.keyring", folder / "monmap"
        everything = [word for kind in ("mon", "mgr", "osd", "mds") for word in ("--cap", kind, "allow *")]
        create = ["ceph-authtool", "--gen-key", *everything, "--create-keyring"]
        run([*create, admin, "--name", "client.admin"])
        run([*create, keyring, "--name", "mon.", "--import-keyring", admin])
        members = [word for node, address in addresses.items() for word in ("--addv", node, f"[{address}]")]
        run(["monmaptool", "--create", "--fsid", fsid, *members, monmap])
        for node in DAEMONS:
            (folder / f"mon.{node}.keyring").symlink_to(keyring)
            run(["ceph-mon", "--conf", self.conf, "--mkfs", "--id", node, "--monmap", monmap, "--keyring", keyring])
            self.start(f"mon.{node}")
        wait_until(lambda: all(answers("127.0.0.1", port) for port in MONITOR_PORTS.values()), "the monitors")

    def _create_key(self, name, *capabilities):
        keyring = self.folder / f"{name}.keyring"
        keyring.touch(mode=0o600)
        keyring.write_text(self.command("auth", "get-or-create", name, *capabilities))

    def _prepare(self, name):
        (kind, identity), osd_uuid = name.split(".", 1), uuid.uuid4()
        (self.folder / name).mkdir()
        if kind == "osd":
            self.command("osd", "new", osd_uuid, identity)
        self._create_key(name, *CAPABILITIES[kind])
        if kind == "osd":
            run(["ceph-osd", "--conf", self.conf, "--id", identity, "--mkfs", "--osd-uuid", osd_uuid])
