//! The durations of the rules for problems and alerts, each with its reason. One that depends on
//! another is derived from it. Only the delays of single health codes are in the table of
//! [`codes`](crate::monitor::codes). A test compares the documentation with this module.

pub(crate) mod jump;

use std::time::Duration;

pub(super) const fn minutes(number: u64) -> Duration {
    Duration::from_mins(number)
}

pub(super) const fn hours(number: u64) -> Duration {
    Duration::from_hours(number)
}

const fn days(number: u64) -> Duration {
    hours(24 * number)
}

/// The timer starts a pass this often.
const PASS: Duration = minutes(1);

// What Ceph, Consul and PetaSAN need.

/// Figures this much younger than a change show it. They lag up to 8 s (measured on Ceph 16.2).
pub(crate) const PG_STATS_LAG: Duration = Duration::from_secs(10);

/// OSDs report every 5 s (`mgr_stats_period`), so this long without a report is suspicious.
pub(crate) const REPORTS_LATE: Duration = Duration::from_secs(20);

/// If no OSD reports for this long although some are alive, the manager is at fault. Ceph 20.2 raises
/// `mgr_stats_period` by itself, up to a minute.
pub(crate) const MANAGER_DEAF: Duration = minutes(5);

/// How often one OSD of each host is greeted. A round costs an `osd dump`, and a connection for
/// each host.
pub(crate) const GREETING_ROUND: Duration = minutes(60);

/// How soon a round is repeated that could try no OSD, for example because `osd dump` failed.
pub(crate) const GREETING_ROUND_RETRY: Duration = minutes(10);

/// For this long after an OSD or a node has gone or returned, that explains a pause.
pub(crate) const RESTART_TIME: Duration = minutes(3);

/// Only a few pauses are waited out within this time. More of them are no ordinary restarts.
pub(crate) const PAUSE_WINDOW: Duration = hours(1);

/// A pass that waits for Ceph's figures asks again after this time. A pause lasts only seconds.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// A daemon that is back within this time was restarted by systemd, so nobody has mended the cause.
/// Only one pass sees it down.
pub(crate) const AUTOMATIC_RESTART: Duration = PASS.saturating_add(Duration::from_secs(30));

/// For this long after an OSD has come up, other daemons of its machine may still be starting.
pub(crate) const START_TIME: Duration = minutes(2);

/// `ok-to-stop` says yes once it has found no obstacle for this long. Ceph misses a metadata server
/// after 15 s (`mds_beacon_grace`) and an OSD after 20 s (`osd_heartbeat_grace`), and then needs
/// some seconds to show it: up to 30 s in all (measured on Ceph 16.2).
pub(crate) const STOP_CONFIRMATION: Duration = Duration::from_secs(33);

/// For 60 s after an election, Ceph does not report a dead metadata server
/// (`mds_beacon_mon_down_grace`). It then looks every 5 s (`mon_tick_interval`).
pub(crate) const MDS_ELECTION_GRACE: Duration = Duration::from_secs(70);

/// The pause between two looks of `ok-to-stop`. OSDs report every 5 s (`mgr_stats_period`).
pub(crate) const LOOK_PAUSE: Duration = Duration::from_secs(6);

/// A look that takes this much more than twice as long as another has waited for something, such as
/// an election of the monitors (`mon_election_timeout`).
pub(crate) const SLOW_LOOK: Duration = Duration::from_secs(5);

/// After this time, every OSD has reported to a new manager. Most OSDs need less than a minute.
pub(crate) const SHRINK_CONFIRMATION: Duration = minutes(2);

/// While OSDs are down, a manager that has just taken over does not count them, so the cluster
/// seems smaller. The smaller size is used if they have not returned after this time.
pub(crate) const SHRINK_WAIT: Duration = minutes(30);

/// After this time, the other monitors have noticed that the machine of one is down.
pub(crate) const MONITOR_MISSED_AFTER: Duration = minutes(3);

/// Ceph marks an OSD out this long after its failure (`mon_osd_down_out_interval`).
const OUT_INTERVAL: Duration = minutes(10);

/// One pass may see the failure late, and another the new map.
pub(crate) const OUT_OVERDUE: Duration = OUT_INTERVAL.saturating_add(PASS.saturating_mul(2));

