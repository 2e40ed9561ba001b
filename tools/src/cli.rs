//! The command line.

use crate::history::Reading;
use crate::own::TestRaftArgs;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use flotilla_core::sim::{Endurance, RunMode, bounds};
use flotilla_core::types::internal::units;
use flotilla_core::types::{Duration, KnownBug, Level};
use flotilla_core::view::SettingChange;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::PathBuf;

/// Simulate Flotilla's clusters, grade exercises, check a history, or test your own Raft
#[derive(Debug, Parser)]
#[command(
    version,
    max_term_width = 100,
    after_help = "The program `flotilla` serves the page, and runs and operates real servers."
)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Try random runs until a check fails, then shrink that run
    ///
    /// Exit code 0: all passed. 1: a failure was found, or required coverage is missing. 2: wrong
    /// command line.
    Sweep(SweepArgs),
    /// Try random runs with each injected bug until a check catches it
    ///
    /// Exit code 0: all were caught. 1: some were missed. 2: wrong command line.
    Mutants(MutantsArgs),
    /// Run one cluster for days of simulated time, in constant memory
    ///
    /// Exit code 0: all checks passed, and the cluster became idle. 1: a failure. 2: wrong command
    /// line.
    Long(LongArgs),
    /// Run one scenario file and print what happens
    ///
    /// Exit code 0: all expectations are met, and no other check failed. 1: a failure. 2: the file
    /// can't be read.
    Run(RunArgs),
    /// Print the incidents of a recording or a scenario, the worst first
    ///
    /// Exit code 0: it was printed. 2: the file can't be read.
    Summary(SummaryArgs),
    /// Run a scenario or the incident of a recording in two variants, 20 seeds each, and print what
    /// differs
    ///
    /// Exit code 0: it was printed. 2: the file can't be read, or a setting is wrong.
    Compare(CompareArgs),
    /// Print what a server's data directory contains, without changing it
    ///
    /// Exit code 0: the data is sound. 1: it is damaged, or can't be trusted. 2: it can't be read,
    /// or is no data directory.
    Inspect(InspectArgs),
    /// Say whether a history of any key-value store is linearizable
    ///
    /// Exit code 0: it is. 1: some answers contradict each other. 2: the file can't be read, its
    /// meaning is in doubt, or the search takes too long.
    CheckHistory(CheckHistoryArgs),
    /// Say whether Raft can produce some logs, who can win, and which entries are safe
    ///
    /// Exit code 0: the answers were printed, also for impossible logs. 2: the file can't be read,
    /// or its meaning is in doubt.
    Logs(LogsArgs),
    /// Replay the students' answers against your copy of an exercise, and print their points
    ///
    /// Exit code 0: every answer was graded, right or wrong. 1: some could not be graded. 2: the
    /// exercise or the folder can't be read.
    Grade(GradeArgs),
    /// Run your own Raft, in any language, as a cluster with faults, and shrink its first failure
    ///
    /// Exit code 0: it survived. 1: it failed. 2: the program or the file can't be used.
    TestRaft(TestRaftArgs),
    /// Print the script with which a shell completes commands and flags
    Completions {
        /// The shell that will load the script
        shell: Shell,
    },
    /// Write a man page for each command
    Man {
        /// The folder for the pages, like ~/.local/share/man/man1
        dir: PathBuf,
    },
}

/// The parsed command line, which knows whether a flag was typed or has its default.
pub struct Flags(pub ArgMatches);

impl Flags {
    pub fn warn_if_given(&self, fields: &[&str], why: &str) {
        for field in fields {
            let source = self
                .0
                .subcommand()
                .and_then(|(_, matches)| matches.value_source(field));
            if source == Some(ValueSource::CommandLine) {
                crate::output::warn(&format!(
                    "--{} has no effect: {why}",
                    field.replace('_', "-")
                ));
            }
        }
    }
}

#[derive(Debug, Args)]
pub struct GradeArgs {
    /// Your own copy of the exercise, with the right answers
    pub exercise: PathBuf,
    /// The students' .toml files, also in folders within it
    pub folder: PathBuf,
    /// Also write the table to this file, for a spreadsheet
    #[arg(long, value_name = "FILE")]
    pub csv: Option<PathBuf>,
    /// A run that takes more steps misses the goals
    #[arg(long, value_name = "N", default_value_t = 200_000)]
    pub max_steps: u64,
    /// How many random runs a student's rule has to survive
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..))]
    pub rule_runs: u64,
}

