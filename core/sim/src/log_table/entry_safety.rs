//! Says which entries of a table are safe, and which can still be lost.
//!
//! Servers that are down count like the others, because they may return.

use super::{LogTable, last};
use flotilla_types::{Index, NodeId, Position, Term};
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// An entry that at least one log of a table has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableEntry {
    pub position: Position,
    pub holders: Vec<NodeId>,
    pub fate: Fate,
}

/// What can become of an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// Every future leader has it.
    Safe,
    /// `winner` lacks it, and can win the next election.
    CanBeLost { winner: NodeId },
    /// The next leader has it, but it is not proved that every later one does.
    Undecided,
}

/// An election whose winner lacks the entry with this index and term.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loss {
    pub index: Index,
    pub term: Term,
    pub winner: NodeId,
    /// A majority that includes the winner: all running servers that would vote for it, and as few
    /// as possible of those that are down.
    pub voters: Vec<NodeId>,
}

impl LogTable {
    /// Returns the terms of the safe entries, from index 1 on.
    #[must_use]
    pub fn safe_entries(&self) -> Vec<Term> {
        if self.check_terms().is_err() {
            return Vec::new();
        }

        // The server with the newest log can win, so it has every safe entry.
        let newest = self.logs().into_iter().max_by_key(|log| last(log));
        let newest = newest.unwrap_or_default();
        let mut prefixes = (1..=newest.len()).map(|length| &newest[..length]);
        let longest = prefixes.rfind(|prefix| self.is_in_every_future_leader(prefix));
        longest.unwrap_or_default().to_vec()
    }

    /// Lists all entries with their fates, by term and then by index.
    #[must_use]
    pub fn entries(&self) -> Vec<TableEntry> {
        let safe = self.safe_entries();
        let winners = self.winners();
        let entry = |prefix| {
            let holders = self.holders(prefix);
            let fate = match winners.iter().find(|winner| !holders.contains(winner)) {
                Some(&winner) => Fate::CanBeLost { winner },
                None if safe.starts_with(prefix) => Fate::Safe,
                None => Fate::Undecided,
            };
            TableEntry {
                position: last(prefix),
                holders,
                fate,
            }
        };

        let mut entries: Vec<TableEntry> = self.prefixes().into_iter().map(entry).collect();
        entries.sort_by_key(|entry| entry.position);
        entries
    }

    /// Returns the most instructive loss: that of the entry on most servers, with fewest restarts.
    #[must_use]
    pub fn loss(&self) -> Option<Loss> {
        let entries = self.entries().into_iter();
        let losses = entries.filter_map(|entry| match entry.fate {
            Fate::CanBeLost { winner } => Some((entry, winner)),
            Fate::Safe | Fate::Undecided => None,
        });
        let (entry, winner) = losses.min_by_key(|(entry, winner)| {
            (Reverse(entry.holders.len()), self.restarts(*winner).len())
        })?;

        Some(Loss {
            index: entry.position.index,
            term: entry.position.term,
            winner,
            voters: self.needed_voters(winner),
        })
    }

    /// Lists the fewest servers that must restart before `winner` can win.
    #[must_use]
    pub fn restarts(&self, winner: NodeId) -> Vec<NodeId> {
        let mut voters = self.needed_voters(winner);
        voters.retain(|&voter| self.row(voter).is_down);
        voters
    }

    /// Lists the running voters of `winner`, and further ones until they are a majority.
    fn needed_voters(&self, winner: NodeId) -> Vec<NodeId> {
        let mut needed = self.running_voters(winner);
        for voter in self.voters(winner) {
            if !needed.contains(&voter) && !self.is_majority(&needed) {
                needed.push(voter);
            }
        }
        needed.sort();
        needed
    }

    /// Lists the servers whose logs are new enough to win. Those that need fewer restarts are
    /// first.
    fn winners(&self) -> Vec<NodeId> {
        let mut winners: Vec<NodeId> = self.servers().map(|(node, _)| node).collect();
        winners.retain(|&node| self.is_majority(&self.voters(node)));
        winners.sort_by_key(|&node| (self.restarts(node).len(), self.row(node).is_down));
        winners
    }

    /// Whether a majority has `prefix`, and all other logs end lower. Then that majority votes only
    /// for a server that has it, and no such leader can change either fact.
    fn is_in_every_future_leader(&self, prefix: &[Term]) -> bool {
        let is_no_rival = |log: &[Term]| log.starts_with(prefix) || last(log) < last(prefix);
        self.is_majority(&self.holders(prefix)) && self.logs().into_iter().all(is_no_rival)
    }

    fn holders(&self, prefix: &[Term]) -> Vec<NodeId> {
        let holders = self
            .servers()
            .filter(|(_, row)| row.terms.starts_with(prefix));
        holders.map(|(node, _)| node).collect()
    }

    /// Returns, for each entry, the log up to it. Returns nothing if the logs contradict each
    /// other, because an index and a term then don't name one entry.
    fn prefixes(&self) -> BTreeSet<&[Term]> {
        if self.check_terms().is_err() {
            return BTreeSet::new();
        }
        let logs = self.logs().into_iter();
        logs.flat_map(|log| (1..=log.len()).map(move |length| &log[..length]))
            .collect()
    }
}
