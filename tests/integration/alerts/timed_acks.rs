//! `ack --for`, and the advice that gives this command.

use std::process::Command;

use petanotify::facts::Stop;

use super::backstop::block_groups;
use super::crew::{Crew, OPS, PAGER, PHONE, PROGRAM, REPEATING_OPS, Recipient, SECOND, SLEEPER};
use super::site::{Site, World, assert_says, start_osds, stop_osds, take_file_system_offline};

/// A file system has been offline since minute 1. It is minute 3.
fn outage(recipients: &[Recipient]) -> Crew {
    let mut crew = Crew::of(recipients);
    crew.play(1..=3, take_file_system_offline);
    crew
}

fn repair(world: &mut World) {
    world.warnings.clear();
}

fn screen(crew: &Crew, command: &[&str]) -> String {
    let printed = crew.site.cluster.run(command).stdout;
    printed.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn end_of_an_acknowledgement_rings_once_despite_quiet_hours() {
    let mut crew = outage(&[SLEEPER, PAGER]);
    crew.run("ack --for 1h --by carol");
    crew.wait([4, 62, 64, 65, 80, 200]);
    for who in [SLEEPER, PAGER] {
        assert_eq!(crew.rung(who, 4..), [64], "{who:?}");
    }
    let said = ["The acknowledgement by carol ran out at 01:03 UTC."];
    assert_says(&crew.text(SLEEPER, 64..), &said, &[]);
    crew.play([201, 202, 205, 206], repair);
    assert!(!crew.has_open_page());
}

#[test]
fn end_of_an_acknowledgement_restarts_repeats_and_escalation() {
    let mut crew = outage(&[REPEATING_OPS, SECOND]);
    crew.run("ack --for 1h");
    crew.wait([4, 30, 62, 64, 78, 80, 83, 85]);
    assert_eq!(crew.rung(OPS, 4..), [64, 80]);
    assert_eq!(crew.rung(SECOND, ..), [85]);
}

#[test]
fn end_of_an_acknowledgement_sends_nothing_about_what_is_over_or_can_wait() {
    let mut crew = Crew::of(&[REPEATING_OPS, SECOND]);
    crew.play(1..=3, |world| {
        stop_osds(&[4], Stop::Ended)(world);
        take_file_system_offline(world);
    });
    crew.run("ack --for 3h");
    crew.play([10, 11, 14, 15, 80], repair);
    crew.wait([182, 184, 185, 210]);
    assert_says(&crew.text(OPS, 10..), &["no longer urgent"], &[]);
    assert!(crew.told(OPS, 182..).is_empty());
    assert!(crew.told(SECOND, ..).is_empty());
}

#[test]
fn further_acknowledgement_extends_and_never_shortens() {
    for (further, rings) in [
        ("ack --for 2h", &[125][..]),
        ("ack --for 10m", &[64]),
        ("ack", &[]),
    ] {
        let mut crew = outage(&[OPS]);
        crew.run("ack --for 1h");
        crew.wait([4]);
        crew.run(further);
        crew.wait([15, 62, 64, 123, 125, 300]);
        assert_eq!(crew.rung(OPS, 4..), rings, "{further}");
    }
}

#[test]
fn extension_without_a_manager_holds_until_its_own_end() {
    let mut crew = Crew::of(&[OPS]);
    crew.play(1..=3, stop_osds(&[0, 2, 4], Stop::Ended));
    crew.run("ack --for 30m");
    crew.play([4, 5, 10, 15, 20], |it| it.cluster.has_manager = false);
    crew.run("ack --for 1h");
    crew.wait([21, 32, 34, 35, 60, 79, 81, 82]);
    assert_eq!(crew.rung(OPS, 21..), [81]);
}

#[test]
fn short_acknowledgement_does_not_cut_one_without_an_end() {
    let mut crew = outage(&[OPS]);
    crew.run("ack");
    let printed = screen(&crew, &["ack", "--for", "10m"]);
    assert_says(&printed, &["acknowledged without an end, as before"], &[]);
    crew.wait([4, 15, 16, 100]);
    assert!(crew.rung(OPS, 4..).is_empty());
}

#[test]
fn old_lost_group_stays_acknowledged_after_a_larger_outage_of_its_pool() {
    for (is_repaired, rings) in [(true, &[][..]), (false, &[264])] {
        let mut crew = Crew::of(&[OPS]);
        crew.play(1..=3, block_groups::<1>);
        crew.run("ack --why lost");
        crew.wait([4, 200]);
        crew.play(201..=203, |world| {
            stop_osds(&[4], Stop::Ended)(world);
            block_groups::<18>(world);
        });
        assert!(!crew.rung(OPS, 201..).is_empty());
        crew.run("ack --for 1h");
        crew.play([204, 210, 214, 220], |world| {
            if is_repaired {
                block_groups::<1>(world);
            }
        });
        crew.wait([262, 264, 265, 290]);
        assert_eq!(crew.rung(OPS, 204..), rings);
        assert_says(&screen(&crew, &["status"]), &[], &["until"]);
    }
}

#[test]
fn acknowledgement_of_disks_does_not_extend_that_of_the_outage() {
    for disks in [&[2][..], &[0, 2, 4]] {
        let mut crew = Crew::of(&[OPS]);
        crew.play(1..=3, stop_osds(&[0, 2, 4], Stop::Ended));
        crew.run("ack --for 1h");
        for id in disks {
            crew.run(&format!("ack osd.{id} --why ordered"));
        }
        crew.wait([4, 62, 64, 65]);
        assert_eq!(crew.rung(OPS, 4..), [64], "{disks:?}");
    }
}

#[test]
fn reason_of_an_older_acknowledgement_returns_after_a_short_one() {
    let mut crew = Crew::of(&[OPS]);
    crew.play([1, 2], stop_osds(&[4], Stop::Ended));
    crew.run("ack osd.4 --why ordered --by ann");
    crew.play([200, 201], stop_osds(&[5], Stop::Ended));
    crew.run("ack --for 1h --by carol");
    crew.play([210, 214, 262, 263], start_osds(&[5]));
    let said = ["acknowledged by ann: ordered"];
    assert_says(&screen(&crew, &["status"]), &said, &["carol"]);
}

#[test]
fn mails_status_and_history_say_who_has_taken_over_and_until_when() {
    let mut crew = outage(&[OPS, SLEEPER]);
    let printed = screen(&crew, &["ack", "--for", "1h", "--by", "carol"]);
    assert_says(&printed, &["acknowledged until 01:03 UTC: health"], &[]);
    crew.wait([4]);
    let said = ["carol has taken over", "still urgent at 01:03 UTC"];
    assert_says(&crew.text(SLEEPER, 3..), &said, &[]);
    let shown = ["acknowledged by carol until 01:03 UTC"];
    assert_says(&screen(&crew, &["status"]), &shown, &[]);
    let status = crew.site.cluster.run(&["status", "--json"]).json();
    let until = status["incidents"][0]["ack"]["until"].as_str().unwrap();
    assert!(until.starts_with("2026-11-05T01:03:"), "{until}");

    crew.play([10, 11, 20, 21], stop_osds(&[4], Stop::Ended));
    let listed = ["by carol, until 2026-11-05 01:03 UTC"];
    assert_says(&crew.text(OPS, 10..), &listed, &[]);
    crew.wait([64]);
    let events = [
        "acknowledged until 01:03 UTC",
        "the acknowledgement by carol ran out",
    ];
    assert_says(
        &screen(&crew, &["history", "last"]),
        &events,
        &["withdrawn"],
    );
}

#[test]
fn withdrawn_acknowledgement_does_not_run_out() {
    let mut crew = outage(&[OPS]);
    crew.run("ack --for 1h");
    crew.run("ack --undo");
    crew.wait([4, 5]);
    crew.run("ack");
    crew.wait([6, 64, 65]);
    assert!(crew.rung(OPS, 6..).is_empty());
    assert_says(&screen(&crew, &["history", "last"]), &[], &["ran out"]);
}

#[test]
fn standby_leaves_the_ringing_to_its_primary_after_an_acknowledgement_has_ended() {
    let mut site = Site::new();
    site.cluster.set("ha.standby_for", "\"node4\"");
    let mut crew = Crew::at(site, &[OPS]);
    crew.play(1..=3, |world| {
        stop_osds(&[6, 7], Stop::Silent)(world);
        take_file_system_offline(world);
    });
    crew.run("ack --for 30m");
    crew.play([4, 5, 9, 32, 34, 35, 65, 70, 100], start_osds(&[6, 7]));
    assert!(crew.rung(OPS, 4..).is_empty());
    crew.play([101, 102, 105, 106], repair);
    assert_says(&crew.text(OPS, 101..), &["Solved:"], &[]);
}

/// Returns the arguments of the first command that this recipient is advised, as a shell splits them.
fn advised(crew: &Crew, who: Recipient) -> Option<Vec<String>> {
    let lines = crew.lines(who, ..);
    let (_, arguments) = lines
        .iter()
        .find_map(|it| it.split_once("petanotify ack "))?;
    let script = format!("printf '%s\\n' ack {arguments}");
    let printed = Command::new("sh").args(["-c", &script]).output().unwrap();
    let words = String::from_utf8(printed.stdout).unwrap();
    Some(words.lines().map(str::to_owned).collect())
}

#[test]
fn advised_command_works_as_it_stands_and_names_its_reader() {
    let bob = ("bob", "name = \"Bob O'Neill\"");
    let mut crew = outage(&[REPEATING_OPS, bob]);
    let said = ["To take over: Run this on node1"];
    assert_says(&crew.text(bob, ..), &said, &["Nobody has taken over"]);
    assert_eq!(
        advised(&crew, OPS).unwrap()[2..5],
        ["--for", "2h", "--config"]
    );
    let command = advised(&crew, bob).unwrap();
    let words: Vec<&str> = command.iter().map(String::as_str).collect();
    crew.site.cluster.run(&words).exits(0);
    crew.wait([4, 30, 122, 124]);
    assert_says(&crew.text(OPS, 3..=4), &["Bob O'Neill has taken over"], &[]);
    assert_eq!(crew.rung(OPS, 3..), [124]);
}

#[test]
fn advised_command_works_although_one_of_its_incidents_has_ended() {
    let mut crew = outage(&[REPEATING_OPS]);
    let ended = advised(&crew, OPS).unwrap().swap_remove(1);
    crew.play([4, 5, 8, 9], repair);
    let alone = crew.site.cluster.run(&["ack", &ended]);
    alone.exits(1).logs(&["matches no open incident"]);
    crew.play([400, 401, 402], take_file_system_offline);
    let both = crew.site.cluster.run(&["ack", &ended, "last"]);
    both.exits(0).logs(&[&format!("{ended} is over")]);
    crew.wait([403, 420]);
    assert!(crew.rung(OPS, 403..).is_empty());
}

#[test]
fn advice_is_one_line_in_a_push_message_and_absent_for_programs() {
    let phone = ("ntfy", "name = \"Alice\"");
    let crew = outage(&[phone, PROGRAM, PAGER, OPS]);
    let lines = crew.lines(PHONE, ..);
    let line = lines
        .iter()
        .find(|it| it.contains("petanotify ack"))
        .unwrap();
    assert!(line.starts_with("To take over, run on "), "{line}");
    assert!(line.contains(" --for 2h --by Alice --config /"), "{line}");
    assert!(!crew.told(PROGRAM, ..).is_empty());
    assert_eq!(advised(&crew, PROGRAM), None);
}

#[test]
fn advice_has_no_name_of_a_channel_and_none_that_ack_would_refuse() {
    for who in [
        ("slack", "name = \"storage channel\""),
        ("bob", "name = \"--undo\""),
        (
            "bob",
            "name = \"Bob, who is on call in every second week, and on public holidays\"",
        ),
    ] {
        let crew = outage(&[OPS, who]);
        assert_eq!(
            advised(&crew, who).unwrap()[2..5],
            ["--for", "2h", "--config"]
        );
    }
}

#[test]
fn advice_is_absent_where_an_acknowledgement_changes_nothing() {
    let of_capacity = ("space", "checks = [\"capacity\"]");
    let alone = outage(&[OPS, PROGRAM, of_capacity]);
    assert_eq!((alone.rung(OPS, ..).len(), advised(&alone, OPS)), (1, None));

    let mut calm = Crew::of(&[REPEATING_OPS, SECOND]);
    calm.play([1, 2], stop_osds(&[4], Stop::Ended));
    assert_eq!((calm.told(OPS, ..).len(), advised(&calm, OPS)), (1, None));
}
