//! Starts with a log that is longer than `raft.memory_bytes`: committed entries are applied from
//! the disk, a few at a time.

use crate::codec;
use crate::config::{Config, Member};
use crate::io::Effects;
use crate::io::error::StartError;
use crate::log_identity::founding::FoundingEntry;
use crate::server::Replica;
use flotilla_raft::{EventLevel, Payload};
use flotilla_storage::{Disk, DiskError, Identity, LogEntry, Recovered, RecoveryError};
use flotilla_types::{Index, Instant};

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

impl Replica {
    /// Reads the entries up to `last` from the disk, and applies them. It reports no event for
    /// each, because the events would keep the commands in memory.
    pub(crate) fn apply_from_disk(
        &mut self,
        disk: &dyn Disk,
        last: Index,
        now: Instant,
        out: &mut Effects,
    ) -> Result<(), StartError> {
        let level = std::mem::replace(&mut self.shared.output.level, EventLevel::Rare);
        while self.shared.applied.index < last && self.shared.failed.is_none() {
            let entries = self
                .read_next(disk, last)
                .map_err(|error| StartError::Recovery(RecoveryError::Disk(error)))?;
            for stored in entries {
                let position = stored.position;
                let entry = codec::entry(stored).ok_or(StartError::UnknownEntry { position })?;
                if self.shared.failed.is_none() {
                    self.apply(now, &entry, out);
                    self.note_applied(&entry);
                    self.notices.all.clear();
                }
            }
        }

        self.shared.output.level = level;
        self.shared.raft.unload_applied(last);
        Ok(())
    }

    fn read_next(&self, disk: &dyn Disk, last: Index) -> Result<Vec<LogEntry>, DiskError> {
        let range = self.wal().find(self.shared.applied.index.next());
        range
            .expect("recovery has read the entry")
            .read(disk, last.since(self.shared.applied.index))
    }
}
