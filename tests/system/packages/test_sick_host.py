"""The packaged service on a host that is ill itself, and the rescue run that takes its place.

    python3 -m tests.system.packages.test_sick_host [NAME…]

It needs the same as test_packages.py.
"""

import http.server
import re
import socket
import sys
import threading
import tomllib
from datetime import UTC, datetime, timedelta

from tests.system.packages.built import deb
from tests.system.packages.common import (
    ADMIN_KEYRING,
    CONFIG,
    OWN_KEYRING,
    SERVICE,
    STATE,
    OnMachine,
    cluster,
    commands_of,
    main,
)
from tests.system.packages.pve_mount import PveMount
from tests.system.parts.docs import blocks
from tests.system.parts.machines import make_root
from tests.system.parts.petanotify import to_toml
from tests.system.parts.processes import wait_until

RESCUE = "petanotify-rescue.service"
PLAIN = "petanotify-plain.service"
TOKEN = "/etc/petanotify/consul-token"

# It needs DNS to find the next server.
LOCAL_POSTFIX = """\
compatibility_level = 3.6
inet_interfaces = loopback-only
inet_protocols = ipv4
myhostname = node1.example.test
alias_maps =
relayhost = [relay.example.test]:2525
"""

# Records each of its runs, with the secrets that it can read.
PROBE = """\
#!/bin/sh
echo $(id -un) $(grep -E '^(NoNewPrivs|Seccomp):' /proc/self/status) \\
    $(cat "$CREDENTIALS_DIRECTORY"/* /etc/ceph/* /srv/hidden/* 2>/dev/null | grep -o 'secret-.*') \\
    >>/var/lib/petanotify/probed
"""


class SickHost(OnMachine):
    def setUp(self):
        super().setUp()
        self.machine.shell("rm -rf /etc/ceph /etc/petanotify /var/lib/petanotify /usr/sbin/policy-rc.d")
        self.machine.write(f"/etc/systemd/system/{SERVICE}.d/often.conf", "[Unit]\nStartLimitIntervalSec=0\n")
        self.machine.run("dpkg", "--no-triggers", "--force-depends", "--install", deb())
        self.configure(self.alone())

    def alone(self, **tables):
        return self.settings(**{"checks.nodes": {"enabled": False}, "ha": {"mode": "off"}}, **tables)

    def fail_to_start(self):
        return self.start(result="exit-code")

    def expect_one_alert_from_full_disk(self, fail):
        self.start()
        for folder in ("/tmp", "/var/tmp", STATE):
            # Without a free inode, mkdir fails, as it does on a full ext4.
            self.machine.shell(
                f"set -e; mount -t tmpfs none /mnt; cp -a {STATE}/. /mnt; chown --reference={folder} /mnt; "
                f"chmod --reference={folder} /mnt; mount -o remount,nr_inodes=$(($(stat -fc %c-%d /mnt))) /mnt; "
                f"mount --bind /mnt {folder}; umount /mnt; ! mkdir {folder}/more"
            )
        fail()
        for _ in range(4):
            self.assertIn("No space left", self.start(result="exit-code"))
        (subject,) = self.subjects()
        self.assertIn("1 OSD down", subject)
        self.assertEqual(self.machine.journal("rescue"), "")


class Debian11(SickHost):
    @classmethod
    def setUpClass(cls):
        cls.root = make_root("bullseye")

    def test_full_disk(self):
        """systemd 247 gets no rescue unit, and starts the service on a full disk"""
        self.assertEqual(self.show(RESCUE, "LoadState"), "not-found")
        self.put_ceph("healthy")
        self.expect_one_alert_from_full_disk(lambda: self.put_ceph("one-osd-down"))


