//! Rules of Raft that a user has replaced with expressions, to see what then goes wrong.
//!
//! Like injected bugs, they travel in [`Mutants`](crate::Mutants), and only in builds with the
//! feature `mutants`. This file names the values that each rule sees; `expression.rs` reads and
//! evaluates.

mod expression;
#[cfg(test)]
mod tests;

use crate::ConfigError;
pub use expression::{Expression, ExpressionError};
use serde::Serialize;

/// A rule that can be replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum RuleKind {
    /// Whether a server grants a vote or a pre-vote.
    Vote,
    /// Whether a follower accepts an append or a heartbeat.
    Append,
    /// Whether a leader commits an entry. It commits the last one for which the rule is true.
    Commit,
}

impl RuleKind {
    pub const ALL: &[RuleKind] = &[RuleKind::Vote, RuleKind::Append, RuleKind::Commit];

    /// Returns the rule's key in the table `[rules]` of a scenario file.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            RuleKind::Vote => "vote",
            RuleKind::Append => "append",
            RuleKind::Commit => "commit",
        }
    }

    /// Looks up a rule by its name.
    ///
    /// # Errors
    /// There is no rule of this name.
    pub fn named(name: &str) -> Result<RuleKind, ConfigError> {
        let found = RuleKind::ALL.iter().find(|kind| kind.name() == name);
        found
            .copied()
            .ok_or_else(|| ConfigError::unread("rule", name, "vote, append or commit"))
    }

    /// Returns the name and the meaning of each value, in the order in which [`Expression::holds`]
    /// takes them.
    #[must_use]
    pub fn values(self) -> &'static [(&'static str, &'static str)] {
        match self {
            RuleKind::Vote => &[
                ("candidate", "The server that requests the vote"),
                ("candidate_term", "The candidate's term"),
                ("candidate_last_term", "The candidate's last log term"),
                ("candidate_last_index", "The candidate's last log index"),
                ("voted_for", "This server's vote in this term, or none"),
                ("my_term", "This server's term, after any term update"),
                ("my_last_term", "The term of this server's last entry"),
                ("my_last_index", "This server's last log index"),
            ],
            RuleKind::Append => &[
                ("leader_term", "The term of the sender"),
                ("prev_index", "The index before the new entries"),
                ("prev_term", "The sender's term at prev_index"),
                ("my_term", "This server's term, after any term update"),
                ("my_prev_term", "This server's term at prev_index, or none"),
                ("my_last_index", "This server's last log index"),
                ("my_last_term", "The term of this server's last entry"),
            ],
            RuleKind::Commit => &[
                ("index", "The index of the entry"),
                ("entry_term", "The term of the entry"),
                (
                    "copies",
                    "Voters with the entry on disk, including the leader",
                ),
                ("servers", "The number of voters"),
                ("my_term", "The leader's current term"),
                ("my_commit", "The leader's current commit index"),
                ("my_last_index", "The leader's last log index"),
            ],
        }
    }

    /// Raft's own rule as an expression (Raft paper, figure 2).
    #[must_use]
    pub fn of_raft(self) -> &'static str {
        match self {
            RuleKind::Vote => {
                "candidate_term >= my_term and (voted_for == none or voted_for == candidate) and \
                 (candidate_last_term > my_last_term or (candidate_last_term == my_last_term and \
                 candidate_last_index >= my_last_index))"
            }
            RuleKind::Append => "leader_term >= my_term and my_prev_term == prev_term",
            RuleKind::Commit => "copies > servers / 2 and entry_term == my_term",
        }
    }
}

/// At most one expression for each rule. Raft decides where there is none.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Rules([Option<Expression>; 3]);

impl Rules {
    pub const NONE: Rules = Rules([None; 3]);

    /// Replaces one rule. A blank text restores Raft's own.
    ///
    /// # Errors
    /// What is wrong in the text, and at which column.
    pub fn with(mut self, kind: RuleKind, text: &str) -> Result<Rules, ExpressionError> {
        self.0[kind as usize] = match text.trim() {
            "" => None,
            _ => Some(Expression::parse(kind, text)?),
        };
        Ok(self)
    }

    #[must_use]
    #[inline]
    pub fn get(&self, kind: RuleKind) -> Option<&Expression> {
        self.0[kind as usize].as_ref()
    }

    pub fn iter(&self) -> impl Iterator<Item = &Expression> {
        self.0.iter().flatten()
    }

    #[must_use]
    #[inline]
    pub fn is_empty(&self) -> bool {
        matches!(self.0, [None, None, None])
    }
}
