"""The service on Proxmox VE, while /etc/pve works or fails."""

import re
from pathlib import Path

from tests.system.packages.built import deb
from tests.system.packages.common import CONFIG, OWN_KEYRING, PASSWORD, SERVICE, STATE, OnMachine, cluster, commands_of
from tests.system.packages.pve_mount import PveMount
from tests.system.parts.processes import (
    wait_until,
)

CONF_COPY = "/var/cache/petanotify-ceph-conf/ceph.conf"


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
