//! What a server measures about its own work.

use crate::counters::Histogram;
use flotilla_client::TrackingStats;
use flotilla_replica::Event;
use flotilla_replica::monitoring::KeyStats;
use flotilla_types::{Duration, Instant};

#[derive(Debug, Default)]
pub struct Stats {
    /// Messages that consensus has sent to other servers.
    pub messages: u64,
    /// Connections with other servers that were closed because their bytes were corrupted.
    pub checksum_mismatches: u64,
    /// The durations of writes to the log, each with its sync, for INFO.
    pub log_writes: Times,
    /// The same durations for Prometheus, which CONFIG RESETSTAT does not reset.
    pub log_syncs: Histogram,
    /// The CPU time of the replica's longest step.
    pub longest_step: Duration,
    /// Answered read requests, each of which may hold a batch of commands.
    pub reads_answered: u64,
    pub slow_write_logged: Option<Instant>,
    /// Keys that the model has chosen for eviction, and its answers that were of no use.
    pub model_chosen: u64,
    pub model_unusable: u64,
    pub command_rate: Rate,
    /// The key statistics at the latest CONFIG RESETSTAT.
    pub keys_at_reset: KeyStats,
    pub tracking: TrackingStats,
}

/// How fast a count has grown in the latest whole second.
#[derive(Debug, Default)]
pub struct Rate {
    sampled_at: Instant,
    sampled_count: u64,
    pub per_second: u64,
}

impl Rate {
    pub fn sample(&mut self, now: Instant, count: impl FnOnce() -> u64) {
        let passed = now.since(self.sampled_at);
        if passed >= Duration::secs(1) {
            let count = count();
            self.per_second =
                count.saturating_sub(self.sampled_count) * 1_000_000 / passed.as_micros();
            self.sampled_at = now;
            self.sampled_count = count;
        }
    }
}

impl Stats {
    /// Resets the statistics that INFO shows.
    pub fn reset(&mut self, keys: KeyStats) {
        *self = Stats {
            log_syncs: std::mem::take(&mut self.log_syncs),
            slow_write_logged: self.slow_write_logged,
            keys_at_reset: keys,
            tracking: self.tracking,
            ..Stats::default()
        };
    }

    pub fn count(&mut self, event: &Event) {
        match event {
            Event::ModelAnswered { chosen, .. } => self.model_chosen += chosen,
            Event::ModelAnswerUnusable { .. } => self.model_unusable += 1,
            _ => {}
        }
    }
}

/// Counts durations in ranges, each about a tenth wider than the one before.
#[derive(Debug, Default)]
pub struct Times {
    counts: Vec<u64>,
    total: u64,
}

/// Ranges for each doubling.
const PARTS: u64 = 8;

impl Times {
    pub fn add(&mut self, time: Duration) {
        let range = range(time.as_micros());
        if self.counts.len() <= range {
            self.counts.resize(range + 1, 0);
        }
        self.counts[range] += 1;
        self.total += 1;
    }

    #[must_use]
    pub fn count(&self) -> u64 {
        self.total
    }

    /// Returns a duration that at least `percent` of the samples don't exceed. Zero if there are
    /// none.
    #[must_use]
    pub fn percentile(&self, percent: u64) -> Duration {
        let mut left = (self.total * percent).div_ceil(100);
        for (range, count) in self.counts.iter().enumerate() {
            if left <= *count {
                return Duration::micros(end(range));
            }
            left -= count;
        }
        Duration::ZERO
    }
}

/// Returns the index of a duration's range. Durations below [`PARTS`] have ranges of their own.
fn range(micros: u64) -> usize {
    let doublings = u64::from((micros / PARTS).checked_ilog2().map_or(0, |log| log + 1));
    let index = match doublings {
        0 => micros,
        more => doublings * PARTS + (micros >> (more - 1)) - PARTS,
    };
    index as usize
}

/// Returns the longest duration in a range.
fn end(range: usize) -> u64 {
    let doublings = range as u64 / PARTS;
    let part = range as u64 % PARTS;
    match doublings {
        0 => part,
        more => ((PARTS + part + 1) << (more - 1)) - 1,
    }
}

#[cfg(test)]
mod tests {
    use super::{Times, end, range};
    use flotilla_types::Duration;

    #[test]
    fn ranges_follow_each_other() {
        let mut expected = 0;
        for micros in 0..100_000 {
            let found = range(micros);
            assert!(found == expected || found == expected + 1, "{micros}");
            expected = found;
            assert!(micros <= end(found) && end(found) <= micros + micros / 8);
        }
        assert_eq!(end(range(u64::MAX / 2)), u64::MAX / 2);
    }

    #[test]
    fn a_percentile_is_a_duration_that_so_many_do_not_exceed() {
        let mut times = Times::default();
        assert_eq!(times.percentile(90), Duration::ZERO);
        for micros in (1..=9).chain([1_000]) {
            times.add(Duration::micros(micros));
        }
        assert_eq!(times.count(), 10);
        assert_eq!(times.percentile(10), Duration::micros(1));
        assert_eq!(times.percentile(90), Duration::micros(9));
        assert_eq!(times.percentile(91), Duration::micros(1_023));
    }
}
