//! Takes, stores and installs snapshots of the cache.

use super::applied_digest::AppliedDigest;
use super::codec::{self, CacheDecoder, SnapshotEncoder, SnapshotHead};
use super::config::{Config, Member};
use super::content_comparison::ContentComparison;
use super::error::StartError;
use super::event::{BugEffect, Event, SnapshotReason};
use super::founding::Founded;
use super::io::{Discarded, Effects, ReadError};
use super::server::Replica;
use super::snapshot_queue::SnapshotJob;
use flotilla_cache::Cache;
use flotilla_raft::{IncomingSnapshot, Membership, Snapshot};
use flotilla_storage::{Disk, Identity, RecoveryError, SnapshotFile};
use flotilla_types::internal::FormerBehavior;
use flotilla_types::{ClusterId, Index, Instant, KnownBug, Level, Position, Rope};
use std::sync::Arc;

impl Replica {
    /// A follower that catches up delays the leader's next snapshot, but not beyond the limits in bytes and work.
    pub(super) fn snapshot_if_due(&mut self, out: &mut Effects) {
        let entries = self.shared.applied.index.since(self.snapshot_at);
        let (threshold, limit) = (self.entries_interval(), self.snapshot_interval());
        let bytes = self.applied_bytes;
        let why = if bytes >= limit {
            SnapshotReason::LogBytes { bytes, limit }
        } else if self
            .shared
            .founded
            .as_ref()
            .is_some_and(|it| it.entry.index > self.snapshot_at.max(Index(1)))
        {
            SnapshotReason::LevelRaised
        } else if self.applied_work >= self.work_interval() {
            // These entries have reached the threshold, by their cost.
            let threshold = entries;
            SnapshotReason::Threshold { entries, threshold }
        } else if entries >= threshold
            && !self
                .shared
                .raft
                .is_follower_in_need(self.shared.applied.index)
        {
            SnapshotReason::Threshold { entries, threshold }
        } else {
            return;
        };
        // Followers commit without a leader whose log is slow, and only the log removes old snapshots.
        let piles_up =
            self.shared.release.has(FormerBehavior::SnapshotsPileUp) && self.level() < Level::THREE;
        if piles_up || !self.shared.log_queue.has_too_many_snapshots() {
            self.take_snapshot(why, out);
        }
    }

    /// Replaces entries that the disk has lost by a snapshot. If none covers them, this takes two
    /// calls: the leader repeats the read with each heartbeat.
    pub(super) fn on_read_failed(&mut self, now: Instant, failed: ReadError, out: &mut Effects) {
        let first = failed.first;
        if first < self.shared.raft.log().first() || self.snapshot_queue.is_busy() {
            return;
        }
        out.events.push(Event::EntriesUnreadable(failed));
        if first <= self.snapshot_at {
            self.shared
                .raft
                .drop_covered_entries(now, &mut self.shared.output);
        } else {
            self.take_snapshot(SnapshotReason::EntriesUnreadable, out);
        }
    }

    /// Begins to write a snapshot. Consensus drops old entries once it is durable.
    pub(super) fn take_snapshot(&mut self, why: SnapshotReason, out: &mut Effects) {
        // Only the known bug `AnswersBeforeCommit` applies entries before they are committed.
        let early = self.shared.applied.index > self.shared.raft.commit();
        if self.shared.applied.index <= self.snapshot_at || self.snapshot_queue.is_busy() || early {
            return;
        }
        self.snapshot_at = self.shared.applied.index;
        (self.applied_bytes, self.applied_work) = (0, 0);
        self.pacing.begin_snapshot(&self.shared.cache);
        let covers = self.shared.applied;
        let membership = Arc::clone(self.shared.raft.membership_at(covers.index));
        let head = SnapshotHead {
            cluster: self.shared.member.cluster,
            digest: self.shared.digest,
            membership: Membership::clone(&membership),
            founded: self.shared.founded.clone(),
        };
        let bytes = self.shared.cache.bytes();
        out.events.push(Event::SnapshotTaken { covers, bytes, why });
        let mutant = KnownBug::SnapshotWithoutSessions;
        if self.shared.has_mutant(mutant) && self.shared.cache.session_count() > 0 {
            let effect = BugEffect::SessionsLeftOut { covers };
            out.events.push(Event::KnownBug { mutant, effect });
        }
        let encoder = SnapshotEncoder::new(&head, &self.cache_for_snapshot());
        let job = SnapshotJob::own(self.identity(), (covers, membership), encoder);
        self.snapshot_queue
            .submit(job, self.shared.config.snapshot.piece_bytes, out);
    }

