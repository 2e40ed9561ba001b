//! Checks that no other leader *could* be elected while a lease lasts. An election at the right
//! moment is rare, but what a lease relies on can be seen at any time: most voters refuse to vote,
//! and no successor was asked to take over (dissertation, sections 4.2.3 and 6.4.1).

use super::clock_jumps::ClockJumps;
use flotilla_raft::{Message, Raft, Role};
use flotilla_sim::{Address, Node, Payload, Place, SimEventKind, Step, World};
use flotilla_types::{NodeId, SmallSet, Term};

#[derive(Clone, Debug, Default)]
pub(crate) struct Leases {
    /// Leaders that have asked a successor to take over.
    gave_up: SmallSet<(NodeId, Term)>,
    /// How often a valid lease was compared with the voters' promises.
    pub(crate) compared: u64,
}

impl Leases {
    /// Reports a lease during which another leader could be elected.
    pub(crate) fn observe(
        &mut self,
        world: &World,
        step: &Step,
        clocks: &ClockJumps,
    ) -> Option<String> {
        for event in &step.events {
            let Place::Node(node) = event.place else {
                continue;
            };
            if let SimEventKind::Sent {
                message,
                to: Address::Node(_),
                ..
            } = &event.kind
            {
                let sent = world.network().get(*message).map(|sent| &sent.payload);
                if let Some(Payload::Peer(envelope)) = sent
                    && let Message::TimeoutNow(request) = &envelope.message
                {
                    self.gave_up.insert((node, request.term));
                }
            }
        }
        world
            .nodes()
            .iter()
            .find_map(|node| self.wrong_lease(world, node, clocks))
    }

    fn wrong_lease(&mut self, world: &World, node: &Node, clocks: &ClockJumps) -> Option<String> {
        let id = node.id();
        let raft = node.replica()?.raft();
        let now = node.clock().at(world.now());
        let until = raft.lease_until().filter(|until| now < *until)?;
        if !clocks.is_trusted(id) {
            return None;
        }

        self.compared += 1;
        let left = until.since(now);
        if self.gave_up.contains(&(id, raft.term())) {
            return Some(format!(
                "{id} has a lease for another {left}, and has asked a successor to take over"
            ));
        }

        let can_vote = |voter: NodeId| {
            let voter = world.node(voter);
            let knows_time = clocks.is_trusted(voter.id());
            voter
                .replica()
                .is_some_and(|replica| knows_time && would_vote(world, voter, replica.raft()))
        };
        if !raft.membership().quorum().is_quorum(can_vote) {
            return None;
        }
        Some(format!(
            "{id} has a lease for another {left}, but enough others could elect a new leader"
        ))
    }
}

/// Whether a server would vote for another leader now.
fn would_vote(world: &World, node: &Node, raft: &Raft) -> bool {
    let leads = matches!(raft.role(), Role::Leader(_));
    let sticks = Some(node.clock().at(world.now())) < raft.promised_until();
    !leads && !sticks && !raft.is_vote_on_hold()
}

#[cfg(test)]
mod tests {
    use super::Leases;
    use crate::slow_invariants::clock_jumps::ClockJumps;
    use flotilla_sim::{Action, Scenario, TimedAction, World};
    use flotilla_types::{Instant, NodeId, Term};
    use std::sync::Arc;

    /// The time of the actions. The answers to a heartbeat have just renewed the lease then.
    const RENEWED: Instant = Instant(1_020_000);

    /// Which lease is worth nothing, and the leader after a second.
    fn observe(actions: Vec<Action>, gave_up: Option<(NodeId, Term)>) -> (Option<String>, World) {
        let mut scenario = Scenario::new("leases", 1, 3);
        scenario.end = Instant(2_000_000);
        let timed = |action| TimedAction {
            at: RENEWED,
            action,
        };
        scenario.actions = actions.into_iter().map(timed).collect();
        let mut world = World::new(Arc::new(scenario));
        let mut leases = Leases::default();
        leases.gave_up.extend(gave_up);
        while let Some(step) = world.step().filter(|step| step.time.0 < 2_000_000) {
            let wrong = leases.observe(&world, &step, &ClockJumps::default());
            if wrong.is_some() {
                return (wrong, world);
            }
        }
        (None, world)
    }

    #[test]
    fn while_a_lease_lasts_most_voters_stick_to_the_leader() {
        let (nothing, world) = observe(Vec::new(), None);
        assert_eq!(nothing, None);

        let node = world.leader().expect("nothing fails");
        let isolate = Action::Isolate { node };
        assert_eq!(observe(vec![isolate.clone()], None).0, None);

        // Clocks differ far more than leases allow.
        let drift = |other: u32| Action::DriftClock {
            node: NodeId(other),
            ppm: if NodeId(other) == node {
                -500_000
            } else {
                500_000
            },
        };
        let (wrong, _) = observe((1..=3).map(drift).chain([isolate]).collect(), None);
        let wrong = wrong.expect("the others elect a new leader");
        assert!(wrong.contains("enough others could elect"), "{wrong}");

        let term = world.node(node).replica().expect("it runs").term();
        let (wrong, _) = observe(Vec::new(), Some((node, term)));
        let wrong = wrong.expect("it has a lease");
        assert!(wrong.contains("has asked a successor"), "{wrong}");
    }
}
