//! The settings of a server, from a TOML file and from flags.
//!
//! Every value is first a text with a name, wherever it comes from. So a file and a flag accept the
//! same values and get the same errors. The settings of the core are declared there; this file only
//! has other defaults for some.

mod added;
mod addresses;
mod overrides;
pub(super) mod redis_names;
pub(super) mod units;

use super::files;
use crate::host::folder;
use crate::host::model::ModelUrl;
pub use crate::security::passwords::Passwords;
use crate::security::passwords::{Accepted, Right};
pub use added::{AddedSettings, AllSettings};
pub(crate) use addresses::listening;
pub use addresses::loopback;
use addresses::{Address, own_place};
use flotilla_client::ConnectionsConfig;
use flotilla_replica::{Config, Consistency};
use flotilla_types::{ClusterId, ConfigError, Duration, Level, NodeId};
pub(crate) use overrides::described_tables;
use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use units::bytes;
pub(crate) use units::{REDIS_NAMES, from_redis};

/// What a server needs to start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    pub cluster: ClusterId,
    pub node: NodeId,
    pub dir: PathBuf,
    /// For Redis clients.
    pub listen: SocketAddr,
    /// Where each server listens for the others, n1 first. Of a server in `names`, only the port counts.
    pub servers: Vec<SocketAddr>,
    pub reads: Consistency,
    /// How long a request waits, for example during an election.
    pub request_timeout: Duration,
    pub core: Config,
    pub maxclients: u64,
    /// In bytes.
    pub maxmemory_clients: u64,
    /// `None` for a model in a thread of the server.
    pub model_url: Option<ModelUrl>,
    /// The servers that are listed by a host name.
    pub names: BTreeMap<NodeId, String>,
    /// For the other servers, if not at this one's address in `servers`.
    pub peer_listen: Option<SocketAddr>,
    pub bootstrap: bool,
    /// For metrics and probes.
    pub http: Option<SocketAddr>,
    pub logs_json: bool,
    pub passwords: Passwords,
    pub tls_dir: Option<PathBuf>,
    /// Whether clients need TLS too, if there is a `tls_dir`.
    pub tls_clients: bool,
    /// In bytes. `None` without the flight recorder.
    pub record_size: Option<u64>,
}

/// The settings outside the core, with their descriptions.
pub const OWN: &[(&str, &str)] = &[
    (
        "cluster",
        "16 hexadecimal digits that name the cluster. All its servers have the same, and no other cluster",
    ),
    (
        "node",
        "The number of this server, from 1. Without it, the server looks for its host name or its address in `servers`",
    ),
    ("dir", "The folder for its data"),
    (
        "listen",
        "The address for Redis clients, like 127.0.0.1:7001",
    ),
    (
        "servers",
        "The hosts and ports where the servers of the cluster listen for each other, n1 first",
    ),
    (
        "peer_listen",
        "The address for the other servers. Without it, this server's own in `servers`, or all addresses of this machine if that is a host name",
    ),
    (
        "bootstrap",
        "true: a server with an empty folder waits until all of `servers` answer, and founds the cluster if none has data",
    ),
    ("password", "The password that may read, write and operate"),
    ("password_write", "A password that may read and write"),
    ("password_read", "A password that may only read"),
    (
        "password_file",
        "A file with `password`, or with several that a line `or` separates. The server reads it again when it changes",
    ),
    ("password_write_file", "A file with `password_write`"),
    ("password_read_file", "A file with `password_read`"),
    (
        "tls.dir",
        "A folder with ca.crt, tls.crt and tls.key, as `flotilla certs` makes it. Servers and clients then need TLS",
    ),
    ("tls.clients", "false: clients connect without TLS"),
    (
        "open_to_anyone",
        "true: listen beyond this machine without TLS or a password. Anyone who can connect can then read, change and destroy all data",
    ),
    (
        "http",
        "The address for /metrics, /livez and /readyz, without TLS and password",
    ),
    ("log_format", "text or json"),
    (
        "record_size",
        "How much of its recent past the server keeps for `flotilla record save`, like 256mb. 0 for nothing",
    ),
    (
        "reads",
        "quorum: the leader checks with a majority before a server answers a read. lease: it need not, \
         if clocks run right. stale: each server answers from its own data, also without a leader",
    ),
    (
        "request_timeout",
        "How long a request waits for an answer before the client gets CLUSTERDOWN or UNCERTAIN",
    ),
    (
        "level",
        "The level at which a new cluster starts: 3, or 2 if it has servers of release 0.2.0, or 1 for 0.1.0",
    ),
    (
        "maxmemory",
        "Short for cache.maxmemory, with units like 100mb",
    ),
    (
        "maxmemory-policy",
        "Another name for cache.policy. It also accepts the names of Redis's policies",
    ),
    (
        "maxmemory-clients",
        "The memory for the commands and replies of all clients, 512mb by default. Above it, the largest client is closed",
    ),
    (
        "maxclients",
        "How many clients may be connected, 10000 by default",
    ),
    (
        "timeout",
        "After this many seconds, an idle client is closed, unless it waits or has subscribed. 0, the default, for never",
    ),
    (
        "tcp-keepalive",
        "After this many seconds of silence, TCP tests whether a client's machine is still there. 300 by default, 0 for never",
    ),
    (
        "announce",
        "The host, or host:port, by which SENTINEL names this server. Without it, `listen`, with this server's host in `servers` in place of 0.0.0.0 or [::]",
    ),
    (
        "sentinel.name",
        "The name of the master that clients of Sentinel ask for, flotilla by default. All servers need the same",
    ),
    (
        "model.url",
        "The service that scores keys for the policy `learned`. Without it, the leader learns the parameters of S3-FIFO",
    ),
];

