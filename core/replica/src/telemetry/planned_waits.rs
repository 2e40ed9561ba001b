//! The waits of servers that have just started. Such a server ignores its leader and all candidates
//! until it has the others' reports. That is planned and bounded, so it is no reason for an alert.

use flotilla_types::{Duration, Instant, NodeId, SmallMap};
use serde::{Deserialize, Serialize};

/// The latest wait of this server, and of each one that has asked it for a report.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct PlannedWaits(SmallMap<NodeId, Wait>);

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Wait {
    /// Tells the starts of one server apart.
    run: u64,
    began: Instant,
    /// When it was last known to be in progress.
    seen_at: Instant,
}

impl PlannedWaits {
    /// Notes that `node` is waiting now.
    pub(super) fn note(&mut self, now: Instant, node: NodeId, run: u64) {
        let known = self.0.get(&node).filter(|wait| wait.run == run);
        let wait = Wait {
            run,
            began: known.map_or(now, |wait| wait.began),
            seen_at: now,
        };
        self.0.insert(node, wait);
    }

    /// Returns from when a silence that began at `since` counts toward `limit`, given the waits of
    /// the servers that `is_needed` selects. A wait that began after the limit was reached excuses
    /// nothing, so a server that keeps restarting can't suppress an alert.
    pub(super) fn counts_from(
        &self,
        since: Instant,
        limit: Duration,
        is_needed: impl Fn(NodeId) -> bool,
    ) -> Instant {
        let waits = self.0.iter();
        let excusing = waits.filter(|(node, wait)| is_needed(**node) && wait.began < since + limit);
        (excusing.map(|(_, wait)| wait.seen_at)).fold(since, Instant::max)
    }

    /// Moves all times, after a jump of the clock.
    pub(super) fn move_times(&mut self, moved: impl Fn(Instant) -> Instant) {
        let move_wait = |(node, wait): (&NodeId, &Wait)| {
            let wait = Wait {
                began: moved(wait.began),
                seen_at: moved(wait.seen_at),
                ..*wait
            };
            (*node, wait)
        };
        self.0 = self.0.iter().map(move_wait).collect();
    }
}

#[cfg(test)]
mod tests {
    use super::PlannedWaits;
    use flotilla_types::{Duration, Instant, NodeId};

    #[test]
    fn only_a_wait_that_begins_before_the_limit_postpones_an_alert() {
        let mut waits = PlannedWaits::default();
        let mut counts_from = |now, run, needed| {
            waits.note(Instant(now), NodeId(2), run);
            let is_needed = |node| node == NodeId(needed);
            waits.counts_from(Instant(100), Duration(50), is_needed).0
        };

        assert_eq!(counts_from(149, 1, 2), 149);
        assert_eq!(counts_from(300, 1, 2), 300);
        assert_eq!(counts_from(301, 1, 3), 100, "another server's wait");
        assert_eq!(counts_from(302, 2, 2), 100, "it has started again");
    }
}
