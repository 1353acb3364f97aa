//! `petanotify config show`: prints the current settings and where each was set.

use serde::Serialize;

use crate::cli::OutputFormat;
use crate::clients::ceph;
use crate::config::{self, Origin, ShownSetting, Via, petasan};
use crate::pass::import::{self, CacheUse};
use crate::runtime::context::Context;
use crate::runtime::exit::{CommandError, Completion};
use crate::state::DEFAULT_CLUSTER_NAME;
use crate::text::{display_width, quote};

/// Prints all settings, but masks secrets. Settings that come from PetaSAN are read from Consul.
pub(crate) fn show(context: &Context, format: OutputFormat) -> Result<Completion, CommandError> {
    let read = import::read_if_needed(context);
    let import = import::fresh_or_cached(context, read, CacheUse::Read);
    let mut settings = petasan::shown_settings(&context.settings, import.as_ref());
    let is_moved = context.store.file() != context.settings.state_file;
    if context.state_option || is_moved {
        let state = settings.iter_mut().filter(|s| s.key == "state.file");
        for shown in state {
            shown.value = Some(format!("{:?}", context.store.file()));
            if context.state_option {
                shown.origin = Origin::Option;
            }
        }
    }
    let is_auto = context.settings.ceph.via == Via::Auto;
    let ceph = is_auto.then(|| CephAccess::detect(&context.settings.ceph));
    if format.json {
        context.print_json(&Document {
            version: 1,
            state: context.store.file().display().to_string(),
            ceph,
            settings,
        })?;
        return Ok(Completion::Complete);
    }
    let width = settings.iter().map(|s| s.key.len()).max().unwrap_or(0);
    let line = |setting: &ShownSetting| format_setting(context, setting, width, ceph.as_ref());
    let (set, defaults): (Vec<_>, Vec<_>) = settings
        .iter()
        .partition(|it| it.origin != Origin::Default || it.key == CLUSTER_NAME);
    let lines: String = set.into_iter().chain(defaults).map(line).collect();
    context.print(&lines)?;
    Ok(Completion::Complete)
}

const CLUSTER_NAME: &str = "cluster.name";

/// Returns the line of a setting. If it is too wide for the terminal, its value and its origin
/// continue below.
fn format_setting(
    context: &Context,
    setting: &ShownSetting,
    width: usize,
    ceph: Option<&CephAccess>,
) -> String {
    let ShownSetting { key, value, origin } = setting;
    let value = value.as_deref().unwrap_or("(not set)");
    let mut origin = match origin {
        Origin::Default if key == CLUSTER_NAME => describe_default_name(context),
        Origin::Default => "default".to_owned(),
        Origin::File { line, .. } => format!("file, line {line}"),
        Origin::Environment(variable) => format!("environment, {variable}"),
        Origin::Option => "command line".to_owned(),
        Origin::Petasan => "PetaSAN".to_owned(),
    };
    if let Some(CephAccess { via, detail }) = ceph.filter(|_| key == "ceph.via") {
        origin += &format!(": {via}, {detail}");
    }
    let style = &context.style;
    let (head, origin) = (format!("{key:<width$}  {value}"), format!("# {origin}"));
    if display_width(&head) + "  ".len() + display_width(&origin) <= style.width {
        return format!("{head}  {}\n", style.dim(&origin));
    }
    let head = if display_width(&head) <= style.width {
        head + "\n"
    } else {
        format!("{key}\n{}", style.wrap_beside("    ", value))
    };
    head + &style.dim(style.wrap_beside("    ", &origin).trim_end()) + "\n"
}

/// Says which name mails have while `cluster.name` is not set, and where it comes from.
fn describe_default_name(context: &Context) -> String {
    let known = context.store.read(context.clock).ok();
    match known.and_then(|it| it.state.name) {
        Some(name) if context.settings.uses_consul() => format!(
            "default: {}, the name in PetaSAN or else that of Consul's datacenter",
            quote(&name)
        ),
        Some(name) => format!(
            "default: {}, which an earlier check has saved",
            quote(&name)
        ),
        None if context.settings.uses_consul() => format!(
            "default: the name in PetaSAN, else that of Consul's datacenter, else \"{DEFAULT_CLUSTER_NAME}\""
        ),
        None => format!("default: \"{DEFAULT_CLUSTER_NAME}\", because there is no Consul to ask"),
    }
}

#[derive(Serialize)]
struct Document {
    version: u32,
    state: String,
    /// Null unless `ceph.via` is `auto`.
    ceph: Option<CephAccess>,
    settings: Vec<ShownSetting>,
}

/// What `ceph.via = "auto"` means on this machine, and why.
#[derive(Serialize)]
struct CephAccess {
    via: &'static str,
    detail: String,
}

impl CephAccess {
    fn detect(settings: &config::Ceph) -> Self {
        let (via, detail) = match settings.prefers_librados().then(ceph::library_version) {
            None => ("cli", "ceph.command is set".to_owned()),
            Some(Ok(library)) => ("librados", format!("{library} can be loaded")),
            Some(Err(why)) => ("cli", format!("librados cannot be used: {why}")),
        };
        CephAccess { via, detail }
    }
}
