"""How releases/intended.py counts the matches of its rows."""

import unittest

from tests.system.releases.intended import Row, Tally
from tests.system.releases.stories import ROUND

EXTRA, UNTOLD = "extra: pager gets the takeover", "untold: ops never hears of «down: osd.3»"
TWICE = Row("extra: pager", 2, "a reason")


def miscounts(matches_by_seed, seeds=range(ROUND), rows=(TWICE,)):
    tally = Tally(rows)
    for seed in seeds:
        tally.unintended(seed, [EXTRA] * matches_by_seed.get(seed, 0))
    return len(tally.miscounts())


class IntendedRows(unittest.TestCase):
    def test_other_lines(self):
        """a row excuses only the lines that it matches"""
        self.assertEqual(Tally([TWICE]).unintended(0, [EXTRA, UNTOLD]), [UNTOLD])
        self.assertEqual(Tally([]).unintended(0, [EXTRA, UNTOLD]), [EXTRA, UNTOLD])

    def test_whole_round(self):
        """a row fails with any other count than its own, and 0 is never right"""
        self.assertEqual([miscounts({3: count}) for count in range(4)], [1, 1, 0, 1])
        self.assertEqual(miscounts({3: 1, 30: 1}), 0)
        self.assertEqual(miscounts({}, rows=[TWICE._replace(matches=0)]), 1)

    def test_overlapping_rows(self):
        """a row also counts the lines that an earlier row matches"""
        self.assertEqual(miscounts({3: 2}, rows=[TWICE, TWICE._replace(pattern="extra")]), 0)

    def test_replay(self):
        """a row may match less often in a single story, but not more often"""
        self.assertEqual([miscounts({3: count}, seeds=[3]) for count in range(4)], [0, 0, 0, 1])

    def test_later_rounds(self):
        """a row's matches in later rounds are not counted"""
        self.assertEqual(miscounts({ROUND: 5}, seeds=range(ROUND, 2 * ROUND)), 0)
        self.assertEqual(miscounts({3: 2, ROUND: 5}, seeds=range(2 * ROUND)), 0)
        self.assertEqual(miscounts({3: 1, ROUND: 1}, seeds=range(2 * ROUND)), 1)

    def test_row_with_a_seed(self):
        """a row with a seed excuses only that story, and is counted there"""
        rows = [TWICE._replace(seed=ROUND)]
        self.assertEqual([Tally(rows).unintended(it, [EXTRA]) for it in (0, ROUND)], [[EXTRA], []])
        self.assertEqual(miscounts({}, rows=rows), 0)
        self.assertEqual([miscounts({ROUND: count}, seeds=[ROUND], rows=rows) for count in range(4)], [1, 1, 0, 1])
