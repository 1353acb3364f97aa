//! Words the steps that [`triage`](crate::triage) has chosen, with one arm for each [`Action`].

use std::collections::BTreeSet;

use super::commands::split_final_command;
use super::osd_causes::describe_role;
use super::phrases::{
    self, MAX_LISTED, count_and_list, format_osd_ids, format_threshold, list_alternatives,
    list_domains, list_first, list_gateways, list_osds_on_hosts, quote_word,
};
use super::probed::name_services;
use super::risks::advise_more_osds;
use super::selector::Selector as _;
use crate::facts::{OsdId, ServiceProtocol};
use crate::i18n::Catalog;
use crate::monitor::codes::CodeStep;
use crate::monitor::codes::details::Names;
use crate::text::display_width;
use crate::text::name::Name;
use crate::tr;
use crate::triage::action::{Action, Consent, ConsulCase, FaultyDisks, StartCase, Step};
use crate::triage::shell::{Arguments, COMMAND_COLUMNS, Command, Line, Place, Word};

/// A step names at most this many OSDs of a placement group.
const MAX_ACTING: usize = 12;

/// A host that cephadm has added may have no `cephadm` command, only this copy of the script.
const CEPHADM_SCRIPT: &str = "python3 /var/lib/ceph/FSID/cephadm.HASH";

/// A step in the reader's language.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepText {
    pub text: String,
    /// Each gets a line of its own, so that it can be copied.
    pub commands: Vec<String>,
}

/// Sets a command apart that is the whole text, or that follows its last colon. An administrator's
/// own wording may end with any command.
impl From<String> for StepText {
    fn from(text: String) -> Self {
        match split_final_command(&text).filter(|(_, it)| it.len() <= COMMAND_COLUMNS) {
            Some((prose, command)) => StepText::with_command(prose, command),
            None => StepText {
                text,
                commands: Vec::new(),
            },
        }
    }
}

impl StepText {
    pub(crate) fn with_command(text: &str, command: impl ToString) -> Self {
        StepText {
            text: text.trim_end().to_owned(),
            commands: vec![command.to_string()],
        }
    }
}

/// Different actions can have the same words, which are then printed once.
pub(crate) fn describe_steps(catalog: &Catalog, steps: &[Step]) -> Vec<StepText> {
    let mut seen = BTreeSet::new();
    steps
        .iter()
        .map(|it| describe_step(catalog, it))
        .filter(|it| seen.insert(it.clone()))
        .collect()
}

pub(crate) fn describe_step(catalog: &Catalog, step: &Step) -> StepText {
    let text = sentence(catalog, step);
    let mut described = match step.quoted.last() {
        Some(command) => set_apart(text, command),
        None if step.lines.is_empty() => text.into(),
        None => StepText {
            text,
            commands: Vec::new(),
        },
    };
    // The listed commands prepare the one with which the sentence ends.
    described.commands.splice(
        ..0,
        step.lines.iter().flat_map(|it| format_line(catalog, it)),
    );
    if step.commands().any(Command::restarts_container) {
        let hint = tr!(catalog, "not-by-orchestrator", orch = "ceph orch");
        described.commands.push(format!("# {hint}"));
    }
    if step.commands().any(Command::runs_cephadm) {
        let hint = [tr!(catalog, "without-cephadm"), CEPHADM_SCRIPT.to_owned()];
        described.commands.extend(hint.map(|it| format!("# {it}")));
    }
    described
}

/// Unlike `StepText::from`, this also takes a command that is long, or has a colon in a name.
fn set_apart(text: String, command: &Command) -> StepText {
    match text.strip_suffix(&command.to_string()) {
        Some(prose) if prose.trim_end().ends_with([':', '：']) => {
            StepText::with_command(prose, command)
        }
        _ => text.into(),
    }
}

/// A comment says where to run the command. If there is no room beside the command, it goes above.
fn format_line(catalog: &Catalog, Line { command, place }: &Line) -> Vec<String> {
    let comment = match place {
        Place::Implied => return vec![command.to_string()],
        Place::Host(host) => host.to_string(),
        Place::EachHost => tr!(catalog, "on-each-host"),
    };
    let line = format!("{command}  # {comment}");
    if display_width(&line) <= COMMAND_COLUMNS {
        vec![line]
    } else {
        vec![format!("# {comment}:"), command.to_string()]
    }
}

