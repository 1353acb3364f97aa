"""What happens to the nodes, one function for each scenario. Each returns its figures, or raises when something else
than losing or repeating mail goes wrong."""

import os
import random
import re
import signal
import time
from dataclasses import dataclass, field

from tests.system.ha.nodes import LOG, Cluster
from tests.system.ha.pager import Pager
from tests.system.parts.consul import PATIENT_GOSSIP
from tests.system.parts.last_release import built
from tests.system.parts.processes import wait_until

# The successor speaks in this pass after the lock is free, at the latest.
LATEST_PASS = 2
# Who can neither see nor mail is replaced after three passes, and his successor speaks in the second one.
LATEST_WITHOUT_SIGHT = 5

# A leader whose machine lives and whose timer has stopped is replaced in the sixth pass.
LATEST_WITHOUT_TIMER = 7

# As long as that, when the connection broke after the text of a mail: it waits 2 minutes, and 4 after the second time.
LATEST_IN_DOUBT = 1 + 2 + 4

# So often the speaker is killed in each of the scenarios that do so.
KILLS = int(os.environ.get("PETANOTIFY_HA_KILLS", "10"))

# A leader is missed after so many passes.
MISSED_PASSES = 3

# A node without a Consul agent leaves the voice to others for so many passes.
DEAF_PASSES = 10

HANDOVERS = 30

# A mail that keeps failing is tried again after at most so many passes.
LONGEST_RETRY = 16

# So many examples of a kind are shown.
SHOWN = 5


@dataclass
class Figures:
    """What came of a scenario."""

    mails: int
    lost: list
    repeated: int
    # Of these the sender can't have known that they were taken: at most one for each kill.
    excused: int
    # Repeated mails with a Message-ID of their own, which no mailbox collapses.
    strangers: int
    # From an event to the mail, in passes: the longest.
    latency: int
    # Examples of what was told twice.
    twice: list
    wrong: list
    # The network fell apart and both sides could speak: then repeating is allowed.
    two_voices: bool
    # The longest that it may take, in passes.
    latest: int = LATEST_PASS
    notes: list = field(default_factory=list)

    def failures(self):
        """How they miss the targets."""
        found = [f"lost: {lost}" for lost in self.lost[:SHOWN]]
        if self.repeated and not self.two_voices:
            found.append(f"{self.repeated} mails repeated though quorum held")
        if self.strangers:
            found.append(f"{self.strangers} mails repeated under another Message-ID")
        if self.latency > self.latest:
            found.append(f"told in pass {self.latency}, not {self.latest}")
        if found:
            found += self.twice
        return found + self.wrong[:SHOWN]


def figures(cluster, latencies, *, in_flight=0, **more):
    """What the accounts of this cluster say; so many mails were in flight when their sender lost its voice."""
    repeated, excused, strangers = cluster.ledger.counts()
    excused, repeated = excused + min(repeated, in_flight), max(repeated - in_flight, 0)
    twice = [mails for mails in cluster.ledger.repeats() if repeated or strangers]
    return Figures(
        mails=len(cluster.relay.taken),
        lost=cluster.ledger.lost(),
        repeated=repeated,
        excused=excused,
        strangers=strangers,
        latency=max(latencies, default=0),
        twice=[
            f"{mails[0].to}: {mails[0].subject}: " + ", ".join(f"{mail.message_id} at {mail.at:.3f}" for mail in mails)
            for mails in twice[:SHOWN]
        ],
        wrong=cluster.wrong,
        two_voices=cluster.ledger.two_voices,
        **more,
    )


def alone(folder, mode, seed):
    """One node without the others: petanotify as ever."""
    with Cluster(folder, mode="off", agents=3, seed=seed) as cluster:
        cluster.quiet_rounds(1, "node1")
        latencies = []
        for _ in range(4):
            cluster.goes_on()
            latencies.append(cluster.rounds_until_told(3, "node1"))
        return figures(cluster, latencies)


def speaker_is_killed(folder, mode, seed):
    """The speaker is killed at random moments; it or another node goes on."""
    chance = random.Random(seed)
    moments = {"before": 0, "during": 0, "after": 0}
    with Cluster(folder, mode=mode, recipients=10, seed=seed) as cluster:
        cluster.relay.delay_s = 0.002
        cluster.begins()
        # From the beginning of a pass to its first mail.
        to_first_mail_s = 0.1
        latencies = []
        while sum(moments.values()) < KILLS:
            cluster.goes_on()
            speaker = cluster.holder()
            if speaker not in cluster.nodes:
                latencies.append(cluster.rounds_until_told(4))
                continue
            before = len(cluster.relay.taken)
            begin = time.monotonic()
            process = cluster.start_pass(speaker)
            wait_for = chance.choice([0, 0, 0, *range(1, 11), 10])
            while len(cluster.relay.taken) < before + wait_for and process.poll() is None:
                time.sleep(0.0005)
            if wait_for == 1:
                to_first_mail_s = time.monotonic() - begin
            time.sleep(chance.random() * (0.01 if wait_for else to_first_mail_s))
            was_killed = process.poll() is None
            process.kill()
            process.wait()
            cluster.relay.wait_until_heard_out()
            arrived = len(cluster.relay.taken) - before
            if was_killed and arrived < len(cluster.recipients):
                moments["during" if arrived else "before"] += 1
            elif was_killed:
                moments["after"] += 1
            others = [name for name in cluster.nodes if name != speaker]
            if chance.random() < 0.5:
                # Its machine is gone, and comes back when the others have told it.
                cluster.leader_is_replaced(chance.choice(others))
                latencies.append(cluster.rounds_until_told(4, *others))
            else:
                latencies.append(cluster.rounds_until_told(4))
        # The mail in flight at the last kill may be repeated.
        cluster.round()
        cluster.quiet_rounds(2)
        notes = [f"{KILLS} kills: " + ", ".join(f"{k} {v}" for k, v in moments.items())]
        return figures(cluster, latencies, notes=notes)


