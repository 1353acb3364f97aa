//! The answers "Clients" and "Data" reassure only from knowledge, and warnings make few mails.

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::support::ceph::{Status, tree_of};
use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;

const ALL_IS_SERVED: &str = "can read and write everything";

/// Returns a cluster without Consul that has seen these hosts, with two OSDs each, at work.
pub(super) fn running(hosts: &[&str]) -> Cluster {
    let mut cluster = Cluster::for_story();
    cluster.set("checks.nodes.enabled", "false");
    cluster.ceph.osds(tree_of(hosts, 2, &[]));
    assert!(cluster.pass(0).is_empty());
    cluster
}

const THREE: [&str; 3] = ["node1", "node2", "node3"];
const FOUR: [&str; 4] = ["node1", "node2", "node3", "node4"];

pub(super) fn degraded() -> Status {
    let summary = "Degraded data redundancy: 30/90 objects degraded (33.333%)";
    Status::healthy()
        .groups(&[("active+undersized+degraded", 32)])
        .warning("PG_DEGRADED", summary)
}

#[track_caller]
pub(super) fn assert_says(mail: &str, said: &[&str], unsaid: &[&str]) {
    for words in said {
        assert!(mail.contains(words), "no {words:?} in {mail}");
    }
    for words in unsaid {
        assert!(!mail.contains(words), "{words:?} in {mail}");
    }
}

#[test]
fn restoring_is_promised_only_if_there_is_a_place() {
    let promise = "starts to restore them";
    for (hosts, has_maps, expected) in [
        (&FOUR[..], true, promise),
        (
            &THREE,
            true,
            "no place to restore them: too few hosts are left for pool vms",
        ),
        (
            &FOUR,
            false,
            "whether Ceph has a place to restore them is unknown",
        ),
        (&THREE, false, "Ceph probably has no place"),
    ] {
        let cluster = running(hosts);
        cluster.ceph.osds(tree_of(hosts, 2, &[0, 1]));
        cluster.ceph.capacity(degraded().into());
        if has_maps {
            cluster.ceph.maps(hosts, 2, &[0, 1]);
        }
        let mail = cluster.only_mail_within(1);
        let whole_host = [
            "all OSDs of this host are down",
            "Check node1: power, console",
        ];
        assert_says(&mail, &[expected], &[]);
        assert_says(&mail, &whole_host, &[]);
        assert_eq!(mail.contains(promise), expected == promise, "{mail}");
    }
}

#[test]
fn restoring_is_promised_only_if_there_is_a_place_end_to_end() {
    end_to_end(restoring_is_promised_only_if_there_is_a_place);
}

#[test]
fn warning_that_stops_the_restoring_withdraws_the_promise() {
    for (code, summary, expected) in [
        (
            "OSD_NO_DOWN_OUT_INTERVAL",
            "mon a has mon_osd_down_out_interval set to 0",
            "Ceph does not restore them: mon_osd_down_out_interval is 0",
        ),
        (
            "OSD_FLAGS",
            "1 OSDs or CRUSH {nodes} have {NOOUT} flags set",
            "may not restore them",
        ),
        (
            "POOL_NO_REDUNDANCY",
            "1 pool(s) have no replicas configured",
            "only one copy",
        ),
    ] {
        let cluster = running(&FOUR);
        cluster.ceph.osds(tree_of(&FOUR, 2, &[0]));
        cluster
            .ceph
            .capacity(degraded().warning(code, summary).into());
        assert_says(
            &cluster.only_mail_within(1),
            &[expected],
            &["starts to restore"],
        );
    }
}

#[test]
fn group_without_a_copy_outranks_those_that_heal() {
    let cluster = running(&FOUR);
    let groups = [("active+degraded+remapped+backfilling", 120), ("down", 6)];
    let lost = degraded()
        .groups(&groups)
        .warning("PG_AVAILABILITY", "Reduced data availability: 6 pgs down")
        .warning("OBJECT_UNFOUND", "17/2702 objects unfound (0.629%)");
    cluster.ceph.capacity(lost.into());
    cluster.ceph.osds(tree_of(&FOUR, 2, &[0, 2]));
    let said = [
        "6 placement groups have no usable copy",
        "17 objects are unfound",
        "Do not wipe or remove the OSDs that are down: they may hold the only copies",
    ];
    assert_says(&cluster.only_mail_within(5), &said, &["is restoring"]);
}

