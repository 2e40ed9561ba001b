//! A process that is paused again and again, as by a limit on its CPU time.
//!
//! Each pause is an ordinary one (see `input_queue.rs`). The throttle belongs to the machine, so it
//! outlasts a restart.

use crate::world::step::{ActionRefusal, Place, SimEventKind};
use crate::world::{Due, World};
use flotilla_raft::{ClockJump, Event as RaftEvent};
use flotilla_replica::Event;
use flotilla_types::{Duration, Instant, NodeId};

/// A cycle in which the process runs for `runs`, and is then paused for `stands`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Throttle {
    pub runs: Duration,
    pub stands: Duration,
    /// Whether the cycle is in its pause.
    is_paused: bool,
    /// The key of the next pause or resumption in the world's queue.
    due: (Instant, u64),
}

impl World {
    /// Starts throttling a server, which runs first. Any earlier throttle is replaced.
    pub(crate) fn throttle(&mut self, id: NodeId, runs: Duration, stands: Duration) {
        self.record(Place::Node(id), SimEventKind::Throttled { runs, stands });
        self.remove_throttle(id);
        let due = self.schedule_with_key(self.now() + runs, Due::Throttle(id));
        self.node_mut(id).throttle = Some(Throttle {
            runs,
            stands,
            is_paused: false,
            due,
        });
    }

    pub(crate) fn stop_throttling(&mut self, id: NodeId) {
        if self.node(id).throttle.is_none() {
            return self.refuse(ActionRefusal::NotThrottled { node: id });
        }
        self.record(Place::Node(id), SimEventKind::ThrottlingStopped);
        self.remove_throttle(id);
    }

    /// Begins or ends a pause. A server that was paused by hand stays paused.
    pub(crate) fn turn_throttle(&mut self, id: NodeId) {
        let Some(mut throttle) = self.node(id).throttle else {
            return;
        };
        throttle.is_paused = !throttle.is_paused;
        let duration = if throttle.is_paused {
            throttle.stands
        } else {
            throttle.runs
        };
        let now = self.now();
        throttle.due = self.schedule_with_key(now + duration, Due::Throttle(id));
        let node = self.node_mut(id);
        node.throttle = Some(throttle);
        if !throttle.is_paused {
            self.end_throttled_pause(id);
        } else if node.replica().is_some() && !node.input_queue.is_paused() {
            node.input_queue.pause_by_throttle(now);
            self.record(Place::Node(id), SimEventKind::Paused);
        }
    }

    /// Tells whether an event reports a clock jump that was really a pause of the throttle.
    pub(super) fn is_late_by_throttle(&self, id: NodeId, event: &Event) -> bool {
        let Event::Raft(RaftEvent::ClockJumped {
            jump: ClockJump::Forward { late },
        }) = event
        else {
            return false;
        };
        self.node(id)
            .throttle
            .is_some_and(|throttle| *late < throttle.stands + throttle.runs)
    }

    fn remove_throttle(&mut self, id: NodeId) {
        if let Some(throttle) = self.node_mut(id).throttle.take() {
            self.queue.remove(&throttle.due);
            self.end_throttled_pause(id);
        }
    }

    fn end_throttled_pause(&mut self, id: NodeId) {
        if self.node(id).input_queue.is_paused_by_throttle() {
            self.resume(id);
        }
    }
}
