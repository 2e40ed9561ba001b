//! The commands and flags of the program.

use super::check::check;
use super::dev::{self, Options};
use super::logging::{self, start_log, warn};
use super::redis_client::Target;
use super::signals::{ignore_hangup, stop_on_signal};
use super::web_server::Page;
use super::{admin, export, import, inspect, play, record, restore, usage};
use crate::host::{eviction_model, serve};
use crate::observability::stderr;
use crate::security::certificates;
use crate::settings::limits::reserve_for_scripts;
use crate::settings::{Given, ServerSettings, SettingsError, described_defaults, loopback};
use crate::system::files::{check_input, check_output};
use anyhow::{Context as _, Result, anyhow};
use clap::{Args, CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use clap_complete::Shell;
use flotilla_storage::inspection::InspectError;
use flotilla_types::file_kinds::{Existing, FileKind};
use flotilla_types::{Duration, terminal};
use std::error::Error;
use std::fs;
use std::io::{self, Write as _};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// A replicated cache for Redis clients. It keeps every acknowledged write while a majority of its
/// servers survives.
#[derive(Parser)]
// On crates.io, the package has another name.
#[command(name = "flotilla")]
#[command(version, max_term_width = 100, after_help = usage::other_program())]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// Increase log verbosity in `serve` and `dev`: -v for debug, -vv for trace.
    #[arg(short, long, global = true, action = clap::ArgAction::Count)]
    verbose: u8,
}

