//! Takes, stores and installs snapshots of the cache, and slows writers when they fall behind.
//!
//! This module doesn't know what other parts keep about the cache, and proposes no entry itself.
//! Start with [`Snapshots::take_if_due`]. `queue.rs` writes the files, `restoration.rs` reads them,
//! and `receiving.rs` handles those of a leader. `backpressure.rs` has the limits, and `corrupt.rs`
//! replaces a snapshot that followers can't use.

mod backpressure;
mod corrupt;
mod queue;
mod receiving;
mod restoration;

pub(crate) use backpressure::{Backpressure, log_allowance};
pub(crate) use corrupt::Refusals;
pub(crate) use queue::SnapshotQueue;
pub use restoration::cache_in_snapshot;
pub(crate) use restoration::{RestoredSnapshot, RestoredState, read_head, restore, restore_file};

use crate::codec::{SnapshotEncoder, SnapshotHead};
use crate::io::event::{BugEffect, Event, SnapshotReason};
use crate::io::{Discarded, Effects, ReadError};
use crate::shared::Shared;
use backpressure::{RECORD_BYTES, entries_interval, snapshot_interval, work_interval};
use flotilla_cache::Cache;
use flotilla_raft::{Entry, Membership};
use flotilla_storage::{Identity, SnapshotMark};
use flotilla_types::{Index, InjectedBug, Instant, Position};
use queue::SnapshotJob;
use std::borrow::Cow;
use std::sync::Arc;

#[derive(Clone, Debug, Default, serde::Serialize, serde::Deserialize)]
pub(crate) struct Snapshots {
    /// The last entry in this server's newest snapshot.
    taken_at: Index,
    /// Payload bytes of the entries since then.
    applied_bytes: u64,
    /// Their work.
    applied_work: u64,
    queue: SnapshotQueue,
    /// Durable snapshot files that the log does not name yet, oldest first.
    unnamed: Vec<SnapshotMark>,
    backpressure: Backpressure,
    refusals: Refusals,
    /// The content of a leader's snapshot, until consensus installs it.
    #[serde(skip)]
    received_state: Option<Box<RestoredState>>,
    /// Whether that snapshot's history was too far from this server's to be compared.
    is_received_uncompared: bool,
}

impl Snapshots {
    /// Begins with the snapshot that the server has started from. `awaits_repairs` holds all files
    /// back until [`Snapshots::on_log_durable`].
    pub(crate) fn new(shared: &Shared, awaits_repairs: bool) -> Snapshots {
        let mut queue = SnapshotQueue::new(awaits_repairs, shared.member.snapshots_in_files);
        queue.sync_bytes = shared.config.snapshot.sync_bytes;
        Snapshots {
            taken_at: shared.applied.index,
            queue,
            ..Snapshots::default()
        }
    }

    /// Counts the bytes of an entry that is about to be applied, toward the next snapshot.
    pub(crate) fn count_entry(&mut self, shared: &Shared, entry: &Entry) {
        self.applied_bytes += entry.payload.len();
        if shared.bootstrap_state.is_some() {
            self.applied_bytes += RECORD_BYTES;
        }
    }

    pub(crate) fn count_work(&mut self, work: u64) {
        self.applied_work += work;
    }

    /// Takes a snapshot if enough was applied since the last one. A follower that catches up delays
    /// the leader's next snapshot, but not beyond the limits in bytes and work.
    pub(crate) fn take_if_due(&mut self, shared: &mut Shared, out: &mut Effects) {
        let entries = shared.applied.index.since(self.taken_at);
        let threshold = entries_interval(shared);
        let limit = snapshot_interval(shared);
        let bytes = self.applied_bytes;

        let why = if bytes >= limit {
            SnapshotReason::LogBytes { bytes, limit }
        } else if shared
            .bootstrap_state
            .as_ref()
            .is_some_and(|state| state.entry.index > self.taken_at.max(Index(1)))
        {
            // The founding has followed other entries since the last snapshot, and those must not
            // be applied again.
            SnapshotReason::LevelRaised
        } else if self.applied_work >= work_interval(shared) {
            // `SnapshotReason` has no variant for work, so report the entries so far as the
            // threshold.
            let threshold = entries;
            SnapshotReason::Threshold { entries, threshold }
        } else if entries >= threshold && !shared.raft.is_follower_in_need(shared.applied.index) {
            SnapshotReason::Threshold { entries, threshold }
        } else {
            return;
        };

        self.take(shared, why, out);
    }

    /// Replaces entries that the disk has lost by a snapshot. If none covers them, this takes two
    /// calls: the leader repeats the read with each heartbeat.
    pub(crate) fn on_read_failed(
        &mut self,
        shared: &mut Shared,
        now: Instant,
        failed: ReadError,
        out: &mut Effects,
    ) {
        let first = failed.first;
        if first < shared.raft.log().first() || self.queue.is_busy() {
            return;
        }

        out.events.push(Event::EntriesUnreadable(failed));
        if first <= self.taken_at {
            shared.raft.drop_trailing_entries(now, &mut shared.output);
        } else {
            self.take(shared, SnapshotReason::EntriesUnreadable, out);
        }
    }

