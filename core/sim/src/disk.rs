//! A simulated disk: what was written, and what would survive a crash.
//!
//! `file.rs` has one file, `crash.rs` decides what a crash leaves, and `corruption.rs` changes
//! files without their server. `timing.rs` decides how long writes take. `conformance.rs` tests
//! that this disk behaves like a real directory.

pub(crate) mod capacity;
mod corruption;
mod crash;
mod file;
pub(crate) mod timing;

pub use corruption::{DamageError, DiskImage};
pub use crash::{
    CrashReport, FileSurvival, LostData, NameChange, Survivors, Unsynced, UnsyncedAppend,
};
pub use file::PieceState;

use bytes::Bytes;
use capacity::Capacity;
use file::File;
use flotilla_storage::{Disk, DiskError, DiskOp, FileInfo, Record, segment_sequence};
use flotilla_types::{List, SmallMap};

/// A flat directory with a page cache. Names and contents become durable separately: a crash
/// removes a synced file whose name was not synced, as POSIX allows. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SimDisk {
    /// The directory as a running program sees it: name to file.
    names: SmallMap<String, u64>,
    /// The directory as a crash leaves it.
    durable_names: SmallMap<String, u64>,
    /// The changes from `durable_names` to `names`, oldest first, each with its file.
    changes: List<(NameChange, u64)>,
    files: SmallMap<u64, File>,
    next_file: u64,
    /// How many appends there were.
    appended: u64,
    /// Whether a part of a log was ever durable under its name.
    log_was_durable: bool,
    capacity: Capacity,
    /// How many syncs fail before one works again.
    failing_syncs: u64,
}

/// A file, and what a crash would leave of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileState {
    pub info: FileInfo,
    /// How many bytes surely survive a crash.
    pub synced: u64,
    /// Where the last append begins.
    pub last_append: u64,
    /// Whether the name survives a crash.
    pub named: bool,
    /// All bytes in order, grouped by state.
    pub stretches: Vec<(PieceState, u64)>,
    /// Whether a fault flipped bits in it.
    pub flipped: bool,
    /// Whether a fault cut off its end.
    pub torn: bool,
}

impl SimDisk {
    #[must_use]
    pub fn new(capacity: Capacity) -> SimDisk {
        SimDisk {
            capacity,
            ..SimDisk::default()
        }
    }

    /// Tells whether a part of a log was ever durable, even if it is gone now. Before that, the
    /// server can't have acknowledged anything.
    #[must_use]
    pub fn had_log(&self) -> bool {
        self.log_was_durable
    }

    #[must_use]
    pub fn capacity(&self) -> Capacity {
        self.capacity
    }

    /// Resizes the disk. Files stay, even if they no longer fit.
    pub fn set_capacity(&mut self, capacity: Capacity) {
        self.capacity = capacity;
    }

    pub fn fail_syncs(&mut self, count: u64) {
        self.failing_syncs = count;
    }

    /// How many syncs fail before one works again.
    #[must_use]
    pub fn failing_syncs(&self) -> u64 {
        self.failing_syncs
    }

    /// Returns the bytes of all files. A removed file counts until the directory is synced, because
    /// a crash would bring it back.
    #[must_use]
    pub fn used(&self) -> u64 {
        self.files.values().map(File::len).sum()
    }

