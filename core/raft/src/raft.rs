//! The state of one server: how it starts, its invariants, and what a host may read of it.
//!
//! The other modules add their methods to [`Raft`]. `inputs.rs` shows how they are reached.

use crate::extensions::flow_control::FlowControl;
use crate::extensions::promises::EarlierPromise;
use crate::extensions::slow_disk::VoteTimes;
use crate::extensions::start_check::StartCheck;
use crate::paper::durability::Durability;
use crate::paper::membership_log::Memberships;
use crate::paper::reads::ForwardedReads;
use crate::{
    Config, Entry, Follower, IncomingSnapshot, LeaderStickiness, Lineage, Log, Membership, Message,
    Role, Snapshot, Standing, StickinessReason, Timer,
};
use bytes::Bytes;
use flotilla_types::{
    Address, Duration, Incarnation, Index, Instant, Level, Mutants, NodeId, Position, Rng,
    StableHash, Term,
};
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// What a server knows when it starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Restored {
    /// The members that a new cluster begins with. Empty for a server that joins later; its leader
    /// tells it.
    pub bootstrap: Membership,
    /// A number that changes when the server may have lost stored data. It must then be higher than
    /// all earlier ones.
    pub incarnation: Incarnation,
    /// Set if the restored data may not be synced yet, as after a killed process. The host's sync
    /// then counts as record 1. [`Raft::records_issued`] counts that record, but it is not in
    /// [`Output::records`](crate::Output::records).
    pub unsynced: bool,
    pub term: Term,
    pub vote: Option<NodeId>,
    /// The last index known to be committed, at least that of the snapshot.
    pub commit: Index,
    pub snapshot: Option<Snapshot>,
    /// The entries after the snapshot.
    pub entries: Vec<Entry>,
}

/// The consensus state of one server.
///
/// Invariants, asserted after every input:
/// 1. `log.base.index <= commit <= log.last.index`.
/// 2. If the log has a base, there is a snapshot that covers at least the base.
/// 3. For each follower, `matched < next`, and `next` is at most one past the leader's log.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Raft {
    pub(crate) id: NodeId,
    pub(crate) incarnation: Incarnation,
    /// The newest incarnation of each server that this run has heard from, if it is not the first.
    pub(crate) heard_incarnations: Vec<Address>,
    /// See [`Raft::set_addressed_as`].
    #[serde(skip)]
    pub(crate) addressed_as: Option<Incarnation>,
    pub(crate) memberships: Memberships,
    /// The settings. Like `mutants`, they are not encoded: see [`Raft::configure`].
    #[serde(skip)]
    pub(crate) config: Arc<Config>,
    pub(crate) rng: Rng,
    /// A number that differs for each start of this server.
    pub(crate) run: u64,
    /// The latest term that this server has seen: the paper's currentTerm.
    pub(crate) term: Term,
    /// The candidate that got its vote in that term: votedFor.
    pub(crate) vote: Option<NodeId>,
    /// It is not encoded with the rest: see [`Raft::with_log`].
    #[serde(skip)]
    pub(crate) log: Log,
    /// The highest index that it knows to be committed: commitIndex.
    pub(crate) commit: Index,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) role: Role,
    pub(crate) durability: Durability,
    /// See [`Restored::unsynced`].
    pub(crate) unsynced: bool,
    pub(crate) stickiness: LeaderStickiness,
    /// When it last led: when it sent the newest round that a majority answered. `None` if unknown.
    pub(crate) led_at: Option<Instant>,
    /// The snapshot that is arriving. It survives a change of leader, because equal snapshots of
    /// two leaders have equal bytes.
    pub(crate) incoming: Option<IncomingSnapshot>,
    /// The time of the latest input.
    pub(crate) latest: Instant,
    /// The injected bugs and custom rules that are on. A real server has none.
    #[serde(skip)]
    pub(crate) mutants: Mutants,
    /// See [`Raft::set_founding_command`].
    pub(crate) founding: Option<(Bytes, Level)>,
    /// See [`Raft::set_level`].
    pub(crate) level: Level,
    /// Set from a start until the server trusts its log: see `extensions/start_check.rs`.
    pub(crate) start_check: Option<StartCheck>,
    /// The term in which that check has found the cluster. The disk may lack a vote of that term.
    pub(crate) may_have_voted_in: Term,
    /// The latest term whose leader is known to have restarted: see `extensions/busy_peers.rs`.
    pub(crate) lost_leader_of: Term,
    /// See [`Raft::set_disk_stalled`].
    pub(crate) is_disk_stalled: bool,
    pub(crate) vote_times: VoteTimes,
    pub(crate) flow: FlowControl,
    /// Until when the server wakes up often after a late timer: see `pause_aware_timers.rs`.
    pub(crate) short_timers_until: Option<Instant>,
    /// Until when the server starts no election: see `extensions/step_down.rs`.
    pub(crate) abstains_until: Option<Instant>,
    /// See [`Raft::count_promises`].
    pub(crate) counts_promises: bool,
    pub(crate) earlier_promise: Option<EarlierPromise>,
}

