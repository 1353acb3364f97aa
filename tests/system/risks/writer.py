"""A real client that writes all the time, in a process of its own for the reason that parts/administrator.py gives."""

import os
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from tests.system.parts.administrator import main
from tests.system.truth.client import OBJECT_BYTES, Client, outcome

# Leaves the processors to the OSDs.
PAUSE_S = 0.1


class Writer(Client):
    """Adds the tasks `begin`, `count_rounds` and `end`."""

    def begin(self, name, groups):
        """Writes to each placement group of a pool, again and again."""
        self.is_over, self.rounds = threading.Event(), 0
        objects = [names[0] for names in self.objects(name, groups)]
        self.writing = ThreadPoolExecutor().submit(self.keep_writing, name, objects)

    def count_rounds(self):
        """How often each group has answered a write so far."""
        return self.rounds

    def end(self):
        """Returns the number of writes, the number of those that failed, and the seconds of the longest."""
        self.is_over.set()
        return self.writing.result()

    def keep_writing(self, name, objects):
        outcomes, longest_s = [], 0
        with self.cluster.open_ioctx(name) as pool:
            while not self.is_over.wait(PAUSE_S):
                begun = time.monotonic()
                writes = [pool.aio_write_full(each, os.urandom(OBJECT_BYTES)) for each in objects]
                outcomes += map(outcome, writes)
                longest_s = max(longest_s, time.monotonic() - begun)
                self.rounds += 1
        return len(outcomes), len(outcomes) - outcomes.count(0), longest_s


if __name__ == "__main__":
    main(sys.argv[1], Writer)
