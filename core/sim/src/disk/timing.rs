//! The timing of a simulated disk. Writes queue in two independent lanes, one for the log and one
//! for snapshots, and each sync takes time. `disk.rs` holds the contents.

mod driver;

use super::{CrashReport, SimDisk, Survivors, Unsynced};
use crate::network::Bandwidth;
use crate::node::persisted_state::StoredState;
use crate::scenario::{DiskConfig, DiskPart, Keep};
use flotilla_replica::{DiskQueue, Write, WriteId};
use flotilla_storage::{DiskError, DiskOp};
use flotilla_types::{Duration, Rng, SmallSet};
use std::sync::{Arc, OnceLock};

#[derive(Clone, Debug)]
pub struct Device {
    /// The contents. Change them only through `disk_mut`.
    disk: SimDisk,
    /// The cached result of `stored`, which is dropped when the disk changes.
    stored: OnceLock<Option<Arc<StoredState>>>,
    changes: u64,
    config: DiskConfig,
    /// How many times as long as configured a sync takes.
    slowness: u32,
    hangs: bool,
    hanging_parts: SmallSet<DiskPart>,
    /// The write bandwidth of each lane.
    bandwidth: Option<Bandwidth>,
    /// The random stream of sync latencies.
    latencies: Rng,
    /// The random stream of crashes. It is separate, so crashes don't shift the latencies.
    crashes: Rng,
    log: LaneQueue,
    snapshot: LaneQueue,
}

/// The writes of one lane. The first one is in progress.
#[derive(Clone, Debug, Default)]
struct LaneQueue {
    writes: Vec<Write>,
    /// How many operations of the first write are done.
    done: usize,
    /// Whether the current sync would be done if the disk did not hang.
    is_overdue: bool,
    /// The bytes appended since the last sync began.
    unsynced_bytes: u64,
}

/// The state of a lane after [`Device::drive`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Progress {
    /// A sync takes this long.
    Syncing(Duration),
    Durable(WriteId),
    Failed(WriteId, DiskError),
    /// No writes are left.
    Idle,
}

impl Device {
    /// Creates an empty device, with one random stream for latencies and one for crashes.
    #[must_use]
    pub fn new(config: DiskConfig, latencies: Rng, crashes: Rng) -> Device {
        let log = LaneQueue::default();
        let snapshot = LaneQueue::default();
        Device {
            disk: SimDisk::new(config.capacity_bytes),
            stored: OnceLock::new(),
            changes: 0,
            config,
            slowness: 1,
            hangs: false,
            hanging_parts: SmallSet::new(),
            bandwidth: None,
            latencies,
            crashes,
            log,
            snapshot,
        }
    }

    #[must_use]
    pub fn disk(&self) -> &SimDisk {
        &self.disk
    }

    pub(crate) fn disk_mut(&mut self) -> &mut SimDisk {
        self.stored.take();
        self.changes += 1;
        &mut self.disk
    }

    /// Returns a counter of changes. Within one branch of a run, an equal count means an equal
    /// disk.
    #[must_use]
    pub fn changes(&self) -> u64 {
        self.changes
    }

    /// Returns what a server would find here after a crash. Reads the whole disk once after each
    /// change, so ask only while no server writes.
    #[must_use]
    pub fn stored(&self) -> Option<&StoredState> {
        let read = || StoredState::on(&self.disk).map(Arc::new);
        self.stored.get_or_init(read).as_deref()
    }

    /// How many times as long as configured a sync takes.
    #[must_use]
    pub fn slowness(&self) -> u32 {
        self.slowness
    }

    /// Makes each sync take `factor` times as long as configured.
    pub fn slow_down(&mut self, factor: u32) {
        self.slowness = factor;
    }

    #[must_use]
    pub fn bandwidth(&self) -> Option<Bandwidth> {
        self.bandwidth
    }

    /// Tells whether the disk is smaller than configured.
    pub(crate) fn is_shrunk(&self) -> bool {
        let configured = self.config.capacity_bytes.bytes().unwrap_or(u64::MAX);
        self.disk
            .capacity()
            .bytes()
            .is_some_and(|bytes| bytes < configured)
    }

    /// Tells whether no sync returns.
    #[must_use]
    pub fn hangs(&self) -> bool {
        self.hangs
    }

    /// Tells whether this part hangs, by itself or because all syncs do.
    #[must_use]
    pub fn hangs_in(&self, part: DiskPart) -> bool {
        self.hanging_parts.contains(&part) || (self.hangs && part != DiskPart::Reads)
    }

