//! Computes a run's fingerprint as the release of its scenario did, so that stored fingerprints
//! still match. That leaves out the events that later releases have added.

use crate::scenario::schema::table;
use crate::scenario::value::Value;
use crate::{Action, Cause, Operation, ReadPath, SimEvent, SimEventKind, Step};
use flotilla_replica::Event as ReplicaEvent;
use flotilla_replica::legacy::event_in_0_3;
use flotilla_types::legacy::is_among_first;
use flotilla_types::{Fingerprint, Release};
use std::borrow::Cow;
use std::hash::Hash;

/// Where each release began to append variants to an enum, oldest first. The last row covers the
/// variants that are added today. Variants before the first row count in all releases after 0.3.0.
type Additions = &'static [(Release, usize)];

const SIM_EVENTS: Additions = &[
    (Release::V0_6, 73),  // after StalledConnectionClosed
    (Release::V0_11, 78), // after TimeoutOrdered
];
const REPLICA_EVENTS: Additions = &[
    (Release::V0_7, 50),  // after MakesWayFor
    (Release::V0_8, 51),  // after ReadDeclined
    (Release::V0_9, 52),  // after ReadsFlushed
    (Release::V0_10, 54), // after HistoryRefuted
    (Release::V0_11, 57), // after ConflictReported
];
const RAFT_EVENTS: Additions = &[
    (Release::V0_7, 48),  // after SteppedDown
    (Release::V0_9, 49),  // after SnapshotDiscarded
    (Release::V0_11, 50), // after AcknowledgedBeyondLog
];
const ALERTS: Additions = &[
    (Release::V0_6, 24),  // after DuplicateServer
    (Release::V0_8, 25),  // after WritesStalled
    (Release::V0_10, 28), // after ModelUnavailable
    (Release::V0_11, 29), // after HistoryConflict
];
const TRAFFIC: Additions = &[
    (Release::V0_11, 9), // after SubstituteNamed
];

// How many variants each enum had in 0.3.0, and the last of them.
const SIM_EVENTS_IN_0_3: usize = 51; // SimulationBegins
const ACTIONS_IN_0_3: usize = 48; // Simulate
const REFUSALS_IN_0_3: usize = 14; // NoTimers
const ALERTS_IN_0_3: usize = 11; // TooManyVotesOnHold

/// Tells whether the fingerprints of `release` cover this kind of event.
pub(crate) fn is_known(kind: &SimEventKind, release: Release) -> bool {
    match kind {
        SimEventKind::Replica(ReplicaEvent::Raft(event)) => has(release, RAFT_EVENTS, event),
        SimEventKind::Replica(event) => has(release, REPLICA_EVENTS, event),
        SimEventKind::Connection(event) => has(release, TRAFFIC, &event.traffic),
        SimEventKind::AlertRaised { alert } => has(release, ALERTS, alert),
        SimEventKind::AlertCleared { alert, .. } => has(release, ALERTS, &alert.kind),
        kind => has(release, SIM_EVENTS, kind),
    }
}

fn has<Enum>(release: Release, additions: Additions, value: &Enum) -> bool {
    let next = additions.iter().find(|(added_in, _)| *added_in > release);
    next.is_none_or(|(_, count)| is_among_first(*count, value))
}

/// Hashes a step as release 0.3.0 did, where the events of connections were a list of their own.
pub(crate) fn hash_as_in_0_3(step: &Step, fingerprint: &mut Fingerprint) {
    let events = Vec::from_iter(step.events.iter().filter_map(sim_event_in_0_3));
    (step.number, step.time, cause_in_0_3(&step.cause), events).hash(fingerprint);
    step.traffic()
        .filter(|event| has(Release::V0_3, TRAFFIC, &event.traffic))
        .for_each(|event| event.hash(fingerprint));
}

fn sim_event_in_0_3(event: &SimEvent) -> Option<Cow<'_, SimEvent>> {
    let is_known = match &event.kind {
        SimEventKind::Replica(inner) => match event_in_0_3(inner)? {
            Cow::Borrowed(_) => true,
            Cow::Owned(former) => {
                let kind = SimEventKind::Replica(former);
                return Some(Cow::Owned(SimEvent { kind, ..*event }));
            }
        },
        SimEventKind::AlertRaised { alert } => is_among_first(ALERTS_IN_0_3, alert),
        SimEventKind::AlertCleared { alert, .. } => is_among_first(ALERTS_IN_0_3, &alert.kind),
        SimEventKind::ActionRefused { why } => is_among_first(REFUSALS_IN_0_3, why),
        kind => is_among_first(SIM_EVENTS_IN_0_3, kind),
    };
    is_known.then_some(Cow::Borrowed(event))
}

/// Returns a cause as release 0.3.0 hashed it. An action on a connection was a Redis command whose
/// text is the action's TOML row. Any later cause counts as [`Action::Simulate`].
fn cause_in_0_3(cause: &Cause) -> Cow<'_, Cause> {
    let action = match cause {
        Cause::Action(action) => match action.connected_client() {
            Some(client) => {
                let operation = Operation::Redis {
                    command: Value::Table(table(action.written())).to_string(),
                    database: 0,
                    node: None,
                    path: ReadPath::default(),
                };
                operation.asked_by(client)
            }
            None if is_among_first(ACTIONS_IN_0_3, &**action) => return Cow::Borrowed(cause),
            None => Action::Simulate {},
        },
        Cause::Throttle(_) => Action::Simulate {},
        _ => return Cow::Borrowed(cause),
    };
    Cow::Owned(Cause::Action(Box::new(action)))
}
