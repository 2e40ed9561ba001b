//! Injected bugs of replicated servers, as switches.
//!
//! Tests and the playground switch them on (feature `mutants`) to show why a rule exists, and that
//! the checks notice when it is broken. In other builds [`Mutants::is_on`] is always false, and the
//! compiler removes the code for them.

use super::custom_rules::Rules;
use super::error::{ConfigError, similar};
use serde::Serialize;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Subject {
    Elections,
    Replication,
    Reads,
    Membership,
    Storage,
    Cache,
    /// A defense against disks that have lost data is missing.
    OldDisks,
}

/// Declares `InjectedBug`. A row has the bug's subject, its name in scenario files, what a server
/// does wrong, and a source.
macro_rules! injected_bugs {
    ($($bug:ident: $subject:ident, $name:literal, $description:literal, $source:literal;)+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
        #[serde(rename_all = "kebab-case")]
        #[doc(alias = "injected bug")]
        pub enum InjectedBug {
            $(#[doc = $description] $bug,)+
        }

        impl InjectedBug {
            pub const ALL: &[InjectedBug] = &[$(InjectedBug::$bug),+];

            /// Returns the bug's name in scenario files.
            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(InjectedBug::$bug => $name,)+ }
            }

            #[must_use]
            pub fn subject(self) -> Subject {
                match self { $(InjectedBug::$bug => Subject::$subject,)+ }
            }

            #[must_use]
            pub fn description(self) -> &'static str {
                match self { $(InjectedBug::$bug => $description,)+ }
            }

            /// Returns where the bug has happened, or who warns of it.
            #[must_use]
            pub fn source(self) -> &'static str {
                match self { $(InjectedBug::$bug => $source,)+ }
            }
        }
    };
}

