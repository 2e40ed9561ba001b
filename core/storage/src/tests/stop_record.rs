//! The record of a graceful stop: what it exposes, when it is void, and crashes around it.

use super::cases::mistyped;
use super::server::{IDENTITY, RESTARTED, Server, check_idempotent, entry, recovered};
use crate::inspection::inspect;
use crate::memory_disk::faults::Survives;
use crate::{Completeness, DiskOp, MemoryDisk, is_stop_record};

fn stop(server: &mut Server) {
    server.write(&[]);
    server.disk.execute(&server.wal.record_stop());
}

/// Returns a stopped server whose last segment has an entry, and the name of that segment.
pub(super) fn stopped() -> (Server, String) {
    let mut server = Server::with_history(IDENTITY).restarted();
    server.write(&[entry(2, 13)]);
    stop(&mut server);
    let (last, _) = server.find(13);
    (server, last)
}

pub(super) fn is_complete(disk: &MemoryDisk) -> bool {
    recovered(disk, RESTARTED).completeness == Completeness::Complete
}

/// Executes `ops`, and returns all that a crash may leave after each.
fn crashes_during(disk: &mut MemoryDisk, ops: &[DiskOp]) -> Vec<MemoryDisk> {
    let mut left = Vec::new();
    for op in ops {
        disk.execute(std::slice::from_ref(op));
        for changes in 0..1u32 << disk.pending().min(4) {
            left.extend(Survives::ALL.map(|survives| disk.crash(changes, survives)));
        }
    }
    left
}

#[test]
fn any_lost_end_of_the_log_holds_the_vote() {
    let (server, last) = stopped();
    assert!(is_complete(&server.disk));

    let mut gone = server.disk.clone();
    gone.delete(&last);
    assert!(!is_complete(&gone));

    for from in 0..server.disk.bytes(&last).len() {
        let [mut cut, mut zeroed] = [(); 2].map(|()| server.disk.clone());
        cut.edit(&last, |bytes| bytes.truncate(from));
        zeroed.edit(&last, |bytes| bytes[from..].fill(0));
        for disk in [cut, zeroed] {
            assert!(!is_complete(&disk), "from byte {from}");
            let checks = inspect(&disk, true).expect("it is readable").checks;
            assert!(checks.iter().flatten().any(|check| check.damaged));
        }
    }
}

#[test]
fn a_crash_while_the_record_is_written_or_removed_is_no_damage() {
    let mut server = Server::with_history(IDENTITY);
    let mut left = crashes_during(&mut server.disk, &server.wal.record_stop());
    let repairs = recovered(&server.disk, RESTARTED).repairs;
    left.extend(crashes_during(&mut server.disk, &repairs));

    assert!(!server.disk.names().iter().any(|file| is_stop_record(file)));
    for disk in left {
        let state = recovered(&disk, RESTARTED);
        assert_eq!(state.identity, IDENTITY);
        assert_eq!(server.acknowledged.missing_in(&state), None);
        check_idempotent(&disk, &state);
    }
}

#[test]
fn a_crash_during_the_repairs_does_not_hide_the_damage() {
    let (mut server, last) = stopped();
    let (_, offset) = server.find(13);
    server.disk.edit(&last, |bytes| bytes[offset..].fill(0));

    let repairs = recovered(&server.disk, RESTARTED).repairs;
    for disk in crashes_during(&mut server.disk, &repairs) {
        assert_ne!(recovered(&disk, RESTARTED).identity, IDENTITY);
    }
    assert!(is_complete(&server.disk));
}

#[test]
fn the_record_of_a_run_with_a_mistyped_cluster_id_is_void() {
    let mut server = mistyped(stopped().0);
    let owner = crate::survey(&server.disk).expect("it is readable").owner();
    server.identity = owner.expect("it has a log");
    server = server.restarted();
    stop(&mut server);

    assert_eq!(recovered(&server.disk, RESTARTED).identity, IDENTITY);
}

#[test]
fn a_log_may_grow_after_the_record() {
    let (mut server, _) = stopped();
    server.write(&[entry(2, 14)]);

    let state = recovered(&server.disk, RESTARTED);
    assert_eq!(state.completeness, Completeness::Complete);
    assert_eq!(server.acknowledged.missing_in(&state), None);
}
