//! `petanotify config init`: writes an example configuration with comments, unless the file exists.

use std::fs::{self, File, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::anyhow;

use crate::cli;
use crate::config::environment::Environment;
use crate::config::keys::{example_file, short_example_file};
use crate::config::locate;
use crate::logging::Log;
use crate::runtime::exit::{CommandError, Completion};
use crate::text::shell_quote;

/// Everybody may read the configuration, because the service does not run as root. The file
/// contains no secrets.
const FILE_MODE: u32 = 0o644;
const FOLDER_MODE: u32 = 0o755;

/// Writes the example configuration and prints the next steps. If the path is `-`, prints only the
/// example. `flag` is the value of `--config`.
pub(crate) fn init(
    options: &cli::Init,
    flag: Option<&Path>,
    environment: &Environment,
    log: &Log,
) -> Result<Completion, CommandError> {
    let example = if options.all {
        example_file()
    } else {
        short_example_file()
    };
    if options.path.as_deref() == Some(Path::new("-")) {
        log.console().print(&example)?;
        return Ok(Completion::Complete);
    }
    let named = options.path.as_deref().or(flag);
    let path = locate::new_config_path(named, environment);
    let file = path.display();
    if path.symlink_metadata().is_ok() {
        log.error(format!(
            "{file} is there already and is left as it is; to compare with the example: petanotify config init /tmp/petanotify.toml"
        ));
        return Ok(Completion::Incomplete);
    }
    if let Err(error) = write_example(&path, &example) {
        let advice = match error.kind() {
            io::ErrorKind::PermissionDenied => {
                "; run this as root, or name another place: petanotify config init FILE"
            }
            _ => "",
        };
        return Err(CommandError::Output(anyhow!(
            "cannot write {file}: {error}{advice}"
        )));
    }
    log.console()
        .print(&next_steps(&path, !locate::is_searched(&path, environment)))?;
    Ok(Completion::Complete)
}

/// Creates the file, and its folder if necessary. Sets the modes explicitly, because a strict umask
/// would keep the service from reading the file.
fn write_example(path: &Path, example: &str) -> io::Result<()> {
    let folder = path.parent().unwrap_or(path);
    if !folder.as_os_str().is_empty() && !folder.is_dir() {
        fs::create_dir_all(folder)?;
        fs::set_permissions(folder, Permissions::from_mode(FOLDER_MODE))?;
    }
    let mut file = File::create_new(path)?;
    file.write_all(example.as_bytes())
        .and_then(|()| file.set_permissions(Permissions::from_mode(FILE_MODE)))
        // The next attempt would refuse to replace an incomplete file.
        .inspect_err(|_| drop(fs::remove_file(path)))
}

/// Returns the next steps for the user. If petanotify does not find the file by itself
/// (`needs_flag`), the commands contain `--config`.
fn next_steps(path: &Path, needs_flag: bool) -> String {
    let path = path.display().to_string();
    let (option, timer) = if needs_flag {
        (format!(" --config {}", shell_quote(&path)), "")
    } else {
        let timer = "Finally, run petanotify check every minute, from cron or with the package's timer:\n  systemctl enable --now petanotify.timer\n";
        (String::new(), timer)
    };
    format!(
        "Wrote {path}. Every line in it is a comment, so nothing has changed yet.\n\
         Next, edit the settings that you want to change (a PetaSAN node may need none), then test them:\n  \
         petanotify{option} config check\n  \
         petanotify{option} test-mail\n{timer}"
    )
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::sync::Barrier;
    use std::thread;

    use super::*;

    #[test]
    fn concurrent_init_writes_one_whole_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("etc/petanotify/petanotify.toml");
        let barrier = Barrier::new(8);
        let results: Vec<io::Result<()>> = thread::scope(|scope| {
            let start = || {
                barrier.wait();
                write_example(&path, &example_file())
            };
            let threads: Vec<_> = (0..8).map(|_| scope.spawn(start)).collect();
            threads.into_iter().map(|t| t.join().unwrap()).collect()
        });
        let written = results.iter().filter(|result| result.is_ok());
        assert_eq!(written.count(), 1);
        assert_eq!(fs::read_to_string(&path).unwrap(), example_file());
    }
}
