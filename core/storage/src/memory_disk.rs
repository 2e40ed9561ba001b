//! A disk in memory, for the tests of every crate.
//!
//! This crate's own tests also make it fail in many ways: see `memory_disk/faults.rs`.

#[cfg(test)]
pub(crate) mod faults;

use crate::{Disk, DiskError, DiskOp, FileInfo};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A directory in memory that knows which of its names and bytes are durable. It is never full.
/// Clones share the contents of a file until one of them changes it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemoryDisk {
    /// The directory as a running program sees it.
    names: BTreeMap<String, FileId>,
    /// The directory that a crash leaves at least.
    durable: BTreeMap<String, FileId>,
    /// The changes from `durable` to `names`, oldest first.
    pending: Vec<Change>,
    files: BTreeMap<FileId, Content>,
    #[cfg(test)]
    pub(crate) read_faults: faults::ReadFaults,
}

/// Identifies a file, whatever its name is.
type FileId = usize;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Content {
    bytes: Arc<Vec<u8>>,
    /// How many of the bytes are durable.
    synced: usize,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Change {
    Add(String, FileId),
    Remove(String),
    Rename(String, String, FileId),
}

impl MemoryDisk {
    /// Executes the operations in order.
    ///
    /// # Panics
    /// An operation syncs or renames a file that does not exist.
    pub fn execute(&mut self, ops: &[DiskOp]) {
        for op in ops {
            op.execute(self).expect("the disk has the file");
        }
    }

    /// Adds a durable file, or replaces the one with this name.
    pub fn put(&mut self, file: &str, bytes: Vec<u8>) {
        let synced = bytes.len();
        let bytes = Arc::new(bytes);
        let id = self.add_file(file, Content { bytes, synced });
        self.durable.insert(file.into(), id);
    }

    /// Returns what is left after a crash that loses everything unsynced.
    #[must_use]
    pub fn crashed(&self) -> MemoryDisk {
        let mut left = MemoryDisk::default();
        for (name, id) in &self.durable {
            let content = &self.files[id];
            left.put(name, content.bytes[..content.synced].to_vec());
        }
        left
    }

    fn add_file(&mut self, name: &str, content: Content) -> FileId {
        let id = self.files.last_key_value().map_or(0, |(last, _)| last + 1);
        self.files.insert(id, content);
        self.names.insert(name.into(), id);
        id
    }

    fn id_of(&self, name: &str) -> Result<FileId, DiskError> {
        let id = self.names.get(name).copied();
        id.ok_or_else(|| DiskError::NotFound { file: name.into() })
    }

    fn content_mut(&mut self, name: &str) -> Result<&mut Content, DiskError> {
        let id = self.id_of(name)?;
        Ok(self.files.get_mut(&id).expect("each name has a file"))
    }
}

impl Disk for MemoryDisk {
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
        if !self.names.contains_key(file) {
            let id = self.add_file(file, Content::default());
            self.pending.push(Change::Add(file.into(), id));
        }
        Arc::make_mut(&mut self.content_mut(file)?.bytes).extend_from_slice(bytes);
        Ok(())
    }

    fn sync(&mut self, file: &str) -> Result<(), DiskError> {
        let content = self.content_mut(file)?;
        content.synced = content.bytes.len();
        Ok(())
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        self.durable = self.names.clone();
        self.pending.clear();

        // No crash can bring a removed file back any more.
        self.files
            .retain(|id, _| self.names.values().any(|named| named == id));
        Ok(())
    }

    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        self.read_part(file, 0, u64::MAX)
    }

    fn read_part(&self, file: &str, offset: u64, len: u64) -> Result<Bytes, DiskError> {
        #[cfg(test)]
        self.read_faults.check(file)?;

        let whole = &self.files[&self.id_of(file)?].bytes;
        let end = offset.saturating_add(len).min(whole.len() as u64);
        let part = &whole[offset.min(end) as usize..end as usize];
        Ok(Bytes::copy_from_slice(part))
    }

    fn list(&self) -> Vec<FileInfo> {
        let info = |(name, id): (&String, &FileId)| FileInfo {
            name: name.clone(),
            len: self.files[id].bytes.len() as u64,
        };
        self.names.iter().map(info).collect()
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        let id = self.id_of(from)?;
        self.names.remove(from);
        self.names.insert(to.into(), id);
        self.pending
            .push(Change::Rename(from.into(), to.into(), id));
        Ok(())
    }

    fn remove(&mut self, file: &str) -> Result<(), DiskError> {
        if self.names.remove(file).is_some() {
            self.pending.push(Change::Remove(file.into()));
        }
        Ok(())
    }
}