def large_queue(folder, mode, seed):
    """The speaker is killed in the midst of a thousand mails: more than one value of Consul holds the list of."""
    with Cluster(folder, mode=mode, recipients=1000, seed=seed) as cluster:
        cluster.begins()
        latencies = []
        kills = (350, 800)
        for arrived in kills:
            cluster.goes_on()
            before = len(cluster.relay.taken)
            speaker = cluster.holder()
            others = [name for name in cluster.nodes if name != speaker]
            process = cluster.start_pass(speaker)

            def is_far(wanted=before + arrived, process=process):
                # On a busy machine the time of a pass may be over before.
                return len(cluster.relay.taken) >= wanted or process.poll() is not None

            wait_until(is_far, "most of the mails")
            process.kill()
            process.wait()
            cluster.relay.wait_until_heard_out()
            cluster.leader_is_replaced(others[0])
            latencies.append(cluster.rounds_until_told(3, *others))
        # The mails in flight at the last kill may be repeated, and two minutes later one for which a pass had no time left.
        wait_until(lambda: all(run.status == 0 for run in cluster.round().values()), "nothing to be left over")
        cluster.quiet_rounds(2)
        # The leader saves its state after each batch of mails (MAX_SAVES in src/pass/deliver.rs), and a kill may come at
        # any point in one.
        batch = 1 + len(cluster.recipients) // 50
        return figures(cluster, latencies, in_flight=len(kills) * batch)


def power_is_cut(folder, mode, seed):
    """All machines are down in the same moment, with mails queued, and up again."""
    with Cluster(folder, mode=mode, agents=4, recipients=20, seed=seed) as cluster:
        cluster.begins()
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        cluster.round()
        cluster.start_pass(cluster.holder()).kill()
        cluster.consul.kill_all()
        cluster.relay.sickness = 0.0
        cluster.is_whole_again()
        if mode == "petasan":
            cluster.lead("node2")
        latencies = [cluster.rounds_until_told(3)]
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(2))
        cluster.quiet_rounds(2)
        return figures(cluster, latencies)


def consul_is_restored(folder, mode, seed):
    """Consul is given back an older snapshot: mails wait that are not in it, and some are in it that were sent since."""
    with Cluster(folder, mode=mode, recipients=10, seed=seed) as cluster:
        cluster.begins()
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        cluster.round()
        snapshot = cluster.consul.request("/v1/snapshot")
        cluster.relay.sickness = 0.0
        latencies = [cluster.rounds_until_told(2)]
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        cluster.round()
        # All have taken a copy.
        cluster.round()
        cluster.relay.sickness = 0.0
        cluster.consul.request("/v1/snapshot", method="PUT", body=snapshot)
        latencies.append(cluster.rounds_until_told(3))
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(2))
        cluster.quiet_rounds(2)
        return figures(cluster, latencies)


def only_one_has_petanotify(folder, mode, seed, *, name):
    """PetaSAN's nodes as they are today: petanotify on one of them and no word about `[ha]`, first on a cluster that is well,
    then without another node, then without a Consul agent."""
    with Cluster(folder, mode=mode, agents=4, recipients=4, seed=seed) as cluster:
        for node in cluster.nodes.values():
            node.wakes = node.name == name
        wait_until(
            lambda: cluster.consul.request("/v1/kv/PetaSAN/Services/ClusterLeader?stale", node=name),
            f"{name} to know that there is a leader",
        )
        cluster.osd_fails()
        first = cluster.rounds_until_told(MISSED_PASSES + 1)
        cluster.machine_dies("node4")
        cluster.ledger.owe("node down: node4")
        cluster.osd_fails()
        latencies = [cluster.rounds_until_told(2)]
        cluster.consul.kill(name)
        cluster.osd_fails()
        deaf = cluster.rounds_until_told(DEAF_PASSES + 1)
        if first > MISSED_PASSES:
            cluster.wrong.append(f"it speaks in pass {first} for the first time")
        if deaf > DEAF_PASSES:
            cluster.wrong.append(f"without its Consul agent it speaks in pass {deaf}")
        notes = [f"first mail in pass {first}; without its Consul agent in pass {deaf}"]
        return figures(cluster, latencies, notes=notes)


def only_the_leader_has_petanotify(folder, mode, seed):
    """Today's installation, on PetaSAN's leader."""
    return only_one_has_petanotify(folder, mode, seed, name="node1")


def only_another_node_has_petanotify(folder, mode, seed):
    """Today's installation, on a node that is not PetaSAN's leader."""
    return only_one_has_petanotify(folder, mode, seed, name="node3")


