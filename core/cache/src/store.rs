//! All keys with their values, their exact size in bytes and their expiry.
//!
//! A [`CachedKey`] holds one key. A short string shares the key's allocation, and any other value
//! is a [`SeparateValue`]. The [`Store`] has all keys by their ids, and indexes them by hash and by
//! expiry. It does not decide what expires or is evicted: see `state/keys.rs`.

mod changes;
mod omitted_keys;
mod undo;
mod value;

pub(super) use changes::ReadKeys;
pub use changes::{AccessKind, ChangedKeys, Deadline, KeyAccess, ScriptReads};
pub(super) use value::{LONG_BYTES, Patch, SeparateValue};

use super::collection::{Collection, Kind, Leaves};
use super::command::KeyId;
use super::eviction::{self, Eviction, QueuePlace};
use super::key_index::{HashSecret, KeyIndex};
use super::query::VersionedValue;
use super::refusal::Refusal;
use bytes::{Buf, Bytes};
use core::hash::{Hash, Hasher};
use ecow::EcoBytes;
use flotilla_types::{LogTime, NumberMap, Set, StableHash, prefetch};
use std::sync::Arc;
use undo::KeyTable;
use value::SharedString;

/// Whether prefetching works. WebAssembly has no instruction for it.
const CAN_PREFETCH: bool = !cfg!(target_arch = "wasm32");

/// A key in the cache, with its value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CachedKey {
    /// The key, followed by the value if that is a short string. Reading both costs one cache miss.
    bytes: EcoBytes,
    key_len: u32,
    database: u8,
    /// The log index of the latest write.
    pub version: u64,
    /// When the key expires, or `None` if it does not expire.
    pub expires: Option<LogTime>,
    /// Where the key is in the eviction policy's queues.
    pub(super) place: QueuePlace,
    /// The value, if it is a long string or a collection. A short string is in `bytes`.
    pub(super) separate_value: Option<Arc<SeparateValue>>,
}

/// Hashes a string as key and value in one piece, however it is stored, so that digests equal those
/// of earlier releases.
impl Hash for CachedKey {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self.long_string() {
            Some(_) => [self.key(), self.value()].concat().hash(state),
            None => self.bytes.hash(state),
        }
        (self.key_len, self.database).hash(state);
        (self.version, self.expires, self.place).hash(state);
        if let Some(collection) = self.collection() {
            collection.hash(state);
        }
    }
}

/// A value with its version and its expiry.
#[derive(Clone, Copy)]
pub(super) struct Content<'a> {
    pub(super) value: &'a [u8],
    pub(super) version: u64,
    pub(super) expires: Option<LogTime>,
}

impl CachedKey {
    pub(super) fn new(
        database: u8,
        key: &[u8],
        content: Content<'_>,
        place: QueuePlace,
    ) -> CachedKey {
        let Content {
            value,
            version,
            expires,
        } = content;
        let (short, separate_value) = if value.len() < LONG_BYTES {
            (value, None)
        } else {
            (&[][..], Some(SeparateValue::String(value.to_vec()).into()))
        };

        let mut bytes = EcoBytes::with_capacity(key.len() + short.len());
        bytes.extend_from_slice(key);
        bytes.extend_from_slice(short);

        CachedKey {
            bytes,
            key_len: key.len() as u32,
            database,
            version,
            expires,
            place,
            separate_value,
        }
    }

    /// Replaces the value with a string: in place, if it is as long as before and no clone shares
    /// it. Otherwise returns the former long string or collection, if any.
    pub(super) fn overwrite(&mut self, content: Content<'_>) -> Option<Arc<SeparateValue>> {
        let Content {
            value,
            version,
            expires,
        } = content;
        let is_as_long = value.len() == self.value().len();
        let string = match self.separate_value.as_mut().map(Arc::get_mut) {
            None if is_as_long => &mut self.bytes.make_mut()[self.key_len as usize..],
            Some(Some(SeparateValue::String(long))) if is_as_long => long,
            _ => {
                let new = CachedKey::new(self.database, self.key(), content, self.place);
                return core::mem::replace(self, new).separate_value;
            }
        };
        string.copy_from_slice(value);
        self.version = version;
        self.expires = expires;
        None
    }

