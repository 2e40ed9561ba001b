//! Runs simulated clusters from the command line: `sweep` tries seeds until a check fails and shrinks
//! that run; `mutants` tries seeds until each known bug is caught; `long` runs one cluster for days;
//! `run` prints one scenario; `inspect` shows a data directory; `check-history` checks the answers of any store;
//! `grade` grades the answers to an exercise; `summary` prints the incidents of a recording; `compare` runs two settings;
//! `test-raft`, in `own/`, tests a Raft of the user's own.
//!
//! Read `cli.rs` (the command line), `pool.rs` (many runs at once), `sweep.rs`,
//! `mutants.rs`, `long.rs`, `report.rs` (what is printed), `link.rs` (how a scenario becomes a link to the page).
//!
//! Print with the macros of `anstream`: those of `std` panic when a pipe is closed, as by `head`.

mod address;
mod check_history;
mod cli;
mod compare;
mod decisions;
mod file;
mod grade;
mod history;
mod inspect;
mod link;
mod long;
mod mutants;
mod own;
mod pool;
mod report;
mod run;
mod summary;
mod sweep;

use anstream::eprintln;
use clap::Parser;
use cli::{Cli, Command};
use std::process::ExitCode;

/// The exit code for a wrong command line.
const UNUSABLE: u8 = 2;

/// The one of the server.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The whole program, for both of its names.
#[must_use]
pub fn main() -> ExitCode {
    let done = match Cli::parse().command {
        Command::Sweep(args) => sweep::run(&args),
        Command::Mutants(args) => mutants::run(&args),
        Command::Long(args) => long::run(&args),
        Command::Run(args) => run::run(&args),
        Command::Summary(args) => summary::run(&args),
        Command::Compare(args) => compare::run(&args),
        Command::Inspect(args) => inspect::run(&args),
        Command::CheckHistory(args) => check_history::run(&args),
        Command::Grade(args) => grade::run(&args),
        Command::TestRaft(args) => own::run(&args),
    };
    match done {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            eprintln!("{} {error:#}", console::style("error:").red().bold());
            ExitCode::from(UNUSABLE)
        }
    }
}
