//! Runs simulated clusters from the command line: `sweep` tries seeds until an invariant fails and
//! shrinks that run; `mutants` tries seeds until each injected bug is caught; `long` runs one
//! cluster for days; `run` prints one scenario; `inspect` shows a data directory; `check-history`
//! checks the answers of any store; `grade` grades the answers to an exercise; `summary` prints the
//! incidents of a recording; `compare` runs two settings; `logs` answers questions about typed
//! logs; `test-raft`, in `test_raft/`, tests a Raft of the user's own.
//!
//! Read `cli.rs` (the command line), `pool.rs` (many runs at once), `sweep.rs`,
//! `mutants.rs`, `long.rs`, `report.rs` (what is printed), `link.rs` (how a scenario becomes a link
//! to the playground). `history.rs` reads the files of `check-history`, and `kv.rs` checks them.
//!
//! Print with `output.rs`. Colored text uses the macros of `anstream`, and `one_line` for each
//! value from a file.

mod address;
mod check_history;
mod cli;
mod compare;
mod file;
mod grade;
mod history;
mod inspect;
mod kv;
mod link;
mod logs;
mod long;
mod mutants;
mod output;
mod pool;
mod report;
mod run;
mod scenario;
mod summary;
mod sweep;
mod test_raft;
mod verdict_counts;

use anyhow::Context as _;
use clap::{CommandFactory as _, FromArgMatches as _};
use cli::{Cli, Command, Flags};
use flotilla_core::types::file_kinds::{Existing, FileKind};
use std::path::Path;
use std::process::ExitCode;

/// The exit code for a wrong command line.
const USAGE_ERROR: u8 = 2;

/// The same allocator as the server's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Runs the program.
pub fn main() -> ExitCode {
    let flags = Flags(Cli::command().get_matches());
    let cli = Cli::from_arg_matches(&flags.0).unwrap_or_else(|error| error.exit());

    let result = match cli.command {
        Command::Sweep(args) => sweep::run(&args),
        Command::Mutants(args) => mutants::run(&args),
        Command::Long(args) => long::run(&args),
        Command::Run(args) => run::run(&args),
        Command::Summary(args) => summary::run(&args),
        Command::Compare(args) => compare::run(&args),
        Command::Inspect(args) => inspect::run(&args),
        Command::CheckHistory(args) => check_history::run(&args, &flags),
        Command::Logs(args) => logs::run(&args),
        Command::Grade(args) => grade::run(&args, &flags),
        Command::TestRaft(args) => test_raft::run(&args),
        Command::Completions { shell } => {
            // Generate into a buffer, because the generator panics if a write fails.
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "flotilla-tools", &mut script);
            // For Bash, clap_complete 4.6 spells a program's hyphen in two ways, so that no command
            // would match.
            let script = String::from_utf8_lossy(&script);
            output::print_lines(&script.replace("flotilla__subcmd__tools", "flotilla__tools"));
            Ok(true)
        }
        Command::Man { dir } => {
            let mut command = Cli::command().disable_help_subcommand(true);
            command.build();
            write_man_pages(&command, &dir).map(|()| true)
        }
    };
    match result {
        Ok(true) => ExitCode::SUCCESS,
        Ok(false) => ExitCode::FAILURE,
        Err(error) => {
            output::error(&format!("{error:#}"));
            ExitCode::from(USAGE_ERROR)
        }
    }
}

/// Writes the man pages of `command` and of its subcommands.
fn write_man_pages(command: &clap::Command, dir: &Path) -> anyhow::Result<()> {
    let page = clap_mangen::Man::new(command.clone());
    let path = dir.join(page.get_filename());
    let mut text = Vec::new();
    page.render(&mut text)?;
    std::fs::create_dir_all(dir)
        .and_then(|()| file::write(&path, FileKind::ManPage, Existing::Replace, text))
        .with_context(|| format!("can't write {}", path.display()))?;
    let mut subcommands = command
        .get_subcommands()
        .filter(|command| !command.is_hide_set());
    subcommands.try_for_each(|command| write_man_pages(command, dir))
}
