"""The import from PetaSAN, the commands of the setup guide, and `config check`."""

import os
import re
import subprocess

from tests.system.cluster import scenario
from tests.system.cluster.common import ANOTHER
from tests.system.cluster.scenario import WRONG, Scenario
from tests.system.parts.cluster import LOGIN
from tests.system.parts.consul import Consul
from tests.system.parts.consul import binary as consul_binary
from tests.system.parts.docs import shell_blocks
from tests.system.parts.processes import (
    PartFailed,
    free_ports,
)


class ImportScenarios(Scenario):
    """An empty configuration, with the mail settings and followers in PetaSAN's own keys."""

    def setUp(self):
        super().setUp()
        self.petanotify.settings = None
        self.petanotify.environment = {
            "CEPH_ARGS": f"--conf {self.ceph.conf} --name {self.ceph.readonly_name}"
            f" --keyring {self.ceph.readonly_keyring}",
            "CONSUL_HTTP_ADDR": self.consul.url(),
            "SSL_CERT_FILE": str(self.mail.ca_file),
        }
        self.addCleanup(self.consul.delete, "PetaSAN/Config")
        self.addCleanup(self.consul.delete, "PetaSAN/Users/?recurse")

    def put_users(self):
        for user, notify, address in [
            ("admin", False, "admin@example.org"),
            ("mary", True, "ops@example.org"),
            ("nightshift", True, "oncall@example.org"),
            ("intern", True, ""),
        ]:
            self.consul.put(
                f"PetaSAN/Users/{user}",
                {"name": user.title(), "user_name": user, "password": "5e884898da", "role_id": 1}
                | {"email": address, "notfiy": notify},
            )

    def put_settings(self):
        self.consul.put(
            "PetaSAN/Config",
            {
                "email_notify_smtp_server": self.mail.host,
                "email_notify_smtp_port": str(self.mail.starttls_port),
                "email_notify_smtp_email": self.mail.address(LOGIN),
                "email_notify_smtp_password": scenario.cluster.password,
                "email_notify_smtp_security": 2,
                "storage_engine": "bluestore",
            },
        )

    def test_empty_configuration(self):
        """an empty configuration: all from PetaSAN, then from what is kept of it"""
        self.put_users()
        self.put_settings()
        self.check_quiet()
        self.ceph.kill_osd(2)
        first = self.expect_wrong("osd.2")
        shown = self.petanotify.run("config", "show")
        self.assertIn("ops@example.org", shown.stdout)
        self.assertIn("PetaSAN", shown.stdout)

        kept = self.petanotify.state_file.parent / "petasan-import.json"
        self.assertEqual(oct(kept.stat().st_mode & 0o777), oct(0o600))
        (closed,) = free_ports(1)
        self.petanotify.environment["CONSUL_HTTP_ADDR"] = f"127.0.0.1:{closed}"
        self.ceph.kill_osd(1)
        without_consul = [r"nodes", r"(?m)^petanotify: warning: .*PetaSAN"]
        update = self.expect_wrong("osd.1", "osd.2", within=ANOTHER, status=1, said=without_consul)
        self.expect_thread(first, update)

    def test_mail_not_set_up(self):
        """mail is not set up: alerts wait, the pass says what is missing, then they go out"""
        missing = r"(?m)^petanotify: error: mail is not set up: .*PetaSAN"
        self.check(said=[missing])
        self.ceph.kill_osd(2)
        self.check(status=1, said=[missing])
        self.expect_no_mail()
        self.assertEqual(len(self.queue()), 1)
        self.put_settings()
        self.check(status=1, said=[r"(?m)^petanotify: warning: no recipients are configured"])
        self.put_users()
        self.check()
        self.expect_mails(WRONG)


def readme_commands(program):
    """The commands of README.md and the setup guide that begin with this program."""
    lines = "".join(shell_blocks("README.md") + shell_blocks("man/setup-ceph.md")).splitlines()
    lines = [line for line in lines if line.startswith(program + " ")]
    if not lines:
        raise PartFailed(f"the documentation has no command that begins with {program}")
    return lines


