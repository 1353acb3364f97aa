//! Kills petanotify at moments spread evenly over a run, while new alerts arise. `PETANOTIFY_KILLS`
//! sets how often a pass is killed. The other tests here kill a tenth as often.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::chown;
use std::path::PathBuf;
use std::thread;
use std::time::{Duration, Instant};

use petanotify::monitor::Topic;
use petanotify::monitor::problems::topic_state::TopicState;
use petanotify::state::Clock;
use petanotify::state::file::StateStore;
use serde_json::Value;

use super::ledger::{Ledger, Note};
use super::number;
use crate::support::ceph::tree;
use crate::support::cluster::{Cluster, Run, chmod};
use crate::support::relay::{Fault, Stage};

/// How many clusters run in parallel. Half of the time, a pass only waits for the stand-ins.
const CLUSTERS: usize = 4;

/// [`CLUSTERS`] for the shorter tests.
const FEW: usize = 2;

const RECIPIENTS: usize = 30;

/// The OSDs that are down in each step. Each step causes one alert.
const STORY: [&[u32]; 9] = [
    &[0],
    &[0, 1],
    &[],
    &[2],
    &[],
    &[1],
    &[1, 3],
    &[0, 1, 3],
    &[],
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Plot {
    /// Kills passes.
    Passes,
    /// Kills passes while the state moves between its folder and the runtime folder, because its
    /// folder is read-only at times.
    TwoPlaces,
    /// Ends passes with SIGTERM, as systemd does.
    Asked,
    /// Kills `queue flush`.
    Flush,
}

#[derive(Default)]
struct Outcome {
    kills: usize,
    /// Runs that ended before they could be killed.
    late: usize,
    /// Kills before the first mail, between mails, and after the last.
    spread: [usize; 3],
    /// Kills while the state folder was read-only.
    away: usize,
    /// The longest time from the signal to the end.
    longest: Duration,
    mails: usize,
    repeats: usize,
    lost: Vec<String>,
    /// Other errors.
    wrong: Vec<String>,
}

impl Outcome {
    fn add(&mut self, other: Outcome) {
        self.kills += other.kills;
        self.late += other.late;
        self.away += other.away;
        self.longest = self.longest.max(other.longest);
        self.mails += other.mails;
        self.repeats += other.repeats;
        self.lost.extend(other.lost);
        self.wrong.extend(other.wrong);
        for (sum, more) in self.spread.iter_mut().zip(other.spread) {
            *sum += more;
        }
    }
}

/// What [`Campaign::take_stock`] finds after a run.
struct Stock {
    /// Set if the state contains the current step of the story.
    recorded: bool,
    arrived: usize,
    left: usize,
}

struct Campaign {
    plot: Plot,
    cluster: Cluster,
    recipients: Vec<String>,
    ledger: Ledger,
    outcome: Outcome,
    /// An index of [`STORY`], which starts again after its end.
    step: usize,
    /// The runtime folder, in [`Plot::TwoPlaces`].
    runtime: Option<PathBuf>,
    /// Set while the state folder is read-only.
    is_away: bool,
}

impl Campaign {
    fn new(plot: Plot) -> Self {
        let mut cluster = Cluster::new();
        let runtime = (plot == Plot::TwoPlaces).then(|| cluster.folder().join("run"));
        if let Some(runtime) = &runtime {
            fs::create_dir(runtime).unwrap();
            cluster.env("RUNTIME_DIRECTORY", runtime.to_str().unwrap());
            cluster.as_nobody();
            if rustix::process::geteuid().is_root() {
                for folder in [runtime, &cluster.state_folder()] {
                    chown(folder, Some(65534), Some(65534)).unwrap();
                }
            }
        }
        // The same OSDs fail again and again, and each time counts.
        cluster.set("notify.flapping.enabled", "false");
        let recipients = cluster.many_recipients(RECIPIENTS);
        let mut campaign = Self {
            plot,
            runtime,
            is_away: false,
            cluster,
            recipients,
            ledger: Ledger::default(),
            outcome: Outcome::default(),
            step: STORY.len() - 1,
        };
        campaign.show();
        campaign
    }

    fn down(&self) -> &'static [u32] {
        STORY[self.step % STORY.len()]
    }

    /// Makes Ceph report the current step of the story.
    fn show(&mut self) {
        let down = self.down();
        let osd = |id| (id, if down.contains(&id) { "down" } else { "up" });
        // One OSD of each host is always up, or else the mail would report the host.
        let hosts = [[osd(0), osd(1), osd(4)], [osd(2), osd(3), osd(5)]];
        self.cluster
            .ceph
            .osds(tree(&[("node1", &hosts[0]), ("node2", &hosts[1])]));
    }

    fn go_on(&mut self) {
        self.step += 1;
        self.show();
        self.advance_time(180);
    }

    /// Without this, petanotify would delay the all-clear and the fourth mail in two hours.
    fn advance_time(&self, minutes: i64) {
        if !self.is_away && self.cluster.state_file().exists() {
            let time = jiff::SignedDuration::from_mins(minutes);
            self.cluster.advance_time(time);
        }
    }

    /// Returns the median duration of a pass that sends an alert to all recipients.
    fn duration(&mut self) -> Duration {
        let mut durations: Vec<Duration> = (0..5)
            .map(|_| {
                self.go_on();
                let begin = Instant::now();
                let run = self.cluster.check();
                let duration = begin.elapsed();
                run.exits(0);
                assert!(self.take_stock(&run).recorded);
                duration
            })
            .collect();
        durations.sort();
        durations[durations.len() / 2]
    }

    /// Makes the state folder read-only, or writable again.
    fn protect(&mut self, away: bool) {
        self.is_away = away;
        let folder = self.cluster.state_folder();
        for name in self.cluster.state_names() {
            chmod(folder.join(name), if away { 0o400 } else { 0o600 });
        }
        chmod(folder, if away { 0o500 } else { 0o700 });
    }

    /// Prepares the next run, and returns its arguments.
    fn set_up(&mut self, shot: usize) -> &'static [&'static str] {
        match self.plot {
            Plot::Passes | Plot::Asked => &["check"],
            Plot::TwoPlaces => {
                // Three runs while the folder is writable, then three while it is read-only.
                if shot.is_multiple_of(3) {
                    self.protect(!self.is_away);
                }
                &["check"]
            }
            Plot::Flush => {
                self.go_on();
                let relay = &self.cluster.relay;
                relay.fault(Stage::Greeting, Fault::Drop);
                let mut run = self.cluster.check();
                if run.code == Some(0) {
                    // The first pass does not send the mail yet.
                    self.advance_time(4);
                    run = self.cluster.check();
                }
                run.exits(1);
                assert!(self.take_stock(&run).recorded);
                self.cluster.relay.heal();
                &["queue", "flush"]
            }
        }
    }

    /// Starts a run and kills it after this time. Returns false if it ended earlier.
    fn shoot(&mut self, shot: usize, moment: Duration) -> bool {
        let arguments = self.set_up(shot);
        let running = self.cluster.start(arguments);
        thread::sleep(moment);
        let asked = Instant::now();
        let run = match self.plot {
            Plot::Asked => running.terminate(),
            Plot::Passes | Plot::TwoPlaces | Plot::Flush => running.kill(),
        };
        // Mails that were sent before the kill may still arrive.
        let relay = &self.cluster.relay;
        relay.wait_for(|connections, _| connections.iter().all(|one| one.is_over));
        let stock = self.take_stock(&run);
        // After SIGTERM, a pass ends at once if there is nothing to save, and otherwise with this
        // line in the log.
        let is_hit = run.signal.is_some() || run.line_with(&["asked to end"]).is_some();
        if is_hit {
            self.outcome.longest = self.outcome.longest.max(asked.elapsed());
            self.outcome.kills += 1;
            self.outcome.away += usize::from(self.is_away);
            let phase = match (stock.arrived, stock.left) {
                (0, _) => 0,
                (_, 1..) => 1,
                (_, 0) => 2,
            };
            self.outcome.spread[phase] += 1;
        } else {
            self.outcome.late += 1;
            let codes: &[i32] = if self.is_away { &[74] } else { &[0] };
            if !codes.contains(&run.code.unwrap_or(-1)) {
                let wrong = format!("exit {:?}: {}", run.code, run.stderr);
                self.outcome.wrong.push(wrong);
            }
        }
        // A step that was not saved is repeated.
        if stock.recorded && self.plot != Plot::Flush {
            self.go_on();
        }
        is_hit
    }

    /// Checks the log, the mails that arrived and the state file.
    fn take_stock(&mut self, run: &Run) -> Stock {
        for line in run.stderr.lines() {
            for word in ["panicked", "is broken", "is damaged", "missing", "going on"] {
                if line.contains(word) {
                    self.outcome.wrong.push(line.to_owned());
                }
            }
        }
        let store = StateStore::new(self.cluster.state_file(), self.second_place());
        let clock = Clock {
            wall: jiff::Timestamp::now(),
            uptime_ms: 0,
        };
        let loaded = store.read(clock).unwrap();
        self.outcome.wrong.extend(loaded.problems);
        let watch = loaded.state.cluster.topic(Topic::Outage);
        let lasting: BTreeSet<String> = watch
            .into_iter()
            .flat_map(TopicState::active)
            .map(|(name, _)| name.to_string())
            .collect();
        let down: BTreeSet<String> = self.down().iter().map(|id| format!("osd.{id}")).collect();
        let recorded = lasting == down;
        let mails = self.cluster.relay.take_mails();
        for mail in &mails {
            let note = Note::of(mail);
            if note.is_end() && !down.is_empty() {
                let wrong = format!("told to be over too early: {}", note.subject);
                self.outcome.wrong.push(wrong);
            }
            self.ledger.receive(note);
        }
        if let Some(incident) = watch.and_then(|watch| watch.incident.as_ref())
            && recorded
        {
            self.ledger.owe(&incident.id, down);
        }
        Stock {
            recorded,
            arrived: mails.len(),
            left: loaded.state.queue.len(),
        }
    }

    /// Returns the path of the state file in the runtime folder, if there is one.
    fn second_place(&self) -> Option<PathBuf> {
        let runtime = self.runtime.as_ref()?;
        fs::read_dir(runtime)
            .unwrap()
            .map(|entry| {
                let path = entry.unwrap().path().display().to_string();
                // Only the lock may be left.
                let (file, _) = path.split_once(".json").unwrap();
                PathBuf::from(format!("{file}.json"))
            })
            .next()
    }

    /// Runs the rest of the story without kills. Then everything must have been reported.
    fn end(mut self) -> Outcome {
        if self.is_away {
            self.protect(false);
        }
        self.take_stock(self.cluster.check().exits(0));
        while !self.down().is_empty() {
            self.go_on();
            self.take_stock(self.cluster.check().exits(0));
        }
        self.advance_time(4);
        self.take_stock(self.cluster.check().exits(0));
        let mut outcome = self.outcome;
        outcome.mails = self.ledger.distinct();
        outcome.repeats = self.ledger.repeats();
        outcome.lost = self.ledger.lost(&self.recipients);
        let names = self.cluster.state_names();
        if names != Cluster::STATE_NAMES {
            outcome.wrong.push(format!("left behind: {names:?}"));
        }
        outcome
    }
}

