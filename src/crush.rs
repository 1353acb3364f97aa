//! The arithmetic of CRUSH: whether a rule has a [place](placement) for the copies of OSDs that are
//! gone, and whether the others have [room] for them. Real and foreseen failures share it.

pub(crate) mod placement;
pub(crate) mod room;
