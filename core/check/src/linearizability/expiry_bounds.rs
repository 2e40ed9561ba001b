//! Tells the linearizability check when keys may expire or be evicted, by observing clocks, leaders
//! and evictions. The naive cache checks that those were needed.

use super::model::Environment;
use flotilla_cache::RemovalReason;
use flotilla_raft::CommitReason;
use flotilla_replica::Event;
use flotilla_sim::{ClientEvent, Place, SimEvent, SimEventKind, World};
use flotilla_types::{Instant, NodeId};

/// Derives from a run's events the conditions under which keys may disappear. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub struct ExpiryBounds {
    environment: Environment,
    /// The latest leader, and since when it knows log time without a break.
    leader: Option<(NodeId, Option<Instant>)>,
}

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
            SimEventKind::Replica(Event::KeysRemoved { removed, .. }) => {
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
            SimEventKind::Client(ClientEvent::Invoked(_)) => {
                let resolution = world.largest(|config| config.log_time.resolution);
                self.environment.resolution = self.environment.resolution.max(resolution);
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::ExpiryBounds;
    use flotilla_cache::{RemovalReason, Removed};
    use flotilla_raft::{ClockJump, CommitReason};
    use flotilla_replica::Event;
    use flotilla_sim::{Place, Scenario, SimEvent, SimEventKind, World};
    use flotilla_types::{Duration, HEADER, Index, Instant, NodeId, Term};
    use std::sync::Arc;

    /// Three running servers.
    fn world() -> World {
        let text = format!("{HEADER}\nname = \"small\"\nend = \"1s\"\nnodes = 3");
        let scenario = Scenario::parse(&text).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        while world.nodes().iter().any(|node| node.replica().is_none()) {
            world.step().expect("they are switched on");
        }
        world
    }

    fn see(bounds: &mut ExpiryBounds, world: &World, what: SimEventKind) {
        let place = Place::Node(NodeId(1));
        bounds.observe(world, &SimEvent { place, kind: what });
    }

    #[test]
    fn keys_may_be_evicted_once_one_was() {
        let world = world();
        let mut bounds = ExpiryBounds::default();
        for (why, may_evict) in [
            (RemovalReason::Expired, false),
            (RemovalReason::EvictedByModel, true),
            (RemovalReason::Expired, true),
        ] {
            let (key, size) = ("k".into(), 1);
            let removed = vec![Removed { key, size, why }];
            let index = Index(1);
            let event = Event::KeysRemoved { index, removed };
            see(&mut bounds, &world, SimEventKind::Replica(event));
            assert_eq!(bounds.environment().may_evict, may_evict);
        }
    }

    #[test]
    fn the_extreme_clock_rates_and_any_clock_setting_are_remembered() {
        let world = world();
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
        let world = world();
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
