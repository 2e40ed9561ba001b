//! Finds this server's segments on a disk and reads them.
//!
//! A bad record is corruption if something proves that it was durable: a mark of a later write in
//! the same segment, the header of a later segment, or the record of a graceful stop. Otherwise it
//! belongs to the write that the crash interrupted, and the server never acknowledged that one.

use super::disk::Disk;
use super::disk::DiskError;
use super::legacy::is_left_over;
use super::record;
use super::record::{
    FORMAT, Identity, Record, RecordError, SegmentHeader, SegmentLen, WriteMark, is_unused,
};
use super::replay::{LogPart, term_of};
use super::report::{AsideReason, Fault, Finding, RecoveryError};
use super::rules::{Owner, file_owner};
use super::scan::Ending;
use super::stop_record::StopRecord;
use super::streaming_recovery::Unloading;
use super::wal::{Segment, segment_file, segment_sequence};
use bytes::Bytes;
use flotilla_types::{ClusterId, Index, SmallSet, Term};

/// A segment file with its header. Its records are read later, one file at a time.
pub(super) struct SegmentFile {
    pub(super) sequence: u64,
    /// The header, or `None` if it is corrupt.
    pub(super) header: Option<SegmentHeader>,
}

impl SegmentFile {
    fn name(&self) -> String {
        segment_file(self.sequence)
    }

    pub(super) fn identity(&self) -> Option<Identity> {
        self.header.as_ref().map(|header| header.identity)
    }
}

/// The segments of a disk by owner.
#[derive(Default)]
pub(super) struct Sorted {
    /// The segments of this server's newest incarnation, and those without a readable header among
    /// them.
    pub(super) own: Vec<SegmentFile>,
    /// All other segments, each with the reason to quarantine it.
    pub(super) to_quarantine: Vec<(String, AsideReason)>,
    pub(super) findings: Vec<Finding>,
    /// Set if the disk has segments of another cluster and none of this server.
    pub(super) other_cluster: Option<ClusterId>,
    /// The number of the next segment. No file has this number or a higher one.
    pub(super) next: u64,
}

/// Reads the header of every segment, in order. Fails if one has another format, or belongs to
/// another server of this cluster.
pub(super) fn load(disk: &dyn Disk, expected: Identity) -> Result<Vec<SegmentFile>, RecoveryError> {
    let sequences: SmallSet<u64> = disk
        .list()
        .iter()
        .filter_map(|info| segment_sequence(&info.name))
        .collect();

    let mut files = Vec::with_capacity(sequences.len());
    for sequence in sequences {
        let file = segment_file(sequence);
        let bytes = first_record(disk, &file).map_err(RecoveryError::Disk)?;
        if let Some(given) = Record::segment_format(&bytes).filter(|given| *given != FORMAT) {
            return Err(RecoveryError::Format { file, given });
        }

        let header = match Record::decode(&bytes) {
            // A header with another number doesn't count: the file has the wrong name.
            Ok((Record::Segment(header), _)) if header.sequence == sequence => Some(header),
            Ok(_) | Err(_) => None,
        };

        if let Some(found) = header.as_ref().map(|header| header.identity)
            && file_owner(found, expected) == Owner::OtherServer
        {
            return Err(RecoveryError::OtherServer {
                file,
                found,
                expected,
            });
        }
        files.push(SegmentFile { sequence, header });
    }
    Ok(files)
}

/// Reads only the bytes of a file's first record.
fn first_record(disk: &dyn Disk, file: &str) -> Result<Bytes, DiskError> {
    let head = disk.read_part(file, 0, record::HEAD as u64)?;
    let len = head
        .first_chunk()
        .map_or(0, |len| u32::from_le_bytes(*len) as usize);
    disk.read_part(file, 0, (record::HEAD + len.min(record::MAX_BODY)) as u64)
}

