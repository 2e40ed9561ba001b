//! The cluster as a model: its states, and what can happen in each.
//!
//! Any message in flight may arrive next, so messages are reordered freely. They are lost freely
//! too: a message that never arrives is lost. The budget limits duplicates. A crash and the restart
//! are one action, because nothing reaches a server that is down. Only prologues take snapshots.
//!
//! Status messages are always lost. Raft ignores them, and these servers don't wait for them,
//! because they have no calendar clocks.

use super::digest::{self, Clocks};
use super::rules::{self, CoverageMark, Flags, History, Rule, Rules};
use super::server::{Asked, Disks, Server, StepOutput};
use super::steps::{Step, Steps};
use bytes::Bytes;
use flotilla_core::cache::{Apply, Command, Operation, Query, Sequence, SessionId};
use flotilla_core::raft::{MembershipChange, Message, Role};
use flotilla_core::replica::{
    ClientId, Config, Consistency, DiskQueue, Envelope, Input, OperatorCommand, Request,
    RequestBody,
};
use flotilla_core::storage::MemoryDisk;
use flotilla_core::types::{Fingerprint, Incarnation, Instant, NodeId, Term};
use stateright::{Model, Property};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// How often each thing may still happen. It bounds the exploration.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Budget {
    /// Elections and pre-votes.
    pub elections: u8,
    pub heartbeats: u8,
    pub proposals: u8,
    pub duplicates: u8,
    pub crashes: u8,
    pub reads: u8,
    pub changes: u8,
    pub transfers: u8,
    pub disk_losses: u8,
    /// How often the disk that the prologue has lost may come back. Such a model loses no further
    /// disk, because that could use an incarnation twice.
    pub disk_returns: u8,
}

/// A cluster to explore.
#[derive(Clone)]
pub struct Cluster {
    pub name: &'static str,
    pub config: Arc<Config>,
    pub nodes: u32,
    pub voters: Vec<NodeId>,
    pub clocks: Clocks,
    pub disks: Disks,
    /// No server starts an election for a later term.
    pub last_term: Term,
    /// No shared clock goes beyond this.
    pub end: Instant,
    pub budget: Budget,
    /// The new members, if the budget allows a change.
    pub change: MembershipChange,
    /// Brings the cluster to the state where the exploration starts.
    pub prologue: fn(&Cluster, &mut State),
    pub marks: &'static [CoverageMark],
    pub steps: Arc<Steps>,
}

#[derive(Clone)]
pub struct Packet {
    digest: u64,
    pub envelope: Arc<Envelope>,
}

impl fmt::Debug for Packet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Envelope {
            from, to, message, ..
        } = &*self.envelope;
        write!(f, "{from} to {to}: {message:?}")
    }
}

impl PartialEq for Packet {
    fn eq(&self, other: &Packet) -> bool {
        self.digest == other.digest
    }
}

/// Everything that the cluster's future depends on, and what it has decided so far.
#[derive(Clone)]
pub struct State {
    pub servers: Vec<Arc<Server>>,
    digests: Vec<u64>,
    /// The messages in flight, as a sorted set: a message that is sent again while it is in flight
    /// is lost.
    network: Vec<Packet>,
    pub history: Arc<History>,
    pub left: Budget,
    pub broken: Rules,
    pub now: Instant,
    pub voters_are_fixed: bool,
    /// The server whose disk the prologue has lost, as it was before.
    pub lost: Option<Arc<Server>>,
    /// Which of the model's coverage marks the last step reached. Part of the state, so that the
    /// explorer visits such a step even if it leads to a known state.
    pub seen: Flags,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    Deadline(NodeId),
    StickinessEnds(NodeId),
    TimePasses(Instant),
    Deliver(Packet),
    DeliverACopy(Packet),
    Persist(NodeId, DiskQueue),
    Crash(NodeId),
    CrashAfterWriting(NodeId, DiskQueue),
    LoseDisk(NodeId),
    FindDisk,
    Propose(NodeId),
    Read(NodeId),
    TakeSnapshot(NodeId),
    ChangeMembership(NodeId),
    TransferLeadership(NodeId),
}

