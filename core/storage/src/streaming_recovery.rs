//! Recovers a long log without holding it in memory.

use super::config::Config;
use super::disk::Disk;
use super::record::{Identity, LogEntry};
use super::recover::{Completeness, Recovered, recover, recover_in_place};
use super::replay::LogPart;
use super::report::RecoveryError;
use super::stop_record::StopRecord;
use super::unquarantine::Unquarantine;
use bytes::Bytes;
use flotilla_types::Index;

/// Drops the payloads of committed entries while segments are read.
pub(super) struct Unloading<'a> {
    /// How many more bytes of the log may be read before payloads are dropped.
    room: u64,
    /// Tells whether an entry must keep its payload.
    is_needed: &'a dyn Fn(&LogEntry) -> bool,
    /// The last entry that may lack its payload.
    upto: Index,
}

impl Unloading<'_> {
    /// Counts a segment of `bytes` that was read into `part`, and drops payloads if there is no
    /// room left.
    pub(super) fn after_segment(&mut self, bytes: u64, part: &mut LogPart) {
        self.room = self.room.saturating_sub(bytes);
        if self.room > 0 {
            return;
        }

        let committed = part.commit.min(part.last().index);
        let first = self.upto.since(part.base) as usize;
        let entries = part
            .entries
            .iter_mut()
            .take(committed.since(part.base) as usize);
        for entry in entries.skip(first).filter(|entry| !(self.is_needed)(entry)) {
            entry.payload = Bytes::new();
        }
        self.upto = self.upto.max(committed);
    }
}

/// Recovers like [`recover`](crate::recover()), with a limit on memory. If the log has more than
/// `bytes`, committed entries up to the returned index lack their payloads, unless `is_needed`
/// wants them. [`Wal::find`](super::Wal::find) says where they are on the disk.
///
/// If recovery must rename or write the log again, nothing is left out.
///
/// # Errors
/// The server must not start. The error says why, and what to do.
pub fn recover_in_parts(
    disk: &dyn Disk,
    identity: Identity,
    config: &Config,
    (bytes, is_needed): (u64, &dyn Fn(&LogEntry) -> bool),
) -> Result<(Recovered, Index), RecoveryError> {
    let unquarantine = Unquarantine::plan(disk, identity).map_err(RecoveryError::Disk)?;
    if unquarantine.is_none() {
        let mut unloading = Unloading {
            room: bytes,
            is_needed,
            upto: Index::ZERO,
        };
        let stop = StopRecord::find(disk);
        // The 0 sets no minimum for the number of the next segment.
        let recovered = recover_in_place(disk, identity, config, stop, 0, Some(&mut unloading))?;

        // Dropped payloads can be read later only if the log stays as it is. Otherwise recover
        // again, with all payloads.
        let is_kept =
            recovered.completeness == Completeness::Complete && unloading.upto <= recovered.commit;
        if is_kept || unloading.upto == Index::ZERO {
            return Ok((recovered, unloading.upto));
        }
    }

    Ok((recover(disk, identity, config)?, Index::ZERO))
}
