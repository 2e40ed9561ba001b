//! The settings of one server, layer by layer.

pub(crate) mod alerts;
pub(crate) mod cache_overrides;
pub(crate) mod eviction;
pub(crate) mod log_time;
pub(crate) mod settings_version;

use alerts::AlertsConfig;
use cache_overrides::CacheOverrides;
use eviction::{DigestConfig, ModelConfig};
use flotilla_redis::ScriptEngine;
use flotilla_types::{
    ClusterId, ConfigError, Duration, Incarnation, Level, Mutants, NodeId, Settings, settings,
};
use log_time::LogTimeConfig;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

/// The settings of a server. All servers of a cluster use the same.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Config {
    pub raft: flotilla_raft::Config,
    pub storage: flotilla_storage::Config,
    pub cache: flotilla_cache::Config,
    pub snapshot: SnapshotConfig,
    pub log_time: LogTimeConfig,
    pub digest: DigestConfig,
    pub model: ModelConfig,
    pub alerts: AlertsConfig,
    /// The level at which a new cluster starts. One below [`Level::OLDEST`] is taken as that.
    #[serde(skip)]
    pub level: Level,
    /// The secret of the cache's hash function. A host with real clients draws it at random.
    #[serde(skip)]
    pub hash_secret: flotilla_cache::HashSecret,
}

settings! {
    /// When a server takes snapshots, and how it writes them.
    pub struct SnapshotConfig {
        /// The number of applied entries that triggers a snapshot. The threshold for a large cache
        /// is this many entries per 64 MiB of data.
        entries: u64 = 1_000, in 1..=100_000_000, "entries";
        /// A server also takes a snapshot after applying this many payload bytes, which bounds the
        /// replay at startup. The threshold is raised by 4/9 of the largest snapshot's size, and
        /// writes are throttled during a snapshot so that the log grows by little more than the
        /// threshold.
        log_bytes: u64 = 1 << 30, in 1_024..=1 << 40, "bytes";
        /// A snapshot is encoded and written in chunks of this size, one at a time, so that a step
        /// copies at most one chunk and one value.
        piece_bytes: u64 = 256 << 10, in 1..=64 << 20, "bytes";
        /// How many bytes of a snapshot are written between two fsyncs.
        sync_bytes: u64 = 0, in 0..=1 << 30, "bytes" => skip;
    }
}

