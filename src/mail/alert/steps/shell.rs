//! The commands that start daemons, show why they fail, or mark OSDs out.

use std::collections::BTreeSet;

use crate::facts::{Deployment, OsdId, Stop};
use crate::mail::render::blocks::COMMAND_COLUMNS;
use crate::mail::wording::down::MAX_ROWS;
use crate::monitor::problems::entity::Name;
use crate::text::display_width;
pub(super) use crate::text::shell_word as word;

/// A step has at most this many commands: one for each row of the table, and one for all.
const MAX_COMMANDS: usize = MAX_ROWS + 1;

/// Up to this many daemons get a command each, and more a loop.
const MAX_WITHOUT_LOOP: usize = 4;

pub(super) const KERNEL_LOG: &str = "dmesg -T -l err,warn";

pub(super) const SHOW_LINKS: &str = "ip -br address";

/// Names the disks of a few OSDs, and shows what the kernels of their hosts say.
pub(super) fn inspect_disks(osds: &[(OsdId, Option<&Name>)]) -> Vec<String> {
    let names = osds
        .iter()
        .take(MAX_WITHOUT_LOOP)
        .map(|(osd, _)| format!("ceph device ls-by-daemon {osd}"));
    names
        .chain(kernel_logs(osds.iter().filter_map(|(_, host)| *host)))
        .collect()
}

pub(super) fn kernel_logs<'a>(hosts: impl Iterator<Item = &'a Name>) -> Vec<String> {
    let hosts: BTreeSet<&Name> = hosts.collect();
    let commands = hosts
        .iter()
        .take(MAX_WITHOUT_LOOP)
        .map(|it| format!("{KERNEL_LOG}  # {it}"));
    commands.filter(|it| fits(it)).collect()
}

/// Shows the end of an OSD's log, on its machine.
pub(super) fn show_log(deployment: Deployment, osd: OsdId) -> String {
    match deployment {
        Deployment::Systemd => journal(&units(&[osd])),
        Deployment::Cephadm => format!("cephadm logs --name {osd} -- -n 100"),
    }
}

fn journal(unit: &str) -> String {
    format!("journalctl -n 100 -u {unit}")
}

pub(super) fn fits(command: &str) -> bool {
    display_width(command) <= COMMAND_COLUMNS
}

/// Returns the commands only if a mail has room for all of them.
fn if_they_fit(commands: Vec<String>) -> Option<Vec<String>> {
    (commands.len() <= MAX_COMMANDS && commands.iter().all(|it| fits(it))).then_some(commands)
}

/// After a few failures in half an hour, systemd refuses to start any daemon of Ceph.
fn reset_all(service: &str) -> String {
    format!("systemctl reset-failed '{service}@*'")
}

/// Starts all daemons of a `service`, such as `ceph-mgr`, on one machine, and shows their log.
pub(super) fn start_all(service: &str) -> Vec<String> {
    vec![
        reset_all(service),
        format!("systemctl start {service}.target"),
        journal(&format!("'{service}@*'")),
    ]
}

/// Starts monitors that have the names of their machines.
pub(super) fn start_monitors(monitors: &[&Name], on_each_host: &str) -> Vec<String> {
    let unit = |name: &Name| word(&format!("ceph-mon@{name}"));
    if let [name] = monitors {
        let [reset, start] =
            ["reset-failed", "start"].map(|verb| format!("systemctl {verb} {}", unit(name)));
        return vec![reset, start, journal(&unit(name))];
    }
    let starts = monitors
        .iter()
        .map(|it| format!("systemctl start {}  # {it}", unit(it)));
    [format!("{}  # {on_each_host}", reset_all("ceph-mon"))]
        .into_iter()
        .chain(starts)
        .collect()
}

