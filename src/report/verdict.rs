//! Sums the state up in one line for Nagios, Icinga, Zabbix and Checkmk, after the Monitoring
//! Plugins Development Guidelines.
//!
//! Everybody on the machine may read the verdict, so it contains no address and no error message.

mod summary;

use std::collections::BTreeMap;
use std::net::IpAddr;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde::{Deserialize, Serialize};

use self::summary::Summary;
use super::obstacles;
use super::screen::STALE_AFTER;
use crate::config::CheckName;
use crate::i18n::Catalog;
use crate::monitor::cluster::warnings::Warnings;
use crate::monitor::cluster::{CheckState, Cluster};
use crate::monitor::harm::Urgency;
use crate::monitor::problems::problem::{Problem, Suppression, scope};
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Category, Topic, age};
use crate::notify::compare::diff::ProblemRef;
use crate::state::State;
use crate::state::obstacle::Obstacle;
use crate::stored::is_default;
use crate::text::{format_duration, one_line, sanitize_name, truncate};
use crate::timing::RECOVERY_GRACE;
use crate::triage::silences::ProblemLabel;
use crate::wording::answers::AnswerWriter;
use crate::wording::summary::{describe_causes, summarize_problems};

/// NRPE 2 passes on 1,024 bytes, and the performance data must fit as well.
const MAX_TEXT_CHARS: usize = 300;

/// The numbers are the exit statuses of a plugin.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Level {
    Ok = 0,
    Warning = 1,
    Critical = 2,
    Unknown = 3,
}

/// What the last check found. How old it is counts only when it is read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verdict {
    checked: Timestamp,
    level: Level,
    text: Summary,
    performance: Vec<String>,
    #[serde(default, skip_serializing_if = "is_default")]
    is_unsaved: bool,
}

/// Returns whether the last check is too old, or so far in the future that its age is unknown.
pub(crate) fn is_stale(checked: Timestamp, now: Timestamp) -> bool {
    age(checked, now).max(age(now, checked)) > STALE_AFTER
}

/// Returns the line that a plugin prints.
pub(crate) fn plugin_line(level: Level, text: &str, performance: &[String]) -> String {
    let word = match level {
        Level::Ok => "OK",
        Level::Warning => "WARNING",
        Level::Critical => "CRITICAL",
        Level::Unknown => "UNKNOWN",
    };
    // A bar begins the performance data.
    let text = truncate(text, MAX_TEXT_CHARS).replace('|', "/");
    let bar = if performance.is_empty() { "" } else { " | " };
    format!(
        "CEPH {word} - {text}{bar}{}\n",
        one_line(&performance.join(" "))
    )
}

impl Verdict {
    /// Returns `None` before the first check.
    pub fn of(state: &State, catalog: &Catalog) -> Option<Verdict> {
        let last_pass = state.last_pass.as_ref()?;
        let cluster = &state.cluster;
        let urgency = cluster.assessment().urgency();
        let mut warnings = Vec::new();
        for topic in Topic::all().rev() {
            let reported = problems(cluster, topic, |it| it.is_active() && !is_withheld(it));
            if !reported.is_empty() {
                warnings.push(summarize_problems(catalog, cluster, &reported));
            }
        }
        let answers = AnswerWriter {
            unheard_topic: None,
            cluster,
            counted: cluster.assessment(),
            catalog,
            zone: &TimeZone::UTC,
        };
        let mut effect = answers
            .worst_answer()
            .filter(|_| warnings.is_empty() && urgency > Urgency::No);
        let is_excused = is_planned_reboot(cluster, last_pass.started) || is_all_withheld(cluster);
        let is_pressing = effect.is_some() && (urgency == Urgency::Now || !is_excused);
        // Administrators ignore a health check to be rid of it, so that raises no level.
        let mut background = answers.harm_in_the_background();
        warnings.extend(
            background.take_if(|_| !cluster.assessment().consequences.is_harm_only_ignored),
        );
        let obstacles = obstacles::find(state, last_pass);
        warnings.extend(obstacles::describe(&obstacles, ", see petanotify status"));
        warnings.extend(obstacles::name_failed_service(state, catalog));
        warnings.extend(describe_held_back(catalog, cluster));
        let checks = cluster.checks.iter();
        let blind = checks.filter(|(_, it)| it.state == CheckState::Unknown);
        let blind: Vec<String> = blind.map(|(name, _)| format!("{name} unknown")).collect();
        // A mail that has only just failed is no obstacle yet.
        if !last_pass.complete && obstacles.is_empty() && blind.is_empty() {
            warnings.push("the last run was incomplete, see petanotify status".to_owned());
        }
        let level = match urgency {
            Urgency::Now => Level::Critical,
            _ if blind.len() == cluster.checks.len() => Level::Unknown,
            _ if warnings.is_empty() && blind.is_empty() && !is_pressing => Level::Ok,
            _ => Level::Warning,
        };
        // The line is cut at its end, so what is down comes before a long answer about data.
        let first = Vec::from_iter(effect.take_if(|_| urgency == Urgency::Now));
        let mut found = [
            first,
            warnings,
            blind,
            remarks(catalog, cluster),
            Vec::from_iter(effect.or(background)),
        ]
        .concat();
        if found.is_empty() && cluster.checks.is_empty() {
            found.push("every check is turned off".to_owned());
        }
        let name = state.name.as_ref().map(|it| sanitize_name(it) + ": ");
        let prefix = name.unwrap_or_default();
        let text = if found.is_empty() {
            Summary::AllIsWell { prefix }
        } else {
            Summary::Findings(prefix + &without_addresses(&found.join("; ")))
        };
        Some(Verdict {
            checked: last_pass.started,
            level,
            text,
            performance: performance(state),
            is_unsaved: obstacles.contains(&Obstacle::NotSaved),
        })
    }

