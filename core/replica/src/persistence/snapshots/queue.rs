//! Writes snapshot files.
//!
//! They are large, and no vote or acknowledgement waits for them, so they have a queue of their
//! own. The server encodes and writes the next piece only once the one before is written, so a step
//! copies at most one piece of the state. A snapshot counts once its file is durable and the log
//! names it.

use super::restoration::{Restoration, RestoredState, restore_failed};
use crate::codec::SnapshotEncoder;
use crate::io::error::StartError;
use crate::io::{Discarded, DiskQueue, Effects, Write, WriteId};
use bytes::Bytes;
use flotilla_raft::{Membership, Snapshot};
use flotilla_storage::{DiskOp, Identity, SnapshotFileWriter, SnapshotMark};
use flotilla_types::{Position, Rope};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// Writes one file at a time. A newer snapshot replaces a waiting one.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct SnapshotQueue {
    /// The write in progress, with its number.
    #[serde(skip)]
    inflight: Option<(u64, Writing)>,
    #[serde(skip)]
    waiting: Option<SnapshotJob>,
    /// A leader's snapshot whose next piece has not arrived.
    #[serde(skip)]
    paused: Option<SnapshotJob>,
    /// The number of writes so far.
    written: u64,
    /// Set until the repairs of recovery are durable: they may rename a file that this queue would
    /// write.
    held: bool,
    /// See [`Member::snapshots_in_files`](crate::Member::snapshots_in_files).
    pub(super) in_files: bool,
    /// See [`SnapshotConfig::sync_bytes`](crate::SnapshotConfig::sync_bytes).
    pub(super) sync_bytes: u64,
}

/// What the write in progress contains.
#[derive(Clone, Debug)]
enum Writing {
    Pieces(SnapshotJob),
    /// The last piece of a file.
    Last(SavedSnapshot),
    /// A piece of a file that is no longer needed.
    Abandoned(SnapshotFileWriter),
    /// The removal of a file whose content turned out to be unusable.
    Removal,
}

/// A snapshot that is being written.
#[derive(Clone, Debug)]
pub(super) struct SnapshotJob {
    file: SnapshotFileWriter,
    /// Operations to execute before the next piece.
    before: Vec<DiskOp>,
    unsynced: u64,
    snapshot: Snapshot,
    source: Source,
    /// The checksum of the snapshot whose file this job replaces.
    rewrites: Option<u32>,
}

/// The origin of the pieces. Boxes keep a replica small: the playground has a copy for each
/// checkpoint.
#[derive(Clone, Debug)]
enum Source {
    /// This server's cache at the time of the snapshot. Encoded pieces are added to the snapshot.
    Own(Box<SnapshotEncoder>),
    /// A snapshot from a leader, written up to `offset`. The server reads it in pieces of the same
    /// size, one ahead, and installs it at the end.
    Leader {
        offset: u64,
        restoration: Box<Restoration>,
        /// The checksum of the whole, while more of it is on its way.
        arriving: Option<u32>,
    },
}

/// A snapshot whose file is durable.
#[derive(Clone, Debug)]
pub(super) struct SavedSnapshot {
    pub(super) mark: SnapshotMark,
    pub(super) snapshot: Snapshot,
    /// The content of a leader's snapshot; `None` for this server's own.
    pub(super) restored: Option<Box<RestoredState>>,
    /// The state that was encoded, which shares less and less with the present one.
    pub(super) encoded: Option<Discarded>,
    /// Whether it has replaced a corrupt file of the same snapshot.
    pub(super) is_rewritten: bool,
}

impl SnapshotJob {
    /// Makes the job for a snapshot of this server's cache.
    pub(super) fn own(
        identity: Identity,
        covers: Position,
        membership: Arc<Membership>,
        encoder: SnapshotEncoder,
    ) -> SnapshotJob {
        let snapshot = Snapshot::new(covers, membership, Rope::default());
        SnapshotJob::new(identity, snapshot, Source::Own(Box::new(encoder)))
    }

