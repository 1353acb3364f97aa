//! Finds out which of cephadm's NFS services and virtual addresses answer, see
//! [`crate::monitor::cluster::services::probed`].

use std::time::{Duration, Instant};

use anyhow::{anyhow, bail};

use crate::clients::ceph;
use crate::clients::ceph::orchestrator::Specs;
use crate::clients::ceph::{Answers, Session, Wanted, nfs, orchestrator, probes};
use crate::facts::{
    CallReply, Calls, DaemonKind, ListedService, Listing, Part, ServiceProtocol, SpaceUsage,
    Survey, SurveyGap,
};
use crate::monitor::cluster::services::Services;
use crate::monitor::cluster::services::gateways::GATEWAYS;
use crate::monitor::evaluation::answered;
use crate::runtime::context::Context;
use crate::text::sanitize_name;

/// For each question. It is short, because mails wait for the answers.
const TIME_LIMIT: Duration = Duration::from_secs(5);

/// Why the last known listing had to be used, for [`Part::Nfs`] and [`Part::Ingress`].
pub(crate) type ListingErrors = Vec<(Part, anyhow::Error)>;

/// Ceph creates this pool with the first server or gateway.
fn pool_of(protocol: ServiceProtocol) -> &'static str {
    match protocol {
        ServiceProtocol::Nfs => ".nfs",
        ServiceProtocol::S3 => ".rgw.root",
    }
}

/// Returns `None` if gateways are not watched, or Ceph has not answered. The questions take at most
/// `budget`.
pub(crate) fn probe_services(
    context: &Context,
    session: &Session,
    answers: &Answers,
    services: &Services,
    budget: Duration,
) -> Option<(Calls, ListingErrors)> {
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
    let in_use = may_ask().then(|| protocols_in_use(session, answers, limit()));
    let in_use = in_use.flatten();
    // A manager that has just started may leave out pools of which it has heard nothing.
    let is_gone = |protocol| {
        in_use.as_ref().is_some_and(|it| !it.contains(&protocol))
            && !health.pg_states.contains_key("unknown")
    };
    let [nfs, s3] = ServiceProtocol::ALL.map(|protocol| {
        let kept = (!is_gone(protocol)).then(|| services.called(protocol).listing());
        kept.unwrap_or_default()
    });
    let mut calls = Calls {
        nfs,
        s3,
        ..Calls::default()
    };
    let in_use = in_use.unwrap_or_default();
    let errors = list(context, session, &mut calls, &in_use, &limit);
    call_listed(context, session, &mut calls, || may_ask().then(limit));
    let is_out_of_reach = |service: &ListedService| {
        let mut replies = service.endpoints.iter().map(|it| calls.reply(it));
        service.spec.ingress.is_some() && replies.any(|it| it == CallReply::Unreachable)
    };
    if calls.services().any(is_out_of_reach) && may_ask() {
        let found = orchestrator::ask_daemons(session, &[DaemonKind::Keepalived], limit());
        calls.daemons = or_log(context, found);
    }
    Some((calls, errors))
}

/// Adds fresh lists and fresh calls. An older list is of no use, because a server may have moved.
pub(super) fn add_to_survey(
    context: &Context,
    session: &Session,
    survey: &mut Survey,
    budget: Duration,
) {
    let has_pool = |protocol: &ServiceProtocol| {
        let pool = pool_of(*protocol);
        survey.pool_bytes.contains_key(pool)
            || survey.osd_map.pools.values().any(|it| it.name == pool)
    };
    let in_use: Vec<_> = ServiceProtocol::ALL.into_iter().filter(has_pool).collect();
    if !survey.health.has_cephadm || in_use.is_empty() {
        return;
    }
    let begin = Instant::now();
    let limit = || budget.saturating_sub(begin.elapsed());
    let calls = &mut survey.calls;
    let mut gaps = if survey.health.is_stale {
        let part = |protocol| match protocol {
            ServiceProtocol::Nfs => Part::Nfs,
            ServiceProtocol::S3 => Part::Ingress,
        };
        let error = |it| (part(it), anyhow!("no manager can list them"));
        in_use.into_iter().map(error).collect()
    } else {
        list(context, session, calls, &in_use, &limit)
    };
    survey.are_gateways_ignored = context.settings.checks.ignores(GATEWAYS);
    if survey.are_gateways_ignored {
        return;
    }
    call_listed(context, session, calls, || Some(limit()));
    let has_ingress = calls.services().any(ListedService::has_ingress);
    if has_ingress || calls.is_any_missing() {
        let kinds = [DaemonKind::Nfs, DaemonKind::Haproxy, DaemonKind::Keepalived];
        match orchestrator::ask_daemons(session, &kinds, limit()) {
            Err(error) if has_ingress => gaps.push((Part::Ingress, error)),
            found => calls.daemons = or_log(context, found),
        }
    }
    for (part, error) in gaps {
        let gap = SurveyGap::Failed(format!("{error:#}"));
        survey.errors.insert(part, gap);
    }
}

