//! What a host may ask a server between its steps.

use super::Replica;
use crate::config::Config;
use crate::eviction::ModelState;
use crate::io::Envelope;
use crate::io::error::StopError;
use crate::leadership::disk_stall::STALL;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::founding_of;
use crate::persistence::snapshots;
use crate::telemetry::alert_table::{Alert, DiskUsage};
use crate::telemetry::impaired_voters::Impaired;
use crate::telemetry::metrics::{Metrics, Waiting};
use crate::telemetry::{KeyStats, ReadCounts};
use flotilla_cache::eviction::Shadows;
use flotilla_cache::{Cache, Notice};
use flotilla_raft::{Message, Progress, Raft};
use flotilla_storage::{Quarantine, Wal};
use flotilla_types::{
    CalendarTime, ClusterId, Duration, Incarnation, Index, Instant, Level, LogTime, NodeId,
    Position, Term, earlier,
};

impl Replica {
    #[must_use]
    pub fn id(&self) -> NodeId {
        self.shared.member.node
    }

    /// The level that this server has reached, by the entries that it has applied. It is below
    /// [`Level::OLDEST`] until the server has applied a new cluster's first entry, or the entry
    /// that raises an old cluster.
    #[must_use]
    pub fn level(&self) -> Level {
        self.shared.level()
    }

    /// The identity of the founding that binds this server. `None` until that is committed.
    #[must_use]
    pub fn founding(&self) -> Option<ClusterId> {
        self.shared.founding()
    }

    #[must_use]
    pub fn config(&self) -> &Config {
        &self.shared.config
    }

    #[must_use]
    pub fn raft(&self) -> &Raft {
        &self.shared.raft
    }

    #[must_use]
    pub fn cache(&self) -> &Cache {
        &self.shared.cache
    }

    /// Lets two caches share memory, for a simulation with several servers: see
    /// [`Cache::share_with`].
    pub fn share_with(&mut self, other: &Replica) {
        self.shared.cache.share_with(&other.shared.cache);
    }

    /// Panics if an invariant is broken. It reads many entries, so it is for tests and checks.
    pub fn check_invariants(&self) {
        self.shared.raft.check_invariants();
        let id = self.shared.raft.id();
        let last = self.shared.raft.log().last().index;
        let waits_for = self.proposals.newest().max(self.time.advance_in_flight());
        // After an injected bug, a snapshot can replace the log of a leader.
        assert!(
            waits_for <= Some(last) || self.shared.member.mutants.any(),
            "{id} waits for entry {waits_for:?}, and its log ends at {last}"
        );
    }

    /// The last entry that the cache contains.
    #[must_use]
    pub fn applied(&self) -> Position {
        self.shared.applied
    }

    /// The highest read index that a read waits for, if it is not applied yet.
    #[must_use]
    pub fn awaited_read_index(&self) -> Option<Index> {
        self.reads
            .awaited()
            .filter(|index| *index > self.shared.applied.index)
    }

    /// The units of work of the commands that the latest step has applied.
    #[must_use]
    pub fn step_work(&self) -> u64 {
        self.shared.step_work
    }

    /// Returns a digest that is equal on servers that have applied the same entries.
    #[must_use]
    pub fn applied_digest(&self) -> AppliedDigest {
        self.shared.digest
    }

    #[must_use]
    pub fn wal(&self) -> &Wal {
        self.shared.log_queue.wal()
    }

    /// The files that recovery quarantined, in this run and before.
    #[must_use]
    pub fn quarantine(&self) -> &Quarantine {
        &self.quarantine
    }

    /// Counts the writes that are not durable yet.
    #[must_use]
    pub fn writes_pending(&self) -> u64 {
        self.shared.log_queue.pending() + u64::from(self.snapshots.is_writing())
    }

    #[must_use]
    pub fn is_writing_snapshot(&self) -> bool {
        self.snapshots.is_writing()
    }

    /// Why the server has stopped by itself.
    #[must_use]
    pub fn failure(&self) -> Option<&StopError> {
        self.shared.failed.as_ref()
    }

    /// The lowest incarnation that the cluster still accepts, if this one is too old. The server
    /// has stopped. The host executes [`flotilla_storage::supersede`] and starts it again.
    #[must_use]
    pub fn superseded(&self) -> Option<Incarnation> {
        self.shared.superseded
    }

    #[must_use]
    pub fn term(&self) -> Term {
        self.shared.raft.term()
    }

    /// The log time by which this server answers reads now. A leader that has heard from a majority
    /// adds the same to its entries.
    #[must_use]
    pub fn log_time(&self, now: Instant) -> LogTime {
        self.time.log_time(&self.shared, now)
    }

    /// What this server's calendar clock shows, if its host passes it in.
    #[must_use]
    pub fn own_calendar(&self, now: Instant) -> Option<CalendarTime> {
        self.time.own_calendar(now)
    }

    /// Whether what has arrived of a leader's snapshot waits to be stored. The host then holds back
    /// further pieces.
    #[must_use]
    pub fn stores_snapshot(&self) -> bool {
        self.snapshots.stores_snapshot()
    }

    /// How much the log may grow from the beginning of one snapshot to that of the next.
    #[must_use]
    pub fn log_allowance(&self) -> u64 {
        snapshots::log_allowance(&self.shared)
    }

    /// Returns the shadow caches, from which the leader chooses the policy's parameters. `None`
    /// unless this server leads, and the policy [has parameters](Cache::parameters).
    #[must_use]
    pub fn shadows(&self) -> Option<&Shadows> {
        self.eviction.shadows()
    }

