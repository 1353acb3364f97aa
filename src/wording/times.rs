//! Groups things whose times agree, so that no line gives one thing the time of another.

use std::time::Duration;

use jiff::Timestamp;

use crate::monitor::age;

/// One failure may be found by two passes in a row.
const TOLERANCE: Duration = Duration::from_secs(90);

pub(super) fn agree(one: Timestamp, other: Timestamp) -> bool {
    age(one.min(other), one.max(other)) <= TOLERANCE
}

/// Returns the groups from the earliest to the latest. Each keeps the order of `items`.
pub(crate) fn group_by_time<T>(
    items: impl IntoIterator<Item = T>,
    time: impl Fn(&T) -> Timestamp,
) -> Vec<Vec<T>> {
    let items: Vec<T> = items.into_iter().collect();
    let mut starts: Vec<Timestamp> = items.iter().map(&time).collect();
    starts.sort_unstable();
    starts.dedup_by(|later, first| agree(*first, *later));
    let mut groups: Vec<Vec<T>> = starts.iter().map(|_| Vec::new()).collect();
    for item in items {
        let after = starts.partition_point(|start| *start <= time(&item));
        groups[after - 1].push(item);
    }
    groups
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_that_creep_do_not_chain() {
        let groups = group_by_time([3, 1, 0, 2, 60], |it| Timestamp::constant(60 * it, 0));
        assert_eq!(groups, [vec![1, 0], vec![3, 2], vec![60]]);
    }
}
