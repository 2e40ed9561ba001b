//! The data files with which a recorded server began, as a read-only disk.

use super::File;
use bytes::Bytes;
use flotilla_storage::{Disk, DiskError, FileInfo};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The limit on the length to which a recorded file is padded with zeros.
const MAX_PADDED_BYTES: u64 = 1 << 32;

/// The contents of files, by name.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Files(BTreeMap<String, Bytes>);

impl Files {
    /// Copies all files of a disk.
    ///
    /// # Errors
    /// A file can't be read.
    pub fn read_from(disk: &dyn Disk) -> Result<Files, DiskError> {
        let read = |file: FileInfo| Ok((file.name.clone(), disk.read(&file.name)?));
        let files = disk.list().into_iter().map(read);
        files.collect::<Result<_, _>>().map(Files)
    }

    /// Restores the zeros at the files' ends. Returns `None` if a length is implausible.
    pub(super) fn unpack(files: &[File]) -> Option<Files> {
        let unpack = |file: &File| {
            let is_plausible = file.len <= MAX_PADDED_BYTES.max(file.bytes.len() as u64);
            is_plausible.then(|| (file.name.clone(), file.content()))
        };
        files.iter().map(unpack).collect::<Option<_>>().map(Files)
    }
}

impl Disk for Files {
    fn append(&mut self, file: &str, _: &[u8]) -> Result<(), DiskError> {
        Err(read_only(file))
    }

    fn sync(&mut self, file: &str) -> Result<(), DiskError> {
        Err(read_only(file))
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        Err(read_only("."))
    }

    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        let found = self.0.get(file).cloned();
        found.ok_or_else(|| DiskError::NotFound { file: file.into() })
    }

    fn list(&self) -> Vec<FileInfo> {
        let info = |(name, content): (&String, &Bytes)| FileInfo {
            name: name.clone(),
            len: content.len() as u64,
        };
        self.0.iter().map(info).collect()
    }

    fn rename(&mut self, from: &str, _: &str) -> Result<(), DiskError> {
        Err(read_only(from))
    }

    fn remove(&mut self, file: &str) -> Result<(), DiskError> {
        Err(read_only(file))
    }
}

fn read_only(file: &str) -> DiskError {
    DiskError::Failed {
        file: file.into(),
        reason: "a recording does not change".into(),
    }
}
