//! What a server can know about clocks: that its own jumped, and how fast its followers' run.
//!
//! The host wakes a server at its deadline. If the time goes back, or the deadline passed too long
//! ago, then the clock jumped or the server was suspended. A lease is void in both cases, and
//! `pause_aware_timers.rs` says what becomes of the timers. A jump back by less than the time since
//! the last input can't be noticed here, so hosts use a monotonic clock.

use crate::{AppendResponse, ClockJump, Event, Output, Progress, Raft, Role};
use flotilla_types::{Duration, Instant, NodeId};
use serde::{Deserialize, Serialize};

/// How much faster a follower's clock runs than the leader's, in parts per million; negative if it
/// is slower. The true speed is between the two bounds, because the follower read its clock at some
/// moment between the leader's request and the answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClockRate {
    pub low_ppm: i64,
    pub high_ppm: i64,
}

impl ClockRate {
    /// Whether two clocks that both stay within `drift_ppm` of true time can differ this much.
    #[must_use]
    pub fn is_within(self, drift_ppm: u64) -> bool {
        // At worst, one clock runs at 1 + drift and the other at 1 - drift. The drift is capped
        // below 100%, so that the divisor stays positive.
        let drift = drift_ppm.min(999_999).cast_signed();
        let max_difference_ppm = 2 * drift * 1_000_000 / (1_000_000 - drift);
        self.low_ppm <= max_difference_ppm && self.high_ppm >= -max_difference_ppm
    }
}

/// Measures the speed of one follower's clock, from the times in its responses.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClockReadings {
    /// The earlier reading, with which the next one is compared.
    anchor: Option<Reading>,
    rate: Option<ClockRate>,
}

/// The follower read `theirs` between `sent` and `received` of the leader's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Reading {
    pub(crate) sent: Instant,
    pub(crate) received: Instant,
    pub(crate) theirs: Instant,
}

impl ClockReadings {
    /// Returns the measured speed, or `None` until there are two readings far enough apart.
    #[must_use]
    pub fn rate(&self) -> Option<ClockRate> {
        self.rate
    }

    pub(crate) fn forget(&mut self) {
        *self = ClockReadings::default();
    }

    /// Takes a reading. If it is at least `window` after the anchor, measures the speed anew.
    pub(crate) fn add(&mut self, reading: Reading, window: Duration) {
        let Some(anchor) = self.anchor else {
            self.anchor = Some(reading);
            return;
        };

        // Between its two readings the follower waited at least `shortest` and at most `longest`.
        let shortest = reading.sent.since(anchor.received).0;
        let longest = reading.received.since(anchor.sent).0;
        if shortest < window.0 {
            return;
        }

        let theirs = reading.theirs.since(anchor.theirs).0;
        let ppm = |ours: u64| {
            let ratio = u128::from(theirs) * 1_000_000 / u128::from(ours.max(1));
            i64::try_from(ratio).unwrap_or(i64::MAX) - 1_000_000
        };
        self.rate = Some(ClockRate {
            low_ppm: ppm(longest),
            high_ppm: ppm(shortest) + 1,
        });
        self.anchor = Some(reading);
    }
}

impl Progress {
    /// Drops the readings of a follower's clock after a silence of more than `timeout`. The
    /// follower may have restarted, and its clock with it.
    pub(super) fn forget_clock_if_silent(&mut self, now: Instant, timeout: Duration) {
        if now.since(self.heard_at) > timeout {
            self.clock.forget();
        }
    }
}

impl Raft {
    /// Records the time in a follower's response. Two readings of the follower's clock, far enough
    /// apart, show its speed.
    pub(crate) fn record_clock(&mut self, now: Instant, from: NodeId, response: &AppendResponse) {
        let window = self.config.clock_window;
        let timeout = self.config.election_timeout_max;
        let Role::Leader(leader) = &mut self.role else {
            return;
        };

        let sent = leader.lease.began(response.round);
        let follower = leader
            .progress
            .iter_mut()
            .find(|progress| progress.node == from);
        if let (Some(follower), Some(sent)) = (follower, sent) {
            follower.forget_clock_if_silent(now, timeout);
            let received = now;
            let theirs = response.clock;
            let reading = Reading {
                sent,
                received,
                theirs,
            };
            follower.clock.add(reading, window);
        }
    }

