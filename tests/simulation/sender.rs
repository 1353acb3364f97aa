//! The settings with which all simulations write their mails.

use std::sync::{Arc, LazyLock};

use jiff::tz::TimeZone;
use petanotify::config::Language;
use petanotify::i18n::Catalog;
use petanotify::mail::SenderSettings;

pub(crate) static SENDER: LazyLock<SenderSettings> = LazyLock::new(|| SenderSettings {
    from: "storage@example.org".parse().unwrap(),
    zone: TimeZone::UTC,
    node: "node1".to_owned(),
    html: false,
    link: None,
    standby_for: None,
    config_file: None,
    is_misconfigured: false,
    is_without_login: false,
    is_on_petasan: true,
    catalog: Arc::new(Catalog::builtin(Language::English)),
});
