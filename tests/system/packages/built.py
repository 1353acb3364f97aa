"""The packages that packaging/build-release has built."""

from tests.system.parts import REPOSITORY
from tests.system.parts.processes import (
    PartFailed,
    run,
)

PACKAGES = REPOSITORY / "target/package"
DIST = REPOSITORY / "target/dist"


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
