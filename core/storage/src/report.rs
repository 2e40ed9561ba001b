//! What recovery found, what it decided, and why it refuses to start a server.

use super::cases::{Case, Outcome};
use super::disk::DiskError;
use super::record::{FORMAT, HardState, Identity, RecordError};
use super::snapshot::SnapshotError;
use flotilla_types::{ClusterId, Incarnation, Index, Position, Term};
use serde::Serialize;

/// The findings of a recovery, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize)]
pub struct Report {
    pub steps: Vec<Finding>,
}

impl Report {
    /// Returns the cases that put the vote on hold, each once.
    pub(super) fn reasons(&self) -> Vec<Case> {
        let mut reasons = Vec::new();
        for case in self.steps.iter().map(Finding::case) {
            if case.outcome() == Outcome::VoteOnHold && !reasons.contains(&case) {
                reasons.push(case);
            }
        }
        reasons
    }
}

/// Something that recovery found. [`Finding::case`] is the rule that applied.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum Finding {
    NeverRan,
    /// The disk is empty, but the server ran before.
    DataMissing {
        /// The incarnation that the host provides.
        given: Incarnation,
    },
    /// A marker says that the cluster continues without this incarnation.
    Superseded {
        /// The lowest incarnation that the cluster still accepts.
        by: Incarnation,
    },
    /// The disk has data of another cluster, and none of this server.
    OtherCluster {
        cluster: ClusterId,
    },
    /// There are snapshots, but no log.
    LogMissing {
        /// The number of files.
        snapshots: u64,
    },
    /// A segment of another log follows this server's segments.
    StraySegment {
        file: String,
        found: Identity,
    },
    /// A segment of the log was read.
    SegmentRead {
        file: String,
        /// The number of valid records.
        records: u64,
        /// The lowest and the highest index.
        entries: Option<(Index, Index)>,
    },
    /// A crash interrupted the last write. The server never acknowledged it.
    TornTail {
        file: String,
        /// Where the valid part ends, in bytes.
        valid: u64,
        /// Ignored bytes.
        lost: u64,
    },
    /// A crash interrupted the first write of a segment.
    SegmentUnfinished {
        file: String,
        /// The length of the file.
        bytes: u64,
    },
    /// A record that was durable is corrupt.
    Damaged {
        file: String,
        /// In bytes.
        offset: u64,
        fault: Fault,
        /// Whether a snapshot covers everything that the segment contained.
        covered: bool,
    },
    /// The header of a later segment lists this one, but there is no file.
    SegmentMissing {
        file: String,
        /// Whether a snapshot covers everything that the segment contained.
        covered: bool,
    },
    SetAside {
        file: String,
        /// Its new name.
        quarantine: String,
        why: AsideReason,
    },
    /// The newest recorded term and vote.
    HardStateFound(HardState),
    /// An entry or a snapshot has a later term than the recorded one.
    TermBehind {
        found: Position,
        term: Term,
    },
    /// The new incarnation starts in the highest term on the disk, without a vote.
    NewIncarnation {
        term: Term,
        incarnation: Incarnation,
    },
    /// The new incarnation wrote the intact state to a new segment.
    IntactPartKept {
        covers: Position,
        /// The number of entries that were kept.
        entries: u64,
        file: String,
    },
    SnapshotUsed {
        covers: Position,
        /// The size of the snapshot.
        bytes: u64,
        /// The incarnation that wrote it, if that is an earlier one.
        former: Option<Incarnation>,
    },
    /// The log names a snapshot, but there is no file.
    SnapshotMissing {
        covers: Position,
        file: String,
    },
    /// A snapshot from a leader replaced the log, because the log lacked the snapshot's last entry.
    LogReplaced {
        covers: Position,
        /// The number of entries that were replaced.
        entries: u64,
    },
    /// The log names a snapshot that covers more than the log contained, in the same or a later
    /// term.
    SnapshotAhead {
        covers: Position,
        /// The last entry of the log.
        last: Position,
    },
    /// The log names a snapshot that covers more than the log contained, but ends in an earlier
    /// term.
    SnapshotTermBehind {
        covers: Position,
        /// The last entry of the log.
        last: Position,
    },
    /// The log names a snapshot, but had an entry of another term at its end.
    SnapshotConflict {
        covers: Position,
        held: Position,
    },
    /// Entries are missing between the newest usable snapshot and the log.
    Gap {
        /// The last entry that the snapshot covers.
        covered: Index,
        /// The first known entry of the log.
        first: Index,
    },
    /// The entries after the snapshot. The server applies them once it knows that they are
    /// committed.
    EntriesFound {
        first: Position,
        /// The last entry of the log.
        last: Position,
    },
    /// Committed entries are missing.
    CommitBeyondLog {
        commit: Index,
        /// The last entry of the log.
        last: Index,
    },
    /// The snapshot covers more than the recorded commit index.
    CommitRaised {
        from: Index,
        to: Index,
    },
    /// What the server starts with.
    Ready {
        /// The last entry that the snapshot covers.
        snapshot: Index,
        commit: Index,
        /// The last entry of the log.
        last: Index,
    },
    /// Files that a start with another cluster's id quarantined count again.
    TakenBack {
        /// The id of that start.
        cluster: ClusterId,
        files: u64,
    },
    /// A marker says that the results of this incarnation differ from those of a majority.
    Diverged,
}

