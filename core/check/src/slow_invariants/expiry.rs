//! Compares log time, the cluster's clock for expiry, with true time: keys expire neither early
//! nor late. That also holds for the time by which a follower answers reads.

use flotilla_cache::{Command, StampedCommand};
use flotilla_raft::{Entry, Payload};
use flotilla_replica::{Event, Replica};
use flotilla_sim::{Place, SimEventKind, Step, World};
use flotilla_types::{Duration, Index, Instant, NodeId, SmallMap, SmallSet};

#[derive(Clone, Debug, Default)]
pub(crate) struct Expiry {
    /// Servers whose calendar clock was ever ahead, and ever behind.
    ahead: SmallSet<NodeId>,
    behind: SmallSet<NodeId>,
    /// Whether a monotonic clock has left its bounds. Log time may then run ahead with it.
    is_unreliable: bool,
    had_leader: bool,
    fewest_voters: usize,
    /// The end of each leader's log after its latest step.
    proposed: SmallMap<NodeId, Index>,
    /// The number of requests and reads whose time was compared.
    pub(crate) compared: u64,
}

/// The error that even right clocks have. A host tells its replica of the calendar only if that has
/// moved, and a step takes a microsecond.
const PRECISION: Duration = Duration::millis(1);

/// A server uses a reading of another clock for this long.
const READING_LIFETIME: Duration = Duration::millis(3_100);

pub(super) fn command(entry: &Entry) -> Option<StampedCommand> {
    match &entry.payload {
        Payload::Command(bytes) => StampedCommand::decode(bytes).ok(),
        Payload::Noop | Payload::Membership(_) => None,
    }
}

impl Expiry {
    /// Returns which entry or read has a wrong time.
    pub(crate) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        let bound = world.scenario().server.raft.clock_drift_ppm;
        for event in &step.events {
            match (event.place, &event.kind) {
                (Place::Node(node), SimEventKind::CalendarSet { offset: 1.. }) => {
                    self.ahead.extend([node])
                }
                (Place::Node(node), SimEventKind::CalendarSet { offset: ..=-1 }) => {
                    self.behind.extend([node])
                }
                // Clocks that are set as the run begins only have different origins.
                (_, SimEventKind::ClockSet { .. }) => {
                    let is_jump = self.had_leader || world.now().since(Instant::ZERO) > PRECISION;
                    self.is_unreliable |= is_jump
                }
                (_, SimEventKind::ClockDrifts { ppm }) => {
                    self.is_unreliable |= ppm.unsigned_abs() > bound
                }
                (
                    _,
                    SimEventKind::Replica(Event::Raft(flotilla_raft::Event::BecameLeader {
                        ..
                    })),
                ) => {
                    let first = world.scenario().voters.unwrap_or(world.scenario().nodes);
                    if !self.had_leader {
                        self.had_leader = true;
                        self.fewest_voters = first as usize;
                    }
                }
                (
                    _,
                    SimEventKind::Replica(Event::Raft(flotilla_raft::Event::MembershipAdopted {
                        membership,
                        ..
                    })),
                ) => {
                    self.fewest_voters = self.fewest_voters.min(membership.voters.len());
                }
                _ => {}
            }
        }

        let mut running = world.nodes().iter().filter_map(|node| node.replica());
        let wrong = running.find_map(|replica| self.wrong_entry(world, replica));
        wrong.or_else(|| {
            step.events
                .iter()
                .find_map(|event| match (event.place, &event.kind) {
                    (
                        Place::Node(node),
                        SimEventKind::Replica(Event::ReadServed {
                            staleness: None, ..
                        }),
                    ) => self.late_read(world, node),
                    _ => None,
                })
        })
    }

    /// Checks the time by which a follower has answered a linearizable read. It may lag behind the
    /// leader's by a round trip and the clock's drift.
    fn late_read(&mut self, world: &World, node: NodeId) -> Option<String> {
        let replica = world.node(node).replica()?;
        let epoch = replica.cache().calendar()?.epoch;
        if replica.raft().leader().is_none_or(|leader| leader == node)
            || self.is_unreliable
            || !self.behind.is_empty()
        {
            return None;
        }

        self.compared += 1;
        let time = replica.log_time(world.node(node).clock().at(world.now()));
        let late = world.now().since(Instant((epoch + Duration(time.0)).0));
        if late > self.tolerance(world) + reading_error(world) {
            return Some(format!(
                "{node} answers a read by a time that is {late} late"
            ));
        }
        None
    }

    /// Checks the timestamps of the requests that the server has proposed in this step.
    fn wrong_entry(&mut self, world: &World, replica: &Replica) -> Option<String> {
        let id = replica.id();
        let raft = replica.raft();
        let last = raft.log().last().index;
        let before = self.proposed.insert(id, last)?;
        let epoch = replica.cache().calendar()?.epoch;
        if before >= last || raft.leader() != Some(id) || self.is_unreliable {
            return None;
        }

        let tolerance = self.tolerance(world);
        // Fast calendars may move log time ahead only if at least half of the voters have one.
        let may_be_early = !self.ahead.is_empty() && self.ahead.len() * 2 >= self.fewest_voters;
        let mut proposed_entries = raft
            .log()
            .range(before, last)
            .filter(|entry| entry.position.term == raft.term());
        proposed_entries.find_map(|entry| {
            let stamped = command(entry)?;
            let time = Instant((epoch + Duration(stamped.time.0)).0);
            let is_early = time > world.now() + tolerance && !may_be_early;
            let is_late = time + tolerance < world.now() && self.behind.is_empty();
            let is_request = matches!(stamped.command, Command::Apply(_));
            self.compared += u64::from(is_request);
            if is_request && (is_early || is_late) {
                return Some(format!(
                    "{id} gives entry {} the time {time}",
                    entry.position.index
                ));
            }
            None
        })
    }

    /// Returns how far log time may be from true time. With a wrong clock of its own, a leader
    /// knows the time only within a round trip.
    fn tolerance(&self, world: &World) -> Duration {
        let exact = world.largest(|config| config.log_time.resolution) + PRECISION;
        if self.ahead.is_empty() && self.behind.is_empty() {
            return exact;
        }
        exact + reading_error(world)
    }
}

/// How late the time is that a server knows from another one: a round trip, and the drift since
/// then.
fn reading_error(world: &World) -> Duration {
    world.longest_election_timeout() + drift(world)
}

/// How far an estimate falls behind while its reading lasts, if the two clocks drift in opposite
/// directions.
fn drift(world: &World) -> Duration {
    let ppm = world.largest(|config| config.raft.clock_drift_ppm);
    Duration(READING_LIFETIME.0 * 2 * ppm / 1_000_000)
}
