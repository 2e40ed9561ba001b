//! Runs a server's [`RollCall`], as the real host does.
//!
//! A scenario without `raft.start_check` trusts its disks, even one that `init` has prepared. No
//! server keeps its clients waiting here, because its start check awaits the same servers.

use super::Status;
use crate::world::step::{Place, SimEventKind};
use crate::world::{Due, World};
use flotilla_replica::{Founders, RollCall, RollCallResult};
use flotilla_types::{Index, NodeId};

impl World {
    /// Begins the roll call of a server that has just started, if it needs one.
    pub(super) fn begin_roll_call(&mut self, id: NodeId) {
        let node = self.node(id);
        let founders = self.founders();
        let replica = node.replica().filter(|replica| {
            // The first disk of a server that joins later was not prepared with `init`.
            let has_entries = replica.raft().log().last().index > Index::ZERO;
            let is_prepared = id.0 <= founders || node.was_initialized || has_entries;
            replica.config().raft.start_check && is_prepared
        });

        let now = node.clock.at(self.now());
        let begin = |replica| RollCall::begin(replica, Founders::new(founders), self.listed(), now);
        self.node_mut(id).roll_call = replica.and_then(begin);
    }

    /// Gives each roll call the reports that reach its server, and acts on its result.
    pub(crate) fn advance_roll_calls(&mut self) {
        for index in 0..self.nodes.len() {
            let node = &mut self.nodes[index];
            let is_running = node.replica().is_some() && !node.input_queue.is_paused();
            let Some(mut call) = node.roll_call.take_if(|_| is_running) else {
                continue;
            };

            let id = node.id;
            for report in self.reports_to(id) {
                call.on_report(report.from, &report.peer);
            }
            match call.result(self.node(id).clock.at(self.now())) {
                None => self.node_mut(id).roll_call = Some(call),
                Some(RollCallResult::Passed) => {}
                Some(RollCallResult::ClusterExists { server }) => self.join_instead(id, server),
                Some(RollCallResult::MoreFounders { .. }) => {
                    unreachable!("all simulated servers have the same founders")
                }
            }
        }
    }

    /// Discards a server's unused log, and starts it again as one that has lost its data.
    fn join_instead(&mut self, id: NodeId, peer: NodeId) {
        self.record(Place::Node(id), SimEventKind::ClusterFound { peer });
        let node = self.node_mut(id);
        node.status = Status::Down;
        node.device.drop_writes();
        self.drop_queued_inputs(id);

        self.wipe_disk(id);
        self.node_mut(id).device.disk_mut().mark_as_used();
        self.schedule(self.now(), Due::Boot(id));
    }
}