#[test]
fn failed_repair_is_news_although_cephs_message_stays() {
    let cluster = running(&THREE);
    let damaged = |state| {
        let status = Status::healthy().groups(&[("active+clean", 31), (state, 1)]);
        status
            .error("PG_DAMAGED", "Possible data damage: 1 pg inconsistent")
            .into()
    };
    cluster.ceph.capacity(damaged("active+clean+inconsistent"));
    assert_says(
        &cluster.only_mail_within(3),
        &["not now, but today"],
        &["good copies"],
    );
    cluster.run(&["ack", "health"]).exits(0);
    cluster
        .ceph
        .capacity(damaged("active+clean+inconsistent+failed_repair"));
    let said = [
        "[prod] URGENT: the repair of damaged data has failed",
        "yes, now",
    ];
    assert_says(&cluster.only_mail_within(3), &said, &["ceph pg repair"]);
}

#[test]
fn pool_near_its_quota_is_reported_twice_before_it_is_full() {
    let cluster = running(&THREE);
    let store = |objects: u64| {
        let stats = json!({"percent_used": 0.01, "stored": 5, "quota_bytes": 0, "objects": objects, "quota_objects": 1000});
        let pools = json!([{"name": "my pool", "stats": stats}]);
        cluster.ceph.space(json!({}), pools);
    };
    store(900);
    let said = [
        "[prod] pool my pool has used 90 % of its quota",
        "nobody has to get up",
        "ceph osd pool set-quota 'my pool' max_objects",
    ];
    assert_says(&cluster.only_mail_within(2), &said, &[]);
    store(970);
    assert_says(&cluster.only_mail_within(2), &["97 %", "but today"], &[]);
    store(940);
    assert!(cluster.run_minutes(5).is_empty());
}

#[test]
fn advice_for_full_osds_uses_the_ratio_of_the_cluster() {
    let cluster = running(&THREE);
    cluster
        .ceph
        .further("osd dump", &json!({"full_ratio": 0.899_999_976}));
    cluster
        .ceph
        .capacity(Status::healthy().error("OSD_FULL", "1 full osd(s)").into());
    let said = [
        "set-full-ratio 0.91",
        "set the limit back: ceph osd set-full-ratio 0.9 ",
    ];
    assert_says(&cluster.only_mail_within(1), &said, &["0.95"]);
}

#[test]
fn osd_that_stays_away_after_noout_is_reported_once_more() {
    let cluster = running(&FOUR);
    cluster.ceph.osds(tree_of(&FOUR, 2, &[0]));
    let noout = degraded().warning("OSDMAP_FLAGS", "noout flag(s) set");
    cluster.ceph.capacity(noout.into());
    assert_eq!(
        cluster.run_minutes(3),
        ["[prod] Today: 1 OSD down on node1: osd.0"]
    );
    cluster.ceph.capacity(degraded().into());
    let again = "[prod] 1 OSD down on node1: osd.0, not back after maintenance";
    assert_eq!(cluster.run_minutes(20), [again]);
}

fn with_gateways(hosts: &[&str]) -> Status {
    let daemons = hosts.iter().enumerate().map(|(gid, host)| {
        (
            gid.to_string(),
            json!({"metadata": {"hostname": host, "id": "s3"}}),
        )
    });
    let daemons: Value = daemons.chain([("summary".to_owned(), json!(""))]).collect();
    Status::healthy().with(
        "servicemap",
        json!({"services": {"rgw": {"daemons": daemons}}}),
    )
}

