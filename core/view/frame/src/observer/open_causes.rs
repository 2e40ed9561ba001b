//! Tracks the messages, writes, timers, elections and requests in progress, each with the step that
//! started it.
//!
//! This yields the causes of each new step. The state is part of the timeline's checkpoints, so a
//! replay knows the causes of its first step, however old they are.

use super::causal_link::{Hindrance, Link, Reason, SentMessage};
use crate::model::MessageKind;
use flotilla_raft::{
    AppendOutcome, CampaignReason, CommitReason, Event as RaftEvent, FollowReason, Message, Role,
    Timer,
};
use flotilla_replica::{ClientId, DiskQueue, Event as ReplicaEvent, WriteId};
use flotilla_sim::{
    Address, Cause, ClientEvent, InFlight, LossReason, MessageId, Node, Payload, Place,
    RetryReason, SimEvent, SimEventKind, Step, World,
};
use flotilla_types::{Index, Instant, NodeId, NumberMap, SmallMap};

/// The operations and faults in progress, each with the step that started it.
#[derive(Clone, Debug, Default)]
pub struct OpenCauses {
    servers: Vec<ServerCauses>,
    clients: Vec<ClientCauses>,
    in_flight: NumberMap<SentMessage>,
    /// The step in which a message from one address to another was last lost.
    lost: SmallMap<(Address, Address), u64>,
    /// The step in which each link was cut, while it is.
    cuts: SmallMap<(NodeId, NodeId), u64>,
    /// The step in which the model service got each question that it has not answered. The key is
    /// the asking server's run and the question's number.
    open_questions: SmallMap<(u64, u64), u64>,
    /// What led to the latest step.
    links: Vec<Link>,
    /// Messages that arrived or were lost in the latest step.
    ended: Vec<EndedMessage>,
}

#[derive(Clone, Debug)]
pub struct EndedMessage {
    pub message: SentMessage,
    /// Why the message was lost; none if it arrived.
    pub lost: Option<LossReason>,
}

/// The maximum number of unanswered questions kept. A silent model service would otherwise fill the
/// memory.
const MAX_OPEN_QUESTIONS: usize = 64;

/// A value, and the step since which it has been so.
#[derive(Clone, Copy, Debug)]
struct Since<T> {
    value: T,
    step: u64,
}

/// Stores `value` with the step in which it changed. An unchanged value keeps its old step.
fn update<T: PartialEq>(slot: &mut Option<Since<T>>, value: Option<T>, step: u64) {
    if slot.as_ref().map(|current| &current.value) != value.as_ref() {
        *slot = value.map(|value| Since { value, step });
    }
}

/// The state of one server. Each bare `u64` but `changes` is the number of the step in which
/// something began. The fields about leading are empty on followers.
#[derive(Clone, Debug, Default)]
struct ServerCauses {
    /// [`Node::changes`] at the last comparison.
    changes: u64,
    /// When it wants to be woken, by its own clock.
    deadline: Option<Since<Instant>>,
    election_timer: Option<Since<Timer>>,
    heartbeat: Option<Since<Instant>>,
    leads: Option<Since<()>>,
    stopped_leading: Option<u64>,
    /// Since when it is down.
    down: Option<u64>,
    superseded: Option<u64>,
    /// Since when it is paused.
    paused: Option<u64>,
    /// Since when it has each of these faults.
    hindered: SmallMap<Hindrance, u64>,
    /// When its latest pause ended.
    resumed: Option<u64>,
    /// The leader that it follows, or followed last.
    leader: Option<NodeId>,
    /// Votes for it in the current election.
    votes: Vec<(NodeId, u64)>,
    /// Writes in progress, oldest first.
    writes: Vec<(WriteId, u64)>,
    /// The last entry that each server has stored, as this leader knows.
    stored: Vec<(NodeId, Since<Index>)>,
    log_end: Index,
    /// Entries that it added as a leader and that are not committed.
    proposed: Vec<Proposal>,
}

