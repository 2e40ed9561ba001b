//! Decides what a server starts with, given its disk.
//!
//! [`recover`] is a pure function. It returns the state, the repairs that the host must execute,
//! and a report; each finding names its case in `cases.rs`. It never deletes a file to make a start
//! succeed: it quarantines what it cannot use. The write-ahead log decides, and a snapshot counts
//! only if the log names it.
//!
//! `segments.rs` finds and reads the server's own segments. If they contain everything that the
//! server may have acknowledged, the log continues ([`Recovery::keep_incarnation`]). Otherwise the
//! server writes the best intact state to a new log and begins a new incarnation, whose vote is on
//! hold ([`Recovery::begin_incarnation`]).

mod assemble;
mod snapshots;

use super::cases::Case;
use super::config::Config;
use super::disk::{Disk, DiskOp};
use super::quarantine;
use super::record::{HardState, Identity, LogEntry, Record};
use super::recovery_markers::{DIVERGED, SUPERSEDED};
use super::report::{AsideReason, Finding, RecoveryError, Report};
use super::rules::{Naming, Owner, file_owner, snapshot_named};
use super::segments::{self, Reading, Sorted};
use super::snapshot::{SnapshotError, SnapshotFile};
use super::stop_record::StopRecord;
use super::streaming_recovery::Unloading;
use super::unquarantine::Unquarantine;
use super::wal::{LogState, Wal, segment_file};
use assemble::{Assembled, State, assemble, used};
use flotilla_types::{Incarnation, Index, SmallMap, Term};
use serde::Serialize;
use snapshots::Snapshots;

/// Whether the disk has everything that the server acknowledged.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Completeness {
    Complete,
    /// Something may be missing, so the server begins a new incarnation. Its vote is on hold until
    /// it has caught up. Lists the cases that led to this, in the order in which recovery found
    /// them.
    MayBeIncomplete(Vec<Case>),
}

/// What a server starts with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovered {
    /// The server, with the incarnation under which it continues.
    pub identity: Identity,
    pub completeness: Completeness,
    pub hard_state: HardState,
    /// The commit index, which is at least the last entry of the snapshot.
    pub commit: Index,
    /// The newest usable snapshot.
    pub snapshot: Option<SnapshotFile>,
    /// The entries after the snapshot, without gaps.
    pub entries: Vec<LogEntry>,
    pub wal: Wal,
    /// The host must make these durable before the server answers anything: syncs of files that may
    /// be in the page cache only, new records, and renames of files that are quarantined.
    pub repairs: Vec<DiskOp>,
    pub report: Report,
}

impl Recovered {
    /// Returns [`Recovered::snapshot`] under the name that its file has before the repairs.
    #[must_use]
    pub fn snapshot_before_repairs(&self) -> Option<SnapshotFile> {
        let mut snapshot = self.snapshot.clone()?;
        for op in self.repairs.iter().rev() {
            if let DiskOp::Rename { from, to } = op
                && *to == snapshot.mark.file
            {
                snapshot.mark.file.clone_from(from);
                break;
            }
        }
        Some(snapshot)
    }
}

/// Recovers the data of `identity`'s server from `disk`. The incarnation on the disk counts. That
/// of `identity` counts only if the disk has none, or lacks data.
///
/// # Errors
/// The server must not start. The error says why, and what to do.
pub fn recover(
    disk: &dyn Disk,
    identity: Identity,
    config: &Config,
) -> Result<Recovered, RecoveryError> {
    recover_with(disk, identity, config, StopRecord::find(disk))
}

/// Recovers as if the server had crashed, although it was shut down gracefully. Only an injected
/// bug does this.
///
/// # Errors
/// As for [`recover`].
pub fn recover_ignoring_stop_record(
    disk: &dyn Disk,
    identity: Identity,
    config: &Config,
) -> Result<Recovered, RecoveryError> {
    recover_with(disk, identity, config, None)
}

