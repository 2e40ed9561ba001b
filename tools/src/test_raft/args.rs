//! The command line of `test-raft`.

use super::plan::fault_kinds;
use super::starter::Starter;
use clap::Args;
use flotilla_core::trace::{Check, FaultKind};
use flotilla_core::types::similar;
use std::ffi::OsString;
use std::num::NonZeroUsize;
use std::path::PathBuf;

const OUT: &str = "failures";

#[derive(Debug, Args)]
pub struct TestRaftArgs {
    /// The command that starts one server, like `-- python3 raft.py`
    #[arg(value_name = "PROGRAM", trailing_var_arg = true, required_unless_present_any = ["new", "trace"])]
    pub program: Vec<OsString>,
    /// Write starter code into the current directory
    #[arg(long, value_name = "STARTER", exclusive = true)]
    pub new: Option<Starter>,
    /// First replay the run in this file. If it still fails, shrink it further
    #[arg(long, value_name = "FILE")]
    pub again: Option<PathBuf>,
    /// Check a trace printed by your own test, instead of running a program; `-` reads standard
    /// input
    #[arg(long, value_name = "FILE", conflicts_with_all = ["program", "again", "runs", "seconds", "seed", "jobs"])]
    pub trace: Option<PathBuf>,
    /// Disable an invariant or a fault, such as `progress` or `crash` (repeatable). An unknown name
    /// lists all valid names
    #[arg(long, value_name = "NAME", value_delimiter = ',', value_parser = Omitted::named)]
    pub without: Vec<Omitted>,
    /// Stop starting new runs after this many seconds [default: 60, or no limit with --runs]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    pub seconds: Option<u32>,
    /// Stop after this many runs
    #[arg(long, value_name = "N")]
    pub runs: Option<u32>,
    /// The number of the first run, which is also its seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u32,
    /// The number of parallel runs [default: one per CPU]
    #[arg(long, value_name = "J")]
    pub jobs: Option<NonZeroUsize>,
    /// Print the result as a single JSON object
    #[arg(long)]
    pub json: bool,
    /// The output directory for the trace of a failure
    #[arg(long, value_name = "DIR", default_value = OUT)]
    pub out: PathBuf,
    /// The playground's URL, used in the link to the failure
    #[arg(long, value_name = "URL", default_value = crate::address::page())]
    pub page: String,
}

impl TestRaftArgs {
    pub fn omits_check(&self, check: Check) -> bool {
        self.without.contains(&Omitted::Check(check))
    }

    pub fn omits_fault(&self, kind: FaultKind) -> bool {
        self.without.contains(&Omitted::Fault(kind))
    }

    /// Returns a warning for each option that has no effect.
    pub fn warnings(&self) -> Vec<String> {
        let mut unused = Vec::new();
        if self.trace.is_some() {
            let faults = fault_kinds().filter(|kind| self.omits_fault(*kind));
            unused.extend(faults.map(|kind| format!("--without {}", kind.name())));
            if self.out.as_os_str() != OUT {
                unused.push("--out".into());
            }
        }
        let unused = unused
            .iter()
            .map(|option| format!("{option} has no effect with --trace, which runs no program"));

        let command = TestRaftArgs::augment_args(clap::Command::new("test-raft"));
        let misplaced = self.program.iter().filter_map(|word| {
            let name = word.to_str()?.strip_prefix("--")?.split('=').next()?;
            let is_own = command
                .get_arguments()
                .any(|flag| flag.get_long() == Some(name));
            if !is_own {
                return None;
            }
            Some(format!(
                "--{name} is passed to your program. If it is for test-raft, write it before the \
                 program and `--`"
            ))
        });
        unused.chain(misplaced).collect()
    }

    /// The program as one would type it.
    pub fn program_text(&self) -> String {
        Vec::from_iter(
            self.program
                .iter()
                .map(|word| quoted(&word.to_string_lossy())),
        )
        .join(" ")
    }
}

/// How the user runs this command.
pub fn own_name() -> &'static str {
    match std::env::var_os("FLOTILLA_XTASK") {
        Some(_) => "cargo xtask test-raft",
        None => "flotilla-tools test-raft",
    }
}

/// Quotes a word for a shell, if necessary. Double quotes work in the shells of Unix and of
/// Windows.
pub fn quoted(word: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "+,-./:=@\\_".contains(c);
    if !word.is_empty() && word.chars().all(is_plain) {
        word.into()
    } else {
        format!("\"{}\"", word.replace('"', "\\\""))
    }
}

/// A check or a kind of fault that `--without` leaves out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Omitted {
    Check(Check),
    Fault(FaultKind),
}

impl Omitted {
    pub fn name(self) -> &'static str {
        match self {
            Omitted::Check(check) => check.id(),
            Omitted::Fault(kind) => kind.name(),
        }
    }

    fn named(given: &str) -> Result<Omitted, String> {
        let checks = Check::ALL.map(Omitted::Check);
        let all = || checks.into_iter().chain(fault_kinds().map(Omitted::Fault));
        let name = given.trim().to_lowercase().replace([' ', '_'], "-");
        all().find(|omitted| omitted.name() == name).ok_or_else(|| {
            format!(
                "{}\nInvariants: {}\nFaults: {}",
                match similar(&name, all().map(Omitted::name)) {
                    Some(name) => format!("did you mean `{name}`?"),
                    None => "unknown invariant or fault".into(),
                },
                checks.map(Omitted::name).join(", "),
                Vec::from_iter(fault_kinds().map(FaultKind::name)).join(", "),
            )
        })
    }
}
