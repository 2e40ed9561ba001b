//! Checks that servers keep what they say in messages. Few runs crash a server at the right moment,
//! so this check recovers copies of its disk: after a power failure, it must still have the term,
//! the vote and the entries that a message names. And what a server acknowledges to its leader, the
//! leader must have too.

use super::recoverability::{covered, recovered};
use crate::Checker;
use flotilla_raft::{AppendOutcome, Fit, Message, Role, SnapshotOutcome};
use flotilla_replica::{Envelope, Event};
use flotilla_sim::{Address, Payload, Place, RunMode, SimEventKind, Step, Survivors, World};
use flotilla_storage::Recovered;
use flotilla_types::{NodeId, Position, SmallMap, SmallSet, Term};

#[derive(Clone, Debug, Default)]
pub(crate) struct DurabilityChecker {
    /// What the disk of each server was found to have, until its log changes in another way than by
    /// growing.
    verified: SmallMap<NodeId, Promise>,
    /// Servers that have overwritten entries since all of their log was last stored.
    overwrote: SmallSet<NodeId>,
    /// A log that has grown by fewer entries is not recovered again.
    unchecked_entries: u64,
    /// The number of disks that were recovered.
    pub(crate) compared: u64,
}

/// What a message says about its sender.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Promise {
    term: Term,
    vote: Option<NodeId>,
    /// The last entry that it has stored.
    stored: Position,
}

impl DurabilityChecker {
    /// Sets up the check for a mode. Modes with the real server's settings keep long logs, and
    /// recovering one for each entry would take most of a run's time.
    pub(crate) fn of(mode: Option<RunMode>) -> DurabilityChecker {
        DurabilityChecker {
            unchecked_entries: if mode
                .is_some_and(|mode| mode.runs_applications() || mode.has_lasting_faults())
            {
                100
            } else {
                0
            },
            ..DurabilityChecker::default()
        }
    }

    /// Returns which promise is not kept.
    pub(crate) fn observe(
        &mut self,
        world: &World,
        step: &Step,
        checker: &Checker,
    ) -> Option<String> {
        for event in &step.events {
            let Place::Node(node) = event.place else {
                continue;
            };
            match &event.kind {
                SimEventKind::Replica(
                    Event::Started { .. }
                    | Event::Raft(
                        flotilla_raft::Event::LogTruncated { .. }
                        | flotilla_raft::Event::SnapshotInstalled { .. },
                    ),
                ) => {
                    self.verified.remove(&node);
                    self.overwrote.insert(node);
                }
                SimEventKind::Sent {
                    message,
                    kind,
                    to: Address::Node(to),
                } => {
                    let sent = world.network().get(*message).map(|sent| &sent.payload);
                    if let Some(Payload::Peer(envelope)) = sent
                        && let Some(promise) = Promise::of(world, envelope)
                        && let Some(why) = unknown_to_leader(world, *to, promise)
                            .or_else(|| self.broken(world, node, promise, checker))
                    {
                        return Some(format!("{node} sends {kind:?} to {to}, but {why}"));
                    }
                }
                _ => {}
            }
        }

        let mut reported =
            step.events
                .iter()
                .filter_map(|event| match (event.place, &event.kind) {
                    (Place::Node(node), SimEventKind::WriteDurable { .. }) => Some(node),
                    _ => None,
                });
        reported.find_map(|node| self.wrongly_stored(world, node, checker))
    }

    /// Reports a server that takes an entry for durable which its disk lacks. The disk's report may
    /// be about entries that were overwritten since it began to write them.
    fn wrongly_stored(&mut self, world: &World, node: NodeId, checker: &Checker) -> Option<String> {
        if !self.overwrote.contains(&node) {
            return None;
        }

        let raft = world.member(node)?.raft();
        let log = raft.log();
        let index = raft.durable_last();
        if index == log.last().index {
            self.overwrote.remove(&node);
        }

        let stored = Position::new(log.term_at(index)?, index);
        let why = self.broken(
            world,
            node,
            Promise {
                stored,
                ..Promise::default()
            },
            checker,
        )?;
        Some(format!("{node} takes entry {stored} for stored, but {why}"))
    }

    /// Recovers a copy of the server's disk as after a power failure, and describes what it lacks
    /// of `promise`.
    fn broken(
        &mut self,
        world: &World,
        node: NodeId,
        promise: Promise,
        checker: &Checker,
    ) -> Option<String> {
        let verified = self.verified.get_or_default(node);
        let mut trusted = *verified;
        trusted.stored.index.0 += self.unchecked_entries;
        if promise.is_part_of(&trusted) || checker.is_disk_damaged(node) {
            return None;
        }

        self.compared += 1;
        let mut disk = world.node(node).device().disk().clone();
        disk.crash(&Survivors::default());
        let lacks = match recovered(&disk) {
            Some(Ok(found)) => promise.missing_in(&found),
            Some(Err(why)) => Some(why),
            None => Some("it has no log".into()),
        };
        verified.add(promise);
        lacks.map(|why| format!("after a power failure, {why}"))
    }
}

