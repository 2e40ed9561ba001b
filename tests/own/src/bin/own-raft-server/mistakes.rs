//! What students get wrong: from figure 2 of the Raft paper, and from Jon Gjengset's Students'
//! Guide to Raft.
//!
//! The table says how soon `test-raft` finds each. Run 0 stands for the runs without faults. Times
//! are seconds of one processor of an AMD EPYC, for the tool and its servers together, with
//! shrinking.
//!
//! ```text
//! cargo build --profile quick -p flotilla-own-rafts --features raft-rs
//! cargo xtask test-raft --runs 4000 -- target/quick/own-raft-server votes-twice
//! ```
//!
//! | mistake | check | runs | seconds | actions left | faults left |
//! |---|---|--:|--:|--:|--:|
//! | `votes-twice` | `one-vote-per-term` | 17 | 0.5 | 0 | 0 |
//! | `vote-not-stored` | `vote-is-kept` | 1 | 0.3 | 1 | 1 |
//! | `term-not-stored` | `term-only-grows` | 1 | 0.9 | 2 | 2 |
//! | `entries-not-stored` | `committed-is-durable` | 1 | 0.8 | 3 | 2 |
//! | `append-clears-vote` | `vote-is-kept` | 0 | 0.1 | 0 | 0 |
//! | `votes-for-any-log` | `leader-completeness` | 1 | 2.5 | 3 | 3 |
//! | `votes-for-longer-log` | `leader-completeness` | 62 | 2.1 | 4 | 2 |
//! | `counts-old-votes` | `election-safety` | 143 | 5.0 | 3 | 2 |
//! | `counts-voter-twice` | `election-safety` | 241 | 6.0 | 2 | 2 |
//! | `follows-old-leader` | `state-machine-safety` | 23 | 1.0 | 2 | 1 |
//! | `heartbeat-keeps-timer` | `leader-stays` | 0 | 0.1 | 0 | 0 |
//! | `refusal-resets-timer` | not found | 4,000 | 71 | | |
//! | `heartbeat-skips-check` | `matched-is-stored` | 1 | 0.6 | 2 | 1 |
//! | `ignores-previous-term` | `matched-is-stored` | 17 | 1.6 | 4 | 2 |
//! | `always-removes` | `matched-is-stored` | 7 | 0.5 | 2 | 1 |
//! | `keeps-after-conflict` | `log-matching` | 12 | 0.7 | 2 | 1 |
//! | `commits-beyond-append` | `state-machine-safety` | 62 | 3.1 | 4 | 2 |
//! | `commits-older-term` | `committed-is-safe` | 166 | 6.7 | 7 | 3 |
//! | `commits-with-minority` | `committed-is-durable` | 0 | 0.1 | 0 | 0 |
//! | `match-from-own-log` | `committed-is-durable` | 0 | 0.1 | 0 | 0 |
//! | `counts-old-responses` | not found | 4,000 | 70 | | |
//! | `match-not-reset` | `matched-is-stored` | 104 | 4.5 | 6 | 2 |
//! | `never-goes-back` | `progress` | 1 | 2.5 | 3 | 2 |
//! | `installs-old-snapshot` | `applied-in-order` | 165 | 5.3 | 7 | 1 |
//! | `acknowledges-own-log` | `matched-is-stored` | 12 | 0.6 | 2 | 1 |
//!
//! A refusal that restarts the timer only delays elections, and no check measures that. An old
//! append response does harm only if one server leads twice, and the entry is replaced in between.
//!
//! These correct programs survive:
//!
//! | program | what it has | runs | seconds for a run |
//! |---|---|--:|--:|
//! | `own-raft-server flotilla` | Pre-votes, empty entries and snapshots | 10,000 | 0.02 |
//! | `own-raft-server raft-rs` | The same and ticks, from the crate `raft` 0.7 | 10,000 | 0.08 |
//! | the mended starter | Figure 2, in Python | 10,000 | 0.04 |
//! | `tests/own/pysyncobj` | PySyncObj 0.3.17: files, an ordered network, no `match` | 200 | 0.3 |
//! | `tests/own/go` | Goroutines and snapshots, in the adapter for 6.5840 | 200 | 0.2 |

#[derive(Clone, Copy, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub enum Mistake {
    /// A follower votes again in the same term.
    VotesTwice,
    /// The vote is not stored.
    VoteNotStored,
    /// A new term is stored only with a vote or an entry.
    TermNotStored,
    /// A follower's entries are stored only with its next term.
    EntriesNotStored,
    /// An append clears the vote.
    AppendClearsVote,
    /// A vote ignores the candidate's log.
    VotesForAnyLog,
    /// A vote compares only the lengths of the logs.
    VotesForLongerLog,
    /// A candidate counts votes of an earlier term.
    CountsOldVotes,
    /// A candidate counts a duplicated vote.
    CountsVoterTwice,
    /// A follower accepts appends of an earlier term.
    FollowsOldLeader,
    /// A heartbeat does not restart the election timer.
    HeartbeatKeepsTimer,
    /// A refused vote request restarts the election timer.
    RefusalResetsTimer,
    /// An empty append is accepted without comparing the logs.
    HeartbeatSkipsCheck,
    /// A follower compares only the previous entry's index.
    IgnoresPreviousTerm,
    /// A follower removes all entries after an append's own.
    AlwaysRemoves,
    /// A follower keeps the entries after a conflict.
    KeepsAfterConflict,
    /// A follower commits beyond the append's last entry.
    CommitsBeyondAppend,
    /// A leader commits an entry of an earlier term, as in figure 8.
    CommitsOlderTerm,
    /// A leader's majority is one too small.
    CommitsWithMinority,
    /// The match index becomes the end of the leader's log.
    MatchFromOwnLog,
    /// A leader counts append responses of an earlier term.
    CountsOldResponses,
    /// A leader keeps the match indexes of its earlier term.
    MatchNotReset,
    /// A leader ignores a rejection.
    NeverGoesBack,
    /// A follower installs a snapshot that is older than its state.
    InstallsOldSnapshot,
    /// A follower acknowledges the end of its log, and not the end of the append.
    AcknowledgesOwnLog,
}
