//! Arranges the answers at the top of a mail, so that the first step stays in sight.

use std::collections::BTreeSet;

use crate::mail::render::blocks::Block;
use crate::mail::render::text::render_text;
use crate::monitor::problems::entity::Entity;
use crate::text::display_width;
use crate::tr;
use crate::triage::brief::Brief;
use crate::triage::causes::{Cause, UrgencyNote};
use crate::triage::notes::OtherIncident;
use crate::wording::answers::AnswerWriter;
use crate::wording::causes::{CauseText, describe_culprit, describe_fault, longest_title};
use crate::wording::lines::LineWriter;
use crate::wording::maintenance::describe_silenced_failure;
use crate::wording::phrases::{self, MAX_LISTED};
use crate::wording::summary;

/// The room in one line, between a label and a full stop.
const ANSWER_COLUMNS: usize = 62;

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

/// The words for all faults that the answers name. [`CauseText`] describes the fields.
#[derive(Default)]
pub(super) struct Causes<'a> {
    /// Empty if the subject or another answer already gives the only cause.
    texts: Vec<String>,
    pub explained: BTreeSet<&'a Entity>,
    lines: Vec<String>,
    pub remainders: Vec<String>,
    /// What the answer "Urgent" gives as its reason.
    reason: Option<String>,
}

impl<'a> Causes<'a> {
    fn push(&mut self, cause: CauseText<'a>) {
        let text = cause.text.filter(|it| !self.texts.contains(it));
        self.texts.extend(text);
        self.explained.extend(cause.explained);
        self.lines.extend(cause.lines);
        self.remainders.extend(cause.remainder);
    }

    /// Leaves out the lines that the answers have replaced.
    pub(super) fn without_repeats(&self, lines: impl IntoIterator<Item = String>) -> Vec<String> {
        lines
            .into_iter()
            .filter(|it| !self.lines.contains(it))
            .collect()
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Detail {
    Full,
    /// After the first fault, the title replaces any text that needs several lines.
    Short,
}

/// Returns the causes, the answers above the steps, and those for which there is no room there.
pub(super) fn arrange<'a>(
    writer: LineWriter<'_>,
    brief: &Brief<'a>,
    subject: &str,
) -> (Causes<'a>, [Block; 2]) {
    let fits = |block: Block| {
        brief.steps.is_empty()
            || render_text(&[block], writer.catalog).lines().count() <= MAX_ANSWER_LINES
    };
    let full = describe_causes(writer, brief, subject, Detail::Full);
    let all = to_block(&to_rows(writer, brief, &full));
    if fits(all.clone()) {
        return (full, [all, to_block([])]);
    }
    let mut causes = describe_causes(writer, brief, subject, Detail::Short);
    let mut rows = to_rows(writer, brief, &causes);
    // The cause that gives the urgency may have to follow the steps.
    if !fits(to_block(rows.iter().filter(|row| {
        row.weight != Weight::Background || causes.texts.len() > 2
    }))) {
        causes.reason = answers(writer, brief).hidden_reason();
        rows = to_rows(writer, brief, &causes);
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

/// Like [`arrange`], for a reader who has had the causes.
pub(super) fn without_causes<'a>(
    writer: LineWriter<'_>,
    brief: &Brief<'a>,
) -> (Causes<'a>, [Block; 2]) {
    let causes = Causes {
        reason: answers(writer, brief).hidden_reason(),
        ..Causes::default()
    };
    let rows = to_rows(writer, brief, &causes);
    (causes, [to_block(&rows), to_block([])])
}

fn answers<'a>(writer: LineWriter<'a>, brief: &Brief<'a>) -> AnswerWriter<'a> {
    AnswerWriter {
        counted: brief.outline.assessment(),
        unheard_topic: brief.outline.reader.unheard_topic,
        cluster: writer.cluster,
        catalog: writer.catalog,
        zone: writer.zone,
    }
}

fn describe_causes<'a>(
    writer: LineWriter<'_>,
    brief: &Brief<'a>,
    subject: &str,
    detail: Detail,
) -> Causes<'a> {
    let (catalog, explanation) = (writer.catalog, &brief.explanation);
    let mut causes = Causes::default();
    causes.texts.extend(
        explanation
            .lost_quorum
            .as_ref()
            .map(|it| describe_culprit(catalog, it)),
    );
    for (place, fault) in explanation.faults.iter().enumerate() {
        if fault.lacks_hosts {
            causes.push(note_on_silence(writer, brief).into());
        }
        let mut cause = describe_fault(writer, fault);
        // A title would lack the planned work, or that no further monitor may fail.
        let is_essential = place == 0
            || matches!(
                fault.cause,
                Cause::Silence(_)
                    | Cause::SilencedOsds
                    | Cause::MaintenanceMode(_)
                    | Cause::LastMonitors
            );
        if detail == Detail::Short
            && !is_essential
            && cause.text.as_deref().map(display_width) > Some(ANSWER_COLUMNS)
        {
            cause = CauseText::default();
        }
        if !fault.is_sole {
            cause.text = cause.text.or_else(|| longest_title(writer, &fault.group));
        }
        causes.push(cause);
    }
    if let number @ 1.. = explanation.omitted {
        causes.texts.push(tr!(catalog, "cause-more", number));
    }
    let reason = answers(writer, brief).hidden_reason();
    // The same words are not printed twice in a row.
    if let [only] = &causes.texts[..] {
        let separator = tr!(catalog, "note-separator");
        if subject
            .split(&separator)
            .chain([subject])
            .chain(reason.as_deref())
            .any(|it| it == only)
        {
            causes.texts.clear();
        }
    }
    let has_texts = !causes.texts.is_empty();
    causes.reason = match (explanation.urgency_note, reason) {
        _ if has_texts && explanation.gives_the_urgency => None,
        (Some(UrgencyNote::StorageOutlook), _) => Some(tr!(catalog, "storage-outlook")),
        (Some(UrgencyNote::OtherIncident), Some(what)) => {
            Some(tr!(catalog, "reason-elsewhere", what))
        }
        // "Reason" above "Cause" would read like two answers to one question.
        (_, reason) if has_texts => {
            let thin_quorum = explanation.thin_quorum.as_ref().map(|missing| {
                let (number, names) = phrases::count_and_list(catalog, missing, MAX_LISTED);
                tr!(catalog, "cause-thin-quorum", number, names)
            });
            causes.push(thin_quorum.or(reason).into());
            None
        }
        (_, reason) => reason,
    };
    causes
}

