//! The commands and flags of the program.

use super::check::check;
use super::dev::{self, Options};
use super::files::{check_input, check_output};
use super::messages::{self, start_log, warn};
use super::page::Page;
use super::remote::Target;
use super::settings::{Given, ServerSettings, SettingsError, described_defaults, loopback};
use super::signals::{ignore_hangup, stop_on_signal};
use super::{export, import, inspect, operate, play, record, restore, usage};
use crate::host::{model, serve};
use crate::operators::output;
use crate::operators::record::Recording;
use crate::security::certificates;
use anyhow::{Context as _, Result, anyhow};
use clap::{Args, CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use clap_complete::Shell;
use flotilla_replica::recording::{RecordingError, header};
use flotilla_storage::inspection::InspectError;
use flotilla_types::internal::files::FileKind;
use flotilla_types::{Duration, terminal};
use std::error::Error;
use std::fs;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// A replicated cache for Redis clients. It keeps every acknowledged write while a majority of its
/// servers is left.
#[derive(Parser)]
// On crates.io, the package has another name.
#[command(name = "flotilla")]
#[command(version, max_term_width = 100, after_help = usage::other_program())]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Log more in `serve` and `dev`: -v for details, -vv for every event of the core.
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    verbose: u8,
}

#[derive(Subcommand)]
enum Command {
    /// Serve the page, which simulates a cluster in the browser. No server is started.
    Play(play::Play),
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
        /// The folder of a built page, which shows the cluster live, in place of the one that is
        /// built in.
        #[arg(long, value_name = "DIR")]
        page: Option<PathBuf>,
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
    /// whether it is new or has lost everything, and must not vote in the second case. So never
    /// run it to replace a lost disk.
    Init {
        #[command(flatten)]
        from: From,
    },
    /// Test a server's settings, and start nothing.
    Check {
        #[command(flatten)]
        from: From,
    },
    /// Make the certificates of a cluster, or renew them.
    Certs {
        /// The host names and IP addresses of all servers, also like *.example.org.
        #[arg(required = true)]
        hosts: Vec<String>,
        /// The folder for the certificates and their keys.
        #[arg(long, default_value = "certs")]
        dir: PathBuf,
        /// How long the servers' certificate is valid.
        #[arg(long, default_value_t = 825, value_parser = clap::value_parser!(u32).range(1..=7_300))]
        days: u32,
    },
    /// Show all servers of a running cluster.
    Status {
        /// Print JSON, with more details.
        #[arg(long)]
        json: bool,
        /// End with exit code 1 if the server that is asked has no leader.
        #[arg(long)]
        check: bool,
        #[command(flatten)]
        target: Target,
    },
    /// Change the members of a running cluster.
    Member {
        #[command(subcommand)]
        change: Change,
        #[command(flatten)]
        target: Target,
    },
    /// Hand over leadership.
    Transfer {
        /// The next leader. Without it, the server with the most complete log.
        #[arg(value_parser = node)]
        to: Option<u32>,
        #[command(flatten)]
        target: Target,
    },
    /// Write all data of a running cluster to one file, and verify it.
    Backup {
        /// The file to write.
        file: PathBuf,
        #[command(flatten)]
        target: Target,
    },
    /// Prepare a server of a new cluster from a backup.
    ///
    /// Run it for each server, with the same file, before the first start. The cluster needs a new
    /// id.
    Restore {
        /// A file of `flotilla backup`.
        file: PathBuf,
        #[command(flatten)]
        from: From,
    },
    /// Prepare a server of a new cluster from the one folder that is left of a former one.
    ///
    /// It says what may be lost, and changes nothing without --yes.
    Rescue {
        /// The folder that is left. It stays as it is.
        folder: PathBuf,
        /// The backup that it writes. The other new servers are restored from it.
        #[arg(long, value_name = "FILE", default_value = "rescued.backup")]
        backup: PathBuf,
        /// Accept what may be lost, and write the backup and the new folder.
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        from: From,
    },
    /// Copy the keys of a Redis into a running cluster, and list what it can't take.
    Import(import::Import),
    /// Write the keys of a running cluster, or of a backup, to an RDB file that Redis and Valkey
    /// load.
    Export(export::Export),
    /// Check a server's folder or a backup, and change nothing.
    ///
    /// Exit code 0: it is sound. 1: it is damaged. 2: the folder can't be read, or is no server's.
    Inspect(inspect::Inspect),
    /// What the servers have recorded, with the setting `record_size`.
    Record {
        #[command(subcommand)]
        what: Recorded,
        #[command(flatten)]
        target: Target,
    },
    /// Repeat a recording and compare what the core does.
    Replay {
        /// A file of `flotilla record save` or `flotilla serve --record`.
        file: PathBuf,
    },
    /// Print all settings with their defaults.
    Settings,
    /// Run the model of the eviction policy `learned` as a service, for the setting `model.url`.
    Model {
        /// The address of the service, on this machine.
        #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7300", value_parser = loopback)]
        listen: SocketAddr,
    },
    /// Print the script with which a shell completes commands and flags.
    Completions {
        /// The shell that will load the script.
        shell: Shell,
    },
    /// Write a man page for each command.
    Man {
        /// The folder for the pages, like ~/.local/share/man/man1.
        dir: PathBuf,
    },
}

