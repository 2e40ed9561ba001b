//! The loop around the replica: it passes on everything that happens, and carries out the effects.
//!
//! Sockets and the disk have tasks and threads of their own. They send [`Event`]s; only this loop
//! touches the core. Everything that waits becomes one step of the replica.

use crate::calls::{Answers, Asked, Calls};
use crate::disk::DiskThreads;
use crate::info;
use crate::log;
use crate::peer::{Connection, Frame, Link, Traffic};
use crate::resp::Reply;
use crate::timed::{Clock, TimedReplica};
use flotilla_raft::{AppendOutcome, Message};
use flotilla_replica::{
    DiskQueue, Effects, Envelope, Input, OperatorCommand, Outcome, ReadError, Request, Response,
    WriteId,
};
use flotilla_storage::DiskError;
use flotilla_types::{Duration, Incarnation, Instant, NodeId};
use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use std::time;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::yield_now;
use tokio::time::{Instant as TimerInstant, sleep, sleep_until};

/// Where the tasks of this server send their events. Messages between servers and reports of the
/// disk never wait behind the requests of clients.
#[derive(Clone, Debug)]
pub struct Inbox {
    urgent: UnboundedSender<Event>,
    requests: UnboundedSender<Event>,
}

pub struct Events {
    urgent: UnboundedReceiver<Event>,
    requests: UnboundedReceiver<Event>,
}

#[must_use]
pub fn inbox() -> (Inbox, Events) {
    let (urgent, urgent_events) = unbounded_channel();
    let (requests, request_events) = unbounded_channel();
    let events = Events {
        urgent: urgent_events,
        requests: request_events,
    };
    (Inbox { urgent, requests }, events)
}

impl Inbox {
    /// Returns false if the server has stopped.
    pub fn send(&self, event: Event) -> bool {
        let queue = match event {
            Event::Asked { .. } | Event::Info { .. } | Event::Request { .. } => &self.requests,
            _ => &self.urgent,
        };
        queue.send(event).is_ok()
    }

    /// Waits until the server has stopped.
    pub async fn closed(&self) {
        self.urgent.closed().await;
    }
}

impl Events {
    #[cfg(test)]
    pub fn try_next(&mut self) -> Option<Event> {
        let urgent = self.urgent.try_recv().ok();
        urgent.or_else(|| self.requests.try_recv().ok())
    }

    /// Waits for an event, and returns it with all others that are there, up to a limit.
    async fn next(&mut self) -> Vec<Event> {
        let first = tokio::select! {
            biased;
            event = self.urgent.recv() => event,
            event = self.requests.recv() => event,
        };
        let mut all: Vec<Event> = first.into_iter().collect();
        all.extend(std::iter::from_fn(|| self.urgent.try_recv().ok()));
        all.extend(std::iter::from_fn(|| self.requests.try_recv().ok()).take(MAX_REQUESTS));
        all
    }
}

#[derive(Debug)]
pub enum Event {
    /// A Redis client asks the cluster.
    Asked {
        asked: Asked,
        answers: UnboundedSender<Answer>,
    },
    /// A Redis client asks about this server.
    Info {
        slot: u64,
        answers: UnboundedSender<Answer>,
    },
    Written {
        write: WriteId,
        result: Result<(), DiskError>,
        took: Duration,
    },
    /// This server has connected to another one.
    Connected {
        to: NodeId,
        traffic: Traffic,
        link: Link,
    },
    /// The answer to a request that this server has passed on.
    Response {
        from: NodeId,
        response: Response,
    },
    Disconnected {
        to: NodeId,
        traffic: Traffic,
    },
    /// Another server has connected to this one, to pass on requests.
    Accepted {
        from: NodeId,
        connection: Connection,
        link: Link,
    },
    Message(Envelope),
    /// A message to another server has the entries, or the bytes of the snapshot, that it lacked.
    Complete(Envelope),
    ReadFailed(ReadError),
    /// A request that another server has passed on.
    Request(Request),
    Closed {
        connection: Connection,
    },
    ShutDown,
}

/// For a connection of a Redis client.
#[derive(Debug)]
pub enum Answer {
    Cluster(Answers),
    Info(u64, Reply),
}

/// Why the loop ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    ShutDown,
    /// The cluster continues without this incarnation.
    Superseded(Incarnation),
    Failed(String),
}

/// How many requests to take into one step.
const MAX_REQUESTS: usize = 1_024;
/// How long a server that has shut down waits for the other ones to answer its clients.
const LAST_CALLS: Duration = Duration::secs(1);
/// Enough for the connections to write what they have.
const LAST_REPLIES: time::Duration = time::Duration::from_millis(10);

