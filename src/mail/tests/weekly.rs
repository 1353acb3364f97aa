//! The weekly report of a simulated week with two outages, a warning and a silence.

use jiff::{SignedDuration, Timestamp};

use super::assert_golden;
use crate::config::{HealthRules, Language};
use crate::facts::HealthSeverity;
use crate::mail::weekly::{RouteKind, RouteStatus, WeeklyReport};
use crate::mail::{MailSource, SenderSettings};
use crate::tests::play::{Play, at};
use crate::wording::summary::describe_causes;

/// Checks once an hour for two weeks, and every minute while something fails.
fn week(language: Language) -> Play {
    let start = at("08:00") - SignedDuration::from_hours(14 * 24);
    let catalog = Play::small().sender(language).catalog;
    let pass = |play: Play, now: Timestamp| {
        let mut played = play.told(&now.to_string());
        let (cluster, history) = (&played.state.cluster, &mut played.state.history);
        history.observe(cluster, &|it| describe_causes(&catalog, cluster, it));
        played
    };
    let mut play = Play::small();
    play.checks.health = Some(HealthRules::default());
    play.space.pools = [("vms".to_owned(), 64.0), ("backups".to_owned(), 31.0)].into();
    for hour in 0..=14 * 24_u32 {
        let now = start + SignedDuration::from_hours(hour.into());
        play = play.used(440 + u64::from(hour) / 4);
        let (failure, minutes) = match hour {
            186 => ("osd.1", 40),
            250 => ("node2", 12),
            _ => ("", 0),
        };
        if hour == 330 {
            let overdue = "3 pgs not deep-scrubbed in time";
            play = play.reports(HealthSeverity::Warning, "PG_NOT_DEEP_SCRUBBED", overdue);
            play = play
                .silence("osd.4", "18:00", Some("disk swap"))
                .down("osd.4");
        }
        play = pass(
            if minutes > 0 {
                play.down(failure)
            } else {
                play
            },
            now,
        );
        for minute in (1..=minutes + 5).filter(|_| minutes > 0) {
            play = if minute == minutes {
                play.up(failure)
            } else {
                play
            };
            play = pass(play, now + SignedDuration::from_mins(minute));
        }
    }
    play
}

#[test]
fn report_matches_the_golden_files() {
    let mut files = Vec::new();
    for language in Language::ALL {
        let play = week(language);
        let report = WeeklyReport {
            names_risks: true,
            source: MailSource {
                name: "prod",
                cluster: &play.state.cluster,
                log: &play.state.notified,
                now: play.now,
            },
            history: &play.state.history,
            ways: vec![RouteStatus {
                kind: RouteKind::Server,
                name: "mail.example.org:587".to_owned(),
                worked: Some(at("06:12")),
                error: None,
            }],
            sender: &SenderSettings {
                html: true,
                ..play.sender(language)
            },
            due: Some(play.now),
        };
        let report = report.to_bulletin();
        let (text, html) = report.render();
        let name = format!("weekly-report-{}", language.as_str());
        files.push((
            format!("{name}.txt"),
            format!("{}\n\n{text}", report.subject()),
        ));
        files.push((format!("{name}.html"), html.unwrap()));
    }
    assert_golden(files);
}
