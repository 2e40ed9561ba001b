//! Checks orders, an operator's requests to add or remove servers: the members become those that
//! the operator has asked for, and no order merges with an unfinished one.

use flotilla_raft::Membership;
use flotilla_replica::Event;
use flotilla_sim::{SimEventKind, Step, World};
use flotilla_types::words::list;
use flotilla_types::{Duration, Instant, NodeId, Term};
use std::sync::Arc;

/// How soon a leader must begin an accepted order. It may batch its inputs first.
const BEGINS_WITHIN: Duration = Duration::millis(50);

#[derive(Clone, Debug, Default)]
pub(super) struct MembershipChecker {
    /// The leader after the step before, and its members.
    before: Option<((NodeId, Term), Arc<Membership>)>,
    /// The order that this leader has accepted, and not begun yet.
    accepted: Option<Order>,
    /// The first voters, and those of all orders. A new leader may lack the newest orders, so it
    /// may have any of these.
    requested: Vec<Vec<NodeId>>,
}

#[derive(Clone, Debug)]
struct Order {
    at: Instant,
    voters: Vec<NodeId>,
    /// Whether it came during an unfinished one, and does not cancel that.
    overlaps: bool,
}

/// The voters once all changes are complete.
fn goal(members: &Membership) -> &[NodeId] {
    members
        .wanted
        .as_ref()
        .map_or(&members.voters, |wanted| &wanted.voters)
}

impl Order {
    fn new(at: Instant, members: &Membership, add: &[NodeId], remove: &[NodeId]) -> Order {
        let mut voters = [&members.voters, add].concat();
        voters.retain(|node| !remove.contains(node));
        voters.sort();
        let cancels = add.is_empty() && remove == members.learners;
        Order {
            at,
            voters,
            overlaps: !members.learners.is_empty() && !cancels,
        }
    }
}

impl MembershipChecker {
    pub(super) fn has_orders(&self) -> bool {
        // The first element of `requested` is the initial membership.
        self.accepted.is_some() || self.requested.len() > 1
    }

    /// Tells whether an accepted order would have to begin. Only a leader that stays owes that.
    pub(super) fn is_judging(&self, world: &World) -> bool {
        self.before
            .as_ref()
            .is_some_and(|((leader, _), _)| world.leader() == Some(*leader))
    }

    /// Returns which members are wrong.
    pub(super) fn observe(&mut self, world: &World, step: &Step) -> Option<String> {
        for event in &step.events {
            match (&event.kind, &self.before) {
                (SimEventKind::OrderAccepted { add, remove, .. }, Some((_, members))) => {
                    self.accepted = Some(Order::new(step.time, members, add, remove));
                }
                // The operator learns of the refusal, so the order no longer counts.
                (SimEventKind::Replica(Event::OperatorRefused { .. }), _) => self.accepted = None,
                _ => {}
            }
        }

        let replica = world.node(world.leader()?).replica()?;
        let leader = (replica.id(), replica.term());
        let members = replica.raft().membership();
        let id = replica.id();
        let voters = goal(members);
        let Some((earlier, before)) = self.before.replace((leader, Arc::clone(members))) else {
            self.requested.push(voters.to_vec());
            return None;
        };
        if earlier != leader {
            self.accepted = None;
            if self.requested.iter().any(|requested| requested == voters) {
                return None;
            }
            return Some(format!(
                "{id} leads toward the voters {}, for which no order has asked",
                list(voters)
            ));
        }
        if members.wanted.is_none() && !members.learners.is_empty() {
            return Some(format!(
                "no order is unfinished, and {} stay as learners",
                list(&members.learners)
            ));
        }

        let has_changed = voters != goal(&before);
        let order = self
            .accepted
            .take_if(|order| has_changed || order.at + BEGINS_WITHIN < step.time);
        let Some(order) = order else {
            if !has_changed {
                return None;
            }
            return Some(format!(
                "{id} makes {} the voters without an order",
                list(voters)
            ));
        };

        self.requested.push(order.voters.clone());
        if order.overlaps {
            return Some(format!(
                "{id} accepts an order while another one is unfinished"
            ));
        }
        if order.voters != voters {
            return Some(format!(
                "the operator has asked for the voters {}, and gets {}",
                list(&order.voters),
                list(voters)
            ));
        }
        None
    }
}
