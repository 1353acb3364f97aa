//! Works out how likely CRUSH is to choose each of some buckets.
//!
//! CRUSH draws by weight, and draws again if it has that bucket already. So a small bucket gets more
//! than its share of the weight, the more so the fewer buckets are left over.

use std::ops::Range;

/// The exact sum has a term for each subset of the buckets.
const MAX_EXACT: usize = 10;

/// Newton's method needs this many steps only if nearly all buckets are chosen.
const MAX_STEPS: usize = 30;

/// Returns, for each weight, the probability that its bucket is among `wanted` different ones.
pub(super) fn of_being_chosen(weights: &[f64], wanted: usize) -> Vec<f64> {
    if weights.iter().filter(|it| **it > 0.0).count() <= wanted {
        weights.iter().map(|it| f64::from(*it > 0.0)).collect()
    } else if weights.len() <= MAX_EXACT {
        exactly(weights, wanted)
    } else {
        roughly(weights, wanted)
    }
}

/// Returns, for each weight, the probability that one of these draws yields its bucket. The first draw
/// is 0.
pub(super) fn of_being_drawn(weights: &[f64], draws: Range<usize>) -> Vec<f64> {
    let [before, after] = [draws.start, draws.end].map(|it| of_being_chosen(weights, it));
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

/// Each probability is `1 - exp(-rate * weight)`, and they add up to `wanted`. Source: Rosén,
/// Asymptotic theory for successive sampling with varying probabilities without replacement, 1972.
fn roughly(weights: &[f64], wanted: usize) -> Vec<f64> {
    let wanted = wanted as f64;
    let mut rate = wanted / weights.iter().sum::<f64>();
    let mut odds = Vec::new();
    for _ in 0..MAX_STEPS {
        odds = weights.iter().map(|it| 1.0 - (-rate * it).exp()).collect();
        let lacking = wanted - odds.iter().sum::<f64>();
        if lacking < 1e-9 {
            break;
        }
        let slopes = weights.iter().zip(&odds).map(|(it, odd)| it * (1.0 - odd));
        rate += lacking / slopes.sum::<f64>();
    }
    odds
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
        let found = of_being_chosen(&[2.0, 2.0, 0.0, 2.0, 1.0], 3);
        assert_near(&found, &[large, large, 0.0, large, small], 1e-9);
    }

    #[test]
    fn all_are_chosen_if_none_is_left_over() {
        assert_near(&of_being_chosen(&[9.0, 0.0, 1.0], 3), &[1.0, 0.0, 1.0], 0.0);
    }

    #[test]
    fn approximation_is_close_where_it_begins() {
        let weights = [3.0, 4.0, 4.0, 4.0, 4.0, 4.0, 4.0, 6.0, 6.0, 2.0, 4.0];
        for wanted in 1..weights.len() {
            let exact = exactly(&weights, wanted);
            assert_near(&of_being_chosen(&weights, wanted), &exact, 0.015);
        }
    }
}
