//! Writes the weekly report: how full the storage is, what has happened, what is still open, and
//! whether alerts can get out.

mod space;

use std::time::Duration;

use jiff::Timestamp;

use super::bulletin::Bulletin;
use super::render::blocks::{Block, Content};

use super::{MailSource, SenderSettings, footer};
use crate::wording::maintenance::{describe_maintenance, describe_silence};
use crate::wording::phrases;
use crate::wording::risks::RiskGroup;
use crate::wording::subjects::{fit_subject, message_id_domain};
use crate::wording::summary::{describe_causes, describe_effect};

use crate::history::History;
use crate::history::entry::Entry;
use crate::i18n::Catalog;

use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::topic_state::TopicState;
use crate::monitor::{Topic, age};
use crate::notify::compare::diff::ProblemRef;
use crate::text::{fnv1a, format_clock_time, format_time, one_line, sanitize_name, whole_minutes};
use crate::tr;

/// Longer lists are cut, so that the report fits on a screen.
const MAX_LINES: usize = 6;

/// A longer time without a check is worth mentioning.
pub(crate) const NOTABLE_GAP: Duration = Duration::from_mins(10);

const LATE_AFTER: Duration = Duration::from_hours(1);

/// A way to reach people, and what its last test showed.
#[derive(Debug, Clone)]
pub(crate) struct RouteStatus {
    pub kind: RouteKind,
    pub name: String,
    pub worked: Option<Timestamp>,
    pub error: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RouteKind {
    Server,
    Webhook,
    Command,
    Recipient,
}

pub(crate) struct WeeklyReport<'a> {
    pub source: MailSource<'a>,
    pub history: &'a History,
    pub ways: Vec<RouteStatus>,
    /// Set unless `notify.risks` is off.
    pub names_risks: bool,
    pub sender: &'a SenderSettings,
    /// When the schedule wanted the report. `None` if somebody has asked for it.
    pub due: Option<Timestamp>,
}

