//! Finds the ids of keys by their hashes.
//!
//! The hashes stand in shards, and the index grows and shrinks by one shard at a time, so no step
//! moves all of them (Litwin, "Linear Hashing: A New Tool for File and Table Addressing", 1980).

use super::command::KeyId;
use ecow::EcoVec;
use flotilla_types::{NumberMap, prefetch};
use siphasher::sip::SipHasher13;

/// The mean number of keys in a shard, at most.
const PER_SHARD: usize = 32;

/// Almost always, the place of a hash is this near to its [`guess`].
const NEAR: usize = 8;

/// Hashes keys for the index. A client that knew it could search for keys of one shard, and make
/// that shard slow. It influences no result, so each server may have its own.
#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct HashSecret(pub [u64; 2]);

impl HashSecret {
    pub(super) fn hash(self, key: &[u8]) -> u64 {
        SipHasher13::new_with_keys(self.0[0], self.0[1]).hash(key)
    }
}

impl core::fmt::Debug for HashSecret {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("HashSecret")
    }
}

/// Hashes with their ids, in the order of the hashes.
type Shard = EcoVec<(u64, KeyId)>;

/// A hash table from key hashes to ids. Cloning is cheap: a change copies one shard if a clone has
/// it too.
#[derive(Clone, Debug, Default)]
pub(super) struct KeyIndex {
    /// The shards, by the last bits of their hashes; numbered from 0 without gaps.
    shards: NumberMap<Shard>,
    len: usize,
}

/// Estimates the index of a hash in its shard by interpolation, as hashes are spread evenly.
fn guess(shard: &[(u64, KeyId)], hash: u64) -> usize {
    (((hash >> 32) * shard.len() as u64) >> 32) as usize
}

/// Returns the first place whose hash is at least this one.
fn lower_bound(shard: &[(u64, KeyId)], hash: u64) -> usize {
    // A shard this large suggests uneven hashes, for which the walk from a guess could be long.
    if shard.len() > 4 * PER_SHARD {
        return shard.partition_point(|(stored, _)| *stored < hash);
    }
    let mut at = guess(shard, hash);
    while at < shard.len() && shard[at].0 < hash {
        at += 1;
    }
    while at > 0 && shard[at - 1].0 >= hash {
        at -= 1;
    }
    at
}

fn ids_with(shard: &[(u64, KeyId)], hash: u64) -> impl Iterator<Item = KeyId> {
    let rest = shard[lower_bound(shard, hash)..].iter();
    rest.map_while(move |(stored, id)| (*stored == hash).then_some(*id))
}

impl KeyIndex {
    /// Returns the number of the shard that has a hash.
    fn shard_of(&self, hash: u64) -> u64 {
        let shards = self.shards.len() as u64;
        let mask = shards.next_power_of_two() - 1;
        // If the last bits name a shard that is not split off yet, use one bit less.
        if hash & mask < shards {
            hash & mask
        } else {
            hash & (mask >> 1)
        }
    }

    fn shard(&self, hash: u64) -> &[(u64, KeyId)] {
        self.shards
            .get(self.shard_of(hash))
            .map_or(&[], |shard| shard)
    }

    /// Returns the first id of each hash that has one. See [`prefetch`].
    pub(super) fn get_all(&self, hashes: &[u64]) -> impl Iterator<Item = KeyId> {
        let numbers = Vec::from_iter(hashes.iter().map(|hash| self.shard_of(*hash)));
        let shards = self.shards.get_all(&numbers).into_iter().zip(hashes);
        let shards = shards.filter_map(|(shard, hash)| Some((shard?, *hash)));
        for (shard, hash) in shards.clone() {
            let at = guess(shard, hash);
            prefetch(&shard[at.saturating_sub(NEAR)..shard.len().min(at + NEAR)]);
        }
        shards.filter_map(|(shard, hash)| ids_with(shard, hash).next())
    }

    /// Returns the ids with this hash: almost always one, or none.
    pub(super) fn get(&self, hash: u64) -> impl Iterator<Item = KeyId> {
        ids_with(self.shard(hash), hash)
    }

