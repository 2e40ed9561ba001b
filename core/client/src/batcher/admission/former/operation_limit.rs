//! Release 0.6.0's limit on operations of unknown cost, such as pops and scripts.
//!
//! The write window bounds the writes that a server has in flight. This limit starts at one, and
//! falls back to that when it is not used, as TCP's window does (RFC 5681, section 4.1).

use crate::batcher::windowed_max::WindowedMax;
use flotilla_cache::Answer;
use flotilla_types::{Duration, Instant};

/// The maximum factor by which the limit grows per round trip.
const MAX_GROWTH: u64 = 4;

/// Replies of so many bytes fill no link.
const SMALL_REPLIES: u64 = 8 << 10;

#[derive(Clone, Debug, Default)]
pub(super) struct OperationLimit {
    limit: WindowedMax<u64>,
    executed: Executed,
    /// The most operations in one answer that came within 1.5 times the allowed delay.
    longest_series: WindowedMax<u64>,
    largest_reply_bytes: WindowedMax<u64>,
}

/// What the cluster has executed for this server so far.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Executed {
    operations: u64,
    reply_bytes: u64,
}

/// What the window has measured for one request.
pub(super) struct RoundTrip {
    pub(super) operations: u64,
    pub(super) executed_before: Executed,
    pub(super) delay: Duration,
    pub(super) allowed_delay: Duration,
    /// The longest recent delay, with single stalls discounted.
    pub(super) sustained_delay: Duration,
    pub(super) is_overloaded: bool,
}

impl OperationLimit {
    pub(super) fn get(&self) -> u64 {
        self.limit.get().max(1)
    }

    pub(super) fn executed(&self) -> Executed {
        self.executed
    }

    /// How many operations one series may have despite the limit, if none are in flight.
    ///
    /// So cheap operations go on while a slow disk or other writes delay all answers. The risk is
    /// small, because a series ends after its first costly operation.
    pub(super) fn lone_series(&self, in_flight: u64) -> u64 {
        let with_small_replies = SMALL_REPLIES / self.largest_reply_bytes.get().max(1);
        match in_flight {
            0 => with_small_replies.min(MAX_GROWTH * self.longest_series.get()),
            _ => 0,
        }
    }

    /// Forgets what old answers have shown.
    pub(super) fn advance(&mut self, now: Instant, period: Duration) {
        self.limit.advance(now, period);
        self.longest_series.advance(now, period);
        self.largest_reply_bytes.advance(now, period);
    }

    /// Adapts the limit to how many operations fit into the allowed delay, at this round trip's
    /// rate.
    pub(super) fn adapt(&mut self, trip: &RoundTrip, answer: &Answer) {
        self.count(trip, answer);

        // Cheap operations between costly ones must not raise the limit for the costly ones. So
        // assume at least the sustained delay, and under overload the largest reply.
        let expected = trip.delay.max(trip.sustained_delay);
        let largest = self.largest_reply_bytes.get();
        let mut executed = self.executed.operations - trip.executed_before.operations;
        if trip.is_overloaded && largest > SMALL_REPLIES {
            let bytes = self.executed.reply_bytes - trip.executed_before.reply_bytes;
            executed = executed.min((bytes / largest).max(1));
        }

        let fitting = executed.saturating_mul(trip.allowed_delay.0) / expected.0.max(1);
        if trip.delay > trip.allowed_delay {
            self.limit.set(fitting)
        } else {
            self.limit.add(fitting.min(MAX_GROWTH * executed))
        }
    }

    fn count(&mut self, trip: &RoundTrip, answer: &Answer) {
        let answers = match answer {
            Answer::Series(all) => &all[..],
            only => std::slice::from_ref(only),
        };
        for bytes in answers.iter().map(Answer::found_bytes) {
            self.executed.reply_bytes += bytes;
            self.largest_reply_bytes.add(bytes);
        }

        // A series may end early, so count only the operations that were answered.
        let operations = trip.operations.min(answers.len() as u64);
        self.executed.operations += operations;
        if trip.delay.times(2) < trip.allowed_delay.times(3) {
            self.longest_series.add(operations);
        }
    }
}
