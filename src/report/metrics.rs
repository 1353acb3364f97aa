//! Writes metrics in the text format of Prometheus.
//!
//! Counters continue from the metrics file of the previous pass, and not from petanotify's state.
//! So they stay correct even if a pass cannot save its state. If the metrics file is lost, the
//! counters start again at 0, which Prometheus can handle.

mod problem;
mod table;
#[cfg(test)]
mod tests;

use std::fmt::Display;
use std::str::FromStr;

use jiff::Timestamp;

use self::table::Metric;
use crate::config::{CheckName, Labels};
use crate::monitor::Category;
use crate::monitor::assessment::impact::{DataRedundancy, Impact};
use crate::monitor::cluster::CheckState;
use crate::monitor::harm::Urgency;
use crate::state::{LastPass, State};

/// Numbers that continue from one pass to the next.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Counters {
    /// When the last pass without any failure started, in seconds since 1970; 0 if there was none.
    pub last_success: f64,
    /// Mails that a mail server accepted.
    pub sent: u64,
    pub failed: u64,
}

impl Counters {
    /// Reads the numbers from the file of the previous pass. Missing or broken numbers become 0.
    pub fn read(page: &str) -> Counters {
        let last_success: f64 = read_sample(page, table::LAST_SUCCESS);
        Counters {
            last_success: if last_success.is_finite() {
                last_success
            } else {
                0.0
            },
            sent: read_sample(page, table::MAILS_SENT),
            failed: read_sample(page, table::MAILS_FAILED),
        }
    }

    pub(crate) fn add_pass(&mut self, pass: &LastPass) {
        if pass.complete {
            self.last_success = unix_seconds(pass.started);
        }
    }
}

/// Returns the labels of each sample of a metric, with their braces, and its value.
fn samples(page: &str, metric: Metric) -> impl Iterator<Item = (&str, &str)> {
    let rests = page
        .lines()
        .filter_map(move |line| line.strip_prefix(metric.name));
    rests
        .filter(|it| it.starts_with([' ', '{']))
        .filter_map(|it| it.rsplit_once(' '))
}

/// Returns whether `page` has petanotify's series with exactly these labels.
pub(crate) fn has_same_series(page: &str, labels: &Labels) -> bool {
    let own = format_labels(labels, &[]);
    samples(page, table::LAST_PASS).any(|(it, _)| it == own)
}

fn read_sample<T: FromStr + Default>(page: &str, metric: Metric) -> T {
    let value = samples(page, metric).next().map(|(_, it)| it);
    let value = value.and_then(|value| value.parse().ok());
    value.unwrap_or_default()
}

pub fn render(state: &State, pass: &LastPass, carried: &Counters, labels: &Labels) -> String {
    let mut page = Exposition {
        text: String::new(),
        labels,
    };
    let version = env!("CARGO_PKG_VERSION");
    page.add_labelled(table::BUILD_INFO, &[("version", version)], 1);
    page.add(table::LAST_PASS, unix_seconds(pass.started));
    page.add(table::LAST_SUCCESS, carried.last_success);
    let duration = pass.duration_ms as f64 / 1000.0;
    page.add(table::LAST_PASS_DURATION, duration);
    // Write a value for every state of a check: 1 for the current state, and 0 for the others.
    // Prometheus can then count and graph each state.
    for (check, outcome) in &state.cluster.checks {
        for possible in [CheckState::Ok, CheckState::Alert, CheckState::Unknown] {
            let own = [("check", check.as_str()), ("state", possible.as_str())];
            page.add_labelled(
                table::CHECK_STATE,
                &own,
                u8::from(outcome.state == possible),
            );
        }
    }
    write_urgency(&mut page, state);
    write_problems(&mut page, state);
    write_each_problem(&mut page, state);
    write_impact(&mut page, state);
    write_down_counts(&mut page, state);
    write_storage(&mut page, state, pass);
    page.add(table::QUEUE_LENGTH, state.queue.len());
    if let Some(oldest) = state.queue.oldest() {
        page.add(table::QUEUE_OLDEST, unix_seconds(oldest));
    }
    page.add(table::MAILS_SENT, carried.sent);
    page.add(table::MAILS_FAILED, carried.failed);
    page.add(table::MAILS_DROPPED, state.dropped_mails);
    page.text
}

fn write_urgency(page: &mut Exposition<'_>, state: &State) {
    let current = state.cluster.assessment().urgency();
    for (urgency, name) in [
        (Urgency::No, "no"),
        (Urgency::Today, "today"),
        (Urgency::Now, "now"),
    ] {
        page.add_labelled(
            table::URGENCY,
            &[("urgency", name)],
            u8::from(urgency == current),
        );
    }
}

/// Writes how many problems each check has, by whether an administrator has taken care of them.
fn write_problems(page: &mut Exposition<'_>, state: &State) {
    let checks = state
        .cluster
        .checks
        .keys()
        .map(|it| Category::from_check(*it));
    for check in checks.chain([Category::Other]) {
        for status in ["open", "silenced", "acknowledged"] {
            let problems = state.cluster.unresolved(check);
            let number = problems
                .filter(|(_, it)| it.is_active() && problem::status(it) == status)
                .count();
            page.add_labelled(
                table::PROBLEMS,
                &[("check", check.as_str()), ("status", status)],
                number,
            );
        }
    }
    page.add(table::SILENCES, state.cluster.work.silences.len());
}