def speaker_is_frozen(folder, mode, seed):
    """The speaker stops in the midst of its mails, as a paused virtual machine does, and goes on when another one has
    spoken instead."""
    freezes = 5
    with Cluster(folder, mode=mode, recipients=8, seed=seed) as cluster:
        # Whoever is frozen for longer than he waits for Consul takes it for dead, and tells all the others again.
        for node in cluster.nodes.values():
            node.settings["consul"]["timeout"] = "30s"
        cluster.begins()
        latencies = []
        for _ in range(freezes):
            cluster.goes_on()
            speaker = cluster.holder()
            others = [name for name in cluster.nodes if name != speaker]
            before = len(cluster.relay.taken)
            cluster.relay.delay_s = 0.1
            process = cluster.start_pass(speaker)
            wait_until(lambda wanted=before + 3: len(cluster.relay.taken) >= wanted, "some of the mails")
            process.send_signal(signal.SIGSTOP)
            cluster.relay.delay_s = 0
            cluster.leader_is_replaced(others[0])
            latencies.append(cluster.rounds_until_told(3, *others))
            process.send_signal(signal.SIGCONT)
            process.wait(60)
            # He may have read of it last, and so hears the end once more.
            cluster.round()
            if cluster.ledger.counts()[0] > 2 * len(latencies):
                cluster.wrong.append(f"more than a mail and its end repeated after freeze {len(latencies)}")
        cluster.quiet_rounds(2)
        # No mail server can be told that whoever is in the midst of a mail has lost the lock.
        return figures(cluster, latencies, in_flight=2 * freezes)


def machine_is_gone(folder, mode, seed):
    """The speaker's machine is gone with 50 mails queued."""
    with Cluster(folder, mode=mode, agents=4, recipients=50, seed=seed) as cluster:
        cluster.begins()
        speaker = cluster.holder()
        other = next(name for name in cluster.nodes if name != speaker)
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        cluster.round()
        cluster.round()
        if len(queued(cluster, speaker)) != 50:
            cluster.wrong.append(f"{len(queued(cluster, speaker))} mails wait, and not 50")
        cluster.machine_dies(speaker)
        cluster.ledger.owe(f"node down: {speaker}")
        cluster.relay.sickness = 0.0
        if mode == "petasan":
            cluster.lead(other, ask=other)
        latency = cluster.rounds_until_told(3)
        cluster.quiet_rounds(2)
        return figures(cluster, [latency])


def timer_stops(folder, mode, seed):
    """The speaker sleeps on while its Consul agent lives: the session's TTL runs out."""
    with Cluster(folder, mode=mode, recipients=10, seed=seed) as cluster:
        cluster.begins()
        speaker = cluster.holder()
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        cluster.round()
        cluster.nodes[speaker].wakes = False
        cluster.relay.sickness = 0.0
        latency = cluster.rounds_until_told(LATEST_WITHOUT_TIMER)
        # It wakes up, believing that it leads.
        cluster.nodes[speaker].wakes = True
        cluster.quiet_rounds(2)
        return figures(cluster, [latency], latest=LATEST_WITHOUT_TIMER)


def leadership_moves(folder, mode, seed):
    """Leadership is handed over 100 times under a relay that fails half the time."""
    chance = random.Random(seed)
    with Cluster(folder, mode=mode, recipients=4, seed=seed) as cluster:
        cluster.begins()
        cluster.relay.sickness = 0.5
        latencies, speakers = [], []
        for number in range(HANDOVERS):
            if number % 5 == 0:
                # What waits is told before the next thing happens, or it would be overtaken.
                cluster.relay.sickness = 0.0
                latencies.append(cluster.rounds_until_told(LATEST_IN_DOUBT))
                cluster.relay.sickness = 0.5
                cluster.goes_on()
            speaker = cluster.holder()
            others = [name for name in cluster.nodes if name != speaker]
            cluster.leader_is_replaced(chance.choice(others))
            cluster.round(*others)
            speakers.append(cluster.holder() != speaker)
        cluster.relay.sickness = 0.0
        latencies.append(cluster.rounds_until_told(LATEST_IN_DOUBT))
        cluster.quiet_rounds(2)
        return figures(cluster, latencies, latest=LATEST_IN_DOUBT, notes=[f"{sum(speakers)} handovers"])


def consul_leader_dies(folder, mode, seed):
    """Consul's own leader dies, three times over, and returns."""
    with Cluster(folder, mode=mode, agents=5, recipients=4, seed=seed) as cluster:
        cluster.begins()
        latencies = []
        for _ in range(3):
            cluster.quiet_rounds(2)
            cluster.ledger.begin_chapter()
            dead = cluster.consul.leader("node5")
            speaker = cluster.holder(ask="node5")
            cluster.osd_fails()
            cluster.nodes[dead].wakes = False
            cluster.consul.kill(dead)
            cluster.ledger.owe(f"node down: {dead}")
            cluster.wait_until_led()
            if speaker == dead and mode == "petasan":
                cluster.lead("node5", ask="node5")
            latencies.append(cluster.rounds_until_told(4))
            cluster.is_whole_again()
            cluster.nodes[dead].wakes = True
            cluster.ledger.owe_up(dead)
            cluster.all_osds_are_up()
            latencies.append(cluster.rounds_until_told(4))
        cluster.quiet_rounds(2)
        # A pass may fall into the seconds in which Consul chooses a leader.
        return figures(cluster, latencies, latest=LATEST_PASS + 2)


