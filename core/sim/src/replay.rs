//! A world that repeats what a real cluster did, until an action lets the simulation take over.
//!
//! The servers are real replicas, and get the recorded inputs at the recorded times. Their effects
//! go to simulated disks and into the simulated network, so all that shows a simulation shows a
//! recording too. But no timer, disk or message has any effect of its own: only the next record
//! moves a server.
//!
//! `file.rs` reads the recording, `clients.rs` shows requests as operations of clients, and
//! `take_over.rs` continues as a simulation. `rerun.rs` plays a part of it in a new cluster.
//! `observed.rs` plays a recording that the replicas can't repeat.

mod clients;
mod file;
mod observed;
mod rerun;
mod take_over;

pub use file::{OpenError, Recording};
pub use rerun::{Rerun, RerunResult};

use crate::network::{Address, MessageId, Payload};
use crate::node::Status;
use crate::scenario::Scenario;
use crate::world::step::{Cause, LossReason, Place, SimEventKind};
use crate::world::{Due, World};
use clients::OpenRequests;
use flotilla_replica::recording::{
    Begin, BeginError, Note, Record, RecordedScripts, ScriptRun, Step, Timed, digest, message_key,
};
use flotilla_replica::{DiskQueue, Effects, Input, Response, Write};
use flotilla_storage::Identity;
use flotilla_types::{Duration, Instant, NodeId};
use std::sync::Arc;

/// How long a message that never arrived is shown.
const LOST_AFTER: Duration = Duration::millis(1);

/// A longer sync is reported as slow, as in the log of a real server.
const SLOW_SYNC: Duration = Duration::millis(100);

/// The most records of notes that one search reads. It bounds the work of a step.
const MAX_NOTES_SEARCHED: usize = 2_000;

/// Where a world is in its recording.
#[derive(Clone, Debug)]
pub(crate) struct Playback {
    recording: Arc<Recording>,
    /// The number of the next record, and that record if it is known.
    place: usize,
    next: Option<Arc<Timed>>,
    /// Counts the replayed records, including the next one once its inputs are sent.
    begun: usize,
    state: State,
    /// Why the replay has stopped before time 0.
    early_difference: Option<(NodeId, SimEventKind)>,
    scripts: RecordedScripts,
    requests: OpenRequests,
    /// By server: when it issued its latest write to the log.
    log_writes: Vec<Instant>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// The next step shows the servers as they are at time 0.
    Beginning,
    Replaying,
    /// The replay has stopped at the end, or at a difference.
    Stopped,
    SimulatedSince(Instant),
}

impl Playback {
    /// Lists a server's notes (its record of commands and long steps), from the next record back to
    /// `since`.
    fn notes_since(&self, server: NodeId, since: Instant) -> impl Iterator<Item = Note<'static>> {
        let all_notes = &self.recording.notes;
        // Binary search for the number of notes that the replay has passed.
        let mut passed = 0;
        let mut end = all_notes.len();
        while passed < end {
            let middle = passed.midpoint(end);
            if all_notes
                .get(middle)
                .is_some_and(|notes| notes.place <= self.place)
            {
                passed = middle + 1;
            } else {
                end = middle;
            }
        }
        (0..passed)
            .rev()
            .take(MAX_NOTES_SEARCHED)
            .filter_map(|at| all_notes.get(at))
            .take_while(move |notes| notes.time >= since)
            .filter(move |notes| notes.node == server)
            .flat_map(|notes| Note::decode_all(&notes.encoded))
    }
}

