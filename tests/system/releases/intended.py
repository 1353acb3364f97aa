"""The intended differences from the last release. Each must also stand in packaging/debian/changelog.

A row would also excuse faults that it was not written for. So it states how many lines it matches in the first
round of stories, which tests/run plays, and any other count fails. For example:

    Row(r"extra: pager gets the takeover ", 3, "An acknowledgement tells a pager who has taken over.")

A difference that the first round lacks gets a row with a `seed`. That row is valid and counted only in that story.
"""

import re
from collections import Counter
from typing import NamedTuple

from .stories import ROUND

COUNTED_SEEDS = frozenset(range(ROUND))


class Row(NamedTuple):
    # A regular expression for the beginning of the line that the test prints.
    pattern: str
    matches: int
    reason: str
    seed: int | None = None

    def excuses(self, seed, line):
        return self.seed in (None, seed) and re.match(self.pattern, line)

    def counted_seeds(self):
        return COUNTED_SEEDS if self.seed is None else {self.seed}


INTENDED = [
    Row(
        r"extra: pager gets the all-clear ",
        9,
        "A page ends with the harm that it rang for. The all-clear resolves it once more, with the later keys.",
    ),
]

# For test_settings.py. The count is that of its files.
INTENDED_SETTINGS = []


class Tally:
    """Counts the matches of each row."""

    def __init__(self, rows):
        self._seeds = set()
        self._matches_by_seed = {row: Counter() for row in rows}

    def unintended(self, seed, lines):
        """Takes the differences of a story, and returns those that no row matches."""
        self._seeds.add(seed)
        for row, matches in self._matches_by_seed.items():
            matches.update(seed for line in lines if row.excuses(seed, line))
        return [line for line in lines if not any(row.excuses(seed, line) for row in self._matches_by_seed)]

    def miscounts(self):
        """Returns a line for each row with a wrong count.

        A part of the first round may have fewer matches, but not more. In later rounds, only rows with a seed count.
        """
        lines = []
        for row, matches in self._matches_by_seed.items():
            counted = {seed: count for seed, count in matches.items() if seed in row.counted_seeds()}
            total = sum(counted.values())
            if row.matches < 1:
                lines.append(f"a row must match at least once: {row.pattern}")
            elif total > row.matches or (total < row.matches and self._seeds >= row.counted_seeds()):
                lines.append(f"a row matches {total} times, not {row.matches} (by seed: {counted}): {row.pattern}")
        return lines

    def summary(self):
        return [
            f"intended, {matches.total()} times in {len(matches)} of {len(self._seeds)} stories: {row.reason}"
            for row, matches in self._matches_by_seed.items()
            if row.seed is None or row.seed in self._seeds
        ]
