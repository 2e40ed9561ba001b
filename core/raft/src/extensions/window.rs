//! How many bytes a link to a follower can carry in one round trip: its *window*.
//!
//! The leader times one heartbeat after the other. If it takes hardly longer than the fastest one,
//! nothing waits on the link, and a window that was too small doubles. If it takes much longer, the
//! window shrinks by as much (TCP Vegas; Brakmo and Peterson, 1995). So a slow link stays busy, and
//! still a heartbeat arrives well within the election timeout.

use flotilla_types::{Duration, Index, Instant};
use serde::{Deserialize, Serialize};

/// The window of a link that has not been measured yet.
const FIRST_BYTES: u64 = 64 << 10;
const MIN_BYTES: u64 = 8 << 10;
/// The lowest limit for the size of a message. Such a message takes 33 ms at 1 Mbit/s.
const MIN_MESSAGE_BYTES: u64 = 4 << 10;

/// The window of one link, and the measurements that it is based on.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Window {
    /// How many bytes may be in flight.
    bytes: u64,
    /// How long messages may wait on the link.
    allowed_wait: Duration,
    /// The round trip while nothing waits.
    shortest: Option<Duration>,
    /// The round trip that was measured last.
    latest: Duration,
    /// Whether more could have been sent since the latest round trip.
    was_too_small: bool,
    timed: Option<TimedHeartbeat>,
    /// The leader's last entry when it sent the heartbeat before the timed one.
    last_before: Option<Index>,
    keeps_up: Option<bool>,
}

/// The heartbeat whose round trip is being measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct TimedHeartbeat {
    pub(crate) round: u64,
    pub(crate) sent_at: Instant,
    /// Whether nothing was in flight before it.
    pub(crate) is_alone: bool,
    /// The leader's last entry.
    pub(crate) last: Index,
    /// How many bytes of a snapshot were on the link before it, counted from the snapshot's start.
    pub(crate) snapshot_bytes: u64,
}

impl Window {
    pub(crate) fn new(allowed_wait: Duration) -> Window {
        Window {
            bytes: FIRST_BYTES,
            allowed_wait,
            shortest: None,
            latest: Duration::ZERO,
            was_too_small: false,
            timed: None,
            last_before: None,
            keeps_up: None,
        }
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(crate) fn shortest(&self) -> Duration {
        self.shortest.unwrap_or_default()
    }

    pub(crate) fn latest(&self) -> Duration {
        self.latest
    }

    fn longest_allowed(&self) -> Duration {
        self.shortest() + self.allowed_wait
    }

    /// How many messages fit on the link at once, if each takes half of the allowed wait. It is 1
    /// for a near follower.
    pub(crate) fn messages(&self) -> u64 {
        1 + 2 * self.shortest().0 / self.allowed_wait.0
    }

    /// Returns how large one message may be, so that several fit into the window.
    pub(crate) fn message_bytes(&self) -> u64 {
        (self.bytes / (self.messages() + 1)).max(MIN_MESSAGE_BYTES)
    }

    /// Whether the follower lacked only what was appended during the last two round trips. `None`
    /// before there were two.
    pub(crate) fn keeps_up(&self) -> Option<bool> {
        self.keeps_up
    }

    /// Whether the follower is known not to keep up.
    pub(crate) fn lags(&self) -> bool {
        self.keeps_up.is_some_and(|keeps_up| !keeps_up)
    }

    /// Whether messages wait on the link for longer than they should, or the follower doesn't
    /// answer.
    pub(crate) fn is_late(&self, now: Instant) -> bool {
        let waited = self.timed.map(|timed| now.since(timed.sent_at));
        self.latest.max(waited.unwrap_or_default()) > self.longest_allowed()
    }

    /// Notes that more is left to send behind `in_flight` bytes. If these are few, another limit is
    /// the cause, and the window need not grow.
    pub(crate) fn note_unsent(&mut self, in_flight: u64) {
        self.was_too_small |= in_flight >= self.bytes / 4;
    }

    /// Starts to time a heartbeat, unless an earlier one has no answer yet.
    pub(crate) fn time(&mut self, heartbeat: TimedHeartbeat) {
        self.timed.get_or_insert(heartbeat);
    }

    /// Returns the timed heartbeat if `round` is its round, or a later one in case it was lost.
    pub(crate) fn answered_by(&self, round: u64) -> Option<TimedHeartbeat> {
        self.timed.filter(|timed| timed.round <= round)
    }

    /// Stops timing the heartbeat, because the clock has jumped, or because it followed a snapshot
    /// that the leader no longer sends.
    pub(crate) fn forget_heartbeat(&mut self) {
        self.timed = None;
    }

    /// Adapts the window when the follower answers `round`, and has stored the log up to `matched`.
    /// Returns whether the window shrinks.
    pub(crate) fn on_answer(&mut self, now: Instant, round: u64, matched: Index) -> bool {
        let Some(timed) = self.timed.take_if(|timed| timed.round <= round) else {
            return false;
        };

        self.keeps_up = self.last_before.map(|last| last <= matched);
        self.last_before = Some(timed.last);
        self.latest = now.since(timed.sent_at);

        // If the smallest window doesn't help, the network path itself has become longer.
        let is_shortest = timed.is_alone
            || self.shortest.is_none_or(|shortest| self.latest < shortest)
            || (self.bytes == MIN_BYTES && self.latest > self.longest_allowed());
        if is_shortest {
            self.shortest = Some(self.latest);
        }

        // The time beyond the shortest round trip was spent in a queue. If that is too long, the
        // window shrinks in proportion, but at most by half.
        let old_bytes = self.bytes;
        let waited = self.latest.0 - self.shortest().0;
        if waited > self.allowed_wait.0 {
            let fitting = u128::from(old_bytes) * u128::from(self.longest_allowed().0)
                / u128::from(self.latest.0);
            self.bytes = (fitting as u64).max(old_bytes / 2).max(MIN_BYTES);
        } else if self.was_too_small && waited <= self.allowed_wait.0 / 2 {
            self.bytes *= 2;
        }
        self.was_too_small = false;
        self.bytes < old_bytes
    }
}

#[cfg(test)]
mod tests {
    use super::{TimedHeartbeat, Window};
    use flotilla_types::{Duration, Index, Instant};