pub struct Host {
    node: NodeId,
    core: TimedReplica,
    clock: Clock,
    disk: DiskThreads,
    /// For the next step of the replica.
    inputs: Vec<Input>,
    /// Of a leader's snapshot. The replica gets each once it has stored the one before.
    pieces: VecDeque<Envelope>,
    calls: Calls<UnboundedSender<Answer>>,
    /// The connections to other servers.
    peers: BTreeMap<(NodeId, Traffic), Link>,
    /// The newest connection over which another server passes on requests. Their answers go back
    /// there. A server that restarts numbers its requests anew, and ignores answers to others.
    askers: BTreeMap<NodeId, (Connection, Link)>,
    /// The last leader that the replica has followed, or itself.
    leader: Option<NodeId>,
    /// Once the replica has shut down: when this server ends at the latest.
    ends_by: Option<Instant>,
}

impl Host {
    #[must_use]
    pub fn new(
        core: TimedReplica,
        clock: Clock,
        disk: DiskThreads,
        calls: Calls<UnboundedSender<Answer>>,
    ) -> Host {
        Host {
            node: core.replica().id(),
            core,
            clock,
            disk,
            inputs: Vec::new(),
            pieces: VecDeque::new(),
            calls,
            peers: BTreeMap::new(),
            askers: BTreeMap::new(),
            leader: None,
            ends_by: None,
        }
    }

    /// Runs until the server is shut down or cannot continue. Returns the disk with all writes.
    pub async fn run(mut self, mut events: Events) -> (End, DiskThreads) {
        let mut timer = pin!(sleep_until(TimerInstant::now()));
        loop {
            self.carry_out();
            if let Some(end) = self.end() {
                self.core.flush_recording();
                sleep(LAST_REPLIES).await;
                return (end, self.disk);
            }
            // The timer may fire early, so it moves only if it would fire late.
            let due = TimerInstant::from_std(self.clock.time_of(self.deadline()));
            if timer.is_elapsed() || due < timer.deadline() {
                timer.as_mut().reset(due);
            }
            tokio::select! {
                biased;
                events = events.next() => events.into_iter().for_each(|event| self.on_event(event)),
                () = &mut timer => {}
            }
            self.on_time();
            // Lets the sockets deliver more, so that one write to the disk serves many requests.
            yield_now().await;
        }
    }

    fn deadline(&self) -> Instant {
        let replica = self.core.replica().deadline();
        let due = replica.into_iter().chain(self.calls.deadline()).min();
        due.unwrap_or(self.core.now() + Duration::secs(1))
    }

    fn on_time(&mut self) {
        let now = self.core.now();
        if self.core.replica().deadline().is_some_and(|due| due <= now) {
            self.inputs.push(Input::Deadline);
        }
        if self.calls.deadline().is_some_and(|due| due <= now) {
            self.calls.on_deadline(now);
        }
    }

    fn end(&mut self) -> Option<End> {
        let replica = self.core.replica();
        if let Some(by) = replica.superseded() {
            return Some(End::Superseded(by));
        }
        if let Some(failure) = replica.failure() {
            return Some(End::Failed(failure.to_string()));
        }
        if self.disk.have_ended() {
            return Some(End::Failed("a thread for the disk has ended".into()));
        }
        if !replica.has_shut_down() {
            return None;
        }
        let now = self.core.now();
        let ends_by = *self.ends_by.get_or_insert(now + LAST_CALLS);
        (self.calls.are_idle() || now >= ends_by).then_some(End::ShutDown)
    }

    fn on_event(&mut self, event: Event) {
        match event {
            Event::Asked { asked, answers } => {
                // After the replica has shut down, the connection is about to close.
                if self.ends_by.is_none() {
                    self.calls.ask(self.core.now(), asked, answers);
                }
            }
            Event::Info { slot, answers } => {
                let reply = info::reply(self.core.replica(), &self.core.stats);
                // Its client may have left.
                let _ = answers.send(Answer::Info(slot, reply));
            }
            Event::Written {
                write,
                result,
                took,
            } => {
                if write.queue == DiskQueue::Log {
                    self.core.stats.log_writes.add(took);
                }
                self.inputs.push(match result {
                    Ok(()) => Input::Durable(write),
                    Err(error) => Input::WriteFailed { write, error },
                });
            }
            Event::Connected { to, traffic, link } => {
                self.peers.insert((to, traffic), link);
            }
            Event::Response { from, response } => {
                self.calls.on_response(self.core.now(), from, response);
            }
            Event::Disconnected { to, traffic } => {
                self.peers.remove(&(to, traffic));
                if traffic == Traffic::Requests {
                    self.calls.on_disconnected(self.core.now(), to);
                }
            }
            Event::Accepted {
                from,
                connection,
                link,
            } => {
                self.askers.insert(from, (connection, link));
            }
            Event::Message(envelope) => match &envelope.message {
                Message::SnapshotRequest(piece) if !piece.data.is_empty() => {
                    self.pieces.push_back(envelope);
                }
                _ => self.inputs.push(Input::Message(envelope)),
            },
            Event::Complete(envelope) => self.send(envelope),
            Event::ReadFailed(failed) => self.inputs.push(Input::ReadFailed(failed)),
            Event::Request(request) => self.inputs.push(Input::Request(request)),
            Event::Closed { connection } => {
                self.askers.retain(|_, (known, _)| *known != connection);
            }
            Event::ShutDown => self.inputs.push(Input::Operator(OperatorCommand::ShutDown)),
        }
    }

