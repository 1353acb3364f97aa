//! `petanotify completions`: prints shell completions, which are generated from the definition of
//! the command line.

use clap::CommandFactory as _;
use clap::builder::PossibleValuesParser;
use clap_complete::aot::{self, generate};

use crate::cli::{Cli, Shell};
use crate::console::Console;
use crate::monitor::Category;
use crate::runtime::exit::{CommandError, Completion};

/// clap_complete offers files in bash where a host name is wanted.
const BASH_HOSTS: &str = r#"
_petanotify_with_hosts() {
    if [[ $2 != -* && ($3 == --node || (" ${COMP_WORDS[*]:0:COMP_CWORD} " == *" ok-to-stop "* && ! $3 =~ ^--(wait|config|state|color)$)) ]]; then
        compopt +o default +o bashdefault 2>/dev/null
        COMPREPLY=($(compgen -A hostname -- "$2"))
    else
        _petanotify "$@"
    fi
}
"#;

pub(crate) fn completions(console: &Console, shell: Shell) -> Result<Completion, CommandError> {
    // `ack` also takes the ids of incidents, so these are only suggestions.
    let incidents: Vec<&str> = Category::all().map(Category::as_str).collect();
    let mut command = Cli::command().mut_subcommand("ack", |ack| {
        ack.mut_arg("incidents", |it| {
            it.value_parser(PossibleValuesParser::new(incidents.clone()))
        })
    });
    let mut generated = |for_shell| {
        let mut script = Vec::new();
        generate(for_shell, &mut command, "petanotify", &mut script);
        String::from_utf8_lossy(&script).into_owned()
    };
    let script = match shell {
        Shell::Bash => {
            let script = generated(aot::Shell::Bash);
            script.replace(
                "complete -F _petanotify ",
                "complete -F _petanotify_with_hosts ",
            ) + BASH_HOSTS
        }
        Shell::Zsh => generated(aot::Shell::Zsh),
        Shell::Fish => {
            // clap_complete leaves out the values of positional arguments for fish.
            let values = [
                ("completions", "bash zsh fish"),
                ("ack", &incidents.join(" ")),
                ("ok-to-stop", "(__fish_print_hostnames)"),
            ];
            let lines = values.map(|(name, words)| {
                format!("complete -c petanotify -n \"__fish_petanotify_using_subcommand {name}\" -f -a \"{words}\"\n")
            });
            generated(aot::Shell::Fish) + &lines.concat()
        }
    };
    console.print(&script)?;
    Ok(Completion::Complete)
}