class ReadmeScenarios(Scenario):
    def test_any_other_cluster(self):
        """the commands of README.md and setup-ceph.md: a key that can only look, a node"""
        keyrings = scenario.folder / "etc-ceph"
        keyrings.mkdir()
        for line in readme_commands("(umask"):
            self.type_in(line.replace("/etc/ceph", str(keyrings)), CEPH_CONF=self.ceph.conf)
        self.petanotify.settings["ceph"]["name"] = "client.petanotify"
        keyring = keyrings / "ceph.client.petanotify.keyring"
        self.petanotify.settings["ceph"]["keyring"] = str(keyring)
        self.consul.delete("PetaSAN/Nodes/node1")
        self.addCleanup(scenario.cluster.put_node, "node1")
        for line in readme_commands("consul"):
            consul = str(consul_binary())
            line = line.replace("consul", consul, 1)
            self.type_in(line, CONSUL_HTTP_ADDR=self.consul.url())
        checks = {check["name"]: check for check in self.dry_run()["checks"]}
        self.assertEqual({check["state"] for check in checks.values()}, {"ok"})
        self.assertEqual(checks["nodes"]["summary"], "all 5 nodes are up")

    def type_in(self, line, **environment):
        environment = {name: str(value) for name, value in environment.items()}
        shell = subprocess.run(
            ["sh", "-c", line],
            env=os.environ | environment,
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        self.assertEqual(shell.returncode, 0, f"{line}: {shell.stderr}")


class ConfigCheckScenarios(Scenario):
    """`config check`: what is wrong, what to do about it, and that nothing is sent."""

    def found(self, *, failed=()):
        """What was found, by section and name; of several the first that is not ok, else the first.

        `failed` are all that must have failed.
        """
        before = self.mail.log().count("message-id=")
        run = self.petanotify.run("config", "check", "--json")
        self.assertEqual((run.status, run.stderr), (1 if failed else 0, ""))
        document = run.json
        self.assertEqual((document["version"], document["ok"]), (1, not failed))
        found = {}
        for check in document["checks"]:
            key = f"{check['section']} {check['name']}"
            is_worse = key in found and found[key]["outcome"] == "ok" != check["outcome"]
            if key not in found or is_worse:
                found[key] = check
        bad = [key for key, check in found.items() if check["outcome"] == "failed"]
        self.assertEqual(bad, list(failed), run.stdout)
        for check in found.values():
            self.assertEqual(check["advice"] is None, check["outcome"] == "ok", check)
        self.assertEqual(self.mail.log().count("message-id="), before, "a mail was sent")
        self.assertFalse(self.petanotify.state_file.parent.exists(), "something was left behind")
        return found

    def expect(self, check, detail, *lines):
        """The finding says that, and has these lines in its advice."""
        self.assertRegex(check["detail"], detail)
        for line in lines:
            self.assertIn(line, (check["advice"] or "").splitlines())

    def test_config_check_healthy(self):
        """config check on a healthy cluster: a tick for each edge, and no mail"""
        found = self.found()
        self.assertEqual(
            {key for key, check in found.items() if check["outcome"] == "ok"} - {"timer timer", "timer cron"},
            {"config file", "ceph cluster", "ceph ports", "consul agent", "mail server", "state folder"},
        )
        self.expect(found["ceph ports"], r"\Athe OSD ports of 2 hosts answer\Z")
        self.expect(found["ceph cluster"], r"\A4 OSDs, 4 up, ")
        self.expect(found["consul agent"], r", 5 nodes, 5 alive\Z")
        self.expect(
            found["mail server"],
            r", TLS 1\.3, certificate by A private CA until \d{4}-\d\d-\d\d, login as storage, ",
        )
        self.expect_no_mail()

    def test_config_check_keys(self):
        """config check without a keyring, and with too few rights"""
        ceph = self.petanotify.settings["ceph"]
        missing = self.petanotify.folder / "new.keyring"
        ceph["keyring"] = str(missing)
        advice = self.found(failed=["ceph cluster"])["ceph cluster"]["advice"]
        make = f"ceph auth get-or-create {self.ceph.readonly_name} mon 'allow r' mgr 'allow r'"
        self.assertIn(make, advice)

        # What was advised helps; Ceph's own --conf is only for this private cluster.
        script = make.replace("ceph auth", f"ceph --conf {self.ceph.conf} auth")
        subprocess.run(["sh", "-ec", f"{script} -o {missing}"], check=True, timeout=60)
        self.found()

        name = ceph["name"] = "client.few"
        keyring = self.petanotify.folder / "few.keyring"
        ceph["keyring"] = str(keyring)
        self.addCleanup(self.ceph.command, "auth", "rm", name)
        self.ceph.create_key(name, keyring, "mon", 'allow command "mon metadata"')
        found = self.found(failed=["ceph cluster"])
        self.expect(found["ceph cluster"], "EACCES")
        self.assertIn("ceph auth get-or-create client.petanotify mon", found["ceph cluster"]["advice"])
        self.assertNotIn("auth caps", found["ceph cluster"]["advice"])
        self.ceph.command("auth", "caps", name, "mon", "allow r")
        self.found()

    def test_config_check_monitor_and_consul(self):
        """config check with the monitor and the Consul agent down"""
        self.petanotify.settings["ceph"]["timeout"] = "3s"
        (closed,) = free_ports(1)
        self.petanotify.settings["consul"]["address"] = f"http://127.0.0.1:{closed}"
        self.ceph.kill_mon()
        found = self.found(failed=["ceph cluster", "consul agent"])
        self.expect(found["ceph cluster"], "timed out|no answer within 3 s")
        self.expect(found["consul agent"], "connection refused")
        self.assertIn("pgrep -a consul", found["consul agent"]["advice"])

    def test_config_check_access_control(self):
        """config check with Consul's access control: the policy that it names is enough"""
        master = "0b0cb7a6-3f3c-4a4e-8d0f-5c8a1f0c7d55"
        with Consul(scenario.folder / "consul-to-check", agents=1, master_token=master) as consul:
            consul.put("PetaSAN/Nodes/node1", {"name": "node1"})
            settings = self.petanotify.settings["consul"]
            settings["address"] = consul.url()
            self.petanotify.secrets += [master]
            advice = self.found(failed=["consul agent"])["consul agent"]["advice"]
            rules = re.search(r"(?m)^  consul acl policy create .* -rules '(.*)'$", advice)[1]
            token = consul.create_token(rules)
            self.petanotify.secrets += [token]
            settings["token_file"] = self.petanotify.write_secret("consul-token", token)
            found = self.found()
            self.expect(found["consul agent"], r", 1 node, 1 alive\Z")

    def test_config_check_mail(self):
        """config check with a wrong password, a refused recipient and an expired certificate"""
        smtp = self.petanotify.settings["smtp"]
        good = dict(smtp)
        self.petanotify.secrets += ["not the password"]
        smtp["password_file"] = self.petanotify.write_secret("wrong", "not the password")
        found = self.found(failed=["mail server"])
        self.expect(found["mail server"], r"535 ", "Check smtp.username and the password")

        smtp.update(good)
        self.petanotify.settings["recipient"].insert(0, {"address": "gone@example.org"})
        found = self.found(failed=["mail recipient"])
        self.expect(found["mail recipient"], r"\Agone@example\.org: .*550 .*User unknown")
        del self.petanotify.settings["recipient"][0]

        smtp["port"] = self.mail.expired_port
        found = self.found(failed=["mail server"])
        self.expect(
            found["mail server"],
            r"certificate expired \d+ d (\d+ h )?ago",
            "Renew it (or is this node's clock wrong?)",
        )
        smtp["port"] = self.mail.self_signed_port
        self.expect(self.found(failed=["mail server"])["mail server"], "certificate")
        smtp["verify"] = False
        found = self.found()
        self.assertEqual(found["mail server"]["outcome"], "warning")
        self.expect(found["mail server"], "not verified")
