//! Asks how the cluster is built, and parses the answers of Ceph 14.2 to 20.2.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};
use serde::Deserialize;
use serde_json::Value;

use super::answer::{parse_df, parse_health, parse_json, parse_places};
use super::evidence::answer::{parse_crush_map, parse_groups, parse_osd_map};
use super::evidence::osds::parse_space;
use super::{Error, Question, Reply, Session, parse};
use crate::facts::{Closure, SurveyGap};
use crate::facts::{Part, Rank, Survey};

/// The time limit for all questions in a pass. It is short, because mails wait for the answers.
pub(crate) const TIME_LIMIT: Duration = Duration::from_secs(12);

/// Asks all questions within `limit`.
///
/// # Errors
/// The monitors did not give the status or the maps. Other errors are in [`Survey::errors`].
pub(crate) fn ask(session: &Session, limit: Duration) -> anyhow::Result<Survey> {
    let deadline = Instant::now() + limit;
    let status = session.ask(&Question::to_monitors("status"), limit);
    let health = parse(&status, parse_health)?;
    if let Some(excess) = health.too_many_checks {
        anyhow::bail!("{excess}");
    }
    let to_monitors = [
        "osd dump",
        "osd crush dump",
        "df",
        "node ls",
        "quorum_status",
        "mgr dump",
        "fs dump",
    ];
    let mut questions = Vec::from(to_monitors.map(Question::to_monitors));
    if !health.is_stale {
        questions.extend([groups_question(), Question::to_manager("osd df")]);
    }
    let left = deadline.saturating_duration_since(Instant::now());
    let mut replies = Replies {
        rest: session.ask_all(&questions, left).into_iter(),
        errors: BTreeMap::new(),
    };
    let mut incarnations = parse(&status, |it| Ok(find_incarnations(Part::Gateways, it)))?;
    let mut note = |part, printed: &[u8]| incarnations.extend(find_incarnations(part, printed));
    let mut monitor_sites = BTreeMap::new();
    Ok(Survey {
        health,
        flags: parse(&status, super::answer::parse_status)
            .map(|it| it.maintenance.flags)
            .unwrap_or_default(),
        osd_map: replies.next(parse_osd_map)?,
        crush_map: replies.next(parse_crush_map)?,
        pool_bytes: replies.next(parse_df).unwrap_or_default().pool_bytes,
        places: replies.next_of(Part::Machines, parse_places),
        monitors: replies.next_of(Part::Monitors, |printed| {
            note(Part::Monitors, printed);
            monitor_sites = parse_monitors(printed)?;
            Ok(monitor_sites.keys().cloned().collect())
        }),
        managers: replies.next_of(Part::Managers, |printed| {
            note(Part::Managers, printed);
            parse_managers(printed)
        }),
        ranks: replies.next_of(Part::MetadataServers, |printed| {
            note(Part::MetadataServers, printed);
            parse_file_systems(printed)
        }),
        groups: replies.next_of(Part::Placement, |printed| {
            parse_groups(printed)?.context("the manager has just started, and has no figures yet")
        }),
        osd_space: replies.next_of(Part::Room, parse_space),
        monitor_sites,
        incarnations,
        errors: replies.errors,
        ..Survey::default()
    })
}

/// The replies in the order of the questions.
struct Replies {
    rest: std::vec::IntoIter<Result<Reply, Error>>,
    errors: BTreeMap<Part, SurveyGap>,
}

impl Replies {
    fn next<T>(&mut self, parser: impl FnOnce(&[u8]) -> anyhow::Result<T>) -> anyhow::Result<T> {
        // Only the questions to the manager are ever left out.
        let reply = self.rest.next();
        let reply = reply.ok_or_else(|| anyhow!("no manager has current figures"))?;
        parse(&reply, parser)
    }

    fn next_of<T>(
        &mut self,
        part: Part,
        parser: impl FnOnce(&[u8]) -> anyhow::Result<T>,
    ) -> Option<T> {
        let parsed = self.next(parser);
        parsed
            .map_err(|error| SurveyGap::Failed(format!("{error:#}")))
            .map_err(|gap| self.errors.insert(part, gap))
            .ok()
    }
}