    /// Makes the job for a leader's snapshot, of which `data` has arrived. `arriving` is the
    /// checksum of the whole if more is to come.
    pub(super) fn received(
        identity: Identity,
        data: Rope,
        restoration: Restoration,
        arriving: Option<u32>,
    ) -> SnapshotJob {
        let membership = Arc::clone(&restoration.membership);
        let snapshot = Snapshot::new(restoration.covers, membership, data)
            .with_lineage(restoration.lineage.clone());
        let source = Source::Leader {
            offset: 0,
            restoration: Box::new(restoration),
            arriving,
        };
        SnapshotJob::new(identity, snapshot, source)
    }

    fn new(identity: Identity, snapshot: Snapshot, source: Source) -> SnapshotJob {
        let (file, begins) = SnapshotFileWriter::begin(identity, snapshot.covers);
        SnapshotJob {
            file,
            before: vec![begins],
            unsynced: 0,
            snapshot,
            source,
            rewrites: None,
        }
    }

    /// Lets the job replace the file of the same snapshot. The log records that snapshot's
    /// `checksum`, so the job is abandoned if its bytes turn out to differ.
    pub(super) fn rewriting(mut self, checksum: u32) -> SnapshotJob {
        self.rewrites = Some(checksum);
        self
    }

    /// Writes the next piece. After the last one, completes the file.
    fn advance(mut self, max: u64, sync_bytes: u64) -> Result<(Vec<DiskOp>, Writing), StartError> {
        let mut ops = std::mem::take(&mut self.before);
        let (piece, done) = self.next_piece(max);
        self.unsynced += piece.len() as u64;
        ops.push(self.file.append(piece));

        if !done {
            if self.unsynced >= sync_bytes {
                self.unsynced = 0;
                ops.push(self.file.sync());
            }
            if let Source::Leader { restoration, .. } = &mut self.source {
                restoration.read(&self.snapshot.data, max)?;
            }
            return Ok((ops, Writing::Pieces(self)));
        }

        let checksum = self.snapshot.data.checksum();
        if self.rewrites.is_some_and(|recorded| recorded != checksum) {
            return Ok((vec![self.file.abandon()], Writing::Removal));
        }

        let (mark, finishes) = self.file.finish();
        ops.extend(finishes);
        let snapshot = self.snapshot;
        let (restored, encoded) = match self.source {
            Source::Own(encoder) => (None, Some(Discarded::new(encoder))),
            Source::Leader { restoration, .. } => {
                (Some(Box::new(restoration.finish(&snapshot.data)?)), None)
            }
        };
        let saved = SavedSnapshot {
            mark,
            snapshot,
            restored,
            encoded,
            is_rewritten: self.rewrites.is_some(),
        };
        Ok((ops, Writing::Last(saved)))
    }

    /// Returns the next piece, and whether it is the last.
    fn next_piece(&mut self, max: u64) -> (Bytes, bool) {
        let data = &mut self.snapshot.data;
        match &mut self.source {
            Source::Own(encoder) => {
                let piece = encoder.next_piece(max as usize).unwrap_or_default();
                data.push(piece.clone());
                (piece, encoder.is_done())
            }
            Source::Leader {
                offset, arriving, ..
            } => {
                let piece = data.slice(*offset, max);
                *offset += piece.len() as u64;
                (piece, *offset == data.len() && arriving.is_none())
            }
        }
    }

    /// Adds what has arrived of a leader's snapshot.
    pub(super) fn add(&mut self, more: &Rope, is_complete: bool) {
        more.pieces()
            .for_each(|piece| self.snapshot.data.push(piece.clone()));
        if let Source::Leader { arriving, .. } = &mut self.source
            && is_complete
        {
            *arriving = None;
        }
    }

