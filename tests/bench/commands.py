"""What each command costs, as text and with --json: processor time, peak memory, and growth with the cluster.

    python3 -m tests.bench.commands [WORD…] [--shapes HOSTSxOSDS…] [--pools N] [--racks N] [--runs N]

With words, it times only the rows whose name contains all of them. Each state has a full history. In the outage, 30 % of
the OSDs and 15 % of the nodes are down, and each recipient has a queued mail. Ceph and Consul are stand-ins, whose time is
not counted. Prints the least time of the runs, because other work on the machine only adds to it, and marks what misses
its goal. Asserts nothing. Needs a release build, GNU time, libfaketime and smtp-sink.
"""

import argparse
import contextlib
import json
import os
import shutil
import sys
from datetime import UTC, datetime, timedelta
from typing import NamedTuple

from tests.bench import measure
from tests.bench.cluster import Cluster
from tests.system.parts.ceph_standin import node_name
from tests.system.parts.outage import POOLS, Cause
from tests.system.parts.petanotify import Petanotify
from tests.system.parts.processes import Daemon, answers, end_orderly_on_signals, free_ports, private_folder, wait_until

SHAPES = ["3x4", "50x20", "500x20"]
RECIPIENTS = (1, 200)

# The goals for the largest cluster, and for the step from the one before, which has a tenth of its OSDs.
READING_MS, WRITING_MS, GROWTH = 300, 1000, 12

HISTORY_BYTES = 96 << 10

# A command ends with 1 if mails are left in the queue, or if a node may not stop. For Nagios, 2 is CRITICAL.
EXITS, NAGIOS_EXITS = (0, 1), (0, 1, 2)


class Row(NamedTuple):
    words: str
    is_reading: bool
    has_json: bool = True
    # The state that it begins with: that before the first look at the cluster as it is now, or that after it.
    is_first_look: bool = False
    has_mail_server: bool = True


ALWAYS = [
    Row("check", is_reading=False, has_mail_server=False),
    Row("check --dry-run", is_reading=True),
    Row("status", is_reading=True),
    Row("status --nagios", is_reading=True, has_json=False),
    Row("history", is_reading=True),
    Row("report", is_reading=True, has_json=False),
    Row("queue list", is_reading=True),
    Row("silence list", is_reading=True),
    Row(f"silence add --node {node_name(0)} --for 1h", is_reading=False),
    Row("risks", is_reading=True),
    Row(f"ok-to-stop {node_name(0)}", is_reading=True),
    Row("test-mail", is_reading=False),
    Row("config check", is_reading=True),
    Row("config show", is_reading=True),
]
IN_OUTAGE = [
    Row("check", is_reading=False, is_first_look=True),
    Row("check --dry-run", is_reading=True, is_first_look=True),
    Row("history INCIDENT", is_reading=True),
    Row("queue show MAIL", is_reading=True),
    Row("queue drop --all --yes", is_reading=False),
    Row("queue flush", is_reading=False),
    Row("ack", is_reading=False),
]


def succeed(petanotify, *arguments):
    run = petanotify.run(*arguments)
    if run.status not in EXITS:
        sys.exit(str(run))
    return run


