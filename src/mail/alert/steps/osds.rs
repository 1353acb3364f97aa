//! The steps for nodes and OSDs that are down. Each follows from why they are down, and none can
//! destroy data. What failed last comes first, because it has the newest copies.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashSet};

use jiff::Timestamp;

use super::{Purpose, Steps, shell};
use crate::config::CheckName;
use crate::facts::{Deployment, DiskRole, DownOsd, Flag, OsdId, Stop};
use crate::mail::alert::ContentBuilder;
use crate::mail::render::blocks::Step;
use crate::mail::wording::causes::CauseGroup;
use crate::mail::wording::down::Mark;
use crate::mail::wording::osd_causes::{describe_role, shared_disks, suspect_disks};
use crate::mail::wording::phrases::{self, format_osd_ranges};
use crate::mail::wording::selector::Selector;
use crate::mail::wording::titles::domains_down_title;
use crate::monitor::assessment::statement::Data;
use crate::monitor::problems::entity::Name;
use crate::monitor::problems::osd_cause::{Reason, common_crash_error};
use crate::notify::diff::ProblemRef;
use crate::text::is_same_machine;
use crate::tr;

/// Up to this many machines get a step each. More share one.
const MAX_OWN_STEPS: usize = 2;

/// A step without commands names at most this many OSDs, or ranges of them.
const MAX_NAMED: usize = 40;

/// If more machines than this fail together, they probably share the cause.
const MAX_UNRELATED: usize = 3;

/// The OSDs that are down on one machine.
struct Machine<'a> {
    name: Option<&'a Name>,
    osds: Vec<ProblemRef<'a>>,
}

impl Machine<'_> {
    fn may_be_planned(&self) -> bool {
        let mut osds = self.osds.iter();
        osds.all(|it| stop_of(it) == Some(Stop::Orderly) || is_at_work(it))
    }
}

/// Returns whether somebody may be working on this node or OSD, even if it failed before that.
fn is_at_work((_, problem): &ProblemRef<'_>) -> bool {
    problem.is_silenced() || Mark::of_withheld(problem) == Some(Mark::Maintenance)
}

/// What the OSDs of a machine show about the machine itself.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Suspicion {
    None,
    /// It runs, but all its OSDs are down.
    Running,
    /// None of its OSDs is up, and nothing shows that it runs.
    Lost,
}

/// A step, and the latest failure among the OSDs that it may bring back.
type Start = (Option<Timestamp>, Step);

fn last_failure(problems: &[ProblemRef<'_>]) -> Option<Timestamp> {
    problems.iter().map(|(_, it)| it.last_onset()).max()
}

/// Returns the machines of these OSDs, beginning with the latest failure.
fn by_machine<'a>(down: impl IntoIterator<Item = ProblemRef<'a>>) -> Vec<Machine<'a>> {
    let mut machines: BTreeMap<Option<&Name>, Vec<ProblemRef<'a>>> = BTreeMap::new();
    for osd in down {
        machines
            .entry(osd.1.machine.as_ref())
            .or_default()
            .push(osd);
    }
    let mut machines: Vec<Machine<'a>> = machines
        .into_iter()
        .map(|(name, osds)| Machine { name, osds })
        .collect();
    machines.sort_by_key(|it| Reverse(last_failure(&it.osds)));
    machines
}

fn stop_of((_, osd): &ProblemRef<'_>) -> Option<Stop> {
    match osd.cause.reason() {
        Reason::Unknown => None,
        Reason::Stopped(stop) => Some(stop),
        Reason::Crashed | Reason::DiskError(_) => Some(Stop::Ended),
    }
}

