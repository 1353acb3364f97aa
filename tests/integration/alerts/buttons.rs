//! Alice takes over with a tap on her phone. The second person is rung after 20 minutes.

use petanotify::facts::Stop;

use super::crew::{Crew, SECOND};
use super::site::{assert_says, stop_osds, take_file_system_offline};
use crate::support::cluster::Cluster;
use crate::support::push::{KEY, Push};

struct Team {
    crew: Crew,
    push: Push,
}

/// A message on Alice's phone.
struct Shown {
    rings: bool,
    text: String,
    token: Option<String>,
}

impl Team {
    fn new(webhook: impl Fn(&Push) -> String) -> Team {
        let (mut crew, push) = (Crew::of(&[SECOND]), Push::start());
        crew.site.cluster.file("push-key", KEY, 0o600);
        let keys = "name = \"Alice\"\nkey_file = \"push-key\"\nack_button = true\n";
        crew.site
            .cluster
            .recipient_from_toml(&(webhook(&push) + keys));
        Team { crew, push }
    }

    fn with_ntfy() -> Team {
        Team::new(|push| {
            format!(
                "format = \"ntfy\"\nwebhook = \"http://{}/alice\"\n",
                push.address
            )
        })
    }

    /// Returns the team in minute 3 of an outage, and the token of the message that has rung.
    fn in_outage() -> (Team, String) {
        let mut team = Team::with_ntfy();
        team.crew.play([1, 2, 3], take_file_system_offline);
        let shown = team.only_message();
        assert!(shown.rings);
        (team, shown.token.unwrap())
    }

    fn tap(&self, token: &str) {
        self.push.server().posted.push(token.to_owned());
    }

    fn messages(&self) -> Vec<Shown> {
        let requests = std::mem::take(&mut self.push.server().messages);
        let shown = requests.iter().map(|request| {
            let header = |name| request.headers.get(name).cloned().unwrap_or_default();
            let (action, body) = (header("x-actions"), String::from_utf8_lossy(&request.body));
            assert!(!action.contains(KEY));
            let mut fields = action.split(", ");
            Shown {
                rings: header("x-priority") == "urgent",
                text: format!("{} {body}", header("title")),
                token: fields.find_map(|it| Some(it.strip_prefix("body=")?.to_owned())),
            }
        });
        shown.collect()
    }

    #[track_caller]
    fn only_message(&self) -> Shown {
        let mut all = self.messages();
        assert_eq!(
            all.len(),
            1,
            "{:?}",
            Vec::from_iter(all.iter().map(|it| &it.text))
        );
        all.remove(0)
    }
}

#[test]
fn tap_lets_the_second_person_sleep() {
    let (mut team, token) = Team::in_outage();
    assert!(!team.crew.site.cluster.all_state().contains(&token));
    team.tap(&token);
    team.crew.wait([4, 5, 23, 24, 60]);
    let answer = team.only_message();
    assert!(!answer.rings && answer.token.is_none());
    assert_says(&answer.text, &["you have taken over until 02:04"], &[]);
    assert!(team.crew.told(SECOND, ..).is_empty());
    let history = team.crew.site.cluster.run(&["history", "last"]).stdout;
    assert_says(&history, &["acknowledged until 02:04 UTC, by Alice"], &[]);
}

#[test]
fn reminder_has_a_button_that_extends_the_acknowledgement() {
    let (mut team, token) = Team::in_outage();
    team.tap(&token);
    team.crew.wait([4, 113]);
    team.only_message();
    team.crew.wait([114, 115]);
    let reminder = team.only_message();
    assert!(!reminder.rings);
    let said = [
        "ends at 02:04",
        "file system is offline",
        "--for 2h --by Alice",
    ];
    assert_says(&reminder.text, &said, &[]);
    team.tap(&reminder.token.unwrap());
    team.crew.wait([116, 124, 125, 150]);
    assert_says(&team.only_message().text, &["taken over until 03:56"], &[]);
    assert!(team.crew.told(SECOND, ..).is_empty());
}

#[test]
fn tap_in_the_last_minute_of_an_acknowledgement_extends_it() {
    let (mut team, token) = Team::in_outage();
    team.tap(&token);
    team.crew.wait([4]);
    team.messages();
    team.crew.wait([114, 123]);
    team.tap(&team.only_message().token.unwrap());
    team.crew.wait([125]);
    assert_says(&team.only_message().text, &["you have taken over"], &[]);
}

#[test]
fn tap_does_not_cover_a_harm_that_has_returned_since_its_message() {
    let (mut team, token) = Team::in_outage();
    team.crew.play([4], |world| world.warnings.clear());
    team.crew.play([5, 6], take_file_system_offline);
    team.tap(&token);
    team.crew.wait([7]);
    assert_says(
        &team.only_message().text,
        &["does not cover all that is urgent"],
        &[],
    );
}

