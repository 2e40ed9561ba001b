//! The log while it is written: what it reports, and which files it removes.

use super::server::{IDENTITY, RESTARTED, Server, at, entry, indexes, recovered, term};
use crate::{
    Completeness, Config, HardState, MemoryDisk, Quarantine, Segment, segment_file,
    segment_sequence,
};
use flotilla_types::{Index, Instant, NodeId, Term};
use std::collections::BTreeSet;

#[test]
fn only_generated_names_are_segment_names() {
    for sequence in [1, 99_999_999, 100_000_000, u64::MAX >> 1] {
        assert_eq!(segment_sequence(&segment_file(sequence)), Some(sequence));
    }
    let highest = segment_file(u64::MAX);
    for other in [
        "wal-1.log",
        "wal-00000000.log",
        "wal-+0000001.log",
        "wal-00000001.log.quarantine",
        "wal-.log",
        &highest,
    ] {
        assert_eq!(segment_sequence(other), None, "{other}");
    }
}

#[test]
fn the_log_reports_what_was_written() {
    let server = Server::with_history(IDENTITY);
    let written = HardState {
        term: Term(2),
        vote: Some(NodeId(1)),
    };
    assert_eq!(server.wal.hard_state(), written);
    assert_eq!(server.wal.commit(), Index(11));
    let segments: Vec<_> = server.wal.segments().map(Segment::file).collect();
    assert_eq!(segments, server.disk.named(".log"));
    let snapshots: Vec<_> = server.wal.snapshots().map(|mark| &mark.file).collect();
    assert_eq!(
        snapshots,
        server.disk.named(".snap").iter().collect::<Vec<_>>()
    );
}

#[test]
fn trimming_removes_only_segments_covered_by_the_older_snapshot() {
    let config = Config {
        segment_bytes: 1,
        ..Config::default()
    };
    let mut server = Server::with_config(IDENTITY, config);
    server.write(&[term(1)]);
    (1..=5).for_each(|index| server.write(&[entry(1, index)]));
    server.snapshot(2);
    server.snapshot(4);

    server.trim();

    let left: Vec<_> = (4..=8).map(segment_file).collect();
    assert_eq!(
        server.disk.named(".log"),
        left,
        "entry 3 stands in the fourth"
    );

    let state = recovered(&server.disk, RESTARTED);
    assert_eq!(
        (indexes(&state), state.completeness),
        (vec![5], Completeness::Complete)
    );
}

#[test]
fn trimming_keeps_the_open_segment() {
    let mut server = Server::with_config(IDENTITY, Config::default());
    server.write(&[term(1), entry(1, 1)]);
    server.install(at(1, 20));
    server.install(at(1, 30));
    server.trim();
    assert_eq!(server.disk.named(".log"), [segment_file(1)]);
    server.write(&[entry(1, 31)]);
    let state = recovered(&server.disk, RESTARTED);
    assert_eq!(
        (indexes(&state), state.completeness),
        (vec![31], Completeness::Complete)
    );
}

#[test]
fn a_crash_while_a_log_begins_anew_leaves_the_old_log_in_use_or_in_quarantine() {
    let mut server = Server::with_history(IDENTITY);
    let before = recovered(&server.disk, IDENTITY);
    let old_files = server.disk.names();
    let covers = at(2, 40);
    let mark = server.save(covers);
    let (ops, names) = (server.wal).begin_anew(mark, &mut Quarantine::default(), Instant::ZERO);
    assert_eq!(names.len(), old_files.len());

    let mut outcomes = BTreeSet::new();
    for done in 0..=ops.len() {
        let mut disk = server.disk.clone();
        disk.execute(&ops[..done]);
        let mut disk = disk.crashed();
        let state = recovered(&disk, RESTARTED);
        assert_eq!(
            (state.identity, state.hard_state),
            (IDENTITY, before.hard_state)
        );

        disk.execute(&state.repairs);
        let is_new = state.commit == covers.index;
        let suffix = if is_new { ".quarantine" } else { "" };
        for file in &old_files {
            assert!(
                disk.names().contains(&format!("{file}{suffix}")),
                "{done}: {file}"
            );
        }
        outcomes.insert(is_new);
    }
    assert_eq!(outcomes.len(), 2);
}

#[test]
fn a_start_adds_a_segment_only_after_a_run_that_has_written_an_entry() {
    let start = |disk: &mut MemoryDisk| {
        let state = recovered(disk, IDENTITY);
        for done in 0..state.repairs.len() {
            let mut interrupted = disk.clone();
            interrupted.execute(&state.repairs[..done]);
            let again = recovered(&interrupted.crashed(), RESTARTED);
            assert_eq!((again.identity, &again.entries), (IDENTITY, &state.entries));
            assert_eq!(again.hard_state, state.hard_state);
        }
        disk.execute(&state.repairs);
        state.wal
    };
    let mut server = Server::new(IDENTITY);
    server.write(&[term(1), entry(1, 1)]);
    let mut disk = server.disk;
    let before = disk.names().len();

    let mut wal = [(); 3].map(|()| start(&mut disk))[2].clone();
    assert_eq!(disk.names().len(), before + 1);
    for number in 3..=6 {
        disk.execute(&wal.append(&[term(number)]));
        wal = start(&mut disk);
        assert_eq!(wal.hard_state().term, Term(number));
    }
    assert_eq!(disk.names().len(), before + 2);

    // The copy proves that its last vote was durable.
    let mut damaged = disk.clone();
    let file = wal.segments().last().expect("there is one").file();
    let vote = damaged.bytes(&file).len() - 13;
    damaged.edit(&file, |bytes| bytes[vote] ^= 1);
    assert_ne!(recovered(&damaged, RESTARTED).identity, IDENTITY);

    disk.execute(&wal.append(&[entry(6, 2)]));
    start(&mut disk);
    assert_eq!(disk.names().len(), before + 4);
}
