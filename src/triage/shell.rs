//! The shell commands that steps advise. [`Command`] is the list of all of them, and [`Platform`]
//! chooses among them by deployment and Ceph release.

mod command;
mod daemons;

pub(crate) use self::command::{
    COMMAND_COLUMNS, Command, Line, Needs, Place, PoolSetting, QuotaKind, TakeOver, Word,
};
pub(super) use self::daemons::{
    Instance, Platform, inspect_disks, kernel_logs, mark_down, mark_out, restart_nfs_servers,
    start_failed_daemons,
};
use crate::facts::Application;
use crate::monitor::codes::CodeStep;
use crate::monitor::codes::details::Names;
use crate::monitor::diagnosis::writers::GrowingPool;
use crate::text::name::Name;

/// The [`Names`] of a health check as words of a command. A word in capitals stands for a name that
/// is unknown, and that the reader must fill in.
pub(crate) struct Arguments {
    pub group: Word,
    pub metadata_server: Word,
    /// At least one.
    pub monitors: Vec<Word>,
    pub osd: Word,
    pub host: Word,
    pub release: Word,
}

impl From<&Names> for Arguments {
    fn from(names: &Names) -> Self {
        let word =
            |name: &Option<String>, placeholder| Word::new(name.as_deref().unwrap_or(placeholder));
        Arguments {
            group: word(&names.group, "ID"),
            metadata_server: word(&names.metadata_server, "NAME"),
            monitors: match names.monitors.len() {
                0 => vec![Word::new("NAME")],
                _ => names.monitors.iter().map(Word::new).collect(),
            },
            osd: word(&names.osd, "N"),
            host: word(&names.host, "HOST"),
            release: word(&names.release, "RELEASE"),
        }
    }
}

/// Returns the commands that the sentence of a step from the table of health codes names.
pub(super) fn of_code(step: CodeStep, names: &Names) -> Vec<Command> {
    use {CodeStep as Step, Command::*};
    let Arguments {
        group,
        metadata_server,
        osd,
        host,
        release,
        ..
    } = names.into();
    match step {
        Step::BackfillFull => vec![OsdUsage],
        Step::Capabilities => vec![SetCapabilities],
        Step::CephadmLog => vec![CephadmLog],
        Step::Certificate => vec![HealthDetail],
        Step::CheckDisk => vec![DevicesOfOsd(osd)],
        Step::Clocks => vec![TimeStatus],
        Step::Crashes => vec![ArchiveCrashes, NewCrashes],
        Step::CrushRule => vec![CrushTree],
        Step::Damage => vec![HealthDetail],
        Step::FailedDaemon => vec![ListDaemons, RestartDaemon(Word::default())],
        Step::FailingDisks => vec![ListDevices],
        Step::FsDegraded | Step::MdsDamage => vec![FileSystemStatus],
        Step::FsReadOnly => vec![Platform::default().metadata_server_log(names)],
        Step::HostCheck => vec![CheckHost(host)],
        Step::MakeRoom => vec![PoolUsage],
        Step::ManagerModule => vec![FailManager],
        Step::MdsRequests => vec![BlockedRequests(metadata_server)],
        Step::MdsRequestsLocally => vec![BlockedRequestsLocally(metadata_server)],
        Step::MetadataDamage => vec![MetadataDamage(metadata_server)],
        Step::MissingOsds => vec![HealthDetail, QueryGroup(group)],
        Step::MonitorDisk => vec![MonitorDiskUsage],
        Step::OsdAddresses => vec![MuteUnreachableOsds],
        Step::QueryGroups | Step::UnfoundByQuery => vec![QueryGroup(group)],
        Step::Quota => vec![SetAnyQuota, PoolQuotas],
        Step::Repair | Step::RepairFailed => vec![InconsistentObjects(group)],
        Step::RepairCopy | Step::RewriteCopy => vec![RepairGroup(group)],
        Step::RequireOsdRelease => vec![RequireOsdRelease(release)],
        Step::SlowOsds => vec![OsdLatencies],
        Step::Snaptrim => vec![DeepScrub(group)],
        Step::StartOsds => vec![OsdsDown],
        Step::Unfound => vec![UnfoundObjects(group)],
        Step::Unpause => vec![Unpause],
        Step::UnsafeCode => vec![HealthDetail],
        Step::Upgrade => vec![ResumeUpgrade, StopUpgrade],
        Step::Versions => vec![Versions],
        _ => Vec::new(),
    }
}

/// Returns the command that shows who writes to a pool.
pub(super) fn find_writer(pool: &Name, growing: &GrowingPool) -> Command {
    match growing.application {
        // An image belongs to the pool with its header, which is never erasure-coded.
        Some(Application::Rbd) if growing.is_erasure_coded => Command::BusiestImagesOfAllPools,
        Some(Application::Rbd) => Command::BusiestImages(pool.into()),
        Some(Application::Cephfs) => Command::FolderSizes,
        Some(Application::Rgw) => Command::BucketSizes,
        None => Command::PoolActivity(pool.into()),
    }
}
