//! Measures the memory per key of strings and collections, on one server beside Valkey.
//!
//! Each figure is the slope between two fills, which leaves out fixed buffers. Every key is read
//! after it is written, because a read might leave a copy behind.

use super::process::Usage;
use super::{VALKEY, redis, temp_dir, version};
use anyhow::{Context, Result, bail};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::thread::sleep;
use std::time::Duration;

const DEFAULT_KEYS: u64 = 400_000;
const PIPELINE: u64 = 250;
/// The time for a snapshot to finish, and for an allocator to return free memory.
const SETTLING: Duration = Duration::from_secs(2);
/// Settings with which the first fill already has a full log buffer, and both include snapshots.
const SETTINGS: [&str; 2] = ["raft.memory_bytes=256kb", "snapshot.log_bytes=1mb"];

/// A kind of value, with the commands that write and read it. `KEY` stands for its key.
struct Shape {
    name: &'static str,
    write: String,
    read: &'static str,
    /// The number by which `--keys` is divided, so that large values fit into the cache.
    weight: u64,
}

fn shapes() -> [Shape; 8] {
    let repeated = |words: &str, count: u32| -> String {
        let numbered = (0..count).map(|number| words.replace('#', &number.to_string()));
        numbered.collect()
    };
    let padded = |words: &str| -> String {
        let numbered = (0..300).map(|number| words.replace('#', &format!("{number:03}")));
        numbered.collect()
    };
    [
        Shape {
            name: "string of 100 bytes",
            write: format!("SET KEY {}", "x".repeat(100)),
            read: "GET KEY",
            weight: 1,
        },
        Shape {
            name: "hash of eight 6-byte fields with 12-byte values",
            write: format!("HSET KEY{}", repeated(" field# some-value-#", 8)),
            read: "HSCAN KEY 0",
            weight: 1,
        },
        Shape {
            name: "set of ten 10-byte members",
            write: format!("SADD KEY{}", repeated(" member-00#", 10)),
            read: "SSCAN KEY 0",
            weight: 1,
        },
        Shape {
            name: "sorted set of ten 10-byte members",
            write: format!("ZADD KEY{}", repeated(" # member-00#", 10)),
            read: "ZSCAN KEY 0",
            weight: 1,
        },
        Shape {
            name: "list of ten 10-byte elements",
            write: format!("RPUSH KEY{}", repeated(" member-00#", 10)),
            read: "LRANGE KEY 0 -1",
            weight: 1,
        },
        Shape {
            name: "hash of 300 6-byte fields with 12-byte values",
            write: format!("HSET KEY{}", padded(" fld# my-value-#")),
            read: "HSCAN KEY 0",
            weight: 20,
        },
        Shape {
            name: "set of the integers 0 to 299",
            write: format!("SADD KEY{}", repeated(" #", 300)),
            read: "SSCAN KEY 0",
            weight: 20,
        },
        Shape {
            name: "list of 300 10-byte elements",
            write: format!("RPUSH KEY{}", padded(" member-#")),
            read: "LRANGE KEY 0 -1",
            weight: 20,
        },
    ]
}

/// A server's memory, in bytes.
struct Memory {
    resident: f64,
    /// The `used_memory` that it reports.
    used: f64,
}

pub fn run() -> Result<()> {
    let mut keys = DEFAULT_KEYS;
    let mut program = built_server()?;
    for option in Vec::from_iter(std::env::args().skip(2)).chunks(2) {
        match option {
            [flag, given] if flag == "--keys" => {
                let number = given.parse().ok().filter(|keys| *keys > 0);
                keys = number.context("--keys takes a number above 0")?;
            }
            [flag, given] if flag == "--program" => program = PathBuf::from(given),
            other => bail!("`bench memory` takes only --keys N and --program PATH, not {other:?}"),
        }
    }

    println!("{}\n", version(VALKEY)?);
    println!("Bytes per key, with up to {keys} keys whose names have 16 bytes:\n");
    println!("| value | resident, Flotilla | Valkey | ratio | `used_memory`, Flotilla | Valkey |");
    println!("|---|--:|--:|--:|--:|--:|");
    for shape in shapes() {
        let keys = keys.div_ceil(shape.weight);
        println!("{}", compare(&program, &shape, keys)?);
    }
    Ok(())
}

/// Measures a new server of each kind, and returns the table's row.
fn compare(program: &Path, shape: &Shape, keys: u64) -> Result<String> {
    let dir = temp_dir()?;
    let mut cluster = Cluster::new(program, dir.path(), 1, &SETTINGS)?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let ours = per_key(cluster.port(1), cluster.processes()[0], shape, keys)?;

    let (valkey, port) = redis::start_as(VALKEY, dir.path(), &["--appendonly", "no"])?;
    let theirs = per_key(port, valkey.id(), shape, keys)?;

    Ok(format!(
        "| {} | {:.0} | {:.0} | {:.1} | {:.0} | {:.0} |",
        shape.name,
        ours.resident,
        theirs.resident,
        ours.resident / theirs.resident,
        ours.used,
        theirs.used,
    ))
}

/// Returns the memory that each key adds after the first quarter of them.
fn per_key(port: u16, process: u32, shape: &Shape, keys: u64) -> Result<Memory> {
    let mut client = Client::connect(port, PATIENCE)?;
    let mut fill = |keys: Range<u64>| -> Result<Memory> {
        for_each_key(&mut client, &shape.write, keys.clone())?;
        for_each_key(&mut client, shape.read, keys)?;
        sleep(SETTLING);
        Ok(Memory {
            used: client.info("used_memory")?.parse()?,
            resident: Usage::of(&[process])?.memory as f64,
        })
    };

    let first = fill(0..keys / 4)?;
    let second = fill(keys / 4..keys)?;
    let added = (keys - keys / 4) as f64;
    Ok(Memory {
        resident: (second.resident - first.resident) / added,
        used: (second.used - first.used) / added,
    })
}

fn for_each_key(client: &mut Client, command: &str, keys: Range<u64>) -> Result<()> {
    for first in keys.clone().step_by(PIPELINE as usize) {
        let batch = first..keys.end.min(first + PIPELINE);
        let lines =
            Vec::from_iter(batch.map(|key| command.replace("KEY", &format!("key:{key:012}"))));
        let commands = Vec::from_iter(lines.iter().map(|line| Vec::from_iter(line.split(' '))));
        client.send_all(&commands)?;
        for line in &lines {
            if let Reply::Error(error) = client.receive()? {
                bail!("{line}: {error}");
            }
        }
    }
    Ok(())
}