impl Raft {
    /// Starts a follower from what its disk had. `setup` has the settings and the seed for random
    /// timeouts, which must differ for each server and each of its starts.
    #[must_use]
    pub fn new(id: NodeId, setup: (Arc<Config>, u64), restored: Restored, now: Instant) -> Raft {
        let (config, seed) = setup;

        // The log begins after the snapshot, which also names the members at that point.
        let mut snapshot = restored.snapshot;
        let (base, membership) = match &snapshot {
            Some(snapshot) => (snapshot.covers, Arc::clone(&snapshot.membership)),
            None => (Position::ZERO, Arc::new(restored.bootstrap)),
        };
        let lineage = (snapshot.as_mut()).map_or(Lineage::of(base, []), Snapshot::take_lineage);
        let is_new = restored.term == Term::ZERO
            && base == Position::ZERO
            && restored.incarnation == Incarnation::FIRST;
        let log = Log::after(base, lineage, restored.entries);
        let commit = restored.commit.max(base.index).min(log.last().index);

        let timer = Timer {
            set_at: now,
            fires_at: now,
        };
        let durability = if restored.unsynced {
            Durability::unsynced(log.last().index)
        } else {
            Durability::recovered(log.last().index)
        };

        // The run before may have heard from a leader just before it ended. That leader's lease
        // relies on this server not voting for an election timeout, so a restart waits as long.
        let wait = if is_new {
            Duration::ZERO
        } else {
            config.election_timeout_min
        };

        let mut raft = Raft {
            id,
            incarnation: restored.incarnation,
            heard_incarnations: Vec::new(),
            addressed_as: None,
            memberships: Memberships::from_log(membership, &log),
            rng: Rng::new(seed),
            run: StableHash::default().text("run").number(seed).finish(),
            term: restored.term,
            vote: restored.vote,
            durability,
            unsynced: restored.unsynced,
            log,
            commit,
            snapshot,
            role: Role::Follower(Follower {
                leader: None,
                timer,
                reads: ForwardedReads::default(),
            }),
            stickiness: LeaderStickiness {
                until: now + wait,
                why: StickinessReason::Restarted,
            },
            led_at: None,
            incoming: None,
            latest: now,
            mutants: Mutants::default(),
            founding: None,
            level: Level::NEWEST,
            start_check: None,
            may_have_voted_in: Term::ZERO,
            lost_leader_of: Term::ZERO,
            is_disk_stalled: false,
            vote_times: VoteTimes::default(),
            flow: FlowControl::default(),
            short_timers_until: None,
            abstains_until: None,
            counts_promises: false,
            earlier_promise: None,
            config,
        };

        raft.reset_election_timer(now);
        raft.assert_invariants();
        raft
    }

    /// Gives a decoded server the log that it had when it was encoded.
    #[must_use]
    pub fn with_log(self, log: Log) -> Raft {
        Raft { log, ..self }
    }

    /// Frees the memory of old entries beyond `memory_bytes`. The host has applied everything up to
    /// `applied`, and reads these entries from its disk if a follower needs them.
    pub fn unload_log(&mut self, applied: Index) {
        // Some injected bugs replace committed entries.
        if self.has_no_mutants() {
            let stored = self.durability.durable_last().min(applied);
            self.log.unload(stored, self.config.memory_bytes);
        }
    }

    /// Marks all entries up to `applied` as being on the disk only. It is for a host that has
    /// applied them during its recovery, and restored them without their payloads.
    pub fn unload_applied(&mut self, applied: Index) {
        self.log.unload_all(applied);
    }

