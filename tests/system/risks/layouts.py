"""Random sets of pools, and the cluster that holds them."""

import random

from tests.system.parts.processes import wait_until
from tests.system.truth import oracle
from tests.system.truth.cluster import DATA_CHUNKS, Kind, Stage

# The most copies that each rule can place. Those with `osd` in their name may put several on one host.
COPIES = {"any": 4, "ssd": 3, "osd": 4, "hdd-osd": 3}
ERASURE_RULES = ("erasure", "erasure-osd")


def name_of(kind):
    return f"{kind.rule}-size{kind.size}-min{kind.min_size}-pg{kind.groups}"


def random_kind(dice):
    rule = dice.choice([*COPIES, *ERASURE_RULES])
    # With few groups, it is chance which hosts a pool depends on.
    groups = dice.choice([1, 2, 4, 8])
    if rule in ERASURE_RULES:
        return Kind(DATA_CHUNKS + 1, dice.choice([DATA_CHUNKS, DATA_CHUNKS + 1]), rule, groups)
    size = dice.randint(1, COPIES[rule])
    return Kind(size, dice.randint(1, size), rule, groups)


def is_sturdy(kind):
    """Whether it goes on without any one host, wherever its groups are."""
    return "osd" not in kind.rule and kind.min_size < kind.size


def needs_all_ssds(kind):
    return kind.rule == "ssd" and kind.min_size == kind.size


def random_layouts(seed, count):
    """Lists of pools. Every third one, from the first on, must get both answers, because node4 has no SSD."""
    dice = random.Random(seed)

    def draw(condition):
        while not condition(kind := random_kind(dice)):
            pass
        return kind

    for number in range(count):
        if number % 3 == 0:
            others = [draw(needs_all_ssds)]
        else:
            # Most other pools would stop with every host, and so hide the rest.
            others = [draw(lambda kind: "osd" in kind.rule and kind.min_size < kind.size), random_kind(dice)]
            others = others[: dice.randint(1, 2)]
        yield sorted({draw(is_sturdy), draw(is_sturdy), *others})


class LayoutStage(Stage):
    """Has any pools, not only the `POOLS` of the stories."""

    def start(self):
        super().start()
        self.command("osd", "crush", "rule", "create-replicated", "osd", "default", "osd")
        self.command("osd", "crush", "rule", "create-replicated", "hdd-osd", "default", "osd", "hdd")
        profile = [f"k={DATA_CHUNKS}", "m=1", "crush-failure-domain=osd"]
        self.command("osd", "erasure-code-profile", "set", "erasure-osd", *profile)

    def arrange(self, *kinds):
        """Begins anew with a whole cluster that has these pools, with objects in each group."""
        self.on_pools()
        for kind in kinds:
            name, how = name_of(kind), "erasure" if kind.rule in ERASURE_RULES else "replicated"
            self.command("osd", "pool", "create", name, kind.groups, kind.groups, how, kind.rule)
            self.command("osd", "pool", "application", "enable", name, "rados")
            if self._pool(name)["size"] != kind.size:
                self.on_size(name, kind.size)
            self.on_min_size(name, kind.min_size)
        for kind in kinds:
            self.populate(kind)
        self.wait_until_healed()

    def populate(self, kind):
        self.client.does("populate", name_of(kind), kind.groups)

    def is_healed(self):
        """Whether all OSDs are up, and the primary of each group calls it clean. The manager's figures would lag."""
        osdmap = self.osdmap()
        groups = all(osd["up"] for osd in osdmap["osds"]) and oracle.query(self, osdmap)
        return bool(groups) and all(group.state == "active+clean" for group in groups.values())

    def wait_until_healed(self):
        """Waits until all groups are clean, and `ceph status` knows it."""

        def is_known():
            osdmap, view = oracle.look(self)
            clean = {"active+clean": sum(pool["pg_num"] for pool in osdmap["pools"])}
            if not view or view.states != clean or any(code.startswith(("PG_", "OSD_")) for code in view.health):
                return False
            # For a moment, the manager may still show a group as it was before its pool got more copies.
            copies = sum(pool["pg_num"] * pool["size"] for pool in osdmap["pools"])
            return sum(len(group["acting"]) for group in self.json("pg", "ls")["pg_stats"]) == copies

        wait_until(lambda: is_known() and self.is_healed(), "the cluster to heal", log=self.folder / "cluster.log")
