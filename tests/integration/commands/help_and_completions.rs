//! `--help` and the shell completions know every command and option.

use std::collections::BTreeSet;
use std::process::{Command, Stdio};

use clap::Parser as _;
use petanotify::cli::Cli;

use crate::support::cli_definition::{CommandDefinition, commands, mentions, shell_words};
use crate::support::cluster::Cluster;

/// Returns the words of the command in an example, without a leading `watch`, a pipe or a remark.
fn example(line: &str) -> Vec<&str> {
    let line = line.strip_prefix("watch -c ").unwrap_or(line);
    let end = ["  ", " |", " >"]
        .iter()
        .filter_map(|end| line.find(end))
        .min();
    shell_words(&line[..end.unwrap_or(line.len())])
}

#[test]
fn every_command_has_help_with_examples_that_work() {
    let mut cluster = Cluster::new();
    for (columns, most) in [("80", 80), ("300", 100)] {
        cluster.env("COLUMNS", columns);
        for command in commands() {
            let help = cluster
                .run(&command.arguments(&["--help"]))
                .exits(0)
                .stdout
                .clone();
            for line in help.lines() {
                assert!(line.chars().count() <= most, "{line}");
            }
            let words = [
                &command.subcommands,
                &command.options,
                &command.global_options,
                &command.values,
            ];
            for word in words.into_iter().flatten() {
                assert!(mentions(&help, word), "no {word} in\n{help}");
            }
            let (_, end) = help
                .split_once("\nExamples:\n")
                .unwrap_or_else(|| panic!("no examples in\n{help}"));
            let examples: Vec<Vec<&str>> = end
                .lines()
                .map_while(|line| line.strip_prefix("  "))
                .map(|line| example(line.trim_start()))
                .collect();
            let about = examples
                .iter()
                .any(|line| line.join(" ").contains(&command.name()));
            assert!(about, "no example of {}:\n{help}", command.name());
            for line in examples {
                assert_eq!(line[0], "petanotify", "{help}");
                if line.get(1) != Some(&"help")
                    && let Err(error) = Cli::try_parse_from(&line)
                {
                    panic!("{line:?}: {error}");
                }
            }

            let short = cluster
                .run(&command.arguments(&["-h"]))
                .exits(0)
                .stdout
                .clone();
            assert!(short.lines().count() < 50, "{short}");
        }
    }
}

#[test]
fn misspelt_arguments_get_a_suggestion() {
    let cluster = Cluster::new();
    for (arguments, meant) in [
        (&["stauts"][..], "status"),
        (&["test-mial"], "test-mail"),
        (&["queue", "flsh"], "flush"),
        (&["queue", "drop", "--al"], "--all"),
        (&["check", "--dryrun"], "--dry-run"),
        (&["--confg", "x", "status"], "--config"),
        (&["--color", "alway", "status"], "always"),
        (&["completions", "bsh"], "bash"),
    ] {
        let run = cluster.run(arguments);
        run.exits(2)
            .logs(&["tip: ", "similar", &format!("'{meant}'")]);
        assert_eq!(run.stdout, "");
    }
}

#[test]
fn missing_command_prints_the_status_and_a_hint() {
    let cluster = Cluster::new();
    cluster.check().exits(0);
    let run = cluster.run(&[]);
    let status = |arguments: &[&str]| {
        let screen = cluster.run(arguments).exits(0).stdout.clone();
        let is_timed = |line: &&str| !line.contains(" ago") && !line.contains("since");
        screen
            .lines()
            .filter(is_timed)
            .map(str::to_owned)
            .collect::<Vec<_>>()
    };
    assert_eq!(
        run.exits(0).stderr,
        "petanotify --help lists the commands\n"
    );
    assert_eq!(status(&[]), status(&["status"]));
    assert_eq!(cluster.run(&["-q"]).exits(0).stderr, "");
}