    /// Panics if one of the invariants that [`Raft`] lists is broken.
    pub(crate) fn assert_invariants(&self) {
        let base = self.log.base().index;
        let last = self.log.last().index;
        assert!(
            base <= self.commit && self.commit <= last,
            "{}: base {base} <= commit {} <= last {last}",
            self.id,
            self.commit
        );

        let covered = self
            .snapshot
            .as_ref()
            .map_or(Index::ZERO, |snapshot| snapshot.covers.index);
        assert!(
            covered >= base,
            "{}: a snapshot of {covered} covers the base {base}",
            self.id
        );

        if let Role::Leader(leader) = &self.role {
            for progress in &leader.progress {
                let matched = progress.matched;
                let next = progress.next;
                assert!(
                    matched < next && next <= last.next(),
                    "{}: {} has matched {matched} < next {next} <= {}",
                    self.id,
                    progress.node,
                    last.next()
                );
            }
        }
    }
}

/// Access for hosts, metrics and the playground.
impl Raft {
    /// Panics if something that is kept beside the log differs from what the log says. It reads
    /// all uncommitted entries, so it is for tests and checks.
    pub fn check_invariants(&self) {
        self.assert_invariants();
        if let Role::Leader(leader) = &self.role {
            let uncommitted = self.log.range(self.commit, self.log.last().index);
            let bytes: u64 = uncommitted.map(|entry| entry.payload.len()).sum();
            let id = self.id;
            let kept = leader.uncommitted_bytes;
            // After a deviation, a snapshot can replace the log of a leader.
            if self.has_no_mutants() {
                assert_eq!(kept, bytes, "{id} counts its uncommitted bytes");
            }
            for follower in &leader.progress {
                follower.check_invariants();
            }
        }
    }

    #[must_use]
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// Returns whether this server is a voter, a learner or neither, according to its own log.
    #[must_use]
    pub fn standing(&self) -> Standing {
        if self.is_vote_on_hold() {
            return Standing::VoteOnHold;
        }
        self.membership().standing(self.id)
    }

    /// Returns the state of flow control and of shortened timers, for tests that compare states.
    #[must_use]
    pub fn flow_control(&self) -> impl Serialize {
        (&self.flow, self.short_timers_until)
    }

    #[must_use]
    pub fn stickiness(&self) -> LeaderStickiness {
        let bound_until = self.bound_until(self.stickiness.until);
        LeaderStickiness {
            until: bound_until.unwrap_or(self.stickiness.until),
            ..self.stickiness
        }
    }

    /// Returns the snapshot that is arriving from a leader.
    #[must_use]
    pub fn incoming(&self) -> Option<&IncomingSnapshot> {
        self.incoming.as_ref()
    }

    /// Returns the current term, which may not be durable yet.
    #[must_use]
    pub fn term(&self) -> Term {
        self.term
    }

    /// Returns the candidate that this server voted for in the current term.
    #[must_use]
    pub fn vote(&self) -> Option<NodeId> {
        self.vote
    }

    #[must_use]
    pub fn role(&self) -> &Role {
        &self.role
    }

    /// Returns the leader of the current term, or `None` until this server hears from it.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        match &self.role {
            Role::Follower(follower) => follower.leader,
            Role::PreCandidate(_) | Role::Candidate(_) => None,
            Role::Leader(_) => Some(self.id),
        }
    }

    #[must_use]
    pub fn log(&self) -> &Log {
        &self.log
    }

    /// Returns the commit index. The host may apply all entries up to it.
    #[must_use]
    pub fn commit(&self) -> Index {
        self.commit
    }

    /// The last index of the log's durable part.
    #[must_use]
    pub fn durable_last(&self) -> Index {
        self.durability.durable_last()
    }

    /// Returns the number of the newest record in [`Output::records`](crate::Output::records).
    #[must_use]
    pub fn records_issued(&self) -> u64 {
        self.durability.issued()
    }

    /// Whether a power failure could still take what this server was restored from.
    #[must_use]
    pub fn is_unsynced(&self) -> bool {
        self.unsynced && !self.durability.is_durable(1)
    }

    /// Returns the messages that wait for the disk, oldest first. Each comes with the number of the
    /// record that it waits for, and its receiver.
    pub fn waiting_messages(&self) -> impl Iterator<Item = &(u64, NodeId, Message)> {
        self.durability.waiting_messages()
    }

    /// The newest snapshot, which followers may need.
    #[must_use]
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.snapshot.as_ref()
    }
}