    pub fn files(&self) -> impl Iterator<Item = FileState> + '_ {
        self.names.iter().filter_map(|(name, id)| {
            let file = self.files.get(id)?;
            let named = self.durable_names.get(name) == Some(id);
            Some(FileState {
                info: FileInfo {
                    name: name.clone(),
                    len: file.len(),
                },
                synced: if named { file.durable() } else { 0 },
                last_append: file.last_append(),
                named,
                stretches: file.stretches(),
                flipped: file.has_flipped_bits(),
                torn: file.is_torn(),
            })
        })
    }

    /// [`Disk::append`] without a copy: clones of the world share what was written. If the bytes
    /// don't fit, none are written.
    fn append_shared(&mut self, file: &str, bytes: Bytes) -> Result<(), DiskError> {
        if let Some(capacity) = self.capacity.bytes()
            && self.used() + bytes.len() as u64 > capacity
        {
            return Err(DiskError::Full { file: file.into() });
        }
        if !self.names.contains_key(file) {
            self.next_file += 1;
            self.names.insert(file.into(), self.next_file);
            self.files.insert(self.next_file, File::default());
            let created = NameChange::Created { file: file.into() };
            self.changes.push_back((created, self.next_file));
        }
        self.appended += 1;
        let number = self.appended;
        self.file_mut(file)?.append(bytes, number);
        Ok(())
    }

    /// Replaces all files by durable ones.
    pub(super) fn load(&mut self, files: &[flotilla_replica::recording::File]) {
        *self = SimDisk::default();
        for file in files {
            let _ = self
                .append_shared(&file.name, file.content())
                .and_then(|()| self.sync(&file.name));
        }
        let _ = self.sync_dir();
    }

    pub(super) fn execute(&mut self, op: DiskOp) -> Result<(), DiskError> {
        match op {
            DiskOp::Append { file, bytes } => self.append_shared(&file, bytes),
            other => other.execute(self),
        }
    }

    fn file_mut(&mut self, name: &str) -> Result<&mut File, DiskError> {
        let missing = || DiskError::NotFound { file: name.into() };
        let id = self.names.get(name).ok_or_else(missing)?;
        self.files.get_mut(id).ok_or_else(missing)
    }

    /// Tells whether a segment has a durable, valid header. Without one there is no log: a server
    /// acknowledges nothing before its header is durable.
    fn has_log(&self) -> bool {
        let logs = self.names.iter();
        let mut logs = logs.filter(|(name, _)| segment_sequence(name).is_some());
        logs.any(|(_, id)| {
            let durable = self.files.get(id).filter(|file| file.durable() > 0);
            durable.is_some_and(|file| Record::decode(&file.read()).is_ok())
        })
    }

    fn sync_fails(&mut self) -> bool {
        let fails = self.failing_syncs > 0;
        self.failing_syncs -= u64::from(fails);
        fails
    }
}

/// EIO, as the operating system reports it.
fn input_output_error(file: &str) -> DiskError {
    DiskError::Failed {
        file: file.into(),
        reason: "input/output error at a sync".into(),
    }
}

impl Disk for SimDisk {
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.append_shared(file, Bytes::copy_from_slice(bytes))
    }

    fn sync(&mut self, file: &str) -> Result<(), DiskError> {
        let fails = self.sync_fails();
        let content = self.file_mut(file)?;
        if fails {
            content.finish_sync(PieceState::GivenUp);
            return Err(input_output_error(file));
        }
        content.finish_sync(PieceState::Durable);
        Ok(())
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        if self.sync_fails() {
            return Err(input_output_error("the directory"));
        }
        self.log_was_durable = self.log_was_durable || self.has_log();
        self.durable_names = self.names.clone();
        self.changes = List::new();
        let kept = self
            .names
            .values()
            .filter_map(|id| Some((*id, self.files.get(id)?.clone())));
        self.files = kept.collect();
        Ok(())
    }

    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        let missing = || DiskError::NotFound { file: file.into() };
        let id = self.names.get(file).ok_or_else(missing)?;
        self.files.get(id).map(File::read).ok_or_else(missing)
    }

    fn read_part(&self, file: &str, offset: u64, len: u64) -> Result<Bytes, DiskError> {
        let found = self.names.get(file).and_then(|id| self.files.get(id));
        found
            .map(|found| found.read_part(offset, len))
            .ok_or_else(|| DiskError::NotFound { file: file.into() })
    }

    fn list(&self) -> Vec<FileInfo> {
        let files = self.names.iter().filter_map(|(name, id)| {
            let len = self.files.get(id)?.len();
            let name = name.clone();
            Some(FileInfo { name, len })
        });
        files.collect()
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        let missing = || DiskError::NotFound { file: from.into() };
        let id = self.names.remove(from).ok_or_else(missing)?;
        self.names.insert(to.into(), id);
        let from = from.into();
        let to = to.into();
        self.changes
            .push_back((NameChange::Renamed { from, to }, id));
        Ok(())
    }

    fn remove(&mut self, file: &str) -> Result<(), DiskError> {
        if let Some(id) = self.names.remove(file) {
            let file = file.into();
            self.changes.push_back((NameChange::Removed { file }, id));
        }
        Ok(())
    }
}

#[cfg(test)]
mod conformance;
#[cfg(test)]
mod tests;
