//! Three servers, each behind a relay and with `server/tests/mock_system.c` in place of its disk.

use super::case::{Case, Fault};
use crate::cluster::{Cluster, built_server, free_ports};
use crate::relay::{Passes, Relay, Route};
use crate::usage::Usage;
use anyhow::{Result, ensure};
use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::{self, JoinHandle};
use std::time::Duration;
use tempfile::TempDir;

/// The servers' memory limit, in bytes. It is low, because the check of memory is only as tight as
/// the limits.
pub const MAXMEMORY: u64 = 32 << 20;
pub const MAXMEMORY_CLIENTS: u64 = 32 << 20;

/// How many lines of each server's log are printed after a failed round.
const LOG_LINES: usize = 8;

/// The cluster and its relays. All rounds use the same ports, because a process never gives any
/// back.
pub struct Servers {
    pub cluster: Cluster,
    pub http: Vec<u16>,
    relays: Vec<Relay>,
    settings: Vec<String>,
    rounds: u64,
    /// The lengths of the logs when the fault began.
    log_offsets: [usize; 3],
    mock: PathBuf,
    temp_dir: TempDir,
}

impl Servers {
    pub fn new(settings: &[String]) -> Result<Servers> {
        let temp_dir = tempfile::tempdir()?;
        let mock = crate::mock_system::compile(temp_dir.path())?;
        let limits = [
            &*format!("maxmemory={MAXMEMORY}"),
            &*format!("maxmemory-clients={MAXMEMORY_CLIENTS}"),
        ];
        let cluster = Cluster::new(&built_server()?, temp_dir.path(), 3, &limits)?;
        let relay = |node| Relay::listen(cluster.peer_port(node), 3);
        Ok(Servers {
            relays: cluster.nodes().map(relay).collect::<Result<_>>()?,
            cluster,
            http: free_ports(3),
            settings: settings.into(),
            rounds: 0,
            log_offsets: [0; 3],
            mock,
            temp_dir,
        })
    }

    fn dir(&self) -> PathBuf {
        self.temp_dir.path().join(self.rounds.to_string())
    }

    /// Returns the path of a marker file. While it exists, no sync of this server returns.
    fn hang_marker(&self, node: usize) -> PathBuf {
        self.dir().join(format!("hangs{node}"))
    }

    /// Returns the path of a symbolic link. The server blocks on every path that contains the
    /// link's text.
    fn block_link(&self, node: usize) -> PathBuf {
        self.dir().join(format!("blocked{node}"))
    }

    /// Returns the routes for which `wanted(caller, server)` holds.
    fn routes(&self, wanted: impl Fn(usize, usize) -> bool) -> impl Iterator<Item = &Route> {
        let pairs = (1..=3).flat_map(|from| (1..=3).map(move |to| (from, to)));
        let pairs = pairs.filter(move |(from, to)| wanted(*from, *to));
        pairs.map(|(from, to)| self.relays[to - 1].route_from(from))
    }

    fn reset_routes(&self, case: Case) {
        for route in self.routes(|_, _| true) {
            route.set_link(case.link());
            route.set_passes(Passes::All);
        }
    }

    /// Bootstraps a new cluster.
    pub fn start(&mut self, case: Case) -> Result<()> {
        self.rounds += 1;
        self.log_offsets = [0; 3];
        let id = format!("{:08x}{:08x}", std::process::id(), self.rounds);
        self.cluster.rename(&id, &self.dir())?;
        self.reset_routes(case);

        for node in self.cluster.nodes() {
            fs::create_dir(self.cluster.folder(node))?;
            self.cluster.init_again(node)?;
            let http = format!("http=127.0.0.1:{}", self.http[node - 1]);
            let mut settings = vec![http, self.relays[node - 1].setting()];
            settings.extend(case.settings().into_iter().map(String::from));
            settings.extend(self.settings.iter().cloned());
            let flags =
                String::from_iter(settings.iter().map(|setting| format!(" --set '{setting}'")));

            let commands = format!(
                "export LD_PRELOAD='{}' MOCK_DISK_HANGS='{}' MOCK_BLOCKED='{}'; set -- \"$@\"{flags}",
                self.mock.display(),
                self.hang_marker(node).display(),
                self.block_link(node).display(),
            );
            self.cluster.start_after(node, &commands)?;
        }
        self.cluster.wait_until_whole()
    }

