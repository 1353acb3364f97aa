//! The states that release 1.12 has written, see `tests/fixtures/state/README.md`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::Read as _;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use flate2::read::DeflateDecoder;
use jiff::Timestamp;
use serde_json::{Value, json};

use super::schema::Schema;
use super::upgrade::values_lost_by_saving;
use crate::support::ceph::Status;
use crate::support::cluster::Cluster;
use crate::support::lab::recorded;

/// The fields and variants that no state of 1.12 can hold, because they are newer. An entry is the
/// type and the stored name, such as `Cluster.gateways` or `Severity::warning`. A type alone stands
/// for all its members.
const STORED_SINCE_1_12: &[&str] = &[
    "AckAdvice",
    "AckLimit",
    "AdminAction::acknowledge.until",
    "AdminAction::forget",
    "AdminAction::trust",
    "Backstop",
    "CertificateHistory.keys",
    "HarmSpell.was_stated",
    "CrashCount.of_down_osds",
    "KnownKey",
    "OsdUsage.lower_weight",
    "Problem.has_new_subject",
    "KnownMistake.has_returned",
    "KnownMistake.is_mended",
    "KnownMistake.line",
    "KnownMistake.told_at",
    "ShownKey",
    "EventKind::forgotten",
    "GatewayService.forgotten",
    "CalledService.is_behind_firewall",
    "CalledService.lacks_keepalived",
    "Cluster.ack_limits",
    "Cluster.recovery",
    "RecoveryWatch",
    "Stage",
    "WatchedGroup",
    "Cluster.s3_ingresses",
    "GatewayKind::rgw-ingress",
    "MissingDaemon.lacks_backend",
    "ServiceSpec.backend",
    "ServiceSpec.has_tls",
    "ServiceSpec.is_keepalive_only",
    "ServiceSpec.port",
    "ServiceSpec.virtual_ips",
    "EventKind::acknowledged.seconds",
    "EventKind::acknowledgement_expired",
    "Claims.has_silenced_harm",
    "Entry.is_provisional",
    "GatewayService.first_loss",
    "LastNotified.backstop",
    "LastNotified.updated",
    "Period.is_left_over",
    "Period.running_since",
    "Problem.earlier",
    "QueuedMail.ack_advice",
    "QueuedMail.is_released_early",
    "SendReason::called_again",
    "SendReason::blocked_anew",
    "SendReason::update",
    "SentMail.backstop",
    "SentMail.is_update",
];

/// The fields and variants that 1.12 reads but never writes, each with the reason.
const NOT_WRITTEN_BY_1_12: &[(&str, &str)] = &[
    (
        "ClientError.is_forbidden",
        "only Consul's errors set it, and only those of transports are stored",
    ),
    ("ClientEffect::none", "the default is left out"),
    ("DataEffect::none", "the default is left out"),
    ("GatewayKind::nfs", "it is stored as `rgw-nfs`"),
    ("Obstacle::other", "it stands for those of later releases"),
    ("Wake::now", "the default is left out"),
];

const FOLDER_PREFIX: &str = "ea9c0d56-";
const CONSUL_KEY: &str = "petanotify/state";

struct Fixture {
    /// The folder and the file.
    name: String,
    document: Vec<u8>,
    /// The document in base64, compressed as in Consul. `None` for a state file.
    consul_value: Option<String>,
}

impl Fixture {
    fn all() -> Vec<Fixture> {
        let mut fixtures = Vec::new();
        let folders = names_in("").into_iter();
        for folder in folders.filter(|it| it.starts_with(FOLDER_PREFIX)) {
            let files = names_in(&folder).into_iter();
            fixtures.extend(files.map(|file| Fixture::read(format!("{folder}/{file}"))));
        }
        assert!(!fixtures.is_empty());
        fixtures
    }

    fn read(name: String) -> Fixture {
        let mut document = fs::read(recorded(&name)).unwrap();
        let consul_value = name.ends_with("/consul.json").then(|| {
            let mut keys: BTreeMap<String, String> = serde_json::from_slice(&document).unwrap();
            keys.remove(CONSUL_KEY).unwrap()
        });
        if let Some(value) = &consul_value {
            let packed = STANDARD.decode(value).unwrap();
            document.clear();
            let mut decoder = DeflateDecoder::new(packed.as_slice());
            decoder.read_to_end(&mut document).unwrap();
        }
        Fixture {
            name,
            document,
            consul_value,
        }
    }

    fn json(&self) -> Value {
        serde_json::from_slice(&self.document).unwrap()
    }

