//! Measures the CPU time of every family of commands, on one server beside one Valkey. Both fsync
//! each write, and get the same requests through a socket.

mod loads;

use super::pairs::wait_until_idle;
use super::process::{self, Usage};
use super::{VALKEY, redis, temp_dir, version};
use anyhow::{Context, Result};
use clap::Parser;
use flotilla_soak::client::Client;
use flotilla_soak::cluster::{Cluster, PATIENCE, built_server};
use loads::{CHANNEL, Commands, LOADS, Load};
use std::path::PathBuf;
use std::time::Duration;

const CONNECTIONS: usize = 4;
/// How many requests a connection sends before it waits for their replies.
const PIPELINE: usize = 32;
/// How many different pipelines a load sends in turn.
const PIPELINES: usize = 32;
/// How many commands are sent together to create a load's data.
const FILL_PIPELINE: usize = 1_000;
/// How often the servers take turns on a load.
const TURNS: u32 = 2;
/// The CPU time that a server uses in each turn.
const TURN_TIME: Duration = Duration::from_millis(200);

#[derive(Parser)]
#[command(name = "bench commands")]
struct Options {
    /// Benchmark another server binary
    #[arg(long, value_name = "PATH")]
    program: Option<PathBuf>,
    /// The numbers of members in each collection. Strings grow in proportion
    #[arg(
        long,
        value_name = "LIST",
        value_delimiter = ',',
        default_value = "10,1000"
    )]
    #[arg(value_parser = clap::value_parser!(u64).range(1..=100_000))]
    sizes: Vec<u64>,
    /// Run this load instead of the built-in ones, such as 'ZRANGE zset 0 $rank' (repeatable)
    #[arg(long, value_name = "COMMANDS")]
    load: Vec<String>,
}

struct Server {
    port: u16,
    process: u32,
}

/// The CPU time of one request on each server, in microseconds.
struct Row<'a> {
    load: Load<'a>,
    flotilla: f64,
    valkey: f64,
}

impl Row<'_> {
    fn ratio(&self) -> f64 {
        self.flotilla / self.valkey
    }
}

pub fn run() -> Result<()> {
    let options = Options::parse_from(std::env::args().skip(1));
    let texts = match &options.load[..] {
        [] => LOADS.to_vec(),
        given => given.iter().map(String::as_str).collect(),
    };
    let mut loads = Vec::new();
    for size in options.sizes {
        for text in &texts {
            loads.push(Load::parse(text, size).with_context(|| format!("`{text}`"))?);
        }
    }

    let valkey_version = version(VALKEY)?;
    let dir = temp_dir()?;
    let program = options.program.map_or_else(built_server, Ok)?;
    let mut cluster = Cluster::new(&program, dir.path(), 1, &[])?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    let (valkey, valkey_port) = redis::start_as(VALKEY, dir.path(), &[])?;
    let servers = [
        Server {
            port: cluster.port(1),
            process: cluster.processes()[0],
        },
        Server {
            port: valkey_port,
            process: valkey.id(),
        },
    ];

    let mut rows = Vec::new();
    for load in loads {
        let text = load.text;
        let row = measure(load, &servers).with_context(|| format!("`{text}`"))?;
        eprintln!("{:.2} for {text}, at size {}", row.ratio(), row.load.size);
        rows.push(row);
    }

    println!(
        "{}, {} cores. {valkey_version}.\n\
         CPU time per request, from {CONNECTIONS} connections with pipelines of {PIPELINE}:\n",
        process::processor_name()?,
        std::thread::available_parallelism()?,
    );
    print_table(rows);
    Ok(())
}

/// Prints the rows, the worst first, and the geometric mean of their ratios.
fn print_table(mut rows: Vec<Row<'_>>) {
    rows.sort_by(|one, other| other.ratio().total_cmp(&one.ratio()));
    println!("| family | load | size | Flotilla, µs | Valkey, µs | ratio |");
    println!("|---|---|--:|--:|--:|--:|");
    for row in &rows {
        println!(
            "| {} | `{}` | {} | {:.2} | {:.2} | {:.2} |",
            row.load.family.name(),
            row.load.text,
            row.load.size,
            row.flotilla,
            row.valkey,
            row.ratio()
        );
    }

    let logarithms: f64 = rows.iter().map(|row| row.ratio().ln()).sum();
    let mean = (logarithms / rows.len() as f64).exp();
    println!("\nGeometric mean of {} loads: {mean:.2}", rows.len());
}

fn measure<'a>(load: Load<'a>, servers: &[Server; 2]) -> Result<Row<'a>> {
    let data = load.data();
    for server in servers {
        let mut client = Client::connect(server.port, PATIENCE)?;
        for commands in data.chunks(FILL_PIPELINE) {
            client.send_all(commands)?;
            redis::receive(&mut client, commands.len())?;
        }
    }
    wait_until_idle(&servers.each_ref().map(|server| server.process))?;

    let requests = Vec::from_iter(load.requests().take(PIPELINE * PIPELINES));
    let pipelines = Vec::from_iter(requests.chunks(PIPELINE).map(<[Commands]>::concat));
    let mut micros = [0.0; 2];
    for _ in 0..TURNS {
        for (server, micros) in servers.iter().zip(&mut micros) {
            *micros += take_turn(server, &pipelines)? / f64::from(TURNS);
        }
    }

    let [flotilla, valkey] = micros;
    Ok(Row {
        load,
        flotilla,
        valkey,
    })
}

/// Sends pipelines until the server has used [`TURN_TIME`]. Returns its microseconds per request.
fn take_turn(server: &Server, pipelines: &[Commands]) -> Result<f64> {
    let connect = || Client::connect(server.port, PATIENCE);
    let mut clients = Vec::new();
    for _ in 0..CONNECTIONS {
        clients.push(connect()?);
    }
    let mut subscriber = connect()?;
    subscriber.ask(&["SUBSCRIBE", CHANNEL])?;

    // All pipelines have the same commands, with other arguments.
    let replies = pipelines[0].len();
    let is_message = |words: &&Vec<String>| words[0] == "PUBLISH" && words[1] == CHANNEL;
    let messages = CONNECTIONS * pipelines[0].iter().filter(is_message).count();

    let cpu_time = || Usage::of(&[server.process]).map(|usage| usage.cpu_time);
    let before = cpu_time()?;
    let mut used = Duration::ZERO;
    let mut requests = 0;
    let mut pipelines = pipelines.iter().cycle();
    while used < TURN_TIME {
        for (client, pipeline) in clients.iter_mut().zip(&mut pipelines) {
            client.send_all(pipeline)?;
        }
        for client in &mut clients {
            redis::receive(client, replies)?;
        }
        redis::receive(&mut subscriber, messages)?;
        requests += CONNECTIONS * PIPELINE;
        used = cpu_time()? - before;
    }
    Ok(used.as_secs_f64() * 1e6 / requests as f64)
}