#[derive(Subcommand)]
enum Change {
    /// Add servers that run already. Each votes once it has caught up.
    Add {
        /// Their numbers, like 4 or n4.
        #[arg(required = true, value_parser = node)]
        nodes: Vec<u32>,
    },
    /// Remove servers. Their numbers are never used again.
    Remove {
        /// Their numbers, like 4 or n4.
        #[arg(required = true, value_parser = node)]
        nodes: Vec<u32>,
    },
    /// Add one server and remove another, in one change.
    Replace {
        /// The number of the server to remove.
        #[arg(value_parser = node)]
        old: u32,
        /// The number of the server to add, which runs already.
        #[arg(value_parser = node)]
        new: u32,
    },
}

#[derive(Subcommand)]
enum Recorded {
    /// Write the recent past of all servers to one file, which the page opens. It holds keys and
    /// values.
    Save {
        /// The file to write.
        file: PathBuf,
        /// How much of the past, like 30s or 2h.
        #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration)]
        last: Duration,
        /// The folder of a server that does not answer, or that of `flotilla dev`. It may be given
        /// several times.
        #[arg(long, value_name = "DIR")]
        folder: Vec<PathBuf>,
    },
}

fn duration(text: &str) -> Result<Duration, &'static str> {
    super::settings::units::duration(text)
        .parse()
        .map_err(|_| "write a duration, like 30s, 10m or 2h")
}

fn node(text: &str) -> Result<u32, &'static str> {
    text.trim_start_matches('n')
        .parse()
        .ok()
        .filter(|node| *node > 0)
        .ok_or("write a server's number, like 4 or n4")
}

const SET: &str =
    "Any other setting, like raft.heartbeat_interval=20ms. `flotilla settings` lists them";

/// Where the settings come from.
#[derive(Args)]
struct From {
    /// A TOML file with settings. Variables like FLOTILLA_LISTEN replace them, and flags replace
    /// both.
    #[arg(long, value_name = "FILE", env = "FLOTILLA_CONFIG")]
    config: Option<PathBuf>,
    /// The number of this server, from 1. Without it, the server looks for itself in --servers.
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
    /// With an empty folder, found the cluster once all servers answer and none has data.
    #[arg(long)]
    bootstrap: bool,
    /// Listen beyond this machine without TLS or a password: anyone who can connect can read,
    /// change and destroy all data.
    #[arg(long)]
    open_to_anyone: bool,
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
    /// Reads the settings and prints their warnings. `serve` and `check` print those in their own
    /// form instead.
    fn settings_after_warnings(self) -> Result<ServerSettings, SettingsError> {
        let settings = self.settings()?;
        settings.warnings.iter().for_each(|it| warn(it));
        Ok(settings)
    }

