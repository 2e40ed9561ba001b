//! `cargo xtask soak`: one fault after another, for as long as wanted.

use anyhow::{Result, bail, ensure};
use clap::Parser;
use flotilla_soak::bulk::Bulk;
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, built_server};
use flotilla_soak::faults::{Fault, max_silence, round};
use flotilla_soak::jobs::{self, Failure, Plan};
use flotilla_soak::lasting;
use flotilla_soak::lock::Lockers;
use flotilla_soak::sentinel::Sentinel;
use flotilla_soak::usage::Usage;
use flotilla_types::{Duration as Micros, Rng};
use std::time::{Duration, Instant};

/// Kill, pause and wipe real servers under load, and check every answer
#[derive(Parser)]
#[command(name = "cargo xtask soak", bin_name = "cargo xtask soak")]
struct Cli {
    /// How long to go on
    #[arg(long, value_name = "N", default_value_t = 5)]
    minutes: u64,
    #[arg(long, value_name = "N", default_value_t = 3)]
    servers: u16,
    /// A setting of the servers, like raft.heartbeat_interval=20ms. Repeat it for more
    #[arg(long, value_name = "NAME=VALUE")]
    set: Vec<String>,
    /// Draws the order of the faults, or with --lasting their distance and load
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Only load, and fail at an election
    #[arg(long)]
    no_faults: bool,
    /// Only the job queue, which otherwise comes first: 10,000 jobs, while 10 leaders are killed
    #[arg(long, conflicts_with = "no_faults")]
    jobs: bool,
    /// Pause its leaders instead
    #[arg(long, requires = "jobs")]
    pause: bool,
    /// Run it on three Redis servers with three Sentinels. --set then names settings of Redis
    #[arg(long, requires = "jobs", conflicts_with = "servers")]
    sentinel: bool,
    /// Faults that last, such as a disk that hangs, with distance and overload. Each has its turn,
    /// however few the minutes. Needs Linux
    #[arg(long, conflicts_with_all = ["no_faults", "jobs", "servers"])]
    lasting: bool,
    /// Only the rounds whose names contain this, like "throttled, leader" or "at 20 ms, overload".
    /// Repeat it for more
    #[arg(long, value_name = "TEXT", requires = "lasting")]
    only: Vec<String>,
}

/// The servers' `maxmemory`, in bytes.
const MAXMEMORY: u64 = 100 << 20;

/// How often the usage is printed.
const PERIOD: Duration = Duration::from_secs(300);

fn main() -> Result<()> {
    let cli = Cli::parse();
    if cli.lasting {
        return lasting::run(&lasting::Plan {
            time: Duration::from_secs(cli.minutes * 60),
            seed: cli.seed,
            only: &cli.only,
            set: &cli.set,
        });
    }
    if !cli.no_faults {
        run_jobs(&cli)?;
    }
    if cli.jobs {
        return Ok(());
    }

    let maxmemory = format!("maxmemory={MAXMEMORY}");
    let mut set = vec![&*maxmemory, "cache.policy=volatile-ttl"];
    set.extend(cli.set.iter().map(String::as_str));
    let dir = tempfile::tempdir()?;
    let mut cluster = Cluster::new(&built_server()?, dir.path(), cli.servers, &set)?;
    cluster.start_all()?;

    let mut rng = Rng::new(cli.seed);
    let begin = Instant::now();
    let mut rounds = 0;
    let mut answers = 0;
    let mut late_rounds = Vec::new();
    let mut silence = Micros::ZERO;
    let max_silence = max_silence(cli.servers);
    cluster.wait_until_whole()?;
    let bulk = Bulk::start(cluster.ports());
    let term = cluster.info(1, "raft_term");
    let lockers = Lockers::start(cluster.ports());
    let mut usage = Usage::default();
    let mut periods = Vec::new();
    while begin.elapsed() < Duration::from_secs(cli.minutes * 60) {
        let fault = Fault::ALL[rng.below(Fault::ALL.len() as u64) as usize];
        let fault = if cli.no_faults { Fault::None } else { fault };
        rounds += 1;
        let round = round(&mut cluster, fault, &format!("r{rounds}"))?;
        if rounds % 20 == 0 {
            delete_checked_keys(&cluster)?;
        }
        if cfg!(target_os = "linux") {
            usage = usage.max(Usage::of_all(&mut cluster)?);
        }
        if begin.elapsed() > PERIOD * (periods.len() as u32 + 1) {
            periods.push(std::mem::take(&mut usage));
        }
        println!("{round}");
        answers += round.verdict.answers;
        if fault.is_kill() {
            silence = silence.max(round.silence);
            if round.silence > max_silence {
                late_rounds.push(rounds);
            }
        }
    }
    if usage.files > 0 {
        periods.push(usage);
    }

    println!("\n{} MB of values filled the cache.", bulk.finish() >> 20);
    println!(
        "A lock guarded {} increments, and none was lost.",
        lockers.finish(&mut cluster.client(1)?)?
    );
    report(&periods)?;
    println!(
        "\n{rounds} rounds, {answers} answers, none contradicts another. Longest time without answers \
         after a kill: {} ms",
        silence.as_micros() / 1_000
    );

    let last_term = cluster.info(1, "raft_term");
    ensure!(
        !cli.no_faults || last_term == term,
        "nothing failed, and the term went from {term:?} to {last_term:?}"
    );
    ensure!(
        late_rounds.is_empty(),
        "after the kills in rounds {late_rounds:?}, no client got an answer for more than {max_silence}"
    );
    Ok(())
}

