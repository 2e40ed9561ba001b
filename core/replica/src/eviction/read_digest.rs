//! Reports reads to all servers through the log.
//!
//! A lease read or a quorum read changes no state, so other servers would not learn that its key is
//! in use. The leader records a sample of its reads and adds a digest to the entries that it
//! proposes. All servers apply the same digest, so their eviction agrees. From level 2 on,
//! followers send it a sample of their own. Records may get lost: this costs hits, but never
//! agreement.

use flotilla_cache::{EntryId, ReadCount};
use flotilla_types::{Duration, Index, Instant, NumberMap, settings};
use serde::{Deserialize, Serialize};

settings! {
    /// The read digest: a list of recently read keys (not a hash), which the leader replicates so
    /// that all servers know which keys are in use.
    pub struct DigestConfig {
        /// The sampling rate: the leader records one in this many reads.
        one_in: u32 = 1, in 1..=1_000_000, "reads";
        /// The maximum number of recently read keys that are attached to a log entry. 0 disables
        /// the read digest. At feature level 3 or later, the limit applies to each command in the
        /// entry once the cache is half full.
        keys_per_entry: u32 = 32, in 0..=4_096, "keys";
        /// The maximum number of recently read keys that the leader buffers for the next log entry.
        /// When the buffer is full, reads of other keys are not recorded.
        keys_waiting: u32 = 512, in 0..=1_000_000, "keys";
    }
}

/// Reads that this server has recorded and not reported yet.
// Checkpoints store its fields by position.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ReadDigest {
    reads: u64,
    recorded: u64,
    /// By cache entry: the number of its last recorded read, and how often it was read.
    waiting: NumberMap<(u64, u32)>,
    /// When a follower last reported, and what it had applied.
    reported: (Instant, Index),
}

impl ReadDigest {
    pub(super) fn record_read(&mut self, entry: EntryId, config: &DigestConfig) {
        self.reads += 1;
        if !self.reads.is_multiple_of(u64::from(config.one_in)) {
            return;
        }
        self.add(ReadCount { entry, times: 1 }, config);
    }

    pub(super) fn add(&mut self, read: ReadCount, config: &DigestConfig) {
        let ReadCount { entry, times: more } = read;
        let full = self.waiting.len() as u64 >= u64::from(config.keys_waiting);
        if full && self.waiting.get(entry.0).is_none() {
            return;
        }

        self.recorded += 1;
        let (last, times) = self.waiting.get_or_insert_with(entry.0, Default::default);
        *last = self.recorded;
        *times = times.saturating_add(more);
    }

    /// Returns the digest for the next entry. The keys with the oldest reads come first, so servers
    /// apply the reads in order.
    pub(super) fn take_next(&mut self, config: &DigestConfig) -> Vec<ReadCount> {
        self.take(config.keys_per_entry as usize)
    }

    /// Takes the reads that a follower sends its leader now. Reads matter only when the leader
    /// writes entries, so `applied` must have grown. If there are only a few keys, they wait for up
    /// to `pause`.
    pub(super) fn take_report(
        &mut self,
        now: Instant,
        applied: Index,
        pause: Duration,
        config: &DigestConfig,
    ) -> Vec<ReadCount> {
        let (at, index) = self.reported;
        let is_due = self.waiting.len() >= config.keys_per_entry as usize || now.since(at) >= pause;
        if self.waiting.is_empty() || applied <= index || !is_due {
            return Vec::new();
        }
        self.reported = (now, applied);
        self.take(usize::MAX)
    }

    fn take(&mut self, keys: usize) -> Vec<ReadCount> {
        let mut order: Vec<(u64, EntryId)> = self
            .waiting
            .iter()
            .map(|(entry, (last, _))| (*last, EntryId(entry)))
            .collect();
        order.sort_by_key(|(last, _)| *last);
        order.truncate(keys);

        let taken = order.into_iter().filter_map(|(_, entry)| {
            let (_, times) = self.waiting.remove(entry.0)?;
            Some(ReadCount { entry, times })
        });
        taken.collect()
    }

    /// Drops the reads that were not reported yet.
    pub(super) fn clear(&mut self) {
        self.waiting = NumberMap::new();
    }
}

#[cfg(test)]
mod tests {
    use super::{DigestConfig, ReadDigest};
    use flotilla_cache::{EntryId, ReadCount};

    fn with_reads(reads: &[u64], config: &DigestConfig) -> ReadDigest {
        let mut read_digest = ReadDigest::default();
        for entry in reads {
            read_digest.record_read(EntryId(*entry), config);
        }
        read_digest
    }

    fn taken(touched: &[ReadCount]) -> Vec<(u64, u32)> {
        touched
            .iter()
            .map(|touched| (touched.entry.0, touched.times))
            .collect()
    }

    #[test]
    fn a_digest_counts_reads_in_the_order_of_the_last_ones() {
        let config = DigestConfig {
            keys_per_entry: 2,
            ..DigestConfig::default()
        };
        let mut read_digest = with_reads(&[7, 3, 7, 5, 3], &config);
        assert_eq!(taken(&read_digest.take_next(&config)), [(7, 2), (5, 1)]);
        assert_eq!(taken(&read_digest.take_next(&config)), [(3, 2)]);
        assert_eq!(taken(&read_digest.take_next(&config)), []);
    }

    #[test]
    fn a_digest_is_a_bounded_sample() {
        let config = DigestConfig {
            one_in: 3,
            ..DigestConfig::default()
        };
        assert_eq!(
            taken(&with_reads(&[1, 2, 3, 4, 5, 6], &config).take_next(&config)),
            [(3, 1), (6, 1)]
        );

        let config = DigestConfig {
            keys_waiting: 1,
            ..DigestConfig::default()
        };
        assert_eq!(
            taken(&with_reads(&[1, 2, 1], &config).take_next(&config)),
            [(1, 2)]
        );

        let config = DigestConfig {
            keys_per_entry: 0,
            ..DigestConfig::default()
        };
        assert_eq!(taken(&with_reads(&[1], &config).take_next(&config)), []);
    }
}
