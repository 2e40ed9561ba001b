//! A real Redis is the oracle: Flotilla gives its replies, but for the differences that
//! `docs/use/differences.md` lists.

mod draw;
mod events;
mod lookups;
mod order;
mod pair;
mod random;
mod replies;
mod tracking;
mod versions;
mod waiting;

use crate::common::{Connection, servers};
use crate::programs::Redis;
use anyhow::{Context, Result};
use bytes::Bytes;
use flotilla_redis::split_line;
use flotilla_soak::cluster::Cluster;
use pair::Pair;
use tempfile::TempDir;
use versions::Release;

/// A cluster, and a Redis beside it.
struct Oracle {
    cluster: Cluster,
    _place: TempDir,
    redis: Redis,
    release: Release,
}

impl Oracle {
    fn start() -> Result<Oracle> {
        Oracle::with_servers(3)
    }

    fn with_servers(count: u16) -> Result<Oracle> {
        let (cluster, _place) = servers(count, &[])?;
        let redis = Redis::start()?;
        // Redis ends a wait only this often in a second.
        Connection::to(redis.1)?.ask("CONFIG SET hz 500")?;
        Ok(Oracle {
            release: Release::of(&redis)?,
            cluster,
            _place,
            redis,
        })
    }

    fn pair(&self, node: usize) -> Result<Pair<'_>> {
        Pair::new(self.cluster.port(node), self.redis.1, &self.release)
    }
}

fn has_word(words: &[Bytes], wanted: &str) -> bool {
    words
        .iter()
        .any(|word| word.eq_ignore_ascii_case(wanted.as_bytes()))
}

#[test]
fn a_hyperloglog_has_the_bytes_and_the_counts_of_redis() -> Result<()> {
    let oracle = Oracle::start()?;
    let mut pair = oracle.pair(1)?;
    let mut numbers = 0_usize..;
    let mut compare = |line: &str| pair.compare(&split_line(line.as_bytes()).context("quotes")?);

    let mut lengths = Vec::new();
    for (count, key) in (0..32)
        .map(|round| round * round * 5)
        .zip(["a", "b"].iter().cycle())
    {
        let elements = numbers
            .by_ref()
            .take(count)
            .map(|number| format!(" {}{number}", "é".repeat(number % 11)));
        compare(&format!("PFADD {key}{}", String::from_iter(elements)))?;
        for line in [
            "GET a",
            "PFCOUNT a",
            "PFCOUNT a b",
            "PFMERGE both a b",
            "GET both",
        ] {
            compare(line)?;
        }
        lengths.push(compare("STRLEN a")?.to_string());
    }

    // From the shortest sparse value to a dense one.
    assert_eq!([&lengths[0], &lengths[31]], ["18", "12304"]);
    Ok(())
}

#[test]
fn scripts_get_the_replies_of_redis() -> Result<()> {
    let oracle = Oracle::start()?;
    for version in [2, 3] {
        let mut pair = oracle.pair(version)?;
        pair.both(&format!("HELLO {version}"))?;
        for script in include_str!("../scripts.txt")
            .lines()
            .filter(|line| !line.is_empty() && !line.starts_with('#'))
        {
            pair.both("FLUSHALL")?;
            pair.compare(&["EVAL", script, "2", "k1", "k2", "a1", "a2"].map(Bytes::from))?;
            pair.compare(&["MGET", "k1", "k2"].map(Bytes::from))?;
        }
    }
    Ok(())
}