/// Returns the entries for [`Survey::incarnations`] in the answer about a part. Gateways are in the
/// answer to `status`.
fn find_incarnations(part: Part, printed: &[u8]) -> BTreeSet<(Part, u64)> {
    let paths: &[&str] = match part {
        Part::Monitors => &["election_epoch"],
        Part::Managers => &["active_gid", "standbys/*/gid"],
        Part::MetadataServers => &["standbys/*/gid", "filesystems/*/mdsmap/info/*/gid"],
        _ => &["servicemap/services/*/daemons/*/gid"],
    };
    // The parser of the part reports an answer that is no JSON.
    let answer: Value = parse_json(printed).unwrap_or_default();
    let found = paths.iter().flat_map(|path| {
        path.split('/').fold(vec![&answer], |values, key| {
            values.into_iter().flat_map(|it| below(it, key)).collect()
        })
    });
    // For some seconds after their start, Ceph lists its own OSDs in the service map, with gid 0.
    let numbers = found.filter_map(Value::as_u64).filter(|it| *it != 0);
    numbers.map(|it| (part, it)).collect()
}

/// The key `*` stands for all entries.
fn below<'a>(value: &'a Value, key: &str) -> Vec<&'a Value> {
    match (value, key) {
        (Value::Array(items), "*") => items.iter().collect(),
        (Value::Object(entries), "*") => entries.values().collect(),
        _ => value.get(key).into_iter().collect(),
    }
}

#[derive(Deserialize)]
struct Named {
    name: String,
}

/// Parses the output of `ceph quorum_status`. Returns all monitors, see [`Survey::monitor_sites`].
pub fn parse_monitors(
    printed: &[u8],
) -> anyhow::Result<BTreeMap<String, BTreeMap<String, String>>> {
    #[derive(Deserialize)]
    struct Answer {
        monmap: Map,
    }
    #[derive(Deserialize)]
    struct Map {
        mons: Vec<Monitor>,
    }
    #[derive(Deserialize)]
    struct Monitor {
        name: String,
        /// Text such as `{datacenter=east,rack=r1}`. Ceph 14 has none.
        #[serde(default)]
        crush_location: Value,
    }
    let Answer { monmap } = parse_json(printed)?;
    let monitors = monmap.mons.into_iter().map(|monitor| {
        let location = monitor.crush_location.as_str().unwrap_or_default();
        let pairs = location.trim_matches(['{', '}']).split(',');
        let pairs = pairs.filter_map(|it| it.split_once('='));
        let sites = pairs.map(|(kind, name)| (kind.trim().to_owned(), name.trim().to_owned()));
        (monitor.name, sites.collect())
    });
    Ok(monitors.collect())
}

/// Parses the output of `ceph mgr dump`. Returns the managers that run.
pub fn parse_managers(printed: &[u8]) -> anyhow::Result<BTreeSet<String>> {
    #[derive(Deserialize)]
    struct Answer {
        active_name: String,
        standbys: Vec<Named>,
    }
    let answer: Answer = parse_json(printed)?;
    let standbys = answer.standbys.into_iter().map(|it| it.name);
    let all = standbys.chain([answer.active_name]);
    Ok(all.filter(|name| !name.is_empty()).collect())
}

/// Parses the output of `ceph fs dump`.
pub fn parse_file_systems(printed: &[u8]) -> anyhow::Result<Vec<Rank>> {
    Ok(parse_ranks_and_closures(printed)?.0)
}

