"""Reads what a delivery means, from its headers, its fields and the names in it."""

import functools
import re
import urllib.parse
from collections import defaultdict
from dataclasses import dataclass

from .play import document
from .recipients import WITNESSES
from .servers import Delivery

# tampering.py lets the judges read the same story many times.
CACHED_TEXTS = 4096

URGENT_MARK = re.compile(r"(?<=\] )(URGENT: |DRINGEND: |紧急：)")


@dataclass
class Message:
    minute: int
    title: str
    text: str
    # The JSON object or the form of a webhook, else empty.
    fields: dict
    is_urgent: bool
    # The checks that it is about. Empty if no witness got the same message in that minute.
    checks: set
    # Set if it only says that something is over.
    is_all_clear: bool
    delivery: Delivery

    @property
    def is_takeover(self):
        return self.fields.get("event_action") == "acknowledge" or "has taken over" in self.text

    @property
    def answer(self):
        """What an English mail says after "Urgent:": no, today or now. None for other messages."""
        found = re.search(r"(?m)^Urgent: +([^.]*)", self.delivery.body)
        return found and ("now" if found[1].startswith("yes") else "today" if "today" in found[1] else "no")

    def names(self, word):
        return re.search(rf"(?<![A-Za-z0-9]){re.escape(word)}(?![A-Za-z0-9])", self.text) is not None


def read(deliveries):
    """Returns the messages of each recipient."""
    witnesses = {it.name for it in WITNESSES}
    documents = defaultdict(list)
    for delivery in deliveries:
        if delivery.to in witnesses:
            documents[delivery.minute].append(document(delivery.body))
    subjects = sorted({it.get("subject", "?") for some in documents.values() for it in some})
    messages = defaultdict(list)
    for delivery in deliveries:
        messages[delivery.to].append(_read(delivery, documents[delivery.minute], subjects))
    return messages


def _read(delivery, witnessed, subjects):
    fields = document(delivery.body)
    if "urlencoded" in delivery.headers.get("content-type", ""):
        fields = dict(urllib.parse.parse_qsl(delivery.body))
    text = "\n".join(_texts(fields)) if fields else delivery.headers.get("title", "") + delivery.body
    letters = _letters(text)
    # ntfy and PagerDuty get an urgent subject without its mark.
    is_urgent = _is_urgent(delivery.headers, fields)
    lacks_mark = delivery.headers.get("x-priority") == "urgent" or "event_action" in fields
    unmarked = [
        it["subject"]
        for it in witnessed
        if lacks_mark and _letters(URGENT_MARK.sub("", it.get("subject", "?"))) in letters
    ]
    found = unmarked + [it for it in subjects if _letters(it) in letters]
    title = max(found, key=len, default=" ".join(text.split())[:120])
    same = [fields] if "kind" in fields else [it for it in witnessed if it.get("subject") == title]
    is_all_clear = bool(same) and all(it.get("kind") == "cleared" for it in same)
    if "event_action" in fields:
        is_all_clear = fields["event_action"] == "resolve"
    checks = {it.get("check") for it in same}
    return Message(delivery.minute, title, plain(text), fields, is_urgent, checks, is_all_clear, delivery)


def _texts(value):
    if isinstance(value, str):
        return [value]
    values = value.values() if isinstance(value, dict) else value if isinstance(value, list) else []
    return [text for it in values for text in _texts(it)]


@functools.lru_cache(CACHED_TEXTS)
def _letters(text):
    return re.sub(r"&\w+;|[\W_]", "", text)


@functools.lru_cache(CACHED_TEXTS)
def plain(text):
    """Drops the signature, which names the sending node, and writes out ranges such as osd.3-5."""

    def written_out(found):
        return " ".join(f"osd.{osd}" for osd in range(int(found[1]), int(found[2]) + 1))

    return " ".join(re.sub(r"osd\.(\d+)-(\d+)", written_out, text.partition("\n-- \n")[0]).split())


def _is_urgent(headers, fields):
    """Returns whether the message has the mark with which its service draws attention."""
    return any(
        [
            headers.get("importance") == "high",
            headers.get("x-priority") == "urgent",
            fields.get("payload", fields).get("severity") == "critical",
            fields.get("disable_notification") is False,
            fields.get("msgtype") == "m.text",
            # Gotify sends a number and makes a sound from 4 on. Pushover gets a form.
            isinstance(fields.get("priority"), int) and fields["priority"] >= 4,
            fields.get("priority") in ("1", "2"),
        ]
    )
