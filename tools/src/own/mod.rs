//! `test-raft`: runs any program as a cluster, with seeded faults, and shrinks the first failure.
//!
//! `docs/reference/test-raft.md` has the protocol, and `core/trace` the checks. Read `plan.rs` (the
//! faults and commands of a run), `run.rs` (one run, in lockstep), `search.rs` (which runs are
//! made), `shrink.rs` and `report.rs`. `process.rs` talks to a program, and `tree.rs` makes sure
//! that it ends.

mod args;
mod calm;
mod cluster;
mod network;
mod plan;
mod process;
mod report;
mod run;
mod search;
mod shrink;
mod starter;
mod survey;
mod tree;
mod workers;

pub use args::TestRaftArgs;

use crate::file;
use anyhow::{Context, Result, ensure};
use flotilla_core::trace::internal::{MAX_BYTES, ReadError, Trace};
use std::fs;
use std::path::Path;

/// Runs the command. Returns false if a run or the trace fails.
pub fn run(args: &TestRaftArgs) -> Result<bool> {
    if let Some(starter) = args.new {
        starter.write()?;
        return Ok(true);
    }
    report::warn(args, &args.warnings());
    match &args.trace {
        Some(path) => report::trace(args, path, read_trace(path)?),
        None => search::run(args),
    }
}

fn read_trace(path: &Path) -> Result<Trace> {
    let context = || format!("can't read the trace in {}", path.display());
    // In UTF-16, a trace takes twice its bytes.
    let fits = fs::metadata(path).map_or(true, |file| file.len() <= 2 * MAX_BYTES as u64);
    ensure!(fits, "{}: {}", context(), ReadError::TooLarge);
    Trace::read(&file::read(path)?).with_context(context)
}
