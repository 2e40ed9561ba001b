//! For `cargo xtask upgrade`: replaces the servers of a recent release one at a time, under load,
//! goes back to the release, replaces them again and raises the level. `full_stop.rs` upgrades
//! clusters at lower levels.
//!
//! While the cluster has both programs, each of them leads once and sends a snapshot to the other.
//! One history covers it all, so each program must return what the other one stored. At the end, a
//! release that lacks the newest level must refuse a log and a snapshot of it, and leave their data
//! whole.

mod full_cache;
mod full_stop;

use anyhow::{Context, Result, bail, ensure};
use clap::Parser;
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_soak::judge::{Verdict, judge};
use flotilla_soak::load::{Clock, Load};
use flotilla_types::Level;
use std::path::{Path, PathBuf};

/// Replace the servers of a release under load, and check every answer
#[derive(Parser)]
struct Cli {
    /// The program of the release
    old: PathBuf,
    /// The program that replaces it
    new: PathBuf,
    /// The highest level of the release
    #[arg(default_value_t = 1)]
    level: u8,
}

const SERVERS: u16 = 3;
const CLIENTS: u32 = 12;
/// The others commit this many entries while a server is away.
const ENTRIES: u64 = 500;
/// Settings that keep the log far shorter than [`ENTRIES`], so that a returning server needs a
/// snapshot.
const SETTINGS: [&str; 3] = [
    "snapshot.entries=100",
    "raft.trailing_entries=50",
    "storage.segment_bytes=16384",
];
/// The most elections that are tried to make one server lead. It wins about every second one.
const ELECTIONS: u32 = 40;

/// Stores what a script sees of the commands. Servers that disagree about it get other digests.
const NEW_COMMANDS: &str = "local seen = { redis.pcall('swapdb', 5, 6), \
    redis.pcall('zrank', 'absent', 'a', 'withscore'), redis.call('command', 'count') } \
    redis.call('set', 'seen', cjson.encode(seen)) return seen[1]";

/// The fields of the small hashes, in the order in which they are written.
const FIELDS: [&str; 4] = ["last", "tokens", "burst", "rate"];

fn main() -> Result<()> {
    let Cli { old, new, level } = Cli::parse();
    let oldest = Level::OLDEST.number();
    if level >= oldest {
        rolling_upgrade(&old, &new, level)?;
    }
    // Later releases can't start a cluster below the oldest level.
    if level == oldest {
        let below = oldest - 1;
        full_stop::upgrade(&old, &new, below, &[&format!("level={below}")])?;
    } else if level < oldest {
        full_stop::upgrade(&old, &new, level, &[])?;
    }
    // Below level 4, sessions count towards `maxmemory`, so even raising the level may evict keys.
    if level >= Level::FOUR.number() {
        full_cache::upgrade(&old, &new, level)?;
    }
    if level < Level::NEWEST.number() {
        downgrade_too_late(&old, &new)?;
    }
    Ok(())
}

fn ok() -> Reply {
    Reply::Status("OK".into())
}

fn raise(cluster: &Cluster, node: usize, level: u8) -> Result<Reply> {
    let command = ["CONFIG", "SET", "level", &level.to_string()];
    Ok(cluster.client(node)?.ask(&command)?)
}

/// Writes a small hash, and returns its fields as the cluster lists them.
fn write_hash(cluster: &Cluster, key: &str) -> Result<Reply> {
    let mut client = cluster.client(1)?;
    for field in FIELDS {
        ensure!(client.ask(&["HSET", key, field, "1"])? == Reply::Integer(1));
    }
    Ok(client.ask(&["HKEYS", key])?)
}

fn rolling_upgrade(old: &Path, new: &Path, old_level: u8) -> Result<()> {
    let newest = Level::NEWEST.number();
    let dir = tempfile::tempdir()?;
    let mut cluster = Cluster::new(old, dir.path(), SERVERS, &SETTINGS)?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let load = Load::start(cluster.ports(), CLIENTS, "upgrade", Clock::start());
    wait_for_entries(&cluster)?;
    let last = usize::from(SERVERS);
    // Each hash must keep its order to the end.
    let mut hashes = vec![("older-hash", write_hash(&cluster, "older-hash")?)];

    for node in cluster.nodes() {
        restart(&mut cluster, &load, node, new)?;
        println!("n{node} runs the new program");
        if node < last {
            elect(&mut cluster, node)?;
            ensure_level_stays(&cluster, node, old_level)?;
            restart(&mut cluster, &load, last, old)?;
            println!("  n{node} (new) was elected, and n{last} (old) caught up from a snapshot");
            elect(&mut cluster, last)?;
            ensure_level_stays(&cluster, node, old_level)?;
            restart(&mut cluster, &load, node, new)?;
            println!("  n{last} (old) was elected, and n{node} (new) caught up from a snapshot");
        }
    }

    for node in cluster.nodes() {
        restart(&mut cluster, &load, node, old)?;
        println!("n{node} runs the old program again");
    }

    ensure!(
        cluster
            .client(1)?
            .ask(&["SET", "token", "1", "EX", "3600"])?
            == ok()
    );
    for node in cluster.nodes() {
        restart(&mut cluster, &load, node, new)?;
        for level in old_level..=newest {
            let reply = raise(&cluster, node, level)?;
            ensure!(
                (reply == ok()) == (node == last || level == old_level),
                "with {node} new servers, level {level} gets {reply:?}"
            );
            println!("n{node} runs the new program, and CONFIG SET level {level} gets {reply:?}");
        }
    }

    ensure!(cluster.client(1)?.ask(&["EVAL", NEW_COMMANDS, "0"])? == ok());
    let listed = write_hash(&cluster, "newer-hash")?;
    let as_written = FIELDS.map(|field| Reply::Bulk(field.into()));
    ensure!(
        listed == Reply::Array(as_written.into()),
        "a new hash lists {listed:?}"
    );
    hashes.push(("newer-hash", listed));

    for node in cluster.nodes() {
        restart(&mut cluster, &load, node, new)?;
        ensure!(cluster.info(node, "raft_level") == Some(newest.to_string()));
        for (key, expected) in &hashes {
            let listed = cluster.client(node)?.ask(&["HKEYS", key])?;
            ensure!(listed == *expected, "n{node} lists {key} as {listed:?}");
        }
        ensure_no_divergence(&cluster, node)?;
    }
    let ttl = cluster.client(1)?.ask(&["TTL", "token"])?;
    ensure!(
        matches!(ttl, Reply::Integer(3_000..3_600)),
        "the token has {ttl:?}"
    );
    println!("each server caught up from a snapshot at level {newest}");
    println!("small hashes have kept their order: {hashes:?}");
    finish(load)
}

