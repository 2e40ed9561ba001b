//! The native server: a host for the replicated cache, for Redis clients.
//!
//! The consensus, the cache and the client's protocol are in the core, which does no I/O. This
//! crate gives them sockets, a disk and a clock. Start reading at `host.rs`, the main loop, and
//! then at `clients/connection.rs`.
//!
//! The modules are layers. Each imports only from the rows below its own.
//!
//! | modules | contents |
//! |---|---|
//! | `cli` | The program's subcommands |
//! | `host` | Startup, the main loop, admin commands and the eviction model |
//! | `observability`, `flight_recorder` | INFO, logs, metrics and alerts; the recent steps |
//! | `clients` | Connections of Redis clients |
//! | `cluster`, `disk` | Connections between servers; the threads that use the disk |
//! | `inbox`, `backup`, `record` | The main loop's event queue; two file formats |
//! | `settings` | The table of settings, their sources and their validation |
//! | `security` | Passwords and TLS |
//! | `system`, `counters`, `format` | Clocks, files and DNS; histograms; sizes and times as text |
//!
//! There is one exception: `inbox` names the types of `clients` and `cluster` that its events
//! carry, because one enum is simpler than a channel for each sender.
//!
//! The library exists for the program and its tests. None of its items is a stable API.

mod backup;
mod cli;
mod clients;
mod cluster;
mod counters;
mod disk;
mod flight_recorder;
mod format;
mod host;
mod inbox;
mod legacy;
mod observability;
pub mod record;
mod security;
pub mod settings;
mod system;

pub use cli::args::main;
pub use cli::fuzz_entry;
pub use clients::resp;
pub use cluster::peer;

/// Returns a random number that differs between processes, and that no client can guess.
#[must_use]
pub fn random() -> u64 {
    use std::hash::{BuildHasher, Hasher, RandomState};
    RandomState::new().build_hasher().finish()
}

/// Builds a single-threaded runtime with sockets and timers.
fn runtime() -> std::io::Result<tokio::runtime::Runtime> {
    tokio::runtime::Builder::new_current_thread()
        .enable_all()
        // Tasks run in the order in which they are woken. Wake only a few sockets at a time, so
        // that the main loop does not wait behind a thousand clients.
        .max_io_events_per_tick(32)
        .build()
}
