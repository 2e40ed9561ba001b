//! The list of checks.

use crate::slow_invariants;
use flotilla_sim::Scenario;
use serde::Serialize;

/// For each check: its name, a short name for narrow places, what it tests, the source of that
/// property, and what [`Checker::compared`](crate::Checker::compared) counts.
macro_rules! checks {
    ($($check:ident: $name:literal, $short:literal, $says:literal, $source:literal, $counted:literal;)+) => {
        /// A property that is tested at every event.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
        pub enum Check {
            $(#[doc = $says] #[doc = ""] #[doc = $source] $check,)+
            /// One of the failure search's slow checks, which a scenario has named.
            Slow(&'static str),
        }

        pub const CHECKS: usize = [$($name),+].len();

        impl Check {
            /// The checks of every run.
            pub const ALL: [Check; CHECKS] = [$(Check::$check),+];

            /// Returns its position in [`Check::of`].
            pub(crate) fn index(self) -> usize {
                enum Index { $($check,)+ }
                match self {
                    $(Check::$check => Index::$check as usize,)+
                    Check::Slow(_) => CHECKS,
                }
            }

            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Check::$check => $name,)+ Check::Slow(name) => name }
            }

            /// Returns a short name, for narrow places.
            #[must_use]
            pub fn short(self) -> &'static str {
                match self { $(Check::$check => $short,)+ Check::Slow(name) => name }
            }

            /// What it tests, in one sentence.
            #[must_use]
            pub fn says(self) -> &'static str {
                match self {
                    $(Check::$check => $says,)+
                    Check::Slow(_) => "This scenario names a slow check of the failure search.",
                }
            }

            /// The paper or document that states the property.
            #[must_use]
            pub fn source(self) -> &'static str {
                match self {
                    $(Check::$check => $source,)+
                    Check::Slow(_) => "docs/reference/checks.md",
                }
            }

            /// Names what the check counts as its comparisons. Until there is one, passing means
            /// nothing.
            #[must_use]
            pub fn counted(self) -> &'static str {
                match self { $(Check::$check => $counted,)+ Check::Slow(_) => "steps" }
            }
        }
    };
}

impl Check {
    /// Lists the checks of a scenario's run: those of every run, and then its slow one.
    pub fn of(scenario: &Scenario) -> impl Iterator<Item = Check> + use<> {
        Check::ALL.into_iter().chain(Check::slow_of(scenario))
    }

    /// Returns the slow check that a scenario names, if there is such a check.
    pub(crate) fn slow_of(scenario: &Scenario) -> Option<Check> {
        let named = scenario.slow_check.as_deref()?;
        let name = slow_invariants::NAMES.iter().find(|name| **name == named)?;
        Some(Check::Slow(name))
    }

    /// Tells whether the check holds even after a disk has forgotten what it had stored. The others
    /// compare servers or replies with one history, and there may be several then.
    #[must_use]
    pub fn survives_old_disks(self) -> bool {
        matches!(
            self,
            Check::LeaderAppendOnly
                | Check::CommitMonotonic
                | Check::AcknowledgedIsCommitted
                | Check::AppliedIsCommitted
                | Check::AcknowledgedSurvives
                | Check::KnowsItsFiles
                | Check::AnswersUsed
                | Check::WithinBounds
        )
    }
}

