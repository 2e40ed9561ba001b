//! Says whether Raft can produce a table, and how.
//!
//! Rising terms and Log Matching are not enough: each term's leader must also have won its
//! election. So a search undoes the terms, from the highest down. It assumes that a follower got
//! its entries as late as possible, because a server with an empty log votes for every candidate.
//! The tests compare this with all runs of small clusters, but there is no proof that it misses no
//! history.

use super::{LogTable, TableRow, before, last, nodes, row_index, voters};
use crate::bounds;
use flotilla_types::{Index, NodeId, Position, Term};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

/// The most states that the search visits for one table.
const MAX_STATES: usize = 5_000;

/// What the leader of one term did, in a history that ends with the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leadership {
    pub term: Term,
    pub leader: NodeId,
    /// The servers that voted for the leader, including itself.
    pub voters: Vec<NodeId>,
    /// The first and the last entry that it added.
    pub added: Option<(Index, Index)>,
    /// The followers that got its log, by the index up to which they got it.
    pub copies: BTreeMap<Index, Vec<NodeId>>,
}

/// Why no run may start from a table. In all cases but the last, Raft can't produce it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unplayable {
    /// `entry` has a lower term than the entry before it.
    TermFalls { node: NodeId, entry: Position },
    /// Two logs have `entry`, but differ before it.
    LogsDiffer { nodes: [NodeId; 2], entry: Position },
    /// The entries of `term` begin at different indexes in two logs.
    TwoLeaders { nodes: [NodeId; 2], term: Term },
    /// No majority can have voted for the leader of `term`.
    NoWinner {
        term: Term,
        /// The lowest present term with which Raft can produce the same logs.
        possible_from: Option<Term>,
    },
    /// The search reached its bound.
    Undecided,
}

impl Unplayable {
    /// Gives the reason in sentences, in which `name` names the servers.
    pub fn reason(self, name: impl Fn(NodeId) -> String) -> String {
        match self {
            Unplayable::TermFalls { node, entry } => format!(
                "The log of {} has {} after an entry of a higher term. Terms never fall in a log.",
                name(node),
                entry.in_words()
            ),
            Unplayable::LogsDiffer { nodes, entry } => format!(
                "Both {} have {}, but their logs differ before it. That breaks Log Matching.",
                nodes.map(name).join(" and "),
                entry.in_words()
            ),
            Unplayable::TwoLeaders { nodes, term } => format!(
                "Term {term} would need two leaders: its entries begin at different indexes on {}.",
                nodes.map(name).join(" and ")
            ),
            Unplayable::NoWinner {
                term,
                possible_from: None,
            } => format!(
                "The leader of term {term} can't have won: too many servers had newer logs."
            ),
            Unplayable::NoWinner {
                term,
                possible_from: Some(later),
            } => format!(
                "The leader of term {term} can't have won: too many servers had newer logs. \
                 A later leader could have copied those entries to them. For that, add the line \
                 \"term {later}\"."
            ),
            Unplayable::Undecided => "The search for each term's leader reached its limit.".into(),
        }
    }

    /// Answers in a sentence whether Raft can produce the logs.
    #[must_use]
    pub fn verdict(self) -> &'static str {
        match self {
            Unplayable::Undecided => "It is undecided whether Raft can produce these logs.",
            Unplayable::NoWinner {
                possible_from: Some(_),
                ..
            } => "Raft can't produce these logs by the present term.",
            _ => "Raft can't produce these logs.",
        }
    }
}

impl fmt::Display for Unplayable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{} {}",
            self.verdict(),
            self.reason(|node| node.to_string())
        )
    }
}

impl std::error::Error for Unplayable {}

impl LogTable {
    /// Checks that Raft can produce the table, so that a run may start from it.
    pub fn check_playable(&self) -> Result<(), Unplayable> {
        self.history().map(drop)
    }

    /// Finds one history that ends with the table, oldest term first. Other terms had no leader.
    pub fn history(&self) -> Result<Vec<Leadership>, Unplayable> {
        self.history_within(MAX_STATES)
    }

    /// Adds servers with empty logs until Raft can produce the table. Such servers vote for every
    /// candidate. Returns `None` if the largest cluster is not enough.
    #[must_use]
    pub fn with_enough_voters(&self) -> Option<LogTable> {
        let mut table = self.clone();
        while table.rows.len() < bounds::NODES as usize {
            table.rows.push(TableRow {
                name: table.next_name()?,
                terms: Vec::new(),
                is_down: false,
            });
            if table.check_playable().is_ok() {
                return Some(table);
            }
        }
        None
    }

    /// Returns an unused name for another server: `S3` after `S2`, and otherwise `n3`.
    fn next_name(&self) -> Option<String> {
        let count = self.rows.len();
        let numbered = self.rows.last()?.name.strip_suffix(&count.to_string());
        let prefix = numbered.unwrap_or("n");
        let mut names = (count + 1..).map(|number| format!("{prefix}{number}"));
        names.find(|name| self.rows.iter().all(|row| row.name != *name))
    }

