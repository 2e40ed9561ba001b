//! What the oracle knows at one step of the simulator: the state before and after it, and all
//! earlier messages, entries and events.

use flotilla_cache::{
    Answer, Collection, Command, Execution, Operation, Sequence, SessionId, StampedCommand,
};
use flotilla_check::Checker;
use flotilla_frame::model::KeyName;
use flotilla_raft::{AppendRequest, Event as RaftEvent, Message as RaftMessage, Raft, Role};
use flotilla_replica::{ClientId, Event, Outcome, Replica, RequestBody};
use flotilla_sim::{
    Action, Address, AsCommand, Cause, Client, ClientEvent, DiskPart, InFlight, MessageId,
    OperationResult, Payload, Place, SimEvent, SimEventKind, Step, Traffic, World,
};
use flotilla_types::{Duration, Index, Instant, NodeId, Position, Term};
use flotilla_walkthrough::fact::{Asked, Content, Entries, Message};
use std::collections::{BTreeMap, BTreeSet};

pub(super) struct Scene<'a> {
    pub before: &'a World,
    pub world: &'a World,
    pub step: &'a Step,
    pub past: &'a Past,
    pub checker: &'a Checker,
}

/// Everything that has happened up to a step, which it includes.
#[derive(Clone, Default)]
pub(super) struct Past {
    pub exchanges: super::fates::Exchanges,
    events: Vec<(Instant, SimEvent)>,
    actions: Vec<(Instant, Action)>,
    messages: BTreeMap<MessageId, InFlight>,
    /// The message that has arrived in each step.
    arrivals: BTreeMap<u64, MessageId>,
    /// The commands that any log has had at each position. Two leaders in a term can add two.
    entries: BTreeMap<Position, Vec<Command>>,
    committed: BTreeSet<Position>,
    /// The commands that a server has run while they were committed there.
    executed: Vec<(Position, Command)>,
    /// The end of each server's log, and its commit index, after the previous step.
    ends: BTreeMap<NodeId, (Position, Index)>,
}

type Data = (Vec<u8>, Option<Collection>);

#[derive(PartialEq)]
pub(super) struct Value {
    pub data: Data,
    pub version: u64,
}

pub(super) fn contents(replica: &Replica) -> BTreeMap<(u8, Vec<u8>), Data> {
    let keys = replica.cache().iter().map(|(_, cached)| {
        let data = (cached.value().to_vec(), cached.collection().cloned());
        ((cached.database(), cached.key().to_vec()), data)
    });
    keys.collect()
}

pub(super) fn value(replica: &Replica, key: &KeyName) -> Option<Value> {
    let cached = replica.cache().get_in(key.database, key.name.as_bytes())?;
    Some(Value {
        data: (cached.value().to_vec(), cached.collection().cloned()),
        version: cached.version,
    })
}

pub(super) fn server(address: Address) -> Option<NodeId> {
    match address {
        Address::Node(server) => Some(server),
        Address::Client(_) | Address::Model => None,
    }
}

fn peer_message(payload: &Payload) -> Option<&RaftMessage> {
    match payload {
        Payload::Peer(envelope) => Some(&envelope.message),
        _ => None,
    }
}

pub(super) fn append(payload: &Payload) -> Option<&AppendRequest> {
    match peer_message(payload)? {
        RaftMessage::AppendRequest(append) => Some(append),
        _ => None,
    }
}

fn command(entry: &flotilla_raft::Entry) -> Option<Command> {
    let flotilla_raft::Payload::Command(bytes) = &entry.payload else {
        return None;
    };
    Some(StampedCommand::decode(bytes).expect("a command").command)
}

type Number = (SessionId, Sequence);

fn number(command: &Command) -> Option<Number> {
    match command {
        Command::Apply(apply) => Some((apply.session, apply.sequence)),
        _ => None,
    }
}

/// Tells whether a text begins with the request's verb and first argument.
fn is_command(text: &str, request: &Asked) -> bool {
    let own = request.command.trim_end_matches('…').split(' ').take(2);
    own.zip(text.split(' '))
        .all(|(own, word)| word.starts_with(own))
}