fn to_rows(writer: LineWriter<'_>, brief: &Brief<'_>, causes: &Causes<'_>) -> Vec<Row> {
    let catalog = writer.catalog;
    let row = |label: String, answer: &str, weight| Row {
        label,
        text: tr!(catalog, "answer", answer),
        weight,
    };
    let urgent =
        answers(writer, brief).urgent_because(brief.outline.is_all_clear(), causes.reason.clone());
    let mut rows = vec![row(tr!(catalog, "answer-urgent"), &urgent, Weight::Urgency)];
    let silence = note_on_silence(writer, brief);
    rows.extend(
        causes
            .texts
            .iter()
            .enumerate()
            .map(|(place, text)| match place {
                0 => row(tr!(catalog, "answer-cause"), text, Weight::Cause),
                2.. if silence.as_ref() != Some(text) => {
                    row(tr!(catalog, "answer-also"), text, Weight::Aside)
                }
                _ => row(tr!(catalog, "answer-also"), text, Weight::Cause),
            }),
    );

    let mut impact = answers(writer, brief)
        .impact_lines()
        .into_iter()
        .map(|(label, it)| row(label, &it, Weight::Harm));
    rows.extend(impact.next());
    // The notes explain "Data", so they precede it.
    let notes = [
        silence.filter(|it| !causes.texts.contains(it)),
        note_on_past_disk_errors(writer, brief),
        note_on_other_incident(writer, brief),
    ];
    rows.extend(
        notes
            .iter()
            .flatten()
            .map(|it| row(tr!(catalog, "answer-note"), it, Weight::Cause)),
    );
    rows.extend(impact.map(|data| match brief.notes.osds_to_keep {
        Some(number) => {
            let warning = tr!(catalog, "keep-osds", number);
            Row {
                text: tr!(catalog, "answer-and-warning", answer = data.text, warning),
                ..data
            }
        }
        None => Row {
            weight: Weight::Background,
            ..data
        },
    }));
    rows
}

fn note_on_silence(writer: LineWriter<'_>, brief: &Brief<'_>) -> Option<String> {
    let failure = brief.notes.silence?;
    Some(describe_silenced_failure(
        writer.catalog,
        failure,
        writer.now,
        writer.zone,
    ))
}

/// Says why good news has a step for a disk.
fn note_on_past_disk_errors(writer: LineWriter<'_>, brief: &Brief<'_>) -> Option<String> {
    let back = brief.outline.osds_back_after_disk_errors();
    let ids = phrases::format_osd_ranges(writer.catalog, &back);
    (!back.is_empty()).then(|| tr!(writer.catalog, "past-disk-errors", ids))
}

fn note_on_other_incident(writer: LineWriter<'_>, brief: &Brief<'_>) -> Option<String> {
    let (outline, cluster) = (&brief.outline, writer.cluster);
    if outline.reader.gets_all_clear_beside_known_alert(cluster) {
        let other = outline.urgent_elsewhere().filter(|it| !it.new.is_empty())?;
        let what = summary::describe_causes(writer.catalog, cluster, &other.new);
        return Some(tr!(writer.catalog, "separate-alert", what));
    }
    let what = match brief.notes.outage.as_ref()? {
        OtherIncident::Damage => tr!(writer.catalog, "effect", effect = "Damaged"),
        OtherIncident::Down(group) => longest_title(writer, group)?,
    };
    Some(tr!(writer.catalog, "separate-alert", what))
}