    /// Times a heartbeat that takes `ms`, behind `in_flight` KiB and before more. Returns the
    /// window in KiB.
    fn round_trip(window: &mut Window, in_flight: u64, ms: u64) -> u64 {
        window.time(TimedHeartbeat {
            round: 2,
            sent_at: Instant::ZERO,
            is_alone: in_flight == 0,
            last: Index(9),
            snapshot_bytes: 0,
        });
        window.note_unsent(in_flight << 10);
        assert!(
            !window.on_answer(Instant(1), 1, Index(9)),
            "an answer to an earlier round"
        );
        window.on_answer(Instant(ms * 1_000), 2, Index(9));
        window.bytes() >> 10
    }

    #[test]
    fn a_window_follows_the_wait_on_its_link() {
        let mut window = Window::new(Duration::millis(25));
        for (in_flight, ms, bytes, why) in [
            (0, 100, 64, "nothing is sent"),
            (64, 105, 128, "nothing waits"),
            (16, 100, 128, "another limit holds"),
            (128, 120, 128, "a little waits"),
            (128, 160, 100, "too much waits"),
            (100, 900, 50, "it halves at most"),
        ] {
            assert_eq!(round_trip(&mut window, in_flight, ms), bytes, "{why}");
        }
        assert_eq!((window.messages(), window.message_bytes()), (9, 5 << 10));
    }

    #[test]
    fn a_wait_of_half_the_allowed_time_still_doubles_and_the_whole_does_not_shrink() {
        let mut window = Window::new(Duration::millis(20));
        let steps = [(0, 100), (16, 110), (128, 111), (128, 120), (128, 121)];
        let sizes = steps.map(|(in_flight, ms)| round_trip(&mut window, in_flight, ms));
        assert_eq!(sizes, [64, 128, 128, 128, 126]);
    }

    #[test]
    fn a_link_is_late_once_a_heartbeat_takes_longer_than_allowed() {
        let mut window = Window::new(Duration::millis(25));
        for (in_flight, ms, is_late) in [(0, 100, false), (1, 125, false), (1, 126, true)] {
            round_trip(&mut window, in_flight, ms);
            assert_eq!(window.is_late(Instant::ZERO), is_late, "{ms} ms");
        }

        // A faster heartbeat shows that the shortest round trip had waited too.
        round_trip(&mut window, 1, 40);
        assert_eq!(window.shortest(), Duration::millis(40));
    }

    #[test]
    fn a_follower_keeps_up_if_it_has_what_the_leader_had_at_the_heartbeat_before() {
        let mut window = Window::new(Duration::millis(25));
        for (last, matched, keeps_up) in
            [(10, 0, None), (20, 10, Some(true)), (30, 19, Some(false))]
        {
            window.time(TimedHeartbeat {
                round: 1,
                sent_at: Instant::ZERO,
                is_alone: false,
                last: Index(last),
                snapshot_bytes: 0,
            });
            let has_shrunk = window.on_answer(Instant::ZERO, 1, Index(matched));

            assert_eq!((window.keeps_up(), has_shrunk), (keeps_up, false));
            assert_eq!(window.lags(), keeps_up == Some(false));
        }
    }

    #[test]
    fn a_window_recovers_when_the_way_has_become_longer() {
        let mut window = Window::new(Duration::millis(25));
        round_trip(&mut window, 0, 1);
        let sizes = [64, 32, 16, 8, 16].map(|in_flight| round_trip(&mut window, in_flight, 300));
        assert_eq!(sizes, [32, 16, 8, 16, 32]);
        assert_eq!(window.message_bytes(), 4 << 10, "the smallest limit");
    }
}
