//! How often each eviction policy misses, compared with an oracle that knows the future.
//!
//! Read `simulate.rs` for the cache that is measured: it has the policies, model and feedback of a
//! cluster, without the cluster. Without a trace file, it uses synthetic traces.
//!
//! A policy sees only a sample of the reads. This table shows what that costs on the trace
//! `CloudPhysics`. Each column says how many hits are reported, and each cell has the miss ratios
//! for cache sizes of 20% and 50%.
//!
//! | policy | all | 1 of 4 | 1 of 16 | none |
//! |---|---|---|---|---|
//! | LRU | .733, .630 | .739, .633 | .740, .633 | .741, .634 |
//! | S3-FIFO | .659, .508 | .660, .491 | .660, .491 | .661, .491 |
//! | model scores | .625, .496 | .657, .495 | .661, .498 | .685, .516 |

mod belady;
mod simulate;
mod synthetic;
mod table;
pub(crate) mod trace;

use clap::Parser;
use flotilla_core::cache::PolicyKind;
use flotilla_core::types::SettingValue;
use simulate::{Cache, Missed, Service};
use std::path::PathBuf;
use std::process::ExitCode;
use std::str::FromStr;
use table::{Column, Table};
use trace::Trace;

/// Measure how often each eviction policy misses
#[derive(Debug, Parser)]
#[command(name = "cargo xtask bench hit-ratio")]
struct Arguments {
    /// A trace: libCacheSim's oracleGeneral (24 bytes for each request), cache2k's keys if it is
    /// named .trace, or CSV if it is named .csv, with the columns `object`, `object,size` or
    /// `time,object,size` [default: synthetic traces]
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// Cache sizes in percent of all distinct objects' bytes
    #[arg(
        long,
        value_name = "PERCENT,...",
        value_delimiter = ',',
        default_value = "1%,10%"
    )]
    sizes: Vec<Percent>,
    /// Policies: lru, s3-fifo, and learned with a model that scores keys [default: all]
    #[arg(long, value_name = "NAME,...", value_delimiter = ',', value_parser = policy)]
    policies: Vec<PolicyKind>,
}

/// Hundredths of a percent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Percent(u64);

impl FromStr for Percent {
    type Err = String;

    fn from_str(text: &str) -> Result<Percent, String> {
        let number = text.trim().trim_end_matches('%').parse::<f64>();
        match number {
            Ok(percent) if (0.01..=100.0).contains(&percent) => {
                Ok(Percent((percent * 100.0).round() as u64))
            }
            _ => Err("a size is a percentage from 0.01% to 100%, such as 1% or 0.5%".into()),
        }
    }
}

impl Percent {
    fn of(self, footprint: u64) -> u64 {
        (footprint * self.0 / 10_000).max(1)
    }

    fn name(self) -> String {
        format!("{}%", self.0 as f64 / 100.0)
    }
}

fn policy(name: &str) -> Result<PolicyKind, String> {
    <PolicyKind as SettingValue>::read(name)
}

#[derive(Clone, Copy, Debug)]
enum Contender {
    Policy(PolicyKind),
    Learned(Service),
    Belady,
    SizeAware,
}

impl Contender {
    fn name(self) -> String {
        match self {
            Contender::Policy(kind) => kind.name().into(),
            Contender::Learned(Service::After(0)) => "model scores".into(),
            Contender::Learned(Service::After(late)) => format!("scores, {late} requests late"),
            Contender::Learned(Service::Down) => "scores, service down".into(),
            Contender::Belady => "Belady".into(),
            Contender::SizeAware => "Belady by size".into(),
        }
    }

    /// Replays the trace and counts the misses. The policy learns of one in `reported` hits.
    fn run(self, trace: &Trace, capacity: u64, reported: u64) -> Missed {
        match self {
            Contender::Policy(kind) => {
                Cache::new(kind, capacity, Service::Down).run(trace, reported)
            }
            Contender::Learned(service) => {
                Cache::new(PolicyKind::Learned, capacity, service).run(trace, reported)
            }
            Contender::Belady => belady::belady(trace, capacity),
            Contender::SizeAware => belady::size_aware(trace, capacity),
        }
    }
}

/// In the second table, the policy learns of one in this many hits; 0 means none.
const REPORTED: [u64; 4] = [1, 4, 16, 0];

pub(super) fn run() -> ExitCode {
    let arguments = Arguments::parse_from(std::env::args().skip(1));
    let traces = match &arguments.trace {
        Some(path) => Trace::read(path).map(|trace| vec![trace]),
        None => Ok(synthetic::all()),
    };
    match traces {
        Ok(traces) => {
            for trace in traces {
                measure(&trace, &arguments);
            }
            ExitCode::SUCCESS
        }
        Err(error) => {
            eprintln!("error: {error}");
            ExitCode::from(2)
        }
    }
}

fn measure(trace: &Trace, arguments: &Arguments) {
    let footprint = trace.footprint();
    println!(
        "\n{}: {} requests, {:.1} MB of distinct objects",
        trace.name,
        trace.requests.len(),
        footprint as f64 / 1e6
    );
    let mut policies = arguments.policies.clone();
    if policies.is_empty() {
        policies = PolicyKind::ALL.into();
    }
    let mut contenders = Vec::new();
    for kind in &policies {
        match kind {
            PolicyKind::Learned => {
                contenders.extend([0, 50].map(|late| Contender::Learned(Service::After(late))))
            }
            kind => contenders.push(Contender::Policy(*kind)),
        }
    }
    if policies.contains(&PolicyKind::Learned) {
        contenders.push(Contender::Learned(Service::Down));
    }
    let oracles = [Contender::Belady, Contender::SizeAware];
    let all: Vec<Contender> = contenders.iter().copied().chain(oracles).collect();
    let sizes = arguments.sizes.iter().map(|size| Column {
        name: size.name(),
        capacity: size.of(footprint),
        reported: 1,
    });
    println!("miss ratio of requests | of bytes, by cache size");
    print!("{}", Table::of(trace, &all, &sizes.collect::<Vec<_>>()));

    let size = arguments.sizes[arguments.sizes.len() - 1];
    let reported = REPORTED.map(|reported| Column {
        name: match reported {
            0 => "none".into(),
            1 => "all".into(),
            reported => format!("1 of {reported}"),
        },
        capacity: size.of(footprint),
        reported,
    });
    println!(
        "the same at {}, by how many hits the policy learns of",
        size.name()
    );
    let down = |contender: &Contender| matches!(contender, Contender::Learned(Service::Down));
    contenders.retain(|contender| !down(contender));
    print!("{}", Table::of(trace, &contenders, &reported));
}
