"""The installed service and root's commands, with a real Ceph."""

import json
import re
import signal
import time

from tests.system.packages.built import deb
from tests.system.packages.common import (
    ADMIN_KEYRING,
    CONFIG,
    OWN_KEYRING,
    PASSWORD,
    PETASAN,
    SERVICE,
    STATE,
    TIMER,
    OnMachine,
    cluster,
    commands_of,
    guide_script,
)
from tests.system.parts.petanotify import COMMAND_TIMEOUT, to_toml
from tests.system.parts.processes import (
    run,
    wait_until,
)

UNITS_LEFT = "ls /run/systemd/system /run/credentials; systemctl list-units --all"


PARSE_PERFORMANCE = (
    'print $_->label, "=", $_->value, " " for Monitoring::Plugin::Performance->parse_perfstring($ARGV[0])'
)

# Needs root as cephadm does, which would start a container with the key of the administrator.
CEPHADM_STANDIN = """\
#!/bin/sh
if [ "$(id -u)" != 0 ]; then
    echo "ERROR: cephadm should be run as root" >&2
    exit 1
fi
shift 2
exec "$@"
"""


class Service(OnMachine):
    """The service in its sandbox, with a real Ceph, on a copy of this machine."""

    root = "/"

    def setUp(self):
        super().setUp()
        self.ceph = cluster().ceph
        # Whatever this machine has of them, and what may forbid services to start on it.
        self.machine.shell("rm -rf /etc/ceph /etc/petanotify /var/lib/petanotify /usr/sbin/policy-rc.d")
        # The pages of the copied machine would be indexed anew.
        self.machine.run("dpkg", "--no-triggers", "--install", deb())
        # Keyrings are looked for where a package puts them, not where the cluster has its own.
        conf = re.sub(r"(?m)^keyring = .*\n", "", self.ceph.conf.read_text())
        self.machine.write("/etc/ceph/ceph.conf", conf)

    def put_keyring(self, path, keyring):
        self.machine.write(path, keyring.read_text(), mode=0o600)

    def test_real_pass(self):
        """a real pass in the sandbox: silent, mail, and no call refused"""
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        self.configure(self.settings())
        # Whatever the filter refuses ends the process.
        self.drop_in("SystemCallErrorNumber=\n")
        self.configure(self.settings(ceph={"via": "cli", "timeout": COMMAND_TIMEOUT}))
        self.assertEqual(self.start(), "", "a pass in which all is well, by the command")
        # The command would make up for a library that fails in the sandbox, so it is hidden.
        self.drop_in("SystemCallErrorNumber=\nInaccessiblePaths=/usr/bin/ceph\n")
        self.configure(self.settings())
        self.assertEqual(self.start(), "", "a pass in which all is well, through librados")
        self.assertEqual(self.subjects(), [])
        self.ceph.kill_osd(2)
        self.assertIn(": 250", self.expect_mail("osd.2"))

    def test_greeting(self):
        """in the sandbox, a frozen OSD that Ceph shows as up is found, because it does not greet"""
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        self.configure(self.settings())
        self.drop_in("SystemCallErrorNumber=\n")
        # A silent port counts only on a host that has greeted before.
        self.assertEqual(self.start(), "", "a pass in which all is well")
        self.ceph.command("osd", "set", "nodown")
        self.addCleanup(self.ceph.command, "osd", "unset", "nodown")
        self.ceph.signal("osd.2", signal.SIGSTOP)
        try:

            def has_mail():
                self.start()
                return self.mail.read("ops")

            wait_until(has_mail, "an alert about osd.2")
        finally:
            self.ceph.signal("osd.2", signal.SIGCONT)
        self.expect_mail("stopped reporting and answering", make_pass=str)

    def test_ansible(self):
        """the example playbook sets a node up, changes nothing the second time, and refuses a bad configuration"""

        def play(variables=""):
            self.machine.write("/srv/play/hosts", f"[petanotify]\nlocalhost ansible_connection=local {variables}\n")
            command = "cd /srv/play; ansible-playbook --inventory hosts ansible.yml"
            return self.machine.shell(command, check=False).stdout

        self.put_keyring(ADMIN_KEYRING, self.ceph.conf.with_name("client.admin.keyring"))
        # Ansible must not take a webhook's placeholder for its own.
        config = to_toml(self.settings()) + "# {{subject}}\n"
        self.machine.write("/srv/play/petanotify.toml", config)
        self.machine.write("/srv/play/secrets/smtp-password", cluster().password)
        self.machine.run("cp", "/usr/share/doc/petanotify/examples/ansible.yml", "/srv/play")
        self.machine.run("cp", deb(), "/srv/play/petanotify.deb")
        # Otherwise, man-db would index all pages of the copied machine.
        self.machine.shell("rm -f /var/lib/man-db/auto-update; dpkg --purge petanotify")
        self.machine.write("/etc/petanotify/ca.pem", self.mail.ca_file.read_text())
        self.assertRegex(play("standby_for=node3"), r"changed=[56] .* failed=0")
        self.assertRegex(play("standby_for=node3"), r"changed=0 .* failed=0")
        self.assertEqual(self.timer(), ("active", "enabled"))
        self.start()
        self.machine.run("petanotify", "test-mail")
        self.machine.write("/srv/play/petanotify.toml", config + "[nonsense]\nkey = 1\n")
        self.assertIn("failed to validate", play())
        self.assertEqual(self.machine.run("cat", CONFIG).stdout, 'ha.standby_for = "node3"\n' + config)

    def test_verdict(self):
        """a user without rights gets the verdict and nothing else, and the plugins' own parser reads it"""

        def as_nobody(*command):
            return self.machine.run("runuser", "--user", "nobody", "--", *command, check=False)

        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        self.configure(self.settings())
        self.start()
        self.machine.run("chmod", "640", CONFIG)
        self.machine.run("chgrp", "petanotify", CONFIG)
        well = as_nobody("petanotify", "status", "--nagios")
        self.assertRegex(well.stdout, r"\ACEPH OK - .*all is well \| ")
        self.assertEqual((well.returncode, len(well.stdout.splitlines())), (0, 1))
        self.ceph.kill_osd(2)
        self.expect_mail("osd.2")
        down = as_nobody("petanotify", "status", "--nagios")
        self.assertRegex(down.stdout, r"\ACEPH WARNING - .*osd\.2")
        self.assertEqual(down.returncode, 1)
        data = down.stdout.split("|")[1].strip()
        parsed = run(["perl", "-MMonitoring::Plugin::Performance", "-e", PARSE_PERFORMANCE, data])
        self.assertRegex(parsed, r"\Aused=[\d.]+ nodes_down=0 osds_down=1 queued_mails=0 check_age=\d+ \Z")
        readable = self.machine.run("find", "/run/petanotify", STATE, "-perm", "/o=r").stdout
        self.assertEqual(readable.split(), ["/run/petanotify/verdict.json"])
        self.assertIn("sudo", as_nobody("petanotify", "history").stdout)

    def test_demo(self):
        """the demo runs for anybody, also without a network, and leaves nothing behind"""
        for wrapper in ([], ["unshare", "--map-root-user", "--net"]):
            said = self.machine.run("runuser", "--user", "nobody", "--", *wrapper, "petanotify", "demo").stdout
            self.assertEqual(said.count("A mail arrives"), 5, said)
        self.assertEqual(self.machine.run("find", "/tmp", "-maxdepth", "1", "-name", "petanotify-demo-*").stdout, "")

    def test_by_hand(self):
        """what root does by hand leaves nothing that the service could not go on from"""
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        self.configure(self.settings(ceph={"name": "client.petanotify"}))
        self.ceph.kill_osd(2)
        self.expect_mail("osd.2", make_pass=lambda: self.machine.run("petanotify", "check"))
        self.start()
        self.ceph.kill_osd(1)
        self.machine.run("petanotify", "check")
        self.assertEqual(self.owners(STATE), {"petanotify:petanotify"})
        self.start()
        self.assertIn("osd.1", self.machine.run("petanotify", "status").stdout)

    def test_missing(self):
        """a missing keyring or password is told in words, and the unit starts all the same"""
        self.machine.run("rm", "--recursive", "/etc/petanotify")
        self.start(result="exit-code")
        self.assertFalse(self.machine.path("/etc/petanotify").exists(), "whose is it?")

        self.configure(self.settings())
        said = self.start(result="exit-code")
        self.assertIn("ceph auth get-or-create client.petanotify mon 'allow r' mgr 'allow r'", said)
        self.assertEqual(self.show(SERVICE, "ExecMainStatus"), "1")

        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        self.machine.path(PASSWORD).unlink()
        settings = self.settings()
        del settings["smtp"]["password_file"]
        self.machine.write(CONFIG, to_toml(settings))
        self.ceph.kill_osd(2)
        # The mail may wait for the second pass.
        self.machine.run("systemctl", "start", SERVICE, check=False)
        said = self.start(result="exit-code")
        self.assertIn("there is no password for smtp.username", said)
        self.configure(settings)
        self.expect_mail("osd.2")
        # Root's commands have what the service has.
        self.assertIn("accepted", self.machine.run("petanotify", "test-mail").stdout)

    def test_same_sight(self):
        """root's commands have an encrypted password as the service does, and not a file that it may not read"""
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        settings = self.settings()
        del settings["smtp"]["password_file"]
        self.configure(settings)
        self.assertEqual(self.failures(), {})
        sealed = "/etc/petanotify/sealed"
        self.machine.run("systemd-creds", "encrypt", "--name=smtp-password", PASSWORD, sealed)
        self.machine.path(PASSWORD).unlink()
        self.drop_in(f"LoadCredentialEncrypted=smtp-password:{sealed}\n")
        self.ceph.kill_osd(2)
        self.expect_mail("osd.2")
        self.assertIn("accepted", self.machine.run("petanotify", "test-mail").stdout)
        self.machine.run("chmod", "600", CONFIG)
        self.start(result="exit-code")
        said = self.machine.run("petanotify", "config", "check", check=False).stdout
        self.assertIn(f"petanotify may not read its configuration, {CONFIG}", said)
        self.machine.shell(re.search("Run: (.*)", said)[1])
        self.start()

    def test_sealed_password(self):
        """root's check and queue flush send with a password that only the service can decrypt"""
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        settings = self.settings()
        del settings["smtp"]["password_file"]
        self.configure(settings)
        sealed = "/etc/petanotify/sealed"
        self.machine.run("systemd-creds", "encrypt", "--name=smtp-password", PASSWORD, sealed)
        self.machine.path(PASSWORD).unlink()
        # Without a password the mail stays in the queue. It may wait for the second pass.
        self.ceph.kill_osd(2)
        self.machine.run("systemctl", "start", SERVICE, check=False)
        self.start(result="exit-code")
        self.assertEqual(self.subjects(), [])

        self.drop_in(f"LoadCredentialEncrypted=smtp-password:{sealed}\n")
        self.assertRegex(self.machine.run("petanotify", "queue", "flush").stdout, r"\Asent ")
        self.assertEqual(len(self.subjects()), 1)
        self.machine.run("petanotify", "check")
        self.assertIn("CREDENTIALS_DIRECTORY", self.machine.run("petanotify", "config", "show").stdout)
        self.machine.shell("SUDO_USER=alice petanotify silence add --for 1h")
        self.assertIn("by alice", self.machine.run("petanotify", "silence", "list").stdout)
        self.assertEqual(self.owners(STATE), {"petanotify:petanotify"})
        self.assertNotIn("by-hand", self.machine.run("ls", "/run", "/run/systemd/system").stdout)

    def failures(self):
        """What `config check` finds broken, each with its advice."""
        said = self.machine.shell("petanotify config check --json 2>/dev/null", check=False).stdout
        failed = [found for found in json.loads(said)["checks"] if found["outcome"] == "failed"]
        return {f"{found['section']} {found['name']}": found["advice"] for found in failed}

    def expect_mended(self, edge):
        """A pass fails, `config check` says so and why, and after the commands that it names both succeed."""
        self.start(result="exit-code")
        failures = self.failures()
        self.assertEqual(set(failures), {edge, "service last run"}, failures)
        for line in failures[edge].splitlines():
            if line.startswith("  "):
                self.machine.shell(line)
        return failures[edge]

    def expect_well(self):
        self.start()
        self.assertEqual(self.failures(), {})
        self.assertIn("accepted", self.machine.run("petanotify", "test-mail").stdout)
        # systemd unmounts the credentials of a unit after it has reported the unit's end.
        deadline = time.monotonic() + 30
        while "by-hand" in (left := self.machine.shell(UNITS_LEFT).stdout):
            self.assertLess(time.monotonic(), deadline, left)
            time.sleep(0.2)

    def test_kept_from_service(self):
        """files that root may read and the service may not are failures, and the named command mends each"""
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        self.configure(self.settings())
        # There is something to mail in each pass that can't mail.
        self.ceph.kill_osd(2)
        self.machine.run("chmod", "600", "/etc/petanotify/ca.pem")
        self.expect_mended("mail server")
        self.expect_well()
        # As on Proxmox VE: the service's user may not read it, and systemd hands it over.
        self.machine.shell("install -D -m 640 -g www-data /etc/ceph/ceph.conf /etc/pve/ceph.conf")
        self.machine.shell("install -d -m 700 /etc/pve/priv")
        self.machine.shell(r"printf '[client]\nkeyring = /etc/pve/priv/$cluster.$name.keyring\n' >>/etc/pve/ceph.conf")
        self.machine.run("ln", "--symbolic", "--force", "/etc/pve/ceph.conf", "/etc/ceph/ceph.conf")
        self.expect_well()

    def test_advice_about_modes(self):
        """after the command that config check gives for a file that everybody may read, the service sends an alert"""
        self.ceph.kill_osd(2)
        for keyring, password in ((OWN_KEYRING, PASSWORD), ("/etc/petanotify/key", f"{PASSWORD}.txt")):
            self.machine.shell(f"rm -f {STATE}/state.json* {OWN_KEYRING}")
            cluster().consul.forget()
            settings = self.settings(ceph={"keyring": keyring})
            settings["smtp"]["password_file"] = password
            self.configure(settings)
            self.machine.path(PASSWORD).unlink()
            secrets = {keyring: self.ceph.readonly_keyring.read_text(), password: cluster().password}
            for path, text in secrets.items():
                self.machine.write(path, text, mode=0o644)
            said = " ".join(self.machine.run("petanotify", "config", "check", check=False).stdout.split())
            for command in re.findall(r"(?:chgrp \S+ \S+ && )?chmod \d+ \S+", said):
                self.machine.shell(command)
            self.assertEqual(self.machine.run("find", *secrets, "-perm", "-o=r").stdout, "", said)
            self.expect_mail("osd.2")

    def test_borrowed_key(self):
        """for the admin keyring or another client's, the advice is an own key, and leaves that keyring as it is"""
        admin = self.ceph.folder / "client.admin.keyring"
        self.put_keyring(ADMIN_KEYRING, admin)
        cinder = "/etc/ceph/ceph.client.cinder.keyring"
        self.machine.write(cinder, admin.read_text().replace("client.admin", "client.cinder"), mode=0o640)
        self.machine.run("chgrp", "petanotify", cinder)
        look = f"ls -l {ADMIN_KEYRING} {cinder}; cat {ADMIN_KEYRING} {cinder}"
        before = self.machine.shell(look).stdout
        for keyring in (ADMIN_KEYRING, cinder):
            self.machine.run("rm", "--force", OWN_KEYRING)
            self.configure(self.settings(ceph={"keyring": keyring}))
            advice = self.failures()["ceph cluster"]
            self.assertNotRegex(advice, "chgrp|usermod|auth caps")
            self.machine.shell(re.search(r"\(umask .*?\)", advice)[0])
            self.configure(self.settings(ceph={"name": "client.petanotify"}))
            self.assertEqual(self.start(), "")
        self.assertEqual(self.machine.shell(look).stdout, before)

    def test_replaced_key(self):
        """after the key is replaced, the command in the mail lets the next pass check again"""
        self.put_keyring(ADMIN_KEYRING, self.ceph.folder / "client.admin.keyring")
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        self.configure(self.settings(notify={"blind_after": "1s"}))
        self.assertEqual(self.start(), "")
        self.machine.shell("ceph auth get client.petanotify -o /root/old")
        restore = "ceph auth import -i /root/old"
        self.addCleanup(self.machine.shell, restore)
        self.machine.shell("ceph auth rm client.petanotify")
        self.machine.shell("ceph auth add client.petanotify mon 'allow r' mgr 'allow r'")
        wait_until(lambda: self.start(result="exit-code") and self.mail.read("ops"), "the mail about the key")
        text = " ".join(self.mail.read("ops")[0].get_body(("plain",)).get_content().split())
        self.assertIn("A standby needs it, too", text)
        self.assertNotIn("/run/credentials", text)
        self.machine.shell(re.search(r"\(umask 077;.*?\)", text)[0])
        self.start()
        self.assertRegex(self.machine.run("petanotify", "status").stdout, r"all \d+ OSDs are up")

    def test_first_minutes_on_proxmox(self):
        """on Proxmox VE, each config check names one next step, and those steps lead to the first mail"""
        self.machine.shell("install -D -m 640 -g www-data /etc/ceph/ceph.conf /etc/pve/ceph.conf")
        self.machine.shell("install -d -m 700 /etc/pve/priv")
        self.machine.shell(r"printf '[client]\nkeyring = /etc/pve/priv/$cluster.$name.keyring\n' >>/etc/pve/ceph.conf")
        self.machine.run("ln", "--symbolic", "--force", "/etc/pve/ceph.conf", "/etc/ceph/ceph.conf")
        self.put_keyring("/etc/pve/priv/ceph.client.admin.keyring", self.ceph.folder / "client.admin.keyring")
        screen = self.machine.shell("petanotify config check", check=False).stdout
        self.assertIn("Proxmox VE", screen)
        self.assertNotRegex(screen, "PetaSAN's web|consul ")
        failures = self.failures()
        self.assertEqual(set(failures), {"ceph cluster"}, screen)
        (command,) = [line for line in failures["ceph cluster"].splitlines() if line.startswith("  ")]
        self.machine.shell(command)

        failures = self.failures()
        self.assertEqual(set(failures), {"mail server"}, failures)
        self.assertIn("[[recipient]]", failures["mail server"])
        self.configure({"checks.nodes": {"enabled": False}})
        self.assertEqual(self.failures(), failures)
        self.configure({name: self.settings()[name] for name in ("smtp", "recipient")})

        checks = json.loads(self.machine.shell("petanotify config check --json").stdout)["checks"]
        (timer,) = [found for found in checks if found["section"] == "timer" and found["outcome"] != "ok"]
        self.machine.shell(timer["advice"].splitlines()[-1])
        self.machine.run("systemctl", "is-active", "petanotify.timer")
        self.expect_well()
        self.assertIn("Proxmox VE", self.machine.run("cat", "/usr/share/doc/petanotify/guide/setup-ceph.md").stdout)

    def test_cephadm(self):
        """cephadm wants root: its failure is told with what makes do without it"""
        self.put_keyring(ADMIN_KEYRING, self.ceph.folder / "client.admin.keyring")
        self.machine.write("/usr/sbin/cephadm", CEPHADM_STANDIN, mode=0o755)
        settings = self.settings()
        self.configure({**settings, "ceph": {"command": ["cephadm", "shell", "--", "ceph"]}})
        advice = self.expect_mended("ceph cluster")
        self.assertIn("take ceph.command out", advice)
        self.configure(settings)
        self.machine.path(ADMIN_KEYRING).unlink()
        self.expect_well()

    def test_admin_key(self):
        """on a node that has the key of Ceph's administrator alone, that one does"""
        self.put_keyring(ADMIN_KEYRING, self.ceph.folder / "client.admin.keyring")
        self.configure(self.settings())
        self.assertEqual(self.start(), "")
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        self.assertEqual(self.start(), "")
        # With the example from the package in place, the administrator's is not even there.
        for line in commands_of("own-key-only.conf"):
            self.machine.shell(line)
        self.assertNotIn("admin", self.show(SERVICE, "LoadCredential"))
        self.assertEqual(self.start(), "")
        self.machine.path(OWN_KEYRING).unlink()
        self.assertIn("client.petanotify", self.start(result="exit-code"))

    def test_older_systemd(self):
        """where systemd knows no credentials, the package hands over what the unit lists, and nothing else can be read"""
        self.put_keyring(ADMIN_KEYRING, self.ceph.folder / "client.admin.keyring")
        self.configure(self.settings())
        self.machine.write("/etc/petanotify/unlisted", "secret", mode=0o600)
        drop_ins = f"/etc/systemd/system/{SERVICE}.d"
        self.machine.run("mkdir", "--parents", drop_ins)
        self.machine.run("cp", "/usr/share/petanotify/older-than-247.conf", drop_ins)
        # The pass is made only if its user, with all rights that it has there, can read neither.
        self.drop_in("ExecStartPre=/bin/sh -c '! cat /etc/shadow && ! cat /etc/petanotify/unlisted'\n")
        self.assertEqual(self.machine.run("systemd-analyze", "verify", "--man=no", SERVICE).stdout, "")
        self.ceph.kill_osd(2)
        self.assertIn(": 250", self.expect_mail("osd.2"))
        self.assertEqual(self.owners(STATE), {"petanotify:petanotify"})
        self.assertEqual(self.failures(), {})
        self.assertNotIn("by-hand", self.machine.run("ls", "/run").stdout)
        copies = self.machine.path("/run/petanotify-credentials")
        wait_until(lambda: not copies.exists(), "the copies to go with the pass")
        self.drop_in("LoadCredential=\n")
        self.assertIn(f"may not read {PASSWORD}", self.start(result="exit-code"), "what is no longer listed")

    def test_begin(self):
        """a new package starts the timer on a Ceph node where all works, and on no other"""
        for keyring, timer, said in (
            (None, ("inactive", "disabled"), "the timer was not started"),
            (self.ceph.readonly_keyring, ("active", "enabled"), "the timer is started"),
        ):
            self.machine.run("dpkg", "--no-triggers", "--purge", "petanotify")
            self.configure(self.settings(ceph={"name": "client.petanotify"}))
            if keyring:
                self.put_keyring(OWN_KEYRING, keyring)
            install = ["dpkg", "--no-triggers", "--force-confold", "--install", deb()]
            self.assertIn(said, self.machine.run(*install).stdout)
            self.assertEqual(self.timer(), timer)

    def test_fallback(self):
        """sendmail gets a mail out of the sandbox, with the example from the package"""
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        settings = self.settings(fallback={"command": ["/usr/sbin/sendmail", "-t", "-i"], "after": "1ms"})
        # Nobody listens there.
        settings["smtp"]["port"] = 1
        self.configure(settings)
        # As Exim's is, which becomes root and cannot do so in there.
        self.machine.shell("install -m 4755 /bin/true /usr/local/bin/becomes-root")
        fallback = {"command": ["becomes-root"]}
        self.machine.write(CONFIG, to_toml({**settings, "fallback": fallback}))
        self.assertIn('host = "localhost"', self.failures()["mail fallback"])
        self.configure(settings)
        self.ceph.kill_osd(2)
        self.start(result="exit-code")
        tried = self.machine.run("petanotify", "test-mail", check=False).stdout
        self.assertIn("fallback /usr/sbin/sendmail: exit status", tried)
        for line in commands_of("sendmail-fallback.conf"):
            self.machine.shell(line)
        spool = self.machine.path("/var/spool/postfix/maildrop")
        there_before = set(spool.iterdir())
        # The mail leaves, but the mail server is still down.
        self.start(result="exit-code")
        # A Postfix that runs takes it from there.
        (dropped,) = set(spool.iterdir()) - there_before
        self.assertIn(b"ops@example.org", dropped.read_bytes())

    def test_background_fallback(self):
        """the service does not end a fallback command that delivers in the background"""
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        script = f"cat >{STATE}/taken; setsid sh -c 'sleep 2; mv {STATE}/taken {STATE}/sent' >/dev/null 2>&1 &"
        settings = self.settings(fallback={"command": ["sh", "-c", script]})
        self.configure({**settings, "smtp": {"from": "storage@example.org"}})
        self.ceph.kill_osd(2)
        self.start()
        self.assertIn("osd.2", self.machine.path(f"{STATE}/sent").read_text())

    def test_message_without_a_level(self):
        """what is written without a level, as by a panic, reaches the journal"""
        panic = "/bin/sh -c 'echo thread main panicked >&2; sleep 1; exit 101'"
        self.drop_in(f"SyslogIdentifier=petanotify\nExecStart=\nExecStart={panic}\n")
        self.assertIn("thread main panicked", self.start(result="exit-code"))

    def test_many_webhooks(self):
        """the service gets the files of as many webhooks as there are"""
        self.put_keyring(OWN_KEYRING, self.ceph.readonly_keyring)
        files = [f"/etc/petanotify/webhook-{name}" for name in ("url", "url-4", "url-12", "telegram", "on_call.url")]
        for number, path in enumerate(files):
            # Nobody listens there, and a healthy cluster sends nothing.
            self.machine.write(path, f"http://127.0.0.1:1/hook{number}", mode=0o600)
        self.configure({**self.settings(), "recipient": [{"webhook_file": path} for path in files]})
        self.assertIn("systemctl daemon-reload", self.start(result="exit-code"))
        self.machine.run("systemctl", "daemon-reload")
        tried = self.machine.run("petanotify", "test-mail", check=False).stdout
        self.assertEqual(tried.count("through the webhook"), len(files), tried)
        self.assertNotIn("may not read", tried)
        # A file that is gone must not keep the service from starting.
        self.machine.path(files.pop()).unlink()
        self.configure(self.settings())
        self.start()

    def test_timer(self):
        """passes keep coming however the last one ended, and while the clock is never set"""
        # Whoever waits for the clock waits for ever.
        never = "[Unit]\nWants=time-sync.target\nBefore=time-sync.target\n"
        never += "[Service]\nType=oneshot\nExecStart=sleep infinity\n"
        self.machine.write("/etc/systemd/system/never.service", never)
        unit = self.machine.path(f"/usr/lib/systemd/system/{TIMER}")
        # The same timer with seconds for minutes.
        self.machine.write(f"/etc/systemd/system/{TIMER}", unit.read_text().replace("1min", "1s"))
        # Else systemd soon refuses to start it so often.
        self.machine.write(f"/etc/systemd/system/{SERVICE}.d/often.conf", "[Unit]\nStartLimitIntervalSec=0\n")
        self.drop_in("ExecStart=\nExecStart=true\n")
        self.machine.run("systemctl", "start", "--no-block", "never.service")
        self.machine.run("systemctl", "enable", "--now", TIMER)
        self.expect_passes("success")
        self.drop_in("ExecStart=\nExecStart=false\n")
        self.expect_passes("exit-code")
        self.drop_in("ExecStart=\nExecStart=sleep 60\nTimeoutStartSec=100ms\n")
        self.expect_passes("timeout")
        self.drop_in("ExecStart=\nExecStart=sleep 1.5\n")
        self.expect_passes("success")
        # For some time each pass is skipped.
        self.drop_in("ExecStart=\nExecStart=true\n[Unit]\nConditionPathExists=/run/go\n")
        time.sleep(3)
        self.machine.write("/run/go", "")
        self.expect_passes("success")
        self.machine.run("systemctl", "restart", TIMER)
        self.expect_passes("success")
        self.machine.run("systemctl", "daemon-reload")
        self.expect_passes("success")
        self.assertEqual(self.show("time-sync.target", "ActiveState"), "inactive")

    def expect_passes(self, result):
        """Two further passes begin, and they end so."""
        for _ in range(2):
            began = self.show(SERVICE, "InactiveExitTimestampMonotonic")
            wait_until(
                lambda began=began: self.show(SERVICE, "InactiveExitTimestampMonotonic") != began,
                f"a further pass ({result})",
            )
        wait_until(lambda: self.show(SERVICE, "Result") == result, f"a pass that ends with {result}")

    def test_in_petasans_place(self):
        """PetaSAN's own service stays silent while the drop-in is there, and nobody is told of an error"""
        self.start_petasan()
        self.assertEqual(self.senders(), ["PetaSAN"])
        self.replace_petasan()
        self.assertEqual(self.senders(), [])
        self.machine.run("systemctl", "start", PETASAN)
        self.assertEqual(self.senders(), [])
        self.machine.shell(guide_script("systemctl start petasan-notification"))
        self.assertEqual(self.senders(), ["PetaSAN"])
