//! The messages between servers, with one type for each.
//!
//! | request | sent by | source |
//! |---|---|---|
//! | [`PreVoteRequest`] | pre-candidate | dissertation, section 9.6 |
//! | [`VoteRequest`] | candidate | Raft paper, figure 2, RequestVote |
//! | [`AppendRequest`] | leader | Raft paper, figure 2, AppendEntries |
//! | [`SnapshotRequest`] | leader | Raft paper, figure 13, InstallSnapshot |
//! | [`ReadIndexRequest`] | follower | dissertation, section 6.4 |
//! | [`ReportRequest`] | a server that starts | `extensions/start_check.rs` |
//! | [`TimeoutNow`] | leader | dissertation, section 3.10 |
//!
//! Each request but the last has a response. Any message may be lost, delayed or repeated.
//!
//! A message that relies on an entry also has the `nonce` that tells it from others with the same
//! position (`extensions/lineage.rs`). `encoding.rs` stores these fields.

use crate::{Entry, EntryId, Nonce};
use bytes::Bytes;
use flotilla_types::{Duration, Index, Instant, Position, Term};
use serde::{Deserialize, Serialize};

/// What one server sends to another. A host may lose, delay, duplicate or reorder messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Message {
    PreVoteRequest(PreVoteRequest),
    PreVoteResponse(PreVoteResponse),
    VoteRequest(VoteRequest),
    VoteResponse(VoteResponse),
    AppendRequest(AppendRequest),
    AppendResponse(AppendResponse),
    SnapshotRequest(SnapshotRequest),
    SnapshotResponse(SnapshotResponse),
    ReadIndexRequest(ReadIndexRequest),
    ReadIndexResponse(ReadIndexResponse),
    TimeoutNow(TimeoutNow),
    /// A leader's question for the layer above Raft. Raft ignores it.
    StatusRequest(Status),
    StatusResponse(Status),
    ReportRequest(ReportRequest),
    ReportResponse(ReportResponse),
}

/// What the layer above consensus asks or says about a server. Raft does not look inside.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Status {
    pub term: Term,
    pub content: Bytes,
}

impl Message {
    /// The sender's term when it sent the message.
    #[must_use]
    pub fn term(&self) -> Term {
        match self {
            Message::PreVoteRequest(message) => message.term,
            Message::PreVoteResponse(message) => message.term,
            Message::TimeoutNow(message) => message.term,
            Message::VoteRequest(message) => message.term,
            Message::VoteResponse(message) => message.term,
            Message::AppendRequest(message) => message.term,
            Message::AppendResponse(message) => message.term,
            Message::SnapshotRequest(message) => message.term,
            Message::SnapshotResponse(message) => message.term,
            Message::ReadIndexRequest(message) => message.term,
            Message::ReadIndexResponse(message) => message.term,
            Message::StatusRequest(message) | Message::StatusResponse(message) => message.term,
            Message::ReportRequest(message) => message.report.term,
            Message::ReportResponse(message) => message.report.term,
        }
    }

    /// Returns the entry of a leader's log that the receiver compares with its own.
    #[must_use]
    pub fn compared_entry(&self) -> Option<EntryId> {
        match self {
            Message::AppendRequest(request) => Some(request.previous_id()),
            Message::SnapshotRequest(request) => Some(request.covers_id()),
            Message::ReadIndexResponse(response) => response.entry_id(),
            _ => None,
        }
    }

    /// Whether it carries a [`Status`].
    #[must_use]
    pub fn is_status(&self) -> bool {
        matches!(self, Message::StatusRequest(_) | Message::StatusResponse(_))
    }

    /// Whether it carries a [`LogReport`].
    #[must_use]
    pub fn is_report(&self) -> bool {
        matches!(self, Message::ReportRequest(_) | Message::ReportResponse(_))
    }