#[derive(Debug, Args)]
pub struct SweepArgs {
    /// The seeds, from A to B-1
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    pub seeds: Range<u64>,
    /// Only this kind of faults; repeat for several
    #[arg(long, value_name = "MODE", value_parser = mode())]
    pub mode: Vec<RunMode>,
    /// The highest level of the clusters of --seeds. Without it, two of three seeds have the
    /// newest, and the others an older one
    #[arg(long, value_parser = crate::pool::read_level)]
    pub level: Option<Level>,
    /// Also the runs in this file, which has a mode, a seed and maybe a level in each line; repeat
    /// for several
    #[arg(long, value_name = "FILE")]
    pub also: Vec<PathBuf>,
    /// Fail if one of the counted situations came up in no run
    #[arg(long)]
    pub require_coverage: bool,
    /// Only part I of N equal parts, counted from 1
    #[arg(long, value_name = "I/N", value_parser = shard, default_value = "1/1")]
    pub shard: Shard,
    /// Runs at the same time [default: one for each processor]
    #[arg(long, value_name = "J")]
    pub jobs: Option<NonZeroUsize>,
    /// Print only one JSON object at the end
    #[arg(long)]
    pub json: bool,
    /// An injected bug that all servers have; repeat for several
    #[arg(long, value_name = "NAME")]
    pub mutant: Vec<String>,
    /// Where to write the shrunk scenario
    #[arg(long, value_name = "DIR", default_value = "failures")]
    pub out: PathBuf,
    /// The page's address, for the link to the failure
    #[arg(long, value_name = "URL", default_value = crate::address::page())]
    pub page: String,
}

#[derive(Debug, Args)]
pub struct MutantsArgs {
    /// Only these injected bugs [default: all]
    #[arg(value_name = "NAME", value_parser = known_bug)]
    pub names: Vec<KnownBug>,
    /// Seeds to try with each kind of faults
    #[arg(long, value_name = "N", default_value_t = crate::mutants::SEEDS)]
    pub seeds: u64,
    /// Runs at the same time [default: one for each processor]
    #[arg(long, value_name = "J")]
    pub jobs: Option<NonZeroUsize>,
    /// Print only one JSON object at the end
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub struct LongArgs {
    /// Simulated days
    #[arg(long, value_name = "N", default_value_t = 7, value_parser = clap::value_parser!(u64).range(1..=7))]
    pub days: u64,
    /// Simulated hours, instead of days
    #[arg(long, value_name = "N", conflicts_with = "days", value_parser = clap::value_parser!(u64).range(1..=168))]
    pub hours: Option<u64>,
    /// Servers
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=9))]
    pub servers: u32,
    /// Requests per second from each of the four clients
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=100))]
    pub rate: u64,
    /// The average time between two faults, in milliseconds or with a unit
    #[arg(long, value_name = "MS", default_value_t = 5_000, value_parser = fault_every)]
    pub fault_every: u64,
    /// The seed of all randomness
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Print only one JSON object at the end
    #[arg(long)]
    pub json: bool,
}

fn fault_every(text: &str) -> Result<u64, &'static str> {
    let millis = units::time(&units::with_unit(text, "ms")).map(|time| time.as_micros() / 1_000);
    millis
        .filter(|millis| *millis >= 10)
        .ok_or("write a time of at least 10ms, such as 5s")
}

impl LongArgs {
    pub fn endurance(&self) -> Endurance {
        let hours = self.hours.unwrap_or(self.days * 24);
        Endurance {
            seed: self.seed,
            nodes: self.servers,
            duration: Duration::secs(hours * 3_600),
            rate: self.rate,
            between_faults: Duration::millis(self.fault_every),
            between_requests: Duration::secs(2),
        }
    }
}

#[derive(Debug, Args)]
pub struct SummaryArgs {
    /// A file of `flotilla record save`, or a scenario file; `-` reads standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Also list the commands whose arguments or replies have this text
    #[arg(long, value_name = "TEXT")]
    pub find: Option<String>,
}

#[derive(Debug, Args)]
pub struct CompareArgs {
    /// A scenario file, or a file of `flotilla record save`; `-` reads standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// What B has, such as raft.election_timeout=500ms, nodes=5, reads=lease or link.n1-n2.loss=5%;
    /// repeat for several
    #[arg(long, value_name = "PATH=VALUE", value_parser = setting, required_unless_present = "with")]
    pub set: Vec<SettingChange>,
    /// What A and B both have, such as load=steady or fault=crash-leader; --set overrides it for B
    #[arg(long, value_name = "PATH=VALUE", value_parser = setting)]
    pub both: Vec<SettingChange>,
    /// Another scenario file as B
    #[arg(long, value_name = "FILE")]
    pub with: Option<PathBuf>,
    /// Also print the range of each measure that shows no large difference
    #[arg(long)]
    pub all: bool,
    /// The incident of a recording, by its number in `summary` [default: 1]
    #[arg(long, value_name = "N")]
    pub incident: Option<NonZeroUsize>,
    /// Runs at the same time [default: one for each processor]
    #[arg(long, value_name = "J")]
    pub jobs: Option<NonZeroUsize>,
    /// The page's address, for the link to the comparison
    #[arg(long, value_name = "URL", default_value = crate::address::page())]
    pub page: String,
}

#[derive(Debug, Args)]
pub struct RunArgs {
    /// The scenario file; `-` reads standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Which events to print
    #[arg(long, value_enum, default_value_t = Tell::Story)]
    pub tell: Tell,
}

