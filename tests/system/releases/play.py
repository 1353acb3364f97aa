"""Plays a story through one program, and records everything that somebody outside can see."""

import json
import os
import shutil
import subprocess
import time
from dataclasses import dataclass, field
from datetime import timedelta
from pathlib import Path

from tests.system.parts.ceph_standin import CephStandIn, compact
from tests.system.parts.petanotify import RUN_LIMIT_S, Run, to_toml

from .recipients import EVERYBODY, KEY_FILE
from .servers import HEARTBEAT, Servers
from .world import NO_MONITOR, NODES, World, ceph_answers, time_of

FAKE_TIME = next(Path("/usr/lib").glob("*/faketime/libfaketime.so.1"), None)

# petanotify notices a jump of the clock by the uptime, which libfaketime cannot change for it.
TIME_NAMESPACE = ["unshare", *(["--map-root-user"] if os.geteuid() else []), "--time"]
UPTIME_S = 1_000_000


@dataclass
class Record:
    # Each Run by its minute, its node and its command. The minute of a value that is only read is None.
    runs: dict = field(default_factory=dict)
    deliveries: list = field(default_factory=list)
    # The minutes with a heartbeat.
    heartbeats: set = field(default_factory=set)
    metrics: list = field(default_factory=list)


class Stage:
    """The folder and the servers in which both programs play one story, one after the other."""

    def __init__(self, folder, library_folder):
        self._folder, self._library_folder = folder, library_folder
        self._servers = Servers()
        # By minute. The second program gets the same ones.
        self._answers = {}
        self._clear()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._servers.close()
        shutil.rmtree(self._folder)

    def _clear(self, has_library=False):
        shutil.rmtree(self._folder, ignore_errors=True)
        for name in NODES:
            (self._folder / name).mkdir(parents=True)
        (self._folder / KEY_FILE).touch(0o600)
        (self._folder / KEY_FILE).write_text("k" * 32)
        self._ceph = CephStandIn(self._folder / "ceph", has_library=has_library)
        self._servers.reset()

    def accepts(self, program, settings, recipients):
        """Returns whether the program finds no error in these settings and recipients."""
        return self._show(program, settings, recipients).status == 0

    def _show(self, program, settings, recipients):
        world = self._servers.world = World(0, settings, recipients or EVERYBODY[:1])
        self._configure(world, self._connections() | {"checks.nodes.enabled": False})
        return self._run(program, world, NODES[0], 0, ("config", "show"))

    def play(self, program, story):
        self._clear(story.has_library)
        record = Record()
        common = self._connections() | {"checks.nodes.enabled": story.has_consul}
        common["ha.mode"] = "consul" if len(story.nodes) > 1 else "off"
        if story.has_library:
            del common["ceph.command"]
        # The figures of the stand-in never change, so there is nothing to wait for.
        common["ceph.settle_timeout"] = "off"
        for key, value in story.values:
            record.runs[None, NODES[0], f"config show with {key} = {value!r}"] = self._show(program, {key: value}, [])
        for minute in sorted(story.minutes):
            world = self._servers.world = story.world(minute)
            self._configure(world, common)
            self._answer(world)
            for second, (node, arguments) in enumerate(_commands(story, world)):
                result = self._run(program, world, node, second, arguments)
                record.runs[minute, node, " ".join(arguments)] = result
            if minute in story.looks and (self._folder / "petanotify.prom").exists():
                record.metrics.append((self._folder / "petanotify.prom").read_text())
        record.deliveries, record.heartbeats = self._servers.deliveries, self._servers.heartbeats
        return record

    def _connections(self):
        return {
            "ceph.command": [str(self._ceph.command)],
            "consul.address": self._servers.consul_url,
            "smtp.host": "127.0.0.1",
            "smtp.port": self._servers.mail_port,
            "smtp.security": "none",
            "smtp.from": "storage@example.org",
            "metrics.textfile": "petanotify.prom",
            "heartbeat.url": self._servers.receiver_url + HEARTBEAT,
        }

    def _configure(self, world, common):
        tables = {}
        for key, value in (common | world.settings).items():
            table, _, name = key.rpartition(".")
            tables.setdefault(table, {})[name] = value
        tables["recipient"] = [it.table(self._servers.receiver_url) for it in world.recipients]
        (self._folder / world.config_file).write_text(to_toml(tables))

    def _answer(self, world):
        if world.minute not in self._answers:
            self._answers[world.minute] = {question: compact(it) for question, it in ceph_answers(world).items()}
        self._ceph.answer(
            self._answers[world.minute],
            error=world.ceph_error,
            errors_on=dict.fromkeys(world.cut_off, NO_MONITOR),
            library_hangs=world.library_hangs,
        )

    def _run(self, program, world, node, second, arguments):
        self._servers.node = node
        now = time_of(world.minute) + timedelta(seconds=second)
        environment = {
            "PATH": f"{self._ceph.folder}:{os.defpath}",
            "HOME": self._folder,
            "TZ": "UTC",
            "NODE": node,
            "STATE_DIRECTORY": self._folder / node,
            "RUNTIME_DIRECTORY": self._folder / node,
            "LD_LIBRARY_PATH": self._library_folder,
            "LIBRADOS_FOLDER": self._ceph.library_folder,
            # The clock stands still, so that a busy machine cannot move a check across a delay.
            "FAKETIME": f"{now:%Y-%m-%d %H:%M:%S}",
            "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        }
        uptime = UPTIME_S + 60 * world.minute - int(time.clock_gettime(time.CLOCK_BOOTTIME))
        # Not for `unshare`: libfaketime leaves two files in /dev/shm if its first process becomes another program.
        command = [*TIME_NAMESPACE, f"--boottime={uptime}", "env", f"LD_PRELOAD={FAKE_TIME}"]
        command += [program, "--config", self._folder / world.config_file]
        result = subprocess.run(
            [*command, *arguments],
            check=False,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            env=environment,
            timeout=RUN_LIMIT_S,
        )
        return Run(arguments, result)


def _commands(story, world):
    """Returns the node and the arguments of each command of this minute."""
    # A single node stands for a machine outside the cluster, so it survives.
    nodes = [node for node in story.nodes if node not in world.nodes_down] or story.nodes
    commands = [(nodes[0], (*arguments, "--json")) for minute, arguments in story.commands if minute == world.minute]
    commands += [(node, ("check", "--json")) for node in (nodes[:1] if world.is_other_cluster else nodes)]
    if world.minute in story.looks:
        commands += [(nodes[0], ("status", "--json")), (nodes[0], ("status", "--nagios"))]
    if world.minute == max(story.minutes):
        commands += [(nodes[0], (*arguments, "--json")) for arguments in story.reports]
    return commands


def document(text):
    """Returns the JSON object in the text, or an empty one."""
    try:
        value = json.loads(text)
    except ValueError:
        return {}
    return value if isinstance(value, dict) else {}
