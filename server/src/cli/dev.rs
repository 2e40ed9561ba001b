//! A whole cluster on this machine, for trying out and for development.
//!
//! Each server is a process of its own, so it can be killed like any other.

/// Prints a line. Unlike `println!`, it does not panic if the terminal is closed.
macro_rules! say {
    ($($text:tt)*) => {
        $crate::cli::args::print(&(format!($($text)*) + "\n"))
    };
}

mod supervisor;

use super::live_view::{self, ProcessEvents};
use super::web_server::Page;
use crate::host::serve::{self, ServeError};
use crate::random;
use crate::settings::{Given, ServerSettings, SettingsError, variables};
use crate::system::files::{Unfinished, check_output, has_data as is_used, read_text};
use flotilla_storage::{Directory, DirectoryError, DirectoryReader};
use flotilla_types::file_kinds::{Existing, FileKind};
use flotilla_types::{ClusterId, Level};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::time::Duration;
use supervisor::Supervisor;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, watch};
use tokio::time::{sleep, timeout};

/// The offset from a server's client port to its port for other servers.
const PEER_PORTS: u16 = 100;
const MAX_SERVERS: u16 = 9;
/// The offset from the first server's port to the playground's port.
const PAGE_PORT: u16 = 200;
/// The offset from a server's client port to its Sentinel port.
const SENTINEL_PORTS: u16 = 300;
const RECORD_SIZE: &str = "256mb";
/// The exit code of one of these servers after an error. On Windows, Task Manager ends a process
/// with 1.
pub(super) const SERVER_FAILED: u8 = if cfg!(windows) { 2 } else { 1 };

#[derive(Clone, Debug)]
pub struct Options {
    pub dir: PathBuf,
    pub servers: Option<u16>,
    /// The port of the first server.
    pub port: u16,
    /// Settings for all servers.
    pub set: Vec<(String, String)>,
    /// What becomes of a settings file that has more than `dev` writes.
    pub edited_settings: Existing,
}

