//! Runs each load on this server and on another in turn, so that both meet the same machine.

use super::process::Usage;
use super::{Clusters, Load, Operation, Subject, VALUE, cells, loads, redis};
use anyhow::Result;
use flotilla_soak::cluster::built_server;
use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

/// How many pairs, and the seconds of each run. A run with large values must last for several snapshots.
const SMALL: (usize, f64) = (12, 0.6);
const LARGE: (usize, f64) = (4, 3.0);

/// `other` is a build of Flotilla, or `redis`.
pub fn run(place: &Path, other: &str) -> Result<()> {
    let own = Clusters::start(&built_server()?, &place.join("own"))?;
    let redis = (other == "redis")
        .then(|| redis::start(place))
        .transpose()?;
    let other = redis
        .is_none()
        .then(|| Clusters::start(Path::new(other), &place.join("other")))
        .transpose()?;
    println!(
        "| request | bytes | connections | pipeline | server | requests/s | the other | ratio | its quartiles |"
    );
    println!("|---|--:|--:|--:|---|--:|--:|--:|--:|");
    for (load, at_follower) in loads() {
        // An earlier release may have no scripts.
        if load.operation == Operation::Script && other.is_some() {
            continue;
        }
        for server in 0..=usize::from(at_follower && other.is_some()) {
            let side =
                |clusters: &Clusters| clusters.subjects(load).map(|both| both[server].clone());
            let theirs = other.as_ref().map(side).transpose()?;
            let theirs = theirs.or_else(|| Some(redis::subject(redis.as_ref()?)));
            let sides = [side(&own)?].into_iter().chain(theirs);
            println!("{}", line(&Vec::from_iter(sides), load)?);
        }
    }
    Ok(())
}

/// The medians, and the quartiles of the ratios.
fn line(sides: &[Subject], load: Load) -> Result<String> {
    let (pairs, seconds) = if load.value == VALUE { SMALL } else { LARGE };
    let mut requests = u64::MAX;
    for side in sides {
        requests = requests.min(redis::requests_for(side.port, load, seconds)?);
        wait_until_idle(side)?;
    }
    let mut rates = [Vec::new(), Vec::new()];
    for turn in 0..2 * pairs {
        // Each is first as often as the other.
        let side = turn.div_ceil(2) % 2;
        rates[side].push(redis::benchmark(sides[side].port, load, requests)?.per_second);
        wait_until_idle(&sides[side])?;
    }
    let ratios = rates[0].iter().zip(&rates[1]);
    let mut ratios = Vec::from_iter(ratios.map(|(own, other)| own / other));
    ratios.sort_by(f64::total_cmp);
    let (low, high) = (ratios[pairs / 4], ratios[pairs - 1 - pairs / 4]);
    let ratio = ratios[(pairs - 1) / 2].midpoint(ratios[pairs / 2]);
    let [own, other] = rates.map(crate::median);
    Ok(format!(
        "{} {} | {own:.0} | {other:.0} | {ratio:.2} | {low:.2} to {high:.2} |",
        cells(load),
        sides[0].name
    ))
}

/// A snapshot that goes on after one side's run would slow the other side.
fn wait_until_idle(side: &Subject) -> Result<()> {
    let mut before = Usage::of(&side.processes)?.processor;
    loop {
        sleep(Duration::from_millis(100));
        let now = Usage::of(&side.processes)?.processor;
        if now - before <= Duration::from_millis(10) {
            return Ok(());
        }
        before = now;
    }
}
