//! Distinguishes a mistyped name from the name of another machine.
//!
//! In doubt, a name is another machine. A wrong refusal stops a reboot script, while a wrong
//! silence costs a warning and a mail.

use strsim::damerau_levenshtein;

use crate::text::machine_name;

/// In a shorter word, one letter makes another role or rack: `mds` and `mgs`, `ceph-a` and
/// `ceph-b`.
const MIN_LETTERS: usize = 4;

/// Returns the known name of which `typed` is a likely typo.
pub(super) fn intended_name<'a>(typed: &str, known: &[&'a str]) -> Option<&'a str> {
    let typed = parts(typed);
    let mut near = known.iter().filter(|name| is_slip(&typed, &parts(name)));
    let first = near.next()?;
    // A name that is as near to several continues their series, as `nodec` does after `nodea` and
    // `nodeb`.
    near.all(|other| parts(other) == parts(first))
        .then_some(first)
}

/// Returns the words and numbers of a name, without separators and leading zeros.
fn parts(name: &str) -> Vec<String> {
    let letters: Vec<char> = machine_name(name).chars().collect();
    let kind = |c: &char| (c.is_alphabetic(), c.is_ascii_digit());
    letters
        .chunk_by(|a, b| kind(a) == kind(b))
        .filter(|run| run.iter().all(|c| c.is_alphanumeric()))
        .map(|run| run.iter().skip_while(|c| **c == '0').collect())
        .collect()
}

/// Another number is another machine, so only the way of writing or one letter may differ.
fn is_slip(typed: &[String], known: &[String]) -> bool {
    if typed.len() != known.len() {
        return false;
    }
    let mut different = typed.iter().zip(known).filter(|(a, b)| a != b);
    match (different.next(), different.next()) {
        (None, _) => true,
        (Some((typed_word, known_word)), None) => {
            let is_word = known_word.chars().filter(|c| c.is_alphabetic()).count() >= MIN_LETTERS;
            // A letter in front names a role, as in `cnode1` and `gnode1`.
            is_word
                && !typed_word.ends_with(known_word)
                && damerau_levenshtein(typed_word, known_word) == 1
        }
        (Some(_), Some(_)) => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typo_has_the_same_numbers_and_one_wrong_letter() {
        let known = [
            "node1",
            "node2",
            "node2.example.org",
            "mds2",
            "ceph-a",
            "rack1-store10",
            "hosta",
            "hostb",
        ];
        for typed in [
            "nod2",
            "ndoe2",
            "noode2",
            "mode2",
            "node-2",
            "NODE02.example.org",
        ] {
            assert_eq!(intended_name(typed, &known), Some("node2"), "{typed}");
        }
        assert_eq!(
            intended_name("rack1-stroe10", &known),
            Some("rack1-store10")
        );
        let others = "node6 node22 node20 node0 node node1b gnode1 mds1 mgs2 ceph-b rack2-store10 \
                      rack1-store1 hostc backup 192.0.2.1 -";
        for typed in others.split(' ') {
            assert_eq!(intended_name(typed, &known), None, "{typed}");
        }
    }
}
