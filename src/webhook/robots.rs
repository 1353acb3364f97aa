//! The group robots of WeCom, DingTalk and Feishu. They answer 200 even if they refuse a message.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use ring::hmac;
use serde_json::{Value, json};

use super::answer::{LATER, if_confirmed};
use super::markup::{Limit, without_markup};
use super::{Acceptance, Alert, Answer, BASIC, Request, Service, Target, mentions};

/// The key is part of the URL, unless `key_file` has it.
pub(super) const WECOM: Service = Service {
    names: "wecom wechatwork weixin",
    recognizes: |url| url.has("/cgi-bin/webhook/send"),
    hosts: &["qyapi.weixin.qq.com"],
    takes_key: true,
    requests: |alert, target| {
        let url = match target.key {
            Some(key) => target.url.changed("", &[("key", Some(key))]),
            None => target.url.to_string(),
        };
        let mut message = text_message(alert, Limit::Bytes(2048));
        let (people, is_for_all) = mentions::names(alert, target);
        if is_for_all || !people.is_empty() {
            let (phones, mut ids): (Vec<_>, Vec<_>) =
                people.into_iter().partition(mentions::is_phone_number);
            ids.extend(is_for_all.then_some("@all"));
            message["text"]["mentioned_list"] = json!(ids);
            message["text"]["mentioned_mobile_list"] = json!(phones);
        }
        vec![Request::json(url, &message)]
    },
    // The system is busy; too many calls; too many calls at once.
    read: |answer| by_code(answer, &answer.json["errcode"], &[-1, 45_009, 45_033]),
    has_own_code: has_errcode,
    can_mention: true,
    ..BASIC
};

/// The key is the secret for signatures.
pub(super) const DINGTALK: Service = Service {
    names: "dingtalk dingding",
    recognizes: |url| url.has("/robot/send"),
    hosts: &["dingtalk.com", "dingtalk.io"],
    takes_key: true,
    requests: dingtalk_message,
    read: |answer| match answer.json["errcode"].as_i64() {
        // After more than 20 messages in a minute, the robot is blocked for ten minutes.
        Some(130_101 | 410_100 | 660_026) => Acceptance::Later(Duration::from_mins(10)),
        // The system is busy.
        _ => by_code(answer, &answer.json["errcode"], &[-1]),
    },
    has_own_code: has_errcode,
    can_mention: true,
    ..BASIC
};

fn has_errcode(answer: &Answer<'_>) -> bool {
    answer.json["errcode"].is_i64()
}

fn dingtalk_message(alert: &Alert<'_>, target: &Target<'_>) -> Vec<Request> {
    let url = target.key.map_or(target.url.to_string(), |secret| {
        let time = alert.now.as_millisecond().to_string();
        let signature = sign(secret, &format!("{time}\n{secret}"));
        let parameters = [("timestamp", Some(&*time)), ("sign", Some(&signature))];
        target.url.changed("", &parameters)
    });
    // A request has at most 20,000 bytes.
    let mut message = text_message(alert, Limit::JsonBytes(19_000));
    let (people, is_for_all) = mentions::names(alert, target);
    if is_for_all || !people.is_empty() {
        let (phones, ids): (Vec<_>, Vec<_>) =
            people.into_iter().partition(mentions::is_phone_number);
        message["at"] = json!({"atMobiles": phones, "atUserIds": ids, "isAtAll": is_for_all});
    }
    vec![Request::json(url, &message)]
}

/// The key is the secret for signatures. Lark is the same service outside of China.
pub(super) const FEISHU: Service = Service {
    names: "feishu lark",
    recognizes: |url| url.has("/open-apis/bot/"),
    hosts: &["feishu.cn", "larksuite.com", "larkoffice.com"],
    takes_key: true,
    requests: feishu_message,
    read: |answer| {
        let json = &answer.json;
        // 9499 stands both for a bad request and for too many.
        if json["msg"]
            .as_str()
            .is_some_and(|it| it.contains("too many request"))
        {
            return LATER;
        }
        by_code(answer, feishu_code(answer), &FEISHU_BUSY)
    },
    // Other receivers put 1 or an HTTP status into a field of this name.
    has_own_code: |answer| feishu_code(answer).as_i64() >= Some(1000),
    can_mention: true,
    ..BASIC
};

/// Rate limits and internal errors.
const FEISHU_BUSY: [i64; 6] = [11_232, 11_233, 11_247, 19_006, 230_020, 99_991_400];

fn feishu_code<'a>(answer: &'a Answer<'_>) -> &'a Value {
    let json = &answer.json;
    json.get("code").unwrap_or(&json["StatusCode"])
}

fn feishu_message(alert: &Alert<'_>, target: &Target<'_>) -> Vec<Request> {
    // A request has at most 20 KB.
    let text = mentions::line(alert, target, mentions::feishu)
        + &plain_text(alert, Limit::JsonBytes(19_000));
    let mut message = json!({"msg_type": "text", "content": {"text": text}});
    if let Some(secret) = target.key {
        let time = alert.now.as_second().to_string();
        // Unlike DingTalk, Feishu takes this text as the key, and signs nothing.
        message["sign"] = json!(sign(&format!("{time}\n{secret}"), ""));
        message["timestamp"] = json!(time);
    }
    vec![Request::json(target.url, &message)]
}

fn plain_text(alert: &Alert<'_>, limit: Limit) -> String {
    let whole = format!("{}\n\n{}", alert.subject, alert.flowing_text);
    alert
        .fit_with_link(&without_markup(&whole), limit)
        .trim_end()
        .to_owned()
}

fn text_message(alert: &Alert<'_>, limit: Limit) -> Value {
    json!({"msgtype": "text", "text": {"content": plain_text(alert, limit)}})
}

fn sign(key: &str, text: &str) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes());
    STANDARD.encode(hmac::sign(&key, text.as_bytes()))
}

/// 0 means that the message was taken, and the codes in `busy` that it may be later.
fn by_code(answer: &Answer<'_>, code: &Value, busy: &[i64]) -> Acceptance {
    match code.as_i64() {
        Some(code) if busy.contains(&code) => LATER,
        Some(code) if code != 0 && Acceptance::of_status(answer.status) != LATER => {
            Acceptance::Refused
        }
        code => if_confirmed(answer, code == Some(0)),
    }
}
