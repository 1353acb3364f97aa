"""Installation, upgrade and removal."""

import functools
import json
import os
import re
import shutil

from tests.system.packages import common
from tests.system.packages.built import DIST, PACKAGES, deb, field, rpm
from tests.system.packages.common import (
    CONFIG,
    OWN_KEYRING,
    PASSWORD,
    PETASAN,
    SERVICE,
    STATE,
    TIMER,
    OnMachine,
    cluster,
)
from tests.system.parts import REPOSITORY, last_release
from tests.system.parts.docs import shell_blocks
from tests.system.parts.machines import make_root
from tests.system.parts.processes import (
    run,
    wait_until,
)


@functools.cache
def deb_of_last_release():
    """The .deb that the last release's own scripts make of its program."""
    source = common.folder / "last-release"
    source.mkdir()
    run(["git", "-C", REPOSITORY, "archive", "--output", source / "source.tar", last_release.LAST_RELEASE])
    run(["tar", "--extract", "--file", source / "source.tar", "--directory", source])
    program = source / f"target/{os.uname().machine}-unknown-linux-gnu/release/petanotify"
    program.parent.mkdir(parents=True)
    run(["strip", "-o", program, last_release.built()])
    # The package quotes Zig's licenses, and --no-build does not install Zig.
    (source / "target/packaging-tools").symlink_to(last_release.BUILD / "packaging-tools")
    environment = {**os.environ, "CARGO_TARGET_DIR": str(source / "target"), "DPKG_DEB_COMPRESSOR_LEVEL": "0"}
    run([source / "packaging/build-deb", "--no-build"], environment=environment, limit=300)
    (made,) = source.glob("target/package/*.deb")
    return made


def readme_block(text):
    """The commands of the block in README.md that has a line with that text."""
    (block,) = [block for block in shell_blocks("README.md") if text in block]
    return [line.split(" # ")[0].strip() for line in block.splitlines()]


class Life(OnMachine):
    """A package's life on a clean machine, from the first installation to the purge."""

    suite = None

    @classmethod
    def setUpClass(cls):
        cls.root = make_root(cls.suite)

    def test_life(self):
        machine = self.machine
        before = self.tree()

        (line,) = [line for line in readme_block("apt install") if line.startswith("apt ")]
        said = machine.shell(f"cd {deb().parent} && {line.replace('apt ', 'apt-get --yes ')}").stdout
        self.assertIn("the timer was not started", said)
        self.assertIn("petanotify config check", said)
        self.assertEqual(self.timer(), ("inactive", "disabled"))
        self.assertIn(field("Version"), machine.run("petanotify", "--version").stdout)
        self.assertIn("default", machine.run("petanotify", "config", "show").stdout)
        self.assertIn("# [[recipient]]", machine.path(CONFIG).read_text())
        self.assertEqual(machine.run("stat", "--format=%a", CONFIG).stdout.strip(), "644")

        self.configure(self.settings(**{"checks.nodes": {"enabled": False}}))
        self.put_ceph("one-osd-down")
        self.assertIn("osd.", machine.run("petanotify", "check", "--dry-run").stdout)
        self.expect_mail("osd.")
        self.assertEqual(self.owners(STATE), {"petanotify:petanotify"})
        # No pass shall change the state behind our back.
        never = "[Timer]\nOnCalendar=\nOnCalendar=2099-01-01\n"
        machine.write(f"/etc/systemd/system/{TIMER}.d/test.conf", never)
        machine.run("systemctl", "daemon-reload")
        machine.run("systemctl", "enable", "--now", TIMER)

        self.kept = self.read_kept()
        self.apt("install", self.newer("+1"))
        self.expect_kept("the upgrade")
        self.assertEqual(self.timer(), ("active", "enabled"))
        self.start()
        self.assertEqual(self.subjects(), [], "what was known before the upgrade is no news after it")

        machine.run("systemctl", "stop", TIMER)
        self.apt("install", self.newer("+2"))
        self.assertEqual(self.timer(), ("inactive", "enabled"), "an upgrade starts what was stopped")
        machine.run("systemctl", "start", TIMER)

        self.kept = self.read_kept()
        self.apt("remove", "petanotify")
        self.expect_kept("the removal")
        self.assertEqual(self.timer()[0], "inactive")
        self.assertFalse(machine.path("/usr/bin/petanotify").exists())

        self.apt("install", deb())
        self.expect_kept("coming back")
        self.assertEqual(self.timer(), ("active", "enabled"))

        self.apt("purge", "petanotify")
        machine.run("rm", "--recursive", "/srv", "/usr/bin/ceph", "/etc/petanotify/ca.pem", "/etc/petanotify")
        machine.run("rm", "--recursive", f"/etc/systemd/system/{TIMER}.d")
        self.assertEqual(sorted(self.tree() - before), [])
        self.assertEqual(self.machine.state(), "running", machine.run("systemctl", "--failed").stdout)

    def apt(self, *arguments):
        options = ["--yes", "--quiet", "--quiet", "--allow-downgrades"]
        return self.machine.run("apt-get", *options, *arguments).stdout

    def newer(self, suffix):
        """The package under a higher version."""
        work = common.folder / f"newer{suffix}"
        made = PACKAGES / "newer" / f"{self.suite}{suffix}.deb"
        if not work.exists():
            run(["dpkg-deb", "--raw-extract", deb(), work])
        control = work / "DEBIAN/control"
        version = f"Version: {field('Version')}{suffix}"
        control.write_text(re.sub(r"^Version: .*", version, control.read_text(), flags=re.MULTILINE))
        made.parent.mkdir(exist_ok=True)
        self.addCleanup(shutil.rmtree, made.parent, ignore_errors=True)
        run(["dpkg-deb", "-Znone", "--build", work, made])
        return made

    def read_kept(self):
        """Returns the files that outlast the package."""
        return {path: self.machine.path(path).read_text() for path in (CONFIG, PASSWORD, f"{STATE}/state.json")}

    def expect_kept(self, what):
        self.assertEqual(self.read_kept(), self.kept, f"after {what}")

    def tree(self):
        """All files but those of apt, dpkg and the log, and what they are there for."""
        passed_over = [
            "/proc",
            "/sys",
            "/dev",
            "/tmp",
            "/root",
            "/var/log",
            "/var/cache",
            "/var/lib/apt",
            "/var/lib/dpkg",
        ]
        passed_over += ["/run/systemd", "/run/log", str(PACKAGES)]
        # Of what petanotify recommends: certificates.
        passed_over += ["/etc/ssl", "/usr/share/ca-certificates", "/usr/lib/ssl"]
        prune = [word for path in passed_over for word in ("-path", path, "-prune", "-o")]
        found = self.machine.run("find", "/", *prune, "-name", "*petanotify*", "-print").stdout
        return set(found.split())


