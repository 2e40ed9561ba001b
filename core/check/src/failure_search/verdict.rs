//! What counts as a failure, and why a cluster is not idle.

use super::shrink::end_after;
use crate::{Check, Violation};
use core::fmt;
use flotilla_raft::Role;
use flotilla_replica::Replica;
use flotilla_replica::monitoring::Alert;
use flotilla_sim::{
    Checks, ClientEvent, Node, RetryReason, RunMode, Scenario, SimEvent, SimEventKind, Status,
    Step, World, expectations,
};
use flotilla_types::{Duration, Instant, LogTime};

/// The time within which the leader writes an entry that removes what has expired, and all members
/// apply it.
const EXPIRY_WITHIN: Duration = Duration::secs(1);

/// The name of the check that a cluster becomes idle after its last fault.
pub(crate) const PROGRESS: &str = "Progress";
/// The name of the check that a run needs a bounded number of steps.
pub(super) const REST: &str = "Rest";

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Failure {
    CheckFailed(Violation),
    /// The cluster did not become idle in time after the last fault.
    NotIdle {
        /// When the run stopped waiting.
        at: Instant,
        step: u64,
        why: Vec<String>,
    },
    /// The run has taken too many steps.
    TooManySteps {
        steps: u64,
    },
    /// One of the failure search's own checks failed.
    Wrong {
        name: &'static str,
        at: Instant,
        step: u64,
        seen: String,
    },
}

impl Failure {
    /// The kind of failure. A smaller run shows the same failure if it has the same name.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Failure::CheckFailed(violation) => violation.check.name(),
            Failure::NotIdle { .. } => PROGRESS,
            Failure::TooManySteps { .. } => REST,
            Failure::Wrong { name, .. } => name,
        }
    }

    /// Prepares the scenario of the failed run for other hosts, whose [`Checker`](crate::Checker)
    /// then finds this failure again. It names the mode and the check, and ends after the failure.
    pub fn name_in(&self, scenario: &mut Scenario, mode: RunMode) {
        scenario.search_mode = Some(mode);
        scenario.slow_check = match self {
            Failure::CheckFailed(_) => None,
            _ => Some(self.name().into()),
        };
        if let Failure::CheckFailed(Violation { time: at, .. }) | Failure::Wrong { at, .. } = self {
            end_after(scenario, *at);
        }
    }

    /// Returns the step after which the run failed.
    #[must_use]
    pub fn step(&self) -> u64 {
        match self {
            Failure::CheckFailed(Violation { step, .. })
            | Failure::NotIdle { step, .. }
            | Failure::TooManySteps { steps: step }
            | Failure::Wrong { step, .. } => *step,
        }
    }

    /// Says what the check saw.
    #[must_use]
    pub fn seen(&self) -> String {
        match self {
            Failure::CheckFailed(Violation { seen, .. }) | Failure::Wrong { seen, .. } => {
                seen.clone()
            }
            Failure::NotIdle { why, .. } => format!("the cluster is not idle: {}", why.join("; ")),
            Failure::TooManySteps { steps } => {
                format!("the cluster is not idle after {steps} steps")
            }
        }
    }

    #[must_use]
    pub fn time(&self) -> Option<Instant> {
        match self {
            Failure::CheckFailed(violation) => Some(violation.time),
            Failure::NotIdle { at, .. } | Failure::Wrong { at, .. } => Some(*at),
            Failure::TooManySteps { .. } => None,
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Failure::CheckFailed(violation) => write!(
                f,
                "{} fails at {} in step {}: {}",
                violation.check.name(),
                violation.time,
                violation.step,
                violation.seen
            ),
            Failure::NotIdle { at, why, .. } => {
                write!(f, "not idle at {at}: {}", why.join("; "))
            }
            Failure::TooManySteps { steps } => write!(f, "not idle after {steps} steps"),
            Failure::Wrong { at, seen, .. } => write!(f, "at {at}, {seen}"),
        }
    }
}

/// Tells whether `check` may fail in a mode with these `checks`. If clocks drift beyond the bound,
/// lease reads may be stale. No other check may fail.
pub(super) fn is_allowed(checks: Checks, check: Check) -> bool {
    checks == Checks::WithoutLeases
        && matches!(
            check,
            Check::FreshReads | Check::Linearizable | Check::RepliesAreRight
        )
}

/// What must not happen in a cluster without faults: a request that times out, a session that
/// expires, and a second leader.
pub(super) fn disturbance(world: &World, step: &Step) -> Option<String> {
    let failed = step.events.iter().find_map(|event| match &event.kind {
        SimEventKind::Client(ClientEvent::Retried {
            why: RetryReason::TimedOut,
            to,
            ..
        }) => Some(format!("{} gets no answer and asks {to}", event.place)),
        SimEventKind::Client(ClientEvent::SessionExpired(session)) => {
            Some(format!("session {session} of {} expires", event.place))
        }
        _ => None,
    });
    let elections = world.elections();
    let seen = match failed {
        Some(seen) => seen,
        None if elections > 1 => format!("{elections} leaders were elected"),
        None => return None,
    };
    Some(format!("{seen}, and nothing has failed"))
}

/// Counts the operations that end in this step.
pub(super) fn ended_operations(step: &Step) -> u64 {
    let ends =
        |event: &&SimEvent| matches!(event.kind, SimEventKind::Client(ClientEvent::Answered(_)));
    step.events.iter().filter(ends).count() as u64
}

