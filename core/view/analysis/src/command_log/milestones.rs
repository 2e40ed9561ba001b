//! The rare events that decide what becomes of entries: starts, votes, elections, removals from a
//! log, faults, and the decisions of injected bugs and custom rules. Also each server's commits.

use super::push;
use flotilla_frame::events::{event_id, event_step};
use flotilla_raft::{CommitReason, Event as RaftEvent, Log};
use flotilla_replica::Event as ReplicaEvent;
use flotilla_replica::recording::ServerState;
use flotilla_sim::{Cause, Place, SimEvent, SimEventKind, Step, World};
use flotilla_types::{Index, Instant, NodeId, Position, Term};

/// Each list is sorted by event id.
#[derive(Debug, Default)]
pub struct Milestones {
    all: Vec<Milestone>,
    /// The decisions in which an injected bug or a custom rule departed from Raft. Some bugs act in
    /// most steps, so these can't share a bounded list with the others.
    deviations: Vec<Milestone>,
    commits: Vec<Commit>,
}

#[derive(Debug)]
pub struct Milestone {
    pub event: u64,
    pub time: Instant,
    pub what: SimEvent,
    /// The number of the action that caused it, from 1.
    pub action: Option<usize>,
    /// For a start and an election: the server's state after the step.
    pub state: Option<Box<Standing>>,
}

/// How far a server has come, and which entries its log has.
#[derive(Debug)]
pub struct Standing {
    pub term: Term,
    pub commit: Index,
    pub applied: Index,
    /// The log's [`Log::terms`].
    terms: Vec<Position>,
    last: Index,
}

/// An advance of one server's commit index.
#[derive(Clone, Copy, Debug)]
pub struct Commit {
    pub event: u64,
    pub time: Instant,
    pub node: NodeId,
    /// The previous commit index.
    pub from: Index,
    pub to: Position,
    /// The term of the leader that decided it; `None` if the server has only learned of it.
    pub decided_in: Option<Term>,
}

impl Standing {
    pub(crate) fn of(server: &ServerState<'_>) -> Standing {
        Standing {
            term: server.term,
            commit: server.commit,
            applied: server.applied.index,
            terms: Log::terms(server.log).to_vec(),
            last: server.log.last().index,
        }
    }

    /// Tells whether the log ends before an entry, or has another one at its index.
    pub fn lacks(&self, entry: Position) -> bool {
        let own = self.terms.iter().rfind(|first| first.index <= entry.index);
        entry.index > self.last || own.is_some_and(|own| own.term != entry.term)
    }
}

impl Milestone {
    pub(crate) fn is_on(&self, node: NodeId) -> bool {
        self.what.place == Place::Node(node)
    }

    pub fn node(&self) -> Option<NodeId> {
        match self.what.place {
            Place::Node(node) => Some(node),
            Place::Client(_) | Place::World | Place::Model => None,
        }
    }

    pub fn step(&self) -> u64 {
        event_step(self.event)
    }

    pub fn raft(&self) -> Option<&RaftEvent> {
        match &self.what.kind {
            SimEventKind::Replica(ReplicaEvent::Raft(event)) => Some(event),
            _ => None,
        }
    }

    pub(crate) fn is_start(&self) -> bool {
        is_start(&self.what.kind)
    }

    /// Returns the term and the voters of a won election.
    pub(crate) fn election(&self) -> Option<(Term, &[NodeId])> {
        match self.raft()? {
            RaftEvent::BecameLeader { term, votes, .. } => Some((*term, votes)),
            _ => None,
        }
    }
}

impl Milestones {
    /// Records a step. `world` is the state after the step.
    pub fn observe(&mut self, world: &World, step: &Step) {
        for (position, what) in step.events.iter().enumerate() {
            let event = event_id(step.number, position);
            let server = || match what.place {
                Place::Node(node) => world.node(node).state(),
                Place::Client(_) | Place::World | Place::Model => None,
            };
            let milestone = || Milestone {
                event,
                time: step.time,
                what: what.clone(),
                action: matches!(step.cause, Cause::Action(_)).then(|| world.actions_done()),
                state: None,
            };

            match &what.kind {
                SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::CommitAdvanced {
                    from,
                    to,
                    why,
                })) => {
                    let Some(server) = server() else { continue };
                    let is_decided = matches!(why, CommitReason::Quorum { .. });
                    let commit = Commit {
                        event,
                        time: step.time,
                        node: server.id,
                        from: *from,
                        to: Position::new(server.log.term_at(*to).unwrap_or(server.term), *to),
                        decided_in: is_decided.then_some(server.term),
                    };
                    push(&mut self.commits, commit);
                }
                kind if is_deviation(kind) => push(&mut self.deviations, milestone()),
                kind if is_start(kind) || is_election(kind) => {
                    let with_state = Milestone {
                        state: server().map(|server| Standing::of(&server).into()),
                        ..milestone()
                    };
                    push(&mut self.all, with_state);
                }
                kind if is_milestone(kind) && !step.is_of_throttle(what) => {
                    push(&mut self.all, milestone());
                }
                _ => {}
            }
        }
    }

    pub fn forget_after(&mut self, step: u64) {
        self.all.retain(|milestone| milestone.step() <= step);
        self.deviations.retain(|deviation| deviation.step() <= step);
        self.commits
            .retain(|commit| event_step(commit.event) <= step);
    }

    /// Returns the milestones up to and including `step`.
    pub fn until(&self, step: u64) -> &[Milestone] {
        &self.all[..self.all.partition_point(|known| known.step() <= step)]
    }

    pub(crate) fn deviations_until(&self, step: u64) -> &[Milestone] {
        let deviations = &self.deviations;
        &deviations[..deviations.partition_point(|known| known.step() <= step)]
    }

    pub(crate) fn commits_until(&self, step: u64) -> &[Commit] {
        let commits = &self.commits;
        &commits[..commits.partition_point(|commit| event_step(commit.event) <= step)]
    }
}

fn is_start(kind: &SimEventKind) -> bool {
    matches!(
        kind,
        SimEventKind::Started { .. } | SimEventKind::RecordingBegins
    )
}

fn is_election(kind: &SimEventKind) -> bool {
    matches!(
        kind,
        SimEventKind::Replica(ReplicaEvent::Raft(RaftEvent::BecameLeader { .. }))
    )
}

fn is_deviation(kind: &SimEventKind) -> bool {
    matches!(
        kind,
        SimEventKind::Replica(
            ReplicaEvent::InjectedBug { .. }
                | ReplicaEvent::ForeignSnapshotTrusted { .. }
                | ReplicaEvent::Raft(RaftEvent::InjectedBug { .. } | RaftEvent::RuleDiffers(_))
        )
    )
}

fn is_milestone(kind: &SimEventKind) -> bool {
    match kind {
        SimEventKind::Replica(ReplicaEvent::Raft(event)) => matches!(
            event,
            RaftEvent::VoteGranted { .. }
                | RaftEvent::BecameCandidate { .. }
                | RaftEvent::LogTruncated { .. }
                | RaftEvent::MembershipAdopted { .. }
        ),
        SimEventKind::Resumed { .. }
        | SimEventKind::NetworkHealed { .. }
        | SimEventKind::NetworkMended { .. } => true,
        SimEventKind::MessageLost { .. }
        | SimEventKind::MessageDelayed { .. }
        | SimEventKind::MessageDuplicated { .. } => false,
        other => other.is_fault(),
    }
}
