//! How many writes a server may have in flight: its *write window*.
//!
//! A write that was sent can't be taken back or overtaken, and if its time runs out, its server
//! doesn't know its outcome. One that still waits at its server costs the cluster nothing, and can
//! be refused for certain. So a server sends only as much as the cluster commits in a small part of
//! the request timeout. Each answer tells how much that is, whether a link, a disk or a processor
//! sets the limit.
//!
//! The window limits the bytes of requests, and with `operation_limit.rs` the number of operations.

mod former;

use super::operation_limit::{Executed, OperationLimit, RoundTrip};
use super::recent::RecentPeak;
use crate::{CallId, Event, RetryReason};
use flotilla_cache::Answer;
use flotilla_types::internal::Release;
use flotilla_types::{Duration, Instant, SmallMap};

/// The window's first size, which takes a quarter of a second at 1 Mbit/s.
const FIRST_BYTES: u64 = 32 << 10;
/// The window's smallest size. Only overload shrinks it below its first size.
const MIN_BYTES: u64 = 8 << 10;

/// The most bytes of writes that still count as small.
const SMALL_BYTES: u64 = 16 << 10;

/// The size of the writes that one connection asks for at once. Each size has a queue of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Size {
    Small,
    Large,
    /// The request is small, but the reply or the work may be large.
    Unknown,
}

impl Size {
    pub(super) const ALL: [Size; 3] = [Size::Small, Size::Large, Size::Unknown];

    pub(super) fn of(load: Load) -> Size {
        match (load.bytes, load.operations) {
            (..=SMALL_BYTES, 0) => Size::Small,
            (..=SMALL_BYTES, _) => Size::Unknown,
            _ => Size::Large,
        }
    }
}

/// An amount of writes, in the two units of the window.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Load {
    pub(super) bytes: u64,
    /// The number of operations of unknown cost.
    pub(super) operations: u64,
}

#[derive(Clone, Debug)]
pub(super) struct WriteWindow {
    release: Release,
    request_timeout: Duration,
    /// A write is sent only while the time until its timeout is at least this many times
    /// `lasting_delay`. So answers may become slower by this factor before a sent write times out
    /// with an unknown outcome.
    safety_factor: u64,
    /// How long a write may wait for room, however slow the answers are.
    least_wait: Duration,
    /// The period after which measurements begin to be forgotten.
    period: Duration,
    /// The limit on requests of size `Large`, or `Unknown`, in flight. The client's other requests
    /// are for small writes and reads.
    most_slow: usize,
    /// The limit on the bytes in flight.
    bytes: u64,
    operations: OperationLimit,
    /// How long a write takes that waits for hardly any other.
    shortest_delay: Duration,
    /// How long an operation of unknown cost takes that waits for no other.
    operation_delay: Duration,
    /// How long the slowest of the recent writes took.
    longest_delay: RecentPeak<Duration>,
    /// Like `longest_delay`, but a write counts less if those before it were much faster. A single
    /// stall delays few writes, and overload all (CoDel; Nichols and Jacobson, 2012).
    lasting_delay: RecentPeak<Duration>,
    /// Whether large writes go one at a time, because no answer has shown the cluster's speed yet.
    awaits_first_answer: bool,
    /// When the latest write was answered.
    answered_at: Option<Instant>,
    in_flight: SmallMap<CallId, Write>,
}

/// A request in flight, with the state of the window when it was sent.
#[derive(Clone, Copy, Debug)]
struct Write {
    size: Size,
    load: Load,
    sent_at: Instant,
    /// The writes that were in flight already.
    ahead: Load,
    /// The window's `longest_delay`.
    delay_before: Duration,
    executed_before: Executed,
    /// The request's number, if the client has given up. Such a write still uses links and disks.
    given_up: Option<u64>,
}