/// Spreads kills evenly over the duration of a run.
struct Aim {
    duration: Duration,
    shot: usize,
}

impl Aim {
    fn new(duration: Duration) -> Self {
        Self { duration, shot: 0 }
    }

    /// Multiples of the golden ratio are spread evenly, however many there are. Some lie behind the
    /// expected end, because some runs take longer.
    fn fraction(&self) -> f64 {
        1.1 * (self.shot as f64 * 0.618_033_988_749_894_9).fract()
    }

    fn moment(&self) -> Duration {
        self.duration.mul_f64(self.fraction())
    }

    /// Adapts the expected duration to the load of this machine.
    fn learn(&mut self, was_hit: bool) {
        self.duration = match (was_hit, self.fraction()) {
            (false, ..0.9) => self.duration.mul_f64(0.95),
            (true, 1.0..) => self.duration.mul_f64(1.05),
            _ => self.duration,
        };
        self.shot += 1;
    }
}

fn campaign(plot: Plot, kills: usize) -> (Outcome, Duration) {
    let mut campaign = Campaign::new(plot);
    let mut aim = Aim::new(campaign.duration());
    while campaign.outcome.kills < kills {
        let is_hit = campaign.shoot(aim.shot, aim.moment());
        aim.learn(is_hit);
    }
    (campaign.end(), aim.duration)
}

