//! A server that restarts with shorter timeouts keeps the promise that a released marker names,
//! because a leader's lease may still count on it.

use super::transcript::start_replica;
use super::{copy_folder, release};
use anyhow::{Context, Result, bail, ensure};
use flotilla_raft::Role;
use flotilla_replica::{Config, Effects, Input};
use flotilla_types::{Duration, Instant};
use std::fs;
use std::path::Path;

const MAX_STEPS: usize = 10_000;

/// Returns how long a server with the default timeouts waits for a leader before it campaigns.
fn wait_before_campaign(folder: &Path) -> Result<Duration> {
    let mut replica = start_replica(folder, Config::default())?;
    let mut now = Instant(0);
    for _ in 0..MAX_STEPS {
        now = now.max(replica.deadline().context("it has no timer")?);
        replica.step(now, Input::Deadline, &mut Effects::default());
        if !matches!(replica.raft().role(), Role::Follower(_)) {
            return Ok(Duration(now.0));
        }
    }
    bail!("it is still a follower at {now:?}")
}

#[test]
fn a_server_campaigns_only_after_the_promise_of_its_marker() -> Result<()> {
    for version in ["0.9.0", "0.10.0"] {
        check_markers(version).context(version)?;
    }
    Ok(())
}

fn check_markers(version: &str) -> Result<()> {
    // The level is in an entry of `log`, and in the snapshot of `snapshot`.
    for (name, micros) in [("log", 1_980_198), ("snapshot", 990_099)] {
        let promise = Duration::micros(micros);
        let place = tempfile::tempdir()?;
        let dir = place.path().join("n1");
        copy_folder(&release(version).join(name), &dir)?;

        let wait = wait_before_campaign(&dir)?;
        ensure!(wait >= promise, "{name}: it campaigns after {wait:?}");

        fs::remove_file(dir.join(format!("promise-{micros}")))?;
        let wait = wait_before_campaign(&dir)?;
        ensure!(wait < promise, "{name} without its marker: {wait:?}");
    }
    Ok(())
}