    fn settings(self) -> Result<ServerSettings, SettingsError> {
        let mut given = Given::default();
        if let Some(path) = &self.config {
            given.read(path)?;
        }
        given.read_environment();
        let switch = |is_on: bool| is_on.then(|| "true".into());
        let flags = [
            ("bootstrap", switch(self.bootstrap)),
            ("open_to_anyone", switch(self.open_to_anyone)),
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
        given.check()
    }
}

#[must_use]
pub fn main() -> ExitCode {
    // Linux zeroes a huge page all at once, which accounts for half of the longest steps.
    #[cfg(target_os = "linux")]
    let _ = rustix::thread::disable_transparent_huge_pages(true);
    let words = Vec::from_iter(std::env::args_os());
    let matches = Cli::command().try_get_matches_from(&words);
    let matches = matches.unwrap_or_else(|error| usage::with_advice(error).exit());
    let cli = Cli::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let mut warnings = usage::unused_flags(&matches);
    warnings.extend(usage::doubled_flags(&matches, &words));
    warnings.iter().for_each(|it| warn(it));
    let failure = match cli.command {
        Command::Serve {
            until_input_closes: true,
            ..
        } => dev::SERVER_FAILED.into(),
        _ => ExitCode::FAILURE,
    };
    let result = run(cli.command, cli.verbose);
    output::drain();
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            messages::error(&error);
            if error.is::<InspectError>() {
                ExitCode::from(2)
            } else {
                failure
            }
        }
    }
}

fn run(command: Command, verbose: u8) -> Result<()> {
    if !matches!(command, Command::Serve { .. }) {
        start_log(verbose, false);
    }
    match command {
        Command::Play(play) => play.run()?,
        Command::Dev {
            servers,
            dir,
            port,
            set,
            page,
        } => {
            let page = Page::chosen(page.as_deref())?;
            let options = Options {
                dir,
                servers,
                port,
                set,
            };
            let stop = stop_on_signal(false)?;
            let runtime = crate::runtime()?;
            runtime.block_on(dev::run_with_page(&options, page, verbose, stop))?;
        }
        Command::Serve {
            from,
            record,
            until_input_closes,
        } => {
            let settings = from.settings()?;
            if let Some(file) = &record {
                check_output(file, FileKind::ServerRecording)?;
            }
            output::start_queue()?;
            start_log(verbose, settings.logs_json);
            ignore_hangup()?;
            let stop = stop_on_signal(until_input_closes)?;
            serve::serve(&settings, record.as_deref(), &stop)?;
        }
        Command::Init { from } => {
            let settings = from.settings_after_warnings()?;
            serve::init(&settings)?;
            let dir = terminal::one_line(&settings.dir.to_string_lossy());
            print(&format!("{dir} is ready for its first start.\n"));
        }
        Command::Check { from } => check(&from.settings()?)?,
        Command::Certs { hosts, dir, days } => print(&certificates::write(&dir, &hosts, days)?),
        Command::Status {
            json,
            check,
            target,
        } => {
            let status = operate::status(&target, json)?;
            anyhow::ensure!(
                !check || status.has_leader(),
                "n{} has no leader",
                status.asked
            );
        }
        Command::Member { change, target } => match change {
            Change::Add { nodes } => operate::change(&target, &nodes, &[])?,
            Change::Remove { nodes } => operate::change(&target, &[], &nodes)?,
            Change::Replace { old, new } => operate::change(&target, &[new], &[old])?,
        },
        Command::Transfer { to, target } => operate::transfer(&target, to)?,
        Command::Backup { file, target } => operate::backup(&target, &file)?,
        Command::Restore { file, from } => {
            restore::restore(&file, &from.settings_after_warnings()?)?
        }
        Command::Rescue {
            folder,
            backup,
            yes,
            from,
        } => restore::rescue(
            &folder,
            yes.then_some(&backup),
            &from.settings_after_warnings()?,
        )?,
        Command::Import(import) => import.run()?,
        Command::Export(export) => export.run()?,
        Command::Inspect(args) => inspect::inspect(&args)?,
        Command::Record {
            what: Recorded::Save { file, last, folder },
            target,
        } => record::save(&target, &folder, last, &file)?,
        Command::Replay { file } => replay(&file)?,
        Command::Model { listen } => model(listen)?,
        Command::Settings => print(&described_defaults()),
        Command::Completions { shell } => {
            // Generate into a buffer, because the generator panics if a write fails.
            let mut script = Vec::new();
            clap_complete::generate(shell, &mut Cli::command(), "flotilla", &mut script);
            print(&String::from_utf8_lossy(&script));
        }
        Command::Man { dir } => {
            let mut command = Cli::command().disable_help_subcommand(true);
            command.build();
            man(&command, &dir)?;
        }
    }
    Ok(())
}

