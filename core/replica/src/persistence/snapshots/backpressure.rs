//! Writers are slowed when snapshots fall behind, so that disk and memory stay within bounds.
//!
//! While a server writes a snapshot, its log can't shrink, and values that the snapshot has can't
//! be freed. So both may grow only in step with the snapshot's progress. A leader holds back
//! requests, and a follower the writes to its log: then its acknowledgements wait, and the leader
//! stops sending.

use super::Snapshots;
use crate::io::origin::{MAX_HELD, MAX_HELD_BYTES, RequestOrigin, command_size};
use crate::io::{Busy, Effects};
use crate::shared::Shared;
use flotilla_cache::{Cache, Command};
use flotilla_raft::{Message, Role};
use flotilla_types::List;
use serde::{Deserialize, Serialize};

/// The most bytes that an entry needs in a segment besides its payload.
pub(super) const RECORD_BYTES: u64 = 48;

/// About how many bytes a key needs in a snapshot besides its name and value.
const ROW_BYTES: u64 = 20;

/// How many bytes may be written during a snapshot besides a share of `maxmemory`.
const MEMORY_ALLOWED: u64 = 32 << 20;

/// A start repeats the [work](flotilla_cache::MAX_WORK) since the last snapshot, so this much
/// causes the next one.
const SNAPSHOT_WORK: u64 = 300_000_000;
/// The work that is added to that limit for each byte of the cache. So snapshots take a small share
/// of the time, however large they are.
const WORK_PER_BYTE: u64 = 4;

/// `snapshot.entries` counts for each so many bytes of the cache.
const BYTES_PER_THRESHOLD: u64 = 64 << 20;

/// A write is small if so many of them fit into an append of the usual size.
const SMALL_PER_APPEND: u64 = 32;

/// The writes that a leader holds back, and what their pace is measured against.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Backpressure {
    /// The expected size of the newest snapshot.
    snapshot_bytes: u64,
    /// [`Cache::memory_written`] when it began.
    written_before: u64,
    held: List<(RequestOrigin, Command)>,
    held_bytes: u64,
}

impl Backpressure {
    pub(super) fn begin_snapshot(&mut self, cache: &Cache) {
        self.snapshot_bytes = snapshot_bytes(cache);
        self.written_before = cache.memory_written();
    }

    /// Returns how much of a budget may be used when `done` bytes of the snapshot are written. An
    /// eighth of `budget` is allowed at once, and the rest as `done` approaches the snapshot's
    /// size.
    fn allowed(&self, budget: u64, done: u64) -> u64 {
        let total = u128::from(self.snapshot_bytes.max(1));
        let rest = u128::from(budget - budget / 8) * u128::from(done).min(total) / total;
        budget / 8 + rest as u64
    }
}

/// Estimates the size of a snapshot of this cache.
fn snapshot_bytes(cache: &Cache) -> u64 {
    cache.bytes() + ROW_BYTES * cache.len() as u64
}

/// Returns after how many bytes of entries the next snapshot begins. Large ones are rarer, or the
/// disk would write little else.
pub(super) fn snapshot_interval(shared: &Shared) -> u64 {
    let snapshots = shared.log_queue.wal().snapshots();
    let largest = snapshots.map(|mark| mark.len).max();
    // `log_allowance` is 9/8 of this, so 4/9 lets the log grow by half of the largest snapshot.
    shared.config.snapshot.log_bytes + largest.unwrap_or(0) / 9 * 4
}

/// Returns after how many entries the next snapshot begins.
pub(super) fn entries_interval(shared: &Shared) -> u64 {
    let times = snapshot_bytes(&shared.cache) / BYTES_PER_THRESHOLD;
    shared.config.snapshot.entries * times.max(1)
}

/// Returns after how much work of commands the next snapshot begins.
pub(super) fn work_interval(shared: &Shared) -> u64 {
    SNAPSHOT_WORK + WORK_PER_BYTE * snapshot_bytes(&shared.cache)
}

/// See [`Replica::log_allowance`](crate::Replica::log_allowance).
pub(crate) fn log_allowance(shared: &Shared) -> u64 {
    snapshot_interval(shared) / 8 * 9
}

impl Snapshots {
    pub(crate) fn held_writes(&self) -> u64 {
        self.backpressure.held.len() as u64
    }

    /// Returns a number that changes as the snapshot that holds back writes advances. Returns
    /// `None` if no write is held back.
    pub(crate) fn held_writes_progress(&self) -> Option<u64> {
        (self.held_writes() > 0).then(|| self.write_in_progress().unwrap_or(0))
    }

    /// Tells whether writes have outrun the snapshot in progress, or the applying of entries.
    /// Neither needs another server, so this never stays true.
    fn is_behind(&self, shared: &Shared) -> bool {
        let logged = || shared.log_queue.wal().bytes_after(self.taken_at);
        let Some(done) = self.queue.own_progress() else {
            let raft = &shared.config.raft;
            let in_memory = raft.memory_bytes + raft.uncommitted_bytes;
            return shared.has_more_to_apply
                && (shared.raft.log().bytes() > in_memory || logged() > log_allowance(shared));
        };

        let backpressure = &self.backpressure;
        let maxmemory = shared.cache.config().maxmemory;
        let written = shared
            .cache
            .memory_written()
            .saturating_sub(backpressure.written_before);
        logged() > backpressure.allowed(log_allowance(shared), done)
            || self.applied_work > backpressure.allowed(work_interval(shared), done)
            || (maxmemory > 0
                && written > backpressure.allowed(MEMORY_ALLOWED + maxmemory / 4, done))
    }

