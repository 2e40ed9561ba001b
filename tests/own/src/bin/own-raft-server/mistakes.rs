//! What students get wrong: from figure 2 of the Raft paper, and from Jon Gjengset's Students' Guide to Raft.

/// `docs/reference/test-raft.md` says what each is, and how soon it is found.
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
