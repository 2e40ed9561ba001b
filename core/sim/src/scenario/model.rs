//! A scenario after it was read and checked.

use super::action::{Action, TimedAction};
use super::legacy::Origin;
use super::schema::described;
use super::validate::check_text;
use crate::client::ClientConfig;
use crate::disk::capacity::Capacity;
use crate::log_table::LogTable;
use crate::model_service::ServiceConfig;
use crate::nemesis::RunMode;
use crate::network::latency::Latency;
use crate::network::{NetworkConfig, Sites};
use flotilla_replica::CacheOverrides;
use flotilla_types::{
    ConfigError, Duration, InjectedBug, Instant, Mutants, NodeId, Settings, SmallMap, check_range,
    settings,
};
use std::sync::Arc;

/// One run: its settings, its seed, and the actions with their times. The same scenario gives
/// the same run on every target.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scenario {
    pub name: String,
    pub about: String,
    /// The source of all randomness; below 2^53, so that every language can represent it.
    pub seed: u64,
    pub end: Instant,
    pub nodes: u32,
    /// How many servers, from the first on, start as voters; all if `None`. The others learn of
    /// the cluster from its leader.
    pub voters: Option<u32>,
    /// The injected bugs of all servers, and the rules that a reader has replaced.
    pub mutants: Mutants,
    /// The settings that all servers share.
    pub server: flotilla_replica::Config,
    pub network: NetworkConfig,
    pub disk: DiskConfig,
    pub clients: ClientConfig,
    pub service: ServiceConfig,
    /// In the order of time.
    pub actions: Vec<TimedAction>,
    /// The mode of the failure search that has found this run. The invariants then make the
    /// exceptions of that mode.
    pub search_mode: Option<RunMode>,
    /// The name of one of the failure search's slow invariants, which this run checks too.
    pub slow_check: Option<String>,
    /// What must be true at the end.
    pub expect: Expect,
    /// Sentences on the release that made it, and on what was changed when it was read. Empty if
    /// there is nothing to say. It is not written.
    pub notice: String,
    /// The release that made it.
    pub origin: Origin,
    /// Whether the first voters still have `--bootstrap`, with only themselves in their
    /// settings. It decides an alert.
    pub bootstrap: bool,
    /// The settings of `[cache]` that `server` has no field for.
    pub overrides: CacheOverrides,
    /// The servers of each data center. The links from one site to another share a connection.
    pub sites: Sites,
    /// The logs that the servers find on their disks. Election timers are then held at first.
    pub logs: Option<Arc<LogTable>>,
    /// Whether the settings that a file leaves out are those of real servers. To change it together
    /// with those settings, use [`Scenario::with_settings`].
    pub is_as_on_real_server: bool,
}

settings! {
    /// How disks behave.
    pub struct DiskConfig {
        /// How long an fsync takes.
        sync_latency: Latency = Latency::Uniform(Duration::millis(1), Duration::millis(4)),
            in Duration::ZERO..=Latency::MAX;
        /// The size of each disk. If a write does not fit, it fails and its server stops.
        capacity_bytes: Capacity = Capacity::Unlimited, in 64 << 10..=bounds::DISK, "bytes";
        /// The probability that an unsynced append survives a crash intact. Appends are
        /// independent, so a later one may survive while an earlier one is lost. The gap reads as
        /// zeros.
        survival_ppm: u32 = 0, in 0..=1_000_000, "ppm";
        /// The probability of a torn write, which leaves only a prefix. It applies to unsynced
        /// appends that don't survive a crash intact.
        torn_ppm: u32 = 0, in 0..=1_000_000, "ppm";
        /// The probability that an unsynced directory change (creating, renaming or removing a
        /// file) survives a crash.
        name_survival_ppm: u32 = 0, in 0..=1_000_000, "ppm";
        /// Whether servers keep snapshots only in files, as real ones do. A follower then writes
        /// each snapshot chunk to disk as it arrives.
        snapshots_in_files: bool = false;
    }
}

