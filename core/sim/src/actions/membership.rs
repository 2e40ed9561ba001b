//! Operators' orders to add and remove members. The leader decides about them as a real one does.

use crate::world::World;
use crate::world::step::{ActionRefusal, Place, SimEventKind};
use flotilla_replica::{Input, OperatorCommand};
use flotilla_types::{Level, NodeId};

impl World {
    pub(crate) fn order_members(&mut self, add: &[NodeId], remove: &[NodeId]) {
        let leader = self.leader().map(|leader| self.node(leader));
        let leader = leader.filter(|leader| !leader.input_queue.is_paused());
        let Some((node, replica)) = leader.and_then(|node| Some((node, node.replica()?))) else {
            return self.refuse(ActionRefusal::NoLeader);
        };

        let id = node.id;
        let reports = self.reports_to(node.id);
        let highest_level = |node| {
            let has_reported = reports.iter().any(|report| report.from == node);
            has_reported.then_some(Level::NEWEST.number())
        };
        let impaired = node.alerts.health().impaired(replica);
        let order = replica.member_order(add, remove, highest_level, impaired);

        match replica.plan_change(node.clock.at(self.now()), &order) {
            Ok(change) => {
                let add = order.add;
                let remove = order.remove;
                let voters = change.voters.clone();
                self.record(
                    Place::Node(id),
                    SimEventKind::OrderAccepted {
                        add,
                        remove,
                        voters,
                    },
                );
                // The plan is valid only now, so it bypasses the input queue.
                let command = OperatorCommand::ChangeMembership(change);
                self.node_mut(id).inputs.push(Input::Operator(command));
                self.handle_inputs(id);
            }
            Err(why) => self.record(Place::Node(id), SimEventKind::OrderRefused { why }),
        }
    }
}