/// The entries that a leader appended in one step.
#[derive(Clone, Debug)]
struct Proposal {
    first: Index,
    last: Index,
    step: u64,
}

#[derive(Clone, Debug, Default)]
struct ClientCauses {
    deadline: Option<Since<Instant>>,
    /// The server that it asked last.
    asked: Option<NodeId>,
}

impl OpenCauses {
    /// Returns the causes of the latest step, beginning with its trigger.
    pub fn links(&self) -> &[Link] {
        &self.links
    }

    pub fn ended(&self) -> &[EndedMessage] {
        &self.ended
    }

    /// Returns the messages in flight, oldest first.
    pub fn in_flight(&self) -> impl Iterator<Item = &SentMessage> {
        self.in_flight.values()
    }

    /// Finds a message that is in flight, or was until the latest step.
    pub fn message(&self, id: MessageId) -> Option<&SentMessage> {
        let mut ended_messages = self.ended.iter().map(|ended| &ended.message);
        let ended = ended_messages.find(|message| message.id == id);
        ended.or_else(|| self.in_flight.get(id.0))
    }

    /// Returns the server that a client asked last.
    pub fn asked(&self, client: ClientId) -> Option<NodeId> {
        self.clients.get(client.0 as usize - 1)?.asked
    }

    /// Returns the kind of a message. Unlike its payload, this tells the response to a heartbeat
    /// from that to an append.
    pub fn kind(&self, message: &InFlight) -> MessageKind {
        let tracked = self.in_flight.get(message.id.0);
        tracked.map_or_else(|| message.payload.kind(), |tracked| tracked.kind)
    }

    /// Tells whether `message` accepts a heartbeat. A follower accepts a heartbeat in the step in
    /// which it arrives.
    fn accepts_heartbeat(&self, message: &InFlight) -> bool {
        let Payload::Peer(envelope) = &message.payload else {
            return false;
        };
        let Message::AppendResponse(response) = &envelope.message else {
            return false;
        };
        let mut arrived = self.ended.iter().map(|ended| &ended.message);
        matches!(response.outcome, AppendOutcome::Accepted { .. })
            && arrived.any(|request| {
                request.kind == MessageKind::Heartbeat
                    && (request.from, request.to) == (message.to, message.from)
            })
    }

    pub(super) fn observe(&mut self, world: &World, step: &Step) {
        self.servers
            .resize_with(world.nodes().len(), Default::default);
        self.clients
            .resize_with(world.clients().len(), Default::default);
        self.links.clear();
        self.ended.clear();
        self.link_trigger(world, step);
        for (event_index, event) in step.events.iter().enumerate() {
            self.explain(world, step.number, event_index, event);
            self.record(world, step.number, event);
        }
        for node in world.nodes() {
            self.servers[node.id().0 as usize - 1].record_changes(node, step.number);
        }
        for client in world.clients() {
            let causes = &mut self.clients[client.id().0 as usize - 1];
            update(&mut causes.deadline, client.deadline(), step.number);
        }
    }

    fn server(&mut self, id: NodeId) -> &mut ServerCauses {
        &mut self.servers[id.0 as usize - 1]
    }

    /// Adds the earlier `step` to the causes of the latest step. Here and below, `explains` is the
    /// index of the event that it explains, or `None` for the whole step.
    fn link(&mut self, step: u64, explains: Option<usize>, reason: Reason) {
        self.links.push(Link {
            step,
            event: explains,
            reason,
        });
    }

