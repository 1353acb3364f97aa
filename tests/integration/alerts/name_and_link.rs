//! The name and the link that a team adds to its mails.

use super::site::{Site, assert_says, stop_osd};

#[test]
fn name_is_shown_and_repeats_no_alert() {
    let mut site = Site::new();
    site.cluster.recipients(&["desk@example.org"]);
    assert_ne!(site.play(1, stop_osd), "");
    site.cluster.recipients(&[]);
    site.cluster
        .recipient_with("desk@example.org", "name = \"helpdesk\"");
    assert_eq!(site.play(2, |_| {}), "");
    for command in [&["history", "last"][..], &["status"]] {
        assert_says(&site.cluster.run(command).stdout, &["helpdesk"], &[]);
    }
}

#[test]
fn mail_has_the_link_and_survives_a_bad_one() {
    for (link, is_valid) in [
        ("https://wiki.example.org/?a=1&b=2#ceph", true),
        ("javascript:alert(1)", false),
    ] {
        let mut site = Site::new();
        site.cluster.set("mail.link", &format!("{link:?}"));
        let mails = site.play(1, stop_osd);
        assert_eq!(
            (
                mails.contains(link),
                mails.contains("configuration has an error")
            ),
            (is_valid, !is_valid),
            "{mails}"
        );
    }
}
