//! Three servers beside Valkey or Redis with two replicas, where two of three disks have a write before it counts.
//!
//! `redis-benchmark` can't send two commands as one request. So both sides get the same bytes from the client here:
//! a `SET` and `WAITAOF 1 1 0` in one write, after which the connection waits for both replies.

use super::pairs;
use super::process::Child;
use super::work::{key, new_cluster};
use super::{Load, Operation, Seen, Subject, VALUE, cells, redis, subjects_of, version};
use anyhow::{Result, ensure};
use flotilla_core::types::Rng;
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{PATIENCE, wait_for};
use std::net::Ipv4Addr;
use std::path::Path;
use std::time::{Duration, Instant};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::task::JoinSet;

pub const NEEDED: &str =
    "WAITAOF needs valkey-server, or redis-server 7.2 or later, in a folder of PATH";

const PAIRS: usize = 4;
/// A replica reports its syncs at least once a second, so a run must be longer than that.
const RUN: Duration = Duration::from_millis(2_500);

const WAITAOF: &str = "*4\r\n$7\r\nWAITAOF\r\n$1\r\n1\r\n$1\r\n1\r\n$1\r\n0\r\n";

/// The first that has `WAITAOF`.
pub fn program() -> Option<&'static str> {
    let mut known = ["valkey-server", "redis-server"].into_iter();
    known.find(|program| version(program).is_ok_and(|line| has_waitaof(&line)))
}

/// The line is like `Redis server v=7.0.15 sha=…`.
fn has_waitaof(line: &str) -> bool {
    let numbers = line.split_once("v=").unwrap_or_default().1.split('.');
    numbers.map_while(|it| it.parse::<u32>().ok()).ge([7, 2])
}

/// Only the rows that contain `only` are measured.
pub fn compare(place: &Path, program: &str, only: &str) -> Result<()> {
    let cluster = new_cluster(&place.join("replicated"))?;
    let servers = start(program, place)?;
    let other = Subject {
        processes: servers.iter().map(|(server, _)| server.id()).collect(),
        ..redis::subject(&servers[0])
    };
    println!("Relative to {}, with two replicas:\n", version(program)?);
    pairs::print_head();
    let loads = [(VALUE, 1), (VALUE, 50), (10_000, 1), (10_000, 50)];
    let loads = loads.into_iter().map(|(value, connections)| Load {
        operation: Operation::Set,
        connections,
        pipeline: 1,
        value,
    });
    for load in loads.filter(|load| cells(*load).contains(only)) {
        let [own, _] = subjects_of(&cluster)?;
        let sides = [own, other.clone()];
        let runs = pairs::in_turn(&sides, PAIRS, |port| run(port, load))?;
        pairs::print_rows(load, &sides, &runs);
    }
    Ok(())
}

/// The primary is the first. Returns when both replicas store its writes.
fn start(program: &str, place: &Path) -> Result<Vec<(Child, u16)>> {
    let start = |name: &str, flags: &[&str]| {
        std::fs::create_dir(place.join(name))?;
        redis::start_as(program, &place.join(name), flags)
    };
    let primary = start("primary", &["--repl-diskless-sync-delay", "0"])?;
    let mut client = Client::connect(primary.1, PATIENCE)?;
    let flags = ["--replicaof", "127.0.0.1", &primary.1.to_string()];
    let servers = vec![
        primary,
        start("replica-1", &flags)?,
        start("replica-2", &flags)?,
    ];
    let all = Reply::Array(vec![Reply::Integer(1), Reply::Integer(2)]);
    wait_for("both replicas", || {
        client.ask(&["SET", &key(0), ""]).ok()?;
        (client.ask(&["WAITAOF", "1", "2", "1500"]).ok()? == all).then_some(())
    })?;
    Ok(servers)
}

/// One thread serves all connections, as in `redis-benchmark`.
fn run(port: u16, load: Load) -> Result<Seen> {
    super::runtime()?.block_on(async {
        let mut sockets = Vec::new();
        for _ in 0..load.connections {
            let socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
            socket.set_nodelay(true)?;
            sockets.push(BufReader::new(socket));
        }
        let (end, mut tasks) = (Instant::now() + RUN, JoinSet::new());
        for (socket, seed) in sockets.into_iter().zip(1..) {
            tasks.spawn(write_until(end, socket, load, Rng::new(seed)));
        }
        let mut times = Vec::new();
        while let Some(ended) = tasks.join_next().await {
            times.extend(ended??);
        }
        Seen::of(times, 0, RUN)
    })
}

/// Returns the time of each write that was confirmed by `end`. The last ones may wait long, because no others follow.
async fn write_until(
    end: Instant,
    mut socket: BufReader<TcpStream>,
    load: Load,
    mut rng: Rng,
) -> Result<Vec<Duration>> {
    let bulk = |text: &str| format!("${}\r\n{text}\r\n", text.len());
    let rest = bulk(&"x".repeat(load.value)) + WAITAOF;
    let (mut times, mut replies) = (Vec::new(), String::new());
    loop {
        let key = bulk(&key(rng.below(load.keys()) as u32));
        let request = ["*3\r\n$3\r\nSET\r\n", &key, &rest].concat();
        let begin = Instant::now();
        socket.write_all(request.as_bytes()).await?;
        replies.clear();
        // The numbers are how many disks have the write: the server's own, and those of others.
        for expected in ["+OK", "*2", ":1", ":"] {
            let from = replies.len();
            socket.read_line(&mut replies).await?;
            let line = &replies[from..];
            ensure!(
                line.starts_with(expected) && line != ":0\r\n",
                "a write was not confirmed: {replies:?}"
            );
        }
        if Instant::now() > end {
            return Ok(times);
        }
        times.push(begin.elapsed());
    }
}

#[cfg(test)]
mod tests {
    use super::has_waitaof;

    #[test]
    fn only_a_release_with_waitaof_is_chosen() {
        for (line, has) in [
            ("Redis server v=7.0.15 sha=00000000:0", false),
            ("Redis server v=7.2.0 sha=00000000:0", true),
            ("Valkey server v=10.0.1 sha=30d80890:0", true),
            ("", false),
        ] {
            assert_eq!(has_waitaof(line), has, "{line}");
        }
    }
}