fn write_each_problem(page: &mut Exposition<'_>, state: &State) {
    for series in problem::series(&state.cluster, page.labels) {
        let labels: Vec<_> = series
            .iter()
            .map(|(name, text)| (&**name, &**text))
            .collect();
        page.add_labelled(table::PROBLEM, &labels, 1);
    }
}

/// Writes how clients and data are affected. Leaves out what is unknown, because 0 or 1 would be a
/// guess.
fn write_impact(page: &mut Exposition<'_>, state: &State) {
    let assessment = state.cluster.assessment();
    let Some(Impact { data, .. }) = assessment.impact() else {
        return;
    };
    if let Some(are_served) = assessment.are_clients_served() {
        page.add(table::CLIENTS_FINE, u8::from(are_served));
    }
    if data != DataRedundancy::Unknown {
        page.add(
            table::DATA_COMPLETE,
            u8::from(data == DataRedundancy::Complete),
        );
    }
}

/// Writes how many nodes, OSDs and health checks have a problem.
///
/// If a check cannot run, its last number stays, so that an alert in Prometheus does not end. But
/// if the last number is 0, nothing is written, because something may have failed since.
fn write_down_counts(page: &mut Exposition<'_>, state: &State) {
    for (check, metric, is_active) in [
        (CheckName::Nodes, table::NODES_DOWN, true),
        (CheckName::Osds, table::OSDS_DOWN, true),
        (CheckName::Health, table::HEALTH_CHECKS, true),
        (CheckName::Nodes, table::NODES_FLAPPING, false),
        (CheckName::Osds, table::OSDS_FLAPPING, false),
    ] {
        let Some(outcome) = state.cluster.checks.get(&check) else {
            continue;
        };
        let unresolved = state.cluster.unresolved(Category::from_check(check));
        let number = unresolved
            .filter(|(_, problem)| {
                // A node or OSD that went down only once does not count as flapping.
                problem.is_active() == is_active && (is_active || problem.onsets.len() > 1)
            })
            .count();
        if outcome.state != CheckState::Unknown || number > 0 {
            page.add(metric, number);
        }
    }
}

fn write_storage(page: &mut Exposition<'_>, state: &State, pass: &LastPass) {
    let cluster = &state.cluster;
    for (class, reading) in cluster.space.storages() {
        page.add_for_class(table::CAPACITY_USED_BYTES, class, reading.used_bytes);
    }
    for (class, reading) in cluster.space.storages() {
        page.add_for_class(table::CAPACITY_TOTAL_BYTES, class, reading.total_bytes);
    }
    for storage @ (class, _) in cluster.space.storages() {
        if let Some(growth) = cluster.space.growth(storage, pass.started) {
            page.add_for_class(
                table::CAPACITY_GROWTH_BYTES_PER_DAY,
                class,
                growth.bytes_per_day,
            );
        }
    }
}

fn unix_seconds(time: Timestamp) -> f64 {
    time.as_millisecond() as f64 / 1000.0
}

/// Returns `{name="value",…}`, or nothing if there is no label.
fn format_labels(common: &Labels, own: &[(&str, &str)]) -> String {
    let all = common
        .iter()
        .map(|(name, text)| (name.as_str(), text.as_str()))
        .chain(own.iter().copied());
    let escape = |text: &str| {
        text.replace('\\', r"\\")
            .replace('"', r#"\""#)
            .replace('\n', r"\n")
    };
    let pairs: Vec<String> = all
        .map(|(name, text)| format!("{name}=\"{}\"", escape(text)))
        .collect();
    if pairs.is_empty() {
        String::new()
    } else {
        format!("{{{}}}", pairs.join(","))
    }
}

/// A page in the text format of Prometheus, version 0.0.4.
struct Exposition<'a> {
    text: String,
    /// Those of `metrics.labels`.
    labels: &'a Labels,
}

impl Exposition<'_> {
    fn add(&mut self, metric: Metric, value: impl Display) {
        self.add_labelled(metric, &[], value);
    }

    fn add_for_class(&mut self, metric: Metric, class: Option<impl Display>, value: impl Display) {
        match class {
            Some(class) => self.add_labelled(metric, &[("class", &class.to_string())], value),
            None => self.add(metric, value),
        }
    }

    /// The first value of a metric also adds its description, so add all values of a metric one
    /// after another.
    fn add_labelled(&mut self, metric: Metric, labels: &[(&str, &str)], value: impl Display) {
        let Metric { name, kind, help } = metric;
        let head = format!("# HELP {name} {help}\n# TYPE {name} {kind}\n");
        if !self.text.contains(&head) {
            self.text += &head;
        }
        self.text += &format!("{name}{} {value}\n", format_labels(self.labels, labels));
    }
}
