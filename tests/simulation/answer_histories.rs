//! Random histories in which every answer, time and duration is compared with the truth.
//!
//! A [`Story`] happens to a [`world`] with real placement groups, and to petanotify itself. The
//! [`jury`] gets only the [`record`] of what happened and what users saw.
//!
//! Only the English text is judged: when it is written ([`answers`], [`times`]), and for as long as
//! a recipient believes it ([`reader`]). [`exceptions`] has all that may differ from the truth.
//! [`promises`], [`knowledge`] and [`news`] judge whether each mail comes that must come, and no
//! other.

mod account;
mod answers;
mod claims;
mod exceptions;
mod jury;
mod knowledge;
mod known_faults;
mod ledger;
mod listing;
mod moment;
mod news;
mod observer;
mod pauses;
mod product;
mod promises;
mod reader;
mod recipients;
mod record;
mod story;
mod tampered;
mod texts;
mod times;
mod truth;
mod world;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;

use self::account::Finding;
use self::known_faults::KnownFaults;
use self::story::{Minute, Story};
use super::seeds::run_costly_seeds;

/// The number of histories of each kind, unless `HISTORIES` is set in the environment.
const HISTORIES: u64 = 200;
const RESTLESS_HISTORIES: u64 = 100;

/// Each history counts as this many of the number in `HISTORIES`.
const COST: u64 = 50;

fn find_faults(story: &Story) -> BTreeMap<String, Finding> {
    let played = record::play(story);
    jury::judge(story, &played.passes, &played.mails).findings
}

/// Prints the shortest part of the story that still has this kind of fault, and its log.
fn print_shortened(story: &Story, kind: &str, end: Minute) {
    let find = |it: &Story| find_faults(it).remove(kind);
    let short = story.clone().shortened(end, |it| find(it).is_some());
    let log = find(&short).unwrap().log.join("\n");
    println!(
        "## {kind}\nSeed {}, shortened: {short}\n{log}\n",
        story.seed
    );
}

fn judge_histories(number: u64, draw: fn(u64) -> Story, known: KnownFaults) {
    let printed = Mutex::new(BTreeSet::new());
    run_costly_seeds(number, COST, |seed| {
        let story = draw(seed);
        let mut findings = find_faults(&story);
        for (kind, _) in known.iter().filter(|(_, seeds)| seeds.contains(&seed)) {
            if findings.remove(*kind).is_none() {
                return Err(vec![format!("a known fault is gone: {kind}")]);
            }
        }
        let Some(first) = findings.values().min_by_key(|it| it.minute) else {
            return Ok(());
        };
        for (kind, finding) in &findings {
            if printed.lock().unwrap().insert(kind.clone()) {
                print_shortened(&story, kind, finding.minute);
            }
        }
        let kinds: Vec<&str> = findings.keys().map(String::as_str).collect();
        Err([
            vec![story.to_string()],
            first.log.clone(),
            vec![kinds.join(" / ")],
        ]
        .concat())
    });
}

#[test]
fn answers_and_times_are_true_and_stay_true() {
    judge_histories(HISTORIES, Story::draw, known_faults::IN_HISTORIES);
}

#[test]
fn restless_cluster_leaves_no_recipient_misinformed() {
    judge_histories(
        RESTLESS_HISTORIES,
        Story::draw_restless,
        known_faults::IN_RESTLESS_HISTORIES,
    );
}

#[test]
fn rare_plain_stories_stay_true() {
    for seed in [229, 569] {
        let story = Story::draw_plain(seed);
        let findings = find_faults(&story);
        for (kind, finding) in &findings {
            print_shortened(&story, kind, finding.minute);
        }
        assert!(findings.is_empty(), "{seed}");
    }
}