    /// Begins to write a snapshot. Consensus drops old entries once it is durable.
    pub(crate) fn take(&mut self, shared: &mut Shared, why: SnapshotReason, out: &mut Effects) {
        // Only the injected bug `AnswersBeforeCommit` applies entries before they are committed.
        let is_uncommitted = shared.applied.index > shared.raft.commit();
        if shared.applied.index <= self.taken_at || self.queue.is_busy() || is_uncommitted {
            return;
        }
        // Old snapshots are removed only once the log has stored the record of a newer one. A
        // leader with a slow log still applies entries, so it must wait, or the files would pile
        // up.
        if shared.log_queue.has_too_many_snapshots() {
            return;
        }

        self.taken_at = shared.applied.index;
        self.applied_bytes = 0;
        self.applied_work = 0;
        let job = self.begin_job(shared, why, out);
        self.queue
            .submit(job, shared.config.snapshot.piece_bytes, out);
    }

    /// Reports a snapshot of the present state, and returns the job that writes it.
    fn begin_job(
        &mut self,
        shared: &mut Shared,
        why: SnapshotReason,
        out: &mut Effects,
    ) -> SnapshotJob {
        shared.cache.expect_copies();
        self.backpressure.begin_snapshot(&shared.cache);

        let covers = shared.applied;
        let membership = Arc::clone(shared.raft.membership_at(covers.index));
        let head = SnapshotHead {
            cluster: shared.member.cluster,
            digest: shared.digest,
            membership: Membership::clone(&membership),
            bootstrap_state: shared.bootstrap_state.clone(),
            nonces: SnapshotHead::nonces_of(shared.raft.log().lineage(), covers.index),
        };

        let bytes = shared.cache.bytes();
        out.events.push(Event::SnapshotTaken { covers, bytes, why });
        let bug = InjectedBug::SnapshotWithoutSessions;
        if shared.has_bug(bug) && shared.cache.session_count() > 0 {
            let effect = BugEffect::SessionsLeftOut { covers };
            out.events.push(Event::InjectedBug { bug, effect });
        }

        let encoder = SnapshotEncoder::new(&head, &cache_for_snapshot(shared));
        SnapshotJob::own(identity(shared), covers, membership, encoder)
    }

    /// Continues with the next piece. Tells consensus once the whole file is durable.
    pub(crate) fn on_written(
        &mut self,
        shared: &mut Shared,
        now: Instant,
        number: u64,
        out: &mut Effects,
    ) {
        let max = shared.config.snapshot.piece_bytes;
        let Some(mut saved) = self.queue.durable(number, max, out) else {
            return;
        };

        if self.queue.in_files {
            let bytes = saved.snapshot.data.forget();
            out.discarded.push(Discarded::new(bytes));
        }
        out.discarded.extend(saved.encoded);

        // The log and consensus already name a file that was only written again.
        if saved.is_rewritten {
            self.refusals = Refusals::default();
            return;
        }

        self.unnamed.push(saved.mark);
        match saved.restored {
            None => shared
                .raft
                .on_snapshot_taken(saved.snapshot, &mut shared.output),
            Some(state) => self.on_received_durable(shared, now, saved.snapshot, state, out),
        }
    }

    /// Returns the file of the snapshot that consensus uses now. Files that it skipped stay
    /// unnamed, and recovery quarantines them.
    pub(crate) fn take_mark(&mut self, covers: Position) -> SnapshotMark {
        while !self.unnamed.is_empty() {
            let mark = self.unnamed.remove(0);
            if mark.position == covers {
                return mark;
            }
        }
        panic!("consensus names the snapshot that covers {covers} only once its file is durable");
    }

    /// Lets snapshot files be written: the log's first write had the repairs of recovery.
    pub(crate) fn on_log_durable(&mut self, shared: &Shared, out: &mut Effects) {
        self.queue.release(shared.config.snapshot.piece_bytes, out);
    }

    pub(crate) fn is_writing(&self) -> bool {
        self.queue.is_busy()
    }

    /// Returns the number of the write in progress.
    pub(crate) fn write_in_progress(&self) -> Option<u64> {
        self.queue.in_progress()
    }

    /// Counts the files that are not durable.
    pub(crate) fn pending(&self) -> u64 {
        self.queue.pending()
    }

    /// Whether no snapshot is on its way to the disk or into the cache. Only then
    /// a checkpoint has all of this state.
    pub(crate) fn is_idle(&self) -> bool {
        self.queue.has_no_snapshot() && self.received_state.is_none()
    }
}

fn identity(shared: &Shared) -> Identity {
    Identity {
        cluster: shared.member.cluster,
        node: shared.member.node,
        incarnation: shared.raft.incarnation(),
    }
}

/// Returns the cache as the snapshot will contain it. Only an injected bug changes it.
fn cache_for_snapshot(shared: &Shared) -> Cow<'_, Cache> {
    if !shared.has_bug(InjectedBug::SnapshotWithoutSessions) {
        return Cow::Borrowed(&shared.cache);
    }
    let mut cache = shared.cache.clone();
    cache.forget_sessions();
    Cow::Owned(cache)
}

#[cfg(test)]
mod tests;
