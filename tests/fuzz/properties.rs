//! Assertions that hold for any input, shared by the fuzz targets. libFuzzer reports a panic.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock, OnceLock};
use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use lettre::Address;
use lettre::message::Mailbox;

use petanotify::config::{Checks, HealthRules, HealthScope, Hold, Language, Notify, Recipient};
use petanotify::facts::{
    Disks, DownOsd, Health, HealthCheck, HealthSeverity, Iscsi, Membership, NodeDownReason, OsdId,
    OsdTree, Presence, Usage,
};
use petanotify::i18n::Catalog;
use petanotify::mail::{Composer, MailSource, Notification, SenderSettings};
use petanotify::monitor::Category;
use petanotify::monitor::evaluation::Observations;
use petanotify::monitor::problems::entity::Entity;
use petanotify::monitor::problems::detail::ProblemDetail;
use petanotify::notify::queue::QueuedMail;
use petanotify::playback::{Attempt, PlayedPass};
use petanotify::report::metrics::{self, Counters};
use petanotify::state::{self, LastPass, State};
use petanotify::wording::summary::summarize_check;

/// A file system in memory, so that a sync costs nothing.
pub const MEMORY: &str = "/dev/shm";

/// Returns the time of the first pass.
pub fn now() -> Timestamp {
    Timestamp::from_second(1_795_402_440).expect("a time of 2026")
}

pub fn minutes_later(minutes: i64) -> Timestamp {
    Timestamp::from_second(now().as_second() + minutes * 60).expect("a time of this century")
}

/// Returns a recipient of all mails.
pub fn recipient() -> Recipient {
    Recipient::with_all_checks("ops@example.org".parse().expect("an address"))
}

static WORDS: LazyLock<Arc<Catalog>> =
    LazyLock::new(|| Arc::new(Catalog::builtin(Language::English)));

pub fn sender(from: Mailbox) -> SenderSettings {
    SenderSettings {
        from,
        zone: TimeZone::UTC,
        node: "node1".to_owned(),
        html: true,
        link: None,
        standby_for: None,
        config_file: None,
        is_misconfigured: false,
        is_without_login: false,
        is_on_petasan: true,
        catalog: Arc::clone(&WORDS),
    }
}

pub fn any_sender() -> SenderSettings {
    sender("PetaSAN <storage@example.org>".parse().expect("a mailbox"))
}

/// Returns all checks with their usual limits.
pub fn checks() -> Checks {
    Checks {
        osds: Some(Hold {
            passes: 2,
            ..Hold::default()
        }),
        health: Some(HealthRules {
            scope: HealthScope {
                level: HealthSeverity::Warning,
                report: BTreeSet::new(),
                ignore: BTreeSet::new(),
            },
            hold: Hold::default(),
        }),
        ..Checks::default()
    }
}

/// Returns settings with which reminders and failed checks are reported soon.
pub fn notify() -> Notify {
    Notify {
        remind_every: Some(Duration::from_secs(3600)),
        blind_after: Duration::from_secs(60),
        ..Notify::default()
    }
}

/// Runs a pass that evaluates the checks, composes the mails and saves the state, but sends
/// nothing.
pub fn pass(mut state: State, observed: Observations, now: Timestamp) -> State {
    PlayedPass::new(&checks(), &notify(), &[recipient()], now).evaluate(&mut state, observed);
    for part in Category::all() {
        assert_one_line(&summarize_check(&WORDS, &state.cluster, part));
    }
    state.last_pass = Some(LastPass {
        started: now,
        duration_ms: 700,
        complete: state.queue.is_empty(),
        obstacles: Default::default(),
        unsendable: None,
        dropped_mails: 0,
    });
    check_mails(&state, &any_sender(), now);
    check_metrics(&state);
    assert_survives(&state);
    state
}

/// Queues the mails that each recipient must get, without regard to quiet hours.
pub fn settle(state: &mut State, recipients: &[Recipient], now: Timestamp) {
    let (checks, notify) = (checks(), notify());
    let pass = PlayedPass {
        quiet_until: &|_, _| None,
        ..PlayedPass::new(&checks, &notify, recipients, now)
    };
    pass.plan(state);
}

/// Delivers all queued mails, also those that are not due, and asserts that no further mail
/// follows.
pub fn deliver(state: &mut State, now: Timestamp) {
    let (checks, notify, recipients) = (checks(), notify(), [recipient()]);
    let pass = PlayedPass::new(&checks, &notify, &recipients, now);
    let queue: Vec<QueuedMail> = state.queue.iter().cloned().collect();
    for mail in queue {
        let sent = pass.prepare(state, &mail);
        pass.finish(state, &mail, sent, Attempt::Accepted);
    }
    pass.plan(state);
    assert!(state.queue.is_empty(), "told again: {:?}", state.queue);
    assert_survives(state);
}

