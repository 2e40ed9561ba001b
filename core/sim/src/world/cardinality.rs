//! Counts distinct items in bounded memory.

use flotilla_types::Set;

/// Counts the distinct numbers of each cluster, which come roughly in order. The counter remembers
/// only the newest numbers, so a very late duplicate is counted again.
#[derive(Clone, Debug, Default)]
pub(crate) struct DistinctCounter {
    count: u64,
    newest: Set<(u64, u64)>,
}

/// How many numbers are remembered.
const MAX_REMEMBERED: usize = 4_096;

impl DistinctCounter {
    pub(crate) fn insert(&mut self, cluster: u64, number: u64) {
        self.count += u64::from(self.newest.insert((cluster, number)));
        if self.newest.len() > MAX_REMEMBERED {
            self.newest.pop_first();
        }
    }

    pub(crate) fn count(&self) -> u64 {
        self.count
    }
}

#[cfg(test)]
mod tests {
    use super::{DistinctCounter, MAX_REMEMBERED};

    #[test]
    fn items_are_counted_once_and_only_the_newest_are_remembered() {
        let mut counter = DistinctCounter::default();
        for n in 0..10_000 {
            counter.insert(0, n);
            counter.insert(0, n / 2 * 2);
        }
        assert_eq!(counter.count(), 10_000);
        assert_eq!(counter.newest.len(), MAX_REMEMBERED);
    }
}
