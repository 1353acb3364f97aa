"""Whether a pass keeps its limits when 3,000 of 10,000 OSDs fail, on 500 hosts with 100,000 placement groups and 1,000
nodes: processor time, memory, and the state that a real Consul has to take. commands.py times all commands.

Prints medians and asserts nothing. The stand-in for Ceph is a command, so librados and its helper are not measured.
"""

import contextlib
import os
import shutil
import statistics
import sys
import zlib
from collections import Counter

from tests.bench import measure
from tests.bench.cluster import Cluster
from tests.system.parts.consul import Consul
from tests.system.parts.outage import Cause
from tests.system.parts.petanotify import Petanotify
from tests.system.parts.processes import (
    Daemon,
    answers,
    end_orderly_on_signals,
    free_ports,
    private_folder,
    wait_until,
)

RUNS = int(os.environ.get("RUNS", "5"))
BIG = {"hosts": 500, "osds_per_host": 20, "nodes": 1000, "causes": tuple(Cause)}
DOWN = {"osds_down": 3000, "nodes_down": 150}

LIMIT_S, LIMIT_MIB = 10, 300
# Consul takes 512 KiB in a request, and a value is sent in Base64.
LIMIT_KIB = 384


class Scenario:
    """A pass that finds the cluster in this `size`, after one that found it healthy."""

    def __init__(self, folder, size, relay_port):
        folder.mkdir()
        self.cluster = Cluster(folder / "cluster")
        self.petanotify = Petanotify(folder / "petanotify", self.cluster.settings(relay_port))
        self.cluster.become(**BIG)
        self.petanotify.run("check")
        self.cluster.become(**size)
        self.state = self.petanotify.state_file.parent
        self.saved = folder / "saved"
        shutil.copytree(self.state, self.saved)
        # Which questions a pass asks depends on its state.
        self.cluster.ceph.note_questions()
        self.petanotify.run("check")
        self.documents = self.cluster.ceph.answered()
        self.asked = Counter(path.name.rstrip("0123456789 ") for path in self.documents)
        for answer in self.cluster.answers.values():
            self.documents.append(folder / f"{len(self.documents)}.json")
            self.documents[-1].write_bytes(answer)
        self.bytes = sum(path.stat().st_size for path in self.documents)

    def restore(self):
        """Puts the state back from which the pass is to begin."""
        shutil.rmtree(self.state)
        shutil.copytree(self.saved, self.state)

    def pass_command(self):
        return self.petanotify.command("check")


def against(value, limit, unit):
    return f"{value:.1f} {unit} of {limit}" + (": TOO MUCH" if value > limit else "")


def shared_kib(scenario, failure, folder):
    """The size of the state in a real Consul after the same failure. That Consul knows nothing of the 1,000 nodes."""
    with Consul(folder / "consul", agents=1) as consul:
        settings = {**scenario.petanotify.settings, "consul": {"address": consul.url()}}
        settings |= {"ha": {"mode": "consul"}, "checks.nodes": {"enabled": False}}
        petanotify = Petanotify(folder / "sharing", settings)
        for size in (BIG, failure):
            scenario.cluster.become(**size)
            run = petanotify.run("check")
            if run.status != 0 or "nothing can be shared" in run.stderr:
                sys.exit(str(run))
        return len(consul.request("/v1/kv/petanotify/state?raw")) / 1024


def limits(name, folder, sink_port, causes):
    """Prints what the pass costs that finds 3,000 OSDs down with these causes."""
    failure = {**BIG, **DOWN, "causes": causes}
    scenario = Scenario(folder, failure, sink_port)
    command = scenario.pass_command()
    state = scenario.petanotify.state_file.read_bytes()
    costs = measure.in_turn({name: command}, RUNS, before=lambda _: scenario.restore())[name]
    scenario.restore()
    peak = measure.peak_mib(command)
    print(f"{name} ({scenario.bytes / 1e6:.1f} MB of answers)")
    print("    answers    " + ", ".join(f"{number} {name}" for name, number in sorted(scenario.asked.items())))
    whole, wall = (statistics.median(getattr(cost, kind) for cost in costs) for kind in ("whole", "wall"))
    print(f"    processor  {against(whole, LIMIT_S, 's')}, with the stand-in's; {wall:.1f} s by the clock")
    print(f"    peak       {against(peak, LIMIT_MIB, 'MiB')}")
    print(
        f"    state      {len(state) / 1024:.0f} KiB in its file, {len(zlib.compress(state, 1)) / 1024:.0f} KiB deflated"
    )
    print(f"    in Consul  {against(shared_kib(scenario, failure, folder), LIMIT_KIB, 'KiB')}", flush=True)


def main():
    end_orderly_on_signals()
    (sink_port,) = free_ports(1)
    print(f"big cluster: {BIG['hosts'] * BIG['osds_per_host']} OSDs, {BIG['nodes']} nodes; {measure.machine()}")
    with private_folder("petanotify-bench") as folder, contextlib.ExitStack() as stack:
        user = ["-u", "nobody"] if os.geteuid() == 0 else []
        sink = Daemon("smtp-sink", ["smtp-sink", *user, f"127.0.0.1:{sink_port}", "100"], folder / "sink.log")
        stack.callback(sink.stop)
        wait_until(lambda: answers("127.0.0.1", sink_port), "smtp-sink answers", log=sink.log)
        limits("3,000 OSDs fail in five ways", folder / "mixed", sink_port, tuple(Cause))
        limits("3,000 OSDs fail with disk errors", folder / "disks", sink_port, (Cause.DISK_ERROR,))


if __name__ == "__main__":
    main()
