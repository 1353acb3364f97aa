//! The interfaces of Ceph and Consul.

mod ceph;
mod consul;
mod consul_recording;
mod librados;
mod quotas;
