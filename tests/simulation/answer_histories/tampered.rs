//! Tests the judges: they must notice a mail that is dropped, delayed, duplicated or calmed down.

use std::sync::LazyLock;

use super::super::tampering::{Received, Tally, Tampering};
use super::jury::judge;
use super::ledger::Thing;
use super::record::{Pass, Record, play};
use super::story::{Minute, Story, clock};
use super::texts::{Mail, read_text};

/// Stories without a known fault.
const SEEDS: &[u64] = &[0, 1, 2, 3, 4, 5, 6, 7, 8, 11];

/// Just more than promise 2 allows.
const DELAY: Minute = 17;

static PLAYED: LazyLock<Vec<(Story, Record)>> = LazyLock::new(|| {
    let played = SEEDS
        .iter()
        .copied()
        .map(Story::draw_overlapping)
        .map(|story| {
            let record = play(&story);
            let findings = judge(&story, &record.passes, &record.mails).findings;
            assert!(findings.is_empty(), "{story}: {:?}", findings.keys());
            (story, record)
        });
    played.collect()
});

impl Received for Mail {
    fn arrival(&self) -> Minute {
        self.at
    }

    fn arriving_at(&self, time: Minute) -> Self {
        Mail {
            at: time,
            // With the same id, a copy would be too easy to find.
            id: format!("other {}", self.id),
            ..self.clone()
        }
    }

    fn calmed_down(&self) -> Option<Self> {
        self.body.contains("yes, now").then(|| Mail {
            text: read_text(&self.body.replace("yes, now", "not now, but today")),
            ..self.clone()
        })
    }
}

/// Returns whether the promises require the mail by the last of these passes. The judges give other
/// mails, such as "partly solved", an hour or more.
fn is_promised(mail: &Mail, earlier: &[Mail], passes: &[Pass]) -> bool {
    let own = || earlier.iter().filter(|it| it.to == mail.to);
    let later = || passes.iter().filter(|it| it.world.now >= mail.at);
    let is_down = |thing, it: &Pass| match thing {
        Thing::Node(number) => it.world.is_node_dead[number - 1],
        Thing::Osd(id) => !it.world.is_up(id) && it.world.has_quorum,
        _ => false,
    };
    let is_unattended =
        |it: &Pass| it.world.last_ack < Some(mail.at) && it.world.silenced_until.is_empty();
    let stays_down = |thing| later().all(|it| is_down(thing, it) && is_unattended(it));
    let mut failures = mail
        .listing
        .wrong()
        .filter(|thing| !own().any(|it| it.listing.names(*thing)));
    // After the third alarm, the relief may wait for an hour.
    let is_urgent = |it: &Pass| it.truth.is_urgent() != Some(false);
    let alarms = passes
        .windows(2)
        .filter(|it| !is_urgent(&it[0]) && is_urgent(&it[1]));
    let changes_urgency = own().next_back().is_some_and(Mail::is_urgent) != mail.is_urgent()
        && (mail.is_urgent() || alarms.count() < 3)
        && later().all(|it| it.truth.is_urgent() == Some(mail.is_urgent()));
    let is_first_end = mail.is_all_clear()
        && own().all(|it| !it.is_all_clear())
        && later().all(|it| it.nagios.starts_with("CEPH OK"));
    // A second person may be called earlier than the age of any one stop requires.
    let recent = || {
        passes
            .iter()
            .filter(|it| it.world.now >= mail.at - 10)
            .map(|it| it.truth.visible_stops())
    };
    let has_stop_lasted = recent()
        .take(1)
        .flatten()
        .any(|stop| recent().all(|it| it.contains(&stop)));
    match &*mail.to {
        "ops" => changes_urgency || is_first_end || failures.any(stays_down),
        "second" => changes_urgency && mail.is_urgent() && has_stop_lasted,
        _ => changes_urgency,
    }
}

/// Tampers with each mail in turn. With a `pause`, only with promised mails that no other replaces
/// in that time. The finding must then come within the pause, so that the outdated words of a late
/// mail do not count as one, and it must still stand when that mail has arrived.
fn assert_found(tampering: Tampering, pause: Minute) {
    let mut tally = Tally::default();
    for (story, Record { passes, mails }) in &*PLAYED {
        for (place, mail) in mails.iter().enumerate() {
            let end = mail.at + pause;
            let last_judged = match tampering {
                Tampering::Delay(by) => mail.at + by,
                _ => end,
            };
            let until = |last| &passes[..passes.partition_point(|it| it.world.now <= last)];
            let judged = until(last_judged);
            let is_beside = |it: &&Mail| it.to == mail.to && (mail.at..=end).contains(&it.at);
            let is_alone = pause == 0 || mails.iter().filter(is_beside).count() == 1;
            if is_alone
                && (pause == 0 || is_promised(mail, &mails[..place], until(end)))
                && judged.last().is_some_and(|it| it.world.now == last_judged)
                && let Some(tampered) = tampering.apply(mails, place)
            {
                let Mail { to, subject, .. } = mail;
                let name = format!("seed {}, {} to {to}: {subject}", story.seed, clock(mail.at));
                let findings = judge(story, judged, &tampered).findings;
                tally.count(findings.values().any(|it| it.minute <= end), name);
            }
        }
    }
    tally.assert_all_found(PLAYED.len());
}

#[test]
fn judges_find_a_dropped_mail() {
    assert_found(Tampering::Drop, DELAY);
}

#[test]
fn judges_find_a_delayed_mail() {
    assert_found(Tampering::Delay(DELAY), DELAY - 1);
}

#[test]
fn judges_find_a_duplicated_mail() {
    assert_found(Tampering::Duplicate(0), 0);
}

#[test]
fn judges_find_a_calmed_mail() {
    assert_found(Tampering::CalmDown, 0);
}