    fn identity(&self) -> Identity {
        Identity {
            cluster: self.shared.member.cluster,
            node: self.shared.member.node,
            incarnation: self.shared.raft.incarnation(),
        }
    }

    /// Stores a leader's snapshot if the cache can read it.
    pub(super) fn store_received(
        &mut self,
        received: flotilla_raft::ReceivedSnapshot,
        out: &mut Effects,
    ) {
        let flotilla_raft::ReceivedSnapshot { covers, data } = received;
        let max = self.shared.config.snapshot.piece_bytes;
        let begun = Restoration::begin(
            &self.shared.config,
            self.shared.member.cluster,
            covers,
            &data,
        );
        let begun = begun.and_then(|mut restoration| {
            restoration.read(&data, max)?;
            Ok(restoration)
        });
        match begun {
            Ok(restoration) => {
                let job = SnapshotJob::received(self.identity(), data, restoration, None);
                self.submit_received(job, out);
            }
            Err(error) => out.events.push(restore_failed(covers, &error)),
        }
    }

    /// Stores what has arrived of a leader's snapshot, so that it is never whole in memory. For hosts
    /// with snapshots in files.
    pub(super) fn store_arrived(&mut self, is_complete: bool, out: &mut Effects) {
        let max = self.shared.config.snapshot.piece_bytes;
        let commit = self.shared.raft.commit();
        let incoming = self.shared.raft.incoming();
        let stops = self.shared.shutdown.is_some();
        let incoming = incoming.filter(|incoming| incoming.covers.index > commit && !stops);
        let wanted = incoming.map(|incoming| (incoming.covers, incoming.checksum));
        self.snapshot_queue.keep_arriving(wanted, out);
        let has_head = |incoming: &IncomingSnapshot| incoming.data.len() >= HEAD_BYTES;
        if !is_complete && !incoming.is_none_or(has_head) {
            return;
        }
        let arrived = self.shared.raft.take_incoming_bytes();
        let has_more = arrived.pieces().next().is_some();
        let Some((covers, checksum)) = wanted.filter(|_| has_more) else {
            return;
        };
        if let Some(job) = self.snapshot_queue.arriving() {
            job.add(&arrived, is_complete);
            return self.snapshot_queue.resume(max, out);
        }
        if arrived.start() > 0 {
            // It could not be read.
            return;
        }
        match Restoration::begin(
            &self.shared.config,
            self.shared.member.cluster,
            covers,
            &arrived,
        ) {
            Ok(restoration) => {
                let arriving = (!is_complete).then_some(checksum);
                let job = SnapshotJob::received(self.identity(), arrived, restoration, arriving);
                self.submit_received(job, out);
            }
            Err(error) => out.events.push(restore_failed(covers, &error)),
        }
    }

    /// Whether what has arrived of a leader's snapshot waits to be stored. The host then holds back
    /// further pieces.
    #[must_use]
    pub fn stores_snapshot(&self) -> bool {
        self.snapshot_queue.has_arrived()
    }

    /// An unfinished snapshot of this server is abandoned, because it covers less.
    fn submit_received(&mut self, job: SnapshotJob, out: &mut Effects) {
        let max = self.shared.config.snapshot.piece_bytes;
        if let Some(covers) = self.snapshot_queue.submit(job, max, out) {
            let held = self.shared.raft.snapshot();
            self.snapshot_at = held.map_or(Index::ZERO, |held| held.covers.index);
            out.events.push(Event::SnapshotAbandoned { covers });
        }
    }

    /// Continues with the next piece. Tells consensus once the whole file is durable.
    pub(super) fn snapshot_written(&mut self, now: Instant, number: u64, out: &mut Effects) {
        let max = self.shared.config.snapshot.piece_bytes;
        let Some(mut saved) = self.snapshot_queue.durable(number, max, out) else {
            return;
        };
        if self.snapshot_queue.in_files {
            let bytes = saved.snapshot.data.forget();
            out.discarded.push(Discarded::new(bytes));
        }
        out.discarded.extend(saved.encoded);
        self.unnamed.push(saved.mark);
        match saved.restored {
            None => self
                .shared
                .raft
                .handle_snapshot_taken(saved.snapshot, &mut self.shared.output),
            Some(state) if !self.shared.admits_snapshot(state.founded.as_deref(), out) => {}
            Some(state) => {
                self.shared.note_founding();
                self.shared.raft.handle_snapshot_stored(
                    now,
                    saved.snapshot,
                    &mut self.shared.output,
                );
                self.received_state = self.shared.output.installed.map(|_| state);
            }
        }
    }

