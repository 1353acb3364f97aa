"""petanotify on the hosts, set up with the commands of the guide, and the mail server that it sends to."""

import email
import email.policy
import json
import os
import re
import shutil
import socketserver
import threading

from tests.system.cephadm.cluster import OWN_ADDRESS
from tests.system.parts.docs import blocks
from tests.system.parts.processes import wait_until

GUIDE = "man/setup-ceph.md"
CONFIG = "/etc/petanotify/petanotify.toml"
# OSDs report every 5 s, and a pass that waits for Ceph's figures takes up to 15 s.
PASS_S = 15


def from_guide(language, words):
    """The first block of the guide that has these words."""
    return next(it for it in blocks(GUIDE, language) if words in it)


class Watcher:
    """petanotify on one host, under its own timer."""

    def __init__(self, host, standby_for=None):
        self.host = host
        server, _ = from_guide("toml", "[smtp]").split("[[recipient]]")
        self.config = server.replace('"localhost"', f'"{OWN_ADDRESS}"') + from_guide("toml", "remind_every")
        if standby_for:
            self.config += from_guide("toml", "standby_for").replace("node1", standby_for)

    def install(self, deb):
        # A cluster that was kept has an earlier build.
        self.host.shell("dpkg --purge petanotify")
        shutil.copy(deb, self.host.path("/tmp/petanotify.deb"))
        self.host.shell("apt-get install --yes /tmp/petanotify.deb")
        self.set_interval(PASS_S)
        self.host.run("sh", "-ec", from_guide("sh", "ceph auth get-or-create"))
        self.config = self.host.path(CONFIG).read_text() + self.config
        self.configure()
        self.host.run("sh", "-ec", from_guide("sh", "petanotify test-mail"))

    def set_interval(self, seconds):
        timer = f"[Timer]\nOnBootSec=\nOnBootSec={seconds}s\nOnUnitActiveSec={seconds}s\n"
        self.host.write("/etc/systemd/system/petanotify.timer.d/interval.conf", timer)
        self.host.shell("systemctl daemon-reload")

    def configure(self, **notify):
        """Writes the guide's settings, and these settings of the section [notify]."""
        lines = [f"{name} = {json.dumps(value)}\n" for name, value in notify.items()]
        section = "\n[notify]\n"
        self.host.path(CONFIG).write_text(self.config.replace(section, "".join([section, *lines])))

    def withhold_admin_key(self):
        example = "/usr/share/doc/petanotify/examples/own-key-only.conf"
        self.host.shell(f"install -D -m 644 -t /etc/systemd/system/petanotify.service.d {example}")
        self.host.shell("systemctl daemon-reload")

    def start(self):
        """Returns after one pass. The timer counts its interval from that pass."""
        self.host.shell("systemctl start petanotify.service petanotify.timer")

    def stop(self):
        self.host.shell("systemctl stop petanotify.timer petanotify.service")

    def start_anew(self, **notify):
        """Starts without a state. Otherwise a failure within an hour of the last would be held for 10 minutes."""
        self.host.shell("rm -rf /var/lib/petanotify/* /run/petanotify/*")
        self.configure(**notify)
        self.start()

    def ask(self, words):
        return self.host.shell(f"petanotify {words}", check=False).stdout

    def status(self):
        return json.loads(self.ask("status --json 2>/dev/null"))

    def wait_for_passes(self, number):
        """Waits until so many further passes have saved their result."""
        seen = set()

        def are_over():
            seen.add(str(self.status()["last_pass"]))
            return len(seen) > number

        wait_until(are_over, f"{number} passes on {self.host.name}", limit=60 * (number + 1))


class Mail:
    def __init__(self, raw):
        mail = email.message_from_bytes(raw, policy=email.policy.default)
        self.subject = str(mail["Subject"])
        self.body = mail.get_body(("plain",)).get_content().replace("\r\n", "\n")
        self.wakes = mail["X-Priority"] == "1"
        self.sender = next(iter(re.findall(r"sent by (\w+)", self.body)), None)
        # Without line breaks, for searches.
        self.words = " ".join(f"{self.subject} {self.body}".split())

    def __str__(self):
        return f"Subject: {self.subject}\n" + ("X-Priority: 1\n" if self.wakes else "") + f"\n{self.body}"


class MailServer(socketserver.ThreadingTCPServer):
    """Takes every mail. It runs outside the hosts, so it survives their restarts."""

    allow_reuse_address = daemon_threads = True

    def __init__(self):
        super().__init__((OWN_ADDRESS, 25), Dialogue)
        self.mails = []
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Dialogue(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 mail.example.org\r\n")
        for line in self.rfile:
            verb = line[:4].upper()
            if verb == b"DATA":
                self.wfile.write(b"354 go ahead\r\n")
                if not self.take_mail():
                    return
            self.wfile.write(b"221 bye\r\n" if verb == b"QUIT" else b"250 ok\r\n")

    def take_mail(self):
        """Returns whether the mail was complete."""
        lines = []
        for line in self.rfile:
            if line == b".\r\n":
                mail = Mail(b"".join(lines))
                self.server.mails.append(mail)
                if os.environ.get("PETANOTIFY_SHOW_MAILS"):
                    print(mail, flush=True)
                return True
            # RFC 5321, 4.5.2.
            lines.append(line.removeprefix(b"."))
        return False
