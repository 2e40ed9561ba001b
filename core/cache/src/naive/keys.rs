//! The keys of the naive cache, in database 0. A key is *unknown* after a command whose meaning the
//! naive cache lacks, until it is overwritten or deleted.

use super::{Evicted, NaiveCache, Stop};
use crate::{Answer, PolicyKind, Refusal, VersionedValue};
use bytes::Bytes;
use flotilla_types::{CalendarTime, LogTime, Map, SmallSet};

#[derive(Clone, Debug, Default)]
pub(super) struct Keys {
    /// The keys that are known to exist.
    pub(super) present: Map<Bytes, VersionedValue>,
    /// The sum of their sizes.
    pub(super) bytes: u64,
    /// None of them expires before this time.
    next_expiry: Option<LogTime>,
    pub(super) unknown: Map<Bytes, ()>,
    /// Whether all keys outside `present` are unknown.
    are_others_unknown: bool,
    /// Whether another database may have keys. A reported removal doesn't name its database.
    pub(super) has_other_databases: bool,
    /// The keys that the present entry has evicted, if it is not known at which of its operations.
    pub(super) evicted_sometime: SmallSet<Bytes>,
    /// The keys that the latest entry has changed.
    pub(super) changed: Vec<Bytes>,
}

impl Keys {
    /// Tells whether these are all the keys that take room in the real cache.
    pub(super) fn are_complete(&self) -> bool {
        self.unknown.is_empty() && !self.are_others_unknown && !self.has_other_databases
    }

    pub(super) fn insert(&mut self, key: &Bytes, cached: VersionedValue) {
        self.remove(key);
        self.bytes += size(key, &cached.value);
        self.next_expiry = self.next_expiry.into_iter().chain(cached.expires).min();
        self.present.insert(key.clone(), cached);
    }

    pub(super) fn remove(&mut self, key: &Bytes) -> Option<VersionedValue> {
        self.changed.push(key.clone());
        self.unknown.remove(key);
        let removed = self.present.remove(key)?;
        self.bytes -= size(key, &removed.value);
        Some(removed)
    }

    pub(super) fn forget(&mut self, key: &Bytes) {
        self.remove(key);
        self.unknown.insert(key.clone(), ());
    }

    pub(super) fn remove_expired(&mut self, time: LogTime) {
        if self.next_expiry.is_none_or(|next| next > time) {
            return;
        }
        let all = self.present.clone();
        for (key, cached) in all.iter() {
            if cached.expires.is_some_and(|expires| expires <= time) {
                self.remove(key);
            }
        }
        self.next_expiry = self.present.values().filter_map(|left| left.expires).min();
    }

    /// Ends an entry with evictions at unknown moments. An evicted key is absent, unless the entry
    /// may have written it afterwards.
    pub(super) fn settle_evictions(&mut self) {
        for key in core::mem::take(&mut self.evicted_sometime) {
            if self.has_other_databases || self.changed.contains(&key) {
                self.forget(&key);
            } else {
                self.remove(&key);
            }
        }
    }
}

pub(super) fn size(key: &Bytes, value: &Bytes) -> u64 {
    (key.len() + value.len()) as u64
}

impl NaiveCache {
    /// Looks up a key. Returns `Some(None)` if it is absent, and `None` if it is unknown.
    #[must_use]
    pub fn known(&self, key: &[u8]) -> Option<Option<&VersionedValue>> {
        let keys = &self.keys;
        match keys.present.get(key) {
            _ if keys.evicted_sometime.contains(key) => None,
            None if keys.are_others_unknown || keys.unknown.contains_key(key) => None,
            cached => Some(cached),
        }
    }

    /// Returns the keys that are known to exist.
    #[must_use]
    pub fn keys(&self) -> &Map<Bytes, VersionedValue> {
        &self.keys.present
    }

    /// Tells whether no key of database 0 is unknown.
    #[must_use]
    pub fn knows_all_keys(&self) -> bool {
        let keys = &self.keys;
        keys.unknown.is_empty() && !keys.are_others_unknown && keys.evicted_sometime.is_empty()
    }

    /// Lists the keys that the latest entry has written or removed.
    #[must_use]
    pub fn changed_keys(&self) -> &[Bytes] {
        &self.keys.changed
    }

    #[must_use]
    pub fn bytes(&self) -> u64 {
        self.keys.bytes
    }

    #[must_use]
    pub fn calendar_time(&self, time: LogTime) -> CalendarTime {
        let (epoch, ahead) = self.calendar.unwrap_or_default();
        CalendarTime((epoch + time.0).saturating_sub(ahead))
    }

    #[must_use]
    pub fn log_time(&self, time: CalendarTime) -> LogTime {
        let (epoch, ahead) = self.calendar.unwrap_or_default();
        LogTime(time.0.saturating_add(ahead).saturating_sub(epoch))
    }

    /// Tells whether the real cache may refuse this write for lack of room.
    #[must_use]
    pub fn may_lack_room(&self, key: &Bytes, value: &Bytes) -> bool {
        !self.predicts_room || self.lack_of_room(key, value).is_some()
    }

