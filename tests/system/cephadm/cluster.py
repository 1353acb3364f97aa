"""A real cephadm cluster of three hosts, each with systemd and podman, on a bridge without a route out.

n1 and n2 have the label `_admin` and a manager, n2 and n3 an S3 gateway, and each host a monitor and an OSD. Like most
hosts that cephadm adds, n3 has no `cephadm` command and no admin key.
"""

import contextlib
import ctypes
import fcntl
import json
import os
import signal
import stat
import subprocess
import time
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.system.cephadm import client
from tests.system.parts.machines import BUILD, Machine
from tests.system.parts.processes import DaemonEnded, PartFailed, run, tail, wait_until

# Debian's trixie has Ceph 18, and forky Ceph 20.
SUITE = os.environ.get("PETANOTIFY_CEPHADM_SUITE", "trixie")
TEMPLATE = BUILD / f"real-parts/cephadm-{SUITE}"
# Clusters with different names can run side by side.
NAME = os.environ.get("PETANOTIFY_CEPHADM_CLUSTER", SUITE)
FOLDER = (BUILD / f"cephadm-cluster-{NAME}").absolute()
# Begins the names of the network namespaces and cgroups, which all checkouts on a machine share.
PREFIX = f"petanotify-cephadm-{zlib.crc32(bytes(FOLDER)):08x}"
IMAGE = "localhost/ceph:debian"
ADDRESSES = {"n1": "10.77.0.1", "n2": "10.77.0.2", "n3": "10.77.0.3"}
# The address of this program, and so of the mail server and the clients.
OWN_ADDRESS = "10.77.0.254"
MANAGER_HOSTS, GATEWAY_HOSTS = ("n1", "n2"), ("n2", "n3")
DISK_BYTES = 6 << 30
CLONE_NEWNET = 0x40000000

FIRST_CONF = """\
[global]
# The monitors share the disk of this machine, which may be almost full.
mon_data_avail_warn = 3
# The autoscaler would move data during the tests.
osd_pool_default_pg_autoscale_mode = off
osd_pool_default_pg_num = 8
[mgr]
# An image that was never in a registry has no digest there.
mgr/cephadm/use_repo_digest = false
# Ceph 20 would report the daemons of the bootstrap as stray for half an hour.
mgr/cephadm/stray_daemon_check_interval = 60
[osd]
osd_memory_target_autotune = false
"""

# Without a service of this name, Ceph 20 creates one that uses LVM.
NO_DEFAULT_OSDS = """\
{service_type: osd, service_id: default, placement: {host_pattern: n*}, spec: {data_devices: {model: none}}}
"""


def in_parallel(function, items):
    with ThreadPoolExecutor() as pool:
        return list(pool.map(function, items))


