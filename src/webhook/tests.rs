#![allow(clippy::unwrap_used)]

use std::time::Duration;

use serde_json::json;

use super::answer::LATER;
use super::custom::unknown_placeholder;
use super::markup::{Limit, without_markup};
use super::*;

fn request(service: &str, url: &str, key: Option<&str>, alert: &Alert<'_>) -> Request {
    request_with(&Template::default(), service, url, key, alert)
}

fn request_with(
    template: &Template,
    service: &str,
    url: &str,
    key: Option<&str>,
    alert: &Alert<'_>,
) -> Request {
    let url = Url(url);
    let target = Target { url, key, template };
    Service::named(service)
        .unwrap()
        .requests(alert, &target)
        .remove(0)
}

fn body(service: &str, alert: &Alert<'_>) -> Value {
    serde_json::from_str(&request(service, "https://h/", None, alert).body).unwrap()
}

fn with_text(text: &str) -> Alert<'_> {
    Alert {
        text,
        flowing_text: text,
        ..Alert::example()
    }
}

fn header<'a>(request: &'a Request, name: &str) -> Option<&'a str> {
    let found = request.headers.iter().find(|(it, _)| it == name);
    found.map(|(_, value)| value.as_str())
}

#[test]
fn service_is_known_by_its_url() {
    for (url, name) in [
        ("https://hooks.slack.com/services/T0/B0/X", "slack"),
        ("https://example.org/message", "slack"),
        ("https://example.org/?next=/api/webhooks/", "slack"),
        ("https://a.ntfy.b@example.org/x", "slack"),
        ("https://ntfy.sh/topic", "ntfy"),
        ("https://x.logic.azure.com:443/y/paths/invoke", "teams"),
        ("https://discord.com/api/webhooks/1/x", "discord"),
        ("https://discord.com/api/v10/webhooks/1/x", "discord"),
        ("https://chat.example.org/hooks/x", "mattermost"),
        ("https://push.example.org/message?token=A", "gotify"),
        ("https://gotify.example.org/message", "gotify"),
        (
            "https://api.pushover.net/1/messages.json?user=u",
            "pushover",
        ),
        (
            "https://api.telegram.org/bot1:A/sendMessage?chat_id=-1",
            "telegram",
        ),
        (
            "https://h/_matrix/client/v3/rooms/!a:h/send/m.room.message",
            "matrix",
        ),
        (
            "https://qyapi.weixin.qq.com/cgi-bin/webhook/send?key=k",
            "wecom",
        ),
        (
            "https://oapi.dingtalk.com/robot/send?access_token=t",
            "dingtalk",
        ),
        (
            "https://open.larksuite.com/open-apis/bot/v2/hook/x",
            "feishu",
        ),
    ] {
        assert_eq!(Service::of_url(&Url(url)).name(), name, "{url}");
    }
}

