//! Hits and misses over time, for the curve of the hit rate.

use flotilla_types::{Duration, Instant, List};

/// The hits and misses of all clients, in equal spans of time from the start. Cloning is cheap.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HitHistory {
    span: Duration,
    counts: List<HitCount>,
}

/// The result of reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HitCount {
    /// Keys that were found.
    pub hits: u64,
    /// Keys that were absent.
    pub misses: u64,
}

impl HitCount {
    fn plus(self, other: HitCount) -> HitCount {
        HitCount {
            hits: self.hits + other.hits,
            misses: self.misses + other.misses,
        }
    }
}

/// Into how many spans the scenario's duration is divided: enough points for a curve.
const SPANS_PER_SCENARIO: u64 = 120;
/// The most spans that are kept. In a run that goes on long after its end, the spans get longer.
const MAX_SPANS: u64 = 4 * SPANS_PER_SCENARIO;

impl HitHistory {
    /// Creates the history for a run until `end`. A span is at least 10 ms long.
    #[must_use]
    pub fn new(end: Instant) -> HitHistory {
        HitHistory {
            span: Duration::micros((end.0 / SPANS_PER_SCENARIO).max(10_000)),
            counts: List::new(),
        }
    }

    pub(crate) fn add(&mut self, now: Instant, new: HitCount) {
        if new == HitCount::default() {
            return;
        }
        while now.0 / self.span.as_micros() >= MAX_SPANS {
            self.double_spans();
        }

        let index = (now.0 / self.span.as_micros()) as usize;
        while self.counts.len() <= index {
            self.counts.push_back(HitCount::default());
        }
        self.counts[index] = self.counts[index].plus(new);
    }

    fn double_spans(&mut self) {
        let counts = Vec::from_iter(self.counts());
        let sum = |pair: &[HitCount]| pair.iter().copied().reduce(HitCount::plus);
        self.counts = counts.chunks(2).filter_map(sum).collect();
        self.span = Duration::micros(2 * self.span.as_micros());
    }

    #[must_use]
    pub fn span(&self) -> Duration {
        self.span
    }

    pub fn counts(&self) -> impl Iterator<Item = HitCount> + '_ {
        self.counts.iter().copied()
    }
}

#[cfg(test)]
mod tests {
    use super::{HitCount, HitHistory};
    use crate::{Scenario, World};
    use flotilla_types::{Instant, with_header};

    #[test]
    fn reads_over_redis_connections_count_too() {
        let text = with_header!(
            "name = 'n'\nend = '2s'\nnodes = 3
            actions = [{ at = '1s', do = 'send', client = 1, node = 1, connection = 1, lines = ['GET a'] }]"
        );
        let mut world = World::new(Scenario::parse(text).expect("a scenario").into());
        while world.step().is_some_and(|step| step.time.0 < 2_000_000) {}
        let misses = world.hit_history().counts().map(|count| count.misses);
        assert_eq!(misses.sum::<u64>(), 1);
    }

    #[test]
    fn reads_are_counted_in_their_span() {
        let mut history = HitHistory::new(Instant(12_000_000));
        assert_eq!(history.span().as_micros(), 100_000);
        let count = |hits, misses| HitCount { hits, misses };
        history.add(Instant(99_999), count(1, 0));
        history.add(Instant(50_000), count(0, 2));
        history.add(Instant(200_000), count(3, 0));
        history.add(Instant(900_000), count(0, 0));
        let counts: Vec<HitCount> = history.counts().collect();
        assert_eq!(counts, [count(1, 2), count(0, 0), count(3, 0)]);

        history.add(Instant(48_000_000), count(0, 7));
        assert_eq!(history.span().as_micros(), 200_000);
        let counts: Vec<HitCount> = history.counts().collect();
        assert_eq!(counts[..3], [count(1, 2), count(3, 0), count(0, 0)]);
        assert_eq!(counts[240..], [count(0, 7)]);
    }
}
