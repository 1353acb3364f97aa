//! A silence of `capacity` hides the growth of a large job, but not the writes that it stops.

use serde_json::{Value, json};

use super::crew::{Crew, DAY, OPS, REPEATING_OPS};
use super::site::{World, assert_says};

const SILENCE: &str = "silence add --check capacity --for 12h";

fn report(code: &'static str, summary: &'static str) -> impl Fn(&mut World) {
    move |world| _ = (world.warnings).insert(code, (summary.to_owned(), Vec::new()))
}

#[test]
fn full_osd_rings_during_the_silence_and_growth_does_not() {
    let mut crew = Crew::of(&[REPEATING_OPS]);
    crew.run(SILENCE);
    crew.play([60, 61], |world| world.cluster.used_percent = 88.0);
    crew.play([120, 121], report("OSD_FULL", "1 full osd(s)"));
    assert_eq!(crew.told(REPEATING_OPS, ..), [120]);
    assert_eq!(crew.rung(REPEATING_OPS, ..), [120]);
}

#[test]
fn silence_holds_for_a_pool_that_was_full_but_not_for_further_refused_writes() {
    for further in [
        report("POOL_FULL", "2 pool(s) full"),
        report("OSD_FULL", "1 full osd(s)"),
    ] {
        let mut crew = Crew::of(&[REPEATING_OPS]);
        crew.play([1, 2], report("POOL_FULL", "1 pool(s) full"));
        crew.run(SILENCE);
        crew.wait([3, 18, 40]);
        crew.play([41], |world| world.warnings.clear());
        crew.play([42, 60], report("POOL_FULL", "1 pool(s) full"));
        crew.play([100, 101], further);
        crew.run(SILENCE);
        crew.wait([102, 120, 140]);
        assert_eq!(crew.rung(REPEATING_OPS, ..), [1, 100]);
    }
}

#[test]
fn silence_of_a_pool_hides_no_other_pool_and_no_full_osd() {
    let full = |summary: &'static str, pools: &'static [&str]| {
        move |world: &mut World| {
            let lines = pools
                .iter()
                .map(|it| format!("pool '{it}' is full (running out of quota)"));
            (world.warnings).insert("POOL_FULL", (summary.to_owned(), lines.collect()));
        }
    };
    let further: [&dyn Fn(&mut World); 3] = [
        &full("2 pool(s) full", &["backup", "vms"]),
        &full("2 pool(s) full", &["backup"]),
        &report("OSD_FULL", "1 full osd(s)"),
    ];
    for change in further {
        let mut crew = Crew::of(&[REPEATING_OPS]);
        crew.run("silence add --pool backup --for 12h");
        crew.play([1, 2, 30], full("1 pool(s) full", &["backup"]));
        crew.play([60, 61], change);
        assert_eq!(crew.told(REPEATING_OPS, ..), [60]);
        assert_eq!(crew.rung(REPEATING_OPS, ..), [60]);
    }
}

#[test]
fn silence_of_everything_hides_refused_writes() {
    let mut crew = Crew::of(&[REPEATING_OPS]);
    crew.run("silence add --for 12h");
    crew.play([120, 121, 122], report("OSD_FULL", "1 full osd(s)"));
    assert!(crew.told(REPEATING_OPS, ..).is_empty());
}

/// Lets the pool vms use this much of its quota.
fn use_quota<const PERCENT: u64>(question: &str, answer: &mut Value) {
    if question == "df detail" {
        let stats = json!({"stored": PERCENT << 30, "objects": 1, "max_avail": 1_u64 << 44, "percent_used": 0.01, "quota_bytes": 100_u64 << 30});
        answer["pools"] = json!([{"name": "vms", "id": 1, "stats": stats}]);
    }
}

fn reach_quota(world: &mut World) {
    world.edit = use_quota::<100>;
    report("POOL_FULL", "1 pool(s) full")(world);
}

#[test]
fn quota_that_is_reached_during_the_silence_gets_its_step_and_a_dip_begins_nothing() {
    let mut crew = Crew::of(&[REPEATING_OPS]);
    crew.play([1, 2], |world| world.edit = use_quota::<92>);
    crew.run(SILENCE);
    crew.play([100, 101], reach_quota);
    assert_says(&crew.text(REPEATING_OPS, 100..), &["set-quota vms"], &[]);
    crew.run(SILENCE);
    crew.play([110], |world| {
        world.edit = use_quota::<99>;
        world.warnings.clear();
    });
    crew.play([111, 112, 130, 150], reach_quota);
    assert_eq!(crew.told(REPEATING_OPS, 3..), [100]);
}

#[test]
fn silence_holds_while_one_of_two_full_pools_comes_and_goes() {
    let mut crew = Crew::of(&[REPEATING_OPS]);
    crew.play([1, 2], report("POOL_FULL", "2 pool(s) full"));
    crew.run(SILENCE);
    crew.play([60], report("POOL_FULL", "1 pool(s) full"));
    crew.play([61, 62, 80], report("POOL_FULL", "2 pool(s) full"));
    assert_eq!(crew.told(REPEATING_OPS, ..), [1]);
}

#[test]
fn silenced_pool_that_fills_its_quota_each_night_rings_once() {
    let mut crew = Crew::of(&[REPEATING_OPS]);
    crew.play([1, 2], reach_quota);
    crew.run(SILENCE);
    crew.play([100, 105, 170, 220], |world| {
        world.edit = use_quota::<97>;
        world.warnings.clear();
    });
    crew.play([221, 222, 240], reach_quota);
    assert_eq!(crew.rung(REPEATING_OPS, ..), [1]);
}

#[test]
fn quota_that_was_full_long_before_the_silence_rings() {
    let mut crew = Crew::of(&[OPS]);
    crew.play([1, 2], reach_quota);
    crew.play([100, 105, 3 * DAY], |world| {
        world.edit = use_quota::<97>;
        world.warnings.clear();
    });
    crew.run(SILENCE);
    crew.play([3 * DAY + 60, 3 * DAY + 61], reach_quota);
    assert_eq!(crew.rung(OPS, 3..), [3 * DAY + 60]);
}

#[test]
fn osd_that_fills_twice_beside_a_silenced_quota_rings_twice() {
    let mut crew = Crew::of(&[OPS]);
    crew.play([1, 2], reach_quota);
    crew.run(SILENCE);
    for minute in [100, 300] {
        crew.play([minute, minute + 1], report("OSD_FULL", "1 full osd(s)"));
        let later = [10, 15, 80].map(|it| minute + it);
        crew.play(later, |world| _ = world.warnings.remove("OSD_FULL"));
    }
    assert_eq!(crew.rung(OPS, 3..), [100, 300]);
}
