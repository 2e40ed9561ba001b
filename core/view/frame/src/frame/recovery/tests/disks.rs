//! Disks that reach the cases of recovery.

use bytes::Bytes;
use flotilla_sim::SimDisk;
use flotilla_storage::cases::Case;
use flotilla_storage::{
    Config, Disk, DiskError, DiskOp, FileInfo, HardState, Identity, LogEntry, Record, SnapshotMark,
    Wal, note_divergence, recover, save_snapshot, segment_file, supersede,
};
use flotilla_types::{ClusterId, Incarnation, Index, NodeId, Position, Term};

pub(super) const IDENTITY: Identity = Identity {
    cluster: ClusterId(0x7c02 << 48),
    node: NodeId(3),
    incarnation: Incarnation::FIRST,
};
pub(super) const RESTARTED: Identity = Identity {
    incarnation: Incarnation(2),
    ..IDENTITY
};
const OTHER_SERVER: Identity = Identity {
    node: NodeId(2),
    ..IDENTITY
};
const OTHER_CLUSTER: Identity = Identity {
    cluster: ClusterId(0xa41f << 48),
    ..IDENTITY
};

fn at(term: u64, index: u64) -> Position {
    Position::new(Term(term), Index(index))
}

fn entry(term: u64, index: u64) -> Record {
    Record::Entry(LogEntry {
        position: at(term, index),
        kind: 1,
        payload: Bytes::from_static(b"a command"),
    })
}

fn term(term: u64) -> Record {
    let term = Term(term);
    let vote = None;
    Record::HardState(HardState { term, vote })
}

fn snapshot_file(term: u64, index: u64) -> String {
    save_snapshot(IDENTITY, at(term, index), &Bytes::new())
        .0
        .file
}

pub(super) struct Server {
    pub disk: SimDisk,
    identity: Identity,
    wal: Wal,
}

impl Server {
    pub(super) fn new(identity: Identity) -> Server {
        Server::on(SimDisk::default(), identity)
    }

    /// Starts a server on `disk`, which begins a new segment.
    fn on(disk: SimDisk, identity: Identity) -> Server {
        let recovered = recover(&disk, identity, &Config::default()).expect("it may start");
        let mut server = Server {
            disk,
            identity,
            wal: recovered.wal,
        };
        server.execute(&recovered.repairs);
        server
    }

    /// Returns a server with entries 1 to 4, 5 to 8, 9 to 10 and 11 to 12 in four segments; term 2
    /// begins with entry 7. Snapshots to 4 and 8. Entry 11 is committed.
    pub(super) fn with_history(identity: Identity) -> Server {
        let mut server = Server::new(identity);
        for index in 1..=12 {
            if [5, 9, 11].contains(&index) {
                server = Server::on(server.disk, identity);
            }
            let now = if index < 7 { 1 } else { 2 };
            server.write(&[
                term(now),
                entry(now, index),
                Record::Commit(Index(index - 1)),
            ]);
            if index == 5 || index == 9 {
                server.snapshot(at(now, index - 1));
            }
        }
        server
    }

    fn execute(&mut self, ops: &[DiskOp]) {
        for op in ops {
            op.execute(&mut self.disk).expect("the disk works");
        }
    }

    fn write(&mut self, records: &[Record]) {
        let ops = self.wal.append(records);
        self.execute(&ops);
    }

    fn save(&mut self, owner: Identity, covers: Position) -> SnapshotMark {
        let (mark, ops) = save_snapshot(owner, covers, &Bytes::from_static(&[7; 50]));
        self.execute(&ops);
        mark
    }

    /// Takes a snapshot. The newest two are kept.
    fn snapshot(&mut self, covers: Position) {
        let mark = self.save(self.identity, covers);
        self.write(&[Record::Snapshot(mark)]);
        let snapshots = self.disk.list().into_iter().map(|info| info.name);
        let snapshots: Vec<String> = snapshots.filter(|name| name.ends_with(".snap")).collect();
        self.remove(snapshots.into_iter().rev().skip(2));
    }

