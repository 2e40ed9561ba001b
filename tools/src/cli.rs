//! The command line.

use crate::history::Reading;
use crate::test_raft::TestRaftArgs;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Parser, Subcommand, ValueEnum};
use clap_complete::Shell;
use flotilla_core::check::failure_search::check_names;
use flotilla_core::sim::{Endurance, RunMode, bounds};
use flotilla_core::types::{Duration, InjectedBug, Level, units};
use flotilla_core::view::SettingChange;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::PathBuf;

/// Simulate Flotilla clusters, grade exercises, check a history, or test your own Raft
#[derive(Debug, Parser)]
#[command(
    version,
    max_term_width = 100,
    after_help = "Use `flotilla` to serve the playground, and to run and operate real servers."
)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,
}

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run randomized simulations until an invariant is violated, then shrink the failing run
    ///
    /// Exit status: 0 if all runs passed, 1 if a run failed or required coverage is missing, 2 on a
    /// usage error.
    #[command(after_help = examples(&[
        "sweep --seeds 0..100",
        "sweep --seeds 0..1000 --mode flaky-network --shard 2/8",
    ]))]
    Sweep(SweepArgs),
    /// Verify that the invariants catch each injected bug (mutation testing)
    ///
    /// Exit status: 0 if all bugs were caught, 1 if any was missed, 2 on a usage error.
    #[command(after_help = examples(&["mutants votes-twice"]))]
    Mutants(MutantsArgs),
    /// Soak-test one cluster for days of simulated time, in constant memory
    ///
    /// Exit status: 0 if all invariants held and the cluster became idle, 1 on a failure, 2 on a
    /// usage error.
    #[command(after_help = examples(&["long --hours 1 --servers 3 --fault-every 10s"]))]
    Long(LongArgs),
    /// Simulate a scenario file and print its events
    ///
    /// Exit status: 0 if all expectations are met and no invariant is violated unexpectedly, 1 on a
    /// failure, 2 if the file can't be read.
    #[command(after_help = examples(&["run leader-crash.toml --tell detail"]))]
    Run(RunArgs),
    /// List the incidents in a recording or a scenario, most severe first
    ///
    /// Exit status: 0 on success, 2 if the file can't be read.
    #[command(after_help = examples(&["summary leader-crash.toml"]))]
    Summary(SummaryArgs),
    /// Compare two variants (A and B) of a scenario or a recorded incident, over 20 seeds each
    ///
    /// Exit status: 0 on success, 2 if the file can't be read or a setting is invalid.
    #[command(after_help = examples(&[
        "compare leader-crash.toml --both load=steady --set nodes=5",
    ]))]
    Compare(CompareArgs),
    /// Show the contents of a server's data directory, without modifying it
    ///
    /// Exit status: 0 if the data is intact, 1 if it is corrupt or can't be trusted, 2 if the path
    /// can't be read or is not a data directory.
    #[command(after_help = examples(&["inspect /var/lib/flotilla --verify"]))]
    Inspect(InspectArgs),
    /// Check whether a history from any key-value store is linearizable
    ///
    /// Exit status: 0 if it is linearizable, 1 if it is not, 2 if the file is unreadable or
    /// ambiguous, or the search limit is reached.
    #[command(after_help = examples(&[
        "check-history operations.jsonl",
        "check-history history.edn --initial 0",
    ]))]
    CheckHistory(CheckHistoryArgs),
    /// Analyze Raft logs: whether they can occur, who can win an election, and which entries are
    /// safe
    ///
    /// Exit status: 0 on success, even if the logs are impossible, 2 if the file is unreadable or
    /// ambiguous.
    #[command(after_help = examples(&["logs logs.txt --json"]))]
    Logs(LogsArgs),
    /// Grade students' submissions by replaying them against your copy of an exercise
    ///
    /// If another release saved a submission, and its run fails in this one, it is marked "check by
    /// hand", unless it failed for the student too.
    ///
    /// Exit status: 0 if every submission was graded, whether right or wrong, 1 if some could not
    /// be graded, 2 if the exercise or the directory can't be read.
    #[command(after_help = examples(&["grade homework.toml answers --csv grades.csv"]))]
    Grade(GradeArgs),
    /// Test your own Raft, in any language, under injected faults, and shrink its first failure
    ///
    /// Exit status: 0 if no failure was found, 1 on a failure, 2 if the program or the file can't
    /// be used.
    #[command(after_help = examples(&[
        "test-raft --new python",
        "test-raft --runs 100 -- python3 raft.py",
        "test-raft --trace test.log",
    ]) + &protocol_hint())]
    TestRaft(TestRaftArgs),
    /// Print a shell completion script
    #[command(after_help = examples(&["completions bash"]))]
    Completions {
        /// The shell that will load the script
        shell: Shell,
    },
    /// Write a man page for each command
    #[command(after_help = examples(&["man ~/.local/share/man/man1"]))]
    Man {
        /// The output directory
        dir: PathBuf,
    },
}

