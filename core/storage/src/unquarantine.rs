//! Restores the files that a start with another cluster's id has quarantined.
//!
//! If an operator starts a server with a wrong cluster ID, recovery quarantines its log, and begins
//! a new one with the next segment number. The next start with the right ID undoes that. This is
//! safe if a segment of another cluster follows the server's own log, and the server has stored
//! nothing for its own cluster since.

use super::disk::{Disk, DiskError, DiskOp, FileInfo};
use super::quarantine::{self, Quarantined};
use super::record::{HardState, Identity, Record, SegmentHeader};
use super::report::{AsideReason, Finding};
use super::snapshot;
use super::wal::segment_sequence;
use bytes::Bytes;
use flotilla_types::{ClusterId, Position, SmallMap};

/// How many bytes of each segment are read: enough for its header and the next record.
const PREFIX_BYTES: u64 = 64 << 10;

/// A plan of renames. As a [`Disk`], it shows the files as they will be after them.
pub(super) struct Unquarantine<'a> {
    disk: &'a dyn Disk,
    /// The other cluster.
    cluster: ClusterId,
    /// Files of the other cluster, and empty logs of this one, with their new names.
    to_quarantine: Vec<(String, String)>,
    /// The present name of each file that comes back, by its original one.
    to_restore: SmallMap<String, String>,
    /// The number of the next segment. It is higher than those of the other cluster, so that none
    /// of them follows the log any more.
    pub(super) next: u64,
}

/// A segment, quarantined or not.
struct FoundSegment {
    file: String,
    original: String,
    sequence: u64,
    header: Option<SegmentHeader>,
    /// Whether it has or repeats a term, a vote or an entry.
    is_used: bool,
}

impl FoundSegment {
    /// Reads the beginning of a file. Returns `None` if it is no segment.
    fn read(disk: &dyn Disk, info: &FileInfo) -> Result<Option<FoundSegment>, DiskError> {
        let original = original_name(info);
        let Some(sequence) = segment_sequence(&original) else {
            return Ok(None);
        };

        let bytes = disk.read_part(&info.name, 0, PREFIX_BYTES)?;
        let (header, is_used) = match Record::decode(&bytes) {
            Ok((Record::Segment(header), len)) if header.sequence == sequence => {
                let state = (header.hard_state, header.last);
                let is_used = state != (HardState::default(), Position::ZERO);
                (Some(header), is_used || has_records(&bytes[len..]))
            }
            _ => (None, false),
        };
        Ok(Some(FoundSegment {
            file: info.name.clone(),
            original,
            sequence,
            header,
            is_used,
        }))
    }

    fn identity(&self) -> Option<Identity> {
        self.header.as_ref().map(|header| header.identity)
    }

    fn is_quarantined(&self) -> bool {
        self.file != self.original
    }
}

fn original_name(info: &FileInfo) -> String {
    Quarantined::of(info).map_or_else(|| info.name.clone(), |file| file.original_name)
}

/// Tells whether `bytes` have any record besides the marks of writes. A segment's beginning is
/// enough for that, because a server stores its term, a short record, before any entry.
fn has_records(mut bytes: &[u8]) -> bool {
    while let Ok((record, len)) = Record::decode(bytes) {
        if !matches!(record, Record::Write(_)) {
            return true;
        }
        bytes = &bytes[len..];
    }
    false
}

/// Returns the newest segment of the newest incarnation that has stored anything, or else of the
/// first one.
fn newest_own(
    segments: &[FoundSegment],
    identity: Identity,
) -> Option<(&FoundSegment, &SegmentHeader)> {
    let with_header = segments
        .iter()
        .filter_map(|segment| Some((segment, segment.header.as_ref()?)));
    let own = with_header.filter(|(_, header)| header.identity.is_same_server(identity));
    let incarnation = |(_, header): (&FoundSegment, &SegmentHeader)| header.identity.incarnation;
    let used = own
        .clone()
        .filter(|(segment, _)| segment.is_used)
        .map(incarnation);
    let wanted = used.max().or(own.clone().map(incarnation).min())?;
    own.filter(|segment| incarnation(*segment) == wanted)
        .max_by_key(|(segment, _)| segment.sequence)
}

impl<'a> Unquarantine<'a> {
    /// Plans the renames. Returns `None` if there is nothing to restore.
    pub(super) fn plan(
        disk: &'a dyn Disk,
        identity: Identity,
    ) -> Result<Option<Unquarantine<'a>>, DiskError> {
        let files = disk.list();
        let mut segments = Vec::new();
        for info in &files {
            segments.extend(FoundSegment::read(disk, info)?);
        }
        let Some((newest, header)) = newest_own(&segments, identity) else {
            return Ok(None);
        };

        // Find the segment with which the start as another cluster began its log.
        let later = segments
            .iter()
            .filter(|segment| segment.sequence > newest.sequence);
        let foreign = later.clone().filter_map(|segment| {
            let header = segment.header.as_ref()?;
            let found = header.identity;
            let begins_log = found.node == identity.node && header.previous.is_empty();
            if !begins_log || found.cluster == identity.cluster {
                return None;
            }
            Some((segment, found.cluster))
        });
        let Some((first_foreign, cluster)) = foreign.min_by_key(|(segment, _)| segment.sequence)
        else {
            return Ok(None);
        };

        // If that start quarantined nothing, only a crash during its recovery explains it, and its
        // log must be empty. A log that was used has another origin, so restore nothing.
        if !newest.is_quarantined()
            && !first_foreign.is_quarantined()
            && first_foreign.is_used
            && !has_quarantined(&segments, header)
        {
            return Ok(None);
        }

