//! Answers queries. They see database 0, unless they name another one.

use super::State;
use crate::store::{CachedKey, keys_after};
use crate::{Config, Description, FOUNDED, Found, KeyId, Query, Refusal};
use bytes::Bytes;
use flotilla_types::LogTime;

impl State {
    /// Answers a query, but refuses a read of several keys that finds more than `found_bytes`.
    /// Remaining times to live count from `now`.
    pub(super) fn find(
        &self,
        query: &Query,
        now: LogTime,
        config: &Config,
    ) -> Result<Found, Refusal> {
        let max_bytes = config.found_bytes;
        let value = |key: &Bytes| {
            let string = self.live(key).map(|(_, cached)| cached.as_string());
            string
                .transpose()
                .map(|cached| cached.map(CachedKey::versioned))
        };

        match query {
            // A single value needs no check, because `value_bytes` limited it when it was written.
            Query::Get { key } => Ok(Found::Value(value(key)?)),
            Query::GetMany { keys } => {
                let live = keys.iter().filter_map(|key| self.live(key));
                let found = live.map(|(_, cached)| cached.value().len() as u64).sum();
                if found > max_bytes {
                    Err(Refusal::FoundTooLarge {
                        found,
                        limit: max_bytes,
                    })
                } else {
                    // As for MGET, a key that holds a collection reads as absent.
                    Ok(Found::Values(
                        keys.iter().map(|key| value(key).unwrap_or(None)).collect(),
                    ))
                }
            }
            Query::List {
                prefix,
                after,
                limit,
            } => Ok(self.page(prefix, after.as_deref(), *limit, max_bytes)),
            Query::Describe { keys } => {
                let describe = |key: &Bytes| {
                    self.live(key).map(|(_, cached)| Description {
                        version: cached.version,
                        bytes: cached.value().len() as u64,
                        left: cached.expires.map(|expires| expires.since(now)),
                    })
                };
                Ok(Found::Described(keys.iter().map(describe).collect()))
            }
            Query::Count => Ok(Found::Counted {
                keys: self.store.count(0, self.time),
            }),
            Query::Scan { after, limit } => Ok(self.scan(*after, *limit, max_bytes)),
            Query::Expiry { key } => {
                let calendar = self.calendar.unwrap_or_default();
                let expires = self.live(key).map(|(_, cached)| cached.expires);
                Ok(Found::Expiry(expires.map(|at| Some(calendar.time(at?)))))
            }
            Query::Settings => Ok(Found::Settings(
                self.level.max(FOUNDED),
                self.settings(config).in_force(self.level),
            )),
            Query::Watch { database, keys } => Ok(Found::Watched(
                keys.iter().map(|key| self.seen(*database, key)).collect(),
            )),
            Query::Redis(_) => Err(Refusal::NoInterpreter),
            // The leader answers this query itself. The cache knows only of its own copy.
            Query::Copies(_) => Ok(Found::Copies(1)),
        }
    }

    /// Returns a page of keys in the order of their creation: at most `limit` keys and `max_bytes`
    /// bytes, but at least one key. Expired keys count as well, so that a page never takes long.
    fn scan(&self, after: KeyId, limit: u32, max_bytes: u64) -> Found {
        let mut keys = Vec::new();
        let mut bytes = 0;
        let mut last = after;
        for ((id, cached), visited) in keys_after(&self.store.keys, after).zip(0..) {
            if visited == limit || bytes >= max_bytes {
                let next = Some(last);
                return Found::Scanned { keys, next };
            }
            last = id;
            bytes += cached.key().len() as u64;
            if cached.database() == 0 && !cached.is_expired(self.time) {
                keys.push(Bytes::copy_from_slice(cached.key()));
            }
        }
        Found::Scanned { keys, next: None }
    }

    /// Returns a sorted page of the keys with a prefix: at most `limit` keys and `max_bytes` bytes,
    /// but at least one key if there is any: a client could not continue after an empty page.
    fn page(&self, prefix: &[u8], after: Option<&[u8]>, limit: u32, max_bytes: u64) -> Found {
        let all = self.store.with_prefix(prefix).into_iter();
        let later = all
            .map(|(_, cached)| cached)
            .filter(|cached| after.is_none_or(|after| cached.key() > after));
        let found = later.filter(|cached| cached.database() == 0 && !cached.is_expired(self.time));

        let mut keys: Vec<(Bytes, u64)> = Vec::new();
        let mut bytes = 0;
        for cached in found {
            bytes += cached.key().len() as u64;
            let full = keys.len() as u64 >= u64::from(limit);
            if full || (bytes > max_bytes && !keys.is_empty()) {
                return Found::Page { keys, more: true };
            }
            keys.push((Bytes::copy_from_slice(cached.key()), cached.version));
        }
        Found::Page { keys, more: false }
    }
}
