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

mod accept;
mod cli;
mod clients;
mod cluster;
mod host;
mod operators;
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

pub use cli::dev;
#[doc(hidden)]
pub use cli::program::main;
#[doc(hidden)]
pub use cli::readers;
pub use clients::{level_one as commands, resp};
pub use cluster::peer;
pub use host::model;
pub use operators::record;

/// Prepares the directory of a server, and runs the server.
pub mod serve {
    pub use crate::host::serve::ServeError;
    #[allow(deprecated)]
    pub use crate::released::{init, serve, serve_with};
}

/// The settings of a server, from a TOML file, from the environment and from flags.
pub mod settings {
    pub use crate::cli::settings::{Given, OWN, SettingsError, loopback};
    #[allow(deprecated)]
    pub use crate::released::{AddedSettings, AllSettings, Settings, core_defaults, core_tables};
    pub use crate::security::passwords::Passwords;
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
