//! Three Redis servers and three Sentinels as processes, to compare with.
//! <https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/>
//!
//! Redis runs with `appendfsync always`, and its Sentinels with a quorum of 2 and
//! `down-after-milliseconds 1000`. Clients don't use `WAIT`, so what Redis loses depends on how far
//! its replicas lag. On one machine they hardly lag, so this says little about its losses on a real
//! network.

use crate::client::{Client, Reply};
use crate::cluster::{free_ports, send_signal, wait_for};
use crate::jobs::{Connect, Store};
use anyhow::{Context, Result};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

const SERVERS: usize = 3;
const NAME: &str = "jobs";

/// Each write is on the master's disk before it is acknowledged. A replica need not wait for a full
/// copy.
const SERVER_SETTINGS: &str =
    "appendonly yes\nappendfsync always\nsave \"\"\nrepl-diskless-sync-delay 0\n";

/// The Sentinels' timeouts, this one and the next, in milliseconds. The defaults are 30 and 180
/// seconds.
const DOWN_AFTER: u32 = 1_000;
const FAILOVER_TIMEOUT: u32 = 5_000;

pub struct Sentinel {
    dir: PathBuf,
    /// The ports of the servers, then of the Sentinels.
    ports: Vec<u16>,
    running: Vec<Option<Child>>,
}

impl Sentinel {
    /// Starts all six processes. `set` has further settings of the servers, as `name=value`.
    pub fn start(dir: &Path, set: &[&str]) -> Result<Sentinel> {
        let mut all = Sentinel {
            dir: dir.into(),
            ports: free_ports(2 * SERVERS as u16),
            running: (0..2 * SERVERS).map(|_| None).collect(),
        };

        let master = all.ports[0];
        let more = String::from_iter(
            set.iter()
                .map(|setting| setting.replacen('=', " ", 1) + "\n"),
        );
        for (node, port) in all.ports.clone().into_iter().enumerate() {
            let settings = match node {
                0 => format!("{SERVER_SETTINGS}{more}"),
                1..SERVERS => format!("{SERVER_SETTINGS}{more}replicaof 127.0.0.1 {master}\n"),
                _ => format!(
                    "sentinel monitor {NAME} 127.0.0.1 {master} 2\n\
                     sentinel down-after-milliseconds {NAME} {DOWN_AFTER}\n\
                     sentinel failover-timeout {NAME} {FAILOVER_TIMEOUT}\n"
                ),
            };

            fs::create_dir(all.directory(node))?;
            let file = all.directory(node).join("redis.conf");
            fs::write(file, format!("bind 127.0.0.1\nport {port}\n{settings}"))?;
            Store::start(&mut all, node)?;
            wait_for("Redis to listen; are its settings right?", || {
                all.client(node)
            })?;
        }
        Ok(all)
    }

    fn directory(&self, node: usize) -> PathBuf {
        self.dir.join(node.to_string())
    }

    fn client(&self, node: usize) -> Option<Client> {
        Client::connect(self.ports[node], Duration::from_secs(1)).ok()
    }

    fn process(&mut self, node: usize) -> Result<&mut Child> {
        self.running[node].as_mut().context("it does not run")
    }

    /// Whether this Sentinel knows the others, and could promote either replica.
    fn is_ready(&self, sentinel: usize) -> Option<()> {
        let mut client = self.client(sentinel)?;
        for (subcommand, wanted) in [
            ("SENTINELS", &[("flags", "sentinel")][..]),
            (
                "REPLICAS",
                &[("flags", "slave"), ("master-link-status", "ok")],
            ),
        ] {
            let Reply::Array(others) = client.ask(&["SENTINEL", subcommand, NAME]).ok()? else {
                return None;
            };
            let is_healthy = |other: &&Reply| {
                wanted
                    .iter()
                    .all(|(name, value)| has_field(other, name, value))
            };
            if others.iter().filter(is_healthy).count() != SERVERS - 1 {
                return None;
            }
        }
        Some(())
    }
}

fn has_field(fields: &Reply, name: &'static str, value: &'static str) -> bool {
    let pair = [name, value].map(|text| Reply::Bulk(text.into()));
    matches!(fields, Reply::Array(fields) if fields.as_chunks().0.contains(&pair))
}

/// The port of the master, as one Sentinel knows it.
fn master_of(sentinel: u16) -> Option<u16> {
    let mut client = Client::connect(sentinel, Duration::from_secs(1)).ok()?;
    let Reply::Array(address) = client
        .ask(&["SENTINEL", "GET-MASTER-ADDR-BY-NAME", NAME])
        .ok()?
    else {
        return None;
    };
    let Reply::Bulk(port) = address.last()? else {
        return None;
    };
    std::str::from_utf8(port).ok()?.parse().ok()
}

impl Store for Sentinel {
    /// As <https://redis.io/docs/latest/develop/reference/sentinel-clients/> demands: ask a
    /// Sentinel, then check the role.
    fn connector(&self, timeout: Duration) -> Connect {
        let sentinels = self.ports[SERVERS..].to_vec();
        Box::new(move |attempt| {
            let mut client =
                Client::connect(master_of(sentinels[attempt % SERVERS])?, timeout).ok()?;
            (client.info("role").ok()? == "master").then_some(client)
        })
    }

    /// Returns the master, if all Sentinels agree on it.
    fn leader(&self, except: Option<usize>) -> Option<usize> {
        let (servers, sentinels) = self.ports.split_at(SERVERS);
        let masters: Vec<_> = sentinels.iter().map(|port| master_of(*port)).collect();
        let is_master = |port: &u16| masters.iter().all(|master| *master == Some(*port));
        servers
            .iter()
            .position(is_master)
            .filter(|node| Some(*node) != except)
    }

    fn wait_until_whole(&self) -> Result<()> {
        wait_for(
            "a master with two replicas, which all Sentinels know",
            || {
                let master = self.leader(None)?;
                for replica in (0..SERVERS).filter(|node| *node != master) {
                    let mut client = self.client(replica)?;
                    let follows_master = client.info("master_port").ok()?
                        == self.ports[master].to_string()
                        && client.info("master_link_status").ok()? == "up";
                    if !follows_master {
                        return None;
                    }
                }
                (SERVERS..2 * SERVERS).try_for_each(|sentinel| self.is_ready(sentinel))
            },
        )
    }

    fn kill(&mut self, node: usize) -> Result<()> {
        let process = self.process(node)?;
        Ok(process.kill().and_then(|()| process.wait()).map(drop)?)
    }

    fn start(&mut self, node: usize) -> Result<()> {
        let mut command = Command::new("redis-server");
        command
            .arg("./redis.conf")
            .args((node >= SERVERS).then_some("--sentinel"));
        command
            .current_dir(self.directory(node))
            .stdout(Stdio::null());
        self.running[node] = Some(command.spawn().context("can't run redis-server")?);
        Ok(())
    }

    fn signal(&mut self, node: usize, signal: &str) -> Result<()> {
        send_signal(self.process(node)?, signal)
    }
}

impl Drop for Sentinel {
    fn drop(&mut self) {
        for child in self.running.iter_mut().flatten() {
            let _ = child.kill().and_then(|()| child.wait());
        }
    }
}
