//! Reports reads to all servers through the log.
//!
//! A lease read or a quorum read changes no state, so other servers would not learn that its key is
//! in use. The leader records a sample of its reads and adds a digest to the entries that it
//! proposes. All servers apply the same digest, so their eviction agrees. Followers send it a
//! sample of their own. Records may get lost: this costs hits, but never agreement.

use crate::config::eviction::DigestConfig;
use flotilla_cache::{KeyId, ReadCount};
use flotilla_types::{Index, Instant, NumberMap};
use serde::{Deserialize, Serialize};

/// Reads that this server has recorded and not reported yet.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct ReadDigest {
    reads: u64,
    recorded: u64,
    /// By the ID of a key: the number of its last recorded read, and how often it was read.
    waiting: NumberMap<(u64, u32)>,
    /// When a follower last reported, and what it had applied.
    pub(super) reported: (Instant, Index),
}

impl ReadDigest {
    /// Counts a read, and tells whether it belongs to the sample.
    pub(super) fn sample(&mut self, config: &DigestConfig) -> bool {
        self.reads += 1;
        self.reads.is_multiple_of(u64::from(config.one_in))
    }

    pub(super) fn len(&self) -> usize {
        self.waiting.len()
    }

    /// Records a read, unless `limit` other keys are waiting.
    pub(super) fn add(&mut self, read: ReadCount, limit: usize) {
        let ReadCount {
            entry: id,
            times: more,
        } = read;
        let full = self.waiting.len() >= limit;
        if full && self.waiting.get(id.0).is_none() {
            return;
        }

        self.recorded += 1;
        let (last, times) = self.waiting.get_or_insert_with(id.0, Default::default);
        *last = self.recorded;
        *times = times.saturating_add(more);
    }

    /// Removes and returns up to `keys` keys. Those with the oldest reads come first, so servers
    /// apply the reads in order.
    pub(super) fn take(&mut self, keys: usize) -> Vec<ReadCount> {
        let mut order: Vec<(u64, KeyId)> = self
            .waiting
            .iter()
            .map(|(id, (last, _))| (*last, KeyId(id)))
            .collect();
        if keys < order.len() {
            order.select_nth_unstable(keys);
            order.truncate(keys);
        }
        order.sort_unstable();

        let taken = order.into_iter().filter_map(|(_, id)| {
            let (_, times) = self.waiting.remove(id.0)?;
            Some(ReadCount { entry: id, times })
        });
        taken.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{DigestConfig, ReadDigest};
    use flotilla_cache::{KeyId, ReadCount};

    fn with_reads(reads: &[u64], config: &DigestConfig) -> ReadDigest {
        let mut read_digest = ReadDigest::default();
        for number in reads {
            if read_digest.sample(config) {
                let id = KeyId(*number);
                read_digest.add(
                    ReadCount {
                        entry: id,
                        times: 1,
                    },
                    config.keys_waiting as usize,
                );
            }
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
        let config = DigestConfig::default();
        let mut read_digest = with_reads(&[7, 3, 7, 5, 3], &config);
        assert_eq!(taken(&read_digest.take(2)), [(7, 2), (5, 1)]);
        assert_eq!(taken(&read_digest.take(2)), [(3, 2)]);
        assert_eq!(taken(&read_digest.take(2)), []);
    }

    #[test]
    fn a_digest_is_a_bounded_sample() {
        let config = DigestConfig {
            one_in: 3,
            ..DigestConfig::default()
        };
        assert_eq!(
            taken(&with_reads(&[1, 2, 3, 4, 5, 6], &config).take(9)),
            [(3, 1), (6, 1)]
        );

        let config = DigestConfig {
            keys_waiting: 1,
            ..DigestConfig::default()
        };
        assert_eq!(taken(&with_reads(&[1, 2, 1], &config).take(9)), [(1, 2)]);
        assert_eq!(taken(&with_reads(&[1], &config).take(0)), []);
    }
}
