"""Stand-ins for Consul, a mail server and the receivers of webhooks, all on loopback ports."""

import base64
import email
import email.policy
import http.server
import json
import socketserver
import threading
import urllib.parse
from dataclasses import dataclass

from tests.system.parts.consul import ALIVE, FAILED

from .world import ISCSI_DISKS, NODES

HEARTBEAT = "/heartbeat"
PETASAN_SESSION = "7d0e1a52-0c0c-4a3e-9d6e-1b1a2c3d4e5f"

# Consul keeps 256 events.
EVENTS = 256


@dataclass
class Delivery:
    """A mail or a request that a recipient has accepted."""

    minute: int
    to: str
    # With names in lower case.
    headers: dict
    # The subject and the plain text of a mail, or the body of a request.
    body: str


class Servers:
    """Answers according to `world`, as seen from `node`."""

    def __init__(self):
        self.world, self.node = None, None
        self.reset()
        self._servers = [
            socketserver.ThreadingTCPServer(("127.0.0.1", 0), MailServer),
            http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver),
            http.server.ThreadingHTTPServer(("127.0.0.1", 0), Agent),
        ]
        for server in self._servers:
            server.parts, server.daemon_threads = self, True
            threading.Thread(target=server.serve_forever, daemon=True).start()
        self.mail_port, receiver_port, consul_port = (server.server_address[1] for server in self._servers)
        self.receiver_url, self.consul_url = (f"http://127.0.0.1:{port}" for port in (receiver_port, consul_port))

    def reset(self):
        self.deliveries, self.heartbeats = [], set()
        # The entries and events that petanotify has written to Consul.
        self.keys, self.events, self.index = {}, [], 1000

    def close(self):
        for server in self._servers:
            server.shutdown()
            server.server_close()