pub(super) fn carries(command: &Command, request: &Asked) -> bool {
    let Command::Apply(apply) = command else {
        return false;
    };
    let operations = match &apply.operation {
        Operation::Series(all) => &all[..],
        one => core::slice::from_ref(one),
    };
    // These commands enter the log in another form than the client's.
    let is_rewritten = ["BLPOP", "CONFIG", "EXEC"]
        .iter()
        .any(|verb| request.command.starts_with(verb));
    is_rewritten
        || operations
            .iter()
            .any(|operation| is_command(&AsCommand(operation).to_string(), request))
}

impl Past {
    pub fn observe(&mut self, world: &World, step: &Step) {
        self.exchanges.observe(world, step);
        if let Cause::Action(action) = &step.cause {
            self.actions.push((step.time, Action::clone(action)));
        }
        for replica in world.nodes().iter().filter_map(|node| node.replica()) {
            self.observe_log(replica);
        }

        for event in &step.events {
            match (&event.kind, event.place) {
                (
                    SimEventKind::Sent { message, .. }
                    | SimEventKind::MessageDuplicated { copy: message, .. },
                    _,
                ) => {
                    let sent = world.network().get(*message);
                    self.messages
                        .extend(sent.map(|sent| (*message, sent.clone())));
                }
                (SimEventKind::Delivered { message, .. }, _) => {
                    self.arrivals.insert(step.number, *message);
                }
                // A retry runs anew in a new cluster, which has none of the old one's data.
                (SimEventKind::ClusterRecreated { .. }, _) => self.executed.clear(),
                (SimEventKind::Replica(Event::Applied { index, taken, .. }), Place::Node(id)) => {
                    let raft = world.node(id).replica().map(Replica::raft);
                    if let Some(raft) = raft.filter(|raft| raft.commit() >= *index)
                        && let Some(entry) = raft.log().get(*index)
                        && *taken == Execution::Done
                    {
                        self.executed
                            .extend(command(entry).map(|command| (entry.position, command)));
                    }
                }
                _ => {}
            }
            self.events.push((step.time, event.clone()));
        }
    }

    fn observe_log(&mut self, replica: &Replica) {
        let raft = replica.raft();
        let log = raft.log();
        let now = (log.last(), raft.commit());
        let known = self.ends.insert(replica.id(), now);
        if known == Some(now) {
            return;
        }

        let committed = known.map_or(Index::ZERO, |(_, commit)| commit.min(raft.commit()));
        for entry in log.range(committed, log.last().index) {
            if entry.position.index <= raft.commit() {
                self.committed.insert(entry.position);
            }
            if let Some(command) = command(entry) {
                let known = self.entries.entry(entry.position).or_default();
                if !known.contains(&command) {
                    known.push(command);
                }
            }
        }
    }

    fn at(&self, place: Place) -> impl Iterator<Item = &SimEventKind> {
        let events = self.events.iter().map(|(_, event)| event);
        events
            .filter(move |event| event.place == place)
            .map(|event| &event.kind)
    }

    pub fn replica_events(&self, server: NodeId) -> impl Iterator<Item = &Event> {
        self.at(Place::Node(server)).filter_map(replica_event)
    }

    pub fn raft_events(&self, server: NodeId) -> impl Iterator<Item = &RaftEvent> {
        self.replica_events(server).filter_map(raft_event)
    }

    pub fn client_events(&self, client: ClientId) -> impl Iterator<Item = &ClientEvent> {
        self.at(Place::Client(client)).filter_map(client_event)
    }

