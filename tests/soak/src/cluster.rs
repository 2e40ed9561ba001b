//! Servers as processes, which can be killed and paused.

use crate::client::Client;
pub use crate::ports::free_ports;
use anyhow::{Context, Result, bail, ensure};
use std::env::consts::EXE_EXTENSION;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

/// How long anything may take on a busy machine.
pub const PATIENCE: Duration = Duration::from_secs(30);

pub struct Cluster {
    program: PathBuf,
    dir: PathBuf,
    id: String,
    /// Settings as `name=value`.
    settings: Vec<String>,
    client_ports: Vec<u16>,
    peer_ports: Vec<u16>,
    running: Vec<Option<Child>>,
}

/// Returns the path of the server, which `cargo xtask` builds into the same directory as this
/// program.
pub fn built_server() -> Result<PathBuf> {
    let this_program = std::env::current_exe()?;
    Ok(this_program
        .with_file_name("flotilla")
        .with_extension(EXE_EXTENSION))
}

impl Cluster {
    /// Prepares the directories of new servers in `dir`.
    pub fn new(program: &Path, dir: &Path, servers: u16, settings: &[&str]) -> Result<Cluster> {
        let cluster = Cluster {
            program: program.into(),
            dir: dir.into(),
            id: format!("{:016x}", std::process::id()),
            settings: settings.iter().map(|setting| setting.to_string()).collect(),
            client_ports: free_ports(servers),
            peer_ports: free_ports(servers),
            running: (0..servers).map(|_| None).collect(),
        };
        for node in cluster.nodes() {
            let mut init = cluster.command("init", node);
            let output = init.output().context("can't run the server")?;
            ensure!(
                output.status.success(),
                "{}",
                String::from_utf8_lossy(&output.stderr)
            );
        }
        Ok(cluster)
    }

    /// Lists one more server for those that start from now on. It has no directory yet.
    pub fn grow(&mut self) {
        self.client_ports.extend(free_ports(1));
        self.peer_ports.extend(free_ports(1));
        self.running.push(None);
    }

    /// Makes all later commands and servers use this cluster id, and the directories in `dir`.
    pub fn rename(&mut self, id: &str, dir: &Path) -> Result<()> {
        self.id = id.into();
        self.dir = dir.into();
        Ok(fs::create_dir_all(dir)?)
    }

    /// Sets the program for the servers that start from now on.
    pub fn use_program(&mut self, program: &Path) {
        self.program = program.into();
    }

    /// Runs `init` again for a server that is down, on an empty directory.
    pub fn init_again(&self, node: usize) -> Result<()> {
        fs::remove_dir_all(self.folder(node))?;
        ensure!(
            self.command("init", node).output()?.status.success(),
            "init of n{node} failed"
        );
        Ok(())
    }

    /// Waits until a server has logged this.
    pub fn wait_for_log(&self, node: usize, text: &str) -> Result<()> {
        let has_logged = || self.log(node).ok()?.contains(text).then_some(());
        wait_for(&format!("n{node} to log \"{text}\""), has_logged)
            .with_context(|| self.log(node).unwrap_or_default())
    }

    /// All servers, from 1.
    pub fn nodes(&self) -> std::ops::RangeInclusive<usize> {
        1..=self.running.len()
    }

    /// A command of the program with the settings of a server.
    #[must_use]
    pub fn command(&self, name: &str, node: usize) -> Command {
        let address = |port: &u16| format!("127.0.0.1:{port}");
        let servers: Vec<String> = self.peer_ports.iter().map(address).collect();
        let mut command = Command::new(&self.program);
        command
            .args([name, "--cluster", &self.id, "--node", &node.to_string()])
            .args(["--listen", &address(&self.client_ports[node - 1])])
            .args(["--servers", &servers.join(",")])
            .arg("--dir")
            .arg(self.folder(node));
        for setting in &self.settings {
            command.args(["--set", setting]);
        }
        command
    }

    #[must_use]
    pub fn folder(&self, node: usize) -> PathBuf {
        self.dir.join(format!("n{node}"))
    }

    /// What all runs of a server have logged.
    pub fn log(&self, node: usize) -> Result<String> {
        Ok(fs::read_to_string(self.dir.join(format!("n{node}.log")))?)
    }

    #[must_use]
    pub fn port(&self, node: usize) -> u16 {
        self.client_ports[node - 1]
    }

    #[must_use]
    pub fn ports(&self) -> &[u16] {
        &self.client_ports
    }

    #[must_use]
    pub fn peer_port(&self, node: usize) -> u16 {
        self.peer_ports[node - 1]
    }

    pub fn start(&mut self, node: usize) -> Result<()> {
        self.start_with(node, &[])
    }

    pub fn start_with(&mut self, node: usize, flags: &[&str]) -> Result<()> {
        let mut command = self.command("serve", node);
        command.args(flags);
        self.spawn(node, command)
    }

