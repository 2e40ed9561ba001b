//! Each fault once, under load. `cargo xtask soak` repeats them for as long as wanted, and also
//! limits the time without answers: that depends on the machine, so no test does.

use anyhow::Result;
use flotilla_soak::cluster::Cluster;
use flotilla_soak::faults::{Fault, round};
use flotilla_soak::lock::Lockers;
use std::path::Path;

#[test]
fn nothing_acknowledged_is_lost() -> Result<()> {
    let place = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR"))?;
    let program = Path::new(env!("CARGO_BIN_EXE_flotilla"));
    let mut cluster = Cluster::new(program, place.path(), 3, &[])?;
    cluster.start_all()?;
    let lockers = Lockers::start(cluster.ports());
    for fault in Fault::ALL {
        println!("{}", round(&mut cluster, fault, &format!("{fault:?}"))?);
    }
    assert!(lockers.finish(&mut cluster.client(1)?)? > 0);
    Ok(())
}