    /// Returns the real message, if the fact describes it correctly.
    pub fn message(&self, told: &Message) -> Option<&InFlight> {
        let real = self.messages.get(&told.id)?;
        let has_content = match (told.content, &real.payload, peer_message(&real.payload)) {
            (Content::Request(id), Payload::Request(request), _) => request.id == id,
            (Content::Response(id), Payload::Response(response), _) => response.id == id,
            (Content::Entries(entries), _, Some(RaftMessage::AppendRequest(append))) => {
                let first = append.entries.first()?.position.index;
                let last = append.entries.last()?.position.index;
                entries == Entries { first, last }
            }
            (
                Content::Snapshot {
                    covers,
                    offset,
                    end,
                    total,
                },
                _,
                Some(RaftMessage::SnapshotRequest(own)),
            ) => {
                own.covers.index == covers
                    && own.offset == offset
                    && !own.data.is_empty()
                    && own.data.len() as u64 == end - offset
                    && own.total == total
            }
            (Content::Other(_), _, Some(RaftMessage::SnapshotRequest(own))) => own.data.is_empty(),
            (Content::Other(kind), payload, _) => payload.kind() == kind,
            _ => false,
        };
        (has_content && real.from == told.from && real.to == told.to).then_some(real)
    }

    /// Tells whether a later message has the same way as an earlier one, and begins to carry what
    /// that did.
    pub fn has_same_content(&self, later: MessageId, earlier: MessageId) -> bool {
        let later = &self.messages[&later];
        let earlier = &self.messages[&earlier];
        let is_empty = |message: &RaftMessage| match message {
            RaftMessage::AppendRequest(append) => append.entries.is_empty(),
            RaftMessage::SnapshotRequest(piece) => piece.data.is_empty(),
            _ => false,
        };

        let has_content = match (&later.payload, &earlier.payload) {
            (Payload::Request(new), Payload::Request(old)) => new.id == old.id,
            (Payload::Response(new), Payload::Response(old)) => new.id == old.id,
            (Payload::Peer(new), Payload::Peer(old)) => match (&new.message, &old.message) {
                (new, old) if is_empty(new) || is_empty(old) => is_empty(new) && is_empty(old),
                (RaftMessage::AppendRequest(new), RaftMessage::AppendRequest(old)) => {
                    let wanted = old.entries[0].position.index;
                    new.entries
                        .iter()
                        .any(|entry| entry.position.index == wanted)
                }
                (RaftMessage::SnapshotRequest(new), RaftMessage::SnapshotRequest(old)) => {
                    (new.offset..new.offset + new.data.len() as u64).contains(&old.offset)
                }
                _ => later.payload.kind() == earlier.payload.kind(),
            },
            (new, old) => new.kind() == old.kind(),
        };
        has_content && later.from == earlier.from && later.to == earlier.to
    }

    pub fn sent_between(&self, after: Instant, until: Instant) -> Vec<MessageId> {
        let all = self.messages.values().filter(|sent| sent.copy_of.is_none());
        let within = all.filter(|sent| sent.sent_at > after && sent.sent_at <= until);
        within.map(|sent| sent.id).collect()
    }

    /// Tells whether a server has got a vote, or a pre-vote, from a voter.
    pub fn has_vote_of(&self, candidate: NodeId, voter: NodeId) -> bool {
        let mut arrived = self
            .arrivals
            .values()
            .filter_map(|id| self.messages.get(id));
        let grants = |sent: &InFlight| match peer_message(&sent.payload) {
            Some(RaftMessage::VoteResponse(response)) => response.granted,
            Some(RaftMessage::PreVoteResponse(response)) => response.granted,
            _ => false,
        };
        voter == candidate
            || arrived.any(|sent| {
                sent.from == Address::Node(voter)
                    && sent.to == Address::Node(candidate)
                    && grants(sent)
            })
    }

    pub fn was_delayed(&self, id: MessageId) -> bool {
        let mut actions = self.actions.iter();
        let name = self.messages.get(&id).map(InFlight::name);
        actions
            .any(|(_, action)| matches!(action, Action::Delay { .. }) && action.message() == name)
    }

    /// Returns the messages that have carried a client's request.
    pub fn attempts(&self, client: ClientId, id: u64) -> impl Iterator<Item = &InFlight> {
        self.messages.values().filter(move |sent| {
            matches!(&sent.payload, Payload::Request(own) if own.client == client && own.id == id)
        })
    }

