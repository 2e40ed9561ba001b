//! When a server gives up or declines leadership, beyond the rules of Raft: its work or its disk
//! has stalled, or a request to take over is outdated. Start with `stall_detector.rs`.
//! `promise.rs` has the opposite: for how long a server leaves leadership to its leader.

pub(crate) mod disk_stall;
pub(crate) mod promise;
pub(crate) mod stale_timeout_now;
pub(crate) mod stall_detector;
