//! Chooses which keys to evict when room is needed.
//!
//! [`Eviction`] is replicated state: every server reports the same uses in the same order, so all
//! evict the same keys. The learned policy is S3-FIFO with one of two additions:
//!
//! - From level 3 on, its [`Parameters`] can change. The leader chooses them from its [`Shadows`],
//!   small simulated caches that try out alternatives.
//! - Or a model scores keys by their usage history. Before room is needed, the leader asks it about
//!   [`Eviction::candidates`] and evicts its choice through the log. What the model learns from
//!   ([`Feedback`]) stays on the leader.
//!
//! It knows entries by id, size and key hash, and does not know keys, values or the log. What a
//! policy notes about an entry is its [`QueuePlace`], which the cache keeps in the entry itself.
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

/// The place of an entry in a policy: the queue, the place in it, and the uses that count.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
// Without padding, a whole entry fits into 64 bytes.
#[repr(Rust, packed)]
pub struct QueuePlace {
    queue: u8,
    pub(super) place: u64,
    pub(super) uses: u8,
}

/// The entries of a cache, as a policy sees them.
pub trait CachedKeys {
    /// Returns an entry's size (the bytes of key and value) and its position.
    fn known(&self, entry: KeyId) -> (u64, QueuePlace);
    /// Returns the hash by which an evicted key is recognized when it returns.
    fn key_hash(&self, entry: KeyId) -> u64;
    fn set_position(&mut self, entry: KeyId, position: QueuePlace);
}

/// The bytes that a remembered evicted key (a ghost) counts towards `maxmemory`.
const GHOST_MEMORY: u64 = 64;
/// The bytes of usage history that don't count towards `maxmemory`, from level 3 on.
const UNCOUNTED_HISTORY: u64 = 32 << 20;

/// An eviction policy.
trait Policy {
    /// Adds an entry, and returns its position.
    fn insert(&mut self, entry: KeyId, key_hash: u64, size: u64) -> QueuePlace;
    /// Counts a use, and returns the new position.
    fn access(&mut self, entry: KeyId, size: u64, position: QueuePlace) -> QueuePlace;
    fn resize(&mut self, position: QueuePlace, from: u64, to: u64);
    /// Removes an entry that was evicted or deleted, or has expired.
    fn remove(&mut self, size: u64, position: QueuePlace);
    /// Chooses the entry to evict. Called again before that entry is removed, it returns the same
    /// one.
    fn victim(&mut self, entries: &mut dyn CachedKeys) -> Option<KeyId>;
    /// Sets the capacity in bytes, which may influence the choice of victims.
    fn set_capacity(&mut self, capacity: u64);

    /// Restores an entry of a snapshot; false if its position is impossible.
    fn restore(&mut self, entry: KeyId, size: u64, position: QueuePlace) -> bool;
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
    /// LRU among the keys with an expiry, from level 4 on. [`Eviction::kind`] is LRU then.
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

    /// Adds an entry, and returns its position. `size` is the bytes of key and value.
    pub fn insert(&mut self, entry: KeyId, key_hash: u64, size: u64) -> QueuePlace {
        if let Some(history) = &mut self.history {
            history.insert(entry, key_hash, size);
        }
        self.active.policy().insert(entry, key_hash, size)
    }

    /// Counts a use, and returns the entry's new position.
    pub fn access(&mut self, entry: KeyId, known: (u64, QueuePlace)) -> QueuePlace {
        if let Some(history) = &mut self.history {
            history.access(entry);
        }
        let (size, position) = known;
        self.active.policy().access(entry, size, position)
    }

    /// See [`Cache::is_use_relevant`](crate::Cache::is_use_relevant).
    pub(super) fn is_use_relevant(&self, position: QueuePlace) -> bool {
        match &self.active {
            ActivePolicy::Lru(_) => true,
            ActivePolicy::S3Fifo(active) => self.history.is_some() || active.counts_use(position),
            ActivePolicy::Learned(active) => active.counts_use(position),
            ActivePolicy::VolatileLru(_) => position.has_expiry(),
        }
    }