described! {
    /// What must be true at the end of the run. Unless `broken` names checks, all of them must
    /// pass.
    #[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
    #[cfg_attr(feature = "typescript", derive(tsify::Tsify))]
    pub struct Expect {
        /// Exactly one running server leads the highest term.
        pub leader: bool = false,
        /// Every operation of every client was answered, and none was refused.
        pub answered: bool = false,
        /// All members are running and have identical caches.
        pub equal: bool = false,
        /// Every running member's cache has this many keys.
        pub keys: Option<u64> = None,
        /// This many reads found a value.
        pub reads_found: Option<u64> = None,
        /// These servers have installed a snapshot from a leader.
        pub snapshot_installed: Vec<NodeId> = Vec::new(),
        /// At least this many terms had a leader.
        pub elections: Option<u64> = None,
        /// At most this many terms had a leader.
        pub elections_at_most: Option<u64> = None,
        /// This many reads were served under a lease.
        pub lease_reads: Option<u64> = None,
        /// Exactly these servers are voters, and no change is in progress.
        pub voters: Vec<NodeId> = Vec::new(),
        /// This many reads found nothing.
        pub reads_absent: Option<u64> = None,
        /// Some server has raised alerts of these kinds.
        pub alerts: Vec<String> = Vec::new(),
        /// At least this percentage of the keys that were read was found.
        pub hit_percent_at_least: Option<u64> = None,
        /// Every running member's cache has these values.
        pub values: SmallMap<String, String> = SmallMap::new(),
        /// At least this many entries were duplicates of requests already applied. Their clients
        /// got the original reply.
        pub repeated_at_least: Option<u64> = None,
        /// Exactly these invariants are violated. For scenarios that show an injected bug.
        pub broken: Vec<String> = Vec::new(),
    }
}

/// The limits of a scenario. Numbers are maximums unless a comment says otherwise.
pub mod bounds {
    use flotilla_types::Duration;

    /// The size of a file, in bytes.
    pub const TEXT: usize = 256 << 10;
    pub const NODES: u32 = 9;
    pub const ACTIONS: usize = 10_000;
    /// The keys that one action writes or reads.
    pub const KEYS: u64 = 100_000;
    /// Operations per second of a workload.
    pub const RATE: u64 = 10_000;
    /// The exponent of a workload's popularity, in hundredths.
    pub const SKEW: u64 = 400;
    /// The operations of all clients together.
    pub const OPERATIONS: u64 = 1_000_000;
    /// All message numbers are below this.
    pub const MESSAGE: u64 = 1 << 53;
    /// The length of a name, key or prefix, in bytes.
    pub const NAME: usize = 1_024;
    /// The length of a description, in bytes.
    pub const ABOUT: usize = 16 << 10;
    /// The length of a value, in bytes.
    pub const VALUE: usize = 64 << 10;
    /// The length of a command line, in bytes. It fits the 32 MiB of arguments that a server
    /// accepts at most, even if each byte is escaped as `\xff`.
    pub(crate) const LINE: usize = 132 << 20;
    /// Keys of one read, or operations of one batch.
    pub const AT_ONCE: usize = 1_000;
    /// Keys in one page of a listing.
    pub const PAGE: u32 = 65_536;
    pub const TTL: Duration = Duration::secs(366 * 24 * 3_600);
    /// All seeds are below this.
    pub const SEED: u64 = 1 << 53;
    /// The size of a disk, or an offset in a file, in bytes.
    pub const DISK: u64 = 1 << 40;
    /// The factor by which a disk or a server is slowed down.
    pub const SLOWNESS: u32 = 10_000;
    /// The syncs that one action makes fail.
    pub const SYNCS: u64 = 1_000_000;
    /// Unsynced appends, or changes of names, that a crash is told to keep.
    pub const SURVIVORS: usize = 1_000;
    /// The length of a run.
    pub const END: Duration = Duration::secs(7 * 24 * 3_600);
}

