//! Says in words who is woken when, for `config check` and `test-mail --urgent`.

use crate::config::{CheckName, Recipient, Wake};
use crate::text::format_duration;

pub(crate) fn describe_duty(to: &Recipient) -> String {
    let first = to.after.map_or_else(
        || "at once".to_owned(),
        |it| format!("after {}", format_duration(it)),
    );
    let repeat = to.repeat.filter(|_| !to.is_pager());
    let repeat = repeat
        .map(|it| format!(", alerted again every {}", format_duration(it)))
        .unwrap_or_default();
    let need = match to.wake {
        Wake::Now => "it is urgent",
        Wake::Today => "it needs somebody now or today",
    };
    let checks: Vec<&str> = to.checks.iter().map(|it| it.as_str()).collect();
    let only =
        (checks.len() < CheckName::ALL.len()).then(|| format!("; only for {}", checks.join(", ")));
    format!(
        "woken {first}{repeat}, while {need} and nobody has acknowledged it{}",
        only.unwrap_or_default()
    )
}