#[derive(Debug, thiserror::Error)]
pub enum DevError {
    #[error("--servers is {given}, but must be between 1 and {MAX_SERVERS}")]
    Servers { given: u16 },
    #[error("--port is {given}, but must be between 1 and {}", u16::MAX - PEER_PORTS - MAX_SERVERS)]
    Port { given: u16 },
    #[error("{dir} has a cluster of {found} servers: omit --servers, or choose another --dir")]
    OtherCount { dir: String, found: u16 },
    #[error(
        "port {port} is in use: stop the other program, maybe another cluster, or choose another --port"
    )]
    PortInUse { port: u16 },
    #[error("n{node} can't run ({how}): {why}")]
    Ended {
        node: u16,
        how: ExitStatus,
        why: String,
    },
    #[error("{path} has data, but {missing} does not exist: choose another --dir")]
    NoSettings { path: String, missing: String },
    #[error("{0}")]
    Settings(#[from] SettingsError),
    #[error("{0}")]
    Serve(#[from] ServeError),
    #[error("{path}: {error}")]
    File { path: String, error: io::Error },
    #[error("can't start a server: {0}")]
    Process(io::Error),
    #[error("`flotilla dev` runs without passwords and TLS: use `flotilla serve`")]
    Closed,
}

fn in_file(path: &Path) -> impl FnOnce(io::Error) -> DevError {
    let path = path.display().to_string();
    move |error| DevError::File { path, error }
}

fn file_of(dir: &Path, node: u16) -> PathBuf {
    dir.join(format!("n{node}.toml"))
}

fn directory_of(dir: &Path, node: u16) -> PathBuf {
    dir.join(format!("n{node}"))
}

/// Writes the settings of each server to `n1.toml` and so on. A new cluster gets an id and empty
/// logs; an existing one keeps both.
pub fn prepare(options: &Options) -> Result<Vec<PathBuf>, DevError> {
    let Options { dir, port, .. } = options;
    if *port == 0 || *port > u16::MAX - PEER_PORTS - MAX_SERVERS {
        return Err(DevError::Port { given: *port });
    }
    Directory::create(dir).map_err(ServeError::from)?;
    check_unused(dir)?;
    let existing = existing(dir)?;
    let servers = count(options, existing.as_ref())?;

    let address = |port| SocketAddr::from((Ipv4Addr::LOCALHOST, port));
    let peers: Vec<String> = (0..servers)
        .map(|place| address(port + PEER_PORTS + place).to_string())
        .collect();
    let cluster = existing.as_ref().map(|existing| existing.cluster);
    let cluster = cluster.unwrap_or_else(|| ClusterId(random()));
    let mut all = Vec::new();
    for node in 1..=servers {
        let mut given = Given::default();
        given.set("cluster", cluster.to_string());
        given.set("node", node.to_string());
        given.set("dir", directory_of(dir, node).display().to_string());
        given.set("listen", address(port + node - 1).to_string());
        given.set("servers", peers.join(","));
        for (name, value) in &options.set {
            given.set(name, value);
        }
        let settings = given.check()?;
        if settings.passwords.are_set() || settings.tls_dir.is_some() {
            return Err(DevError::Closed);
        }
        all.push(settings);
    }

    for node in 1..=servers {
        check_settings_file(&file_of(dir, node), options.edited_settings)?;
    }
    if existing.is_none() {
        all.iter().try_for_each(serve::init)?;
    }
    let write = |settings: &ServerSettings| {
        let path = file_of(dir, settings.node.0 as u16);
        // Replace the file atomically: without the cluster's id, the data would be lost.
        let written = Unfinished::with(&path, settings.to_toml().as_bytes());
        let written = written.and_then(Unfinished::finish);
        written.map_err(unwritable(&path)).map(|()| path)
    };
    all.iter().map(write).collect()
}

/// Refuses to overwrite settings that `dev` can't write again. Its own are those of
/// [`ServerSettings::to_toml`], for a cluster on this machine.
fn check_settings_file(path: &Path, edited: Existing) -> Result<(), DevError> {
    const OWN_LINES: [&str; 5] = [
        "cluster = ",
        "node = ",
        "dir = ",
        "listen = \"127.0.0.1:",
        "servers = [\"127.0.0.1:",
    ];
    let is_own_line = |line: &str| OWN_LINES.iter().any(|start| line.starts_with(start));
    let is_own = read_text(path).is_ok_and(|text| text.lines().all(is_own_line));
    let existing = if is_own { Existing::Replace } else { edited };
    check_output(path, FileKind::Settings, existing).map_err(unwritable(path))
}

fn unwritable(path: &Path) -> impl FnOnce(anyhow::Error) -> DevError + use<> {
    let path = path.to_owned();
    move |error| in_file(&path)(io::Error::other(error.root_cause().to_string()))
}

/// Fails if a server runs in `dir`, because it would read the rewritten settings when it restarts.
fn check_unused(dir: &Path) -> Result<(), ServeError> {
    let folders = (1..=MAX_SERVERS).map(|node| directory_of(dir, node));
    for folder in folders.filter(|folder| folder.exists()) {
        if let Some(holder) = DirectoryReader::open(&folder)?.holder() {
            let path = folder.display().to_string();
            let holder = holder.clone();
            return Err(DirectoryError::InUse { path, holder }.into());
        }
    }
    Ok(())
}

/// Reads the settings of n1, or returns `None` if no server has data, even if settings are left.
fn existing(dir: &Path) -> Result<Option<ServerSettings>, DevError> {
    let mut folders = (1..=MAX_SERVERS).map(|node| directory_of(dir, node));
    let Some(used) = folders.find(|folder| is_used(folder)) else {
        return Ok(None);
    };
    let file = file_of(dir, 1);
    if !file.exists() {
        let path = used.display().to_string();
        let missing = file.display().to_string();
        return Err(DevError::NoSettings { path, missing });
    }
    let mut given = Given::default();
    given.read(&file)?;
    Ok(Some(given.check()?))
}

fn count(options: &Options, existing: Option<&ServerSettings>) -> Result<u16, DevError> {
    let found = existing.map(|existing| existing.servers.len() as u16);
    match (options.servers, found) {
        (Some(given), _) if !(1..=MAX_SERVERS).contains(&given) => Err(DevError::Servers { given }),
        (Some(given), Some(found)) if given != found => {
            let dir = options.dir.display().to_string();
            Err(DevError::OtherCount { dir, found })
        }
        (given, found) => Ok(found.or(given).unwrap_or(3)),
    }
}

/// Runs the cluster until `stop` becomes true.
pub(super) async fn run(
    options: &Options,
    page: Option<Page>,
    verbose: u8,
    mut stop: watch::Receiver<bool>,
) -> Result<(), DevError> {
    for name in variables() {
        super::logging::warn(&format!(
            "the environment variable {name} has no effect: `flotilla dev` takes settings only \
             from --set"
        ));
    }
    let files = prepare(options)?;
    let ports: Vec<u16> = (options.port..).take(files.len()).collect();

    // If another cluster had these ports, its answers would pass for those of our servers.
    for port in ports.iter().flat_map(|port| [*port, port + PEER_PORTS]) {
        if !is_free(port) {
            return Err(DevError::PortInUse { port });
        }
    }

    let sentinels = Vec::from_iter(ports.iter().map(|port| sentinel_address(*port, options)));
    let (failed, mut failures) = mpsc::unbounded_channel();
    let mut stops = Vec::new();
    let mut servers = Vec::new();
    let process_events = ProcessEvents::default();
    for ((path, sentinel), node) in files.into_iter().zip(&sentinels).zip(1..) {
        // Pass these settings outside the file, which must stay readable for earlier releases.
        let mut set: Vec<(String, String)> = vec![("record_size".into(), RECORD_SIZE.into())];
        set.extend(sentinel.map(|address| ("sentinel.listen".into(), address.to_string())));
        set.retain(|(name, _)| options.set.iter().all(|(given, _)| given != name));
        set.extend(options.set.clone());
        let (stop, stopped) = watch::channel(false);
        let (acts, actions) = mpsc::unbounded_channel();
        let supervisor = Supervisor {
            path,
            set,
            verbose,
            node,
            process_events: process_events.clone(),
        };
        let server = supervisor.start()?;
        let failed = failed.clone();
        let task = tokio::spawn(async move {
            if let Err(error) = supervisor.keep_running(server, actions, stopped).await {
                let _ = failed.send(error);
            }
        });
        stops.push((stop, task));
        servers.push((directory_of(&options.dir, node), acts));
    }

    let address = match page {
        Some(page) => Some(
            live_view::start(
                page,
                options.port.saturating_add(PAGE_PORT),
                servers,
                process_events,
            )
            .await
            .map_err(DevError::Process)?,
        ),
        None => None,
    };

    let greet = async {
        wait_until_ready(&ports, options).await;
        say!("{}", greeting(&ports, &sentinels, address.as_deref()));
        std::future::pending().await
    };
    let failure = tokio::select! {
        failure = failures.recv() => failure,
        () = stopped(&mut stop) => None,
        () = greet => None,
    };

    say!("\nStopping the servers.");
    for (stop, task) in stops {
        let _ = stop.send(true);
        let _ = task.await;
    }
    failure.map_or(Ok(()), Err)
}

fn is_free(port: u16) -> bool {
    std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port)).is_ok()
}

