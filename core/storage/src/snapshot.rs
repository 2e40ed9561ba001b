//! Snapshot files. The server writes a file in pieces under a temporary name, syncs it, renames it,
//! and syncs the directory. So a file with the final name is complete. It counts once the
//! write-ahead log names it.
//!
//! The length and the checksum are in a footer, because the writer knows them last.

use super::disk::{Disk, DiskError, DiskOp};
use super::record::{Identity, SnapshotMark};
use bytes::{BufMut, Bytes, BytesMut};
use flotilla_types::{Position, crc32c};
use serde::{Deserialize, Serialize};

const MAGIC: &[u8; 8] = b"FLOTSNAP";
/// The format of snapshot files.
const FORMAT: u16 = 3;
/// The size of the footer: the length (8 bytes), the checksum (4), and their own checksum (4).
pub(crate) const FOOTER_BYTES: usize = 16;

#[derive(Serialize, Deserialize)]
struct Header {
    format: u16,
    identity: Identity,
    position: Position,
}

/// A writer that returns the disk operations for a snapshot file, piece by piece.
#[derive(Clone, Debug)]
pub struct SnapshotFileWriter {
    mark: SnapshotMark,
}

impl SnapshotFileWriter {
    /// Begins the file of a snapshot that covers everything up to `position`.
    #[must_use]
    pub fn begin(identity: Identity, position: Position) -> (SnapshotFileWriter, DiskOp) {
        let header = Header {
            format: FORMAT,
            identity,
            position,
        };
        let header = postcard::to_vec(&header).expect("postcard can encode every header");
        let mut head = BytesMut::from(&MAGIC[..]);
        head.put_u32_le(u32::try_from(header.len()).expect("a header is a few dozen bytes"));
        head.put_u32_le(crc32c::crc32c(&header));
        head.extend_from_slice(&header);

        let mark = SnapshotMark {
            position,
            file: file_name(position),
            len: 0,
            checksum: 0,
        };
        let writer = SnapshotFileWriter { mark };
        let write_header = writer.write(head.freeze());
        (writer, write_header)
    }

    pub fn append(&mut self, piece: Bytes) -> DiskOp {
        self.mark.len += piece.len() as u64;
        self.mark.checksum = crc32c::crc32c_append(self.mark.checksum, &piece);
        self.write(piece)
    }

    #[must_use]
    pub fn sync(&self) -> DiskOp {
        let file = self.temporary();
        DiskOp::Sync { file }
    }

    /// Returns the name of the file for a log record, and the operations that complete it.
    #[must_use]
    pub fn finish(self) -> (SnapshotMark, Vec<DiskOp>) {
        let mut footer = BytesMut::with_capacity(FOOTER_BYTES);
        footer.put_u64_le(self.mark.len);
        footer.put_u32_le(self.mark.checksum);
        footer.put_u32_le(crc32c::crc32c(&footer));

        let rename = DiskOp::Rename {
            from: self.temporary(),
            to: self.mark.file.clone(),
        };
        let footer = self.write(footer.freeze());
        let ops = vec![footer, self.sync(), rename, DiskOp::SyncDir];
        (self.mark, ops)
    }

    /// Removes the unfinished file.
    #[must_use]
    pub fn abandon(self) -> DiskOp {
        let file = self.temporary();
        DiskOp::Remove { file }
    }

    fn write(&self, bytes: Bytes) -> DiskOp {
        let file = self.temporary();
        DiskOp::Append { file, bytes }
    }

    fn temporary(&self) -> String {
        format!("{}.tmp", self.mark.file)
    }
}

/// Writes a snapshot file at once. Returns its name for a log record, and the operations.
#[must_use]
pub fn save(identity: Identity, position: Position, data: &Bytes) -> (SnapshotMark, Vec<DiskOp>) {
    let (mut writer, write_header) = SnapshotFileWriter::begin(identity, position);
    let piece = writer.append(data.clone());
    let (mark, final_ops) = writer.finish();
    let ops = [write_header, piece].into_iter().chain(final_ops);
    (mark, ops.collect())
}

