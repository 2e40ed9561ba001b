//! A power cut after every operation of a real server's disk, with everything that it may leave.
//!
//! `run.rs` records every disk operation of a server that appends, removes conflicting entries,
//! starts segments, takes a snapshot, installs one and removes old files. `memory.rs` says what the
//! server knows after each record, without using recovery. `survivors.rs` lists what a power cut
//! may leave. `crashes.rs` cuts the power, recovers, compares, and cuts it again during the
//! repairs.

mod crashes;
mod memory;
mod run;
mod survivors;

use crashes::{Crashes, Tally};
use run::{CoverageMark, Run};

#[test]
fn the_run_contains_every_kind_of_disk_operation() {
    let run = Run::record();
    println!("{}", run.summary());
    for mark in CoverageMark::ALL {
        let times = run.marks().filter(|seen| *seen == mark).count();
        assert!(times > 0, "{mark:?} never happens");
    }
}

#[test]
fn no_crash_loses_what_was_durable() {
    let run = Run::record();
    let mut crashes = Crashes::new(&run);
    crashes.at_every_operation();
    report("power lost", &crashes.tally);
}

/// A killed process leaves a page cache that reads back well and is not durable. The server must
/// store it before it votes or acknowledges anything.
#[test]
fn no_crash_after_a_kill_loses_what_was_recovered() {
    let run = Run::record();
    let mut crashes = Crashes::new(&run);
    crashes.after_a_kill_at_every_operation();
    report("killed, then power lost", &crashes.tally);
}

/// After a failed sync, its data is never written, and later syncs do not report it. The next power
/// cut may remove what the server recovered from its page cache. The server must notice.
#[test]
fn a_server_notices_what_a_failed_sync_lost() {
    let run = Run::record();
    let mut crashes = Crashes::new(&run);
    crashes.after_a_failed_sync_at_every_barrier();
    report("a sync failed, then power lost", &crashes.tally);
}

fn report(what: &str, tally: &Tally) {
    println!("{what}: {tally}");
    assert!(tally.crashes > 0 && tally.second_crashes > 0);
    let first: Vec<_> = tally.failures.iter().take(12).collect();
    let failed = tally.failures.len();
    assert!(failed == 0, "{what}: {tally}\n{first:#?}");
}
