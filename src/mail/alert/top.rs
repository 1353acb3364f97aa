//! Arranges the answers at the top of a mail, so that the first step stays in sight.

use super::ContentBuilder;
use super::cause::{Causes, Detail, UrgentReason};
use crate::mail::render::blocks::Block;
use crate::mail::render::text::render_text;
use crate::mail::wording::causes::CauseGroup;
use crate::mail::wording::phrases;
use crate::mail::wording::titles::cause_titles;
use crate::monitor::assessment::statement::{Answer, Data};
use crate::monitor::harm::Urgency;
use crate::monitor::problems::problem::Problem;
use crate::monitor::{Category, Topic};
use crate::tr;

/// With an empty line and the heading below them, the first step begins in line 12 at the latest.
const MAX_ANSWER_LINES: usize = 9;

/// If there is no room above the steps, rows with later variants move below them first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Weight {
    Urgency,
    /// It says how clients or data suffer.
    Harm,
    /// The steps need it to be understood.
    Cause,
    Background,
    /// It names a third or later fault.
    Aside,
}

struct Row {
    label: String,
    text: String,
    weight: Weight,
}

fn to_block<'r>(rows: impl IntoIterator<Item = &'r Row>) -> Block {
    Block::Answers(
        rows.into_iter()
            .map(|it| (it.label.clone(), it.text.clone()))
            .collect(),
    )
}

impl<'a> ContentBuilder<'a> {
    /// Returns the causes, the answers above the steps, and those for which there is no room there.
    pub(super) fn top(&self, subject: &str, has_steps: bool) -> (Causes<'a>, [Block; 2]) {
        let fits = |block: Block| {
            !has_steps
                || render_text(&[block], &self.sender.catalog).lines().count() <= MAX_ANSWER_LINES
        };
        let full = self.causes(subject, Detail::Full);
        let all = to_block(&self.rows(&full));
        if fits(all.clone()) {
            return (full, [all, to_block([])]);
        }
        let mut causes = self.causes(subject, Detail::Brief);
        let mut rows = self.rows(&causes);
        // The cause that gives the urgency may have to follow the steps.
        if !fits(to_block(rows.iter().filter(|it| {
            it.weight != Weight::Background || causes.texts.len() > 2
        }))) {
            causes.urgent = UrgentReason::Usual;
            rows = self.rows(&causes);
        }
        let mut above: Vec<usize> = (0..rows.len()).collect();
        above.sort_by_key(|it| rows[*it].weight);
        while above.len() > 1 && !fits(to_block(above.iter().map(|it| &rows[*it]))) {
            above.pop();
        }
        let blocks = [true, false].map(|is_above| {
            let places = (0..rows.len()).filter(|it| above.contains(it) == is_above);
            to_block(places.map(|it| &rows[it]))
        });
        (causes, blocks)
    }

    fn rows(&self, causes: &Causes<'_>) -> Vec<Row> {
        let (catalog, writer) = (&*self.sender.catalog, self.answers());
        let row = |label: String, answer: &str, weight| Row {
            label,
            text: tr!(catalog, "answer", answer),
            weight,
        };
        let urgent = writer.urgency(self.is_all_clear());
        let urgent = match &causes.urgent {
            UrgentReason::Usual => writer.urgent(self.is_all_clear()),
            UrgentReason::LeftToCause => urgent,
            UrgentReason::Reworded(reason) => tr!(catalog, "urgent-because", urgent, reason),
        };
        let mut rows = vec![row(tr!(catalog, "answer-urgent"), &urgent, Weight::Urgency)];
        let silence = self.note_on_silence();
        rows.extend(causes.texts.iter().enumerate().map(|(place, text)| {
            let label = match place {
                0 => tr!(catalog, "answer-cause"),
                _ => tr!(catalog, "answer-also"),
            };
            let is_aside = place > 1 && silence.as_ref() != Some(text);
            row(
                label,
                text,
                if is_aside {
                    Weight::Aside
                } else {
                    Weight::Cause
                },
            )
        }));

        let mut impact = writer
            .impact_lines()
            .into_iter()
            .map(|(label, it)| row(label, &it, Weight::Harm));
        rows.extend(impact.next());
        // The notes explain "Data", so they precede it.
        let silence = silence.filter(|it| !causes.texts.contains(it));
        let notes = [
            silence,
            self.note_on_past_disk_errors(),
            self.note_on_other_thread(),
        ];
        rows.extend(
            notes
                .iter()
                .flatten()
                .map(|it| row(tr!(catalog, "answer-note"), it, Weight::Cause)),
        );
        rows.extend(impact.map(|data| match self.warning_to_keep_osds() {
            Some(warning) => Row {
                text: tr!(catalog, "answer-and-warning", answer = data.text, warning),
                ..data
            },
            None if self.is_data_reason_to_get_up() => data,
            None => Row {
                weight: Weight::Background,
                ..data
            },
        }));
        rows
    }

    fn is_data_reason_to_get_up(&self) -> bool {
        let reasons = self.notification.cluster.assessment().reasons();
        reasons.first().is_some_and(|it| {
            it.statement.answer() == Answer::Data && it.statement.urgency() == Urgency::Now
        })
    }

    /// Says why good news has a step for a disk.
    fn note_on_past_disk_errors(&self) -> Option<String> {
        let (catalog, back) = (&*self.sender.catalog, self.osds_back_after_disk_errors());
        let ids = phrases::format_osd_ranges(catalog, &back);
        (!back.is_empty()).then(|| tr!(catalog, "past-disk-errors", ids))
    }

    /// Names the problem that "Data" is about, in a mail about space.
    fn note_on_other_thread(&self) -> Option<String> {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        if self.notification.queued.topic() == Topic::Outage {
            return None;
        }
        let faults = || self.agenda.faults.iter();
        let is_damaged = cluster.assessment().data().any(|it| *it == Data::Damaged);
        let what = if is_damaged && !faults().any(CauseGroup::is_of_damage) {
            tr!(catalog, "effect", effect = "Damaged")
        } else {
            let is_reported = |it: &Problem| it.is_announced() && !it.is_silenced();
            let down = cluster
                .active(Category::Nodes)
                .chain(cluster.active(Category::Osds));
            let down =
                CauseGroup::group(&down.filter(|(_, it)| is_reported(it)).collect::<Vec<_>>());
            let unnamed = down
                .iter()
                .find(|group| !faults().any(|it| it.overlaps(group)))?;
            cause_titles(catalog, cluster, unnamed).into_iter().next()?
        };
        Some(tr!(catalog, "separate-alert", what))
    }

    /// Warns against the step that would turn an outage into a loss of data.
    fn warning_to_keep_osds(&self) -> Option<String> {
        let cluster = self.notification.cluster;
        let has_removed = cluster.clues.stranded.waits_for_removed_osds();
        let is_stranded = cluster.assessment().consequences.is_data_stranded() || has_removed;
        let number = self.startable_osds().len();
        is_stranded.then(|| tr!(self.sender.catalog, "keep-osds", number))
    }
}