#[derive(Debug, Args)]
pub struct InspectArgs {
    /// The data directory
    #[arg(value_name = "DIR")]
    pub dir: PathBuf,
    /// Print JSON
    #[arg(long)]
    pub json: bool,
    /// Also list the result of each file's check
    #[arg(long)]
    pub verify: bool,
}

#[derive(Debug, Args)]
pub struct CheckHistoryArgs {
    /// Operations in JSON, or Jepsen's history.edn, history.txt or jepsen.log; `-` reads standard
    /// input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    #[command(flatten)]
    pub reading: Reading,
}

#[derive(Debug, Args)]
pub struct LogsArgs {
    /// A line for each server with the term of each entry, such as `S1: 1 1 2` or `S2: 1 down`, and
    /// maybe the present term, as `term 7`; `-` reads standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Print only JSON: `possible` (null if undecided), `can_win` (the names of running servers)
    /// and `safe_through` (the highest safe index, or 0)
    #[arg(long)]
    pub json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Tell {
    /// Elections, faults and other key events.
    Story,
    /// Also each server's decisions.
    Detail,
    /// Every event.
    All,
}

/// One of several equal parts of a sweep.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shard {
    /// The number of this part, counted from 0.
    pub index: u64,
    pub of: u64,
}

impl Shard {
    /// Whether this part makes run number `place`.
    pub fn has(self, place: u64) -> bool {
        place % self.of == self.index
    }
}

fn mode() -> impl TypedValueParser<Value = RunMode> {
    let described = |mode: &RunMode| PossibleValue::new(mode.name()).help(mode.description());
    PossibleValuesParser::new(RunMode::ALL.iter().map(described))
        .try_map(|name| RunMode::named(&name))
}

fn seeds(text: &str) -> Result<Range<u64>, String> {
    let wrong = || format!("`{text}` is not a range of seeds: write A..B, for example 0..1000");
    let (from, upto) = text.split_once("..").ok_or_else(wrong)?;
    let number = |text: &str| text.parse::<u64>().map_err(|_| wrong());
    let seeds = number(from)?..number(upto)?;
    if seeds.is_empty() {
        return Err(format!(
            "{text} contains no seed: the second number must be larger"
        ));
    }
    if seeds.end > bounds::SEED {
        return Err("seeds must be below 2^53 (9007199254740992)".into());
    }
    Ok(seeds)
}

fn shard(text: &str) -> Result<Shard, String> {
    let wrong = || format!("`{text}` is not a part: write I/N with I from 1 to N, for example 2/8");
    let (number, of) = text.split_once('/').ok_or_else(wrong)?;
    let number: u64 = number.parse().map_err(|_| wrong())?;
    let of: u64 = of.parse().map_err(|_| wrong())?;
    if number == 0 || number > of {
        return Err(wrong());
    }
    let index = number - 1;
    Ok(Shard { index, of })
}

fn setting(text: &str) -> Result<SettingChange, String> {
    let wrong = "write PATH=VALUE, for example raft.election_timeout=500ms";
    let (path, value) = text.rsplit_once('=').ok_or(wrong)?;
    let path = path.trim().into();
    let value = value.into();
    Ok(SettingChange { path, value })
}

fn known_bug(name: &str) -> Result<KnownBug, String> {
    KnownBug::named(name).ok_or_else(|| {
        let all: Vec<&str> = KnownBug::ALL.iter().map(|bug| bug.name()).collect();
        format!(
            "there is no injected bug `{name}`; choose from {}",
            all.join(", ")
        )
    })
}

#[cfg(test)]
mod tests {
    use super::{Cli, Shard, seeds, shard};
    use clap::CommandFactory;

    #[test]
    fn the_command_line_is_consistent_and_described() {
        Cli::command().debug_assert();
        for command in Cli::command().get_subcommands() {
            for argument in command.get_arguments() {
                assert!(
                    argument.get_help().is_some(),
                    "{command} {}",
                    argument.get_id()
                );
            }
        }
    }

    #[test]
    fn seeds_are_a_range() {
        assert_eq!(seeds("3..9"), Ok(3..9));
        for wrong in [
            "",
            "3",
            "9..3",
            "3..3",
            "a..b",
            "-1..3",
            "0..9007199254740993",
        ] {
            assert!(seeds(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn shards_are_counted_from_one_and_cover_everything_once() {
        assert_eq!(shard("2/3"), Ok(Shard { index: 1, of: 3 }));
        for wrong in ["", "0/3", "4/3", "1", "1/0", "x/2"] {
            assert!(shard(wrong).is_err(), "{wrong}");
        }
        for place in 0..20 {
            let holders =
                (1..=3).filter(|n| shard(&format!("{n}/3")).is_ok_and(|shard| shard.has(place)));
            assert_eq!(holders.count(), 1, "{place}");
        }
    }
}
