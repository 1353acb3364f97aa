//! Reads PetaSAN's failed replication jobs from their keys in Consul.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::facts::FailedReplication;
use crate::facts::kv::KvEntry;
use crate::text::one_line;

/// The folder in Consul that contains one key for each replication job that has failed.
///
/// petanotify deletes a key after it has reported the failure. If the key stayed, the next failure
/// of the job could go unnoticed: PetaSAN may write the same value again, which Consul does not
/// count as a change.
pub(crate) const FAILED_JOBS_PREFIX: &str = "PetaSAN/Replication/Failed_Jobs/";

pub(crate) fn last_segment(key: &str) -> &str {
    key.rsplit('/').next().unwrap_or(key)
}

/// Returns the failed replication jobs by number. `keys` are the keys below [`FAILED_JOBS_PREFIX`].
/// A key with an invalid value also counts as a failed job.
pub(crate) fn failed_jobs(keys: &[KvEntry]) -> BTreeMap<String, FailedReplication> {
    keys.iter()
        .filter(|key| !key.key.ends_with('/'))
        .map(|key| {
            let number = last_segment(&key.key).to_owned();
            let job: Value = serde_json::from_slice(&key.value).unwrap_or_default();
            let field = |name: &str| job[name].as_str().map(one_line).unwrap_or_default();
            let ends = ["node_name", "destination_cluster_name"].map(field);
            let failed = FailedReplication {
                name: match field("job_name") {
                    name if name.is_empty() => number.clone(),
                    name => format!("{name} ({number})"),
                },
                source_and_target: ends.join(" to "),
                modify_index: key.modify_index,
            };
            (number, failed)
        })
        .collect()
}