    fn flip(&mut self, file: &str, offset: u64) {
        self.disk
            .flip_bit(file, offset, 4)
            .expect("the byte exists");
    }

    /// Flips a bit in the last byte of the log.
    fn damage_last_record(&mut self) {
        let file = segment_file(4);
        let len = self.disk.read(&file).expect("it exists").len();
        self.flip(&file, len as u64 - 1);
    }

    fn damage_entry_10(&mut self) {
        let file = segment_file(3);
        let mut record = Vec::new();
        entry(2, 10).encode(&mut record);
        let bytes = self.disk.read(&file).expect("it exists");
        let offset = bytes
            .windows(record.len())
            .position(|bytes| bytes == record);
        self.flip(&file, offset.expect("it has the entry") as u64 + 12);
    }

    fn remove(&mut self, files: impl IntoIterator<Item = String>) {
        for file in files {
            self.disk.remove_durably(&file).expect("it exists");
        }
    }
}

/// A disk that fails every read.
struct Unreadable(SimDisk);

impl Disk for Unreadable {
    fn read(&self, file: &str) -> Result<Bytes, DiskError> {
        let file = file.into();
        let reason = "it does not answer".into();
        Err(DiskError::Failed { file, reason })
    }

    fn list(&self) -> Vec<FileInfo> {
        self.0.list()
    }

    fn append(&mut self, file: &str, bytes: &[u8]) -> Result<(), DiskError> {
        self.0.append(file, bytes)
    }

    fn sync(&mut self, file: &str) -> Result<(), DiskError> {
        self.0.sync(file)
    }

    fn sync_dir(&mut self) -> Result<(), DiskError> {
        self.0.sync_dir()
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.0.rename(from, to)
    }

    fn remove(&mut self, file: &str) -> Result<(), DiskError> {
        self.0.remove(file)
    }
}