impl WriteWindow {
    pub(super) fn new(config: &crate::Config, release: Release) -> WriteWindow {
        let window = WriteWindow {
            release,
            request_timeout: config.deadline,
            safety_factor: 3,
            least_wait: Duration(config.deadline.0 / 8),
            period: Duration(config.deadline.0 / 2),
            most_slow: config.window as usize * 3 / 4,
            bytes: FIRST_BYTES,
            operations: OperationLimit::default(),
            shortest_delay: Duration::ZERO,
            operation_delay: Duration::ZERO,
            longest_delay: RecentPeak::default(),
            lasting_delay: RecentPeak::default(),
            awaits_first_answer: true,
            answered_at: None,
            in_flight: SmallMap::new(),
        };
        window.with_former_values()
    }

    /// Forgets what old answers have shown.
    pub(super) fn advance(&mut self, now: Instant) {
        self.operations.advance(now, self.period);
        self.longest_delay.advance(now, self.period);
        self.lasting_delay.advance(now, self.period);
    }

    /// Tells whether the bytes in flight allow another request. Small writes don't wait for others.
    /// One write of each size always fits, so none starves.
    pub(super) fn has_room(&self, size: Size) -> bool {
        let alike = || self.in_flight.values().filter(|write| write.size == size);
        let has_bytes = alike().map(|write| write.load.bytes).sum::<u64>() < self.bytes;
        match (size, alike().count()) {
            (_, 0) => true,
            (Size::Small, _) => has_bytes,
            (Size::Large, _) if self.awaits_first_answer => false,
            (Size::Large, count) => count < self.most_slow && self.load().bytes < self.bytes,
            (Size::Unknown, count) => {
                has_bytes && (count < self.most_slow || !self.is_overloaded())
            }
        }
    }

    /// Sums up the writes in flight.
    fn load(&self) -> Load {
        let all = || self.in_flight.values().map(|write| write.load);
        Load {
            bytes: all().map(|load| load.bytes).sum(),
            operations: all().map(|load| load.operations).sum(),
        }
    }

    pub(super) fn limit(&self) -> Load {
        Load {
            bytes: self.bytes,
            operations: self.operations.get(),
        }
    }

    /// How many more operations of unknown cost may be sent.
    pub(super) fn free_operations(&self) -> u64 {
        let in_flight = self.load().operations;
        let free = self.operations.get().saturating_sub(in_flight);
        free.max(self.operations.lone_series(in_flight))
    }

    /// The load at which a series takes no further connection's writes. It is only a part of the
    /// window, so that one series travels while the one before it is stored.
    pub(super) fn series_limit(&self) -> Load {
        let limit = self.limit();
        let lone_series = self.operations.lone_series(self.load().operations);
        Load {
            bytes: limit.bytes / 8,
            operations: limit.operations.div_ceil(2).max(lone_series),
        }
    }

    /// How long a write may wait for room. If it were sent later, it would hardly get its answer in
    /// time.
    pub(super) fn longest_wait(&self) -> Duration {
        let timeout = self.request_timeout.0;
        let spare = timeout.saturating_sub(self.safety_factor * self.lasting_delay.get().0);
        Duration(spare).max(self.least_wait)
    }

    /// Whether writes get their answers, but take about as long as the window allows.
    pub(super) fn is_overloaded(&self) -> bool {
        self.lasting_delay.get().times(2) >= self.allowed_delay(self.shortest_delay)
    }

    /// Tells whether a write has waited in vain because of other writes, and not of a fault.
    pub(super) fn is_load_to_blame(&self, now: Instant) -> bool {
        let is_recent = |at| now.since(at) < self.allowed_delay(self.shortest_delay);
        self.is_overloaded() || self.answered_at.is_some_and(is_recent)
    }

    /// How long the writes in flight should take, if a single one takes `alone`. If that is long,
    /// as with slow syncs, a smaller window would not make them faster.
    fn allowed_delay(&self, alone: Duration) -> Duration {
        let fifth = self.request_timeout.0 / 5;
        Duration((3 * alone.0).clamp(fifth, 2 * fifth))
    }

    pub(super) fn on_sent(&mut self, now: Instant, call: CallId, size: Size, load: Load) {
        let write = Write {
            size,
            load,
            sent_at: now,
            ahead: self.load(),
            delay_before: self.longest_delay.get(),
            executed_before: self.operations.executed(),
            given_up: None,
        };
        self.in_flight.insert(call, write);
    }