/// Some arms pass variables that only administrators' catalogs use; `i18n` lists them.
#[rustfmt::skip]
pub(crate) fn sentence(catalog: &Catalog, step: &Step) -> String {
    use Action::*;
    let [command, command2] = [0, 1].map(|it| step.quoted.get(it).map(Command::to_string).unwrap_or_default());
    let list = |names: &[Name]| count_and_list(catalog, names, MAX_LISTED).1;
    let ranges = |osds: &[OsdId]| format_osd_ids(catalog, osds);
    let with_hosts = |osds| list_osds_on_hosts(catalog, osds);
    let word = |name: &Name| Word::from(name).to_string();
    let staggered = |first: String| if step.is_staggered { tr!(catalog, "step-one-node-at-a-time", first) } else { first };
    match &step.action {
        OfCode(prescribed, names) => of_code(catalog, *prescribed, names, [command, command2]),
        AskCeph => tr!(catalog, "step-ask-ceph", command),
        ReadHealthDetail => tr!(catalog, "step-health-detail", command),
        RenewClientSecret => tr!(catalog, "step-renew-client-secret"),
        CheckConfiguration(node) => tr!(catalog, "step-config-check", node = node.to_string(), command),
        ReadServiceLog(node) => tr!(catalog, "step-service-log", node = node.to_string(), command),
        RestoreLabels(node) => tr!(catalog, "step-restore-labels", node = node.to_string(), command),

        PowerOn(machines, consent) => staggered(power_on(catalog, machines, *consent)),
        CheckFailureDomains(domains) => tr!(catalog, "step-shared", place = list_domains(catalog, domains)),
        CheckSharedCause => tr!(catalog, "step-shared-by-all"),
        CheckSilentMachines(nodes) => tr!(catalog, "step-silent-machines", nodes = list(nodes)),
        CheckRunningMachines(nodes) => tr!(catalog, "step-all-osds-of-node", nodes = list(nodes)),
        CheckHostNetwork(host) => tr!(catalog, "step-host-network", host = quote_word(catalog, host)),
        CheckSuspectHost(host) => tr!(catalog, "step-suspect-host", host = quote_word(catalog, host)),
        ExitMaintenanceMode(host, case) =>
            tr!(catalog, "step-exit-maintenance", host = quote_word(catalog, host), case = case.selector()),
        CheckOwnNetwork(node) => tr!(catalog, "step-own-network", node = quote_word(catalog, node)),

        StartMonitors(on) => tr!(catalog, "step-stopped", number = on.len(), what = name_monitors(catalog, on)),
        PowerOnMonitors(on) => staggered(tr!(catalog, "step-missing-monitors", number = on.len(), names = list(on))),
        PowerOnSilencedMonitors(on) => staggered(tr!(catalog, "step-silenced-monitors", number = on.len(), names = list(on))),
        CheckMonitorHosts(on) => tr!(catalog, "step-monitors", number = on.len(), names = list(on)),
        KeepMonitorsUp { remaining, missing } => keep_monitors_up(catalog, remaining, missing),
        StartManagerOn(on) => tr!(catalog, "step-known-manager", number = on.len(), names = list(on)),
        StartManagerBeside(on) => tr!(catalog, "step-manager", number = on.len(), names = list(on)),
        RestartDeafManager => tr!(catalog, "step-deaf-manager"),
        RuleOutManager { is_missing: false } => tr!(catalog, "step-rule-out-manager"),
        RuleOutManager { is_missing: true } => tr!(catalog, "step-rule-out-missing-manager"),

        StartOsds { on, case } => start_osds(catalog, on, *case),
        StartOsdsByHand(osds) =>
            tr!(catalog, "step-stopped", number = osds.len(), what = phrases::list_osds(catalog, osds, osds.len())),
        StartAllOsds { except } => except_hosts(catalog, tr!(catalog, "step-start-all-osds", command), except),
        StartRemainingOsds { except } => except_hosts(catalog, tr!(catalog, "step-start-many-osds", command), except),
        WatchHungOsds(osds) => tr!(catalog, "step-hangs-again", number = osds.len(), ids = ranges(osds)),
        RestartStuckOsd(osd, host) => tr!(catalog, "step-restart-stuck-osd", osd = osd.to_string(), host = quote_word(catalog, host)),
        StopFlappingOsds(host) => tr!(catalog, "step-stop-flapping-osds", host = quote_word(catalog, host)),
        KeepOsdsStopped(host) => tr!(catalog, "step-keep-osds-stopped", host = quote_word(catalog, host)),
        LookUpCrash(osd) => tr!(catalog, "step-look-up-crash", osd = osd.to_string()),
        ReplaceDestroyedOsds(osds) => tr!(catalog, "step-replace-destroyed", ids = ranges(osds)),
        CheckDisks(disks) => check_disks(catalog, disks),
        CheckSlowDisks(osds) => tr!(catalog, "step-slowest-osds", number = osds.len(), ids = with_hosts(osds)),
        CheckDiskController(host) => tr!(catalog, "step-slow-host", host = host.to_string()),
        CheckUnreadableDisks(osds) =>
            tr!(catalog, "step-unreadable-copies", number = osds.len(), ids = with_hosts(osds)),
        ReplaceUnreadableDisks(osds) =>
            tr!(catalog, "step-replace-unreadable", number = osds.len(), osd = spaced(osds.first()), command),
        ReplaceFailingDisk(osds) =>
            tr!(catalog, "step-replace-disk", number = osds.len(), osds = spaced(osds), command),
        KeepDisksOfRemovedOsds { osds, hosts } =>
            tr!(catalog, "step-removed-osds", ids = ranges(osds), number = hosts.len(), hosts = list(hosts)),

        FindGroups => tr!(catalog, "step-find-group", command),
        CheckNetworkThenManager => tr!(catalog, "step-manager-or-network", command),
        LowerMinSize(pool) => tr!(catalog, "step-min-size", pool = quote_word(catalog, pool)),
        RestoreMinSize(pool) => tr!(catalog, "step-restore-min-size", pool = quote_word(catalog, pool)),
        MarkOut(osds) => tr!(catalog, "step-mark-out", number = osds.len(), ids = ranges(osds)),
        MarkDown(osds) => tr!(catalog, "step-mark-down", ids = ranges(osds)),
        ChangeRule(pool) => tr!(catalog, "step-change-rule", pool = quote_word(catalog, pool)),
        UnsetNodown => tr!(catalog, "step-unset-nodown", command),
        UnsetNoup => tr!(catalog, "step-unset-noup", command),
        UnsetRecoveryFlag(flag) => tr!(catalog, "step-unset", flag = flag.as_str(), command),
        UnsetNooutOf(name) => tr!(catalog, "step-unset-own-noout", name = word(name), command),
        UnsetOtherFlags => tr!(catalog, "step-unset-others"),
        ListStuckGroups => tr!(catalog, "step-stuck-groups", command),
        CheckOsdsBeforeUpgradeEnds => tr!(catalog, "step-upgrade-awaits-osds", command),
        CheckRecoverySettings => tr!(catalog, "step-recovery-settings"),
        AddRoomForRecovery(shortage) => tr!(catalog, "step-add-room", add = advise_more_osds(catalog, shortage)),

        StopWriter(pool, application) => {
            let kind = application.map_or("other", |it| it.selector());
            tr!(catalog, "step-stop-writer", pool = quote_word(catalog, pool), kind)
        }
        RaiseQuota { pool, kind, example, is_reached: true } =>
            tr!(catalog, "step-quota-reached", pool = quote_word(catalog, pool), kind = kind.to_string(), example, command),
        RaiseQuota { pool, kind, example, is_reached: false } =>
            tr!(catalog, "step-raise-quota", pool = word(pool), kind = kind.to_string(), example, command),
        RaiseFullRatio(None) => tr!(catalog, "step-full-ratio", command),
        RaiseFullRatio(Some(ratio)) => tr!(catalog, "step-raise-full-ratio", raised = ratio.to_string(), command),
        RestoreFullRatio(ratio) => tr!(catalog, "step-restore-full-ratio", ratio = ratio.to_string(), command),
        CorrectLowRatio { percent } => tr!(catalog, "step-low-ratio", limit = format_threshold(catalog, *percent)),
        TurnBalancerOn => tr!(catalog, "step-balance", command),
        TurnBalancerOnIfOff => tr!(catalog, "step-balance-if-off", command),
        Reweight(osd) => tr!(catalog, "step-reweight", osd = osd.to_string(), command),
        CheckRunningBalancer => tr!(catalog, "step-balancer-is-on", command),
        CheckBalancerMode => tr!(catalog, "step-balancer-unknown", command),
        MakeRoomIfBalancerFails => tr!(catalog, "step-osd-use", command),

        StartMetadataServers(on) => tr!(catalog, "step-start-known-mds", number = on.len(), hosts = list(on)),
        StartMetadataServersAfterBoot(on) => tr!(catalog, "step-start-mds-later", number = on.len(), hosts = list(on)),
        StartMetadataServersIfNone(on) => tr!(catalog, "step-start-mds-if-none", number = on.len(), hosts = list(on)),
        RestartMetadataServer => tr!(catalog, "step-restart-mds"),
        OpenFileSystem(name) => tr!(catalog, "step-open-file-system", name = quote_word(catalog, name), command),
        WaitForReplay => tr!(catalog, "step-mds-patience"),
        CheckLaggyMetadataServer => tr!(catalog, "step-laggy-mds", command),
        CheckLateClients(late) => tr!(catalog, "step-late-clients", number = late.len(), clients = list(late)),
        StartGateways(down) =>
            tr!(catalog, "step-start-gateways", number = down.len(), names = list_gateways(catalog, down)),
        StartGatewaysAfterBoot(on) => tr!(catalog, "step-start-gateways-later", number = on.len(), hosts = list(on)),
        CheckReturnedNfsHosts(on) => tr!(catalog, "step-check-nfs-hosts", hosts = list(on)),
        CheckNfsHostsAfterBoot(on) => tr!(catalog, "step-check-nfs-hosts-later", hosts = list(on)),
        RestartNfsServers { count, hits_others: false } => tr!(catalog, "step-restart-nfs", number = *count),
        RestartNfsServers { hits_others: true, .. } => tr!(catalog, "step-restart-nfs-and-others"),
        StartUnloadedNfsServers => tr!(catalog, "step-start-unloaded-nfs"),
        AcknowledgeStopped(ServiceProtocol::Nfs) => tr!(catalog, "step-stopped-nfs", command),
        AcknowledgeStopped(ServiceProtocol::S3) => tr!(catalog, "step-stopped-ingress", command),
        RestartGatewaysBehindIngress => tr!(catalog, "step-restart-backend"),
        CheckGatewaysBehindIngress => tr!(catalog, "step-check-backend", command),
        RestartIngress => tr!(catalog, "step-restart-ingress"),
        RestartIngressDaemons => tr!(catalog, "step-restart-ingress-daemons", command),
        CheckIngress => tr!(catalog, "step-check-ingress", command),
        CheckWayTo(node, daemons) => {
            let names = list_gateways(catalog, daemons.iter().map(|(gateway, _)| gateway));
            let addresses = list_first(catalog, daemons.iter().map(|(_, address)| address).collect::<BTreeSet<_>>(), MAX_LISTED);
            tr!(catalog, "step-way-to-nfs", node = node.to_string(), names, addresses)
        }
        FindNfsServers(services) =>
            tr!(catalog, "step-find-nfs-servers", what = name_services(catalog, ServiceProtocol::Nfs, &Vec::from_iter(services)), command),
        ForgetGateways => tr!(catalog, "step-forget-gateways"),
        StartFailedDaemons(number) => tr!(catalog, "step-start-daemons", number),

        StartConsul { on, case, is_on_petasan: false } => staggered(start_consul(catalog, on, *case)),
        StartConsul { on, case, is_on_petasan: true } =>
            tr!(catalog, "step-consul-on-petasan", first = staggered(start_consul(catalog, on, *case))),
        FindConsulServers => tr!(catalog, "step-consul-peers", command),
        CheckConsulElection => tr!(catalog, "step-consul-election"),
        CheckConsulLeader => tr!(catalog, "step-consul-leader", command),
        CheckConsulKeys => tr!(catalog, "step-lost-keys"),
        StartIscsiDisks(disks) => tr!(catalog, "step-start-disks", disks = list(disks)),
        StartIscsiService(on) => staggered(tr!(catalog, "step-iscsi-nodes", number = on.len(), nodes = list(on))),
        TurnFencingOn => tr!(catalog, "step-fencing"),
        RerunReplicationJob => tr!(catalog, "step-petasan-jobs"),
    }
}

