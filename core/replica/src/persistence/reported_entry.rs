//! Stores a committed entry that another server has reported and this one lacks, so that it still
//! binds after a restart. `flotilla_raft` has the check itself, in `extensions/start_check.rs`.

use crate::server::Replica;
use flotilla_raft::ReportedEntry;
use flotilla_storage::{Disk, ReportedMarker};
use flotilla_types::{Instant, NodeId};

/// Returns the entry that a marker names, unless it is of another founding than the log's.
pub(crate) fn marked_entry(
    marker: Option<ReportedMarker>,
    founding: Option<u64>,
) -> Option<ReportedEntry> {
    let marker = marker.filter(|marker| Some(marker.founding) == founding)?;
    Some(ReportedEntry {
        by: marker.by,
        entry: marker.entry,
        is_committed: true,
    })
}

impl Replica {
    /// Begins the check after a start, with what the run before had still lacked.
    pub(crate) fn begin_start_check(&mut self, disk: &dyn Disk, listed: &[NodeId], now: Instant) {
        self.reported = ReportedMarker::find(disk);
        let shared = &mut self.shared;
        let founding = shared.founding_in_log().map(|founding| founding.id);
        let stored = marked_entry(self.reported, founding);
        (shared.raft).begin_start_check(now, listed, stored, &mut shared.output);
    }

    /// Brings the marker in line with what consensus lacks. It stays until the log that has caught
    /// up is durable.
    pub(crate) fn store_lacked_commit(&mut self) {
        let shared = &mut self.shared;
        let stored = self.reported;
        let lacked = shared.raft.lacked_commit().zip(shared.founding_in_log());
        let wanted = lacked.map(|(reported, founding)| ReportedMarker {
            founding: founding.id,
            by: reported.by,
            entry: reported.entry,
        });
        let is_needed = |marker: &ReportedMarker| {
            shared.raft.durable_last() < marker.entry.index.min(shared.raft.log().last().index)
        };
        let wanted = wanted.or(stored.filter(is_needed));

        if wanted != stored {
            let ops = ReportedMarker::replace(stored, wanted);
            shared.log_queue.add_ops(ops);
            self.reported = wanted;
        }
    }
}
