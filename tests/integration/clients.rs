//! The interfaces of Ceph and Consul.

mod consul_recording;
mod huge_answers;
mod librados;
mod quotas;
