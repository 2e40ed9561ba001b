//! A *checkpoint* lets a recording begin while a server runs. It has the whole state of a running
//! replica, in three parts:
//!
//! 1. The [`Head`]: term, role and log. Every later release reads it.
//! 2. The [`Internals`](crate::server::checkpoint::Internals), behind their length: progress,
//!    timers, random generator, and all that waits. Only the release that wrote them reads them.
//! 3. The snapshot of the cache.

use super::{Role, decode, encode, legacy};
use crate::Replica;
use crate::codec::take;
use crate::config::Setup;
use crate::server::state::ServerState;
use bytes::Bytes;
use flotilla_cache::{Cache, SnapshotWriter};
use flotilla_raft::{Entry, Log, Membership};
use flotilla_types::{Index, NodeId, Position, Term};
use serde::{Deserialize, Serialize};
use std::iter;
use std::sync::Arc;

/// The bytes before the head. A checkpoint in the [`legacy`] layout begins with its server's
/// number, which is never 0.
const FORMAT: &[u8] = &[0, 1];

/// The size of a piece, small enough to stay in the processor's cache until it is copied.
const PIECE_BYTES: usize = 32 << 10;

/// The part of a checkpoint that every later release reads. It is a stored format.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Head {
    pub term: Term,
    pub role: Role,
    pub leader: Option<NodeId>,
    pub membership: Arc<Membership>,
    pub commit: Index,
    pub applied: Position,
    /// The log's base, and the first entry of each further term.
    pub terms: Vec<Position>,
    /// The last entry that was only on the disk. `entries` follow it.
    pub disk_only: Index,
    pub entries: Vec<Entry>,
}

/// A checkpoint of any release, split into its parts.
pub(super) struct Checkpoint<'a> {
    pub head: Head,
    /// The encoded [`Internals`](crate::server::checkpoint::Internals). Empty in the legacy layout.
    pub internals: &'a [u8],
    pub cache: &'a [u8],
}

impl Checkpoint<'_> {
    /// Returns `None` if the bytes are corrupt.
    pub fn read(bytes: &[u8]) -> Option<Checkpoint<'_>> {
        let Some(mut rest) = bytes.strip_prefix(FORMAT) else {
            return legacy::checkpoint(bytes);
        };
        let head = take(&mut rest)?;
        let len = take(&mut rest)?;
        let (internals, cache) = rest.split_at_checked(len)?;
        Some(Checkpoint {
            head,
            internals,
            cache,
        })
    }
}

impl Head {
    fn of(state: &ServerState<'_>) -> Head {
        let log = state.log;
        let entries = log.range(log.disk_only(), log.last().index);
        Head {
            term: state.term,
            role: state.role,
            leader: state.leader,
            membership: Arc::clone(state.membership),
            commit: state.commit,
            applied: state.applied,
            terms: log.terms(),
            disk_only: log.disk_only(),
            entries: entries.cloned().collect(),
        }
    }

    /// Returns the log, or `None` if its parts contradict each other.
    pub fn log(&self) -> Option<Log> {
        Log::from_parts(&self.terms, self.disk_only, &self.entries)
    }
}

/// The bytes of [`encode_checkpoint`], for a host that keeps no whole copy of them.
#[must_use]
pub fn checkpoint_pieces(replica: &Replica) -> Option<impl Iterator<Item = Bytes> + use<>> {
    if !replica.has_checkpoint() {
        return None;
    }

    let mut internals = Vec::new();
    encode(&replica.internals(), &mut internals);
    let mut head = FORMAT.to_vec();
    encode(&(Head::of(&replica.state()), internals.len()), &mut head);

    let mut writer = SnapshotWriter::new(replica.cache());
    let cache = iter::from_fn(move || writer.next_piece(PIECE_BYTES));
    Some([head, internals].map(Bytes::from).into_iter().chain(cache))
}

/// Encodes the whole state. Returns `None` unless [`Replica::has_checkpoint`]. It takes as long
/// as a snapshot, so encode a clone in another thread.
#[must_use]
pub fn encode_checkpoint(replica: &Replica) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    checkpoint_pieces(replica)?.for_each(|piece| bytes.extend_from_slice(&piece));
    Some(bytes)
}

/// Decodes a checkpoint that this release has written. Returns `None` if it is corrupt.
pub(crate) fn decode_checkpoint(setup: Setup, bytes: &[u8]) -> Option<Replica> {
    let Checkpoint {
        head,
        internals,
        cache,
    } = Checkpoint::read(bytes)?;
    let cache = Cache::restore(setup.config.cache.clone(), cache).ok()?;
    Replica::from_internals(setup, decode(internals)?, head.log()?, cache, head.applied)
}

#[cfg(test)]
mod tests {
    use crate::testing::bench::TestBench;
    use crate::{Event, Input};
    use flotilla_types::Duration;

    #[test]
    fn a_checkpoint_has_the_windows_the_short_timers_and_the_age_of_a_write() {
        let mut bench = TestBench::new(3, |_| {});
        bench.wait(Duration::secs(1));
        bench.stalled_log = Some(Vec::new());
        bench.write(1);
        bench.wait(Duration::millis(1_500));
        bench.now = bench.now + Duration::millis(100);
        bench.step(Input::Deadline);

        let raft = bench.replica.raft().clone();
        let deadline = bench.replica.deadline();
        bench.replica = bench.through_checkpoint().expect("it writes no snapshot");
        assert_eq!(bench.replica.deadline(), deadline);
        assert_eq!(bench.replica.raft(), &raft);
        let makes_way = |event: &Event| matches!(event, Event::MakesWay { .. });
        bench.wait(Duration::millis(1_800));
        assert!(bench.output.events.iter().any(makes_way));
    }
}
