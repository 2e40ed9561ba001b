//! Chooses which keys to evict when room is needed.
//!
//! [`Eviction`] is replicated state: every server reports the same uses in the same order, so all
//! evict the same keys. The learned policy is S3-FIFO with one of two additions:
//!
//! - Its [`Parameters`] can change. The leader chooses them from its [`Shadows`], small simulated
//!   caches that try out alternatives.
//! - Or a model scores keys by their usage history. Before room is needed, the leader asks it about
//!   [`Eviction::candidates`] and evicts its choice through the log. What the model learns from
//!   ([`Feedback`]) stays on the leader.
//!
//! It knows a key by its id, size and hash, and does not know names, values or the log. What a
//! policy notes about a key is its [`QueuePlace`], which the cache stores with the key.
//!
//! Start with `lru.rs`, then the other policies, then `history.rs`.

mod ghosts;
mod history;
mod legacy;
mod lru;
mod parameters;
mod queue;
mod s3_fifo;
mod shadows;
mod snapshot;
mod training_samples;
mod volatile_lru;

pub use history::Features;
pub(super) use legacy::{FormerEviction, FormerKept};
pub use parameters::Parameters;
pub use shadows::Shadows;
pub(super) use snapshot::{Cursor, Kept, Remnant};
pub use training_samples::{Feedback, Outcome, Sample};

use super::{KeyId, PolicyKind};
use crate::OldRule;
use flotilla_types::{Level, SmallSet};
use history::History;
use lru::Lru;
use s3_fifo::{Fixed, S3Fifo};
use serde::{Deserialize, Serialize};
use volatile_lru::VolatileLru;

/// A key's place in a policy: its queue, its serial number there, and the uses that count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
// Without padding, a whole `CachedKey` fits into 64 bytes.
#[repr(Rust, packed)]
pub struct QueuePlace {
    queue: u8,
    pub(super) serial: u64,
    pub(super) uses: u8,
}

/// The keys of a cache, as a policy sees them.
pub trait CachedKeys {
    /// Returns the bytes of a key and its value, and the key's place.
    fn size_and_place(&self, id: KeyId) -> (u64, QueuePlace);
    /// Returns the hash by which an evicted key is recognized when it returns.
    fn key_hash(&self, id: KeyId) -> u64;
    fn set_place(&mut self, id: KeyId, place: QueuePlace);
}

/// The bytes that a remembered evicted key (a ghost) counts towards `maxmemory`.
const GHOST_MEMORY: u64 = 64;
/// The bytes of usage history that don't count towards `maxmemory`.
const UNCOUNTED_HISTORY: u64 = 32 << 20;

/// An eviction policy.
trait Policy {
    /// Adds a key, and returns its place.
    fn insert(&mut self, id: KeyId, key_hash: u64, size: u64) -> QueuePlace;
    /// Counts a use, and returns the new place.
    fn access(&mut self, id: KeyId, size: u64, place: QueuePlace) -> QueuePlace;
    fn resize(&mut self, place: QueuePlace, from: u64, to: u64);
    /// Removes a key that was evicted or deleted, or has expired.
    fn remove(&mut self, size: u64, place: QueuePlace);
    /// Chooses the key to evict. Called again before that key is removed, it returns the same one.
    fn victim(&mut self, keys: &mut dyn CachedKeys) -> Option<KeyId>;
    /// Sets the capacity in bytes, which may influence the choice of victims.
    fn set_capacity(&mut self, capacity: u64);

    /// Restores a key of a snapshot; false if its place is impossible.
    fn restore(&mut self, id: KeyId, size: u64, place: QueuePlace) -> bool;
    /// Returns the next record of an evicted key for a snapshot, and the `from` of the following
    /// call. The first call passes 0.
    fn remnant_from(&self, _from: u64) -> Option<(u64, Remnant)> {
        None
    }
    /// Restores a record of `remnant_from`. Returns false if it is invalid.
    fn remember(&mut self, _remnant: &Remnant) -> bool {
        false
    }
    /// Counts the evicted keys that the policy remembers.
    fn ghosts(&self) -> u64 {
        0
    }
    /// Tells whether the restored pieces are consistent.
    fn is_consistent(&self) -> bool {
        true
    }
}