class MailServer(socketserver.StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        parts, names = self.server.parts, []
        if not parts.world.mail_server_works:
            return self._say("421 4.3.2 try again later")
        self._say("220 relay.example.org")
        while line := self.rfile.readline().decode():
            verb = line[:4].upper()
            if verb == "QUIT":
                return self._say("221 bye")
            if verb == "MAIL":
                names = []
            elif verb == "RCPT":
                name = line.partition("<")[2].partition("@")[0]
                if name in parts.world.unreachable:
                    self._say("452 4.2.2 mailbox full")
                    continue
                names.append(name)
            elif verb == "DATA":
                self._say("354 go on")
                headers, text = self._read_mail()
                parts.deliveries += [Delivery(parts.world.minute, name, headers, text) for name in names]
            self._say("250 ok")
        return None

    def _read_mail(self):
        lines = []
        while (line := self.rfile.readline()) not in (b".\r\n", b""):
            lines.append(line.removeprefix(b"."))
        mail = email.message_from_bytes(b"".join(lines), policy=email.policy.default)
        text = mail.get_body(("plain",)).get_content().replace("\r\n", "\n")
        return {name.lower(): value for name, value in mail.raw_items()}, f"{mail['Subject']}\n\n{text}"

    def _say(self, line):
        self.wfile.write(f"{line}\r\n".encode())


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    # Headers and body in one segment: else Nagle's algorithm waits for an acknowledgement between them.
    wbufsize = -1

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, answer, headers = self.answer(self.server.parts, body)
        answer = (answer if isinstance(answer, str) else json.dumps(answer)).encode()
        self.send_response(status)
        for name, value in {"Content-Length": len(answer), **headers}.items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(answer)

    do_POST = do_PUT = do_DELETE = do_GET

    def log_message(self, *_):
        pass


class Receiver(Handler):
    """The first part of the path is the recipient's name."""

    def answer(self, parts, body):
        if self.path == HEARTBEAT:
            parts.heartbeats.add(parts.world.minute)
        name = self.path.split("/")[1]
        recipient = next((it for it in parts.world.recipients if it.name == name), None)
        if name in parts.world.unreachable:
            return 503, "try again later", {}
        if not recipient or not body:
            return 200, "ok", {}
        headers = {name.lower(): value for name, value in self.headers.items()}
        parts.deliveries.append(Delivery(parts.world.minute, name, headers, body.decode()))
        return 200, recipient.answer, {}


class Agent(Handler):
    def answer(self, parts, body):
        world = parts.world
        headers = {
            "X-Consul-KnownLeader": json.dumps(world.has_leader),
            "X-Consul-LastContact": 0,
            "X-Consul-Index": parts.index,
        }
        return *self._answer(parts, world, body), headers

    def _answer(self, parts, world, body):
        path, _, query = urllib.parse.unquote(self.path).partition("?")
        if not world.consul_answers:
            return 500, "the agent is shutting down"
        if path == "/v1/agent/members":
            return 200, _members(world)
        if path == "/v1/agent/self":
            return 200, {"Config": {"Datacenter": "petasan", "NodeName": parts.node}, "Member": {"Name": parts.node}}
        if path == "/v1/status/leader":
            return 200, json.dumps("127.0.0.1:8300" if world.has_leader else "")
        if path.startswith("/v1/event/fire/"):
            event = {"ID": str(len(parts.events)), "Name": path.rpartition("/")[2], "Payload": _encoded(body)}
            parts.events.append(event)
            return 200, event
        if path == "/v1/event/list":
            return 200, [it for it in parts.events[-EVENTS:] if query in ("", f"name={it['Name']}")]
        if not world.has_leader and "stale" not in query:
            return 500, "No cluster leader"
        if path.startswith("/v1/session/info/"):
            return 200, [{"ID": PETASAN_SESSION, "Node": _petasan_leader(world)}]
        if path == "/v1/txn":
            return _transact(parts, [step["KV"] for step in json.loads(body)])
        if path.startswith("/v1/kv/") and self.command == "GET":
            wanted = path.removeprefix("/v1/kv/")
            entries = sorted((_petasan_keys(world) | parts.keys).items())
            found = [it for key, it in entries if key == wanted or ("recurse" in query and key.startswith(wanted))]
            return (200, found) if found else (404, "")
        return 404, ""


def _transact(parts, steps):
    for number, step in enumerate(steps):
        index = parts.keys.get(step["Key"], {}).get("ModifyIndex", 0)
        if step["Verb"] in ("cas", "delete-cas", "check-index") and step.get("Index", 0) != index:
            return 409, {"Errors": [{"OpIndex": number, "What": "index is stale"}]}
    parts.index += 1
    for step in steps:
        if step["Verb"] in ("set", "cas"):
            parts.keys[step["Key"]] = _entry(step["Key"], b"", parts.index) | {"Value": step.get("Value")}
        elif step["Verb"] in ("delete", "delete-cas"):
            parts.keys.pop(step["Key"], None)
    return 200, {"Results": [{"KV": parts.keys[it["Key"]]} for it in steps if it["Key"] in parts.keys]}


def _members(world):
    return [
        {
            "Name": node,
            "Addr": "127.0.0.1",
            "Port": 8301,
            "Status": FAILED if node in world.nodes_down | world.agents_down else ALIVE,
            "Tags": {"dc": "petasan", "role": "consul" if node in NODES[:3] else "node"},
        }
        for node in NODES
    ]


def _petasan_leader(world):
    return next(node for node in [world.petasan_leader, *NODES] if node not in world.nodes_down)


def _petasan_keys(world):
    entries = [_entry(f"PetaSAN/Nodes/{node}", json.dumps({"name": node}).encode()) for node in NODES]
    servers = [node for node in NODES if node not in world.nodes_down][:2]
    for disk in ISCSI_DISKS:
        entries.append(_entry(f"PetaSAN/Disks/{disk}", b"disk"))
        lock = {} if disk in world.unserved_disks else {"Session": "3c1f8f9e-0c0c-4a3e-9d6e-1b1a2c3d4e5f"}
        entries += [_entry(f"PetaSAN/Disks/{disk}/{n}", node.encode()) | lock for n, node in enumerate(servers, 1)]
    if world.petasan_leader:
        entries.append(_entry("PetaSAN/Services/ClusterLeader", b"") | {"Session": PETASAN_SESSION})
    for job, minute in world.failed_jobs.items():
        value = json.dumps({"job_name": job, "node_name": "backup", "destination_cluster_name": "dr-site"})
        entries.append(_entry(f"PetaSAN/Replication/Failed_Jobs/{job[3:]}", value.encode(), minute))
    return {entry["Key"]: entry for entry in entries}


def _entry(key, value, index=1):
    return {"Key": key, "Value": _encoded(value), "Flags": 0, "LockIndex": 0, "CreateIndex": 1, "ModifyIndex": index}


def _encoded(value):
    return base64.b64encode(value).decode()
