//! The soak test for lasting faults, under which a server keeps running. A healthy majority must
//! serve, and each server must say whether it does.
//!
//! `case.rs` lists what is combined, and `servers.rs` causes it. `watch.rs` writes at each server
//! and asks for its health, and `checks.rs` judges that. Start at `round`.

mod case;
mod checks;
mod servers;
mod watch;

use crate::cluster::wait_for;
use crate::judge::judge;
use crate::load::{Clock, Load};
use anyhow::{Result, anyhow, ensure};
use case::Case;
use flotilla_types::Rng;
use servers::Servers;
use std::collections::BTreeMap;
use std::thread::{self, sleep};
use std::time::{Duration, Instant};
use watch::{Overload, Watch};

/// The least duration of a fault. It leaves time to see what a server says after [`checks::BOUND`].
const SHORTEST_FAULT: Duration = Duration::from_secs(12);
/// The longest duration of a fault. A fault can take time to show, so it goes on while an outage
/// has not reached [`checks::BOUND`].
const LONGEST_FAULT: Duration = Duration::from_secs(24);

pub struct Plan<'a> {
    /// How long to go on. Every fault has its turn in each role, even if that takes longer.
    pub time: Duration,
    pub seed: u64,
    /// A round's name must contain one of these, if there are any.
    pub only: &'a [String],
    /// Settings as `name=value`.
    pub set: &'a [String],
}

#[derive(Default)]
struct Outcome {
    /// The longest time without a successful write at a healthy server, if there is such a server.
    outage: Option<Duration>,
    failures: Vec<String>,
}

/// Runs the rounds of the plan. Goes on after a failed check, and fails at the end.
pub fn run(plan: &Plan) -> Result<()> {
    ensure!(cfg!(target_os = "linux"), "lasting faults need Linux");
    let rows = Case::rows(plan.only);
    ensure!(!rows.is_empty(), "no round has such a name");

    let mut servers = Servers::new(plan.set)?;
    let mut rng = Rng::new(plan.seed);
    let begin = Instant::now();
    let mut outcomes = BTreeMap::<_, Vec<_>>::new();

    for (number, row) in rows.iter().cycle().enumerate() {
        if number >= rows.len() && begin.elapsed() >= plan.time {
            break;
        }
        let case = row[rng.below(row.len() as u64) as usize];
        let outcome = round(&mut servers, case).unwrap_or_else(|error| Outcome {
            outage: None,
            failures: vec![format!("{error:#}")],
        });
        if !outcome.failures.is_empty() {
            println!("FAILED: {case}");
            for failure in &outcome.failures {
                println!("  {failure}");
            }
            println!("{}", servers.logs());
        }
        servers.kill();
        outcomes.entry(case.row()).or_default().push(outcome);
    }
    report(&outcomes)
}

fn report(outcomes: &BTreeMap<String, Vec<Outcome>>) -> Result<()> {
    println!("\n{:<40} rounds failed  longest outage", "fault, role");
    let mut total_failed = 0;
    for (row, outcomes) in outcomes {
        let failed = outcomes
            .iter()
            .filter(|outcome| !outcome.failures.is_empty())
            .count();
        let outage = seconds(outcomes.iter().filter_map(|outcome| outcome.outage).max());
        println!("{row:<40} {:>6} {failed:>6} {outage:>15}", outcomes.len());
        total_failed += failed;
    }
    ensure!(total_failed == 0, "{total_failed} of the rounds failed");
    Ok(())
}

fn seconds(time: Option<Duration>) -> String {
    time.map_or("-".into(), |time| format!("{:.1} s", time.as_secs_f64()))
}

/// Injects one fault and checks the cluster. Starts a new cluster, so that no round inherits a wait
/// or an alert.
fn round(servers: &mut Servers, case: Case) -> Result<Outcome> {
    servers.start(case)?;
    let ports = servers.cluster.ports().to_vec();
    let watch = Watch::start(&ports, &servers.http);
    wait_until_healthy(&watch, "before the fault")?;
    let leader = servers.cluster.wait_for_leader()?;
    let broken = case.broken(leader);
    let load = Load::start(&ports, 3, "r", Clock::start());
    let overload = case.is_overloaded.then(|| Overload::start(&ports));
    sleep(Duration::from_secs(1));

    let fault = servers.inject_fault(case, &broken);
    let begin = Instant::now();
    while fault.is_ok() && fault_continues(begin, &watch) {
        sleep(Duration::from_secs(1));
        load.spread();
    }
    let during = begin..Instant::now();
    let seen = watch.seen();
    drop(overload);
    let ended = fault.and_then(|throttle| servers.end_fault(case, throttle));

    let mut outcome = checks::judge(case, &broken, &seen, &during);
    let recovered = wait_until_healthy(&watch, "after the fault");
    drop(watch);
    // A client panics at a reply that it can't explain.
    let notes = thread::spawn(|| load.finish()).join();
    let verdict = notes.map(|notes| judge(&notes));
    let verdict = verdict.map_err(|_| anyhow!("answers: a client gave up"));
    let answers = verdict.as_ref().map_or(0, |verdict| verdict.answers);
    let linearizable = verdict.and_then(|verdict| verdict.ensure_linearizable());
    let memory = servers.peak_memory();

    println!(
        "{:<64} outage {:>6}, {:>3} MB, {answers:>5} answers",
        case.to_string(),
        seconds(outcome.outage),
        memory.as_ref().map_or(0, |bytes| bytes >> 20),
    );

    let memory = memory.and_then(checks::memory);
    let results = [ended, recovered, linearizable, memory];
    let errors = results.into_iter().filter_map(Result::err);
    outcome
        .failures
        .extend(errors.map(|error| format!("{error:#}")));
    if !outcome.failures.is_empty() {
        let health = watch::describe(&seen);
        let context = format!("n{leader} led, and {broken:?} had the fault. At its end:{health}");
        outcome.failures.push(context);
    }
    Ok(outcome)
}

fn fault_continues(begin: Instant, watch: &Watch) -> bool {
    let undecided = Duration::from_secs(3)..SHORTEST_FAULT;
    let is_undecided = |last: Instant| undecided.contains(&last.elapsed());
    let seen = watch.seen();
    let mut last_successes = seen.iter().flat_map(watch::Observations::last_successes);
    begin.elapsed() < SHORTEST_FAULT
        || begin.elapsed() < LONGEST_FAULT && last_successes.any(is_undecided)
}

/// Waits until each server takes writes, is ready, and has no critical alert.
fn wait_until_healthy(watch: &Watch, when: &str) -> Result<()> {
    let begin = Instant::now();
    let are_healthy = || watch.seen().iter().all(|seen| seen.is_healthy_since(begin));
    wait_for("all servers to be well", || are_healthy().then_some(()))
        .map_err(|error| anyhow!("{when}: {error}:{}", watch::describe(&watch.seen())))
}
