//! A server tells its leader what it promises for leases, and keeps that promise across restarts.
//! `flotilla_raft` has the rest, in `extensions/promises.rs`.
//!
//! Invariant: the disk never names a shorter promise than one that a leader may still count on.

use crate::legacy::Rule;
use crate::shared::Shared;
use flotilla_cache::{Apply, Command, Operation, StampedCommand};
use flotilla_raft::{Config, Entry, Payload};
use flotilla_storage::{Disk, DiskOp, promise_marker};
use flotilla_types::{Duration, Index, Term};
use serde::{Deserialize, Serialize};

/// What a disk names if it has no marker: the promise of 150 ms with 1% of drift. So a
/// cluster with the core's default settings needs no further write before its first lease.
const WITHOUT_MARKER: Duration = Duration::micros(148_514);

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct StoredPromise {
    marker: Option<Duration>,
    /// The number of the write that replaces the marker, and the new promise.
    storing: Option<(u64, Duration)>,
    /// Whether the next run is sure to find a level with promises on the disk, and so to keep them.
    is_level_durable: bool,
}

impl StoredPromise {
    /// Returns the promise that the next run would keep, if the server crashed now.
    fn durable(&self) -> Duration {
        let old = self.marker.unwrap_or(WITHOUT_MARKER);
        self.storing.map_or(old, |(_, new)| old.min(new))
    }

    /// Notes that a write to the log's queue has finished.
    pub(crate) fn on_written(&mut self, write: u64) {
        if let Some((_, promise)) = self.storing.take_if(|(number, _)| *number <= write) {
            self.marker = Some(promise);
        }
    }

    /// Makes a server that starts keep what its earlier runs may have promised.
    pub(crate) fn restore(&mut self, shared: &mut Shared, disk: &dyn Disk) {
        self.marker = promise_marker::find(disk);

        if has_promises_at(shared, shared.raft.log().last().index) {
            shared.raft.keep_promise(self.durable());
        }
    }

    /// Switches promises on with their level, and brings the marker in line with the settings.
    pub(crate) fn advance(&mut self, shared: &mut Shared) {
        // A new cluster has its first lease before the founding is applied.
        let needed = shared.applied.index.max(shared.founding_index());
        let has_promises = has_promises_at(shared, needed);
        shared.raft.count_promises(has_promises);

        self.is_level_durable |= shared.raft.durable_last() >= needed;
        self.is_level_durable &= has_promises;

        let promise = shared.config.raft.promise();
        let may_replace = has_promises
            && Rule::Promises.holds_at(shared.level())
            && self.storing.is_none()
            && shared.raft.earlier_promise().is_none();
        if may_replace && promise != self.durable() {
            let ops = promise_marker::replace(self.marker, promise);
            shared.log_queue.add_ops(ops);
            self.storing = Some((shared.log_queue.next_write(), promise));
        }
    }

    /// Returns what this server promises the leader of `term`, if it can promise anything yet.
    pub(crate) fn promise_for(&self, shared: &Shared, term: Term) -> Option<Duration> {
        let may_promise = self.is_level_durable && shared.raft.may_promise_for(term);
        let promise = shared.config.raft.promise();
        may_promise.then(|| promise.min(self.durable()))
    }
}

/// Returns the operations that prepare a new disk for a server with these settings.
pub(crate) fn first_marker(config: &Config) -> Vec<DiskOp> {
    match config.promise() {
        WITHOUT_MARKER => Vec::new(),
        promise => promise_marker::replace(None, promise),
    }
}

/// Tells whether the cluster has promises once the entries up to `index` are applied.
fn has_promises_at(shared: &Shared, index: Index) -> bool {
    let applied = shared.applied.index;
    let mut pending = shared.raft.log().range(applied, index.max(applied));
    Rule::Promises.holds_at(shared.level()) || pending.any(begins_promises)
}

fn begins_promises(entry: &Entry) -> bool {
    let Payload::Command(bytes) = &entry.payload else {
        return false;
    };
    let level = match StampedCommand::decode(bytes).map(|stamped| stamped.command) {
        Ok(Command::Found(founding)) => Some(founding.level),
        Ok(Command::Apply(Apply {
            operation: Operation::RaiseLevel(level),
            ..
        })) => Some(level),
        _ => None,
    };
    level.is_some_and(|level| Rule::Promises.holds_at(level))
}
