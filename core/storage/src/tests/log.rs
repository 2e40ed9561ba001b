//! The limits of the log: its first and last entry, and the end of each segment.

use super::server::{
    IDENTITY, RESTARTED, Server, at, check_idempotent, commit, entry, indexes, recovered, span,
    term,
};
use crate::cases::Case;
use crate::{Completeness, Finding, MemoryDisk, Record, Recovered, segment_file, supersede};
use flotilla_types::{Incarnation, Index, Term};

fn history() -> Server {
    Server::with_history(IDENTITY)
}

/// The reported cases, without those of intact segments.
fn cases_in(state: &Recovered) -> Vec<Case> {
    let cases = state.report.steps.iter().map(Finding::case);
    cases.filter(|case| *case != Case::SegmentRead).collect()
}

/// Recovers a disk with complete data.
fn kept(server: &Server) -> Recovered {
    let state = recovered(&server.disk, RESTARTED);
    assert_eq!(
        state.completeness,
        Completeness::Complete,
        "{:#?}",
        state.report
    );
    assert_eq!(server.acknowledged.missing_in(&state), None);
    check_idempotent(&server.disk, &state);
    state
}

#[test]
fn an_intact_disk_reports_only_what_is_used() {
    let server = history();
    let state = kept(&server);

    let used = [
        Case::HardStateUsed,
        Case::SnapshotUsed,
        Case::EntriesUsed,
        Case::Ready,
    ];
    assert_eq!(cases_in(&state), used);

    let files = server.disk.named(".log").into_iter();
    let read = files.map(|file| {
        let written = server.records(&file);
        Finding::SegmentRead {
            file,
            records: written.len() as u64,
            entries: span(&written),
        }
    });
    let read: Vec<Finding> = read.collect();
    assert_eq!(state.report.steps[..read.len()], read);
}

#[test]
fn a_torn_tail_is_reported_with_its_size() {
    let mut server = history();
    server.write_unsynced(&[entry(2, 13)]);
    let (file, place) = server.find(13);
    server.disk.edit(&file, |bytes| bytes.truncate(place + 5));
    let state = kept(&server);
    let torn = Finding::TornTail {
        file,
        valid: place as u64,
        lost: 5,
    };
    assert!(state.report.steps.contains(&torn), "{:#?}", state.report);
}

#[test]
fn an_empty_segment_is_reported_once() {
    let mut server = history();
    server.disk.put(&segment_file(50), Vec::new());
    let state = kept(&server);
    assert!(cases_in(&state).contains(&Case::SegmentUnfinished));
    server.disk.execute(&state.repairs);
    let again = kept(&server);
    assert!(!cases_in(&again).contains(&Case::SegmentUnfinished));
}

/// A person's file may have any number in its name.
#[test]
fn a_segment_with_a_huge_number_does_not_stop_recovery() {
    let mut server = history();
    server.disk.put(&segment_file(1 << 60), b"strange".to_vec());
    kept(&server);
    let mut disk = MemoryDisk::default();
    disk.put(&segment_file(1 << 60), b"strange".to_vec());
    assert_eq!(
        recovered(&disk, IDENTITY).completeness,
        Completeness::Complete
    );
}

/// If the newest snapshot is damaged, the one before and the log must give the same state.
#[test]
fn a_snapshot_of_the_last_entry_keeps_the_log_after_the_older_one() {
    let mut server = history();
    server.write(&[commit(12)]);
    server.snapshot(12);
    server.trim();
    let state = kept(&server);
    let used = [Case::HardStateUsed, Case::SnapshotUsed, Case::Ready];
    assert_eq!((cases_in(&state), indexes(&state)), (used.to_vec(), vec![]));

    let newest = server.disk.named(".snap").pop().expect("two");
    server.flip(&newest, 60);
    let state = kept(&server);
    assert_eq!(indexes(&state), [9, 10, 11, 12]);
}

#[test]
fn a_snapshot_inside_the_log_does_not_move_its_end() {
    let mut server = history();
    server.snapshot(11);
    server.begin_segment();
    server.write(&[entry(2, 13)]);
    assert_eq!(indexes(&kept(&server)), [12, 13]);
}

#[test]
fn the_log_continues_after_a_snapshot_that_is_ahead_of_it() {
    let mut server = history();
    let mark = server.save(at(2, 20));
    server.write(&[Record::Snapshot(mark), commit(20)]);
    server.begin_segment();
    server.write(&[entry(2, 21)]);
    assert_eq!(indexes(&kept(&server)), [21]);
}

/// A leader of a later term may replace entries with those of a lower term, at indexes that this
/// server knows only from a segment header.
#[test]
fn a_leader_may_replace_entries_known_only_from_a_header() {
    let mut server = Server::new(IDENTITY);
    server.write(&[term(1)]);
    (1..=9).for_each(|index| server.write(&[entry(1, index)]));
    server.write(&[term(2)]);
    (10..=12).for_each(|index| server.write(&[entry(2, index)]));
    let mut server = server.restarted();
    let mut segments = server.disk.named(".log");
    segments.pop();
    segments.iter().for_each(|file| server.disk.delete(file));
    server.write(&[term(3), entry(1, 10)]);
    let mark = server.save(at(1, 9));
    server.write(&[Record::Snapshot(mark), commit(9)]);
    assert_eq!(indexes(&kept(&server)), [10]);
}

#[test]
fn a_term_recorded_after_damage_still_counts() {
    let mut server = Server::new(IDENTITY);
    server.write(&[term(1), entry(1, 1)]);
    server.write(&[term(7)]);
    let (file, place) = server.find(1);
    server.flip(&file, place + 9);
    let state = recovered(&server.disk, RESTARTED);
    assert_eq!(
        state.completeness,
        Completeness::MayBeIncomplete(vec![Case::Damage])
    );
    assert_eq!(state.hard_state.term, Term(7));
}

#[test]
fn only_a_note_of_a_later_incarnation_supersedes() {
    let noted = |by| {
        let mut server = history();
        server.disk.execute(&supersede(by));
        recovered(&server.disk, RESTARTED).completeness
    };
    let own = IDENTITY.incarnation;
    assert_eq!(noted(own), Completeness::Complete);
    let later = Incarnation(own.0 + 1);
    assert_eq!(
        noted(later),
        Completeness::MayBeIncomplete(vec![Case::Superseded])
    );
}

/// A snapshot of this server covers only committed entries, whether the log names it or not.
#[test]
fn recovery_keeps_the_intact_state_that_reaches_furthest() {
    let mut server = history();
    server.save(at(2, 20));
    let (file, place) = server.find(10);
    server.flip(&file, place + 9);
    let state = recovered(&server.disk, RESTARTED);
    assert_ne!(state.completeness, Completeness::Complete);
    let covers = state.snapshot.as_ref().map(|file| file.mark.position);
    assert_eq!((covers, state.commit), (Some(at(2, 20)), Index(20)));
}