/// The final name of the file of a snapshot.
pub(super) fn file_name(position: Position) -> String {
    format!(
        "snapshot-{:020}-{:010}.snap",
        position.index.0, position.term.0
    )
}

/// Whether this is the name of a snapshot, finished or not.
#[must_use]
pub fn is_snapshot_file(name: &str) -> bool {
    name.starts_with("snapshot-") && (name.ends_with(".snap") || name.ends_with(".snap.tmp"))
}

/// Whether this is the final name of a snapshot.
#[must_use]
pub fn is_finished(name: &str) -> bool {
    is_snapshot_file(name) && !name.ends_with(".tmp")
}

/// An intact snapshot file. The snapshot itself stays there, because it may be large.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotFile {
    /// The server that wrote it.
    pub identity: Identity,
    pub mark: SnapshotMark,
    /// Where the snapshot begins in the file.
    pub data_at: u64,
}

impl SnapshotFile {
    /// Reads at most `max` bytes of the snapshot from `offset` on.
    pub fn read(&self, disk: &dyn Disk, offset: u64, max: u64) -> Result<Bytes, DiskError> {
        let left = self.mark.len.saturating_sub(offset);
        disk.read_part(&self.mark.file, self.data_at + offset, max.min(left))
    }

    /// Returns the snapshot, given the content of its file.
    #[must_use]
    pub fn data(&self, whole: &Bytes) -> Bytes {
        let start = self.data_at as usize;
        whole.slice(start..start + self.mark.len as usize)
    }
}

/// Reads `len` bytes, from `offset` on, of the finished snapshot that covers `covers` and has
/// `total` bytes.
pub fn read_piece(
    disk: &dyn Disk,
    (covers, total): (Position, u64),
    (offset, len): (u64, u64),
) -> Result<Bytes, DiskError> {
    let file = file_name(covers);
    let info = disk.list().into_iter().find(|info| info.name == file);
    let data_at = info.and_then(|info| info.len.checked_sub(total + FOOTER_BYTES as u64));
    match data_at {
        Some(data_at) => disk.read_part(&file, data_at + offset, len),
        None => Err(DiskError::NotFound { file }),
    }
}

/// How many bytes are read at once.
const PIECE: u64 = 1 << 20;

/// Checks the snapshot that a log record names.
pub fn load(
    disk: &dyn Disk,
    identity: Identity,
    mark: &SnapshotMark,
) -> Result<SnapshotFile, SnapshotError> {
    let prefix = disk.read_part(&mark.file, 0, HEADER_BYTES);
    let header = read_header(&prefix.map_err(SnapshotError::Disk)?)?.0;
    if !header.identity.is_same_server(identity) {
        return Err(SnapshotError::Foreign {
            found: header.identity,
        });
    }

    let read = check(disk, &mark.file)?;
    if read.mark != *mark {
        return Err(SnapshotError::NotTheNamed {
            found: header.position,
        });
    }
    Ok(read)
}

/// Checks a snapshot, given the content of its file.
pub fn open(file: &str, whole: &Bytes) -> Result<SnapshotFile, SnapshotError> {
    let part = |from: u64, to: u64| Ok(whole.slice(from as usize..to as usize));
    check_parts(file, whole.len() as u64, part)
}

/// Reads a snapshot file piece by piece, and checks it.
pub(super) fn check(disk: &dyn Disk, file: &str) -> Result<SnapshotFile, SnapshotError> {
    let mut files = disk.list().into_iter();
    let missing = || DiskError::NotFound { file: file.into() };
    let info = files.find(|info| info.name == file).ok_or_else(missing);
    let len = info.map_err(SnapshotError::Disk)?.len;
    check_parts(file, len, |from, to| disk.read_part(file, from, to - from))
}

