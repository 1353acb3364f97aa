//! The commands and options that clap defines, to compare help texts and manuals with.

use std::collections::BTreeSet;

use clap::CommandFactory as _;
use petanotify::cli::Cli;

#[derive(Debug)]
pub(crate) struct CommandDefinition {
    /// For example `queue drop`, and empty for petanotify itself.
    pub(crate) path: Vec<String>,
    pub(crate) subcommands: BTreeSet<String>,
    /// With their dashes, such as `--json` and `-y`.
    pub(crate) options: BTreeSet<String>,
    /// The options that every command has, such as `--help`.
    pub(crate) global_options: BTreeSet<String>,
    /// The values of options and arguments that accept only certain ones.
    pub(crate) values: BTreeSet<String>,
}

impl CommandDefinition {
    pub(crate) fn name(&self) -> String {
        self.path.join(" ")
    }

    pub(crate) fn arguments<'a>(&'a self, last: &'a [&'a str]) -> Vec<&'a str> {
        self.path
            .iter()
            .map(String::as_str)
            .chain(last.iter().copied())
            .collect()
    }
}

/// Returns all visible commands but `help`, each before its subcommands.
pub(crate) fn commands() -> Vec<CommandDefinition> {
    let mut cli = Cli::command();
    cli.build();
    let mut found = Vec::new();
    walk(&cli, &[], &mut found);
    found
}

fn walk(command: &clap::Command, path: &[String], found: &mut Vec<CommandDefinition>) {
    let mut defined = CommandDefinition {
        path: path.to_vec(),
        subcommands: BTreeSet::new(),
        options: BTreeSet::new(),
        global_options: BTreeSet::new(),
        values: BTreeSet::new(),
    };
    for argument in command.get_arguments() {
        let long = argument.get_long().map(|long| format!("--{long}"));
        let short = argument.get_short().map(|short| format!("-{short}"));
        let of_all = ["help", "version"].contains(&argument.get_id().as_str());
        let options = if argument.is_global_set() || of_all {
            &mut defined.global_options
        } else {
            &mut defined.options
        };
        options.extend(long.into_iter().chain(short));
        if argument.get_action().takes_values() {
            let values = argument.get_possible_values().into_iter();
            defined
                .values
                .extend(values.map(|value| value.get_name().to_owned()));
        }
    }
    let shown = |c: &&clap::Command| c.get_name() != "help" && !c.is_hide_set();
    let subcommands = || command.get_subcommands().filter(shown);
    defined.subcommands = subcommands().map(|c| c.get_name().to_owned()).collect();
    found.push(defined);
    for subcommand in subcommands() {
        let path = [path, &[subcommand.get_name().to_owned()]].concat();
        walk(subcommand, &path, found);
    }
}

/// Returns whether `text` contains `word`, and not just as part of another word.
pub(crate) fn mentions(text: &str, word: &str) -> bool {
    let is_part = |c: char| c.is_alphanumeric() || c == '-' || c == '_';
    text.match_indices(word).any(|(at, _)| {
        let before = text[..at].chars().next_back();
        let after = text[at + word.len()..].chars().next();
        !before.is_some_and(is_part) && !after.is_some_and(is_part)
    })
}

/// Splits a command line into words. Knows single quotes only.
pub(crate) fn shell_words(line: &str) -> Vec<&str> {
    let mut quoted = false;
    let ends_word = |c: char| {
        quoted ^= c == '\'';
        c == ' ' && !quoted
    };
    line.split(ends_word)
        .filter(|word| !word.is_empty())
        .map(|word| word.trim_matches('\''))
        .collect()
}