impl<'a> WeeklyReport<'a> {
    pub(crate) fn to_bulletin(&self) -> Bulletin<'a> {
        Bulletin {
            cluster: self.source.name,
            title: self.title(),
            content: self.content(),
            ids: ["mail", "thread"].map(|of| self.id(of)),
            sender: self.sender,
            now: self.source.now,
        }
    }

    fn catalog(&self) -> &Catalog {
        &self.sender.catalog
    }

    fn start(&self) -> Timestamp {
        self.history.report.period_start(self.source.now)
    }

    /// Returns the cluster's name and the headline.
    fn title(&self) -> (String, String) {
        let catalog = self.catalog();
        let number = self.history.entries_since(self.start()).len();
        let mut parts = vec![tr!(catalog, "report-incident-count", number)];
        let open = self
            .history
            .entries
            .iter()
            .filter(|it| it.is_open())
            .count();
        if open > 0 {
            parts.push(tr!(catalog, "report-open-count", number = open));
        }
        if self.ways.iter().any(|way| way.error.is_some()) {
            parts.push(tr!(catalog, "report-way-failing"));
        }
        parts.extend(self.source.cluster.space.fullest().map(|(class, reading)| {
            let storage = phrases::storage_name(catalog, class);
            let percent = phrases::format_percent(catalog, reading);
            let level = tr!(catalog, "level-fine", percent);
            tr!(catalog, "storage-title", storage, level)
        }));
        let titles = (1..=parts.len()).rev().map(|kept| {
            let summary = parts[..kept].join(&tr!(catalog, "list-separator"));
            tr!(catalog, "report-title", summary)
        });
        fit_subject(self.source.name, titles)
    }

    fn id(&self, of: &str) -> String {
        let name = self.source.name;
        let day = self.due.unwrap_or(self.source.now).strftime("%Y%m%d");
        let digest = fnv1a(format!("{name}/{}/{of}", self.history.report.number).as_bytes());
        let domain = message_id_domain(name);
        format!("<report-{day}.{digest:016x}@petanotify.{domain}>")
    }

    fn content(&self) -> Content {
        let catalog = self.catalog();
        let mut content = vec![Block::Lines(self.describe_period())];
        content.extend(space::blocks(catalog, self.source.cluster, self.source.now));
        let sections = [
            (
                tr!(catalog, "report-heading-incidents"),
                self.describe_incidents(),
            ),
            (tr!(catalog, "report-heading-open"), self.describe_open()),
            self.describe_risks(),
            (
                tr!(catalog, "report-heading-unmailed"),
                self.describe_unmailed(),
            ),
            (
                tr!(catalog, "report-heading-checks"),
                self.describe_checks(),
            ),
        ];
        let filled = sections.into_iter().filter(|(_, lines)| !lines.is_empty());
        content.extend(filled.map(|(heading, lines)| Block::Section(heading, lines)));
        let node = sanitize_name(&self.sender.node);
        content.extend(footer(self.sender, tr!(catalog, "report-footer", node)));
        content
    }

    fn describe_period(&self) -> Vec<String> {
        let (catalog, now) = (self.catalog(), self.source.now);
        let time = |at| format_time(at, &self.sender.zone);
        let recorded = self.history.since.unwrap_or(now);
        let from = time(self.start().max(recorded));
        let mut lines = vec![tr!(catalog, "report-period", from, until = time(now))];
        let late = self.due.filter(|due| age(*due, now) > LATE_AFTER);
        lines.extend(late.map(|due| tr!(catalog, "report-late", time = time(due))));
        let last = self.source.cluster.last_evaluated;
        let stale = last.filter(|last| age(*last, now) > NOTABLE_GAP);
        lines.extend(stale.map(|at| tr!(catalog, "report-stale", time = time(at))));
        lines
    }

    /// Keeps the first lines of a long list, and names the command that shows all.
    fn cut(&self, mut lines: Vec<String>, command: &str) -> Vec<String> {
        if lines.len() > MAX_LINES + 1 {
            let number = lines.split_off(MAX_LINES).len();
            lines.push(tr!(self.catalog(), "report-more", number, command));
        }
        lines
    }

    fn describe_incidents(&self) -> Vec<String> {
        let catalog = self.catalog();
        let mut entries = self.history.entries_since(self.start());
        if entries.is_empty() {
            return vec![tr!(catalog, "report-none")];
        }
        // If some must be left out, they are the harmless ones.
        if entries.len() > MAX_LINES + 1 {
            entries.sort_by_key(|it| std::cmp::Reverse((it.worst.clients, it.worst.data)));
        }
        let is_unknown = entries.iter().any(|it| it.worst.is_unknown());
        let lines = entries.into_iter().map(|it| self.describe_incident(it));
        let mut lines = self.cut(lines.collect(), "petanotify history");
        let seconds = self.history.tally.since(self.start()).affected_seconds;
        if seconds > 0 {
            let length = phrases::format_duration(catalog, whole_minutes(seconds));
            lines.push(tr!(catalog, "report-affected", length));
        } else if !is_unknown {
            lines.push(tr!(catalog, "report-unaffected"));
        }
        lines
    }

    fn describe_incident(&self, entry: &Entry) -> String {
        let catalog = self.catalog();
        let length = whole_minutes(entry.length(self.source.now).as_secs());
        let length = phrases::format_duration(catalog, length);
        let mut notes = vec![match entry.ended {
            Some(_) if entry.last_seen.is_some() => tr!(catalog, "report-at-least", length),
            Some(_) => length,
            None => tr!(catalog, "report-so-far", length),
        }];
        notes.extend(entry.is_silenced.then(|| tr!(catalog, "report-silenced")));
        notes.extend(describe_effect(catalog, entry.worst));
        let notes = tr!(
            catalog,
            "notes",
            notes = notes.join(&tr!(catalog, "note-separator"))
        );
        let began = entry.began.to_zoned_datetime(self.sender.zone.clone());
        let what = began.strftime("%Y-%m-%d %H:%M").to_string();
        tr!(catalog, "title-names", what, names = one_line(&entry.cause)) + &notes
    }

    fn active(&self, is_wanted: impl Fn(&Problem) -> bool) -> Vec<Vec<ProblemRef<'_>>> {
        let topics = Topic::all().rev();
        let states = topics.filter_map(|topic| self.source.cluster.topic(topic));
        let wanted = states
            .map(TopicState::active)
            .map(|all| all.filter(|(_, it)| is_wanted(it)).collect::<Vec<_>>());
        wanted.filter(|it| !it.is_empty()).collect()
    }

    /// Returns a line for each topic that has such problems.
    fn describe_problems(&self, is_wanted: impl Fn(&Problem) -> bool) -> Vec<String> {
        let topics = self.active(is_wanted);
        topics
            .iter()
            .map(|problems| self.describe_group(problems))
            .collect()
    }

    fn describe_group(&self, problems: &[ProblemRef<'_>]) -> String {
        let (catalog, now) = (self.catalog(), self.source.now);
        let first = problems.iter().map(|(_, it)| it.since).min().unwrap_or(now);
        let since = phrases::format_since(catalog, first, now, &self.sender.zone);
        let causes = describe_causes(catalog, self.source.cluster, problems);
        tr!(catalog, "clauses", first = causes, then = since)
    }

    fn describe_open(&self) -> Vec<String> {
        let (catalog, cluster) = (self.catalog(), self.source.cluster);
        let zone = &self.sender.zone;
        let labelled = |what: &str, names: String| tr!(catalog, "title-names", what, names);
        let [acknowledged, silenced] = [
            tr!(catalog, "heading-acknowledged"),
            tr!(catalog, "heading-silenced"),
        ];
        let mut lines = self.describe_problems(|it| it.is_announced() && !it.is_acknowledged());
        for problems in self.active(Problem::is_acknowledged) {
            for (record, covered) in cluster.group_by_ack(problems.into_iter()) {
                let why = record
                    .ack
                    .why
                    .as_ref()
                    .map(|why| tr!(catalog, "notes", notes = one_line(why)));
                lines.push(labelled(
                    &acknowledged,
                    self.describe_group(&covered) + &why.unwrap_or_default(),
                ));
            }
        }
        let covered = self.describe_problems(|it| !it.is_announced() && it.is_silenced());
        let silences = cluster.work.silences.iter();
        let silences = silences
            .filter(|it| !it.has_expired(self.source.now))
            .map(|it| describe_silence(catalog, it, zone));
        lines.extend(
            covered
                .into_iter()
                .chain(silences)
                .map(|it| labelled(&silenced, it)),
        );
        lines.extend(describe_maintenance(catalog, &cluster.work, zone));
        self.cut(lines, "petanotify status")
    }

    /// Returns a heading and its lines.
    fn describe_risks(&self) -> (String, Vec<String>) {
        let (catalog, log, now) = (self.catalog(), &self.history.risks, self.source.now);
        let time = format_clock_time(log.looked().unwrap_or(now), now, &self.sender.zone);
        let groups = RiskGroup::all(&log.open());
        let lines = groups
            .iter()
            .filter(|_| self.names_risks)
            .map(|it| it.describe(catalog));
        (
            tr!(catalog, "risks-as-of", time),
            self.cut(lines.collect(), "petanotify risks"),
        )
    }

    fn describe_unmailed(&self) -> Vec<String> {
        let mut lines = self.describe_problems(|it| !it.is_announced() && !it.is_silenced());
        let warnings = self.source.cluster.warnings.unmailed.iter();
        lines.extend(warnings.map(|(code, summary)| {
            let (what, names) = (sanitize_name(code), one_line(summary));
            tr!(self.catalog(), "title-names", what, names)
        }));
        self.cut(lines, "ceph health detail")
    }

    fn describe_checks(&self) -> Vec<String> {
        let catalog = self.catalog();
        let counts = self.history.tally.since(self.start());
        let (number, failed) = (counts.checks, counts.failed);
        let mut lines = vec![tr!(catalog, "report-checks", number, failed)];
        let gap = Duration::from_secs(counts.longest_gap_seconds);
        if gap > NOTABLE_GAP {
            let length = phrases::format_duration(catalog, gap);
            lines.push(tr!(catalog, "report-gap", length));
        }
        let mut ways: Vec<&RouteStatus> = self.ways.iter().collect();
        ways.sort_by_key(|way| way.error.is_none());
        let ways = ways.into_iter().filter_map(|way| self.describe_way(way));
        lines.extend(self.cut(ways.collect(), "petanotify config check"));
        lines
    }

    /// Says no more than the daily test shows: a webhook is only asked whether it is there.
    fn describe_way(&self, way: &RouteStatus) -> Option<String> {
        let catalog = self.catalog();
        if let Some(error) = &way.error {
            return Some(one_line(error));
        }
        let kind = match way.kind {
            RouteKind::Server => "server",
            RouteKind::Webhook => "webhook",
            RouteKind::Command => "command",
            RouteKind::Recipient => return None,
        };
        let name = one_line(&way.name);
        Some(match way.worked {
            Some(at) => {
                let time = format_clock_time(at, self.source.now, &self.sender.zone);
                tr!(catalog, "report-way", name, kind, time)
            }
            None => tr!(catalog, "report-way-untested", name),
        })
    }
}
