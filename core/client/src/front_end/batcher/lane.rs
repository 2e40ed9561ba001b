//! The lanes of the [write window](super::admission), and what the replies in each have shown.

use super::admission::FIRST_BYTES;
use super::windowed_max::WindowedMax;
use flotilla_cache::Answer;
use flotilla_types::{Duration, Instant};

/// The most bytes of writes that still count as small.
pub(super) const SMALL_BYTES: u64 = 16 << 10;

/// How many cheap operations may be sent after idleness. They may have become costly meanwhile, and
/// the manual asks for a timeout of only six slow writes.
const CHEAP_BURST: u64 = 4;

/// Writes of a similar cost, which share a queue. The lanes [`Lane::BY_COST`] are in rising order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Lane {
    /// Small requests whose bytes show their cost, such as `SET`.
    Small,
    /// Requests of more than [`SMALL_BYTES`], whatever their commands.
    Large,
    /// Scripts and pops whose replies were small, and whose work did not end their series.
    Cheap,
    /// Scripts and pops whose cost no reply has shown yet. Like FQ-CoDel's new flows (RFC 8290),
    /// they don't wait behind the costly ones.
    Untried,
    Costly,
}

impl Lane {
    pub(super) const ALL: [Lane; 5] = [
        Lane::Small,
        Lane::Large,
        Lane::Cheap,
        Lane::Untried,
        Lane::Costly,
    ];

    /// The lanes between which earlier replies choose.
    pub(super) const BY_COST: [Lane; 3] = [Lane::Cheap, Lane::Untried, Lane::Costly];

    /// The maximum factor by which the limit on operations grows per round trip. A reply to one
    /// untried operation says little about the next one.
    fn max_growth(self) -> u64 {
        if self == Lane::Untried { 2 } else { 4 }
    }
}

/// A lane's measured delays, and the limit on operations that follows from them.
#[derive(Clone, Debug)]
pub(super) struct LaneEstimator {
    lane: Lane,
    request_timeout: Duration,
    replied_at: Instant,
    latest_delay: Option<Duration>,
    /// The shorter delay of two consecutive round trips.
    standing_delay: Duration,
    /// How many operations the cluster has executed for this lane.
    executed: u64,
    /// The most operations in flight. It lapses when unused, like TCP's (RFC 5681, section 4.1).
    limit: WindowedMax<u64>,
}

/// The state of a lane when a request was sent.
#[derive(Clone, Copy, Debug)]
pub(super) struct SendState {
    latest_delay: Option<Duration>,
    executed: u64,
}

impl LaneEstimator {
    pub(super) fn new(lane: Lane, request_timeout: Duration) -> LaneEstimator {
        LaneEstimator {
            lane,
            request_timeout,
            replied_at: Instant::ZERO,
            latest_delay: None,
            standing_delay: Duration::ZERO,
            executed: 0,
            limit: WindowedMax::default(),
        }
    }

    pub(super) fn standing_delay(&self) -> Duration {
        self.standing_delay
    }

    /// The delay of the latest reply, or zero if that was long ago.
    pub(super) fn latest_delay(&self) -> Duration {
        self.latest_delay.unwrap_or_default()
    }

    /// Tells whether replies keep taking more than a third of the timeout.
    pub(super) fn is_too_slow(&self) -> bool {
        self.standing_delay.times(3) > self.request_timeout
    }

    /// How much of its timeout a write must have left when it is sent. Replies may become this slow
    /// before one is uncertain. However slow they are, it may wait for a third of its timeout.
    pub(super) fn reserve(&self) -> Duration {
        // Scripts and pops don't show their cost in advance, so they need a wider margin.
        let factor = if Lane::BY_COST.contains(&self.lane) {
            3
        } else {
            2
        };

        // The standing delay lags behind a growing queue, so the latest reply counts too. That may
        // have met a single stall, so its effect is capped.
        let after_latest = self
            .latest_delay()
            .times(3)
            .min(Duration(self.request_timeout.0 / 2));

        // Behind a standing queue, a slower reply shows growth, and the next may be slower still.
        let after_growth = self
            .latest_delay()
            .min(self.standing_delay.times(3))
            .times(2);
        let most = Duration(self.request_timeout.0 - self.request_timeout.0 / 3);
        let after_standing = self.standing_delay.times(factor);
        after_standing.max(after_latest).max(after_growth).min(most)
    }

    /// The most operations in flight, not counting plain writes.
    pub(super) fn limit(&self) -> u64 {
        let least = if self.lane == Lane::Cheap {
            CHEAP_BURST
        } else {
            1
        };
        self.limit.get().max(least)
    }

    pub(super) fn send_state(&self) -> SendState {
        SendState {
            latest_delay: self.latest_delay,
            executed: self.executed,
        }
    }

    /// Forgets what old replies have shown. A lane that has drained has no standing queue.
    pub(super) fn advance(&mut self, now: Instant, is_drained: impl Fn() -> bool) {
        let timeout = self.request_timeout;
        self.limit.advance(now, Duration(timeout.0 / 2));

        let silence = now.since(self.replied_at);
        if self.latest_delay.is_some()
            && (silence > timeout || (silence.times(8) > timeout && is_drained()))
        {
            self.latest_delay = None;
            self.standing_delay = Duration::ZERO;
        }
    }

    pub(super) fn note_delay(&mut self, now: Instant, send_state: SendState, delay: Duration) {
        self.replied_at = now;
        self.latest_delay = Some(delay);
        self.standing_delay = match send_state.latest_delay {
            Some(before) => delay.min(before),
            // The size of a large write explains its delay. Any other may have met a single stall.
            None if self.lane == Lane::Large => delay,
            None => Duration::ZERO,
        };
    }

    /// Sets the limit to the operations that fit into the `allowed` delay, at the rate of the round
    /// trip that has just ended. Its request had `sent` operations.
    pub(super) fn adapt_limit(
        &mut self,
        send_state: SendState,
        sent: u64,
        answers: &[Answer],
        allowed: Duration,
    ) {
        // A series may end early, so count only the operations that were answered.
        self.executed += sent.min(answers.len() as u64);
        let carried = self.executed - send_state.executed;

        let delay = self.latest_delay();
        let mut fitting = carried.saturating_mul(allowed.0) / delay.0.max(1);
        if self.lane == Lane::Cheap {
            // While their replies fill no link, cheap operations are not what causes the delay.
            let largest = answers.iter().map(Answer::found_bytes).fold(1, u64::max);
            fitting = fitting.max(FIRST_BYTES / largest);
        }

        if fitting < carried {
            self.limit.set(fitting);
        } else {
            self.limit
                .add(fitting.min(self.lane.max_growth() * carried));
        }
    }
}
