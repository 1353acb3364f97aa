//! Every odd name in every place. The integration tests try a sample.

use crate::support::odd_names::try_odd_names;

#[test]
fn odd_names_are_handled_safely() {
    try_odd_names(1);
}