    /// Restarts the measured time of writes that have waited for a leader or a session, because
    /// that says nothing about the load. A wait for large answers to be acknowledged is caused by
    /// load, so it stays in the measurement.
    pub(super) fn on_held_up(&mut self, now: Instant, event: &Event) {
        match *event {
            _ if self.counts_only_bytes() => self.on_held_up_as_formerly(now, event),
            Event::Retried {
                call: Some(call),
                why,
                ..
            } if why != RetryReason::Unacknowledged => {
                self.restart(now, call);
            }
            Event::SessionOpened(_) => {
                for write in self.in_flight.values_mut() {
                    write.sent_at = now;
                }
            }
            Event::Retried { .. } | Event::Answered { .. } | Event::SessionExpired(_) => {}
        }
    }

    /// Measures a write as if it had been sent just now.
    fn restart(&mut self, now: Instant, call: CallId) {
        if let Some(write) = self.in_flight.get_mut(&call) {
            write.sent_at = now;
            write.executed_before = self.operations.executed();
        }
    }

    /// Adapts the window to the time of an answer.
    pub(super) fn on_applied(&mut self, now: Instant, call: CallId, answer: &Answer) {
        let Some(write) = self.in_flight.remove(&call) else {
            return;
        };
        let delay = now.since(write.sent_at);
        if self.counts_only_bytes() {
            return self.adapt_as_formerly(&write, delay);
        }

        self.advance(now);
        self.answered_at = Some(now);
        self.awaits_first_answer = false;

        self.note_delay(&write, delay);
        self.adapt_bytes(&write, delay);
        if write.load.operations > 0 {
            self.adapt_operations(&write, delay, answer);
        }
    }

    fn note_delay(&mut self, write: &Write, delay: Duration) {
        let lasting = delay.min(write.delay_before.times(4));
        // Without an earlier delay, `lasting` is zero. A large write then counts in full, because
        // its size explains the delay. That of a small one may be a single stall.
        let is_first = write.delay_before == Duration::ZERO && write.size == Size::Large;
        self.longest_delay.add(delay);
        self.lasting_delay
            .add(if is_first { delay } else { lasting });
    }

    fn adapt_bytes(&mut self, write: &Write, delay: Duration) {
        let was_alone = write.ahead.bytes < MIN_BYTES && write.ahead.operations == 0;
        if delay < self.shortest_delay || was_alone {
            self.shortest_delay = delay;
        }

        let least = match self.is_overloaded() {
            true => MIN_BYTES,
            false => FIRST_BYTES,
        };
        self.bytes = self.fitting_bytes(write, delay).max(least);
    }

    /// Scales the bytes that were committed during a write's delay to the allowed delay.
    fn fitting_bytes(&self, write: &Write, delay: Duration) -> u64 {
        let committed = write.ahead.bytes + write.load.bytes;
        let allowed = self.allowed_delay(self.shortest_delay);
        let fitting = committed.saturating_mul(allowed.0) / delay.0.max(1);
        // Other servers see the same spare time, and may use it at the same moment. So take only
        // half of what fits, or twice what was committed if that is more.
        let cautious = (fitting / 2).max(2 * committed);
        fitting.min(cautious)
    }

    fn adapt_operations(&mut self, write: &Write, delay: Duration, answer: &Answer) {
        if delay < self.operation_delay || write.ahead.operations + write.load.operations == 1 {
            self.operation_delay = delay;
        }

        let trip = RoundTrip {
            operations: write.load.operations,
            executed_before: write.executed_before,
            delay,
            allowed_delay: self.allowed_delay(self.operation_delay),
            lasting_delay: self.lasting_delay.get(),
            is_overloaded: self.is_overloaded(),
        };
        self.operations.adapt(&trip, answer);
    }

    /// Frees the room of a failed write, unless its `request` is still on its way.
    pub(super) fn on_failed(&mut self, call: CallId, request: Option<u64>) {
        match self.in_flight.get_mut(&call) {
            Some(write) if request.is_some() => write.given_up = request,
            _ => drop(self.in_flight.remove(&call)),
        }
    }