    /// Whether a leader proposes nothing for its clients now. Its followers can commit without its
    /// own disk, so that must not fall behind either.
    pub(crate) fn holds_back_writes(&self, shared: &Shared) -> bool {
        shared.log_queue.queued_bytes() > shared.config.raft.uncommitted_bytes
            || self.is_behind(shared)
    }

    /// Whether consensus would refuse this large command as too much. If so, the leader queues it.
    /// After a refusal, its client would resend it again and again, while small commands took all
    /// room that became free.
    fn must_wait_for_room(shared: &Shared, command: &Command) -> bool {
        let config = &shared.config.raft;
        let bytes = command_size(command);
        let Role::Leader(leader) = shared.raft.role() else {
            return false;
        };
        bytes > shared.raft.usual_append_bytes()
            && leader.uncommitted_bytes > 0
            && leader.uncommitted_bytes + bytes > config.uncommitted_bytes
    }

    /// Whether a follower begins no write to its log now.
    pub(crate) fn delays_log(&self, shared: &Shared) -> bool {
        let is_answer =
            |(_, _, message): &(_, _, Message)| matches!(message, Message::AppendResponse(_));
        shared.leads_in().is_none()
            && shared.shutdown.is_none()
            && self.is_behind(shared)
            && shared.log_queue.has_only_entries()
            && shared.raft.waiting_messages().all(is_answer)
    }

    /// Returns the command, unless it must wait.
    pub(crate) fn admit(
        &mut self,
        shared: &Shared,
        origin: RequestOrigin,
        command: Command,
        out: &mut Effects,
    ) -> Option<Command> {
        let waits = self.held_writes() > 0
            || self.holds_back_writes(shared)
            || Self::must_wait_for_room(shared, &command);
        if !waits || shared.leads_in().is_none() || !matches!(command, Command::Apply(_)) {
            return Some(command);
        }

        let bytes = self.backpressure.held_bytes;
        let limit = MAX_HELD_BYTES;
        if bytes >= limit || self.backpressure.held.len() >= MAX_HELD {
            shared.answer_busy(origin, Busy::Uncommitted { bytes, limit }, out);
        } else {
            self.backpressure.held_bytes += command_size(&command);
            self.backpressure.held.push_back((origin, command));
        }
        None
    }

    /// Takes the next command that may continue. `room` is how many bytes the step may still
    /// release.
    pub(crate) fn release(
        &mut self,
        shared: &Shared,
        room: &mut u64,
    ) -> Option<(RequestOrigin, Command)> {
        if *room == 0 {
            return None;
        }

        let index = self.next_to_release(shared)?;
        let held = &mut self.backpressure.held;
        let overtaken = Vec::from_iter((0..index).filter_map(|_| held.pop_front()));
        let (origin, command) = held.pop_front()?;
        for large in overtaken.into_iter().rev() {
            held.push_front(large);
        }

        self.backpressure.held_bytes -= command_size(&command);
        *room = room.saturating_sub(command_size(&command));
        assert!(
            self.held_writes() > 0 || self.backpressure.held_bytes == 0,
            "no bytes are held without a write"
        );
        Some((origin, command))
    }

    /// Tells whether a command that was held back may continue.
    pub(crate) fn may_release(&self, shared: &Shared) -> bool {
        self.next_to_release(shared).is_some()
    }

    /// Returns the place in the queue of the next command that may continue. Small commands may
    /// overtake a large one, as long as they can't starve it.
    fn next_to_release(&self, shared: &Shared) -> Option<usize> {
        let (_, oldest) = self.backpressure.held.front()?;
        if shared.shutdown.is_some() {
            return Some(0);
        }
        let Role::Leader(leader) = shared.raft.role() else {
            return Some(0);
        };
        if self.holds_back_writes(shared) {
            return None;
        }

        let config = &shared.config.raft;
        let append_bytes = shared.raft.usual_append_bytes();
        let small = append_bytes / SMALL_PER_APPEND;
        let oldest_fits = !Self::must_wait_for_room(shared, oldest);
        let room = config
            .uncommitted_bytes
            .saturating_sub(leader.uncommitted_bytes);
        // While much is uncommitted, the oldest command waits anyway. Otherwise reserve its room.
        let waits_for_large = leader.uncommitted_bytes > 2 * append_bytes;
        let reserved = if waits_for_large {
            0
        } else {
            command_size(oldest)
        };
        let may_overtake = small + reserved < room;

        let mut sizes = self
            .backpressure
            .held
            .iter()
            .map(|(_, command)| command_size(command));
        if may_overtake && let Some(first_small) = sizes.position(|bytes| bytes <= small) {
            return Some(first_small);
        }
        oldest_fits.then_some(0)
    }
}
