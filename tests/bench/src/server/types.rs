//! Measures one large value of each type on three Flotilla servers, and on one of Redis: its
//! memory, and whether a server is busy with it for so long that another one is elected.

use super::process::{self, Usage};
use super::redis::{self, receive};
use super::version;
use anyhow::{Context, Result, bail, ensure};
use flotilla_core::types::Rng;
use flotilla_soak::client::Client;
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server, wait_for};
use std::fs;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

const SIZES: [u64; 2] = [100_000, 1_000_000];
const KEY: &str = "large";

/// How many members are sent before a reply is read, and how many of them one command adds.
const FILL: u64 = 10_000;
const FILL_COMMAND: u64 = 500;
/// How long the servers are watched while they free a value.
const FREEING: Duration = Duration::from_millis(500);

/// A data type, and the command that fills it.
struct Type {
    name: &'static str,
    add_command: &'static str,
    /// The arguments of `add_command` for each member. `N` is its rank, `ID` its id, `MEMBER` its
    /// name, and `NEW` a random value.
    member_pattern: &'static str,
}

const TYPES: [Type; 5] = [
    Type {
        name: "hash",
        add_command: "HSET",
        member_pattern: "MEMBER NEW",
    },
    Type {
        name: "list",
        add_command: "RPUSH",
        member_pattern: "MEMBER",
    },
    Type {
        name: "set",
        add_command: "SADD",
        member_pattern: "MEMBER",
    },
    Type {
        name: "sorted set",
        add_command: "ZADD",
        member_pattern: "N MEMBER",
    },
    Type {
        name: "stream",
        add_command: "XADD",
        member_pattern: "ID field MEMBER",
    },
];

/// Makes the words of commands.
struct Words {
    size: u64,
    rng: Rng,
}

impl Words {
    /// Fills in a command's pattern for the member at `rank`. Members have 16 bytes.
    fn of(&mut self, pattern: &str, rank: u64) -> Vec<String> {
        let word = |word| match word {
            "N" => rank.to_string(),
            "ID" => format!("{}-0", rank + 1),
            "MEMBER" => format!("member:{rank:09}"),
            "NEW" => format!("new:{:012x}", self.rng.below(1 << 48)),
            other => String::from(other),
        };
        pattern.split(' ').map(word).collect()
    }
}

/// The rows of the two tables.
#[derive(Default)]
struct Tables {
    memory: String,
    waits: String,
}

pub fn run() -> Result<()> {
    let sizes = match &Vec::from_iter(std::env::args().skip(2))[..] {
        [] => SIZES.to_vec(),
        [flag, given] if flag == "--members" => {
            let size = given.parse().ok().filter(|size| *size > 0);
            vec![size.context("--members takes a number above 0")?]
        }
        other => bail!("`bench types` takes only --members N, not {other:?}"),
    };

    let mut tables = Tables::default();
    for kind in &TYPES {
        for size in &sizes {
            eprintln!("a {} with {size} members", kind.name);
            measure(kind, *size, super::temp_dir()?.path(), &mut tables)?;
        }
    }

    println!(
        "{}, {} cores. {}, with `appendfsync always`. Members have 16 bytes, as have the values of a hash.\n\n\
         Bytes for each member in one server, right after filling:\n\n\
         | type | members | resident, Flotilla | Redis | ratio | `used_memory`, Flotilla | Redis |\n|---|--:|--:|--:|--:|--:|--:|\n{}\n\
         The longest wait of another client's GET in ms, and when there were elections. Writes of 1 MiB bring the snapshot about:\n\n\
         | type | members | filling | snapshot | DEL | DEL in Redis | expiry | elections |\n|---|--:|--:|--:|--:|--:|--:|---|\n{}",
        process::processor_name()?,
        thread::available_parallelism()?,
        version("redis-server")?,
        tables.memory,
        tables.waits
    );
    Ok(())
}

fn measure(kind: &Type, size: u64, dir: &Path, tables: &mut Tables) -> Result<()> {
    let mut cluster = Cluster::new(&built_server()?, dir, 3, &[])?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let (redis, redis_port) = redis::start(dir)?;
    let port = cluster.port(cluster.wait_for_leader()?);
    let cells = format!("| {} | {size} |", kind.name);
    let words = &mut Words {
        size,
        rng: Rng::new(1),
    };
    let mut elections = Vec::new();
    let mut phase = |name: &'static str, work: &mut dyn FnMut() -> Result<()>| {
        let before = term(&cluster)?;
        let wait = longest_wait(port, work).context(name)?;
        if term(&cluster)? != before {
            elections.push(name);
        }
        anyhow::Ok(wait)
    };

    let processes = cluster.processes();
    let empty = [
        memory(port, &processes)?,
        memory(redis_port, &[redis.id()])?,
    ];
    let filling = phase("filling", &mut || {
        fill(port, kind, words).and(cluster.wait_until_whole())
    })?;
    let ours = memory(port, &processes)?;
    fill(redis_port, kind, words)?;
    let other = memory(redis_port, &[redis.id()])?;
    let per_member =
        |full: [f64; 2], empty: [f64; 2]| [0, 1].map(|at| (full[at] - empty[at]) / size as f64);
    let [resident, counted] = per_member(ours, empty[0]);
    let [redis_resident, redis_counted] = per_member(other, empty[1]);
    let ratio = resident / redis_resident;
    tables.memory += &format!(
        "{cells} {resident:.0} | {redis_resident:.0} | {ratio:.2} | {counted:.0} | {redis_counted:.0} |\n"
    );

    let snapshot = phase("a snapshot", &mut || wait_for_snapshots(&cluster, port))?;
    // Wait for Redis to finish rewriting its log, which would take CPU time from Flotilla.
    wait_for("Redis to rewrite its log", || {
        let mut client = Client::connect(redis_port, PATIENCE).ok()?;
        (client.info("aof_rewrite_in_progress").ok()? == "0").then_some(())
    })?;

    let delete = |port| ask(port, &["DEL", KEY]).map(|()| sleep(FREEING));
    let deleting = phase("DEL", &mut || delete(port))?;
    let redis_deleting = longest_wait(redis_port, &mut || delete(redis_port))?;
    phase("filling again", &mut || fill(port, kind, words))?;
    let expiry = phase("expiry", &mut || {
        ask(port, &["PEXPIRE", KEY, "1"])?;
        let is_gone = |node| cluster.info(node, "cache_keys").as_deref() == Some("0");
        wait_for("the key to expire", || {
            cluster.nodes().all(is_gone).then(|| sleep(FREEING))
        })
    })?;

    let elections = if elections.is_empty() {
        "none".into()
    } else {
        elections.join(", ")
    };
    tables.waits += &format!(
        "{cells} {filling:.0} | {snapshot:.0} | {deleting:.0} | {redis_deleting:.0} | {expiry:.0} | {elections} |\n"
    );
    Ok(())
}

