//! The time limits of a pass. If everything hangs, a pass with the default timeouts takes:
//!
//! | part | at worst | bounded by |
//! | --- | --- | --- |
//! | waiting for another pass to end | 10 s | [`LOCK_TIMEOUT`](crate::state::file::LOCK_TIMEOUT) |
//! | all questions to Consul together | 10 s | `consul.timeout` |
//! | Ceph | 20 s | `ceph.timeout` |
//! | Ceph's figures after a failure or restart, errands, and quotas | 15 s, if the pass has that left | [`second_round_budget`] |
//! | the counters of OSDs, their addresses, and their greetings | 32 s, if the pass has that left | [`second_round_budget`] |
//! | further questions about what is wrong | 7 s, if the pass has that left | [`second_round_budget`] |
//! | questions to cephadm | 20 s, if the pass has that left | [`second_round_budget`] |
//! | calls to NFS services and virtual addresses | 5 s | `S3_CALL_TIME` in [`probes`](crate::clients::ceph::probes) |
//! | waiting for a Ceph command that was killed | 2 s | [`REAP_TIMEOUT`] |
//! | asking for taps on buttons | 1 s, and 3 s if the pass has that left | [`tap_time_budget`] |
//! | mail, through all servers and the fallback together | 10 s | [`MIN_MAIL_TIME`] |
//! | testing servers, the heartbeat, and renewing their addresses | the rest | [`PASS_TIME`] |
//!
//! Without the five lines that take only what is left, that is 58 s, so the pass ends within
//! [`PASS_TIME`]. It takes longer only to wait for the answer to a mail that may have arrived, by
//! up to [`MAX_CONFIRMATION_WAIT`].
//!
//! systemd ends a pass some seconds after that (`TimeoutStartSec=`). If you raise a timeout, raise
//! that limit, too.

use std::time::Duration;

use super::settle::POLL_TIME_LIMIT;
use crate::clients::process::REAP_TIMEOUT;

/// A pass that ends within this time does not delay the next one, because petanotify runs once a
/// minute.
pub(crate) const PASS_TIME: Duration = Duration::from_secs(58);

/// The longest time that a pass spends on mail, even if Ceph and Consul answered at once.
pub(crate) const MAX_MAIL_TIME: Duration = Duration::from_secs(50);

/// Mail gets at least this much time, however long Ceph and Consul took to answer. Otherwise, no
/// mail could report a cluster that answers slowly.
pub(crate) const MIN_MAIL_TIME: Duration = Duration::from_secs(10);

/// How long to wait for the server's answer after the whole mail has been sent. Some content
/// filters take minutes. If petanotify gives up earlier, the server may still deliver the mail, and
/// the next attempt sends another copy.
///
/// RFC 5321 (section 4.5.3.2.6) recommends 10 minutes. That is too long here, because no checks run
/// meanwhile.
pub(crate) const MAX_CONFIRMATION_WAIT: Duration = Duration::from_secs(180);

/// Returns how long a pass may go on asking Ceph after the first answers, without taking time from
/// the mails.
pub(crate) fn second_round_budget(elapsed: Duration) -> Duration {
    (PASS_TIME - MIN_MAIL_TIME - POLL_TIME_LIMIT - REAP_TIMEOUT).saturating_sub(elapsed)
}

/// No alert waits longer than this for the servers that know of taps.
pub(crate) const MAX_TAP_TIME: Duration = Duration::from_secs(3);

pub(crate) fn tap_time_budget(elapsed: Duration) -> Duration {
    (PASS_TIME - MIN_MAIL_TIME)
        .saturating_sub(elapsed)
        .clamp(Duration::from_secs(1), MAX_TAP_TIME)
}

pub(crate) fn mail_time_budget(elapsed: Duration) -> Duration {
    PASS_TIME
        .saturating_sub(elapsed)
        .clamp(MIN_MAIL_TIME, MAX_MAIL_TIME)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;
    use crate::config;
    use crate::config::environment::Environment;
    use crate::state::file::LOCK_TIMEOUT;

    #[test]
    fn mail_ends_before_the_next_pass_begins() {
        for (elapsed, time) in [(0, 50), (8, 50), (9, 49), (48, 10), (90, 10)] {
            let elapsed = Duration::from_secs(elapsed);
            assert_eq!(
                mail_time_budget(elapsed),
                Duration::from_secs(time),
                "{elapsed:?}"
            );
        }
    }

    #[test]
    fn pass_ends_before_systemds_timeout_if_everything_hangs() {
        let settings = config::parse(None, &Environment::default());
        let consul = settings.consul.timeout;
        let ceph = settings.ceph.timeout + REAP_TIMEOUT;
        let checks = LOCK_TIMEOUT + consul + ceph;
        assert!(checks + MIN_MAIL_TIME <= PASS_TIME);
        let first_round = checks - REAP_TIMEOUT;
        let second_round = second_round_budget(first_round) + POLL_TIME_LIMIT;
        assert!(checks + second_round + MIN_MAIL_TIME <= PASS_TIME);

        let unit = include_str!("../../packaging/systemd/petanotify.service");
        let limit = unit
            .lines()
            .find_map(|line| line.strip_prefix("TimeoutStartSec="));
        let limit = limit.and_then(|limit| limit.strip_suffix('s')).unwrap();
        let limit = Duration::from_secs(limit.parse().unwrap());
        assert!(PASS_TIME + MAX_CONFIRMATION_WAIT + Duration::from_secs(10) <= limit);
        let cron = include_str!("../../packaging/cron/petanotify");
        assert!(cron.contains(&format!(" {} petanotify check", limit.as_secs())));
    }
}