#[derive(Subcommand)]
enum Command {
    /// Serve the playground, which simulates a cluster in the browser.
    #[command(after_help = example("play --port 8080"))]
    Play(play::Play),
    /// Run a local cluster for development.
    #[command(after_help = example("dev --servers 5 --set maxmemory=256mb"))]
    Dev {
        /// The number of servers. Defaults to the size of the existing cluster, or 3.
        #[arg(long)]
        servers: Option<u16>,
        /// The directory for the data of all servers.
        #[arg(long, default_value = "flotilla-data")]
        dir: PathBuf,
        /// The client port of the first server. The others use the following ports.
        #[arg(long, default_value_t = 7001)]
        port: u16,
        #[arg(long, value_name = "NAME=VALUE", value_parser = name_and_value, help = SET)]
        set: Vec<(String, String)>,
        /// Serve the playground, which shows the cluster live, from this directory instead of the
        /// embedded build.
        #[arg(long, value_name = "DIR")]
        page: Option<PathBuf>,
        /// Overwrite the directory's settings files, such as n1.toml, even if they were edited.
        #[arg(long)]
        replace: bool,
    },
    /// Run one server.
    #[command(after_help = example("serve --config cluster.toml --node 1 --dir n1 --bootstrap"))]
    Serve {
        #[command(flatten)]
        from: SettingsArgs,
        /// Record every input of the server to this file, for `flotilla replay`.
        #[arg(long, value_name = "FILE")]
        record: Option<PathBuf>,
        /// Stop when the standard input closes.
        #[arg(long, hide = true)]
        until_input_closes: bool,
    },
    /// Initialize a server's data directory for a new cluster.
    ///
    /// Run it once for each server, before the first start. The server votes once a majority has
    /// reported that it has no data either. If another server has data, it joins that cluster like
    /// a server that has lost its disk.
    #[command(after_help = example("init --config cluster.toml --node 1 --dir n1"))]
    Init {
        #[command(flatten)]
        from: SettingsArgs,
    },
    /// Validate a server's configuration without starting it.
    #[command(after_help = example("check --config cluster.toml"))]
    Check {
        #[command(flatten)]
        from: SettingsArgs,
    },
    /// Generate or renew a cluster's TLS certificates.
    #[command(after_help = example("certs db1.example.org db2.example.org db3.example.org"))]
    Certs {
        /// The host names and IP addresses of all servers. Wildcards such as *.example.org work.
        #[arg(required = true)]
        hosts: Vec<String>,
        /// The output directory for certificates and private keys.
        #[arg(long, default_value = "certs")]
        dir: PathBuf,
        /// The validity period of the server certificate, in days.
        #[arg(long, default_value_t = 825, value_parser = clap::value_parser!(u32).range(1..=7_300))]
        days: u32,
    },
    /// Show the role, readiness and alerts of each server.
    #[command(after_help = example("status --address 127.0.0.1:7002 --check"))]
    Status {
        /// Print JSON, with more details.
        #[arg(long)]
        json: bool,
        /// Exit with code 1 if the queried server has no leader.
        #[arg(long)]
        check: bool,
        #[command(flatten)]
        target: Target,
    },
    /// Add, remove or replace cluster members.
    #[command(after_help = example("member replace n1 n4"))]
    Member {
        #[command(subcommand)]
        change: Change,
        #[command(flatten)]
        target: Target,
    },
    /// Transfer leadership to another server.
    #[command(after_help = example("transfer n2"))]
    Transfer {
        /// The new leader. Defaults to the follower with the most complete log.
        #[arg(value_parser = node)]
        to: Option<u32>,
        #[command(flatten)]
        target: Target,
    },
    /// Back up a running cluster to a file, and verify the backup.
    #[command(after_help = example("backup monday.backup"))]
    Backup {
        /// The backup file to write.
        file: PathBuf,
        /// Overwrite an existing backup even if it is not an earlier one of this cluster.
        #[arg(long)]
        replace: bool,
        #[command(flatten)]
        target: Target,
    },
    /// Bootstrap a new cluster from a backup.
    ///
    /// Run it for each server, with the same file, before the first start. The cluster needs a new
    /// id. It keeps the backup's cache settings, except those that the configuration names.
    #[command(after_help = example("restore monday.backup --config new.toml"))]
    Restore {
        /// A file written by `flotilla backup` or `flotilla rescue`.
        file: PathBuf,
        #[command(flatten)]
        consent: restore::Consent,
        #[command(flatten)]
        from: SettingsArgs,
    },
    /// Bootstrap a new cluster from the last surviving data directory.
    ///
    /// The configuration must have a new cluster id and an empty data directory. Without --yes,
    /// this is a dry run that reports which writes may be lost.
    #[command(after_help = example("rescue /var/lib/flotilla --config new.toml"))]
    Rescue {
        /// The surviving data directory. It is not modified.
        folder: PathBuf,
        /// The backup file to write. Restore the other new servers from it.
        #[arg(long, value_name = "FILE", default_value = "rescued.backup")]
        backup: PathBuf,
        /// Accept the possible data loss, and write the backup and the new data directory.
        #[arg(long)]
        yes: bool,
        #[command(flatten)]
        consent: restore::Consent,
        #[command(flatten)]
        from: SettingsArgs,
    },
    /// Import keys from a Redis server or an RDB file, and list anything unsupported.
    #[command(after_help = example("import redis://127.0.0.1:6379 --address 127.0.0.1:7001"))]
    Import(import::Import),
    /// Export a running cluster or a backup to an RDB file for Redis or Valkey.
    #[command(after_help = example("export dump.rdb --backup monday.backup"))]
    Export(export::Export),
    /// Verify a data directory or a backup, or compare several directories, without modifying them.
    ///
    /// With several directories, it says whether they share one history, and how to keep each one.
    /// Exits with 0 if the data is intact or the directories share one history, 1 if it is corrupt
    /// or the histories conflict, 2 if a directory is unreadable or is not a data directory, and 3
    /// if the directories are too far apart to tell.
    #[command(after_help = example("inspect /var/lib/flotilla --verify"))]
    Inspect(inspect::Inspect),
    /// Collect flight recordings from servers that run with `record_size`.
    #[command(after_help = example("record save incident.flotilla"))]
    Record {
        #[command(subcommand)]
        what: Recorded,
        #[command(flatten)]
        target: Target,
    },
    /// Replay a recording and verify each step, or read one of another release to its end.
    #[command(after_help = example("replay incident.flotilla"))]
    Replay {
        /// A file written by `flotilla record save` or `flotilla serve --record`.
        file: PathBuf,
    },
    /// Print all settings with their defaults.
    #[command(after_help = example("settings > cluster.toml"))]
    Settings,
    /// Serve the model of the `learned` eviction policy over HTTP, for `model.url`.
    #[command(after_help = example("model --listen 127.0.0.1:7300"))]
    Model {
        /// The loopback address to listen on.
        #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1:7300", value_parser = loopback)]
        listen: SocketAddr,
    },
    /// Print a shell completion script.
    #[command(after_help = example("completions bash > flotilla.bash"))]
    Completions {
        /// The shell that will load the script.
        shell: Shell,
    },
    /// Write a man page for each command.
    #[command(after_help = example("man ~/.local/share/man/man1"))]
    Man {
        /// The output directory.
        dir: PathBuf,
    },
}