#[test]
fn missing_gateways_are_reported_until_they_return_or_are_forgotten() {
    let cluster = running(&THREE);
    let show = |hosts: &[&str]| cluster.ceph.capacity(with_gateways(hosts).into());
    show(&["node1", "node2"]);
    assert!(cluster.run_minutes(1).is_empty());
    show(&["node1"]);
    let fewer = [
        "[prod] 1 of 2 S3 gateways down: s3 on node2",
        "nobody has to get up",
    ];
    assert_says(&cluster.only_mail_within(17), &fewer, &[ALL_IS_SERVED]);
    cluster.run(&["forget", "s3 on node2"]).exits(0);
    assert_says(&cluster.only_mail_within(5), &["no longer expected"], &[]);
    assert_says(&cluster.run(&["status"]).stdout, &["all is well"], &[]);
    show(&[]);
    let none = [
        "[prod] URGENT: no S3 gateway is running: s3 on node1",
        "yes, now",
    ];
    assert_says(&cluster.only_mail_within(3), &none, &[ALL_IS_SERVED]);
    show(&["node3"]);
    assert_eq!(
        cluster.run_minutes(5),
        ["[prod] all S3 gateways are up again"]
    );
}

/// Shows an S3 gateway for each host and zone.
fn show_zones(cluster: &Cluster, gateways: &[(&str, &str)]) {
    let daemons = gateways.iter().map(|(host, zone)| {
        let metadata = json!({"hostname": host, "id": "s3", "zone_name": zone});
        (*host, json!({"metadata": metadata}))
    });
    let services = json!({"services": {"rgw": {"daemons": daemons.collect::<Value>()}}});
    let status = Status::healthy().with("servicemap", services);
    cluster.ceph.capacity(status.into());
}

#[test]
fn last_gateway_of_a_zone_is_urgent_although_another_zone_has_one() {
    let cluster = running(&THREE);
    show_zones(&cluster, &[("node1", "east"), ("node2", "west")]);
    assert!(cluster.run_minutes(1).is_empty());
    show_zones(&cluster, &[("node1", "east"), ("node3", "east")]);
    let lost = [
        "[prod] URGENT: no S3 gateway of zone west is running: s3 on node2",
        "yes, now",
    ];
    assert_says(&cluster.only_mail_within(3), &lost, &[ALL_IS_SERVED]);
}

#[test]
fn further_lost_zone_rings_at_once_and_only_once() {
    let cluster = running(&THREE);
    let gateways = [("node1", "east"), ("node2", "west"), ("node3", "north")];
    show_zones(&cluster, &gateways);
    assert!(cluster.run_minutes(1).is_empty());
    for (left, lost) in [(2, "zone north"), (1, "zones west, north")] {
        show_zones(&cluster, &gateways[..left]);
        assert_says(&cluster.only_mail_within(3), &["URGENT", lost], &[]);
        assert!(cluster.run_minutes(70).is_empty());
    }
}

#[test]
fn failed_daemon_is_named_and_no_dead_osd_hides_it() {
    let failed = |number: u32| {
        let summary = format!("{number} failed cephadm daemon(s)");
        Status::healthy()
            .warning("CEPHADM_FAILED_DAEMON", &summary)
            .into()
    };
    let osd = "daemon osd.0 on node1 is in error state";
    let nfs = "daemon nfs.a.0.node2.xyz on node2 is in error state";
    let cluster = running(&FOUR);
    cluster.ceph.osds(tree_of(&FOUR, 2, &[0]));
    cluster.ceph.capacity(failed(1));
    cluster.ceph.details("CEPHADM_FAILED_DAEMON", &[osd]);
    assert_eq!(cluster.run_minutes(18).len(), 1, "only the OSD");
    cluster.ceph.capacity(failed(2));
    cluster.ceph.details("CEPHADM_FAILED_DAEMON", &[osd, nfs]);
    let said = [
        "a daemon has failed: nfs.a.0.node2.xyz",
        "cephadm unit restart --name nfs.a.0.node2.xyz",
    ];
    assert_says(
        &cluster.only_mail_within(17),
        &said,
        &[ALL_IS_SERVED, "daemon osd.0"],
    );

    let unnamed = running(&FOUR);
    unnamed.ceph.osds(tree_of(&FOUR, 2, &[0]));
    assert_eq!(unnamed.run_minutes(1).len(), 1);
    unnamed.advance_time(SignedDuration::from_hours(24));
    unnamed.ceph.capacity(failed(1));
    assert_says(&unnamed.only_mail_within(17), &["a daemon has failed"], &[]);
}

