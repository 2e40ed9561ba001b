//! Each append proves the leader's history up to its previous entry. The follower compares that
//! with its own log before it stores anything, so it never mixes two histories.
//!
//! | the first difference is | the follower |
//! |---|---|
//! | at or before its commit index | stops, and leaves its log as it is |
//! | later | treats the entries from there on as foreign, so the leader replaces them |
//! | in a snapshot's past that has no marks left | follows, and quarantines its old files |
//!
//! Asking the leader instead could deadlock: a ruling needs a commit, which may need this follower.
//! Before the first raise, only the entries that an append repeats, and snapshots, can be compared.
//!
//! `log_history.rs` has the digests, and `bootstrap/history_name.rs` says how a message carries
//! one.

use super::log_history::LogHistory;
use crate::bootstrap::history_name::{HistoryName, Proof};
use crate::io::Effects;
use crate::io::error::StopError;
use crate::io::event::Event;
use crate::server::Replica;
use crate::shared::Shared;
use flotilla_raft::{AppendRequest, Message, Persist};
use flotilla_types::{Address, Index, Instant, Position};

/// What an append shows about the entries that Raft takes to be equal in both logs.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Finding {
    Same,
    /// The logs differ at this index, and maybe earlier.
    Differs(Index),
    Unknown,
}

impl Replica {
    /// Compares a leader's append with this log, and passes it on to consensus unless it
    /// contradicts a committed entry.
    pub(crate) fn compare_then_append(
        &mut self,
        now: Instant,
        from: Address,
        name: HistoryName,
        request: AppendRequest,
        out: &mut Effects,
    ) {
        let shared = &mut self.shared;
        let leader = from.node;
        let finding = shared.compare_append(name, &request);
        if let Finding::Differs(index) = finding {
            if index <= shared.raft.commit() {
                return shared.stop(StopError::OtherEntries { index }, out);
            }
            shared.raft.set_foreign_from(Some(index));
            out.events.push(Event::TermReused { leader, index });
        }

        let term = request.term;
        let last_sent = (request.entries.last()).map_or(request.previous, |entry| entry.position);
        let earlier_records = shared.output.records.len();
        let message = Message::AppendRequest(request);
        shared
            .raft
            .on_message(now, from, message, &mut shared.output);

        let mut records = shared.output.records[earlier_records..].iter();
        if let Some(Persist::Entry(first)) = records.find(|it| matches!(it, Persist::Entry(_))) {
            shared.history.truncate_from(first.position.index);
        }

        // If the append ends where this log does, the leader has all of this log.
        let follows = shared.raft.term() == term && shared.raft.leader() == Some(leader);
        if finding == Finding::Same && follows && shared.raft.log().last() == last_sent {
            self.confirmation.on_match(shared, leader, out);
        }
    }
}

impl Shared {
    /// Brings the history in line with the log.
    pub(crate) fn extend_history(&mut self) {
        if let Some(founding) = self.founding_in_log()
            && self.has_guards()
        {
            let log = self.raft.log();
            self.history
                .look_ahead(log, founding, self.applied.index, self.digest);
        }
    }

    /// Derives the history from the applied state again, which a snapshot may have replaced.
    pub(crate) fn reset_history(&mut self) {
        let state = self.bootstrap_state.as_deref();
        self.history = LogHistory::of_state(state, self.applied, self.digest);
    }

    /// Returns the proof for an append that follows the entry `previous`, if the level has one.
    pub(crate) fn proof_for(&self, previous: Index) -> Option<Proof> {
        if !self.has_serving_level() || !self.has_guards() {
            return None;
        }
        let mark = self.history.mark_for(previous)?;
        Some(Proof::new(self.founding_in_log()?.id, mark.digest))
    }

    fn compare_append(&mut self, name: HistoryName, request: &AppendRequest) -> Finding {
        // With an injected bug every append counts as proof, so that a run differs only where the
        // bug shows.
        if !self.has_guards() && self.has_serving_level() {
            return Finding::Same;
        }
        if !self.has_guards() || self.is_founding_foreign() || request.term < self.raft.term() {
            return Finding::Unknown;
        }

        // Raft itself notices an entry that is missing, or has another term.
        let previous = request.previous;
        if !self.seems_to_have(previous) {
            return Finding::Unknown;
        }
        let entries = request.entries.iter();
        let repeated = entries.take_while(|entry| self.seems_to_have(entry.position));
        let repeated = &request.entries[..repeated.count()];

        self.extend_history();
        let compared = match name {
            HistoryName::Proof(proof) => Some(proof).zip(self.history.mark_for(previous.index)),
            HistoryName::Unfounded | HistoryName::Founding { .. } => None,
        };
        if let Some((proof, own)) = compared
            && !proof.is_of(own.digest)
        {
            return Finding::Differs(own.position.index);
        }

        match self.history.first_other(previous.index, repeated) {
            Some(index) => Finding::Differs(index),
            None if compared.is_some() => Finding::Same,
            None => Finding::Unknown,
        }
    }

    /// Tells whether this log has an entry at that position, as far as terms show.
    fn seems_to_have(&self, position: Position) -> bool {
        let log = self.raft.log();
        position.index < log.base().index || log.term_at(position.index) == Some(position.term)
    }

    /// Compares this log with the history of a leader's snapshot that is about to be installed, and
    /// marks the entries that differ as foreign. Returns false if the snapshot's history begins
    /// after all that is committed here, so that it may lack any of that.
    pub(crate) fn reaches_snapshot(&mut self, covers: Position, theirs: &LogHistory) -> bool {
        if !self.has_guards() {
            return true;
        }

        self.extend_history();
        let marks = (self.history.mark_for(covers.index)).zip(theirs.mark_for(covers.index));
        if let Some((own, theirs)) = marks
            && self.seems_to_have(covers)
            && own != theirs
            && !self.is_founding_foreign()
        {
            self.raft.set_foreign_from(Some(own.position.index));
        }

        let commit = self.raft.commit();
        self.founding().is_none() || theirs.terms().term_at(commit).is_some()
    }
}