/// Picks the Sentinel address of the server with this client port. Returns `None` if the options
/// name one, or if the port is taken: few programs need it, so the server runs without.
fn sentinel_address(port: u16, options: &Options) -> Option<SocketAddr> {
    let is_given = options
        .set
        .iter()
        .any(|(name, _)| name == "sentinel.listen");
    let port = port.checked_add(SENTINEL_PORTS)?;
    (!is_given && is_free(port)).then(|| (Ipv4Addr::LOCALHOST, port).into())
}

async fn stopped(stop: &mut watch::Receiver<bool>) {
    // An error means that this process is ending.
    let _ = stop.wait_for(|stop| *stop).await;
}

fn greeting(ports: &[u16], sentinels: &[Option<SocketAddr>], page: Option<&str>) -> String {
    let watch = match page {
        Some(address) => format!("Watch them at {address}"),
        None => "To see what they did, run `flotilla record save` and drop the file on the \
             playground."
            .into(),
    };
    let sentinels = Vec::from_iter(sentinels.iter().flatten().map(SocketAddr::to_string));
    let sentinels = if sentinels.is_empty() {
        String::new()
    } else {
        format!("Their Sentinels are at {}.\n", sentinels.join(", "))
    };
    let first = ports[0];
    let last = ports[ports.len() - 1];
    format!(
        "\n{} servers are ready. In another terminal, type:\n\n    \
         redis-cli -p {first} set color blue\n    redis-cli -p {last} get color\n\n\
         {sentinels}{watch}\nCtrl-C stops them. Their data stays.\n",
        ports.len()
    )
}

