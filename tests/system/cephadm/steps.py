"""Reads the steps of a mail as an administrator does: which command is to be typed on which host."""

import re
from dataclasses import dataclass, field

from tests.system.cephadm.cluster import ADDRESSES

# Commands are indented further than the continued lines of a sentence.
COMMAND_INDENT = " " * 7
HOST = re.compile(rf"\b(?:{'|'.join(ADDRESSES)})\b")


@dataclass
class Step:
    sentence: str
    # Each with the comment that says where to type it, which may be empty.
    commands: list[tuple[str, str]] = field(default_factory=list)
    # What the step offers for a host without the command `cephadm`.
    cephadm_script: str | None = None

    def hosts_for(self, command, comment, sender):
        """The hosts that the comment names, or else the sentence. `ceph` needs a host with a key, as the sender is."""
        if named := HOST.findall(comment):
            return named
        if re.search(r"(^|; do )(ceph|petanotify) ", command):
            return [sender]
        named = list(dict.fromkeys(HOST.findall(self.sentence)))
        if named:
            return named[:1] if " one of " in self.sentence and "each" not in comment else named
        if "each " not in f"{comment} {self.sentence}":
            raise AssertionError(f"the mail does not say on which host to type `{command}`: {self.sentence}")
        return list(ADDRESSES)


def steps_of(mail):
    section = re.search(r"(?ms)^First:\n(.*?)(?:\n\n|\Z)", mail.body)
    steps, comment_above = [], ""
    for line in section[1].splitlines() if section else []:
        text = line.strip()
        if re.match(r" {1,2}\S", line):
            steps.append(Step(re.sub(r"^\d+\. ", "", text)))
        elif not line.startswith(COMMAND_INDENT):
            steps[-1].sentence += f" {text}"
        elif text.startswith("# python3 "):
            steps[-1].cephadm_script = text.removeprefix("# ")
        elif text.startswith("#"):
            comment_above = text
        else:
            command, _, comment = text.partition("  # ")
            steps[-1].commands.append((command, comment or comment_above))
            comment_above = ""
    return steps


def commands_of(mail):
    return [command for step in steps_of(mail) for command, _ in step.commands]