/// Formats the examples that end a subcommand's help. Each is given without the program's name.
fn examples(commands: &[&str]) -> String {
    let mut text = String::from("Examples:");
    for command in commands {
        text += &format!("\n  flotilla-tools {command}");
    }
    text
}

fn protocol_hint() -> String {
    format!(
        "\n\nThe protocol is described in {}.",
        crate::address::protocol()
    )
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
    /// Your own copy of the exercise, with the correct answers
    pub exercise: PathBuf,
    /// The directory of the students' .toml files, searched recursively
    pub folder: PathBuf,
    /// Also write the grades to this CSV file
    #[arg(long, value_name = "FILE")]
    pub csv: Option<PathBuf>,
    /// Overwrite the CSV file even if it has other grades
    #[arg(long, requires = "csv")]
    pub replace: bool,
    /// The step limit per run. A submission that exceeds it fails the goals
    #[arg(long, value_name = "N", default_value_t = 200_000)]
    pub max_steps: u64,
    /// The number of randomized runs that a student's rule must pass
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..))]
    pub rule_runs: u64,
}

#[derive(Debug, Args)]
pub struct SweepArgs {
    /// The range of seeds, from A to B-1
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    pub seeds: Range<u64>,
    /// Use only this fault mode (repeatable)
    #[arg(long, value_name = "MODE", value_parser = mode())]
    pub mode: Vec<RunMode>,
    /// The highest feature level for the runs of --seeds. By default, two seeds in three use the
    /// newest level, and the rest the previous one, which is also the minimum
    #[arg(long, value_parser = crate::pool::read_level)]
    pub level: Option<Level>,
    /// Add the runs listed in this file, one `MODE SEED [LEVEL]` or `SCENARIO.toml` per line
    /// (repeatable)
    #[arg(long, value_name = "FILE")]
    pub also: Vec<PathBuf>,
    /// Fail unless every situation in the coverage report occurred at least once, and every check
    /// compared something in each mode where it applies
    #[arg(long)]
    pub require_coverage: bool,
    /// Run only shard I of N, counting from 1
    #[arg(long, value_name = "I/N", value_parser = shard, default_value = "1/1")]
    pub shard: Shard,
    /// The number of parallel runs [default: one per CPU]
    #[arg(long, value_name = "J")]
    pub jobs: Option<NonZeroUsize>,
    /// Print the result as a single JSON object
    #[arg(long)]
    pub json: bool,
    /// Inject this bug into every server (repeatable)
    #[arg(long, value_name = "NAME")]
    pub mutant: Vec<String>,
    /// The output directory for the shrunk scenario
    #[arg(long, value_name = "DIR", default_value = "failures")]
    pub out: PathBuf,
    /// The playground's URL, used in the link to the failure
    #[arg(long, value_name = "URL", default_value = crate::address::page())]
    pub page: String,
}

#[derive(Debug, Args)]
pub struct MutantsArgs {
    /// The injected bugs to test [default: all]
    #[arg(value_name = "NAME", value_parser = injected_bug)]
    pub names: Vec<InjectedBug>,
    /// The number of seeds to try in each fault mode
    #[arg(long, value_name = "N", default_value_t = crate::mutants::SEEDS)]
    pub seeds: u64,
    /// Use only this fault mode (repeatable)
    #[arg(long, value_name = "MODE", value_parser = mode(), hide_possible_values = true)]
    pub mode: Vec<RunMode>,
    /// Count only the failures of this check, such as Linearizable. Runs go on past all others
    #[arg(long, value_name = "NAME", value_parser = check)]
    pub check: Option<&'static str>,
    /// First try each bug's stored run in this directory, such as tests/seeds
    #[arg(long, value_name = "DIR")]
    pub stored: Option<PathBuf>,
    /// The number of parallel runs [default: one per CPU]
    #[arg(long, value_name = "J")]
    pub jobs: Option<NonZeroUsize>,
    /// Print the result as a single JSON object
    #[arg(long)]
    pub json: bool,
}

#[derive(Debug, Args)]
pub struct LongArgs {
    /// The duration in simulated days
    #[arg(long, value_name = "N", default_value_t = 7, value_parser = clap::value_parser!(u64).range(1..=7))]
    pub days: u64,
    /// The duration in simulated hours, instead of --days
    #[arg(long, value_name = "N", conflicts_with = "days", value_parser = clap::value_parser!(u64).range(1..=168))]
    pub hours: Option<u64>,
    /// The number of servers
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u32).range(1..=9))]
    pub servers: u32,
    /// Requests per second from each of the four clients
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=100))]
    pub rate: u64,
    /// The mean time between faults, in milliseconds or with a unit
    #[arg(long, value_name = "MS", default_value_t = 5_000, value_parser = fault_every)]
    pub fault_every: u64,
    /// The random seed
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub seed: u64,
    /// Print the result as a single JSON object
    #[arg(long)]
    pub json: bool,
}

