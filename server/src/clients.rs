//! Redis clients. Start with `connection.rs`.
//!
//! `connection.rs` reads and writes a socket. The core's `Connections` has all rules between
//! commands and replies, and leaves the commands about this server to `connected_client.rs`,
//! `config.rs`, `registry.rs` and `slowlog.rs`.

pub(crate) mod budget;
mod config;
pub(crate) mod connected_client;
pub(crate) mod connection;
pub(crate) mod listener;
pub(crate) mod registry;
mod reserved_connections;
pub mod resp;
mod slowlog;

/// The release of Redis whose commands these are. Clients choose by it what they send.
pub const REDIS_VERSION: &str = "7.2.0";
