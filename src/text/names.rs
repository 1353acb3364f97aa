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
    let mut left = one.as_bytes();
    let mut right = other.as_bytes();
    loop {
        match (left, right) {
            ([a, ..], [b, ..]) if a.is_ascii_digit() && b.is_ascii_digit() => {
                let ((number, rest), (other_number, other_rest)) =
                    (split_leading_digits(left), split_leading_digits(right));
                // Compare the lengths first: of two numbers without leading zeros, the longer one
                // is higher.
                let order = (number.len(), number).cmp(&(other_number.len(), other_number));
                if order.is_ne() {
                    return order;
                }
                (left, right) = (rest, other_rest);
            }
            ([a, rest @ ..], [b, other_rest @ ..]) if a == b => {
                (left, right) = (rest, other_rest);
            }
            _ => return left.cmp(right).then_with(|| one.cmp(other)),
        }
    }
}

/// Splits a text that begins with a number. Returns the digits without leading zeros, and the rest
/// of the text.
fn split_leading_digits(text: &[u8]) -> (&[u8], &[u8]) {
    let end = text.iter().position(|byte| !byte.is_ascii_digit());
    let (digits, rest) = text.split_at(end.unwrap_or(text.len()));
    let begin = digits.iter().position(|digit| *digit != b'0');
    (&digits[begin.unwrap_or(digits.len())..], rest)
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
    let likeness = |one: &str| normalized_damerau_levenshtein(&wanted, &plain(one));
    let rated = known.into_iter().map(|one| (likeness(one), one));
    let (_, nearest) = rated.max_by(|(a, _), (b, _)| a.total_cmp(b))?;
    (plain(nearest) != wanted).then_some(nearest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_in_the_order_in_which_people_count() {
        let sorted = [
            "", "07", "7", "10", "a", "a1b2", "a1b10", "a2", "a10b9", "node", "node-1", "node01",
            "node1", "node1x", "node2", "node10", "node10.a", "node0100", "nodes", "osd.9",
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
}
