//! Starts with a log that is longer than `raft.memory_bytes`: committed entries are applied from
//! the disk, a few at a time.

use crate::codec;
use crate::config::{Config, Member};
use crate::io::error::StartError;
use crate::log_identity::founding::FoundingEntry;
use crate::shared::Shared;
use flotilla_raft::Payload;
use flotilla_storage::{Disk, DiskError, Identity, LogEntry, Recovered};
use flotilla_types::Index;

pub(crate) fn identity(member: &Member) -> Identity {
    Identity {
        cluster: member.cluster,
        node: member.node,
        incarnation: member.incarnation,
    }
}

/// Recovers the disk, and leaves out the payloads of committed commands if the log is long. Also
/// returns the last entry that may lack its payload.
pub(crate) fn recover(
    config: &Config,
    member: &Member,
    disk: &dyn Disk,
) -> Result<(Recovered, Index), StartError> {
    let bytes = if member.mutants.any() {
        u64::MAX
    } else {
        config.raft.memory_bytes
    };

    // The members, the nonces and the founding are needed before any entry is applied.
    let is_needed = |stored: &LogEntry| {
        codec::entry(stored.clone()).is_none_or(|entry| {
            !matches!(entry.payload, Payload::Command(_))
                || entry.nonce.is_drawn()
                || FoundingEntry::of(&entry).is_some()
        })
    };
    let limit = (bytes, &is_needed as &dyn Fn(&LogEntry) -> bool);
    flotilla_storage::recover_in_parts(disk, identity(member), &config.storage, limit)
        .map_err(StartError::Recovery)
}

/// Reads some of the entries after the applied ones, up to `last`.
pub(crate) fn read_next(
    shared: &Shared,
    disk: &dyn Disk,
    last: Index,
) -> Result<Vec<LogEntry>, DiskError> {
    let range = shared.log_queue.wal().find(shared.applied.index.next());
    range
        .expect("recovery has read the entry")
        .read(disk, last.since(shared.applied.index))
}
