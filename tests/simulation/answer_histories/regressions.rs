//! Rare stories that the pinned seeds lack. None of them may break a rule.

use super::story::Story;
use super::{find_faults, print_shortened};

fn assert_true(draw: fn(u64) -> Story, seeds: &[u64]) {
    for story in seeds.iter().copied().map(draw) {
        let findings = find_faults(&story);
        for (kind, finding) in &findings {
            print_shortened(&story, kind, finding.minute);
        }
        assert!(findings.is_empty(), "{}", story.seed);
    }
}

#[test]
fn rare_plain_stories_stay_true() {
    assert_true(Story::draw_plain, &[229, 569]);
}

#[test]
fn hang_that_returns_after_a_calm_mail_without_figures_rings() {
    assert_true(Story::draw_restless, &[5_200_280]);
}

#[test]
fn acknowledged_monitors_that_return_to_a_paused_cluster_and_fail_again_ring() {
    assert_true(Story::draw, &[6_100_057]);
}

#[test]
fn acknowledged_monitors_that_fail_again_after_a_mail_about_a_quota_ring() {
    assert_true(Story::draw, &[55_645_166]);
}

#[test]
fn harms_that_return_beside_an_acknowledgement_reach_each_reader() {
    assert_true(
        Story::draw_with_rota,
        &[145_252_901, 145_253_474, 145_253_670],
    );
}

#[test]
fn acknowledged_quota_that_returns_after_a_calm_mail_about_an_osd_rings() {
    assert_true(Story::draw, &[7_000_823]);
}

#[test]
fn hang_rings_after_a_quota_has_replaced_an_unseen_block() {
    assert_true(Story::draw, &[55_645_224]);
}

#[test]
fn stated_hang_stands_through_a_mail_about_a_quota_without_figures() {
    assert_true(Story::draw, &[81_000_433]);
}

#[test]
fn silenced_hang_rings_with_a_further_failure_despite_an_acknowledgement() {
    assert_true(Story::draw_restless, &[7_001_315]);
}

#[test]
fn problem_that_returns_together_with_another_keeps_its_thread() {
    assert_true(Story::draw, &[7_000_250, 7_000_446, 7_000_500]);
    assert_true(Story::draw_restless, &[7_000_046]);
}

#[test]
fn pause_that_returns_beside_another_flag_keeps_its_thread() {
    assert_true(Story::draw, &[6_100_188, 7_000_790]);
}

#[test]
fn block_is_no_fact_without_a_manager_beside_an_offline_file_system() {
    assert_true(Story::draw, &[6_100_319, 7_001_398]);
}

#[test]
fn time_without_a_manager_does_not_count_as_blocked() {
    assert_true(Story::draw, &[6_100_025, 6_100_158]);
}

#[test]
fn hang_rings_after_an_acknowledgement_without_a_manager() {
    assert_true(Story::draw_with_rota, &[715_112_298]);
}

#[test]
fn harm_that_keeps_returning_rings_a_reader_who_has_never_heard_of_it() {
    assert_true(Story::draw, &[715_112_255]);
}

#[test]
fn osd_that_failed_before_its_flapping_node_has_its_own_time() {
    assert_true(Story::draw, &[126_306_710]);
}

#[test]
fn takeover_says_why_it_is_urgent() {
    assert_true(Story::draw, &[126_307_197]);
}

#[test]
fn block_is_no_passing_state_after_a_long_pause() {
    assert_true(Story::draw, &[715_111_550]);
}

#[test]
fn reader_of_an_acknowledged_block_gets_no_calm_mail_without_monitors() {
    assert_true(Story::draw_restless, &[715_111_553, 715_111_678]);
}

#[test]
fn osd_that_fails_after_an_older_outage_gets_its_own_time_for_a_repair() {
    assert_true(Story::draw, &[326_961_754, 326_962_179, 326_962_526]);
}

#[test]
fn first_repeat_after_a_late_call_shortens_no_pause() {
    assert_true(Story::draw, &[326_961_415]);
}

#[test]
fn storage_has_its_own_duration_after_a_full_quota() {
    assert_true(Story::draw, &[126_306_412, 126_306_969]);
}