/// Asserts that each metric is a number, and that the next pass can read the totals.
fn check_metrics(state: &State) {
    let carried = Counters {
        sent: 7,
        ..Counters::default()
    };
    let pass = state
        .last_pass
        .as_ref()
        .expect("the pass that was just made");
    let page = metrics::render(state, pass, &carried, &petanotify::config::Labels::new());
    assert_eq!(Counters::read(&page), carried);
    for line in page.lines().filter(|line| !line.starts_with("# ")) {
        let value = line.rsplit_once(' ').map(|(_, value)| value.parse::<f64>());
        assert!(matches!(value, Some(Ok(_))), "{line}");
    }
}

/// Returns what a pass sees if neither Ceph nor Consul answers.
pub fn nothing_seen() -> Observations {
    let cause = || "timed out".to_owned();
    Observations {
        capacity: Some(Err(cause().into())),
        nodes: Some(Err(cause().into())),
        osds: Some(Err(cause().into())),
        health: Some(Err(cause().into())),
        ..Observations::default()
    }
}

/// Returns the problems of a part.
fn known(state: &State, part: Category) -> impl Iterator<Item = (&Entity, &ProblemDetail)> {
    let watch = state.cluster.topic(part.topic()).into_iter();
    let problems = watch.flat_map(|watch| &watch.problems);
    let problems = problems.filter(move |(thing, _)| thing.category() == part);
    problems.map(|(thing, problem)| (thing, &problem.detail))
}

/// Returns what a pass sees if all problems in the state are over.
pub fn all_up(state: &State) -> Observations {
    let nodes = known(state, Category::Nodes).map(|(node, _)| (node.key().0, Presence::Alive));
    let mut nodes: BTreeMap<String, Presence> = nodes.collect();
    nodes.insert("node1".to_owned(), Presence::Alive);
    let tree = OsdTree {
        up: known(state, Category::Osds)
            .filter_map(|(thing, _)| thing.osd())
            .collect(),
        ..OsdTree::default()
    };
    // A problem lasts until its own question is answered.
    let disks = known(state, Category::Health).filter_map(|(entity, _)| match entity {
        Entity::Disk(name) => Some((name.0.clone(), false)),
        _ => None,
    });
    Observations {
        disks: Some(Disks {
            failing: disks.collect(),
            ..Disks::default()
        }),
        iscsi: Some(Ok(Iscsi::default())),
        contacts: Some(BTreeMap::new()),
        ..observed(1, nodes, tree, Health::default())
    }
}

/// Returns what a pass sees if all problems last, more nodes and OSDs are down, and the storage is
/// nearly full.
pub fn more_down(state: &State) -> Observations {
    let gone = Presence::Down(NodeDownReason::Failed);
    let nodes = known(state, Category::Nodes).map(|(node, _)| (node.key().0, gone));
    let mut nodes: BTreeMap<String, Presence> = nodes.collect();
    nodes.insert("node1".to_owned(), Presence::Alive);
    nodes.insert(format!("node{}", nodes.len() + 1), gone);
    let mut down: BTreeMap<OsdId, DownOsd> = known(state, Category::Osds)
        .filter_map(|(thing, what)| Some((thing.osd()?, what.osd()?.clone())))
        .collect();
    let number = down.len();
    let osd = DownOsd {
        host: (number != 1).then(|| format!("node{number}")),
        status: "down".to_owned(),
        out: number == 0,
        stray: number == 1,
    };
    down.insert(OsdId(number as i64), osd);
    let mut health = Health::default();
    for (thing, what) in known(state, Category::Health) {
        if let (Entity::Health(code), ProblemDetail::Health(finding)) = (thing, what) {
            health.checks.insert(code.0.clone(), finding.check.clone());
        }
    }
    let check = HealthCheck {
        severity: HealthSeverity::Error,
        summary: "something".to_owned(),
    };
    health
        .checks
        .insert(format!("ERROR_{}", health.checks.len()), check);
    let tree = OsdTree {
        down,
        ..OsdTree::default()
    };
    observed(99, nodes, tree, health)
}

fn observed(
    used_bytes: u64,
    nodes: BTreeMap<String, Presence>,
    tree: OsdTree,
    health: Health,
) -> Observations {
    Observations {
        capacity: Some(Ok(Usage {
            used_bytes,
            total_bytes: 100,
            osds_up: 24,
            mgr_available: true,
        })),
        nodes: Some(Ok(Membership {
            nodes,
            unreadable: BTreeMap::new(),
            leaderless: None,
            servers: BTreeMap::new(),
        })),
        osds: Some(Ok(tree)),
        health: Some(Ok(health)),
        ..Observations::default()
    }
}

