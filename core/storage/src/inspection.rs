//! Inspects one disk without a server: whose it is, what each file has, and what recovery would do.
//!
//! It works on the disk of a real server, too, and changes nothing.

#[cfg(feature = "directory")]
mod directory;

#[cfg(feature = "directory")]
pub use directory::{DirectoryInspection, InspectError};

use crate::cases::{Case, Outcome};
use crate::snapshot::FOOTER_BYTES;
use crate::{
    Config, Disk, DiskError, Ending, Explanation, FileInfo, Finding, Identity, RecordError,
    RecoveryError, SnapshotError, Survey, SurveyedSegment, SurveyedSnapshot, recover, survey,
};
use flotilla_types::{ClusterId, Incarnation, NodeId};
use serde::Serialize;

/// The files of a disk, and what recovery would make of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Inspection {
    /// The server that wrote the disk, if any file names it.
    pub owner: Option<Owner>,
    /// The state in which the server would start. `None` if recovery would refuse.
    pub recovery: Option<Recovery>,
    /// What recovery would find and decide, in order.
    pub report: Vec<Explanation>,
    /// The segments of the log, oldest first.
    pub segments: Vec<SegmentPart>,
    /// The finished and unfinished snapshot files, ordered by name.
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
    /// Sixteen hexadecimal digits.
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

/// A segment file of the log.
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

/// A snapshot file.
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

/// A file that is neither a segment nor a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Part {
    pub file: String,
    pub bytes: u64,
}

/// The result of checking every checksum of one file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct FileCheck {
    pub file: String,
    pub finding: String,
    /// Where the first corrupt record starts, or the part whose checksum is wrong.
    pub bad_byte: Option<u64>,
    /// Whether the file is corrupt. A write that a crash cut off is not corruption.
    pub damaged: bool,
}

/// Inspects a disk. With `verify`, the result also has the check of each file.
///
/// # Errors
/// The disk cannot be read.
pub fn inspect(disk: &dyn Disk, verify: bool) -> Result<Inspection, DiskError> {
    let survey = survey(disk)?;
    let owner = survey.owner();
    let identity = owner.map_or(UNKNOWN, next_incarnation);
    let Attempt {
        recovery,
        findings,
        kept,
        mut problems,
    } = attempt(disk, identity)?;

    let corruption = findings.iter().filter(|finding| is_damage(finding));
    problems.extend(corruption.map(|finding| finding.in_words(identity.node).text()));
    let checks = verify.then(|| checks(&survey));
    for check in checks.iter().flatten().filter(|check| check.damaged) {
        problems.push(check.text());
    }

    Ok(Inspection {
        owner: owner.map(|owner| Owner {
            node: owner.node.0,
            cluster: owner.cluster.to_string(),
            incarnation: owner.incarnation.0,
        }),
        recovery,
        report: findings
            .iter()
            .map(|finding| finding.in_words(identity.node))
            .collect(),
        segments: survey.segments.iter().map(segment).collect(),
        snapshots: survey
            .snapshots
            .iter()
            .map(|found| snapshot(found, &kept))
            .collect(),
        quarantine: parts(survey.quarantine),
        others: parts(survey.others),
        checks,
        problems,
    })
}

impl Inspection {
    /// Whether a server wrote anything to this disk.
    #[must_use]
    #[cfg(feature = "directory")]
    pub(crate) fn is_of_a_server(&self) -> bool {
        !(self.segments.is_empty() && self.snapshots.is_empty() && self.quarantine.is_empty())
    }
}

impl FileCheck {
    fn text(&self) -> String {
        let bad = self.bad_byte.map(|at| format!(", from byte {at} on"));
        format!("{}: {}{}", self.file, self.finding, bad.unwrap_or_default())
    }
}

/// The identity with which a disk is read that names no owner.
const UNKNOWN: Identity = Identity {
    cluster: ClusterId(0),
    node: NodeId(0),
    incarnation: Incarnation::FIRST,
};

/// The identity with which a host would start the server after its disk lost data.
fn next_incarnation(owner: Identity) -> Identity {
    Identity {
        incarnation: Incarnation(owner.incarnation.0.saturating_add(1)),
        ..owner
    }
}

/// The result of a recovery.
#[derive(Default)]
struct Attempt {
    recovery: Option<Recovery>,
    findings: Vec<Finding>,
    /// Snapshots that the log names and recovery keeps, newest last.
    kept: Vec<String>,
    problems: Vec<String>,
}

