"""Nodes that share a Consul, a relay and what Ceph says; each has a petanotify with a state of its own."""

import base64
import contextlib
import json
import re
import time
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.system.ha.ledger import Ledger
from tests.system.ha.relay import Relay
from tests.system.parts.ceph_standin import CephStandIn, basic_answers
from tests.system.parts.consul import Consul
from tests.system.parts.namespaces import Namespaces
from tests.system.parts.petanotify import Petanotify
from tests.system.parts.processes import wait_until

# Of Ceph's stand-in. One that is down must not be all that its host has.
HOSTS, OSDS_PER_HOST = 4, 100

# Of whatever architecture.
FAKE_TIME = next(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"), None)

PETASAN_LOCK = "PetaSAN/Services/ClusterLeader"
DOCUMENT = "petanotify/state"

# In the folder of a cluster: what happened, in order.
LOG = "rounds.log"

# What is well again is reported after so many minutes without a failure.
CALM_MINUTES = 3

# A round waits for the calls of its nodes up to the real time between two passes. Agents gossip also to those that have
# just died, so a call can miss a living one. It then arrives with the agents' full exchange, which is every 30 s.
LATEST_CALL_S = 60

# What is no failure of a pass: complete; something left over.
ENDS_WELL = (0, 1)

# On a busy machine a thousand mails take longer than a pass may last.
OUT_OF_TIME = re.compile("left to the next run|its time in this run (ended|is over)")


class Node(Petanotify):
    """The petanotify of one machine."""

    def __init__(self, folder, name, settings):
        super().__init__(folder, settings, environment={"NODE": name})
        self.name = name
        # The timer is running.
        self.wakes = True
        # By how much its clock is ahead of the others'.
        self.ahead_s = 0
        self.minute = 0

    def set_clock(self, minute):
        """Lets its clock show that minute of the scenario, which goes by faster than those of the machine."""
        # For how long the machine runs is not faked: so that no jump of the clock is seen, it has run for less in the last pass.
        if self.state_file.exists():
            text = self.state_file.read_text()
            passed = 60_000 * (minute - self.minute)
            text = re.sub(r'"uptime_ms": ?(-?\d+)', lambda found: f'"uptime_ms":{int(found[1]) - passed}', text)
            self.state_file.write_text(text)
        self.minute = minute
        self.environment.update(
            LD_PRELOAD=str(FAKE_TIME),
            FAKETIME=f"+{60 * minute + self.ahead_s}s",
            FAKETIME_DONT_FAKE_MONOTONIC="1",
        )


class Cluster:
    """The nodes, and what becomes of what is done to them."""

    def __init__(self, folder, *, mode, agents=3, recipients=3, seed=0, consul=None):
        self.folder, self.mode = folder, mode
        self.do_failures_block = False
        self.network = Namespaces(agents)
        self.consul = Consul(folder / "consul", agents=agents, network=self.network, **(consul or {}))
        self.relay = Relay(seed)
        if isinstance(recipients, int):
            recipients = [f"r{number}@example.org" for number in range(recipients)]
        self.recipients = recipients
        self.ledger = Ledger(self.relay, list(recipients))
        # Which is the default, and so it says nothing.
        self.ha = {"mode": "off" if mode == "off" else "consul"}
        self.nodes = {}
        self.rounds = 0
        # Without a quorum nodes hear of each other by calls. These have a minute to arrive, but rounds follow each other at once.
        self.awaits_calls = False
        # How many nodes carried out the checks in each round.
        self.voices = []
        # Whatever else must not be.
        self.wrong = []
        self._down = set()
        self._blind = ()
        self._next_osd = 0
        self._logged = 0
        self._petasan_session = None
        self._stack = contextlib.ExitStack()

    def __enter__(self):
        self.folder.mkdir()
        self.ceph = CephStandIn(self.folder / "ceph")
        with self._stack as stack:
            stack.enter_context(self.relay)
            stack.enter_context(self.consul)
            self._pool = stack.enter_context(ThreadPoolExecutor(32))
            for name in self.consul.nodes:
                address = self.consul.address_of(name)
                value = {"name": name, "management_ip": address, "is_storage": True}
                self.consul.put(f"PetaSAN/Nodes/{name}", value)
                self.nodes[name] = Node(self.folder / name, name, self.settings(name))
            self._introduce()
            self._show()
            if self.mode == "petasan":
                self.lead("node1")
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self._stack.close()

    def settings(self, name):
        """The tables of the configuration file of a node."""
        return {
            "cluster": {"name": "prod"},
            "ceph": self.ceph.settings(),
            # No shorter timeout: without a leader, the stale read gets an eighth of it, which a busy machine would miss.
            "consul": {"address": self.consul.url(name)},
            "smtp": {
                "host": "127.0.0.1",
                "port": self.relay.port,
                "security": "none",
                "from": "PetaSAN <storage@example.org>",
            },
            "ha": dict(self.ha),
            # What goes up and down within seconds is to be mailed each time.
            "notify.flapping": {"enabled": False},
            "recipient": [{"address": address} for address in self.recipients],
        }

    # What happens.

    def osd_fails(self, *, owed=True):
        """An OSD of the next host is down; its name. What fails on one host within minutes is one failure."""
        round_number, host = divmod(self._next_osd, HOSTS)
        number = host * OSDS_PER_HOST + round_number
        self._next_osd += 1
        self._down.add(number)
        self._show()
        if owed:
            self.ledger.owe_down(f"osd.{number}")
        return f"osd.{number}"

    def osds_are_down(self, *numbers):
        """These and no others are down; nobody need be told."""
        self._down = set(numbers)
        self._show()

    def all_osds_are_up(self, *names):
        """All that failed is up again, and stays so until that may be reported. Only these nodes make passes meanwhile, or all."""
        for number in self._down:
            self.ledger.owe_up(f"osd.{number}")
        self._down.clear()
        self._show()
        for _ in range(CALM_MINUTES):
            self.round(*names)

    def goes_on(self):
        """The next step of an endless story: an OSD fails, it is up again, the next one fails, …"""
        if self._down:
            self.all_osds_are_up()
        else:
            self.osd_fails()

    def are_blind(self, *names):
        """Ceph answers on all nodes but these."""
        self._blind = names
        self._show()

    def _show(self):
        errors = dict.fromkeys(self._blind, "no monitor answers")
        answers = basic_answers(HOSTS, OSDS_PER_HOST, self._down)
        if self.do_failures_block and self._down:
            answers["status"]["pgmap"]["pgs_by_state"] = [
                {"state_name": "active+clean", "count": 90},
                {"state_name": "undersized+degraded+peered", "count": 7},
            ]
        self.ceph.answer(answers, errors_on=errors)

    def machine_dies(self, name):
        """The node's timer and its Consul agent are no more. What it costs when that one led Consul is the matter of
        consul_leader_dies: here the others have a leader again."""
        self.nodes[name].wakes = False
        self.consul.kill(name)
        self.wait_until_led()

    def is_whole_again(self):
        """Starts the agents that are no more, and waits until each of all knows that all are alive."""
        self.consul.heal()
        self._introduce()

    def _introduce(self):
        """Waits until each agent knows that all are alive: whom it has not met yet, its node would report as down."""

        def knows_all(name):
            missed = self.consul.missed_by(name)
            for other in missed:
                # Else they wait for half a minute before they try to meet others. The missed one joins: only its own word
                # outweighs that of a leader who took it for one that had left while it was cut off.
                address = self.consul.address_of(name)
                self.consul.request(f"/v1/agent/join/{address}", method="PUT", node=other)
            return not missed

        for name in self.nodes:
            wait_until(lambda name=name: knows_all(name), f"{name} to know that all are alive")

    def is_one_network_again(self):
        """Mends the network, and waits until all nodes have met again and have a leader."""
        self.network.mend()
        self._introduce()
        self.wait_until_led()

    def wait_until_led(self):
        """Waits until Consul's servers have a leader whom all nodes know that are awake: that takes seconds, and so do these passes."""
        for node in self.awake():
            wait_until(
                lambda name=node.name: self.consul.request("/v1/kv/?keys", node=name),
                f"{node.name} to hear of a leader",
            )

    def give_calls_time(self):
        """Waits until all nodes that are awake know the same last call of each other, or a call got lost, as gossip may."""

        def last_calls(name):
            calls = self.consul.json("/v1/event/list?name=petanotify", node=name) or []
            return {call["Payload"]: call["ID"] for call in calls}

        end = time.monotonic() + LATEST_CALL_S
        while time.monotonic() < end:
            first, *others = [last_calls(node.name) for node in self.awake()]
            if len(first) >= len(self.awake()) and all(other == first for other in others):
                break
            time.sleep(0.2)

    # Who leads.

    def lead(self, name, *, ask="node1"):
        """Lets the node hold PetaSAN's lock, as PetaSAN's own service does, through a session without a TTL."""
        if self._petasan_session:
            self._end_session(self._petasan_session, ask)
        body = json.dumps({"Node": name, "LockDelay": "0s", "Name": "PetaSAN"}).encode()
        # Where there are ACLs a node is registered a while after it is known.
        answer = wait_until(
            lambda: self.consul.json("/v1/session/create", method="PUT", body=body, node=ask),
            f"a session of {name}",
        )
        self._petasan_session = answer["ID"]
        wait_until(
            lambda: (
                self.consul.request(
                    f"/v1/kv/{PETASAN_LOCK}?acquire={self._petasan_session}",
                    method="PUT",
                    body=b"",
                    node=ask,
                ).strip()
                == b"true"
            ),
            f"{name} to hold PetaSAN's lock",
        )

    def document(self, *, ask="node1"):
        """What the nodes share, and its index; twice None if there is nothing yet."""
        found = self.consul.request(f"/v1/kv/{DOCUMENT}?stale", node=ask)
        if found is None:
            return None, None
        entry = json.loads(found)[0]
        return json.loads(zlib.decompress(base64.b64decode(entry["Value"]), -15)), entry["ModifyIndex"]

    def index(self):
        """The index of what the nodes share, as Consul's leader knows it."""
        return json.loads(self.consul.request(f"/v1/kv/{DOCUMENT}?consistent"))[0]["ModifyIndex"]

    def holder(self, *, ask="node1"):
        """The node that leads; None if none does."""
        document, _ = self.document(ask=ask)
        return (document or {}).get("leader", {}).get("node")

    def leader_is_replaced(self, by=None, *, ask="node1"):
        """That node leads from its next pass on: PetaSAN has chosen it, or else the one before has left the lead to it."""
        if self.mode == "petasan":
            self.lead(by, ask=ask)
        else:
            self.leader_becomes("nobody", ask=ask)

    def leader_becomes(self, name, *, ask="node1"):
        """Somebody writes into the document that this node leads."""
        is_written = False
        while not is_written:
            document, index = self.document(ask=ask)
            document["leader"] = {"node": name, "beat": 0}
            is_written = self.share(document, index, ask=ask)

    def share(self, document, index, *, ask="node1"):
        """Replaces the document that the nodes share, unless it has another index. Returns whether that was done."""
        packer = zlib.compressobj(wbits=-15)
        packed = packer.compress(json.dumps(document).encode()) + packer.flush()
        path = f"/v1/kv/{DOCUMENT}?cas={index}"
        return self.consul.request(path, method="PUT", body=packed, node=ask).strip() == b"true"

    def _end_session(self, session, ask):
        # Servers that elect a leader have no time for it.
        wait_until(
            lambda: self.consul.request(f"/v1/session/destroy/{session}", method="PUT", node=ask),
            "a session to end",
        )

    # Passes.

    def awake(self):
        """The nodes whose timer runs."""
        return [node for node in self.nodes.values() if node.wakes]

    def round(self, *names):
        """A minute later the timers elapse, on all nodes or these, in the same moment; the runs by node."""
        self.rounds += 1
        for node in self.nodes.values():
            node.set_clock(self.rounds)
        nodes = [self.nodes[name] for name in names] or self.awake()
        runs = dict(zip((node.name for node in nodes), self._pool.map(self._check, nodes)))
        self.voices.append(sum("check osds: " in run.stderr for run in runs.values()))
        self.log(f"=== minute {self.rounds}", *(f"--- {name}\n{run}" for name, run in runs.items()))
        for name, run in runs.items():
            if run.status not in ENDS_WELL or "panicked" in run.stderr:
                self.wrong.append(f"round {self.rounds}, {name}: exit {run.status}: {run.stderr}")
        if self.awaits_calls:
            self.give_calls_time()
        return runs

    def start_pass(self, name):
        """A minute later, begins a pass on that node that can be killed."""
        self.rounds += 1
        self.nodes[name].set_clock(self.rounds)
        self.log(f"=== a pass of {name} that will not end well")
        return self.nodes[name].start(self.folder / LOG, "check", "-v")

    def log(self, *texts):
        """Takes down what happened, and which mails have arrived meanwhile."""
        mails = self.relay.taken[self._logged :]
        self._logged += len(mails)
        lines = [f"{mail.at:.3f} to {mail.to}: {mail.subject} {mail.message_id}" for mail in mails]
        with open(self.folder / LOG, "a") as log:
            log.writelines(f"{line}\n" for line in (*lines, f"{time.monotonic():.3f}", *texts))

    @staticmethod
    def _check(node):
        return node.run("check", "-v")

    def rounds_until_told(self, limit, *names):
        """Rounds until everybody has been told all that is owed; how many that were. What is not told within
        `limit` rounds is lost. Where a pass had no time left for all of its mails, the next one counts as the same."""
        number = 1
        while number <= limit:
            runs = self.round(*names)
            if not self.ledger.lost():
                return number
            number += not any(OUT_OF_TIME.search(run.stderr) for run in runs.values())
        return limit + 1

    def begins(self):
        """All nodes make their first pass; the one that PetaSAN has chosen makes it before the others."""
        if self.mode == "petasan":
            self.quiet_rounds(1, "node1")
        self.quiet_rounds(1)

    def quiet_rounds(self, number, *names):
        """Rounds in which nothing is news."""
        before = len(self.relay.taken)
        for _ in range(number):
            self.round(*names)
        for mail in self.relay.taken[before:]:
            self.wrong.append(f"nothing was news, and {mail.to} was told: {mail.subject}")

    def does(self, name, *arguments):
        """Any other command on a node, which must succeed."""
        run = self.nodes[name].run(*arguments)
        if run.status != 0:
            self.wrong.append(f"{name}: {run}")
        return run