/// Distributes the kills over some clusters, and asserts that nothing was lost.
fn carry_out(plot: Plot, kills: usize, clusters: usize) -> Outcome {
    let begin = Instant::now();
    let shares = (0..clusters).map(|cluster| (kills + cluster) / clusters);
    let mut all = Outcome::default();
    let mut passes = Vec::new();
    thread::scope(|scope| {
        let campaigns: Vec<_> = shares
            .map(|share| scope.spawn(move || campaign(plot, share)))
            .collect();
        for campaign in campaigns {
            let (outcome, duration) = campaign.join().unwrap();
            all.add(outcome);
            passes.push(duration.as_millis());
        }
    });
    println!(
        "kills {} ({plot:?}), lost {}, repeats {} of {} mails; before the first mail, between, after the last: {:?}; away \
         {}; {} runs were over too soon; a pass takes {passes:?} ms, {clusters} at a time, {} s in all",
        all.kills,
        all.lost.len(),
        all.repeats,
        all.mails,
        all.spread,
        all.away,
        all.late,
        begin.elapsed().as_secs()
    );
    assert!(all.lost.is_empty(), "lost: {:#?}", all.lost);
    assert!(all.wrong.is_empty(), "wrong: {:#?}", all.wrong);
    assert!(all.repeats <= all.kills, "a kill repeats one mail at most");
    // Otherwise no kill hit the part that matters.
    assert!(
        all.spread.iter().take(2).all(|phase| *phase > 0),
        "{:?}",
        all.spread
    );
    all
}