    pub(super) fn history_within(&self, states: usize) -> Result<Vec<Leadership>, Unplayable> {
        self.check_terms()?;

        let logs = self.logs();
        let mut search = Search {
            table: self,
            visited: BTreeSet::new(),
            max_states: states,
            lowest_term: self.term,
        };
        if let Some(history) = search.undo_from(&logs, self.term)? {
            return Ok(history);
        }

        // Find out whether a higher present term would make the logs possible. A further leader
        // helps only if it fills a log, so one more term for each server is enough.
        let term = search.lowest_term;
        let possible_from = (self.term.0 + 1..=LogTable::MAX_TERM.0)
            .map(Term)
            .take(logs.len())
            .find(|&later| matches!(search.undo_from(&logs, later), Ok(Some(_))));
        Err(Unplayable::NoWinner {
            term,
            possible_from,
        })
    }

    /// Checks that terms never fall, and that the entries of each term follow one and the same log.
    pub(super) fn check_terms(&self) -> Result<(), Unplayable> {
        let mut first_seen = BTreeMap::new();
        for (node, log) in nodes().zip(self.logs()) {
            if let Some(at) = log.windows(2).position(|pair| pair[1] < pair[0]) {
                let entry = last(&log[..at + 2]);
                return Err(Unplayable::TermFalls { node, entry });
            }

            for (at, &term) in log.iter().enumerate() {
                let (other, other_log) = *first_seen.entry(term).or_insert((node, log));
                if before(log, term) == before(other_log, term) {
                    continue;
                }
                let nodes = [other, node];
                let shared =
                    (at..log.len()).find(|&at| log[at] == term && other_log.get(at) == Some(&term));
                return Err(match shared.map(|at| last(&log[..=at])) {
                    Some(entry) => Unplayable::LogsDiffer { nodes, entry },
                    None => Unplayable::TwoLeaders { nodes, term },
                });
            }
        }
        Ok(())
    }
}

/// A depth-first search from a table back to empty logs.
struct Search<'a> {
    table: &'a LogTable,
    /// Each state is a term, and the lengths of the logs at its end.
    visited: BTreeSet<(Term, Vec<usize>)>,
    max_states: usize,
    /// The lowest term that the search has tried to undo.
    lowest_term: Term,
}

impl<'a> Search<'a> {
    /// Finds a history in which the servers have `logs` at the end of `term`.
    fn undo_from(
        &mut self,
        logs: &[&'a [Term]],
        term: Term,
    ) -> Result<Option<Vec<Leadership>>, Unplayable> {
        let Some(&highest) = logs.iter().filter_map(|log| log.last()).max() else {
            return Ok(Some(Vec::new()));
        };
        let lengths = logs.iter().map(|log| log.len()).collect();
        if highest > term {
            return Ok(None);
        }
        let is_new_state = self.visited.insert((term, lengths));
        if !is_new_state {
            return Ok(None);
        }
        if self.visited.len() > self.max_states {
            return Err(Unplayable::Undecided);
        }
        self.lowest_term = self.lowest_term.min(highest);

        // The simplest history has no leader in the terms that left no entry.
        if highest < term
            && let Some(history) = self.undo_from(logs, highest)?
        {
            return Ok(Some(history));
        }

        for (leader, log) in nodes().zip(logs) {
            let is_tried = logs[..row_index(leader)].contains(log);
            if !is_tried
                && let (leadership, earlier) = undo(logs, term, leader)
                && earlier != logs
                && self.table.is_majority(&leadership.voters)
                && let Some(mut history) = self.undo_from(&earlier, Term(term.0 - 1))?
            {
                history.push(leadership);
                return Ok(Some(history));
            }
        }
        Ok(None)
    }
}

/// Undoes all that `leader` can have done in `term`. Returns that, and the logs at its election.
fn undo<'a>(logs: &[&'a [Term]], term: Term, leader: NodeId) -> (Leadership, Vec<&'a [Term]>) {
    let leader_log = logs[row_index(leader)];
    let at_election = before(leader_log, term);

    let mut earlier = logs.to_vec();
    let mut copies: BTreeMap<Index, Vec<NodeId>> = BTreeMap::new();
    for (node, log) in nodes().zip(&mut earlier) {
        if node == leader {
            *log = at_election;
        } else if !log.is_empty() && leader_log.starts_with(log) {
            copies.entry(last(log).index).or_default().push(node);
            *log = &[];
        }
    }

    let added = if leader_log == at_election {
        None
    } else {
        Some((last(at_election).index.next(), last(leader_log).index))
    };
    let leadership = Leadership {
        term,
        leader,
        voters: voters(&earlier, leader),
        added,
        copies,
    };
    (leadership, earlier)
}
