//! Shifts stored times when the clock has jumped.

use jiff::{SignedDuration, Timestamp};

/// A jump of the clock, after which it shows `now`.
#[derive(Clone, Copy)]
pub(crate) struct ClockJump {
    pub by: SignedDuration,
    pub now: Timestamp,
    /// The end of a gap in the time of day, and how much of it this jump takes back. The clock that recorded
    /// earlier times was right by this much.
    pub undone: Option<(Timestamp, SignedDuration)>,
}

impl ClockJump {
    /// Returns the shift for what was recorded at this time.
    fn offset(self, recorded: Timestamp) -> SignedDuration {
        match self.undone {
            Some((end, length)) if recorded < end => self.by + length,
            _ => self.by,
        }
    }

    /// Shifts times at which something is to happen.
    pub(crate) fn shift_planned<'a>(self, times: impl IntoIterator<Item = &'a mut Timestamp>) {
        for time in times {
            *time = time.saturating_add(self.offset(*time)).unwrap_or(*time);
        }
    }

    /// Shifts times at which something has happened. None of them can be in the future.
    pub(crate) fn shift_past<'a>(self, times: impl IntoIterator<Item = &'a mut Timestamp>) {
        for time in times {
            self.shift_planned([&mut *time]);
            *time = self.now.min(*time);
        }
    }
}
