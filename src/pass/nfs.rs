//! Finds out which of cephadm's NFS services answer, see [`crate::monitor::memory::nfs`].

use std::time::{Duration, Instant};

use crate::clients::ceph::{self, Answers, Session, Wanted, nfs};
use crate::facts::{NfsCalls, NfsList, NfsReply, SpaceUsage};
use crate::monitor::evaluation::answered;
use crate::monitor::memory::gateways::GATEWAYS;
use crate::runtime::context::Context;

/// Ceph creates this pool with the first service.
const POOL: &str = ".nfs";

/// For each question. It is short, because mails wait for the answers.
const TIME_LIMIT: Duration = Duration::from_secs(5);

/// Returns `None` if gateways are not watched, or Ceph has not answered. Otherwise also returns why
/// the `known` list had to be used, if a question has failed. The questions take at most `budget`.
pub(crate) fn call_services(
    context: &Context,
    session: &Session,
    answers: &Answers,
    known: NfsList,
    budget: Duration,
) -> Option<(NfsCalls, Option<anyhow::Error>)> {
    let settings = &context.settings;
    if settings.checks.health.is_none() || settings.checks.ignores(GATEWAYS) {
        return None;
    }
    let health = answered(&answers.health)?;
    let begin = Instant::now();
    let limit = || {
        (budget.saturating_sub(begin.elapsed()))
            .min(TIME_LIMIT)
            .min(settings.ceph.timeout)
    };
    // Without an orchestrator, a question makes the manager log an error.
    let may_ask = || health.has_cephadm && !health.is_stale && !limit().is_zero();
    let has_pool = may_ask().then(|| has_pool(session, answers, limit()));
    let (services, error) = match has_pool.flatten() {
        Some(true) => match nfs::ask_services(session, &known, limit()) {
            Ok(services) => (services, None),
            Err(error) => (known, Some(error)),
        },
        // A manager that has just started may leave out pools of which it has heard nothing.
        Some(false) if !health.pg_states.contains_key("unknown") => (NfsList::new(), None),
        _ => (known, None),
    };
    let mut calls = NfsCalls {
        replies: nfs::call_all(session, &services),
        services,
        ..NfsCalls::default()
    };
    if may_ask()
        && calls
            .replies
            .values()
            .any(|it| *it == NfsReply::Unreachable)
    {
        match nfs::ask_offline_hosts(session, limit()) {
            Ok(hosts) => calls.offline_hosts = hosts,
            Err(failure) => context.log.info(format_args!("{failure:#}")),
        }
    }
    Some((calls, error))
}

/// Asks for the pools if the check `capacity` is off, and so has not.
fn has_pool(session: &Session, answers: &Answers, limit: Duration) -> Option<bool> {
    let lists_pool = |space: &SpaceUsage| space.has_pools().then(|| space.pools.contains_key(POOL));
    if answers.space.is_some() {
        return lists_pool(answered(&answers.space)?);
    }
    let wanted = Wanted {
        space: true,
        ..Wanted::default()
    };
    lists_pool(answered(&ceph::ask(session, wanted, limit).space)?)
}
