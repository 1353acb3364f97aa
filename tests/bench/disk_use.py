"""The size of the state's folder around an outage, with stand-ins for Ceph and Consul.

One OSD of 12 fails and returns. Prints the sum of the file sizes and asserts nothing.
The figures are the same for a debug build. Needs libfaketime.
"""

import sys
from datetime import timedelta

from tests.bench.cluster import Cluster
from tests.system.parts.petanotify import Petanotify
from tests.system.parts.processes import end_orderly_on_signals, private_folder

SIZE = {"hosts": 3, "osds_per_host": 4, "nodes": 3}


def main():
    end_orderly_on_signals()
    with private_folder("petanotify-bench") as folder:
        cluster = Cluster(folder / "cluster")
        discard = {"smtp": {"from": "storage@example.org"}, "fallback": {"command": ["sh", "-c", "cat >/dev/null"]}}
        petanotify = Petanotify(folder / "petanotify", cluster.settings(None) | discard)
        for name, osds_down in [("healthy", 0), ("during an outage", 1), ("after its all-clear", 0)]:
            cluster.become(**SIZE, osds_down=osds_down)
            for _ in range(6):
                petanotify.let_pass(timedelta(minutes=1))
                done = petanotify.run("check")
                if done.status != 0:
                    sys.exit(str(done))
            size = sum(path.stat().st_size for path in petanotify.state_file.parent.iterdir())
            print(f"{name:<20} {size / 1000:.1f} kB")


if __name__ == "__main__":
    main()
