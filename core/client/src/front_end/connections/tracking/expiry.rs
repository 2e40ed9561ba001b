//! Invalidates keys at their deadlines. Their removal may come much later, because an entry removes
//! only a few.
//!
//! Two sweeps go through the cache's deadlines. One follows this server's estimate of log time, and
//! needs no entry. The estimate may be early, so that a client reads the value once more. The other
//! sweep therefore follows the applied log time, after which no read finds the key. BCAST uses only
//! that one, or its clients would hear of each expiry twice.

use super::broadcast::Batch;
use crate::front_end::connections::{ConnectionHost, Connections};
use flotilla_cache::{Cache, Deadline, KeyId};
use flotilla_replica::Replica;
use flotilla_types::{Duration, Instant, LogTime};

/// The most keys that a sweep takes at once, so that the server stays responsive.
const MAX_KEYS: usize = 4_096;
/// The shortest time that the timer is set to, so that close deadlines share a sweep.
const MIN_PAUSE: Duration = Duration::millis(10);

#[derive(Clone, Debug)]
pub(super) struct Expiry {
    by_estimate: Sweep,
    by_log: Sweep,
    next_sweep: Option<Instant>,
}

/// The deadline up to which keys are invalidated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Sweep(Deadline);

impl Sweep {
    fn past(time: LogTime) -> Sweep {
        Sweep((time, KeyId(u64::MAX)))
    }

    /// Moves toward `time`, and returns the keys on the way.
    fn advance<'a>(&mut self, cache: &'a Cache, time: LogTime) -> Vec<&'a [u8]> {
        let due = (cache.deadlines_after(self.0)).take_while(|((expires, _), _)| *expires <= time);
        let due = Vec::from_iter(due.take(MAX_KEYS));
        *self = (due.get(MAX_KEYS - 1)).map_or(Sweep::past(time), |(last, _)| Sweep(*last));
        due.into_iter().map(|(_, key)| key).collect()
    }

    fn next(self, cache: &Cache) -> Option<LogTime> {
        let ((expires, _), _) = cache.deadlines_after(self.0).next()?;
        Some(expires)
    }
}

impl Default for Expiry {
    fn default() -> Expiry {
        Expiry::past(LogTime::ZERO)
    }
}

impl Expiry {
    fn past(time: LogTime) -> Expiry {
        Expiry {
            by_estimate: Sweep::past(time),
            by_log: Sweep::past(time),
            next_sweep: None,
        }
    }

    pub fn deadline(&self) -> Option<Instant> {
        self.next_sweep
    }

    /// Tells whether all clients know of this expiry, so that the key's removal changes nothing.
    pub fn has_named(&self, deadline: Deadline) -> bool {
        deadline <= self.by_log.0
    }
}

impl<H: ConnectionHost> Connections<H> {
    pub(in crate::front_end::connections) fn invalidate_expired(&mut self, replica: &Replica) {
        let cache = replica.cache();
        let tracking = &mut self.shared.tracking;
        if tracking.clients.is_empty() || cache.next_expiry().is_none() {
            tracking.expiry = Expiry::past(cache.time());
            return;
        }

        let now = self.shared.now;
        let estimate = replica.log_time(now);
        let expiry = &mut tracking.expiry;
        let expired = expiry.by_log.advance(cache, cache.time());
        // Keys that the log has expired are left to the other sweep.
        expiry.by_estimate = expiry.by_estimate.max(Sweep::past(cache.time()));
        let due = expiry.by_estimate.advance(cache, estimate);

        let is_log_done = (expiry.by_log.next(cache)).is_none_or(|next| next > cache.time());
        expiry.next_sweep = match expiry.by_estimate.next(cache) {
            _ if !is_log_done => Some(now),
            _ if tracking.readers.items() == 0 => None,
            Some(next) if next <= estimate => Some(now),
            next => next.map(|next| now + next.since(estimate).max(MIN_PAUSE)),
        };

        let applied = replica.applied().index;
        let mut batch = Batch::default();
        for key in expired {
            self.invalidate(key, applied, None);
            batch.add(&self.shared.tracking.prefixes, key, None);
        }
        self.broadcast(batch);

        for key in due {
            self.invalidate(key, applied.next(), None);
        }
    }
}