    /// Returns the parts that were made to hang individually.
    #[must_use]
    pub fn hanging_parts(&self) -> &SmallSet<DiskPart> {
        &self.hanging_parts
    }

    #[must_use]
    pub fn hangs_anywhere(&self) -> bool {
        self.hangs || !self.hanging_parts.is_empty()
    }

    /// Queues a write. Returns true if the lane was idle, so that the caller must drive it.
    pub fn submit(&mut self, write: Write) -> bool {
        let lane = self.lane(write.id.queue);
        lane.writes.push(write);
        lane.writes.len() == 1
    }

    pub(crate) fn is_idle(&mut self, lane: DiskQueue) -> bool {
        self.lane(lane).writes.is_empty()
    }

    /// Runs operations until the lane waits for a sync or a write is done.
    pub fn drive(&mut self, lane: DiskQueue) -> Progress {
        loop {
            let queue = self.lane(lane);
            let Some(write) = queue.writes.first() else {
                return Progress::Idle;
            };
            let id = write.id;
            let next = write.ops.get(queue.done);
            match next {
                None => {
                    queue.writes.remove(0);
                    queue.done = 0;
                    return Progress::Durable(id);
                }
                Some(op) if op.is_barrier() => {
                    let drawn = self.config.sync_latency.draw(&mut self.latencies);
                    let slowed = drawn.0.saturating_mul(u64::from(self.slowness));
                    let bytes = std::mem::take(&mut self.lane(lane).unsynced_bytes);
                    let writing = self
                        .bandwidth
                        .map_or(0, |bandwidth| bandwidth.time_for(bytes).0);
                    return Progress::Syncing(Duration(slowed.saturating_add(writing)));
                }
                Some(op) => {
                    let op = op.clone();
                    queue.done += 1;
                    if let DiskOp::Append { bytes, .. } = &op {
                        queue.unsynced_bytes += bytes.len() as u64;
                    }
                    if let Err(error) = self.disk_mut().execute(op) {
                        return Progress::Failed(id, error);
                    }
                }
            }
        }
    }

    /// Completes the sync that the lane waited for. Returns the write and its error if it failed.
    pub fn synced(&mut self, lane: DiskQueue) -> Option<(WriteId, DiskError)> {
        let queue = self.lane(lane);
        let write = queue.writes.first()?;
        let id = write.id;
        let op = write.ops.get(queue.done).cloned()?;
        queue.done += 1;
        self.disk_mut().execute(op).err().map(|error| (id, error))
    }

    /// Executes the writes of a lane up to this one at once.
    pub(crate) fn complete(&mut self, last: WriteId) {
        while self
            .lane(last.queue)
            .writes
            .first()
            .is_some_and(|write| write.id <= last)
        {
            for op in self.lane(last.queue).writes.remove(0).ops {
                // Only replays come here, and the recording says whether the write failed.
                let _ = self.disk_mut().execute(op);
            }
        }
    }

    /// Simulates a power failure. Queued writes are lost, and `keep` decides what survives of the
    /// page cache.
    pub fn crash(&mut self, keep: &Keep) -> CrashReport {
        self.drop_writes();
        let unsynced = self.disk.unsynced();
        let survivors = match keep {
            Keep::Drawn => self.draw_survivors(&unsynced),
            Keep::Nothing => Survivors::default(),
            Keep::Everything => Survivors::everything(&unsynced),
            Keep::First { bytes, names } => Survivors::first(&unsynced, *bytes, *names),
            Keep::Only { appends, names } => Survivors::only(&unsynced, appends, names),
        };
        self.disk_mut().crash(&survivors)
    }

    /// Drops the queued writes when the process ends. The machine runs on, so the page cache stays.
    pub(crate) fn drop_writes(&mut self) {
        self.log = LaneQueue::default();
        self.snapshot = LaneQueue::default();
    }

    fn draw_survivors(&mut self, unsynced: &Unsynced) -> Survivors {
        let config = &self.config;
        let rng = &mut self.crashes;
        let appends = unsynced.appends.iter().map(|append| {
            if rng.chance(config.survival_ppm) {
                append.bytes
            } else if rng.chance(config.torn_ppm) {
                rng.below(append.bytes)
            } else {
                0
            }
        });
        let appends = appends.collect();
        let names = unsynced.names.iter();
        let names = names.map(|_| rng.chance(config.name_survival_ppm));
        Survivors {
            appends,
            names: names.collect(),
        }
    }

    fn lane(&mut self, lane: DiskQueue) -> &mut LaneQueue {
        match lane {
            DiskQueue::Log => &mut self.log,
            DiskQueue::Snapshot => &mut self.snapshot,
        }
    }
}
