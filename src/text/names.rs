//! Lists, sorts and suggests names.

use std::cmp::Ordering;

use strsim::normalized_damerau_levenshtein;

/// Joins names to a list such as `a, b, c`. If there are more than `most` names, the list ends like
/// this: `a, b and 7 more`.
pub(crate) fn list_first(names: impl ExactSizeIterator<Item = String>, most: usize) -> String {
    let all = names.len();
    let shown: Vec<String> = names.take(most).collect();
    let shown = shown.join(", ");
    if all <= most {
        return shown;
    }
    format!("{shown} and {} more", all - most)
}

/// Compares names in the order that people expect: `node2` comes before `node10`.
pub(crate) fn natural_cmp(one: &str, other: &str) -> Ordering {
    alphanumeric_sort::compare_str(one, other).then_with(|| one.cmp(other))
}

/// Returns the last candidate with the highest `similarity`, unless that is below `least`.
pub(crate) fn best_match<T>(
    candidates: impl IntoIterator<Item = T>,
    similarity: impl Fn(&T) -> f64,
    least: f64,
) -> Option<T> {
    let rated = candidates.into_iter().map(|it| (similarity(&it), it));
    let (rating, best) = rated.max_by(|(a, _), (b, _)| a.total_cmp(b))?;
    (rating >= least).then_some(best)
}

/// Such a name is not compared with others, because that takes long.
pub(crate) fn is_too_long_for_typo(name: &str) -> bool {
    name.len() > 128
}

/// Returns the known name that is most similar to `name`, to suggest it after a typing mistake.
/// Returns `None` if `name` is known.
///
/// `plain` converts a name before it is compared, for example to lower case.
pub(crate) fn most_similar<'a>(
    name: &str,
    known: impl IntoIterator<Item = &'a str>,
    plain: impl Fn(&str) -> String,
) -> Option<&'a str> {
    if is_too_long_for_typo(name) {
        return None;
    }
    let wanted = plain(name);
    let likeness = |one: &&str| normalized_damerau_levenshtein(&wanted, &plain(one));
    let nearest = best_match(known, likeness, 0.0)?;
    (plain(nearest) != wanted).then_some(nearest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_in_the_order_in_which_people_count() {
        let sorted = [
            "", "7", "07", "10", "a", "a1b2", "a1b10", "a2", "a10b9", "node", "node-1", "node1",
            "node01", "node1x", "node2", "node10", "node10.a", "node0100", "nodes", "osd.9",
            "osd.10",
        ];
        for (place, one) in sorted.iter().enumerate() {
            for (other_place, other) in sorted.iter().enumerate() {
                assert_eq!(
                    natural_cmp(one, other),
                    place.cmp(&other_place),
                    "{one} {other}"
                );
            }
        }
    }

    /// Names are the keys of sorted maps, which lose entries under any other order.
    #[test]
    fn order_is_total_also_outside_ascii() {
        let parts = ["", "0", "1", "a", "-", "é", "节"];
        let pairs = parts.iter().flat_map(|a| parts.map(|b| format!("{a}{b}")));
        let mut names: Vec<String> = pairs
            .flat_map(|a| parts.map(|b| format!("{a}{b}")))
            .collect();
        names.sort_by(|a, b| natural_cmp(a, b));
        names.dedup();
        for (place, one) in names.iter().enumerate() {
            for (other_place, other) in names.iter().enumerate() {
                assert_eq!(
                    natural_cmp(one, other),
                    place.cmp(&other_place),
                    "{one} {other}"
                );
            }
        }
    }
}
