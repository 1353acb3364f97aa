"""Real servers that take webhooks or pass them on: ntfy, the Matrix homeserver Synapse, and the proxy Squid."""

import json
import os
import re
import subprocess
import sys
import urllib.error
import urllib.request
from pathlib import Path

from . import REPOSITORY
from .processes import Daemon, PartFailed, answers, free_ports, run, wait_until

PARTS = Path(os.environ.get("CARGO_TARGET_DIR", REPOSITORY / "target")) / "real-parts"


def installed(path):
    if not Path(path).exists():
        raise PartFailed(f"there is no {path}: run tests/system/install")
    return path


def ask(url, *, method="GET", document=None, token=None):
    """The body of the answer."""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    body = None if document is None else json.dumps(document).encode()
    request = urllib.request.Request(url, data=body, method=method, headers=headers)
    try:
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60) as response:
            return response.read().decode()
    except urllib.error.HTTPError as error:
        raise PartFailed(f"{method} {url}: {error.code} {error.read().decode(errors='replace')}") from error


class Server:
    """One daemon on a port of its own."""

    def __init__(self, folder):
        self.folder = folder
        (self.port,) = free_ports(1)
        self.url = f"http://127.0.0.1:{self.port}"
        self._daemon = None

    def command(self):
        """Writes the configuration, and returns the command that starts the daemon and its environment."""
        raise NotImplementedError

    def __enter__(self):
        self.folder.mkdir()
        command, environment = self.command()
        self._daemon = Daemon(type(self).__name__, command, self.folder / "log", environment)

        def listens():
            self._daemon.check()
            return answers("127.0.0.1", self.port)

        wait_until(listens, f"{self._daemon.name} to listen", log=self._daemon.log)
        return self

    def __exit__(self, *_):
        self._daemon.kill()


class Ntfy(Server):
    """Everybody may use every topic but `closed`. One address may send `burst` requests."""

    def __init__(self, folder, *, burst=1000):
        super().__init__(folder)
        self.burst = burst

    def command(self):
        ntfy, config = installed(PARTS / "ntfy"), self.folder / "server.yml"
        settings = {
            "listen-http": f"127.0.0.1:{self.port}",
            "auth-file": str(self.folder / "users.db"),
            "visitor-request-limit-burst": self.burst,
            "visitor-request-limit-replenish": "1h",
        }
        config.write_text(json.dumps(settings))
        (self.folder / "users.db").touch()
        run([ntfy, "access", "--config", config, "everyone", "closed", "deny"])
        return [ntfy, "serve", "--config", config], None

    def administer(self, command, *words):
        """Runs a command of ntfy, such as `access` or `user add`, and returns all that it prints."""
        line = [PARTS / "ntfy", command, "--config", self.folder / "server.yml", *words]
        environment = {**os.environ, "NTFY_PASSWORD": "only for tests"}
        done = subprocess.run(line, env=environment, capture_output=True, text=True, check=True, timeout=60)
        return done.stdout + done.stderr

    def add_user(self, name):
        """Returns the user's token."""
        self.administer("user", "add", name)
        return re.search(r"tk_\w+", self.administer("token", "add", name))[0]

    def messages(self, topic, token=None):
        return [json.loads(line) for line in ask(f"{self.url}/{topic}/json?poll=1", token=token).splitlines()]

    def tap(self, action):
        """Does what the app does for the button of a message."""
        request = urllib.request.Request(action["url"], data=action["body"].encode(), method=action["method"])
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=60).close()

    def kill(self):
        self._daemon.kill()


class Synapse(Server):
    """Anybody may register. A user may send `BURST` events, and then one in 100 s."""

    BURST = 8

    def command(self):
        environment = {**os.environ, "PYTHONPATH": str(installed(PARTS / "synapse"))}
        config = self.folder / "homeserver.yaml"
        listener = {"port": self.port, "bind_addresses": ["127.0.0.1"], "type": "http"}
        settings = {
            "server_name": "example.org",
            "report_stats": False,
            "listeners": [{**listener, "resources": [{"names": ["client"]}]}],
            "database": {"name": "sqlite3", "args": {"database": ":memory:"}},
            "media_store_path": str(self.folder / "media"),
            "signing_key_path": str(self.folder / "signing.key"),
            "macaroon_secret_key": "only for tests",
            "trusted_key_servers": [],
            "enable_registration": True,
            "enable_registration_without_verification": True,
            "bcrypt_rounds": 4,
            "rc_registration": {"per_second": 100, "burst_count": 100},
            "rc_message": {"per_second": 0.01, "burst_count": self.BURST},
        }
        config.write_text(json.dumps(settings))
        return [sys.executable, "-m", "synapse.app.homeserver", "--config-path", config], environment

    def new_room(self, user):
        """Registers a user with a room. Returns the user's token and the URL of the room."""
        api = f"{self.url}/_matrix/client/v3"
        account = {"username": user, "password": "only for tests", "auth": {"type": "m.login.dummy"}}
        token = json.loads(ask(f"{api}/register", method="POST", document=account))["access_token"]
        room = json.loads(ask(f"{api}/createRoom", method="POST", document={}, token=token))["room_id"]
        return token, f"{api}/rooms/{room}"

    @staticmethod
    def messages(token, room):
        events = json.loads(ask(f"{room}/messages?dir=f&limit=100", token=token))["chunk"]
        return [event["content"] for event in events if event["type"] == "m.room.message"]


class Squid(Server):
    """It has Debian's rule for tunnels, and knows `HOST` as this machine. It denies `DENIED`."""

    HOST, DENIED = "ntfy.example.org", "denied.example.org"

    def command(self):
        hosts, config = self.folder / "hosts", self.folder / "squid.conf"
        hosts.write_text(f"127.0.0.1 {self.HOST} {self.DENIED}\n")
        lines = [
            f"http_port 127.0.0.1:{self.port}",
            f"hosts_file {hosts}",
            "acl SSL_ports port 443",
            f"acl denied dstdomain {self.DENIED}",
            "http_access deny CONNECT !SSL_ports",
            "http_access deny denied",
            "http_access allow localhost",
            "dns_nameservers 127.0.0.1",
            "visible_hostname proxy.example.org",
            "pinger_enable off",
            "pid_filename none",
            "access_log none",
            "cache_log /dev/null",
        ]
        config.write_text("\n".join(lines) + "\n")
        # Squid reads the names only after it has become another user.
        for folder in (self.folder, self.folder.parent):
            folder.chmod(0o711)
        hosts.chmod(0o644)
        return [installed("/usr/sbin/squid"), "-N", "-d", "1", "-n", f"test{self.port}", "-f", config], None
