//! Any state file that can be read can be saved again, and a pass can continue from it.

#![no_main]

use std::path::Path;
use std::time::Duration;

use libfuzzer_sys::fuzz_target;
use petanotify::monitor::evaluation::Observations;
use petanotify::notify::outcome::FailedAttempt;
use petanotify::notify::told::NotificationLog;
use petanotify::state::{self, Clock, State};
use petanotify_fuzz::{
    all_up, any_sender, assert_survives, check_mails, deliver, minutes_later, more_down,
    nothing_seen, now, pass,
};

fuzz_target!(init: write_seeds(), |text: &[u8]| {
    let Ok(mut state) = state::parse(text) else {
        return;
    };
    assert_survives(&state);
    set_clock(&mut state, 0);
    check_mails(&state, &any_sender(), now());
    try_queue(state.clone());

    for seen in [nothing_seen(), all_up(&state), more_down(&state)] {
        let mut after = state.clone();
        for minute in 0..2 {
            after = pass(after, seen.clone(), minutes_later(minute));
        }
        deliver(&mut after, minutes_later(1));
        let seen = all_up(&after);
        // A failure that comes back often is over only after a while, and a smaller size of the
        // storage is believed only by a later pass.
        for minute in [2, 60, 24 * 60, 24 * 60 + 1] {
            set_clock(&mut after, minute);
            after = pass(after, seen.clone(), minutes_later(minute));
            deliver(&mut after, minutes_later(minute));
        }
        let open = after.cluster.topics.values().find_map(|topic| topic.incident.as_ref());
        assert_eq!(open, None, "all is well, and an incident is open");
        let known = after.notified;
        assert_eq!(known, NotificationLog::default(), "all is well, and somebody fears for it");
    }
});

fn set_clock(state: &mut State, minute: i64) {
    state.correct_clock_jump(Clock {
        wall: minutes_later(minute),
        uptime_ms: minute * 60_000,
    });
}

/// Asserts that attempts without success lose no queued mail.
fn try_queue(mut state: State) {
    let before = state.queue.len();
    let counted: usize = state.queue.count_by_error().values().sum();
    assert_eq!(counted, before - state.queue.held_count(), "a cause is missing");
    let due: Vec<_> = state.queue.due(now()).into_iter().cloned().collect();
    for mail in due {
        let attempt = FailedAttempt {
            message: "451 later".to_owned(),
            contact: None,
            wait: Duration::ZERO,
        };
        let sent = mail.unconfirmed;
        state.queue.record_failure(&mail.id, attempt, sent, 0, now());
    }
    assert_eq!(state.queue.len(), before, "a mail is gone");
    state.queue.make_due();
    assert_survives(&state);
}

/// Writes the states of a few passes into the folder `$PETANOTIFY_FUZZ_SEEDS`, as seeds of the
/// current version.
fn write_seeds() {
    let Some(folder) = std::env::var_os("PETANOTIFY_FUZZ_SEEDS") else {
        return;
    };
    let passes: [fn(&State) -> Observations; 9] = [
        all_up,
        more_down,
        more_down,
        |_| nothing_seen(),
        |_| nothing_seen(),
        more_down,
        all_up,
        more_down,
        more_down,
    ];
    let write_seed = |name: &str, state: &State| {
        let text = state::serialize(state).expect("every state can be written");
        let path = Path::new(&folder).join(format!("{name}.json"));
        std::fs::write(path, text).expect("the folder can be written");
    };
    let mut state = State::default();
    for (minute, see) in (0..).zip(passes) {
        let seen = see(&state);
        state = pass(state, seen, minutes_later(minute));
        write_seed(&format!("minute-{minute}"), &state);
        // After a kill, petanotify does not know whether each mail arrived.
        let mut in_doubt = state.clone();
        for mail in &state.queue {
            let id = format!("<{minute}@petanotify.example>");
            let sent = in_doubt.record_for_sending(mail, id, minutes_later(minute));
            in_doubt.queue.set_unconfirmed(&mail.id, Some(sent));
        }
        write_seed(&format!("minute-{minute}-in-doubt"), &in_doubt);
    }
}
