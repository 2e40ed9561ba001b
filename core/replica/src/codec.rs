//! Encodes consensus state as storage records and snapshots, and decodes it.

use crate::config::Config;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::BootstrapState;
use bytes::Bytes;
use flotilla_cache::{Cache, RestoreError, SnapshotReader, SnapshotWriter};
use flotilla_raft::{Entry, EntryId, Lineage, Membership, Nonce, Payload, Persist};
use flotilla_storage::{HardState, LogEntry, Record, SnapshotMark};
use flotilla_types::{ClusterId, Index, Position, Rope};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Turns what consensus wants stored into a record of the log. `mark` returns the file of the
/// snapshot that covers a position.
pub(crate) fn record(persist: Persist, mark: impl FnOnce(Position) -> SnapshotMark) -> Record {
    match persist {
        Persist::HardState { term, vote } => Record::HardState(HardState { term, vote }),
        Persist::Entry(entry) => entry_record(entry),
        Persist::Snapshot(covers) => Record::Snapshot(mark(covers)),
        Persist::Reset(covers) => Record::Reset(mark(covers)),
    }
}

pub(crate) fn entry_record(entry: Entry) -> Record {
    let (mut kind, mut payload) = encode_payload(entry.payload);
    if let Nonce::Drawn(nonce) = entry.nonce {
        kind |= kind::WITH_NONCE;
        payload = [&nonce[..], &payload].concat().into();
    }
    let position = entry.position;
    Record::Entry(LogEntry {
        position,
        kind,
        payload,
    })
}

/// The kinds of stored entries.
mod kind {
    pub(super) const NOOP: u8 = 0;
    pub(super) const COMMAND: u8 = 1;
    pub(super) const MEMBERSHIP: u8 = 2;
    /// A flag, from level 11 on: a nonce of eight bytes precedes the payload.
    pub(super) const WITH_NONCE: u8 = 0x80;
}

/// Returns the kind and the bytes with which a payload is stored.
fn encode_payload(payload: Payload) -> (u8, Bytes) {
    match payload {
        Payload::Noop => (kind::NOOP, Bytes::new()),
        Payload::Command(bytes) => (kind::COMMAND, bytes),
        Payload::Membership(membership) => (kind::MEMBERSHIP, encode(&membership)),
    }
}

fn encode(membership: &Membership) -> Bytes {
    let bytes = postcard::to_vec(membership);
    bytes
        .expect("a membership holds nothing that cannot be encoded")
        .into()
}

/// Decodes a stored entry. Returns `None` if this version does not know the kind.
#[must_use]
pub fn entry(mut stored: LogEntry) -> Option<Entry> {
    let mut nonce = Nonce::None;
    if stored.kind & kind::WITH_NONCE != 0 {
        let bytes = *stored.payload.first_chunk()?;
        stored.payload = stored.payload.slice(bytes.len()..);
        nonce = Nonce::Drawn(bytes);
    }

    let payload = match stored.kind & !kind::WITH_NONCE {
        kind::NOOP => Payload::Noop,
        kind::COMMAND => Payload::Command(stored.payload),
        kind::MEMBERSHIP => {
            Payload::Membership(Arc::new(postcard::from_bytes(&stored.payload).ok()?))
        }
        _ => return None,
    };
    let position = stored.position;
    Some(Entry {
        position,
        payload,
        nonce,
    })
}

/// What a snapshot contains besides the cache.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct SnapshotHead {
    /// The cluster that took the snapshot. The file's header names the cluster too, but a leader
    /// sends only the snapshot.
    pub(crate) cluster: ClusterId,
    pub(crate) digest: AppliedDigest,
    /// The members at the last entry that the snapshot covers.
    pub(crate) membership: Membership,
    /// The state of the founding, if that is applied. It is encoded after the other fields.
    #[serde(skip)]
    pub(crate) bootstrap_state: Option<Arc<BootstrapState>>,
    /// The latest entries that brought a nonce, from level 11 on. They are encoded last, if any.
    #[serde(skip)]
    pub(crate) nonces: Vec<EntryId>,
}

