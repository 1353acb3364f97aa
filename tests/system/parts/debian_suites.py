"""Runs a test on other releases of Ceph, each in a root of the Debian suite that has it."""

import os
import subprocess

from . import REPOSITORY
from .machines import PATH, make_root
from .petanotify import binary

PACKAGES = ("ceph-mon", "ceph-mgr", "ceph-osd", "ceph-common", "python3")

# Takes the root, the repository, the program, and the module with its arguments. The root is left as it was.
ENTER = """
root=$1 repository=$2 program=$3
shift 3
ip link set lo up
for path in /dev /sys "$repository"; do mkdir -p "$root$path"; mount --rbind "$path" "$root$path"; done
mount -t proc none "$root/proc"
mount -t tmpfs none "$root/dev/shm"
mount -t tmpfs none "$root/run"
mount -t tmpfs none "$root/var/tmp"
cp "$program" "$root/run/petanotify"
export TMPDIR=/var/tmp PETANOTIFY=/run/petanotify PETANOTIFY_NETWORK=private
exec chroot "$root" env --chdir="$repository" /usr/bin/python3 -B -m "$@"
"""


def run_on_suites(module, suites, arguments=(), packages=()):
    """Runs the module with these arguments in each suite, with these further packages. Returns an exit status."""
    alone = ["unshare", "--mount", "--net", "--pid", "--fork", "--kill-child", "sh", "-ec", ENTER, "sh"]
    statuses = [
        subprocess.run(
            [*alone, make_root(suite, *PACKAGES, *packages), REPOSITORY, binary(), module, *arguments],
            env=os.environ | {"PATH": PATH},
            check=False,
        ).returncode
        for suite in suites
    ]
    return 1 if any(statuses) else 0
