//! Decides which further questions a pass asks Ceph after its first answers.
//!
//! A healthy pass asks none, except that the first one asks what starts the daemons. They are asked
//! when something new is wrong, and then at ever longer intervals, because an answer may fail or come
//! late. What is said about pools must describe this pass, so the maps are also asked for when they
//! have changed. Each pass asks for the details of cephadm's checks, because only they have names.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use jiff::Timestamp;

use super::cluster::Cluster;
use super::cluster::space::unplaced;
use super::codes::{
    CEPHADM_FAILED_DAEMON, Coverage, Mailed, RECENT_CRASH, SCRUB_CODES, Source, leading_number,
};
use super::diagnosis::pg_states;
use super::diagnosis::pg_states::{BACKFILLING, RECOVERING, STALE, STUCK, has_missing_copies};
use super::diagnosis::questions::{Inquiry, Questions};
use super::effect::Restriction;
use super::problems::entity::Entity;
use super::problems::osd_cause::OsdCause;
use super::problems::usage::used_percent;
use super::{Category, age, codes};
use crate::config::Checks;
use crate::facts::{FirstAnswers, Health, HealthCheck, OsdId, OsdTree};
use crate::text::name::Name;
use crate::text::short_hash;
use crate::timing::{LOOK_INTERVAL, REPORT_WAIT, REST};

/// A pass asks for the disks of at most this many OSDs. Without librados, each takes a process.
const METADATA_PER_PASS: usize = 4;

/// The disks of further OSDs are asked for only after a disk error. No mail would name them.
const MAX_WITH_METADATA: usize = 24;

/// With more OSDs down than this, no single disk is to blame.
const MAX_ON_SHARED_DISKS: usize = 100;

/// While data is affected, the maps and groups are asked for whenever they may have changed. With
/// more groups than this, that would burden the manager during a repair, so the schedule decides.
const MAX_FOLLOWED_GROUPS: u64 = 20_000;

impl Inquiry {
    /// `before` contains the results of the last pass.
    pub fn plan(
        answers: FirstAnswers<'_>,
        checks: &Checks,
        before: &Cluster,
        now: Timestamp,
    ) -> Inquiry {
        let mut inquiry = Inquiry::about_problems(answers, checks, before, now);
        let room = METADATA_PER_PASS.saturating_sub(inquiry.questions.metadata.len());
        let returned = back_after_crashes(answers.tree, before, now);
        inquiry.questions.metadata.extend(returned.take(room));
        // The steps need the deployment most when Ceph cannot be asked. The metadata of any OSD shows
        // it. If that question fails, it is repeated only while something is wrong.
        let is_time = inquiry.is_due || !before.diagnosis.was_deployment_asked;
        if is_time
            && !before.diagnosis.is_deployment_known()
            && inquiry.questions.metadata.is_empty()
        {
            inquiry
                .questions
                .metadata
                .extend(answers.tree.and_then(|it| it.up.first()));
        }
        let has_failed_daemon = answers.health_checks().any(|(code, check)| {
            code == CEPHADM_FAILED_DAEMON && answers.needs_details(code, check, checks)
        });
        inquiry.questions.details |= has_failed_daemon
            || answers
                .health
                .is_some_and(|it| before.work.maintenance_mode.needs_details(it));
        inquiry
    }

