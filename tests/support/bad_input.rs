//! Runs a table of bad inputs, each on a new cluster, and judges what petanotify logs.

use std::panic::{AssertUnwindSafe, catch_unwind};

use jiff::SignedDuration;

use crate::support::certificates::Authority;
use crate::support::cluster::{Cluster, Run};
use crate::support::relay::Tls;
use crate::support::short_timeout::with_short_timeout;

pub(crate) const OSD_DOWN: &str = "[prod] 1 OSD down on node2: osd.1";
pub(crate) const PASSWORD: &str = "correct horse";

type Step = Box<dyn Fn(&mut Cluster)>;

pub(crate) struct Case {
    input: String,
    arrange: Step,
    exit: i32,
    /// Words of one line of standard error, or empty if petanotify must print nothing.
    says: Vec<String>,
    then: Step,
    /// The setting whose time must run out. In `says`, `{seconds}` stands for its value.
    timeout: Option<&'static str>,
}

pub(crate) fn case(
    input: &str,
    exit: i32,
    says: &[&str],
    arrange: impl Fn(&mut Cluster) + 'static,
) -> Case {
    Case {
        input: input.to_owned(),
        arrange: Box::new(arrange),
        exit,
        says: says.iter().map(ToString::to_string).collect(),
        then: Box::new(|_| {}),
        timeout: None,
    }
}

impl Case {
    pub(crate) fn then(mut self, then: impl Fn(&mut Cluster) + 'static) -> Self {
        self.then = Box::new(then);
        self
    }

    pub(crate) fn times_out(mut self, setting: &'static str) -> Self {
        self.timeout = Some(setting);
        self
    }

    pub(crate) fn carry_out(&self, before: fn(&mut Cluster), after: fn(&mut Cluster)) -> String {
        let attempt = |seconds: u64| {
            let mut cluster = Cluster::new();
            before(&mut cluster);
            (self.arrange)(&mut cluster);
            if let Some(setting) = self.timeout {
                cluster.set(setting, &format!("\"{seconds}s\""));
            }
            let run = cluster.check();
            if let Some(setting) = self.timeout {
                cluster.set(setting, "\"30s\"");
            }
            let line = self
                .judge(&run, seconds)
                .replace(cluster.folder().to_str().unwrap(), "…")
                .replace(&cluster.relay.port().to_string(), "PORT")
                .replace(&cluster.consul.port().to_string(), "PORT");
            after(&mut cluster);
            (self.then)(&mut cluster);
            line
        };
        match self.timeout {
            Some(_) => with_short_timeout([1, 4], attempt),
            None => attempt(0),
        }
    }

    fn judge(&self, run: &Run, seconds: u64) -> String {
        run.exits(self.exit);
        assert_eq!(run.stdout, "", "standard output is for data");
        let lines: Vec<&str> = run.stderr.lines().collect();
        assert!(lines.len() < 12, "too much is said:\n{}", run.stderr);
        for line in lines {
            assert!(
                line.starts_with("petanotify: "),
                "one line per event: {line:?}"
            );
            assert!(line.len() < 1000, "{line}");
            assert!(!line.contains(char::is_control), "{line:?}");
            assert!(!line.contains(PASSWORD), "{line}");
        }
        if self.says.is_empty() {
            return run.stderr.lines().next().unwrap_or("(nothing)").to_owned();
        }
        let fill_in = |part: &String| part.replace("{seconds}", &seconds.to_string());
        let says: Vec<String> = self.says.iter().map(fill_in).collect();
        let parts: Vec<&str> = says.iter().map(String::as_str).collect();
        run.logs(&parts);
        run.line_with(&parts).unwrap().to_owned()
    }
}

/// Runs all cases and prints a table of the results.
pub(crate) fn carry_out(
    title: &str,
    cases: &[Case],
    before: fn(&mut Cluster),
    after: fn(&mut Cluster),
) {
    let mut table = format!("\n| {title} | exit | line |\n| --- | --- | --- |\n");
    let mut failed = Vec::new();
    for case in cases {
        match catch_unwind(AssertUnwindSafe(|| case.carry_out(before, after))) {
            Ok(line) => {
                let line = line.replace('|', "\\|");
                table += &format!("| {} | {} | `{line}` |\n", case.input, case.exit);
            }
            Err(_) => {
                println!("^^^^^ {title}: {}\n", case.input);
                failed.push(case.input.as_str());
            }
        }
    }
    println!("{table}");
    assert!(failed.is_empty(), "{title}: {failed:#?}");
}

pub(crate) fn osd_down(cluster: &Cluster) {
    cluster.ceph.situation("18.2.7", "one-osd-down");
}

pub(crate) fn secret(cluster: &mut Cluster, mode: u32) {
    let file = cluster.file("password", &format!("{PASSWORD}\n"), mode);
    cluster.set("smtp.password_file", &format!("\"{}\"", file.display()));
}

/// Makes the mail server require STARTTLS and a login, and adds both to the configuration.
pub(crate) fn with_login(cluster: &mut Cluster) {
    osd_down(cluster);
    let authority = Authority::new("the mail server's authority");
    let config = authority.issue(&["127.0.0.1"]).server();
    cluster.relay.use_tls(Tls::Upgrade {
        config,
        offered: true,
    });
    cluster.relay.require_login("storage", PASSWORD);
    let ca = cluster.file("ca.pem", &authority.pem(), 0o644);
    cluster.set("smtp.security", "\"starttls\"");
    cluster.set("smtp.ca_file", &format!("\"{}\"", ca.display()));
    cluster.set("smtp.username", "\"storage\"");
    secret(cluster, 0o600);
}

/// Asserts that the mail waits until the server works, and then arrives once.
pub(crate) fn arrives_later(cluster: &mut Cluster) {
    let kept = cluster.relay.take_mails();
    let waiting = cluster.queue();
    assert_eq!(waiting.len(), 1, "nothing is lost");
    assert_eq!(waiting[0]["attempts"], 1);
    let error = waiting[0]["last_error"].as_str().unwrap();
    assert!(!error.is_empty() && !error.contains(PASSWORD), "{error}");
    cluster.relay.heal();
    cluster.advance_time(SignedDuration::from_mins(61));
    let mails = cluster.pass(0);
    assert_eq!(mails.len(), 1);
    assert_eq!(mails[0].subject(), OSD_DOWN);
    assert!(
        kept.iter().all(|mail| mail.id() == mails[0].id()),
        "a repeat can be told by its id"
    );
    assert!(cluster.pass(0).is_empty());
}
