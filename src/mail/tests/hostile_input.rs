//! Tests that hostile names, texts and numbers cannot break a mail.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use lettre::Address;
use mailparse::MailHeaderMap as _;
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{Rng as _, SeedableRng as _};

use super::{PLAYED, composed};
use crate::config::{CheckName, Language};
use crate::facts::{Domain, HealthSeverity, NodeDownReason, Presence};
use crate::i18n::message_variables;
use crate::i18n::{Catalog, builtin_source, find_mistakes};
use crate::mail::alert::Alert;
use crate::mail::compose::render_parts;
use crate::mail::render::blocks::Block;
use crate::mail::render::html::look::Tone;
use crate::mail::render::html::{Banner, MAX_BYTES, render_html};
use crate::mail::{Composer, Notification, SenderSettings};
use crate::monitor::{Category, Topic};
use crate::tests::play::{Play, at, sender};

struct Names(SplitMix64);

impl Names {
    /// Returns a random number below `below`. The numbers are the same in every run of the tests.
    fn number(&mut self, below: usize) -> usize {
        usize::try_from(self.0.next_u64() % below as u64).unwrap()
    }

    fn name(&mut self) -> String {
        const PIECES: [&str; 32] = [
            "<script>",
            "</style>",
            "<!--",
            "-->",
            "]]>",
            "<img src=http://x/>",
            "\"",
            "'",
            "&",
            "&lt;",
            "&#0;",
            "<",
            ">",
            "=",
            "\r\nBcc: evil@example.org\r\n\r\n",
            "\n",
            "\r",
            "\0",
            "\u{85}",
            "\u{2028}",
            "\u{202e}",
            "\u{2066}",
            "=?utf-8?q?=0D=0A?=",
            "\r\n--=_petanotify_",
            "--=_petanotify__",
            "אבג",
            "مخزن",
            "存储",
            "größe",
            "💾",
            "node",
            "  ",
        ];
        let pieces = 1 + self.number(12);
        (0..pieces)
            .map(|_| PIECES[self.number(PIECES.len())])
            .collect()
    }

    /// Returns a cluster with a hostile text wherever a text can come from outside.
    fn play(&mut self) -> Play {
        let most = [2, 6, 30][self.number(3)];
        let nodes: BTreeSet<String> = (0..=self.number(most)).map(|_| self.name()).collect();
        let osds = self.number(4);
        let mut play = Play::of(nodes, osds).told("02:00").used(612);
        play.state.name = Some(self.name());
        let racks = play.nodes.keys().map(|node| {
            let kind = self.name();
            let name = self.name();
            (node.clone(), vec![Domain { kind, name }])
        });
        play.domains = racks.collect();
        play = self.change(play);
        play = match self.number(3) {
            0 => play.failed("02:14"),
            _ => play.told("02:14"),
        };
        if play.state.cluster.topics[&Topic::Outage].incident.is_some() {
            let why = self.name();
            play = play.acknowledged(Category::Nodes, Some(&why));
        }
        play = self.change(play);
        let all_well = self.number(3) == 0;
        if all_well {
            play.nodes.values_mut().for_each(|is| *is = Presence::Alive);
            play.osds
                .values_mut()
                .for_each(|osd| osd.status = "up".to_owned());
            play.health.checks.clear();
            play.unseen.clear();
        }
        play.calm("02:31")
    }

    fn change(&mut self, mut play: Play) -> Play {
        for is in play.nodes.values_mut() {
            *is = [Presence::Alive, Presence::Down(NodeDownReason::Left)][self.number(2)];
        }
        for osd in play.osds.values_mut() {
            let is_up = self.number(2) > 0;
            osd.status = if is_up { "up".to_owned() } else { self.name() };
            osd.out = self.number(2) > 0;
        }
        let severity = [HealthSeverity::Warning, HealthSeverity::Error][self.number(2)];
        let code = self.name();
        let summary = self.name();
        let why = self.name();
        let play = play.reports(severity, &code, &summary);
        match self.number(3) {
            0 => play.blind(&[CheckName::Osds], &why),
            _ => play,
        }
    }

