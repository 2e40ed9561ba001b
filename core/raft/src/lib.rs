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
//! | whether to grant a vote | `vote` | `on_vote_request` in `paper/voting.rs` |
//! | whether a candidate has won | `election` | `count_vote` in `paper/election.rs` |
//! | whether to accept an append | `append` | `on_append` in `paper/follower.rs` |
//! | which entries are removed | `merge` | `append_entries` in `paper/follower.rs` |
//! | how far a follower commits | `follower_commit` | `follow_commit` in `paper/commit.rs` |
//! | how far the leader commits | `leader_commit` | `advance_commit` in `paper/commit.rs` |
//! | whether a read is confirmed | `read` | `confirm_reads` in `paper/reads.rs` |
//! | whether the lease holds | `lease` | `reads_by_lease` in `dissertation/lease.rs` |
//! | what a snapshot does to the log | `install` | `handle_snapshot_stored` in `paper/snapshot.rs` |
//! | how a change of members begins | `change` | `begin_change` in `paper/membership_change.rs` |
//!
//! To follow one write, begin with `propose_commands` in `paper/leader.rs`, and go on to
//! `paper/replication.rs`, `paper/follower.rs`, `paper/durability.rs` and `paper/commit.rs`.
//! `additions/rejoin.rs` goes beyond the papers: it lets a server that lost data return without
//! breaking any rule.
//!
//! On a first reading, skip `deviations/mutants.rs`, `deviations/own_rules.rs` and every call of a
//! function `bug_*`. They let the playground break the rules, and do nothing in a real server. Skip
//! `released.rs` too. It has the functions that programs call, such as [`Raft::on_message`], which
//! only pass their arguments on.
//!
//! # What is missing
//!
//! - There are no witnesses, which vote without a log, and no priorities among candidates.
//! - A leader sends the whole log itself. Followers don't pass entries on to each other.
//! - Followers don't forward commands. The host sends clients to the leader.

mod additions;
mod config;
mod deviations;
mod dissertation;
mod event;
mod inputs;
mod message;
mod output;
mod paper;
pub mod quorum;
mod raft;
mod release;
#[cfg_attr(
    all(clippy, not(test)),
    deprecated = "working code uses the open types"
)]
#[allow(deprecated)]
mod released;
#[rustfmt::skip]
mod rules;
#[cfg(test)]
mod tests;

pub use additions::clock::{ClockRate, ClockReadings};
pub use additions::rejoin::MemberIncarnation;
pub use config::Config;
pub use deviations::own_rules::{RuleAnswer, RuleDecision, RuleQuestion};
pub use dissertation::stickiness::{Contact, LeaderStickiness, StickinessReason};
pub use dissertation::transfer::HandOver;
pub use event::{
    AppendRefusal, CampaignReason, ClockJump, CommitReason, FollowReason, InstalledLog,
    LeaseRefusal, TransferRefusal, VoteRefusal,
};
pub use message::{
    AppendOutcome, AppendRequest, AppendResponse, CampaignType, Conflict, Message, PreVoteRequest,
    PreVoteResponse, ReadIndexRequest, ReadIndexResponse, ReadTag, ReadVia, SnapshotOutcome,
    SnapshotRequest, SnapshotResponse, Status, TimeoutNow, VoteRequest, VoteResponse,
};
pub use output::{CommittedConflict, EventLevel, Persist, ReadId, ReadOutcome, ReceivedSnapshot};
pub use paper::entry::{Entry, Payload};
pub use paper::leader::ProposeRefusal;
pub use paper::log::{Fit, Log};
pub use paper::membership::{ChangeRefusal, Membership, MembershipChange, Standing};
pub use paper::progress::{Inflight, Progress, ProgressState, SnapshotTransfer};
pub use paper::role::{Candidate, Follower, Leader, PreCandidate, Role, Timer};
pub use paper::snapshot::{IncomingSnapshot, Snapshot};
pub use raft::{Raft, Restored};
#[allow(deprecated)]
pub use released::{BugEffect, Event, Output};

/// For the other crates of this workspace. It is outside the promise of compatibility.
#[doc(hidden)]
pub mod internal {
    pub use crate::additions::read_ahead::StoredEntries;
    pub use crate::deviations::bug_effect::BugEffect;
    pub use crate::event::Event;
    pub use crate::output::Output;
    pub use crate::release::{ReleaseFive, ReleaseFour};
    pub use crate::rules::{Ask, Election, Voter, election, vote};
}
