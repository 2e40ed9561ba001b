//! How long writes take while snapshots are written, and while values are large. Beside the three
//! servers, one Valkey rewrites its append-only file again and again.

use super::pairs::{quartiles, wait_until_idle};
use super::process::Child;
use super::scale::writes_during;
use super::{Measurement, VALKEY, VALUE_BYTES, redis, version, work};
use anyhow::{Context, Result};
use clap::Parser;
use flotilla_soak::client::Client;
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, thread};

const RUN: Duration = Duration::from_secs(5);

#[derive(Parser)]
struct Options {
    /// Also measure another build of the server, with its defaults
    #[arg(long)]
    against: Option<PathBuf>,
    /// Also measure this build with a setting, such as snapshot.log_bytes=200mb (repeatable)
    #[arg(long)]
    with: Vec<String>,
    /// How often each server is measured
    #[arg(long, default_value_t = 5, value_parser = clap::value_parser!(u16).range(1..=100))]
    rounds: u16,
}

struct Load {
    name: &'static str,
    keys: u32,
    value_bytes: usize,
    settings: &'static [&'static str],
}

const LOADS: [Load; 2] = [
    Load {
        name: "SET of 100 bytes, during snapshots of a million keys",
        keys: 1_000_000,
        value_bytes: VALUE_BYTES,
        // Each snapshot begins as soon as the previous one is done.
        settings: &["snapshot.entries=1"],
    },
    Load {
        name: "SET of 500 kB",
        keys: 200,
        value_bytes: 500_000,
        settings: &[],
    },
];

enum Servers {
    Flotilla(Cluster),
    Valkey(Child, u16, PathBuf),
}

struct Run {
    writes: Measurement,
    /// The mean time from one finished snapshot to the next, if there were two.
    snapshot_seconds: Option<f64>,
}

pub fn run() -> Result<()> {
    let options = Options::parse_from(std::env::args().skip(1));
    println!("{}\n{}\n", super::conditions()?, version(VALKEY)?);
    println!("| load | servers | writes/s | median ms | p99 ms | seconds between snapshots |");
    println!("|---|---|--:|--:|--:|--:|");

    for load in &LOADS {
        let dir = super::temp_dir()?;
        let sides = start(&options, load, dir.path())?;
        let mut runs = Vec::from_iter(sides.iter().map(|_| Vec::new()));
        for _ in 0..options.rounds {
            for ((_, servers), runs) in sides.iter().zip(&mut runs) {
                runs.push(servers.measure(load)?);
            }
        }

        for ((name, _), runs) in sides.iter().zip(&runs) {
            println!("| {} | {name} | {} |", load.name, medians(runs));
        }
    }
    Ok(())
}

/// Starts and fills all servers that are compared, and returns them with their names.
fn start(options: &Options, load: &Load, dir: &Path) -> Result<Vec<(String, Servers)>> {
    let own = built_server()?;
    let mut builds = vec![("Flotilla".to_owned(), &own, None)];
    for setting in &options.with {
        builds.push((format!("with {setting}"), &own, Some(setting.as_str())));
    }
    if let Some(program) = &options.against {
        builds.push((program.display().to_string(), program, None));
    }

    let mut sides = Vec::new();
    for (name, program, setting) in builds {
        let dir = dir.join(sides.len().to_string());
        fs::create_dir(&dir)?;
        let settings = Vec::from_iter(load.settings.iter().copied().chain(setting));
        let mut cluster = Cluster::new(program, &dir, 3, &settings)?;
        cluster.start_all()?;
        cluster.wait_until_whole()?;
        sides.push((name, Servers::Flotilla(cluster)));
    }
    let (valkey, port) = redis::start_as(VALKEY, dir, &[])?;
    let folder = dir.join("appendonlydir");
    sides.push(("one Valkey".into(), Servers::Valkey(valkey, port, folder)));

    // The few keys with large values fill in the first second of a run.
    if load.value_bytes == VALUE_BYTES {
        for (_, servers) in &sides {
            let (port, _) = servers.target()?;
            work::fill(&mut Client::connect(port, PATIENCE)?, load.keys)?;
            servers.wait_until_idle()?;
        }
    }
    Ok(sides)
}

impl Servers {
    /// Returns the port that takes writes, and the directory of that server's snapshots.
    fn target(&self) -> Result<(u16, PathBuf)> {
        match self {
            Servers::Flotilla(cluster) => {
                let leader = cluster.wait_for_leader()?;
                Ok((cluster.port(leader), cluster.folder(leader)))
            }
            Servers::Valkey(_, port, folder) => Ok((*port, folder.clone())),
        }
    }

    fn wait_until_idle(&self) -> Result<()> {
        match self {
            Servers::Flotilla(cluster) => wait_until_idle(&cluster.processes()),
            Servers::Valkey(server, port, _) => {
                let mut client = Client::connect(*port, PATIENCE)?;
                while client.info("aof_rewrite_in_progress")? != "0" {
                    thread::sleep(Duration::from_millis(20));
                }
                wait_until_idle(&[server.id()])
            }
        }
    }

    fn measure(&self, load: &Load) -> Result<Run> {
        let (port, folder) = self.target()?;
        let mut client = Client::connect(port, PATIENCE)?;
        let mut snapshots = finished_snapshots(&folder)?;
        let mut finished_at = Vec::new();

        let begin = Instant::now();
        let latencies = writes_during(port, load.keys, load.value_bytes, || {
            while begin.elapsed() < RUN {
                // Valkey refuses this while a rewrite is in progress.
                if matches!(self, Servers::Valkey(..)) {
                    client.ask(&["BGREWRITEAOF"])?;
                }
                let found = finished_snapshots(&folder)?;
                if found.iter().any(|name| !snapshots.contains(name)) {
                    finished_at.push(begin.elapsed().as_secs_f64());
                }
                snapshots = found;
                thread::sleep(Duration::from_millis(20));
            }
            Ok(())
        })?;
        let writes = Measurement::of(latencies, 0, begin.elapsed())?;
        self.wait_until_idle()?;

        let snapshot_seconds = match finished_at[..] {
            [first, .., last] => Some((last - first) / (finished_at.len() - 1) as f64),
            _ => None,
        };
        Ok(Run {
            writes,
            snapshot_seconds,
        })
    }
}

/// Lists Flotilla's snapshots in a directory, or the base files of Valkey's append-only file.
fn finished_snapshots(folder: &Path) -> Result<Vec<String>> {
    let mut names = Vec::new();
    for file in fs::read_dir(folder).with_context(|| folder.display().to_string())? {
        let name = file?.file_name().to_string_lossy().into_owned();
        if name.ends_with(".snap") || name.ends_with(".base.rdb") {
            names.push(name);
        }
    }
    Ok(names)
}

fn medians(runs: &[Run]) -> String {
    let median = |of: fn(&Run) -> Option<f64>, digits: usize| {
        let values = Vec::from_iter(runs.iter().filter_map(of));
        if values.is_empty() {
            return "-".to_owned();
        }
        format!("{:.digits$}", quartiles(values)[1])
    };
    [
        median(|run| Some(run.writes.per_second), 0),
        median(|run| Some(run.writes.median_ms), 1),
        median(|run| Some(run.writes.p99_ms), 0),
        median(|run| run.snapshot_seconds, 2),
    ]
    .join(" | ")
}