injected_bugs! {
    RecoveryIgnoresIdentity: Storage, "recovery-ignores-identity",
        "A server trusts the newest snapshot on its disk, even one from another cluster, and skips all entries up to its index.",
        "openraft issue 1892; hashicorp/raft issue 395; docs/reference/recovery.md";
    VoteNotDurable: Elections, "vote-not-durable",
        "A server doesn't persist its vote, and can vote again in the same term after a restart.",
        "Raft paper, figure 2: votedFor is persistent state";
    VotesTwice: Elections, "votes-twice",
        "A server votes more than once per term.",
        "Raft paper, section 5.2: at most one candidate in a term, first come, first served";
    VotesWithoutLogCheck: Elections, "votes-without-log-check",
        "A server votes for a candidate whose log is less up to date than its own.",
        "Raft paper, section 5.4.1: the election restriction";
    VotesDespitePromise: Elections, "votes-despite-promise",
        "A server that has just heard from a leader votes for another candidate, although the leader's lease is still valid.",
        "Dissertation, sections 4.2.3 and 6.4.1";
    NoWaitAfterRestart: Elections, "no-wait-after-restart",
        "A server votes right after its restart, although it may have heard from a leader just before.",
        "Dissertation, section 6.4.1: leases rely on every voter waiting, even after a restart";
    CommitsOlderTerms: Replication, "commits-older-terms",
        "A leader commits an entry of an older term as soon as a majority has stored it.",
        "Raft paper, section 5.4.2 and figure 8";
    AcknowledgesBeforeFsync: Replication, "acknowledges-before-fsync",
        "A follower acknowledges entries before it has fsynced them.",
        "Raft paper, figure 2: persistent state is updated before the reply";
    LeaderCountsUnsynced: Replication, "leader-counts-unsynced",
        "A leader counts its own copy of an entry before it has fsynced it.",
        "Dissertation, section 10.2.1: a leader may write in parallel, and counts itself once the write is done";
    TruncatesOnEveryAppend: Replication, "truncates-on-every-append",
        "A follower truncates its log after every append, so a delayed append removes newer, acknowledged entries.",
        "hashicorp/raft pull request 113; Redpanda pull request 17895";
    AcceptsLowerTerm: Replication, "accepts-lower-term",
        "A follower accepts entries from a leader of an older term.",
        "Raft paper, figure 2: reply false if term < currentTerm";
    AppendsWithoutPreviousCheck: Replication, "appends-without-previous-check",
        "A follower accepts entries without checking that the preceding entry matches the leader's.",
        "Raft paper, section 5.3: the consistency check";
    CommitsBeyondMatch: Replication, "commits-beyond-match",
        "A follower commits up to the leader's commit index, even entries that it has not compared with the leader's log.",
        "Raft paper, figure 2: the index of the last new entry is a bound";
    AnswersBeforeCommit: Replication, "answers-before-commit",
        "A leader applies a request and replies to the client before the entry is committed.",
        "Raft paper, section 5.3: an entry is applied once it is committed";
    StaleDiskAcknowledgement: Replication, "stale-disk-acknowledgement",
        "A follower acknowledges a new leader's entries as durable, although the completed write was for an earlier leader's.",
        "etcd-io/raft pull request 8 (asynchronous storage writes): the ABA problem";
    AcknowledgesUncompared: Replication, "acknowledges-uncompared",
        "A follower acknowledges its whole log, even entries that it has not compared with the leader's.",
        "Raft paper, figure 2: matchIndex is the last entry known to be replicated";
    ReadsWithoutConfirming: Reads, "reads-without-confirming",
        "A leader serves reads without confirming that it is still the leader.",
        "Dissertation, section 6.4: a leader may have been superseded without knowing it";
    ReadsBeforeOwnTerm: Reads, "reads-before-own-term",
        "A new leader serves reads before it has committed an entry of its own term, so it may miss committed writes.",
        "Dissertation, section 6.4: a leader first commits an entry of its own term";
    ReadJoinsEarlierRound: Reads, "read-joins-earlier-round",
        "A leader confirms a read with a round of heartbeats that was sent before the read arrived.",
        "Dissertation, section 6.4: the round of heartbeats begins after the read has arrived";
    ReadsBeforeApplied: Reads, "reads-before-applied",
        "A server serves a quorum read while its state is still one entry behind the read index.",
        "Dissertation, section 6.4: the state machine must reach the read index first";
    FollowerReadsAlone: Reads, "follower-reads-alone",
        "A follower serves quorum reads from its own state, without asking the leader.",
        "Dissertation, section 6.4: reads by followers";
    LeaseFromReceipt: Reads, "lease-from-receipt",
        "A leader starts its lease when the replies arrive, rather than when it sent the heartbeats.",
        "Dissertation, section 6.4.1: from the start of the round of heartbeats";
    DriftIgnored: Reads, "drift-ignored",
        "A leader's lease lasts for the whole minimum election timeout, with no margin for clock drift.",
        "Dissertation, section 6.4.1: clock drift bound";
    TransferKeepsLease: Reads, "transfer-keeps-lease",
        "A leader keeps serving lease reads after it has asked another server to take over.",
        "TiKV issue 1593; raft-rs issue 234";
    SingleStepChange: Membership, "single-step-change",
        "A leader changes several voters in one step, so the old and new majorities may not overlap.",
        "Raft paper, section 6 and figure 10";
    RemovedServersVote: Membership, "removed-servers-vote",
        "A candidate also counts the votes of removed servers.",
        "Dissertation, section 4.1: a majority of the latest configuration";
    LearnerCounted: Membership, "learner-counted",
        "A leader counts learners towards the majority that commits an entry.",
        "Dissertation, section 4.2.1: non-voting members do not count for commitment";
    RecoveryClampsCommit: Storage, "recovery-clamps-commit",
        "A server that lost acknowledged entries from its disk continues to vote and acknowledge as if nothing was missing.",
        "Alagappan et al., Protocol-Aware Recovery, FAST 2018";
    SnapshotKeepsSuffix: Storage, "snapshot-keeps-suffix",
        "A follower that installs a snapshot keeps its later entries, although they contradict the leader's.",
        "Raft paper, figure 13: discard the log unless it holds the snapshot's last entry";
    InstallKeepsState: Storage, "install-keeps-state",
        "A follower that installs a snapshot adopts its index, but keeps its old keys and values.",
        "Raft paper, figure 13: reset the state machine";
    SnapshotWithoutSessions: Storage, "snapshot-without-sessions",
        "A snapshot omits the client sessions, so a server that starts from it applies retried requests again.",
        "Dissertation, sections 5.1 and 6.3: the session table is part of the snapshot";
    SnapshotNamedBeforeData: Storage, "snapshot-named-before-data",
        "A server drops the log that a snapshot covers before the snapshot's file is durable.",
        "etcd issue 22340; Pillai et al., All File Systems Are Not Created Equal, OSDI 2014";
    LogKeptForEver: Storage, "log-kept-for-ever",
        "A server takes snapshots, but never drops the entries that they cover from memory.",
        "Dissertation, chapter 5: the log must not grow without bound";
    DuplicateAppliedTwice: Cache, "duplicate-applied-twice",
        "A server applies a request twice if it is in the log twice.",
        "Dissertation, section 6.3: linearizable semantics";
    RefusalForgotten: Cache, "refusal-forgotten",
        "A server doesn't record its reply to a request that had no effect, so a retry may take effect later.",
        "Dissertation, section 6.3: the session records the replies to all requests";
    ExpiryOnLocalClock: Cache, "expiry-on-local-clock",
        "Each server expires keys and sessions by its own clock.",
        "Dissertation, section 6.3: servers must agree on when to expire, so time comes from the log";
    EvictionOnLocalState: Cache, "eviction-on-local-state",
        "Each server chooses keys to evict based on the reads that it served itself.",
        "Schneider, Implementing Fault-Tolerant Services Using the State Machine Approach, ACM Computing Surveys 1990";
    ServesExpiredKeys: Reads, "serves-expired-keys",
        "A leader returns a key that has expired, because no log entry has removed it yet.",
        "Redis issue 1768: a replica finds expired keys until its master has removed them";
    VoteRestoredEarly: Membership, "vote-restored-early",
        "A leader restores the vote of a server that lost its data before that server has caught up.",
        "Viewstamped Replication Revisited, section 4.3: a server takes part again only when it has recovered";
    OverwrittenCountsAsStored: Storage, "overwritten-counts-as-stored",
        "When a disk write completes for entries that have since been overwritten, a server treats their replacements as durable.",
        "etcd/raft, documentation of asynchronous storage writes: the ABA problem";
    AnswerToEarlierRun: Reads, "answer-to-earlier-run",
        "A follower mistakes the leader's reply to a read from before its restart for the reply to a new read.",
        "etcd/raft, documentation of ReadIndex: the context of each read must be unique";
    CommandRunsTwice: Cache, "command-runs-twice",
        "A server executes the Redis commands of a retried request again, instead of resending the original reply.",
        "Dissertation, section 6.3: linearizable semantics";
    TransactionNotUndone: Cache, "transaction-not-undone",
        "When a command in a transaction fails, a server reports a rollback but keeps the earlier commands' writes.",
        "docs/use/differences.md: a failed command undoes its transaction";
    WatchIsBlind: Cache, "watch-is-blind",
        "A server executes a transaction although a watched key has changed.",
        "Redis documentation, Transactions: optimistic locking using check-and-set";
    SnapshotRestarts: Storage, "snapshot-restarts",
        "A leader resends snapshot chunks whenever none is acknowledged within a heartbeat interval, which floods a slow link with duplicates.",
        "Flotilla 0.3.0; Jacobson, Congestion Avoidance and Control, 1988";
    LateTimerRestarts: Elections, "late-timer-restarts",
        "A server restarts its election timer whenever it wakes up late, so throttled servers never elect a leader.",
        "Flotilla 0.3.0; docs/operate/troubleshooting.md: leaders change often";
    HangingLeaderStays: Replication, "hanging-leader-stays",
        "A leader whose disk hangs keeps its leadership, so writes stop although the other servers are healthy.",
        "Flotilla 0.3.0; docs/how/partition.md: a leader without progress";
    RepeatsUnderLoad: Replication, "repeats-under-load",
        "A server forwards all client writes at once and retries each after a second, so an overloaded cluster replicates mostly duplicates.",
        "Flotilla 0.4.0; Bronson and others, Metastable Failures in Distributed Systems, 2021";
    OnlyLeaderInvalidates: Cache, "only-leader-invalidates",
        "A follower sends no invalidations for the entries that it applies, so its clients keep stale values in their local caches.",
        "docs/use/caching.md: each server invalidates from the entries that it applies";
    AcknowledgesWholeSnapshot: OldDisks, "acknowledges-whole-snapshot",
        "A follower acknowledges all that its snapshot covers without comparing it, and the leader counts that by its index alone.",
        "Flotilla 0.10.0; Raft paper, section 5.4: only disks that keep their data give every leader all committed entries";
    ReadIndexCommitsByTerm: OldDisks, "read-index-commits-by-term",
        "A follower commits the entry at a read index if it has the leader's term, although an earlier leader of that term may have written it.",
        "Flotilla 0.10.0; Raft paper, section 5.3: Log Matching needs one leader for each term";
    NonceFromTerm: OldDisks, "nonce-from-term",
        "A leader derives its nonce from its term, so two leaders of one term write different entries with the same identity.",
        "Flotilla 0.10.0; Raft paper, section 5.3: Log Matching needs one leader for each term";
    ReplacesCommitted: OldDisks, "replaces-committed",
        "A follower lets a leader replace committed entries, instead of stopping with what may be their only copy.",
        "Raft paper, section 5.4: a committed entry is never replaced";
    TrustsOwnDisk: OldDisks, "trusts-own-disk",
        "A server votes and acknowledges right after its start, without asking the other servers what its disk may have forgotten.",
        "Flotilla 0.10.0; Viewstamped Replication Revisited, section 4.3: a server that restarts first asks the others";
    IgnoresReportedEntries: OldDisks, "ignores-reported-entries",
        "A server that has just started supports a candidate that lacks the entries which other servers have reported.",
        "Viewstamped Replication Revisited, section 4.3: a server takes part again only when it has recovered";
    IgnoresReportedTerm: OldDisks, "ignores-reported-term",
        "A server that has just started stays in the term on its disk, and may vote in it, although other servers have reported a later one.",
        "Raft paper, figure 2: currentTerm and votedFor are persistent state";
    StopRecordIgnored: OldDisks, "stop-record-ignored",
        "A server ignores how long its log was at its graceful shutdown, so it takes a damaged end of the log for an interrupted write, and votes.",
        "Flotilla 0.10.0; Alagappan and others, Protocol-Aware Recovery, FAST 2018";
    CounterLosesExpiry: Cache, "counter-loses-expiry",
        "INCR removes the expiry of its key on every server alike, so a rate limit is never reset.",
        "Redis documentation, EXPIRE: a command that alters a value leaves its timeout untouched";
}