/// Renews the listings of the protocols `in_use`. What Ceph does not tell stays as it is.
fn list(
    context: &Context,
    session: &Session,
    calls: &mut Calls,
    in_use: &[ServiceProtocol],
    limit: &dyn Fn() -> Duration,
) -> ListingErrors {
    let mut errors = Vec::new();
    if in_use.is_empty() {
        return errors;
    }
    let specs = orchestrator::ask_specs(session, limit());
    if in_use.contains(&ServiceProtocol::Nfs)
        && let Err(error) = list_nfs(session, &mut calls.nfs, specs.as_ref().ok(), limit())
    {
        errors.push((Part::Nfs, error));
    }
    let may_have_ingress =
        in_use.contains(&ServiceProtocol::S3) || calls.services().any(ListedService::has_ingress);
    match specs {
        Ok(found) => calls.s3 = found.s3,
        Err(error) if may_have_ingress && !orchestrator::is_off(&error) => {
            errors.push((Part::Ingress, error));
        }
        Err(error) => context.log.info(format_args!("{error:#}")),
    }
    errors
}

fn list_nfs(
    session: &Session,
    listing: &mut Listing,
    specs: Option<&Specs>,
    limit: Duration,
) -> anyhow::Result<()> {
    let found = nfs::ask_services(session, listing, specs.map(|it| &it.nfs), limit)?;
    *listing = found.services;
    if let Some(name) = found.unreadable.first() {
        bail!(
            "ceph nfs cluster info has no IP address for {}",
            sanitize_name(name)
        );
    }
    Ok(())
}

/// `limit` returns the time for a further question, or `None` if the manager must not be asked.
fn call_listed(
    context: &Context,
    session: &Session,
    calls: &mut Calls,
    limit: impl FnOnce() -> Option<Duration>,
) {
    calls.replies = probes::probe_all(session, calls);
    if calls.is_any_missing() {
        let ask = |time| or_log(context, orchestrator::ask_offline_hosts(session, time));
        let offline = limit().and_then(ask);
        calls.are_hosts_unknown = offline.is_none();
        calls.offline_hosts = offline.unwrap_or_default();
    }
}

/// For cephadm's further answers, which only improve the judgement.
fn or_log<T>(context: &Context, answer: anyhow::Result<T>) -> Option<T> {
    let log = |failure: &anyhow::Error| context.log.info(format_args!("{failure:#}"));
    answer.inspect_err(log).ok()
}

/// Asks for the pools if the check `capacity` is off, and so has not.
fn protocols_in_use(
    session: &Session,
    answers: &Answers,
    limit: Duration,
) -> Option<Vec<ServiceProtocol>> {
    let read = |space: &SpaceUsage| {
        let has_pool = |it: &ServiceProtocol| space.pools.contains_key(pool_of(*it));
        let found = ServiceProtocol::ALL.into_iter().filter(has_pool);
        space.has_pools().then(|| found.collect())
    };
    if answers.space.is_some() {
        return read(answered(&answers.space)?);
    }
    let wanted = Wanted {
        space: true,
        ..Wanted::default()
    };
    read(answered(&ceph::ask(session, wanted, limit).space)?)
}