    /// Returns a Fluent file that replaces all built-in messages, as an administrator may write it.
    /// Each replacement consists of the message's variables and hostile names.
    fn templates(&mut self) -> String {
        let mut text = String::new();
        for (name, variables) in message_variables(builtin_source(Language::English)) {
            let mut parts: Vec<String> = variables.iter().map(|v| format!("{{ ${v} }}")).collect();
            for _ in 0..1 + usize::from(self.number(4) == 0) {
                let place = self.number(parts.len() + 1);
                let literal = self.name().replace('\\', "\\\\").replace('"', "\\\"");
                let escape = |c: char| {
                    if c.is_control() {
                        format!("\\u{:04x}", u32::from(c))
                    } else {
                        c.to_string()
                    }
                };
                let escaped: String = literal.chars().map(escape).collect();
                parts.insert(place, format!("{{ \"{escaped}\" }}"));
            }
            let between = ["", " ", "\n    "][self.number(3)];
            text.push_str(&format!("{name} ={between}{}\n", parts.join(between)));
        }
        text
    }
}

const HEADERS: [&str; 16] = [
    "From",
    "To",
    "Subject",
    "Date",
    "Message-ID",
    "X-Mailer",
    "X-Auto-Response-Suppress",
    "In-Reply-To",
    "References",
    "X-Entity-Ref-ID",
    "X-Petanotify-Delayed",
    "X-Priority",
    "Importance",
    "MIME-Version",
    "Content-Type",
    // Only mails without an HTML part have this header.
    "Content-Transfer-Encoding",
];

fn tags(html: &str) -> Vec<&str> {
    html.split('<')
        .skip(1)
        .map(|tag| {
            tag.split(|c: char| c.is_whitespace() || c == '>')
                .next()
                .unwrap()
        })
        .collect()
}

static OUR_TAGS: LazyLock<BTreeSet<String>> = LazyLock::new(|| {
    let sender = SenderSettings {
        html: true,
        ..sender(Language::English)
    };
    let drawn: String = PLAYED
        .iter()
        .filter_map(|(_, play, pending)| render_parts(&play.notice(pending), &sender).1)
        .collect();
    tags(&drawn).into_iter().map(str::to_owned).collect()
});

/// Returns all tags with their attributes. Leaves out tags with a `title` or `aria-label`, because
/// the texts in these attributes may contain words such as `http`.
fn tags_alone(html: &str) -> String {
    html.split('<')
        .skip(1)
        .map(|tag| tag.split('>').next().unwrap())
        .filter(|tag| !tag.contains("title=") && !tag.contains("aria-label="))
        .collect()
}

fn assert_is_sound(notice: &Notification<'_>, to: &Address, sender: &SenderSettings) {
    let raw = Composer::new(sender).compose(notice, to).unwrap().bytes;
    let mail = mailparse::parse_mail(&raw).unwrap();
    let shown = String::from_utf8_lossy(&raw);
    for header in &mail.headers {
        assert!(
            HEADERS.contains(&header.get_key().as_str()),
            "{header:?}\n{shown}"
        );
    }
    let subject = mail.headers.get_first_value("Subject").unwrap();
    assert!(
        subject.chars().count() <= 78 && !subject.contains(char::is_control),
        "{subject:?}"
    );
    let (text, drawn) = render_parts(notice, sender);
    let Some(drawn) = drawn else {
        assert!(mail.subparts.is_empty(), "{shown}");
        return;
    };
    let as_sent = |part: &mailparse::ParsedMail<'_>| part.get_body().unwrap().replace("\r\n", "\n");
    let [plain, html] = mail.subparts.as_slice() else {
        panic!("{} parts", mail.subparts.len());
    };
    assert_eq!(as_sent(plain).trim_end(), text.trim_end());
    assert_eq!(as_sent(html).trim_end(), drawn.trim_end());
    assert!(drawn.is_ascii());
    let mut open: BTreeMap<&str, i32> = BTreeMap::new();
    for tag in tags(&drawn) {
        assert!(OUR_TAGS.contains(tag), "{tag}\n{drawn}");
        let ends = tag.starts_with('/');
        *open.entry(tag.trim_start_matches('/')).or_default() += if ends { -1 } else { 1 };
    }
    // These tags need no end tag.
    let needs_none = ["!DOCTYPE", "!--[if", "![endif]--", "meta", "br"];
    open.retain(|tag, open| *open != 0 && !needs_none.contains(tag));
    assert_eq!(open, BTreeMap::new());
    let fetches = ["src=", "href=", "url(", "@import", "http"];
    let fetched = fetches
        .iter()
        .find(|word| tags_alone(&drawn).contains(*word));
    assert_eq!(fetched, None);
}