    /// The write that was given up, if this is its request.
    pub(super) fn given_up(&self, request: u64) -> Option<CallId> {
        let mut all = self.in_flight.iter();
        all.find_map(|(call, write)| (write.given_up == Some(request)).then_some(*call))
    }

    /// Frees the room of the writes that were given up. After a change of the connection or the
    /// leader, their answers may never come.
    pub(super) fn forget_given_up(&mut self) {
        self.in_flight.retain(|_, write| write.given_up.is_none());
    }

    /// Frees the room of very old writes, because a leader of an older release may never answer.
    pub(super) fn forget_unanswered(&mut self, now: Instant) {
        let longest = self.request_timeout.0.saturating_mul(4);
        self.in_flight
            .retain(|_, write| now.since(write.sent_at).0 < longest);
    }
}

#[cfg(test)]
mod tests {
    use super::{Answer, CallId, Duration, Instant, Load, Release, Size, WriteWindow};

    fn plain(bytes: u64) -> Load {
        Load {
            bytes,
            operations: 0,
        }
    }

    /// Returns a window with a request timeout of 1 s, after writes of 100 kB have taken these
    /// milliseconds, one after the other.
    fn after(delays: &[u64]) -> WriteWindow {
        let mut window =
            WriteWindow::new(crate::testing::calls().client().config(), Release::NEWEST);
        for delay in delays {
            window.on_sent(Instant::ZERO, CallId(1), Size::Large, plain(100_000));
            window.on_applied(Instant(1_000 * delay), CallId(1), &Answer::Advanced);
        }
        window
    }

    fn fill(window: &mut WriteWindow, size: Size, bytes: u64) -> u64 {
        let mut count = 0;
        while window.has_room(size) {
            count += 1;
            window.on_sent(Instant::ZERO, CallId(bytes + count), size, plain(bytes));
        }
        count
    }

    #[test]
    fn the_faster_writes_are_committed_the_more_of_them_fit() {
        let fitting = [1, 25, 250, 900].map(|ms| fill(&mut after(&[ms]), Size::Large, 100_000));
        assert_eq!(fitting, [48, 4, 2, 1]);
    }

    #[test]
    fn the_limit_on_operations_starts_small_and_follows_the_answers() {
        let mut window = after(&[]);
        let mut now = Instant::ZERO;
        let sent = [1, 1, 1, 800, 1].map(|ms| {
            let operations = window.free_operations();
            window.on_sent(
                now,
                CallId(1),
                Size::Unknown,
                Load {
                    bytes: 1,
                    operations,
                },
            );
            now = now + Duration::millis(ms);
            let replies = vec![Answer::Reply(vec![0; 10_000].into()); operations as usize];
            window.on_applied(now, CallId(1), &Answer::Series(replies));
            operations
        });
        assert_eq!(sent, [1, 4, 16, 64, 16]);

        window.advance(now + Duration::secs(1));
        assert_eq!(window.free_operations(), 1);
    }

    #[test]
    fn neither_size_shuts_out_the_other() {
        let (mut large_first, mut small_first) = (after(&[25]), after(&[25]));
        fill(&mut large_first, Size::Large, 100_000);
        assert_eq!(fill(&mut large_first, Size::Small, 10_000), 40);
        fill(&mut small_first, Size::Small, 10_000);
        assert_eq!(fill(&mut small_first, Size::Large, 100_000), 1);
    }

    #[test]
    fn only_a_lasting_delay_shortens_the_wait() {
        let waits = [[1, 600], [100, 200], [900, 900]].map(|all| after(&all).longest_wait());
        assert_eq!(waits, [988, 400, 125].map(Duration::millis));
    }

    #[test]
    fn a_write_that_was_given_up_keeps_its_room_while_it_is_on_its_way() {
        let mut window = after(&[]);
        window.on_sent(Instant::ZERO, CallId(1), Size::Large, plain(100_000));
        window.on_failed(CallId(1), Some(7));
        window.forget_unanswered(Instant(3_000_000));
        assert!(!window.has_room(Size::Large));
        assert_eq!(window.given_up(7), Some(CallId(1)));
        window.forget_unanswered(Instant(4_000_000));
        assert!(window.has_room(Size::Large));
    }
}
