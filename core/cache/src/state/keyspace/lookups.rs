//! Counts hits and misses for a server's statistics. The counts are not replicated, cost no work,
//! and are independent of the uses that drive eviction. Each command decides which lookups count.

use super::Keyspace;
use core::ops::AddAssign;

/// How many lookups found their key, and how many did not.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lookups {
    pub hits: u64,
    pub misses: u64,
}

impl AddAssign for Lookups {
    fn add_assign(&mut self, other: Lookups) {
        self.hits += other.hits;
        self.misses += other.misses;
    }
}

impl Keyspace<'_> {
    /// Sets whether [`Keyspace::get`] and [`Keyspace::peek`] count hits and misses from now on.
    pub fn set_counts_lookups(&self, counts: bool) {
        self.counts_lookups.set(counts);
    }

    /// Counts a hit if the key exists, and a miss otherwise.
    pub fn count_lookup(&self, key: &[u8]) {
        self.add_lookup(self.key_id(key).is_some());
    }

    /// Counts the result of `get` or `peek`, if the present command has asked for that.
    pub(super) fn note_lookup(&self, is_hit: bool) {
        if self.counts_lookups.get() {
            self.add_lookup(is_hit);
        }
    }

    fn add_lookup(&self, is_hit: bool) {
        let mut lookups = self.lookups.get();
        lookups.hits += u64::from(is_hit);
        lookups.misses += u64::from(!is_hit);
        self.lookups.set(lookups);
    }
}