checks! {
    ElectionSafety: "Election Safety", "One leader",
        "At most one leader is elected in a term.",
        "Raft paper, section 5.2",
        "leaders elected";
    OneVotePerTerm: "One vote per term", "One vote",
        "A server votes for at most one candidate in a term, even if it crashes.",
        "Raft paper, figure 2: votedFor",
        "votes given";
    LeaderAppendOnly: "Leader Append-Only", "Append-only",
        "A leader never overwrites or deletes entries of its log.",
        "Raft paper, section 5.3",
        "removals of log entries";
    LogMatching: "Log Matching", "Logs match",
        "If two logs have an entry with the same index and term, all entries up to it are the same.",
        "Raft paper, section 5.3",
        "entries in several logs";
    LeaderCompleteness: "Leader Completeness", "Complete",
        "A leader's log has every entry that was committed in an earlier term.",
        "Raft paper, section 5.4.3",
        "leaders elected after the first commit";
    StateMachineSafety: "State Machine Safety", "Same entries",
        "No two servers commit or apply different entries at the same index.",
        "Raft paper, section 5.4.3",
        "entries that several servers committed or applied";
    MembersFollowLog: "Members follow the log", "Members",
        "A server uses the latest membership in its log, committed or not.",
        "Dissertation, section 4.1",
        "changes of members, logs and runs";
    CommittedIsDurable: "Committed is durable", "Durable",
        "A majority has persisted every committed entry, unless disks were corrupted.",
        "Raft paper, figure 2 and section 5.3: a server persists entries before it replies",
        "commits of leaders";
    CommitMonotonic: "Commit index only grows", "Commit grows",
        "A server's commit index never decreases between restarts.",
        "Raft paper, figure 2: commitIndex increases monotonically",
        "changes of a commit index";
    AcknowledgedIsCommitted: "Acknowledged is committed", "Acknowledged",
        "Every acknowledged write is committed.",
        "Raft paper, section 5.3: a client gets its reply once the entry is committed and applied",
        "writes acknowledged";
    FreshReads: "Reads are fresh", "Fresh reads",
        "A linearizable read sees every write that was acknowledged before it began.",
        "Dissertation, section 6.4",
        "reads that began after a write was acknowledged";
    LeaseExcludes: "A lease excludes others", "Leases",
        "No other leader is elected while a lease is valid.",
        "Dissertation, section 6.4.1; assumes that clocks don't jump, and drift only within the bound",
        "comparisons of a lease with the latest election";
    ExactlyOnce: "Applied exactly once", "Exactly once",
        "Each request in a session is applied at only one log index.",
        "Dissertation, section 6.3",
        "requests that several servers applied";
    AppliedIsCommitted: "Applied is committed", "Applied",
        "A server applies only committed entries.",
        "Raft paper, figure 2: lastApplied never exceeds commitIndex",
        "starts from a snapshot";
    AcknowledgedSurvives: "Acknowledged survives", "Survives",
        "After a restart, a server has every entry that it acknowledged, unless its disk was corrupted.",
        "Raft paper, figure 2: a server persists entries before it replies",
        "restarts after an acknowledgement";
    KnowsItsFiles: "Knows its files", "Files",
        "A server never accesses a missing file, unless a fault removed it.",
        "Raft paper, section 7: a snapshot is complete before the log is compacted",
        "disk writes";
    Linearizable: "Linearizable", "Linearizable",
        "All replies are consistent with one order of the requests that respects real time.",
        "Herlihy and Wing, Linearizability, TOPLAS 1990; excludes stale reads",
        "answers to clients";
    AnswersUsed: "Answers are used", "Answers used",
        "A client accepts the first reply to each request, and gives up only at its deadline.",
        "Dissertation, section 6.3: a client retries a request until it gets a reply",
        "answers that arrived";
    ReplicasAgree: "Replicas agree", "Replicas agree",
        "An entry has the same effect on every server.",
        "Schneider, Implementing Fault-Tolerant Services Using the State Machine Approach, 1990",
        "entries that several servers applied";
    WithinBounds: "Within bounds", "Bounds",
        "A server stays within its configured limits for keys, sessions, log and snapshots.",
        "docs/reference/recovery.md and docs/how/cache.md",
        "measurements of a server";
    RepliesAreRight: "Replies are right", "Replies",
        "Redis commands get the replies that a single cache would give, in an order that respects real time.",
        "Herlihy and Wing, Linearizability, TOPLAS 1990; excludes stale reads, and reads of times or random members",
        "replies to Redis commands";
}