impl Promise {
    /// Returns what a message promises, or `None` if it promises nothing that must be durable.
    fn of(world: &World, envelope: &Envelope) -> Option<Promise> {
        let raft = world.node(envelope.from).replica()?.raft();
        let term = envelope.message.term();
        let (vote, stored) = match &envelope.message {
            Message::VoteRequest(_) => (Some(envelope.from), None),
            Message::VoteResponse(response) => (response.granted.then_some(envelope.to), None),
            Message::AppendRequest(_) | Message::SnapshotRequest(_) => (None, None),
            Message::AppendResponse(response) => match response.outcome {
                AppendOutcome::Accepted { matched } => (None, Some(matched)),
                AppendOutcome::Rejected(_) | AppendOutcome::Storing => (None, None),
            },
            Message::SnapshotResponse(response) => match response.outcome {
                SnapshotOutcome::Installed { matched } => (None, Some(matched)),
                SnapshotOutcome::Received { .. } => (None, None),
            },
            Message::PreVoteRequest(_)
            | Message::PreVoteResponse(_)
            | Message::TimeoutNow(_)
            | Message::ReadIndexRequest(_)
            | Message::StatusRequest(_)
            | Message::StatusResponse(_)
            | Message::ReportRequest(_)
            | Message::ReportResponse(_)
            | Message::ReadIndexResponse(_) => return None,
        };

        // An acknowledgement of an earlier term says nothing about the log of this one.
        let stored = if term == raft.term() { stored } else { None };
        // An entry that a snapshot covers has no known term, so it gets term 0.
        let position =
            |index| Position::new(raft.log().term_at(index).unwrap_or(Term::ZERO), index);
        Some(Promise {
            term,
            vote,
            stored: stored.map_or(Position::ZERO, position),
        })
    }

    fn is_part_of(self, other: &Promise) -> bool {
        let has_vote = self.vote.is_none() || self.vote == other.vote || self.term < other.term;
        self.term <= other.term && has_vote && self.stored.index <= other.stored.index
    }

    fn add(&mut self, later: Promise) {
        if later.term > self.term || later.vote.is_some() {
            (self.term, self.vote) = (later.term.max(self.term), later.vote);
        }
        if later.stored.index > self.stored.index {
            self.stored = later.stored;
        }
    }

    /// Describes the part of this promise that the recovered state lacks.
    fn missing_in(self, found: &Recovered) -> Option<String> {
        let persisted = found.hard_state;
        let Promise { term, vote, stored } = self;
        let matches = |entry: Position| {
            entry.index == stored.index && (entry.term == stored.term || stored.term == Term::ZERO)
        };
        let mut entries = found.entries.iter().map(|entry| entry.position);
        let is_stored = stored.index <= covered(found).index || entries.any(matches);
        if persisted.term < term {
            Some(format!("it is in term {}, not {term}", persisted.term))
        } else if vote.is_some() && persisted.term == term && persisted.vote != vote {
            Some(format!("it does not know its vote in term {term}"))
        } else if !is_stored {
            Some(format!("it does not have entry {stored}"))
        } else {
            None
        }
    }
}

/// Reports an acknowledged entry that the leader of that term does not have.
fn unknown_to_leader(world: &World, leader: NodeId, promise: Promise) -> Option<String> {
    let raft = world.node(leader).replica()?.raft();
    let leads = matches!(raft.role(), Role::Leader(_)) && raft.term() == promise.term;
    let stored = promise.stored;
    let is_consistent = !leads
        || stored.term == Term::ZERO
        || matches!(raft.log().fit(stored), Fit::Matches | Fit::Unknown);
    if !is_consistent {
        return Some(format!("the log of {leader} does not have entry {stored}"));
    }
    None
}

#[cfg(test)]
mod tests {
    use super::{DurabilityChecker, Promise};
    use crate::Checker;
    use flotilla_sim::{Scenario, World};
    use flotilla_types::{Index, Instant, NodeId, Position, Term, with_header};
    use std::sync::Arc;

    const WRITES: &str = with_header!(
        "name = \"writes\"
        end = \"3s\"
        nodes = 3
        actions = [{ at = \"1s\", do = \"write\", client = 1, keys = 5, prefix = \"k\" }]"
    );

    #[test]
    fn servers_keep_what_they_say() {
        let scenario = Scenario::parse(WRITES).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        let mut durability = DurabilityChecker::default();
        while let Some(step) = world.step().filter(|step| step.time < Instant(3_000_000)) {
            let broken = durability.observe(&world, &step, &Checker::default());
            assert_eq!(broken, None);
        }
        let leader = world.leader().expect("nothing fails");
        let verified = durability.verified[&leader];
        let follower = durability
            .verified
            .iter()
            .find(|(node, _)| **node != leader);
        let (follower, stored) = follower.expect("there are two");
        assert!(stored.stored.index > Index(5), "{stored:?}");

        let broken = |promise| {
            let seen = durability
                .clone()
                .broken(&world, *follower, promise, &Checker::default());
            seen.expect("it never promised that")
        };
        let term = Term(verified.term.0 + 1);
        assert!(broken(Promise { term, ..*stored }).contains("it is in term"));
        let vote = Some(NodeId(9));
        assert!(broken(Promise { vote, ..*stored }).contains("its vote"));
        let more = Position::new(stored.stored.term, Index(99));
        let more = Promise {
            stored: more,
            ..*stored
        };
        assert!(broken(more).contains("does not have entry"));
        let unknown = super::unknown_to_leader(&world, leader, more);
        assert!(
            unknown
                .expect("no log is so long")
                .contains("does not have entry")
        );
        assert_eq!(super::unknown_to_leader(&world, leader, *stored), None);
    }
}
