"""What 50 NFS services add to a pass, if all answer and if none does. Ceph is a stand-in, and the servers are loopback ports.

Prints medians, each with its target. Needs a release build.
"""

import socket
import statistics
import struct
import sys
import threading

from tests.bench import measure
from tests.system.parts.ceph_standin import CephStandIn, basic_answers, spread
from tests.system.parts.petanotify import Petanotify
from tests.system.parts.processes import end_orderly_on_signals, private_folder

SERVICES = 50
RUNS = 11
TARGETS_MS = {"answer": 100, "are frozen": 3000}


def serve(door, calls):
    while True:
        with door.accept()[0] as peer:
            call = peer.recv(44, socket.MSG_WAITALL)
            calls.append(call)
            peer.sendall(struct.pack(">I4s5I", 0x80000018, call[4:8], 1, 0, 0, 0, 0))


def pass_with(folder, doors):
    """The command line of a pass on a cluster that has a service behind each of these sockets."""
    answers = basic_answers(3, 4, spread(3, 4, 0))
    answers["status"]["mgrmap"]["modules"] = ["cephadm"]
    answers["df detail"] = {"pools": [{"name": ".nfs", "id": 1, "stats": {"percent_used": 0}}]}
    ports = [door.getsockname()[1] for door in doors]
    answers["nfs cluster info"] = {
        f"s{port}": {"backend": [{"hostname": "node1", "ip": "127.0.0.1", "port": port}]} for port in ports
    }
    ceph = CephStandIn(folder / "ceph")
    ceph.answer(answers)
    settings = {
        "ceph": ceph.settings(),
        "checks.nodes": {"enabled": False},
        "ha": {"mode": "off"},
        "notify": {"risks": False},
        "smtp": {"from": "storage@example.org"},
        "fallback": {"command": ["sh", "-c", "cat >/dev/null"]},
        "recipient": [{"address": "ops@example.org"}],
    }
    petanotify = Petanotify(folder / "petanotify", settings)
    # This writes the configuration.
    petanotify.run("status")
    return petanotify.command("check")


def main():
    end_orderly_on_signals()
    doors = {name: [socket.create_server(("127.0.0.1", 0)) for _ in range(SERVICES)] for name in TARGETS_MS}
    calls = []
    for door in doors["answer"]:
        threading.Thread(target=serve, args=(door, calls), daemon=True).start()
    with private_folder("petanotify-bench") as folder:
        passes = {name: pass_with(folder / name, each) for name, each in {"none": [], **doors}.items()}
        costs = measure.in_turn(passes, RUNS)
    if len(calls) != SERVICES * RUNS:
        sys.exit(f"the servers got {len(calls)} calls, not {SERVICES * RUNS}")
    wall_ms = {name: statistics.median(run.wall for run in runs) * 1000 for name, runs in costs.items()}
    print(f"medians of {RUNS} passes, {measure.machine()}")
    for name, target in TARGETS_MS.items():
        print(f"{SERVICES} services that {name} add {wall_ms[name] - wall_ms['none']:.0f} ms (target {target} ms)")


if __name__ == "__main__":
    main()
