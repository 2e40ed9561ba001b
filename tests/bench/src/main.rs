//! Compares consensus with the crate `raft` 0.7 (raft-rs) in the same loop, measures what each kind
//! of read costs, and how fast the simulation runs, native and in WebAssembly. Runs are
//! interleaved; medians and ratios are printed. `hit-ratio` measures the eviction policies,
//! `server` the server.
//!
//! The loop: all servers in one thread, messages passed in memory without serialization, disks
//! without delay, payloads of 128 bytes. A fixed number of proposals is in flight until the leader
//! has committed all of them.

mod flotilla;
mod hit_ratio;
#[cfg(feature = "raft-rs")]
mod raft_rs;
mod reads;
mod server;
mod world;

use flotilla_core::raft::EventLevel;
use std::process::ExitCode;
use std::time::Instant;

const PROPOSALS: u64 = 200_000;
const ROUNDS: usize = 5;

struct Contender {
    name: &'static str,
    /// Commits `proposals`, with `window` of them in flight.
    run: fn(servers: u64, window: u64, proposals: u64),
}

const CONTENDERS: &[Contender] = &[
    Contender {
        name: "flotilla",
        // As the server runs it. raft-rs logs nothing either.
        run: |servers, window, count| flotilla::run(EventLevel::Rare, servers, window, count),
    },
    Contender {
        name: "flotilla, all events",
        run: |servers, window, count| flotilla::run(EventLevel::All, servers, window, count),
    },
    #[cfg(feature = "raft-rs")]
    Contender {
        name: "raft-rs, defaults",
        run: raft_rs::run_defaults,
    },
    #[cfg(feature = "raft-rs")]
    Contender {
        name: "raft-rs, best options",
        run: raft_rs::run_best,
    },
];

/// The same allocator as the server's.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    let quick = std::env::args().any(|arg| arg == "--quick");
    let rounds = if quick { 3 } else { ROUNDS };
    match std::env::args().nth(1).unwrap_or_default().as_str() {
        "consensus" => consensus(if quick { PROPOSALS / 10 } else { PROPOSALS }, rounds),
        "reads" => reads::compare(if quick { 2_000 } else { 50_000 }, rounds),
        "simulation" => world::compare(if quick { 10 } else { 60 }, rounds),
        "hit-ratio" => return hit_ratio::run(),
        name @ ("server" | "catch-up" | "commands" | "memory" | "overload" | "scale" | "stalls"
        | "trace" | "types") => {
            let run = match name {
                "server" => server::run,
                "catch-up" => server::catch_up::run,
                "commands" => server::commands::run,
                "memory" => server::memory::run,
                "overload" => server::overload::run,
                "scale" => server::scale::run,
                "stalls" => server::stalls::run,
                "trace" => server::trace::run,
                _ => server::types::run,
            };
            if let Err(error) = run() {
                eprintln!("error: {error:#}");
                return ExitCode::FAILURE;
            }
        }
        unknown => {
            eprintln!("error: there is no benchmark `{unknown}`; `cargo xtask help` lists them");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

fn consensus(proposals: u64, rounds: usize) {
    println!("{proposals} proposals of 128 bytes, median of {rounds} interleaved runs");
    println!(
        "{:>8} {:>7}  {:<22} {:>14}  ratio",
        "servers", "window", "core", "entries/s"
    );
    for servers in [3, 5] {
        for window in [1, 16, 256] {
            compare(servers, window, proposals, rounds);
        }
    }
}

fn compare(servers: u64, window: u64, proposals: u64, rounds: usize) {
    let mut rates = vec![Vec::new(); CONTENDERS.len()];
    for _ in 0..rounds {
        for (contender, rates) in CONTENDERS.iter().zip(&mut rates) {
            let start = Instant::now();
            (contender.run)(servers, window, proposals);
            rates.push(proposals as f64 / start.elapsed().as_secs_f64());
        }
    }
    let medians: Vec<f64> = rates.into_iter().map(median).collect();
    for (contender, rate) in CONTENDERS.iter().zip(&medians) {
        let ratio = medians[0] / rate;
        println!(
            "{servers:>8} {window:>7}  {:<22} {rate:>14.0}  {ratio:.2}",
            contender.name
        );
    }
}

fn median(mut values: Vec<f64>) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}
