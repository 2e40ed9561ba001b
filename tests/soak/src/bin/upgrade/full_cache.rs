//! Upgrades a cluster whose cache is full of small collections. Every write then evicts, so servers
//! that count a collection differently soon have different keys.

use super::{ENTRIES, SERVERS, SETTINGS, ensure_no_divergence, full_stop, ok, raise};
use anyhow::{Result, ensure};
use flotilla_soak::client::Reply;
use flotilla_soak::cluster::{Cluster, wait_for};
use flotilla_types::{Level, Rng};
use std::path::Path;

/// A limit that [`ENTRIES`] writes exceed at every level.
const MAXMEMORY: &str = "150kb";
const KEYS_PER_TYPE: u64 = 300;

/// The collection types. Each row has the command that adds members, the arguments for one member
/// (`#` stands for its number), and the command that lists the members of `KEY`.
const TYPES: [(&str, &str, &str); 4] = [
    ("HSET", " field# value#", "HGETALL KEY"),
    ("SADD", " #", "SMEMBERS KEY"),
    ("ZADD", " # member#", "ZSCAN KEY 0"),
    ("LPUSH", " element#", "LRANGE KEY 0 -1"),
];

/// What a server has in its cache.
#[derive(PartialEq)]
struct Contents {
    keys: u64,
    bytes: u64,
    members: Vec<Reply>,
}

pub fn upgrade(old: &Path, new: &Path, old_level: u8) -> Result<()> {
    let dir = tempfile::tempdir()?;
    let mut cluster = Cluster::new(old, dir.path(), SERVERS, &SETTINGS)?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let limit = ["CONFIG", "SET", "maxmemory", MAXMEMORY];
    let evict = ["CONFIG", "SET", "maxmemory-policy", "s3-fifo"];
    for change in [limit, evict] {
        ensure!(cluster.client(1)?.ask(&change)? == ok());
    }
    let rng = &mut Rng::new(1);
    write(&cluster, rng)?;

    let is_rolling = old_level >= Level::OLDEST.number();
    if is_rolling {
        for (node, program) in [(1, new), (2, new), (3, old), (3, new)] {
            restart(&mut cluster, node, program, rng)?;
        }
    }
    let before = agreed_contents(&cluster)?;
    if !is_rolling {
        full_stop::replace_all(&mut cluster, new)?;
        cluster.wait_until_whole()?;
    }
    ensure!(raise(&cluster, 1, Level::NEWEST.number())? == ok());
    ensure!(
        agreed_contents(&cluster)? == before,
        "raising the level changed the keys or their size"
    );

    // A raise to level 11 has turned eviction off.
    ensure!(cluster.client(1)?.ask(&evict)? == ok());

    // The cache now gets collections of both levels, and then only those of the newest.
    restart(&mut cluster, 1, new, rng)?;
    ensure!(cluster.client(1)?.ask(&["FLUSHALL"])? == ok());
    restart(&mut cluster, 2, new, rng)?;
    let after = agreed_contents(&cluster)?;

    println!(
        "a full cache holds {} collections at level {old_level}, and {} at the newest level",
        before.keys, after.keys
    );
    ensure!(old_level >= Level::EIGHT.number() || after.keys > before.keys * 3 / 2);
    cluster
        .nodes()
        .try_for_each(|node| ensure_no_divergence(&cluster, node))
}

/// Restarts a server with `program`. It must agree with the others after it has installed a
/// snapshot and applied further writes.
fn restart(cluster: &mut Cluster, node: usize, program: &Path, rng: &mut Rng) -> Result<()> {
    super::restart_after(cluster, node, program, |cluster| write(cluster, rng))?;
    write(cluster, rng)?;
    agreed_contents(cluster).map(drop)
}

/// Adds members to random keys, in [`ENTRIES`] entries. A few collections become large.
fn write(cluster: &Cluster, rng: &mut Rng) -> Result<()> {
    let mut client = cluster.client(cluster.wait_for_leader()?)?;
    for (add, member, _) in TYPES.iter().cycle().take(ENTRIES as usize) {
        let mut line = format!("{add} {add}:{}", rng.below(KEYS_PER_TYPE));
        let members = if rng.below(100) == 0 {
            127
        } else {
            rng.between(1, 12)
        };
        for _ in 0..members {
            line += &member.replace('#', &rng.below(100_000).to_string());
        }
        let reply = client.ask(&Vec::from_iter(line.split(' ')))?;
        ensure!(matches!(reply, Reply::Integer(_)), "{line} gets {reply:?}");
    }
    Ok(())
}

/// Returns the contents of the cache, which must be the same on all servers.
fn agreed_contents(cluster: &Cluster) -> Result<Contents> {
    cluster.wait_until_whole()?;
    let first = contents(cluster, 1)?;
    for node in cluster.nodes().skip(1) {
        ensure!(contents(cluster, node)? == first, "n{node} differs from n1");
    }
    Ok(first)
}

fn contents(cluster: &Cluster, node: usize) -> Result<Contents> {
    let mut client = cluster.client(node)?;
    let mut members = Vec::new();
    for (add, _, list) in TYPES {
        for key in 0..KEYS_PER_TYPE {
            let line = list.replace("KEY", &format!("{add}:{key}"));
            client.send(&Vec::from_iter(line.split(' ')))?;
        }
        for _ in 0..KEYS_PER_TYPE {
            members.push(client.receive()?);
        }
    }

    let number = |name| wait_for(name, || cluster.info(node, name)?.parse::<u64>().ok());
    Ok(Contents {
        keys: number("cache_keys")?,
        bytes: number("cache_bytes")?,
        members,
    })
}
