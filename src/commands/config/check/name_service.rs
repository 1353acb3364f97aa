//! Warns if glibc can report a failed name server as "no such name". The
//! [resolver](crate::clients::resolver) then forgets the address. It must not keep it, or the old
//! address of a deleted name would get the password.

use std::collections::BTreeSet;
use std::fs;

use super::diagnostic::{Diagnostic, Subject};
use crate::text::{list_first, sanitize_name};

const DNS: Subject = Subject("mail", "dns");

const MAX_NAMED: usize = 5;

pub(super) fn diagnose(servers: BTreeSet<String>) -> Option<Diagnostic> {
    let read = |path| String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned();
    judge(servers, &read("/etc/nsswitch.conf"), &read("/etc/hosts"))
}

fn judge(mut servers: BTreeSet<String>, nsswitch: &str, hosts: &str) -> Option<Diagnostic> {
    let sources = host_sources(nsswitch)?;
    // glibc reports the answer of the last source that it has asked.
    let after_dns = sources.iter().skip_while(|it| **it != "dns").nth(1);
    let (cause, advice) = if sources.contains(&"resolve") {
        ("resolve".to_owned(), "Add each name to /etc/hosts.")
    } else {
        (
            format!("{} after dns", sanitize_name(after_dns?)),
            "Move dns to the end of the line \"hosts:\", or add each name to /etc/hosts.",
        )
    };
    servers.retain(|it| !is_known_locally(it, hosts));
    let names = list_first(servers.iter().map(|it| sanitize_name(it)), MAX_NAMED);
    let message = format!(
        "alerts through {names} may wait while DNS is down: /etc/nsswitch.conf has {cause}, so a \
         failed name server can look like a deleted name, whose address petanotify forgets"
    );
    (!servers.is_empty()).then(|| DNS.warning(message, advice))
}

/// Leaves out actions such as `[NOTFOUND=return]`.
fn host_sources(nsswitch: &str) -> Option<Vec<&str>> {
    let mut databases = without_comments(nsswitch).filter_map(|it| it.split_once(':'));
    let (_, line) = databases.find(|(name, _)| name.trim() == "hosts")?;
    let outside_brackets = line.split(['[', ']']).step_by(2);
    Some(outside_brackets.flat_map(str::split_whitespace).collect())
}

fn is_known_locally(server: &str, hosts: &str) -> bool {
    without_comments(hosts)
        .flat_map(|line| line.split_whitespace().skip(1))
        .chain(["localhost"])
        .any(|name| name.eq_ignore_ascii_case(server))
}

fn without_comments(text: &str) -> impl Iterator<Item = &str> {
    text.lines().filter_map(|line| line.split('#').next())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn warning_needs_a_masking_source_and_a_name_that_only_dns_knows() {
        for (nsswitch, hosts, warns) in [
            ("hosts:\tfiles dns myhostname\r\n", "", true),
            ("hosts: dns files", "# 192.0.2.1 relay", true),
            (
                "hosts: resolve [!UNAVAIL=return] dns",
                "192.0.2.1 relay2",
                true,
            ),
            ("hosts: files resolve", "192.0.2.1 mail RELAY # ours", false),
            (
                "hosts: files dns [ NOTFOUND=return ] # myhostname",
                "",
                false,
            ),
            (
                "#hosts: resolve\nnetworks: dns files\nhosts: files dns",
                "",
                false,
            ),
            ("", "", false),
        ] {
            let warning = judge(["relay".to_owned()].into(), nsswitch, hosts);
            assert_eq!(warning.is_some(), warns, "{nsswitch}");
        }
    }
}
