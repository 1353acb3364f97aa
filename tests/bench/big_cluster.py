"""What a pass costs on a cluster of 10,000 OSDs on 500 hosts, with 100,000 placement groups and 1,000 nodes.

First, whether `petanotify risks` keeps its limits; with the argument `risks`, that is all. Then, whether a pass does
when 3,000 OSDs fail: processor time, memory, and the state that a real Consul has to take. With the argument `limits`,
that is all. Then passes beside walking through the same answers. The yardstick is tests/bench/walk.rs: it reads the
same bytes with serde_json and keeps nothing. Both are processes of their own, measured from exec to exit.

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
from tests.system.parts.petanotify import Petanotify, binary
from tests.system.parts.processes import (
    Daemon,
    answers,
    end_orderly_on_signals,
    free_ports,
    private_folder,
    wait_until,
)

RUNS = int(os.environ.get("RUNS", "20"))
SMALL = {"hosts": 3, "osds_per_host": 4, "nodes": 5, "causes": tuple(Cause)}
BIG = {"hosts": 500, "osds_per_host": 20, "nodes": 1000, "causes": tuple(Cause)}
DOWN = {"osds_down": 3000, "nodes_down": 150}

LIMIT_S, RISKS_LIMIT_S, LIMIT_MIB = 10, 5, 300
# Consul takes 512 KiB in a request, and a value is sent in Base64.
LIMIT_KIB = 384


class Scenario:
    """A pass on one cluster, from one state, beside the walk through the answers it gets."""

    def __init__(self, name, folder, size, relay_port, *, first=None, then=(), expect=0):
        """`first` is the size of the cluster in an earlier pass; `then` follows without being measured."""
        self.name = name
        self.expect = expect
        folder.mkdir()
        self.cluster = Cluster(folder / "cluster")
        self.petanotify = Petanotify(folder / "petanotify", self.cluster.settings(relay_port))
        for earlier in [first or size, *then]:
            self.cluster.become(**earlier)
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

    def walk_command(self):
        return [binary().parent / "examples" / "walk", *self.documents]


def scenarios(folder, sink_port, dead_port):
    """Each is made when its turn has come, because Ceph's answers tell of the last minute."""
    down = {**BIG, **DOWN}
    yield Scenario("12 OSDs, 5 nodes, healthy", folder / "small", SMALL, sink_port)
    yield Scenario("healthy", folder / "healthy", BIG, sink_port)
    yield Scenario("3,000 OSDs and 150 nodes go down", folder / "new", down, sink_port, first=BIG)
    yield Scenario("still down", folder / "still", down, sink_port)
    yield Scenario("still down, no mail server", folder / "queued", down, dead_port, expect=1)
    yield Scenario("all up again", folder / "again", BIG, sink_port, first=down)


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
    scenario = Scenario(name, folder, failure, sink_port, first=BIG)
    command = scenario.pass_command()
    state = scenario.petanotify.state_file.read_bytes()
    costs = measure.in_turn({name: command}, min(RUNS, 5), before=lambda _: scenario.restore())[name]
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


def risks(folder, sink_port):
    """Prints what `petanotify risks` costs."""
    scenario = Scenario("risks", folder, BIG, sink_port)
    command = scenario.petanotify.command("risks")
    costs = measure.in_turn({"risks": command}, min(RUNS, 5))["risks"]
    whole = statistics.median(cost.whole for cost in costs)
    print("petanotify risks")
    print(*(f"    {line}" for line in scenario.petanotify.run("risks").stdout.splitlines()), sep="\n")
    print(f"    processor  {against(whole, RISKS_LIMIT_S, 's')}, with the stand-in's")
    print(f"    peak       {against(measure.peak_mib(command), LIMIT_MIB, 'MiB')}", flush=True)


def ratio(one, other):
    return f"{one / other:.2f}" if other else "-"


def main():
    end_orderly_on_signals()
    sink_port, dead_port = free_ports(2)
    print(f"big cluster: {BIG['hosts'] * BIG['osds_per_host']} OSDs, {BIG['nodes']} nodes; {measure.machine()}")
    with private_folder("petanotify-bench") as folder, contextlib.ExitStack() as stack:
        user = ["-u", "nobody"] if os.geteuid() == 0 else []
        sink = Daemon("smtp-sink", ["smtp-sink", *user, f"127.0.0.1:{sink_port}", "100"], folder / "sink.log")
        stack.callback(sink.stop)
        wait_until(lambda: answers("127.0.0.1", sink_port), "smtp-sink answers", log=sink.log)
        risks(folder / "risks", sink_port)
        if sys.argv[1:] == ["risks"]:
            return
        limits("3,000 OSDs fail in five ways", folder / "mixed", sink_port, tuple(Cause))
        limits("3,000 OSDs fail with disk errors", folder / "disks", sink_port, (Cause.DISK_ERROR,))
        if sys.argv[1:] == ["limits"]:
            return
        base = None
        for scenario in scenarios(folder, sink_port, dead_port):
            run, walk = scenario.pass_command(), scenario.walk_command()
            costs = measure.in_turn(
                {"pass": run, "walk": walk},
                RUNS,
                before=lambda name, scenario=scenario: scenario.restore() if name == "pass" else None,
                expect=(0, scenario.expect),
            )
            passed, walked = (measure.own_ms(costs[name]) for name in ("pass", "walk"))
            scenario.restore()
            pass_instructions = measure.instructions(run)
            walk_instructions = measure.instructions(walk)
            scenario.restore()
            base = base or (passed, walked, pass_instructions, walk_instructions)
            print(f"{scenario.name} ({scenario.bytes / 1e6:.2f} MB of answers)")
            print(
                f"    pass       {measure.own_spread(costs['pass'])}, {measure.millions(pass_instructions)}, peak {measure.peak_mib(run):.1f} MiB"
            )
            print(f"    walk       {measure.own_spread(costs['walk'])}, {measure.millions(walk_instructions)}")
            line = f"    pass/walk  {ratio(passed, walked)} of the time"
            if pass_instructions:
                line += f", {ratio(pass_instructions, walk_instructions)} of the instructions"
            if base[0] != passed:
                line += f"; beyond the small cluster {ratio(passed - base[0], walked - base[1])} of the time"
                if pass_instructions:
                    beyond = ratio(pass_instructions - base[2], walk_instructions - base[3])
                    line += f", {beyond} of the instructions"
            print(line)


if __name__ == "__main__":
    main()