    /// Links the step to its trigger, using the state from before the step.
    fn link_trigger(&mut self, world: &World, step: &Step) {
        match &step.cause {
            Cause::Action(_) | Cause::Recorded(_) | Cause::Throttle(_) | Cause::LongStep(_) => {}
            Cause::Boot(node) => {
                if let Some(step) = self.server(*node).superseded.take() {
                    self.link(step, None, Reason::Superseded { node: *node });
                }
            }
            Cause::Arrival(id) => {
                if let Some(message) = self.in_flight.get(id.0).cloned() {
                    if let Some(step) = message.delivered_now {
                        self.link(step, None, Reason::DeliveredNow(*id));
                    }
                    if let Some(step) = message.delayed {
                        self.link(step, None, Reason::Delayed(*id));
                    }
                    self.link(message.sent_step, None, Reason::Sent(message));
                }
            }
            Cause::Deadline(node) => self.link_deadline(world, *node),
            Cause::ClientDeadline(client) => {
                let causes = &self.clients[client.0 as usize - 1];
                if let Some(since) = causes.deadline {
                    let client = Address::Client(*client);
                    self.link(since.step, None, Reason::ClientTimer { client });
                }
            }
            Cause::Disk(node, lane) => self.link_write(*node, *lane),
            Cause::Model => self.link_question(world, step),
            Cause::QueuedInput { node, since } => self.link_queued_input(*node, *since),
        }
    }

    /// Links an input to the step that queued it, and to the end of the pause that held it up, if
    /// any.
    fn link_queued_input(&mut self, node: NodeId, since: u64) {
        let resumed = self.server(node).resumed;
        if let Some(step) = resumed.filter(|step| since < *step) {
            self.link(step, None, Reason::Resumed { node });
        }
        self.link(since, None, Reason::Queued { node });
    }

    /// Links an expired timer to the step that started it.
    fn link_deadline(&mut self, world: &World, node: NodeId) {
        let causes = self.server(node);
        let due = causes.deadline.map(|deadline| deadline.value);
        let timer = causes.election_timer;
        let timer = timer.filter(|timer| Some(timer.value.fires_at) == due);
        let heartbeat = causes.heartbeat.filter(|at| Some(at.value) == due);
        let leads = causes.leads;
        let deadline = causes.deadline;
        if let Some(timer) = timer {
            let waited = timer.value.fires_at.since(timer.value.set_at);
            self.link(timer.step, None, Reason::ElectionTimer { node, waited });
        } else if let (Some(_), Some(leads)) = (heartbeat, leads) {
            let every = world.scenario().server.raft.heartbeat_interval;
            self.link(leads.step, None, Reason::HeartbeatTimer { node, every });
        } else if let Some(deadline) = deadline {
            self.link(deadline.step, None, Reason::Timer { node });
        }
    }

    fn link_write(&mut self, node: NodeId, queue: DiskQueue) {
        let mut writes = self.server(node).writes.iter();
        if let Some((write, step)) = writes.find(|(write, _)| write.queue == queue).copied() {
            self.link(step, None, Reason::Written { node, write });
        }
    }

    /// Links an answer of the model service to the step in which it got the question.
    fn link_question(&mut self, world: &World, step: &Step) {
        for event in &step.events {
            let SimEventKind::Sent { message, to, .. } = event.kind else {
                continue;
            };
            if let Address::Node(node) = to
                && let Some(sent) = world.network().get(message)
                && let Payload::Advice(advice) = &sent.payload
                && let Some(step) = self.open_questions.remove(&(advice.run, advice.id))
            {
                self.link(step, None, Reason::Asked { node });
            }
        }
    }

