//! The disk that storage needs.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// A flat directory of files. A crash may lose appended bytes until the file is synced. It may lose
/// created, renamed and removed names until the directory is synced.
pub trait Disk {
    /// Appends to a file, and creates it if there is none.
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), DiskError>;

    /// Makes the bytes of a file durable. After an error, nothing is known about what is durable.
    fn sync(&mut self, file: &str) -> Result<(), DiskError>;

    /// Makes created, renamed and removed names durable.
    fn sync_dir(&mut self) -> Result<(), DiskError>;

    fn read(&self, file: &str) -> Result<Bytes, DiskError>;

    /// Reads at most `len` bytes from `offset` on.
    fn read_part(&self, file: &str, offset: u64, len: u64) -> Result<Bytes, DiskError> {
        let whole = self.read(file)?;
        let end = offset.saturating_add(len).min(whole.len() as u64);
        Ok(whole.slice(offset.min(end) as usize..end as usize))
    }

    fn list(&self) -> Vec<FileInfo>;

    /// Renames a file, and replaces one that already has the new name.
    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError>;

    /// Removes a file. Succeeds if there is no such file.
    fn remove(&mut self, file: &str) -> Result<(), DiskError>;
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct FileInfo {
    pub name: String,
    pub len: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
pub enum DiskError {
    #[error("there is no file {file}")]
    NotFound { file: String },
    #[error("no room is left for {file}")]
    Full { file: String },
    #[error("the disk failed on {file}: {reason}")]
    Failed { file: String, reason: String },
}

/// An operation for the host. The host executes the operations of one write in order, and finishes
/// a sync before it begins the next operation.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum DiskOp {
    Append { file: String, bytes: Bytes },
    Sync { file: String },
    SyncDir,
    Rename { from: String, to: String },
    Remove { file: String },
}

impl DiskOp {
    pub fn execute(&self, disk: &mut dyn Disk) -> Result<(), DiskError> {
        match self {
            DiskOp::Append { file, bytes } => disk.append(file, bytes),
            DiskOp::Sync { file } => disk.sync(file),
            DiskOp::SyncDir => disk.sync_dir(),
            DiskOp::Rename { from, to } => disk.rename(from, to),
            DiskOp::Remove { file } => disk.remove(file),
        }
    }

    /// Whether the operation waits for the device.
    #[must_use]
    pub fn is_barrier(&self) -> bool {
        matches!(self, DiskOp::Sync { .. } | DiskOp::SyncDir)
    }
}
