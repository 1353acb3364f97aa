//! Writes the example files: a short one to begin with, and one that shows every key.

use super::{KEYS, Key, SECTIONS, heading};
use crate::text::wrap;

/// The beginning of the example file.
const ESSENTIALS: &str = r#"# petanotify.toml. A PetaSAN node needs no setting. Elsewhere, remove the # from the
# next three sections and enter your values. Then run: petanotify config check

# [cluster]
# name = "prod"

# [smtp]
# host = "mail.example.org"
# from = "Storage <storage@example.org>"
# username = "storage"   # the password goes into /etc/petanotify/smtp-password (mode 0600)

# [[recipient]]
# address = "ops@example.org"

# Without Consul, let a second node report the death of the first. Only on the second:
# [ha]
# standby_for = "node1"


"#;

const REFERENCE: &str = "
# All settings: man petanotify.toml, or with their defaults: petanotify config init --all -
";

/// Returns what a new user needs.
pub fn short_example_file() -> String {
    [ESSENTIALS, REFERENCE].concat()
}

pub fn example_file() -> String {
    let comment = |text: &str| {
        wrap(text, 90)
            .into_iter()
            .map(|line| format!("# {line}\n"))
            .collect::<String>()
    };
    let mut text = ESSENTIALS.to_owned()
        + &comment(
            "ALL SETTINGS. Each line shows the default, or an example where it says so. To change a setting, remove the # in front of it \
         and of its [section]. If you use that section above, copy the line there instead. Durations have a unit: 20s, 5m, 1h 30m, 7d. \
         Relative paths start at the folder of this file. The guide is in /usr/share/doc/petanotify/guide.",
        );
    for (name, says) in SECTIONS {
        let head = heading(name);
        text += &format!("\n\n{}#{head}\n", comment(says));
        let is_its = |key: &&Key| key.name.rsplit_once('.').is_some_and(|(of, _)| of == *name);
        for key in KEYS.iter().filter(is_its) {
            let mark = key.example.map_or("", |_| " Example:");
            let described = comment(&format!("{}{mark}", key.description()));
            text += &format!("\n{described}#{}\n", key.example_line());
        }
        if *name == "smtp.relay" {
            text += "#host = \"mail2.example.org\"\n";
        }
    }
    text
}
