"""Mail servers that are down, refuse or hang, and their certificates."""

import contextlib
import socket

from tests.system.cluster import scenario
from tests.system.cluster.scenario import WRONG, Scenario
from tests.system.parts.processes import (
    run,
)


class MailScenarios(Scenario):
    def test_mail_server_down(self):
        """the mail server is down for three passes, then everything is delivered once"""
        self.check_quiet()
        self.mail.stop()
        self.ceph.kill_osd(2)
        for attempt in (1, 2, 3):
            self.check(status=1, said=[r"(?i)refused"])
            self.expect_queue(attempts=attempt)
            for message in self.queue():
                self.assertRegex(message["subject"], r"1 OSD down on node1: osd\.2")
                self.assertRegex(message["last_error"], r"(?i)refused")
        listed = self.petanotify.run("queue", "list").stdout
        self.assertIn("ops@example.org", listed)
        # The whole error in one line, for programs that search it.
        self.assertIn(self.queue()[0]["last_error"], listed)

        # A second one dies before anybody was told of the first: the mail that waits tells of both.
        self.ceph.kill_osd(1)
        self.mail.start()
        self.check()
        self.expect_mails(WRONG)
        self.assertEqual(self.queue(), [])
        self.check_quiet()

    def test_message_id_at_every_attempt(self):
        """deferred after the data, twice: the Message-ID is the same at every attempt"""
        self.mail.defer_after_data(True)
        self.ceph.kill_osd(2)
        read = self.mail.log().count("message-id=")
        self.check(status=1, said=[r"451"])
        self.check(status=1)
        self.expect_queue(attempts=2)
        self.mail.wait_until_logged("message-id=", read + 4)
        self.mail.defer_after_data(False)
        self.check()
        mails = self.expect_mails(WRONG)
        ids = {mails[mailbox][0]["Message-ID"] for mailbox in ("ops", "oncall")}
        self.assertEqual(len(ids), 1, "all are told the same")
        seen = self.mail.log().count(f"message-id={ids.pop()}")
        self.assertEqual(seen, 6, "how often the server saw that Message-ID")

    def test_wrong_password(self):
        """a wrong password: tried by both logins, not again in the next pass, and delivered once it is right"""
        good = self.petanotify.settings["smtp"]["password_file"]
        wrong = self.petanotify.write_secret("wrong-password", "not the password")
        self.petanotify.secrets += ["not the password"]
        self.petanotify.settings["smtp"]["password_file"] = wrong
        self.ceph.kill_osd(2)
        before = self.mail.log().count("authentication failed")
        self.check("-vv", status=1, said=[r"535 .*authentication failed"])
        self.check(status=1, said=[r"2 mails stay queued"])
        self.assertEqual(self.mail.log().count("authentication failed") - before, 2)
        self.expect_no_mail()
        self.expect_queue(attempts=1)
        self.petanotify.settings["smtp"]["password_file"] = good
        self.check("-vv")
        self.expect_mails(WRONG)

    def test_certificates(self):
        """an unknown CA, a self-signed certificate, another host's name: no mail leaves"""
        smtp = self.petanotify.settings["smtp"]
        good = dict(smtp)
        self.ceph.kill_osd(2)
        del smtp["ca_file"]
        self.check(status=1, said=[r"(?i)certificate"])
        smtp.update(good, port=self.mail.self_signed_port)
        self.check(status=1, said=[r"(?i)certificate"])
        smtp.update(good, host="127.0.0.1")
        self.check(status=1, said=[r"(?i)certificate"])
        self.expect_no_mail()
        self.expect_queue(attempts=3)
        self.assertEqual(self.mail.log().count("certificate expired"), 0)
        smtp.update(good)
        self.check()
        self.expect_mails(WRONG)

    def test_verification_off(self):
        """verify = false delivers to a self-signed server"""
        self.petanotify.settings["smtp"].update(verify=False, port=self.mail.self_signed_port)
        self.check_quiet()
        self.ceph.kill_osd(2)
        self.expect_wrong("osd.2")

    def test_implicit_tls(self):
        """TLS from the first byte"""
        self.petanotify.settings["smtp"].update(security="tls", port=self.mail.tls_port)
        self.check_quiet()
        self.ceph.kill_osd(2)
        self.expect_wrong("osd.2")

    def test_refused_recipient(self):
        """a recipient who is refused for good does not hold up the others"""
        self.petanotify.settings["recipient"].insert(0, {"address": "gone@example.org"})
        self.ceph.kill_osd(2)
        self.check(status=1, said=[r"550 .*gone@example\.org"])
        self.expect_mails(WRONG)
        self.check(status=1)
        self.expect_no_mail()
        self.expect_queue(attempts=1, to=["gone"])
        self.assertRegex(self.queue()[0]["last_error"], r"550 .*User unknown")


class HangingScenarios(Scenario):
    """Nobody answers but the last mail server."""

    recipients = ("ops",)

    def test_all_others_hang(self):
        """Ceph, Consul, name servers, two mail servers and the heartbeat hang: mail leaves by the third"""
        settings = self.petanotify.settings
        good = settings["smtp"]
        mute = {"host": "127.0.0.1", "port": 0, "security": "none", "from": good["from"]}
        with contextlib.ExitStack() as hanging:
            # The kernel takes connections to them, and nobody ever reads what is said.
            listener = hanging.enter_context(socket.create_server(("127.0.0.1", 0)))
            resolver = hanging.enter_context(socket.socket(type=socket.SOCK_DGRAM))
            resolver.bind(("127.0.0.53", 53))
            mute["port"] = listener.getsockname()[1]

            # A mail is left over from a pass in which no server took it.
            settings["smtp"] = {**mute, "timeout": "1s"}
            self.ceph.kill_osd(2)
            self.check(status=1, said=[r"1 mail stays queued"])

            resolv = scenario.folder / "resolv.conf"
            resolv.write_text("nameserver 127.0.0.53\noptions timeout:30 attempts:5\n")
            hanging.callback(run, ["umount", "/etc/resolv.conf"])
            run(["mount", "--bind", resolv, "/etc/resolv.conf"])
            self.ceph.kill_mon()
            settings["smtp"] = {**mute, "host": "mail.example.net"}
            settings["smtp.relay"] = [mute, good]
            settings["consul"]["address"] = "http://consul.example.net:8500"
            settings["heartbeat"] = {"url": "http://beat.example.net/", "fail": True}
            # Ten seconds before the unit's TimeoutStartSec; the run fails where it takes longer.
            self.petanotify.limit_s = 80
            self.check(status=1, said=[r"check nodes", r"check osds", r"mail\.example\.net"])
        self.expect_mails(WRONG, to=("ops",))