    fn about_problems(
        answers: FirstAnswers<'_>,
        checks: &Checks,
        before: &Cluster,
        now: Timestamp,
    ) -> Inquiry {
        let detailed: Vec<(&String, &HealthCheck)> = answers
            .health_checks()
            .filter(|(code, check)| answers.needs_details(code, check, checks))
            .collect();
        let down = Subjects::new(answers.tree, before, now);
        let mut growing_pools = before.space.rises.suspects();
        let filling = before.active(Category::Capacity);
        growing_pools.extend(filling.filter_map(|(it, _)| it.filling_pool().cloned()));
        let is_growing = !growing_pools.is_empty();
        let is_filling = is_growing || answers.is_filling(checks);
        let is_rule_in_doubt = answers
            .health
            .zip(answers.space)
            .is_some_and(|(health, space)| unplaced::is_any_in_doubt(health, space));
        let is_blocked = is_rule_in_doubt
            || answers.health.is_some_and(|it| {
                it.has_unresponsive_osds || pg_states::any(it, &[&[&STUCK[..], &STALE].concat()])
            });
        let lacks_copies = answers.health.is_some_and(has_missing_copies);
        let is_data_affected = answers.tree.is_some() && (is_blocked || lacks_copies);
        if detailed.is_empty()
            && down.0.is_empty()
            && !is_filling
            && !is_data_affected
            && !lacks_copies
        {
            return Inquiry::default();
        }
        let conditions = [is_filling, is_blocked, lacks_copies];
        let situation = answers.hash(&detailed, conditions, &growing_pools);
        let schedule = before.diagnosis.schedule;
        let is_due = schedule.is_none_or(|it| it.situation != situation || it.is_due(now));
        // Questions to the manager hang while there is none, and one that hears of no OSD has old answers.
        let has_manager = answers.usage.is_some_and(|it| it.mgr_available)
            && answers.health.is_none_or(|it| !it.is_stale);
        let awaits_report = |osd: &Subject<'_>| osd.cause.is_none_or(OsdCause::awaits_report);
        let is_report_expected = down.0.iter().any(|it| it.is_recent && awaits_report(it));
        let is_any_down = !down.0.is_empty();
        let is_any_awaited = (answers.tree).is_some_and(|it| it.down.values().any(|osd| !osd.out));
        let groups = has_manager && is_data_affected;
        let figures = answers.health.map(hash_figures);
        let is_small =
            (answers.health).is_some_and(|it| pg_states::count(it, &[]) <= MAX_FOLLOWED_GROUPS);
        let needs_maps = is_due
            || (is_small
                && (is_data_affected || (is_any_down && !has_manager))
                && figures != before.diagnosis.figures);
        // Unlike the maps, the groups of a recovery need no tree.
        let recovered = has_manager
            && (is_blocked || lacks_copies)
            && (answers.health).is_some_and(|it| is_look_due(it, before, is_due, is_small, now));
        let mut questions = Questions {
            osd_map: needs_maps && (is_any_down || is_filling || groups),
            crush_map: needs_maps && (is_any_down || is_rule_in_doubt),
            groups: (needs_maps && groups) || recovered,
            recovered,
            osd_space: needs_maps && groups && is_any_awaited,
            crashes: has_manager && is_report_expected,
            ..Questions::default()
        };
        if is_due {
            questions = with_scheduled(
                questions,
                answers,
                &detailed,
                &down,
                has_manager,
                is_filling,
            );
        }
        Inquiry {
            situation: Some(situation),
            is_due,
            figures: figures.filter(|_| needs_maps),
            growing_pools,
            questions,
        }
    }
}

/// Returns whether it is time to look at the placement groups of a recovery.
fn is_look_due(
    health: &Health,
    before: &Cluster,
    is_inquiry_due: bool,
    is_small: bool,
    now: Timestamp,
) -> bool {
    let is_recovering = pg_states::any(health, &[&[RECOVERING, BACKFILLING].concat()]);
    let interval = LOOK_INTERVAL * if is_small { 1 } else { 2 };
    let is_time = match &before.copies.recovery {
        Some(watch) => watch.is_due(interval, now),
        // A recovery that a flag or a full OSD stops is not watched, and must not be asked about in each pass.
        None => before.copies.repair.is_some() || is_inquiry_due,
    };
    is_time
        && health.degraded_objects > 0
        && (is_recovering || before.copies.repair_standstill().is_some())
}

/// Returns the OSDs that have just returned after a crash. Their metadata shows whether they are new.
fn back_after_crashes(
    tree: Option<&OsdTree>,
    before: &Cluster,
    now: Timestamp,
) -> impl Iterator<Item = OsdId> {
    before
        .unresolved(Category::Osds)
        .filter_map(move |(entity, problem)| {
            let osd = entity.osd()?;
            let is_in_doubt = problem.cause.crashed_at.is_some()
                && problem.recovered_at().is_none_or(|it| age(it, now) < REST)
                && (problem.cause.disk_error.is_some()
                    || !(before.warnings.crashes.replacements).is_of_former_osd(osd, problem));
            (is_in_doubt && tree?.up.contains(&osd)).then_some(osd)
        })
}

/// Returns whether an active metadata server may have failed together with the OSDs of its host.
fn may_lack_metadata_server(answers: FirstAnswers<'_>) -> bool {
    answers
        .health
        .zip(answers.tree)
        .is_some_and(|(health, tree)| {
            let mut hit = tree
                .down
                .values()
                .filter_map(|osd| tree.hosts.get(osd.host.as_ref()?));
            !health.active_metadata_servers.is_empty() && hit.any(|host| host.up == 0)
        })
}

fn hash_figures(health: &Health) -> u64 {
    let states: Vec<&String> = health.pg_states.keys().collect();
    hash_json(&serde_json::json!([
        health.osd_epoch,
        states,
        pg_states::idle(health)
    ]))
}

