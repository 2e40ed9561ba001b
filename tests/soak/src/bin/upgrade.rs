//! For `cargo xtask upgrade`: replaces the servers of a release one at a time, under load, goes back to the
//! release, replaces them again and raises the level.
//!
//! While the cluster has both programs, each of them leads once and sends a snapshot to the other. One
//! history covers it all, so each program must return what the other one stored.

use anyhow::{Context, Result, bail, ensure};
use clap::Parser;
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_soak::judge::{Verdict, judge};
use flotilla_soak::load::{Clock, Load};
use std::path::{Path, PathBuf};

/// Replace the servers of a release one at a time under load, and check every answer
#[derive(Parser)]
struct Cli {
    /// The program of the release
    old: PathBuf,
    /// The program that replaces it
    new: PathBuf,
}

const SERVERS: u16 = 3;
const CLIENTS: u32 = 12;
/// The others commit this many entries while a server is away.
const ENTRIES: u64 = 500;
/// Far below [`ENTRIES`], so that the server then needs a snapshot.
const SETTINGS: [&str; 3] = [
    "snapshot.entries=100",
    "raft.trailing_entries=50",
    "storage.segment_bytes=16384",
];
/// A server wins about every second election.
const ELECTIONS: u32 = 40;

fn main() -> Result<()> {
    let Cli { old, new } = Cli::parse();
    let dir = tempfile::tempdir()?;
    let mut cluster = Cluster::new(&old, dir.path(), SERVERS, &SETTINGS)?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let load = Load::start(cluster.ports(), CLIENTS, "upgrade", Clock::start());
    wait_for_entries(&cluster)?;
    let last = usize::from(SERVERS);
    for node in cluster.nodes() {
        restart(&mut cluster, &load, node, &new)?;
        println!("n{node} runs the new program");
        if node < last {
            elect(&mut cluster, node)?;
            restart(&mut cluster, &load, last, &old)?;
            println!("  n{node} (new) was elected, and n{last} (old) caught up from a snapshot");
            elect(&mut cluster, last)?;
            restart(&mut cluster, &load, node, &new)?;
            println!("  n{last} (old) was elected, and n{node} (new) caught up from a snapshot");
        }
    }
    for node in cluster.nodes() {
        restart(&mut cluster, &load, node, &old)?;
        println!("n{node} runs the old program again");
    }
    let ok = Reply::Status("OK".into());
    ensure!(
        cluster
            .client(1)?
            .ask(&["SET", "token", "1", "EX", "3600"])?
            == ok
    );
    for node in cluster.nodes() {
        restart(&mut cluster, &load, node, &new)?;
        let reply = cluster
            .client(node)?
            .ask(&["CONFIG", "SET", "level", "2"])?;
        ensure!(
            (reply == ok) == (node == last),
            "with {node} new servers: {reply:?}"
        );
        println!("n{node} runs the new program, and CONFIG SET level 2 gets {reply:?}");
    }
    for node in cluster.nodes() {
        restart(&mut cluster, &load, node, &new)?;
        ensure!(cluster.info(node, "raft_level").as_deref() == Some("2"));
        ensure!(
            !cluster.log(node)?.contains("differs"),
            "{}",
            cluster.log(node)?
        );
    }
    let left = cluster.client(1)?.ask(&["TTL", "token"])?;
    ensure!(
        matches!(left, Reply::Integer(3_000..3_600)),
        "the token has {left:?}"
    );
    println!("each server caught up from a snapshot at level 2");
    let verdict = judge(&load.finish());
    verdict.ensure_linearizable()?;
    let Verdict {
        answers,
        unknown,
        undecided,
        ..
    } = verdict;
    println!(
        "{answers} answers, {unknown} unknown, {undecided} undecided, none contradicts another"
    );
    Ok(())
}

/// Stops a server, and starts `program` on its data when only a snapshot lets it catch up. Then all
/// servers have clients for a while.
fn restart(cluster: &mut Cluster, load: &Load, node: usize, program: &Path) -> Result<()> {
    cluster.stop(node)?;
    let logged_before = cluster.log(node)?.len();
    wait_for_entries(cluster)?;
    cluster.use_program(program);
    cluster.start(node)?;
    let whole = cluster.wait_until_whole();
    let log = cluster.log(node)?.split_off(logged_before);
    whole.with_context(|| format!("n{node} runs {} and says:\n{log}", program.display()))?;
    ensure!(
        log.contains("installed the leader's snapshot"),
        "n{node} caught up without a snapshot:\n{log}"
    );
    load.spread();
    wait_for_entries(cluster)
}

/// Pauses each other leader until `node` is elected.
fn elect(cluster: &mut Cluster, node: usize) -> Result<()> {
    for _ in 0..ELECTIONS {
        let leader = cluster.wait_for_leader()?;
        if leader == node {
            return Ok(());
        }
        cluster.signal(leader, "STOP")?;
        cluster.wait_for_leader()?;
        cluster.signal(leader, "CONT")?;
        cluster.wait_until_whole()?;
    }
    bail!("n{node} won none of {ELECTIONS} elections")
}

fn wait_for_entries(cluster: &Cluster) -> Result<()> {
    let applied = || {
        let applied = cluster.info(cluster.leader()?, "raft_applied")?;
        applied.parse::<u64>().ok()
    };
    let goal = wait_for("a leader", applied)? + ENTRIES;
    wait_for("the clients to write", || {
        (applied()? >= goal).then_some(())
    })
}
