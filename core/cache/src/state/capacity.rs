//! Decides whether a write fits into the cache, and evicts keys to make room.
//!
//! There are two limits: the capacity counts the bytes of keys and values, and `maxmemory` adds
//! overhead by a fixed formula. A policy that *refuses* (`noeviction`, `volatile-…`) may not evict
//! every key, so it can reject a write.

use super::{Cache, Output, RemovalReason, State};
use crate::command::KeyId;
use crate::policy::EvictionPolicy;
use crate::refusal::Refusal;
use crate::{AddedConfig, ClusterSettings, OldRule};
use core::hash::{Hash, Hasher};
use flotilla_types::Set;

/// What a key needs besides its bytes: its `CachedKey`, and its places in the index, the policy and
/// the order of expiry. The formula decides what is evicted, so it changes only with the level.
const KEY_MEMORY: u64 = 200;

/// Some writes may [exceed](super::Keyspace::allow_excess) a limit: by an eighth of it, or by this
/// if that is more.
pub const MIN_EXCESS: u64 = 16 << 20;

/// Under a policy that evicts afterwards, the allowed excess is a quarter of the limit, or this if
/// that is more. It has room for the largest transaction of SETs.
const MIN_EVICTED_EXCESS: u64 = 96 << 20;

/// What a write does that does not fit. By default it evicts, and is refused if the policy can't
/// make room.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct WhenFull {
    /// Whether even a policy that [refuses](crate::PolicyKind::refuses) accepts the write.
    pub(super) exceeds: bool,
    /// Whether eviction waits for the end of the script or transaction, which may still use the
    /// victims.
    pub(super) defers: bool,
}

/// The settings that take effect with the founding.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Limits {
    maxmemory: Option<u64>,
    /// The policy, if it [refuses](crate::PolicyKind::refuses).
    pub(crate) refusing: Option<EvictionPolicy>,
    pub(super) added: AddedConfig,
    pub(super) has_auto_capacity: bool,
}

/// Hashes only the fields of release 0.2.0, so that [`Cache::digest`] stays the same.
impl Hash for Limits {
    fn hash<H: Hasher>(&self, state: &mut H) {
        (self.maxmemory, self.refusing).hash(state);
    }
}

impl Limits {
    pub(crate) fn of(settings: &ClusterSettings) -> Limits {
        let config = &settings.config;
        Limits {
            maxmemory: Some(config.maxmemory).filter(|bytes| *bytes > 0),
            refusing: config.policy.refuses().then(|| settings.policy()),
            added: settings.added.clone(),
            has_auto_capacity: settings.has_auto_capacity,
        }
    }
}

/// A number of keys, and the bytes of their keys and values.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Size {
    pub(crate) keys: u64,
    pub(crate) bytes: u64,
}

impl Size {
    pub(crate) fn of_key(bytes: u64) -> Size {
        Size { keys: 1, bytes }
    }

    /// Estimates the memory that these keys take. An allocator rounds sizes up, by an eighth on
    /// average.
    pub(crate) fn memory(self) -> u64 {
        self.keys * KEY_MEMORY + self.bytes + self.bytes / 8
    }
}

impl State {
    /// Returns the store's size after adding `growth` and removing `freed`.
    fn size(&self, growth: Size, freed: Size) -> Size {
        Size {
            keys: self.store.len() as u64 + growth.keys - freed.keys,
            bytes: self.store.bytes() + growth.bytes - freed.bytes,
        }
    }

    fn memory(&self, size: Size) -> u64 {
        // Sessions don't count, so that the replies which they remember evict no keys.
        let sessions = if self.follows(OldRule::SessionsCountAsMemory) {
            self.sessions.memory()
        } else {
            0
        };
        size.memory() + sessions + self.eviction.memory(self.level)
    }

    pub(super) fn used_memory(&self) -> u64 {
        self.memory(self.size(Size::default(), Size::default()))
    }

    fn exceeds_maxmemory(&self, size: Size) -> bool {
        self.limits
            .maxmemory
            .is_some_and(|limit| self.memory(size) > limit)
    }

    fn fits(&self, size: Size) -> bool {
        size.bytes <= self.capacity && !self.exceeds_maxmemory(size)
    }

    /// Tells whether [`State::check_room`] may refuse a key with this many bytes.
    pub(super) fn may_lack_room(&self, bytes: u64) -> bool {
        let is_too_large = |limit| Size::of_key(bytes).memory() > limit;
        bytes > self.capacity
            || self.limits.refusing.is_some()
            || self.limits.maxmemory.is_some_and(is_too_large)
    }

    /// Tells whether [`State::check_room`] is certain to accept, without a search for victims.
    pub(super) fn surely_has_room(&self, given: u64, growth: Size) -> bool {
        !self.may_lack_room(given) || self.fits(self.size(growth, Size::default()))
    }

    /// Refuses a key of `given` bytes, which adds `growth`, unless there is room or the policy can
    /// make it. `overwritten` is the key that it overwrites.
    pub(super) fn check_room(
        &self,
        given: u64,
        growth: Size,
        overwritten: Option<KeyId>,
        when_full: WhenFull,
    ) -> Result<(), Refusal> {
        if when_full.exceeds && self.limits.refusing.is_some() {
            return Ok(());
        }
        let capacity = self.capacity;
        if given > capacity {
            return Err(Refusal::LargerThanCache { given, capacity });
        }
        let has_room = match self.limits.refusing {
            None => !self.may_lack_room(given),
            Some(_) if growth == Size::default() => true,
            Some(_) => self.can_make_room(growth, overwritten),
        };
        has_room.then_some(()).ok_or(Refusal::OutOfMemory)
    }

