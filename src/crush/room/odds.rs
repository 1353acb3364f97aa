//! Works out how likely CRUSH is to choose each of some buckets.
//!
//! CRUSH draws by weight, and draws again if it has that bucket already. So a small bucket gets more
//! than its share of the weight, the more so the fewer buckets are left over.

use std::iter::repeat_n;
use std::ops::Range;

/// The exact sum has a term for each subset of the buckets.
const MAX_EXACT: usize = 10;

/// Newton's method needs this many steps only if nearly all buckets are chosen.
const MAX_STEPS: usize = 30;

/// A weight, and how many buckets have it.
pub(super) type Alike = (f64, usize);

/// Returns, for each weight, the probability that a bucket of it is among `wanted` different ones.
pub(super) fn of_being_chosen(buckets: &[Alike], wanted: usize) -> Vec<f64> {
    // The same buckets must be rounded alike, however they are listed: of petabytes, the last digit of
    // a probability is more than a byte.
    let mut merged = buckets.to_vec();
    merged.retain(|it| it.1 > 0);
    merged.sort_by(|a, b| a.0.total_cmp(&b.0));
    let merged = merged.chunk_by(|a, b| a.0 == b.0);
    let merged: Vec<Alike> = merged.map(|it| (it[0].0, count(it))).collect();
    let weights = buckets.iter().map(|it| it.0);
    if count(merged.iter().filter(|it| it.0 > 0.0)) <= wanted {
        weights.map(|it| f64::from(it > 0.0)).collect()
    } else if count(&merged) <= MAX_EXACT {
        let each: Vec<f64> = merged.iter().flat_map(|it| repeat_n(it.0, it.1)).collect();
        let odds = exactly(&each, wanted);
        let places = weights.map(|weight| each.iter().position(|it| *it == weight));
        places.map(|it| it.map_or(0.0, |it| odds[it])).collect()
    } else {
        let rate = rate(&merged, wanted);
        weights.map(|it| roughly(rate, it)).collect()
    }
}

fn count<'a>(buckets: impl IntoIterator<Item = &'a Alike>) -> usize {
    buckets.into_iter().map(|it| it.1).sum()
}

/// Returns, for each weight, the probability that one of these draws yields a given bucket of it. The
/// first draw is 0.
pub(super) fn of_being_drawn(buckets: &[Alike], draws: Range<usize>) -> Vec<f64> {
    let [before, after] = [draws.start, draws.end].map(|it| of_being_chosen(buckets, it));
    after
        .iter()
        .zip(before)
        .map(|(a, b)| (a - b).max(0.0))
        .collect()
}

fn exactly(weights: &[f64], wanted: usize) -> Vec<f64> {
    let mut odds = vec![0.0; weights.len()];
    // How likely each set is to be drawn first. A bit stands for a bucket.
    let mut of_sets = vec![0.0; 1 << weights.len()];
    of_sets[0] = 1.0;
    for set in (0..of_sets.len()).filter(|it| (it.count_ones() as usize) < wanted) {
        let others = || (0..weights.len()).filter(|it| set & (1 << it) == 0);
        let weight: f64 = others().map(|it| weights[it]).sum();
        for next in others() {
            let chance = of_sets[set] * weights[next] / weight;
            of_sets[set | (1 << next)] += chance;
            odds[next] += chance;
        }
    }
    odds
}

/// Source: Rosén, Asymptotic theory for successive sampling with varying probabilities without
/// replacement, 1972.
fn roughly(rate: f64, weight: f64) -> f64 {
    1.0 - (-rate * weight).exp()
}

/// Returns the rate at which the results of [`roughly`] add up to `wanted`.
fn rate(buckets: &[Alike], wanted: usize) -> f64 {
    let buckets = || buckets.iter().map(|it| (it.0, it.1 as f64));
    let mut rate = wanted as f64 / buckets().map(|(it, count)| it * count).sum::<f64>();
    for _ in 1..MAX_STEPS {
        let (mut chosen, mut slope) = (0.0, 0.0);
        for (weight, count) in buckets() {
            let odds = roughly(rate, weight);
            chosen += count * odds;
            slope += count * weight * (1.0 - odds);
        }
        let lacking = wanted as f64 - chosen;
        if lacking < 1e-9 {
            break;
        }
        rate += lacking / slope;
    }
    rate
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn assert_near(found: &[f64], expected: &[f64], margin: f64) {
        assert_eq!(found.len(), expected.len());
        let mut pairs = found.iter().zip(expected);
        assert!(pairs.all(|(a, b)| (a - b).abs() <= margin), "{found:?}");
    }

    #[test]
    fn small_bucket_gets_more_than_its_share() {
        let small = 1.0 - 6.0 / 7.0 * 4.0 / 5.0 * 2.0 / 3.0;
        let large = (3.0 - small) / 3.0;
        let found = of_being_chosen(&[(2.0, 2), (0.0, 1), (2.0, 1), (1.0, 1)], 3);
        assert_near(&found, &[large, 0.0, large, small], 1e-9);
    }

    #[test]
    fn all_are_chosen_if_none_is_left_over() {
        let found = of_being_chosen(&[(9.0, 2), (0.0, 1), (1.0, 1)], 3);
        assert_near(&found, &[1.0, 0.0, 1.0], 0.0);
    }

    #[test]
    fn approximation_is_close_where_it_begins() {
        let weights = [3.0, 4.0, 4.0, 4.0, 4.0, 4.0, 4.0, 6.0, 6.0, 2.0, 4.0];
        for wanted in 1..weights.len() {
            let exact = exactly(&weights, wanted);
            let found = of_being_chosen(&weights.map(|it| (it, 1)), wanted);
            assert_near(&found, &exact, 0.015);
        }
    }
}
