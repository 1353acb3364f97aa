//! Turns blocks into plain text, HTML, a MIME message or the message for a webhook.

pub(crate) mod blocks;
mod documents;
pub(crate) mod html;
pub(crate) mod mime;
pub(crate) mod table;
pub(crate) mod text;
pub mod webhook_message;
