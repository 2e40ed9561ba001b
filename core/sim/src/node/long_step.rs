//! A step whose commands take so long that the server can't send its heartbeats in time.
//!
//! The replica computes the whole step at once, so its state and its events show from the start.
//! But as on a real server, its messages, writes and replies leave only at the end, and its
//! clients' connections wait until then. Meanwhile its [`Relay`](flotilla_replica::Relay) speaks
//! for it. The relay's copies of messages cross the simulated network, but its notices that the
//! server is busy reach the peers directly.

use super::{Node, Status};
use crate::world::step::{Place, SimEventKind};
use crate::world::{Due, World};
use flotilla_replica::{Effects, Input, LONG_STEP, Relayed, Replica};
use flotilla_types::{Duration, Instant, NodeId};
use std::sync::Arc;

/// How much [work](flotilla_cache::MAX_WORK) a simulated server does in a millisecond.
const UNITS_PER_MILLISECOND: u64 = 100_000;

#[derive(Clone, Debug)]
pub(crate) struct LongStep {
    began: Instant,
    ends_at: Instant,
    effects: Arc<Effects>,
    /// Whether the relay has just told the other servers of it.
    is_announced: bool,
    /// When the relay has last looked, and the key of its next look in the world's queue.
    looked_at: Instant,
    due: (Instant, u64),
}

/// Returns how long the commands of the latest step take. Less than a millisecond is ignored.
pub(super) fn time_for_work(replica: &Replica) -> Duration {
    Duration::millis(replica.step_work() / UNITS_PER_MILLISECOND)
}

/// Tells whether other servers or the server's own timers could notice a step of this length. A
/// shorter one only delays the next input.
pub(super) fn is_noticeable(span: Duration, replica: &Replica) -> bool {
    let raft = &replica.config().raft;
    span > raft.heartbeat_interval || span.times(2) > raft.clock_jump_bound || span >= LONG_STEP
}

impl Node {
    pub(super) fn announces_long_step(&self) -> bool {
        (self.long_step.as_ref()).is_some_and(|step| step.is_announced)
    }
}

impl World {
    /// Keeps a server busy for `lasts`, and holds back the `effects` of its step.
    pub(super) fn begin_long_step(&mut self, id: NodeId, lasts: Duration, effects: Effects) {
        let began = self.now();
        self.record(Place::Node(id), SimEventKind::LongStepBegan { lasts });
        let due = self.schedule_with_key(began, Due::LongStep(id));

        let node = self.node_mut(id);
        let now = node.clock.at(began);
        node.relay.on_turn(now);
        node.relay.begin_step(now);
        node.input_queue.begin_long_step();
        node.long_step = Some(LongStep {
            began,
            ends_at: began + lasts,
            effects: effects.into(),
            is_announced: false,
            looked_at: began,
            due,
        });
    }

    /// Lets the relay send what is due, or ends the step.
    pub(crate) fn continue_long_step(&mut self, id: NodeId) {
        let time = self.now();
        let node = self.node_mut(id);
        let (Some(mut step), Status::Up(replica)) = (node.long_step.take(), &node.status) else {
            return;
        };
        let interval = replica.config().raft.heartbeat_interval;

        // A pause stops the whole process: the step gets no further, and the relay is silent.
        let mut wait = interval;
        step.is_announced = false;
        if node.input_queue.is_paused() {
            step.ends_at = step.ends_at.max(step.looked_at + interval) + time.since(step.looked_at);
        } else if time >= step.ends_at {
            return self.end_long_step(id, step);
        } else {
            let relayed = node.relay.take_due(node.clock.at(time), interval);
            wait = relayed.pause;
            step.is_announced = relayed.is_in_long_step;
            self.send_relayed(id, relayed);
        }

        step.looked_at = time;
        step.due = self.schedule_with_key(step.ends_at.min(time + wait), Due::LongStep(id));
        self.node_mut(id).long_step = Some(step);
    }

    fn send_relayed(&mut self, from: NodeId, relayed: Relayed) {
        for copy in relayed.copies {
            self.send_by_relay(copy);
        }

        let listens = |node: &&Node| {
            node.replica().is_some()
                && !node.input_queue.stands_still()
                && !self.network.is_undialable(node.id)
                && self.is_heard(self.node(from), node.id)
        };
        for to in Vec::from_iter(self.nodes.iter().filter(listens).map(Node::id)) {
            if relayed.is_busy {
                self.node_mut(to).inputs.push(Input::PeerBusy { from });
            }
            if relayed.is_in_long_step {
                self.for_connections_at(to, |connections| connections.on_long_step_of_peer());
            }
        }
    }

    fn end_long_step(&mut self, id: NodeId, step: LongStep) {
        let time = self.now();
        self.record(Place::Node(id), SimEventKind::LongStepEnded);

        let node = self.node_mut(id);
        let began = node.clock.at(step.began);
        let ended = node.clock.at(time);
        node.input_queue.end_long_step(step.began, time);
        node.alerts.on_long_step(began, ended);
        if let Status::Up(replica) = &node.status {
            node.relay.end_step(ended, replica);
        }

        self.for_connections_at(id, |connections| connections.on_long_step(began, ended));
        self.carry_out_effects(id, Arc::unwrap_or_clone(step.effects));
    }

    /// Forgets the long step and the relay of a server that no longer runs.
    pub(super) fn drop_long_step(&mut self, id: NodeId) {
        let node = self.node_mut(id);
        node.relay = Default::default();
        if let Some(step) = node.long_step.take() {
            self.queue.remove(&step.due);
        }
    }
}
