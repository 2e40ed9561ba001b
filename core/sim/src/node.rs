//! A simulated machine: its disk and clock last for the whole run, its replica only while it runs.
//!
//! `start.rs` and `roll_call.rs` boot the replica, and `host.rs` drives it. `input_queue.rs` and
//! `throttle.rs` make its process pause or slow down, and `long_step.rs` lets a command keep it
//! busy.

pub(crate) mod alerts;
pub(crate) mod clock;
mod host;
pub(crate) mod input_queue;
mod long_step;
pub(crate) mod persisted_state;
mod roll_call;
pub(crate) mod start;
pub(crate) mod throttle;

use super::actions::machine_setup::Setup;
use super::disk::CrashReport;
use super::disk::timing::Device;
use super::scenario::{Keep, Scenario};
use alerts::{Alerts, RaisedAlert};
use clock::Clock;
use flotilla_raft::CommittedConflict;
use flotilla_replica::recording::{ObservedServer, ServerState};
use flotilla_replica::{Inputs, Relay, Replica, RollCall, StartError, StopError};
use flotilla_storage::{DiskError, Finding};
use flotilla_types::{Incarnation, Index, Instant, NodeId, Rng, StableHash};
use input_queue::InputQueue;
use long_step::LongStep;
use start::LastStart;
use std::sync::Arc;
use throttle::Throttle;

/// A simulated machine and its server. Cloning is cheap: the replica is shared until it changes.
#[derive(Clone, Debug)]
pub struct Node {
    pub(super) id: NodeId,
    pub(super) status: Status,
    /// The replica's next timer, on its own clock. It is cached because the world asks for it at
    /// every step.
    deadline: Option<Instant>,
    changes: u64,
    pub(super) device: Device,
    pub(super) clock: Clock,
    pub(super) input_queue: InputQueue,
    pub(super) throttle: Option<Throttle>,
    long_step: Option<LongStep>,
    relay: Relay,
    /// Whether the action `time_out` waits for the first moment at which the server may do that.
    pub(super) is_timeout_ordered: bool,
    /// What it has received for its next step.
    pub(super) inputs: Inputs,
    roll_call: Option<RollCall>,
    /// Whether an action has run `init` on its disk.
    pub(crate) was_initialized: bool,
    pub(super) setup: Setup,
    pub(super) runs: u64,
    pub(super) recovery: Vec<Finding>,
    pub(super) snapshots_installed: u64,
    pub(super) alerts: Alerts,
    /// Whether the machine has power. If only the process was killed, it has.
    pub(super) powered: bool,
    pub(super) last_crash: Option<Arc<LastCrash>>,
    pub(super) last_start: Option<Arc<LastStart>>,
    pub(super) is_unrecorded: bool,
    pub(super) observed: Option<Arc<ObservedServer>>,
}

/// What the latest crash did to the disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LastCrash {
    pub at: Instant,
    pub report: CrashReport,
}

#[derive(Clone, Debug)]
pub enum Status {
    Up(Arc<Replica>),
    /// Without power, or with a killed process.
    Down,
    /// With power, but stopped by an error.
    Failed(Failure),
    /// Running in a recording that is not replayed: see [`Node::observed`].
    Observed,
}

/// Why a server has stopped.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// Recovery refused to start.
    #[error("{0}")]
    Start(StartError),
    #[error("its disk failed: {0}")]
    Disk(DiskError),
    /// The leader contradicts a committed entry.
    #[error("{0}")]
    Conflict(CommittedConflict),
    #[error("it doesn't know the command in entry {index}")]
    UnknownCommand { index: Index },
    /// Its history or its state is not that of the other servers.
    #[error("{0}")]
    Differs(StopError),
}

impl From<StopError> for Failure {
    fn from(error: StopError) -> Failure {
        match error {
            StopError::Disk(error) => Failure::Disk(error),
            StopError::Conflict(error) => Failure::Conflict(error),
            StopError::UnknownCommand { index } => Failure::UnknownCommand { index },
            StopError::OtherFounding { .. }
            | StopError::SnapshotConflict { .. }
            | StopError::OtherEntries { .. }
            | StopError::NoMajorityAgrees { .. } => Failure::Differs(error),
        }
    }
}

impl Node {
    /// Creates a machine that is down, with an empty disk.
    pub(super) fn of(scenario: &Scenario, id: NodeId) -> Node {
        let stream = |purpose: &str| {
            let seed = StableHash::of(scenario.seed).text(purpose).number(id.0);
            Rng::new(seed.finish())
        };
        let device = Device::new(
            scenario.disk.clone(),
            stream("disk"),
            stream("disk crashes"),
        );

        Node {
            id,
            status: Status::Down,
            deadline: None,
            changes: 0,
            device,
            clock: Clock::default(),
            input_queue: InputQueue::gathering(scenario.network.gather),
            throttle: None,
            long_step: None,
            relay: Relay::default(),
            is_timeout_ordered: false,
            inputs: Inputs::default(),
            roll_call: None,
            was_initialized: false,
            setup: Setup::default(),
            runs: 0,
            recovery: Vec::new(),
            snapshots_installed: 0,
            alerts: Alerts::default(),
            powered: false,
            last_crash: None,
            last_start: None,
            is_unrecorded: false,
            observed: None,
        }
    }

    /// Crashes the machine. Only the disk and the clock are left.
    pub(super) fn lose_power(&mut self, now: Instant, keep: &Keep) -> CrashReport {
        self.status = Status::Down;
        self.powered = false;
        self.alerts.mark_stale();
        let report = self.device.crash(keep);
        let last = LastCrash {
            at: now,
            report: report.clone(),
        };
        self.last_crash = Some(Arc::new(last));
        report
    }

