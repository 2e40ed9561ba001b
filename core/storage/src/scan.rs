//! Describes every file of a disk: all records, all checksums, also in files that recovery does not
//! need. It reads segments with recovery's reader, `segments.rs`, and decides nothing.

use super::disk::{Disk, DiskError, FileInfo};
use super::quarantine::Quarantined;
use super::record::{Identity, Record, RecordError, SegmentHeader};
use super::segments::{Reading, SegmentFile, known_len, stopped_at};
use super::snapshot::{SnapshotError, SnapshotFile, data_at, is_snapshot_file, open};
use super::stop_record::StopRecord;
use super::wal::segment_sequence;
use bytes::Bytes;
use flotilla_types::Index;

/// All files of a disk.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Survey {
    /// The segments of the log, oldest first.
    pub segments: Vec<SurveyedSegment>,
    /// The finished and unfinished snapshot files, ordered by name.
    pub snapshots: Vec<SurveyedSnapshot>,
    /// Files that were quarantined. The survey does not read them.
    pub quarantine: Vec<FileInfo>,
    pub others: Vec<FileInfo>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SurveyedSegment {
    pub info: FileInfo,
    pub sequence: u64,
    /// `None` if the header is corrupt.
    pub header: Option<SegmentHeader>,
    /// Intact records before the first bad one.
    pub records: u64,
    /// The lowest and the highest index of the entries among them.
    pub entries: Option<(Index, Index)>,
    pub ending: Ending,
}

/// What follows the intact records of a segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// Nothing follows them.
    Whole,
    /// A write that a crash interrupted. No mark of a later write follows, or the header of a later
    /// segment says that only `valid` bytes count.
    Torn {
        /// The length of the intact part, in bytes.
        valid: u64,
    },
    /// A bad record that was durable once.
    Damaged {
        /// Where the bad record begins, in bytes.
        offset: u64,
        what: RecordError,
    },
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SurveyedSnapshot {
    pub info: FileInfo,
    /// The offset of the snapshot in the file, or `None` if the header is corrupt.
    pub data_at: Option<u64>,
    pub content: Result<SnapshotFile, SnapshotError>,
}

impl Survey {
    /// The server that wrote the newest readable segment, or else the newest readable snapshot.
    #[must_use]
    pub fn owner(&self) -> Option<Identity> {
        let segments = self.segments.iter().rev();
        let log_writers = segments.filter_map(|segment| segment.header.as_ref());
        let snapshots = self.snapshots.iter().rev();
        let saved = snapshots.filter_map(|snapshot| snapshot.content.as_ref().ok());
        let log_writers = log_writers.map(|header| header.identity);
        log_writers.chain(saved.map(|saved| saved.identity)).next()
    }
}

/// Reads every file.
///
/// # Errors
/// A segment cannot be read. For a snapshot, [`SurveyedSnapshot::content`] holds the error.
pub fn survey(disk: &dyn Disk) -> Result<Survey, DiskError> {
    let mut survey = Survey::default();
    let mut raw = Vec::new();
    for info in disk.list() {
        if let Some(sequence) = segment_sequence(&info.name) {
            raw.push((sequence, disk.read(&info.name)?, info));
        } else if is_snapshot_file(&info.name) {
            survey.snapshots.push(read_snapshot(disk, info));
        } else if Quarantined::of(&info).is_some() {
            survey.quarantine.push(info);
        } else {
            survey.others.push(info);
        }
    }

    // All headers are needed first, because later ones say where earlier segments end.
    raw.sort_by_key(|(sequence, ..)| *sequence);
    let file = |(sequence, bytes, _): &(u64, Bytes, FileInfo)| SegmentFile {
        sequence: *sequence,
        header: header(bytes),
    };
    let files: Vec<SegmentFile> = raw.iter().map(file).collect();

    let stopped_at = stopped_at(&files, StopRecord::find(disk));
    let mut reading = Reading::of_every_record(stopped_at);
    let mut writer = None;
    for (file, (sequence, bytes, info)) in files.iter().zip(raw) {
        // Each incarnation has a log of its own.
        if file.identity() != writer {
            reading = Reading::of_every_record(stopped_at);
            writer = file.identity();
        }

        let valid_len = known_len(&files, file);
        let content = reading.read_segment(file, &bytes, valid_len);
        let uncounted = valid_len.filter(|valid| *valid < bytes.len() as u64);
        let torn = uncounted.map(|valid| Ending::Torn { valid });
        survey.segments.push(SurveyedSegment {
            info,
            sequence,
            header: file.header.clone(),
            records: content.records,
            entries: content.entries,
            ending: content.ending.or(torn).unwrap_or(Ending::Whole),
        });
    }
    Ok(survey)
}

fn read_snapshot(disk: &dyn Disk, info: FileInfo) -> SurveyedSnapshot {
    let whole = disk.read(&info.name).map_err(SnapshotError::Disk);
    SurveyedSnapshot {
        data_at: whole.as_ref().ok().and_then(|whole| data_at(whole)),
        content: whole.and_then(|whole| open(&info.name, &whole)),
        info,
    }
}

fn header(bytes: &[u8]) -> Option<SegmentHeader> {
    match Record::decode(bytes) {
        Ok((Record::Segment(header), _)) => Some(header),
        Ok(_) | Err(_) => None,
    }
}