fn run_jobs(cli: &Cli) -> Result<()> {
    let plan = Plan {
        jobs: 10_000,
        failures: 10,
        failure: if cli.pause {
            Failure::Pause
        } else {
            Failure::Kill
        },
    };

    let dir = tempfile::tempdir()?;
    let mut set = Vec::from_iter(cli.set.iter().map(String::as_str));
    let outcome = if cli.sentinel {
        jobs::run(&mut Sentinel::start(dir.path(), &set)?, plan)?
    } else {
        set.insert(0, "cache.policy=noeviction");
        let mut cluster = Cluster::new(&built_server()?, dir.path(), cli.servers, &set)?;
        cluster.start_all()?;
        jobs::run(&mut cluster, plan)?
    };

    println!("{outcome}\n");
    ensure!(outcome.lost == 0, "acknowledged jobs were lost");
    Ok(())
}

/// Prints the usage, and fails beyond the bounds that `docs/operate/memory.md` states. These
/// clients need almost none of their own memory.
fn report(periods: &[Usage]) -> Result<()> {
    println!(
        "The most of any server in each {} minutes:",
        PERIOD.as_secs() / 60
    );
    for usage in periods {
        let [memory, folder, snapshot] =
            [usage.peak_memory, usage.folder, usage.largest_snapshot].map(|bytes| bytes >> 20);
        println!(
            "{memory:>6} MB memory, {folder:>6} MB folder, {snapshot:>6} MB snapshot, {:>4} open files",
            usage.files
        );
    }

    let peak = periods.iter().copied().fold(Usage::default(), Usage::max);
    ensure!(
        peak.peak_memory < 2 * MAXMEMORY + 200_000_000,
        "a server used too much memory"
    );
    ensure!(
        peak.folder < 5 * peak.largest_snapshot + 600_000_000,
        "a folder grew too large"
    );
    Ok(())
}

/// Deletes the keys of earlier rounds. They have no expiry, so they would fill the cache.
fn delete_checked_keys(cluster: &Cluster) -> Result<()> {
    let mut client = cluster.client(1)?;
    let mut cursor = "0".to_owned();
    let text = |reply: &Reply| match reply {
        Reply::Bulk(bytes) => String::from_utf8_lossy(bytes).into_owned(),
        _ => String::new(),
    };
    loop {
        let page = client.ask(&["SCAN", &cursor, "MATCH", "r*", "COUNT", "1000"])?;
        let Reply::Array(parts) = &page else {
            bail!("SCAN got {page:?}")
        };
        let [next, Reply::Array(keys)] = &parts[..] else {
            bail!("SCAN got {page:?}")
        };
        let keys: Vec<String> = keys.iter().map(text).collect();
        if !keys.is_empty() {
            client.ask(
                &["DEL"]
                    .into_iter()
                    .chain(keys.iter().map(String::as_str))
                    .collect::<Vec<_>>(),
            )?;
        }
        cursor = text(next);
        if cursor == "0" {
            return Ok(());
        }
    }
}
