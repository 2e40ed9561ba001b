//! Tells the linearizability check when keys may expire or be evicted, by observing clocks, leaders
//! and the capacity of caches.

use super::model::Environment;
use flotilla_cache::{Command, RemovalReason};
use flotilla_raft::CommitReason;
use flotilla_replica::Event;
use flotilla_sim::{ClientEvent, Operation, Place, SimEvent, SimEventKind, World};
use flotilla_types::{Instant, Map, NodeId};
use std::sync::Arc;

/// Derives from a run's events the conditions under which keys may disappear. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub struct ExpiryBounds {
    environment: Environment,
    /// The largest size that each key may have had.
    sizes: Map<Arc<str>, u64>,
    /// The sum of `sizes`.
    bytes: u64,
    /// A client has sent a Redis command. What that writes is not in `sizes`.
    has_commands: bool,
    /// The lowest capacity of any cache so far.
    capacity: Option<u64>,
    /// The latest leader, and since when it knows log time without a break.
    leader: Option<(NodeId, Option<Instant>)>,
}

/// The length of the longest number that an increment writes.
const MAX_INTEGER_BYTES: u64 = 20;

impl ExpiryBounds {
    #[must_use]
    pub fn environment(&self) -> Environment {
        self.environment
    }

    /// Since when this server has led and known log time; `None` if it may not lead.
    #[must_use]
    pub fn led_since(&self, node: Option<NodeId>) -> Option<Instant> {
        let (leader, since) = self.leader?;
        if node == Some(leader) { since } else { None }
    }

    /// Tracks since when the leader knows log time, the cluster's clock for expiry. A leader knows
    /// the times of all earlier entries once it has committed an entry. After a jump of its clock,
    /// its log time stood still for a while.
    fn on_raft(&mut self, now: Instant, node: NodeId, event: &flotilla_raft::Event) {
        match (event, &mut self.leader) {
            (flotilla_raft::Event::BecameLeader { .. }, leader) => *leader = Some((node, None)),
            (flotilla_raft::Event::ClockJumped { .. }, Some((leader, since)))
                if *leader == node =>
            {
                *since = None;
            }
            (
                flotilla_raft::Event::CommitAdvanced {
                    why: CommitReason::Quorum { .. },
                    ..
                },
                Some((leader, since @ None)),
            ) if *leader == node => *since = Some(now),
            _ => {}
        }
    }

    pub fn observe(&mut self, world: &World, event: &SimEvent) {
        match &event.kind {
            // Before there is a leader, no key has an expiry.
            SimEventKind::ClockSet { .. } => {
                self.environment.clocks_set |= self.leader.is_some();
            }
            SimEventKind::CalendarSet { .. } => self.environment.clocks_set = true,
            SimEventKind::Replica(Event::SettingChanged { name, value })
                if name == "capacity_bytes" =>
            {
                self.on_capacity(value.parse().ok());
            }
            SimEventKind::SettingEdited { name, value } if name == "capacity_bytes" => {
                self.on_capacity(value.parse().ok())
            }
            // With Redis commands or `maxmemory`, `sizes` can't predict a full cache, so go by the
            // evictions that happen.
            SimEventKind::Replica(Event::KeysRemoved { removed, .. })
                if self.has_commands || has_maxmemory(world) =>
            {
                self.environment.may_evict |= removed
                    .iter()
                    .any(|removal| removal.why != RemovalReason::Expired);
            }
            SimEventKind::ClockDrifts { ppm } => {
                let faster = *ppm.max(&0);
                let slower = *ppm.min(&0);
                let environment = &mut self.environment;
                environment.fastest_ppm = environment.fastest_ppm.max(faster.unsigned_abs());
                environment.slowest_ppm = environment.slowest_ppm.max(slower.unsigned_abs());
            }
            SimEventKind::Replica(Event::Raft(raft)) => {
                if let Place::Node(node) = event.place {
                    self.on_raft(world.now(), node, raft);
                }
            }
            SimEventKind::Client(ClientEvent::Invoked(operation)) => {
                self.count(operation);
                let resolution = world.largest(|config| config.log_time.resolution);
                self.environment.resolution = self.environment.resolution.max(resolution);

                let replicas = world.nodes().iter().filter_map(|node| node.replica());
                let capacity = replicas.map(|replica| replica.cache().capacity()).min();
                self.on_capacity(capacity);
            }
            SimEventKind::Replica(Event::Applied {
                command: Command::Configure(change),
                ..
            }) => self.on_capacity(change.capacity),
            _ => {}
        }
    }

