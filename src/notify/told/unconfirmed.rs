//! What a recipient knows if a mail may have arrived, although no server has confirmed it.

use std::collections::BTreeMap;

use super::{Alarm, LastNotified, Report, SentMail};
use crate::config::Severity;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::Problem;
use crate::monitor::problems::topic_state::TopicState;
use crate::notify::compare::diff::ProblemDiff;

/// Returns whether a mail would now report something else than `sent`. The digest does not show
/// that a problem is back which `sent` called solved for now.
pub(crate) fn is_outdated(sent: &SentMail, diff: &ProblemDiff<'_>) -> bool {
    sent.digest != diff.digest() || diff.active().any(|(_, it)| it.last_onset() > sent.at)
}

/// Returns what a recipient knows if the unconfirmed mail `sent` has arrived. But that mail may
/// also be lost. So problems that it reported as over stay listed, and the next mail reports their
/// end again.
pub(crate) fn assume_delivered(
    last_notified: &LastNotified,
    sent: &SentMail,
    topic_state: &TopicState,
    diff: &ProblemDiff<'_>,
) -> LastNotified {
    if sent.is_update {
        return LastNotified {
            updated: last_notified.updated,
            ..last_notified.after_mail(sent)
        };
    }
    let over = diff
        .resolved
        .iter()
        .chain(&diff.eased)
        .map(|(entity, problem)| ((*entity).clone(), problem.detail.severity()));
    // Also keep problems that mails do not report now, for example because they are silenced. The
    // recipient still knows about them.
    let is_announced = |entity| {
        topic_state
            .problems
            .get(entity)
            .is_some_and(Problem::is_announced)
    };
    let held = last_notified
        .said
        .listed
        .iter()
        .filter(|(entity, _)| !is_announced(entity));
    let mut listed: BTreeMap<Entity, Severity> = over.chain(held.cloned()).collect();
    listed.extend(sent.said.listed.iter().cloned());
    let read = if sent.said.severity.is_some() && sent.said.revision > last_notified.said.revision {
        last_notified.after_mail(sent)
    } else {
        last_notified.clone()
    };
    let mut open_alerts = last_notified.said.open_alerts.clone();
    open_alerts.extend(sent.said.open_alerts.clone());
    let said = Report {
        // The recipient may have got only one of the last two mails. Assume that it is the one that
        // reported less harm. The next mail then repeats a report rather than omitting it.
        harm: sent.said.harm.min(last_notified.said.harm),
        harms: last_notified.said.harms.clone(),
        revision: read.said.revision.max(sent.said.revision),
        listed: listed.into_iter().collect(),
        alarm: Alarm {
            beside: read.said.alarm.beside.clone(),
            ..last_notified.said.alarm.clone()
        },
        answers: if last_notified.was_urgent() && !read.was_urgent() {
            last_notified.said.answers
        } else {
            read.said.answers
        },
        open_alerts,
        ..read.said.clone()
    };
    let mut told = LastNotified { said, ..read };
    told.keep_harms(sent);
    told
}
