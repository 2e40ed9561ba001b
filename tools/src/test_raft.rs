//! `test-raft`: runs any program as a cluster, with seeded faults, and shrinks the first failure.
//!
//! `docs/reference/test-raft.md` has the protocol, and `core/trace` the checks. Read `plan.rs` (the
//! faults and commands of a run), `run.rs` (one run, in lockstep), `search.rs` (which runs are
//! made), `shrink.rs` and `report.rs`. `process.rs` talks to a program, and `process_tree.rs` makes
//! sure that it ends.

mod args;
mod baseline;
mod cluster;
mod convergence;
mod network;
mod plan;
mod process;
mod process_tree;
mod report;
mod run;
mod search;
mod shrink;
mod starter;
mod workers;

pub use args::TestRaftArgs;

use crate::file::{self, Input};
use anyhow::{Context, Result};
use flotilla_core::trace::Trace;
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
    Trace::read(&file::read(path, Input::Trace)?).with_context(context)
}
