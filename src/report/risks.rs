//! Draws the output of `petanotify risks`.

use crate::facts::Part;
use crate::foresight::risks::{Findings, Risk, sort_worst_first};
use crate::foresight::services::ServiceKind;
use crate::history::risk_log::RiskLog;
use crate::i18n::Catalog;
use crate::terminal::Style;
use crate::text::{count, sanitize_name, shell_quote};
use crate::wording::risks::RiskGroup;

pub(crate) struct Examination {
    pub findings: Findings,
    /// How many disks have just told their wear.
    pub ssds: usize,
}

pub(crate) fn render(
    examination: &Examination,
    log: &RiskLog,
    style: &Style,
    catalog: &Catalog,
) -> String {
    let findings = &examination.findings;
    let mut risks: Vec<&Risk> = findings.risks.iter().collect();
    sort_worst_first(&mut risks);
    let (accepted, open): (Vec<_>, Vec<_>) = risks
        .iter()
        .partition(|it| log.acceptance(&it.id()).is_some());
    let mut text = String::new();
    for group in RiskGroup::all(&open) {
        let remedy = group.remedy(catalog);
        text += &style.wrap_beside("", &group.describe(catalog));
        text += &style.wrap_beside("  ", &remedy.text);
        text.extend(remedy.commands.iter().map(|it| format!("    {it}\n")));
        let ids: Vec<String> = group.ids().iter().map(|it| shell_quote(it)).collect();
        let accept = format!("To accept it: petanotify risks accept {}", ids.join(" "));
        text += &format!("  {}\n\n", style.dim(&accept));
    }
    // Hundreds of disks may be accepted, so they share a line.
    let (of_damage, others): (Vec<_>, Vec<_>) = RiskGroup::all(&accepted)
        .into_iter()
        .partition(RiskGroup::is_of_damage);
    let single = others.into_iter().flat_map(|it| it.risks);
    for group in single.map(RiskGroup::of_one).chain(of_damage) {
        let id = group.ids().join(" ");
        let acceptances = || group.risks.iter().filter_map(|it| log.acceptance(&it.id()));
        let by = common(acceptances().map(|it| it.by.as_ref()));
        let why = common(acceptances().map(|it| it.why.as_ref()));
        let by = by
            .map(|it| format!(" by {}", sanitize_name(it)))
            .unwrap_or_default();
        let why = why.map(|it| format!(": {it}")).unwrap_or_default();
        let line = format!("Accepted{by} ({id}{why}): {}", group.describe(catalog));
        text += &style.wrap_beside("", &line);
    }
    let verdict = match (open.len(), accepted.len()) {
        (0, 0) if findings.unjudged.is_empty() => "No risk".to_owned(),
        (0, 0) => "No risk as far as it can be judged".to_owned(),
        (0, _) => "No other risk".to_owned(),
        (number, _) => count(number, "risk"),
    };
    let summary = format!("{verdict}. Examined: {}.", list_examined(examination));
    text += &style.wrap_beside("", &summary);
    for (part, why) in &findings.unjudged {
        text += &style.wrap_beside("", &format!("Not judged: {} ({why}).", name_part(*part)));
    }
    text
}

/// Returns `None` unless all have the same text.
fn common<'a>(mut texts: impl Iterator<Item = Option<&'a String>>) -> Option<&'a String> {
    let first = texts.next()?;
    first.filter(|_| texts.all(|it| it == first))
}

fn list_examined(Examination { findings, ssds }: &Examination) -> String {
    let is_judged = |part: Part| !findings.unjudged.contains_key(&part);
    let mut parts = vec![
        count(findings.hosts, "host"),
        count(findings.osds, "OSD"),
        count(findings.pools, "pool"),
    ];
    let sites = findings.sites.iter().filter(|_| is_judged(Part::Sites));
    parts.extend(sites.map(|(kind, number)| count(*number, &kind.to_string())));
    parts.extend(is_judged(Part::Room).then(|| name_part(Part::Room).to_owned()));
    let services = findings
        .services
        .iter()
        .filter(|(kind, _)| is_judged(kind.part()));
    parts.extend(services.map(|(kind, number)| {
        let noun = match kind {
            ServiceKind::Monitors => "monitor",
            ServiceKind::Consul => "Consul server",
            ServiceKind::Iscsi => "iSCSI disk",
            ServiceKind::MetadataServers => "file system",
            ServiceKind::Gateways => "gateway",
            ServiceKind::Managers => "manager",
        };
        count(*number, noun)
    }));
    parts.extend((*ssds > 0).then(|| format!("the wear of {}", count(*ssds, "SSD"))));
    parts.join(", ")
}

pub(super) fn name_part(part: Part) -> &'static str {
    match part {
        Part::Placement => "where the copies are",
        Part::Room => "space for recovery",
        Part::Machines => "what shares a machine",
        Part::Sites => "what shares a site",
        Part::Monitors => "monitors",
        Part::Managers => "managers",
        Part::MetadataServers => "metadata servers",
        Part::Gateways => "gateways",
        Part::Nfs => "NFS services",
        Part::Ingress => "ingress services",
        Part::Consul => "Consul",
        Part::Iscsi => "iSCSI paths",
        Part::Wear => "the wear of SSDs",
    }
}
