//! Runs the catch-up benchmark in the simulator, with the settings of real servers.

use super::VALUE_BYTES;
use anyhow::{Context, Result, bail};
use flotilla_core::raft::Standing;
use flotilla_core::replica::Config;
use flotilla_core::sim::{Address, Scenario, SimEventKind, World};
use flotilla_core::types::{HEADER, Instant, NodeId};
use flotilla_soak::relay::Link;
use std::sync::Arc;
use std::time::Duration;

const FOLLOWER: NodeId = NodeId(3);
/// How many values are written per second while the cache is filled.
const FILLING: u32 = 500;

/// Returns the bytes that were sent to the follower, and the time.
pub fn catch_up(link: Link, keys: u32, writes: u32) -> Result<(u64, Duration)> {
    let filled = u64::from(keys) * 1_000 / u64::from(FILLING);
    let delay = link.round_trip.as_micros() / 2 + 100;
    let begin = filled + 5_000;
    let bits = link.bits_per_second;
    let values = format!(
        r#"do = "workload", keys = {keys}, reads_percent = 0, distribution = "scan", gaps = "constant", value_least = {VALUE_BYTES}, value_most = {VALUE_BYTES}"#
    );
    let slow = format!(
        r#"at = "{begin}ms", do = "set_link", to = 3, bandwidth = "{bits} bit/s", latency = "{delay}us""#
    );
    let mut scenario = Scenario::parse(&format!(
        r#"{HEADER}
        name = "catch-up"
        end = "600min"
        nodes = 3
        actions = [
            {{ at = "1s", do = "transfer_leadership", to = 1 }},
            {{ at = "2s", {values}, rate = {FILLING}, for = "{filled}ms" }},
            {{ at = "{begin}ms", do = "crash", node = 3 }},
            {{ at = "{begin}ms", do = "wipe_disk", node = 3 }},
            {{ {slow}, from = 1 }},
            {{ {slow}, from = 2 }},
            {{ at = "{begin}ms", do = "restart", node = 3 }},
            {{ at = "{begin}ms", {values}, rate = {writes} }},
        ]
        network = {{ latency = "100us", client_latency = "100us" }}
        disk = {{ snapshots_in_files = true }}
        clients = {{ window = 16 }}"#
    ))?;

    scenario.server = Config::for_servers();
    scenario.server.cache.capacity_bytes = 8 << 30;
    let begin = Instant(begin * 1_000 + 10);
    let end = scenario.end;
    let mut world = World::new(Arc::new(scenario));
    let mut bytes = 0;

    while world.now() < end {
        let step = world.step().context("the simulation has ended")?;
        if step.time < begin {
            continue;
        }
        for event in step.events {
            if let SimEventKind::Sent {
                message,
                to: Address::Node(FOLLOWER),
                ..
            } = event.kind
            {
                bytes += world
                    .network()
                    .get(message)
                    .map_or(0, |sent| sent.payload.size());
            }
        }
        if has_caught_up(&world) {
            return Ok((
                bytes,
                Duration::from_micros(step.time.since(begin).as_micros()),
            ));
        }
    }
    bail!("the simulated follower has not caught up")
}

fn has_caught_up(world: &World) -> bool {
    let Some(leader) = world.leader().and_then(|leader| world.member(leader)) else {
        return false;
    };
    world.member(FOLLOWER).is_some_and(|follower| {
        follower.cache().len() == leader.cache().len()
            && follower.raft().standing() == Standing::Voter
    })
}
