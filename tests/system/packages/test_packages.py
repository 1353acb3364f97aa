"""The packages: what is in them, their life on clean machines, a real pass in the service's sandbox.

Needs root, the packages that tests/system/install names, and the release built by
packaging/build-release. Run as a program it prints one line per
test, everything it knows about one that failed, and the count in the last line.

    python3 -m tests.system.packages.test_packages [NAME…]     all tests, or those whose name contains one of these

The tests have no network. If the last release is not built yet, first run
`python3 -m tests.system.parts.last_release`, which may download crates.

The environment may ask for more:
    PETANOTIFY_CLEAN_SUITES="…"     clean machines of these suites instead of Debian 11; xenial and bionic add
                                    systemd 229 and 237, and need Ubuntu's archive
    PETANOTIFY_REBUILD=1            compiles everything a second time, elsewhere, and compares
    PETANOTIFY_CEPH_SUITES="…"      the sandbox with the Ceph of these Debian suites as well
"""

import contextlib
import functools
import hashlib
import io
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tarfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.system.cluster.common import PlainResult
from tests.system.packages.pve_mount import PveMount
from tests.system.parts import REPOSITORY, last_release
from tests.system.parts.ceph_standin import CephStandIn, command_script, recorded_answers
from tests.system.parts.cluster import Cluster
from tests.system.parts.docs import shell_blocks
from tests.system.parts.machines import BUILD, UBUNTU, Machine, into_private_network, make_root
from tests.system.parts.petanotify import COMMAND_TIMEOUT, to_toml
from tests.system.parts.processes import (
    PartFailed,
    end_orderly_on_signals,
    private_folder,
    run,
    wait_until,
)

PACKAGES = REPOSITORY / "target/package"
DIST = REPOSITORY / "target/dist"
OLD_C_LIBRARY = BUILD / "real-parts/sysroot_linux-64-2.17/x86_64-conda-linux-gnu/sysroot/lib64"
CLEAN_SUITES = os.environ.get("PETANOTIFY_CLEAN_SUITES", "bullseye").split()
CEPH_SUITES = os.environ.get("PETANOTIFY_CEPH_SUITES", "").split()

SERVICE = "petanotify.service"
TIMER = "petanotify.timer"
CONFIG = "/etc/petanotify/petanotify.toml"
PASSWORD = "/etc/petanotify/smtp-password"
STATE = "/var/lib/petanotify"
OWN_KEYRING = "/etc/ceph/ceph.client.petanotify.keyring"
ADMIN_KEYRING = "/etc/ceph/ceph.client.admin.keyring"
CONF_COPY = "/var/cache/petanotify-ceph-conf/ceph.conf"
PETASAN = "petasan-notification.service"
LEADER_KEY = "PetaSAN/Services/ClusterLeader"

# The exposure that `systemd-analyze security` may find, in tenths.
EXPOSURE_LIMIT = 15

UNITS_LEFT = "ls /run/systemd/system /run/credentials; systemctl list-units --all"

PAGES = [f"/usr/share/man/man{page.suffix[1:]}/{page.name}.gz" for page in REPOSITORY.glob("man/*.[1-8]")]
GUIDE = [f"/usr/share/doc/petanotify/guide/{page.name}" for page in REPOSITORY.glob("man/*.md")]
PROGRAMS = [
    "/usr/bin/petanotify",
    "/usr/lib/systemd/system-generators/petanotify-generator",
    "/usr/share/doc/petanotify/examples/reboot-in-turn",
    "/usr/share/petanotify/copy-ceph-conf",
    "/usr/share/petanotify/copy-credentials",
    "/usr/share/petanotify/give-back",
    "/usr/share/petanotify/rescue",
]
FILES = [
    *PAGES,
    *GUIDE,
    *PROGRAMS,
    "/etc/petanotify/petanotify.toml",
    "/usr/lib/systemd/system/petanotify.service",
    "/usr/lib/systemd/system/petanotify.timer",
    "/usr/share/bash-completion/completions/petanotify",
    "/usr/share/doc/petanotify/changelog.gz",
    "/usr/share/doc/petanotify/examples/ansible.yml",
    "/usr/share/doc/petanotify/examples/cron",
    "/usr/share/doc/petanotify/examples/own-key-only.conf",
    "/usr/share/doc/petanotify/examples/petanotify.rules.yml",
    "/usr/share/doc/petanotify/examples/petasan-notification.conf",
    "/usr/share/doc/petanotify/examples/sendmail-fallback.conf",
    "/usr/share/fish/vendor_completions.d/petanotify.fish",
    "/usr/share/petanotify/older-than-236.conf",
    "/usr/share/petanotify/older-than-240.conf",
    "/usr/share/petanotify/older-than-247.conf",
    "/usr/share/petanotify/petanotify-ceph-conf.service",
    "/usr/share/petanotify/petanotify-prepare.service",
    "/usr/share/petanotify/petanotify-rescue.service",
    "/usr/share/petanotify/plain.conf",
    "/usr/share/petanotify/zz-ceph-conf-copy.conf",
    "/usr/share/petanotify/zz-rescue.conf",
    "/usr/share/zsh/vendor-completions/_petanotify",
]
LICENCE_OF_DEB = "/usr/share/doc/petanotify/copyright"
LICENCE_OF_RPM = "/usr/share/licenses/petanotify/LICENSE"
NOTICES = ["third-party-notices", "rust-library-notices.html"]