impl Config {
    /// The defaults of real servers. Those of [`Config::default`] suit a simulation in which every
    /// file and message is looked at. A new cluster also has those of
    /// [`CacheOverrides::for_servers`](crate::CacheOverrides::for_servers).
    #[must_use]
    pub fn for_servers() -> Config {
        let mut config = Config::default();

        // After one of three servers was killed, the others answer again within one election
        // timeout.
        config.raft.break_ties = true;
        config.raft.heartbeat_interval = Duration::millis(25);
        config.raft.election_timeout_min = Duration::millis(100);
        config.raft.election_timeout_max = Duration::millis(200);
        config.raft.clock_jump_bound = Duration::millis(50);

        // A real disk may be an old copy.
        config.raft.start_check = true;

        // A near follower stores one append for each round trip and fsync. A slow link's window
        // makes them smaller.
        config.raft.append_bytes = 4 << 20;
        config.raft.append_entries = 1_024;
        // Enough for 200 Mbit/s with round trips of 300 ms.
        config.raft.inflight_bytes = 8 << 20;
        // A follower that is writing to its disk could not store a second append yet. So requests
        // gather, and leave together.
        config.raft.inflight_appends = 1;
        config.raft.snapshot_chunk_bytes = 256 << 10;
        config.raft.snapshot_inflight = 32;
        config.raft.snapshot_bytes_per_second = 256 << 20;
        config.raft.trailing_entries = 1_000_000;
        config.raft.memory_bytes = 8 << 20;

        // With these two, the directory stays below 5 times its largest snapshot plus 600 MB.
        config.storage.segment_bytes = 32 << 20;
        config.snapshot.log_bytes = 80 << 20;
        config.snapshot.entries = 100_000;
        // A few thousand small keys, which take a few milliseconds.
        config.snapshot.piece_bytes = 256 << 10;
        // The log's fsync may wait behind that of a snapshot.
        config.snapshot.sync_bytes = 2 << 20;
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

    pub(crate) fn level_of_new_cluster(&self) -> Level {
        self.level.max(Level::OLDEST)
    }

    /// Returns each group of settings, with the name of its table in files.
    pub fn tables(&mut self) -> [(&'static str, &mut dyn Settings); 8] {
        [
            ("raft", &mut self.raft),
            ("storage", &mut self.storage),
            ("cache", &mut self.cache),
            ("snapshot", &mut self.snapshot),
            ("log_time", &mut self.log_time),
            ("digest", &mut self.digest),
            ("alerts", &mut self.alerts),
            ("model", &mut self.model),
        ]
    }

    /// All settings as strings, with paths like `raft.pre_vote`.
    #[must_use]
    pub fn named(&self) -> Vec<(String, String)> {
        let mut named = Vec::new();
        for (table, settings) in self.clone().tables() {
            let of_table = settings.settings().into_iter();
            named.extend(
                of_table.map(|setting| (format!("{table}.{}", setting.name), setting.given)),
            );
        }
        named
    }

    /// Returns the first setting that is out of its range, with its path.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.raft.validate().map_err(|error| error.within("raft"))?;
        self.storage
            .validate()
            .map_err(|error| error.within("storage"))?;
        let cache = self.cache.validate();
        cache.map_err(|error| error.within("cache"))?;
        let log_time = self.log_time.check_ranges();
        log_time.map_err(|error| error.within("log_time"))?;
        let digest = self.digest.check_ranges();
        digest.map_err(|error| error.within("digest"))?;
        self.model
            .check_ranges()
            .map_err(|error| error.within("model"))?;
        self.alerts
            .check_ranges()
            .map_err(|error| error.within("alerts"))?;
        self.snapshot
            .check_ranges()
            .map_err(|error| error.within("snapshot"))
    }
}

/// The identity of a server, and what its host can do.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Member {
    pub cluster: ClusterId,
    pub node: NodeId,
    /// The server's next incarnation, which it uses if its disk may lack acknowledged data. It must
    /// be higher than all earlier ones. [`Incarnation::FIRST`] means that the server never wrote
    /// anything. If the disk is complete, the incarnation on it counts.
    pub incarnation: Incarnation,
    /// The first voters of a new cluster, including this server. Empty for a server that joins a
    /// cluster later. The members on the disk take precedence.
    pub voters: Vec<NodeId>,
    /// The injected bugs that it has, in builds that contain them.
    pub mutants: Mutants,
    /// Whether the server keeps snapshots only in files, and none in memory. Its host then reads
    /// what a follower needs: see
    /// [`SnapshotRequest::to_read`](flotilla_raft::SnapshotRequest::to_read).
    pub snapshots_in_files: bool,
}

/// All that a host gives a replica at its start, besides its disk.
#[derive(Clone, Debug)]
pub struct Setup {
    pub config: Arc<Config>,
    pub member: Member,
    pub seed: u64,
    /// The engine for scripts. Without one, scripts get an error, so all servers of a cluster need
    /// the same.
    pub scripts: Option<Arc<dyn ScriptEngine>>,
    /// The cache's settings that depend on the level. Either all servers of a cluster have some, or
    /// none.
    pub overrides: CacheOverrides,
    /// The servers that the host's settings list. A server that starts asks them too what they
    /// have, because its disk may be older than their membership.
    pub listed: Vec<NodeId>,
}

impl Setup {
    #[must_use]
    pub fn new(config: Arc<Config>, member: Member, seed: u64) -> Setup {
        Setup {
            config,
            member,
            seed,
            scripts: None,
            overrides: CacheOverrides::default(),
            listed: Vec::new(),
        }
    }
}
