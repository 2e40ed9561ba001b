//! Counters and histograms that the server's tasks share.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// A counter that only the main loop's thread adds to, so it needs no locked instruction.
#[derive(Debug, Default)]
pub struct Counter(AtomicU64);

impl Counter {
    pub fn add(&self, more: u64) {
        self.0.store(self.get() + more, Relaxed);
    }

    pub fn reset(&self) {
        self.0.store(0, Relaxed);
    }

    pub fn get(&self) -> u64 {
        self.0.load(Relaxed)
    }
}

/// The upper bounds of a histogram's buckets, in microseconds.
const BOUNDS: [u64; 15] = [
    100, 250, 500, 1_000, 2_500, 5_000, 10_000, 25_000, 50_000, 100_000, 250_000, 500_000,
    1_000_000, 2_500_000, 5_000_000,
];

/// Durations, for Prometheus.
#[derive(Debug, Default)]
pub struct Histogram {
    counts: [Counter; BOUNDS.len() + 1],
    micros: Counter,
}

impl Histogram {
    pub fn add(&self, time: std::time::Duration) {
        let micros = time.as_micros() as u64;
        self.counts[BOUNDS.partition_point(|bound| *bound < micros)].add(1);
        self.micros.add(micros);
    }

    /// Returns each bucket's upper bound in seconds, and its own count, which is not cumulative.
    /// The last bucket has no bound.
    pub fn buckets(&self) -> impl Iterator<Item = (Option<f64>, u64)> {
        self.counts
            .iter()
            .enumerate()
            .map(|(at, count)| (BOUNDS.get(at).map(|bound| *bound as f64 / 1e6), count.get()))
    }

    pub fn seconds(&self) -> f64 {
        self.micros.get() as f64 / 1e6
    }
}
