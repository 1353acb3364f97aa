//! `config init` writes a commented example, unless there is a configuration already.

use std::fs;
use std::os::unix::fs::symlink;

use petanotify::config::keys::{example_file, short_example_file};

use crate::support::cluster::{Cluster, mode, require_root};

#[test]
fn init_writes_the_example_to_the_given_path_and_prints_next_steps() {
    let mut cluster = Cluster::new();
    let path = cluster.folder().join("etc/petanotify/new one.toml");
    let named = path.to_str().unwrap();
    let run = cluster.run_after("umask 077", &["config", "init", named]);
    assert_eq!(run.exits(0).stderr, "");
    similar_asserts::assert_eq!(fs::read_to_string(&path).unwrap(), short_example_file());
    assert_eq!(mode(&path), 0o644);
    assert_eq!(mode(path.parent().unwrap()), 0o755);
    let next = format!("\n  petanotify --config '{named}' config check\n");
    assert!(run.stdout.contains(&next), "{}", run.stdout);

    cluster.without_flags();
    let shown = cluster.run(&["--config", named, "config", "show"]);
    assert!(shown.exits(0).stdout.contains("state.file"), "{shown:?}");

    let other = cluster.folder().join("other.toml");
    cluster
        .run(&["--config", other.to_str().unwrap(), "config", "init"])
        .exits(0);
    similar_asserts::assert_eq!(fs::read_to_string(&other).unwrap(), short_example_file());
}

#[test]
fn hyphen_is_standard_output() {
    let cluster = Cluster::new();
    let run = cluster.run(&["config", "init", "-"]);
    run.prints(&short_example_file());
    assert!(short_example_file().lines().count() <= 30);
    let all = cluster.run(&["config", "init", "--all", "-"]);
    all.prints(&example_file());
    assert_eq!(run.stderr, "");
}

#[test]
fn init_writes_to_the_default_config_path() {
    let mut cluster = Cluster::new();
    cluster.without_flags();
    let path = cluster.folder().join("env.toml");
    cluster.env("PETANOTIFY_CONFIG", path.to_str().unwrap());
    let run = cluster.run(&["config", "init"]);
    run.exits(0);
    assert!(
        run.stdout.contains("\n  petanotify config check\n"),
        "{}",
        run.stdout
    );
    assert!(
        run.stdout
            .contains("\n  systemctl enable --now petanotify.timer\n")
    );
    similar_asserts::assert_eq!(fs::read_to_string(&path).unwrap(), short_example_file());
}

#[test]
#[ignore = "needs root"]
fn unprivileged_user_gets_a_file_in_their_home() {
    require_root();
    let mut cluster = Cluster::new();
    cluster.without_flags();
    cluster.as_nobody();
    let home = cluster.folder().join("home");
    std::os::unix::fs::chown(&home, Some(65534), Some(65534)).unwrap();
    cluster.run(&["config", "init"]).exits(0);
    let path = home.join(".config/petanotify/petanotify.toml");
    similar_asserts::assert_eq!(fs::read_to_string(path).unwrap(), short_example_file());
}

#[test]
fn init_never_overwrites_a_file() {
    let cluster = Cluster::new();
    let path = cluster.config_file();
    // Not even a broken one, because an administrator may be working on it.
    cluster.write_config("recipient = nonsense\n");
    let run = cluster.run(&["config", "init"]);
    run.exits(1)
        .logs(&["error", path.to_str().unwrap(), "is there already"]);
    assert_eq!(run.stdout, "");
    assert_eq!(fs::read_to_string(&path).unwrap(), "recipient = nonsense\n");

    let link = cluster.folder().join("link.toml");
    let target = cluster.folder().join("target.toml");
    symlink(&target, &link).unwrap();
    cluster
        .run(&["config", "init", link.to_str().unwrap()])
        .exits(1);
    assert!(!target.exists(), "a link that leads nowhere is there, too");
}

#[test]
fn init_in_an_unwritable_folder_exits_74() {
    let cluster = Cluster::new();
    let below_a_file = cluster.config_file().join("petanotify.toml");
    cluster.write_config("");
    let run = cluster.run(&["config", "init", below_a_file.to_str().unwrap()]);
    run.exits(74)
        .logs(&["cannot write", below_a_file.to_str().unwrap(), "exists"]);
    assert_eq!(run.stdout, "");
}

#[test]
#[ignore = "needs root"]
fn init_in_another_users_folder_exits_74_with_advice() {
    require_root();
    let mut cluster = Cluster::new();
    cluster.write_config("");
    cluster.as_nobody();
    let path = cluster.folder().join("mine.toml");
    cluster
        .run(&["config", "init", path.to_str().unwrap()])
        .exits(74)
        .logs(&["Permission denied", "petanotify config init FILE"]);
    assert!(!path.exists());
}
