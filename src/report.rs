//! Shows what petanotify knows: the screens of `petanotify status` and `petanotify history`,
//! metrics for Prometheus, the verdict for other monitoring, and why recipients get no mail.

pub mod metrics;
pub mod screen;
pub(crate) mod timeline;
pub mod verdict;
pub(crate) mod waits;
