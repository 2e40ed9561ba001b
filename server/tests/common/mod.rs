//! A cluster of three, and short ways to ask it. The programs `all` and `external` share this
//! module.
#![allow(dead_code, reason = "each program uses a part")]

pub mod contents;
pub mod import;
pub mod level_one;
pub mod mock_peer;
pub mod waiting;

use anyhow::{Context, Result, ensure};
use bytes::Bytes;
use flotilla_redis::{Value, Version, split_line};
use flotilla_soak::client::{Client, Reply};
use flotilla_soak::cluster::{Cluster, wait_for};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::Command;
use std::time::Duration;
use tempfile::TempDir;

pub fn three(set: &[&str]) -> Result<(Cluster, TempDir)> {
    servers(3, set)
}

pub fn unstarted(count: u16, set: &[&str]) -> Result<(Cluster, TempDir)> {
    let place = tempfile::tempdir()?;
    let program = Path::new(env!("CARGO_BIN_EXE_flotilla"));
    Ok((Cluster::new(program, place.path(), count, set)?, place))
}

pub fn servers(count: u16, set: &[&str]) -> Result<(Cluster, TempDir)> {
    let (mut cluster, place) = unstarted(count, set)?;
    cluster.start_all()?;
    cluster.wait_until_whole()?;
    Ok((cluster, place))
}

/// Sends a command, and returns the reply as `redis-cli` prints it, in one line.
pub fn ask(cluster: &Cluster, node: usize, line: &str) -> Result<String> {
    let mut client = wait_for("the server to listen", || cluster.client(node).ok())?;
    Ok(text(client.ask(&line.split(' ').collect::<Vec<_>>())?))
}

fn text(reply: Reply) -> String {
    match reply {
        Reply::Status(text) | Reply::Error(text) => text,
        Reply::Integer(number) => number.to_string(),
        Reply::Bulk(bytes) => String::from_utf8_lossy(&bytes).into(),
        Reply::Nil => "(nil)".into(),
        Reply::Array(all) => all.into_iter().map(text).collect::<Vec<_>>().join(" "),
    }
}

/// Sets `count` keys, each with an entry of its own.
pub fn write(cluster: &Cluster, node: usize, prefix: &str, count: u32) -> Result<()> {
    (0..count).try_for_each(|number| {
        let reply = ask(cluster, node, &format!("SET {prefix}{number} 1"))?;
        ensure!(reply == "OK", "{reply}");
        Ok(())
    })
}

pub fn restart(cluster: &mut Cluster, node: usize, set: &[&str]) -> Result<()> {
    cluster.stop(node)?;
    let flags: Vec<&str> = set.iter().flat_map(|setting| ["--set", setting]).collect();
    cluster.start_with(node, &flags)?;
    cluster.wait_until_whole()
}

pub fn stop_all(cluster: &mut Cluster) -> Result<()> {
    cluster.nodes().try_for_each(|node| cluster.stop(node))
}

/// Waits until all servers have this many keys themselves.
pub fn wait_for_keys(cluster: &Cluster, keys: u32) -> Result<()> {
    let has = |node| cluster.info(node, "cache_keys") == Some(keys.to_string());
    wait_for(&format!("{keys} keys everywhere"), || {
        cluster.nodes().all(has).then_some(())
    })
}

pub fn number(cluster: &Cluster, node: usize, name: &str) -> Result<u64> {
    wait_for(name, || cluster.info(node, name)?.parse().ok())
}

/// Sets the keys with these numbers, a hundred at a time.
pub fn fill(client: &mut Client, numbers: std::ops::Range<u32>, value: &str) -> Result<()> {
    let keys: Vec<String> = numbers.map(|number| format!("{number:010}")).collect();
    for keys in keys.chunks(100) {
        let pairs = keys.iter().flat_map(|key| [key, value]);
        let reply = text(client.ask(&["MSET"].into_iter().chain(pairs).collect::<Vec<_>>())?);
        ensure!(reply == "OK", "{reply}");
    }
    Ok(())
}

/// A client connection that reads all types of RESP2 and RESP3.
pub struct Connection {
    socket: TcpStream,
    input: Vec<u8>,
}

impl Connection {
    pub fn to(port: u16) -> Result<Connection> {
        let socket = TcpStream::connect(("127.0.0.1", port))?;
        socket.set_read_timeout(Some(Duration::from_secs(60)))?;
        Ok(Connection {
            socket,
            input: Vec::new(),
        })
    }

    /// Sends a command and returns its reply. The line is split as `redis-cli` would.
    pub fn ask(&mut self, line: &str) -> Result<Value> {
        self.ask_words(&split_line(line.as_bytes()).expect("quotes are closed"))
    }

    /// Sends a command, and returns the reply in one line.
    pub fn text(&mut self, line: &str) -> Result<String> {
        Ok(match self.ask(line)? {
            Value::Bulk(text) | Value::Status(text) => String::from_utf8_lossy(&text).into(),
            other => other.to_string(),
        })
    }

    pub fn ask_words(&mut self, words: &[Bytes]) -> Result<Value> {
        self.ask_bytes(
            &Value::from_iter(words.iter().cloned().map(Value::Bulk)).encoded(Version::Resp2),
        )
    }

    pub fn ask_bytes(&mut self, bytes: &[u8]) -> Result<Value> {
        self.socket.write_all(bytes)?;
        let mut piece = [0; 16 << 10];
        loop {
            let mut rest = &self.input[..];
            if let Some(value) = Value::decode(&mut rest) {
                self.input = rest.to_vec();
                return Ok(value);
            }
            let read = self.socket.read(&mut piece)?;
            ensure!(read > 0, "the server has closed the connection");
            self.input.extend_from_slice(&piece[..read]);
        }
    }
}

pub fn program() -> Command {
    Command::new(env!("CARGO_BIN_EXE_flotilla"))
}

/// Returns what the program prints, on both outputs. `Err` if it fails.
pub fn output(command: &mut Command) -> Result<String> {
    let output = command.output()?;
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    ensure!(output.status.success(), "{text}");
    Ok(text)
}

/// Runs a command of the program against a server.
pub fn operate(cluster: &Cluster, node: usize, line: &str) -> Result<String> {
    output(
        program()
            .args(line.split(' '))
            .args(["--address", &format!("localhost:{}", cluster.port(node))]),
    )
}

/// Waits until `flotilla status` prints these words, and returns all that it printed.
pub fn wait_for_status(cluster: &Cluster, node: usize, words: &str) -> Result<String> {
    let status = || operate(cluster, node, "status");
    wait_for(words, || status().ok().filter(|text| text.contains(words)))
        .with_context(|| format!("{:?}", status()))
}

/// Fails unless the program has failed with these words.
#[track_caller]
pub fn refused(result: Result<String>, words: &str) {
    assert!(
        result
            .as_ref()
            .is_err_and(|error| error.to_string().contains(words)),
        "no \"{words}\" in {result:?}"
    );
}
