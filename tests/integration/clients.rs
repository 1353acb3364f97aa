//! The interfaces of Ceph and Consul.

mod consul_recording;
mod librados;
mod quotas;