type Fault = (&'static [Case], fn(&mut Server));

/// Faults, each of which is applied to the server of `with_history`.
const OWNERS: [Fault; 10] = [
    (&[Case::TakenBack], |server| {
        *server = Server::on(server.disk.clone(), OTHER_CLUSTER)
    }),
    (&[Case::Diverged], |server| {
        server.execute(&note_divergence(Incarnation::FIRST))
    }),
    (&[Case::DataMissing], |server| server.disk.wipe()),
    (&[Case::Superseded], |server| {
        server.execute(&supersede(Incarnation(4)))
    }),
    (&[Case::NoteObsolete], |server| {
        server.execute(&supersede(Incarnation::FIRST))
    }),
    (&[Case::OtherServer], |server| {
        *server = Server::with_history(OTHER_SERVER)
    }),
    (&[Case::OtherCluster], |server| {
        *server = Server::with_history(OTHER_CLUSTER)
    }),
    (&[Case::OtherFormat], |server| {
        let bytes = server.disk.read(&segment_file(4)).expect("it exists");
        let Ok((Record::Segment(mut header), _)) = Record::decode(&bytes) else {
            panic!("a segment begins with its header");
        };
        let mut bytes = Vec::new();
        header.format = 9;
        header.sequence = 5;
        header.last = at(2, 12);
        Record::Segment(header).encode(&mut bytes);
        server
            .disk
            .append(&segment_file(5), &bytes)
            .expect("it fits");
    }),
    (&[Case::EarlierIncarnation], |server| {
        server.damage_entry_10();
        let recovered = recover(&server.disk, RESTARTED, &Config::default());
        let mut repairs = recovered.expect("it may start").repairs;
        repairs.retain(|op| !matches!(op, DiskOp::Rename { from, .. } if from.ends_with(".log")));
        server.execute(&repairs);
    }),
    (&[Case::StraySegment], |server| {
        let mut other = Server::on(Server::with_history(OTHER_CLUSTER).disk, OTHER_CLUSTER);
        other.write(&[entry(2, 13), entry(2, 14)]);
        let bytes = other.disk.read(&segment_file(5)).expect("it exists");
        server
            .disk
            .append(&segment_file(5), &bytes)
            .expect("it fits");
    }),
];

const LOGS: [Fault; 16] = [
    (&[Case::TornTail], |server| {
        server.write(&[entry(2, 13)]);
        server.disk.tear(&segment_file(4), 5).expect("it is longer");
    }),
    (&[Case::TornTail], Server::damage_last_record),
    (&[Case::TornTail], |server| {
        server.write(&[entry(2, 13)]);
        server.damage_last_record();
    }),
    (&[Case::Damage], |server| {
        server.damage_last_record();
        server.write(&[term(3)]);
    }),
    (&[Case::SegmentUnfinished], |server| {
        *server = Server::on(server.disk.clone(), IDENTITY);
        server.flip(&segment_file(5), 20);
    }),
    (&[Case::SegmentUnfinished], |server| {
        server
            .disk
            .append(&segment_file(5), &[9; 3])
            .expect("it fits")
    }),
    (
        &[
            Case::Damage,
            Case::NewIncarnation,
            Case::IntactPartKept,
            Case::OldLog,
        ],
        Server::damage_entry_10,
    ),
    (&[Case::DamageCovered], |server| {
        server.flip(&segment_file(1), 20)
    }),
    (&[Case::SegmentMissing], |server| {
        server.remove([segment_file(3)])
    }),
    (&[Case::LogMissing], |server| {
        server.remove((1..=4).map(segment_file))
    }),
    (&[Case::LogContradiction], |server| {
        server.write(&[entry(2, 15)])
    }),
    (&[Case::LogContradiction], |server| {
        server.write(&[entry(1, 13)])
    }),
    (&[Case::LogContradiction], |server| {
        server.write(&[entry(2, 10)])
    }),
    (&[Case::CommitBeyondLog], |server| {
        server.write(&[Record::Commit(Index(14))])
    }),
    (&[Case::CommitRaised], |server| server.snapshot(at(2, 12))),
    (&[Case::TermBehind], |server| server.write(&[entry(5, 13)])),
];

const SNAPSHOTS: [Fault; 9] = [
    (&[Case::SnapshotAhead], |server| server.snapshot(at(2, 20))),
    (&[Case::SnapshotTermBehind], |server| {
        server.snapshot(at(1, 20))
    }),
    (&[Case::SnapshotConflict], |server| {
        server.write(&[term(3), entry(2, 13)]);
        server.snapshot(at(3, 12));
    }),
    (&[Case::SnapshotUnnamed], |server| {
        drop(server.save(IDENTITY, at(2, 11)))
    }),
    (&[Case::SnapshotUnfinished], |server| {
        server.execute(&save_snapshot(IDENTITY, at(2, 11), &Bytes::new()).1[..2]);
    }),
    (&[Case::SnapshotForeign], |server| {
        drop(server.save(OTHER_SERVER, at(2, 11)))
    }),
    (&[Case::SnapshotDamaged], |server| {
        server.flip(&snapshot_file(2, 8), 60)
    }),
    (&[Case::SnapshotMissing], |server| {
        server.remove([snapshot_file(2, 8)])
    }),
    (&[Case::Gap], |server| {
        server.remove([segment_file(1), segment_file(2)]);
        server.flip(&snapshot_file(2, 8), 60);
    }),
];

/// Returns all test disks, each with the cases that it reaches.
pub(super) fn all() -> Vec<(&'static [Case], Box<dyn Disk>)> {
    let unreadable = Unreadable(Server::with_history(IDENTITY).disk);
    let mut disks: Vec<(&[Case], Box<dyn Disk>)> =
        vec![(&[Case::DiskUnreadable], Box::new(unreadable))];
    for (cases, fault) in OWNERS.into_iter().chain(LOGS).chain(SNAPSHOTS) {
        let mut server = Server::with_history(IDENTITY);
        fault(&mut server);
        disks.push((cases, Box::new(server.disk)));
    }
    disks
}
