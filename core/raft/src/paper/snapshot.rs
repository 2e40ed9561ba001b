//! How a follower receives a snapshot (Raft paper, section 7). `snapshot_sending.rs` has the
//! leader's side.
//!
//! A follower that needs an entry which the leader has dropped gets the leader's snapshot instead:
//!
//! 1. `on_snapshot` collects the pieces, and gives the whole to the host if its checksum is right.
//! 2. The host stores it. Meanwhile the log may grow.
//! 3. `on_snapshot_stored` asks [`rules::install`] what stays of the log, and answers the
//!    leader.
//!
//! [`rules::install`]: crate::rules::install

use crate::paper::durability::After;
use crate::paper::membership_log::Memberships;
use crate::rules::Install;
use crate::{
    CommitReason, EntryId, Event, InstalledLog, Lineage, Log, Membership, Message, Nonce, Output,
    Persist, Raft, ReceivedSnapshot, SnapshotOutcome, SnapshotRequest, SnapshotResponse,
};
use flotilla_types::{Index, Instant, NodeId, Position, Rope};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// A complete snapshot. Raft does not look inside.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Snapshot {
    /// The last entry that it covers.
    pub covers: Position,
    /// The members at that entry.
    pub membership: Arc<Membership>,
    /// The encoded state machine. If the host has it in a file, only its size and checksum are
    /// here.
    pub data: Rope,
    /// What identifies the entries that it covers, if the host has stored that with it. Without it,
    /// they can't be compared with those of another history. Raft moves it into its log.
    #[serde(skip)]
    pub lineage: Option<Lineage>,
}

impl Snapshot {
    #[must_use]
    pub fn new(covers: Position, membership: Arc<Membership>, data: impl Into<Rope>) -> Snapshot {
        Snapshot {
            covers,
            membership,
            data: data.into(),
            lineage: None,
        }
    }

    /// Adds the lineage, which the snapshot's creator got from [`Log::lineage`].
    #[must_use]
    pub fn with_lineage(self, lineage: Lineage) -> Snapshot {
        let lineage = Some(lineage);
        Snapshot { lineage, ..self }
    }

    /// Takes the lineage out, as that of a log which begins after this snapshot.
    pub(crate) fn take_lineage(&mut self) -> Lineage {
        let stored = self.lineage.take();
        let starts = stored.iter().flat_map(Lineage::starts);
        Lineage::of(self.covers, starts.copied())
    }
}

/// A snapshot that arrives in pieces.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct IncomingSnapshot {
    pub covers: Position,
    pub total: u64,
    /// The CRC-32C of the whole.
    pub checksum: u32,
    /// What has arrived without a gap.
    pub data: Rope,
}

impl IncomingSnapshot {
    #[must_use]
    pub fn is_complete(&self) -> bool {
        self.data.len() == self.total
    }
}

impl Raft {
    /// Handles one piece of a snapshot: the receiver of InstallSnapshot in figure 13.
    pub(crate) fn on_snapshot(
        &mut self,
        now: Instant,
        leader: NodeId,
        request: SnapshotRequest,
        out: &mut Output,
    ) {
        let is_following = self.follow(now, leader, out);
        if !is_following {
            return;
        }

        let covers = request.covers;
        let round = request.round;
        if self.decide_install(request.covers_id()) != Install::Ignore {
            let bytes = self.add_piece(leader, request, out);
            let outcome = SnapshotOutcome::Received { bytes };
            return self.answer_snapshot(leader, round, covers, outcome, out);
        }

        // Not in the paper: the leader lacks a committed entry, because disks have lost data.
        let uncompared = self.bug_ignoring_uncompared(covers, out);
        if uncompared.is_none()
            && let Some(conflict) = self.conflict_with(leader, request.covers_id())
        {
            out.conflict = Some(conflict);
            return;
        }

        // An empty piece is only a heartbeat, and is not reported, except with the injected bug
        // that restarts snapshots.
        if !request.data.is_empty() || self.restarts_snapshots() {
            let commit = self.commit;
            out.events.push(Event::SnapshotIgnored { covers, commit });
        }

        // The answer names no later entry, because none was compared. It also ends the transfer if
        // this one is too old to compare: the leader has committed it, so it counts toward nothing.
        let matched = uncompared.unwrap_or(covers.index);
        let outcome = SnapshotOutcome::Installed { matched };
        self.answer_snapshot(leader, round, covers, outcome, out);
    }

    /// Answers the leader once the log is durable.
    fn answer_snapshot(
        &mut self,
        leader: NodeId,
        round: u64,
        covers: Position,
        outcome: SnapshotOutcome,
        out: &mut Output,
    ) {
        let nonce = match outcome {
            SnapshotOutcome::Received { .. } => Nonce::None,
            SnapshotOutcome::Installed { matched } => self.nonce_to_acknowledge(matched),
        };
        let response = SnapshotResponse {
            term: self.term,
            round,
            covers,
            outcome,
            nonce,
        };
        self.send_after(After::Log, leader, Message::SnapshotResponse(response), out);
    }

