//! The records of the write-ahead log and their encoding.
//!
//! On disk, a record is the length of its body (u32, little-endian), the CRC-32C of the body (u32,
//! little-endian), and the body (postcard).

use super::rules::{Owner, file_owner};
use bytes::Bytes;
use flotilla_types::{ClusterId, Incarnation, Index, NodeId, Position, Term, crc32c};
use serde::{Deserialize, Serialize};

/// The owner of data. A server never loads data of another cluster or another server.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Identity {
    pub cluster: ClusterId,
    pub node: NodeId,
    /// Increases each time the server may have lost data.
    pub incarnation: Incarnation,
}

impl Identity {
    /// Compares everything except the incarnation.
    #[must_use]
    pub fn is_same_server(self, other: Identity) -> bool {
        file_owner(self, other) == Owner::Me
    }
}

impl core::fmt::Display for Identity {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        write!(f, "{} of cluster {}", self.node, self.cluster)
    }
}

/// What a server must store before it answers (Raft paper, figure 2).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct HardState {
    pub term: Term,
    /// The vote in `term`.
    pub vote: Option<NodeId>,
}

/// An entry of the replicated log. Storage does not look into the payload.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LogEntry {
    pub position: Position,
    /// Says how to read the payload.
    pub kind: u8,
    pub payload: Bytes,
}

/// Names a durable snapshot file and what it must contain.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SnapshotMark {
    /// The last entry that the snapshot covers.
    pub position: Position,
    pub file: String,
    /// The bytes of the snapshot, without header and footer.
    pub len: u64,
    /// CRC-32C of the snapshot.
    pub checksum: u32,
}

/// A record of the write-ahead log. Later records override earlier ones.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Record {
    /// The first record of each segment.
    Segment(SegmentHeader),
    HardState(HardState),
    /// Replaces the entries from its index on.
    Entry(LogEntry),
    /// Entries up to this index are committed.
    Commit(Index),
    /// The log begins with this snapshot. Entries after it stay.
    Snapshot(SnapshotMark),
    /// The log begins with this snapshot, and all earlier entries are invalid: the log lacked the
    /// snapshot's last entry when the server installed it. A reader could not find that out later,
    /// once older segments are removed.
    Reset(SnapshotMark),
    /// The first record of each write, except for the first write of a segment.
    Write(WriteMark),
}

/// The position of a write. A server begins a write only once the one before is durable. So
/// everything before a readable mark was durable, and a bad record there is corruption. A bad
/// record after the last mark belongs to a write that a crash interrupted, and that was never
/// acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct WriteMark {
    /// The number of the segment.
    pub sequence: u64,
    /// The offset of this record in the segment, in bytes.
    pub offset: u64,
}

/// Repeats what older segments say, so that they can be removed.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SegmentHeader {
    /// [`FORMAT`] of the version that wrote the segment.
    pub format: u16,
    pub identity: Identity,
    pub sequence: u64,
    /// The older segments that still exist, with their valid bytes. Later bytes were torn by a
    /// crash.
    pub previous: Vec<SegmentLen>,
    pub hard_state: HardState,
    pub commit: Index,
    /// The last entry before this segment.
    pub last: Position,
    /// The snapshots whose files are kept, newest last. The log begins with the newest.
    pub snapshots: Vec<SnapshotMark>,
}

/// The number of valid bytes of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SegmentLen {
    pub sequence: u64,
    /// Valid bytes, from the start.
    pub len: u64,
}

/// The on-disk format that this version reads and writes.
pub const FORMAT: u16 = 2;

/// The most bytes of a record's body. It limits what a corrupt length can allocate, and so what can
/// be written.
pub(crate) const MAX_BODY: usize = 64 << 20;

/// The bytes before a record's body: its length and its checksum.
pub(super) const HEAD: usize = 8;

impl Record {
    /// Appends the record to `out`.
    pub fn encode(&self, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(&[0; HEAD]);
        postcard::serialize_with_flavor(self, &mut *out).expect("postcard can encode every record");

        // The head is filled in last, because it describes the body.
        let (head, body) = out[start..].split_at_mut(HEAD);
        let len = body.len();
        assert!(
            len <= MAX_BODY,
            "a record of {len} bytes could not be read back: at most {MAX_BODY} are"
        );
        head[..4].copy_from_slice(&(len as u32).to_le_bytes());
        head[4..].copy_from_slice(&crc32c::crc32c(body).to_le_bytes());
    }

    /// Reads the record at the start of `bytes`. Returns it with its length.
    pub fn decode(bytes: &[u8]) -> Result<(Record, usize), RecordError> {
        let body = intact_body(bytes)?;
        match postcard::take_from_bytes::<Record>(body) {
            Ok((record, [])) => Ok((record, HEAD + body.len())),
            Ok(_) | Err(_) => Err(RecordError::Unreadable),
        }
    }

    /// Reads the format of a segment, also of a format that this version cannot read: every format
    /// begins its header with the same two fields.
    #[must_use]
    pub(crate) fn segment_format(bytes: &[u8]) -> Option<u16> {
        let (&SEGMENT, fields) = intact_body(bytes).ok()?.split_first()? else {
            return None;
        };
        let (format, _) = postcard::take_from_bytes(fields).ok()?;
        Some(format)
    }
}

/// Whether nothing was written here yet: a host may fill a segment with zeros in advance. No record
/// begins with them, because none is empty.
pub(super) fn is_unused(bytes: &[u8]) -> bool {
    bytes.iter().all(|byte| *byte == 0)
}

/// The tag of [`Record::Segment`].
const SEGMENT: u8 = 0;

