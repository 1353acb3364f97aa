//! Waits for conditions that nothing announces.

use std::thread;
use std::time::{Duration, Instant};

use jiff::Timestamp;

use crate::support::cluster::LIMIT;

#[track_caller]
pub(crate) fn wait_until(what: &str, condition: impl Fn() -> bool) {
    let begun = Instant::now();
    while !condition() {
        assert!(begun.elapsed() < LIMIT, "waited in vain until {what}");
        thread::sleep(Duration::from_millis(5));
    }
}

pub(crate) fn wait_for_next_second() {
    let second = Timestamp::now().as_second();
    wait_until("the next second", || Timestamp::now().as_second() > second);
}
