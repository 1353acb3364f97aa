//! The step against each [`Suspect`].

use std::collections::BTreeSet;

use super::list::Context;
use crate::monitor::codes::CodeStep;
use crate::monitor::diagnosis::symptoms::{CommonSuspect, Sign};
use crate::text::is_same_machine;
use crate::text::name::Name;
use crate::triage::action::{Action, Step};
use crate::triage::shell::{self, Command};
use crate::triage::suspects::{Suspect, osds_with_read_errors, unsilenced_monitors};

pub(super) fn step(context: Context<'_>, suspect: &Suspect<'_>) -> Step {
    let Context {
        cluster,
        platform,
        own_node,
        ..
    } = context;
    let is_own_node = |machine: &&Name| is_same_machine(&machine.0, own_node);
    let runs =
        |machine: &&Name| is_own_node(machine) || cluster.situation().machine(machine).answers();
    let for_monitors = |action: fn(Vec<Name>) -> Action, monitors: &[&Name]| {
        let names: Vec<Name> = monitors.iter().copied().cloned().collect();
        let lines = platform.start_monitors(&names);
        action(names).running(lines)
    };
    match suspect {
        Suspect::RemovedOsds(removed) => {
            let osds = removed.iter().map(|(id, _)| *id).collect();
            let hosts: BTreeSet<Name> = removed
                .iter()
                .filter_map(|(_, host)| host.clone())
                .collect();
            Action::KeepDisksOfRemovedOsds {
                osds,
                hosts: Vec::from_iter(hosts),
            }
            .running([platform.list_osd_disks()])
        }
        // Whoever works on a silenced machine is asked first, unless that machine has sent this mail.
        Suspect::SilencedMonitors(monitors) if monitors.iter().all(is_own_node) => {
            for_monitors(Action::StartMonitors, monitors)
        }
        Suspect::SilencedMonitors(monitors) => {
            for_monitors(Action::PowerOnSilencedMonitors, monitors)
        }
        Suspect::MissingMonitors(monitors) if monitors.iter().all(runs) => {
            for_monitors(Action::StartMonitors, monitors)
        }
        Suspect::MissingMonitors(monitors) => for_monitors(Action::PowerOnMonitors, monitors),
        Suspect::AnyMonitor => Action::CheckMonitorHosts(unsilenced_monitors(cluster))
            .running(platform.start_all_monitors()),
        Suspect::OwnNetwork => {
            Action::CheckOwnNetwork(own_node.into()).running([Command::NetworkLinks])
        }
        Suspect::Network => CodeStep::SlowNetwork.into(),
        Suspect::Common(common) => against_common(context, common),
        Suspect::SlowDisks(slowest) => {
            let osds: Vec<_> = slowest.iter().map(|it| (it.osd, it.host.clone())).collect();
            let lines = shell::inspect_disks(&osds);
            Action::CheckSlowDisks(osds).running(lines)
        }
        Suspect::UnreadableCopies(errors) => {
            let osds = osds_with_read_errors(errors);
            let lines = shell::inspect_disks(&osds);
            Action::CheckUnreadableDisks(osds).running(lines)
        }
    }
}

fn against_common(context: Context<'_>, CommonSuspect { host, osd, sign }: &CommonSuspect) -> Step {
    let on_host = |action: fn(Name) -> Action| action(host.clone()).running([Command::KernelLog]);
    match (sign, *osd) {
        (Sign::SlowHeartbeat, _) => on_host(Action::CheckHostNetwork),
        (Sign::SlowWrites, None) => on_host(Action::CheckDiskController),
        (_, None) => on_host(Action::CheckSuspectHost),
        (Sign::StuckGroup, Some(osd)) => Action::RestartStuckOsd(osd, host.clone())
            .running(context.platform.restart_osd(osd, host)),
        (_, Some(osd)) => {
            let osds = [(osd, Some(host.clone()))];
            Action::CheckSlowDisks(osds.to_vec()).running(shell::inspect_disks(&osds))
        }
    }
}
