//! The settings of a server, from a TOML file and from flags.
//!
//! Every value is first a text with a name, wherever it comes from. So a file and a flag accept the
//! same values and get the same errors. The settings of the core are declared there; this file only
//! has other defaults for some.

mod added;
mod addresses;
mod checks;
mod overrides;
pub(super) mod redis_names;
mod sources;
pub(super) mod units;
mod writing;

use crate::host::model::ModelUrl;
pub use crate::security::passwords::Passwords;
pub use added::{AddedSettings, AllSettings};
use addresses::Address;
pub(crate) use addresses::listening;
pub use addresses::loopback;
pub(crate) use checks::set_core;
use flotilla_replica::{Config, Consistency};
use flotilla_types::{ClusterId, Duration, NodeId};
pub(crate) use overrides::described_tables;
pub use sources::Given;
pub(crate) use sources::{names, variable};
use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::path::PathBuf;
pub(crate) use units::{REDIS_NAMES, from_redis};
pub(crate) use writing::described_defaults;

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

/// [`Config::tables`] without `model`.
pub fn core_tables(config: &mut Config) -> [(&'static str, &mut dyn flotilla_types::Settings); 7] {
    let [tables @ .., _] = config.tables();
    tables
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
}

#[cfg(test)]
mod tests;
