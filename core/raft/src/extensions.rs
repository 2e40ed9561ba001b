//! What Flotilla adds to Raft for real disks, networks and clocks.
//!
//! | problem | files |
//! |---|---|
//! | a disk has lost data | `rejoin` |
//! | a disk has lost data, and looks complete | `start_check` |
//! | a majority of the disks has lost data | `lineage`, `lost_commits` |
//! | a disk is from an earlier founding of the cluster | `founding` |
//! | a disk is slow | `slow_disk` |
//! | a link is slow | `flow_control`, `window` |
//! | the log does not fit into memory | `read_ahead` |
//! | a clock jumps, or a server is paused | `clock`, `pause_aware_timers` |
//! | a server is busy with one long command | `busy_peers` |
//! | servers have different timeouts | `promises` |
//! | a leader gets nothing done | `step_down` |

mod busy_peers;
pub(crate) mod clock;
pub(crate) mod flow_control;
mod founding;
pub(crate) mod lineage;
pub(crate) mod lost_commits;
pub(crate) mod pause_aware_timers;
pub(crate) mod promises;
pub(crate) mod read_ahead;
pub(crate) mod rejoin;
pub(crate) mod slow_disk;
pub(crate) mod start_check;
pub(crate) mod step_down;
pub(crate) mod window;
