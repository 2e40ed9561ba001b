//! Plays a recording that today's replica can't repeat. Its servers are [`ObservedServer`]s, which
//! have no timers and no disks. Messages, clients and crashes are shown as in a replay.

use crate::network::{Address, Payload};
use crate::node::Status;
use crate::world::World;
use crate::world::step::{Cause, Place, SimEventKind};
use flotilla_replica::recording::{Begin, Evidence, ObservedServer, Step, Timed};
use flotilla_replica::{Effects, Event, Input};
use flotilla_types::{ConfigError, NodeId};
use std::sync::Arc;

impl World {
    /// Tells whether the run is a recording that shows what its servers were observed to do,
    /// without running them.
    #[must_use]
    pub fn is_observed(&self) -> bool {
        self.evidence().is_some()
    }

    /// Refuses what needs the servers' whole state, such as a simulation that continues the run.
    ///
    /// # Errors
    /// The run is observed.
    pub fn require_replay(&self) -> Result<(), ConfigError> {
        if self.is_observed() {
            let accepted = "one that this release can replay";
            return Err(ConfigError::new("the recording", "only observed", accepted));
        }
        Ok(())
    }

    pub(super) fn evidence(&self) -> Option<&Arc<Evidence>> {
        self.recording()?.evidence.as_ref()
    }

    /// Begins a run of a server. If its checkpoint or its files can't be read, it is not recorded.
    pub(super) fn begin_observed(&mut self, id: NodeId, begin: &Begin, evidence: &Evidence) {
        let node = self.node_mut(id);
        node.observed = ObservedServer::begin(begin, evidence).map(Arc::new);
        node.is_unrecorded = node.observed.is_none();
        node.powered = true;
        node.runs += 1;
        node.input_queue.stop();
        node.note_change();

        let (status, event) = match (&node.observed, &begin.checkpoint) {
            (None, _) => (Status::Down, SimEventKind::NotRecorded),
            (_, Some(_)) => (Status::Observed, SimEventKind::RecordingBegins),
            (_, None) => (Status::Observed, SimEventKind::Started { run: node.runs }),
        };
        node.status = status;
        self.record(Place::Node(id), event);
    }

    /// Shows one step. `number` is that of its record.
    pub(super) fn observe_step(
        &mut self,
        number: usize,
        timed: &Timed,
        step: &Step,
        evidence: &Evidence,
    ) -> Cause {
        let id = timed.node;
        let mut cause = None;
        // Without the writes, their completions would say nothing.
        let is_shown = |input: &&Input| !matches!(input, Input::Durable(_));
        for input in step.inputs.iter().filter(is_shown) {
            cause = cause.or(self.show_input(id, input));
        }
        let cause = cause.unwrap_or(Cause::Recorded(Place::Node(id)));

        let (sent, delays): (Vec<_>, Vec<_>) = evidence.sent(number, timed).into_iter().unzip();
        let mut effects = Effects::default();
        let node = self.node_mut(id);
        let (Status::Observed, Some(server)) = (&node.status, &mut node.observed) else {
            return cause;
        };
        let changes = step.changes.as_ref();
        let observations =
            Arc::make_mut(server).step(&step.inputs, &sent, changes, evidence, &mut effects);
        node.note_change();

        let events = effects.events.into_iter().map(SimEventKind::Replica);
        for event in observations
            .into_iter()
            .map(SimEventKind::Observed)
            .chain(events)
        {
            self.record(Place::Node(id), event);
        }

        // Nothing of the time before 0 is shown.
        if self.steps() > 0 {
            for (envelope, delay) in sent.into_iter().zip(delays) {
                let to = Address::Node(envelope.to);
                self.send_recorded(Address::Node(id), to, Payload::Peer(envelope), Some(delay));
            }
            self.send_answers(id, effects.answers);
        }
        cause
    }

    /// Ends the run of an observed server.
    pub(super) fn end_observed(&mut self, id: NodeId) {
        let node = self.node_mut(id);
        if node
            .observed()
            .is_some_and(ObservedServer::is_shutting_down)
        {
            node.status = Status::Down;
            self.record(Place::Node(id), SimEventKind::Replica(Event::ShutDown));
        } else {
            self.kill(id);
        }
    }
}
