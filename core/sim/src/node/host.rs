//! The host of a simulated server: it gives the replica its inputs, and carries out the effects.

use super::Status;
use super::input_queue::{QueuedInput, WaitingInput};
use super::long_step::{is_noticeable, time_for_work};
use crate::network::{Address, Payload};
use crate::scenario::Keep;
use crate::world::step::{Cause, LossReason, Place, SimEventKind};
use crate::world::{Due, World};
use bytes::Bytes;
use flotilla_raft::{Message, SnapshotRequest};
use flotilla_replica::{Effects, Envelope, Event, Input, Repeatable};
use flotilla_storage::{Disk, read_snapshot_piece};
use flotilla_types::{Duration, Incarnation, NodeId};
use std::sync::Arc;

impl World {
    /// Lets a server handle its oldest queued input, or all of them with `network.gather`. If none
    /// is queued, its timer fires.
    pub(crate) fn wake(&mut self, id: NodeId) -> Cause {
        let now = self.now();
        let Some(QueuedInput { input, since }) = self.node_mut(id).input_queue.pop(now) else {
            self.step_replica(id, Input::Deadline);
            return Cause::Deadline(id);
        };
        self.receive(id, input);
        if self.node(id).input_queue.gathers() {
            while let Some(next) = self.node_mut(id).input_queue.pop(now) {
                self.receive(id, next.input);
            }
            let node = self.node_mut(id);
            if node.deadline().is_some_and(|due| due <= node.clock.at(now)) {
                node.inputs.push(Input::Deadline);
            }
        }
        self.handle_inputs(id);
        Cause::QueuedInput { node: id, since }
    }

    fn receive(&mut self, id: NodeId, input: WaitingInput) {
        match input {
            WaitingInput::Message(message) => self.deliver(*message),
            WaitingInput::Input(input) => self.node_mut(id).inputs.push(*input),
        }
    }

    /// Gives an input to a running server, or queues it if the server is paused or slow.
    pub(crate) fn input(&mut self, id: NodeId, input: Input) {
        if self.node(id).replica().is_none() {
            return;
        }
        if self.node(id).input_queue.is_idle(self.now()) {
            self.step_replica(id, input)
        } else {
            self.queue_input(id, WaitingInput::Input(Box::new(input)))
        }
    }

    pub(crate) fn queue_input(&mut self, id: NodeId, input: WaitingInput) {
        let now = self.now();
        let since = self.steps();
        let message = match &input {
            WaitingInput::Message(message) => Some(message.id),
            WaitingInput::Input(_) => None,
        };
        let input_queue = &mut self.node_mut(id).input_queue;
        let ahead = input_queue.waiting() as u64;
        input_queue.push(now, QueuedInput { input, since });
        self.record(
            Place::Node(id),
            SimEventKind::InputQueued { message, ahead },
        );
    }

    fn step_replica(&mut self, id: NodeId, input: Input) {
        self.node_mut(id).inputs.push(input);
        self.handle_inputs(id);
    }

    /// Steps the replica until it has taken all inputs that it can take now.
    pub(crate) fn handle_inputs(&mut self, id: NodeId) {
        while let Some(replica) = self.node(id).replica()
            && !self.node(id).inputs.is_empty(replica)
            && !self.node(id).input_queue.is_in_long_step()
        {
            self.step_once(id);
        }
    }

    /// Runs one step of the replica, carries out its effects, and stops the server if it has ended.
    fn step_once(&mut self, id: NodeId) {
        let time = self.now();
        let are_timers_held = self.are_timers_held();
        let node = self.node_mut(id);
        let now = node.clock.at(time);
        let calendar = node.setup.calendar(time);
        if are_timers_held {
            node.hold_timer(now);
        }
        let Status::Up(replica) = &mut node.status else {
            return;
        };

        node.alerts.mark_stale();
        let mut effects = Effects::default();
        let replica = Arc::make_mut(replica);
        let inputs = node.inputs.take(replica, now, calendar);
        replica.step_all(now, inputs, &mut effects);
        let span = time_for_work(replica);
        let is_long = is_noticeable(span, replica);
        if !is_long {
            node.relay.end_step(now, replica);
            if span > Duration::ZERO {
                node.input_queue.keep_busy(time, span);
            }
        }
        if node.input_queue.gathers() {
            effects.merge_acknowledgements();
        }

        let failure = replica.failure().cloned();
        let ended = replica.has_shut_down();
        let superseded = replica.superseded();
        node.note_change();
        node.follow_ordered_timeout(now, &effects.events);
        if is_long && !ended && superseded.is_none() && failure.is_none() {
            self.record_events(id, std::mem::take(&mut effects.events));
            return self.begin_long_step(id, span, effects);
        }
        self.carry_out_effects(id, effects);

        if ended {
            // An orderly shutdown has stored everything, so the crash loses nothing.
            let node = self.node_mut(id);
            node.status = Status::Down;
            node.powered = false;
            node.device.crash(&Keep::Nothing);
            self.drop_queued_inputs(id);
        }
        if let Some(by) = superseded {
            self.restart_superseded(id, by);
        }
        if let Some(error) = failure {
            self.node_mut(id).status = Status::Failed(error.clone().into());
            self.record(Place::Node(id), SimEventKind::Stopped { error });
            self.drop_queued_inputs(id);
        }
    }

