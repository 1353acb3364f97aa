//! Draws the screens of `petanotify history`.

use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;

use super::on_call::describe_until;
use super::verdict::is_stale;
use crate::config::Settings;
use crate::history::History;
use crate::history::entry::Entry;
use crate::history::event::{Event, EventKind, MailOutcome};
use crate::i18n::Catalog;
use crate::mail::weekly::NOTABLE_GAP;
use crate::terminal::Style;
use crate::text::{count, format_duration, format_time, one_line, sanitize_name, whole_minutes};
use crate::wording::summary::describe_effect;

pub(crate) struct Timeline<'a> {
    pub catalog: &'a Catalog,
    pub settings: &'a Settings,
    pub style: Style,
    pub zone: &'a TimeZone,
    pub now: Timestamp,
}

impl Timeline<'_> {
    /// Lists `entries`, which are those of `history` since `from`.
    pub(crate) fn render_list(
        &self,
        entries: &[&Entry],
        history: &History,
        from: Timestamp,
    ) -> String {
        let Some((since, observed)) = history.since.zip(history.observed) else {
            return "Nothing is recorded yet. The next run begins the history.\n".to_owned();
        };
        let gap = Duration::from_secs(history.tally.since(from).longest_gap_seconds);
        let start = format_time(from.max(since), self.zone);
        let mut last = match entries.len() {
            0 => format!("No incident was found since {start}."),
            number => format!("{} since {start}.", count(number, "incident")),
        };
        if is_stale(observed, self.now) {
            let time = format_time(observed, self.zone);
            last += &format!(" There has been no run since {time}, so nothing later is known.");
        } else if gap > NOTABLE_GAP {
            last += &format!(
                " The longest recent time without a run was {}.",
                format_duration(gap)
            );
        }
        let hint = (!entries.is_empty()).then_some("The timeline of one: petanotify history ID\n");
        let texts = entries.iter().map(|it| self.render_head(it) + "\n");
        texts.collect::<String>() + &self.style.wrap_beside("", &last) + hint.unwrap_or_default()
    }

    fn render_head(&self, entry: &Entry) -> String {
        let began = format_time(entry.began, self.zone);
        let length = format_duration(whole_minutes(entry.length(self.now).as_secs()));
        let lasting = if entry.is_open() { " so far" } else { "" };
        let least = if entry.last_seen.is_some() {
            "at least "
        } else {
            ""
        };
        let head = format!(
            "{began}  {least}{length}{lasting}  {}",
            sanitize_name(&entry.id)
        );
        let mut effect = describe_effect(self.catalog, entry.worst)
            .unwrap_or_else(|| "no effect on clients or data was seen".to_owned());
        if entry.affected_seconds > 0 {
            let time = format_duration(whole_minutes(entry.affected_seconds));
            effect += &format!("; clients were affected for at least {time}");
        }
        let mails = match entry.mails {
            _ if entry.is_silenced => "none: it was silenced".to_owned(),
            0 if entry.lacks_mails => "not recorded: the history began later".to_owned(),
            0 => "none was accepted".to_owned(),
            number if entry.lacks_mails => format!("{number}, and those before the history began"),
            number => format!("{number} accepted"),
        };
        let rows = [
            ("  cause  ", &entry.cause),
            ("  worst  ", &effect),
            ("  mails  ", &mails),
        ];
        let rows = rows.map(|(label, text)| self.style.wrap_beside(label, text));
        self.style.bold(&head) + "\n" + &rows.concat()
    }

    pub(crate) fn render_entry(&self, entry: &Entry) -> String {
        let mut text = self.render_head(entry);
        let (mut day, mut last_subject) = (None, None);
        for event in &entry.events {
            let at = event.at.to_zoned_datetime(self.zone.clone());
            if day.replace(at.date()) != Some(at.date()) {
                text += &format!("\n{}\n", at.strftime("%Y-%m-%d %Z"));
            }
            let time = at.strftime("  %H:%M  ").to_string();
            text += &self
                .style
                .wrap_beside(&time, &self.describe(event, last_subject));
            last_subject = match &event.what {
                EventKind::Mail { subject, .. } => subject.as_deref(),
                _ => None,
            };
        }
        if entry.is_shortened {
            text += "\nSome events were left out for lack of room.\n";
        }
        text
    }

    /// `last_subject` is that of the line above, which is not repeated.
    fn describe(&self, event: &Event, last_subject: Option<&str>) -> String {
        match &event.what {
            EventKind::Found { text, effect } => {
                let found = text.as_deref().unwrap_or("no problem is left");
                let effect = describe_effect(self.catalog, *effect).map(|it| format!("; {it}"));
                format!("found: {found}{}", effect.unwrap_or_default())
            }
            EventKind::Mail {
                subject,
                to,
                more,
                outcome,
                reason,
            } => {
                let more = (*more > 0).then(|| format!(" and {more} more"));
                let labels: Vec<String> = to.iter().map(|it| self.settings.label(it)).collect();
                let recipients = labels.join(", ") + &more.unwrap_or_default();
                let subject = match subject.as_deref() {
                    None => String::new(),
                    same if same == last_subject => " with the same subject".to_owned(),
                    Some(subject) => format!(" \"{subject}\""),
                };
                let reason = reason
                    .as_ref()
                    .map(|it| format!("; reason: {}", one_line(it)));
                let (outcome, reason) = (describe_outcome(outcome), reason.unwrap_or_default());
                format!("mail{subject} to {recipients}: {outcome}{reason}")
            }
            EventKind::Silenced {
                covers,
                seconds,
                why,
                by,
            } => {
                let length = format_duration(Duration::from_secs(*seconds));
                let origin = describe_origin(by.as_deref(), why.as_deref());
                format!("silence of {covers} for {length}{origin}")
            }
            EventKind::SilenceEnded { covers } => format!("the silence of {covers} was ended"),
            EventKind::Acknowledged {
                covers, why, by, ..
            } => {
                let named = covers.as_ref().map(|it| format!(" {}", one_line(it)));
                let end = describe_until(event.ack_end(), event.at, self.zone);
                format!("acknowledged{}{end}", named.unwrap_or_default())
                    + &describe_origin(by.as_deref(), why.as_deref())
            }
            EventKind::AcknowledgementWithdrawn => "an acknowledgement was withdrawn".to_owned(),
            EventKind::AcknowledgementExpired { by } => {
                let by = by.as_deref().map(|it| format!(" by {}", one_line(it)));
                format!("the acknowledgement{} ran out", by.unwrap_or_default())
            }
            EventKind::Forgotten { gateways, by } => {
                format!("forgotten: {}", one_line(gateways)) + &describe_origin(by.as_deref(), None)
            }
            EventKind::Reinstalled => "Ceph has a new fsid: the cluster was replaced".to_owned(),
            EventKind::Ended => "over".to_owned(),
        }
    }
}

fn describe_outcome(outcome: &MailOutcome) -> String {
    match outcome {
        MailOutcome::Accepted(through) => format!("accepted by {through}"),
        MailOutcome::Failed(error) => format!("failed, and was queued: {error}"),
        MailOutcome::Held => "held until the quiet hours end".to_owned(),
        MailOutcome::Unaddressed => "waits until a recipient is configured".to_owned(),
        MailOutcome::Dropped => "dropped with petanotify queue drop".to_owned(),
        MailOutcome::Withdrawn => "never sent, because it was no longer needed".to_owned(),
    }
}

fn describe_origin(by: Option<&str>, why: Option<&str>) -> String {
    let by = by.map(|it| format!(", by {}", sanitize_name(it)));
    let why = why.map(|it| format!(": {}", one_line(it)));
    by.unwrap_or_default() + &why.unwrap_or_default()
}