impl Packet {
    pub fn new(envelope: Envelope, clocks: Clocks) -> Packet {
        let envelope = Envelope {
            message: digest::plain(envelope.message, clocks),
            ..envelope
        };
        Packet {
            digest: Fingerprint::of(&envelope),
            envelope: Arc::new(envelope),
        }
    }
}

impl State {
    /// Servers that start for the first time.
    fn new(cluster: &Cluster) -> State {
        let mut state = State {
            servers: Vec::new(),
            digests: Vec::new(),
            network: Vec::new(),
            history: Arc::default(),
            left: cluster.budget,
            broken: Rules::default(),
            now: Instant::ZERO,
            voters_are_fixed: cluster.change == MembershipChange::default()
                && cluster.budget.disk_returns == 0,
            lost: None,
            seen: Flags::default(),
        };
        for node in (1..=cluster.nodes).map(NodeId) {
            let server = Server::start(
                &cluster.config,
                Server::member(node, Incarnation::FIRST, cluster.voters_known_to(node)),
                MemoryDisk::default(),
                Instant::ZERO,
                cluster.disks,
                &mut StepOutput::default(),
            );
            state.digests.push(digest::of(&server, cluster.clocks));
            state.servers.push(Arc::new(server));
        }
        state
    }

    pub fn server(&self, node: NodeId) -> &Server {
        &self.servers[node.0 as usize - 1]
    }

    pub fn network(&self) -> &[Packet] {
        &self.network
    }

    pub fn lose_messages(&mut self) {
        self.network.clear();
    }

    pub fn lose_messages_of(&mut self, node: NodeId) {
        self.network.retain(|packet| packet.envelope.from != node);
    }

    fn send(&mut self, packet: Packet) {
        if let Err(place) = self.place(&packet) {
            self.network.insert(place, packet);
        }
    }

    fn place(&self, packet: &Packet) -> Result<usize, usize> {
        self.network
            .binary_search_by_key(&packet.digest, |sent| sent.digest)
    }

    fn remove(&mut self, packet: &Packet) {
        if let Ok(place) = self.place(packet) {
            self.network.remove(place);
        }
    }

    /// Drops responses that their receiver will ignore: the term or role that they concern does not
    /// come back.
    fn drop_ignored(&mut self) {
        let mut network = std::mem::take(&mut self.network);
        network.retain(|packet| !self.is_ignored(&packet.envelope));
        self.network = network;
    }

    fn is_ignored(&self, envelope: &Envelope) -> bool {
        let server = self.server(envelope.to);
        let raft = server.replica.raft();
        let term = envelope.message.term();
        // A crash may lose a term that is not durable, and the same term may start again.
        if term > raft.term() || term > server.durable.hard_state.term {
            return false;
        }
        // Any response can tell of a lost disk.
        if envelope.from_incarnation != raft.incarnation_of(envelope.from) {
            return false;
        }

        match (&envelope.message, raft.role()) {
            (Message::VoteResponse(_), Role::Candidate(_)) => term < raft.term(),
            (Message::AppendResponse(_) | Message::SnapshotResponse(_), Role::Leader(_)) => {
                term < raft.term()
            }
            (Message::VoteResponse(_), _)
            | (Message::AppendResponse(_) | Message::SnapshotResponse(_), _) => true,
            (Message::PreVoteResponse(answer), _) => answer.asked < raft.term(),
            _ => false,
        }
    }

    fn fingerprint(&self) -> u64 {
        Fingerprint::of(self)
    }
}

impl Hash for State {
    fn hash<H: Hasher>(&self, to: &mut H) {
        self.digests.hash(to);
        self.network.len().hash(to);
        for packet in &self.network {
            packet.digest.hash(to);
        }
        (&self.history, self.left, self.broken, self.now, self.seen).hash(to);
    }
}

impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        self.fingerprint() == other.fingerprint()
    }
}

/// Which actions are possible.
impl Cluster {
    /// A server that joins learns the voters from the leader.
    fn voters_known_to(&self, node: NodeId) -> &[NodeId] {
        if self.voters.contains(&node) {
            &self.voters
        } else {
            &[]
        }
    }