/// How long a tap acknowledges, like the command in a message.
pub(crate) const TAKEOVER_TIME: Duration = minutes(120);

/// The author of a timed acknowledgement is reminded this long before its end.
pub(crate) const ACK_REMINDER_LEAD: Duration = minutes(10);

/// After this long without a pass, a change that a pass finds has hardly happened in the last seconds.
pub(crate) const LONG_PAUSE: Duration = minutes(30);

/// Failures on one machine within this time count as one failure. Ceph may need 15 minutes to
/// notice dead OSDs if too few others are left to report them (`mon_osd_report_timeout`).
pub(crate) const SAME_FAILURE_WINDOW: Duration = minutes(15).saturating_add(PASS);

/// ceph-crash posts its reports this often, and cephadm looks at its daemons as often
/// (`daemon_cache_timeout`).
const REPORT_INTERVAL: Duration = minutes(10);

/// cephadm may still report a failure for this long after the daemon runs again.
pub(crate) const CEPHADM_LAG: Duration = REPORT_INTERVAL.saturating_add(minutes(5));

/// Every pass asks for crash reports until an OSD has been down for this long.
pub(crate) const REPORT_WAIT: Duration = REPORT_INTERVAL.saturating_mul(2);

/// What is reported this long after an OSD has failed is about something else.
pub(crate) const REPORT_LAG: Duration = REPORT_INTERVAL.saturating_mul(3);

/// A crash explains a failure that a pass finds at most this much later. A timer may run only every
/// five minutes.
pub(crate) const CRASH_WINDOW: Duration = minutes(5).saturating_add(PASS);

/// The disk of an older crash report may have been replaced since.
pub(crate) const MAX_DISK_ERROR_AGE: Duration = days(1);

/// A busy metadata server has slow requests for a minute or two. After this time, it hangs.
pub(crate) const MDS_HANG: Duration = minutes(5);

/// PetaSAN stops its iSCSI disks 10 to 13 minutes after Consul has lost its leader.
pub(crate) const WITHOUT_LEADER: Duration = minutes(13);

/// PetaSAN may forget a disk when the cluster starts. If no administrator starts the disk within
/// this time, it is probably no longer needed, and its problem ends.
pub(crate) const FORGOTTEN_RETENTION: Duration = days(7);

/// The first pause between further questions. It is less than [`PASS`], because a pass may begin a
/// moment early.
pub(crate) const MIN_QUESTION_INTERVAL: Duration = PASS.saturating_sub(Duration::from_secs(10));

/// The pause between further questions grows up to this, so that no answer is older.
pub(crate) const MAX_QUESTION_INTERVAL: Duration = hours(1);

/// The time of a repair is not estimated before the number of missing copies has fallen for this
/// long, nor once it has stood still for as long.
pub(crate) const MIN_OBSERVATION: Duration = minutes(10);

/// A recovery stands still once its placement groups have made no progress for this long. A slow
/// backfill may restore one object in ten minutes.
pub(crate) const STANDSTILL: Duration = hours(1);

/// How often the groups of a recovery are looked at. A large cluster gets twice the time.
pub(crate) const LOOK_INTERVAL: Duration = minutes(5);

/// If two looks are further apart than this, the groups may have healed and failed again between
/// them. It must be well below [`STANDSTILL`], or a gap alone would make a standstill.
pub(crate) const MAX_LOOK_GAP: Duration = minutes(30);

// Pools that grow fast, see `monitor::cluster::space::rises`.

pub(crate) const DAY: Duration = days(1);

/// The pools are sampled every five passes. One may begin a moment early.
pub(crate) const RISE_STEP: Duration = minutes(5).saturating_sub(Duration::from_secs(10));

/// A rise has stopped when it has paused for this much longer than it ever did: two samples.
pub(crate) const RISE_END: Duration = RISE_STEP.saturating_mul(2);

/// A job that runs every hour is one rise.
pub(crate) const MAX_RISE_PAUSE: Duration = hours(1).saturating_add(RISE_END);

/// A writer wakes somebody at most this long before writes stop. That is enough to get up and find
/// it, and few imports are so near the limit.
pub(crate) const STOP_SOON: Duration = hours(3);

/// A writer needs somebody today at most this long before writes stop.
pub(crate) const STOP_TODAY: Duration = DAY;

