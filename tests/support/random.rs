//! Random numbers that depend only on the seed. The limits of the simulated month hold for this
//! very sequence, so ranges are computed here: `rand` may change its methods between releases.

use std::ops::RangeInclusive;

use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{Rng as _, SeedableRng as _};

pub(crate) struct Random(SplitMix64);

impl Random {
    pub(crate) fn new(seed: u64) -> Self {
        Random(SplitMix64::seed_from_u64(seed))
    }

    /// Returns a number from this range.
    pub(crate) fn within(&mut self, range: RangeInclusive<i64>) -> i64 {
        let first = *range.start();
        let last = *range.end();
        let number = u64::try_from(last - first).unwrap() + 1;
        first + i64::try_from(self.0.next_u64() % number).unwrap()
    }

    /// Returns a number from 0 to `end` - 1.
    pub(crate) fn below(&mut self, end: usize) -> usize {
        let last = i64::try_from(end).unwrap() - 1;
        usize::try_from(self.within(0..=last)).unwrap()
    }

    /// Returns true once in this many calls on average.
    pub(crate) fn is_one_in(&mut self, times: usize) -> bool {
        self.below(times) == 0
    }

    pub(crate) fn one_of<'a, T>(&mut self, items: &'a [T]) -> &'a T {
        &items[self.below(items.len())]
    }

    /// Returns a number from 0 to 1, without 1.
    #[allow(dead_code, reason = "only the month uses it")]
    pub(crate) fn fraction(&mut self) -> f64 {
        self.within(0..=999_999) as f64 / 1e6
    }

    pub(crate) fn shuffle<T>(&mut self, items: &mut [T]) {
        for at in (1..items.len()).rev() {
            let other = usize::try_from(self.within(0..=i64::try_from(at).unwrap())).unwrap();
            items.swap(at, other);
        }
    }
}