    pub fn resize(&mut self, entry: KeyId, position: QueuePlace, (from, to): (u64, u64)) {
        if let Some(history) = &mut self.history {
            history.resize(entry, to);
        }
        self.active.policy().resize(position, from, to);
    }

    /// Removes an entry from the policy. It must still be in `entries`.
    pub fn remove(&mut self, entry: KeyId, entries: &mut dyn CachedKeys) {
        if let Some(history) = &mut self.history {
            history.remove(entry);
            // Look for a victim only for the side effect: S3-FIFO then moves used entries to the
            // back of its main queue. While the model chooses all victims, nothing else does that,
            // and each call of `next_victims` would have to repeat all those moves on its copy.
            self.active.policy().victim(entries);
        }
        let (size, position) = entries.known(entry);
        self.active.policy().remove(size, position);
    }

    /// Chooses the entry to evict. The caller then removes it, and calls again if it needs more
    /// room.
    pub fn victim(&mut self, entries: &mut dyn CachedKeys) -> Option<KeyId> {
        self.active.policy().victim(entries)
    }

    /// Returns the next victims if no client used any key, the first one first.
    #[must_use]
    pub fn next_victims<E: CachedKeys + Clone>(&self, entries: &E, count: usize) -> Vec<KeyId> {
        let mut active = self.active.clone();
        let mut entries = entries.clone();
        let policy = active.policy();
        let next = std::iter::from_fn(|| {
            let victim = policy.victim(&mut entries)?;
            let (size, position) = entries.known(victim);
            policy.remove(size, position);
            Some(victim)
        });
        next.take(count).collect()
    }

    /// Returns the entries to ask the model about, each once: a quarter are the next victims, then
    /// come the least recently used entries of each class (similar size and number of uses), then
    /// random ones.
    #[must_use]
    pub fn candidates<E: CachedKeys + Clone>(&self, entries: &E, count: usize) -> Vec<KeyId> {
        let Some(history) = &self.history else {
            return Vec::new();
        };
        let fallback = self.next_victims(entries, count.div_ceil(4));
        let oldest = history.oldest_of_classes();
        let named = fallback
            .into_iter()
            .chain(oldest.into_iter().take(count / 2));
        let mut seen = SmallSet::new();
        let all = named.chain(history.random_entries());
        all.filter(|entry| seen.insert(*entry))
            .take(count)
            .collect()
    }

    /// Returns random entries, others at each tick: the leader observes them so that the model
    /// learns.
    #[must_use]
    pub fn random_entries(&self, count: usize) -> Vec<KeyId> {
        let random = self.history.iter().flat_map(History::random_entries);
        random.take(count).collect()
    }

    /// Returns what the model learns about an entry. `time_to_expiry` is in microseconds of log
    /// time.
    #[must_use]
    pub fn features(&self, entry: KeyId, time_to_expiry: Option<u64>) -> Option<Features> {
        self.history.as_ref()?.features(entry, time_to_expiry)
    }

    /// Returns the tick of the entry's latest use. A caller that asks the model notes
    /// [`Eviction::tick`]: the model did not know about later uses, so an entry used since then
    /// should stay.
    #[must_use]
    pub fn last_used(&self, entry: KeyId) -> Option<u64> {
        self.history.as_ref()?.last_used(entry)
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

    /// Forgets all entries.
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

    /// Changes the policy. The new one receives all entries in the order in which the former one
    /// would have evicted them.
    pub fn switch<E: CachedKeys + Clone>(&mut self, kind: PolicyKind, entries: &mut E) {
        // These policies ignore expiry, so the closure can say that no entry has one.
        self.replace(Eviction::new(kind, self.capacity), entries, |_, _| false);
    }

    fn replace<E: CachedKeys + Clone>(
        &mut self,
        mut new: Eviction,
        entries: &mut E,
        has_expiry: impl Fn(&E, KeyId) -> bool,
    ) {
        for entry in self.next_victims(entries, usize::MAX) {
            let (size, _) = entries.known(entry);
            let key_hash = entries.key_hash(entry);
            let position = new.insert_by_expiry(entry, key_hash, size, has_expiry(entries, entry));
            entries.set_position(entry, position);
        }
        *self = new;
    }
}

#[cfg(test)]
mod tests;
