//! The settings of a server, from a TOML file and from flags.
//!
//! Every value is first a text with a name, wherever it comes from. So a file and a flag accept the
//! same values and get the same errors. The settings of the core are declared there; this file only
//! has other defaults for some.

use crate::host::model::ModelUrl;
use flotilla_cache::PolicyKind;
use flotilla_replica::{Config, Consistency};
use flotilla_types::{ClusterId, ConfigError, Duration, Level, NodeId};
use std::collections::BTreeMap;
use std::fmt;
use std::fs;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};

/// What a server needs to start.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    pub cluster: ClusterId,
    pub node: NodeId,
    pub dir: PathBuf,
    /// For Redis clients.
    pub listen: SocketAddr,
    /// Where each server listens for the others, n1 first.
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
}

/// The settings outside the core, with their descriptions.
pub const OWN: &[(&str, &str)] = &[
    (
        "cluster",
        "16 hexadecimal digits that name the cluster. All its servers have the same, and no other cluster",
    ),
    ("node", "The number of this server, from 1"),
    ("dir", "The folder for its data"),
    (
        "listen",
        "The address for Redis clients, like 127.0.0.1:7001",
    ),
    (
        "servers",
        "The addresses where the servers of the cluster listen for each other, n1 first",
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
        "The level at which a new cluster starts: 2, or 1 if it has servers of release 0.1.0",
    ),
    (
        "maxmemory",
        "Short for cache.maxmemory, with units like 100mb",
    ),
    (
        "maxmemory-policy",
        "Another name for cache.policy. It also accepts allkeys-lru",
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
        "model.url",
        "The service that scores keys for the policy `learned`. Without it, the model runs in the server",
    ),
];

