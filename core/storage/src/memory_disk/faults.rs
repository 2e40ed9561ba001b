//! Faults of a [`MemoryDisk`]: reads that fail, changes behind the server's back, and crashes that
//! leave whatever file systems may leave, which is any part of the unsynced bytes and any subset of
//! the unsynced names.

use super::{Change, Content, FileId, MemoryDisk};
use crate::DiskError;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReadFaults {
    /// This file fails every read.
    pub(crate) broken: Option<String>,
    /// This file fails the next read.
    pub(crate) fails_once: RefCell<Option<String>>,
}

impl ReadFaults {
    pub(super) fn check(&self, file: &str) -> Result<(), DiskError> {
        let fails_once = self
            .fails_once
            .borrow_mut()
            .take_if(|failing| failing == file);
        if fails_once.is_some() || self.broken.as_deref() == Some(file) {
            let reason = "it does not answer".into();
            return Err(DiskError::Failed {
                file: file.into(),
                reason,
            });
        }
        Ok(())
    }
}

/// What a crash leaves of a file's unsynced bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Survives {
    Nothing,
    Everything,
    /// The first quarters.
    Quarters(usize),
    /// The length, and only the second half of the bytes.
    SecondHalf,
    /// The length, and only the first half of the bytes.
    FirstHalf,
}

impl Survives {
    pub(crate) const ALL: [Survives; 7] = [
        Survives::Nothing,
        Survives::Everything,
        Survives::Quarters(1),
        Survives::Quarters(2),
        Survives::Quarters(3),
        Survives::SecondHalf,
        Survives::FirstHalf,
    ];

    fn cut(self, content: &Content) -> Vec<u8> {
        let mut bytes = content.bytes.to_vec();
        let synced = content.synced;
        let unsynced = bytes.len() - content.synced;
        match self {
            Survives::Nothing => bytes.truncate(synced),
            Survives::Everything => {}
            Survives::Quarters(quarters) => bytes.truncate(synced + unsynced * quarters / 4),
            Survives::SecondHalf => bytes[synced..synced + unsynced / 2].fill(0),
            Survives::FirstHalf => bytes[synced + unsynced / 2..].fill(0),
        }
        bytes
    }
}

impl MemoryDisk {
    /// The number of name changes that a crash may lose.
    pub(crate) fn pending(&self) -> usize {
        self.pending.len()
    }

    /// Keeps the pending name changes whose bit is set, as far as they are possible without the
    /// others.
    pub(crate) fn crash(&self, changes: u32, survives: Survives) -> MemoryDisk {
        let mut names = self.durable.clone();
        for (place, change) in self.pending.iter().enumerate() {
            if changes & 1 << place.min(31) != 0 {
                change.apply(&mut names);
            }
        }
        let mut left = MemoryDisk::default();
        for (name, file) in names {
            let bytes = survives.cut(&self.files[&file]);
            left.put(&name, bytes);
        }
        left
    }

    pub(crate) fn names(&self) -> Vec<String> {
        self.names.keys().cloned().collect()
    }

    pub(crate) fn named(&self, suffix: &str) -> Vec<String> {
        let mut names = self.names();
        names.retain(|name| name.ends_with(suffix));
        names
    }

    pub(crate) fn bytes(&self, file: &str) -> &[u8] {
        &self.files[&self.names[file]].bytes
    }

    /// Changes a file without the server's knowledge.
    pub(crate) fn edit(&mut self, file: &str, edit: impl FnOnce(&mut Vec<u8>)) {
        let content = self.content_mut(file).expect("the disk has the file");
        edit(Arc::make_mut(&mut content.bytes));
        content.synced = content.bytes.len();
    }

    pub(crate) fn delete(&mut self, file: &str) {
        self.names.remove(file);
        self.durable.remove(file);
    }
}

impl Change {
    fn apply(&self, names: &mut BTreeMap<String, FileId>) {
        match self {
            Change::Add(name, file) => {
                names.insert(name.clone(), *file);
            }
            Change::Remove(name) => {
                names.remove(name);
            }
            Change::Rename(from, to, file) => {
                names.remove(from);
                names.insert(to.clone(), *file);
            }
        }
    }
}
