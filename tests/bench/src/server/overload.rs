//! More and more clients fill the links or the processor of three servers behind relays. The mixed
//! loads show what happens to cheap commands beside costly ones, or while disks stall.
//!
//! Each write is a transaction that also appends its name to a list. In the end, that list shows
//! which writes were lost, doubled, or applied without a reply.

mod load;

use anyhow::{Result, bail, ensure};
use clap::{Parser, ValueEnum};
use flotilla_core::types::Rng;
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server, wait_for};
use flotilla_soak::mock_system;
use flotilla_soak::relay::{Link, Relay};
use load::{BITS_PER_SECOND, Group, Load, UNLIMITED, VALUE_BYTES};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use std::{fs, io, thread};

const DISK_STALL: Duration = Duration::from_millis(1_200);
const BETWEEN_STALLS: Duration = Duration::from_secs(2);
const SLOW_DISK_BYTES_PER_SECOND: u64 = 5_000_000;

#[derive(Parser)]
struct Options {
    /// What makes the writes slow
    #[arg(
        long,
        value_delimiter = ',',
        default_value = "requests,replies,mixed-jobs,scripts,replies-and-cheap,one-slow-script"
    )]
    loads: Vec<Load>,
    /// How many clients write
    #[arg(long, value_delimiter = ',', default_value = "3,30,100", value_parser = clap::value_parser!(u32).range(1..=1_000))]
    clients: Vec<u32>,
    /// The server of the clients
    #[arg(long, value_delimiter = ',', default_value = "leader,follower")]
    at: Vec<Role>,
    /// How long the clients of each row write
    #[arg(long, default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..=100))]
    seconds: u64,
    /// How often the loop of a script turns
    #[arg(long, default_value_t = 10_000_000)]
    turns: u32,
    /// Kill the leader in the middle of each row
    #[arg(long)]
    kill: bool,
    /// Another build of the server
    #[arg(long)]
    program: Option<PathBuf>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Role {
    Leader,
    Follower,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Outcome {
    Succeeded,
    Refused,
    /// The reply says so, or the connection has ended.
    Uncertain,
}

struct Write {
    name: String,
    outcome: Outcome,
    sent_at: Instant,
    ended_at: Instant,
}

pub fn run() -> Result<()> {
    let options = Options::parse_from(std::env::args().skip(1));
    println!(
        "| load | at | clients | successes/s | p50 ms | p99 ms | refused | uncertain | applied without a reply | lost | doubled | new terms |"
    );
    println!("|---|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|");
    for &load in &options.loads {
        // The leader's replies cross no link.
        let is_slow = |role: &&Role| !load.pops() || **role != Role::Leader;
        for &role in options.at.iter().filter(is_slow) {
            for &clients in &options.clients {
                for cells in measure(&options, load, role, clients)? {
                    println!("| {} | {} | {cells} |", name_of(&load), name_of(&role));
                }
            }
        }
    }
    Ok(())
}

fn name_of(value: &impl ValueEnum) -> String {
    let value = value.to_possible_value().expect("no value is hidden");
    value.get_name().into()
}

/// Runs one load on a new cluster, and returns a row of figures for each group of clients.
fn measure(options: &Options, load: Load, role: Role, clients: u32) -> Result<Vec<String>> {
    let dir = super::temp_dir()?;
    let program = options.program.clone().map_or_else(built_server, Ok)?;
    let mut cluster = Cluster::new(&program, dir.path(), 3, &[])?;
    let stall_marker = dir.path().join("stalled");
    let disk = match load {
        Load::DiskStalls => Some(format!("MOCK_DISK_HANGS='{}'", stall_marker.display())),
        Load::SlowDisks => Some(format!(
            "MOCK_DISK_BYTES_PER_SECOND={SLOW_DISK_BYTES_PER_SECOND}"
        )),
        _ => None,
    };
    let relays = start_behind_relays(&mut cluster, dir.path(), disk)?;
    if load.pops() {
        let carried = options.seconds * BITS_PER_SECOND / 8 / VALUE_BYTES as u64;
        push_jobs(&cluster, load, 2 * carried + u64::from(clients))?;
    }

    let leader = cluster.wait_for_leader()?;
    let first_term = term(&cluster)?;
    let mut ports = cluster.ports().to_vec();
    ports.rotate_left(leader - usize::from(role == Role::Leader));
    set_links(&relays, load.link());

    let groups = load.groups(clients, options.turns);
    let duration = Duration::from_secs(options.seconds);
    let end = Instant::now() + duration;
    let writes = thread::scope(|scope| -> Result<Vec<Vec<Write>>> {
        let threads = groups
            .iter()
            .map(|group| scope.spawn(|| run_group(end, group, &ports)));
        let threads = Vec::from_iter(threads);
        if load == Load::DiskStalls {
            scope.spawn(|| stall_disks(end, &stall_marker).expect("the directory is writable"));
        }
        if options.kill {
            thread::sleep(duration / 2);
            cluster.kill(leader)?;
        }
        threads
            .into_iter()
            .map(|thread| thread.join().expect("it does not panic"))
            .collect()
    })?;

    set_links(&relays, UNLIMITED);
    let new_terms = term(&cluster)? - first_term;
    let rows = groups.iter().zip(&writes).map(|(group, writes)| {
        let Group { clients, name, .. } = group;
        let speed = speed(writes, end, duration);
        let errors = errors(&cluster, writes)?;
        Ok(format!(
            "{clients} {name} | {speed} | {errors} | {new_terms}"
        ))
    });
    rows.collect()
}

/// Formats the rate of the successes up to `end`, and the p50 and p99 latency of all successes.
fn speed(writes: &[Write], end: Instant, duration: Duration) -> String {
    let successes = writes
        .iter()
        .filter(|write| write.outcome == Outcome::Succeeded);
    let in_time = successes.clone().filter(|write| write.ended_at <= end);
    let rate = in_time.count() as f64 / duration.as_secs_f64();

    let mut latencies = Vec::from_iter(successes.map(|write| write.ended_at - write.sent_at));
    latencies.sort();
    let [p50, p99] = [50, 99].map(|percent| {
        let latency = latencies.get(latencies.len() * percent / 100);
        latency.map_or("-".into(), |latency| latency.as_millis().to_string())
    });
    format!("{rate:.1} | {p50} | {p99}")
}

/// Starts the servers. With `disk`, a variable of [`mock_system`], they get a mock disk.
fn start_behind_relays(
    cluster: &mut Cluster,
    dir: &Path,
    disk: Option<String>,
) -> Result<Vec<Relay>> {
    let mut export = None;
    if let Some(variable) = disk {
        let library = mock_system::compile(dir)?;
        export = Some(format!(
            "export LD_PRELOAD='{}' {variable}",
            library.display()
        ));
    }

    let mut relays = Vec::new();
    for node in cluster.nodes() {
        let relay = Relay::listen(cluster.peer_port(node), 3)?;
        let setting = relay.setting();
        match &export {
            Some(export) => {
                cluster.start_after(node, &format!("{export}; set -- \"$@\" --set '{setting}'"))?
            }
            None => cluster.start_with(node, &["--set", &setting])?,
        }
        relays.push(relay);
    }
    cluster.wait_until_whole()?;
    Ok(relays)
}

/// Stalls all disks again and again. No sync returns while the file `marker` exists.
fn stall_disks(end: Instant, marker: &Path) -> io::Result<()> {
    while Instant::now() + BETWEEN_STALLS + DISK_STALL < end {
        thread::sleep(BETWEEN_STALLS);
        fs::write(marker, "")?;
        thread::sleep(DISK_STALL);
        fs::remove_file(marker)?;
    }
    Ok(())
}

fn set_links(relays: &[Relay], link: Link) {
    for relay in relays {
        (1..=3).for_each(|from| relay.route_from(from).set_link(link));
    }
}

/// Fills the list until it has `large_jobs` large ones. Each run gets the same sequence of sizes.
fn push_jobs(cluster: &Cluster, load: Load, mut large_jobs: u64) -> Result<()> {
    let mut client = cluster.client(cluster.wait_for_leader()?)?;
    let mut rng = Rng::new(1);
    while large_jobs > 0 {
        let bytes = load.job_bytes(&mut rng);
        large_jobs -= u64::from(bytes == VALUE_BYTES);
        let reply = client.ask(&["RPUSH", "jobs", &"x".repeat(bytes)])?;
        ensure!(matches!(reply, Reply::Integer(_)), "RPUSH got {reply:?}");
    }
    cluster.wait_until_whole()
}

fn term(cluster: &Cluster) -> Result<u64> {
    wait_for("a leader", || {
        cluster.info(cluster.leader()?, "raft_term")?.parse().ok()
    })
}

/// Runs each client of the group in a thread, and returns all their writes.
fn run_group(end: Instant, group: &Group, ports: &[u16]) -> Result<Vec<Write>> {
    thread::scope(|scope| {
        let spawn = |client| scope.spawn(move || write_until(end, client, ports, group));
        let mut writes = Vec::new();
        for thread in Vec::from_iter((0..group.clients).map(spawn)) {
            writes.extend(thread.join().expect("it does not panic")?);
        }
        Ok(writes)
    })
}

/// Sends one write after the other to the first port, and to the second if that server is killed.
fn write_until(end: Instant, number: u32, ports: &[u16], group: &Group) -> Result<Vec<Write>> {
    let mut client = Client::connect(ports[0], PATIENCE)?;
    let command = Vec::from_iter(group.command.iter().map(String::as_str));
    thread::sleep(group.spread * number / group.clients);

    let mut writes = Vec::new();
    while Instant::now() < end {
        let name = format!("{}:{number}:{}", group.name, writes.len());
        let sent_at = Instant::now();
        let outcome = match transaction(&mut client, &command, &name) {
            // A follower that has become the leader soon empties the list of jobs.
            Ok(Reply::Array(replies)) if replies.contains(&Reply::Nil) => break,
            Ok(Reply::Array(replies)) if !matches!(replies[..], [Reply::Error(_), ..]) => {
                Outcome::Succeeded
            }
            Ok(Reply::Error(error)) if error.starts_with("CLUSTERDOWN") => Outcome::Refused,
            Ok(Reply::Error(error)) if error.starts_with("UNCERTAIN") => Outcome::Uncertain,
            Ok(other) => bail!("{} got {other:?}", command[0]),
            Err(_) => {
                client = Client::connect(ports[1], PATIENCE)?;
                Outcome::Uncertain
            }
        };
        writes.push(Write {
            name,
            outcome,
            sent_at,
            ended_at: Instant::now(),
        });
        thread::sleep(group.pause);
    }
    Ok(writes)
}

/// Returns the reply to EXEC.
fn transaction(client: &mut Client, command: &[&str], name: &str) -> io::Result<Reply> {
    let commands = [&["MULTI"], command, &["RPUSH", "applied", name], &["EXEC"]];
    client.send_all(&commands)?;
    for _ in 1..commands.len() {
        client.receive()?;
    }
    client.receive()
}

/// Compares what the clients were told with what the cluster has applied.
fn errors(cluster: &Cluster, writes: &[Write]) -> Result<String> {
    let names = wait_for("the list of applied writes", || {
        let mut client = cluster.client(cluster.leader()?).ok()?;
        match client.ask(&["LRANGE", "applied", "0", "-1"]) {
            Ok(Reply::Array(names)) => Some(names),
            _ => None,
        }
    })?;
    let mut copies = BTreeMap::new();
    for name in names {
        if let Reply::Bulk(name) = name {
            *copies.entry(name).or_insert(0) += 1;
        }
    }

    let is_applied = |write: &&Write| copies.contains_key(write.name.as_bytes());
    let with = |outcome| writes.iter().filter(move |write| write.outcome == outcome);
    if let Some(write) = with(Outcome::Refused).find(is_applied) {
        bail!("the write {} was refused, and is applied", write.name);
    }
    let counts = [
        with(Outcome::Refused).count(),
        with(Outcome::Uncertain).count(),
        with(Outcome::Uncertain).filter(is_applied).count(),
        with(Outcome::Succeeded)
            .filter(|write| !is_applied(write))
            .count(),
        writes
            .iter()
            .filter(|write| copies.get(write.name.as_bytes()) > Some(&1))
            .count(),
    ];
    Ok(counts.map(|count| count.to_string()).join(" | "))
}
