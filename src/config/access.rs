//! Finds out whether permissions keep petanotify from reading a file, and names the command that
//! changes them.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use rustix::fs::{Access, access};
use rustix::io::Errno;

use super::environment::Environment;
use super::proxmox;
use crate::text::shell_quote;

/// Returns an error message with advice if this process lacks the permission to read the file.
/// Returns `None` if the file is readable, and also if it does not exist.
pub(crate) fn explain_unreadable(file: &Path, environment: &Environment) -> Option<String> {
    let is_kept = access(file, Access::READ_OK) == Err(Errno::ACCESS);
    is_kept.then(|| explain_refusal(&file.display().to_string(), file, environment))
}

/// Returns an error message with advice. `what` names the file that this process may not read.
pub(super) fn explain_refusal(what: &str, file: &Path, environment: &Environment) -> String {
    let is_service = environment.is_root
        || environment.text("STATE_DIRECTORY").is_some()
        || environment
            .text("LOGNAME")
            .is_some_and(|it| it == "petanotify");
    if is_service {
        format!(
            "petanotify may not read {what}; {}",
            permission_advice(file)
        )
    } else {
        format!(
            "this user may not read {what}; the service may have other rights, which root can test: sudo petanotify config check"
        )
    }
}

/// Returns a warning with advice if everybody may read this file, which contains a secret.
pub(super) fn warn_if_world_readable(file: &Path) -> Option<String> {
    is_world_readable(file).then(|| {
        format!(
            "everybody on this machine may read {}; run: {}",
            file.display(),
            command_to_restrict(file)
        )
    })
}

/// Works for every file. Mode 600 would stop the alerts if the service reads the file itself.
pub(crate) fn command_to_restrict(file: &Path) -> String {
    let word = shell_quote(&file.to_string_lossy());
    format!("chgrp petanotify {word} && chmod 640 {word}")
}

/// Returns whether everybody may read the file, and enter all folders above it.
pub(crate) fn is_world_readable(file: &Path) -> bool {
    let lets_in =
        |path: &Path, right| fs::metadata(path).is_ok_and(|data| data.mode() & right != 0);
    let whole = fs::canonicalize(file).unwrap_or_else(|_| file.to_owned());
    let mut folders = whole.ancestors().skip(1);
    lets_in(file, 0o004) && folders.all(|folder| lets_in(folder, 0o001))
}

fn permission_advice(file: &Path) -> String {
    if let Some(advice) = proxmox::advise_copy(file) {
        return advice;
    }
    let word = shell_quote(&file.to_string_lossy());
    let Ok(data) = fs::metadata(file) else {
        return format!(
            "put it below /etc/petanotify, for the service sees no /home and no /root; what else is in the way shows: namei -l {word}"
        );
    };
    // If the group of the file may read it, advise to add petanotify to this group. If the file got
    // another group instead, other users might no longer be able to read it. The command calls
    // `stat` for the name of the group, because the sandbox hides that name from petanotify.
    if data.gid() != 0 && data.mode() & 0o040 != 0 {
        return format!("run: usermod --append --groups \"$(stat -Lc %G {word})\" petanotify");
    }
    format!("run: {}", command_to_restrict(file))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::os::unix::fs::{PermissionsExt as _, chown};

    use super::*;

    #[test]
    #[ignore = "needs root"]
    fn group_that_reads_the_file_does_not_lose_it() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("ceph.conf");
        fs::write(&file, "").unwrap();
        let word = file.display();
        for (group, mode, expected) in [
            (
                0,
                0o600,
                format!("chgrp petanotify {word} && chmod 640 {word}"),
            ),
            (
                0,
                0o640,
                format!("chgrp petanotify {word} && chmod 640 {word}"),
            ),
            (
                33,
                0o600,
                format!("chgrp petanotify {word} && chmod 640 {word}"),
            ),
            (
                33,
                0o640,
                format!("usermod --append --groups \"$(stat -Lc %G {word})\" petanotify"),
            ),
        ] {
            chown(&file, Some(0), Some(group)).unwrap();
            fs::set_permissions(&file, fs::Permissions::from_mode(mode)).unwrap();
            assert_eq!(permission_advice(&file), format!("run: {expected}"));
        }
        let hidden = permission_advice(Path::new("/root/there/is/none"));
        assert!(hidden.starts_with("put it below /etc"), "{hidden}");
    }
}