    /// Tells whether a policy that refuses can evict enough for `growth` to fit, without evicting
    /// `overwritten`.
    fn can_make_room(&self, growth: Size, overwritten: Option<KeyId>) -> bool {
        let mut freed = Size::default();
        let mut removable = self.removable(overwritten);
        while !self.fits(self.size(growth, freed))
            && let Some(id) = removable.next()
        {
            freed.keys += 1;
            freed.bytes += self.store.keys[id.0].size();
        }
        self.fits(self.size(growth, freed))
    }

    /// See [`Keyspace::is_over_limit`](super::Keyspace::is_over_limit).
    pub(super) fn is_over_limit(&self) -> bool {
        self.limits.refusing.is_some() && !self.can_make_room(Size::default(), None)
    }

    /// See [`Keyspace::beyond_excess`](super::Keyspace::beyond_excess).
    pub(super) fn beyond_excess(&self) -> u64 {
        let excess = |limit: u64| match self.limits.refusing {
            Some(EvictionPolicy::NoEviction) => MIN_EXCESS.max(limit / 8),
            _ => MIN_EVICTED_EXCESS.max(limit / 4),
        };
        let beyond = |used: u64, limit: u64| used.saturating_sub(limit + excess(limit));
        let size = self.size(Size::default(), Size::default());
        let of_memory = self
            .limits
            .maxmemory
            .map(|limit| beyond(self.memory(size), limit));
        beyond(size.bytes, self.capacity).max(of_memory.unwrap_or(0))
    }

    /// Lists the keys that a policy which refuses may remove, by their expiry.
    fn removable(&self, overwritten: Option<KeyId>) -> impl Iterator<Item = KeyId> {
        let evicts = self.limits.refusing != Some(EvictionPolicy::NoEviction);
        let allowed = self
            .store
            .expiring()
            .take_while(move |(expires, _)| evicts || *expires <= self.time);
        allowed
            .map(|(_, id)| id)
            .filter(move |id| Some(*id) != overwritten)
    }

    /// Lists the keys of `removable` in the order in which the policy evicts them.
    pub(super) fn evictable(&self, overwritten: Option<KeyId>) -> impl Iterator<Item = KeyId> {
        let by_use = self.eviction.expiring_by_use();
        let by_expiry = by_use.is_none().then(|| self.removable(overwritten));
        let by_use = by_use.into_iter().flatten();
        by_use
            .filter(move |id| Some(*id) != overwritten)
            .chain(by_expiry.into_iter().flatten())
    }

    /// Evicts until `growth` fits, or the policy allows no further eviction. Expired keys go first.
    /// Returns whether any key had to go.
    pub(super) fn make_room(
        &mut self,
        growth: Size,
        overwritten: Option<KeyId>,
        out: &mut Output,
    ) -> bool {
        let before = out.removed.len();
        while !self.fits(self.size(growth, Size::default()))
            && let Some((id, why)) = self.next_to_remove(growth, overwritten)
        {
            self.remove_and_report(id, why, out);
        }
        out.removed.len() > before
    }

    fn next_to_remove(
        &mut self,
        growth: Size,
        overwritten: Option<KeyId>,
    ) -> Option<(KeyId, RemovalReason)> {
        if let Some(id) = self.store.first_expired(self.time) {
            return Some((id, RemovalReason::Expired));
        }
        if let Some(policy) = self.limits.refusing {
            return Some((
                self.evictable(overwritten).next()?,
                RemovalReason::Evicted(policy),
            ));
        }
        if self.exceeds_maxmemory(self.size(growth, Size::default())) {
            // The policy sizes its queues as shares of its capacity, so tell it how much really
            // fits.
            self.eviction.set_capacity(self.store.bytes());
        }
        let victim = self.eviction.victim(&mut self.store.keys)?;
        Some((victim, RemovalReason::Evicted(self.eviction.kind().into())))
    }
}

impl Cache {
    /// Returns what counts towards `maxmemory`. It is the same on all servers.
    #[must_use]
    pub fn memory(&self) -> u64 {
        self.state.used_memory()
    }

    /// Returns a counter that grows by the memory of each key that is written. A clone of the cache
    /// keeps at most the growth since then from being freed. Partial writes of a long string count
    /// its whole length only once for each snapshot that a replica begins, and for each round of
    /// digests.
    #[must_use]
    pub fn memory_written(&self) -> u64 {
        self.state.store.written
    }

    /// Notes that a clone now has the long strings, so the next partial write of each copies it,
    /// and counts that as [written](Cache::memory_written). Counting the copies that really happen
    /// would not be deterministic, because a replay holds other clones.
    pub fn expect_copies(&mut self) {
        self.state.store.patched = Set::new();
    }

    /// Returns how many lists and streams without an expiry were evicted since this cache was made
    /// or restored. They are likely to be queues.
    #[must_use]
    pub fn evicted_queues(&self) -> u64 {
        self.state.store.evicted_queues
    }

    /// Returns how many bytes must go so that this share of each limit is free.
    #[must_use]
    pub fn bytes_to_free(&self, share_ppm: u32) -> u64 {
        let missing = |used: u64, limit: u64| {
            let reserve = u128::from(limit) * u128::from(share_ppm) / 1_000_000;
            (used + reserve as u64).saturating_sub(limit)
        };
        let of_memory = self
            .state
            .limits
            .maxmemory
            .map(|limit| missing(self.memory(), limit));
        missing(self.bytes(), self.capacity()).max(of_memory.unwrap_or(0))
    }
}