fn of_code(
    catalog: &Catalog,
    step: CodeStep,
    names: &Names,
    [command, command2]: [String; 2],
) -> String {
    let words = Arguments::from(names);
    let values = [
        ("number", names.acting.len().into()),
        (
            "osds",
            list_first(catalog, &names.acting, MAX_ACTING).into(),
        ),
        ("group", words.group.to_string().into()),
        ("mds", words.metadata_server.to_string().into()),
        (
            "monitor",
            list_first(catalog, &words.monitors, MAX_LISTED).into(),
        ),
        ("monitors", words.monitors.len().into()),
        ("osd", words.osd.to_string().into()),
        ("host", words.host.to_string().into()),
        ("command", command.into()),
        ("command2", command2.into()),
    ];
    catalog.message(step.into(), &values)
}

fn spaced<'a>(osds: impl IntoIterator<Item = &'a OsdId>) -> String {
    osds.into_iter()
        .map(OsdId::to_string)
        .collect::<Vec<_>>()
        .join(" ")
}

fn power_on(catalog: &Catalog, machines: &[Name], consent: Consent) -> String {
    let (number, names) = count_and_list(catalog, machines, MAX_LISTED);
    match consent {
        Consent::NotNeeded => tr!(catalog, "step-start-node", number, names),
        Consent::CallNow => tr!(catalog, "step-start-needed-node", number, names),
        Consent::AskFirst => tr!(catalog, "step-ask-about-node", number, names),
        Consent::UnlessPlanned => tr!(catalog, "step-start-stopped-node", number, names),
    }
}