/// Returns the body of the record at the start of `bytes`, if its length and checksum are right.
fn intact_body(bytes: &[u8]) -> Result<&[u8], RecordError> {
    let head = bytes.first_chunk::<HEAD>().ok_or(RecordError::CutShort)?;
    let [l0, l1, l2, l3, c0, c1, c2, c3] = *head;
    let len = u32::from_le_bytes([l0, l1, l2, l3]) as usize;
    if len > MAX_BODY {
        return Err(RecordError::Length { len });
    }
    let body = bytes[HEAD..].get(..len).ok_or(RecordError::CutShort)?;
    if crc32c::crc32c(body) != u32::from_le_bytes([c0, c1, c2, c3]) {
        return Err(RecordError::Checksum);
    }
    Ok(body)
}

impl WriteMark {
    /// The largest body of its record: a tag and two integers of at most ten bytes.
    const MAX_BODY: u32 = 21;

    /// Finds the first mark of segment `sequence` at or after offset `from`.
    #[must_use]
    pub fn find(sequence: u64, bytes: &[u8], from: usize) -> Option<usize> {
        (from..bytes.len()).find(|start| {
            let rest = &bytes[*start..];
            // Check the length first. Otherwise a file full of plausible lengths costs quadratic
            // time.
            let len = rest.first_chunk().map(|len| u32::from_le_bytes(*len));
            len.is_some_and(|len| len <= WriteMark::MAX_BODY)
                && matches!(
                    Record::decode(rest),
                    Ok((Record::Write(mark), _)) if mark.is_at(sequence, *start)
                )
        })
    }

    /// Whether the mark was written for this place.
    #[must_use]
    pub fn is_at(self, sequence: u64, offset: usize) -> bool {
        (self.sequence, self.offset) == (sequence, offset as u64)
    }
}

/// Why bytes are not a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, thiserror::Error)]
pub enum RecordError {
    #[error("the file is cut short, or the length of the record is wrong")]
    CutShort,
    #[error("the length of the record, {len} bytes, is above the limit")]
    Length { len: usize },
    #[error("the checksum is wrong")]
    Checksum,
    /// The checksum is right, but this version does not know the record.
    #[error("the record is intact, but this version does not know it")]
    Unreadable,
}

#[cfg(test)]
mod tests {
    use super::{HardState, LogEntry, MAX_BODY, Record, RecordError, WriteMark};
    use bytes::Bytes;
    use flotilla_types::{Index, NodeId, Position, Term};
    use proptest::prelude::*;

    fn record() -> impl Strategy<Value = Record> {
        let entry = (
            any::<u64>(),
            any::<u64>(),
            prop::collection::vec(any::<u8>(), 0..50),
        );
        prop_oneof![
            (any::<u64>(), any::<Option<u32>>()).prop_map(|(term, vote)| {
                Record::HardState(HardState {
                    term: Term(term),
                    vote: vote.map(NodeId),
                })
            }),
            entry.prop_map(|(term, index, payload)| {
                Record::Entry(LogEntry {
                    position: Position::new(Term(term), Index(index)),
                    kind: (index % 3) as u8,
                    payload: Bytes::from(payload),
                })
            }),
            any::<u64>().prop_map(|commit| Record::Commit(Index(commit))),
            any::<(u64, u64)>()
                .prop_map(|(sequence, offset)| Record::Write(WriteMark { sequence, offset })),
        ]
    }

    #[test]
    fn a_length_above_the_limit_is_rejected() {
        let decoded = |len: usize| Record::decode(&(len as u64).to_le_bytes());
        assert_eq!(decoded(MAX_BODY), Err(RecordError::CutShort));
        let len = MAX_BODY + 1;
        assert_eq!(decoded(len), Err(RecordError::Length { len }));
    }

    #[test]
    #[should_panic = "could not be read back"]
    fn a_record_above_the_limit_is_never_written() {
        let entry = LogEntry {
            position: Position::new(Term(1), Index(1)),
            kind: 1,
            payload: vec![0; MAX_BODY].into(),
        };
        Record::Entry(entry).encode(&mut Vec::new());
    }

    proptest! {
        #[test]
        fn records_read_back_as_written(record in record()) {
            let mut bytes = Vec::new();
            record.encode(&mut bytes);
            prop_assert_eq!(Record::decode(&bytes), Ok((record, bytes.len())));
        }

        #[test]
        fn a_cut_or_changed_record_is_never_read(
            record in record(), cut in any::<prop::sample::Index>(), bit in 0u8..8,
        ) {
            let mut bytes = Vec::new();
            record.encode(&mut bytes);
            let place = cut.index(bytes.len());
            prop_assert_eq!(Record::decode(&bytes[..place]), Err(RecordError::CutShort));
            bytes[place] ^= 1 << bit;
            prop_assert!(Record::decode(&bytes).is_err());
        }

        /// A mark counts only in the place that it names, wherever its bytes got to.
        #[test]
        fn a_write_mark_counts_only_at_its_own_offset(
            before in prop::collection::vec(any::<u8>(), 0..64), sequence in any::<u64>(), off in 0u64..2,
        ) {
            let mut bytes = Vec::from(&before[..]);
            let offset = before.len() as u64 + off;
            Record::Write(WriteMark { sequence, offset }).encode(&mut bytes);
            let found = (off == 0).then_some(before.len());
            prop_assert_eq!(WriteMark::find(sequence, &bytes, 0), found);
            prop_assert_eq!(WriteMark::find(sequence ^ 1, &bytes, 0), None);
        }

        #[test]
        fn arbitrary_bytes_never_panic(bytes in prop::collection::vec(any::<u8>(), 0..64)) {
            let _ = Record::decode(&bytes);
        }
    }
}