    fn on_capacity(&mut self, seen: Option<u64>) {
        self.capacity = self.capacity.into_iter().chain(seen).min();
        // The learned policy may evict before the cache is full, but only if more than half of it
        // is used.
        let is_full = |capacity: u64| self.bytes > capacity / 2;
        self.environment.may_evict |= self.capacity.is_some_and(is_full);
    }

    fn count(&mut self, operation: &Operation) {
        let (key, value) = match operation {
            Operation::PutWhen { key, value, .. }
            | Operation::Put { key, value, .. }
            | Operation::CompareAndSwap { key, value, .. } => (key, value.len() as u64),
            Operation::Increment { key, .. } => (key, MAX_INTEGER_BYTES),
            Operation::Append { key, value } => {
                let size = self.sizes.get(key.as_str()).copied().unwrap_or(0);
                let before = size.saturating_sub(key.len() as u64);
                (key, before + value.len() as u64)
            }
            Operation::Batch { operations } => {
                for part in operations {
                    self.count(part);
                }
                return;
            }
            Operation::Redis { .. } | Operation::Other { .. } => {
                self.has_commands = true;
                return;
            }
            Operation::Delete { .. }
            | Operation::Get { .. }
            | Operation::Touch { .. }
            | Operation::GetMany { .. }
            | Operation::Expect { .. }
            | Operation::ExpireAt { .. }
            | Operation::GetExpiry { .. }
            | Operation::Describe { .. }
            | Operation::Count {}
            | Operation::Scan { .. }
            | Operation::SetSetting { .. }
            | Operation::Watch { .. }
            | Operation::Unchanged { .. }
            | Operation::RaiseLevel {}
            | Operation::List { .. } => return,
        };

        let largest = self.sizes.get(key.as_str()).copied().unwrap_or(0);
        let size = key.len() as u64 + value;
        if size > largest {
            self.bytes += size - largest;
            self.sizes.insert(key.as_str().into(), size);
        }
    }
}

fn has_maxmemory(world: &World) -> bool {
    let mut running = world.nodes().iter().filter_map(|node| node.replica());
    running.any(|replica| replica.cache().config().maxmemory > 0)
}

#[cfg(test)]
mod tests {
    use super::ExpiryBounds;
    use flotilla_cache::{Command, Configure, Execution};
    use flotilla_raft::{ClockJump, CommitReason};
    use flotilla_replica::{ClientId, Event};
    use flotilla_sim::{ClientEvent, Operation, Place, Scenario, SimEvent, SimEventKind, World};
    use flotilla_types::{Duration, HEADER, Index, Instant, NodeId, Term};
    use std::sync::Arc;

    /// Three running servers with this capacity.
    fn world(capacity: u64) -> World {
        let text = format!(
            "{HEADER}\nname = \"small\"\nend = \"1s\"\nnodes = 3\n\
             cache = {{ capacity_bytes = {capacity} }}"
        );
        let scenario = Scenario::parse(&text).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        while world.nodes().iter().any(|node| node.replica().is_none()) {
            world.step().expect("they are switched on");
        }
        world
    }

    fn see(bounds: &mut ExpiryBounds, world: &World, what: SimEventKind) {
        let place = match what {
            SimEventKind::Client(_) => Place::Client(ClientId(1)),
            _ => Place::Node(NodeId(1)),
        };
        bounds.observe(world, &SimEvent { place, kind: what });
    }

    /// Writes a key of ten bytes and a value of this length; returns whether keys may be evicted
    /// then.
    fn write(bounds: &mut ExpiryBounds, world: &World, key: u64, value: usize) -> bool {
        let operation = Operation::Put {
            key: format!("{key:010}"),
            value: "v".repeat(value),
            ttl: None,
        };
        let invoked = SimEventKind::Client(ClientEvent::Invoked(operation.into()));
        see(bounds, world, invoked);
        bounds.environment().may_evict
    }