    #[must_use]
    pub fn database(&self) -> u8 {
        self.database
    }

    #[must_use]
    pub fn key(&self) -> &[u8] {
        &self.bytes[..self.key_len as usize]
    }

    /// Returns the value as a string, which is empty if the key has a
    /// [collection](CachedKey::collection).
    #[must_use]
    pub fn value(&self) -> &[u8] {
        match &self.separate_value {
            None => &self.bytes[self.key_len as usize..],
            Some(value) => value.string().unwrap_or_default(),
        }
    }

    pub(super) fn long_string(&self) -> Option<&Arc<SeparateValue>> {
        self.separate_value
            .as_ref()
            .filter(|value| value.string().is_some())
    }

    /// Returns the key's collection, or `None` for a string.
    #[must_use]
    pub fn collection(&self) -> Option<&Collection> {
        self.separate_value.as_ref()?.collection()
    }

    /// Returns the name that TYPE replies.
    #[must_use]
    pub fn type_name(&self) -> &'static str {
        self.collection()
            .map_or("string", |collection| collection.kind().name())
    }

    pub(super) fn as_string(&self) -> Result<&CachedKey, Refusal> {
        self.collection()
            .map_or(Ok(self), |_| Err(Refusal::WrongType))
    }

    pub(super) fn as_collection(&self, kind: Kind) -> Result<&Collection, Refusal> {
        let collection = self
            .collection()
            .filter(|collection| collection.kind() == kind);
        collection.ok_or(Refusal::WrongType)
    }

    /// Tells whether the key has expired at `time`.
    #[must_use]
    pub fn is_expired(&self, time: LogTime) -> bool {
        self.expires.is_some_and(|expires| expires <= time)
    }

    #[must_use]
    pub fn versioned(&self) -> VersionedValue {
        let value = match self.long_string() {
            Some(long) => Bytes::from_owner(SharedString(Arc::clone(long))),
            None => {
                let mut value = Bytes::from_owner(self.bytes.clone());
                value.advance(self.key_len as usize);
                value
            }
        };
        VersionedValue {
            value,
            version: self.version,
            expires: self.expires,
        }
    }

    /// Returns the bytes that the key and its value count towards the capacity.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.bytes.len() as u64
            + self
                .separate_value
                .as_deref()
                .map_or(0, SeparateValue::size)
    }

    /// Returns the size and the place, which are all that an eviction policy needs.
    pub(super) fn size_and_place(&self) -> (u64, QueuePlace) {
        (self.size(), self.place)
    }

    /// Tells the policy of a use that may have changed the expiry.
    pub(super) fn count_write(&mut self, id: KeyId, eviction: &mut Eviction) {
        let size = self.size();
        let place = eviction.access(id, (size, self.place));
        self.place = eviction.note_expiry(id, size, place, self.expires.is_some());
    }

    pub(super) fn is_in_right_queue(&self, eviction: &Eviction) -> bool {
        !eviction.is_volatile_lru() || self.place.has_expiry() == self.expires.is_some()
    }
}

/// Redis's databases are numbered from 0. Operations and queries use database 0, unless they name
/// another one.
pub const DATABASES: u8 = 16;

/// The keys of one database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct KeyCount {
    pub keys: u32,
    /// How many of the keys have an expiry.
    pub expiring: u32,
}

impl eviction::CachedKeys for KeyTable {
    fn size_and_place(&self, id: KeyId) -> (u64, QueuePlace) {
        self[id.0].size_and_place()
    }

    fn key_hash(&self, id: KeyId) -> u64 {
        key_hash(self[id.0].key())
    }