/// Separates the newest incarnation's segments from all others. Each incarnation begins with a
/// segment that does not depend on older ones.
pub(super) fn sort(files: Vec<SegmentFile>, expected: Identity) -> Sorted {
    let next = files.last().map_or(1, |file| file.sequence + 1);
    let mut sorted = Sorted {
        next,
        ..Sorted::default()
    };

    let own_identity = |file: &SegmentFile| {
        file.identity()
            .filter(|found| found.is_same_server(expected))
    };
    let Some(newest) = files
        .iter()
        .filter_map(own_identity)
        .max_by_key(|id| id.incarnation)
    else {
        sorted.other_cluster = files
            .iter()
            .find_map(|file| file.identity().map(|identity| identity.cluster));
        match sorted.other_cluster {
            None => sorted.own = files,
            Some(_) => {
                let aside = files
                    .iter()
                    .map(|file| (file.name(), AsideReason::OtherCluster));
                sorted.to_quarantine = aside.collect();
            }
        }
        return sorted;
    };

    // The log begins with the incarnation, or later, with `Wal::begin_anew`.
    let is_newest = |file: &SegmentFile| file.identity() == Some(newest);
    let begins_log = |file: &SegmentFile| {
        is_newest(file) && (file.header.as_ref()).is_some_and(|header| header.previous.is_empty())
    };
    let mut before = files;
    let first = before.iter().rposition(begins_log);
    let first = first.or_else(|| before.iter().position(is_newest));
    let from_first = before.split_off(first.unwrap_or_default());

    // An older segment without a readable header is part of the log if the log lists it.
    let first_header = from_first[0].header.as_ref();
    let is_listed =
        |sequence| first_header.is_some_and(|header| listed_len(header, sequence).is_some());
    for file in before {
        if file.header.is_none() && is_listed(file.sequence) {
            sorted.own.push(file);
        } else {
            let why = if is_newest(&file) {
                AsideReason::OldLog
            } else {
                AsideReason::EarlierIncarnation
            };
            sorted.to_quarantine.push((file.name(), why));
        }
    }

    // From there on, a segment of any other writer is a stray.
    for file in from_first {
        match file.identity() {
            Some(found) if found != newest => {
                let file = file.name();
                sorted
                    .to_quarantine
                    .push((file.clone(), AsideReason::Stray));
                sorted.findings.push(Finding::StraySegment { file, found });
            }
            Some(_) | None => sorted.own.push(file),
        }
    }
    sorted
}

/// The content of a server's segments.
#[derive(Default)]
pub(super) struct Reading {
    /// The writer of the log, according to the newest header.
    pub(super) identity: Option<Identity>,
    /// The newest part of the log, or `None` if the newest segment is corrupt.
    pub(super) current: Option<LogPart>,
    /// Older parts, each up to a gap or corruption, oldest first.
    pub(super) earlier: Vec<LogPart>,
    pub(super) segments: Vec<Segment>,
    /// The numbers of corrupt segments.
    pub(super) damaged: Vec<u64>,
    pub(super) findings: Vec<Finding>,
    /// The highest term in any record.
    pub(super) highest_term: Term,
    /// Segments from this number on are readable, but maybe not durable.
    pub(super) unsynced_from: u64,
    /// How far the log reached at a graceful stop.
    stopped_at: Option<SegmentLen>,
    /// Whether an intact record that does not fit into the log is counted, and reading continues.
    continues_after_faults: bool,
}

/// What one file contains.
pub(super) struct Content {
    pub(super) records: u64,
    /// The lowest and the highest index.
    pub(super) entries: Option<(Index, Index)>,
    /// What follows the intact records, or `None` without a bad record.
    pub(super) ending: Option<Ending>,
}

/// Replays the records of these segments, oldest first.
pub(super) fn read(
    disk: &dyn Disk,
    files: &[SegmentFile],
    stop: Option<StopRecord>,
    mut unloading: Option<&mut Unloading<'_>>,
) -> Result<Reading, DiskError> {
    let mut reading = Reading::default();
    // When the newest segment began, all earlier ones were durable.
    let newest = files.iter().rfind(|file| file.header.is_some());
    let newest_header = newest.and_then(|file| file.header.as_ref());
    reading.identity = newest_header.map(|header| header.identity);
    reading.unsynced_from = newest.map_or(0, |file| file.sequence);
    reading.stopped_at = stopped_at(files, stop);

    for (index, file) in files.iter().enumerate() {
        if let (Some(before), Some(header)) = (index.checked_sub(1), newest_header) {
            reading
                .findings
                .extend(missing(header, files[before].sequence, file.sequence));
        }
        let bytes = disk.read(&file.name())?;
        reading.read_segment(file, &bytes, known_len(files, file));
        if let (Some(unloading), Some(part)) = (&mut unloading, &mut reading.current) {
            unloading.after_segment(bytes.len() as u64, part);
        }
    }

    // No header lists the last segment, so only the record of a stop shows that it is gone.
    if let Some(end) = reading.stopped_at
        && files.iter().all(|file| file.sequence != end.sequence)
    {
        reading.earlier.extend(reading.current.take());
        reading.findings.push(Finding::SegmentMissing {
            file: segment_file(end.sequence),
            covered: false,
        });
    }
    Ok(reading)
}