impl SnapshotHead {
    /// Selects the [`SnapshotHead::nonces`] of a snapshot up to `index`. Every server remembers
    /// these, so their snapshots are equal.
    pub(crate) fn nonces_of(lineage: &Lineage, index: Index) -> Vec<EntryId> {
        let starts = lineage.starts_up_to(index);
        let latest = &starts[starts.len().saturating_sub(Lineage::REMEMBERED)..];
        Vec::from_iter(
            latest
                .iter()
                .copied()
                .filter(|start| start.nonce.is_drawn()),
        )
    }

    /// Returns what the head says of the entries up to `covers`, the snapshot's last one.
    pub(crate) fn lineage(&self, covers: Position) -> Lineage {
        let without_nonce = |position| EntryId {
            position,
            nonce: Nonce::None,
        };

        // The marks of the earlier terms lead up to the nonces, unless some of those are dropped.
        let marked = self
            .bootstrap_state
            .iter()
            .flat_map(|state| state.terms.starts());
        let earlier = marked.filter(|_| self.nonces.len() < Lineage::REMEMBERED);
        let mut starts = Vec::from_iter(earlier.map(without_nonce));
        starts.extend(&self.nonces);
        if starts.is_empty() {
            starts.push(without_nonce(covers));
        }
        Lineage::of(covers, starts)
    }
}

/// Encodes a snapshot in pieces: the length of its head (u32, little-endian), the head, and the
/// cache.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotEncoder {
    /// The encoded head, until the first piece has taken it.
    head: Bytes,
    cache: SnapshotWriter,
}

impl SnapshotEncoder {
    pub(crate) fn new(head: &SnapshotHead, cache: &Cache) -> SnapshotEncoder {
        let head = match &head.bootstrap_state {
            None => postcard::to_vec(head),
            Some(state) if head.nonces.is_empty() => postcard::to_vec(&(head, state)),
            Some(state) => postcard::to_vec(&(head, state, &head.nonces)),
        };
        let head = head.expect("a head holds nothing that cannot be encoded");
        let len = u32::try_from(head.len()).expect("a membership has few servers");
        SnapshotEncoder {
            head: [&len.to_le_bytes()[..], &head].concat().into(),
            cache: SnapshotWriter::new(cache),
        }
    }

    /// Returns a piece of at most `max` bytes; the first may be longer. `None` after the last.
    pub(crate) fn next_piece(&mut self, max: usize) -> Option<Bytes> {
        let head = std::mem::take(&mut self.head);
        let more = self.cache.next_piece(max.saturating_sub(head.len()));
        match more {
            Some(more) if head.is_empty() => Some(more),
            Some(more) => Some([head, more].concat().into()),
            None => (!head.is_empty()).then_some(head),
        }
    }

    pub(crate) fn is_done(&self) -> bool {
        self.head.is_empty() && self.cache.is_done()
    }
}

/// Returns the head, and the offset of the cache. `None` if the snapshot is cut short or has
/// another format.
pub(crate) fn snapshot_head(data: &Rope) -> Option<(SnapshotHead, u64)> {
    let len = u32::from_le_bytes(*data.slice(0, 4).first_chunk()?);
    let end = 4 + u64::from(len);
    let bytes = data.slice(4, u64::from(len));
    let mut rest = &bytes[..];
    let mut head: SnapshotHead = take(&mut rest)?;
    if !rest.is_empty() {
        head.bootstrap_state = Some(take(&mut rest)?);
    }
    if !rest.is_empty() {
        head.nonces = take(&mut rest)?;
    }
    rest.is_empty().then_some((head, end))
}

/// Reads the cache of a snapshot piece by piece.
#[derive(Clone, Debug)]
pub(crate) struct CacheDecoder {
    reader: SnapshotReader,
    /// Up to where the snapshot was read.
    pub(crate) offset: u64,
}

impl CacheDecoder {
    /// Begins to read a cache that starts at the offset `start`.
    pub(crate) fn new(config: &Config, start: u64) -> CacheDecoder {
        CacheDecoder {
            reader: SnapshotReader::with_secret(config.cache.clone(), config.hash_secret),
            offset: start,
        }
    }

    /// Reads at most `max` more bytes.
    pub(crate) fn read(&mut self, data: &Rope, max: u64) -> Result<(), RestoreError> {
        let piece = data.slice(self.offset, max);
        self.offset += piece.len() as u64;
        self.reader.push(&piece)
    }

