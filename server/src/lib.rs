//! The native server: a host for the replicated cache, for Redis clients.
//!
//! The consensus, the cache and the client's protocol are in the core, which does no I/O. This
//! crate gives them sockets, a disk and a clock.
//!
//! | file | what it does |
//! |---|---|
//! | `settings.rs` | reads a TOML file and flags |
//! | `serve.rs` | starts one server, and starts it again if the cluster asks for that |
//! | `host.rs` | the loop around the replica |
//! | `connection.rs`, `resp.rs`, `commands.rs` | Redis clients |
//! | `peer.rs` | other servers |
//! | `repeater.rs` | keeps them from an election while a step takes long |
//! | `accept.rs`, `budget.rs` | how many connections there may be, and the memory of all clients |
//! | `model.rs` | the model of the learned policy, in a thread or over HTTP |
//! | `disk.rs`, `timed.rs`, `record.rs` | the disk, the replica with its clock, recordings |
//! | `info.rs`, `stats.rs`, `log.rs` | what a server tells about itself |
//! | `dev.rs` | a whole cluster on one machine |

mod accept;
mod budget;

pub mod commands;
mod connection;
pub mod dev;
mod disk;
mod host;
mod info;
mod log;
pub mod model;
pub mod peer;
pub mod record;
mod repeater;
pub mod resp;
pub mod serve;
pub mod settings;
mod stats;
mod timed;

/// A number that no other process draws. For names and seeds, not for secrets.
#[must_use]
pub fn random() -> u64 {
    use std::hash::{BuildHasher, Hasher, RandomState};
    RandomState::new().build_hasher().finish()
}
