//! Reads the answers "Urgent", "Clients" and "Data" as claims, and says when each is true.

use super::account::{Fault, ensure};
use super::story::Content;
use super::truth::{PoolTruth, Sight, Stop, Truth};
use super::world::Fate;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Urgency {
    No,
    Today,
    Now,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Claim {
    ClientsFine,
    /// Only Ceph's own pool may be blocked.
    ClientsServed,
    ClientsPaused,
    ClientsReadOnly,
    ClientsWaiting,
    FileSystemOffline,
    /// They may be blocked, but the warning about that is muted.
    ClientsMuted,
    ClientsReachNothing,
    /// With the names of the pools, if the answer has any.
    ClientsBlocked(Vec<String>),
    ClientsInDoubt,
    ClientsWereFine,
    ClientsWereHindered,
    ClientsUnknown,
    NoMonitor,
    /// An acknowledged outage has paused, and may go on.
    TooEarly,
    Complete,
    Missing {
        percent: Option<u64>,
    },
    Margin {
        pool: String,
        left: usize,
        outlook: String,
    },
    Stranded {
        pool: Option<String>,
        groups: Option<usize>,
    },
    WillRestore,
    Restoring,
    RestoringSome,
    NotRestoring,
    NotBegun,
    NoPlace {
        pool: Option<String>,
    },
    NoRoom,
    /// An estimate from sizes, which the world does not have.
    MayLackRoom,
    DataUnknown,
}

const OF_CLIENTS: [(&str, Claim); 18] = [
    ("too early to call it over", Claim::TooEarly),
    ("can read and write everything", Claim::ClientsFine),
    ("are served", Claim::ClientsServed),
    ("somebody has paused", Claim::ClientsPaused),
    ("cannot write to full pools", Claim::ClientsReadOnly),
    ("requests have waited for minutes", Claim::ClientsWaiting),
    ("file system (offline)", Claim::FileSystemOffline),
    ("file system (degraded)", Claim::FileSystemOffline),
    ("is muted or ignored", Claim::ClientsMuted),
    ("all data is out of reach", Claim::ClientsReachNothing),
    ("may not reach part of the data", Claim::ClientsInDoubt),
    ("when last checked, they could read", Claim::ClientsWereFine),
    (
        "when last checked, they could not",
        Claim::ClientsWereHindered,
    ),
    (
        "when last checked, their requests",
        Claim::ClientsWereHindered,
    ),
    ("unknown", Claim::ClientsUnknown),
    ("for some seconds", Claim::ClientsUnknown),
    ("Ceph cannot confirm", Claim::ClientsUnknown),
    ("no monitor of Ceph answers", Claim::NoMonitor),
];

const OF_DATA: [(&str, Claim); 10] = [
    ("all copies in this cluster are there", Claim::Complete),
    ("normally starts to restore", Claim::WillRestore),
    ("is restoring them", Claim::Restoring),
    ("is restoring the missing", Claim::Restoring),
    ("is restoring some", Claim::RestoringSome),
    ("does not restore", Claim::NotRestoring),
    ("has not begun", Claim::NotBegun),
    ("has no room", Claim::NoRoom),
    ("may have no room", Claim::MayLackRoom),
    ("unknown", Claim::DataUnknown),
];

fn after<'a>(text: &'a str, words: &str) -> Option<&'a str> {
    text.split_once(words).map(|(_, rest)| rest)
}

fn word_after(text: &str, words: &str) -> Option<String> {
    let word = after(text, words)?.split(' ').next()?;
    Some(word.trim_end_matches([',', ';', '.', ':']).to_owned())
}

fn word_before<'a>(text: &'a str, words: &str) -> Option<&'a str> {
    text.split_once(words)?.0.rsplit(' ').next()
}

fn phrases_in<const N: usize>(text: &str, table: [(&str, Claim); N]) -> Vec<Claim> {
    let found = table.into_iter().filter(|(words, _)| text.contains(words));
    found.map(|(_, claim)| claim).collect()
}

pub(super) fn read_clients(text: &str) -> Result<Vec<Claim>, Fault> {
    let mut claims = phrases_in(text, OF_CLIENTS);
    if let Some(rest) = after(text, "cannot reach part of the data") {
        let clause = rest.split(';').next().unwrap_or_default();
        let list = after(clause, " in pool").unwrap_or_default();
        let names = list
            .split([' ', ','])
            .skip(1)
            .filter(|word| !["", "and"].contains(word));
        claims.push(Claim::ClientsBlocked(names.map(str::to_owned).collect()));
    }
    ensure(!claims.is_empty(), "this test cannot read the answer", text)?;
    Ok(claims)
}

