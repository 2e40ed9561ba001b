//! Starts a built `flotilla`, and talks to it.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};

/// How long the program may take to start or to answer on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A running `flotilla`, which is killed on drop. The servers of `flotilla dev` stop when it ends.
pub(crate) struct ServerProcess {
    process: Child,
    lines: mpsc::Receiver<String>,
}

impl ServerProcess {
    pub(crate) fn start(command: impl Into<Command>) -> Result<ServerProcess> {
        let mut process = command.into().stdout(Stdio::piped()).spawn()?;
        let output = BufReader::new(process.stdout.take().context("it is piped")?);
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                eprintln!("{line}");
                let _ = sender.send(line);
            }
        });
        Ok(ServerProcess { process, lines })
    }

    /// Waits for the next line with these words, and returns what follows them.
    pub(crate) fn wait_for(&self, words: &str) -> Result<String> {
        let began = Instant::now();
        loop {
            let line = self
                .lines
                .recv_timeout(TIMEOUT.saturating_sub(began.elapsed()));
            let line = line.with_context(|| format!("the program did not say \"{words}\""))?;
            if let Some((_, rest)) = line.split_once(words) {
                return Ok(rest.to_owned());
            }
        }
    }
}

impl Drop for ServerProcess {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

pub(crate) fn wait_until(what: &str, is_true: impl Fn() -> bool) -> Result<()> {
    let began = Instant::now();
    while !is_true() {
        ensure!(began.elapsed() < TIMEOUT, "timed out waiting until {what}");
        thread::sleep(Duration::from_millis(100));
    }
    Ok(())
}

/// Finds a first port for `flotilla dev`. Its three servers use the ports from there on, and those
/// 100 above.
pub(crate) fn free_port() -> Result<u16> {
    let is_free = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
    let fits = |first: &u16| (0..3).chain(100..103).all(|offset| is_free(first + offset));
    (23_000..24_000).find(fits).context("no port is free")
}

/// Sends one command of Redis. The server closes the connection after QUIT, which ends the reply.
pub(crate) fn ask_redis(port: u16, command: &str, expected: &str) -> Result<()> {
    let request = format!("{command}\r\nQUIT\r\n");
    ask(port, &request, &format!("{expected}\r\n+OK\r\n"))
}

pub(crate) fn ask(port: u16, request: &str, expected: &str) -> Result<()> {
    let mut socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    socket.write_all(request.as_bytes())?;
    let mut reply = String::new();
    socket.read_to_string(&mut reply)?;
    ensure!(
        reply.ends_with(expected),
        "{request:?} got {reply:?} instead of {expected:?}"
    );
    Ok(())
}