/// The core's defaults suit a simulation, where every file and message is looked at.
#[must_use]
pub fn core_defaults() -> Config {
    let mut config = Config {
        level: Level::NEWEST,
        ..Config::default()
    };
    // After a server was killed, the others answer again within half a second, even if the first
    // election has no winner.
    config.raft.heartbeat_interval = Duration::millis(25);
    config.raft.election_timeout_min = Duration::millis(100);
    config.raft.election_timeout_max = Duration::millis(200);
    config.raft.clock_jump_bound = Duration::millis(50);
    config.raft.append_bytes = 512 << 10;
    config.raft.append_entries = 1_024;
    config.raft.inflight_bytes = 2 << 20;
    // A follower that writes could do nothing with more. So requests gather, and leave together.
    config.raft.inflight_appends = 1;
    config.raft.snapshot_chunk_bytes = 256 << 10;
    config.raft.snapshot_bytes_per_second = 256 << 20;
    config.raft.trailing_entries = 1_000_000;
    config.raft.memory_bytes = 8 << 20;
    // With these two, the folder stays below 5 times its largest snapshot plus 600 MB.
    config.storage.segment_bytes = 32 << 20;
    config.snapshot.log_bytes = 80 << 20;
    config.snapshot.entries = 100_000;
    // A few thousand small keys, which take a few milliseconds.
    config.snapshot.piece_bytes = 256 << 10;
    config.snapshot.sync_bytes = 16 << 20;
    config.raft.apply_bytes = 16 << 10;
    config.cache.capacity_bytes = 1 << 30;
    config.cache.key_bytes = 64 << 10;
    config.cache.value_bytes = 1 << 20;
    config.cache.ttl_max = Duration::secs(3_660 * 86_400);
    // More would keep a server busy for longer than an election timeout.
    config.cache.batch_operations = 10_000;
    config.cache.batch_bytes = 8 << 20;
    config.cache.found_bytes = 16 << 20;
    config.cache.sessions = 10_000;
    config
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
#[derive(Clone, Debug, Default)]
pub struct Given(BTreeMap<String, (String, String)>);

const COMMAND_LINE: &str = "the command line";

impl Given {
    /// Adds the settings of a file.
    pub fn read(&mut self, path: &Path) -> Result<(), SettingsError> {
        let name = path.display().to_string();
        let text = fs::read_to_string(path).map_err(|error| SettingsError::new(&name, error))?;
        self.parse(&name, &text)
    }

    pub fn parse(&mut self, name: &str, text: &str) -> Result<(), SettingsError> {
        let table: toml::Table = text
            .parse()
            .map_err(|error| SettingsError::new(name, error))?;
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
                let error = ConfigError::new(&name, value, "a text, a number, true or false");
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
        self.0.insert(name.into(), (text, source.into()));
    }

    /// Checks all settings.
    pub fn settings(mut self) -> Result<Settings, SettingsError> {
        let servers: Vec<SocketAddr> = self.required(
            "servers",
            "for example 127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103",
            |text| text.split(',').map(|one| loopback(one.trim())).collect(),
        )?;
        let most = servers.len() as u32;
        let accepted = format!("between 1 and {most}, because `servers` lists {most}");
        let node = self.required("node", &accepted, |text| {
            let number = text.parse().ok().filter(|node| (1..=most).contains(node));
            number.map(NodeId).ok_or_else(|| accepted.clone())
        })?;
        let cluster = self.required("cluster", &cluster_format(), |text| {
            parse_cluster(text).ok_or_else(cluster_format)
        })?;
        let dir = self.required("dir", "the folder for the server's data", |text| {
            let dir = (!text.is_empty()).then(|| PathBuf::from(text));
            dir.ok_or_else(|| "the folder for the server's data".into())
        })?;
        let listen = self.required("listen", "for example 127.0.0.1:7001", loopback)?;
        let reads = self.optional("reads", Consistency::Quorum, |text| match text {
            "quorum" => Ok(Consistency::Quorum),
            "lease" => Ok(Consistency::Lease),
            "stale" => Ok(Consistency::Stale),
            _ => Err("quorum, lease or stale".into()),
        })?;
        // Below the 5 s after which redis-py gives up, and may send the command again.
        let request_timeout = self.optional("request_timeout", Duration::secs(4), |text| {
            let given = text.parse().map_err(|_| Duration::FORMAT.to_owned())?;
            let accepted = Duration::millis(10)..=Duration::secs(3_600);
            let fits = accepted.contains(&given).then_some(given);
            fits.ok_or_else(|| "between 10ms and 3600s".into())
        })?;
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
        Ok(Settings {
            cluster,
            maxclients,
            maxmemory_clients,
            model_url,
            node,
            dir,
            listen,
            servers,
            reads,
            request_timeout,
            core: Config {
                level,
                ..self.core()?
            },
        })
    }

    /// `accepted` says what the setting looks like, for the case that it is missing.
    fn required<T>(
        &mut self,
        name: &str,
        accepted: &str,
        read: impl FnOnce(&str) -> Result<T, String>,
    ) -> Result<T, SettingsError> {
        let Some((text, source)) = self.0.remove(name) else {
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
        match self.0.contains_key(name) {
            true => self.required(name, "", read),
            false => Ok(default),
        }
    }

    /// Everything that is left belongs to the core.
    fn core(self) -> Result<Config, SettingsError> {
        let mut config = core_defaults();
        for (name, (text, source)) in &self.0 {
            set_core(&mut config, name, text).map_err(|error| SettingsError::new(source, error))?;
        }
        // A rule for two settings may fail although only the other one was given.
        let source = |error: &ConfigError| match self.0.get(&error.field) {
            Some((_, source)) => source.clone(),
            None => "settings".into(),
        };
        let valid = config.validate();
        valid.map_err(|error| SettingsError::new(source(&error), error))?;
        if !self.0.contains_key("cache.capacity_bytes") {
            // Its default must not be the lower limit.
            config.cache.capacity_bytes = config
                .cache
                .maxmemory
                .clamp(config.cache.capacity_bytes, 1 << 40);
        }
        Ok(config)
    }
}

/// The settings that Redis has too, by their names there and here.
pub(crate) const REDIS_NAMES: [(&str, &str); 2] = [
    ("maxmemory", "cache.maxmemory"),
    ("maxmemory-policy", "cache.policy"),
];

/// Translates a setting as Redis writes it. Others stay as they are.
pub(crate) fn from_redis(name: &str, text: String) -> (&str, String) {
    let own = REDIS_NAMES
        .iter()
        .find(|(known, _)| *known == name)
        .map_or(name, |(_, own)| own);
    match own {
        "cache.maxmemory" => (own, bytes(&text).map_or(text, |bytes| bytes.to_string())),
        "cache.policy" if text == "allkeys-lru" => (own, PolicyKind::Lru.to_string()),
        _ => (own, text),
    }
}

/// With the units of Redis: `k` is 1,000 bytes, and `kb` 1,024.
fn bytes(text: &str) -> Option<u64> {
    let text = text.trim().to_ascii_lowercase().replace('_', "");
    let digits = text.trim_end_matches(|letter: char| !letter.is_ascii_digit());
    let unit = match text[digits.len()..].trim() {
        "" | "b" => 1,
        "k" => 1_000,
        "kb" => 1 << 10,
        "m" => 1_000_000,
        "mb" => 1 << 20,
        "g" => 1_000_000_000,
        "gb" => 1 << 30,
        _ => return None,
    };
    digits.parse::<u64>().ok()?.checked_mul(unit)
}

/// The tables of the core's settings, by their names in files.
pub fn all_tables(config: &mut Config) -> [(&'static str, &mut dyn flotilla_types::Settings); 8] {
    [
        ("raft", &mut config.raft),
        ("storage", &mut config.storage),
        ("cache", &mut config.cache),
        ("snapshot", &mut config.snapshot),
        ("log_time", &mut config.log_time),
        ("digest", &mut config.digest),
        ("alerts", &mut config.alerts),
        ("model", &mut config.model),
    ]
}

/// [`all_tables`] without `model`.
pub fn core_tables(config: &mut Config) -> [(&'static str, &mut dyn flotilla_types::Settings); 7] {
    let [tables @ .., _] = all_tables(config);
    tables
}

pub(crate) fn set_core(config: &mut Config, name: &str, text: &str) -> Result<(), ConfigError> {
    let tables = all_tables(config);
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

/// An address of this machine. The error says what would be right.
pub fn loopback(text: &str) -> Result<SocketAddr, String> {
    let address: SocketAddr = text
        .parse()
        .map_err(|_| "an address and a port, like 127.0.0.1:7001".to_owned())?;
    let local = match address.ip() {
        IpAddr::V4(ip) => ip.is_loopback(),
        IpAddr::V6(ip) => ip.is_loopback(),
    };
    local.then_some(address).ok_or_else(|| {
        format!(
            "an address of this machine only, like 127.0.0.1:{}. Other machines can't connect yet, \
             because there are no passwords and no TLS",
            address.port()
        )
    })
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
    /// The settings as a file, without those of the core.
    #[must_use]
    pub fn to_toml(&self) -> String {
        let servers: Vec<String> = self
            .servers
            .iter()
            .map(|one| format!("\"{one}\""))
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
mod tests {
    use super::{Given, Settings, SettingsError};
    use flotilla_replica::Consistency;
    use flotilla_types::{ClusterId, Duration, NodeId};

    const FILE: &str = "
        cluster = \"00000000000000ff\"
        node = 2
        dir = \"data/n2\"
        listen = \"127.0.0.1:7002\"
        servers = [\"127.0.0.1:7101\", \"127.0.0.1:7102\"]
        [raft]
        heartbeat_interval = \"20ms\"
        pre_vote = false
        [cache]
        sessions = 100
    ";

    fn parsed(text: &str, flags: &[(&str, &str)]) -> Result<Settings, SettingsError> {
        let mut given = Given::default();
        given.parse("n2.toml", text)?;
        for (name, value) in flags {
            given.set(name, *value);
        }
        given.settings()
    }

    #[test]
    fn flags_replace_the_settings_of_the_file() {
        let flags = [
            ("listen", "[::1]:9"),
            ("raft.pre_vote", "true"),
            ("reads", "lease"),
        ];
        let settings = parsed(FILE, &flags).expect("all are possible");
        assert_eq!(settings.cluster, ClusterId(255));
        assert_eq!(settings.node, NodeId(2));
        assert_eq!(settings.listen.to_string(), "[::1]:9");
        assert_eq!(settings.reads, Consistency::Lease);
        assert_eq!(settings.core.raft.heartbeat_interval, Duration::millis(20));
        assert!(settings.core.raft.pre_vote);
        assert_eq!(settings.core.cache.sessions, 100);
        assert_eq!(
            settings.core.cache.value_bytes,
            1 << 20,
            "the server's default"
        );
    }

    #[test]
    fn a_written_file_reads_back() {
        let mut settings = parsed(FILE, &[]).expect("all are possible");
        settings.core = super::core_defaults();
        assert_eq!(parsed(&settings.to_toml(), &[]), Ok(settings));
    }

    #[test]
    fn an_error_names_the_setting_its_source_and_what_is_right() {
        let refused = |name: &str, value: &str| {
            let refused = parsed(FILE, &[(name, value)]);
            refused.expect_err("a wrong setting").to_string()
        };
        let cases = [
            (
                "listen",
                "0.0.0.0:7001",
                "listen is \"0.0.0.0:7001\", but must be an address of this machine only, like 127.0.0.1:7001",
            ),
            (
                "servers",
                "127.0.0.1:1,10.0.0.1:1",
                "servers is \"127.0.0.1:1,10.0.0.1:1\", but must be an address of this machine only",
            ),
            (
                "node",
                "3",
                "node is \"3\", but must be between 1 and 2, because `servers` lists 2",
            ),
            (
                "cluster",
                "x",
                "cluster is \"x\", but must be 16 hexadecimal digits",
            ),
            (
                "reads",
                "fast",
                "reads is \"fast\", but must be quorum, lease or stale",
            ),
            (
                "request_timeout",
                "5",
                "request_timeout is \"5\", but must be a number and its unit",
            ),
            (
                "raft.heartbeat_intervall",
                "5ms",
                "raft.heartbeat_intervall is no setting, but must be a known name, perhaps heartbeat_interval",
            ),
            (
                "raft.heartbeat_interval",
                "0ms",
                "raft.heartbeat_interval is 0ms, but must be between 1ms and 30s",
            ),
            (
                "lisen",
                "x",
                "lisen is no setting, but must be a known name, perhaps listen",
            ),
            ("maxmemory", "1tb", "cache.maxmemory"),
            ("model.url", "ftp://host", "an address with http"),
            ("maxmemory-clients", "5", "at least 1mb"),
        ];
        for (name, value, expected) in cases {
            let error = refused(name, value);
            assert!(error.starts_with("the command line: "), "{error}");
            assert!(error.contains(expected), "{error}\n{expected}");
        }
    }

    #[test]
    fn an_error_in_a_file_names_the_file() {
        let error = |text: &str| parsed(text, &[]).expect_err("wrong").to_string();
        let file = FILE.replace("node = 2", "node = 0");
        assert!(error(&file).starts_with("n2.toml: node is \"0\""));
        assert!(error("node = ").contains("line 1"));
        let missing = FILE.replace("cluster = \"00000000000000ff\"", "");
        assert!(error(&missing).contains("`cluster` is missing: 16 hexadecimal digits"));
        assert!(error("node = 2024-01-01").contains("node is 2024-01-01"));
    }
}