class Debian12(SickHost):
    root = "/"

    def setUp(self):
        super().setUp()
        self.ceph = cluster().ceph
        self.conf = re.sub(r"(?m)^keyring = .*\n", "", self.ceph.conf.read_text())
        self.machine.write("/etc/ceph/ceph.conf", self.conf)
        self.machine.write(OWN_KEYRING, self.ceph.readonly_keyring.read_text(), mode=0o600)

    def break_credential(self):
        """A link to itself cannot be read. After this failed start, each further one has a rescue run."""
        self.machine.run("ln", "--symbolic", TOKEN, TOKEN)
        self.fail_to_start()

    def probe(self, settings=""):
        self.machine.write("/usr/local/bin/probe", PROBE, mode=0o755)
        self.drop_in(f"ExecStart=\nExecStart=/usr/local/bin/probe\n{settings}\n")

    def probed(self):
        return self.machine.shell(f"cat {STATE}/probed 2>/dev/null; rm -f {STATE}/probed").stdout.splitlines()

    def petanotify(self, *words):
        return " ".join(self.machine.run("petanotify", *words, check=False, limit=90).stdout.split())

    def start_name_server(self):
        self.machine.shell("rm -f /etc/resolv.conf; echo nameserver 127.0.0.1 >/etc/resolv.conf")
        self.machine.shell(
            "dnsmasq --conf-file=/dev/null --no-resolv --bind-interfaces --listen-address=127.0.0.1 "
            "--pid-file=/run/dnsmasq.pid --host-record=relay.example.test,beat.example.test,127.0.0.1,::1"
        )

    def send_heartbeats(self, settings):
        """Configures a heartbeat to a named server. Returns the list to which that server adds each request."""
        beats = []

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                beats.append(self.path)
                self.send_response_only(204)
                self.end_headers()

        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Handler))
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        url = f"http://beat.example.test:{server.server_port}/ping"
        self.machine.write("/etc/petanotify/heartbeat-url", url, mode=0o600)
        self.configure(settings | {"heartbeat": {"url_file": "/etc/petanotify/heartbeat-url"}})
        return beats

    def mount_pve(self):
        self.machine.path("/etc/ceph/ceph.conf").unlink()
        pve = PveMount(self.machine, self.conf)
        self.addCleanup(pve.stop)
        return pve

    def backdate(self, field, minutes):
        state = self.machine.path(f"{STATE}/state.json")
        then = (datetime.now(UTC) - timedelta(minutes=minutes)).isoformat()
        state.write_text(re.sub(f'"{field}":"[^"]+"', f'"{field}":"{then}"', state.read_text()))

    def test_healthy(self):
        """a healthy host has one run for each start, and no line in the journal"""
        self.probe()
        for _ in range(3):
            self.start()
        self.assertEqual(len(self.probed()), 3)
        self.assertEqual(self.machine.run("journalctl", "--quiet", "--unit", SERVICE, "--unit", RESCUE).stdout, "")

    def test_full_disk(self):
        """on a full disk, the normal service sends the alert, and only once"""
        self.expect_one_alert_from_full_disk(lambda: self.ceph.kill_osd(2))

    def test_hang(self):
        """while a mount at /home hangs, together with /etc/pve, the alert leaves, and config check answers"""
        pve = self.mount_pve()
        self.drop_in("TimeoutStartSec=15s\n")
        self.start()
        self.machine.run("mount", "--bind", "/etc/pve", "/home")
        pve.hang()
        self.start(result="timeout")
        self.ceph.kill_osd(2)
        self.expect_mail("osd.2", make_pass=lambda: self.start(result="timeout"))
        self.assertRegex(self.petanotify("config", "check"), "smaller sandbox.* has not set it up within")

    def test_misspelt_key(self):
        """a misspelt key gives one mail, in each language"""
        # Each language gets a key of its own, because the same mistake is told only once a day.
        for language, words, key in [
            ("en", "mistake", "remind_every"),
            ("de", "Fehler", "blind_after"),
            ("zh", "配置有误", "maintenance_mode"),
        ]:
            misspelt = key[:-2] + key[-1]
            settings = self.alone(mail={"language": language})
            self.configure(settings)
            self.start()
            self.configure(settings | {"notify": settings.get("notify", {}) | {misspelt: "2h"}})
            self.fail_to_start()
            # Instead of waiting ten minutes.
            backdate = r's/("key[/][^}]*"since":")[0-9]+/\12020/g'
            self.machine.run("sed", "--regexp-extended", "--in-place", backdate, f"{STATE}/state.json")
            for _ in range(2):
                self.fail_to_start()
            (mail,) = self.mail.read("ops")
            self.mail.clear()
            text = mail.get_body(("plain",)).get_content()
            print(mail["Subject"], text, sep="\n")
            self.assertIn(words, mail["Subject"])
            self.assertIn(f"notify.{key}", text)

    def test_frozen_name_server(self):
        """while a real name server is frozen, the alert reaches the mail server, and config check fails"""
        settings = self.alone()
        settings["smtp"]["host"] = "relay.example.test"
        self.configure(settings)
        self.start_name_server()
        self.assertEqual(self.start(), "")
        self.machine.shell("kill -STOP $(cat /run/dnsmasq.pid)")
        self.ceph.kill_osd(2)
        self.assertIn("no name server answered in time for relay.example.test", self.expect_mail("osd.2"))
        self.assertIn("name lookup", self.petanotify("config", "check"))

    def test_heartbeat_beside_a_local_postfix(self):
        """while the name server is frozen, a local Postfix keeps the alert, and the heartbeat stops"""
        self.start_name_server()
        self.machine.write("/etc/postfix/main.cf", LOCAL_POSTFIX)
        self.machine.shell("postconf -F '*/*/chroot=n' && postfix start >/dev/null 2>&1")
        smtp = tomllib.loads(blocks("man/setup-ceph.md", "toml")[0])["smtp"]
        beats = self.send_heartbeats(self.alone(smtp=smtp))
        self.assertEqual((self.start(), len(beats)), ("", 1))
        self.machine.shell("kill -STOP $(cat /run/dnsmasq.pid)")
        self.ceph.kill_osd(2)
        for _ in range(2):
            self.assertIn("no heartbeat was sent", self.start())
        self.assertIn("ops@example.org", self.machine.run("mailq").stdout)
        self.assertEqual(len(beats), 1)
        self.machine.shell("kill -CONT $(cat /run/dnsmasq.pid)")
        self.start()
        self.assertEqual(len(beats), 2)

    def test_heartbeat_with_one_dead_name_server(self):
        """the heartbeat waits for the second name server"""
        self.start_name_server()
        self.enterContext(socket.socket(type=socket.SOCK_DGRAM)).bind(("127.0.0.2", 53))
        self.machine.write("/etc/resolv.conf", "nameserver 127.0.0.2\nnameserver 127.0.0.1\n")
        beats = self.send_heartbeats(self.alone())
        self.assertEqual((self.start(), len(beats)), ("", 1))

    def test_credential(self):
        """with an unreadable credential, each of two clusters gets its alert, and not again afterwards"""
        second = "/etc/petanotify/second.toml"
        self.machine.write(second, to_toml(self.alone(cluster={"name": "b"}, state={"file": f"{STATE}/b.json"})))
        commands = [f"ExecStart=-/usr/bin/petanotify check --config {it}\n" for it in (CONFIG, second)]
        self.drop_in("".join(["ExecStart=\n", *commands]))
        self.break_credential()
        self.ceph.kill_osd(2)
        for _ in range(3):
            self.fail_to_start()
        self.machine.run("rm", TOKEN)
        self.start()
        self.assertEqual(sorted(it.startswith("[b]") for it in self.subjects()), [False, True])
        self.assertEqual(self.owners(STATE), {"petanotify:petanotify"})

    def test_people_are_told(self):
        """status and config check show the rescue, a mail follows after 15 minutes, and then an all-clear"""
        self.break_credential()
        self.fail_to_start()
        reason = "systemd cannot pass it ceph.conf, a key or a password"
        self.assertIn(reason, self.petanotify("status"))
        self.assertRegex(self.petanotify("status", "--nagios"), r"\ACEPH WARNING .*cannot start")
        said = self.petanotify("config", "check")
        self.assertRegex(said, f"smaller sandbox.* did not start: {reason}")
        self.assertNotIn("exit status 0", said)
        self.assertEqual(self.subjects(), [])
        self.backdate("since", 15)
        self.fail_to_start()
        text = self.mail.read("ops")[0].get_body(("plain",)).get_content()
        self.assertIn(reason, " ".join(text.split()))
        log = self.machine.shell(re.search("journalctl .*", text)[0]).stdout
        self.assertIn("CREDENTIALS", log)
        self.assertIn("this run has a smaller sandbox", log)
        self.expect_mail("service cannot start on", make_pass=self.fail_to_start)
        self.machine.run("rm", TOKEN)
        self.start()
        self.backdate("recovering", 4)
        self.expect_mail("service can start again on")

    def test_secrets(self):
        """a rescue run has the user and the filters of the service, and no secret that the service lacks"""
        for path, name in ((ADMIN_KEYRING, "admin"), (OWN_KEYRING, "replaced"), ("/root/key", "own")):
            self.machine.write(path, f"secret-{name}\n", mode=0o600)
        self.machine.write("/srv/hidden/file", "secret-hidden\n")
        for line in commands_of("own-key-only.conf"):
            self.machine.shell(line)
        self.probe("InaccessiblePaths=/srv/hidden\n LoadCredential = ceph.client.petanotify.keyring:/root/key")
        self.start()
        self.break_credential()
        self.fail_to_start()
        self.assertEqual(self.probed(), ["petanotify NoNewPrivs: 1 Seccomp: 2 secret-own"] * 2)
        self.assertFalse(self.machine.path("/run/petanotify-rescue").exists())

    def test_never_as_root(self):
        """a service that a drop-in runs as root gets no rescue run"""
        self.break_credential()
        for number, setting in enumerate(("User=root", "User=", "User=0", "ExecStart=!probe"), 1):
            self.probe(setting)
            self.fail_to_start()
            self.assertEqual(self.probed(), [], setting)
            self.assertEqual(self.machine.journal("rescue").count("run as root"), number, setting)

    def test_command_outside_the_sandbox(self):
        """a command with + runs while a mount at /home has crashed, and gets no rescue run"""
        pve = self.mount_pve()
        self.probe("ExecStart=\nExecStart=+probe")
        self.start()
        self.machine.run("mount", "--bind", "/etc/pve", "/home")
        pve.crash()
        self.start()
        self.assertEqual(len(self.probed()), 2)
        self.assertEqual(self.show(RESCUE, "LoadState"), "not-found")

    def test_settings_that_the_rescue_resets(self):
        """the rescue runs despite another Type=, a log file that cannot be opened, or a group that is gone"""
        self.break_credential()
        slow = "Type=simple\nExecStart=\nExecStart=sh -c 'sleep 2; probe'"
        for setting in (slow, "StandardError=append:/proc/petanotify.log", "SupplementaryGroups=gone"):
            self.probe(setting)
            self.fail_to_start()
            self.assertEqual(len(self.probed()), 1, setting)

    def test_no_other_trigger(self):
        """neither the way in which the program ends nor an administrator's condition causes a rescue run"""
        settings = [f"ExecStart=sh -c 'exit {status}'" for status in (1, 78, 203, 226, 243)]
        settings += ["ExecStart=sh -c 'kill -KILL $$$$'", "ExecStart=sleep 60\nTimeoutStartSec=3s"]
        for setting in (*settings, "ExecCondition=false", "ExecStartPre=false"):
            self.probe(setting)
            for _ in range(2):
                self.machine.run("systemctl", "start", SERVICE, check=False)
            self.assertEqual(len(self.probed()), 2 if setting in settings else 0, setting)
            self.assertEqual(self.machine.journal("rescue"), "", setting)

    def test_drop_ins(self):
        """a drop-in that names a path which is gone causes a rescue run, also beside a condition"""
        # systemd forgets the result of a skipped service unless a unit refers to it, as the timer does.
        self.machine.run("systemd-run", f"--property=After={SERVICE}", "sleep", "infinity")
        keys = ("ReadWritePaths", "BindPaths", "InaccessiblePaths", "EnvironmentFile", "ExecCondition=true\nBindPaths")
        for key in keys:
            self.probe(f"{key}=/gone")
            self.machine.shell(f"systemctl reset-failed; systemctl start {SERVICE}; systemctl start {SERVICE}; true")
            self.assertEqual(len(self.probed()), 1, key)

    def test_allowed_programs(self):
        """a drop-in that allows only some programs stops neither the service nor its rescue run"""
        self.probe("NoExecPaths=/\nExecPaths=/usr/local/bin/probe /bin/sh /usr/lib")
        self.start()
        self.assertEqual(len(self.probed()), 1)
        self.break_credential()
        self.fail_to_start()
        self.assertEqual(len(self.probed()), 1)

    def test_masked_or_failing(self):
        """the service runs while the rescue fails or is masked, and a mask turns the rescue off"""
        self.machine.write(f"/etc/systemd/system/{RESCUE}.d/test.conf", "[Service]\nExecStartPre=false\n")
        self.probe()
        self.start()
        self.assertEqual(self.show(RESCUE, "Result"), "exit-code")
        self.machine.shell(f"rm -r /etc/systemd/system/{RESCUE}.d && systemctl mask petanotify-rescue")
        self.start()
        self.break_credential()
        self.fail_to_start()
        self.assertEqual(len(self.probed()), 2)

    def test_on_failure(self):
        """an administrator's OnFailure= is started by the failed service, and not by its rescue run"""
        own = f"[Service]\nType=oneshot\nExecStart=sh -c 'echo %i >>{STATE}/probed'\n"
        self.machine.write("/etc/systemd/system/own@.service", own)
        self.drop_in("ExecStart=\nExecStart=false\n[Unit]\nOnFailure=own@%N.service\n")
        self.break_credential()
        self.fail_to_start()
        wait_until(lambda: "own@" not in self.machine.run("systemctl", "list-jobs").stdout, "OnFailure= to end")
        self.assertEqual(set(self.probed()), {"petanotify"})

    def test_nothing_is_left(self):
        """an upgrade, a removal and a purge each end a rescue run, and leave none of its files"""
        self.drop_in("ExecStart=\nExecStart=sleep 200\n")
        self.break_credential()
        for action in (("--install", deb()), ("--remove", "petanotify"), ("--purge", "petanotify")):
            self.machine.run("dpkg", "--no-triggers", "--install", deb())

            def is_rescuing():
                self.machine.run("systemctl", "start", "--no-block", SERVICE)
                return self.show(PLAIN, "SubState") == "start"

            wait_until(is_rescuing, "a rescue run")
            self.machine.run("dpkg", "--no-triggers", *action)
            left = self.machine.shell("ls /run /run/systemd/system; systemctl list-units; ps -e").stdout
            self.assertNotRegex(left, "petanotify-(plain|rescue)|sleep", action)

    def test_console(self):
        """config check and test-mail run as the service on a console, in a pseudo-terminal and into a closed pipe"""
        # A virtual console that nobody uses.
        self.machine.run("mknod", "/dev/tty42", "c", "4", "42")
        for line in ("petanotify {} </dev/tty42", "script -qec 'petanotify {}' /dev/null"):
            self.assertIn("with the user and the sandbox", self.machine.shell(line.format("config check")).stdout)
            self.assertNotIn("does not start", self.machine.shell(line.format("test-mail")).stdout)
        self.machine.shell("petanotify test-mail 2>&1 | true", limit=30)
        self.assertEqual(len(self.subjects()), 3)
        self.assertNotIn("by-hand", self.machine.run("ls", "/run/systemd").stdout)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:], sys.modules[__name__]))