impl ContentBuilder<'_> {
    pub(super) fn add_steps_for_nodes(
        &self,
        cause: &CauseGroup<'_>,
        purpose: Purpose,
        steps: &mut Steps,
    ) {
        steps.extend(self.step_for_shared_cause(cause, cause.entities.len()));
        let mut down = cause.entities.clone();
        down.sort_by_key(|(_, it)| Reverse(it.last_onset()));
        let catalog = &self.sender.catalog;
        let (at_work, failed): (Vec<_>, Vec<_>) = down.into_iter().partition(is_at_work);
        let is_needed = |(node, _): &ProblemRef<'_>| {
            let (name, mut osds) = (node.node(), cause.osds.clone());
            osds.retain(|(_, it)| it.machine.as_ref() == name);
            purpose <= Purpose::Restore
                && (!self.are_pools_blocked() || self.is_needed(&Machine { name, osds }))
        };
        let (needed, spared): (Vec<_>, Vec<_>) = at_work.into_iter().partition(is_needed);
        let listed = |some: &[ProblemRef<'_>]| self.count_and_list(some.iter().map(|(it, _)| it));
        if let (number @ 1.., names) = listed(&failed) {
            steps.push(tr!(catalog, "step-start-node", number, names));
        }
        let mut in_doubt = failed;
        in_doubt.retain(|(node, _)| {
            node.node()
                .is_some_and(|it| self.has_osds_counted_as_up(it))
        });
        if let (number @ 1.., nodes) = listed(&in_doubt) {
            steps.push(self.step_to_start_consul(tr!(
                catalog,
                "step-agent-if-running",
                number,
                nodes
            )));
        }
        if let (number @ 1.., names) = listed(&needed) {
            steps.push(tr!(catalog, "step-start-needed-node", number, names));
        }
        if let (number @ 1.., names) = listed(&spared) {
            steps.push(tr!(catalog, "step-ask-about-node", names, number));
        }
        steps.extend(self.step_to_unset_noup().filter(|_| !cause.osds.is_empty()));
        steps.extend(self.step_for_disks(&mut cause.osds.clone()));
    }

    /// With few hosts left, Ceph is slow to notice a dead one, so Consul alone decides that a node is
    /// down. If its OSDs count as up, perhaps only its agent has failed.
    fn has_osds_counted_as_up(&self, node: &Name) -> bool {
        let cluster = self.notification.cluster;
        let mut hosts = cluster.topology.hosts.values();
        cluster.is_current(CheckName::Osds)
            && hosts.any(|it| it.up > 0 && it.node.as_ref() == Some(node))
    }

    pub(super) fn add_steps_for_osds(&self, cause: &CauseGroup<'_>, steps: &mut Steps) {
        let catalog = &self.sender.catalog;
        let (destroyed, mut down): (Vec<ProblemRef<'_>>, Vec<_>) = (cause.entities.iter())
            .partition(|(_, it)| it.detail.osd().is_some_and(DownOsd::is_destroyed));
        steps.extend(self.step_to_unset_noup().filter(|_| !down.is_empty()));
        let for_disks = self.step_for_disks(&mut down);
        // An OSD that crashes again and again is as unlikely to stay up as many that crash alike.
        let looping = down
            .iter()
            .filter(|(_, it)| it.flap_count().is_some() || it.cause.equal_crashes.is_some());
        let error = common_crash_error(down.iter().map(|(_, it)| &it.cause)).or(looping
            .filter_map(|(_, it)| it.cause.crash_error.as_deref())
            .next());
        let is_alike = |(_, osd): &ProblemRef<'_>| {
            error.is_some() && osd.cause.crash_error.as_deref() == error
        };
        let mut look_up = down
            .iter()
            .find(|it| is_alike(it))
            .map(|it| self.step_to_look_up_crash(it));
        // If most have crashed alike, starting them will hardly help.
        steps.extend(
            look_up.take_if(|_| down.iter().filter(|it| is_alike(it)).count() * 2 > down.len()),
        );

        let dark = self
            .notification
            .cluster
            .topology
            .machines_without_osds_up();
        let (lost, others): (Vec<_>, Vec<_>) = by_machine(down)
            .into_iter()
            .partition(|it| self.suspicion(it, &dark) == Suspicion::Lost);
        // A crash that several machines share is not their fault.
        let is_widespread = others
            .iter()
            .filter(|it| it.osds.iter().any(is_alike))
            .count()
            > 1;
        let is_unexplained = |machine: &&Machine<'_>| {
            let mut osds = machine.osds.iter();
            osds.any(|it| stop_of(it) != Some(Stop::Orderly) && !(is_widespread && is_alike(it)))
        };
        let unexplained = lost.iter().chain(&others).filter(is_unexplained).count();
        let mut shared = self
            .step_for_shared_cause(cause, unexplained)
            .filter(|_| unexplained > 0);
        steps.extend(shared.take_if(|_| !lost.is_empty()));
        let running = others
            .iter()
            .filter(|it| self.suspicion(it, &dark) == Suspicion::Running && is_unexplained(it));
        let (number, nodes) = self.count_and_list(running.filter_map(|it| it.name));
        let for_running = (number > 0).then(|| tr!(catalog, "step-all-osds-of-node", nodes));
        let for_running = for_running.map(|it| Step::with_command(it, shell::KERNEL_LOG));
        let mut checks: Vec<Step> = [shared.map(Step::from), for_running, for_disks]
            .into_iter()
            .flatten()
            .collect();

        // The step for a machine that runs already names its disks and its network.
        let if_again = self
            .step_if_osds_hang_again(&others)
            .filter(|_| number == 0);
        // Nobody may switch on a machine without asking those who work on it.
        let (planned, failed): (Vec<_>, Vec<_>) =
            lost.into_iter().partition(Machine::may_be_planned);
        let mut starts = self.steps_for_lost_machines(&failed);
        starts.extend(self.steps_for_lost_machines(&planned));
        starts.extend(self.steps_to_start(others.iter().flat_map(|it| &it.osds).copied()));
        // While clients wait, an OSD that can be started helps sooner than the search for a cause.
        if self.are_pools_blocked() {
            starts.sort_by_key(|(latest, _)| Reverse(*latest));
        } else {
            steps.extend(checks.drain(..));
        }
        let has_starts = !starts.is_empty();
        steps.extend(starts.into_iter().map(|(_, step)| step));
        steps.extend(self.step_for_monitors_beside(&others));
        let searches = if_again.into_iter().chain(checks).chain(look_up);
        if has_starts && self.are_pools_blocked() {
            steps.follow_ups.extend(searches);
        } else {
            steps.extend(searches);
        }
        if !destroyed.is_empty() {
            let ids = format_osd_ranges(catalog, &destroyed);
            steps.push(tr!(catalog, "step-replace-destroyed", ids));
        }
    }

    /// A monitor that fails with all OSDs of its machine has no alert of its own. If the machine
    /// runs, starting the OSDs does not bring the monitor back.
    fn step_for_monitors_beside(&self, running: &[Machine<'_>]) -> Option<Step> {
        let monitors = self.notification.cluster.monitors_on_dead_machines();
        let is_there = |monitor: &&Name| {
            let mut names = running.iter().filter_map(|it| it.name);
            names.any(|it| is_same_machine(&it.0, &monitor.0))
        };
        self.step_to_start_monitors(&monitors.into_iter().filter(is_there).cloned().collect())
    }

    fn step_if_osds_hang_again(&self, machines: &[Machine<'_>]) -> Option<Step> {
        let (catalog, cluster) = (&self.sender.catalog, self.notification.cluster);
        let running = machines.iter().filter(|it| {
            it.name
                .is_some_and(|name| cluster.does_machine_answer(name))
        });
        let mut hung: Vec<ProblemRef<'_>> = running.flat_map(|it| &it.osds).copied().collect();
        hung.retain(|it| stop_of(it) == Some(Stop::Silent));
        hung.sort_by_key(|(entity, _)| *entity);
        let (number, ids) = (hung.len(), format_osd_ranges(catalog, &hung));
        (number > 0).then(|| Step {
            text: tr!(catalog, "step-hangs-again", number, ids),
            commands: shell::kernel_logs(hung.iter().filter_map(|(_, it)| it.machine.as_ref())),
        })
    }

    fn step_to_look_up_crash(&self, (entity, osd): &ProblemRef<'_>) -> Step {
        let catalog = &self.sender.catalog;
        let deployment = self.notification.cluster.diagnosis.deployment;
        let log = deployment
            .zip(entity.osd())
            .map(|(it, id)| shell::show_log(it, id));
        let on_host = log
            .zip(osd.machine.as_ref())
            .map(|(it, host)| format!("{it}  # {host}"));
        let command = on_host
            .filter(|it| shell::fits(it))
            .unwrap_or_else(|| "ceph crash ls-new".to_owned());
        Step::with_command(
            tr!(catalog, "step-look-up-crash", osd = entity.to_string()),
            &command,
        )
    }

    /// The machines must be alike in [`Machine::may_be_planned`].
    fn steps_for_lost_machines(&self, lost: &[Machine<'_>]) -> Vec<Start> {
        let Some(latest) = lost.first() else {
            return Vec::new();
        };
        let (number, names) = self.count_and_list(lost.iter().filter_map(|it| it.name));
        let catalog = &self.sender.catalog;
        let check = if !latest.may_be_planned() {
            tr!(catalog, "step-start-node", number, names)
        } else if lost.iter().any(|it| self.is_needed(it)) {
            tr!(catalog, "step-start-needed-node", number, names)
        } else {
            tr!(catalog, "step-start-stopped-node", number, names)
        };
        // A silent machine must come back first. With one OSD, either may be at fault.
        let startable = lost.iter().flat_map(|machine| {
            let own = machine.osds.iter();
            own.filter(|it| machine.osds.len() == 1 || stop_of(it) != Some(Stop::Silent))
        });
        let mut starts = vec![(last_failure(&latest.osds), check.into())];
        starts.extend(self.steps_to_start(startable.copied()));
        starts
    }

    /// Returns whether blocked data may wait for one of these OSDs.
    fn is_needed(&self, machine: &Machine<'_>) -> bool {
        let awaited = &self
            .notification
            .cluster
            .assessment()
            .consequences
            .pools
            .awaited;
        let mut ids = machine.osds.iter().filter_map(|(it, _)| it.osd());
        self.are_pools_blocked() && (awaited.is_empty() || ids.any(|id| awaited.contains(&id)))
    }

    fn step_to_unset_noup(&self) -> Option<String> {
        let has_noup = self
            .notification
            .cluster
            .maintenance
            .flags
            .contains(&Flag::Noup);
        has_noup.then(|| tr!(self.sender.catalog, "step-unset-noup"))
    }

    /// Sends the reader to the power supply or switch that these `machines` share.
    fn step_for_shared_cause(&self, cause: &CauseGroup<'_>, machines: usize) -> Option<String> {
        let catalog = &self.sender.catalog;
        // A rack is down as a whole even if one of its machines is silenced, or has a faulty disk.
        let all = self.agenda.items.iter().flat_map(|it| &it.cause.entities);
        let alike = all.filter(|(it, _)| it.category() == cause.entity.category());
        let whole = CauseGroup {
            entities: alike.copied().collect(),
            ..cause.clone()
        };
        let domains = |it| domains_down_title(catalog, self.notification.cluster, it);
        match domains(&whole).or_else(|| domains(cause)) {
            Some(place) => Some(tr!(catalog, "step-shared", place)),
            None => (machines > MAX_UNRELATED).then(|| tr!(catalog, "step-shared-by-all")),
        }
    }

    /// Returns the step for OSDs whose disk is under suspicion, and takes those out of `osds`.
    pub(super) fn step_for_disks(&self, osds: &mut Vec<ProblemRef<'_>>) -> Option<Step> {
        let catalog = &self.sender.catalog;

        let suspects: Vec<ProblemRef<'_>> = osds
            .extract_if(.., |(_, it)| it.cause.blames_disk())
            .collect();
        let own = suspect_disks(suspects.iter().copied()).into_iter();
        let own = own.filter_map(|group| group.first()?.1.cause.disk_error);
        let shared = shared_disks(&suspects)
            .into_iter()
            .map(|(disk, _)| disk.role);
        let roles: Vec<DiskRole> = own.chain(shared).collect();
        let (number, role) = (roles.len(), describe_role(catalog, *roles.first()?));
        let ids = format_osd_ranges(catalog, &suspects);
        let assessment = self.notification.cluster.assessment();
        // Ceph may count no missing copies in a group that is blocked.
        let has_all_copies = assessment.data().eq([&Data::Complete]) && !self.are_pools_blocked();
        let may_hold_last_copy = assessment.consequences.is_data_stranded()
            || !(assessment.pool_access().seems_fine() || has_all_copies);
        let hosts = || suspects.iter().filter_map(|(_, it)| it.machine.as_ref());
        let text = match hosts().next() {
            Some(host) if may_hold_last_copy && number == 1 => {
                let ids = tr!(catalog, "on-host", name = ids, host = host.to_string());
                tr!(catalog, "step-rescue-disk", number, role, ids)
            }
            _ if may_hold_last_copy => tr!(catalog, "step-rescue-disk", number, role, ids),
            Some(host) if number == 1 => tr!(
                catalog,
                "step-that-disk",
                role,
                ids,
                host = host.to_string()
            ),
            _ => tr!(catalog, "step-faulty-disk", number, role, ids),
        };
        let commands = shell::kernel_logs(hosts());
        Some(Step { text, commands })
    }

    fn suspicion(&self, machine: &Machine<'_>, dark: &HashSet<&Name>) -> Suspicion {
        let Some(name) = machine.name.filter(|it| dark.contains(it)) else {
            return Suspicion::None;
        };
        let are_all = |stop: Stop| machine.osds.iter().all(|it| stop_of(it) == Some(stop));
        let is_up = self.notification.cluster.does_machine_answer(name);
        // Only a machine that runs refuses connections to a process that has ended.
        if !is_up && !are_all(Stop::Ended) {
            Suspicion::Lost
        } else if machine.osds.len() > 1 && !are_all(Stop::Orderly) {
            Suspicion::Running
        } else {
            Suspicion::None
        }
    }

    /// Those that somebody may have stopped on purpose come last.
    fn steps_to_start<'p>(&self, osds: impl Iterator<Item = ProblemRef<'p>>) -> Vec<Start> {
        let mut by_stop: BTreeMap<Reverse<Option<Stop>>, Vec<ProblemRef<'p>>> = BTreeMap::new();
        for osd in osds {
            by_stop.entry(Reverse(stop_of(&osd))).or_default().push(osd);
        }
        let mut groups: Vec<(Option<Stop>, Vec<Machine<'p>>)> = by_stop
            .into_iter()
            .map(|(stop, it)| (stop.0, by_machine(it)))
            .collect();
        groups.sort_by_key(|(stop, machines)| {
            let latest = machines.first().and_then(|it| last_failure(&it.osds));
            (*stop == Some(Stop::Orderly), Reverse(latest))
        });
        let number: usize = groups.iter().map(|(_, machines)| machines.len()).sum();
        let size = if number <= MAX_OWN_STEPS { 1 } else { number };
        let (mut steps, mut others) = (Vec::new(), Vec::new());
        for (stop, machines) in &groups {
            for some in machines.chunks(size) {
                match self.step_with_commands(some, *stop) {
                    Some(step) => steps.push((last_failure(&some[0].osds), step)),
                    None => others.extend(some.iter().flat_map(|it| &it.osds)),
                }
            }
        }
        if !others.is_empty() {
            steps.push((last_failure(&others), self.step_without_commands(others)));
        }
        steps
    }

    /// Returns `None` unless the commands are certain, and fit into the mail.
    fn step_with_commands(&self, machines: &[Machine<'_>], stop: Option<Stop>) -> Option<Step> {
        let catalog = &self.sender.catalog;
        let ids_on =
            |machine: &Machine<'_>| machine.osds.iter().filter_map(|(it, _)| it.osd()).collect();
        let named: Vec<(&Name, Vec<OsdId>)> = machines
            .iter()
            .map(|it| Some((it.name?, ids_on(it))))
            .collect::<Option<_>>()?;
        let on_each_host = tr!(catalog, "on-each-host");
        let deployment = self.usable_deployment()?;
        let mut commands = shell::start_osds(deployment, &named, stop, &on_each_host)?;
        let number: usize = named.iter().map(|(_, ids)| ids.len()).sum();
        let cluster = self.notification.cluster;
        let mut osds = machines.iter().flat_map(|it| &it.osds);
        let dark = cluster.topology.machines_without_osds_up();
        let stop = match stop {
            // The step before is about the machine.
            Some(Stop::Orderly) if matches!(machines, [only] if self.suspicion(only, &dark) == Suspicion::Lost) => {
                if machines.iter().any(|it| self.is_needed(it)) {
                    "Off"
                } else {
                    "OffByPlan"
                }
            }
            Some(Stop::Silent) if named.iter().all(|(it, _)| cluster.does_machine_answer(it)) => {
                "Hangs"
            }
            Some(Stop::Ended)
                if !self.are_pools_blocked()
                    && osds.all(|(_, it)| it.cause.equal_crashes.is_some()) =>
            {
                "Looping"
            }
            Some(Stop::Orderly) if machines.iter().any(|it| self.is_needed(it)) => "Needed",
            _ => stop.map_or("Unknown", Stop::selector),
        };
        let text = match &named[..] {
            [(host, ids)] => {
                let failed = ids.first().filter(|_| stop == Stop::Ended.selector());
                commands.extend(failed.map(|it| shell::show_log(deployment, *it)));
                let what = phrases::format_osd_ids(catalog, ids);
                tr!(
                    catalog,
                    "step-start-osd",
                    stop,
                    what,
                    host = host.to_string(),
                    number
                )
            }
            _ => tr!(
                catalog,
                "step-start-osds-of-hosts",
                stop,
                number,
                hosts = named.len()
            ),
        };
        Some(Step { text, commands })
    }

    fn usable_deployment(&self) -> Option<Deployment> {
        let cluster = self.notification.cluster;
        // `ceph orch` hangs without a manager.
        let can_run = |it: &Deployment| *it != Deployment::Cephadm || !cluster.has_no_manager();
        cluster.diagnosis.deployment.filter(can_run)
    }

    fn step_without_commands(&self, mut osds: Vec<ProblemRef<'_>>) -> Step {
        let catalog = &self.sender.catalog;
        let number = osds.len();
        // The target restarts no OSD that hangs, and a stop may be planned.
        let have_ended = osds
            .iter()
            .all(|it| matches!(stop_of(it), None | Some(Stop::Ended)));
        if number > MAX_NAMED && have_ended && self.usable_deployment() == Some(Deployment::Systemd)
        {
            let (text, commands) = (
                tr!(catalog, "step-start-all-osds"),
                shell::start_all("ceph-osd"),
            );
            return Step { text, commands };
        }
        if number > MAX_NAMED {
            return tr!(catalog, "step-start-many-osds").into();
        }
        osds.sort_by_key(|(entity, it)| (Reverse(it.last_onset()), *entity));
        let what = phrases::list_osds(catalog, &osds, MAX_NAMED);
        tr!(catalog, "step-stopped", what, number).into()
    }
}
