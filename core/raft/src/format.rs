//! The state of consensus in a checkpoint of a recording, as release 0.2.0 encodes it: by position. These types never
//! change. Each type that a field names is public and closed, or is encoded as one of these.

use crate::reads::{self, Reader};
use crate::{
    ClockRate, Entry, IncomingSnapshot, LeaderStickiness, Membership, Message, ReadId, Role,
    Snapshot,
};
use crate::{clock, durability, log, membership_change, slow_disk};
use bytes::Bytes;
use flotilla_types::{
    Address, Duration, Incarnation, Index, Instant, Level, List, NodeId, Position, Rng, Term,
};
use serde::{Deserialize, Serialize};
use std::collections::VecDeque;
use std::sync::Arc;

#[derive(Serialize, Deserialize)]
pub(crate) struct Raft {
    pub(crate) id: NodeId,
    pub(crate) incarnation: Incarnation,
    pub(crate) heard_incarnations: Vec<Address>,
    pub(crate) memberships: membership_change::Memberships,
    pub(crate) rng: Rng,
    pub(crate) run: u64,
    pub(crate) term: Term,
    pub(crate) vote: Option<NodeId>,
    pub(crate) log: log::Log,
    pub(crate) commit: Index,
    pub(crate) snapshot: Option<Snapshot>,
    pub(crate) role: Role,
    pub(crate) durability: durability::Durability,
    pub(crate) unsynced: bool,
    pub(crate) stickiness: LeaderStickiness,
    pub(crate) led_at: Option<Instant>,
    pub(crate) incoming: Option<IncomingSnapshot>,
    pub(crate) latest: Instant,
    pub(crate) founding_command: Option<Bytes>,
    pub(crate) foreign_from: Option<Index>,
    pub(crate) level: Level,
    pub(crate) vote_times: slow_disk::VoteTimes,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct ClockReadings {
    pub(crate) anchor: Option<clock::Reading>,
    pub(crate) rate: Option<ClockRate>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Reading {
    pub(crate) sent: Instant,
    pub(crate) received: Instant,
    pub(crate) theirs: Instant,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Durability {
    pub(crate) issued: u64,
    pub(crate) durable: u64,
    pub(crate) hard_state: u64,
    pub(crate) log: u64,
    pub(crate) ends: VecDeque<(u64, Index)>,
    pub(crate) durable_last: Index,
    pub(crate) waiting: VecDeque<(u64, NodeId, Message)>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Lease {
    pub(crate) round: u64,
    pub(crate) began: VecDeque<(u64, Instant)>,
    pub(crate) confirmed: Option<Instant>,
    pub(crate) forfeited: bool,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Log {
    pub(crate) terms: Vec<Position>,
    pub(crate) last: Index,
    pub(crate) disk_only: Index,
    pub(crate) entries: List<Entry>,
    pub(crate) bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Memberships(pub(crate) Vec<(Index, Arc<Membership>)>);

#[derive(Serialize, Deserialize)]
pub(crate) struct Inflight {
    pub(crate) appends: VecDeque<(Index, u64)>,
    pub(crate) bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct LeaderReads {
    pub(crate) confirming: Option<reads::Confirming>,
    pub(crate) queued: Vec<Reader>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Confirming {
    pub(crate) round: u64,
    pub(crate) index: Index,
    pub(crate) readers: Vec<Reader>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct ForwardedReads {
    pub(crate) asked: Vec<(ReadId, Instant)>,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct VoteTimes {
    pub(crate) storing_since: Option<Instant>,
    pub(crate) asked: Option<(Term, Instant)>,
    pub(crate) late: Duration,
}
