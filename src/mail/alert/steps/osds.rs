//! The steps for OSDs that are down. Each follows from why they are down, and none can destroy
//! data.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::Steps;
use crate::facts::{Deployment, DiskRole, DownOsd, Flag, OsdId, Stop};
use crate::mail::alert::ContentBuilder;
use crate::mail::render::blocks::{COMMAND_COLUMNS, Step};
use crate::mail::wording::osd_causes::{describe_role, shared_disks, suspect_disks};
use crate::mail::wording::phrases::format_osd_ranges;
use crate::mail::wording::selector::Selector;
use crate::monitor::memory::impact::ClientAccess;
use crate::monitor::problems::entity::Name;
use crate::monitor::problems::osd_cause::Reason;
use crate::notify::diff::ProblemRef;
use crate::tr;

/// A step has at most this many commands.
const MAX_COMMANDS: usize = 4;

/// If more steps than this would start OSDs, one without commands stands for all.
const MAX_STEPS: usize = 2;

/// A step names at most this many OSDs.
const MAX_NAMED: usize = 100;

const STOPPED: Reason = Reason::Stopped(Stop::Orderly);

type ByMachine<'a> = BTreeMap<Option<&'a Name>, Vec<ProblemRef<'a>>>;

impl ContentBuilder<'_> {
    pub(super) fn add_steps_for_osds(&self, osds: &[ProblemRef<'_>], steps: &mut Steps) {
        let catalog = &self.sender.catalog;
        let cluster = self.notification.cluster;
        let (destroyed, mut down): (Vec<ProblemRef<'_>>, Vec<_>) = osds
            .iter()
            .partition(|(_, it)| it.detail.osd().is_some_and(DownOsd::is_destroyed));
        if !down.is_empty() && cluster.maintenance.flags.contains(&Flag::Noup) {
            steps.push(tr!(catalog, "step-unset-noup"));
        }
        let mut for_disks = self.step_for_disks(&mut down);
        // While clients wait, an OSD that can be started helps sooner than a disk.
        let is_blocked = cluster.assessment().pool_access() == ClientAccess::Unreachable;
        steps.extend(for_disks.take_if(|_| !is_blocked));
        let mut machines = ByMachine::new();
        for osd in down {
            machines
                .entry(osd.1.machine.as_ref())
                .or_default()
                .push(osd);
        }
        steps.extend(self.steps_for_machines(&mut machines));
        steps.extend(self.steps_to_start(&machines));
        steps.extend(for_disks);
        if !destroyed.is_empty() {
            let ids = format_osd_ranges(catalog, &destroyed);
            steps.push(tr!(catalog, "step-replace-destroyed", ids));
        }
    }

    /// Returns the step for OSDs whose disk is under suspicion, and takes those out of `osds`.
    pub(super) fn step_for_disks(&self, osds: &mut Vec<ProblemRef<'_>>) -> Option<String> {
        let catalog = &self.sender.catalog;
        let is_suspect = |(_, osd): &ProblemRef<'_>| {
            osd.cause.disk_error.is_some() || osd.cause.shared_disk.is_some()
        };
        let suspects: Vec<ProblemRef<'_>> = osds.extract_if(.., |it| is_suspect(it)).collect();
        let own = suspect_disks(suspects.iter().copied()).into_iter();
        let own = own.filter_map(|group| group.first()?.1.cause.disk_error);
        let shared = shared_disks(&suspects)
            .into_iter()
            .map(|(disk, _)| disk.role);
        let roles: Vec<DiskRole> = own.chain(shared).collect();
        let (number, role) = (roles.len(), describe_role(catalog, *roles.first()?));
        let ids = format_osd_ranges(catalog, &suspects);
        let cluster = self.notification.cluster;
        let may_hold_last_copy = cluster.assessment().consequences.is_data_stranded()
            || !cluster.assessment().pool_access().seems_fine();
        Some(if may_hold_last_copy {
            tr!(catalog, "step-rescue-disk", number, role, ids)
        } else {
            tr!(catalog, "step-faulty-disk", number, role, ids)
        })
    }

    /// Sends the reader to each machine whose OSDs are all down. Takes it out of `machines` unless
    /// it is known to run, or has only one OSD: then either may be at fault.
    fn steps_for_machines(&self, machines: &mut ByMachine<'_>) -> Vec<String> {
        let catalog = &self.sender.catalog;
        let topology = &self.notification.cluster.topology;
        let dark = topology.machines_without_osds_up();
        let (mut lost, mut running) = (Vec::new(), Vec::new());
        machines.retain(|machine, osds| {
            let Some(machine) = machine.filter(|it| dark.contains(it)) else {
                return true;
            };
            // Only a machine that runs refuses connections to a process that has ended.
            let has_answered = osds
                .iter()
                .all(|(_, it)| it.cause.stop == Some(Stop::Ended));
            let is_stopped = osds.iter().all(|(_, it)| it.cause.reason() == STOPPED);
            if is_stopped && topology.nodes_up.contains(machine) {
                return true;
            }
            match (
                has_answered || topology.nodes_up.contains(machine),
                osds.len(),
            ) {
                (true, 1) => {}
                (true, _) => running.push(machine),
                (false, _) => lost.push(machine),
            }
            has_answered || osds.len() == 1
        });
        let (lost, names) = self.count_and_list(lost);
        let (running, nodes) = self.count_and_list(running);
        let lost = (lost > 0).then(|| tr!(catalog, "step-start-node", number = lost, names));
        let running = (running > 0).then(|| tr!(catalog, "step-all-osds-of-node", nodes));
        lost.into_iter().chain(running).collect()
    }

    fn steps_to_start(&self, machines: &ByMachine<'_>) -> Vec<Step> {
        let catalog = &self.sender.catalog;
        let mut groups: BTreeMap<_, Vec<ProblemRef<'_>>> = BTreeMap::new();
        for (machine, osds) in machines {
            for osd in osds {
                // The OSDs that somebody may have stopped on purpose come last.
                let stop = Reverse(stop_for_step(osd.1.cause.reason()));
                groups.entry((stop, *machine)).or_default().push(*osd);
            }
        }
        let with_commands: Option<Vec<Step>> = groups
            .iter()
            .map(|((stop, machine), osds)| self.step_with_commands((*machine)?, stop.0, osds))
            .take(MAX_STEPS + 1)
            .collect();
        with_commands
            .filter(|it| it.len() <= MAX_STEPS)
            .unwrap_or_else(|| {
                let mut all: Vec<ProblemRef<'_>> = machines.values().flatten().copied().collect();
                all.sort_by_key(|(entity, _)| *entity);
                if all.len() > MAX_NAMED {
                    return vec![tr!(catalog, "step-start-many-osds").into()];
                }
                let what = format_osd_ranges(catalog, &all);
                vec![tr!(catalog, "step-stopped", what, number = all.len()).into()]
            })
    }

    /// Returns `None` unless the commands are certain.
    fn step_with_commands(
        &self,
        machine: &Name,
        stop: Option<Stop>,
        osds: &[ProblemRef<'_>],
    ) -> Option<Step> {
        let catalog = &self.sender.catalog;
        let cluster = self.notification.cluster;
        // `ceph orch` hangs without a manager.
        let can_run = |it: &Deployment| *it != Deployment::Cephadm || !cluster.has_no_manager();
        let deployment = cluster.diagnosis.deployment.filter(can_run)?;
        let ids: Vec<OsdId> = osds.iter().filter_map(|(it, _)| it.osd()).collect();
        let commands = start_commands(deployment, &ids, stop)?;
        let stop = stop.map_or("Unknown", Stop::selector);
        let what = format_osd_ranges(catalog, osds);
        let host = machine.to_string();
        let number = ids.len();
        let text = tr!(catalog, "step-start-osd", stop, what, host, number);
        Some(Step { text, commands })
    }
}

fn stop_for_step(reason: Reason) -> Option<Stop> {
    match reason {
        Reason::Unknown => None,
        Reason::Stopped(stop) => Some(stop),
        Reason::Crashed | Reason::DiskError(_) => Some(Stop::Ended),
    }
}

/// Returns `None` if the commands would be too many or too long for a mail.
fn start_commands(
    deployment: Deployment,
    osds: &[OsdId],
    stop: Option<Stop>,
) -> Option<Vec<String>> {
    // A process that hangs counts as running.
    let verb = match stop {
        Some(Stop::Silent) => "restart",
        _ => "start",
    };
    let commands: Vec<String> = match deployment {
        Deployment::Cephadm => osds
            .iter()
            .map(|osd| format!("ceph orch daemon {verb} {osd}"))
            .collect(),
        Deployment::Systemd => {
            let ids: Vec<String> = osds.iter().map(|id| id.0.to_string()).collect();
            let units = match &ids[..] {
                [id] => format!("ceph-osd@{id}"),
                _ => format!("ceph-osd@{{{}}}", ids.join(",")),
            };
            // After three failures in 30 minutes, systemd refuses to start an OSD.
            let may_have_failed = !matches!(stop, Some(Stop::Orderly | Stop::Silent));
            let verbs = may_have_failed.then_some("reset-failed").into_iter();
            verbs
                .chain([verb])
                .map(|verb| format!("systemctl {verb} {units}"))
                .collect()
        }
    };
    let is_short = commands.iter().all(|it| it.len() <= COMMAND_COLUMNS);
    (is_short && commands.len() <= MAX_COMMANDS).then_some(commands)
}