/// Starts these OSDs in their order. With several machines, a comment says where each command runs.
pub(super) fn start_osds(
    deployment: Deployment,
    machines: &[(&Name, Vec<OsdId>)],
    stop: Option<Stop>,
    on_each_host: &str,
) -> Option<Vec<String>> {
    // A process that hangs counts as running.
    let verb = if stop == Some(Stop::Silent) {
        "restart"
    } else {
        "start"
    };
    let all: Vec<OsdId> = machines.iter().flat_map(|(_, ids)| ids).copied().collect();
    let may_have_failed = !matches!(stop, Some(Stop::Orderly | Stop::Silent));
    let commands = match (deployment, machines) {
        (Deployment::Cephadm, _) if all.len() <= MAX_WITHOUT_LOOP => all
            .iter()
            .map(|osd| format!("ceph orch daemon {verb} {osd}"))
            .collect(),
        (Deployment::Cephadm, _) => in_lines(&all, |ids| {
            format!(
                "for i in {}; do ceph orch daemon {verb} osd.$i; done",
                numbers(ids, " ")
            )
        }),
        (Deployment::Systemd, [_]) => {
            let reset =
                Some(format!("systemctl reset-failed {}", units(&all))).filter(|it| fits(it));
            let reset = may_have_failed.then(|| reset.unwrap_or_else(|| reset_all("ceph-osd")));
            let starts = in_lines(&all, |ids| format!("systemctl {verb} {}", units(ids)));
            reset.into_iter().chain(starts).collect()
        }
        (Deployment::Systemd, _) => {
            let reset =
                may_have_failed.then(|| format!("{}  # {on_each_host}", reset_all("ceph-osd")));
            let starts = machines.iter().flat_map(|(name, ids)| {
                in_lines(ids, |ids| {
                    format!("systemctl {verb} {}  # {name}", units(ids))
                })
            });
            reset.into_iter().chain(starts).collect()
        }
    };
    if_they_fit(commands)
}

pub(super) fn mark_out(osds: &[OsdId]) -> Option<Vec<String>> {
    if_they_fit(in_lines(osds, |ids| {
        format!("ceph osd out {}", numbers(ids, " "))
    }))
}

fn numbers(ids: &[OsdId], separator: &str) -> String {
    let numbers: Vec<String> = ids.iter().map(|id| id.0.to_string()).collect();
    numbers.join(separator)
}

fn units(ids: &[OsdId]) -> String {
    match ids {
        [id] => format!("ceph-osd@{}", id.0),
        _ => format!("ceph-osd@{{{}}}", numbers(ids, ",")),
    }
}

/// Divides the OSDs among as few commands as fit. Stops once there are too many for a step.
fn in_lines(mut ids: &[OsdId], command: impl Fn(&[OsdId]) -> String) -> Vec<String> {
    let mut commands = Vec::new();
    while !ids.is_empty() && commands.len() <= MAX_COMMANDS {
        let fitting = (2..=ids.len()).take_while(|it| fits(&command(&ids[..*it])));
        let (first, rest) = ids.split_at(fitting.last().unwrap_or(1));
        commands.push(command(first));
        ids = rest;
    }
    commands
}

/// For cephadm. Ceph 20 refuses `restart` for a gateway that has failed.
pub(super) fn start_daemon(daemon: &str) -> String {
    format!("ceph orch daemon start {}", word(daemon))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::process::Command;

    use super::*;

    /// Returns the OSDs that bash would start, in their order.
    fn started(commands: &[String]) -> Vec<i64> {
        let script = format!(
            "systemctl() {{ echo \"$@\"; }}; ceph() {{ echo \"$@\"; }}\n{}",
            commands.join("\n")
        );
        let output = Command::new("bash").args(["-c", &script]).output().unwrap();
        let printed = String::from_utf8(output.stdout).unwrap();
        let starts = printed.lines().filter(|it| !it.starts_with("reset-failed"));
        let names = starts.flat_map(str::split_whitespace);
        names
            .filter_map(|it| it.rsplit_once(['@', '.'])?.1.parse().ok())
            .collect()
    }

    #[test]
    fn every_osd_is_started_once_and_in_order() {
        let names: [Name; 2] = ["node4".into(), "node1".into()];
        let osds = [(100..130).map(OsdId).collect::<Vec<_>>(), vec![OsdId(3)]];
        let machines: Vec<(&Name, Vec<OsdId>)> = names.iter().zip(osds).collect();
        for deployment in [Deployment::Systemd, Deployment::Cephadm] {
            for some in [&machines[..], &machines[..1], &machines[1..]] {
                let commands = start_osds(deployment, some, None, "on each host").unwrap();
                let expected: Vec<i64> = some
                    .iter()
                    .flat_map(|(_, ids)| ids)
                    .map(|it| it.0)
                    .collect();
                assert_eq!(started(&commands), expected, "{commands:#?}");
            }
        }
    }

    #[test]
    fn thousands_of_osds_get_no_commands_rather_than_some() {
        let name = Name::from("node1");
        let machines = [(&name, (0..3000).map(OsdId).collect())];
        assert_eq!(start_osds(Deployment::Cephadm, &machines, None, ""), None);
    }
}
