//! The comparison phase of a recovery. For each finding on the disk, it says what was expected
//! instead, and which part of the drawing to mark.

use crate::cluster::short_name;
use crate::explain::count;
use crate::frame::logs::entries::{self, range_text};
use crate::frame::logs::files::Files;
use crate::model::{BarLook, BarView, ComparedView, EntriesLook, LogRow, LogRowKind, Tone};
use flotilla_storage::cases::Case;
use flotilla_storage::{
    AsideReason, DiskError, FORMAT, Fault, Finding, Identity, RecoveryError, SnapshotError,
    segment_sequence,
};
use flotilla_types::Position;

/// Something on a disk that is not as it should be.
#[derive(Clone, Debug)]
pub(super) struct Difference {
    pub case: Case,
    /// A clause that continues `n3 finds that`.
    pub phrase: String,
    pub compared: ComparedView,
    pub highlight: Highlight,
}

/// What the picture marks.
#[derive(Clone, Debug)]
pub(super) enum Highlight {
    /// A range of entries, and the look of those among them that the log lacks.
    Entries((u64, u64), EntriesLook),
    /// A snapshot that contradicts the log, and the entry that shows it.
    SnapshotAndEntry(Position, u64),
    /// All data of another owner.
    Foreign,
    Bar(BarView),
}

/// What is compared, what the disk has, and what it should have.
type Compared<'a> = (&'a str, String, String);

fn difference(case: Case, phrase: String, compared: Compared, highlight: Highlight) -> Difference {
    let (what, found, expected) = compared;
    let compared = ComparedView {
        what: what.into(),
        found,
        expected,
        differs: true,
    };
    Difference {
        case,
        phrase,
        compared,
        highlight,
    }
}

/// Names a file for the reader: `log file 3`
fn file_name(file: &str) -> String {
    segment_sequence(file).map_or("a snapshot".into(), |number| format!("log file {number}"))
}

fn file(label: String) -> Highlight {
    Highlight::Bar(BarView::file(label))
}

fn entry(index: u64) -> Highlight {
    Highlight::Entries((index, index), EntriesLook::Unreadable)
}

fn missing(first: u64, last: u64) -> Highlight {
    Highlight::Entries((first, last), EntriesLook::Missing)
}

/// Finds the differences on one disk.
pub(super) struct Comparison<'a> {
    pub files: &'a Files,
    pub identity: Identity,
}

