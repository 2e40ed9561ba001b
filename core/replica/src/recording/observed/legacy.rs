//! Concludes a server's term, role, own entries and commit index from its messages, because the
//! steps of releases up to 0.10.0 don't record them. A change shows only with the first message
//! that proves it.

use super::{Evidence, MAX_INDEX, ObservedServer, Role, Unknown};
use crate::{Effects, Envelope, Input, Request, RequestBody};
use flotilla_cache::Cache;
use flotilla_raft::{AppendOutcome, Fit, Message};
use flotilla_types::{Index, NodeId, Position, Term};

impl ObservedServer {
    pub(super) fn infer(
        &mut self,
        inputs: &[Input],
        sent: &[Envelope],
        evidence: &Evidence,
        out: &mut Effects,
    ) {
        for input in inputs {
            match input {
                Input::Message(envelope) => self.infer_from_received(envelope),
                Input::Request(request) => self.infer_from_request(request),
                _ => {}
            }
        }
        for envelope in sent {
            self.infer_from_sent(&envelope.message, evidence, out);
        }

        if self.role == Role::Leader {
            self.infer_commit(evidence);
        }
    }

    fn infer_from_request(&mut self, request: &Request) {
        // The only voter elects itself without a message, once after each start.
        if self.led.is_none() && self.membership.all_voters() == [self.id] {
            self.set_role(Term(self.term.0.saturating_add(1)), Role::Leader);
        }
        // A leader's entry for a write is recorded only once a follower receives it.
        let is_write = matches!(request.body, RequestBody::Command(_));
        self.unknown.last_entries |= is_write && self.role == Role::Leader;
    }

    fn infer_from_received(&mut self, envelope: &Envelope) {
        let term = envelope.message.term();
        match &envelope.message {
            // Only a leader's append is accepted. A rejection may have a newer term instead.
            Message::AppendResponse(response) if term >= self.term => match response.outcome {
                AppendOutcome::Accepted { matched } => self.on_accepted(envelope, matched),
                AppendOutcome::Rejected(_) if term > self.term => {
                    self.set_role(term, Role::Follower)
                }
                AppendOutcome::Rejected(_) | AppendOutcome::Storing => {}
            },
            Message::VoteResponse(vote) if term > self.term && vote.granted => {
                self.set_role(term, Role::Candidate)
            }
            _ => {}
        }
    }

    fn on_accepted(&mut self, envelope: &Envelope, matched: Index) {
        // A server that has stepped down still gets the answers that were in flight.
        let term = envelope.message.term();
        if self.led != Some(term) {
            self.set_role(term, Role::Leader);
        }
        let known = self.matched.get_or_default(envelope.from);
        *known = matched.max(*known);
        self.unknown.last_entries |= matched > self.log.last().index;
    }

    fn infer_from_sent(&mut self, message: &Message, evidence: &Evidence, out: &mut Effects) {
        // A message that has waited for the disk may be from an earlier term.
        let term = message.term();
        if term < self.term {
            return;
        }

        match message {
            Message::PreVoteRequest(_) => self.set_role(term, Role::PreCandidate),
            Message::VoteRequest(_) => self.set_role(term, Role::Candidate),
            Message::SnapshotRequest(_) | Message::TimeoutNow(_) => {
                self.set_role(term, Role::Leader)
            }
            Message::AppendRequest(append) => {
                self.set_role(term, Role::Leader);
                if self.log.fit(append.previous) == Fit::Missing {
                    self.adopt_checkpoint(append.previous, evidence);
                }
                self.skip_to(append.previous);
                self.merge(None, append.previous, &append.entries, out);
                self.commit = self.commit.max(append.commit);
            }
            _ if term > self.term => self.set_role(term, Role::Follower),
            _ => {}
        }
    }

    /// Takes the log up to `last`, and the cache if it is newer, from another server's checkpoint.
    /// A follower's may be later than its leader's, and the appends in between are not recorded.
    fn adopt_checkpoint(&mut self, last: Position, evidence: &Evidence) -> Option<()> {
        let known = evidence
            .checkpoint_with(last)
            .filter(|_| last.index < MAX_INDEX)?;
        if self.applied.index < known.applied.index {
            self.cache = Cache::restore(self.config.cache.clone(), &known.cache).ok()?;
            self.applied = known.applied;
            self.commit = self.commit.max(known.applied.index);
        }
        self.log = known.log.clone();
        self.log.truncate_from(last.index.next());
        self.unknown = Unknown::default();
        Some(())
    }

    /// Commits what a majority has acknowledged. Whether the leader had stored its own copy by then
    /// is not recorded, so that copy counts only for entries that it went on to announce as
    /// committed.
    fn infer_commit(&mut self, evidence: &Evidence) {
        let own = self.log.last().index;
        let own = own.min(evidence.announced_commit(self.term));
        let matched = |node: NodeId| {
            if node == self.id {
                return own;
            }
            self.matched.get(&node).copied().unwrap_or_default()
        };
        let acknowledged = self.membership.quorum().committed(matched);
        if self.log.term_at(acknowledged) == Some(self.term) {
            self.commit = self.commit.max(acknowledged);
        }
    }
}
