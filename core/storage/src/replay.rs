//! Applies the records of a log one by one.
//!
//! A [`LogPart`] begins with the header of a segment, which repeats everything except earlier
//! entries. So the entries are known only after [`LogPart::base`]. It does not matter whether
//! earlier ones were removed, corrupt or missing: the log is complete if a usable snapshot reaches
//! the base.

use super::record::{
    HardState, Identity, LogEntry, Record, SegmentHeader, SegmentLen, SnapshotMark,
};
use super::report::{Fault, Finding};
use super::rules::{Fit, LogSpan, snapshot_fit};
use flotilla_types::{Index, Position, Term};

/// The log keeps the files of this many named snapshots.
pub(super) const SNAPSHOTS_KEPT: usize = 2;

/// The highest index that a log may have. It keeps index arithmetic from overflowing.
const MAX_INDEX: Index = Index(u64::MAX >> 1);

/// A part of the log without a gap.
#[derive(Clone, Debug)]
pub(super) struct LogPart {
    pub(super) identity: Identity,
    /// The segments that it was read from, with their valid bytes.
    segments: Vec<SegmentLen>,
    /// Entries after this index are known.
    pub(super) base: Index,
    base_term: Term,
    /// The entries after `base`, without gaps.
    pub(super) entries: Vec<LogEntry>,
    pub(super) hard_state: HardState,
    pub(super) commit: Index,
    pub(super) snapshots: Vec<SnapshotMark>,
    /// Snapshot records that contradict the log. They do not end the part, because the snapshot
    /// alone is a good state.
    pub(super) contradictions: Vec<Finding>,
}

impl LogPart {
    pub(super) fn from_header(header: &SegmentHeader) -> LogPart {
        LogPart {
            identity: header.identity,
            segments: Vec::new(),
            base: header.last.index,
            base_term: header.last.term,
            entries: Vec::new(),
            hard_state: header.hard_state,
            commit: header.commit,
            snapshots: kept(&header.snapshots),
            contradictions: Vec::new(),
        }
    }

    pub(super) fn last(&self) -> Position {
        let base = Position::new(self.base_term, self.base);
        self.entries.last().map_or(base, |entry| entry.position)
    }

    pub(super) fn add_segment(&mut self, segment: SegmentLen) {
        self.segments.push(segment);
    }

    /// Continues with the next segment. Returns false, and changes nothing, if the server that
    /// wrote the header had another log.
    pub(super) fn continue_with(&mut self, header: &SegmentHeader) -> bool {
        let first = self.segments.first().map_or(0, |first| first.sequence);
        // Segments before `first` existed when the header was written, and were removed later.
        let trimmed = header
            .previous
            .partition_point(|segment| segment.sequence < first);
        let previous = &header.previous[trimmed..];
        let follows = !previous.is_empty() && self.segments.ends_with(previous);

        let agrees = follows && header.last == self.last();
        if agrees {
            // The header may contain a decision of recovery, such as a raised commit index.
            self.hard_state = header.hard_state;
            self.commit = header.commit;
            self.snapshots = kept(&header.snapshots);
        }
        agrees
    }

    /// Whether the log had gone beyond what the record says. No server writes such a record.
    pub(super) fn is_past(&self, record: &Record) -> bool {
        let current = self.hard_state;
        match record {
            Record::HardState(state) => {
                let forgets_vote = state.vote.is_none() && current.vote.is_some();
                state.term < current.term || (state.term == current.term && forgets_vote)
            }
            Record::Entry(entry) => entry.position.index <= self.commit.min(self.last().index),
            Record::Snapshot(mark) | Record::Reset(mark) => {
                mark.position.index < self.covered() || self.snapshots.last() == Some(mark)
            }
            Record::Commit(_) | Record::Segment(_) | Record::Write(_) => false,
        }
    }

    /// The last entry that the newest snapshot covers.
    pub(super) fn covered(&self) -> Index {
        let newest = self.snapshots.last();
        newest.map_or(Index::ZERO, |mark| mark.position.index)
    }

    /// Applies one record. Returns a finding if it is worth reporting, and a fault if the record
    /// contradicts the log.
    pub(super) fn apply(&mut self, record: Record) -> Result<Option<Finding>, Fault> {
        match record {
            Record::HardState(state) => self.hard_state = state,
            Record::Commit(index) => self.commit = self.commit.max(index),
            Record::Entry(entry) => self.append(entry)?,
            Record::Snapshot(mark) => return Ok(self.add_snapshot(mark)),
            Record::Reset(mark) => return Ok(Some(self.replace_log(mark))),
            Record::Write(_) => {}
            Record::Segment(_) => return Err(Fault::Misplaced),
        }
        Ok(None)
    }

