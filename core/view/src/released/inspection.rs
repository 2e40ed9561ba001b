//! [`flotilla_storage::inspection`] in the types that this crate has released.

use crate::model::Rule;
use flotilla_storage::{Disk, DiskError, inspection};
use serde::Serialize;

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Inspection {
    /// The server that wrote the data; none if no file names it.
    pub owner: Option<Owner>,
    /// The state after recovery; none if recovery would refuse to start.
    pub recovery: Option<Recovery>,
    /// What recovery would find and decide, in order.
    pub report: Vec<Found>,
    /// The log's segments, oldest first.
    pub segments: Vec<SegmentPart>,
    /// The snapshot files, finished or not, sorted by name.
    pub snapshots: Vec<SnapshotPart>,
    /// Files that an earlier recovery quarantined.
    pub quarantine: Vec<Part>,
    /// Files that no server wrote.
    pub others: Vec<Part>,
    /// The result for each segment and snapshot; none unless asked for.
    pub checks: Option<Vec<FileCheck>>,
    /// Why the data is corrupt, or may not be trusted; empty if it is intact.
    pub problems: Vec<String>,
}

/// The server that wrote the data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Owner {
    pub node: u32,
    /// The cluster's id, as sixteen hexadecimal digits.
    pub cluster: String,
    pub incarnation: u64,
}

/// The state in which a server would start.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Recovery {
    pub term: u64,
    pub vote: Option<u32>,
    /// The last index that its snapshot covers.
    pub snapshot: Option<u64>,
    pub commit: u64,
    /// The last index in its log.
    pub last: u64,
}

/// What recovery found and decided.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Found {
    pub caption: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    pub rule: Option<Rule>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SegmentPart {
    pub file: String,
    pub bytes: u64,
    /// How many bytes from the start are intact records.
    pub valid: u64,
    pub records: u64,
    /// The lowest index of an entry; none without entries.
    pub first: Option<u64>,
    pub last: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct SnapshotPart {
    pub file: String,
    pub bytes: u64,
    /// Index and term of the last entry that it covers; none if it is unreadable.
    pub covers: Option<(u64, u64)>,
    /// What recovery would do with it.
    pub place: &'static str,
}

/// Any other file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Part {
    pub file: String,
    pub bytes: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct FileCheck {
    pub file: String,
    pub finding: String,
    /// Where the first corrupt record starts, or the part whose checksum is wrong.
    pub bad_byte: Option<u64>,
    /// Whether the file is corrupt. False for a write that a crash cut off.
    pub damaged: bool,
}

/// Reports what a server's disk holds, and what recovery would do with it. Reads every record and
/// compares every checksum if `verify` is set.
///
/// # Errors
/// The disk cannot be read.
pub fn inspect(disk: &dyn Disk, verify: bool) -> Result<Inspection, DiskError> {
    let found = inspection::inspect(disk, verify)?;
    let part = |part: inspection::Part| Part {
        file: part.file,
        bytes: part.bytes,
    };
    let finding = |explanation: flotilla_storage::Explanation| Found {
        caption: explanation.caption,
        reason: explanation.reason,
        rule: Some(Rule {
            name: explanation.rule.name.into(),
            source: explanation.rule.source.into(),
        }),
    };
    let segment = |segment: inspection::SegmentPart| SegmentPart {
        file: segment.file,
        bytes: segment.bytes,
        valid: segment.valid,
        records: segment.records,
        first: segment.first,
        last: segment.last,
    };
    let snapshot = |snapshot: inspection::SnapshotPart| SnapshotPart {
        file: snapshot.file,
        bytes: snapshot.bytes,
        covers: snapshot.covers,
        place: snapshot.place,
    };
    let check = |check: inspection::FileCheck| FileCheck {
        file: check.file,
        finding: check.finding,
        bad_byte: check.bad_byte,
        damaged: check.damaged,
    };

    Ok(Inspection {
        owner: found.owner.map(|owner| Owner {
            node: owner.node,
            cluster: owner.cluster,
            incarnation: owner.incarnation,
        }),
        recovery: found.recovery.map(|recovery| Recovery {
            term: recovery.term,
            vote: recovery.vote,
            snapshot: recovery.snapshot,
            commit: recovery.commit,
            last: recovery.last,
        }),
        report: found.report.into_iter().map(finding).collect(),
        segments: found.segments.into_iter().map(segment).collect(),
        snapshots: found.snapshots.into_iter().map(snapshot).collect(),
        quarantine: found.quarantine.into_iter().map(part).collect(),
        others: found.others.into_iter().map(part).collect(),
        checks: found.checks.map(|all| all.into_iter().map(check).collect()),
        problems: found.problems,
    })
}

impl Inspection {
    /// Tells whether a server wrote anything to this disk.
    #[must_use]
    pub fn is_of_a_server(&self) -> bool {
        !(self.segments.is_empty() && self.snapshots.is_empty() && self.quarantine.is_empty())
    }
}