    /// Tells the clients' side about a new leader. The former one may be paused or cut off, so it
    /// may never say that it lost its leadership.
    fn note_leader(&mut self) {
        let leader = self.core.replica().raft().leader();
        if leader != self.leader
            && let Some(leader) = leader
        {
            self.leader = Some(leader);
            self.calls.on_leader(self.core.now(), leader);
        }
    }

    /// Lets the replica handle its inputs, and carries out the effects until there are none.
    fn carry_out(&mut self) {
        loop {
            self.calls.send(self.core.now());
            for (to, request) in self.calls.take_requests() {
                self.pass_on(to, request);
            }
            if !self.core.replica().stores_snapshot() {
                self.inputs
                    .extend(self.pieces.pop_front().map(Input::Message));
            }
            if !self.inputs.is_empty() {
                self.core.step(std::mem::take(&mut self.inputs));
                self.note_leader();
            } else if self.core.effects == Effects::default() {
                break;
            }
            let mut effects = std::mem::take(&mut self.core.effects);
            for write in effects.writes.drain(..) {
                self.disk.write(write);
            }
            let mut messages = effects.messages.drain(..).peekable();
            while let Some(envelope) = messages.next() {
                if messages
                    .peek()
                    .is_some_and(|next| says_more(next, &envelope))
                {
                    continue;
                }
                self.core.stats.messages += 1;
                match &envelope.message {
                    Message::SnapshotRequest(piece) if piece.to_read > 0 => {
                        self.disk.read(envelope);
                    }
                    _ => self.send(envelope),
                }
            }
            drop(messages);
            for read in effects.reads.drain(..) {
                self.core.stats.messages += 1;
                self.disk.read_entries(read);
            }
            for response in effects.answers.drain(..) {
                self.deliver(response);
            }
            for event in effects.events.drain(..) {
                log::event(&event);
            }
            // Settings with a model service are refused.
            effects.questions.clear();
            if !effects.discarded.is_empty() {
                // This may take as long as a thousand steps.
                let discarded = std::mem::take(&mut effects.discarded);
                std::thread::spawn(move || drop(discarded));
            }
            // Keeps the buffers.
            self.core.effects = effects;
        }
        for (answers, answer) in self.calls.take_answers() {
            // Its client may have left.
            let _ = answers.send(Answer::Cluster(answer));
        }
        let askers = self.askers.values_mut().map(|(_, link)| link);
        self.peers.values_mut().chain(askers).for_each(Link::flush);
        self.core.flush_recording();
    }

    fn send(&mut self, envelope: Envelope) {
        if let Some(link) = self.peers.get_mut(&(envelope.to, Traffic::Messages)) {
            // If it gets lost, the core sends it again.
            let _ = link.send(&Frame::Message(envelope));
        }
    }

    /// Sends a request of this server's clients.
    fn pass_on(&mut self, to: NodeId, request: Request) {
        if to == self.node && !self.core.replica().has_shut_down() {
            return self.inputs.push(Input::Request(request));
        }
        let (client, id) = (request.client, request.id);
        let link = self.peers.get_mut(&(to, Traffic::Requests));
        if !link.is_some_and(|link| link.send(&Frame::Request(request))) {
            let outcome = Outcome::NotLeader { leader: None };
            let response = Response {
                client,
                id,
                outcome,
            };
            self.calls.on_response(self.core.now(), to, response);
        }
    }

    /// Delivers an answer of this server's replica. Clients are named after their servers.
    fn deliver(&mut self, response: Response) {
        let asker = NodeId(response.client.0);
        if asker == self.node {
            self.calls.on_response(self.core.now(), self.node, response);
        } else if let Some((_, link)) = self.askers.get_mut(&asker) {
            // If it gets lost, the client asks again.
            let _ = link.send(&Frame::Response(response));
        }
    }
}

/// Whether the later message is an acknowledgement that includes the earlier one: one write to the disk
/// often stores the entries of several appends.
fn says_more(later: &Envelope, earlier: &Envelope) -> bool {
    let accepted = |envelope: &Envelope| match &envelope.message {
        Message::AppendResponse(response) => match response.outcome {
            AppendOutcome::Accepted { matched } => Some((response.term, response.round, matched)),
            AppendOutcome::Rejected(_) => None,
        },
        _ => None,
    };
    let (Some(later_one), Some(earlier_one)) = (accepted(later), accepted(earlier)) else {
        return false;
    };
    let (term, round, matched) = earlier_one;
    let same = later.to == earlier.to && later_one.0 == term;
    same && later_one.1 >= round && later_one.2 >= matched
}
