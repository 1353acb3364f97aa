//! For tests in which one timeout governs both a step that hangs and steps that must succeed.

use std::io::{self, Write as _};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::thread;

/// Runs `test` with the short timeout. A busy machine may be too slow for it, so after a failure
/// the test runs again with the generous timeout, and that result counts.
///
/// The second attempt can hide a rare failure. If the timeout can be short for the hanging step
/// alone, do that instead.
pub(crate) fn with_short_timeout<T, R>([short, generous]: [T; 2], test: impl Fn(T) -> R) -> R {
    catch_unwind(AssertUnwindSafe(|| test(short))).unwrap_or_else(|_| {
        // Unlike `eprintln!`, this is also shown if the test passes.
        let name = thread::current().name().unwrap_or("a test").to_owned();
        let _ = writeln!(io::stderr(), "\nrepeated with a longer timeout: {name}");
        test(generous)
    })
}