impl Finding {
    /// The case that applied.
    #[must_use]
    pub fn case(&self) -> Case {
        match self {
            Finding::NeverRan => Case::NeverRan,
            Finding::DataMissing { .. } => Case::DataMissing,
            Finding::Superseded { .. } => Case::Superseded,
            Finding::OtherCluster { .. } => Case::OtherCluster,
            Finding::LogMissing { .. } => Case::LogMissing,
            Finding::StraySegment { .. } => Case::StraySegment,
            Finding::SegmentRead { .. } => Case::SegmentRead,
            Finding::TornTail { .. } => Case::TornTail,
            Finding::SegmentUnfinished { .. } => Case::SegmentUnfinished,
            Finding::Damaged { covered: true, .. } => Case::DamageCovered,
            Finding::Damaged { fault, .. } => fault.case(),
            Finding::SegmentMissing { covered: true, .. } => Case::SegmentMissingCovered,
            Finding::SegmentMissing { .. } => Case::SegmentMissing,
            Finding::SetAside { why, .. } => why.case(),
            Finding::HardStateFound(_) => Case::HardStateUsed,
            Finding::TermBehind { .. } => Case::TermBehind,
            Finding::NewIncarnation { .. } => Case::NewIncarnation,
            Finding::IntactPartKept { .. } => Case::IntactPartKept,
            Finding::SnapshotUsed { former: None, .. } => Case::SnapshotUsed,
            Finding::SnapshotUsed { .. } => Case::SnapshotOfEarlierIncarnation,
            Finding::SnapshotMissing { .. } => Case::SnapshotMissing,
            Finding::LogReplaced { .. } => Case::LogReplaced,
            Finding::SnapshotAhead { .. } => Case::SnapshotAhead,
            Finding::SnapshotTermBehind { .. } => Case::SnapshotTermBehind,
            Finding::SnapshotConflict { .. } => Case::SnapshotConflict,
            Finding::Gap { .. } => Case::Gap,
            Finding::EntriesFound { .. } => Case::EntriesUsed,
            Finding::CommitBeyondLog { .. } => Case::CommitBeyondLog,
            Finding::CommitRaised { .. } => Case::CommitRaised,
            Finding::Ready { .. } => Case::Ready,
            Finding::TakenBack { .. } => Case::TakenBack,
            Finding::Diverged => Case::Diverged,
        }
    }
}

/// What is wrong with a record that was durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
pub enum Fault {
    #[error("{0}")]
    Record(RecordError),
    /// The record is intact, but was written for another place.
    #[error("the record is intact, but belongs elsewhere")]
    Misplaced,
    #[error("entry {found} follows entry {after}")]
    IndexSkipped { after: Index, found: Index },
    /// The terms of a log never go down.
    #[error("term {found} follows term {after}")]
    TermWentDown { after: Term, found: Term },
    #[error("an entry replaces the committed entry {found}")]
    CommittedReplaced { found: Index },
}

impl Fault {
    fn case(self) -> Case {
        match self {
            Fault::Record(_) | Fault::Misplaced => Case::Damage,
            Fault::IndexSkipped { .. }
            | Fault::TermWentDown { .. }
            | Fault::CommittedReplaced { .. } => Case::LogContradiction,
        }
    }
}

/// Why a file is quarantined.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize)]
pub enum AsideReason {
    /// A marker that the server is superseded. Recovery has followed it.
    ObsoleteNote,
    OtherCluster,
    /// A segment of another log, after those of this one.
    Stray,
    /// A segment whose content a later incarnation has written again.
    EarlierIncarnation,
    /// A segment of the incarnation that ends now, or of a log that a snapshot has replaced.
    OldLog,
    DamageCovered,
    SnapshotUnnamed,
    SnapshotUnfinished,
    /// A snapshot of another server or another cluster.
    SnapshotForeign {
        found: Identity,
    },
    /// The log names it, but its content is not what the server wrote.
    SnapshotDamaged {
        error: SnapshotError,
    },
    /// A file from the time in which this server's own files were quarantined.
    BesideTakenBack,
}

impl AsideReason {
    fn case(&self) -> Case {
        match self {
            AsideReason::ObsoleteNote => Case::NoteObsolete,
            AsideReason::OtherCluster => Case::OtherCluster,
            AsideReason::Stray => Case::StraySegment,
            AsideReason::EarlierIncarnation => Case::EarlierIncarnation,
            AsideReason::OldLog => Case::OldLog,
            AsideReason::BesideTakenBack => Case::TakenBack,
            AsideReason::DamageCovered => Case::DamageCovered,
            AsideReason::SnapshotUnnamed => Case::SnapshotUnnamed,
            AsideReason::SnapshotUnfinished => Case::SnapshotUnfinished,
            AsideReason::SnapshotForeign { .. } => Case::SnapshotForeign,
            AsideReason::SnapshotDamaged { .. } => Case::SnapshotDamaged,
        }
    }
}

/// Why a server must not start with its disk. Recovery has changed nothing.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, thiserror::Error)]
pub enum RecoveryError {
    #[error("the disk cannot be read: {0}. {explanation}", explanation = self.case().row().explanation)]
    Disk(DiskError),
    #[error("{file} belongs to {found}, but this is {expected}. {explanation}", explanation = self.case().row().explanation)]
    OtherServer {
        file: String,
        found: Identity,
        expected: Identity,
    },
    #[error("{file} has format {given}, and this version reads {FORMAT}. {explanation}", explanation = self.case().row().explanation)]
    Format { file: String, given: u16 },
}

impl RecoveryError {
    /// The case that applied.
    #[must_use]
    pub fn case(&self) -> Case {
        match self {
            RecoveryError::Disk(_) => Case::DiskUnreadable,
            RecoveryError::OtherServer { .. } => Case::OtherServer,
            RecoveryError::Format { .. } => Case::OtherFormat,
        }
    }
}
