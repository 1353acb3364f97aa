//! Collects the figures for the pictures of HTML mails.

pub(crate) mod host_map;
pub(crate) mod storage_chart;