def quorum_is_lost(folder, mode, seed):
    """Two of three servers die and return."""
    with Cluster(folder, mode=mode, agents=5, recipients=10, seed=seed) as cluster:
        cluster.quiet_rounds(2)
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        cluster.round()
        cluster.relay.sickness = 0.0
        cluster.consul.kill_servers("node1", "node2")
        for dead in ("node1", "node2"):
            cluster.nodes[dead].wakes = False
            cluster.ledger.owe_down(dead)
        cluster.awaits_calls = True
        cluster.round()
        latencies = [1 + cluster.rounds_until_told(2)]
        cluster.osd_fails()
        latencies.append(cluster.rounds_until_told(2))
        without_quorum = cluster.ledger.counts()[0]
        cluster.awaits_calls = False
        for dead in ("node1", "node2"):
            cluster.nodes[dead].wakes = True
        cluster.is_whole_again()
        cluster.all_osds_are_up()
        for back in ("node1", "node2"):
            cluster.ledger.owe_up(back)
        if mode == "consul":
            # The lock's holder may have died: the others' sessions and its own are new to the new leader.
            wait_until(lambda: not cluster.round() or cluster.holder(), "a speaker")
        latencies.append(cluster.rounds_until_told(3))
        cluster.quiet_rounds(3)
        notes = [f"{without_quorum} repeated while there was no quorum"]
        return figures(cluster, latencies, notes=notes)


def cut_in_two(folder, mode, seed, *, majority):
    """The network falls apart in 2 and 3 nodes, and heals; with `majority` the speaker is on the side of the quorum."""
    with Cluster(folder, mode=mode, agents=5, recipients=10, seed=seed) as cluster:
        if mode == "petasan":
            cluster.lead("node2" if majority else "node4")
        else:
            cluster.round("node2" if majority else "node4")
        cluster.quiet_rounds(2)
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        cluster.round()
        cluster.relay.sickness = 0.0
        cluster.ledger.two_voices = True
        cluster.network.cut([1, 2], [3, 4, 5])
        # The gossip loses one node after the other, and the nodes of a side not in the same moment.
        sides = ["node1", "node2"], ["node3", "node4", "node5"]
        for side, other in (sides, reversed(sides)):
            for node in other:
                cluster.consul.wait_until_missed(node, seen_from=side)
        cluster.consul.wait_until_leaderless(seen_from="node5")
        # If Consul's leader is cut off as well the others choose one of theirs. What it costs when a pass falls into these
        # seconds is the matter of consul_leader_dies.
        wait_until(lambda: cluster.consul.leader("node1") in ("node1", "node2"), "a new leader")
        # An agent can hang for 20 s after the cut. One that does not answer is the matter of agent_is_dead.
        for node in sides[0]:
            wait_until(lambda n=node: cluster.consul.request("/v1/agent/self", node=n), f"the agent of {node}")
        # Each side tells of the other.
        for name in cluster.nodes:
            cluster.ledger.owe_down(name)
        # Where PetaSAN has no leader the nodes give it a pass to choose one.
        latencies = [cluster.rounds_until_told(3) - (mode == "petasan")]
        cluster.osd_fails()
        latencies.append(cluster.rounds_until_told(3))
        cluster.round()
        apart = cluster.ledger.counts()[0]
        cluster.is_one_network_again()
        for name in cluster.nodes:
            cluster.ledger.owe_up(name)
        if mode == "petasan":
            cluster.lead(cluster.awake()[-1].name)
        else:
            wait_until(lambda: not cluster.round() or cluster.holder(), "a speaker")
        cluster.all_osds_are_up()
        # The end of what the other side has told is known a pass after that has handed over, which takes it two at most.
        cluster.rounds_until_told(3)
        together = cluster.ledger.counts()[0] - apart
        cluster.quiet_rounds(3)
        if together:
            cluster.wrong.append(f"{together} mails repeated after the network was whole again")
        notes = [f"{apart} repeated while apart"]
        outcome = figures(cluster, latencies, notes=notes)
        # Each side has its own account.
        outcome.strangers = 0
        return outcome


def speaker_with_quorum_is_cut_off(folder, mode, seed):
    """A partition 2:3, the speaker on the side that keeps the quorum."""
    return cut_in_two(folder, mode, seed, majority=True)


def speaker_without_quorum_is_cut_off(folder, mode, seed):
    """A partition 2:3, the speaker on the side that loses the quorum."""
    return cut_in_two(folder, mode, seed, majority=False)


def agent_is_dead(folder, mode, seed):
    """The Consul agent on the speaker's node is dead, the node itself lives on."""
    with Cluster(folder, mode=mode, agents=4, recipients=10, seed=seed) as cluster:
        cluster.lead("node4") if mode == "petasan" else cluster.round("node4")
        cluster.quiet_rounds(2)
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        cluster.round()
        cluster.relay.sickness = 0.0
        cluster.consul.kill("node4")
        cluster.ledger.owe("node down: node4")
        if mode == "petasan":
            cluster.lead("node1")
        else:
            cluster.consul.wait_until_missed("node4")
        latencies = [cluster.rounds_until_told(3)]
        cluster.quiet_rounds(2)
        cluster.is_whole_again()
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(3))
        cluster.quiet_rounds(2)
        return figures(cluster, latencies)


