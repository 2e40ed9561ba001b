//! The native server: a host for the replicated cache, for Redis clients.
//!
//! The consensus, the cache and the client's protocol are in the core, which does no I/O. This
//! crate gives them sockets, a disk and a clock. Start reading at `host.rs`, the main loop, and
//! then at `clients/connection.rs`.
//!
//! | directory | what it does |
//! |---|---|
//! | `cli` | the program: its commands, and its settings |
//! | `host` | the main loop, the disk, and the model that predicts which keys to evict |
//! | `clients` | Redis clients |
//! | `cluster` | other servers |
//! | `operators` | what a server tells about itself, and what it does for an operator |
//! | `security` | passwords and TLS |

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