#[derive(Subcommand)]
enum Change {
    /// Add running servers. Each joins as a learner, and becomes a voter once it has caught up.
    #[command(after_help = example("member add n4 n5"))]
    Add {
        /// The servers to add, such as 4 or n4.
        #[arg(required = true, value_parser = node)]
        nodes: Vec<u32>,
    },
    /// Remove servers. Their numbers can't be reused.
    #[command(after_help = example("member remove n3"))]
    Remove {
        /// The servers to remove, such as 4 or n4.
        #[arg(required = true, value_parser = node)]
        nodes: Vec<u32>,
    },
    /// Replace one server with another in a single membership change.
    #[command(after_help = example("member replace n1 n4"))]
    Replace {
        /// The number of the server to remove.
        #[arg(value_parser = node)]
        old: u32,
        /// The number of the server to add. It must be running.
        #[arg(value_parser = node)]
        new: u32,
    },
}

#[derive(Subcommand)]
enum Recorded {
    /// Save the recordings of all servers to one file for the playground. The file contains keys
    /// and values.
    #[command(after_help = example("record save incident.flotilla --last 5m"))]
    Save {
        /// The file to write.
        file: PathBuf,
        /// How far back to go, such as 30s or 2h.
        #[arg(long, value_name = "DURATION", default_value = "10m", value_parser = duration)]
        last: Duration,
        /// Also read this data directory, of an unreachable server or of `flotilla dev`. Can be
        /// repeated.
        #[arg(long, value_name = "DIR")]
        folder: Vec<PathBuf>,
        /// Overwrite an existing recording.
        #[arg(long)]
        replace: bool,
    },
}

fn example(arguments: &str) -> String {
    format!("Example:\n  flotilla {arguments}")
}

fn duration(text: &str) -> Result<Duration, &'static str> {
    crate::settings::units::duration(text)
        .parse()
        .map_err(|_| "expected a duration, like 30s, 10m or 2h")
}

fn node(text: &str) -> Result<u32, &'static str> {
    text.trim_start_matches('n')
        .parse()
        .ok()
        .filter(|node| *node > 0)
        .ok_or("expected a server number, like 4 or n4")
}

const SET: &str = "Override a setting, such as raft.heartbeat_interval=20ms. `flotilla settings` lists them \
     all";

/// Where the settings come from.
#[derive(Args)]
struct SettingsArgs {
    /// A TOML configuration file. Flags override environment variables such as FLOTILLA_LISTEN,
    /// which override the file.
    #[arg(long, value_name = "FILE", env = "FLOTILLA_CONFIG")]
    config: Option<PathBuf>,
    /// This server's number, starting at 1. Defaults to its position in --servers.
    #[arg(long)]
    node: Option<String>,
    /// The cluster id: 16 hexadecimal digits.
    #[arg(long, value_name = "ID")]
    cluster: Option<String>,
    /// The data directory.
    #[arg(long)]
    dir: Option<String>,
    /// The address to listen on for Redis clients.
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<String>,
    /// The peer addresses of all servers, comma-separated, starting with n1.
    #[arg(long, value_name = "ADDRESSES")]
    servers: Option<String>,
    /// If the data directory is empty, bootstrap a new cluster once all servers report that they
    /// have no data.
    #[arg(long)]
    bootstrap: bool,
    /// Allow non-loopback addresses without TLS or a password: anyone who can connect can read,
    /// change and destroy all data.
    #[arg(long)]
    open_to_anyone: bool,
    #[arg(long, value_name = "NAME=VALUE", value_parser = name_and_value, help = SET)]
    set: Vec<(String, String)>,
}

fn name_and_value(text: &str) -> Result<(String, String), String> {
    let (name, value) = text
        .split_once('=')
        .ok_or("expected NAME=VALUE, like raft.heartbeat_interval=20ms")?;
    Ok((name.trim().into(), value.trim().into()))
}

impl SettingsArgs {
    /// Reads the settings and prints their warnings. `serve` and `check` print those in their own
    /// form instead.
    fn settings_after_warnings(self) -> Result<ServerSettings, SettingsError> {
        let settings = self.settings()?;
        settings.warnings.iter().for_each(|warning| warn(warning));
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
    warnings.iter().for_each(|warning| warn(warning));

    let failure = match cli.command {
        Command::Serve {
            until_input_closes: true,
            ..
        } => dev::SERVER_FAILED.into(),
        _ => ExitCode::FAILURE,
    };
    let result = run(cli.command, cli.verbose);
    stderr::drain();
    match result {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            logging::error(&error);
            if error.is::<InspectError>() {
                ExitCode::from(2)
            } else if error.is::<inspect::CannotTell>() {
                ExitCode::from(3)
            } else {
                failure
            }
        }
    }
}