fn recover_with(
    disk: &dyn Disk,
    identity: Identity,
    config: &Config,
    stop: Option<StopRecord>,
) -> Result<Recovered, RecoveryError> {
    let Some(plan) = Unquarantine::plan(disk, identity).map_err(RecoveryError::Disk)? else {
        return recover_in_place(disk, identity, config, stop, 0, None);
    };

    // A start with another cluster's ID has quarantined this server's files. `plan` is the disk as
    // it will be once they are back.
    let mut recovered = recover_in_place(&plan, identity, config, stop, plan.next, None)?;
    recovered.repairs.splice(..0, plan.ops());
    recovered.report.steps.splice(..0, plan.findings());
    Ok(recovered)
}

/// Recovers from the files that are not quarantined. The next segment gets at least the number
/// `next`.
pub(super) fn recover_in_place(
    disk: &dyn Disk,
    identity: Identity,
    config: &Config,
    stop: Option<StopRecord>,
    next: u64,
    unloading: Option<&mut Unloading<'_>>,
) -> Result<Recovered, RecoveryError> {
    // Find this server's segments, and replay their records.
    let mut sorted = segments::sort(segments::load(disk, identity)?, identity);
    sorted.next = sorted.next.max(next);
    let mut reading =
        segments::read(disk, &sorted.own, stop, unloading).map_err(RecoveryError::Disk)?;
    let mut report = Report {
        steps: std::mem::take(&mut sorted.findings),
    };

    // Combine the log with a snapshot.
    let snapshots = Snapshots { disk, identity };
    let log_is_gone = reading.current.is_none() && reading.earlier.is_empty();
    if log_is_gone && reading.damaged.is_empty() {
        without_log(&snapshots, &sorted, &mut report)?;
    }
    let assembled = match reading.current.take() {
        Some(part) => Some(assemble(&snapshots, part)?),
        None => None,
    };
    mark_covered(&mut reading, assembled.as_ref());
    report.steps.append(&mut reading.findings);

    // Decide whether anything that the server acknowledged may be missing.
    let mut recovery = Recovery {
        snapshots,
        config,
        sorted,
        reading,
        report,
        repairs: Vec::new(),
        unusable: SmallMap::new(),
        superseded_by: None,
    };
    recovery.find_notes();
    let state = recovery.add_findings(assembled);
    let reasons = recovery.report.reasons();
    if reasons.is_empty() {
        recovery.keep_incarnation(state.unwrap_or_default())
    } else {
        recovery.begin_incarnation(state, reasons)
    }
}

/// Handles a disk without a readable segment: the server never ran, or lost its log.
fn without_log(
    snapshots: &Snapshots<'_>,
    sorted: &Sorted,
    report: &mut Report,
) -> Result<(), RecoveryError> {
    let given = snapshots.identity.incarnation;
    let (own_count, others) = snapshots.owners()?;
    let of_other_server = |(_, found): &&(String, Identity)| {
        file_owner(*found, snapshots.identity) == Owner::OtherServer
    };
    if own_count == 0
        && let Some((file, found)) = others.iter().find(of_other_server)
    {
        return Err(RecoveryError::OtherServer {
            file: file.clone(),
            found: *found,
            expected: snapshots.identity,
        });
    }

    let mut other_cluster = sorted.other_cluster;
    if other_cluster.is_none() && own_count == 0 {
        other_cluster = others.first().map(|(_, found)| found.cluster);
    }
    if let Some(cluster) = other_cluster {
        report.steps.push(Finding::OtherCluster { cluster });
    }

    if own_count > 0 {
        report.steps.push(Finding::LogMissing {
            snapshots: own_count,
        });
    } else if other_cluster.is_none() {
        report.steps.push(match given {
            Incarnation::FIRST => Finding::NeverRan,
            _ => Finding::DataMissing { given },
        });
    }
    Ok(())
}