fn hash_json(facts: &serde_json::Value) -> u64 {
    short_hash(facts.to_string().as_bytes())
}

/// An OSD that is down, and what earlier passes have found out about it.
struct Subject<'a> {
    id: OsdId,
    /// `None` if the last pass saw the OSD up.
    cause: Option<&'a OsdCause>,
    is_recent: bool,
}

struct Subjects<'a>(Vec<Subject<'a>>);

impl<'a> Subjects<'a> {
    fn new(tree: Option<&OsdTree>, before: &'a Cluster, now: Timestamp) -> Self {
        let ids = tree.into_iter().flat_map(|tree| tree.down.keys());
        let osds = ids.map(|id| {
            let known = before
                .problem(&Entity::Osd(*id))
                .filter(|it| it.is_active());
            Subject {
                id: *id,
                cause: known.map(|it| &it.cause),
                is_recent: known.is_none_or(|it| age(it.last_onset(), now) < REPORT_WAIT),
            }
        });
        Subjects(osds.collect())
    }

    /// Returns the next OSDs to ask about: first those with a disk error, then the new ones.
    fn without_metadata(&self) -> Vec<OsdId> {
        let (known, mut unknown): (Vec<_>, Vec<_>) = self
            .0
            .iter()
            .partition(|osd| osd.cause.is_some_and(|it| it.disks.is_some()));
        let has_error = |osd: &Subject<'_>| osd.cause.is_some_and(|it| it.disk_error.is_some());
        unknown.retain(|osd| known.len() < MAX_WITH_METADATA || has_error(osd));
        unknown.sort_by_key(|osd| Reverse((has_error(osd), osd.cause.is_none())));
        let next = unknown.into_iter().take(METADATA_PER_PASS);
        next.map(|osd| osd.id).collect()
    }
}

impl<'a> FirstAnswers<'a> {
    fn health_checks(self) -> impl Iterator<Item = (&'a String, &'a HealthCheck)> {
        self.health.into_iter().flat_map(|health| &health.checks)
    }

    /// Returns the health checks that a mail about something else may quote.
    fn explaining_codes(self) -> impl Iterator<Item = &'a String> {
        self.health_checks().filter_map(|(code, check)| {
            let row = codes::find(code, check)?;
            (!row.explains.is_empty()).then_some(code)
        })
    }

    fn has_full_osds(self) -> bool {
        self.health_checks()
            .any(|(code, _)| codes::is_of_full_osds(code))
    }

    /// Returns a number that changes when the further questions may have other answers.
    fn hash(
        self,
        detailed: &[(&String, &HealthCheck)],
        conditions: [bool; 3],
        growing_pools: &BTreeSet<Name>,
    ) -> u64 {
        let down = self.tree.into_iter().flat_map(|tree| &tree.down);
        let down: Vec<(i64, bool)> = down.map(|(id, osd)| (id.0, osd.out)).collect();
        // Numbers from OSDs change in every pass.
        let numbers = detailed.iter().map(|(code, check)| {
            let is_steady = codes::source(code) == Source::Monitors || *code == RECENT_CRASH;
            (code, leading_number(&check.summary).filter(|_| is_steady))
        });
        let flags = self
            .health_checks()
            .filter(|(code, _)| codes::is_of_flags(code));
        let has_manager = self.usage.map(|it| it.mgr_available);
        let (numbers, flags): (Vec<_>, Vec<_>) = (numbers.collect(), flags.collect());
        let quoted: Vec<&String> = self.explaining_codes().collect();
        let facts = serde_json::json!([down, conditions, has_manager, numbers, flags, quoted]);
        // If one monitor returns as another fails, only the details name the new one.
        let quorum = (self.health)
            .filter(|it| it.checks.contains_key(codes::MON_DOWN))
            .map(|it| &it.quorum);
        hash_json(&serde_json::json!([facts, growing_pools, quorum]))
    }

    /// Returns whether a mail may be about this health check, and `ceph health detail` may add to
    /// it.
    fn needs_details(&self, code: &str, check: &HealthCheck, checks: &Checks) -> bool {
        let Some(rules) = &checks.health else {
            return false;
        };
        let row = codes::find(code, check);
        let is_mailed = row.is_some_and(|row| {
            matches!(row.mailed, Mailed::After(_) | Mailed::OnGrowth(_))
                || row.covered_by == Some(Coverage::CapacityCheck)
        });
        let is_covered = row.is_some_and(|row| row.covered_by == Some(Coverage::OsdCheck));
        (is_mailed || check.severity >= rules.scope.level_of(code))
            && !is_covered
            && self
                .health
                .is_some_and(|health| health.is_wanted(code, |it| rules.scope.ignore.contains(it)))
    }

    /// Returns whether a mail may have to say at which usage Ceph refuses writes.
    fn is_filling(&self, checks: &Checks) -> bool {
        let Some(limits) = &checks.capacity else {
            return false;
        };
        let whole = self.usage.map(|it| (it.used_bytes, it.total_bytes));
        let classes = self.space.iter().flat_map(|it| it.classes.values());
        let mut storages = classes.copied().chain(whole);

        let mut pools = self.space.iter().flat_map(|it| &it.pools);
        storages.any(|(used, total)| used_percent(used, total) > limits.warn_percent)
            || pools.any(|(pool, percent)| *percent >= checks.pools.threshold(pool))
            || self.has_full_osds()
    }
}