    pub fn inject_fault(&mut self, case: Case, broken: &[usize]) -> Result<Option<Throttle>> {
        self.log_offsets = [1, 2, 3].map(|node| self.cluster.log(node).map_or(0, |log| log.len()));
        let node = broken[0];
        let touches = |from, to| from == node || to == node;
        let pass = |passes, wanted: &dyn Fn(usize, usize) -> bool| {
            self.routes(wanted)
                .for_each(|route| route.set_passes(passes));
        };

        match case.fault {
            Fault::Throttled => return Throttle::start(self.cluster.process(node)?).map(Some),
            Fault::WrongMtu => pass(Passes::SmallWrites, &touches),
            Fault::DiskHangs => {
                for &node in broken {
                    fs::write(self.hang_marker(node), "")?;
                    self.block(node, &format!("{}/", self.cluster.folder(node).display()))?;
                }
            }
            Fault::SnapshotHangs => self.block(node, "/snapshot-")?,
            Fault::LoopBlocked => {
                // The loop reads this file for INFO.
                self.block(node, "/proc/self/status")?;
                self.cluster.client(node)?.send(&["INFO"])?;
            }
            Fault::CannotConnect => pass(Passes::Nothing, &|from, _| from == node),
            Fault::CutOff => pass(Passes::Nothing, &touches),
            Fault::Paused => self.cluster.signal(node, "STOP")?,
            Fault::SlowLink => self
                .routes(touches)
                .for_each(|route| route.set_link(case.slow_link())),
            Fault::Apart => pass(Passes::Nothing, &|from, to| {
                broken.contains(&from) && broken.contains(&to)
            }),
        }
        Ok(None)
    }

    fn block(&self, node: usize, part: &str) -> Result<()> {
        // The function of the standard library would not compile on every system.
        let mut ln = Command::new("ln");
        let status = ln.args(["-s", part]).arg(self.block_link(node)).status()?;
        ensure!(status.success(), "ln failed");
        Ok(())
    }

    pub fn end_fault(&mut self, case: Case, throttle: Option<Throttle>) -> Result<()> {
        throttle.map_or(Ok(()), Throttle::end)?;
        self.reset_routes(case);
        for node in self.cluster.nodes() {
            // Most faults create neither file.
            let _ = [self.hang_marker(node), self.block_link(node)].map(fs::remove_file);
            self.cluster.signal(node, "CONT")?;
        }
        Ok(())
    }

    /// Returns the highest peak memory of any server, in bytes. Fails if one has ended.
    pub fn peak_memory(&mut self) -> Result<u64> {
        Ok(Usage::of_all(&mut self.cluster)?.peak_memory)
    }

    /// The first warnings and changes of the leader since the fault began.
    pub fn logs(&self) -> String {
        let mut text = String::new();
        for node in self.cluster.nodes() {
            let log = self.cluster.log(node).unwrap_or_default();
            let lines = log
                .get(self.log_offsets[node - 1]..)
                .unwrap_or(&log)
                .lines();
            let words = ["WARN", "ERROR", "error", "panicked", "leader", "leads"];
            let relevant = lines.filter(|line| words.iter().any(|word| line.contains(word)));
            let lines = relevant.take(LOG_LINES);
            text.extend(lines.map(|line| format!("    n{node}: {line:.240}\n")));
        }
        text
    }

    pub fn kill(&mut self) {
        for node in self.cluster.nodes() {
            // If the server has ended or never started, the round has already failed.
            let _ = self.cluster.kill(node);
        }
        let _ = fs::remove_dir_all(self.dir());
    }
}

/// Stops and continues a process, until it is ended or dropped.
pub struct Throttle {
    running: mpsc::Sender<()>,
    thread: JoinHandle<io::Result<()>>,
}

impl Throttle {
    fn start(process: &Child) -> Result<Throttle> {
        // One shell sends all signals: starting one for each would take too long on a busy machine.
        let mut shell = Command::new("sh").stdin(Stdio::piped()).spawn()?;
        let mut input = shell.stdin.take().expect("it is piped");
        let id = process.id();
        let (running, ended) = mpsc::channel();
        let thread = thread::spawn(move || {
            while ended.recv_timeout(Duration::from_millis(30)) == Err(RecvTimeoutError::Timeout) {
                writeln!(input, "kill -STOP {id}")?;
                thread::sleep(Duration::from_millis(70));
                writeln!(input, "kill -CONT {id}")?;
            }
            drop(input);
            shell.wait().map(drop)
        });
        Ok(Throttle { running, thread })
    }

    fn end(self) -> Result<()> {
        drop(self.running);
        Ok(self.thread.join().expect("it does not panic")?)
    }
}
