//! Ceph's configuration file and keyrings, and all advice on a keyring that petanotify only borrows.

use std::path::Path;

use super::admin_file;
use crate::text::shell_quote;

pub(crate) const CEPH_CONF: &str = "/etc/ceph/ceph.conf";

/// The Ceph user that the manual recommends. If this user has a keyring, systemd passes it to the
/// service.
pub(crate) const CEPH_NAME: &str = "client.petanotify";
pub(crate) const OWN_KEYRING: &str = "/etc/ceph/ceph.client.petanotify.keyring";
/// The advice for a borrowed key. New rights for its user, or for its file, could stop other
/// clients.
pub(crate) const USE_OWN_KEY: &str = "give petanotify a key of its own, and set ceph.name to client.petanotify. \
    For this machine's cluster, remove the setting ceph.keyring, and run \
    `(umask 077 && ceph auth get-or-create client.petanotify mon 'allow r' mgr 'allow r' -o /etc/ceph/ceph.client.petanotify.keyring)`";

/// A keyring that other clients of Ceph may need. It is not for the group `petanotify`.
pub(super) struct BorrowedKeyring<'a>(&'a Path);

impl<'a> BorrowedKeyring<'a> {
    /// If the file cannot be read, its name decides.
    pub(super) fn by_content(file: &'a Path) -> Option<Self> {
        let Some(users) = users_in_keyring(file) else {
            return Self::by_name(file);
        };
        let is_other = |it: &String| it.starts_with("client.") && it != CEPH_NAME;
        users.iter().any(is_other).then_some(Self(file))
    }

    /// Does not touch the file, which may be on a mount that hangs.
    pub(super) fn by_name(file: &'a Path) -> Option<Self> {
        let name = file.file_name()?.to_string_lossy();
        let is_keyring = name.contains("client.") && name.ends_with(".keyring");
        (is_keyring && !name.contains(CEPH_NAME)).then_some(Self(file))
    }

    pub(super) fn advise(&self, fault: KeyringFault<'_>) -> String {
        let file = shell_quote(&self.0.to_string_lossy());
        match fault {
            KeyringFault::Unusable => USE_OWN_KEY.to_owned(),
            KeyringFault::WorldReadable => format!(
                "once neither ceph.keyring nor another client depends on that, run: chmod o= {file}"
            ),
            KeyringFault::LinksTo(target) => {
                let target = shell_quote(&target.to_string_lossy());
                format!("replace the link with a copy: install -m 600 {target} {file}")
            }
        }
    }
}

#[derive(Clone, Copy)]
pub(super) enum KeyringFault<'a> {
    /// The service may not read it, or cannot rely on its mount.
    Unusable,
    WorldReadable,
    /// It is a link to this file on a mount that may fail.
    LinksTo(&'a Path),
}

pub(super) fn users_in_keyring(file: &Path) -> Option<Vec<String>> {
    let text = admin_file::read_text(Some(file).filter(|it| it.is_file())?).ok()?;
    let sections = text
        .split(['\r', '\n'])
        .filter_map(|it| it.trim().strip_prefix('[')?.split_once(']'));
    Some(
        sections
            .map(|(name, _comment)| name.trim().to_owned())
            .collect(),
    )
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn keyring_has_its_user_however_it_was_saved() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for text in [
            "[client.watch]\r\tkey = AQ==\r",
            "[client.watch] # ours [old]\r\nkey = AQ==",
            "; [client.old]\n [client.watch];ours\n",
            "\u{feff}[ client.watch ]\n",
        ] {
            std::fs::write(&file, text).unwrap();
            assert_eq!(
                users_in_keyring(file.path()).unwrap(),
                ["client.watch"],
                "{text:?}"
            );
        }
        let units = "\u{feff}[client.watch]\r\n".encode_utf16();
        std::fs::write(&file, units.flat_map(u16::to_le_bytes).collect::<Vec<_>>()).unwrap();
        assert_eq!(users_in_keyring(file.path()).unwrap(), ["client.watch"]);
    }
}
