//! Reads the snapshots and log segments on a disk, and turns them into rows for the playground's
//! drawing of logs. It shows all data, whether recovery will use it or not.

use super::entries::{push, range_text, within};
use crate::cluster::{short_name, snapshot_index};
use crate::model::{BarLook, BarView, EntriesLook, EntriesView, LogRow, LogRowKind};
use bytes::Bytes;
use flotilla_storage::{
    Disk, Ending, Identity, LogEntry, Record, RecordError, SnapshotError, SurveyedSegment,
    SurveyedSnapshot, survey,
};
use flotilla_types::{Index, Position, Term};
use std::cmp::Reverse;

/// The limit of the indexes that are shown. No log is that long, and JavaScript can't count
/// further.
const MAX_INDEX: u64 = 1 << 53;
/// The offset of the byte that says which kind a record is. Its length and checksum come before.
const RECORD_KIND_AT: usize = 8;

#[derive(Clone, Debug)]
pub(crate) struct Files {
    /// The server that has the disk now.
    identity: Identity,
    /// The snapshot files, newest first.
    pub snapshots: Vec<SnapshotFound>,
    /// The log's segments, oldest first.
    pub segments: Vec<SegmentFound>,
}

#[derive(Clone, Debug)]
pub(crate) struct SnapshotFound {
    pub file: String,
    /// The last entry that it covers, according to its file name.
    pub covers: Position,
    /// The owner, or why it can't be read.
    pub content: Result<Identity, SnapshotError>,
}

#[derive(Clone, Debug)]
pub(crate) struct SegmentFound {
    pub file: String,
    /// The server that wrote it; none if its header can't be read.
    pub owner: Option<Identity>,
    /// The last entry before it, as its header says.
    pub follows: Option<u64>,
    /// The records that change the log, each with its offset in the file.
    changes: Vec<(u64, Change)>,
    ending: Ending,
    /// Whether the first bad record has all its bytes, and fails its checksum.
    has_wrong_checksum: bool,
    /// Whether the first bad record, or one after it, is an entry. A log also has other records,
    /// such as those of the commit index.
    has_lost_entry: bool,
}

#[derive(Clone, Copy, Debug)]
enum Change {
    /// Entries that replace the log from their first index on.
    Entries(EntriesView),
    /// A leader's snapshot replaces all entries.
    Reset,
}

impl Files {
    /// Reads all files of a disk. If a read fails, the disk appears empty.
    pub(crate) fn read(disk: &dyn Disk, identity: Identity) -> Files {
        let survey = survey(disk).unwrap_or_default();
        let snapshots = survey.snapshots.into_iter().filter_map(SnapshotFound::of);
        let mut snapshots: Vec<_> = snapshots.collect();
        snapshots.sort_by_key(|snapshot| Reverse(snapshot.covers.index));
        let segments = survey.segments.iter();
        Files {
            identity,
            snapshots,
            segments: segments
                .map(|segment| SegmentFound::of(disk, segment))
                .collect(),
        }
    }

    /// Returns a copy with only the files whose names `wanted` accepts.
    pub(crate) fn only(&self, wanted: impl Fn(&str) -> bool) -> Files {
        let mut files = self.clone();
        files.snapshots.retain(|snapshot| wanted(&snapshot.file));
        files.segments.retain(|segment| wanted(&segment.file));
        files
    }

    /// Names a foreign owner: `cluster a41f` or `n2`. Returns `None` for the server itself.
    fn foreign_owner(&self, owner: Identity) -> Option<String> {
        if owner.cluster != self.identity.cluster {
            return Some(format!("cluster {}", short_name(owner.cluster)));
        }
        (owner.node != self.identity.node).then(|| owner.node.to_string())
    }

    /// Returns the owner of every file that names one.
    pub(crate) fn owners(&self) -> impl Iterator<Item = Identity> {
        let snapshots = self
            .snapshots
            .iter()
            .filter_map(|snapshot| snapshot.content.clone().ok());
        snapshots.chain(self.segments.iter().filter_map(|segment| segment.owner))
    }