/// Returns how bash completes the last word of each command line.
fn completed_by_bash(cluster: &Cluster, lines: &[Vec<String>]) -> Vec<BTreeSet<String>> {
    let mut script = cluster
        .run(&["completions", "bash"])
        .exits(0)
        .stdout
        .clone();
    for words in lines {
        let quoted: Vec<String> = words.iter().map(|word| format!("'{word}'")).collect();
        script.push_str(&format!(
            "COMP_WORDS=({words}); COMP_CWORD={last}; COMPREPLY=()\n\
             _petanotify_with_hosts petanotify \"${{COMP_WORDS[-1]}}\" \"${{COMP_WORDS[-2]}}\" 2>/dev/null\n\
             printf '%s ' \"${{COMPREPLY[@]}}\"; echo\n",
            words = quoted.join(" "),
            last = words.len() - 1,
        ));
    }
    let mut bash = Command::new("bash");
    bash.args(["--norc", "-c", &script])
        // bash warns of a locale that is not installed.
        .env("LC_ALL", "C")
        .env_remove("BASH_ENV")
        .env(
            "HOSTFILE",
            cluster.file("hosts", "192.0.2.1 petasan1\n", 0o644),
        )
        .current_dir(cluster.folder());
    bash.stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let run = Cluster::spawn(bash).wait();
    assert_eq!(run.exits(0).stderr, "");
    run.stdout
        .lines()
        .map(|answer| answer.split_whitespace().map(str::to_owned).collect())
        .collect()
}

#[test]
#[ignore = "needs bash"]
fn bash_completes_what_is_defined() {
    let cluster = Cluster::new();
    let commands = commands();
    let line = |words: &[&str]| -> Vec<String> {
        ["petanotify"]
            .iter()
            .chain(words)
            .map(|word| (*word).to_owned())
            .collect()
    };
    // Host names have the place of the options after `ok-to-stop`.
    let begin = |it: &CommandDefinition| {
        if it.name() == "ok-to-stop" {
            &["-"]
        } else {
            &[""]
        }
    };
    let lines: Vec<Vec<String>> = commands
        .iter()
        .map(|c| line(&c.arguments(begin(c))))
        .collect();
    let incidents = ["capacity", "nodes", "osds", "health", "blind"];
    for (command, offered) in commands.iter().zip(completed_by_bash(&cluster, &lines)) {
        let name = command.name();
        let words = [
            &command.subcommands,
            &command.options,
            &command.global_options,
        ];
        for word in words.into_iter().flatten() {
            assert!(offered.contains(word), "{name} {word}: {offered:?}");
        }
        for word in offered.iter().filter(|word| *word != "help") {
            let is_known = command.values.contains(word)
                || (name == "ack" && incidents.contains(&word.as_str()))
                || words.iter().any(|w| w.contains(word));
            assert!(is_known, "there is no {name} {word}");
        }
    }
    let config = "petanotify.toml";
    let cases: &[(&[&str], &[&str])] = &[
        (&["sta"], &["status"]),
        (&["queue", "fl"], &["flush"]),
        (&["check", "--dr"], &["--dry-run"]),
        (&["status", "--color", ""], &["always", "auto", "never"]),
        (&["--color", "al"], &["always"]),
        (&["completions", "z"], &["zsh"]),
        (&["--config", "petan"], &[config]),
        (&["ack", "os"], &["osds"]),
        (&["silence", "add", "--node", "pet"], &["petasan1"]),
        (&["ok-to-stop", "node1", "pet"], &["petasan1"]),
        (&["ok-to-stop", "--config", "petan"], &[config]),
        (&["queue", "list", "--state", "petan"], &[config]),
    ];
    let typed: Vec<Vec<String>> = cases.iter().map(|(words, _)| line(words)).collect();
    for ((words, expected), offered) in cases.iter().zip(completed_by_bash(&cluster, &typed)) {
        assert_eq!(offered.iter().collect::<Vec<_>>(), *expected, "{words:?}");
    }
}

#[test]
fn zsh_and_fish_know_every_word() {
    let cluster = Cluster::new();
    for shell in ["zsh", "fish"] {
        // Completions need no configuration.
        cluster.write_config("broken [");
        let script = cluster.run(&["completions", shell]).exits(0).stdout.clone();
        for command in commands() {
            let words = [
                &command.subcommands,
                &command.options,
                &command.global_options,
            ];
            for word in words.into_iter().flatten() {
                let word = match (shell, word.strip_prefix("--"), word.strip_prefix('-')) {
                    ("fish", Some(long), _) => format!("-l {long}"),
                    ("fish", None, Some(short)) => format!("-s {short}"),
                    _ => word.clone(),
                };
                assert!(mentions(&script, &word), "{shell} does not know {word}");
            }
        }
        for value in ["always", "_files"] {
            let value = if (shell, value) == ("fish", "_files") {
                "-r -F"
            } else {
                value
            };
            assert!(script.contains(value), "{shell} does not know {value}");
        }
    }
}