#[test]
fn clients_line_says_who_is_affected_and_how() {
    for (code, summary, detail, said) in [
        (
            "OSDMAP_FLAGS",
            "pauserd,pausewr flag(s) set",
            "",
            ["all are blocked", "ceph osd unpause"],
        ),
        (
            "OSDMAP_FLAGS",
            "pausewr flag(s) set",
            "",
            ["cannot write at all", "ceph osd unpause"],
        ),
        (
            "MDS_READ_ONLY",
            "1 MDSs are read only",
            "",
            [
                "[prod] URGENT: a file system is read-only",
                "cannot write to a file system",
            ],
        ),
        (
            "FS_DEGRADED",
            "1 filesystem is degraded",
            "fs home is degraded",
            [
                "[prod] URGENT: file system home is degraded",
                "some or all of file system home",
            ],
        ),
        (
            "MDS_ALL_DOWN",
            "1 filesystem is offline",
            "fs home is offline because no MDS is active for it.",
            [
                "[prod] URGENT: file system home is offline",
                "cannot use file system home",
            ],
        ),
    ] {
        let cluster = running(&THREE);
        cluster
            .ceph
            .capacity(Status::healthy().warning(code, summary).into());
        cluster.ceph.details(code, &[detail]);
        assert_says(
            &cluster.only_mail_within(3),
            &said,
            &["part of the data", "full pools"],
        );
    }
}

#[test]
fn no_osd_up_means_no_data_at_all() {
    let cluster = running(&["node1"]);
    cluster.ceph.osds(tree_of(&["node1"], 2, &[0, 1]));
    let counts = json!({"num_osds": 2, "num_up_osds": 0, "num_in_osds": 2});
    let status = Status::healthy().groups(&[("stale+active+clean", 32)]);
    cluster.ceph.capacity(status.with("osdmap", counts).into());
    let said = ["clients cannot reach any data", "all data is out of reach"];
    assert_says(&cluster.only_mail_within(1), &said, &["part of"]);
}

#[test]
fn ignored_osd_unreachable_gives_the_answers_back() {
    let mut cluster = running(&THREE);
    let status = Status::healthy().error("OSD_UNREACHABLE", "1 osds(s) is not reachable");
    cluster.ceph.capacity(status.into());
    for (ignore, is_served) in [("[]", false), ("[\"OSD_UNREACHABLE\"]", true)] {
        cluster.set("checks.health.ignore", ignore);
        cluster.run_minutes(1);
        let screen = cluster.run(&["status"]).stdout;
        assert_eq!(screen.contains(ALL_IS_SERVED), is_served, "{screen}");
    }
}

fn with_old_warnings() -> Status {
    Status::healthy()
        .error(
            "AUTH_INSECURE_SERVICE_TICKETS",
            "Monitors issue insecure service tickets",
        )
        .warning("MON_DISK_LOW", "mon a is low on available space")
}

#[test]
fn waiting_clients_lead_the_mail_beside_old_warnings() {
    let cluster = running(&THREE);
    cluster.ceph.capacity(with_old_warnings().into());
    assert_eq!(cluster.run_minutes(3).len(), 1);
    let slow = "150 slow ops, oldest one blocked for 400 sec, osd.3 has slow ops";
    let status = with_old_warnings()
        .groups(&[("active+remapped+backfilling", 12)])
        .warning("SLOW_OPS", slow)
        .warning("MDS_TRIM", "1 MDSs behind on trimming");
    cluster.ceph.capacity(status.into());
    let said = [
        "[prod] URGENT: clients wait for I/O",
        slow,
        "behind on trimming",
        "moving the data of 12",
    ];
    assert_says(&cluster.only_mail_within(5), &said, &[]);
}

#[test]
fn warning_that_can_wait_holds_no_all_clear_back() {
    let cluster = running(&FOUR);
    cluster.ceph.capacity(with_old_warnings().into());
    assert_eq!(cluster.run_minutes(3).len(), 1);
    cluster.ceph.osds(tree_of(&FOUR, 2, &[0]));
    assert_eq!(cluster.run_minutes(1).len(), 1);
    cluster.ceph.osds(tree_of(&FOUR, 2, &[]));
    let clear = "[prod] all OSDs are up again; 2 problems left";
    assert_eq!(cluster.run_minutes(5), [clear]);
}