/// See [`Config::for_servers`].
#[must_use]
pub fn core_defaults() -> Config {
    Config::for_servers()
}

/// An error that says where the wrong setting is.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{source_name}: {what}")]
pub struct SettingsError {
    /// A file or `the command line`.
    source_name: String,
    what: String,
}

impl SettingsError {
    fn new(source_name: impl Into<String>, what: impl fmt::Display) -> SettingsError {
        SettingsError {
            source_name: source_name.into(),
            what: what.to_string(),
        }
    }
}

/// Settings as texts, each with the place that it comes from.
#[derive(Clone, Default)]
pub struct Given {
    texts: BTreeMap<String, (String, String)>,
    /// The folder of the file that was read.
    file_folder: Option<(String, PathBuf)>,
}

/// Without the texts, which may be passwords.
impl fmt::Debug for Given {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_set().entries(self.texts.keys()).finish()
    }
}

/// The environment variable of a setting.
pub(crate) fn variable(name: &str) -> String {
    format!(
        "FLOTILLA_{}",
        name.replace(['.', '-'], "_").to_ascii_uppercase()
    )
}

/// All settings, as files and flags name them.
pub(crate) fn names() -> Vec<String> {
    let core = described_tables().map(|(table, _, all)| {
        all.into_iter()
            .map(move |one| format!("{table}.{}", one.name))
    });
    OWN.iter()
        .map(|(name, _)| name.to_string())
        .chain(core.into_iter().flatten())
        .collect()
}

const COMMAND_LINE: &str = "the command line";

impl Given {
    /// Adds the settings of a file.
    pub fn read(&mut self, path: &Path) -> Result<(), SettingsError> {
        let name = path.display().to_string();
        let text = files::read_text(path).map_err(|error| SettingsError::new(&name, error))?;
        self.file_folder = path.parent().map(|folder| (name.clone(), folder.into()));
        self.parse(&name, &text)
    }

    /// Adds the environment's variables, which replace the same settings of a file. An empty one counts as absent.
    pub fn read_environment(&mut self) {
        for name in names() {
            let variable = variable(&name);
            if let Some(text) = std::env::var_os(&variable).filter(|text| !text.is_empty()) {
                self.insert(&name, text.to_string_lossy().into(), &variable);
            }
        }
    }

    pub fn parse(&mut self, name: &str, text: &str) -> Result<(), SettingsError> {
        // The parser would quote the line, which may have a password.
        let table: toml::Table = text.parse().map_err(|error: toml::de::Error| {
            let line = 1 + text
                .bytes()
                .take(error.span().map_or(0, |span| span.start))
                .filter(|byte| *byte == b'\n')
                .count();
            SettingsError::new(
                name,
                format_args!("line {line}: {}", error.message().trim_end()),
            )
        })?;
        self.add_table(name, "", table)
    }

    fn add_table(
        &mut self,
        source: &str,
        prefix: &str,
        table: toml::Table,
    ) -> Result<(), SettingsError> {
        for (key, value) in table {
            let name = format!("{prefix}{key}");
            if let toml::Value::Table(table) = value {
                self.add_table(source, &format!("{name}."), table)?;
                continue;
            }
            let Some(text) = text_of(&value) else {
                let shown = if name.contains("pass") {
                    "no text".into()
                } else {
                    value.to_string()
                };
                let error = ConfigError::new(&name, shown, "a text, a number, true or false");
                return Err(SettingsError::new(source, error));
            };
            self.insert(&name, text, source);
        }
        Ok(())
    }

