//! A server's storage, driven as a replica drives it. It remembers what it has acknowledged.

use crate::wal::NEW_HEADER;
use crate::{
    Completeness, Config, DiskOp, Finding, HardState, Identity, LogEntry, MemoryDisk, Record,
    Recovered, Segment, SnapshotMark, Wal, is_stop_record, recover, save_snapshot,
};
use bytes::Bytes;
use flotilla_types::{ClusterId, Incarnation, Index, NodeId, Position, Term};
use std::collections::BTreeMap;

pub(super) const IDENTITY: Identity = Identity {
    cluster: ClusterId(7),
    node: NodeId(1),
    incarnation: Incarnation::FIRST,
};

/// What a host provides to a server that ran before.
pub(super) const RESTARTED: Identity = Identity {
    incarnation: Incarnation(5),
    ..IDENTITY
};

pub(super) fn config() -> Config {
    Config {
        segment_bytes: 256,
        ..Config::default()
    }
}

pub(super) fn at(term: u64, index: u64) -> Position {
    Position::new(Term(term), Index(index))
}

pub(super) fn entry(term: u64, index: u64) -> Record {
    Record::Entry(LogEntry {
        position: at(term, index),
        kind: 1,
        payload: Bytes::from(format!("entry {index} of term {term}")),
    })
}

pub(super) fn term(term: u64) -> Record {
    Record::HardState(HardState {
        term: Term(term),
        vote: Some(NodeId(1)),
    })
}

pub(super) fn commit(index: u64) -> Record {
    Record::Commit(Index(index))
}

/// What was reported as durable, so the server may have acknowledged it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Acknowledged {
    pub(super) hard_state: HardState,
    pub(super) commit: Index,
    pub(super) entries: BTreeMap<u64, LogEntry>,
    pub(super) last: u64,
}

impl Acknowledged {
    pub(super) fn note(&mut self, record: &Record) {
        match record {
            Record::HardState(state) => self.hard_state = *state,
            Record::Commit(index) => self.commit = self.commit.max(*index),
            Record::Entry(entry) => {
                let index = entry.position.index.0;
                self.entries.split_off(&index);
                self.entries.insert(index, entry.clone());
                self.last = index;
            }
            Record::Snapshot(mark) => self.last = self.last.max(mark.position.index.0),
            Record::Reset(mark) => {
                self.entries.clear();
                self.last = mark.position.index.0;
            }
            Record::Segment(_) | Record::Write(_) => {}
        }
    }

    /// Describes the first acknowledged item that a recovered state lacks.
    pub(super) fn missing_in(&self, state: &Recovered) -> Option<String> {
        let covers = state
            .snapshot
            .as_ref()
            .map_or(0, |file| file.mark.position.index.0);
        let last = state
            .entries
            .last()
            .map_or(covers, |last| last.position.index.0);

        if state.hard_state.term < self.hard_state.term {
            return Some(format!("{:?}", self.hard_state));
        }
        let same_term = state.hard_state.term == self.hard_state.term;
        if same_term && self.hard_state.vote.is_some() && state.hard_state != self.hard_state {
            return Some(format!("{:?}", self.hard_state));
        }
        if state.commit < self.commit {
            return Some(format!("commit {}", self.commit));
        }
        if last < self.last {
            return Some(format!("entries up to {}, {last} there", self.last));
        }

        let held = |index: u64| {
            let entry = &state.entries[(index - covers - 1) as usize];
            self.entries.get(&index).is_none_or(|own| own == entry)
        };
        let wrong = (covers + 1..=self.last).find(|index| !held(*index));
        wrong.map(|index| format!("entry {index}"))
    }
}

#[derive(Clone, Debug)]
pub(super) struct Server {
    pub(super) disk: MemoryDisk,
    config: Config,
    pub(super) wal: Wal,
    pub(super) identity: Identity,
    pub(super) acknowledged: Acknowledged,
}

impl Server {
    pub(super) fn new(identity: Identity) -> Server {
        Server::with_config(identity, config())
    }