/// Returns how far the log in `files` reached at a graceful stop, if `stop` is about this log.
pub(super) fn stopped_at(files: &[SegmentFile], stop: Option<StopRecord>) -> Option<SegmentLen> {
    let newest = files.iter().rev().find_map(|file| file.header.as_ref())?;
    stop?.end_for(newest.identity, newest.sequence)
}

/// Returns how many bytes of `file` count. Only the header of a later segment says that.
pub(super) fn known_len(files: &[SegmentFile], file: &SegmentFile) -> Option<u64> {
    let mut headers = files.iter().rev().filter_map(|file| file.header.as_ref());
    headers.find_map(|header| listed_len(header, file.sequence))
}

/// Reports the segments that `header` lists between `lower` and `upper`, which are neighbors on the
/// disk. Counting from one number to the other could take forever if a file has a huge number.
fn missing(header: &SegmentHeader, lower: u64, upper: u64) -> impl Iterator<Item = Finding> {
    let listed = header.previous.iter().map(|segment| segment.sequence);
    let between = listed.filter(move |sequence| lower < *sequence && *sequence < upper);
    between.map(|sequence| Finding::SegmentMissing {
        file: segment_file(sequence),
        covered: false,
    })
}

/// Returns the valid bytes of an older segment, if `header` lists it.
fn listed_len(header: &SegmentHeader, sequence: u64) -> Option<u64> {
    let mut previous = header.previous.iter();
    let segment = previous.find(|segment| segment.sequence == sequence)?;
    Some(segment.len)
}

impl Reading {
    /// Returns a reader that goes on past records which contradict the log. The survey uses it,
    /// because it describes files and does not judge their log.
    pub(super) fn of_every_record(stopped_at: Option<SegmentLen>) -> Reading {
        Reading {
            stopped_at,
            continues_after_faults: true,
            ..Reading::default()
        }
    }

    /// Replays one segment, whose file contains `whole`. `known_len` is its valid length, if a
    /// later header gives one.
    pub(super) fn read_segment(
        &mut self,
        file: &SegmentFile,
        whole: &[u8],
        known_len: Option<u64>,
    ) -> Content {
        let mut segment = Segment::new(file.sequence);
        let len = known_len.map_or(whole.len(), |len| whole.len().min(len as usize));
        let bytes = &whole[..len];

        // A header that does not continue the log so far begins a new part.
        if let Some(header) = &file.header {
            let continues = match &mut self.current {
                Some(part) => part.continue_with(header),
                None => false,
            };
            if !continues {
                let ended = self.current.replace(LogPart::from_header(header));
                self.earlier.extend(ended);
            }
        }
        let (records, mut fault) = if file.header.is_some() || self.continues_after_faults {
            self.read_records(&mut segment, bytes, known_len.is_none())
        } else {
            (0, (len > 0).then(|| header_fault(bytes)))
        };

        // Zeros at the end are unused space. But bytes that a later header counts were written, so
        // zeros there are corruption.
        if fault.is_some() && known_len.is_none() && is_unused(&bytes[segment.len as usize..]) {
            fault = None;
        }
        let is_cut_short = known_len.is_some_and(|expected| expected > len as u64)
            || self.was_longer_at_stop(&segment);
        let fault = fault.or(is_cut_short.then_some(Fault::Record(RecordError::CutShort)));
        let ending =
            fault.and_then(|fault| self.classify_fault(file, whole, &segment, known_len, fault));
        if fault.is_none() && file.header.is_none() && known_len.is_none() {
            self.add_torn_write(file, whole, 0);
        }

        if file.header.is_some() {
            self.findings.push(Finding::SegmentRead {
                file: file.name(),
                records,
                entries: segment.entries,
            });
        }
        if let Some(part) = &mut self.current {
            let sequence = segment.sequence;
            let len = segment.len;
            part.add_segment(SegmentLen { sequence, len });
        }

        let entries = segment.entries;
        self.segments.push(segment);
        Content {
            records,
            entries,
            ending,
        }
    }

