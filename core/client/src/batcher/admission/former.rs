//! The write windows of earlier releases, which old scenarios need to keep their histories.
//!
//! Up to 0.5.0, the window counts only the bytes of requests, and knows only the delay of the
//! latest write. That of 0.6.0 follows the slowest recent write, and has one limit for the scripts
//! and pops of all connections.

mod operation_limit;

use super::{FIRST_BYTES, MIN_BYTES, OperationRoom, Write, WriteWindow, allowed_delay};
use crate::Event;
use crate::batcher::lane::Lane;
use crate::batcher::windowed_max::WindowedMax;
use flotilla_cache::Answer;
use flotilla_types::{Duration, FormerBehavior, Instant};
use operation_limit::{Executed, OperationLimit, RoundTrip};

/// What a former window has measured.
#[derive(Clone, Debug, Default)]
pub(super) struct Former {
    operations: OperationLimit,
    /// How long an operation of unknown cost takes that waits for no other.
    operation_delay: Duration,
    /// How long the slowest of the recent writes took.
    longest_delay: WindowedMax<Duration>,
    /// Like `longest_delay`, but a write counts less if those before it were much faster.
    pub(super) sustained_delay: WindowedMax<Duration>,
}

/// The state of a former window when a request was sent.
#[derive(Clone, Copy, Debug)]
pub(super) struct SendState {
    longest_delay: Duration,
    executed: Executed,
}

impl Former {
    pub(super) fn send_state(&self) -> SendState {
        SendState {
            longest_delay: self.longest_delay.get(),
            executed: self.operations.executed(),
        }
    }

    pub(super) fn restart(&self, send_state: &mut SendState) {
        send_state.executed = self.operations.executed();
    }

    pub(super) fn operation_room(&self, in_flight: u64) -> OperationRoom {
        let limit = self.operations.get();
        let lone_series = self.operations.lone_series(in_flight);
        OperationRoom {
            limit,
            free: limit.saturating_sub(in_flight).max(lone_series),
            longest_series: limit.div_ceil(2).max(lone_series),
        }
    }
}

impl WriteWindow {
    pub(in crate::batcher) fn is_former(&self) -> bool {
        self.release.has(FormerBehavior::WindowOfSlowestReply)
    }

    pub(in crate::batcher) fn counts_only_bytes(&self) -> bool {
        self.release.has(FormerBehavior::WindowOfBytes)
    }

    /// Gives a new window the former first values, if its release had them.
    pub(super) fn with_former_values(mut self) -> WriteWindow {
        self.awaits_first_answer = !self.counts_only_bytes();
        self
    }

    pub(super) fn longest_wait_as_formerly(&self) -> Duration {
        let timeout = self.request_timeout.0;
        let sustained = self.former.sustained_delay.get().0;
        if self.counts_only_bytes() {
            Duration(timeout.saturating_sub(2 * sustained).max(timeout / 4))
        } else {
            Duration(timeout.saturating_sub(3 * sustained).max(timeout / 8))
        }
    }

    pub(super) fn advance_as_formerly(&mut self, now: Instant) {
        if self.counts_only_bytes() {
            return;
        }
        let period = Duration(self.request_timeout.0 / 2);
        self.former.operations.advance(now, period);
        self.former.longest_delay.advance(now, period);
        self.former.sustained_delay.advance(now, period);
    }

    /// Restarts the measured time of a write at each retry, whatever its reason.
    pub(super) fn on_held_up_as_formerly(&mut self, now: Instant, event: &Event) {
        if let Event::Retried {
            call: Some(call), ..
        } = *event
        {
            self.restart(now, call);
        }
    }

    pub(super) fn adapt_as_formerly(&mut self, now: Instant, write: &Write, answer: &Answer) {
        let delay = now.since(write.sent_at);
        let sustained = delay.min(write.former.longest_delay.times(4));
        if self.counts_only_bytes() {
            return self.adapt_to_latest(write, delay, sustained);
        }

        self.advance(now);
        self.answered_at = Some(now);
        self.awaits_first_answer = false;

        // Without an earlier delay, `sustained` is zero. A large write then counts in full.
        let is_first = write.former.longest_delay == Duration::ZERO && write.lane == Lane::Large;
        self.former.longest_delay.add(delay);
        self.former
            .sustained_delay
            .add(if is_first { delay } else { sustained });

        self.note_shortest_delay(write, delay);
        let min_bytes = if self.is_overloaded(write.lane) {
            MIN_BYTES
        } else {
            FIRST_BYTES
        };
        self.bytes = self.fitting_bytes(write, delay).max(min_bytes);
        if write.load.operations > 0 {
            self.adapt_shared_limit(write, delay, answer);
        }
    }

    /// Adapts the window to the delay of one write, and forgets all earlier delays.
    fn adapt_to_latest(&mut self, write: &Write, delay: Duration, sustained: Duration) {
        self.former.longest_delay.set(delay);
        self.former.sustained_delay.set(sustained);
        if delay < self.shortest_delay || write.ahead.bytes < FIRST_BYTES {
            self.shortest_delay = delay;
        }
        self.bytes = self.fitting_bytes(write, delay).max(FIRST_BYTES);
    }

    fn adapt_shared_limit(&mut self, write: &Write, delay: Duration, answer: &Answer) {
        let was_alone = write.ahead.operations + write.load.operations == 1;
        if delay < self.former.operation_delay || was_alone {
            self.former.operation_delay = delay;
        }

        let trip = RoundTrip {
            operations: write.load.operations,
            executed_before: write.former.executed,
            delay,
            allowed_delay: allowed_delay(self.request_timeout, self.former.operation_delay, 3),
            sustained_delay: self.former.sustained_delay.get(),
            is_overloaded: self.is_overloaded(write.lane),
        };
        self.former.operations.adapt(&trip, answer);
    }
}