    /// While more of a leader's snapshot is on its way: what it covers, and its checksum.
    fn arriving(&self) -> Option<(Position, u32)> {
        match &self.source {
            Source::Leader { arriving, .. } => Some((self.snapshot.covers, (*arriving)?)),
            Source::Own(_) => None,
        }
    }

    /// Returns how many bytes of a leader's snapshot have arrived and are not written yet.
    fn unwritten(&self) -> u64 {
        match &self.source {
            Source::Leader { offset, .. } => self.snapshot.data.len() - offset,
            Source::Own(_) => 0,
        }
    }

    /// Drops the bytes that are written, and read if they came from a leader.
    fn forget_written(&mut self) {
        let done = match &self.source {
            Source::Own(_) => self.snapshot.data.len(),
            Source::Leader {
                offset,
                restoration,
                ..
            } => restoration.cache.offset.min(*offset),
        };
        self.snapshot.data.forget_to(done);
    }

    /// The last entry covered, if this server took the snapshot itself.
    fn own_covers(&self) -> Option<Position> {
        matches!(self.source, Source::Own(_)).then_some(self.snapshot.covers)
    }
}

impl SnapshotQueue {
    pub(super) fn new(held: bool, in_files: bool) -> SnapshotQueue {
        SnapshotQueue {
            held,
            in_files,
            ..SnapshotQueue::default()
        }
    }

    /// Lets the queue begin to write, because the repairs of recovery are durable.
    pub(super) fn release(&mut self, max: u64, out: &mut Effects) {
        self.held = false;
        if self.inflight.is_none()
            && let Some(next) = self.waiting.take()
        {
            self.advance(next, max, out);
        }
    }

    pub(super) fn is_busy(&self) -> bool {
        self.pending() > 0
    }

    /// Tells whether the queue is empty. Only then can a checkpoint store it.
    pub(super) fn has_no_snapshot(&self) -> bool {
        self.inflight.is_none() && self.waiting.is_none() && self.paused.is_none()
    }

    /// How many bytes of this server's own snapshot are encoded, until it is durable. `u64::MAX`
    /// for all.
    pub(super) fn own_progress(&self) -> Option<u64> {
        let inflight = match &self.inflight {
            Some((_, Writing::Pieces(job))) => Some(job),
            Some((_, Writing::Last(saved))) if saved.restored.is_none() => return Some(u64::MAX),
            _ => None,
        };
        let mut own_jobs = inflight
            .into_iter()
            .chain(&self.waiting)
            .filter(|job| job.own_covers().is_some());
        own_jobs.next().map(|job| job.snapshot.data.len())
    }

    pub(super) fn in_progress(&self) -> Option<u64> {
        self.inflight.as_ref().map(|(number, _)| *number)
    }

    /// Counts the files that are not durable.
    pub(super) fn pending(&self) -> u64 {
        let slots = [
            self.inflight.is_some(),
            self.waiting.is_some(),
            self.paused.is_some(),
        ];
        slots.into_iter().map(u64::from).sum()
    }

    /// Returns the job of a leader's snapshot that is still arriving.
    pub(super) fn arriving(&mut self) -> Option<&mut SnapshotJob> {
        let inflight = match &mut self.inflight {
            Some((_, Writing::Pieces(job))) => Some(job),
            _ => None,
        };
        let mut jobs = self
            .paused
            .iter_mut()
            .chain(inflight)
            .chain(&mut self.waiting);
        jobs.find(|job| job.arriving().is_some())
    }

    /// Tells whether bytes of a snapshot that is still arriving wait to be written.
    pub(super) fn has_arrived(&self) -> bool {
        let inflight = match &self.inflight {
            Some((_, Writing::Pieces(job))) => Some(job),
            _ => None,
        };
        let mut jobs = inflight.into_iter().chain(&self.waiting);
        jobs.any(|job| job.arriving().is_some() && job.unwritten() > 0)
    }

