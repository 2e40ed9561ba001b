//! When two servers count as being in the same state.
//!
//! The digest covers everything that decides what a server does next. It leaves out:
//!
//! - The numbers and bytes of records and writes. The digest has which write a message waits for,
//!   and what a restart would find after each write.
//! - The random number generator. It only draws election timeouts, and the explorer chooses which
//!   timer ends first.
//! - Instants, if servers have separate clocks ([`Clocks::Own`]). Time then matters in three ways
//!   only: a deadline comes, at any moment that the explorer chooses; a server stops sticking to
//!   its leader, which the digest has as a yes or no; and a part of a snapshot is sent again at the
//!   next heartbeat. Rounds matter only to leases and reads, which are not explored there. Without
//!   rounds, no round trip is measured, so the windows of flow control never change.
//! - What follows from the rest, such as the level, the founding and whether a vote is being
//!   stored.
//! - What only status messages use, and timers that last longer than any model.
//!
//! `steps.rs` fails a model in which two servers with equal digests take different steps.

use super::server::Server;
use flotilla_core::raft::{
    Candidate, Follower, HandOver, Leader, Message, PreCandidate, Progress, ProgressState, Role,
    SnapshotTransfer,
};
use flotilla_core::types::{Fingerprint, Instant, NodeId};
use std::hash::{Hash, Hasher};

/// No model has more servers.
const MAX_NODES: u32 = 3;

/// How the servers' clocks relate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Clocks {
    /// Each server has its own. Raft without leases relies on nothing more.
    Own,
    /// All servers share one clock, which moves from one instant that matters to the next. Due
    /// deadlines are handled first.
    Shared,
}

pub fn of(server: &Server, clocks: Clocks) -> u64 {
    let to = &mut Fingerprint::default();
    let raft = server.replica.raft();
    (raft.term(), raft.vote(), raft.log(), raft.commit()).hash(to);
    raft.snapshot().map(|snapshot| snapshot.covers).hash(to);
    raft.incoming().hash(to);
    (raft.membership(), raft.durable_last()).hash(to);
    let heard = (1..=MAX_NODES).map(|node| raft.incarnation_of(NodeId(node)));
    (raft.incarnation(), heard.collect::<Vec<_>>()).hash(to);
    (server.replica.applied(), server.replica.applied_digest()).hash(to);
    server.replica.superseded().hash(to);

    let promise = raft.stickiness().until;
    let config = &server.replica.config().raft;
    if (config.pre_vote || config.check_quorum) && server.clock < promise {
        (true, (clocks == Clocks::Shared).then_some(promise)).hash(to);
    }

    role(raft.role(), clocks, to);
    if clocks == Clocks::Shared {
        let flow_control = postcard::to_vec(&raft.flow_control());
        flow_control.expect("checkpoints store it").hash(to);
    }

    (&server.durable, &server.asked).hash(to);
    disk(server, clocks, to);
    to.finish()
}

/// Removes what decides nothing from a message: clock readings, and rounds if servers have
/// separate clocks.
pub fn plain(mut message: Message, clocks: Clocks) -> Message {
    let own = clocks == Clocks::Own;
    match &mut message {
        Message::AppendRequest(request) if own => request.round = 0,
        Message::SnapshotRequest(request) if own => request.round = 0,
        Message::SnapshotResponse(response) if own => response.round = 0,
        Message::AppendResponse(response) => {
            response.clock = Instant::ZERO;
            if own {
                response.round = 0;
            }
        }
        _ => {}
    }
    message
}

fn disk(server: &Server, clocks: Clocks, to: &mut Fingerprint) {
    let newest_in_flight = server.writes.iter().map(|pending| pending.upto).max();
    for pending in &server.writes {
        let lane = pending.write.id.queue;
        (lane, server.durable_after(lane)).hash(to);
    }
    server.replica.writes_pending().hash(to);
    for (record, node, message) in server.replica.raft().waiting_messages() {
        (
            Some(*record) <= newest_in_flight,
            node,
            plain(message.clone(), clocks),
        )
            .hash(to);
    }
}

/// Hashes a role. Names every field, so that the compiler reports a new one.
fn role(role: &Role, clocks: Clocks, to: &mut Fingerprint) {
    let shared = |at: Instant| (clocks == Clocks::Shared).then_some(at);
    std::mem::discriminant(role).hash(to);
    match role {
        Role::Follower(Follower {
            leader,
            timer,
            reads,
        }) => (leader, shared(timer.fires_at), reads).hash(to),
        Role::PreCandidate(PreCandidate { votes, timer }) => {
            (sorted(votes), shared(timer.fires_at)).hash(to);
        }
        Role::Candidate(Candidate {
            votes,
            own_vote: _,
            timer,
        }) => (sorted(votes), shared(timer.fires_at)).hash(to),
        Role::Leader(leader) => self::leader(leader, clocks, to),
    }
}

fn leader(leader: &Leader, clocks: Clocks, to: &mut Fingerprint) {
    let Leader {
        progress,
        first_of_term,
        reads,
        lease,
        hand_over,
        uncommitted_bytes,
        snapshot_paced_until: _,
        heartbeat_at,
        withheld: _,
    } = leader;

    (first_of_term, reads, uncommitted_bytes).hash(to);
    if clocks == Clocks::Shared {
        (lease, heartbeat_at).hash(to);
    }
    if let Some(HandOver {
        to: successor,
        until: _,
        asked,
    }) = hand_over
    {
        (successor, asked).hash(to);
    }

    for follower in progress {
        self::progress(follower, clocks, to);
    }
}

fn progress(progress: &Progress, clocks: Clocks, to: &mut Fingerprint) {
    let Progress {
        node,
        matched,
        next,
        state,
        round,
        heard_at,
        clock: _,
        matched_round,
        read_round,
        removed_at,
    } = progress;

    (node, matched, next, removed_at.is_some()).hash(to);
    if clocks == Clocks::Shared {
        (round, matched_round, read_round, heard_at, removed_at).hash(to);
    }

    match state {
        ProgressState::Probe { waiting } => (0, waiting).hash(to),
        ProgressState::Replicate { inflight } => (1, inflight).hash(to),
        ProgressState::Snapshot(SnapshotTransfer {
            covers,
            acknowledged,
            sent,
            total,
            claimed,
            moved_at,
        }) => {
            (2, covers, acknowledged, sent, total).hash(to);
            (claimed, moved_at.is_some()).hash(to);
        }
    }
}

/// Sorts votes, because their order decides nothing.
fn sorted<T: Copy + Ord>(votes: &[T]) -> Vec<T> {
    let mut votes = votes.to_vec();
    votes.sort_unstable();
    votes
}