    fn set_place(&mut self, id: KeyId, place: QueuePlace) {
        self.get_mut(id.0).expect("it is there").place = place;
    }
}

/// All keys, including expired ones that are not removed yet. Cloning is cheap.
///
/// Invariants: `hashes`, `expiries` and `counts` are indexes of `keys`, and `bytes` is the sum of
/// the lengths of all keys and values.
#[derive(Clone, Debug, Default)]
pub(super) struct Store {
    pub(super) keys: KeyTable,
    hashes: KeyIndex,
    pub(super) secret: HashSecret,
    expiries: Set<(LogTime, KeyId)>,
    bytes: u64,
    counts: [KeyCount; DATABASES as usize],
    /// See [`Cache::memory_written`](super::Cache::memory_written).
    pub(super) written: u64,
    /// The long strings and dense collections whose copy `written` has counted since
    /// [`Cache::expect_copies`](super::Cache::expect_copies).
    pub(super) patched: Set<KeyId>,
    /// See [`Cache::evicted_queues`](super::Cache::evicted_queues).
    pub(super) evicted_queues: u64,
    /// The parts of removed large collections that are not freed yet.
    pub(super) garbage: Leaves,
    /// Set while an entry is applied whose changes the server wants.
    changes: Option<Box<ChangedKeys>>,
}

/// Compares without `hashes`, `secret`, `written`, `patched`, `evicted_queues`, `garbage` and
/// `changes`, which depend on the server and on how the keys came there.
impl PartialEq for Store {
    fn eq(&self, other: &Store) -> bool {
        (&*self.keys, &self.expiries, self.bytes) == (&*other.keys, &other.expiries, other.bytes)
    }
}

impl Eq for Store {}

impl Hash for Store {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (&*self.keys, &self.expiries, self.bytes).hash(state);
    }
}

/// Lists the keys after this id, oldest first.
pub(super) fn keys_after(
    keys: &NumberMap<CachedKey>,
    last: KeyId,
) -> impl Iterator<Item = (KeyId, &CachedKey)> {
    let later = keys.range(last.0..=u64::MAX);
    later.filter_map(move |(id, cached)| (id > last.0).then_some((KeyId(id), cached)))
}

/// Identifies a key where the key itself would be too long.
#[must_use]
pub fn key_hash(key: &[u8]) -> u64 {
    StableHash::default().bytes(key).finish()
}

impl Store {
    pub(super) fn find(&self, database: u8, key: &[u8]) -> Option<(KeyId, &CachedKey)> {
        self.find_hashed(self.secret.hash(key), database, key)
    }

    fn find_hashed(&self, hash: u64, database: u8, key: &[u8]) -> Option<(KeyId, &CachedKey)> {
        let candidates = self.hashes.get(hash);
        let mut candidates = candidates.map(|id| (id, &self.keys[id.0]));
        candidates.find(|(_, cached)| cached.database == database && cached.key() == key)
    }

