//! Judges the answers of a mail or a screen at the moment at which they are given.

use super::account::{Fault, ensure};
use super::claims::{Claim, Urgency, read_clients, read_data, read_urgency};
use super::story::Content;
use super::truth::{PoolTruth, Sight, Truth};

#[derive(Debug, Clone)]
pub(super) struct Answers {
    /// Of the whole cluster, including what a mail calls known.
    pub urgency: Urgency,
    /// Set if the mail leaves something out of its own urgency, because that is known.
    pub is_discounted: bool,
    /// Set if only an acknowledged alert of the other topic is urgent, and the mail does not call it so.
    pub is_of_other_alert: bool,
    /// Set if the answer "Urgent" gives a reason of its own, or "Cause" does.
    pub has_reason: bool,
    pub claims: Vec<Claim>,
    pub text: String,
}

impl Answers {
    pub(super) fn read(urgent: &str, clients: &str, data: &str) -> Result<Self, Fault> {
        let still_urgent = urgent.split_once(". Still urgent, but ");
        let other_alert = urgent.split_once(". There is another alert, which ");
        let first = still_urgent
            .into_iter()
            .chain(other_alert)
            .min_by_key(|(news, _)| news.len());
        let (news, known) = first.unwrap_or((urgent, ""));
        let plain = news.replace(" (not counting what is already known)", "");
        let ((own, has_reason), is_discounted) = (read_urgency(&plain)?, plain != urgent);
        let urgency = match own {
            _ if !known.is_empty() => Urgency::Now,
            _ if !is_discounted => own,
            Urgency::No if !clients.contains("already known: ") => Urgency::Today,
            _ => Urgency::Now,
        };
        // An all-clear names the other alert even if nobody has acknowledged it.
        let is_open = known.starts_with("is still open: ");
        Ok(Answers {
            urgency,
            is_discounted: is_discounted && !is_open,
            is_of_other_alert: other_alert.is_some() && still_urgent.is_none() && !is_open,
            has_reason: has_reason || is_discounted,
            claims: [read_clients(clients)?, read_data(data)?].concat(),
            text: format!("{urgent} | {clients} | {data}"),
        })
    }

    pub(super) fn is_urgent(&self) -> bool {
        self.urgency == Urgency::Now
    }

    pub(super) fn judge(&self, truth: &Truth) -> Result<(), Fault> {
        for claim in &self.claims {
            if !claim.holds(truth) {
                return Err(Fault::new(&format!("untrue: {}", claim.name()), &self.text));
            }
            let is_known = truth.sight == Sight::Clear || !claim.reassures();
            ensure(is_known, "reassures without knowledge", &self.text)?;
        }
        if truth.sight == Sight::Clear {
            self.judge_worst_for_clients(truth)?;
            self.judge_worst_for_data(truth)?;
        }
        let urgency = self.urgency;
        let bounds = || self.claims.iter().map(|claim| claim.urgencies(truth));
        let is_enough = bounds().all(|(least, _)| least <= urgency);
        ensure(
            is_enough,
            "the answers are worse than the urgency",
            &self.text,
        )?;
        let is_explained = self.has_reason || bounds().any(|(_, most)| most >= urgency);
        ensure(is_explained, "an urgency without its reason", &self.text)?;
        judge_urgency(self.is_urgent(), truth, &self.text)
    }

    fn judge_worst_for_clients(&self, truth: &Truth) -> Result<(), Fault> {
        let says_it = self.claims.iter().any(|claim| match claim {
            Claim::ClientsPaused | Claim::ClientsReachNothing => true,
            Claim::ClientsBlocked(names) => {
                let mut blocked = truth.blocked_user_pools();
                let is_own_first = names.first().is_some_and(|name| name.starts_with('.'));
                names.is_empty()
                    || (!is_own_first && blocked.all(|pool| names.iter().any(|it| it == pool)))
            }
            _ => false,
        });
        let is_worst = says_it || !(truth.is_paused || truth.are_users_blocked());
        ensure(is_worst, "Clients hides the worst", &self.text)
    }

    fn judge_worst_for_data(&self, truth: &Truth) -> Result<(), Fault> {
        let says_stranded = self
            .claims
            .iter()
            .any(|it| matches!(it, Claim::Stranded { .. }));
        let is_stranded = truth.user_data().any(|it| it.stranded > 0);
        ensure(
            says_stranded || !is_stranded,
            "Data hides stranded data",
            &self.text,
        )?;
        let spare = |it: &PoolTruth| it.left.checked_sub(it.pool.needed);
        let degraded = truth.user_data().filter(|it| !it.fates.is_empty());
        let Some(least) = degraded.map(spare).min() else {
            return Ok(());
        };
        let is_worst = self.claims.iter().all(|claim| match claim {
            Claim::Margin { pool, .. } => truth
                .pool(pool)
                .is_some_and(|it| it.pool.content == Content::UserData && spare(it) == least),
            _ => true,
        });
        ensure(
            is_worst,
            "Data names another pool than the worst of the users",
            &self.text,
        )
    }
}

pub(super) fn judge_urgency(says_now: bool, truth: &Truth, quote: &str) -> Result<(), Fault> {
    let kind = match truth.is_urgent() {
        Some(true) if !says_now => "false comfort",
        Some(false) if says_now => "false alarm",
        _ => return Ok(()),
    };
    Err(Fault::new(&format!("{kind} ({:?})", truth.sight), quote))
}