#[test]
fn answer_is_read_as_the_service_means_it() {
    use Acceptance::{Accepted, Later, Refused, Unconfirmed};
    let after = |seconds| Later(Duration::from_secs(seconds));
    for (service, status, text, acceptance) in [
        ("slack", 200, "ok", Accepted),
        (
            "slack",
            200,
            r#"{"ok":false,"error":"invalid_auth"}"#,
            Refused,
        ),
        ("slack", 200, r#"{"errcode":40008}"#, Refused),
        ("slack", 404, "no_service", LATER),
        ("mattermost", 200, r#"{"success":false}"#, Refused),
        ("discord", 204, "", Accepted),
        ("discord", 404, r#"{"code":10015}"#, Refused),
        ("discord", 429, r#"{"retry_after":65.0}"#, after(65)),
        ("discord", 429, r#"{"retry_after":-1e99}"#, LATER),
        ("teams", 202, "", Accepted),
        ("slack", 200, "Webhook message delivery failed", LATER),
        ("ntfy", 200, "<html>log in</html>", Unconfirmed),
        ("mattermost", 200, "<html>log in</html>", Unconfirmed),
        ("dingtalk", 200, r#"{"errcode":130101}"#, after(600)),
        // The URL is that of Feishu.
        ("custom", 200, r#"{"code":19024}"#, Refused),
        ("telegram", 404, r#"{"ok":false,"error_code":404}"#, Refused),
        ("telegram", 404, "<html>", LATER),
        ("telegram", 200, "<html>", Unconfirmed),
        ("gotify", 200, "<html>", Unconfirmed),
        ("pushover", 200, r#"{"status":0}"#, Refused),
        ("matrix", 200, "{}", Unconfirmed),
        ("wecom", 200, r#"{"errcode":-1}"#, LATER),
        ("wecom", 200, "", Unconfirmed),
        ("dingtalk", 502, "<html>", LATER),
        ("feishu", 200, r#"{"StatusCode":0}"#, Accepted),
        ("feishu", 400, r#"{"code":11232}"#, LATER),
        ("feishu", 200, r#"{"code":11233}"#, LATER),
        ("feishu", 200, r#"{"code":11247}"#, LATER),
        ("feishu", 200, r#"{"code":19006}"#, LATER),
        ("mattermost", 200, r#"<?xml version="1.0"?><ok/>"#, Accepted),
        (
            "feishu",
            200,
            r#"{"code":9499,"msg":"too many request"}"#,
            LATER,
        ),
        (
            "feishu",
            200,
            r#"{"code":9499,"msg":"Bad Request"}"#,
            Refused,
        ),
    ] {
        let read = Service::named(service).unwrap().read(
            &Answer::new(status, text),
            &Url("https://h/open-apis/bot/v2/hook/1"),
            Certainty::Known,
        );
        assert_eq!(read, acceptance, "{service} {status} {text}");
    }
}

#[test]
fn long_message_is_cut_at_a_line_within_the_limits() {
    let long = "<Ü> & \"so\"\n".repeat(9000);
    let long = with_text(&long);
    for (service, field, most, line) in [
        ("slack", "text", 4000, "&lt;Ü&gt; &amp; \"so\""),
        ("mattermost", "text", 4000, "<Ü> & \"so\""),
        ("googlechat", "text", 4000, "<Ü> & \"so\""),
        ("discord", "content", 2000, "<Ü> & \"so\""),
    ] {
        let message = body(service, &long);
        let text = message[field].as_str().unwrap();
        let length = text.chars().count();
        assert!((most - 50..=most).contains(&length), "{service}: {length}");
        assert!(text.ends_with(&format!("\n{line}\n...\n```")), "{text}");
    }
    for (service, bytes) in [
        ("teams", 20_000..28 * 1024),
        ("ntfy", 4000..4096),
        ("matrix", 20_000..60_000),
        ("dingtalk", 18_000..20_000),
        ("feishu", 18_000..20_000),
    ] {
        let size = request(service, "https://h/", None, &long).body.len();
        assert!(bytes.contains(&size), "{service}: {size}");
    }
    for (service, field, most) in [
        ("wecom", "/text/content", 2048),
        ("gotify", "/message", 65_535),
    ] {
        let message = body(service, &long);
        assert!(message.pointer(field).unwrap().as_str().unwrap().len() <= most);
    }
    assert_eq!(Limit::Bytes(4).cut("a\nb\n"), "a\nb\n");
    assert_eq!(Limit::Utf16Units(8).cut("💾\n💾\n💾\n"), "💾\n...\n");
}

#[test]
fn names_from_the_cluster_mention_nobody_and_link_nowhere() {
    let names = [
        "<users/all>",
        "<!channel>",
        "<@U1>",
        "@ALL",
        "@here",
        "@room",
        "[a](b)",
        "<at user_id",
        "<a href",
    ];
    let text = format!("pools {} and ops@allianz.example", names.join(", "));
    let alert = Alert {
        subject: &text,
        subject_beside_priority: &text,
        ..with_text(&text)
    };
    for service in [
        "slack",
        "mattermost",
        "googlechat",
        "discord",
        "teams",
        "matrix",
        "wecom",
        "dingtalk",
        "feishu",
    ] {
        let sent = body(service, &alert).to_string();
        assert!(names.iter().all(|name| !sent.contains(name)), "{sent}");
        assert!(sent.contains("ops@allianz.example"), "{sent}");
    }
    assert_eq!(without_markup(&text).replace('\u{200b}', ""), text);
}

#[test]
fn only_what_cannot_wait_rings() {
    use Priority::{CanWait, Now, Solved, Today};
    for priority in [Now, Today, CanWait, Solved] {
        let alert = Alert {
            priority,
            is_critical: true,
            ..Alert::example()
        };
        let of_ntfy = request("ntfy", "https://h/", None, &alert);
        let rings = [
            header(&of_ntfy, "X-Priority") != Some("low"),
            body("gotify", &alert)["priority"].as_i64() > Some(3),
            body("pushover", &alert)["priority"].as_i64() >= Some(0),
            body("telegram", &alert)["disable_notification"] == false,
            body("matrix", &alert)["msgtype"] == "m.text",
        ];
        assert_eq!(rings, [priority == Now; 5], "{priority:?}");
    }
}

/// The expected values come from `openssl dgst -sha256 -hmac`.
#[test]
fn robots_sign_each_in_its_own_way() {
    let alert = Alert {
        now: Timestamp::constant(1_800_000_000, 0),
        ..Alert::example()
    };
    let url = "https://h/robot/send?access_token=t&sign=old";
    assert_eq!(
        request("dingtalk", url, Some("SECret"), &alert).url,
        "https://h/robot/send?access_token=t&timestamp=1800000000000&sign=F2wRlWSGEA8iX%2BtlCvNrR5vkWAjD2YEu0PK4mtSg758%3D"
    );
    let message: Value = request("feishu", url, Some("SECret"), &alert)
        .body
        .parse()
        .unwrap();
    assert_eq!(message["timestamp"], "1800000000");
    assert_eq!(
        message["sign"],
        "2cS7QL2fwgdqyRjxHBuDf7FDDZVcYfmmsNfqLO4NZLo="
    );
}

#[test]
fn header_has_ascii_alone() {
    let alert = Alert {
        subject: "größer",
        subject_beside_priority: "größer",
        ..Alert::example()
    };
    let sent = request("ntfy", "https://h/", Some("tk_1"), &alert);
    assert!(sent.headers.iter().all(|(_, value)| value.is_ascii()));
    assert_eq!(header(&sent, "Authorization"), Some("Bearer tk_1"));
}

#[test]
fn placeholders_are_escaped_for_their_place() {
    let alert = Alert {
        subject: "a \"b\" & {{key}}",
        subject_beside_priority: "a \"b\" & {{key}}",
        ..with_text("one\r\ntwo")
    };
    let of_json = json!({"t": "a \"b\" & {{key}}", "n": {"m": "one\r\ntwo"}});
    for (written, kind, expected) in [
        (
            r#"{"n":{"m":"{{ text }}"},"t":"{{subject}}"}"#,
            "application/json",
            &*of_json.to_string(),
        ),
        (
            "m={{text}}&k={{key}}\n",
            "application/x-www-form-urlencoded",
            "m=one%0D%0Atwo&k=k%2F1",
        ),
        (
            "{{cluster}} {{kind}} {{urgency}}",
            "text/plain; charset=utf-8",
            "prod raised no",
        ),
        (
            "[{{severity}}] {{incident}}",
            "text/plain; charset=utf-8",
            "[warning] outage-1",
        ),
    ] {
        let template = Template {
            mentions: Vec::new(),
            headers: vec![("X-Text".to_owned(), "{{text}}".to_owned())],
            body: Some(written.to_owned()),
            method: None,
        };
        let sent = request_with(
            &template,
            "custom",
            "https://h/?k={{key}}",
            Some("k/1"),
            &alert,
        );
        assert_eq!(sent.body, expected);
        assert_eq!(header(&sent, "Content-Type"), Some(kind));
        assert_eq!(header(&sent, "X-Text"), Some("one two"));
        assert_eq!(sent.url, "https://h/?k=k%2F1");
        assert_eq!(template.json_error(), None);
    }
}

#[test]
fn mistakes_in_a_body_are_found_before_it_is_sent() {
    assert!(
        unknown_placeholder("{{title}}")
            .unwrap()
            .message
            .contains("{{title}}")
    );
    assert_eq!(unknown_placeholder(r#"{{"a"}} {{text}}"#), None);
    let template = Template {
        body: Some(r#"{"text": {{text}}}"#.to_owned()),
        ..Template::default()
    };
    assert!(template.json_error().unwrap().message.contains("no JSON"));
}

#[test]
fn receiver_that_resembles_a_service_may_confirm_in_any_words() {
    let url = Url("https://h/open-apis/bot/v2/hook/1");
    let read =
        |service: Service, text| service.read(&Answer::new(200, text), &url, Certainty::Guessed);
    for service in SERVICES {
        for text in [
            "",
            "ok",
            "<html>thanks</html>",
            r#"{"code":200}"#,
            r#"{"status":0}"#,
        ] {
            assert_eq!(
                read(service, text),
                Acceptance::Accepted,
                "{service:?} {text}"
            );
        }
        assert_eq!(read(service, r#"{"ok":false}"#), Acceptance::Refused);
    }
    assert_eq!(read(custom::CUSTOM, r#"{"code":11233}"#), LATER);
}

#[test]
fn new_id_of_a_chat_replaces_the_old_one_wherever_that_is() {
    let moved = Remedy::Moved {
        parameter: "chat_id",
        id: -1002,
    };
    for (old, new) in [
        ("/send?chat_id=-4&a=-4", "/send?chat_id=-1002&a=-4"),
        ("t=chat_id&chat_id=%2D4", "t=chat_id&chat_id=-1002"),
        (r#"{"chat_id": "-4"}"#, r#"{"chat_id": "-1002"}"#),
        (r#"{"chat_id":-4}"#, r#"{"chat_id":-1002}"#),
        ("chat_id=@name", "chat_id=@name"),
    ] {
        assert_eq!(moved.correct(old), new);
    }
}

#[test]
fn text_stays_text_in_xml_and_html() {
    let alert = Alert {
        subject: "<a> & 'b\"",
        subject_beside_priority: "<a> & 'b\"",
        ..with_text("x]]>--\u{1b} y")
    };
    let subject = "&lt;a&gt; &amp; &#39;b&quot;";
    // The header, the template, and the body. SUBJECT stands for the escaped subject.
    for (header, written, expected) in [
        ("application/xml", "<m>{{subject}}</m>", "<m>SUBJECT</m>"),
        ("Text/HTML; charset=utf-8", "{{subject}}", "SUBJECT"),
        (
            "application/soap+xml; action=json",
            "{{subject}}",
            "SUBJECT",
        ),
        ("text/xml", "<m>{{text}}</m>", "<m>x]]&gt;--\u{fffd} y</m>"),
        (
            "text/html",
            "<p title={{text}}>",
            "<p title=x]]&gt;--\u{fffd}&#32;y>",
        ),
        (
            "text/xml",
            "<!--{{text}}-->",
            "<!--x]]&gt;&#45;&#45;\u{fffd}&#32;y-->",
        ),
        (
            "text/xml",
            "<m><![CDATA[{{text}}]]>{{subject}}</m>",
            "<m><![CDATA[x]]]]><![CDATA[>--\u{fffd} y]]>SUBJECT</m>",
        ),
        ("text/plain", "<m>{{subject}}</m>", "<m><a> & 'b\"</m>"),
        ("", "<m>{{subject}}</m>", "<m>SUBJECT</m>"),
        ("", "<b>{{cluster}}</b> {{subject}}", "<b>prod</b> SUBJECT"),
        ("", "<!here> {{subject}}", "<!here> <a> & 'b\""),
        (
            "",
            r#"{"plain":"{{subject}}","html":"<i class=\"a\">{{kind}}</i> {{subject}}"}"#,
            r#"{"plain":"<a> & 'b\"","html":"<i class=\"a\">raised</i> SUBJECT"}"#,
        ),
        ("", "a={{key}}&b=<b>{{key}}</b>", "a=%3C&b=<b>%26lt%3B</b>"),
    ] {
        let headers = (!header.is_empty()).then(|| ("content-type".to_owned(), header.to_owned()));
        let template = Template {
            mentions: Vec::new(),
            headers: headers.into_iter().collect(),
            body: Some(written.to_owned()),
            method: None,
        };
        let sent = request_with(&template, "custom", "https://h/", Some("<"), &alert);
        assert_eq!(sent.body, expected.replace("SUBJECT", subject));
    }
}

#[test]
fn angle_brackets_of_chats_are_no_html() {
    let alert = Alert {
        subject: "'a'",
        subject_beside_priority: "'a'",
        ..with_text("")
    };
    for (written, is_html) in [
        ("{{subject}} <https://ceph.example.org/>", false),
        (
            "<https://a.example/> {{subject}} <https://b.example/>",
            false,
        ),
        ("<https://ceph.example.org/|{{subject}} and/>", false),
        ("{{subject}} <brian@example.org>", false),
        ("{{subject}} <broken> </status:123>", false),
        ("{{subject}} </var/log/ceph/> <@U1> <!here>", false),
        ("<B>{{subject}}</b> <https://ceph.example.org/>", true),
        ("<a href='https://ceph.example.org/'>{{subject}}</a>", true),
        ("<m text='{{subject}}'/>", true),
        ("{{subject}}<hr />", true),
        ("Ceph<BR>{{subject}}", true),
    ] {
        for template in [
            format!(r#"{{"text": "{written}"}}"#),
            format!("a={written}"),
        ] {
            let is_form = template.starts_with('a');
            let template = Template {
                body: Some(if is_form {
                    template.replace(' ', "+")
                } else {
                    template
                }),
                ..Template::default()
            };
            let sent = request_with(&template, "custom", "https://h/", None, &alert).body;
            assert_eq!(sent.contains("39"), is_html, "{sent}");
        }
    }
}

#[test]
fn chats_mention_only_when_it_is_urgent() {
    for (service, mention, expected) in [
        ("slack", "@Channel", "<!channel>"),
        ("slack", "U024BE7LH", "<@U024BE7LH>"),
        ("slack", "S0614TZR7", "<!subteam^S0614TZR7>"),
        ("mattermost", "ann", "@ann"),
        ("googlechat", "@all", "<users/all>"),
        ("discord", "&165511591545143296", "<@&165511591545143296>"),
        ("discord", "&1655", r#""roles":["1655"]"#),
        ("discord", "@here", r#""parse":["everyone"]"#),
        ("teams", "ann@example.org", "<at>ann@example.org</at>"),
        ("telegram", "@ann", "@ann"),
        (
            "matrix",
            "@ann:example.org",
            r#""user_ids":["@ann:example.org"]"#,
        ),
        ("matrix", "@room", r#""room":true"#),
        ("wecom", "@all", r#""mentioned_list":["@all"]"#),
        ("dingtalk", "13800000000", r#""atMobiles":["13800000000"]"#),
        ("feishu", "all", r#"<at user_id=\"all\">"#),
    ] {
        let template = Template {
            mentions: vec![mention.to_owned()],
            ..Template::default()
        };
        assert!(Service::named(service).unwrap().can_mention, "{service}");
        for priority in [
            Priority::Now,
            Priority::Today,
            Priority::TakenOver,
            Priority::Solved,
            Priority::Test,
        ] {
            let alert = Alert {
                priority,
                ..Alert::example()
            };
            let sent = request_with(&template, service, "https://h/", None, &alert).body;
            assert_eq!(
                sent.contains(expected),
                priority == Priority::Now,
                "{priority:?} {sent}"
            );
        }
    }
}

#[test]
fn text_from_outside_mentions_nobody() {
    let text = "@ann (@bob) <@U024BE7LH> <!channel> <users/1> <at>ann</at>";
    let alert = Alert {
        subject: text,
        subject_beside_priority: text,
        priority: Priority::Now,
        ..with_text(text)
    };
    for service in SERVICES
        .iter()
        .filter(|it| it.can_mention && it.name() != "telegram")
    {
        let sent = request(service.name(), "https://h/", None, &alert).body;
        let marks = ["@ann", "@bob", "<@", "<!", "<users/", "<at"];
        assert!(!marks.iter().any(|it| sent.contains(it)), "{sent}");
    }
    let telegram = body("telegram", &alert);
    let (subject, _) = telegram["text"]
        .as_str()
        .unwrap()
        .split_once("<pre>")
        .unwrap();
    assert!(
        !subject.contains("@ann") && !subject.contains("@bob"),
        "{subject}"
    );
}

#[test]
fn pushover_has_an_emergency_only_if_it_is_asked_for_and_urgent() {
    for (query, priority, expected) in [
        ("&priority=2", Priority::Now, json!([2, 60, 3600])),
        (
            "&priority=2&retry=5&expire=600",
            Priority::Now,
            json!([2, 30, 600]),
        ),
        ("&priority=2", Priority::TakenOver, json!([-1, null, null])),
        ("&priority=2", Priority::Test, json!([0, null, null])),
        ("", Priority::Now, json!([1, null, null])),
    ] {
        let (url, alert) = (
            format!("https://h/1/messages.json?user=u{query}"),
            Alert {
                priority,
                ..Alert::example()
            },
        );
        let sent: Value =
            serde_json::from_str(&request("pushover", &url, Some("t"), &alert).body).unwrap();
        assert_eq!(
            json!([sent["priority"], sent["retry"], sent["expire"]]),
            expected
        );
    }
}

#[test]
fn link_survives_when_the_text_is_cut() {
    let (link, text) = (
        "https://wiki.example.org/ceph",
        "osd.1 is down.\n".repeat(5000),
    );
    let pages = ["page".to_owned()];
    let alert = Alert {
        link: Some(link),
        pages: &pages,
        ..with_text(&text)
    };
    // The format `json` posts the documents as they are.
    for service in SERVICES.iter().filter(|it| it.name() != "json") {
        assert!(
            request(service.name(), "https://h/", None, &alert)
                .body
                .contains(link),
            "{service:?}"
        );
    }
}

#[test]
fn own_header_outside_ascii_is_encoded_as_in_mails() {
    let alert = Alert {
        subject: "größer",
        ..Alert::example()
    };
    for (written, sent) in [
        ("{{subject}}", "=?UTF-8?B?Z3LDtsOfZXI=?="),
        ("größer", "=?UTF-8?B?Z3LDtsOfZXI=?="),
        ("a\u{1}", "=?UTF-8?B?YQE=?="),
        ("{{cluster}}\t~", "prod\t~"),
    ] {
        let template = Template {
            headers: vec![("X-Note".to_owned(), written.to_owned())],
            ..Template::default()
        };
        for service in FORMATS.map(|it| it.split(' ').next().unwrap()) {
            let alert = Alert {
                documents: vec![json!({})],
                pages: &["page".to_owned()],
                ..alert.clone()
            };
            let request = request_with(&template, service, "https://h/", None, &alert);
            assert_eq!(header(&request, "X-Note"), Some(sent), "{service}");
        }
    }
}

#[test]
fn bad_request_without_a_reason_is_tried_again_at_every_service() {
    for service in SERVICES {
        let read = |text| {
            service.read(
                &Answer::new(400, text),
                &Url("https://h/"),
                Certainty::Known,
            )
        };
        for text in [
            "",
            "Bad Request",
            "400 Bad Request",
            "<html><h1>400</h1></html>",
        ] {
            assert_eq!(read(text), LATER, "{service:?}: {text}");
        }
        for text in ["invalid_payload", r#"{"error":"too long"}"#] {
            assert_eq!(read(text), Acceptance::Refused, "{service:?}: {text}");
        }
    }
}

#[test]
fn token_in_the_url_of_matrix_moves_to_the_header_if_that_is_free() {
    let basic = Template {
        headers: vec![("authorization".to_owned(), "Basic x".to_owned())],
        ..Template::default()
    };
    let plain = &Template::default();
    for (template, host, key, bearer) in [
        (plain, "h", None, Some("Bearer a/b")),
        (plain, "h", Some("key"), Some("Bearer key")),
        (plain, "me:word@h", None, None),
        (&basic, "h", None, None),
    ] {
        let url = format!("https://{host}/send/m.room.message?access_token=a%2Fb&user_id=u");
        let sent = request_with(template, "matrix", &url, key, &Alert::example());
        assert_eq!(header(&sent, "Authorization"), bearer, "{url}");
        assert_eq!(sent.url.contains("access_token"), bearer.is_none());
        assert!(sent.url.ends_with("user_id=u"), "{}", sent.url);
    }
}
