//! Input that nobody means, which must neither show a secret nor take long.

use serde_json::{Value, json};

use crate::support::cluster::Cluster;

fn show(text: &str) -> String {
    let cluster = Cluster::new();
    let file = cluster.file("odd.toml", text, 0o600);
    let run = cluster.run(&["config", "show", "--config", file.to_str().unwrap()]);
    run.stdout + &run.stderr
}

#[test]
fn value_that_runs_into_a_password_does_not_show_it() {
    for name in ["\"lab\" ", "\"lab\"", "lab ", "\"lab ", "lab"] {
        let shown = show(&format!("cluster.name = {name}smtp.password = \"Zq9x\"\n"));
        assert!(!shown.contains("Zq9x"), "{name}: {shown}");
        assert!(
            name == "lab" || shown.contains("\"lab\""),
            "{name}: {shown}"
        );
    }
}

#[test]
fn password_in_any_notation_stays_out_of_a_name_without_quotes() {
    for rest in ["password=\"Zq9x\"", " password: Zq9x", " Password = Zq9x"] {
        let shown = show(&format!("[cluster]\nname = lab{rest}\n"));
        assert!(!shown.contains("Zq9x"), "{rest}: {shown}");
    }
}

#[test]
fn quotes_within_a_text_begin_no_second_setting() {
    let shown = show("cluster.name = \"a\"b=c\"\n");
    assert!(
        shown.contains("b=c") && !shown.contains("two settings"),
        "{shown}"
    );
}

#[test]
fn refused_argument_is_quoted_without_escape_codes() {
    let run = Cluster::new().run(&["ack", "--by", "a\u{1b}[2J\u{9b}31m\u{202e}b"]);
    run.exits(2).logs(&["--by"]);
    assert!(run.stderr.is_ascii() && !run.stderr.contains('\u{1b}'));
}

#[test]
fn tree_of_absurd_depth_is_refused() {
    let rack = |n: i64| json!({"id": -n, "name": "r", "type": "rack", "children": [-n - 1]});
    let parse = |depth| {
        let tree = json!({"nodes": (1..=depth).map(rack).collect::<Value>()});
        petanotify::clients::ceph::answer::parse_osd_tree(tree.to_string().as_bytes())
    };
    assert!(parse(64).is_ok());
    let error = parse(100_000).unwrap_err().to_string();
    assert_eq!(error, "the CRUSH tree is more than 64 levels deep");
}

#[test]
fn latin_1_is_named_unless_it_is_in_a_comment_and_stops_no_alert() {
    for (line, status) in [
        (&b"# K\xf6ln\n"[..], 0),
        (b"mail.link = 'https://K\xf6ln/'\n", 78),
    ] {
        let cluster = Cluster::new();
        cluster.ceph.situation("18.2.7", "one-osd-down");
        let rest = std::fs::read(cluster.config_file()).unwrap();
        cluster.write_config([line, &rest].concat());
        let run = cluster.check();
        let is_named = run.exits(status).stderr.contains("save the file as UTF-8");
        assert_eq!((is_named, cluster.relay.mails().len()), (status == 78, 1));
    }
}