/// Reports an alert about a contradicting report, for a run that has only one history.
pub(super) fn second_history(step: &Step) -> Option<String> {
    step.events.iter().find_map(|event| match &event.kind {
        SimEventKind::AlertRaised {
            alert: Alert::ContradictingReport { server, .. },
        } => Some(format!(
            "{} says that {server} has another history, but there is only one",
            event.place
        )),
        _ => None,
    })
}

/// The reasons why a cluster is not idle: unmet expectations, clients that wait, and work that a
/// server has not finished. Empty if it is idle.
#[must_use]
pub(crate) fn reasons_not_idle(world: &World) -> Vec<String> {
    let unmet = expectations(world)
        .into_iter()
        .filter(|expectation| !expectation.met);
    let mut why: Vec<String> = unmet
        .map(|expectation| format!("expected {}, found {}", expectation.what, expectation.found))
        .collect();
    why.extend(
        world
            .nodes()
            .iter()
            .flat_map(|node| unfinished(world, node)),
    );
    for client in world.clients() {
        if let Some((operation, attempts)) = client.current() {
            let id = client.id();
            let queued = client.queued();
            why.push(format!(
                "{id} waits for \"{operation}\" (sent {attempts} times, next to {}, {queued} more wait)",
                client.target()
            ));
        } else if world.runs_application(client.id()) {
            why.push(format!("{} runs an application", client.id()));
        } else if client.queued() > 0 || client.has_workload() {
            why.push(format!(
                "{} has {} requests to send",
                client.id(),
                client.queued()
            ));
        }
    }

    if !why.is_empty() {
        why.extend(world.nodes().iter().map(describe));
    }
    why
}

/// Lists the work that a member has not finished. Empty if the cluster has no leader.
fn unfinished(world: &World, node: &Node) -> Vec<String> {
    let leader = world
        .leader()
        .and_then(|leader| world.node(leader).replica());
    let (Some(leader), Some(replica)) = (leader, node.replica()) else {
        return Vec::new();
    };
    let members = leader.raft().membership();
    if !members.members().contains(&node.id()) {
        return Vec::new();
    }

    let now = node.clock().at(world.now());
    let metrics = replica.metrics(now);
    let mut why = Vec::new();
    if metrics.proposals + metrics.reads > 0 {
        let writes = metrics.proposals;
        let reads = metrics.reads;
        why.push(format!("{writes} writes and {reads} reads wait"));
    }
    if members.is_joint() || members.wanted.is_some() {
        why.push("a change of members is not complete".into());
    }
    let applied = replica.applied().index;
    let commit = leader.raft().commit();
    if applied < commit {
        why.push(format!("it has applied {applied} of {commit}"));
    }

    let cache = replica.cache();
    let due = cache
        .next_expiry()
        .into_iter()
        .chain(cache.next_session_expiry());
    if due
        .min()
        .is_some_and(|due| due + EXPIRY_WITHIN < leader_time(world, leader))
    {
        why.push("an expired key or session is still there".into());
    }

    let alerts = node.alerts().iter().map(|raised| &raised.alert);
    let alerts = alerts.filter(|alert| !is_justified(world, alert));
    why.extend(alerts.map(|alert| format!("the alert {} lasts", alert.key().kind.name())));
    why.into_iter()
        .map(|reason| format!("{}: {reason}", node.id()))
        .collect()
}

/// Whether the alert tells of something that no server can fix.
fn is_justified(world: &World, alert: &Alert) -> bool {
    let is_down = |node: &Node| node.replica().is_none();
    match alert {
        Alert::ClockJumped { .. }
        | Alert::Removed
        | Alert::TooFar { .. }
        | Alert::BootstrapUnsafe { .. }
        | Alert::QueueEvicted { .. }
        | Alert::TwoLeaders { .. }
        | Alert::CacheNearlyFull(_) => true,
        // These outlast their cause, and `fallback_alerts.rs` checks for how long.
        Alert::WritesShed { .. }
        | Alert::LeaseIneffective { .. }
        | Alert::ModelUnavailable { .. } => true,
        Alert::QuorumAtRisk(_) => world.nodes().iter().any(is_down),
        Alert::FollowerSilent { follower, .. }
        | Alert::FollowerBehind { follower, .. }
        | Alert::WallClockDiffers {
            server: follower, ..
        }
        | Alert::ClockBeyondBound { follower, .. } => is_down(world.node(*follower)),
        _ => false,
    }
}

/// The log time that the leader would add to an entry now.
fn leader_time(world: &World, leader: &Replica) -> LogTime {
    let clock = world.node(leader.id()).clock();
    leader.log_time(clock.at(world.now()))
}

fn describe(node: &Node) -> String {
    let id = node.id();
    let replica = match node.status() {
        Status::Up(replica) => replica,
        Status::Down | Status::Observed => return format!("{id} is down"),
        Status::Failed(failure) => return format!("{id} has stopped: {failure}"),
    };
    let raft = replica.raft();
    let role = match raft.role() {
        Role::Leader(_) => "leads",
        Role::Candidate(_) => "is a candidate in",
        Role::PreCandidate(_) => "asks for pre-votes after",
        Role::Follower(_) => "follows in",
    };
    format!(
        "{id} {role} term {}, log up to {}, committed {}, applied {}",
        raft.term(),
        raft.log().last(),
        raft.commit(),
        replica.applied()
    )
}
