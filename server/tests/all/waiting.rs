//! Clients that wait: `blocking` for elements, `messages` as subscribers.

mod blocking;
mod messages;

use crate::common::Redis;
use anyhow::{Context, Result, ensure};
use flotilla_redis::Value;
use flotilla_soak::cluster::{Cluster, wait_for};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::Duration;

/// A connection that sends and receives apart.
struct Client {
    socket: TcpStream,
    input: Vec<u8>,
}

impl Client {
    fn to(port: u16) -> Result<Client> {
        let socket = wait_for("the server to listen", || {
            TcpStream::connect(("127.0.0.1", port)).ok()
        })?;
        socket.set_read_timeout(Some(Duration::from_secs(60)))?;
        socket.set_nodelay(true)?;
        let input = Vec::new();
        Ok(Client { socket, input })
    }

    /// Commands are separated by `; `.
    fn send(&mut self, lines: &str) -> Result<&mut Client> {
        let lines = lines.replace("; ", "\r\n") + "\r\n";
        self.socket.write_all(lines.as_bytes())?;
        Ok(self)
    }

    /// The next reply or message with its bytes. `None` if the server has closed the connection.
    fn next(&mut self) -> Result<Option<(Value, String)>> {
        let mut piece = [0; 16 << 10];
        loop {
            let is_push = self.input.starts_with(b">");
            let array = [
                if is_push { &b"*"[..] } else { b"" },
                &self.input[is_push.into()..],
            ]
            .concat();
            let mut rest = &array[..];
            if let Some(value) = Value::decode(&mut rest) {
                let bytes = Vec::from_iter(self.input.drain(..array.len() - rest.len()));
                return Ok(Some((value, String::from_utf8(bytes)?)));
            }
            match self.socket.read(&mut piece)? {
                0 => return Ok(None),
                read => self.input.extend_from_slice(&piece[..read]),
            }
        }
    }

    /// In one line, without quotes.
    fn receive(&mut self) -> Result<String> {
        let next = self.next()?;
        Ok(next.map_or("closed".into(), |(value, _)| {
            value.to_string().replace('"', "")
        }))
    }

    fn ask(&mut self, line: &str) -> Result<String> {
        self.send(line)?.receive()
    }
}

fn wait_for_blocked(port: u16, count: usize) -> Result<()> {
    let (mut client, field) = (Client::to(port)?, format!("blocked_clients:{count}\r"));
    wait_for(&field, || {
        let (_, info) = client.send("INFO clients").ok()?.next().ok()??;
        info.contains(&field).then_some(())
    })
}

/// Runs a dialogue with Flotilla and with Redis, in both versions, and compares the bytes of the replies. A line
/// names a client from `a` to `c`, how many replies it reads, and what it sends before. `a blocked` waits for that.
/// Each client has another server of the cluster.
fn compare(cluster: &Cluster, dialogue: &str) -> Result<()> {
    let redis = Redis::start()?;
    let run = |ports: &[u16], version: u8| -> Result<Vec<String>> {
        let mut clients = ports
            .iter()
            .map(|port| Client::to(*port))
            .collect::<Result<Vec<_>>>()?;
        for client in &mut clients {
            client.ask(&format!("HELLO {version}"))?;
            client.ask("FLUSHALL")?;
        }
        let mut transcript = Vec::new();
        for line in dialogue
            .lines()
            .map(str::trim)
            .filter(|line| !line.is_empty())
        {
            let (at, mut words) = (
                usize::from(line.as_bytes()[0] - b'a'),
                line[2..].splitn(2, ' '),
            );
            let Ok(replies) = words.next().unwrap_or_default().parse() else {
                wait_for_blocked(ports[at], 1).context(line.to_owned())?;
                continue;
            };
            words.try_for_each(|commands| clients[at].send(commands).map(drop))?;
            for _ in 0..replies {
                let (value, bytes) = clients[at]
                    .next()
                    .context(line.to_owned())?
                    .context("closed")?;
                transcript.push(match value {
                    Value::Error(text) => format!("{line}: {:?}", text.split(' ').next()),
                    _ => format!("{line}: {bytes:?}"),
                });
            }
        }
        Ok(transcript)
    };
    for version in [2, 3] {
        let (theirs, ours) = (run(&[redis.1; 3], version)?, run(cluster.ports(), version)?);
        for (ours, theirs) in ours.iter().zip(&theirs) {
            ensure!(
                ours == theirs,
                "RESP{version}\nFlotilla: {ours}\nRedis:    {theirs}"
            );
        }
    }
    Ok(())
}

/// Lets the others write so much while a follower is paused that it catches up by a snapshot.
const SHORT_LOG: [&str; 2] = ["snapshot.entries=20", "raft.trailing_entries=1"];

fn skip_entries(cluster: &mut Cluster, follower: usize, meanwhile: &str) -> Result<()> {
    let mut other = Client::to(cluster.port(follower % 3 + 1))?;
    cluster.signal(follower, "STOP")?;
    for number in 0..120 {
        let reply = other.ask(if number == 20 {
            meanwhile
        } else {
            "INCR counter"
        })?;
        ensure!(reply.parse::<u64>().is_ok(), "{reply}");
    }
    cluster.signal(follower, "CONT")
}
