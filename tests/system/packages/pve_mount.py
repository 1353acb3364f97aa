"""Proxmox VE's mount /etc/pve in a machine, with the ways in which it fails. bindfs stands in for pmxcfs."""

from tests.system.parts.processes import wait_until

KEYRING_LINES = "[client]\n\tkeyring = /etc/pve/priv/$cluster.$name.keyring\n"


class PveMount:
    """Mounts /etc/pve with this ceph.conf, and links /etc/ceph/ceph.conf to it."""

    def __init__(self, machine, conf):
        self.machine = machine
        machine.write("/srv/pve/ceph.conf", conf + KEYRING_LINES, mode=0o640)
        machine.shell(
            "set -e; mknod -m 666 /dev/fuse c 10 229; chgrp www-data /srv/pve/ceph.conf; mkdir -m 700 /srv/pve/priv; "
            "mkdir -p /srv/store /etc/pve /etc/ceph; ln -s /etc/pve/ceph.conf /etc/ceph/ceph.conf"
        )
        self.start()

    def start(self):
        self.stop()
        # The first mount stands for the database behind pmxcfs.
        for unit, source, target in (("store", "/srv/pve", "/srv/store"), ("pmxcfs", "/srv/store", "/etc/pve")):
            options = ["-f", "-o", "entry_timeout=0,attr_timeout=0"]
            self.machine.run("systemd-run", "--collect", f"--unit={unit}", "bindfs", *options, source, target)
            wait_until(self.machine.path(f"{target}/ceph.conf").exists, f"{target} to be mounted")

    def stop(self):
        for unit, target in (("store", "/srv/store"), ("pmxcfs", "/etc/pve")):
            self.machine.shell(
                f"systemctl kill --signal=KILL {unit}; umount --lazy --no-canonicalize {target}", check=False
            )
        self.machine.run("systemctl", "stop", "store", "pmxcfs", check=False)

    def crash(self):
        self.machine.run("systemctl", "kill", "--signal=KILL", "pmxcfs")

    def hang(self):
        self.machine.run("systemctl", "kill", "--signal=STOP", "pmxcfs")

    def hang_for_good(self):
        """The daemon takes a request and never answers it. Even SIGKILL does not end a process that waits then."""
        self.machine.run("systemctl", "kill", "--signal=STOP", "store")
