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
//! # Using it
//!
//! A cluster of one server elects itself, and commits a command:
//!
//! ```
//! use flotilla_raft::{Config, Membership, Output, Raft, Restored};
//! use flotilla_types::{Instant, NodeId};
//!
//! let id = NodeId(1);
//! let seed = 7;
//! let restored = Restored {
//!     bootstrap: Membership::of_voters(&[id]),
//!     ..Restored::default()
//! };
//! let mut raft = Raft::new(id, (Config::default().into(), seed), restored, Instant::ZERO);
//! let mut out = Output::default();
//! let mut disk = Vec::new();
//!
//! // The election timer runs out. The server leads once its own vote is stored.
//! let now = raft.deadline().expect("a voter has an election timer");
//! raft.on_deadline(now, &mut out);
//! disk.append(&mut out.records);
//! raft.on_durable(now, disk.len() as u64, &mut out);
//! assert_eq!(raft.leader(), Some(id));
//!
//! // A command is committed once a majority has stored it. Then the host may apply it.
//! let entry = raft.propose(now, &["add 5".into()], &mut out)?;
//! assert!(raft.commit() < entry.index);
//! disk.append(&mut out.records);
//! raft.on_durable(now, disk.len() as u64, &mut out);
//! assert_eq!(raft.commit(), entry.index);
//! # Ok::<(), flotilla_raft::ProposeRefusal>(())
//! ```
//!
//! With more servers, the host also sends [`Output::messages`], and passes those that arrive to
//! [`Raft::on_message`]. `examples/replicated_sum.rs` is a complete host, with snapshots, restarts
//! and a server that loses its disk.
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
//! | candidateId, leaderId | the sender of a message |
//! | lastLogIndex, lastLogTerm | [`VoteRequest::last`] |
//! | prevLogIndex, prevLogTerm | [`AppendRequest::previous`] |
//! | success | [`AppendOutcome`] |
//! | InstallSnapshot | [`SnapshotRequest`], [`SnapshotResponse`] |
//! | configuration, joint consensus | [`Membership`], [`Membership::is_joint`] |
//! | leadership transfer | [`HandOver`], [`TimeoutNow`] |
//! | ReadIndex, lease | [`ReadVia`], [`ReadIndexRequest`] |
//!
//! # Entry points
//!
//! | when | the host calls | in |
//! |---|---|---|
//! | a message arrives | [`Raft::on_message`] | `inputs.rs` |
//! | [`Raft::deadline`] is due | [`Raft::on_deadline`] | `inputs.rs` |
//! | records are on disk | [`Raft::on_durable`] | `inputs.rs` |
//! | a client sends commands | [`Raft::propose`] | `paper/leader.rs` |
//! | a client reads | [`Raft::read`] | `paper/reads.rs` |
//! | its own snapshot is on disk | [`Raft::on_snapshot_taken`] | `paper/compaction.rs` |
//! | a leader's snapshot is on disk | [`Raft::on_snapshot_stored`] | `paper/snapshot.rs` |
//! | an operator changes members | [`Raft::change_membership`] | `paper/membership_change.rs` |
//! | an operator moves leadership | [`Raft::transfer_leadership`] | `dissertation/transfer.rs` |
//!
//! A host needs no other input. The remaining methods of [`Raft`] report its state, or serve the
//! optimizations of Flotilla's own host, `flotilla-replica`. Only the names that the manual and
//! its examples use are stable between releases.
//!
//! # Where to start
//!
//! Read [`rules`] beside figure 2 of the paper. Each rule there is a short, pure function. Go on
//! with `inputs.rs`, which passes each input to its handler, and then with the directory `paper`.
//!
//! | place | what it holds |
//! |---|---|
//! | `raft.rs`, `message.rs`, `output.rs` | a server's state, and what goes in and out |
//! | `encoding.rs` | the stored form of entries and messages |
//! | `paper/` | elections, replication, changes of members, snapshots and reads |
//! | `dissertation/` | pre-votes, check-quorum, leases and leadership transfer |
//! | `extensions/` | what Flotilla adds for lost data, slow disks and links, and jumping clocks |
//! | `fault_injection/` | injected bugs and custom rules, with which the playground breaks Raft |
//! | `decisions.rs` | `decide_*`, which combine the rules with extensions and injected bugs |
//!
//! A handler calls a function `decide_*`, and acts on the answer. A few **injected bugs** change
//! what a handler does, and not what it decides. Their hooks in this crate are named `bug_*`. In a
//! real server they change nothing, so you can read past them.
//!
//! | in figure 2 | rule | handler |
//! |---|---|---|
//! | persistent state | | `persist_hard_state`, `send_after` in `paper/durability.rs` |
//! | AppendEntries, step 1 | `message_term` | `reject_stale` in `inputs.rs` |
//! | AppendEntries, step 2 | `append` | `on_append` in `paper/follower.rs` |
//! | AppendEntries, steps 3 and 4 | `merge` | `append_entries` in `paper/follower.rs` |
//! | AppendEntries, step 5 | `follower_commit` | `commit_as_follower` in `paper/commit.rs` |
//! | RequestVote, steps 1 and 2 | `vote` | `on_vote_request` in `paper/voting.rs` |
//! | all servers: apply | | the host: `server/applying.rs` in the replica |
//! | all servers: a higher term | `message_term` | `on_message` in `inputs.rs` |
//! | followers, candidates: timeout | | `campaign` in `paper/election.rs` |
//! | candidates: start an election | | `become_candidate` in `paper/election.rs` |
//! | candidates: a majority of votes | `election` | `count_vote` in `paper/election.rs` |
//! | candidates: a new leader | | `follow` in `paper/follower.rs` |
//! | leaders: heartbeats | | `become_leader`, `heartbeat` in `paper/leader.rs` |
//! | leaders: a client's command | | `propose` in `paper/leader.rs` |
//! | leaders: respond once applied | | the host: `server/applying.rs` in the replica |
//! | leaders: send from nextIndex | | `replicate` in `paper/replication.rs` |
//! | leaders: success or failure | | `on_append_response` in `paper/replication.rs` |
//! | leaders: commit | `leader_commit` | `advance_commit` in `paper/commit.rs` |
//!
//! | beyond figure 2 | rule | handler |
//! |---|---|---|
//! | whether a read is confirmed | `read` | `confirm_reads` in `paper/reads.rs` |
//! | whether the lease holds | `lease` | `reads_by_lease` in `dissertation/lease.rs` |
//! | what a snapshot replaces | `install` | `on_snapshot_stored` in `paper/snapshot.rs` |
//! | how the members change | `change` | `change_membership` in `paper/membership_change.rs` |
//! | whether a follower must stop | `keep_committed` | `extensions/lost_commits.rs` |
//! | whom a server supports after its start | `heed_reports` | `extensions/start_check.rs` |
//!
//! To follow one write, begin with `propose` in `paper/leader.rs`, and go on to `replication.rs`,
//! `follower.rs`, `durability.rs` and `commit.rs`. A restart is [`Raft::new`] with what the disk
//! had. If the disk has lost data, `extensions/rejoin.rs` takes over.
//!
//! # What is missing
//!
//! - There are no witnesses, which vote without a log, and no priorities among candidates.
//! - A leader sends the whole log itself. Followers don't pass entries on to each other.
//! - Followers don't forward commands. The host sends clients to the leader.