impl Comparison<'_> {
    pub(super) fn refusal(&self, error: &RecoveryError) -> Difference {
        let (phrase, compared, highlight) = match error {
            RecoveryError::Disk(
                DiskError::NotFound { file: name }
                | DiskError::Full { file: name }
                | DiskError::Failed { file: name, .. },
            ) => (
                format!("{} can't be read", file_name(name)),
                ("disk", "fails".into(), "readable".into()),
                file(format!("{}, unreadable", file_name(name))),
            ),
            RecoveryError::OtherServer { found, .. } => (
                format!("its data belongs to {}", found.node),
                self.owner(*found),
                Highlight::Foreign,
            ),
            RecoveryError::Format { file: name, given } => (
                format!("{} has another format", file_name(name)),
                match segment_sequence(name) {
                    Some(_) => ("format", given.to_string(), FORMAT.to_string()),
                    None => ("format", given.to_string(), "another".into()),
                },
                file(format!("{}, format {given}", file_name(name))),
            ),
        };
        difference(error.case(), phrase, compared, highlight)
    }

    /// Returns the difference for a finding, or `None` if the finding is normal or only follows
    /// from another one.
    pub(super) fn of(&self, finding: &Finding) -> Option<Difference> {
        let (phrase, compared, highlight) = self
            .of_owner(finding)
            .or_else(|| self.of_segments(finding))
            .or_else(|| of_indexes(finding))?;
        Some(difference(finding.case(), phrase, compared, highlight))
    }

    fn owner(&self, found: Identity) -> Compared<'static> {
        let own = self.identity;
        if found.cluster == own.cluster {
            ("server", found.node.to_string(), own.node.to_string())
        } else {
            (
                "cluster",
                short_name(found.cluster),
                short_name(own.cluster),
            )
        }
    }

    /// Returns the incarnation that wrote `segment`, or with `None` that of the newest readable
    /// segment.
    fn incarnation_of(&self, segment: Option<&str>) -> String {
        let segments = self.files.segments.iter().rev();
        let mut those = segments.filter(|found| segment.is_none_or(|file| found.file == file));
        let owner = those.find_map(|found| found.owner);
        owner.map_or("unknown".into(), |owner| owner.incarnation.to_string())
    }

    /// Describes findings about whose data the disk has, and about files that are quarantined.
    fn of_owner(&self, finding: &Finding) -> Option<(String, Compared<'static>, Highlight)> {
        Some(match finding {
            Finding::DataMissing { .. } => (
                "its disk is empty, although it has run before".into(),
                ("log files", "none".into(), "at least one".into()),
                file("no files".into()),
            ),
            Finding::Superseded { by } => (
                "the cluster no longer accepts its data".into(),
                (
                    "incarnation",
                    self.incarnation_of(None),
                    format!("{by} or later"),
                ),
                file(format!("marker: incarnation {by} or later")),
            ),
            Finding::OtherCluster { cluster } => {
                let has_snapshot = !self.files.snapshots.is_empty();
                let what = if has_snapshot { "snapshot" } else { "log" };
                let cluster = *cluster;
                let found = Identity {
                    cluster,
                    ..self.identity
                };
                let phrase = format!("its {what} belongs to another cluster");
                (phrase, self.owner(found), Highlight::Foreign)
            }
            Finding::LogMissing { snapshots } => (
                format!(
                    "it has no log, only {}",
                    count(*snapshots, "snapshot", "snapshots")
                ),
                ("log files", "none".into(), "at least one".into()),
                file("no log".into()),
            ),
            Finding::StraySegment { file: name, found } => {
                let phrase = format!("{} is not part of its log", file_name(name));
                if found.cluster != self.identity.cluster {
                    return Some((phrase, self.owner(*found), Highlight::Foreign));
                }
                let found = found.incarnation;
                let label = format!("{} of incarnation {found}", file_name(name));
                (
                    phrase,
                    ("incarnation", found.to_string(), "a later one".into()),
                    file(label),
                )
            }
            Finding::TakenBack { cluster, files } => (
                "a start with another cluster's id has set its files aside".into(),
                (
                    "cluster at that start",
                    cluster.to_string(),
                    self.identity.cluster.to_string(),
                ),
                file(format!("{files} files set aside")),
            ),
            Finding::Diverged => (
                "a marker file says that its results differ from a majority's".into(),
                ("markers", "diverged".into(), "none".into()),
                file("marker: diverged".into()),
            ),
            Finding::SetAside { file, why, .. } => return self.of_file(file, why),
            _ => return None,
        })
    }

    fn of_file(
        &self,
        name: &str,
        why: &AsideReason,
    ) -> Option<(String, Compared<'static>, Highlight)> {
        let snapshot = self
            .files
            .snapshots
            .iter()
            .find(|snapshot| snapshot.file == name);
        let bar = snapshot.map(|snapshot| Highlight::Bar(self.files.bar(snapshot)));
        let bar = bar.unwrap_or_else(|| file(name.into()));
        let last = snapshot.map_or(0, |snapshot| snapshot.covers.index.0);
        let subject = format!("its snapshot to {last}");

        Some(match why {
            AsideReason::ObsoleteNote => (
                "a marker file is about an earlier incarnation".into(),
                ("markers", name.into(), "none".into()),
                file(format!("marker: {name}")),
            ),
            // `Finding::TakenBack` already reports this.
            AsideReason::BesideTakenBack => return None,
            AsideReason::EarlierIncarnation => (
                "it still has files of an earlier log".into(),
                (
                    "incarnation",
                    self.incarnation_of(Some(name)),
                    self.incarnation_of(None),
                ),
                file("files of an earlier log".into()),
            ),
            AsideReason::SnapshotUnnamed => (
                format!("its log doesn't name {subject}"),
                (
                    "snapshot",
                    format!("{last}, not named"),
                    "named in the log".into(),
                ),
                bar,
            ),
            AsideReason::SnapshotUnfinished => (
                format!("{subject} is unfinished"),
                ("snapshot", format!("{last}, unfinished"), "finished".into()),
                bar,
            ),
            AsideReason::SnapshotForeign { found } => {
                let phrase = if found.cluster == self.identity.cluster {
                    format!("a snapshot belongs to {}", found.node)
                } else {
                    "a snapshot belongs to another cluster".into()
                };
                (phrase, self.owner(*found), Highlight::Foreign)
            }
            AsideReason::SnapshotDamaged { error } => {
                let compared = match error {
                    SnapshotError::Length { found, expected } => (
                        "snapshot",
                        format!("{found} bytes"),
                        format!("{expected} bytes"),
                    ),
                    SnapshotError::NotTheNamed { .. } => {
                        ("snapshot", "another one".into(), "the named one".into())
                    }
                    _ => ("checksums", "wrong".into(), "right".into()),
                };
                let fault = match error {
                    SnapshotError::NotTheNamed { .. } => "was replaced",
                    _ => "is damaged",
                };
                (format!("{subject} {fault}"), compared, bar)
            }
            AsideReason::OtherCluster
            | AsideReason::Stray
            | AsideReason::OldLog
            | AsideReason::DamageCovered => return None,
        })
    }

    /// Marks the entry that is lost with a bad record, or else the file, with `fault` in its label.
    fn bad_record(&self, name: &str, offset: u64, fault: &str) -> Highlight {
        let lost = self.files.entry_lost_at(name, offset);
        lost.map_or_else(|| file(format!("{}, {fault}", file_name(name))), entry)
    }

    fn of_segments(&self, finding: &Finding) -> Option<(String, Compared<'static>, Highlight)> {
        let wrong_checksum = |name: &str, offset: u64| {
            (
                "its last write has a wrong checksum".into(),
                (
                    "checksums",
                    format!("wrong at byte {offset}"),
                    "right".into(),
                ),
                self.bad_record(name, offset, "last write"),
            )
        };
        let is_checksum_wrong = self.files.has_wrong_last_checksum();

        Some(match finding {
            Finding::TornTail { file, valid, .. } if is_checksum_wrong => {
                wrong_checksum(file, *valid)
            }
            Finding::SegmentUnfinished { file, .. } if is_checksum_wrong => wrong_checksum(file, 0),
            Finding::TornTail { file, valid, lost } => (
                "its last write is incomplete".into(),
                (
                    "last write",
                    format!("{lost} bytes of it"),
                    "complete".into(),
                ),
                self.bad_record(file, *valid, "last write"),
            ),
            Finding::SegmentUnfinished { file: name, bytes } => (
                format!("{} is unfinished", file_name(name)),
                (
                    "file header",
                    format!("{bytes} bytes of it"),
                    "complete".into(),
                ),
                file(format!("{}, unfinished", file_name(name))),
            ),
            Finding::Damaged {
                file: name,
                offset,
                fault,
                covered,
            } => {
                let last = self.files.last_before(name, *offset);
                let next = self.bad_record(name, *offset, "damaged");
                let (phrase, compared, highlight) = corruption(last, *offset, *fault, next);
                if *covered {
                    let name = file_name(name);
                    (
                        format!("{name} is damaged"),
                        compared,
                        file(format!("{name}, damaged")),
                    )
                } else {
                    (phrase, compared, highlight)
                }
            }
            Finding::SegmentMissing {
                file: name,
                covered: false,
            } => {
                let last = self.files.last_before(name, 0);
                let next = self
                    .files
                    .segments
                    .iter()
                    .find(|segment| segment.file > *name);
                let last_missing = next
                    .and_then(|next| next.follows)
                    .filter(|last_missing| *last_missing > last);
                let name = file_name(name);
                (
                    format!("{name} is missing"),
                    ("log files", format!("no {name}"), "no gap".into()),
                    last_missing.map_or_else(
                        || file(format!("{name}, missing")),
                        |last_missing| missing(last + 1, last_missing),
                    ),
                )
            }
            _ => return None,
        })
    }
}

