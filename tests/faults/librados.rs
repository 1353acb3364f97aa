//! Passes that wait for librados, or for the figures of Ceph.

use std::fs;

use jiff::{SignedDuration, Timestamp};
use serde_json::Value;

use crate::support::ceph::{Behaviour, Query, Status, recorded, tree};
use crate::support::consul::Fault;
use crate::support::librados::{
    asked_via, both_checks_fail, calls, does, healthy_with_patience, library_folder, pauses,
    restart_osd,
};
use crate::support::short_timeout::with_short_timeout;
use crate::support::waiting::wait_until;

#[test]
fn command_is_asked_after_a_pass_in_which_the_library_hung() {
    with_short_timeout([4, 12], |seconds| {
        for hanging in [
            &["connect"][..],
            &["status", "osd tree", "df"],
            &["osd tree"],
        ] {
            let mut cluster = asked_via("auto");
            cluster.set("ceph.timeout", &format!("\"{seconds}s\""));
            let down = tree(&[("node1", &[(0, "down"), (1, "up")])]);
            cluster.ceph.osds(down.clone());
            hanging.iter().for_each(|it| does(&cluster, it, "hang"));
            assert!(cluster.pass(1).is_empty(), "{hanging:?}");
            let mails = cluster.pass(0);
            assert_eq!(mails[0].subject(), "[prod] 1 OSD down on node1: osd.0");
            assert!(cluster.pass(0).is_empty(), "{hanging:?}");

            does(&cluster, "connect", "0");
            does(&cluster, "status", recorded("18.2.7/status.one-osd-down"));
            does(&cluster, "osd tree", down);
            does(&cluster, "df", "{}");
            // A busy machine may be too slow for the library's head start.
            wait_until("the library alone is asked", || {
                let before = cluster.ceph.calls().len();
                cluster.check().exits(0);
                cluster.ceph.calls().len() == before
            });
            assert!(cluster.state()["has_library_hung"].is_null());
        }
    });
}

#[test]
fn monitors_that_are_down_are_reported_whatever_the_command_does() {
    with_short_timeout([4, 12], |seconds| {
        let refusal = Behaviour::Fail {
            stdout: Vec::new(),
            stderr: "[errno 13] RADOS permission denied".to_owned(),
            exit: 13,
        };
        for behaviour in [Behaviour::Hang, refusal] {
            for hanging in [&["connect"][..], &["status", "osd tree", "df"]] {
                let mut cluster = asked_via("auto");
                cluster.pass(0);
                cluster.set("ceph.timeout", &format!("\"{seconds}s\""));
                cluster.set("notify.blind_after", "\"1m\"");
                cluster.ceph.set_behaviour_for_all(&behaviour);
                hanging.iter().for_each(|it| does(&cluster, it, "hang"));
                for _ in 0..2 {
                    both_checks_fail(&cluster.check(), "no monitor answers");
                    cluster.advance_time(SignedDuration::from_mins(1));
                }
                assert_eq!(cluster.relay.take_mails().len(), 1);
            }
        }
    });
}

#[test]
fn monitors_that_answer_any_question_are_not_called_silent() {
    with_short_timeout([4, 12], |seconds| {
        let timeout = Behaviour::Fail {
            stdout: Vec::new(),
            stderr: "[errno 110] RADOS timed out (error connecting to the cluster)".to_owned(),
            exit: 1,
        };
        for (via, query, behaviour) in [
            ("auto", Query::OsdTree, &Behaviour::Hang),
            ("auto", Query::Status, &timeout),
            ("cli", Query::OsdTree, &timeout),
        ] {
            let mut cluster = asked_via(via);
            cluster.set("ceph.timeout", &format!("\"{seconds}s\""));
            does(&cluster, "connect", "hang");
            cluster.ceph.set_behaviour(query, behaviour);
            cluster.check().exits(1);
            let run = cluster.check();
            run.exits(1).logs(&["do the monitors answer"]);
            assert_eq!(run.line_with(&["no monitor answers"]), None, "{via}");
            assert!(cluster.relay.take_mails().is_empty(), "{via}");
        }
    });
}

#[test]
fn figures_do_not_become_current_while_the_pass_waits_for_consul() {
    let mut cluster = asked_via("librados");
    cluster.set("ceph.settle_timeout", "\"1s\"");
    does(&cluster, "status", recorded("18.2.7/impact.whole"));
    cluster.pass(0);
    // Ceph gives the time of the failure in whole seconds, and it must be after the last pass.
    let failed_at = Timestamp::now().as_second() + 1;
    wait_until("the next second", || {
        Timestamp::now().as_second() >= failed_at
    });
    let degraded = recorded("18.2.7/impact.one-copy-missing");
    let mut status: Value = serde_json::from_slice(degraded.as_ref()).unwrap();
    status["osdmap"]["osd_up_since"] = failed_at.into();
    does(&cluster, "status", status.to_string());
    does(
        &cluster,
        "osd tree",
        tree(&[("node1", &[(0, "down"), (1, "up")])]),
    );
    // Consul hangs for `consul.timeout`, which is as long as Ceph's figures may lag.
    cluster.set("consul.timeout", "\"10s\"");
    cluster.consul.fault_everywhere(&Fault::Hang);
    cluster
        .run(&["--verbose", "check"])
        .exits(1)
        .logs(&["waiting for Ceph's figures"]);
}

#[test]
fn pauses_after_a_restart_that_end_within_the_pass_get_no_mail() {
    for pause in pauses() {
        let cluster = healthy_with_patience("30s");
        assert_eq!(restart_osd(&cluster), 0);
        let log = library_folder(&cluster).join("calls");
        // The third time would count as flapping.
        for _ in 0..3 {
            calls(&cluster);
            does(&cluster, "status", &pause);
            let pass = cluster.start(&["check"]);
            wait_until("Ceph is asked again", || {
                let asked = fs::read_to_string(&log).unwrap_or_default();
                asked.matches("\"status\"").count() > 1
            });
            does(&cluster, "status", Vec::from(Status::healthy()));
            pass.wait().exits(0);
            assert!(cluster.relay.take_mails().is_empty());
            assert!(cluster.pass(0).is_empty());
        }
    }
}

/// The stand-in must fill 448 MiB twice within the 7 s for further questions: beside the other
/// questions, and then alone. No setting extends that time, and the tests in `kills` keep a small
/// machine busy, so the pass gets a higher priority. Without `CAP_SYS_NICE`, that has no effect.
#[test]
fn answer_that_swells_the_library_costs_neither_the_mail_nor_other_answers() {
    let cluster = asked_via("auto");
    does(&cluster, "osd tree", tree(&[("node1", &[(0, "down")])]));
    does(&cluster, "crash ls-new", "swell");
    let stop = r#"[{"message": "osd.0 marked itself down"}]"#;
    does(&cluster, "log last", stop);
    let run = cluster.run_after("/usr/bin/renice -15 $$", &["-v", "check"]);
    run.exits(0).logs(&["ceph crash ls-new", "too long"]);
    assert!(!calls(&cluster).contains(&"swollen".to_owned()));
    assert!(
        cluster.relay.take_mails()[0]
            .text()
            .contains("shut down cleanly")
    );
}