fn fault_every(text: &str) -> Result<u64, &'static str> {
    let millis = units::time(&units::with_unit(text, "ms")).map(|time| time.as_micros() / 1_000);
    millis
        .filter(|millis| *millis >= 10)
        .ok_or("expected a duration of at least 10ms, such as 5s")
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
    /// A recording from `flotilla record save`, or a scenario file; `-` reads standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Also list the commands whose arguments or replies contain this string
    #[arg(long, value_name = "TEXT")]
    pub find: Option<String>,
}

#[derive(Debug, Args)]
pub struct CompareArgs {
    /// A scenario file, or a recording from `flotilla record save`; `-` reads standard input
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    /// Change a setting in variant B, such as raft.election_timeout=500ms, nodes=5, reads=lease or
    /// link.n1-n2.loss=5% (repeatable)
    #[arg(long, value_name = "PATH=VALUE", value_parser = setting, required_unless_present = "with")]
    pub set: Vec<SettingChange>,
    /// Change a setting in both variants, such as load=steady or fault=crash-leader; --set
    /// overrides it for B
    #[arg(long, value_name = "PATH=VALUE", value_parser = setting)]
    pub both: Vec<SettingChange>,
    /// Use this scenario file as variant B
    #[arg(long, value_name = "FILE")]
    pub with: Option<PathBuf>,
    /// Also print the ranges of metrics that show no large difference
    #[arg(long)]
    pub all: bool,
    /// The recorded incident to compare, as numbered by `summary` [default: 1]
    #[arg(long, value_name = "N")]
    pub incident: Option<NonZeroUsize>,
    /// The number of parallel runs [default: one per CPU]
    #[arg(long, value_name = "J")]
    pub jobs: Option<NonZeroUsize>,
    /// The playground's URL, used in the link to the comparison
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
    /// Also list the verification result for each file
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
    /// One line per server with the term of each entry, such as `S1: 1 1 2` or `S2: 1 down`, and
    /// optionally the current term, as `term 7`; `-` reads standard input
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
    /// Whether this part makes run number `run_index`.
    pub fn has(self, run_index: u64) -> bool {
        run_index % self.of == self.index
    }
}

fn check(name: &str) -> Result<&'static str, String> {
    let found = check_names().find(|known| *known == name);
    found.ok_or_else(|| {
        let all = Vec::from_iter(check_names()).join(", ");
        format!("there is no such check, choose one of {all}")
    })
}

fn mode() -> impl TypedValueParser<Value = RunMode> {
    let described = |mode: &RunMode| PossibleValue::new(mode.name()).help(mode.description());
    PossibleValuesParser::new(RunMode::ALL.iter().map(described))
        .try_map(|name| RunMode::named(&name))
}

fn seeds(text: &str) -> Result<Range<u64>, String> {
    let wrong = || format!("`{text}` is not a range of seeds: expected A..B, for example 0..1000");
    let (from, upto) = text.split_once("..").ok_or_else(wrong)?;
    let number = |text: &str| text.parse::<u64>().map_err(|_| wrong());
    let seeds = number(from)?..number(upto)?;
    if seeds.is_empty() {
        return Err(format!(
            "{text} is an empty range: the second number must be larger"
        ));
    }
    if seeds.end > bounds::SEED {
        return Err("seeds must be below 2^53 (9007199254740992)".into());
    }
    Ok(seeds)
}

fn shard(text: &str) -> Result<Shard, String> {
    let wrong =
        || format!("`{text}` is not a shard: expected I/N with I from 1 to N, for example 2/8");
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
    let wrong = "expected PATH=VALUE, for example raft.election_timeout=500ms";
    let (path, value) = text.rsplit_once('=').ok_or(wrong)?;
    let path = path.trim().into();
    let value = value.into();
    Ok(SettingChange { path, value })
}

fn injected_bug(name: &str) -> Result<InjectedBug, String> {
    InjectedBug::named(name).ok_or_else(|| {
        let names: Vec<&str> = InjectedBug::ALL.iter().map(|bug| bug.name()).collect();
        format!(
            "unknown injected bug `{name}`; choose from {}",
            names.join(", ")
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
    fn every_subcommand_has_examples_that_parse() {
        for command in Cli::command().get_subcommands() {
            let help = command
                .get_after_help()
                .map(ToString::to_string)
                .unwrap_or_default();
            let examples = Vec::from_iter(
                help.lines()
                    .filter(|line| line.starts_with("  flotilla-tools ")),
            );
            assert!(!examples.is_empty(), "{command} has no example");

            for example in examples {
                let matches = Cli::command()
                    .try_get_matches_from(example.split_whitespace())
                    .expect(example);
                assert_eq!(matches.subcommand_name(), Some(command.get_name()));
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
