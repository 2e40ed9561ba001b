//! The programs of others, and a running Redis.

use crate::common::Connection;
use anyhow::{Context, Result};
use flotilla_soak::cluster::{free_ports, wait_for};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// Where `cargo xtask test --all` installs clients and servers.
pub fn tools() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../target/tools")
}

/// Says what a test has left out. Unlike `eprintln!`, this is also shown for a test that passes.
pub fn note(text: &str) {
    let _ = writeln!(io::stderr(), "note: {text}");
}

/// The program that `FLOTILLA_REDIS` names, or the one that `cargo xtask test --all` has installed,
/// or the system's.
pub fn redis_server() -> PathBuf {
    let installed = tools().join("redis/bin/redis-server");
    let named = std::env::var_os("FLOTILLA_REDIS").map(PathBuf::from);
    named
        .or(installed.exists().then_some(installed))
        .unwrap_or("redis-server".into())
}

/// A real Redis, and its port.
pub struct Redis(Child, pub u16);

impl Redis {
    pub fn start() -> Result<Redis> {
        // SORT compares strings by the locale.
        Redis::start_with(Command::new(redis_server()).env("LC_ALL", "C"))
    }

    pub fn start_with(server: &mut Command) -> Result<Redis> {
        let port = free_ports(1)[0];
        server.args([
            "--bind",
            "127.0.0.1",
            "--port",
            &port.to_string(),
            "--save",
            "",
        ]);
        let child = server.stdout(Stdio::null()).spawn();
        let redis = Redis(
            child.context("install redis-server: cargo xtask test --only external")?,
            port,
        );
        let ping = || Connection::to(port)?.text("PING");
        wait_for("Redis to answer", || {
            ping().ok().filter(|reply| reply == "PONG")
        })?;
        Ok(redis)
    }
}

impl Drop for Redis {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}
