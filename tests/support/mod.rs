//! Stand-ins for Ceph, Consul and the mail server, and other helpers. There are no tests here.
//! The targets `integration`, `simulation` and `faults` each include this folder as a module.

pub(crate) mod bad_input;
pub(crate) mod ceph;
pub(crate) mod certificates;
pub(crate) mod cli_definition;
pub(crate) mod cluster;
pub(crate) mod consul;
pub(crate) mod consul_servers;
pub(crate) mod health_rules;
pub(crate) mod in_process;
pub(crate) mod isolation;
pub(crate) mod lab;
pub(crate) mod librados;
pub(crate) mod odd_names;
pub(crate) mod pauses;
pub(crate) mod petasan;
pub(crate) mod push;
pub(crate) mod random;
pub(crate) mod relay;
#[path = "../../src/clients/short_timeout.rs"]
pub(crate) mod short_timeout;
pub(crate) mod socket;
pub(crate) mod terminal;
pub(crate) mod time_of_day;
pub(crate) mod token_endpoint;
pub(crate) mod toml_writer;
pub(crate) mod usage_history;
pub(crate) mod waiting;