mod config;
mod decisions;
mod dissertation;
mod encoding;
mod event;
mod extensions;
mod fault_injection;
mod inputs;
mod message;
mod output;
mod paper;
pub mod quorum;
mod raft;
#[rustfmt::skip]
pub mod rules;
#[cfg(test)]
mod tests;

pub use config::Config;
pub use dissertation::stickiness::{Contact, LeaderStickiness, StickinessReason};
pub use dissertation::transfer::HandOver;
pub use event::{
    AppendRefusal, CampaignReason, ClockJump, CommitReason, Event, FollowReason, InstalledLog,
    LeaseRefusal, TransferRefusal, VoteRefusal,
};
pub use extensions::clock::{ClockRate, ClockReadings};
pub use extensions::lineage::{EntryId, Lineage, Nonce, nonce_of};
pub use extensions::lost_commits::HostCheck;
pub use extensions::read_ahead::StoredEntries;
pub use extensions::rejoin::MemberIncarnation;
pub use extensions::start_check::ReportedEntry;
pub use fault_injection::bug_effect::BugEffect;
pub use fault_injection::custom_rules::{RuleAnswer, RuleDecision, RuleQuestion};
pub use message::{
    AppendOutcome, AppendRequest, AppendResponse, CampaignType, Conflict, LogReport, Message,
    PreVoteRequest, PreVoteResponse, ReadIndexRequest, ReadIndexResponse, ReadTag, ReadVia,
    ReportRequest, ReportResponse, SnapshotOutcome, SnapshotRequest, SnapshotResponse, Status,
    TimeoutNow, VoteRequest, VoteResponse,
};
pub use output::{
    CommittedConflict, EventLevel, Output, Persist, ReadId, ReadOutcome, ReceivedSnapshot,
};
pub use paper::entry::{Entry, Payload};
pub use paper::leader::ProposeRefusal;
pub use paper::log::{Fit, Log};
pub use paper::membership::{ChangeRefusal, Membership, MembershipChange, Standing};
pub use paper::progress::{Inflight, Progress, ProgressState, SnapshotTransfer};
pub use paper::role::{Candidate, Follower, Leader, PreCandidate, Role, Timer};
pub use paper::snapshot::{IncomingSnapshot, Snapshot};
pub use raft::{Raft, Restored};