def life_on(suite, description):
    def test(self):
        Life.test_life(self)

    test.__doc__ = description
    return type(f"Life_{suite}", (Life,), {"suite": suite, "test_life": test})


class Tarball(OnMachine):
    """The tarball, on a machine without the package's user and units."""

    root = "/"

    def test_advice_under_cron(self):
        """the commands of config check close a secret, and let a real cron send an alert"""
        machine, ceph = self.machine, cluster().ceph
        machine.shell("rm -rf /etc/ceph /etc/petanotify /var/lib/petanotify; ! getent group petanotify")
        (tarball,) = DIST.glob("*.tar.gz")
        shutil.copy(tarball, machine.path("/root"))
        (unpack,) = [it for it in shell_blocks("man/install.md") if "tar -xf" in it]
        machine.shell(f"cd /root && {unpack}")
        machine.write("/etc/ceph/ceph.conf", re.sub(r"(?m)^keyring = .*\n", "", ceph.conf.read_text()))
        machine.write(OWN_KEYRING, ceph.readonly_keyring.read_text(), mode=0o600)
        self.configure(self.settings())
        machine.run("chmod", "644", PASSWORD)
        checks = json.loads(machine.shell("petanotify config check --json").stdout)["checks"]
        advice = {it["section"]: it["advice"] for it in checks if it["outcome"] == "warning"}
        machine.shell(advice["config"].removeprefix("Run: "))
        self.assertEqual(machine.run("find", PASSWORD, "-perm", "-o=r").stdout, "")
        machine.write("/etc/cron.d/petanotify", "".join(f"{it.strip()}\n" for it in advice["timer"].splitlines()[1:]))
        ceph.kill_osd(2)
        machine.run("systemctl", "start", "cron")
        wait_until(lambda: self.mail.read("ops"), "the mail of a run by cron", limit=200)
        self.assertIn("osd.2", self.subjects()[0])


