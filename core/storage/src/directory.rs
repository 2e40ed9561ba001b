//! The real disk: one directory of a file system, for hosts.
//!
//! This is the only module of the core that does I/O. It needs the feature `directory`, never
//! compiles for wasm, and nothing in the core uses it: a host opens a [`Directory`] and executes a
//! replica's operations in it. [`DirectoryReader`] reads a directory without changing it, also
//! while a server runs there.
//!
//! - **One owner.** A data directory belongs to one running server. It holds the operating system's
//!   lock on the file `LOCK`, which ends with the process.
//! - **A failure is final.** After a failed write or sync, the server cannot know what is durable:
//!   the kernel may have dropped the pages that it could not write, and the next fsync of the same
//!   file succeeds (Rebello and others, "Can Applications Recover from fsync Failures?", 2020). So
//!   nothing is retried, and every later change fails with the first error.
//! - **A sync reports every failure.** A file stays open from its first write to its sync, because
//!   the kernel may report a write-back error only to handles that were open when it happened.
//! - **The listing is read once.** Later changes of this process update it. So listing cannot fail
//!   later, and an unreadable directory is never mistaken for an empty one.
#![expect(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "this is the host's side of the disk"
)]

mod lock;
mod preallocate;
mod reader;
mod zero_fill;

pub use lock::Holder;
pub use reader::DirectoryReader;

use super::disk::{Disk, DiskError, FileInfo};
use super::snapshot::{file_name, read_piece};
use bytes::Bytes;
use flotilla_types::Position;
use lock::{LOCK, lock};
use preallocate::{Spare, is_segment, remove_or_keep};
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};
use zero_fill::ZeroFill;

/// After this many written bytes, a file is dropped from the page cache: see [`free_cached`].
const CACHED_BYTES: u64 = 2 << 20;

/// A data directory that this process owns.
#[derive(Debug)]
pub struct Directory {
    shared: Arc<Shared>,
    /// Files that were written here and are still open.
    open: BTreeMap<String, OpenFile>,
    writes_zeros_ahead: bool,
}

/// What all handles of a directory have in common.
#[derive(Debug)]
struct Shared {
    path: PathBuf,
    state: Mutex<State>,
    /// The lock lasts while this file is open.
    _lock: File,
}

#[derive(Debug)]
struct State {
    /// The length of each file, by its name.
    files: BTreeMap<String, u64>,
    /// The first failure. Nothing is written after it.
    failed: Option<DiskError>,
    spare: Spare,
}

#[derive(Debug)]
struct OpenFile {
    handle: File,
    /// Whether it has bytes that no sync has covered.
    unsynced: bool,
    /// The bytes written since the file was last dropped from the page cache. `None` for a segment
    /// that was prepared with zeros: it stays cached, because later writes reuse its pages.
    cached: Option<u64>,
    zero_fill: Option<ZeroFill>,
}

/// Why a data directory can't be opened.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DirectoryError {
    #[error(
        "{path} is in use by {holder}. Only one server can use a data directory: stop the other \
         server, or choose another directory"
    )]
    InUse { path: String, holder: Holder },
    #[error("{path} is not a directory")]
    NotADirectory { path: String },
    #[error(
        "{path} can't be created, because {parent} does not exist: mount its disk, or create it"
    )]
    NoParent { path: String, parent: String },
    #[error("{path}: {doing} failed: {reason}")]
    Failed {
        path: String,
        /// The failed operation.
        doing: &'static str,
        reason: String,
    },
}

impl Directory {
    /// Locks the directory for this process. Creates it if its parent exists.
    pub fn open(path: &Path) -> Result<Directory, DirectoryError> {
        Directory::create(path)?;
        let lock = lock(path)?;
        let state = State {
            files: list(path)?,
            failed: None,
            spare: Spare::Missing,
        };

        let shared = Shared {
            path: path.to_path_buf(),
            state: Mutex::new(state),
            _lock: lock,
        };
        Ok(Directory {
            shared: Arc::new(shared),
            open: BTreeMap::new(),
            writes_zeros_ahead: false,
        })
    }

    /// Returns another handle, so that two threads can write different files without waiting for
    /// each other.
    #[must_use]
    pub fn handle(&self) -> Directory {
        Directory {
            shared: Arc::clone(&self.shared),
            open: BTreeMap::new(),
            writes_zeros_ahead: false,
        }
    }

