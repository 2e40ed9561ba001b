//! Sets election timers by hand.
//!
//! Aligning and spreading them shows why Raft randomizes them. Holding them and ordering timeouts
//! lets a reader choose who starts an election. A replica knows nothing of this: its host only
//! moves the end of its timer.

use crate::node::Node;
use crate::world::World;
use crate::world::step::{ActionRefusal, Place, SimEventKind};
use flotilla_raft::{Event as RaftEvent, Role};
use flotilla_replica::{Event, Input};
use flotilla_types::{Duration, Instant, NodeId};

/// After timers were held, an election may take so many of the longest election timeouts.
const TIMEOUTS_TO_ELECT: u64 = 3;

/// Whether election timers run out by themselves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Timers {
    Running,
    Held,
    ReleasedAt(Instant),
}

/// A server's election timer, in simulated time.
struct RunningTimer {
    node: NodeId,
    set_at: Instant,
    fires_at: Instant,
}

impl World {
    /// Whether an election timer runs out only by the action `time_out`.
    #[must_use]
    pub fn are_timers_held(&self) -> bool {
        self.timers == Timers::Held
    }

    pub(super) fn hold_timers(&mut self) {
        if self.are_timers_held() {
            return self.refuse(ActionRefusal::TimersAreHeld);
        }
        self.timers = Timers::Held;
        self.record(Place::World, SimEventKind::TimersHeld);
    }

    pub(super) fn release_timers(&mut self) {
        if !self.are_timers_held() {
            return self.refuse(ActionRefusal::TimersNotHeld);
        }
        self.timers = Timers::ReleasedAt(self.now());
        self.record(Place::World, SimEventKind::TimersReleased);
    }

    /// Whether a server has no leader while held timers keep it from getting one.
    pub(crate) fn waits_for_held_election(&self, id: NodeId) -> bool {
        let longest = self.config.raft.election_timeout_max;
        let is_held = match self.timers {
            Timers::Running => false,
            Timers::Held => true,
            Timers::ReleasedAt(at) => self.now() < at + longest.times(TIMEOUTS_TO_ELECT),
        };
        let replica = self.node(id).replica();
        is_held && replica.is_some_and(|replica| replica.raft().recent_leader().is_none())
    }

    /// Makes a server time out as soon as it may. Unless it must wait, that is in this step.
    pub(crate) fn time_out(&mut self, id: NodeId) {
        // An action at time 0 comes before the servers boot, so start this one now.
        if self.node(id).runs == 0 {
            self.start(id);
        }
        let node = self.node(id);
        let replica = match node.replica() {
            Some(replica) if !node.input_queue.is_paused() => replica,
            _ => return self.refuse(ActionRefusal::NotRunning { node: id }),
        };
        let raft = replica.raft();
        if raft.election_timer().is_none() {
            return self.refuse(match raft.role() {
                Role::Leader(_) => ActionRefusal::Leads { node: id },
                _ => ActionRefusal::NoTimer { node: id },
            });
        }

        let now = node.clock.at(self.now());
        let waits = raft.earliest_election().map(|earliest| earliest.since(now));
        let leader = raft.leader();
        self.record(
            Place::Node(id),
            SimEventKind::TimeoutOrdered { waits, leader },
        );

        let node = self.node_mut(id);
        node.is_timeout_ordered = true;
        node.follow_ordered_timeout(now, &[]);
        if waits == Some(Duration::ZERO) {
            self.input(id, Input::Deadline);
        }
    }

    /// Sets all timers to the latest of them, so none becomes shorter.
    pub(crate) fn align_timers(&mut self) {
        let running = self.running_timers();
        let last = running.iter().map(|timer| timer.fires_at).max();
        let at = last.unwrap_or_default();
        self.set_timers(running.iter().map(|timer| (timer.node, at)).collect());
    }

    /// Keeps the order of the timers, at equal distances over the range of election timeouts. The
    /// range starts when the newest timer was set, so no timeout is too short.
    pub(crate) fn spread_timers(&mut self) {
        let mut running = self.running_timers();
        running.sort_by_key(|timer| (timer.fires_at, timer.node));
        let raft = &self.scenario().server.raft;
        let min = raft.election_timeout_min;
        let max = raft.election_timeout_max;
        let newest = running.iter().map(|timer| timer.set_at).max();
        let first = newest.unwrap_or_default() + min;
        let gap = (max.0 - min.0) / running.len().saturating_sub(1).max(1) as u64;
        let timers = running.iter().zip(0..);
        let timers = timers.map(|(timer, index)| (timer.node, first + Duration(gap * index)));
        self.set_timers(timers.collect());
    }

    fn running_timers(&self) -> Vec<RunningTimer> {
        if self.are_timers_held() {
            return Vec::new();
        }
        self.nodes.iter().filter_map(running).collect()
    }

    fn set_timers(&mut self, timers: Vec<(NodeId, Instant)>) {
        if timers.is_empty() {
            return self.refuse(ActionRefusal::NoTimers);
        }
        for (id, at) in &timers {
            let node = self.node_mut(*id);
            node.set_election_timer(node.clock.at(*at));
        }
        self.record(Place::World, SimEventKind::TimersSet { timers });
    }
}

/// Both functions take the time by the server's own clock. Neither moves a timer that is so late
/// that the server would notice a pause or a jump of its clock, because leases need it to notice.
impl Node {
    /// Postpones an election timer that has just run out. This comes before each step of the
    /// replica while timers are held.
    pub(crate) fn hold_timer(&mut self, now: Instant) {
        if self.is_timeout_ordered {
            return;
        }
        let Some(replica) = self.replica() else {
            return;
        };
        let config = &replica.config().raft;
        if let Some(timer) = replica.raft().election_timer()
            && (timer.fires_at..=timer.fires_at + config.clock_jump_bound).contains(&now)
        {
            self.set_election_timer(now + config.election_timeout_max);
        }
    }

    /// Keeps the election timer as short as it may be, until the ordered timeout has come or
    /// another election has begun. This follows each step of the replica, which had these `events`.
    /// A server that waits for reports after its start times out once it has them.
    pub(crate) fn follow_ordered_timeout(&mut self, now: Instant, events: &[Event]) {
        self.is_timeout_ordered = self.is_timeout_ordered && !events.iter().any(ends_order);
        if self.is_timeout_ordered
            && let Some(replica) = self.replica()
            && !replica.raft().awaits_reports()
            && let Some(timer) = replica.raft().election_timer()
            && let Some(earliest) = replica.raft().earliest_election()
        {
            self.set_election_timer(timer.fires_at.min(earliest.max(now)));
        }
    }
}

fn ends_order(event: &Event) -> bool {
    matches!(
        event,
        Event::Raft(
            RaftEvent::BecamePreCandidate { .. }
                | RaftEvent::BecameCandidate { .. }
                | RaftEvent::BecameLeader { .. }
                | RaftEvent::BecameFollower { .. }
                | RaftEvent::CampaignWithheld { .. }
        )
    )
}

fn running(node: &Node) -> Option<RunningTimer> {
    let timer = node.replica()?.raft().election_timer()?;
    Some(RunningTimer {
        node: node.id(),
        set_at: node.clock().when(timer.set_at),
        fires_at: node.clock().when(timer.fires_at),
    })
}