/// Saves the state as the program does, and asserts that loading returns what was saved.
pub fn assert_survives(state: &State) {
    let mut saved = state.clone();
    // The notes of the last load are only logged.
    saved.dropped.clear();
    saved.normalize();
    let mut again = saved.clone();
    again.normalize();
    assert_eq!(again, saved, "normalizing twice changed the state");
    let text = state::serialize(&saved).expect("every state can be written");
    let read = state::parse(&text).expect("what was written can be read");
    assert_eq!(read, saved, "saving and loading changed the state");
}

/// Asserts that all queued mails can be composed and are valid.
pub fn check_mails(state: &State, sender: &SenderSettings, now: Timestamp) {
    let source = MailSource {
        name: state.name.as_deref().unwrap_or("prod"),
        cluster: &state.cluster,
        log: &state.notified,
        now,
    };
    let mut composer = Composer::new(sender);
    for pending in &state.queue {
        let Some(notice) = Notification::new(source, pending) else {
            continue;
        };
        assert_one_line(&notice.subject(&sender.catalog));
        let to = pending.address().cloned().unwrap_or(recipient().address);
        let mail = composer
            .compose(&notice, &to)
            .expect("every mail can be composed");
        let is_ascii = to.user().is_ascii() && sender.from.email.user().is_ascii();
        check_mail(&mail.bytes, is_ascii);
    }
}

/// Asserts that there is no control character, which could forge a line of a log or a header.
pub fn assert_one_line(text: &str) {
    assert!(
        !text.chars().any(char::is_control),
        "not one line: {text:?}"
    );
}

/// Asserts that all lines end in CR LF (RFC 5321, section 2.3.8), and that the header has only
/// known fields, each once. It must be ASCII unless an address is not (RFC 6532, section 3.2).
pub fn check_mail(mail: &[u8], is_ascii: bool) {
    for (at, byte) in mail.iter().enumerate() {
        match byte {
            b'\r' => assert_eq!(mail.get(at + 1), Some(&b'\n'), "a bare CR at {at}"),
            b'\n' => assert!(at > 0 && mail[at - 1] == b'\r', "a bare LF at {at}"),
            _ => {}
        }
    }
    let header = header(mail);
    assert!(!is_ascii || header.is_ascii(), "the header is not ASCII");
    let names = header_names(header);
    let distinct: BTreeSet<&String> = names.iter().collect();
    assert_eq!(distinct.len(), names.len(), "a field twice: {names:?}");
    for name in &names {
        assert!(our_fields().contains(name), "a strange field: {name}");
    }
    for line in mail.split(|byte| *byte == b'\n') {
        // RFC 5321, section 4.5.3.1.6, allows 1000 bytes, including CR LF.
        assert!(line.len() <= 999, "a line of {} bytes", line.len());
    }
}

fn header(mail: &[u8]) -> &[u8] {
    let end = mail.windows(4).position(|four| four == b"\r\n\r\n");
    &mail[..end.expect("an empty line ends the header")]
}

fn header_names(header: &[u8]) -> Vec<String> {
    let header = String::from_utf8_lossy(header);
    let fields = header
        .split("\r\n")
        .filter(|line| !line.starts_with([' ', '\t']));
    fields
        .map(|line| {
            let (name, _) = line.split_once(": ").expect("every field has a name");
            name.to_ascii_lowercase()
        })
        .collect()
}

/// Asserts that a usual mail between these addresses can be composed.
pub fn check_usual_mail(from: Mailbox, to: Address) {
    check_mails(&usual_state(to), &sender(from), now());
}

/// Returns a state with a queued alert for this recipient.
fn usual_state(to: Address) -> State {
    let mut state = State::default();
    for _ in 0..2 {
        let seen = more_down(&State::default());
        state = pass(state, seen, now());
    }
    settle(&mut state, &[Recipient::with_all_checks(to)], now());
    assert!(!state.queue.is_empty());
    state
}

fn our_fields() -> &'static BTreeSet<String> {
    static FIELDS: OnceLock<BTreeSet<String>> = OnceLock::new();
    FIELDS.get_or_init(|| {
        let fields = [
            "from",
            "to",
            "subject",
            "date",
            "message-id",
            "references",
            "x-entity-ref-id",
            "in-reply-to",
            "x-auto-response-suppress",
            "x-mailer",
            "mime-version",
            "content-type",
            "content-transfer-encoding",
            "x-priority",
            "importance",
            "x-petanotify-delayed",
        ];
        fields.map(str::to_owned).into()
    })
}
