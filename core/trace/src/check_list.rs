//! The list of checks, and the fields that each needs.

use crate::json::Object;

/// An optional field of a trace. A check runs only if the trace has the fields that it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Field {
    Apply,
    /// The command of a `propose` step.
    Command,
    Term,
    Role,
    Vote,
    Log,
    Commit,
    Match,
}

impl Field {
    /// The fields that a server reports in its answer to an input. `Command` is not among them,
    /// because it is part of the input.
    const OF_ANSWERS: [Field; 7] = [
        Field::Apply,
        Field::Term,
        Field::Role,
        Field::Vote,
        Field::Log,
        Field::Commit,
        Field::Match,
    ];

    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Field::Apply => "apply",
            Field::Command => "command",
            Field::Term => "term",
            Field::Role => "role",
            Field::Vote => "vote",
            Field::Log => "log",
            Field::Commit => "commit",
            Field::Match => "match",
        }
    }
}

/// A set of [`Field`]s, with one bit for each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Fields(u8);

impl Fields {
    pub(crate) fn of(object: &Object) -> Fields {
        let given = Field::OF_ANSWERS.into_iter().filter(|field| match field {
            Field::Term | Field::Role | Field::Commit => object.has_non_null(field.name()),
            // For these fields null is a value: no vote, or an empty list.
            _ => object.has(field.name()),
        });
        given.fold(Fields::default(), Fields::with)
    }

    #[must_use]
    pub fn with(self, field: Field) -> Fields {
        Fields(self.0 | 1 << field as u8)
    }

    #[must_use]
    pub fn union(self, other: Fields) -> Fields {
        Fields(self.0 | other.0)
    }

    #[must_use]
    pub fn has(self, field: Field) -> bool {
        self.with(field) == self
    }
}

/// For each check: its id, its name, the fields that it needs, and what it tests.
macro_rules! checks {
    ($($check:ident: $id:literal, $name:literal, [$($field:ident),+], $says:literal;)+) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum Check {
            $(#[doc = $says] $check,)+
        }

        impl Check {
            pub const ALL: [Check; [$($id),+].len()] = [$(Check::$check),+];

            /// Returns the name by which a trace and `--without` refer to the check.
            #[must_use]
            pub fn id(self) -> &'static str {
                match self { $(Check::$check => $id,)+ }
            }

            #[must_use]
            pub fn name(self) -> &'static str {
                match self { $(Check::$check => $name,)+ }
            }

            #[must_use]
            pub fn needs(self) -> &'static [Field] {
                match self { $(Check::$check => &[$(Field::$field),+],)+ }
            }

            /// What it tests, in one sentence.
            #[must_use]
            pub fn says(self) -> &'static str {
                match self { $(Check::$check => $says,)+ }
            }
        }
    };
}

checks! {
    StateMachineSafety: "state-machine-safety", "State Machine Safety", [Apply],
        "No two servers commit or apply different entries at the same index.";
    AppliedInOrder: "applied-in-order", "Applied in order", [Apply],
        "Between restarts, a server applies each command once, in log order.";
    AppliedWasProposed: "applied-was-proposed", "Applied was proposed", [Apply, Command],
        "A server applies only commands that were proposed.";
    Progress: "progress", "Progress", [Apply],
        "When the faults are over, every running server applies a new command.";
    ElectionSafety: "election-safety", "Election Safety", [Term, Role],
        "At most one leader is elected in a term.";
    TermOnlyGrows: "term-only-grows", "Term only grows", [Term],
        "A server's term never drops below one in which it has sent a message.";
    LeaderStays: "leader-stays", "An undisturbed leader stays", [Term, Role],
        "Without faults, a leader that all servers follow keeps its role.";
    OneVotePerTerm: "one-vote-per-term", "One vote per term", [Term, Role, Vote],
        "A server votes for at most one candidate in a term, even if it crashes.";
    VoteIsKept: "vote-is-kept", "The vote is kept", [Term, Role, Vote],
        "A server remembers its vote until its term ends.";
    LogMatching: "log-matching", "Log Matching", [Log],
        "If two logs have an entry with the same index and term, all entries up to it are the same.";
    LeaderAppendOnly: "leader-append-only", "Leader Append-Only", [Term, Role, Log],
        "A leader never overwrites or deletes entries of its log.";
    LeaderCompleteness: "leader-completeness", "Leader Completeness", [Term, Role, Log, Commit],
        "A leader's log has every entry that was committed in an earlier term.";
    CommittedIsDurable: "committed-is-durable", "Committed is durable", [Log, Commit],
        "A majority has every committed entry.";
    CommittedIsSafe: "committed-is-safe", "Committed is safe", [Log, Commit],
        "No server that lacks a committed entry could win an election.";
    MatchedIsStored: "matched-is-stored", "Matched is stored", [Term, Role, Log, Match],
        "A follower has the entry that its leader's match index names.";
}

impl Check {
    #[must_use]
    pub(crate) fn with_id(id: &str) -> Option<Check> {
        Check::ALL.into_iter().find(|check| check.id() == id)
    }

    /// The fields that it needs, and that are not among `given`.
    pub fn lacks(self, given: Fields) -> impl Iterator<Item = Field> {
        self.needs()
            .iter()
            .copied()
            .filter(move |field| !given.has(*field))
    }

    /// Tells whether the check needs `test-raft` to run the program. Such a check applies only once
    /// all faults have ended, which `test-raft` knows because it injects them. A trace alone may
    /// have faults that it doesn't show.
    #[must_use]
    pub fn needs_runner(self) -> bool {
        matches!(self, Check::Progress | Check::LeaderStays)
    }
}