    /// Links an event to its causes other than the step's trigger.
    fn explain(&mut self, world: &World, step: u64, event_index: usize, event: &SimEvent) {
        let explains = Some(event_index);
        match (&event.kind, event.place) {
            (SimEventKind::Replica(ReplicaEvent::Raft(event)), Place::Node(node)) => {
                self.explain_raft(world, node, step, event_index, event);
            }
            (SimEventKind::Replica(ReplicaEvent::MakesWay { .. }), Place::Node(node)) => {
                self.link_hindrances(node, explains);
            }
            (
                SimEventKind::Replica(ReplicaEvent::MakesWayFor { follower, .. }),
                Place::Node(node),
            ) => {
                self.link_hindrances(node, explains);
                self.link_hindrances(*follower, explains);
            }
            (SimEventKind::MessageLost { to, why, .. }, _) if *why == LossReason::ReceiverDown => {
                if let Address::Node(node) = to
                    && let Some(step) = self.server(*node).down
                {
                    self.link(step, explains, Reason::Down { node: *node });
                }
            }
            (SimEventKind::MessageLost { from, to, why, .. }, _) if *why == LossReason::Cut => {
                self.link_cut(*from, *to, explains);
            }
            (SimEventKind::Client(ClientEvent::Retried { why, .. }), Place::Client(client))
                if *why == RetryReason::TimedOut =>
            {
                let causes = &self.clients[client.0 as usize - 1];
                let since = causes.deadline.map_or(0, |deadline| deadline.step);
                if let Some(server) = causes.asked {
                    self.link_silence(server, Address::Client(client), since, explains);
                }
            }
            (SimEventKind::Client(ClientEvent::Answered(answered)), Place::Client(client)) => {
                let client = Address::Client(client);
                let at = answered.invoked_at;
                // The step 0 is a placeholder. `causes::links` finds the real step from the time
                // `at`.
                self.link(0, explains, Reason::Invoked { client, at });
            }
            _ => {}
        }
    }

    fn explain_raft(
        &mut self,
        world: &World,
        node: NodeId,
        step: u64,
        event_index: usize,
        event: &RaftEvent,
    ) {
        let explains = Some(event_index);
        match event {
            RaftEvent::BecamePreCandidate { why, .. } | RaftEvent::BecameCandidate { why, .. } => {
                match why {
                    CampaignReason::NoLeader { .. } => {
                        let causes = self.server(node);
                        let since = causes.election_timer.map_or(0, |timer| timer.step);
                        if let Some(leader) = causes.leader.filter(|leader| *leader != node) {
                            self.link_silence(leader, Address::Node(node), since, explains);
                        }
                    }
                    CampaignReason::PreVoteWon { .. } => self.link_votes(node, step, explains),
                    CampaignReason::NoMajority { .. } => {
                        self.link_missing_votes(world, node, explains)
                    }
                    CampaignReason::AskedByLeader { .. } => {}
                }
            }
            RaftEvent::BecameLeader { .. } => self.link_votes(node, step, explains),
            RaftEvent::SteppedDown { .. } => self.link_hindrances(node, explains),
            RaftEvent::BecameFollower {
                why: FollowReason::QuorumLost { heard, .. },
                ..
            } => {
                let voters = voters(world, node).into_iter();
                for silent in voters.filter(|voter| !heard.contains(voter)) {
                    self.link_silence(silent, Address::Node(node), 0, explains);
                }
            }
            RaftEvent::CommitAdvanced {
                to,
                why: CommitReason::Quorum { matched, .. },
                ..
            } => self.link_commit(node, *to, matched, step, explains),
            _ => {}
        }
    }

    fn link_hindrances(&mut self, node: NodeId, explains: Option<usize>) {
        for (by, step) in self.server(node).hindered.clone().iter() {
            self.link(*step, explains, Reason::Hindered { node, by: *by });
        }
    }

    /// Links a won election or pre-vote to the earlier votes of its majority.
    fn link_votes(&mut self, node: NodeId, step: u64, explains: Option<usize>) {
        let votes = self.server(node).votes.clone();
        for (voter, counted) in votes.into_iter().filter(|(_, counted)| *counted < step) {
            self.link(counted, explains, Reason::Vote { node, voter });
        }
    }

    /// Links to the faults that keep voters from answering a server that asks again.
    fn link_missing_votes(&mut self, world: &World, node: NodeId, explains: Option<usize>) {
        let mut missing = voters(world, node);
        let votes = &self.server(node).votes;
        missing.retain(|voter| votes.iter().all(|(granted_by, _)| granted_by != voter));
        let candidate = Address::Node(node);
        for voter in missing {
            let has_fault = self.link_fault(voter, candidate, explains);
            if !has_fault {
                self.link_cut(candidate, Address::Node(voter), explains);
            }
        }
    }