    pub(super) fn insert(&mut self, hash: u64, id: KeyId) {
        let shard = self.shard_mut(hash);
        shard.insert(lower_bound(shard, hash), (hash, id));
        self.len += 1;
        if self.len > PER_SHARD * self.shards.len() {
            self.add_shard();
        }
    }

    /// Removes an id, which must be in the index.
    pub(super) fn remove(&mut self, hash: u64, id: KeyId) {
        let shard = self.shard_mut(hash);
        let at = (lower_bound(shard, hash)..shard.len()).find(|at| shard[*at].1 == id);
        shard.remove(at.expect("every key is in the index"));
        self.len -= 1;
        if self.len < PER_SHARD / 2 * (self.shards.len() - 1) {
            self.remove_shard();
        }
    }

    fn shard_mut(&mut self, hash: u64) -> &mut Shard {
        let number = self.shard_of(hash);
        self.shards.get_or_insert_with(number, Shard::new)
    }

    /// Splits a shard. The new one takes about half of the shard whose number differs from its own
    /// in the highest bit.
    fn add_shard(&mut self) {
        let new = self.shards.len() as u64;
        let bit = 1 << new.ilog2();
        let both = self.shards[new ^ bit].clone();
        for number in [new ^ bit, new] {
            let half = both.iter().filter(|(hash, _)| hash & bit == number & bit);
            // With its header, a shard takes 512 bytes, which is a size class of allocators.
            let mut shard = Shard::with_capacity(PER_SHARD - 1);
            shard.extend(half.copied());
            self.shards.insert(number, shard);
        }
    }

    /// Undoes [`KeyIndex::add_shard`].
    fn remove_shard(&mut self) {
        let last = self.shards.len() as u64 - 1;
        let other = last ^ (1 << last.ilog2());
        let mut both = [&self.shards[other][..], &self.shards[last]].concat();
        both.sort_by_key(|(hash, _)| *hash);
        self.shards.remove(last);
        self.shards.insert(other, both.into());
    }

    pub(super) fn len(&self) -> usize {
        self.len
    }

    pub(super) fn share_with(&mut self, other: &KeyIndex) {
        self.shards.share_with(&other.shards);
    }
}

#[cfg(test)]
mod tests {
    use super::{KeyId, KeyIndex, PER_SHARD};
    use flotilla_types::Fingerprint;

    #[test]
    fn keys_of_one_shard_are_spread_by_another_secret() {
        let shard =
            |secret, key: &u32| super::HashSecret([secret, 0]).hash(&key.to_le_bytes()) % 64;
        let chosen = (0..64_000).filter(|key| shard(1, key) == 0);
        assert_eq!(
            std::collections::BTreeSet::from_iter(chosen.map(|key| shard(2, &key))).len(),
            64
        );
    }

    #[test]
    fn hashes_that_all_belong_to_one_shard_are_found() {
        let mut index = KeyIndex::default();
        let hash = |id: u64| (id * 7 % 1_000) << 20;
        (0..1_000).for_each(|id| index.insert(hash(id), KeyId(id)));
        assert!((0..1_000).all(|id| index.get(hash(id)).eq([KeyId(id)])));
    }

    #[test]
    fn keys_with_equal_hashes_are_found_and_removed_one_by_one() {
        let hash = |id: u64| Fingerprint::of(&(id / 3));
        let mut index = KeyIndex::default();

        for id in 0..9_000 {
            assert_eq!(index.get(hash(id)).count() as u64, id % 3);
            index.insert(hash(id), KeyId(id));
        }
        assert!(
            index
                .shards
                .values()
                .all(|shard| shard.len() < 4 * PER_SHARD)
        );

        for middle in (1..9_000).step_by(3) {
            index.remove(hash(middle), KeyId(middle));
            let left = [middle + 1, middle - 1].map(KeyId);
            assert!(index.get(hash(middle)).eq(left));
        }

        for id in (0..9_000).filter(|id| id % 3 != 1) {
            index.remove(hash(id), KeyId(id));
        }
        assert_eq!((index.len(), index.shards.len()), (0, 1));
    }
}