impl World {
    /// Creates the cluster at time 0 of a recording. `scenario` is [`Recording::scenario`], maybe
    /// with actions, and with other settings for the time after the first one.
    #[must_use]
    pub fn recorded(scenario: Arc<Scenario>, recording: Arc<Recording>) -> World {
        let mut world = World::new(scenario);
        world.queue.clear();
        world
            .nodes
            .iter_mut()
            .for_each(|node| node.is_unrecorded = true);
        world.playback = Some(Box::new(Playback {
            next: recording.get(0),
            scripts: recording.known_scripts(),
            recording,
            place: 0,
            begun: 0,
            state: State::Replaying,
            early_difference: None,
            requests: OpenRequests::default(),
            log_writes: vec![Instant::ZERO; world.nodes.len()],
        }));

        // Replay the records of time 0 silently. Only a difference from the recording is kept.
        let network = world.network.clone();
        while world.next_record() == Some(Instant::ZERO) {
            world.repeat_record();
            let last = world
                .events
                .pop()
                .filter(|last| matches!(last.kind, SimEventKind::ReplayDiffers { .. }));
            if let Some(crate::SimEvent {
                place: Place::Node(node),
                kind,
            }) = last
            {
                world.playback().early_difference = Some((node, kind));
            }
            world.events.clear();
            world.queue.clear();
            world.network = network.clone();
        }

        for node in &mut world.nodes {
            node.last_start = None;
            node.recovery = Vec::new();
        }
        world.playback().state = State::Beginning;
        world
    }

    #[must_use]
    pub fn recording(&self) -> Option<&Arc<Recording>> {
        self.playback.as_ref().map(|playback| &playback.recording)
    }

    /// Returns the encoded notes with this number, from 0, if the replay has passed them. It passes
    /// those of a command no later than it shows its request.
    #[must_use]
    pub fn recorded_notes(&self, number: usize) -> Option<(Instant, NodeId, &[u8])> {
        let playback = self.playback.as_ref()?;
        let notes = playback.recording.notes.get(number)?;
        if notes.place >= playback.begun {
            return None;
        }
        Some((notes.time, notes.node, &notes.encoded))
    }

    /// Returns a script run that the replay has passed, by its [`ScriptRun::key`].
    #[must_use]
    pub fn recorded_script(&self, key: u64) -> Option<Arc<ScriptRun>> {
        self.playback.as_ref()?.scripts.get(key).cloned()
    }

    /// Returns when the simulation has taken over from a recording.
    #[must_use]
    pub(crate) fn simulated_since(&self) -> Option<Instant> {
        match self.playback.as_ref()?.state {
            State::SimulatedSince(time) => Some(time),
            State::Beginning | State::Replaying | State::Stopped => None,
        }
    }

    /// Tells whether a recording decides what happens.
    #[must_use]
    pub fn is_replay(&self) -> bool {
        self.playback.is_some() && self.simulated_since().is_none()
    }

    /// Switches to a longer version of the same recording.
    pub(crate) fn set_recording(&mut self, recording: Option<&Arc<Recording>>) {
        if let (Some(playback), Some(recording)) = (&mut self.playback, recording) {
            playback.recording = Arc::clone(recording);
            playback.next = playback
                .next
                .take()
                .or_else(|| recording.get(playback.place));
        }
    }

    fn playback(&mut self) -> &mut Playback {
        self.playback
            .as_mut()
            .expect("only a recorded world repeats records")
    }

    /// Returns the time of the next record. It is `None` after the replay, and while a live
    /// recording waits for more. Then nothing else may happen either.
    pub(crate) fn next_record(&self) -> Option<Instant> {
        let playback = self.playback.as_ref()?;
        match playback.state {
            State::Beginning => Some(Instant::ZERO),
            State::Replaying => playback.next.as_ref().map(|next| next.time),
            State::Stopped | State::SimulatedSince(_) => None,
        }
    }