    fn was_longer_at_stop(&self, segment: &Segment) -> bool {
        self.stopped_at
            .is_some_and(|end| end.sequence == segment.sequence && end.len > segment.len)
    }

    /// Decides whether a bad record is a torn write or corruption. Returns `None` if it is intact,
    /// and only does not fit into the log.
    fn classify_fault(
        &mut self,
        file: &SegmentFile,
        whole: &[u8],
        segment: &Segment,
        known_len: Option<u64>,
        fault: Fault,
    ) -> Option<Ending> {
        let offset = segment.len as usize;
        let later_write = WriteMark::find(file.sequence, whole, offset);
        let was_durable =
            known_len.is_some() || later_write.is_some() || self.was_longer_at_stop(segment);
        if !was_durable && matches!(fault, Fault::Record(_)) {
            self.add_torn_write(file, whole, segment.len);
            return Some(Ending::Torn { valid: segment.len });
        }

        self.add_corruption(file, segment.len, fault);
        self.update_highest_term(&whole[later_write.unwrap_or(whole.len())..]);
        let Fault::Record(what) = fault else {
            return None;
        };
        let offset = segment.len;
        Some(Ending::Damaged { offset, what })
    }

    /// Applies the records up to the first bad one, and returns their number and its fault.
    /// `is_open` means that no later header says where this segment ends.
    fn read_records(
        &mut self,
        segment: &mut Segment,
        bytes: &[u8],
        is_open: bool,
    ) -> (u64, Option<Fault>) {
        let mut records = 0;
        let mut offset = 0;
        while offset < bytes.len() {
            let (record, len) = match Record::decode(&bytes[offset..]) {
                Ok(decoded) => decoded,
                Err(error) => return (records, Some(Fault::Record(error))),
            };
            let log = self.current.as_ref();
            if is_open && is_left_over(log, segment.sequence, &record, &bytes[offset..]) {
                return (records, Some(Fault::Record(RecordError::CutShort)));
            }

            if let Err(fault) = self.apply(segment, record, offset) {
                if !self.continues_after_faults {
                    return (records, Some(fault));
                }
                self.current = None;
            }

            offset += len;
            segment.len = offset as u64;
            records += 1;
        }
        (records, None)
    }

    fn apply(&mut self, segment: &mut Segment, record: Record, offset: usize) -> Result<(), Fault> {
        self.highest_term = self.highest_term.max(term_of(&record));
        match &record {
            Record::Write(mark) if !mark.is_at(segment.sequence, offset) => {
                return Err(Fault::Misplaced);
            }
            // The header was applied before.
            Record::Segment(_) if offset == 0 => return Ok(()),
            _ => segment.add(&record, offset as u64),
        }

        if let Some(part) = &mut self.current {
            self.findings.extend(part.apply(record)?);
        }
        Ok(())
    }

    fn add_torn_write(&mut self, file: &SegmentFile, whole: &[u8], valid: u64) {
        let name = file.name();
        let len = whole.len() as u64;
        self.findings.push(if valid == 0 {
            Finding::SegmentUnfinished {
                file: name,
                bytes: len,
            }
        } else {
            Finding::TornTail {
                file: name,
                valid,
                lost: len - valid,
            }
        });
    }

    /// Reports corruption, which ends the current part of the log.
    fn add_corruption(&mut self, file: &SegmentFile, offset: u64, fault: Fault) {
        self.earlier.extend(self.current.take());
        self.damaged.push(file.sequence);
        self.findings.push(Finding::Damaged {
            file: file.name(),
            offset,
            fault,
            covered: false,
        });
    }

    /// Notes the terms of records after corruption. They are not applied, but the server reached
    /// them.
    fn update_highest_term(&mut self, mut bytes: &[u8]) {
        while let Ok((record, len)) = Record::decode(bytes) {
            self.highest_term = self.highest_term.max(term_of(&record));
            bytes = &bytes[len..];
        }
    }
}

/// Returns why the start of a segment is not its header.
fn header_fault(bytes: &[u8]) -> Fault {
    match Record::decode(bytes) {
        Ok(_) => Fault::Misplaced,
        Err(error) => Fault::Record(error),
    }
}
