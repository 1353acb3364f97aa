#![allow(clippy::unwrap_used)]

use super::*;

/// Plays one pass a minute, and returns the service after each.
///
/// A pass lists its endpoints: the servers `a` and `b` and the ingress `i`, each followed by `+` if
/// it answers, `-` if it is silent, or `?` if it is unreachable. Other words are circumstances.
fn play(passes: &str) -> Vec<ProbedService> {
    let mut known = ProbedServices::default();
    let observe = |(minute, pass): (i64, &str)| {
        let circumstances = Circumstances {
            protocol: ServiceProtocol::Nfs,
            now: Timestamp::from_second(60 * minute).unwrap(),
            is_announced: pass.contains("announced"),
            is_resting: pass.contains("resting"),
            is_explained: &|_, _| pass.contains("blocked"),
            is_host_patched: &|_| false,
            hosts_in_maintenance: Vec::new(),
            failed_hosts: Vec::new(),
        };
        known.observe(&calls(pass), &circumstances);
        known.get(&"homes".into()).unwrap().clone()
    };
    (0..).zip(passes.split(", ")).map(observe).collect()
}

fn calls(pass: &str) -> Calls {
    let mut calls = Calls::default();
    let endpoints = &mut calls.nfs.entry("homes".to_owned()).or_default().endpoints;
    for word in pass.split(' ') {
        let (name, sign) = word.split_at(1);
        let reply = match sign {
            "+" => CallReply::Answered,
            "-" => CallReply::Silent,
            "?" => CallReply::Unreachable,
            _ => continue,
        };
        let role = match name {
            "i" => EndpointRole::Ingress,
            _ => EndpointRole::Server { host: name.into() },
        };
        let address = SocketAddr::from(([192, 0, 2, name.as_bytes()[0]], 2049));
        endpoints.push(Endpoint { role, address });
        calls.replies.insert(address, reply);
    }
    if pass.contains("offline") {
        calls.offline_hosts.insert("a".to_owned());
    }
    calls
}

#[test]
fn status_follows_the_replies() {
    use ProbeStatus::{Answering, InDoubt, Lost, Unreachable, Unwatched};
    // The statuses are those after the last passes.
    #[rustfmt::skip]
    let changes: [(&str, &str, &[ProbeStatus]); 19] = [
        ("never answered",            "a-, a?, a-, a+",                       &[Unwatched, Unwatched, Unwatched, Answering]),
        ("silence",                   "a+, a-, a-, a-",                       &[Answering, InDoubt, InDoubt, Lost]),
        ("two restarts",              "a+, a-, a-, a+, a-, a-",               &[Answering, InDoubt, InDoubt]),
        ("perhaps a firewall",        "a+, a?, a?, a?, a+",                   &[InDoubt, Unreachable, Answering]),
        ("cephadm misses the host",   "a+, a?, a?, a?, a? offline",           &[Unreachable, Lost]),
        ("reached, but silent",       "a+, a?, a?, a?, a-",                   &[Unreachable, Lost]),
        ("lost stays lost",           "a+, a-, a-, a-, a?",                   &[Lost, Lost]),
        ("relapse",                   "a+, a-, a-, a-, a+, a?",               &[Lost, Answering, Lost]),
        ("relapse before all-clear",  "a+, a-, a-, a-, a+, a+ resting, a-",   &[Answering, Lost]),
        ("failure after all-clear",   "a+, a-, a-, a-, a+, a+, a-",           &[Answering, InDoubt]),
        ("one of two servers",        "a+ b+, a- b+, a- b+, a- b+",           &[Answering, Answering, Answering]),
        ("silent ingress",            "a+ i+, a+ i-, a+ i-, a+ i-",           &[InDoubt, Lost]),
        ("ingress never reached",     "a+ i?, a+ i?, a+ i?, a+ i?",           &[Answering, Answering]),
        ("unreachable ingress",       "a+ i+, a+ i?, a+ i?, a+ i?",           &[InDoubt, Unreachable]),
        ("dead behind that ingress",  "a+ i+, a- i?, a- i?, a- i?",           &[InDoubt, Lost]),
        ("move",                      "a+, b-, b+",                           &[InDoubt, Answering]),
        ("failed move",               "a+, none, none, none",                 &[InDoubt, Lost]),
        ("a block restarts the count", "a+, a-, a-, a- blocked, a-, a-, a-",  &[InDoubt, InDoubt, InDoubt, Lost]),
        ("reported before a block",   "a+, a-, a-, a-, a- blocked announced", &[Lost, Lost]),
    ];
    for (name, passes, expected) in changes {
        let statuses: Vec<ProbeStatus> = play(passes).iter().map(|it| it.status).collect();
        assert!(statuses.ends_with(expected), "{name}: {statuses:?}");
    }
}

fn services_after(passes: &str) -> ProbedServices {
    ProbedServices {
        services: [("homes".into(), play(passes).pop().unwrap())].into(),
        ..ProbedServices::default()
    }
}

#[test]
fn server_whose_host_returns_gets_time_to_start_and_keeps_its_onset() {
    let minute = |number: i64| Timestamp::from_second(60 * number).unwrap();
    let services = services_after("a+ b+, a? b+, a? b+, a- b+, a- b+");
    assert_eq!(services.missing().next().unwrap().silent_since(), minute(1));
    let finding = |number| services.finding(ServiceProtocol::Nfs, |_| false, None, minute(number));
    let urgency = |number| finding(number).unwrap().urgency();
    assert_eq!([urgency(17), urgency(18)], [Urgency::No, Urgency::Today]);
}

#[test]
fn daemon_is_cured_only_if_each_server_on_its_host_has_answered() {
    let name = "nfs.homes.0.0.a.abcdef";
    let mut services = services_after("a+ b-");
    let cured = ["a", "b", "c"].map(|host| services.is_cured(FailedDaemon { name, host }));
    assert_eq!(cured, [true, false, false]);

    let homes = services.services.values_mut().next().unwrap();
    homes.endpoints[1].role = EndpointRole::Server { host: "a".into() };
    assert!(!services.is_cured(FailedDaemon { name, host: "a" }));
}
