//! Explains why recipients get no mail now, for the log, `petanotify status` and
//! `petanotify check --dry-run`.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use lettre::Address;

use crate::config::Settings;
use crate::monitor::problems::entity::Entity;
use crate::monitor::problems::problem::RelapseRisk;
use crate::monitor::timing::LONG_REST;
use crate::monitor::{Topic, age};
use crate::notify::deadlines::{News, SendReason};
use crate::notify::decide::{Wait, WaitReason};
use crate::text::{format_clock_time, format_duration, list_first};

/// One line names at most this many recipients.
const MAX_NAMED: usize = 3;

/// Returns one line for each reason why recipients get no mail, for example
/// `ann@example.org: osd.4 is silenced`. Leaves out recipients who get no mail because all is well.
pub(crate) fn describe_waits(
    waits: &[(Address, Topic, Wait)],
    settings: &Settings,
    now: Timestamp,
    zone: &TimeZone,
) -> Vec<String> {
    let mut lines: Vec<(String, Vec<&Address>)> = Vec::new();
    for (to, topic, wait) in waits {
        let Some(why) = describe_wait(wait, *topic, now, zone) else {
            continue;
        };
        match lines.iter_mut().find(|(other, _)| *other == why) {
            Some((_, same)) => same.push(to),
            None => lines.push((why, vec![to])),
        }
    }
    lines
        .into_iter()
        .map(|(why, to)| {
            let to = list_first(
                to.into_iter().map(|it| settings.label(it.as_ref())),
                MAX_NAMED,
            );
            format!("{to}: {why}")
        })
        .collect()
}

fn describe_wait(wait: &Wait, topic: Topic, now: Timestamp, zone: &TimeZone) -> Option<String> {
    let name = |entity: &Entity| match entity {
        Entity::Check(check) => format!("the check of {check}"),
        entity => entity.to_string(),
    };
    let at = |time: Timestamp| format_clock_time(time, now, zone);
    let length = |since: Timestamp| format_duration(age(since, now));
    let about = match topic {
        Topic::Capacity => "the full storage",
        Topic::Outage => "the outage",
    };
    let reason = match &wait.reason {
        WaitReason::AllWell => return None,
        WaitReason::Notified(when) => {
            let has_news = wait.next.is_some_and(|it| {
                !matches!(it.send_reason, SendReason::Reminder | SendReason::Repeat)
            });
            let since = if has_news { "" } else { ", nothing new since" };
            format!("notified at {} about {about}{since}", at(*when))
        }
        WaitReason::Silenced(entity) => name(entity) + " is silenced",
        WaitReason::Acknowledged(entity) => name(entity) + " is acknowledged",
        WaitReason::Dropped(entity) => format!("the mail about {} was dropped", name(entity)),
        WaitReason::Early(entity, since) => format!(
            "{}: began {} ago, too recently for a mail",
            name(entity),
            length(*since)
        ),
        WaitReason::Recovering(entity, since) => {
            format!(
                "{}: recovered {} ago, and must stay well before the all-clear",
                name(entity),
                length(*since)
            )
        }
        WaitReason::MayReturn(entity, risk) => {
            let why = match risk {
                RelapseRisk::Restarted => "was restarted at once after its process ended",
                RelapseRisk::FailedBefore => "has come and gone more than once",
                RelapseRisk::SeveralFailures => "was one of several failures in a row",
            };
            let (name, rest) = (name(entity), format_duration(LONG_REST));
            format!("{name} {why}, so it must stay well for {rest} before the all-clear")
        }
        WaitReason::Unsettled => "the all-clear waits until clients and data are well".to_owned(),
        WaitReason::SecondPerson => {
            "woken only if it stays urgent, and nobody acknowledges it".to_owned()
        }
        WaitReason::NoRecovery => "it is over, and recovery is off".to_owned(),
        WaitReason::NotCritical(entity) => format!(
            "gets only critical alerts, and the one about {} is a warning",
            name(entity)
        ),
        WaitReason::OtherCheck(entity) => format!(
            "gets no alerts of the check {}, which has found {}",
            entity.check(),
            name(entity)
        ),
        WaitReason::Standby => {
            format!("no mail about {about} from this standby, because its primary is up")
        }
    };
    Some(match wait.next {
        Some(News {
            deadline,
            send_reason,
        }) => {
            format!(
                "{reason}; next mail at {} ({})",
                at(deadline),
                send_reason.name()
            )
        }
        None => reason,
    })
}