    /// Tells whether every finished snapshot, every durable record and the last write can be read.
    pub(crate) fn is_intact(&self) -> bool {
        let is_corrupt = |segment: &SegmentFound| matches!(segment.ending, Ending::Damaged { .. });
        let is_readable =
            |snapshot: &SnapshotFound| snapshot.content.is_ok() || snapshot.file.ends_with(".tmp");
        !self.segments.iter().any(is_corrupt)
            && self.torn_segment().is_none()
            && self.snapshots.iter().all(is_readable)
    }

    /// Returns the server's newest segment, if the last write to it can't be read.
    fn torn_segment(&self) -> Option<&SegmentFound> {
        let newest = self.own_segments().last()?;
        matches!(newest.ending, Ending::Torn { .. }).then_some(newest)
    }

    /// Tells whether the last write has a wrong checksum. Recovery treats it like an incomplete
    /// one.
    pub(crate) fn has_wrong_last_checksum(&self) -> bool {
        self.torn_segment()
            .is_some_and(|segment| segment.has_wrong_checksum)
    }

    /// Returns the first entry that is lost with the bad record at an offset of a file, or `None`
    /// if nothing on the disk shows that there was one.
    pub(crate) fn entry_lost_at(&self, file: &str, offset: u64) -> Option<u64> {
        let next = self.last_before(file, offset) + 1;
        let mut segments = self.segments.iter();
        let existed = segments.any(|segment| segment.file == file && segment.has_lost_entry)
            || self.log().iter().any(|entries| entries.last >= next);
        existed.then_some(next)
    }

    fn is_own(&self, owner: Identity) -> bool {
        owner.is_same_server(self.identity)
    }

    /// Returns the server's own row, with the snapshot `used` that a start would load, and then
    /// rows for other snapshots and for foreign data.
    pub(crate) fn rows(&self, used: Option<Position>) -> Vec<LogRow> {
        let is_own = |snapshot: &&SnapshotFound| {
            snapshot
                .content
                .as_ref()
                .is_ok_and(|owner| self.is_own(*owner))
        };
        let mut intact = self.snapshots.iter().filter(is_own);
        let used = intact.find(|snapshot| Some(snapshot.covers) == used);
        let covered = used.map_or(0, |used| used.covers.index.0);
        let mut own_row = LogRow {
            bars: used.map(|used| self.bar(used)).into_iter().collect(),
            entries: within(&self.log(), covered + 1, u64::MAX),
            ..LogRow::default()
        };
        own_row.note = own_note(&own_row, self.torn_segment());

        // Leave out the server's intact snapshots up to the one in use: keeping an older one is
        // normal, and not worth a row.
        let matters =
            |snapshot: &&SnapshotFound| !is_own(snapshot) || snapshot.covers.index.0 > covered;
        let others = self.snapshots.iter().filter(matters);
        let others = others.filter(|snapshot| !self.is_foreign(snapshot)).take(2);
        let others = others.map(|snapshot| vec![self.bar(snapshot)]);
        let others = others.chain(Some(self.foreign_bars()).filter(|bars| !bars.is_empty()));
        let mut rows = vec![own_row];
        rows.extend(others.map(|bars| LogRow {
            kind: LogRowKind::Disk,
            bars,
            ..LogRow::default()
        }));

        // If the server's own row is empty, the next row takes its place.
        if rows.len() > 1 && rows[0].bars.is_empty() && rows[0].entries.is_empty() {
            rows.remove(0);
            let owner = self.owners().find_map(|owner| self.foreign_owner(owner));
            rows[0].kind = LogRowKind::Own;
            rows[0].note = owner.map_or("on its disk".into(), |owner| {
                format!("data of {owner} on its disk")
            });
        }
        rows
    }

    pub(crate) fn is_foreign(&self, snapshot: &SnapshotFound) -> bool {
        let content = snapshot.content.as_ref();
        content.is_ok_and(|owner| !self.is_own(*owner))
    }