    /// Returns the session and number under which the request is at this position, and the id of a
    /// message in which its client has sent that.
    fn origin(&self, entry: Position, request: &Asked) -> Option<(Number, u64)> {
        let commands = self.entries.get(&entry)?.iter();
        let own = commands.filter(|command| carries(command, request));
        own.filter_map(number).find_map(|wanted| {
            self.messages.values().find_map(|sent| match &sent.payload {
                Payload::Request(sent) if sent.client == request.client => match &sent.body {
                    RequestBody::Command(command) => {
                        (number(command)? == wanted).then_some((wanted, sent.id))
                    }
                    RequestBody::Read { .. } => None,
                },
                _ => None,
            })
        })
    }

    pub fn is_entry_of(&self, entry: Position, request: &Asked) -> bool {
        self.origin(entry, request).is_some()
    }

    /// Returns all entries with the same session and number as this one of the request.
    pub fn copies<'a>(
        &'a self,
        entry: Position,
        request: &'a Asked,
    ) -> impl Iterator<Item = Position> {
        let own = self.origin(entry, request).map(|(number, _)| number);
        let all = self.entries.iter();
        all.filter(move |(_, commands)| {
            commands
                .iter()
                .filter(|command| carries(command, request))
                .filter_map(number)
                .any(|other| Some(other) == own)
        })
        .map(|(entry, _)| *entry)
    }

    pub fn is_committed(&self, entry: Position) -> bool {
        self.committed.contains(&entry)
    }

    /// Tells whether a client has got the success of this entry, from its own server or in a
    /// response.
    pub fn is_confirmed(&self, entry: Position, request: &Asked) -> bool {
        let is_success = |event: &ClientEvent| {
            matches!(event, ClientEvent::Answered(answered)
                if is_command(&answered.operation.to_string(), request)
                    && matches!(answered.result, OperationResult::Applied { index, .. }
                        if index == entry.index.0))
        };
        if self.client_events(request.client).any(is_success) {
            return true;
        }

        let asked = self
            .origin(entry, request)
            .map(|(_, id)| (request.client, id));
        self.arrivals
            .values()
            .filter_map(|id| self.messages.get(id))
            .any(|arrived| {
                matches!(&arrived.payload, Payload::Response(response)
                if Some((response.client, response.id)) == asked
                    && matches!(&response.outcome, Outcome::Applied { answer, .. }
                        if !matches!(answer, Answer::Refused(_))))
            })
    }

    /// Returns the indexes at which a request has run. `known` is one of them.
    pub fn executions(&self, known: Index, request: &Asked) -> Option<Vec<Index>> {
        let own = self
            .executed
            .iter()
            .filter(|(_, command)| carries(command, request));
        let own = BTreeSet::from_iter(own.map(|(entry, _)| *entry));
        let entry = own
            .iter()
            .rfind(|entry| entry.index == known && self.is_entry_of(**entry, request))?;
        let runs = self
            .copies(*entry, request)
            .filter(|copy| own.contains(copy));
        Some(runs.map(|copy| copy.index).collect())
    }

    /// Tells whether a server has run an entry, or installed a snapshot that covers it.
    pub fn has_applied(&self, server: NodeId, index: Index) -> bool {
        self.replica_events(server).any(|event| match event {
            Event::Applied { index: own, .. } => *own == index,
            Event::Raft(RaftEvent::SnapshotInstalled { covers, .. }) => covers.index >= index,
            _ => false,
        })
    }

    /// Returns when a server last had an event of this kind.
    pub fn latest(&self, server: NodeId, is_wanted: fn(&SimEventKind) -> bool) -> Option<Instant> {
        let mut events = self.events.iter().rev();
        let found =
            events.find(|(_, event)| event.place == Place::Node(server) && is_wanted(&event.kind));
        found.map(|(time, _)| *time)
    }

    /// Returns when the client has last been given this command, or has begun it.
    pub fn sent_at(&self, request: &Asked) -> Option<Instant> {
        let given = self.actions.iter().filter(|(_, action)| match action {
            Action::Ask { client, operation } => {
                *client == request.client && is_command(&operation.to_string(), request)
            }
            Action::Send { client, lines, .. } => {
                *client == request.client
                    && lines.last().is_some_and(|last| is_command(last, request))
            }
            _ => false,
        });
        given.map(|(time, _)| *time).max()
    }

    /// Tells whether the client has more such commands to answer for than it has got answers.
    pub fn is_unanswered(&self, request: &Asked) -> bool {
        let mut open = 0;
        for kind in self.at(Place::Client(request.client)) {
            match kind {
                SimEventKind::Client(ClientEvent::Invoked(_)) => open += 1,
                SimEventKind::Client(ClientEvent::Answered(_)) => open -= 1,
                _ => {}
            }
        }

        let traffic = self
            .at(Place::Client(request.client))
            .filter_map(|kind| match kind {
                SimEventKind::Connection(event) => Some(&event.traffic),
                _ => None,
            });
        let on_connection = traffic.fold(0, |open, traffic| match traffic {
            Traffic::Sent(_) => open + 1,
            Traffic::Reply(_) => open - 1,
            Traffic::Closed(_) => 0,
            _ => open,
        });

        open + on_connection > 0
    }
}

