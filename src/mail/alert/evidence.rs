//! Lays out the section "In Ceph's words": the health checks behind the mail, and those that may
//! explain it, each with its details.

use super::top::Causes;
use crate::mail::render::blocks::{Block, Quote};
use crate::text::one_line;
use crate::tr;
use crate::triage::evidence::{Crashes, QuotedEvidence, QuotedProblem, Warning};
use crate::wording::lines::LineWriter;
use crate::wording::osd_causes::describe_crash_errors;

/// A mail quotes at most this many warnings that may explain its problems.
const MAX_WARNINGS: usize = 4;

/// A mail quotes at most this many of the health checks that it is about.
const MAX_CHECKS: usize = 10;

pub(super) fn block(
    writer: LineWriter<'_>,
    evidence: &QuotedEvidence<'_>,
    causes: &Causes<'_>,
) -> Block {
    let catalog = writer.catalog;
    let crashes = match &evidence.crashes {
        Crashes::OfOsds(osds) => describe_crash_errors(catalog, osds),
        Crashes::OfAllDaemons(errors) => errors
            .iter()
            .map(|(error, times)| tr!(catalog, "crash-line", times, error))
            .collect(),
    };
    let mut quotes: Vec<Quote> = crashes.into_iter().map(Quote::from).collect();
    quotes.extend(quote_problems(writer, &evidence.problems, causes));
    quotes.extend(quote_warnings(writer, &evidence.warnings));
    if evidence.are_requests_slow {
        let number = writer.cluster.assessment().consequences.moving_groups;
        let moving = (number > 0).then(|| tr!(catalog, "ceph-moves-data", number));
        let lines =
            causes.without_repeats(writer.describe_slowest_osds().into_iter().chain(moving));
        quotes.extend(lines.into_iter().map(Quote::from));
    }
    Block::Quotes(tr!(catalog, "heading-reported"), quotes)
}

fn quote_problems(
    writer: LineWriter<'_>,
    problems: &[QuotedProblem<'_>],
    causes: &Causes<'_>,
) -> Vec<Quote> {
    let mut quotes = Vec::new();
    for QuotedProblem {
        group,
        shows_details,
    } in problems.iter().take(MAX_CHECKS)
    {
        let details = if *shows_details {
            writer.details(group)
        } else {
            Vec::new()
        };
        match group.problem.detail.finding().filter(|_| group.is_quoted()) {
            Some(finding) => {
                let since = writer.describe_since(&group.entities);
                let has_meaning = !causes.explained.contains(group.entity);
                let text = writer.describe_finding(group.entity, finding, since, has_meaning);
                quotes.push(Quote { text, details });
            }
            None => quotes.extend(details.into_iter().map(Quote::from)),
        }
    }
    let number = problems
        .iter()
        .skip(MAX_CHECKS)
        .filter(|it| it.group.is_quoted())
        .count();
    quotes.extend((number > 0).then(|| tr!(writer.catalog, "more-details", number).into()));
    quotes
}

fn quote_warnings(writer: LineWriter<'_>, warnings: &[Warning<'_>]) -> Vec<Quote> {
    let quotes = warnings.iter().take(MAX_WARNINGS).map(|warning| Quote {
        text: tr!(
            writer.catalog,
            "ceph-says",
            said = one_line(warning.summary)
        ),
        details: writer.cut_details(warning.details),
    });
    let number = warnings.len().saturating_sub(MAX_WARNINGS);
    let more = (number > 0).then(|| tr!(writer.catalog, "more-details", number).into());
    quotes.chain(more).collect()
}
