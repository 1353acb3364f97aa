//! A recipient who believes the answers of the last mail until the next one arrives.

use std::collections::BTreeMap;

use petanotify::config::{Recipient, Severity};

use super::account::{Fault, ensure};
use super::answers::Answers;
use super::claims::{Claim, Urgency};
use super::exceptions::{Case, allowance, is_cluster_restless, is_urgency_restless};
use super::ledger::Thing;
use super::moment::Moment;
use super::recipients::is_asleep;
use super::story::Minute;
use super::texts::Mail;
use super::truth::{Sight, Truth};
use super::world::Fate;

/// What a recipient wrongly believes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Untruth {
    /// That nobody has to get up.
    Calm,
    CalmWithoutMonitor,
    /// That somebody has to get up.
    Alarm,
    /// That more copies are there.
    Copies,
    /// That Ceph will restore the copies.
    Promise,
    /// That Ceph is restoring them.
    Repair,
    /// That something stops clients, which is over.
    Stop,
    /// That something is wrong with the data or its repair, which is over.
    Trouble,
}

impl Untruth {
    pub(super) fn is_of_data(self) -> bool {
        !self.is_of_urgency() && self != Untruth::Stop
    }

    pub(super) fn is_of_urgency(self) -> bool {
        matches!(
            self,
            Untruth::Calm | Untruth::CalmWithoutMonitor | Untruth::Alarm
        )
    }

    /// Returns how a claim of an earlier pass misleads now. A repair that has begun or ended has
    /// kept its promise, and the figures of missing copies may fall without a mail.
    fn of(claim: &Claim, truth: &Truth) -> Option<Untruth> {
        let mut fates = truth.user_data().flat_map(|it| &it.fates);
        let is_stuck = fates.any(|fate| !matches!(fate, Fate::Awaited | Fate::Restoring));
        let (untruth, is_so) = match claim {
            Claim::Complete => (Untruth::Copies, !claim.holds(truth)),
            Claim::Margin { pool, left, .. } => (
                Untruth::Copies,
                truth.pool(pool).is_some_and(|it| it.left < *left),
            ),
            Claim::WillRestore => (Untruth::Promise, is_stuck),
            Claim::Restoring => (Untruth::Repair, is_stuck),
            Claim::ClientsBlocked(_) | Claim::ClientsReachNothing => {
                (Untruth::Stop, !truth.are_users_blocked())
            }
            Claim::Stranded { .. } => (
                Untruth::Trouble,
                truth.pools.iter().all(|it| it.stranded == 0),
            ),
            Claim::ClientsPaused
            | Claim::ClientsReadOnly
            | Claim::ClientsWaiting
            | Claim::FileSystemOffline
            | Claim::NoMonitor => (Untruth::Stop, !claim.holds(truth)),
            Claim::NotRestoring | Claim::NotBegun | Claim::NoPlace { .. } | Claim::NoRoom => {
                (Untruth::Trouble, !claim.holds(truth))
            }
            // The urgency covers what reassures about clients.
            Claim::ClientsFine
            | Claim::ClientsServed
            | Claim::ClientsMuted
            | Claim::ClientsInDoubt
            | Claim::ClientsWereFine
            | Claim::ClientsWereHindered
            | Claim::ClientsUnknown
            | Claim::TooEarly
            | Claim::Missing { .. }
            | Claim::RestoringSome
            | Claim::MayLackRoom
            | Claim::DataUnknown => return None,
        };
        is_so.then_some(untruth)
    }
}

pub(super) struct Reader<'a> {
    recipient: &'a Recipient,
    believed: Answers,
    /// Set if a mail since the last calm one has said "now". One about a known harm does not.
    was_woken: bool,
    last_mail: Option<Minute>,
    /// The incident of each topic that has had no all-clear yet.
    incidents: BTreeMap<String, String>,
    /// Since when each belief has been untrue, and in how many passes.
    untrue: BTreeMap<(Untruth, String), (Minute, Minute)>,
}

impl<'a> Reader<'a> {
    pub(super) fn new(recipient: &'a Recipient) -> Self {
        Reader {
            recipient,
            believed: Answers {
                urgency: Urgency::No,
                is_discounted: false,
                is_of_other_alert: false,
                has_reason: false,
                claims: vec![Claim::ClientsFine, Claim::Complete],
                text: "no mail, so all is well".to_owned(),
            },
            was_woken: false,
            last_mail: None,
            incidents: BTreeMap::new(),
            untrue: BTreeMap::new(),
        }
    }

