//! Tests of servers that need Redis, Python, Node.js or their clients, and fail without them. So
//! `cargo test` leaves this program out.
//!
//! `cargo xtask test --only external` installs what they need and runs them. After that,
//! `cargo test -p flotilla --test external oracle` runs one module.
#![cfg(unix)]

mod clients;
#[path = "../common/mod.rs"]
mod common;
mod export;
mod failover;
mod import;
mod oracle;
mod programs;
mod tls;