fn replica_event(kind: &SimEventKind) -> Option<&Event> {
    match kind {
        SimEventKind::Replica(event) => Some(event),
        _ => None,
    }
}

fn raft_event(event: &Event) -> Option<&RaftEvent> {
    match event {
        Event::Raft(event) => Some(event),
        _ => None,
    }
}

fn client_event(kind: &SimEventKind) -> Option<&ClientEvent> {
    match kind {
        SimEventKind::Client(event) => Some(event),
        _ => None,
    }
}

impl<'a> Scene<'a> {
    pub fn replica(&self, server: NodeId) -> Option<&'a Replica> {
        self.world.node(server).replica()
    }

    pub fn raft(&self, server: NodeId) -> Option<&'a Raft> {
        self.replica(server).map(Replica::raft)
    }

    /// Returns a server's state before the step.
    pub fn former(&self, server: NodeId) -> Option<&'a Raft> {
        self.before.node(server).replica().map(Replica::raft)
    }

    pub fn running(&self) -> impl Iterator<Item = &'a Replica> + use<'a> {
        self.world.nodes().iter().filter_map(|node| node.replica())
    }

    pub fn is_paused(&self, server: NodeId) -> bool {
        let queue = self.world.node(server).input_queue();
        queue.is_paused() && !queue.is_paused_by_throttle()
    }

    pub fn working(&self) -> Vec<NodeId> {
        let hangs = |id| self.world.node(id).device().hangs_in(DiskPart::Log);
        let all = self.running().map(Replica::id);
        all.filter(|id| !self.is_paused(*id) && !hangs(*id) && self.world.member(*id).is_some())
            .collect()
    }

    pub fn client(&self, client: ClientId) -> &'a Client {
        &self.world.clients()[client.0 as usize - 1]
    }

    pub fn leads(&self, server: NodeId) -> bool {
        self.raft(server)
            .is_some_and(|raft| matches!(raft.role(), Role::Leader(_)))
    }

    pub fn has_started(&self, server: NodeId) -> bool {
        self.world.node(server).runs() > self.before.node(server).runs()
    }

    pub fn holds(&self, server: NodeId, entry: Position) -> bool {
        self.raft(server)
            .is_some_and(|raft| raft.log().term_at(entry.index) == Some(entry.term))
    }

    /// Tells whether a server's commit index passes this entry in the step.
    pub fn commits(&self, server: NodeId, index: Index) -> Option<bool> {
        Some(self.former(server)?.commit() < index && index <= self.raft(server)?.commit())
    }

    pub fn is_unchanged(&self, server: NodeId) -> Option<bool> {
        let state = |raft: &Raft| {
            let role = core::mem::discriminant(raft.role());
            (raft.term(), role, raft.log().last(), raft.commit())
        };
        Some(state(self.former(server)?) == state(self.raft(server)?))
    }

    /// Tells whether these servers are more than half of each group of voters that `judge` knows.
    pub fn is_majority(&self, judge: NodeId, servers: &[NodeId]) -> Option<bool> {
        let members = self.raft(judge)?.membership();
        let has_most = |voters: &Vec<NodeId>| {
            2 * voters.iter().filter(|id| servers.contains(id)).count() > voters.len()
        };
        Some(has_most(&members.voters) && (!members.is_joint() || has_most(&members.outgoing)))
    }

    pub fn is_blocked(&self, from: NodeId, to: NodeId) -> bool {
        super::faults::is_blocked(self.world, from, to)
    }

    pub fn are_linked(&self, one: NodeId, other: NodeId) -> bool {
        !self.is_blocked(one, other) && !self.is_blocked(other, one)
    }

    fn at(&self, place: Place) -> impl Iterator<Item = &'a SimEventKind> + use<'a> {
        let events = self.step.events.iter();
        events
            .filter(move |event| event.place == place)
            .map(|event| &event.kind)
    }

    pub fn replica_events(&self, server: NodeId) -> impl Iterator<Item = &'a Event> + use<'a> {
        self.at(Place::Node(server)).filter_map(replica_event)
    }

    pub fn raft_events(&self, server: NodeId) -> impl Iterator<Item = &'a RaftEvent> + use<'a> {
        self.replica_events(server).filter_map(raft_event)
    }

    pub fn client_events(&self, id: ClientId) -> impl Iterator<Item = &'a ClientEvent> + use<'a> {
        self.at(Place::Client(id)).filter_map(client_event)
    }

    /// Returns the messages that leave in the step.
    pub fn sent(&self) -> impl Iterator<Item = &'a InFlight> {
        let all = self.world.network().in_flight();
        all.filter(|sent| sent.sent_step == self.step.number)
    }

    pub fn is_sent_now(&self, message: &Message) -> Option<bool> {
        Some(self.past.message(message)?.sent_step == self.step.number)
    }

    pub fn can_arrive(&self, message: &Message) -> Option<bool> {
        let receiver = server(message.to)?;
        Some(self.replica(receiver).is_some() && !self.is_blocked(server(message.from)?, receiver))
    }

    /// Returns the message that is handled in the step.
    pub fn handled(&self) -> Option<&'a InFlight> {
        self.past
            .messages
            .get(self.past.arrivals.get(&self.step.number)?)
    }

    pub fn handled_append(&self) -> Option<&'a AppendRequest> {
        append(&self.handled()?.payload)
    }

    pub fn handled_term(&self) -> Option<Term> {
        Some(peer_message(&self.handled()?.payload)?.term())
    }

    pub fn sender(&self) -> Option<Address> {
        Some(self.handled()?.from)
    }

    /// Tells whether the client gets this reply in the step, `took` after it was given the request
    /// or has begun it.
    pub fn is_answered(&self, request: &Asked, reply: &str, took: Duration) -> bool {
        let since = Instant(self.world.now().0 - took.0);
        let was_given = self.past.actions.iter().any(|(time, action)| {
            *time == since && matches!(action, Action::Ask { .. } | Action::Send { .. })
        });
        let at_client = self.client_events(request.client).any(|event| {
            matches!(event, ClientEvent::Answered(answered)
                if is_command(&answered.operation.to_string(), request)
                    && (was_given || answered.invoked_at == since)
                    && flotilla_frame::explain::cache::told(answered).0 == reply)
        });
        let on_connection = self.step.traffic().any(|event| {
            matches!(&event.traffic, Traffic::Reply(real)
                if event.client == request.client
                    && was_given
                    && flotilla_frame::explain::cache::reply_text(real) == reply)
        });
        at_client || on_connection
    }

    /// Runs a copy on, and returns its state and past at `time`.
    pub fn run_until(&self, time: Instant) -> (World, Past) {
        let mut world = self.world.clone();
        let mut past = self.past.clone();
        while world.next_time().is_some_and(|next| next <= time) {
            let step = world.step().expect("it is due");
            past.observe(&world, &step);
        }
        (world, past)
    }
}
