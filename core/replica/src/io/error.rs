//! Why a server does not start, or stops by itself.

use flotilla_raft::CommittedConflict;
use flotilla_storage::{DiskError, RecoveryError};
use flotilla_types::{Index, NodeId, Position};

/// Why a server can't start from its disk.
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
    /// An entry has a command that this version does not know. Without the command, the cache would
    /// differ from those of the other servers from then on.
    #[error("this version does not know the command in log entry {index}: start a newer version")]
    UnknownCommand { index: Index },
    /// Two clusters have the same id.
    #[error(
        "the leader {leader} has the same cluster id but was bootstrapped separately, so the two \
         servers have different data. This server keeps its data, and can't tell which side is \
         right. Copy the data directories of all servers before anything else. Likely causes: \
         `--bootstrap` or `init` after a disk loss on either side, or servers restored from \
         different backups"
    )]
    OtherFounding { leader: NodeId },
    #[error(
        "the leader's snapshot conflicts with committed entry {index} on this server, so a \
         majority of the servers has lost entries from its disks. This disk has everything up to \
         entry {commit}, and may be the only one that does. Copy the disks of all servers before \
         anything else"
    )]
    SnapshotConflict { index: Index, commit: Index },
    #[error(
        "up to index {index}, this server has committed different entries from the majority. Each \
         side may have writes that the other lacks. Copy the disks of all servers before anything \
         else"
    )]
    OtherEntries { index: Index },
    #[error(
        "the servers differ at index {index}, and no majority agrees, so it is not known which \
         is right. Copy the disks of all servers before anything else. Then start all stopped \
         servers together with this one: they may complete a majority"
    )]
    NoMajorityAgrees { index: Index },
}