/// Raises the level of a cluster that an earlier release began, unless the options name one. Then
/// reads a key from each server until all answer: then there is a leader, and all know it.
async fn wait_until_ready(ports: &[u16], options: &Options) {
    let keeps_level = options.set.iter().any(|(name, _)| name == "level");
    let raise = format!("CONFIG SET level {}\r\n", Level::NEWEST);
    let raise = (!keeps_level).then_some((ports[0], raise.as_str()));
    let reads = ports.iter().map(|port| (*port, "GET flotilla\r\n"));
    for (port, command) in raise.into_iter().chain(reads) {
        while !succeeds(port, command).await.unwrap_or(false) {
            sleep(Duration::from_millis(20)).await;
        }
    }
}

async fn succeeds(port: u16, command: &str) -> io::Result<bool> {
    let mut socket = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
    socket.write_all(command.as_bytes()).await?;
    let mut kind = [0];
    let read = timeout(Duration::from_secs(10), socket.read_exact(&mut kind));
    read.await??;
    Ok(kind != *b"-")
}

#[cfg(test)]
mod tests {
    use super::{DevError, Existing, Options, is_used, prepare};
    use std::fs;

    /// Returns what the settings of n1 say.
    fn prepared(options: &Options) -> Result<String, DevError> {
        let files = prepare(options)?;
        Ok(fs::read_to_string(&files[0]).expect("it was written"))
    }

    #[test]
    fn servers_are_new_only_if_no_folder_has_data() {
        let place = tempfile::tempdir().expect("there is room for a folder");
        let options = Options {
            dir: place.path().join("data"),
            servers: Some(3),
            port: 7001,
            set: Vec::new(),
            edited_settings: Existing::Keep,
        };
        let folders = [1, 2, 3].map(|node| options.dir.join(format!("n{node}")));
        let first = prepared(&options).expect("it is new");
        assert!(folders.iter().all(|folder| is_used(folder)));

        fs::remove_dir_all(&folders[1]).expect("it exists");
        assert_eq!(prepared(&options).expect("two have data"), first);
        assert!(!is_used(&folders[1]), "it lost its data, so it is not new");

        for folder in [&folders[0], &folders[2]] {
            fs::remove_dir_all(folder).expect("it exists");
        }
        let second = prepared(&options).expect("it is new again");
        assert_ne!(second, first, "another cluster has another id");
        assert!(folders.iter().all(|folder| is_used(folder)));

        fs::remove_file(options.dir.join("n1.toml")).expect("it was written");
        let error = prepared(&options).expect_err("the cluster's id is lost");
        assert!(error.to_string().contains("n1.toml does not exist"));
    }

    #[test]
    fn edited_settings_are_replaced_only_with_a_flag() {
        let place = tempfile::tempdir().expect("there is room for a folder");
        let mut options = Options {
            dir: place.path().into(),
            servers: Some(1),
            port: 7001,
            set: Vec::new(),
            edited_settings: Existing::Keep,
        };
        let own = prepared(&options).expect("it is new");
        let file = options.dir.join("n1.toml");
        let edited = format!("{own}maxmemory = '1mb'\n");
        fs::write(&file, &edited).expect("it is writable");

        let error = prepared(&options).expect_err("the edit would be lost");
        assert!(error.to_string().contains("pass --replace"), "{error}");
        assert_eq!(fs::read_to_string(&file).expect("it exists"), edited);

        options.edited_settings = Existing::Replace;
        assert_eq!(prepared(&options).expect("it is allowed"), own);
    }
}
