//! Common faults that a comparison can inject instead of the scenario's own.

use super::fields::{NONE, SCENARIO};
use super::plan::{Plan, is_load, is_of_client};
use flotilla_frame::explain::span;
use flotilla_frame::model::CompareField;
use flotilla_sim::Action;
use flotilla_types::{ConfigError, Duration, NodeId};

pub(super) const FAULT: &str = "fault";
/// When the fault begins, after the first request.
const FAULT_DELAY: Duration = Duration::millis(500);
const FAULT_DURATION: Duration = Duration::millis(2_500);
/// A placeholder, like `FOLLOWER`: each run maps it to the server that has this role then.
const LEADER: NodeId = NodeId(1);
const FOLLOWER: NodeId = NodeId(2);
const SLOWNESS: u32 = 20;

/// The actions that begin and end a fault of a server.
type BeginAndEnd = fn(NodeId) -> [Action; 2];

const CRASH: BeginAndEnd = |node| [Action::crash(node), Action::Restart { node }];
const SHUT_DOWN: BeginAndEnd = |node| [Action::ShutDown { node }, Action::Restart { node }];
const ISOLATE: BeginAndEnd = |node| [Action::Isolate { node }, Action::Heal {}];
const PAUSE: BeginAndEnd = |node| [Action::Pause { node }, Action::Resume { node }];
const SLOW_DISK: BeginAndEnd = |node| [SLOWNESS, 1].map(|factor| Action::SlowDisk { node, factor });

/// Each fault's name, label, affected servers and actions. `NONE` affects no server, so its actions
/// are unused.
#[rustfmt::skip]
const FAULTS: [(&str, &str, &[NodeId], BeginAndEnd); 10] = [
    (NONE, "no fault", &[], CRASH),
    ("crash-leader", "a crash of the leader", &[LEADER], CRASH),
    ("crash-follower", "a crash of a follower", &[FOLLOWER], CRASH),
    ("crash-two", "a crash of two servers", &[LEADER, FOLLOWER], CRASH),
    ("shut-down-leader", "an orderly restart of the leader", &[LEADER], SHUT_DOWN),
    ("isolate-leader", "an isolated leader", &[LEADER], ISOLATE),
    ("isolate-follower", "an isolated follower", &[FOLLOWER], ISOLATE),
    ("pause-leader", "a paused leader", &[LEADER], PAUSE),
    ("slow-leader-disk", "a slow disk on the leader", &[LEADER], SLOW_DISK),
    ("slow-follower-disk", "a slow disk on a follower", &[FOLLOWER], SLOW_DISK),
];

/// Tells whether an action is a fault: anything but a client's action or the setup of the cluster.
pub(super) fn is_fault(action: &Action) -> bool {
    !is_of_client(action)
        && !matches!(
            action,
            Action::SetLink { .. }
                | Action::SetConnection { .. }
                | Action::SetSite { .. }
                | Action::AddServer { .. }
                | Action::ConfigureCache { .. }
        )
}

pub(super) fn field(plan: &Plan) -> CompareField {
    let has_faults = plan.actions().any(is_fault);
    let scenario_choice = has_faults.then_some((SCENARIO, "the scenario's faults"));
    let value = plan
        .fault
        .unwrap_or(if has_faults { SCENARIO } else { NONE });
    let about =
        format!("It replaces the scenario's faults. A slow disk takes {SLOWNESS} times as long.");
    CompareField::new(FAULT, "Fault", &about, value).with_choices(
        scenario_choice
            .into_iter()
            .chain(FAULTS.map(|(name, label, ..)| (name, label))),
    )
}

pub(super) fn note(plan: &Plan) -> Option<String> {
    if plan.fault? == NONE {
        return None;
    }
    let [begins, lasts] = [FAULT_DELAY, FAULT_DURATION].map(span);
    Some(format!(
        "The fault begins {begins} after the first request, and lasts {lasts}."
    ))
}

/// Replaces the plan's faults with the one named `typed`. `voters` is the number of voters at the
/// start.
pub(super) fn replace(plan: &mut Plan, typed: &str, voters: u32) -> Result<(), ConfigError> {
    let Some((name, _, servers, begin_and_end)) =
        FAULTS.into_iter().find(|(name, ..)| *name == typed)
    else {
        let names = FAULTS.map(|(name, ..)| name).join(", ");
        return Err(ConfigError::unread(
            FAULT,
            typed,
            format!("one of {SCENARIO}, {names}"),
        ));
    };
    if servers.iter().any(|node| node.0 > voters) {
        return Err(ConfigError::unread(
            FAULT,
            typed,
            "one of the leader, because a single server has no follower",
        ));
    }

    if name == NONE && !plan.actions().any(is_fault) {
        return Ok(());
    }
    plan.fault = Some(name);
    plan.retain(|action| !is_fault(action));

    let first = plan.later.iter().find(|planned| is_load(&planned.action));
    let begins = first.map_or(Duration::ZERO, |planned| planned.after) + FAULT_DELAY;
    for node in servers {
        let [begin, end] = begin_and_end(*node);
        plan.add(begins, begin, Some(LEADER));
        plan.add(begins + FAULT_DURATION, end, None);
    }
    Ok(())
}