    pub(crate) fn repeat_record(&mut self) -> Option<Cause> {
        if self.playback().state == State::Beginning {
            return Some(self.show_beginning());
        }
        let timed = self.playback().next.clone()?;
        let id = timed.node;
        self.playback().begun = self.playback().place + 1;
        // Inputs without a recorded sender are first sent in a step of their own. The record stays
        // next, and is replayed by the following call.
        if let Record::Step(step) = &timed.record
            && self.steps() > 0
            && let Some(from) = self.send_unrecorded(id, step)
        {
            return Some(Cause::Recorded(from.into()));
        }

        let playback = self.playback();
        let number = playback.place;
        playback.place += 1;
        playback.next = playback.recording.get(playback.place);
        let evidence = self.evidence().cloned();
        match &timed.record {
            Record::Step(step) => {
                return Some(match &evidence {
                    Some(evidence) => self.observe_step(number, &timed, step, evidence),
                    None => self.repeat_step(&timed, step),
                });
            }
            Record::Begin(begin) => match &evidence {
                Some(evidence) => self.begin_observed(id, begin, evidence),
                None => self.begin_run(&timed, begin),
            },
            Record::Killed => {
                self.give_up_requests(Some(id));
                match self.node(id).status {
                    Status::Up(_) => self.kill(id),
                    Status::Observed => self.end_observed(id),
                    Status::Down | Status::Failed(_) => {}
                }
            }
            Record::Missing => {
                let node = self.node_mut(id);
                node.status = Status::Down;
                node.is_unrecorded = true;
                self.record(Place::Node(id), SimEventKind::NotRecorded);
            }
            Record::Paused if self.node(id).state().is_some() => self.pause(id),
            Record::Resumed if self.node(id).input_queue.is_paused() => self.resume(id),
            Record::Paused | Record::Resumed | Record::Notes { .. } => {}
            Record::End => {
                self.playback().state = State::Stopped;
                self.record(Place::World, SimEventKind::RecordingEnds);
            }
        }
        Some(Cause::Recorded(Place::Node(id)))
    }

    fn show_beginning(&mut self) -> Cause {
        let running = self.nodes.iter().filter(|node| node.state().is_some());
        for id in Vec::from_iter(running.map(|node| node.id)) {
            self.record(Place::Node(id), SimEventKind::RecordingBegins);
        }
        self.playback().state = State::Replaying;
        if let Some((id, difference)) = self.playback().early_difference.take() {
            self.playback().state = State::Stopped;
            self.record(Place::Node(id), difference);
        }
        Cause::Recorded(Place::World)
    }

    /// Starts a recorded server from its files or its checkpoint.
    fn begin_run(&mut self, timed: &Timed, begin: &Begin) {
        let id = timed.node;
        let now = self.now();
        self.playback().scripts.add(&begin.step.scripts);
        let scripts = self.playback().scripts.clone();
        let node = self.node_mut(id);
        node.device.drop_writes();
        node.device.disk_mut().load(&begin.files);
        node.clock.align(now, begin.step.at);
        node.input_queue.stop();
        node.status = Status::Down;
        node.is_unrecorded = false;
        node.powered = true;
        node.runs += 1;

        let mut effects = Effects::default();
        let started = match begin.replica(node.device.disk(), &scripts, &mut effects) {
            Ok(replica) if begin.checkpoint.is_some() => {
                // The files already contain the pending write, so an empty one stands in for it.
                if let Some(write) = replica.log_write() {
                    node.device.submit(Write {
                        id: write,
                        ops: Vec::new(),
                    });
                }
                node.status = Status::Up(Arc::new(replica));
                node.note_change();
                node.alerts.mark_stale();
                self.playback().log_writes[id.0 as usize - 1] = now;
                return self.record(Place::Node(id), SimEventKind::RecordingBegins);
            }
            Ok(replica) if digest(&effects) == begin.step.digest => Ok(replica),
            Err(BeginError::Start(_)) | Ok(_) => {
                return self.stop_at_difference(id, "its start".into());
            }
            Err(_) => return self.stop_at_difference(id, "its checkpoint and settings".into()),
        };

        let identity = Identity {
            cluster: begin.cluster,
            node: id,
            incarnation: begin.incarnation,
        };
        self.finish_start(identity, started, &effects);
        self.show_effects(timed, &begin.step, effects);
    }