// Each bug needs one bit of `Mutants::switched_on`.
const _: () = assert!(InjectedBug::ALL.len() <= u64::BITS as usize);

impl InjectedBug {
    #[must_use]
    pub fn named(name: &str) -> Option<InjectedBug> {
        InjectedBug::ALL
            .iter()
            .copied()
            .find(|bug| bug.name() == name)
    }

    /// Tells whether the defenses against old disks would hide the bug's harm. They detect a second
    /// history, so that holds for a bug that creates one even on sound disks: two leaders in one
    /// term, logs that differ at one position, or a committed entry that is lost.
    fn is_hidden_by_guards(self) -> bool {
        use InjectedBug as B;
        match self.subject() {
            Subject::Elections => matches!(
                self,
                B::VoteNotDurable | B::VotesTwice | B::VotesWithoutLogCheck
            ),
            Subject::Replication => !matches!(self, B::HangingLeaderStays | B::RepeatsUnderLoad),
            Subject::Membership => true,
            Subject::Storage => matches!(
                self,
                B::RecoveryIgnoresIdentity
                    | B::RecoveryClampsCommit
                    | B::SnapshotKeepsSuffix
                    | B::SnapshotNamedBeforeData
                    | B::OverwrittenCountsAsStored
            ),
            // The first claims the leader's term for an earlier entry, which looks like a second
            // history. The other needs a read right after a restart, which the defenses delay.
            Subject::Reads => matches!(self, B::ReadsBeforeOwnTerm | B::AnswerToEarlierRun),
            Subject::Cache | Subject::OldDisks => false,
        }
    }
}