pub(super) fn read_data(text: &str) -> Result<Vec<Claim>, Fault> {
    let mut claims = phrases_in(text, OF_DATA);
    if ["are missing", "copies left", "chunks left"]
        .iter()
        .any(|it| text.contains(it))
    {
        let percent = if text.contains("ess than 1 %") {
            Some(0)
        } else {
            word_before(text, " % of the copies").and_then(|it| it.parse().ok())
        };
        claims.push(Claim::Missing { percent });
    }
    for sentence in text.split(". ") {
        if let Some((_, outlook)) = sentence
            .split_once(" left")
            .filter(|_| !sentence.contains("no place"))
            && let Some(pool) = word_after(sentence, "ool ")
            && let Some(left) = word_after(sentence, " has ").and_then(|it| it.parse().ok())
        {
            let outlook = outlook.to_owned();
            claims.push(Claim::Margin {
                pool,
                left,
                outlook,
            });
        }
    }
    if text.contains("only on OSDs that are down") || text.contains("no usable copy") {
        claims.push(Claim::Stranded {
            pool: word_after(text, "ome data of pool "),
            groups: word_before(text, " placement group").and_then(|it| it.parse().ok()),
        });
    }
    if text.contains("no place to restore") {
        let pool = word_after(text, "are left for pool ");
        claims.push(Claim::NoPlace { pool });
    }
    ensure(!claims.is_empty(), "this test cannot read the answer", text)?;
    Ok(claims)
}

/// Returns the urgency, and whether the answer gives a reason of its own.
pub(super) fn read_urgency(text: &str) -> Result<(Urgency, bool), Fault> {
    let (answer, reason) = text.split_once(". Reason: ").unwrap_or((text, ""));
    let urgency = match answer {
        "yes, now" => Urgency::Now,
        "not now, but today" | "what is new needs attention today" => Urgency::Today,
        "no" | "no, nobody has to get up" | "what is new can wait" | "this is over" => Urgency::No,
        _ => return Err(Fault::new("this test cannot read the answer", text)),
    };
    Ok((urgency, !reason.is_empty()))
}

fn failures(number: usize) -> String {
    match number {
        1 => "one more failure".to_owned(),
        _ => format!("{number} more failures"),
    }
}

impl Claim {
    /// Returns whether the claim is true. It need not be the whole truth.
    pub(super) fn holds(&self, truth: &Truth) -> bool {
        let is_unclear = truth.sight != Sight::Clear || truth.has_map_changed;
        let is_any = |fate| truth.fates().any(|it| it == fate);
        let of_users = || truth.user_data().flat_map(|it| &it.fates);
        let with_data = |name: &str| truth.pool(name).filter(|it| !it.pool.is_empty());
        match self {
            Claim::ClientsFine | Claim::ClientsServed => !truth.are_clients_hindered(),
            Claim::ClientsPaused => truth.is_paused,
            Claim::ClientsReadOnly => truth.is_full || truth.is_at_quota,
            Claim::ClientsWaiting => truth.is_hanging,
            Claim::FileSystemOffline => truth.is_file_system_offline,
            Claim::ClientsMuted => {
                truth.is_muted && (is_unclear || truth.pools.iter().any(PoolTruth::is_blocked))
            }
            Claim::ClientsReachNothing => truth.are_all_groups_blocked,
            Claim::ClientsBlocked(names) => {
                let is_blocked =
                    |name: &String| truth.pool(name).is_some_and(PoolTruth::is_blocked);
                truth.are_users_blocked() && names.iter().all(is_blocked)
            }
            Claim::ClientsInDoubt => truth.sight != Sight::Clear && !truth.osds_down.is_empty(),
            Claim::ClientsWereFine => is_unclear && !truth.were_users_blocked,
            Claim::ClientsWereHindered => is_unclear && truth.were_clients_hindered,
            Claim::ClientsUnknown | Claim::DataUnknown => is_unclear,
            // It only warns, and the other claims say what clients can do.
            Claim::TooEarly => true,
            Claim::NoMonitor => truth.sight == Sight::NoMonitor,
            Claim::Complete => truth
                .pools
                .iter()
                .all(|it| it.pool.is_empty() || it.fates.is_empty()),
            Claim::Missing { percent } => {
                truth.fates().next().is_some()
                    && percent.is_none_or(|it| it.abs_diff(truth.missing_percent) <= 1)
            }
            Claim::Margin {
                pool,
                left,
                outlook,
            } => with_data(pool).is_some_and(|it| {
                let spare = |least: usize| it.left.checked_sub(least);
                let expected = match (spare(it.pool.needed), spare(it.pool.min_size)) {
                    (None, _) => return false,
                    (Some(0), _) => "one more failure can lose data".to_owned(),
                    (Some(number), None) => format!("its data survives {}", failures(number)),
                    (_, Some(0)) => "one more failure can stop its clients".to_owned(),
                    (_, Some(number)) => format!("its clients can bear {}", failures(number)),
                };
                it.left == *left && outlook.contains(&expected)
            }),
            Claim::Stranded { pool, groups } => {
                let all: usize = truth.pools.iter().map(|it| it.stranded).sum();
                // A group that is down reports no objects, so nobody can tell that it is empty.
                all > 0
                    && groups.is_none_or(|number| number <= all)
                    && pool
                        .as_deref()
                        .is_none_or(|name| with_data(name).is_some_and(|it| it.stranded > 0))
            }
            // "Normally" leaves room for a limit that is in no map.
            Claim::WillRestore => of_users()
                .all(|it| matches!(it, Fate::Awaited | Fate::Restoring | Fate::TooManyOut)),
            Claim::Restoring => {
                is_any(Fate::Restoring) && of_users().all(|it| *it == Fate::Restoring)
            }
            Claim::RestoringSome => is_any(Fate::Restoring),
            Claim::NotRestoring => {
                truth.are_too_many_down
                    || truth
                        .fates()
                        .any(|it| !matches!(it, Fate::Awaited | Fate::Restoring))
            }
            Claim::NotBegun => truth.fates().any(|it| it != Fate::Restoring),
            Claim::NoPlace { pool: None } => is_any(Fate::NoPlace) || is_any(Fate::NoSource),
            Claim::NoPlace { pool: Some(name) } => truth.pool(name).is_some_and(|it| {
                it.fates
                    .iter()
                    .any(|fate| matches!(fate, Fate::NoPlace | Fate::NoSource))
            }),
            Claim::NoRoom => truth.lacks_room,
            Claim::MayLackRoom => !truth.osds_down.is_empty(),
        }
    }