    fn stop_at_difference(&mut self, id: NodeId, input: String) {
        let playback = self.playback();
        playback.state = State::Stopped;
        let release = playback.recording.release_of(id).into();
        self.record(
            Place::Node(id),
            SimEventKind::ReplayDiffers { input, release },
        );
    }

    /// Finds the message in flight that carries a recorded input.
    fn message_carrying(&self, to: NodeId, input: &Input) -> Option<MessageId> {
        let mut arriving = self
            .network
            .in_flight()
            .filter(|message| message.to == Address::Node(to) && !message.will_be_lost);
        let found = arriving.find(|message| match (&message.payload, input) {
            (Payload::Peer(sent), Input::Message(got)) => {
                sent.from == got.from && message_key(sent) == message_key(got)
            }
            (Payload::Request(sent), Input::Request(got)) => {
                (sent.client, sent.id) == (got.client, got.id)
            }
            (Payload::Advice(sent), Input::Model(got)) => sent.id == got.id,
            _ => false,
        });
        found.map(|message| message.id)
    }

    /// Sends the inputs of a step that no recorded step has sent, such as requests. Returns the
    /// first sender.
    fn send_unrecorded(&mut self, id: NodeId, step: &Step) -> Option<Address> {
        let mut first = None;
        let servers = 1..=self.nodes.len() as u32;
        for input in &step.inputs {
            let (from, payload) = match input {
                _ if self.message_carrying(id, input).is_some() => continue,
                Input::Message(envelope) if servers.contains(&envelope.from.0) => (
                    Address::Node(envelope.from),
                    Payload::Peer(envelope.clone()),
                ),
                Input::Request(request) if servers.contains(&request.client.0) => {
                    self.show_request(request);
                    (
                        Address::Client(request.client),
                        Payload::Request(request.clone()),
                    )
                }
                Input::Model(response) => (Address::Model, Payload::Advice(response.clone())),
                _ => continue,
            };
            self.send_recorded(from, Address::Node(id), payload, Some(0));
            first = first.or(Some(from));
        }
        first
    }

    fn repeat_step(&mut self, timed: &Timed, step: &Step) -> Cause {
        let id = timed.node;
        let now = self.now();

        let mut cause = None;
        for input in &step.inputs {
            let input_cause = self.show_input(id, input);
            cause = cause.or(input_cause);
        }

        self.playback().scripts.add(&step.scripts);
        let scripts = self.playback().scripts.clone();
        let node = self.node_mut(id);
        node.clock.align(now, step.at);

        let mut effects = Effects::default();
        if let Status::Up(replica) = &mut node.status {
            if step.repeat(Arc::make_mut(replica), &scripts, &mut effects) {
                node.alerts.mark_stale();
                node.note_change();
                self.show_effects(timed, step, effects);
                self.show_stop(id);
            } else {
                node.note_change();
                self.stop_at_difference(id, step.inputs_in_words());
            }
        }
        cause.unwrap_or(Cause::Recorded(Place::Node(id)))
    }

    /// Records the events for one recorded input, and returns it as the cause of a step.
    fn show_input(&mut self, id: NodeId, input: &Input) -> Option<Cause> {
        match input {
            Input::Deadline => Some(Cause::Deadline(id)),
            Input::Durable(write) => {
                self.node_mut(id).device.complete(*write);
                self.record(
                    Place::Node(id),
                    SimEventKind::WriteDurable { write: *write },
                );
                let issued = self.playback().log_writes[id.0 as usize - 1];
                let took = self.now().since(issued);
                // During a long step, a server does not hear from its disk. So don't blame the disk
                // if such a step took most of the time.
                let is_cause =
                    |note| matches!(note, Note::LongStep { took: step } if step.0 > took.0 / 2);
                if write.queue == DiskQueue::Log
                    && took > SLOW_SYNC
                    && !self.playback().notes_since(id, issued).any(is_cause)
                {
                    self.record(Place::Node(id), SimEventKind::SyncWasSlow { took });
                }
                Some(Cause::Disk(id, write.queue))
            }
            _ => {
                let message = self.message_carrying(id, input)?;
                let message = self.network.remove(message)?;
                self.record_delivery(&message);
                Some(Cause::Arrival(message.id))
            }
        }
    }