#[test]
fn no_name_from_outside_can_add_markup_or_a_header_or_end_a_part() {
    let mut names = Names(SplitMix64::seed_from_u64(20_261_123));
    let sender = SenderSettings {
        html: true,
        ..sender(Language::English)
    };
    let mut mails = BTreeMap::new();
    for _ in 0..60 {
        let play = names.play();
        for pending in play.due() {
            *mails
                .entry((pending.category, pending.kind.as_str()))
                .or_insert(0) += 1;
            assert_is_sound(&play.notice(&pending), play.to(), &sender);
        }
    }
    assert!(mails.len() >= 9, "{mails:?}");
}

#[test]
fn no_wording_of_an_admin_can_add_markup_or_a_header_or_end_a_part() {
    let mut names = Names(SplitMix64::seed_from_u64(31_337));
    for language in Language::ALL {
        let templates = names.templates();
        assert_eq!(find_mistakes(&templates, language), [""; 0]);
        let sender = SenderSettings {
            html: true,
            catalog: Arc::new(Catalog::with_overrides(language, || templates, |_| {})),
            ..sender(language)
        };
        for (name, play, pending) in PLAYED.iter() {
            if !name.starts_with("many") {
                assert_is_sound(&play.notice(pending), play.to(), &sender);
            }
        }
    }
}

#[test]
fn no_mail_is_so_large_that_it_is_cut_off() {
    let names = (0..500).map(|host| format!("storage-{host:04}.rack-{:02}.example.org", host / 20));
    let well = Play::of(names.clone(), 20);
    let nodes: Vec<String> = names.collect();
    let sender = SenderSettings {
        html: true,
        ..sender(Language::English)
    };
    for (name, play) in [
        ("one down", well.clone().down("osd.7").pass("02:14")),
        (
            "all down",
            well.clone().down("osd.0-9999").pass("02:14").pass("02:17"),
        ),
        (
            "up again",
            well.clone()
                .down("osd.0-2999")
                .pass("02:14")
                .told("02:17")
                .up("osd.0-2999")
                .calm("02:31"),
        ),
        (
            "nodes",
            well.down("osd.0-9999").down(&nodes.join(" ")).pass("02:14"),
        ),
    ] {
        let due = play.due();
        let (plain, html) = render_parts(&play.notice(&due[0]), &sender);
        let bytes = plain.len() + html.unwrap().len();
        assert!(bytes < MAX_BYTES, "{name}: {bytes}");
    }
}

const EMPTY_BANNER: Banner<'static> = Banner {
    subject: "",
    cluster: "",
    headline: "",
    tone: Tone::Solved,
};

#[test]
fn oversized_html_is_left_out() {
    let drawn = |bytes: usize| {
        let view = [Block::Footer("x".repeat(bytes))];
        render_html(&EMPTY_BANNER, &view, &sender(Language::English).catalog)
    };
    let room = MAX_BYTES - drawn(0).unwrap().len();
    assert!(drawn(room - 1).is_some());
    assert_eq!(drawn(room), None);
}