    /// Adds a flag, which replaces the same setting of a file.
    pub fn set(&mut self, name: &str, text: impl Into<String>) {
        self.insert(name, text.into(), COMMAND_LINE);
    }

    fn insert(&mut self, name: &str, text: String, source: &str) {
        let (name, text) = from_redis(name, text);
        // A password replaces its file from an earlier source, and the other way round.
        let other = name
            .strip_suffix("_file")
            .map_or(format!("{name}_file"), String::from);
        self.texts.remove(&other);
        self.texts.insert(name.into(), (text, source.into()));
    }

    /// Checks all settings, and returns the released part of [`Given::all_settings`].
    pub fn settings(self) -> Result<Settings, SettingsError> {
        Ok(self.all_settings()?.released)
    }

    fn released(mut self) -> Result<Settings, SettingsError> {
        for (name, (_, source)) in &self.texts {
            if let Some(advice) = redis_names::advice(name) {
                return Err(SettingsError::new(source, advice));
            }
        }
        let servers_source = self
            .texts
            .get("servers")
            .map(|(_, source)| source.clone())
            .unwrap_or_default();
        let addresses = self.required(
            "servers",
            "for example 127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103",
            Address::list,
        )?;
        let node = self.node(&addresses)?;
        let cluster = self.required("cluster", &cluster_format(), |text| {
            parse_cluster(text).ok_or_else(cluster_format)
        })?;
        let dir = self.dir()?;
        let (passwords, tls_dir) = (
            self.passwords()?,
            self.optional("tls.dir", None, |text| path(text).map(Some))?,
        );
        let (tls_clients, is_open) = (
            self.optional("tls.clients", true, switch)?,
            self.optional("open_to_anyone", false, switch)?,
        );
        let (servers_are_safe, clients_are_safe) = (
            is_open || tls_dir.is_some(),
            is_open || (tls_dir.is_some() && tls_clients && passwords.are_set()),
        );
        let listen = self.required("listen", "for example 127.0.0.1:7001", |text| {
            listening(text, clients_are_safe)
        })?;
        let http = self.optional("http", None, |text| {
            listening(text, is_open || (servers_are_safe && passwords.are_set())).map(Some)
        })?;
        let peer_listen = self.optional("peer_listen", None, |text| {
            listening(text, servers_are_safe).map(Some)
        })?;
        if peer_listen.is_none() {
            let own = &addresses[node.0 as usize - 1];
            listening(&own.socket.to_string(), servers_are_safe).map_err(|accepted| {
                SettingsError::new(
                    &servers_source,
                    ConfigError::unread(
                        &format!("{node}'s address in `servers`"),
                        &own.to_string(),
                        accepted,
                    ),
                )
            })?;
        }
        let bootstrap = self.optional("bootstrap", false, switch)?;
        let logs_json = self.optional("log_format", false, |text| {
            match &*text.to_ascii_lowercase() {
                "text" => Ok(false),
                "json" => Ok(true),
                _ => Err("text or json".into()),
            }
        })?;
        let reads = self.optional("reads", Consistency::Quorum, |text| {
            match &*text.to_ascii_lowercase() {
                "quorum" => Ok(Consistency::Quorum),
                "lease" => Ok(Consistency::Lease),
                "stale" => Ok(Consistency::Stale),
                _ => Err("quorum, lease or stale".into()),
            }
        })?;
        // Below the 5 s after which redis-py gives up, and may send the command again.
        let request_timeout = self.optional(
            "request_timeout",
            ConnectionsConfig::REQUEST_TIMEOUT,
            |text| {
                let given = units::duration(text)
                    .parse()
                    .map_err(|_| Duration::FORMAT.to_owned())?;
                let accepted = Duration::millis(10)..=Duration::secs(3_600);
                let fits = accepted.contains(&given).then_some(given);
                fits.ok_or_else(|| "between 10ms and 3600s".into())
            },
        )?;
        let level = self.optional("level", Level::NEWEST, |text| {
            let level = text.parse().ok().and_then(Level::new);
            level.ok_or_else(|| format!("between 1 and {}", Level::NEWEST))
        })?;
        let maxclients = self.optional("maxclients", 10_000, |text| {
            text.parse()
                .ok()
                .filter(|clients| (1..=1_000_000).contains(clients))
                .ok_or_else(|| "between 1 and 1000000".into())
        })?;
        let maxmemory_clients = self.optional("maxmemory-clients", 512 << 20, |text| {
            bytes(text)
                .filter(|bytes| *bytes >= 1 << 20)
                .ok_or_else(|| "at least 1mb, as bytes or with kb, mb or gb".into())
        })?;
        let model_url = self.optional("model.url", None, |text| text.parse().map(Some))?;
        let record_size = self.optional("record_size", None, |text| match bytes(text) {
            Some(0) => Ok(None),
            size @ Some(crate::operators::recorder::MIN_SIZE..) => Ok(size),
            _ => Err("0, or at least 16mb, as bytes or with kb, mb or gb".into()),
        })?;
        Ok(Settings {
            cluster,
            record_size,
            maxclients,
            maxmemory_clients,
            model_url,
            node,
            dir,
            listen,
            servers: addresses.iter().map(|address| address.socket).collect(),
            names: (1..)
                .map(NodeId)
                .zip(addresses)
                .filter_map(|(node, address)| Some((node, address.name?)))
                .collect(),
            peer_listen,
            bootstrap,
            http,
            logs_json,
            passwords,
            tls_dir,
            tls_clients,
            reads,
            request_timeout,
            core: self.core(level)?,
        })
    }