    fn actions_of(&self, state: &State, node: NodeId, actions: &mut Vec<Action>) {
        let server = state.server(node);
        let raft = server.replica.raft();
        let leads = matches!(raft.role(), Role::Leader(_));

        if self.deadline_may_come(state, node) {
            actions.push(Action::Deadline(node));
        }
        if self.clocks == Clocks::Own && self.stickiness_matters(state, node) {
            actions.push(Action::StickinessEnds(node));
        }

        for lane in [DiskQueue::Log, DiskQueue::Snapshot] {
            if server
                .writes
                .iter()
                .any(|pending| pending.write.id.queue == lane)
            {
                actions.push(Action::Persist(node, lane));
                if state.left.crashes > 0 {
                    actions.push(Action::CrashAfterWriting(node, lane));
                }
            }
        }

        if state.left.crashes > 0 {
            actions.push(Action::Crash(node));
        }
        if state.left.disk_losses > 0 {
            actions.push(Action::LoseDisk(node));
        }

        let requests = [
            (state.left.proposals, Action::Propose(node)),
            (state.left.reads, Action::Read(node)),
            (state.left.changes, Action::ChangeMembership(node)),
            (state.left.transfers, Action::TransferLeadership(node)),
        ];
        // Until the first entry is committed, a request would wait for status messages.
        let serves = leads && server.replica.founding().is_some();
        let requests = requests.into_iter().filter(|(left, _)| serves && *left > 0);
        actions.extend(requests.map(|(_, action)| action));
    }

    fn deadline_may_come(&self, state: &State, node: NodeId) -> bool {
        let raft = state.server(node).replica.raft();
        // Servers that have exchanged no messages are alike, so only the first one's timer ends.
        let untouched = |server: &Arc<Server>| server.replica.term() == Term::ZERO;
        if node != self.voters[0] && state.network.is_empty() && state.servers.iter().all(untouched)
        {
            return false;
        }
        let allowed = match raft.role() {
            Role::Leader(_) => self.clocks == Clocks::Shared || state.left.heartbeats > 0,
            _ => raft.term() < self.last_term && state.left.elections > 0,
        };
        let deadline = raft.deadline();
        let come = |at: Instant| self.clocks == Clocks::Own || at <= state.now;
        allowed && deadline.is_some_and(come)
    }

    /// Whether a request is in flight that the server would answer differently later.
    fn stickiness_matters(&self, state: &State, node: NodeId) -> bool {
        let server = state.server(node);
        let asked = |packet: &Packet| {
            let question = match packet.envelope.message {
                Message::PreVoteRequest(_) => true,
                Message::VoteRequest(_) => self.config.raft.check_quorum,
                _ => false,
            };
            question && packet.envelope.to == node
        };
        let leads = matches!(server.replica.raft().role(), Role::Leader(_));
        let bound = server.clock < server.replica.raft().stickiness().until;
        !leads && bound && state.network.iter().any(asked)
    }

    /// The next instant at which time alone changes something. `None` while a server has not yet
    /// handled its deadline, and after the end.
    fn next_instant(&self, state: &State) -> Option<Instant> {
        let rafts = || state.servers.iter().map(|server| server.replica.raft());
        if rafts().any(|raft| raft.deadline().is_some_and(|at| at <= state.now)) {
            return None;
        }
        let matters = rafts().flat_map(|raft| {
            let deadline = raft.deadline();
            let lease = raft.lease_until();
            [deadline, lease, Some(raft.stickiness().until)]
        });
        let next = matters.flatten().filter(|at| *at > state.now).min();
        next.filter(|at| *at <= self.end)
    }
}