fn run(command: Command, verbose: u8) -> Result<()> {
    if !matches!(command, Command::Serve { .. }) {
        start_log(verbose, false, None);
    }

    match command {
        Command::Play(play) => play.run()?,
        Command::Dev {
            servers,
            dir,
            port,
            set,
            page,
            replace,
        } => {
            let page = Page::chosen(page.as_deref())?;
            let options = Options {
                dir,
                servers,
                port,
                set,
                edited_settings: Existing::of_flag(replace),
            };
            let stop = stop_on_signal(false)?;
            let runtime = crate::runtime()?;
            runtime.block_on(dev::run(&options, page, verbose, stop))?;
        }
        Command::Serve {
            from,
            record,
            until_input_closes,
        } => {
            let settings = from.settings()?;
            if let Some(file) = &record {
                // The recorder itself refuses any existing file, so this only names other kinds.
                check_output(file, FileKind::ServerRecording, Existing::Replace)?;
            }
            stderr::start_queue()?;
            start_log(verbose, settings.logs_json, Some(settings.node));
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
            let status = admin::status(&target, json)?;
            anyhow::ensure!(
                !check || status.has_leader(),
                "n{} has no leader",
                status.asked
            );
        }
        Command::Member { change, target } => match change {
            Change::Add { nodes } => admin::change(&target, &nodes, &[])?,
            Change::Remove { nodes } => admin::change(&target, &[], &nodes)?,
            Change::Replace { old, new } => admin::change(&target, &[new], &[old])?,
        },
        Command::Transfer { to, target } => admin::transfer(&target, to)?,
        Command::Backup {
            file,
            replace,
            target,
        } => admin::backup(&target, &file, replace)?,
        Command::Restore {
            file,
            consent,
            from,
        } => restore::restore(&file, &from.settings_after_warnings()?, consent)?,
        Command::Rescue {
            folder,
            backup,
            yes,
            consent,
            from,
        } => restore::rescue(
            &folder,
            yes.then_some(&backup),
            &from.settings_after_warnings()?,
            consent,
        )?,
        Command::Import(import) => import.run()?,
        Command::Export(export) => export.run()?,
        Command::Inspect(args) => inspect::inspect(&args)?,
        Command::Record {
            what:
                Recorded::Save {
                    file,
                    last,
                    folder,
                    replace,
                },
            target,
        } => record::save(&target, &folder, last, &file, Existing::of_flag(replace))?,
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
    check_output(
        &dir.join(page.get_filename()),
        FileKind::ManPage,
        Existing::Replace,
    )?;
    fs::create_dir_all(dir)
        .and_then(|()| page.generate_to(dir))
        .with_context(|| format!("can't write to {}", dir.display()))?;
    let mut inner = command
        .get_subcommands()
        .filter(|subcommand| !subcommand.is_hide_set());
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
        tracing::info!(
            event = "model-listening",
            "the model answers at http://{address}/"
        );
        eviction_model::serve(listener).await;
        Ok(())
    })
}

fn replay(file: &Path) -> Result<()> {
    reserve_for_scripts()?;
    let in_file = |error: &dyn Error| anyhow!("{}: {error}", file.display());
    let bytes = check_input(file, &[FileKind::Recording, FileKind::ServerRecording])
        .and_then(|()| fs::read(file))
        .map_err(|error| in_file(&error))?;

    let report = super::replay::replay(&bytes.into());
    let report = report.with_context(|| file.display().to_string())?;
    print(&report.text);
    if report.has_failed {
        return Err(anyhow!("{}: it can't be repeated", file.display()));
    }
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
            let named = warnings
                .iter()
                .filter_map(|warning| warning.split(' ').next());
            assert_eq!(String::from_iter(named), flag, "{line}");
        }
    }

    #[test]
    fn every_subcommand_has_an_example_that_parses() {
        let program = super::Cli::command();
        let mut commands = Vec::from_iter(program.get_subcommands());
        while let Some(command) = commands.pop() {
            let help = command
                .get_after_help()
                .expect("it has an example")
                .to_string();
            let words = help
                .split_whitespace()
                .skip(1)
                .take_while(|word| *word != ">");

            let parsed = super::Cli::command().try_get_matches_from(words);

            assert!(
                parsed.is_ok() && help.contains(command.get_name()),
                "{help}"
            );
            commands.extend(command.get_subcommands());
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
