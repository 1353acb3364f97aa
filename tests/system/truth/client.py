"""A real librados client, in a process of its own for the reason that parts/administrator.py gives.

It asks the monitors and the OSDs, but never the manager, whose figures petanotify reads.
"""

import contextlib
import errno
import functools
import itertools
import json
import os
import sys

import rados

from tests.system.parts.administrator import Administrator, main

OBJECTS_PER_GROUP = 4
OBJECT_BYTES = 4096

# More writes than a group's log keeps, so that a new copy needs a backfill, as in a cluster at work.
FIRST_WRITES = 10

# Stands in `acting` for a chunk that no OSD has.
NO_OSD = 0x7FFFFFFF


class Client(Administrator):
    """Adds the tasks `populate`, `query` and `probe`. A pool is its entry in `ceph osd dump`."""

    def __init__(self, conf):
        super().__init__(conf)
        self.conf = conf
        self.objects = functools.cache(self.find_objects)

    def ask(self, prefix, **arguments):
        return json.loads(self.send({"prefix": prefix, "format": "json", **arguments}))

    def find_objects(self, name, groups):
        """Names of objects for each placement group of a pool."""
        found = [[] for _ in range(groups)]
        for number in itertools.count():
            if all(len(names) >= OBJECTS_PER_GROUP for names in found):
                return [names[:OBJECTS_PER_GROUP] for names in found]
            group = self.ask("osd map", pool=name, object=f"object-{number}")["pgid"]
            found[int(group.partition(".")[2], 16)].append(f"object-{number}")

    def populate(self, name, groups):
        """Writes objects to each placement group of a pool, and returns their number."""
        names = list(itertools.chain(*self.objects(name, groups)))
        self.cluster.wait_for_latest_osdmap()
        with self.cluster.open_ioctx(name) as pool:
            for _ in range(FIRST_WRITES):
                writes = [pool.aio_write_full(each, os.urandom(OBJECT_BYTES)) for each in names]
                if failure := min(map(outcome, writes)):
                    raise OSError(-failure, f"cannot write to {name}")
        return len(names)

    def query(self, groups):
        """What the primary OSD of each of these placement groups says of it, or None if no OSD has it."""
        self.cluster.wait_for_latest_osdmap()
        return {group: self.query_group(group) for group in groups}

    def query_group(self, group):
        if set(self.ask("pg map", pgid=group)["acting"]) <= {NO_OSD}:
            return None
        question = json.dumps({"prefix": "query", "pgid": group, "format": "json"})
        status, answer, said = self.cluster.pg_command(group, question, b"")
        # A new primary, with nobody to tell it of the group.
        if status == -errno.ENOENT:
            return None
        if status != 0:
            raise OSError(-status, said)
        found = json.loads(answer)
        found["acting"] = [osd for osd in found["acting"] if osd != NO_OSD]
        return {key: found.get(key, []) for key in ("state", "acting", "info", "peer_info")}

    def probe(self, pools, empty, limit_s):
        """Reads and writes in each placement group. Returns those that failed or took too long, for each of the two.

        The pools named in `empty` stay so: a missing object is read and removed there.
        """
        reads, writes = [], []
        # The time limit of a connection cannot be changed.
        limits = {"rados_osd_op_timeout": str(limit_s)}
        with (
            rados.Rados(name="client.admin", conffile=self.conf, conf=limits) as cluster,
            contextlib.ExitStack() as ends,
        ):
            cluster.wait_for_latest_osdmap()
            for entry in pools:
                name = entry["pool_name"]
                pool = ends.enter_context(cluster.open_ioctx(name))
                for number, objects in enumerate(self.objects(name, entry["pg_num"])):
                    group = f"{entry['pool']}.{number:x}"
                    good = {0, -errno.ENOENT} if name in empty else {0}
                    # A read would wait behind a write to the same object that a full pool holds up.
                    written, *read = objects
                    reads += [(group, good, pool.aio_read(each, OBJECT_BYTES, 0, lambda *_: None)) for each in read]
                    if name in empty:
                        writes.append((group, good, pool.aio_remove(written)))
                    else:
                        writes.append((group, good, pool.aio_write_full(written, os.urandom(OBJECT_BYTES))))
            return [failures(reads), failures(writes)]


def outcome(request):
    """Waits for a request. Returns 0, or the negative number of its error."""
    request.wait_for_complete_and_cb()
    return min(request.get_return_value(), 0)


def failures(requests):
    return sorted({group for group, good, request in requests if outcome(request) not in good})


if __name__ == "__main__":
    main(sys.argv[1], Client)