    /// Returns whether the claim says this kind of stop, or one that includes it.
    pub(super) fn covers(&self, stop: Stop) -> bool {
        match self {
            Claim::ClientsPaused => stop != Stop::NoMonitor,
            Claim::ClientsReachNothing => !matches!(stop, Stop::NoMonitor | Stop::Paused),
            Claim::ClientsBlocked(_) | Claim::ClientsInDoubt | Claim::ClientsWereHindered => {
                matches!(stop, Stop::Blocked | Stop::Hanging)
            }
            Claim::ClientsReadOnly => stop == Stop::WritesRefused,
            Claim::ClientsWaiting => stop == Stop::Hanging,
            Claim::FileSystemOffline => stop == Stop::FileSystem,
            Claim::NoMonitor => stop == Stop::NoMonitor,
            _ => false,
        }
    }

    pub(super) fn reassures(&self) -> bool {
        use Claim::{ClientsFine, ClientsServed, Complete, Restoring, WillRestore};
        matches!(
            self,
            ClientsFine | ClientsServed | Complete | WillRestore | Restoring
        )
    }

    /// Returns the least urgency that agrees with the claim, and the most that it explains.
    pub(super) fn urgencies(&self, truth: &Truth) -> (Urgency, Urgency) {
        use Urgency::{No, Now, Today};
        let is_of_users = |name: &str| {
            truth
                .pool(name)
                .is_some_and(|it| it.pool.content == Content::UserData)
        };
        match self {
            Claim::ClientsPaused
            | Claim::ClientsReadOnly
            | Claim::ClientsWaiting
            | Claim::FileSystemOffline
            | Claim::ClientsReachNothing
            | Claim::ClientsBlocked(_)
            | Claim::ClientsInDoubt
            | Claim::ClientsWereHindered
            | Claim::NoMonitor => (Now, Now),
            Claim::Stranded {
                pool: Some(name), ..
            } if is_of_users(name) => (Now, Now),
            Claim::Stranded { .. } | Claim::ClientsMuted => (No, Now),
            Claim::Margin { pool, outlook, .. } if outlook.contains("lose data") => {
                (if is_of_users(pool) { Today } else { No }, Today)
            }
            Claim::NotRestoring
            | Claim::NotBegun
            | Claim::NoPlace { .. }
            | Claim::NoRoom
            | Claim::MayLackRoom
            | Claim::ClientsServed
            | Claim::ClientsUnknown
            | Claim::DataUnknown => (No, Today),
            Claim::ClientsFine
            | Claim::ClientsWereFine
            | Claim::TooEarly
            | Claim::Complete
            | Claim::Missing { .. }
            | Claim::Margin { .. }
            | Claim::WillRestore
            | Claim::Restoring
            | Claim::RestoringSome => (No, No),
        }
    }

    /// Returns the name of the variant.
    pub(super) fn name(&self) -> String {
        format!("{self:?}")
            .chars()
            .take_while(char::is_ascii_alphabetic)
            .collect()
    }
}