/// Stops the clients, and checks their history.
fn finish(load: Load) -> Result<()> {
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

fn ensure_no_divergence(cluster: &Cluster, node: usize) -> Result<()> {
    // Releases up to 0.6.0 log "differs", and later ones "diverged".
    let log = cluster.log(node)?;
    ensure!(
        !log.contains("differs") && !log.contains("diverged"),
        "{log}"
    );
    Ok(())
}

/// Checks that a cluster of both programs stays at the release's feature level. `node` runs the new
/// program.
fn ensure_level_stays(cluster: &Cluster, node: usize, level: u8) -> Result<()> {
    let mut client = cluster.client(node)?;
    if level < Level::NEWEST.number() {
        let refusal = raise(cluster, node, Level::NEWEST.number())?;
        ensure!(
            matches!(&refusal, Reply::Error(why) if why.contains("the level stays")),
            "at level {level}, the raise gets {refusal:?}"
        );
    }
    for command in [&["SWAPDB", "5", "6"], &["EVAL", NEW_COMMANDS, "0"]] {
        let reply = client.ask(command)?;
        ensure!(
            reply == ok(),
            "at level {level}, {command:?} gets {reply:?}"
        );
    }
    Ok(())
}

/// Starts the release on the directory of a single server whose level was raised.
fn downgrade_too_late(old: &Path, new: &Path) -> Result<()> {
    let dir = tempfile::tempdir()?;
    let mut cluster = Cluster::new(old, dir.path(), 1, &[])?;
    let start_and_count =
        |cluster: &mut Cluster, program: &Path, flags: &[&str]| -> Result<Reply> {
            cluster.use_program(program);
            cluster.start_with(1, flags)?;
            cluster.wait_until_whole()?;
            // A cluster below the oldest level refuses commands until it has raised itself.
            wait_for("a read", || {
                let reply = cluster.client(1).ok()?.ask(&["GET", "starts"]).ok()?;
                (!matches!(reply, Reply::Error(_))).then_some(())
            })?;
            Ok(cluster.client(1)?.ask(&["INCR", "starts"])?)
        };
    start_and_count(&mut cluster, old, &[])?;
    cluster.stop(1)?;

    let cases = [
        (&[][..], "does not know the command in log entry"),
        (&["--set", "snapshot.entries=1"], "cannot be restored"),
    ];
    for ((flags, refusal), starts) in cases.into_iter().zip(2..) {
        ensure!(start_and_count(&mut cluster, new, flags)? == Reply::Integer(starts));
        ensure!(raise(&cluster, 1, Level::NEWEST.number())? == ok());
        cluster.stop(1)?;
        let logged_before = cluster.log(1)?.len();
        cluster.use_program(old);
        cluster.start(1)?;
        let process = cluster.process(1)?;
        let status = wait_for("the release to stop", || process.try_wait().ok()?)?;
        let log = cluster.log(1)?.split_off(logged_before);
        let why = log.lines().last().unwrap_or_default();
        ensure!(!status.success(), "{log}");
        ensure!(
            why.contains(refusal) || why.contains("cannot be restored"),
            "{log}"
        );
        println!("the release stops: {why}");
    }
    ensure!(start_and_count(&mut cluster, new, &[])? == Reply::Integer(4));
    Ok(())
}

/// Stops a server, and starts `program` on its data when only a snapshot lets it catch up. Then all
/// servers have clients for a while.
fn restart(cluster: &mut Cluster, load: &Load, node: usize, program: &Path) -> Result<()> {
    restart_after(cluster, node, program, wait_for_entries)?;
    load.spread();
    wait_for_entries(cluster)
}

/// Stops a server, runs `meanwhile`, and starts `program`, which must catch up from a snapshot.
fn restart_after(
    cluster: &mut Cluster,
    node: usize,
    program: &Path,
    meanwhile: impl FnOnce(&Cluster) -> Result<()>,
) -> Result<()> {
    cluster.stop(node)?;
    let logged_before = cluster.log(node)?.len();
    meanwhile(cluster)?;
    cluster.use_program(program);
    cluster.start(node)?;
    let whole = cluster.wait_until_whole();
    let log = cluster.log(node)?.split_off(logged_before);
    whole.with_context(|| format!("n{node} runs {} and says:\n{log}", program.display()))?;
    ensure!(
        log.contains("installed the leader's snapshot"),
        "n{node} caught up without a snapshot:\n{log}"
    );
    Ok(())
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
