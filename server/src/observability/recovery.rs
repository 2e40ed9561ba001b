//! Logs the findings of recovery: what it found and where, what it did, and what to do about it.
//!
//! Lost, corrupt or foreign data is a warning. What an ordinary crash leaves behind is `info`, and
//! the steps of every start are `debug`. The field `case` names the finding's row in
//! `core/storage/src/cases.rs`. `docs/reference/recovery.md` repeats the advice of the warnings.

use super::advice::EMPTY_DIRECTORY;
use flotilla_storage::{AsideReason, Finding, SnapshotError};
use flotilla_types::{ClusterId, NodeId};
use tracing::{debug, info, warn};

const CHECK_DISK: &str = "Check the disk for errors, and replace it if this recurs";
const CHECK_DELETIONS: &str = "Find out what removed the data, and check the disk for errors";
const CHECK_COPIES: &str =
    "Find out what put the file here. Never copy files between data directories";
const AWAIT_LEADER: &str = "If `flotilla status` shows a leader, wait, and don't stop any other \
    server. Otherwise follow its critical alerts";

/// Logs one finding. `own_cluster` is the id in this server's settings.
pub fn log(finding: &Finding, own_cluster: ClusterId, node: NodeId) {
    let case = finding.case().row().id;
    match finding {
        Finding::NeverRan
        | Finding::SegmentRead { .. }
        | Finding::HardStateFound(_)
        | Finding::SnapshotUsed { .. }
        | Finding::LogReplaced { .. }
        | Finding::EntriesFound { .. }
        | Finding::CommitRaised { .. }
        | Finding::Ready { .. } => debug!(%node, %case, ?finding, "recovery step"),

        Finding::TornTail { file, valid, lost } => info!(
            %node, %case, %file, offset = valid, bytes = lost, event = "recovery",
            "discarded an incomplete last write; expected after a crash, no action needed"
        ),
        Finding::SegmentUnfinished { file, bytes } => info!(
            %node, %case, %file, bytes, event = "recovery",
            "skipped an incomplete log segment; expected after a crash, no action needed"
        ),
        Finding::SegmentMissing {
            file,
            covered: true,
        } => info!(
            %node, %case, %file, event = "recovery",
            "skipped a missing log segment that a snapshot covers; no action needed"
        ),
        Finding::SnapshotAhead { covers, last } => info!(
            %node, %case, snapshot_index = covers.index.0, index = last.index.0, event = "recovery",
            "snapshot is ahead of the log; continuing from the snapshot, no action needed"
        ),
        Finding::IntactPartKept {
            covers,
            entries,
            file,
        } => info!(
            %node, %case, %file, snapshot_index = covers.index.0, entries, event = "recovery",
            "started a new log from the intact data"
        ),

        Finding::Damaged {
            file,
            offset,
            fault,
            covered,
        } => {
            let action = if *covered {
                "a snapshot covers it, so nothing is lost"
            } else {
                "truncated the log at this offset"
            };
            warn!(
                %node, %case, %file, offset, error = fault.to_string(), advice = CHECK_DISK,
                event = "recovery",
                "log corruption detected; {action}"
            );
        }
        Finding::TermBehind { found, term } => warn!(
            %node, %case, index = found.index.0, entry_term = found.term.0, term = term.0,
            advice = CHECK_DISK, event = "recovery",
            "a term record is missing from the log; adopting the highest term on disk"
        ),
        Finding::SnapshotTermBehind {
            covers,
            last: entry,
        }
        | Finding::SnapshotConflict {
            covers,
            held: entry,
        } => warn!(
            %node, %case, snapshot_index = covers.index.0, snapshot_term = covers.term.0,
            index = entry.index.0, term = entry.term.0, advice = CHECK_DISK, event = "recovery",
            "snapshot conflicts with the log; keeping only the snapshot"
        ),
        Finding::Diverged => warn!(
            %node, %case, advice = "Check this machine's memory. If it is healthy, report a bug",
            event = "recovery",
            "state diverged from the majority in the last run; quarantining all data"
        ),

        Finding::DataMissing { .. } => warn!(
            %node, %case, advice = EMPTY_DIRECTORY, event = "recovery",
            "data directory is empty; starting without a vote"
        ),
        Finding::LogMissing { snapshots } => warn!(
            %node, %case, snapshots, advice = CHECK_DELETIONS, event = "recovery",
            "write-ahead log (wal-*.log) is missing; recovering from a snapshot alone"
        ),
        Finding::SegmentMissing {
            file,
            covered: false,
        } => warn!(
            %node, %case, %file, advice = CHECK_DELETIONS, event = "recovery",
            "log segment is missing; keeping only the intact part of the log"
        ),
        Finding::SnapshotMissing { covers, file } => warn!(
            %node, %case, %file, index = covers.index.0, advice = CHECK_DELETIONS,
            event = "recovery",
            "snapshot is missing; falling back to an older snapshot or the log"
        ),
        Finding::Gap { covered, first } => warn!(
            %node, %case, snapshot_index = covered.0, index = first.0, advice = CHECK_DELETIONS,
            event = "recovery",
            "entries are missing between the snapshot and the log; a leader must resend them"
        ),
        Finding::CommitBeyondLog { commit, last } => warn!(
            %node, %case, commit = commit.0, index = last.0, advice = CHECK_DISK,
            event = "recovery",
            "committed entries are missing from the log; a leader must resend them"
        ),
        Finding::Superseded { by } => warn!(
            %node, %case, incarnation = by.0,
            advice = "Check whether the disk was restored from an old copy, or ignores fsync",
            event = "recovery",
            "data directory is outdated; keeping what is left"
        ),
        Finding::NewIncarnation { term, incarnation } => warn!(
            %node, %case, term = term.0, incarnation = incarnation.0, advice = AWAIT_LEADER,
            event = "recovery",
            "data may be missing; not voting until caught up with a leader"
        ),

        Finding::OtherCluster { cluster } => warn!(
            %node, %case, found = %cluster, configured = %own_cluster,
            advice = format!(
                "Check `dir` and `cluster`. To use this data, restart with `cluster` {cluster}"
            ),
            event = "recovery",
            "data directory belongs to another cluster; quarantining its files"
        ),
        Finding::StraySegment { file, found } => warn!(
            %node, %case, %file, owner = found.to_string(), advice = CHECK_COPIES,
            event = "recovery",
            "log segment belongs to another log; quarantining it"
        ),
        Finding::TakenBack { cluster, files } => warn!(
            %node, %case, files, mistaken_cluster = %cluster, event = "recovery",
            "restored files quarantined under a wrong cluster id; no action needed"
        ),

        Finding::SetAside {
            file,
            quarantine,
            why,
        } => log_quarantine(node, case, file, quarantine, why),
    }
}

