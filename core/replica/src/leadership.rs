//! When a server gives up or declines leadership, beyond the rules of Raft: its work or its disk
//! has stalled, or a request to take over is outdated. Start with `stall_detector.rs`.

pub(crate) mod disk_stall;
mod former_stalls;
mod stale_timeout_now;
pub(crate) mod stall_detector;