    /// Returns a node that has this state, at the time of the state's last pass.
    fn install(&self) -> Cluster {
        let mut node = Cluster::for_story();
        if let Some(started) = self.json()["last_pass"]["started"].as_str() {
            let then: Timestamp = started.parse().unwrap();
            node.advance_time(then.duration_since(node.now()));
        }
        match &self.consul_value {
            None => fs::write(node.state_file(), &self.document).unwrap(),
            Some(value) => {
                node.set("ha.mode", "\"consul\"");
                node.consul.put_base64(CONSUL_KEY, value);
                // `status` reads only the file, but `silence add` fetches the shared state.
                node.run(&["silence", "add", "--osd", "999", "--for", "1m"])
                    .exits(0);
            }
        }
        node
    }
}

fn names_in(folder: &str) -> BTreeSet<String> {
    let entries = fs::read_dir(recorded(folder)).unwrap();
    entries
        .map(|it| it.unwrap().file_name().into_string().unwrap())
        .collect()
}

/// Returns whether an entry of the lists above stands for the member with this path.
fn is_named_by(path: &str, entry: &str) -> bool {
    let found = path.rsplit_once(&format!("::{entry}"));
    found.is_some_and(|(_, rest)| rest.is_empty() || rest.starts_with(['.', ':']))
}

#[test]
fn states_of_1_12_hold_every_stored_field_and_variant() {
    let schema = Schema::from_source();
    let mut missing = schema.members();
    for fixture in Fixture::all() {
        missing = &missing - &schema.members_in(&fixture.json());
    }
    let unwritten = NOT_WRITTEN_BY_1_12.iter().map(|(entry, _)| entry);
    for entry in unwritten.chain(STORED_SINCE_1_12) {
        let before = missing.len();
        missing.retain(|path| !is_named_by(path, entry));
        assert!(
            missing.len() < before,
            "delete {entry} from its list: it is in a fixture, or no longer stored"
        );
    }
    assert!(
        missing.is_empty(),
        "no state of 1.12 holds {missing:#?}\nIf 1.12 writes them, add a fixture, see \
         tests/fixtures/state/README.md. If they are newer, extend `STORED_SINCE_1_12`."
    );
}

/// Some parts of a state are dropped without an error if they cannot be read.
#[test]
fn states_of_1_12_open_whole() {
    let losses = |fixture: Fixture| {
        let lost = values_lost_by_saving(&fixture.document).into_iter();
        lost.map(move |it| format!("{}: {it}", fixture.name))
    };
    let lost: Vec<String> = Fixture::all().into_iter().flat_map(losses).collect();
    assert!(lost.is_empty(), "{lost:#?}");
}

#[test]
fn status_and_queue_list_show_each_state_of_1_12() {
    let ids = |mails: &[Value]| mails.iter().map(|it| it["id"].clone()).collect::<Value>();
    for fixture in Fixture::all() {
        println!("{}", fixture.name);
        let (node, stored) = (fixture.install(), fixture.json());
        for command in [&["status"][..], &["queue", "list"]] {
            let run = node.run(command);
            assert_eq!(run.exits(0).stderr, "");
            assert_ne!(run.stdout, "");
        }
        assert_eq!(ids(&node.queue()), ids(stored["queue"].as_array().unwrap()));
        let status = node.run(&["status", "--json"]).exits(0).json();
        assert_eq!(
            status["last_pass"]["duration_ms"],
            stored["last_pass"]["duration_ms"]
        );
        let topics = stored["cluster"]["topics"].as_object().unwrap();
        assert_eq!(
            status["incidents"].as_array().unwrap().is_empty(),
            topics.values().all(|it| it["incident"].is_null())
        );
    }
}

#[test]
fn gateway_that_1_12_has_given_up_stays_so() {
    let node = Fixture::read(format!("{FOLDER_PREFIX}gateway-given-up/state.json")).install();
    let daemons = json!({"1": {"metadata": {"id": "s3", "hostname": "node1"}}});
    let services = json!({"services": {"rgw": {"daemons": daemons}}});
    let fsid = node.state()["identity"]["fsid"].take();
    let status = Status::healthy()
        .with("servicemap", services)
        .with("fsid", fsid);
    node.ceph.capacity(status.into());
    node.run_minutes(2);
    let expected = &node.state()["cluster"]["gateways"]["rgw"]["expected"];
    assert_eq!(*expected, json!([{"host": "node1", "id": "s3"}]));
}
