//! The interface of release 0.3.0, kept for its callers. It converts to and from the *open* types,
//! which the simulator itself uses. This file has the steps and events.

pub(crate) mod actions;
pub(crate) mod modes;
pub(crate) mod scenario;
#[cfg(test)]
mod tests;
pub(crate) mod timeline;

use crate::{
    Address, ClientEvent, ConnectionEvent, DuplicationReason, FaultyRun, LossReason, LostData,
    MessageId, MessageKind, Node, Place, Recording, RuleRun, ServiceMode, World, internal as open,
};
use actions::Action;
use flotilla_replica::{
    Alert, AlertKey, ClientId, DiskQueue, Event as ReplicaEvent, StartError, StopError, WriteId,
};
use flotilla_types::internal::{Convert, convert_all};
use flotilla_types::{ClusterId, Duration, Fingerprint, Instant, NodeId, Position, released};
use scenario::Scenario;
use serde::Serialize;
use std::hash::Hash;
use std::sync::Arc;

released! {
    /// One step of a run, with its events. Simulated time grows with every step, so a time names a
    /// step.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub struct Step from open::Step;

    /// What triggered a step.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum Cause from open::Cause;
    to_released {
        open::Cause::Action(action) => Cause::Action(action.convert().unwrap_or(Box::new(Action::Simulate {}))),
        open::Cause::Throttle(_) => Cause::Action(Box::new(Action::Simulate {})),
    }

    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub struct SimEvent from open::SimEvent;

    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
    pub enum SimEventKind from open::SimEventKind;

    /// Why an action was not carried out. Each text also says what to do instead.
    #[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
    pub enum ActionRefusal from open::ActionRefusal;

    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct RaisedAlert from open::RaisedAlert;
}

fn step_of(step: open::Step) -> Step {
    step.convert().expect("every cause has a released form")
}

/// Hashes a step as release 0.3.0 did, where the events of connections were a list of their own.
pub(crate) fn add_to_fingerprint(step: &open::Step, fingerprint: &mut Fingerprint) {
    if is_common(step) {
        return step.hash(fingerprint);
    }
    step_of(step.clone()).hash(fingerprint);
    let known = step
        .traffic()
        .filter(|event| event.traffic.since().is_none());
    known.for_each(|event| event.hash(fingerprint));
}

/// Tells whether a step has only common cases, which hash alike in both types. Converting such
/// steps too would slow a run down by a tenth.
fn is_common(step: &open::Step) -> bool {
    use flotilla_cache::internal::LogCommand::Apply;
    use flotilla_raft::internal::Event::{CommitAdvanced, EntriesAppended, ReadsConfirmed};
    use flotilla_replica::internal::Event::{Applied, Raft, ReadServed};
    use open::Cause::{Arrival, ClientDeadline, Deadline, Disk};
    use open::SimEventKind::{Client, Delivered, Replica, Sent, WriteDurable, WriteIssued};
    let is_common_event = |event: &open::SimEvent| match &event.kind {
        Client(_) | Sent { .. } | Delivered { .. } => true,
        WriteIssued { .. } | WriteDurable { .. } | Replica(ReadServed { .. }) => true,
        Replica(Raft(EntriesAppended { .. } | CommitAdvanced { .. } | ReadsConfirmed { .. })) => {
            true
        }
        Replica(Applied { command, .. }) => matches!(command, Apply(_)),
        _ => false,
    };
    matches!(
        step.cause,
        Arrival(_) | Deadline(_) | ClientDeadline(_) | Disk(..)
    ) && step.events.iter().all(is_common_event)
}

impl World {
    /// Creates a world in which all servers are about to start with empty disks.
    #[must_use]
    pub fn new(scenario: Arc<Scenario>) -> World {
        World::of(Arc::new(scenario.to_open()))
    }

    /// Creates the cluster at time 0 of a recording. `scenario` is [`Recording::scenario`], maybe
    /// with actions, and with other settings for the time after the first one.
    #[must_use]
    pub fn recorded(scenario: Arc<Scenario>, recording: Arc<Recording>) -> World {
        World::of_recording(Arc::new(scenario.to_open()), recording)
    }

    /// Handles the earliest event that is due. `None` if nothing is left to happen.
    pub fn step(&mut self) -> Option<Step> {
        self.take_step().map(step_of)
    }

    #[must_use]
    pub fn scenario(&self) -> &Arc<Scenario> {
        self.scenario.converted(|open| Arc::new(Scenario::of(open)))
    }

    /// Returns what happened on Redis connections in the latest step.
    #[must_use]
    pub fn connection_events(&self) -> &[ConnectionEvent] {
        &self.connection_events
    }
}

impl Node {
    /// Returns the alerts that are raised now, oldest first. Empty while the server does not run.
    #[must_use]
    pub fn alerts(&self) -> &[RaisedAlert] {
        let raised = self.alerts.raised();
        raised.converted::<Vec<RaisedAlert>>(|all| convert_all(all.clone()))
    }
}

impl FaultyRun {
    /// Takes the next step, after the nemesis has added its actions. `None` if nothing is left to
    /// happen.
    pub fn step(&mut self) -> Option<Step> {
        self.take_step().map(step_of)
    }
}

impl RuleRun {
    /// Takes the next step. Returns `None` if nothing is left to happen.
    pub fn step(&mut self) -> Option<Step> {
        self.take_step().map(step_of)
    }
}
