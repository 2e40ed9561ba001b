//! Reads, and what they find. A read may go through the log or not.

use super::command::{KeyId, RedisCommand};
use super::level::NamedSettings;
use super::state::Seen;
use bytes::Bytes;
use flotilla_types::{CalendarTime, Index, Level};
use flotilla_types::{Duration, LogTime};
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Query {
    Get {
        key: Bytes,
    },
    /// Several keys at one point of the log.
    GetMany {
        keys: Vec<Bytes>,
    },
    /// Lists the keys with a prefix in order, one page at a time. Each page looks at all keys of
    /// the cache, so [`Query::Scan`] suits large ones.
    List {
        /// An empty prefix lists all keys.
        prefix: Bytes,
        /// Continues after this key, the last one of the previous page.
        after: Option<Bytes>,
        /// The maximum number of keys on the page.
        limit: u32,
    },
    /// What the cache knows about keys besides their values.
    Describe {
        keys: Vec<Bytes>,
    },
    Count,
    /// All keys in the order in which they came into the cache, one page at a time. A key that
    /// stays there meanwhile is on exactly one page.
    Scan {
        /// Continues after the key with this id; 0 starts.
        after: KeyId,
        /// The maximum number of keys on the page.
        limit: u32,
    },
    /// The calendar time at which a key expires.
    Expiry {
        key: Bytes,
    },
    /// The cluster's level and settings.
    Settings,
    /// Commands that only read, at one point of the log. Only outside the log.
    Redis(Vec<RedisCommand>),
    /// The state of keys for WATCH, which [`Operation::Unchanged`](super::Operation::Unchanged)
    /// checks later. Only outside the log.
    Watch {
        database: u8,
        keys: Vec<Bytes>,
    },
    /// How many servers have this entry on their disks. Only the leader knows.
    Copies(Index),
}

impl Query {
    /// Returns the keys that the query names. Listings and Redis commands have none here.
    #[must_use]
    pub fn keys(&self) -> &[Bytes] {
        match self {
            Query::Get { key } | Query::Expiry { key } => std::slice::from_ref(key),
            Query::GetMany { keys } | Query::Describe { keys } | Query::Watch { keys, .. } => keys,
            Query::List { .. }
            | Query::Count
            | Query::Scan { .. }
            | Query::Settings
            | Query::Copies(_)
            | Query::Redis(_) => &[],
        }
    }

    /// Estimates how many keys the query names.
    #[must_use]
    pub fn count(&self) -> usize {
        match self {
            Query::Redis(commands) => commands.iter().map(RedisCommand::count).sum(),
            _ => self.keys().len(),
        }
    }

    /// Returns the bytes of the query's keys and prefixes.
    #[must_use]
    pub fn size(&self) -> usize {
        match self {
            Query::Get { .. }
            | Query::GetMany { .. }
            | Query::Expiry { .. }
            | Query::Watch { .. }
            | Query::Describe { .. } => self.keys().iter().map(Bytes::len).sum(),
            Query::Redis(commands) => commands.iter().map(RedisCommand::size).sum(),
            Query::Count | Query::Scan { .. } | Query::Copies(_) | Query::Settings => 0,
            Query::List { prefix, after, .. } => {
                prefix.len() + after.as_ref().map_or(0, Bytes::len)
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Found {
    /// The value, or `None` if the key is absent.
    Value(Option<VersionedValue>),
    /// The values in the order of the request; `None` for absent keys.
    Values(Vec<Option<VersionedValue>>),
    Page {
        /// Keys in order, with their versions.
        keys: Vec<(Bytes, u64)>,
        /// Whether more keys follow.
        more: bool,
    },
    /// The descriptions in the order of the request; `None` for absent keys.
    Described(Vec<Option<Description>>),
    Counted {
        keys: u64,
    },
    Scanned {
        keys: Vec<Bytes>,
        /// Where the next page starts, if there is one.
        next: Option<KeyId>,
    },
    /// The expiry time: `None` if the key is absent, and `Some(None)` if it does not expire.
    Expiry(Option<Option<CalendarTime>>),
    Settings(Level, NamedSettings),
    /// The encoded replies to the first commands. The rest were not run if these reached the limit
    /// of work or bytes. Each reply is in pieces, so that it shares long values with the cache
    /// until its client reads it.
    Replies(Vec<Vec<Bytes>>),
    Watched(Vec<Seen>),
    Copies(u64),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Description {
    pub version: u64,
    /// The length of the value.
    pub bytes: u64,
    /// The remaining time to live. `None` if it does not expire.
    pub left: Option<Duration>,
}

impl Found {
    #[must_use]
    pub fn size(&self) -> u64 {
        let of = |cached: &VersionedValue| cached.value.len() as u64;
        match self {
            Found::Value(value) => value.as_ref().map_or(0, of),
            Found::Values(values) => values.iter().flatten().map(of).sum(),
            Found::Page { keys, .. } => keys.iter().map(|(key, _)| key.len() as u64).sum(),
            Found::Scanned { keys, .. } => keys.iter().map(|key| key.len() as u64).sum(),
            Found::Replies(replies) => replies
                .iter()
                .flatten()
                .map(|piece| piece.len() as u64)
                .sum(),
            Found::Watched(_)
            | Found::Copies(_)
            | Found::Described(_)
            | Found::Counted { .. }
            | Found::Expiry(_)
            | Found::Settings(..) => 0,
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct VersionedValue {
    pub value: Bytes,
    pub version: u64,
    /// When the key expires, or `None` if it does not expire.
    pub expires: Option<LogTime>,
}