def write_is_refused(folder, mode, seed):
    """ACLs let nobody write below petanotify/: mails go out, and each pass says what is wrong."""
    token = "5a1d6b2e-0f4c-4d8a-9b1e-7c3f2a6d8e90"
    with Cluster(folder, mode=mode, recipients=4, seed=seed, consul={"master_token": token}) as cluster:
        reads = cluster.consul.create_token(
            'key_prefix "" { policy = "read" } node_prefix "" { policy = "read" } '
            'agent_prefix "" { policy = "read" } session_prefix "" { policy = "write" }'
        )
        for node in cluster.nodes.values():
            node.environment["CONSUL_HTTP_TOKEN"] = reads
        return told_without_sharing(cluster, "403|[Pp]ermission denied")


def write_is_too_large(folder, mode, seed):
    """Consul refuses what the speaker would share for its size."""
    limits = {"configuration": "limits { kv_max_value_size = 200 txn_max_req_len = 200 }"}
    with Cluster(folder, mode=mode, recipients=20, seed=seed, consul=limits) as cluster:
        return told_without_sharing(cluster, "413|too large|exceeds")


def told_without_sharing(cluster, words):
    """All is told though nothing can be shared, and it is said why."""
    latencies = []
    # Who may share nothing speaks for himself.
    cluster.ledger.two_voices = True
    cluster.begins()
    for _ in range(4):
        cluster.goes_on()
        runs = cluster.round()
        if not any(re.search(words, run.stderr) for run in runs.values()):
            said = "\n".join(f"{name}: {run.stderr[-500:]}" for name, run in runs.items())
            cluster.wrong.append(f"nobody said that the write was refused:\n{said}")
        latencies.append(cluster.rounds_until_told(2) if cluster.ledger.lost() else 1)
    cluster.quiet_rounds(2)
    outcome = figures(cluster, latencies)
    # Nor can they agree on a name.
    outcome.strangers = 0
    return outcome


def least_policy(folder, mode, seed):
    """With a token that may do what `config check` prints, and no more, nothing is refused and one node speaks."""
    token = "5a1d6b2e-0f4c-4d8a-9b1e-7c3f2a6d8e90"
    with Cluster(folder, mode=mode, recipients=4, seed=seed, consul={"master_token": token}) as cluster:
        none = cluster.consul.create_token("")
        for node in cluster.nodes.values():
            node.environment["CONSUL_HTTP_TOKEN"] = none
        create = re.compile(r"consul acl policy create -name petanotify -rules '([^']+)'")
        # Consul's servers take a moment to know a token.
        rules = wait_until(
            lambda: create.search(cluster.nodes["node1"].run("config", "check").stdout),
            "config check to print the rules",
        )
        token = cluster.consul.create_token(rules[1])
        for node in cluster.nodes.values():
            node.environment["CONSUL_HTTP_TOKEN"] = token
        cluster.begins()
        cluster.osd_fails()
        latencies = [cluster.rounds_until_told(2)]
        speaker = cluster.holder()
        cluster.machine_dies(speaker)
        if mode == "petasan":
            cluster.lead(cluster.awake()[0].name, ask=cluster.awake()[0].name)
        cluster.ledger.owe(f"node down: {speaker}")
        latencies.append(cluster.rounds_until_told(3))
        log = (cluster.folder / LOG).read_text()
        cluster.wrong += [line for line in log.splitlines() if "policy must contain" in line]
        return figures(cluster, latencies, notes=[rules[1]])


def only_one_and_no_mail_server(folder, mode, seed):
    """petanotify runs on one node alone, and its mail server is away for longer than a leader is given: it looks on."""
    with Cluster(folder, mode=mode, recipients=4, seed=seed) as cluster:
        for name in ("node2", "node3"):
            cluster.nodes[name].wakes = False
        cluster.quiet_rounds(1)
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        for _ in range(2 * MISSED_PASSES):
            cluster.round()
        if any(voices != 1 for voices in cluster.voices):
            cluster.wrong.append(f"nodes that looked in each round: {cluster.voices}")
        cluster.relay.sickness = 0.0
        # It waits 2 minutes after the first attempt, and then twice as long each time.
        latency = cluster.rounds_until_told(8)
        return figures(cluster, [latency], latest=8)


def leader_lacks_petanotify_and_timers_are_slow(folder, mode, seed):
    """PetaSAN's leader does not run petanotify, and the others do so every five minutes."""
    with Cluster(folder, mode=mode, agents=4, recipients=4, seed=seed) as cluster:
        cluster.nodes["node1"].wakes = False
        latencies = []
        for _ in range(4):
            cluster.goes_on()
            for passes in (1, 2, 3):
                cluster.rounds += 4
                cluster.round()
                if not cluster.ledger.lost():
                    break
            latencies.append(passes)
        return figures(cluster, latencies)


def leader_is_forged(folder, mode, seed):
    """Somebody writes into the document that a node leads which lives and does not run petanotify."""
    with Cluster(folder, mode=mode, agents=4, recipients=4, seed=seed) as cluster:
        cluster.nodes["node4"].wakes = False
        cluster.begins()
        cluster.leader_becomes("node4")
        cluster.osd_fails()
        latency = cluster.rounds_until_told(LATEST_WITHOUT_TIMER)
        if "node4 led, but has made no run" not in (cluster.folder / LOG).read_text():
            cluster.wrong.append("nobody said that the leader makes no passes")
        cluster.quiet_rounds(2)
        return figures(cluster, [latency], latest=LATEST_WITHOUT_TIMER)