/// Prints to the standard output. Each value from a file must have passed [`terminal::one_line`].
/// Errors are ignored: a program that closes the output, like `head`, has read enough.
pub(super) fn print(text: &str) {
    let _ = io::stdout().write_all(terminal::lines(text).as_bytes());
}

/// Writes the man pages of `command` and of its inner commands.
fn man(command: &clap::Command, dir: &Path) -> Result<()> {
    let page = clap_mangen::Man::new(command.clone());
    check_output(&dir.join(page.get_filename()), FileKind::ManPage)?;
    fs::create_dir_all(dir)
        .and_then(|()| page.generate_to(dir))
        .with_context(|| format!("can't write to {}", dir.display()))?;
    let mut inner = command.get_subcommands().filter(|it| !it.is_hide_set());
    inner.try_for_each(|command| man(command, dir))
}

fn model(address: SocketAddr) -> Result<()> {
    let runtime = crate::runtime()?;
    runtime.block_on(async {
        let listener = tokio::net::TcpListener::bind(address).await;
        let listener = listener.map_err(|error| serve::ServeError::Listen {
            setting: "--listen",
            address,
            error,
        })?;
        tracing::info!("the model answers at http://{address}/");
        model::serve(listener).await;
        Ok(())
    })
}

fn replay(file: &Path) -> Result<()> {
    let in_file = |error: &dyn Error| anyhow!("{}: {error}", file.display());
    let bytes = check_input(file, &[FileKind::Recording, FileKind::ServerRecording])
        .and_then(|()| fs::read(file))
        .map_err(|error| in_file(&error))?;
    if !matches!(
        header(&bytes),
        Err(RecordingError::NoRecording | RecordingError::OneServer)
    ) {
        print(&record::replay(&bytes).with_context(|| file.display().to_string())?);
        return Ok(());
    }
    let recording = Recording::read(&bytes).map_err(|error| in_file(&error))?;
    let steps = recording.steps();
    let release = recording.release();
    let replica = recording.repeat(|_| {}).map_err(|error| {
        let own = env!("CARGO_PKG_VERSION");
        let error = in_file(&error);
        anyhow!("{error}. Release {release} recorded its {steps} steps, and this is {own}")
    })?;
    let end = if replica.has_shut_down() {
        ""
    } else {
        "The recording ends without a shutdown, so later steps may be missing.\n"
    };
    print(&format!(
        "{steps} steps had the same effects as in the recording. {} has applied entry {}.\n{end}{}",
        replica.id(),
        replica.applied(),
        record::NOT_CHECKED
    ));
    Ok(())
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn a_flag_before_and_after_a_command_is_named() {
        for (line, flag) in [
            ("member --address a add 4 --address=b", "--address"),
            ("record --tls-dir a save b --tls-dir c", "--tls-dir"),
            ("-v member -v add 4 -v", "--verbose"),
            ("member --address a add 4 --tls-dir b", ""),
            ("serve -v -v", ""),
            ("-vv serve --set a=1 --set b=2", ""),
            ("record --tls-dir a save -- --tls-dir", ""),
        ] {
            let words = ["flotilla"].into_iter().chain(line.split(' '));
            let words = Vec::from_iter(words.map(std::ffi::OsString::from));
            let matches = super::Cli::command()
                .try_get_matches_from(&words)
                .expect(line);
            let warnings = super::usage::doubled_flags(&matches, &words);
            let named = warnings.iter().filter_map(|it| it.split(' ').next());
            assert_eq!(String::from_iter(named), flag, "{line}");
        }
    }

    #[test]
    fn every_argument_is_described() {
        let mut commands = vec![super::Cli::command()];
        while let Some(command) = commands.pop() {
            for argument in command.get_arguments() {
                assert!(
                    argument.get_help().is_some(),
                    "{command} {}",
                    argument.get_id()
                );
            }
            commands.extend(command.get_subcommands().cloned());
        }
    }
}