    /// Brings these keys into the processor's cache. See [`prefetch`].
    pub(super) fn prefetch<'a>(&self, keys: impl Iterator<Item = &'a Bytes>) {
        // A store of fewer keys stays in that cache, so a second lookup would only add work.
        const MIN_KEYS: usize = 4_096;
        let may_be_several = keys.size_hint().1 > Some(1);
        if CAN_PREFETCH && may_be_several && self.keys.len() >= MIN_KEYS {
            self.prefetch_hashed(&Vec::from_iter(keys.map(|key| self.secret.hash(key))));
        }
    }

    fn prefetch_hashed(&self, hashes: &[u64]) {
        let ids = Vec::from_iter(self.hashes.get_all(hashes).map(|id| id.0));
        for cached in self.keys.get_all(&ids).into_iter().flatten() {
            prefetch(&cached.bytes);
        }
    }

    pub(super) fn get(&self, id: KeyId) -> Option<&CachedKey> {
        self.keys.get(id.0)
    }

    /// Adds a key that is not there yet. Returns whether the id is new, too.
    pub(super) fn insert(&mut self, id: KeyId, cached: CachedKey) -> bool {
        self.insert_hashed(self.secret.hash(cached.key()), id, cached)
    }

    /// Takes all keys. Returns false, and stops, at a key or an id that is there already.
    pub(super) fn insert_all(&mut self, keys: &mut Vec<(KeyId, CachedKey)>) -> bool {
        let hashes = Vec::from_iter(
            keys.iter()
                .map(|(_, cached)| self.secret.hash(cached.key())),
        );
        if CAN_PREFETCH {
            self.prefetch_hashed(&hashes);
        }
        keys.drain(..).zip(hashes).all(|((id, cached), hash)| {
            self.find_hashed(hash, cached.database, cached.key())
                .is_none()
                && self.insert_hashed(hash, id, cached)
        })
    }

    fn insert_hashed(&mut self, hash: u64, id: KeyId, cached: CachedKey) -> bool {
        if let Some(changes) = &mut self.changes {
            changes.add(AccessKind::Change, cached.key());
        }
        self.hashes.insert(hash, id);
        self.bytes += cached.size();
        let count = &mut self.counts[usize::from(cached.database)];
        count.keys += 1;
        if let Some(expires) = cached.expires {
            count.expiring += 1;
            self.expiries.insert((expires, id));
        }
        self.keys.insert(id.0, cached).is_none()
    }

    /// Changes the value of a key that exists. Returns the key and its former size.
    pub(super) fn update(
        &mut self,
        id: KeyId,
        change: impl FnOnce(&mut CachedKey),
    ) -> (&mut CachedKey, u64) {
        self.note_change(id);
        self.try_update(id, change)
    }

    /// Like [`Store::update`], for a `change` that may have no effect. If it has one, the caller
    /// must call [`Store::note_change`].
    pub(super) fn try_update(
        &mut self,
        id: KeyId,
        change: impl FnOnce(&mut CachedKey),
    ) -> (&mut CachedKey, u64) {
        let cached = self.keys.get_mut(id.0).expect("the key exists");
        let former = cached.expires;
        let size = cached.size();
        change(cached);
        let expires = cached.expires;
        self.bytes = self.bytes - size + cached.size();

        if former != expires {
            let count = &mut self.counts[usize::from(cached.database)];
            if let Some(former) = former {
                count.expiring -= 1;
                self.expiries.remove(&(former, id));
            }
            if let Some(expires) = expires {
                count.expiring += 1;
                self.expiries.insert((expires, id));
            }
        }
        (cached, size)
    }

    /// Applies a partial write to a key, which must have a long string.
    pub(super) fn patch(&mut self, id: KeyId, patch: Patch<'_>) {
        let len_before = self.keys.patch(id.0, patch);
        self.bytes = self.bytes - len_before + patch.len as u64;
    }

    pub(super) fn remove(&mut self, id: KeyId) -> Option<CachedKey> {
        let cached = self.keys.remove(id.0)?;
        if let Some(changes) = &mut self.changes {
            changes.add(AccessKind::Change, cached.key());
        }
        if !self.patched.is_empty() {
            self.patched.remove(&id);
        }
        self.bytes -= cached.size();
        if let Some(collection) = cached.collection() {
            collection.discard(&mut self.garbage);
        }
        self.hashes.remove(self.secret.hash(cached.key()), id);
        let count = &mut self.counts[usize::from(cached.database)];
        count.keys -= 1;
        if let Some(expires) = cached.expires {
            count.expiring -= 1;
            self.expiries.remove(&(expires, id));
        }
        Some(cached)
    }

    /// Moves the keys of each of the two databases to the other, with a new version. Returns them.
    pub(super) fn swap(&mut self, [one, other]: [u8; 2], version: u64) -> Vec<KeyId> {
        self.expect_many_changes();
        let all = keys_after(&self.keys, KeyId(0));
        let moved = all.filter(|(_, cached)| [one, other].contains(&cached.database));
        let moved = Vec::from_iter(moved.map(|(id, _)| id));
        for id in &moved {
            self.note_change(*id);
            let cached = self.keys.get_mut(id.0).expect("it was just listed");
            cached.database = if cached.database == one { other } else { one };
            cached.version = version;
        }
        self.counts.swap(one.into(), other.into());
        moved
    }

    pub(super) fn share_with(&mut self, other: &Store) {
        self.keys.share_with(&other.keys);
        if self.secret == other.secret {
            self.hashes.share_with(&other.hashes);
        }
    }

    /// Returns the keys with a prefix, in their order. It looks at all keys.
    pub(super) fn with_prefix(&self, prefix: &[u8]) -> Vec<(KeyId, &CachedKey)> {
        let all = keys_after(&self.keys, KeyId(0));
        let mut found: Vec<_> = all
            .filter(|(_, cached)| cached.key().starts_with(prefix))
            .collect();
        found.sort_by_key(|(_, cached)| cached.key());
        found
    }

    /// Counts the keys. Includes expired keys that are not removed yet.
    pub(super) fn len(&self) -> usize {
        self.keys.len()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns the earliest expiry. It is in the past while expired keys wait for their removal.
    pub(super) fn next_expiry(&self) -> Option<LogTime> {
        self.expiries.first().map(|(expires, _)| *expires)
    }

    /// Lists the expired keys that are not removed yet.
    pub(super) fn expired(&self, time: LogTime) -> impl Iterator<Item = KeyId> {
        self.expiries
            .range(..=(time, KeyId(u64::MAX)))
            .map(|(_, id)| *id)
    }

    pub(super) fn counts(&self) -> &[KeyCount] {
        &self.counts
    }

    /// Counts the keys of a database that have not expired at `time`.
    pub(super) fn count(&self, database: u8, time: LogTime) -> u64 {
        let expired = self
            .expired(time)
            .filter(|id| self.keys[id.0].database == database);
        u64::from(self.counts[usize::from(database)].keys) - expired.count() as u64
    }

    /// Tells whether a key expires after `time` and no later than `until`.
    pub(super) fn expires_between(&self, time: LogTime, until: LogTime) -> bool {
        let after = (time, KeyId(u64::MAX));
        let next = self.expiries.range(after..).next();
        next.is_some_and(|(expires, _)| *expires <= until)
    }

    /// Lists the keys with an expiry, the earliest first.
    pub(super) fn expiring(&self) -> impl Iterator<Item = (LogTime, KeyId)> {
        self.expiries.iter().copied()
    }

    pub(super) fn first_expired(&self, time: LogTime) -> Option<KeyId> {
        let (expires, id) = self.expiries.first()?;
        (*expires <= time).then_some(*id)
    }
}

impl Store {
    /// Panics if an index disagrees with the keys. `keys_created` is the newest id that was given
    /// out.
    pub(super) fn check_invariants(&self, keys_created: u64) {
        let newest = self.keys.last();
        assert!(newest.is_none_or(|(newest, _)| newest <= keys_created));
        let keys = || self.keys.iter().map(|(id, cached)| (KeyId(id), cached));
        let bytes: u64 = keys().map(|(_, cached)| cached.size()).sum();
        assert_eq!(self.bytes, bytes);
        assert_eq!(self.hashes.len(), self.len());
        assert!(keys().all(|(id, cached)| {
            self.find(cached.database, cached.key())
                .is_some_and(|found| found.0 == id)
        }));
        let expiring = keys().filter_map(|(id, cached)| Some((cached.expires?, id)));
        assert_eq!(self.expiries, expiring.collect());
        let mut counts = [KeyCount::default(); DATABASES as usize];
        for (_, cached) in keys() {
            let count = &mut counts[usize::from(cached.database)];
            count.keys += 1;
            count.expiring += u32::from(cached.expires.is_some());
        }
        assert_eq!(self.counts, counts);
    }
}
