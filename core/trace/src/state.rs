//! The state of a server, as far as the steps of a trace have reported it.

use crate::line::{Change, Entry, Input, Role, Step};
use flotilla_types::{Index, Position, Term};
use std::sync::Arc;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Log {
    /// The last entry that a snapshot has replaced.
    pub base: Position,
    pub entries: Arc<[Entry]>,
}

impl Log {
    #[must_use]
    pub fn get(&self, index: Index) -> Option<&Entry> {
        let offset = index.0.checked_sub(self.base.index.0 + 1)?;
        self.entries.get(usize::try_from(offset).ok()?)
    }

    #[must_use]
    pub fn last(&self) -> Position {
        Position {
            index: Index(self.base.index.0 + self.entries.len() as u64),
            term: self
                .entries
                .last()
                .map_or(self.base.term, |entry| entry.term),
        }
    }

    #[must_use]
    pub fn term_at(&self, index: Index) -> Option<Term> {
        let base = (index == self.base.index).then_some(self.base.term);
        self.get(index).map(|entry| entry.term).or(base)
    }

    /// Tells whether the log has this entry, or its snapshot covers the index.
    #[must_use]
    pub fn has(&self, position: Position) -> bool {
        position.index <= self.base.index || self.term_at(position.index) == Some(position.term)
    }

    /// The first of its entries that `other` has neither as an entry nor in its snapshot.
    #[must_use]
    pub fn first_not_in(&self, other: &Log) -> Option<Index> {
        if self.is_same(other) {
            return None;
        }
        let after = self.base.index.max(other.base.index);
        let mut indexes = (after.0 + 1..=self.last().index.0).map(Index);
        indexes.find(|index| self.get(*index) != other.get(*index))
    }

    /// Tells whether both logs share their memory, as after a step that did not report the log. It
    /// compares no entries.
    pub(crate) fn is_same(&self, other: &Log) -> bool {
        self.base == other.base && Arc::ptr_eq(&self.entries, &other.entries)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Server {
    /// True from a crash until its next step. The other fields are as they were before the crash.
    pub is_down: bool,
    pub term: Term,
    /// The server's role, or `None` until it reports one.
    pub role: Option<Role>,
    pub vote: Option<usize>,
    pub commit: Index,
    /// The last index that it has applied since its last start.
    pub applied: Index,
    pub log: Log,
    /// The match index of each follower. Empty unless it leads.
    pub matched: Vec<(usize, Index)>,
}

impl Server {
    #[must_use]
    pub fn leads(&self) -> bool {
        !self.is_down && self.role == Some(Role::Leader)
    }

    /// Whether it leads a term that it did not lead `before`.
    #[must_use]
    pub fn is_elected_since(&self, before: &Server) -> bool {
        self.leads() && !(before.leads() && before.term == self.term)
    }

    /// Tells whether this server, whose index is `node`, has started an election since `before`. A
    /// vote for itself counts too, because some programs never report the role of candidate.
    #[must_use]
    pub fn is_candidate_since(&self, before: &Server, node: usize) -> bool {
        self.term > before.term && (self.role == Some(Role::Candidate) || self.vote == Some(node))
    }

    pub(crate) fn starts_with(&self, step: &Step) -> bool {
        self.is_down || step.input == Input::Start
    }

    /// Returns the server's state after `step`. A start clears the volatile state (figure 2 of the
    /// Raft paper), and a new term clears the vote.
    #[must_use]
    pub fn after(&self, step: &Step) -> Server {
        let mut next = self.clone();
        let change = &step.change;
        if self.starts_with(step) {
            next.is_down = false;
            next.role = self.role.map(|_| Role::Follower);
            next.commit = Index::ZERO;
            next.applied = Index::ZERO;
        }

        next.term = change.term.unwrap_or(self.term);
        if next.term != self.term {
            next.vote = None;
            next.matched.clear();
        }
        next.role = change.role.or(next.role);
        next.vote = change.vote.unwrap_or(next.vote);
        next.commit = change.commit.unwrap_or(next.commit);
        next.applied = step.apply.last().map_or(next.applied, |last| last.index());

        next.log.base = change.base.unwrap_or(self.log.base);
        if let Some(entries) = &change.log {
            next.log.entries = Arc::clone(entries);
        }

        if !next.leads() {
            next.matched.clear();
        } else if let Some(matched) = &change.matched {
            next.matched.clone_from(matched);
        }
        next
    }

    /// Returns `change` without the fields that keep their value. Don't use it for a start, which
    /// resets fields.
    #[must_use]
    pub fn news(&self, change: Change) -> Change {
        let term = change.term.filter(|term| *term != self.term);
        let base = change.base.filter(|base| *base != self.log.base);
        let leads = change.role.or(self.role) == Some(Role::Leader);
        let vote = if term.is_none() { self.vote } else { None };
        Change {
            term,
            role: change.role.filter(|role| Some(*role) != self.role),
            vote: change.vote.filter(|new| *new != vote),
            commit: change.commit.filter(|commit| *commit != self.commit),
            base,
            log: change
                .log
                .filter(|log| base.is_some() || *log != self.log.entries),
            matched: change
                .matched
                .filter(|new| leads && (term.is_some() || *new != self.matched)),
        }
    }

    /// Refuses a change that would give the entries other indexes.
    pub fn accepts(&self, change: &Change) -> Result<(), String> {
        let moves = change.base.is_some_and(|base| base != self.log.base);
        if moves && change.log.is_none() && !self.log.entries.is_empty() {
            return Err("`base` has changed, so `log` must be given too".into());
        }
        Ok(())
    }
}
