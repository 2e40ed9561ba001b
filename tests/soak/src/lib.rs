//! Runs real servers as processes, breaks them, and judges what their clients saw.
//!
//! `cluster.rs` starts, kills and pauses servers; `load.rs` has the clients; `judge.rs` hands what
//! they saw to the linearizability checker of the core; `faults.rs` has the faults. `bulk.rs` fills
//! the cache, and `usage.rs` measures memory, disk and open files. `jobs.rs` runs a job queue, also
//! on the Redis of `sentinel.rs`. `relay.rs` puts a server behind a slow or broken link.
//! `lasting.rs` has the faults that last while a server runs on.

pub mod bulk;
pub mod client;
pub mod cluster;
pub mod faults;
pub mod jobs;
pub mod judge;
pub mod lasting;
pub mod load;
pub mod lock;
pub mod mock_system;
mod ports;
pub mod relay;
pub mod sentinel;
pub mod usage;