    pub(super) fn with_config(identity: Identity, config: Config) -> Server {
        let disk = MemoryDisk::default();
        let state = recover(&disk, identity, &config).unwrap_or_else(|error| panic!("{error}"));
        let server = Server {
            disk,
            config,
            wal: state.wal,
            identity,
            acknowledged: Acknowledged::default(),
        };
        server.restarted()
    }

    pub(super) fn start(
        disk: MemoryDisk,
        identity: Identity,
        acknowledged: Acknowledged,
    ) -> Server {
        let server = Server::new(identity);
        let server = Server {
            disk,
            acknowledged,
            ..server
        };
        server.restarted()
    }

    /// Restarts without a crash.
    pub(super) fn restarted(mut self) -> Server {
        let state = recover(&self.disk, self.identity, &self.config);
        let state = state.unwrap_or_else(|error| panic!("{error}"));
        self.disk.execute(&state.repairs);
        Server {
            wal: state.wal,
            identity: state.identity,
            ..self
        }
    }

    /// Twelve entries in two terms, and snapshots at 4 and 8, over several segments.
    pub(super) fn with_history(identity: Identity) -> Server {
        let mut server = Server::new(identity);
        server.write(&[term(1)]);
        for index in 1..=12 {
            if index == 7 {
                server.write(&[term(2)]);
            }
            server.write(&[entry(term_of(index), index), commit(index - 1)]);
            if index == 5 || index == 10 {
                server.snapshot(index / 5 * 4);
            }
        }
        server
    }

    pub(super) fn write(&mut self, records: &[Record]) {
        let ops = self.wal.append(records);
        self.disk.execute(&ops);
        self.acknowledge(records);
    }

    /// These records were reported as durable.
    pub(super) fn acknowledge(&mut self, records: &[Record]) {
        records
            .iter()
            .for_each(|record| self.acknowledged.note(record));
    }

    /// Writes records without a sync.
    pub(super) fn write_unsynced(&mut self, records: &[Record]) {
        let ops = self.wal.append(records);
        self.disk.execute(&ops[..1]);
    }

    pub(super) fn save(&mut self, covers: Position) -> SnapshotMark {
        let (mark, ops) = snapshot(self.identity, covers);
        self.disk.execute(&ops);
        mark
    }

    /// Takes a snapshot and names it in the log.
    pub(super) fn snapshot(&mut self, index: u64) {
        let mark = self.save(at(term_of(index), index));
        self.write(&[Record::Snapshot(mark)]);
    }

    /// Replaces the log by a leader's snapshot.
    pub(super) fn install(&mut self, covers: Position) {
        let mark = self.save(covers);
        self.write(&[Record::Reset(mark), Record::Commit(covers.index)]);
    }

    pub(super) fn trim(&mut self) {
        let ops = self.wal.trim();
        self.disk.execute(&ops);
    }

    /// Writes until a new segment begins.
    pub(super) fn begin_segment(&mut self) {
        let before = self.disk.named(".log").len();
        while self.disk.named(".log").len() == before {
            self.write(&[]);
        }
    }

    /// The intact records at the beginning of a segment.
    pub(super) fn records(&self, file: &str) -> Vec<Record> {
        let mut bytes = self.disk.bytes(file);
        let mut records = Vec::new();
        while let Ok((record, len)) = Record::decode(bytes) {
            records.push(record);
            bytes = &bytes[len..];
        }
        records
    }

    /// The segment that contains an entry, and the offset of its record.
    pub(super) fn find(&self, index: u64) -> (String, usize) {
        for file in self.disk.named(".log") {
            let bytes = self.disk.bytes(&file);
            let mut offset = 0;
            while let Ok((record, len)) = Record::decode(&bytes[offset..]) {
                if matches!(&record, Record::Entry(entry) if entry.position.index.0 == index) {
                    return (file, offset);
                }
                offset += len;
            }
        }
        panic!("entry {index} was written");
    }
}

