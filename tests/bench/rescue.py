"""The processor time that the rescue unit adds to a minute of a healthy host.

    python3 -m tests.bench.rescue

Counts systemd and all that it has started, over 100 starts of the packaged service with the unit, and 100 with it
masked. The pass itself is replaced by /bin/true, because its time varies by more than the result. It needs the same as
tests/system/packages/test_packages.py.
"""

import os
import sys

from tests.system.packages import test_sick_host
from tests.system.packages.common import SERVICE, main

STARTS = 100


class Healthy(test_sick_host.SickHost):
    root = "/"

    def used_milliseconds(self):
        # utime, stime, cutime and cstime, see proc(5).
        ticks = self.machine.run("cat", "/proc/1/stat").stdout.split()[13:17]
        return 1000 * sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")

    def milliseconds_per_start(self):
        before = self.used_milliseconds()
        for _ in range(STARTS):
            self.machine.run("systemctl", "start", SERVICE)
        return (self.used_milliseconds() - before) / STARTS

    def test_cost(self):
        """the rescue unit adds less than 50 ms"""
        self.drop_in("ExecStart=\nExecStart=/bin/true\n")
        with_rescue = self.milliseconds_per_start()
        self.machine.run("systemctl", "mask", test_sick_host.RESCUE)
        without = self.milliseconds_per_start()
        print(f"{with_rescue:.0f} ms with the rescue unit, {without:.0f} ms without")
        self.assertLess(with_rescue - without, 50)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:], sys.modules[__name__]))