    /// Makes this handle write zeros ahead of the records in new segments, so that syncs are
    /// quicker. Such files are longer than the listing says.
    #[must_use]
    pub fn with_zeros_ahead(mut self) -> Directory {
        self.writes_zeros_ahead = true;
        self
    }

    /// Reads a piece of the finished snapshot that ends at `covers` and has `total` bytes. `wanted`
    /// is the offset and the length of the piece.
    pub fn read_snapshot_piece(
        &self,
        covers: Position,
        total: u64,
        wanted: (u64, u64),
    ) -> Result<Bytes, DiskError> {
        let (offset, len) = wanted;
        let piece = read_piece(self, (covers, total), wanted)?;
        if (piece.len() as u64) < len.min(total.saturating_sub(offset)) {
            let file = file_name(covers);
            let reason = "it is cut short".into();
            return Err(DiskError::Failed { file, reason });
        }
        Ok(piece)
    }

    /// Locks the shared state. The lock is never held during a write or a sync.
    fn state(&self) -> MutexGuard<'_, State> {
        let state = self.shared.state.lock();
        state.expect("no thread panics while it holds the lock")
    }

    /// Creates the directory unless it exists. It creates no parent: if that is missing, the disk
    /// is probably not mounted. The sync of the parent makes the new name durable.
    pub fn create(path: &Path) -> Result<(), DirectoryError> {
        match fs::create_dir(path) {
            Ok(()) => {
                let parent = parent(path);
                sync_directory(parent).map_err(failed(parent, "fsync"))
            }
            Err(cause) if cause.kind() == ErrorKind::AlreadyExists => check_directory(path),
            Err(cause) if cause.kind() == ErrorKind::NotFound => Err(DirectoryError::NoParent {
                path: path.display().to_string(),
                parent: parent(path).display().to_string(),
            }),
            Err(cause) => Err(failed(path, "creating")(cause)),
        }
    }

    #[must_use]
    pub fn path(&self) -> &Path {
        &self.shared.path
    }

    /// Fails after an earlier failure.
    fn check_not_failed(&self, file: &str) -> Result<(), DiskError> {
        match &self.state().failed {
            None => Ok(()),
            Some(first) => Err(DiskError::Failed {
                file: file.into(),
                reason: format!("nothing is written after the first failure: {first}"),
            }),
        }
    }

    /// Checks that `file` may be written: its name is valid, and no change has failed.
    fn check(&self, file: &str) -> Result<(), DiskError> {
        check_name(file)?;
        self.check_not_failed(file)
    }

    /// Checks that `file` may be written, and exists.
    fn check_exists(&self, file: &str) -> Result<(), DiskError> {
        self.check(file)?;
        if self.state().files.contains_key(file) {
            Ok(())
        } else {
            Err(DiskError::NotFound { file: file.into() })
        }
    }

    /// Converts the result of a change, and remembers the first failure. Every change ends here.
    fn remember_failure<T>(
        &mut self,
        file: &str,
        doing: &str,
        result: io::Result<T>,
    ) -> Result<T, DiskError> {
        result.map_err(|cause| {
            let error = match cause.kind() {
                ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
                    DiskError::Full { file: file.into() }
                }
                _ => failure(&self.shared.path, file, doing, &cause),
            };
            self.state().failed.get_or_insert(error.clone());
            error
        })
    }

    /// Opens a file for appending. A file that is not in the listing must not exist, because only
    /// this process creates files here.
    fn opened(&mut self, file: &str) -> io::Result<&mut OpenFile> {
        if !self.open.contains_key(file) {
            let known_len = self.state().files.get(file).copied();
            let create = known_len.is_none();
            let path = self.shared.path.join(file);
            let has_zeros = create && self.take_spare(file)?;

            let mut options = owner_only_options();
            let options = options.write(true).create_new(create && !has_zeros);
            let mut handle = options.open(path)?;
            // The data may end before the file does, because zeros may follow it.
            handle.seek(SeekFrom::Start(known_len.unwrap_or_default()))?;

            let unsynced = create;
            let cached = (!has_zeros).then_some(0);
            let needs_zeros = self.writes_zeros_ahead && create && !has_zeros && is_segment(file);
            self.open.insert(
                file.into(),
                OpenFile {
                    handle,
                    unsynced,
                    cached,
                    zero_fill: needs_zeros.then(ZeroFill::default),
                },
            );
            self.state().files.entry(file.into()).or_default();
        }
        Ok(self.open.get_mut(file).expect("opened just now, or before"))
    }

    fn write(&mut self, file: &str, bytes: &[u8]) -> io::Result<()> {
        let opened = self.opened(file)?;
        opened.unsynced = true;
        opened.handle.write_all(bytes)?;
        if let Some(zeros) = &mut opened.zero_fill {
            zeros.extend(&mut opened.handle, bytes.len())?;
        }

        opened.cached = opened.cached.map(|cached| cached + bytes.len() as u64);
        if let Some(len) = self.state().files.get_mut(file) {
            *len += bytes.len() as u64;
        }
        Ok(())
    }

    /// Syncs a file and keeps it open for more writes. Closes other files that need no sync,
    /// except that only a segment closes a segment: reopening it would end its zeros ahead.
    fn flush(&mut self, file: &str) -> io::Result<()> {
        let opened = self.opened(file)?;
        opened.handle.sync_data()?;
        opened.unsynced = false;

        if opened.cached.is_some_and(|cached| cached >= CACHED_BYTES) {
            opened.cached = Some(0);
            free_cached(&mut opened.handle);
        }

        let stays_open = |name: &str| name == file || is_segment(name) && !is_segment(file);
        self.open
            .retain(|name, opened| opened.unsynced || stays_open(name));
        Ok(())
    }
}

