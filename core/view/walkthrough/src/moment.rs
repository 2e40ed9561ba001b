//! One step of the simulator, with the state around it from which facts are read.

use super::fact::{Count, Fact, ServerState};
use flotilla_frame::observer::RunObserver;
use flotilla_frame::observer::causal_link::Reason;
use flotilla_frame::observer::open_requests::OpenRequests;
use flotilla_replica::Replica;
use flotilla_replica::monitoring::RoleKind;
use flotilla_sim::{Action, Cause, InFlight, MessageId, Node, SimEventKind, Step, World};
use flotilla_types::{Index, NodeId, Position, Term};

pub(super) struct Moment<'a> {
    pub step: &'a Step,
    /// The state after the step.
    pub world: &'a World,
    pub observer: &'a RunObserver,
    pub before: &'a [Option<Before>],
    /// A state shortly before the step. For an action, it is the state just before it.
    pub earlier: &'a World,
    /// The requests that were open in that state. An action may end one, by closing its connection.
    pub open_requests: &'a OpenRequests,
}

/// What a running server was before a moment. Events say only what it has become.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Before {
    pub role: RoleKind,
    pub term: Term,
    pub last: Position,
    pub stored: Index,
    pub commit: Index,
}

impl Before {
    pub fn of(node: &Node) -> Option<Before> {
        let raft = node.replica()?.raft();
        Some(Before {
            role: RoleKind::of(raft.role()),
            term: raft.term(),
            last: raft.log().last(),
            stored: raft.durable_last(),
            commit: raft.commit(),
        })
    }
}

pub(super) fn running(world: &World) -> impl Iterator<Item = &Replica> {
    world.nodes().iter().filter_map(Node::replica)
}

/// Returns the index that follows a follower's last entry, if the leader has compacted it away.
pub(super) fn compacted_next(leader: &Replica, follower_last: Position) -> Option<Index> {
    let next = follower_last.index.next();
    (next < leader.raft().log().first()).then_some(next)
}

impl Moment<'_> {
    pub fn before(&self, server: NodeId) -> Option<Before> {
        *self.before.get(server.0 as usize - 1)?
    }

    /// Returns a server's machine, unless a recording lacks it.
    pub fn node(&self, server: NodeId) -> Option<&Node> {
        let mut nodes = self.world.nodes().iter();
        nodes.find(|node| node.id() == server && !node.is_unrecorded())
    }

    /// Returns a server's replica. Returns `None` for a server that is down or not recorded.
    pub fn replica(&self, server: NodeId) -> Option<&Replica> {
        self.node(server)?.replica()
    }

    pub fn role(&self, server: NodeId) -> Option<RoleKind> {
        Some(RoleKind::of(self.replica(server)?.raft().role()))
    }

    pub fn action(&self) -> Option<&Action> {
        match &self.step.cause {
            Cause::Action(action) => Some(action),
            _ => None,
        }
    }

    /// Returns the messages that leave at this moment.
    pub fn sent(&self) -> impl Iterator<Item = &InFlight> {
        self.step
            .events
            .iter()
            .filter_map(|event| match event.kind {
                SimEventKind::Sent { message, .. } => self.world.network().get(message),
                _ => None,
            })
    }

    /// Tells whether a message is lost at this moment.
    pub fn loses(&self, id: MessageId) -> bool {
        self.step.events.iter().any(|event| match event.kind {
            SimEventKind::MessageLost { message, .. } => message == id,
            _ => false,
        })
    }

    /// Returns what a server is, or believes. Returns `None` if a recording lacks it.
    pub fn state(&self, server: NodeId) -> Option<ServerState> {
        let node = self.node(server)?;
        let Some(replica) = node.replica() else {
            return Some(ServerState::Down);
        };
        let is_replaced = running(self.world).any(|other| other.term() > replica.term());
        Some(match replica.raft().leader() {
            _ if node.input_queue().is_paused() => ServerState::Paused,
            Some(leader) if leader != server => ServerState::Follows(leader),
            Some(_) if is_replaced => ServerState::BelievesItLeads,
            Some(_) => ServerState::Leads,
            None => ServerState::KnowsNoLeader,
        })
    }

    pub fn state_fact(&self, server: NodeId) -> Option<Fact> {
        let state = self.state(server)?;
        Some(Fact::Is { server, state })
    }

    /// Names the fault behind a server's silence at this moment, if the tracked causes include one.
    pub fn cause_of_silence(&self) -> Option<Fact> {
        let mut links = self.observer.open_causes.links().iter();
        links.find_map(|link| match link.reason {
            Reason::Down { node } | Reason::Paused { node } | Reason::SteppedDown { node } => {
                self.state_fact(node)
            }
            Reason::Cut { from, to } => Some(Fact::CannotReach { from, to: vec![to] }),
            _ => None,
        })
    }

    /// Sorts the voters by whether a leader believes that they have stored an entry. `matched` is
    /// what it has heard from each.
    pub fn count(
        &self,
        leader: NodeId,
        index: Index,
        matched: &[(NodeId, Index)],
    ) -> Option<Count> {
        let mut stored = Vec::new();
        let mut missing = Vec::new();
        for (voter, last) in matched {
            if *last >= index {
                stored.push(*voter);
            } else if *voter != leader {
                missing.push(*voter);
            }
        }
        let is_majority = self.is_majority(leader, &stored)?;
        Some(Count {
            stored,
            missing,
            is_majority,
        })
    }

    /// Tells whether these servers are a majority of the voters that `judge` knows.
    pub fn is_majority(&self, judge: NodeId, servers: &[NodeId]) -> Option<bool> {
        let members = self.replica(judge)?.raft().membership();
        Some(members.quorum().is_quorum(|voter| servers.contains(&voter)))
    }
}
