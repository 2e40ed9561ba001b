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

/// Into how many spans the scenario's duration is divided: enough points for a curve.
const MAX_SPANS: u64 = 120;

impl HitHistory {
    /// Creates the history for a run until `end`. A span is at least 10 ms long.
    #[must_use]
    pub fn new(end: Instant) -> HitHistory {
        HitHistory {
            span: Duration::micros((end.0 / MAX_SPANS).max(10_000)),
            counts: List::new(),
        }
    }

    pub(crate) fn add(&mut self, now: Instant, new: HitCount) {
        if new == HitCount::default() {
            return;
        }
        let index = (now.0 / self.span.as_micros()) as usize;
        while self.counts.len() <= index {
            self.counts.push_back(HitCount::default());
        }
        let count = &mut self.counts[index];
        count.hits += new.hits;
        count.misses += new.misses;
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
    }
}