    /// Adds that later checks cannot save the state.
    pub(crate) fn with_unsaved_state(mut self) -> Verdict {
        if !std::mem::replace(&mut self.is_unsaved, true) {
            let warning = obstacles::describe(&[Obstacle::NotSaved].into(), "").unwrap_or_default();
            self.text = self.text.and(&warning);
        }
        if self.level == Level::Ok {
            self.level = Level::Warning;
        }
        self
    }

    pub(crate) fn is_unsaved_successor_of(&self, saved: &Verdict) -> bool {
        self.is_unsaved && self.checked >= saved.checked
    }

    /// Returns the exit status and the line as of `now`.
    pub fn report(&self, now: Timestamp) -> (Level, String) {
        let waited = age(self.checked, now);
        let limit = STALE_AFTER.as_secs();
        let own = format!("check_age={}s;;{limit};0", waited.as_secs());
        if is_stale(self.checked, now) {
            let when = if self.checked > now {
                "the last run lies in the future".to_owned()
            } else {
                format!("no run for {}", format_duration(waited))
            };
            let text = format!("{when}; it found: {}", self.text);
            return (Level::Unknown, plugin_line(Level::Unknown, &text, &[own]));
        }
        let performance = [self.performance.clone(), vec![own]].concat();
        (
            self.level,
            plugin_line(self.level, &self.text.to_string(), &performance),
        )
    }
}

/// Returns whether nodes or OSDs are down, a silence covers all that are, and no effect has lasted
/// for [`RECOVERY_GRACE`], which is longer than any reboot.
fn is_planned_reboot(cluster: &Cluster, now: Timestamp) -> bool {
    let reasons = cluster.assessment().reasons().into_iter();
    let mut beginnings = reasons
        .filter(|it| it.statement.urgency() > Urgency::No)
        .filter_map(|it| it.since)
        .chain(cluster.copies.lacks_copies_since);
    let down = cluster.situation().nodes_and_osds_down();
    let mut down = down.peekable();
    down.peek().is_some()
        && down.all(|(_, it)| it.is_silenced())
        && beginnings.all(|since| age(since, now) < RECOVERY_GRACE)
}

/// Returns whether each reason to act is a single problem that mails do not report.
fn is_all_withheld(cluster: &Cluster) -> bool {
    let reasons = cluster.assessment().reasons().into_iter();
    let mut pressing = reasons.filter(|it| it.statement.urgency() > Urgency::No);
    pressing.all(|it| {
        it.statement
            .entity()
            .and_then(|it| cluster.problem(it))
            .is_some_and(is_withheld)
    })
}

/// Returns whether a warning is back, and gets no mail because it had one lately.
fn is_held_back(warnings: &Warnings, (entity, problem): &ProblemRef<'_>) -> bool {
    problem.suppressed == Some(Suppression::Early)
        && scope::has_returned(&warnings.announced, entity, problem)
}

