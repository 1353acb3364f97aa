"""Reads commands from the documentation, so that tests run what users copy."""

import re

from tests.system.parts import REPOSITORY


def shell_blocks(page):
    """The shell blocks of a Markdown page."""
    return blocks(page, "sh")


def blocks(page, language):
    """The blocks of a Markdown page in this language, with continued lines joined."""
    return re.findall(rf"(?ms)^```{language}\n(.*?)^```$", (REPOSITORY / page).read_text().replace("\\\n", ""))