impl Scenario {
    /// Creates a run without actions, with default settings.
    #[must_use]
    pub fn new(name: impl Into<String>, seed: u64, nodes: u32) -> Scenario {
        Scenario {
            name: name.into(),
            about: String::new(),
            seed,
            end: Instant::ZERO + Duration::secs(10),
            nodes,
            voters: None,
            mutants: Mutants::default(),
            server: flotilla_replica::Config::default(),
            network: NetworkConfig::default(),
            disk: DiskConfig::default(),
            clients: ClientConfig::default(),
            service: ServiceConfig::default(),
            actions: Vec::new(),
            search_mode: None,
            slow_check: None,
            expect: Expect::default(),
            notice: String::new(),
            origin: Origin::CURRENT,
            bootstrap: false,
            overrides: CacheOverrides::default(),
            sites: Sites::new(),
            logs: None,
            is_as_on_real_server: false,
        }
    }

    /// See [`flotilla_client::ConnectionsConfig::has_reliable_links`].
    pub(crate) fn has_reliable_links(&self) -> bool {
        self.mutants
            .bugs()
            .all(|bug| bug != InjectedBug::RepeatsUnderLoad)
    }

    /// # Errors
    /// The first field that is wrong, with its path.
    pub fn validate(&self) -> Result<(), ConfigError> {
        self.check_settings()?;
        self.check_expect()
    }

    /// Checks everything but the actions and expectations, which depend on these settings.
    pub(super) fn check_settings(&self) -> Result<(), ConfigError> {
        check_text("name", &self.name, 1, bounds::NAME)?;
        check_text("about", &self.about, 0, bounds::ABOUT)?;
        if let Some(name) = &self.slow_check {
            check_text("slow_check", name, 1, bounds::NAME)?;
        }
        if self.seed >= bounds::SEED {
            return Err(ConfigError::new(
                "seed",
                self.seed,
                "below 2^53 (9007199254740992)",
            ));
        }
        let end = Duration::micros(self.end.0);
        check_range("end", end, Duration::millis(1), bounds::END)?;

        check_range("nodes", self.nodes, 1, bounds::NODES)?;
        if let Some(voters) = self.voters {
            check_range("voters", voters, 1, self.nodes)?;
        }
        if let Some(table) = &self.logs {
            let rows = table.rows.len();
            for (field, given) in [("nodes", Some(self.nodes)), ("voters", self.voters)] {
                if let Some(given) = given.filter(|count| *count as usize != rows) {
                    let accepted = format!("{rows}, the number of servers in `logs`");
                    return Err(ConfigError::new(field, given, accepted));
                }
            }
        }

        self.server.validate()?;
        self.check_sites()?;
        self.network.validate().map_err(|e| e.within("network"))?;
        self.disk.check_ranges().map_err(|e| e.within("disk"))?;
        self.clients.validate().map_err(|e| e.within("clients"))?;
        if !self.origin.is_lenient() {
            self.service
                .check_ranges()
                .map_err(|e| e.within("model_service"))?;
        }

        let window = self.clients.window;
        let answers = self.server.cache.answers;
        if u64::from(window) > answers {
            let accepted = format!("at most cache.answers ({answers})");
            return Err(ConfigError::new("clients.window", window, accepted));
        }
        Ok(())
    }

    /// Checks `[expect]`. It may name servers that actions add, so those must be read first.
    pub(super) fn check_expect(&self) -> Result<(), ConfigError> {
        if let Some(percent) = self.expect.hit_percent_at_least {
            check_range("expect.hit_percent_at_least", percent, 0, 100)?;
        }
        let installed = self.expect.snapshot_installed.iter();
        let named = installed.map(|node| ("expect.snapshot_installed", node));
        let voters = self
            .expect
            .voters
            .iter()
            .map(|node| ("expect.voters", node));
        for (field, node) in named.chain(voters) {
            // Any action on a server checks that the server exists, so borrow that check.
            let action = Action::Restart { node: *node };
            let named = action.validate(self.servers(), self.clients.count);
            named.map_err(|e| ConfigError {
                field: field.into(),
                ..e
            })?;
        }
        Ok(())
    }
}
