//! The names, types and descriptions of the metrics. Released names must not change.

#[derive(Debug, Clone, Copy)]
pub(super) struct Metric {
    pub(super) name: &'static str,
    /// The word in the line `# TYPE`.
    pub(super) kind: &'static str,
    pub(super) help: &'static str,
}

const fn gauge(name: &'static str, help: &'static str) -> Metric {
    Metric {
        name,
        kind: "gauge",
        help,
    }
}

const fn counter(name: &'static str, help: &'static str) -> Metric {
    Metric {
        name,
        kind: "counter",
        help,
    }
}

pub(super) const BUILD_INFO: Metric = gauge(
    "petanotify_build_info",
    "The release that runs the checks, always 1.",
);
pub(super) const LAST_PASS: Metric = gauge(
    "petanotify_last_pass_timestamp_seconds",
    "When the last run began.",
);
pub(super) const LAST_SUCCESS: Metric = gauge(
    "petanotify_last_success_timestamp_seconds",
    "When the last run began in which all checks ran, all mails were sent and the state was \
     saved; 0 if there was none.",
);
pub(super) const LAST_PASS_DURATION: Metric = gauge(
    "petanotify_last_pass_duration_seconds",
    "How long the last run took.",
);
pub(super) const CHECK_STATE: Metric = gauge(
    "petanotify_check_state",
    "1 for the current state of the check, else 0.",
);
pub(super) const URGENCY: Metric = gauge(
    "petanotify_urgency",
    "1 for the current answer to whether somebody must act, else 0; a silence hides no harm.",
);
pub(super) const PROBLEMS: Metric = gauge(
    "petanotify_problems",
    "Problems of the check that are open, silenced or acknowledged, as last seen.",
);
pub(super) const PROBLEM: Metric = gauge(
    "petanotify_problem",
    "1 for each problem, as last seen; at most 200 series, with the open ones first.",
);
pub(super) const SILENCES: Metric = gauge("petanotify_silences", "Silences in force.");
pub(super) const CLIENTS_FINE: Metric = gauge(
    "petanotify_clients_fine",
    "1 if clients can read and write everything; 0 if not, also without a quorum of monitors; absent if unknown.",
);
pub(super) const DATA_COMPLETE: Metric = gauge(
    "petanotify_data_complete",
    "1 if all copies of the data exist, else 0; absent while Ceph cannot be asked.",
);
pub(super) const NODES_DOWN: Metric = gauge(
    "petanotify_nodes_down",
    "Nodes that are down, as last seen; absent without Consul.",
);
pub(super) const OSDS_DOWN: Metric = gauge(
    "petanotify_osds_down",
    "OSDs that are not up, as last seen.",
);
pub(super) const HEALTH_CHECKS: Metric = gauge(
    "petanotify_health_checks",
    "Health checks of Ceph that count as problems, as last seen.",
);
pub(super) const NODES_FLAPPING: Metric = gauge(
    "petanotify_nodes_flapping",
    "Nodes that went down more than once within two hours and are up now, as last seen.",
);
pub(super) const OSDS_FLAPPING: Metric = gauge(
    "petanotify_osds_flapping",
    "OSDs that went down more than once within two hours and are up now, as last seen.",
);
pub(super) const CAPACITY_USED_BYTES: Metric = gauge(
    "petanotify_capacity_used_bytes",
    "Raw bytes in use, as last seen; by device class if there are several.",
);
pub(super) const CAPACITY_TOTAL_BYTES: Metric = gauge(
    "petanotify_capacity_total_bytes",
    "Raw capacity in bytes, as last seen; by device class if there are several.",
);
pub(super) const CAPACITY_GROWTH_BYTES_PER_DAY: Metric = gauge(
    "petanotify_capacity_growth_bytes_per_day",
    "Growth of the raw bytes in use per day, over the last two weeks; absent unless growth \
     is certain.",
);
pub(super) const QUEUE_LENGTH: Metric = gauge("petanotify_queue_length", "Mails in the queue.");
pub(super) const QUEUE_OLDEST: Metric = gauge(
    "petanotify_queue_oldest_timestamp_seconds",
    "When the oldest mail in the queue became due; absent while the queue is empty.",
);
pub(super) const MAILS_SENT: Metric = counter(
    "petanotify_mails_sent_total",
    "Mails that a mail server accepted.",
);
pub(super) const MAILS_FAILED: Metric = counter(
    "petanotify_mails_failed_total",
    "Failed attempts to send a mail.",
);
pub(super) const MAILS_DROPPED: Metric = counter(
    "petanotify_mails_dropped_total",
    "Mails that left the queue without being sent or replaced.",
);
