"""A cluster of any size: the stand-in for Ceph, and one for Consul that is made of recorded answers."""

import base64
import copy
import http.server
import json
import threading
import uuid

from tests.system.parts import FIXTURES
from tests.system.parts.ceph_standin import CephStandIn, all_answers, basic_answers, compact, node_name, spread
from tests.system.parts.consul import ALIVE, FAILED


def recorded(name):
    return json.loads((FIXTURES / "consul" / name).read_text())


def address(number):
    """A node's address in the network 10.0.0.0/8."""
    return f"10.{number >> 16 & 255}.{number >> 8 & 255}.{number & 255}"


def members(nodes, failed):
    """The answer to `/v1/agent/members`: three servers and clients, the last ones failed."""
    known = recorded("members.all-alive.json")
    server = next(member for member in known if member["Tags"]["role"] == "consul")
    client = next(member for member in known if member["Tags"]["role"] == "node")
    answer = []
    for number in range(nodes):
        member = copy.deepcopy(server if number < 3 else client)
        member.update(
            Name=node_name(number),
            Addr=address(number),
            Status=FAILED if number >= nodes - failed else ALIVE,
        )
        member["Tags"]["id"] = str(uuid.UUID(int=number))
        answer.append(member)
    return compact(answer)


def node_keys(nodes):
    """The answer to `/v1/kv/PetaSAN/Nodes/?recurse`, the values with every field that PetaSAN writes."""
    entry = recorded("kv-nodes.json")[0]
    answer = []
    for number in range(nodes):
        value = {
            "backend_1_ip": address(number),
            "backend_2_ip": address(number),
            "is_backup": False,
            "is_iscsi": True,
            "is_management": number < 3,
            "is_storage": True,
            "management_ip": address(number),
            "name": node_name(number),
        }
        encoded = base64.b64encode(json.dumps(value).encode()).decode()
        answer.append({**entry, "Key": f"PetaSAN/Nodes/{value['name']}", "Value": encoded})
    return compact(answer)


class Cluster:
    """A `ceph` and a Consul agent that give these answers until the next ones are set."""

    def __init__(self, folder):
        self.ceph = CephStandIn(folder)
        self.answers = {}
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self._handler())
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def become(self, *, hosts, osds_per_host, nodes, osds_down=0, nodes_down=0, causes=None, **more):
        """Sets all answers to those of such a cluster. Without `causes`, Ceph answers only the basic questions.
        `more` is for `all_answers`."""
        layout = hosts, osds_per_host, spread(hosts, osds_per_host, osds_down)
        self.ceph.answer(all_answers(*layout, causes, **more) if causes else basic_answers(*layout))
        self.answers = {
            "/v1/agent/members": members(nodes, nodes_down).encode(),
            "/v1/kv/PetaSAN/Nodes/?recurse": node_keys(nodes).encode(),
        }

    def settings(self, relay_port):
        """The configuration that asks these and mails to a server on this port."""
        return {
            "cluster": {"name": "prod"},
            "ceph": self.ceph.settings(),
            "consul": {"address": f"http://127.0.0.1:{self.server.server_port}"},
            "smtp": {
                "host": "127.0.0.1",
                "port": relay_port,
                "security": "none",
                "from": "PetaSAN <storage@example.org>",
            },
            "recipient": [{"address": "ops@example.org"}],
        }

    def _handler(self):
        cluster = self

        class Agent(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            # Headers and body in one segment: else Nagle's algorithm waits for an acknowledgement between them.
            wbufsize = -1

            def do_GET(self):
                body = cluster.answers.get(self.path, b"")
                self.send_response(200 if body else 404)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                self.wfile.write(body)

            def log_message(self, *_):
                pass

        return Agent
