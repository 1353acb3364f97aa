//! Ceph reports far more health checks than it has codes.

use serde_json::{Value, json};

use super::site::{Site, World, assert_says, stop_osd, take_file_system_offline};

const REFUSAL: &str = "more than the limit of 1000";

/// These codes sort before all of Ceph's.
fn flood(world: &mut World) {
    world.edit = |question, answer| {
        let checks: &mut Value = match question {
            "status" => &mut answer["health"]["checks"],
            "health detail" => &mut answer["checks"],
            _ => return,
        };
        for number in 0..1001 {
            let check = json!({"severity": "HEALTH_ERR", "summary": {"message": "noise"}});
            checks[format!("A_{number}")] = check;
        }
    };
}

fn status(site: &Site) -> String {
    let shown = site.cluster.run(&["status"]).stdout;
    shown.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn too_many_codes_fail_the_check_and_nothing_is_called_well() {
    let site = Site::new();
    site.play(1, flood);
    assert_says(
        &status(&site),
        &[REFUSAL],
        &["is well", "can read and write"],
    );
    site.cluster.run(&["risks"]).logs(&[REFUSAL]);
    assert_says(
        &site.play(16, |_| {}),
        &[REFUSAL],
        &["A_1", "can read and write"],
    );
    site.play(10, |it| it.edit = |_, _| {});
    assert_says(&status(&site), &["is well"], &[REFUSAL]);
}

#[test]
fn too_many_codes_stop_no_other_alert() {
    let site = Site::new();
    site.play(1, flood);
    assert_says(&site.play(1, stop_osd), &["osd.5"], &[]);
    let mails = site.play(2, take_file_system_offline);
    assert_says(&mails, &["URGENT", "file system", "offline"], &[]);
    let damage = ("1 thing is damaged".to_owned(), Vec::new());
    let later = site.play(15, |it| _ = it.warnings.insert("NEW_DAMAGE", damage));
    assert_says(&later, &["1 thing is damaged"], &[]);
}

#[test]
fn too_many_codes_end_no_problem() {
    let site = Site::new();
    let fan = ("1 fan has failed".to_owned(), Vec::new());
    let mails = site.play(5, |it| _ = it.warnings.insert("HARDWARE_FANS", fan));
    assert_says(&mails, &["1 fan has failed"], &[]);
    assert_says(&site.play(20, flood), &[REFUSAL], &["Solved", "all clear"]);
    assert_says(&status(&site), &["1 fan has failed"], &[]);
}
