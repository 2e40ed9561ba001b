//! Writes zeros ahead of the records, in a segment that was not [prepared](super::spare).
//!
//! The sync of a file that has grown also writes its new length. So one sync does that for the next
//! thousand small writes.

use super::spare::write_zeros;
use std::fs::File;
use std::io::{self, Seek, SeekFrom};

const AHEAD_BYTES: u64 = 256 << 10;
/// Longer writes would use the zeros up too soon.
const SMALL_WRITE: usize = 16 << 10;
/// A segment with fewer small writes gets no zeros.
pub(super) const FIRST_WRITES: u64 = 100;

/// For a file that began empty.
#[derive(Debug, Default)]
pub(super) struct ZerosAhead {
    written: u64,
    small_writes: u64,
    /// Where the zeros end.
    end: u64,
}

impl ZerosAhead {
    /// After each write of `len` bytes. The position of the file stays.
    pub fn extend(&mut self, file: &mut File, len: usize) -> io::Result<()> {
        let is_small = len <= SMALL_WRITE;
        self.written += len as u64;
        self.small_writes += u64::from(is_small);
        if is_small && self.small_writes >= FIRST_WRITES && self.written >= self.end {
            write_zeros(file, AHEAD_BYTES)?;
            file.seek(SeekFrom::Start(self.written))?;
            self.end = self.written + AHEAD_BYTES;
        }
        Ok(())
    }
}