    fn node(&mut self, addresses: &[Address]) -> Result<NodeId, SettingsError> {
        if !self.texts.contains_key("node") {
            return own_place(addresses).map_err(|why| {
                SettingsError::new(
                    "settings",
                    format_args!("`node` is missing, and {why}: give this server's number"),
                )
            });
        }
        let most = addresses.len() as u32;
        self.required("node", "", |text| {
            let number = text
                .trim_start_matches('n')
                .parse()
                .ok()
                .filter(|node| (1..=most).contains(node));
            number
                .map(NodeId)
                .ok_or_else(|| format!("between 1 and {most}, because `servers` lists {most}"))
        })
    }

    /// A relative folder follows the working directory. If a file names it, its data may lie beside that file instead.
    fn dir(&mut self) -> Result<PathBuf, SettingsError> {
        let source = self.texts.get("dir").map(|(_, source)| source.clone());
        let dir = self.required("dir", "the folder for the server's data", path)?;
        let Some((file, folder)) = self
            .file_folder
            .as_ref()
            .filter(|(file, _)| Some(file) == source.as_ref() && dir.is_relative())
        else {
            return Ok(dir);
        };
        // The path may lead through the file's folder, as that of `flotilla dev` does.
        let mut ends = (0..dir.iter().count()).map(|skipped| {
            (
                dir.iter().take(skipped).collect::<PathBuf>(),
                dir.iter().skip(skipped).collect::<PathBuf>(),
            )
        });
        let whole = fs::canonicalize(folder.join(".")).unwrap_or_default();
        let beside = ends.find_map(|(start, end)| {
            Some(folder.join(end))
                .filter(|beside| whole.ends_with(start) && folder::has_data(beside))
        });
        match beside {
            Some(beside) if !folder::has_data(&dir) => Ok(beside),
            Some(beside) if fs::canonicalize(&beside).ok() != fs::canonicalize(&dir).ok() => {
                let [here, beside] = [dir, beside].map(|dir| fs::canonicalize(&dir).unwrap_or(dir));
                Err(SettingsError::new(
                    file,
                    format_args!(
                        "`dir` is relative, and both {} and {} have data: write the whole path of the right one",
                        here.display(),
                        beside.display()
                    ),
                ))
            }
            _ => Ok(dir),
        }
    }

    fn passwords(&mut self) -> Result<Passwords, SettingsError> {
        let mut passwords = Passwords::default();
        for (right, name) in Right::ALL {
            self.optional(&format!("{name}_file"), (), |file| {
                let file = path(file)?;
                let accepted = Accepted::of_file(&file)
                    .map_err(|why| format!("a file with a password ({why})"))?;
                passwords.add(right, &accepted, Some(file));
                Ok(())
            })?;
            if let Some((text, source)) = self.texts.remove(name) {
                let accepted = Accepted::of_text(&text)
                    .map_err(|why| SettingsError::new(source, format_args!("`{name}`: {why}")))?;
                passwords.add(right, &accepted, None);
            }
        }
        Ok(passwords)
    }

