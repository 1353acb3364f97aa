//! Spoils one mail of a played story, to test that the judges notice.

/// Times are in the unit of the simulation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Tampering {
    Drop,
    Delay(i64),
    /// A copy arrives this much later.
    Duplicate(i64),
    CalmDown,
}

pub(crate) trait Received: Clone {
    fn arrival(&self) -> i64;

    /// Returns a mail with the same words that arrives at this time.
    fn arriving_at(&self, time: i64) -> Self;

    /// Returns a mail that makes things look better, or `None` if this one alarms nobody.
    fn calmed_down(&self) -> Option<Self>;
}

impl Tampering {
    #[allow(
        dead_code,
        reason = "the sample in the integration tests does not use it"
    )]
    pub(crate) fn all(delay: i64) -> [Self; 4] {
        [
            Self::Drop,
            Self::Delay(delay),
            Self::Duplicate(1),
            Self::CalmDown,
        ]
    }

    /// Returns all mails in the order of arrival, or `None` if the mail at `place` is already calm.
    pub(crate) fn apply<M: Received>(self, mails: &[M], place: usize) -> Option<Vec<M>> {
        let mail = &mails[place];
        let later = |by| mail.arriving_at(mail.arrival() + by);
        let instead = match self {
            Tampering::Drop => vec![],
            Tampering::Delay(by) => vec![later(by)],
            Tampering::Duplicate(after) => vec![mail.clone(), later(after)],
            Tampering::CalmDown => vec![mail.calmed_down()?],
        };
        let mut all = [&mails[..place], &instead, &mails[place + 1..]].concat();
        all.sort_by_key(M::arrival);
        Some(all)
    }
}

/// Counts the tampered mails, and keeps those that the judges have missed.
#[derive(Default)]
pub(crate) struct Tally {
    tried: usize,
    missed: Vec<String>,
}

impl Tally {
    pub(crate) fn count(&mut self, is_found: bool, mail: String) {
        self.tried += 1;
        self.missed.extend((!is_found).then_some(mail));
    }

    #[track_caller]
    pub(crate) fn assert_all_found(&self, at_least: usize) {
        let Tally { tried, missed } = self;
        println!("found {} of {tried} tampered mails", tried - missed.len());
        assert!(missed.is_empty(), "missed:\n{}", missed.join("\n"));
        assert!(*tried >= at_least, "only {tried} mails were tampered with");
    }
}
