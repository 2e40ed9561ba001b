//! What must hold while a fault lasts.
//!
//! - Each server of a healthy majority takes small writes and writes of 10 kB within 10 seconds,
//!   and is ready at the end of the fault.
//! - A server at which no write has succeeded for 10 seconds is not ready. It also has a critical
//!   alert, unless its link is only slow.
//! - If one voter can't store, or two can't reach each other, a server has the alert
//!   `quorum-at-risk`.
//! - After the fault, all servers take writes, are ready, and have no critical alert.
//! - Memory stays within the plan, and the answers are linearizable.

use super::case::{Case, Fault, Role};
use super::servers::{MAXMEMORY, MAXMEMORY_CLIENTS};
use super::watch::{Health, Observations, SIZES, Sample};
use super::{Outcome, seconds};
use anyhow::{Result, ensure};
use std::ops::Range;
use std::time::{Duration, Instant};

/// Within this time, a server serves or says that it does not.
pub const BOUND: Duration = Duration::from_secs(10);

/// Checks service, readiness and alerts during a fault. `seen` ends with the fault.
pub fn judge(
    case: Case,
    broken: &[usize],
    seen: &[Observations],
    during: &Range<Instant>,
) -> Outcome {
    let mut outage = None;
    let mut failures = Vec::new();
    for (node, seen) in (1..).zip(seen) {
        if is_healthy(case, broken, node) {
            for (bytes, successes) in SIZES.iter().zip(&seen.successes) {
                let gap = Some(longest_gap(successes, during));
                outage = outage.max(gap);
                if gap > Some(BOUND) {
                    let gap = seconds(gap);
                    failures.push(format!(
                        "service: no write of {bytes} bytes succeeded at n{node} for {gap}"
                    ));
                }
            }
            if !seen.health().is_some_and(|health| health.is_ready) {
                failures.push(format!("readiness: n{node} is healthy, and not ready"));
            }
        }
        if health_without_service(seen).any(|health| health.is_ready) {
            failures.push(format!("readiness: n{node} is ready, and serves no write"));
        }
        // Bytes that move are progress, even if writes time out behind them.
        if case.fault != Fault::SlowLink
            && health_without_service(seen).any(|health| health.critical.is_empty())
        {
            failures.push(format!(
                "alerts: n{node} serves no write, and has no critical alert"
            ));
        }
    }

    let mut warnings = seen
        .iter()
        .flat_map(Observations::health)
        .flat_map(|health| &health.warnings);
    if puts_quorum_at_risk(case) && !warnings.any(|name| name == "quorum-at-risk") {
        failures.push("alerts: no server has quorum-at-risk".into());
    }
    Outcome { outage, failures }
}

/// Checks the peak memory against the plan of `docs/operate/memory.md`, for a server that may
/// install a snapshot.
pub fn memory(peak: u64) -> Result<()> {
    let plan = 2 * MAXMEMORY + 200_000_000 + MAXMEMORY_CLIENTS;
    let used = peak >> 20;
    let planned = plan >> 20;
    ensure!(
        peak <= plan,
        "memory: {used} MB, where {planned} are planned"
    );
    Ok(())
}

/// Whether it belongs to a majority that works.
fn is_healthy(case: Case, broken: &[usize], node: usize) -> bool {
    match case.role {
        Role::Leader | Role::Follower => !broken.contains(&node),
        // Followers that are apart each have a majority with the leader.
        Role::BothFollowers => case.fault == Fault::Apart,
    }
}

/// Whether the cluster serves, and one more failure would surely stop it.
fn puts_quorum_at_risk(case: Case) -> bool {
    match case.fault {
        Fault::DiskHangs => case.role != Role::BothFollowers,
        Fault::LoopBlocked
        | Fault::CannotConnect
        | Fault::CutOff
        | Fault::Paused
        | Fault::Apart => true,
        Fault::Throttled | Fault::WrongMtu | Fault::SnapshotHangs | Fault::SlowLink => false,
    }
}

fn longest_gap(successes: &[Instant], during: &Range<Instant>) -> Duration {
    let within = successes.iter().copied().filter(|at| during.contains(at));
    let times = Vec::from_iter([during.start].into_iter().chain(within).chain([during.end]));
    let gaps = times.windows(2).map(|pair| pair[1] - pair[0]);
    gaps.max().unwrap_or_default()
}

/// What a server said whenever no write had succeeded there for [`BOUND`].
fn health_without_service(seen: &Observations) -> impl Iterator<Item = &Health> {
    let is_during_outage = |sample: &&Sample| {
        let successes = seen.successes.iter().flatten();
        // A server may know of its progress before the reply has reached the writer.
        let until = sample.answered_at + Duration::from_secs(1);
        let last = successes.filter(|at| **at < until).max();
        last.is_some_and(|last| *last + BOUND < sample.asked_at)
    };
    let samples = seen.samples.iter().filter(is_during_outage);
    samples.filter_map(|sample| sample.health.as_ref())
}
