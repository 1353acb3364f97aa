//! How alerts leave: the queue, mail servers, the fallback command and webhooks.

mod documents;
mod graph;
pub(crate) mod headers;
mod name_server;
mod oauth2;
mod queue;
mod services;
mod transports;
pub(crate) mod webhook;