    #[must_use]
    pub fn model_state(&self) -> ModelState {
        self.eviction.model_state()
    }

    /// All alerts at `now` by this server's clock. Empty after it has stopped. Only the host knows
    /// how full the disk is. [`Monitor`](crate::monitoring::Monitor) has further alerts, and fewer
    /// false ones.
    #[must_use]
    pub fn alerts(&self, now: Instant, disk: Option<DiskUsage>) -> Vec<Alert> {
        let heard_at = |progress: &Progress| progress.heard_at;
        self.alerts_by(now, disk, &heard_at, &Impaired::default())
    }

    /// Returns the present alerts. `heard_at` says when a follower was last heard.
    pub(crate) fn alerts_by(
        &self,
        now: Instant,
        disk: Option<DiskUsage>,
        heard_at: &dyn Fn(&Progress) -> Instant,
        impaired: &Impaired,
    ) -> Vec<Alert> {
        let mut alerts = self
            .telemetry
            .alerts(&self.shared, now, disk, heard_at, impaired);
        if let Some(elapsed) = self.longest_write(now)
            && elapsed >= STALL
        {
            alerts.push(Alert::DiskStalled { lasting: elapsed });
        }
        alerts
    }

    /// Returns how long the oldest write in progress has taken.
    pub(crate) fn longest_write(&self, now: Instant) -> Option<Duration> {
        self.disk_stall.longest_write(&self.shared, now)
    }

    /// Tells whether this server has no leader while it, or a voter, waits for reports after a
    /// start. That wait ends by itself, so clients should wait too.
    #[must_use]
    pub fn is_in_planned_wait(&self, now: Instant) -> bool {
        self.telemetry.is_in_planned_wait(&self.shared, now)
    }

    /// When [`Replica::alerts`] changes by itself, if nothing happens to the server until then.
    #[must_use]
    pub fn alert_deadline(&self, now: Instant) -> Option<Instant> {
        // A server with a timer takes steps often enough to notice a stalled disk.
        let has_timer = self.shared.raft.deadline().is_some();
        let stalls_at = match self.longest_write(now) {
            Some(elapsed) if elapsed < STALL && !has_timer => {
                Some(now + Duration(STALL.0 - elapsed.0))
            }
            _ => None,
        };
        earlier(self.telemetry.alert_deadline(&self.shared, now), stalls_at)
    }

    /// Returns the server's metrics. Some are counted on each call, which takes time in proportion
    /// to the length of the log.
    #[must_use]
    pub fn metrics(&self, now: Instant) -> Metrics {
        // Despite its name, `Waiting::reads` also counts the writes that are held back.
        let unproposed_requests = self.reads.len()
            + self.time.waiting_reads()
            + self.status.waiting()
            + self.snapshots.held_writes();
        let waiting = Waiting {
            snapshot_writes: self.snapshots.pending(),
            proposals: self.proposals.len(),
            reads: unproposed_requests,
        };
        self.telemetry.metrics(&self.shared, now, waiting)
    }

    #[must_use]
    pub fn key_stats(&self) -> KeyStats {
        self.telemetry.key_stats()
    }

    #[must_use]
    pub fn read_counts(&self) -> ReadCounts {
        self.telemetry.read_counts()
    }

    /// Corrupts a value, for simulations only: see [`Cache::flip_bit`].
    pub fn flip_bit(&mut self, key: &[u8]) -> bool {
        self.shared.cache.flip_bit(key)
    }

    /// Tells whether the server may answer from its own state. A follower may not until its history
    /// has matched that of its present leader.
    #[must_use]
    pub fn is_confirmed(&self) -> bool {
        self.confirmation.is_confirmed(&self.shared)
    }

    /// Sets when the election timer fires, for teaching only: see [`Raft::set_election_timer`].
    pub fn set_election_timer(&mut self, fires_at: Instant) {
        self.shared.raft.set_election_timer(fires_at);
    }

    /// See [`Raft::repeatable_heartbeat`](flotilla_raft::Raft::repeatable_heartbeat).
    #[must_use]
    pub fn repeatable_heartbeat(&self, to: NodeId) -> Option<Envelope> {
        let heartbeat = self.shared.raft.repeatable_heartbeat(to)?;
        Some(self.shared.envelope(to, Message::AppendRequest(heartbeat)))
    }

    /// Returns the level that this server will have once it has applied its whole log. It scans the
    /// entries that are not applied yet.
    #[must_use]
    pub fn level_in_log(&self) -> Level {
        let log = self.shared.raft.log();
        let pending = log.range(self.shared.applied.index, log.last().index);
        let levels = pending.filter_map(|entry| Some(founding_of(entry)?.level));
        levels.fold(self.level(), Level::max)
    }

    /// Records what a voter has promised this leader, as its status does.
    pub fn record_promise(&mut self, voter: NodeId, promise: Duration) {
        self.shared.raft.record_promise(voter, promise);
    }

    /// Takes the notices since the last call. A replica keeps none before the first call, and
    /// behaves the same with or without them.
    pub fn take_notices(&mut self) -> Vec<Notice> {
        self.notices.take()
    }

    /// Sets whether the notices include the keys that each entry changes and reads.
    pub fn report_changed_keys(&mut self, are_wanted: bool) {
        self.notices.want_changes(are_wanted);
    }

    #[must_use]
    pub fn reports_changed_keys(&self) -> bool {
        self.notices.are_changes_wanted()
    }
}
