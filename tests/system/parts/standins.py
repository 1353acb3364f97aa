"""Stand-ins of any size for Ceph and Consul, made of answers that real ones gave."""

import base64
import copy
import http.server
import json
import threading
import uuid

from . import REPOSITORY
from .outage import OSD_BYTES, Cause, Outage

FIXTURES = REPOSITORY / "tests/fixtures"
RELEASE = FIXTURES / "ceph" / "20.2.4"

# What real clusters weigh an OSD of 8 TB with; the recorded ones are tiny.
CRUSH_WEIGHT = 7.277589797973633

# serf.MemberStatus
ALIVE, FAILED = 1, 4

# The file with the answer to each question.
QUESTIONS = {
    "status": "status",
    "osd tree": "tree",
    "osd dump": "osd-dump",
    "osd crush dump": "crush-dump",
    "pg dump pgs_brief": "groups",
    "log last 10000 info cluster": "log",
    "crash ls-new": "crashes",
    "device ls": "devices",
    "health detail": "health",
    "osd df": "osd-df",
    "df": "df",
    "node ls": "nodes",
    "quorum_status": "quorum",
    "mgr dump": "managers",
    "fs dump": "file-systems",
}


def recorded(path):
    """A recorded answer."""
    return json.loads(path.read_text())


def compact(document):
    """As Ceph prints it and Consul sends it: without blanks."""
    return json.dumps(document, separators=(",", ":"))


def osd_tree(hosts, osds_per_host, down):
    """The answer to `ceph osd tree`: so many OSDs are down, the first ones of each host in turn."""
    entries = recorded(RELEASE / "osd-tree.device-classes.json")["nodes"]
    root, host, osd = (next(entry for entry in entries if entry["type"] == kind) for kind in ("root", "host", "osd"))
    nodes = [{**root, "children": [-2 - number for number in range(hosts)]}]
    for number in range(hosts):
        ids = range(number * osds_per_host, (number + 1) * osds_per_host)
        nodes.append({**host, "id": -2 - number, "name": node_name(number), "children": list(ids)[::-1]})
        for place, osd_id in enumerate(ids):
            nodes.append(
                {
                    **osd,
                    "id": osd_id,
                    "name": f"osd.{osd_id}",
                    "device_class": "hdd",
                    "crush_weight": CRUSH_WEIGHT,
                    "status": "down" if place * hosts + number < down else "up",
                }
            )
    return "\n" + compact({"nodes": nodes, "stray": []}) + "\n"


def status(osds, down):
    """The answer to `ceph status` of a cluster that is half full."""
    answer = recorded(RELEASE / f"status.{'two-osds-down' if down else 'healthy'}.json")
    answer["osdmap"].update(num_osds=osds, num_up_osds=osds - down, num_in_osds=osds)
    total = osds * OSD_BYTES
    answer["pgmap"].update(bytes_total=total, bytes_used=total // 2, bytes_avail=total - total // 2)
    # The recorded clusters had one copy of everything, so their clients lost data.
    group = "active+undersized+degraded" if down else "active+clean"
    answer["pgmap"]["pgs_by_state"] = [{"state_name": group, "count": answer["pgmap"]["num_pgs"]}]
    return "\n" + compact(answer) + "\n"


def node_name(number):
    """A node's name in Ceph and Consul."""
    return f"storage-{number + 1:04}"


def address(number):
    """A node's address in the network 10.0.0.0/8."""
    return f"10.{number >> 16 & 255}.{number >> 8 & 255}.{number & 255}"


def members(nodes, failed):
    """The answer to `/v1/agent/members`: three servers and clients, the last ones failed."""
    known = recorded(FIXTURES / "consul" / "members.all-alive.json")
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
    entry = recorded(FIXTURES / "consul" / "kv-nodes.json")[0]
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
        self.folder = folder
        folder.mkdir()
        self.script = folder / "ceph"
        self.script.write_text(
            f'#!/bin/sh\ncase "$*" in *"osd tree"*) exec /bin/cat {folder}/tree ;; esac\n'
            f"exec /bin/cat {folder}/status\n"
        )
        self.script.chmod(0o755)
        self.answers = {}
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), self._handler())
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def become(self, *, hosts, osds_per_host, nodes, osds_down=0, nodes_down=0):
        """Sets all answers to those of such a cluster and returns them."""
        osds = hosts * osds_per_host
        answers = {
            "status": status(osds, osds_down),
            "tree": osd_tree(hosts, osds_per_host, osds_down),
            "/v1/agent/members": members(nodes, nodes_down),
            "/v1/kv/PetaSAN/Nodes/?recurse": node_keys(nodes),
        }
        for name in ("status", "tree"):
            (self.folder / name).write_text(answers[name])
        self.answers = {path: answer.encode() for path, answer in answers.items()}
        return list(answers.values())

    def settings(self, relay_port):
        """The configuration that asks these and mails to a server on this port."""
        return {
            "cluster": {"name": "prod"},
            "ceph": {"command": [str(self.script)], "settle_timeout": "off"},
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


class ExplainingCluster(Cluster):
    """Its `ceph` also answers the questions that follow a failure, refuses unknown ones, and notes what it is asked."""

    def __init__(self, folder):
        super().__init__(folder)
        self._asked = folder / "asked"
        self._asked.touch()
        self.script.write_text(
            f"""#!/bin/sh
cd {folder}
words=" $* "
words=${{words% --format json }}
case "$words" in
*" osd metadata "*) answer=metadata/${{words##* }} ;;
*" device query-daemon-health-metrics "*) answer=smart ;;
"""
            + "".join(f'*" {question}"*) answer={name} ;;\n' for question, name in QUESTIONS.items())
            + """*) echo "the stand-in has no answer to $*" >&2; echo refused >>asked; exit 22 ;;
esac
echo "$answer" >>asked
exec /bin/cat "$answer"
"""
        )
        (folder / "metadata").mkdir()
        (folder / "smart").write_text("{}\n")
        (folder / "refused").write_text("{}\n")

    def become(self, *, hosts, osds_per_host, nodes, osds_down=0, nodes_down=0, causes=tuple(Cause)):
        """The OSDs that are down have these causes in turn."""
        size = {"hosts": hosts, "osds_per_host": osds_per_host, "nodes": nodes}
        super().become(**size, osds_down=osds_down, nodes_down=nodes_down)
        outage = Outage(json.loads((self.folder / "tree").read_text()), causes)
        documents = {
            "status": outage.status(json.loads((self.folder / "status").read_text())),
            "df": outage.df(),
            "osd-dump": outage.osd_dump(),
            "crush-dump": outage.crush_dump(),
            "groups": {"pg_ready": True, "pg_stats": outage.groups},
            "log": outage.log(),
            "crashes": outage.crashes(),
            "devices": outage.devices(),
            "health": outage.health(),
            "osd-df": outage.osd_df(),
            "nodes": outage.node_ls(),
            "quorum": {"monmap": {"mons": [{"name": node_name(number)} for number in range(3)]}},
            "managers": {"active_name": node_name(0), "standbys": [{"name": node_name(1)}]},
            "file-systems": {"standbys": [], "filesystems": []},
        }
        documents |= {f"metadata/{osd}": outage.metadata(osd) for osd in outage.causes}
        for name, document in documents.items():
            (self.folder / name).write_text(compact(document) + "\n")

    def take_answers(self):
        """The file of each answer that `ceph` has given since the last call."""
        names = self._asked.read_text().split()
        self._asked.write_text("")
        return [self.folder / name for name in names]
