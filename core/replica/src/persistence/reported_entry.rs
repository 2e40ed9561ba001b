//! Stores a committed entry that another server has reported and this one lacks, so that it still
//! binds after a restart. `flotilla_raft` has the check itself, in `extensions/start_check.rs`.

use crate::shared::Shared;
use flotilla_raft::ReportedEntry;
use flotilla_storage::{Disk, ReportedMarker};
use flotilla_types::{Instant, NodeId};
use serde::{Deserialize, Serialize};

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

/// The marker on the disk, or on its way there.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct LackedCommit(Option<ReportedMarker>);

impl LackedCommit {
    /// Begins the check after a start, with what the run before had still lacked.
    pub(crate) fn begin_start_check(
        &mut self,
        shared: &mut Shared,
        disk: &dyn Disk,
        listed: &[NodeId],
        now: Instant,
    ) {
        self.0 = ReportedMarker::find(disk);

        let founding = shared.founding_in_log().map(|founding| founding.id);
        let stored = marked_entry(self.0, founding);
        (shared.raft).begin_start_check(now, listed, stored, &mut shared.output);
    }

    /// Brings the marker in line with what consensus lacks. It stays until the log that has caught
    /// up is durable.
    pub(crate) fn store(&mut self, shared: &mut Shared) {
        let stored = self.0;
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
            self.0 = wanted;
        }
    }
}