fn log_quarantine(node: NodeId, case: &str, file: &str, moved_to: &str, reason: &AsideReason) {
    match reason {
        AsideReason::ObsoleteNote
        | AsideReason::EarlierIncarnation
        | AsideReason::SnapshotUnnamed
        | AsideReason::SnapshotUnfinished => {
            info!(
                %node, %case, %file, %moved_to, event = "recovery",
                "quarantined a leftover file; no action needed"
            );
        }
        // Another finding has the warning about the cause.
        AsideReason::OtherCluster
        | AsideReason::Stray
        | AsideReason::OldLog
        | AsideReason::DamageCovered
        | AsideReason::BesideTakenBack => info!(
            %node, %case, %file, %moved_to, event = "recovery",
            "file quarantined"
        ),
        AsideReason::SnapshotForeign { found } => warn!(
            %node, %case, %file, %moved_to, owner = found.to_string(), advice = CHECK_COPIES,
            event = "recovery",
            "snapshot belongs to another cluster or server; quarantined it"
        ),
        AsideReason::SnapshotDamaged {
            error: error @ SnapshotError::NotTheNamed { .. },
        } => warn!(
            %node, %case, %file, %moved_to, error = error.to_string(), advice = CHECK_COPIES,
            event = "recovery",
            "this snapshot file was replaced; falling back to an older snapshot or the log"
        ),
        AsideReason::SnapshotDamaged { error } => warn!(
            %node, %case, %file, %moved_to, error = error.to_string(), advice = CHECK_DISK,
            event = "recovery",
            "snapshot corruption detected; falling back to an older snapshot or the log"
        ),
    }
}