    pub(crate) fn bar(&self, snapshot: &SnapshotFound) -> BarView {
        let last = snapshot.covers.index;
        let fault = match &snapshot.content {
            _ if snapshot.file.ends_with(".tmp") => "unfinished",
            Err(SnapshotError::Checksum) => "wrong checksum",
            Err(SnapshotError::Format { .. }) => "another format",
            Err(_) => "damaged",
            Ok(owner) => {
                let foreign = |of| BarView::foreign(last, "snapshot", of);
                return self
                    .foreign_owner(*owner)
                    .map_or(BarView::snapshot(last), foreign);
            }
        };
        let short = format!("to {last}, {fault}");
        let label = format!("snapshot {short}");
        BarView {
            short,
            ..BarView::new(last, label, BarLook::Unusable)
        }
    }

    /// Returns bars for the newest foreign snapshot, and for the foreign log after it.
    pub(crate) fn foreign_bars(&self) -> Vec<BarView> {
        let snapshot = self
            .snapshots
            .iter()
            .find(|snapshot| self.is_foreign(snapshot));
        let covered = snapshot.map_or(0, |snapshot| snapshot.covers.index.0);
        let foreign_owner = |segment: &SegmentFound| self.foreign_owner(segment.owner?);
        let theirs = self
            .segments
            .iter()
            .filter(|segment| foreign_owner(segment).is_some());
        let log = within(&log_of(theirs), covered + 1, u64::MAX);

        let mut bars = Vec::from_iter(snapshot.map(|snapshot| self.bar(snapshot)));
        let Some(owner) = self.segments.iter().find_map(foreign_owner) else {
            return bars;
        };
        if let Some((first, last)) = log.first().zip(log.last()) {
            bars.push(BarView {
                first: first.first,
                is_snapshot: false,
                ..BarView::foreign(Index(last.last), "log", owner)
            });
        } else if snapshot.is_none() {
            bars.push(BarView::file(format!("log of {owner}")));
        }
        bars
    }

    /// Returns the entries in the server's own segments, including those that a snapshot covers.
    pub(crate) fn log(&self) -> Vec<EntriesView> {
        log_of(self.own_segments())
    }

    fn own_segments(&self) -> impl Iterator<Item = &SegmentFound> {
        let segments = self.segments.iter();
        segments.filter(|segment| segment.owner.is_none_or(|owner| self.is_own(owner)))
    }

    /// Returns the last index of the log as it was before the record at an offset of a file.
    pub(crate) fn last_before(&self, file: &str, offset: u64) -> u64 {
        let mut last = 0;
        for segment in self
            .own_segments()
            .take_while(|segment| *segment.file <= *file)
        {
            last = segment.follows.unwrap_or(last);
            for (at, change) in &segment.changes {
                if let Change::Entries(entries) = change
                    && (segment.file != file || *at < offset)
                {
                    last = entries.last;
                }
            }
        }
        last
    }
}

/// Replays the segments' records, and returns the resulting log.
fn log_of<'a>(segments: impl Iterator<Item = &'a SegmentFound>) -> Vec<EntriesView> {
    let mut log: Vec<EntriesView> = Vec::new();
    let mut has_torn_entry = false;
    let mut last = 0;
    for segment in segments {
        if let Some(follows) = segment.follows {
            continue_after(&mut log, follows);
            last = follows;
        }
        for (_, change) in &segment.changes {
            match change {
                Change::Reset => log.clear(),
                Change::Entries(entries) => {
                    continue_after(&mut log, entries.first - 1);
                    push(&mut log, *entries);
                    last = entries.last;
                }
            }
        }
        has_torn_entry = matches!(segment.ending, Ending::Torn { .. }) && segment.has_lost_entry;
    }

    if has_torn_entry {
        log.push(EntriesView::new(
            last + 1,
            last + 1,
            0,
            EntriesLook::Unreadable,
        ));
    }
    log
}

/// Removes the entries after `index`. Those that the log lacks up to there are missing.
fn continue_after(log: &mut Vec<EntriesView>, index: u64) {
    match log.last().map(|last| last.last) {
        Some(last) if last > index => *log = within(log, 0, index),
        Some(last) if last < index => {
            let lacking = EntriesView::new(last + 1, index, 0, EntriesLook::Missing);
            push(log, lacking);
        }
        _ => {}
    }
}