    /// Replaces the cache by the content of the snapshot that consensus has installed.
    pub(super) fn install(&mut self, covers: Position, out: &mut Effects) {
        let state = self.received_state.take();
        let state = state.expect("what is installed was restored before it was stored");
        let mutant = KnownBug::InstallKeepsState;
        if self.shared.has_mutant(mutant) {
            let effect = BugEffect::OldStateKept { covers };
            out.events.push(Event::KnownBug { mutant, effect });
        } else {
            let before = std::mem::replace(&mut self.shared.cache, state.cache);
            out.discarded.push(Discarded::new(before));
        }
        self.contents.end_reading(out);
        self.contents = ContentComparison::restored(&self.shared.cache);
        self.note_skipped();
        self.shared.digest = state.digest;
        self.shared.founded = state.founded;
        self.shared.note_founding();
        self.set_clock_rate();
        self.shared.applied = covers;
        (self.applied_bytes, self.applied_work) = (0, 0);
        self.status.own_settings = None;
        self.snapshot_at = covers.index;
    }
}

pub(super) fn restore_failed(covers: Position, error: &StartError) -> Event {
    let error = error.to_string();
    Event::RestoreFailed { covers, error }
}

pub(super) struct RestoredSnapshot {
    pub(super) snapshot: Snapshot,
    pub(super) state: RestoredState,
}

/// A snapshot that is read piece by piece.
#[derive(Clone, Debug)]
pub(super) struct Restoration {
    pub(super) covers: Position,
    pub(super) membership: Arc<Membership>,
    digest: AppliedDigest,
    founded: Option<Arc<Founded>>,
    pub(super) cache: CacheDecoder,
}

#[derive(Clone, Debug)]
pub(super) struct RestoredState {
    pub(super) cache: Cache,
    pub(super) digest: AppliedDigest,
    pub(super) founded: Option<Arc<Founded>>,
}

impl Restoration {
    pub(super) fn begin(
        config: &Config,
        cluster: ClusterId,
        covers: Position,
        data: &Rope,
    ) -> Result<Restoration, StartError> {
        let (head, start) = codec::snapshot_head(data)
            .ok_or_else(|| unusable(covers, "it is cut short, or of another version"))?;
        if head.cluster != cluster {
            let found = head.cluster;
            let error = format!("it belongs to cluster {found}, and this is {cluster}");
            return Err(unusable(covers, error));
        }
        Ok(Restoration {
            covers,
            membership: Arc::new(head.membership),
            digest: head.digest,
            founded: head.founded,
            cache: CacheDecoder::new(config, start),
        })
    }

    /// Reads at most `max` more bytes.
    pub(super) fn read(&mut self, data: &Rope, max: u64) -> Result<(), StartError> {
        let read = self.cache.read(data, max);
        read.map_err(|error| unusable(self.covers, error))
    }

    /// Reads what is left.
    pub(super) fn finish(self, data: &Rope) -> Result<RestoredState, StartError> {
        let (covers, digest) = (self.covers, self.digest);
        let cache = self.cache.finish(data);
        let cache = cache.map_err(|error| unusable(covers, error))?;
        Ok(RestoredState {
            cache,
            digest,
            founded: self.founded,
        })
    }

    /// Reads what is left. Returns the snapshot, too.
    fn finish_with(self, data: Rope) -> Result<RestoredSnapshot, StartError> {
        let (covers, membership) = (self.covers, Arc::clone(&self.membership));
        let state = self.finish(&data)?;
        let snapshot = Snapshot::new(covers, membership, data);
        Ok(RestoredSnapshot { snapshot, state })
    }
}

fn unusable(covers: Position, error: impl ToString) -> StartError {
    let error = error.to_string();
    StartError::Restore { covers, error }
}

/// The head of a snapshot, which lists the members, is shorter.
const HEAD_BYTES: u64 = 16 << 10;

/// How much of a snapshot a start reads at once.
const PIECE: u64 = 1 << 20;

