//! The language of mails, and an administrator's own wording.

use std::fs;
use std::time::{Duration, Instant};

use crate::support::cluster::Cluster;
use crate::support::in_process::end_to_end;

#[test]
fn mails_are_in_the_language_that_is_set() {
    let mut cluster = Cluster::for_story();
    for (language, full, subject, words) in [
        ("en", "en", "test mail from petanotify", "This is a test."),
        ("de", "de", "Testmail von petanotify", "Dies ist ein Test."),
        ("zh", "zh-Hans", "petanotify 测试邮件", "这是一封测试邮件"),
    ] {
        cluster.set("mail.language", &format!("\"{language}\""));
        cluster.run(&["test-mail"]).exits(0);
        let mails = cluster.relay.take_mails();
        assert_eq!(mails[0].subject(), format!("[prod] {subject}"));
        let mail = mails[0].parsed();
        let [text, html] = mail.subparts.as_slice() else {
            panic!("{} parts", mail.subparts.len());
        };
        let text = text.get_body().unwrap();
        assert!(text.starts_with(words), "{text}");
        let html = html.get_body().unwrap();
        let tag = format!("<html lang=\"{full}\">");
        assert!(html.contains(&tag), "{html}");
    }
    cluster.set("mail.language", "\"fr\"");
    cluster.check().exits(78).logs(&[
        "mail.language",
        "\"fr\" cannot be used",
        "write one of \"en\", \"de\", \"zh\"",
    ]);
}

#[test]
fn mails_are_in_the_language_that_is_set_end_to_end() {
    end_to_end(mails_are_in_the_language_that_is_set);
}

#[test]
fn custom_wording_is_used_and_its_mistakes_are_reported() {
    let mut cluster = Cluster::new();
    let folder = cluster.folder().join("templates");
    fs::create_dir(&folder).unwrap();
    cluster.set("mail.template_dir", &format!("{folder:?}"));
    let file = folder.join("en.ftl");
    cluster.run(&["test-mail"]).exits(0).logs(&[
        "cannot use",
        "en.ftl",
        "No such file or directory",
    ]);
    let built_in = cluster.relay.take_mails()[0].subject();
    assert_eq!(built_in, "[prod] test mail from petanotify");

    fs::write(
        &file,
        "test-title = hello\n    Bcc: evil@example.org\ntest-mail = { $node }\ntest-subject = x\n",
    )
    .unwrap();
    cluster
        .run(&["test-mail"])
        .exits(0)
        .logs(&[
            "en.ftl: there is no message test-subject",
            "petanotify's own wording takes its place",
        ])
        .logs(&["All mistakes: petanotify config check"]);
    let mails = cluster.relay.take_mails();
    assert_eq!(mails[0].subject(), "[prod] hello Bcc: evil@example.org");
    assert_eq!(mails[0].header("Bcc"), None);
    let text = mails[0].parsed().subparts[1].get_body().unwrap();
    assert!(text.contains("test mail"), "{text}");

    // Only a pass that sends mail reads the file and reports its mistakes.
    cluster.check().exits(0).is_silent();
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster
        .check()
        .exits(0)
        .logs(&["there is no message test-subject"]);

    let checks = cluster.run(&["config", "check"]).stdout;
    for words in [
        "en.ftl: there is no message test-subject",
        "petanotify config templates --language en",
    ] {
        assert!(checks.contains(words), "{checks}");
    }

    cluster.relay.take_mails();
    // Latin-1 does no harm in a comment.
    fs::write(&file, b"# Gr\xfc\xdfe\ntest-title = Hallo\n").unwrap();
    cluster.run(&["test-mail"]).exits(0);
    let subject = cluster.relay.take_mails()[0].subject();
    assert!(subject.ends_with("] Hallo"), "{subject}");
    fs::write(&file, b"test-title = Gr\xfc\xdfe\n").unwrap();
    let run = cluster.run(&["test-mail"]);
    run.exits(0).logs(&["en.ftl", "save the file as UTF-8"]);
}

#[test]
fn printed_catalog_is_a_valid_custom_wording() {
    let mut cluster = Cluster::new();
    cluster.set("mail.language", "\"de\"");
    let german = cluster
        .run(&["config", "templates"])
        .exits(0)
        .stdout
        .clone();
    assert!(german.contains("\ntest-title = Testmail von petanotify\n"));
    let english = cluster.run(&["config", "templates", "--language", "en"]);
    let english = &english.exits(0).stdout;
    assert!(english.contains("\ntest-title = test mail from petanotify\n"));
    cluster
        .run(&["config", "templates", "--language", "fr"])
        .exits(2)
        .logs(&["[possible values: en, de, zh]"]);

    let file = cluster.file("de.ftl", &german, 0o644);
    let folder = file.parent().unwrap();
    cluster.set("mail.template_dir", &format!("{folder:?}"));
    assert_eq!(cluster.run(&["test-mail"]).exits(0).stderr, "");
    let subject = cluster.relay.take_mails()[0].subject();
    assert!(subject.ends_with("] Testmail von petanotify"), "{subject}");
}

/// Whatever is wrong with the administrator's file, the alert is sent with the built-in wording.
#[test]
fn broken_wording_never_blocks_an_alert() {
    let laughs = (0..30)
        .map(|i| format!("-t{i} = {{ -t{0} }}{{ -t{0} }}\n", i + 1))
        .collect::<String>()
        + "-t30 = ha\nosds-down-title = { -t0 }";
    for (what, written) in [
        ("an open brace", "osds-down-title = { $number".to_owned()),
        (
            "braces",
            format!("osds-down-title = {}", "{".repeat(100_000)),
        ),
        ("a billion laughs", laughs),
        ("a mistake in each line", "1\n".repeat(1000)),
        ("too long", "#".repeat(2_000_000)),
        ("a folder", String::new()),
    ] {
        let mut cluster = Cluster::new();
        let folder = cluster.folder().join("templates");
        fs::create_dir(&folder).unwrap();
        cluster.set("mail.template_dir", &format!("{folder:?}"));
        let file = folder.join("en.ftl");
        if what == "a folder" {
            fs::create_dir(&file).unwrap();
        } else {
            fs::write(&file, written).unwrap();
        }
        cluster.ceph.situation("18.2.7", "one-osd-down");
        let begun = Instant::now();
        let run = cluster.check();
        assert_eq!(run.code, Some(0), "{what}: {}", run.stderr);
        assert!(begun.elapsed() < Duration::from_secs(10), "{what}");
        let mails = cluster.relay.take_mails();
        assert_eq!(mails.len(), 1, "{what}");
        assert_eq!(
            mails[0].subject(),
            "[prod] 1 OSD down on node2: osd.1",
            "{what}"
        );
        let said = run.stderr.lines().filter(|line| line.contains("en.ftl"));
        assert!(said.count() < 10, "{what}: {}", run.stderr);
        let checked = cluster.run(&["config", "check"]);
        assert!(checked.code.is_some(), "{what}: {:?}", checked.signal);
    }
}
