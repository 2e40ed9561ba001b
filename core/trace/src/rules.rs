//! The rules of the Raft paper that a failure names. A check sees an effect, so the rule is the one
//! whose violation usually has that effect.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rule {
    pub says: &'static str,
    pub source: &'static str,
}

macro_rules! rules {
    ($($rule:ident: $says:literal, $source:literal;)+) => {
        $(pub const $rule: Rule = Rule { says: $says, source: concat!("Raft paper, ", $source) };)+
    };
}

rules! {
    STORE: "A server stores its term, its vote and its log before it answers, and reads them at its start.",
        "figure 2: persistent state";
    TERM_GROWS: "A server adopts only a higher term, and rejects messages of a lower one.",
        "section 5.1";
    ONE_VOTE: "A server grants its vote only if it has not voted for another candidate in this term.",
        "figure 2: RequestVote";
    KEEP_VOTE: "Only a higher term clears the vote. Stepping down within a term does not.",
        "figure 2: votedFor";
    MAJORITY_OF_VOTES: "A candidate needs votes for its current term from a majority. Each server counts once, and a higher term ends its candidacy or leadership.",
        "sections 5.1 and 5.2";
    UP_TO_DATE: "A server votes only for a candidate whose log is at least as up to date: the later last term wins, and with equal terms the longer log.",
        "section 5.4.1";
    APPEND_ONLY: "A leader only appends to its log, and takes no entries from other servers.",
        "figure 3";
    CONSISTENCY: "A follower accepts entries only if it has the one before them, with the same term. It removes an entry that conflicts, and all that follow it.",
        "figure 2: AppendEntries, steps 2 to 4";
    ONE_ENTRY: "Only the leader of a term creates entries of that term, and at most one for each index.",
        "section 5.3";
    ONLY_CONFLICTS: "A follower may remove only entries that conflict with new ones, from the leader of its current term.",
        "figure 2: AppendEntries, steps 1 and 3";
    KEEP_AFTER_SNAPSHOT: "A follower that has the last entry of a snapshot keeps the entries after it, and ignores a snapshot that is older than its state.",
        "figure 13";
    SNAPSHOT_TERM: "A snapshot keeps the index and the term of the last entry that it replaces.",
        "section 7";
    COMMIT_BY_MAJORITY: "A leader commits an entry only when a majority has stored it.",
        "figure 2: rules for leaders";
    COMMIT_BY_MATCH: "A leader commits an entry only when a majority has stored it, and counts for a follower only the entries up to the end of an accepted append. Report `match` to learn which part is broken.",
        "figure 2: rules for leaders";
    COMMIT_OWN_TERM: "A leader commits by counting servers only for entries of its own term. Earlier entries are committed with them.",
        "section 5.4.2 and figure 8";
    FOLLOWER_COMMIT: "A follower commits only after the logs have matched, and at most up to the last entry of that append.",
        "figure 2: AppendEntries, steps 2 and 5";
    MATCH: "A match index begins at 0 in each term, and rises only to the end of an accepted append of that term. The next index and the log may have changed since that append was sent. A follower accepts an append, even an empty one, only if it has the entry before it, with the same term.",
        "figure 2: matchIndex and AppendEntries";
    APPLY_COMMITTED: "A server applies an entry only after it is committed, and a committed entry never changes.",
        "section 5.4.3";
    APPLY_IN_ORDER: "A server applies each committed entry once, in the order of the log. Only a snapshot lets it skip entries.",
        "figure 2: rules for all servers";
    APPLY_COMMANDS: "Entries hold the commands of clients. Report an entry without one as null.",
        "section 5.3";
    PROGRESS: "A majority that can communicate elects a leader, which repeats its appends until every follower has all entries.",
        "sections 5.2 and 5.3";
    HEARTBEATS: "A leader sends heartbeats well within the election timeout, and each restarts a follower's election timer.",
        "sections 5.2 and 5.6";
}