class Host(Machine):
    """A machine that keeps its files over a restart. Its cgroup leads to it, so another process may have booted it."""

    def __init__(self, name):
        super().__init__(FOLDER, FOLDER / name)
        self.name = name
        self.network = f"{PREFIX}-{name}"
        self.disk = FOLDER / f"{name}.disk"
        self.group = Path(run(["findmnt", "-n", "--first-only", "-t", "cgroup2", "-o", "TARGET"]).strip(), self.network)
        self._init = self._find_init()

    def create(self):
        run(["cp", "--archive", TEMPLATE, self.root])
        (self.root / "etc/hostname").write_text(f"{self.name}\n")
        names = {"localhost": "127.0.0.1"} | ADDRESSES
        (self.root / "etc/hosts").write_text("".join(f"{address} {name}\n" for name, address in names.items()))
        (self.root / "etc/machine-id").write_text("")
        (self.root / "var/lib/dbus/machine-id").unlink(missing_ok=True)

        run(["ip", "netns", "add", self.network])
        run(["ip", "link", "add", self.name, "type", "veth", "peer", "name", "eth0", "netns", self.network])
        run(["ip", "link", "set", self.name, "master", "bridge0", "up"])
        run(["ip", "-n", self.network, "address", "add", f"{ADDRESSES[self.name]}/24", "dev", "eth0"])
        run(["ip", "-n", self.network, "link", "set", "eth0", "up"])

        run(["truncate", "--size", DISK_BYTES, self.disk])
        device = Path(run(["losetup", "--find", "--show", self.disk]).strip())
        (self.root / "disks").mkdir()
        number = device.stat().st_rdev
        os.mknod(self.root / "disks" / device.name, stat.S_IFBLK | 0o660, number)
        # ceph-volume 20 needs udev's file for the disk, and udev does not run.
        (self.root / "etc/tmpfiles.d/disk.conf").write_text(
            f"f /run/udev/data/b{os.major(number)}:{os.minor(number)}\n"
        )

    def devices(self):
        """The loop devices of its disk."""
        return run(["losetup", "--noheadings", "--output", "NAME", "--associated", self.disk]).split()

    def is_on(self):
        return self._find_init() is not None

    def start(self):
        self.group.mkdir()
        self._set_link("up")
        log = FOLDER / f"{self.name}.log"
        command = [
            "nsenter",
            f"--net=/run/netns/{self.network}",
            Path(__file__).with_name("boot"),
            self.root,
            self.group,
        ]
        with open(log, "wb") as output:
            self._boot = subprocess.Popen(
                command, stdin=subprocess.DEVNULL, stdout=output, stderr=output, start_new_session=True
            )

        def booted():
            if self._boot.poll() is not None:
                raise DaemonEnded(f"{self.name} ended with status {self._boot.returncode}{tail(log)}")
            self._init = self._find_init()
            return self._init and self.state() in ("running", "degraded")

        wait_until(booted, f"{self.name} to boot", log=log)

    def reboot(self):
        self.run("systemctl", "poweroff", check=False)
        wait_until(lambda: not self.is_on(), f"{self.name} to shut down", limit=120)
        self.stop()
        self.start()

    def cut_power(self):
        """Without its link, the host sends no TCP reset that would tell the others at once."""
        self._set_link("down")
        self.stop()

    def stop(self):
        if not self.group.exists():
            return

        def is_empty():
            # The end of PID 1 ends all others. Before it, there is only the script that boots.
            for process in filter(None, [self._find_init(), *(self.group / "cgroup.procs").read_text().split()]):
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(process), signal.SIGKILL)
            return "populated 0" in (self.group / "cgroup.events").read_text()

        wait_until(is_empty, f"the processes of {self.name} to end", limit=60)
        for group, _, _ in os.walk(self.group, topdown=False):
            os.rmdir(group)
        if self._boot:
            self._boot.wait()
        self._boot = self._init = None

    def remove(self):
        self.stop()
        for device in self.devices():
            run(["losetup", "--detach", device])
        remove_network(self.network)

    def units(self, kind):
        """The systemd units of its daemons of a kind such as `osd`."""
        return [it.name for it in self.root.glob(f"etc/systemd/system/ceph-*.target.wants/ceph-*@{kind}.*")]

    def kill_until_given_up(self, kind):
        """Kills its daemon of this kind until systemd no longer restarts it."""
        (unit,) = self.units(kind)

        def is_given_up():
            self.run("systemctl", "kill", "--signal=KILL", unit, check=False)
            return self.run("systemctl", "is-failed", unit, check=False).returncode == 0

        wait_until(is_given_up, f"systemd to give up {unit}", limit=150)

    def have_all_daemons_failed(self):
        return set(self.run("systemctl", "is-active", *self.units("*"), check=False).stdout.split()) == {"failed"}

    def _set_link(self, state):
        run(["ip", "link", "set", self.name, state])

    def _enter(self):
        return ["nsenter", f"--target={self._init}", "--all", "--"]

    def _find_init(self):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            for process in (self.group / "init.scope/cgroup.procs").read_text().split():
                if f"NSpid:\t{process}\t1\n" in Path(f"/proc/{process}/status").read_text():
                    return process
        return None


def remove_network(name):
    if Path("/run/netns", name).exists():
        run(["ip", "netns", "delete", name])


def enter_network(name):
    """Moves this thread, and all that it starts, into a network namespace. Python has `os.setns` only from 3.12 on."""
    with open(f"/run/netns/{name}") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), CLONE_NEWNET) != 0:
            raise OSError(ctypes.get_errno(), f"cannot enter the network namespace {name}")