    pub(super) fn read(&mut self, mail: &Mail, now: Minute) -> Result<(), Fault> {
        if let Ok(answers) = &mail.text.answers {
            self.believed = answers.clone();
            self.was_woken = answers.is_urgent()
                && !answers.is_of_other_alert
                && (self.was_woken || !answers.is_discounted);
        }
        self.last_mail = Some(now);
        self.untrue.clear();
        let topic = mail.topic();
        let before = if mail.is_all_clear() {
            self.incidents.remove(topic)
        } else {
            self.incidents
                .insert(topic.to_owned(), mail.incident.clone())
        };
        let is_same = before.is_none_or(|id| id == mail.incident);
        ensure(
            is_same,
            "promise 5: an incident has changed its id",
            &mail.subject,
        )
    }

    fn untruths(&self, truth: &Truth) -> Vec<(Untruth, String)> {
        let of_urgency = match (self.believed.is_urgent(), truth.is_urgent()) {
            (false, Some(true)) if self.believed.claims.contains(&Claim::TooEarly) => None,
            (false, Some(true)) if truth.sight == Sight::NoMonitor => {
                Some(Untruth::CalmWithoutMonitor)
            }
            (false, Some(true)) => Some(Untruth::Calm),
            // Promise 3: only a check that sees clients work may take it back.
            (true, Some(false)) if self.was_woken && truth.sight == Sight::Clear => {
                Some(Untruth::Alarm)
            }
            _ => None,
        };
        // No mail can correct what Ceph does not show.
        let claims = self
            .believed
            .claims
            .iter()
            .filter(|_| truth.sight == Sight::Clear);
        let of_claims = claims.filter_map(|it| Some((Untruth::of(it, truth)?, it.name())));
        // Copies are the subject of warnings, to which not everybody subscribes.
        let wants_warnings = self.recipient.severity == Severity::Warning;
        // A second person hears only that they must get up, and that this is over.
        let is_theirs =
            |(it, _): &(Untruth, String)| self.recipient.after.is_none() || *it == Untruth::Alarm;
        of_claims
            .filter(|(untruth, _)| wants_warnings || !untruth.is_of_data())
            .chain(of_urgency.map(|it| (it, "urgency".to_owned())))
            .filter(is_theirs)
            .collect()
    }

    /// Judges the belief at the end of a pass.
    pub(super) fn judge(&mut self, moment: Moment<'_>) -> Vec<Fault> {
        let Moment {
            truth,
            ledger,
            alarms,
            ..
        } = moment;
        let now = truth.now;
        let mut untruths = self.untruths(truth);
        untruths.retain(|(it, _)| *it != Untruth::Calm || !moment.is_harm_silenced());
        untruths.retain(|(it, _)| {
            !(matches!(it, Untruth::Calm | Untruth::CalmWithoutMonitor)
                && moment.may_sleep_on(self.recipient))
        });
        self.untrue.retain(|belief, _| untruths.contains(belief));
        let is_silenced = |id: &usize| moment.is_silenced(Thing::Osd(*id));
        let mut faults = Vec::new();
        for belief in untruths {
            let (since, passes) = self.untrue.entry(belief.clone()).or_insert((now, 0));
            *passes += 1;
            let (untruth, claim) = belief;
            let (allowed, rule) = allowance(&Case {
                untruth,
                is_in_quiet_hours: is_asleep(self.recipient, now),
                is_osd_silenced: truth.osds_down.iter().any(is_silenced),
                age_of_mail: self.last_mail.map(|last| *since - last),
                is_cluster_restless: is_cluster_restless(ledger, now),
                is_still_wrong: ledger.is_anything_wrong(),
                is_urgency_restless: is_urgency_restless(alarms),
            });
            if *passes > allowed {
                let (to, text) = (self.recipient.address.user(), &self.believed.text);
                let quote = format!("{to} has believed for {passes} passes ({rule}): {text}");
                faults.push(Fault::new(
                    &format!("left with {untruth:?}: {claim}"),
                    &quote,
                ));
            }
        }
        faults
    }
}
