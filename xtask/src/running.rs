//! Starts a built `flotilla`, and talks to it.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, ensure};

/// How long the program may take to start or to answer on a busy machine.
const PATIENCE: Duration = Duration::from_secs(60);

/// The servers of `flotilla dev` stop when it ends.
pub(crate) struct Running(Child);

impl Running {
    /// Returns when the program has printed these words.
    pub(crate) fn until(command: &mut Command, words: &'static str) -> Result<Running> {
        let mut running = Running(command.stdout(Stdio::piped()).spawn()?);
        let output = BufReader::new(running.0.stdout.take().context("it is piped")?);
        let (ready, is_ready) = mpsc::channel();
        thread::spawn(move || {
            for line in output.lines().map_while(Result::ok) {
                eprintln!("{line}");
                if line.contains(words) {
                    let _ = ready.send(());
                }
            }
        });
        let started = is_ready.recv_timeout(PATIENCE);
        started.with_context(|| format!("{command:?} did not say \"{words}\""))?;
        Ok(running)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Three servers use the ports from the first one on, and those 100 above.
pub(crate) fn free_port() -> Result<u16> {
    let is_free = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok();
    let fits = |first: &u16| (0..3).chain(100..103).all(|place| is_free(first + place));
    (30_000..32_000).find(fits).context("no port is free")
}

pub(crate) fn ask(port: u16, request: &str, expected: &str) -> Result<()> {
    let mut socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    socket.set_read_timeout(Some(PATIENCE))?;
    socket.write_all(request.as_bytes())?;
    let mut reply = String::new();
    socket.read_to_string(&mut reply)?;
    ensure!(
        reply.ends_with(expected),
        "{request:?} got {reply:?} instead of {expected:?}"
    );
    Ok(())
}