    fn lack_of_room(&self, key: &Bytes, value: &Bytes) -> Option<Refusal> {
        let given = size(key, value);
        let capacity = self.settings.config.capacity_bytes;
        if given > capacity {
            return Some(Refusal::LargerThanCache { given, capacity });
        }

        let growth = given.saturating_sub(self.size_of(key));
        if !self.refuses() || growth == 0 || self.bytes() + growth <= capacity {
            return None;
        }
        let evictable = self.evictable(key).map(|key| self.size_of(key));
        (self.bytes() + growth - evictable.sum::<u64>() > capacity).then_some(Refusal::OutOfMemory)
    }

    fn size_of(&self, key: &Bytes) -> u64 {
        let cached = self.keys.present.get(key);
        cached.map_or(0, |cached| size(key, &cached.value))
    }

    fn refuses(&self) -> bool {
        self.calendar.is_some() && self.settings.config.policy.refuses()
    }

    /// Lists the keys that `noeviction` or a volatile policy may evict for a write to `key`.
    fn evictable(&self, key: &Bytes) -> impl Iterator<Item = &Bytes> {
        let evicts = self.settings.config.policy == PolicyKind::VolatileTtl;
        let all = self.keys.present.iter();
        all.filter(move |(candidate, cached)| {
            evicts && *candidate != key && cached.expires.is_some()
        })
        .map(|(candidate, _)| candidate)
    }

    /// Replays the real cache's evictions until a write of `given` bytes fits. That cache makes
    /// room before it writes, so the former value still counts. An empty key with 0 bytes only
    /// enforces the capacity.
    pub(super) fn make_room(
        &mut self,
        key: &Bytes,
        given: u64,
        evicted: &mut Evicted,
    ) -> Result<(), Stop> {
        let capacity = self.settings.config.capacity_bytes;
        while self.predicts_room
            && self.bytes() + given.saturating_sub(self.size_of(key)) > capacity
        {
            if self.refuses() {
                if self.evictable(key).next().is_none() {
                    return Ok(());
                }
                if !self.evictable(key).any(|key| Some(key) == evicted.front()) {
                    return Err(Stop::too_full());
                }
            }

            let gone = evicted.pop_front().and_then(|key| self.keys.remove(&key));
            gone.ok_or_else(Stop::too_full)?;
        }
        Ok(())
    }

    pub(super) fn write(
        &mut self,
        key: &Bytes,
        cached: VersionedValue,
        evicted: &mut Evicted,
    ) -> Result<Answer, Stop> {
        if self.predicts_room
            && let Some(refusal) = self.lack_of_room(key, &cached.value)
        {
            return Err(Stop::NotDone(Answer::Refused(refusal)));
        }

        self.make_room(key, size(key, &cached.value), evicted)?;
        let version = cached.version;
        self.replace(key, cached);
        Ok(Answer::Written { version })
    }

    /// Stores a key that needs no further room. It is gone at once if it has expired.
    pub(super) fn replace(&mut self, key: &Bytes, cached: VersionedValue) {
        self.keys.insert(key, cached);
        self.keys.remove_expired(self.time);
    }
}

/// What a Redis command can do to the naive cache.
pub struct NaiveKeyspace<'a> {
    pub(super) cache: &'a mut NaiveCache,
    pub(super) index: u64,
    pub(super) evicted: &'a mut Evicted,
}

impl NaiveKeyspace<'_> {
    #[must_use]
    pub fn cache(&self) -> &NaiveCache {
        self.cache
    }

    /// Writes a key, as the real cache says that it has.
    ///
    /// # Errors
    /// The real cache should have refused that, or evicted other keys for it.
    pub fn set(
        &mut self,
        key: &Bytes,
        value: Bytes,
        expires: Option<LogTime>,
    ) -> Result<(), String> {
        let config = &self.cache.settings.config;
        if key.len() as u64 > config.key_bytes || value.len() as u64 > config.value_bytes {
            return Err("the key or the value is longer than its limit".into());
        }

        let cached = VersionedValue {
            value,
            version: self.index,
            expires,
        };
        match self.cache.write(key, cached, self.evicted) {
            Ok(_) => Ok(()),
            Err(Stop::Wrong(why)) => Err(why),
            Err(Stop::NotDone(_) | Stop::Unknown) => Err("the cache has no room for it".into()),
        }
    }

    /// Changes the expiry of a key that is known to exist. That gives it a new version.
    pub fn set_expiry(&mut self, key: &Bytes, expires: Option<LogTime>) {
        if let Some(before) = self.cache.keys.present.get(key) {
            let cached = VersionedValue {
                value: before.value.clone(),
                version: self.index,
                expires,
            };
            self.cache.replace(key, cached);
        }
    }

    pub fn delete(&mut self, key: &Bytes) {
        self.cache.keys.remove(key);
    }

    /// Makes a key unknown.
    pub fn forget(&mut self, key: &Bytes) {
        self.cache.keys.forget(key);
    }

    /// Makes all keys unknown, in every database.
    pub fn forget_all(&mut self) {
        let keys = &mut self.cache.keys;
        *keys = Keys {
            are_others_unknown: true,
            has_other_databases: true,
            evicted_sometime: core::mem::take(&mut keys.evicted_sometime),
            ..Keys::default()
        };
    }

    /// Notes that a database other than 0 may have got a key.
    pub fn note_other_database(&mut self) {
        self.cache.keys.has_other_databases = true;
    }
}
