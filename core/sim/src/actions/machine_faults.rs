//! Faults of machines and disks: crashes, killed processes, corrupt and lost data, and a new
//! cluster on old machines.

use crate::disk::capacity::Capacity;
use crate::disk::{DamageError, DiskImage};
use crate::network::Payload;
use crate::node::Status;
use crate::scenario::Keep;
use crate::world::World;
use crate::world::step::{ActionRefusal, LossReason, Place, SimEventKind};
use flotilla_types::{Instant, NodeId};
use std::sync::Arc;

/// A saved copy of a server's disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedDisk {
    /// The server whose disk was copied.
    pub of: NodeId,
    pub saved_at: Instant,
    pub disk: DiskImage,
}

impl World {
    pub(crate) fn crash(&mut self, id: NodeId, keep: &Keep) {
        if !self.node(id).powered {
            return self.refuse(ActionRefusal::IsDown { node: id });
        }
        self.lose_power(id, keep);
    }

    pub(crate) fn lose_power(&mut self, id: NodeId, keep: &Keep) {
        let now = self.now();
        let report = self.node_mut(id).lose_power(now, keep);
        let bytes = report.kept;
        let names = report.names_kept();
        let zeros = report.files.iter().map(|file| file.zeros).sum();
        self.record(Place::Node(id), SimEventKind::Crashed { lost: report.lost });
        if bytes + names > 0 {
            let survived = SimEventKind::UnsyncedSurvived {
                bytes,
                names,
                zeros,
            };
            self.record(Place::Node(id), survived);
        }
        self.drop_queued_inputs(id);
    }

    /// Pauses a server's process. Inputs wait until the server resumes or ends. Its clock runs on,
    /// so its timers become overdue.
    pub(crate) fn pause(&mut self, id: NodeId) {
        let now = self.now();
        let node = self.node_mut(id);
        if node.state().is_none() {
            return self.refuse(ActionRefusal::IsDown { node: id });
        }
        if node.input_queue.is_paused() && !node.input_queue.is_paused_by_throttle() {
            return self.refuse(ActionRefusal::IsPaused { node: id });
        }
        node.input_queue.pause(now);
        self.record(Place::Node(id), SimEventKind::Paused);
    }

    pub(crate) fn resume(&mut self, id: NodeId) {
        let now = self.now();
        let node = self.node_mut(id);
        if !node.input_queue.is_paused() {
            return self.refuse(ActionRefusal::NotPaused { node: id });
        }
        node.input_queue.resume(now);
        node.alerts.mark_stale();
        let waiting = node.input_queue.waiting() as u64;
        self.record(Place::Node(id), SimEventKind::Resumed { waiting });
    }

    /// Slows a server down. The machine stays slow when its server restarts.
    pub(crate) fn slow_server(&mut self, id: NodeId, factor: u32) {
        let now = self.now();
        self.node_mut(id).input_queue.slow_down(now, factor);
        self.record(Place::Node(id), SimEventKind::ServerSlowed { factor });
    }

    /// Ends a server's process. Unlike a crash, this keeps the page cache.
    pub(crate) fn kill(&mut self, id: NodeId) {
        let node = self.node_mut(id);
        if matches!(node.status, Status::Down) {
            return self.refuse(ActionRefusal::IsDown { node: id });
        }
        node.status = Status::Down;
        node.alerts.mark_stale();
        node.device.drop_writes();
        let appends = node.device.disk().unsynced().appends;
        let unsynced = appends.iter().map(|append| append.bytes).sum();
        self.record(Place::Node(id), SimEventKind::Killed { unsynced });
        self.drop_queued_inputs(id);
    }

    /// Starts a new cluster on the same machines. Every server gets an empty disk, but those in
    /// `except` keep theirs and stay down. Client connections break. Messages of the old cluster
    /// stay in flight, and servers reject them.
    pub(crate) fn recreate_cluster(&mut self, except: &[NodeId]) {
        self.recreations += 1;
        let cluster = self.cluster();
        let except = except.to_vec();
        let recreated = SimEventKind::ClusterRecreated {
            cluster,
            except: except.clone(),
        };
        self.record(Place::World, recreated);

        self.break_connections();
        let ids: Vec<NodeId> = self.nodes.iter().map(|node| node.id).collect();
        for id in &ids {
            if self.node(*id).powered {
                self.lose_power(*id, &Keep::Drawn);
            }
        }

        for id in ids.into_iter().filter(|id| !except.contains(id)) {
            self.wipe_disk(id);
            // The server never belonged to this cluster, so it can't have lost anything.
            self.node_mut(id).device.disk_mut().replace_with_new();
            self.start(id);
        }
    }