/// Runs recovery, without executing its repairs.
fn attempt(disk: &dyn Disk, identity: Identity) -> Result<Attempt, DiskError> {
    let recovered = match recover(disk, identity, &Config::default()) {
        Ok(recovered) => recovered,
        Err(RecoveryError::Disk(error)) => return Err(error),
        Err(refusal) => {
            let problems = vec![refusal.to_string()];
            return Ok(Attempt {
                problems,
                ..Attempt::default()
            });
        }
    };

    let covered = recovered
        .snapshot
        .as_ref()
        .map(|found| found.mark.position.index);
    let last = recovered.entries.last().map(|entry| entry.position.index);
    let recovery = Recovery {
        term: recovered.hard_state.term.0,
        vote: recovered.hard_state.vote.map(|vote| vote.0),
        snapshot: covered.map(|at| at.0),
        commit: recovered.commit.0,
        last: last.or(covered).unwrap_or_default().0,
    };

    let named = recovered.wal.snapshots();
    Ok(Attempt {
        recovery: Some(recovery),
        kept: named.map(|mark| mark.file.clone()).collect(),
        findings: recovered.report.steps,
        problems: Vec::new(),
    })
}

/// Whether data is corrupt or may be missing, even if nothing needs it.
#[must_use]
pub fn is_damage(finding: &Finding) -> bool {
    let case = finding.case();
    case.outcome() == Outcome::VoteOnHold
        || matches!(case, Case::DamageCovered | Case::SnapshotDamaged)
}

fn segment(surveyed: &SurveyedSegment) -> SegmentPart {
    SegmentPart {
        file: surveyed.info.name.clone(),
        bytes: surveyed.info.len,
        valid: match surveyed.ending {
            Ending::Whole => surveyed.info.len,
            Ending::Torn { valid } => valid,
            Ending::Damaged { offset, .. } => offset,
        },
        records: surveyed.records,
        first: surveyed.entries.map(|(first, _)| first.0),
        last: surveyed.entries.map(|(_, last)| last.0),
    }
}

fn snapshot(surveyed: &SurveyedSnapshot, kept: &[String]) -> SnapshotPart {
    let file = &surveyed.info.name;
    let covers = surveyed
        .content
        .as_ref()
        .ok()
        .map(|saved| saved.mark.position);
    SnapshotPart {
        place: match kept.iter().position(|name| name == file) {
            Some(index) if index + 1 == kept.len() => "in use",
            Some(_) => "kept in case the newer one is damaged",
            None => "not in use",
        },
        file: file.clone(),
        bytes: surveyed.info.len,
        covers: covers.map(|covers| (covers.index.0, covers.term.0)),
    }
}

fn parts(infos: Vec<FileInfo>) -> Vec<Part> {
    let part = |info: FileInfo| Part {
        file: info.name,
        bytes: info.len,
    };
    infos.into_iter().map(part).collect()
}

fn checks(survey: &Survey) -> Vec<FileCheck> {
    let segments = survey.segments.iter().map(check_segment);
    let snapshots = survey.snapshots.iter().map(check_snapshot);
    segments.chain(snapshots).collect()
}

fn check_segment(segment: &SurveyedSegment) -> FileCheck {
    let intact = format!("{} intact records", segment.records);
    let (finding, bad_byte, damaged) = match segment.ending {
        Ending::Whole => (intact, None, false),
        Ending::Torn { valid } => {
            let finding = format!("{intact}, then a write that a crash cut off");
            (finding, Some(valid), false)
        }
        Ending::Damaged { offset, what } => {
            let what = match what {
                RecordError::CutShort if offset == segment.info.len => {
                    "the end of the file is missing".into()
                }
                what => what.to_string(),
            };
            (format!("{intact}, then damage: {what}"), Some(offset), true)
        }
    };

    FileCheck {
        file: segment.info.name.clone(),
        finding,
        bad_byte,
        damaged,
    }
}

/// Describes the result of checking a snapshot file. An unfinished file is not corruption: the
/// crash came before the server relied on it.
fn check_snapshot(found: &SurveyedSnapshot) -> FileCheck {
    let file = found.info.name.clone();
    let data_at = found.data_at;
    let (finding, bad_byte, damaged) = match &found.content {
        Ok(saved) => {
            let bytes = saved.mark.len;
            (
                format!("{bytes} bytes, as their checksum says"),
                None,
                false,
            )
        }
        Err(_) if file.ends_with(".tmp") => {
            let finding = "not finished when the server stopped".into();
            (finding, None, false)
        }
        Err(error) => {
            let bad_byte = match error {
                SnapshotError::Header | SnapshotError::Format { .. } => Some(0),
                SnapshotError::Length { found, expected } => {
                    data_at.map(|at| at + found.min(expected))
                }
                SnapshotError::Checksum => data_at,
                SnapshotError::Footer => Some(found.info.len.saturating_sub(FOOTER_BYTES as u64)),
                SnapshotError::Disk(_)
                | SnapshotError::Foreign { .. }
                | SnapshotError::NotTheNamed { .. } => None,
            };
            (format!("damage: {error}"), bad_byte, true)
        }
    };

    FileCheck {
        file,
        finding,
        bad_byte,
        damaged,
    }
}