    /// Tells whether this message acknowledges all that `earlier` does, which then need not be
    /// sent.
    #[must_use]
    pub fn includes(&self, earlier: &Message) -> bool {
        let (Message::AppendResponse(later), Message::AppendResponse(earlier)) = (self, earlier)
        else {
            return false;
        };
        let AppendOutcome::Accepted { matched } = later.outcome else {
            return false;
        };
        let AppendOutcome::Accepted { matched: before } = earlier.outcome else {
            return false;
        };

        later.term == earlier.term && later.round >= earlier.round && matched >= before
    }
}

/// Asks a voter whether it would vote for the sender in the next term. No server's term changes.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PreVoteRequest {
    /// The sender's current term, before the election.
    pub term: Term,
    pub last: Position,
}

/// Says whether the sender would vote for the pre-candidate. It commits the sender to nothing.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct PreVoteResponse {
    pub term: Term,
    /// The term of the request.
    pub asked: Term,
    pub granted: bool,
}

/// A candidate's request for a vote: the paper's RequestVote.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct VoteRequest {
    pub term: Term,
    /// The candidate's last entry: lastLogTerm and lastLogIndex.
    pub last: Position,
    pub campaign: CampaignType,
}

/// Why a candidate started its election.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum CampaignType {
    /// Its election timer ran out. Voters that have just heard from a leader refuse.
    Election,
    /// The leader asked it to, and gave up its own lease before. Voters need not wait.
    Transfer,
}

/// The leader asks a follower that has every entry to start an election at once.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct TimeoutNow {
    pub term: Term,
}

/// A voter's answer. A granted vote leaves only once it is durable.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct VoteResponse {
    pub term: Term,
    pub granted: bool,
}

/// New entries or a heartbeat from the leader: the paper's AppendEntries.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct AppendRequest {
    pub term: Term,
    /// The entry just before `entries`. The follower's log must have it.
    pub previous: Position,
    /// That of `previous`.
    #[serde(skip)]
    pub nonce: Nonce,
    /// Contiguous, from `previous.index + 1` on. Empty in a heartbeat.
    pub entries: Vec<Entry>,
    /// How many entries the host must still read from its disk into `entries`, before it sends the
    /// message. It may read fewer. 0 if the leader has them in memory.
    #[serde(skip)]
    pub to_read: u64,
    /// The leader's commit index: leaderCommit.
    pub commit: Index,
    /// Numbers the leader's checks that it still leads; the follower returns it. From the answers
    /// the leader learns that it still led after a read arrived, and when its lease began.
    pub round: u64,
}

impl AppendRequest {
    #[must_use]
    pub fn previous_id(&self) -> EntryId {
        EntryId {
            position: self.previous,
            nonce: self.nonce,
        }
    }

    pub fn entry_ids(&self) -> impl Iterator<Item = EntryId> {
        self.entries.iter().scan(self.previous_id(), |id, entry| {
            *id = id.followed_by(entry);
            Some(*id)
        })
    }
}

/// A follower's answer to an append. An acknowledgement leaves only once the entries are durable.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct AppendResponse {
    pub term: Term,
    pub round: u64,
    /// The follower's clock when it received the request. The leader measures the clock's speed
    /// with it.
    pub clock: Instant,
    pub outcome: AppendOutcome,
    /// That of the follower's entry at `matched`, if it has accepted the append.
    #[serde(skip)]
    pub nonce: Nonce,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum AppendOutcome {
    /// The follower's log matches the leader's up to `matched`, and that part is durable.
    Accepted { matched: Index },
    /// The follower's log does not have the previous entry.
    Rejected(Conflict),
    /// An early answer to a heartbeat whose full answer waits for the disk. It confirms the round,
    /// and says nothing about the log.
    Storing,
}

/// What a follower says about its log when it rejects an append. It lets the leader skip a whole
/// term of conflicting entries at once (Raft paper, end of section 5.3).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Conflict {
    /// `previous` of the request, which tells this answer from an older one.
    pub previous: Position,
    /// The last index of the follower's log.
    pub last: Index,
    /// If the follower has an entry of another term at that index: that term, and the first index
    /// with it.
    pub conflicting: Option<Position>,
}

