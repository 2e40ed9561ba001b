//! Prepares the file of the next segment, from the blocks of a removed one if it can.

use super::{Directory, owner_only_options};
use crate::disk::DiskError;
use crate::wal::segment_sequence;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::Path;

/// A file of zeros that becomes the next segment of the log. A write to blocks that a file has
/// already needs no change of the file system's own data, so its sync is quicker.
const SPARE: &str = ".spare";
/// A removed segment, whose blocks become the next spare file. The next removal replaces it at any
/// time.
const OLD: &str = ".old";

/// The next spare file while it is filled with zeros. Only the thread that does so uses this name.
const ZEROING: &str = ".zeroing";

static ZEROS: [u8; 64 << 10] = [0; 64 << 10];

/// The state of [`SPARE`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Spare {
    Missing,
    Zeroing,
    /// It waits for the next segment.
    Ready,
    /// It is about to get the name of a segment.
    Taken,
}

impl Directory {
    /// Prepares a file of `len` zeros for the next segment, if there is none. This may take
    /// seconds, so call it from a thread of its own.
    pub fn prepare_segment(&mut self, len: u64) -> Result<(), DiskError> {
        self.check_not_failed(SPARE)?;
        if !self.change_spare(Spare::Missing, Spare::Zeroing) {
            return Ok(());
        }
        let prepared = prepare_spare(&self.shared.path, len);
        self.remember_failure(SPARE, "preparing", prepared)?;
        self.state().spare = Spare::Ready;
        Ok(())
    }

    /// Gives the spare file the name of a new segment. Returns false if `file` is no segment, or no
    /// spare file is ready.
    pub(super) fn take_spare(&self, file: &str) -> io::Result<bool> {
        let is_taken = is_segment(file) && self.change_spare(Spare::Ready, Spare::Taken);
        if is_taken {
            let directory = &self.shared.path;
            fs::rename(directory.join(SPARE), directory.join(file))?;
            self.state().spare = Spare::Missing;
        }
        Ok(is_taken)
    }

    /// Changes the spare file's state to `to` if it is `from`, and tells whether it was. Of two
    /// threads, only one succeeds.
    fn change_spare(&self, from: Spare, to: Spare) -> bool {
        let spare = &mut self.state().spare;
        let is_expected = *spare == from;
        if is_expected {
            *spare = to;
        }
        is_expected
    }
}

/// Removes a file, but keeps the blocks of a segment for the next spare file.
pub(super) fn remove_or_keep(directory: &Path, file: &str) -> io::Result<()> {
    let path = directory.join(file);
    if is_segment(file) && !has_other_name(&path) {
        fs::rename(path, directory.join(OLD))
    } else {
        fs::remove_file(path)
    }
}

pub(super) fn is_segment(file: &str) -> bool {
    segment_sequence(file).is_some()
}

/// Tells whether a file has another hard link, such as one that a recording made. Then its blocks
/// can't be used again.
fn has_other_name(path: &Path) -> bool {
    #[cfg(unix)]
    return fs::metadata(path).is_ok_and(|file| std::os::unix::fs::MetadataExt::nlink(&file) > 1);
    #[cfg(not(unix))]
    path.exists()
}

/// Creates [`SPARE`]. It renames the removed segment before it writes the zeros, so that another
/// removal can't replace the file meanwhile.
fn prepare_spare(directory: &Path, len: u64) -> io::Result<()> {
    let zeroing = directory.join(ZEROING);
    match fs::rename(directory.join(OLD), &zeroing) {
        Err(cause) if cause.kind() != ErrorKind::NotFound => return Err(cause),
        _ => {}
    }
    fill_with_zeros(&zeroing, len)?;
    fs::rename(zeroing, directory.join(SPARE))
}

/// Makes the file `len` zeros, in the blocks that it has already, and syncs it.
fn fill_with_zeros(path: &Path, len: u64) -> io::Result<()> {
    let mut options = owner_only_options();
    let mut file = options
        .write(true)
        .create(true)
        .truncate(false)
        .open(path)?;
    write_zeros(&mut file, len)?;
    file.set_len(len)?;
    file.sync_all()
}

pub(super) fn write_zeros(file: &mut File, len: u64) -> io::Result<()> {
    let mut left = len;
    while left > 0 {
        let part = left.min(ZEROS.len() as u64);
        file.write_all(&ZEROS[..part as usize])?;
        left -= part;
    }
    Ok(())
}
