//! How servers notice that a leader lacks committed entries.
//!
//! Raft rules that out (Leader Completeness; Raft paper, section 5.4), as long as disks keep their
//! data. If a majority returns from old copies of its disks, it elects such a leader. A server that
//! still has the entries then stops and keeps them: see [`rules::keep_committed`].
//!
//! A follower takes whatever its snapshot covers to match the leader's log. If that is more than
//! the leader has, heartbeats would name only the entries that both logs share. So after such an
//! acknowledgement, the leader names its last entry instead.

use crate::rules::{self, Committed, Lost};
use crate::{AppendRequest, CommittedConflict, Event, Output, ProgressState, Raft};
use core::iter;
use flotilla_types::{Index, NodeId, Position, Term};

impl Raft {
    /// Returns the first entry in a leader's append that contradicts a committed one.
    pub(crate) fn committed_conflict(
        &self,
        leader: NodeId,
        request: &AppendRequest,
    ) -> Option<CommittedConflict> {
        // With an injected bug the server carries on, so that the invariants can show the harm.
        if self.mutants.has_bugs() {
            return None;
        }

        let entries = request.entries.iter().map(|entry| entry.position);
        let sent = iter::once(request.previous).chain(entries);
        let mut committed = sent.take_while(|sent| sent.index <= self.commit);
        committed.find_map(|sent| self.conflict_with(leader, sent, self.log.term_at(sent.index)))
    }

    /// Compares one entry of the leader of this term with the committed entries. `term_there` is
    /// the term of this server's entry at that index, which a host may remember longer than the
    /// log.
    #[must_use]
    pub fn conflict_with(
        &self,
        leader: NodeId,
        sent: Position,
        term_there: Option<Term>,
    ) -> Option<CommittedConflict> {
        let me = Committed {
            commit: self.commit,
            term_there,
            snapshot: if self.has_no_mutants() {
                self.log.base()
            } else {
                Position::ZERO
            },
        };

        let (Lost::OtherTerm(held) | Lost::LaterTerm(held)) =
            rules::keep_committed(&me, sent).err()?;
        Some(CommittedConflict {
            leader,
            sent,
            held,
            commit: self.commit,
        })
    }

    /// Handles a follower's claim that it matches more entries than this leader has. The next
    /// append and all heartbeats name the leader's last entry.
    pub(crate) fn on_impossible_match(&mut self, from: NodeId, matched: Index, out: &mut Output) {
        let last = self.log.last().index;
        if !self.has_no_mutants() {
            return;
        }
        let Some(follower) = self.progress_mut(from) else {
            return;
        };

        // If the leader has reused the snapshot's term, the follower acknowledges the probe too.
        // Repeating it at once would never end.
        let is_probing = matches!(follower.state, ProgressState::Probe { .. });
        if !is_probing || follower.next != last.next() {
            follower.probe_from(last.next());
            out.events.push(Event::AcknowledgedBeyondLog {
                follower: from,
                matched,
                last,
            });
        }
    }
}
