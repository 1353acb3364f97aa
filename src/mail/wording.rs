//! What is said, as phrases and lines in the language of the reader. `status`, `history` and the
//! log use it too.

pub(crate) mod agenda;
pub(crate) mod answers;
pub(crate) mod causes;
pub(crate) mod damage;
pub(crate) mod down;
pub(crate) mod filling;
pub(crate) mod findings;
pub(crate) mod fullness;
pub(crate) mod lines;
pub(crate) mod maintenance;
pub(crate) mod osd_causes;
pub(crate) mod phrases;
pub(crate) mod risks;
pub(crate) mod selector;
pub mod summary;
pub(crate) mod times;
pub(crate) mod titles;