/// Describes a corrupt log. `last` is the last entry before the bad record, which `next` marks.
fn corruption(
    last: u64,
    offset: u64,
    fault: Fault,
    next: Highlight,
) -> (String, Compared<'static>, Highlight) {
    let damaged = match last {
        0 => "its log is damaged from the start".into(),
        _ => format!("its log is damaged after entry {last}"),
    };

    match fault {
        Fault::Record(_) => {
            let found = format!("wrong at byte {offset}");
            (damaged, ("checksums", found, "right".into()), next)
        }
        Fault::Misplaced => {
            let found = format!("wrong at byte {offset}");
            (damaged, ("order", found, "right".into()), next)
        }
        Fault::IndexSkipped { after, found } => (
            format!("entry {found} follows entry {after}"),
            ("next entry", found.to_string(), after.next().to_string()),
            next,
        ),
        Fault::TermWentDown { after, found } => (
            format!("term {found} follows term {after} in its log"),
            ("next term", found.to_string(), format!("{after} or later")),
            entry(last + 1),
        ),
        Fault::CommittedReplaced { found } => (
            format!("its committed entry {found} was replaced"),
            ("next entry", found.to_string(), (last + 1).to_string()),
            entry(found.0.max(1)),
        ),
    }
}

/// Describes findings about intact data whose indexes and terms don't fit together.
fn of_indexes(finding: &Finding) -> Option<(String, Compared<'static>, Highlight)> {
    let term = |at: &Position| format!("term {}", at.term);
    Some(match finding {
        Finding::TermBehind { found, term } => (
            format!(
                "entry {} is from a term that it never recorded",
                found.index
            ),
            ("term", term.to_string(), format!("{} or later", found.term)),
            entry(found.index.0),
        ),
        Finding::SnapshotMissing { covers, .. } => {
            let last = covers.index;
            let label = format!("snapshot to {last}, missing");
            (
                format!("its snapshot to {last} is missing"),
                ("snapshot", "missing".into(), format!("to {last}")),
                Highlight::Bar(BarView::new(last, label, BarLook::Unusable)),
            )
        }
        Finding::SnapshotAhead { covers, last } => (
            "its snapshot covers more than its log has".into(),
            (
                "last entry",
                last.index.to_string(),
                format!("{} or later", covers.index),
            ),
            Highlight::SnapshotAndEntry(*covers, last.index.0),
        ),
        Finding::SnapshotTermBehind { covers, last } => (
            "its snapshot ends in an earlier term than its log".into(),
            ("snapshot", term(covers), format!("{} or later", term(last))),
            Highlight::SnapshotAndEntry(*covers, last.index.0),
        ),
        Finding::SnapshotConflict { covers, held } => (
            format!("snapshot and log disagree about entry {}", held.index),
            ("entry", term(held), term(covers)),
            Highlight::SnapshotAndEntry(*covers, held.index.0),
        ),
        Finding::Gap { covered, first } => {
            let gap_first = covered.0 + 1;
            let gap_last = first.0.saturating_sub(1);
            (
                format!(
                    "nothing usable covers entries {}",
                    range_text(gap_first, gap_last)
                ),
                ("first entry", first.to_string(), covered.next().to_string()),
                missing(gap_first, gap_last),
            )
        }
        Finding::CommitBeyondLog { commit, last } => (
            format!("its log ends before the committed entry {commit}"),
            ("last entry", last.to_string(), format!("{commit} or later")),
            missing(last.0 + 1, commit.0),
        ),
        Finding::CommitRaised { from, to } => (
            "its snapshot is ahead of its commit index".into(),
            ("committed", from.to_string(), format!("{to} or more")),
            Highlight::Bar(BarView::snapshot(*to)),
        ),
        _ => return None,
    })
}

