"""The kinds of recipients: how each is configured, and what its receiver answers."""

from dataclasses import dataclass, field

KEY_FILE = "webhook-key"


@dataclass
class Recipient:
    """A mailbox, or a webhook if it has a path."""

    name: str
    settings: dict = field(default_factory=dict)
    path: str | None = None
    answer: str = "ok"

    def table(self, url):
        """Returns its section of the configuration. The receiver is at `url`."""
        if self.path is None:
            return {"address": f"{self.name}@example.org", **self.settings}
        return {"webhook": f"{url}/{self.name}{self.path}", **self.settings}

    def __str__(self):
        webhook = f" at {self.path}, which answers {self.answer!r}" if self.path else ""
        return f"{self.name}{webhook} {self.settings or ''}".strip()


# In every story. Their documents say which messages are all-clears, whatever the words.
WITNESSES = [
    Recipient("json", {"format": "json"}, "/alerts"),
    Recipient("json-critical", {"format": "json", "severity": "critical"}, "/alerts"),
]
EVERYBODY = [
    Recipient("ops"),
    Recipient("boss", {"severity": "critical"}),
    Recipient("pager", {"key_file": KEY_FILE}, "/v2/enqueue", '{"status":"success"}'),
    *WITNESSES,
]

SERVICES = [
    Recipient("night", {"quiet_hours": "22:00-07:00"}),
    Recipient("disks", {"checks": ["osds", "capacity"]}),
    Recipient("pager-critical", {"key_file": KEY_FILE, "severity": "critical"}, "/v2/enqueue", '{"status":"success"}'),
    Recipient("slack", {"format": "slack"}, "/services/T0/B0/X"),
    Recipient("mattermost", {}, "/hooks/x"),
    Recipient("googlechat", {}, "/v1/spaces/A/messages", "{}"),
    Recipient("discord", {}, "/api/webhooks/1/x", "{}"),
    Recipient("teams", {"format": "teams"}, "/workflows/1/triggers/manual/paths/invoke", ""),
    Recipient("ntfy", {"format": "ntfy"}, "/topic", '{"id":"x"}'),
    Recipient("gotify", {"format": "gotify"}, "/message?token=x", '{"id":1}'),
    Recipient("pushover", {"format": "pushover", "key_file": KEY_FILE}, "/1/messages.json?user=u", '{"status":1}'),
    Recipient("telegram", {"format": "telegram"}, "/bot1:x/sendMessage?chat_id=7", '{"ok":true}'),
    Recipient(
        "matrix",
        {"format": "matrix", "key_file": KEY_FILE},
        "/_matrix/client/v3/rooms/!r:example.org/send/m.room.message",
        '{"event_id":"$1"}',
    ),
    Recipient("wecom", {"format": "wecom"}, "/cgi-bin/webhook/send?key=x", '{"errcode":0}'),
    Recipient("dingtalk", {"format": "dingtalk"}, "/robot/send?access_token=x", '{"errcode":0}'),
    Recipient("feishu", {"format": "feishu"}, "/open-apis/bot/v2/hook/x", '{"code":0}'),
    Recipient("custom", {"body": '{"title": "{{subject}}", "text": "{{text}}", "severity": "{{severity}}"}'}, "/api"),
]

OWN_FORMATS = [{}, {"format": "slack"}, {"format": "slack"}, {"format": "json"}, {"format": "mattermost"}]
OWN_ANSWERS = ["ok", "", '{"received":true}', '<?xml version="1.0"?><ok/>', "<html><body>Thanks</body></html>"]


def own_receiver(chance):
    """Returns a program of the administrator's own, at a path that resembles that of a service."""
    path = chance.choice(sorted({it.path for it in SERVICES if it.path}))
    if chance.random() < 0.3:
        path = path.partition("?")[0]
    return Recipient("own", chance.choice(OWN_FORMATS), path, chance.choice(OWN_ANSWERS))