def leader_commits_nothing(folder, mode, seed):
    """The leader may not write any more, the others may: it mails on, and one of them takes over."""
    token = "5a1d6b2e-0f4c-4d8a-9b1e-7c3f2a6d8e90"
    with Cluster(folder, mode=mode, recipients=4, seed=seed, consul={"master_token": token}) as cluster:
        for node in cluster.nodes.values():
            node.environment["CONSUL_HTTP_TOKEN"] = token
        cluster.begins()
        speaker = cluster.holder()
        reads = cluster.consul.create_token(
            'key_prefix "" { policy = "read" } node_prefix "" { policy = "read" } '
            'agent_prefix "" { policy = "read" } session_prefix "" { policy = "read" }'
        )
        cluster.nodes[speaker].environment["CONSUL_HTTP_TOKEN"] = reads
        # What it tells the others can't know.
        cluster.ledger.two_voices = True
        cluster.osd_fails()
        latencies = [cluster.rounds_until_told(2)]
        for _ in range(LATEST_WITHOUT_TIMER):
            cluster.round()
        if cluster.holder() == speaker:
            cluster.wrong.append(f"{speaker} can't write, and still leads")
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(2))
        cluster.quiet_rounds(2)
        outcome = figures(cluster, latencies)
        outcome.strangers = 0
        return outcome


def power_returns_node_by_node(folder, mode, seed):
    """All machines lose power while an OSD is down and nobody knows; they come back one after the other."""
    with Cluster(folder, mode=mode, recipients=4, seed=seed) as cluster:
        cluster.begins()
        cluster.quiet_rounds(1)
        cluster.consul.kill_all()
        cluster.osd_fails()
        latencies = []
        for node in cluster.nodes.values():
            node.wakes = False
        for name, node in cluster.nodes.items():
            cluster.consul.restart(name)
            node.wakes = True
            if latencies:
                cluster.wait_until_led()
            else:
                latencies.append(cluster.rounds_until_told(2))
            cluster.round()
        cluster.is_whole_again()
        cluster.round()
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(2))
        cluster.round()
        cluster.quiet_rounds(2)
        return figures(cluster, latencies)


def own_node_is_blind(folder, mode, seed):
    """No monitor answers on the speaker's node: another one takes over."""
    with Cluster(folder, mode=mode, recipients=4, seed=seed) as cluster:
        cluster.begins()
        speaker = cluster.holder()
        cluster.are_blind(speaker)
        cluster.quiet_rounds(2)
        cluster.osd_fails()
        latencies = [cluster.rounds_until_told(LATEST_WITHOUT_SIGHT)]
        if mode == "consul" and cluster.holder() == speaker:
            cluster.wrong.append(f"{speaker} is blind and holds the lock")
        cluster.quiet_rounds(2)
        cluster.are_blind()
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(2))
        cluster.quiet_rounds(2)
        return figures(cluster, latencies, latest=LATEST_WITHOUT_SIGHT)


def own_node_cannot_mail(folder, mode, seed):
    """The speaker's node can't reach the mail server: another one takes over what waits."""
    with Cluster(folder, mode=mode, recipients=4, seed=seed) as cluster:
        cluster.begins()
        speaker = cluster.holder()
        # Nothing listens there.
        cluster.nodes[speaker].settings["smtp"]["port"] = 1
        cluster.osd_fails()
        cluster.quiet_rounds(2)
        latencies = [cluster.rounds_until_told(LATEST_WITHOUT_SIGHT)]
        cluster.quiet_rounds(2)
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(2))
        cluster.quiet_rounds(2)
        return figures(cluster, latencies, latest=LATEST_WITHOUT_SIGHT)


def commands_from_any_node(folder, mode, seed):
    """What waits, what is silenced and what is acknowledged is the same from every node."""
    with Cluster(folder, mode=mode, recipients=4, seed=seed) as cluster:
        cluster.begins()
        speaker = cluster.holder()
        others = [name for name in cluster.nodes if name != speaker]
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        cluster.round()
        cluster.round()
        lists = {name: queued(cluster, name) for name in cluster.nodes}
        if len(lists[speaker]) != 4 or any(found != lists[speaker] for found in lists.values()):
            cluster.wrong.append(f"the nodes know of different mails: {lists}")
        drop, dropped = next(iter(lists[speaker].items()))
        cluster.does(others[0], "queue", "drop", drop)
        cluster.does(others[1], "silence", "add", "--osd", "7", "--for", "1h")
        cluster.ledger.recipients.remove(dropped)
        cluster.relay.sickness = 0.0
        latencies = [cluster.rounds_until_told(2)]
        if any(mail.to == dropped for mail in cluster.relay.taken):
            cluster.wrong.append("a mail that was dropped on another node was sent")
        cluster.quiet_rounds(1)
        cluster.leader_is_replaced(others[0])
        cluster.quiet_rounds(1, others[0])
        cluster.osds_are_down(0, 7)
        cluster.quiet_rounds(2)
        return figures(cluster, latencies)


def queued(cluster, name):
    """What the node lists as waiting: ids and recipients."""
    messages = cluster.does(name, "queue", "list", "--json").json["messages"]
    return {message["id"]: message["to"] for message in messages}