#[test]
fn warning_that_comes_and_goes_is_reported_once_a_week() {
    let cluster = running(&THREE);
    let low = || Status::healthy().warning("MON_DISK_LOW", "mon a is low on available space");
    let mut mails_by_day = Vec::new();
    for days in [0, 3, 5] {
        cluster.advance_time(SignedDuration::from_hours(24 * days));
        cluster.ceph.capacity(low().into());
        let mut mails = cluster.run_minutes(4);
        cluster.ceph.capacity(Status::healthy().into());
        mails.extend(cluster.run_minutes(4));
        mails_by_day.push(mails.len());
    }
    assert_eq!(mails_by_day, [2, 0, 2]);
}

#[test]
fn warning_that_turns_into_a_worse_one_is_not_solved() {
    let cluster = running(&THREE);
    let low = Status::healthy().warning("MON_DISK_LOW", "mon a is low on available space");
    cluster.ceph.capacity(low.into());
    assert_eq!(cluster.run_minutes(3).len(), 1);
    let worse = Status::healthy().error("MON_DISK_CRIT", "mon a is very low on available space");
    cluster.ceph.capacity(worse.into());
    assert_says(&cluster.only_mail_within(6), &["yes, now"], &["Solved"]);
    cluster.advance_time(SignedDuration::from_hours(2));
    assert!(cluster.run_minutes(1).is_empty());
    cluster.ceph.capacity(Status::healthy().into());
    assert_says(
        &cluster.only_mail_within(5),
        &["[prod] solved: the monitor's disk has room again"],
        &[],
    );
}

#[test]
fn crashes_between_two_passes_are_reported_once_without_an_all_clear() {
    let cluster = running(&THREE);
    let crashed = Status::healthy().warning("RECENT_CRASH", "3 daemons have recently crashed");
    cluster.ceph.capacity(crashed.into());
    let said = ["[prod] daemons have crashed", "ceph crash ls-new"];
    assert_says(&cluster.only_mail_within(17), &said, &[]);
    cluster.advance_time(SignedDuration::from_hours(24 * 8));
    assert!(cluster.run_minutes(2).is_empty());
    let screen = cluster.run(&["status"]).stdout;
    assert_says(
        &screen,
        &["3 daemons have recently crashed"],
        &["all is well"],
    );
    cluster.ceph.capacity(Status::healthy().into());
    assert!(cluster.run_minutes(5).is_empty());
}

#[test]
fn outage_beside_old_warnings_has_one_mail_and_an_end() {
    let cluster = running(&FOUR);
    cluster.ceph.capacity(with_old_warnings().into());
    assert_eq!(cluster.run_minutes(3).len(), 1);
    let offline = with_old_warnings().error("MDS_ALL_DOWN", "1 filesystem is offline");
    cluster.ceph.capacity(offline.into());
    assert_says(&cluster.only_mail_within(5), &["yes, now"], &[]);
    cluster.ceph.capacity(with_old_warnings().into());
    assert_says(&cluster.only_mail_within(5), &["[prod] solved: "], &[]);
    cluster.ceph.osds(tree_of(&FOUR, 2, &[0]));
    assert_says(&cluster.only_mail_within(1), &["1 OSD down"], &[]);
}

#[test]
fn file_system_that_hangs_for_minutes_is_urgent() {
    let cluster = running(&THREE);
    let code = "MDS_SLOW_METADATA_IO";
    let slow = Status::healthy().warning(code, "1 MDSs report slow metadata IOs");
    let line =
        "mds.a(mds.0): 9 slow metadata IOs are blocked > 30 secs, oldest blocked for 720 secs";
    cluster.ceph.capacity(slow.into());
    cluster.ceph.details(code, &[line]);
    assert_says(
        &cluster.only_mail_within(4),
        &["yes, now"],
        &[ALL_IS_SERVED],
    );
}