stage = contextlib.ExitStack()
folder = None


def setUpModule():
    global folder
    folder = stage.enter_context(private_folder("petanotify-packages"))


def tearDownModule():
    stage.close()


@functools.cache
def cluster():
    """A real Ceph, Consul and mail server, for all tests that need one of them."""
    return stage.enter_context(Cluster(folder / "cluster"))


def package(pattern):
    """The one package of that name that is built."""
    found = list(PACKAGES.glob(pattern))
    if len(found) != 1:
        raise PartFailed(f"{len(found)} files like {PACKAGES}/{pattern}: run packaging/build-release")
    return found[0]


def deb():
    return package("petanotify_*.deb")


def rpm():
    return package("petanotify-*.rpm")


def field(name):
    return run(["dpkg-deb", "--field", deb(), name]).strip()


def digest(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()


@functools.cache
def packaged_program():
    """The program in the .deb."""
    run(["dpkg-deb", "--extract", deb(), folder / "unpacked"])
    return folder / "unpacked/usr/bin/petanotify"


def deb_of_last_release():
    """The .deb that the last release's own scripts make of its program."""
    source = folder / "last-release"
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


def guide_script(text):
    """The block of the guide for PetaSAN that contains this text, as a script that stops at the first error."""
    (block,) = [block for block in shell_blocks("man/setup-petasan.md") if text in block]
    return "set -e\n" + block


def commands_of(example):
    """The commands that an example tells in its comments."""
    lines = (REPOSITORY / "packaging/examples" / example).read_text().splitlines()
    commands = [line.removeprefix("#     ") for line in lines if line.startswith("#     ")]
    return [command for command in commands if not command.startswith("(umask")]


class Contents(unittest.TestCase):
    def test_files(self):
        """the .deb holds what it should, readable for all, and one configuration file"""
        result = subprocess.run(["dpkg-deb", "--fsys-tarfile", deb()], capture_output=True, check=True)
        with tarfile.open(fileobj=io.BytesIO(result.stdout)) as archive:
            members = {member.name.removeprefix("."): member for member in archive if member.isfile()}
        licences = [LICENCE_OF_DEB, *(f"/usr/share/doc/petanotify/{name}" for name in NOTICES)]
        self.assertEqual(sorted(members), sorted([*FILES, *licences, "/usr/share/lintian/overrides/petanotify"]))
        for name, member in members.items():
            mode = 0o755 if name in PROGRAMS else 0o644
            self.assertEqual((oct(member.mode), member.uid, member.gid), (oct(mode), 0, 0), name)
        self.assertEqual(run(["dpkg-deb", "--info", deb(), "conffiles"]).split(), [CONFIG])

    def test_rpm(self):
        """the .rpm holds the same, installs whole, and goes again"""
        listed = [name.replace("vendor-completions/_", "site-functions/_") for name in FILES]
        listed += [LICENCE_OF_RPM, *(f"/usr/share/licenses/petanotify/{name}" for name in NOTICES)]
        entries = run(["rpm", "-qp", "--queryformat", r"[%{FILEMODES:perms} %{FILENAMES}\n]", rpm()]).splitlines()
        self.assertEqual([it.split()[1] for it in entries if not it.startswith("drwxr-xr-x")], sorted(listed))
        # Its mode differs between distributions, so owning it would be a conflict.
        self.assertNotIn("drwxr-xr-x /usr/bin", entries)
        self.assertEqual(run(["rpm", "-qpc", rpm()]).split(), [CONFIG])
        root = folder / "rpm"
        root.mkdir()
        at = ["rpm", "--root", root, "--nodeps", "--noscripts"]
        run([*at, "--install", rpm()])
        self.assertEqual(run(["rpm", "--root", root, "--verify", "--nodeps", "petanotify"]), "")
        self.assertIn(field("Version"), run([root / "usr/bin/petanotify", "--version"]))
        run([*at, "--erase", "petanotify"])
        self.assertEqual(list(root.rglob("*petanotify*")), [])
        self.assertEqual(sorted(os.listdir(root / "usr/share")), ["doc", "licenses", "man"])

    def test_notices(self):
        """the .deb, the .rpm and the tarball have the licence notices of what is linked into the program"""
        root = folder / "notices"
        (tarball,) = DIST.glob("*.tar.gz")
        run(["dpkg-deb", "--extract", deb(), root])
        run(["rpm", "--root", root / "rpm", "--nodeps", "--noscripts", "--excludedocs", "--install", rpm()])
        run(["tar", "-xf", tarball, "--strip-components=1", "-C", root])
        of_deb = root / "usr/share/doc/petanotify"
        for other in ("rpm/usr/share/licenses/petanotify", "share/doc/petanotify"):
            for name in NOTICES:
                self.assertEqual(digest(root / other / name), digest(of_deb / name), f"{other}/{name}")
        self.assertIn(f"/usr/share/doc/petanotify/{NOTICES[0]}", (of_deb / "copyright").read_text())
        text, of_rust = ((of_deb / name).read_text() for name in NOTICES)
        self.assertIn("The Rust Project Developers", of_rust)
        for place in (REPOSITORY, BUILD, Path.home() / ".cargo", Path.home() / ".rustup"):
            self.assertFalse(str(place) in text, place)

        sections = dict(it.split("\n", 1) for it in text.split("\n======== ")[1:])
        crates = {title.replace(" ", "-"): body for title, body in sections.items() if "crates.io/crates/" in body}
        # The paths in panic messages show, independently of cargo, some of what is linked.
        linked = re.findall(rb"cargo/registry/src/[^/]+/([^/]+)/", packaged_program().read_bytes())
        self.assertGreater(len(set(linked)), 30)
        self.assertEqual({it.decode() for it in linked} - set(crates), set())
        by_name = {title.split()[0]: body for title, body in sections.items()}
        self.assertEqual({"petanotify", "rcgen", "cc", "syn", "windows-sys"} & set(by_name), set())
        for crate, body in crates.items():
            self.assertRegex(body, rf"-------- {re.escape(crate)}/|(?s:Author: .*has no license file)")
        for label in re.findall(r"The same text as (\S+) above", text):
            self.assertTrue(re.search(rf"-------- {re.escape(label)}\n(?!The same text)", text), label)
        self.assertIn("/third_party/fiat/LICENSE\n", by_name["ring"])
        self.assertRegex(by_name["ring"], "Copyright .* The OpenSSL Project Authors")
        self.assertIn("END OF TERMS AND CONDITIONS", sections["The Apache License"])

    def test_lintian(self):
        """lintian finds neither errors nor warnings"""
        found = run(["lintian", "--allow-root", "--fail-on", "none", "--tag-display-limit", "0", deb()])
        self.assertEqual(found, "")

    def test_binary(self):
        """the program needs no C library newer than 2.17 and names no folder of this machine"""
        binary = packaged_program()
        symbols = run(["objdump", "--dynamic-syms", binary])
        releases = {tuple(map(int, found.split("."))) for found in re.findall(r"GLIBC_([\d.]+)", symbols)}
        self.assertLessEqual(max(releases), (2, 17))
        self.assertIn("libc6 (>= 2.17)", field("Depends"))
        self.assertIn("glibc >= 2.17", run(["rpm", "-qp", "--requires", rpm()]))
        content = binary.read_bytes()
        for place in (REPOSITORY, BUILD, Path.home() / ".cargo"):
            self.assertFalse(bytes(place) in content, place)

    def test_old_c_library(self):
        """with glibc 2.17, the program plays its demo, and mails of a real OSD that is down"""
        loader = [OLD_C_LIBRARY / "ld-linux-x86-64.so.2", "--inhibit-cache", "--library-path", OLD_C_LIBRARY]
        loaded = re.findall(r"=> (/\S+)", run([*loader, "--list", packaged_program()]))
        self.assertEqual({Path(library).parent for library in loaded}, {OLD_C_LIBRARY})
        self.assertIn("version 2.17", run([*loader, OLD_C_LIBRARY / "libc.so.6"]))
        program = [*loader, packaged_program()]
        self.assertIn(field("Version"), run([*program, "--version"]))
        self.assertIn("A mail arrives", run([*program, "demo"]))

        work = folder / "old-c-library"
        work.mkdir()
        (work / "password").touch(mode=0o600)
        (work / "password").write_text(cluster().password)
        settings = cluster().settings("ops")
        # The librados of this machine needs its own C library.
        settings["ceph"] |= {"via": "cli", "timeout": COMMAND_TIMEOUT}
        settings["smtp"]["password_file"] = "password"
        (work / "petanotify.toml").write_text(to_toml(settings))
        self.addCleanup(cluster().ceph.heal)
        cluster().ceph.kill_osd(2)
        # The mail may wait for the second pass.
        for _ in range(2):
            run([*program, "--config", work / "petanotify.toml", "--state", work / "state.json", "check"])
        (mail,) = cluster().mail.read("ops")
        self.assertIn("osd.2", mail.get_body(("plain",)).get_content())

    def test_release(self):
        """the release has both packages, a tarball with the same program and all manuals, and their checksums"""
        name = f"petanotify-{field('Version')}"
        tarball = DIST / f"{name}-{os.uname().machine}-linux.tar.gz"
        sums = dict(line.split()[::-1] for line in (DIST / "SHA256SUMS").read_text().splitlines())
        self.assertEqual(sums, {made.name: digest(made) for made in (deb(), rpm(), tarball)})
        self.assertEqual(sums, {made.name: digest(made) for made in DIST.iterdir() if made.name != "SHA256SUMS"})
        local = folder / "local"
        local.mkdir()
        run(["tar", "-xf", tarball, "--strip-components=1", "-C", local])
        self.assertEqual(digest(local / "bin/petanotify"), digest(packaged_program()))
        self.assertIn(field("Version"), run([local / "bin/petanotify", "--version"]))
        for page in PAGES:
            self.assertTrue((local / page.removeprefix("/usr/")).is_file(), page)
        self.assertTrue(os.access(local / "share/doc/petanotify/examples/reboot-in-turn", os.X_OK))

    def test_reproducible(self):
        """packed in another folder, by somebody with other habits, they are the same to the byte"""
        again = folder / "another folder with a longer name"
        listed = run(["git", "-C", REPOSITORY, "ls-files", "-z", "--cached", "--others", "--exclude-standard"])
        for name in filter(None, listed.split("\0")):
            if (REPOSITORY / name).is_file():
                (again / name).parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(REPOSITORY / name, again / name)
                shutil.copymode(REPOSITORY / name, again / name)
        (again / "target").mkdir()
        (again / "target/packaging-tools").symlink_to(BUILD / "packaging-tools")
        options = []
        if not os.environ.get("PETANOTIFY_REBUILD"):
            (binary,) = BUILD.glob("*-linux-gnu/release/petanotify")
            copy = again / "target" / binary.relative_to(BUILD)
            copy.parent.mkdir(parents=True)
            shutil.copy(binary, copy)
            options = ["--no-build"]
        environment = {**os.environ, "TZ": "Pacific/Auckland", "LC_ALL": "C", "CARGO_NET_OFFLINE": "true"}
        environment.pop("CARGO_TARGET_DIR", None)
        command = ["sh", "-c", 'umask 077; exec "$@"', "sh", again / "packaging/build-release", *options]
        run(command, environment=environment, limit=1200)
        self.assertEqual((again / "target/dist/SHA256SUMS").read_text(), (DIST / "SHA256SUMS").read_text())

    def test_exposure(self):
        """systemd finds little that the service could do beyond its work"""
        unit = REPOSITORY / "packaging/systemd" / SERVICE
        run(["systemd-analyze", "security", "--offline=yes", f"--threshold={EXPOSURE_LIMIT}", unit])


class OnMachine(unittest.TestCase):
    """What the tests on a machine share: a fresh one for each, and a mail server to send to."""

    root = None

    def setUp(self):
        self.mail = cluster().mail
        self.mail.clear()
        cluster().consul.forget()
        self.machine = Machine(folder / self.id(), self.root, shared=[PACKAGES])
        self.machine.__enter__()
        self.addCleanup(self.machine.stop)

    def tearDown(self):
        cluster().ceph.heal()

    def settings(self, **tables):
        """The tables of a configuration file: the mail server with a login, and ops to write to."""
        settings = cluster().settings("ops")
        del settings["ceph"], settings["notify"]
        settings["smtp"]["password_file"] = Path(PASSWORD).name
        settings["smtp"]["ca_file"] = "/etc/petanotify/ca.pem"
        return {**settings, **tables}

    def configure(self, settings):
        self.machine.write("/etc/petanotify/ca.pem", self.mail.ca_file.read_text())
        self.machine.write(PASSWORD, cluster().password + "\n", mode=0o600)
        self.machine.write(CONFIG, to_toml(settings))

    def start(self, *, result="success"):
        """One pass of the service; the journal's new lines."""
        before = self.machine.journal("petanotify")
        self.machine.run("systemctl", "start", SERVICE, check=False)
        after = self.machine.journal("petanotify").removeprefix(before)
        self.assertEqual(self.show(SERVICE, "Result"), result, after)
        return after

    def show(self, unit, name):
        # systemd 229 lacks the option --value.
        shown = self.machine.run("systemctl", "show", "--property", name, unit).stdout
        return shown.strip().removeprefix(f"{name}=")

    def drop_in(self, text):
        self.machine.write(f"/etc/systemd/system/{SERVICE}.d/test.conf", f"[Service]\n{text}")
        self.machine.run("systemctl", "daemon-reload")

    def put_ceph(self, situation):
        """Installs the stand-in. Debian's own Ceph would make the clean machine a big one."""
        CephStandIn(self.machine.path("/srv/ceph")).answer(recorded_answers("16.2.15", situation))
        self.machine.write("/usr/bin/ceph", command_script("/srv/ceph"), mode=0o755)

    def start_petasan(self):
        """Starts a stand-in for PetaSAN's notification service, as PetaSAN does on its leader."""
        self.machine.write(f"/lib/systemd/system/{PETASAN}", "[Service]\nExecStart=/bin/sleep infinity\n")
        self.machine.run("systemctl", "daemon-reload")
        self.machine.run("systemctl", "start", PETASAN)

    def replace_petasan(self):
        self.machine.shell(guide_script("systemctl stop petasan-notification"))

    def senders(self):
        """Who would send an alert now."""
        units = {"petanotify": TIMER, "PetaSAN": PETASAN}
        return [name for name, unit in units.items() if self.show(unit, "ActiveState") == "active"]

    def remove(self, *command, leader="node1"):
        """Runs the command on node1, while this node leads PetaSAN. Returns the one line of petanotify."""
        consul = cluster().consul
        consul.delete(LEADER_KEY)
        wait_until(lambda: not consul.request(f"/v1/kv/{LEADER_KEY}?stale"), "node1 to know of no leader")
        self.addCleanup(consul.delete, LEADER_KEY)
        if leader:
            session = consul.json("/v1/session/create", method="PUT", body=json.dumps({"Node": leader}).encode())
            consul.put(f"{LEADER_KEY}?acquire={session['ID']}", b"")
            wait_until(lambda: consul.request(f"/v1/kv/{LEADER_KEY}?stale"), "node1 to know the leader")
        said = self.machine.run("env", f"CONSUL_HTTP_ADDR={consul.url()}", *command).stdout
        (line,) = re.findall(r"(?m)^petanotify: .*", said)
        return line

    def subjects(self):
        """The subjects of all mails to ops since the last look."""
        found = [str(mail["Subject"]) for mail in self.mail.read("ops")]
        self.mail.clear()
        return found

    def expect_mail(self, name, *, make_pass=None):
        """One mail about a failure, which names this. It may wait for the second pass, which sees what the failure means."""
        said = ""
        for _ in range(2):
            said += str((make_pass or self.start)())
            if self.mail.read("ops"):
                break
        (mail,) = self.mail.read("ops")
        self.mail.clear()
        self.assertIn(name, f"{mail['Subject']}\n{mail.get_body(('plain',)).get_content()}")
        return said

    def timer(self):
        """Whether the timer runs now, and whether it will after a reboot."""
        asked = [
            self.machine.run("systemctl", question, TIMER, check=False) for question in ("is-active", "is-enabled")
        ]
        return tuple(answer.stdout.strip() for answer in asked)

    def owners(self, path):
        """Who owns what lies below that folder."""
        return set(self.machine.run("find", path, "-printf", "%u:%g\n").stdout.split())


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
        work = folder / f"newer{suffix}"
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


# Answers only with the administrator's key, as a monitor would.
CEPH_WITH_KEY = """\
#!/bin/sh
for word; do
    ! grep -qs "key = secret" "${word#--keyring=}" || exec /usr/bin/ceph "$@"
done
echo "[errno 13] RADOS permission denied" >&2
exit 13
"""

# Prints what the service can do, in its place.
PROBE = """\
#!/bin/sh
exec >/var/lib/petanotify/probed 2>/dev/null
id -un
grep -E '^(CapBnd|NoNewPrivs|Seccomp):' /proc/self/status | tr -d '\\t'
for file in /etc/shadow /etc/petanotify/unlisted /home/open "$CREDENTIALS_DIRECTORY"/*; do
    ! cat "$file" >/dev/null || echo "reads ${file##*/}"
done
for folder in /etc/open /run/open /srv/open /usr/open /var/open /run/lock /var/lib/prometheus/node-exporter \\
    "$STATE_DIRECTORY" "$RUNTIME_DIRECTORY" /tmp; do
    ! touch "$folder/touched" || echo "writes $folder"
done
! unshare --user true || echo "makes namespaces"
! chrt --batch 0 true || echo "changes its scheduling"
"""


class OldSystemd(OnMachine):
    """The service on a systemd that lacks many of the unit's settings."""

    suite = None
    release = None

    @classmethod
    def setUpClass(cls):
        cls.root = make_root(cls.suite)

    def shortDescription(self):
        return f"systemd {self.release}: {super().shortDescription()}"

    def setUp(self):
        super().setUp()
        self.assertEqual(self.machine.run("systemctl", "--version").stdout.split()[1], str(self.release))
        self.machine.run("dpkg", "--force-depends", "--install", deb())
        self.put_ceph("one-osd-down")
        self.machine.write("/usr/local/bin/ceph", CEPH_WITH_KEY, mode=0o755)
        self.machine.write("/etc/ceph/ceph.conf", "[global]\n")
        self.machine.write(ADMIN_KEYRING, "[client.admin]\nkey = secret\n", mode=0o600)
        self.configure(self.settings(**{"checks.nodes": {"enabled": False}}))

    def test_secrets(self):
        """the service gets Ceph's key and the password, and root's commands work"""
        self.assertIn(": 250", self.expect_mail("osd."))
        self.assertEqual(self.owners(STATE), {"petanotify:petanotify"})
        self.assertTrue(self.machine.path("/run/petanotify/verdict.json").exists())
        copies = self.machine.path("/run/petanotify-credentials")
        wait_until(lambda: not copies.exists(), "the copies to go with the pass")
        self.assertEqual(self.start(), "")
        self.assertIn("osd.", self.machine.run("petanotify", "status").stdout)
        self.assertIn("accepted", self.machine.run("petanotify", "test-mail").stdout)
        said = self.machine.shell("petanotify config check --json 2>/dev/null", check=False).stdout
        self.assertEqual([found for found in json.loads(said)["checks"] if found["outcome"] == "failed"], [])
        self.assertIn("with the user and the sandbox" if self.release >= 236 else "that needs systemd 236", said)
        self.assertNotIn("by-hand", self.machine.run("ls", "/run", "/run/systemd/system").stdout)

        self.machine.run("mv", CONFIG, "/etc/petanotify/other.toml")
        self.drop_in("Environment=PETANOTIFY_CONFIG=/etc/petanotify/other.toml\n")
        self.assertIn("accepted", self.machine.run("petanotify", "test-mail").stdout)

    def test_sandbox(self):
        """the service reads and writes no more than the manual says"""
        machine = self.machine
        machine.shell("mkdir -p -m 777 /etc/open /run/open /srv/open /usr/open /var/open")
        machine.shell("mkdir -p -m 777 /var/lib/prometheus/node-exporter")
        machine.write("/home/open", "")
        for name in ("unlisted", "webhook-telegram"):
            machine.write(f"/etc/petanotify/{name}", "secret", mode=0o600)
        machine.write("/usr/local/bin/probe", PROBE, mode=0o755)
        self.drop_in("ExecStart=\nExecStart=/usr/local/bin/probe\n")
        self.start()
        expected = ["petanotify", "CapBnd:0000000000000000", "NoNewPrivs:1", "Seccomp:2"]
        expected += [f"reads {name}" for name in ("ceph.client.admin.keyring", "ceph.conf", "smtp-password")]
        expected += ["reads webhook-telegram", "writes /var/lib/prometheus/node-exporter"]
        expected += [f"writes {STATE}", "writes /run/petanotify", "writes /tmp"]
        self.assertEqual(machine.path(f"{STATE}/probed").read_text().splitlines(), expected)
        self.assertFalse(machine.path("/tmp/touched").exists())
        self.assertEqual(machine.run("stat", "--format=%a", STATE, "/run/petanotify").stdout.split(), ["700", "711"])

        machine.write(OWN_KEYRING, "[client.petanotify]\nkey = secret\n", mode=0o600)
        for line in commands_of("own-key-only.conf"):
            machine.shell(line)
        self.start()
        self.assertEqual(re.findall(r"client\.\w+", machine.path(f"{STATE}/probed").read_text()), ["client.petanotify"])

    def test_in_petasans_place(self):
        """on a PetaSAN node the timer starts and keeps mailing, and the purge gives PetaSAN's service back"""
        machine = self.machine
        self.start_petasan()
        machine.run("cp", "--archive", "/etc/petanotify", "/root/kept")
        machine.run("dpkg", "--purge", "petanotify")
        machine.shell("cp --archive /root/kept/. /etc/petanotify")
        machine.write(f"/etc/systemd/system/{TIMER}.d/test.conf", "[Timer]\nOnBootSec=1s\nOnUnitActiveSec=3s\n")
        said = machine.run("dpkg", "--force-depends", "--force-confold", "--install", deb()).stdout
        self.assertIn("the timer is started", said)
        self.assertEqual(self.timer(), ("active", "enabled"))
        wait_until(lambda: self.mail.read("ops"), "a mail of the timer")
        began = self.show(SERVICE, "InactiveExitTimestampMonotonic")
        wait_until(lambda: self.show(SERVICE, "InactiveExitTimestampMonotonic") != began, "a further pass")
        self.replace_petasan()
        self.assertEqual(self.senders(), ["petanotify"])
        self.assertIn("its leader", self.remove("dpkg", "--purge", "petanotify"))
        self.assertEqual(self.senders(), ["PetaSAN"])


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
        self.assertEqual(set(failures), {edge, "service last pass"}, failures)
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


class Proxmox(OnMachine):
    """The service on a machine whose ceph.conf is a link into the mount /etc/pve."""

    root = "/"

    def setUp(self):
        super().setUp()
        self.ceph = cluster().ceph
        self.machine.shell("rm -rf /etc/ceph /etc/petanotify /var/lib/petanotify /usr/sbin/policy-rc.d")
        self.pve = PveMount(self.machine, re.sub(r"(?m)^keyring = .*\n", "", self.ceph.conf.read_text()))
        self.addCleanup(self.pve.stop)
        self.machine.run("dpkg", "--no-triggers", "--install", deb())
        self.machine.write(OWN_KEYRING, self.ceph.readonly_keyring.read_text(), mode=0o600)
        self.configure(self.settings())

    def petanotify(self, *words, check=True):
        """What root's command prints, in one line. It must not hang."""
        return " ".join(self.machine.run("petanotify", *words, check=check, limit=60).stdout.split())

    def expect_first_alert(self):
        """Without a state, osd.2 is news again. Returns the journal's new lines."""
        self.machine.shell(f"rm -f {STATE}/state.json*")
        cluster().consul.forget()
        return self.expect_mail("osd.2")

    def test_failing_mount(self):
        """while /etc/pve is stopped, has crashed or hangs, alerts leave, commands answer, and the mount is named"""
        self.assertEqual(self.start(), "", "the first run")
        self.ceph.kill_osd(2)
        for fail in (self.pve.stop, self.pve.crash, self.pve.hang, self.pve.hang_for_good):
            fail()
            # No run has noticed the failure yet.
            for command in (["status"], ["queue", "list"], ["silence", "add", "--osd", "1", "--for", "1h"]):
                self.petanotify(*command)
            self.assertIn("uses its last good copy", self.expect_first_alert(), fail.__name__)
            self.assertIn("osd.2", self.petanotify("ack"))
            self.assertNotIn("cannot check", self.petanotify("check", "--dry-run"))
            self.assertRegex(self.petanotify("config", "check"), "from /etc/pve .* systemctl status pve-cluster")
            self.assertLessEqual(int(self.machine.run("pgrep", "--count", "--exact", "cat", check=False).stdout), 1)
            self.pve.start()
            self.assertEqual(self.start(), "", f"after {fail.__name__}")
            self.assertEqual(self.subjects(), [])

    def test_failing_mount_with_own_settings(self):
        """own-key-only.conf, a keyring in /etc/ceph and a setting that names ceph.conf work with the copy"""
        for line in commands_of("own-key-only.conf"):
            self.machine.shell(line)
        self.assertEqual(self.start(), "")
        self.ceph.kill_osd(2)
        self.pve.hang()
        self.expect_first_alert()
        self.machine.shell(f"install -m 640 -g petanotify {OWN_KEYRING} /etc/ceph/key && rm {OWN_KEYRING}")
        self.configure(self.settings(ceph={"keyring": "/etc/ceph/key", "conf": "/etc/ceph/ceph.conf"}))
        self.expect_first_alert()

    def test_keyring_in_mount(self):
        """a service in the group www-data still finds the keyring in /etc/pve that ceph.conf names for it"""
        shared = "/etc/pve/petanotify.keyring"
        self.machine.shell(f"install -m 640 -g www-data {OWN_KEYRING} {shared} && rm {OWN_KEYRING}")
        self.machine.shell(rf"printf '[client.petanotify]\n\tkeyring = {shared}\n' >>/etc/pve/ceph.conf")
        self.machine.shell("usermod -aG www-data petanotify")
        self.configure(self.settings(ceph={"name": "client.petanotify"}))
        self.assertEqual(self.start(), "")

    def test_conf_in_environment(self):
        """the copy does not replace the file that CEPH_CONF names, if the service can read the original"""
        self.machine.shell("install -m 644 /etc/pve/ceph.conf /etc/ceph/other.conf")
        self.machine.shell("echo '[global]' >/etc/pve/ceph.conf; usermod -aG www-data petanotify")
        self.drop_in("Environment=CEPH_CONF=/etc/ceph/other.conf\n")
        self.assertEqual(self.start(), "")

    def test_stored_copy(self):
        """only root can read the copy, it follows a change but no empty file, and a purge removes it"""
        self.assertEqual(self.start(), "")
        self.assertEqual(self.machine.run("stat", "-c", "%U %a", CONF_COPY).stdout, "root 600\n")
        self.machine.shell("echo '# changed' >>/etc/pve/ceph.conf")
        self.assertEqual(self.start(), "")
        self.assertIn("# changed", self.machine.path(CONF_COPY).read_text())
        self.machine.shell(": >/etc/pve/ceph.conf")
        self.assertIn("(it is empty), so petanotify uses its last good copy", self.start())
        self.machine.run("dpkg", "--no-triggers", "--purge", "petanotify")
        self.assertEqual(self.machine.shell("find /var/cache /run -maxdepth 1 -name 'petanotify*'").stdout, "")

    def test_no_copy_yet(self):
        """if /etc/pve hangs before there is a copy, a mail says that Ceph cannot be checked"""
        self.machine.run("rm", "--force", CONF_COPY)
        self.configure(self.settings(notify={"blind_after": "1s"}, ceph={"timeout": "3s"}))
        self.pve.hang()
        wait_until(lambda: self.start(result="exit-code") and self.mail.read("ops"), "the mail")
        self.assertIn("cannot check", self.subjects()[0])
        self.assertRegex(self.petanotify("config", "check", check=False), "has no copy .* status pve-cluster")

    def test_other_conf(self):
        """the unit stays as it is if ceph.conf is no link into /etc/pve, or a drop-in names another"""
        self.assertIn("zz-ceph-conf-copy.conf", self.show(SERVICE, "DropInPaths"))
        self.machine.shell("install -m 600 /etc/pve/ceph.conf /etc/ceph/ceph.conf.other")
        self.drop_in("LoadCredential=ceph.conf:/etc/ceph/ceph.conf.other\n")
        self.assertNotIn("zz-ceph-conf-copy.conf", self.show(SERVICE, "DropInPaths"))
        self.assertEqual(self.start(), "")
        self.machine.shell(f"rm -r /etc/systemd/system/{SERVICE}.d")
        self.machine.shell("ln -sf /etc/ceph/ceph.conf.other /etc/ceph/ceph.conf; systemctl daemon-reload")
        self.assertEqual(self.show(SERVICE, "DropInPaths"), f"/run/systemd/generator/{SERVICE}.d/zz-rescue.conf")
        self.assertEqual(self.start(), "")

    def test_linked_files(self):
        """for a configuration or password that is linked into /etc/pve, config check advises a copy"""
        for file in (CONFIG, PASSWORD):
            shared = f"/etc/pve/{Path(file).name}"
            self.machine.shell(f"install -m 640 -g www-data {file} {shared} && ln -sf {shared} {file}")
            said = self.petanotify("config", "check", check=False)
            self.assertNotIn("usermod", said)
            self.machine.shell(re.search(r"install -m 640 -g petanotify \S+ \S+", said)[0])
        self.assertEqual(self.start(), "")
        self.pve.crash()
        self.ceph.kill_osd(2)
        self.expect_mail("osd.2")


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

    def test_from_last_release(self):
        """install the last release, replace PetaSAN's service, upgrade and purge: somebody always sends"""
        machine, ceph = self.machine, cluster().ceph
        machine.write("/etc/ceph/ceph.conf", re.sub(r"(?m)^keyring = .*\n", "", ceph.conf.read_text()))
        machine.write(OWN_KEYRING, ceph.readonly_keyring.read_text(), mode=0o600)
        self.configure(self.settings())
        shutil.copy(deb_of_last_release(), machine.path("/root/last.deb"))
        install = ["dpkg", "--no-triggers", "--force-confold", "--install"]
        machine.run(*install, "/root/last.deb")
        self.expect_senders(f"installing {last_release.LAST_RELEASE}", "petanotify", "PetaSAN")
        self.replace_petasan()
        self.expect_senders("replacing PetaSAN's service", "petanotify")
        self.assertNotIn("PetaSAN", machine.run(*install, deb()).stdout)
        machine.run("systemctl", "start", PETASAN)
        self.expect_senders(f"the upgrade to {field('Version')}", "petanotify")
        ceph.kill_osd(2)
        self.expect_mail("osd.2")
        said = self.remove("dpkg", "--no-triggers", "--purge", "petanotify")
        self.expect_senders(f"the purge ({said})", "PetaSAN")
        self.assertFalse(machine.path(f"/etc/systemd/system/{PETASAN}.d").exists())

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


def load_tests(loader, standard, _pattern):
    """All tests, each machine's in its place."""
    suite = unittest.TestSuite()
    classes = [Contents, *(life_on(suite, f"from install to purge on a clean {suite}") for suite in CLEAN_SUITES)]
    for name, release in zip(UBUNTU, (229, 237), strict=True):
        if name in CLEAN_SUITES:
            classes.append(type(f"OldSystemd_{name}", (OldSystemd,), {"suite": name, "release": release}))
    # Removal comes last, because it may have to wait for the build of the last release.
    classes += [Service, Tarball, Proxmox, Removal]
    for name in CEPH_SUITES:
        # No Postfix or Ansible there.
        there = {"root": make_root(name, "ceph-common"), "test_fallback": None, "test_ansible": None}
        if name == "bullseye":
            # Its systemd, 247, knows credentials, but none that are encrypted, nor together with an ExecStartPre=+.
            there |= {"test_older_systemd": None, "test_same_sight": None, "test_sealed_password": None}
        classes.append(type(f"Service_{name}", (Service,), there))
    for case in classes:
        suite.addTests(loader.loadTestsFromTestCase(case))
    return suite


class WithJournal(PlainResult):
    """Adds the journal of the machine to a failure."""

    def tell_failure(self, test, trace):
        super().tell_failure(test, trace)
        if machine := getattr(test, "machine", None):
            said = machine.run("journalctl", "--no-pager", "--lines=25", check=False)
            print(f"--- the end of the machine's journal\n{said.stdout}", flush=True)


def main(names, module):
    end_orderly_on_signals()
    if not os.environ.get("PETANOTIFY_NETWORK"):
        # The last that needs the network.
        with ThreadPoolExecutor() as pool:
            wanted = [pool.submit(make_root, suite) for suite in CLEAN_SUITES]
            wanted += [pool.submit(make_root, suite, "ceph-common") for suite in CEPH_SUITES]
            for root in wanted:
                root.result()
    into_private_network()
    loader = unittest.TestLoader()
    loader.testNamePatterns = [f"*{name}*" for name in names] or None
    result = WithJournal()
    loader.loadTestsFromModule(module).run(result)
    return result.conclude()


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:], sys.modules[__name__]))
