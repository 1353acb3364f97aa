//! Finds the commands in a text, so that a mail can set them apart for copying.

/// The programs whose commands mails suggest.
const PROGRAMS: [&str; 8] = [
    "ceph ",
    "cephadm unit ",
    "consul ",
    "df ",
    "petanotify ",
    "rados ",
    "systemctl ",
    "timedatectl ",
];

/// The commands that appear in the middle of a sentence. They are listed because nothing else shows
/// where they end. `*` stands for the id of a placement group.
const WITHIN_SENTENCES: [&str; 21] = [
    "ceph crash archive-all",
    "ceph crash ls-new",
    "ceph device ls",
    "ceph df detail",
    "ceph fs status",
    "ceph health detail",
    "ceph log last cephadm",
    "ceph orch ps",
    "ceph orch upgrade resume",
    "ceph osd blocked-by",
    "ceph osd df tree",
    "ceph osd perf",
    "ceph osd pool set-quota",
    "ceph osd set-full-ratio",
    "ceph osd tree down",
    "ceph pg * list_unfound",
    "ceph pg * query",
    "ceph versions",
    "petanotify config show",
    "petanotify test-mail",
    "rados list-inconsistent-obj *",
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Part<'a> {
    Prose(&'a str),
    Command(&'a str),
}

/// Splits off a command that is the whole text, or that follows its last colon.
pub(crate) fn split_final_command(text: &str) -> Option<(&str, &str)> {
    let colons = text.rmatch_indices([':', '：']);
    let start = colons.map(|(at, colon)| at + colon.len()).next();
    let command = text[start.unwrap_or(0)..].trim_start();
    let is_command =
        PROGRAMS.iter().any(|it| command.starts_with(it)) && !command.ends_with(['.', '。']);
    is_command.then(|| text.split_at(text.len() - command.len()))
}

/// Divides a text into prose and commands.
pub(crate) fn parts(text: &str) -> Vec<Part<'_>> {
    // A text from Ceph may end like a command, as in "cannot check: ceph did not answer".
    let last = split_final_command(text).filter(|(_, it)| it.starts_with("petanotify "));
    let mut rest = last.map_or(text, |(before, _)| before);
    let mut parts = Vec::new();
    while let Some((start, length)) = find_command(rest) {
        parts.push(Part::Prose(&rest[..start]));
        parts.push(Part::Command(&rest[start..start + length]));
        rest = &rest[start + length..];
    }
    parts.push(Part::Prose(rest));
    parts.extend(last.map(|(_, command)| Part::Command(command)));
    parts
}

/// Returns the start and the length of the first command.
fn find_command(text: &str) -> Option<(usize, usize)> {
    let starts = PROGRAMS.iter().flat_map(|it| text.match_indices(it));
    let found = starts.filter_map(|(start, _)| {
        let mut patterns = WITHIN_SENTENCES.iter();
        let length = patterns.find_map(|it| match_length(it, &text[start..]))?;
        Some((start, length))
    });
    found.min()
}

fn match_length(pattern: &str, text: &str) -> Option<usize> {
    let Some((before, after)) = pattern.split_once('*') else {
        return text.starts_with(pattern).then_some(pattern.len());
    };
    let from_id = text.strip_prefix(before)?;
    let from_after = from_id.trim_start_matches(|c: char| c.is_ascii_alphanumeric() || c == '.');
    let id = from_id[..from_id.len() - from_after.len()].trim_end_matches('.');
    let is_whole = from_id[id.len()..].starts_with(after);
    is_whole.then_some(before.len() + id.len() + after.len())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn marked(text: &str) -> String {
        let mark = |part| match part {
            Part::Prose(prose) => prose.to_owned(),
            Part::Command(command) => format!("`{command}`"),
        };
        parts(text).into_iter().map(mark).collect()
    }

    #[test]
    fn commands_are_found_within_sentences() {
        for expected in [
            "`ceph osd df tree` shows how full each OSD is.",
            "see `ceph health detail`, then `ceph pg 2.4c query`",
            "Run `rados list-inconsistent-obj 2.1f`.",
            "用 `ceph pg 2.a list_unfound` 列出",
            "and 3 more: `petanotify status --json`",
            "cannot check: ceph did not answer",
        ] {
            assert_eq!(marked(&expected.replace('`', "")), expected);
        }
    }

    #[test]
    fn each_command_of_the_catalogs_is_found() {
        for catalog in [
            include_str!("../i18n/en.ftl"),
            include_str!("../i18n/de.ftl"),
            include_str!("../i18n/zh.ftl"),
        ] {
            for line in catalog.lines().filter(|it| !it.starts_with('#')) {
                let text = line.split_once(" = ").map_or(line, |(_, it)| it);
                let text = text.replace("{ $group }", "2.1f");
                let prose = split_final_command(&text).map_or(&*text, |(it, _)| it);
                for part in parts(prose) {
                    let is_missed = |it: &str| it.contains("ceph ") || it.contains("rados ");
                    assert!(!matches!(part, Part::Prose(it) if is_missed(it)), "{line}");
                }
            }
        }
    }
}