    /// Restarts a server whose incarnation was superseded, as a real host does.
    fn restart_superseded(&mut self, id: NodeId, by: Incarnation) {
        let node = self.node_mut(id);
        node.status = Status::Down;
        node.device.drop_writes();
        for op in flotilla_storage::supersede(by) {
            // These operations note the newer incarnation on the disk. If they fail, the server is
            // just superseded again.
            let _ = op.execute(node.device.disk_mut());
        }
        self.drop_queued_inputs(id);
        self.schedule(self.now(), Due::Boot(id));
    }

    /// Drops the queued inputs of a server that no longer runs.
    pub(crate) fn drop_queued_inputs(&mut self, id: NodeId) {
        self.drop_long_step(id);
        for waiting in self.node_mut(id).input_queue.stop() {
            if let WaitingInput::Message(message) = waiting.input {
                self.record_loss(&message, LossReason::ReceiverDown);
            }
        }
    }

    /// Reads the data of a snapshot message from the disk, if the replica left that to the host.
    pub(crate) fn with_piece(&self, id: NodeId, mut envelope: Envelope) -> Option<Envelope> {
        if let Message::SnapshotRequest(piece) = &mut envelope.message
            && piece.to_read > 0
        {
            piece.data = read_piece(self.node(id).device.disk(), piece)?;
            piece.to_read = 0;
        }
        Some(envelope)
    }

    fn record_events(&mut self, id: NodeId, events: Vec<Event>) {
        for event in events {
            self.count_event(id, &event);
            let is_throttled = self.is_late_by_throttle(id, &event);
            self.record(Place::Node(id), SimEventKind::Replica(event));
            if is_throttled {
                self.record(Place::Node(id), SimEventKind::LateByThrottle);
            }
        }
    }

    /// Gives the relay what it may repeat of a message. A copy that is due leaves at once.
    fn pass_to_relay(&mut self, id: NodeId, sent: &Envelope) {
        let replica = self.node(id).replica();
        let Some(mut copy) = replica.and_then(|replica| Repeatable::of(replica, sent, false))
        else {
            return;
        };
        if std::mem::take(&mut copy.is_due) {
            self.repeat_heartbeat(&copy.envelope);
        }
        self.node_mut(id).relay.keep(copy);
    }

    pub(super) fn carry_out_effects(&mut self, id: NodeId, effects: Effects) {
        self.record_events(id, effects.events);
        self.resume_clients();

        for write in effects.writes {
            self.submit(id, write);
        }

        for envelope in effects.messages {
            let reads_disk = matches!(
                &envelope.message,
                Message::SnapshotRequest(request) if request.to_read > 0
            );
            if reads_disk && self.read_hangs(id, envelope.to) {
                continue;
            }
            let Some(envelope) = self.with_piece(id, envelope) else {
                continue;
            };
            self.pass_to_relay(id, &envelope);
            let to = Address::Node(envelope.to);
            self.send(Address::Node(id), to, Payload::Peer(envelope));
        }

        for read in effects.reads {
            match read.complete(self.node(id).device.disk()) {
                Ok(envelope) if self.read_hangs(id, envelope.to) => {}
                Ok(envelope) => {
                    let to = Address::Node(envelope.to);
                    self.send(Address::Node(id), to, Payload::Peer(envelope));
                }
                Err(failed) => self.input(id, Input::ReadFailed(failed)),
            }
        }

        for response in effects.answers {
            let to = Address::Client(response.client);
            self.send(Address::Node(id), to, Payload::Response(response));
        }
        for question in effects.questions {
            self.send(
                Address::Node(id),
                Address::Model,
                Payload::Question(question),
            );
        }
    }
}

/// Reads a piece of a snapshot. Returns `None` if the file is gone or corrupt, which acts like a
/// lost message.
fn read_piece(disk: &dyn Disk, piece: &SnapshotRequest) -> Option<Bytes> {
    read_snapshot_piece(
        disk,
        (piece.covers, piece.total),
        (piece.offset, piece.to_read),
    )
    .ok()
}