    /// Returns when its server handles a queued input or a timer, in simulated time.
    pub(super) fn wakes_at(&self) -> Option<Instant> {
        if self.input_queue.stands_still() {
            return None;
        }
        let busy_until = self.input_queue.busy_until();
        let deadline = || Some(self.clock.when(self.deadline()?).max(busy_until));
        self.input_queue.ready_at().or_else(deadline)
    }

    /// Moves the end of the election timer to this reading of the server's clock.
    pub(super) fn set_election_timer(&mut self, fires_at: Instant) {
        if let Status::Up(replica) = &mut self.status {
            Arc::make_mut(replica).set_election_timer(fires_at);
        }
        self.note_change();
    }

    /// Refreshes the cached deadline. Call it after each start or step of the replica, and each
    /// change of its timer.
    pub(super) fn note_change(&mut self) {
        self.deadline = self.replica().and_then(Replica::deadline);
        self.changes += 1;
    }

    /// See [`Replica::deadline`].
    #[must_use]
    pub fn deadline(&self) -> Option<Instant> {
        let replica = self.replica()?;
        debug_assert_eq!(self.deadline, replica.deadline());
        self.deadline
    }

    /// Tells whether its host keeps other servers' messages from the replica: see
    /// [`RollCall::holds_messages`].
    #[must_use]
    pub fn holds_messages(&self) -> bool {
        (self.roll_call.as_ref()).is_some_and(RollCall::holds_messages)
    }

    /// Returns a counter that grows whenever the running replica may have changed.
    #[must_use]
    pub fn changes(&self) -> u64 {
        self.changes
    }

    /// Returns the incarnation that the server takes if it finds that its disk has lost data. It is
    /// the number of this start, which no earlier one has used. Before anything was durable, the
    /// server has acknowledged nothing, so it keeps the first incarnation.
    pub(super) fn next_incarnation(&self) -> Incarnation {
        if self.device.disk().had_log() {
            Incarnation(self.runs + 1)
        } else {
            Incarnation::FIRST
        }
    }

    #[must_use]
    pub fn id(&self) -> NodeId {
        self.id
    }

    #[must_use]
    pub fn status(&self) -> &Status {
        &self.status
    }

    /// Returns the replica, or `None` while the server does not run.
    #[must_use]
    pub fn replica(&self) -> Option<&Replica> {
        match &self.status {
            Status::Up(replica) => Some(replica),
            Status::Down | Status::Failed(_) | Status::Observed => None,
        }
    }

    /// Returns the state of a running server, whether it is simulated, replayed or observed.
    #[must_use]
    pub fn state(&self) -> Option<ServerState<'_>> {
        match &self.status {
            Status::Up(replica) => Some(replica.state()),
            Status::Observed => self.observed().map(ObservedServer::state),
            Status::Down | Status::Failed(_) => None,
        }
    }

    /// Returns the server as it was last observed, even if it is down by now.
    #[must_use]
    pub fn observed(&self) -> Option<&ObservedServer> {
        self.observed.as_deref()
    }

    /// Returns the disk device, which can be inspected even while the machine is down.
    #[must_use]
    pub fn device(&self) -> &Device {
        &self.device
    }

    /// Tells whether the replayed recording has a gap for this server, which then counts as down.
    #[must_use]
    pub fn is_unrecorded(&self) -> bool {
        self.is_unrecorded
    }

    /// Tells whether the machine has power. It still has if only the process was killed.
    #[must_use]
    pub fn is_powered(&self) -> bool {
        self.powered
    }

    #[must_use]
    pub fn last_crash(&self) -> Option<&LastCrash> {
        self.last_crash.as_deref()
    }

    #[must_use]
    pub fn last_start(&self) -> Option<&LastStart> {
        self.last_start.as_deref()
    }

    #[must_use]
    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    #[must_use]
    pub fn input_queue(&self) -> &InputQueue {
        &self.input_queue
    }

    /// Returns the CPU throttle, if any. [`InputQueue::is_paused`] says whether the server is
    /// paused now.
    #[must_use]
    pub fn throttle(&self) -> Option<Throttle> {
        self.throttle
    }

    /// Tells whether the action `time_out` is waiting to take effect.
    #[must_use]
    pub fn is_timeout_ordered(&self) -> bool {
        self.is_timeout_ordered && self.replica().is_some()
    }

    /// Returns how far its calendar clock is ahead of simulated time, in microseconds; negative if
    /// behind.
    #[must_use]
    pub fn calendar_offset(&self) -> i64 {
        self.setup.calendar_offset
    }

    /// Returns how many times the server was started.
    #[must_use]
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// Keeps what the latest recovery found. A server that restarts by itself because its
    /// incarnation was superseded also keeps its earlier findings, because they explain the
    /// restart.
    pub(super) fn add_recovery(&mut self, findings: Vec<Finding>) {
        let continues = |finding: &Finding| matches!(finding, Finding::Superseded { .. });
        if !findings.iter().any(continues) {
            self.recovery.clear();
        }
        self.recovery.extend(findings);
    }

    /// Returns the findings of its latest recovery, and of the one before if that led to it.
    #[must_use]
    pub fn recovery(&self) -> &[Finding] {
        &self.recovery
    }

    /// Returns the alerts that are raised now, oldest first. Empty while the server does not run.
    #[must_use]
    pub fn alerts(&self) -> &[RaisedAlert] {
        self.alerts.raised()
    }

    /// Counts the snapshots installed from a leader, across restarts.
    #[must_use]
    pub fn snapshots_installed(&self) -> u64 {
        self.snapshots_installed
    }
}
