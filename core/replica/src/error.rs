//! Why a server does not start, or stops by itself.

use flotilla_raft::CommittedConflict;
use flotilla_storage::{DiskError, RecoveryError};
use flotilla_types::{Index, NodeId, Position};

#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, thiserror::Error)]
pub enum StartError {
    #[error("{0}")]
    Recovery(RecoveryError),
    /// The entry is intact, but this version does not know its kind.
    #[error("this version does not know the kind of log entry {position}: start a newer version")]
    UnknownEntry { position: Position },
    /// The snapshot is intact, but the cache cannot read it.
    #[error("the snapshot that covers {covers} cannot be restored: {error}")]
    Restore { covers: Position, error: String },
}

/// Why a server has stopped by itself.
#[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, thiserror::Error)]
pub enum StopError {
    #[error("{0}")]
    Disk(DiskError),
    /// The leader contradicts entries that are committed here.
    #[error("{0}")]
    Conflict(CommittedConflict),
    /// Without the command, the cache would differ from those of the other servers from then on.
    #[error("this version does not know the command in log entry {index}: start a newer version")]
    UnknownCommand { index: Index },
    /// The other servers have begun anew with the same cluster id.
    #[error(
        "the leader {leader} belongs to another founding of this cluster: a majority of the servers got \
         `init` again. This server keeps its data. To continue with it, stop the others, run `init` on an \
         empty folder for each, and start this server and then one other at a time. To give it up, empty this server's folder"
    )]
    OtherFounding { leader: NodeId },
    #[error(
        "the leader's snapshot has another entry {index} than the one that is committed here, so a majority \
         of the servers has lost entries from its disks. Copy this disk: it still has everything up to entry \
         {commit}. To continue without the lost entries, empty this disk and restart the server"
    )]
    SnapshotConflict { index: Index, commit: Index },
    #[error(
        "up to index {index}, this server has applied other entries than a majority. Copy this disk: it may \
         have writes that the others have lost. To continue without them, empty this disk and restart the \
         server"
    )]
    OtherEntries { index: Index },
    #[error(
        "the servers differ at index {index}, and no majority agrees. Start all that are down together with \
         this one. If they stop again, copy all disks and empty one: that server gets the leader's data, \
         and then counts for it"
    )]
    NoMajorityAgrees { index: Index },
}
