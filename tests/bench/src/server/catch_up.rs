//! Measures how a follower with an empty directory catches up behind a slow link, while a client
//! writes. The simulator runs the same case.

mod simulated;

use super::scale::wait_until;
use super::work;
use anyhow::{Result, ensure};
use clap::Parser;
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, built_server};
use flotilla_soak::relay::{Link, Relay};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread;
use std::time::{Duration, Instant};

/// Bytes of each value.
const VALUE_BYTES: u32 = 10_000;

#[derive(Parser)]
struct Options {
    /// The size of the data
    #[arg(long, default_value_t = 100, value_parser = clap::value_parser!(u32).range(1..=4_000))]
    megabytes: u32,
    /// The bandwidths, in Mbit/s
    #[arg(long, value_delimiter = ',', default_value = "8,50", value_parser = clap::value_parser!(u32).range(1..))]
    mbits: Vec<u32>,
    /// In milliseconds
    #[arg(long, value_delimiter = ',', default_value = "0,100")]
    round_trips: Vec<u32>,
    /// How many values of 10 kB are overwritten in a second
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u32).range(1..))]
    writes: u32,
}

pub fn run() -> Result<()> {
    let options = Options::parse_from(std::env::args().skip(1));
    println!(
        "| link | round trip | data | written meanwhile | sent | ratio | time | the link needs | elections | sent, simulated | time, simulated |"
    );
    println!("|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|");
    for mbits in &options.mbits {
        for round_trip in &options.round_trips {
            let link = Link {
                bits_per_second: u64::from(*mbits) * 1_000_000,
                round_trip: Duration::from_millis((*round_trip).into()),
            };
            measure(&options, link)?;
        }
    }
    Ok(())
}

fn measure(options: &Options, link: Link) -> Result<()> {
    let dir = super::temp_dir()?;
    let keys = options.megabytes * (1_000_000 / VALUE_BYTES);
    let mut cluster = Cluster::new(&built_server()?, dir.path(), 3, &["maxmemory=8gb"])?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let mut client = cluster.client(cluster.wait_for_leader()?)?;
    (0..keys).try_for_each(|key| set(&mut client, key))?;
    cluster.wait_until_whole()?;
    let is_idle = |node| cluster.info(node, "rdb_bgsave_in_progress").as_deref() == Some("0");
    wait_until(|| cluster.nodes().all(is_idle))?;

    let leader = cluster.wait_for_leader()?;
    let follower = leader % 3 + 1;
    let term = work::number(&cluster, leader, "raft_term")?;
    let mut client = cluster.client(leader)?;
    let is_done = AtomicBool::new(false);
    cluster.wipe(follower)?;
    let relay = Relay::start(&mut cluster, follower, link)?;
    let begin = Instant::now();
    let (took, writes) = thread::scope(|scope| {
        let writer = scope.spawn(|| overwrite(&mut client, keys, options.writes, &is_done));
        let took = wait_until(|| has_caught_up(&cluster, follower, keys)).map(|()| begin.elapsed());
        is_done.store(true, Relaxed);
        anyhow::Ok((took?, writer.join().expect("it does not panic")?))
    })?;

    let (simulated_bytes, simulated_time) = simulated::catch_up(link, keys, options.writes)?;
    let [data, written] =
        [keys, writes].map(|count| f64::from(count) * f64::from(VALUE_BYTES) / 1e6);
    let sent = relay.bytes() as f64 / 1e6;
    let mbits = link.bits_per_second as f64 / 1e6;
    println!(
        "| {mbits} Mbit/s | {} ms | {data} MB | {written:.1} MB | {sent:.1} MB | {:.2} | {:.1} s | {:.1} s | {} | {:.1} MB | {:.1} s |",
        link.round_trip.as_millis(),
        sent / (data + written),
        took.as_secs_f64(),
        (data + written) * 8.0 / mbits,
        work::number(&cluster, leader, "raft_term")? - term,
        simulated_bytes as f64 / 1e6,
        simulated_time.as_secs_f64(),
    );
    Ok(())
}

/// Tells whether the server has all keys and votes again. Its vote shows that it has stored the
/// leader's log.
fn has_caught_up(cluster: &Cluster, node: usize, keys: u32) -> bool {
    cluster.info(node, "cache_keys") == Some(keys.to_string())
        && cluster.info(node, "raft_vote").as_deref() == Some("voter")
}

fn set(client: &mut Client, key: u32) -> Result<()> {
    let reply = client.ask(&["SET", &work::key(key), &"x".repeat(VALUE_BYTES as usize)])?;
    ensure!(matches!(reply, Reply::Status(_)), "SET: {reply:?}");
    Ok(())
}

/// Overwrites values at a fixed rate until `is_done`, and returns how many it wrote.
fn overwrite(client: &mut Client, keys: u32, per_second: u32, is_done: &AtomicBool) -> Result<u32> {
    let begin = Instant::now();
    let mut count = 0;
    while !is_done.load(Relaxed) {
        set(client, count % keys)?;
        count += 1;
        let next = Duration::from_secs(count.into()) / per_second;
        thread::sleep(next.saturating_sub(begin.elapsed()));
    }
    Ok(count)
}