    fn break_connections(&mut self) {
        let of_clients = self.network.in_flight();
        let of_clients = of_clients.filter(|sent| !matches!(sent.payload, Payload::Peer(_)));
        let ids: Vec<_> = of_clients.map(|sent| sent.id).collect();
        for id in ids {
            self.drop_message(id, LossReason::ClusterGone);
        }
    }

    pub(crate) fn corrupt(&mut self, id: NodeId, file: &str, offset: u64, bit: u8) {
        let disk = self.node_mut(id).device.disk_mut();
        if let Err(error) = disk.flip_bit(file, offset, bit) {
            return self.refuse(damage_refusal(id, file, &error));
        }
        let file = file.into();
        let flipped = SimEventKind::BitFlipped { file, offset, bit };
        self.record(Place::Node(id), flipped);
    }

    pub(crate) fn tear(&mut self, id: NodeId, file: &str, bytes: u64) {
        if self.refuse_if_running(id) {
            return;
        }
        let disk = self.node_mut(id).device.disk_mut();
        if let Err(error) = disk.tear(file, bytes) {
            return self.refuse(damage_refusal(id, file, &error));
        }
        let file = file.into();
        self.record(Place::Node(id), SimEventKind::FileTorn { file, bytes });
    }

    pub(super) fn remove_file(&mut self, id: NodeId, file: &str) {
        if self.refuse_if_running(id) {
            return;
        }
        let disk = self.node_mut(id).device.disk_mut();
        if let Err(error) = disk.remove_durably(file) {
            return self.refuse(damage_refusal(id, file, &error));
        }
        let file = file.into();
        self.record(Place::Node(id), SimEventKind::FileRemoved { file });
    }

    pub(crate) fn wipe_disk(&mut self, id: NodeId) {
        if self.refuse_if_running(id) {
            return;
        }
        let disk = self.node_mut(id).device.disk_mut();
        let files = disk.files().count() as u64;
        let bytes = disk.used();
        disk.wipe();
        self.record(Place::Node(id), SimEventKind::DiskWiped { files, bytes });
    }

    pub(crate) fn resize_disk(&mut self, id: NodeId, bytes: Option<u64>) {
        let node = self.node_mut(id);
        let disk = node.device.disk_mut();
        disk.set_capacity(bytes.map_or(Capacity::Unlimited, Capacity::Bytes));
        let resized = SimEventKind::DiskResized {
            capacity: bytes,
            used: disk.used(),
        };
        node.alerts.mark_stale();
        self.record(Place::Node(id), resized);
    }

    pub(super) fn slow_disk(&mut self, id: NodeId, factor: u32) {
        self.node_mut(id).device.slow_down(factor);
        self.record(Place::Node(id), SimEventKind::DiskSlowed { factor });
    }

    pub(crate) fn fail_syncs(&mut self, id: NodeId, count: u64) {
        self.node_mut(id).device.disk_mut().fail_syncs(count);
        self.record(Place::Node(id), SimEventKind::SyncsWillFail { count });
    }

    pub(super) fn keep_image(&mut self, id: NodeId, image: &str) {
        let disk = self.node(id).device.disk().image();
        let kept = SimEventKind::DiskSaved {
            image: image.into(),
            files: disk.files(),
            bytes: disk.bytes(),
        };
        let copy = SavedDisk {
            of: id,
            saved_at: self.now(),
            disk,
        };
        self.saved_disks.insert(image.into(), Arc::new(copy));
        self.record(Place::Node(id), kept);
    }

    pub(super) fn restore_image(&mut self, id: NodeId, image: &str) {
        if self.refuse_if_running(id) {
            return;
        }
        let Some(copy) = self.saved_disks.get(image).cloned() else {
            let image = image.into();
            return self.refuse(ActionRefusal::NoSuchImage { image });
        };
        self.node_mut(id).device.disk_mut().restore(&copy.disk);
        let restored = SimEventKind::DiskRestored {
            image: image.into(),
            of: copy.of,
            saved_at: copy.saved_at,
        };
        self.record(Place::Node(id), restored);
    }

    /// Refuses the action if the server runs: its files must not change then.
    pub(super) fn refuse_if_running(&mut self, id: NodeId) -> bool {
        let runs = self.node(id).replica().is_some();
        if runs {
            self.refuse(ActionRefusal::MustNotRun { node: id });
        }
        runs
    }
}

fn damage_refusal(node: NodeId, file: &str, error: &DamageError) -> ActionRefusal {
    let file = file.into();
    match error {
        DamageError::NoSuchFile => ActionRefusal::NoSuchFile { node, file },
        DamageError::BeyondEnd { len } => ActionRefusal::BeyondEnd {
            node,
            file,
            len: *len,
        },
    }
}
