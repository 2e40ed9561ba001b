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
    CommitReason, Event, InstalledLog, Log, Membership, Message, Output, Persist, Raft,
    ReceivedSnapshot, SnapshotOutcome, SnapshotRequest, SnapshotResponse,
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
}

impl Snapshot {
    #[must_use]
    pub fn new(covers: Position, membership: Arc<Membership>, data: impl Into<Rope>) -> Snapshot {
        Snapshot {
            covers,
            membership,
            data: data.into(),
        }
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
        let outcome = if self.decide_install(covers) == Install::Ignore {
            // An empty piece is only a heartbeat, and is not reported, except with the injected bug
            // that restarts snapshots.
            let is_heartbeat = request.data.is_empty() && !self.restarts_snapshots();
            let commit = self.commit;
            if !is_heartbeat {
                out.events.push(Event::SnapshotIgnored { covers, commit });
            }

            // The leader's log has everything that is committed here (Leader Completeness).
            SnapshotOutcome::Installed { matched: commit }
        } else {
            SnapshotOutcome::Received {
                bytes: self.add_piece(leader, request, out),
            }
        };

        let response = SnapshotResponse {
            term: self.term,
            round,
            covers,
            outcome,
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
    pub fn on_snapshot_stored(&mut self, now: Instant, snapshot: Snapshot, out: &mut Output) {
        self.observe_clock(now, out);
        let covers = snapshot.covers;
        let leader = self.leader();
        self.incoming = None;
        if self.discards_received_snapshot(covers, out) {
            return;
        }

        // Steps 6 and 7 of figure 13: keep the entries after the snapshot, or discard the log.
        let last = self.log.last().index;
        let (log, record) = match self.decide_install(covers) {
            Install::Ignore => {
                let commit = self.commit;
                return out.events.push(Event::SnapshotIgnored { covers, commit });
            }
            Install::KeepSuffix => {
                self.log.compact(covers.index);
                self.memberships.compact(covers.index);
                (InstalledLog::SuffixKept { last }, Persist::Snapshot(covers))
            }
            Install::ReplaceLog => self.replace_log(&snapshot, out),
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
            let round = 0;
            let response = SnapshotResponse {
                term: self.term,
                round,
                covers,
                outcome,
            };
            self.send_after(After::Log, leader, Message::SnapshotResponse(response), out);
        }

        // This server may have been elected while its host stored the snapshot.
        self.replicate(now, out);
    }

    /// Discards the log, which then begins after `snapshot`. Returns what to report and to store.
    fn replace_log(&mut self, snapshot: &Snapshot, out: &mut Output) -> (InstalledLog, Persist) {
        let covers = snapshot.covers;
        let last = self.log.last().index;
        self.log = Log::new(covers, self.bug_keeping_suffix(covers.index, out));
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