    /// Reads the rest.
    pub(crate) fn finish(mut self, data: &Rope) -> Result<Cache, RestoreError> {
        while self.offset < data.len() {
            self.read(data, WHOLE_READ)?;
        }
        self.reader.finish()
    }
}

/// How many bytes are copied at once when the rest of a snapshot is read in one go.
const WHOLE_READ: u64 = 1 << 20;

/// Decodes a value from the start of `bytes`, and moves past it.
pub(crate) fn take<T: DeserializeOwned>(bytes: &mut &[u8]) -> Option<T> {
    let (value, rest) = postcard::take_from_bytes(bytes).ok()?;
    *bytes = rest;
    Some(value)
}

#[cfg(test)]
mod tests {
    use super::{CacheDecoder, SnapshotEncoder, SnapshotHead, entry, record, snapshot_head};
    use crate::AppliedDigest;
    use bytes::Bytes;
    use flotilla_cache::{Cache, Command, StampedCommand};
    use flotilla_raft::{Entry, Membership, MembershipChange, Nonce, Payload, Persist};
    use flotilla_storage::Record;
    use flotilla_types::{ClusterId, Index, NodeId, Position, Rope, Term};
    use std::sync::Arc;

    fn membership() -> Membership {
        Membership {
            wanted: Some(MembershipChange {
                voters: vec![NodeId(1), NodeId(5)],
                learners: Vec::new(),
            }),
            ..Membership::of_voters(&[NodeId(1), NodeId(2), NodeId(4)])
        }
    }

    #[test]
    fn entries_read_back_as_written() {
        let payloads = [
            Payload::Noop,
            Payload::Command(Bytes::from_static(b"x")),
            Payload::Command(Bytes::new()),
            Payload::Membership(Arc::new(membership())),
        ];
        let nonces = [Nonce::None, Nonce::Drawn([7; 8])];
        for (payload, nonce) in payloads
            .iter()
            .flat_map(|it| nonces.map(|nonce| (it.clone(), nonce)))
        {
            let before = Entry {
                position: Position::new(Term(2), Index(7)),
                payload,
                nonce,
            };
            let no_file = |_| unreachable!("an entry has no file");
            let Record::Entry(mut stored) = record(Persist::Entry(before.clone()), no_file) else {
                panic!("an entry is written as an entry");
            };
            assert_eq!(entry(stored.clone()), Some(before));
            stored.kind = 9;
            assert_eq!(entry(stored), None);
        }
    }

    #[test]
    fn a_snapshot_reads_back_at_every_piece_size() {
        let config = flotilla_cache::Config::default();
        let mut cache = Cache::new(config.clone());
        cache.apply(
            Index(7),
            &StampedCommand::without_stamp(Command::OpenSession),
        );
        let head = SnapshotHead {
            bootstrap_state: None,
            nonces: Vec::new(),
            cluster: ClusterId(3),
            digest: AppliedDigest {
                entries: 9,
                effects: 1 << 40,
            },
            membership: membership(),
        };

        let rope = |max| {
            let mut encoder = SnapshotEncoder::new(&head, &cache);
            let mut rope = Rope::default();
            while let Some(piece) = encoder.next_piece(max) {
                rope.push(piece);
            }
            assert!(encoder.is_done());
            rope
        };

        let whole = rope(1 << 20);
        assert_eq!(whole.pieces().count(), 1);

        for max in [1, 3, 30, 64] {
            let pieces = rope(max);
            assert_eq!(pieces, whole);
            let (read, start) = snapshot_head(&pieces).expect("it was just written");
            assert_eq!(read, head);
            let config = crate::Config {
                cache: config.clone(),
                ..crate::Config::default()
            };
            let mut decoder = CacheDecoder::new(&config, start);
            decoder.read(&pieces, 7).expect("it was just written");
            assert_eq!(decoder.finish(&pieces).as_ref(), Ok(&cache));
        }

        assert_eq!(snapshot_head(&Rope::from(whole.slice(0, 12))), None);
        assert_eq!(snapshot_head(&Rope::default()), None);
    }
}