    /// Starts a server whose `servers` has these ports instead of the real ones.
    pub fn start_listing(&mut self, node: usize, ports: Vec<u16>, flags: &[&str]) -> Result<()> {
        let real_ports = std::mem::replace(&mut self.peer_ports, ports);
        let started = self.start_with(node, flags);
        self.peer_ports = real_ports;
        started
    }

    /// Starts a server in a shell that has run these commands.
    pub fn start_after(&mut self, node: usize, commands: &str) -> Result<()> {
        let mut shell = Command::new("sh");
        let serve = self.command("serve", node);
        shell.args(["-c", &format!("{commands}; exec \"$0\" \"$@\"")]);
        shell.arg(serve.get_program()).args(serve.get_args());
        self.spawn(node, shell)
    }

    fn spawn(&mut self, node: usize, mut command: Command) -> Result<()> {
        let log = self.dir.join(format!("n{node}.log"));
        let log = File::options().create(true).append(true).open(log)?;
        command.stdin(Stdio::null()).stderr(log);
        self.running[node - 1] = Some(command.spawn()?);
        Ok(())
    }

    pub fn start_all(&mut self) -> Result<()> {
        self.nodes().try_for_each(|node| self.start(node))
    }

    /// The process of a server that runs.
    pub fn process(&mut self, node: usize) -> Result<&mut Child> {
        let child = self.running[node - 1].as_mut();
        child.with_context(|| format!("n{node} does not run"))
    }

    /// The ids of all processes that run.
    #[must_use]
    pub fn processes(&self) -> Vec<u32> {
        self.running.iter().flatten().map(Child::id).collect()
    }

    /// Ends the process at once, as `kill -9` does. Fails if it ended by itself before.
    pub fn kill(&mut self, node: usize) -> Result<()> {
        let child = self.process(node)?;
        if let Some(status) = child.try_wait()? {
            bail!("n{node} ended by itself ({status}):\n{}", self.log(node)?);
        }
        child.kill()?;
        child.wait()?;
        self.running[node - 1] = None;
        Ok(())
    }

    /// Kills a server, and deletes its directory.
    pub fn wipe(&mut self, node: usize) -> Result<()> {
        self.kill(node)?;
        Ok(fs::remove_dir_all(self.folder(node))?)
    }

    /// Sends a signal by its name.
    pub fn signal(&mut self, node: usize, signal: &str) -> Result<()> {
        send_signal(self.process(node)?, signal)
    }

    /// Shuts a server down gracefully, with SIGTERM.
    pub fn stop(&mut self, node: usize) -> Result<()> {
        self.signal(node, "TERM")?;
        let status = self.process(node)?.wait()?;
        self.running[node - 1] = None;
        ensure!(status.success(), "n{node} ended with {status}");
        Ok(())
    }

    pub fn client(&self, node: usize) -> Result<Client> {
        Ok(Client::connect(self.port(node), PATIENCE)?)
    }

    /// A field of INFO; `None` if the server does not answer.
    #[must_use]
    pub fn info(&self, node: usize, name: &str) -> Option<String> {
        let client = Client::connect(self.port(node), Duration::from_secs(1));
        client.ok()?.info(name).ok()
    }

    #[must_use]
    pub fn leader(&self) -> Option<usize> {
        self.nodes()
            .find(|node| self.info(*node, "raft_role").as_deref() == Some("leader"))
    }

    pub fn wait_for_leader(&self) -> Result<usize> {
        wait_for("a leader", || self.leader())
    }

    /// Waits until all servers run, all votes count, and all have the data of the leader.
    pub fn wait_until_whole(&self) -> Result<()> {
        let entries = |node| self.info(node, "raft_applied")?.parse::<u64>().ok();
        wait_for("all servers with all data", || {
            let leader = self.leader()?;
            // A new cluster has its level only when its first entry is applied.
            let goal = entries(leader).filter(|applied| *applied > 0)?;
            let is_whole = |node| {
                let vote = self.info(node, "raft_vote")?;
                (vote == "voter" && entries(node)? >= goal).then_some(())
            };
            self.nodes().map(is_whole).collect::<Option<()>>()
        })
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for child in self.running.iter_mut().flatten() {
            // SIGKILL also ends a paused process.
            let _ = child.kill();
            let _ = child.wait();
        }
    }
}

pub(crate) fn send_signal(process: &Child, signal: &str) -> Result<()> {
    let status = Command::new("sh")
        .args(["-c", &format!("kill -{signal} {}", process.id())])
        .status()?;
    ensure!(status.success(), "kill -{signal} failed");
    Ok(())
}

/// Repeats `attempt` until it succeeds.
pub fn wait_for<T>(what: &str, mut attempt: impl FnMut() -> Option<T>) -> Result<T> {
    let begin = Instant::now();
    while begin.elapsed() < PATIENCE {
        if let Some(found) = attempt() {
            return Ok(found);
        }
        thread::sleep(Duration::from_millis(10));
    }
    bail!("waited {PATIENCE:?} for {what}")
}