/// Reads a snapshot from its file, piece by piece.
pub(super) fn restore_file(
    config: &Config,
    member: &Member,
    (disk, file): (&dyn Disk, &SnapshotFile),
) -> Result<RestoredSnapshot, StartError> {
    let piece = |offset| {
        let piece = file.read(disk, offset, PIECE);
        piece.map_err(|error| StartError::Recovery(RecoveryError::Disk(error)))
    };
    let (covers, mut data) = (file.mark.position, Rope::from(piece(0)?));
    let mut restoration = Restoration::begin(config, member.cluster, covers, &data)?;
    while data.len() < file.mark.len {
        restoration.read(&data, PIECE)?;
        if member.snapshots_in_files {
            data.forget();
        }
        data.push(piece(data.len())?);
    }
    let mut restored = restoration.finish_with(data)?;
    if member.snapshots_in_files {
        restored.snapshot.data.forget();
    }
    Ok(restored)
}

/// Reads a whole snapshot.
pub(super) fn restore(
    config: &Config,
    cluster: ClusterId,
    covers: Position,
    data: &Rope,
) -> Result<RestoredSnapshot, StartError> {
    Restoration::begin(config, cluster, covers, data)?.finish_with(data.clone())
}

#[cfg(test)]
mod tests {
    use super::restore;
    use crate::codec::{SnapshotEncoder, SnapshotHead};
    use crate::internal::{Event, Input};
    use crate::test_bench::TestBench;
    use crate::{AppliedDigest, Config};
    use flotilla_cache::Cache;
    use flotilla_raft::Membership;
    use flotilla_types::internal::Release;
    use flotilla_types::{ClusterId, Duration, Index, Level, NodeId, Position, Rope, Term};

    /// Its followers have committed 40 entries that its own log has not stored. Before that, it had two snapshots.
    fn leader_with_stalled_log(level: Level, release: Release) -> TestBench {
        let mut bench = TestBench::new(3, |config| {
            (config.level, config.snapshot.entries) = (level, 4);
        });
        bench.replica.shared.release = release;
        bench.wait(Duration::secs(1));
        bench.write(12);
        assert_eq!(bench.replica.wal().snapshots().count(), 2);
        bench.output.clear();
        bench.stalled_log = Some(Vec::new());
        bench.write(40);
        assert_eq!(
            bench.replica.shared.applied,
            bench.replica.raft().log().last()
        );
        bench
    }

    fn snapshots_taken(bench: &TestBench) -> usize {
        let events = bench.output.events.iter();
        let taken = events.filter(|event| matches!(event, Event::SnapshotTaken { .. }));
        taken.count()
    }

    #[test]
    fn snapshots_wait_for_a_stalled_log_and_go_on_after_it() {
        let mut bench = leader_with_stalled_log(Level::THREE, Release::NEWEST);
        assert_eq!(snapshots_taken(&bench), 2);
        for write in bench.stalled_log.take().expect("it is stalled") {
            bench.step(Input::Durable(write));
        }
        assert_eq!(snapshots_taken(&bench), 3);
        let named = Vec::from_iter(bench.replica.wal().snapshots().map(|it| it.position));
        assert_eq!((named.len(), named[1]), (2, bench.replica.shared.applied));
    }

    #[test]
    fn only_in_release_0_3_0_snapshots_pile_up_below_level_3() {
        for (level, then) in [(Level::ONE, 10), (Level::TWO, 10), (Level::THREE, 2)] {
            let taken = Release::ALL.map(|it| snapshots_taken(&leader_with_stalled_log(level, it)));
            assert_eq!(taken, [then, 2], "{level}");
        }
    }

    #[test]
    fn a_snapshot_of_another_cluster_is_not_restored() {
        let config = Config::default();
        let head = SnapshotHead {
            founded: None,
            cluster: ClusterId(7),
            digest: AppliedDigest::default(),
            membership: Membership::of_voters(&[NodeId(1)]),
        };
        let cache = Cache::new(config.cache.clone());
        let whole = SnapshotEncoder::new(&head, &cache).next_piece(1 << 20);
        let data = Rope::from(whole.expect("a snapshot is not empty"));
        let covers = Position::new(Term(2), Index(5));
        let restored = |cluster| restore(&config, ClusterId(cluster), covers, &data);
        assert!(restored(7).is_ok_and(|restored| restored.snapshot.covers == covers));
        let refused = restored(8).err().map(|error| error.to_string());
        let expected = "the snapshot that covers 5@t2 cannot be restored: it belongs \
                        to cluster 0000000000000007, and this is 0000000000000008";
        assert_eq!(refused.as_deref(), Some(expected));
    }
}