fn number(cluster: &Cluster, node: usize, name: &str) -> Result<u64> {
    wait_for(name, || cluster.info(node, name)?.parse().ok())
}

/// Returns the sum of all servers' terms, which grows with every election.
fn term(cluster: &Cluster) -> Result<u64> {
    cluster
        .nodes()
        .map(|node| number(cluster, node, "raft_term"))
        .sum()
}

/// Returns the servers' mean resident memory, and the `used_memory` that one reports, in bytes.
fn memory(port: u16, processes: &[u32]) -> Result<[f64; 2]> {
    let resident = Usage::of(processes)?.memory as f64 / processes.len() as f64;
    Ok([
        resident,
        Client::connect(port, PATIENCE)?
            .info("used_memory")?
            .parse()?,
    ])
}

fn ask(port: u16, words: &[&str]) -> Result<()> {
    let mut client = Client::connect(port, PATIENCE)?;
    client.send(words)?;
    receive(&mut client, 1)
}

/// Runs `work`, and returns the longest wait of a client that reads another key meanwhile, in
/// milliseconds.
fn longest_wait(port: u16, work: &mut dyn FnMut() -> Result<()>) -> Result<f64> {
    let mut client = Client::connect(port, PATIENCE)?;
    let is_over = AtomicBool::new(false);
    thread::scope(|scope| {
        let watcher = scope.spawn(|| {
            let mut longest = Duration::ZERO;
            while !is_over.load(Relaxed) {
                let begin = Instant::now();
                client.ask(&["GET", "other"])?;
                longest = longest.max(begin.elapsed());
                sleep(Duration::from_millis(2));
            }
            Ok(longest.as_secs_f64() * 1_000.0)
        });
        let worked = work();
        is_over.store(true, Relaxed);
        worked.and(watcher.join().expect("it does not panic"))
    })
}

/// Adds all members to the value.
fn fill(port: u16, kind: &Type, words: &mut Words) -> Result<()> {
    let mut client = Client::connect(port, PATIENCE)?;
    let members_per_command = if kind.add_command == "XADD" {
        1
    } else {
        FILL_COMMAND
    };
    for first in (0..words.size).step_by(FILL as usize) {
        let ranks = Vec::from_iter(first..words.size.min(first + FILL));
        let command = |ranks: &[u64]| {
            let members = ranks
                .iter()
                .flat_map(|rank| words.of(kind.member_pattern, *rank));
            Vec::from_iter(
                [kind.add_command.into(), KEY.into()]
                    .into_iter()
                    .chain(members),
            )
        };
        let commands = Vec::from_iter(ranks.chunks(members_per_command as usize).map(command));
        client.send_all(&commands)?;
        receive(&mut client, commands.len())?;
    }
    Ok(())
}

/// Writes until every server has finished a snapshot that has the whole value.
fn wait_for_snapshots(cluster: &Cluster, port: u16) -> Result<()> {
    let filled = number(cluster, cluster.wait_for_leader()?, "raft_applied")?;
    let has_snapshot = |node| has_snapshot_of(cluster, node, filled);
    let value = "x".repeat(1 << 20);
    let begin = Instant::now();
    while !cluster.nodes().all(has_snapshot) {
        ensure!(begin.elapsed() < 2 * PATIENCE, "not all servers take one");
        ask(port, &["SET", "filler", &value])?;
    }
    ask(port, &["DEL", "filler"])
}

/// Tells whether the server has a snapshot file that covers `index`.
fn has_snapshot_of(cluster: &Cluster, node: usize, index: u64) -> bool {
    let files = fs::read_dir(cluster.folder(node))
        .into_iter()
        .flatten()
        .flatten();
    let mut entries = files.filter_map(|file| {
        let name = file.file_name().into_string().ok()?;
        name.strip_suffix(".snap")?
            .split('-')
            .nth(1)?
            .parse::<u64>()
            .ok()
    });
    entries.any(|entry| entry >= index)
}
