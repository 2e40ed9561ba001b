//! Reads old entries from the log's segments, for a server that does not have them in memory.

use super::disk::{Disk, DiskError};
use super::record::{LogEntry, Record};
use flotilla_types::Index;

/// Where entries of the log are. See [`Wal::find`](super::Wal::find).
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct EntryRange {
    pub(super) file: String,
    /// The offset of a record at or before the first entry.
    pub(super) offset: u64,
    /// The offset just after the last entry, or later.
    pub(super) end: u64,
    pub(super) first: Index,
    pub(super) last: Index,
}

impl EntryRange {
    /// Reads the first `count` entries, or all if there are fewer.
    ///
    /// # Errors
    /// The file is corrupt, or it is gone because a snapshot covers the entries by now.
    pub fn read(&self, disk: &dyn Disk, count: u64) -> Result<Vec<LogEntry>, DiskError> {
        let bytes = disk.read_part(&self.file, self.offset, self.end - self.offset)?;

        let mut rest = &bytes[..];
        let mut entries = Vec::new();
        let mut next = self.first;
        while next <= self.last && (entries.len() as u64) < count {
            let (record, len) = Record::decode(rest).map_err(|error| DiskError::Failed {
                file: self.file.clone(),
                reason: error.to_string(),
            })?;
            rest = &rest[len..];
            if let Record::Entry(entry) = record
                && entry.position.index == next
            {
                entries.push(entry);
                next = next.next();
            }
        }
        Ok(entries)
    }
}
