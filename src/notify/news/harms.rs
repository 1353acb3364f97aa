//! The news of harm to clients and data.

use crate::monitor::Topic;
use crate::monitor::assessment::Reason;
use crate::monitor::cluster::harm::table::Harm;
use crate::monitor::harm::HarmKind;
use crate::notify::compare::Comparison;
use crate::notify::deadlines::{News, SendReason, later};
use crate::notify::told::Alarm;
use crate::timing::FOLLOW_UP_HOLD;

impl<'a> Comparison<'a> {
    /// Returns each unacknowledged harm that the last mail lacks, or that has doubled or begun again since.
    pub(crate) fn harms(self) -> impl Iterator<Item = (News, &'a Reason)> {
        // If the last mail lacks a harm, only an earlier one can have named it.
        let is_watching =
            self.told.mails.len() > 1 && !self.told.said.answers.wakefulness.is_calm();
        let harms = self.cluster.assessment().unsuppressed().harms();
        harms
            .filter(move |(_, it)| it.topic == self.topic)
            .filter_map(move |(kind, reason)| {
                let harm = self.cluster.harm.table.get(kind);
                let Alarm {
                    objects, attended, ..
                } = &self.told.said.alarm;
                let is_another = objects
                    .get(kind)
                    .is_some_and(|it| it.is_other_than(&reason.objects));
                let news = if is_another || attended.contains(&kind) {
                    SendReason::Harm.since(self.now)
                } else if objects
                    .get(kind)
                    .is_some_and(|it| it.is_doubled_by(&reason.objects))
                {
                    SendReason::Harm.since(later(self.last_mail(), FOLLOW_UP_HOLD))
                } else if self.told.said.harms.contains(&kind) {
                    let is_back = harm.is_some_and(|it| it.since > self.last_mail());
                    let hourly = is_back.then(|| SendReason::MoreOfTheSame.since(self.last_mail()));
                    hourly
                        .into_iter()
                        .chain(self.blocked_anew(kind, reason))
                        .min()?
                } else if kind == HarmKind::NotRestored {
                    SendReason::NotRestored
                        .since(self.cluster.copies.lacks_copies_since.unwrap_or(self.now))
                } else if let Some(relapse) = harm.and_then(Harm::relapse).filter(|_| is_watching) {
                    // Otherwise two harms that take turns would each be news every time.
                    SendReason::StaysDown.since(relapse)
                } else {
                    SendReason::Harm.since(self.now)
                };
                Some((news, reason))
            })
    }

    /// Returns news if the last mail promised a repair of the copies that are still missing.
    pub(super) fn broken_promise(self) -> Option<News> {
        let is_promised = self.topic == Topic::Outage
            && self.told.said.answers.promises_repair
            && self.last_mail() >= self.cluster.harm.spells.incomplete_since?;
        let stuck = self.cluster.assessment().repair_stuck_since()?;
        is_promised.then(|| SendReason::BrokenPromise.since(stuck))
    }
}
