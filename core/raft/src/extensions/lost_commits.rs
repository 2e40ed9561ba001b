//! What a server does when another log turns out to be of another history.
//!
//! Raft rules that out (Leader Completeness; Raft paper, section 5.4), as long as disks keep their
//! data. If a majority returns from old copies of its disks, it elects a leader that lacks
//! committed entries. [`Log::fit`](crate::Log::fit) finds the difference, and then:
//!
//! | the leader's entry | a follower |
//! |---|---|
//! | differs from a committed one | stops, and keeps its log: see [`rules::keep_committed`] |
//! | differs from a later one | rejects the append, and the leader replaces the entry as usual |
//! | can't be compared | rejects the append, and the leader names a later entry |
//!
//! A leader, in turn, counts an acknowledgement only if its own log has that entry.

use crate::rules::{self, Committed, Lost};
use crate::{
    AppendRefusal, AppendRequest, CommittedConflict, Conflict, EntryId, Event, Fit, Lineage, Nonce,
    Output, ProgressState, Raft, Snapshot,
};
use core::iter;
use flotilla_types::{Index, NodeId, Position};

/// What a host has found out about entries that have no nonce, by comparing them in its own way.
/// Raft itself knows only their terms.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum HostCheck {
    /// Entries with the same position are equal, as the paper assumes.
    #[default]
    Passed,
    /// The entries from this one on differ from the sender's, whatever their terms. It is not
    /// committed.
    DiffersFrom(Index),
    /// Entries with the same position may differ.
    Inconclusive,
}

/// A follower.
impl Raft {
    /// Sets the result of the host's check for the next message or snapshot of a leader. The host
    /// resets it afterwards.
    pub fn set_host_check(&mut self, check: HostCheck) {
        self.log.host_check = check;
    }

    /// Returns the first entry in a leader's append that contradicts a committed one.
    pub(crate) fn committed_conflict(
        &self,
        leader: NodeId,
        request: &AppendRequest,
    ) -> Option<CommittedConflict> {
        let sent = iter::once(request.previous_id()).chain(request.entry_ids());
        let mut committed = sent.take_while(|sent| sent.position.index <= self.commit);
        committed.find_map(|sent| self.conflict_with(leader, sent))
    }

    /// Compares one entry of the leader of this term with the committed entries.
    pub(crate) fn conflict_with(&self, leader: NodeId, sent: EntryId) -> Option<CommittedConflict> {
        if !self.defends_committed() {
            return None;
        }

        let me = Committed {
            commit: self.commit,
            fit: self.log.fit(sent),
            snapshot: self.log.base(),
        };
        let (Lost::OtherTerm(held) | Lost::LaterTerm(held)) =
            rules::keep_committed(&me, sent.position).err()?;
        Some(CommittedConflict {
            leader,
            sent: sent.position,
            held,
            commit: self.commit,
        })
    }

    /// Returns the first committed entry that a snapshot contradicts, which ends with `covers` and
    /// has this lineage. A host may ask before it stores the snapshot.
    #[must_use]
    pub fn first_contradicted(&self, covers: Position, lineage: &Lineage) -> Option<Index> {
        if !self.defends_committed() || !self.mutants.keeps_guards() {
            return None;
        }
        let committed = self.commit.min(covers.index);
        self.log.lineage().first_difference(lineage, committed)
    }

    /// Describes the result of [`Raft::first_contradicted`] for a stored snapshot.
    pub(crate) fn snapshot_conflict(&self, snapshot: &Snapshot) -> Option<CommittedConflict> {
        let lineage = snapshot.lineage.as_ref()?;
        let index = self.first_contradicted(snapshot.covers, lineage)?;
        self.conflict_with(self.leader().unwrap_or(self.id), lineage.id_at(index)?)
    }

    /// Refuses an append whose beginning can't be compared with this log. The previous entry alone
    /// doesn't tell, because every log has the position before the first entry.
    pub(crate) fn check_comparable(&self, request: &AppendRequest) -> Result<(), AppendRefusal> {
        let mut beginning = iter::once(request.previous_id()).chain(request.entry_ids().take(1));
        if beginning.any(|sent| self.log.fit(sent) == Fit::Unknown) {
            let previous = request.previous;
            return Err(AppendRefusal::Uncompared { previous });
        }
        Ok(())
    }

    /// Returns the hint for a rejection that the terms alone don't explain. The leader searches for
    /// a match by terms, so it is told where to go on as if this log ended there.
    pub(crate) fn hint_beyond_terms(&self, previous: EntryId) -> Option<Conflict> {
        let index = previous.position.index;
        let last = match self.log.fit(previous) {
            Fit::Unknown => self.log.last().index,
            Fit::Conflict(held) if held == previous.position.term => {
                let first_other = match self.log.host_check {
                    HostCheck::DiffersFrom(first) if first <= index => first,
                    _ => {
                        self.log
                            .lineage()
                            .starts_up_to(index)
                            .last()?
                            .position
                            .index
                    }
                };
                first_other.prev()?.max(self.commit.min(index.prev()?))
            }
            Fit::Matches | Fit::Missing | Fit::Conflict(_) => return None,
        };
        Some(Conflict {
            previous: previous.position,
            last,
            conflicting: None,
        })
    }

    /// Tells whether `sender` acts as a second leader of this term, and reports it.
    pub(crate) fn detect_rival(&self, sender: NodeId, out: &mut Output) -> bool {
        let leader = self.recent_leader().filter(|leader| *leader != sender);
        let Some(leader) = leader.filter(|_| self.mutants.keeps_guards()) else {
            return false;
        };
        out.events.push(Event::RivalLeader {
            leader,
            rival: sender,
            term: self.term,
        });
        true
    }
}

/// The leader.
impl Raft {
    /// Tells whether this leader lacks the entry that a follower acknowledges. If so, its next
    /// append and all heartbeats name its last entry, which shows the follower the difference.
    pub(crate) fn detect_foreign_acknowledgement(
        &mut self,
        from: NodeId,
        (matched, nonce): (Index, Nonce),
        out: &mut Output,
    ) -> bool {
        // An acknowledgement names no term, because a nonce belongs to one.
        let last = self.log.last().index;
        let own = self.log.id_at(matched);
        let differs = own.is_some_and(|own| self.log.fit(EntryId { nonce, ..own }) != Fit::Matches);
        let is_foreign = matched > last || (differs && self.compares_acknowledgements());
        if !is_foreign || !self.mutants.keeps_guards() {
            return is_foreign;
        }
        let Some(follower) = self.progress_mut(from) else {
            return true;
        };

        // The follower may acknowledge the probe in the same way. Repeating it at once would never
        // end.
        let is_probing = matches!(follower.state, ProgressState::Probe { .. });
        if !is_probing || follower.next != last.next() {
            follower.probe_from(last.next());
            out.events.push(Event::ForeignAcknowledgement {
                follower: from,
                matched,
                last,
            });
        }
        true
    }
}