#[test]
fn token_works_once_and_a_forged_one_never() {
    let (mut team, token) = Team::in_outage();
    team.tap(&"0".repeat(32));
    team.crew.wait([4]);
    assert!(team.messages().is_empty());
    team.tap(&token);
    team.crew.wait([5]);
    team.crew.run("ack --undo");
    team.crew.wait([6]);
    team.messages();
    team.tap(&token);
    team.crew.wait([7, 8]);
    let answer = team.only_message();
    assert_says(&answer.text, &["your tap has changed nothing"], &[]);
    assert!(!answer.rings && answer.token.is_some());
    team.crew.wait([27]);
    assert_eq!(team.crew.rung(SECOND, ..), [27]);
}

#[test]
fn token_ends_with_its_alert() {
    let (mut team, token) = Team::in_outage();
    team.crew.run("ack --for 10m --by Bob");
    team.crew.wait([4, 14, 15]);
    team.messages();
    team.tap(&token);
    team.crew.wait([16]);
    assert_says(&team.only_message().text, &["changed nothing"], &[]);
    team.crew.wait([35]);
    assert_eq!(team.crew.rung(SECOND, ..), [35]);
}

#[test]
fn tap_on_an_old_message_hides_no_later_harm() {
    let (mut team, token) = Team::in_outage();
    team.crew
        .play([4, 5, 6], stop_osds(&[0, 2, 4], Stop::Ended));
    team.messages();
    team.tap(&token);
    team.crew.wait([7]);
    let answer = team.only_message();
    assert_says(
        &answer.text,
        &["does not cover all that is urgent", "cannot reach"],
        &[],
    );
    team.crew.wait([23]);
    assert_eq!(team.crew.rung(SECOND, ..), [23]);
    team.tap(&answer.token.unwrap());
    team.crew.wait([24]);
    assert_says(
        &team.crew.text(SECOND, 24..),
        &["Alice has taken over"],
        &[],
    );
}

#[test]
fn tap_behind_much_junk_counts_a_run_later() {
    let (mut team, token) = Team::in_outage();
    team.push.server().posted = vec!["x".repeat(4000); 1500];
    team.tap(&token);
    team.crew.wait([4]);
    assert!(team.messages().is_empty());
    team.crew.wait([5]);
    assert_says(&team.only_message().text, &["you have taken over"], &[]);
}

#[test]
fn hanging_server_stops_no_alert() {
    let (mut team, _) = Team::in_outage();
    team.push.server().hangs = true;
    team.crew.wait([23]);
    assert_eq!(team.crew.rung(SECOND, ..), [23]);
}

#[test]
fn healthy_run_asks_nothing() {
    let (mut team, _) = Team::in_outage();
    team.crew.play([4, 5, 8, 9], |world| world.warnings.clear());
    assert_says(&team.only_message().text, &["Solved"], &[]);
    let polls = team.push.server().polls;
    team.crew.wait([10, 11]);
    assert_eq!(team.push.server().polls, polls);
}

#[test]
fn tap_on_an_urgent_test_is_confirmed_and_acknowledges_nothing() {
    let mut team = Team::with_ntfy();
    team.crew.run("test-mail --urgent");
    team.crew.site.cluster.relay.take_mails();
    let token = team.only_message().token.unwrap();
    team.crew.play([1, 2, 3], take_file_system_offline);
    team.messages();
    team.tap(&token);
    team.crew.wait([4, 23]);
    assert_says(&team.only_message().text, &["the button works"], &[]);
    assert_eq!(team.crew.rung(SECOND, ..), [23]);
}

#[test]
fn confirmed_emergency_of_pushover_acknowledges() {
    let mut team = Team::new(|push| {
        let url = format!(
            "http://{}/1/messages.json?user=alice&priority=2",
            push.address
        );
        format!("format = \"pushover\"\nwebhook = \"{url}\"\n")
    });
    team.crew.play([1, 2, 3, 4], take_file_system_offline);
    team.only_message();
    team.push.server().confirmed_receipts.push("r1".to_owned());
    team.crew.wait([5, 6, 23]);
    assert_says(&team.only_message().text, &["Alice has taken over"], &[]);
    assert!(team.crew.told(SECOND, ..).is_empty());
}

#[test]
fn config_check_tests_the_access_rules() {
    let (mut cluster, push) = (Cluster::new(), Push::start());
    cluster.file("push-key", KEY, 0o600);
    let url = format!("http://{}/alice", push.address);
    cluster.recipient_from_toml(&format!(
        "format = \"ntfy\"\nwebhook = \"{url}\"\nkey_file = \"push-key\"\nack_button = true\n"
    ));
    let run = cluster.run(&["config", "check"]);
    assert_says(&run.stdout, &["the phone may write to TOPIC-ack"], &[KEY]);
    push.server().refuses_taps = true;
    let refused = cluster.run(&["config", "check"]);
    assert_says(
        &refused.exits(1).stdout,
        &["ntfy access everyone TOPIC-ack write-only"],
        &[],
    );
}