    /// Notes the time of an input, and corrects the timers if the clock has jumped. Returns whether
    /// it has.
    pub fn observe_clock(&mut self, now: Instant, out: &mut Output) -> bool {
        let bound = self.config.clock_jump_bound;
        let jump = if now < self.latest {
            Some(ClockJump::Back {
                by: self.latest.since(now),
            })
        } else {
            let due = self.deadline_for_lateness();
            let late = due.map_or(Duration::ZERO, |due| now.since(due));
            (late > bound).then_some(ClockJump::Forward { late })
        };

        let before = std::mem::replace(&mut self.latest, now);
        if let Some(jump) = jump {
            out.events.push(Event::ClockJumped { jump });
            self.forget_clock_readings(now);
            self.correct_waits(before, jump, out);
        }
        jump.is_some()
    }

    /// Forgets the lease and all measurements of time, which are wrong after a jump of the clock.
    fn forget_clock_readings(&mut self, now: Instant) {
        self.led_at = None;
        if let Role::Leader(leader) = &mut self.role {
            leader.lease.reset();
            self.flow.links.forget_times(now);
            leader.heartbeat_at = now;
            leader.snapshot_paced_until = now;
            for progress in &mut leader.progress {
                progress.clock.forget();
                progress.forget_snapshot_time();
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{ClockRate, ClockReadings, Reading};
    use flotilla_types::{Duration, Instant};

    fn rate(readings: &[(u64, u64, u64)]) -> Option<ClockRate> {
        let mut clock = ClockReadings::default();
        for (sent, received, theirs) in readings {
            let ms = |ms: &u64| Instant(ms * 1_000);
            let reading = Reading {
                sent: ms(sent),
                received: ms(received),
                theirs: ms(theirs),
            };
            clock.add(reading, Duration::secs(1));
        }
        clock.rate()
    }

    #[test]
    fn the_true_speed_is_between_the_bounds() {
        assert_eq!(rate(&[(0, 10, 505)]), None);
        assert_eq!(rate(&[(0, 10, 505), (500, 510, 1_005)]), None);
        let exact = rate(&[(0, 10, 505), (10_000, 10_010, 10_505)]).expect("far apart");
        assert!(exact.low_ppm <= 0 && 0 <= exact.high_ppm, "{exact:?}");
        assert!(exact.is_within(0));
        // 10 percent fast, measured over 10 seconds to within 10 ms.
        let fast = rate(&[(0, 10, 505), (10_000, 10_010, 11_505)]).expect("far apart");
        assert!(
            fast.low_ppm <= 100_000 && 100_000 <= fast.high_ppm,
            "{fast:?}"
        );
        assert!(!fast.is_within(10_000));
        assert!(fast.is_within(100_000));
    }

    /// The follower's clock counts 2 seconds while its leader's counts 1.5.
    #[test]
    fn the_bounds_are_rounded_outwards() {
        let rate = rate(&[(0, 0, 0), (1_500, 1_500, 2_000)]).expect("far apart");
        let truth = 1.0 / 3.0 * 1e6;
        assert!(
            (rate.low_ppm as f64) < truth && truth < rate.high_ppm as f64,
            "{rate:?}"
        );
    }

    #[test]
    fn readings_must_be_at_least_the_window_apart() {
        assert_eq!(rate(&[(0, 10, 0), (1_009, 1_009, 1_000)]), None);
        assert!(rate(&[(0, 10, 0), (1_010, 1_010, 1_000)]).is_some());
    }

    /// The fastest clock beside the slowest: 1.01 to 0.99, 1.5 to 0.5.
    #[test]
    fn two_clocks_within_the_bound_may_differ_by_both_drifts() {
        for (drift_ppm, apart) in [(0, 0), (10_000, 20_202), (500_000, 2_000_000)] {
            let exactly = |ppm| ClockRate {
                low_ppm: ppm,
                high_ppm: ppm,
            };
            for (ppm, within) in [
                (apart, true),
                (-apart, true),
                (apart + 1, false),
                (-apart - 1, false),
            ] {
                assert_eq!(
                    exactly(ppm).is_within(drift_ppm),
                    within,
                    "{ppm} ppm, bound {drift_ppm} ppm"
                );
            }
        }
    }

    #[test]
    fn a_clock_that_went_back_is_beyond_any_bound() {
        let back = rate(&[(0, 10, 9_000), (2_000, 2_010, 5_000)]).expect("far apart");
        assert!(!back.is_within(300_000), "{back:?}");
    }
}