    /// Abandons a snapshot that is still arriving, unless it has the `wanted` position and
    /// checksum.
    pub(super) fn keep_arriving(&mut self, wanted: Option<(Position, u32)>, out: &mut Effects) {
        let is_other = |job: &SnapshotJob| {
            let arriving = job.arriving();
            arriving.is_some() && arriving != wanted
        };

        self.waiting.take_if(|job| is_other(job));
        if let Some((_, writing)) = &mut self.inflight
            && let Writing::Pieces(job) = writing
            && is_other(job)
        {
            *writing = Writing::Abandoned(job.file.clone());
        }
        if let Some(job) = self.paused.take_if(|job| is_other(job)) {
            self.write(vec![job.file.abandon()], Writing::Removal, out);
        }
    }

    /// Continues with a snapshot of which more has arrived.
    pub(super) fn resume(&mut self, max: u64, out: &mut Effects) {
        if let Some(job) = self.paused.take() {
            self.advance(job, max, out);
        }
    }

    /// Adds a snapshot, to be written in pieces of at most `max` bytes. A leader's snapshot
    /// replaces an unfinished one of this server; returns the last entry that that one covered.
    pub(super) fn submit(
        &mut self,
        job: SnapshotJob,
        max: u64,
        out: &mut Effects,
    ) -> Option<Position> {
        if !self.held && self.inflight.is_none() && self.paused.is_none() {
            self.advance(job, max, out);
            return None;
        }

        let replaced = self.waiting.replace(job);
        let unfinished = match &self.inflight {
            Some((number, Writing::Pieces(job))) => job
                .own_covers()
                .map(|covers| (*number, covers, job.file.clone())),
            _ => None,
        };
        if let Some((number, covers, file)) = unfinished {
            self.inflight = Some((number, Writing::Abandoned(file)));
            return Some(covers);
        }
        replaced.and_then(|job| job.own_covers())
    }

    /// Begins the job's next write, or pauses the job until more has arrived.
    fn advance(&mut self, job: SnapshotJob, max: u64, out: &mut Effects) {
        if job.arriving().is_some() && job.unwritten() == 0 {
            self.paused = Some(job);
            return;
        }

        let covers = job.snapshot.covers;
        let unfinished = job.file.clone().abandon();
        let (ops, mut writing) = job.advance(max, self.sync_bytes).unwrap_or_else(|error| {
            out.events.push(restore_failed(covers, &error));
            (vec![unfinished], Writing::Removal)
        });
        if let Writing::Pieces(job) = &mut writing
            && self.in_files
        {
            job.forget_written();
        }
        self.write(ops, writing, out);
    }

    fn write(&mut self, ops: Vec<DiskOp>, writing: Writing, out: &mut Effects) {
        self.written += 1;
        let id = WriteId {
            queue: DiskQueue::Snapshot,
            number: self.written,
        };
        out.writes.push(Write { id, ops });
        self.inflight = Some((self.written, writing));
    }

    /// Continues with the next write. Returns the snapshot whose file is complete now.
    pub(super) fn durable(
        &mut self,
        number: u64,
        max: u64,
        out: &mut Effects,
    ) -> Option<SavedSnapshot> {
        let (_, writing) = self.inflight.take_if(|(expected, _)| *expected == number)?;
        let (saved, next) = match writing {
            Writing::Pieces(job) => (None, Some(job)),
            Writing::Last(saved) => (Some(saved), self.waiting.take()),
            Writing::Removal => (None, self.waiting.take()),
            Writing::Abandoned(file) => {
                let mut next = self.waiting.take();
                match &mut next {
                    Some(next) => next.before.insert(0, file.abandon()),
                    None => self.write(vec![file.abandon()], Writing::Removal, out),
                }
                (None, next)
            }
        };

        if let Some(next) = next {
            self.advance(next, max, out);
        }
        saved
    }
}

#[cfg(test)]
mod tests;
