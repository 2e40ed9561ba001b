//! Crashes after any operation, with anything that they may leave of unsynced data.

use super::server::{
    Acknowledged, IDENTITY, RESTARTED, Server, at, check_idempotent, check_one_history, commit,
    entry, indexes, recovered, snapshot, term, term_of,
};
use crate::cases::Case;
use crate::memory_disk::faults::Survives;
use crate::{Completeness, DiskOp, Finding, Identity, MemoryDisk, Record, SnapshotMark};
use flotilla_types::{Incarnation, Position};

/// A server that executes operations one by one, and tries all crashes after each.
struct Crashes {
    server: Server,
    /// The records of the write in progress. Recovery may find any first part of them.
    writing: Vec<Record>,
    tried: u64,
    torn: u64,
}

impl Crashes {
    fn new() -> Crashes {
        let server = Server::new(IDENTITY);
        let tried = 0;
        let torn = 0;
        Crashes {
            server,
            writing: Vec::new(),
            tried,
            torn,
        }
    }

    /// Executes one write with crashes after each operation.
    fn execute(&mut self, ops: &[DiskOp]) {
        for op in ops {
            self.server.disk.execute(std::slice::from_ref(op));
            self.crash_in_every_way();
        }
    }

    fn crash_in_every_way(&mut self) {
        let disk = &self.server.disk;
        let changes = 1u32 << disk.pending().min(4);
        for change in 0..changes {
            for survives in Survives::ALL {
                let crashed = disk.crash(change, survives);
                self.torn += u64::from(self.check(&crashed));
                self.tried += 1;
            }
        }
        // A killed process loses nothing, but not everything that recovery reads is durable.
        self.check(&self.server.disk);
        self.tried += 1;
    }

    /// Recovers. Returns whether a write was torn.
    fn check(&self, disk: &MemoryDisk) -> bool {
        let acknowledged = &self.server.acknowledged;
        // A host provides the first incarnation until something is durable.
        let never = *acknowledged == Acknowledged::default();
        let given = if never { IDENTITY } else { RESTARTED };
        let state = recovered(disk, given);
        assert_eq!(
            state.completeness,
            Completeness::Complete,
            "{:#?}",
            state.report
        );

        let mut missing = acknowledged.missing_in(&state);
        let mut possible = acknowledged.clone();
        for record in &self.writing {
            possible.note(record);
            if missing.is_some() && possible.missing_in(&state).is_none() {
                missing = None;
            }
        }
        assert_eq!(missing, None, "{:#?}", state.report);
        check_idempotent(disk, &state);

        let torn =
            |finding: &Finding| matches!(finding.case(), Case::TornTail | Case::SegmentUnfinished);
        state.report.steps.iter().any(torn)
    }

    fn write(&mut self, records: &[Record]) {
        let ops = self.server.wal.append(records);
        self.writing = records.to_vec();
        self.execute(&ops);
        self.writing.clear();
        self.server.acknowledge(records);
    }

    fn save(&mut self, covers: Position) -> SnapshotMark {
        let (mark, ops) = snapshot(self.server.identity, covers);
        self.execute(&ops);
        mark
    }

    fn trim(&mut self) {
        let ops = self.server.wal.trim();
        self.execute(&ops);
    }
}

/// Appends, truncations, new segments, snapshots, an installed snapshot, trimming and a restart.
#[test]
fn no_crash_loses_acknowledged_data() {
    let mut run = Crashes::new();
    run.write(&[term(1)]);
    for index in 1..=12 {
        if index == 7 {
            run.write(&[term(2)]);
        }
        run.write(&[entry(term_of(index), index), commit(index - 1)]);
        if index == 5 || index == 10 {
            let mark = run.save(at(term_of(index / 5 * 4), index / 5 * 4));
            run.write(&[Record::Snapshot(mark)]);
            run.trim();
        }
    }

    run.write(&[term(3), entry(2, 13), entry(2, 14)]);
    run.write(&[entry(3, 13)]);
    let mark = run.save(at(3, 20));
    run.write(&[Record::Reset(mark), commit(20)]);
    run.trim();

    let state = recovered(&run.server.disk, RESTARTED);
    run.execute(&state.repairs);
    run.server.wal = state.wal;
    for index in 21..=26 {
        run.write(&[entry(3, index)]);
    }

    println!("{} crashes, {} with something torn", run.tried, run.torn);
    assert!(run.tried > 900 && run.torn > 100);
    assert!(
        run.server.disk.names().len() < 10,
        "trimmed: {:?}",
        run.server.disk.names()
    );
}