/// A mail about a limit names the writer at most this long before writes stop. Otherwise the writer
/// would get a mail of its own a few hours later.
pub(crate) const STOP_FAR: Duration = days(2);

/// With only this long left, even a short rise wakes somebody.
pub(crate) const LAST_WARNING: Duration = minutes(30);

/// Growth that needs longer than this to stop writes is left to the forecast.
pub(crate) const RISE_HORIZON: Duration = days(4);

/// A nightly job begins this much earlier or later, also after a change of daylight saving time.
pub(crate) const SCHEDULE_SPREAD: Duration = minutes(90);

/// Rises are remembered for this long, so that a weekly backup is known.
pub(crate) const RISE_MEMORY: Duration = days(8);

// How long something must last to be a problem.

/// A new OSD has this long to start, because a host may get a dozen at once. After the whole
/// cluster was switched on, so do all nodes and OSDs.
pub(crate) const STARTUP_GRACE: Duration = minutes(10);

/// cephadm ends its maintenance mode before the daemons of the host are up.
pub(crate) const MAINTENANCE_EXIT_GRACE: Duration = STARTUP_GRACE;

/// An OSD has this long to return while cephadm upgrades the cluster.
pub(crate) const UPGRADE_GRACE: Duration = STARTUP_GRACE;

/// A reboot takes a daemon, a gateway or a mail server away for at most this long.
pub(crate) const REBOOT: Duration = minutes(15);

/// Every restart of a node removes some iSCSI paths for a few minutes, and clients have others.
pub(crate) const FEW_PATHS_HOLD: Duration = hours(1);

/// Administrators may switch fencing off for a day of maintenance.
pub(crate) const FENCING_OFF_HOLD: Duration = days(1);

/// A recipient's server may refuse mails for a night. Other mails name the recipient earlier.
pub(crate) const UNREACHABLE_RECIPIENT_HOLD: Duration = days(1);

/// If a recipient has been unreachable for this long, the mails to all others mention it. Shorter
/// failures are normal, because many servers accept a mail only at the second attempt.
pub(crate) const UNREACHED_FOR: Duration = hours(1);

/// If PetaSAN runs iSCSI disks, Consul may lack a leader only for this long, even if
/// `notify.blind_after` is longer. An election takes seconds.
pub(crate) const LEADER_ELECTION_HOLD: Duration = minutes(2);

/// Ceph normally begins to restore missing copies after [`OUT_INTERVAL`]. If it has not begun after
/// this time, something prevents it.
pub(crate) const RECOVERY_GRACE: Duration = hours(1);

/// What is always too short for its delay is a problem once it has kept returning for this long.
/// The first and the last sight of it lie less far apart than the hour in which it is reported.
pub(crate) const RETURNING_FOR: Duration = minutes(45);

/// The repetition of a warning that can wait is held back for this long, so that a warning that
/// returns every night is read at all.
pub(crate) const WARNING_PAUSE: Duration = days(7);

/// A repetition is still reported once it has stayed this long, which is longer than a night.
pub(crate) const REPETITION_HOLD: Duration = hours(12);

// When it is over.

/// A problem or a harm is over once it has been gone for this long. One good pass proves little.
pub(crate) const REST: Duration = PASS.saturating_mul(3);

/// What has come back before will probably return, so it must be gone for this long.
pub(crate) const LONG_REST: Duration = hours(1);

/// A critical level of capacity is taken back once it has stayed lower for this long. The dip
/// between two hourly jobs is shorter.
pub(crate) const FALL_REST: Duration = minutes(90);
/// The same if it has fallen and risen before, so that no daily job sends a mail for each fall. Also
/// used if the level is acknowledged, because the fall ends the acknowledgement.
pub(crate) const WOBBLE_REST: Duration = DAY.saturating_add(LONG_REST);
/// What fails again within this time has come back.
pub(crate) const FLAP_WINDOW: Duration = hours(2);

/// A problem is remembered for this long after it has disappeared, which is until [`FLAP_WINDOW`]
/// after the latest all-clear.
pub(crate) const FAILURE_MEMORY: Duration = LONG_REST.saturating_add(FLAP_WINDOW);

/// For this long, "Clients" says since when they work again: as long as an all-clear can wait.
pub(crate) const RECOVERY_MENTIONED: Duration = LONG_REST;