    /// Adds an entry, which replaces those from its index on.
    fn append(&mut self, entry: LogEntry) -> Result<(), Fault> {
        let found = entry.position;
        let last = self.last().index;
        if found.index <= self.commit && found.index <= last {
            let found = found.index;
            return Err(Fault::CommittedReplaced { found });
        }

        let before = match found.index.prev() {
            Some(before) if before <= last && found.index <= MAX_INDEX => before,
            _ => {
                return Err(Fault::IndexSkipped {
                    after: last,
                    found: found.index,
                });
            }
        };
        let after = self.term_at(before);
        if found.term < after {
            let found = found.term;
            return Err(Fault::TermWentDown { after, found });
        }

        // The entry replaces one from before this part. So the part now begins earlier, after an
        // entry whose term is unknown, which zero stands for.
        if before < self.base {
            self.base = before;
            self.base_term = Term::ZERO;
        }
        self.entries.truncate(before.since(self.base) as usize);
        self.entries.push(entry);
        Ok(())
    }

    /// The term of the entry at an index up to the last one, or zero if it is unknown.
    fn term_at(&self, index: Index) -> Term {
        if index < self.base {
            return Term::ZERO;
        }
        let offset = index.since(self.base) as usize;
        let entry = offset
            .checked_sub(1)
            .and_then(|offset| self.entries.get(offset));
        entry.map_or(self.base_term, |entry| entry.position.term)
    }

    /// Asks the rule how a snapshot that ends at `covers` fits this log.
    pub(super) fn fit(&self, covers: Position) -> Fit {
        let last = self.last();
        let term = self.term_at(covers.index);
        let is_known = covers.index <= last.index && term != Term::ZERO;
        let log = LogSpan {
            base: self.base,
            last,
            term_there: is_known.then_some(term),
        };
        snapshot_fit(covers, &log)
    }

    /// Applies a record that names a snapshot. The server writes this record only if its log
    /// contained the last entry of the snapshot.
    fn add_snapshot(&mut self, mark: SnapshotMark) -> Option<Finding> {
        let covers = mark.position;
        let last = self.last();
        let held = Position::new(self.term_at(covers.index), covers.index);
        self.keep_snapshot(mark);

        match self.fit(covers) {
            // A later snapshot may still close a gap, so that is judged after the last record.
            Fit::Continues | Fit::Gap => {}
            Fit::Ahead => {
                self.restart_at(covers);
                return Some(Finding::SnapshotAhead { covers, last });
            }
            Fit::TermBehind => {
                self.restart_at(covers);
                self.contradictions
                    .push(Finding::SnapshotTermBehind { covers, last });
            }
            Fit::Conflict => {
                self.restart_at(covers);
                self.contradictions
                    .push(Finding::SnapshotConflict { covers, held });
            }
        }
        None
    }

    /// Applies a record which says that a leader's snapshot replaced the log.
    fn replace_log(&mut self, mark: SnapshotMark) -> Finding {
        let covers = mark.position;
        let entries = self.entries.len() as u64;
        self.restart_at(covers);
        self.keep_snapshot(mark);
        Finding::LogReplaced { covers, entries }
    }

    /// Drops all entries, so that the log continues after `covers`.
    fn restart_at(&mut self, covers: Position) {
        self.entries.clear();
        self.base = covers.index;
        self.base_term = covers.term;
    }

    fn keep_snapshot(&mut self, mark: SnapshotMark) {
        self.snapshots.push(mark);
        if self.snapshots.len() > SNAPSHOTS_KEPT {
            self.snapshots.remove(0);
        }
    }
}

/// Returns the snapshots whose files exist. A header may name one more, whose file was removed
/// since.
fn kept(named: &[SnapshotMark]) -> Vec<SnapshotMark> {
    let first = named.len().saturating_sub(SNAPSHOTS_KEPT);
    named[first..].to_vec()
}

/// The highest term that a record mentions.
pub(super) fn term_of(record: &Record) -> Term {
    match record {
        Record::Segment(header) => header.hard_state.term.max(header.last.term),
        Record::HardState(state) => state.term,
        Record::Entry(entry) => entry.position.term,
        Record::Snapshot(mark) | Record::Reset(mark) => mark.position.term,
        Record::Commit(_) | Record::Write(_) => Term::ZERO,
    }
}
