//! The rules that a failure names: those of Raft, and two of `test-raft`. A check sees an effect,
//! so the rule is the one whose violation usually has that effect.

/// A rule is a reference, so that the errors of the checks stay small.
pub type Rule = &'static RuleText;

#[derive(Debug, PartialEq, Eq)]
pub struct RuleText {
    pub says: &'static str,
    pub source: &'static str,
    /// The chapter that teaches the rule: a file in `docs`, without its ending.
    pub chapter: &'static str,
    /// The anchor of the passage in that chapter.
    pub anchor: &'static str,
}

impl RuleText {
    /// Returns the address of the passage that teaches the rule, relative to the playground.
    #[must_use]
    pub fn passage(&self) -> String {
        format!("docs/{}.html#{}", self.chapter, self.anchor)
    }
}

macro_rules! rules {
    ($($rule:ident: $says:literal, $source:literal, $chapter:literal, $anchor:literal;)+) => {
        $(pub const $rule: Rule =
            &RuleText { says: $says, source: $source, chapter: $chapter, anchor: $anchor };)+

        #[cfg(test)]
        pub const ALL: &[Rule] = &[$($rule),+];
    };
}

rules! {
    STORE: "A server stores its term, its vote and its log before it answers, and reads them at its start.",
        "Raft paper, figure 2: persistent state", "how/yourself", "stage-3-restarts";
    TERM_GROWS: "A server adopts only a higher term, and rejects messages of a lower one.",
        "Raft paper, section 5.1", "how/yourself", "messages-and-their-terms";
    REJECT_WITH_TERM: "A server answers a request of a lower term with a rejection that carries its own, higher term. The sender adopts that term, and becomes a follower.",
        "Raft paper, section 5.1", "how/yourself", "messages-and-their-terms";
    ONE_VOTE: "A server grants its vote only if it has not voted for another candidate in this term.",
        "Raft paper, figure 2: RequestVote", "how/election", "the-rule-for-a-vote";
    KEEP_VOTE: "Only a higher term clears the vote. Stepping down within a term does not.",
        "Raft paper, figure 2: votedFor", "how/yourself", "messages-and-their-terms";
    MAJORITY_OF_VOTES: "A candidate needs votes for its current term from a majority. Each server counts once, and a higher term ends its candidacy or leadership.",
        "Raft paper, sections 5.1 and 5.2", "how/yourself", "stage-1-elections";
    UP_TO_DATE: "A server votes only for a candidate whose log is at least as up to date: the later last term wins, and with equal terms the longer log.",
        "Raft paper, section 5.4.1", "how/election", "the-rule-for-a-vote";
    APPEND_ONLY: "A leader only appends to its log, and takes no entries from other servers.",
        "Raft paper, figure 3", "how/election", "the-rule-for-a-vote";
    CONSISTENCY: "A follower accepts entries only if it has the one before them, with the same term. It removes an entry that conflicts, and all that follow it.",
        "Raft paper, figure 2: AppendEntries, steps 2 to 4", "how/yourself", "the-follower-answers";
    ONE_ENTRY: "Only the leader of a term creates entries of that term, and at most one for each index.",
        "Raft paper, section 5.3", "how/logs", "one-comparison-checks-the-whole-log";
    ONLY_CONFLICTS: "A follower may remove only entries that conflict with new ones, from the leader of its current term.",
        "Raft paper, figure 2: AppendEntries, steps 1 and 3", "how/logs", "the-leaders-log-wins";
    KEEP_AFTER_SNAPSHOT: "A follower that has the last entry of a snapshot keeps the entries after it, and ignores a snapshot that is older than its state.",
        "Raft paper, figure 13", "how/yourself-more", "install-a-snapshot";
    SNAPSHOT_TERM: "A snapshot keeps the index and the term of the last entry that it replaces.",
        "Raft paper, section 7", "how/yourself-more", "take-a-snapshot";
    COMMIT_BY_MAJORITY: "A leader commits an entry only when a majority has stored it.",
        "Raft paper, figure 2: rules for leaders", "how/write", "the-rule-for-a-commit";
    COMMIT_BY_MATCH: "A leader commits an entry only when a majority has stored it, and counts for a follower only the entries up to the end of an accepted append. Report `match` to learn which part is broken.",
        "Raft paper, figure 2: rules for leaders", "how/yourself", "the-leader-counts";
    COMMIT_OWN_TERM: "A leader commits by counting servers only for entries of its own term. Earlier entries are committed with them.",
        "Raft paper, section 5.4.2 and figure 8", "how/logs", "when-a-majority-is-not-enough";
    FOLLOWER_COMMIT: "A follower commits only after the logs have matched, and at most up to the last entry of that append.",
        "Raft paper, figure 2: AppendEntries, steps 2 and 5", "how/yourself", "the-follower-commits";
    COMMIT_GROWS: "While a server runs, its commit index never falls, even if an append ends before it or carries a lower one.",
        "Raft paper, figure 2: commitIndex", "how/yourself", "the-follower-commits";
    ACKNOWLEDGE: "A follower acknowledges the end of the append, and not the end of its log. It does so only if it has the entry before the append, with the same term.",
        "Raft paper, figure 2: matchIndex and AppendEntries", "how/yourself", "the-follower-answers";
    MATCH: "A match index begins at 0 in each term, and rises only to the end of an accepted append of that term. The next index and the log may have changed since that append was sent. A follower accepts an append, even an empty one, only if it has the entry before it, with the same term.",
        "Raft paper, figure 2: matchIndex and AppendEntries", "how/yourself", "stage-2-the-log";
    APPLY_COMMITTED: "A server applies an entry only after it is committed, and a committed entry never changes.",
        "Raft paper, section 5.4.3", "how/yourself", "every-server-applies";
    APPLY_IN_ORDER: "A server applies each committed entry once, in the order of the log. Only a snapshot lets it skip entries.",
        "Raft paper, figure 2: rules for all servers", "how/yourself", "every-server-applies";
    APPLY_COMMANDS: "Entries hold the commands of clients. Report an entry without one as null.",
        "Raft paper, section 5.3", "how/yourself", "every-server-applies";
    PROGRESS: "A majority that can communicate elects a leader, which repeats its appends until every follower has all entries.",
        "Raft paper, sections 5.2 and 5.3", "how/yourself", "stage-2-the-log";
    ELECTION: "A server that hears no leader begins an election in a new term, each time after a new random timeout. It wins with the votes of a majority, including its own.",
        "Raft paper, section 5.2", "how/yourself", "stage-1-elections";
    PRE_VOTE: "A pre-vote is judged in its sender's next term, so a vote in the current term is no reason to refuse it. Nor is a leader that has been silent for an election timeout.",
        "Dissertation, section 9.6", "how/yourself-more", "stage-4-pre-votes";
    HEARTBEATS: "A leader sends heartbeats well within the election timeout, and each restarts a follower's election timer.",
        "Raft paper, sections 5.2 and 5.6", "how/yourself", "timers";
    ANSWER: "A program answers each input with a line that ends the step, flushes it, and runs until its input ends.",
        "The test-raft protocol", "reference/test-raft", "the-test-raft-protocol";
    LIMITS: "A program stays within the limits on its output, its steps and its messages.",
        "The test-raft protocol", "reference/test-raft", "limits";
}
