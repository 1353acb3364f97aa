//! Puts each recorded pass and mail before all judges.

use std::collections::HashMap;

use petanotify::config::Recipient;

use super::account::{Account, Fault, ensure};
use super::answers::judge_urgency;
use super::knowledge::Knowledge;
use super::ledger::Ledger;
use super::moment::Moment;
use super::news::judge_news;
use super::promises::Mailbox;
use super::reader::Reader;
use super::recipients::{is_asleep, recipients};
use super::record::Pass;
use super::rota::Rota;
use super::story::{Minute, Story};
use super::texts::{Mail, OUTAGE, Text};
use super::times::TimeJudge;

/// The judges of one recipient's mails.
struct Panel<'a> {
    recipient: &'a Recipient,
    /// The last mail with each `Message-ID`.
    ids: HashMap<&'a str, &'a Mail>,
    last_all_clear: Option<Minute>,
    reader: Reader<'a>,
    mailbox: Mailbox<'a>,
    knowledge: Knowledge<'a>,
}

impl<'a> Panel<'a> {
    fn new(recipient: &'a Recipient) -> Self {
        Panel {
            recipient,
            ids: HashMap::new(),
            last_all_clear: None,
            reader: Reader::new(recipient),
            mailbox: Mailbox::new(recipient),
            knowledge: Knowledge::new(recipient),
        }
    }

    fn own<'m>(&self, moment: Moment<'m>) -> Moment<'m> {
        Moment {
            last_all_clear: self.last_all_clear,
            ..moment
        }
    }

    fn receive(&mut self, mail: &'a Mail, moment: Moment<'_>) -> Vec<Result<(), Fault>> {
        // Mail servers drop a second mail with the same `Message-ID`.
        if let Some(earlier) = self.ids.insert(&mail.id, mail) {
            self.mailbox.note_copy(mail);
            return vec![ensure(
                earlier.is_unconfirmed && earlier.subject == mail.subject,
                "a mail has the id of another",
                &mail.subject,
            )];
        }
        let moment = self.own(moment);
        let mut verdicts = judge_news(mail, &self.knowledge, moment);
        verdicts.push(self.reader.read(mail, mail.at));
        verdicts.extend(self.mailbox.receive(mail, moment));
        self.knowledge.learn(mail, moment);
        if mail.is_all_clear() && mail.topic() == OUTAGE {
            self.last_all_clear = Some(mail.at);
        }
        verdicts
    }

    /// Returns what the recipient misses after a pass. Deadlines go on while no mail can reach the
    /// recipient, so the first pass that can deliver must make up for all.
    fn judge(&mut self, pass: &Pass, moment: Moment<'_>) -> Vec<Fault> {
        let moment = self.own(moment);
        let name = self.recipient.address.user();
        let mut faults = self.mailbox.judge(moment);
        // The rota judges what those with `duty` must hear.
        if self.recipient.duty.is_none() {
            faults.extend(self.reader.judge(moment));
            faults.extend(self.knowledge.judge(moment));
        }
        if pass.interrupted.is_some() || pass.world.refusing.contains(name) {
            let is_interrupted = pass.interrupted.as_deref() == Some(name);
            self.knowledge.note_obstacle(is_interrupted, moment);
            self.mailbox.may_miss_mail |= is_interrupted;
            return Vec::new();
        }
        if pass.queue.iter().any(|it| it == name) && !is_asleep(self.recipient, pass.world.now) {
            faults.extend(
                moment
                    .is_last
                    .then(|| Fault::new("a mail stays in the queue", name)),
            );
        }
        faults
    }
}

fn judge_text(text: &Text, is_critical: bool, moment: Moment<'_>) -> Vec<Result<(), Fault>> {
    let times = TimeJudge {
        ledger: moment.ledger,
        now: moment.world.now,
        clock_ahead: moment.world.clock_ahead,
        interval: moment.settings.interval,
        hold_passes: moment.settings.hold_passes.unwrap_or(1),
    };
    let mut verdicts: Vec<_> = text.details.iter().map(|it| times.judge_line(it)).collect();
    match &text.answers {
        Ok(answers) => {
            let agrees = answers.is_urgent() == is_critical;
            verdicts.extend([
                answers.judge(moment.truth),
                times.judge_answers(&answers.text),
                ensure(agrees, "the urgency differs from --nagios", &answers.text),
            ]);
        }
        Err(fault) => verdicts.push(Err(fault.clone())),
    }
    verdicts
}

fn is_settled(pass: &Pass, moment: Moment<'_>, recipients: &[Recipient]) -> bool {
    moment.is_last
        && !moment.ledger.is_anything_wrong()
        && pass.interrupted.is_none()
        && pass.world.refusing.is_empty()
        && pass.world.absent.is_empty()
        && !recipients.iter().any(|it| is_asleep(it, pass.world.now))
}

pub(super) fn judge(story: &Story, passes: &[Pass], mails: &[Mail]) -> Account {
    let recipients = recipients(story);
    let mut panels = recipients.each_ref().map(Panel::new);
    let mut rota = Rota::new(&recipients);
    let (mut account, mut ledger) = (Account::default(), Ledger::default());
    let (mut alarms, mut was_critical) = (Vec::<Minute>::new(), false);
    let mut mails = mails.iter().peekable();
    let mut previous_world = None;
    for pass in passes {
        let Pass { world, truth, .. } = pass;
        let now = world.now;
        account.tell_pass(pass);
        ledger.record(world, truth);
        let is_critical = pass.nagios.starts_with("CEPH CRITICAL");
        alarms.extend((is_critical && !was_critical).then_some(now));
        was_critical = is_critical;
        let moment = Moment {
            settings: story.settings,
            world,
            previous_world: previous_world.replace(world).unwrap_or(world),
            truth,
            ledger: &ledger,
            alarms: &alarms,
            last_change: pass.last_change,
            last_all_clear: None,
            is_last: now + story.settings.interval >= story.end(),
        };
        account.note(
            now,
            "--nagios",
            [judge_urgency(is_critical, truth, &pass.nagios)],
        );
        while let Some(mail) = mails.next_if(|it| it.at <= now) {
            account.tell_mail(mail);
            let panel = panels
                .iter_mut()
                .find(|it| it.recipient.address.user() == mail.to);
            account.note(now, "a mail", judge_text(&mail.text, is_critical, moment));
            account.note(now, "a mail", panel.unwrap().receive(mail, moment));
            account.note(now, "a mail", [rota.receive(mail)]);
        }
        account.note(now, "the rota", [rota.judge(pass, moment)]);
        for panel in &mut panels {
            if world.absent.contains(panel.recipient.address.user()) {
                // To a recipient who is added again, everything is news.
                *panel = Panel::new(panel.recipient);
            } else {
                account.note(
                    now,
                    "a mailbox",
                    panel.judge(pass, moment).into_iter().map(Err),
                );
            }
        }
        account.has_settled = is_settled(pass, moment, &recipients);
        if let Some(screen) = &pass.status {
            account.note(now, "status", judge_text(screen, is_critical, moment));
        }
    }
    account
}