class Cluster:
    def __init__(self):
        self.hosts = {name: Host(name) for name in ADDRESSES}
        # It is written last, so it also marks a complete cluster.
        self.client_options = FOLDER / "client-options"

    @contextlib.contextmanager
    def locked(self):
        with open(FOLDER.with_suffix(".lock"), "w") as lock:
            try:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                raise PartFailed(f"another run uses {FOLDER}") from None
            yield self

    def join(self):
        """Enters the network of a cluster that an earlier run has kept. Returns whether there is one."""
        if not (self.client_options.exists() and Path("/run/netns", PREFIX).exists()):
            return False
        enter_network(PREFIX)
        return True

    def create(self):
        if not TEMPLATE.exists():
            raise PartFailed(f"there is no {TEMPLATE}: run tests/system/cephadm/template {SUITE}")
        # A run that was killed could not clean up.
        self.remove()
        FOLDER.mkdir(mode=0o700)
        run(["ip", "netns", "add", PREFIX])
        enter_network(PREFIX)
        run(["ip", "link", "add", "bridge0", "up", "type", "bridge"])
        run(["ip", "address", "add", f"{OWN_ADDRESS}/24", "dev", "bridge0"])
        in_parallel(Host.create, self.hosts.values())
        (self.hosts["n3"].root / "usr/sbin/cephadm").unlink()
        in_parallel(Host.start, self.hosts.values())
        self._bootstrap()
        self._add_daemons()
        self.wait_until_healthy()
        user = f"--uid=test --display-name=test --access-key={client.ACCESS_KEY} --secret={client.SECRET}"
        self.admin().shell(f"radosgw-admin user create {user}")
        key = self.json("auth get-key client.admin")["key"]
        self.client_options.write_text(f"--mon-host={','.join(ADDRESSES.values())} --key={key}")

    def remove(self):
        for host in self.hosts.values():
            host.remove()
        remove_network(PREFIX)
        run(["rm", "-rf", "--one-file-system", FOLDER])

    def admin(self):
        """A running host that has the admin key."""
        return next(self.hosts[name] for name in MANAGER_HOSTS if self.hosts[name].is_on())

    def ceph(self, words, limit=120):
        # `timeout` runs inside, because the end of nsenter would not end the command.
        return self.admin().shell(f"timeout {limit} ceph {words}").stdout

    def json(self, words):
        return json.loads(self.ceph(f"{words} --format json 2>/dev/null", limit=20))

    def wait_for_orchestrator(self):
        wait_until(lambda: self.json("orch status")["available"], "the orchestrator to answer")

    def fail_manager(self):
        self.ceph("mgr fail")
        self.wait_for_orchestrator()

    def enter_maintenance(self, name):
        # cephadm refuses the host of the active manager, and warns about each gateway.
        if self.json("mgr stat")["active_name"].startswith(f"{name}."):
            self.fail_manager()
        wait_until(lambda: self.ceph(f"orch host maintenance enter {name} --force"), f"maintenance of {name}")

    def exit_maintenance(self, name):
        # After a reboot of the host, the first attempt can fail on the manager's old SSH connection.
        wait_until(lambda: self.ceph(f"orch host maintenance exit {name}"), f"the end of {name}'s maintenance")

    def make_newer_image(self):
        """Gives all hosts an image that differs only in a label, and returns its name."""
        tag = int(time.time())
        image = f"{IMAGE}-{tag}"

        def build(host):
            host.write("/root/newer/Containerfile", f"FROM {IMAGE}\nLABEL newer={tag}\n")
            # With a fixed time, the image has the same digest on all hosts.
            host.shell(f"podman build --quiet --timestamp {tag} --tag {image} /root/newer")
            # There is no registry to pull it from.
            host.shell(
                """sed -i '2i [[ $1 != pull ]] || exec /usr/bin/podman image exists "$2"' /usr/local/bin/podman"""
            )

        in_parallel(build, self.hosts.values())
        return image

    def wait_until_healthy(self, limit=300):
        def is_healthy():
            status = self.json("status")
            counts = {
                "monitors": len(status["quorum"]),
                "managers": status["mgrmap"]["available"] + status["mgrmap"]["num_standbys"],
                "osds": status["osdmap"]["num_up_osds"],
                "gateways": len(gateways_in(status)),
            }
            states = {it["state_name"] for it in status["pgmap"].get("pgs_by_state", [])}
            # An upgrade on Ceph 20.2.4 leaves the old type of key allowed, and Ceph keeps warning of that.
            checks = [it for it in status["health"]["checks"] if not it.startswith("AUTH_INSECURE_")]
            if "CEPHADM_FAILED_DAEMON" in checks:
                # Otherwise cephadm looks at its daemons only every 10 minutes.
                self.ceph("orch ps --refresh", limit=20)
            if checks or states != {"active+clean"} or list(counts.values()) != [3, 2, 3, 2]:
                raise PartFailed(f"{checks}, {states}, {counts}")
            return True

        wait_until(is_healthy, "a healthy cluster", limit=limit)

    def power_on(self):
        in_parallel(Host.start, [it for it in self.hosts.values() if not it.is_on()])

    def heal(self):
        """Undoes whatever a test has left."""
        self.power_on()
        # This also forgets the starts that count towards systemd's limit.
        start = "systemctl reset-failed && systemctl start --all 'ceph-*@*'"
        in_parallel(lambda it: it.shell(start), self.hosts.values())
        self.wait_for_orchestrator()
        # Maintenance mode sets noout on its host. In `orch host ls`, the status "Offline" can hide that mode.
        for name in self.json("osd dump")["crush_node_flags"]:
            self.exit_maintenance(name)
        # After a power cut, a host stays marked offline until cephadm reconnects, even if Ceph is healthy.
        for name in self.hosts:
            wait_until(lambda it=name: self.ceph(f"cephadm check-host {it}"), f"cephadm to reach {name}")
        self.ceph("crash archive-all")
        self.wait_until_healthy()

    def works(self, kind, limit, address=None):
        """Whether a new client of the kind `rados` or `s3` can write and read within `limit` seconds."""
        gateways = [address] if address else [ADDRESSES[it] for it in GATEWAY_HOSTS]
        targets = [self.client_options.read_text()] if kind == "rados" else gateways
        source = Path(client.__file__).read_bytes()
        try:
            run(["chroot", TEMPLATE, "/usr/bin/python3", "-B", "-", kind, *targets], stdin=source, limit=limit)
        except PartFailed:
            return False
        return True

    def _bootstrap(self):
        first = self.hosts["n1"]
        first.write("/root/first.conf", FIRST_CONF)
        skipped = [f"--skip-{it}" for it in ("pull", "monitoring-stack", "dashboard", "firewalld")]
        options = ["--mon-ip", ADDRESSES["n1"], "--config", "/root/first.conf", *skipped]
        first.run("cephadm", "--image", IMAGE, "bootstrap", *options, limit=600)
        # Otherwise cephadm may put the second manager on n3.
        self.ceph("orch apply mgr --placement=n1")
        for name in ("n2", "n3"):
            self.hosts[name].write("/root/.ssh/authorized_keys", first.path("/etc/ceph/ceph.pub").read_text(), 0o600)
            self.ceph(f"orch host add {name} {ADDRESSES[name]}" + (" --labels _admin" if name in MANAGER_HOSTS else ""))
        self.ceph(f"orch apply mgr --placement={','.join(MANAGER_HOSTS)}")

    def _add_daemons(self):
        # Ceph 20 restarts the OSDs when a monitor joins.
        wait_until(lambda: len(self.json("status")["quorum"]) == 3, "three monitors", limit=300)
        if SUITE != "trixie":
            self.admin().run("ceph", "orch", "apply", "-i", "-", stdin=NO_DEFAULT_OSDS)
        # The OSDs are raw, because LVM needs the device mapper. In this order, osd.0 is on n1.
        for host in self.hosts.values():
            self.ceph(f"orch daemon add osd {host.name}:{host.devices()[0]} raw", limit=280)
        self.ceph(f"orch apply rgw s3 --placement={','.join(GATEWAY_HOSTS)} --port={client.S3_PORT}")
        self.ceph(f"osd pool create {client.POOL}")
        self.ceph(f"osd pool application enable {client.POOL} rbd")


def gateways_in(status):
    """The S3 gateways that an answer to `ceph status` lists."""
    daemons = status["servicemap"]["services"].get("rgw", {}).get("daemons", {})
    return {it["metadata"]["id"] for key, it in daemons.items() if key != "summary"}