/// If passes are further apart than this, the time between them does not count towards a problem
/// that the second one finds over.
pub(crate) const LONG_GAP: Duration = hours(1);

// The deadlines of mails, see `notify::deadlines`.

/// For this long after an alert, its reader is at work and expects further failures.
pub(crate) const FOLLOW_UP_WINDOW: Duration = hours(1);

/// An expected failure is reported if it lasts this long, so a rolling restart causes few mails.
pub(crate) const FOLLOW_UP_HOLD: Duration = minutes(10);

// Promise 2: a health check counts from its third pass, and a pass may begin a moment early.
const _: () = assert!(FOLLOW_UP_HOLD.as_secs() + 4 * PASS.as_secs() <= minutes(15).as_secs());

/// An acknowledgement in a pause covers a return for this long. Its author may have gone to bed.
pub(crate) const PROVISIONAL_ACK: Duration = minutes(5);

/// If nothing is wrong any more, "no longer urgent" waits this long for the all-clear, which would
/// make it needless. The cause may end a pass later than the harm.
pub(crate) const ALL_CLEAR_WAIT: Duration = REST.saturating_add(Duration::from_secs(90));

/// A problem that has lasted this long is no part of a failure that begins now.
pub(crate) const LONG_STANDING: Duration = FOLLOW_UP_WINDOW;

/// The longest pause between two reminders, unless `notify.remind_every` is longer. After a longer
/// pause, recipients might think that all is well.
pub(crate) const MAX_REMINDER_PAUSE: Duration = days(30);

/// A silence lasts at most this long. That is longer than any planned work, but ends a silence that
/// was forgotten.
pub(crate) const MAX_SILENCE: Duration = days(30);

/// A silence can be planned this far ahead.
pub(crate) const MAX_PLANNING: Duration = days(366);

/// Passes are a minute apart, give or take some seconds. A repeat is due this much early, so that it
/// does not miss its pass.
pub(crate) const PASS_JITTER: Duration = Duration::from_secs(30);

/// A timer starts a pass up to this much earlier than the one that began a wait. The wait is over
/// then, or it would last a whole minute longer than announced.
pub(crate) const TIMER_JITTER: Duration = Duration::from_secs(5);

/// A mail that has waited this long counts as undeliverable, even if no server could be tried.
pub(crate) const UNDELIVERABLE_AFTER: Duration = minutes(2);

/// What can wait goes to the next person once it has reached nobody for this long. A short failure
/// of the mail server does not bother them.
pub(crate) const STAND_IN_AFTER: Duration = minutes(30);

// Delivery.

/// Mails list an event, such as a failed replication job, for this long. Its own mail has left by
/// then, since it waits at most for [`FOLLOW_UP_WINDOW`].
pub(crate) const EVENT_RETENTION: Duration = FOLLOW_UP_WINDOW.saturating_mul(2);

/// While a mail cannot be delivered, an event is kept for at least this long, and until a mail has
/// reported it. A server may be down for a night.
pub(crate) const QUEUED_EVENT_RETENTION: Duration = days(1);

/// After an administrator has dropped a mail, its recipient gets no other mail about the same
/// problem for this long. Otherwise the next pass would queue it again.
pub(crate) const DROP_SUPPRESSION: Duration = days(1);

/// If a server or recipient has accepted nothing for this long, petanotify tests whether it still
/// accepts messages, so that an expired password is found before an alert needs it.
pub(crate) const PROBE_INTERVAL: Duration = days(1);

/// How long not to use a server after it has refused the login. Many servers lock an account after
/// five failures within half an hour.
pub(crate) const LOGIN_PAUSE: Duration = minutes(10);

/// A mail that all servers refuse permanently, or that has had `smtp.max_attempts` attempts, is
/// tried once an hour. The pass after an hour may begin a moment early, and would skip the mail.
pub(crate) const HOURLY_RETRY: Duration = hours(1).saturating_sub(PASS);

/// If no server confirms a message, it may still have arrived. The next attempt then follows after
/// this pause. Each further pause is twice as long.
pub(crate) const FIRST_RETRY_PAUSE: Duration = PASS.saturating_mul(2);

/// However often a message was not confirmed, it is tried once in this time.
pub(crate) const MAX_RETRY_PAUSE: Duration = days(1);