fn describe_held_back(catalog: &Catalog, cluster: &Cluster) -> Vec<String> {
    let mut found = Vec::new();
    for topic in Topic::all().rev() {
        let mut held_back = problems(cluster, topic, is_withheld);
        held_back.retain(|it| is_held_back(&cluster.warnings, it));
        if !held_back.is_empty() {
            let causes = describe_causes(catalog, cluster, &held_back);
            found.push(format!("again: {causes}"));
        }
    }
    if cluster.warnings.crashes.is_held_back() {
        found.push("again: daemons have crashed".to_owned());
    }
    found
}

fn is_withheld(problem: &Problem) -> bool {
    problem.is_active() && (!problem.is_announced() || problem.is_silenced())
}

/// Leaves out servers and recipients, whose names are addresses.
fn problems(
    cluster: &Cluster,
    topic: Topic,
    is_wanted: fn(&Problem) -> bool,
) -> Vec<ProblemRef<'_>> {
    let all = cluster
        .topic(topic)
        .into_iter()
        .flat_map(TopicState::unresolved);
    all.filter(|(entity, it)| !entity.is_contact() && is_wanted(it))
        .collect()
}

/// Returns what is wrong or was just now, but does not change the level.
fn remarks(catalog: &Catalog, cluster: &Cluster) -> Vec<String> {
    let mut found = Vec::new();
    for topic in Topic::all().rev() {
        let mut withheld = problems(cluster, topic, is_withheld);
        withheld.retain(|it| !it.0.is_check() && !is_held_back(&cluster.warnings, it));
        let mut by_mark: BTreeMap<ProblemLabel, Vec<ProblemRef<'_>>> = BTreeMap::new();
        for problem in withheld {
            let mark = ProblemLabel::why_withheld(problem.1);
            by_mark.entry(mark).or_default().push(problem);
        }
        for (mark, marked) in by_mark {
            let causes = describe_causes(catalog, cluster, &marked);
            found.push(format!("{}: {causes}", mark.describe(catalog)));
        }
        if !problems(cluster, topic, |it| !it.is_active()).is_empty() {
            found.push("a problem has just ended".to_owned());
        }
    }
    found.dedup();
    found
}

/// Ceph's own words may contain the address of a daemon.
fn without_addresses(text: &str) -> String {
    let is_address = |word: &str| {
        let mut parts = word.split(|c: char| !c.is_ascii_hexdigit() && !".:".contains(c));
        let is_ip = |it: &str| it.trim_matches('.').parse::<IpAddr>().is_ok();
        word.contains('@')
            || word.contains("://")
            || parts.any(|part| is_ip(part) || part.split(':').any(is_ip))
    };
    let words = text
        .split(' ')
        .map(|it| if is_address(it) { "..." } else { it });
    words.collect::<Vec<_>>().join(" ")
}

fn performance(state: &State) -> Vec<String> {
    let cluster = &state.cluster;
    let mut data = Vec::new();
    for (class, reading) in cluster.space.storages() {
        let plain = |name: &str| name.replace(|c: char| !c.is_ascii_alphanumeric(), "_");
        let suffix = class.map(|it| format!("_{}", plain(&it.0)));
        data.push(format!(
            "used{}={:.2}%;{};{};0;100",
            suffix.unwrap_or_default(),
            reading.percent,
            reading.warn_percent,
            reading.critical_percent
        ));
    }
    for check in [CheckName::Nodes, CheckName::Osds] {
        let outcome = cluster.checks.get(&check);
        if let Some(outcome) = outcome.filter(|it| it.state != CheckState::Unknown) {
            let down = cluster.active(Category::from_check(check)).count();
            data.push(format!("{check}_down={down};;;0;{}", outcome.total));
        }
    }
    data.push(format!("queued_mails={};;;0", state.queue.len()));
    data
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_are_left_out() {
        let text = "mon.a [v2:10.0.0.1:3300/0] [fd00::1]:6789 ann@example.org https://h/x 10.0.0.2. osd.4: 61.5 % 02:14";
        assert_eq!(
            without_addresses(text),
            "mon.a ... ... ... ... ... osd.4: 61.5 % 02:14"
        );
    }

    #[test]
    fn text_cannot_pass_for_performance_data() {
        let line = plugin_line(Level::Warning, "a | b=1\nc", &["used=1%".to_owned()]);
        assert_eq!(line.matches(['|', '\n']).count(), 2, "{line}");
        assert!(line.ends_with(" | used=1%\n"), "{line}");
    }
}
