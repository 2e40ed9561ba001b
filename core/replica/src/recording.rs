//! The recording of a cluster, as `flotilla record save` writes it and the playground opens it.
//!
//! A replica is a function of its state and its inputs. So a recording has a [`Begin`] for each run
//! of a server, and then each [`Step`], with a digest of its effects that shows whether a replay
//! does the same. If it doesn't, as is usual for the recording of another release, an
//! [`ObservedServer`] still follows what each server did.
//!
//! The file is [`MAGIC`] and [frames](frame): a [`Header`], then [`Timed`] records in the order of
//! one common clock, the last of which is [`Record::End`]. All are in postcard's format.
//!
//! `records.rs` has the records, `checkpoint.rs` encodes a running replica, `scripts.rs` repeats
//! scripts without their engine, and `notes.rs` has the commands of clients. `replay.rs` repeats a
//! whole recording, and `observed.rs` follows one without repeating it.

mod checkpoint;
mod codec;
mod files;
pub mod legacy;
mod named_setup;
mod notes;
mod observed;
mod records;
mod replay;
mod scripts;
mod state;

pub use crate::server::state::ServerState;
pub(crate) use checkpoint::decode_checkpoint;
pub use checkpoint::{checkpoint_pieces, encode_checkpoint};
pub use files::Files;
pub use named_setup::NamedSetup;
pub use notes::{NOT_RECORDED, Note, words_digest};
pub use observed::{Evidence, Missing, Observation, ObservedServer, Unknown};
pub use records::{Begin, Record, Step, Timed, digest, sent};
pub use replay::Replay;
pub use scripts::{RecordedScripts, ScriptRun};
pub use state::{ChangeTracker, Changes, Status};

use crate::codec::take;
use crate::monitoring::RoleKind as Role;
use crate::{Envelope, StartError};
use bytes::Bytes;
use flotilla_raft::Message;
use flotilla_types::{CalendarTime, ClusterId, Fingerprint};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// The last byte is the version of the format.
pub const MAGIC: &[u8; 9] = b"FLOTCLU\0\x02";

/// The largest recording that the playground opens, counted with [`File::len`].
pub const MAX_PAGE_BYTES: u64 = 300_000_000;
pub const MAX_PAGE_SERVERS: u32 = 9;

/// The bytes before a frame's content: its length and its checksum.
const FRAME_HEAD_BYTES: usize = 8;

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header {
    /// The release of the program that saved the file.
    pub release: String,
    pub cluster: ClusterId,
    /// The highest number of a server.
    pub servers: u32,
    /// What the calendar showed at time 0.
    pub began: CalendarTime,
}

/// A file of a server's disk, without the zeros at its end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    pub name: String,
    /// The length of the file. Zeros follow `bytes` up to here: a segment is prepared at its full
    /// size.
    pub len: u64,
    pub bytes: Bytes,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordingError {
    #[error("it is not a recording from `flotilla record save`")]
    NoRecording,
    #[error("it is compressed: unpack it first")]
    Compressed,
    #[error("it has only one server, from `--record`")]
    OneServer,
    #[error("a newer release wrote it: use that release or a later one")]
    Newer,
    #[error("it is corrupt at byte {offset}")]
    Damaged { offset: u64 },
    #[error("it is truncated after {offset} bytes")]
    CutShort { offset: u64 },
}

/// Returns the header, and the offset of the first record.
///
/// # Errors
/// The file does not begin like a recording that this release reads.
pub fn header(file: &[u8]) -> Result<(Header, usize), RecordingError> {
    let [name @ .., supported] = MAGIC;
    match (file.strip_prefix(name), file) {
        (Some([format, ..]), _) if format > supported => Err(RecordingError::Newer),
        (Some([_, ..]), _) => {
            let (bytes, next) = frame_at(file, MAGIC.len())?;
            let offset = MAGIC.len() as u64;
            Ok((
                decode(bytes).ok_or(RecordingError::Damaged { offset })?,
                next,
            ))
        }
        // The signatures of gzip, zstd and zip.
        (_, [0x1f, 0x8b, ..] | [0x28, 0xb5, 0x2f, 0xfd, ..] | [b'P', b'K', ..]) => {
            Err(RecordingError::Compressed)
        }
        _ if file.starts_with(b"FLOTREC") => Err(RecordingError::OneServer),
        _ => Err(RecordingError::NoRecording),
    }
}