/// Marks corrupt and missing segments as harmless if the log is complete without them.
fn mark_covered(reading: &mut Reading, assembled: Option<&Assembled>) {
    let is_whole = assembled.is_some_and(|assembled| assembled.is_whole);
    for finding in &mut reading.findings {
        match finding {
            Finding::Damaged { covered, .. } | Finding::SegmentMissing { covered, .. } => {
                *covered = is_whole;
            }
            _ => {}
        }
    }
}

/// A recovery that has read the disk and now decides.
struct Recovery<'a> {
    snapshots: Snapshots<'a>,
    config: &'a Config,
    sorted: Sorted,
    reading: Reading,
    report: Report,
    repairs: Vec<DiskOp>,
    /// The snapshots that the log names and that can't be used, by file name.
    unusable: SmallMap<String, SnapshotError>,
    /// The lowest incarnation that the cluster still accepts, if there is a marker.
    superseded_by: Option<Incarnation>,
}

impl Recovery<'_> {
    /// Looks for markers: files in which an earlier run recorded that the cluster has replaced this
    /// incarnation, or that its state differed from the majority's.
    fn find_notes(&mut self) {
        let disk = self.snapshots.disk;
        let steps = &mut self.report.steps;
        let on_disk = self.reading.identity.map(|identity| identity.incarnation);
        self.superseded_by = SUPERSEDED.find(disk);
        if let Some((on_disk, by)) = on_disk.zip(self.superseded_by)
            && on_disk < by
        {
            steps.push(Finding::Superseded { by });
        }
        if DIVERGED
            .find(disk)
            .is_some_and(|diverged| on_disk <= Some(diverged))
        {
            steps.push(Finding::Diverged);
        }
    }

    /// Adds the findings about the newest part of the log. Returns its state if it is complete.
    fn add_findings(&mut self, assembled: Option<Assembled>) -> Option<State> {
        let assembled = assembled?;
        self.report.steps.extend(assembled.findings);
        self.unusable.extend(assembled.unusable);
        assembled.is_whole.then_some(assembled.state)
    }

    /// Continues the log, because nothing is missing.
    fn keep_incarnation(mut self, state: State) -> Result<Recovered, RecoveryError> {
        let found = self.reading.identity;
        let identity = found.unwrap_or(self.snapshots.identity);

        // Sync the newest segments, because what recovery has read may be in the page cache only.
        let unsynced = self.reading.unsynced_from;
        let segments = std::mem::take(&mut self.reading.segments);
        for segment in segments
            .iter()
            .filter(|segment| segment.sequence >= unsynced)
        {
            self.repairs.push(DiskOp::Sync {
                file: segment.file(),
            });
        }

        let damaged = std::mem::take(&mut self.reading.damaged);
        for sequence in &damaged {
            let file = segment_file(*sequence);
            self.quarantine(&file, AsideReason::DamageCovered);
        }
        self.quarantine_unused(&state)?;

        let intact = segments.into_iter();
        let segments = intact.filter(|segment| !damaged.contains(&segment.sequence));
        let wal = Wal::resume(
            identity,
            self.config,
            segments.collect(),
            self.sorted.next,
            log_state(&state),
        );
        Ok(self.finish(identity, Completeness::Complete, state, wal))
    }

    /// Begins a new incarnation with the best intact state, because something may be missing.
    fn begin_incarnation(
        mut self,
        current: Option<State>,
        reasons: Vec<Case>,
    ) -> Result<Recovered, RecoveryError> {
        let (mut state, highest_term) = self.best_state(current)?;
        let identity = Identity {
            incarnation: self.next_incarnation()?,
            ..self.snapshots.identity
        };

        // Drop the findings about the old state, because the new incarnation may use another one.
        // The state that it uses is reported below.
        let is_repeated = |step: &Finding| {
            matches!(
                step,
                Finding::SnapshotUsed { .. } | Finding::EntriesFound { .. }
            )
        };
        self.report.steps.retain(|step| !is_repeated(step));

        let term = highest_term.max(state.last().term).max(state.covers().term);
        state.hard_state = HardState { term, vote: None };
        let incarnation = identity.incarnation;
        self.report
            .steps
            .push(Finding::NewIncarnation { term, incarnation });

        if let Some(snapshot) = &state.snapshot {
            // A snapshot that no record names may be in the page cache only.
            self.repairs.push(DiskOp::Sync {
                file: snapshot.mark.file.clone(),
            });
            self.report.steps.push(used(snapshot, incarnation));
        }

        let wal = self.rewrite(identity, &state);
        for file in std::mem::take(&mut self.reading.segments) {
            self.quarantine(&file.file(), AsideReason::OldLog);
        }
        self.quarantine_unused(&state)?;
        Ok(self.finish(identity, Completeness::MayBeIncomplete(reasons), state, wal))
    }

    /// Returns the best intact state, and the highest term in any record.
    fn best_state(&mut self, current: Option<State>) -> Result<(State, Term), RecoveryError> {
        if self.report.steps.contains(&Finding::Diverged) {
            return Ok((State::default(), self.reading.highest_term));
        }

        let newest = self.snapshots.best()?;
        let mut states = vec![State::default()];
        states.extend(newest.clone().map(State::from_snapshot));
        for part in std::mem::take(&mut self.reading.earlier) {
            let assembled = assemble(&self.snapshots, part)?;
            if assembled.is_whole {
                states.push(assembled.state);
            }
        }
        states.extend(current);

        // `max_by_key` returns the last of equal states, which is the newest.
        let best = states.into_iter().max_by_key(State::progress);
        let mut best = best.unwrap_or_default();
        if let Some(newest) = newest {
            best.replace_beginning(newest);
        }

        // Keep only the snapshot in use. An older one needs entries that the new log won't have.
        best.marks = best
            .snapshot
            .iter()
            .map(|found| found.mark.clone())
            .collect();
        Ok((best, self.reading.highest_term))
    }

    /// Returns the incarnation of the host, or a higher one if the disk has that one already.
    fn next_incarnation(&self) -> Result<Incarnation, RecoveryError> {
        let given = self.snapshots.identity.incarnation;
        let mut on_disk = self.reading.identity.map(|identity| identity.incarnation);
        for file in self.snapshots.finished() {
            on_disk = on_disk.max(self.snapshots.writer(&file)?);
        }
        // With data of another cluster, the server ran before, so this is not its first
        // incarnation.
        let on_disk = on_disk.unwrap_or(Incarnation::FIRST);
        let next = Incarnation(on_disk.0.saturating_add(1));
        Ok(given.max(next).max(self.superseded_by.unwrap_or(next)))
    }

    /// Writes the state to a new segment that does not depend on older ones.
    fn rewrite(&mut self, identity: Identity, state: &State) -> Wal {
        let base = LogState {
            hard_state: state.hard_state,
            commit: state.covers().index,
            last: state.covers(),
            snapshots: state.marks.clone(),
        };
        let entries = state.entries.iter().cloned().map(Record::Entry);
        let mut records: Vec<Record> = entries.collect();
        if state.commit > base.commit {
            records.push(Record::Commit(state.commit));
        }

        let next = self.sorted.next;
        let (wal, ops) = Wal::rewrite(identity, self.config, next, base, &records);
        self.repairs.extend(ops);
        self.report.steps.push(Finding::IntactPartKept {
            covers: state.covers(),
            entries: state.entries.len() as u64,
            file: segment_file(next),
        });
        wal
    }

    /// Quarantines every file that the state does not use.
    fn quarantine_unused(&mut self, state: &State) -> Result<(), RecoveryError> {
        if let Some(by) = self.superseded_by {
            self.quarantine(&SUPERSEDED.file(by), AsideReason::ObsoleteNote);
        }
        if let Some(diverged) = DIVERGED.find(self.snapshots.disk) {
            self.quarantine(&DIVERGED.file(diverged), AsideReason::ObsoleteNote);
        }

        for (file, why) in std::mem::take(&mut self.sorted.to_quarantine) {
            self.quarantine(&file, why);
        }

        for file in self.snapshots.files() {
            if let Some(why) = self.why_unused(&file, state)? {
                self.quarantine(&file, why);
            }
        }
        Ok(())
    }

    /// Returns why a snapshot file is quarantined, or `None` if the state keeps it.
    fn why_unused(
        &mut self,
        file: &str,
        state: &State,
    ) -> Result<Option<AsideReason>, RecoveryError> {
        let why = match (
            snapshot_named(file, &state.marks),
            self.unusable.remove(file),
        ) {
            (Naming::Named, _) => return Ok(None),
            // The log did name these two, until recovery found them unusable.
            (_, Some(SnapshotError::Foreign { found })) => AsideReason::SnapshotForeign { found },
            (_, Some(error)) => AsideReason::SnapshotDamaged { error },
            (Naming::Unfinished, None) => AsideReason::SnapshotUnfinished,
            (Naming::Unnamed, None) => match self.snapshots.owner(file)? {
                Ok(found) if !self.snapshots.is_own(found) => {
                    AsideReason::SnapshotForeign { found }
                }
                Ok(_) | Err(_) => AsideReason::SnapshotUnnamed,
            },
        };
        Ok(Some(why))
    }

    fn quarantine(&mut self, file: &str, why: AsideReason) {
        let quarantine = quarantine::name(self.snapshots.disk, file);
        self.repairs.push(DiskOp::Rename {
            from: file.into(),
            to: quarantine.clone(),
        });
        self.report.steps.push(Finding::SetAside {
            file: file.into(),
            quarantine,
            why,
        });
    }

    /// Adds the last repairs and the last finding, and returns the result.
    fn finish(
        mut self,
        identity: Identity,
        completeness: Completeness,
        state: State,
        mut wal: Wal,
    ) -> Recovered {
        // If the record of a graceful stop has exposed damage, the new incarnation is durable by
        // now. Removing it earlier would let a crash hide that damage.
        self.repairs
            .extend(StopRecord::remove_all(self.snapshots.disk));

        // The names of files that recovery read may not be durable.
        if !self.snapshots.disk.list().is_empty() {
            self.repairs.push(DiskOp::SyncDir);
        }

        if completeness == Completeness::Complete && wal.segments().next().is_some() {
            // After a failed sync, the page cache may hold lost bytes as clean, and the next sync
            // reports success. So the header of a new segment records how many bytes recovery has
            // read. If some are gone later, the next recovery notices.
            //
            // If the previous run has written no entry, its segment is written again instead.
            // Otherwise a server that stops after each start would fill its disk.
            let rewritten = wal.rewrite_unused_segment(self.snapshots.disk);
            self.repairs
                .extend(rewritten.unwrap_or_else(|| wal.append(&[])));
        }

        let covers = state.covers().index;
        let last = state.last().index;
        self.report.steps.push(Finding::Ready {
            snapshot: covers,
            commit: state.commit,
            last,
        });
        assert!(
            covers <= state.commit && state.commit <= last,
            "snapshot {covers} <= commit {} <= last {last}",
            state.commit
        );

        Recovered {
            identity,
            completeness,
            hard_state: state.hard_state,
            commit: state.commit,
            snapshot: state.snapshot,
            entries: state.entries,
            wal,
            repairs: self.repairs,
            report: self.report,
        }
    }
}

fn log_state(state: &State) -> LogState {
    LogState {
        hard_state: state.hard_state,
        commit: state.commit,
        last: state.last(),
        snapshots: state.marks.clone(),
    }
}
