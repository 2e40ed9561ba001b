//! Logs that a person typed, and what Raft's rules say about them.
//!
//! The model is figure 2 of the paper: the members are fixed, no disk loses data, and a leader need
//! not add an entry. A table is at rest: all servers are followers in one term, all entries are
//! stored, and no message is on its way. The answers hold only then.
//!
//! This file says who can win, `reachability.rs` whether Raft can produce the logs, and
//! `entry_safety.rs` which entries are safe. `text.rs` reads and writes a table, and `row.rs` reads
//! one of its rows.

mod entry_safety;
mod error;
mod reachability;
mod row;
#[cfg(test)]
mod tests;
mod text;

pub use entry_safety::{Fate, Loss, TableEntry};
pub use error::TableError;
pub use reachability::{Leadership, Unplayable};
pub use text::{Assumption, TypedTable};

use flotilla_raft::rules::{Ask, Election, Voter, election, vote};
use flotilla_raft::{LeaderStickiness, Membership, StickinessReason};
use flotilla_types::{Index, Instant, NodeId, Position, Term};

/// The logs of all servers of a cluster. The first row is n1.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct LogTable {
    /// The present term of all servers. No entry has a higher one.
    pub term: Term,
    pub rows: Vec<TableRow>,
}

/// One server of a [`LogTable`].
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct TableRow {
    /// The name as it was typed, or else `n1`, `n2` and so on.
    pub name: String,
    /// The term of each entry, from index 1 on.
    pub terms: Vec<Term>,
    pub is_down: bool,
}

impl LogTable {
    /// The most entries in one log.
    pub const MAX_ENTRIES: usize = 50;
    pub(crate) const MAX_TERM: Term = Term(9_999);
    /// The most characters in a server's name.
    pub(crate) const MAX_NAME: usize = 32;
    /// The most bytes in a table's text.
    pub const MAX_TEXT: usize = 16 << 10;

    /// Lists each server with its row.
    pub fn servers(&self) -> impl Iterator<Item = (NodeId, &TableRow)> {
        nodes().zip(&self.rows)
    }

    /// Returns the row of a server, which must be in the table.
    #[must_use]
    pub fn row(&self, node: NodeId) -> &TableRow {
        &self.rows[row_index(node)]
    }

    /// Lists the servers whose logs let them vote for `candidate`, be they up or down. The
    /// candidate is one of them.
    #[must_use]
    pub fn voters(&self, candidate: NodeId) -> Vec<NodeId> {
        voters(&self.logs(), candidate)
    }

    /// Like `voters`, but leaves out the other servers that are down.
    #[must_use]
    pub fn running_voters(&self, candidate: NodeId) -> Vec<NodeId> {
        let mut voters = self.voters(candidate);
        voters.retain(|&voter| voter == candidate || !self.row(voter).is_down);
        voters
    }

    /// Whether the votes of these servers win an election.
    #[must_use]
    pub fn is_majority(&self, servers: &[NodeId]) -> bool {
        let members: Vec<NodeId> = nodes().take(self.rows.len()).collect();
        election(&Membership::of_voters(&members), servers) == Election::Won
    }

    /// Whether `candidate` runs, and wins if it is the first to time out.
    #[must_use]
    pub fn can_win(&self, candidate: NodeId) -> bool {
        !self.row(candidate).is_down && self.is_majority(&self.running_voters(candidate))
    }

    fn logs(&self) -> Vec<&[Term]> {
        self.rows.iter().map(|row| &row.terms[..]).collect()
    }
}

/// Counts from n1 on, as the rows do.
fn nodes() -> impl Iterator<Item = NodeId> {
    (1..).map(NodeId)
}

/// Returns the number of a server's row, counted from 0.
fn row_index(node: NodeId) -> usize {
    node.0 as usize - 1
}

/// Returns the position of a log's last entry.
fn last(log: &[Term]) -> Position {
    let term = log.last().copied().unwrap_or(Term::ZERO);
    Position::new(term, Index(log.len() as u64))
}

/// Returns the part of a log that is older than `term`. The log's terms must not fall.
fn before(log: &[Term], term: Term) -> &[Term] {
    &log[..log.partition_point(|&held| held < term)]
}

/// Lists the servers that the vote rule lets vote for `candidate`, in a term that is new to all.
fn voters(logs: &[&[Term]], candidate: NodeId) -> Vec<NodeId> {
    let ask = Ask {
        candidate,
        term: LogTable::MAX_TERM.next(),
        last: last(logs[row_index(candidate)]),
        is_pre_vote: false,
        respects_leader: false,
    };
    let voter = |id| Voter {
        id,
        term: ask.term,
        voted_for: None,
        last: last(logs[row_index(id)]),
        leads: false,
        stickiness: LeaderStickiness {
            until: Instant::ZERO,
            why: StickinessReason::Restarted,
        },
        now: Instant::ZERO,
        lost_data: None,
        may_have_voted_in: Term::ZERO,
        reported: Vec::new(),
        asks_too: false,
    };

    let servers = nodes().take(logs.len());
    servers
        .filter(|&id| vote(&voter(id), &ask).is_ok())
        .collect()
}
