"""The manual's recipe for a rolling reboot, and the stand-ins for the machines that it logs in to."""

import os
import re
import shlex
import shutil
import uuid

from tests.system.parts import REPOSITORY
from tests.system.parts.processes import Daemon

# A node is on while it has a boot id. Only known commands are run, so that no recipe can reboot this machine.
SSH = """\
#!/bin/sh
cd {folder} || exit
node=$1
shift
[ -e "$node.boot_id" ] || exit 255
case "$*" in
reboot) touch "$node.reboot" ;;
"petanotify "*) shift; exec {petanotify} "$@" ;;
"cat /proc/sys/kernel/random/boot_id") cat "$node.boot_id" ;;
"grep "*" /proc/sys/kernel/random/boot_id") grep "$2" "$3" "$node.boot_id" ;;
*) echo "the stand-in for ssh does not know: $*" >&2; exit 127 ;;
esac
"""

SLEEP = """\
#!/bin/sh
exec {sleep} 0.2
"""


def from_manual():
    page = (REPOSITORY / "man/petanotify.1").read_text()
    block = re.search(r"(?ms)^\.Ss Reboot all nodes in turn$.*?^\.Bd -literal[^\n]*\n(.*?)^\.Ed$", page)
    if not block:
        raise LookupError("petanotify(1) has no recipe under `Reboot all nodes in turn`")
    text = block[1]
    for escape, character in {r"\&": "", r"\-": "-", r"\(dq": '"', r"\(aq": "'", r"\e": "\\"}.items():
        text = text.replace(escape, character)
    return text


class Recipe:
    """Runs the recipe against these nodes, with the state of a petanotify that has run before."""

    def __init__(self, petanotify, nodes):
        self.folder = petanotify.folder / "recipe"
        self.folder.mkdir()
        for node in nodes:
            self.switch_on(node)
        # Each pass writes its configuration anew, so a command at the same time could find it empty.
        config = shutil.copy(petanotify.config, self.folder)
        command = [config if word == petanotify.config else word for word in petanotify.command()]
        words = {
            "folder": shlex.quote(str(self.folder)),
            "petanotify": shlex.join(map(str, command)),
            "sleep": shutil.which("sleep"),
        }
        for name, text in {"ssh": SSH, "sleep": SLEEP}.items():
            (self.folder / name).write_text(text.format(**words))
            (self.folder / name).chmod(0o755)
        environment = {
            "PATH": f"{self.folder}:{os.environ['PATH']}",
            "LANG": "C.UTF-8",
            "TZ": "UTC",
            "STATE_DIRECTORY": str(petanotify.state_file.parent),
        }
        self.shell = Daemon("the recipe", ["sh", "-c", from_manual()], self.folder / "log", environment)

    def take_reboot(self):
        """A node that was told to reboot since the last call, or None."""
        for path in self.folder.glob("*.reboot"):
            path.unlink()
            return path.stem
        return None

    def switch_off(self, node):
        (self.folder / f"{node}.boot_id").unlink()

    def switch_on(self, node):
        new = self.folder / "new"
        new.write_text(f"{uuid.uuid4()}\n")
        new.rename(self.folder / f"{node}.boot_id")