/// One piece of the leader's snapshot: the paper's InstallSnapshot.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SnapshotRequest {
    pub term: Term,
    /// As in [`AppendRequest::round`].
    pub round: u64,
    /// The last entry that the snapshot covers: lastIncludedTerm and lastIncludedIndex.
    pub covers: Position,
    /// That of `covers`.
    #[serde(skip)]
    pub nonce: Nonce,
    /// Where `data` starts in the snapshot, in bytes.
    pub offset: u64,
    /// The size of the whole snapshot in bytes.
    pub total: u64,
    /// The CRC-32C of the whole snapshot. Equal snapshots of two leaders have equal pieces.
    pub checksum: u32,
    pub data: Bytes,
    /// How many bytes the host must still read from the snapshot's file into `data`, before it
    /// sends the message. 0 if the leader has the bytes in memory.
    #[serde(skip)]
    pub to_read: u64,
}

impl SnapshotRequest {
    #[must_use]
    pub fn covers_id(&self) -> EntryId {
        EntryId {
            position: self.covers,
            nonce: self.nonce,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SnapshotResponse {
    pub term: Term,
    pub round: u64,
    pub covers: Position,
    pub outcome: SnapshotOutcome,
    /// That of the follower's entry at `matched`, if the snapshot is installed.
    #[serde(skip)]
    pub nonce: Nonce,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum SnapshotOutcome {
    /// The follower has this many bytes without a gap. The next piece starts there.
    Received { bytes: u64 },
    /// The follower has everything that the snapshot covers, durably.
    Installed { matched: Index },
}

/// A follower asks which index it must have applied before it answers a read.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReadIndexRequest {
    pub term: Term,
    pub read: ReadTag,
    pub via: ReadVia,
}

/// Names a read of a follower. Numbers start again with each run of a server, and an answer to an
/// earlier run could let it return old data. So the run is part of the name.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReadTag {
    pub run: u64,
    /// The number that the host chose for the read.
    pub number: u64,
}

/// How a leader makes sure that it still leads when a read arrives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ReadVia {
    /// With a round of messages to a quorum. This needs no clock.
    Quorum,
    /// With its lease, if it has one. This needs no message, but clocks must stay within their
    /// bound.
    Lease,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ReadIndexResponse {
    pub term: Term,
    pub read: ReadTag,
    /// What must be applied before the read is answered. `None` if the server does not lead.
    pub index: Option<Index>,
    /// That of the leader's entry at `index`.
    #[serde(skip)]
    pub nonce: Nonce,
}

impl ReadIndexResponse {
    /// Returns the entry at the read index, which is always of the leader's term.
    #[must_use]
    pub fn entry_id(&self) -> Option<EntryId> {
        Some(EntryId {
            position: Position::new(self.term, self.index?),
            nonce: self.nonce,
        })
    }
}

/// A server that has just started asks what another one has.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ReportRequest {
    /// A number that differs for each start of the sender. The answer repeats it.
    pub run: u64,
    /// Whether the sender ignores all other messages until its wait is over.
    pub is_waiting: bool,
    /// What the sender has, for a receiver that has just started too.
    pub report: LogReport,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ReportResponse {
    /// See [`ReportRequest::run`].
    pub run: u64,
    pub report: LogReport,
}

/// What a server has, and whether it can be elected with that.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
pub struct LogReport {
    pub term: Term,
    pub last: Position,
    /// The last entry that it knows to be committed.
    pub committed: Position,
    /// False if it starts no election, as while its vote is on hold.
    pub may_lead: bool,
    /// How long it may need to be elected. Zero from release 0.11.0, which doesn't say.
    pub wait: Duration,
    pub is_disk_stalled: bool,
}
