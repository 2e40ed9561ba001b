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
//! | mistake | what is wrong | check | runs | seconds | actions left | faults left |
//! |---|---|---|--:|--:|--:|--:|
//! | `votes-twice` | A follower votes again in the same term | `one-vote-per-term` | 17 | 0.5 | 0 | 0 |
//! | `vote-not-stored` | The vote is not stored | `vote-is-kept` | 1 | 0.3 | 1 | 1 |
//! | `term-not-stored` | A new term is stored only with a vote or an entry | `term-only-grows` | 1 | 0.9 | 2 | 2 |
//! | `entries-not-stored` | A follower's entries are stored only with its next term | `committed-is-durable` | 1 | 0.8 | 3 | 2 |
//! | `append-clears-vote` | An append clears the vote | `vote-is-kept` | 0 | 0.1 | 0 | 0 |
//! | `votes-for-any-log` | A vote ignores the candidate's log | `leader-completeness` | 1 | 2.5 | 3 | 3 |
//! | `votes-for-longer-log` | A vote compares only the lengths of the logs | `leader-completeness` | 62 | 2.1 | 4 | 2 |
//! | `counts-old-votes` | A candidate counts votes of an earlier term | `election-safety` | 143 | 5.0 | 3 | 2 |
//! | `counts-voter-twice` | A candidate counts a duplicated vote | `election-safety` | 241 | 6.0 | 2 | 2 |
//! | `follows-old-leader` | A follower accepts appends of an earlier term | `state-machine-safety` | 23 | 1.0 | 2 | 1 |
//! | `heartbeat-keeps-timer` | A heartbeat does not restart the election timer | `leader-stays` | 0 | 0.1 | 0 | 0 |
//! | `refusal-resets-timer` | A refused vote request restarts the election timer | not found | 4,000 | 71 | | |
//! | `heartbeat-skips-check` | An empty append is accepted without comparing the logs | `matched-is-stored` | 1 | 0.6 | 2 | 1 |
//! | `ignores-previous-term` | A follower compares only the previous entry's index | `matched-is-stored` | 17 | 1.6 | 4 | 2 |
//! | `always-removes` | A follower removes all entries after an append's own | `matched-is-stored` | 7 | 0.5 | 2 | 1 |
//! | `keeps-after-conflict` | A follower keeps the entries after a conflict | `log-matching` | 12 | 0.7 | 2 | 1 |
//! | `commits-beyond-append` | A follower commits beyond the append's last entry | `state-machine-safety` | 62 | 3.1 | 4 | 2 |
//! | `commits-older-term` | A leader commits an entry of an earlier term, as in figure 8 | `committed-is-safe` | 166 | 6.7 | 7 | 3 |
//! | `commits-with-minority` | A leader's majority is one too small | `committed-is-durable` | 0 | 0.1 | 0 | 0 |
//! | `match-from-own-log` | The match index becomes the end of the leader's log | `committed-is-durable` | 0 | 0.1 | 0 | 0 |
//! | `counts-old-responses` | A leader counts append responses of an earlier term | not found | 4,000 | 70 | | |
//! | `match-not-reset` | A leader keeps the match indexes of its earlier term | `matched-is-stored` | 104 | 4.5 | 6 | 2 |
//! | `never-goes-back` | A leader ignores a rejection | `progress` | 1 | 2.5 | 3 | 2 |
//! | `installs-old-snapshot` | A follower installs a snapshot that is older than its state | `applied-in-order` | 165 | 5.3 | 7 | 1 |
//!
//! A refusal that restarts the timer only delays elections, and no check measures that. An old
//! append response does harm only if one server leads twice, and the entry is replaced in between.
//!
//! These correct programs survive:
//!
//! | program | what it has | runs survived | seconds for a run |
//! |---|---|--:|--:|
//! | `own-raft-server flotilla` | `flotilla-raft`, with pre-vote, empty entries and snapshots | 10,000 | 0.02 |
//! | `own-raft-server raft-rs` | The crate `raft` 0.7, with ticks, pre-vote, empty entries and snapshots | 10,000 | 0.08 |
//! | the mended starter | Figure 2, in Python | 10,000 | 0.04 |
//! | `tests/own/pysyncobj` | PySyncObj 0.3.17, with files and an ordered network, and without `match` | 200 | 0.3 |
//! | `tests/own/go` | Goroutines and snapshots, in the adapter for 6.5840 | 200 | 0.2 |

#[derive(Clone, Copy, PartialEq, Eq, strum::EnumString)]
#[strum(serialize_all = "kebab-case")]
pub enum Mistake {
    VotesTwice,
    VoteNotStored,
    TermNotStored,
    EntriesNotStored,
    AppendClearsVote,
    VotesForAnyLog,
    VotesForLongerLog,
    CountsOldVotes,
    CountsVoterTwice,
    FollowsOldLeader,
    HeartbeatKeepsTimer,
    RefusalResetsTimer,
    HeartbeatSkipsCheck,
    IgnoresPreviousTerm,
    AlwaysRemoves,
    KeepsAfterConflict,
    CommitsBeyondAppend,
    CommitsOlderTerm,
    CommitsWithMinority,
    MatchFromOwnLog,
    CountsOldResponses,
    MatchNotReset,
    NeverGoesBack,
    InstallsOldSnapshot,
}