/// The lowest and the highest index of the entries.
pub(super) fn span(records: &[Record]) -> Option<(Index, Index)> {
    let indexes = records.iter().filter_map(|record| match record {
        Record::Entry(entry) => Some(entry.position.index),
        _ => None,
    });
    Some((indexes.clone().min()?, indexes.max()?))
}

pub(super) fn indexes(state: &Recovered) -> Vec<u64> {
    let entries = state.entries.iter();
    entries.map(|entry| entry.position.index.0).collect()
}

/// The term of each entry of [`Server::with_history`].
pub(super) fn term_of(index: u64) -> u64 {
    if index < 7 { 1 } else { 2 }
}

pub(super) fn snapshot(identity: Identity, covers: Position) -> (SnapshotMark, Vec<DiskOp>) {
    let data = Bytes::from(vec![covers.index.0 as u8; 50]);
    save_snapshot(identity, covers, &data)
}

pub(super) fn recovered(disk: &MemoryDisk, identity: Identity) -> Recovered {
    let state = recover(disk, identity, &config()).unwrap_or_else(|error| panic!("{error}"));
    check_one_history(&state);
    state
}

/// Must hold after every recovery: snapshot <= commit <= last, no missing index, and no term above
/// the server's own.
pub(super) fn check_one_history(state: &Recovered) {
    let covers = state
        .snapshot
        .as_ref()
        .map_or(Position::ZERO, |file| file.mark.position);
    let mut last = covers;
    for entry in &state.entries {
        assert_eq!(entry.position.index, last.index.next(), "no gap");
        assert!(entry.position.term >= last.term, "terms never go down");
        last = entry.position;
    }

    let commit = state.commit;
    let term = state.hard_state.term;
    assert!(covers.index <= commit && commit <= last.index);
    assert!(last.term <= term, "{} <= {term}", last.term);

    let is_data = |file: &str| file != NEW_HEADER && !is_stop_record(file);
    let removes = |op: &DiskOp| matches!(op, DiskOp::Remove { file } if is_data(file));
    assert!(
        !state.repairs.iter().any(removes),
        "recovery deletes nothing but its own temporary file and the record of a stop"
    );
    if let Completeness::MayBeIncomplete(reasons) = &state.completeness {
        assert!(!reasons.is_empty() && state.hard_state.vote.is_none());
    }
}

/// Executes the repairs and recovers twice more: the state and the incarnation stay, and the only
/// new repair is the header that records how much was read.
pub(super) fn check_idempotent(disk: &MemoryDisk, once: &Recovered) {
    let mut disk = disk.clone();
    disk.execute(&once.repairs);
    let never_ran = once.report.steps.contains(&Finding::NeverRan);

    for incarnation in [8, 9] {
        let incarnation = if never_ran {
            Incarnation::FIRST
        } else {
            Incarnation(incarnation)
        };
        let given = Identity {
            incarnation,
            ..IDENTITY
        };
        let again = recovered(&disk.crashed(), given);

        assert_eq!(again, recovered(&disk, given), "all is durable");
        assert_eq!(
            again.completeness,
            Completeness::Complete,
            "{:#?}",
            again.report
        );
        assert_eq!(again.identity, once.identity);
        let state = |recovered: &Recovered| {
            let snapshot = recovered.snapshot.clone();
            (
                recovered.hard_state,
                recovered.commit,
                snapshot,
                recovered.entries.clone(),
            )
        };
        assert_eq!(state(&again), state(once));

        let last = again.wal.segments().last().map(Segment::file);
        let harmless = |op: &DiskOp| match op {
            DiskOp::Sync { .. } | DiskOp::SyncDir => true,
            DiskOp::Append { file, .. } => Some(file) == last.as_ref() || file == NEW_HEADER,
            DiskOp::Remove { file } => file == NEW_HEADER,
            DiskOp::Rename { from, to } => from == NEW_HEADER && Some(to) == last.as_ref(),
        };
        assert!(again.repairs.iter().all(harmless), "{:?}", again.repairs);
        disk.execute(&again.repairs);
    }
}