/// Adds the questions that only a new situation or the schedule makes due.
fn with_scheduled(
    questions: Questions,
    answers: FirstAnswers<'_>,
    detailed: &[(&String, &HealthCheck)],
    down: &Subjects<'_>,
    has_manager: bool,
    is_filling: bool,
) -> Questions {
    let has_crashes = answers
        .health_checks()
        .any(|(code, _)| code == RECENT_CRASH);
    let is_slow = has_manager
        && answers
            .health_checks()
            .any(|(code, check)| codes::find(code, check).is_some_and(|row| row.is_of_slow_osds));
    let has_code = |is_it: fn(&str) -> bool| detailed.iter().any(|(code, _)| is_it(code));
    let has_scrub_errors = has_code(|it| SCRUB_CODES.contains(&it));
    let lacks_reason =
        |it: &Subject<'_>| it.is_recent && it.cause.is_none_or(|cause| cause.stop.is_none());
    Questions {
        details: !detailed.is_empty() || answers.explaining_codes().next().is_some(),
        log: has_scrub_errors || down.0.iter().any(lacks_reason),
        places: has_code(codes::is_of_file_systems) || may_lack_metadata_server(answers),
        // The checks may name only the metadata server, and do not show what administrators have set.
        ranks: detailed
            .iter()
            .filter_map(|(code, check)| codes::find(code, check)?.restriction)
            .any(|it| Restriction::OF_FILE_SYSTEMS.contains(&it)),
        crashes: questions.crashes || (has_manager && has_crashes),
        disks: has_manager && (2..=MAX_ON_SHARED_DISKS).contains(&down.0.len()),
        metadata: down.without_metadata(),
        latencies: is_slow,
        // The CRUSH map has the device class and the host of each OSD.
        crush_map: questions.crush_map || is_slow || is_filling || has_scrub_errors,
        osd_space: questions.osd_space || (has_manager && is_filling),
        balancer: has_manager && is_filling,
        ..questions
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::DownOsd;

    /// Returns the minutes of the first three hours in which a pass asks further questions.
    fn minutes_asked(down_at: impl Fn(i64) -> Option<i64>) -> Vec<i64> {
        let mut cluster = Cluster::default();
        let asked = (0..180).filter(|minute| {
            let now = Timestamp::constant(1_800_000_000 + 60 * minute, 0);
            let down = down_at(*minute).map(|id| (OsdId(id), DownOsd::default()));
            let tree = OsdTree {
                down: down.into_iter().collect(),
                ..OsdTree::default()
            };
            let answers = FirstAnswers {
                tree: Some(&tree),
                ..FirstAnswers::default()
            };
            let inquiry = Inquiry::plan(answers, &Checks::default(), &cluster, now);
            cluster
                .diagnosis
                .update(&inquiry, &Default::default(), answers, &[].into(), now);
            !inquiry.questions.is_empty()
        });
        asked.collect()
    }

    #[test]
    fn healthy_pass_asks_nothing() {
        assert_eq!(minutes_asked(|_| None), [0; 0]);
    }

    #[test]
    fn lasting_failure_is_asked_about_ever_more_rarely() {
        let expected = [0, 1, 2, 3, 5, 8, 12, 18, 27, 41, 62, 93, 140];
        assert_eq!(minutes_asked(|_| Some(1)), expected);
    }

    #[test]
    fn failure_that_changes_or_returns_is_asked_about_at_once() {
        assert!(minutes_asked(|minute| Some(minute / 100)).contains(&100));
        assert!(minutes_asked(|minute| (minute != 100).then_some(1)).contains(&101));
    }
}
