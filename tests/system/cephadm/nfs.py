"""NFS services of cephadm that export a CephFS, and a real client (libnfs) that uses them."""

import uuid

from tests.system.cephadm.cluster import ADDRESSES, IMAGE, in_parallel
from tests.system.parts.processes import answers, wait_until

FILE_SYSTEM = "files"
VIRTUAL_ADDRESS = "10.77.0.100"
# A server that has started lets new clients wait for its grace period of 90 s.
WORKS_WITHIN_S = 240
BLOCKED_S = 10

# With these lines, Debian's programs start as those of the official images do.
INGRESS_IMAGES = {
    "haproxy": 'ENTRYPOINT ["sh", "-c", "exec haproxy -W -db $*"]',
    "keepalived": "CMD exec keepalived -n -l",
}


def prepare_ingress(cluster):
    """Adds what an ingress needs."""

    def prepare_host(host):
        for name, line in INGRESS_IMAGES.items():
            host.write(f"/root/{name}/Containerfile", f"FROM {IMAGE}\n{line}\n")
            host.shell(f"podman build --quiet --timestamp 1 --tag localhost/{name} /root/{name}")
        # haproxy binds to the virtual address. The setting holds only in this host's network namespace.
        host.shell("sysctl net.ipv4.ip_nonlocal_bind=1")

    in_parallel(prepare_host, cluster.hosts.values())
    for name in INGRESS_IMAGES:
        cluster.ceph(f"config set mgr mgr/cephadm/container_image_{name} localhost/{name}")


def prepare_cluster(cluster):
    """Adds the file system, and what an ingress needs."""
    if cluster.json("fs ls"):
        return
    prepare_ingress(cluster)
    cluster.ceph(f"fs volume create {FILE_SYSTEM} --placement=n1,n2")
    wait_until(lambda: "up:active" in cluster.ceph("mds stat"), "an active MDS")


class Service:
    """One NFS service with one server and one export."""

    def __init__(self, cluster, name, host, port, has_ingress=False):
        self.cluster = cluster
        self.name = name
        self.host = cluster.hosts[host]
        self.port = port
        self.has_ingress = has_ingress
        self.kind = f"nfs.{name}"

    def address(self):
        return VIRTUAL_ADDRESS if self.has_ingress else ADDRESSES[self.host.name]

    def is_listed(self):
        return self.name in self.cluster.json("nfs cluster ls")

    def listens(self):
        return answers(self.address(), self.port)

    def create(self):
        if self.is_listed():
            # On a cluster that was kept, a test may have moved it.
            self.host = next(it for it in self.cluster.hosts.values() if it.units(self.kind))
            return
        ingress = f"--ingress --virtual-ip={VIRTUAL_ADDRESS}/24" if self.has_ingress else ""
        self.cluster.ceph(f"nfs cluster create {self.name} {self.host.name} --port={self.port} {ingress}")
        self.cluster.ceph(f"nfs export create cephfs {self.name} /export {FILE_SYSTEM}")

    def move_to(self, name):
        self.cluster.ceph(f"orch apply nfs {self.name} --placement={name} --port={self.port}")
        wait_until(lambda: not self.listens(), f"{self.name} to leave {self.host.name}", limit=120)
        self.host = self.cluster.hosts[name]

    def signal_server(self, name):
        """Signals only Ganesha. The unit also has podman's own processes."""
        container = f"$(podman ps --quiet --filter name=nfs-{self.name}-)"
        self.host.shell(f"kill -{name} $(podman top {container} hpid comm | awk '/ganesha/ {{ print $1 }}')")

    def works(self):
        """Whether a new client on n1 can write a file and read it back."""
        url = f"nfs://{self.address()}/export/{uuid.uuid4()}?version=4&nfsport={self.port}"
        script = f"nfs-cp /etc/hosts '{url}' && nfs-cat '{url}' | cmp - /etc/hosts"
        return self.cluster.hosts["n1"].run("timeout", BLOCKED_S, "sh", "-c", script, check=False).returncode == 0

    def wait_until_working(self):
        wait_until(self.works, f"a client of {self.name} to work", limit=WORKS_WITHIN_S)
