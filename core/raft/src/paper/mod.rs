//! The Raft of the paper: elections, replication, reads, snapshots and changes of members.

pub(crate) mod commit;
pub(crate) mod compaction;
pub(crate) mod durability;
pub(crate) mod election;
pub(crate) mod election_timer;
pub(crate) mod entry;
pub(crate) mod follower;
pub(crate) mod leader;
pub(crate) mod log;
pub(crate) mod membership;
pub(crate) mod membership_change;
pub(crate) mod membership_log;
pub(crate) mod progress;
pub(crate) mod reads;
pub(crate) mod replication;
pub(crate) mod role;
pub(crate) mod snapshot;
pub(crate) mod snapshot_sending;
pub(crate) mod voting;
