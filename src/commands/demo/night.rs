//! The cluster of the demo, and what happens to it.
//!
//! tests/integration/commands/demo.rs holds each sentence of the narration against the output.

use jiff::{SignedDuration, Timestamp};

use crate::config::Language;
use crate::facts::OsdId;
use crate::simulator::{FailureCause, Machine, Pool, SimulatedCluster};
use crate::transport::simulated::SimulatedServer;

/// 2026-11-23, 00:00 UTC.
const MIDNIGHT: Timestamp = Timestamp::constant(1_795_392_000, 0);

const FAILING_OSD: OsdId = OsdId(17);
/// The index of `node5`.
const FAILING_MACHINE: usize = 4;

/// The storage is this full at midnight, and has grown by this much each day.
const USED_PERCENT: f64 = 59.6;
const DAILY_GROWTH: f64 = 0.7;

/// The days before the night give the forecast its samples.
const DAYS_BEFORE: i64 = 14;

/// A text in English, German and Chinese.
#[derive(Debug, Clone, Copy)]
pub(super) struct Narration([&'static str; 3]);

impl Narration {
    pub(super) fn text(self, language: Language) -> &'static str {
        let [english, german, chinese] = self.0;
        match language {
            Language::English => english,
            Language::German => german,
            Language::Chinese => chinese,
        }
    }
}

/// What the scenes can change.
#[derive(Debug)]
pub(super) struct World {
    pub cluster: SimulatedCluster,
    pub mail_server: SimulatedServer,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Action {
    /// Changes the cluster or the mail server just before a pass.
    Change(fn(&mut World)),
    /// Runs `petanotify status` after a pass.
    Status,
    /// Runs `petanotify history` after a pass.
    History,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Scene {
    hour: i64,
    minute: i64,
    pub narration: Narration,
    pub action: Action,
}

impl Scene {
    pub(super) fn time(&self) -> Timestamp {
        MIDNIGHT + SignedDuration::from_mins(60 * self.hour + self.minute)
    }
}

pub(super) const INTRODUCTION: Narration = Narration([
    "One night of the cluster \"prod\": 5 nodes with 8 OSDs each. Only the cluster, the clock and \
     the mail server are simulated.",
    "Eine Nacht im Cluster „prod“: 5 Knoten mit je 8 OSDs. Nur der Cluster, die Uhr und der \
     Mailserver sind simuliert.",
    "集群“prod”的一夜：5 个节点，每个节点 8 个 OSD。只有集群、时钟和邮件服务器是模拟的。",
]);

pub(super) const ARRIVAL: Narration =
    Narration(["A mail arrives:", "Eine Mail kommt an:", "收到一封邮件："]);

pub(super) const SCENES: [Scene; 9] = [
    Scene {
        hour: 2,
        minute: 14,
        narration: Narration([
            "The disk of osd.17 on node3 fails.",
            "Die Platte von osd.17 auf node3 fällt aus.",
            "node3 上 osd.17 的磁盘发生故障。",
        ]),
        action: Action::Change(|it| it.cluster.stop_osd(FAILING_OSD, FailureCause::DiskError)),
    },
    Scene {
        hour: 2,
        minute: 36,
        narration: Narration([
            "The mail server goes down.",
            "Der Mailserver fällt aus.",
            "邮件服务器宕机。",
        ]),
        action: Action::Change(|it| it.mail_server.is_up = false),
    },
    Scene {
        hour: 2,
        minute: 40,
        narration: Narration([
            "node5 dies before Ceph has restored the copies of osd.17. Clients of the pool vms \
             cannot reach part of their data. The alert waits in the queue.",
            "node5 fällt aus, bevor Ceph die Kopien von osd.17 wiederhergestellt hat. Clients des \
             Pools vms erreichen einen Teil ihrer Daten nicht. Die Meldung bleibt in der \
             Warteschlange.",
            "Ceph 尚未恢复 osd.17 的副本，node5 就宕机了。Pool vms 的客户端无法访问部分数据。\
             告警在队列中等待。",
        ]),
        action: Action::Change(|it| it.cluster.power_off(FAILING_MACHINE)),
    },
    Scene {
        hour: 2,
        minute: 44,
        narration: Narration([
            "This is the worst moment.",
            "Das ist der schlimmste Moment. status antwortet auf Englisch.",
            "此时情况最糟。status 的输出为英文。",
        ]),
        action: Action::Status,
    },
    Scene {
        hour: 2,
        minute: 46,
        narration: Narration([
            "The mail server is back.",
            "Der Mailserver läuft wieder.",
            "邮件服务器恢复。",
        ]),
        action: Action::Change(|it| it.mail_server.is_up = true),
    },
    Scene {
        hour: 3,
        minute: 5,
        narration: Narration([
            "node5 is switched on again, and clients reach all their data. The all-clear waits for \
             osd.17.",
            "node5 wird wieder eingeschaltet, und Clients erreichen alle ihre Daten. Die \
             Entwarnung wartet auf osd.17.",
            "node5 重新开机，客户端可以访问全部数据。osd.17 恢复后才会发送恢复通知。",
        ]),
        action: Action::Change(|it| it.cluster.power_on(FAILING_MACHINE)),
    },
    Scene {
        hour: 3,
        minute: 20,
        narration: Narration([
            "Somebody replaces the disk's cable, and osd.17 starts. The all-clear follows when \
             everything has worked for 3 minutes.",
            "Jemand tauscht das Kabel der Platte, und osd.17 startet. Die Entwarnung folgt, wenn \
             alles 3 Minuten lang funktioniert hat.",
            "有人更换了磁盘的线缆，osd.17 启动。一切正常运行 3 分钟后会发送恢复通知。",
        ]),
        action: Action::Change(|it| it.cluster.start_osd(FAILING_OSD)),
    },
    Scene {
        hour: 4,
        minute: 30,
        narration: Narration([
            "A backup takes the storage over its limit of 60 %.",
            "Durch ein Backup steigt die Belegung über ihre Grenze von 60 %.",
            "一次备份使存储用量超过 60 % 的阈值。",
        ]),
        action: Action::Change(|it| it.cluster.used_percent = USED_PERCENT + DAILY_GROWTH),
    },
    Scene {
        hour: 5,
        minute: 0,
        narration: Narration([
            "The night had 2 incidents.",
            "In dieser Nacht gab es 2 Vorfälle. history antwortet auf Englisch.",
            "这一夜共有 2 个事件。history 的输出为英文。",
        ]),
        action: Action::History,
    },
];

pub(super) fn cluster() -> SimulatedCluster {
    let machines = (1..=5).map(|number| Machine {
        is_server: number <= 3,
        ..Machine::named(&format!("node{number}"))
    });
    let mut cluster = SimulatedCluster::new(machines.collect(), 8, MIDNIGHT);
    cluster.pools = vec![
        Pool::with_three_copies(".mgr", 1),
        Pool::with_three_copies("vms", 128),
    ];
    cluster
}

/// Returns the midnights before the night and of the night, each with how full the storage is.
pub(super) fn days_before() -> impl Iterator<Item = (Timestamp, f64)> {
    (0..=DAYS_BEFORE).rev().map(|days| {
        let midnight = MIDNIGHT - SignedDuration::from_hours(24 * days);
        (midnight, USED_PERCENT - DAILY_GROWTH * days as f64)
    })
}

/// Returns the times of the passes after midnight. To save time, there is one every minute only
/// for a while after each scene, and otherwise one in five minutes.
pub(super) fn passes() -> impl Iterator<Item = Timestamp> {
    const AFTER_SCENE: SignedDuration = SignedDuration::from_mins(12);
    let times = SCENES.map(|it| it.time());
    let [.., end] = times;
    let follows_scene = move |now| {
        times
            .iter()
            .any(|it| (*it..=*it + AFTER_SCENE).contains(&now))
    };
    (1..)
        .map(|minute| (minute, MIDNIGHT + SignedDuration::from_mins(minute)))
        .take_while(move |(_, now)| *now <= end)
        .filter(move |(minute, now)| minute % 5 == 0 || follows_scene(*now))
        .map(|(_, now)| now)
}
