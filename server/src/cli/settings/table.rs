//! The settings of a server outside the core, one row each.
//!
//! A row has the setting's name and its description. After `=>` follow its field, its default, and
//! the function that reads its text. A row without them is read in `checks.rs`, because it is
//! required or belongs together with others.

use super::addresses::Address;
use super::{Given, SettingsError, values};
use crate::clients::announce;
use crate::clients::timeouts::Timeouts;
use crate::host::model::ModelUrl;
use crate::security::passwords::Passwords;
use flotilla_client::ConnectionsConfig;
use flotilla_replica::{CacheOverrides, Config, Consistency};
use flotilla_types::{ClusterId, Duration, NodeId};
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

macro_rules! server_settings {
    (
        { $($(#[$doc:meta])* $checked:ident: $checked_type:ty = $empty:expr;)* }
        $($name:literal: $about:literal $(=> $field:ident: $type:ty = $default:expr, $read:expr)?;)*
    ) => {
        /// What a server needs to start.
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub(crate) struct ServerSettings {
            $($(#[$doc])* pub $checked: $checked_type,)*
            $($(#[doc = $about] pub $field: $type,)?)*
        }

        /// The settings outside the core, with their descriptions.
        pub const OWN: &[(&str, &str)] = &[$(($name, $about)),*];

        impl ServerSettings {
            /// Returns the defaults, without a cluster or any server.
            pub fn empty() -> ServerSettings {
                ServerSettings { $($checked: $empty,)* $($($field: $default,)?)* }
            }

            /// Takes the texts of the rows that have a field.
            pub(super) fn of_rows(given: &mut Given) -> Result<ServerSettings, SettingsError> {
                Ok(ServerSettings {
                    $($($field: given.optional($name, $default, $read)?,)?)*
                    ..ServerSettings::empty()
                })
            }
        }
    };
}

server_settings! {
    // The fields that `checks.rs` fills.
    {
        cluster: ClusterId = ClusterId(0);
        node: NodeId = NodeId(0);
        dir: PathBuf = PathBuf::new();
        /// The address for Redis clients.
        listen: SocketAddr = (Ipv4Addr::LOCALHOST, 0).into();
        /// Where each server listens for the others, n1 first. Of a server in `names`, only the
        /// port counts.
        servers: Vec<SocketAddr> = Vec::new();
        /// The servers that are listed by a host name.
        names: BTreeMap<NodeId, String> = BTreeMap::new();
        peer_listen: Option<SocketAddr> = None;
        http: Option<SocketAddr> = None;
        sentinel_listen: Option<SocketAddr> = None;
        passwords: Passwords = Passwords::default();
        timeouts: Timeouts = Timeouts::default();
        core: Config = Config::for_servers();
        cache: CacheOverrides = CacheOverrides::default();
        /// The eviction policy's name as it was given, which may be one of Redis's names.
        policy_name: Option<String> = None;
        /// Warnings about settings without effect. An earlier release accepted them, so they are no
        /// errors.
        warnings: Vec<String> = Vec::new();
    }

    "cluster": "16 hexadecimal digits that name the cluster. All its servers have the same, and no other cluster";
    "node": "The number of this server, from 1. Without it, the server looks for its host name or its address in `servers`";
    "dir": "The folder for its data";
    "listen": "The address for Redis clients, like 127.0.0.1:7001";
    "servers": "The hosts and ports where the servers of the cluster listen for each other, n1 first";
    "peer_listen": "The address for the other servers. Without it, this server's own in `servers`, or all addresses of this machine if that is a host name";
    "bootstrap": "true: a server with an empty folder waits until all of `servers` answer, and founds the cluster if none has data. false by default"
        => bootstrap: bool = false, values::switch;
    "password": "The password that may read, write and operate";
    "password_write": "A password that may read and write";
    "password_read": "A password that may only read";
    "password_file": "A file with `password`, or with several that a line `or` separates. The server reads it again when it changes";
    "password_write_file": "A file with `password_write`";
    "password_read_file": "A file with `password_read`";
    "tls.dir": "A folder with ca.crt, tls.crt and tls.key, as `flotilla certs` makes it. Servers and clients then need TLS"
        => tls_dir: Option<PathBuf> = None, |text| values::path(text).map(Some);
    "tls.clients": "false: clients connect without TLS. true by default"
        => tls_clients: bool = true, values::switch;
    "open_to_anyone": "true: listen beyond this machine without TLS or a password. Anyone who can connect can then read, change and destroy all data. false by default";
    "http": "The address for /metrics, /livez and /readyz, without TLS and password";
    "log_format": "text, the default, or json"
        => logs_json: bool = false, values::is_json;
    "record_size": "How much of its recent past the server keeps for `flotilla record save`, like 256mb. 0, the default, for nothing"
        => record_size: Option<u64> = None, values::record_size;
    "reads": "quorum, the default: the leader checks with a majority before a server answers a read. lease: it need not, \
         if clocks run right. stale: each server answers from its own data, also without a leader"
        => reads: Consistency = Consistency::Quorum, values::consistency;
    // The default is below the 5 s after which redis-py gives up, and may send the command again.
    "request_timeout": "How long a request waits for an answer before the client gets CLUSTERDOWN or UNCERTAIN, 4s by default"
        => request_timeout: Duration = ConnectionsConfig::REQUEST_TIMEOUT, values::request_timeout;
    "level": "The level at which a new cluster starts. Without it, the newest level, 7. Servers of an earlier release need its level, such as 4 for 0.4.0";
    "maxmemory": "Short for cache.maxmemory, with units like 100mb";
    "maxmemory-policy": "Another name for cache.policy. It also accepts the names of Redis's policies";
    "notify-keyspace-events": "Another name for cache.notify_keyspace_events";
    "maxmemory-clients": "The memory for the commands and replies of all clients, 512mb by default. Above it, the largest client is closed"
        => maxmemory_clients: u64 = 512 << 20, values::client_memory;
    "maxclients": "How many clients may be connected, 10000 by default"
        => maxclients: u64 = 10_000, |text| values::number(text, 1..=1_000_000);
    "timeout": "After this many seconds, an idle client is closed, unless it waits or has subscribed. 0, the default, for never";
    "tcp-keepalive": "After this many seconds of silence, TCP tests whether a client's machine is still there. 300 by default, 0 for never";
    "announce": "The host, or host:port, by which SENTINEL names this server. Without it, `listen`, with this server's host in `servers` in place of 0.0.0.0 or [::]"
        => announce: Option<(String, Option<u16>)> = None, |text| announce::parse(text).map(Some);
    "sentinel.name": "The name of the master that clients of Sentinel ask for, flotilla by default. All servers need the same"
        => master_name: String = ConnectionsConfig::MASTER_NAME.into(), announce::master_name;
    "sentinel.listen": "The address of a second port for clients that is only a Sentinel, like 127.0.0.1:26379. Libraries for .NET and Rust need it, and Lettuce's MasterReplica";
    "sentinel.announce": "The host, or host:port, at which clients reach `sentinel.listen`. Without it, the host is found as for `announce`"
        => sentinel_announce: Option<(String, Option<u16>)> = None, |text| announce::parse(text).map(Some);
    "model.url": "The service that scores keys for the policy `learned`. Without it, the leader learns the parameters of S3-FIFO"
        => model_url: Option<ModelUrl> = None, |text| text.parse().map(Some);
}

impl ServerSettings {
    /// Returns where the others reach a server of `servers`.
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