/// Describes the server's own row: `44 on its disk, the last write is incomplete`
fn own_note(row: &LogRow, torn: Option<&SegmentFound>) -> String {
    let with_look = |look| {
        row.entries
            .iter()
            .filter(move |entries| entries.look == look)
    };
    let stored = with_look(EntriesLook::Stored).map(|entries| entries.last);
    let last = stored.chain(row.bars.iter().map(|bar| bar.last)).max();
    let missing = with_look(EntriesLook::Missing).next();
    let parts = [
        Some(last.map_or("no entries on its disk".into(), |last| {
            format!("{last} on its disk")
        })),
        missing.map(|entries| format!("{} can't be read", range_text(entries.first, entries.last))),
        torn.map(|segment| {
            if segment.has_wrong_checksum {
                "the last write has a wrong checksum".into()
            } else {
                "the last write is incomplete".into()
            }
        }),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

impl SnapshotFound {
    fn of(surveyed: SurveyedSnapshot) -> Option<SnapshotFound> {
        let file = surveyed.info.name;
        let (index, term) = snapshot_index(file.trim_end_matches(".tmp"))?;
        Some(SnapshotFound {
            covers: Position::new(Term(term), Index(index)),
            content: surveyed.content.map(|content| content.identity),
            file,
        })
    }
}

impl SegmentFound {
    fn of(disk: &dyn Disk, surveyed: &SurveyedSegment) -> SegmentFound {
        let bytes = disk.read(&surveyed.info.name).unwrap_or_default();
        let end = match surveyed.ending {
            Ending::Torn { valid } => bytes.len().min(valid as usize),
            Ending::Whole | Ending::Damaged { .. } => bytes.len(),
        };

        let mut changes = Vec::new();
        let mut offset = 0;
        while offset < end {
            // After corruption, the next intact record may begin at any byte.
            let found = Record::decode(&bytes[offset..end]).ok();
            let change = match &found {
                Some((Record::Entry(entry), _))
                    if (1..MAX_INDEX).contains(&entry.position.index.0) =>
                {
                    Some(Change::Entries(EntriesView::stored(entry.position)))
                }
                Some((Record::Reset(_), _)) => Some(Change::Reset),
                _ => None,
            };
            changes.extend(change.map(|change| (offset as u64, change)));
            offset += found.map_or(1, |(_, len)| len);
        }

        let bad = match surveyed.ending {
            Ending::Whole => &[],
            Ending::Torn { valid: offset } | Ending::Damaged { offset, .. } => {
                bytes.get(offset as usize..).unwrap_or_default()
            }
        };
        let header = surveyed.header.as_ref();
        SegmentFound {
            file: surveyed.info.name.clone(),
            owner: header.map(|header| header.identity),
            follows: header.map(|header| header.last.index.0.min(MAX_INDEX)),
            changes,
            ending: surveyed.ending,
            has_wrong_checksum: Record::decode(bad) == Err(RecordError::Checksum),
            has_lost_entry: has_entry(bad),
        }
    }
}

/// Tells whether bytes that begin with a bad record have an entry, be it intact or not.
fn has_entry(bytes: &[u8]) -> bool {
    let intact = (0..bytes.len()).filter_map(|at| Some((at, Record::decode(&bytes[at..]).ok()?.0)));
    let mut intact = intact.peekable();
    let bad_len = intact.peek().map_or(bytes.len(), |(at, _)| *at);

    // Check the length too, because a flipped bit can turn another kind into that of an entry.
    let mut smallest = Vec::new();
    let empty_entry = LogEntry {
        position: Position::ZERO,
        kind: 0,
        payload: Bytes::new(),
    };
    Record::Entry(empty_entry).encode(&mut smallest);
    let is_entry = bad_len >= smallest.len() && bytes[RECORD_KIND_AT] == smallest[RECORD_KIND_AT];
    is_entry || intact.any(|(_, record)| matches!(record, Record::Entry(_)))
}