    #[test]
    fn keys_may_be_evicted_once_more_than_half_of_the_cache_was_written() {
        let world = world(1_024);
        let mut bounds = ExpiryBounds::default();
        assert!(!write(&mut bounds, &world, 1, 300));
        assert!(!write(&mut bounds, &world, 2, 192), "that is a half");
        assert!(write(&mut bounds, &world, 3, 0), "that is more");
        assert!(write(&mut bounds, &world, 1, 0), "and stays so");
    }

    #[test]
    fn a_key_counts_with_its_largest_size() {
        let world = world(1_024);
        let mut bounds = ExpiryBounds::default();
        for value in [200, 100, 400, 502, 1, 502] {
            assert!(!write(&mut bounds, &world, 1, value), "{value}");
        }
        assert!(write(&mut bounds, &world, 1, 503));
    }

    /// Both a later reduction and the capacity before an increase count.
    #[test]
    fn the_lowest_capacity_counts() {
        let world = world(10_000);
        let mut bounds = ExpiryBounds::default();
        assert!(!write(&mut bounds, &world, 1, 1_000));
        let configure = |capacity| {
            SimEventKind::Replica(Event::Applied {
                index: Index(9),
                command: Command::Configure(Configure {
                    policy: None,
                    capacity,
                }),
                taken: Execution::Done,
            })
        };

        see(&mut bounds, &world, configure(Some(20_000)));
        see(&mut bounds, &world, configure(None));
        assert!(!bounds.environment().may_evict);

        see(&mut bounds, &world, configure(Some(2_000)));
        assert!(bounds.environment().may_evict);
    }

    #[test]
    fn the_extreme_clock_rates_and_any_clock_setting_are_remembered() {
        let world = world(1_024);
        let mut bounds = ExpiryBounds::default();
        for (ppm, fastest, slowest) in [(-300, 0, 300), (200, 200, 300), (-100, 200, 300)] {
            see(&mut bounds, &world, SimEventKind::ClockDrifts { ppm });
            let environment = bounds.environment();
            assert_eq!(
                (environment.fastest_ppm, environment.slowest_ppm),
                (fastest, slowest)
            );
        }

        let from = Instant(5);
        let to = Instant(6);
        see(&mut bounds, &world, SimEventKind::ClockSet { from, to });
        assert!(!bounds.environment().clocks_set, "there is no leader yet");

        let leads = flotilla_raft::Event::BecameLeader {
            term: Term(1),
            votes: Vec::new(),
            needed: 2,
        };
        see(
            &mut bounds,
            &world,
            SimEventKind::Replica(Event::Raft(leads)),
        );
        see(&mut bounds, &world, SimEventKind::ClockSet { from, to });
        assert!(bounds.environment().clocks_set);
    }

    #[test]
    fn a_leader_knows_log_time_from_its_first_commit_until_its_clock_jumps() {
        let world = world(1_024);
        let mut bounds = ExpiryBounds::default();
        let now = world.now();
        let leads = flotilla_raft::Event::BecameLeader {
            term: Term(1),
            votes: Vec::new(),
            needed: 2,
        };
        let commits = flotilla_raft::Event::CommitAdvanced {
            from: Index(0),
            to: Index(1),
            why: CommitReason::Quorum {
                matched: Vec::new(),
                needed: 2,
                needed_of_old: None,
            },
        };
        let late = Duration::secs(1);
        let jump = ClockJump::Forward { late };

        for (event, since) in [
            (commits.clone(), None),
            (leads.clone(), None),
            (commits.clone(), Some(now)),
            (flotilla_raft::Event::ClockJumped { jump }, None),
            (commits, Some(now)),
            (leads, None),
        ] {
            see(
                &mut bounds,
                &world,
                SimEventKind::Replica(Event::Raft(event)),
            );
            assert_eq!(bounds.led_since(Some(NodeId(1))), since);
            assert_eq!(bounds.led_since(Some(NodeId(2))), None);
        }
    }
}
