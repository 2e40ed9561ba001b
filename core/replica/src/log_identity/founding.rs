//! The *founding* of a cluster: a random identity that tells it from a cluster that began anew with
//! the same ID and settings.
//!
//! The leader draws it, and writes it into the first entry of a new cluster, or into the one that
//! raises the level. A server whose log has that entry names it in its messages
//! (`history_name.rs`). Once the entry is committed, it binds the server, which then follows no
//! leader of another founding.

use super::history_name::BINDS;
use super::term_history::TermHistory;
use crate::config::Setup;
use crate::config::cache_overrides::CacheOverrides;
use crate::config::settings_version::versioned;
use flotilla_cache::{Cache, Config, Founding, ReportedSettings, known_at};
use flotilla_raft::{Entry, Payload};
use flotilla_types::{CalendarTime, ClusterId, Index, Level, NodeId, StableHash};
use serde::{Deserialize, Serialize};

/// The highest 24 bits of an identity come from the cluster's id, so that a server without data
/// knows which foundings it may join. All bits that are not named here are random.
pub(super) const OF_CLUSTER: u64 = !(u64::MAX >> 24);

/// The bit of an identity which says that the founding is the first entry of its log.
pub(crate) const IS_FIRST: u64 = 2;

/// What the log decides from its founding on, beside the cache. The head of a snapshot has it too.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BootstrapState {
    pub(crate) entry: FoundingEntry,
    /// The cache's settings at the founding.
    pub(crate) settings: ReportedSettings,
    /// What servers were last started with, if they ever had other settings than the founding.
    pub(crate) servers: Vec<(NodeId, ReportedSettings)>,
    pub(crate) terms: TermHistory,
}

/// The identity of a founding, and the index of its entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct FoundingEntry {
    pub(crate) id: u64,
    pub(crate) index: Index,
}

pub(crate) fn founding_of(entry: &Entry) -> Option<Founding> {
    let Payload::Command(bytes) = &entry.payload else {
        return None;
    };
    Founding::decode(bytes)
}

impl FoundingEntry {
    pub(crate) fn of(entry: &Entry) -> Option<FoundingEntry> {
        let id = founding_of(entry)?.id;
        let index = entry.position.index;
        Some(FoundingEntry { id, index })
    }
}

impl BootstrapState {
    pub(crate) fn new(index: Index, founding: &Founding) -> BootstrapState {
        BootstrapState {
            entry: FoundingEntry {
                id: founding.id,
                index,
            },
            settings: match founding.id & IS_FIRST {
                // Entries without a founding precede this one, and it keeps their settings.
                0 => ReportedSettings {
                    version: None,
                    named: founding.settings.clone(),
                },
                _ => versioned(founding.level, founding.settings.clone()),
            },
            servers: Vec::new(),
            terms: TermHistory::default(),
        }
    }

    /// Tells whether the founding follows other entries, which had no founding.
    pub(crate) fn follows_unfounded_entries(&self) -> bool {
        self.entry.id & IS_FIRST == 0
    }

    /// Makes the founding of a cluster that begins with `cache`, the state of another one. Its
    /// identity covers the cache's settings and the voters, so servers that were restored with
    /// other ones refuse each other.
    pub(crate) fn restored(
        setup: &Setup,
        index: Index,
        digest: u64,
        cache: &Cache,
    ) -> BootstrapState {
        let cluster = setup.member.cluster;
        let mut seed = StableHash::of(cluster.0).number(index.0).number(digest);
        for (name, value) in cache.settings().named() {
            seed = seed.text(&name).text(&value);
        }
        for voter in &setup.member.voters {
            seed = seed.number(voter.0);
        }
        let id = part_of(cluster) | Foundings::new(seed.finish(), None).drawn | IS_FIRST;

        // Record the settings that this server starts with. Below level 11, those are the ones of
        // an upgraded cluster. From then on, they must not look like a raise of the level.
        let epoch = CalendarTime::default();
        let config = &setup.config.cache;
        let founding = if cache.level() < Level::ELEVEN {
            Founding::new(id, epoch, config)
        } else {
            founding_at(cache.level(), id, epoch, config, Some(&setup.overrides))
        };
        BootstrapState::new(index, &founding)
    }
}

/// What a server knows about foundings, committed or not.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Foundings {
    /// The random part, should this server be the founder.
    pub(crate) drawn: u64,
    pub(crate) in_log: Option<FoundingEntry>,
}

impl Foundings {
    pub(crate) fn new(seed: u64, in_log: Option<FoundingEntry>) -> Foundings {
        Foundings {
            // The added number only sets this hash apart from others of the same seed.
            drawn: StableHash::of(seed).number(u64::MAX).finish()
                & !(OF_CLUSTER | IS_FIRST | BINDS),
            in_log,
        }
    }
}

/// Returns the bits that all foundings of this cluster share.
pub(crate) fn part_of(cluster: ClusterId) -> u64 {
    StableHash::of(cluster.0).finish() & OF_CLUSTER
}

/// Makes the command that bootstraps a cluster. Only the first entry of a log has `overrides`.
pub(crate) fn founding_at(
    level: Level,
    id: u64,
    epoch: CalendarTime,
    config: &Config,
    overrides: Option<&CacheOverrides>,
) -> Founding {
    let mut founding = Founding::new(id, epoch, config);
    founding.level = level;
    if let Some(overrides) = overrides.filter(|overrides| overrides.apply_at(level)) {
        founding.settings = known_at(level, overrides.of_new_cluster_at(level, config).named());
    }
    founding
}

/// Makes the founding for a log that a scenario prescribes (`seed_log.rs`). It is the same on all
/// servers of the cluster.
pub(crate) fn given_founding(setup: &Setup) -> Founding {
    let cluster = setup.member.cluster;
    let id = part_of(cluster) | Foundings::new(cluster.0, None).drawn | IS_FIRST;
    let config = &setup.config;
    founding_at(
        config.level_of_new_cluster(),
        id,
        CalendarTime::default(),
        &config.cache,
        Some(&setup.overrides),
    )
}
