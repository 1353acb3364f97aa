//! Guides the first `config check` on a cluster without PetaSAN, where nothing is set up yet. Of all
//! that is missing, only the next step counts as a failure: Ceph's key, then mail, then the timer.

use std::fs;
use std::path::Path;

use super::diagnostic::{Diagnostic, Grade, Subject};
use crate::config::Settings;
use crate::config::ceph_files::{CEPH_CONF, OWN_KEYRING};
use crate::config::proxmox;
use crate::runtime::as_service::SERVICE_CONFIG;

const KIND: Subject = Subject("setup", "cluster");
const MAIL: Subject = Subject("mail", "server");

const RECIPE: &str =
    "Then run config check again. All steps: /usr/share/doc/petanotify/guide/setup-ceph.md";

/// What Ceph answers if it finds no key that this user may read.
const NO_KEY: [&str; 3] = ["[errno 13]", "[errno 2]", "keyring"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Proxmox,
    Cephadm,
    Other,
}

impl Kind {
    fn of_this_machine() -> Kind {
        // This needs no answer from the mount, which may hang.
        if proxmox::target_in_mount(Path::new(CEPH_CONF)).is_some() {
            return Kind::Proxmox;
        }
        let signs = [
            ("/etc/pve", Kind::Proxmox),
            ("/usr/sbin/cephadm", Kind::Cephadm),
            ("/usr/local/bin/cephadm", Kind::Cephadm),
            ("/etc/systemd/system/ceph.target", Kind::Cephadm),
        ];
        let found = signs.into_iter().find(|(path, _)| Path::new(path).exists());
        found.map_or(Kind::Other, |(_, kind)| kind)
    }

    fn describe(self) -> &'static str {
        match self {
            Kind::Proxmox => "Proxmox VE",
            Kind::Cephadm => "Ceph with cephadm",
            Kind::Other => "Ceph without PetaSAN",
        }
    }

    fn command_for_key(self) -> String {
        let shell = if self == Kind::Cephadm {
            "cephadm shell -- "
        } else {
            ""
        };
        format!(
            "(umask 077; {shell}ceph auth get-or-create client.petanotify mon 'allow r' mgr 'allow r' >{OWN_KEYRING})"
        )
    }
}

/// Adds the kind of the cluster and what mail lacks, and gives the first thing that is missing its
/// step.
pub(super) fn add_next_step(found: &mut Vec<Diagnostic>, settings: &Settings) {
    // A command for the key that has failed leaves an empty file.
    let has_key =
        settings.ceph.keyring.is_some() || fs::metadata(OWN_KEYRING).is_ok_and(|it| it.len() > 0);
    guide(found, settings, Kind::of_this_machine(), has_key);
}

fn guide(found: &mut Vec<Diagnostic>, settings: &Settings, kind: Kind, has_key: bool) {
    let ceph = found
        .iter_mut()
        .find(|it| it.section == "ceph" && it.outcome == Grade::Failed);
    let (lack, lines) = missing_mail_settings(settings);
    let mail = if let Some(failure) = ceph {
        if !has_key && NO_KEY.iter().any(|it| failure.detail.contains(it)) {
            let command = kind.command_for_key();
            failure.advice = Some(format!(
                "Next, give petanotify a key that can only read. As root:\n  {command}\n{RECIPE}"
            ));
        }
        MAIL.warning(lack, "That comes once Ceph answers.")
    } else {
        let file = settings
            .config_file
            .as_deref()
            .unwrap_or(Path::new(SERVICE_CONFIG));
        MAIL.failed(
            lack,
            &format!("Next, write into {}:\n{lines}{RECIPE}", file.display()),
        )
    };
    let place = found.iter().rposition(|it| it.section == "ceph");
    found.insert(place.map_or(0, |it| it + 1), mail);
    found.insert(
        0,
        KIND.ok(format!(
            "{}; there is no Consul, and none is needed",
            kind.describe()
        )),
    );
}

/// Returns what is missing in words, and as lines to copy.
fn missing_mail_settings(settings: &Settings) -> (&'static str, String) {
    let server = "  [smtp]\n  host = \"mail.example.org\"\n  from = \"ceph@example.org\"\n";
    let recipient = "  [[recipient]]\n  address = \"ops@example.org\"\n";
    match (
        settings.uses_petasan_relay(),
        settings.recipients.is_empty(),
    ) {
        (true, true) => (
            "no mail server and no recipient are set",
            [server, recipient].concat(),
        ),
        (true, false) => ("no mail server is set", server.to_owned()),
        (false, _) => ("no recipient is set", recipient.to_owned()),
    }
}

/// A timer that started now would only fail every minute.
pub(super) fn put_off_the_timer(found: &mut [Diagnostic]) {
    if found.iter().any(|it| it.section == KIND.0) {
        for timer in found
            .iter_mut()
            .filter(|it| it.section == "timer" && it.outcome != Grade::Ok)
        {
            timer.outcome = Grade::Warning;
            timer.advice = Some("Start the timer only after the other checks pass.".to_owned());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{self, environment::Environment};

    fn failures(ceph: Diagnostic, kind: Kind, has_key: bool) -> Vec<String> {
        let timer = Subject("timer", "timer").failed("not started", "Start it.");
        let mut found = vec![ceph, timer];
        guide(
            &mut found,
            &config::parse(None, &Environment::default()),
            kind,
            has_key,
        );
        put_off_the_timer(&mut found);
        assert!(found[0].detail.starts_with(kind.describe()));
        found.retain(|it| it.outcome == Grade::Failed);
        found.into_iter().filter_map(|it| it.advice).collect()
    }

    #[test]
    fn only_the_next_step_fails() {
        let ceph = Subject("ceph", "cluster");
        let denied = || ceph.failed("[errno 13] RADOS permission denied", "Look.");
        for (found, kind, has_key, step) in [
            (
                denied(),
                Kind::Proxmox,
                false,
                "077; ceph auth get-or-create",
            ),
            (denied(), Kind::Cephadm, false, "cephadm shell -- ceph auth"),
            (denied(), Kind::Other, true, "Look."),
            (
                ceph.failed("timed out", "Wait."),
                Kind::Other,
                false,
                "Wait.",
            ),
            (ceph.ok("3 OSDs"), Kind::Proxmox, true, "  [smtp]\n"),
        ] {
            let advice = failures(found, kind, has_key);
            assert!(
                matches!(&advice[..], [only] if only.contains(step)),
                "{advice:?}"
            );
        }
    }
}