impl Disk for Directory {
    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.check(file)?;
        let written = self.write(file, bytes);
        self.remember_failure(file, "writing", written)
    }

    fn sync(&mut self, file: &str) -> Result<(), DiskError> {
        self.check_exists(file)?;
        let flushed = self.flush(file);
        self.remember_failure(file, "fsync", flushed)
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        self.check_not_failed(".")?;
        let synced = sync_directory(&self.shared.path);
        self.remember_failure(".", "fsync", synced)
    }

    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        let files = self.state().files.clone();
        let bytes = read(&self.shared.path, &files, file)?;
        let found = bytes.len() as u64;
        let known = files[file];
        if found == known {
            return Ok(bytes);
        }
        Err(DiskError::Failed {
            file: file.into(),
            reason: format!(
                "it has {found} bytes instead of {known}: another program changed it meanwhile"
            ),
        })
    }

    fn read_part(&self, file: &str, offset: u64, len: u64) -> Result<Bytes, DiskError> {
        check_name(file)?;
        let path = self.shared.path.join(file);
        read_part(&path, offset, len).map_err(|cause| match cause.kind() {
            ErrorKind::NotFound => DiskError::NotFound { file: file.into() },
            _ => failure(&self.shared.path, file, "reading", &cause),
        })
    }

    fn list(&self) -> Vec<FileInfo> {
        file_infos(&self.state().files)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        check_name(to)?;
        self.check_exists(from)?;

        // Windows may refuse to replace a file that is open.
        self.open.remove(to);
        let path = &self.shared.path;
        let renamed = fs::rename(path.join(from), path.join(to));
        self.remember_failure(from, "renaming", renamed)?;

        if let Some(opened) = self.open.remove(from) {
            self.open.insert(to.into(), opened);
        }

        let files = &mut self.state().files;
        if let Some(len) = files.remove(from) {
            files.insert(to.into(), len);
        }
        Ok(())
    }

    fn remove(&mut self, file: &str) -> Result<(), DiskError> {
        self.check(file)?;
        self.open.remove(file);
        let removed = match remove_or_keep(&self.shared.path, file) {
            Err(cause) if cause.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed,
        };
        self.remember_failure(file, "removing", removed)?;
        self.state().files.remove(file);
        Ok(())
    }
}

/// Accepts letters, digits, `-`, `_` and `.`, but no leading `.`. Such a name cannot lead to
/// another directory.
fn check_name(file: &str) -> Result<(), DiskError> {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte);
    if !file.is_empty() && !file.starts_with('.') && file.bytes().all(is_allowed) && file != LOCK {
        return Ok(());
    }
    Err(DiskError::Failed {
        file: file.into(),
        reason: "the name may contain only letters, digits, `-`, `_` and `.`".into(),
    })
}

/// Returns options that create a file which only its owner can read.
fn owner_only_options() -> OpenOptions {
    #[cfg_attr(not(unix), allow(unused_mut))]
    let mut options = OpenOptions::new();
    #[cfg(unix)]
    std::os::unix::fs::OpenOptionsExt::mode(&mut options, 0o600);
    options
}