/// Appends what `write` appends, behind its length and its CRC-32C as four little-endian bytes
/// each.
pub fn frame(out: &mut Vec<u8>, write: impl FnOnce(&mut Vec<u8>)) {
    let start = out.len() + FRAME_HEAD_BYTES;
    out.resize(start, 0);
    write(out);
    let head = [(out.len() - start) as u32, crc32c::crc32c(&out[start..])].map(u32::to_le_bytes);
    out[start - FRAME_HEAD_BYTES..start].copy_from_slice(head.as_flattened());
}

/// Returns the content of the frame at `offset`, and the offset of the next one.
///
/// # Errors
/// The frame is incomplete, or has a wrong checksum.
pub fn frame_at(file: &[u8], offset: usize) -> Result<(&[u8], usize), RecordingError> {
    let cut_short = RecordingError::CutShort {
        offset: file.len() as u64,
    };
    let Some(([len, checksum], rest)) = file.get(offset..).and_then(frame_head) else {
        return Err(cut_short);
    };
    match rest.get(..len as usize) {
        None => Err(cut_short),
        Some(bytes) if len > 0 && crc32c::crc32c(bytes) == checksum => {
            Ok((bytes, offset + FRAME_HEAD_BYTES + bytes.len()))
        }
        Some(_) => Err(RecordingError::Damaged {
            offset: offset as u64,
        }),
    }
}

fn frame_head(bytes: &[u8]) -> Option<([u32; 2], &[u8])> {
    let (len, rest) = bytes.split_first_chunk()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    Some(([*len, *checksum].map(u32::from_le_bytes), rest))
}

pub fn encode(value: &impl Serialize, out: &mut Vec<u8>) {
    postcard::serialize_with_flavor(value, out)
        .expect("a recording holds nothing that can't be encoded");
}

/// Decodes a value. Returns `None` if that fails, or if bytes are left over.
#[must_use]
pub fn decode<T: DeserializeOwned>(mut bytes: &[u8]) -> Option<T> {
    let value = take(&mut bytes)?;
    bytes.is_empty().then_some(value)
}

/// Returns a hash that matches a sent message with its arrival. It leaves out the data that a host
/// may add from its disk.
#[must_use]
pub fn message_key(envelope: &Envelope) -> u32 {
    let key = match &envelope.message {
        Message::AppendRequest(append) => {
            let is_empty = append.entries.is_empty() && append.to_read == 0;
            Fingerprint::of(&(
                append.term,
                append.round,
                append.previous.index,
                append.commit,
                is_empty,
            ))
        }
        Message::SnapshotRequest(piece) => {
            Fingerprint::of(&(piece.term, piece.round, piece.covers.index, piece.offset))
        }
        other => Fingerprint::of(other),
    };
    key as u32
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BeginError {
    #[error("{0}")]
    Start(StartError),
    #[error("this release can't read its settings or its checkpoint")]
    Unreadable,
}

impl File {
    #[must_use]
    pub fn new(name: String, mut bytes: Bytes) -> File {
        let len = bytes.len() as u64;
        bytes.truncate(
            bytes
                .iter()
                .rposition(|byte| *byte != 0)
                .map_or(0, |last| last + 1),
        );
        File { name, len, bytes }
    }

    /// Returns the whole file, with its zeros. This allocates [`File::len`] bytes, so check that
    /// first.
    #[must_use]
    pub fn content(&self) -> Bytes {
        let mut content = self.bytes.to_vec();
        content.resize(self.len as usize, 0);
        content.into()
    }
}