/// The injected bugs that are switched on, and the rules that a reader has replaced.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[doc(alias = "injected bugs")]
pub struct Mutants {
    #[cfg(feature = "mutants")]
    switched_on: u64,
    #[cfg(feature = "mutants")]
    rules: Rules,
}

#[cfg(not(feature = "mutants"))]
const NOT_BUILT_IN: &str = "none in this build: it was made without the feature `mutants`";

impl Mutants {
    /// Switches on the bugs with these names. Fails for an unknown name, and for any name in a
    /// build without the feature `mutants`.
    pub fn named(names: &[String]) -> Result<Mutants, ConfigError> {
        let mut mutants = Mutants::default();
        for name in names {
            let Some(bug) = InjectedBug::named(name) else {
                let all: Vec<&str> = InjectedBug::ALL.iter().map(|bug| bug.name()).collect();
                let accepted = match similar(name, all.iter().copied()) {
                    Some(bug) => format!("an injected bug. Did you mean `{bug}`?"),
                    None => format!("any of {}", all.join(", ")),
                };
                return Err(ConfigError::new("mutants", format!("\"{name}\""), accepted));
            };
            mutants.switch_on(bug)?;
        }
        Ok(mutants)
    }

    #[cfg(feature = "mutants")]
    fn switch_on(&mut self, bug: InjectedBug) -> Result<(), ConfigError> {
        self.switched_on |= 1 << bug as u64;
        Ok(())
    }

