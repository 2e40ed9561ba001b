//! Tests of servers as processes. They are one program, because each program is linked with the
//! whole server. `steps.rs` is apart, because it replaces the allocator, and `external` has those
//! that need Redis, Python or Node.js.
//!
//! `cargo test -p flotilla --test all killed` runs one module.
#![cfg(unix)]

mod backup;
mod bad_disk;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod blocked;
#[cfg(target_os = "linux")]
mod bounds;
mod cases;
mod catch_up;
mod check;
mod clients;
mod command_line;
#[path = "../common/mod.rs"]
mod common;
mod defaults;
mod dev;
mod documents;
mod emergencies;
mod eviction;
mod examples;
mod expiry;
mod failover;
mod faults;
mod flight_recorder;
mod followers;
mod formats;
mod groups;
mod histories;
mod identity;
mod import;
mod incidents;
mod killed;
mod levels;
mod limits;
mod members;
mod mistakes;
#[cfg(all(target_os = "linux", target_env = "gnu"))]
mod mock_system;
mod monitoring;
mod overwrites;
mod peer_passwords;
mod play;
mod port;
mod record;
mod recovery;
mod released;
mod renewal;
mod scripts;
mod security;
mod sentinel_port;
mod settings;
mod simulated_replies;
mod sockets;
mod stalls;
mod tools;
mod tutorial;
mod waiting;