def twenty_wake(folder, mode, seed):
    """Twenty nodes wake in the same second."""
    with Cluster(folder, mode=mode, agents=20, recipients=10, seed=seed, consul={"gossip": PATIENT_GOSSIP}) as cluster:
        cluster.osd_fails()
        latencies = [cluster.rounds_until_told(3)]
        for _ in range(5):
            cluster.goes_on()
            latencies.append(cluster.rounds_until_told(2))
            cluster.quiet_rounds(1)
        if any(voices > 1 for voices in cluster.voices):
            cluster.wrong.append(f"nodes that spoke in each round: {cluster.voices}")
        return figures(cluster, latencies, latest=LATEST_PASS + 1)


def upgraded_within_one_outage(folder, mode, seed):
    """All three nodes are upgraded from the last release while an OSD is down. The incident goes on."""
    chance = random.Random(seed)
    with Cluster(folder, mode=mode, seed=seed) as cluster:
        for node in cluster.nodes.values():
            node.program = built()
        cluster.begins()
        cluster.osd_fails()
        latencies = [cluster.rounds_until_told(4)]
        for name in chance.sample(list(cluster.nodes), len(cluster.nodes)):
            cluster.nodes[name].program = None
            cluster.log(f"=== {name} is upgraded")
            cluster.quiet_rounds(2)
        cluster.osd_fails()
        latencies.append(cluster.rounds_until_told(4))
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(4))
        cluster.quiet_rounds(2)
        if len(incidents := {mail.incident for mail in cluster.relay.taken}) != 1:
            cluster.wrong.append(f"one outage has the incidents {sorted(incidents)}")
        return figures(cluster, latencies)


def upgraded_during_an_acknowledged_outage(folder, mode, seed):
    """Clients are blocked, and the last release has taken the acknowledgement. The upgrade wakes nobody again."""
    chance = random.Random(seed)
    with Cluster(folder, mode=mode, seed=seed) as cluster:
        for node in cluster.nodes.values():
            node.program = built()
            node.settings["recipient"][0]["repeat"] = "2m"
            node.settings["recipient"].append({"address": "second@example.org", "after": "3m"})
        cluster.begins()
        cluster.do_failures_block = True
        cluster.osd_fails()
        latencies = [cluster.rounds_until_told(4)]
        if not all("Urgent: yes" in " ".join(mail.text.split()) for mail in cluster.relay.taken):
            cluster.wrong.append("the outage is not urgent")
        cluster.does("node2", "ack", "--why", "on my way")
        # Everybody hears who has taken over.
        cluster.round()
        for name in chance.sample(list(cluster.nodes), len(cluster.nodes)):
            cluster.nodes[name].program = None
            cluster.log(f"=== {name} is upgraded")
            cluster.quiet_rounds(4)
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(4))
        return figures(cluster, latencies)


def upgraded_with_the_leader_first(folder, mode, seed):
    """See upgraded_with_much_at_stake."""
    return upgraded_with_much_at_stake(folder, mode, seed, is_leader_first=True)


def upgraded_with_the_leader_last(folder, mode, seed):
    """See upgraded_with_much_at_stake."""
    return upgraded_with_much_at_stake(folder, mode, seed, is_leader_first=False)


def upgraded_with_much_at_stake(folder, mode, seed, *, is_leader_first):
    """The nodes are upgraded one after the other while clients are blocked. The last release has an open page, a silence,
    an acknowledgement and a queued mail. Each upgraded node adds a silence, so that the shared state has the new format."""
    with Cluster(folder, mode=mode, recipients=1, seed=seed) as cluster, Pager() as pager:
        for node in cluster.nodes.values():
            node.program = built()
            node.settings["recipient"].append(pager.recipient(folder))
        cluster.begins()
        cluster.do_failures_block = True
        first = cluster.osd_fails()
        latencies = [cluster.rounds_until_told(4)]
        leader = cluster.holder()
        followers = [name for name in cluster.nodes if name != leader]
        cluster.does(followers[0], "silence", "add", "--osd", "7", "--for", "9h", "--why", "of the last release")
        cluster.does(followers[1], "ack", "--why", "on my way")
        cluster.round()
        cluster.relay.sickness = 1.0
        cluster.osd_fails()
        for _ in range(2):
            cluster.round()
        if not queued(cluster, leader) or not pager.open_keys():
            cluster.wrong.append(f"before the upgrade, queued: {queued(cluster, leader)}, paged: {pager.events}")

        for number, name in enumerate([leader, *followers] if is_leader_first else [*followers, leader]):
            cluster.nodes[name].program = None
            cluster.log(f"=== {name} is upgraded")
            cluster.round()
            cluster.does(name, "silence", "add", "--osd", str(10 + number), "--for", "9h", "--why", f"of {name}")
            for _ in range(2):
                cluster.round()
        cluster.relay.sickness = 0.0
        # The queued mail waits for its next attempt.
        cluster.rounds_until_told(LONGEST_RETRY)
        for name in cluster.nodes:
            silences = cluster.does(name, "silence", "list").stdout
            reasons = ["of the last release", *(f"of {it}" for it in cluster.nodes)]
            cluster.wrong += [f"{name} has lost the silence {it}" for it in reasons if it not in silences]
            if "on my way" not in cluster.does(name, "status").stdout:
                cluster.wrong.append(f"{name} has lost the acknowledgement of {first}")
        cluster.all_osds_are_up()
        latencies.append(cluster.rounds_until_told(4))
        cluster.quiet_rounds(2)
        if pager.open_keys():
            cluster.wrong.append(f"pages stay open: {pager.open_keys()}, after {pager.events}")
        return figures(cluster, latencies, in_flight=1, notes=[f"events for PagerDuty: {len(pager.events)}"])


