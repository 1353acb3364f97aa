//! Runs the real passes in this process, and records what phones and pagers get.

use std::collections::BTreeSet;
use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::sync::{Arc, Mutex};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use jiff::{SignedDuration, Timestamp};

use super::troubles::{Ceph, NODES, Trouble, World};
use crate::support::cluster::{Cluster, Run};
use crate::support::consul::{Request, read, respond};
use crate::support::socket::{Closed, Socket, listen};

/// The path of each webhook, its format, and further keys.
const RECIPIENTS: [(&str, &str, &str); 4] = [
    ("phone", "ntfy", "repeat = \"8m\""),
    ("second", "ntfy", "after = \"12m\""),
    ("pager", "pagerduty", ""),
    ("urgent-pager", "pagerduty", "severity = \"critical\""),
];
const ISCSI_DISKS: [&str; 2] = ["00001", "00002"];

#[derive(Debug, Clone)]
pub(super) struct Post {
    pub minute: i64,
    pub request: Request,
}

impl Post {
    pub(super) fn is_to(&self, name: &str) -> bool {
        self.request.path[1..] == *name
    }

    pub(super) fn text(&self) -> String {
        String::from_utf8_lossy(&self.request.body).into_owned()
    }

    pub(super) fn title(&self) -> String {
        self.request.headers["title"].clone()
    }

    pub(super) fn rings(&self) -> bool {
        self.request
            .headers
            .get("x-priority")
            .is_some_and(|it| it == "urgent")
    }

    /// Returns the key of the page, if this is such an event of a pager.
    pub(super) fn page(&self, action: &str) -> Option<String> {
        let event = self
            .request
            .path
            .ends_with("pager")
            .then(|| self.request.json())?;
        (event["event_action"] == action)
            .then(|| format!("{} {}", self.request.path, event["dedup_key"]))
    }
}

pub(super) fn pages(posts: &[Post], action: &str) -> BTreeSet<String> {
    posts.iter().filter_map(|it| it.page(action)).collect()
}

/// `None` once the site is gone.
type Inbox = Mutex<Option<Vec<Request>>>;

fn serve(mut socket: Socket, inbox: &Inbox) -> Result<(), Closed> {
    loop {
        let request = read(&mut socket, 0)?;
        if request.method == "POST" {
            inbox.lock().unwrap().as_mut().ok_or(Closed)?.push(request);
        }
        let body = br#"{"status": 1}"#;
        respond(&mut socket, 200, body, body.len())?;
    }
}

pub(super) struct Site {
    pub cluster: Cluster,
    ceph: Arc<Ceph>,
    address: SocketAddr,
    inbox: Arc<Inbox>,
}

impl Site {
    /// Returns a healthy cluster that petanotify has seen for some time.
    pub(super) fn new() -> Site {
        Site::with_keys("")
    }

    /// Each recipient also gets the `common` keys.
    pub(super) fn with_keys(common: &str) -> Site {
        let (ceph, inbox) = (
            Arc::new(Ceph::default()),
            Arc::new(Mutex::new(Some(Vec::new()))),
        );
        let is_closing = |it: &Inbox| it.lock().unwrap().is_none();
        let address = listen("127.0.0.1", &inbox, is_closing, |stream, it| {
            serve(Socket::new(stream), it)
        });
        let mut cluster = Cluster::with_simulated_ceph(ceph.clone());
        cluster.set("ha.mode", "\"off\"");
        cluster.set("notify.risks", "false");
        cluster.unset_section("smtp");
        cluster.recipients(&[]);
        cluster.file("key", &"k".repeat(32), 0o600);
        let mut site = Site {
            cluster,
            ceph,
            address,
            inbox,
        };
        for (path, format, keys) in RECIPIENTS {
            site.add_recipient(path, format, &format!("{keys}\n{common}"));
        }
        assert!(site.passes([0, 1, 30]).is_empty());
        site
    }

    pub(super) fn add_recipient(&mut self, path: &str, format: &str, keys: &str) {
        let url = format!("http://{}/{path}", self.address);
        self.cluster.recipient_from_toml(&format!(
            "webhook = \"{url}\"\nformat = \"{format}\"\nkey_file = \"key\"\n{keys}"
        ));
    }

    pub(super) fn change(&self, change: impl FnOnce(&mut World)) {
        change(&mut self.ceph.0.lock().unwrap());
    }

    pub(super) fn begin(&self, trouble: Trouble) {
        self.change(|it| it.troubles.push((trouble, self.cluster.now())));
    }

    pub(super) fn end(&self, trouble: Trouble) {
        self.change(|world| world.troubles.retain(|(it, _)| *it != trouble));
    }

    pub(super) fn run(&self, command: &str) -> Run {
        self.cluster.run(&command.split(' ').collect::<Vec<_>>())
    }

    fn set_clock(&self, time: Timestamp) {
        self.cluster
            .advance_time(time.duration_since(self.cluster.now()));
    }

    fn update_consul(&self, world: &World) {
        let (consul, has) = (&self.cluster.consul, |trouble| {
            world.troubles().any(|it| it == trouble)
        });
        consul.nodes(
            NODES,
            &(1..=NODES)
                .filter(|it| has(Trouble::Node(*it)))
                .collect::<Vec<_>>(),
        );
        for disk in ISCSI_DISKS {
            consul.put_base64(&format!("PetaSAN/Disks/{disk}"), &STANDARD.encode("disk"));
            for (path, node) in [(1, "node1"), (2, "node2")] {
                let key = format!("PetaSAN/Disks/{disk}/{path}");
                consul.delete(&key);
                consul.put_base64(&key, &STANDARD.encode(node));
                if !has(Trouble::Iscsi(disk)) {
                    consul.servers().give_lock(&key, node);
                }
            }
        }
    }

    /// Runs a pass in each of these minutes from now, and then lets one more minute go by.
    pub(super) fn passes(&self, minutes: impl IntoIterator<Item = i64>) -> Vec<Post> {
        self.change(|it| self.update_consul(it));
        let (begin, mut posts) = (self.cluster.now(), Vec::new());
        for minute in minutes {
            self.set_clock(begin + SignedDuration::from_mins(minute));
            self.change(|it| it.now = self.cluster.now());
            let run = self.cluster.check();
            assert!(matches!(run.code, Some(0 | 1)), "{}", run.stderr);
            let requests = self.inbox.lock().unwrap().replace(Vec::new()).unwrap();
            posts.extend(requests.into_iter().map(|request| Post { minute, request }));
        }
        self.cluster.advance_time(SignedDuration::from_mins(1));
        posts
    }

    /// Plays a story, and then sets the clock, the cluster and the state back.
    pub(super) fn try_out<T>(&self, story: impl FnOnce() -> T) -> T {
        let (now, world) = (self.cluster.now(), self.ceph.0.lock().unwrap().clone());
        let files = ["state.json", "state.json.bak"].map(|it| self.cluster.state_folder().join(it));
        let state = fs::read(&files[0]).unwrap();
        let result = story();
        for file in files {
            fs::write(file, &state).unwrap();
        }
        self.set_clock(now);
        self.change(|it| *it = world);
        result
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        *self.inbox.lock().unwrap() = None;
        let _ = TcpStream::connect(self.address);
    }
}
