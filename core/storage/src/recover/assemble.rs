//! Combines the replayed log with a snapshot, into a state that a server could start with.

use super::snapshots::Snapshots;
use crate::record::{HardState, Identity, LogEntry, SnapshotMark};
use crate::replay::LogPart;
use crate::report::{Finding, RecoveryError};
use crate::rules::Fit;
use crate::snapshot::{SnapshotError, SnapshotFile};
use flotilla_types::{Incarnation, Index, Position};

/// A state that a server could start with.
#[derive(Clone, Debug, Default)]
pub(super) struct State {
    pub hard_state: HardState,
    pub commit: Index,
    pub snapshot: Option<SnapshotFile>,
    /// The snapshots whose files stay, the one in use last.
    pub marks: Vec<SnapshotMark>,
    pub entries: Vec<LogEntry>,
}

impl State {
    pub(super) fn from_snapshot(snapshot: SnapshotFile) -> State {
        State {
            commit: snapshot.mark.position.index,
            snapshot: Some(snapshot),
            ..State::default()
        }
    }

    /// Returns the last entry that the snapshot covers, or zero without a snapshot.
    pub(super) fn covers(&self) -> Position {
        let snapshot = self.snapshot.as_ref();
        snapshot.map_or(Position::ZERO, |snapshot| snapshot.mark.position)
    }

    pub(super) fn last(&self) -> Position {
        let last = self.entries.last();
        last.map_or(self.covers(), |entry| entry.position)
    }

    /// Replaces the entries that a newer snapshot covers, if the log contains its last entry.
    pub(super) fn replace_beginning(&mut self, newer: SnapshotFile) {
        let covers = newer.mark.position;
        let Some(offset) = self
            .entries
            .iter()
            .position(|entry| entry.position == covers)
        else {
            return;
        };
        self.entries.drain(..=offset);
        self.commit = self.commit.max(covers.index);
        self.snapshot = Some(newer);
    }

    /// Returns the key by which states are compared: the higher, the less there is to catch up.
    pub(super) fn progress(&self) -> (Index, Index) {
        (self.commit, self.last().index)
    }
}

/// A part of the log, combined with its snapshots.
pub(super) struct Assembled {
    /// Whether the log begins at entry 1 or a usable snapshot reaches it.
    pub is_whole: bool,
    pub state: State,
    pub findings: Vec<Finding>,
    /// Named snapshots that cannot be used.
    pub unusable: Vec<(String, SnapshotError)>,
}

/// Combines a part of the log with the newest usable snapshot that it names.
pub(super) fn assemble(
    snapshots: &Snapshots<'_>,
    part: LogPart,
) -> Result<Assembled, RecoveryError> {
    let mut assembled = Assembled {
        is_whole: true,
        state: State {
            hard_state: part.hard_state,
            commit: part.commit,
            marks: part.snapshots.clone(),
            entries: Vec::new(),
            snapshot: None,
        },
        findings: vec![Finding::HardStateFound(part.hard_state)],
        unusable: Vec::new(),
    };
    assembled.findings.extend_from_slice(&part.contradictions);
    assembled.choose_snapshot(snapshots, part.identity)?;

    // Only a gap is left to check: `replay.rs` has handled any contradiction between the snapshot
    // and the log, at the record that names the snapshot.
    let covers = assembled.state.covers();
    if part.fit(covers) == Fit::Gap {
        assembled.is_whole = false;
        assembled.findings.push(Finding::Gap {
            covered: covers.index,
            first: Index(part.base.0.saturating_add(1)),
        });
        return Ok(assembled);
    }

    let follows = |entry: &LogEntry| entry.position.index > covers.index;
    assembled.state.entries = part.entries;
    assembled.state.entries.retain(follows);
    assembled.check();
    Ok(assembled)
}

impl Assembled {
    /// Takes the newest usable snapshot that the log names, and notes why newer ones are unusable.
    /// `writer` wrote the log.
    fn choose_snapshot(
        &mut self,
        snapshots: &Snapshots<'_>,
        writer: Identity,
    ) -> Result<(), RecoveryError> {
        while let Some(mark) = self.state.marks.last() {
            match snapshots.load(mark)? {
                Ok(found) => {
                    self.findings.push(used(&found, writer.incarnation));
                    self.state.snapshot = Some(found);
                    break;
                }
                Err(SnapshotError::Disk(_)) => self.findings.push(Finding::SnapshotMissing {
                    covers: mark.position,
                    file: mark.file.clone(),
                }),
                Err(error) => self.unusable.push((mark.file.clone(), error)),
            }
            self.state.marks.pop();
        }
        Ok(())
    }

    /// Establishes `snapshot <= commit <= last`, and finds terms above the recorded one.
    fn check(&mut self) {
        let covers = self.state.covers();
        let last = self.state.last();
        let term = self.state.hard_state.term;
        let found = covers.max(last);
        if found.term > term {
            self.findings.push(Finding::TermBehind { found, term });
        }

        if let Some(first) = self.state.entries.first().map(|entry| entry.position) {
            self.findings.push(Finding::EntriesFound { first, last });
        }

        let commit = self.state.commit;
        let last = last.index;
        if commit > last {
            self.findings
                .push(Finding::CommitBeyondLog { commit, last });
        } else if commit < covers.index {
            let from = commit;
            let to = covers.index;
            self.findings.push(Finding::CommitRaised { from, to });
        }
        self.state.commit = commit.clamp(covers.index, last);
    }
}

/// Returns the finding that a snapshot is used, beside a log of the incarnation `writer`.
pub(super) fn used(snapshot: &SnapshotFile, writer: Incarnation) -> Finding {
    let found = snapshot.identity.incarnation;
    Finding::SnapshotUsed {
        covers: snapshot.mark.position,
        bytes: snapshot.mark.len,
        former: (found != writer).then_some(found),
    }
}

#[cfg(test)]
mod tests {
    use super::{Incarnation, Index, LogEntry, Position, SnapshotFile, SnapshotMark, State};
    use crate::record::Identity;
    use flotilla_types::{ClusterId, NodeId, Term};

    fn snapshot(position: Position) -> SnapshotFile {
        SnapshotFile {
            identity: Identity {
                cluster: ClusterId(1),
                node: NodeId(1),
                incarnation: Incarnation::FIRST,
            },
            mark: SnapshotMark {
                position,
                file: String::new(),
                len: 0,
                checksum: 0,
            },
            data_at: 0,
        }
    }

    #[test]
    fn a_snapshot_joins_a_log_only_at_an_entry_of_the_same_term() {
        let entry = |index| LogEntry {
            position: Position::new(Term(1), Index(index)),
            kind: 0,
            payload: "x".into(),
        };

        for (term, covered, entries_left) in [(1, 2, 1), (2, 0, 3)] {
            let mut state = State {
                entries: (1..=3).map(entry).collect(),
                ..State::default()
            };
            state.replace_beginning(snapshot(Position::new(Term(term), Index(2))));

            assert_eq!(state.covers().index, Index(covered));
            assert_eq!(state.commit, Index(covered));
            assert_eq!(state.entries.len(), entries_left);
        }
    }
}
