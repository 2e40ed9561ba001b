//! What a server knows only while it has a certain role.
//!
//! Every server starts as a follower. A timeout makes it a pre-candidate, a majority of pre-votes a
//! candidate, and a majority of votes the leader. A higher term makes any of them a follower again.

use crate::dissertation::lease::Lease;
use crate::paper::reads::{ForwardedReads, LeaderReads};
use crate::{HandOver, Progress};
use flotilla_types::{Index, Instant, NodeId};
use serde::{Deserialize, Serialize};

/// The role of a server in its term (Raft paper, figure 4).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Role {
    Follower(Follower),
    /// Asks for pre-votes.
    PreCandidate(PreCandidate),
    /// Asks for votes.
    Candidate(Candidate),
    Leader(Leader),
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Follower {
    /// The leader of this term, or `None` until the server hears from it.
    pub leader: Option<NodeId>,
    pub timer: Timer,
    /// Reads that wait for the leader's answer.
    pub reads: ForwardedReads,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PreCandidate {
    /// What each voter answered, this server first.
    pub votes: Vec<(NodeId, bool)>,
    pub timer: Timer,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Candidate {
    /// What each voter answered. The candidate's own vote counts once it is durable.
    pub votes: Vec<(NodeId, bool)>,
    /// The number of the disk record with the candidate's own vote.
    pub own_vote: u64,
    pub timer: Timer,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Leader {
    /// The progress of all other members, and for a while of removed ones, sorted by id.
    pub progress: Vec<Progress>,
    /// The first entry of the leader's term. Until it is committed, the leader can't know what else
    /// is.
    pub first_of_term: Index,
    pub reads: LeaderReads,
    pub lease: Lease,
    /// Set while the leader transfers leadership.
    pub hand_over: Option<HandOver>,
    /// Payload bytes of uncommitted entries.
    pub uncommitted_bytes: u64,
    /// When the configured bandwidth allows the next piece of a snapshot.
    pub snapshot_paced_until: Instant,
    /// When the next heartbeat is due.
    pub heartbeat_at: Instant,
    /// The newest entry of an earlier term that a majority has stored. That alone does not commit
    /// it.
    pub withheld: Index,
}

/// An election timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Timer {
    pub set_at: Instant,
    pub fires_at: Instant,
}
