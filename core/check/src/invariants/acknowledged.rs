//! Checks that a server still has what it acknowledged when it starts again.

use flotilla_raft::{AppendOutcome, Fit, Message, Raft};
use flotilla_sim::World;
use flotilla_types::{Incarnation, Index, NodeId, Position, SmallMap, Term};

/// The entries, term and vote that each server has last confirmed in a message.
#[derive(Clone, Debug, Default)]
pub(super) struct Acknowledged {
    entries: SmallMap<NodeId, Acknowledgement>,
    /// The newest term that each server has named in a message that it may send only after a sync,
    /// and its vote then.
    terms: SmallMap<NodeId, (Term, Option<NodeId>)>,
}

#[derive(Clone, Copy, Debug)]
struct Acknowledgement {
    incarnation: Incarnation,
    last: Position,
}

impl Acknowledged {
    pub(super) fn on_sent(&mut self, world: &World, node: NodeId, to: NodeId, message: &Message) {
        self.note_term(node, to, message);
        let Message::AppendResponse(response) = message else {
            return;
        };
        let AppendOutcome::Accepted { matched: index } = response.outcome else {
            return;
        };

        let raft = world.node(node).replica().map(|replica| replica.raft());
        // An acknowledgement of an earlier term says nothing about the log of this one.
        if let Some(raft) = raft.filter(|raft| raft.term() == response.term)
            && let Some(term) = raft.log().term_at(index)
        {
            let acknowledgement = Acknowledgement {
                incarnation: raft.incarnation(),
                last: Position::new(term, index),
            };
            self.entries.insert(node, acknowledgement);
        }
    }

    fn note_term(&mut self, node: NodeId, to: NodeId, message: &Message) {
        let vote = match message {
            Message::VoteRequest(_) => Some(node),
            Message::VoteResponse(response) => response.granted.then_some(to),
            Message::AppendResponse(_) | Message::SnapshotResponse(_) => None,
            _ => return,
        };
        let newest = self.terms.get_or_default(node);
        *newest = (*newest).max((message.term(), vote));
    }

    /// The server has removed its entries from `first` on.
    pub(super) fn on_truncated(&mut self, node: NodeId, first: Index) {
        if self
            .entries
            .get(&node)
            .is_some_and(|acknowledged| acknowledged.last.index >= first)
        {
            self.entries.remove(&node);
        }
    }

    /// Checks that a server that has just started has what it confirmed. Returns `None` if it has
    /// confirmed nothing.
    pub(super) fn on_started(&self, world: &World, node: NodeId) -> Option<Result<(), String>> {
        let raft = world.member(node)?.raft();
        // A recording may lack the step in which a later leader has replaced the entries, so a
        // replay doesn't compare them once the term has grown.
        let is_later = |acknowledged: &Acknowledgement| raft.term() > acknowledged.last.term;
        let is_unknown = world.is_replay() && self.entries.get(&node).is_some_and(is_later);
        let entries = if is_unknown {
            None
        } else {
            self.compare_entries(node, raft)
        };

        match self.terms.get(&node) {
            _ if matches!(entries, Some(Err(_))) => entries,
            Some((term, _)) if raft.term() < *term => Some(Err(format!(
                "{node} starts in term {}, and was in term {term} before",
                raft.term()
            ))),
            Some((term, Some(vote))) if raft.term() == *term && raft.vote() != Some(*vote) => {
                Some(Err(format!(
                    "{node} starts without its vote for {vote} in term {term}"
                )))
            }
            Some(_) => Some(Ok(())),
            None => entries,
        }
    }

    fn compare_entries(&self, node: NodeId, raft: &Raft) -> Option<Result<(), String>> {
        let acknowledged = self.entries.get(&node)?;
        let incarnation = raft.incarnation();
        let end = raft.log().last();
        let Acknowledgement { last, .. } = acknowledged;
        let wrong = if incarnation != acknowledged.incarnation {
            format!("{node} starts as if it had lost data, and no fault touched its disk")
        } else if !matches!(raft.log().fit(*last), Fit::Matches | Fit::Unknown) {
            format!("{node} starts with a log that ends at {end}, and has acknowledged {last}")
        } else {
            return Some(Ok(()));
        };
        Some(Err(wrong))
    }
}
