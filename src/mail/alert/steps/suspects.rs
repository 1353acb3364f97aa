//! The step against each [`Suspect`].

use std::collections::BTreeSet;

use super::{has_systemd_units, shell};
use crate::facts::OsdId;
use crate::mail::alert::ContentBuilder;
use crate::mail::alert::suspects::Suspect;
use crate::mail::render::blocks::Step;
use crate::mail::wording::phrases::{format_osd_ids, list_osds_on_hosts, quote_word};
use crate::monitor::problems::entity::Name;
use crate::text::{is_same_machine, sanitize_name};
use crate::tr;

impl ContentBuilder<'_> {
    pub(in crate::mail::alert) fn monitors_not_at_work(&self) -> impl Iterator<Item = &Name> {
        let cluster = self.notification.cluster;
        cluster
            .topology
            .monitors
            .difference(&cluster.clues.silenced_monitors)
    }

    pub(super) fn step_against(&self, suspect: &Suspect<'_>) -> Step {
        let (catalog, cluster) = (&*self.sender.catalog, self.notification.cluster);
        let start = |monitors: &[&Name]| {
            let commands = || shell::start_monitors(monitors, &tr!(catalog, "on-each-host"));
            has_systemd_units(cluster)
                .then(commands)
                .unwrap_or_default()
        };
        // Whoever works on a silenced machine is asked first, unless it has sent this mail.
        let can_start_at_once = |machine: &Name| {
            is_same_machine(&machine.0, &self.sender.node)
                || (matches!(suspect, Suspect::MissingMonitors(_))
                    && cluster.does_machine_answer(machine))
        };
        let (text, commands) = match suspect {
            Suspect::RemovedOsds(osds) => {
                let ids =
                    format_osd_ids(catalog, &osds.iter().map(|(id, _)| *id).collect::<Vec<_>>());
                let hosts: BTreeSet<&Name> =
                    osds.iter().filter_map(|(_, it)| it.as_ref()).collect();
                let (number, hosts) = self.count_and_list(hosts);
                let text = tr!(catalog, "step-removed-osds", ids, number, hosts);
                (text, vec!["ceph-volume lvm list".to_owned()])
            }
            Suspect::SilencedMonitors(monitors) | Suspect::MissingMonitors(monitors)
                if monitors.iter().all(|it| can_start_at_once(it)) =>
            {
                (self.ask_to_start_monitors(monitors), start(monitors))
            }
            Suspect::SilencedMonitors(monitors) => {
                let (number, names) = self.count_and_list(monitors);
                (
                    tr!(catalog, "step-silenced-monitors", number, names),
                    start(monitors),
                )
            }
            Suspect::MissingMonitors(monitors) => {
                let (number, names) = self.count_and_list(monitors);
                (
                    tr!(catalog, "step-missing-monitors", number, names),
                    start(monitors),
                )
            }
            Suspect::AnyMonitor => {
                let (number, names) = self.count_and_list(self.monitors_not_at_work());
                let commands = has_systemd_units(cluster).then(|| shell::start_all("ceph-mon"));
                (
                    tr!(catalog, "step-monitors", number, names),
                    commands.unwrap_or_default(),
                )
            }
            Suspect::OwnNetwork => {
                let node = quote_word(catalog, sanitize_name(&self.sender.node));
                (
                    tr!(catalog, "step-own-network", node),
                    vec![shell::SHOW_LINKS.to_owned()],
                )
            }
            Suspect::Network => (tr!(catalog, "step-slow-network"), Vec::new()),
            Suspect::Host(host) => {
                let text = tr!(catalog, "step-slow-host", host = host.to_string());
                (text, vec![shell::KERNEL_LOG.to_owned()])
            }
            Suspect::SlowDisks(slowest) => {
                let osds = slowest.iter().map(|it| (it.osd, it.host.as_ref()));
                let ids = list_osds_on_hosts(catalog, osds.clone());
                let text = tr!(catalog, "step-slowest-osds", number = slowest.len(), ids);
                (text, shell::inspect_disks(&osds.collect::<Vec<_>>()))
            }
            Suspect::UnreadableCopies(errors) => {
                let osds: BTreeSet<(OsdId, Option<&Name>)> =
                    errors.iter().map(|it| (it.osd, it.host.as_ref())).collect();
                let ids = list_osds_on_hosts(catalog, osds.iter().copied());
                let text = tr!(catalog, "step-unreadable-copies", number = osds.len(), ids);
                (text, shell::inspect_disks(&Vec::from_iter(osds)))
            }
        };
        Step { text, commands }
    }
}