    /// Adds the piece if it continues what is there. Returns how many bytes are there.
    fn add_piece(&mut self, leader: NodeId, request: SnapshotRequest, out: &mut Output) -> u64 {
        // A piece of another snapshot ends the transfer of the one before.
        let is_same_snapshot = self.incoming.as_ref().is_some_and(|incoming| {
            incoming.covers == request.covers
                && incoming.total == request.total
                && incoming.checksum == request.checksum
        });
        if !is_same_snapshot {
            let unfinished = self.incoming.take();
            out.events.push(Event::SnapshotReceiveStarted {
                leader,
                covers: request.covers,
                bytes: request.total,
                replaces: unfinished.map(|unfinished| unfinished.covers),
            });
        }
        let incoming = self.incoming.get_or_insert_with(|| IncomingSnapshot {
            covers: request.covers,
            total: request.total,
            checksum: request.checksum,
            data: Rope::default(),
        });

        // A repeated piece is dropped, and so is one after a gap.
        let next_offset = incoming.data.len();
        let is_next_piece = request.offset == next_offset
            && next_offset + request.data.len() as u64 <= incoming.total;
        let was_complete = is_same_snapshot && incoming.is_complete();
        if is_next_piece {
            incoming.data.push(request.data);
        }

        let received = incoming.data.len();
        if incoming.is_complete() && !was_complete {
            return self.complete_snapshot(out);
        }
        received
    }

    /// Passes a complete snapshot on to the host, and returns its size. If its checksum is wrong,
    /// discards it and returns 0, so that the leader starts again.
    fn complete_snapshot(&mut self, out: &mut Output) -> u64 {
        let Some(incoming) = &self.incoming else {
            return 0;
        };
        let covers = incoming.covers;
        let data = incoming.data.clone();
        if data.checksum() != incoming.checksum {
            self.incoming = None;
            out.events.push(Event::SnapshotDamaged { covers });
            return 0;
        }

        let received = data.len();
        out.received = Some(ReceivedSnapshot { covers, data });
        received
    }

    /// Returns the bytes of an incoming snapshot that arrived since the last call, for a host that
    /// stores them at once.
    pub fn take_incoming_bytes(&mut self) -> Rope {
        let incoming = self.incoming.as_mut();
        incoming.map_or_else(Rope::default, |incoming| incoming.data.forget())
    }

    /// Installs a received snapshot that the host has stored. It replaces the beginning of the log,
    /// unless all of that is committed here by now.
    pub fn on_snapshot_stored(&mut self, now: Instant, mut snapshot: Snapshot, out: &mut Output) {
        self.observe_clock(now, out);
        let covers = snapshot.covers;
        let leader = self.leader();
        self.incoming = None;
        if self.discards_received_snapshot(covers, out) {
            return;
        }
        if let Some(conflict) = self.snapshot_conflict(&snapshot) {
            out.conflict = Some(conflict);
            return;
        }

        let lineage = snapshot.take_lineage();
        let last_covered = EntryId {
            position: covers,
            nonce: lineage.newest().nonce,
        };

        // Steps 6 and 7 of figure 13: keep the entries after the snapshot, or discard the log.
        let last = self.log.last().index;
        let (log, record) = match self.decide_install(last_covered) {
            Install::Ignore => {
                let commit = self.commit;
                return out.events.push(Event::SnapshotIgnored { covers, commit });
            }
            Install::KeepSuffix => {
                self.log.compact(covers.index);
                self.memberships.compact(covers.index);
                (InstalledLog::SuffixKept { last }, Persist::Snapshot(covers))
            }
            Install::ReplaceLog => self.replace_log(&snapshot, lineage, out),
        };
        self.snapshot = Some(snapshot);
        out.records.push(record);
        self.durability.log_issued(self.log.last().index);
        out.events.push(Event::SnapshotInstalled { covers, log });

        // Step 8: the state machine and the members are now those of the snapshot.
        self.raise_commit(covers.index, || CommitReason::Snapshot { covers }, out);
        out.installed = Some(covers);
        let index = self.membership_index();
        let membership = Arc::clone(self.membership());
        out.events
            .push(Event::MembershipAdopted { index, membership });

        // This response answers no particular request, so it names round 0, which confirms nothing.
        if let Some(leader) = leader.filter(|leader| *leader != self.id) {
            let outcome = SnapshotOutcome::Installed {
                matched: covers.index,
            };
            self.answer_snapshot(leader, 0, covers, outcome, out);
        }

        // This server may have been elected while its host stored the snapshot.
        self.replicate(now, out);
    }

    /// Discards the log, which then begins after `snapshot`. Returns what to report and to store.
    fn replace_log(
        &mut self,
        snapshot: &Snapshot,
        lineage: Lineage,
        out: &mut Output,
    ) -> (InstalledLog, Persist) {
        let covers = snapshot.covers;
        let last = self.log.last().index;
        self.log = Log::after(covers, lineage, self.bug_keeping_suffix(covers.index, out));
        self.memberships = Memberships::from_log(Arc::clone(&snapshot.membership), &self.log);

        // Only an injected bug leaves entries here.
        if !self.log.is_empty() {
            return (InstalledLog::SuffixKept { last }, Persist::Snapshot(covers));
        }
        let first_index = Index(1);
        self.durability.log_truncated(first_index);
        (InstalledLog::Replaced { last }, Persist::Reset(covers))
    }
}