/// What each action does.
impl Cluster {
    /// Runs `work` on one server. `cause` tells it from all other work. If an assertion fails, the
    /// server keeps its old state.
    fn change(
        &self,
        state: &State,
        node: NodeId,
        cause: impl Hash,
        work: impl Fn(&mut Server, &mut StepOutput),
    ) -> State {
        let mut next = state.clone();
        next.seen = Flags::default();

        let place = node.0 as usize - 1;
        let before = &state.servers[place];
        let key = (node, state.digests[place], state.now, cause);
        let step = self.steps.take(before, key, || {
            let mut server = Server::clone(before);
            if self.clocks == Clocks::Shared {
                server.clock = state.now;
            }
            let mut output = StepOutput::default();
            if catch_unwind(AssertUnwindSafe(|| work(&mut server, &mut output))).is_err() {
                server = Server::clone(before);
                output.broken.insert(Rule::NoAssertionFails);
            }
            Step::new(server, output, self.clocks)
        });
        let Some(step) = step else {
            next.broken.insert(Rule::DigestIsComplete);
            return next;
        };

        next.digests[place] = step.digest;
        next.servers[place] = Arc::clone(&step.server);
        rules::check(&mut next, node, before, &step);
        for packet in &step.sent {
            next.send(packet.clone());
        }
        next.drop_ignored();
        next.seen.keep(self.marks.iter().map(|mark| *mark as u32));
        next
    }

    fn deliver(&self, state: &State, packet: &Packet) -> State {
        self.change(
            state,
            packet.envelope.to,
            packet.digest,
            |server, output| {
                let envelope = Envelope::clone(&packet.envelope);
                server.step(Input::Message(envelope), self.disks, output);
            },
        )
    }

    fn operate(&self, state: &State, node: NodeId, command: OperatorCommand) -> State {
        self.change(state, node, ("operator", &command), |server, output| {
            server.step(Input::Operator(command.clone()), self.disks, output);
        })
    }

    fn request(&self, state: &State, node: NodeId, id: u64, body: RequestBody) -> State {
        let committed = state.history.commit();
        let request = Request {
            client: ClientId(1),
            id,
            body,
        };
        self.change(state, node, (&request, committed), |server, output| {
            server.asked.push(Asked { id, committed });
            server.step(Input::Request(request.clone()), self.disks, output);
        })
    }

    fn propose(&self, state: &State, node: NodeId) -> State {
        let term = state.server(node).replica.term().0;
        let number = 10 * term + u64::from(state.left.proposals);
        let command = Command::Apply(Apply {
            session: SessionId(1),
            sequence: Sequence(number),
            acknowledged: Sequence(0),
            operation: Operation::Delete {
                key: Bytes::from_static(b"k"),
            },
        });
        self.request(state, node, number, RequestBody::Command(command))
    }

    fn read(&self, state: &State, node: NodeId) -> State {
        let number = 100 + u64::from(self.budget.reads - state.left.reads);
        let body = RequestBody::Read {
            query: Query::Get {
                key: Bytes::from_static(b"k"),
            },
            consistency: Consistency::Lease,
        };
        self.request(state, node, number, body)
    }

    fn deadline(&self, state: &State, node: NodeId) -> State {
        self.change(state, node, "deadline", |server, output| {
            let due = server.replica.raft().deadline().unwrap_or(server.clock);
            server.clock = server.clock.max(due);
            server.step(Input::Deadline, self.disks, output);
        })
    }

    fn crash(&self, state: &State, node: NodeId, written: Option<DiskQueue>) -> State {
        self.change(state, node, ("crash", written), |server, output| {
            if let Some(lane) = written {
                server.execute(lane);
            }
            output.lost_a_write = !server.writes.is_empty();
            *server = server.crash(self.voters_known_to(node), self.disks, output);
            output.restarted = true;
        })
    }

    fn lose_disk(&self, state: &State, node: NodeId) -> State {
        self.change(state, node, "lost disk", |server, output| {
            *server = server.lose_disk(self.voters_known_to(node), self.disks, output);
            output.restarted = true;
        })
    }

    fn find_disk(&self, state: &State) -> State {
        let lost = state.lost.as_ref().expect("the prologue loses a disk");
        let node = lost.replica.id();
        self.change(state, node, "found disk", |server, output| {
            *server = lost.crash(self.voters_known_to(node), self.disks, output);
            output.restarted = true;
        })
    }

