//! The write window of releases up to 0.5.0, which old scenarios need to keep their histories.
//!
//! It counts only the bytes of requests, and knows only the delay of the latest write.

use super::{FIRST_BYTES, Write, WriteWindow};
use crate::Event;
use flotilla_types::internal::FormerBehavior;
use flotilla_types::{Duration, Instant};

impl WriteWindow {
    pub(in crate::calls) fn counts_only_bytes(&self) -> bool {
        self.release.has(FormerBehavior::WindowOfBytes)
    }

    /// Gives a new window the former first values, if its release had them.
    pub(super) fn with_former_values(mut self) -> WriteWindow {
        if self.counts_only_bytes() {
            self.safety_factor = 2;
            self.least_wait = Duration(self.request_timeout.0 / 4);
            self.period = Duration(u64::MAX);
            self.awaits_first_answer = false;
        }
        self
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

    /// Adapts the window to the delay of one write, and forgets all earlier delays.
    pub(super) fn adapt_as_formerly(&mut self, write: &Write, delay: Duration) {
        self.longest_delay.set(delay);
        self.lasting_delay
            .set(delay.min(write.delay_before.times(4)));
        if delay < self.shortest_delay || write.ahead.bytes < FIRST_BYTES {
            self.shortest_delay = delay;
        }
        self.bytes = self.fitting_bytes(write, delay).max(FIRST_BYTES);
    }
}