    fn show_effects(&mut self, timed: &Timed, step: &Step, mut effects: Effects) {
        let id = timed.node;
        let now = self.now();
        effects.merge_acknowledgements();
        for event in effects.events {
            self.count_event(id, &event);
            self.record(Place::Node(id), SimEventKind::Replica(event));
        }
        for write in effects.writes {
            if write.id.queue == DiskQueue::Log {
                self.playback().log_writes[id.0 as usize - 1] = now;
            }
            self.issue(id, write);
        }

        // Nothing of the time before 0 is shown.
        if self.steps() == 0 {
            return;
        }

        let from = Address::Node(id);
        let servers = 1..=self.nodes.len() as u32;
        let mut envelopes = Vec::from_iter(
            effects
                .messages
                .into_iter()
                .map(|envelope| self.with_piece(id, envelope)),
        );
        envelopes.extend(
            effects
                .reads
                .into_iter()
                .map(|read| read.complete(self.node(id).device.disk()).ok()),
        );
        for ((envelope, delay), (to, _)) in envelopes.into_iter().zip(&timed.delays).zip(&step.sent)
        {
            if let Some(envelope) = envelope
                && servers.contains(&to.0)
            {
                self.send_recorded(from, Address::Node(*to), Payload::Peer(envelope), *delay);
            }
        }

        self.send_answers(id, effects.answers);
        for question in effects.questions {
            self.send_recorded(from, Address::Model, Payload::Question(question), Some(0));
        }
    }

    fn send_answers(&mut self, id: NodeId, answers: Vec<Response>) {
        let servers = 1..=self.nodes.len() as u32;
        for response in answers {
            if servers.contains(&response.client.0) {
                let to = Address::Client(response.client);
                self.send_recorded(Address::Node(id), to, Payload::Response(response), Some(0));
            }
        }
    }

    /// Updates the status of a server that has stopped itself.
    fn show_stop(&mut self, id: NodeId) {
        let node = self.node_mut(id);
        let Some(replica) = node.replica() else {
            return;
        };
        if let Some(error) = replica.failure().cloned() {
            node.status = Status::Failed(error.clone().into());
            self.record(Place::Node(id), SimEventKind::Stopped { error });
        } else if replica.has_shut_down() || replica.superseded().is_some() {
            node.status = Status::Down;
        }
    }

    /// Puts a recorded message in flight. `delay` is in microseconds, and `None` if it never
    /// arrived. Its arrival is scheduled unless a recorded step receives it.
    fn send_recorded(&mut self, from: Address, to: Address, payload: Payload, delay: Option<u64>) {
        let kind = payload.kind();
        let sent = (self.now(), self.steps());
        let at = self.now() + delay.map_or(LOST_AFTER, |delay| Duration(delay.max(1)));
        let message =
            self.network
                .send_with_arrival((from, to), payload, sent, at, delay.is_none());
        if delay.is_none() || !matches!(to, Address::Node(_)) {
            self.schedule(at, Due::Arrival(message));
        }
        self.record(from.into(), SimEventKind::Sent { message, kind, to });
    }

    /// Ends the flight of a message that no recorded step receives: one to a server is lost, and
    /// any other is delivered.
    pub(crate) fn end_recorded(&mut self, id: MessageId) {
        let Some(message) = self.network.remove(id) else {
            return;
        };
        let Address::Node(to) = message.to else {
            self.record_delivery(&message);
            if let Payload::Response(response) = message.payload {
                self.show_response(response);
            }
            return;
        };
        let why = match self.node(to) {
            node if node.is_unrecorded => LossReason::NotRecorded,
            node if node.replica().is_none() => LossReason::ReceiverDown,
            _ => LossReason::Network,
        };
        self.record_loss(&message, why);
    }
}