fn except_hosts(catalog: &Catalog, first: String, in_maintenance: &[Name]) -> String {
    match count_and_list(catalog, in_maintenance, MAX_LISTED) {
        (0, _) => first,
        (number, names) => tr!(catalog, "step-except-maintenance", first, number, names),
    }
}

fn name_monitors(catalog: &Catalog, monitors: &[Name]) -> String {
    let (number, names) = count_and_list(catalog, monitors, MAX_LISTED);
    tr!(catalog, "named-monitors", number, names)
}

fn keep_monitors_up(catalog: &Catalog, remaining: &[Name], missing: &[Name]) -> String {
    let (number, names) = count_and_list(catalog, remaining, MAX_LISTED);
    if remaining.is_empty() || missing.is_empty() {
        return tr!(catalog, "step-restart-none", number, names);
    }
    let (gone, down) = (missing.len(), name_monitors(catalog, missing));
    let hosts = super::phrases::quote_words(catalog, remaining);
    tr!(
        catalog,
        "step-restart-no-other",
        number,
        names = list_alternatives(catalog, &hosts),
        gone,
        down
    )
}

fn start_osds(catalog: &Catalog, on: &[(Name, Vec<OsdId>)], case: StartCase) -> String {
    let number: usize = on.iter().map(|(_, osds)| osds.len()).sum();
    let (stop, hosts) = (case.selector(), on.len());
    let [(host, osds)] = on else {
        return tr!(catalog, "step-start-osds-of-hosts", stop, number, hosts);
    };
    let (what, host) = (format_osd_ids(catalog, osds), host.to_string());
    tr!(catalog, "step-start-osd", stop, what, host, number)
}

