//! The Raft consensus algorithm as a pure state machine.
//!
//! Raft keeps a log of commands equal on several servers. A **leader** takes new commands, copies
//! them to its **followers**, and **commits** a command once a majority has stored it. If the
//! leader fails, the others elect a new one. The papers explain why this is safe: Ongaro and
//! Ousterhout, "In Search of an Understandable Consensus Algorithm" (extended version), here "the
//! Raft paper", and Ongaro's dissertation, "Consensus: Bridging Theory and Practice".
//!
//! [`Raft`] is one server. Its host calls it with the time and one input: a message, a deadline, a
//! report that the disk has stored something, or new commands. The server changes its state and
//! fills an [`Output`]: messages to send, records to write, answers to reads, and events that say
//! what happened and why. It has no clock, disk, network or randomness of its own, and it never
//! looks inside commands and snapshots.
//!
//! # The papers' words
//!
//! | in the papers | here |
//! |---|---|
//! | currentTerm, votedFor | [`Raft::term`], [`Raft::vote`] |
//! | log\[\], an entry's index and term | [`Log`], [`Position`](flotilla_types::Position) |
//! | commitIndex | [`Raft::commit`]; the host keeps lastApplied |
//! | nextIndex\[\], matchIndex\[\] | [`Progress::next`], [`Progress::matched`] |
//! | follower, candidate, leader | [`Role`], with one type for what each role knows |
//! | RequestVote | [`VoteRequest`], [`VoteResponse`] |
//! | AppendEntries, heartbeat | [`AppendRequest`], [`AppendResponse`] |
//! | InstallSnapshot | [`SnapshotRequest`], [`SnapshotResponse`] |
//! | configuration, joint consensus | [`Membership`], [`Membership::is_joint`] |
//! | leadership transfer | [`HandOver`], [`TimeoutNow`] |
//! | ReadIndex, lease | [`ReadVia`], [`ReadIndexRequest`] |
//!
//! # Where to start
//!
//! Read `rules.rs` beside figure 2 of the paper. Each rule there is a short, pure function. The
//! other modules ask a rule and do what it says, and each opens with a tutorial on its part:
//!
//! | what is decided | rule | who asks it |
//! |---|---|---|
//! | what a message's term means | `message_term` | `handle_message` in `raft.rs` |
//! | whether to grant a vote | `vote` | `on_vote_request` in `voting.rs` |
//! | whether a candidate has won | `election` | `count_vote` in `election.rs` |
//! | whether to accept an append | `append` | `on_append` in `follower.rs` |
//! | which entries are removed | `merge` | `append_entries` in `follower.rs` |
//! | how far a follower commits | `follower_commit` | `follow_commit` in `commit.rs` |
//! | how far the leader commits | `leader_commit` | `advance_commit` in `commit.rs` |
//! | whether a read is confirmed | `read` | `confirm_reads` in `reads.rs` |
//! | whether the lease holds | `lease` | `reads_by_lease` in `lease.rs` |
//! | what a snapshot does to the log | `install` | `handle_snapshot_stored` in `snapshot.rs` |
//! | how a change of members begins | `change` | `begin_change` in `membership_change.rs` |
//!
//! To follow one write, begin with `propose_commands` in `leader.rs`, and go on to
//! `replication.rs`, `follower.rs`, `durability.rs` and `commit.rs`. `rejoin.rs` goes beyond the
//! papers: it lets a server that lost data return without breaking any rule.
//!
//! On a first reading, skip `mutants.rs`, `own_rules.rs` and every call of a function `bug_*`. They
//! let the playground break the rules, and do nothing in a real server. Skip `released.rs` too. It
//! has the functions that programs call, such as [`Raft::on_message`], which only pass their
//! arguments on.
//!
//! # What is missing
//!
//! - There are no witnesses, which vote without a log, and no priorities among candidates.
//! - A leader sends the whole log itself. Followers don't pass entries on to each other.
//! - Followers don't forward commands. The host sends clients to the leader.

mod clock;
mod commit;
mod config;
mod durability;
mod election;
mod entry;
mod event;
mod flow_control;
mod follower;
mod founding;
mod leader;
mod lease;
mod log;
mod membership;
mod membership_change;
mod message;
mod mutants;
mod output;
mod own_rules;
mod progress;
pub mod quorum;
mod raft;
mod reads;
mod rejoin;
mod release;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
mod replication;
mod role;
#[rustfmt::skip]
mod rules;
mod running_time;
mod slow_disk;
mod snapshot;
mod snapshot_sending;
mod stickiness;
#[cfg(test)]
mod tests;
mod transfer;
mod voting;
mod window;

pub use clock::{ClockRate, ClockReadings};
pub use config::Config;
pub use entry::{Entry, Payload};
pub use event::{
    AppendRefusal, CampaignReason, ClockJump, CommitReason, FollowReason, InstalledLog,
    LeaseRefusal, TransferRefusal, VoteRefusal,
};
pub use leader::ProposeRefusal;
pub use log::{Fit, Log};
pub use membership::{ChangeRefusal, Membership, MembershipChange, Standing};
pub use message::{
    AppendOutcome, AppendRequest, AppendResponse, CampaignType, Conflict, Message, PreVoteRequest,
    PreVoteResponse, ReadIndexRequest, ReadIndexResponse, ReadTag, ReadVia, SnapshotOutcome,
    SnapshotRequest, SnapshotResponse, Status, TimeoutNow, VoteRequest, VoteResponse,
};
pub use output::{CommittedConflict, EventLevel, Persist, ReadId, ReadOutcome, ReceivedSnapshot};
pub use own_rules::{RuleAnswer, RuleDecision, RuleQuestion};
pub use progress::{Inflight, Progress, ProgressState, SnapshotTransfer};
pub use raft::{Raft, Restored};
pub use rejoin::MemberIncarnation;
#[allow(deprecated)]
pub use released::{BugEffect, Event, Output};
pub use role::{Candidate, Follower, Leader, PreCandidate, Role, Timer};
pub use snapshot::{IncomingSnapshot, Snapshot};
pub use stickiness::{Contact, LeaderStickiness, StickinessReason};
pub use transfer::HandOver;

/// For the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::event::Event;
    pub use crate::flow_control::StoredEntries;
    pub use crate::mutants::BugEffect;
    pub use crate::output::Output;
    pub use crate::release::{ReleaseFive, ReleaseFour};
    pub use crate::rules::{Ask, Election, Voter, election, vote};
}