fn number_of_kills() -> usize {
    number("PETANOTIFY_KILLS", 100)
}

#[test]
fn kill_at_any_moment_loses_nothing() {
    carry_out(Plot::Passes, number_of_kills(), CLUSTERS);
}

#[test]
fn kill_while_the_fallback_state_is_used_or_moved_back_loses_nothing() {
    let all = carry_out(Plot::TwoPlaces, number_of_kills() / 10, FEW);
    assert!((1..all.kills).contains(&all.away), "{} away", all.away);
}

#[test]
fn terminated_run_repeats_no_mail() {
    let all = carry_out(Plot::Asked, number_of_kills() / 10, FEW);
    println!(
        "from SIGTERM to the end: {} ms at most",
        all.longest.as_millis()
    );
    assert_eq!(all.repeats, 0);
}

#[test]
fn kill_while_the_queue_is_flushed_loses_nothing() {
    carry_out(Plot::Flush, number_of_kills() / 10, FEW);
}

#[test]
fn kill_while_mails_are_dropped_drops_all_of_them_or_none() {
    let kills = number_of_kills() / 10;
    let mut cluster = Cluster::new();
    cluster.many_recipients(RECIPIENTS);
    cluster.relay.fault(Stage::Greeting, Fault::Drop);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster.check().exits(1);
    let ids = || -> BTreeSet<String> {
        let id = |mail: &Value| mail["id"].as_str().unwrap().to_owned();
        cluster.queue().iter().map(id).collect()
    };
    let names = cluster.state_names();
    let keep = |name: &String| fs::read(cluster.state_folder().join(name)).unwrap();
    let kept: Vec<(&String, Vec<u8>)> = names.iter().map(|name| (name, keep(name))).collect();
    let before = ids();
    let chosen: BTreeSet<String> = before.iter().step_by(2).cloned().collect();
    let left: BTreeSet<String> = before.difference(&chosen).cloned().collect();
    let mut arguments = vec!["queue", "drop"];
    arguments.extend(chosen.iter().map(String::as_str));

    let begin = Instant::now();
    cluster.run(&arguments).exits(0);
    let mut aim = Aim::new(begin.elapsed());
    let mut done = 0;
    let mut undone = 0;
    let mut late = 0;
    while done + undone < kills {
        for (name, content) in &kept {
            fs::write(cluster.state_folder().join(name), content).unwrap();
        }
        let running = cluster.start(&arguments);
        thread::sleep(aim.moment());
        let run = running.kill();
        let pending = ids();
        if run.signal.is_none() {
            late += 1;
            run.exits(0);
            assert_eq!(pending, left);
        } else if pending == left {
            done += 1;
        } else {
            assert_eq!(pending, before);
            undone += 1;
        }
        aim.learn(run.signal.is_some());
    }
    println!(
        "kills {} (Drop), lost 0; dropped in {done} of them; {late} runs were over too soon; each takes {} us",
        done + undone,
        aim.duration.as_micros()
    );
    cluster.relay.heal();
    let mails = cluster.pass(0);
    assert!(mails.len() == left.len() || mails.len() == before.len());
}