impl Difference {
    /// Marks the difference in the rows of its disk, and adds a row if they don't show it yet.
    pub(super) fn mark(&self, rows: &mut Vec<LogRow>, files: &Files, tone: Tone) {
        // Find the index of the marked row. Row 0 is the server's own.
        let row_index = match &self.highlight {
            Highlight::Entries(range, lacking) => {
                let (first, last) = *range;
                entries::mark(&mut rows[0].entries, first, last, *lacking);
                0
            }
            Highlight::Foreign => {
                let mut last_marked = 0;
                for bar in &files.foreign_bars() {
                    last_marked = mark_bar(rows, bar);
                }
                last_marked
            }
            Highlight::Bar(bar) => mark_bar(rows, bar),
            Highlight::SnapshotAndEntry(covers, index) => {
                let row_index = mark_bar(rows, &BarView::snapshot(covers.index));
                rows[row_index].note = format!("its last entry is from term {}", covers.term);
                let mut log = files.log();
                log.retain(|entries| entries.look == EntriesLook::Stored);
                if *index > 0 {
                    entries::mark(&mut log, *index, *index, EntriesLook::Missing);
                }
                rows[0].entries.clear();
                rows.push(LogRow {
                    kind: LogRowKind::Log,
                    entries: log,
                    ..LogRow::default()
                });
                rows.len() - 1
            }
        };

        // Keep the note of a row that is already marked: differences are marked most severe first.
        if rows[row_index].tone == Tone::Plain {
            rows[row_index].note = self.phrase.clone();
            rows[row_index].tone = tone;
        }
    }
}

/// Marks a bar as different, and adds it first if no row has it. Returns the index of its row.
fn mark_bar(rows: &mut Vec<LogRow>, wanted: &BarView) -> usize {
    let is_wanted = |bar: &BarView| (&bar.label, bar.last) == (&wanted.label, wanted.last);
    let is_empty = |row: &LogRow| row.bars.is_empty() && row.entries.is_empty();
    let existing = rows.iter().position(|row| row.bars.iter().any(is_wanted));
    let row_index = existing
        .or(rows.iter().position(is_empty))
        .unwrap_or_else(|| {
            rows.push(LogRow {
                kind: LogRowKind::Disk,
                ..LogRow::default()
            });
            rows.len() - 1
        });
    let bars = &mut rows[row_index].bars;
    if existing.is_none() {
        bars.push(wanted.clone());
    }
    for bar in bars.iter_mut().filter(|bar| is_wanted(bar)) {
        bar.differs = true;
    }
    row_index
}
