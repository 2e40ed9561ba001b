//! How the world gives writes to a server's disk, and tells the server what has become of them.

use super::Progress;
use crate::network::Bandwidth;
use crate::scenario::DiskPart;
use crate::world::step::{ActionRefusal, Place, SimEventKind};
use crate::world::{Due, World};
use flotilla_replica::{DiskQueue, Input, Write};
use flotilla_storage::DiskOp;
use flotilla_types::{NodeId, SmallSet};

impl World {
    pub(crate) fn submit(&mut self, id: NodeId, write: Write) {
        let lane = write.id.queue;
        let was_idle = self.issue(id, write);
        if was_idle {
            self.drive(id, lane);
        }
    }

    /// Records a write and queues it in its lane (log or snapshot). Returns true if the lane was
    /// idle.
    pub(crate) fn issue(&mut self, id: NodeId, write: Write) -> bool {
        let appended = write.ops.iter().map(|op| match op {
            DiskOp::Append { bytes, .. } => bytes.len() as u64,
            _ => 0,
        });
        let write_id = write.id;
        let bytes = appended.sum();
        self.record(
            Place::Node(id),
            SimEventKind::WriteIssued {
                write: write_id,
                bytes,
            },
        );
        self.node_mut(id).device.submit(write)
    }

    /// Runs a lane of a disk until it waits for the device.
    pub(crate) fn drive(&mut self, id: NodeId, lane: DiskQueue) {
        loop {
            let node = self.node_mut(id);
            let run = node.runs;
            match node.device.drive(lane) {
                Progress::Idle => return,
                Progress::Syncing(delay) => {
                    let at = self.now() + delay;
                    return self.schedule(
                        at,
                        Due::Disk {
                            node: id,
                            run,
                            lane,
                        },
                    );
                }
                Progress::Durable(write) => {
                    let is_idle = node.device.is_idle(lane);
                    self.record(Place::Node(id), SimEventKind::WriteDurable { write });
                    self.input(id, Input::Durable(write));
                    // If the lane was idle, a write that the input has caused is already driving
                    // it, so stop here.
                    if is_idle {
                        return;
                    }
                }
                Progress::Failed(write, error) => {
                    return self.input(id, Input::WriteFailed { write, error });
                }
            }
        }
    }

    /// Handles the end of a sync, unless the server has stopped since start number `run`.
    pub(crate) fn disk_synced(&mut self, id: NodeId, run: u64, lane: DiskQueue) {
        let node = self.node_mut(id);
        if node.runs != run || node.replica().is_none() {
            return;
        }
        let part = match lane {
            DiskQueue::Log => DiskPart::Log,
            DiskQueue::Snapshot => DiskPart::Snapshot,
        };
        if node.device.hangs_in(part) {
            node.device.lane(lane).is_overdue = true;
            return;
        }
        match node.device.synced(lane) {
            Some((write, error)) => self.input(id, Input::WriteFailed { write, error }),
            None => self.drive(id, lane),
        }
    }

    pub(crate) fn limit_disk(&mut self, id: NodeId, bandwidth: Option<Bandwidth>) {
        self.node_mut(id).device.bandwidth = bandwidth;
        self.record(Place::Node(id), SimEventKind::DiskLimited { bandwidth });
    }

    pub(crate) fn hang_disk(&mut self, id: NodeId) {
        if self.node(id).device.hangs {
            return self.refuse(ActionRefusal::DiskHangs { node: id });
        }
        self.node_mut(id).device.hangs = true;
        self.record(Place::Node(id), SimEventKind::DiskHangs);
    }

    pub(crate) fn hang_disk_part(&mut self, id: NodeId, part: DiskPart) {
        if self.node(id).device.hangs_in(part) {
            return self.refuse(ActionRefusal::DiskHangs { node: id });
        }
        self.node_mut(id).device.hanging_parts.insert(part);
        self.record(Place::Node(id), SimEventKind::DiskPartHangs { part });
    }

    /// Returns true if a read for a message to `to` never completes.
    pub(crate) fn read_hangs(&mut self, id: NodeId, to: NodeId) -> bool {
        let hangs = self.node(id).device.hangs_in(DiskPart::Reads);
        if hangs {
            self.record(Place::Node(id), SimEventKind::ReadHangs { to });
        }
        hangs
    }

    pub(crate) fn resume_disk(&mut self, node: NodeId) {
        let device = &mut self.node_mut(node).device;
        if !device.hangs_anywhere() {
            return self.refuse(ActionRefusal::DiskDoesNotHang { node });
        }
        device.hangs = false;
        device.hanging_parts = SmallSet::new();
        let run = self.node(node).runs;
        let mut syncs = 0;
        for lane in [DiskQueue::Log, DiskQueue::Snapshot] {
            let queue = self.node_mut(node).device.lane(lane);
            if queue.is_overdue {
                queue.is_overdue = false;
                self.schedule(self.now(), Due::Disk { node, run, lane });
                syncs += 1;
            }
        }
        self.record(Place::Node(node), SimEventKind::DiskResumed { syncs });
    }
}
