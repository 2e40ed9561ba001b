//! The lanes of the [write window](super::write_window), and what the replies in each have shown.

use super::cost::Cost;
use super::recent::RecentPeak;
use super::write_window::{FIRST_BYTES, Load, allowed_delay};
use flotilla_cache::Answer;
use flotilla_types::{Duration, Instant};

/// The most bytes of writes that still count as small.
const SMALL_BYTES: u64 = 16 << 10;

/// How many cheap operations may be sent after idleness, like TCP's ten segments (RFC 6928).
const CHEAP_BURST: u64 = 10;

/// Writes of a similar cost, which share a queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lane {
    /// Small requests whose bytes show their cost, such as `SET`.
    Small,
    Large,
    /// This lane and the later ones have small requests with scripts or pops, by their [`Cost`].
    Untried,
    Unclear,
    Cheap,
    Costly,
}

impl Lane {
    pub(super) const ALL: [Lane; 6] = [
        Lane::Small,
        Lane::Large,
        Lane::Untried,
        Lane::Unclear,
        Lane::Cheap,
        Lane::Costly,
    ];

    /// The lanes among which earlier replies choose.
    pub(super) const BY_COST: [Lane; 4] = [Lane::Untried, Lane::Unclear, Lane::Cheap, Lane::Costly];

    /// The maximum factor by which the limit on operations grows per round trip. A reply to one
    /// untried operation says little about the next one.
    fn max_growth(self) -> u64 {
        if self == Lane::Untried { 2 } else { 4 }
    }

    /// Returns the lane for writes of this size. `cost` is `None` if all of them are plain.
    pub(super) fn of(bytes: u64, cost: Option<Cost>) -> Lane {
        match cost {
            _ if bytes > SMALL_BYTES => Lane::Large,
            None => Lane::Small,
            Some(Cost::Untried) => Lane::Untried,
            Some(Cost::Unclear) => Lane::Unclear,
            Some(Cost::Cheap) => Lane::Cheap,
            Some(Cost::Costly) => Lane::Costly,
        }
    }
}

/// A lane's measured delays, and the limit on operations that follows from them.
#[derive(Clone, Debug)]
pub(super) struct Pace {
    lane: Lane,
    request_timeout: Duration,
    replied_at: Instant,
    latest_delay: Option<Duration>,
    /// The shorter delay of two consecutive round trips.
    standing_delay: Duration,
    /// How long a single operation takes that waits for no other.
    lone_delay: Duration,
    /// How many operations the cluster has executed for this lane.
    executed: u64,
    /// It is forgotten when it is not used, as TCP's window is (RFC 5681, section 4.1).
    limit: RecentPeak<u64>,
    reply_bytes: RecentPeak<u64>,
}

/// The state of a lane when a request was sent.
#[derive(Clone, Copy, Debug)]
pub(super) struct Departure {
    latest_delay: Option<Duration>,
    executed: u64,
}

impl Pace {
    pub(super) fn new(lane: Lane, request_timeout: Duration) -> Pace {
        Pace {
            lane,
            request_timeout,
            replied_at: Instant::ZERO,
            latest_delay: None,
            standing_delay: Duration::ZERO,
            lone_delay: Duration::ZERO,
            executed: 0,
            limit: RecentPeak::default(),
            reply_bytes: RecentPeak::default(),
        }
    }

    pub(super) fn standing_delay(&self) -> Duration {
        self.standing_delay
    }

    /// Tells whether replies keep taking more than a third of the timeout.
    pub(super) fn is_too_slow(&self) -> bool {
        self.standing_delay.times(3) > self.request_timeout
    }

    /// How long a write may wait for room: a third of its timeout, or more if replies are fast.
    pub(super) fn longest_wait(&self) -> Duration {
        let timeout = self.request_timeout.0;
        // An uncertain pop loses its job, so costly operations rather give up early.
        let is_at_risk = self.lane == Lane::Costly && self.is_too_slow();
        let least = if is_at_risk { timeout / 8 } else { timeout / 3 };
        Duration(timeout.saturating_sub(self.reserve().0).max(least))
    }

