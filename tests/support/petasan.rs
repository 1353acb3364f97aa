//! A cluster whose mail settings and recipients are PetaSAN's.

use serde_json::{Value, json};

use crate::support::cluster::Cluster;

pub(crate) const PASSWORD: &str = "pa55-of-petasan";

/// Returns PetaSAN's settings for this cluster's mail server.
pub(crate) fn mail_settings(cluster: &Cluster, security: &Value) -> Value {
    json!({
        "email_notify_smtp_server": "127.0.0.1",
        "email_notify_smtp_port": cluster.relay.port().to_string(),
        "email_notify_smtp_email": "petasan@example.org",
        "email_notify_smtp_password": PASSWORD,
        "email_notify_smtp_security": security,
        "storage_engine": "bluestore",
    })
}

/// Returns a PetaSAN cluster with one recipient, a failed OSD and a mail server without TLS.
pub(crate) fn petasan() -> Cluster {
    let cluster = Cluster::petasan();
    let settings = mail_settings(&cluster, &json!(4));
    cluster.consul.put("PetaSAN/Config", &settings);
    cluster.consul.put_user("admin", "admin@example.org", true);
    cluster.ceph.situation("18.2.7", "one-osd-down");
    cluster
}