        let mut plan = Unquarantine {
            disk,
            cluster,
            to_quarantine: Vec::new(),
            to_restore: SmallMap::new(),
            next: later
                .map(|segment| segment.sequence + 1)
                .max()
                .unwrap_or_default(),
        };
        plan.add_segments(&segments, header, first_foreign.sequence);
        plan.add_snapshots(&files, identity)?;
        let changes = plan.to_quarantine.len() + plan.to_restore.len();
        Ok((changes > 0).then_some(plan))
    }

    /// Plans to restore the segments of the log, and to quarantine all others. The log has those
    /// that its `newest` header lists, and maybe corrupt ones before the number `end`.
    fn add_segments(&mut self, segments: &[FoundSegment], newest: &SegmentHeader, end: u64) {
        let belongs = |segment: &FoundSegment| {
            let is_listed = newest
                .previous
                .iter()
                .any(|listed| listed.sequence == segment.sequence);
            let is_own = segment
                .identity()
                .is_none_or(|found| found == newest.identity);
            is_own && (is_listed || (newest.sequence..end).contains(&segment.sequence))
        };
        let live = || segments.iter().filter(|segment| !segment.is_quarantined());

        for segment in segments
            .iter()
            .filter(|segment| segment.is_quarantined() && belongs(segment))
        {
            let is_there = live().any(|live| live.sequence == segment.sequence && belongs(live));
            // Of two files that had the same name, one with a header is this log's for certain.
            if !is_there
                && (segment.header.is_some() || self.to_restore.get(&segment.original).is_none())
            {
                self.to_restore
                    .insert(segment.original.clone(), segment.file.clone());
            }
        }

        for segment in live().filter(|segment| !belongs(segment)) {
            self.quarantine(&segment.file);
        }
    }

    /// Plans to restore this server's snapshots, and to quarantine all others. Recovery later
    /// quarantines again those that the log does not name.
    fn add_snapshots(&mut self, files: &[FileInfo], identity: Identity) -> Result<(), DiskError> {
        let mut in_place = Vec::new();
        for info in files {
            let original = original_name(info);
            if !snapshot::is_finished(&original) {
                continue;
            }
            let header = self.disk.read_part(&info.name, 0, snapshot::HEADER_BYTES)?;
            let is_own = snapshot::owner(&header).is_ok_and(|found| found.is_same_server(identity));
            match (is_own, original == info.name) {
                (true, true) => in_place.push(original),
                (true, false) => drop(self.to_restore.insert(original, info.name.clone())),
                (false, true) => self.quarantine(&original),
                (false, false) => {}
            }
        }

        self.to_restore
            .retain(|original, _| !in_place.contains(original));
        Ok(())
    }

    fn quarantine(&mut self, file: &str) {
        self.to_quarantine
            .push((file.into(), quarantine::name(self.disk, file)));
    }

    /// Returns the renames. After a crash between any two of them, the next start plans the rest.
    pub(super) fn ops(&self) -> Vec<DiskOp> {
        let rename = |from: &String, to: &String| DiskOp::Rename {
            from: from.clone(),
            to: to.clone(),
        };
        let mut ops: Vec<DiskOp> = self
            .to_quarantine
            .iter()
            .map(|(from, to)| rename(from, to))
            .collect();
        ops.push(DiskOp::SyncDir);
        ops.extend(self.to_restore.iter().map(|(to, from)| rename(from, to)));
        ops.push(DiskOp::SyncDir);
        ops
    }

    pub(super) fn findings(&self) -> Vec<Finding> {
        let aside = self
            .to_quarantine
            .iter()
            .map(|(file, quarantine)| Finding::SetAside {
                file: file.clone(),
                quarantine: quarantine.clone(),
                why: AsideReason::BesideTakenBack,
            });
        let cluster = self.cluster;
        let files = self.to_restore.len() as u64;
        aside
            .chain([Finding::TakenBack { cluster, files }])
            .collect()
    }

    fn present_name<'n>(&'n self, file: &'n str) -> &'n str {
        self.to_restore.get(file).map_or(file, String::as_str)
    }
}

/// Tells whether any segment by the writer of `newest` is quarantined.
fn has_quarantined(segments: &[FoundSegment], newest: &SegmentHeader) -> bool {
    let mut quarantined = segments.iter().filter(|segment| segment.is_quarantined());
    quarantined.any(|segment| segment.identity() == Some(newest.identity))
}

/// The disk as it will be after the renames. It refuses changes, because recovery only reads.
impl Disk for Unquarantine<'_> {
    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        self.disk.read(self.present_name(file))
    }

    fn read_part(&self, file: &str, offset: u64, len: u64) -> Result<Bytes, DiskError> {
        self.disk.read_part(self.present_name(file), offset, len)
    }

    fn list(&self) -> Vec<FileInfo> {
        quarantine::renamed(self.disk.list(), &self.ops())
    }

    fn append(&mut self, file: &str, _: &[u8]) -> Result<(), DiskError> {
        read_only(file)
    }

    fn sync(&mut self, file: &str) -> Result<(), DiskError> {
        read_only(file)
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        read_only(".")
    }

    fn rename(&mut self, from: &str, _: &str) -> Result<(), DiskError> {
        read_only(from)
    }

    fn remove(&mut self, file: &str) -> Result<(), DiskError> {
        read_only(file)
    }
}

fn read_only(file: &str) -> Result<(), DiskError> {
    let file = file.into();
    let reason = "recovery changes nothing".into();
    Err(DiskError::Failed { file, reason })
}
