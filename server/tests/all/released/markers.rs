//! The markers of a graceful shutdown and of a lacked committed entry keep their effect.

use super::transcript::start_replica;
use super::{copy_folder, release};
use anyhow::{Context, Result, ensure};
use flotilla_replica::{Config, Replica};
use flotilla_types::{Index, NodeId, Position, Term};
use std::fs;
use std::path::{Path, PathBuf};

/// Returns the last file in `dir` whose name begins with `prefix`.
fn last_file(dir: &Path, prefix: &str) -> Result<PathBuf> {
    let files = fs::read_dir(dir)?.flatten();
    let named = files.filter(|file| file.file_name().to_string_lossy().starts_with(prefix));
    let last = named.map(|file| file.path()).max();
    last.with_context(|| format!("no file begins with {prefix}"))
}

fn start(dir: &Path) -> Result<Replica> {
    start_replica(dir, Config::for_servers())
}

#[test]
fn a_log_that_ends_before_its_stop_record_holds_the_vote() -> Result<()> {
    let place = tempfile::tempdir()?;
    let dir = place.path().join("n1");
    copy_folder(&release("0.11.0").join("log"), &dir)?;
    let is_on_hold = || anyhow::Ok(start(&dir)?.raft().is_vote_on_hold());
    ensure!(!is_on_hold()?);

    // The last field of the record's name is the length of the last segment.
    let record = last_file(&dir, "stopped-")?;
    let name = record.to_string_lossy();
    let len: u64 = name.rsplit('-').next().unwrap_or_default().parse()?;
    let segment = last_file(&dir, "wal-")?;
    fs::File::options()
        .write(true)
        .open(segment)?
        .set_len(len - 1)?;
    ensure!(is_on_hold()?);

    fs::remove_file(record)?;
    ensure!(!is_on_hold()?, "without the record, it looks like a crash");
    Ok(())
}

#[test]
fn a_server_still_knows_the_committed_entry_that_it_lacks() -> Result<()> {
    let place = tempfile::tempdir()?;
    let dir = place.path().join("n1");
    copy_folder(&release("0.11.0").join("reported"), &dir)?;

    let lacked = start(&dir)?.raft().lacked_commit().context("it is lost")?;
    let entry = Position::new(Term(2), Index(11));
    assert_eq!((lacked.by, lacked.entry), (NodeId(2), entry));

    fs::remove_file(last_file(&dir, "reported-")?)?;
    ensure!(start(&dir)?.raft().lacked_commit().is_none());
    Ok(())
}