    pub fn after(&self, state: &State, action: &Action) -> State {
        let operator = |node, command| self.operate(state, node, command);
        let mut next = match action {
            Action::Deadline(node) => self.deadline(state, *node),
            Action::StickinessEnds(node) => self.change(state, *node, "stickiness", |server, _| {
                server.clock = server.replica.raft().stickiness().until;
            }),
            Action::TimePasses(now) => State {
                now: *now,
                seen: Flags::default(),
                ..state.clone()
            },
            Action::Deliver(packet) => {
                let mut next = self.deliver(state, packet);
                next.remove(packet);
                next
            }
            Action::DeliverACopy(packet) => self.deliver(state, packet),
            Action::Persist(node, lane) => {
                self.change(state, *node, ("persist", lane), |server, output| {
                    server.persist(*lane, output)
                })
            }
            Action::Crash(node) => self.crash(state, *node, None),
            Action::CrashAfterWriting(node, lane) => self.crash(state, *node, Some(*lane)),
            Action::LoseDisk(node) => self.lose_disk(state, *node),
            Action::FindDisk => self.find_disk(state),
            Action::Propose(node) => self.propose(state, *node),
            Action::Read(node) => self.read(state, *node),
            Action::TakeSnapshot(node) => operator(*node, OperatorCommand::TakeSnapshot),
            Action::ChangeMembership(node) => operator(
                *node,
                OperatorCommand::ChangeMembership(self.change.clone()),
            ),
            Action::TransferLeadership(node) => {
                operator(*node, OperatorCommand::TransferLeadership { to: None })
            }
        };

        self.charge(action, state, &mut next.left);
        next
    }

    fn charge(&self, action: &Action, before: &State, left: &mut Budget) {
        let cost = match action {
            Action::Deadline(node) => match before.server(*node).replica.raft().role() {
                Role::Leader(_) if self.clocks == Clocks::Shared => return,
                Role::Leader(_) => &mut left.heartbeats,
                _ => &mut left.elections,
            },
            Action::DeliverACopy(_) => &mut left.duplicates,
            Action::Crash(_) | Action::CrashAfterWriting(..) => &mut left.crashes,
            Action::LoseDisk(_) => &mut left.disk_losses,
            Action::FindDisk => &mut left.disk_returns,
            Action::Propose(_) => &mut left.proposals,
            Action::Read(_) => &mut left.reads,
            Action::ChangeMembership(_) => &mut left.changes,
            Action::TransferLeadership(_) => &mut left.transfers,
            Action::TakeSnapshot(_)
            | Action::StickinessEnds(_)
            | Action::TimePasses(_)
            | Action::Deliver(_)
            | Action::Persist(..) => return,
        };
        *cost = cost.saturating_sub(1);
    }
}

impl Model for Cluster {
    type State = State;
    type Action = Action;

    fn init_states(&self) -> Vec<State> {
        let mut state = State::new(self);
        (self.prologue)(self, &mut state);
        state.seen = Flags::default();
        state.left = self.budget;
        vec![state]
    }

    fn actions(&self, state: &State, actions: &mut Vec<Action>) {
        for node in (1..=self.nodes).map(NodeId) {
            self.actions_of(state, node, actions);
        }
        if self.clocks == Clocks::Shared {
            actions.extend(self.next_instant(state).map(Action::TimePasses));
        }
        if state.left.disk_returns > 0 {
            actions.push(Action::FindDisk);
        }
        for packet in &state.network {
            actions.push(Action::Deliver(packet.clone()));
            if state.left.duplicates > 0 {
                actions.push(Action::DeliverACopy(packet.clone()));
            }
        }
    }

    fn next_state(&self, state: &State, action: Action) -> Option<State> {
        let mut next = self.after(state, &action);
        // A step that changes no server and sends nothing new would only use up a message or some
        // budget. All that can happen after it can also happen without it.
        if next.digests == state.digests
            && next.now == state.now
            && next.network.iter().all(|sent| state.place(sent).is_ok())
        {
            next.network.clone_from(&state.network);
            next.left = state.left;
        }
        Some(next)
    }

    fn properties(&self) -> Vec<Property<Cluster>> {
        let rules = Rule::ALL
            .iter()
            .map(|(name, kept)| Property::always(name, *kept));
        let marks = CoverageMark::ALL
            .iter()
            .filter(|(mark, ..)| self.marks.contains(mark));
        let marks = marks.map(|(_, name, seen)| Property::sometimes(name, *seen));
        rules.chain(marks).collect()
    }
}
