//! The program `flotilla`. See `flotilla --help`.

use clap::{Args, Parser, Subcommand};
use flotilla::dev::{self, Options};
use flotilla::record::Recording;
use flotilla::serve;
use flotilla::settings::{
    Given, OWN, Settings, SettingsError, all_tables, core_defaults, loopback,
};
use std::error::Error;
use std::io::{self, IsTerminal, Read as _, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::{fs, thread};
use tokio::sync::watch;

/// A write takes a sixth less processor time than with the allocator of glibc.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// A replicated cache for Redis clients. It keeps every acknowledged write while a majority of its
/// servers is left.
#[derive(Parser)]
#[command(version, max_term_width = 100)]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Log more: -v for details, -vv for every event of the core.
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    verbose: u8,
}

#[derive(Subcommand)]
enum Command {
    /// Run a whole cluster on this machine.
    Dev {
        /// The number of servers. Without it: as many as before, or 3.
        #[arg(long)]
        servers: Option<u16>,
        /// The folder for the data of all servers.
        #[arg(long, default_value = "flotilla-data")]
        dir: PathBuf,
        /// The port of the first server. The others use the next ports.
        #[arg(long, default_value_t = 7001)]
        port: u16,
        #[arg(long, value_name = "NAME=VALUE", value_parser = name_and_value, help = SET)]
        set: Vec<(String, String)>,
    },
    /// Run one server.
    Serve {
        #[command(flatten)]
        from: From,
        /// Write every input of the core to this file, for `flotilla replay`.
        #[arg(long, value_name = "FILE")]
        record: Option<PathBuf>,
        /// Stop when the standard input closes.
        #[arg(long, hide = true)]
        until_input_closes: bool,
    },
    /// Prepare the folder of a new server in a new cluster.
    ///
    /// Run it once for each server, before the first start. A server without data can't know
    /// whether it is new or has lost everything, and must not vote in the second case.
    Init {
        #[command(flatten)]
        from: From,
    },
    /// Repeat a recording and compare what the core does.
    Replay { file: PathBuf },
    /// Print all settings with their defaults.
    Settings,
    /// Run the model of the eviction policy `learned` as a service, for the setting `model.url`.
    Model {
        #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7300", value_parser = loopback)]
        listen: SocketAddr,
    },
}

const SET: &str =
    "Any other setting, like raft.heartbeat_interval=20ms. `flotilla settings` lists them";

/// Where the settings come from.
#[derive(Args)]
struct From {
    /// A TOML file with settings. Flags replace them.
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The number of this server, from 1.
    #[arg(long)]
    node: Option<String>,
    /// The name of the cluster: 16 hexadecimal digits.
    #[arg(long, value_name = "ID")]
    cluster: Option<String>,
    /// The folder for the server's data.
    #[arg(long)]
    dir: Option<String>,
    /// The address for Redis clients.
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<String>,
    /// Where the servers listen for each other, n1 first, separated by commas.
    #[arg(long, value_name = "ADDRESSES")]
    servers: Option<String>,
    #[arg(long, value_name = "NAME=VALUE", value_parser = name_and_value, help = SET)]
    set: Vec<(String, String)>,
}

fn name_and_value(text: &str) -> Result<(String, String), String> {
    let (name, value) = text
        .split_once('=')
        .ok_or("write NAME=VALUE, like raft.heartbeat_interval=20ms")?;
    Ok((name.trim().into(), value.trim().into()))
}

impl From {
    fn settings(self) -> Result<Settings, SettingsError> {
        let mut given = Given::default();
        if let Some(path) = &self.config {
            given.read(path)?;
        }
        let flags = [
            ("node", self.node),
            ("cluster", self.cluster),
            ("dir", self.dir),
            ("listen", self.listen),
            ("servers", self.servers),
        ];
        for (name, value) in flags {
            if let Some(value) = value {
                given.set(name, value);
            }
        }
        for (name, value) in self.set {
            given.set(&name, value);
        }
        given.settings()
    }
}

fn main() -> ExitCode {
    // Linux clears a huge page of memory as a whole, which is half of the longest steps.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    let cli = Cli::parse();
    let level = match cli.verbose {
        0 => tracing::Level::INFO,
        1 => tracing::Level::DEBUG,
        _ => tracing::Level::TRACE,
    };
    tracing_subscriber::fmt()
        .with_max_level(level)
        .with_target(false)
        .with_ansi(io::stderr().is_terminal())
        .with_writer(io::stderr)
        // Otherwise the server panics when its log has no reader any more.
        .log_internal_errors(false)
        .init();
    match run(cli.command) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            let _ = writeln!(io::stderr(), "error: {error}");
            ExitCode::FAILURE
        }
    }
}

