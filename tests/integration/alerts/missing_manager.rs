//! Outages while no manager answers.

use petanotify::facts::{OsdId, Stop};
use petanotify::simulator::FailureCause;

use super::site::{
    Site, World, add_group, assert_says, block_groups, stop_osds, take_file_system_offline,
};

#[test]
fn outage_is_urgent_while_the_manager_hangs() {
    let site = Site::new();
    assert_says(
        &site.play(7, |it| it.unheard = (0..8).collect()),
        &["hears of no OSD"],
        &["yes, now"],
    );
    let alert = site.play(3, |it| {
        (4..8).for_each(|id| it.cluster.stop_osd(OsdId(id), FailureCause::Silence))
    });
    assert_says(&alert, &["yes, now"], &[]);
}

#[test]
fn outage_after_a_repair_is_urgent_at_once_while_the_manager_hangs() {
    for next in [4, 2] {
        let site = Site::new();
        let stop = |id| move |it: &mut World| it.cluster.stop_osd(OsdId(id), FailureCause::Silence);
        site.play(0, |it| it.cluster.has_noout = true);
        site.play(0, stop(0));
        assert_says(&site.play(2, stop(2)), &["URGENT"], &[]);
        site.play(7, |it| it.unheard = (0..8).collect());
        site.cluster.run(&["ack"]).exits(0);
        assert_says(
            &site.play(13, |it| it.cluster.start_osd(OsdId(2))),
            &[],
            &["URGENT"],
        );
        assert_says(&site.play(2, stop(next)), &["URGENT"], &[]);
    }
}

#[test]
fn outage_that_has_grown_while_the_manager_was_away_rings() {
    let site = Site::new();
    let first = site.play(3, |it| {
        it.cluster.stop_osd(OsdId(0), FailureCause::Silence);
        it.edit = |question, answer| block_groups(question, answer, 2);
    });
    assert_says(&first, &["URGENT"], &[]);
    let blind = site.play(12, |it| it.cluster.has_manager = false);
    assert_says(&blind, &["manager"], &[]);
    let grown = site.play(12, |it| {
        it.cluster.has_manager = true;
        it.edit = |question, answer| block_groups(question, answer, 18);
    });
    assert_says(&grown, &["URGENT", "18 placement groups"], &[]);
}

#[test]
fn acknowledged_block_beside_a_silenced_file_system_does_not_ring_when_the_manager_goes() {
    let site = Site::new();
    site.play(3, take_file_system_offline);
    let silence = ["silence", "add", "--check", "health", "--for", "7d"];
    site.cluster.run(&silence).exits(0);
    site.play(20, |_| {});
    let alert = site.play(5, |it| {
        stop_osds(&[0, 2], Stop::Silent)(it);
        it.cluster.has_noout = true;
        let summary = "Reduced data availability: 2 pgs inactive".to_owned();
        it.warnings.insert("PG_AVAILABILITY", (summary, Vec::new()));
    });
    assert_says(&alert, &["URGENT"], &[]);
    site.cluster.run(&["ack"]).exits(0);
    site.play(20, |_| {});
    let blind = site.play(12, |it| it.cluster.has_manager = false);
    assert_says(&blind, &["no active manager"], &["URGENT"]);
}

#[test]
fn block_keeps_its_length_if_the_manager_lacks_only_one_group() {
    let site = Site::new();
    site.play(70, |it| {
        it.edit = |question, answer| add_group(question, answer, "unknown", &[]);
        let summary = "Reduced data availability: 1 pg inactive".to_owned();
        it.warnings.insert("PG_AVAILABILITY", (summary, Vec::new()));
    });
    let all_clear = site.play(10, |it| {
        it.edit = |_, _| {};
        it.warnings.clear();
    });
    assert_says(&all_clear, &["after 1 h 10 min"], &["between"]);
}
