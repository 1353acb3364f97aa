//! The names by which a message chooses its variant, such as `[Now]` in `urgent`. They are the names
//! of enum variants. Administrators' own catalogs use them, so a variant that is renamed must keep
//! its name with `#[strum(serialize)]`. A test of the catalogs fails otherwise.

use crate::crush::placement::Outlook;
use crate::facts::{Application, Closure, DiskRole, HealthSeverity, StartFailure, Stop};
use crate::monitor::assessment::impact::{ClientAccess, DataRedundancy};
use crate::monitor::diagnosis::symptoms::Sign;
use crate::monitor::effect::{Effect, Restriction};
use crate::monitor::harm::{HarmLevel, Urgency};
use crate::triage::action::{ExitCase, StartCase};
use crate::triage::causes::Shortfall;
use crate::triage::silences::ProblemLabel;

pub(crate) trait Selector {
    fn selector(self) -> &'static str;
}

impl Selector for bool {
    fn selector(self) -> &'static str {
        if self { "true" } else { "false" }
    }
}

macro_rules! selectors {
    ($($name:ty),*) => {
        $(impl Selector for $name {
            fn selector(self) -> &'static str {
                self.into()
            }
        })*
    };
}

selectors!(
    Application,
    ClientAccess,
    Closure,
    DataRedundancy,
    DiskRole,
    Effect,
    ExitCase,
    HarmLevel,
    HealthSeverity,
    Outlook,
    ProblemLabel,
    Restriction,
    Shortfall,
    Sign,
    StartCase,
    StartFailure,
    Stop,
    Urgency
);