pub(super) fn parse_ranks_and_closures(
    printed: &[u8],
) -> anyhow::Result<(Vec<Rank>, BTreeMap<String, Closure>)> {
    #[derive(Deserialize)]
    struct Answer {
        standbys: Vec<MetadataServer>,
        filesystems: Vec<FileSystem>,
    }
    #[derive(Deserialize)]
    struct FileSystem {
        id: i64,
        mdsmap: Map,
    }
    #[derive(Deserialize)]
    struct Map {
        fs_name: String,
        #[serde(default)]
        flags: u64,
        max_mds: Option<u64>,
        /// The ranks that the file system needs.
        r#in: Vec<i64>,
        info: BTreeMap<String, MetadataServer>,
    }
    // `CEPH_MDSMAP_NOT_JOINABLE` and `CEPH_MDSMAP_REFUSE_STANDBY_FOR_ANOTHER_FS`.
    const NOT_JOINABLE: u64 = 1;
    const ONLY_OWN_STANDBYS: u64 = 1 << 7;
    let mut answer: Answer = parse_json(printed)?;
    answer.standbys.retain(MetadataServer::is_alive);
    let (mut ranks, mut closures) = (Vec::new(), BTreeMap::new());
    for FileSystem { id, mdsmap } in &answer.filesystems {
        if mdsmap.max_mds == Some(0) {
            closures.insert(mdsmap.fs_name.clone(), Closure::Down);
        } else if mdsmap.flags & NOT_JOINABLE != 0 {
            closures.insert(mdsmap.fs_name.clone(), Closure::NotJoinable);
        }
        let may_join = |it: &&MetadataServer| {
            let is_of_another = it.join_fscid.is_some_and(|own| own >= 0 && own != *id);
            mdsmap.flags & NOT_JOINABLE == 0
                && !(is_of_another && mdsmap.flags & ONLY_OWN_STANDBYS != 0)
        };
        let follows = |it: &MetadataServer| it.state == "up:standby-replay";
        let daemons = mdsmap.info.values();
        let daemons: BTreeMap<_, _> = daemons.map(|it| ((it.rank, follows(it)), it)).collect();
        ranks.extend(mdsmap.r#in.iter().map(|rank| {
            let [daemon, follower] = [false, true].map(|is| daemons.get(&(*rank, is)));
            Rank {
                file_system: mdsmap.fs_name.clone(),
                daemon: daemon.map(|it| it.name.clone()),
                is_active: daemon.is_some_and(|it| it.state == "up:active" && it.is_alive()),
                follower: follower
                    .filter(|it| it.is_alive())
                    .map(|it| it.name.clone()),
                standbys: answer
                    .standbys
                    .iter()
                    .filter(may_join)
                    .map(|it| it.name.clone())
                    .collect(),
            }
        }));
    }
    Ok((ranks, closures))
}

#[derive(Deserialize)]
struct MetadataServer {
    name: String,
    rank: i64,
    state: String,
    laggy_since: Option<String>,
    /// The file system that it prefers, or -1.
    join_fscid: Option<i64>,
}

impl MetadataServer {
    /// A dead one keeps its state until another takes its place.
    fn is_alive(&self) -> bool {
        self.laggy_since.is_none()
    }
}

pub(super) fn groups_question() -> Question {
    Question::to_manager("pg dump").with("dumpcontents", ["pgs_brief"])
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::json;

    use super::*;

    #[test]
    fn monitor_says_in_which_sites_it_is() {
        let mons = json!([
            {"name": "a", "crush_location": "{datacenter=east,rack=r1}"},
            {"name": "b", "crush_location": "{}"},
            {"name": "c"},
        ]);
        let answer = json!({"monmap": {"mons": mons}}).to_string();
        assert_eq!(
            json!(parse_monitors(answer.as_bytes()).unwrap()),
            json!({"a": {"datacenter": "east", "rack": "r1"}, "b": {}, "c": {}})
        );
    }

    #[test]
    fn incarnations_are_found_in_each_answer() {
        let [one, two] = [1, 2].map(|gid| json!({"gid": gid}));
        let daemons = json!({"summary": "", "a": one, "b": two});
        for (part, answer, expected) in [
            (Part::Monitors, json!({"election_epoch": 8}), &[8][..]),
            (
                Part::Managers,
                json!({"active_gid": 1, "standbys": [two]}),
                &[1, 2],
            ),
            (
                Part::MetadataServers,
                json!({"standbys": [one], "filesystems": [{"mdsmap": {"info": {"gid_2": two}}}]}),
                &[1, 2],
            ),
            (
                Part::Gateways,
                json!({"servicemap": {"services": {
                    "rgw": {"daemons": daemons}, "osd": {"daemons": {"0": {"gid": 0}}},
                }}}),
                &[1, 2],
            ),
        ] {
            let found = find_incarnations(part, answer.to_string().as_bytes());
            assert_eq!(found, expected.iter().map(|it| (part, *it)).collect());
        }
    }

    #[test]
    fn only_metadata_servers_that_can_work_count() {
        let standby = |name: &str, of: i64| json!({"name": name, "rank": -1, "state": "up:standby", "join_fscid": of});
        let dead = json!({"name": "a", "rank": 0, "state": "up:active", "laggy_since": "2026-11-23T02:14:00"});
        for (flags, usable) in [(18, &["any", "other"][..]), (18 | 128, &["any"]), (19, &[])] {
            let map =
                json!({"fs_name": "home", "flags": flags, "in": [0], "info": {"gid_1": dead}});
            let answer = json!({
                "standbys": [standby("any", -1), standby("other", 2)],
                "filesystems": [{"id": 1, "mdsmap": map}],
            });
            let found = parse_file_systems(answer.to_string().as_bytes()).unwrap();
            assert!(!found[0].is_active);
            assert_eq!(found[0].standbys, usable, "{flags}");
        }
    }
}