    /// How much of its timeout a write must have left when it is sent. Replies may become this slow
    /// before one is uncertain.
    fn reserve(&self) -> Duration {
        let threefold = self.standing_delay.times(3);
        match self.lane {
            // Their bytes show their cost in advance, so they need a smaller margin.
            Lane::Small | Lane::Large => self.standing_delay.times(2),
            Lane::Untried | Lane::Unclear | Lane::Cheap => threefold,
            // Here, even a single slow reply may be due to the operation itself. It may also be a
            // stall, so its margin ends at half of the timeout.
            Lane::Costly => {
                let latest = self.latest_delay.unwrap_or_default();
                let with_margin = latest.times(3).min(Duration(self.request_timeout.0 / 2));
                threefold.max(latest).max(with_margin)
            }
        }
    }

    /// The most operations in flight, not counting plain writes.
    pub(super) fn limit(&self) -> u64 {
        let least = match self.lane {
            Lane::Cheap => CHEAP_BURST,
            Lane::Unclear => 2,
            Lane::Small | Lane::Large | Lane::Untried | Lane::Costly => 1,
        };
        self.limit.get().max(least)
    }

    /// Prepares for writes that were queued in the lane of `other`. The same delays await them
    /// here, and while their cost is unclear, they get no higher limit.
    pub(super) fn inherit(&mut self, other: &Pace) {
        if self.lane == Lane::Unclear {
            self.limit.set(self.limit().min(other.limit()));
        }
        if self.latest_delay.is_none() {
            self.replied_at = other.replied_at;
            self.latest_delay = other.latest_delay;
            self.standing_delay = other.standing_delay;
        }
    }

    pub(super) fn departure(&self) -> Departure {
        Departure {
            latest_delay: self.latest_delay,
            executed: self.executed,
        }
    }

    /// Forgets what old replies have shown. A lane that has drained has no standing queue.
    pub(super) fn advance(&mut self, now: Instant, is_drained: impl Fn() -> bool) {
        let timeout = self.request_timeout;
        let period = Duration(timeout.0 / 2);
        self.limit.advance(now, period);
        self.reply_bytes.advance(now, period);

        let silence = now.since(self.replied_at);
        if self.latest_delay.is_some()
            && (silence > timeout || (silence.times(8) > timeout && is_drained()))
        {
            self.latest_delay = None;
            self.standing_delay = Duration::ZERO;
        }
    }

    pub(super) fn note_delay(&mut self, now: Instant, departure: Departure, delay: Duration) {
        self.replied_at = now;
        self.latest_delay = Some(delay);
        self.lone_delay = self.lone_delay.min(delay);
        self.standing_delay = match departure.latest_delay {
            Some(before) => delay.min(before),
            // The size of a large write explains its delay. Any other may have met a single stall.
            None if self.lane == Lane::Large => delay,
            None => Duration::ZERO,
        };
    }

    /// Notes the delay of a single operation that has waited for none but cheap ones.
    pub(super) fn note_lone_delay(&mut self, delay: Duration) {
        self.lone_delay = delay;
    }

    /// Sets the limit to the operations that fit into the allowed delay, at the rate of the round
    /// trip that has just ended.
    pub(super) fn adapt_limit(
        &mut self,
        departure: Departure,
        delay: Duration,
        sent: Load,
        answers: &[Answer],
    ) {
        // A series may end early, so count only the operations that were answered.
        self.executed += sent.operations.min(answers.len() as u64);
        let carried = self.executed - departure.executed;

        let allowed = allowed_delay(self.request_timeout, self.lone_delay);
        let mut fitting = carried.saturating_mul(allowed.0) / delay.0.max(1);
        if self.lane == Lane::Cheap {
            // While their replies fill no link, cheap operations are not what causes the delay.
            let largest = answers.iter().map(Answer::found_bytes).max();
            self.reply_bytes.add(largest.unwrap_or(0));
            fitting = fitting.max(FIRST_BYTES / self.reply_bytes.get().max(1));
        }

        if fitting < carried {
            self.limit.set(fitting);
        } else {
            self.limit
                .add(fitting.min(self.lane.max_growth() * carried));
        }
    }
}