    /// Links a commit to the steps in which the leader appended the entry, and learned that each
    /// server had stored it.
    fn link_commit(
        &mut self,
        leader: NodeId,
        to: Index,
        matched: &[(NodeId, Index)],
        step: u64,
        explains: Option<usize>,
    ) {
        let causes = self.server(leader);
        let proposed = causes.proposed.iter();
        let proposed = proposed
            .rev()
            .find(|proposal| (proposal.first..=proposal.last).contains(&to))
            .map(|proposal| proposal.step);

        let holders = matched.iter().filter(|(_, upto)| *upto >= to);
        let acknowledgements = holders.filter_map(|(holder, _)| {
            let (_, stored) = causes.stored.iter().find(|(node, _)| node == holder)?;
            (stored.value >= to).then_some((*holder, *stored))
        });
        let acknowledgements: Vec<(NodeId, Since<Index>)> = acknowledgements.collect();
        for (holder, since) in acknowledgements
            .into_iter()
            .filter(|(_, since)| since.step < step)
        {
            let reason = Reason::Stored {
                leader,
                holder,
                upto: to,
            };
            self.link(since.step, explains, reason);
        }

        if let Some(proposed) = proposed.filter(|proposed| *proposed < step) {
            self.link(proposed, explains, Reason::Proposed { leader, index: to });
        }
    }

    /// Links to the reason why nothing was heard from a server since step `since`.
    fn link_silence(&mut self, from: NodeId, to: Address, since: u64, explains: Option<usize>) {
        let route = (Address::Node(from), to);
        let has_fault = self.link_fault(from, to, explains);
        if has_fault {
            return;
        }

        if let Some(step) = self.lost.get(&route).filter(|step| **step > since) {
            let (from, to) = route;
            return self.link(*step, explains, Reason::Lost { from, to });
        }
        let reverse_route = (to, Address::Node(from));
        if let Some(step) = self.lost.get(&reverse_route).filter(|step| **step > since) {
            let (from, to) = reverse_route;
            return self.link(*step, explains, Reason::Lost { from, to });
        }

        if let Some(step) = self.server(from).stopped_leading {
            return self.link(step, explains, Reason::SteppedDown { node: from });
        }
        let late = self
            .in_flight
            .values()
            .find(|message| (message.from, message.to) == route);
        if let Some(late) = late.cloned() {
            self.link(late.sent_step, explains, Reason::InFlight(late));
        }
    }

    /// Links to the fault that keeps a server from being heard. Returns whether there is one.
    fn link_fault(&mut self, from: NodeId, to: Address, explains: Option<usize>) -> bool {
        if let Some(step) = self.server(from).down {
            self.link(step, explains, Reason::Down { node: from });
        } else if let Some(step) = self.server(from).paused {
            self.link(step, explains, Reason::Paused { node: from });
        } else {
            return self.link_cut(Address::Node(from), to, explains);
        }
        true
    }

    /// Links to the step that cut the network from `from` to `to`. Returns whether it is cut.
    fn link_cut(&mut self, from: Address, to: Address, explains: Option<usize>) -> bool {
        let (Address::Node(from), Address::Node(to)) = (from, to) else {
            return false;
        };
        let Some(step) = self.cuts.get(&(from, to)).copied() else {
            return false;
        };
        self.link(step, explains, Reason::Cut { from, to });
        true
    }