/// The active policy with its state. Cloning is cheap. Serde writes only a head of fixed size;
/// everything that grows with the cache is in rows of its own (`snapshot.rs`).
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Eviction {
    kind: PolicyKind,
    capacity: u64,
    active: ActivePolicy,
    /// The usage history. It is kept only if a model scores keys, because it costs as much as the
    /// rest.
    history: Option<History>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
enum ActivePolicy {
    Lru(Lru),
    S3Fifo(S3Fifo),
    Learned(S3Fifo<Parameters>),
    /// LRU among the keys with an expiry. [`Eviction::kind`] is LRU then.
    VolatileLru(VolatileLru),
}

impl ActivePolicy {
    fn new(kind: PolicyKind, capacity: u64) -> ActivePolicy {
        match kind {
            PolicyKind::Lru => ActivePolicy::Lru(Lru::default()),
            _ => ActivePolicy::S3Fifo(S3Fifo::with(Fixed, capacity)),
        }
    }

    fn as_policy(&self) -> &dyn Policy {
        match self {
            ActivePolicy::Lru(active) => active,
            ActivePolicy::S3Fifo(active) => active,
            ActivePolicy::Learned(active) => active,
            ActivePolicy::VolatileLru(active) => active,
        }
    }

    fn policy(&mut self) -> &mut dyn Policy {
        match self {
            ActivePolicy::Lru(active) => active,
            ActivePolicy::S3Fifo(active) => active,
            ActivePolicy::Learned(active) => active,
            ActivePolicy::VolatileLru(active) => active,
        }
    }
}

impl Eviction {
    #[must_use]
    pub fn new(kind: PolicyKind, capacity: u64) -> Eviction {
        Eviction {
            kind,
            capacity,
            active: ActivePolicy::new(kind, capacity),
            history: (kind == PolicyKind::Learned).then(History::default),
        }
    }

    #[must_use]
    pub fn kind(&self) -> PolicyKind {
        self.kind
    }

    /// Adds a key, and returns its place. `size` is the bytes of key and value.
    pub fn insert(&mut self, id: KeyId, key_hash: u64, size: u64) -> QueuePlace {
        if let Some(history) = &mut self.history {
            history.insert(id, key_hash, size);
        }
        self.active.policy().insert(id, key_hash, size)
    }

    /// Counts a use, and returns the key's new place.
    pub fn access(&mut self, id: KeyId, (size, place): (u64, QueuePlace)) -> QueuePlace {
        if let Some(history) = &mut self.history {
            history.access(id);
        }
        self.active.policy().access(id, size, place)
    }

    /// See [`Cache::is_use_relevant`](crate::Cache::is_use_relevant).
    pub(super) fn is_use_relevant(&self, place: QueuePlace) -> bool {
        match &self.active {
            ActivePolicy::Lru(_) => true,
            ActivePolicy::S3Fifo(active) => self.history.is_some() || active.counts_use(place),
            ActivePolicy::Learned(active) => active.counts_use(place),
            ActivePolicy::VolatileLru(_) => place.has_expiry(),
        }
    }

    pub fn resize(&mut self, id: KeyId, place: QueuePlace, (from, to): (u64, u64)) {
        if let Some(history) = &mut self.history {
            history.resize(id, to);
        }
        self.active.policy().resize(place, from, to);
    }

    /// Removes a key from the policy. It must still be in `keys`.
    pub fn remove(&mut self, id: KeyId, keys: &mut dyn CachedKeys) {
        if let Some(history) = &mut self.history {
            history.remove(id);
            // Look for a victim only for the side effect: S3-FIFO then moves used keys to the back
            // of its main queue. While the model chooses all victims, nothing else does that, and
            // each call of `next_victims` would have to repeat all those moves on its copy.
            self.active.policy().victim(keys);
        }
        let (size, place) = keys.size_and_place(id);
        self.active.policy().remove(size, place);
    }

    /// Chooses the key to evict. The caller then removes it, and calls again if it needs more room.
    pub fn victim(&mut self, keys: &mut dyn CachedKeys) -> Option<KeyId> {
        self.active.policy().victim(keys)
    }

    /// Returns the next victims if no client used any key, the first one first.
    #[must_use]
    pub fn next_victims<E: CachedKeys + Clone>(&self, keys: &E, count: usize) -> Vec<KeyId> {
        let mut active = self.active.clone();
        let mut keys = keys.clone();
        let policy = active.policy();
        let next = std::iter::from_fn(|| {
            let victim = policy.victim(&mut keys)?;
            let (size, place) = keys.size_and_place(victim);
            policy.remove(size, place);
            Some(victim)
        });
        next.take(count).collect()
    }

    /// Returns the keys to ask the model about, each once: a quarter are the next victims, then
    /// come the least recently used keys of each class (similar size and number of uses), then
    /// random ones.
    #[must_use]
    pub fn candidates<E: CachedKeys + Clone>(&self, keys: &E, count: usize) -> Vec<KeyId> {
        let Some(history) = &self.history else {
            return Vec::new();
        };
        let fallback = self.next_victims(keys, count.div_ceil(4));
        let oldest = history.oldest_of_classes();
        let named = fallback
            .into_iter()
            .chain(oldest.into_iter().take(count / 2));
        let mut seen = SmallSet::new();
        let all = named.chain(history.random_ids());
        all.filter(|id| seen.insert(*id)).take(count).collect()
    }

    /// Returns the ids of random keys, others at each tick: the leader observes them so that the
    /// model learns.
    #[must_use]
    pub fn random_ids(&self, count: usize) -> Vec<KeyId> {
        let random = self.history.iter().flat_map(History::random_ids);
        random.take(count).collect()
    }

    /// Returns what the model learns about a key. `time_to_expiry` is in microseconds of log time.
    #[must_use]
    pub fn features(&self, id: KeyId, time_to_expiry: Option<u64>) -> Option<Features> {
        self.history.as_ref()?.features(id, time_to_expiry)
    }

    /// Returns the tick of the key's latest use. A caller that asks the model notes
    /// [`Eviction::tick`]: the model did not know about later uses, so a key used since then should
    /// stay.
    #[must_use]
    pub fn last_used(&self, id: KeyId) -> Option<u64> {
        self.history.as_ref()?.last_used(id)
    }

    /// Returns the number of uses so far: the clock of the usage history.
    #[must_use]
    pub fn tick(&self) -> u64 {
        self.history.as_ref().map_or(0, History::tick)
    }

    /// Returns the bytes that ghosts and the usage history count towards `maxmemory`.
    pub(super) fn memory(&self, level: Level) -> u64 {
        let uncounted = if OldRule::AllHistoryCounts.holds_at(level) {
            0
        } else {
            UNCOUNTED_HISTORY
        };
        GHOST_MEMORY * self.active.as_policy().ghosts()
            + self
                .history
                .as_ref()
                .map_or(0, History::memory)
                .saturating_sub(uncounted)
    }

    /// Forgets all keys.
    pub(super) fn clear(&mut self) {
        let had_parameters = self.parameters().is_some();
        *self = if self.is_volatile_lru() {
            Eviction::volatile_lru(self.capacity)
        } else {
            Eviction::new(self.kind, self.capacity)
        };
        if had_parameters {
            self.learn_parameters();
        }
    }

    /// Turns S3-FIFO, with or without a usage history, into the learned policy that has parameters.
    pub(super) fn learn_parameters(&mut self) {
        if let ActivePolicy::S3Fifo(active) = &self.active {
            self.active = ActivePolicy::Learned(active.clone().with_parameters());
            self.kind = PolicyKind::Learned;
            self.history = None;
        }
    }

    pub(super) fn parameters(&self) -> Option<Parameters> {
        match &self.active {
            ActivePolicy::Learned(active) => Some(active.learned),
            _ => None,
        }
    }

    /// Sets the parameters, if the policy has any.
    pub(super) fn set_parameters(&mut self, parameters: Parameters) {
        if let ActivePolicy::Learned(active) = &mut self.active {
            active.learned = parameters;
        }
    }

    pub fn set_capacity(&mut self, capacity: u64) {
        self.capacity = capacity;
        self.active.policy().set_capacity(capacity);
    }

    /// Changes the policy. The new one receives all keys in the order in which the former one would
    /// have evicted them.
    pub fn switch<E: CachedKeys + Clone>(&mut self, kind: PolicyKind, keys: &mut E) {
        // These policies ignore expiry, so the closure can say that no key has one.
        self.replace(Eviction::new(kind, self.capacity), keys, |_, _| false);
    }

    fn replace<E: CachedKeys + Clone>(
        &mut self,
        mut new: Eviction,
        keys: &mut E,
        has_expiry: impl Fn(&E, KeyId) -> bool,
    ) {
        for id in self.next_victims(keys, usize::MAX) {
            let (size, _) = keys.size_and_place(id);
            let key_hash = keys.key_hash(id);
            let place = new.insert_by_expiry(id, key_hash, size, has_expiry(keys, id));
            keys.set_place(id, place);
        }
        *self = new;
    }
}

#[cfg(test)]
mod tests;
