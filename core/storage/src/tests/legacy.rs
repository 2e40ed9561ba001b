//! What earlier releases may have left on a disk.

use super::cases::mistyped;
use super::server::{IDENTITY, RESTARTED, Server, config, entry, recovered, term};
use super::stop_record::{is_complete, stopped};
use crate::{
    Completeness, Disk, DiskOp, Identity, Record, Wal, is_stop_record,
    recover_ignoring_stop_record, segment_file,
};
use flotilla_types::Incarnation;

/// The file of the newest segment had the records of a removed one.
#[test]
fn old_records_behind_the_last_write_count_for_nothing() {
    let mut server = Server::with_history(IDENTITY);
    let old = server.disk.bytes(&segment_file(1)).to_vec();
    server.trim();
    let before = recovered(&server.disk, RESTARTED);
    let newest = server.disk.named(".log").pop().expect("it has a log");

    // The header was overwritten in any case.
    let (_, mut offset) = Record::decode(&old).expect("a header");
    while let Ok((record, len)) = Record::decode(&old[offset..]) {
        let mut disk = server.disk.clone();
        disk.edit(&newest, |bytes| bytes.extend(&old[offset..]));
        let state = recovered(&disk, RESTARTED);

        assert_eq!(
            state.completeness,
            Completeness::Complete,
            "from {record:?} on"
        );
        assert_eq!(
            (state.hard_state, state.commit),
            (before.hard_state, before.commit)
        );
        assert_eq!(
            (&state.snapshot, &state.entries),
            (&before.snapshot, &before.entries)
        );
        offset += len;
    }

    assert_eq!(offset, old.len());
}

/// Starts the server as release 0.10.0 does, which neither reads nor removes the record.
fn start_earlier_release(server: &mut Server) {
    let state = recover_ignoring_stop_record(&server.disk, RESTARTED, &config());
    let mut state = state.expect("it starts");
    let removes_record =
        |op: &DiskOp| matches!(op, DiskOp::Remove { file } if is_stop_record(file));
    state.repairs.retain(|op| !removes_record(op));
    server.disk.execute(&state.repairs);
    server.wal = state.wal;
}

#[test]
fn a_record_that_an_earlier_release_has_left_behind_is_void() {
    // That release has taken a lost end for a torn write, and has gone on.
    let (mut server, last) = stopped();
    let (_, offset) = server.find(13);
    server.disk.edit(&last, |bytes| bytes.truncate(offset));
    start_earlier_release(&mut server);
    server.write(&[entry(2, 13)]);
    assert!(is_complete(&server.disk));

    // It has lost the log, and has begun again with segment 1.
    let (mut server, _) = stopped();
    server.lose_log();
    start_earlier_release(&mut server);
    assert!(is_complete(&server.disk));
}

/// Release 0.1.0 began an empty log when it got the right id again.
#[test]
fn files_come_back_unless_a_later_log_has_stored_something() {
    for (records, comes_back) in [(vec![], true), (vec![term(3)], false)] {
        let mut server = mistyped(Server::with_history(IDENTITY));
        let foreign = server
            .disk
            .named(".log")
            .pop()
            .expect("the wrong start began a log");
        server
            .disk
            .rename(&foreign, &format!("{foreign}.quarantine"))
            .expect("it is there");
        let later = Identity {
            incarnation: Incarnation(5),
            ..IDENTITY
        };
        let (_, ops) = Wal::rewrite(later, &config(), 99, Default::default(), &records);
        server.disk.execute(&ops);
        assert!(server.disk.read(&segment_file(99)).is_ok());
        let state = recovered(&server.disk, RESTARTED);
        assert_eq!(state.identity, if comes_back { IDENTITY } else { later });
        assert_eq!(state.entries.is_empty(), !comes_back);
    }
}
