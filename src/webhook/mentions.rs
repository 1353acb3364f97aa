//! Writes the setting `mention` in the form of each chat. Only a message that wakes the recipient
//! mentions anybody.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::markup::escape_html;
use super::{Alert, Priority, Target};

/// What the chats call all members.
const EVERYBODY: [&str; 5] = ["all", "channel", "everyone", "here", "room"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mention<'a> {
    /// One of [`EVERYBODY`].
    Everybody(&'a str),
    /// A name or an id, without `@`.
    Name(&'a str),
    /// The service's own markup, such as `<!subteam^S0123>`.
    Markup(&'a str),
}

pub(super) fn of<'a>(alert: &Alert<'_>, target: &Target<'a>) -> Vec<Mention<'a>> {
    let written = target
        .template
        .mentions
        .iter()
        .filter(|_| alert.priority == Priority::Now);
    written.map(|it| read(it)).collect()
}

fn read(text: &str) -> Mention<'_> {
    let name = text.trim_start_matches('@');
    match EVERYBODY
        .into_iter()
        .find(|it| it.eq_ignore_ascii_case(name))
    {
        Some(word) => Mention::Everybody(word),
        None if text.starts_with('<') => Mention::Markup(text),
        None => Mention::Name(name),
    }
}

/// Returns the mentions as the first line of a text, or nothing.
pub(super) fn line(
    alert: &Alert<'_>,
    target: &Target<'_>,
    write: fn(Mention<'_>) -> String,
) -> String {
    let words: Vec<String> = of(alert, target).into_iter().map(write).collect();
    if words.is_empty() {
        String::new()
    } else {
        words.join(" ") + "\n"
    }
}

/// Slack knows people and groups only by their ids. Other chats with its format may read `@name`.
pub(super) fn slack(mention: Mention<'_>) -> String {
    let is_id = |name: &str| {
        name.len() >= 9
            && name
                .chars()
                .all(|c| c.is_ascii_uppercase() || c.is_ascii_digit())
    };
    match mention {
        Mention::Everybody(word @ ("here" | "everyone")) => format!("<!{word}>"),
        Mention::Everybody(_) => "<!channel>".to_owned(),
        Mention::Name(id) if is_id(id) && id.starts_with('S') => format!("<!subteam^{id}>"),
        Mention::Name(id) if is_id(id) => format!("<@{id}>"),
        Mention::Name(_) | Mention::Markup(_) => plain(mention),
    }
}

/// Both Mattermost and Rocket.Chat know `@all` and `@here`.
pub(super) fn mattermost(mention: Mention<'_>) -> String {
    match mention {
        Mention::Everybody(word) if word != "here" => "@all".to_owned(),
        _ => plain(mention),
    }
}

pub(super) fn plain(mention: Mention<'_>) -> String {
    match mention {
        Mention::Everybody(name) | Mention::Name(name) => format!("@{name}"),
        Mention::Markup(markup) => markup.to_owned(),
    }
}

pub(super) fn google_chat(mention: Mention<'_>) -> String {
    match mention {
        Mention::Everybody(_) => "<users/all>".to_owned(),
        Mention::Name(id) => format!("<users/{}>", id.trim_start_matches("users/")),
        Mention::Markup(_) => plain(mention),
    }
}

/// The id of a role begins with `&`.
pub(super) fn discord(mention: Mention<'_>) -> String {
    match mention {
        Mention::Everybody(word) if word != "here" => "@everyone".to_owned(),
        Mention::Name(id) => format!("<@{id}>"),
        _ => plain(mention),
    }
}

/// Returns the field `allowed_mentions`. Without it, a webhook notifies neither roles nor everybody.
pub(super) fn allowed_in_discord(alert: &Alert<'_>, target: &Target<'_>) -> Value {
    let mentions = of(alert, target);
    let ids = || mentions.iter().filter_map(|it| discord_id(*it));
    let users: BTreeSet<&str> = ids().filter(|it| !it.starts_with('&')).collect();
    let roles: BTreeSet<&str> = ids().filter_map(|it| it.strip_prefix('&')).collect();
    let everybody = names(alert, target).1.then_some("everyone");
    json!({"parse": everybody.as_slice(), "users": users, "roles": roles})
}

/// Discord rejects the whole message if an allowed id is no number.
fn discord_id(mention: Mention<'_>) -> Option<&str> {
    let (Mention::Name(text) | Mention::Markup(text)) = mention else {
        return None;
    };
    let id = text.trim_matches(['<', '@', '!', '>']);
    let digits = id.strip_prefix('&').unwrap_or(id);
    (digits.starts_with(|it: char| it.is_ascii_digit()) && digits.parse::<i64>().is_ok())
        .then_some(id)
}

pub(super) fn lacks_in_discord(text: &str) -> Option<&'static str> {
    let is_valid = matches!(read(text), Mention::Everybody(_)) || discord_id(read(text)).is_some();
    (!is_valid).then_some("Discord needs the numeric id of a user, or & and the id of a role")
}

pub(super) fn lacks_in_matrix(text: &str) -> Option<&'static str> {
    let is_valid = matches!(read(text), Mention::Everybody(_)) || text.contains(':');
    (!is_valid).then_some("Matrix needs the whole user id, such as @oncall:example.org")
}

pub(super) fn telegram(mention: Mention<'_>) -> String {
    match mention {
        Mention::Name(id) if id.chars().all(|c| c.is_ascii_digit()) => {
            format!("<a href=\"tg://user?id={id}\">{id}</a>")
        }
        _ => escape_html(&plain(mention)),
    }
}

pub(super) fn feishu(mention: Mention<'_>) -> String {
    match mention {
        Mention::Everybody(_) => "<at user_id=\"all\"></at>".to_owned(),
        Mention::Name(id) => format!("<at user_id=\"{id}\"></at>"),
        Mention::Markup(_) => plain(mention),
    }
}

/// Returns the names, and whether everybody is meant.
pub(super) fn names<'a>(alert: &Alert<'_>, target: &Target<'a>) -> (Vec<&'a str>, bool) {
    let mentions = of(alert, target);
    let names = mentions.iter().filter_map(|it| match it {
        Mention::Name(name) => Some(*name),
        Mention::Everybody(_) | Mention::Markup(_) => None,
    });
    (
        names.collect(),
        mentions
            .iter()
            .any(|it| matches!(it, Mention::Everybody(_))),
    )
}

/// Returns the field `m.mentions`.
pub(super) fn matrix(alert: &Alert<'_>, target: &Target<'_>) -> Value {
    let (people, is_for_room) = names(alert, target);
    let mut field = json!({});
    if !people.is_empty() {
        field["user_ids"] = people.iter().map(|it| format!("@{it}")).collect();
    }
    if is_for_room {
        field["room"] = json!(true);
    }
    field
}

pub(super) fn is_phone_number(name: &&str) -> bool {
    name.chars().all(|c| c.is_ascii_digit() || "+-".contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_name_mentions_nobody_in_discord_or_matrix() {
        assert!(lacks_in_discord("@oncall").is_some() && lacks_in_matrix("@oncall").is_some());
        assert_eq!(
            ["@here", "123", "&45", "<@&45>"].map(lacks_in_discord),
            [None; 4]
        );
        assert_eq!(
            ["@room", "@oncall:example.org"].map(lacks_in_matrix),
            [None; 2]
        );
    }
}
