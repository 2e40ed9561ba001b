//! Reads a data directory without owning it.

use super::lock::{Holder, holder};
use super::{DirectoryError, check_directory, file_infos, list, read};
use crate::disk::{Disk, DiskError, FileInfo};
use bytes::Bytes;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// A read-only view of a data directory.
#[derive(Debug)]
pub struct DirectoryReader {
    path: PathBuf,
    files: BTreeMap<String, u64>,
    holder: Option<Holder>,
}

impl DirectoryReader {
    /// Lists the directory. This changes nothing, so it works on a read-only disk and while a
    /// server runs. The reader may see part of what that server does meanwhile.
    pub fn open(path: &Path) -> Result<DirectoryReader, DirectoryError> {
        check_directory(path)?;
        Ok(DirectoryReader {
            path: path.to_path_buf(),
            files: list(path)?,
            holder: holder(path)?,
        })
    }

    /// Returns the process that owned the directory when it was opened.
    #[must_use]
    pub fn holder(&self) -> Option<&Holder> {
        self.holder.as_ref()
    }

    fn refused(file: &str) -> DiskError {
        DiskError::Failed {
            file: file.into(),
            reason: "the directory was opened read-only".into(),
        }
    }
}

impl Disk for DirectoryReader {
    fn append(&mut self, file: &str, _: &[u8]) -> Result<(), DiskError> {
        Err(DirectoryReader::refused(file))
    }

    fn sync(&mut self, file: &str) -> Result<(), DiskError> {
        Err(DirectoryReader::refused(file))
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        Err(DirectoryReader::refused("."))
    }

    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        read(&self.path, &self.files, file)
    }

    fn list(&self) -> Vec<FileInfo> {
        file_infos(&self.files)
    }

    fn rename(&mut self, from: &str, _: &str) -> Result<(), DiskError> {
        Err(DirectoryReader::refused(from))
    }

    fn remove(&mut self, file: &str) -> Result<(), DiskError> {
        Err(DirectoryReader::refused(file))
    }
}