/// A crash while the new incarnation writes the intact part. Whatever recovery does next, no
/// acknowledged data of the new incarnation is lost.
#[test]
fn a_crash_during_repairs_keeps_the_new_incarnation_or_begins_another() {
    let mut server = Server::with_history(IDENTITY);
    let (file, place) = server.find(10);
    server.flip(&file, place + 9);
    let lost = recovered(&server.disk, RESTARTED);

    let mut kept = 0;
    let mut again = 0;
    for op in &lost.repairs {
        server.disk.execute(std::slice::from_ref(op));
        for changes in 0..1u32 << server.disk.pending().min(6) {
            for survives in Survives::ALL {
                let crashed = server.disk.crash(changes, survives);
                let incarnation = Incarnation(6);
                let next = Identity {
                    incarnation,
                    ..IDENTITY
                };
                let state = recovered(&crashed, next);

                check_one_history(&state);
                check_idempotent(&crashed, &state);
                match state.completeness {
                    Completeness::Complete => kept += 1,
                    Completeness::MayBeIncomplete(_) => again += 1,
                }
                let own = if state.completeness == Completeness::Complete {
                    RESTARTED
                } else {
                    next
                };
                assert_eq!(state.identity, own);
                assert!(
                    state.commit.0 >= 8,
                    "at least the snapshot: {}",
                    state.commit
                );
            }
        }
    }

    println!("{kept} went on as incarnation 5, {again} as 6");
    assert!(kept > 100 && again > 10);
}

#[test]
fn a_tail_torn_at_any_byte_is_always_skipped() {
    let mut server = Server::new(IDENTITY);
    server.write(&[term(1), entry(1, 1)]);
    let whole = server.disk.bytes("wal-00000001.log").len();
    let acknowledged = server.acknowledged.clone();
    server.write_unsynced(&[entry(1, 2)]);
    let longer = server.disk.bytes("wal-00000001.log").len();

    for cut in whole..longer {
        let mut torn = server.disk.clone();
        torn.edit("wal-00000001.log", |bytes| bytes.truncate(cut));
        assert_eq!(indexes(&recovered(&torn, RESTARTED)), [1], "cut at {cut}");

        // The server continues in a new segment, and later recoveries still know that the tail was
        // torn.
        let mut server = Server::start(torn, RESTARTED, acknowledged.clone());
        server.write(&[entry(1, 2)]);
        let state = recovered(&server.disk, RESTARTED);
        assert_eq!(
            (indexes(&state), state.completeness),
            (vec![1, 2], Completeness::Complete),
            "cut at {cut}"
        );
    }
}

#[test]
fn trimming_keeps_what_the_older_snapshot_needs() {
    let mut server = Server::with_history(IDENTITY);
    server.snapshot(11);
    server.trim();
    let disk = server.disk.crashed();
    let state = recovered(&disk, RESTARTED);
    assert_eq!((indexes(&state), state.commit.0), (vec![12], 11));
    assert_eq!((disk.named(".snap").len(), server.find(9).1 > 0), (2, true));
    assert!(!disk.names().contains(&"wal-00000001.log".into()));

    let newest = disk.named(".snap").pop().expect("two");
    server.flip(&newest, 60);
    let state = recovered(&server.disk, RESTARTED);
    assert_eq!(
        (indexes(&state), state.completeness),
        (vec![9, 10, 11, 12], Completeness::Complete)
    );
}

/// If a segment begins after the log names a new snapshot and before trimming, its header names
/// three snapshots. The first is removed soon after, and no later run may look for it.
#[test]
fn the_next_run_does_not_remove_trimmed_files_again() {
    let mut server = Server::with_history(IDENTITY);
    server.snapshot(11);
    for index in 13..=18 {
        server.write(&[entry(2, index), commit(index - 1)]);
    }
    server.trim();
    assert_eq!(server.disk.named(".snap").len(), 2);

    let mut server = server.restarted();
    server.snapshot(15);
    server.trim();
    assert_eq!(server.disk.named(".snap").len(), 2);

    let state = recovered(&server.disk, RESTARTED);
    assert_eq!(
        (indexes(&state), state.completeness),
        (vec![16, 17, 18], Completeness::Complete)
    );
}