    /// `accepted` says what the setting looks like, for the case that it is missing.
    fn required<T>(
        &mut self,
        name: &str,
        accepted: &str,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<T, SettingsError> {
        let Some((text, source)) = self.texts.remove(name) else {
            let what = format!("`{name}` is missing: {accepted}");
            return Err(SettingsError::new("settings", what));
        };
        read(&text).map_err(|accepted| {
            let error = ConfigError::unread(name, &text, accepted);
            SettingsError::new(source, error)
        })
    }

    fn optional<T>(
        &mut self,
        name: &str,
        default: T,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<T, SettingsError> {
        match self.texts.contains_key(name) {
            true => self.required(name, "", read),
            false => Ok(default),
        }
    }

    /// Everything that is left belongs to the core.
    fn core(self, level: Level) -> Result<Config, SettingsError> {
        let mut config = Config {
            level,
            ..core_defaults()
        };
        for (name, (text, source)) in &self.texts {
            set_core(&mut config, name, text).map_err(|error| SettingsError::new(source, error))?;
        }
        // A rule for two settings may fail although only the other one was given.
        let source = |error: &ConfigError| match self.texts.get(&error.field) {
            Some((_, source)) => source.clone(),
            None => "settings".into(),
        };
        let valid = config.validate();
        valid.map_err(|error| SettingsError::new(source(&error), error))?;
        if !self.texts.contains_key("cache.capacity_bytes") {
            // Its default must not be the lower limit.
            config.cache.capacity_bytes = config
                .cache
                .maxmemory
                .clamp(config.cache.capacity_bytes, 1 << 40);
        }
        Ok(config)
    }
}

/// [`Config::tables`] without `model`.
pub fn core_tables(config: &mut Config) -> [(&'static str, &mut dyn flotilla_types::Settings); 7] {
    let [tables @ .., _] = config.tables();
    tables
}

pub(crate) fn set_core(config: &mut Config, name: &str, text: &str) -> Result<(), ConfigError> {
    let tables = config.tables();
    let (table, field) = name.split_once('.').unwrap_or((name, ""));
    let names: Vec<&str> = tables.iter().map(|(name, _)| *name).collect();
    for (known, settings) in tables {
        if known == table && !field.is_empty() {
            return settings
                .set(field, text)
                .map_err(|error| error.within(table));
        }
    }
    let own = OWN.iter().map(|(name, _)| *name);
    let known: Vec<&str> = own.chain(names).collect();
    Err(ConfigError::unknown(name, &known))
}

/// `None` for dates, which no setting has.
fn text_of(value: &toml::Value) -> Option<String> {
    match value {
        toml::Value::String(text) => Some(text.clone()),
        toml::Value::Integer(number) => Some(number.to_string()),
        toml::Value::Float(number) => Some(number.to_string()),
        toml::Value::Boolean(switch) => Some(switch.to_string()),
        toml::Value::Array(items) => {
            let items: Option<Vec<String>> = items.iter().map(text_of).collect();
            Some(items?.join(","))
        }
        toml::Value::Datetime(_) | toml::Value::Table(_) => None,
    }
}

fn switch(text: &str) -> Result<bool, String> {
    match &*text.to_ascii_lowercase() {
        "true" | "yes" | "on" | "1" => Ok(true),
        "false" | "no" | "off" | "0" => Ok(false),
        _ => Err("true or false".into()),
    }
}

/// No shell has replaced `~` in a file, or behind `=`.
fn path(text: &str) -> Result<PathBuf, String> {
    match (Path::new(text).strip_prefix("~"), std::env::home_dir()) {
        _ if text.is_empty() => Err("a path".into()),
        (Ok(rest), Some(home)) => Ok(home.join(rest)),
        (Ok(_), None) => Err("a path without ~, because HOME is not set".into()),
        (Err(_), _) => Ok(text.into()),
    }
}

fn parse_cluster(text: &str) -> Option<ClusterId> {
    let digits = text.len() == 16 && text.bytes().all(|b| b.is_ascii_hexdigit());
    let number = u64::from_str_radix(text, 16).ok().filter(|_| digits);
    number.map(ClusterId)
}

/// Suggests a new id, because a new cluster needs one that no other has.
fn cluster_format() -> String {
    let new = ClusterId(crate::random());
    format!(
        "16 hexadecimal digits, the same for all servers of the cluster. For a new cluster: {new}"
    )
}

impl Settings {
    /// Where the others reach a server of `servers`.
    pub(crate) fn address_of(&self, node: NodeId) -> String {
        let socket = self.servers[node.0 as usize - 1];
        Address {
            name: self.names.get(&node).cloned(),
            socket,
        }
        .to_string()
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.servers.len() as u32).map(NodeId)
    }

    /// The settings that every server needs, as a file.
    #[must_use]
    pub fn to_toml(&self) -> String {
        let servers: Vec<String> = self
            .nodes()
            .map(|node| format!("\"{}\"", self.address_of(node)))
            .collect();
        let dir = toml::Value::String(self.dir.display().to_string());
        format!(
            "cluster = \"{}\"\nnode = {}\ndir = {dir}\nlisten = \"{}\"\nservers = [{}]\n",
            self.cluster,
            self.node.0,
            self.listen,
            servers.join(", ")
        )
    }
}

#[cfg(test)]
mod tests;