def full_history(folder, port):
    """Returns the entries of a history that is as large as it gets: one real incident, on each of the last days."""
    cluster = Cluster(folder / "cluster")
    petanotify = Petanotify(folder / "petanotify", cluster.settings(port))
    for down in (0, 1, 3, 0, 0, 0, 0, 0, 0):
        cluster.become(hosts=3, osds_per_host=4, nodes=3, osds_down=down, causes=tuple(Cause))
        succeed(petanotify, "check")
        petanotify.let_pass(timedelta(minutes=4))
    text = json.dumps(petanotify.state()["history"]["entries"][0], separators=(",", ":"))
    today, count = datetime.now(UTC), HISTORY_BYTES // len(text)

    def moved(number):
        day, earlier = today - timedelta(days=2 + 80 * number // count), text
        for form in ("%Y-%m-%d", "%Y%m%d"):
            earlier = earlier.replace(today.strftime(form), day.strftime(form))
        return json.loads(earlier)

    return [moved(number) for number in reversed(range(count))]


class Scene:
    """One cluster and its states, before and after a look at what it is now."""

    def __init__(self, folder, shape, *, is_outage, recipients, history, port, racks, pools):
        folder.mkdir()
        hosts, osds_per_host = map(int, shape.split("x"))
        size = {"hosts": hosts, "osds_per_host": osds_per_host, "nodes": hosts, "causes": tuple(Cause)}
        size |= {"racks": racks, "pools_alike": pools // len(POOLS)}
        self.folder, self.port, self.is_outage = folder, port, is_outage
        (self.dead_port,) = free_ports(1)
        self.cluster = Cluster(folder / "cluster")
        settings = self.cluster.settings(port)
        settings["recipient"] = [{"address": f"admin{number}@example.org"} for number in range(recipients)]
        self.petanotify = Petanotify(folder / "petanotify", settings)
        self.state = self.petanotify.state_file.parent
        self.cluster.become(**size)
        succeed(self.petanotify, "check")
        state = self.petanotify.state()
        state["history"]["entries"] = history
        self.petanotify.state_file.write_text(json.dumps(state))
        shutil.copytree(self.state, folder / "before")
        self.names = {}
        if is_outage:
            self.cluster.become(**size, osds_down=hosts * osds_per_host * 3 // 10, nodes_down=hosts * 15 // 100)
            settings["smtp"]["port"] = self.dead_port
            succeed(self.petanotify, "check")
            state = self.petanotify.state()
            self.names = {"MAIL": state["queue"][0]["id"], "INCIDENT": state["history"]["entries"][-1]["id"]}
        shutil.copytree(self.state, folder / "after")

    def cost(self, row, extra, runs):
        """Returns the processor time in milliseconds, and the peak memory in MiB."""
        is_dead = self.is_outage and not row.has_mail_server
        self.petanotify.settings["smtp"]["port"] = self.dead_port if is_dead else self.port
        # This writes the settings.
        succeed(self.petanotify, "--version")
        command = self.petanotify.command(*(self.names.get(it, it) for it in row.words.split()), *extra)

        def restore(_=None):
            shutil.rmtree(self.state)
            shutil.copytree(self.folder / ("before" if row.is_first_look else "after"), self.state)

        exits = NAGIOS_EXITS if "--nagios" in command else EXITS
        costs = measure.in_turn({"": command}, runs, before=restore, expect=exits)[""]
        restore()
        return min(it.own for it in costs) * 1000, measure.peak_mib(command)


def line(name, row, costs):
    times = [time for time, _ in costs]
    growth = times[-1] / times[-2] if len(times) > 1 else 1
    misses = ["slow"] * (times[-1] > (READING_MS if row.is_reading else WRITING_MS)) + ["grows"] * (growth > GROWTH)
    columns = "".join(f"{time:>9.0f}" for time in times)
    return f"  {name:<50}{columns}{growth:>8.1f}{costs[-1][1]:>7.0f}  {', '.join(misses)}".rstrip()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--shapes", nargs="+", default=SHAPES)
    parser.add_argument("--pools", type=int, default=len(POOLS), help="every fourth is erasure-coded")
    parser.add_argument("--racks", type=int, default=0, help="at least 6, over which the erasure code is spread")
    parser.add_argument("--runs", type=int, default=3)
    parser.add_argument("words", nargs="*")
    arguments = parser.parse_args()
    end_orderly_on_signals()
    (port,) = free_ports(1)
    print(f"milliseconds of processor time, by hosts x OSDs of each; {measure.machine()}")
    with private_folder("petanotify-bench") as folder, contextlib.ExitStack() as stack:
        user = ["-u", "nobody"] if os.geteuid() == 0 else []
        sink = Daemon("smtp-sink", ["smtp-sink", *user, f"127.0.0.1:{port}", "100"], folder / "sink.log")
        stack.callback(sink.stop)
        wait_until(lambda: answers("127.0.0.1", port), "smtp-sink answers", log=sink.log)
        history = full_history(folder / "history", port)
        for is_outage in (False, True):
            for recipients in RECIPIENTS:
                title = f"{'outage' if is_outage else 'healthy'}, {recipients} recipient{'s' * (recipients > 1)}"
                rows = [
                    (" ".join([row.words, *extra]) + ", new" * row.is_first_look, row, extra)
                    for row in ALWAYS + IN_OUTAGE * is_outage
                    for extra in [(), ("--json",)][: 1 + row.has_json]
                ]
                rows = [it for it in rows if all(word in f"{title} {it[0]}" for word in arguments.words)]
                if not rows:
                    continue
                common = {"is_outage": is_outage, "recipients": recipients, "history": history, "port": port}
                common |= {"racks": arguments.racks, "pools": arguments.pools}
                scenes = [Scene(folder / f"{is_outage}-{recipients}-{it}", it, **common) for it in arguments.shapes]
                print(f"{title:<52}{''.join(f'{it:>9}' for it in arguments.shapes)}{'growth':>8}{'MiB':>7}")
                for name, row, extra in rows:
                    print(line(name, row, [it.cost(row, extra, arguments.runs) for it in scenes]), flush=True)


if __name__ == "__main__":
    main()