    /// Records the messages, writes and faults that start or end with an event.
    fn record(&mut self, world: &World, step: u64, event: &SimEvent) {
        match (&event.kind, event.place) {
            (SimEventKind::Sent { message, to, .. }, place) => {
                self.message_sent(world.network().get(*message));
                if let (Place::Client(client), Address::Node(node)) = (place, to) {
                    self.clients[client.0 as usize - 1].asked = Some(*node);
                }
            }
            (SimEventKind::MessageDuplicated { copy, .. }, _) => {
                self.message_sent(world.network().get(*copy))
            }
            (SimEventKind::Delivered { message, .. }, _) => {
                self.message_ended(*message, step, None)
            }
            (
                SimEventKind::MessageLost {
                    message,
                    from,
                    to,
                    why,
                    ..
                },
                _,
            ) => {
                self.lost.insert((*from, *to), step);
                self.message_ended(*message, step, Some(*why));
            }
            (SimEventKind::MessageDelayed { message, until }, _) => {
                if let Some(message) = self.in_flight.get_mut(message.0) {
                    message.arrives_at = *until;
                    message.delayed = Some(step);
                }
            }
            (SimEventKind::MessageDeliveredNow { message, .. }, _) => {
                if let Some(message) = self.in_flight.get_mut(message.0) {
                    message.arrives_at = world.now();
                    message.delivered_now = Some(step);
                }
            }
            (SimEventKind::NetworkCut { cuts }, _) => {
                self.cuts.extend(cuts.iter().map(|cut| (*cut, step)));
            }
            (SimEventKind::NetworkMended { from, to }, _) => {
                self.cuts.remove(&(*from, *to));
            }
            (SimEventKind::NetworkHealed { .. }, _) => self.cuts.clear(),
            (what, Place::Node(node)) => self.server(node).record(step, what),
            _ => {}
        }
    }

    fn message_sent(&mut self, message: Option<&InFlight>) {
        let Some(message) = message else {
            return;
        };
        let question = match &message.payload {
            Payload::Question(question) => Some((question.run, question.id)),
            _ => None,
        };
        let message = SentMessage {
            id: message.id,
            from: message.from,
            to: message.to,
            kind: if self.accepts_heartbeat(message) {
                MessageKind::HeartbeatResponse
            } else {
                message.payload.kind()
            },
            sent_at: message.sent_at,
            sent_step: message.sent_step,
            arrives_at: message.arrives_at,
            delayed: None,
            delivered_now: None,
            question,
        };
        self.in_flight.insert(message.id.0, message);
    }

    fn message_ended(&mut self, id: MessageId, step: u64, lost: Option<LossReason>) {
        let Some(message) = self.in_flight.remove(id.0) else {
            return;
        };
        if lost.is_none()
            && let Some(question) = message.question
        {
            self.open_questions.insert(question, step);
            // Forget the excess, because a silent service never removes a question by answering.
            while self.open_questions.len() > MAX_OPEN_QUESTIONS {
                self.open_questions.pop_first();
            }
        }
        self.ended.push(EndedMessage { message, lost });
    }
}

/// Returns the voters as this server knows them.
fn voters(world: &World, node: NodeId) -> Vec<NodeId> {
    let replica = world.node(node).replica();
    let voters = replica.map(|server| server.raft().membership().voters.clone());
    voters.unwrap_or_default()
}

