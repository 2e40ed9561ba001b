//! Redis clients. Start with `connection.rs`.
//!
//! A command about data goes to the cluster as it came: `flotilla_redis` has its meaning. Here are the commands
//! about a connection or this server (`session.rs`, `transaction.rs`, `config.rs`, `registry.rs`, `slowlog.rs`).

pub(crate) mod budget;
mod config;
pub(crate) mod connection;
pub mod level_one;
pub(crate) mod listener;
pub(crate) mod registry;
mod request;
pub mod resp;
mod session;
mod slowlog;
mod transaction;
