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
//! | `cli`, `released` | The program's subcommands, and the API of earlier releases |
//! | `host` | Startup, the main loop, admin commands and the eviction model |
//! | `observability`, `flight_recorder` | INFO, logs, metrics and alerts; the recent steps |
//! | `clients` | Connections of Redis clients |
//! | `cluster`, `disk` | Connections between servers; the threads that use the disk |
//! | `inbox`, `backup`, `record` | The main loop's event queue; two file formats |
//! | `settings` | The table of settings, their sources and their validation |
//! | `security` | Passwords and TLS |
//! | `system`, `counters`, `format` | Clocks, files and DNS; histograms; sizes and times as text |
//!
//! There are two exceptions. `inbox` names the types of `clients` and `cluster` that its events
//! carry, because one enum is simpler than a channel for each sender. `record` and `settings`
//! import from `released`, whose items keep their public paths and define the digests of `record`.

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
mod observability;
pub mod record;
// `released` keeps the interface of earlier releases for other programs. It is deprecated only
// under Clippy, so that the lint stops this crate from using it, while those programs get no
// warning.
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod security;
pub mod settings;
mod system;

#[doc(hidden)]
pub use cli::args::main;
pub use cli::dev;
#[doc(hidden)]
pub use cli::fuzz_entry as readers;
pub use clients::{level_one as commands, resp};
pub use cluster::peer;
pub use host::eviction_model as model;

/// Prepares the directory of a server, and runs the server.
pub mod serve {
    pub use crate::host::serve::ServeError;
    #[allow(deprecated)]
    pub use crate::released::{init, serve, serve_with};
}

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
