//! A silence of `capacity` hides the growth of a large job, but not the writes that it stops.

use super::crew::{Crew, REPEATING_OPS};
use super::site::World;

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
fn silence_of_everything_hides_refused_writes() {
    let mut crew = Crew::of(&[REPEATING_OPS]);
    crew.run("silence add --for 12h");
    crew.play([120, 121, 122], report("OSD_FULL", "1 full osd(s)"));
    assert!(crew.told(REPEATING_OPS, ..).is_empty());
}