fn run(command: Command) -> Result<(), Box<dyn Error>> {
    match command {
        Command::Dev {
            servers,
            dir,
            port,
            set,
        } => {
            let options = Options {
                dir,
                servers,
                port,
                set,
            };
            let stop = stop_on_signal(false)?;
            let runtime = tokio::runtime::Builder::new_current_thread()
                .enable_all()
                .build()?;
            runtime.block_on(dev::run(&options, stop))?;
        }
        Command::Serve {
            from,
            record,
            until_input_closes,
        } => {
            let settings = from.settings()?;
            let stop = stop_on_signal(until_input_closes)?;
            serve::serve(&settings, record.as_deref(), &stop)?;
        }
        Command::Init { from } => {
            let settings = from.settings()?;
            serve::init(&settings)?;
            let dir = settings.dir.display();
            print(&format!("{dir} is ready for its first start.\n"));
        }
        Command::Replay { file } => replay(&file)?,
        Command::Model { listen } => model(listen)?,
        Command::Settings => print(&all_settings()),
    }
    Ok(())
}

/// A program that closes the output, like `head`, has read enough.
fn print(text: &str) {
    let _ = io::stdout().write_all(text.as_bytes());
}

/// True after Ctrl-C or a request to terminate. These signals have a thread of their own, because a
/// server may use more than one runtime.
fn stop_on_signal(or_input_closes: bool) -> io::Result<watch::Receiver<bool>> {
    let (stop, stopped) = watch::channel(false);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    if or_input_closes {
        let stop = stop.clone();
        thread::spawn(move || {
            let mut input = io::stdin().lock();
            while input.read(&mut [0; 64]).is_ok_and(|read| read > 0) {}
            let _ = stop.send(true);
        });
    }
    thread::spawn(move || {
        runtime.block_on(async {
            if signal().await.is_ok() {
                let _ = stop.send(true);
            }
            // A second signal ends the process at once.
            if signal().await.is_ok() {
                std::process::exit(130);
            }
        });
    });
    Ok(stopped)
}

#[cfg(unix)]
async fn signal() -> io::Result<()> {
    use tokio::signal::unix::{SignalKind, signal};
    let mut terminate = signal(SignalKind::terminate())?;
    tokio::select! {
        result = tokio::signal::ctrl_c() => result,
        _ = terminate.recv() => Ok(()),
    }
}

#[cfg(not(unix))]
async fn signal() -> io::Result<()> {
    tokio::signal::ctrl_c().await
}

fn model(address: SocketAddr) -> Result<(), Box<dyn Error>> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    runtime.block_on(async {
        let listener = tokio::net::TcpListener::bind(address).await;
        let listener = listener.map_err(|error| serve::ServeError::Listen {
            setting: "--listen",
            address,
            error,
        })?;
        tracing::info!("the model answers at http://{address}/");
        flotilla::model::serve(listener).await;
        Ok(())
    })
}

fn replay(file: &Path) -> Result<(), Box<dyn Error>> {
    let in_file = |error: &dyn Error| format!("{}: {error}", file.display());
    let bytes = fs::read(file).map_err(|error| in_file(&error))?;
    let recording = Recording::read(&bytes).map_err(|error| in_file(&error))?;
    let (steps, release) = (recording.steps(), recording.release());
    let replica = recording.replay(|_| {}).map_err(|error| {
        let own = env!("CARGO_PKG_VERSION");
        let error = in_file(&error);
        format!("{error}. Release {release} recorded its {steps} steps, and this is {own}")
    })?;
    print(&format!(
        "{steps} steps had the same effects as in the recording. {} has applied entry {}.\n",
        replica.id(),
        replica.applied()
    ));
    Ok(())
}

/// All settings with their defaults, as a file.
fn all_settings() -> String {
    let mut text = "# Settings of a server. Those without a value have no default.\n\n".to_owned();
    for (name, about) in OWN {
        text += &format!("# {about}.\n# {name} =\n\n");
    }
    let mut config = core_defaults();
    for (table, settings) in all_tables(&mut config) {
        text += &format!("# {}\n[{table}]\n\n", settings.about());
        for one in settings.settings() {
            let range = format!("{} to {} {}", one.low, one.high, one.unit);
            text += &format!("# {}\n# {}\n", one.about, range.trim_end());
            text += &format!("{} = \"{}\"\n\n", one.name, one.given);
        }
    }
    text
}
