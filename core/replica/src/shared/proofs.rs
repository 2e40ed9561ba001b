//! Keeps the digests that identify entries without a nonce, and compares them with a leader's.
//! `consistency_check/history_proof.rs` explains these proofs, and acts on the result.

use super::Shared;
use crate::log_identity::applied_digest::AppliedDigest;
use crate::log_identity::founding::BootstrapState;
use crate::log_identity::history_name::{HistoryName, Proof};
use crate::log_identity::log_history::LogHistory;
use flotilla_raft::{AppendRequest, Entry, EntryId, Fit, HostCheck, Message};
use flotilla_types::{Index, Position};

/// What a message shows about the entries that Raft takes to be equal in both logs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Finding {
    Same,
    /// The logs differ at this index, and maybe earlier.
    Differs(Index),
    /// One side lacks the digest.
    Unproven,
    /// No digest is needed, because Raft or the founding decides.
    NotAsked,
}

impl Shared {
    /// Tells whether the entry at `index` has a nonce, so that Raft compares it.
    pub(crate) fn has_nonce_at(&self, index: Index) -> bool {
        self.raft.log().nonce_at(index).is_drawn()
    }

    /// Keeps the digest of an entry that was just applied, if a proof may need it.
    pub(crate) fn mark_applied(&mut self, entry: &Entry) {
        if self.has_nonce_at(entry.position.index) {
            return;
        }
        if let Some(state) = &mut self.bootstrap_state
            && state.terms.marks(entry)
        {
            let state = std::sync::Arc::make_mut(state);
            state.terms.add(entry, self.digest.entries);
        }
        if self.has_guards() {
            (self.history).note_applied(entry, self.digest, self.raft.log());
        }
    }

    /// Brings the history in line with the log.
    pub(crate) fn extend_history(&mut self) {
        if let Some(founding) = self.founding_in_log()
            && !self.has_nonce_at(self.applied.index)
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
        let applied = EntryId {
            position: self.applied,
            nonce: self.raft.log().nonce_at(self.applied.index),
        };
        self.history = LogHistory::of_state(state, applied, self.digest);
    }

    /// Returns the proof for a message, if it needs one. A proof also says that the founding is
    /// committed, so there is none before that.
    pub(crate) fn proof_for(&self, message: &Message) -> Option<Proof> {
        let entry = message.compared_entry()?;
        if entry.nonce.is_drawn() || !self.has_guards() {
            return None;
        }
        let mark = self.history.mark_for(entry.position.index)?;
        Some(Proof::new(self.founding()?.0, mark.digest))
    }

    /// Compares the `entry` that a leader's message relies on, and those that it repeats.
    pub(crate) fn compare(
        &mut self,
        name: HistoryName,
        entry: EntryId,
        message: &Message,
    ) -> Finding {
        // With an injected bug every append counts as proof, so that a run differs only where the
        // bug shows.
        if !self.has_guards() && self.has_serving_level() {
            return Finding::Same;
        }
        let is_stale = message.term() < self.raft.term();
        if !self.has_guards() || is_stale || !self.needs_proof(entry) {
            return Finding::NotAsked;
        }

        self.extend_history();
        let index = entry.position.index;
        let finding = match (name, self.history.mark_for(index)) {
            (HistoryName::Proof(proof), Some(own)) if proof.is_of(own.digest) => Finding::Same,
            (HistoryName::Proof(_), Some(own)) => return Finding::Differs(own.position.index),
            // The founding's identity stands for all entries up to it.
            _ if name.is_bound() && self.follows_founding(index) => Finding::Unproven,
            _ => Finding::NotAsked,
        };

        let other = match message {
            Message::AppendRequest(request) => self.first_other_repeated(request),
            _ => None,
        };
        other.map_or(finding, Finding::Differs)
    }

    /// Tells whether Raft would take this log to have the entry, by its term alone.
    fn needs_proof(&self, entry: EntryId) -> bool {
        !entry.nonce.is_drawn() && self.raft.log().fit(entry) == Fit::Matches
    }

    fn follows_founding(&self, index: Index) -> bool {
        (self.founding_in_log()).is_some_and(|founding| founding.index < index)
    }

    /// Returns the first entry of an append that differs from the one with its position here.
    fn first_other_repeated(&self, request: &AppendRequest) -> Option<Index> {
        let repeated = request.entry_ids().take_while(|id| self.needs_proof(*id));
        let repeated = &request.entries[..repeated.count()];
        self.history.first_other(request.previous.index, repeated)
    }

    /// Returns the first committed entry without a nonce that a leader's snapshot contradicts.
    pub(crate) fn first_unproven_by(
        &mut self,
        covers: Position,
        theirs: &BootstrapState,
    ) -> Option<Index> {
        self.extend_history();
        let starts = self.raft.log().lineage().starts();
        let first_nonce = starts.iter().find(|start| start.nonce.is_drawn());
        let mut last = self.raft.commit().min(covers.index);
        if let Some(first) = first_nonce {
            last = last.min(first.position.index.prev()?);
        }
        self.history.terms().first_difference(last, &theirs.terms)
    }

    /// Compares this log with the last entry of a leader's snapshot that is about to be installed.
    pub(crate) fn check_snapshot(
        &mut self,
        covers: EntryId,
        state: Option<&BootstrapState>,
        digest: AppliedDigest,
    ) -> HostCheck {
        if !self.has_guards() {
            return HostCheck::Passed;
        }
        if let Some(first) = state.and_then(|state| self.foreign_uncommitted(state.entry.id)) {
            return HostCheck::DiffersFrom(first);
        }
        if !self.needs_proof(covers) {
            return HostCheck::Passed;
        }

        self.extend_history();
        let index = covers.position.index;
        let theirs = LogHistory::of_state(state, covers, digest);
        match self.history.mark_for(index).zip(theirs.mark_for(index)) {
            Some((own, theirs)) if own != theirs => HostCheck::DiffersFrom(own.position.index),
            _ => HostCheck::Passed,
        }
    }
}
