//! Warns if a proxy may refuse the requests for a webhook or the heartbeat. The tests of these fail
//! only if the proxy is known to be the one that refuses.

use std::collections::BTreeMap;
use std::thread;
use std::time::Duration;

use super::diagnostic::{Diagnostic, Subject};
use crate::clients::http::doubt_about_proxy;
use crate::clients::process::join_or_panic;
use crate::config::Secret;
use crate::runtime::context::Context;

const PROXY: Subject = Subject("mail", "proxy");

const TIMEOUT: Duration = Duration::from_secs(10);

const ADVICE: &str = "The proxy must let this node reach that server, or no_proxy must name the \
                      server. Some servers give this answer for their front page, so try a \
                      webhook with:\n  petanotify test-mail";

pub(super) fn diagnose(context: &Context) -> Vec<Diagnostic> {
    let recipients = context.settings.recipients.iter();
    let webhooks = recipients.filter_map(|to| Some(&to.webhook.as_ref()?.url));
    let servers: BTreeMap<String, &Secret> = webhooks
        .chain(context.heartbeat_url())
        .map(|url| (url.redacted_url(), url))
        .collect();
    let ask = |(server, url): (&String, &&Secret)| {
        let doubt = doubt_about_proxy(&context.resolver, url, TIMEOUT)?;
        Some(PROXY.warning(format!("{server}: {doubt}"), ADVICE))
    };
    thread::scope(|scope| {
        let asked: Vec<_> = (servers.iter().map(|it| scope.spawn(move || ask(it)))).collect();
        asked.into_iter().filter_map(join_or_panic).collect()
    })
}