fn check_disks(catalog: &Catalog, disks: &FaultyDisks) -> String {
    let (number, role) = (disks.count, describe_role(catalog, disks.role));
    let ids = format_osd_ids(catalog, &disks.osds);
    match (
        disks.host.as_ref().map(Name::to_string),
        disks.may_hold_last_copy,
    ) {
        (Some(host), true) => {
            let ids = tr!(catalog, "on-host", name = ids, host);
            tr!(catalog, "step-rescue-disk", number, role, ids)
        }
        (None, true) => tr!(catalog, "step-rescue-disk", number, role, ids),
        (Some(host), false) => tr!(catalog, "step-that-disk", role, ids, host),
        (None, false) => tr!(catalog, "step-faulty-disk", number, role, ids),
    }
}

fn start_consul(catalog: &Catalog, on: &[Name], case: ConsulCase) -> String {
    let (number, nodes) = count_and_list(catalog, on, MAX_LISTED);
    match case {
        ConsulCase::Agents => tr!(catalog, "step-agent", nodes),
        ConsulCase::AgentsIfRunning => tr!(catalog, "step-agent-if-running", number, nodes),
        ConsulCase::Servers { has_iscsi_disks } => tr!(
            catalog,
            "step-consul-servers",
            nodes,
            iscsi = has_iscsi_disks.selector()
        ),
        ConsulCase::ServersOff {
            may_others_suffice,
            is_silenced,
        } => {
            let (spare, silenced) = (may_others_suffice.selector(), is_silenced.selector());
            tr!(
                catalog,
                "step-consul-machines",
                spare,
                silenced,
                number,
                nodes
            )
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_command_at_the_end_is_set_apart() {
        for (text, command) in [
            ("If it is over: ceph osd unpause", Some("ceph osd unpause")),
            ("如果已结束：ceph osd unpause", Some("ceph osd unpause")),
            ("ceph health detail", Some("ceph health detail")),
            ("ceph osd df tree shows how full each OSD is.", None),
            ("Start these disks: 00001", None),
        ] {
            let commands = StepText::from(text.to_owned()).commands;
            assert_eq!(commands.first().map(String::as_str), command, "{text}");
        }
    }
}