/// Checks the header, the footer and the checksum of a file of `len` bytes. `read_range` returns
/// the bytes between two offsets.
fn check_parts(
    file: &str,
    len: u64,
    read_range: impl Fn(u64, u64) -> Result<Bytes, DiskError>,
) -> Result<SnapshotFile, SnapshotError> {
    let read_range = |from, to| read_range(from, to).map_err(SnapshotError::Disk);
    let (header, data_at) = read_header(&read_range(0, len.min(HEADER_BYTES))?)?;

    let end = len.checked_sub(FOOTER_BYTES as u64);
    let end = end
        .filter(|end| *end >= data_at)
        .ok_or(SnapshotError::Footer)?;
    let footer = read_range(end, len)?;
    let footer = footer.first_chunk().and_then(read_footer);
    let (expected, checksum) = footer.ok_or(SnapshotError::Footer)?;
    let found = end - data_at;
    if found != expected {
        return Err(SnapshotError::Length { found, expected });
    }

    let mut from = data_at;
    let mut sum = 0;
    while from < end {
        let to = end.min(from + PIECE);
        sum = crc32c::crc32c_append(sum, &read_range(from, to)?);
        from = to;
    }
    if sum != checksum {
        return Err(SnapshotError::Checksum);
    }

    let mark = SnapshotMark {
        position: header.position,
        file: file.into(),
        len: expected,
        checksum,
    };
    Ok(SnapshotFile {
        identity: header.identity,
        mark,
        data_at,
    })
}

/// Returns the length and the checksum.
fn read_footer(footer: &[u8; FOOTER_BYTES]) -> Option<(u64, u32)> {
    let (fields, check) = footer.split_last_chunk::<4>()?;
    let (len, checksum) = fields.split_first_chunk::<8>()?;
    let checksum = u32::from_le_bytes(checksum.try_into().ok()?);
    let intact = crc32c::crc32c(fields) == u32::from_le_bytes(*check);
    intact.then_some((u64::from_le_bytes(*len), checksum))
}

/// The bytes to read for a header. No header is this long.
pub(super) const HEADER_BYTES: u64 = 4 << 10;

/// Returns who wrote a snapshot, given the first [`HEADER_BYTES`] of its file.
pub fn owner(prefix: &[u8]) -> Result<Identity, SnapshotError> {
    read_header(prefix).map(|(header, _)| header.identity)
}

/// Decodes the header, and returns it with the offset at which it ends.
fn read_header(prefix: &[u8]) -> Result<(Header, u64), SnapshotError> {
    let (header, end) = intact_header(prefix).ok_or(SnapshotError::Header)?;
    // Every format begins its header with its number.
    let (given, _) = postcard::take_from_bytes(header).map_err(|_| SnapshotError::Header)?;
    if given != FORMAT {
        return Err(SnapshotError::Format { given });
    }
    match postcard::take_from_bytes(header) {
        Ok((header, [])) => Ok((header, end as u64)),
        Ok(_) | Err(_) => Err(SnapshotError::Header),
    }
}

/// The offset of the snapshot in its file, or `None` if the header is corrupt.
pub(super) fn data_at(whole: &[u8]) -> Option<u64> {
    intact_header(whole).map(|(_, end)| end as u64)
}

/// Returns the bytes of the header and the offset at which they end, if their checksum is right.
fn intact_header(whole: &[u8]) -> Option<(&[u8], usize)> {
    let rest = whole.strip_prefix(MAGIC)?;
    let (head, rest) = rest.split_at_checked(8)?;
    let len = u32::from_le_bytes(head[..4].try_into().ok()?) as usize;
    let checksum = u32::from_le_bytes(head[4..].try_into().ok()?);
    let header = rest.get(..len)?;
    if crc32c::crc32c(header) != checksum {
        return None;
    }
    Some((header, MAGIC.len() + 8 + len))
}

/// Why a snapshot file can't be used.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
pub enum SnapshotError {
    #[error("{0}")]
    Disk(DiskError),
    #[error("its header is damaged")]
    Header,
    #[error("it has format {given}, and this version reads {FORMAT}")]
    Format { given: u16 },
    #[error("it belongs to {found}")]
    Foreign { found: Identity },
    /// Another snapshot has the name that the log expects.
    #[error("it ends at {found}, but the log names another one")]
    NotTheNamed { found: Position },
    #[error("it has {found} bytes instead of {expected}")]
    Length { found: u64, expected: u64 },
    #[error("its checksum is wrong")]
    Checksum,
    #[error("its footer is damaged or missing")]
    Footer,
}
