//! Writes zeros ahead of the records, in a segment that was not [prepared](super::preallocate).
//!
//! The sync of a file that has grown must also write its new length, which is slow. With zeros
//! ahead, the file grows only once in about a thousand small writes.

use super::preallocate::write_zeros;
use std::fs::File;
use std::io::{self, Seek, SeekFrom};

/// How many zeros are written at once.
const AHEAD_BYTES: u64 = 256 << 10;
/// The most bytes of a small write. Longer writes would use the zeros up too soon.
const SMALL_WRITE: usize = 16 << 10;
/// A segment with fewer small writes gets no zeros.
pub(super) const FIRST_WRITES: u64 = 100;

/// Tracks where the records and the zeros end, in a file that began empty.
#[derive(Debug, Default)]
pub(super) struct ZeroFill {
    written: u64,
    small_writes: u64,
    /// Where the zeros end.
    end: u64,
}

impl ZeroFill {
    /// Counts a write of `len` bytes, and appends zeros if they are used up. The file's cursor
    /// stays at the end of the records.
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