/// Drops the synced bytes of a file from the page cache. They are seldom read, and the next ones
/// are written up to three times as fast into memory that was just in use. The length is rounded
/// down to a multiple of 64 KiB, so that the last page stays for the next write.
#[cfg(target_os = "linux")]
fn free_cached(file: &mut File) {
    if let Ok(Some(len)) = file
        .stream_position()
        .map(|len| core::num::NonZero::new(len & !0xffff))
    {
        let _ = rustix::fs::fadvise(file, 0, Some(len), rustix::fs::Advice::DontNeed);
    }
}

#[cfg(not(target_os = "linux"))]
fn free_cached(_: &mut File) {}

/// Builds the error for a failed operation on a file.
fn failure(path: &Path, file: &str, doing: &str, cause: &io::Error) -> DiskError {
    DiskError::Failed {
        file: file.into(),
        reason: format!("{doing} in {} failed: {cause}", path.display()),
    }
}

/// Returns a function for `map_err` that says which operation on `path` failed.
fn failed(path: &Path, doing: &'static str) -> impl FnOnce(io::Error) -> DirectoryError {
    move |cause| DirectoryError::Failed {
        path: path.display().to_string(),
        doing,
        reason: cause.to_string(),
    }
}

fn check_directory(path: &Path) -> Result<(), DirectoryError> {
    let found = fs::metadata(path).map_err(failed(path, "opening"))?;
    if found.is_dir() {
        return Ok(());
    }
    let path = path.display().to_string();
    Err(DirectoryError::NotADirectory { path })
}

/// Returns the parent directory, which is the working directory for a path of one name.
fn parent(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        Some(_) | None => Path::new("."),
    }
}

/// Lists all files that can be data, with their sizes. Ignores other names. Follows links, because
/// a segment may be stored elsewhere.
fn list(path: &Path) -> Result<BTreeMap<String, u64>, DirectoryError> {
    let entries = fs::read_dir(path).map_err(failed(path, "listing"))?;
    let mut files = BTreeMap::new();
    for entry in entries {
        let entry = entry.map_err(failed(path, "listing"))?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if check_name(&name).is_err() {
            continue;
        }
        let found = metadata(&entry.path()).map_err(failed(&entry.path(), "opening"))?;
        if let Some(found) = found.filter(|found| !found.is_dir()) {
            files.insert(name, found.len());
        }
    }
    Ok(files)
}

/// Reads a file's metadata. Returns `None` if the file is gone: a running server may have removed
/// it just now. A broken link is an error.
fn metadata(path: &Path) -> io::Result<Option<fs::Metadata>> {
    match fs::metadata(path) {
        Ok(found) => Ok(Some(found)),
        Err(cause) if cause.kind() == ErrorKind::NotFound && !exists(path) => Ok(None),
        Err(cause) => Err(cause),
    }
}

/// Tells whether the name exists, even as a broken link.
fn exists(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok()
}

fn read(path: &Path, files: &BTreeMap<String, u64>, file: &str) -> Result<Bytes, DiskError> {
    check_name(file)?;
    let missing = || DiskError::NotFound { file: file.into() };
    if !files.contains_key(file) {
        return Err(missing());
    }
    match fs::read(path.join(file)) {
        Ok(bytes) => Ok(bytes.into()),
        Err(cause) if cause.kind() == ErrorKind::NotFound => Err(missing()),
        Err(cause) => Err(failure(path, file, "reading", &cause)),
    }
}

/// Reads at most `len` bytes.
fn read_part(path: &Path, offset: u64, len: u64) -> io::Result<Bytes> {
    let mut file = File::open(path)?;
    let Some(left) = file.metadata()?.len().checked_sub(offset) else {
        return Ok(Bytes::new());
    };

    file.seek(SeekFrom::Start(offset))?;
    let mut part = Vec::with_capacity(len.min(left) as usize);
    file.take(len).read_to_end(&mut part)?;
    Ok(part.into())
}

fn file_infos(files: &BTreeMap<String, u64>) -> Vec<FileInfo> {
    let info = |(name, len): (&String, &u64)| FileInfo {
        name: name.clone(),
        len: *len,
    };
    files.iter().map(info).collect()
}

#[cfg(unix)]
fn sync_directory(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Without POSIX there is no portable way to sync a directory. The file system decides when a name
/// is durable.
#[cfg(not(unix))]
fn sync_directory(_: &Path) -> io::Result<()> {
    Ok(())
}

#[cfg(test)]
mod tests;