#[test]
fn long_command_is_set_apart_as_a_whole() {
    let command = format!("ceph osd pool set-quota {} max_bytes LIMIT", "p".repeat(40));
    let step = format!("Raise its quota: {command}").into();
    let view = [Block::Steps("First".to_owned(), vec![step])];
    let html = render_html(&EMPTY_BANNER, &view, &sender(Language::English).catalog);
    let html = html.unwrap().replace('\n', " ");
    assert!(
        html.contains(&format!("monospace\">{command}</td>")),
        "{html}"
    );
}

#[test]
fn pictures_go_before_the_html_part_does() {
    let play = Play::small().down("node5").pass("02:14");
    let catalog = sender(Language::English).catalog;
    let drawing = SenderSettings {
        html: true,
        ..sender(Language::English)
    };
    let mut view = Alert::new(&play.notice(&play.due()[0]), &drawing).content;
    view.retain(|it| matches!(it, Block::Down(_)));
    let size = render_html(&EMPTY_BANNER, &view, &catalog).unwrap().len();
    for (bytes, has_cells) in [(1000, true), (MAX_BYTES - size, false)] {
        let view = [view[0].clone(), Block::Footer("x".repeat(bytes))];
        let html = render_html(&EMPTY_BANNER, &view, &catalog).unwrap();
        assert_eq!(html.contains("&#215;"), has_cells, "{bytes}");
        assert!(html.contains("node5"), "{bytes}");
    }
}

#[test]
fn no_mail_is_dated_ahead_or_before_1970() {
    let mut play = Play::small().down("node5").pass("02:14");
    let mut pending = play.due().remove(0);
    for (since, date) in [
        ("2099-01-01T00:00:00Z", "Mon, 23 Nov 2026 02:14:00 +0000"),
        ("2026-11-23T01:00:00Z", "Mon, 23 Nov 2026 01:00:00 +0000"),
        ("-001000-01-01T00:00:00Z", "Thu, 01 Jan 1970 00:00:00 +0000"),
    ] {
        pending.since = at(since);
        let topics = play.state.cluster.topics.values_mut();
        for problem in topics.flat_map(|topic_state| topic_state.problems.values_mut()) {
            problem.onsets = vec![at(since)];
        }
        let mail = composed(&play.notice(&pending), &play, &sender(Language::English));
        assert!(mail.contains(&format!("\nDate: {date}\n")), "{mail}");
    }
}

/// An edited state file may contain all these values. petanotify must not panic then, because it
/// would panic in every later pass, too.
#[test]
fn mail_can_be_composed_from_any_state() {
    let mut play = Play::small()
        .down("node5")
        .told("02:14")
        .down("node4")
        .pass("02:31");
    let hostile = "a\r\nBcc: evil@example.org\r\n\u{1b}";
    let outage = play.state.cluster.topics.get_mut(&Topic::Outage).unwrap();
    outage.incident.as_mut().unwrap().id = hostile.to_owned();
    let to = play.to().to_string();
    let mut told = play.state.notified.get(&to, Topic::Outage).unwrap().clone();
    (told.number, told.first_mail) = (u32::MAX, Some(hostile.to_owned()));
    play.state.notified.set(&to, Topic::Outage, told);
    let due = play.due();
    let sender = SenderSettings {
        html: true,
        ..sender(Language::English)
    };
    assert_is_sound(&play.notice(&due[0]), play.to(), &sender);
}

#[test]
fn address_may_name_a_machine_by_its_number() {
    for to in ["ops@[127.0.0.1]", "ops@[IPv6:::1]"] {
        let play = Play::small()
            .with(|play| play.recipient.address = to.parse().unwrap())
            .down("node5")
            .pass("02:14");
        let mail = composed(
            &play.notice(&play.due()[0]),
            &play,
            &sender(Language::English),
        );
        assert!(mail.contains(&format!("\nTo: {to}\n")), "{mail}");
    }
}
