//! Shows what petanotify knows: the screens of `petanotify status` and `petanotify history`,
//! metrics for Prometheus, the verdict for other monitoring, and why recipients get no mail.

pub(crate) mod json;
pub mod metrics;
mod obstacles;
pub(crate) mod on_call;
pub(crate) mod risks;
pub mod screen;
pub(crate) mod stopping;
pub(crate) mod timeline;
pub mod verdict;
pub(crate) mod waits;