class Removal(OnMachine):
    """Who sends alerts when petanotify has replaced PetaSAN's service, and goes."""

    root = "/"

    def setUp(self):
        super().setUp()
        self.machine.shell("rm -rf /etc/ceph /etc/petanotify /var/lib/petanotify /usr/sbin/policy-rc.d")
        self.start_petasan()

    def expect_senders(self, step, *names):
        print(f"who sends after {step}: {' and '.join(self.senders()) or 'nobody'}")
        self.assertEqual(self.senders(), list(names))

    def install_last_release(self):
        machine, ceph = self.machine, cluster().ceph
        machine.write("/etc/ceph/ceph.conf", re.sub(r"(?m)^keyring = .*\n", "", ceph.conf.read_text()))
        machine.write(OWN_KEYRING, ceph.readonly_keyring.read_text(), mode=0o600)
        self.configure(self.settings())
        shutil.copy(deb_of_last_release(), machine.path("/root/last.deb"))
        machine.run("dpkg", "--no-triggers", "--force-confold", "--install", "/root/last.deb")

    def test_upgrade_in_an_outage(self):
        """the upgrade from the last release keeps an alert, its acknowledgement and a queued mail"""
        machine, ceph = self.machine, cluster().ceph

        def answer(*words):
            return machine.run("petanotify", *words, check=False).stdout

        def has_queued_mail():
            machine.run("systemctl", "start", SERVICE, check=False)
            return "ops@" in answer("queue", "list")

        self.install_last_release()
        machine.run("systemctl", "stop", TIMER)
        ceph.kill_osd(2)
        incident = re.search(r"outage-\w+", self.expect_mail("osd.2"))[0]
        machine.run("petanotify", "ack", "osd.2", "--why", "disk ordered")
        self.addCleanup(self.mail.heal)
        self.mail.stop()
        ceph.kill_osd(1)
        wait_until(has_queued_mail, "the mail about osd.1 to be queued", limit=120)

        machine.run("dpkg", "--no-triggers", "--force-confold", "--install", deb())
        self.assertIn(field("Version"), answer("--version"))
        self.assertTrue(has_queued_mail())
        self.mail.start()
        machine.run("petanotify", "queue", "flush")
        mail = self.mail.read("ops")[0].get_body(("plain",)).get_content()
        self.assertIn(incident, mail)
        for text in (mail, answer("status", "--all")):
            for kept in ("osd.1", "disk ordered"):
                self.assertIn(kept, " ".join(text.split()))

    def test_from_last_release(self):
        """install the last release, replace PetaSAN's service, upgrade and purge: somebody always sends"""
        machine, ceph = self.machine, cluster().ceph
        self.install_last_release()
        self.expect_senders(f"installing {last_release.LAST_RELEASE}", "petanotify", "PetaSAN")
        self.replace_petasan()
        self.expect_senders("replacing PetaSAN's service", "petanotify")
        settings = machine.path(CONFIG).read_text()
        # If dpkg asks which configuration to keep, it finds no answer, and fails.
        upgrade = ["dpkg", "--no-triggers", "--no-force-confold,confdef", "--install"]
        self.assertNotIn("PetaSAN", machine.run(*upgrade, deb()).stdout)
        self.assertEqual(machine.path(CONFIG).read_text(), settings)
        machine.run("systemctl", "start", PETASAN)
        self.expect_senders(f"the upgrade to {field('Version')}", "petanotify")
        ceph.kill_osd(2)
        self.expect_mail("osd.2")
        said = self.remove("dpkg", "--no-triggers", "--purge", "petanotify")
        self.expect_senders(f"the purge ({said})", "PetaSAN")
        self.assertFalse(machine.path(f"/etc/systemd/system/{PETASAN}.d").exists())
        self.assertFalse(machine.path(CONFIG).exists())

    def test_rpm(self):
        """the .rpm gives PetaSAN's service back when it goes, and not when it is replaced"""
        self.machine.run("rpm", "--nodeps", "--install", rpm())
        self.replace_petasan()
        self.machine.run("rpm", "--nodeps", "--reinstall", rpm())
        self.machine.run("systemctl", "start", PETASAN)
        self.assertNotIn("PetaSAN", self.senders())
        self.assertIn("its leader", self.remove("rpm", "--nodeps", "--erase", "petanotify"))
        self.assertEqual(self.senders(), ["PetaSAN"])

    def test_rpm_folders(self):
        """after a run of the service, the .rpm leaves no empty folder and no drop-in, and keeps the state"""
        machine = self.machine
        machine.run("rpm", "--nodeps", "--install", rpm())
        machine.run("systemctl", "start", SERVICE, check=False)
        machine.run("test", "-f", f"/run/systemd/generator/{SERVICE}.d/zz-rescue.conf")
        machine.run("rm", "/run/petanotify/verdict.json")
        machine.write(f"{STATE}/state.json", "{}")
        machine.run("rpm", "--nodeps", "--erase", "petanotify")
        places = ["/etc", "/run", "/usr/share", "/usr/lib/systemd", "/var/cache", "/var/lib"]
        left = machine.run("find", *places, "-maxdepth", "3", "-type", "d", "-name", "petanotify*").stdout
        self.assertEqual(left.split(), [STATE])

    def test_other_nodes(self):
        """PetaSAN's service is started unless another node leads, and one that is masked is named"""
        install = ["dpkg", "--no-triggers", "--install", deb()]
        remove = ["dpkg", "--no-triggers", "--remove", "petanotify"]
        for leader, said, senders in (("node2", "its leader node2", []), (None, "leader is unknown", ["PetaSAN"])):
            self.machine.run(*install)
            self.replace_petasan()
            self.assertIn(said, self.remove(*remove, leader=leader))
            self.assertEqual(self.senders(), senders)
            self.machine.run("systemctl", "start", PETASAN)
            self.assertEqual(self.senders(), ["PetaSAN"], "once this node leads")
        self.machine.run(*install)
        self.assertNotIn("PetaSAN", self.machine.run(*remove).stdout, "it was never replaced")
        self.machine.run(*install)
        self.machine.run("systemctl", "mask", "--now", PETASAN)
        self.assertIn("systemctl unmask", self.remove(*remove))