impl ServerCauses {
    fn record(&mut self, step: u64, event: &SimEventKind) {
        match event {
            SimEventKind::WriteIssued { write, .. } => self.writes.push((*write, step)),
            SimEventKind::WriteDurable { write } => {
                self.writes.retain(|(pending, _)| pending != write)
            }
            SimEventKind::Crashed { .. }
            | SimEventKind::Killed { .. }
            | SimEventKind::Stopped { .. }
            | SimEventKind::StartFailed { .. }
            | SimEventKind::Replica(ReplicaEvent::ShutDown) => self.stop(step),
            SimEventKind::Replica(ReplicaEvent::Superseded { .. }) => {
                self.stop(step);
                self.superseded = Some(step);
            }
            SimEventKind::DiskHangs | SimEventKind::DiskPartHangs { .. } => {
                self.hindered.insert(Hindrance::HangingDisk, step);
            }
            SimEventKind::DiskResumed { .. } => {
                self.hindered.remove(&Hindrance::HangingDisk);
            }
            SimEventKind::Throttled { .. } => {
                self.hindered.insert(Hindrance::Throttle, step);
            }
            SimEventKind::ThrottlingStopped => {
                self.hindered.remove(&Hindrance::Throttle);
            }
            SimEventKind::ConnectionStalled { .. } => {
                self.hindered.insert(Hindrance::StalledConnection, step);
            }
            SimEventKind::StalledConnectionClosed { .. } => {
                self.hindered.remove(&Hindrance::StalledConnection);
            }
            SimEventKind::Paused => self.paused = Some(step),
            SimEventKind::Resumed { .. } => {
                self.paused = None;
                self.resumed = Some(step);
            }
            SimEventKind::Started { .. } | SimEventKind::RecordingBegins => {
                *self = ServerCauses::default()
            }
            SimEventKind::Replica(ReplicaEvent::Raft(event)) => self.record_raft(step, event),
            _ => {}
        }
    }

    fn stop(&mut self, step: u64) {
        let down = Some(self.down.unwrap_or(step));
        *self = ServerCauses {
            down,
            ..ServerCauses::default()
        };
    }

    fn record_raft(&mut self, step: u64, event: &RaftEvent) {
        match event {
            RaftEvent::BecamePreCandidate { .. } | RaftEvent::BecameCandidate { .. } => {
                self.votes.clear();
            }
            RaftEvent::VoteCounted { from, granted, .. }
            | RaftEvent::PreVoteCounted { from, granted, .. }
                if *granted =>
            {
                self.votes.push((*from, step));
            }
            RaftEvent::CommitAdvanced { to, .. } => {
                self.proposed.retain(|proposal| proposal.last > *to);
            }
            RaftEvent::BecameFollower { .. } | RaftEvent::SteppedDown { .. } => {
                self.votes.clear();
                self.proposed.clear();
            }
            _ => {}
        }
    }

    /// Records which parts of the server's state are new after a step.
    fn record_changes(&mut self, node: &Node, step: u64) {
        let Some(replica) = node.replica() else {
            return;
        };
        if self.changes == node.changes() {
            return;
        }

        self.changes = node.changes();
        let raft = replica.raft();
        update(&mut self.deadline, node.deadline(), step);

        let (timer, heartbeat) = match raft.role() {
            Role::Follower(follower) => (Some(follower.timer), None),
            Role::PreCandidate(asking) => (Some(asking.timer), None),
            Role::Candidate(candidate) => (Some(candidate.timer), None),
            Role::Leader(leader) => (None, Some(leader.heartbeat_at)),
        };
        update(&mut self.election_timer, timer, step);
        update(&mut self.heartbeat, heartbeat, step);
        self.leader = raft.leader().or(self.leader);

        let before = self.log_end;
        let end = raft.log().last().index;
        self.log_end = end;
        let Role::Leader(leader) = raft.role() else {
            if self.leads.is_some() {
                self.leads = None;
                self.stopped_leading = Some(step);
                self.stored.clear();
            }
            return;
        };
        update(&mut self.leads, Some(()), step);
        self.stopped_leading = None;

        if end > before {
            self.proposed.push(Proposal {
                first: before.next(),
                last: end,
                step,
            });
        }
        self.record_stored(replica.id(), raft.durable_last(), step);
        for progress in &leader.progress {
            self.record_stored(progress.node, progress.matched, step);
        }
    }

    fn record_stored(&mut self, holder: NodeId, upto: Index, step: u64) {
        let since = Since { value: upto, step };
        match self.stored.iter_mut().find(|(node, _)| *node == holder) {
            Some((_, recorded)) if recorded.value != upto => *recorded = since,
            Some(_) => {}
            None => self.stored.push((holder, since)),
        }
    }
}
