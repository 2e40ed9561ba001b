//! Bounds how stale a client's cache can get if its server misses entries.
//!
//! The server makes a linearizable read every second, the *probe*. Once it has applied the entry
//! that the probe saw, it has sent the invalidations for all writes that were committed before the
//! probe began. So one test covers a partition, a slow link or disk, a deposed leader and a removed
//! server.

use flotilla_types::{Duration, Index, Instant};

/// The pause between two probes, and between two invalidations of all keys.
const INTERVAL: Duration = Duration::secs(1);

/// How long a committed write may go without its invalidation.
const MAX_STALENESS: Duration = Duration::secs(5);

#[derive(Clone, Debug, Default)]
pub(in crate::front_end::connections) struct Freshness {
    /// When the open probe began, and the entry that it has seen if it is answered.
    probe: Option<(Instant, Option<Index>)>,
    next_probe: Instant,
    /// When all keys are invalidated, unless a probe succeeds first.
    due: Instant,
}

impl Freshness {
    /// Starts over for the first client that tracks, which has cached nothing yet.
    pub fn restart(&mut self, now: Instant) {
        self.next_probe = now + INTERVAL;
        self.due = now + MAX_STALENESS;
    }

    pub fn deadline(&self) -> Instant {
        self.next_probe.min(self.due)
    }

    /// Tells whether a probe must be sent now, and assumes that it is.
    pub fn begins_probe(&mut self, now: Instant) -> bool {
        if now < self.next_probe {
            return false;
        }
        self.next_probe = now + INTERVAL;
        let begins = self.probe.is_none();
        self.probe.get_or_insert((now, None));
        begins
    }

    /// Handles the answer to the probe. `index` is 0 if it has failed.
    pub fn on_answer(&mut self, index: Index) {
        let succeeded = self.probe.filter(|_| index > Index::ZERO);
        self.probe = succeeded.map(|(began, _)| (began, Some(index)));
    }

    /// Tells whether all keys must be invalidated now. That repeats while the server lags, because
    /// the leader may still answer its clients' reads.
    pub fn is_overdue(&mut self, now: Instant, applied: Index) -> bool {
        if let Some((began, Some(seen))) = self.probe
            && seen <= applied
        {
            self.probe = None;
            self.due = self.due.max(began + MAX_STALENESS);
        }

        let is_overdue = self.due <= now;
        if is_overdue {
            self.due = now + INTERVAL;
        }
        is_overdue
    }
}