    #[cfg(not(feature = "mutants"))]
    fn switch_on(&mut self, bug: InjectedBug) -> Result<(), ConfigError> {
        Err(ConfigError::new("mutants", bug.name(), NOT_BUILT_IN))
    }

    /// Returns the same injected bugs with these rules.
    ///
    /// # Errors
    /// There are rules, and the build lacks the feature `mutants`.
    pub fn with_rules(self, rules: Rules) -> Result<Mutants, ConfigError> {
        #[cfg(feature = "mutants")]
        return Ok(Mutants { rules, ..self });
        #[cfg(not(feature = "mutants"))]
        match rules.iter().next() {
            None => Ok(self),
            Some(rule) => Err(ConfigError::new("rules", rule.kind().name(), NOT_BUILT_IN)),
        }
    }

    #[must_use]
    #[inline]
    pub fn rules(&self) -> &Rules {
        #[cfg(feature = "mutants")]
        return &self.rules;
        #[cfg(not(feature = "mutants"))]
        &Rules::NONE
    }

    /// Tells whether an injected bug is on.
    #[must_use]
    #[inline]
    pub fn has_bugs(&self) -> bool {
        #[cfg(feature = "mutants")]
        return self.switched_on != 0;
        #[cfg(not(feature = "mutants"))]
        false
    }

    /// Tells whether the defenses against old disks would hide the harm of one of the bugs.
    #[must_use]
    #[inline]
    pub fn has_bug_hidden_by_guards(&self) -> bool {
        self.has_bugs() && self.bugs().any(InjectedBug::is_hidden_by_guards)
    }

    /// Tells whether servers defend themselves against disks that have lost data. Only a custom
    /// rule turns that off, or a bug whose harm it would hide.
    #[must_use]
    #[inline]
    pub fn keeps_guards(&self) -> bool {
        self.rules().is_empty() && !self.has_bug_hidden_by_guards()
    }

    /// Tells whether an injected bug is on, or a rule is replaced.
    #[must_use]
    #[inline]
    pub fn any(self) -> bool {
        self.has_bugs() || !self.rules().is_empty()
    }

    #[cfg(feature = "mutants")]
    #[must_use]
    #[inline]
    pub fn is_on(&self, bug: InjectedBug) -> bool {
        self.switched_on & (1 << bug as u64) != 0
    }

    #[cfg(not(feature = "mutants"))]
    #[must_use]
    #[inline]
    pub fn is_on(&self, _bug: InjectedBug) -> bool {
        false
    }

    /// Returns only the bugs inside the functions of Redis commands. Whatever runs those functions
    /// has them, even a check.
    #[must_use]
    pub fn of_commands(self) -> Mutants {
        let mut mutants = Mutants::default();
        let bug = InjectedBug::CounterLosesExpiry;
        if self.is_on(bug) {
            mutants.switch_on(bug).expect("it is on already");
        }
        mutants
    }

    /// Returns the injected bugs that are on.
    pub fn bugs(self) -> impl Iterator<Item = InjectedBug> {
        let all = InjectedBug::ALL.iter().copied();
        all.filter(move |bug| self.is_on(*bug))
    }
}

#[cfg(test)]
mod tests {
    use super::{InjectedBug, Mutants};

    #[test]
    fn an_unknown_name_is_rejected_with_the_known_ones() {
        let names = ["no-such-thing".to_string()];
        let error = Mutants::named(&names).expect_err("unknown").to_string();
        assert!(error.contains("recovery-ignores-identity"), "{error}");
    }

    #[test]
    fn named_bugs_are_switched_on_if_built_in() {
        let names: Vec<String> = InjectedBug::ALL.iter().map(|m| m.name().into()).collect();
        match Mutants::named(&names) {
            Ok(mutants) => assert!(mutants.bugs().eq(InjectedBug::ALL.iter().copied())),
            Err(error) => assert!(error.to_string().contains("feature"), "{error}"),
        }
        assert_eq!(Mutants::default().bugs().count(), 0);
    }
}
