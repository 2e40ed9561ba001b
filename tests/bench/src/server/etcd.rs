//! etcd, and a client of its gRPC interface. Debian has no package of etcd's own benchmark.
//!
//! Each connection carries as many requests at once as the pipeline is long, and waits for all of
//! them, as `redis-benchmark` does.

use super::process::Child;
use super::{KEYS, Load, Measurement, Operation, SECONDS, VALUE_BYTES};
use anyhow::{Context, Result, ensure};
use bytes::{BufMut, Bytes, BytesMut};
use flotilla_core::types::Rng;
use flotilla_soak::cluster::{free_ports, wait_for};
use h2::client::SendRequest;
use http::Request;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// Starts a cluster. Returns also the port of its leader.
pub fn start(dir: &Path, servers: usize) -> Result<(Vec<Child>, u16)> {
    let ports = free_ports(servers as u16 * 2);
    let (clients, peers) = ports.split_at(servers);
    let address = |port: &u16| format!("http://127.0.0.1:{port}");
    let names = peers.iter().zip(1..);
    let cluster: Vec<String> = names
        .map(|(port, node)| format!("n{node}={}", address(port)))
        .collect();

    let start = |index: usize| {
        let client = address(&clients[index]);
        let peer = address(&peers[index]);
        let name = format!("n{}", index + 1);
        let mut command = Command::new("etcd");
        command.arg("--data-dir").arg(dir.join(&name));
        command.args(["--name", &name, "--logger", "zap", "--log-level", "error"]);
        command.args([
            "--listen-client-urls",
            &client,
            "--advertise-client-urls",
            &client,
        ]);
        command.args([
            "--listen-peer-urls",
            &peer,
            "--initial-advertise-peer-urls",
            &peer,
        ]);
        command.args(["--initial-cluster", &cluster.join(",")]);
        Child::start(&mut command)
    };
    let children = (0..servers).map(start).collect::<Result<_>>()?;

    let leader = || {
        clients
            .iter()
            .copied()
            .find(|port| leads(*port).unwrap_or(false))
    };
    let leader = wait_for("a leader of etcd", leader)?;
    Ok((children, leader))
}

fn leads(port: u16) -> Result<bool> {
    let mut socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    socket.write_all(b"GET /metrics HTTP/1.0\r\n\r\n")?;
    let mut text = String::new();
    socket.read_to_string(&mut text)?;
    Ok(text.contains("\netcd_server_is_leader 1\n"))
}

pub fn run(port: u16, load: Load) -> Result<Measurement> {
    super::runtime()?.block_on(run_all(port, load))
}

async fn run_all(port: u16, load: Load) -> Result<Measurement> {
    let mut connections = Vec::new();
    for _ in 0..load.connections {
        connections.push(connect(port).await?);
    }
    let begin = Instant::now();
    let mut tasks = JoinSet::new();
    for (connection, seed) in connections.into_iter().zip(1..) {
        tasks.spawn(ask_until_over(connection, load, Rng::new(seed), begin));
    }
    let mut answers = Vec::new();
    while let Some(ended) = tasks.join_next().await {
        answers.extend(ended??);
    }
    let times: Vec<Duration> = answers.iter().copied().flatten().collect();
    let refused = (answers.len() - times.len()) as u64;
    Measurement::of(times, refused, begin.elapsed())
}

async fn connect(port: u16) -> Result<SendRequest<Bytes>> {
    let socket = tokio::net::TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    socket.set_nodelay(true)?;
    let (sender, connection) = h2::client::handshake(socket).await?;
    // An error of the connection is one of its requests too.
    tokio::spawn(connection);
    Ok(sender)
}

/// Returns the time of each request, or `None` if it was refused.
async fn ask_until_over(
    connection: SendRequest<Bytes>,
    load: Load,
    mut rng: Rng,
    begin: Instant,
) -> Result<Vec<Option<Duration>>> {
    let mut answers = Vec::new();
    while begin.elapsed().as_secs_f64() < SECONDS {
        let mut batch = JoinSet::new();
        for _ in 0..load.pipeline {
            let key = format!("key:{:012}", rng.below(KEYS.into()));
            batch.spawn(ask(connection.clone(), load.operation, key));
        }
        while let Some(ended) = batch.join_next().await {
            answers.push(ended??);
        }
    }
    Ok(answers)
}

async fn ask(
    connection: SendRequest<Bytes>,
    operation: Operation,
    key: String,
) -> Result<Option<Duration>> {
    let begin = Instant::now();
    let (method, message) = match operation {
        Operation::Set => ("Put", fields(&[key.as_bytes(), &[b'x'; VALUE_BYTES]])),
        Operation::Get | Operation::LeaseGet | Operation::Script | Operation::Job => {
            ("Range", fields(&[key.as_bytes()]))
        }
    };
    let request = Request::post(format!("http://127.0.0.1/etcdserverpb.KV/{method}"))
        .header("content-type", "application/grpc")
        .header("te", "trailers")
        .body(())?;
    let (response, mut body) = connection.ready().await?.send_request(request, false)?;
    body.send_data(message, true)?;

    let response = response.await?;
    // Only a refusal has its status before the body. Its usual cause is that 5,000 writes are
    // queued.
    if response.headers().contains_key("grpc-status") {
        return Ok(None);
    }
    let mut answer = response.into_body();
    while let Some(bytes) = answer.data().await {
        answer.flow_control().release_capacity(bytes?.len())?;
    }

    let trailers = answer.trailers().await?;
    let trailers = trailers.context("gRPC ends with a status")?;
    let status = trailers.get("grpc-status");
    ensure!(
        status.is_some_and(|status| status == "0"),
        "etcd answered {trailers:?}"
    );
    Ok(Some(begin.elapsed()))
}

/// A gRPC message with the fields 1, 2 and so on, each of fewer than 128 bytes.
fn fields(values: &[&[u8]]) -> Bytes {
    let len: usize = values.iter().map(|value| value.len() + 2).sum();
    let mut message = BytesMut::new();
    // Not compressed.
    message.put_u8(0);
    message.put_u32(len as u32);
    for (value, number) in values.iter().zip(1_u8..) {
        // See <https://protobuf.dev/programming-guides/encoding/>.
        message.put_u8(number << 3 | 2);
        message.put_u8(value.len() as u8);
        message.put_slice(value);
    }
    message.freeze()
}
