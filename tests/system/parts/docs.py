"""Reads commands from the documentation, so that tests run what users copy."""

import re

from tests.system.parts import REPOSITORY


def shell_blocks(page):
    """The shell blocks of a Markdown page, with continued lines joined."""
    return re.findall(r"(?ms)^```sh\n(.*?)^```$", (REPOSITORY / page).read_text().replace("\\\n", ""))