def upgraded_node_by_node(folder, mode, seed):
    """OSDs fail and come back before and after each node is upgraded from the last release. Then a follower goes back."""
    chance = random.Random(seed)
    with Cluster(folder, mode=mode, seed=seed) as cluster:
        for node in cluster.nodes.values():
            node.program = built()
        cluster.begins()
        latencies = []

        def go_on(steps):
            for _ in range(steps):
                cluster.goes_on()
                latencies.append(cluster.rounds_until_told(5))
                cluster.quiet_rounds(2)

        for name in chance.sample(list(cluster.nodes), len(cluster.nodes)):
            go_on(1)
            cluster.nodes[name].program = None
            cluster.log(f"=== {name} is upgraded")
            cluster.quiet_rounds(2)
        go_on(3)
        name = chance.choice([it for it in cluster.nodes if it != cluster.holder()])
        cluster.nodes[name].program = built()
        cluster.log(f"=== {name} goes back")
        cluster.quiet_rounds(2)
        go_on(4)
        # Two releases word the same failure in two ways, so mails are counted.
        mails, owed = len(cluster.relay.taken), len(latencies) * len(cluster.recipients)
        if mails != owed:
            cluster.wrong.append(f"{mails} mails about {len(latencies)} events, and not {owed}")
        return figures(cluster, latencies, latest=LATEST_PASS + 1)


def beside_a_later_release(folder, mode, seed):
    """A later release writes a document that these nodes cannot read: they send mail once its leader makes no more passes."""
    with Cluster(folder, mode=mode, recipients=4, seed=seed) as cluster:
        if mode == "petasan":
            # The others join after the leader's last pass, so it has not read that they exist.
            for name in cluster.nodes:
                cluster.quiet_rounds(1, name)
        else:
            cluster.begins()
        # This node is upgraded, and the test plays its part.
        cluster.nodes["node3"].wakes = False
        cluster.osd_fails()
        cluster.awaits_calls = True
        for beat in range(1, 5):
            later = {"version": 99, "leader": {"node": "node3", "beat": 1000 + beat}, "cluster": [beat]}
            if not cluster.share(later, cluster.index()):
                cluster.wrong.append("somebody else wrote into the document of a later release")
            cluster.quiet_rounds(1)
        latencies = [cluster.rounds_until_told(LATEST_WITHOUT_TIMER)]
        # Nobody can see there whether a node makes passes.
        cluster.share({"version": 100, "heads": ["node3"]}, cluster.index())
        unknown = cluster.index()
        for _ in range(3):
            cluster.goes_on()
            latencies.append(cluster.rounds_until_told(LATEST_PASS))
        cluster.quiet_rounds(2)
        if cluster.index() != unknown:
            cluster.wrong.append("the document of a later release was replaced")
        return figures(cluster, latencies, latest=LATEST_WITHOUT_TIMER)


# Their names, functions and modes, the longest first.
SCENARIOS = [
    (scenario, mode)
    for scenario, modes in [
        (upgraded_node_by_node, ["consul", "petasan"]),
        (upgraded_with_the_leader_first, ["consul", "petasan"]),
        (upgraded_with_the_leader_last, ["consul", "petasan"]),
        (upgraded_within_one_outage, ["consul", "petasan"]),
        (upgraded_during_an_acknowledged_outage, ["consul", "petasan"]),
        (beside_a_later_release, ["consul", "petasan"]),
        (speaker_is_killed, ["consul", "petasan"]),
        (leadership_moves, ["consul", "petasan"]),
        (twenty_wake, ["consul", "petasan"]),
        (quorum_is_lost, ["consul", "petasan"]),
        (speaker_without_quorum_is_cut_off, ["consul", "petasan"]),
        (speaker_with_quorum_is_cut_off, ["consul", "petasan"]),
        (consul_leader_dies, ["consul", "petasan"]),
        (timer_stops, ["consul", "petasan"]),
        (large_queue, ["consul", "petasan"]),
        (power_is_cut, ["consul", "petasan"]),
        (consul_is_restored, ["consul", "petasan"]),
        (only_the_leader_has_petanotify, ["petasan"]),
        (only_another_node_has_petanotify, ["petasan"]),
        (speaker_is_frozen, ["consul", "petasan"]),
        (machine_is_gone, ["consul", "petasan"]),
        (agent_is_dead, ["consul", "petasan"]),
        (own_node_is_blind, ["consul", "petasan"]),
        (own_node_cannot_mail, ["consul", "petasan"]),
        (commands_from_any_node, ["consul", "petasan"]),
        (write_is_refused, ["consul", "petasan"]),
        (write_is_too_large, ["consul", "petasan"]),
        (least_policy, ["consul", "petasan"]),
        (only_one_and_no_mail_server, ["consul", "petasan"]),
        (leader_lacks_petanotify_and_timers_are_slow, ["petasan"]),
        (leader_is_forged, ["consul"]),
        (leader_commits_nothing, ["consul"]),
        (power_returns_node_by_node, ["consul", "petasan"]),
        (alone, ["off"]),
    ]
    for mode in modes
]
