//! How Ceph is deployed decides the commands in a mail.

use serde_json::json;

use super::site::{Site, assert_says, warn};

#[test]
fn healthy_pass_asks_for_metadata_only_once() {
    let site = Site::new();
    site.play(25, |it| {
        it.edit = |question, _| assert!(!question.contains("metadata"))
    });
    site.cluster.check().exits(0);
    assert_eq!(site.ceph.0.lock().unwrap().greetings_asked, 4);
}

#[test]
fn rook_gets_no_systemctl() {
    let site = Site::with_edit(|question, answer| {
        if question.starts_with("osd metadata") {
            answer["container_image"] = json!("ceph/ceph:v18");
        }
    });
    let alert = site.play(3, |it| {
        it.edit = |question, answer| {
            warn(
                question,
                answer,
                "MDS_ALL_DOWN",
                "1 filesystem is offline",
                &[],
            )
        };
    });
    assert_says(&alert, &["file system is offline"], &["systemctl"]);
}
