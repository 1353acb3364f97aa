#![allow(clippy::unwrap_used)]

use std::sync::Arc;

use jiff::tz::TimeZone;

use super::*;
use crate::config::{Hold, Language, Limits};
use crate::i18n::Catalog;
use crate::mail::tests::assert_golden;

fn checks() -> Checks {
    Checks {
        capacity: Some(Limits {
            warn_percent: 60.0,
            critical_percent: 85.5,
            clear_margin_percent: 2.0,
        }),
        nodes: Some(Hold {
            passes: 3,
            ..Hold::default()
        }),
        osds: None,
        ..Checks::default()
    }
}

fn with_test<T>(cluster: &str, ask: impl Fn(TestMail<'_>) -> T) -> T {
    let made: Timestamp = "2026-11-23T05:20:45.123Z".parse().unwrap();
    let sender = SenderSettings {
        link: None,
        standby_for: None,
        config_file: None,
        is_misconfigured: false,
        is_without_login: false,
        is_on_petasan: true,
        from: "PetaSAN <storage@example.org>".parse().unwrap(),
        zone: TimeZone::UTC,
        node: "node1".to_owned(),
        html: false,
        catalog: Arc::new(Catalog::builtin(Language::English)),
    };
    let recipients = [Recipient {
        checks: vec![CheckName::Capacity, CheckName::Osds],
        ..Recipient::with_all_checks("Ops@example.org".parse().unwrap())
    }];
    ask(TestMail {
        is_urgent: false,
        cluster,
        number: 1,
        transports: 1,
        sender: &sender,
        checks: &checks(),
        recipients: &recipients,
        made,
    })
}

fn mail(cluster: &str, to: &str) -> String {
    let to = to.parse().unwrap();
    with_test(cluster, |test| {
        String::from_utf8(test.compose(&to).unwrap()).unwrap()
    })
}

#[test]
fn test_mail_matches_the_golden_file() {
    let mail = mail("prod", "ops@example.org").replace("\r\n", "\n");
    assert_golden([("test-mail.eml".to_owned(), mail)]);
}

#[test]
fn test_mail_has_the_layout_of_alerts() {
    let to = "ops@example.org".parse().unwrap();
    let mail = with_test("prod", |test| {
        let sender = SenderSettings {
            html: true,
            is_misconfigured: false,
            is_on_petasan: true,
            ..test.sender.clone()
        };
        TestMail {
            sender: &sender,
            ..test
        }
        .compose(&to)
        .unwrap()
    });
    let mail = mailparse::parse_mail(&mail).unwrap();
    let [plain, html] = mail.subparts.as_slice() else {
        panic!("{} parts", mail.subparts.len());
    };
    assert!(plain.get_body().unwrap().starts_with("This is a test."));
    let html = html.get_body().unwrap().replace("\r\n", "\n");
    assert_golden([("test-mail.html".to_owned(), html)]);
}

#[test]
fn test_mail_uses_the_configured_language() {
    for language in [Language::German, Language::Chinese] {
        let text = with_test("prod", |test| {
            let sender = SenderSettings {
                catalog: Arc::new(Catalog::builtin(language)),
                ..test.sender.clone()
            };
            let test = TestMail {
                sender: &sender,
                ..test
            };
            let to = "ops@example.org".parse().unwrap();
            let text = crate::mail::render::text::render_text(&test.content(&to), &sender.catalog);
            format!("{}\n\n{text}", test.subject())
        });
        assert_golden([(format!("test-mail.{}.txt", language.as_str()), text)]);
    }
}

#[test]
fn test_mail_subject_keeps_the_length_limit() {
    let subject = with_test(&"c".repeat(64), |test| {
        TestMail {
            transports: 2,
            ..test
        }
        .subject()
    });
    assert!(subject.chars().count() <= 78, "{subject}");
    assert!(
        subject.ends_with("] test mail from petanotify, way 1 of 2"),
        "{subject}"
    );
}

#[test]
fn test_mails_differ_by_channel() {
    let to: Address = "ops@example.org".parse().unwrap();
    let mail = |number: u32| {
        let mail = with_test("prod", |test| {
            let transports = 2;
            let test = TestMail {
                number,
                transports,
                ..test
            };
            test.compose(&to).unwrap()
        });
        String::from_utf8(mail).unwrap()
    };
    let first = mail(1);
    let second = mail(2);
    assert!(first.contains("Subject: [prod] test mail from petanotify, way 1 of 2\r\n"));
    assert!(second.contains("Subject: [prod] test mail from petanotify, way 2 of 2\r\n"));
    let id = |text: &str| {
        let line = text.lines().find(|line| line.starts_with("Message-ID"));
        line.unwrap().to_owned()
    };
    assert_ne!(id(&first), id(&second));
}

#[test]
fn test_says_whether_its_reader_is_a_recipient() {
    let text = mail("prod", "guest@example.org");
    assert!(text.contains("This address gets no alerts"), "{text}");
    assert!(!text.contains("Which alerts"), "{text}");
    let checks = |to: &str| {
        let to = to.parse().unwrap();
        with_test("prod", |test| test.checks_for(&to))
    };
    assert_eq!(checks("guest@example.org"), []);
    assert_eq!(checks("OPS@example.org"), [CheckName::Capacity]);
}

#[test]
fn no_name_changes_a_header() {
    let text = mail("x\r\nBcc: evil@example.org", "ops@example.org");
    let (head, _) = text.split_once("\r\n\r\n").unwrap();
    assert!(head.contains("\r\nSubject: [x??Bcc: evil@example.org] test mail from petanotify\r\n"));
    assert!(!head.contains("\r\nBcc"), "{head}");
}
